#include "broker/offset/queue_offset.h"

#include "broker/broker_int.h"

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

bool queue_offset_by_time(struct broker *b, struct str topic, int32_t queue_id, int64_t time_ms, bool last,
                          int64_t *offset, struct refusal *no)
{
    struct cq *q = store_queue(b->store, topic, queue_id, false);
    *offset = 0;
    return q == NULL || store_offset_by_time(b->store, q, time_ms, last, offset) == READ_FOUND ||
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
