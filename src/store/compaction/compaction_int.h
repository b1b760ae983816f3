/*
 * Internals of the compaction logs, shared by this folder.
 *
 * Locks, in the order they are taken: disk_lock (creating, replacing and removing queue files: held by compaction_copy
 * until it returns, by the compaction thread only while it replaces files); table_lock (which queues exist); the lock
 * of a queue (its list of files, and opening them). compaction_copy writes the last file of a queue; other files are
 * never written.
 */
#ifndef CROCKET_STORE_COMPACTION_COMPACTION_INT_H
#define CROCKET_STORE_COMPACTION_COMPACTION_INT_H

#include "base/buf.h"
#include "base/map.h"
#include "store/queue/entry.h"
#include "store/store_int.h"

#include <stdatomic.h>

enum {
    CKEY_SIZE = 300, /* size of a key "TOPIC_ID" */
    CLOSE_ROOM = 8,  /* space for the blank record that ends a log file */
    KNOWN_DAMAGE = 8,
};

enum cpart { CPART_LOG, CPART_QUEUE, CPARTS };

/* A log file of a compaction log, and the queue file of the same name. Readers pin the struct. After the last one has
 * released it, compaction_reclaim closes the files, since that takes time. */
struct cfile {
    struct compaction *c;
    int64_t base;            /* position of the file's first byte in the compaction log */
    struct log_segment *log; /* the open, mapped log file; NULL until it is read or written */
    int queue_fd;
    _Atomic int refs;
    _Atomic uint32_t entries;      /* number of readable entries */
    _Atomic int64_t first, last;   /* queue offsets of the first and last entry, -1 without entries */
    int64_t end;                   /* position up to which the log file is written; used by the writer */
    bool closed;                   /* the file is full; used by the writer */
    _Atomic int64_t mend_again_ms; /* monotonic time before which its entries are not computed again */
    struct cfile *next_dead;
};

struct cfile_list {
    struct cfile **at; /* files, sorted by position in the compaction log */
    size_t n, cap;
};

/* Result of an attempt to repair a record. */
enum cmend {
    CMEND_LATER,    /* not known now */
    CMEND_DONE,     /* record and entry are intact: read them again */
    CMEND_OUTDATED, /* another replica's compaction has removed the record, so nobody needs it */
    CMEND_LOST,     /* no replica has it */
};

struct known_damage {
    int64_t offset, until_ms;
    enum cmend result;
};

struct compaction_queue {
    struct compaction *c;
    struct compaction_queue *next; /* next in c->all */
    char *topic;
    int32_t id;
    _Atomic(struct cq *) queue; /* the consume queue; NULL: the topic is currently not a compaction topic */
    pthread_mutex_t lock;
    struct cfile_list files;   /* protected by `lock` */
    _Atomic int64_t end;       /* messages below this queue offset are copied from the commit log */
    _Atomic int64_t compacted; /* compacted up to this queue offset; -1: never */
    /* Number of times that the topic was deleted, so that a running compaction notices it. */
    _Atomic uint32_t life;
    _Atomic int64_t durable_end; /* value of `end` at the last sync */
    atomic_bool dirty;           /* the compaction log has unsynced data */
    int64_t due_ms, period_ms;   /* monotonic time of the next compaction, and the time between two */
    _Atomic int64_t from;        /* compacted_state.from */
    _Atomic int64_t awaited;     /* the lower `from` of a replica, whose log readers wait for; INT64_MAX: none */
    atomic_bool doubtful;        /* compacted_state.doubtful */
    atomic_bool rewritten;       /* a compaction or an import uses COMPACTING_DIR */
    _Atomic int64_t exported_ms; /* monotonic time until which an export keeps the queue from being compacted */
    bool unsettled;              /* a replacement of files is committed but not finished; guarded by disk_lock */
    struct known_damage damage[KNOWN_DAMAGE]; /* the last records that could not be repaired; protected by `lock` */
    size_t damaged;                           /* number of such records so far; protected by `lock` */
};

struct compaction {
    struct store *s;
    const struct fs *fs;
    char *dir; /* path of the folder compaction */
    int64_t log_size, queue_size;
    pthread_mutex_t disk_lock, table_lock;
    struct map queues; /* "TOPIC_ID" -> struct compaction_queue */
    _Atomic(struct compaction_queue *) all;
    _Atomic(struct cfile *) dead;
    /* "TOPIC_ID" -> queue offset up to which the queue is compacted, as text; only for queues that are not loaded. */
    struct map positions;
    bool positions_stale; /* their file has some of deleted logs; guarded by disk_lock */
    int64_t trash;        /* number in the name of the last folder for deleted files; guarded by disk_lock */
    atomic_bool have_trash;
};

/* ---- compaction.c ---- */
/* Finds or creates a queue; NULL: out of memory. Call with table_lock held. */
struct compaction_queue *compaction_queue_get(struct compaction *c, struct str topic, int32_t id);
/* Returns the queue offset of the log's first record; -1: it has none. */
int64_t compaction_first(struct compaction_queue *q);
void compaction_reclaim(struct compaction *c);
void compaction_empty_trash(struct compaction *c);

/* ---- file.c ---- */
/* Builds the path of a file or, with base -1, of the queue's folder. sub: a folder inside it, or NULL. Returns 0 or
 * -ENAMETOOLONG. */
int cfile_path(const struct compaction_queue *q, enum cpart part, const char *sub, int64_t base,
               char out[FS_PATH_SIZE]);
struct cfile *cfile_new(struct compaction *c, int64_t base);
void cfile_retain(struct cfile *f);
void cfile_release(struct cfile *f);
/* Opens the log file and the queue file if they are closed. Returns 0 or a negative errno value. */
int cfile_open(const struct compaction_queue *q, const char *sub, struct cfile *f);
void cfile_shut(struct cfile *f); /* closes the log file and the queue file; no reader may use them */
bool cfile_list_add(struct cfile_list *l, struct cfile *f);
void cfile_list_release(struct cfile_list *l); /* releases the files and empties the list */
/* Reads up to n entries, beginning with entry number `from`. Returns their number or a negative errno value; -EAGAIN:
 * only possible by waiting for the disk. */
int cfile_entries(const struct cfile *f, uint32_t from, struct store_entry *out, int n, bool may_block);
/* Returns the number of the first entry with a queue offset >= offset; f->entries if there is none; or a negative errno
 * value as cfile_entries does. */
int64_t cfile_find(const struct cfile *f, int64_t offset, bool may_block);
/* Returns whether the bytes are the complete, undamaged record of the entry. */
bool cfile_record_ok(const struct compaction_queue *q, const struct store_entry *u, const uint8_t *at,
                     struct msg_view *v);
/* Returns the message key by which the topic is compacted; blank: the message has none. */
static inline struct str cfile_key(const struct msg_view *v)
{
    return msg_property(v->m.properties, STR_LIT(MSG_PROP_KEYS));
}

/* An iterator over the entries of an open file and their records. */
struct cscan {
    struct compaction_queue *q;
    struct cfile *f;
    uint32_t at, to; /* range of entry numbers */
    struct store_entry *entries;
    uint32_t entries_at;
    int entries_n;
    uint8_t *window;
    size_t window_cap, window_len;
    int64_t window_at;     /* position in the log file of the data in `window` */
    const uint8_t *record; /* the current record, inside the window */
};
enum cscan_step { CSCAN_RECORD, CSCAN_DAMAGED, CSCAN_END, CSCAN_FAILED };
void cscan_init(struct cscan *s, struct compaction_queue *q);
void cscan_free(struct cscan *s);
void cscan_begin(struct cscan *s, struct cfile *f, uint32_t from);
/* Moves to the next entry. Views are valid until the next call. After CSCAN_DAMAGED only *u is valid, after
 * CSCAN_FAILED only *error. */
enum cscan_step cscan_next(struct cscan *s, struct store_entry *u, struct msg_view *v, int *error);

/* ---- cursor.c ---- */
/* Opens and retains the first file of the queue with messages at or behind the queue offset; *out NULL: there is none.
 * Returns 0 or a negative errno value; -EAGAIN: the file is closed, and may_block is false. */
int cfile_pin(struct compaction_queue *q, int64_t offset, bool may_block, struct cfile **out);

/* An iterator over the records of a whole queue, by queue offset. It follows files that are added or replaced. */
struct ccursor {
    struct cscan scan;
    int64_t next; /* queue offset behind the last entry that was returned */
};
void ccursor_init(struct ccursor *c, struct compaction_queue *q, int64_t offset);
void ccursor_free(struct ccursor *c);
enum cscan_step ccursor_next(struct ccursor *c, struct store_entry *u, struct msg_view *v, int *error);

/* ---- writer.c ---- */
struct cwriter {
    struct compaction_queue *q;
    const char *sub;
    struct cfile_list *list; /* files of the queue: the last one is written to, new ones are added */
    struct buf records, entries;
    uint32_t n; /* number of entries in the buffer */
    int64_t first, last;
};
void cwriter_init(struct cwriter *w, struct compaction_queue *q, const char *sub, struct cfile_list *list);
void cwriter_free(struct cwriter *w);
/* Adds a record of the queue to the buffer; cwriter_flush writes it to a file. Returns 0; 1: the record does not fit
 * into any file; or a negative errno value: all records since the last flush are lost. */
int cwriter_put(struct cwriter *w, const struct msg_view *v, const uint8_t *record, int64_t tags_code);
/* Adds a stand-in for a damaged record, so that readers learn of the loss, and a copy that turns up later has a place.
 * u: its entry, as far as it is known. Returns as cwriter_put. */
int cwriter_put_damaged(struct cwriter *w, const struct store_entry *u);
/* Changes the position in the compaction log that a copy of the record `v` names. */
void cfile_place_record(uint8_t *record, const struct msg_view *v, int64_t position);
int cwriter_flush(struct cwriter *w);
/* Flushes, closes and syncs the last file. */
int cwriter_close(struct cwriter *w);
int cfile_sync(const struct cfile *f);

/* ---- mend.c: these functions may block, except compaction_damage_known ---- */
struct cfile_fds {
    int64_t base;
    int log, queue;
};
/* Writes and syncs the entries of the first `max` records of a log file. Returns 0 or a negative errno value. */
int cfile_rebuild_entries(const struct compaction_queue *q, const struct cfile_fds *f, int64_t max);
/* Does that for an open file in which an entry may be damaged, unless it was just done. */
int cfile_mend_entries(struct compaction_queue *q, struct cfile *f);
/* Repairs the entry with this number, or its record, after cfile_record_ok has failed. */
enum cmend cfile_mend(struct compaction_queue *q, struct cfile *f, uint32_t index);
/* Returns what cfile_mend has just found out about the record at a queue offset. */
enum cmend compaction_damage_known(struct compaction_queue *q, int64_t offset);

/* ---- load.c ---- */
int compaction_load(struct compaction *c, struct err *err);
/* Removes all messages from this queue offset on. Call before new messages are copied to the compaction log. */
int compaction_cut(struct compaction_queue *q, int64_t queue_offset);

/* ---- replace.c ---- */
#define COMPACTING_DIR "crocket-compacting"
/* Finishes or undoes a compaction that a crash interrupted, Crocket's or Java's. */
int compaction_settle(struct compaction_queue *q, struct err *err);
/* Replaces the first n files of the queue by those in the compacting folder. Empties `by` once its files belong to the
 * queue, which is possible even if the function then fails; the next compaction_settle finishes the replacement.
 * Returns 0 or a negative errno value. Call with disk_lock held. */
int compaction_replace(struct compaction_queue *q, size_t n, struct cfile_list *by);

/* ---- transfer.c ---- */
/* Lets the log continue at the first message that the commit log has, and notes what it has missed. Returns whether that
 * leaves a gap between its records, which compaction_positions_save has to record. Call with disk_lock held. */
bool compaction_skip_expired(struct compaction_queue *q, const struct cq *ordinary);

/* ---- position.c ---- */
/* Drops the positions of a deleted topic's queues that are not loaded. Call with disk_lock held. */
void compaction_positions_forget(struct compaction *c, struct str topic);
int compaction_positions_load(struct compaction *c, struct err *err);
int compaction_positions_save(struct compaction *c, struct err *err); /* call with disk_lock held */

#endif
