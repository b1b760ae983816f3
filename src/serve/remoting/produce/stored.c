/* Requests about messages that are stored already: they end transactions or resume their checks, recall a message that
 * waits for its delivery time, or send back one that a consumer could not process. */
#include "broker/send/send_back.h"
#include "broker/timer/recall.h"
#include "broker/transaction/transaction.h"
#include "message/message.h"
#include "serve/remoting/broker_face_int.h"
#include "serve/remoting/relay.h"
#include "wire/remoting/headers/headers_client.h"

/* A worker may be in the middle of a request when the broker stops being the master. Then the new one gets it. */
static bool relay_refused(struct rem_request *rq)
{
    return broker_role(face_of(rq)->broker) != BROKER_MASTER && relay_to_master(face_of(rq)->backend, rq);
}

/* ---- ending transactions ---- */

/* Forwards the end of a transaction to the broker to which its half message was forwarded. The response to a check is
 * for the broker that has asked. */
static bool follows_half(struct rem_request *rq, const struct end_transaction_req *h)
{
    struct str broker = backend_half_is_at(face_of(rq)->backend, h->msg_id, h->commit_log_offset);
    struct refusal no;
    if (__builtin_expect(str_is_null(broker), 1) || is_forwarded(rq) || h->from_transaction_check)
        return false;
    refuse(&no, REFUSED_SYSTEM_ERROR, "the half message is on broker %.*s, which is not known", STR_ARG(broker));
    no.holder.broker = broker;
    return relay_to_owner(face_of(rq)->backend, rq, &no, STR_NULL, STR_NULL);
}

static void handle_end(struct rem_request *rq, const void *header)
{
    const struct end_transaction_req *h = header;
    const struct caller c = face_caller(rq);
    struct broker *b = face_of(rq)->broker;
    const struct transaction_end e = {
        .producer_group = h->producer_group,
        .physical_offset = h->commit_log_offset,
        .queue_offset = h->tran_state_table_offset,
        .decision = h->commit_or_rollback == MSG_FLAG_TRANSACTION_COMMIT     ? TRANSACTION_COMMIT
                    : h->commit_or_rollback == MSG_FLAG_TRANSACTION_ROLLBACK ? TRANSACTION_ROLLBACK
                                                                             : TRANSACTION_UNDECIDED,
        .from_check = h->from_transaction_check,
        /* Clients repeat the question's id in both fields. Proxies of older releases have another kind of id in one. */
        .message_id = str_eq(h->msg_id, h->transaction_id) ? h->msg_id : STR_NULL,
        .oneway = rq->cmd->flag & REM_FLAG_ONEWAY,
    };
    struct refusal no;
    if (rq->conn) {
        if (follows_half(rq, h))
            return;
        if (!e.oneway)
            rem_to_lane(rq, REM_LANE_REPLICAS);
        else if (!transaction_end_on_loop(broker_loop_of(b, rq->ref.loop), &c, &e))
            rem_to_worker(rq);
        return;
    }
    /* As in Java, there is no answer while the producer does not know the result of the transaction. */
    bool done = transaction_end(b, &c, &e, &no);
    if (done && e.decision == TRANSACTION_UNDECIDED)
        rem_no_answer(rq);
    else if (done || !relay_refused(rq))
        face_reply(rq, done, &no);
}

static bool handle_resume_check(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct resume_check_req *h = header;
    return transaction_resume_check(face_of(rq)->broker, CALLER(rq), h->msg_id, no);
}

static bool handle_recheck(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    struct transaction_recheck done;
    if (!transactions_check_again(face_of(rq)->broker, CALLER(rq), &done, no))
        return false;
    jw_object(w, JW("checked", done.checked), JW("lost", done.lost), JW("left", done.left),
              JW("stalled", done.stalled));
    return true;
}

static void write_open(void *w, const struct open_transaction *t)
{
    jw_object(w, JW("id", t->id), JW("topic", t->topic), JW("producerGroup", t->producer_group), JW("keys", t->keys),
              JW("since", t->since_ms), JW("checks", t->checks), JW("commitLogOffset", t->physical_offset),
              JW("queueOffset", t->queue_offset));
}

static bool handle_list_open(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct resume_check_req *h = header;
    bool more;
    jw_begin_object(w);
    jw_karray(w, "transactions");
    if (!transactions_list(face_of(rq)->broker, CALLER(rq), h->topic, h->msg_id, write_open, w, &more, no))
        return false;
    jw_end_array(w);
    jw_kbool(w, "more", more);
    jw_end_object(w);
    return true;
}

/* ---- recalling delayed messages ---- */

static void handle_recall(struct rem_request *rq, const void *header)
{
    const struct recall_message_req *h = header;
    const struct recall_args args = {h->topic, h->recall_handle, h->producer_group,
                                     .is_from_other_region = rq->cmd->flag & OTHER_REGION_FLAG};
    struct broker *b = face_of(rq)->broker;
    struct refusal no;
    struct str id;
    struct rem_frame f;
    bool done = backend_recall_here(face_of(rq)->backend, CALLER(rq), &args, rq->arena, &id, &no);
    if (!done && relay_refused(rq))
        return;
    rem_reply_begin(rq, &f, done ? RESP_SUCCESS : code_of_refusal(no.code));
    rem_frame_str(&f, MSG_PROP_MSG_REGION, str_from(broker_configuration(b)->regionId));
    if (done)
        rem_frame_str(&f, "msgId", id);
    rem_reply_end(rq, &f, done ? STR_NULL : str_from(no.text), STR_NULL);
}

/* ---- messages that consumers send back ---- */

static void handle_send_back(struct rem_request *rq, const void *header)
{
    const struct send_back_req *h = header;
    const struct send_back_args args = {
        .group = h->group,
        .physical_offset = h->offset,
        .stored_in = h->origin_topic,
        .id = h->origin_msg_id,
        .delay_level = h->delay_level,
        .max_reconsume_times = h->max_reconsume_times,
        .unit_mode = h->unit_mode,
        .reason = h->failure_reason,
    };
    struct refusal no;
    bool done = send_back(face_of(rq)->broker, CALLER(rq), &args, &no);
    if (done || !relay_refused(rq))
        face_reply(rq, done, &no);
}

static const struct rem_op rows[] = {
    /* It waits for replicas, and for a switch of regions, which needs the other workers. */
    {REM_CODE(RECALL_MESSAGE), .fn = handle_recall, .lane = REM_LANE_REPLICAS, .operation = OP_CHANGE_MESSAGE},
    {REM_CODE(CONSUMER_SEND_MSG_BACK), .fn = handle_send_back, .lane = REM_LANE_REPLICAS,
     .operation = OP_CHANGE_MESSAGE},
    {REM_CODE(END_TRANSACTION), .fn = handle_end, .operation = OP_CHANGE_MESSAGE},
    {REM_CODE(RESUME_CHECK_HALF_MESSAGE), FACE_WRITE(handle_resume_check), .lane = REM_LANE_WORKER,
     .operation = OP_QUEUES},
    {REM_CODE(RECHECK_TRANSACTIONS), FACE_WRITE(handle_recheck), .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
    {REM_CODE(GET_OPEN_TRANSACTIONS), FACE_WRITE(handle_list_open), .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
};
const struct face_rows stored_rows = {rows, sizeof rows / sizeof rows[0]};
