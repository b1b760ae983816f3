/*
 * Topics and groups with their rate and lag, for sorted lists, and one group with its members and progress. Memory,
 * errors and threads as in client.h.
 */
#ifndef CROCKET_CLIENT_ADMIN_OVERVIEW_H
#define CROCKET_CLIENT_ADMIN_OVERVIEW_H

#include "client/admin/connection.h"
#include "client/admin/offset.h"
#include "model/queue_places.h"

/* Rate and lag of a topic (messages sent) or of a group (messages consumed). */
struct rmq_overview {
    struct str name;
    double rate; /* messages per second */
    int64_t lag; /* messages not yet consumed */
};

/* Merges the groups of one broker into a list that is sorted by name and has each group once. Returns false if out of
 * memory. */
bool rmq_overview_add(struct arena *a, struct rmq_overview **groups, size_t *count,
                      const struct rmq_broker_progress *p);

/* Comparison functions for qsort and bsearch. Equal items are sorted by name. */
int rmq_by_lag(const void *x, const void *y);
int rmq_by_rate(const void *x, const void *y);

struct rmq_topic_overview {
    struct topic_config config; /* of the first broker that answers */
    bool paused, ordered;       /* on any of them */
    struct queue_places places; /* of an ordered topic that has moved; otherwise none */
};
/* Fails only if no broker returns the topic's configuration, which those before 4.9.5 cannot. */
int rmq_topic_overview(struct rmq_client *c, const struct rmq_brokers *brokers, struct str topic,
                       struct rmq_topic_overview *out, struct err *err);

struct rmq_group_overview {
    struct rmq_consumers consumers; /* connected members; empty if there are none */
    struct rmq_progress progress;   /* in all topics that the group consumes */
};
/* Returns the members and the progress of a group. A group that has not consumed anything yet has no progress: then
 * this returns -1 with err, but out->consumers is set. */
int rmq_group_overview(struct rmq_client *c, struct str group, struct rmq_group_overview *out, struct err *err);
/* Returns the topics that the group consumes, without its retry topic. */
int rmq_consumed_topics(struct rmq_client *c, const struct rmq_progress *p, struct str **topics, size_t *count,
                        struct err *err);
/* Returns -1 if the number is not known. */
int64_t rmq_count_dead_letters(struct rmq_client *c, struct str group, bool with_resent);

#endif
