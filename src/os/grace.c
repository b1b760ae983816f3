/* Threads count themselves in the current period. The next one begins only when the one before has no threads left, so
 * two counters are enough. */
#include "os/grace.h"

#include <stdatomic.h>
#include <stddef.h>

static _Atomic uint64_t current;
static _Atomic size_t inside[2];
static _Thread_local _Atomic size_t *entered;

void grace_enter(void)
{
    while (entered == NULL) {
        uint64_t period = atomic_load(&current);
        entered = &inside[period % 2];
        atomic_fetch_add(entered, 1);
        if (atomic_load(&current) != period) /* the counter may have been seen at 0 already */
            grace_leave();
    }
}

void grace_leave(void)
{
    if (entered == NULL)
        return;
    atomic_fetch_sub(entered, 1);
    entered = NULL;
}

static bool advance(void)
{
    uint64_t period = atomic_load(&current);
    if (atomic_load(&inside[(period + 1) % 2]) > 0)
        return false;
    atomic_compare_exchange_strong(&current, &period, period + 1); /* or another thread has done it */
    return true;
}

uint64_t grace_begin(void)
{
    /* A write, so that the threads of later periods see what the caller has changed. */
    uint64_t period = atomic_fetch_add(&current, 0);
    (void)advance();
    return period;
}

bool grace_is_over(uint64_t period)
{
    while (atomic_load(&current) < period + 2)
        if (!advance())
            return false;
    return true;
}
