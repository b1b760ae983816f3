/* A group that changes between pulls and pops gets its retries, and the messages that were in flight. */
#include "broker/client/consumer_manager.h"
#include "broker/counts/own_troubles.h"
#include "broker/group/subscription_group.h"
#include "broker/offset/consumer_offset.h"
#include "broker/pop/pop.h"
#include "broker/pop/pop_revive.h"
#include "broker/saved/confirmed.h"
#include "broker/send/send_back.h"

#include "unit/service/bare_pull.h"
#include "unit/service/bare_send.h"

#define G       STR_LIT("G")
#define RETRIES "%RETRY%G"

static struct refusal no;
static struct {
    struct pop_op op;
    struct pop_args args;
    bool done, refused;
    char text[400]; /* "BODY:RETRIES:RETRY_TOPIC " for each message */
    int64_t log_offset;
} got;

/* ---- consumers ---- */

static void note_messages(struct str records)
{
    struct msg_view v;
    for (; records.len; records = str_skip(records, v.size)) {
        size_t n = strlen(got.text);
        assert_int_equal(msg_decode((const uint8_t *)records.ptr, records.len, &v), MSG_OK);
        struct str origin = msg_property(v.m.properties, STR_LIT(MSG_PROP_RETRY_TOPIC));
        snprintf(got.text + n, sizeof got.text - n, "%.*s:%d:%.*s ", STR_ARG(v.m.body), v.m.reconsume_times,
                 (int)origin.len, origin.len ? origin.ptr : "");
        got.log_offset = v.m.physical_offset;
    }
}

static int64_t offset_in(const char *topic)
{
    return offset_query(bare.b->offsets, G, str_from(topic), 0);
}

static const char *pull(const char *topic)
{
    struct puller p = {.topic = bare_topic(topic)->name, .offset = offset_in(topic) < 0 ? 0 : offset_in(topic)};
    got.text[0] = '\0';
    bare_pull(&p);
    note_messages(buf_str(&p.records));
    buf_free(&p.records);
    offset_commit(bare.b->offsets, G, p.topic, 0, p.offset);
    return got.text;
}

static void popped(struct broker_loop *bl, struct pop_op *op, const struct pop_result *r)
{
    for (uint32_t i = 0; r && i < r->found_count; i++)
        note_messages(r->found[i].records);
    got.done = true;
}

static bool is_alive(struct pop_op *op)
{
    return true;
}

static void start_pop(struct broker_loop *bl, void *arg)
{
    static const struct pop_face face = {popped, is_alive};
    got.op = (struct pop_op){.face = &face};
    got.refused = !pop_start(bl, &bare_caller, &got.args, &got.op, &no);
    got.done |= got.refused;
}

static void begin_pop(const char *topic, struct pop_args args)
{
    args.topic = str_from(topic);
    args.group = G;
    args.queue_id = -1;
    args.max_count = 32;
    args.invisible_ms = args.invisible_ms ? args.invisible_ms : 3600000;
    got.args = args;
    got.text[0] = '\0';
    got.done = false;
    on_loop(start_pop, NULL);
}

static const char *pop_with(const char *topic, struct pop_args args)
{
    begin_pop(topic, args);
    TURN_UNTIL(got.done);
    assert_true(got.done);
    return got.text;
}
#define POP(topic, ...) pop_with(topic, (struct pop_args){.init_mode = POP_FROM_MIN, __VA_ARGS__})

static struct consumer_client member(void)
{
    return (struct consumer_client){.client_id = STR_LIT("c"), .last_update_ms = clock_wall_ms() + 86400000};
}

/* The topics are separated by spaces. As with a heartbeat, the group exists first: the thread that moves retries forgets
 * a member of an unknown group. */
static void subscribe(const char *topics)
{
    const struct consumer_client one = member();
    const struct consumer_group_info info = {CONSUME_PASSIVELY, MODEL_CLUSTERING, STR_LIT("CONSUME_FROM_LAST_OFFSET")};
    struct subscription_data all[4];
    size_t n = 0;
    for (struct str rest = str_from(topics), topic; str_item(&rest, ' ', &topic);)
        all[n++] = (struct subscription_data){.topic = topic, .expression = STR_LIT("*")};
    assert_non_null(group_find(bare.b->groups, G));
    consumer_register(bare.b->consumers, G, &one, &info, all, n, true);
}

/* A push consumer. It pulls first: once it has subscribed, retries can move at any moment, and this pull would take them. */
#define join(topics) (pull(RETRIES), subscribe(RETRIES " " topics))

static void leave(void)
{
    consumer_unregister(bare.b->consumers, G, member().client_id, member().conn);
}

/* ---- steps ---- */

static void step(int64_t seconds)
{
    clock_forward(seconds * 1000);
    pop_revive_step(bare.b->revive);
}

/* Gives the broker every chance to move retries, and to confirm that. */
static void settle(void)
{
    for (int i = 0; i < 4; i++) {
        step(3);
        assert_true(progress_await(bare.b, store_log_end(bare.b->store), 0));
    }
}

static void leave_in_flight(const char *topic, const char *body)
{
    bare_put(bare_topic(topic), body, "");
    assert_true(*POP(topic, .invisible_ms = 5000));
}

static void fail_by_pull(const char *topic, const char *body, int32_t delay_level)
{
    bare_put(bare_topic(topic), body, "");
    assert_true(*pull(topic));
    const struct send_back_args a = {
        .group = G, .physical_offset = got.log_offset, .delay_level = delay_level, .max_reconsume_times = -1};
    assert_true(send_back(bare.b, &bare_caller, &a, &no));
}

static void await_retries(int64_t seconds, int64_t count)
{
    clock_forward(seconds * 1000);
    AWAIT(bare_count(RETRIES, 0) == count);
    assert_int_equal(bare_count(RETRIES, 0), count);
}

static void restart(void)
{
    bare_close();
    bare_open();
}

/* ---- from pops to pulls ---- */

static void messages_in_flight_reach_those_who_pull(void **state)
{
    bare.conf.enableRetryTopicV2 = false;
    leave_in_flight("T", "first");
    settle();
    bare.conf.enableRetryTopicV2 = true;
    bare_put(bare_topic("U"), "second", "");
    assert_true(*POP("U", .invisible_ms = 60000));
    join("T U");
    assert_string_equal(pull("T"), "");
    assert_string_equal(pull("U"), "");
    settle();
    assert_string_equal(pull(RETRIES), "first:1:T ");
    step(60);
    settle();
    assert_string_equal(pull(RETRIES), "second:1:U ");
    assert_int_equal(offset_in("%RETRY%G_T"), 1);
    assert_int_equal(offset_in("%RETRY%G+U"), 1);
    assert_string_equal(POP("T"), "");
}

static void that_holds_after_a_restart_and_happens_once(void **state)
{
    leave_in_flight("T", "m");
    settle();
    for (int i = 0; i < 2; i++) {
        restart();
        join("T");
        pull("T");
        settle();
        assert_int_equal(bare_count(RETRIES, 0), 1);
    }
}

static void retries_stay_with_those_who_still_pop(void **state)
{
    leave_in_flight("T", "m");
    join("U"); /* another topic */
    pull("U");
    settle();
    join("T"); /* a push consumer in the mode POP subscribes to the same */
    settle();
    assert_int_equal(bare_count(RETRIES, 0), 0);
    assert_string_equal(POP("T"), "m:1: ");
}

static void members_that_read_no_retries_are_a_finding(void **state)
{
    leave_in_flight("T", "m");
    subscribe("T");
    pull("T");
    settle();
    assert_false(own_trouble_lasts(bare.b, TROUBLE_RETRIES_UNREAD));
    step(60);
    assert_true(own_trouble_lasts(bare.b, TROUBLE_RETRIES_UNREAD));
    join("T");
    settle();
    assert_string_equal(pull(RETRIES), "m:1:T ");
    assert_false(own_trouble_lasts(bare.b, TROUBLE_RETRIES_UNREAD));
}

static void the_retries_of_a_group_with_a_longer_name_stay(void **state)
{
    assert_non_null(group_find(bare.b->groups, STR_LIT("G_T")));
    bare_put(bare_topic("%RETRY%G_T"), "of G_T", "RETRY_TOPIC\1T\2");
    join("T");
    pull("T");
    settle();
    assert_int_equal(bare_count(RETRIES, 0), 0);
}

static void only_its_own_retries_move_out_of_a_shared_topic(void **state)
{
    assert_non_null(group_find(bare.b->groups, STR_LIT("G_T")));
    bare_put(bare_topic("%RETRY%G_T"), "of G_T", "RETRY_TOPIC\1U\2");
    bare_put(bare_topic("%RETRY%G_T"), "own", "1ST_POP_TIME\0011\2");
    offset_commit(bare.b->offsets, G, STR_LIT("%RETRY%G_T"), 0, 0);
    join("T");
    pull("T");
    settle();
    assert_string_equal(pull(RETRIES), "own:0:T ");
}

/* As after a switch of regions, which hands retries over to a broker where the group has never popped. */
static void retries_without_an_offset_move_too(void **state)
{
    bare_put(bare_topic("%RETRY%G_T"), "first", "");
    bare_put(bare_topic("%RETRY%G+T"), "second", "");
    join("T");
    pull("T");
    settle();
    assert_string_equal(pull(RETRIES), "first:0:T second:0:T ");
}

static void an_ordered_group_goes_on_with_what_was_in_flight(void **state)
{
    bare_put(bare_topic("T"), "a", "");
    assert_string_equal(POP("T", .order = true), "a:0: ");
    bare_put(bare_topic("T"), "b", "");
    assert_string_equal(pull("T"), "a:0: b:0: ");
}

/* ---- from pulls to pops ---- */

static void retries_reach_the_pops_of_their_topic(void **state)
{
    join("T U");
    fail_by_pull("U", "u", 1);
    fail_by_pull("T", "t", 1);
    await_retries(2, 2);
    POP("T");
    settle();
    assert_int_equal(offset_in(RETRIES), 0); /* a member reads them */
    leave();
    POP("T");
    settle();
    assert_string_equal(POP("T", .order = true), "t:1: ");
    assert_string_equal(POP("U"), "u:1: ");
    assert_int_equal(offset_in(RETRIES), 2);
}

static void a_delayed_retry_wakes_a_pop_that_waits(void **state)
{
    fail_by_pull("T", "m", 4);
    restart();
    begin_pop("T", (struct pop_args){.poll_ms = 300000});
    settle();
    assert_false(got.done);
    await_retries(30, 1);
    settle();
    TURN_UNTIL(got.done);
    assert_string_equal(got.text, "m:1: ");
}

static void a_retry_without_a_reader_stays_and_holds_up_no_other(void **state)
{
    bare_put(bare_topic(RETRIES), "foreign", "RETRY_TOPIC\1elsewhere\2");
    fail_by_pull("T", "m", 1);
    await_retries(2, 2);
    POP("T");
    settle();
    assert_string_equal(POP("T"), "m:1: ");
    settle();
    assert_int_equal(bare_count(RETRIES, 0), 3);
    assert_string_equal(pull(RETRIES), "foreign:0:elsewhere ");
}

static void what_was_moved_moves_back(void **state)
{
    fail_by_pull("U", "m", 1);
    await_retries(2, 1);
    bare_topic("T");
    POP("T");
    settle();
    assert_int_equal(bare_count("%RETRY%G+U", 0), 1);
    join("U");
    settle();
    assert_string_equal(pull(RETRIES), "m:1:U ");
}

/* ---- receives over HTTP ---- */

static bool may_receive(void)
{
    POP("T", .unless_pulled = true);
    return !got.refused;
}

static void only_consumers_that_were_there_first_keep_receives_out(void **state)
{
    bool ordered;
    join("T");
    pull("T");
    assert_false(may_receive());
    assert_false(pop_is_way_of_group(bare.b, STR_LIT("T"), G, &ordered));
    leave();
    assert_true(may_receive());
    join("T");
    pull("T");
    assert_true(may_receive());
    assert_true(pop_is_way_of_group(bare.b, STR_LIT("T"), G, &ordered) && !ordered);
    step(61);
    assert_false(may_receive());
    assert_false(pop_is_way_of_group(bare.b, STR_LIT("T"), G, &ordered));
}

/* Such as crocket bench, while the workers pause or just after a restart. */
static void pulls_without_heartbeats_keep_receives_out_only_while_they_go_on(void **state)
{
    for (int i = 0; i < 2; i++) {
        pull("T");
        step(40);
        assert_false(may_receive());
    }
    step(21);
    assert_true(may_receive());
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, bare_setup, bare_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(messages_in_flight_reach_those_who_pull),
        TEST(that_holds_after_a_restart_and_happens_once),
        TEST(retries_stay_with_those_who_still_pop),
        TEST(members_that_read_no_retries_are_a_finding),
        TEST(the_retries_of_a_group_with_a_longer_name_stay),
        TEST(only_its_own_retries_move_out_of_a_shared_topic),
        TEST(retries_without_an_offset_move_too),
        TEST(an_ordered_group_goes_on_with_what_was_in_flight),
        TEST(retries_reach_the_pops_of_their_topic),
        TEST(a_delayed_retry_wakes_a_pop_that_waits),
        TEST(a_retry_without_a_reader_stays_and_holds_up_no_other),
        TEST(what_was_moved_moves_back),
        TEST(only_consumers_that_were_there_first_keep_receives_out),
        TEST(pulls_without_heartbeats_keep_receives_out_only_while_they_go_on),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
