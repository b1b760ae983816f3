/*
 * The balance of a consumer group: where the messages of a topic are. It is computed from positions and counters,
 * without reading messages.
 *
 * A group has a retry topic for each topic that it pops, but only one for all topics that it pulls, and only one
 * dead-letter topic. Messages in the latter two are part of the group's balance over all topics; in the balance of a
 * single topic they count as consumed.
 *
 * Threads: any. Numbers may differ by what is moving at the moment.
 */
#ifndef CROCKET_BROKER_ADMIN_BALANCE_H
#define CROCKET_BROKER_ADMIN_BALANCE_H

#include "broker/access/caller.h"
#include "model/balance.h"

struct broker;

/* Returns the balance of a group in a topic. topic null: in all topics for which the group has offsets, with retries and
 * dead letters. */
bool group_balance(struct broker *b, const struct caller *c, struct str group, struct str topic, struct balance *out,
                   struct refusal *no);

/* Returns how many messages of a topic wait for a delay or a delivery time. They are not stored in the topic yet. */
int64_t timed_messages(const struct broker *b, struct str topic);
/* Counts the retries that wait for a group outside the topic: those of its pops of the topic, and all of its pulls. An
 * ordered group has none, as it retries within the queue. */
int64_t group_open_retries(struct broker *b, struct str group, struct str topic);

#endif
