/*
 * Appends the records of grants (grant_record.h); life/grants.h reads them. The entries of a round share one record.
 *
 * A request waits until its record is as safe as an acknowledged message. It does not wait if replicas are missing, or if
 * the log takes nothing: consumers have to be able to drain a backlog then.
 *
 * Threads: functions with a broker_loop on that loop, the others on any.
 */
#ifndef CROCKET_BROKER_GRANT_GRANT_LOG_H
#define CROCKET_BROKER_GRANT_GRANT_LOG_H

#include "broker/grant/grant_record.h"
#include "broker/loop/broker_loop.h"

/* The entries of an event loop's present round. */
struct grant_round {
    struct loop_waiter waiter; /* in broker_loop.acks while there are any */
    struct buf entries, body;
    struct loop_put *first, **last; /* requests that wait for them; last is NULL between rounds */
};

struct grant_log {
    _Atomic int64_t next_version; /* an entry takes one while it holds the lock of the state that it describes */
    _Atomic int64_t from, grants_since, offsets_since; /* for the next head */
    atomic_bool is_on;                                 /* this broker has read the records, to continue them */
    atomic_bool is_behind;                             /* they lack a change, until the next snapshot */
    atomic_bool is_unread;                             /* this replica has begun to serve alone, and must read them */
    struct grant_round rounds[NET_MAX_LOOPS];
    pthread_mutex_t lock;                /* guards the members below */
    int64_t read_end;                    /* as a replica it has read the records before this log offset */
    struct grant_term {                  /* for life/grants_snapshot.c, while this broker is master */
        int64_t next_from, next_from_ms; /* queue offset and monotonic time of a snapshot that `from` is to move to */
        int64_t snapshot_entries, snapshot_at; /* size and log offset of the last one */
        int64_t next_expiry_ms;
        bool has_begun;   /* the store runs, and has had a step */
        uint64_t rewinds; /* offset_rewinds() at the last look */
    } term;
};

struct grant_log *grant_log_new(void);
void grant_log_free(struct grant_log *g);

/* Returns whether records can be written now. If not, the caller's change is left to the next snapshot. */
bool grant_log_takes(struct broker *b);

/* Refuses while this replica does not know what its master has granted. */
bool grants_are_known(const struct broker *b, struct refusal *no);

/* Returns the buffer to which entries of this round are appended; NULL: see grant_log_takes. */
struct buf *grant_entries(struct broker_loop *bl);
/* Has p->done called when the entries of this round are safe, or with PUT_FLUSH_SLAVE_TIMEOUT if that takes too long. The
 * result has no offsets. Returns false if there are no entries. */
bool grant_await(struct broker_loop *bl, struct loop_put *p);

/* Appends a head with these entries, which may be none. Sets *end to the log offset behind them. May block. */
bool grant_log_append(struct broker *b, const struct grant_head *head, const struct buf *entries, int64_t *end);
struct grant_head grant_log_head(const struct grant_log *g);
/* Returns whether a grant whose record ends at this log offset cannot be given yet. */
bool grant_must_wait(const struct broker *b, int64_t end);

#endif
