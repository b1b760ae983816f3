/*
 * Finds out where queues go on: the newest copy in the target says where it came from. It is the last message there,
 * except in a former home, which may have taken messages of its own until it learned of the switch.
 *
 * An offset alone proves nothing, since a topic that is created anew, or restored from a backup, uses its offsets again. So
 * a queue goes on only if the source has the same message at that offset, or has let it expire.
 */
#include "mirror/mirror_int.h"

#include "base/need.h"
#include "client/message/pull.h"
#include "wire/remoting/codes.h"
#include <stdlib.h>

enum { LOOKED_BACK_MAX = 4096 };

/* ---- the newest copy ---- */

struct newest_copy {
    struct mirror_queue *queue;
    int64_t low;     /* it is not in front of this offset of the target */
    int64_t at;      /* its offset there; -1: there is none */
    int64_t read_to; /* the target was read up to here */
};

static bool note_copy(void *arg, const struct rmq_walk *w, const struct msg_view *v)
{
    struct newest_copy *n = arg;
    int64_t origin = mirror_origin(v->m.properties, n->queue->origin);
    if (origin >= 0 && v->m.queue_offset < n->queue->end) {
        n->at = v->m.queue_offset;
        n->queue->anchor = (struct mirror_anchor){origin, mirror_identity_of(v, true)};
    }
    n->read_to = v->m.queue_offset + 1;
    return true;
}

static void note_last(const struct rmq_peek *peek, const struct rmq_pulled *pulled, const struct msg_view *v)
{
    const struct newest_copy *n = peek->arg;
    if (v)
        note_copy(peek->arg, NULL, v);
    if (n->read_to != n->queue->end)
        err_set(peek->why, EAGAIN, "the newest message of queue %d of topic %.*s in the target is not durable yet",
                peek->queue->id, STR_ARG(peek->queue->topic));
}

/* Looks for the newest copy in front of the last message, in growing steps. */
static int look_back(struct mirror_pair *p, struct newest_copy *n, struct err *err)
{
    int64_t step = 8;
    for (int64_t high = n->queue->end - 1; high > n->low && n->at < 0; step *= step < LOOKED_BACK_MAX ? 8 : 1) {
        const struct rmq_walk w = {.queue = &n->queue->to,
                                   .from = high - step > n->low ? high - step : n->low,
                                   .to = high,
                                   .fn = note_copy,
                                   .arg = n};
        if (rmq_walk(&p->target, &w, err))
            return -1;
        high = w.from;
    }
    return 0;
}

/* ---- the original ---- */

static void compare_anchor(const struct rmq_peek *peek, const struct rmq_pulled *pulled, const struct msg_view *v)
{
    const struct mirror_queue *q = peek->arg;
    if (v && v->m.queue_offset == peek->offset && !mirror_is_same(q->anchor.identity, mirror_identity_of(v, false)))
        err_set(peek->why, MIRROR_DIVERGED,
                "message %lld of queue %d on broker %.*s is not the one that was copied, so the topic was created anew "
                "there, or has lost messages",
                (long long)peek->offset, q->from.id, STR_ARG(q->from.broker_name));
    else if (v == NULL && pulled->next_offset <= peek->offset) /* it has neither expired nor been compacted away */
        err_set(peek->why, EAGAIN, "message %lld of queue %d of topic %.*s cannot be read in the source now",
                (long long)peek->offset, q->from.id, STR_ARG(q->from.topic));
}

/* Compares the anchors of the queues that have no error yet. */
static int compare_anchors(struct mirror_pair *p, struct mirror_queue *const *queues, size_t n, struct err *why,
                           struct err *err)
{
    struct rmq_peek *peeks = need(calloc(n + 1, sizeof *peeks));
    size_t count = 0;
    for (size_t i = 0; i < n; i++) {
        struct mirror_queue *q = queues[i];
        if (why[i].code == 0 && q->anchor.offset >= q->source_min)
            peeks[count++] = (struct rmq_peek){&q->from, &why[i], p->group, q->anchor.offset, compare_anchor, q};
    }
    int rc = rmq_peek(&p->source, peeks, count, err);
    free(peeks);
    return rc;
}

int mirror_check_anchors(struct mirror_pair *p, struct mirror_queue *const *queues, size_t n, struct err *why,
                         struct err *err)
{
    for (size_t i = 0; i < n; i++)
        why[i].code = 0;
    return compare_anchors(p, queues, n, why, err);
}

/* ---- placing ---- */

struct placing {
    struct mirror_pair *pair;
    struct mirror_queue *const *queues;
    struct err *why;
    size_t count;
    struct rmq_range *ranges;
    struct newest_copy *newest;
};

static int read_target(struct placing *s, struct err *err)
{
    struct mirror_pair *p = s->pair;
    size_t count = 0;
    for (size_t i = 0; i < s->count; i++)
        s->ranges[i] = (struct rmq_range){&s->queues[i]->to, &s->why[i]};
    if (rmq_ranges(&p->target, s->ranges, s->count, err))
        return -1;
    struct rmq_peek *peeks = need(calloc(s->count + 1, sizeof *peeks));
    for (size_t i = 0; i < s->count; i++) {
        struct mirror_queue *q = s->queues[i];
        q->to_min = s->ranges[i].min;
        q->end = s->ranges[i].written;
        q->anchor.offset = -1;
        int64_t low = q->topic->epoch ? q->start.other : q->end - 1;
        s->newest[i] = (struct newest_copy){q, low > q->to_min ? low : q->to_min, .at = -1};
        if (s->why[i].code == 0 && !p->to_java && q->end > s->newest[i].low)
            peeks[count++] = (struct rmq_peek){&q->to, &s->why[i], NULL, q->end - 1, note_last, &s->newest[i]};
    }
    int rc = rmq_peek(&p->target, peeks, count, err);
    for (size_t i = 0; rc == 0 && i < count; i++)
        if (peeks[i].why->code == 0 && look_back(p, peeks[i].arg, peeks[i].why) && rmq_is_lost(peeks[i].why)) {
            *err = *peeks[i].why;
            rc = -1;
        }
    free(peeks);
    return rc;
}

/* The source is asked after the target: it has at least what was copied until then. */
static int read_source(struct placing *s, struct err *err)
{
    for (size_t i = 0; i < s->count; i++)
        s->ranges[i] = (struct rmq_range){&s->queues[i]->from, &s->why[i]};
    if (!s->pair->alone && rmq_ranges(&s->pair->source, s->ranges, s->count, err))
        return -1;
    for (size_t i = 0; i < s->count; i++) {
        s->queues[i]->source_min = s->ranges[i].min;
        s->queues[i]->source_end = s->ranges[i].written;
    }
    return 0;
}

static int64_t tail_of(const struct newest_copy *n)
{
    return n->at >= 0 ? n->at + 1 : n->low < n->queue->end ? n->low : n->queue->end;
}

int mirror_find_tail(struct mirror_pair *p, struct mirror_queue *q, struct err *err)
{
    struct rmq_range range;
    struct newest_copy newest;
    struct err why = {0};
    if (read_target(&(struct placing){p, &q, &why, 1, &range, &newest}, err))
        return -1;
    q->tail = tail_of(&newest);
    return why.code ? err_set(err, why.code, "%s", why.text) : 0;
}

static int place_one(struct mirror_pair *p, const struct newest_copy *n, struct err *err)
{
    struct mirror_queue *q = n->queue;
    struct mirror_ends e = {.first = q->start.home ? q->start.home : q->source_min,
                            .committed = -1,
                            .to_min = q->to_min,
                            .to_max = q->end,
                            .origin = q->anchor.offset,
                            .has_own = q->topic->epoch > 0};
    if (n->at < 0 && e.to_min > q->start.other && !p->alone &&
        rmq_committed(&p->source, str_from(p->group), &q->from, &e.committed, err))
        return -1;
    int64_t next = mirror_next(&e);
    if (next < 0)
        return err_set(
            err, MIRROR_FOREIGN,
            "queue %d of topic %.*s on broker %.*s of the target ends with a message that is not from queue %d "
            "of broker %.*s: delete the topic there, or leave it out with --topics",
            q->to.id, STR_ARG(q->to.topic), STR_ARG(p->to_side.broker), q->from.id, STR_ARG(p->from_side.broker));
    q->next = q->copied = q->gapless = next;
    q->tail = tail_of(n);
    if (!p->alone && q->source_end < next)
        return err_set(
            err, MIRROR_DIVERGED,
            "queue %d on broker %.*s ends at offset %lld, but the copy has messages up to %lld, so the topic "
            "was created anew there, or has lost messages",
            q->from.id, STR_ARG(p->from_side.broker), (long long)q->source_end, (long long)next - 1);
    return 0;
}

int mirror_place(struct mirror_pair *p, struct mirror_queue *const *queues, size_t n, struct err *why, struct err *err)
{
    struct placing s = {
        p, queues, why, n, need(calloc(n + 1, sizeof *s.ranges)), need(calloc(n + 1, sizeof *s.newest))};
    for (size_t i = 0; i < n; i++)
        why[i].code = 0;
    int rc = read_target(&s, err) || read_source(&s, err) ? -1 : 0;
    for (size_t i = 0; rc == 0 && i < n; i++)
        if (why[i].code == 0 && place_one(p, &s.newest[i], &why[i]) && rmq_is_lost(&why[i])) {
            *err = why[i];
            rc = -1;
        }
    free(s.ranges);
    free(s.newest);
    return rc || (!p->alone && compare_anchors(p, queues, n, why, err)) ? -1 : 0;
}
