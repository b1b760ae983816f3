/* Pulling by a call of the service: results, waiting and refusals, without a protocol. */
#include "broker/admin/group_admin.h"
#include "broker/admin/offset_admin.h"
#include "broker/admin/topic_admin.h"
#include "broker/client/clients.h"
#include "broker/client/consumer_manager.h"
#include "broker/counts/stats.h"
#include "broker/filter/message_filter.h"
#include "broker/group/subscription_group.h"
#include "broker/life/background.h"
#include "broker/loop/handover.h"
#include "broker/offset/consumer_offset.h"
#include "broker/offset/offsets.h"
#include "broker/pull/pull.h"
#include "store/queue/consumequeue.h"
#include "store/replica.h"
#include "store/store_int.h"

#include "unit/broker/pretend_role.h"
#include "unit/service/bare_broker.h"

/* One pull, and what became of it. */
struct waiter {
    struct pull_op op;
    struct pull_args args;
    bool started, gone; /* gone: nobody waits for the result */
    int done;
    bool dropped; /* done without a result */
    struct pull_result result;
    struct refusal no;
    char bodies[200]; /* of the messages, each with a space behind it */
};

static void add_bodies(struct waiter *w, const struct store_range *r)
{
    struct msg_view v;
    assert_non_null(r->map);
    for (uint32_t at = 0; at < r->len; at += v.size) {
        assert_int_equal(msg_decode(r->map + at, r->len - at, &v), MSG_OK);
        size_t n = strlen(w->bodies);
        snprintf(w->bodies + n, sizeof w->bodies - n, "%.*s ", STR_ARG(v.m.body));
    }
}

static void done(struct broker_loop *bl, struct pull_op *op, const struct pull_result *r)
{
    struct waiter *w = LIST_ENTRY(op, struct waiter, op);
    w->done++;
    w->dropped = r == NULL;
    if (r)
        w->result = *r;
    for (uint32_t i = 0; r && i < r->range_count; i++)
        add_bodies(w, &r->ranges[i]);
}

static bool alive(struct pull_op *op)
{
    return !LIST_ENTRY(op, struct waiter, op)->gone;
}

static void start(struct broker_loop *bl, void *arg)
{
    static const struct pull_face face = {done, alive};
    struct waiter *w = arg;
    w->op.face = &face;
    w->started = pull_start(bl, &bare_caller, &w->args, &w->op, &w->no);
}

/* All messages of queue 0 of topic T from an offset on. */
static struct waiter of_queue(int64_t offset)
{
    return (struct waiter){
        .args = {.group = STR_LIT("g"), .topic = STR_LIT("T"), .offset = offset, .has_expression = true}};
}

static struct waiter waiting(int64_t offset, int64_t ms)
{
    struct waiter w = of_queue(offset);
    w.args.suspend = true;
    w.args.suspend_ms = ms;
    return w;
}

static void expect(struct waiter *w, enum pull_status status, const char *reason, int64_t next_offset)
{
    assert_int_equal(w->done, 1);
    assert_false(w->dropped);
    assert_int_equal(w->result.status, status);
    assert_string_equal(w->result.reason, reason);
    assert_int_equal(w->result.next_offset, next_offset);
}

static void expect_refused(struct waiter *w, enum refusal_code code, int detail, const char *part)
{
    on_loop(start, w);
    assert_false(w->started);
    assert_int_equal(w->done, 0);
    assert_int_equal(w->no.code, code);
    assert_int_equal(w->no.detail, detail);
    assert_non_null(strstr(w->no.text, part));
}

/* ---- tests ---- */

static void messages_are_found(void **state)
{
    struct topic *t = bare_topic("T");
    bare_put(t, "one", "TAGS\x01red");
    bare_put(t, "two", "TAGS\x01green");
    bare_put(t, "three", "TAGS\x01red");
    struct waiter all = of_queue(0), one = of_queue(1), red = of_queue(0);
    on_loop(start, &all);
    expect(&all, PULL_FOUND, "FOUND", 3);
    assert_string_equal(all.bodies, "one two three ");
    assert_int_equal(all.result.count, 3);
    assert_int_equal(all.result.min_offset, 0);
    assert_int_equal(all.result.max_offset, 3);
    one.args.max_count = 1;
    on_loop(start, &one);
    expect(&one, PULL_FOUND, "FOUND", 2);
    /* Under way to the consumer, although not consumed. */
    assert_int_equal(offset_query_pull(bare.b->offsets, STR_LIT("g"), STR_LIT("T"), 0), 2);
    assert_string_equal(one.bodies, "two ");
    red.args.expression = STR_LIT("red");
    on_loop(start, &red);
    expect(&red, PULL_FOUND, "FOUND", 3);
    assert_string_equal(red.bodies, "one three ");
}

static int64_t consumed_in_all(void)
{
    int64_t got, other;
    stats_totals(bare.b->stats, &other, &other, &other, &got, &other, &other);
    return got;
}

static void looking_at_messages_is_not_consuming(void **state)
{
    struct waiter tool = of_queue(0), consumer = of_queue(0);
    bare_put(bare_topic("T"), "one", "TAGS\x01red");
    tool.args.group = STR_LIT("TOOLS_CONSUMER");
    on_loop(start, &tool);
    expect(&tool, PULL_FOUND, "FOUND", 1);
    assert_int_equal(consumed_in_all(), 0);
    on_loop(start, &consumer);
    assert_int_equal(consumed_in_all(), 1);
}

static void what_is_not_there_is_told_at_once(void **state)
{
    struct topic *t = bare_topic("T");
    struct waiter empty = of_queue(0), end = of_queue(1), beyond = of_queue(5), other = of_queue(0);
    on_loop(start, &empty);
    expect(&empty, PULL_NOT_FOUND, "NO_MESSAGE_IN_QUEUE", 0);
    bare_put(t, "one", "TAGS\x01red");
    on_loop(start, &end);
    expect(&end, PULL_NOT_FOUND, "OFFSET_OVERFLOW_ONE", 1);
    on_loop(start, &beyond);
    expect(&beyond, PULL_OFFSET_MOVED, "OFFSET_OVERFLOW_BADLY", 1);
    other.args.expression = STR_LIT("white");
    on_loop(start, &other);
    expect(&other, PULL_RETRY_IMMEDIATELY, "NO_MATCHED_MESSAGE", 1);
}

static void a_pull_waits_for_its_message(void **state)
{
    struct topic *t = bare_topic("T");
    struct waiter any = waiting(0, PATIENCE_MS * 2), white = waiting(0, PATIENCE_MS * 2);
    white.args.expression = STR_LIT("white");
    on_loop(start, &any);
    on_loop(start, &white);
    assert_int_equal(any.done + white.done, 0);
    bare_put(t, "one", "TAGS\x01red");
    TURN_UNTIL(any.done);
    expect(&any, PULL_FOUND, "FOUND", 1);
    assert_string_equal(any.bodies, "one ");
    assert_int_equal(white.done, 0);
    bare_put(t, "two", "TAGS\x01white");
    TURN_UNTIL(white.done);
    expect(&white, PULL_FOUND, "FOUND", 2);
    assert_string_equal(white.bodies, "two ");
}

/* It has seen later messages on the master, which the slave will copy: sent back, it would consume them again, after half a minute. */
static void a_slave_keeps_the_offset_of_a_consumer(void **state)
{
    struct topic *t = bare_topic("T");
    struct waiter ahead = waiting(2, PATIENCE_MS * 2), hasty = of_queue(2);
    bare_put(t, "one", "TAGS\x01red");
    pretend_role(bare.b, ROLE_SLAVE);
    on_loop(start, &hasty);
    assert_int_equal(hasty.result.status, PULL_RETRY_IMMEDIATELY);
    on_loop(start, &ahead);
    assert_int_equal(ahead.done, 0);
    bare_put(t, "two", "TAGS\x01red");
    bare_put(t, "three", "TAGS\x01red");
    TURN_UNTIL(ahead.done);
    expect(&ahead, PULL_FOUND, "FOUND", 3);
    assert_string_equal(ahead.bodies, "three ");
}

/* The master has them. Who is told to try again at once does nothing else until it is back. */
static void a_slave_lets_those_wait_who_want_earlier_messages_than_it_has(void **state)
{
    enum { HOLD_MS = 50 };
    struct topic *t = bare_topic("T");
    struct waiter empty = of_queue(0), early = waiting(1, HOLD_MS);
    on_loop(start, &empty);
    assert_true(cq_begin_at(empty.op.queue, 5));
    bare_put(t, "six", "TAGS\x01red");
    pretend_role(bare.b, ROLE_SLAVE);
    on_loop(start, &early);
    assert_int_equal(early.done, 0);
    bare_put(t, "seven", "TAGS\x01red");
    TURN_UNTIL(early.done);
    assert_int_equal(early.result.status, PULL_RETRY_IMMEDIATELY);
}

static void pause_group(void)
{
    struct group_config c = GROUP_CONFIG_DEFAULT(STR_LIT("g"));
    struct refusal no;
    c.consume_enable = false;
    assert_true(groups_update(bare.b, &bare_caller, &c, 1, &no));
}

static void delete_group(void)
{
    struct refusal no;
    const struct str name = STR_LIT("g");
    assert_true(groups_remove(bare.b, &bare_caller, &name, 1, false, &no));
}

static void close_topic(void)
{
    struct topic_config c = TOPIC_CONFIG_DEFAULT(STR_LIT("T"));
    struct err err;
    c.perm = PERM_WRITE;
    assert_non_null(topic_put(bare.b->topics, &c, &err));
}

static void close_broker(void)
{
    bare.conf.brokerPermission = PERM_WRITE;
}

/* The pull was checked when it began to wait. Its client asks again, and is refused. */
static void who_loses_the_right_to_read_while_it_waits_gets_nothing(void **state)
{
    void (*const ways[])(void) = {pause_group, delete_group, close_topic, close_broker};
    for (size_t i = 0; i < sizeof ways / sizeof ways[0]; i++) {
        bare_start(NULL);
        struct topic *t = bare_topic("T");
        struct waiter w = waiting(0, PATIENCE_MS * 2);
        on_loop(start, &w);
        assert_int_equal(w.done, 0);
        ways[i]();
        bare_put(t, "secret", "");
        TURN_UNTIL(w.done);
        expect(&w, PULL_RETRY_IMMEDIATELY, "NO_MATCHED_MESSAGE", 0);
        assert_string_equal(w.bodies, "");
        bare_stop();
    }
}

static void a_pull_waits_until_its_time_is_up(void **state)
{
    bare_topic("T");
    struct waiter w = waiting(0, 30);
    int64_t began = clock_mono_ms();
    on_loop(start, &w);
    assert_int_equal(w.done, 0);
    TURN_UNTIL(w.done);
    expect(&w, PULL_NOT_FOUND, "NO_MESSAGE_IN_QUEUE", 0);
    assert_true(clock_mono_ms() - began >= 30);
}

static void a_pull_that_nobody_waits_for_is_dropped(void **state)
{
    struct topic *t = bare_topic("T");
    struct waiter gone = waiting(0, PATIENCE_MS * 2), late = waiting(0, 1);
    on_loop(start, &gone);
    on_loop(start, &late);
    gone.gone = late.gone = true;
    TURN_UNTIL(late.done);
    bare_put(t, "one", "");
    TURN_UNTIL(gone.done);
    assert_true(late.done == 1 && late.dropped);
    assert_true(gone.done == 1 && gone.dropped);
}

static void the_end_of_the_broker_refuses_what_waits(void **state)
{
    bare_start(NULL);
    bare_topic("T");
    struct waiter w = waiting(0, PATIENCE_MS * 2);
    on_loop(start, &w);
    assert_int_equal(w.done, 0);
    bare_stop();
    assert_true(w.done == 1 && w.result.refusal);
}

/* Workers end after the loops. */
static void a_reset_may_be_the_last_request(void **state)
{
    const struct reset_args args = {.group = STR_LIT("g"), .topic = STR_LIT("T"), .offset = 0};
    const struct group_config group = GROUP_CONFIG_DEFAULT(args.group);
    struct arena a = {0};
    struct queue_offset *queues;
    struct refusal no;
    size_t n;
    bare_start(NULL);
    bare_topic("T");
    struct waiter w = waiting(0, PATIENCE_MS * 2);
    on_loop(start, &w);
    net_pool_stop(&bare.pool);
    assert_true(groups_update(bare.b, &bare_caller, &group, 1, &no));
    assert_true(offsets_reset(bare.b, &bare_caller, &args, &a, &queues, &n, &no));
    broker_drain(bare.b);
    broker_free(bare.b);
    net_pool_free(&bare.pool);
    assert_true(w.done == 1 && w.dropped);
    arena_free(&a);
    broker_settings_remove(&bare.dir, &bare.conf, &bare.store_conf);
}

static void a_reset_is_told_once(void **state)
{
    struct topic *t = bare_topic("T");
    for (int i = 0; i < 3; i++)
        bare_put(t, "m", "");
    offset_reset(bare.b->offsets, STR_LIT("g"), STR_LIT("T"), 0, 1);
    struct waiter first = of_queue(3), next = of_queue(1);
    on_loop(start, &first);
    expect(&first, PULL_OFFSET_RESET, "OFFSET_RESET", 1);
    assert_int_equal(first.result.max_offset, 3);
    on_loop(start, &next);
    expect(&next, PULL_FOUND, "FOUND", 3);
}

/* Otherwise the consumer would get the new message, and then be set back to it. */
static void a_pull_that_has_waited_at_the_new_offset_is_repeated(void **state)
{
    struct topic *t = bare_topic("T");
    struct waiter w = waiting(0, PATIENCE_MS * 2), again = of_queue(0), next = of_queue(1);
    on_loop(start, &w);
    offset_reset(bare.b->offsets, STR_LIT("g"), STR_LIT("T"), 0, 0);
    bare_put(t, "m", "");
    TURN_UNTIL(w.done);
    expect(&w, PULL_RETRY_IMMEDIATELY, "NO_MATCHED_MESSAGE", 0);
    on_loop(start, &again);
    expect(&again, PULL_FOUND, "FOUND", 1);
    on_loop(start, &next);
    expect(&next, PULL_NOT_FOUND, "OFFSET_OVERFLOW_ONE", 1);
}

static int64_t end_at_2(void *arg, struct str topic, int32_t queue_id)
{
    return 2;
}

static void a_consumer_beyond_a_lost_end_gets_again_what_it_has_not_consumed(void **state)
{
    struct topic *t = bare_topic("T");
    for (int i = 0; i < 4; i++)
        bare_put(t, "m", "");
    for (int64_t consumed = 1; consumed <= 3; consumed += 2) {
        struct waiter w = of_queue(3);
        offset_commit(bare.b->offsets, STR_LIT("g"), STR_LIT("T"), 0, 1);
        offset_set_back(bare.b->offsets, true, end_at_2, NULL);
        w.args.commit = consumed == 3;
        w.args.commit_offset = consumed;
        on_loop(start, &w);
        expect(&w, PULL_OFFSET_RESET, "OFFSET_RESET", consumed == 3 ? 2 : 1);
    }
}

static void a_reset_counts_messages_that_are_still_hidden(void **state)
{
    struct topic *t = bare_topic("T");
    const struct group_config group = GROUP_CONFIG_DEFAULT(STR_LIT("g"));
    const struct reset_args reset = {.group = STR_LIT("g"), .topic = STR_LIT("T"), .queue_id = 0, .offset = 1};
    struct arena a = {0};
    struct queue_offset *queues;
    struct refusal no;
    size_t n;
    assert_true(groups_update(bare.b, &bare_caller, &group, 1, &no));
    store_confirm(bare.b->store, 0);
    bare_put(t, "m", "");
    assert_int_equal(cq_max(store_queue(bare.b->store, reset.topic, 0, false)), 0);
    assert_true(offsets_reset(bare.b, &bare_caller, &reset, &a, &queues, &n, &no));
    assert_int_equal(offset_query(bare.b->offsets, reset.group, reset.topic, 0), 1);
    arena_free(&a);
}

static void a_reset_ends_a_wait(void **state)
{
    struct topic *t = bare_topic("T");
    const struct reset_args reset = {.group = STR_LIT("g"), .topic = STR_LIT("T"), .queue_id = 0, .offset = 1};
    struct arena a = {0};
    struct queue_offset *queues;
    struct refusal no;
    size_t n;
    for (int i = 0; i < 3; i++)
        bare_put(t, "m", "");
    struct waiter w = waiting(3, PATIENCE_MS * 2);
    on_loop(start, &w);
    assert_int_equal(w.done, 0);
    if (!offsets_reset(bare.b, &bare_caller, &reset, &a, &queues, &n, &no))
        fail_msg("%s", no.text);
    TURN_UNTIL(w.done);
    expect(&w, PULL_OFFSET_RESET, "OFFSET_RESET", 1);
    /* The queue may have another consumer by now. */
    struct waiter other = of_queue(3), next = of_queue(1);
    on_loop(start, &other);
    expect(&other, PULL_OFFSET_RESET, "OFFSET_RESET", 1);
    on_loop(start, &next);
    expect(&next, PULL_FOUND, "FOUND", 3);
    arena_free(&a);
}

/* It has fetched all three messages and consumed one, when an operator skips the others. */
static void a_stuck_consumer_hears_of_a_reset_to_the_end(void **state)
{
    struct topic *t = bare_topic("T");
    struct waiter stuck = of_queue(3), again = of_queue(3);
    for (int i = 0; i < 3; i++)
        bare_put(t, "m", "");
    offset_reset(bare.b->offsets, STR_LIT("g"), STR_LIT("T"), 0, 3);
    stuck.args.commit = again.args.commit = true;
    stuck.args.commit_offset = 1;
    on_loop(start, &stuck);
    expect(&stuck, PULL_OFFSET_RESET, "OFFSET_RESET", 3);
    again.args.commit_offset = 3;
    on_loop(start, &again);
    expect(&again, PULL_NOT_FOUND, "OFFSET_OVERFLOW_ONE", 3);
    assert_int_equal(offset_query(bare.b->offsets, STR_LIT("g"), STR_LIT("T"), 0), 3);
}

static void join(const char *group, const char *id)
{
    struct subscription_data all = {.topic = STR_LIT("T"), .expression = STR_LIT("*"), .version = 5};
    struct consumer_data g = {.group = str_from(group), .subs = &all, .sub_count = 1};
    const struct heartbeat h = {.client_id = str_from(id), .consumers = &g, .consumer_count = 1};
    const struct caller c = {.peer = &bare_peer, .conn.slot = (uint8_t)id[0]};
    struct refusal no;
    bool again;
    if (!client_heartbeat(bare.b, &c, &h, &again, &no))
        fail_msg("%s", no.text);
}

static void consume(const char *group)
{
    join(group, "c");
}

static bool is_limited(const char *group)
{
    return offset_has_reset(bare.b->offsets, str_from(group), STR_LIT("T"), 0, 3);
}

/* It may be paused, or have a slow handler. */
static void a_lost_end_is_remembered_while_the_consumer_is_connected(void **state)
{
    bare_stop();
    bare_start((const char *[]){"channelExpiredTimeout", "3600000", NULL});
    bare_topic("T");
    consume("g");
    offset_commit(bare.b->offsets, STR_LIT("g"), STR_LIT("T"), 0, 5);
    offset_commit(bare.b->offsets, STR_LIT("stopped"), STR_LIT("T"), 0, 5);
    offset_set_back(bare.b->offsets, true, end_at_2, NULL);
    assert_true(is_limited("stopped"));
    clock_forward(301000);
    TURN_UNTIL(!is_limited("stopped"));
    background_stop(bare.b);
    assert_true(is_limited("g") && !is_limited("stopped"));
}

/* The broker has lost the group's offset together with the end of the queue, so it has no reset for it. */
static void a_push_consumer_beyond_the_end_skips_nothing(void **state)
{
    struct topic *t = bare_topic("T");
    struct consumer_data g = {.group = STR_LIT("g"), .type = CONSUME_PASSIVELY, .model = MODEL_CLUSTERING};
    const struct heartbeat h = {.client_id = STR_LIT("c"), .consumers = &g, .consumer_count = 1};
    struct refusal no;
    bool again;
    for (int i = 0; i < 3; i++)
        bare_put(t, "m", "");
    assert_true(client_heartbeat(bare.b, &bare_caller, &h, &again, &no));
    for (int64_t consumed = 0; consumed <= 4; consumed += 2) {
        struct waiter w = of_queue(5);
        w.args.commit = consumed > 0;
        w.args.commit_offset = consumed;
        on_loop(start, &w);
        expect(&w, PULL_OFFSET_MOVED, "OFFSET_OVERFLOW_BADLY", consumed < 3 ? consumed : 3);
    }
}

/* A consumer that runs on pulls, and commits, where the old topic ended. */
static void a_topic_made_again_is_read_from_its_begin(void **state)
{
    struct topic *t = bare_topic("T");
    const struct offset_place place = {STR_LIT("g"), STR_LIT("T"), 0};
    struct refusal no;
    consume("g");
    for (int i = 0; i < 3; i++)
        bare_put(t, "old", "");
    struct waiter held = waiting(3, PATIENCE_MS * 2), next = of_queue(3), first = of_queue(0);
    on_loop(start, &held);
    assert_int_equal(held.done, 0);
    assert_true(topics_remove(bare.b, &bare_caller, &place.topic, 1, &no));
    t = bare_topic("T");
    for (int i = 0; i < 5; i++)
        bare_put(t, "new", "");
    TURN_UNTIL(held.done);
    expect(&held, PULL_OFFSET_RESET, "OFFSET_RESET", 0);

    assert_true(topics_remove(bare.b, &bare_caller, &place.topic, 1, &no));
    t = bare_topic("T");
    for (int i = 0; i < 5; i++)
        bare_put(t, "new", "");
    assert_false(consumer_offset_update(bare.b, &bare_caller, &place, 3, &no)); /* not taken */
    assert_int_equal(offset_query(bare.b->offsets, place.group, place.topic, 0), -1);
    on_loop(start, &next);
    expect(&next, PULL_OFFSET_RESET, "OFFSET_RESET", 0);
    on_loop(start, &first);
    expect(&first, PULL_FOUND, "FOUND", 5);
}

/* The heartbeat with the new subscription may never come. */
static void a_newer_subscription_is_waited_for(void **state)
{
    struct topic *t = bare_topic("T");
    struct waiter known = of_queue(0), soon = of_queue(0), late = of_queue(0), sql = of_queue(0);
    bare_put(t, "one", "TAGS\x01red");
    consume("g");
    known.args.has_expression = soon.args.has_expression = late.args.has_expression = sql.args.has_expression = false;
    known.args.sub_version = 5;
    soon.args.sub_version = late.args.sub_version = sql.args.sub_version = 6;
    on_loop(start, &known);
    expect(&known, PULL_FOUND, "FOUND", 1);
    expect_refused(&soon, REFUSED_SUBSCRIPTION_NOT_LATEST, 0, "subscription not latest");
    clock_forward(1600);
    on_loop(start, &late);
    expect(&late, PULL_FOUND, "FOUND", 1);
    sql.args.expression_type = STR_LIT("SQL92");
    expect_refused(&sql, REFUSED_SUBSCRIPTION_NOT_LATEST, 0, "subscription not latest");
}

/* Else other clients of the loop would wait for all messages times all terms. */
static void a_long_expression_reads_few_messages_at_a_time(void **state)
{
    enum { MESSAGES = 300, TERMS = 1000 };
    struct topic *t = bare_topic("T");
    struct buf expression = {0};
    struct message_filter f;
    struct get_result r;
    struct err err;
    bare.conf.enablePropertyFilter = true;
    for (int i = 0; i < MESSAGES; i++)
        bare_put(t, "no",
                 "a\x01"
                 "1\x02");
    bare_put(t, "yes",
             "a\x01"
             "9\x02");
    for (int i = 0; i < TERMS; i++)
        buf_printf(&expression, "%sa > 5", i ? " OR " : "");
    assert_int_equal(
        message_filter_parse(&f, bare.b, t->name, STR_LIT("g"), buf_str(&expression), STR_LIT("SQL92"), 0, &err), 0);
    int reads = 0;
    for (int64_t at = 0; at <= MESSAGES; at = r.next_offset, reads++) {
        store_get(bare.b->store, topic_queue(bare.b->topics, t, 0), at, 32, 1 << 20, message_filter_of(&f), &f, true,
                  &r);
        assert_int_equal(r.status, r.next_offset <= MESSAGES ? GET_NO_MATCHED_MESSAGE : GET_FOUND);
        store_release(bare.b->store, &r);
    }
    assert_in_range(reads, 10, MESSAGES + 1);
    message_filter_done(&f);
    buf_free(&expression);
}

static void progress_comes_with_a_pull(void **state)
{
    bare_topic("T");
    struct waiter w = of_queue(0);
    w.args.commit = true;
    w.args.commit_offset = 7;
    on_loop(start, &w);
    assert_int_equal(offset_query(bare.b->offsets, STR_LIT("g"), STR_LIT("T"), 0), 7);
}

static void expect_suggested(int64_t broker)
{
    struct waiter w = of_queue(0);
    on_loop(start, &w);
    expect(&w, PULL_FOUND, "FOUND", 1);
    assert_int_equal(w.result.suggest_broker, broker);
}

static void a_group_reads_from_its_broker(void **state)
{
    struct group_config c = GROUP_CONFIG_DEFAULT(STR_LIT("g"));
    struct refusal no;
    c.broker_id = 3;
    c.which_broker_when_slow = 5;
    assert_true(groups_update(bare.b, &bare_caller, &c, 1, &no));
    bare_put(bare_topic("T"), "one", "");
    expect_suggested(0);
    bare.conf.slaveReadEnable = true;
    expect_suggested(3);
    bare.b->store->conf.accessMessageInMemoryMaxRatio = 0; /* nothing counts as in memory */
    expect_suggested(5);
    atomic_store(&bare_topic("T")->compacted, true); /* offsets of its log are not those of the commit log */
    expect_suggested(3);
}

static void bad_pulls_are_refused(void **state)
{
    struct topic *t = bare_topic("T");
    struct waiter unknown = of_queue(0), queue = of_queue(0), lite = of_queue(0), silent = of_queue(0),
                  sql = of_queue(0), closed = of_queue(0);
    unknown.args.topic = STR_LIT("Nowhere");
    expect_refused(&unknown, REFUSED_TOPIC_NOT_EXIST, 0, "topic[Nowhere] not exist");
    queue.args.queue.id = 1;
    expect_refused(&queue, REFUSED_INVALID_PARAMETER, 0, "queueId[1] is illegal");
    bare.conf.litePullMessageEnable = false;
    lite.args.lite = true;
    expect_refused(&lite, REFUSED_NO_PERMISSION, PULL_FORBIDDEN_BROKER, "lite pull");
    silent.args.has_expression = false;
    expect_refused(&silent, REFUSED_SUBSCRIPTION_NOT_EXIST, 0, "group info not exist");
    sql.args.expression = STR_LIT("a > 1");
    sql.args.expression_type = STR_LIT("SQL92");
    expect_refused(&sql, REFUSED_SYSTEM_ERROR, 0, "does not support consumer to filter message by SQL92");
    atomic_store(&t->perm, PERM_WRITE);
    expect_refused(&closed, REFUSED_NO_PERMISSION, PULL_FORBIDDEN_TOPIC, "the topic[T] pulling message is forbidden");
}

/* ---- before the first heartbeat ---- */

static void restart(void)
{
    bare_close();
    bare_open();
}

static enum refusal_code early_pull(const char *group, bool compares_tags, const char *type)
{
    struct waiter w = {
        .args = {str_from(group), STR_LIT("T"), .expression_type = str_from(type), .compares_tags = compares_tags}};
    on_loop(start, &w);
    TURN_UNTIL(w.done || !w.started);
    assert_string_equal(w.bodies, w.started ? "m " : "");
    return w.started ? REFUSED_NOT : w.no.code;
}

static void a_client_that_compares_tags_needs_no_heartbeat(void **state)
{
    bare_put(bare_topic("T"), "m", "");
    assert_int_equal(early_pull("g", true, "TAG"), REFUSED_SUBSCRIPTION_NOT_EXIST); /* it has no offset */
    offset_commit(bare.b->offsets, STR_LIT("g"), STR_LIT("T"), 0, 0);
    assert_int_equal(early_pull("g", true, "TAG"), REFUSED_NOT);
    assert_int_equal(early_pull("g", true, "SQL92"), REFUSED_SUBSCRIPTION_NOT_EXIST);
    assert_int_equal(early_pull("g", false, "TAG"), REFUSED_SUBSCRIPTION_NOT_EXIST);
    group_set_forbidden(bare.b->groups, STR_LIT("g"), STR_LIT("T"), true);
    assert_int_equal(early_pull("g", true, "TAG"), REFUSED_NO_PERMISSION);
    group_set_forbidden(bare.b->groups, STR_LIT("g"), STR_LIT("T"), false);
    atomic_store(&group_known(bare.b->groups, STR_LIT("g"))->consume_broadcast_enable, false);
    assert_int_equal(early_pull("g", true, "TAG"), REFUSED_SUBSCRIPTION_NOT_EXIST);
}

static void a_group_without_a_filter_needs_no_heartbeat_after_a_restart(void **state)
{
    bare_put(bare_topic("T"), "m", "");
    consume("g");
    offset_commit(bare.b->offsets, STR_LIT("g"), STR_LIT("T"), 0, 0);
    offset_commit(bare.b->offsets, STR_LIT("stopped"), STR_LIT("T"), 0, 0);
    restart();
    assert_int_equal(early_pull("g", false, "TAG"), REFUSED_NOT);
    assert_int_equal(early_pull("stopped", false, "TAG"), REFUSED_SUBSCRIPTION_NOT_EXIST);
    clock_forward(40000);
    assert_int_equal(early_pull("g", false, "TAG"), REFUSED_SUBSCRIPTION_NOT_EXIST);
}

static void write_count(struct buf *out, const struct consumer_client *clients, size_t n)
{
    buf_printf(out, "%zu", n);
}

static bool is_listed(const char *group)
{
    struct arena a = {0};
    struct refusal no;
    bool listed = consumer_list(bare.b, &bare_caller, str_from(group), &a, write_count, &(struct str){0}, &no);
    arena_free(&a);
    return listed;
}

static void half_a_group_is_not_listed_after_a_restart(void **state)
{
    static const char *const groups[] = {"whole", "shrunk", "replaced"};
    bare_topic("T");
    for (int i = 0; i < 3; i++) {
        join(groups[i], "a");
        join(groups[i], "b");
        offset_commit(bare.b->offsets, str_from(groups[i]), STR_LIT("T"), 0, 0);
    }
    restart();
    restart();
    join("whole", "a");
    join("shrunk", "a");
    join("replaced", "c");
    assert_true(!is_listed("whole") && !is_listed("shrunk") && is_listed("replaced"));
    join("whole", "b");
    consumer_unregister(bare.b->consumers, STR_LIT("whole"), STR_LIT("b"), (struct net_ref){.slot = 'b'});
    assert_true(is_listed("whole"));
    clock_forward(40000);
    assert_true(is_listed("shrunk"));
}

/* ---- the reset of a lite pull consumer ---- */

static int64_t next_after(int64_t offset, bool is_lite, const char *tags)
{
    struct waiter w = of_queue(offset);
    w.args.commits_late = is_lite;
    w.args.expression = str_from(tags);
    on_loop(start, &w);
    TURN_UNTIL(w.done);
    return w.result.next_offset;
}

static bool commits(int64_t offset)
{
    const struct offset_place at = {.group = STR_LIT("g"), .topic = STR_LIT("T")};
    struct refusal no;
    return consumer_offset_update(bare.b, &bare_caller, &at, offset, &no);
}

/* The consumer has committed 5, and fetched 7 of 8 messages. */
static void reset_running(int64_t to, bool is_lite)
{
    for (int i = 0; i < 8; i++)
        bare_put(bare_topic("T"), "m", "TAGS\x01red");
    offset_commit(bare.b->offsets, STR_LIT("g"), STR_LIT("T"), 0, 5);
    for (int i = 0; i < 2; i++) /* a tool may repeat its request */
        offset_reset(bare.b->offsets, STR_LIT("g"), STR_LIT("T"), 0, to);
    assert_int_equal(next_after(7, is_lite, "*"), to);
}

static void old_commits_do_not_end_a_replay(void **state)
{
    reset_running(0, true);
    restart();
    assert_int_equal(next_after(0, true, "*"), 4);
    restart();
    assert_true(commits(0));
    assert_false(commits(5) || commits(7));
    assert_int_equal(next_after(4, true, "*"), 4);
    assert_true(commits(4));
    assert_int_equal(next_after(4, true, "*"), 8);
    assert_true(commits(5) && !offset_any_reset(bare.b->offsets));
}

static void a_replay_does_not_wait_for_ever(void **state)
{
    reset_running(1, true);
    assert_int_equal(next_after(1, true, "red"), 2);
    assert_int_equal(next_after(2, true, "red"), 2);
    clock_forward(30000);
    assert_int_equal(next_after(2, true, "red"), 8);
    assert_false(commits(5));
    clock_forward(270000);
    assert_true(commits(5));
}

static void a_replay_of_one_message_holds_nothing_back(void **state)
{
    reset_running(4, true);
    assert_int_equal(next_after(4, true, "*"), 8);
    assert_false(commits(5));
    assert_true(commits(8));
}

static void other_consumers_replay_without_a_wait(void **state)
{
    reset_running(0, false);
    assert_int_equal(next_after(0, false, "*"), 8);
    assert_true(commits(5));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, bare_setup, bare_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(messages_are_found),
        TEST(looking_at_messages_is_not_consuming),
        TEST(what_is_not_there_is_told_at_once),
        TEST(a_pull_waits_for_its_message),
        TEST(a_slave_keeps_the_offset_of_a_consumer),
        TEST(a_slave_lets_those_wait_who_want_earlier_messages_than_it_has),
        TEST(a_pull_waits_until_its_time_is_up),
        TEST(a_pull_that_nobody_waits_for_is_dropped),
        cmocka_unit_test(the_end_of_the_broker_refuses_what_waits),
        cmocka_unit_test(who_loses_the_right_to_read_while_it_waits_gets_nothing),
        cmocka_unit_test(a_reset_may_be_the_last_request),
        TEST(a_reset_is_told_once),
        TEST(half_a_group_is_not_listed_after_a_restart),
        TEST(a_client_that_compares_tags_needs_no_heartbeat),
        TEST(a_group_without_a_filter_needs_no_heartbeat_after_a_restart),
        TEST(old_commits_do_not_end_a_replay),
        TEST(a_replay_does_not_wait_for_ever),
        TEST(a_replay_of_one_message_holds_nothing_back),
        TEST(other_consumers_replay_without_a_wait),
        TEST(a_lost_end_is_remembered_while_the_consumer_is_connected),
        TEST(a_pull_that_has_waited_at_the_new_offset_is_repeated),
        TEST(a_consumer_beyond_a_lost_end_gets_again_what_it_has_not_consumed),
        TEST(a_push_consumer_beyond_the_end_skips_nothing),
        TEST(a_reset_counts_messages_that_are_still_hidden),
        TEST(a_reset_ends_a_wait),
        TEST(a_stuck_consumer_hears_of_a_reset_to_the_end),
        TEST(a_newer_subscription_is_waited_for),
        TEST(a_topic_made_again_is_read_from_its_begin),
        TEST(a_long_expression_reads_few_messages_at_a_time),
        TEST(progress_comes_with_a_pull),
        TEST(a_group_reads_from_its_broker),
        TEST(bad_pulls_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
