/*
 * Export and import of a queue's compaction log, which outlives the commit log: for replicas and for tiered storage.
 *
 * A log travels as pieces of whole records in the order of their queue offsets. An import merges them with the records
 * that the queue has, and replaces its files in one step: after a crash it has happened completely or not at all.
 *
 * Threads: any that may block; an import belongs to one thread, and must end before store_close.
 */
#ifndef CROCKET_STORE_COMPACTED_H
#define CROCKET_STORE_COMPACTED_H

#include "base/buf.h"
#include "store/store.h"

/* The state of a compaction log, in queue offsets. */
struct compacted_state {
    /* The log has the newest message of each key among those in [from, end). from is above 0 if earlier messages had
     * left the commit log before this broker saw them. */
    int64_t from, end;
    /* Compacted up to here; -1: never. Pieces fit together only if this is the same for all of them: a compaction in
     * between may have removed the deletion of a key whose value was in an earlier piece. */
    int64_t compacted;
    bool doubtful; /* records may be missing behind `from`, too: a file was lost, or a record is damaged */
};

/* Calls fn for each queue of a compaction topic. */
void store_each_compacted(struct store *s, void (*fn)(void *arg, struct cq *q), void *arg);
/* False: the queue has no compaction log. */
bool store_compacted_state(const struct cq *q, struct compacted_state *out);
/* Makes readers below the log's own `from` wait, also after a restart, because a replica has the log from this offset on.
 * An import ends the wait, and so does INT64_MAX unless tiered storage has the keys. */
void store_compacted_await(struct cq *q, int64_t from);
bool store_compacted_is_awaited(const struct cq *q);

/* Appends about max_bytes of records to `out`, from queue offset *next on, and advances *next. The piece is the last one
 * if *next has reached state->end. The queue is not compacted in the following minute. -1 with err: try again later. */
int store_compacted_export(struct cq *q, int64_t *next, size_t max_bytes, struct buf *out,
                           struct compacted_state *state, struct err *err);

/* Where a damaged record is fetched from. */
struct compacted_source {
    void *arg;
    /* Appends another replica's record at the queue offset. READ_EXPIRED: a compaction there has removed it; READ_DAMAGED:
     * none has it; READ_UNREADABLE: one cannot say now. On threads that may block. */
    enum read_verdict (*read)(void *arg, const struct cq *q, int64_t offset, struct buf *out);
};
/* source must exist until store_close has returned. */
void store_set_compacted_source(struct store *s, const struct compacted_source *source);

struct compacted_import;

/* from: compacted_state.from of the source. NULL with err; EBUSY: the queue is being compacted or imported. */
struct compacted_import *store_import_begin(struct cq *q, int64_t from, struct err *err);
/* Checks and adds the next piece. -1 with err: only store_import_free is left. */
int store_import_add(struct compacted_import *im, const uint8_t *records, size_t len, struct err *err);
/* Marks the result as doubtful, because the source is. */
void store_import_doubt(struct compacted_import *im);
/* Makes the import durable and visible. end: compacted_state.end of the last piece. -1 with err. EAGAIN: the consume queue
 * has not reached `end` yet, and the call may be repeated. ESTALE: the source is too far behind this broker, or the topic
 * was deleted. */
int store_import_commit(struct compacted_import *im, int64_t end, struct err *err);
void store_import_free(struct compacted_import *im); /* discards an import that is not committed; accepts NULL */

#endif
