/*
 * Gives queues the entries that they lack in front, from the commit log: all of them if a queue is empty. That is how
 * a deleted topic comes back, and a queue that was emptied by mistake.
 *
 * A queue gets the records that lead to its first entry (recover/spans.h), back to the newest one with queue offset 0, the
 * last deletion of its topic, or the start of the log. Consumers see them all at once. Sends go on meanwhile.
 *
 * Threads: any that may block, for as long as it takes to read the log. store_stop_rebuild ends the call.
 */
#ifndef CROCKET_STORE_REFILL_H
#define CROCKET_STORE_REFILL_H

#include "base/err.h"
#include "base/str.h"

struct cq;
struct store;

struct refilled {
    struct cq *q;
    int64_t from, to;              /* queue offsets [from, to) that the queue lacks, or lacked */
    int64_t first_time, last_time; /* store times of these messages */
    int64_t log_end;               /* log offset behind the last of them */
};

struct refill_order {
    struct str topic; /* with its lite topics. Empty: all topics that `wanted` accepts */
    bool dry_run;
    void *arg;
    bool (*wanted)(void *arg, struct str topic);
    void (*found)(void *arg, const struct refilled *r); /* called for each queue that lacks entries; may be NULL */
    /* Called after each MiB of the log, and may sleep. False ends the call with ECANCELED. May be NULL. */
    bool (*go_on)(void *arg);
    /* The topic comes back from a deletion. Records that break a queue are restored from a replica, and the call fails
     * with EAGAIN while one that may have them cannot be asked. */
    bool was_deleted;
};

/* The entries are durable when it returns 0. After -1 with err, some queues may have theirs; it can be repeated. */
int store_refill(struct store *s, const struct refill_order *order, struct err *err);
/* Restores in the same way the records of a deleted topic within the log offsets [from, to), and changes no queue.
 * Returns how many are still missing from their queues, or -1 with err. */
int64_t store_repair_deleted(struct store *s, struct str topic, int64_t from, int64_t to, struct err *err);

#endif
