/* Acknowledges popped messages, changes their invisible time, and sends them back. */
#include "serve/backend/backend_int.h"

#include "broker/group/consume_check.h"
#include "message/pop_handle.h"

/* Additional time-out for changes of the invisible time. Without the answer the new handle of the message is unknown,
 * so it could not be acknowledged and would be delivered again. */
enum { CHANGE_MS = 10000 };

struct acking {
    struct forwarded forwarded;
    struct pop_ack_op *op;
};

static void acked(struct forwarded *f, const struct forward_result *r)
{
    struct pop_ack_op *op = LIST_ENTRY(f, struct acking, forwarded)->op;
    struct pop_ack_result result = {.refusal = r->refusal};
    struct change_invisible_resp h;
    const char *bad;
    /* The response to an acknowledgement does not have these fields. */
    if (r->refusal == NULL && rem_schema_decode(&change_invisible_resp_schema, r->response, &h, &bad))
        result = (struct pop_ack_result){NULL, h.pop_time, h.invisible_time, h.revive_queue};
    op->done(local_loop(f->backend, f->loop), op, &result);
}

/* Writes the receipt handle in the format of RocketMQ's clients. */
static struct buf handle_of(const struct popped_message *m)
{
    struct buf text = {0};
    const struct pop_handle h = {m->key.start_offset, m->key.pop_time,           m->invisible_ms, m->revive_queue,
                                 m->key.broker_name,  pop_kind_of(m->key.topic), m->key.queue_id, m->offset};
    pop_handle_write(&text, &h);
    return text;
}

/* A receive may have got the message from another broker, so a handle goes to the broker that it names, whoever sends it.
 * One that is unknown is refused: here its handle could skip a message. A proxy has no messages, and always forwards. */
static struct caller holder_of(const struct backend *be, const struct caller *c)
{
    struct caller holder = *c;
    holder.knows_no_routes |= be->broker != NULL;
    return holder;
}

static bool start(struct backend *be, struct net_loop *loop, const struct popped_message *m,
                  const struct remote_call *call, struct pop_ack_op *op, struct refusal *no)
{
    if (be->broker && !consume_may(be->broker, call->caller, MAY_SUB, m->key.topic, m->key.group, no))
        return false;
    struct acking *k = remote_new(be, sizeof *k, call, no);
    if (k == NULL)
        return false;
    k->forwarded.done = acked;
    k->op = op;
    forward_start(&k->forwarded, loop);
    return true;
}

bool backend_ack(struct backend *be, struct net_loop *loop, const struct caller *c, const struct popped_message *m,
                 struct pop_ack_op *op, struct refusal *no)
{
    const struct caller holder = holder_of(be, c);
    if (!is_remote(be, REQ_ACK_MESSAGE) && !is_for_others(be, &holder, m->key.broker_name))
        return pop_ack(local_loop(be, loop), c, m, op, no);
    struct buf handle = handle_of(m);
    char digits[24];
    struct str renew_time = m->renew_ms ? str_make(digits, fmt_i64(digits, m->renew_ms)) : STR_NULL;
    bool ok = start(be, loop, m,
                    REMOTE_CALL(m->key.broker_name, &holder, REQ_ACK_MESSAGE, ack_req, .consumer_group = m->key.group,
                                .topic = m->key.topic, .queue_id = m->key.queue_id, .extra_info = buf_str(&handle),
                                .offset = m->offset, .lite_topic = m->lite_topic, .renew_time = renew_time),
                    op, no);
    buf_free(&handle);
    return ok;
}

bool backend_change_invisible(struct backend *be, struct net_loop *loop, const struct caller *c,
                              const struct popped_message *m, int64_t invisible_ms, bool suspend, struct pop_ack_op *op,
                              struct refusal *no)
{
    const struct caller holder = holder_of(be, c);
    if (!is_remote(be, REQ_CHANGE_MESSAGE_INVISIBLETIME) && !is_for_others(be, &holder, m->key.broker_name))
        return pop_change_invisible(local_loop(be, loop), c, m, invisible_ms, suspend, op, no);
    struct buf handle = handle_of(m);
    struct remote_call *call =
        REMOTE_CALL(m->key.broker_name, &holder, REQ_CHANGE_MESSAGE_INVISIBLETIME, change_invisible_req,
                    .consumer_group = m->key.group, .topic = m->key.topic, .queue_id = m->key.queue_id,
                    .extra_info = buf_str(&handle), .offset = m->offset, .lite_topic = m->lite_topic,
                    .invisible_time = invisible_ms, .suspend = suspend, .failure_reason = m->reason);
    call->wait_ms = CHANGE_MS;
    bool ok = start(be, loop, m, call, op, no);
    buf_free(&handle);
    return ok;
}

bool backend_send_back(struct backend *be, const struct caller *c, struct str broker_name,
                       const struct send_back_args *a, struct refusal *no)
{
    const struct caller holder = holder_of(be, c);
    const struct remote_call *call = REMOTE_CALL(
        broker_name, &holder, REQ_CONSUMER_SEND_MSG_BACK, send_back_req, .offset = a->physical_offset,
        .group = a->group, .delay_level = a->delay_level, .origin_msg_id = a->id, .origin_topic = a->stored_in,
        .unit_mode = a->unit_mode, .max_reconsume_times = a->max_reconsume_times ? a->max_reconsume_times : -1,
        .failure_reason = a->reason);
    if (is_remote(be, call->code) || is_for_others(be, &holder, broker_name))
        return remote_wait(be, call, NULL, NULL, NULL, no);
    return send_back(be->broker, c, a, no) ||
           (became_remote(be, call->code) && remote_wait(be, call, NULL, NULL, NULL, no));
}
