/* The messages in flight of ordered pops, as lines of life/leases.h. Threads: any that may block, except where
 * noted. */
#ifndef CROCKET_BROKER_POP_POP_LEASES_H
#define CROCKET_BROKER_POP_POP_LEASES_H

#include "base/json/json.h"

struct broker;
struct broker_loop;
struct pop_queue;

/* Adds the queue's state to the grants of this round (grant/grant_log.h). Call on the loop, without the queue's lock. */
void pop_lease_changed(struct broker_loop *bl, struct pop_queue *q);
void pop_leases_write(struct broker *b, struct buf *out);
/* ahead_ms: by how much this clock is ahead of the writer's. Returns false if out of memory. */
bool pop_lease_take(struct broker *b, const struct json *line, int64_t ahead_ms);
/* Takes an entry of the record at this log offset, unless the state here is newer. */
bool pop_lease_restore(struct broker *b, const struct json *line, int64_t log_offset);
/* Forgets all of them, or only those that the group's offset has passed. */
void pop_leases_drop(struct broker *b, bool all);

#endif
