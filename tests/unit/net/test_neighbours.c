/* A thread runs a round of another loop only while that loop sleeps. One thread plays both parts, so the order is fixed. */
#include "net/loop_internal.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <errno.h>

/* The loop that wakes up and runs a round just before this thread next tries its lock. */
static _Thread_local struct net_loop *wakes_before_lock;

/* Replaces the C library's function in the whole program. A time limit that has passed has the same effect. */
int pthread_mutex_trylock(pthread_mutex_t *mutex)
{
    struct net_loop *l = wakes_before_lock;
    if (l && mutex == &l->lock) {
        wakes_before_lock = NULL;
        net_loop_round(l, false);
    }
    int error = pthread_mutex_timedlock(mutex, &(struct timespec){0});
    return error == ETIMEDOUT ? EBUSY : error;
}

static int rounds, tasks;

static void count_round(struct net_loop *l, struct net_hook *h)
{
    rounds++;
}

static void count_task(struct net_loop *l, struct net_task *t)
{
    tasks++;
}

static int make_sleeping_loop(void **state)
{
    static struct net_hook hook = {.fn = count_round};
    struct err err;
    struct net_loop *l = *state = net_loop_new(0, &err);
    assert_non_null(l);
    net_loop_hook(l, &hook);
    assert_true(net_loop_fd(l, &err) >= 0);
    assert_true(atomic_load(&l->sleeping));
    rounds = tasks = 0;
    return 0;
}

static int free_loop(void **state)
{
    net_loop_free(*state);
    return 0;
}

static void the_posting_thread_runs_the_round_of_a_sleeping_loop(void **state)
{
    struct net_task task = {.fn = count_task};
    net_loop_post_near(*state, &task);
    assert_int_equal(tasks, 1);
    assert_int_equal(rounds, 1);
}

/* Between its rounds, a loop reads its timers without the lock. */
static void a_loop_that_has_woken_meanwhile_is_left_alone(void **state)
{
    struct net_task task = {.fn = count_task};
    struct net_loop *l = wakes_before_lock = *state;
    net_loop_post_near(l, &task);
    assert_null(wakes_before_lock);
    assert_int_equal(tasks, 1);
    assert_int_equal(rounds, 1);
    assert_false(mutex_is_locked(&l->lock));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_posting_thread_runs_the_round_of_a_sleeping_loop, make_sleeping_loop,
                                        free_loop),
        cmocka_unit_test_setup_teardown(a_loop_that_has_woken_meanwhile_is_left_alone, make_sleeping_loop, free_loop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
