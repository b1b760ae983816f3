#include "os/repeater.h"

#include "os/clock.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

struct work {
    struct repeater repeater;
    atomic_int steps;
    _Atomic int64_t rest;
};

static int64_t step(void *arg)
{
    struct work *w = arg;
    atomic_fetch_add(&w->steps, 1);
    return atomic_load(&w->rest);
}

static void await_steps(struct work *w, int n)
{
    while (atomic_load(&w->steps) < n)
        thread_sleep_ms(1);
}

static void test_steps_follow_without_a_rest(void **state)
{
    struct work w = {0};
    struct err err;
    repeater_init(&w.repeater);
    assert_int_equal(repeater_start(&w.repeater, "steps", step, &w, &err), 0);
    await_steps(&w, 100);
    repeater_free(&w.repeater);
}

static void test_a_rest_ends_when_woken(void **state)
{
    struct work w = {.rest = INT32_MAX};
    struct err err;
    repeater_init(&w.repeater);
    repeater_wake(&w.repeater); /* before it runs: not lost, and no fault */
    assert_int_equal(repeater_start(&w.repeater, "steps", step, &w, &err), 0);
    await_steps(&w, 2);
    repeater_wake(&w.repeater);
    await_steps(&w, 3);
    repeater_free(&w.repeater);
}

static void test_it_stops_while_it_rests_and_starts_again(void **state)
{
    struct work w = {.rest = INT32_MAX};
    struct err err;
    repeater_init(&w.repeater);
    repeater_stop(&w.repeater); /* never started */
    for (int i = 1; i <= 3; i++) {
        atomic_store(&w.steps, 0);
        assert_int_equal(repeater_start(&w.repeater, "steps", step, &w, &err), 0);
        await_steps(&w, 1);
        repeater_stop(&w.repeater);
        assert_true(repeater_stopping(&w.repeater));
        int steps = atomic_load(&w.steps);
        thread_sleep_ms(5);
        assert_int_equal(atomic_load(&w.steps), steps);
    }
    repeater_free(&w.repeater);
}

static void test_the_first_demand_starts_it_and_later_ones_wake_it(void **state)
{
    struct work w = {.rest = INT32_MAX};
    repeater_init(&w.repeater);
    for (int i = 1; i <= 3; i++) {
        assert_int_equal(repeater_demand(&w.repeater, "steps", step, &w, NULL), 0);
        await_steps(&w, i);
    }
    repeater_free(&w.repeater);
    assert_int_equal(atomic_load(&w.steps), 3);
}

static void test_ensure_starts_it_once_and_does_not_end_its_rest(void **state)
{
    struct work w = {0};
    repeater_init(&w.repeater);
    assert_int_equal(repeater_ensure(&w.repeater, INT32_MAX, "steps", step, &w, NULL), 1);
    assert_int_equal(repeater_ensure(&w.repeater, 0, "steps", step, &w, NULL), 0);
    thread_sleep_ms(5);
    repeater_free(&w.repeater);
    assert_int_equal(atomic_load(&w.steps), 0);
}

static void test_a_demand_after_the_stop_starts_nothing(void **state)
{
    struct work w = {0};
    repeater_init(&w.repeater);
    repeater_stop(&w.repeater);
    assert_int_equal(repeater_demand(&w.repeater, "steps", step, &w, NULL), 0);
    assert_false(w.repeater.thread.running);
    repeater_free(&w.repeater);
}

static atomic_int starts;

static void ensure(void *arg)
{
    struct work *w = arg;
    atomic_fetch_add(&starts, repeater_ensure(&w->repeater, 0, "steps", step, w, NULL));
}

/* In every other round the stop races with the starts. */
static void test_racing_threads_start_it_once_and_none_outlives_the_stop(void **state)
{
    enum { ROUNDS = 100, THREADS = 4 };
    for (int round = 0; round < ROUNDS; round++) {
        struct work w = {.rest = INT32_MAX};
        struct thread threads[THREADS];
        const bool stops = round % 2;
        repeater_init(&w.repeater);
        atomic_store(&starts, 0);
        for (int i = 0; i < THREADS; i++)
            assert_int_equal(thread_start(&threads[i], "demands", ensure, &w), 0);
        if (stops)
            repeater_stop(&w.repeater);
        for (int i = 0; i < THREADS; i++)
            thread_join(&threads[i]);
        assert_in_range(atomic_load(&starts), !stops, 1);
        assert_int_equal(w.repeater.thread.running, !stops);
        repeater_free(&w.repeater);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_steps_follow_without_a_rest),
        cmocka_unit_test(test_a_rest_ends_when_woken),
        cmocka_unit_test(test_it_stops_while_it_rests_and_starts_again),
        cmocka_unit_test(test_the_first_demand_starts_it_and_later_ones_wake_it),
        cmocka_unit_test(test_ensure_starts_it_once_and_does_not_end_its_rest),
        cmocka_unit_test(test_a_demand_after_the_stop_starts_nothing),
        cmocka_unit_test(test_racing_threads_start_it_once_and_none_outlives_the_stop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
