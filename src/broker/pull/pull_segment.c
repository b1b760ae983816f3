/* Pulls from static topics, whose queues are lists of segments on several brokers. */
#include "broker/pull/pull_int.h"
#include "model/logic_queue.h"

enum { MOVING_WAIT_MS = 100 };

void pull_find_segment(const struct queue_at *queue, int64_t offset, struct pull_segment *out)
{
    const struct topic_queue_mapping *m = queue->mapping;
    const struct logic_queue_item *at = segment_at(queue->hosted, offset);
    *out =
        (struct pull_segment){m, queue->hosted, at, segment_to_physical(at, offset), str_eq(at->bname, m->bname), NULL};
}

static bool is_last(const struct pull_segment *s)
{
    return s->at == &s->queue->items[s->queue->item_count - 1];
}

int64_t pull_segment_wait(const struct pull_segment *s, int64_t wait_ms)
{
    if (is_last(s))
        return wait_ms;
    /* The pull's segment gets no more messages. If the next segment is not known yet, it will be in a moment. */
    return segment_after(s->queue, s->at) || wait_ms < MOVING_WAIT_MS ? 0 : MOVING_WAIT_MS;
}

/* Sets where the client continues after a read that found nothing. An offset outside of this segment may be in the next
 * one. */
static void go_on(const struct pull_segment *s, const struct logic_queue_item **at, struct pull_result *r)
{
    const struct logic_queue_item *next = segment_after(s->queue, s->at);
    if (s->offset < r->min_offset) {
        bool moves = s->at == segment_at(s->queue, 0) && r->status != PULL_RETRY_IMMEDIATELY; /* not for a floor */
        r->status = moves ? PULL_OFFSET_MOVED : PULL_RETRY_IMMEDIATELY;
        r->next_offset = r->min_offset;
    } else if (s->offset >= r->max_offset && next) {
        r->status = PULL_RETRY_IMMEDIATELY;
        r->next_offset = r->min_offset = r->max_offset = next->start_offset;
        *at = next;
    } else if (s->offset >= r->max_offset && !is_last(s)) {
        r->status = PULL_NOT_FOUND;
        r->next_offset = s->offset;
    }
}

void pull_of_whole_queue(const struct pull_segment *s, struct pull_result *r)
{
    const struct logic_queue_item *at = s->at, *last = &s->queue->items[s->queue->item_count - 1];
    if (r->status != PULL_FOUND && r->status != PULL_OFFSET_RESET)
        go_on(s, &at, r);
    if (at->end_offset > at->start_offset && r->next_offset > at->end_offset)
        r->next_offset = at->end_offset;
    r->next_offset = segment_to_logical(at, r->next_offset);
    r->min_offset = segment_to_logical(at, r->min_offset);
    r->max_offset = segment_to_logical(at, r->max_offset);
    if (r->max_offset < last->logic_offset)
        r->max_offset = last->logic_offset;
    r->offset_delta = at->logic_offset - at->start_offset;
}

static void done(struct broker_loop *bl, struct pull_op *op, const struct pull_result *r)
{
    struct pull_result whole;
    if (r) {
        whole = *r;
        pull_of_whole_queue(&op->segment, &whole);
    }
    op->segment.face->done(bl, op, r ? &whole : NULL);
}

static bool is_alive(struct pull_op *op)
{
    return op->segment.face->alive(op);
}

const struct pull_face pull_segment_face = {done, is_alive};
