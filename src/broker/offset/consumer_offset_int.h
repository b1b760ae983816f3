/* Internals of the consumer offsets. Not for other modules. */
#ifndef CROCKET_BROKER_OFFSET_CONSUMER_OFFSET_INT_H
#define CROCKET_BROKER_OFFSET_CONSUMER_OFFSET_INT_H

#include "base/list.h"
#include "base/map.h"
#include "broker/offset/consumer_offset.h"
#include "broker/saved/change_order.h"
#include "message/multi_dispatch.h"
#include <pthread.h>
#include <stdatomic.h>

enum { SHARDS = 16 /* at most CHANGE_PARTS */, NONE = -1 };
enum { OFFSET_STEP = 64 };       /* entries visited while a shard is locked */
enum { RESET_SPREAD_MS = 3000 }; /* time that a tool gets to bring a reset to all brokers */

struct offset_queue {
    int32_t queue_id;
    /* value of offset_manager.term when a consumer committed the offset to this broker; 0: it was copied from the master
     * or read from the file */
    uint32_t term;
    int64_t committed, pulled;                  /* consumer offset and pull offset; NONE: not set */
    int64_t reset_offset, stale_from, stale_to; /* struct pending_reset */
    int64_t moved_ms; /* monotonic time when the offset last changed, or a pull first went beyond it or back to it */
    int64_t read_from, read_to, began; /* offset_reads.h; began NONE: unknown */
    int64_t settled_ms;                /* offset_settled_ms */
    enum reset_kind reset_kind;
    uint8_t told;     /* pulls that were told of the reset */
    uint8_t repeats;  /* offset_standstill.repeats */
    uint16_t members; /* of the group at the last repeat */
};

/* The two halves of the key "topic@group", by which entries can be found. */
enum half { HALF_TOPIC, HALF_GROUP, HALVES };

/* Links of an entry among those with the same topic, or with the same group (offset_names.c). */
struct offset_links {
    struct offset_entry *next, *previous; /* ring */
    struct offset_entry *chain; /* of the leader: the next one in its bucket, or NULL; of others: the entry itself */
};

/* Offsets of one topic@group, sorted by queue id. */
struct offset_entry {
    struct str key;          /* "topic@group" */
    struct change_mark mark; /* place in the shard's order of changes; none without a committed offset */
    size_t topic_len;
    int64_t start_ms;  /* offset_start_time */
    int64_t pulled_ms; /* monotonic time of the last pull; 0: there was none */
    size_t count, cap;
    struct offset_queue *queues;
    struct offset_links of[HALVES];
    char *filter;     /* of the reads (offset_reads.h); NULL: all messages */
    uint32_t written; /* number of the last text of the whole table that has the entry */
    bool by_operator; /* an operator has set these offsets, so those reported by slaves are ignored */
    bool filter_is_sql;
    uint16_t walk; /* number of the last offset_each_row that has found the entry */
};

struct offset_bucket {
    struct offset_entry *first[HALVES];
};

enum { OFFSET_CHUNKS = 40 };

struct shard {
    pthread_mutex_t lock;
    struct map entries;
    /* Hash tables of the leaders by topic and by group (offset_names.c): their buckets, in chunks. */
    struct offset_bucket *names[OFFSET_CHUNKS];
    size_t buckets, leaders[HALVES];
    struct change_order order; /* entries with committed offsets */
    uint64_t saved;            /* changes with smaller numbers are saved; protected by save_lock */
    /* owns: a consumer has committed offsets here that the master does not have; own: number of the first such entry. */
    bool owns;
    uint64_t own;
};

struct offset_manager {
    char *path; /* consumerOffset.json or lmqConsumerOffset.json */
    /* consumerOffset.json, from which offsets are read when enableLmq was just set; NULL without enableLmq */
    char *old_path;
    bool lmq;
    bool is_incomplete;         /* memory has run out while it was loaded */
    struct store *store;        /* set by offset_set_store; may be NULL */
    offset_members_fn *members; /* may be NULL */
    void *members_arg;
    struct shard shards[SHARDS];
    pthread_mutex_t save_lock, version_lock;
    struct data_version version;
    /* Values of `changes` at the last save: `saved` in the file or the journal, saved_whole in the file. save_lock
     * protects them and the members below that are not atomic. */
    uint64_t saved, saved_whole;
    struct saved_journal *journal;
    size_t saved_bytes;                /* size of the file with all offsets at the last save; 0: not saved yet */
    int64_t saved_whole_ms;            /* monotonic time of that save */
    struct data_version saved_version; /* data version of the table when the whole file was last saved */
    _Atomic int64_t saved_ms;          /* wall clock time of the last save, even if by an earlier process; 0: never */
    bool whole_wanted;                 /* the last save of the whole file has failed */
    pthread_mutex_t write_lock;        /* held while the text of the whole table is written */
    uint32_t texts;                    /* number of such texts so far */
    pthread_mutex_t walk_lock;         /* held during offset_each_row */
    uint16_t walk;                     /* number of the last one */
    _Atomic uint64_t changes, commits;
    _Atomic uint32_t term;    /* increases when this broker becomes a slave; begins with 1 */
    _Atomic uint64_t rewinds; /* offset_rewinds() */
    _Atomic int64_t resets;   /* number of pending resets */
    atomic_bool any_by_operator;
    atomic_bool masters; /* result of offset_are_masters */
    atomic_bool copied;  /* result of offset_were_copied */
    atomic_bool any_own; /* consumers have committed offsets to this broker since the last call of offset_own */
};

static inline bool offset_is_lmq_group(const struct offset_manager *m, struct str group)
{
    return m->lmq && msg_is_lmq(group);
}

static inline struct str offset_entry_topic(const struct offset_entry *e)
{
    return str_make(e->key.ptr, e->topic_len);
}

static inline struct str offset_entry_group(const struct offset_entry *e)
{
    return str_skip(e->key, e->topic_len + 1);
}

static inline struct str offset_entry_half(const struct offset_entry *e, enum half half)
{
    return half == HALF_TOPIC ? offset_entry_topic(e) : offset_entry_group(e);
}

/* Returns whether a consumer has committed the offset to this slave, and the master does not have it yet. */
static inline bool offset_is_own(const struct offset_manager *m, const struct offset_queue *q)
{
    return q->term == atomic_load_explicit(&m->term, memory_order_relaxed) && q->committed != NONE;
}

static inline struct pending_reset offset_reset_of(const struct offset_queue *q)
{
    return (struct pending_reset){q->reset_kind, q->reset_offset, q->stale_from, q->stale_to};
}

/* The limit of a first pull forbids no commit: the consumer may store the offset that it has chosen. */
static inline bool offset_reset_forbids(const struct offset_queue *q, int64_t offset)
{
    if (q->reset_kind == RESET_REPLAY)
        return offset >= q->stale_from && offset <= q->stale_to;
    if (q->reset_kind == RESET_LIMIT)
        return offset > q->reset_offset && q->committed != NONE;
    return q->reset_kind == RESET_TO && offset != q->reset_offset;
}

static inline struct offset_entry *offset_entry_of(const struct change_mark *mark)
{
    return LIST_ENTRY((uintptr_t)mark, struct offset_entry, mark);
}

/* Locks the shard of topic@group and sets *e to its entry, which is created if `create` is set. *e is NULL if there is
 * no entry or memory has run out. Returns NULL, with nothing locked, if the names are too long to be legal. */
struct shard *offset_lock_entry(struct offset_manager *m, struct str group, struct str topic, bool create,
                                struct offset_entry **e);

/* Returns NULL if the entry lacks the queue. Call with the shard's lock held. */
struct offset_queue *offset_find_queue(const struct offset_entry *e, int32_t queue_id);

struct offset_locked {
    struct shard *shard;
    struct offset_entry *entry;
    struct offset_queue *queue; /* NULL: there is none, its names are illegal, or memory has run out */
};
/* Finds or creates the offsets of one queue, and locks their shard. Call offset_unlock in any case. */
struct offset_locked offset_lock_queue(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id,
                                       bool create);
void offset_unlock(const struct offset_locked *at);
/* Commits an offset unless that would move it back. */
void offset_raise(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id, int64_t offset);
/* Marks the table as changed, so that it is saved, and now and then advances its data version. */
void offset_count_commit(struct offset_manager *m);

/* Returns whether any queue of the entry has a committed offset. Call with the shard's lock held. */
bool offset_entry_has_committed(const struct offset_entry *e);
/* Also true if the group has begun on another broker only: it is owed the messages here since then. */
bool offset_entry_has_begun(const struct offset_entry *e);
/* Removes and frees the entry. Call with the shard's lock held. */
void offset_drop(struct offset_manager *m, struct shard *s, struct offset_entry *e);

/* Maintain an index of the entries by topic and by group (offset_names.c). Call with the shard's lock held. */
bool offset_names_add(struct shard *s, struct offset_entry *e);
/* returns false if out of memory */                               /* call after adding e to s->entries */
void offset_names_remove(struct shard *s, struct offset_entry *e); /* call before removing e from s->entries */
void offset_names_free(struct shard *s);

/* Marks an offset as committed to this broker, not copied. Call after change_order_add, with the shard locked. */
static inline void offset_mark_own(struct offset_manager *m, struct shard *s, const struct offset_entry *e,
                                   struct offset_queue *q)
{
    q->term = atomic_load_explicit(&m->term, memory_order_relaxed);
    if (!s->owns)
        s->own = e->mark.number;
    s->owns = true;
    if (!atomic_load_explicit(&m->any_own, memory_order_relaxed))
        atomic_store(&m->any_own, true);
}

/* Unlocks the shard s, and locks and returns the next one. Begins with the first if s is NULL; returns NULL after the
 * last. */
struct shard *offset_next_shard(struct offset_manager *m, struct shard *s);

/* Calls fn for the next entries, at most OFFSET_STEP, that have changed at number *from or later, and sets *from behind
 * them. fn is called with the lock of the shard held. Returns whether there are more. */
bool offset_some_changed(struct shard *s, uint64_t *from,
                         void (*fn)(void *arg, struct shard *s, struct offset_entry *e), void *arg);
/* Calls fn for each entry of the shard that has changed at number *from or later, and sets *from behind the last one.
 * fn is called with the lock of the shard held, which is released now and then. It may change or delete the entry, and is
 * called again for entries that have changed. */
void offset_each_changed(struct shard *s, uint64_t *from,
                         void (*fn)(void *arg, struct shard *s, struct offset_entry *e), void *arg);
/* Does the same for all entries with committed offsets. */
void offset_each_entry(struct offset_manager *m, void (*fn)(void *arg, struct shard *s, struct offset_entry *e),
                       void *arg);

/* Writes the committed offsets of an entry as {QUEUE:OFFSET, ..}. */
void offset_write_queues(struct jw *w, const struct offset_entry *e);
/* Writes the entry's pending resets as the member `key`, if it has any. */
void offset_write_resets(struct jw *w, struct str key, const struct offset_entry *e);
/* Writes the JSON member "setByOperator", a list of the groups whose offsets an operator has set. */
void offset_write_operators(struct offset_manager *m, struct jw *w);

/* Sets a committed offset that was read from the file. Returns false if the names are too long, or if memory has
 * run out, which sets is_incomplete. */
bool offset_take(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id, int64_t offset);

#endif
