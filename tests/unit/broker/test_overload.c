/*
 * Overload on a simulated loop: messages arrive at fixed rates, each round reads all that came since the last one, and
 * taking a message costs three times as much as refusing it.
 */
#include "broker/loop/overload.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

enum {
    PATIENCE_MS = 200,
    TAKE_US = 10, /* the loop can take 100,000 messages a second */
    ROUND_US = 2, /* costs each round */
    IDLE_US = 20,
    MOST_READ = 200, /* messages of a connection in a round */
    MOST_FLOWS = 1000,
    SLOWEST_MS = 1000,
};

/* Messages of one connection. */
struct flow {
    int topic, user, conn;
    int a_second;
    int64_t read_us;                 /* when its socket was last read */
    int64_t since_us, rest_us, rest; /* as in net/limits/waited.c */
    int64_t taken, refused;
    double part;  /* of a message that is due */
    int burst;    /* messages come so many at a time; 0: one by one */
    bool many;    /* of a proxy */
    bool waits;   /* the next message comes after an answer */
    int answered; /* in this round */
    int64_t turn; /* as in net/limits/put_off.c */
    bool put_off, lags, old;
};

struct loop {
    struct overload o;
    int64_t now_us;
    struct flow flows[MOST_FLOWS];
    int n;
    int64_t waits[SLOWEST_MS]; /* messages taken, by the ms until their answer */
    int64_t idle_us;           /* since the last message */
    bool reads_late;
    int64_t turn, due_us;
    int64_t begun_us, late_left_us; /* the last round; as in net/limits/put_off.c */
    int64_t longest_us;             /* until a refusal */
};

static struct loop l;
static int refuse_us, most_waiting;

static struct flow *add(int topic, int user, int conn, int a_second)
{
    struct flow *f = &l.flows[l.n++];
    *f = (struct flow){
        .topic = topic, .user = user, .conn = conn, .a_second = a_second, .read_us = l.now_us, .since_us = l.now_us};
    return f;
}

static void begin(void)
{
    memset(&l, 0, sizeof l);
    l.now_us = 1000000000;
    refuse_us = 3;
    most_waiting = 2000;
}

static void read_flow(struct flow *f, int64_t *taken)
{
    const struct overload_sender s = {(uint64_t)f->topic, (uint64_t)f->user, (uint64_t)f->conn, f->many};
    for (int left = MOST_READ; f->part >= 1 && left > 0; f->part--, left--, f->rest--) {
        const struct overload_time t = {.now_us = l.now_us,
                                        .waited_us = l.now_us - f->since_us,
                                        .idle_us = l.idle_us,
                                        .patience_ms = PATIENCE_MS,
                                        .old = f->old};
        bool no = overload_refuses(&l.o, &s, &t, false);
        l.idle_us = 0;
        l.now_us += no ? refuse_us : TAKE_US;
        no ? f->refused++ : (f->taken++, ++*taken);
        f->answered++;
        if (no && t.waited_us > l.longest_us)
            l.longest_us = t.waited_us;
        int64_t put_off_ms = no && !f->lags ? overload_put_off_ms(&l.o) : 0;
        if (put_off_ms && !l.reads_late)
            l.due_us = l.now_us + put_off_ms * 1000;
        f->put_off |= put_off_ms > 0;
    }
}

/* What has come since the last time. */
static void receive(struct flow *f)
{
    int64_t bursts = f->burst ? (int64_t)f->a_second / f->burst : 0;
    if (bursts) {
        int64_t each_us = 1000000 / bursts, first = f->conn * 997;
        f->part += (double)((l.now_us + first) / each_us - (f->read_us + first) / each_us) * f->burst;
    } else {
        f->part += (double)(l.now_us - f->read_us) * f->a_second / 1e6;
    }
    f->read_us = l.now_us;
    if (f->part > most_waiting)
        f->part = most_waiting;
}

static void note_rest(struct flow *f)
{
    if (f->part < 1) {
        f->since_us = f->rest_us = f->read_us;
        f->rest = f->put_off;
    } else if (f->rest <= 0) {
        f->since_us = f->rest_us;
        f->rest_us = l.now_us;
        f->rest = (int64_t)f->part;
    }
}

static int64_t longest_ms(const struct flow *f)
{
    return f ? (l.begun_us - f->since_us) / 1000 : 0;
}

/* Of those that are put off. */
static struct flow *find_first(void)
{
    struct flow *first = NULL;
    for (struct flow *f = l.flows; f < l.flows + l.n; f++)
        if (f->put_off && (first == NULL || f->turn < first->turn))
            first = f;
    return first;
}

/* As net_put_off_late. */
static void read_late(int64_t last_round_us, int64_t taken[])
{
    struct flow *f = find_first();
    int64_t ms = longest_ms(f) < 90 ? longest_ms(f) : 90;
    l.late_left_us = (l.late_left_us < 0 ? l.late_left_us : 0) + (l.begun_us - last_round_us) * ms * ms / (180 * 180);
    l.reads_late = true;
    while (l.late_left_us > 0 && longest_ms(f) >= 25) {
        int64_t from = l.now_us;
        receive(f);
        f->put_off = f->lags = false;
        read_flow(f, &taken[f - l.flows]);
        f->lags = f->put_off;
        f->old = f->lags && f->part >= 1;
        f->turn = ++l.turn;
        note_rest(f);
        l.late_left_us -= l.now_us - from;
        f = find_first();
    }
    l.reads_late = false;
}

static void one_round(void)
{
    int64_t since[MOST_FLOWS], taken[MOST_FLOWS] = {0}, begun_us = l.now_us, last_round_us = l.begun_us;
    struct flow *next = NULL, *last = NULL;
    bool busy = false;
    l.begun_us = begun_us;
    for (int i = 0; i < l.n; i++)
        since[i] = l.flows[i].since_us;
    read_late(last_round_us, taken);
    for (int i = 0; i < l.n; i++) {
        struct flow *f = &l.flows[i];
        receive(f);
        if (f->put_off) {
            last = last && last->turn < f->turn ? last : f;
            next = next && next->turn > f->turn ? next : f;
            continue;
        }
        read_flow(f, &taken[i]);
        if (f->lags && f->part < 1)
            f->put_off = f->lags = false;
        if (!f->lags)
            f->turn = ++l.turn;
        f->lags |= f->put_off;
        f->old = f->lags && f->part >= 1;
        busy |= f->lags && !f->put_off;
        note_rest(f);
    }
    if (last && !busy && begun_us >= l.due_us)
        last->put_off = false, l.due_us = begun_us + 10000;
    else if (l.now_us == begun_us && next)
        next->put_off = false;
    else if (l.now_us == begun_us)
        l.idle_us += IDLE_US;
    l.now_us += l.now_us == begun_us && next == NULL ? IDLE_US : ROUND_US;
    for (int i = 0; i < l.n; i++) {
        int64_t ms = (l.now_us - since[i]) / 1000;
        l.waits[ms < SLOWEST_MS ? ms : SLOWEST_MS - 1] += taken[i];
        l.flows[i].part += l.flows[i].waits ? l.flows[i].answered : 0;
        l.flows[i].answered = 0;
    }
}

static void run_ms(int64_t ms)
{
    for (int64_t until = l.now_us + ms * 1000; l.now_us < until;)
        one_round();
}

static void forget(void)
{
    memset(l.waits, 0, sizeof l.waits);
    l.longest_us = 0;
    for (int i = 0; i < l.n; i++)
        l.flows[i].taken = l.flows[i].refused = 0;
}

static int64_t sum(bool refused)
{
    int64_t n = 0;
    for (int i = 0; i < l.n; i++)
        n += refused ? l.flows[i].refused : l.flows[i].taken;
    return n;
}

/* The longest wait of the fastest 99 %. */
static int p99_ms(void)
{
    int64_t left = sum(false) / 100;
    int ms = SLOWEST_MS - 1;
    while (ms > 0 && (left -= l.waits[ms]) > 0)
        ms--;
    return ms;
}

static void test_twice_the_load(void **state)
{
    begin();
    for (int i = 0; i < 16; i++)
        add(i % 4, 0, i, 200000 / 16);
    run_ms(1000);
    forget();
    run_ms(10000);
    print_message("taken %d/s, p99 %d ms\n", (int)(sum(false) / 10), p99_ms());
    assert_true(sum(false) >= 600000);
    assert_true(p99_ms() <= 800);
    for (int i = 0; i < l.n; i++)
        l.flows[i].a_second = 70000 / 16;
    run_ms(2000);
    forget();
    run_ms(2000);
    assert_int_equal(sum(true), 0);
    assert_false(l.o.is_on);
}

/* The disk holds the loop up for 2 s. What has come meanwhile takes it 0.6 s more. */
static void test_a_stall_is_no_overload(void **state)
{
    begin();
    most_waiting = 10000;
    for (int i = 0; i < 8; i++)
        add(i % 4, 0, i, 24000 / 8);
    run_ms(1000);
    l.now_us += 2000000;
    run_ms(4000);
    assert_true(sum(false) > 100000);
    assert_int_equal(sum(true), 0);
}

/* Four times the load, and a refusal costs nearly half of a message: there would be no time for anything else. */
static void test_more_than_can_be_refused(void **state)
{
    begin();
    refuse_us = 4;
    for (int i = 0; i < 16; i++)
        add(i % 4, 0, i, 400000 / 16);
    run_ms(3000);
    forget();
    run_ms(10000);
    print_message("taken %d/s, refused %d/s\n", (int)(sum(false) / 10), (int)(sum(true) / 10));
    assert_true(sum(false) >= 600000);
}

/* A thousand clients with little under way each, that go on when they are answered. */
static void test_nobody_waits_long_for_a_refusal(void **state)
{
    begin();
    most_waiting = 33;
    for (int i = 0; i < MOST_FLOWS; i++) {
        struct flow *f = add(0, 0, i, 0);
        f->waits = true;
        f->part = most_waiting;
    }
    run_ms(5000);
    forget();
    run_ms(10000);
    print_message("taken %d/s, p99 %d ms, refused %d/s after %d ms at most\n", (int)(sum(false) / 10), p99_ms(),
                  (int)(sum(true) / 10), (int)(l.longest_us / 1000));
    assert_true(sum(false) >= 600000);
    assert_true(p99_ms() <= 200);
    assert_in_range(l.longest_us, 1, 500000);
}

/* Producers that send without waiting for answers bring many messages at a time. */
static void test_an_overload_ends_with_bursts(void **state)
{
    begin();
    for (int i = 0; i < 12; i++)
        add(i % 4, 0, i, 200000 / 12)->burst = 250;
    run_ms(3000);
    assert_true(l.o.is_on);
    for (int i = 0; i < l.n; i++)
        l.flows[i].a_second = 60000 / 12;
    run_ms(3000);
    forget();
    run_ms(5000);
    assert_int_equal(sum(true), 0);
    assert_false(l.o.is_on);
}

/* The overload is over, but one producer is left that sends as much as TCP lets it. */
static void test_an_overload_ends_with_a_bulk_producer(void **state)
{
    begin();
    most_waiting = 5000;
    for (int i = 0; i < 16; i++)
        add(i % 4, 0, i, 200000 / 16);
    run_ms(3000);
    assert_true(l.o.is_on);
    for (int i = 0; i < l.n; i++)
        l.flows[i].a_second = i ? 100 : 300000;
    run_ms(3000);
    forget();
    run_ms(5000);
    print_message("taken %d/s, refused %d/s\n", (int)(sum(false) / 5), (int)(sum(true) / 5));
    assert_int_equal(sum(true), 0);
    assert_false(l.o.is_on);
}

static void test_bursts_are_taken(void **state)
{
    begin();
    struct flow *f = add(0, 0, 0, 30000);
    most_waiting = 10000;
    for (int i = 0; i < 20; i++) {
        f->part += 10000;
        run_ms(1000);
    }
    for (int i = 0; i < 20; i++) { /* the process stands still */
        l.now_us += 300000;
        run_ms(1000);
    }
    assert_int_equal(sum(true), 0);
}

/* The last flow is not part of the flood. */
static void assert_left_alone(const char *what)
{
    struct flow *f = &l.flows[l.n - 1];
    run_ms(1000);
    forget();
    run_ms(5000);
    print_message("%s: others %d taken, %d refused; flood %d taken, %d refused\n", what, (int)f->taken, (int)f->refused,
                  (int)(sum(false) - f->taken), (int)(sum(true) - f->refused));
    assert_true(f->taken > 0);
    assert_int_equal(f->refused, 0);
    assert_true(sum(false) >= 290000);
}

static void test_floods_leave_others_alone(void **state)
{
    begin();
    for (int i = 0; i < 250; i++)
        add(0, 0, i, 200000 / 250);
    add(1, 0, 250, 2000);
    assert_left_alone("a topic");

    begin();
    for (int i = 0; i < 200; i++)
        add(i, 0, 0, 200000 / 200);
    add(200, 0, 1, 2000);
    assert_left_alone("a connection to many topics");

    begin();
    for (int i = 0; i < 200; i++)
        add(i, 0, i, 200000 / 200);
    add(200, 1, 200, 2000);
    assert_left_alone("a user with many topics and connections");

    begin();
    add(0, 0, 0, 200000);
    add(0, 0, 1, 20000);
    assert_left_alone("a connection beside another to the same topic");
}

/* Both share a connection that was put off, and that is read again while it has old messages. */
static void test_a_small_topic_beside_a_flood(void **state)
{
    const struct overload_sender flood = {0, 0, 0, false}, small = {1, 0, 0, false};
    begin();
    for (int i = 0; i < 8; i++)
        add(0, 0, i, 200000 / 8);
    run_ms(3000);
    assert_true(l.o.is_on);
    const struct overload_time t = {.now_us = l.now_us, .waited_us = 1000, .patience_ms = PATIENCE_MS, .old = true};
    assert_true(overload_refuses(&l.o, &flood, &t, false));
    assert_false(overload_refuses(&l.o, &small, &t, false));
}

static void test_equal_senders_get_the_same(void **state)
{
    begin();
    for (int i = 0; i < 4; i++)
        add(i, i, i, i == 0 ? 110000 : 40000);
    run_ms(1000);
    forget();
    run_ms(10000);
    for (int i = 0; i < 4; i++) {
        print_message("%d a second: %d\n", l.flows[i].a_second, (int)(l.flows[i].taken / 10));
        assert_in_range(l.flows[i].taken, 150000, 350000);
    }
}

/* Ten applications send through a proxy, which has one connection, and ten have their own. */
static void test_applications_behind_a_proxy_get_the_same(void **state)
{
    int64_t behind = 0;
    begin();
    for (int i = 0; i < 20; i++)
        add(i, i, i < 10 ? 0 : i, 10000)->many = i < 10;
    run_ms(1000);
    forget();
    run_ms(10000);
    for (int i = 0; i < 10; i++)
        behind += l.flows[i].taken;
    print_message("behind the proxy %d, others %d\n", (int)behind, (int)(sum(false) - behind));
    assert_in_range(behind * 100 / sum(false), 35, 65);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_twice_the_load),
        cmocka_unit_test(test_a_stall_is_no_overload),
        cmocka_unit_test(test_more_than_can_be_refused),
        cmocka_unit_test(test_nobody_waits_long_for_a_refusal),
        cmocka_unit_test(test_an_overload_ends_with_bursts),
        cmocka_unit_test(test_an_overload_ends_with_a_bulk_producer),
        cmocka_unit_test(test_bursts_are_taken),
        cmocka_unit_test(test_floods_leave_others_alone),
        cmocka_unit_test(test_a_small_topic_beside_a_flood),
        cmocka_unit_test(test_equal_senders_get_the_same),
        cmocka_unit_test(test_applications_behind_a_proxy_get_the_same),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
