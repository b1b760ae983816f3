/*
 * Threads for queues that are on several brokers, started when such queues exist: "old-segments" removes segments of
 * static topics whose messages were deleted, "queue-turns" finds out when groups may continue in queues that have moved
 * (broker/loop/queue_turns.h), "rate-shares" divides consume.rate among the brokers, "handovers" advances the hand-overs
 * of groups (broker/loop/handover.h), "group-starts" and "topic-groups" ask since when groups read topics
 * (broker/offset/group_start.h).
 */
#include "serve/backend/backend_int.h"

#include "broker/admin/static_topic.h"
#include "broker/loop/queue_turns.h"
#include "os/repeater.h"
#include <stdlib.h>

enum { SEGMENTS_EVERY_MS = 600000, TURNS_EVERY_MS = 50 };

struct queue_threads {
    struct backend *backend;
    struct repeater segments, turns, rates, handovers, pops, topics;
    atomic_bool cleans, asks, divides, hands_over, begins_pops, begins_topics; /* whether these threads run */
    struct rate_shares shares;
};

struct queue_threads *queue_threads_new(struct backend *be)
{
    struct queue_threads *q = calloc(1, sizeof *q);
    if (q == NULL)
        return NULL;
    q->backend = be;
    repeater_init(&q->segments);
    repeater_init(&q->turns);
    repeater_init(&q->rates);
    repeater_init(&q->handovers);
    repeater_init(&q->pops);
    repeater_init(&q->topics);
    return q;
}

static int64_t clean_segments(void *arg)
{
    struct queue_threads *q = arg;
    static_topics_clean(q->backend->broker, backend_ask_offset, q->backend);
    return SEGMENTS_EVERY_MS;
}

void backend_clean_segments(struct backend *be)
{
    struct queue_threads *q = be->queues;
    if (!atomic_exchange(&q->cleans, true) &&
        repeater_start_after(&q->segments, SEGMENTS_EVERY_MS, "old-segments", clean_segments, q, NULL))
        atomic_store(&q->cleans, false); /* the thread did not start; the next static topic starts it again */
}

/* If the thread does not start, the next call tries again. */
static void wake_or_start(struct queue_threads *q, struct repeater *r, atomic_bool *runs, const char *name,
                          int64_t (*step)(void *arg))
{
    if (atomic_exchange(runs, true))
        repeater_wake(r);
    else if (repeater_start(r, name, step, q, NULL))
        atomic_store(runs, false);
}

static int64_t ask_turns(void *arg)
{
    struct queue_threads *q = arg;
    return queue_turns_ask(q->backend->broker, backend_ask_offset, q->backend) ? TURNS_EVERY_MS : SEGMENTS_EVERY_MS;
}

void queue_threads_turns(void *arg)
{
    struct queue_threads *q = arg;
    wake_or_start(q, &q->turns, &q->asks, "queue-turns", ask_turns);
}

static int64_t divide_rates(void *arg)
{
    struct queue_threads *q = arg;
    return rate_shares_renew(q->backend, &q->shares);
}

void queue_threads_rates(void *arg)
{
    struct queue_threads *q = arg;
    wake_or_start(q, &q->rates, &q->divides, "rate-shares", divide_rates);
}

static int64_t hand_over(void *arg)
{
    const struct queue_threads *q = arg;
    return handovers_step(q->backend->broker, neighbour_handover, q->backend);
}

void queue_threads_handovers(void *arg)
{
    struct queue_threads *q = arg;
    wake_or_start(q, &q->handovers, &q->hands_over, "handovers", hand_over);
}

static int64_t begin_pops(void *arg)
{
    const struct queue_threads *q = arg;
    return group_starts_step(q->backend->broker) ? 0 : SEGMENTS_EVERY_MS;
}

static int64_t begin_topics(void *arg)
{
    const struct queue_threads *q = arg;
    return new_topics_step(q->backend->broker);
}

void queue_threads_starts(void *backend, enum start_work work)
{
    struct queue_threads *q = ((struct backend *)backend)->queues;
    if (work == START_OF_READS)
        wake_or_start(q, &q->pops, &q->begins_pops, "group-starts", begin_pops);
    else
        wake_or_start(q, &q->topics, &q->begins_topics, "topic-groups", begin_topics);
}

void queue_threads_stop(struct queue_threads *q)
{
    repeater_stop(&q->segments);
    repeater_stop(&q->turns);
    repeater_stop(&q->rates);
    repeater_stop(&q->handovers);
    repeater_stop(&q->pops);
    repeater_stop(&q->topics);
}

void queue_threads_free(struct queue_threads *q)
{
    if (q == NULL)
        return;
    repeater_free(&q->segments);
    repeater_free(&q->turns);
    repeater_free(&q->rates);
    repeater_free(&q->handovers);
    repeater_free(&q->pops);
    repeater_free(&q->topics);
    rate_shares_free(&q->shares);
    free(q);
}
