/* Lite topics by calls of the services: who gets what, in which order, and what goes by itself. */
#include "broker/admin/group_admin.h"
#include "broker/admin/offset_admin.h"
#include "broker/admin/topic_admin.h"
#include "broker/admin/trash_admin.h"
#include "broker/client/client_face.h"
#include "broker/grant/grant_log.h"
#include "broker/group/subscription_group.h"
#include "broker/life/background.h"
#include "broker/lite/lite.h"
#include "broker/lite/lite_info.h"
#include "broker/lite/lite_pop.h"
#include "broker/lite/lite_subscription.h"
#include "broker/metrics/lags.h"
#include "broker/offset/consumer_offset.h"
#include "broker/pop/pop_ack.h"
#include "broker/topic/topic_manager_int.h"
#include "message/multi_dispatch.h"
#include "message/pop_handle.h"

#include "os/grace.h"
#include "store/queue/consumequeue_int.h"
#include "store/replica.h"
#include "store/store_int.h"
#include "store/undelete.h"
#include "tier/retained_int.h"
#include "unit/broker/discards.h"
#include "unit/service/bare_hand_over.h"
#include "unit/service/bare_send.h"

#include <sys/stat.h>
#include <time.h>

/* The clock of this process, which a test may set ahead. */
static _Atomic int64_t ahead;
static _Atomic int64_t passed; /* ms that have gone by on both clocks, unlike a jump of the wall clock */

static int64_t now_ns(clockid_t clock)
{
    struct timespec t;
    clock_gettime(clock, &t);
    return (int64_t)t.tv_sec * 1000000000 + t.tv_nsec;
}

int64_t clock_wall_ms(void)
{
    return now_ns(CLOCK_REALTIME) / 1000000 + ahead + passed;
}

int64_t clock_mono_ns(void)
{
    return now_ns(CLOCK_MONOTONIC) + passed * 1000000;
}

int64_t clock_mono_ms(void)
{
    return clock_mono_ns() / 1000000;
}

static int setup(void **state)
{
    bare_start((const char *const[]){"enableLmq", "true", "enableMultiDispatch", "true", "maxLiteSubscriptionCount",
                                     "3", NULL});
    return 0;
}

static void make_topic(const char *name, const char *type)
{
    const struct kv_pair attributes[] = {{STR_LIT("message.type"), str_from(type)}};
    struct topic_config c = TOPIC_CONFIG_DEFAULT(str_from(name));
    struct err err;
    c.attributes = attributes;
    c.attribute_count = 1;
    if (topic_put(bare.b->topics, &c, &err) == NULL)
        fail_msg("%s", err.text);
}

/* Reads lite topics of T; key NULL: without another attribute. */
static void make_group(const char *name, const char *key, const char *value)
{
    const struct kv_pair attributes[] = {{STR_LIT("lite.bind.topic"), STR_LIT("T")},
                                         {str_from(key ? key : ""), str_from(value ? value : "")}};
    struct group_config c = GROUP_CONFIG_DEFAULT(str_from(name));
    struct err err;
    c.attributes = attributes;
    c.attribute_count = key ? 2 : 1;
    if (group_put(bare.b->groups, &c, &err) == NULL)
        fail_msg("%s", err.text);
}

static void prepare(void)
{
    make_topic("T", "LITE");
    make_group("G", NULL, NULL);
}

static void send_to(const char *lite_topic, const char *body)
{
    char properties[100];
    snprintf(properties, sizeof properties, "__LITE_TOPIC\1%s", lite_topic);
    bare_send(body, properties);
}

/* ---- subscriptions ---- */

/* What another client was told last. */
static char told[100];

static void tell(struct net_ref to, struct str client_id, struct str group, struct str lite_topic)
{
    snprintf(told, sizeof told, "%.*s %.*s %.*s", STR_ARG(client_id), STR_ARG(group), STR_ARG(lite_topic));
}

static const struct client_face client_face = {.unsubscribe_lite = tell};
static const struct caller client = {.peer = &bare_peer, .face = &client_face};

enum { MANY = 1000 }; /* most lite topics in one request here */

static bool subscribe_as(const char *id, const char *group, enum lite_action action, const char *names,
                         enum lite_begin begin, struct refusal *no)
{
    struct str list[MANY], rest = str_from(names);
    struct lite_subscription s = {.action = action,
                                  .client_id = str_from(id),
                                  .group = str_from(group),
                                  .topic = STR_LIT("T"),
                                  .lite_topics = list,
                                  .begin = begin};
    while (s.count < MANY && str_split(&rest, ' ', &list[s.count]))
        s.count++;
    return lite_subscribe(bare.b, &client, &s, no);
}

static void subscribe(const char *id, enum lite_action action, const char *names)
{
    struct refusal no;
    if (!subscribe_as(id, "G", action, names, LITE_GO_ON, &no))
        fail_msg("%s", no.text);
}

/* ---- pops ---- */

struct popper {
    struct pop_op op;
    struct pop_args args;
    bool started, gone;
    int done;
    enum refusal_code refused;
    int64_t pop_time;
    uint32_t count;
    size_t bytes;
    int32_t consumed; /* of the first message */
    struct refusal no;
    char bodies[200]; /* each with a space behind it */
};

static void popped(struct broker_loop *bl, struct pop_op *op, const struct pop_result *r)
{
    struct popper *p = LIST_ENTRY(op, struct popper, op);
    struct msg_view v;
    p->done++;
    if (r == NULL)
        return;
    p->refused = r->refusal ? r->refusal->code : REFUSED_NOT;
    p->pop_time = r->pop_time;
    p->consumed = -1;
    if (r->found_count == 0)
        return;
    p->count = r->found->count;
    p->bytes = r->found->records.len;
    p->consumed = r->found->consumed[0];
    for (struct str rest = r->found->records; rest.len; rest = str_skip(rest, v.size)) {
        assert_int_equal(msg_decode((const uint8_t *)rest.ptr, rest.len, &v), MSG_OK);
        size_t n = strlen(p->bodies);
        snprintf(p->bodies + n, sizeof p->bodies - n, "%.*s ", STR_ARG(v.m.body));
    }
}

static bool alive(struct pop_op *op)
{
    return !LIST_ENTRY(op, struct popper, op)->gone;
}

static const struct pop_face face = {popped, alive};

static void start(struct broker_loop *bl, void *arg)
{
    struct popper *p = arg;
    p->op.face = &face;
    p->started = lite_pop_start(bl, &bare_caller, &p->args, &p->op, &p->no);
}

static void start_notice(struct broker_loop *bl, void *arg)
{
    struct popper *p = arg;
    p->op.face = &face;
    p->started = lite_pop_notify(bl, &bare_caller, &p->args, &p->op, &p->no);
}

static struct popper popper(const char *id, int64_t invisible_ms, int64_t poll_ms)
{
    return (struct popper){.args = {.client_id = str_from(id),
                                    .group = STR_LIT("G"),
                                    .topic = STR_LIT("T"),
                                    .max_count = 32,
                                    .invisible_ms = invisible_ms,
                                    .poll_ms = poll_ms}};
}

static struct popper pop_for(const char *id, int64_t invisible_ms, int64_t poll_ms)
{
    struct popper p = popper(id, invisible_ms, poll_ms);
    on_loop(start, &p);
    TURN_UNTIL(p.done || !p.started);
    if (!p.started)
        fail_msg("%s", p.no.text);
    assert_int_equal(p.done, 1);
    return p;
}

static void expect(const char *id, const char *bodies)
{
    struct popper p = pop_for(id, PATIENCE_MS * 10, 0);
    assert_string_equal(p.bodies, bodies);
}

/* ---- acknowledgements ---- */

struct acker {
    struct pop_ack_op op;
    struct popped_message m;
    int64_t invisible_ms;
    bool suspend, started;
    int done;
    struct refusal no;
};

static void acked(struct broker_loop *bl, struct pop_ack_op *op, const struct pop_ack_result *r)
{
    LIST_ENTRY(op, struct acker, op)->done++;
    assert_null(r->refusal);
}

static void ack(struct broker_loop *bl, void *arg)
{
    struct acker *a = arg;
    a->op.done = acked;
    a->started = a->invisible_ms
                     ? pop_change_invisible(bl, &bare_caller, &a->m, a->invisible_ms, a->suspend, &a->op, &a->no)
                     : pop_ack(bl, &bare_caller, &a->m, &a->op, &a->no);
}

static struct acker acker(const struct popper *p, const char *lite_topic, int64_t offset)
{
    return (struct acker){
        .m = {.key = {.topic = STR_LIT("T"), .group = STR_LIT("G"), .pop_time = p->pop_time},
              .revive_queue = POP_ORDER_QUEUE,
              .offset = offset,
              .lite_topic = str_from(lite_topic)},
    };
}

static void expect_acked(const struct popper *p, const char *lite_topic, int64_t offset)
{
    struct acker a = acker(p, lite_topic, offset);
    on_loop(ack, &a);
    if (!a.started)
        fail_msg("%s", a.no.text);
    assert_int_equal(a.done, 1);
}

/* ---- tests ---- */

static void a_client_gets_what_it_subscribes_to(void **state)
{
    prepare();
    subscribe("one", LITE_ADD, "a b");
    send_to("a", "a0");
    send_to("b", "b0");
    send_to("c", "c0");
    struct popper p = pop_for("one", PATIENCE_MS * 10, 0);
    assert_string_equal(p.bodies, "a0 b0 ");
    assert_int_equal(p.consumed, 0);
    /* the next of a lite topic only after these */
    send_to("a", "a1");
    expect("one", "");
    expect_acked(&p, "a", 0);
    expect("one", "a1 ");
    assert_int_equal(offset_query(bare.b->offsets, STR_LIT("G"), STR_LIT("%LMQ%$T$a"), 0), 1);
    subscribe("one", LITE_REMOVE, "b");
    expect_acked(&p, "b", 0);
    send_to("b", "b1");
    expect("one", "");
}

/* The new group need not get its offset from its first pop: an operator or a replica may commit one. */
static void a_new_group_has_no_acknowledgements_of_the_deleted_one(void **state)
{
    struct refusal no;
    prepare();
    subscribe("one", LITE_ADD, "a");
    send_to("a", "a0");
    send_to("a", "a1");
    struct popper p = pop_for("one", PATIENCE_MS * 10, 0);
    expect_acked(&p, "a", 1);
    assert_true(groups_remove(bare.b, &bare_caller, &STR_LIT("G"), 1, true, &no));
    make_group("G", NULL, NULL);
    offset_commit(bare.b->offsets, STR_LIT("G"), STR_LIT("%LMQ%$T$a"), 0, 0);
    passed += PATIENCE_MS * 11;
    subscribe("two", LITE_ADD, "a");
    expect("two", "a0 a1 ");
}

/* A proxy could not read a longer answer. What has no room in it stays news. */
static void a_pop_takes_no_more_than_an_answer_can_hold(void **state)
{
    enum { TOPICS = 5, BODY = 4000000, FRAME = 16 << 20 };
    char *body = calloc(1, BODY + 1);
    uint32_t got = 0;
    bare_start((const char *const[]){"enableLmq", "true", "enableMultiDispatch", "true", "mappedFileSizeCommitLog",
                                     "67108864", NULL});
    prepare();
    subscribe("one", LITE_ADD, "a b c d e");
    memset(body, 'x', BODY);
    for (int i = 0; i < TOPICS; i++)
        send_to((const char *const[]){"a", "b", "c", "d", "e"}[i], body);
    for (int pops = 0; got < TOPICS && pops < 3; pops++) {
        const struct popper p = pop_for("one", PATIENCE_MS * 10, 0);
        assert_in_range(p.bytes, BODY, FRAME - 1);
        got += p.count;
    }
    assert_int_equal(got, TOPICS);
    bare_stop();
    free(body);
}

static void a_pop_waits_for_news(void **state)
{
    prepare();
    subscribe("one", LITE_SET, "a");
    struct popper p = popper("one", PATIENCE_MS * 10, PATIENCE_MS * 2), late = pop_for("two", 1, 60);
    assert_int_equal(late.refused, REFUSED_POLLING_TIMEOUT);
    on_loop(start, &p);
    assert_int_equal(p.done, 0);
    send_to("b", "b0");
    bare_turn();
    assert_int_equal(p.done, 0);
    send_to("a", "a0");
    TURN_UNTIL(p.done);
    assert_string_equal(p.bodies, "a0 ");
}

static void what_is_not_acknowledged_comes_back_in_order(void **state)
{
    prepare();
    subscribe("one", LITE_ADD, "a");
    send_to("a", "a0");
    send_to("a", "a1");
    struct popper p = pop_for("one", 100, 0);
    assert_string_equal(p.bodies, "a0 a1 ");
    expect_acked(&p, "a", 0);
    p = pop_for("one", PATIENCE_MS * 10, PATIENCE_MS);
    assert_string_equal(p.bodies, "a1 ");
    assert_int_equal(p.consumed, 1);
    /* suspended: no failure, and sooner than its time */
    struct acker later = acker(&p, "a", 1);
    later.invisible_ms = 50;
    later.suspend = true;
    on_loop(ack, &later);
    assert_true(later.started && later.done == 1);
    send_to("a", "a2");
    p = pop_for("one", PATIENCE_MS * 10, PATIENCE_MS);
    assert_string_equal(p.bodies, "a1 a2 ");
    assert_int_equal(p.consumed, 1);
}

static void clients_share_a_lite_topic_or_exclude_each_other(void **state)
{
    struct refusal no;
    prepare();
    subscribe("one", LITE_ADD, "a");
    subscribe("two", LITE_ADD, "a");
    send_to("a", "a0");
    expect("two", "a0 ");
    expect("one", "");
    make_group("H", "lite.sub.model", "Exclusive");
    subscribe("one", LITE_LEAVE, "");
    subscribe("two", LITE_LEAVE, "");
    assert_true(subscribe_as("three", "H", LITE_ADD, "x", LITE_GO_ON, &no));
    assert_string_equal(told, "");
    assert_true(subscribe_as("four", "H", LITE_ADD, "x", LITE_GO_ON, &no));
    assert_string_equal(told, "three H x");
    /* It missed that, and still has the lite topic in its list. */
    told[0] = '\0';
    assert_true(subscribe_as("three", "H", LITE_SET, "x y", LITE_GO_ON, &no));
    assert_string_equal(told, "three H x");
    send_to("x", "x0");
    send_to("y", "y0");
    struct popper three = popper("three", PATIENCE_MS, 0), four = popper("four", PATIENCE_MS, 0);
    three.args.group = four.args.group = STR_LIT("H");
    on_loop(start, &three);
    on_loop(start, &four);
    TURN_UNTIL(three.done && four.done);
    assert_string_equal(three.bodies, "y0 ");
    assert_string_equal(four.bodies, "x0 ");
    /* Once the other one has gone, the list counts again. */
    assert_true(subscribe_as("four", "H", LITE_LEAVE, "", LITE_GO_ON, &no));
    told[0] = '\0';
    assert_true(subscribe_as("three", "H", LITE_SET, "x y", LITE_GO_ON, &no));
    assert_string_equal(told, "");
}

static void a_group_may_want_everything(void **state)
{
    struct refusal no;
    prepare();
    make_group("G", "lite.sub.wildcard", "true");
    send_to("a", "a0");
    assert_false(subscribe_as("one", "G", LITE_ADD, "a", LITE_GO_ON, &no));
    assert_int_equal(no.code, REFUSED_ILLEGAL_OPERATION);
    subscribe("one", LITE_SET, "");
    expect("one", "a0 ");
    struct popper p = popper("one", PATIENCE_MS * 10, PATIENCE_MS * 2);
    on_loop(start, &p);
    send_to("new", "n0");
    TURN_UNTIL(p.done);
    assert_string_equal(p.bodies, "n0 ");
}

static void a_subscription_can_begin_elsewhere(void **state)
{
    struct refusal no;
    prepare();
    for (int i = 0; i < 3; i++)
        send_to("a", (const char *const[]){"a0", "a1", "a2"}[i]);
    assert_true(subscribe_as("one", "G", LITE_ADD, "a", LITE_FROM_MAX, &no));
    expect("one", "");
    assert_true(subscribe_as("one", "G", LITE_ADD, "a", LITE_FROM_MIN, &no));
    expect("one", "a0 a1 a2 ");
}

static void there_is_a_limit(void **state)
{
    struct refusal no;
    prepare();
    subscribe("one", LITE_ADD, "a b c");
    assert_false(subscribe_as("one", "G", LITE_ADD, "d", LITE_GO_ON, &no));
    assert_int_equal(no.code, REFUSED_LITE_SUBSCRIPTION_QUOTA_EXCEEDED);
    subscribe("one", LITE_SET, "a");
    subscribe("one", LITE_ADD, "d");
}

/* A request for many lite topics lets others in now and then. */
static void one_request_can_have_many_lite_topics(void **state)
{
    struct buf names = {0};
    prepare();
    bare.conf.maxLiteSubscriptionCount = -1;
    for (int i = 0; i < MANY; i++)
        buf_printf(&names, "%ss%d", i ? " " : "", i);
    buf_add_byte(&names, 0);
    send_to("s999", "last");
    subscribe("one", LITE_SET, (const char *)names.data);
    expect("one", "last ");
    struct arena a = {0};
    struct lite_broker_info info;
    struct refusal no;
    assert_true(lite_broker_info_get(bare.b, &bare_caller, &a, &info, &no));
    assert_int_equal(info.subscriptions, MANY);
    subscribe("one", LITE_SET, "s1");
    assert_true(lite_broker_info_get(bare.b, &bare_caller, &a, &info, &no));
    assert_int_equal(info.subscriptions, 1);
    arena_free(&a);
    buf_free(&names);
}

static void lite_topics_and_subscriptions_go_in_time(void **state)
{
    struct arena a = {0};
    struct lite_broker_info info;
    struct refusal no;
    bare_stop();
    bare_start((const char *const[]){"enableLmq", "true", "enableMultiDispatch", "true", "liteTtlCheckInterval", "1",
                                     "liteSubscriptionCheckInterval", "1", NULL});
    prepare();
    atomic_store(&topic_find(bare.b->topics, STR_LIT("T"))->lite_minutes, 60);
    subscribe("one", LITE_ADD, "a");
    send_to("a", "a0");
    assert_string_equal(pop_for("one", 1, 0).bodies, "a0 ");
    ahead = 4 * 60000;
    TURN_UNTIL(lite_broker_info_get(bare.b, &bare_caller, &a, &info, &no) && info.subscriptions + info.in_flight == 0);
    assert_int_equal(info.subscriptions + info.in_flight, 0);
    assert_int_equal(info.queues, 1);
    ahead = 0;
    passed += 61 * 60000;
    TURN_UNTIL(lite_broker_info_get(bare.b, &bare_caller, &a, &info, &no) && info.queues == 0);
    assert_int_equal(info.queues, 0);
    assert_int_equal(discarded(bare.b, DISCARD_EXPIRED, DISCARD_PLAIN), 1); /* a0 was never acknowledged */
    arena_free(&a);
}

static void start_with_expiry(void)
{
    bare_stop();
    bare_start(
        (const char *const[]){"enableLmq", "true", "enableMultiDispatch", "true", "liteTtlCheckInterval", "1", NULL});
    prepare();
    send_to("a", "a0");
}

static bool survives_expiry(void)
{
    background_stop(bare.b); /* the steps are made here */
    atomic_store(&topic_find(bare.b->topics, STR_LIT("T"))->lite_minutes, 60);
    for (int i = 0; i < 3; i++) {
        passed += 1000;
        lite_step(bare.b->lite);
    }
    return store_queue(bare.b->store, STR_LIT("%LMQ%$T$a"), MSG_LMQ_QUEUE_ID, false) != NULL;
}

static void a_jump_of_the_clock_expires_nothing(void **state)
{
    start_with_expiry();
    ahead = 48 * 60 * 60000LL;
    bool survives = survives_expiry();
    ahead = 0;
    assert_true(survives);
}

/* Makes the file of the lite topic "a" one that cannot be opened, or puts it back. */
static void block_queue_file(bool yes)
{
    char path[400], aside[400];
    snprintf(path, sizeof path, "%s/consumequeue/%s/0/00000000000000000000", bare.dir.path, "%LMQ%$T$a");
    snprintf(aside, sizeof aside, "%s/aside", bare.dir.path);
    assert_int_equal(yes ? rename(path, aside) || mkdir(path, 0700) : rmdir(path) || rename(aside, path), 0);
}

static void only_the_unreadable_lite_topic_waits(void **state)
{
    prepare();
    send_to("a", "a0");
    send_to("b", "b0");
    bare_close();
    bare_open();
    block_queue_file(true);
    subscribe("one", LITE_ADD, "a b");
    assert_string_equal(pop_for("one", 60000, PATIENCE_MS).bodies, "b0 ");
    block_queue_file(false);
    assert_string_equal(pop_for("one", 60000, PATIENCE_MS).bodies, "a0 ");
}

static void an_unreadable_time_expires_nothing(void **state)
{
    start_with_expiry();
    bare_close();
    bare_open();
    passed += 30 * 60000;
    block_queue_file(true);
    bool survives = survives_expiry();
    block_queue_file(false);
    assert_true(survives && survives_expiry());
    passed += 31 * 60000;
    assert_false(survives_expiry());
}

static void the_parent_takes_its_lite_topics_along(void **state)
{
    struct arena a = {0};
    struct lite_broker_info info;
    struct refusal no;
    struct str name = STR_LIT("T");
    prepare();
    subscribe("one", LITE_ADD, "a");
    send_to("a", "a0");
    expect("one", "a0 ");
    assert_true(topics_remove(bare.b, &bare_caller, &name, 1, &no));
    assert_true(lite_broker_info_get(bare.b, &bare_caller, &a, &info, &no));
    assert_true(info.queues == 0 && info.subscriptions == 0 && info.in_flight == 0);
    assert_int_equal(discarded(bare.b, DISCARD_DELETED, DISCARD_PLAIN), 1);
    arena_free(&a);
}

static void a_parent_without_its_configuration_takes_them_along_too(void **state)
{
    struct refusal no;
    struct str name = STR_LIT("T");
    prepare();
    send_to("a", "old");
    topic_delete(bare.b->topics, name);
    assert_true(topics_remove(bare.b, &bare_caller, &name, 1, &no));
    prepare();
    subscribe("one", LITE_ADD, "a");
    send_to("a", "new");
    expect("one", "new ");
}

static void a_late_ack_skips_nothing_of_a_new_lite_topic(void **state)
{
    struct refusal no;
    struct str name = STR_LIT("T");
    prepare();
    subscribe("one", LITE_ADD, "a");
    send_to("a", "old");
    struct popper p = pop_for("one", 60000, 0);
    assert_true(topics_remove(bare.b, &bare_caller, &name, 1, &no));
    prepare();
    expect_acked(&p, "a", 0);
    subscribe("one", LITE_ADD, "a");
    send_to("a", "new");
    expect("one", "new ");
}

static void expired_messages_are_passed_through_the_journal(void **state)
{
    struct buf queue = {0};
    prepare();
    msg_lite_queue(&queue, STR_LIT("T"), STR_LIT("a"));
    assert_true(cq_begin_at(store_queue(bare.b->store, buf_str(&queue), MSG_LMQ_QUEUE_ID, true), 5));
    offset_commit(bare.b->offsets, STR_LIT("G"), buf_str(&queue), MSG_LMQ_QUEUE_ID, 2);
    subscribe("one", LITE_ADD, "a");
    send_to("a", "a5");
    expect("one", "a5 ");
    assert_int_equal(discarded(bare.b, DISCARD_EXPIRED, DISCARD_PLAIN), 3);
    buf_free(&queue);
}

/* Both pause for the first offset in "a". The one that gets nothing waits on, and later pauses for that in "b". */
static void a_long_poll_may_wait_for_several_first_offsets(void **state)
{
    struct popper p[] = {popper("one", PATIENCE_MS * 10, 5000), popper("one", PATIENCE_MS * 10, 5000)};
    prepare();
    subscribe("one", LITE_ADD, "a b");
    send_to("a", "a0");
    atomic_store(&bare.b->copied, store_log_end(bare.b->store));
    on_loop(start, &p[0]);
    on_loop(start, &p[1]);
    assert_int_equal(p[0].done + p[1].done, 0);
    atomic_store(&bare.b->copied, INT64_MAX - 1);
    TURN_UNTIL(p[0].done || p[1].done);
    struct popper *second = p[0].done ? &p[1] : &p[0];
    TURN_UNTIL(second->op.among_all != NULL);
    passed += 3000;
    send_to("b", "b0");
    TURN_UNTIL(second->done);
    assert_string_equal(second->bodies, "b0 ");
}

static void lite_topics_that_wait_for_replicas_hold_up_no_other(void **state)
{
    struct buf names = {0};
    prepare();
    bare.conf.maxLiteSubscriptionCount = -1;
    subscribe("one", LITE_ADD, "old");
    send_to("old", "first");
    struct popper p = pop_for("one", PATIENCE_MS * 10, 0);
    expect_acked(&p, "old", 0);
    expect("one", "");
    for (int i = 0; i < 200; i++) {
        char name[16];
        snprintf(name, sizeof name, "new%d", i);
        buf_printf(&names, "%s%s", i ? " " : "", name);
        send_to(name, "new");
    }
    buf_add_byte(&names, 0);
    subscribe("one", LITE_ADD, (const char *)names.data);
    send_to("old", "second");
    atomic_store(&bare.b->grants->is_on, false); /* so that only first offsets wait for the replicas */
    atomic_store(&bare.b->copied, store_log_end(bare.b->store));
    expect("one", "second ");
    assert_int_equal(pop_for("one", PATIENCE_MS * 10, 0).refused, REFUSED_SYSTEM_BUSY);
    buf_free(&names);
}

static void the_end_of_the_broker_refuses_what_waits(void **state)
{
    setup(NULL);
    prepare();
    subscribe("one", LITE_ADD, "a");
    struct popper p = popper("one", 1, PATIENCE_MS * 2);
    on_loop(start, &p);
    assert_int_equal(p.done, 0);
    bare_stop();
    assert_true(p.done == 1 && p.refused == REFUSED_SERVICE_NOT_AVAILABLE);
}

static void expect_refused(struct popper *p, enum refusal_code code, const char *part)
{
    on_loop(start, p);
    assert_false(p->started);
    assert_int_equal(p->no.code, code);
    if (!strstr(p->no.text, part))
        fail_msg("'%s' is not in: %s", part, p->no.text);
}

static void a_master_that_resigns_ends_the_pops_that_wait(void **state)
{
    struct err err;
    prepare();
    subscribe("one", LITE_ADD, "a");
    struct popper p = popper("one", PATIENCE_MS, PATIENCE_MS * 4);
    on_loop(start, &p);
    assert_true(broker_demote(bare.b, 0, PATIENCE_MS, &err));
    TURN_UNTIL(p.done);
    assert_int_equal(p.refused, REFUSED_POLLING_TIMEOUT);
}

static void a_message_given_back_comes_in_time_when_the_next_is_acknowledged(void **state)
{
    prepare();
    subscribe("one", LITE_ADD, "a");
    send_to("a", "a0");
    send_to("a", "a1");
    struct popper p = pop_for("one", PATIENCE_MS * 10, 0);
    struct acker back = acker(&p, "a", 0);
    back.invisible_ms = 100;
    on_loop(ack, &back);
    expect_acked(&p, "a", 1);
    assert_string_equal(pop_for("one", PATIENCE_MS * 10, PATIENCE_MS * 4).bodies, "a0 ");
}

static void a_reset_wakes_the_client_and_ends_the_flight(void **state)
{
    struct arena a = {0};
    prepare();
    subscribe("one", LITE_ADD, "a");
    send_to("a", "a0");
    send_to("a", "a1");
    expect("one", "a0 a1 ");
    struct popper running = {0};
    for (int64_t to = 1; to >= 0; to--) {
        const struct reset_args args = {STR_LIT("G"), STR_LIT("%LMQ%$T$a"), .offset = to};
        struct popper p = popper("one", PATIENCE_MS * 10, PATIENCE_MS * 4);
        struct queue_offset *queues;
        size_t n;
        on_loop(start, &p);
        assert_int_equal(p.done, 0);
        assert_true(offsets_reset(bare.b, &bare_caller, &args, &a, &queues, &n, &p.no));
        if (to == 0) { /* a backward one waits for the handler */
            expect("one", "");
            assert_int_equal(p.done, 0);
            expect_acked(&running, "a", 1);
        }
        TURN_UNTIL(p.done);
        running = p;
        assert_string_equal(p.bodies, to ? "a1 " : "a0 a1 ");
    }
    arena_free(&a);
}

static void a_name_with_an_at_sign_keeps_its_offset(void **state)
{
    prepare();
    subscribe("one", LITE_ADD, "a@b");
    send_to("a@b", "first");
    struct popper p = pop_for("one", PATIENCE_MS, 0);
    expect_acked(&p, "a@b", 0);
    bare_close();
    bare_open();
    subscribe("one", LITE_ADD, "a@b");
    send_to("a@b", "second");
    expect("one", "second ");
}

static void nothing_is_stored_that_nobody_can_subscribe_to(void **state)
{
    prepare();
    for (const char *const *name = (const char *const[]){"a$b", "a/b", "a,b", NULL}; *name; name++) {
        char properties[100];
        snprintf(properties, sizeof properties, "__LITE_TOPIC\1%s", *name);
        struct sender s = sender("body", properties);
        assert_false(subscribe_as("one", "G", LITE_ADD, *name, LITE_GO_ON, &s.no));
        on_loop(bare_send_start, &s);
        assert_false(s.started);
        assert_int_equal(s.no.code, REFUSED_MESSAGE_ILLEGAL);
    }
    assert_int_equal(bare_count("T", 0), 0);
}

static void a_slave_that_acts_serves_lite_topics(void **state)
{
    struct err err;
    struct refusal no;
    prepare();
    subscribe("one", LITE_ADD, "a");
    send_to("a", "a0");
    struct popper p = pop_for("one", PATIENCE_MS, 0);
    expect_acked(&p, "a", 0);
    send_to("a", "a1");
    assert_true(broker_demote(bare.b, 0, PATIENCE_MS, &err));
    assert_false(subscribe_as("two", "G", LITE_ADD, "a", LITE_GO_ON, &no));
    assert_int_equal(broker_act(bare.b, true, 0, &err), 0);
    subscribe("two", LITE_ADD, "a");
    p = pop_for("two", PATIENCE_MS, 0);
    assert_string_equal(p.bodies, "a1 ");
    expect_acked(&p, "a", 1);
    assert_int_equal(offset_query(bare.b->offsets, STR_LIT("G"), STR_LIT("%LMQ%$T$a"), 0), 2);
}

static void offsets_come_back_from_the_trash(void **state)
{
    const struct str queues[] = {STR_LIT("%LMQ%$T$a"), STR_LIT("%LMQ%$T$b")};
    const struct trash trash = store_trash(bare.b->store);
    struct trash_item *items;
    struct buf response = {0};
    struct jw w = jw_to(&response);
    struct refusal no;
    size_t n;
    prepare();
    for (int i = 0; i < 3; i++) {
        send_to("a", "a");
        send_to("b", "b");
    }
    for (int i = 0; i < 2; i++)
        offset_commit(bare.b->offsets, STR_LIT("G"), queues[i], 0, i + 1);
    assert_true(topics_remove(bare.b, &bare_caller, &STR_LIT("T"), 1, &no));
    assert_int_equal(offset_query(bare.b->offsets, STR_LIT("G"), queues[0], 0), -1);
    assert_int_equal(trash_list(&trash, &items, &n), 0);
    assert_true(trash_restore_topic(bare.b, &bare_caller, str_from(items[0].id), STR_NULL, &w, &no));
    for (int i = 0; i < 2; i++)
        assert_int_equal(offset_query(bare.b->offsets, STR_LIT("G"), queues[i], 0), i + 1);
    free(items);
    buf_free(&response);
}

/* ---- copies on a full disk ---- */

static void tend_copies(void)
{
    bare.b->retained->keeper.tend(bare.b->retained, true);
}

/* Deletes the log file with the messages so far, as a full disk does. */
static void delete_early(unsigned keep)
{
    static char body[300000];
    struct store *s = bare.b->store;
    int64_t from = clog_min(s->log), to = from + clog_segment_size(s->log);
    memset(body, 'x', sizeof body - 1);
    while (store_log_end(s) <= to)
        bare_put(bare_topic("rmq_sys_filler"), body, "");
    assert_true(store_checkpoint(s, PATIENCE_MS));
    tend_copies();
    assert_int_equal(bare.b->retained->keeper.keep(bare.b->retained, from, to, keep), 0);
    assert_true(clog_remove_first(s->log) > 0);
    queues_truncate_front(s, to);
    tend_copies();
}

static struct popper read_from_start(const char *lite_topic, const char *bodies)
{
    struct refusal no;
    assert_true(subscribe_as("one", "G", LITE_ADD, lite_topic, LITE_FROM_MIN, &no));
    struct popper p = pop_for("one", PATIENCE_MS * 10, PATIENCE_MS);
    assert_string_equal(p.bodies, bodies);
    return p;
}

static void a_subscriber_gets_messages_that_have_left_memory(void **state)
{
    prepare();
    subscribe("one", LITE_ADD, "a");
    send_to("a", "a0");
    send_to("a", "a1");
    bare.b->store->conf.accessMessageInMemoryMaxRatio = 0;
    const struct popper p = pop_for("one", PATIENCE_MS * 10, PATIENCE_MS);
    assert_string_equal(p.bodies, "a0 a1 ");
}

static void evict_read_copies(void)
{
    const struct store_keeper *k = &bare.b->retained->keeper;
    tend_copies();
    assert_int_equal(k->update_offsets(k->arg), OFFSETS_KNOWN);
    (void)k->evict(k->arg, KEEP_EARLY);
}

static void unread_messages_outlive_an_early_deletion(void **state)
{
    struct sender elsewhere = sender("a1", "__LITE_TOPIC\1a");
    prepare();
    send_to("a", "a0");
    send_to("b", "b0");
    elsewhere.args.queue.id = 1;
    bare_expect_sent(&elsewhere);
    send_to("a", "a2");
    delete_early(KEEP_EARLY);
    bare_close();
    bare_open();
    struct popper p = read_from_start("a", "a0 a1 a2 ");
    for (int i = 0; i < 3; i++)
        expect_acked(&p, "a", i);
    evict_read_copies();
    p = read_from_start("b", "b0 ");
    evict_read_copies();
    assert_true(retained_bytes(bare.b->retained) > 0);
    expect_acked(&p, "b", 0);
    evict_read_copies();
    assert_int_equal(retained_bytes(bare.b->retained), 0);
    assert_int_equal(discarded(bare.b, DISCARD_FORCED, DISCARD_PLAIN), 0);
}

static void the_safe_mode_copies_lite_topics(void **state)
{
    bare_stop();
    bare_start((const char *const[]){"enableLmq", "true", "enableMultiDispatch", "true", "cleanFileForciblyEnable",
                                     "false", NULL});
    prepare();
    send_to("a", "a0");
    offset_commit(bare.b->offsets, STR_LIT("Other"), STR_LIT("%LMQ%$T$a"), 0, 1);
    delete_early(KEEP_TRASH | KEEP_ALL);
    read_from_start("a", "a0 ");
}

static void copies_of_an_expired_lite_topic_stay_deleted(void **state)
{
    start_with_expiry();
    bare_put(bare_topic("Unread"), "keeps the part", "");
    bare_put(bare_topic("Unread"), "from being rewritten", "");
    bare_put(bare_topic("Unread"), "without the lite topic", "");
    delete_early(KEEP_EARLY);
    passed += 30 * 60000;
    assert_true(survives_expiry());
    passed += 31 * 60000;
    assert_false(survives_expiry());
    delete_early(KEEP_EARLY);
    bare_close();
    bare_open();
    assert_null(store_queue(bare.b->store, STR_LIT("%LMQ%$T$a"), MSG_LMQ_QUEUE_ID, false));
    passed += 1000;
    send_to("a", "new");
    delete_early(KEEP_EARLY);
    read_from_start("a", "new ");
}

static void copies_come_back_with_their_parent(void **state)
{
    const struct trash trash = store_trash(bare.b->store);
    struct trash_item *items;
    struct buf response = {0};
    struct jw w = jw_to(&response);
    struct refusal no;
    size_t n;
    prepare();
    send_to("a", "a0");
    delete_early(KEEP_EARLY);
    assert_true(topics_remove(bare.b, &bare_caller, &STR_LIT("T"), 1, &no));
    tend_copies();
    retained_rebuilt(bare.b->retained);
    assert_null(store_queue(bare.b->store, STR_LIT("%LMQ%$T$a"), MSG_LMQ_QUEUE_ID, false));
    assert_int_equal(trash_list(&trash, &items, &n), 0);
    assert_true(trash_restore_topic(bare.b, &bare_caller, str_from(items[0].id), STR_NULL, &w, &no));
    read_from_start("a", "a0 ");
    free(items);
    buf_free(&response);
}

static void bad_requests_are_refused(void **state)
{
    struct popper many = popper("one", 1, 0), late = many, topic = many, group = many, plain = many;
    prepare();
    make_topic("Plain", "NORMAL");
    many.args.max_count = 33;
    expect_refused(&many, REFUSED_INVALID_PARAMETER, "num is greater than 32");
    late.args.born_time = clock_wall_ms() - 10000;
    expect_refused(&late, REFUSED_POLLING_TIMEOUT, "timeout too much");
    topic.args.topic = STR_LIT("Nowhere");
    expect_refused(&topic, REFUSED_TOPIC_NOT_EXIST, "Nowhere");
    plain.args.topic = STR_LIT("Plain");
    expect_refused(&plain, REFUSED_INVALID_PARAMETER, "message type not match");
    group.args.group = STR_LIT("Other");
    expect_refused(&group, REFUSED_INVALID_PARAMETER, "bind topic not match");

    subscribe("one", LITE_ADD, "a");
    send_to("a", "a0");
    struct popper p = pop_for("one", PATIENCE_MS, 0);
    struct acker behind = acker(&p, "a", 5), queue = acker(&p, "a", 0);
    on_loop(ack, &behind);
    assert_false(behind.started);
    assert_int_equal(behind.no.code, REFUSED_NO_MESSAGE);
    queue.m.revive_queue = 0;
    on_loop(ack, &queue);
    assert_false(queue.started);
    assert_int_equal(queue.no.code, REFUSED_INVALID_PARAMETER);
}

static void a_broker_may_have_none(void **state)
{
    const struct popper none = {0};
    struct acker a = acker(&none, "a", 0);
    bare_stop();
    bare_start(NULL);
    on_loop(ack, &a);
    assert_false(a.started);
    assert_int_equal(a.no.code, REFUSED_SYSTEM_ERROR);
}

static void the_next_master_takes_over_subscriptions_and_messages_in_flight(void **state)
{
    struct refusal no;
    prepare();
    make_group("all", "lite.sub.wildcard", "true");
    assert_true(subscribe_as("three", "all", LITE_SET, "", LITE_GO_ON, &no));
    subscribe("one", LITE_ADD, "a");
    subscribe("two", LITE_ADD, "a");
    send_to("a", "a0");
    pop_for("one", 1000, 0);
    passed += 1001;
    struct popper p = pop_for("one", PATIENCE_MS, PATIENCE_MS);
    assert_int_equal(p.consumed, 1);
    send_to("a", "a1");
    bare_hand_over();
    expect("two", "");
    passed += PATIENCE_MS + 1000; /* less than a subscription lasts */
    p = pop_for("two", PATIENCE_MS * 10, PATIENCE_MS);
    assert_string_equal(p.bodies, "a0 a1 ");
    assert_int_equal(p.consumed, 2);
    bare_hand_over();
    expect_acked(&p, "a", 1);
    expect_acked(&p, "a", 0);
    send_to("a", "a2");
    expect("one", "a2 ");
    send_to("new", "n0");
    p = popper("three", PATIENCE_MS, PATIENCE_MS);
    p.args.group = STR_LIT("all");
    on_loop(start, &p);
    TURN_UNTIL(p.done);
    assert_non_null(strstr(p.bodies, "n0 "));
}

static void a_clock_that_was_set_back_prolongs_no_lease(void **state)
{
    enum { HOUR_MS = 3600000 };
    struct buf page = {0};
    struct refusal no;
    struct err err;
    int64_t next;
    prepare();
    subscribe("one", LITE_ADD, "a");
    send_to("a", "a0");
    pop_for("one", PATIENCE_MS, 0);
    bare_hand_over();
    bare_step_down();
    ahead -= HOUR_MS; /* only the clock of the former master */
    assert_true(leases_read(bare.b, &bare_caller, 0, &page, &next, &no));
    ahead += HOUR_MS;
    assert_int_equal(leases_take(bare.b, buf_str(&page), true, &err), 0);
    leases_complete(bare.b);
    buf_free(&page);
    bare_lead();
    passed += PATIENCE_MS + 1000;
    assert_string_equal(pop_for("one", PATIENCE_MS, 3000).bodies, "a0 ");
}

static void a_master_that_returns_forgets_what_was_acknowledged_elsewhere(void **state)
{
    prepare();
    subscribe("one", LITE_ADD, "a");
    send_to("a", "a0");
    expect("one", "a0 ");
    bare_step_down();
    offset_copy(bare.b->offsets, STR_LIT("G"), STR_LIT("%LMQ%$T$a"), 0, 1);
    bare_lead();
    send_to("a", "a1");
    expect("one", "a1 ");
}

static void a_grant_for_a_closed_connection_is_taken_back(void **state)
{
    prepare();
    subscribe("one", LITE_ADD, "a");
    send_to("a", "a0");
    offset_commit(bare.b->offsets, STR_LIT("G"), STR_LIT("%LMQ%$T$a"), 0, 0);
    struct popper p = popper("one", PATIENCE_MS * 10, 0);
    p.gone = true;
    on_loop(start, &p);
    TURN_UNTIL(p.done);
    p = pop_for("one", PATIENCE_MS * 10, 0);
    assert_true(p.count == 1 && p.consumed == 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, bare_teardown)

/* ---- metrics ---- */

static const struct lag_report *measure_lag(void)
{
    const struct lag_report *r = lags_take(bare.b, true, clock_mono_ns(), NULL);
    assert_int_equal(r->n, 1);
    assert_true(str_eqz(r->all->group, "G") && str_eqz(r->all->topic, "T"));
    return r;
}

static void the_lag_is_that_of_the_parent(void **state)
{
    prepare();
    subscribe("one", LITE_ADD, "a b c");
    send_to("b", "b0");
    send_to("a", "a0");
    send_to("c", "c0");
    struct popper p = pop_for("one", PATIENCE_MS * 10, 0);
    expect_acked(&p, "c", 0);
    send_to("a", "a1");
    const struct lag_report *r = measure_lag();
    assert_int_equal(r->all->total.messages, 3);
    assert_int_equal(r->all->total.in_flight, 2);
    assert_int_equal(r->all->total.ready, 1);
    assert_int_equal(r->all->late_count, 0);
    lags_release(r);
    /* Those that wait longest have a name. */
    ahead += 61000;
    r = measure_lag();
    assert_in_range(r->all->behind_ms, 61000, 61000 + PATIENCE_MS);
    assert_int_equal(r->all->late_count, 2);
    assert_true(str_eqz(r->all->late[0].name, "b") && str_eqz(r->all->late[1].name, "a"));
    assert_int_equal(r->all->late[1].behind, 2);
    assert_in_range(r->all->late[1].behind_ms, 61000, r->all->late[0].behind_ms);
    lags_release(r);
    bare.conf.liteLagLatencyTopK = 1;
    r = measure_lag();
    assert_int_equal(r->all->late_count, 1);
    assert_true(str_eqz(r->all->late[0].name, "b"));
    lags_release(r);
    bare.conf.liteLagLatencyTopK = 0;
    r = measure_lag();
    assert_int_equal(r->all->late_count, 0);
    assert_int_equal(r->all->total.messages, 3);
    lags_release(r);
}

static void a_notification_takes_nothing(void **state)
{
    prepare();
    subscribe("one", LITE_ADD, "a");
    struct popper p = popper("one", 0, 0), waits = popper("one", 0, PATIENCE_MS * 10);
    on_loop(start_notice, &p);
    assert_int_equal(p.done, 1);
    assert_int_equal(p.refused, REFUSED_POLLING_TIMEOUT);
    on_loop(start_notice, &waits);
    assert_int_equal(waits.done, 0);
    send_to("a", "a0");
    TURN_UNTIL(waits.done);
    assert_int_equal(waits.refused, REFUSED_NOT);
    assert_int_equal(waits.count, 0);
    expect("one", "a0 ");
}

/* ---- memory ---- */

static bool has_queue(const char *name)
{
    bool found = cq_find(bare.b->store->queues, str_from(name), MSG_LMQ_QUEUE_ID) != NULL;
    grace_leave();
    return found;
}

static void expect_freed(const char *name)
{
    TURN_UNTIL(!has_queue(name));
    assert_false(has_queue(name));
}

static void start_freeing_soon(void)
{
    bare_stop();
    bare_start((const char *const[]){"enableLmq", "true", "enableMultiDispatch", "true", "liteTtlCheckInterval", "1",
                                     "sharedQueuesFrom", "0", "flushIntervalConsumeQueue", "5", NULL});
    prepare();
}

static void nothing_stays_of_expired_and_deleted_lite_topics(void **state)
{
    struct refusal no;
    start_freeing_soon();
    subscribe("one", LITE_ADD, "a");
    send_to("a", "a0");
    send_to("a", "a1");
    struct popper p = pop_for("one", 60000, 0);
    expect_acked(&p, "a", 0);
    passed += 61 * 60000;
    assert_false(survives_expiry());
    expect_freed("%LMQ%$T$a");
    subscribe("one", LITE_ADD, "a");
    send_to("a", "new");
    send_to("b", "b0");
    expect("one", "new ");
    assert_true(topics_remove(bare.b, &bare_caller, &STR_LIT("%LMQ%$T$b"), 1, &no));
    expect_freed("%LMQ%$T$b");
    assert_true(topics_remove(bare.b, &bare_caller, &STR_LIT("T"), 1, &no));
    expect_freed("%LMQ%$T$a");
    assert_int_equal(bare.b->topics->lmqs.count, 0);
    assert_false(offset_exists(bare.b->offsets, STR_LIT("G"), STR_LIT("%LMQ%$T$a")));
}

static void an_empty_queue_stays_as_long_as_it_has_subscribers(void **state)
{
    struct popper p = popper("one", 60000, PATIENCE_MS * 10);
    start_freeing_soon();
    subscribe("one", LITE_ADD, "a b");
    on_loop(start, &p);
    subscribe("one", LITE_REMOVE, "b");
    expect_freed("%LMQ%$T$b");
    send_to("a", "a0");
    TURN_UNTIL(p.done);
    assert_string_equal(p.bodies, "a0 ");
}

static void a_report_of_lags_outlasts_the_deletion(void **state)
{
    struct refusal no;
    start_freeing_soon();
    subscribe("one", LITE_ADD, "a");
    send_to("a", "a0");
    expect("one", "a0 ");
    passed += 61000;
    const struct lag_report *r = measure_lag();
    const struct str name = cq_topic(store_queue(bare.b->store, STR_LIT("%LMQ%$T$a"), MSG_LMQ_QUEUE_ID, false));
    assert_int_equal(r->all->late_count, 1);
    assert_ptr_not_equal(r->all->late[0].name.ptr, name.ptr + name.len - 1);
    assert_true(topics_remove(bare.b, &bare_caller, &STR_LIT("T"), 1, &no));
    expect_freed("%LMQ%$T$a");
    assert_true(str_eqz(r->all->late[0].name, "a"));
    lags_release(r);
}

static void a_read_from_the_disk_outlasts_the_deletion(void **state)
{
    struct popper p = popper("one", 60000, 0);
    struct refusal no;
    start_freeing_soon();
    send_to("a", "a0");
    send_to("b", "b0");
    bare_close();
    bare_open();
    subscribe("one", LITE_ADD, "a");
    workers_stop(bare.b->cold);
    on_loop(start, &p);
    assert_int_equal(p.done, 0);
    assert_true(topics_remove(bare.b, &bare_caller, &STR_LIT("T"), 1, &no));
    expect_freed("%LMQ%$T$b");
    assert_true(has_queue("%LMQ%$T$a"));
    assert_true(workers_step(bare.b->cold));
    TURN_UNTIL(p.done);
    assert_true(p.done && p.count == 0);
    expect_freed("%LMQ%$T$a");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_client_gets_what_it_subscribes_to),
        TEST(a_new_group_has_no_acknowledgements_of_the_deleted_one),
        TEST(a_pop_waits_for_news),
        TEST(nothing_stays_of_expired_and_deleted_lite_topics),
        TEST(an_empty_queue_stays_as_long_as_it_has_subscribers),
        TEST(a_report_of_lags_outlasts_the_deletion),
        TEST(a_read_from_the_disk_outlasts_the_deletion),
        TEST(the_next_master_takes_over_subscriptions_and_messages_in_flight),
        TEST(a_clock_that_was_set_back_prolongs_no_lease),
        TEST(a_master_that_returns_forgets_what_was_acknowledged_elsewhere),
        TEST(what_is_not_acknowledged_comes_back_in_order),
        TEST(clients_share_a_lite_topic_or_exclude_each_other),
        TEST(a_group_may_want_everything),
        TEST(a_subscription_can_begin_elsewhere),
        TEST(there_is_a_limit),
        TEST(one_request_can_have_many_lite_topics),
        TEST(lite_topics_and_subscriptions_go_in_time),
        TEST(a_jump_of_the_clock_expires_nothing),
        TEST(only_the_unreadable_lite_topic_waits),
        TEST(an_unreadable_time_expires_nothing),
        TEST(the_parent_takes_its_lite_topics_along),
        TEST(a_parent_without_its_configuration_takes_them_along_too),
        TEST(a_late_ack_skips_nothing_of_a_new_lite_topic),
        TEST(expired_messages_are_passed_through_the_journal),
        TEST(the_lag_is_that_of_the_parent),
        cmocka_unit_test(a_pop_takes_no_more_than_an_answer_can_hold),
        TEST(a_long_poll_may_wait_for_several_first_offsets),
        TEST(lite_topics_that_wait_for_replicas_hold_up_no_other),
        cmocka_unit_test(the_end_of_the_broker_refuses_what_waits),
        TEST(a_notification_takes_nothing),
        TEST(a_master_that_resigns_ends_the_pops_that_wait),
        TEST(a_message_given_back_comes_in_time_when_the_next_is_acknowledged),
        TEST(a_reset_wakes_the_client_and_ends_the_flight),
        TEST(a_grant_for_a_closed_connection_is_taken_back),
        TEST(a_name_with_an_at_sign_keeps_its_offset),
        TEST(nothing_is_stored_that_nobody_can_subscribe_to),
        TEST(a_slave_that_acts_serves_lite_topics),
        TEST(offsets_come_back_from_the_trash),
        TEST(unread_messages_outlive_an_early_deletion),
        TEST(a_subscriber_gets_messages_that_have_left_memory),
        TEST(the_safe_mode_copies_lite_topics),
        TEST(copies_of_an_expired_lite_topic_stay_deleted),
        TEST(copies_come_back_with_their_parent),
        TEST(bad_requests_are_refused),
        TEST(a_broker_may_have_none),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
