/* Popping and acknowledging by calls of the services: a message's way from its pop to its end, without a protocol. */
#include "broker/admin/consume_progress.h"
#include "broker/admin/group_admin.h"
#include "broker/admin/topic_admin.h"
#include "broker/client/clients.h"
#include "broker/loop/put.h"
#include "broker/offset/consumer_offset.h"
#include "broker/offset/queue_offset.h"
#include "broker/pop/ack_record.h"
#include "broker/pop/pop.h"
#include "broker/pop/pop_ack.h"
#include "broker/pop/pop_queue.h"
#include "broker/pop/pop_revive.h"
#include "broker/pop_records/pop_log.h"
#include "broker/topic/topic_manager.h"
#include "store/replica.h"

#include "unit/broker/pretend_role.h"
#include "unit/service/bare_hand_over.h"
#include "unit/service/bare_metrics.h"

/* ---- one pop, and what became of it ---- */

struct popper {
    struct pop_op op;
    struct pop_args args;
    bool started, gone; /* gone: nobody waits for the result */
    int done;
    bool dropped; /* done without a result */
    enum refusal_code refused;
    int64_t pop_time, rest;
    int32_t revive_queue;
    uint32_t queues, count; /* in the result */
    size_t bytes;
    struct pop_found first; /* of its queues; views no longer valid */
    int64_t offset;         /* of its first message */
    int32_t consumed;       /* of the same */
    int32_t retries;        /* of the last message */
    struct refusal no;
    char bodies[200]; /* of all messages, each with a space behind it */
};

static void add_bodies(struct popper *p, struct str records)
{
    struct msg_view v;
    for (; records.len; records = str_skip(records, v.size)) {
        assert_int_equal(msg_decode((const uint8_t *)records.ptr, records.len, &v), MSG_OK);
        size_t n = strlen(p->bodies);
        p->retries = v.m.reconsume_times;
        snprintf(p->bodies + n, sizeof p->bodies - n, "%.*s ", STR_ARG(v.m.body));
    }
}

static void done(struct broker_loop *bl, struct pop_op *op, const struct pop_result *r)
{
    struct popper *p = LIST_ENTRY(op, struct popper, op);
    p->done++;
    p->dropped = r == NULL;
    if (r == NULL)
        return;
    p->refused = r->refusal ? r->refusal->code : REFUSED_NOT;
    p->pop_time = r->pop_time;
    p->revive_queue = r->revive_queue;
    p->rest = r->rest;
    p->queues = r->found_count;
    for (uint32_t i = 0; i < r->found_count; i++) {
        add_bodies(p, r->found[i].records);
        p->count += r->found[i].count;
        p->bytes += r->found[i].records.len;
    }
    if (r->found_count) {
        p->first = r->found[0];
        p->offset = r->found[0].offset[0];
        p->consumed = r->found[0].consumed ? r->found[0].consumed[0] : -1;
    }
}

static bool alive(struct pop_op *op)
{
    return !LIST_ENTRY(op, struct popper, op)->gone;
}

static const struct pop_face face = {done, alive};

static void start(struct broker_loop *bl, void *arg)
{
    struct popper *p = arg;
    p->op.face = &face;
    p->started = pop_start(bl, &bare_caller, &p->args, &p->op, &p->no);
}

static void start_notice(struct broker_loop *bl, void *arg)
{
    struct popper *p = arg;
    p->op.face = &face;
    p->started = pop_notify(bl, &bare_caller, &p->args, &p->op, &p->no);
}

/* Of all queues of topic T, for group G. */
static struct popper popper(int32_t max_count, int64_t invisible_ms, int64_t poll_ms)
{
    return (struct popper){.args = {
                               .topic = STR_LIT("T"),
                               .group = STR_LIT("G"),
                               .queue_id = -1,
                               .max_count = max_count,
                               .invisible_ms = invisible_ms,
                               .poll_ms = poll_ms,
                           }};
}

/* Pops now. */
static struct popper pop_now(int32_t max_count, int64_t invisible_ms)
{
    struct popper p = popper(max_count, invisible_ms, 0);
    on_loop(start, &p);
    TURN_UNTIL(p.done);
    assert_true(p.started && p.done == 1);
    return p;
}

/* Waits for what comes back. */
static struct popper pop_later(void)
{
    struct popper p = popper(32, PATIENCE_MS, PATIENCE_MS);
    clock_forward(1000);
    on_loop(start, &p);
    TURN_UNTIL(p.done);
    assert_int_equal(p.done, 1);
    assert_int_equal(p.refused, REFUSED_NOT);
    return p;
}

/* ---- one acknowledgement ---- */

struct acker {
    struct pop_ack_op op;
    struct popped_message m;
    int64_t invisible_ms;
    bool suspend, started;
    int done;
    enum refusal_code refused;
    struct pop_ack_result result;
    struct refusal no;
};

static void acked(struct broker_loop *bl, struct pop_ack_op *op, const struct pop_ack_result *r)
{
    struct acker *a = LIST_ENTRY(op, struct acker, op);
    a->done++;
    a->result = *r;
    a->refused = r->refusal ? r->refusal->code : REFUSED_NOT;
}

static void ack(struct broker_loop *bl, void *arg)
{
    struct acker *a = arg;
    a->op.done = acked;
    a->started = pop_ack(bl, &bare_caller, &a->m, &a->op, &a->no);
}

static void change(struct broker_loop *bl, void *arg)
{
    struct acker *a = arg;
    a->op.done = acked;
    a->started = pop_change_invisible(bl, &bare_caller, &a->m, a->invisible_ms, a->suspend, &a->op, &a->no);
}

static void ack_two(struct broker_loop *bl, void *arg)
{
    struct acker *a = arg;
    const int64_t offsets[] = {a->m.offset, a->m.offset + 1};
    const struct popped_messages batch = {a->m.key, a->m.revive_queue, offsets, 2};
    a->op.done = acked;
    a->started = pop_ack_batch(bl, &bare_caller, &batch, 1, &a->op, &a->no);
}

/* The message at `offset` of the pop's first queue. */
static struct acker acker(const struct popper *p, int64_t offset)
{
    static const char *const topics[] = {"T", "%RETRY%G_T", "%RETRY%G+T"};
    return (struct acker){.m = {
                              .key =
                                  {
                                      .topic = str_from(topics[p->first.kind]),
                                      .group = STR_LIT("G"),
                                      .broker_name = str_from(bare.conf.brokerName),
                                      .queue_id = p->first.queue_id,
                                      .start_offset = p->first.start_offset,
                                      .pop_time = p->pop_time,
                                  },
                              .revive_queue = p->revive_queue,
                              .offset = offset,
                          }};
}

static void expect_done(struct acker *a, void (*how)(struct broker_loop *bl, void *arg))
{
    on_loop(how, a);
    TURN_UNTIL(a->done);
    assert_true(a->started && a->done == 1);
    assert_int_equal(a->refused, REFUSED_NOT);
}

static void expect_refused(struct acker *a, enum refusal_code code, const char *part)
{
    on_loop(ack, a);
    assert_false(a->started);
    assert_int_equal(a->done, 0);
    assert_int_equal(a->no.code, code);
    assert_non_null(strstr(a->no.text, part));
}

/* ---- tests ---- */

static void each_message_is_given_once(void **state)
{
    struct topic *t = bare_topic("T");
    bare_put(t, "one", "");
    bare_put(t, "two", "");
    bare_put(t, "three", "");
    struct popper first = pop_now(2, PATIENCE_MS), next = pop_now(2, PATIENCE_MS), none = pop_now(2, PATIENCE_MS);
    assert_string_equal(first.bodies, "one two ");
    assert_int_equal(first.rest, 1);
    assert_int_equal(first.first.start_offset, 0);
    assert_string_equal(next.bodies, "three ");
    assert_int_equal(next.offset, 2);
    assert_int_equal(none.refused, REFUSED_POLLING_TIMEOUT);
    assert_int_equal(offset_query(bare.b->offsets, STR_LIT("G"), STR_LIT("T"), 0), 3);
}

/* A proxy, or a client of the older protocol, could not read a longer answer. */
static void a_pop_takes_no_more_than_an_answer_can_hold(void **state)
{
    enum { QUEUES = 6, BODY = 4000000, FRAME = 16 << 20 };
    char *body = calloc(1, BODY + 1);
    struct put_result r;
    struct err err;
    uint32_t got = 0;
    bare_start((const char *const[]){"mappedFileSizeCommitLog", "67108864", NULL});
    struct topic *t = topic_ensure(bare.b->topics, STR_LIT("T"), QUEUES, PERM_READ | PERM_WRITE, 0, &err);
    memset(body, 'x', BODY);
    for (int32_t i = 0; i < QUEUES; i++) {
        struct msg m = {.body = str_from(body), .queue_id = i, .born_host.addr_len = 4, .store_host.addr_len = 4};
        assert_int_equal(broker_put(bare.b, t, &m, &r), PUT_OK);
    }
    for (int pops = 0; got < QUEUES && pops < 3; pops++) {
        const struct popper p = pop_now(32, PATIENCE_MS * 10);
        assert_in_range(p.bytes, BODY, FRAME - 1);
        got += p.count;
        assert_int_equal(p.rest, QUEUES - got);
    }
    assert_int_equal(got, QUEUES);
    bare_stop();
    free(body);
}

/* The pop's checkpoint is on its way to the disk, after which the group's offset would move. */
static void a_reset_outlives_a_pop_under_way(void **state)
{
    bare_start((const char *const[]){"flushDiskType", "SYNC_FLUSH", NULL});
    bare_put(bare_topic("T"), "one", "");
    TURN_UNTIL(queue_max_offset(bare.b, STR_LIT("T"), 0) == 1);
    struct popper p = popper(1, PATIENCE_MS, 0);
    on_loop(start, &p);
    offset_reset(bare.b->offsets, STR_LIT("G"), STR_LIT("T"), 0, 0);
    TURN_UNTIL(p.done);
    assert_int_equal(p.count, 1);
    assert_int_equal(offset_query(bare.b->offsets, STR_LIT("G"), STR_LIT("T"), 0), 0);
    bare_stop();
}

/* Pops that the saved offsets may lack move the group forward at the start: this one is older, and only its message has a
 * new time. */
static void a_reset_outlives_a_restart_with_a_message_under_way(void **state)
{
    bare_start((const char *const[]){"enableLmq", "true", NULL});
    struct topic *t = bare_topic("T");
    bare_put(t, "one", "");
    bare_put(t, "two", "");
    const struct popper p = pop_now(2, PATIENCE_MS * 10);
    usleep(2100 * 1000);
    offset_reset(bare.b->offsets, STR_LIT("G"), STR_LIT("T"), 0, 0);
    struct acker a = acker(&p, 1);
    a.invisible_ms = PATIENCE_MS * 10;
    expect_done(&a, change);
    bare_close();
    bare_open();
    assert_int_equal(offset_query(bare.b->offsets, STR_LIT("G"), STR_LIT("T"), 0), 0);
    bare_stop();
}

/* The master may know where the group is, and would take over what the slave makes up. */
static void a_slave_has_no_place_for_a_new_group(void **state)
{
    bare_put(bare_topic("T"), "one", "");
    pretend_role(bare.b, ROLE_SLAVE);
    const struct popper p = pop_now(1, PATIENCE_MS);
    assert_int_equal(p.count, 0);
    assert_int_equal(offset_query(bare.b->offsets, STR_LIT("G"), STR_LIT("T"), 0), -1);
}

static void what_is_not_acknowledged_comes_back(void **state)
{
    struct topic *t = bare_topic("T");
    for (int i = 0; i < 4; i++)
        bare_put(t, (const char *const[]){"one", "two", "three", "four"}[i], "");
    struct popper p = pop_now(4, 1);
    struct acker one = acker(&p, 0), others = acker(&p, 2);
    expect_done(&one, ack);
    expect_done(&others, ack_two);
    struct popper again = pop_later();
    assert_string_equal(again.bodies, "two ");
    assert_int_equal(again.first.kind, POP_RETRY_V2);
    struct acker last = acker(&again, again.offset);
    expect_done(&last, ack);
}

static void a_consumer_may_take_longer_or_give_back(void **state)
{
    struct topic *t = bare_topic("T");
    bare_put(t, "one", "");
    struct popper p = pop_now(1, PATIENCE_MS * 10);
    struct acker a = acker(&p, 0);
    a.invisible_ms = 1;
    expect_done(&a, change);
    assert_true(a.result.pop_time > p.pop_time);
    assert_int_equal(a.result.invisible_ms, 1);
    assert_int_equal(a.result.revive_queue, p.revive_queue);
    struct popper again = pop_later();
    assert_string_equal(again.bodies, "one ");
    assert_int_equal(again.retries, 1);
}

static void what_a_consumer_suspends_has_not_failed(void **state)
{
    struct topic *t = bare_topic("T");
    bare_put(t, "one", "");
    struct popper p = pop_now(1, PATIENCE_MS * 10);
    struct acker a = acker(&p, 0);
    a.invisible_ms = 1;
    a.suspend = true;
    expect_done(&a, change);
    struct popper again = pop_later();
    assert_string_equal(again.bodies, "one ");
    assert_int_equal(again.retries, 0);
}

static void pops_and_notices_wait_for_a_message(void **state)
{
    struct topic *t = bare_topic("T");
    struct popper p = popper(1, PATIENCE_MS, PATIENCE_MS * 2), notice = popper(0, 0, PATIENCE_MS * 2),
                  other = popper(0, 0, PATIENCE_MS * 2);
    int waiting = 0;
    struct refusal no;
    other.args.group = STR_LIT("H");
    on_loop(start_notice, &notice);
    on_loop(start_notice, &other);
    on_loop(start, &p);
    assert_int_equal(p.done + notice.done + other.done, 0);
    assert_true(polling_info(bare.b, &bare_caller, STR_LIT("T"), STR_LIT("G"), -1, &waiting, &no));
    assert_int_equal(waiting, 1);
    bare_put(t, "one", "");
    TURN_UNTIL(p.done && notice.done && other.done);
    assert_string_equal(p.bodies, "one ");
    assert_true(notice.done == 1 && notice.refused == REFUSED_NOT && notice.count == 0);
    assert_true(other.done == 1 && other.refused == REFUSED_NOT);
}

static void notices_are_for_wanted_messages(void **state)
{
    struct topic *t = bare_topic("T");
    struct popper early = popper(0, 0, 0), notice = popper(0, 0, PATIENCE_MS * 2), bad = popper(0, 0, 0);
    early.args.expression = notice.args.expression = STR_LIT("a || b");
    bare_put(t, "one", "TAGS\1c\2");
    on_loop(start_notice, &early);
    assert_int_equal(early.refused, REFUSED_POLLING_TIMEOUT);
    on_loop(start_notice, &notice);
    bare_put(t, "two", "TAGS\1c\2");
    bare_turn();
    assert_int_equal(notice.done, 0);
    bare_put(t, "three", "TAGS\1b\2");
    TURN_UNTIL(notice.done);
    assert_true(notice.done == 1 && notice.refused == REFUSED_NOT);
    bad.args.expression = STR_LIT("a >");
    bad.args.expression_type = STR_LIT("SQL92");
    on_loop(start_notice, &bad);
    assert_false(bad.started);
    assert_int_equal(bad.no.code, REFUSED_SUBSCRIPTION_PARSE_FAILED);
}

static void many_messages_are_announced_unseen(void **state)
{
    struct topic *t = bare_topic("T");
    struct popper notice = popper(0, 0, PATIENCE_MS);
    notice.args.expression = STR_LIT("a");
    for (int i = 0; i < 64; i++)
        bare_put(t, "one", "TAGS\1c\2");
    on_loop(start_notice, &notice);
    assert_true(notice.done == 1 && notice.refused == REFUSED_NOT);
}

static void a_pop_that_nobody_waits_for_takes_nothing(void **state)
{
    struct topic *t = bare_topic("T");
    struct popper gone = popper(1, PATIENCE_MS, PATIENCE_MS * 2);
    on_loop(start, &gone);
    gone.gone = true;
    bare_put(t, "one", "");
    TURN_UNTIL(gone.done);
    assert_true(gone.done == 1 && gone.dropped);
    assert_string_equal(pop_now(1, PATIENCE_MS).bodies, "one ");
}

static void a_group_that_pauses_while_it_waits_gets_nothing(void **state)
{
    struct group_config c = GROUP_CONFIG_DEFAULT(STR_LIT("G"));
    struct refusal no;
    bare_start(NULL);
    struct topic *t = bare_topic("T");
    struct popper p = popper(32, PATIENCE_MS, PATIENCE_MS * 2);
    on_loop(start, &p);
    assert_int_equal(p.done, 0);
    c.consume_enable = false;
    assert_true(groups_update(bare.b, &bare_caller, &c, 1, &no));
    bare_put(t, "secret", "");
    TURN_UNTIL(p.done);
    assert_int_equal(p.refused, REFUSED_POLLING_TIMEOUT);
    assert_string_equal(p.bodies, "");
    bare_stop();
}

/* A pause after each few reads would make it wait for seconds, with an idle processor. */
static void a_filter_gets_past_what_it_refuses_without_a_pause(void **state)
{
    enum { REFUSED_BEFORE = 20000, TURNS = 500 };
    bare_start(NULL);
    struct topic *t = bare_topic("T");
    for (int i = 0; i < REFUSED_BEFORE; i++)
        bare_put(t, "x", "TAGS\1other");
    bare_put(t, "wanted", "TAGS\1rare");
    struct popper p = popper(32, PATIENCE_MS, PATIENCE_MS * 2);
    p.args.init_mode = POP_FROM_MIN;
    p.args.expression = STR_LIT("rare");
    on_loop(start, &p);
    for (int i = 0; i < TURNS && !p.done; i++)
        bare_turn();
    assert_int_equal(p.done, 1);
    assert_string_equal(p.bodies, "wanted ");
    bare_stop();
}

static void the_end_of_the_broker_refuses_what_waits(void **state)
{
    bare_start(NULL);
    bare_topic("T");
    struct popper p = popper(1, PATIENCE_MS, PATIENCE_MS * 2), notice = p;
    on_loop(start, &p);
    on_loop(start_notice, &notice);
    assert_int_equal(p.done + notice.done, 0);
    bare_stop();
    assert_true(p.done == 1 && p.refused == REFUSED_SERVICE_NOT_AVAILABLE);
    assert_true(notice.done == 1 && notice.refused == REFUSED_SERVICE_NOT_AVAILABLE);
}

static struct popper pop_ordered(const char *attempt)
{
    struct popper p = popper(1, PATIENCE_MS * 10, 0);
    p.args.order = true;
    p.args.attempt = str_from(attempt);
    on_loop(start, &p);
    TURN_UNTIL(p.done);
    assert_int_equal(p.done, 1);
    return p;
}

static void ordered_pops_wait_for_each_other(void **state)
{
    struct topic *t = bare_topic("T");
    bare_put(t, "one", "");
    bare_put(t, "two", "");
    struct popper p = pop_ordered("a");
    assert_string_equal(p.bodies, "one ");
    assert_int_equal(p.consumed, 0);
    assert_int_equal(pop_ordered("b").refused, REFUSED_POLLING_TIMEOUT);
    assert_string_equal(pop_ordered("a").bodies, "one "); /* the same attempt */
    p = pop_ordered("a");
    struct acker a = acker(&p, 0), wrong = acker(&p, 1);
    expect_refused(&wrong, REFUSED_MESSAGE_ILLEGAL, "offset is illegal, commit:1");
    expect_done(&a, ack);
    assert_string_equal(pop_ordered("b").bodies, "two ");
}

static void a_group_that_becomes_ordered_gets_its_retries(void **state)
{
    bare_put(bare_topic("T"), "one", "");
    assert_string_equal(pop_now(1, 100).bodies, "one ");
    struct popper p = popper(1, PATIENCE_MS * 10, PATIENCE_MS);
    p.args.order = true;
    clock_forward(1000);
    on_loop(start, &p);
    TURN_UNTIL(p.done);
    assert_string_equal(p.bodies, "one ");
    assert_int_equal(pop_ordered("b").refused, REFUSED_POLLING_TIMEOUT);
    struct acker a = acker(&p, 0);
    expect_done(&a, ack);
    clock_forward(PATIENCE_MS * 11);
    assert_int_equal(pop_ordered("c").refused, REFUSED_POLLING_TIMEOUT);
}

/* Also when the next pop is a smaller one. */
static void an_ordered_message_acknowledged_behind_another_does_not_come_again(void **state)
{
    static const char *const bodies[] = {"one", "two", "three", "four"};
    struct topic *t = bare_topic("T");
    for (int i = 0; i < 4; i++)
        bare_put(t, bodies[i], "");
    struct popper p = popper(4, 20, 0);
    p.args.order = true;
    on_loop(start, &p);
    assert_string_equal(p.bodies, "one two three four ");
    struct acker second = acker(&p, 1), third = acker(&p, 2);
    expect_done(&second, ack);
    expect_done(&third, ack);
    usleep(30000);
    p = pop_ordered("b");
    assert_string_equal(p.bodies, "one ");
    struct acker first = acker(&p, 0);
    expect_done(&first, ack);
    p = pop_ordered("c");
    assert_string_equal(p.bodies, "four ");
    assert_int_equal(p.consumed, 1);
    struct acker last = acker(&p, 3);
    expect_done(&last, ack);
    assert_int_equal(pop_ordered("d").refused, REFUSED_POLLING_TIMEOUT);
}

/* Pops the two messages of the topic in order, and acknowledges the second. */
static void acknowledge_only_the_second(struct topic *t)
{
    bare_put(t, "one", "");
    bare_put(t, "two", "");
    struct popper p = popper(2, 20, 0);
    p.args.order = true;
    on_loop(start, &p);
    assert_string_equal(p.bodies, "one two ");
    struct acker second = acker(&p, 1);
    expect_done(&second, ack);
    usleep(30000);
}

static void expect_both_of_new_ones(struct topic *t)
{
    bare_put(t, "three", "");
    bare_put(t, "four", "");
    struct popper p = popper(2, PATIENCE_MS, 0);
    p.args.order = true;
    on_loop(start, &p);
    assert_string_equal(p.bodies, "three four ");
}

static void acknowledgements_of_a_deleted_topic_end_also_if_another_master_set_the_offset(void **state)
{
    const struct str name = STR_LIT("T");
    struct refusal no;
    acknowledge_only_the_second(bare_topic("T"));
    assert_true(topics_remove(bare.b, &bare_caller, &name, 1, &no));
    struct topic *t = bare_topic("T");
    offset_copy(bare.b->offsets, STR_LIT("G"), name, 0, 0);
    expect_both_of_new_ones(t);
}

static void an_ordered_message_stays_in_flight_over_a_restart_in_a_topic_created_again(void **state)
{
    const struct str name = STR_LIT("T");
    struct refusal no;
    bare_put(bare_topic("T"), "old", "");
    assert_true(topics_remove(bare.b, &bare_caller, &name, 1, &no));
    bare_put(bare_topic("T"), "one", "");
    assert_string_equal(pop_ordered("a").bodies, "one ");
    bare_close();
    bare_open();
    assert_int_equal(pop_ordered("b").refused, REFUSED_POLLING_TIMEOUT);
}

static void a_topic_that_is_created_again_has_no_acknowledged_messages(void **state)
{
    const struct str name = STR_LIT("T");
    struct refusal no;
    acknowledge_only_the_second(bare_topic("T"));
    assert_true(topics_remove(bare.b, &bare_caller, &name, 1, &no));
    expect_both_of_new_ones(bare_topic("T"));
}

static void messages_in_the_place_of_lost_ones_are_not_acknowledged(void **state)
{
    static const char *const lost[] = {"commitlog", "consumequeue", "index", "checkpoint"};
    char path[FS_PATH_SIZE];
    acknowledge_only_the_second(bare_topic("T"));
    bare_close();
    for (size_t i = 0; i < sizeof lost / sizeof lost[0]; i++) {
        snprintf(path, sizeof path, "%s/%s", bare.dir.path, lost[i]);
        assert_int_equal(fs_remove_tree(fs_real(), path), 0);
    }
    bare_open();
    expect_both_of_new_ones(bare_topic("T"));
}

static void the_next_master_takes_over_an_ordered_message_in_flight(void **state)
{
    bare_put(bare_topic("T"), "one", "");
    bare_put(bare_topic("T"), "two", "");
    pop_ordered("a");
    clock_forward(PATIENCE_MS * 10 + 1);
    struct popper p = pop_ordered("b");
    assert_int_equal(p.consumed, 1);
    bare_hand_over();
    assert_int_equal(pop_ordered("c").refused, REFUSED_POLLING_TIMEOUT);
    struct acker back = acker(&p, 0);
    back.invisible_ms = 1;
    back.suspend = true;
    expect_done(&back, change);
    bare_hand_over();
    clock_forward(1000);
    p = pop_ordered("d");
    assert_string_equal(p.bodies, "one ");
    assert_int_equal(p.consumed, 1);
    bare_hand_over();
    struct acker a = acker(&p, 0);
    expect_done(&a, ack);
    assert_string_equal(pop_ordered("e").bodies, "two ");
}

static void an_invisible_time_is_not_shortened_by_the_next_masters_clock(void **state)
{
    struct buf page = {0};
    struct refusal no;
    struct err err;
    int64_t next;
    bare_put(bare_topic("T"), "one", "");
    pop_ordered("a");
    assert_false(leases_read(bare.b, &bare_caller, 0, &page, &next, &no)); /* they still change */
    bare_step_down();
    assert_true(leases_read(bare.b, &bare_caller, 0, &page, &next, &no));
    clock_forward(PATIENCE_MS * 20);
    assert_int_equal(leases_take(bare.b, buf_str(&page), true, &err), 0);
    leases_complete(bare.b);
    bare_lead();
    assert_int_equal(pop_ordered("b").refused, REFUSED_POLLING_TIMEOUT);
    clock_forward(PATIENCE_MS * 10 + 1);
    assert_string_equal(pop_ordered("b").bodies, "one ");
    buf_free(&page);
}

static void a_former_master_gives_nothing_to_a_pop_that_waited(void **state)
{
    struct popper p = popper(1, PATIENCE_MS, PATIENCE_MS * 3);
    struct popper first = popper(1, PATIENCE_MS, 0);
    p.args.order = first.args.order = true;
    bare_put(bare_topic("T"), "one", "");
    on_loop(start, &first);
    on_loop(start, &p);
    assert_int_equal(p.done, 0);
    bare_step_down();
    clock_forward(PATIENCE_MS + 1);
    TURN_UNTIL(p.done);
    assert_int_equal(p.refused, REFUSED_POLLING_TIMEOUT);
}

/* After a failover no leases are copied, and it still has those of its last term. */
static void a_master_that_returns_is_not_blocked_by_what_was_acknowledged_elsewhere(void **state)
{
    bare_put(bare_topic("T"), "one", "");
    bare_put(bare_topic("T"), "two", "");
    pop_ordered("a");
    bare_step_down();
    offset_copy(bare.b->offsets, STR_LIT("G"), STR_LIT("T"), 0, 1);
    bare_lead();
    assert_string_equal(pop_ordered("b").bodies, "two ");
}

static void an_ordered_message_given_back_has_not_failed(void **state)
{
    bare_put(bare_topic("T"), "one", "");
    for (int suspend = 1; suspend >= 0; suspend--) {
        struct popper p = pop_ordered(suspend ? "a" : "b");
        struct acker a = acker(&p, 0);
        assert_int_equal(p.consumed, 0);
        a.invisible_ms = 1;
        a.suspend = suspend;
        expect_done(&a, change);
        expect_done(&(struct acker){.m = a.m, .invisible_ms = 1, .suspend = suspend},
                    change); /* said twice: still once */
        usleep(3000);
    }
    assert_int_equal(pop_ordered("c").consumed, 1);
}

/* ---- in flight ---- */

static void begin_metric(void *arg, const char *name, enum metric_type type, const char *help)
{
    int64_t **at = arg;
    at[0] = strcmp(name, "rocketmq_consumer_inflight_messages") == 0 ? at[1]
            : strcmp(name, "rocketmq_consumer_lag_messages") == 0    ? at[2]
            : strcmp(name, "rocketmq_consumer_ready_messages") == 0  ? at[3]
                                                                     : NULL;
}

static void add_metric(void *arg, const struct metric_label *labels, size_t n, double number)
{
    int64_t **at = arg;
    if (at[0])
        *at[0] += (int64_t)number;
}

static void no_histogram(void *arg, const struct metric_label *labels, size_t n, const struct metric_buckets *b)
{
}

/* Of all groups and topics. */
static void expect_in_flight(int64_t inflight, int64_t ready)
{
    int64_t values[3] = {0}, *at[] = {NULL, &values[0], &values[1], &values[2]};
    struct arena a = {0};
    struct refusal no;
    struct group_progress progress;
    bare_metrics(&(const struct metric_sink){begin_metric, add_metric, no_histogram, at});
    assert_int_equal(values[0], inflight);
    assert_int_equal(values[1], inflight + ready);
    assert_int_equal(values[2], ready);
    const struct str topic = STR_LIT("T");
    const struct progress_args args = {
        .group = STR_LIT("G"), .topics = &topic, .topic_count = 1, .even_unsubscribed = true};
    assert_true(consume_progress(bare.b, &bare_caller, &args, &a, &progress, &no));
    const struct queue_progress *q = &progress.topics[0].queues[0];
    assert_int_equal(q->at.delivered - q->at.consumed, inflight);
    assert_int_equal(q->at.end - q->at.consumed, inflight + ready);
    arena_free(&a);
}

static void what_was_popped_is_in_flight(void **state)
{
    struct topic *t = bare_topic("T");
    for (int i = 0; i < 3; i++)
        bare_put(t, "x", "");
    struct popper p = pop_now(2, PATIENCE_MS * 10);
    expect_in_flight(2, 1);
    struct acker a = acker(&p, 0);
    expect_done(&a, ack);
    expect_in_flight(1, 1);
    pop_now(1, PATIENCE_MS * 10);
    expect_in_flight(2, 0);
}

/* The log of pops knows what is in flight, also after a restart. */
static void what_is_in_flight_stays_so(void **state)
{
    struct topic *t = bare_topic("T");
    for (int i = 0; i < 3; i++)
        bare_put(t, "x", "");
    struct popper p = pop_now(2, PATIENCE_MS * 10);
    struct acker later = acker(&p, 0), again = acker(&p, 0);
    later.invisible_ms = PATIENCE_MS * 20;
    expect_done(&later, change);
    expect_in_flight(2, 1);
    bare_close();
    bare_open();
    expect_in_flight(2, 1);
    expect_done(&again, ack); /* in vain: it has another handle */
    AWAIT(pop_inflight(bare.b, STR_LIT("T"), STR_LIT("G"), 0) == 2);
    expect_in_flight(2, 1);
}

static void pop_and_delete(struct broker_loop *bl, void *popper)
{
    struct refusal no;
    start(bl, popper);
    assert_true(topics_remove(bare.b, &bare_caller, &STR_LIT("T"), 1, &no));
}

static void a_pop_during_a_deletion_leaves_no_offset(void **state)
{
    struct popper p = popper(32, PATIENCE_MS, 0);
    bare_put(bare_topic("T"), "old", "");
    on_loop(pop_and_delete, &p);
    TURN_UNTIL(p.done);
    assert_string_equal(p.bodies, "old ");
    assert_int_equal(offset_query(bare.b->offsets, STR_LIT("G"), STR_LIT("T"), 0), -1);
}

static void peeking_takes_nothing(void **state)
{
    struct topic *t = bare_topic("T");
    const struct pop_args args = {.topic = STR_LIT("T"), .group = STR_LIT("G"), .queue_id = -1, .max_count = 1};
    struct pop_peeked peeked;
    struct refusal no;
    bare_put(t, "one", "");
    bare_put(t, "two", "");
    for (int i = 0; i < 2; i++) {
        assert_true(pop_peek(bare.b, &bare_caller, &args, &peeked, &no));
        assert_int_equal(peeked.count, 1);
        assert_int_equal(peeked.rest, 2);
        buf_free(&peeked.records);
    }
    assert_string_equal(pop_now(2, PATIENCE_MS).bodies, "one two ");
}

static void expect_pop_refused(struct popper *p, enum refusal_code code, const char *part)
{
    on_loop(start, p);
    assert_false(p->started);
    assert_int_equal(p->done, 0);
    assert_int_equal(p->no.code, code);
    assert_non_null(strstr(p->no.text, part));
}

static struct topic *topic_of_queues(int32_t queues, const char *type)
{
    struct refusal no;
    const struct kv_pair kind[] = {{STR_LIT("+message.type"), str_from(type)}};
    struct topic_config c = {STR_LIT("T"),        queues, queues, PERM_READ | PERM_WRITE, .attributes = kind,
                             .attribute_count = 1};
    assert_true(topics_update(bare.b, &bare_caller, &c, 1, &no));
    return topic_find(bare.b->topics, STR_LIT("T"));
}

static void put_in(struct topic *t, int32_t id, const char *body)
{
    struct put_result r;
    struct msg m = {.queue_id = id, .body = str_from(body), .born_host.addr_len = 4, .store_host.addr_len = 4};
    assert_int_equal(broker_put(bare.b, t, &m, &r), PUT_OK);
}

/* Returns how many queues a pop visits: it notes that it wanted those which another loop has reserved. */
static int queues_visited(int32_t queues)
{
    int visited = 0;
    for (int32_t id = 0; id < queues; id++)
        assert_true(pop_queue_enter(pop_table_queue(bare.b->pop->table, STR_LIT("T"), STR_LIT("G"), id), 1));
    assert_int_equal(pop_now(32, PATIENCE_MS).count, 0);
    for (int32_t id = 0; id < queues; id++)
        visited += pop_queue_leave(pop_table_queue(bare.b->pop->table, STR_LIT("T"), STR_LIT("G"), id)) != 0;
    return visited;
}

static void a_pop_visits_only_queues_that_have_something(void **state)
{
    enum { QUEUES = 200 };
    static const int32_t ids[] = {0, 63, 64, 128, QUEUES - 1};
    struct topic *t = topic_of_queues(QUEUES, "NORMAL");
    assert_int_equal(pop_now(32, PATIENCE_MS).count, 0);
    for (size_t i = 0; i < sizeof ids / sizeof ids[0]; i++) {
        assert_int_equal(queues_visited(QUEUES), 0);
        put_in(t, ids[i], "one");
        assert_int_equal(queues_visited(QUEUES), 1);
        assert_int_equal(pop_now(32, PATIENCE_MS).first.queue_id, ids[i]);
        assert_int_equal(pop_now(32, PATIENCE_MS).count, 0);
    }
}

static void a_consumed_queue_is_popped_again_when_its_offset_goes_back(void **state)
{
    const struct str group = STR_LIT("G"), topic = STR_LIT("T");
    put_in(topic_of_queues(100, "NORMAL"), 99, "one");
    for (int way = 0; way < 4; way++) {
        assert_string_equal(pop_now(32, PATIENCE_MS).bodies, "one ");
        assert_int_equal(pop_now(32, PATIENCE_MS).count, 0);
        if (way == 0)
            offset_commit(bare.b->offsets, group, topic, 99, 0);
        else if (way == 1)
            offset_start_over(bare.b->offsets, group, topic, 99);
        else if (way == 2)
            offset_delete(bare.b->offsets, group, topic);
    }
}

static void a_backlog_in_the_first_queues_holds_up_no_other(void **state)
{
    enum { QUEUES = 200, POPS = 40 };
    struct topic *t = topic_of_queues(QUEUES, "NORMAL");
    int last = 0;
    for (int i = 0; i < POPS; i++) {
        put_in(t, QUEUES / 2, "middle");
        put_in(t, QUEUES - 1, "last");
    }
    for (int i = 0; i < POPS; i++)
        last += pop_now(1, PATIENCE_MS).first.queue_id == QUEUES - 1;
    assert_in_range(last, 1, POPS - 1);
}

static void each_waiting_pop_gets_its_message(void **state)
{
    enum { POPS = 4 };
    struct topic *t = topic_of_queues(2, "NORMAL");
    struct popper p[POPS];
    for (int i = 0; i < POPS; i++) {
        p[i] = popper(1, PATIENCE_MS * 4, PATIENCE_MS * 4);
        on_loop(start, &p[i]);
    }
    put_in(t, 0, "a");
    TURN_UNTIL(p[0].done);
    assert_int_equal(p[0].count + p[1].done + p[2].done + p[3].done, 1);
    put_in(t, 0, "b");
    put_in(t, 0, "c");
    put_in(t, 1, "d");
    TURN_UNTIL(p[1].done && p[2].done && p[3].done);
    assert_int_equal(p[1].count + p[2].count + p[3].count, 3);
}

static void a_master_that_resigns_ends_the_pops_that_wait(void **state)
{
    struct err err;
    bare_topic("T");
    struct popper p = popper(1, PATIENCE_MS, PATIENCE_MS * 4), notice = popper(0, 0, PATIENCE_MS * 4);
    on_loop(start, &p);
    on_loop(start_notice, &notice);
    assert_true(broker_demote(bare.b, 0, PATIENCE_MS, &err));
    TURN_UNTIL(p.done && notice.done);
    assert_true(p.refused == REFUSED_POLLING_TIMEOUT && notice.refused == REFUSED_POLLING_TIMEOUT);
}

static void expect_retries_by_priority(const char *retries)
{
    struct topic *t = topic_of_queues(3, "PRIORITY");
    bare_topic(retries); /* with one queue, as earlier releases made it */
    put_in(t, 0, "low");
    assert_string_equal(pop_now(1, 100).bodies, "low ");
    put_in(t, 2, "high");
    assert_string_equal(pop_now(1, 200).bodies, "high ");
    put_in(t, 0, "new-low");
    put_in(t, 1, "new-middle");
    clock_forward(1000);
    TURN_UNTIL(queue_max_offset(bare.b, str_from(retries), 0) + queue_max_offset(bare.b, str_from(retries), 2) == 2);
    assert_string_equal(pop_now(1, 100).bodies, "high ");
    clock_forward(1000);
    TURN_UNTIL(queue_max_offset(bare.b, str_from(retries), 2) == 2);
    assert_string_equal(pop_now(32, PATIENCE_MS).bodies, "high new-middle low new-low ");
}

static void a_retry_keeps_its_priority(void **state)
{
    expect_retries_by_priority("%RETRY%G+T");
    bare_stop();
    bare_start((const char *const[]){"enableRetryTopicV2", "false", NULL});
    expect_retries_by_priority("%RETRY%G_T");
}

/* A task expires as if its worker had died. Returns how many pops then take new tasks first. */
static int pops_before_retry(const char *type, int earlier_pops)
{
    enum { BACKLOG = 200, HOUR_MS = 3600000 };
    struct topic *t = topic_of_queues(3, type);
    put_in(t, 2, "dead");
    assert_string_equal(pop_now(1, 100).bodies, "dead ");
    for (int i = 0; i < BACKLOG + earlier_pops; i++)
        put_in(t, 2, "new");
    clock_forward(1000);
    const struct str retries = STR_LIT("%RETRY%G+T");
    TURN_UNTIL(queue_max_offset(bare.b, retries, 0) + queue_max_offset(bare.b, retries, 2) == 1);
    bare.conf.popFromRetryProbability = 0;
    for (int i = 0; i < earlier_pops; i++)
        assert_string_equal(pop_now(1, HOUR_MS).bodies, "new ");
    bare.conf.popFromRetryProbability = 20;
    int pops = 0;
    while (strcmp(pop_now(1, HOUR_MS).bodies, "new ") == 0)
        pops++;
    bare_stop();
    bare_start((const char *const[]){NULL});
    return pops;
}

static void a_dead_workers_task_goes_before_a_backlog(void **state)
{
    assert_int_equal(pops_before_retry("NORMAL", 0), 0);
    assert_int_equal(pops_before_retry("PRIORITY", 0), 0);
    assert_true(pops_before_retry("PRIORITY", 20) < 200); /* frequent pops have a chance of 20 % each */
}

static void priorities_hold_while_a_first_offset_is_stored(void **state)
{
    bare_stop();
    bare_start((const char *const[]){"flushDiskType", "SYNC_FLUSH", "syncFlushTimeout", "600000", NULL});
    struct topic *t = topic_of_queues(3, "PRIORITY");
    put_in(t, 0, "low");
    put_in(t, 2, "high");
    assert_true(store_wait_flushed(bare.b->store, store_log_end(bare.b->store)));
    offset_commit(bare.b->offsets, STR_LIT("G"), STR_LIT("T"), 0, 0);
    struct popper p = popper(1, PATIENCE_MS, PATIENCE_MS);
    p.args.init_mode = POP_FROM_MAX; /* the topic's first group begins at its oldest messages all the same */
    on_loop(start, &p);
    TURN_UNTIL(p.done);
    assert_string_equal(p.bodies, "high ");
}

static void a_pop_takes_nothing_after_its_consumer_has_signed_off(void **state)
{
    struct topic *t = bare_topic("T");
    struct popper left = popper(1, PATIENCE_MS, PATIENCE_MS * 4), next = left;
    on_loop(start, &left);
    assert_true(client_unregister(bare.b, &bare_caller, STR_LIT("one"), STR_NULL, STR_LIT("G"), &left.no));
    on_loop(start, &next);
    bare_put(t, "one", "");
    TURN_UNTIL(left.done && next.done);
    assert_int_equal(left.refused, REFUSED_POLLING_TIMEOUT);
    assert_string_equal(next.bodies, "one ");
}

static void priorities_hold_for_a_backlog_on_disk(void **state)
{
    enum { EACH = 100 };
    char body[1000] = {0};
    struct topic *t = topic_of_queues(3, "PRIORITY");
    memset(body, 'x', sizeof body - 1);
    for (int i = 0; i < 3 * EACH; i++)
        put_in(t, i % 3, body);
    bare_close();
    bare_open();
    for (int i = 0; i < 3 * EACH; i += 10) {
        const struct popper p = pop_now(10, PATIENCE_MS * 4);
        assert_true(p.count == 10 && p.queues == 1);
        assert_int_equal(p.first.queue_id, 2 - i / EACH);
    }
}

static void urgent_messages_come_first(void **state)
{
    struct refusal no;
    const struct kv_pair kind[] = {{STR_LIT("+message.type"), STR_LIT("PRIORITY")}};
    struct topic_config c = {STR_LIT("T"), 3, 3, PERM_READ | PERM_WRITE, .attributes = kind, .attribute_count = 1};
    assert_true(topics_update(bare.b, &bare_caller, &c, 1, &no));
    struct topic *t = topic_find(bare.b->topics, STR_LIT("T"));
    for (int round = 0; round < 2; round++) {
        for (int32_t id = 0; id < 3; id++) {
            struct put_result r;
            struct msg m = {.queue_id = id, .body = str_make(&"012"[id], 1), .born_host.addr_len = 4};
            m.store_host.addr_len = 4;
            assert_int_equal(broker_put(bare.b, t, &m, &r), PUT_OK);
        }
        bare.conf.priorityOrderAsc = round == 0;
        assert_string_equal(pop_now(3, PATIENCE_MS).bodies, round ? "0 1 2 " : "2 1 0 ");
    }
}

static void bad_requests_are_refused(void **state)
{
    struct topic *t = bare_topic("T");
    struct popper many = popper(33, 1, 0), none = popper(0, 1, 0), queue = popper(1, 1, 0), unknown = popper(1, 1, 0),
                  sql = popper(1, 1, 0), late = popper(1, 1, 0);
    expect_pop_refused(&many, REFUSED_INVALID_PARAMETER, "num is greater than 32");
    expect_pop_refused(&none, REFUSED_POLLING_TIMEOUT, "maxMsgNums is 0");
    queue.args.queue_id = 1;
    expect_pop_refused(&queue, REFUSED_INVALID_PARAMETER, "queueId[1] is illegal");
    unknown.args.topic = STR_LIT("Nowhere");
    expect_pop_refused(&unknown, REFUSED_TOPIC_NOT_EXIST, "topic[Nowhere] not exist");
    sql.args.expression = STR_LIT("a >");
    sql.args.expression_type = STR_LIT("SQL92");
    sql.args.attempt = STR_LIT("a");
    expect_pop_refused(&sql, REFUSED_SUBSCRIPTION_PARSE_FAILED, "subscription failed: Encountered");
    late.args.born_time = clock_wall_ms() - 10000;
    expect_pop_refused(&late, REFUSED_POLLING_TIMEOUT, "timeout too much");

    bare_put(t, "one", "");
    struct popper p = pop_now(1, PATIENCE_MS);
    struct acker offset = acker(&p, 5), revive = acker(&p, 0), other = acker(&p, 0);
    expect_refused(&offset, REFUSED_NO_MESSAGE, "key:T@0, commit:5, store:0~1");
    revive.m.revive_queue = 500;
    expect_refused(&revive, REFUSED_MESSAGE_ILLEGAL, "revive queue 500");
    other.m.key.queue_id = 7;
    expect_refused(&other, REFUSED_MESSAGE_ILLEGAL, "queueId[7] is illegal");
}

/* ---- the acknowledgements of one round ---- */

struct ack_round {
    struct acker acks[POP_MAX_MESSAGES + 8];
    size_t count;
};

static struct acker *add_ack(struct ack_round *r, const struct popper *p, int64_t offset)
{
    r->acks[r->count] = acker(p, offset);
    return &r->acks[r->count++];
}

static void ack_all(struct broker_loop *bl, void *arg)
{
    struct ack_round *r = arg;
    for (size_t i = 0; i < r->count; i++) {
        ack(bl, &r->acks[i]);
        assert_true(r->acks[i].started && !r->acks[i].done);
    }
}

static void expect_round(struct ack_round *r, enum refusal_code code)
{
    on_loop(ack_all, r);
    for (size_t i = 0; i < r->count; i++) {
        TURN_UNTIL(r->acks[i].done);
        assert_int_equal(r->acks[i].done, 1);
        assert_int_equal(r->acks[i].refused, code);
    }
}

static struct cq *revive_queue(const struct popper *p)
{
    return topic_queue(bare.b->topics, bare.b->pop->revive_topic, p->revive_queue);
}

static void put_letters(const char *letters)
{
    for (; *letters; letters++)
        bare_put(bare_topic("T"), (char[]){*letters, 0}, "");
}

enum { BODIES_MAX = 400 };

/* Waits until that many messages have come back. */
static void pop_again(uint32_t count, char bodies[BODIES_MAX])
{
    for (uint32_t n = 0, len = 0; n < count;) {
        const struct popper p = pop_later();
        len += (uint32_t)snprintf(bodies + len, BODIES_MAX - len, "%s", p.bodies);
        n += p.count;
    }
}

/* The next start has only the log. */
static void a_round_has_one_record_for_each_pop(void **state)
{
    struct ack_round r = {0};
    put_letters("abcdefgh");
    const struct popper first = pop_now(4, PATIENCE_MS * 10), second = pop_now(4, PATIENCE_MS * 10);
    int64_t before[] = {cq_next(revive_queue(&first)), cq_next(revive_queue(&second))};
    for (int i = 3; i > 0; i--) {
        add_ack(&r, &first, i);
        add_ack(&r, &second, 7 - i);
    }
    expect_round(&r, REFUSED_NOT);
    assert_int_equal(cq_next(revive_queue(&first)), before[0] + 1);
    assert_int_equal(cq_next(revive_queue(&second)), before[1] + 1);
    expect_in_flight(2, 0);
    bare_close();
    bare_open();
    expect_in_flight(2, 0);
    clock_forward(PATIENCE_MS * 10);
    char bodies[BODIES_MAX];
    pop_again(2, bodies);
    assert_true(strcmp(bodies, "a h ") == 0 || strcmp(bodies, "h a ") == 0);
}

static void a_handle_that_differs_acknowledges_nothing_beside_a_valid_one(void **state)
{
    struct ack_round r = {0};
    struct err err;
    put_letters("abcdefg");
    struct topic *other = topic_ensure(bare.b->topics, STR_LIT("U"), 1, PERM_READ | PERM_WRITE, 0, &err);
    for (int i = 0; i < 7; i++)
        bare_put(other, "x", "");
    const struct popper p = pop_now(7, PATIENCE_MS * 10);
    add_ack(&r, &p, 0);
    add_ack(&r, &p, 1)->m.key.pop_time++;
    add_ack(&r, &p, 2)->m.key.start_offset++;
    add_ack(&r, &p, 3)->m.key.group = STR_LIT("H");
    add_ack(&r, &p, 4)->m.key.topic = STR_LIT("U");
    add_ack(&r, &p, 5)->m.key.broker_name = STR_LIT("another");
    add_ack(&r, &p, 6);
    expect_round(&r, REFUSED_NOT);
    clock_forward(PATIENCE_MS * 10);
    char bodies[BODIES_MAX];
    pop_again(5, bodies);
    assert_string_equal(bodies, "b c d e f ");
}

/* Readers take no more than POP_MAX_MESSAGES offsets from a record. */
static void repeated_acknowledgements_displace_none(void **state)
{
    struct ack_round r = {0};
    put_letters("abc");
    const struct popper p = pop_now(3, PATIENCE_MS * 10);
    while (r.count < POP_MAX_MESSAGES + 2)
        add_ack(&r, &p, 0);
    add_ack(&r, &p, 2);
    expect_round(&r, REFUSED_NOT);
    bare_close();
    bare_open();
    expect_in_flight(1, 0);
}

static void a_failed_write_fails_each_acknowledgement(void **state)
{
    static char too_long[MSG_PROPERTIES_MAX + 1];
    struct ack_round refused = {0}, not_added = {0};
    put_letters("abc");
    const struct popper p = pop_now(3, PATIENCE_MS * 10);
    memset(too_long, 'x', sizeof too_long);
    for (int i = 0; i < 3; i++) {
        add_ack(&refused, &p, i);
        add_ack(&not_added, &p, i)->m.key.broker_name = str_make(too_long, sizeof too_long);
    }
    expect_round(&not_added, REFUSED_MESSAGE_ILLEGAL);
    store_refuse_sends(bare.b->store);
    expect_round(&refused, REFUSED_SERVICE_NOT_AVAILABLE);
    bare_close();
    bare_open();
    expect_in_flight(3, 0);
}

static void acked_on_disk(struct broker_loop *bl, struct pop_ack_op *op, const struct pop_ack_result *r)
{
    assert_int_equal(store_flushed(bare.b->store), store_log_end(bare.b->store));
    acked(bl, op, r);
}

static void ack_all_on_disk(struct broker_loop *bl, void *arg)
{
    struct ack_round *r = arg;
    ack_all(bl, r);
    for (size_t i = 0; i < r->count; i++)
        r->acks[i].op.done = acked_on_disk;
}

static void each_acknowledgement_waits_for_a_synchronous_flush(void **state)
{
    struct ack_round r = {0};
    bare_start((const char *const[]){"flushDiskType", "SYNC_FLUSH", "syncFlushTimeout", "600000", NULL});
    put_letters("abc");
    TURN_UNTIL(queue_max_offset(bare.b, STR_LIT("T"), 0) == 3);
    const struct popper p = pop_now(3, PATIENCE_MS * 10);
    for (int i = 0; i < 3; i++)
        add_ack(&r, &p, i);
    on_loop(ack_all_on_disk, &r);
    for (int i = 0; i < 3; i++) {
        TURN_UNTIL(r.acks[i].done);
        assert_true(r.acks[i].done == 1 && r.acks[i].refused == REFUSED_NOT);
    }
    bare_stop();
}

/* Acknowledges a message, and returns its record. */
static struct msg ack_and_read(const struct popper *p, int64_t offset, struct buf *record)
{
    struct acker a = acker(p, offset);
    struct msg_view v;
    expect_done(&a, ack);
    buf_clear(record);
    assert_int_equal(store_read_message(bare.b->store, revive_queue(p), cq_next(revive_queue(p)) - 1, record, &v),
                     READ_FOUND);
    return v.m;
}

static void the_revive_thread_need_not_parse_what_was_just_written(void **state)
{
    struct written_acks *written = bare.b->pop->written;
    struct arena a = {0};
    struct buf record = {0};
    struct pop_record parsed;
    struct pop_acks got;
    put_letters("abc");
    const struct popper p = pop_now(3, PATIENCE_MS * 10);
    pop_revive_stop(bare.b->revive);
    struct msg m = ack_and_read(&p, 1, &record);
    assert_int_equal(pop_record_read(&m, &a, STR_LIT("unused"), &parsed), POP_RECORD_ACKS);
    assert_true(written_acks_take(written, &m, &a, &got));
    const struct pop_key *k = &parsed.acks.key;
    assert_true(got.count == 1 && got.offset[0] == 1 && got.key.queue_id == k->queue_id &&
                got.key.start_offset == k->start_offset && got.key.pop_time == k->pop_time);
    assert_true(str_eq(got.key.topic, k->topic) && str_eq(got.key.group, k->group) &&
                str_eq(got.key.broker_name, k->broker_name));

    /* Another record in the same place of the queue, as after a cut of the log. */
    m = ack_and_read(&p, 0, &record);
    m.physical_offset++;
    assert_false(written_acks_take(written, &m, &a, &got));

    m = ack_and_read(&p, 2, &record);
    struct err err;
    assert_int_equal(pop_revive_start(bare.b->revive, &err), 0);
    AWAIT(offset_query(bare.b->offsets, STR_LIT(REVIVE_GROUP), m.topic, m.queue_id) == m.queue_offset);
    assert_int_equal(offset_query(bare.b->offsets, STR_LIT(REVIVE_GROUP), m.topic, m.queue_id), m.queue_offset);
    assert_false(written_acks_take(written, &m, &a, &got));
    buf_free(&record);
    arena_free(&a);
}

/* A failover can cut the retry off the log. The next master must then find the checkpoint again. */
static void progress_waits_until_replicas_have_the_retry(void **state)
{
    struct broker *b = bare.b;
    struct str log = b->pop->revive_topic->name;
    put_letters("a");
    int32_t id = pop_now(1, 60000).revive_queue;
    int64_t checkpoint = cq_next(store_queue(b->store, log, id, false)) - 1, end = store_log_end(b->store);
    int64_t copied = atomic_exchange(&b->copied, end);
    clock_forward(70000);
    AWAIT((pop_revive_step(b->revive), store_log_end(b->store) > end)); /* the checkpoint may not be visible yet */
    assert_true(store_log_end(b->store) > end && store_wait_flushed(b->store, store_log_end(b->store)));
    pop_revive_step(b->revive);
    assert_true(offset_query(b->offsets, STR_LIT(REVIVE_GROUP), log, id) < checkpoint);

    atomic_store(&b->copied, copied);
    AWAIT(offset_query(b->offsets, STR_LIT(REVIVE_GROUP), log, id) >= checkpoint);
    assert_true(offset_query(b->offsets, STR_LIT(REVIVE_GROUP), log, id) >= checkpoint);
}

static struct popper pop_one_in_order(bool gone)
{
    struct popper p = popper(1, 3600000, 0);
    p.args.order = true;
    p.gone = gone;
    on_loop(start, &p);
    TURN_UNTIL(p.done);
    return p;
}

static void a_grant_for_a_closed_connection_is_taken_back(void **state)
{
    bare_put(bare_topic("T"), "one", "");
    offset_commit(bare.b->offsets, STR_LIT("G"), STR_LIT("T"), 0, 0);
    assert_true(pop_one_in_order(true).dropped);
    const struct popper next = pop_one_in_order(false);
    assert_true(next.count == 1 && next.consumed == 0);
}

static void a_backward_reset_waits_for_the_handler(void **state)
{
    const struct str group = STR_LIT("G"), topic = STR_LIT("T");
    bare_put(bare_topic("T"), "one", "");
    bare_put(bare_topic("T"), "two", "");
    assert_string_equal(pop_one_in_order(false).bodies, "one ");
    offset_reset(bare.b->offsets, group, topic, 0, 1);
    assert_string_equal(pop_one_in_order(false).bodies, "two ");
    assert_true(offset_skip(bare.b->offsets, group, topic, 0, 1, 1));
    const struct popper running = pop_one_in_order(false);
    assert_string_equal(running.bodies, "two ");
    offset_reset(bare.b->offsets, group, topic, 0, 0);
    bare_close();
    bare_open();
    assert_int_equal(pop_one_in_order(false).count, 0);
    struct acker a = acker(&running, 1);
    expect_done(&a, ack);
    assert_string_equal(pop_one_in_order(false).bodies, "one ");
    offset_reset(bare.b->offsets, group, topic, 0, 0);
    assert_int_equal(pop_one_in_order(false).count, 0);
    clock_forward(300000);
    assert_string_equal(pop_one_in_order(false).bodies, "one ");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, bare_setup, bare_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        /* First, while the clock is that of the files: the broker compares the two. */
        cmocka_unit_test(a_reset_outlives_a_restart_with_a_message_under_way),
        TEST(each_message_is_given_once),
        TEST(a_slave_has_no_place_for_a_new_group),
        cmocka_unit_test(a_pop_takes_no_more_than_an_answer_can_hold),
        cmocka_unit_test(a_reset_outlives_a_pop_under_way),
        TEST(a_grant_for_a_closed_connection_is_taken_back),
        TEST(a_backward_reset_waits_for_the_handler),
        TEST(what_is_not_acknowledged_comes_back),
        TEST(a_consumer_may_take_longer_or_give_back),
        TEST(pops_and_notices_wait_for_a_message),
        TEST(what_a_consumer_suspends_has_not_failed),
        TEST(notices_are_for_wanted_messages),
        TEST(many_messages_are_announced_unseen),
        TEST(a_pop_that_nobody_waits_for_takes_nothing),
        cmocka_unit_test(the_end_of_the_broker_refuses_what_waits),
        cmocka_unit_test(a_group_that_pauses_while_it_waits_gets_nothing),
        cmocka_unit_test(a_filter_gets_past_what_it_refuses_without_a_pause),
        TEST(ordered_pops_wait_for_each_other),
        TEST(the_next_master_takes_over_an_ordered_message_in_flight),
        TEST(an_invisible_time_is_not_shortened_by_the_next_masters_clock),
        TEST(a_former_master_gives_nothing_to_a_pop_that_waited),
        TEST(a_master_that_returns_is_not_blocked_by_what_was_acknowledged_elsewhere),
        TEST(a_group_that_becomes_ordered_gets_its_retries),
        TEST(an_ordered_message_acknowledged_behind_another_does_not_come_again),
        TEST(acknowledgements_of_a_deleted_topic_end_also_if_another_master_set_the_offset),
        TEST(an_ordered_message_stays_in_flight_over_a_restart_in_a_topic_created_again),
        TEST(a_topic_that_is_created_again_has_no_acknowledged_messages),
        TEST(messages_in_the_place_of_lost_ones_are_not_acknowledged),
        TEST(an_ordered_message_given_back_has_not_failed),
        TEST(what_was_popped_is_in_flight),
        TEST(what_is_in_flight_stays_so),
        TEST(a_pop_during_a_deletion_leaves_no_offset),
        TEST(peeking_takes_nothing),
        TEST(a_pop_visits_only_queues_that_have_something),
        TEST(a_consumed_queue_is_popped_again_when_its_offset_goes_back),
        TEST(a_backlog_in_the_first_queues_holds_up_no_other),
        TEST(each_waiting_pop_gets_its_message),
        TEST(a_master_that_resigns_ends_the_pops_that_wait),
        TEST(a_retry_keeps_its_priority),
        TEST(a_dead_workers_task_goes_before_a_backlog),
        TEST(priorities_hold_while_a_first_offset_is_stored),
        TEST(a_pop_takes_nothing_after_its_consumer_has_signed_off),
        TEST(priorities_hold_for_a_backlog_on_disk),
        TEST(urgent_messages_come_first),
        TEST(bad_requests_are_refused),
        TEST(a_round_has_one_record_for_each_pop),
        TEST(a_handle_that_differs_acknowledges_nothing_beside_a_valid_one),
        TEST(repeated_acknowledgements_displace_none),
        TEST(a_failed_write_fails_each_acknowledgement),
        cmocka_unit_test(each_acknowledgement_waits_for_a_synchronous_flush),
        TEST(the_revive_thread_need_not_parse_what_was_just_written),
        TEST(progress_waits_until_replicas_have_the_retry),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
