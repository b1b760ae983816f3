/* Read-only queries on a queue (struct cq), whatever its storage. Any thread; nothing blocks. */
#ifndef CROCKET_STORE_QUEUE_QUEUE_H
#define CROCKET_STORE_QUEUE_QUEUE_H

#include "base/str.h"

/*
 * One queue of a topic. It lives as long as the store, unless it is that of a lite topic: these are freed when they are
 * empty and unused (lite.c). A thread that finds one may use it until the end of its round, step or task (os/grace.h).
 * To use it for longer, call one of the following functions before then. They do nothing for other queues.
 */
struct cq;

void cq_retain(const struct cq *q); /* until cq_release */
void cq_release(const struct cq *q);
void cq_keep(const struct cq *q); /* as long as the store lives; q may be NULL */
/* Lets this thread use a queue as if it had found it. Call while another holder cannot let go of it. */
void cq_borrow(const struct cq *q);

struct str cq_topic(const struct cq *q);
int32_t cq_id(const struct cq *q);
/* Returns the queue offset of the oldest message, where the queue begins. For compaction topics this can be a message
 * that is no longer in the commit log. (queues.c) */
int64_t cq_min(const struct cq *q);
int64_t cq_stored_min(const struct cq *q); /* likewise, but messages below the floor count (queues.c) */
/* Return the offset below which messages are hidden (store/floor.h), and below which because of a purge; 0: none are. */
int64_t cq_floor(const struct cq *q);
int64_t cq_purged(const struct cq *q);
int64_t cq_max(const struct cq *q); /* returns the queue offset behind the last message that consumers may read */
/* Returns the queue offset of the next message; unlike cq_max it counts messages that are not durable or replicated
 * yet. */
int64_t cq_next(const struct cq *q);
/* Returns the offset, limited to the range from cq_min to cq_max. */
static inline int64_t cq_within(const struct cq *q, int64_t offset)
{
    int64_t min = cq_min(q), max = cq_max(q);
    return offset < min ? min : offset > max ? max : offset;
}
/* Returns the log offset of the queue's oldest message; -1: unknown, or the message is not in the log. */
int64_t cq_begin_physical(const struct cq *q);
/* Returns a pointer that the broker may use for its own data, one per queue, NULL at first. The store never touches
 * it. */
void **cq_user(struct cq *q);

#endif
