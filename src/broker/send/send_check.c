/* Checks messages that producers send, in the same order as the Java broker. */
#include "broker/send/send_int.h"

#include "base/utf8.h"
#include "broker/access/removed_shard.h"
#include "broker/client/lock_manager.h"
#include "broker/group/subscription_group.h"
#include "message/multi_dispatch.h"
#include "message/topic_names.h"
#include "os/clock.h"

enum { CLIENT_SENDS_MAX_RECONSUME = 121 };

#define NEVER_MS INT64_C(250000000000000) /* commands close a broker with a time in the year 9999 */

static bool refuse_closed(const struct broker *b, struct refusal *no)
{
    const int64_t until_ms = b->conf->startAcceptSendRequestTimeStamp;
    if (until_ms < NEVER_MS)
        return refuse(no, REFUSED_SYSTEM_ERROR, "broker unable to service, until %lld", (long long)until_ms);
    return refuse(no, REFUSED_SYSTEM_ERROR,
                  "broker unable to service: %s is closed, as it is leaving the cluster, so send to another broker",
                  b->conf->brokerName);
}

bool send_check_broker(const struct broker *b, const struct topic *t, struct refusal *no)
{
    if (__builtin_expect(atomic_load_explicit(&b->is_removed, memory_order_relaxed), 0))
        return removed_shard_check(b, no);
    if (b->conf->startAcceptSendRequestTimeStamp > 0 && clock_wall_ms() < b->conf->startAcceptSendRequestTimeStamp)
        return refuse_closed(b, no);
    if (t && !(b->conf->brokerPermission & PERM_WRITE) && atomic_load(&t->order))
        return refuse(no, REFUSED_NO_PERMISSION, "the broker[%s] sending message is forbidden (brokerPermission=%d)",
                      b->address, b->conf->brokerPermission);
    return true;
}

/* A dead letter is resent to %RETRY%GROUP+TOPIC, which need not exist yet. */
static bool is_retry_of_pops(struct broker *b, struct str name)
{
    struct str group, popped;
    return b->conf->enableRetryTopicV2 && retry_topic_split_v2(name, &group, &popped) &&
           !name_illegal(group, GROUP_NAME_MAX) && name.len <= topic_name_max(name) && topic_find(b->topics, popped);
}

struct topic *send_check_topic(struct broker *b, struct topic *t, const struct send_args *a, struct refusal *no)
{
    if (t && !t->system)
        return t;
    const char *why = name_illegal(a->topic, topic_name_max(a->topic));
    if (why && !is_retry_of_pops(b, a->topic)) {
        refuse(no, REFUSED_INVALID_PARAMETER, "The specified topic %s [%.*s]", why, STR_ARG(a->topic));
        return NULL;
    }
    if (topic_send_forbidden(a->topic)) {
        refuse(no, REFUSED_NO_PERMISSION, "Sending message to topic[%.*s] is forbidden.", STR_ARG(a->topic));
        return NULL;
    }
    if (t)
        return t;
    bool full = topics_full(b->topics);
    if (topic_is_retry(a->topic))
        t = full ? NULL : topic_ensure(b->topics, a->topic, 1, PERM_READ | PERM_WRITE, 0, NULL);
    else
        t = topic_auto_create(b->topics, a->topic, a->default_topic, a->default_topic_queue_nums, a->unit_mode,
                              b->conf->defaultTopicQueueNums);
    if (t == NULL && full && b->conf->autoCreateTopicEnable)
        refuse(
            no, REFUSED_TOPIC_NOT_EXIST,
            "topic[%.*s] not exist, and sends cannot create it: the broker has reached autoCreateMax=%d. An administrator can create it",
            STR_ARG(a->topic), b->conf->autoCreateMax);
    else if (t == NULL)
        refuse(no, REFUSED_TOPIC_NOT_EXIST, "topic[%.*s] not exist, apply first please!" FAQ, STR_ARG(a->topic));
    return t;
}

bool send_check_queue(const struct topic *t, const struct caller *c, uint32_t random, int32_t *queue_id,
                      struct refusal *no)
{
    int read = atomic_load_explicit(&t->read_queues, memory_order_relaxed);
    int write = atomic_load_explicit(&t->write_queues, memory_order_relaxed);
    if (*queue_id >= (read > write ? read : write)) {
        char peer[64];
        net_address_format(c->peer, peer);
        return refuse(no, REFUSED_INVALID_PARAMETER,
                      "request queueId[%d] is illegal, the topic %.*s has %d read and %d write queues. Producer: %s",
                      *queue_id, STR_ARG(t->name), read, write, peer);
    }
    if (*queue_id < 0)
        *queue_id = write > 0 ? (int32_t)(random % (uint32_t)write) : 0;
    return true;
}

bool send_check_key(const struct topic *t, const struct send_seen *s, struct refusal *no)
{
    return !atomic_load_explicit(&t->compacted, memory_order_relaxed) || !str_blank(s->keys) ||
           refuse(no, REFUSED_MESSAGE_ILLEGAL, "Required message key is missing");
}

void send_by_priority(const struct topic *t, struct send_seen *s, int32_t *queue_id)
{
    int32_t priority, last = atomic_load_explicit(&t->write_queues, memory_order_relaxed) - 1;
    if (!str_to_i32(s->priority, &priority) || priority < 0)
        return;
    if (s->transaction || s->delay.len || s->timer || s->sharding) {
        s->priority = STR_NULL;
        s->drop = true;
    } else {
        *queue_id = priority < last ? priority : last > 0 ? last : 0;
    }
}

bool send_may(const struct caller *c, struct str topic, struct refusal *no)
{
    /* The records of these topics are orders to the broker: to deliver a message to any topic, to acknowledge those of
     * any group. Only other brokers have a reason to send them. */
    bool orders = topic.len && topic.ptr[0] == 'r' &&
                  (str_starts(topic, STR_LIT(REVIVE_LOG_PREFIX)) || str_eqz(topic, TIMER_TOPIC));
    return caller_may(c, MAY_PUB, RESOURCE_TOPIC, topic, no) &&
           (!orders || caller_may(c, MAY_UPDATE, RESOURCE_CLUSTER, STR_NULL, no));
}

/* No consumer could ask for such a queue. */
static bool check_queue_name(struct str name, struct refusal *no)
{
    return is_utf8(name) ||
           refuse(no, REFUSED_MESSAGE_ILLEGAL, "the name of a lite topic or light message queue is not UTF-8");
}

/* The store would leave the message out of those queues. */
static bool check_no_stream(const struct topic *t, struct refusal *no)
{
    return t == NULL || !t->stream ||
           refuse(no, REFUSED_MESSAGE_ILLEGAL,
                  "%.*s is a stream topic, which has no lite topics or light message queues; use an ordinary topic",
                  STR_ARG(t->name));
}

bool send_may_dispatch(const struct broker *b, const struct caller *c, struct str topic, struct str properties,
                       struct refusal *no)
{
    struct str name;
    bool bad;
    if (!b->store_conf->enableLmq || !b->store_conf->enableMultiDispatch)
        return true;
    if (msg_multi_names(topic, properties).len && !check_no_stream(topic_find(b->topics, topic), no))
        return false;
    for (struct str names = msg_multi_names(topic, properties); msg_multi_next(&names, &name, &bad);)
        if (!bad && !(check_queue_name(name, no) && caller_may(c, MAY_PUB, RESOURCE_TOPIC, name, no)))
            return false;
    return true;
}

bool send_check_lite_topic(const struct topic *t, const struct send_seen *s, struct refusal *no)
{
    if (!check_no_stream(t, no) || !check_queue_name(s->lite_topic, no))
        return false;
    return msg_lite_legal(t->name, s->lite_topic) ||
           refuse(no, REFUSED_MESSAGE_ILLEGAL, MSG_LITE_ILLEGAL, STR_ARG(s->lite_topic), STR_ARG(t->name));
}

/* Checks the maximum number of light message queues. They are counted only if the message would create a new one, and the
 * store has that many queues of any kind. */
bool send_check_lmq_quota(struct broker *b, struct str topic, struct str properties, struct refusal *no)
{
    struct str names = msg_multi_names(topic, properties), name;
    int64_t count = -1, added = 0, max = b->store_conf->maxLmqConsumeQueueNum;
    bool bad;
    if (!b->store_conf->enableLmq || !b->store_conf->enableMultiDispatch)
        return true;
    while (msg_multi_next(&names, &name, &bad)) {
        const struct cq *q = bad ? NULL : store_queue(b->store, name, MSG_LMQ_QUEUE_ID, false);
        if (bad || (q && cq_max(q) > 0) || (int64_t)store_queue_count(b->store) + ++added <= max)
            continue;
        if (count < 0)
            count = topic_count_lmq(b->topics);
        if (count + added > max)
            return refuse(no, REFUSED_LMQ_QUOTA_EXCEEDED,
                          "[LMQ_CONSUME_QUEUE_NUM_EXCEEDED]lmq consume queue num exceeded.");
    }
    return true;
}

/* Refuses a message whose delay level is not a number. Java's broker fails on it. In a dead-letter topic the level is
 * ignored. */
bool send_check_delay_level(const struct topic *t, const struct send_seen *s, struct refusal *no)
{
    int32_t level;
    return s->delay.len == 0 || t->dlq || str_to_i32(s->delay, &level) ||
           refuse(no, REFUSED_SYSTEM_ERROR, "the delay level '%.*s' of the message to topic %s is not a number",
                  STR_ARG(s->delay), t->name.ptr);
}

/* Returns the group for a retry topic. Groups that pop have a retry topic for each topic, named GROUP+TOPIC or
 * GROUP_TOPIC. */
static struct group *group_to_retry(struct broker *b, struct str name)
{
    const char *plus = memchr(name.ptr, '+', name.len);
    struct group *g = plus ? NULL : group_known(b->groups, name);
    if (plus)
        return group_find(b->groups, str_make(name.ptr, (size_t)(plus - name.ptr)));
    for (size_t i = name.len; g == NULL && i > 0; i--)
        if (name.ptr[i - 1] == '_')
            g = group_known(b->groups, str_make(name.ptr, i - 1));
    return g ? g : group_find(b->groups, name);
}

bool send_check_retry(struct broker *b, const struct caller *c, const struct send_args *a, struct topic **t,
                      int32_t *queue_id, struct refusal *no)
{
    struct str group = str_skip(a->topic, sizeof RETRY_PREFIX - 1);
    struct group *g = group_to_retry(b, group);
    if (g == NULL)
        return refuse(no, REFUSED_SUBSCRIPTION_GROUP_NOT_EXIST, "subscription group not exist, %.*s " FAQ,
                      STR_ARG(group));
    int max = group_retries(g, c->version >= CLIENT_SENDS_MAX_RECONSUME ? a->max_reconsume_times : -1);
    /* A group that holds queue locks consumes in order. A retry would break the order, so the message becomes a dead
     * letter at once, unless it has not failed: an operator sends it. */
    if (a->is_resent || (a->reconsume_times <= max && !lock_any_held(b->locks, group)))
        return true;
    char name[RETRY_TOPIC_SIZE];
    *t = topic_ensure(b->topics, dead_letter_topic_name(name, group), 1, PERM_READ | PERM_WRITE, 0, NULL);
    *queue_id = 0;
    return *t || refuse(no, REFUSED_SYSTEM_ERROR, "cannot create the dead-letter topic of group %.*s", STR_ARG(group));
}
