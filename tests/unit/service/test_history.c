/* What a broker keeps over time. The test turns its thread, with times of its own. */
#include "broker/client/consumer_manager.h"
#include "broker/counts/own_troubles.h"
#include "broker/counts/stats.h"
#include "broker/counts/trends.h"
#include "broker/group/subscription_group.h"
#include "broker/ha/replicas.h"
#include "broker/history/broker_history.h"
#include "broker/offset/consumer_offset.h"
#include "history/history.h"
#include "os/fs.h"
#include "store/queue/consumequeue.h"

#include "unit/broker/pretend_role.h"
#include "unit/service/bare_send.h"

enum { MINUTE = HISTORY_MINUTE_MS, SECOND = 1000 };

static const char address[] = "127.0.0.1:10911";
static struct buf answer;
static int64_t begin_ms, now_ms; /* a whole minute */

static void take_over_history(void)
{
    bare.conf.historyEnable = true;
    bare.b->history = broker_history_new(bare.b);
    bare.conf.historyEnable = false;
}

static int start(void **state)
{
    bare_start(
        (const char *const[]){"historyEnable", "false", "brokerRole", "SYNC_MASTER", "slaveTimeout", "50", NULL});
    bare_topic("T");
    take_over_history();
    begin_ms = now_ms = clock_wall_ms() / MINUTE * MINUTE;
    broker_history_step(bare.b->history, now_ms);
    return 0;
}

static int stop(void **state)
{
    buf_free(&answer);
    answer = (struct buf){0};
    bare_stop();
    return 0;
}

/* The thread's turns of that time. */
static void pass(int64_t ms)
{
    for (int64_t end = now_ms + ms, rest; now_ms < end; now_ms += rest) {
        rest = broker_history_step(bare.b->history, now_ms);
        assert_in_range(rest, 1, MINUTE);
        rest = rest < end - now_ms ? rest : end - now_ms;
    }
    broker_history_step(bare.b->history, now_ms);
}

/* Of the minutes since the test began. */
static const char *values(const char *series, const char *subject, int32_t steps)
{
    const struct broker_history_args args = {str_from(series), str_from(subject), begin_ms, MINUTE, steps};
    struct refusal no;
    buf_clear(&answer);
    if (!broker_history_values(bare.b, &bare_caller, &args, &answer, &no))
        fail_msg("%s", no.text);
    buf_add_byte(&answer, 0);
    const char *at = strstr((const char *)answer.data, "\"values\":");
    return at ? at : "none";
}

static void expect_values(const char *series, const char *subject, const char *expected)
{
    int32_t steps = 1;
    char text[200];
    for (const char *c = expected; *c; c++)
        steps += *c == ',';
    snprintf(text, sizeof text, "\"values\":[%s]", expected);
    const char *got = values(series, subject, steps);
    if (strncmp(got, text, strlen(text)) != 0)
        fail_msg("%s of '%s': %s, not %s", series, subject, got, text);
}

static const char *events(void)
{
    struct refusal no;
    buf_clear(&answer);
    assert_true(broker_history_events(bare.b, &bare_caller, 0, INT64_MAX, &answer, &no));
    buf_add_byte(&answer, 0);
    return (const char *)answer.data;
}

static void expect_event(const char *text, bool there)
{
    if ((strstr(events(), text) != NULL) != there)
        fail_msg("%s %s in %s", text, there ? "is not" : "is", events());
}

static bool has_files(void)
{
    char dir[FS_PATH_SIZE];
    return fs_path(dir, "%s/history", bare.dir.path) == 0 && fs_exists(fs_real(), dir);
}

/* ---- values ---- */

static void a_minute_has_what_was_counted_in_it(void **state)
{
    assert_string_equal(values("topic.in", "T", 1), "none");
    bare_send("1", "");
    bare_send("2", "");
    pass(MINUTE - 1);
    assert_false(has_files());
    expect_event("\"started\"", true);
    pass(1);
    assert_true(has_files());
    bare_send("3", "");
    pass(MINUTE);
    pass(MINUTE);
    expect_values("topic.in", "T", "2,1,0,null");
    expect_values("topic.in", "", "2,1,0");
    expect_values("broker.in", address, "2,1,0");
    expect_values("broker.in", "broker-a", "2,1,0");
    expect_values("broker.copies", "", "1,1,1");
    assert_string_equal(values("broker.in", "192.0.2.7:1", 3), "none");
    assert_int_equal(strtol(values("broker.latency", "", 1) + strlen("\"values\":["), NULL, 10) > 0, true);
}

static void saved_values_are_read_before_the_thread_has_run(void **state)
{
    bare_send("1", "");
    pass(MINUTE);
    broker_history_free(bare.b->history);
    take_over_history();
    expect_values("topic.in", "T", "1");
    expect_event("\"started\"", true);
}

static void what_tools_look_at_is_not_consumed(void **state)
{
    pass(MINUTE);
    stats_add(stats_item_of(bare.b->stats, STATS_GROUP_GET_NUMS, STR_LIT("T"), STR_LIT("TOOLS_CONSUMER")), 7);
    stats_add(stats_item_of(bare.b->stats, STATS_GROUP_GET_NUMS, STR_LIT("T"), STR_LIT("g")), 2);
    pass(MINUTE);
    expect_values("topic.out", "T", "0,2");
    expect_values("group.out", "", "0,2");
}

static void add_group(const char *name)
{
    struct group_config g = GROUP_CONFIG_DEFAULT(str_from(name));
    struct err err;
    assert_true(group_put(bare.b->groups, &g, &err));
    offset_commit(bare.b->offsets, g.name, STR_LIT("T"), 0, 0);
}

static struct lag_trend trend_of(const char *group)
{
    return trends_get(stats_trends(bare.b->stats), str_from(group), STR_LIT("T"));
}

/* In each of `turns` times 10 s, 10 messages are stored and fetched, and the group "slow" commits 3. */
static void consume_slowly(int turns)
{
    const struct str group = STR_LIT("slow"), topic = STR_LIT("T");
    for (int turn = 0; turn < turns; turn++) {
        for (int i = 0; i < 10; i++)
            bare_put(bare_topic("T"), "x", "");
        stats_add(stats_item_of(bare.b->stats, STATS_GROUP_GET_NUMS, topic, group), 10);
        offset_commit(bare.b->offsets, group, topic, 0, offset_query(bare.b->offsets, group, topic, 0) + 3);
        pass(10 * SECOND);
    }
}

static void fetched_is_not_acknowledged(void **state)
{
    add_group("slow");
    pass(MINUTE);
    consume_slowly(12);
    expect_values("group.out", "slow", "0,60,60");
    expect_values("group.acked", "slow", "0,18,18");
    expect_values("group.acked", "", "0,18,18");
    assert_float_equal(trend_of("slow").ack_tps, 0.3, 0.001);
}

static void a_lag_grows_until_a_minute_has_no_growth(void **state)
{
    add_group("slow");
    pass(MINUTE);
    consume_slowly(12);
    struct lag_trend t = trend_of("slow");
    assert_false(lag_keeps_growing(&t, MINUTE));
    consume_slowly(6);
    t = trend_of("slow");
    assert_int_equal(lag_trend_growth(&t), 18 * 7);
    assert_true(lag_keeps_growing(&t, MINUTE));
    pass(MINUTE);
    t = trend_of("slow");
    assert_false(lag_keeps_growing(&t, MINUTE));
    pretend_role(bare.b, ROLE_SLAVE);
    pass(10 * SECOND);
    assert_false(trends_are_known(stats_trends(bare.b->stats)));
}

static void a_new_group_counts_from_its_first_message(void **state)
{
    add_group("short");
    for (int i = 0; i < 50; i++)
        bare_put(bare_topic("T"), "x", "");
    stats_add(stats_item_of(bare.b->stats, STATS_GROUP_GET_NUMS, STR_LIT("T"), STR_LIT("short")), 5);
    offset_commit(bare.b->offsets, STR_LIT("short"), STR_LIT("T"), 0, 45); /* it began at 40 */
    pass(MINUTE);
    expect_values("group.acked", "short", "5");
    assert_int_equal(trend_of("short").growth[0], 0);
}

static void skipped_messages_are_not_acknowledged(void **state)
{
    add_group("skips");
    for (int i = 0; i < 50; i++)
        bare_put(bare_topic("T"), "x", "");
    pass(MINUTE);
    offset_commit(bare.b->offsets, STR_LIT("skips"), STR_LIT("T"), 0, 50);
    pass(MINUTE);
    expect_values("group.lag", "skips", "50,0");
    expect_values("group.acked", "skips", "0,0");
}

/* The offset has passed 10 popped messages, of which 4 timed out and were stored again. */
static void pops_that_time_out_are_not_acknowledged(void **state)
{
    const struct str group = STR_LIT("pops");
    add_group("pops");
    pass(MINUTE);
    for (int i = 0; i < 10; i++)
        bare_put(bare_topic("T"), "x", "");
    for (int i = 0; i < 4; i++)
        bare_put(bare_topic("%RETRY%pops_T"), "x", "");
    stats_add(stats_item_of(bare.b->stats, STATS_GROUP_GET_NUMS, STR_LIT("T"), group), 10);
    offset_commit(bare.b->offsets, group, STR_LIT("T"), 0, 10);
    offset_commit(bare.b->offsets, group, STR_LIT("%RETRY%pops_T"), 0, 0);
    pass(MINUTE);
    expect_values("group.acked", "pops", "0,6");
    assert_int_equal(trend_of("pops").growth[0], 4);
}

/* To measure the lag of a hundred thousand groups takes seconds. */
static void a_stop_does_not_wait_for_the_lag(void **state)
{
    struct group_config g = GROUP_CONFIG_DEFAULT(STR_LIT("slow"));
    struct err err;
    assert_true(group_put(bare.b->groups, &g, &err));
    offset_commit(bare.b->offsets, g.name, STR_LIT("T"), 0, 0);
    bare_put(bare_topic("T"), "1", "");
    bare_put(bare_topic("T"), "2", "");
    pass(MINUTE);
    expect_values("group.lag", "slow", "2");
    bare_send("3", "");
    broker_history_stop(bare.b->history, false);
    expect_values("group.lag", "slow", "2,null");
    expect_values("broker.in", address, "0,1");
}

static void dead_letters_belong_to_their_group_and_system_topics_to_nobody(void **state)
{
    struct err err;
    struct topic *half = topic_find(bare.b->topics, STR_LIT("RMQ_SYS_TRANS_HALF_TOPIC"));
    bare_put(bare_topic("%DLQ%g"), "x", "");
    bare_put(bare_topic("%RETRY%g"), "x", "");
    bare_put(half ? half : topic_ensure(bare.b->topics, STR_LIT("RMQ_SYS_TRANS_HALF_TOPIC"), 1, 6, 0, &err), "x", "");
    pass(MINUTE);
    expect_values("group.dead", "g", "1");
    expect_values("group.dead", "", "1");
    expect_values("topic.in", "", "0");
}

static void a_slave_adds_only_its_own_machine(void **state)
{
    struct buf packed = {0};
    struct refusal no;
    struct err err;
    int64_t last = 0;
    bare_send("1", "");
    pass(MINUTE);
    assert_true(broker_history_minutes(bare.b, &bare_caller, 0, &packed, &no));
    pretend_role(bare.b, ROLE_SLAVE);
    pass(MINUTE);
    expect_values("topic.in", "T", "1,null");
    expect_values("broker.out", "", "0,0");
    expect_values("broker.copies", "", "1,null");
    assert_true(broker_history_has_files(bare.b));
    assert_int_equal(broker_history_copy_minutes(bare.b, buf_str(&packed), &last, &err), 0);
    assert_int_equal(last, begin_ms);
    buf_free(&packed);
}

static void asked_for_nonsense_it_says_so(void **state)
{
    const struct broker_history_args half_minutes = {STR_LIT("topic.in"), STR_LIT("T"), 0, 30000, 10},
                                     many = {STR_LIT("topic.in"), STR_LIT("T"), 0, MINUTE, 1000000},
                                     late = {STR_LIT("broker.in"), STR_LIT(""), INT64_MAX - MINUTE, MINUTE, 2},
                                     long_steps = {STR_LIT("broker.in"), STR_LIT(""), 0, INT64_MAX / MINUTE * MINUTE,
                                                   2};
    struct refusal no;
    assert_false(broker_history_values(bare.b, &bare_caller, &half_minutes, &answer, &no));
    assert_int_equal(no.code, REFUSED_INVALID_PARAMETER);
    assert_false(broker_history_values(bare.b, &bare_caller, &many, &answer, &no));
    assert_int_equal(no.code, REFUSED_INVALID_PARAMETER);
    assert_false(broker_history_values(bare.b, &bare_caller, &late, &answer, &no));
    assert_int_equal(no.code, REFUSED_INVALID_PARAMETER);
    assert_false(broker_history_values(bare.b, &bare_caller, &long_steps, &answer, &no));
    assert_int_equal(no.code, REFUSED_INVALID_PARAMETER);
}

static void a_clock_that_is_set_back_a_little_changes_no_value(void **state)
{
    bare_send("1", "");
    bare_send("2", "");
    pass(MINUTE);
    now_ms -= SECOND;
    bare_send("3", "");
    pass(MINUTE);
    expect_values("topic.in", "T", "2");
    pass(SECOND);
    expect_values("topic.in", "T", "2,1");
    expect_values("broker.in", address, "2,1");
}

static void minutes_without_a_folder_do_not_count_later(void **state)
{
    char path[FS_PATH_SIZE];
    assert_int_equal(fs_path(path, "%s/history", bare.dir.path), 0);
    assert_int_equal(fs_replace(fs_real(), path, "", 0), 0); /* a file has its name */
    for (int i = 0; i < 4; i++) {
        if (i == 3)
            assert_int_equal(fs_real()->unlink(fs_real(), path), 0);
        bare_send("1", "");
        pass(MINUTE);
    }
    expect_values("topic.in", "T", "null,null,null,1");
}

/* ---- events ---- */

static void refuse_some(struct broker_loop *bl, void *arg)
{
    for (int i = 0; i < *(const int *)arg; i++)
        send_refused(bl, REFUSED_SERVICE_NOT_AVAILABLE, STR_LIT("the disk is full\nSee a page"));
}

static void a_burst_of_refusals_is_one_event(void **state)
{
    int few = 3, many = 500;
    on_loop(refuse_some, &few);
    pass(5 * SECOND);
    expect_event("\"refused\",\"words\":[\"broker-a\",\"3\",\"the disk is full\"]", true);
    for (int i = 0; i < 20; i++) {
        on_loop(refuse_some, &many);
        pass(5 * SECOND);
    }
    expect_event("\"accepts\"", false);
    pass(2 * MINUTE);
    expect_event("\"10003\"", true);
    expect_event("\"accepts\"", true);
    struct str rest = str_from(events()), at;
    int64_t first = 0, time;
    for (ptrdiff_t i; (i = str_find(rest, STR_LIT("{\"at\":"))) >= 0;) {
        rest = str_skip(rest, (size_t)i + 6);
        struct str one = rest;
        str_split(&one, ',', &at);
        assert_true(str_to_i64(at, &time));
        if (!str_starts(one, STR_LIT("\"event\":\"refused\"")))
            continue;
        assert_true(first == 0 || time == first); /* readers take the largest number of one time */
        first = time;
    }
    assert_true(first > 0);
}

static void note_trouble(void *arg, enum trouble_id trouble, const char *about)
{
    if (trouble == TROUBLE_MESSAGES_REFUSED)
        snprintf(arg, 100, "%s", about);
}

/* "": messages are not refused. */
static const char *refused_for(void)
{
    static char reason[100];
    reason[0] = '\0';
    own_troubles_each(bare.b, note_trouble, reason);
    return reason;
}

/* A change of the master refuses some for a moment. */
static void refusals_that_last_are_a_trouble(void **state)
{
    int few = 3;
    on_loop(refuse_some, &few);
    pass(2 * MINUTE);
    assert_string_equal(refused_for(), "");
    for (int i = 0; i < 4; i++) {
        on_loop(refuse_some, &few);
        pass(5 * SECOND);
    }
    assert_string_equal(refused_for(), "the disk is full");
    pass(2 * MINUTE);
    assert_string_equal(refused_for(), "");
}

static void refusals_at_several_changes_of_the_master_are_no_trouble(void **state)
{
    int few = 3;
    for (int i = 0; i < 4; i++) {
        on_loop(refuse_some, &few);
        pretend_role(bare.b, i % 2 ? ROLE_SYNC_MASTER : ROLE_SLAVE);
        pass(20 * SECOND);
        assert_string_equal(refused_for(), "");
    }
}

static void a_former_master_may_refuse_until_clients_have_new_routes(void **state)
{
    int few = 3;
    pretend_role(bare.b, ROLE_SLAVE);
    for (int seconds = 0; seconds < 70; seconds += 5) {
        if (seconds <= 40)
            assert_string_equal(refused_for(), "");
        on_loop(refuse_some, &few);
        pass(5 * SECOND);
    }
    assert_string_not_equal(refused_for(), "");
}

static int count_events(const char *text)
{
    int n = 0;
    for (const char *at = events(); (at = strstr(at, text)); at++)
        n++;
    return n;
}

static void messages_that_expire_unread_are_one_event(void **state)
{
    struct group_config g = GROUP_CONFIG_DEFAULT(STR_LIT("late"));
    struct cq *q = topic_queue(bare.b->topics, bare_topic("T"), 0);
    struct err err;
    assert_true(group_put(bare.b->groups, &g, &err));
    offset_commit(bare.b->offsets, g.name, STR_LIT("T"), 0, 2);
    assert_true(cq_begin_at(q, 5));
    pass(3 * MINUTE);
    expect_event("\"expired\",\"words\":[\"late\",\"T\",\"3\"]", true);
    broker_history_stop(bare.b->history, false); /* a restart knows it */
    broker_history_free(bare.b->history);
    take_over_history();
    pass(3 * MINUTE);
    assert_int_equal(count_events("\"expired\""), 1);
    offset_commit(bare.b->offsets, g.name, STR_LIT("T"), 0, 5);
    pass(MINUTE);
    offset_commit(bare.b->offsets, g.name, STR_LIT("T"), 0, 4);
    pass(MINUTE);
    assert_int_equal(count_events("\"expired\""), 2);
}

static void refuse_again(struct broker_loop *bl, void *arg)
{
    send_refused(bl, REFUSED_SERVICE_NOT_AVAILABLE, STR_LIT("the store is stopping"));
}

static void each_burst_has_its_own_reason(void **state)
{
    int few = 3;
    for (int i = 0; i < 2; i++) {
        on_loop(refuse_some, &few);
        pass(5 * SECOND);
    }
    pass(3 * MINUTE);
    on_loop(refuse_again, NULL);
    pass(5 * SECOND);
    expect_event("\"1\",\"the store is stopping\"", true);
}

static void refuse_a_name(struct broker_loop *bl, void *arg)
{
    send_refused(bl, REFUSED_INVALID_PARAMETER, STR_LIT("a bad name"));
}

static void a_mistake_of_a_client_does_not_end(void **state)
{
    on_loop(refuse_a_name, NULL);
    pass(3 * MINUTE);
    expect_event("\"1\",\"a bad name\"", true);
    expect_event("\"accepts\"", false);
}

static void consume_as(struct str group, bool there)
{
    struct consumer_client c = {.client_id = STR_LIT("c"), .last_update_ms = clock_wall_ms()};
    const struct consumer_group_info info = {CONSUME_PASSIVELY, MODEL_CLUSTERING, STR_LIT("CONSUME_FROM_LAST_OFFSET")};
    if (there)
        consumer_register(bare.b->consumers, group, &c, &info, NULL, 0, true);
    else
        consumer_unregister(bare.b->consumers, group, c.client_id, c.conn);
}

static void consume(bool there)
{
    consume_as(STR_LIT("g"), there);
}

static void many_groups_do_not_hide_other_events(void **state)
{
    enum { MANY = 3000 };
    char name[20];
    for (int there = 1; there >= 0; there--) {
        for (int i = 0; i < MANY; i++) {
            snprintf(name, sizeof name, "g%d", i);
            assert_non_null(group_find(bare.b->groups, str_from(name)));
            consume_as(str_from(name), there);
        }
        pass(2 * MINUTE);
    }
    expect_event("\"started\"", true);
    expect_event("\"groups-left\",\"words\":[\"broker-a\",\"2980\"]", true);
    assert_int_equal(count_events("\"group-left\""), 20);
}

static void a_group_is_missed_when_its_consumers_stay_away(void **state)
{
    assert_non_null(group_find(bare.b->groups, STR_LIT("g")));
    consume(true);
    pass(2 * MINUTE);
    consume(false);
    pass(15 * SECOND); /* a restart */
    consume(true);
    pass(MINUTE);
    expect_event("\"group-left\"", false);
    consume(false);
    pass(MINUTE);
    expect_event("\"group-left\",\"words\":[\"g\"]", true);
    expect_event("\"group-back\"", false);
    consume(true);
    pass(MINUTE);
    expect_event("\"group-back\",\"words\":[\"g\"]", true);
}

static void a_group_that_was_deleted_is_not_missed(void **state)
{
    assert_non_null(group_find(bare.b->groups, STR_LIT("g")));
    consume(true);
    pass(2 * MINUTE);
    consume(false);
    pass(MINUTE);
    expect_event("\"group-left\",\"words\":[\"g\"]", true);
    assert_true(group_delete(bare.b->groups, STR_LIT("g")));
    pass(MINUTE);
    assert_non_null(group_find(bare.b->groups, STR_LIT("g")));
    consume(true);
    pass(MINUTE);
    expect_event("\"group-back\"", false);
}

static void what_the_former_master_has_told_is_not_told_again(void **state)
{
    assert_non_null(group_find(bare.b->groups, STR_LIT("g")));
    pretend_role(bare.b, ROLE_SLAVE);
    consume(true);
    pass(MINUTE);
    consume(false);
    pass(MINUTE);
    pretend_role(bare.b, ROLE_SYNC_MASTER);
    pass(3 * MINUTE);
    expect_event("\"group-left\"", false);
    consume(true);
    pass(MINUTE);
    expect_event("\"group-back\"", true);
}

static void after_the_clock_was_set_back_events_go_on(void **state)
{
    int few = 3;
    pass(2 * MINUTE);
    on_loop(refuse_some, &few);
    pass(5 * SECOND);
    now_ms -= 60 * MINUTE;
    pass(2 * MINUTE);
    expect_event("\"accepts\"", true);
}

static void ignore(struct replica *r)
{
}

static void a_missing_copy_is_told_and_its_return(void **state)
{
    struct replica r = {.id = REPLICA_NO_ID, .address = "192.0.2.1:9", .grown = ignore};
    struct replicas *rs = bare.b->replicas;
    replica_join(rs, &r);
    replica_has(rs, &r, store_log_end(bare.b->store));
    pass(2 * MINUTE);
    expect_values("broker.copies", "", "2,2");
    replica_leave(rs, &r);
    pass(5 * SECOND);
    expect_event("\"copies\"", false);
    pass(MINUTE);
    expect_event("\"copies\",\"words\":[\"broker-a\",\"1\",\"2\"]", true);
    assert_int_equal(replicas_known(rs), 0);          /* a master gives up messages by that number */
    assert_int_equal(replicas_known_or_usual(rs), 2); /* for the alert RocketMQReplicaMissing */
    assert_int_equal(replicas_in_sync(rs), 1);
    replica_join(rs, &r);
    replica_has(rs, &r, store_log_end(bare.b->store));
    pass(MINUTE);
    expect_event("\"copies-good\",\"words\":[\"broker-a\",\"2\"]", true);
    replica_leave(rs, &r);
}

static void a_copy_that_dies_soon_after_the_start_is_told(void **state)
{
    struct replica r = {.id = REPLICA_NO_ID, .address = "192.0.2.1:9", .grown = ignore};
    replica_join(bare.b->replicas, &r);
    replica_has(bare.b->replicas, &r, store_log_end(bare.b->store));
    pass(10 * SECOND);
    replica_leave(bare.b->replicas, &r);
    pass(2 * MINUTE);
    expect_event("\"copies\",\"words\":[\"broker-a\",\"1\",\"2\"]", true);
}

static void a_new_master_does_not_tell_again_which_copy_is_missing(void **state)
{
    struct replica r = {.id = REPLICA_NO_ID, .address = "192.0.2.1:9", .grown = ignore};
    struct replicas *rs = bare.b->replicas;
    replica_join(rs, &r);
    replica_has(rs, &r, store_log_end(bare.b->store));
    pass(2 * MINUTE);
    replica_leave(rs, &r);
    pass(MINUTE);
    assert_int_equal(count_events("\"copies\""), 1);
    pretend_role(bare.b, ROLE_SLAVE);
    pass(10 * SECOND);
    pretend_role(bare.b, ROLE_SYNC_MASTER);
    pass(3 * MINUTE);
    assert_int_equal(count_events("\"copies\""), 1);
    replica_join(rs, &r);
    replica_has(rs, &r, store_log_end(bare.b->store));
    pass(MINUTE);
    expect_event("\"copies-good\",\"words\":[\"broker-a\",\"2\"]", true);
    replica_leave(rs, &r);
}

static void a_slave_that_becomes_master_says_so(void **state)
{
    expect_event("\"master\"", false);
    pretend_role(bare.b, ROLE_SLAVE);
    pass(10 * SECOND);
    pretend_role(bare.b, ROLE_SYNC_MASTER);
    pass(10 * SECOND);
    expect_event("\"master\",\"words\":[\"broker-a\",\"127.0.0.1:10911\"]", true);
}

static void changes_are_found_at_once_and_are_one_line(void **state)
{
    broker_history_changed(bare.b, STR_LIT("root (127.0.0.1)"), STR_LIT("topic T"), STR_LIT("perm=4\n\tx"));
    expect_event("\"words\":[\"root (127.0.0.1)\",\"topic T\",\"perm=4  x\"]", true);
    pass(MINUTE);
    expect_event("\"words\":[\"root (127.0.0.1)\",\"topic T\",\"perm=4  x\"]", true);
}

static void of_many_changes_the_first_are_listed(void **state)
{
    char topic[20];
    for (int i = 1; i <= 1000; i++) {
        snprintf(topic, sizeof topic, "topic t%d", i);
        broker_history_changed(bare.b, STR_LIT("root"), str_from(topic), STR_LIT("deleted"));
    }
    pass(3 * MINUTE);
    expect_event("\"topic t20\",\"deleted\"", true);
    expect_event("\"topic t21\"", false);
    expect_event("\"root\",\"980 more\",\"..., topic t1000\"", true);
}

/* By the settings of the broker, not by their defaults. */
static void a_disk_gets_full_where_the_broker_acts(void **state)
{
    int64_t total, usable;
    assert_int_equal(fs_real()->space(fs_real(), bare.dir.path, &total, &usable), 0);
    int used = (int)((total - usable) * 100 / total);
    if (used < 15 || used > 74) /* the disk of the machine that runs the test */
        return;
    pass(MINUTE);
    expect_event("\"disk\"", false);
    bare.b->store_conf->diskMaxUsedSpaceRatio = used - 4;
    pass(MINUTE);
    expect_event("\"disk\"", true);
}

/* ---- starts ---- */

static void open_again(void)
{
    bare_close();
    bare_open();
    take_over_history();
    broker_history_step(bare.b->history, now_ms);
}

static void what_began_before_a_restart_ends_after_it(void **state)
{
    const struct str full[] = {STR_LIT("broker-a"), STR_LIT(address), STR_LIT("200")};
    const struct broker_history_event disk = {begin_ms, EVENT_DISK, full, 3};
    int64_t total, usable;
    struct err err;
    assert_non_null(group_find(bare.b->groups, STR_LIT("g")));
    consume(true);
    pass(2 * MINUTE);
    consume(false);
    pass(MINUTE);
    expect_event("\"group-left\"", true);
    assert_int_equal(broker_history_copy_events(bare.b, &disk, 1, &err), 0);
    open_again();
    pass(MINUTE);
    expect_event("\"group-back\"", false);
    consume(true);
    pass(MINUTE);
    expect_event("\"group-back\"", true);
    assert_int_equal(fs_real()->space(fs_real(), bare.dir.path, &total, &usable), 0);
    if (usable > total / 3) /* of the machine that runs the test */
        expect_event("\"disk-good\"", true);
}

static void a_stop_and_a_crash_are_told_apart(void **state)
{
    char path[FS_PATH_SIZE];
    pass(MINUTE);
    open_again();
    expect_event("\"stopped\"", true);
    expect_event("\"restarted\"", false);
    bare_close();
    /* As a process leaves it that is killed. */
    assert_int_equal(fs_path(path, "%s/abort", bare.dir.path), 0);
    assert_int_equal(fs_replace(fs_real(), path, "1 x", 3), 0);
    bare_open();
    take_over_history();
    broker_history_step(bare.b->history, now_ms);
    expect_event("\"restarted\",\"words\":[\"broker-a\",\"127.0.0.1:10911\"]", true);
}

static void a_minute_with_a_restart_has_what_was_counted_before(void **state)
{
    pass(MINUTE);
    bare_send("1", "");
    bare_send("2", "");
    pass(20 * SECOND);
    open_again();
    bare_send("3", "");
    pass(MINUTE);
    expect_values("topic.in", "T", "0,3");
    expect_values("broker.in", address, "0,3");
}

static void a_broker_that_comes_again_is_no_event(void **state)
{
    pass(MINUTE);
    broker_comes_again(bare.b);
    open_again();
    expect_event("\"stopped\"", false);
    bare.b->again = true;
    pass(MINUTE);
    open_again();
    expect_event("\"stopped\"", true);
}

int main(void)
{
#define TEST(fn) cmocka_unit_test_setup_teardown(fn, start, stop)
    const struct CMUnitTest tests[] = {
        TEST(a_minute_has_what_was_counted_in_it),
        TEST(saved_values_are_read_before_the_thread_has_run),
        TEST(what_tools_look_at_is_not_consumed),
        TEST(fetched_is_not_acknowledged),
        TEST(a_lag_grows_until_a_minute_has_no_growth),
        TEST(a_new_group_counts_from_its_first_message),
        TEST(skipped_messages_are_not_acknowledged),
        TEST(pops_that_time_out_are_not_acknowledged),
        TEST(a_stop_does_not_wait_for_the_lag),
        TEST(dead_letters_belong_to_their_group_and_system_topics_to_nobody),
        TEST(a_slave_adds_only_its_own_machine),
        TEST(a_clock_that_is_set_back_a_little_changes_no_value),
        TEST(minutes_without_a_folder_do_not_count_later),
        TEST(asked_for_nonsense_it_says_so),
        TEST(a_burst_of_refusals_is_one_event),
        TEST(refusals_that_last_are_a_trouble),
        TEST(a_former_master_may_refuse_until_clients_have_new_routes),
        TEST(refusals_at_several_changes_of_the_master_are_no_trouble),
        TEST(each_burst_has_its_own_reason),
        TEST(messages_that_expire_unread_are_one_event),
        TEST(a_mistake_of_a_client_does_not_end),
        TEST(a_group_is_missed_when_its_consumers_stay_away),
        TEST(many_groups_do_not_hide_other_events),
        TEST(a_group_that_was_deleted_is_not_missed),
        TEST(what_the_former_master_has_told_is_not_told_again),
        TEST(after_the_clock_was_set_back_events_go_on),
        TEST(a_missing_copy_is_told_and_its_return),
        TEST(a_copy_that_dies_soon_after_the_start_is_told),
        TEST(a_new_master_does_not_tell_again_which_copy_is_missing),
        TEST(a_slave_that_becomes_master_says_so),
        TEST(changes_are_found_at_once_and_are_one_line),
        TEST(of_many_changes_the_first_are_listed),
        TEST(a_stop_and_a_crash_are_told_apart),
        TEST(a_minute_with_a_restart_has_what_was_counted_before),
        TEST(a_disk_gets_full_where_the_broker_acts),
        TEST(what_began_before_a_restart_ends_after_it),
        TEST(a_broker_that_comes_again_is_no_event),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
