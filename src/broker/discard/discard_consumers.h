/*
 * Discards of consumer groups: a consumer passes messages that are expired or damaged, or an operator takes unread
 * messages away from a group. Messages that a filter refuses, that compaction has replaced, or that lie before the
 * starting point of a new group are not discards.
 */
#ifndef CROCKET_BROKER_DISCARD_DISCARD_CONSUMERS_H
#define CROCKET_BROKER_DISCARD_DISCARD_CONSUMERS_H

#include "base/must_use.h"
#include "model/discard.h"
#include "model/refusal.h"
#include "store/store.h"

struct broker;

/* ---- consumers; any thread ---- */

/* discard_pass for the gap at which a group's read has stopped. */
MUST_USE bool discard_pass_gap(struct broker *b, struct str group, const struct cq *q, const struct read_gap *gap);
/* Returns DISCARD_PURGED or DISCARD_TOO_OLD if the message is below the floor of its queue, else NULL. q may be NULL. */
const char *discard_why_hidden(const struct cq *q, int64_t offset);
/* Returns whether the log file that was deleted last went for its age, and before this time. */
bool discard_log_expired_before(struct broker *b, int64_t time_ms);
/* Records expired messages past which a consumer has moved its offset by itself. That does not wait, as clients do not
 * wait for commits. q may be NULL. */
void discard_before_commit(struct broker *b, struct str group, struct str topic, int32_t queue_id, const struct cq *q,
                           int64_t offset);

/* ---- operators; not on an event loop ---- */

/* Records what it means that an operator sets a group's offset: the messages up to a later offset are skipped, and those
 * from an earlier one on are no longer. Call discard_order_is_kept before the offset is set. */
void discard_reset(struct broker *b, struct str group, struct str topic, int32_t queue_id, int64_t offset);
/* Takes the commits of the next seconds for a reset: tools set the offsets of a group without consumers that way, when the
 * broker has answered that it cannot tell any client. */
void discard_expect_reset(struct broker *b, struct str group, struct str topic);
/* Calls discard_reset for each offset that a group is to take over from another one. */
MUST_USE bool discard_clone(struct broker *b, struct str from_group, struct str group, struct str topic,
                            struct refusal *no);
/* Records what each group has not consumed of a topic. False: out of memory. */
MUST_USE bool discard_unread(struct broker *b, struct str topic, enum discard_reason reason, const char *detail);
/* Records an order whose ranges are sorted, and not in the journal yet. False: out of memory. */
MUST_USE bool discard_order_of(struct broker *b, const struct discard *ranges, size_t count);
/* Makes the ranges of an order one record for each topic and reason, durably. They reach the replicas with the changed
 * table, before the operator gets the response. */
MUST_USE bool discard_order_is_kept(struct broker *b, struct refusal *no);
/* Record, durably, what groups have not consumed of a topic, or a group of its topics (only: of that one; null: of all).
 * Call before the deletion. */
MUST_USE bool discard_topic_unread(struct broker *b, struct str topic, struct refusal *no);
MUST_USE bool discard_group_unread(struct broker *b, struct str group, struct str only, struct refusal *no);

/* ---- accounting; not on an event loop ---- */

/* Messages of a queue that a group has passed without getting them. */
struct missed_messages {
    int64_t expired;   /* deleted by retention */
    int64_t discarded; /* for any other reason */
};
/* Counts those below an offset. */
struct missed_messages discard_missed(struct broker *b, struct str group, struct str topic, int32_t queue_id,
                                      int64_t below);
/* Returns whether the group may have missed more than that, of which the journal has only a total for several groups. */
bool discard_missed_is_incomplete(struct broker *b, struct str group, struct str topic);
/* Counts the messages that were discarded while they waited for their time to enter a topic, such as retries. */
int64_t discard_missed_waiting(struct broker *b, struct str topic);

#endif
