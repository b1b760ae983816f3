/*
 * Pops that wait for messages. Each event loop has a list of them (struct pop_hold) for each group and topic.
 *
 *   1. pop_wait_hold adds the pop to the list and asks the store to report new messages in its queues. It then checks
 *      the queues again for messages that arrived before.
 *   2. When there are new messages, notifications are answered first; then each pop that would find messages runs
 *      again.
 *   3. A timer runs the pop once more shortly before the consumer stops waiting, or when an ordered queue is free
 *      again.
 *
 * A pop may find nothing although there seem to be messages. After three such tries in a row it pauses for 100 ms, so
 * that the loop does not spin. Pops whose consumer has disconnected are dropped when the next message arrives.
 */

#include "broker/offset/consumer_offset.h"
#include "broker/pop/pop_int.h"
#include "broker/topic/topic_manager.h"
#include "os/clock.h"
#include <stdlib.h>

enum {
    /* Limits for pops that find nothing although there seem to be messages: IN_VAIN_MAX tries in a row, then a pause of
     * IN_VAIN_MS. */
    IN_VAIN_MAX = 3,
    IN_VAIN_MS = 100,
};

static void run_hold(struct broker_loop *bl, struct pop_hold *h);
static void arrived(struct broker_loop *bl, struct loop_waiter *w);
static void nothing_arrives(struct loop_waiter *w);

static void woken(struct net_loop *loop, struct net_task *task)
{
    struct pop_hold *h = LIST_ENTRY(task, struct pop_hold, task);
    atomic_store(&h->posted, false);
    run_hold(broker_loop_of(h->broker, loop), h);
}

struct pop_hold *pop_holds_new(struct broker *b, struct pop_group *g, unsigned loops)
{
    struct pop_hold *holds = calloc(loops, sizeof *holds);
    for (unsigned i = 0; holds && i < loops; i++) {
        holds[i].broker = b;
        holds[i].group = g;
        holds[i].arrival = (struct loop_waiter){.wake = arrived, .drop = nothing_arrives};
        holds[i].task.fn = woken;
        list_init(&holds[i].pops);
        list_init(&holds[i].notices);
    }
    return holds;
}

static void free_list(struct list *held)
{
    LIST_POP_EACH(p, held, struct pop_op, node)
    pop_end(p, NULL);
}

/* Drops all pops when the broker ends. */
static void nothing_arrives(struct loop_waiter *w)
{
    struct pop_hold *h = LIST_ENTRY(w, struct pop_hold, arrival);
    free_list(&h->pops);
    free_list(&h->notices);
    free(h->linked);
    h->linked = NULL;
    h->linked_count = 0;
}

void pop_wait_wake(struct broker *b, struct pop_group *g, uint64_t loops)
{
    for (; loops; loops &= loops - 1) {
        unsigned i = (unsigned)__builtin_ctzll(loops);
        struct pop_hold *h = &g->holds[i];
        if (atomic_exchange(&h->posted, true))
            continue;
        net_loop_post(b->pool->loops[i], &h->task);
    }
}

void pop_wait_wake_all(struct broker *b, struct pop_group *g)
{
    pop_wait_wake(b, g, b->pool->count >= 64 ? UINT64_MAX : (UINT64_C(1) << b->pool->count) - 1);
}

static void arrived(struct broker_loop *bl, struct loop_waiter *w)
{
    struct pop_hold *h = LIST_ENTRY(w, struct pop_hold, arrival);
    h->in_vain = 0;
    run_hold(bl, h);
}

/* ---- checking for messages ---- */

/* Returns whether the notification's filter selects any message from `start` on. The filter is not checked for retry
 * topics, whose messages have passed it before, nor if there are too many messages or they are not in memory: the
 * result is then true. */
static bool wants_any(struct broker *b, const struct pop_op *p, const struct pop_group *g, struct cq *q, int64_t start)
{
    struct message_filter filter = p->read.filter;
    struct get_result r;
    if (!p->notice || g->kind != POP_NORMAL || message_filter_wants_all(&filter) ||
        cq_max(q) - start >= b->conf->maxMessageFilterNumForNotification)
        return true;
    store_get(b->store, q, start, 1, 1, message_filter_fn, &filter, false, &r);
    bool any = r.status != GET_NO_MATCHED_MESSAGE;
    store_release(b->store, &r);
    return any;
}

static bool queue_ready(struct broker_loop *bl, const struct pop_op *p, struct topic *t, struct pop_group *g,
                        int32_t id, int64_t *free_at)
{
    struct broker *b = bl->broker;
    struct cq *q = topic_queue(b->topics, t, id);
    struct pop_queue *pq = q ? pop_group_queue(g, id, true) : NULL;
    if (pq == NULL || pop_queue_busy(pq, net_loop_id(bl->loop)))
        return false;
    int64_t offset = offset_query(b->offsets, g->group, g->topic, id), until = INT64_MAX;
    if (offset < 0)
        offset = cq_min(q);
    if (!p->order) {
        offset = pop_queue_start(pq, offset);
        return cq_max(q) > offset && !pop_stopped(b, pq) && wants_any(b, p, g, q, offset);
    }
    pthread_mutex_lock(&pq->lock);
    bool blocked = pop_order_blocked(&pq->order, pop_attempt(p), p->invisible_ms, clock_wall_ms(), &until);
    pthread_mutex_unlock(&pq->lock);
    if (blocked && free_at && until < *free_at)
        *free_at = until;
    return !blocked && cq_max(q) > offset && wants_any(b, p, g, q, offset);
}

static bool topic_ready(struct broker_loop *bl, const struct pop_op *p, struct topic *t, struct pop_group *g,
                        int64_t *free_at)
{
    int queues = t ? atomic_load_explicit(&t->read_queues, memory_order_relaxed) : 0;
    for (int i = 0; i < queues; i++)
        if (queue_ready(bl, p, t, g, i, free_at))
            return true;
    return false;
}

bool pop_wait_ready(const struct pop_op *p, int64_t *free_at)
{
    struct broker_loop *bl = p->bl;
    struct broker *b = bl->broker;
    if (p->queue_id >= 0 ? queue_ready(bl, p, p->topic, p->group, p->queue_id, free_at)
                         : topic_ready(bl, p, p->topic, p->group, free_at))
        return true;
    for (int kind = POP_RETRY_V1; kind <= POP_RETRY_V2; kind++) {
        struct pop_group *g = p->group->retry[kind];
        struct topic *t = pop_retry_of(b, p->group, (enum pop_kind)kind);
        if (t && topic_ready(bl, p, t, g, free_at))
            return true;
    }
    return false;
}

/* ---- adding a pop to the list ---- */

static atomic_int *waiting_counter(const struct pop_op *p)
{
    if (p->queue_id < 0)
        return &p->group->waiting;
    struct pop_queue *q = pop_group_queue(p->group, p->queue_id, true);
    return q ? &q->waiting : &p->group->waiting;
}

static void stop_waiting(struct pop_op *p)
{
    list_del(&p->node);
    net_timer_cancel(p->bl->loop, &p->timer);
    atomic_fetch_sub(&p->bl->broker->pop->waiting, 1);
    if (!p->notice)
        atomic_fetch_sub(waiting_counter(p), 1);
}

/* Answers a notification when there are messages. */
static void notify(struct pop_op *p)
{
    pop_end(p, &(struct pop_result){.rest = p->rest});
}

static void timed_out(struct net_loop *loop, struct net_timer *t)
{
    struct pop_op *p = LIST_ENTRY(t, struct pop_op, timer);
    stop_waiting(p);
    if (!p->face->alive(p))
        pop_end(p, NULL);
    else if (!p->notice)
        pop_run_again(p);
    else if (pop_wait_ready(p, NULL))
        notify(p);
    else if (pop_wait_hold(p) != REFUSED_NOT)
        pop_end_empty(p, REFUSED_POLLING_TIMEOUT);
}

static bool link_queue(struct broker_loop *bl, struct pop_hold *h, int32_t id, struct cq *q)
{
    if (id >= h->linked_count) {
        int32_t want = id + 8;
        struct cq **grown = realloc(h->linked, (size_t)want * sizeof(struct cq *));
        if (grown == NULL)
            return false;
        memset(grown + h->linked_count, 0, (size_t)(want - h->linked_count) * sizeof(struct cq *));
        h->linked = grown;
        h->linked_count = want;
    }
    if (h->linked[id] != q && arrival_follow(bl, q, &h->arrival))
        h->linked[id] = q;
    return h->linked[id] == q;
}

/* Asks the store to report new messages in the queues that p pops, which will wake the pops in h. */
static void arm(struct broker_loop *bl, struct pop_hold *h, const struct pop_op *p)
{
    int32_t first = p->queue_id < 0 ? 0 : p->queue_id;
    int32_t end = p->queue_id < 0 ? atomic_load_explicit(&p->topic->read_queues, memory_order_relaxed) : first + 1;
    for (int32_t id = first; id < end; id++) {
        struct cq *q = topic_queue(bl->broker->topics, p->topic, id);
        if (q && link_queue(bl, h, id, q))
            store_queue_wait(q, net_loop_id(bl->loop));
    }
}

enum refusal_code pop_wait_hold(struct pop_op *p)
{
    struct broker_loop *bl = p->bl;
    struct broker *b = bl->broker;
    struct pop_hold *h = &p->group->holds[net_loop_id(bl->loop)];
    int64_t now = clock_wall_ms(), left = p->expires - POP_EARLY_MS - now, free_at = p->free_at;
    if (left <= 0)
        return REFUSED_POLLING_TIMEOUT;
    if (p->advanced)
        h->in_vain = 0;
    if (atomic_load(&b->pop->waiting) >= b->conf->maxPopPollingSize ||
        (!p->notice && atomic_load(waiting_counter(p)) > b->conf->popPollingSize))
        return REFUSED_POLLING_FULL;
    list_add_tail(p->notice ? &h->notices : &h->pops, &p->node);
    atomic_fetch_add(&b->pop->waiting, 1);
    if (!p->notice)
        atomic_fetch_add(waiting_counter(p), 1);
    arm(bl, h, p);
    /* A message that arrived before store_queue_wait was called wakes nobody, so check the queues again. */
    if (pop_wait_ready(p, &free_at)) {
        if (h->in_vain++ < IN_VAIN_MAX)
            pop_wait_wake(b, p->group, UINT64_C(1) << net_loop_id(bl->loop));
        else if (left > IN_VAIN_MS)
            left = IN_VAIN_MS;
    }
    if (free_at - now < left)
        left = free_at > now ? free_at - now : 1;
    p->timer.fn = timed_out;
    net_timer_set(bl->loop, &p->timer, left);
    return REFUSED_NOT;
}

/* ---- waking the pops in the list ---- */

static bool drop_dead(struct pop_op *p)
{
    if (p->face->alive(p))
        return false;
    stop_waiting(p);
    pop_end(p, NULL);
    return true;
}

static void wake_notices(struct broker_loop *bl, struct pop_hold *h)
{
    /* The newest notification is answered first: its consumer has the most time left for the pop that follows. */
    for (struct list *n = h->notices.prev, *before; n != &h->notices; n = before) {
        before = n->prev;
        struct pop_op *p = LIST_ENTRY(n, struct pop_op, node);
        if (drop_dead(p))
            continue;
        arm(bl, h, p);
        if (pop_wait_ready(p, NULL)) {
            stop_waiting(p);
            notify(p);
        }
    }
}

static void run_hold(struct broker_loop *bl, struct pop_hold *h)
{
    struct list all;
    /* true once a pop of any queue has found that there are no messages, so that the others need not look */
    bool none = false;
    wake_notices(bl, h);
    list_take(&all, &h->pops);
    LIST_POP_EACH(p, &all, struct pop_op, node)
    {
        if (drop_dead(p))
            continue;
        /* This broker is no longer the master. The consumer pops again, and that request is forwarded to the new
         * master. */
        if (!broker_leads(bl->broker)) {
            stop_waiting(p);
            pop_end_empty(p, REFUSED_POLLING_TIMEOUT);
            continue;
        }
        bool ready = false;
        if (!(none && p->queue_id < 0 && !p->order)) {
            arm(bl, h, p);
            ready = pop_wait_ready(p, NULL);
            none |= !ready && p->queue_id < 0 && !p->order;
        }
        if (ready) {
            stop_waiting(p);
            pop_run_again(p);
        } else {
            list_add_tail(&h->pops, &p->node);
        }
    }
}

/* ---- notifications ---- */

void pop_wait_notify(struct pop_op *p)
{
    if (pop_wait_ready(p, &p->free_at)) {
        notify(p);
        return;
    }
    enum refusal_code why = pop_wait_hold(p);
    if (why != REFUSED_NOT)
        pop_end_empty(p, why);
}
