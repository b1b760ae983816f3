/* A grace period ends when the threads that had entered have left, wherever they do that. */
#include "os/grace.h"

#include "os/repeater.h"
#include "os/workers.h"
#include "unit/patience.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static atomic_bool has_entered;

static void enter(void *arg)
{
    grace_enter();
    has_entered = true;
}

static void expect_left(void)
{
    AWAIT(has_entered);
    assert_true(atomic_exchange(&has_entered, false));
    uint64_t period = grace_begin();
    AWAIT(grace_is_over(period));
    assert_true(grace_is_over(period));
}

static void only_earlier_threads_count(void **state)
{
    grace_enter();
    grace_enter();
    uint64_t period = grace_begin();
    for (int i = 0; i < 3; i++)
        assert_false(grace_is_over(grace_begin()) || grace_is_over(period));
    grace_leave();
    grace_enter();
    assert_true(grace_is_over(period));
    grace_leave();
    grace_leave();
    assert_true(grace_is_over(grace_begin()));
}

static void a_thread_leaves_at_its_end(void **state)
{
    struct thread t;
    assert_int_equal(thread_start(&t, "test", enter, NULL), 0);
    thread_join(&t);
    expect_left();
}

static int64_t step(void *arg)
{
    enter(NULL);
    return INT32_MAX;
}

static void a_repeater_leaves_before_it_rests(void **state)
{
    struct repeater r;
    struct err err;
    repeater_init(&r);
    assert_int_equal(repeater_start(&r, "test", step, NULL, &err), 0);
    expect_left();
    repeater_free(&r);
}

static void task(struct work *w)
{
    enter(NULL);
}

static void a_worker_leaves_after_its_task(void **state)
{
    struct err err;
    struct work w = {.run = task};
    struct workers *ws = workers_new("test", 1, 1, &err);
    assert_true(ws && workers_add(ws, &w));
    expect_left();
    workers_free(ws);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_earlier_threads_count),
        cmocka_unit_test(a_thread_leaves_at_its_end),
        cmocka_unit_test(a_repeater_leaves_before_it_rests),
        cmocka_unit_test(a_worker_leaves_after_its_task),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
