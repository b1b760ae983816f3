/*
 * With orderly=key, a message waits only for the earlier ones of its queue that have the same sharding key. All but the
 * first message of a key are HELD_BEHIND. A message keeps its place until it is freed, so a handler that still runs after
 * a reset is not overtaken either.
 *
 * Ownership: part of struct process_queue. Threads: the event loop.
 */
#ifndef CROCKET_SDK_CONSUMER_KEYS_H
#define CROCKET_SDK_CONSUMER_KEYS_H

#include "sdk/consumer/process_queue.h"

/* Returns the table for a queue, which free() releases; NULL when out of memory. */
struct keys *keys_new(void);
/* Adds a message behind all others. */
void keys_add(struct held_message *h);
/* Removes a message, if it was added. Returns the message whose turn it is now, or NULL. */
struct held_message *keys_remove(struct held_message *h);

#endif
