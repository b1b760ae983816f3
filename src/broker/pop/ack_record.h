/*
 * Records of acknowledgements. Those of one round that belong to the same checkpoint share a record, which is added to the
 * loop's batch just before that is appended. So no request waits longer than for a record of its own.
 *
 * The log has them as JSON, for replicas, restarts and Java's broker. The revive thread of this process still reads each
 * record from the log, but takes its contents from memory.
 */
#ifndef CROCKET_BROKER_POP_ACK_RECORD_H
#define CROCKET_BROKER_POP_ACK_RECORD_H

#include "broker/loop/loop_put.h"
#include "broker/pop/pop_ack.h"

/* Adds 1 to POP_MAX_MESSAGES acknowledgements, and counts them. p->done is called later, with the result of their record.
 * Returns false if out of memory. Call on the loop. */
MUST_USE bool ack_record_add(struct broker_loop *bl, const struct popped_messages *m, struct loop_put *p);

/* The contents of the latest records in the log. A newer record displaces one that was not taken in time. Thread-safe. */
struct written_acks;

struct written_acks *written_acks_new(void);
void written_acks_free(struct written_acks *all);
/* Call when the log may have been cut. */
void written_acks_clear(struct written_acks *all);
/* Like pop_record_read for a record of the revive log, with the names in the arena. Returns false if it has to be parsed. */
bool written_acks_take(struct written_acks *all, const struct msg *m, struct arena *a, struct pop_acks *out);

#endif
