/*
 * New queues are known before they are written: they become readable first, and get messages only when running consumers
 * have found them. This is the rule for how long that takes, for all commands and the console.
 *
 * RocketMQ's clients fetch routes every 30 s. A broadcasting consumer of Java or Go then takes the new queues at its next
 * rebalance, up to 20 s later, and begins at their end. Other groups have offsets on the brokers, and only fall behind.
 *
 * Memory, errors and threads as in client.h.
 */
#ifndef CROCKET_CLIENT_ADMIN_NEW_QUEUES_H
#define CROCKET_CLIENT_ADMIN_NEW_QUEUES_H

#include "client/route.h"

enum { NEW_QUEUES_S = 35, NEW_QUEUES_BROADCAST_S = 55 };

struct rmq_queues_wait {
    int32_t seconds;
    struct str broadcaster; /* a connected group that makes it longer; null: none, or a broker has not said */
};

/* Returns how long the new queues of the topic have to be readable before they get messages. In doubt it is the longer time. */
struct rmq_queues_wait rmq_new_queues_wait(struct rmq_client *c, struct str topic);
/* Fails if a broadcasting group is connected, for changes that cannot wait. */
int rmq_check_no_broadcaster(struct rmq_client *c, struct str topic, struct err *err);
/* Returns whether the topic has no group and has never had a message, so that nobody has to find its new queues. A broker
 * that has just started does not know its consumers yet, which is why messages count. Returns false in doubt. */
bool rmq_topic_is_unused(struct rmq_client *c, struct str topic);

#endif
