#include "os/thread.h"

#include <assert.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "os/deadline.h"
#include "os/grace.h"
#include "os/mapping.h"
#include "os/signal_stack.h"
#include "os/thread_end.h"

static _Thread_local const struct thread *current;

static void *thread_main(void *arg)
{
    struct thread *t = arg;
    signal_stack_begin();
    current = t;
    pthread_setname_np(pthread_self(), t->name);
    thread_end_after(t->fn, t->arg);
    grace_leave();
    signal_stack_end();
    return NULL;
}

void thread_stacks_at_least(size_t bytes)
{
    pthread_attr_t a;
    size_t now;
    if (pthread_getattr_default_np(&a))
        return;
    if (pthread_attr_getstacksize(&a, &now) == 0 && now < bytes && pthread_attr_setstacksize(&a, bytes) == 0)
        pthread_setattr_default_np(&a);
    pthread_attr_destroy(&a);
}

int thread_start(struct thread *t, const char *name, void (*fn)(void *arg), void *arg)
{
    sigset_t all, before;
    assert(strlen(name) < sizeof t->name);
    t->fn = fn;
    t->arg = arg;
    snprintf(t->name, sizeof t->name, "%s", name);
    mapping_blockable_signals(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    int r = pthread_create(&t->id, NULL, thread_main, t);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    t->running = r == 0;
    return -r;
}

void thread_join(struct thread *t)
{
    if (!t->running)
        return;
    assert(!thread_is_current(t)); /* a thread that joins itself never returns */
    pthread_join(t->id, NULL);
    t->running = false;
}

bool thread_is_current(const struct thread *t)
{
    return current == t;
}

void thread_sleep_ms(int64_t ms)
{
    struct timespec t = {ms / 1000, ms % 1000 * 1000000};
    nanosleep(&t, NULL);
}

void mutex_init_adaptive(pthread_mutex_t *m)
{
    pthread_mutexattr_t attr;
    pthread_mutexattr_init(&attr);
#ifdef __GLIBC__ /* other C libraries have no adaptive type, but their usual mutexes spin for a moment, too */
    pthread_mutexattr_settype(&attr, PTHREAD_MUTEX_ADAPTIVE_NP);
#endif
    pthread_mutex_init(m, &attr);
    pthread_mutexattr_destroy(&attr);
}

void rwlock_init(pthread_rwlock_t *l)
{
    pthread_rwlockattr_t attr;
    pthread_rwlockattr_init(&attr);
#ifdef __GLIBC__ /* by default, new readers overtake a waiting writer */
    pthread_rwlockattr_setkind_np(&attr, PTHREAD_RWLOCK_PREFER_WRITER_NONRECURSIVE_NP);
#endif
    pthread_rwlock_init(l, &attr);
    pthread_rwlockattr_destroy(&attr);
}

bool mutex_lock_within(pthread_mutex_t *m, int64_t ms)
{
    if (pthread_mutex_trylock(m) == 0)
        return true;
#if defined __SANITIZE_THREAD__ || !defined __GLIBC__
    /* musl has no pthread_mutex_clocklock, and the thread sanitizer does not know it: it would consider the data
     * unprotected. */
    struct timespec until = deadline_in(CLOCK_REALTIME, ms);
    return pthread_mutex_timedlock(m, &until) == 0;
#else
    struct timespec until = deadline_in(CLOCK_MONOTONIC, ms);
    return pthread_mutex_clocklock(m, CLOCK_MONOTONIC, &until) == 0;
#endif
}

bool mutex_is_locked(pthread_mutex_t *m)
{
    if (pthread_mutex_trylock(m))
        return true;
    pthread_mutex_unlock(m);
    return false;
}

void waker_init(struct waker *w)
{
    pthread_condattr_t attr;
    pthread_condattr_init(&attr);
    pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
    pthread_mutex_init(&w->lock, NULL);
    pthread_cond_init(&w->cond, &attr);
    pthread_condattr_destroy(&attr);
    w->set = 0;
}

void waker_free(struct waker *w)
{
    pthread_mutex_destroy(&w->lock);
    pthread_cond_destroy(&w->cond);
}

void waker_wake(struct waker *w)
{
    if (__atomic_exchange_n(&w->set, 1, __ATOMIC_ACQ_REL))
        return;
    /* Once this thread had the lock, the waiter either has not read the flag yet or is asleep. Signal after unlocking,
     * or the waiter would wake up only to wait for the lock. */
    pthread_mutex_lock(&w->lock);
    pthread_mutex_unlock(&w->lock);
    pthread_cond_signal(&w->cond);
}

void waker_wait(struct waker *w, int64_t timeout_ms)
{
    struct timespec until = deadline_in(CLOCK_MONOTONIC, timeout_ms);
    pthread_mutex_lock(&w->lock);
    while (__atomic_load_n(&w->set, __ATOMIC_ACQUIRE) == 0)
        if (pthread_cond_timedwait(&w->cond, &w->lock, &until))
            break;
    pthread_mutex_unlock(&w->lock);
    /* An atomic exchange, so that the caller sees everything written by threads that found the flag set. */
    __atomic_exchange_n(&w->set, 0, __ATOMIC_ACQ_REL);
}
