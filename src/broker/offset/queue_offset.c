#include "broker/offset/queue_offset.h"

#include "broker/broker_int.h"
#include "broker/topic/topic_mirrored.h"
#include "message/first_time.h"
#include "os/mapping.h"

int64_t queue_min_offset(struct broker *b, struct str topic, int32_t queue_id)
{
    const struct cq *q = store_queue(b->store, topic, queue_id, false);
    int64_t min = q ? cq_min(q) : 0;
    return min > 0 ? min : 0;
}

int64_t queue_max_offset(struct broker *b, struct str topic, int32_t queue_id)
{
    const struct cq *q = store_queue(b->store, topic, queue_id, false);
    int64_t max = q ? cq_max(q) : 0;
    return max > 0 ? max : 0;
}

static void note_messages(void *any, struct cq *q)
{
    *(bool *)any |= cq_next(q) > 0;
}

bool topic_has_messages(struct broker *b, struct str name)
{
    bool any = false;
    store_each_queue_of(b->store, name, note_messages, &any);
    return any;
}

int64_t queue_message_time(struct broker *b, struct str topic, int32_t queue_id, int64_t offset)
{
    struct cq *q = store_queue(b->store, topic, queue_id, false);
    int64_t time;
    return q && store_time_of(b->store, q, offset, &time) == READ_FOUND ? time : -1;
}

int64_t queue_message_time_near(struct broker *b, struct str topic, int32_t queue_id, int64_t offset)
{
    struct cq *q = store_queue(b->store, topic, queue_id, false);
    int64_t time;
    return q && store_time_near(b->store, q, offset, &time) == READ_FOUND ? time : -1;
}

/* Reads when the message at the offset, or the next one that compaction has kept, was first stored in any region. */
static enum read_verdict first_time_of(struct broker *b, struct cq *q, int64_t offset, int64_t *time)
{
    struct get_result r;
    struct buf record = {0};
    struct msg_view v;
    store_get(b->store, q, offset, 1, 1, NULL, NULL, true, &r);
    bool found = r.status == GET_FOUND && mapping_copy(&record, r.ranges[0].map, r.ranges[0].len) &&
                 msg_decode(record.data, record.len, &v) == MSG_OK;
    if (found)
        *time = msg_first_time(&v.m);
    store_release(b->store, &r);
    buf_free(&record);
    if (found || r.gap.why != READ_FOUND)
        return found ? READ_FOUND : r.gap.why;
    return r.status == GET_OFFSET_TOO_SMALL                ? READ_EXPIRED
           : r.status == GET_FOUND || r.status == GET_COLD ? READ_UNREADABLE
                                                           : READ_NOT_YET;
}

/* Like store_offset_by_time, but copies count with the store time of their originals. */
static enum read_verdict search_copies(struct broker *b, struct cq *q, int64_t time_ms, bool last, int64_t *offset)
{
    int64_t min = cq_min(q), low = min, high = cq_max(q), time = 0;
    while (low < high) {
        int64_t middle = low + (high - low) / 2, at = middle;
        enum read_verdict verdict = first_time_of(b, q, at, &time);
        while (verdict == READ_DAMAGED && ++at < high)
            verdict = first_time_of(b, q, at, &time);
        if (verdict == READ_UNREADABLE)
            return verdict;
        if (verdict == READ_EXPIRED || (verdict == READ_FOUND && (time < time_ms || (last && time == time_ms))))
            low = at + 1;
        else
            high = middle;
    }
    *offset = last && low > min ? low - 1 : low;
    return READ_FOUND;
}

bool queue_offset_by_time(struct broker *b, struct str topic, int32_t queue_id, int64_t time_ms, bool last,
                          int64_t *offset, struct refusal *no)
{
    struct cq *q = store_queue(b->store, topic, queue_id, false);
    bool has_copies = topic_has_copies(topic_settings(b->topics, topic));
    *offset = 0;
    return q == NULL ||
           (has_copies ? search_copies(b, q, time_ms, last, offset)
                       : store_offset_by_time(b->store, q, time_ms, last, offset)) == READ_FOUND ||
           refuse(no, REFUSED_SYSTEM_ERROR,
                  "cannot search queue %d of topic %.*s by time: its messages cannot be read now. Try again later",
                  queue_id, STR_ARG(topic));
}

/* Returns whether the queue's first message is recent. Usually the queue knows where that message is in the log. If
 * not, as with a very new queue or with tiered storage, the message is read, and counts as old if it is not in
 * memory. */
bool queue_is_young(struct broker *b, struct cq *q)
{
    struct get_result r;
    if (q == NULL || cq_min(q) > 0 || cq_max(q) <= 0)
        return false;
    if (store_log_is_near(b->store, store_log_begin(b->store)))
        return true;
    int64_t at = cq_begin_physical(q);
    if (at >= 0)
        return store_log_is_near(b->store, at);
    store_get(b->store, q, 0, 1, 1, NULL, NULL, false, &r);
    if (r.status == GET_FOUND && r.n_ranges > 0 && r.ranges[0].map && r.ranges[0].len >= MSG_FIXED_V4)
        at = (int64_t)get_be64(r.ranges[0].map + MSG_POS_PHYSICAL_OFFSET);
    store_release(b->store, &r);
    return at >= 0 && store_log_is_near(b->store, at);
}

int64_t queue_last_offset(struct broker *b, struct cq *q)
{
    if (b->conf->initPopOffsetByCheckMsgInMem && queue_is_young(b, q))
        return 0;
    /* A last message that has expired is nothing that the new group misses. */
    int64_t min = cq_min(q), last = cq_max(q) - 1;
    return last >= min && last > 0 ? last : min > 0 ? min : 0;
}

/* ---- requests of clients ---- */

bool queue_may_ask(const struct caller *c, struct str topic, bool end, struct refusal *no)
{
    /* The permission to consume is not required, because an offset reveals no message: producers with a RocketMQ 4
     * account, for example, may ask for it. */
    return (end && caller_has(c, MAY_GET, RESOURCE_TOPIC, topic)) ||
           caller_may(c, end ? MAY_SUB | MAY_GET : MAY_GET, RESOURCE_TOPIC, topic, no);
}

bool queue_offset_get(struct broker *b, const struct caller *c, struct str topic, int32_t queue_id,
                      enum queue_point place, int64_t time_ms, int64_t *offset, struct refusal *no)
{
    if (!queue_may_ask(c, topic, place != QUEUE_BEGIN, no))
        return false;
    if (place == QUEUE_BEGIN) {
        *offset = queue_min_offset(b, topic, queue_id);
    } else if (place == QUEUE_END) {
        *offset = queue_max_offset(b, topic, queue_id);
    } else if (place == QUEUE_WRITTEN) {
        const struct cq *q = store_queue(b->store, topic, queue_id, false);
        *offset = q && cq_next(q) > 0 ? cq_next(q) : 0;
    } else {
        return queue_offset_by_time(b, topic, queue_id, time_ms, place == QUEUE_TIME_LAST, offset, no);
    }
    return true;
}

bool queue_begin_time(struct broker *b, const struct caller *c, struct str topic, int32_t queue_id, int64_t *time_ms,
                      struct refusal *no)
{
    if (!caller_may(c, MAY_GET, RESOURCE_TOPIC, topic, no))
        return false;
    *time_ms = queue_message_time(b, topic, queue_id, queue_min_offset(b, topic, queue_id));
    return true;
}
