/*
 * Sends a single message: checks it and adds it to the batch that the event loop appends at the end of its round. One
 * pass over the properties (send_look) finds all that the checks need. The stored properties are built in the loop's
 * scratch buffer: those of the producer, those of the broker, and a UNIQ_KEY if there is none. A refused message leaves
 * nothing in the batch.
 */
#include "broker/send/send_int.h"

#include "base/javahash.h"
#include "broker/ha/refused_topics.h"
#include "broker/lite/lite.h"
#include "broker/topic/queue_owner.h"
#include "message/multi_dispatch.h"
#include "message/topic_names.h"

__attribute__((flatten)) void send_look(struct str text, struct send_seen *s)
{
    struct str rest = text, name, value;
    *s = (struct send_seen){0};
    while (msg_property_next(&rest, &name, &value)) {
        switch (name.ptr[0]) {
        case 'T':
            if (str_eqz(name, MSG_PROP_TAGS))
                s->tags = value;
            else if (str_eqz(name, MSG_PROP_TRAN_MSG))
                s->transaction = str_ieq(value, STR_LIT("true"));
            else if (str_eqz(name, MSG_PROP_TRACE_ON))
                s->drop = true;
            else if (str_starts(name, STR_LIT("TIMER_DEL")))
                s->timer = true;
            break;
        case 'K':
            if (str_eqz(name, MSG_PROP_KEYS))
                s->keys = value;
            break;
        case 'U':
            if (str_eqz(name, MSG_PROP_UNIQ_KEY))
                s->uniq_key = value;
            break;
        case 'D':
            if (str_eqz(name, MSG_PROP_DELAY))
                s->delay = value;
            break;
        case 'I':
            s->inner |= str_eqz(name, MSG_PROP_INNER_NUM);
            s->dispatch |= str_eqz(name, MSG_PROP_MULTI_DISPATCH);
            break;
        case 'P':
            s->drop |= str_eqz(name, MSG_PROP_POP_CK);
            break;
        case 'M':
            s->drop |= str_eqz(name, MSG_PROP_MSG_REGION);
            break;
        case 'C':
            s->drop |= str_eqz(name, MSG_PROP_CLUSTER);
            break;
        case '_':
            if (str_eqz(name, MSG_PROP_PRIORITY))
                s->priority = value;
            else if (str_eqz(name, MSG_PROP_LITE_TOPIC))
                s->lite_topic = value;
            else if (str_eqz(name, MSG_PROP_START_DELIVER))
                s->timer = true;
            else
                s->sharding |= str_eqz(name, MSG_PROP_SHARDING_KEY);
            break;
        default:
            break;
        }
    }
}

void send_complete(struct buf *out, struct str stamp, struct str given, const struct send_seen *s)
{
    /* Properties of the producer that the broker replaces. The priority comes last, because a message keeps it unless
     * send_by_priority has cleared it. */
    const struct str replaced[] = {STR_LIT(MSG_PROP_MSG_REGION), STR_LIT(MSG_PROP_TRACE_ON), STR_LIT(MSG_PROP_CLUSTER),
                                   STR_LIT(MSG_PROP_POP_CK), STR_LIT(MSG_PROP_PRIORITY)};
    size_t n = sizeof replaced / sizeof replaced[0];
    buf_clear(out);
    if (s->drop)
        msg_properties_without(out, given, replaced, s->priority.len ? n - 1 : n);
    else
        buf_add_str(out, given);
    if (out->len && out->data[out->len - 1] != 2)
        buf_add_byte(out, 2);
    buf_add_str(out, stamp);
}

/* Checks a single message that already contains a batch to be stored as one record. It needs the flag
 * MSG_FLAG_INNER_BATCH, the number of its messages, and a batch topic. */
static bool inner_batch_legal(const struct topic *t, const struct send_seen *s, struct store_msg *put)
{
    bool flag = put->m.sys_flag & MSG_FLAG_INNER_BATCH;
    if (!flag && !s->inner)
        return true;
    struct str number = msg_property(put->m.properties, STR_LIT(MSG_PROP_INNER_NUM));
    put->m.sys_flag |= MSG_FLAG_NEED_UNWRAP; /* clients unpack a batch only with both flags */
    return flag && t->batch && str_to_i32(number, &put->batch_messages) && put->batch_messages > 0 &&
           put->batch_messages <= MSG_INNER_MAX;
}

bool send_lacks_memory(struct refusal *no)
{
    return refuse(no, REFUSED_SYSTEM_BUSY, "[OVERLOAD]system busy, out of memory for the properties of a message");
}

/* Adds the message to the batch of the loop's round: for a queue of t or, if it has to wait for its delivery, for a
 * system topic. */
static bool put_message(struct broker_loop *bl, struct topic *t, const struct send_seen *s, struct store_msg *m,
                        bool is_retry, struct buf *changed, struct send_op *op, struct refusal *no)
{
    struct broker *b = bl->broker;
    int32_t queue_id = m->m.queue_id;
    struct send_target to;
    if (!send_redirect(b, t, s, &m->m, changed, &to, no))
        return false;
    /* Without all its properties the message would never reach its topic. */
    if (!buf_ok(&bl->scratch) || !buf_ok(changed))
        return send_lacks_memory(no);
    m->queue = topic_queue(b->topics, to.topic, m->m.queue_id);
    if (m->queue == NULL)
        return refuse(no, REFUSED_SYSTEM_ERROR, "no queue %d of topic %.*s: out of memory", m->m.queue_id,
                      STR_ARG(to.topic->name));
    if (__builtin_expect(m->m.sys_flag & MSG_FLAG_INNER_BATCH, 0) && to.topic->batch &&
        !send_check_inner_batch(b, &m->m, no))
        return false;
    if (!send_op_begin(bl, op, to.topic, queue_id, s, no))
        return false;
    op->half_of = to.half_of;
    op->timed = to.timed;
    op->timed_ms = to.timed_ms;
    if (is_retry && to.topic->dlq)
        op->dead_letter_of = put_origin(b, to.topic, m->m.properties);
    enum put_status status =
        inner_batch_legal(to.topic, s, m) ? store_batch_add(bl->batch, m, &op->put) : PUT_MESSAGE_ILLEGAL;
    return status == PUT_OK || put_refuse(b, status, no);
}

/* Adds the name of the lite topic's queue as a property. If the producer has set that property, too, this one counts,
 * since it comes last. */
static void add_lite_queue(struct broker *b, struct buf *properties, const struct topic *t, struct str lite_topic)
{
    buf_add_lit(properties, MSG_PROP_MULTI_DISPATCH "\1");
    size_t name = properties->len;
    msg_lite_queue(properties, t->name, lite_topic);
    if (buf_ok(properties))
        lite_sending(b->lite, str_skip(buf_str(properties), name));
    buf_add_byte(properties, 2);
}

bool send_drop_queues(struct broker_loop *bl, struct str properties)
{
    const struct str dropped[] = {STR_LIT(MSG_PROP_MULTI_DISPATCH), STR_LIT(MSG_PROP_MULTI_OFFSET)};
    struct buf kept = {0};
    msg_properties_without(&kept, properties, dropped, 2);
    bool whole = buf_ok(&kept);
    buf_clear(&bl->scratch);
    buf_add_str(&bl->scratch, buf_str(&kept));
    buf_free(&kept);
    return whole && buf_ok(&bl->scratch);
}

/* Decides to which light message queues the message goes. A retry goes to none, nor when it becomes a dead letter,
 * though clients leave the properties of the first delivery in it. */
static bool choose_queues(struct broker_loop *bl, const struct caller *c, const struct topic *t, bool is_retry,
                          const struct send_seen *s, struct refusal *no)
{
    if (is_retry)
        return (buf_ok(&bl->scratch) && send_drop_queues(bl, buf_str(&bl->scratch))) || send_lacks_memory(no);
    if (s->lite_topic.len == 0)
        return send_may_dispatch(bl->broker, c, t->name, buf_str(&bl->scratch), no);
    if (!send_check_lite_topic(t, s, no))
        return false;
    add_lite_queue(bl->broker, &bl->scratch, t, s->lite_topic);
    return true;
}

static bool send_one(struct broker_loop *bl, const struct caller *c, const struct send_args *a, struct topic *t,
                     int32_t queue_id, struct send_op *op, struct refusal *no)
{
    struct broker *b = bl->broker;
    struct send_seen s;
    bool is_retry = t->retry;
    if (is_retry && !send_check_retry(b, c, a, &t, &queue_id, no))
        return false;
    if (a->body.len == 0)
        return refuse(no, REFUSED_SYSTEM_ERROR, "the message to topic %.*s has no body", STR_ARG(a->topic));
    send_look(a->properties, &s);
    s.is_one_way = a->is_one_way;
    if (!send_check_key(t, &s, no) || !send_check_delay_level(t, &s, no))
        return false;
    if (s.priority.len && !send_has_places(t))
        send_by_priority(t, &s, &queue_id);
    char id[32];
    send_complete(&bl->scratch, buf_str(&bl->stamp[b->conf->traceOn]), a->properties, &s);
    if (s.uniq_key.len == 0) {
        s.uniq_key = str_make(id, msg_unique_id(id));
        msg_property_add(&bl->scratch, STR_LIT(MSG_PROP_UNIQ_KEY), s.uniq_key);
    }
    if ((s.dispatch || s.lite_topic.len) && !choose_queues(bl, c, t, is_retry, &s, no))
        return false;
    if (b->store_conf->enableLmqQuota && !send_check_lmq_quota(b, t->name, buf_str(&bl->scratch), no))
        return false;
    struct store_msg m = {.m = send_message(b, c, a, t, queue_id), .tags_code = s.tags.len ? java_hash(s.tags) : 0};
    m.m.properties = buf_str(&bl->scratch);
    m.m.sys_flag |= send_multi_tags(t);
    struct buf changed = {0};
    bool ok = put_message(bl, t, &s, &m, is_retry, &changed, op, no);
    buf_free(&changed);
    return ok;
}

bool send_to_queue(struct broker_loop *bl, const struct caller *c, const struct send_args *a, struct topic *t,
                   int32_t queue_id, struct send_op *op, struct refusal *no)
{
    return send_check_queue(t, c, queue_id < 0 ? broker_loop_random(bl) : 0, &queue_id, no) &&
           (a->batch ? send_batch : send_one)(bl, c, a, t, queue_id, op, no);
}

/* A consumer whose request for a retry has failed sends the message to its group's topic instead. */
static bool disk_admits(struct broker *b, const struct topic *t, const struct send_args *a, struct refusal *no)
{
    if (__builtin_expect(!atomic_load_explicit(&b->refused->any, memory_order_relaxed), 1))
        return true;
    if (!topic_is_derived(t->name))
        return refused_topics_admit(b->refused, t->name, no);
    const struct str origin = msg_property(a->properties, STR_LIT(MSG_PROP_RETRY_TOPIC));
    return origin.len == 0 || refused_topics_admit_retry(b->refused, origin, a->body.len + a->properties.len, no);
}

bool send_start(struct broker_loop *bl, const struct caller *c, const struct send_args *a, struct send_op *op,
                struct refusal *no)
{
    net_assert_on_loop(bl->loop);
    if (!send_may(c, a->topic, no) || (a->batch && !send_check_batch(bl->broker, a, no)))
        return false;
    const struct owner_query query = {
        .use = USE_SEND,
        .queue = a->queue,
        .random = a->queue.id < 0 ? broker_loop_random(bl) : 0,
        .is_half = a->sys_flag & MSG_FLAG_TRANSACTION_PREPARED,
        .stays_here = a->stays_here,
    };
    struct topic *t = broker_loop_topic(bl, a->topic);
    if (!send_check_broker(bl->broker, t, no) || !queue_owner(bl->broker, t, &query, &op->at, no) ||
        (t = send_check_topic(bl->broker, t, a, no)) == NULL || !disk_admits(bl->broker, t, a, no))
        return false;
    return __builtin_expect(op->at.is_mapped, 0) ? send_to_place(bl, c, a, t, op, no)
                                                 : send_to_queue(bl, c, a, t, a->queue.id, op, no);
}
