/*
 * A second record of where each queue ends. A queue that has lost its folder, or its last entries to zeros, looks intact:
 * it would hide those messages, and give their offsets to new ones.
 */
#ifndef CROCKET_STORE_QUEUE_ENDS_H
#define CROCKET_STORE_QUEUE_ENDS_H

#include <stdint.h>

#include "base/err.h"

#define QUEUE_ENDS_FILE "queueends"

struct store;

/* Saves the ends of the queues, whose entries are durable up to the log offset `mark`. Only the checkpointer calls it. */
int queue_ends_save(struct store *s, int64_t mark, struct err *err);
/* Compares the loaded queues with the saved ends; `mark` is the log offset up to which their entries count as durable. A
 * shorter queue gets its end back if the missing messages have left the log. Sets *from to the log offset from which
 * records have to be dispatched again, or to INT64_MAX if no queue is shorter. */
int queue_ends_compare(struct store *s, int64_t mark, int64_t *from, struct err *err);

#endif
