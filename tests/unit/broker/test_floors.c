/* Messages that have expired by their topic's retention, or were purged. */
#include "broker/admin/group_position.h"
#include "broker/counts/own_troubles.h"
#include "broker/life/retention_notes.h"
#include "broker/topic/topic_floor.h"
#include "store/undelete.h"
#include "unit/broker/discards.h"

#include "unit/broker/one_broker.h"

static int32_t set(const char *topic, const char *attributes)
{
    return ASK(c, REQ_UPDATE_AND_CREATE_TOPIC, "topic", topic, "defaultTopic", "TBW102", "readQueueNums", "1",
               "writeQueueNums", "1", "perm", "6", "topicFilterType", "SINGLE_TAG", "order", "false", "attributes",
               attributes);
}

static int setup(void **state)
{
    start_broker(NULL);
    make_topic(c, "T", "1");
    make_group(c, "G");
    return 0;
}

static void send_some(int n, const char *body)
{
    for (int i = 0; i < n; i++)
        send_message(c, "T", "0", "KEYS\1key\2", body);
}

static int32_t pull(const char *offset)
{
    return ASK(c, REQ_PULL_MESSAGE, "consumerGroup", "G", "topic", "T", "queueId", "0", "queueOffset", offset,
               "maxMsgNums", "32", "sysFlag", "4", "commitOffset", "0", "suspendTimeoutMillis", "0", "subscription",
               "*", "subVersion", "0", "expressionType", "TAG");
}

static int32_t pop(const char *order)
{
    return ASK(c, REQ_POP_MESSAGE, "consumerGroup", "G", "topic", "T", "queueId", "-1", "maxMsgNums", "32",
               "invisibleTime", "60000", "pollTime", "0", "bornTime", "0", "initMode", "0", "order", order);
}

static bool got(const char *body)
{
    return str_find(c->answer.body, str_from(body)) >= 0;
}

static int64_t purge(void)
{
    assert_int_equal(ASK(c, REQ_PURGE_TOPIC, "topic", "T"), RESP_SUCCESS);
    return json_i64(c->json, "purged", -1);
}

static void expect_floor(int64_t offset)
{
    AWAIT(cq_min(queue("T", 0)) == offset);
    assert_int_equal(cq_min(queue("T", 0)), offset);
}

static void test_a_pull_passes_the_floor_without_being_moved(void **state)
{
    assert_int_equal(set("T", "+expire.after=100"), RESP_SUCCESS);
    offset_commit(f.b->offsets, STR_LIT("G"), STR_LIT("T"), 0, 2);
    send_some(10, "old");
    clock_forward(60000);
    send_some(3, "young");
    assert_int_equal(pull("2"), RESP_SUCCESS);
    clock_forward(50000);
    expect_floor(10);
    struct group_position p = group_position_now(f.b, STR_LIT("G"), STR_LIT("T"), 0);
    assert_int_equal(p.lag.messages, 3);
    assert_int_equal(p.expired, 0);
    assert_int_equal(pull("2"), RESP_PULL_RETRY_IMMEDIATELY);
    expect_field(c, "nextBeginOffset", "10");
    assert_int_equal(discarded(f.b, DISCARD_EXPIRED, DISCARD_PLAIN), 8);
    assert_int_equal(pull("10"), RESP_SUCCESS);
    assert_true(got("young") && !got("old"));
    restart();
    assert_int_equal(pull("0"), RESP_PULL_RETRY_IMMEDIATELY);
    expect_field(c, "nextBeginOffset", "10");
}

/* The time between two boots cannot be told from a jump of the clock. */
static void reboot_with_clock_ahead(int64_t ms)
{
    char path[FS_PATH_SIZE], line[64];
    assert_int_equal(fs_path(path, "%s/expiryclock", f.b->store_conf->storePathRootDir), 0);
    AWAIT(fs_exists(fs_real(), path));
    end_broker();
    int n = snprintf(line, sizeof line, "%lld 1 another-boot\n", (long long)clock_wall_ms());
    assert_int_equal(fs_replace(fs_real(), path, line, (size_t)n), 0);
    clock_forward(ms);
    run_broker();
}

static bool first_is_delivered(void)
{
    return pull("0") == RESP_SUCCESS;
}

static void test_a_jump_of_the_clock_is_held_over_restarts(void **state)
{
    assert_int_equal(set("T", "+expire.after=1000"), RESP_SUCCESS);
    send_some(4, "young");
    reboot_with_clock_ahead(7200 * 1000);
    assert_true(first_is_delivered());
    restart();
    assert_true(first_is_delivered());
    clock_forward(1010 * 1000);
    expect_floor(4);
}

static void test_an_operator_confirms_the_clock(void **state)
{
    assert_int_equal(set("T", "+expire.after=1000"), RESP_SUCCESS);
    send_some(4, "old");
    reboot_with_clock_ahead(7200 * 1000);
    assert_true(first_is_delivered());
    assert_int_equal(ASK(c, REQ_RESUME_RETENTION, "unused", ""), RESP_SUCCESS);
    expect_floor(4);
}

static void test_a_stop_without_a_reboot_is_no_jump(void **state)
{
    assert_int_equal(set("T", "+expire.after=1000"), RESP_SUCCESS);
    send_some(4, "old");
    restart();
    assert_true(first_is_delivered());
    end_broker();
    clock_forward(7200 * 1000);
    run_broker();
    expect_floor(4);
}

static void test_reserve_time_hides_until_it_is_removed(void **state)
{
    assert_int_equal(set("T", "+reserve.time=1"), RESP_SUCCESS);
    send_some(4, "old");
    clock_forward(3610 * 1000);
    expect_floor(4);
    client_free(c);
    c = client_new(&f);
    assert_int_equal(set("T", "-reserve.time"), RESP_SUCCESS);
    expect_floor(0);
}

static void test_a_reserve_time_of_before_the_upgrade_is_only_noted(void **state)
{
    assert_int_equal(set("T", "+reserve.time=1,+reserve.applied=unchanged"), RESP_SUCCESS);
    send_some(4, "old");
    clock_forward(3610 * 1000);
    AWAIT(own_trouble_lasts(f.b, TROUBLE_RESERVE_TIME_OLD));
    assert_true(own_trouble_lasts(f.b, TROUBLE_RESERVE_TIME_OLD));
    assert_int_equal(cq_min(queue("T", 0)), 0);
    client_free(c);
    c = client_new(&f);
    assert_int_equal(set("T", "+reserve.time=1"), RESP_SUCCESS);
    expect_floor(4);
    retention_notes_update(f.b, &(struct retention_notes){0});
    assert_false(own_trouble_lasts(f.b, TROUBLE_RESERVE_TIME_OLD));
}

static struct floors_seen seen_of(const char *topic)
{
    return topic_limits_of(f.b->topics, topic_find(f.b->topics, str_from(topic))).seen;
}

/* The expiry of T proves that the thread has had a round. */
static void let_one_expire(int64_t offset)
{
    send_some(1, "old");
    clock_forward(20000);
    expect_floor(offset);
}

static void test_a_topic_is_not_visited_until_it_is_due(void **state)
{
    assert_int_equal(set("T", "+expire.after=10"), RESP_SUCCESS);
    let_one_expire(1);
    let_one_expire(2);
    make_topic(c, "Idle", "1");
    send_message(c, "Idle", "0", "", "young");
    assert_int_equal(set("Idle", "+expire.after=1000"), RESP_SUCCESS);
    let_one_expire(3);
    AWAIT(seen_of("Idle").is_final);
    const struct floors_seen before = seen_of("Idle");
    let_one_expire(4);
    let_one_expire(5);
    assert_true(before.is_final);
    assert_int_equal(seen_of("Idle").log_end, before.log_end);
    clock_forward(1000 * 1000);
    AWAIT(cq_min(queue("Idle", 0)) == 1);
    assert_int_equal(cq_min(queue("Idle", 0)), 1);
}

/* Any change of a topic puts its new queues in doubt. */
static void test_a_queue_that_is_new_since_the_last_visit_is_read(void **state)
{
    assert_int_equal(set("T", "+expire.after=1000000000"), RESP_SUCCESS);
    AWAIT(seen_of("T").is_final);
    send_some(1, "young");
    assert_int_equal(set("T", "+expire.after=1000000000"), RESP_SUCCESS);
    AWAIT(first_is_delivered());
    assert_true(first_is_delivered());
}

static void expect_pop_from_floor(const char *order)
{
    send_some(5, "old");
    offset_commit(f.b->offsets, STR_LIT("G"), STR_LIT("T"), 0, 1);
    heartbeat(c, "id", "G", "T");
    assert_int_equal(purge(), 5);
    send_some(2, "young");
    assert_int_equal(pop(order), RESP_SUCCESS);
    assert_true(got("young") && !got("old"));
    assert_int_equal(discarded(f.b, DISCARD_EXPIRED, DISCARD_PLAIN), 4);
}

static void test_pop(void **state)
{
    expect_pop_from_floor("false");
}

static void test_ordered_pop(void **state)
{
    expect_pop_from_floor("true");
}

static void test_pops_in_flight_are_not_revived(void **state)
{
    char handle[100];
    send_some(3, "old");
    assert_int_equal(pop("false"), RESP_SUCCESS);
    snprintf(handle, sizeof handle, "0 %.*s 60000 %.*s 0 %s 0", STR_ARG(rem_ext(&c->answer, "popTime")),
             STR_ARG(rem_ext(&c->answer, "reviveQid")), f.conf.brokerName);
    purge();
    assert_int_equal(
        ASK(c, REQ_ACK_MESSAGE, "consumerGroup", "G", "topic", "T", "queueId", "0", "offset", "0", "extraInfo", handle),
        RESP_SUCCESS);
    clock_forward(70000);
    AWAIT(discarded(f.b, DISCARD_EXPIRED, DISCARD_POPPED) == 2);
    assert_int_equal(discarded(f.b, DISCARD_EXPIRED, DISCARD_POPPED), 2);
    assert_int_equal(count("%RETRY%G+T", 0), 0);
}

static void test_a_purge_leaves_the_retry_of_a_pop(void **state)
{
    char handle[100];
    send_some(3, "old");
    assert_int_equal(pop("false"), RESP_SUCCESS);
    snprintf(handle, sizeof handle, "0 %.*s 60000 %.*s 0 %s 0", STR_ARG(rem_ext(&c->answer, "popTime")),
             STR_ARG(rem_ext(&c->answer, "reviveQid")), f.conf.brokerName);
    assert_int_equal(ASK(c, REQ_CHANGE_MESSAGE_INVISIBLETIME, "consumerGroup", "G", "topic", "T", "queueId", "0",
                         "offset", "0", "extraInfo", handle, "invisibleTime", "30000"),
                     RESP_SUCCESS);
    purge();
    assert_int_equal(json_i64(c->json, "retries", -1), 1);
    clock_forward(70000);
    AWAIT(discarded(f.b, DISCARD_EXPIRED, DISCARD_POPPED) == 2 && count("%RETRY%G+T", 0) == 1);
    assert_int_equal(discarded(f.b, DISCARD_EXPIRED, DISCARD_POPPED), 2);
    assert_int_equal(count("%RETRY%G+T", 0), 1);
}

static void test_a_purged_message_does_not_block_an_ordered_queue(void **state)
{
    send_some(1, "old");
    assert_int_equal(pop("true"), RESP_SUCCESS);
    purge();
    send_some(1, "young");
    assert_int_equal(pop("true"), RESP_SUCCESS);
    assert_true(got("young") && !got("old"));
    send_some(1, "later");
    assert_int_not_equal(pop("true"), RESP_SUCCESS);
}

static void test_what_came_due_in_the_trash_comes_back(void **state)
{
    char timed[64];
    struct trash_item *items;
    size_t n;
    send_some(2, "popped");
    assert_int_equal(pop("false"), RESP_SUCCESS);
    send_message(c, "T", "0", "DELAY\0013\2", "delayed");
    snprintf(timed, sizeof timed, "TIMER_DELIVER_MS\1%lld\2", (long long)clock_wall_ms() + 20000);
    send_message(c, "T", "0", timed, "timed");
    /* These show that the others are passed, and not only recorded. */
    make_topic(c, "Behind", "1");
    send_message(c, "Behind", "0", "DELAY\0013\2", "delayed");
    snprintf(timed, sizeof timed, "TIMER_DELIVER_MS\1%lld\2", (long long)clock_wall_ms() + 30000);
    send_message(c, "Behind", "0", timed, "timed");
    assert_int_equal(ASK(c, REQ_DELETE_TOPIC_IN_BROKER, "topic", "T"), RESP_SUCCESS);
    clock_forward(70000);
    AWAIT(discarded(f.b, DISCARD_DELETED, DISCARD_POPPED) == 2 && count("Behind", 0) == 2);
    assert_int_equal(discarded(f.b, DISCARD_DELETED, DISCARD_POPPED), 2);
    assert_int_equal(discarded(f.b, DISCARD_DELETED, DISCARD_TIMED), 1);
    const struct trash trash = store_trash(f.b->store);
    assert_int_equal(trash_list(&trash, &items, &n), 0);
    assert_int_equal(ASK(c, REQ_RESTORE_TOPIC, "id", items[0].id), RESP_SUCCESS);
    assert_int_equal(json_i64(c->json, "discarded", -1), 0);
    free(items);
    assert_true(count("%RETRY%G+T", 0) >= 2); /* twice, if the pops were not passed yet */
    clock_forward(11000);
    AWAIT(count("T", 0) == 4);
    assert_int_equal(count("T", 0), 4);
    for (enum discard_kind kind = DISCARD_DELAYED; kind < DISCARD_KINDS; kind++)
        assert_int_equal(discarded(f.b, DISCARD_DELETED, kind), 0);
}

static int32_t query(const char *with_hidden)
{
    return ASK(c, REQ_QUERY_MESSAGE, "topic", "T", "key", "key", "maxNum", "32", "beginTimestamp", "0", "endTimestamp",
               "9000000000000", "withHidden", with_hidden);
}

static void test_a_purge_lasts_and_hides_from_look_ups(void **state)
{
    send_some(5, "old");
    offset_commit(f.b->offsets, STR_LIT("G"), STR_LIT("T"), 0, 1);
    assert_int_equal(ASK(c, REQ_COUNT_PURGE, "topic", "T"), RESP_SUCCESS);
    assert_int_equal(json_i64(c->json, "purged", -1), 5);
    assert_int_equal(ASK(c, REQ_PURGE_TOPIC, "topic", "T", "queueEnds", "1:9,0:4"), RESP_SYSTEM_ERROR);
    assert_int_equal(ASK(c, REQ_PURGE_TOPIC, "topic", "T", "queueEnds", "1:9"), RESP_SYSTEM_ERROR);
    assert_int_equal(ASK(c, REQ_COUNT_PURGE, "topic", "T", "queueEnds", "1:9,0:5"), RESP_SUCCESS);
    assert_int_equal(query("false"), RESP_SUCCESS);
    assert_int_equal(purge(), 5);
    assert_int_equal(discarded(f.b, DISCARD_EXPIRED, DISCARD_PLAIN), 4);
    assert_int_equal(query("false"), RESP_QUERY_NOT_FOUND);
    assert_int_equal(query("true"), RESP_SUCCESS);
    assert_int_equal(ASK(c, REQ_VIEW_MESSAGE_BY_ID, "offset", "0"), RESP_SYSTEM_ERROR);
    expect_remark(c, "purged");
    send_some(1, "young");
    assert_int_equal(set("T", "-local.purged"), RESP_SUCCESS);
    restart();
    assert_int_equal(pull("0"), RESP_PULL_RETRY_IMMEDIATELY);
    expect_field(c, "nextBeginOffset", "5");
    assert_int_equal(query("false"), RESP_SUCCESS);
    assert_true(got("young") && !got("old"));
}

static void test_before(void **state)
{
    char time[24];
    send_some(20, "old");
    clock_forward(1000);
    send_some(7, "young");
    snprintf(time, sizeof time, "%lld", (long long)message("T", 0, 20).store_time);
    assert_int_equal(ASK(c, REQ_PURGE_TOPIC, "topic", "T", "before", time), RESP_SUCCESS);
    assert_int_equal(json_i64(c->json, "left", -1), 7);
    assert_int_equal(ASK(c, REQ_PURGE_TOPIC, "topic", "T", "before", "1000"), RESP_SUCCESS);
    assert_int_equal(ASK(c, REQ_PURGE_TOPIC, "topic", "T", "before", "9000000000000"), RESP_INVALID_PARAMETER);
    restart();
    expect_floor(20);
}

static void expect_all_visible(void)
{
    send_some(3, "young");
    restart();
    assert_int_equal(pull("0"), RESP_SUCCESS);
    assert_true(got("young"));
}

static void test_a_new_topic_is_not_purged(void **state)
{
    send_some(5, "old");
    purge();
    assert_int_equal(ASK(c, REQ_DELETE_TOPIC_IN_BROKER, "topic", "T"), RESP_SUCCESS);
    assert_int_equal(set("T", "+local.purged=9000000000/9000000000000"), RESP_SUCCESS);
    send_some(1, "young");
    assert_int_equal(pull("0"), RESP_SUCCESS);
    expect_all_visible();
}

/* The table is of a master whose log was longer, and whose clock was ahead. */
static void test_a_purge_ends_where_the_log_was_cut(void **state)
{
    assert_int_equal(topic_set_purge(f.b->topics, STR_LIT("T"), (struct topic_purge){1 << 30, clock_wall_ms() + 600000},
                                     &(struct err){0}),
                     0);
    restart();
    expect_all_visible();
}

/* A broker that knows no purges has continued the log that was cut. */
static void test_later_messages_stay_by_their_time(void **state)
{
    send_some(2, "old");
    int64_t time = clock_wall_ms();
    clock_forward(1000);
    send_some(3, "young");
    assert_int_equal(topic_set_purge(f.b->topics, STR_LIT("T"), (struct topic_purge){1 << 30, time}, &(struct err){0}),
                     0);
    assert_int_equal(pull("0"), RESP_PULL_RETRY_IMMEDIATELY);
    expect_field(c, "nextBeginOffset", "2");
}

static void test_refused(void **state)
{
    assert_int_equal(set("C", "+cleanup.policy=COMPACTION"), RESP_SUCCESS);
    assert_int_equal(set("C", "+expire.after=60"), RESP_SYSTEM_ERROR);
    expect_remark(c, "compaction");
    assert_int_equal(set("C", "+reserve.time=1"), RESP_SUCCESS);
    assert_int_equal(ASK(c, REQ_PURGE_TOPIC, "topic", "C"), RESP_INVALID_PARAMETER);
    assert_int_equal(ASK(c, REQ_PURGE_TOPIC, "topic", "SCHEDULE_TOPIC_XXXX"), RESP_INVALID_PARAMETER);
    assert_int_equal(ASK(c, REQ_PURGE_TOPIC, "topic", "nope"), RESP_TOPIC_NOT_EXIST);
    assert_int_equal(set("T", "+expire.after=0"), RESP_SYSTEM_ERROR);
    f.conf.validateSystemTopicWhenUpdateTopic = false;
    assert_int_equal(set("SCHEDULE_TOPIC_XXXX", "+expire.after=60"), RESP_INVALID_PARAMETER);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_pull_passes_the_floor_without_being_moved, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_jump_of_the_clock_is_held_over_restarts, setup, teardown),
        cmocka_unit_test_setup_teardown(test_an_operator_confirms_the_clock, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_stop_without_a_reboot_is_no_jump, setup, teardown),
        cmocka_unit_test_setup_teardown(test_reserve_time_hides_until_it_is_removed, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_reserve_time_of_before_the_upgrade_is_only_noted, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_topic_is_not_visited_until_it_is_due, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_queue_that_is_new_since_the_last_visit_is_read, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_purge_leaves_the_retry_of_a_pop, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_purged_message_does_not_block_an_ordered_queue, setup, teardown),
        cmocka_unit_test_setup_teardown(test_what_came_due_in_the_trash_comes_back, setup, teardown),
        cmocka_unit_test_setup_teardown(test_pop, setup, teardown),
        cmocka_unit_test_setup_teardown(test_ordered_pop, setup, teardown),
        cmocka_unit_test_setup_teardown(test_pops_in_flight_are_not_revived, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_purge_lasts_and_hides_from_look_ups, setup, teardown),
        cmocka_unit_test_setup_teardown(test_before, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_new_topic_is_not_purged, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_purge_ends_where_the_log_was_cut, setup, teardown),
        cmocka_unit_test_setup_teardown(test_later_messages_stay_by_their_time, setup, teardown),
        cmocka_unit_test_setup_teardown(test_refused, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
