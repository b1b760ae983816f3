/* Consumers far behind beside new messages: they are held back, get everything in its order all the same, and may go.
 */
#include "broker/loop/broker_loop.h"

#include "broker/loop/overload.h"
#include "broker/loop/put.h"
#include "broker/topic/topic_manager.h"
#include <stdatomic.h>
#include <stdlib.h>

#include "unit/broker/one_broker.h"

enum { BACKLOG = 5000, GOERS = 8 }; /* far behind is more than 4096 */

/* New messages and other consumers far behind, which use up the turns of a loop. */
static struct others {
    struct net_task begin;
    struct net_timer timer;
    atomic_bool are_gone;
} others[NET_MAX_LOOPS];
static atomic_bool over;

static void start(const char *share)
{
    start_broker((const char *const[]){"catchUpShare", share, NULL});
    make_topic(c, "Old", "1");
    struct topic *t = topic_find(f.b->topics, STR_LIT("Old"));
    for (int i = 0; i < BACKLOG; i++) {
        char body[120];
        struct put_result r;
        snprintf(body, sizeof body, "%0100d", i);
        struct msg m = {.body = str_from(body), .born_host.addr_len = 4, .store_host.addr_len = 4};
        assert_int_equal(broker_put(f.b, t, &m, &r), PUT_OK);
    }
}

static void use_turn(struct net_loop *loop, struct net_timer *t)
{
    struct broker_loop *bl = f.b->loops[net_loop_id(loop)];
    catch_up_new(bl);
    catch_up_spent(bl, 1000000, 1 << 30);
    if (atomic_load(&over))
        atomic_store(&LIST_ENTRY(t, struct others, timer)->are_gone, true);
    else
        net_timer_set(loop, t, 1);
}

static void begin(struct net_loop *loop, struct net_task *t)
{
    struct others *o = LIST_ENTRY(t, struct others, begin);
    o->timer.fn = use_turn;
    use_turn(loop, &o->timer);
}

static const char *const *pull_fields(char offset[24], int64_t at)
{
    static const char *fields[] = {"consumerGroup",
                                   "g",
                                   "topic",
                                   "Old",
                                   "queueId",
                                   "0",
                                   "queueOffset",
                                   "",
                                   "maxMsgNums",
                                   "32",
                                   "sysFlag",
                                   "4",
                                   "commitOffset",
                                   "0",
                                   "suspendTimeoutMillis",
                                   "0",
                                   "subVersion",
                                   "0",
                                   "subscription",
                                   "*",
                                   NULL};
    snprintf(offset, 24, "%lld", (long long)at);
    fields[7] = offset;
    return fields;
}

static void read_backlog(void)
{
    char offset[24];
    for (int64_t at = 0; at < BACKLOG;) {
        struct msg_view v;
        assert_int_equal(client_ask(c, REQ_PULL_MESSAGE, STR_NULL, pull_fields(offset, at)), RESP_SUCCESS);
        struct str body = c->answer.body;
        assert_true(body.len > 0);
        for (; body.len; body = str_skip(body, v.size), at++) {
            char wanted[160];
            assert_int_equal(msg_decode((const uint8_t *)body.ptr, body.len, &v), MSG_OK);
            snprintf(wanted, sizeof wanted, "%0100d", (int)at);
            assert_true(str_eqz(v.m.body, wanted));
        }
    }
}

static int64_t waits(void)
{
    int64_t sum = 0;
    for (unsigned i = 0; i < f.pool.count; i++)
        sum += atomic_load(&f.b->loops[i]->catch_up.waits);
    return sum;
}

static void test_waits_beside_others(void **state)
{
    start("1");
    read_backlog();
    assert_int_equal(waits(), 0); /* nothing is new: no reason to wait */
    for (unsigned i = 0; i < f.pool.count; i++) {
        others[i].begin.fn = begin;
        net_loop_post(f.pool.loops[i], &others[i].begin);
    }
    AWAIT((read_backlog(), waits() > 0));
    /* Some go while their pulls wait. */
    for (int i = 0; i < GOERS; i++) {
        char offset[24];
        struct client *goer = client_new(&f);
        for (int k = 0; k < 20; k++)
            client_send(goer, REQ_PULL_MESSAGE, STR_NULL, pull_fields(offset, 32 * k));
        client_free(goer);
    }
    read_backlog();
    assert_true(waits() > 0);
    atomic_store(&over, true);
    for (unsigned i = 0; i < f.pool.count; i++)
        AWAIT(atomic_load(&others[i].are_gone));
    teardown(state);
}

static int pulled(const char *count)
{
    const char *const fields[] = {"consumerGroup",
                                  "g",
                                  "topic",
                                  "Old",
                                  "queueId",
                                  "0",
                                  "queueOffset",
                                  "0",
                                  "maxMsgNums",
                                  count,
                                  "sysFlag",
                                  "4",
                                  "commitOffset",
                                  "0",
                                  "suspendTimeoutMillis",
                                  "0",
                                  "subVersion",
                                  "0",
                                  "subscription",
                                  "*",
                                  NULL};
    struct msg_view v;
    int n = 0;
    assert_int_equal(client_ask(c, REQ_PULL_MESSAGE, STR_NULL, fields), RESP_SUCCESS);
    for (struct str body = c->answer.body; body.len; body = str_skip(body, v.size), n++)
        assert_int_equal(msg_decode((const uint8_t *)body.ptr, body.len, &v), MSG_OK);
    return n;
}

/* Returns how many bytes this process has written. That includes sendfile, but not send. */
static long long bytes_written(void)
{
    long long read, written;
    FILE *io = fopen("/proc/self/io", "r");
    assert_non_null(io);
    assert_int_equal(fscanf(io, "rchar: %lld wchar: %lld", &read, &written), 2);
    fclose(io);
    return written;
}

static void test_a_pull_gets_what_it_asks_for(void **state)
{
    start("10");
    assert_int_equal(pulled("1000"), 1000);
    long long before = bytes_written();
    assert_int_equal(pulled("100"), 100); /* about 20 KiB, which are not copied */
    assert_true(bytes_written() - before >= (long long)c->answer.body.len);
    assert_int_equal(pulled("0"), 32);
    f.b->store_conf->maxTransferCountOnMessageInMemory = 40;
    assert_int_equal(pulled("1000"), 40);
    teardown(state);
}

/* ---- the rules, on one loop whose clock stands still meanwhile ---- */

struct moment {
    struct net_task task;
    bool has_new, is_overloaded, waits;
    int64_t spent_ns, given;
    atomic_bool done;
};

static void nothing(struct broker_loop *bl, struct loop_waiter *w)
{
}

static void look(struct net_loop *loop, struct net_task *t)
{
    static struct loop_waiter first = {.wake = nothing}, next = {.wake = nothing};
    struct moment *m = LIST_ENTRY(t, struct moment, task);
    struct broker_loop *bl = f.b->loops[net_loop_id(loop)];
    bl->catch_up.turn_ms = 0; /* a turn begins */
    bl->catch_up.new_ms = 0;
    bl->overload->is_on = m->is_overloaded;
    bl->overload->last_us = net_loop_now_ms(loop) * 1000;
    if (m->has_new)
        catch_up_new(bl);
    m->waits = catch_up_waits(bl, &first);
    catch_up_spent(bl, m->spent_ns, m->given);
    m->waits = !m->waits && catch_up_waits(bl, &next);
    while (list_pop(&bl->catch_up.waiting))
        ;
    bl->overload->is_on = false;
    atomic_store(&m->done, true);
}

static bool waits_at(struct moment *m)
{
    m->task.fn = look;
    net_loop_post(f.pool.loops[0], &m->task);
    AWAIT(atomic_load(&m->done));
    assert_true(m->done);
    return m->waits;
}

/* Whether a pull of old messages waits in a turn that has spent so long on others. */
static bool a_pull_waits(int64_t spent_us, bool has_new, bool is_overloaded)
{
    return waits_at(&(struct moment){.has_new = has_new, .is_overloaded = is_overloaded, .spent_ns = spent_us * 1000});
}

/* A turn lasts 10 ms, and sending takes as long again as reading. */
static void test_share_of_a_turn(void **state)
{
    start("20");
    assert_false(a_pull_waits(900, true, false));
    assert_true(a_pull_waits(1100, true, false));
    assert_false(a_pull_waits(1100, false, false)); /* nothing is new: no reason to wait */
    assert_false(a_pull_waits(40, true, true));
    assert_true(a_pull_waits(60, true, true)); /* an overload leaves one percent */
    /* Messages that are sent from the file take no time to read. */
    assert_false(waits_at(&(struct moment){.has_new = true, .given = 3000000}));
    assert_true(waits_at(&(struct moment){.has_new = true, .given = 5000000}));
    teardown(state);
    start("100");
    assert_false(a_pull_waits(20000, true, true));
    teardown(state);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_waits_beside_others),
        cmocka_unit_test(test_a_pull_gets_what_it_asks_for),
        cmocka_unit_test(test_share_of_a_turn),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
