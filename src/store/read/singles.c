#include "store/read/singles.h"

#include "base/minmax.h"
#include "message/multi_dispatch.h"
#include "os/mapping.h"
#include "store/read/open_batches.h"
#include "store/read/read_int.h"
#include <stdlib.h>

enum {
    /* A filter examines more messages than it selects, but an event loop does not wait for more than these. */
    FILTER_COUNT = 256,
    FILTER_BYTES = 256 << 10,
    EXAMINED_BYTES_MAX = 512 << 10,
};

struct singles_reader {
    struct store *s;
    const struct singles_request *rq;
    struct get_result *out; /* its count, bytes and next_offset describe `records` */
    struct buf records, properties;
    int64_t messages_left, bytes_left; /* how much more may be examined */
    bool failed;                       /* the message at next_offset cannot be read now */
};

static enum filter_verdict judge(const struct singles_request *rq, const struct msg_view *v, int32_t messages)
{
    if (rq->filter == NULL)
        return FILTER_YES;
    const struct store_entry e = {.physical_offset = v->m.physical_offset,
                                  .size = (int32_t)v->size,
                                  .messages = messages,
                                  .tags_code = msg_tags_code(v->m.properties),
                                  .queue_offset = v->m.queue_offset,
                                  .store_time = v->m.store_time};
    enum filter_verdict wanted = rq->filter(rq->filter_arg, &e, NULL);
    return wanted == FILTER_NEED_RECORD ? rq->filter(rq->filter_arg, &e, v) : wanted;
}

/* Adds a record if the filter wants it, and continues at the queue offset `next`. stored: its bytes; NULL: it has to be
 * encoded. False: the read is complete. */
static bool offer(struct singles_reader *u, const struct msg_view *v, const uint8_t *stored, int32_t messages,
                  int64_t next)
{
    struct get_result *out = u->out;
    if (u->messages_left <= 0 || u->bytes_left <= 0 ||
        store_pull_is_full(u->s, out, u->rq->max_count, u->rq->max_bytes, (int32_t)v->size, (uint32_t)messages, 0))
        return false;
    enum filter_verdict wanted = judge(u->rq, v, messages);
    if (wanted == FILTER_LATER)
        return false;
    if (wanted == FILTER_YES) {
        uint8_t *at = buf_extend(&u->records, v->size);
        u->failed = at == NULL;
        if (u->failed)
            return false;
        if (stored)
            memcpy(at, stored, v->size);
        else
            msg_encode(at, &v->m);
        if (out->count == 0)
            out->first_store_time = v->m.store_time;
        out->count += (uint32_t)messages;
        out->bytes += v->size;
    }
    u->messages_left--;
    u->bytes_left -= v->size;
    out->next_offset = next;
    return true;
}

static bool offer_message(struct singles_reader *u, const struct msg *m, int64_t next)
{
    const struct msg_view v = {.m = *m, .size = (uint32_t)msg_record_size(m), .is_of_batch = true};
    return offer(u, &v, NULL, 1, next);
}

/* The next read finds out whether the record is damaged, and whether there is another copy. */
static void suspect_next(struct singles_reader *u)
{
    int64_t position = cq_locate(u->rq->q, u->out->next_offset, false);
    if (position >= 0)
        cq_suspect(u->rq->q, position, position + 1);
    u->failed = true;
}

/* Offers the messages from next_offset on. The record has the queue offsets up to `end`. */
static bool offer_messages(struct singles_reader *u, const struct msg_view *record, int64_t end)
{
    struct get_result *out = u->out;
    struct msg m;
    bool is_damaged, more = true;
    const struct inner_batch *b = open_batch_get(u->s, record, &is_damaged);
    if (is_damaged)
        suspect_next(u);
    u->failed = b == NULL;
    if (u->failed)
        return false;
    if (b->count != end - record->m.queue_offset) {
        u->failed = !inner_batch_as_one(&record->m, &u->properties, &m);
        m.queue_offset = out->next_offset;
        more = !u->failed && offer_message(u, &m, end);
    }
    while (more && out->next_offset < end) {
        int32_t index = (int32_t)(out->next_offset - record->m.queue_offset);
        u->failed = !inner_batch_message(b, &record->m, index, &u->properties, &m);
        more = !u->failed && offer_message(u, &m, out->next_offset + 1);
    }
    open_batch_release(b);
    return more;
}

/* Returns whether the filter's verdict on the record holds for all its messages. */
static bool is_judged_whole(const struct singles_request *rq, const struct msg *batch)
{
    return rq->filter == NULL || (rq->filters_by_tag && msg_tags_code(batch->properties));
}

/* A batch that begins before the offset would give the reader messages that it has had. */
static bool stays_whole(const struct singles_request *rq, const struct msg *batch)
{
    const enum batches_taken needed = batch->sys_flag & MSG_FLAG_COMPRESSED ? TAKES_ALL_BATCHES : TAKES_PLAIN_BATCHES;
    return rq->takes >= needed && batch->queue_offset >= rq->offset && is_judged_whole(rq, batch);
}

static bool offer_record(struct singles_reader *u, struct msg_view *v, const uint8_t *stored)
{
    const bool is_batch = v->m.sys_flag & MSG_FLAG_INNER_BATCH;
    /* A batch that is unpacked is checked once, when it enters the cache. */
    const bool needs_check = !is_batch || stays_whole(u->rq, &v->m);
    int32_t messages = 1;
    if (is_batch)
        msg_inner_batch(v->m.properties, &v->m.queue_offset, &messages);
    /* No checksum covers the header, which may contradict the queue. */
    if (v->m.queue_offset < 0 || v->m.queue_offset > u->out->next_offset ||
        u->out->next_offset - v->m.queue_offset >= messages || (needs_check && !store_record_intact(u->s, v))) {
        suspect_next(u);
        return false;
    }
    const int64_t end = v->m.queue_offset + messages;
    if (!is_batch || stays_whole(u->rq, &v->m))
        return offer(u, v, stored, messages, end);
    if (is_judged_whole(u->rq, &v->m) && judge(u->rq, v, messages) == FILTER_NO && store_record_intact(u->s, v)) {
        u->out->next_offset = end;
        return true;
    }
    return offer_messages(u, v, end);
}

static void offer_ranges(struct singles_reader *u)
{
    struct msg_view v;
    for (uint32_t i = 0; i < u->out->n_ranges; i++) {
        const struct store_range *g = &u->out->ranges[i];
        for (uint32_t at = 0; at < g->len; at += v.size) {
            if (u->out->count && u->out->count >= u->rq->max_count)
                return;
            if (msg_decode(g->map + at, g->len - at, &v) != MSG_OK) {
                suspect_next(u);
                return;
            }
            if (!offer_record(u, &v, g->map + at))
                return;
        }
    }
}

/* Returns whether the reader can have the records as they are in the log, so that nothing is copied. */
static bool needs_no_change(const struct singles_request *rq, const struct get_result *r)
{
    struct msg_view v;
    if (rq->filter)
        return false;
    for (uint32_t i = 0; i < r->n_ranges; i++) {
        const struct store_range *g = &r->ranges[i];
        for (uint32_t at = 0; at < g->len; at += v.size)
            if (msg_decode(g->map + at, g->len - at, &v) != MSG_OK ||
                ((v.m.sys_flag & MSG_FLAG_INNER_BATCH) && !stays_whole(rq, &v.m)))
                return false;
    }
    return true;
}

/* Makes the records the only range of the result. False: out of memory. */
static bool hand_over(struct buf *records, struct get_result *out)
{
    struct log_segment *seg = malloc(sizeof *seg);
    if (seg == NULL)
        return false;
    *seg = (struct log_segment){.size = (int64_t)records->len, .fd = -1, .map = records->data, .refs = 1};
    out->ranges[out->n_ranges++] = (struct store_range){.segment = seg, .fd = -1, .len = out->bytes, .map = seg->map};
    *records = (struct buf){0};
    return true;
}

void store_unpack_result(struct store *s, const struct singles_request *rq, struct get_result *out)
{
    const uint32_t mark = mapping_mark(), counted = out->count;
    if (out->status != GET_FOUND || needs_no_change(rq, out))
        return;
    struct singles_reader u = {.s = s,
                               .rq = rq,
                               .out = out,
                               .messages_left = store_pull_entries(s, rq->q, rq->max_count, rq->filter),
                               .bytes_left = EXAMINED_BYTES_MAX};
    out->count = out->bytes = 0;
    out->next_offset = rq->offset;
    offer_ranges(&u);
    store_release(s, out);
    if (!mapping_intact(mark) || (out->count && !hand_over(&u.records, out))) {
        u.failed = true;
        out->count = out->bytes = 0;
        out->next_offset = rq->offset;
    }
    if (out->count == 0) {
        out->status = u.failed ? GET_COLD : GET_NO_MATCHED_MESSAGE;
        out->unreadable = u.failed;
        out->first_store_time = 0;
    }
    stat_add(&s->stats.got_messages, (int64_t)out->count - counted);
    buf_free(&u.records);
    buf_free(&u.properties);
}

bool store_may_hold_batches(const struct cq *q)
{
    return q && cq_is_batch(q);
}

void store_get_singles(struct store *s, const struct singles_request *rq, bool may_block, struct get_result *out)
{
    if (__builtin_expect(!store_may_hold_batches(rq->q), 1)) {
        store_get(s, rq->q, rq->offset, rq->max_count, rq->max_bytes, rq->filter, rq->filter_arg, may_block, out);
        return;
    }
    /* The store gets no filter, since an entry of the queue says nothing about the messages of its batch. */
    uint32_t count = rq->filter && rq->max_count ? (uint32_t)max_i64(rq->max_count, FILTER_COUNT) : rq->max_count;
    uint32_t bytes = rq->filter ? (uint32_t)max_i64(rq->max_bytes, FILTER_BYTES) : rq->max_bytes;
    store_get(s, rq->q, rq->offset, count, bytes, NULL, NULL, may_block, out);
    store_unpack_result(s, rq, out);
}
