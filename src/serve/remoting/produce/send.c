/* Handles requests to send messages, including those that another broker has forwarded here, or has not accepted. */
#include "serve/remoting/broker_face_int.h"

#include "base/list.h"
#include "broker/send/send_busy.h"
#include "broker/topic/topic_manager.h"
#include "serve/remoting/peers/forward.h"
#include "serve/remoting/peers/whereabouts.h"
#include "wire/remoting/headers/headers_client.h"
#include <stdlib.h>

/* State of a request to send a message, until it is answered. */
struct rem_send {
    struct send_op op;
    struct rem_token token;
    struct face_loop *home;
    int32_t asked_queue;   /* queue id that the client has used, if the request was forwarded */
    struct rem_send *next; /* next entry in the list of free structs */
};

static struct rem_send *new_send(struct face_loop *fl)
{
    struct rem_send *s = fl->free_sends;
    if (s) {
        fl->free_sends = s->next;
        return s;
    }
    return calloc(1, sizeof *s);
}

static void free_send(struct rem_send *s)
{
    s->next = s->home->free_sends;
    s->home->free_sends = s;
}

void face_free_sends(struct face_loop *fl)
{
    while (fl->free_sends) {
        struct rem_send *s = fl->free_sends;
        fl->free_sends = s->next;
        send_op_free(&s->op);
        free(s);
    }
}

/* Returns the header fields that Java's client expects in every answer to a sent message: the region, and whether
 * tracing is on. */
static struct str send_fields(const struct face_loop *fl, const struct broker *b)
{
    return buf_str(&fl->send_fields[broker_configuration(b)->traceOn]);
}

static void write_result(struct rem_frame *f, const struct send_result *r, const struct broker *b)
{
    rem_frame_str(f, "msgId", r->message_ids);
    rem_frame_i64(f, "queueId", r->queue_id);
    rem_frame_i64(f, "queueOffset", r->queue_offset);
    if (r->transaction_id.len)
        rem_frame_str(f, "transactionId", r->transaction_id);
    if (!str_is_null(r->batch_id))
        rem_frame_str(f, "batchUniqId", r->batch_id);
    if (r->recall_handle.len) {
        rem_frame_str(f, "recallHandle", r->recall_handle);
        /* Java's broker gives out handles that it refuses later. */
        if (!broker_configuration(b)->recallMessageEnable)
            rem_frame_bool(f, "recallMessageEnable", false);
    }
}

static void send_done(struct broker_loop *bl, struct send_op *op, const struct send_result *r)
{
    struct rem_send *s = LIST_ENTRY(op, struct rem_send, op);
    struct rem_frame f;
    if (rem_token_begin(&s->token, &f, r->refusal ? face_code(r->refusal->code) : RESP_SUCCESS)) {
        rem_frame_fields(&f, send_fields(s->home, bl->broker));
        if (r->message_ids.len)
            write_result(&f, r, bl->broker);
        const char *remark = r->refusal && r->refusal->text[0] ? r->refusal->text : NULL;
        rem_token_end(&s->token, &f, remark ? str_from(remark) : STR_NULL, STR_NULL);
    }
    free_send(s);
}

static void forwarded_done(struct broker_loop *bl, struct send_op *op, const struct send_result *r)
{
    struct send_result asked = *r;
    asked.queue_id = LIST_ENTRY(op, struct rem_send, op)->asked_queue;
    send_done(bl, op, &asked);
}

enum { V5_3_2 = 477 };

/* Returns the response code for a refused send. After SYSTEM_BUSY, only Java clients since 5.3.2 try another broker;
 * after SERVICE_NOT_AVAILABLE all clients do. */
static int32_t code_for(const struct rem_request *rq, enum refusal_code code)
{
    bool old = rq->cmd->version < V5_3_2;
    return code == REFUSED_SYSTEM_BUSY && old ? RESP_SERVICE_NOT_AVAILABLE : face_code(code);
}

/* Refuses a request to send a message, and counts the refusal. Runs on the request's event loop. */
static void refuse_as(struct rem_request *rq, enum refusal_code code, struct str text)
{
    struct rem_frame f;
    send_refused(broker_loop_of(face_of(rq)->broker, rq->ref.loop), code, text);
    rem_reply_begin(rq, &f, code_for(rq, code));
    rem_frame_fields(&f, send_fields(face_loop_of(rq), face_of(rq)->broker));
    rem_reply_end(rq, &f, text, STR_NULL);
}

static void refuse_send(struct rem_request *rq, const struct refusal *no)
{
    refuse_as(rq, no->code, str_from(no->text));
}

bool face_refuses_send(struct rem_request *rq)
{
    struct broker_loop *bl = broker_loop_of(face_of(rq)->broker, rq->ref.loop);
    if (__builtin_expect(!send_may_be_refused(bl), 1))
        return false;
    const struct rem_command *c = rq->cmd;
    struct str topic = rem_ext(c, c->code == REQ_SEND_MESSAGE ? "topic" : "b");
    /* Without access control, access keys are not checked, so they must not be used to tell senders apart. */
    bool named = access_asks(broker_access(face_of(rq)->broker), false);
    if (!send_is_refused(bl, topic, named ? rem_ext(c, "AccessKey") : STR_NULL, rq->ref))
        return false;
    refuse_as(rq, REFUSED_SYSTEM_BUSY, STR_LIT(SEND_BUSY));
    return true;
}

struct send_args face_send_args(const struct rem_command *c, const struct send_req *h)
{
    return (struct send_args){
        .topic = h->topic,
        .default_topic = h->default_topic,
        .default_topic_queue_nums = h->default_topic_queue_nums,
        .properties = h->properties,
        .body = c->body,
        .queue = {h->queue_id, face_queue_kind(c, h->logical)},
        .flag = h->flag,
        .sys_flag = h->sys_flag,
        .reconsume_times = h->reconsume_times,
        .max_reconsume_times = h->max_reconsume_times,
        .born_time = h->born_timestamp,
        .unit_mode = h->unit_mode,
        .batch = h->batch || c->code == REQ_SEND_BATCH_MESSAGE,
    };
}

/* Uses the queue that the forwarding broker has chosen. The answer still contains the queue id from the client's
 * request. */
static void take_note(struct rem_request *rq, struct send_args *args, struct rem_send *s)
{
    struct forward_note note;
    if (!forward_note(rq, &note) || note.queue_id == FORWARD_SAME_QUEUE)
        return;
    s->asked_queue = args->queue.id;
    if (s->asked_queue >= 0)
        s->op.done = forwarded_done;
    args->queue = (struct queue_ref){note.queue_id, note.queue_id >= 0 ? QUEUE_PLACED : QUEUE_OF_ROUTE};
}

/* Returns an unused struct for a request. Returns NULL if memory runs out. */
static struct rem_send *begin_send(struct face_loop *fl)
{
    struct rem_send *s = new_send(fl);
    if (s == NULL)
        return NULL;
    s->home = fl;
    s->op.done = send_done;
    return s;
}

/* Stores a message on this broker because the other broker, to which it was forwarded, is not available or refuses it.
 * The client's permission was already checked. */
static void take_after_all(struct broker_face *f, const struct forward_copy *copy)
{
    const struct rem_command *c = copy->request;
    struct net_loop *loop = copy->token.conn.loop;
    struct broker_loop *bl = broker_loop_of(f->broker, loop);
    const struct caller caller = {
        .conn = copy->token.conn,
        .peer = copy->client,
        .face = &remoting_client_face,
        .version = c->version,
        .language = c->language,
    };
    struct send_req header;
    struct refusal no;
    const char *bad;
    struct rem_send *s = begin_send(&f->loops[net_loop_id(loop)]);
    if (s == NULL || !rem_schema_decode(rem_request_info(c->code)->header, c, &header, &bad)) {
        if (s)
            free_send(s);
        refuse(&no, REFUSED_SYSTEM_BUSY, "[OVERLOAD]system busy, out of memory for a send");
        face_refuse_later(&copy->token, &no);
        return;
    }
    struct send_args args = face_send_args(c, &header);
    args.moved = SEND_TAKEN;
    s->token = copy->token;
    if (!send_start(bl, &caller, &args, &s->op, &no)) {
        send_refused(bl, no.code, str_from(no.text));
        send_done(bl, &s->op, &(struct send_result){.refusal = &no});
    }
}

/* Forwards a message to another broker. Returns false if no other broker accepts it; then it has to be stored here. */
static bool pass_on_send(struct rem_request *rq, const struct send_args *args, const struct refusal *no)
{
    struct broker_face *f = face_of(rq);
    struct forward_place to = {.queue_id = FORWARD_ANY_QUEUE, .here = take_after_all};
    int32_t queues;
    if (no->code != REFUSED_ELSEWHERE)
        return face_pass_on(rq, NULL, no);
    if (whereabouts_writer(f->whereabouts, args->topic, &to.broker, &queues) != WHEREABOUTS_KNOWN)
        return false;
    if (args->queue.id >= 0) /* messages that a producer has sent to the same queue stay together */
        to.queue_id = args->queue.id % queues;
    return forward_elsewhere(f->forward, rq, &to, no);
}

static void handle_send(struct rem_request *rq, const void *header)
{
    const struct caller caller = face_caller(rq);
    struct send_args args = face_send_args(rq->cmd, header);
    struct broker_loop *bl = broker_loop_of(face_of(rq)->broker, rq->ref.loop);
    struct refusal no;
    struct rem_send *s = begin_send(face_loop_of(rq));
    if (s == NULL) {
        refuse(&no, REFUSED_SYSTEM_BUSY, "[OVERLOAD]system busy, out of memory for a send");
        refuse_send(rq, &no);
        return;
    }
    args.moved = forward_is_passed(rq) ? SEND_TAKEN : SEND_REFUSED;
    if (__builtin_expect(args.moved == SEND_TAKEN, 0))
        take_note(rq, &args, s);
    bool done = send_start(bl, &caller, &args, &s->op, &no);
    if (!done && pass_on_send(rq, &args, &no)) {
        free_send(s);
        return;
    }
    if (!done && no.code == REFUSED_ELSEWHERE) {
        args.moved = SEND_TAKEN;
        done = send_start(bl, &caller, &args, &s->op, &no);
    }
    if (done) {
        s->token = rem_later(rq);
        return;
    }
    free_send(s);
    refuse_send(rq, &no);
}

static void copies_done(struct broker_loop *bl, struct send_op *op, const struct send_result *r)
{
    struct rem_send *s = LIST_ENTRY(op, struct rem_send, op);
    struct rem_frame f;
    if (rem_token_begin(&s->token, &f, r->refusal ? face_code(r->refusal->code) : RESP_SUCCESS))
        rem_token_end(&s->token, &f, r->refusal ? str_from(r->refusal->text) : STR_NULL, STR_NULL);
    free_send(s);
}

static void handle_copies(struct rem_request *rq, const void *header)
{
    const struct copy_messages_req *h = header;
    const struct caller caller = face_caller(rq);
    const struct send_copies_args args = {h->topic, h->queue_id, h->queue_offset, rq->cmd->body, h->epoch};
    struct broker_loop *bl = broker_loop_of(face_of(rq)->broker, rq->ref.loop);
    struct refusal no;
    struct rem_send *s = begin_send(face_loop_of(rq));
    if (s == NULL) {
        refuse(&no, REFUSED_SYSTEM_BUSY, "[OVERLOAD]system busy, out of memory for copies");
        refuse_send(rq, &no);
        return;
    }
    s->op.done = copies_done;
    if (send_copies(bl, &caller, &args, &s->op, &no)) {
        s->token = rem_later(rq);
        return;
    }
    free_send(s);
    refuse_send(rq, &no);
}

static const struct rem_op rows[] = {
    {REM_CODE(SEND_MESSAGE), .fn = handle_send, .whole_queues = true, .messages = true, .brings = true},
    {REM_CODE(SEND_MESSAGE_V2), .fn = handle_send, .whole_queues = true, .messages = true, .brings = true},
    {REM_CODE(SEND_BATCH_MESSAGE), .fn = handle_send, .whole_queues = true, .messages = true, .brings = true},
    {REM_CODE(COPY_MESSAGES), .fn = handle_copies, .whole_queues = true, .messages = true},
};
const struct face_rows send_rows = {rows, sizeof rows / sizeof rows[0]};
