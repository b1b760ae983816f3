/* The rules by which topics hide messages (store/floor.h), from their attributes. Threads: any. */
#ifndef CROCKET_BROKER_TOPIC_TOPIC_FLOOR_H
#define CROCKET_BROKER_TOPIC_TOPIC_FLOOR_H

#include "broker/topic/topic_manager.h"
#include "store/floor.h"

/* What the last update of a topic's floors has found, and so when the next one is due. */
struct floors_seen {
    bool is_final;             /* false: the next update is due at once */
    int64_t oldest_ms;         /* store time of the first message that has not expired; INT64_MAX: there is none */
    int64_t log_end, newer_ms; /* messages behind this log offset were not seen, and are not older than this time */
};

struct topic_limits {
    uint32_t version; /* of struct floor_rule */
    struct topic_purge purge;
    int64_t retention_ms;
    bool unapplied; /* topic_reserve_is_unapplied */
    bool is_longer; /* this version may show messages that the last one has hidden */
    int64_t tier_hours;
    uint64_t change; /* topic_limits_changes when the floors were last put in doubt */
    struct floors_seen seen;
};

/* These count, for all brokers of the process, the changes of limits, and those that may keep messages for longer. */
uint64_t topic_limits_changes(void);
uint64_t topic_limits_extensions(void);
/* Records an update of the floors by these limits, unless they have changed since. */
void topic_limits_seen(struct topic_manager *m, const struct topic *t, const struct topic_limits *l);
/* Walks the topics that have, or once had, a purge or a retention; begin with t = NULL. Returns NULL at the end. */
struct topic *topic_next_limited(struct topic_manager *m, const struct topic *t);
struct topic_limits topic_limits_of(struct topic_manager *m, const struct topic *t); /* a deleted topic has none */
/* Calls fn for the queues that get a floor. */
void topic_each_floor(struct topic_manager *m, const struct topic *t, void (*fn)(void *arg, struct cq *q), void *arg);
/* Applies a change to a copy of a configuration. False: the change is invalid. */
bool topic_config_after(struct arena *a, const struct topic_config *now, const struct topic_config *change,
                        struct topic_config *out);
/* Sets the topic's purge, and leaves the rest of its configuration. */
int topic_set_purge(struct topic_manager *m, struct str name, struct topic_purge purge, struct err *err);

#endif
