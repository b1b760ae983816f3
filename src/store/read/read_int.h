/*
 * What the store does when a read fails, for the files of read/ and recover/. All functions may be called on any thread;
 * those that read may block.
 */
#ifndef CROCKET_STORE_READ_READ_INT_H
#define CROCKET_STORE_READ_READ_INT_H

#include "store/store_int.h"

/* ---- bad_blocks.c, record.c: bytes and records of the log ---- */

enum log_read {
    LOG_READ_OK,
    LOG_READ_FAILED,    /* says nothing about the data: try again later */
    LOG_READ_BAD_BLOCK, /* the disk has refused a block for STORE_BAD_BLOCK_MS, but gives those around it */
    LOG_READ_NO_RECORD, /* the bytes were read, and no record begins there */
};

enum { STORE_BAD_BLOCK_MS = 5000 };

/* Copies n bytes that lie in one file of the log. */
MUST_USE enum log_read store_read_bytes(struct store *s, int64_t at, void *out, size_t n);
/* Makes the window hold n bytes at `at`, which lie in one file of the log, and perhaps more. */
MUST_USE enum log_read store_window_fill(struct store *s, struct store_window *w, int64_t at, size_t n);
/* Decodes the record at the offset, if it has at most `max` bytes. Checks neither its CRC nor whether it is visible. */
MUST_USE enum log_read store_fetch(struct store *s, int64_t at, int64_t max, struct store_window *w,
                                   struct msg_view *view);

/* ---- get.c, warm.c: reading queues ---- */

/* Ends a read that began at `offset` before undeliverable messages, which end at `to`. If the read has got further than
 * `offset`, it returns what it has, and the next one names the gap. */
void store_name_gap(struct get_result *out, int64_t offset, enum read_verdict why, int64_t to, int64_t log_offset);
/* Reads the entry of the message at the queue offset, with its store time; also below the floor. In a compaction topic
 * that message may have been removed: then it is the next one. */
MUST_USE enum read_verdict store_time_entry(struct store *s, struct cq *q, int64_t offset, struct store_entry *e);
/* Brings [from, to) of the log into memory. False: it cannot be read. */
MUST_USE bool store_load(struct store *s, int64_t from, int64_t to);
/* Looks at the log behind what a read has found, before that is used. Returns true if the read should be GET_COLD once, so
 * that store_warm plans the next read-ahead. */
bool store_look_ahead(struct store *s, const struct get_result *r, bool may_block);
/* Like store_is_resident for [from, to) of the log, but also asks about its newest part. */
bool store_is_cached(struct store *s, const struct log_segment *seg, int64_t from, int64_t to);
/* Notes that [from, to) of the log is about to be read from the disk, and with it what the kernel may add. */
void store_note_disk_read(struct store *s, int64_t from, int64_t to);

/* ---- plan.c: which parts of the log are read for a queue ---- */

enum { STORE_READ_AHEAD = 4 << 20 }; /* a dense backlog is read ahead in steps of this many bytes */

struct queue_want {
    struct cq *q;
    int64_t position; /* -1: unknown */
    uint32_t count, bytes;
    store_filter_fn filter;
    void *filter_arg;
};
struct read_plan {
    int64_t entries;         /* for how many the records were read; at least 1 */
    struct store_span ahead; /* for store_read_ahead */
    bool has_failed;         /* something among the records cannot be read */
};
/* Brings the first of the wanted records into memory: as many as a consumer should wait for. */
struct read_plan store_prefetch(struct store *s, const struct queue_want *want);

/* Read-ahead would fail together with a bad block. */
static inline bool store_may_read_ahead(const struct store *s)
{
    return atomic_load_explicit(&s->reads.faults.n_blocks, memory_order_relaxed) == 0;
}

/* ---- intact.c: records that come from the disk again ---- */

/* Returns whether the record may have been read from the disk since it was written or compared. */
static inline bool store_is_reread(const struct store *s, int64_t offset)
{
    return offset < atomic_load_explicit(&s->reads.reread_end, memory_order_relaxed);
}
/* Notes that [from, to) of the log is about to be read from the disk, so that its records need a check. */
void store_note_reread(struct store *s, int64_t from, int64_t to);
/* Notes that a record matches its checksums, as it is in the page cache now. */
void store_note_intact(struct store *s, const struct msg_view *v);
/* Decodes the record at this log offset, which has at most `size` mapped bytes. False: it must not be delivered. */
MUST_USE bool store_decode_intact(struct store *s, const uint8_t *record, size_t size, int64_t offset,
                                  struct msg_view *v);
/* Returns whether all records of a range of the log may be delivered, as far as that is in doubt. */
MUST_USE bool store_range_intact(struct store *s, const struct store_range *g);

/* ---- restore.c, restore_range.c: records from other copies ---- */

/* Replaces the damaged record at the offset by its copy from a replica or from tiered storage. size 0: unknown. Returns
 * READ_FOUND, READ_DAMAGED if no copy has it, or READ_UNREADABLE if one cannot be asked now. */
MUST_USE enum read_verdict store_restore(struct store *s, int64_t offset, int32_t size);
/* The same for an offset that a request names. It does not wait for other copies: the request is refused either way, and
 * two replicas with the same damage would wait for each other. */
MUST_USE enum read_verdict store_restore_named(struct store *s, int64_t offset, int32_t size);
/* The same for a reader that knows that a record begins at the offset, since the one before ends there. */
MUST_USE enum read_verdict store_restore_next(struct store *s, int64_t offset);
/* Moves *at to the next file if the blank record that closes a file begins there. LOG_READ_NO_RECORD: it does not. */
MUST_USE enum log_read store_pass_blank(struct store *s, struct store_window *w, int64_t *at);
/* Returns READ_FOUND if the record's queue has an entry for it, READ_DAMAGED if not. Repairs nothing. */
MUST_USE enum read_verdict store_has_entry(struct store *s, const struct msg_view *v);
/* Pins the memory that holds a restored record which could not be written to the log. NULL: there is none. */
struct log_segment *store_pin_restored(struct store *s, int64_t offset);

/* ---- verify.c, reindex.c: queue entries ---- */

static inline bool store_is_in_log(const struct store *s, const struct store_entry *e)
{
    return cq_entry_valid(e) && !cq_entry_blank(e) && e->physical_offset >= clog_min(s->log) &&
           e->physical_offset <= clog_max(s->log) - e->size;
}
/* Returns whether a record may be delivered: it matches its checksums. */
bool store_record_intact(const struct store *s, const struct msg_view *v);
/* Logs and counts a message that cannot be delivered. v: the readable part of its record, or NULL. */
void store_report_damage(struct store *s, int64_t offset, const struct msg_view *v, const char *what);
/* Returns whether `e` is the right entry for the record at this position of the queue. */
bool store_entry_fits(const struct store *s, const struct cq *q, int64_t position, const struct store_entry *e,
                      const struct msg_view *v);
/* Writes a wrong or lost entry, and those next to it, anew from the log before log_end. READ_FOUND: done; READ_DAMAGED:
 * the log has no record for it; READ_EXPIRED: not any more; READ_UNREADABLE: not finished, call again. */
MUST_USE enum read_verdict store_reindex(struct store *s, struct cq *q, int64_t position, int64_t log_end);

/* ---- stalls.c ---- */

/* Records the verdict of a read at a queue offset, or with q NULL at a log offset. Returns the verdict. */
enum read_verdict store_note_read(struct store *s, const struct cq *q, int64_t offset, enum read_verdict verdict);
/* Returns whether a read at this queue offset has failed a moment ago, so that another attempt is not worthwhile yet. */
bool store_has_just_failed(struct store *s, const struct cq *q, int64_t offset);

#endif
