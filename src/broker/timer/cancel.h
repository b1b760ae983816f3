/*
 * An operator's cancellation of timed messages. It is a recall (recall.h) that the discard journal records first, and that works
 * whatever recallMessageEnable says. May block.
 */
#ifndef CROCKET_BROKER_TIMER_CANCEL_H
#define CROCKET_BROKER_TIMER_CANCEL_H

#include "base/arena.h"
#include "broker/access/caller.h"
#include "model/delayed.h"

struct broker;
struct timer_message;
struct timer_query;

#define CANCEL_HAS_NAMESAKES "other messages have its id and delivery time, and can only be cancelled together with it"

/* Returns whether the timer has yet to deliver the slot of a record. */
bool cancel_may_wait(const struct broker *b, const struct timer_message *m);
/* Returns why a message of the timer topic cannot be cancelled at any time; NULL: it can. */
const char *cancel_blocker(struct broker *b, const struct timer_message *m);
/* Returns whether the record is a recall that was stored before the slot of its message was delivered. */
bool cancel_is_effective(const struct broker *b, const struct timer_message *recall);

/* Calls `visit` with the log offset of each record that may wait, and of some others (timer_count.c). Returns false if they
 * cannot be read now, or if `visit` has returned false. */
bool timer_each_record(struct broker *b, const struct timer_query *query, bool (*visit)(void *arg, int64_t log_offset),
                       void *arg);

/* Cancels the messages with these offsets and ids, and sets their states. DELAYED_CANCELLED holds after any failover. */
bool messages_cancel(struct broker *b, const struct caller *c, struct str topic, struct delayed_message *all,
                     size_t count, struct arena *a, struct refusal *no);

#endif
