/* Callbacks created in one round of the event loop are passed to the callback thread together, to wake it only once. */
#include "sdk/core/core_int.h"

#include "base/log.h"
#include "os/clock.h"

static _Thread_local int depth; /* number of nested callbacks: one that waits runs others meanwhile */

bool core_in_callback(void)
{
    return depth > 0;
}

static void run_callback(struct core_callback *cb)
{
    depth++;
    cb->fn(cb);
    depth--;
}

/* Passes the callbacks created in this round of the event loop to the callback thread. */
static void hand_over(struct net_loop *l, struct net_task *t)
{
    struct callbacks *c = LIST_ENTRY(t, struct callbacks, hand_over);
    if (c->made == NULL)
        return;
    pthread_mutex_lock(&c->lock);
    *c->end = c->made;
    c->end = c->made_end;
    bool wake = c->sleeping;
    pthread_mutex_unlock(&c->lock);
    c->made = NULL;
    c->made_end = &c->made;
    if (wake)
        pthread_cond_signal(&c->wake);
}

/* Takes the first waiting callback, or returns NULL. The caller holds c->lock. */
static struct core_callback *take_callback(struct callbacks *c)
{
    struct core_callback *cb = c->first;
    if (cb && (c->first = cb->next) == NULL)
        c->end = &c->first;
    return cb;
}

struct core_callback *core_next_callback(struct core *core, bool (*suits)(struct core_callback *next, void *arg),
                                         void *arg)
{
    struct callbacks *c = &core->callbacks;
    pthread_mutex_lock(&c->lock);
    struct core_callback *cb = c->first && suits(c->first, arg) ? take_callback(c) : NULL;
    pthread_mutex_unlock(&c->lock);
    return cb;
}

bool core_is_calling_back(struct core *core)
{
    struct callbacks *c = &core->callbacks;
    pthread_mutex_lock(&c->lock);
    bool has_work = c->calling || (c->sleeping && c->first);
    pthread_mutex_unlock(&c->lock);
    return has_work;
}

static void run_all(void *arg)
{
    struct callbacks *c = arg;
    pthread_sigmask(SIG_SETMASK, &c->signals, NULL);
    pthread_mutex_lock(&c->lock);
    for (;;) {
        struct core_callback *cb = take_callback(c);
        if (cb == NULL && c->stopping)
            break;
        if (cb == NULL) {
            c->sleeping = true;
            pthread_cond_wait(&c->wake, &c->lock);
            c->sleeping = false;
            continue;
        }
        c->calling = true;
        pthread_mutex_unlock(&c->lock);
        run_callback(cb);
        pthread_mutex_lock(&c->lock);
        c->calling = false;
    }
    pthread_mutex_unlock(&c->lock);
}

bool callbacks_run(struct callbacks *c, int64_t until_ms)
{
    bool any = false;
    do {
        pthread_mutex_lock(&c->lock);
        struct core_callback *cb = take_callback(c);
        pthread_mutex_unlock(&c->lock);
        if (cb == NULL)
            return any;
        any = true;
        run_callback(cb);
    } while (clock_mono_ms() < until_ms);
    return true;
}

void callbacks_init(struct callbacks *c, struct net_loop *loop, bool driven)
{
    c->loop = loop;
    c->driven = driven;
    c->hand_over.fn = hand_over;
    c->made_end = &c->made;
    c->end = &c->first;
    pthread_sigmask(SIG_SETMASK, NULL, &c->signals);
    pthread_mutex_init(&c->lock, NULL);
    pthread_cond_init(&c->wake, NULL);
}

void core_call_back(struct core *core, struct core_callback *cb)
{
    struct callbacks *c = &core->callbacks;
    bool first = c->made == NULL;
    net_assert_on_loop(c->loop);
    cb->next = NULL;
    *c->made_end = cb;
    c->made_end = &cb->next;
    if (!c->driven && !c->thread.running && thread_start(&c->thread, "crocket-calls", run_all, c))
        LOG_LIMITED(LOG_ERROR, "client", "cannot start the thread for callbacks, trying again with the next%s", "");
    if (first)
        net_loop_post_near(c->loop, &c->hand_over);
}

void callbacks_free(struct callbacks *c)
{
    pthread_mutex_lock(&c->lock);
    c->stopping = true;
    pthread_mutex_unlock(&c->lock);
    pthread_cond_signal(&c->wake);
    thread_join(&c->thread);
    hand_over(c->loop, &c->hand_over);
    callbacks_run(c, INT64_MAX);
    pthread_mutex_destroy(&c->lock);
    pthread_cond_destroy(&c->wake);
}
