/* Requests to pop messages, to be notified of new ones, and to ask about popped messages. */
#include "broker/pop/pop.h"

#include "broker/lite/lite_pop.h"
#include "model/retry_rule.h"
#include "serve/remoting/broker_face_int.h"
#include "serve/remoting/consume/pop_ack_body.h"
#include "wire/remoting/headers/headers_client.h"
#include <stdlib.h>

/* A pop or notification request that has no answer yet. */
struct rem_pop {
    struct pop_op op;
    struct rem_token token;
};

static bool is_alive(struct pop_op *op)
{
    return net_ref_get(LIST_ENTRY(op, struct rem_pop, op)->token.conn) != NULL;
}

/* ---- writing answers ---- */

static void write_header(struct rem_frame *f, int64_t pop_time, int64_t invisible_ms, int32_t revive_queue,
                         int64_t rest)
{
    rem_frame_i64(f, "popTime", pop_time);
    rem_frame_i64(f, "invisibleTime", invisible_ms);
    rem_frame_i64(f, "reviveQid", revive_queue);
    rem_frame_i64(f, "restNum", rest);
}

static void write_result(struct rem_frame *f, const struct pop_result *r)
{
    struct buf starts = {0}, offsets = {0}, counts = {0};
    for (uint32_t i = 0; i < r->found_count; i++) {
        const struct pop_found *q = &r->found[i];
        pop_info_start(&starts, q->kind, q->queue_id, q->start_offset);
        pop_info_offsets(&offsets, q->kind, q->queue_id, q->offset, q->count);
        if (q->consumed)
            pop_info_counts(&counts, q->kind, q->queue_id, q->offset, q->consumed, q->count);
    }
    write_header(f, r->pop_time, r->invisible_ms, r->revive_queue, r->rest);
    if (r->retry_rule.len)
        rem_frame_str(f, RETRY_RULE_FIELD, r->retry_rule);
    rem_frame_str(f, "startOffsetInfo", buf_str(&starts));
    rem_frame_str(f, "msgOffsetInfo", buf_str(&offsets));
    if (r->order)
        rem_frame_str(f, "orderCountInfo", buf_str(&counts));
    buf_free(&starts);
    buf_free(&offsets);
    buf_free(&counts);
}

/* Returns whether a pop ended without messages because it timed out, or because too many other pops were waiting. */
static bool is_empty(const struct refusal *no)
{
    return no && (no->code == REFUSED_POLLING_TIMEOUT || no->code == REFUSED_POLLING_FULL);
}

static void answer_pop(const struct rem_token *t, const struct pop_result *r)
{
    struct rem_frame f;
    if (r->refusal && !is_empty(r->refusal)) {
        face_refuse_later(t, r->refusal);
        return;
    }
    if (!rem_token_begin(t, &f, r->refusal ? code_of_refusal(r->refusal->code) : RESP_SUCCESS))
        return;
    write_result(&f, r);
    rem_token_header_end(t, &f, r->refusal ? STR_LIT("NO_MESSAGE_IN_QUEUE") : STR_LIT("FOUND"));
    for (uint32_t i = 0; i < r->found_count; i++)
        buf_add_str(f.out, r->found[i].records);
    rem_token_finish(t, &f, 0);
}

static void pop_done(struct broker_loop *bl, struct pop_op *op, const struct pop_result *r)
{
    struct rem_pop *p = LIST_ENTRY(op, struct rem_pop, op);
    if (r)
        answer_pop(&p->token, r);
    free(p);
}

/* Writes how often each message was popped before. */
static void write_consumed(struct rem_frame *f, const struct pop_result *r)
{
    struct buf counts = {0};
    for (uint32_t i = 0; r->found_count && i < r->found->count; i++) {
        if (i)
            buf_add_byte(&counts, ';');
        buf_add_i64(&counts, r->found->consumed[i]);
    }
    rem_frame_str(f, "orderCountInfo", buf_str(&counts));
    buf_free(&counts);
}

static void lite_pop_done(struct broker_loop *bl, struct pop_op *op, const struct pop_result *r)
{
    struct rem_pop *p = LIST_ENTRY(op, struct rem_pop, op);
    struct rem_frame f;
    if (r && r->refusal && !is_empty(r->refusal)) {
        face_refuse_later(&p->token, r->refusal);
    } else if (r && rem_token_begin(&p->token, &f, r->refusal ? code_of_refusal(r->refusal->code) : RESP_SUCCESS)) {
        rem_frame_i64(&f, "popTime", r->pop_time);
        rem_frame_i64(&f, "invisibleTime", r->invisible_ms);
        rem_frame_i64(&f, "reviveQid", r->revive_queue);
        write_consumed(&f, r);
        rem_token_end(&p->token, &f, r->refusal ? STR_LIT("NO_MESSAGE_IN_QUEUE") : STR_LIT("FOUND"),
                      r->refusal ? STR_NULL : r->found->records);
    }
    free(p);
}

static void notify_done(struct broker_loop *bl, struct pop_op *op, const struct pop_result *r)
{
    struct rem_pop *p = LIST_ENTRY(op, struct rem_pop, op);
    struct rem_frame f;
    if (r && r->refusal && r->refusal->code == REFUSED_SERVICE_NOT_AVAILABLE) {
        face_refuse_later(&p->token, r->refusal);
    } else if (r && rem_token_begin(&p->token, &f, RESP_SUCCESS)) {
        rem_frame_bool(&f, "hasMsg", r->refusal == NULL);
        rem_frame_bool(&f, "pollingFull", r->refusal && r->refusal->code == REFUSED_POLLING_FULL);
        rem_token_end(&p->token, &f, STR_NULL, STR_NULL);
    }
    free(p);
}

/* ---- handling requests ---- */

/* Refuses a pop. If it ended without messages, the answer has the header fields of a successful pop, as clients
 * expect. */
static void refuse_pop(const struct rem_token *t, const struct refusal *no)
{
    struct rem_frame f;
    if (!is_empty(no)) {
        face_refuse_later(t, no);
    } else if (rem_token_begin(t, &f, code_of_refusal(no->code))) {
        write_header(&f, 0, 0, 0, 0);
        rem_token_end(t, &f, str_from(no->text), STR_NULL);
    }
}

typedef bool start_fn(struct broker_loop *bl, const struct caller *c, const struct pop_args *a, struct pop_op *op,
                      struct refusal *no);

static void start_pop(struct rem_request *rq, const struct pop_face *face, start_fn *fn, const struct pop_args *args)
{
    struct refusal no;
    struct rem_pop *p = calloc(1, sizeof *p);
    if (p == NULL) {
        rem_reply(rq, RESP_SYSTEM_BUSY, "[OVERLOAD]system busy, out of memory for a pop");
        return;
    }
    p->op.face = face;
    p->token = rem_later(rq);
    if (fn(broker_loop_of(face_of(rq)->broker, rq->ref.loop), CALLER(rq), args, &p->op, &no))
        return;
    (fn == pop_start ? refuse_pop : face_refuse_later)(&p->token, &no);
    free(p);
}

static void handle_pop(struct rem_request *rq, const void *header)
{
    static const struct pop_face face = {pop_done, is_alive};
    const struct pop_req *h = header;
    const struct pop_args args = {
        .topic = h->topic,
        .group = h->consumer_group,
        .queue_id = h->queue_id,
        .order = h->order,
        .attempt = h->attempt_id,
        .born_time = h->born_time,
        .poll_ms = h->poll_time,
        .expression = h->exp,
        .expression_type = h->exp_type,
        .max_count = h->max_msg_nums,
        .invisible_ms = h->invisible_time,
        .init_mode = h->init_mode,
        .unless_pulled = str_eqz(h->unless_pulled, "true"),
    };
    start_pop(rq, &face, pop_start, &args);
}

static void handle_lite_pop(struct rem_request *rq, const void *header)
{
    static const struct pop_face face = {lite_pop_done, is_alive};
    const struct lite_pop_req *h = header;
    const struct pop_args args = {
        .client_id = h->client_id,
        .group = h->consumer_group,
        .topic = h->topic,
        .attempt = h->attempt_id,
        .max_count = h->max_msg_num,
        .invisible_ms = h->invisible_time,
        .born_time = h->born_time,
        .poll_ms = h->poll_time,
    };
    start_pop(rq, &face, lite_pop_start, &args);
}

static void handle_notification(struct rem_request *rq, const void *header)
{
    static const struct pop_face face = {notify_done, is_alive};
    const struct notification_req *h = header;
    const struct pop_args args = {
        .topic = h->topic,
        .group = h->consumer_group,
        .queue_id = h->queue_id,
        .order = h->order,
        .attempt = h->attempt_id,
        .born_time = h->born_time,
        .poll_ms = h->poll_time,
        .expression = h->exp_type.len ? h->exp : STR_NULL,
        .expression_type = h->exp_type,
        .client_id = h->client_id,
    };
    start_pop(rq, &face, h->is_lite ? lite_pop_notify : pop_notify, &args);
}

static void handle_polling_info(struct rem_request *rq, const void *header)
{
    const struct polling_info_req *h = header;
    struct refusal no;
    struct rem_frame f;
    int waiting;
    bool ordered;
    if (!polling_info(face_of(rq)->broker, CALLER(rq), h->topic, h->consumer_group, h->queue_id, &waiting, &no)) {
        face_refuse(rq, &no);
        return;
    }
    rem_reply_begin(rq, &f, RESP_SUCCESS);
    rem_frame_i64(&f, "pollingNum", waiting);
    /* Crocket only, and only for the topic as a whole */
    if (h->queue_id < 0 && pop_is_way_of_group(face_of(rq)->broker, h->topic, h->consumer_group, &ordered))
        rem_frame_str(&f, "pops", ordered ? STR_LIT("ordered") : STR_LIT("true"));
    if (h->queue_id < 0)
        rem_frame_str(&f, "movesRetries", STR_LIT("true"));
    rem_reply_end(rq, &f, STR_NULL, STR_NULL);
}

static void handle_peek(struct rem_request *rq, const void *header)
{
    const struct peek_req *h = header;
    const struct pop_args args = {
        .topic = h->topic,
        .group = h->consumer_group,
        .queue_id = h->queue_id,
        .max_count = h->max_msg_nums,
    };
    struct pop_peeked peeked;
    struct refusal no;
    struct rem_frame f;
    if (face_refused(rq, pop_peek(face_of(rq)->broker, CALLER(rq), &args, &peeked, &no), &no))
        return;
    bool found = peeked.count > 0;
    rem_reply_begin(rq, &f, found ? RESP_SUCCESS : RESP_PULL_NOT_FOUND);
    write_header(&f, 0, 0, 0, peeked.rest);
    rem_reply_end(rq, &f, found ? STR_LIT("FOUND") : STR_LIT("NO_MESSAGE_IN_QUEUE"),
                  found ? buf_str(&peeked.records) : STR_NULL);
    buf_free(&peeked.records);
}

static const struct rem_op rows[] = {
    {REM_CODE(POP_MESSAGE), .fn = handle_pop, .main_port = true, .operation = OP_POP},
    {REM_CODE(POP_LITE_MESSAGE), .fn = handle_lite_pop, .main_port = true, .operation = OP_POP},
    {REM_CODE(NOTIFICATION), .fn = handle_notification, .main_port = true, .operation = OP_CONSUMER_STATE},
    {REM_CODE(POLLING_INFO), .fn = handle_polling_info, .main_port = true},
    {REM_CODE(PEEK_MESSAGE), .fn = handle_peek, .lane = REM_LANE_WORKER, .main_port = true, .operation = OP_LOOK_UP},
};
const struct face_rows pop_rows = {rows, sizeof rows / sizeof rows[0]};
