#include "broker/admin/group_position.h"

#include "base/minmax.h"
#include "broker/broker_int.h"
#include "broker/client/consumer_manager.h"
#include "broker/lane/lanes.h"
#include "broker/lite/lite_info.h"
#include "broker/offset/consumer_offset.h"
#include "broker/pop/pop.h"
#include "broker/pop_records/pop_order.h"
#include "broker/topic/topic_manager.h"
#include "message/multi_dispatch.h"
#include "message/topic_names.h"

bool group_consumes(struct broker *b, struct str group, struct str topic)
{
    return !consumer_has_subscriptions(b->consumers, group) || consumer_subscribes(b->consumers, group, topic) ||
           consumer_subscribes(b->consumers, group, pop_normal_topic(topic, group));
}

/* An ordered pop moves the group's offset when its messages are acknowledged, any other pop at once. */
static struct queue_position position_in(struct broker *b, struct str group, struct str topic,
                                         const struct offset_row_queue *offsets, int64_t end)
{
    int64_t committed = max_i64(offsets->committed, 0);
    struct pop_order_counts ordered;
    struct str parent, name;
    if (msg_lite_parse(topic, &parent, &name))
        return lite_position(b, group, topic, committed, end);
    pop_ordered_count(b, topic, group, offsets->queue_id, committed, &ordered);
    return (struct queue_position){
        .end = end,
        .consumed = max_i64(committed - pop_inflight(b, topic, group, offsets->queue_id), 0),
        .delivered = max_i64(offsets->pulled, committed + ordered.acked + ordered.in_work),
        .acked = ordered.acked,
    };
}

/* The messages of other groups count like acknowledged ones, so that a lane's offsets are reported as they are. */
static void leave_out_foreign(struct broker *b, struct str group, int64_t committed, struct group_position *p)
{
    int64_t from = max_i64(committed, p->at.consumed), pulled = max_i64(from, p->at.delivered);
    int64_t first = from, first_ready = pulled;
    int64_t delivered = lane_count_foreign(b, group, p->queue, &first, pulled < p->at.end ? pulled : p->at.end);
    int64_t ready = lane_count_foreign(b, group, p->queue, &first_ready, p->at.end);
    if (delivered + ready == 0)
        return;
    if (from == p->at.consumed) /* else a popped message is older */
        p->oldest = max_i64(p->oldest, first < pulled ? first : first_ready);
    p->at.acked += delivered + ready;
    p->at.delivered = pulled + ready;
}

struct group_position group_position(struct broker *b, struct str group, struct str topic,
                                     const struct offset_row_queue *offsets)
{
    struct group_position p = {.queue = store_queue(b->store, topic, offsets->queue_id, false)};
    int64_t min = p.queue ? max_i64(cq_min(p.queue), 0) : 0;
    p.at = position_in(b, group, topic, offsets, p.queue ? max_i64(cq_max(p.queue), 0) : 0);
    /* What is purged or has expired as the topic says is no lag, also when it has left the disk. */
    const struct topic *t = min > p.at.consumed ? topic_settings(b->topics, topic) : NULL;
    int64_t floor = t == NULL ? 0 : atomic_load(&t->retention_ms) >= 0 ? min : cq_floor(p.queue);
    p.at.consumed = max_i64(p.at.consumed, floor);
    p.at.delivered = max_i64(p.at.delivered, floor);
    p.expired = offsets->committed < 0 ? 0 : max_i64(min - max_i64(offsets->committed, floor), 0);
    p.oldest = max_i64(p.at.consumed, min);
    leave_out_foreign(b, group, offsets->committed, &p);
    p.lag = lag_of(&p.at);
    p.expired = p.expired < p.lag.messages ? p.expired : p.lag.messages;
    return p;
}

struct group_position group_position_now(struct broker *b, struct str group, struct str topic, int32_t queue_id)
{
    const struct offset_row_queue offsets = {queue_id, offset_query(b->offsets, group, topic, queue_id),
                                             offset_query_pull(b->offsets, group, topic, queue_id)};
    return group_position(b, group, topic, &offsets);
}
