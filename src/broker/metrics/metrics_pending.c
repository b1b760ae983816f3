/* Metrics of messages that wait for a delay, a delivery time, the decision of a transaction, or an acknowledgement. */

#include "broker/counts/stats.h"
#include "broker/metrics/metrics_int.h"
#include "broker/offset/consumer_offset.h"
#include "broker/offset/queue_offset.h"
#include "broker/pop/pop_int.h"
#include "broker/pop/pop_revive.h"
#include "broker/schedule/schedule.h"
#include "broker/timer/timer.h"
#include "broker/topic/topic_manager.h"
#include "broker/transaction/transaction.h"
#include "message/multi_dispatch.h"
#include "os/clock.h"

#include <stdio.h>

static int64_t age_of(struct broker *b, struct str topic, int32_t queue_id, int64_t offset)
{
    int64_t stored = queue_message_time_near(b, topic, queue_id, offset), now = clock_wall_ms();
    return stored > 0 && stored < now ? now - stored : 0;
}

/* ---- messages with a delivery time ---- */

static void put_timed(void *metrics, struct str topic, int64_t count)
{
    const struct metrics *m = metrics;
    metric_put(m, count, {"storage_medium", STR_LIT("disk")}, {"storage_type", STR_LIT("local")}, {"topic", topic});
}

/* Writes how many messages become due within each of several periods, up to a day from now. */
static void timer_snapshot(const struct metrics *m, bool any)
{
    static const int32_t bounds[] = {5, 60, 300, 900, 3600, 14400, 28800, 86400};
    int64_t step = timer_precision(m->b->timer), now = clock_wall_ms(), at = now - now % step;
    metric_begin(m, "rocketmq_timer_message_snapshot", METRIC_GAUGE,
                 "Messages due within so many seconds, excluding those of the previous bound");
    for (size_t i = 0; i < sizeof bounds / sizeof bounds[0]; i++) {
        char text[16];
        int64_t count = 0;
        for (; any && at < now - now % step + bounds[i] * INT64_C(1000); at += step)
            count += timer_waiting_at(m->b->timer, at);
        snprintf(text, sizeof text, "%d", (int)bounds[i]);
        metric_put(m, count, {"storage_medium", STR_LIT("disk")}, {"storage_type", STR_LIT("local")},
                   {"timer_bound_s", str_from(text)});
    }
}

static void timers(struct metrics *m)
{
    struct timer_progress p = {0};
    if (m->b->timer == NULL || broker_waits(m->b))
        return;
    timer_progress(m->b->timer, &p);
    struct str topic = STR_LIT(TIMER_TOPIC);
    int64_t next = queue_max_offset(m->b, topic, 0) - p.offset_behind;
    metric_of_store(m, "rocketmq_timer_enqueue_lag", "Messages with a delivery time not yet in the timer wheel",
                    p.offset_behind);
    metric_of_store(m, "rocketmq_timer_enqueue_latency_milliseconds", "Age of the oldest of them",
                    p.offset_behind > 0 ? age_of(m->b, topic, 0, next) : 0);
    metric_of_store(m, "rocketmq_timer_dequeue_lag", "Messages in the timer wheel", p.waiting);
    metric_of_store(m, "rocketmq_timer_dequeue_latency_milliseconds", "How late messages are delivered",
                    p.read_behind_ms);
    metric_begin(m, "rocketmq_timing_messages", METRIC_GAUGE, "Messages that wait for their delivery time");
    timer_each_waiting(m->b->timer, put_timed, m);
    timer_snapshot(m, p.waiting > 0);
}

/* ---- delay levels and transactions ---- */

static void put_of_topic(void *metrics, struct str topic, int64_t count)
{
    const struct metrics *m = metrics;
    metric_put(m, count, {"topic", topic});
}

/* ---- pops ---- */

/* Writes, for each queue of the revive log, the number of records since the oldest open pop, or the age of that pop. */
static void revive_log(const struct metrics *m, bool age)
{
    struct broker *b = m->b;
    struct str topic = b->pop->revive_topic->name;
    for (int32_t id = 0; id < b->conf->reviveQueueNum; id++) {
        int64_t done = offset_query(b->offsets, STR_LIT(REVIVE_GROUP), topic, id);
        int64_t behind = queue_max_offset(b, topic, id) - done - 1;
        char text[16];
        snprintf(text, sizeof text, "%d", (int)id);
        behind = behind < 0 ? 0 : behind;
        metric_put(m, age && behind ? age_of(b, topic, id, done + 1) : behind, {"queue_id", str_from(text)});
    }
}

static void revive_in(struct metrics *m, enum stats_name name, const char *type)
{
    size_t n;
    const struct stats_count *all = stats_counts(m->b->stats, name, &m->arena, &n);
    for (size_t i = 0; all && i < n; i++) {
        struct str group = all[i].key, topic; /* TOPIC@GROUP */
        if (msg_split_topic_group(group, &topic, &group))
            metric_put(m, all[i].value, {"consumer_group", group}, {"put_status", STR_LIT("PUT_OK")},
                       {"revive_message_type", str_from(type)}, {"topic", topic});
    }
}

static void pops(struct metrics *m)
{
    metric_begin(m, "rocketmq_pop_revive_lag_milliseconds", METRIC_GAUGE,
                 "Records of pops since the oldest open one; RocketMQ's exporter calls them milliseconds");
    revive_log(m, false);
    metric_begin(m, "rocketmq_pop_revive_latency_milliseconds", METRIC_GAUGE, "Age of the oldest of them");
    revive_log(m, true);
    metric_begin(m, "rocketmq_pop_revive_in_message_total", METRIC_COUNTER, "Pops and acknowledgements");
    revive_in(m, STATS_GROUP_CK_NUMS, "CK");
    revive_in(m, STATS_GROUP_ACK_NUMS, "ACK");
    metric_one(m, "rocketmq_pop_checkpoint_buffer_size", "Always 0: pops go to the log at once", 0);
    metric_one(m, "rocketmq_pop_offset_buffer_size", "Always 0: offsets go to the log at once too", 0);
    metric_begin(m, "rocketmq_pop_buffer_scan_time_consume_milliseconds", METRIC_HISTOGRAM,
                 "Always empty: there is no such buffer");
    m->to->histogram(m->to->arg, NULL, 0, &(const struct metric_buckets){6, {1, 10, 100, 1000, 2000, 3000}});
}

void metrics_pending(struct metrics *m)
{
    timers(m);
    metric_begin(m, "crocket_delayed_messages", METRIC_GAUGE,
                 "Messages that wait for their delay level, retries of pulls included");
    schedule_each_waiting(m->b->schedule, put_of_topic, m);
    metric_begin(m, "rocketmq_half_messages", METRIC_GAUGE,
                 "Transactional messages neither committed nor rolled back yet");
    transactions_each_half(m->b->transactions, put_of_topic, m);
    pops(m);
}
