/*
 * Sends to topics whose queues are on several brokers: static topics, and ordered topics that have moved. The queue id
 * in the request is converted to that of a queue on this broker; the result has the id from the request again.
 */
#include "broker/send/send_int.h"

#include "model/logic_queue.h"

static void sent(struct broker_loop *bl, struct send_op *op, const struct send_result *r)
{
    struct send_result asked = *r;
    if (op->at.asked >= 0)
        asked.queue_id = op->at.asked;
    /* Converts the offset to one of the whole queue. Not for half messages and those that wait for a delivery time:
     * they are stored in a system topic, and a producer needs the offset there to end its transaction. */
    if (op->at.segment && atomic_load_explicit(&op->topic->mapping, memory_order_relaxed))
        asked.queue_offset = segment_to_logical_within(op->at.segment, r->queue_offset);
    if (op->at.segment == NULL)
        asked.stored_in = (struct queue_holder){str_from(bl->broker->conf->brokerName), r->queue_id};
    op->done = op->asked_done;
    op->done(bl, op, &asked);
}

bool send_to_place(struct broker_loop *bl, const struct caller *c, const struct send_args *a, struct topic *t,
                   struct send_op *op, struct refusal *no)
{
    op->asked_done = op->done;
    op->done = sent;
    if (send_to_queue(bl, c, a, t, op->at.holder.queue_id, op, no))
        return true;
    op->done = op->asked_done;
    return false;
}
