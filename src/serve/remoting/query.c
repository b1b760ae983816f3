/* Requests to find messages by key, or by their offset in the log, and to ask about their delivery. */
#include "broker/admin/compacted_query.h"
#include "broker/admin/message_delivery.h"
#include "broker/admin/message_query.h"
#include "serve/remoting/broker_face_int.h"
#include "wire/remoting/headers/headers_admin.h"
#include "wire/remoting/headers/headers_client.h"

static void handle_query(struct rem_request *rq, const void *header)
{
    const struct query_message_req *h = header;
    const struct message_query q = {
        .topic = h->topic,
        .key = h->key,
        .unique = str_eqz(rem_ext(rq->cmd, "_UNIQUE_KEY_QUERY"), "true"),
        .is_tags = str_eqz(h->index_type, "T"),
        .begin_ms = h->begin_timestamp,
        .end_ms = h->end_timestamp,
        .max = h->max_num,
        .with_hidden = str_eqz(h->with_hidden, "true"),
    };
    struct buf found = {0};
    struct index_reach end;
    struct refusal no;
    struct rem_frame f;
    bool any = messages_query(face_of(rq)->broker, CALLER(rq), &q, &found, &end, &no);
    rem_reply_begin(rq, &f, any ? RESP_SUCCESS : code_of_refusal(no.code));
    rem_frame_i64(&f, "indexLastUpdatePhyoffset", end.physical_offset);
    rem_frame_i64(&f, "indexLastUpdateTimestamp", end.time_ms);
    rem_reply_end(rq, &f, any ? STR_NULL : str_from(no.text), any ? buf_str(&found) : STR_NULL);
    buf_free(&found);
}

static bool handle_view(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct view_message_req *h = header;
    return message_view(face_of(rq)->broker, CALLER(rq), h->offset, str_eqz(h->with_hidden, "true"), w->out, no);
}

static void handle_compacted(struct rem_request *rq, const void *header)
{
    const struct query_compacted_req *h = header;
    struct compacted_query q = {h->topic, h->key, h->queue_id, h->offset};
    struct buf found = {0};
    struct refusal no;
    if (!face_refused(rq, compacted_query(face_of(rq)->broker, CALLER(rq), &q, &found, &no), &no))
        rem_reply_header(rq, &query_compacted_resp_schema, &(struct query_compacted_resp){q.queue_id, q.offset},
                         buf_str(&found));
    buf_free(&found);
}

static bool handle_delivery(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct message_delivery_req *h = header;
    const struct delivery_args args = {h->consumer_group, h->topic, h->queue_id, h->offset};
    struct delivery_facts d;
    if (!message_delivery(face_of(rq)->broker, CALLER(rq), &args, rq->arena, &d, no))
        return false;
    delivery_write(w, &d);
    return true;
}

static const struct rem_op rows[] = {
    {REM_CODE(QUERY_MESSAGE), .fn = handle_query, .lane = REM_LANE_WORKER, .operation = OP_LOOK_UP},
    {REM_CODE(VIEW_MESSAGE_BY_ID), FACE_WRITE(handle_view), .lane = REM_LANE_WORKER, .operation = OP_LOOK_UP},
    {REM_CODE(QUERY_COMPACTED_MESSAGES), .fn = handle_compacted, .lane = REM_LANE_WORKER, .operation = OP_LOOK_UP},
    {REM_CODE(GET_MESSAGE_DELIVERY), FACE_MEMBERS(handle_delivery), .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
};
const struct face_rows query_rows = {rows, sizeof rows / sizeof rows[0]};
