/*
 * Runtime state with the keys of Java's broker. Tools and exporters read most of them as numbers, so keys for parts
 * that this broker does not have (thread pools, a transient store pool) are also there, with the values of an idle
 * broker.
 */
#include "broker/admin/broker_admin.h"

#include "base/size_text.h"
#include "broker/broker_int.h"
#include "broker/client/sdk_drain.h"
#include "broker/counts/health.h"
#include "broker/counts/own_troubles.h"
#include "broker/counts/stats.h"
#include "broker/group/subscription_group.h"
#include "broker/ha/long_lived.h"
#include "broker/schedule/schedule.h"
#include "broker/timer/timer.h"
#include "message/delay_level.h"
#include "model/client_library.h"
#include "os/clock.h"
#include "tier/retained.h"
#include "tier/tier.h"
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

/* Reported as the capacity of each of Java's thread pool queues: the limit of requests that may wait for a worker. */
enum { QUEUE_CAPACITY = 10000 };

static void put_info(struct jw *w, const char *key, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
static void put_info(struct jw *w, const char *key, const char *fmt, ...)
{
    char text[512];
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    jw_kstr(w, key, str_from(text));
}

static void put_times(struct jw *w, const struct broker *b, int64_t now)
{
    int64_t seconds = (now - b->start_time) / 1000;
    put_info(w, "bootTimestamp", "%" PRId64, b->start_time);
    put_info(w, "runtime", "[ %" PRId64 " days, %" PRId64 " hours, %" PRId64 " minutes, %" PRId64 " seconds ]",
             seconds / 86400, seconds / 3600 % 24, seconds / 60 % 60, seconds % 60);
    int64_t drained_ms = sdk_drain_age_ms(b);
    if (drained_ms >= 0)
        put_info(w, "drainedForMillis", "%" PRId64, drained_ms);
    put_info(w, "brokerActive", "true");
    put_info(w, "brokerVersionDesc", ROCKETMQ_VERSION_TEXT);
    put_info(w, "brokerVersion", "%d", ROCKETMQ_VERSION);
    put_info(w, "crocketVersion", CROCKET_VERSION);
    put_info(w, "startAcceptSendRequestTimeStamp", "%" PRId64, b->conf->startAcceptSendRequestTimeStamp);
}

static void put_counts(struct jw *w, struct broker *b, const struct store_stats *st)
{
    int64_t put_now, put_today, put_yesterday, got_now, got_today, got_yesterday;
    char text[64];
    stats_totals(b->stats, &put_now, &put_today, &put_yesterday, &got_now, &got_today, &got_yesterday);
    put_info(w, "msgPutTotalTodayNow", "%" PRId64, put_now);
    put_info(w, "msgPutTotalTodayMorning", "%" PRId64, put_today);
    put_info(w, "msgPutTotalYesterdayMorning", "%" PRId64, put_yesterday);
    put_info(w, "msgGetTotalTodayNow", "%" PRId64, got_now);
    put_info(w, "msgGetTotalTodayMorning", "%" PRId64, got_today);
    put_info(w, "msgGetTotalYesterdayMorning", "%" PRId64, got_yesterday);
    put_info(w, "putMessageTimesTotal", "%" PRId64, st->puts);
    put_info(w, "putMessageFailedTimes", "%" PRId64, st->put_failed);
    put_info(w, "putMessageSizeTotal", "%" PRId64, st->put_bytes);
    put_info(w, "putMessageAverageSize", "%.1f", st->puts ? (double)st->put_bytes / (double)st->puts : 0.0);
    stats_tps_text(b->stats, STATS_BROKER_PUT_NUMS, text);
    put_info(w, "putTps", "%s", text);
    stats_tps_text(b->stats, STATS_BROKER_GET_NUMS, text);
    put_info(w, "getTransferredTps", "%s", text);
    stats_rate_text(b->stats, 1u << STATS_RATE_FOUND, text);
    put_info(w, "getFoundTps", "%s", text);
    stats_rate_text(b->stats, 1u << STATS_RATE_MISSED, text);
    put_info(w, "getMissTps", "%s", text);
    stats_rate_text(b->stats, 1u << STATS_RATE_FOUND | 1u << STATS_RATE_MISSED, text);
    put_info(w, "getTotalTps", "%s", text);
}

/* Writes constants for the latencies that Java's broker measures each time it appends a message: this broker appends
 * many messages at once. */
static void put_latencies(struct jw *w)
{
    put_info(w, "putMessageDistributeTime", "null");
    put_info(w, "putMessageEntireTimeMax", "0");
    put_info(w, "getMessageEntireTimeMax", "0");
    put_info(w, "putLatency99", "0.00");
    put_info(w, "putLatency999", "0.00");
    put_info(w, "dispatchMaxBuffer", "0");
}

static void put_store(struct jw *w, struct broker *b, const struct store_stats *st)
{
    char key[4200], one[32], two[32];
    const char *path;
    double ratio;
    put_info(w, "commitLogDiskRatio", "%.4f", st->disk_ratio);
    for (size_t i = 0; (path = store_log_dir(b->store, i, &ratio)) != NULL; i++) {
        snprintf(key, sizeof key, "commitLogDiskRatio_%s", path);
        put_info(w, key, "%.4f", ratio);
    }
    put_info(w, "consumeQueueDiskRatio", "%.4f", st->queue_disk_ratio);
    put_info(w, "commitLogMinOffset", "%" PRId64, st->log_min);
    put_info(w, "commitLogMaxOffset", "%" PRId64, st->log_max);
    put_info(w, "commitLogDirCapacity", "Total : %s, Free : %s.", size_text(st->disk_total, one),
             size_text(st->disk_free, two));
    put_info(w, "commitLogDiskFreeBytes", "%" PRId64, st->disk_free);
    put_info(w, "remainHowManyDataToFlush", "%s", size_text(st->log_max - st->flushed, one));
    put_info(w, "remainHowManyDataToCommit", "%s", size_text(0, one));
    put_info(w, "remainTransientStoreBufferNumbs", "%d", INT32_MAX);
    put_info(w, "dispatchBehindBytes", "%" PRId64, st->log_max - st->dispatched);
    put_info(w, "pageCacheLockTimeMills", "%" PRId64, st->put_lock_held_ms);
    put_info(w, "appendLockNanosTotal", "%" PRId64, st->put_lock_ns);
    char progress[PROGRESS_TEXT];
    if (store_progress(b->store, STORE_REBUILDS_QUEUES, progress))
        put_info(w, "consumeQueueRebuild", "%s", progress);
    if (store_progress(b->store, STORE_BUILDS_INDEX, progress))
        put_info(w, "keyIndexRebuild", "%s", progress);
    if (!broker_disk_hangs(b))
        put_info(w, "earliestMessageTimeStamp", "%" PRId64, store_earliest_time(b->store));
}

static void put_health(struct jw *w, const struct broker *b)
{
    struct health_report health;
    broker_health(b, &health);
    put_info(w, "health", "%s", health_name(health.verdict));
    if (*health.disk)
        jw_kstr(w, "healthDisk", str_from(health.disk));
    put_info(w, "diskWaitMillis", "%" PRId32, health.disk_wait_ms);
}

static void put_tier(struct jw *w, const struct broker *b)
{
    struct tier_stats st;
    if (b->left_in_tier)
        put_info(w, "tieredStoreLeftBytes", "%" PRId64, b->left_in_tier);
    if (b->retained && retained_bytes(b->retained))
        put_info(w, "retainedBytes", "%" PRId64, retained_bytes(b->retained));
    /* The commands of the previous release protect dead letters only on brokers that have this. */
    put_info(w, "deadLetterReservedTime", "%d", INT32_MAX);
    if (b->tier == NULL)
        return;
    tier_stats(b->tier, &st);
    put_info(w, "tieredStoreBehindBytes", "%" PRId64, st.behind);
    if (st.failing_since)
        put_info(w, "tieredStoreProblem", "%s", st.problem);
}

static void put_old_policies(struct jw *w, struct broker *b)
{
    struct buf names = {0};
    groups_with_old_policy(b->groups, &names);
    if (names.len)
        jw_kstr(w, "groupsWithOldRetryPolicy", buf_str(&names));
    buf_free(&names);
}

/* Writes one of this broker's own troubles, for "crocket doctor". */
static void put_trouble(void *arg, enum trouble_id trouble, const char *about)
{
    char key[64];
    snprintf(key, sizeof key, TROUBLE_KEY "%s", trouble_info[trouble].name);
    jw_kstr(arg, key, str_from(about));
}

static void put_queues(struct jw *w)
{
    static const char *const pools[] = {"send", "pull", "litePull", "query", "ack"};
    char key[64];
    for (size_t i = 0; i < sizeof pools / sizeof pools[0]; i++) {
        snprintf(key, sizeof key, "%sThreadPoolQueueSize", pools[i]);
        put_info(w, key, "0");
        snprintf(key, sizeof key, "%sThreadPoolQueueCapacity", pools[i]);
        put_info(w, key, "%d", QUEUE_CAPACITY);
        snprintf(key, sizeof key, "%sThreadPoolQueueHeadWaitTimeMills", pools[i]);
        put_info(w, key, "0");
    }
    put_info(w, "EndTransactionQueueSize", "0");
    put_info(w, "EndTransactionThreadPoolQueueCapacity", "%d", QUEUE_CAPACITY);
}

static void put_timer(struct jw *w, const struct broker *b)
{
    struct timer_progress p = {0};
    if (b->timer && !broker_waits(b))
        timer_progress(b->timer, &p);
    put_info(w, "timerReadBehind", "%" PRId64, p.read_behind_ms / 1000);
    put_info(w, "timerOffsetBehind", "%" PRId64, p.offset_behind);
    put_info(w, "timerCongestNum", "%" PRId64, p.waiting);
    put_info(w, "timerEnqueueTps", "%d.0", p.enqueue_tps);
    put_info(w, "timerDequeueTps", "%d.0", p.dequeue_tps);
}

/* Writes scheduleMessageOffset_LEVEL for each delay level: the offset up to which its messages are delivered, and the
 * end offset of its queue. */
static void put_schedule(struct jw *w, const struct broker *b)
{
    for (int level = 1; level <= DELAY_LEVELS_MAX; level++) {
        char key[64];
        int64_t offset, end;
        if (!schedule_progress(b->schedule, level, &offset, &end))
            continue;
        snprintf(key, sizeof key, "scheduleMessageOffset_%d", level);
        put_info(w, key, "%" PRId64 ",%" PRId64, offset, end);
    }
}

bool broker_runtime_info(struct broker *b, const struct caller *c, struct buf *json, struct refusal *no)
{
    if (!caller_may(c, MAY_GET, RESOURCE_CLUSTER, STR_NULL, no))
        return false;
    struct store_stats st;
    store_stats(b->store, &st);
    struct jw w = jw_to(json);
    jw_begin_object(&w);
    jw_kobject(&w, "table");
    put_times(&w, b, clock_wall_ms());
    put_counts(&w, b, &st);
    put_latencies(&w);
    put_store(&w, b, &st);
    put_health(&w, b);
    put_tier(&w, b);
    own_troubles_each(b, put_trouble, &w);
    put_old_policies(&w, b);
    put_queues(&w);
    put_timer(&w, b);
    put_schedule(&w, b);
    jw_end_object(&w);
    jw_end_object(&w);
    return true;
}
