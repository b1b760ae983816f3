/*
 * Topics and groups with their rate and lag, for sorted lists, and what the commands and the console show of one topic
 * or group. Memory, errors and threads as in client.h.
 */
#ifndef CROCKET_CLIENT_ADMIN_OVERVIEW_H
#define CROCKET_CLIENT_ADMIN_OVERVIEW_H

#include "client/admin/connection.h"
#include "client/admin/offset.h"
#include "client/admin/topic.h"
#include "model/group_config.h"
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

/* Returns the places of an ordered topic that has moved; otherwise none. */
struct queue_places rmq_topic_places(struct rmq_client *c, const struct topic_config *t);

struct rmq_topic_overview {
    struct topic_config config; /* of the first broker that answers */
    bool paused, ordered;       /* on any of them */
    int32_t perm;               /* what any of them allows: a moved topic is read-only on its former brokers */
    struct queue_places places;
};
/* Fails only if no broker returns the topic's configuration, which those before 4.9.5 cannot. */
int rmq_topic_overview(struct rmq_client *c, const struct rmq_brokers *brokers, struct str topic,
                       struct rmq_topic_overview *out, struct err *err);

struct rmq_topic_summary {
    struct rmq_brokers brokers;
    struct rmq_topic_stats stats;
    size_t queues; /* one that has moved is read on several brokers, but counts once */
    bool has_settings;
    struct rmq_topic_overview settings;
};
/* Fails unless all brokers of the topic report their queues. The settings may be known all the same. */
int rmq_topic_summary(struct rmq_client *c, struct str topic, struct rmq_topic_summary *out, struct err *err);

/* Returns the group as the first of these masters has it, by rmq_find_own_group; NULL with err, ENOENT if none has it. */
const struct group_config *rmq_any_group(struct rmq_client *c, struct rmq_brokers masters, struct str group,
                                         struct err *err);
/* Returns the groups of the first master that lists any, sorted by name; none if no master does. */
struct group_config_wrapper rmq_listed_groups(struct rmq_client *c);
const struct group_config *rmq_listed_group(const struct group_config_wrapper *all, struct str group); /* NULL: none */

struct rmq_group_overview {
    struct rmq_consumers consumers; /* connected members; empty if there are none */
    struct rmq_progress progress;   /* in all topics that the group consumes */
    struct str *topics;             /* those topics, without its retry topic */
    size_t topic_count;
};
/* Returns the members and the progress of a group. A group that has not consumed anything yet has no progress: then
 * this returns -1 with err, but what is known is set. */
int rmq_group_overview(struct rmq_client *c, struct str group, struct rmq_group_overview *out, struct err *err);
/* Returns -1 if the number is not known. */
int64_t rmq_count_dead_letters(struct rmq_client *c, struct str group, bool with_resent);

#endif
