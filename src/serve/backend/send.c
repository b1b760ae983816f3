/*
 * Sends messages, and recalls timed ones. A broker stores a message itself unless queue_owner names another one. A proxy
 * sends each message to the next of the brokers that have its topic, and those of a message group always to the same queue.
 *
 * A message that may be in any queue goes to another broker if it has certainly not left for the chosen one.
 */
#include "serve/backend/backend_int.h"

#include "base/javahash.h"
#include "broker/send/send_busy.h"
#include "broker/topic/queue_owner.h"
#include "message/resend.h"
#include "wire/remoting/send_flags.h"

enum {
    ANYWHERE_MS = 8000, /* the other broker may wait for a new master, and then for its replicas */
    SPARE_TRIES = 8,
};

/* A message on its way to another broker. */
struct sending {
    struct forwarded forwarded;
    struct send_op *op;
    int32_t asked_queue;
    struct str stored_by;   /* in a proxy: name of the chosen broker */
    struct send_args *copy; /* of a message for a drained topic, which is stored here if no other broker takes it */
    int spare_tries;
    size_t topic_len;
    char topic[];
};

static const struct place *to_spare_broker(struct forwarded *f)
{
    struct sending *s = LIST_ENTRY(f, struct sending, forwarded);
    struct refusal no;
    const struct place *failed = f->to ? f->to : metadata_master(f->backend->metadata, f->broker, &no);
    if (failed)
        place_failed(failed);
    if (s->spare_tries++ == SPARE_TRIES)
        return NULL;
    if (f->timeout_ms > ANYWHERE_MS)
        f->timeout_ms = ANYWHERE_MS;
    return metadata_spare_writer(f->backend->metadata, str_make(s->topic, s->topic_len), &s->stored_by);
}

/* Returns whether the producer should send less. Not so after refusals by quotas: these count all forwarded requests as
 * requests of this broker. */
static bool is_busy(const struct rem_command *response)
{
    return (response->code == RESP_SYSTEM_BUSY && str_starts(response->remark, STR_LIT("["))) ||
           str_eqz(response->remark, SEND_BUSY);
}

static bool is_certainly_not_stored(const struct forward_result *r)
{
    return r->end == FORWARD_NOT_SENT || (r->response && !rem_is_stored(r->response->code) && !is_busy(r->response));
}

static void store_here(struct sending *s, struct broker_loop *bl)
{
    const struct forwarded *f = &s->forwarded;
    const struct caller c = {.peer = &f->peer, .user = f->user, .client = &f->note.client, .version = f->version};
    struct refusal no;
    s->copy->stays_here = true;
    if (!backend_send(f->backend, f->loop, &c, s->copy, s->op, &no))
        s->op->done(bl, s->op, &(struct send_result){.refusal = &no});
}

static void sent(struct forwarded *f, const struct forward_result *r)
{
    struct sending *s = LIST_ENTRY(f, struct sending, forwarded);
    struct broker_loop *bl = local_loop(f->backend, f->loop);
    struct send_result result = {.refusal = r->refusal, .broker = f->to ? s->stored_by : f->broker};
    struct send_resp h;
    const char *bad;
    if (s->copy && is_certainly_not_stored(r)) {
        store_here(s, bl);
        return;
    }
    if (r->response && rem_is_stored(r->response->code) &&
        rem_schema_decode(&send_resp_schema, r->response, &h, &bad)) {
        result.message_ids = h.msg_id;
        result.queue_id = s->asked_queue >= 0 ? s->asked_queue : h.queue_id;
        result.queue_offset = h.queue_offset;
        if (!f->leaves_region)
            result.stored_in = (struct queue_holder){h.stored_broker, h.stored_queue_id};
        result.transaction_id = h.transaction_id;
        result.batch_id = h.batch_uniq_id;
        result.recall_handle = h.recall_handle;
        result.is_at_risk = rem_is_unconfirmed(r->response);
    }
    s->op->done(bl, s->op, &result);
}

static struct sending *new_sending(struct backend *be, struct str broker, const struct caller *c,
                                   const struct send_args *a, struct send_op *op, struct refusal *no)
{
    struct remote_call *call =
        REMOTE_CALL(broker, c, a->batch ? REQ_SEND_BATCH_MESSAGE : REQ_SEND_MESSAGE_V2, send_req,
                    .producer_group = a->is_resent ? STR_LIT(RESEND_PRODUCER_GROUP) : a->topic, .topic = a->topic,
                    .default_topic = a->default_topic, .default_topic_queue_nums = a->default_topic_queue_nums,
                    .queue_id = a->queue.id, .sys_flag = a->sys_flag, .born_timestamp = a->born_time, .flag = a->flag,
                    .properties = a->properties, .reconsume_times = a->reconsume_times, .unit_mode = a->unit_mode,
                    .max_reconsume_times = a->max_reconsume_times, .batch = a->batch,
                    .logical = be->broker && a->queue.kind != QUEUE_OF_BROKER);
    call->schema = &send_req_v2_schema;
    call->body = a->body;
    struct sending *s = remote_new(be, sizeof *s + a->topic.len, call, no);
    if (s == NULL)
        return NULL;
    char *topic = s->topic;
    s->topic_len = str_put(&topic, a->topic).len;
    s->forwarded.done = sent;
    s->forwarded.send_flags = a->is_relayed_by_caller ? 0 : SEND_FAILS_AT_RISK; /* gRPC and HTTP have no statuses */
    s->op = op;
    s->asked_queue = a->queue.id;
    return s;
}

static bool keep_copy(struct sending *s, const struct send_args *a)
{
    struct arena *arena = &s->forwarded.arena;
    size_t size = a->topic.len + a->default_topic.len + a->properties.len;
    if ((s->copy = arena_alloc(arena, sizeof *a + size)) == NULL)
        return false;
    char *at = (char *)(s->copy + 1);
    *s->copy = *a;
    s->copy->topic = str_put(&at, a->topic);
    s->copy->default_topic = str_put(&at, a->default_topic);
    s->copy->properties = str_put(&at, a->properties);
    s->copy->body = rem_copy_body(&s->forwarded.request);
    s->forwarded.must_not_wait = true;
    return true;
}

static bool start_remote(struct sending *s, struct net_loop *loop, const struct send_args *a, const struct refusal *why,
                         struct refusal *no)
{
    s->forwarded.timeout_ms = FORWARD_SEND_MS;
    s->forwarded.leaves_region = a->is_from_other_region || why->owner == OWNER_OTHER_REGION;
    if (forward_to_owner(&s->forwarded, why) && (why->owner != OWNER_ANY_OTHER || keep_copy(s, a))) {
        forward_start(&s->forwarded, loop);
        return true;
    }
    forward_free(&s->forwarded);
    return refuse(no, REFUSED_SYSTEM_BUSY, "[OVERLOAD]system busy, out of memory for a send");
}

bool send_remote(struct backend *be, struct net_loop *loop, const struct caller *c, const struct send_args *a,
                 const struct refusal *why, struct send_op *op, struct refusal *no)
{
    struct sending *s = new_sending(be, STR_NULL, c, a, op, no);
    return s && start_remote(s, loop, a, why, no);
}

bool send_remote_or_spare(struct backend *be, struct net_loop *loop, const struct caller *c, const struct send_args *a,
                          const struct refusal *why, struct send_op *op, struct refusal *no)
{
    struct sending *s = new_sending(be, STR_NULL, c, a, op, no);
    if (s == NULL)
        return false;
    s->forwarded.elsewhere = to_spare_broker;
    return start_remote(s, loop, a, why, no);
}

static bool send_from_proxy(struct backend *be, struct net_loop *loop, const struct caller *c,
                            const struct send_args *a, struct send_op *op, struct refusal *no)
{
    struct send_args there = *a;
    const struct known_broker *broker = metadata_choose(be->metadata, a->topic, &there.queue.id, no);
    struct sending *s = broker ? new_sending(be, broker->name, c, &there, op, no) : NULL;
    if (s == NULL)
        return false;
    s->stored_by = broker->name;
    s->forwarded.elsewhere = a->queue.id < 0 ? to_spare_broker : NULL;
    if (a->sys_flag & MSG_FLAG_TRANSACTION_PREPARED)
        proxy_producers_wanted(be->producers);
    forward_start(&s->forwarded, loop);
    return true;
}

/* Sends a message that the broker has refused to the owner that the refusal names. */
static bool send_to_owner(struct backend *be, struct net_loop *loop, const struct caller *c, const struct send_args *a,
                          struct send_op *op, struct refusal *no)
{
    struct send_args here = *a;
    int32_t queues;
    if (no->owner == OWNER_BROKER || (no->owner == OWNER_MASTER && is_remote(be, REQ_SEND_MESSAGE_V2)))
        return !a->is_relayed_by_caller && send_remote(be, loop, c, a, no, op, no);
    if (no->owner != OWNER_ANY_OTHER)
        return false;
    if (metadata_other_writer(be->metadata, a->topic, false, &no->holder.broker, &queues) == LOOKUP_FOUND) {
        no->holder.queue_id = a->queue.id < 0 ? -1 : a->queue.id % queues; /* messages of one queue stay together */
        return send_remote(be, loop, c, a, no, op, no);
    }
    here.stays_here = true;
    return send_start(local_loop(be, loop), c, &here, op, no);
}

bool send_now(struct backend *be, struct net_loop *loop, const struct caller *c, const struct send_args *a,
              struct send_op *op, struct refusal *no)
{
    return __builtin_expect(send_start(local_loop(be, loop), c, a, op, no), 1) || send_to_owner(be, loop, c, a, op, no);
}

bool backend_send(struct backend *be, struct net_loop *loop, const struct caller *c, const struct send_args *a,
                  struct send_op *op, struct refusal *no)
{
    if (be->broker == NULL)
        return send_from_proxy(be, loop, c, a, op, no);
    bool waits = held_sends_come_first(be, loop, a);
    if (!waits && send_now(be, loop, c, a, op, no))
        return true;
    if ((waits || (no->owner == OWNER_OTHER_REGION && held_sends_take(be, loop, a))) &&
        hold_send(be, loop, c, a, op, no))
        return true;
    if (no->owner != OWNER_BROKER)
        send_refused(local_loop(be, loop), no->code, str_from(no->text));
    return false;
}

/* ---- clients without routes ---- */

enum { NEW_TOPIC_QUEUES = 4 };

int32_t backend_key_queue(const struct topic *t, struct str key, int32_t queues)
{
    if (key.len == 0 || queues <= 0)
        return -1;
    return t && atomic_load(&t->has_key_hash) ? route_key_queue(key, queues)
                                              : java_consistent_hash(java_hash(key), queues);
}

/* For a topic without a route, which this broker may create. */
static bool send_unrouted(struct backend *be, struct net_loop *loop, const struct caller *c, struct send_args *a,
                          struct str key, struct send_op *op, struct refusal *no)
{
    const struct topic *t = backend_topic(be, loop, a->topic);
    if (t == NULL && be->conf->autoCreateTopicEnable && metadata_route_may_come(be->metadata, a->topic))
        return refuse(no, REFUSED_SERVICE_NOT_AVAILABLE,
                      "topic %.*s has no route, but a broker that may have it has not registered yet; try again",
                      STR_ARG(a->topic));
    const struct topic *like = t ? t : backend_topic(be, loop, STR_LIT(TOPIC_DEFAULT));
    int32_t queues = like ? backend_write_queues(be, like) : 0;
    queues = t || queues < NEW_TOPIC_QUEUES ? queues : NEW_TOPIC_QUEUES;
    a->default_topic = STR_LIT(TOPIC_DEFAULT);
    a->queue.id = backend_key_queue(t, key, queues);
    return backend_send(be, loop, c, a, op, no);
}

/* Such a broker passes messages on itself, and stores them if no other one can. */
static bool drains(struct backend *be, struct net_loop *loop, struct str topic)
{
    struct topic *t = be->broker ? broker_loop_topic(local_loop(be, loop), topic) : NULL;
    const struct owner_query query = {.use = USE_SEND, .queue = {.kind = QUEUE_OF_BROKER, .id = -1}};
    struct queue_at at;
    struct refusal no;
    return t && !queue_owner(be->broker, t, &query, &at, &no) && no.owner == OWNER_ANY_OTHER;
}

bool backend_send_anywhere(struct backend *be, struct net_loop *loop, const struct caller *c, const struct send_args *a,
                           struct str key, struct send_op *op, struct refusal *no)
{
    struct send_args there = *a;
    /* An outdated route must not bring back a topic that has left a broker. */
    there.default_topic = a->topic;
    there.default_topic_queue_nums = NEW_TOPIC_QUEUES;
    there.queue.kind = QUEUE_OF_BROKER;
    if (!caller_may(c, MAY_PUB, RESOURCE_TOPIC, a->topic, no))
        return false;
    struct str broker = metadata_writer(be->metadata, a->topic, key, &there.queue.id, no);
    if (str_is_null(broker)) {
        /* While the name servers do not answer, the queue of a key is unknown, and so is whether the topic exists. */
        bool is_here =
            be->broker && (no->code == REFUSED_TOPIC_NOT_EXIST ||
                           (no->code == REFUSED_SYSTEM_ERROR && key.len == 0 && backend_topic(be, loop, a->topic)));
        return is_here && send_unrouted(be, loop, c, &there, key, op, no);
    }
    /* A slave with a fixed role forwards no sends. */
    if ((is_own_group(be, broker) || (key.len == 0 && drains(be, loop, a->topic))) &&
        (!broker_is_slave(be->broker) || is_remote(be, REQ_SEND_MESSAGE_V2)))
        return backend_send(be, loop, c, &there, op, no);
    const struct place *to = group_address(be, broker, no);
    struct sending *s = to ? new_sending(be, broker, c, &there, op, no) : NULL;
    if (s == NULL)
        return false;
    s->stored_by = broker;
    s->forwarded.to = to;
    s->forwarded.elsewhere = key.len == 0 ? to_spare_broker : NULL;
    s->forwarded.timeout_ms = ANYWHERE_MS;
    forward_start(&s->forwarded, loop);
    return true;
}

/* ---- recalling ---- */

bool backend_recalls_elsewhere(const struct backend *be, struct str broker)
{
    return be->broker && !str_is_null(broker) &&
           (broker_is_slave(be->broker) || !str_eqz(broker, be->conf->brokerName));
}

static bool recall_in_other_region(struct backend *be, const struct caller *c, const struct recall_args *args,
                                   struct arena *a, struct str *id, struct refusal *no)
{
    struct remote_call *call =
        REMOTE_CALL(args->broker, c, REQ_RECALL_MESSAGE, recall_message_req, .producer_group = args->producer_group,
                    .topic = args->topic, .recall_handle = args->handle);
    call->leaves_region = true;
    return (call->to = region_recaller(be, args, a)) && remote_wait(be, call, "msgId", a, id, no);
}

bool backend_recall_here(struct backend *be, const struct caller *c, const struct recall_args *args, struct arena *a,
                         struct str *id, struct refusal *no)
{
    if (message_recall(be->broker, c, args, a, id, no))
        return true;
    if (no->owner != OWNER_OTHER_REGION)
        return false;
    if (!region_reopens(be, args->topic) && recall_in_other_region(be, c, args, a, id, no))
        return true;
    /* The switch was given up, or the topic has come back while the other region held the recall. */
    return region_reopens(be, args->topic) && message_recall(be->broker, c, args, a, id, no);
}

/* SDKs send a recall to the broker to which they connected first, whichever has the message. */
bool backend_recall(struct backend *be, const struct caller *c, const struct recall_args *args, struct arena *a,
                    struct str *id, struct refusal *no)
{
    struct remote_call *call =
        REMOTE_CALL(args->broker, c, REQ_RECALL_MESSAGE, recall_message_req, .producer_group = args->producer_group,
                    .topic = args->topic, .recall_handle = args->handle);
    bool is_own = be->broker && (str_is_null(args->broker) || str_eqz(args->broker, be->conf->brokerName));
    if (!is_own && str_is_null(args->broker))
        return refuse(no, REFUSED_ILLEGAL_OPERATION, "recall failed, the handle is invalid");
    if (!caller_may(c, MAY_PUB, RESOURCE_TOPIC, args->topic, no))
        return false;
    if (is_own && is_remote(be, call->code))
        return remote_wait(be, call, "msgId", a, id, no);
    if (backend_recalls_elsewhere(be, args->broker) || be->broker == NULL)
        return (call->to = remote_master(be, args->broker, no))
                   ? remote_wait(be, call, "msgId", a, id, no)
                   : be->broker && recall_in_other_region(be, c, args, a, id, no);
    return backend_recall_here(be, c, args, a, id, no) ||
           (became_remote(be, call->code) && remote_wait(be, call, "msgId", a, id, no));
}
