#include "os/thread_end.h"

#include "os/thread.h"

#include <stdatomic.h>

static _Thread_local bool may_set;
static _Thread_local void (*at_end)(void);
static atomic_int running;
static atomic_bool is_cancelled;

static void forget_parent(void)
{
    running = 0;
}

static void watch_forks(void)
{
    pthread_atfork(NULL, NULL, forget_parent);
}

bool thread_end_set(void (*fn)(void))
{
    static pthread_once_t watched = PTHREAD_ONCE_INIT;
    if (!may_set || at_end || is_cancelled)
        return false;
    pthread_once(&watched, watch_forks);
    at_end = fn;
    return true;
}

void thread_end_cancel(void)
{
    is_cancelled = true;
    while (running > 0)
        thread_sleep_ms(1);
}

void thread_end_after(void (*body)(void *arg), void *arg)
{
    may_set = true;
    body(arg);
    if (at_end == NULL)
        return;
    running++; /* before the check, or thread_end_cancel could miss this thread */
    if (!is_cancelled)
        at_end();
    running--;
}
