/*
 * Messages that a topic's retention still promises, when they leave with the topic or the broker. An operator has to give
 * them up, and the discard journal records that. Not on an event loop.
 */
#ifndef CROCKET_BROKER_ADMIN_GIVE_UP_H
#define CROCKET_BROKER_ADMIN_GIVE_UP_H

#include "base/str.h"
#include "model/refusal.h"

struct broker;
struct caller;

enum given_up {
    GIVEN_UP_WITH_TOPIC,  /* all messages; the topic is deleted next, and restoreTrash takes the record back */
    GIVEN_UP_WITH_BROKER, /* all messages */
    GIVEN_UP_OUTSIDE_LOG, /* those that Apache RocketMQ cannot read */
};

/* Returns whether the topic itself asks for a retention (model/retention.h). */
bool topic_has_promise(struct broker *b, struct str topic);
/* Records the messages as discarded, durably. Deletes nothing. */
bool topic_give_up(struct broker *b, const struct caller *c, struct str topic, enum given_up what, struct refusal *no);
/* Records that the messages of another, lost shard are given up. id: that of the shard's entry. */
bool shard_give_up(struct broker *b, struct str shard, int64_t id, struct refusal *no);

#endif
