/*
 * What a server knows of its cluster: the addresses of brokers and the routes of topics; in a proxy also the message types
 * of topics, the settings of groups, and the users with their policies. Each entry is fetched when a request first needs
 * it. After 20 seconds it is stale: then one request fetches it again, while others use the stale entry.
 *
 * Threads: any; metadata_renew, metadata_fetch and metadata_find_brokers block.
 */
#ifndef CROCKET_SERVE_BACKEND_METADATA_H
#define CROCKET_SERVE_BACKEND_METADATA_H

#include "client/brokers.h"
#include "model/refusal.h"

struct access;
struct broker_conf;
struct peers;
struct cluster_metadata;
struct topic_manager;
struct group;
struct group_manager;

enum metadata_kind { METADATA_TOPIC, METADATA_GROUP, METADATA_USER, METADATA_KINDS };

/* Creates the cache of a proxy. What it fetches is stored in `topics`, `groups` and `users`. */
struct cluster_metadata *metadata_new(const char *namesrv, struct topic_manager *topics, struct group_manager *groups,
                                      struct access *users);
struct cluster_metadata *metadata_of_broker(const struct broker_conf *conf);
void metadata_stop(struct cluster_metadata *m); /* ends its thread */
void metadata_free(struct cluster_metadata *m);
struct peers *metadata_peers(const struct cluster_metadata *m);
struct str metadata_namesrv(const struct cluster_metadata *m); /* "a:1;b:2", NUL-terminated; may be null */

/* Returns whether the cache has this topic, group or user, and its entry is not too old. */
bool metadata_ready(struct cluster_metadata *m, enum metadata_kind kind, struct str name);
/* Returns whether a request has to use the cached route, however old: the name servers are silent, and waiting for them
 * would outlast the client's timeout. The route is then fetched in the background. */
bool metadata_keeps_route(struct cluster_metadata *m, struct str topic);
/* Fetches a topic, group or user, unless its cache entry is fresh or another thread is fetching it. */
void metadata_renew(struct cluster_metadata *m, enum metadata_kind kind, struct str name);
/* Fetches a topic, group or user, even if its cache entry is fresh. */
void metadata_fetch(struct cluster_metadata *m, enum metadata_kind kind, struct str name);
/* Returns whether the name servers have said that there is no such topic. */
bool metadata_is_absent(struct cluster_metadata *m, struct str topic);
/* Returns the settings of a group as they were fetched; NULL if they were not. */
const struct group *metadata_group(const struct cluster_metadata *m, struct str group);
/* Returns false and sets *no if no broker has said yet which settings the group has, or that there is no such group. */
bool metadata_knows_group(struct cluster_metadata *m, struct str group, struct refusal *no);
/* Records that a broker did not answer: messages are sent to other brokers for a while, and all routes are fetched
 * again soon. */
void metadata_suspect(struct cluster_metadata *m, const struct place *at);

struct brokers *metadata_brokers(const struct cluster_metadata *m);
/* Gets the list of all brokers from the name servers. Blocks. */
int metadata_find_brokers(struct cluster_metadata *m, struct err *err);
/* Returns the address of the master with this broker name. If there is none, returns NULL and sets *no. */
const struct place *metadata_master(struct cluster_metadata *m, struct str broker_name, struct refusal *no);

/* Gets the route of a topic, allocated in the arena. err->code is the same as for rmq_route. */
int metadata_route(struct cluster_metadata *m, struct str topic, struct arena *a, struct topic_route *out,
                   struct err *err);
/* Chooses the broker for the next message of a topic. *queue_id: number of the queue among those of all brokers, or
 * negative for any; becomes the queue id on the chosen broker, or stays negative. If no broker accepts the message,
 * returns NULL and sets *no. */
const struct known_broker *metadata_choose(struct cluster_metadata *m, struct str topic, int32_t *queue_id,
                                           struct refusal *no);
/* Notes that a broker lacks the topic. Returns whether it may have moved to others: its route is then fetched again. */
bool metadata_topic_has_left(struct cluster_metadata *m, struct str topic, struct str broker_name);
/* Returns the name of the broker from which a consumer of the topic gets messages: the requested one, or another one if
 * that is gone, lacks the topic, or broker_name is empty. The string is valid until metadata_free; null if there is no broker. */
struct str metadata_reading(struct cluster_metadata *m, struct str topic, struct str broker_name);
/* Returns the masters that have the topic, allocated in the arena. One that is drained accepts no messages, but still has
 * open transactions and unread messages. */
const struct place **metadata_masters(struct cluster_metadata *m, struct str topic, struct arena *a, size_t *n);

/* ---- for clients without routes; a route that is in use is fetched again in the background ---- */

/* Returns whether the route need not be fetched first. That a topic does not exist is not taken from the cache: a broker would
 * create it, though others may just have got it. */
bool metadata_has_route(struct cluster_metadata *m, struct str topic);
/* Fetches the route. In a broker's first minute it also looks whether the other brokers have registered. Blocks. */
void metadata_fetch_route(struct cluster_metadata *m, struct str topic);
/* Returns whether the topic has no route, but may be on a broker that has not returned yet after a stop of the cluster. */
bool metadata_route_may_come(struct cluster_metadata *m, struct str topic);
/* Chooses the broker for a message, and with a key its queue there. The name is valid until metadata_free; null with *no. */
struct str metadata_writer(struct cluster_metadata *m, struct str topic, struct str key, int32_t *queue_id,
                           struct refusal *no);
/* Chooses a master for a message that has not reached its first one: that of the own replica group if it takes the topic,
 * else the one whose last failure is longest ago. Returns NULL if there is none. *broker is valid until metadata_free. */
const struct place *metadata_spare_writer(struct cluster_metadata *m, struct str topic, struct str *broker);
/* Returns the names of the brokers that serve consumers, in the arena, with room for one more. If *n is 0, *no says why. */
struct str *metadata_readers(struct cluster_metadata *m, struct str topic, struct arena *a, size_t *n,
                             struct refusal *no);

/* ---- for the event loops of a broker, which repeat a call while its result is pending ---- */

enum lookup { LOOKUP_PENDING, LOOKUP_UNKNOWN, LOOKUP_FOUND };

/* Finds the last known address of a broker. It is unknown once the name servers were asked after since_ms. A broker of
 * another region has the name NAMESERVERS/BROKER, which must not come from a client. */
enum lookup metadata_broker(struct cluster_metadata *m, struct str name, int64_t since_ms, const struct place **at);
/* Fetches the address again, because the broker did not respond or is not the master any more. */
void metadata_suspect_broker(struct cluster_metadata *m, struct str name);
/* Finds another broker that accepts messages of the topic, and its number of write queues. *broker is valid until
 * metadata_free. */
enum lookup metadata_other_writer(struct cluster_metadata *m, struct str topic, bool of_own_cluster, struct str *broker,
                                  int32_t *queues);
/* How the queue of a message is chosen among those of all brokers. */
struct queue_choice {
    enum {
        CHOOSE_ANY,
        CHOOSE_BY_KEY_HASH, /* route_key_queue; it replaces the next two if the route has KEY_HASH */
        CHOOSE_AS_HTTP,
        CHOOSE_AS_SDK,  /* sdk_queue chooses the broker, and that one of its queues */
        CHOOSE_AS_LITE, /* as route_lite_queue and a proxy do */
    } rule;
    struct str key;
    int32_t (*sdk_queue)(struct str key, int32_t count);
    bool sdk_counts_brokers; /* it uses only the first queue of each */
};
/* owner->broker is null unless it is found. *no says why it is unknown. */
enum lookup metadata_owner(struct cluster_metadata *m, struct str topic, const struct queue_choice *choice,
                           struct queue_holder *owner, struct refusal *no);
/* Returns whether consumers of the topic may have to ask several brokers. */
bool metadata_may_span(struct cluster_metadata *m, struct str topic);

#endif
