/* Requests for offsets of consumers and of queues. */
#include "broker/offset/logic_offset.h"
#include "broker/offset/offsets.h"
#include "broker/topic/topic_manager.h"
#include "serve/remoting/broker_face_int.h"
#include "serve/remoting/relay.h"
#include "wire/remoting/headers/headers_client.h"

/* Answers a request for an offset: with the offset if `done` is true, otherwise with the refusal. */
static void reply_number(struct rem_request *rq, const struct offset_question *q, bool done, int64_t answer,
                         const struct refusal *no)
{
    struct rem_frame f;
    if (!done || q->what == OFFSET_COMMIT) {
        face_reply(rq, done, no);
        return;
    }
    rem_reply_begin(rq, &f, RESP_SUCCESS);
    rem_frame_i64(&f, q->what == OFFSET_BEGIN_TIME ? "timestamp" : "offset", answer);
    rem_reply_end(rq, &f, STR_NULL, STR_NULL);
}

/* Answers a request for an offset of a queue. logical: the header field `lo`. Parts of a static topic's queue may be on
 * other brokers; then a worker thread asks them. */
static void answer_offset(struct rem_request *rq, const struct offset_question *q, bool logical)
{
    struct broker *b = face_of(rq)->broker;
    const struct caller c = face_caller(rq);
    const struct topic_queue_mapping *m =
        face_queue_kind(rq->cmd, logical) == QUEUE_OF_ROUTE ? topic_mapping_of(broker_topics(b), q->topic) : NULL;
    bool on_loop = rq->conn != NULL;
    struct refusal no;
    int64_t answer = 0;
    bool done =
        m ? logic_offset_answer(b, &c, m, q, on_loop ? NULL : backend_ask_offset, face_of(rq)->backend, &answer, &no)
          : offset_answer(b, &c, q, &answer, &no);
    if (!done && no.owner == OWNER_SEGMENTS && on_loop)
        rem_to_worker(rq);
    else if (done || !relay_to_owner(face_of(rq)->backend, rq, &no, STR_NULL, STR_NULL))
        reply_number(rq, q, done, answer, &no);
}

/* ---- offsets of consumer groups ---- */

static enum start_wish wish_of(struct str start)
{
    if (str_eqz(start, "named"))
        return WISH_NAMED;
    return str_eqz(start, "default") ? WISH_DEFAULT : WISH_UNSAID;
}

static void handle_query(struct rem_request *rq, const void *header)
{
    const struct query_consumer_offset_req *h = header;
    const struct offset_question q = {.what = OFFSET_CONSUMED,
                                      .group = h->consumer_group,
                                      .topic = h->topic,
                                      .queue_id = h->queue_id,
                                      .zero_if_new = h->set_zero_if_not_found,
                                      .wish = wish_of(h->start)};
    answer_offset(rq, &q, h->logical);
}

/* Advances a group's offset for a slave on which consumers have committed it. Slaves use the queue ids of this broker,
 * not those of static topics. */
static void advance(struct rem_request *rq, const struct update_consumer_offset_req *h)
{
    const struct offset_place p = {h->consumer_group, h->topic, h->queue_id};
    struct refusal no;
    face_reply(rq, consumer_offset_advance(face_of(rq)->broker, CALLER(rq), &p, h->commit_offset, &no), &no);
}

static void handle_update(struct rem_request *rq, const void *header)
{
    const struct update_consumer_offset_req *h = header;
    if (__builtin_expect(str_eqz(h->if_ahead, "true"), 0)) {
        advance(rq, h);
        return;
    }
    const struct offset_question q = {.what = OFFSET_COMMIT,
                                      .group = h->consumer_group,
                                      .topic = h->topic,
                                      .queue_id = h->queue_id,
                                      .number = h->commit_offset};
    answer_offset(rq, &q, h->logical);
}

/* ---- offsets of queues ---- */

static void handle_search(struct rem_request *rq, const void *header)
{
    const struct search_offset_req *h = header;
    bool upper = str_ieq(h->boundary_type, STR_LIT("UPPER"));
    const struct offset_question q = {.what = upper ? OFFSET_TIME_LAST : OFFSET_TIME_FIRST,
                                      .topic = h->topic,
                                      .queue_id = h->queue_id,
                                      .number = h->timestamp};
    answer_offset(rq, &q, h->logical);
}

static void handle_end(struct rem_request *rq, const void *header)
{
    const struct max_offset_req *h = header;
    const struct offset_question q = {
        .what = h->committed ? OFFSET_END : OFFSET_WRITTEN, .topic = h->topic, .queue_id = h->queue_id};
    answer_offset(rq, &q, h->logical);
}

static void handle_begin(struct rem_request *rq, const void *header)
{
    const struct topic_queue_req *h = header;
    const struct offset_question q = {.what = rq->cmd->code == REQ_GET_MIN_OFFSET ? OFFSET_BEGIN : OFFSET_BEGIN_TIME,
                                      .topic = h->topic,
                                      .queue_id = h->queue_id};
    answer_offset(rq, &q, h->logical);
}

static const struct rem_op rows[] = {
    {REM_CODE(QUERY_CONSUMER_OFFSET), .fn = handle_query},
    {REM_CODE(UPDATE_CONSUMER_OFFSET), .fn = handle_update},
    {REM_CODE(SEARCH_OFFSET_BY_TIMESTAMP), .fn = handle_search, .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
    {REM_CODE(GET_MAX_OFFSET), .fn = handle_end, .operation = OP_QUEUES},
    {REM_CODE(GET_MIN_OFFSET), .fn = handle_begin, .operation = OP_QUEUES},
    {REM_CODE(GET_EARLIEST_MSG_STORETIME), .fn = handle_begin, .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
};
const struct face_rows offset_rows = {rows, sizeof rows / sizeof rows[0]};
