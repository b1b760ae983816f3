/* Structs and functions shared by the files of the route tables. Private to the module. */
#ifndef CROCKET_NAMESRV_ROUTES_INT_H
#define CROCKET_NAMESRV_ROUTES_INT_H

#include "base/map.h"
#include "namesrv/gone.h"
#include "namesrv/routes.h"
#include <pthread.h>
#include <stdatomic.h>

/* With a broker's name: the topic whose route brokers use to learn the members of their group. In these routes a slave is
 * never shown as the master. */
#define SYNC_BROKER_MEMBER_PREFIX STR_LIT("rmq_sys_SYNC_BROKER_MEMBER_")

/* A group of brokers of one name; exists as long as one of them is registered. */
struct route_broker {
    char *name;
    char *cluster;
    char *zone; /* zone of the broker; NULL if it has none */
    bool enable_acting_master;
    bool awaits_master;        /* it may have unconfirmed queues, until a master has sent all its topics */
    bool wiped;                /* clients may not send to it (wipeWritePerm), until its master stops */
    bool removed;              /* set while brokers are removed: its queues are removed too */
    bool masterless;           /* set while brokers are removed: its queues become read-only */
    struct broker_addr *addrs; /* addresses, sorted by id; allocated with malloc */
    size_t addr_count;
};

/* A registered address. The version tells whether the configuration of its topics has changed. */
struct route_live {
    char *cluster;
    char *addr;
    char *ha_addr;
    _Atomic int64_t last_update_ms;
    int64_t timeout_ms;
    struct data_version version;
    struct net_ref conn, former_conn; /* connections of its last two registrations; generation 0: none */
    char **filter_servers;
    size_t filter_server_count;
    bool relays_sdks, drains_sdks;
};

struct route_queues {
    struct route_broker *broker;
    int32_t read_queue_nums;
    int32_t write_queue_nums;
    int32_t perm;
    int32_t topic_sys_flag;
    bool is_unconfirmed; /* a slave has registered it, or its topic may have been deleted */
    bool has_key_hash;
    bool has_moved; /* it is ordered, and has QUEUE_PLACES */
    bool is_stream;
};

/* An encoded route, kept until the topic or any broker changes. */
struct route_answer {
    size_t len;
    char data[];
};

struct route_topic {
    struct str name;
    struct route_queues *queues; /* queues of the topic, one entry for each broker */
    uint32_t queue_count;
    uint32_t mark; /* number of the last registration that contained this topic */
    _Atomic(struct route_answer *) answers[ROUTE_FORMS];
    struct route_topic *next_gone;
};

/* Static-topic mappings of one topic, one for each broker. They stay when the brokers go. */
struct route_mappings {
    struct topic_queue_mapping **items; /* array and its elements are allocated with malloc */
    size_t count;
};

struct routes {
    pthread_rwlock_t lock;
    bool changing; /* whether the lock is held for a change; for assertions */
    const struct namesrv_conf *conf;
    struct kv_config *kv;
    int64_t started_ms;              /* monotonic time of the start */
    _Atomic int64_t first_topics_ms; /* monotonic time at which a master first sent its topics; 0: none has */
    struct map topics;               /* struct route_topic by topic name */
    struct map brokers;              /* struct route_broker by broker name */
    struct map clusters;             /* set of broker names (struct map) by cluster name */
    struct map lives;                /* struct route_live by "CLUSTER NUL ADDRESS" */
    struct map mappings;             /* struct route_mappings by topic name */
    struct map away;                 /* struct route_away by topic name */
    atomic_bool has_away;            /* `away` is not empty; may be read without the lock */
    struct gone gone;
    uint32_t mark;
};

/* Lock the tables for changes. Lookups lock r->lock shared. */
void routes_lock(struct routes *r);
void routes_unlock(struct routes *r);

/* Removes the pinned queues of a deleted topic, and keeps them for a restore. Takes the lock itself, and may block. */
void routes_unpin_deleted(struct routes *r, struct str topic, struct str cluster);

/* Call the functions below with the lock held. */

struct route_live *route_live_find(const struct routes *r, struct str cluster, struct str addr);
void route_live_remove(struct routes *r, struct str cluster, struct str addr);
void route_live_free(void *live);
bool route_live_key(struct buf *out, struct str cluster, struct str addr);

struct route_queues *route_queues_of(const struct route_topic *t, const struct route_broker *b);
/* Puts or replaces the queues of q->broker; creates the topic. False when out of memory. */
bool route_topic_put(struct routes *r, struct str topic, const struct route_queues *q);
/* Removes the queues of the broker. Returns true if none are left; the caller removes the topic then. */
bool route_topic_drop(struct route_topic *t, const struct route_broker *b);
void route_topic_remove(struct routes *r, struct route_topic *t);
void route_topic_forget_answers(struct route_topic *t);
void routes_forget_answers(struct routes *r); /* removes the cached answers for all topics */

struct str route_broker_addr(const struct route_broker *b, int64_t id);
void route_broker_remove_addr(struct route_broker *b, size_t index);
void route_broker_free(void *broker);
struct broker_data route_broker_data(const struct route_broker *b); /* strings are views of b */
/* Returns a notice with the smallest id of the group, or NULL if there is no broker to tell. */
struct routes_notice *route_broker_notice(const struct route_broker *b, struct arena *arena, struct str offline_addr,
                                          struct str ha_addr);

/* Notes whether a registered topic is in another region, too. False when out of memory. */
bool route_away_put(struct routes *r, const struct topic_config *c);
void route_away_forget(struct routes *r, struct str topic);

bool route_mapping_put(struct routes *r, const struct topic_queue_mapping *m);
/* Forgets the mappings of a deleted topic, as the next topic of that name may be an ordinary one. */
void route_mappings_forget(struct routes *r, struct str topic);

#endif
