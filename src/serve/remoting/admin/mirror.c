/* Requests of crocket mirror for pending messages and the offsets of groups. */
#include "broker/mirror/mirror_offsets.h"
#include "broker/mirror/pending.h"
#include "serve/remoting/broker_face_int.h"
#include "wire/remoting/headers/headers_admin.h"

static void handle_read(struct rem_request *rq, const void *header)
{
    const struct read_pending_req *h = header;
    const struct pending_read args = {h->kinds, h->own, rq->cmd->body, h->from, h->since_ms};
    struct pending_page page;
    struct buf records = {0};
    struct refusal no;
    if (!face_refused(rq, pending_read(face_of(rq)->broker, CALLER(rq), &args, &records, &page, &no), &no))
        rem_reply_header(rq, &read_pending_resp_schema, &(struct read_pending_resp){page.next, page.more, page.now_ms},
                         buf_str(&records));
    buf_free(&records);
}

static bool handle_store(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct store_pending_req *h = header;
    const struct pending_store args = {h->kind, h->group, h->dry_run, rq->cmd->body, h->resent};
    return pending_store(face_of(rq)->broker, CALLER(rq), &args, w->out, no);
}

static bool handle_release(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    return pending_release(face_of(rq)->broker, CALLER(rq), rq->cmd->body, no);
}

static bool handle_get_offsets(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct mirror_offsets_req *h = header;
    struct mirror_groups groups;
    if (!mirror_offsets_get(face_of(rq)->broker, CALLER(rq), rq->cmd->body, h->safe ? OFFSETS_SAFE : OFFSETS_COMMITTED,
                            rq->arena, &groups, no))
        return false;
    mirror_groups_write(w, &groups);
    return true;
}

static bool handle_set_offsets(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct json *json = face_json(rq, no);
    struct mirror_position *all;
    size_t n;
    if (json == NULL)
        return false;
    if (!mirror_positions_read(rq->arena, json, &all, &n))
        return refuse(no, REFUSED_SYSTEM_BUSY, "out of memory for the offsets of a mirror");
    return mirror_offsets_set(face_of(rq)->broker, CALLER(rq), all, n, w->out, no);
}

static const struct rem_op rows[] = {
    {REM_CODE(READ_PENDING_MESSAGES), .fn = handle_read, .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
    {REM_CODE(STORE_PENDING_MESSAGES), FACE_WRITE(handle_store), .lane = REM_LANE_MIRROR, .operation = OP_QUEUES},
    {REM_CODE(RELEASE_HALF_MESSAGES), FACE_WRITE(handle_release), .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
    {REM_CODE(GET_MIRROR_OFFSETS), FACE_WRITE(handle_get_offsets), .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
    {REM_CODE(SET_MIRROR_OFFSETS), FACE_WRITE(handle_set_offsets), .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
};
const struct face_rows admin_mirror_rows = {rows, sizeof rows / sizeof rows[0]};
