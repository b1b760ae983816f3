/*
 * Event loops: one thread each, epoll, timers, an inbox for other threads, and hooks at the end of each round. A round
 * handles socket events, inbox, timers and hooks (which do the work collected in the round at once, such as one append
 * of all messages received), then writes the output of all connections.
 *
 * Ownership: the creator of a loop frees it after its thread ended. Timers and tasks belong to the caller. Any thread
 * may call net_loop_post*, net_loop_stop and net_loop_id. All other functions are called on the thread that runs the
 * loop's round (or before it runs). That is the loop's own thread, or, for tasks posted with net_loop_post_near while
 * the loop slept, the thread that posted: a lock that is free in all other cases keeps rounds apart.
 */
#ifndef CROCKET_NET_LOOP_H
#define CROCKET_NET_LOOP_H

#include "base/err.h"
#include "base/list.h"
#include "os/thread.h"
#include <assert.h>
#include <stdbool.h>
#include <stdint.h>

enum {
    NET_MAX_LOOPS = 64,
    NET_ORIGINS = 1024,
};

struct net_loop;

/* Work for a loop. The memory belongs to the poster until fn runs; fn may free it. */
struct net_task {
    struct net_task *next;
    void (*fn)(struct net_loop *loop, struct net_task *task);
};

struct net_timer {
    int64_t due_ms;    /* monotonic time when the timer fires */
    size_t heap_index; /* position in the loop's heap; 0 if the timer is not set */
    void (*fn)(struct net_loop *loop, struct net_timer *timer);
};

struct net_hook {
    struct list node;
    void (*fn)(struct net_loop *loop, struct net_hook *hook);
};

struct net_loop *net_loop_new(unsigned id, struct err *err);
void net_loop_free(struct net_loop *l);
void net_loop_run(struct net_loop *l); /* runs the loop until net_loop_stop is called */
/* Runs one round on this thread, as an alternative to net_loop_run. wait: sleep until there is something to do. */
void net_loop_round(struct net_loop *l, bool wait);
/* Prepares a loop without a thread, for a program with an event loop of its own. When the returned descriptor is
 * readable, net_loop_drive has something to do. Returns -1 with err if that is not possible. */
int net_loop_fd(struct net_loop *l, struct err *err);
void net_loop_drive(struct net_loop *l);
void net_loop_stop(struct net_loop *l);
/* Call these functions before and after a fork. net_loop_hold waits until no round runs, `ms` at most; after it
 * returned true, no round begins until net_loop_go_on. A child process that has loops of its parent calls
 * net_loop_abandon instead, which closes its copies of the connections; no other call is allowed on these loops
 * then. */
bool net_loop_hold(struct net_loop *l, int64_t ms);
void net_loop_go_on(struct net_loop *l);
void net_loop_abandon(struct net_loop *l);
unsigned net_loop_id(const struct net_loop *l);
struct net_loop *net_loop_current(void); /* returns the loop whose round this thread runs, or NULL */
/* Returns whether this thread may use the loop: it runs the loop's round, or the loop's thread has not started or has
 * ended. */
bool net_on_loop(const struct net_loop *l);
/* Assertion for functions whose header says "on the loop". Cheap enough for every request, and on in release builds. */
#define net_assert_on_loop(l) assert(net_on_loop(l))

void net_loop_post(struct net_loop *l, struct net_task *t);
/* Posts short work. If the loop sleeps and the posting thread has little else to do, that thread runs the work in a
 * round of the sleeping loop, at the end of its own round, or at once if it runs no loop: waking a thread costs more
 * than the work. fn must not free anything that the loop's epoll knows. */
void net_loop_post_near(struct net_loop *l, struct net_task *t);
/* The two halves of net_loop_post_near, for a caller that queues the task under a lock which the work may need. */
void net_loop_queue_near(struct net_loop *l, struct net_task *t);
void net_loop_run_near(struct net_loop *l);
/* Posts work that has to stay in order with that of net_loop_post_near, but never runs it on the posting thread. */
void net_loop_post_behind_near(struct net_loop *l, struct net_task *t);
/* Calls fn on the loop, later, with a copy of the data. Nothing happens when out of memory. */
void net_loop_tell(struct net_loop *l, void (*fn)(void *arg, const void *data), void *arg, const void *data,
                   size_t len);

/* Sets or moves the timer; it fires once. */
void net_timer_set(struct net_loop *l, struct net_timer *t, int64_t delay_ms);
void net_timer_cancel(struct net_loop *l, struct net_timer *t);
int64_t net_loop_now_ms(const struct net_loop *l);   /* returns the monotonic time at the start of the round */
int64_t net_loop_round_ns(const struct net_loop *l); /* returns the monotonic time at the start of the round in ns */
/* Returns the earliest time at which the bytes being handled can have arrived (monotonic ms); 0 while no connection is
 * read. */
int64_t net_loop_reading_since(const struct net_loop *l);
void net_loop_hook(struct net_loop *l, struct net_hook *h);
/* Asks for another round without sleeping, because a hook has work left. */
void net_loop_again(struct net_loop *l);

/* A set of loops, one thread each. */
struct net_pool {
    unsigned count;
    struct net_loop *loops[NET_MAX_LOOPS];
    const char *name; /* thread name for a pool with one loop; NULL: loop-0, loop-1 ... */
    struct thread threads[NET_MAX_LOOPS];
    _Atomic unsigned from[NET_ORIGINS]; /* number of accepted connections, by a hash of the peer's host address */
};
int net_pool_init(struct net_pool *p, unsigned count, struct err *err);
int net_pool_start(struct net_pool *p, struct err *err);
/* Stops and joins the threads, then runs the tasks left in the inboxes and closes all connections: the owners of the
 * protocols must still exist. All timers are cancelled and none can be set again, so their owners may be freed in any
 * order. */
void net_pool_stop(struct net_pool *p);
/* Waits until the rounds that run now have ended, `ms` at most: later ones see what this thread has changed before. Not on
 * a loop. */
void net_pool_settle(struct net_pool *p, int64_t ms);
/* Returns the number of open connections. Thread-safe. */
unsigned net_pool_conns(const struct net_pool *p);
/* Runs tasks that other threads posted after net_pool_stop. Call it before the memory of these tasks is freed. */
void net_pool_run_posted(struct net_pool *p);
void net_pool_free(struct net_pool *p);

#endif
