/* Handles the gRPC calls PullMessage, UpdateOffset, GetOffset and QueryOffset, for consumers that choose their queues
 * themselves. */
#include "broker/pull/pull.h"

#include "base/list.h"
#include "broker/offset/offsets.h"
#include "broker/offset/queue_offset.h"
#include "os/mapping.h"
#include "serve/grpc/face_int.h"
#include <stdlib.h>
#include <unistd.h>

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
        .max_count = rq->batch_size,
        .suspend = wait_ms > 0,
        .suspend_ms = wait_ms < most_ms ? wait_ms : most_ms,
        .has_expression = true,
        .expression = filter && filter->expression.len ? filter->expression : STR_LIT("*"),
        .expression_type = filter && filter->type == PB_FILTER_SQL ? STR_LIT("SQL92") : STR_LIT("TAG"),
    };
    if (pull_start(broker_loop_of(cluster_of(c)->broker, c->stream.loop), CALLER(c), &args, &p->op, &no))
        return;
    free(p);
    reply_refused(c, &no);
}

/* ---- handling the calls about offsets ---- */

/* Reads group and queue from a call about an offset into *out. If their names are not valid, answers the call with an
 * error, and returns false. */
static bool place_of(const struct grpc_call *c, const struct pb_resource *group, const struct pb_message_queue *q,
                     struct offset_place *out)
{
    struct answer_status s;
    *out = (struct offset_place){resource_name(c->arena, group), resource_name(c->arena, q->topic), q->id};
    if (check_topic(c, q->topic, &s) && check_group(group, &s))
        return true;
    reply(c, &s.pb);
    return false;
}

static void reply_offset(const struct grpc_call *c, int64_t offset)
{
    grpc_reply(c->stream, &pb_offset_response_type, &(struct pb_offset_response){&status_ok, offset});
}

static void handle_update_offset(struct grpc_call *c, const void *request)
{
    const struct pb_update_offset_request *rq = request;
    struct offset_place p;
    struct refusal no;
    if (!place_of(c, rq->group, queue_of(rq->message_queue), &p))
        return;
    if (consumer_offset_update(cluster_of(c)->broker, CALLER(c), &p, rq->offset, &no) || no.code == REFUSED_NOT)
        reply_ok(c);
    else
        reply_refused(c, &no);
}

static void handle_get_offset(struct grpc_call *c, const void *request)
{
    const struct pb_get_offset_request *rq = request;
    struct offset_place p;
    struct refusal no;
    int64_t offset;
    if (!place_of(c, rq->group, queue_of(rq->message_queue), &p))
        return;
    if (consumer_offset_get(cluster_of(c)->broker, CALLER(c), &p, true, &offset, &no))
        reply_offset(c, offset);
    else if (no.code == REFUSED_QUERY_NOT_FOUND)
        reply_status(c, PB_OFFSET_NOT_FOUND, "%s", no.text);
    else
        reply_refused(c, &no);
}

static void handle_query_offset(struct grpc_call *c, const void *request)
{
    const struct pb_query_offset_request *rq = request;
    const struct pb_message_queue *q = queue_of(rq->message_queue);
    enum queue_point place = rq->query_offset_policy == PB_OFFSET_BEGINNING ? QUEUE_BEGIN
                             : rq->query_offset_policy == PB_OFFSET_END     ? QUEUE_END
                                                                            : QUEUE_TIME_FIRST;
    struct answer_status s;
    struct refusal no;
    int64_t offset;
    if (!check_topic(c, q->topic, &s))
        reply(c, &s.pb);
    else if (queue_offset_get(cluster_of(c)->broker, CALLER(c), resource_name(c->arena, q->topic), q->id, place,
                              pb_time_ms(rq->timestamp), &offset, &no))
        reply_offset(c, offset);
    else
        reply_refused(c, &no);
}

static const struct grpc_method rows[] = {
    {GRPC_CALL("PullMessage", pull_message_request, pull_message_response), .answers_many = true, .fn = handle_pull},
    {GRPC_CALL("UpdateOffset", update_offset_request, status_response), .fn = handle_update_offset},
    {GRPC_CALL("GetOffset", get_offset_request, offset_response), .fn = handle_get_offset},
    {GRPC_CALL("QueryOffset", query_offset_request, offset_response), .fn = handle_query_offset, .worker = true},
};
const struct grpc_rows pull_calls = {rows, sizeof rows / sizeof rows[0]};
