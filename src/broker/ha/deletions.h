/*
 * What the broker does when the store applies a deletion (store/deletion.h). It is the same on a master and on its
 * replicas, and happens at the same log offset.
 *
 * Threads: any that may block.
 */
#ifndef CROCKET_BROKER_HA_DELETIONS_H
#define CROCKET_BROKER_HA_DELETIONS_H

#include "store/deletion.h"

struct broker;
struct topic;

/* Drops consumer offsets, statistics and subscriptions of what was deleted. The configuration is not touched: a replica
 * may already have that of the next incarnation. */
void deletion_applied(struct broker *b, const struct store_deletion *d);
/* Deletes, on a replica, a topic whose master has neither its configuration nor messages. log_end: end of the log here
 * before the master said so. */
void deletion_follow(struct broker *b, const struct topic *t, int64_t log_end);
/* Repeats, at a start, what a crash may have undone: the offsets were saved before the last deletions. Call when the
 * queues are complete. */
void deletions_repeat(struct broker *b);
/* Saves the consumer offsets, syncs the records of all deletions so far, and notes that the offsets are newer. */
int deletions_save_offsets(struct broker *b, struct err *err);

#endif
