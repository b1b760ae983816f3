/* Handles the gRPC call EndTransaction. */
#include "serve/grpc/face_int.h"

#include "client/failure.h"
#include "message/transaction.h"

void transaction_id_write(struct buf *out, struct str offset_id, int64_t queue_offset, struct str broker_name,
                          bool for_check)
{
    buf_add_str(out, offset_id);
    buf_add_byte(out, '.');
    if (for_check)
        buf_add_byte(out, '0');
    buf_add_i64(out, queue_offset);
    if (broker_name.len == 0)
        return;
    buf_add_byte(out, '.');
    buf_add_str(out, broker_name);
}

/* The strings of *out point into `id`. */
static bool transaction_id_read(struct str id, struct half_message *out, bool *from_check)
{
    struct str offset_id, queue_offset;
    bool ok = str_split(&id, '.', &offset_id) && msg_id_parse(offset_id, &out->stored_at, &out->physical_offset) &&
              str_split(&id, '.', &queue_offset) && str_to_i64(queue_offset, &out->queue_offset);
    out->broker_name = id;
    *from_check |= ok && queue_offset.len > 1 && queue_offset.ptr[0] == '0';
    return ok;
}

static void end_transaction(const struct grpc_call *c, struct transaction_end *e, const struct half_message *half)
{
    struct refusal no;
    e->physical_offset = half->physical_offset;
    e->queue_offset = half->queue_offset;
    if (backend_end_transaction(backend_of(c), CALLER(c), half, e, &no))
        reply_ok(c);
    else if (no.code == REFUSED_ILLEGAL_OPERATION && rmq_remark_is(str_from(no.text), REMARK_DECIDED_BEFORE))
        reply_status(c, PB_BAD_REQUEST, "%s", no.text); /* a repetition would not help */
    else
        reply_refused(c, &no);
}

static void handle_end(struct grpc_call *c, const void *request)
{
    const struct pb_end_transaction_request *rq = request;
    struct transaction_end e = {
        .producer_group = resource_name(c->arena, rq->topic),
        .decision = rq->resolution == PB_RESOLUTION_COMMIT     ? TRANSACTION_COMMIT
                    : rq->resolution == PB_RESOLUTION_ROLLBACK ? TRANSACTION_ROLLBACK
                                                               : TRANSACTION_UNDECIDED,
        .from_check = rq->source == PB_SOURCE_SERVER_CHECK,
        .message_id = rq->message_id,
    };
    struct half_message half;
    struct answer_status s;
    if (!check_topic(c, rq->topic, &s))
        reply(c, &s.pb);
    else if (str_blank(rq->transaction_id))
        reply_status(c, PB_INVALID_TRANSACTION_ID, "transaction id cannot be empty");
    else if (!transaction_id_read(rq->transaction_id, &half, &e.from_check))
        reply_status(c, PB_INTERNAL_SERVER_ERROR, "cannot found transaction data");
    else
        end_transaction(c, &e, &half);
}

static const struct grpc_method rows[] = {
    {GRPC_CALL("EndTransaction", end_transaction_request, status_response), .fn = handle_end, .worker = true,
     .operation = OP_CHANGE_MESSAGE},
};
const struct grpc_rows transaction_calls = {rows, sizeof rows / sizeof rows[0]};
