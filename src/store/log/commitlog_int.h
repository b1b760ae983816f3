/*
 * Internals of the commit log, shared by commitlog.c (appending, reading, syncing), segments.c (creating, opening,
 * removing files), load.c (finding the files at the start), prewrite.c and preload.c.
 *
 * Who changes what: `written` and the last segment under the append lock; segs and count under table_lock; the preparer
 * sets `next` and the appender takes it; `dead` is a lock-free stack.
 */
#ifndef CROCKET_STORE_LOG_COMMITLOG_INT_H
#define CROCKET_STORE_LOG_COMMITLOG_INT_H

#include <pthread.h>

#include "store/log/commitlog.h"

struct commitlog {
    const struct fs *fs;
    struct clog_dirs dirs;
    int64_t segment_size;

    pthread_mutex_t table_lock;
    struct log_segment **segs; /* segments sorted by offset, without gaps */
    _Atomic size_t count;
    size_t cap;
    _Atomic(struct log_segment *) tail; /* last segment, to which appends go; never removed while the log is open */
    _Atomic int64_t tail_end;           /* its end, for threads without the append lock: a former tail may be freed */
    _Atomic(struct log_segment *) dead;

    pthread_mutex_t open_lock; /* held while a file is opened; taken before table_lock, which guards fd and map */
    size_t open, keep_open;    /* number of open segment files, and their approximate limit */
    size_t hand;               /* index in segs where the search for files to close stopped */
    atomic_bool loaded;        /* clog_set_end was called, so the log can be written */

    _Atomic int64_t min, written, flushed;

    pthread_mutex_t next_lock;
    pthread_cond_t next_ready;
    _Atomic(struct log_segment *) next; /* next segment, created in advance; not in `segs` yet */
    /* Result of the last attempt to create `next`, for an appender that waits for it; guarded by next_lock. */
    int next_failed;
    atomic_int prepare_error; /* error of creating the next segment; 0: none */

    bool prewrite;
    _Atomic int64_t sync_bytes;       /* bytes covered by the flusher's last sync */
    _Atomic int64_t usual_sync_bytes; /* the same, averaged over about SYNCS_AVERAGED syncs */
    atomic_int sync_error;            /* error of a sync outside clog_sync, which reports it; 0: none */
    /* The appender and the prewriter avoid each other without a lock: each announces what it is about to write, then
     * checks the other's announcement. Both are log offsets. */
    _Atomic int64_t append_to; /* end of the current or last append */
    _Atomic int64_t zero_from; /* log offset from which zeros are being written; 0: none are being written */

    int64_t measured_end, measured_ms; /* end of the log when its speed was last measured; under the append lock */
    atomic_uint waits;                 /* of appends for the append lock, since then */
    _Atomic int64_t preload_to;        /* log offset up to which appends want pages in memory */
    int64_t preloaded;                 /* log offset up to which the preparer has read them */

    atomic_int problem;      /* error of the last append; 0: none */
    _Atomic int64_t torn_to; /* log offset up to which a failed append may have written data; 0: there is none */

    /* The file before the first segment, if it could not be deleted; dir NULL: there is none. Only for the cleaner. */
    struct {
        struct clog_dir *dir;
        int64_t base;
    } undeleted;

    void (*need_fn)(void *arg);
    void *need_arg;
};

enum {
    PREWRITE_WINDOW = 32 << 20, /* size of the range ahead of the append position that is kept filled with zeros */
    PREWRITE_CHUNK = 256 << 10, /* bytes of zeros written before checking whether an append needs the range */
    PREWRITE_STEP = 4 << 20,    /* bytes of zeros written between two syncs */
    /* If the flusher's syncs cover more bytes than this, each chunk of zeros is written to the disk at once. */
    PREWRITE_APART = 2 << 10,
    /* If they usually cover this many, writing each byte twice costs more than recording the blocks. */
    PREWRITE_UNTIL = 64 << 10,
    SYNCS_AVERAGED = 32,
    PRELOAD_WINDOW = 8 << 20, /* size of the range ahead of the append position that is brought into memory */
    PRELOAD_MS = 50,          /* that is done while appends fill half of it in this time: from 80 MiB/s on */
    PRELOAD_WAITS = 4,        /* and so many of them have had to wait for another one */
    /* Smaller appends do not ask for that: they gain little, and lose if the kernel chooses very large pages. */
    PRELOAD_APPEND = 8 << 10,
};

static inline bool clog_syncs_are_small(const struct commitlog *log)
{
    return atomic_load_explicit(&log->usual_sync_bytes, memory_order_relaxed) < PREWRITE_UNTIL;
}

/* Fills the next PREWRITE_WINDOW bytes of the segment's file with zeros, if that pays. used: append position in the file. */
void clog_prewrite_segment(struct commitlog *log, struct log_segment *seg, int64_t used);

/* Wakes the preparer each time that a fast log has used half of the window. end: of an append to the segment. */
void clog_want_preload(struct commitlog *log, const struct log_segment *seg, int64_t end);
void clog_preload(struct commitlog *log); /* reads those pages; on the preparer's thread */

static inline struct log_segment *clog_tail(const struct commitlog *log)
{
    return atomic_load(&log->tail);
}

static inline void clog_set_tail(struct commitlog *log, struct log_segment *seg)
{
    atomic_store(&log->tail_end, seg ? seg->base + seg->size : 0);
    atomic_store(&log->tail, seg);
}

/* ---- segments.c ---- */
int clog_segment_path(const struct clog_dir *dir, int64_t base, char out[FS_PATH_SIZE]);
struct log_segment *clog_segment_new(struct commitlog *log, struct clog_dir *dir, int64_t base);
/* Creates a segment and opens its file (create: creates the file). Returns 0 or a negative errno value. */
int clog_segment_open(struct commitlog *log, struct clog_dir *dir, int64_t base, bool create, struct log_segment **out);
void clog_segment_free(struct log_segment *seg);
/* Finds the files of the log in all its folders (load.c). */
int clog_load(struct commitlog *log, struct err *err);

bool clog_add_segment(struct commitlog *log, struct log_segment *seg);
/* Opens the closed file of a segment that the caller has pinned. Returns 0, -ENOENT if the cleaner has removed the
 * file, or another negative errno value (logged). */
int clog_open_again(struct log_segment *seg);

#endif
