/* Handles the gRPC calls SendMessage and RecallMessage. */
#include "base/list.h"
#include "model/queue_places.h"
#include "serve/backend/metadata.h"
#include "serve/grpc/clients/clients.h"
#include "serve/grpc/face_int.h"
#include <stdlib.h>

enum { TEXT_MAX = 128 };

/* State of one message of a SendMessage request, until its result is known. */
struct one_send {
    struct send_op op;
    struct grpc_send *all;
    struct pb_send_result_entry *entry;
    struct answer_status status;
    char message_id[TEXT_MAX];
    bool is_half;
    struct buf transaction_id;
    char *recall_handle;
};

struct grpc_send {
    struct net_ref to;
    size_t count, left; /* left: number of messages without a result, plus one until all messages were started */
    const struct one_send *refused;       /* the first refused message; NULL if there is none */
    struct pb_send_result_entry *entries; /* results for the client, stored behind the array `sends` */
    struct one_send sends[];
};

static void answer(struct grpc_send *all)
{
    struct pb_status status;
    if (all->refused) {
        grpc_reply(all->to, &pb_send_message_response_type,
                   &(struct pb_send_message_response){.status = &all->refused->status.pb});
        return;
    }
    for (size_t i = 0; i < all->count; i++)
        status_join(&status, i, all->entries[i].status);
    grpc_reply(all->to, &pb_send_message_response_type,
               &(struct pb_send_message_response){&status, {all->count, all->entries}});
}

static void one_less(struct grpc_send *all)
{
    if (--all->left)
        return;
    answer(all);
    for (size_t i = 0; i < all->count; i++) {
        send_op_free(&all->sends[i].op);
        buf_free(&all->sends[i].transaction_id);
        free(all->sends[i].recall_handle);
    }
    free(all);
}

static struct str keep_text(char to[TEXT_MAX], struct str text)
{
    size_t len = text.len < TEXT_MAX ? text.len : TEXT_MAX;
    memcpy(to, text.ptr ? text.ptr : "", len);
    return str_make(to, len);
}

/* Records why a message was refused. If it is stored, but not yet flushed or replicated as configured, only this
 * message's entry has an error. Any other refusal fails the whole request. */
static void refused(struct one_send *one, const struct refusal *no)
{
    status_refused(&one->status, no);
    one->entry->status = &one->status.pb;
    if (no->code == REFUSED_FLUSH_DISK_TIMEOUT || no->code == REFUSED_FLUSH_SLAVE_TIMEOUT ||
        no->code == REFUSED_SLAVE_NOT_AVAILABLE)
        status_set(&one->status, one->status.pb.code, "send message failed, sendStatus=%s", refusal_name(no->code));
    else
        one->all->refused = one;
}

static void send_done(struct broker_loop *bl, struct send_op *op, const struct send_result *r)
{
    struct one_send *one = LIST_ENTRY(op, struct one_send, op);
    if (r->refusal) {
        refused(one, r->refusal);
    } else {
        one->entry->status = &status_ok;
        one->entry->offset = r->queue_offset;
        one->entry->message_id = keep_text(one->message_id, r->transaction_id);
        if (one->is_half) {
            transaction_id_write(&one->transaction_id, r->message_ids, r->queue_offset, r->broker, false);
            one->entry->transaction_id = buf_str(&one->transaction_id);
        }
        if (r->recall_handle.len && (one->recall_handle = str_dupz(r->recall_handle)))
            one->entry->recall_handle = str_make(one->recall_handle, r->recall_handle.len);
    }
    one_less(one->all);
}

/* Chooses among the queues of this server. All messages of a message group or lite topic use the same one. */
static struct queue_ref queue_of(const struct grpc_call *c, const struct topic *t, const struct pb_system_properties *p)
{
    const struct queue_places *places = t ? atomic_load(&t->places) : NULL;
    struct str key = p->message_group.len ? p->message_group : p->lite_topic;
    if (t == NULL || key.len == 0)
        return (struct queue_ref){-1};
    if (places && p->message_group.len && !atomic_load(&t->has_key_hash)) {
        int32_t chosen = sdk_queue_of_group(places, c->metadata.language, p->queue_id, key);
        return (struct queue_ref){queue_of_message_group(places, chosen, key), QUEUE_OF_TOPIC};
    }
    int32_t queues = places ? (int32_t)places->count : backend_write_queues(backend_of(c), t);
    struct queue_ref chosen = {backend_key_queue(p->message_group.len ? t : NULL, key, queues)};
    return places ? (struct queue_ref){chosen.id, QUEUE_OF_TOPIC} : chosen;
}

/* Returns false if the client has chosen the broker. */
static bool choose_by_route(const struct grpc_call *c, const struct topic *t, const struct pb_system_properties *p,
                            struct queue_choice *out)
{
    const struct sdk *sdk = p->message_group.len ? sdk_of(c->metadata.language) : NULL;
    if (sdk == NULL)
        *out = (struct queue_choice){p->lite_topic.len ? CHOOSE_AS_LITE : CHOOSE_ANY, p->lite_topic};
    else if (t && atomic_load(&t->has_key_hash))
        *out = (struct queue_choice){CHOOSE_BY_KEY_HASH, p->message_group};
    else
        *out = (struct queue_choice){CHOOSE_AS_SDK, p->message_group, sdk->queue_of_group, sdk->counts_brokers};
    return out->rule == CHOOSE_AS_LITE || out->rule == CHOOSE_BY_KEY_HASH || (sdk && sdk->scatters_keys) ||
           backend_is_balanced(backend_of(c));
}

static struct buf *properties_of(const struct grpc_call *c)
{
    return &face_of(c)->properties[net_loop_id(c->stream.loop)];
}

/* Checks a message and writes its properties to a buffer of the event loop. */
static bool prepare(const struct grpc_call *c, const struct pb_message *m, struct str topic, struct answer_status *s)
{
    struct refusal no;
    if (!str_eq(resource_name(c->arena, m->topic), topic))
        return status_set(s, PB_MESSAGE_CORRUPTED, "topic in message is not same");
    if (!check_body(backend_of(c), m->body, &no))
        return status_fault(s, &no);
    buf_clear(properties_of(c));
    return message_properties(c, m, properties_of(c), s);
}

static bool check_request(const struct grpc_call *c, const struct pb_send_message_request *rq, struct answer_status *s)
{
    if (rq->messages.n == 0)
        return status_set(s, PB_MESSAGE_CORRUPTED, "no message to send");
    struct str topic = resource_name(c->arena, rq->messages.at[0].topic);
    if (!check_topic(c, rq->messages.at[0].topic, s))
        return false;
    for (size_t i = 0; i < rq->messages.n; i++)
        if (!prepare(c, &rq->messages.at[i], topic, s))
            return false;
    const struct topic *t = topic_of(c, topic);
    /* Such a send fails for its real cause. A conflict of types would tell the client not to repeat it. */
    if (t == NULL && backend_of(c)->broker == NULL && !metadata_is_absent(backend_of(c)->metadata, topic))
        return true;
    return !limits_of(c)->enableTopicMessageTypeCheck || (t == NULL && backend_is_balanced(backend_of(c))) ||
           topic_takes(t, message_type_of(rq->messages.at[0].system_properties), s);
}

/* Starts to send one message of a request. If the request fails, the client repeats all messages. So an overloaded broker
 * admits all of them or none. Other brokers get each message separately: some may then be stored twice. */
static void start(struct grpc_call *c, struct one_send *one, const struct pb_message *m)
{
    const struct pb_system_properties *p = m->system_properties;
    struct refusal no;
    struct queue_choice choice;
    struct str topic = resource_name(c->arena, m->topic);
    const struct topic *t = topic_of(c, topic);
    const struct send_args args = {
        .topic = topic,
        .default_topic = STR_LIT(TOPIC_DEFAULT),
        .default_topic_queue_nums = 4,
        .properties = buf_str(properties_of(c)),
        .body = m->body,
        .queue = queue_of(c, t, p),
        .sys_flag = (p->body_encoding == PB_GZIP ? MSG_FLAG_COMPRESSED : 0) |
                    (p->message_type == PB_TYPE_TRANSACTION ? MSG_FLAG_TRANSACTION_PREPARED : 0),
        .born_time = pb_time_ms(p->born_timestamp),
        .max_reconsume_times = -1,
    };
    one->op.done = send_done;
    one->is_half = p->message_type == PB_TYPE_TRANSACTION;
    if (one->is_half)
        client_sends_half(c, m->topic);
    if (choose_by_route(c, t, p, &choice)
            ? backend_send_routed(backend_of(c), c->stream.loop, CALLER(c), &args, &choice, &one->op, &no)
            : backend_send(backend_of(c), c->stream.loop, CALLER(c), &args, &one->op, &no))
        return;
    refused(one, &no);
    one_less(one->all);
}

static void handle_send(struct grpc_call *c, const void *request)
{
    const struct pb_send_message_request *rq = request;
    size_t n = rq->messages.n;
    struct answer_status s;
    if (!check_request(c, rq, &s)) {
        reply(c, &s.pb);
        return;
    }
    struct grpc_send *all = calloc(1, sizeof *all + n * (sizeof all->sends[0] + sizeof all->entries[0]));
    if (all == NULL) {
        reply_status(c, PB_TOO_MANY_REQUESTS, "out of memory for a send");
        return;
    }
    all->to = c->stream;
    all->count = n;
    all->left = n + 1;
    all->entries = (struct pb_send_result_entry *)(void *)(all->sends + n);
    for (size_t i = 0; i < n; i++) {
        const struct pb_message *m = &rq->messages.at[i];
        all->sends[i].all = all;
        all->sends[i].entry = &all->entries[i];
        if (n > 1) /* the properties of a single message were already written when it was checked */
            (void)prepare(c, m, resource_name(c->arena, m->topic), &s);
        if (all->refused)
            one_less(all);
        else
            start(c, &all->sends[i], m);
    }
    one_less(all);
}

/* Returns whether the topic accepts delayed messages, which can be recalled. If only another broker has the topic, that
 * broker checks it. */
static bool may_recall(const struct backend *g, const struct recall_args *args, struct answer_status *s)
{
    const struct topic *t = topic_find(g->topics, args->topic);
    return (t == NULL && backend_recalls_elsewhere(g, args->broker)) || topic_takes(t, PB_TYPE_DELAY, s);
}

/* Asks the brokers of the topic in turn if none has the name in the handle: that broker has been renamed, and knows
 * its messages. Sets *no only for an answer that is more than "not mine". */
static bool recall_after_rename(struct grpc_call *c, struct recall_args args, struct str *id, struct refusal *no)
{
    struct backend *g = backend_of(c);
    struct topic_route r;
    struct refusal why;
    struct err err;
    if (str_is_null(args.broker) || backend_route(g, args.topic, c->arena, &r, &err) ||
        broker_data_find(r.brokers, r.broker_count, args.broker))
        return false;
    for (size_t i = 0; i < r.broker_count; i++) {
        args.broker = r.brokers[i].broker_name;
        if (backend_recall(g, CALLER(c), &args, c->arena, id, &why))
            return true;
        if (why.code != REFUSED_ILLEGAL_OPERATION)
            *no = why;
    }
    return false;
}

static void handle_recall(struct grpc_call *c, const void *request)
{
    const struct pb_recall_message_request *rq = request;
    struct backend *g = backend_of(c);
    struct str id, topic = resource_name(c->arena, rq->topic);
    struct answer_status s;
    struct refusal no;
    struct recall_args args = {topic, rq->recall_handle, topic};
    (void)recall_handle_broker(c->arena, args.handle, &args.broker);
    if (!check_topic(c, rq->topic, &s) || !may_recall(g, &args, &s)) {
        reply(c, &s.pb);
        return;
    }
    if (backend_recall(g, CALLER(c), &args, c->arena, &id, &no) || recall_after_rename(c, args, &id, &no))
        grpc_reply(c->stream, &pb_recall_message_response_type, &(struct pb_recall_message_response){&status_ok, id});
    else
        reply_refused(c, &no);
}

static const struct grpc_method rows[] = {
    {GRPC_CALL("SendMessage", send_message_request, send_message_response), .fn = handle_send, .operation = OP_SEND},
    {GRPC_CALL("RecallMessage", recall_message_request, recall_message_response), .fn = handle_recall, .worker = true,
     .operation = OP_CHANGE_MESSAGE},
};
const struct grpc_rows send_calls = {rows, sizeof rows / sizeof rows[0]};
