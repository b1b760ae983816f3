/* Handles requests to send messages, including those that another broker has forwarded here. */
#include "serve/remoting/broker_face_int.h"

#include "base/list.h"
#include "broker/ha/unconfirmed.h"
#include "message/resend.h"
#include "serve/remoting/relay.h"
#include "serve/remoting/send_status.h"
#include "wire/remoting/headers/headers_client.h"
#include <stdlib.h>

/* State of a request to send a message, until it is answered. */
struct rem_send {
    struct send_op op;
    struct rem_token token;
    const struct broker *broker;
    struct face_loop *home;
    struct producer_traits producer;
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
    /* queueId stays as it was asked, since other clients combine it with the broker that they have chosen. */
    if (r->stored_in.broker.len) {
        rem_frame_str(f, "storedBroker", r->stored_in.broker);
        rem_frame_i64(f, "storedQueueId", r->stored_in.queue_id);
    }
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
    if (r->is_at_risk && s->producer.gets_error) {
        at_risk_refuse(&s->token);
    } else if (rem_token_begin(&s->token, &f, r->refusal ? code_of_refusal(r->refusal->code) : RESP_SUCCESS)) {
        rem_frame_fields(&f, send_fields(s->home, s->broker));
        bool is_unconfirmed = r->refusal && r->message_ids.len;
        if (is_unconfirmed && status_mark(&f, r->is_at_risk, s->producer) && r->log_end)
            unconfirmed_note_status(s->broker, r->log_end);
        if (r->message_ids.len)
            write_result(&f, r, s->broker);
        const char *remark = r->refusal && r->refusal->text[0] ? r->refusal->text : NULL;
        rem_token_end(&s->token, &f, remark ? str_from(remark) : STR_NULL, STR_NULL);
    }
    free_send(s);
}

static void forwarded_done(struct broker_loop *bl, struct send_op *op, const struct send_result *r)
{
    const struct rem_send *s = LIST_ENTRY(op, struct rem_send, op);
    struct send_result asked = *r;
    asked.queue_id = s->asked_queue;
    if (!op->at.is_mapped)
        asked.stored_in = (struct queue_holder){str_from(broker_configuration(s->broker)->brokerName), r->queue_id};
    send_done(bl, op, &asked);
}

enum { V5_3_2 = 477 };

/* Returns the response code for a refused send. After SYSTEM_BUSY, only Java clients since 5.3.2 try another broker;
 * after SERVICE_NOT_AVAILABLE all clients do. */
static int32_t code_for(const struct rem_request *rq, enum refusal_code code)
{
    bool old = rq->cmd->version < V5_3_2;
    return code == REFUSED_SYSTEM_BUSY && old ? RESP_SERVICE_NOT_AVAILABLE : code_of_refusal(code);
}

void face_refuse_send(struct rem_request *rq, const struct refusal *no)
{
    struct rem_frame f;
    rem_reply_begin(rq, &f, code_for(rq, no->code));
    rem_frame_fields(&f, send_fields(face_loop_of(rq), face_of(rq)->broker));
    rem_reply_end(rq, &f, str_from(no->text), STR_NULL);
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
        .is_resent = str_eq(h->producer_group, STR_LIT(RESEND_PRODUCER_GROUP)),
        .batch = h->batch || c->code == REQ_SEND_BATCH_MESSAGE,
    };
}

/* Uses the queue that the forwarding broker has chosen. The answer still contains the queue id from the client's
 * request. */
static void take_note(struct rem_request *rq, struct send_args *args, struct rem_send *s)
{
    struct forward_note note;
    if (!forward_note_read(rq->cmd, &note) || note.queue_id == FORWARD_SAME_QUEUE)
        return;
    s->asked_queue = args->queue.id;
    if (s->asked_queue >= 0)
        s->op.done = forwarded_done;
    args->queue = (struct queue_ref){note.queue_id, note.queue_id >= 0 ? QUEUE_PLACED : QUEUE_OF_ROUTE};
}

/* Returns an unused struct for a request. If memory has run out, refuses the request and returns NULL. */
static struct rem_send *begin_send(struct rem_request *rq)
{
    struct rem_send *s = new_send(face_loop_of(rq));
    struct refusal no;
    if (s == NULL) {
        refuse(&no, REFUSED_SYSTEM_BUSY, "[OVERLOAD]system busy, out of memory for a send");
        face_refuse_send(rq, &no);
        return NULL;
    }
    s->broker = face_of(rq)->broker;
    s->home = face_loop_of(rq);
    s->op.done = send_done;
    return s;
}

static void handle_send(struct rem_request *rq, const void *header)
{
    struct backend *be = face_of(rq)->backend;
    struct send_args args = face_send_args(rq->cmd, header);
    struct refusal no;
    struct rem_send *s = begin_send(rq);
    if (s == NULL)
        return;
    args.is_relayed_by_caller = true;
    args.is_one_way = rq->cmd->flag & REM_FLAG_ONEWAY;
    args.stays_here = is_forwarded(rq);
    args.is_from_other_region = rq->cmd->flag & OTHER_REGION_FLAG;
    if (__builtin_expect(args.stays_here, 0))
        take_note(rq, &args, s);
    s->producer = producer_traits_of(rq->cmd);
    s->token = rem_later(rq);
    if (backend_send(be, rq->ref.loop, CALLER(rq), &args, &s->op, &no))
        return;
    free_send(s);
    rem_token_drop(rq);
    if (!(no.owner == OWNER_MASTER ? relay_to_master(be, rq) : relay_to_owner(be, rq, &no, STR_NULL, STR_NULL)))
        face_refuse_send(rq, &no);
}

static void copies_done(struct broker_loop *bl, struct send_op *op, const struct send_result *r)
{
    struct rem_send *s = LIST_ENTRY(op, struct rem_send, op);
    struct rem_frame f;
    if (r->is_at_risk)
        at_risk_refuse(&s->token);
    else if (rem_token_begin(&s->token, &f, r->refusal ? code_of_refusal(r->refusal->code) : RESP_SUCCESS))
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
    struct rem_send *s = begin_send(rq);
    if (s == NULL)
        return;
    s->op.done = copies_done;
    if (send_copies(bl, &caller, &args, &s->op, &no)) {
        s->token = rem_later(rq);
        return;
    }
    free_send(s);
    send_refused(bl, no.code, str_from(no.text));
    face_refuse_send(rq, &no);
}

static const struct rem_op rows[] = {
    {REM_CODE(SEND_MESSAGE), .fn = handle_send, .operation = OP_SEND},
    {REM_CODE(SEND_MESSAGE_V2), .fn = handle_send, .operation = OP_SEND},
    {REM_CODE(SEND_BATCH_MESSAGE), .fn = handle_send, .operation = OP_SEND},
    {REM_CODE(COPY_MESSAGES), .fn = handle_copies, .operation = OP_COPY},
};
const struct face_rows send_rows = {rows, sizeof rows / sizeof rows[0]};
