/*
 * Finds out where a queue goes on: the newest copy in the target says where it came from. It is the last message there,
 * except in a former home, which may have taken messages of its own until it learned of the switch.
 */
#include "mirror/mirror_int.h"

#include "client/message/pull.h"
#include <errno.h>

enum { LOOKED_BACK_MAX = 4096 };

struct newest_copy {
    const struct mirror_queue *queue;
    int64_t at, origin; /* at: its offset in the target; -1: there is none */
    int64_t read_to;
};

static bool note_copy(void *arg, const struct rmq_walk *w, const struct msg_view *v)
{
    struct newest_copy *n = arg;
    int64_t origin = mirror_origin(v->m.properties, n->queue->origin);
    if (origin >= 0) {
        n->at = v->m.queue_offset;
        n->origin = origin;
    }
    n->read_to = v->m.queue_offset + 1;
    return true;
}

/* Looks for the newest copy in [low, end), from the end and in growing steps. */
static int find_newest(struct mirror_pair *p, struct newest_copy *n, int64_t low, int64_t end, struct err *err)
{
    const struct rmq_queue *to = &n->queue->to;
    int64_t step = 1;
    for (int64_t high = end; high > low && n->at < 0; step *= step < LOOKED_BACK_MAX ? 8 : 1) {
        const struct rmq_walk w = {
            .queue = to, .from = high - step > low ? high - step : low, .to = high, .fn = note_copy, .arg = n};
        if (rmq_walk(&p->target, &w, err))
            return -1;
        if (high == end && n->read_to < end)
            return err_set(err, EAGAIN, "the newest message of queue %d of topic %.*s in the target is not durable yet",
                           to->id, STR_ARG(to->topic));
        high = w.from;
    }
    return 0;
}

int mirror_place(struct mirror_pair *p, struct mirror_queue *q, struct err *err)
{
    struct mirror_ends e = {.first = q->start.home, .committed = -1};
    struct newest_copy n = {.queue = q, .at = -1, .origin = -1};
    bool moved = q->topic->epoch > 0;
    if ((e.first == 0 && !p->alone && rmq_min_offset(&p->source, &q->from, &e.first, err)) ||
        rmq_written_offset(&p->target, &q->to, &e.to_max, err) || rmq_min_offset(&p->target, &q->to, &e.to_min, err))
        return -1;
    int64_t low = moved ? q->start.other : e.to_max - 1;
    low = low > e.to_min ? low : e.to_min;
    if (!p->to_java && find_newest(p, &n, low, e.to_max, err))
        return -1;
    if (n.at < 0 && e.to_min > q->start.other && !p->alone &&
        rmq_committed(&p->source, str_from(p->group), &q->from, &e.committed, err))
        return -1;
    e.origin = n.origin;
    e.has_own = moved;
    int64_t next = mirror_next(&e);
    if (next < 0)
        return err_set(
            err, EEXIST,
            "queue %d of topic %.*s on broker %.*s of the target ends with a message that is not from queue %d "
            "of broker %.*s: delete the topic there, or leave it out with --topics",
            q->to.id, STR_ARG(q->to.topic), STR_ARG(p->to_side.broker), q->from.id, STR_ARG(p->from_side.broker));
    q->next = q->copied = q->gapless = next;
    q->end = e.to_max;
    q->tail = n.at >= 0 ? n.at + 1 : low < e.to_max ? low : e.to_max;
    return 0;
}
