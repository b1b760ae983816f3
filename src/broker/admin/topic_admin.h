/*
 * Administration of topics. The functions may block. A change is saved when they return (kept.h). Results live in the
 * caller's arena.
 */
#ifndef CROCKET_BROKER_ADMIN_TOPIC_ADMIN_H
#define CROCKET_BROKER_ADMIN_TOPIC_ADMIN_H

#include "broker/access/caller.h"
#include "model/message_queue.h"
#include "model/topic_config.h"

struct broker;
struct topic;

/* Creates or changes topics; none of them if one change is not allowed. Attributes are given as changes: "+key",
 * "-key". */
bool topics_update(struct broker *b, const struct caller *c, const struct topic_config *configs, size_t n,
                   struct refusal *no);
/* Like topics_update. In a topic that is new here, the groups that read it on other brokers begin with the first message. */
bool topics_update_in_cluster(struct broker *b, const struct caller *c, const struct topic_config *configs, size_t n,
                              struct refusal *no);
/* Wakes pulls that wait for messages of the topic. */
void topic_wake_consumers(struct broker *b, struct str name);
/* Deletes topics with their queues, offsets and retry topics; none of them if one may not be deleted. An unknown topic
 * is not an error. */
bool topics_remove(struct broker *b, const struct caller *c, const struct str *names, size_t n, struct refusal *no);

bool topic_config_get(struct broker *b, const struct caller *c, struct str name, struct arena *a,
                      struct topic_config *out, struct refusal *no);
/* Lists all topics, sorted by name. */
bool topics_list(struct broker *b, const struct caller *c, struct arena *a, struct topic_config_wrapper *out,
                 struct refusal *no);
/* Lists the system topics, including reserved names of topics that are created on demand. */
bool system_topics_list(struct broker *b, const struct caller *c, struct arena *a, struct str **names, size_t *n,
                        struct refusal *no);

struct topic_queue_state {
    struct message_queue queue;
    int64_t min_offset, max_offset;
    int64_t updated_ms; /* store time of the last message; 0: the queue has had none */
};
struct topic_state {
    struct topic_queue_state *queues;
    size_t queue_count;
    double put_tps;                 /* messages stored per second, over the last minute */
    int64_t bytes, last_hour_bytes; /* as in topic_size.h */
};
bool topic_state(struct broker *b, const struct caller *c, struct str name, struct arena *a, struct topic_state *out,
                 struct refusal *no);
/* Lists the groups that subscribe to the topic now or have offsets for it. */
bool topic_consumers(struct broker *b, const struct caller *c, struct str name, struct arena *a, struct str **groups,
                     size_t *n, struct refusal *no);

/* Finds a topic for a request. Returns NULL, with a refusal, if there is no such topic. */
struct topic *topic_require(struct broker *b, struct str name, struct refusal *no);

/* Deletes queues whose topic no longer exists and whose messages have all expired. */
bool unused_queues_clean(struct broker *b, const struct caller *c, struct refusal *no);

#endif
