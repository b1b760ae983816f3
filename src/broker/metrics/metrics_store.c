/* Metrics of disk, log and replicas. */
#include "broker/counts/health.h"
#include "broker/ha/replicas.h"

#include "broker/metrics/metrics_int.h"
#include "model/refusal.h"
#include "os/clock.h"

#include <inttypes.h>
#include <stdio.h>

static void replicas(const struct metrics *m)
{
    struct replica_progress all[REPLICAS_MAX];
    size_t n = replicas_progress(m->b->replicas, all);
    metric_begin(m, "crocket_replica_behind_bytes", METRIC_GAUGE, "Bytes of the log that a replica has not copied yet");
    for (size_t i = 0; i < n; i++)
        metric_put(m, all[i].behind, {"in_sync", metric_truth(all[i].in_sync)}, {"replica", str_from(all[i].address)});
    if (broker_is_master(m->b)) {
        int64_t in_sync = replicas_in_sync(m->b->replicas), known = replicas_known_or_usual(m->b->replicas);
        metric_one(m, "crocket_replicas", "Brokers of the group, which have to copy its log; the master included",
                   (double)(known > in_sync ? known : in_sync));
        metric_one(m, "crocket_replicas_in_sync", "Those that have all messages", (double)in_sync);
    }
    metric_begin(m, "crocket_replica_slow", METRIC_GAUGE,
                 "1 while the controllers find a replica much slower than its group");
    for (size_t i = 0; i < n; i++)
        metric_put(m, all[i].slow, {"replica", str_from(all[i].address)});
}

/* Returns whether sends fail because copies are missing. Without controllers the in-sync set cannot change: then the master
 * waits for replicas that are gone, and producers get a timeout. */
static bool lacks_copies(const struct metrics *m, struct refusal *no)
{
    int64_t there = replicas_in_sync(m->b->replicas);
    int least = m->b->store_conf->minInSyncReplicas;
    if (!replicas_enough(m->b->replicas, no) || !replicas_can_copy(m->b->replicas, no))
        return true;
    snprintf(no->text, sizeof no->text, "%" PRId64 " of %d copies are in sync (minInSyncReplicas)", there, least);
    return there < least;
}

/* Writes whether messages are refused, and the cause, for alarms. Skipped on a slave, which never accepts messages. */
static void refusing(const struct metrics *m, const char *cause)
{
    struct refusal no;
    if (broker_is_slave(m->b))
        return;
    if (cause == NULL && lacks_copies(m, &no))
        cause = no.text;
    metric_begin(m, "crocket_refusing_messages", METRIC_GAUGE, "1 while the broker accepts no messages, and why");
    metric_put(m, cause != NULL, {"cause", str_from(cause ? cause : "")});
}

void metrics_store(struct metrics *m)
{
    struct store_stats s;
    struct metric_buckets b;
    bool hangs = broker_disk_hangs(m->b);
    int64_t oldest = hangs ? 0 : store_earliest_time(m->b->store), now = clock_wall_ms();
    store_stats(m->b->store, &s);
    metric_of_store(m, "rocketmq_storage_size_bytes", "Used part of the disk that holds the commit log",
                    s.disk_total - s.disk_free);
    metric_of_store(m, "rocketmq_storage_flush_behind_bytes", "Bytes of the log not synced to disk yet",
                    s.log_max - s.flushed);
    metric_of_store(m, "rocketmq_storage_dispatch_behind_bytes", "Bytes of the log not indexed by key yet",
                    s.log_max - s.dispatched);
    if (!hangs)
        metric_of_store(m, "rocketmq_storage_message_reserve_time_milliseconds", "Age of the oldest message",
                        oldest > 0 && oldest < now ? now - oldest : 0);
    metric_one(m, "crocket_disk_used_ratio", "Used part of the disk that holds the commit log, 0 to 1", s.disk_ratio);
    refusing(m, s.not_writable_because);
    replicas(m);
    metric_buckets_of(store_flush_times(m->b->store), 1000, &b);
    metric_begin(m, "crocket_flush_latency_milliseconds", METRIC_HISTOGRAM, "Time the disk took to sync messages");
    m->to->histogram(m->to->arg, NULL, 0, &b);
}
