/* Metrics of consumer lag. */
#include "base/minmax.h"
#include "broker/admin/unread_queues.h"
#include "broker/metrics/lags.h"
#include "broker/metrics/metrics_int.h"
#include "broker/topic/topic_manager.h"

/* Writes how many messages a group will never get, and why. Groups that get all are left out. */
static void put_missed(const struct metrics *m, const struct lag *all, size_t n)
{
    metric_begin(m, "crocket_consumer_missed_messages", METRIC_GAUGE,
                 "Messages that the group will not get: expired, or (skipped) new ones before its offset");
    for (size_t i = 0; i < n; i++) {
        if (all[i].expired)
            metric_put(m, all[i].expired, {"consumer_group", all[i].group}, {"reason", STR_LIT("expired")},
                       {"topic", all[i].topic});
        if (all[i].total.ahead)
            metric_put(m, all[i].total.ahead, {"consumer_group", all[i].group}, {"reason", STR_LIT("skipped")},
                       {"topic", all[i].topic});
    }
}

/* Writes the lite topics that have waited longest, which are also part of the values of their parent topic. */
static void put_late(const struct metrics *m, const struct lag_report *r, bool age)
{
    if (age)
        metric_begin(m, "crocket_lite_lag_latency_milliseconds", METRIC_GAUGE, "Age of the oldest of them");
    else
        metric_begin(m, "crocket_lite_lag_messages", METRIC_GAUGE,
                     "Messages not consumed yet, of the lite topics that have waited longest (liteLagLatencyTopK)");
    for (size_t i = 0; i < r->n; i++)
        for (size_t k = 0; k < r->all[i].late_count; k++) {
            const struct late_lite_topic *l = &r->all[i].late[k];
            metric_put(m, age ? l->behind_ms : l->behind, {"consumer_group", r->all[i].group}, {"lite_topic", l->name},
                       {"topic", r->all[i].topic});
        }
}

/* Writes the topics whose consumers do not read all queues with messages. */
static void put_unread(struct metrics *m)
{
    struct unread_queues *all;
    size_t n;
    metric_begin(m, "crocket_unread_queue_messages", METRIC_GAUGE,
                 "Unread messages in queues that consumers do not read (readQueueNums)");
    if (unread_queues(m->b, &m->arena, &all, &n))
        for (size_t i = 0; i < n; i++)
            metric_put(m, all[i].messages, {"topic", all[i].topic});
}

static void put_lags(const struct metrics *m, const struct lag_report *r, size_t at)
{
    for (size_t i = 0; i < r->n; i++) {
        const struct lag *l = &r->all[i];
        int64_t value;
        memcpy(&value, (const char *)l + at, sizeof value);
        metric_put(m, value, {"consumer_group", l->group}, {"is_retry", metric_truth(topic_is_retry(l->topic))},
                   {"is_system", metric_truth(topic_is_system(m->b->topics, l->topic))}, {"topic", l->topic});
    }
}

static void count_messages(void *sum, struct cq *q)
{
    *(int64_t *)sum += max_i64(cq_max(q) - max_i64(cq_min(q), cq_floor(q)), 0);
}

/* No broker knows which topic a group will read, or whether it has run elsewhere. So for a group that has never run, a query
 * takes this value of its topic. */
static void put_first_lags(struct metrics *m)
{
    struct str *names;
    size_t n;
    topic_names(m->b->topics, &m->arena, &names, &n);
    metric_begin(m, "crocket_new_group_lag", METRIC_GAUGE,
                 "Messages of the topic, which a group that has never run gets at most; only masters report them");
    for (size_t i = 0; i < n; i++) {
        int64_t messages = 0;
        if (topic_is_derived(names[i]) || topic_is_system(m->b->topics, names[i]))
            continue;
        store_each_queue_of(m->b->store, names[i], count_messages, &messages);
        metric_put(m, messages, {"topic", names[i]});
    }
}

void metrics_group_lag(struct metrics *m)
{
    const struct lag_report *r = broker_is_master(m->b) ? lags_take(m->b, true, m->since_ns, NULL) : NULL;
    if (r == NULL)
        return;
    metric_begin(m, "crocket_group_lag", METRIC_GAUGE,
                 "Messages that the group has not consumed yet; only masters report them");
    for (const struct lag *l = r->all; r->n && l < r->all + r->n; l++)
        if (!topic_is_system(m->b->topics, l->topic))
            metric_put(m, l->wanted.messages, {"consumer_group", l->group}, {"topic", l->topic});
    lags_release(r);
    put_first_lags(m);
}

void metrics_lag(struct metrics *m)
{
    static const struct {
        const char *name, *help;
        size_t at;
    } families[METRICS_LAG_PARTS - 1] = {
        {"rocketmq_consumer_lag_messages", "Messages that the group has not consumed yet",
         offsetof(struct lag, wanted.messages)},
        {"rocketmq_consumer_lag_latency_milliseconds", "Age of the oldest of them", offsetof(struct lag, behind_ms)},
        {"rocketmq_consumer_inflight_messages", "Messages delivered to consumers and not acknowledged yet",
         offsetof(struct lag, wanted.in_flight)},
        {"rocketmq_consumer_ready_messages", "Messages not delivered to any consumer yet",
         offsetof(struct lag, wanted.ready)},
        {"rocketmq_consumer_queueing_latency_milliseconds", "Age of the oldest of them",
         offsetof(struct lag, ready_ms)},
    };
    const struct lag_report *r = lags_take(m->b, true, m->since_ns, NULL);
    if (r == NULL)
        return;
    if (m->which < METRICS_LAG_PARTS - 1) {
        metric_begin(m, families[m->which].name, METRIC_GAUGE, families[m->which].help);
        put_lags(m, r, families[m->which].at);
    } else {
        put_late(m, r, false);
        put_late(m, r, true);
        put_missed(m, r->all, r->n);
        put_unread(m);
    }
    lags_release(r);
}
