/*
 * A message as people describe it, by the options of a command or the members of a JSON object: its settings are checked
 * and become properties, a queue and, for a transaction, a second request. Memory, errors and threads as in client.h;
 * rmq_draft_free frees the properties.
 */
#ifndef CROCKET_CLIENT_DRAFT_H
#define CROCKET_CLIENT_DRAFT_H

#include "client/message/send.h"

enum rmq_setting {
    RMQ_KEYS,
    RMQ_TAG,
    /* A message has one of these at most. */
    RMQ_ORDER,       /* sharding key: messages with the same one go to the same queue */
    RMQ_DELAY_LEVEL, /* level of messageDelayLevel */
    RMQ_DELAY,       /* length of time, such as "30s" */
    RMQ_AT,          /* time of delivery */
    RMQ_TRANSACTION, /* "commit" (also ""), "rollback", or "unknown": the broker asks the producer group for the result */
    RMQ_SETTINGS
};

struct rmq_draft {
    const char *group;            /* producer group */
    const char *const *names;     /* name of each setting in the caller's errors, such as "--order" */
    struct str set[RMQ_SETTINGS]; /* values as given; null: not given */
    struct buf properties;        /* made by the functions below */
    int32_t result;               /* end of the transaction, as bits of a sysFlag; 0: none is sent */
};

/* Adds a property. One that has a meaning in RocketMQ, such as DELAY, has it here too; __SHARDINGKEY is the same as
 * RMQ_ORDER. */
int rmq_draft_property(struct rmq_draft *d, struct str name, struct str value, struct err *err);
/* Checks the settings and adds their properties. Call it once, after the user properties. */
int rmq_draft_finish(struct rmq_draft *d, struct err *err);
void rmq_draft_free(struct rmq_draft *d);

/* Returns the queue for a message: by its sharding key, as Java's SelectMessageQueueByHash, otherwise by turn. `queues`
 * are all queues of the topic; count is at least 1. */
const struct rmq_queue *rmq_draft_queue(const struct rmq_draft *d, const struct rmq_queue *queues, size_t count,
                                        size_t turn);
/* Returns whether the messages can share a request (rmq_send_many): see msg_property_may_be_packed. */
bool rmq_draft_is_plain(const struct rmq_draft *d);
/* Sends a message, and ends its transaction if it has one. stamp: see struct rmq_message. */
int rmq_draft_send(struct rmq_client *c, const struct rmq_draft *d, const struct rmq_queue *to, struct str body,
                   struct buf *stamp, struct rmq_sent *out, struct err *err);
/* The same, to a queue that it chooses. */
int rmq_draft_send_to_topic(struct rmq_client *c, const struct rmq_draft *d, struct str topic, struct str body,
                            struct rmq_sent *out, struct err *err);

#endif
