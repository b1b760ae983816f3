/* Messages that are renewed: which handle is valid, and what becomes of them when brokers or consumers fail. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "broker/broker_conf.h"
#include "broker/group/subscription_group.h"
#include "os/clock.h"
#include "serve/backend/backend_int.h"
#include "serve/grpc/clients/clients.h"
#include "serve/grpc/consume/renewal.h"

#define CLIENT STR_LIT("client")

enum { SECOND = 1000, MINUTE = 60 * SECOND };

/* The clock of this process, which only the test moves. */
static int64_t now = 1000000;

int64_t clock_wall_ms(void)
{
    return now;
}

int64_t clock_mono_ms(void)
{
    return now;
}

int64_t clock_mono_ns(void)
{
    return now * 1000000;
}

/* ---- a broker that changes invisible times ---- */

static struct {
    struct net_pool pool;
    struct backend backend;
    struct grpc_face face;
    bool is_down;
    int changes;
    int64_t invisible_ms; /* of the last change */
    bool suspend;
} t;

bool backend_change_invisible(struct backend *be, struct net_loop *loop, const struct caller *c,
                              const struct popped_message *m, int64_t invisible_ms, bool suspend, struct pop_ack_op *op,
                              struct refusal *no)
{
    if (t.is_down)
        return refuse(no, REFUSED_SYSTEM_ERROR, "the broker does not answer");
    t.changes++;
    t.invisible_ms = invisible_ms;
    t.suspend = suspend;
    op->done(NULL, op,
             &(struct pop_ack_result){.pop_time = now, .invisible_ms = invisible_ms, .revive_queue = m->revive_queue});
    return true;
}

/* With the function above, these take the place of serve/backend/ack.c. */
bool backend_ack(struct backend *be, struct net_loop *loop, const struct caller *c, const struct popped_message *m,
                 struct pop_ack_op *op, struct refusal *no)
{
    return refuse(no, REFUSED_SYSTEM_ERROR, "not in this test");
}

bool backend_send_back(struct backend *be, const struct caller *c, struct str broker_name,
                       const struct send_back_args *a, struct refusal *no)
{
    return refuse(no, REFUSED_SYSTEM_ERROR, "not in this test");
}

void __wrap_backend_client_gone(struct backend *be, struct net_ref stream);
void __wrap_backend_client_gone(struct backend *be, struct net_ref stream)
{
}

void __wrap_backend_find_consumer(struct backend *be, struct str broker, struct str group, struct str client_id);
void __wrap_backend_find_consumer(struct backend *be, struct str broker, struct str group, struct str client_id)
{
    renewal_master_hears(&t.face, client_id);
}

static void pass(int64_t ms)
{
    for (; ms > 0; ms -= SECOND) {
        now += SECOND;
        net_loop_round(t.pool.loops[0], false);
    }
}

/* The streams of the client's connections: 1, 2 and so on. */
static struct net_ref stream_of(uint32_t generation)
{
    return (struct net_ref){.loop = t.pool.loops[0], .generation = generation};
}

static void sign_on(uint32_t generation)
{
    const struct pb_settings settings = {.client_type = {true, PB_PUSH_CONSUMER}};
    struct client_break at;
    if (clients_come_back(t.face.clients, CLIENT, stream_of(generation), &at))
        renewal_client_away(t.face.renewal, CLIENT, &at);
    assert_true(clients_put(t.face.clients, CLIENT, STR_NULL, stream_of(generation), NULL, &settings, true));
}

/* Its connection ends, seconds after it has asked for messages last. silent: the server notices that later. */
static void leave_so(uint32_t generation, bool silent)
{
    struct arena a = {0};
    struct client_break at;
    struct str id = clients_leave(t.face.clients, stream_of(generation), &a, &at);
    assert_true(str_eq(id, CLIENT));
    at.silent = silent;
    renewal_client_away(t.face.renewal, id, &at);
    arena_free(&a);
}

static void leave(uint32_t generation)
{
    leave_so(generation, false);
}

static int setup(void **state)
{
    struct err err;
    memset(&t, 0, sizeof t);
    assert_int_equal(net_pool_init(&t.pool, 1, &err), 0);
    t.backend = (struct backend){.pool = &t.pool, .groups = group_manager_new(NULL, NULL)};
    t.backend.producers = proxy_producers_new(&t.backend);
    t.face.backend = &t.backend;
    t.face.clients = clients_new();
    t.face.renewal = renewal_new(&t.face);
    renewal_start(t.face.renewal);
    sign_on(1);
    return 0;
}

static int teardown(void **state)
{
    renewal_free(t.face.renewal);
    clients_free(t.face.clients);
    proxy_producers_free(t.backend.producers);
    group_manager_free(t.backend.groups);
    net_pool_free(&t.pool);
    return 0;
}

/* ---- a consumer ---- */

static struct receipt handle(const char *broker)
{
    return (struct receipt){.topic = STR_LIT("T"),
                            .group = STR_LIT("G"),
                            .pop = {.pop_time = now, .invisible_ms = MINUTE, .broker_name = str_from(broker)},
                            .given_time = now};
}

static void give(const struct receipt *m, int32_t attempt)
{
    renewal_add(t.face.renewal, CLIENT, stream_of(1), attempt, m);
}

/* The time of the pop that the server acknowledges when a client gives it this handle. */
static int64_t taken(struct receipt m)
{
    renewal_take(t.face.renewal, true, &m);
    return m.pop.pop_time;
}

static bool is_expired(struct receipt m)
{
    renewal_take(t.face.renewal, true, &m);
    return receipt_expired(&m);
}

/* Behind a proxy messages of two brokers have the same place in queues of the same number. */
static void messages_of_two_brokers(void **state)
{
    const struct receipt a = handle("a"), b = handle("b");
    give(&a, 1);
    pass(10 * SECOND);
    give(&b, 1);
    pass(35 * SECOND);
    assert_int_equal(t.changes, 1);
    assert_true(taken(a) > a.given_time);
    assert_int_equal(taken(b), b.given_time);
}

/* apache/rocketmq #11174: the second attempt came with a handle that was no longer valid. */
static void acknowledged_again_after_a_failure(void **state)
{
    const struct receipt m = handle("a");
    give(&m, 1);
    pass(50 * SECOND);
    int64_t renewed = taken(m);
    assert_true(renewed > m.given_time);
    assert_int_equal(taken(m), renewed);
    renewal_done(t.face.renewal, &m);
    assert_int_equal(taken(m), m.given_time);
}

static void a_broker_that_restarts_is_asked_again(void **state)
{
    const struct receipt m = handle("a");
    give(&m, 1);
    pass(35 * SECOND);
    t.is_down = true;
    pass(15 * SECOND);
    assert_int_equal(t.changes, 0);
    t.is_down = false;
    pass(20 * SECOND);
    assert_int_equal(t.changes, 1);
    assert_false(is_expired(m));
}

static void a_consumer_that_comes_back_keeps_its_messages(void **state)
{
    const struct receipt m = handle("a");
    give(&m, 1);
    pass(10 * SECOND);
    leave(1);
    pass(8 * SECOND);
    sign_on(2);
    pass(10 * MINUTE);
    assert_true(t.changes > 1);
    assert_true(t.invisible_ms > MINUTE);
    assert_false(is_expired(m));
}

/* Some SDKs open their telemetry stream again only minutes later. */
static void a_consumer_that_is_heard_of_keeps_them_too(void **state)
{
    const struct receipt m = handle("a");
    give(&m, 1);
    pass(10 * SECOND);
    leave(1);
    for (int i = 0; i < 30; i++) {
        pass(10 * SECOND);
        clients_heard(t.face.clients, CLIENT);
    }
    assert_false(is_expired(m));
    assert_int_not_equal(t.invisible_ms, SECOND);
    teardown(state);
    setup(state);
    const struct receipt other = handle("a");
    give(&other, 1);
    pass(10 * SECOND);
    leave(1);
    clients_heard(t.face.clients, CLIENT);
    pass(40 * SECOND); /* silent for longer than its heartbeats are apart */
    assert_int_equal(t.invisible_ms, SECOND);
}

/* The client goes on at another broker behind the same load balancer, and the master hears of it. */
static void move_and_work(int64_t ms)
{
    static struct broker_conf conf = {.grpcBehindBalancer = true};
    t.backend.broker = (struct broker *)&conf; /* only compared with NULL */
    t.backend.conf = &conf;
    leave(1);
    pass(ms);
}

/* The other server refuses its result, so a failed job would wait for the end of the renewals. */
static void a_plain_message_of_a_consumer_that_has_moved_is_renewed_a_last_time(void **state)
{
    for (int64_t job_ms = 50 * SECOND; job_ms < 60 * MINUTE; job_ms *= 8) {
        const struct receipt m = handle("a");
        give(&m, 1);
        pass(job_ms);
        move_and_work(50 * SECOND);
        int changes = t.changes;
        assert_int_equal(t.invisible_ms, 3 * MINUTE);
        pass(10 * MINUTE);
        assert_int_equal(t.changes, changes);
        teardown(state);
        setup(state);
    }
}

static void an_ordered_message_of_a_consumer_that_has_moved_is_renewed(void **state)
{
    struct receipt m = handle("a");
    m.pop.revive_queue = POP_ORDER_QUEUE;
    give(&m, 1);
    pass(50 * SECOND);
    move_and_work(12 * MINUTE);
    assert_int_equal(t.invisible_ms, 10 * MINUTE);
}

/* The delay grows with the attempts, and the delivery counts as one. Whoever comes back too late has lost the message. */
static void a_consumer_that_is_gone_loses_them(void **state)
{
    const struct receipt m = handle("a");
    give(&m, 3);
    pass(10 * SECOND);
    leave(1);
    pass(15 * SECOND);
    assert_int_equal(t.changes, 1);
    assert_int_equal(t.invisible_ms, 10 * SECOND);
    assert_false(t.suspend);
    pass(12 * SECOND);
    assert_true(is_expired(m));
}

/* Nobody knows whether the answer with the message has arrived: it must not be hidden for hours. */
static void a_message_sent_just_before_a_break_is_not_renewed(void **state)
{
    const struct receipt m = handle("a");
    give(&m, 1);
    pass(2 * SECOND);
    leave(1);
    pass(2 * SECOND);
    sign_on(2);
    pass(50 * SECOND);
    assert_int_equal(t.changes, 0);
    assert_false(is_expired(m));
    pass(10 * SECOND);
    assert_true(is_expired(m));
}

/* The network is gone without a word, and the client calls over another connection before the server notices. */
static void a_message_sent_over_a_dead_connection_is_not_renewed(void **state)
{
    for (int has_telemetry = 0; has_telemetry < 2; has_telemetry++) {
        teardown(state);
        setup(state);
        const struct receipt earlier = handle("a"), lost = handle("b"), later = handle("c");
        give(&earlier, 1);
        pass(SECOND);
        clients_ask(t.face.clients, CLIENT, stream_of(1));
        give(&lost, 1);
        pass(5 * SECOND);
        if (has_telemetry)
            sign_on(2);
        clients_ask(t.face.clients, CLIENT, stream_of(2));
        renewal_add(t.face.renewal, CLIENT, stream_of(2), 1, &later);
        pass(SECOND);
        clients_ask(t.face.clients, CLIENT, stream_of(2));
        pass(9 * SECOND);
        if (!has_telemetry)
            leave_so(1, true);
        for (int i = 0; i < 60; i++) {
            pass(SECOND);
            clients_heard(t.face.clients, CLIENT);
        }
        assert_false(is_expired(earlier));
        assert_true(is_expired(lost));
        assert_false(is_expired(later));
    }
}

static void a_consumer_has_three_hours(void **state)
{
    const struct receipt m = handle("a");
    give(&m, 1);
    pass(3 * 60 * MINUTE - MINUTE);
    assert_false(is_expired(m));
    teardown(state);
    setup(state);
    const struct receipt other = handle("a");
    give(&other, 1);
    pass(4 * 60 * MINUTE + MINUTE);
    assert_int_equal(t.invisible_ms, SECOND);
    assert_false(t.suspend);
}

/* Also at a server that has not delivered the message. */
static void acknowledgements_renew_for_three_hours(void **state)
{
    struct receipt m = handle("a");
    m.renew_ms = MINUTE;
    pass(3 * 60 * MINUTE - SECOND);
    renewal_take(t.face.renewal, true, &m);
    assert_int_equal(m.renew_ms, MINUTE);
    pass(SECOND);
    renewal_take(t.face.renewal, true, &m);
    assert_int_equal(m.renew_ms, 0);
}

static void a_client_without_telemetry_has_a_minute(void **state)
{
    const struct receipt m = handle("a");
    renewal_add(t.face.renewal, STR_LIT("another"), stream_of(1), 1, &m);
    pass(2 * MINUTE);
    assert_int_equal(t.changes, 0);
    assert_true(is_expired(m));
}

/* A renewal would change the handle of a plain message, and the next server would not know the new one. */
static void a_server_that_stops_renews_only_ordered_messages(void **state)
{
    struct receipt plain = handle("a"), ordered = handle("b");
    ordered.pop.revive_queue = POP_ORDER_QUEUE;
    assert_int_equal(renewal_longest_ms(&t.face), 0);
    give(&plain, 1);
    give(&ordered, 1);
    pass(2 * SECOND);
    assert_int_equal(renewal_longest_ms(&t.face), 2 * SECOND);
    renewal_stop(t.face.renewal);
    net_loop_round(t.pool.loops[0], false);
    assert_int_equal(t.changes, 1);
    assert_int_equal(t.invisible_ms, 3 * MINUTE);
    assert_int_equal(taken(plain), plain.pop.pop_time);
}

#define TEST(fn) cmocka_unit_test_setup_teardown(fn, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(messages_of_two_brokers),
        TEST(acknowledged_again_after_a_failure),
        TEST(a_broker_that_restarts_is_asked_again),
        TEST(a_consumer_that_comes_back_keeps_its_messages),
        TEST(a_consumer_that_is_heard_of_keeps_them_too),
        TEST(a_plain_message_of_a_consumer_that_has_moved_is_renewed_a_last_time),
        TEST(an_ordered_message_of_a_consumer_that_has_moved_is_renewed),
        TEST(a_consumer_that_is_gone_loses_them),
        TEST(a_message_sent_just_before_a_break_is_not_renewed),
        TEST(a_message_sent_over_a_dead_connection_is_not_renewed),
        TEST(a_consumer_has_three_hours),
        TEST(acknowledgements_renew_for_three_hours),
        TEST(a_client_without_telemetry_has_a_minute),
        TEST(a_server_that_stops_renews_only_ordered_messages),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
