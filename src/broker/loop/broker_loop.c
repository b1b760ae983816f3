/*
 * Messages that have to be durable before the producer gets an answer are parked after their append, in a list sorted
 * by deadline. When more of the log is on the disk or on the replicas, a task on the loop ends them from the front of
 * the list. Those whose deadline has passed end as not safe: their records are in the log, but may not survive a
 * failure. The same applies to messages that are still parked when the broker ends.
 */
#include "broker/loop/broker_loop.h"

#include "base/minmax.h"
#include "broker/counts/send_counts.h"
#include "broker/counts/stats.h"
#include "broker/loop/overload.h"
#include "broker/topic/topic_manager.h"
#include "os/clock.h"
#include "store/replica.h"
#include <assert.h>
#include <stdlib.h>

enum { PARKED_FEW = 8, TOPICS_KNOWN = 4096 };

static void put_done(void *arg, void *user, const struct put_result *r)
{
    struct loop_put *p = user;
    p->done(arg, p, r);
}

/* Returns whether the batch has anything to commit. */
static bool complete_batch(struct broker_loop *bl)
{
    while (!list_empty(&bl->acks)) {
        struct loop_waiter *w = LIST_ENTRY(list_pop(&bl->acks), struct loop_waiter, node);
        w->wake(bl, w);
    }
    return store_batch_count(bl->batch) > 0;
}

/* Commits the loop's batch. The callbacks of a commit run any code of the protocols, which may store further messages,
 * such as one that a consumer has to give back. Those go to the other batch, and are committed next. */
static void end_of_round(struct net_loop *loop, struct net_hook *hook)
{
    struct broker_loop *bl = LIST_ENTRY(hook, struct broker_loop, hook);
    while (complete_batch(bl)) {
        struct store_batch *full = bl->batch, *next = bl->next_batch;
        catch_up_new(bl);
        bl->answered_ns = 0;
        bl->batch = next;
        store_batch_commit(full, put_done, bl);
        if (store_batch_count(next))
            bl->next_batch = full;
        else
            bl->batch = full; /* its memory is in the processor's cache, and the other batch stays small */
    }
}

/* ---- waiting until sends that were checked before a change of a topic are in the log ---- */

struct settling {
    pthread_mutex_t lock;
    pthread_cond_t done;
    unsigned left;
};
struct settling_loop {
    struct net_task task;
    struct broker_loop *bl;
    struct settling *all;
};

static void settle(struct net_loop *loop, struct net_task *t)
{
    struct settling_loop *s = LIST_ENTRY(t, struct settling_loop, task);
    end_of_round(loop, &s->bl->hook);
    pthread_mutex_lock(&s->all->lock);
    s->all->left--;
    pthread_cond_signal(&s->all->done);
    pthread_mutex_unlock(&s->all->lock);
}

void broker_loops_settle(struct broker *b)
{
    struct settling all = {PTHREAD_MUTEX_INITIALIZER, PTHREAD_COND_INITIALIZER, b->pool->count};
    struct settling_loop loops[NET_MAX_LOOPS];
    for (unsigned i = 0; i < b->pool->count; i++) {
        loops[i] = (struct settling_loop){.task.fn = settle, .bl = b->loops[i], .all = &all};
        if (net_on_loop(b->pool->loops[i])) /* also true if the loop does not run and would never execute a task */
            settle(b->pool->loops[i], &loops[i].task);
        else
            net_loop_post(b->pool->loops[i], &loops[i].task);
    }
    pthread_mutex_lock(&all.lock);
    while (all.left)
        pthread_cond_wait(&all.done, &all.lock);
    pthread_mutex_unlock(&all.lock);
    pthread_cond_destroy(&all.done);
    pthread_mutex_destroy(&all.lock);
}

/* ---- messages parked until they are durable ---- */

/* Returns when the message's wait ends, which depends on whether it still waits for the disk. The list is in the order of
 * the log, so its first message is the first one on the disk. */
static int64_t deadline_of(const struct broker *b, const struct loop_put *p, int64_t flushed)
{
    bool waits_for_disk = store_sync_flush(b->store) && flushed < p->end_offset;
    return p->parked_ms + (waits_for_disk ? b->store_conf->syncFlushTimeout : b->store_conf->slaveTimeout);
}

void broker_loop_park(struct broker_loop *bl, struct loop_put *p, int64_t end_offset)
{
    net_assert_on_loop(bl->loop);
    assert(end_offset <= store_log_end(bl->broker->store)); /* or a later record's sync would count for it */
    const struct store_conf *c = bl->broker->store_conf;
    p->next = NULL;
    p->end_offset = end_offset;
    p->parked_ms = net_loop_now_ms(bl->loop);
    *bl->parked_last = p;
    bl->parked_last = &p->next;
    if (atomic_fetch_add(&bl->parked_count, 1) == 0)
        net_timer_set(bl->loop, &bl->park_timer, min_i64(c->syncFlushTimeout, c->slaveTimeout));
    /* A flush that ended before parked_count was increased has not woken this loop. */
    if (broker_safe_end(bl->broker) >= end_offset)
        broker_loop_flushed(bl);
}

static void release_parked(struct broker_loop *bl)
{
    int64_t flushed = store_flushed(bl->broker->store); /* first, or a sync in between would look like a late replica */
    int64_t safe = broker_safe_end(bl->broker), now = clock_mono_ms();
    struct loop_put *p;
    bl->answered_ns = 0;
    while ((p = bl->parked_first) && (p->end_offset <= safe || deadline_of(bl->broker, p, flushed) <= now)) {
        bl->parked_first = p->next;
        if (bl->parked_first == NULL)
            bl->parked_last = &bl->parked_first;
        atomic_fetch_sub(&bl->parked_count, 1);
        p->durable(bl, p, p->end_offset <= safe);
    }
    if (p)
        net_timer_set(bl->loop, &bl->park_timer, deadline_of(bl->broker, p, flushed) - now);
    else
        net_timer_cancel(bl->loop, &bl->park_timer);
}

static void flushed_task(struct net_loop *loop, struct net_task *t)
{
    struct broker_loop *bl = LIST_ENTRY(t, struct broker_loop, flushed_task);
    atomic_store(&bl->flushed_posted, false);
    if (bl->broker->store) /* NULL: the broker is closed */
        release_parked(bl);
}

static void post_flushed(struct broker_loop *bl, bool near)
{
    unsigned parked = atomic_load(&bl->parked_count);
    if (parked == 0 || atomic_exchange(&bl->flushed_posted, true))
        return;
    /* The flusher's thread sends a few answers faster than the loop would; many would delay its next sync. */
    if (near && parked <= PARKED_FEW)
        net_loop_post_near(bl->loop, &bl->flushed_task);
    else
        net_loop_post(bl->loop, &bl->flushed_task);
}

/* An event loop runs the rounds of others only after its own, when it holds no lock. */
void broker_loop_flushed(struct broker_loop *bl)
{
    post_flushed(bl, net_loop_current() != NULL);
}

void broker_loop_flushed_near(struct broker_loop *bl)
{
    post_flushed(bl, true);
}

static void park_timeout(struct net_loop *loop, struct net_timer *t)
{
    release_parked(LIST_ENTRY(t, struct broker_loop, park_timer));
}

/* Encodes the properties that the broker adds to each message, once for each value of the trace switch. A later change
 * of the cluster name has no effect: the reply topic was created under the name at the start. */
static bool render_stamps(struct broker_loop *bl, bool trace_on)
{
    const struct broker_conf *conf = bl->broker->conf;
    struct buf *stamp = &bl->stamp[trace_on];
    struct str trace = trace_on ? STR_LIT("true") : STR_LIT("false");
    msg_property_add(stamp, STR_LIT(MSG_PROP_MSG_REGION), str_from(conf->regionId));
    msg_property_add(stamp, STR_LIT(MSG_PROP_TRACE_ON), trace);
    msg_property_add(stamp, STR_LIT(MSG_PROP_CLUSTER), str_from(conf->brokerClusterName));
    return buf_ok(stamp);
}

static void end_pause(struct net_loop *loop, struct net_timer *t)
{
    struct broker_loop *bl = LIST_ENTRY(t, struct broker_loop, pause_timer);
    struct list due; /* a waiter may pause again */
    list_init(&due);
    while (!list_empty(&bl->paused))
        list_add_tail(&due, list_pop(&bl->paused));
    /* NOLINTNEXTLINE(clang-analyzer-core.StackAddressEscape): `due` is empty after this loop */
    while (!list_empty(&due)) {
        struct loop_waiter *w = LIST_ENTRY(list_pop(&due), struct loop_waiter, node);
        w->wake(bl, w);
    }
}

void broker_loop_pause(struct broker_loop *bl, struct loop_waiter *w, int64_t ms)
{
    if (list_empty(&bl->paused) || net_loop_now_ms(bl->loop) + ms < bl->pause_timer.due_ms)
        net_timer_set(bl->loop, &bl->pause_timer, ms);
    list_add_tail(&bl->paused, &w->node);
}

struct broker_loop *broker_loop_new(struct broker *b, struct net_loop *loop)
{
    struct broker_loop *bl = calloc(1, sizeof *bl);
    if (bl == NULL)
        return NULL;
    bl->broker = b;
    bl->loop = loop;
    bl->hook.fn = end_of_round;
    bl->flushed_task.fn = flushed_task;
    bl->park_timer.fn = park_timeout;
    bl->parked_last = &bl->parked_first;
    list_init(&bl->away);
    list_init(&bl->acks);
    list_init(&bl->paused);
    bl->pause_timer.fn = end_pause;
    catch_up_init(bl);
    bl->overload = calloc(1, sizeof *bl->overload);
    bl->sends = calloc(1, sizeof *bl->sends);
    bl->topics = calloc(TOPICS_KNOWN, sizeof(struct topic *));
    bl->random = (uint32_t)clock_mono_ns() | 1;
    bl->puts = stats_item(b->stats, STATS_BROKER_PUT_NUMS, str_from(b->conf->brokerClusterName));
    bl->gets = stats_item(b->stats, STATS_BROKER_GET_NUMS, str_from(b->conf->brokerClusterName));
    bl->batch = store_batch_new(b->store);
    bl->next_batch = store_batch_new(b->store);
    if (!(bl->overload && bl->sends && bl->topics && bl->batch && bl->next_batch && render_stamps(bl, false) &&
          render_stamps(bl, true))) {
        broker_loop_free(bl);
        return NULL;
    }
    net_loop_hook(loop, &bl->hook);
    return bl;
}

static void drop_all(struct list *waiters)
{
    while (!list_empty(waiters)) {
        struct loop_waiter *w = LIST_ENTRY(list_pop(waiters), struct loop_waiter, node);
        w->drop(w);
    }
}

void broker_loop_free(struct broker_loop *bl)
{
    if (bl == NULL)
        return;
    store_batch_free(bl->batch);
    store_batch_free(bl->next_batch);
    while (bl->parked_first) {
        struct loop_put *p = bl->parked_first;
        bl->parked_first = p->next;
        p->durable(bl, p, false);
    }
    net_timer_cancel(bl->loop, &bl->pause_timer);
    drop_all(&bl->acks);
    drop_all(&bl->paused);
    catch_up_free(bl);
    free(bl->overload);
    free(bl->sends);
    buf_free(&bl->scratch);
    arena_free(&bl->arena);
    for (int i = 0; i < 2; i++)
        buf_free(&bl->stamp[i]);
    free(bl->topics);
    free(bl);
}

struct broker_loop *broker_loop_of(struct broker *b, struct net_loop *loop)
{
    return b->loops[net_loop_id(loop)];
}

struct net_loop *broker_loop_net(const struct broker_loop *bl)
{
    return bl->loop;
}

struct topic *broker_loop_topic(struct broker_loop *bl, struct str name)
{
    struct topic **known = &bl->topics[str_hash(name) % TOPICS_KNOWN], *t = *known;
    if (t && str_eq(t->name, name) && !atomic_load(&t->deleted))
        return t;
    t = topic_find(bl->broker->topics, name);
    if (t)
        *known = t;
    return t;
}

/* Returns a random number (xorshift), only to spread messages over queues. */
uint32_t broker_loop_random(struct broker_loop *bl)
{
    uint32_t x = bl->random;
    x ^= x << 13;
    x ^= x >> 17;
    x ^= x << 5;
    return bl->random = x;
}

int64_t broker_safe_end(const struct broker *b)
{
    int64_t copied = atomic_load(&b->copied);
    /* A broker that was master until now still has sends that wait for replicas. The next master reports how far enough
     * replicas have the log. */
    if (b->epochs && broker_is_slave(b))
        copied = store_confirmed(b->store);
    int64_t flushed = store_sync_flush(b->store) ? store_flushed(b->store) : copied;
    return copied < flushed ? copied : flushed;
}
