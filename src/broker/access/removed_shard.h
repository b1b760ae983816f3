/*
 * A broker whose shard was removed, given up or replaced acknowledges no message: no consumer would get it, and producers
 * with an old route still come here. Only the record of a name server starts this state (model/shard.h), never a name
 * server that is silent or does not know the shard. A file keeps it over restarts, until the shard is admitted again.
 *
 * Threads: any.
 */
#ifndef CROCKET_BROKER_ACCESS_REMOVED_SHARD_H
#define CROCKET_BROKER_ACCESS_REMOVED_SHARD_H

#include "model/refusal.h"

struct broker;

void removed_shard_load(struct broker *b);                 /* before the broker gets requests */
void removed_shard_set(struct broker *b, bool is_removed); /* blocks if the state changes; one thread at a time */
/* Returns false with *no if the shard is removed. */
bool removed_shard_check(const struct broker *b, struct refusal *no);

#endif
