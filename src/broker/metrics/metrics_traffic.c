/* Metrics of messages stored and delivered. */
#include "broker/admin/topic_size.h"
#include "broker/counts/stats.h"
#include "broker/metrics/metrics_int.h"
#include "broker/topic/topic_manager.h"
#include "broker/transaction/transaction.h"
#include "message/multi_dispatch.h"

/* Messages stored in one topic. The data is collected once for all metrics, since there may be ten thousand topics. */
struct incoming {
    struct topic *topic; /* NULL: the topic has been deleted */
    struct metric_label labels[3];
    int64_t messages, bytes;
};

/* Returns the message type of a topic. A system topic in which messages wait, such as half messages, has the type of
 * those messages. */
static const char *type_of(struct str name, const struct topic *t)
{
    if (str_eqz(name, TRANSACTION_HALF_TOPIC))
        return "transaction";
    if (str_eqz(name, SCHEDULE_TOPIC) || str_eqz(name, TIMER_TOPIC))
        return "delay";
    return t && atomic_load(&t->messages) == TOPIC_FIFO ? "fifo" : "normal";
}

static struct incoming *all_incoming(struct metrics *m, size_t *n)
{
    const struct stats_count *messages = stats_counts(m->b->stats, STATS_TOPIC_PUT_NUMS, &m->arena, n);
    struct incoming *all = arena_alloc(&m->arena, (*n + 1) * sizeof *all);
    if (messages == NULL || all == NULL)
        *n = 0;
    for (size_t i = 0; i < *n; i++) {
        struct str name = messages[i].key;
        struct topic *t = topic_find(m->b->topics, name);
        all[i] = (struct incoming){
            .topic = t,
            .labels = {{"is_system", metric_truth(topic_is_system(m->b->topics, name))},
                       {"message_type", str_from(type_of(name, t))},
                       {"topic", name}},
            .messages = messages[i].value,
            .bytes = atomic_load(&stats_item(m->b->stats, STATS_TOPIC_PUT_SIZE, name)->value),
        };
    }
    return all;
}

static void put_sizes(const struct metrics *m, const struct incoming *in)
{
    struct metric_buckets b = {.limits_n = TOPIC_SIZES - 1, .sum = (double)in->bytes};
    if (in->topic == NULL || !topic_count_sizes(in->topic, b.counts))
        return;
    for (int i = 0; i < TOPIC_SIZES; i++) {
        b.count += b.counts[i];
        if (i < TOPIC_SIZES - 1)
            b.limits[i] = (double)topic_size_limits[i];
    }
    m->to->histogram(m->to->arg, in->labels, 3, &b);
}

void metrics_stored(struct metrics *m)
{
    struct str *names;
    size_t n;
    const struct topic_size *sizes = topic_sizes(m->b, &m->arena, &names, &n);
    if (sizes == NULL)
        return;
    metric_begin(m, "crocket_topic_stored_bytes", METRIC_GAUGE, "Estimated size of a topic's messages");
    for (size_t i = 0; i < n; i++)
        if (sizes[i].bytes > 0)
            metric_put(m, sizes[i].bytes, {"topic", names[i]});
    metric_begin(m, "crocket_topic_last_hour_bytes", METRIC_GAUGE, "The part that was stored in the last hour");
    for (size_t i = 0; i < n; i++)
        if (sizes[i].bytes > 0)
            metric_put(m, sizes[i].last_hour, {"topic", names[i]});
}

void metrics_incoming(struct metrics *m)
{
    size_t n;
    const struct incoming *all = all_incoming(m, &n);
    metric_begin(m, "rocketmq_messages_in_total", METRIC_COUNTER, "Messages stored since the start");
    for (size_t i = 0; i < n; i++)
        m->to->value(m->to->arg, all[i].labels, 3, (double)all[i].messages);
    metric_begin(m, "rocketmq_throughput_in_total", METRIC_COUNTER, "Bytes of these messages as stored");
    for (size_t i = 0; i < n; i++)
        m->to->value(m->to->arg, all[i].labels, 3, (double)all[i].bytes);
}

void metrics_sizes(struct metrics *m)
{
    size_t n;
    const struct incoming *all = all_incoming(m, &n);
    metric_begin(m, "rocketmq_message_size", METRIC_HISTOGRAM, "Bytes of messages as stored");
    for (size_t i = 0; i < n; i++)
        put_sizes(m, &all[i]);
}

/* Writes a statistic by topic and group; its keys are TOPIC@GROUP. */
static void by_group(struct metrics *m, enum stats_name name)
{
    size_t n;
    const struct stats_count *all = stats_counts(m->b->stats, name, &m->arena, &n);
    for (size_t i = 0; all && i < n; i++) {
        struct str group = all[i].key, topic;
        if (msg_split_topic_group(group, &topic, &group))
            metric_put(m, all[i].value, {"consumer_group", group},
                       {"is_system", metric_truth(topic_is_system(m->b->topics, topic))}, {"topic", topic});
    }
}

void metrics_outgoing(struct metrics *m)
{
    metric_begin(m, "rocketmq_messages_out_total", METRIC_COUNTER, "Messages delivered to consumers since the start");
    by_group(m, STATS_GROUP_GET_NUMS);
    metric_begin(m, "rocketmq_throughput_out_total", METRIC_COUNTER, "Bytes of these messages as stored");
    by_group(m, STATS_GROUP_GET_SIZE);
    metric_begin(m, "rocketmq_send_to_dlq_messages_total", METRIC_COUNTER,
                 "Messages that became dead letters since the start");
    by_group(m, STATS_DLQ_PUT_NUMS);
}
