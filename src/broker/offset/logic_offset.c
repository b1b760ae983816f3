/*
 * Offsets of static topics. A queue of such a topic consists of segments on several brokers. A request for an offset
 * goes to the broker of the segment that has it, and the offset found there is converted to one of the whole queue:
 *
 *   commit            the segment of that offset; with the first commit there, the end of earlier segments is committed
 *   committed offset  the newest segment in which the group has an offset
 *   time              the oldest segment with a message of that time or later
 *   earliest time     the oldest segment with a message
 *   begin and end     the first and the last segment
 *
 * If a broker does not answer, the request is refused. Only a failed commit of the end of earlier segments is ignored:
 * the group then seems to have a lag there.
 */
#include "broker/offset/logic_offset.h"

#include "broker/broker_int.h"
#include "broker/group/consume_check.h"
#include "broker/offset/consumer_offset.h"
#include "broker/offset/offsets.h"
#include "broker/offset/queue_offset.h"
#include "model/logic_queue.h"

bool offset_answer(struct broker *b, const struct caller *c, const struct offset_question *q, int64_t *answer,
                   struct refusal *no)
{
    static const enum queue_point places[] = {
        [OFFSET_BEGIN] = QUEUE_BEGIN,         [OFFSET_END] = QUEUE_END,
        [OFFSET_WRITTEN] = QUEUE_WRITTEN,     [OFFSET_TIME_FIRST] = QUEUE_TIME_FIRST,
        [OFFSET_TIME_LAST] = QUEUE_TIME_LAST,
    };
    const struct offset_place p = {q->group, q->topic, q->queue_id, q->may_choose_any, q->wish};
    *answer = 0;
    if (q->what == OFFSET_CONSUMED)
        return consumer_offset_get(b, c, &p, q->zero_if_new, answer, no);
    if (q->what == OFFSET_COMMIT)
        return consumer_offset_update(b, c, &p, q->number, no);
    if (q->what == OFFSET_BEGIN_TIME)
        return queue_begin_time(b, c, q->topic, q->queue_id, answer, no);
    if (q->what == OFFSET_TIME_FIRST)
        consumer_offset_note_search(b, c, q->topic, q->queue_id);
    return queue_offset_get(b, c, q->topic, q->queue_id, places[q->what], q->number, answer, no);
}

/* ---- static topics ---- */

struct mapped_offset {
    struct broker *b;
    const struct caller *c;
    const struct topic_queue_mapping *mapping;
    const struct hosted_queue *queue;
    const struct offset_question *q;
    offset_ask_fn *ask;
    void *arg;
};

/* Asks the broker that has the segment. `number` and *answer are offsets in the segment, not in the whole queue. */
static bool ask_segment(const struct mapped_offset *a, const struct logic_queue_item *s, int64_t number,
                        int64_t *answer, struct refusal *no)
{
    struct offset_question q = *a->q;
    q.queue_id = s->queue_id;
    q.number = number;
    if (str_eq(s->bname, a->mapping->bname))
        return offset_answer(a->b, a->c, &q, answer, no);
    if (a->ask == NULL)
        return refuse(no, REFUSED_SYSTEM_BUSY, "broker %.*s has the answer", STR_ARG(s->bname)) ||
               owned_by(no, OWNER_SEGMENTS);
    return a->ask(a->arg, s->bname, &q, answer, no);
}

/* Commits the end of a segment that the group has consumed. Otherwise the group would seem to have a lag there. */
static void finish_segment(const struct mapped_offset *a, const struct logic_queue_item *s)
{
    struct mapped_offset end = *a;
    struct offset_question q = *a->q;
    struct refusal ignored;
    int64_t last, none;
    q.what = OFFSET_END;
    end.q = &q;
    if (ask_segment(&end, s, 0, &last, &ignored))
        ask_segment(a, s, last, &none, &ignored);
}

static bool commit(const struct mapped_offset *a, struct refusal *no)
{
    const struct logic_queue_item *s = segment_at(a->queue, a->q->number);
    int64_t none;
    bool is_first = s > a->queue->items && str_eq(s->bname, a->mapping->bname) &&
                    offset_query(a->b->offsets, a->q->group, a->q->topic, s->queue_id) < 0;
    if (is_first && a->ask == NULL)
        return refuse(no, REFUSED_SYSTEM_BUSY, "the segments before may be elsewhere") || owned_by(no, OWNER_SEGMENTS);
    if (!ask_segment(a, s, segment_to_physical_within(s, a->q->number), &none, no))
        return false;
    for (const struct logic_queue_item *done = a->queue->items; is_first && done < s; done++)
        finish_segment(a, done);
    return true;
}

static bool consumed(const struct mapped_offset *asked, int64_t *answer, struct refusal *no)
{
    struct mapped_offset mine = *asked, *a = &mine;
    struct offset_question q = *asked->q;
    /* A new group may begin at 0 only if the queue has a single segment. */
    q.zero_if_new = q.zero_if_new && a->queue->item_count == 1 && a->queue->items->logic_offset == 0;
    a->q = &q;
    for (size_t i = a->queue->item_count; i-- > 0;) {
        const struct logic_queue_item *s = &a->queue->items[i];
        if (ask_segment(a, s, 0, answer, no)) {
            *answer = segment_to_logical(s, *answer);
            return true;
        }
        if (no->code != REFUSED_QUERY_NOT_FOUND)
            return false;
    }
    return false;
}

/* Finds the offset of the first message stored at a time or later; the end of the queue if there is none. */
static bool at_time(const struct mapped_offset *a, int64_t *answer, struct refusal *no)
{
    struct mapped_offset end = *a;
    struct offset_question q = *a->q;
    q.what = OFFSET_END;
    end.q = &q;
    for (size_t i = 0; i < a->queue->item_count; i++) {
        const struct logic_queue_item *s = &a->queue->items[i];
        int64_t found, after;
        if (!segment_is_placed(s))
            break;
        if (!ask_segment(a, s, a->q->number, &found, no) || !ask_segment(&end, s, 0, &after, no))
            return false;
        *answer = segment_to_logical(s, found);
        if (found < after)
            break;
    }
    return true;
}

/* Finds the store time of the first message; -1: there are no messages. */
static bool begin_time(const struct mapped_offset *a, int64_t *answer, struct refusal *no)
{
    *answer = -1;
    for (const struct logic_queue_item *s = segment_at(a->queue, 0); s && *answer < 0; s = segment_after(a->queue, s)) {
        if (!ask_segment(a, s, 0, answer, no))
            return false;
    }
    return true;
}

static bool at_an_end(const struct mapped_offset *a, int64_t *answer, struct refusal *no)
{
    const struct logic_queue_item *s =
        segment_at(a->queue, a->q->what == OFFSET_END || a->q->what == OFFSET_WRITTEN ? INT64_MAX : 0);
    if (!ask_segment(a, s, 0, answer, no))
        return false;
    *answer = segment_to_logical(s, *answer);
    return true;
}

/* Checks the caller's permission. Other brokers cannot check it, because this broker asks them under its own name. */
static bool may(struct broker *b, const struct caller *c, const struct offset_question *q, struct refusal *no)
{
    if (q->what == OFFSET_CONSUMED || q->what == OFFSET_COMMIT)
        return consume_may(b, c, MAY_SUB | (q->what == OFFSET_COMMIT ? MAY_UPDATE : MAY_GET), q->topic, q->group, no);
    return queue_may_ask(c, q->topic, q->what != OFFSET_BEGIN && q->what != OFFSET_BEGIN_TIME, no);
}

bool logic_offset_answer(struct broker *b, const struct caller *c, const struct topic_queue_mapping *m,
                         const struct offset_question *q, offset_ask_fn *ask, void *arg, int64_t *answer,
                         struct refusal *no)
{
    struct mapped_offset a = {b, c, m, logic_queue(m, q->queue_id), q, ask, arg};
    if (!may(b, c, q, no))
        return false;
    if (logic_queue_leader(m, a.queue) == NULL || segment_at(a.queue, 0) == NULL) {
        refuse(no, REFUSED_NOT_LEADER_FOR_QUEUE, "%.*s-%d does not exit in request process of current broker %.*s",
               STR_ARG(m->topic), q->queue_id, STR_ARG(m->bname));
        no->holder = logic_queue_holder(m, a.queue, false);
        return false;
    }
    *answer = 0;
    switch (q->what) {
    case OFFSET_COMMIT:
        return commit(&a, no);
    case OFFSET_CONSUMED:
        return consumed(&a, answer, no);
    case OFFSET_TIME_FIRST:
    case OFFSET_TIME_LAST:
        return at_time(&a, answer, no);
    case OFFSET_BEGIN_TIME:
        return begin_time(&a, answer, no);
    default:
        return at_an_end(&a, answer, no);
    }
}

bool broker_group_reads(struct broker *b, struct str group, struct str topic)
{
    return offset_query(b->offsets, group, topic, 0) >= 0;
}
