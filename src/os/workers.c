/*
 * A pool of threads: each takes the oldest task from the queue and runs it without holding the lock. After
 * workers_free, the threads end once the queue is empty. If a thread cannot be started, workers_new stops those that
 * run already.
 */
#include "os/workers.h"

#include "os/grace.h"
#include "os/limits.h"
#include "os/thread.h"
#include <assert.h>
#include <errno.h>
#include <stdlib.h>

struct workers {
    pthread_mutex_t lock;
    pthread_cond_t wake;
    struct work *first, **last;
    unsigned queued, max;
    bool stopping, leaves_rest; /* leaves_rest: the threads end before the queue is empty */
    unsigned count;
    struct thread threads[];
};

/* Takes the next task from the queue, or returns NULL if it is empty. The caller holds the lock. */
static struct work *take_work(struct workers *ws)
{
    struct work *w = ws->first;
    assert(mutex_is_locked(&ws->lock));
    if (w == NULL)
        return NULL;
    ws->first = w->next;
    if (ws->first == NULL)
        ws->last = &ws->first;
    ws->queued--;
    return w;
}

static void worker_main(void *arg)
{
    struct workers *ws = arg;
    struct work *w;
    pthread_mutex_lock(&ws->lock);
    for (;;) {
        while (ws->first == NULL && !ws->stopping)
            pthread_cond_wait(&ws->wake, &ws->lock);
        if (ws->leaves_rest || (w = take_work(ws)) == NULL)
            break;
        pthread_mutex_unlock(&ws->lock);
        w->run(w);
        grace_leave();
        pthread_mutex_lock(&ws->lock);
    }
    pthread_mutex_unlock(&ws->lock);
}

static bool add_work(struct workers *ws, struct work *w, bool first)
{
    pthread_mutex_lock(&ws->lock);
    bool room = ws->queued < ws->max;
    if (room) {
        struct work **at = first ? &ws->first : ws->last;
        w->next = *at;
        *at = w;
        if (w->next == NULL)
            ws->last = &w->next;
        ws->queued++;
        pthread_cond_signal(&ws->wake);
    }
    pthread_mutex_unlock(&ws->lock);
    return room;
}

bool workers_add(struct workers *ws, struct work *w)
{
    return add_work(ws, w, false);
}

bool workers_add_first(struct workers *ws, struct work *w)
{
    return add_work(ws, w, true);
}

struct work *workers_take(struct workers *ws)
{
    pthread_mutex_lock(&ws->lock);
    struct work *w = take_work(ws);
    pthread_mutex_unlock(&ws->lock);
    return w;
}

bool workers_step(struct workers *ws)
{
    struct work *w = workers_take(ws);
    if (w)
        w->run(w);
    return w != NULL;
}

struct workers *workers_new(const char *name, unsigned count, unsigned max, struct err *err)
{
    count = count ? count : 1;
    struct workers *ws = calloc(1, sizeof *ws + count * sizeof ws->threads[0]);
    if (ws == NULL) {
        err_set(err, ENOMEM, "out of memory for the threads %s", name);
        return NULL;
    }
    ws->last = &ws->first;
    ws->max = max;
    pthread_mutex_init(&ws->lock, NULL);
    pthread_cond_init(&ws->wake, NULL);
    for (; ws->count < count; ws->count++) {
        int r = thread_start(&ws->threads[ws->count], name, worker_main, ws);
        if (r < 0) {
            host_no_thread(-r, name, err);
            workers_free(ws);
            return NULL;
        }
    }
    return ws;
}

static void end_threads(struct workers *ws, bool leave_rest)
{
    pthread_mutex_lock(&ws->lock);
    ws->stopping = true;
    ws->leaves_rest = leave_rest;
    pthread_cond_broadcast(&ws->wake);
    pthread_mutex_unlock(&ws->lock);
    for (unsigned i = 0; i < ws->count; i++)
        thread_join(&ws->threads[i]);
    ws->count = 0;
}

void workers_stop(struct workers *ws)
{
    if (ws)
        end_threads(ws, true);
}

void workers_free(struct workers *ws)
{
    if (ws == NULL)
        return;
    end_threads(ws, false);
    pthread_mutex_destroy(&ws->lock);
    pthread_cond_destroy(&ws->wake);
    free(ws);
}
