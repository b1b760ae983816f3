/*
 * Recalling a message that waits for its delivery time. message_recall may block.
 */
#ifndef CROCKET_BROKER_TIMER_RECALL_H
#define CROCKET_BROKER_TIMER_RECALL_H

#include "base/arena.h"
#include "broker/access/caller.h"

struct broker;
struct topic;

struct recall_args {
    struct str topic, handle; /* handle: the recall handle from the answer to the send */
    struct str producer_group;
    struct str broker; /* the broker to ask, for callers that choose among brokers; null: the handle is invalid */
    bool is_from_other_region; /* forwarded by the former home of a mirrored topic */
};
/* Recalls a message that waits for its delivery time. Sets *id to its message id, in the arena. */
bool message_recall(struct broker *b, const struct caller *c, const struct recall_args *args, struct arena *a,
                    struct str *id, struct refusal *no);
/* Reads the name of the broker that has the message from the recall handle. The name is in the arena. Returns false if
 * the handle is invalid. */
bool recall_handle_broker(struct arena *a, struct str handle, struct str *out);

/* ---- the steps of a recall, for cancel.c ---- */

/* Refuses unless this region can promise that a message of the topic is not delivered. */
bool recall_check_region(const struct topic *t, struct refusal *no);
/* Returns whether the recall is stored before the slot out_ms is delivered. *end: its end in the log; 0: nothing is stored. */
bool recall_store(struct broker *b, const struct caller *c, struct str topic, struct str id, int64_t out_ms,
                  int64_t born_until, int64_t *end);
/* Waits, as a send does, until the replicas have the log up to `end`: otherwise the next master would deliver the message. */
bool recall_await(const struct broker *b, int64_t end);

#endif
