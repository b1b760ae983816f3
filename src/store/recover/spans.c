#include "store/recover/spans.h"

#include <errno.h>

#include "store/read/read_int.h"

static const struct record_span *older_than(const struct queue_spans *q, size_t i)
{
    return i + 1 < q->n ? &q->at[i + 1] : NULL;
}

static bool breaks_before(const struct queue_spans *q, size_t i)
{
    return i + 1 < q->n && q->at[i + 1].reach != q->at[i].from;
}

static bool breaks_behind(const struct queue_spans *q, size_t i)
{
    return i > 0 ? breaks_before(q, i - 1) : q->wanted_to >= 0 && q->at[0].reach != q->wanted_to;
}

/* Returns whether the span is one record that neither its CRC nor a neighbour confirms. */
static bool is_lone(const struct queue_spans *q, size_t i)
{
    bool continues = i + 1 < q->n && !breaks_before(q, i);
    bool is_continued = (i > 0 || q->wanted_to >= 0) && !breaks_behind(q, i);
    return q->at[i].records == 1 && !q->at[i].is_sealed && !continues && !is_continued;
}

/* Returns whether a span of a foreign queue is a record that cannot belong there. */
static bool is_stray(struct store *s, struct str topic, const struct queue_spans *foreign, size_t i)
{
    struct store_window w = {0};
    struct msg_view v;
    if (!is_lone(foreign, i))
        return false;
    if (str_eq(foreign->topic, topic))
        return true;
    bool stray = store_fetch(s, foreign->at[i].log_at, INT32_MAX, &w, &v) == LOG_READ_OK && store_is_misplaced(s, &v);
    store_window_free(&w);
    return stray;
}

/* Returns whether only the topic differs, or only the queue id. */
static bool differs_in_one_field(const struct queue_spans *q, const struct queue_spans *foreign)
{
    return foreign->is_foreign && (foreign->id == q->id || str_eq(foreign->topic, q->topic));
}

const struct record_span *spans_lost_start(struct store *s, const struct queue_spans *q,
                                           const struct queue_spans *foreign)
{
    if (q->n == 0 || q->at[q->n - 1].from != 1 || !differs_in_one_field(q, foreign))
        return NULL;
    for (size_t i = foreign->n; i-- > 0 && foreign->at[i].log_end <= q->at[q->n - 1].log_at;)
        if (foreign->at[i].from == 0 && is_stray(s, q->topic, foreign, i))
            return &foreign->at[i];
    return NULL;
}

const struct record_span *spans_lost_end(struct store *s, const struct queue_spans *q,
                                         const struct queue_spans *foreign)
{
    if (q->n == 0 || q->wanted_to >= 0 || !differs_in_one_field(q, foreign))
        return NULL;
    for (size_t i = 0; i < foreign->n && foreign->at[i].log_at >= q->at[0].log_end; i++)
        if (foreign->at[i].from == q->at[0].reach && is_stray(s, q->topic, foreign, i))
            return &foreign->at[i];
    return NULL;
}

/* ---- comparing with a replica ---- */

struct span_repair {
    struct store *s;
    struct str topic;
    struct queue_spans *const *queues;
    size_t n;
    int64_t restored;
    bool is_unanswered; /* a replica cannot be asked now */
};

/* Returns whether the record continues a span of the queue, or leads to one. */
static bool fits_queue(const struct queue_spans *q, const struct msg *m)
{
    if (m->queue_offset == 0 && q->n && q->at[q->n - 1].log_at >= m->physical_offset)
        return true;
    for (const struct record_span *span = q->at; span < q->at + q->n; span++) {
        if (span->last_at < m->physical_offset && span->reach == m->queue_offset)
            return true;
        if (span->log_at > m->physical_offset && span->from - 1 == m->queue_offset)
            return true;
    }
    return q->wanted_to > 0 && q->wanted_to - 1 == m->queue_offset;
}

/* The damage may as well be the replica's. is_surplus: the own record has no place in its queue. */
static bool is_better(const struct span_repair *r, const struct msg *own, const struct msg *copy, bool is_surplus)
{
    bool same_queue = str_eq(own->topic, copy->topic) && own->queue_id == copy->queue_id;
    if (is_surplus && !same_queue)
        return true;
    if (same_queue && own->queue_offset == copy->queue_offset)
        return false;
    for (size_t i = 0; i < r->n; i++)
        if (r->queues[i]->id == copy->queue_id && str_eq(r->queues[i]->topic, copy->topic))
            return fits_queue(r->queues[i], copy);
    return false;
}

/* Restores the record if a replica has a better copy. Returns whether a replica has it in the same place. */
static bool compare(struct span_repair *r, int64_t offset, bool is_surplus)
{
    struct store_window w = {0};
    struct buf record = {0};
    struct msg_view own, copy;
    bool is_same = false;
    if (r->is_unanswered || atomic_load(&r->s->refill.stop))
        return false;
    enum read_verdict verdict = READ_DAMAGED;
    if (store_fetch(r->s, offset, INT32_MAX, &w, &own) == LOG_READ_OK)
        verdict = store_replica_copy(r->s, offset, own.size, &record);
    if (verdict == READ_FOUND && msg_decode(record.data, record.len, &copy) == MSG_OK) {
        is_same = str_eq(own.m.topic, copy.m.topic) && own.m.queue_id == copy.m.queue_id &&
                  own.m.queue_offset == copy.m.queue_offset;
        if (is_better(r, &own.m, &copy.m, is_surplus)) {
            verdict = store_restore_next(r->s, offset);
            r->restored += verdict == READ_FOUND;
        }
    }
    r->is_unanswered = read_must_wait(verdict);
    buf_free(&record);
    store_window_free(&w);
    return is_same;
}

/* Returns whether the span begins below the end of the one in front of it. */
static bool overlaps(const struct queue_spans *q, size_t i)
{
    return i + 1 < q->n && q->at[i + 1].reach > q->at[i].from;
}

static void compare_ends(struct span_repair *r, struct queue_spans *q, size_t i)
{
    struct record_span *span = &q->at[i];
    bool overlaps_newer = i > 0 ? overlaps(q, i - 1) : q->wanted_to >= 0 && span->reach > q->wanted_to;
    if (span->is_sealed)
        return;
    if (is_lone(q, i)) {
        bool is_surplus = q->is_foreign ? is_stray(r->s, r->topic, q, i) : q->n > 1 || overlaps_newer;
        span->is_on_replica = compare(r, span->log_at, is_surplus);
        return;
    }
    if (breaks_before(q, i))
        compare(r, span->log_at, overlaps(q, i));
    if (breaks_behind(q, i))
        compare(r, span->last_at, overlaps_newer);
}

/* Returns whether the queue has a break that no new incarnation explains, or has lost its first or last record. */
static bool shows_damage(const struct span_repair *r, const struct queue_spans *q)
{
    for (size_t i = 0; i < q->n; i++) {
        if (breaks_behind(q, i) && (i == 0 || q->at[i - 1].from > 0 || is_lone(q, i - 1)))
            return true;
        if (q->at[i].from == 0 && !is_lone(q, i))
            break;
    }
    for (size_t i = 0; i < r->n; i++)
        if (spans_lost_start(r->s, q, r->queues[i]) || spans_lost_end(r->s, q, r->queues[i]))
            return true;
    return false;
}

int64_t spans_repair(struct store *s, struct str topic, struct queue_spans *const *queues, size_t n)
{
    struct span_repair r = {s, topic, queues, n};
    for (size_t k = 0; k < n; k++)
        for (size_t i = 0; i < queues[k]->n; i++)
            compare_ends(&r, queues[k], i);
    for (size_t k = 0; k < n && r.is_unanswered && r.restored == 0; k++)
        if (!queues[k]->is_foreign && shows_damage(&r, queues[k]))
            return -EAGAIN;
    return r.restored;
}

/* ---- deciding by the neighbours ---- */

static bool differ_in_one_bit(int64_t a, int64_t b)
{
    return __builtin_popcountll((uint64_t)(a ^ b)) == 1;
}

/* The entry then leads to a record that does not match it, which readers restore or report like any damage. */
static void move_to(struct record_span *lone, int64_t from)
{
    lone->from = from;
    lone->to = lone->reach = from + 1;
}

/* Returns whether the newest record, a lone one with queue offset 0, begins a new incarnation. */
static bool begins_again(const struct queue_spans *q, bool was_deleted)
{
    return !was_deleted || q->at[0].is_on_replica;
}

/* Returns the queue offset that the newest record, a lone one, has by the records in front of it. */
static int64_t offset_of_last(const struct queue_spans *q, bool was_deleted)
{
    size_t anchor = 1;
    while (anchor + 1 < q->n && is_lone(q, anchor))
        anchor++;
    int64_t own = q->at[0].from, lowest = q->at[anchor].reach, expected = lowest + (int64_t)anchor - 1;
    if (own == 0)
        return begins_again(q, was_deleted) ? 0 : expected;
    if (is_lone(q, anchor) && q->at[anchor].from > own)
        return own;
    if (own >= lowest && own <= expected + 1)
        return own;
    bool follows_gap = own > expected && own - expected <= SPAN_GAP_MAX && !differ_in_one_bit(own, expected);
    return follows_gap ? own : expected;
}

/* Returns the queue offset at which the queue ends. */
static int64_t place_last(struct queue_spans *q, bool was_deleted)
{
    struct record_span *last = &q->at[0];
    if (q->n == 1 || !is_lone(q, 0))
        return last->from == SPAN_NO_OFFSET ? 0 : last->to;
    if (q->is_batch) /* its entries name their offsets, and cannot be moved */
        return last->from == 0 && begins_again(q, was_deleted) ? last->to : q->at[1].to;
    move_to(last, offset_of_last(q, was_deleted));
    return last->to;
}

static bool leads_to(const struct queue_spans *q, const struct record_span *span, int64_t end)
{
    if (q->is_batch)
        return span->to == end;
    return span->to <= end && end - span->reach <= SPAN_GAP_MAX;
}

/* Returns whether a lone record has a place in front of queue offset `end`, and moves it there. */
static bool place_lone(struct queue_spans *q, size_t i, int64_t end)
{
    struct record_span *lone = &q->at[i];
    const struct record_span *older = older_than(q, i);
    if (older && older->reach == end && lone->to != end) /* it is of another queue */
        return false;
    bool has_room = older && older->reach < end;
    if (leads_to(q, lone, end) && (!has_room || older->reach <= lone->from || lone->to == end))
        return true;
    bool is_first = older == NULL && (lone->from == SPAN_NO_OFFSET || differ_in_one_bit(lone->from, end - 1));
    if (q->is_batch || !(has_room || is_first))
        return false;
    move_to(lone, end - 1);
    return true;
}

/* Returns whether a confirmed span belongs in front of queue offset `end`. */
static bool place_confirmed(const struct queue_spans *q, struct record_span *span, int64_t end)
{
    /* A record of another queue has continued one of the two spans. */
    if (!q->is_batch && span->to == end + 1 && span->from < end)
        span->to = span->reach = end;
    return leads_to(q, span, end);
}

void spans_place(struct queue_spans *q, bool was_deleted)
{
    if (q->n == 0)
        return;
    /* In front of the queue's own entries a break is no damage: the span may be of an older incarnation. */
    if (!was_deleted && q->wanted_to >= 0 && q->at[0].to != q->wanted_to)
        return;
    int64_t end = q->wanted_to >= 0 ? q->wanted_to : place_last(q, was_deleted);
    for (size_t i = 0; i < q->n && end > 0; i++) {
        struct record_span *span = &q->at[i];
        bool lone = is_lone(q, i);
        span->is_kept = lone ? place_lone(q, i, end) : place_confirmed(q, span, end);
        if (span->is_kept)
            end = span->from;
        else if (!lone && !span->is_sealed) /* a damaged record may have taken the place of a single one */
            break;
    }
}
