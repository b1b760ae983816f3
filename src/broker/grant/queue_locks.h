/*
 * Requests for queue locks: consumers that consume in order lock their queues for a minute, and renew the locks. A change
 * of the owner is a record of the log (grant_log.h); a renewal writes nothing.
 *
 * Threads: the event loop `bl`. With NULL, any that may block.
 */
#ifndef CROCKET_BROKER_GRANT_QUEUE_LOCKS_H
#define CROCKET_BROKER_GRANT_QUEUE_LOCKS_H

#include "broker/access/caller.h"
#include "model/message_queue.h"

struct broker;
struct broker_loop;

struct lock_request {
    struct str group, client_id;
    struct message_queue *queues;
    size_t n;
};

enum locking {
    LOCKING_DONE,
    LOCKING_REFUSED,
    LOCKING_BLOCKS, /* a new lock has to wait for its record: repeat the call off the event loop */
};

/* Locks the queues for a client of the group, or renews its locks. Queues that it does not get are removed from `rq`. */
enum locking queues_lock(struct broker *b, struct broker_loop *bl, const struct caller *c, struct lock_request *rq,
                         struct refusal *no);
/* Unlocks queues. Locks of other clients are not changed. */
bool queues_unlock(struct broker *b, struct broker_loop *bl, const struct caller *c, const struct lock_request *rq,
                   struct refusal *no);

#endif
