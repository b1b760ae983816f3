/* Internals of the metrics. Each file writes the metrics of one subject. */
#ifndef CROCKET_BROKER_METRICS_METRICS_INT_H
#define CROCKET_BROKER_METRICS_METRICS_INT_H

#include "base/arena.h"
#include "broker/broker_int.h"
#include "broker/metrics/metrics.h"
#include "message/topic_names.h"

struct metrics {
    struct broker *b;
    const struct metric_sink *to;
    int which;          /* that of the subject */
    int64_t since_ns;   /* as in struct metrics_reading */
    struct arena arena; /* memory for this subject */
};

/* Writes one value with labels: metric_put(m, 3.0, {"topic", name}, {"is_system", ...}). */
#define metric_put(m, number, ...)                                                                                     \
    do {                                                                                                               \
        const struct metric_label labels_[] = {__VA_ARGS__};                                                           \
        (m)->to->value((m)->to->arg, labels_, sizeof labels_ / sizeof labels_[0], (double)(number));                   \
    } while (0)

static inline void metric_begin(const struct metrics *m, const char *name, enum metric_type type, const char *help)
{
    m->to->begin(m->to->arg, name, type, help);
}

/* Writes a gauge that has one value for the whole broker. */
static inline void metric_one(const struct metrics *m, const char *name, const char *help, double value)
{
    metric_begin(m, name, METRIC_GAUGE, help);
    m->to->value(m->to->arg, NULL, 0, value);
}

/* Writes a gauge with the labels storage_medium and storage_type. */
static inline void metric_of_store(const struct metrics *m, const char *name, const char *help, int64_t value)
{
    metric_begin(m, name, METRIC_GAUGE, help);
    metric_put(m, value, {"storage_medium", STR_LIT("disk")}, {"storage_type", STR_LIT("local")});
}

static inline struct str metric_truth(bool is)
{
    return is ? STR_LIT("true") : STR_LIT("false");
}

/* A part of the metrics. */
struct metrics_subject {
    void (*write)(struct metrics *m);
    int which;     /* what of it, for subjects that are written in several parts */
    bool of_group; /* the same on all replicas of the group */
};
void metrics_of_subject(struct broker *b, const struct metrics_subject *subject, const struct metrics_reading *r,
                        const struct metric_sink *to);
void exporter_runtime(struct metrics *m);

/* Each of these functions writes the metrics of one subject: */
void metrics_incoming(struct metrics *m); /* messages stored */
void metrics_sizes(struct metrics *m);    /* their sizes */
void metrics_stored(struct metrics *m);   /* sizes of topics */
void metrics_overdue(struct metrics *m);  /* what groups hold beyond fileReservedTime */
void metrics_outgoing(struct metrics *m); /* messages delivered */
void metrics_clients(struct metrics *m);  /* connected clients */
enum { METRICS_LAG_PARTS = 6 };
void metrics_lag(struct metrics *m);       /* lag of consumer groups; `which`: below METRICS_LAG_PARTS */
void metrics_group_lag(struct metrics *m); /* lag that can be summed over all brokers */
void metrics_store(struct metrics *m);     /* disk and log */
void metrics_loops(struct metrics *m);     /* event loops */
void metrics_tier(struct metrics *m);      /* tiered storage */
void metrics_discards(struct metrics *m);  /* sums of the discard journal */
void metrics_mirror(struct metrics *m);    /* copies of another region's topics */
void metrics_troubles(struct metrics *m);  /* the broker's own troubles */
void metrics_counted(struct metrics *m);   /* counters of counts/counts.h */
/* messages that wait for their delivery time, the decision of a transaction, or an acknowledgement */
void metrics_pending(struct metrics *m);

#endif
