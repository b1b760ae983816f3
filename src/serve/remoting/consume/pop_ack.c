/* Requests to acknowledge popped messages, and to change their invisible times. */
#include "broker/pop/pop_ack.h"

#include "message/pop_handle.h"
#include "model/json_fields.h"
#include "serve/remoting/broker_face_int.h"
#include "serve/remoting/consume/pop_ack_body.h"
#include "wire/remoting/headers/headers_client.h"
#include <stdlib.h>

/* An acknowledgement that has no answer yet. */
struct rem_pop_ack {
    struct pop_ack_op op;
    struct rem_token token;
};

typedef void (*ack_done)(struct broker_loop *bl, struct pop_ack_op *op, const struct pop_ack_result *r);

static struct rem_pop_ack *new_ack(struct rem_request *rq, ack_done done)
{
    struct rem_pop_ack *a = malloc(sizeof *a); /* calloc passes by the thread's cache */
    if (a == NULL) {
        rem_reply(rq, RESP_SYSTEM_BUSY, "[OVERLOAD]system busy, out of memory for an acknowledgement");
        return NULL;
    }
    *a = (struct rem_pop_ack){.op.done = done, .token = rem_later(rq)};
    return a;
}

static void acked(struct broker_loop *bl, struct pop_ack_op *op, const struct pop_ack_result *r)
{
    struct rem_pop_ack *a = LIST_ENTRY(op, struct rem_pop_ack, op);
    struct rem_frame f;
    if (r->refusal)
        face_refuse_later(&a->token, r->refusal);
    else if (rem_token_begin(&a->token, &f, RESP_SUCCESS))
        rem_token_end(&a->token, &f, STR_NULL, STR_NULL);
    free(a);
}

static void change_done(struct broker_loop *bl, struct pop_ack_op *op, const struct pop_ack_result *r)
{
    struct rem_pop_ack *a = LIST_ENTRY(op, struct rem_pop_ack, op);
    struct rem_frame f;
    if (r->refusal) {
        face_refuse_later(&a->token, r->refusal);
    } else if (rem_token_begin(&a->token, &f, RESP_SUCCESS)) {
        const struct change_invisible_resp resp = {r->pop_time, r->invisible_ms, r->revive_queue};
        rem_schema_write(&change_invisible_resp_schema, &resp, &f);
        rem_token_end(&a->token, &f, STR_NULL, STR_NULL);
    }
    free(a);
}

static void refuse_ack(struct rem_pop_ack *a, const struct refusal *no)
{
    face_refuse_later(&a->token, no);
    free(a);
}

/* Java's clients before 5.2 do not know %RETRY%GROUP+TOPIC, and name the popped topic for its messages. */
static struct str topic_of(struct rem_request *rq, const struct ack_req *h, const struct pop_handle *handle)
{
    char name[RETRY_TOPIC_SIZE];
    if (handle->kind != POP_RETRY_V2 || topic_is_retry(h->topic))
        return h->topic;
    return arena_str(rq->arena, retry_topic_name(name, h->consumer_group, h->topic, POP_RETRY_V2));
}

/* Finds a popped message by the receipt handle in the request. end: the offset after the last message of the queue is
 * valid, too. If the handle is not valid, answers the request with an error, and returns false. */
static bool read_message(struct rem_request *rq, struct broker_loop *bl, const struct ack_req *h, bool end,
                         struct popped_message *out)
{
    struct pop_handle handle;
    if (pop_handle_parse(h->extra_info, &handle)) {
        *out = (struct popped_message){
            .key =
                {
                    .topic = topic_of(rq, h, &handle),
                    .group = h->consumer_group,
                    .broker_name = handle.broker_name,
                    .queue_id = h->queue_id,
                    .start_offset = handle.start_offset,
                    .pop_time = handle.pop_time,
                },
            .revive_queue = handle.revive_queue,
            .invisible_ms = handle.invisible_ms,
            .offset = h->offset,
            .lite_topic = h->lite_topic,
        };
        if (!str_to_i64(h->renew_time, &out->renew_ms))
            out->renew_ms = 0;
        return true;
    }
    struct refusal no;
    if (pop_message_exists(bl, h->topic, h->queue_id, h->offset, end, &no))
        refuse(&no, REFUSED_SYSTEM_ERROR, "'%.*s' is not the handle of a popped message", STR_ARG(h->extra_info));
    face_refuse(rq, &no);
    return false;
}

static void handle_ack(struct rem_request *rq, const void *header)
{
    struct broker_loop *bl = broker_loop_of(face_of(rq)->broker, rq->ref.loop);
    struct popped_message m;
    struct refusal no;
    struct rem_pop_ack *a = read_message(rq, bl, header, true, &m) ? new_ack(rq, acked) : NULL;
    if (a && !pop_ack(bl, CALLER(rq), &m, &a->op, &no))
        refuse_ack(a, &no);
}

static void handle_change(struct rem_request *rq, const void *header)
{
    const struct change_invisible_req *h = header;
    struct broker_loop *bl = broker_loop_of(face_of(rq)->broker, rq->ref.loop);
    const struct ack_req as_ack = {h->consumer_group, h->topic,      h->queue_id, h->extra_info,
                                   h->offset,         h->lite_topic, STR_NULL};
    struct popped_message m;
    struct refusal no;
    struct rem_pop_ack *a = read_message(rq, bl, &as_ack, false, &m) ? new_ack(rq, change_done) : NULL;
    m.reason = h->failure_reason;
    if (a && !pop_change_invisible(bl, CALLER(rq), &m, h->invisible_time, h->suspend, &a->op, &no))
        refuse_ack(a, &no);
}

static void handle_batch_ack(struct rem_request *rq, const void *header)
{
    const struct json *body = json_parse_request(rq->arena, rq->cmd->body, NULL), *acks = json_get(body, "acks");
    struct popped_messages *batch;
    struct refusal no;
    size_t n = 0;
    struct rem_pop_ack *a = new_ack(rq, acked);
    if (a == NULL)
        return;
    if (!body_array(rq->arena, acks, sizeof *batch, &batch)) {
        refuse(&no, REFUSED_SYSTEM_BUSY, "[OVERLOAD]system busy, out of memory for an acknowledgement");
        refuse_ack(a, &no);
        return;
    }
    /* Entries that cannot be read stay empty, and the broker refuses them. */
    JSON_EACH(ack, acks) {
        if (!pop_batch_ack_read(rq->arena, ack, json_str(body, "brokerName"), &batch[n]))
            batch[n] = (struct popped_messages){0};
        n++;
    }
    if (!pop_ack_batch(broker_loop_of(face_of(rq)->broker, rq->ref.loop), CALLER(rq), batch, n, &a->op, &no))
        refuse_ack(a, &no);
}

static const struct rem_op rows[] = {
    {REM_CODE(ACK_MESSAGE), .fn = handle_ack, .operation = OP_CONSUMER_STATE},
    {REM_CODE(BATCH_ACK_MESSAGE), .fn = handle_batch_ack, .operation = OP_CONSUMER_STATE},
    {REM_CODE(CHANGE_MESSAGE_INVISIBLETIME), .fn = handle_change, .operation = OP_CONSUMER_STATE},
};
const struct face_rows pop_ack_rows = {rows, sizeof rows / sizeof rows[0]};
