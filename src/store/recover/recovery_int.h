/* Internals of recovery, shared by recovery*.c. */
#ifndef CROCKET_STORE_RECOVERY_INT_H
#define CROCKET_STORE_RECOVERY_INT_H

#include "store/log/cursor.h"
#include "store/recover/recovery.h"

/* Limit for queue offsets: a larger one, multiplied by the size of an entry, could overflow. */
static const int64_t QUEUE_OFFSET_MAX = INT64_MAX / 64;

/* A queue with new entries that are not visible yet. */
struct touched {
    struct cq *q;
    uint64_t loops; /* bit mask of the event loops to wake for the new entries */
};

struct recovery {
    struct store *s;
    struct clog_cursor cursor;
    int64_t start, limit;
    /* Log offset up to which the log is durable according to the checkpoint; -1: the checkpoint does not say it. */
    int64_t safe;
    int64_t dispatched; /* after a clean stop: all records below this offset have their queue entries; otherwise -1 */
    /* Log offset from which the log must be read again, because a queue lacks entries from before `start`; -1: none. */
    int64_t again;
    /* Offset of the last record read if it ends in zeros, because writing it was interrupted; otherwise -1. */
    int64_t torn;
    /* The last queue that an intact record did not continue, as TOPIC/ID, and the log offset of that record. */
    char misfit_queue[300];
    int64_t misfit;
    bool misfit_is_proven; /* the CRC of that record covers its queue offset, so the queue is what is damaged */
    bool anew;             /* some queues are rebuilt although the checkpoint declares them durable */
    int64_t records, last_time;
    int64_t persist_at, progress_at, begun_ms;
    bool in_pieces; /* the caller reads the log in pieces, writes the queues and reports progress */
    struct touched *touched;
    size_t n_touched, cap_touched;
};

enum { RECOVERY_PERSIST_EVERY = 64 << 20 }; /* bytes of log read between two writes of queue files */

/* ---- recovery_start.c ---- */

/* Decides at which log offset to begin, removes queue entries that cannot be trusted, and places the cursor. */
int recovery_prepare(struct recovery *r, struct err *err);
void recovery_begin_at(struct recovery *r, int64_t start);
/* Lowers queues_mark in the checkpoint file. Call before queues are rebuilt that the checkpoint declares durable. */
int recovery_take_marks_back(struct recovery *r, struct err *err);
/* Reads the first record of the segment at `base`. Returns 1; 0: there is none, or its CRC is wrong; or a negative errno
 * value. The view points into the cursor's buffer. */
int recovery_first_record(struct store *s, int64_t base, struct msg_view *view, struct clog_cursor *c);

/* ---- recovery_end.c ---- */

/* Fails if the log was durable beyond `end`: then data is damaged, and not just unsynced. Otherwise keeps
 * what is about to be cut off. */
int recovery_check_end(struct recovery *r, int64_t end, struct err *err);
/* Describes an error (negative errno value) in reading the log at this offset. Returns -1. */
int recovery_unreadable(struct store *s, int64_t offset, int error, struct err *err);

#endif
