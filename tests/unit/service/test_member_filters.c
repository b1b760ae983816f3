/* A group is never moved past a message that one of its running members subscribes to. */
#include "broker/admin/blocked_queue.h"
#include "broker/admin/group_admin.h"
#include "broker/client/client_face.h"
#include "broker/client/clients.h"
#include "broker/client/member_filters.h"
#include "broker/loop/read_hold.h"
#include "broker/offset/consumer_offset.h"
#include "broker/pop/pop.h"
#include "broker/pull/pull.h"

#include "unit/service/bare_broker.h"

#define G STR_LIT("G")
#define T STR_LIT("T")

/* ---- members, named by a letter ---- */

static struct caller caller_of(const char *id)
{
    return (struct caller){.peer = &bare_peer, .conn.slot = (uint8_t)id[0]};
}

static struct str type_of(const char *filter)
{
    return strchr(filter, '=') ? STR_LIT("SQL92") : STR_LIT("TAG");
}

static void join_as(const char *id, const char *filter, int64_t version, enum message_model model,
                    const struct client_face *face)
{
    struct subscription_data s = {T, str_from(filter), type_of(filter), version};
    struct consumer_data g = {.group = G, .model = model, .subs = &s, .sub_count = 1};
    const struct heartbeat h = {.client_id = str_from(id), .consumers = &g, .consumer_count = 1};
    struct caller c = caller_of(id);
    struct refusal no;
    bool again;
    c.face = face;
    assert_true(client_heartbeat(bare.b, &c, &h, &again, &no));
}

static void join(const char *id, const char *filter, int64_t version)
{
    join_as(id, filter, version, MODEL_CLUSTERING, NULL);
}

static void sign_off(const char *id)
{
    const struct caller c = caller_of(id);
    struct refusal no;
    assert_true(client_unregister(bare.b, &c, str_from(id), STR_NULL, G, &no));
}

static void pass_time(int64_t ms)
{
    clock_forward(ms);
    member_filters_expire(bare.b->member_filters);
}

static bool is_guarded(void)
{
    return atomic_load(&group_known(bare.b->groups, G)->holds) != 0;
}

/* The body of each message is its tag. */
static void put(const char *tags)
{
    struct topic *t = bare_topic("T");
    struct str rest = str_from(tags), tag;
    while (str_item(&rest, ' ', &tag)) {
        char properties[64];
        snprintf(properties, sizeof properties, "TAGS\x01%.*s", STR_ARG(tag));
        bare_put(t, properties + 5, properties);
    }
}

/* ---- one request, and what became of it ---- */

static struct request {
    struct caller caller;
    struct pull_op pull;
    struct pull_args pull_args;
    struct pop_op pop;
    struct pop_args pop_args;
    bool notifies, started, done, found;
    struct refusal no;
    enum pull_status status;
    int64_t next;
    char bodies[200];
} rq;

static void add_bodies(struct str records)
{
    struct msg_view v;
    for (; records.len; records = str_skip(records, v.size)) {
        assert_int_equal(msg_decode((const uint8_t *)records.ptr, records.len, &v), MSG_OK);
        size_t n = strlen(rq.bodies);
        snprintf(rq.bodies + n, sizeof rq.bodies - n, "%s%.*s", n ? " " : "", STR_ARG(v.m.body));
    }
}

static void pulled(struct broker_loop *bl, struct pull_op *op, const struct pull_result *r)
{
    assert_non_null(r);
    rq.done = true;
    rq.status = r->status;
    rq.next = r->next_offset;
    for (uint32_t i = 0; i < r->range_count; i++)
        add_bodies(str_make(r->ranges[i].map, r->ranges[i].len));
}

static void popped(struct broker_loop *bl, struct pop_op *op, const struct pop_result *r)
{
    assert_non_null(r);
    rq.done = true;
    rq.found = r->refusal == NULL;
    for (uint32_t i = 0; i < r->found_count; i++)
        add_bodies(r->found[i].records);
}

static bool pull_waits(struct pull_op *op)
{
    return true;
}

static bool pop_waits(struct pop_op *op)
{
    return true;
}

static void start_pull(struct broker_loop *bl, void *arg)
{
    static const struct pull_face face = {pulled, pull_waits};
    rq.pull.face = &face;
    rq.started = pull_start(bl, &rq.caller, &rq.pull_args, &rq.pull, &rq.no);
}

static void start_pop(struct broker_loop *bl, void *arg)
{
    static const struct pop_face face = {popped, pop_waits};
    rq.pop.face = &face;
    rq.started = (rq.notifies ? pop_notify : pop_start)(bl, &rq.caller, &rq.pop_args, &rq.pop, &rq.no);
}

/* As Java's push consumer: the request names no filter, and the client drops what has other tags. */
static void begin_pull(const char *id, int64_t offset, int64_t version, int64_t wait_ms)
{
    rq = (struct request){.caller = caller_of(id),
                          .pull_args = {G, T, .offset = offset, .sub_version = version, .suspend = wait_ms > 0,
                                        .suspend_ms = wait_ms, .compares_tags = true}};
    on_loop(start_pull, NULL);
}

static const char *finish(void)
{
    if (!rq.started)
        fail_msg("%s", rq.no.text);
    TURN_UNTIL(rq.done);
    assert_true(rq.done);
    return rq.bodies;
}

static void expect_pull(const char *id, int64_t offset, const char *bodies, int64_t next)
{
    begin_pull(id, offset, 0, 0);
    assert_string_equal(finish(), bodies);
    assert_int_equal(rq.next, next);
}

static void expect_refused(const char *id, int64_t version, enum refusal_code code)
{
    begin_pull(id, 0, version, 0);
    assert_false(rq.started);
    assert_int_equal(rq.no.code, code);
}

static void prepare_pop(const char *filter)
{
    rq = (struct request){.caller = bare_caller,
                          .pop_args = {T, G, .queue_id = -1, .expression = str_from(filter),
                                       .expression_type = type_of(filter), .max_count = 32, .invisible_ms = 600000}};
}

static const char *pop(const char *filter)
{
    prepare_pop(filter);
    on_loop(start_pop, NULL);
    return finish();
}

static const char *pop_in_order(const char *filter)
{
    prepare_pop(filter);
    rq.pop_args.order = true;
    rq.pop_args.invisible_ms = 5000;
    on_loop(start_pop, NULL);
    return finish();
}

static bool is_notified(const char *filter)
{
    prepare_pop(filter);
    rq.notifies = true;
    on_loop(start_pop, NULL);
    finish();
    return rq.found;
}

static int setup(void **state)
{
    bare_start((const char *[]){"enablePropertyFilter", "true", "channelExpiredTimeout", "3600000", NULL});
    bare_topic("T");
    offset_commit(bare.b->offsets, G, T, 0, 0);
    return 0;
}

/* ---- pulls ---- */

static void a_pull_stops_only_at_what_another_member_wants(void **state)
{
    join("old", "paid", 1);
    join("new", "paid || refunded", 2);
    put("paid other paid refunded paid");
    expect_pull("old", 0, "paid paid", 3);
    expect_pull("old", 3, "", 3);
    assert_int_equal(rq.status, PULL_NOT_FOUND); /* after any other status a client asks again at once */
    assert_int_equal(group_held_by(bare.b, G), HOLD_FILTERS);
    expect_pull("new", 0, "paid paid refunded paid", 5);
}

static void sql_filters_count_too(void **state)
{
    join("old", "TAGS = 'a' OR TAGS = 'b'", 1);
    join("new", "TAGS = 'a'", 2);
    join("tags", "c", 3);
    put("a d b c a");
    expect_pull("new", 0, "a", 2);
    expect_pull("old", 0, "a b", 3);
    expect_pull("tags", 3, "c", 4);
}

static void tags_with_one_hash_code_are_told_apart(void **state)
{
    join("x", "Aa", 1);
    join("y", "BB", 2);
    put("Aa C# BB");
    expect_pull("x", 0, "Aa", 2);
}

static void a_waiting_pull_goes_on_when_the_other_member_has_left(void **state)
{
    join("old", "a || b", 1);
    join("new", "a", 2);
    put("b a");
    begin_pull("new", 0, 2, PATIENCE_MS * 2);
    for (int i = 0; i < 5; i++) {
        clock_forward(300);
        bare_turn();
    }
    assert_false(rq.done);
    sign_off("old");
    assert_string_equal(finish(), "a");
}

static void a_pull_that_waited_before_the_change_is_repeated(void **state)
{
    join("old", "a", 1);
    begin_pull("old", 0, 1, PATIENCE_MS * 2);
    join("new", "a || b", 2);
    put("b a");
    assert_string_equal(finish(), "");
    assert_int_equal(rq.next, 0);
}

/* The group stores the newest subscription, also after its member has left. */
static void the_member_that_stays_reads_with_its_own_filter(void **state)
{
    join("old", "a", 1);
    join("new", "b", 2);
    sign_off("new");
    put("a b");
    expect_pull("old", 0, "a", 2);
    join("old", "a", 1);
    assert_false(is_guarded());
    expect_pull("old", 0, "a", 2);
}

static void a_member_whose_filter_is_unknown_gets_nothing(void **state)
{
    join("old", "a", 1);
    join("new", "a || b", 2);
    put("b");
    expect_refused("silent", 1, REFUSED_SUBSCRIPTION_NOT_EXIST);
    expect_refused("old", 3, REFUSED_SUBSCRIPTION_NOT_LATEST);
    clock_forward(2000);
    expect_refused("old", 3, REFUSED_SUBSCRIPTION_NOT_LATEST);
}

static void a_broken_connection_is_no_proof_that_a_member_has_ended(void **state)
{
    join("old", "a", 1);
    join("new", "a || b", 2);
    put("b a");
    broker_conn_closed(bare.b, caller_of("new").conn);
    expect_pull("old", 0, "", 0);
    pass_time(FILTER_MISSING_MS);
    expect_pull("old", 0, "a", 2);
}

static void different_filters_outlive_a_restart(void **state)
{
    join("old", "a", 1);
    join("new", "a || b", 2);
    put("b a");
    TURN_UNTIL(store_queue(bare.b->store, STR_LIT("rmq_sys_consumer.filters"), 0, false));
    bare_close();
    bare_open();
    expect_refused("old", 1, REFUSED_SUBSCRIPTION_NOT_EXIST);
    join("old", "a", 1);
    expect_pull("old", 0, "", 0);
    pass_time(FILTER_MISSING_MS);
    expect_pull("old", 0, "a", 2);
}

static void agree_on(const char *filter)
{
    join("old", filter, 1);
    pass_time(FILTER_MISSING_MS);
}

static void restart(void)
{
    bare_close();
    bare_open();
}

static void a_new_filter_waits_for_the_members_from_before_a_restart(void **state)
{
    agree_on("a || b");
    put("a b c a");
    restart();
    join("new", "a", 2);
    expect_pull("new", 0, "a", 1);
    join("old", "b||a", 1);
    expect_pull("new", 1, "", 1);
    expect_pull("new", 2, "a", 4);
}

/* It would get the messages of the group's new subscription, and drop them. */
static void a_member_from_before_a_restart_does_not_read_with_a_new_filter(void **state)
{
    agree_on("a");
    put("b a");
    restart();
    join("new", "*", 2);
    expect_refused("old", 1, REFUSED_SUBSCRIPTION_NOT_EXIST);
}

static void members_from_before_a_restart_are_awaited_only_for_a_time(void **state)
{
    pass_time(FILTER_MISSING_MS);
    pop("b");
    pass_time(0);
    put("b a");
    restart();
    assert_string_equal(pop("a"), "");
    pass_time(FILTER_MISSING_MS);
    assert_string_equal(pop("a"), "a");
}

static void a_restart_delays_neither_the_same_filter_nor_a_group_that_had_stopped(void **state)
{
    agree_on("a");
    restart();
    agree_on("a");
    assert_false(is_guarded());
    sign_off("old");
    restart();
    join("new", "b", 2);
    assert_false(is_guarded());
}

/* ---- who is exempt ---- */

static void members_that_agree_are_not_guarded(void **state)
{
    join("x", "a", 1);
    join("x", "a || b", 2);
    join("y", "b||a", 3);
    assert_string_equal(pop("a ||b"), "");
    assert_false(is_guarded());
    broker_conn_closed(bare.b, caller_of("x").conn);
    broker_conn_closed(bare.b, caller_of("y").conn);
    join("z", "c", 4);
    assert_false(is_guarded());
}

static void broadcasters_are_exempt(void **state)
{
    join_as("x", "a", 1, MODEL_BROADCASTING, NULL);
    join_as("y", "b", 2, MODEL_BROADCASTING, NULL);
    assert_false(is_guarded());
}

static void lanes_are_exempt(void **state)
{
    atomic_store(&group_find(bare.b->groups, G)->is_lane, true);
    join("x", "a", 1);
    join("y", "b", 2);
    assert_false(is_guarded());
}

static void a_group_may_choose_to_skip(void **state)
{
    struct group_config c = GROUP_CONFIG_DEFAULT(G);
    struct refusal no;
    c.attributes = &(struct kv_pair){STR_LIT("+" FILTER_CONFLICT), STR_LIT("skip")};
    c.attribute_count = 1;
    join("old", "a || b", 1);
    join("new", "a", 2);
    put("b a");
    begin_pull("new", 0, 2, PATIENCE_MS * 2);
    assert_false(rq.done);
    assert_true(groups_update(bare.b, &bare_caller, &c, 1, &no));
    finish();
    expect_pull("new", 0, "a", 2);
}

/* ---- pops ---- */

static void a_pop_leaves_a_message_to_the_member_that_wants_it(void **state)
{
    pop("a");
    pop("TAGS = 'b'");
    put("a c b a");
    assert_string_equal(pop("a"), "a");
    assert_string_equal(pop("a"), "");
    assert_false(is_notified("a"));
    assert_true(is_notified("TAGS = 'b'"));
    assert_string_equal(pop("TAGS = 'b'"), "b");
    assert_true(is_notified("a"));
    assert_string_equal(pop("a"), "a");
}

static void an_ordered_pop_does_so_too(void **state)
{
    pop_in_order("a || b");
    put("c b a");
    assert_string_equal(pop_in_order("a"), "");
    assert_string_equal(pop_in_order("a || b"), "b a");
    clock_forward(6000);
    assert_string_equal(pop_in_order("a"), ""); /* nobody has acknowledged the first message */
    assert_int_equal(offset_query(bare.b->offsets, G, T, 0), 1);
}

static void a_member_that_pops_no_more_has_ended(void **state)
{
    pop("b");
    put("b a");
    assert_string_equal(pop("a"), "");
    pass_time(FILTER_MISSING_MS + 2000);
    assert_string_equal(pop("a"), "a");
    assert_false(is_guarded());
}

static void what_an_sdk_declares_counts_only_with_its_pops(void **state)
{
    static const struct client_face sdk = {.protocol = "grpc_v2"};
    join_as("rust", "*", 0, MODEL_CLUSTERING, &sdk);
    join_as("busy", "b", 0, MODEL_CLUSTERING, &sdk);
    pop("b");
    assert_false(is_guarded());
    pass_time(2 * FILTER_MISSING_MS);
    put("c b a");
    assert_string_equal(pop("a"), "");
    assert_string_equal(pop("b"), "b");
}

/* ---- the blocked queue ---- */

static void the_blocker_names_both_members(void **state)
{
    struct cq *q = topic_queue(bare.b->topics, bare_topic("T"), 0);
    struct arena a = {0};
    struct refusal no;
    bool skipped;
    join("old", "a", 1);
    join("new", "a || b", 2);
    put("a b a");
    for (int i = 0; i < 4; i++) {
        expect_pull("old", 1, "", 1);
        pass_time(BLOCKED_MS / 3);
    }
    const struct blocker is = queue_blocker(bare.b, G, q, STR_NULL, &a);
    assert_true(is.ms >= BLOCKED_MS);
    assert_int_equal(is.offset, 1);
    assert_true(str_eqz(is.consumer, "old ('a')"));
    assert_true(str_eqz(is.wanted_by, "new ('a || b')"));
    /* The first message is not committed, and would be skipped with it. */
    assert_false(blocker_skip(bare.b, &bare_caller, &(struct skip_args){G, T, 0, 1, is.id}, &a, &skipped, &no));
    expect_pull("new", 1, "b a", 3);
    assert_int_equal(queue_blocker(bare.b, G, q, STR_NULL, &a).wanted_by.len, 0);
    arena_free(&a);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, bare_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_pull_stops_only_at_what_another_member_wants),
        TEST(sql_filters_count_too),
        TEST(tags_with_one_hash_code_are_told_apart),
        TEST(a_waiting_pull_goes_on_when_the_other_member_has_left),
        TEST(a_pull_that_waited_before_the_change_is_repeated),
        TEST(the_member_that_stays_reads_with_its_own_filter),
        TEST(a_member_whose_filter_is_unknown_gets_nothing),
        TEST(a_broken_connection_is_no_proof_that_a_member_has_ended),
        TEST(different_filters_outlive_a_restart),
        TEST(a_new_filter_waits_for_the_members_from_before_a_restart),
        TEST(a_member_from_before_a_restart_does_not_read_with_a_new_filter),
        TEST(members_from_before_a_restart_are_awaited_only_for_a_time),
        TEST(a_restart_delays_neither_the_same_filter_nor_a_group_that_had_stopped),
        TEST(members_that_agree_are_not_guarded),
        TEST(broadcasters_are_exempt),
        TEST(lanes_are_exempt),
        TEST(a_group_may_choose_to_skip),
        TEST(a_pop_leaves_a_message_to_the_member_that_wants_it),
        TEST(an_ordered_pop_does_so_too),
        TEST(a_member_that_pops_no_more_has_ended),
        TEST(what_an_sdk_declares_counts_only_with_its_pops),
        TEST(the_blocker_names_both_members),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
