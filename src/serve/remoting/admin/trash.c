/* Requests for the trash, for retention, and for queues that lack messages. */
#include "broker/admin/emptied_queues.h"
#include "broker/admin/purge.h"
#include "broker/admin/trash_admin.h"
#include "broker/ha/oldest_waiting.h"
#include "broker/life/floors.h"
#include "serve/remoting/broker_face_int.h"
#include "wire/remoting/headers/headers_admin.h"

static bool handle_oldest_waiting(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct oldest_waiting_req *h = header;
    int64_t offset, log_end;
    if (!oldest_waiting_get(face_of(rq)->broker, CALLER(rq), &offset, &log_end, no))
        return false;
    bool clears = oldest_waiting_clear(face_of(rq)->broker, CALLER(rq), h->clear_below);
    oldest_waiting_note_room(face_of(rq)->broker, CALLER(rq), h->room);
    jw_object(w, JW("offset", offset), JW("logEnd", log_end), JW_BOOL("clears", clears));
    return true;
}

static bool handle_show(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct trash_req *h = header;
    return trash_show(face_of(rq)->broker, CALLER(rq), h->id, h->topic, w, no);
}

static bool handle_empty(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct trash_req *h = header;
    return trash_empty(face_of(rq)->broker, CALLER(rq), h->id, h->topic, w, no);
}

static bool handle_restore(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct trash_req *h = header;
    return trash_restore_topic(face_of(rq)->broker, CALLER(rq), h->id, h->as, w, no);
}

static void handle_read_cut(struct rem_request *rq, const void *header)
{
    const struct cut_req *h = header;
    struct refusal no;
    struct buf body = {0};
    if (!face_refused(rq, trash_read_cut(face_of(rq)->broker, CALLER(rq), h->id, h->offset, &body, &no), &no))
        rem_reply_body(rq, RESP_SUCCESS, buf_str(&body));
    buf_free(&body);
}

static bool handle_store_cut(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct cut_req *h = header;
    return trash_store_cut(face_of(rq)->broker, CALLER(rq), h->offset, rq->cmd->body, w, no);
}

static bool handle_resume(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    return retention_resume(face_of(rq)->broker, CALLER(rq), w, no);
}

static bool handle_emptied(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct emptied_queues_req *h = header;
    enum emptied_action action = rq->cmd->code == REQ_FIND_EMPTIED_QUEUES ? EMPTIED_FIND
                                 : h->dismiss                             ? EMPTIED_DISMISS
                                                                          : EMPTIED_REBUILD;
    return emptied_queues_act(face_of(rq)->broker, CALLER(rq), action, h->topic, w, no);
}

static bool handle_purge(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct purge_req *h = header;
    const struct purge_order order = {h->topic, h->before, h->ends, h->log_end};
    struct purge_counts n;
    if (!topic_purge(face_of(rq)->broker, CALLER(rq), &order, rq->cmd->code == REQ_COUNT_PURGE, &n, no))
        return false;
    jw_object(w, JW("purged", n.purged), JW("left", n.left), JW("retries", n.retries), JW("delayed", n.delayed),
              JW("before", n.before_ms), JW("logEnd", n.log_end));
    return true;
}

static const struct rem_op rows[] = {
    {REM_CODE(COUNT_PURGE), FACE_WRITE(handle_purge), .lane = REM_LANE_REPLICAS, .operation = OP_QUEUES},
    {REM_CODE(PURGE_TOPIC), FACE_WRITE(handle_purge), .lane = REM_LANE_REPLICAS, .operation = OP_QUEUES},
    {REM_CODE(GET_OLDEST_WAITING), FACE_WRITE(handle_oldest_waiting)},
    {REM_CODE(GET_TRASH), FACE_WRITE(handle_show), .lane = REM_LANE_WORKER},
    {REM_CODE(EMPTY_TRASH), FACE_WRITE(handle_empty), .lane = REM_LANE_REPLICAS},
    {REM_CODE(RESTORE_TOPIC), FACE_WRITE(handle_restore), .lane = REM_LANE_REPLICAS, .operation = OP_QUEUES},
    {REM_CODE(RESUME_RETENTION), FACE_WRITE(handle_resume), .lane = REM_LANE_WORKER},
    {REM_CODE(READ_CUT_MESSAGES), .fn = handle_read_cut, .lane = REM_LANE_WORKER},
    {REM_CODE(STORE_CUT_MESSAGES), FACE_WRITE(handle_store_cut), .lane = REM_LANE_REPLICAS, .operation = OP_QUEUES},
    {REM_CODE(FIND_EMPTIED_QUEUES), FACE_WRITE(handle_emptied), .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
    {REM_CODE(REBUILD_QUEUES), FACE_WRITE(handle_emptied), .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
};
const struct face_rows admin_trash_rows = {rows, sizeof rows / sizeof rows[0]};
