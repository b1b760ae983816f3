/*
 * Internals of the consume queues, shared by the files of this folder.
 *
 * A queue is a run of entries [min, next), counted by position. Entries below `persisted` are in the files, which begin
 * with first_file. Entries [persisted, next) exist only in the tail: a list of chunks in file format, oldest first,
 * which may also reach back before `persisted`. Entries below max are visible.
 *
 * Who writes what: the appender writes next, last_end, last and the chunks' data; the thread that publishes writes max;
 * background work (holding set->io) writes persisted, first_file and min, and unlinks chunks from the old end. The last
 * chunk is unlinked only with the append lock held as well. Readers count themselves in q->readers while they follow
 * chunks; an unlinked chunk is freed once that counter has been seen at 0.
 */
#ifndef CROCKET_STORE_QUEUE_CONSUMEQUEUE_INT_H
#define CROCKET_STORE_QUEUE_CONSUMEQUEUE_INT_H

#include "base/bytes.h"
#include "base/map.h"
#include "store/queue/bounds.h"
#include "store/queue/consumequeue.h"
#include "store/queue/shared_blocks.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>

enum {
    CQ_CLASSES = 4,
    CQ_TOPIC_MAX = 255,
};

/* Data of a batch queue, whose queue offsets count messages. All other members of struct cq count entries. */
struct cq_batch {
    _Atomic int64_t next, max, min;
    _Atomic int64_t hint; /* position of the entry that cq_locate found last */
};

struct cq_chunk {
    _Atomic(struct cq_chunk *) next, prev;
    int64_t base; /* position of the chunk's first entry in the queue */
    uint32_t cap;
    uint32_t class;
    struct cq *owner;         /* queue of an unlinked chunk, which readers of that queue may still use */
    struct cq_chunk *retired; /* next in the list of unlinked or free chunks */
    uint8_t data[];
};

struct cq {
    /* First cache line: members used by an append. */
    struct cq_set *set;
    _Atomic(struct cq_chunk *) last;
    _Atomic int64_t next;
    _Atomic int64_t last_end; /* log offset behind the last record with an entry in this queue */
    _Atomic int64_t max;
    _Atomic uint64_t waiters;
    _Atomic uint32_t flags;
    int32_t id;

    /* Second cache line: members used by readers and background work. */
    _Atomic(struct cq_chunk *) head; /* oldest chunk */
    _Atomic int64_t min;
    _Atomic int64_t persisted;
    _Atomic int64_t min_physical; /* log offset of the record whose entry is at `min`; -1: unknown */
    int64_t first_file;           /* byte offset, and so the name, of the first file; -1: no files */
    struct cq *dirty_next;        /* next queue in the list set->dirty */
    void *user;
    _Atomic(struct compaction_queue *) compacted;
    _Atomic uint32_t readers;
    uint8_t idle_rounds;
    uint8_t topic_len;
    bool watched;       /* the queue is in set->watched, for the next round of background work */
    bool purge;         /* the queue was deleted, and background work has to remove its files */
    bool stale_files;   /* while loading: the queue's own files are invalid, since the shared files have its entries */
    uint8_t shared_n;   /* number of entries in the block at `shared` */
    bool is_lite;       /* it is the member q of a struct cq_lite */
    bool digest_listed; /* the queue is in set->digest.changed; protected by set->work */
    uint32_t hash;      /* hash of topic and id */
    /* Position of the queue's newest block in the shared files. It has the entries below `persisted`. -1: the queue has
     * files of its own. */
    _Atomic int64_t shared;

    _Atomic int64_t older_min; /* queue offset of the oldest message in tiered storage; INT64_MAX: none */
    /* Entries below this position were found in files at the start and have to be checked once. */
    _Atomic int64_t from_disk;

    _Atomic(struct cq_floor *) floor;
    struct cq_batch *batch; /* NULL: an ordinary queue */
    int64_t unsynced;  /* byte offset of the file written since the last sync, as noted in set->unsynced; -1: none */
    const char *topic; /* NUL-terminated; shared by the queues of a topic */
};
_Static_assert(sizeof(struct cq) <= 192, "a fourth cache line would cost each of a million queues 64 bytes");

enum cq_flag {
    CQ_DIRTY = 1,   /* the queue is in set->dirty, for the next round of background work */
    CQ_DELETED = 2, /* deleted by cq_set_delete_topic; cleared when the queue is used again */
};

/* A hash table of queues (table.c); changed with set->create held. */
struct cq_tables {
    _Atomic(struct cq_table *) newest;
    _Atomic size_t count;      /* number of queues */
    struct cq_table *outdated; /* replaced tables that no new search can reach; protected by set->work */
};

enum lite_state { LITE_USED, LITE_IDLE, LITE_GONE };

/* The queue of a lite topic (lite.c). */
struct cq_lite {
    struct cq q;
    _Atomic uint64_t refs; /* lowered with set->create held */
    struct cq_lite *next;  /* in `candidates` or `gone` */
    size_t digest_at;      /* index in set->digest.changed, if q.digest_listed */
    _Atomic(enum lite_state) state;
    bool is_candidate; /* protected by set->create */
    char name[];
};

struct cq_lites {
    struct cq_tables tables;    /* newest NULL: the set has never had one */
    struct cq_lite *candidates; /* protected by set->create */
    struct cq_lite *gone;       /* protected by set->work, as `period` is */
    uint64_t period;            /* the grace period that began after the last step */
};

struct cq_pool {
    int32_t entry_size;                          /* size of an entry in bytes */
    struct cq_chunk *mine[CQ_CLASSES];           /* free chunks that only the appender uses */
    _Atomic(struct cq_chunk *) back[CQ_CLASSES]; /* free chunks that background work has returned to the appender */
    _Atomic size_t bytes;                        /* total size of the free chunks in `mine` and `back` */
};

/* An open queue file. */
struct cq_file {
    struct cq *q;
    int64_t start;
    int fd;
    uint32_t refs;
    struct cq_file *hash_next;
    struct cq_file *newer, *older; /* neighbours in the list of open files, which is sorted by last use */
};

struct cq_files {
    pthread_mutex_t lock;
    struct cq_file **buckets;
    struct cq_file *newest, *oldest;
    size_t count, open_max;
    int fd_end; /* the process is short of descriptors if a new one has this number or a higher one */
};

struct cq_unsynced {
    struct cq *q;
    int64_t start;
    bool created;
};

/* The digest of a set's queues (bounds.c); protected by set->work. */
struct cq_digest {
    bool kept;              /* a digest was asked for; until then nothing is done for it */
    struct log_range range; /* of the last digest */
    struct cq **changed;    /* queues whose term may be outdated */
    size_t n_changed, cap_changed;
    int64_t settled; /* all other queues end before this log offset */
    /* The next value of `settled`, and the monotonic time from which no range is likely to end before it. */
    int64_t settling, settling_ms;
    /* What each queue contributes to `sums`: a hash table, so that a store without replicas pays nothing for it. */
    struct cq_term *terms;
    size_t n_terms, cap_terms;
    uint64_t sums[DIGEST_BUCKETS];
};

struct cq_set {
    const struct fs *fs;
    char *dir;
    int64_t file_size;
    int32_t entry_size;        /* size of an entry in bytes */
    atomic_bool older_unknown; /* see cq_set_older_unknown */
    int64_t trusted_end;
    /* After a clean stop: end of the log when all its entries were in files; -1: unknown. */
    int64_t entered_end;
    /* Log offset from which recovery must dispatch records again, since a queue is damaged; INT64_MAX: none is. */
    _Atomic int64_t rebuild_from;
    pthread_mutex_t check_lock;
    struct map
        checked; /* address of a queue -> its ranges below from_disk that are already checked; under check_lock */

    struct cq_tables lasting; /* all queues but those of lite topics */
    struct cq_lites lites;
    _Atomic size_t created; /* number of queues, including freed ones; changed with `create` held */
    pthread_mutex_t create; /* held while a queue is added to a table or removed; no lock is taken under it */
    struct map wide;        /* topic -> its highest queue id, for topics with many queues; protected by `create` */
    struct cq_slab *slabs;
    size_t slab_used;

    struct cq_pool pool;
    struct cq_files files;

    void (*append_lock)(void *arg), (*append_unlock)(void *arg);
    void *append_arg;
    void (*keep)(void *arg, const struct cq *q, const char *folder); /* cq_set_keeper */
    void *keep_arg;

    pthread_mutex_t work; /* held by cq_set_persist and cq_set_truncate_front, which exclude each other */
    /* Held while background work handles one queue, so that the deletion of another one need not wait long. Guards the
     * members below, and those of a queue that background work writes. */
    pthread_mutex_t io;
    _Atomic(struct cq *) dirty;
    _Atomic uint64_t emptied; /* how often a queue was deleted; readers of files compare it without the lock */
    /* Queues to visit again in the next round of background work: they have entries to write, or entries in memory to
     * free once the queue is idle. */
    struct cq **watched;
    size_t n_watched, cap_watched;
    struct cq_chunk *retired;
    struct cq_unsynced *unsynced;
    size_t n_unsynced, cap_unsynced;
    bool sync_failed;
    /* Descriptor of any queue file, kept open so that syncs of the whole file system report write errors; -1: none
     * yet. */
    int anchor_fd;
    int64_t front; /* log_min of the last call of cq_set_truncate_front */
    struct cq_digest digest;

    /* ---- members used by shared.c ---- */
    struct sq_log *blocks; /* blocks of small queues; NULL: no queue shares files */
    /* Once more queues than this were created, new ones share files; -1: all queues get files of their own. */
    int32_t share_from;
    int64_t shared_live; /* bytes of the blocks in shared files that are the newest of their queue */
    int64_t garbage_min;
    int64_t shared_mark; /* blocks below this position in the shared files are durable; -1: there are no shared files */
    bool shared_damaged;
    struct cq **left; /* queues that moved from the shared files to their own since the last sync */
    size_t n_left, cap_left;
};

/* ---- table.c: the hash table of queues ---- */

bool cq_tables_init(struct cq_tables *all); /* returns false when out of memory */
uint32_t cq_table_hash(struct str topic, int32_t id);
struct cq *cq_table_find(const struct cq_tables *all, uint32_t hash, struct str topic, int32_t id);
/* Adds a queue whose hash is set. Call with set->create held. False: out of memory. */
bool cq_table_add(struct cq_tables *all, struct cq *q);
void cq_table_remove(struct cq_tables *all, const struct cq *q); /* call with set->create held */
void cq_table_go_on(struct cq_set *set);                         /* completes the tables that have replaced others */
/* Calls fn for every queue, even for deleted ones. Queues added meanwhile may be missed. */
void cq_table_each(const struct cq_set *set, void (*fn)(void *arg, struct cq *q), void *arg);
/* Makes replaced tables `outdated`, and replaces one that is nearly empty. Call with set->create held. */
void cq_tables_tidy(struct cq_tables *all);
void cq_tables_free_outdated(struct cq_tables *all);
/* Frees the tables that were replaced; cq_tables_free: all, and their queues with fn. No other thread may use the set. */
void cq_tables_free_older(struct cq_tables *all);
void cq_tables_free(struct cq_tables *all, void (*fn)(void *arg, struct cq *q));

/* ---- lite.c: the queues of lite topics ---- */

static inline struct cq_lite *cq_lite_of(const struct cq *q)
{
    return (struct cq_lite *)(uintptr_t)q;
}

bool cq_is_lite_name(const struct cq_set *set, struct str topic);
/* Lets this thread use their table (grace_enter). Returns false if there is none. */
bool cq_lites_enter(const struct cq_set *set);
struct cq *cq_lite_find(struct cq_set *set, uint32_t hash, struct str topic, int32_t id);
/* Lets this thread add entries to a queue that it has found. False: too late, the queue has left the table. */
bool cq_lite_claim(struct cq *q);
/* Finds or creates a queue, and claims it. Call with set->create held. NULL: out of memory. */
struct cq *cq_lite_create(struct cq_set *set, uint32_t hash, struct str topic, int32_t id);
void cq_lite_emptied(struct cq *q); /* does nothing for other queues */
void cq_lites_free(struct cq_set *set);

/* ---- tail.c: the newest entries, in memory ---- */

enum tail_drop { TAIL_KEEP_LAST, TAIL_DROP_ALL };
/* Copies entries from the queue's tail, beginning at the position. Returns their number; 0: the position is behind the
 * last (visible_only: visible) entry; -1: it is before the tail. */
int cq_tail_read(struct cq *q, int64_t position, struct store_entry *out, int n, bool visible_only);
/* Adds an entry at position `next`, the end of the queue, and marks the queue for background work. False: out of
 * memory. */
bool cq_tail_append(struct cq *q, int64_t next, const struct store_entry *e);
/* Adds an entry to an ordinary queue, as cq_enter does. */
bool cq_tail_enter(struct cq *q, const struct store_entry *e);
/* Finds the chunk of the tail that holds the position; NULL: none. Only for background work. */
struct cq_chunk *cq_tail_find(struct cq *q, int64_t position);
/* Removes chunks from the tail if all their entries are in the files. TAIL_DROP_ALL: removes every chunk; the caller
 * then holds the append lock. */
void cq_tail_drop(struct cq *q, enum tail_drop how);
/* Removes entries from this position on from the tail. Call with the append lock held, or before appends begin. */
void cq_tail_cut(struct cq *q, int64_t position);
void cq_retired_free(struct cq_set *set);
void cq_pool_free(struct cq_pool *pool);
void cq_tail_free(struct cq *q);
void cq_mark_dirty(struct cq *q);

void cq_checked_free(struct cq *q); /* frees the results of checks that cq_set_checked has stored */

void cq_digest_free(struct cq_digest *d);
void cq_digest_note(struct cq *q);   /* has the next digest look at the queue (bounds.c). Call with set->work held */
void cq_digest_forget(struct cq *q); /* call with set->work held before the queue of a lite topic is freed */

/* ---- batch.c: bounds of batch queues, counted in messages. The functions do nothing for ordinary queues ---- */

/* Reads the lowest and highest queue offset of a batch queue from its first and last entry. Returns 0 or a negative
 * errno value. */
int cq_batch_refresh(struct cq *q);
void cq_batch_min(struct cq *q);                  /* updates the lowest queue offset after q->min was raised */
void cq_batch_publish(struct cq *q, int64_t max); /* updates the highest queue offset when entries become visible */

/* ---- file.c: the queue's own files. Functions return 0 or a negative errno value ---- */

int cq_files_init(struct cq_files *f);
void cq_files_free(struct cq_set *set);
/* Finds or opens the file of q that begins at byte `start`; release it with cq_file_release. open = false: returns
 * -EAGAIN if that needs opening the file. create: creates a missing file with its full size. */
int cq_file_acquire(struct cq *q, int64_t start, bool open, bool create, struct cq_file **out, bool *created);
void cq_file_release(struct cq_set *set, struct cq_file *file);
/* Takes the file out of the cache of open files; call before removing it. start -1: all files of q. */
void cq_file_forget(struct cq *q, int64_t start);
int cq_file_remove(struct cq *q, int64_t start);
int cq_files_remove(struct cq *q); /* removes the queue's folder with all its files */
/* Builds the path of the file that begins at `start`; -1: of the queue's folder. */
int cq_path(const struct cq *q, int64_t start, char out[FS_PATH_SIZE]);
/* Reads up to n entries from the queue's files. -EAGAIN: may_block is false, and they are not in memory. */
int cq_file_read(struct cq *q, int64_t position, struct store_entry *out, int n, bool may_block);
int cq_file_zero_from(struct cq *q, int64_t from); /* zeroes the rest of a file, from this byte of the queue on */

/* ---- persist.c ---- */

/* Makes the next sync include the file that begins at `start`. names: also its folder, because the file is new or was
 * removed. Call with set->io held. */
int cq_note_unsynced(struct cq *q, int64_t start, bool names);
/* Writes encoded entries to the file that holds this position. All of them must belong in this file. */
int cq_write_entries(struct cq *q, int64_t position, const uint8_t *data, int64_t n);

/* ---- shared.c: small queues in shared files. Functions return 0 or a negative errno value. Call with set->io held,
 * except for reading, or before the store is in use ---- */

int cq_shared_load(struct cq_set *set, struct err *err);
/* Ends the loading of shared files. If share_from is -1, the next cq_set_persist gives every queue its own files. */
void cq_shared_end(struct cq_set *set);
/* Returns whether a queue that ends at `next` belongs in the shared files. */
bool cq_shared_wants(const struct cq *q, int64_t next);
int cq_shared_write(struct cq *q, int64_t next); /* writes a block with all entries below `next` to the shared files */
int cq_shared_cut(struct cq *q, int64_t to);     /* removes entries from this position on from the queue's block */
int cq_shared_remove(struct cq *q);
void cq_shared_forget(struct cq *q); /* makes the queue's block in the shared files invalid */
int cq_shared_leave(struct cq *q);   /* moves the queue to files of its own */
int cq_shared_mend(struct cq *q, int64_t position, const struct store_entry *e);
int cq_shared_read(struct cq *q, int64_t position, struct store_entry *out, int n, bool may_block);
/* Sync the shared files. The queues' own files must be synced before. Call cq_shared_sync_begin with set->io held, then
 * cq_shared_sync without it. */
int cq_shared_sync_begin(struct cq_set *set, int64_t *end);
int cq_shared_sync(struct cq_set *set, int64_t end);

/* ---- consumequeue.c, recover.c, file.c ---- */

void cq_init(struct cq *q, struct cq_set *set, struct str topic, int32_t id); /* topic is not copied */
/* Finds a queue, even a deleted one. */
struct cq *cq_find(struct cq_set *set, struct str topic, int32_t queue_id);
/* Sets the bounds of a queue: the entries [min, end) are on the disk and visible (recover.c). */
int cq_set_bounds(struct cq *q, int64_t min, int64_t end);
/* Finds the end of the queue's files and cuts off invalid entries (recover.c). */
int cq_recover(struct cq *q, struct err *err);
/* Reads entries from tail or files, visible or not; may block. Returns their number, or a negative errno value. */
int cq_peek(struct cq *q, int64_t position, struct store_entry *out, int n);

/* Returns whether a result of cq_peek that is not positive shows a missing, shortened or damaged file, whose entries can
 * be written anew. */
static inline bool cq_file_is_bad(int result)
{
    return result == 0 || result == -ENOENT || result == -EIO;
}

/* Returns the start, in bytes, of the file that holds the position. */
static inline int64_t cq_file_of(const struct cq_set *set, int64_t position)
{
    int64_t at = position * set->entry_size;
    return at - at % set->file_size;
}

/* Returns whether the error says nothing about the files: the same call can succeed later. */
static inline bool cq_error_is_temporary(int r)
{
    return r == -EAGAIN || r == -EMFILE || r == -ENFILE || r == -ENOMEM;
}

#endif
