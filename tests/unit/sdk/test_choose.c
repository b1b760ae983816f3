/* Where messages go while brokers are in doubt, and how long a producer waits for one. */
#include "sdk/core/pace.h"
#include "sdk/producer/choose.h"
#include "sdk/producer/runs.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

enum { QUEUES = 12 };

/* The first queues are those of brokers that do not answer. */
static struct choice look(const void *lost, size_t queue)
{
    return (struct choice){.known = true, .sound = queue >= *(const size_t *)lost};
}

static void what_lost_brokers_had_is_spread_over_all_others(void **state)
{
    size_t lost = 8;
    uint32_t turn = 0;
    int got[QUEUES + 1] = {0};
    for (int i = 0; i < 100; i++)
        got[choose_queue(&turn, QUEUES, false, look, &lost)]++;
    for (size_t q = 0; q < QUEUES; q++)
        assert_int_equal(got[q], q < lost ? 0 : 25);
}

static void a_broker_in_doubt_is_better_than_none(void **state)
{
    size_t lost = QUEUES;
    uint32_t turn = 3;
    assert_int_equal(choose_queue(&turn, QUEUES, false, look, &lost), 3);
    assert_int_equal(choose_queue(&turn, QUEUES, true, look, &lost), QUEUES);
    assert_int_equal(choose_queue(&turn, 0, false, look, &lost), 0);
}

/* ---- runs ---- */

static struct {
    struct route_runs runs;
    struct run_case m;
    size_t turn;
} load;

/* Sends n messages, with at most `window` in flight. Returns by how many of them two queues differ. */
static int send_burst(int n, int window, int *longest_run)
{
    int got[QUEUES] = {0}, least = n, most = 0, run = 0;
    *longest_run = 0;
    for (int i = 0; i < n; i++, load.m.now_us += 10) {
        load.m.in_flight = i < window ? i + 1 : window;
        got[load.turn % QUEUES]++;
        *longest_run = ++run > *longest_run ? run : *longest_run;
        if (!run_goes_on(&load.runs, &load.m)) {
            load.turn++;
            run = 0;
        }
    }
    for (size_t q = 0; q < QUEUES; q++) {
        least = got[q] < least ? got[q] : least;
        most = got[q] > most ? got[q] : most;
    }
    return most - least;
}

static void only_sustained_load_has_runs(void **state)
{
    int run;
    load.m = (struct run_case){.now_us = 1, .queues = QUEUES, .brokers = 3};
    for (int i = 0; i < 100; i++)
        assert_in_range(send_burst(100, 100, &run), 0, 1);
    for (int n = 101; n < 5000; n += 7) {
        load.m.now_us += RUNS_PAUSE_US;
        assert_in_range(send_burst(n, 128, &run), 0, 1 + n / QUEUES / 8);
        load.m.flushed_us = n % 2 ? load.m.now_us : 0;
        load.m.now_us += n % 2 ? 0 : RUNS_PAUSE_US;
        assert_in_range(send_burst(100, 100, &(int){0}), 0, 1);
    }
    assert_in_range(send_burst(100000, 10000, &run), 0, RUNS_LONGEST);
    assert_int_equal(run, RUNS_LONGEST);
}

static void the_runs_of_a_broker_fit_into_what_is_in_flight(void **state)
{
    int run;
    load.runs = (struct route_runs){0};
    load.m = (struct run_case){.now_us = 1, .queues = QUEUES, .brokers = 1};
    send_burst(100000, 10 * QUEUES, &run);
    assert_int_equal(run, 10);
}

static void sends_elsewhere_are_a_part_of_all(void **state)
{
    int64_t budget = 0;
    int spent = 0;
    for (int i = 0; i < 1000; i++) {
        budget_earn(&budget, 5);
        spent += budget_spend(&budget);
    }
    assert_int_equal(spent, 50);
}

static void patience_has_an_end(void **state)
{
    struct server_pace p = {0};
    for (int i = 1; i < 100; i++)
        pace_heard(&p, i, 2000);
    assert_int_equal(pace_patience_ms(&p, 10), PACE_MIN_MS);
    for (int i = 1; i < 100; i++)
        pace_heard(&p, i, 3000000);
    assert_in_range(pace_patience_ms(&p, 10), PACE_MIN_MS, 1000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_lost_brokers_had_is_spread_over_all_others),
        cmocka_unit_test(a_broker_in_doubt_is_better_than_none),
        cmocka_unit_test(only_sustained_load_has_runs),
        cmocka_unit_test(the_runs_of_a_broker_fit_into_what_is_in_flight),
        cmocka_unit_test(sends_elsewhere_are_a_part_of_all),
        cmocka_unit_test(patience_has_an_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
