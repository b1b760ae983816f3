/*
 * TopicRouteData and its parts: where the queues of a topic are and how to reach its brokers. Also ClusterInfo and
 * BrokerMemberGroup, which name brokers the same way. Strings and arrays are views into the arena or the parsed text.
 * Thread-safe.
 */
#ifndef CROCKET_MODEL_ROUTE_H
#define CROCKET_MODEL_ROUTE_H

#include "base/json/json.h"
#include "model/topic_queue_mapping.h"

enum { ROUTE_MASTER_ID = 0 };

struct queue_data {
    struct str broker_name; /* has to be the first member: str_order compares it */
    int32_t read_queue_nums;
    int32_t write_queue_nums;
    int32_t perm; /* permissions: bits of enum topic_perm */
    int32_t topic_sys_flag;
};

/* No queues and no permission: how a name server is told that a broker no longer has a topic. Java's keep the entry. */
static inline bool queue_data_is_void(const struct queue_data *q)
{
    return q->read_queue_nums == 0 && q->write_queue_nums == 0 && q->perm == 0;
}

struct broker_addr {
    int64_t id; /* broker id; 0 is the master */
    struct str addr;
};

struct broker_data {
    struct str broker_name; /* has to be the first member: str_order compares it */
    struct str cluster;
    struct str zone_name; /* null if the broker has no zone */
    bool enable_acting_master;
    struct broker_addr *addrs; /* addresses, sorted by id */
    size_t addr_count;
    bool relays_sdks;   /* in routes: all its replicas have registered with RELAYS_SDKS */
    struct str drained; /* in routes: those that have registered with DRAINS_SDKS, as "a:1;b:2;" */
};
/* The broker makes SDKs that connect to it known to its master (decision 29): Crocket's, under controllers. */
#define RELAYS_SDKS "relaysSdks"
#define DRAINS_SDKS "drainsSdks" /* it is about to stop */

struct route_filter_servers {
    struct str broker_addr;
    struct str *servers;
    size_t server_count;
};

struct topic_route {
    struct str order_topic_conf; /* null if the topic has no order configuration */
    struct queue_data *queues;
    size_t queue_count;
    struct broker_data *brokers;
    size_t broker_count;
    struct route_filter_servers *filters;
    size_t filter_count;
    bool has_mappings;                    /* the member topicQueueMappingByBroker is present */
    struct topic_queue_mapping *mappings; /* mappings of static topics, one for each broker (bname) */
    size_t mapping_count;
    bool has_key_hash; /* the topic has KEY_HASH. Crocket only */
    bool is_stream;    /* the topic has TOPIC_STREAM on all its brokers. Crocket only */
};

/* Reads a route. Returns false if json is not an object, or when out of memory. */
bool topic_route_read(struct arena *arena, const struct json *json, struct topic_route *out);
/* Writes a route. strict: numeric keys are quoted, and the caller sets w->escape_non_ascii. Otherwise the format is
 * fastjson's. */
void topic_route_write(struct jw *w, const struct topic_route *r, bool strict);

/* Returns whether the topic has queues or permissions on the broker: see queue_data_is_void. */
bool topic_route_has(const struct topic_route *r, struct str broker_name);

bool broker_data_read(struct arena *arena, const struct json *json, struct broker_data *out);
void broker_data_write(struct jw *w, const struct broker_data *b, bool strict);
/* Returns the broker of that name, or NULL. */
const struct broker_data *broker_data_find(const struct broker_data *list, size_t count, struct str broker_name);
/* Return the address of the broker with that id, or of the master. Null if there is none. */
struct str broker_data_addr(const struct broker_data *b, int64_t id);
struct str broker_data_master(const struct broker_data *b);
/* Returns the address of the master, or of the smallest id if there is no master. */
struct str broker_data_select(const struct broker_data *b);

/* Replace the host of an address, or of all addresses, and keep the ports. New strings and arrays are in the arena. A NULL
 * host changes nothing. Return false when out of memory. */
bool route_address_set_host(struct arena *arena, struct str *address, const char *host);
bool broker_data_set_host(struct arena *arena, struct broker_data *b, const char *host);
bool topic_route_set_host(struct arena *arena, struct topic_route *r, const char *host);

struct route_queue {
    struct str broker_name;
    /* address of the master, or of a slave if only that can be read from; null: none is available */
    struct str address;
    int32_t id;
    int32_t order; /* position of the queue in a static topic; used for sorting by route_queues.c */
};

/* Lists the queues with that permission, TOPIC_PERM_READ or _WRITE, in the order of Java's clients, so that a hash
 * selects the same queue. Returns -1 with err if there are too many, or when out of memory. */
int topic_route_queues(struct arena *arena, const struct topic_route *r, int32_t perm, struct route_queue **out,
                       size_t *count, struct err *err);
/* Lists the queues among which a sharding key chooses: the writable ones, also those of a broker that has no master at
 * the moment. Otherwise every key would change its queue during a failover. */
int topic_route_key_queues(struct arena *arena, const struct topic_route *r, struct route_queue **out, size_t *count,
                           struct err *err);
/* Finds the queue for all messages of a lite topic, as RocketMQ's proxy chooses it: by a hash of the name, among the
 * writable queues of all brokers. Sorts the list. Returns false if there are none. */
bool route_lite_queue(struct queue_data *brokers, size_t count, struct str lite_topic, struct str *broker_name,
                      int32_t *queue_id);

struct cluster_brokers {
    struct str cluster;
    struct str *broker_names;
    size_t broker_name_count;
};

struct cluster_info {
    struct broker_data *brokers;
    size_t broker_count;
    struct cluster_brokers *clusters;
    size_t cluster_count;
};

bool cluster_info_read(struct arena *arena, const struct json *json, struct cluster_info *out);
void cluster_info_write(struct jw *w, const struct cluster_info *c);
const struct broker_data *cluster_info_broker(const struct cluster_info *c, struct str broker_name);
bool cluster_info_has(const struct cluster_info *info, struct str cluster, struct str broker_name);
size_t cluster_info_count(const struct cluster_info *c); /* returns the number of all brokers, slaves included */

/* Writes GetBrokerMemberGroupResponseBody, which has neither zone name nor acting master. */
void broker_member_group_write(struct jw *w, const struct broker_data *group);

/* Returns which of the queues of topic_route_key_queues has a key, as Java's SelectMessageQueueByHash does. count > 0. */
int32_t route_key_queue(struct str key, int32_t count);
int32_t route_hash_queue(int32_t key_hash, int32_t count); /* the same, from the key's java_hash */

#endif
