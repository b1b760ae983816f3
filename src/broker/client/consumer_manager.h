/*
 * Connected consumers: groups with their connections and subscriptions, from heartbeats. Threads: any (one lock);
 * notices to clients are posted to the loops of their connections. All results are copies, except struct subscription,
 * which is reference-counted.
 */
#ifndef CROCKET_BROKER_CLIENT_CONSUMER_MANAGER_H
#define CROCKET_BROKER_CLIENT_CONSUMER_MANAGER_H

#include "base/json/json.h"
#include "base/list.h"
#include "broker/client/client_face.h"
#include "broker/filter/subscription.h"
#include <stdatomic.h>

struct consumer_client {
    struct str client_id;
    struct str properties; /* how the application describes the client to operators, as a JSON object; may be null */
    struct str user;       /* sender of the last heartbeat (access_holder) */
    struct net_ref conn;
    const struct client_face *face; /* functions to reach the client; NULL: it cannot be reached */
    struct net_address peer;
    struct msg_host relayed; /* of an SDK that is connected to another broker, or zero. Permissions depend on `peer` */
    uint8_t language;
    int32_t version;
    int64_t last_update_ms; /* wall clock time of the last heartbeat */
    int64_t joined_ms;      /* wall clock time of the first heartbeat; set by the manager */
};

/* Writes the address at which lists show a client. Returns its length. */
size_t client_address_format(const struct consumer_client *c, char out[64]);

struct consumer_group_info {
    enum consume_type type;
    enum message_model model;
    struct str from_where; /* such as "CONSUME_FROM_LAST_OFFSET" */
};

struct consumer_manager;
struct consumer_manager *consumer_manager_new(void);
void consumer_manager_free(struct consumer_manager *m);

/* Registers a client from a heartbeat. with_subs false: updates only the connection, not the subscriptions. Returns
 * true if the group has changed: its members are then notified. */
bool consumer_register(struct consumer_manager *m, struct str group, const struct consumer_client *client,
                       const struct consumer_group_info *info, const struct subscription_data *subs, size_t n,
                       bool with_subs);
/* Compares the fingerprint of a group's subscriptions, from a v2 heartbeat, with the previous one. Call after
 * consumer_register. Returns true if the client has to send its subscriptions again, because the fingerprint has
 * changed or because the subscriptions are unknown here. */
bool consumer_fingerprint(struct consumer_manager *m, struct str group, int32_t fingerprint, bool without_subs);
void consumer_unregister(struct consumer_manager *m, struct str group, struct str client_id, struct net_ref conn);
void consumer_conn_closed(struct consumer_manager *m, struct net_ref conn);
void consumer_expire(struct consumer_manager *m, int64_t now_ms, int64_t timeout_ms);
/* Sets the function that is called with each client of a group when members join or leave or topics change, under the
 * manager's lock; not for broadcasting groups. Changes that follow each other soon are told together. */
void consumer_on_change(struct consumer_manager *m,
                        void (*fn)(void *arg, struct str group, const struct consumer_client *member), void *arg);

/* Sets the event loop that tells the changes that were collected. Call before clients register. The loop has to end
 * before consumer_manager_free. */
void consumer_tell_on(struct consumer_manager *m, struct net_loop *loop);

/* Sets the function that is called with each group whose last connection is closed, under the manager's lock. */
void consumer_on_gone(struct consumer_manager *m, void (*fn)(void *arg, struct str group), void *arg);

/* Sets the function that is called with each connection that leaves a group, under the manager's lock. */
void consumer_on_left(struct consumer_manager *m, void (*fn)(void *arg, struct str group, struct net_ref conn),
                      void *arg);

/* Returns whether the group has consumers. info->from_where is static text. */
bool consumer_group_live(struct consumer_manager *m, struct str group, struct consumer_group_info *info);
/* Returns a group's subscription to a topic with a reference, which the caller releases. Returns NULL if the group or
 * its subscription is unknown; *group_known tells which. */
struct subscription *consumer_subscription(struct consumer_manager *m, struct str group, struct str topic,
                                           bool *group_known);
size_t consumer_count(struct consumer_manager *m, struct str group);
void consumer_clients(struct consumer_manager *m, struct str group, struct arena *a, struct consumer_client **clients,
                      size_t *n);
typedef void (*consumer_ids_writer)(struct buf *out, const struct consumer_client *clients, size_t n);
/* Returns the client ids of a group as text, in the arena; null: the group has no members, or out of memory. `write`
 * runs only if the members have changed since the last call, so it always has to be the same function. */
struct str consumer_ids_text(struct consumer_manager *m, struct str group, struct arena *a, consumer_ids_writer write);
bool consumer_find(struct consumer_manager *m, struct str group, struct str client_id, struct consumer_client *out,
                   struct arena *a);
/* Lists all subscriptions of a group. */
void consumer_subscriptions(struct consumer_manager *m, struct str group, struct arena *a,
                            struct subscription_data **subs, size_t *n);
/* Describes different subscriptions of a group's members: "topic T: 'a' by client X, 'b' by client Y". Returns null if
 * there are none. */
struct str consumer_differing(struct consumer_manager *m, struct str group, int64_t now_ms, struct arena *a);
/* Returns a client id that several connected members have; null: there is none. Members with the same id consume from
 * the same queues. */
struct str consumer_same_id(struct consumer_manager *m, struct str group, struct arena *a);
bool consumer_has_subscriptions(struct consumer_manager *m, struct str group);
bool consumer_subscribes(struct consumer_manager *m, struct str group, struct str topic);
void consumer_groups_of_topic(struct consumer_manager *m, struct str topic, struct arena *a, struct str **names,
                              size_t *n);

/* ---- connected producers ---- */
struct access;
struct producer_manager;
struct producer_manager *producer_manager_new(void);
void producer_manager_free(struct producer_manager *m);
void producer_register(struct producer_manager *m, struct str group, const struct consumer_client *client);
void producer_unregister(struct producer_manager *m, struct str group, struct str client_id, struct net_ref conn);
void producer_conn_closed(struct producer_manager *m, struct net_ref conn);
void producer_expire(struct producer_manager *m, int64_t now_ms, int64_t timeout_ms);
/* The permission that a producer needs to be sent a message of a topic. */
struct producer_need {
    struct access *access;
    unsigned permissions;
    struct str topic;
};
/* Find a producer: producer_of_client by its client id, for reply messages; producer_pick one of a group, in turn, for
 * transaction checks. Anybody may use any id and any group, so only producers count that have what is needed; NULL:
 * nothing. Both return false if there is none. */
bool producer_of_client(struct producer_manager *m, struct str client_id, const struct producer_need *need,
                        struct client_ref *out);
bool producer_pick(struct producer_manager *m, struct str group, const struct producer_need *need,
                   struct client_ref *out);
void producer_clients(struct producer_manager *m, struct str group, struct arena *a, struct consumer_client **clients,
                      size_t *n);
void producer_groups(struct producer_manager *m, struct arena *a, struct str **names, size_t *n);

#endif
