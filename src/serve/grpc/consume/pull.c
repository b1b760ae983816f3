/* Handles the gRPC calls PullMessage, UpdateOffset, GetOffset and QueryOffset, for consumers that choose their queues
 * themselves. */
#include "broker/pull/pull.h"

#include "base/list.h"
#include "os/mapping.h"
#include "serve/grpc/face_int.h"
#include <stdlib.h>
#include <unistd.h>

enum { PULL_MESSAGES_MAX = 128 }; /* each is encoded anew, on the event loop */

struct pull {
    struct pull_op op;
    struct net_ref to;
    size_t topic_len;
    char topic[];
};

static const struct pb_message_queue *queue_of(const struct pb_message_queue *q)
{
    static const struct pb_message_queue none;
    return q ? q : &none;
}

/* ---- answering a pull ---- */

static void write_status(struct net_ref to, int32_t code, struct str text)
{
    const struct pb_status status = {code, text};
    grpc_write(to, &pb_pull_message_response_type, &(struct pb_pull_message_response){.status = &status});
}

/* Returns stored messages as one piece of memory, because they have to be decoded for gRPC. They are copied, since a
 * message cannot be taken back once it is written to the stream. Returns STR_NULL on an error. */
static struct str read_range(const struct store_range *r, struct buf *copy)
{
    buf_clear(copy);
    if (r->map)
        return mapping_copy(copy, r->map, r->len) ? buf_str(copy) : STR_NULL;
    uint8_t *at = buf_extend(copy, r->len);
    return at && pread(r->fd, at, r->len, r->offset) == (ssize_t)r->len ? buf_str(copy) : STR_NULL;
}

/* Returns false if a message could not be written: the consumer must not get the offset behind it. */
static bool write_messages(const struct pull *p, const struct pull_result *r)
{
    struct arena a = {0};
    struct buf copy = {0};
    struct msg_view m;
    bool whole = true;
    for (uint32_t i = 0; whole && i < r->range_count; i++) {
        struct str rest = read_range(&r->ranges[i], &copy);
        whole = !str_is_null(rest);
        while (rest.len && msg_decode((const uint8_t *)rest.ptr, rest.len, &m) == MSG_OK) {
            const struct message_delivery d = {.topic = str_make(p->topic, p->topic_len),
                                               .offset = m.m.queue_offset,
                                               .attempt = msg_retries_plus(m.m.reconsume_times, 1)};
            const struct pb_message *out = message_out(&a, &m, &d);
            if (out)
                grpc_write(p->to, &pb_pull_message_response_type, &(struct pb_pull_message_response){.message = out});
            arena_reset(&a);
            rest = str_skip(rest, m.size);
        }
    }
    arena_free(&a);
    buf_free(&copy);
    return whole;
}

static void pulled(struct broker_loop *bl, struct pull_op *op, const struct pull_result *r)
{
    struct pull *p = LIST_ENTRY(op, struct pull, op);
    bool whole = true;
    if (r) {
        if (r->status == PULL_FOUND) {
            write_status(p->to, PB_OK, STR_LIT("OK"));
            whole = write_messages(p, r);
        } else if (r->status == PULL_OFFSET_MOVED || r->status == PULL_OFFSET_RESET) {
            write_status(p->to, PB_ILLEGAL_OFFSET, str_from(r->reason));
        } else {
            write_status(p->to, PB_MESSAGE_NOT_FOUND, STR_LIT("no new message"));
        }
        if (whole)
            grpc_reply(p->to, &pb_pull_message_response_type,
                       &(struct pb_pull_message_response){.next_offset = {true, r->next_offset}});
        else
            grpc_end(p->to, GRPC_UNAVAILABLE, "the messages could not be read; pull them again");
    }
    free(p);
}

static bool is_alive(struct pull_op *op)
{
    return grpc_alive(LIST_ENTRY(op, struct pull, op)->to);
}

static void handle_pull(struct grpc_call *c, const void *request)
{
    static const struct pull_face face = {pulled, is_alive};
    const struct pb_pull_message_request *rq = request;
    const struct pb_message_queue *q = queue_of(rq->message_queue);
    const struct pb_filter_expression *filter = rq->filter_expression;
    struct str topic = resource_name(c->arena, q->topic);
    int64_t wait_ms = pb_time_ms(rq->long_polling_timeout);
    struct answer_status s;
    struct refusal no;
    if (!check_topic(c, q->topic, &s) || !check_group(rq->group, &s)) {
        reply(c, &s.pb);
        return;
    }
    struct pull *p = calloc(1, sizeof *p + topic.len);
    if (p == NULL) {
        reply_status(c, PB_TOO_MANY_REQUESTS, "out of memory for a pull");
        return;
    }
    p->to = c->stream;
    p->op.face = &face;
    p->topic_len = topic.len;
    memcpy(p->topic, topic.ptr, topic.len);
    int64_t most_ms = limits_of(c)->grpcClientConsumerMaxLongPollingTimeoutMillis;
    const struct pull_args args = {
        .group = resource_name(c->arena, rq->group),
        .topic = topic,
        .queue = {q->id, QUEUE_OF_BROKER}, /* gRPC routes contain the queue ids of the brokers */
        .offset = rq->offset,
        .max_count = rq->batch_size < PULL_MESSAGES_MAX ? rq->batch_size : PULL_MESSAGES_MAX,
        .suspend = wait_ms > 0,
        .suspend_ms = wait_ms < most_ms ? wait_ms : most_ms,
        .has_expression = true,
        .expression = filter && filter->expression.len ? filter->expression : STR_LIT("*"),
        .expression_type = filter && filter->type == PB_FILTER_SQL ? STR_LIT("SQL92") : STR_LIT("TAG"),
    };
    if (pull_start(broker_loop_of(backend_of(c)->broker, c->stream.loop), CALLER(c), &args, &p->op, &no))
        return;
    free(p);
    reply_refused(c, &no);
}

/* ---- handling the calls about offsets ---- */

/* group: NULL for an offset of the queue itself. */
static void serve_offset(const struct grpc_call *c, const struct pb_message_queue *queue, struct offset_question q,
                         const struct pb_resource *group)
{
    bool of_group = q.what == OFFSET_COMMIT || q.what == OFFSET_CONSUMED;
    struct answer_status s;
    struct refusal no;
    int64_t offset = 0;
    queue = queue_of(queue);
    q.group = resource_name(c->arena, group);
    q.topic = resource_name(c->arena, queue->topic);
    q.queue_id = queue->id;
    if (!check_topic(c, queue->topic, &s) || (of_group && !check_group(group, &s))) {
        reply(c, &s.pb);
        return;
    }
    bool done = backend_offset(backend_of(c), CALLER(c), &q, &offset, &no);
    if (q.what == OFFSET_COMMIT && (done || no.code == REFUSED_NOT))
        reply_ok(c);
    else if (done)
        grpc_reply(c->stream, &pb_offset_response_type, &(struct pb_offset_response){&status_ok, offset});
    else if (q.what == OFFSET_CONSUMED && no.code == REFUSED_QUERY_NOT_FOUND)
        reply_status(c, PB_OFFSET_NOT_FOUND, "%s", no.text);
    else
        reply_refused(c, &no);
}

static void handle_update_offset(struct grpc_call *c, const void *request)
{
    const struct pb_update_offset_request *rq = request;
    serve_offset(c, rq->message_queue, (struct offset_question){OFFSET_COMMIT, .number = rq->offset}, rq->group);
}

static void handle_get_offset(struct grpc_call *c, const void *request)
{
    const struct pb_get_offset_request *rq = request;
    serve_offset(c, rq->message_queue,
                 (struct offset_question){OFFSET_CONSUMED, .zero_if_new = true, .may_choose_any = true}, rq->group);
}

static void handle_query_offset(struct grpc_call *c, const void *request)
{
    const struct pb_query_offset_request *rq = request;
    enum offset_what what = rq->query_offset_policy == PB_OFFSET_BEGINNING ? OFFSET_BEGIN
                            : rq->query_offset_policy == PB_OFFSET_END     ? OFFSET_END
                                                                           : OFFSET_TIME_FIRST;
    serve_offset(c, rq->message_queue, (struct offset_question){what, .number = pb_time_ms(rq->timestamp)}, NULL);
}

static const struct grpc_method rows[] = {
    {GRPC_CALL("PullMessage", pull_message_request, pull_message_response), .answers_many = true, .fn = handle_pull,
     .operation = OP_PULL},
    {GRPC_CALL("UpdateOffset", update_offset_request, status_response), .fn = handle_update_offset, .worker = true},
    {GRPC_CALL("GetOffset", get_offset_request, offset_response), .fn = handle_get_offset, .worker = true},
    {GRPC_CALL("QueryOffset", query_offset_request, offset_response), .fn = handle_query_offset, .worker = true,
     .operation = OP_QUEUES},
};
const struct grpc_rows pull_calls = {rows, sizeof rows / sizeof rows[0]};
