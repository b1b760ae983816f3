/* Administers topics: creates, changes, deletes, counts. Memory, errors and threads as in client.h. */
#ifndef CROCKET_CLIENT_ADMIN_TOPIC_H
#define CROCKET_CLIENT_ADMIN_TOPIC_H

#include "client/route.h"
#include "model/topic_list.h"

struct rmq_topic_change {
    struct topic_config config; /* config.attributes is ignored: see the next member */
    struct str attributes;      /* changes of attributes: "+a=b,-c" sets a and removes c; null: none */
};
/* Creates or changes topics on one broker, with many requests in flight at once. */
int rmq_update_topics(struct rmq_client *c, const char *address, const struct rmq_topic_change *t, size_t count,
                      struct err *err);
int rmq_topic_config(struct rmq_client *c, const char *address, struct str topic, struct topic_config *out,
                     struct err *err);
/* A broker that the topic is leaving takes no messages either, but has not paused it. */
bool rmq_topic_is_paused(const struct topic_config *t);
/* Returns the configuration from the first broker in the route that answers. */
int rmq_routed_topic_config(struct rmq_client *c, const struct topic_route *r, struct str topic,
                            struct topic_config *out, struct err *err);
/* Returns all topics of a broker, including system topics. */
int rmq_topic_configs(struct rmq_client *c, const char *address, struct topic_config_wrapper *out, struct err *err);
int rmq_broker_system_topics(struct rmq_client *c, const char *address, struct str **topics, size_t *count,
                             struct err *err);
/* Returns all topics of a broker except system topics. special: with retry and dead-letter topics. */
int rmq_user_topic_configs(struct rmq_client *c, const char *address, bool special, struct topic_config_wrapper *out,
                           struct err *err);
/* Returns the sorted names of all user topics: no system, retry or dead-letter topics. */
int rmq_user_topics(struct rmq_client *c, struct str **topics, size_t *count, struct err *err);
/* Deletes the topic from the masters of the cluster, then from all name servers, and its order configuration. */
int rmq_delete_topic(struct rmq_client *c, const char *cluster, struct str topic, struct err *err);
/* For callers that have the result of rmq_masters. */
int rmq_delete_topic_at(struct rmq_client *c, const char *cluster, const struct rmq_brokers *masters, struct str topic,
                        struct err *err);
/* The retry topic of group A_B has the same name as that for the pops of group A in topic B. Returns -1 with the reason
 * if it may have messages of another group. */
int rmq_check_retries_are_own(struct rmq_client *c, const char *cluster, struct str group, struct err *why);
/* Deletes the retry topic and the dead-letter topic of a consumer group. A retry topic that may have messages of
 * another group stays: then `kept` says why, and otherwise its text is empty. */
int rmq_delete_group_topics(struct rmq_client *c, const char *cluster, struct str group, struct err *kept,
                            struct err *err);

struct rmq_queue_range {
    struct message_queue queue;
    int64_t min_offset, max_offset, updated_ms; /* updated_ms: time of the last message; 0: none yet */
};
struct rmq_topic_stats {
    struct rmq_queue_range *queues; /* queues of all brokers, sorted */
    size_t count;
    double put_tps;
    int64_t stored, updated_ms; /* number of stored messages; time of the last one, 0: none yet */
    int64_t bytes;              /* their approximate size; -1: a broker does not report it */
    int64_t last_hour_bytes;    /* likewise for those of the last hour */
};
void rmq_add_bytes(int64_t *sum, int64_t bytes); /* the sum is -1 if any part is */
int rmq_topic_stats(struct rmq_client *c, const struct rmq_brokers *brokers, struct str topic,
                    struct rmq_topic_stats *out, struct err *err);

/* Returns the groups that consume the topic, from all brokers that answer. Finding none is not an error. */
int rmq_topic_groups(struct rmq_client *c, struct str topic, struct str **groups, size_t *count, struct err *err);
/* Adds the groups that consume the topic on one broker. */
int rmq_add_topic_groups(struct rmq_client *c, const char *address, struct str topic, struct str **groups,
                         size_t *count, struct err *err);

#endif
