/* Requests with which the members of a replica group verify and repair their data. */
#include "broker/admin/replica_data.h"
#include "serve/remoting/broker_face_int.h"
#include "wire/remoting/headers/headers_admin.h"

static bool write_digest(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct digest_req *h = header;
    const struct log_range range = {h->log_begin, h->log_end};
    const struct log_range contents = {h->contents_begin, h->contents_end};
    if (contents.end > 0)
        return replica_contents(face_of(rq)->broker, CALLER(rq), &contents, w, no);
    return replica_digest(face_of(rq)->broker, CALLER(rq), range, h->due_after, h->all, w, no);
}

static bool write_queues(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct digest_queues_req *h = header;
    const struct log_range range = {h->log_begin, h->log_end};
    return replica_queues(face_of(rq)->broker, CALLER(rq), &range, h->bucket, w, no);
}

static bool write_record_head(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct record_head_req *h = header;
    return replica_record_head(face_of(rq)->broker, CALLER(rq), h->offset, w, no);
}

static void handle_report(struct rem_request *rq, const void *header)
{
    const struct digest_result_req *h = header;
    struct refusal no;
    face_reply(rq, replica_report(face_of(rq)->broker, CALLER(rq), h->broker_id, h->fetches, h->differs, &no), &no);
}

static void handle_records(struct rem_request *rq, const void *header)
{
    const struct replica_records_req *h = header;
    struct replica_piece p = {
        .topic = h->topic, .queue_id = h->queue_id, .offset = h->offset, .time = h->time, .max_bytes = h->max_bytes};
    struct refusal no;
    struct buf body = {0};
    bool done = rq->cmd->code == REQ_GET_COMPACTED_RECORDS
                    ? replica_compacted(face_of(rq)->broker, CALLER(rq), &p, &body, &no)
                    : replica_records(face_of(rq)->broker, CALLER(rq), &p, &body, &no);
    if (!face_refused(rq, done, &no)) {
        const struct replica_records_resp response = {p.next, p.state.from, p.state.end, p.state.compacted,
                                                      p.state.doubtful};
        rem_reply_header(rq, &replica_records_resp_schema, &response, buf_str(&body));
    }
    buf_free(&body);
}

static void handle_retained(struct rem_request *rq, const void *header)
{
    const struct retained_req *h = header;
    struct refusal no;
    struct buf body = {0};
    if (!face_refused(rq, replica_retained(face_of(rq)->broker, CALLER(rq), h->part, h->offset, &body, &no), &no))
        rem_reply_body(rq, RESP_SUCCESS, buf_str(&body));
    buf_free(&body);
}

static const struct rem_op rows[] = {
    {REM_CODE(GET_DIGEST), FACE_WRITE(write_digest), .lane = REM_LANE_DIGEST, .operation = OP_QUEUES},
    {REM_CODE(GET_DIGEST_QUEUES), FACE_WRITE(write_queues), .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
    {REM_CODE(GET_RECORD_HEAD), FACE_WRITE(write_record_head), .lane = REM_LANE_URGENT},
    {REM_CODE(REPORT_DIGEST_RESULT), .fn = handle_report, .lane = REM_LANE_WORKER},
    {REM_CODE(GET_COMPACTED_RECORDS), .fn = handle_records, .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
    {REM_CODE(GET_LOG_RECORDS), .fn = handle_records, .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
    {REM_CODE(GET_RETAINED), .fn = handle_retained, .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
};
const struct face_rows admin_replica_rows = {rows, sizeof rows / sizeof rows[0]};
