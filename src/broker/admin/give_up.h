/*
 * Messages within their retention, when they leave with the topic or the broker. An operator has to give
 * them up, and the discard journal records that. Not on an event loop.
 */
#ifndef CROCKET_BROKER_ADMIN_GIVE_UP_H
#define CROCKET_BROKER_ADMIN_GIVE_UP_H

#include "base/str.h"
#include "model/refusal.h"

struct broker;
struct caller;
struct cq;

enum given_up {
    GIVEN_UP_WITH_TOPIC,  /* all messages; the topic is deleted next, and restoreTrash takes the record back */
    GIVEN_UP_WITH_BROKER, /* all messages */
    GIVEN_UP_OUTSIDE_LOG, /* those that Apache RocketMQ cannot read */
};

/* Records the messages of a queue, from an offset on. Call discard_order_is_kept afterwards. */
void queue_give_up(struct broker *b, const struct cq *q, int64_t from, enum given_up what);
/* Records the messages as discarded, durably. Deletes nothing. */
bool topic_give_up(struct broker *b, const struct caller *c, struct str topic, enum given_up what, struct refusal *no);
/* Records that the messages of another, lost shard are given up. id: that of the shard's entry. */
bool shard_give_up(struct broker *b, struct str shard, int64_t id, struct refusal *no);
/* Returns how many messages the journal has as given up with their topic or this broker. */
int64_t given_up_here(struct broker *b);
/* Records that number for another broker, whose journal leaves the cluster with it. */
bool given_up_elsewhere(struct broker *b, struct str broker, int64_t messages, struct refusal *no);

#endif
