/*
 * Without a handler, the application polls for messages. They are fetched in advance as for handlers, up to the same
 * limits. A message counts as consumed when the application polls again (autoCommit=true), or calls
 * crocket_commit_offsets. An open message, one that was taken or has failed, stays in its queue instead and goes the
 * way of a handler's pending message (handle.c). With explicitAck all messages are open.
 */
#include "sdk/consumer/consumer.h"

#include "os/clock.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/eventfd.h>

struct poll {
    struct list node;
    crocket_consumer *k;
    crocket_message **messages;
    size_t max, count;
    bool open; /* the application reports a result for each message */
    int64_t timeout_ms;
    struct net_timer limit;
    sem_t done;
};

/* ---- passing messages to the application, on the event loop ---- */

/* Gives a message to the application. open: it reports the result with crocket_consumed. */
static crocket_message *give(struct process_queue *q, struct held_message *h, bool open)
{
    crocket_message *m = crocket_message_keep(h->m);
    h->open = open;
    q->given = h->offset;
    if (h->lease) {
        h->lease->begun_ms = clock_mono_ms();
        intake_move(h->lease, LEASE_PENDING);
    }
    if (open || q->pop) {
        handle_elsewhere(h);
        atomic_store(&h->begun_ms, q->k->part.conf.explicitAck ? clock_mono_ms() : 0);
        if (!q->pop && q->polled == h->offset && q->k->part.conf.autoCommit)
            q->polled++; /* its result counts even if no poll follows, as when the queue leaves */
        return m;
    }
    if (h->offset < q->polled) /* it had failed, and needs a new confirmation */
        q->polled = h->offset;
    handle_by_poll(h);
    process_queue_remove(q, h);
    held_free(h);
    return m;
}

static size_t take_from(struct process_queue *q, crocket_message **out, size_t max, bool open)
{
    size_t n = 0;
    if (q->keys && !q->k->broadcast && !lock_holds(q))
        return 0;
    if (open && orders_whole_queues(q->k))
        max = 1; /* the next one may be handled only if this one succeeds */
    struct list *l = q->held.next;
    for (struct list *next; n < max && l != &q->held; l = next) {
        struct held_message *h = LIST_ENTRY(l, struct held_message, node);
        next = l->next;
        if (h->state == HELD_WAITING && h->again.heap_index == 0 && (!h->lease || intake_may_begin(h->lease)))
            out[n++] = give(q, h, open);
        else if (orders_whole_queues(q->k))
            break;
    }
    if (n && max == 1 && l != &q->held) { /* for an application that takes them one by one */
        message_prefetch(LIST_ENTRY(l, struct held_message, node)->m, out[0]);
        __builtin_prefetch(l->next);
    }
    if (n && q->full)
        pull_next(q);
    return n;
}

/* Takes messages from each queue in turn. */
static size_t take_messages(const struct poll *p)
{
    crocket_consumer *k = p->k;
    size_t n = 0, queues = 0;
    for (struct list *l = k->queues.next; l != &k->queues; l = l->next)
        queues++;
    while (n < p->max && queues--) {
        struct process_queue *q = LIST_ENTRY(k->queues.next, struct process_queue, node);
        list_del(&q->node);
        list_add_tail(&k->queues, &q->node);
        if (!q->paused && !k->paused)
            n += take_from(q, p->messages + n, p->max - n, p->open);
    }
    if (!p->open)
        atomic_fetch_add(&k->counts.consumed, (int64_t)n);
    return n;
}

static void acknowledge_polled(struct process_queue *q)
{
    LIST_EACH_SAFE(h, &q->held, struct held_message, node) {
        if (h->state == HELD_PENDING && !h->open && handle_give_up(h)) {
            intake_finish(h);
            handle_ended(h, true);
        }
    }
}

/* Returns the offset of the first message that the application has not had yet. */
static int64_t first_new(const struct process_queue *q)
{
    LIST_EACH(h, &q->held, struct held_message, node) {
        if (!h->open)
            return h->offset;
    }
    return q->next_offset;
}

void poll_consumed(crocket_consumer *k)
{
    if (k->way == BY_HANDLER) /* its pending messages were not polled */
        return;
    LIST_EACH(q, &k->queues, struct process_queue, node) {
        if (q->pop)
            acknowledge_polled(q);
        else
            q->polled = first_new(q);
    }
    intake_go_on(k);
}

struct taking_back {
    crocket_consumer *k;
    crocket_message *m;
};

static void take_back(struct core *c, void *arg)
{
    const struct taking_back *t = arg;
    struct process_queue *q = process_queue_find(t->k, t->m->queue);
    if (q == NULL || q->pop || t->m->queue_offset >= first_new(q))
        return;
    struct held_message *h = held_new();
    if (h == NULL) {
        queue_restart(q, t->m->queue_offset < offset_now(q) ? t->m->queue_offset : offset_now(q));
        return;
    }
    h->m = crocket_message_keep(t->m);
    h->offset = t->m->queue_offset;
    h->open = true;
    process_queue_put_back(q, h);
    handle_elsewhere(h);
}

void poll_take_back(crocket_consumer *k, crocket_message *m)
{
    if (cores_usable(k->part.share, NULL))
        core_visit(k->part.core, take_back, &(struct taking_back){k, m});
}

static void finish_poll(struct poll *p)
{
    net_timer_cancel(consumer_loop(p->k), &p->limit);
    list_del(&p->node);
    sem_post(&p->done);
}

static void time_over(struct net_loop *l, struct net_timer *t)
{
    finish_poll(LIST_ENTRY(t, struct poll, limit));
}

/* Shows the application's event loop that it should poll, or that nothing is left. */
static void show_ready(const crocket_consumer *k, bool ready)
{
    eventfd_t none;
    if (k->ready_fd >= 0)
        (void)(ready ? eventfd_write(k->ready_fd, 1) : eventfd_read(k->ready_fd, &none));
}

void poll_serve(crocket_consumer *k)
{
    while (!list_empty(&k->polls)) {
        struct poll *p = LIST_ENTRY(k->polls.next, struct poll, node);
        p->count = take_messages(p);
        if (p->count == 0)
            return;
        finish_poll(p);
    }
    show_ready(k, true);
}

static void begin_poll(struct core *c, void *poll)
{
    struct poll *p = poll;
    p->k->has_polled |= !p->open;
    if (p->k->has_polled && p->k->part.conf.autoCommit)
        poll_consumed(p->k);
    p->count = take_messages(p);
    if (p->count == 0 && p->max)
        show_ready(p->k, false);
    if (p->count || p->timeout_ms <= 0) {
        sem_post(&p->done);
        return;
    }
    p->limit.fn = time_over;
    list_add_tail(&p->k->polls, &p->node);
    net_timer_set(core_loop(c), &p->limit, p->timeout_ms);
}

/* ---- functions of the interface ---- */

static size_t wait_for_messages(struct poll *p, const crocket_error **err)
{
    if (!cores_usable(p->k->part.share, err) || !consumer_begin(p->k, BY_POLL, err))
        return 0;
    sem_init(&p->done, 0, 0);
    core_visit(p->k->part.core, begin_poll, p);
    core_wait(p->k->part.core, &p->done);
    sem_destroy(&p->done);
    error_give(err, NULL);
    return p->count;
}

size_t crocket_poll(crocket_consumer *k, crocket_message **messages, size_t max, int64_t timeout_ms,
                    const crocket_error **err)
{
    if (k->part.conf.explicitAck)
        return crocket_take_many(k, messages, max, timeout_ms, err);
    struct poll p = {.k = k, .messages = messages, .max = max, .timeout_ms = max ? core_timeout(timeout_ms) : 0};
    return wait_for_messages(&p, err);
}

size_t crocket_take_many(crocket_consumer *k, crocket_message **messages, size_t max, int64_t timeout_ms,
                         const crocket_error **err)
{
    struct poll p = {.k = k, .messages = messages, .max = max, .open = true};
    p.timeout_ms = max ? core_timeout(timeout_ms) : 0;
    return wait_for_messages(&p, err);
}

crocket_message *crocket_take(crocket_consumer *k, int64_t timeout_ms, const crocket_error **err)
{
    crocket_message *m = NULL;
    crocket_take_many(k, &m, 1, timeout_ms, err);
    return m;
}

static void open_ready_fd(struct core *c, void *consumer)
{
    crocket_consumer *k = consumer;
    if (k->ready_fd < 0)
        k->ready_fd = eventfd(1, EFD_NONBLOCK | EFD_CLOEXEC); /* messages may have come already */
}

int crocket_poll_fd(crocket_consumer *k, const crocket_error **err)
{
    if (!cores_usable(k->part.share, err) || !consumer_begin(k, BY_POLL, err))
        return -1;
    core_visit(k->part.core, open_ready_fd, k);
    if (k->ready_fd < 0)
        fail(err, CROCKET_NO_MEMORY, TEMPORARY, "cannot open a descriptor for crocket_poll_fd: %s", strerror(errno));
    else
        error_give(err, NULL);
    return k->ready_fd;
}

struct pausing {
    crocket_consumer *k;
    const crocket_queue *queue;
    bool pause;
};

/* Cancels the open pull of a paused queue, as its answer could bring messages. */
static void forget_pull(struct process_queue *q)
{
    if (q->pulling && !q->pop)
        pull_cancel(q);
}

static void set_paused(struct core *c, void *arg)
{
    const struct pausing *p = arg;
    crocket_consumer *k = p->k;
    if (p->queue == NULL)
        k->paused = p->pause;
    LIST_EACH(q, &k->queues, struct process_queue, node) {
        if (q->queue == p->queue || (p->queue == NULL && !p->pause))
            q->paused = p->pause;
        if (q->paused || k->paused)
            forget_pull(q);
        pull_next(q);
    }
    poll_serve(k);
}

void crocket_pause(crocket_consumer *k, const crocket_queue *queue)
{
    if (cores_usable(k->part.share, NULL))
        core_visit(k->part.core, set_paused, &(struct pausing){k, queue, true});
}

void crocket_resume(crocket_consumer *k, const crocket_queue *queue)
{
    if (cores_usable(k->part.share, NULL))
        core_visit(k->part.core, set_paused, &(struct pausing){k, queue, false});
}
