/*
 * States of a queue that a consumer gets and gives up:
 *
 *   joining    the queue is locked, if messages come in order; its offset is requested (offsets.c); pulls begin
 *   leaving    no more handlers are called. The offset is saved now, and again when the running handlers have ended
 *   gone       the broker's lock is released. If no queue is left, a consumer that shuts down ends
 */
#include "sdk/consumer/consumer.h"

#include "os/clock.h"
#include "sdk/blocks.h"
#include "sdk/consumer/keys.h"

#include <assert.h>
#include <stdlib.h>

enum {
    /* A queue's next owner begins to consume after a pause. So results of handlers that end this soon after the queue
     * was given up are still saved. */
    LATE_MS = 400,
    PAUSE_MIN_MS = 20,
    PAUSE_MAX_MS = 1000,
};

/* ---- messages ---- */

struct held_message *held_new(void)
{
    struct held_message *h = block_new(sizeof *h);
    if (h)
        *h = (struct held_message){0};
    return h;
}

void held_free(struct held_message *h)
{
    net_timer_cancel(consumer_loop(h->q->k), &h->again);
    if (h->lease)
        lease_let_go(h->lease);
    struct held_message *next = keys_remove(h);
    if (next)
        handle_first_of_key(next);
    crocket_message_free(h->m);
    crocket_message_free(h->original);
    free(h->reason);
    block_free(h, sizeof *h);
}

void held_let_go(struct held_message *h)
{
    if (h->state == HELD_PENDING && !handle_give_up(h))
        h->q->busy++; /* the queue has to wait until crocket_consumed has returned in another thread */
    else if (h->state != HELD_BUSY)
        held_free(h);
}

void held_drop(struct held_message *h)
{
    process_queue_remove(h->q, h);
    atomic_store(&h->skip, true);
    h->stale = true;
    held_let_go(h);
}

/* ---- finding a queue ---- */

struct process_queue *process_queue_find(const crocket_consumer *k, const crocket_queue *queue)
{
    for (struct list *n = k->queues.next; n != &k->queues; n = n->next)
        if (LIST_ENTRY(n, struct process_queue, node)->queue == queue)
            return LIST_ENTRY(n, struct process_queue, node);
    return NULL;
}

struct server *queue_server(const struct process_queue *q, bool any, int64_t id)
{
    const struct core_broker *b = broker_with(q->k->part.core, q->queue);
    struct server *s = b ? broker_server(b, id) : NULL;
    if (b == NULL || !any || (s && !s->pace.doubt))
        return s;
    for (size_t i = 0; i < b->count; i++)
        if (!b->at[i].server->pace.doubt)
            return b->at[i].server;
    return s || b->count == 0 ? s : b->at[0].server;
}

/* ---- adding queues ---- */

static void go_on(struct net_loop *l, struct net_timer *t)
{
    struct process_queue *q = LIST_ENTRY(t, struct process_queue, again);
    if (q->pop || q->next_offset >= 0)
        pull_next(q);
    else
        offset_find(q);
}

void queue_go_on_in(struct process_queue *q, int64_t ms)
{
    q->again.fn = go_on;
    net_timer_set(consumer_loop(q->k), &q->again, ms);
}

void queue_try_later(struct process_queue *q)
{
    q->pause_ms = q->pause_ms ? q->pause_ms * 2 : PAUSE_MIN_MS;
    if (q->pause_ms > PAUSE_MAX_MS)
        q->pause_ms = PAUSE_MAX_MS;
    route_doubt(route_now(q->k->part.core, str_from(q->queue->topic)));
    queue_go_on_in(q, q->pause_ms);
}

void queue_join(struct consumer_subscription *topic, const crocket_queue *queue, int64_t wait_ms, bool pop)
{
    crocket_consumer *k = topic->k;
    struct process_queue *q = calloc(1, sizeof *q);
    if (q == NULL || (k->by_key && (q->keys = keys_new()) == NULL)) {
        free(q);
        balance_within(k, 1000);
        return;
    }
    process_queue_init(q);
    q->k = k;
    q->topic = topic;
    q->queue = queue;
    q->pop = pop;
    q->saved_commit = k->commits;
    list_add_tail(&k->queues, &q->node);
    if (pop) {
        k->intake.queues++;
        pull_next(q);
    } else if (k->in_order && !k->broadcast) {
        lock_take(q);
    } else if (wait_ms) {
        queue_go_on_in(q, wait_ms);
    } else {
        offset_find(q);
    }
}

/* Drops the messages that follow `last` in the queue's list, and pulls from the offset. */
static void fetch_again(struct process_queue *q, const struct list *last, int64_t offset)
{
    while (q->held.prev != last)
        held_drop(LIST_ENTRY(q->held.prev, struct held_message, node));
    pull_cancel(q);
    net_timer_cancel(consumer_loop(q->k), &q->again);
    q->full = false;
    q->next_offset = offset;
    if (offset >= 0)
        pull_next(q);
}

void queue_restart(struct process_queue *q, int64_t offset)
{
    q->polled = offset;
    fetch_again(q, &q->held, offset);
}

void queue_restart_behind(struct held_message *h)
{
    struct process_queue *q = h->q;
    if (q->polled > h->offset + 1)
        q->polled = h->offset + 1;
    q->given = h->offset;
    fetch_again(q, &h->node, h->offset + 1);
}

bool queue_for_one(crocket_consumer *k, crocket_message *m, const struct core_asked *from)
{
    struct process_queue *q = calloc(1, sizeof *q);
    struct held_message *h = held_new();
    struct core_asked *asked = malloc(sizeof *asked);
    if (q == NULL || h == NULL || asked == NULL) {
        free(q);
        block_free(h, sizeof *h);
        free(asked);
        return false;
    }
    *asked = *from;
    process_queue_init(q);
    q->k = k;
    q->asked = asked;
    q->leaving = true; /* a queue for one message only: it ends when the message is handled */
    list_add_tail(&k->leaving, &q->node);
    h->m = m;
    process_queue_add(q, h);
    handle(h);
    return true;
}

/* ---- giving up queues ---- */

/* Stops waiting for the results of pending messages. Returns false if crocket_consumed is running for one of them. */
static bool give_up_pending(struct process_queue *q)
{
    LIST_EACH(h, &q->held, struct held_message, node) {
        if (h->state == HELD_PENDING && !handle_give_up(h))
            return false;
    }
    return true;
}

static bool may_save(const struct process_queue *q)
{
    const crocket_consumer *k = q->k;
    if (q->unsaved || q->asked)
        return false;
    if (k->in_order && !k->broadcast)
        return lock_holds(q);
    return (k->ending && !k->gone) || clock_mono_ms() - q->left_ms < LATE_MS;
}

bool queue_may_return(const struct process_queue *q)
{
    return !q->k->in_order && !q->saving && !may_save(q);
}

/* Returns whether the queue has to wait until the application reports a result: in an ordered queue, as the next owner
 * must not overtake the message, because an operator's request waits for it, or to keep a slow task hidden. */
static bool waits_for_application(const struct process_queue *q)
{
    const crocket_consumer *k = q->k;
    if (k->ending || !(k->in_order || q->asked || (q->pop && k->part.conf.popRenewLimit)))
        return false;
    LIST_EACH(h, &q->held, struct held_message, node) {
        if (h->state == HELD_PENDING)
            return true;
    }
    return false;
}

static void forget(struct process_queue *q)
{
    assert(q->busy == 0 && !q->saving); /* no result and no offset is on its way */
    crocket_consumer *k = q->k;
    for (struct list *n; (n = list_pop(&q->held));) {
        if (q->pop)
            lease_abandon(LIST_ENTRY(n, struct held_message, node));
        held_free(LIST_ENTRY(n, struct held_message, node));
    }
    acks_flush(q);
    net_timer_cancel(consumer_loop(k), &q->renew);
    net_timer_cancel(consumer_loop(k), &q->again);
    calls_forget(&q->calls);
    acks_forget(q);
    list_del(&q->node);
    free(q->asked);
    free(q->keys);
    free(q);
    consumer_check_end(k);
}

void queue_leave_on(struct process_queue *q)
{
    if (q->busy || q->saving || q->locking || waits_for_application(q) || (may_save(q) && offset_save(q)) ||
        !give_up_pending(q))
        return;
    if (q->k->in_order && !q->k->broadcast && q->asked == NULL)
        lock_give(q);
    forget(q);
}

static void leave_on(struct net_loop *l, struct net_timer *t)
{
    queue_leave_on(LIST_ENTRY(t, struct process_queue, again));
}

void queue_leave_soon(struct process_queue *q)
{
    q->again.fn = leave_on;
    net_timer_set(consumer_loop(q->k), &q->again, 0);
}

/* Other members get the messages that wait now, and not only when the running handlers have ended. */
static void stop_popping(struct process_queue *q)
{
    q->k->intake.queues--;
    list_del(&q->hungry);
    intake_release(q);
    LIST_EACH_SAFE(h, &q->held, struct held_message, node) {
        lease_give_back_unbegun(h);
    }
}

void queue_leave(struct process_queue *q)
{
    crocket_consumer *k = q->k;
    q->leaving = true;
    q->topic = NULL;
    q->left_ms = clock_mono_ms();
    list_del(&q->node);
    list_add_tail(&k->leaving, &q->node);
    net_timer_cancel(consumer_loop(k), &q->again);
    calls_forget(&q->calls);
    if (q->pop)
        stop_popping(q);
    LIST_EACH(h, &q->held, struct held_message, node) {
        atomic_store(&h->skip, true);
        net_timer_cancel(consumer_loop(k), &h->again);
    }
    if (!q->locked)
        net_timer_cancel(consumer_loop(k), &q->renew);
    if (q->busy && !k->in_order)
        offset_save(q); /* save the offset now, as the queue's next owner may request it at once */
    else
        queue_leave_on(q);
}
