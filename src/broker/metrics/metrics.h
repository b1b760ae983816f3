/*
 * Metrics of a broker. Names, types, units and labels are those of RocketMQ's own exporter, so its dashboards and
 * alerts work unchanged.
 *
 * Threads: any that may block, since messages are read to find their age.
 */
#ifndef CROCKET_BROKER_METRICS_METRICS_H
#define CROCKET_BROKER_METRICS_METRICS_H

#include "base/spread.h"
#include "base/str.h"

#include <math.h>

struct broker;

enum metric_type { METRIC_GAUGE, METRIC_COUNTER, METRIC_HISTOGRAM };

struct metric_label {
    const char *name;
    struct str value;
};

/* Buckets of a histogram: counts[i] is the number of values above the previous limit and up to limits[i]; the last
 * count is that of values above all limits. */
struct metric_buckets {
    int limits_n;
    double limits[SPREAD_LIMITS], sum;
    int64_t counts[SPREAD_LIMITS + 1], count;
};

/* Functions that receive the metrics. Labels are valid during the call only. */
struct metric_sink {
    /* Begins a metric; its values follow. */
    void (*begin)(void *arg, const char *name, enum metric_type type, const char *help);
    void (*value)(void *arg, const struct metric_label *labels, size_t n, double value);
    void (*histogram)(void *arg, const struct metric_label *labels, size_t n, const struct metric_buckets *b);
    void *arg;
};

/* Returns whether v is an integer, as nearly all values are: integers are faster to print. */
static inline bool metric_is_whole(double v)
{
    return fabs(v) < 1e15 && v == floor(v);
}

/* Values of the setting metricsExporterType. Java accepts names and numbers, so the setting is an index into a list
 * that has first the names and then the numbers: see metrics_go_to. */
enum metrics_exporter { METRICS_DISABLE, METRICS_OTLP_GRPC, METRICS_PROM, METRICS_LOG, METRICS_EXPORTERS };
static inline bool metrics_go_to(enum metrics_exporter which, int setting)
{
    return setting % METRICS_EXPORTERS == (int)which;
}

enum metric_names { METRIC_NAMES_BROKER, METRIC_NAMES_EXPORTER, METRIC_NAMES_BOTH };

/* What is read, and how. */
struct metrics_reading {
    /* Each replica of the group is asked, so a slave leaves out what the master reports, too: clients, lag, and messages
     * that wait for something. */
    bool once;
    /* When the reader began (clock_mono_ns). What was measured since then need not be measured again. */
    int64_t since_ns;
};

/* Write one part of the metrics, so that those of several brokers can be put together without having all of them in
 * memory. exporter_metrics has the names of the separate program apache/rocketmq-exporter, for dashboards made for it. */
enum { BROKER_METRICS = 23, EXPORTER_METRICS = 5 }; /* numbers of parts */
void broker_metrics(struct broker *b, size_t part, const struct metrics_reading *r, const struct metric_sink *to);
void exporter_metrics(struct broker *b, size_t part, const struct metrics_reading *r, const struct metric_sink *to);
/* Converts a histogram from the unit in which it was counted, such as ms, to that of the metric; `unit`: ratio of the
 * two. */
void metric_buckets_of(const struct spread *s, double unit, struct metric_buckets *out);

#endif
