/*
 * Decides which records of the log make up a queue. Without __CRC32# no checksum covers a record's topic, queue or queue
 * offset, so these count only as far as its neighbours in the queue confirm them. The records on both sides of a break are
 * compared with their copies on a replica. If no copy helps, a lone record is distrusted, and never the records in front of
 * it. A sealed record (store_is_sealed) confirms itself. Do not extend these rules: enabledAppendPropCRC finds all damage.
 */
#ifndef CROCKET_STORE_RECOVER_SPANS_H
#define CROCKET_STORE_RECOVER_SPANS_H

#include "store/store_int.h"

enum { SPAN_GAP_MAX = 1024 };               /* records in a row that may be missing within one incarnation of a queue */
#define SPAN_NO_OFFSET (INT64_MAX / 64 + 1) /* stands for a queue offset that no record can have */

/* Records of one queue with consecutive queue offsets. */
struct record_span {
    int64_t from, to;
    int64_t reach; /* where the next record begins; above `to` behind a batch in an ordinary queue */
    int64_t records;
    int64_t log_at, last_at, log_end; /* log offsets of the first record, of the last one, and behind it */
    int64_t first_time, last_time;
    size_t first_run, n_runs; /* where the caller keeps their entries */
    bool is_sealed;           /* it is one record, and that is sealed */
    bool is_on_replica;       /* set by spans_repair: a lone record, which a replica has in the same place */
    bool is_kept;             /* set by spans_place, which also corrects `from` and `to` */
};

struct queue_spans {
    struct str topic;
    int32_t id;
    bool is_batch;
    bool is_foreign;        /* not wanted, but one damaged byte turns the name of a wanted queue into its name */
    int64_t wanted_to;      /* queue offset at which the newest span has to end; -1: unknown */
    struct record_span *at; /* newest first */
    size_t n, cap;
};

/* ---- spans.c ---- */

/* Restores the records of a topic's queues that a replica has in a place where they fit. Returns their number, or
 * -EAGAIN if there is damage and a replica cannot be asked now. May block. */
int64_t spans_repair(struct store *s, struct str topic, struct queue_spans *const *queues, size_t n);
/* Returns the record of a foreign queue that is the last one of q, with a damaged name; NULL: there is none. May block. */
const struct record_span *spans_lost_end(struct store *s, const struct queue_spans *q,
                                         const struct queue_spans *foreign);
/* Likewise, the record at queue offset 0 of a queue that begins at 1 without it. */
const struct record_span *spans_lost_start(struct store *s, const struct queue_spans *q,
                                           const struct queue_spans *foreign);
/* Marks the spans of the queue's newest incarnation. Gaps between them are records that were not found.
 * was_deleted: the spans are those of a deleted topic, and so most likely of one incarnation. */
void spans_place(struct queue_spans *q, bool was_deleted);

/* ---- restore.c, restore_range.c ---- */

/* Appends a replica's copy of the record at this log offset. size 0: unknown. Verdicts as for store_restore. */
enum read_verdict store_replica_copy(struct store *s, int64_t offset, int64_t size, struct buf *record);
/* Returns whether the record's topic, queue or queue offset is wrong, since that queue does not have it. */
bool store_is_misplaced(struct store *s, const struct msg_view *v);

#endif
