/*
 * Callbacks of the application. They run on a thread of their own, so that connections do not wait for them. The thread
 * starts with the first callback. If the application drives the client with its own event loop, there is no thread, and
 * callbacks_run runs them.
 */
#ifndef CROCKET_SDK_CORE_CALLBACKS_H
#define CROCKET_SDK_CORE_CALLBACKS_H

#include "net/loop.h"
#include "os/thread.h"
#include <signal.h>

struct core_callback;

struct callbacks {
    struct net_loop *loop;
    struct net_task hand_over;
    struct core_callback *made, **made_end; /* callbacks that were added in this round of the event loop */
    bool driven;
    /* Signal mask of the application's thread. Callbacks run with it, as programs that they start inherit it. */
    sigset_t signals;
    pthread_mutex_t lock; /* guards the members below */
    pthread_cond_t wake;
    struct core_callback *first, **end;
    bool sleeping, calling, stopping;
    struct thread thread;
};

void callbacks_init(struct callbacks *c, struct net_loop *loop, bool driven);
/* Runs at least one callback, and starts no other after until_ms (monotonic). Returns false if there was none. */
bool callbacks_run(struct callbacks *c, int64_t until_ms);
void callbacks_free(struct callbacks *c); /* runs the remaining callbacks; call it after the event loop has ended */

#endif
