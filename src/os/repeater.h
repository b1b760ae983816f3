/*
 * A thread that repeats a step and rests in between: for periodic work, and for work that other threads announce.
 *
 *     repeater_init(&r);
 *     repeater_start(&r, "name", step, arg, &err);    step returns how many ms to rest; 0: it has more to do
 *     repeater_wake(&r);                              ends the rest, as there is work
 *     repeater_stop(&r);                              waits for the running step; the repeater can be started again
 *     repeater_free(&r);
 *
 * Ownership: the struct must not move until repeater_free. One thread starts, stops and frees the repeater; any thread
 * may wake it or demand it.
 */
#ifndef CROCKET_OS_REPEATER_H
#define CROCKET_OS_REPEATER_H

#include "base/err.h"
#include "os/thread.h"
#include <stdatomic.h>

struct repeater {
    struct thread thread;
    struct waker wake;
    atomic_bool stopping;
    int64_t (*step)(void *arg);
    void *arg;
    int64_t rest;             /* ms to rest before the next step */
    pthread_mutex_t starting; /* held while repeater_ensure starts the thread */
    atomic_bool is_ensured;   /* it has done so */
};

void repeater_init(struct repeater *r);
/* Starts the thread, and the first step without a rest. name: at most 15 characters. Returns -1 if the thread cannot be
 * started. */
int repeater_start(struct repeater *r, const char *name, int64_t (*step)(void *arg), void *arg, struct err *err);
/* Starts the thread with a rest before the first step. */
int repeater_start_after(struct repeater *r, int64_t rest, const char *name, int64_t (*step)(void *arg), void *arg,
                         struct err *err);
/* For a thread that most servers never need: starts it, unless that is done or the repeater has been stopped. Returns 1 if
 * this call has started it, or -1 if it could not; the next call then tries again. Do not mix with repeater_start. */
int repeater_ensure(struct repeater *r, int64_t rest, const char *name, int64_t (*step)(void *arg), void *arg,
                    struct err *err);
/* Announces work: starts the thread as repeater_ensure does, or else wakes it. Returns 0 or -1. */
int repeater_demand(struct repeater *r, const char *name, int64_t (*step)(void *arg), void *arg, struct err *err);
void repeater_wake(struct repeater *r);
/* Returns whether a long step should end early, because the repeater is being stopped. */
bool repeater_stopping(struct repeater *r);
void repeater_end(struct repeater *r);  /* makes the running step the last one, without waiting for it */
void repeater_stop(struct repeater *r); /* does nothing if the thread does not run */
void repeater_free(struct repeater *r); /* stops the thread if it runs, and frees what the repeater uses */

#endif
