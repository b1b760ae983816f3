/* Administration of consumer offsets: reset them, copy them to another group, find the smallest one, skip a message,
 * and mark dead letters as resent or drop them. */
#include "broker/admin/blocked_queue.h"
#include "broker/admin/offset_admin.h"
#include "broker/send/resent.h"
#include "serve/remoting/broker_face_int.h"
#include "wire/remoting/headers/headers_admin.h"
#include "wire/remoting/headers/headers_client.h"

static bool handle_reset(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct reset_offset_req *h = header;
    const struct reset_args args = {
        .group = h->group,
        .topic = h->topic,
        .queue_id = h->queue_id,
        .offset = h->offset,
        .timestamp = h->timestamp,
        .is_force = h->is_force,
    };
    struct queue_offset *queues;
    size_t n;
    if (!offsets_reset(face_of(rq)->broker, CALLER(rq), &args, rq->arena, &queues, &n, no))
        return false;
    jw_key(w, STR_LIT("offsetTable"));
    queue_offsets_write(w, queues, n);
    return true;
}

static bool handle_first(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct reset_offset_req *h = header;
    const struct reset_args args = {h->group, h->topic, -1, -1, h->timestamp};
    return offsets_set_first(face_of(rq)->broker, CALLER(rq), &args, rq->arena, no);
}

static bool handle_clone(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct clone_offset_req *h = header;
    return offsets_clone(face_of(rq)->broker, CALLER(rq), h->src_group, h->dest_group, h->topic, h->offline, no);
}

static bool handle_least(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct correction_offset_req *h = header;
    struct least_args args = {.topic = h->topic, .compared_group = h->compare_group};
    struct str *groups;
    int64_t *offsets;
    size_t n;
    args.left_out_count = arena_items(rq->arena, h->filter_groups, ',', &groups);
    args.left_out = groups;
    if (!offsets_least(face_of(rq)->broker, CALLER(rq), &args, rq->arena, &offsets, &n, no))
        return false;
    jw_kobject(w, "correctionOffsets");
    for (size_t i = 0; i < n; i++) {
        if (offsets[i] < 0)
            continue;
        jw_key_i64(w, (int64_t)i, true);
        jw_i64(w, offsets[i]);
    }
    jw_end_object(w);
    return true;
}

static bool handle_skip(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct skip_blocker_req *h = header;
    const struct skip_args args = {h->consumer_group, h->topic, h->queue_id, h->offset, h->msg_id};
    bool skipped;
    if (!blocker_skip(face_of(rq)->broker, CALLER(rq), &args, rq->arena, &skipped, no))
        return false;
    jw_members(w, JW_BOOL("passed", !skipped));
    return true;
}

static bool handle_resent(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct consumer_group_req *h = header;
    struct resent_run *runs;
    size_t n;
    if (!resent_runs(face_of(rq)->broker, CALLER(rq), h->consumer_group, rq->arena, &runs, &n, no))
        return false;
    jw_karray(w, "runs");
    for (const struct resent_run *r = runs; r < runs + n; r++)
        if (r->from < r->to)
            jw_object(w, JW("queue", r->queue_id), JW("from", r->from), JW("to", r->to));
    jw_end_array(w);
    return true;
}

static bool handle_keep_marks(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct consumer_group_req *h = header;
    return resent_keep(face_of(rq)->broker, CALLER(rq), h->consumer_group, no);
}

static bool read_letters(struct rem_request *rq, const struct mark_resent_req *h, struct dead_letters *out,
                         struct refusal *no)
{
    enum { BODY_MAX = 256 * 1024 };
    struct str rest = rq->cmd->body, item;
    if (rest.len > BODY_MAX)
        return refuse(no, REFUSED_INVALID_PARAMETER, "too many dead letters for one request");
    int64_t *offsets = arena_alloc(rq->arena, (rest.len / 2 + 2) * sizeof *offsets);
    if (offsets == NULL)
        return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the offsets of dead letters");
    offsets[0] = h->offset;
    *out = (struct dead_letters){h->consumer_group, h->queue_id, offsets, 1};
    while (str_item(&rest, ',', &item))
        if (!str_to_i64(item, &offsets[out->count++]))
            return refuse(no, REFUSED_INVALID_PARAMETER, "the body must be offsets, separated by commas");
    return true;
}

static bool handle_mark(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    struct dead_letters which;
    return read_letters(rq, header, &which, no) && resent_mark(face_of(rq)->broker, CALLER(rq), &which, rq->arena, no);
}

static bool handle_drop(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    struct dead_letters which;
    return read_letters(rq, header, &which, no) &&
           dead_letters_drop(face_of(rq)->broker, CALLER(rq), &which, rq->arena, no);
}

static const struct rem_op rows[] = {
    {REM_CODE(SKIP_BLOCKER), FACE_MEMBERS(handle_skip), .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
    {REM_CODE(GET_RESENT), FACE_MEMBERS(handle_resent), .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
    {REM_CODE(MARK_RESENT), FACE_WRITE(handle_mark), .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
    {REM_CODE(DROP_DEAD_LETTERS), FACE_WRITE(handle_drop), .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
    {REM_CODE(KEEP_RESENT), FACE_WRITE(handle_keep_marks), .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
    {REM_CODE(INVOKE_BROKER_TO_RESET_OFFSET), FACE_MEMBERS(handle_reset), .lane = REM_LANE_WORKER,
     .operation = OP_QUEUES},
    {REM_CODE(SET_FIRST_OFFSETS), FACE_WRITE(handle_first), .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
    {REM_CODE(QUERY_CORRECTION_OFFSET), FACE_MEMBERS(handle_least), .lane = REM_LANE_WORKER},
    {REM_CODE(CLONE_GROUP_OFFSET), FACE_WRITE(handle_clone), .lane = REM_LANE_WORKER},
};
const struct face_rows admin_offset_rows = {rows, sizeof rows / sizeof rows[0]};
