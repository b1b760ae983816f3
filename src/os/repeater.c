#include "os/repeater.h"

#include "os/grace.h"
#include "os/limits.h"

static void run_repeater(void *arg)
{
    struct repeater *r = arg;
    while (!atomic_load(&r->stopping)) {
        if (r->rest > 0)
            waker_wait(&r->wake, r->rest);
        if (!atomic_load(&r->stopping))
            r->rest = r->step(r->arg);
        grace_leave();
    }
}

void repeater_init(struct repeater *r)
{
    *r = (struct repeater){0};
    waker_init(&r->wake);
    pthread_mutex_init(&r->starting, NULL);
}

static int launch(struct repeater *r, int64_t rest, const char *name, int64_t (*step)(void *arg), void *arg,
                  struct err *err)
{
    r->rest = rest;
    r->step = step;
    r->arg = arg;
    int e = thread_start(&r->thread, name, run_repeater, r);
    return e < 0 ? host_no_thread(-e, name, err) : 0;
}

int repeater_start(struct repeater *r, const char *name, int64_t (*step)(void *arg), void *arg, struct err *err)
{
    return repeater_start_after(r, 0, name, step, arg, err);
}

int repeater_start_after(struct repeater *r, int64_t rest, const char *name, int64_t (*step)(void *arg), void *arg,
                         struct err *err)
{
    atomic_store(&r->stopping, false);
    return launch(r, rest, name, step, arg, err);
}

int repeater_ensure(struct repeater *r, int64_t rest, const char *name, int64_t (*step)(void *arg), void *arg,
                    struct err *err)
{
    int result = 0;
    if (atomic_load(&r->is_ensured))
        return 0;
    pthread_mutex_lock(&r->starting);
    if (!atomic_load(&r->is_ensured) && !repeater_stopping(r)) {
        result = launch(r, rest, name, step, arg, err) < 0 ? -1 : 1;
        atomic_store(&r->is_ensured, result > 0);
    }
    pthread_mutex_unlock(&r->starting);
    return result;
}

int repeater_demand(struct repeater *r, const char *name, int64_t (*step)(void *arg), void *arg, struct err *err)
{
    int started = repeater_ensure(r, 0, name, step, arg, err);
    if (started == 0)
        repeater_wake(r);
    return started < 0 ? -1 : 0;
}

void repeater_wake(struct repeater *r)
{
    waker_wake(&r->wake);
}

bool repeater_stopping(struct repeater *r)
{
    return atomic_load(&r->stopping);
}

void repeater_end(struct repeater *r)
{
    atomic_store(&r->stopping, true);
    waker_wake(&r->wake);
}

void repeater_stop(struct repeater *r)
{
    repeater_end(r);
    /* Waits for a start in progress. Later calls of repeater_ensure see that the repeater is stopping. */
    pthread_mutex_lock(&r->starting);
    pthread_mutex_unlock(&r->starting);
    thread_join(&r->thread);
}

void repeater_free(struct repeater *r)
{
    repeater_stop(r);
    waker_free(&r->wake);
    pthread_mutex_destroy(&r->starting);
}
