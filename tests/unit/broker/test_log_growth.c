/* The forecast for three brokers on one disk, which is cleaned by the store's rules, minute by minute. */
#include "broker/counts/log_growth.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

enum { BROKERS = 3, HOUR = 60, DAY = 24 * HOUR, FLOOD_BEGINS = 5 * DAY + 100, NEVER = -1 };
#define FILE_SIZE (INT64_C(1) << 30)
#define MINUTE_MS INT64_C(60000)

typedef double load_fn(int minute); /* part of the disk that a day at this rate fills */

struct outcome {
    int warned, foretold, last_warned, filled; /* minutes */
    int last_quiet;
    double peak;
};

static struct outcome run(load_fn *load, int files, int hours, int days)
{
    struct log_growth logs[BROKERS];
    struct outcome o = {NEVER, NEVER, NEVER, NEVER, NEVER, 0};
    int64_t ends[BROKERS] = {0}, disk = files * FILE_SIZE, used = 0;
    for (int i = 0; i < BROKERS; i++) {
        logs[i] = (struct log_growth){i + 1 < BROKERS ? &logs[i + 1] : NULL, FILE_SIZE, MINUTE_MS * HOUR * hours};
        log_growth_add(&logs[i], (struct growth_point){0});
    }
    for (int minute = 1; minute < days * DAY && o.filled == NEVER; minute++) {
        int64_t now = minute * MINUTE_MS, before = used;
        used = 0;
        for (int i = 0; i < BROKERS; i++) {
            int64_t end = ends[i] + (int64_t)(load(minute) * (double)disk / DAY * (9 + i) / 30);
            for (int64_t file = ends[i] / FILE_SIZE + 1; file * FILE_SIZE < end; file++)
                log_growth_add(&logs[i], (struct growth_point){now, file * FILE_SIZE});
            if (end > ends[i])
                log_growth_add(&logs[i], (struct growth_point){now, ends[i] = end});
            if (before > disk * 3 / 4 || minute % DAY / HOUR == 4)
                logs[i].log_min = log_growth_expired(&logs[i], now);
            if (minute % 7 == 0)
                log_growth_find_period(&logs[i], now);
            used += (end / FILE_SIZE + 2) * FILE_SIZE - logs[i].log_min;
        }
        int64_t room = disk * 85 / 100 - used, ms = minute % 7 ? 0 : log_growth_fills(logs, now, room);
        if (ms && o.warned == NEVER) {
            o.warned = minute;
            o.foretold = (int)(ms / MINUTE_MS);
        }
        if (ms)
            o.last_warned = minute;
        else if (minute % 7 == 0)
            o.last_quiet = minute;
        if (room < 0)
            o.filled = minute;
        if ((double)used / (double)disk > o.peak)
            o.peak = (double)used / (double)disk;
    }
    for (int i = 0; i < BROKERS; i++)
        free(logs[i].points);
    return o;
}

static double even(int minute)
{
    return 0.22;
}

static double office_hours(int minute)
{
    return minute % DAY / HOUR >= 9 && minute % DAY / HOUR < 17 ? 0.7 : 0.04;
}

static double weekdays(int minute)
{
    return minute / DAY % 7 < 5 ? office_hours(minute) : 0.02;
}

static double nightly_batch(int minute)
{
    return (minute + minute / DAY % 2 * 10) % DAY / HOUR == 2 ? 24 * 0.24 : 0;
}

static double busy_days(int minute)
{
    return 3 * office_hours(minute);
}

static void assert_quiet(struct outcome o)
{
    assert_true(o.peak > 0.74);
    assert_int_equal(o.filled, NEVER);
    assert_int_equal(o.warned, NEVER);
}

static void a_retention_that_fits_is_never_reported(void **state)
{
    assert_quiet(run(even, 50, 72, 10));
    assert_quiet(run(even, 1000, 88, 10));
    assert_quiet(run(office_hours, 500, 72, 10));
    assert_quiet(run(weekdays, 500, 72, 16));
    assert_quiet(run(nightly_batch, 500, 72, 10));
}

/* Nothing tells the first peak from a flood. */
static void peaks_are_remembered_when_their_files_are_gone(void **state)
{
    for (int hours = 12; hours <= 24; hours += 12) {
        struct outcome o = run(busy_days, 500, hours, 8);
        assert_int_equal(o.filled, NEVER);
        assert_true(o.last_warned < DAY);
    }
}

static double burst(int minute)
{
    return minute >= FLOOD_BEGINS && minute < FLOOD_BEGINS + 20 ? 10 : 0.1;
}

static void a_burst_on_a_large_disk_is_not_reported(void **state)
{
    assert_int_equal(run(burst, 4000, 72, 10).warned, NEVER);
}

static double flood(int minute)
{
    return minute >= FLOOD_BEGINS ? 2 : 0.1;
}

static void assert_in_time(struct outcome o, int begins)
{
    int left = o.filled - o.warned;
    assert_true(o.warned > begins);
    assert_true(left * 3 >= o.filled - begins);
    assert_in_range(o.foretold, left * 2 / 3, left * 3 / 2);
}

static void a_flood_is_reported_halfway(void **state)
{
    assert_in_time(run(flood, 50, 72, 10), FLOOD_BEGINS);
    assert_in_time(run(flood, 4000, 72, 10), FLOOD_BEGINS);
}

static void so_is_a_retention_that_does_not_fit(void **state)
{
    assert_in_time(run(even, 500, 7 * 24, 10), 0);
}

static double throttled(int minute)
{
    return minute < FLOOD_BEGINS + 4 * HOUR ? flood(minute) : 0.1;
}

static void the_report_ends_with_the_flood(void **state)
{
    struct outcome o = run(throttled, 500, 72, 10);
    assert_int_equal(o.filled, NEVER);
    assert_in_range(o.last_warned, FLOOD_BEGINS, FLOOD_BEGINS + 4 * HOUR);
}

static double hourly_batch(int minute)
{
    return minute % HOUR < 3 ? 20 : 0;
}

static double large_nightly_batch(int minute)
{
    return minute % DAY / HOUR == 2 ? 24 * 0.33 : 0.01;
}

static void a_periodic_load_is_reported_in_its_pauses(void **state)
{
    struct outcome o = run(hourly_batch, 500, 72, 10);
    assert_int_not_equal(o.filled, NEVER);
    assert_in_range(o.last_quiet, o.filled / 3, o.filled * 2 / 3);
    o = run(large_nightly_batch, 500, 72, 10);
    assert_in_range(o.last_quiet, DAY, o.filled - 8 * HOUR);
}

static double batches_that_end(int minute)
{
    return minute < 15 * HOUR ? hourly_batch(minute) : 0;
}

static void and_forgotten_when_it_stays_away(void **state)
{
    assert_in_range(run(batches_that_end, 500, 72, 3).last_warned, 15 * HOUR, 18 * HOUR);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_retention_that_fits_is_never_reported),
        cmocka_unit_test(peaks_are_remembered_when_their_files_are_gone),
        cmocka_unit_test(a_burst_on_a_large_disk_is_not_reported),
        cmocka_unit_test(a_flood_is_reported_halfway),
        cmocka_unit_test(so_is_a_retention_that_does_not_fit),
        cmocka_unit_test(the_report_ends_with_the_flood),
        cmocka_unit_test(a_periodic_load_is_reported_in_its_pauses),
        cmocka_unit_test(and_forgotten_when_it_stays_away),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
