/* Internals of pulling. Not for other modules. */
#ifndef CROCKET_BROKER_PULL_PULL_INT_H
#define CROCKET_BROKER_PULL_PULL_INT_H

#include "broker/loop/broker_loop.h"
#include "broker/pull/pull.h"

/* pull_check.c: checks the pull and sets all members of op except `face`. Returns false if refused: there is then
 * nothing to free. */
bool pull_check(struct broker_loop *bl, struct net_ref conn, const struct pull_args *a, struct pull_op *op,
                struct refusal *no);

/* pull_begin.c: sets the pull back if it would skip messages that its group is owed. Returns true if that is not known yet:
 * the pull has then ended, and the client repeats it. */
bool pull_awaits_start(struct pull_op *op, const struct pull_args *a);
/* Commits an offset in the pull's queue. A group's first one also goes into the log. */
void pull_commit(const struct pull_op *op, int64_t offset);
/* Commits the offset where a new group begins to pull. */
void pull_note_begin(const struct pull_op *op, bool lite);

/* pull_segment.c: converts results of a segment to those of the whole queue, then calls the client's functions. */
extern const struct pull_face pull_segment_face;

/* pull_result.c: the functions below end the pull. */
void pull_found(struct pull_op *op, const struct get_result *get);
void pull_not_found(struct pull_op *op, const struct get_result *get);
void pull_drop(struct pull_op *op); /* ends the pull without a result, because the client no longer waits */
/* Ends the pull if the group's offset was reset: the client gets the new offset. a: arguments of a new pull; NULL if
 * the pull has waited. Returns false if there was no reset. */
bool pull_tell_reset(struct pull_op *op, const struct pull_args *a);
void pull_tell_to_repeat(struct pull_op *op); /* with an error if the broker stops, or the read has met a batch */
/* Ends the pull if the queue has moved to another broker or permissions have changed while it waited. The client then
 * pulls again, and gets the new route or a refusal. */
bool pull_tell_to_ask(struct pull_op *op);

/* Records the group's pull offset, which can be ahead of the committed one. */
void pull_note(const struct pull_op *op, int64_t next);
static inline bool pull_is_no_queue(enum get_status s)
{
    return s == GET_NO_MATCHED_LOGIC_QUEUE || s == GET_NO_MESSAGE_IN_QUEUE;
}

/* Returns whether messages may be missing only because this slave has not copied them yet. The consumer may have got
 * later ones from the master, and should return to it. */
static inline bool pull_is_behind_master(const struct broker *b)
{
    return broker_is_slave(b) && !b->store_conf->offsetCheckInSlave;
}

#endif
