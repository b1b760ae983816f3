/*
 * The progress of a group in a queue is its committed offset, less the number of messages that it has popped but not
 * acknowledged. If the group has no offset in the queue, its progress is 0.
 *
 * The time of the last consumed message is its store time. If the message does not exist any more, the time is 0, or -1
 * in time spans.
 */
#include "broker/admin/consume_progress.h"

#include "broker/admin/topic_admin.h"
#include "broker/broker_int.h"
#include "broker/client/consumer_manager.h"
#include "broker/counts/stats.h"
#include "broker/filter/subscription.h"
#include "broker/group/subscription_group.h"
#include "broker/offset/consumer_offset.h"
#include "broker/offset/queue_offset.h"
#include "broker/pop/pop.h"
#include "broker/topic/topic_manager.h"
#include "model/mirrored.h"
#include "os/clock.h"

static bool no_memory(struct str group, struct refusal *no)
{
    return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the progress of group %.*s", STR_ARG(group));
}

bool group_consumes(struct broker *b, struct str group, struct str topic)
{
    bool live;
    struct subscription *s = consumer_subscription(b->consumers, group, topic, &live);
    subscription_release(s);
    return s != NULL || !live || !consumer_has_subscriptions(b->consumers, group);
}

/* ---- offsets ---- */

static struct queue_progress queue_progress(struct broker *b, struct str group, struct message_queue queue)
{
    int64_t consumed = offset_query(b->offsets, group, queue.topic, queue.id);
    int64_t pulled = offset_query_pull(b->offsets, group, queue.topic, queue.id);
    int64_t expired = consumed < 0 ? 0 : queue_min_offset(b, queue.topic, queue.id) - consumed;
    bool of_static = consumed < 0 && topic_mapping_of(b->topics, queue.topic);
    if (consumed < 0)
        consumed = 0;
    if (pulled < consumed)
        pulled = consumed;
    /* A pop moves the group's offset before its messages are acknowledged. */
    int64_t popped = pop_inflight(b, queue.topic, group, queue.id);
    consumed = popped < consumed ? consumed - popped : 0;
    int64_t ms = consumed > 0 ? queue_message_time(b, queue.topic, queue.id, consumed - 1) : 0;
    int64_t next_ms = queue_message_time_near(b, queue.topic, queue.id, consumed + (expired > 0 ? expired : 0));
    return (struct queue_progress){
        .queue = queue,
        .broker_offset = queue_max_offset(b, queue.topic, queue.id),
        .consumer_offset = consumed,
        .pull_offset = pulled,
        .expired = expired > 0 ? expired : 0,
        .consumed_ms = ms > 0 ? ms : 0,
        .waits_ms = next_ms > 0 ? clock_wall_ms() - next_ms : 0,
        .of_static = of_static,
    };
}

static double group_tps(struct broker *b, struct arena *a, struct str group, struct str topic)
{
    const char *key = arena_printf(a, "%.*s@%.*s", STR_ARG(topic), STR_ARG(group));
    return key ? stats_tps(b->stats, STATS_GROUP_GET_NUMS, str_from(key)) : 0;
}

/* Measures the progress in one topic. Returns false if out of memory. */
static bool topic_progress(struct broker *b, struct str group, struct str topic, int queues, struct arena *a,
                           struct topic_progress *out)
{
    *out = (struct topic_progress){.topic = topic, .tps = group_tps(b, a, group, topic)};
    out->queues = arena_alloc(a, ((size_t)queues + 1) * sizeof *out->queues);
    for (int i = 0; out->queues && i < queues; i++)
        out->queues[out->queue_count++] =
            queue_progress(b, group, (struct message_queue){topic, str_from(b->conf->brokerName), i});
    return out->queues != NULL;
}

bool consume_progress(struct broker *b, const struct caller *c, const struct progress_args *args, struct arena *a,
                      struct group_progress *out, struct refusal *no)
{
    struct str *known = NULL;
    const struct str *topics = args->topics;
    size_t n = args->topic_count;
    *out = (struct group_progress){.group = args->group};
    for (size_t i = 0; topics && i < n; i++)
        if (!caller_may(c, MAY_GET, RESOURCE_TOPIC, topics[i], no))
            return false;
    if (!caller_may(c, MAY_GET, RESOURCE_GROUP, args->group, no))
        return false;
    if (topics == NULL) {
        offset_topics_of(b->offsets, args->group, a, &known, &n);
        topics = known;
    }
    out->topics = arena_alloc(a, (n + 1) * sizeof *out->topics);
    if (out->topics == NULL)
        return no_memory(args->group, no);
    for (size_t i = 0; i < n; i++) {
        if (!args->even_unsubscribed && !group_consumes(b, args->group, topics[i]))
            continue;
        const struct topic *t = topic_find(b->topics, topics[i]);
        /* Tools add up the brokers of the group's retry topic, which is in both regions: only the home counts. */
        if (args->topics == NULL && t && atomic_load(&t->mirror_role) == MIRROR_STANDBY)
            continue;
        if (!topic_progress(b, args->group, topics[i], t ? t->read_queues : 0, a, &out->topics[out->topic_count++]))
            return no_memory(args->group, no);
    }
    return true;
}

/* ---- all groups ---- */

/* Measures the progress in all topics of the group. Returns false if out of memory. */
static bool all_topics(struct broker *b, struct str group, bool only_ordered, struct arena *a,
                       struct group_progress *out)
{
    struct str *topics;
    size_t n;
    offset_topics_of(b->offsets, group, a, &topics, &n);
    *out = (struct group_progress){.group = group, .topics = arena_alloc(a, (n + 1) * sizeof *out->topics)};
    for (size_t i = 0; out->topics && i < n; i++) {
        const struct topic *t = topic_find(b->topics, topics[i]);
        if (t == NULL || (only_ordered && !t->order) || !group_consumes(b, group, topics[i]))
            continue;
        if (!topic_progress(b, group, topics[i], t->write_queues, a, &out->topics[out->topic_count++]))
            return false;
    }
    return out->topics != NULL;
}

bool consume_progress_all(struct broker *b, const struct caller *c, bool only_ordered_topics, struct arena *a,
                          struct group_progress **out, size_t *n, struct refusal *no)
{
    struct str *groups;
    if (!caller_may(c, MAY_GET, RESOURCE_CLUSTER, STR_NULL, no))
        return false;
    group_names(b->groups, a, &groups, n);
    *out = arena_alloc(a, (*n + 1) * sizeof **out);
    if (*out == NULL)
        return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the progress of %zu groups", *n);
    for (size_t i = 0; i < *n; i++)
        if (!all_topics(b, groups[i], only_ordered_topics, a, &(*out)[i]))
            return no_memory(groups[i], no);
    return true;
}

bool new_dead_letters(struct broker *b, struct arena *a, struct stats_count **out, size_t *n)
{
    *out = stats_hour_counts(b->stats, STATS_DLQ_PUT_NUMS, a, n);
    return *out != NULL;
}

/* ---- points in time ---- */

static struct queue_time_span time_span(struct broker *b, struct str group, struct message_queue queue)
{
    int64_t first = queue_min_offset(b, queue.topic, queue.id), end = queue_max_offset(b, queue.topic, queue.id);
    int64_t consumed = offset_query(b->offsets, group, queue.topic, queue.id);
    struct queue_time_span span = {
        .queue = queue,
        .first_ms = queue_message_time(b, queue.topic, queue.id, first),
        .last_ms = queue_message_time(b, queue.topic, queue.id, end - 1),
    };
    span.consumed_ms = consumed > 0 ? queue_message_time(b, queue.topic, queue.id, consumed - 1) : span.first_ms;
    if (consumed < end) {
        int64_t next_ms = queue_message_time(b, queue.topic, queue.id, consumed < 0 ? first : consumed);
        span.delay_ms = next_ms > 0 ? clock_wall_ms() - next_ms : 0;
    }
    return span;
}

bool consume_time_spans(struct broker *b, const struct caller *c, struct str group, struct str topic, struct arena *a,
                        struct queue_time_span **out, size_t *n, struct refusal *no)
{
    if (!caller_may(c, MAY_GET, RESOURCE_TOPIC, topic, no) || !caller_may(c, MAY_GET, RESOURCE_GROUP, group, no))
        return false;
    const struct topic *t = topic_require(b, topic, no);
    if (t == NULL)
        return false;
    *n = (size_t)t->write_queues;
    *out = arena_alloc(a, (*n + 1) * sizeof **out);
    if (*out == NULL)
        return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for %zu queues", *n);
    for (size_t i = 0; i < *n; i++)
        (*out)[i] = time_span(b, group, (struct message_queue){topic, str_from(b->conf->brokerName), (int32_t)i});
    return true;
}
