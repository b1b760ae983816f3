/* The set of queues: finding, creating, listing and deleting them; read-only queries on a queue. */
#include "store/queue/consumequeue.h"

#include "os/thread.h"
#include "store/queue/consumequeue_int.h"
#include "store/queue/floor.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

enum {
    SLAB_SIZE = 64 * 1024,
    LINE = 64,
    FEW_QUEUES = 16, /* every topic is checked for queues with smaller ids; higher ids are in cq_set.wide */
    /* Size of outdated blocks in the shared files of small queues from which on they are cleaned up. */
    GARBAGE_MIN = 16 * 1024 * 1024,
};

/* Queues are carved out of slabs, aligned to cache lines: no allocator header, no fragmentation, freed with the set. */
struct cq_slab {
    struct cq_slab *next;
    _Alignas(LINE) char data[];
};

static struct cq_set *set_new(const struct fs *fs, const char *dir, int64_t file_size, int32_t entry_size)
{
    struct cq_set *set = calloc(1, sizeof *set);
    if (set == NULL)
        return NULL;
    set->fs = fs;
    set->file_size = file_size - file_size % entry_size;
    set->entry_size = set->pool.entry_size = entry_size;
    set->trusted_end = -1;
    set->entered_end = -1;
    atomic_init(&set->rebuild_from, INT64_MAX);
    pthread_mutex_init(&set->check_lock, NULL);
    set->front = -1;
    set->share_from = -1;
    set->shared_mark = -1;
    set->garbage_min = GARBAGE_MIN;
    set->anchor_fd = -1;
    set->dir = strdup(dir);
    pthread_mutex_init(&set->create, NULL);
    pthread_mutex_init(&set->work, NULL);
    pthread_mutex_init(&set->io, NULL);
    if (cq_files_init(&set->files) || set->dir == NULL || !cq_tables_init(&set->lasting) ||
        set->file_size < entry_size) {
        cq_set_free(set);
        return NULL;
    }
    return set;
}

struct cq_set *cq_set_new(const struct fs *fs, const char *dir, int64_t file_size)
{
    /* The size is rounded to whole entries, as in Java. */
    return set_new(fs, dir, (file_size + CQ_ENTRY_SIZE - 1) / CQ_ENTRY_SIZE * CQ_ENTRY_SIZE, CQ_ENTRY_SIZE);
}

struct cq_set *cq_set_new_batch(const struct fs *fs, const char *dir, int64_t file_size)
{
    return set_new(fs, dir, file_size, CQ_BATCH_ENTRY_SIZE);
}

static void free_queue(void *arg, struct cq *q)
{
    cq_tail_free(q);
    cq_floor_free(q);
}

void cq_set_free(struct cq_set *set)
{
    if (set == NULL)
        return;
    if (set->anchor_fd >= 0)
        set->fs->close(set->fs, set->anchor_fd);
    cq_files_free(set);
    sq_free(set->blocks);
    free(set->left);
    cq_tables_free(&set->lasting, free_queue);
    cq_lites_free(set);
    while (set->retired) {
        struct cq_chunk *c = set->retired;
        set->retired = c->retired;
        free(c);
    }
    cq_pool_free(&set->pool);
    while (set->slabs) {
        struct cq_slab *s = set->slabs;
        set->slabs = s->next;
        free(s);
    }
    map_free(&set->wide, NULL);
    map_free(&set->checked, free);
    pthread_mutex_destroy(&set->create);
    pthread_mutex_destroy(&set->work);
    pthread_mutex_destroy(&set->io);
    pthread_mutex_destroy(&set->check_lock);
    cq_digest_free(&set->digest);
    free(set->watched);
    free(set->unsynced);
    free(set->dir);
    free(set);
}

void cq_set_append_lock(struct cq_set *set, void (*lock)(void *arg), void (*unlock)(void *arg), void *arg)
{
    set->append_lock = lock;
    set->append_unlock = unlock;
    set->append_arg = arg;
}

void cq_set_trust(struct cq_set *set, int64_t physical_end)
{
    set->trusted_end = physical_end;
}

void cq_set_entered(struct cq_set *set, int64_t physical_end)
{
    set->entered_end = physical_end;
}

int64_t cq_set_rebuild_from(const struct cq_set *set)
{
    return atomic_load(&set->rebuild_from);
}

size_t cq_set_count(const struct cq_set *set)
{
    return set->lasting.count + set->lites.tables.count;
}

bool cq_set_has_folder(const struct cq_set *set)
{
    return fs_exists(set->fs, set->dir);
}

static void *slab_alloc(struct cq_set *set, size_t size, size_t align)
{
    size_t at = (set->slab_used + align - 1) & ~(align - 1);
    if (set->slabs == NULL || SLAB_SIZE - at < size || at > SLAB_SIZE) {
        struct cq_slab *s = aligned_alloc(LINE, sizeof *s + SLAB_SIZE);
        if (s == NULL)
            return NULL;
        s->next = set->slabs;
        set->slabs = s;
        at = 0;
    }
    set->slab_used = at + size;
    return set->slabs->data + at;
}

/* Returns the topic's name as a string shared by its queues: that of queue 0 or of the previous queue, or a new
 * copy. */
static const char *topic_name(struct cq_set *set, struct str topic, int32_t id)
{
    const struct cq *other = cq_find(set, topic, 0);
    if (other == NULL && id > 0)
        other = cq_find(set, topic, id - 1);
    if (other)
        return other->topic;
    char *name = slab_alloc(set, topic.len + 1, 1);
    if (name) {
        memcpy(name, topic.ptr, topic.len);
        name[topic.len] = '\0';
    }
    return name;
}

void cq_init(struct cq *q, struct cq_set *set, struct str topic, int32_t id)
{
    *q = (struct cq){.set = set, .id = id, .topic = topic.ptr, .topic_len = (uint8_t)topic.len};
    q->min_physical = -1;
    q->older_min = INT64_MAX;
    q->first_file = -1;
    q->unsynced = -1;
    atomic_init(&q->shared, -1);
}

static struct cq *queue_alloc(struct cq_set *set, struct str topic, int32_t id)
{
    bool batch = set->entry_size == CQ_BATCH_ENTRY_SIZE;
    const char *name = topic_name(set, topic, id);
    struct cq *q = name ? slab_alloc(set, sizeof *q, LINE) : NULL;
    struct cq_batch *b = q && batch ? slab_alloc(set, sizeof *b, _Alignof(struct cq_batch)) : NULL;
    if (q == NULL || (batch && b == NULL))
        return NULL;
    cq_init(q, set, str_make(name, topic.len), id);
    q->batch = b;
    if (b)
        memset(b, 0, sizeof *b);
    return q;
}

/* Records the highest queue id of a topic with many queues. Returns false if out of memory. */
static bool note_wide(struct cq_set *set, struct str topic, int32_t id)
{
    return id < FEW_QUEUES || id <= (intptr_t)map_get(&set->wide, topic) ||
           map_put(&set->wide, topic, (void *)(intptr_t)id, NULL);
}

static struct cq *create_lasting(struct cq_set *set, uint32_t hash, struct str topic, int32_t id)
{
    struct cq *q = cq_table_find(&set->lasting, hash, topic, id); /* another thread may have created it meanwhile */
    if (q || (q = queue_alloc(set, topic, id)) == NULL)
        return q;
    q->hash = hash;
    if (!cq_table_add(&set->lasting, q))
        return NULL;
    set->created++;
    return q;
}

static bool is_deleted(const struct cq *q)
{
    return atomic_load_explicit(&q->flags, memory_order_relaxed) & CQ_DELETED;
}

/* The rest of cq_get, for a name that set->lasting lacks. */
static struct cq *get_other(struct cq_set *set, uint32_t hash, struct str topic, int32_t id, bool want)
{
    bool is_lite = cq_is_lite_name(set, topic);
    struct cq *q = is_lite ? cq_lite_find(set, hash, topic, id) : NULL;
    if (q && (want || !is_deleted(q)) && cq_lite_claim(q))
        return q;
    if (!want || topic.len == 0 || topic.len > CQ_TOPIC_MAX)
        return NULL;
    pthread_mutex_lock(&set->create);
    q = note_wide(set, topic, id) ? (is_lite ? cq_lite_create : create_lasting)(set, hash, topic, id) : NULL;
    pthread_mutex_unlock(&set->create);
    return q;
}

struct cq *cq_get(struct cq_set *set, struct str topic, int32_t queue_id, bool want)
{
    uint32_t hash = cq_table_hash(topic, queue_id);
    struct cq *q = cq_table_find(&set->lasting, hash, topic, queue_id);
    if (q == NULL && (want || atomic_load(&set->lites.tables.newest)))
        q = get_other(set, hash, topic, queue_id, want);
    if (q && is_deleted(q)) {
        if (!want)
            return NULL;
        atomic_fetch_and(&q->flags, ~(uint32_t)CQ_DELETED);
    }
    return q;
}

struct cq *cq_find(struct cq_set *set, struct str topic, int32_t queue_id)
{
    uint32_t hash = cq_table_hash(topic, queue_id);
    if (cq_is_lite_name(set, topic))
        return cq_lite_find(set, hash, topic, queue_id);
    return cq_table_find(&set->lasting, hash, topic, queue_id);
}

struct visit {
    void (*fn)(void *arg, struct cq *q);
    void *arg;
};

static void visit_used(void *visit, struct cq *q)
{
    const struct visit *v = visit;
    if (!is_deleted(q))
        v->fn(v->arg, q);
}

void cq_set_each(struct cq_set *set, void (*fn)(void *arg, struct cq *q), void *arg)
{
    cq_table_each(set, visit_used, &(struct visit){fn, arg});
}

void cq_set_each_ever(struct cq_set *set, void (*fn)(void *arg, struct cq *q), void *arg)
{
    cq_table_each(set, fn, arg);
}

static void note_entries(void *any, struct cq *q)
{
    *(bool *)any |= cq_next(q) > 0; /* entries that consumers cannot read yet count too */
}

bool cq_set_ever_had_entries(const struct cq_set *set)
{
    bool any = false;
    cq_table_each(set, note_entries, &any);
    return any;
}

static void take_highest(void *arg, struct cq *q)
{
    int64_t *highest = arg, end = atomic_load_explicit(&q->last_end, memory_order_relaxed);
    if (end > *highest)
        *highest = end;
}

int64_t cq_set_dispatched(const struct cq_set *set)
{
    int64_t highest = 0;
    cq_set_each((struct cq_set *)(uintptr_t)set, take_highest, &highest);
    return highest > 0 ? highest : -1;
}

/* Empties a queue as if it had never had an entry. last_end stays, so that deleted messages are ignored if they are
 * dispatched again. Background work removes the files. The caller holds set->io and the append lock. */
void cq_delete_held(struct cq *q)
{
    assert(mutex_is_locked(&q->set->io)); /* or old entries could be written to the new queue's files */
    /* Each deletion of a parent comes to its earlier lite topics again, and must not put off their freeing. */
    if (q->is_lite && is_deleted(q) && cq_end(q) == 0 && atomic_load(&q->older_min) == INT64_MAX)
        return;
    atomic_store(&q->max, 0);
    atomic_store(&q->min, 0);
    cq_floor_reset(q);
    cq_set_older_min(q, INT64_MAX);
    cq_tail_drop(q, TAIL_DROP_ALL);
    atomic_store_explicit(&q->next, 0, memory_order_release);
    atomic_store_explicit(&q->persisted, 0, memory_order_relaxed);
    q->min_physical = -1;
    (void)cq_batch_refresh(q);
    atomic_store_explicit(&q->from_disk, 0, memory_order_relaxed);
    q->purge = cq_has_files(q);
    atomic_fetch_or(&q->flags, CQ_DELETED);
    atomic_fetch_add(&q->set->emptied,
                     1); /* after `persisted`: a reader that has the new count reads no old position */
    cq_mark_dirty(q);
    cq_lite_emptied(q);
}

void cq_set_hold(struct cq_set *set)
{
    pthread_mutex_lock(&set->io);
}

void cq_set_release(struct cq_set *set)
{
    pthread_mutex_unlock(&set->io);
}

bool cq_delete_before(struct cq *q, int64_t physical_offset)
{
    struct cq_set *set = q->set;
    cq_set_hold(set);
    if (set->append_lock)
        set->append_lock(set->append_arg);
    bool older = cq_last_end(q) <= physical_offset;
    if (older)
        cq_delete_held(q);
    if (set->append_unlock)
        set->append_unlock(set->append_arg);
    cq_set_release(set);
    return older;
}

void cq_set_each_of(struct cq_set *set, struct str topic, void (*fn)(void *arg, struct cq *q), void *arg)
{
    pthread_mutex_lock(&set->create);
    intptr_t highest = (intptr_t)map_get(&set->wide, topic);
    pthread_mutex_unlock(&set->create);
    for (int32_t id = 0; id < FEW_QUEUES || id <= highest; id++) {
        struct cq *q = cq_find(set, topic, id);
        if (q)
            fn(arg, q);
    }
}

void cq_begin_again(struct cq *q)
{
    cq_delete_before(q, INT64_MAX);
    atomic_fetch_and(&q->flags, ~(uint32_t)CQ_DELETED);
}

struct str cq_topic(const struct cq *q)
{
    return str_make(q->topic, q->topic_len);
}

int32_t cq_id(const struct cq *q)
{
    return q->id;
}

int64_t cq_log_min(const struct cq *q)
{
    if (__builtin_expect(q->batch != NULL, 0))
        return atomic_load_explicit(&q->batch->min, memory_order_acquire);
    return cq_first(q);
}

int64_t cq_older_min(const struct cq *q)
{
    return atomic_load_explicit(&q->set->older_unknown, memory_order_acquire)
               ? 0
               : atomic_load_explicit(&q->older_min, memory_order_relaxed);
}

void cq_set_older_unknown(struct cq_set *set, bool unknown)
{
    atomic_store_explicit(&set->older_unknown, unknown, memory_order_release);
}

void cq_set_older_min(struct cq *q, int64_t offset)
{
    atomic_store_explicit(&q->older_min, offset, memory_order_relaxed);
}

int64_t cq_begin_physical(const struct cq *q)
{
    return cq_older_min(q) < cq_log_min(q) ? -1 : atomic_load(&q->min_physical);
}

int64_t cq_first(const struct cq *q)
{
    return atomic_load_explicit(&q->min, memory_order_acquire);
}

/* Uses sequentially consistent order, as cq_publish does. An event loop sets its bit in `waiters`, then reads the
 * maximum: either it sees the new one, or cq_publish sees its bit. */
int64_t cq_max(const struct cq *q)
{
    if (__builtin_expect(q->batch != NULL, 0))
        return atomic_load(&q->batch->max);
    return atomic_load(&q->max);
}

void **cq_user(struct cq *q)
{
    return &q->user;
}

int64_t cq_behind(const struct cq *q)
{
    return atomic_load_explicit(&q->max, memory_order_acquire);
}

struct compaction_queue *cq_compacted(const struct cq *q)
{
    return atomic_load_explicit(&q->compacted, memory_order_acquire);
}

void cq_set_compacted(struct cq *q, struct compaction_queue *log)
{
    atomic_store_explicit(&q->compacted, log, memory_order_release);
}

int64_t cq_last_end(const struct cq *q)
{
    return atomic_load_explicit(&q->last_end, memory_order_relaxed);
}

bool cq_any_entry(struct cq *q, int64_t position, struct store_entry *out)
{
    return position >= cq_first(q) && position < cq_end(q) && cq_peek(q, position, out, 1) == 1;
}

bool cq_last_entry(struct cq *q, struct store_entry *out)
{
    return cq_any_entry(q, cq_end(q) - 1, out);
}

bool cq_has_files(const struct cq *q)
{
    return q->first_file >= 0 || atomic_load_explicit(&q->shared, memory_order_relaxed) >= 0;
}

bool cq_has_own_files(const struct cq *q)
{
    return atomic_load(&q->persisted) > 0 && atomic_load(&q->shared) < 0;
}

int64_t cq_next(const struct cq *q)
{
    if (__builtin_expect(q->batch != NULL, 0))
        return atomic_load_explicit(&q->batch->next, memory_order_relaxed);
    return cq_end(q);
}

int64_t cq_end(const struct cq *q)
{
    return atomic_load_explicit(&q->next, memory_order_relaxed);
}

uint64_t cq_publish(struct cq *q, int64_t max)
{
    /* The queue was deleted after the entries were added: `next` is then lower than `max`. */
    if (max <= atomic_load_explicit(&q->max, memory_order_relaxed) ||
        max > atomic_load_explicit(&q->next, memory_order_relaxed))
        return 0;
    atomic_store(&q->max, max);
    cq_batch_publish(q, max);
    if (atomic_load(&q->waiters) == 0)
        return 0;
    return atomic_exchange(&q->waiters, 0);
}

void cq_wait(struct cq *q, unsigned loop)
{
    atomic_fetch_or(&q->waiters, (uint64_t)1 << loop);
}

/* If the queue is deleted and used again during the read, its new file has zeros where the entries were. */
static int read_written(struct cq *q, int64_t position, struct store_entry *e, int n, bool may_block)
{
    uint64_t emptied = atomic_load(&q->set->emptied);
    int got = cq_file_read(q, position, e, n, may_block), written = 0;
    if (got <= 0 || atomic_load(&q->set->emptied) == emptied)
        return got;
    while (written < got && e[written].size != 0)
        written++;
    return written;
}

int cq_read(struct cq *q, int64_t position, struct store_entry *out, int n, bool may_block)
{
    int64_t max = atomic_load_explicit(&q->max, memory_order_acquire);
    if (position < atomic_load_explicit(&q->min, memory_order_acquire) || position >= max || n <= 0)
        return 0;
    if (n > max - position)
        n = (int)(max - position);
    int done = 0;
    while (done < n) {
        int got = cq_tail_read(q, position + done, out + done, n - done, true);
        if (got < 0)
            got = read_written(q, position + done, out + done, n - done, may_block);
        if (cq_error_is_temporary(got) && done == 0)
            return -1;
        if (got <= 0)
            break;
        done += got;
    }
    int64_t from_disk = atomic_load_explicit(&q->from_disk, memory_order_relaxed);
    for (int i = 0; i < done && position + i < from_disk; i++)
        out[i].filter_bits = 0;
    return done;
}
