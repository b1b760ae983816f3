#include "broker/metrics/metrics_int.h"

#include "broker/counts/health.h"
#include "broker/group/subscription_group.h"
#include "broker/topic/topic_manager.h"

void metric_buckets_of(const struct spread *s, double unit, struct metric_buckets *out)
{
    *out = (struct metric_buckets){.limits_n = s->limits->n, .sum = (double)atomic_load(&s->sum) / unit};
    for (int i = 0; i <= s->limits->n; i++) {
        out->count += out->counts[i] = atomic_load_explicit(&s->counts[i], memory_order_relaxed);
        if (i < s->limits->n)
            out->limits[i] = (double)s->limits->at[i] / unit;
    }
}

static void describe(struct metrics *m)
{
    struct str *names;
    size_t topics, groups;
    topic_names(m->b->topics, &m->arena, &names, &topics);
    group_names(m->b->groups, &m->arena, &names, &groups);
    metric_one(m, "rocketmq_broker_permission", "What clients may do here: 4 read, 2 write",
               atomic_load(&m->b->conf->brokerPermission));
    metric_one(m, "rocketmq_topic_number", "Topics of this broker, including system topics", (double)topics);
    metric_one(m, "rocketmq_consumer_group_number", "Consumer groups of this broker, including system groups",
               (double)groups);
    if (m->b->store_conf->enableLmq)
        metric_one(m, "rocketmq_lmq_number", "Light message queues of this broker, including those of lite topics",
                   (double)topic_count_lmq(m->b->topics));
}

/* Writes the metrics of thread pool queues as zeros, since this broker has no such queues. */
static void watermarks(struct metrics *m)
{
    static const char *const processors[] = {
        "send",        "async_put",        "pull",           "ack",   "query_message", "heartbeat", "lite_pull",
        "transaction", "consumer_manager", "client_manager", "admin", "reply"};
    metric_begin(m, "rocketmq_processor_watermark", METRIC_GAUGE, "Always 0: requests do not queue for a thread");
    for (size_t i = 0; i < sizeof processors / sizeof processors[0]; i++)
        metric_put(m, 0, {"processor", str_from(processors[i])});
}

void metrics_of_subject(struct broker *b, const struct metrics_subject *subject, const struct metrics_reading *r,
                        const struct metric_sink *to)
{
    struct metrics m = {.b = b, .to = to, .which = subject->which, .since_ns = r->since_ns};
    /* Lags need the store times of messages. */
    if (!subject->of_group || ((!r->once || broker_is_master(b)) && !broker_disk_hangs(b)))
        subject->write(&m);
    arena_free(&m.arena);
}

void broker_metrics(struct broker *b, size_t part, const struct metrics_reading *r, const struct metric_sink *to)
{
    static const struct metrics_subject subjects[BROKER_METRICS] = {
        {describe},
        {watermarks},
        {metrics_incoming},
        {metrics_sizes},
        {metrics_outgoing},
        {metrics_store},
        {metrics_tier},
        {metrics_mirror},
        {metrics_discards},
        {metrics_counted},
        {metrics_troubles},
        {metrics_loops},
        {metrics_clients, .of_group = true},
        {metrics_lag, 0, .of_group = true},
        {metrics_lag, 1, .of_group = true},
        {metrics_lag, 2, .of_group = true},
        {metrics_lag, 3, .of_group = true},
        {metrics_lag, 4, .of_group = true},
        {metrics_lag, 5, .of_group = true},
        {metrics_group_lag, .of_group = true},
        {metrics_stored, .of_group = true},
        {metrics_overdue, .of_group = true},
        {metrics_pending, .of_group = true},
    };
    metrics_of_subject(b, &subjects[part], r, to);
}
