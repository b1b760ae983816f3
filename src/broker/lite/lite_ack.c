/*
 * An acknowledgement is recorded in struct lite_flight, which has the messages of the lite topic that the group has
 * popped, and the group's offset moves to the first message that is not acknowledged yet. After the last
 * acknowledgement of the pop, the group's clients are notified if the lite topic has more messages. The struct is freed
 * when all messages ever popped are acknowledged.
 *
 * If the last master has left no record of a pop, only the message at the group's offset can be acknowledged: for later
 * messages the consumer gets a success, but they are delivered again. An acknowledgement for an earlier pop has no
 * effect either.
 */

#include "broker/counts/stats.h"
#include "broker/group/subscription_group.h"
#include "broker/lite/lite_int.h"
#include "broker/offset/consumer_offset.h"
#include "message/multi_dispatch.h"
#include "message/pop_handle.h"
#include "os/clock.h"

static struct str queue_of(struct buf *out, const struct popped_message *m)
{
    msg_lite_queue(out, m->key.topic, m->lite_topic);
    return buf_str(out);
}

/* Refuses acknowledgements beyond the end of the queue. */
static bool exists(struct broker *b, struct str queue, int64_t offset, struct refusal *no)
{
    const struct cq *q = store_queue(b->store, queue, MSG_LMQ_QUEUE_ID, false);
    return offset <= (q ? cq_max(q) : 0) || refuse(no, REFUSED_NO_MESSAGE, "ack offset illegal.");
}

/* Has the group's clients woken when the last message that is still in flight is visible again. */
static void set_due(struct lite *l, struct lite_flight *f)
{
    int64_t due = INT64_MAX;
    pop_order_blocked(&f->order, STR_NULL, f->order.invisible_ms, clock_wall_ms(), &due);
    lite_flight_due(l, f, due);
}

/* Acknowledges a message. Returns false if the group has not popped it. */
static bool ack(struct broker_loop *bl, struct str queue, const struct popped_message *m)
{
    struct lite *l = bl->broker->lite;
    struct offset_manager *offsets = l->b->offsets;
    struct str group = m->key.group;
    int64_t first = offset_query(offsets, group, queue, MSG_LMQ_QUEUE_ID), next = m->offset + 1;
    struct lite_topic *t = map_get(&l->topics, queue);
    struct lite_flight *f = t ? lite_flight_of(l, t, group) : NULL;
    if (m->renew_ms && !pop_order_renew(f ? &f->order : NULL, m, clock_wall_ms()))
        return false;
    /* Each pop sets an offset. Without one the message may be of a deleted topic, and its offset that of a new message. */
    if (first < 0 || m->offset < first)
        return true;
    /* Earlier messages may still be unacknowledged, so this one has to be delivered again. */
    if (f == NULL && m->offset > first)
        return true;
    if (f)
        next = pop_order_ack(&f->order, m->offset, m->key.pop_time);
    if (next < 0)
        return next != POP_ORDER_ILLEGAL;
    bool is_reset = offset_has_reset(offsets, group, queue, MSG_LMQ_QUEUE_ID, next);
    if (!is_reset)
        offset_commit(offsets, group, queue, MSG_LMQ_QUEUE_ID, next);
    if (f)
        lite_flight_changed(bl, f);
    if (f && !pop_order_done(&f->order)) {
        set_due(l, f);
        return true;
    }
    if (f && next > f->order.offset[f->order.count - 1])
        lite_flight_end(l, f);
    const struct cq *q = store_queue(l->b->store, queue, MSG_LMQ_QUEUE_ID, false);
    if (t && q && (is_reset || cq_max(q) > next))
        lite_mark_ready(l, t, group);
    if (t)
        lite_topic_settle(l, t);
    return true;
}

bool lite_ack(struct broker_loop *bl, const struct popped_message *m, struct refusal *no)
{
    struct broker *b = bl->broker;
    struct buf name = {0};
    if (!lite_is_on(b, no))
        return false;
    struct str queue = queue_of(&name, m);
    bool ok = group_is_bound(b->groups, m->key.group, m->key.topic) ||
              refuse(no, REFUSED_INVALID_PARAMETER, "group type or bind topic not match.");
    ok = ok && exists(b, queue, m->offset, no);
    if (ok && (m->key.queue_id != MSG_LMQ_QUEUE_ID || m->revive_queue != POP_ORDER_QUEUE))
        ok = refuse(no, REFUSED_INVALID_PARAMETER, "ack queue illegal.");
    if (ok) {
        pthread_mutex_lock(&b->lite->lock);
        ok = ack(bl, queue, m);
        pthread_mutex_unlock(&b->lite->lock);
        if (ok)
            stats_add(stats_item_of(b->stats, STATS_GROUP_ACK_NUMS, m->key.topic, m->key.group), 1);
        else
            refuse(no, REFUSED_MESSAGE_ILLEGAL, "ack offset illegal.");
    }
    buf_free(&name);
    return ok;
}

static void change(struct broker_loop *bl, struct str queue, const struct popped_message *m, int64_t invisible_ms,
                   bool suspend, struct pop_ack_result *out)
{
    struct lite *l = bl->broker->lite;
    int64_t visible = clock_wall_ms() + invisible_ms, pop_time = m->key.pop_time;
    struct lite_topic *t = map_get(&l->topics, queue);
    struct lite_flight *f = t ? lite_flight_of(l, t, m->key.group) : NULL;
    if (m->offset < offset_query(l->b->offsets, m->key.group, queue, MSG_LMQ_QUEUE_ID))
        return;
    if (f && suspend)
        pop_order_suspend(&f->order, pop_time, visible);
    else if (f)
        pop_order_set_visible(&f->order, m->offset, pop_time, visible, false);
    if (f) {
        set_due(l, f);
        lite_flight_changed(bl, f);
    }
    if (f && offset_see_reset(l->b->offsets, m->key.group, queue, MSG_LMQ_QUEUE_ID).kind == RESET_TO)
        lite_mark_ready(l, t, m->key.group); /* the reset does not wait for ever */
    *out = (struct pop_ack_result){
        .pop_time = pop_time,
        .invisible_ms = visible - pop_time,
        .revive_queue = m->revive_queue,
    };
}

bool lite_change_invisible(struct broker_loop *bl, const struct popped_message *m, int64_t invisible_ms, bool suspend,
                           struct pop_ack_result *out, struct refusal *no)
{
    struct broker *b = bl->broker;
    struct buf name = {0};
    struct str queue = queue_of(&name, m);
    bool ok = lite_is_on(b, no) && exists(b, queue, m->offset, no);
    if (ok) {
        pthread_mutex_lock(&b->lite->lock);
        change(bl, queue, m, invisible_ms, suspend, out);
        pthread_mutex_unlock(&b->lite->lock);
    }
    buf_free(&name);
    return ok;
}
