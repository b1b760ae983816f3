#include "sdk/consumer/process_queue.h"

#include <assert.h>

void process_queue_init(struct process_queue *q)
{
    list_init(&q->node);
    list_init(&q->calls);
    list_init(&q->acks.calls);
    list_init(&q->held);
    list_init(&q->hungry);
    q->next_offset = q->end_offset = q->polled = q->saved = -1;
}

static void add_before(struct process_queue *q, struct list *next, struct held_message *h)
{
    h->q = q;
    list_add_tail(next, &h->node);
    q->count++;
    q->bytes += (int64_t)h->m->size;
}

void process_queue_add(struct process_queue *q, struct held_message *h)
{
    h->offset = h->m->queue_offset;
    add_before(q, &q->held, h);
}

void process_queue_add_first(struct process_queue *q, struct held_message *h)
{
    add_before(q, q->held.next, h);
}

void process_queue_remove(struct process_queue *q, struct held_message *h)
{
    assert(h->q == q && q->count > 0);
    list_del(&h->node);
    q->count--;
    q->bytes -= (int64_t)h->m->size;
}

static int64_t offset_of(struct list *node)
{
    return LIST_ENTRY(node, struct held_message, node)->offset;
}

void process_queue_put_back(struct process_queue *q, struct held_message *h)
{
    struct list *next = q->held.next;
    while (next != &q->held && offset_of(next) < h->offset)
        next = next->next;
    add_before(q, next, h);
}

/* In order by key, what was consumed behind a failing message counts too: a crash repeats all of it. */
static int64_t span_of(const struct process_queue *q)
{
    if (q->keys && q->count)
        return q->next_offset - offset_of(q->held.next);
    return q->count ? offset_of(q->held.prev) - offset_of(q->held.next) : 0;
}

int64_t process_queue_room(const struct process_queue *q, const struct queue_limits *limits)
{
    int64_t by_count = limits->messages - q->count, by_span = limits->span - span_of(q);
    return limits->span && by_span < by_count ? by_span : by_count;
}

bool process_queue_is_full(const struct process_queue *q, const struct queue_limits *limits)
{
    if (q->count > limits->messages || q->bytes > limits->bytes)
        return true;
    return limits->span && span_of(q) > limits->span;
}

int64_t process_queue_offset(const struct process_queue *q)
{
    return list_empty(&q->held) ? q->next_offset : offset_of(q->held.next);
}
