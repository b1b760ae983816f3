/*
 * Connected clients: producers and consumers of a group, and what a consumer reports about itself. Memory, errors and
 * threads as in client.h.
 */
#ifndef CROCKET_CLIENT_ADMIN_CONNECTION_H
#define CROCKET_CLIENT_ADMIN_CONNECTION_H

#include "client/message/query.h"
#include "model/subscription.h"

struct rmq_connection {
    struct str client_id, address, language;
    const struct json *properties; /* how the application describes the client: names and texts; may be NULL */
    int64_t version;               /* client version, as an ordinal of Java's MQVersion */
    struct str group;              /* group and updated_ms: set only by rmq_all_producers */
    int64_t updated_ms;
};
struct rmq_connections {
    struct rmq_connection *items;
    size_t count;
};

struct rmq_consumers {
    struct rmq_connections clients;
    struct subscription_data *subscriptions;
    size_t subscription_count;
    struct str consume_type, message_model, consume_from_where;
    /* Differing subscriptions: "topic T: 'a' by client X, 'b' by client Y"; null if all are equal, or unknown. */
    struct str differing;
    struct str same_id; /* client id that several consumers use; null: none, or unknown */
};
/* Returns the consumers of a group. address NULL: asks the first broker that knows the group. err->code is
 * RESP_CONSUMER_NOT_ONLINE if no consumer of the group is connected. */
int rmq_consumers(struct rmq_client *c, const char *address, struct str group, struct rmq_consumers *out,
                  struct err *err);

/* Returns the producers of one group, from the first broker of the topic that knows the group. */
int rmq_producers(struct rmq_client *c, struct str topic, struct str group, struct rmq_connections *out,
                  struct err *err);
int rmq_all_producers(struct rmq_client *c, const char *address, struct rmq_connections *out, struct err *err);

struct rmq_held_queue {
    /* Times of the client's last pull or pop, and of its last consumed message. */
    int64_t asked_ms, consumed_ms;
    int64_t waiting; /* messages received and not yet consumed */
};
struct rmq_consumer_info {
    struct str json; /* everything that the consumer reported, as JSON */
    struct message_queue *queues;
    struct rmq_held_queue *held; /* state of each queue */
    size_t queue_count;
};
int rmq_consumer_info(struct rmq_client *c, const char *address, struct str group, struct str client_id,
                      bool with_stacks, struct rmq_consumer_info *out, struct err *err);

/* libcrocket names C++ in its requests, whatever the application's language, as brokers choose formats by that. Asks such
 * consumers for theirs, for a second at most, or until one does not respond. */
void rmq_ask_languages(struct rmq_client *c, struct str group, struct rmq_connections *all);

/* Makes one consumer consume a stored message again, through the broker at which it was found. *result is the consumer's ConsumeMessageDirectlyResult. */
int rmq_deliver(struct rmq_client *c, const struct rmq_found *found, struct str group, struct str client_id,
                struct str *result, struct err *err);

#endif
