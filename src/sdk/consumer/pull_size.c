/*
 * Unless pullBatchSize is set, a pull from a backlog asks for as many messages as its queue has room for, since requests
 * cost more than messages. A queue never holds more than it could with usual pulls.
 *
 * Responses to other requests on the same connection wait behind those of pulls. So only some pulls are large at a time,
 * and none on a slow connection.
 */
#include "sdk/consumer/consumer.h"

enum {
    PULL_MOST = 1024,
    LARGE_PULLS = 16, /* open on one connection */
    LARGE_BESIDE_SENDS = 1,
    SENDS_US = 1000000, /* for so long after a send, a connection is likely to have more */
};

static int64_t least(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static bool wants_large_pulls(const struct process_queue *q)
{
    return q->k->part.conf.pullBatchSize == 0 && !q->pop && !q->is_slow && q->end_offset - q->next_offset > PULL_USUAL;
}

int32_t pull_size(const struct process_queue *q, const struct server *s)
{
    const crocket_consumer *k = q->k;
    if (!wants_large_pulls(q))
        return k->part.conf.pullBatchSize ? k->part.conf.pullBatchSize : PULL_USUAL;
    bool has_sends = s->pace.heard_us && core_now_us(s->core) - s->pace.heard_us < SENDS_US;
    if (s->large_pulls >= (has_sends ? LARGE_BESIDE_SENDS : LARGE_PULLS))
        return PULL_USUAL;
    return (int32_t)least(process_queue_room(q, &k->limits) + PULL_USUAL, PULL_MOST);
}

/* Returns whether the application has yet to get some of the queue's messages. Otherwise it may keep those that it has
 * until more arrive. */
static bool has_work(const struct process_queue *q)
{
    const crocket_consumer *k = q->k;
    if (k->way == BY_HANDLER && !k->in_order)
        return q->busy > k->part.conf.consumeThreadMax;
    const struct held_message *last = LIST_ENTRY(q->held.prev, struct held_message, node);
    return last->state == HELD_WAITING && last->again.heap_index == 0;
}

bool pull_waits_for_room(const struct process_queue *q)
{
    int64_t half = q->k->limits.messages / 2;
    return q->full && half > PULL_USUAL && q->count > half && wants_large_pulls(q) && has_work(q);
}

/* Only compressed bodies can take more memory than the response has bytes. */
bool pull_has_overflowed(const struct process_queue *q, int64_t taken)
{
    return taken >= PULL_USUAL && q->bytes > q->k->limits.bytes + PULL_BYTES && q->k->part.conf.pullBatchSize == 0;
}
