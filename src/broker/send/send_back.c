/*
 * Handles a message that a consumer could not process and sends back to the broker:
 *
 *   1. Read the message from the log, and compare its topic and id with those in the request. The caller has to be
 *      allowed to consume it.
 *   2. If the maximum number of retries is not reached, store it for %RETRY%GROUP, with its number of retries
 *      increased. The delay level grows with that number, so the message waits in the schedule topic first. The
 *      group's retry policy can have other delays: those without a level go to the timer.
 *   3. Otherwise store it in %DLQ%GROUP.
 *
 * If the message is no longer in the log, or cannot be stored, the request is refused. A group with retryQueueNums=0
 * wants no retries: the message is not stored, and the request succeeds once the discard journal has it.
 */
#include "broker/send/send_back.h"

#include "base/minmax.h"
#include "broker/access/named_record.h"
#include "broker/access/removed_shard.h"
#include "broker/broker_int.h"
#include "broker/counts/stats.h"
#include "broker/discard/discard.h"
#include "broker/group/consume_check.h"
#include "broker/group/retry_policy.h"
#include "broker/group/subscription_group.h"
#include "broker/ha/refused_topics.h"
#include "broker/ha/replicas.h"
#include "broker/loop/put.h"
#include "broker/pop/pop.h"
#include "broker/schedule/schedule.h"
#include "broker/send/batch_member.h"
#include "broker/send/send_int.h"
#include "broker/timer/timer.h"
#include "broker/topic/topic_manager.h"
#include "message/attempts.h"
#include "message/failure_reason.h"
#include "message/multi_dispatch.h"
#include "message/topic_names.h"
#include "model/delivery.h"
#include "os/clock.h"
#include "os/thread.h"

enum {
    VERSION_SENDS_MAX = 121 /* since version 3.4.9 clients send their maximum number of retries */,
    FIRST_LEVEL = 3
};

static const char *status_name(enum put_status status)
{
    static const char *const names[] = {
        [PUT_OK] = "PUT_OK",
        [PUT_FLUSH_DISK_TIMEOUT] = "FLUSH_DISK_TIMEOUT",
        [PUT_FLUSH_SLAVE_TIMEOUT] = "FLUSH_SLAVE_TIMEOUT",
        [PUT_SLAVE_NOT_AVAILABLE] = "SLAVE_NOT_AVAILABLE",
        [PUT_SERVICE_NOT_AVAILABLE] = "SERVICE_NOT_AVAILABLE",
        [PUT_CREATE_FILE_FAILED] = "CREATE_MAPPED_FILE_FAILED",
        [PUT_MESSAGE_ILLEGAL] = "MESSAGE_ILLEGAL",
        [PUT_PROPERTIES_SIZE_EXCEEDED] = "PROPERTIES_SIZE_EXCEEDED",
        [PUT_PAGE_CACHE_BUSY] = "OS_PAGE_CACHE_BUSY",
        [PUT_UNKNOWN_ERROR] = "UNKNOWN_ERROR",
    };
    return names[status];
}

/* Returns the topic, and creates it if it does not exist. Returns NULL if that failed. */
static struct topic *group_topic(struct broker *b, struct str name, int32_t queues, int sys_flag, struct refusal *no)
{
    struct err err = {0};
    struct topic *t = topic_ensure(b->topics, name, queues, PERM_READ | PERM_WRITE, sys_flag, &err);
    if (t == NULL)
        refuse(no, REFUSED_SYSTEM_ERROR, "topic[%.*s] not exist: %s", STR_ARG(name), err.text);
    return t;
}

static int max_attempts(const struct caller *c, const struct send_back_args *a, const struct group *g)
{
    return group_retries(g, c->version >= VERSION_SENDS_MAX ? a->max_reconsume_times : -1);
}

/* Builds the properties of the message for its next delivery. level: delay level; 0: no delay. */
static void next_properties(struct buf *out, const struct msg *m, int level)
{
    static const struct str replaced[] = {
        {MSG_PROP_WAIT, sizeof MSG_PROP_WAIT - 1},
        {MSG_PROP_DELAY, sizeof MSG_PROP_DELAY - 1},
        {MSG_PROP_ORIGIN_MESSAGE_ID, sizeof MSG_PROP_ORIGIN_MESSAGE_ID - 1},
        {MSG_PROP_ATTEMPTS, sizeof MSG_PROP_ATTEMPTS - 1},
        /* Without these two properties the retry is not delivered to the lite topic or light message queues of the
         * first message. */
        {MSG_PROP_MULTI_DISPATCH, sizeof MSG_PROP_MULTI_DISPATCH - 1},
        {MSG_PROP_MULTI_OFFSET, sizeof MSG_PROP_MULTI_OFFSET - 1},
    };
    char id[MSG_ID_MAX];
    struct str origin = msg_property(m->properties, STR_LIT(MSG_PROP_ORIGIN_MESSAGE_ID));
    if (str_blank(origin))
        origin = str_make(id, msg_id_format(id, &m->store_host, m->physical_offset));
    msg_properties_without(out, m->properties, replaced, sizeof replaced / sizeof replaced[0]);
    if (str_is_null(msg_property(m->properties, STR_LIT(MSG_PROP_RETRY_TOPIC))))
        msg_property_add(out, STR_LIT(MSG_PROP_RETRY_TOPIC), m->topic);
    msg_property_add(out, STR_LIT(MSG_PROP_WAIT), STR_LIT("false"));
    msg_property_add_i64(out, STR_LIT(MSG_PROP_DELAY), level);
    msg_property_add(out, STR_LIT(MSG_PROP_ORIGIN_MESSAGE_ID), origin);
}

/* An ordered pop does not store a message again after a failure, so its attempts and reason are still with the queue. */
static void add_failure(struct broker *b, const struct send_back_args *a, const struct msg *m, struct buf *properties)
{
    struct delivery_facts popped = {0};
    struct arena arena = {0};
    pop_ordered_state(b, m->topic, a->group, m->queue_id, m->queue_offset, &arena, &popped);
    const int64_t attempts = max_i64(popped.repeated, m->reconsume_times);
    if (a->delay_level == DELAY_LEVEL_UNTRIED && attempts > 0)
        msg_property_add_i64(properties, STR_LIT(MSG_PROP_ATTEMPTS), attempts);
    failure_reason_set(properties, a->reason.len ? a->reason : popped.failure);
    arena_free(&arena);
}

struct retry_delay {
    int level;
    int64_t ms; /* for the timer, if there is no level */
};

static struct retry_delay delay_of_policy(struct broker *b, const struct group *g, int32_t attempt)
{
    struct arena a = {0};
    int64_t ms = retry_policy_delay_ms(retry_policy_of(&a, group_config_of(b->groups, g->name, &a)), attempt), level_ms;
    int64_t most = b->store_conf->timerMaxDelaySec * INT64_C(1000);
    int level = schedule_level_for(b->schedule, ms, &level_ms);
    arena_free(&a);
    return level_ms == ms || b->timer == NULL ? (struct retry_delay){level}
                                              : (struct retry_delay){.ms = ms < most ? ms : most};
}

/* Stores the message again in t or, if it has a delay, in the schedule topic or the timer's first. */
static bool put_again(struct broker *b, const struct send_back_args *a, const struct msg *old, struct topic *t,
                      int32_t queue_id, struct retry_delay delay, struct refusal *no)
{
    struct buf props = {0}, delayed = {0};
    struct put_result r;
    struct msg m = *old;
    int used_level;
    const struct topic *named = put_origin(b, NULL, old->properties);
    const struct str origin = named ? named->name : old->topic;
    if (!refused_topics_admit_retry(b->refused, pop_normal_topic(origin, a->group), msg_record_size(old), no))
        return false;
    next_properties(&props, old, delay.level);
    add_failure(b, a, old, &props);
    m.properties = buf_str(&props);
    m.topic = t->name;
    m.queue_id = queue_id;
    m.store_host = b->store_host;
    m.reconsume_times = msg_retries_plus(old->reconsume_times, 1);
    m.prepared_transaction_offset = 0;
    struct topic *schedule = delay.ms
                                 ? timer_redirect_at(b, &m, &delayed, timer_slot(b->timer, clock_wall_ms() + delay.ms))
                                 : schedule_redirect(b, &m, &delayed, &used_level);
    enum put_status status =
        buf_ok(&props) && buf_ok(&delayed) ? broker_put_again(b, schedule ? schedule : t, &m, &r) : PUT_UNKNOWN_ERROR;
    buf_free(&props);
    buf_free(&delayed);
    if (status != PUT_OK)
        return refuse(no, REFUSED_SYSTEM_ERROR, "%s", status_name(status));
    if (t->dlq)
        put_count_dead_letter(b, t, origin);
    /* After a success the consumer moves its offset past the message, so the next master must have this copy. */
    if (!replicas_await(b->replicas, r.end_offset))
        return refuse(no, REFUSED_SYSTEM_ERROR, "%s", status_name(PUT_FLUSH_SLAVE_TIMEOUT));
    stats_add(stats_item_of(b->stats, STATS_SNDBCK_PUT_NUMS, origin, a->group), 1);
    return true;
}

static bool bury(struct broker *b, const struct send_back_args *a, const struct msg *m, struct refusal *no)
{
    char name[RETRY_TOPIC_SIZE];
    struct topic *dead = group_topic(b, dead_letter_topic_name(name, a->group), 1, 0, no);
    return dead && put_again(b, a, m, dead, 0, (struct retry_delay){0}, no);
}

static bool retry_or_bury(struct broker *b, const struct caller *c, const struct send_back_args *a,
                          const struct group *g, struct topic *retry, int32_t queues, const struct msg *m,
                          struct refusal *no)
{
    if (m->reconsume_times >= max_attempts(c, a, g) || a->delay_level < 0)
        return bury(b, a, m, no);
    int32_t there = atomic_load(&retry->write_queues) < queues ? atomic_load(&retry->write_queues) : queues;
    int32_t queue_id = there > 0 ? (int32_t)(clock_mono_ns() / 1000 % there) : 0;
    struct retry_delay delay = {a->delay_level ? a->delay_level : msg_retries_plus(m->reconsume_times, FIRST_LEVEL)};
    if (a->delay_level == 0 && atomic_load(&g->policy_for_pulls))
        delay = delay_of_policy(b, g, msg_retries_plus(m->reconsume_times, 1));
    return put_again(b, a, m, retry, queue_id, delay, no);
}

/* Returns whether the record at the offset in the request is the message that the consumer has sent back. With a
 * compaction topic it may not be: its consumers know offsets of the compaction log, and the commit log can have another
 * message there. */
static bool is_meant(const struct send_back_args *a, const struct msg *m)
{
    char id[MSG_ID_MAX];
    struct str retried = msg_property(m->properties, STR_LIT(MSG_PROP_RETRY_TOPIC));
    struct str unique = msg_property(m->properties, STR_LIT(MSG_PROP_UNIQ_KEY));
    /* Some clients send the topic's name without its namespace. */
    if (a->stored_in.len && !str_ends(m->topic, a->stored_in) && !str_ends(retried, a->stored_in))
        return false;
    return a->id.len == 0 || unique.len == 0 || str_eq(a->id, unique) || (m->sys_flag & MSG_FLAG_INNER_BATCH) ||
           str_eq(a->id, str_make(id, msg_id_format(id, &m->store_host, m->physical_offset)));
}

/* Checks that the caller could have got the message: from its topic, or from one of its light message queues. */
static bool may_have(struct broker *b, const struct caller *c, struct str group, const struct msg *m,
                     struct refusal *no)
{
    struct msg_multi multi;
    struct str queue;
    int64_t offset;
    if (msg_multi_begin(&multi, m->topic, m->properties))
        while (msg_multi_queue(&multi, &queue, &offset))
            if (caller_has(c, MAY_SUB, RESOURCE_TOPIC, queue))
                return true;
    return consume_may(b, c, MAY_SUB, m->topic, group, no);
}

static bool take_back(struct broker *b, const struct caller *c, const struct send_back_args *a, const struct group *g,
                      struct topic *retry, int32_t queues, struct refusal *no)
{
    struct buf record = {0};
    struct msg_view v;
    bool ok = false;
    if (named_record_read(b->store, c, a->physical_offset, &record, &v) != READ_FOUND || !is_meant(a, &v.m))
        refuse(no, REFUSED_SYSTEM_ERROR, "look message by offset failed, %lld", (long long)a->physical_offset);
    else if (may_have(b, c, a->group, &v.m, no) && batch_member_pick(b->store, a->id, &record, &v, no))
        ok = retry_or_bury(b, c, a, g, retry, queues, &v.m, no);
    buf_free(&record);
    return ok;
}

/* After a success the consumer moves its offset past the message, so the next master must have the record. */
static bool await_record(struct broker *b, const struct discard *d, struct refusal *no)
{
    int64_t until_ms = clock_mono_ms() + b->store_conf->slaveTimeout;
    while (!discard_pass(b, d)) {
        if (clock_mono_ms() >= until_ms)
            return refuse(no, REFUSED_SYSTEM_ERROR,
                          "the discard of a message of topic %.*s is not saved and replicated yet; try again",
                          STR_ARG(d->topic));
        thread_sleep_ms(1);
    }
    return true;
}

/* A group without retry queues drops the messages on which it fails. They must not count as consumed. */
static bool record_dropped(struct broker *b, const struct caller *c, const struct send_back_args *a, struct refusal *no)
{
    struct buf record = {0};
    struct msg_view v;
    bool found = named_record_read(b->store, c, a->physical_offset, &record, &v) == READ_FOUND && is_meant(a, &v.m);
    bool ok = !found || (may_have(b, c, a->group, &v.m, no) && batch_member_pick(b->store, a->id, &record, &v, no));
    if (found && ok)
        ok = await_record(b,
                          &(struct discard){.reason = DISCARD_SKIPPED,
                                            .topic = v.m.topic,
                                            .queue_id = v.m.queue_id,
                                            .from = v.m.queue_offset,
                                            .to = v.m.queue_offset + 1,
                                            .group = a->group,
                                            .detail = STR_LIT("consuming failed, and the group has retryQueueNums=0")},
                          no);
    buf_free(&record);
    return ok;
}

static bool has_replicas(struct broker *b, struct refusal *no)
{
    if (replicas_have(b->replicas) < 0)
        return refuse(no, REFUSED_SYSTEM_ERROR, "%s", status_name(PUT_SLAVE_NOT_AVAILABLE));
    return replicas_enough(b->replicas, no);
}

bool send_dead_letter(struct broker *b, struct str group, const struct msg *m, struct str reason, struct refusal *no)
{
    char name[RETRY_TOPIC_SIZE];
    const struct group *g = group_known(b->groups, group);
    int32_t queues = g ? atomic_load(&g->retry_queue_nums) : 0;
    /* A dead letter returns through the retry topic, which a group that only pops may not have yet. */
    if (queues > 0 && !group_topic(b, retry_topic_name(name, group, STR_NULL, POP_NORMAL), queues, 0, no))
        return false;
    return has_replicas(b, no) && bury(b, &(struct send_back_args){group, .reason = reason}, m, no);
}

bool send_back(struct broker *b, const struct caller *c, const struct send_back_args *a, struct refusal *no)
{
    if (!caller_may(c, MAY_SUB, RESOURCE_GROUP, a->group, no) || !removed_shard_check(b, no))
        return false;
    struct group *g = group_find(b->groups, a->group);
    if (g == NULL)
        return refuse(no, REFUSED_SUBSCRIPTION_GROUP_NOT_EXIST, "subscription group not exist, %.*s " FAQ,
                      STR_ARG(a->group));
    if (!send_check_broker(b, NULL, no))
        return false;
    if (!(b->conf->brokerPermission & PERM_WRITE))
        return refuse(no, REFUSED_NO_PERMISSION, "the broker[%s] sending message is forbidden (brokerPermission=%d)",
                      b->conf->brokerIP1, b->conf->brokerPermission);
    int32_t queues = atomic_load(&g->retry_queue_nums);
    if (queues <= 0)
        return record_dropped(b, c, a, no);
    char name[RETRY_TOPIC_SIZE];
    struct topic *t = group_topic(b, retry_topic_name(name, a->group, STR_NULL, POP_NORMAL), queues,
                                  a->unit_mode ? TOPIC_FLAG_UNIT_SUB : 0, no);
    if (t == NULL)
        return false;
    if (!(atomic_load(&t->perm) & PERM_WRITE))
        return refuse(no, REFUSED_NO_PERMISSION, "the topic[%s] sending message is forbidden", t->name.ptr);
    return has_replicas(b, no) && take_back(b, c, a, g, t, queues, no);
}
