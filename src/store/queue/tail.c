/* The tail of a queue, its newest entries in memory: appending, reading while others append, freeing entries that are
 * in the files. */

#include "base/log.h"
#include "store/queue/consumequeue_int.h"

#include <assert.h>
#include <stdlib.h>

enum {
    /* Bytes of free chunks that the pool keeps; more are returned to the allocator. */
    POOL_KEEP_BYTES = 4 * 1024 * 1024,
    GAP_FILL_MAX = 1000000, /* maximum number of missing entries that are replaced by blank ones */
};

static const uint32_t class_cap[CQ_CLASSES] = {8, 64, 512, 4096};

static size_t chunk_bytes(const struct cq_pool *pool, unsigned class)
{
    return sizeof(struct cq_chunk) + (size_t)class_cap[class] * (size_t)pool->entry_size;
}

/* Takes a free chunk from the pool, or allocates one. Only the appending thread may call this. */
static struct cq_chunk *chunk_new(struct cq_pool *pool, unsigned class, int64_t base)
{
    if (pool->mine[class] == NULL)
        pool->mine[class] = atomic_exchange_explicit(&pool->back[class], NULL, memory_order_acquire);
    struct cq_chunk *c = pool->mine[class];
    if (c) {
        pool->mine[class] = c->retired;
        atomic_fetch_sub_explicit(&pool->bytes, chunk_bytes(pool, class), memory_order_relaxed);
    } else if ((c = malloc(chunk_bytes(pool, class))) == NULL) {
        return NULL;
    }
    atomic_init(&c->next, NULL);
    atomic_init(&c->prev, NULL);
    c->base = base;
    c->cap = class_cap[class];
    c->class = class;
    c->owner = NULL;
    c->retired = NULL;
    return c;
}

static void chunk_give_back(struct cq_pool *pool, struct cq_chunk *c)
{
    size_t bytes = chunk_bytes(pool, c->class);
    if (atomic_load_explicit(&pool->bytes, memory_order_relaxed) + bytes > POOL_KEEP_BYTES) {
        free(c);
        return;
    }
    atomic_fetch_add_explicit(&pool->bytes, bytes, memory_order_relaxed);
    struct cq_chunk *first = atomic_load_explicit(&pool->back[c->class], memory_order_relaxed);
    do
        c->retired = first;
    while (!atomic_compare_exchange_weak_explicit(&pool->back[c->class], &first, c, memory_order_release,
                                                  memory_order_relaxed));
}

static void chunks_free(struct cq_chunk *c)
{
    while (c) {
        struct cq_chunk *next = c->retired;
        free(c);
        c = next;
    }
}

void cq_pool_free(struct cq_pool *pool)
{
    for (int i = 0; i < CQ_CLASSES; i++) {
        chunks_free(pool->mine[i]);
        chunks_free(atomic_load(&pool->back[i]));
    }
}

void cq_tail_free(struct cq *q)
{
    struct cq_chunk *c = atomic_load(&q->head);
    while (c) {
        struct cq_chunk *next = atomic_load_explicit(&c->next, memory_order_relaxed);
        free(c);
        c = next;
    }
}

/* Adds a chunk to the tail. If the queue filled the last one before background work had written any of it, the new one
 * is eight times as large: busy queues get few large chunks, quiet ones stay small. */
static struct cq_chunk *tail_grow(struct cq *q, struct cq_chunk *last, int64_t next)
{
    unsigned class = 0;
    if (last) {
        class = last->class;
        if (class + 1 < CQ_CLASSES && last->base >= atomic_load_explicit(&q->persisted, memory_order_relaxed))
            class ++;
    }
    struct cq_chunk *c = chunk_new(&q->set->pool, class, next);
    if (c == NULL)
        return NULL;
    atomic_store_explicit(&c->prev, last, memory_order_relaxed);
    if (last)
        atomic_store_explicit(&last->next, c, memory_order_release);
    else
        atomic_store_explicit(&q->head, c, memory_order_release);
    atomic_store(&q->last, c);
    return c;
}

void cq_mark_dirty(struct cq *q)
{
    struct cq_set *set = q->set;
    if (atomic_fetch_or_explicit(&q->flags, CQ_DIRTY, memory_order_acq_rel) & CQ_DIRTY)
        return;
    struct cq *first = atomic_load_explicit(&set->dirty, memory_order_relaxed);
    do
        q->dirty_next = first;
    while (!atomic_compare_exchange_weak_explicit(&set->dirty, &first, q, memory_order_release, memory_order_relaxed));
}

/* Adds an entry, which may be blank, at position `next`, the end of the queue. False: out of memory. The caller holds
 * the append lock. */
static bool put_entry(struct cq *q, int64_t next, const struct store_entry *e)
{
    struct cq_chunk *c = atomic_load_explicit(&q->last, memory_order_relaxed);
    assert(c == NULL || next >= c->base);
    if (__builtin_expect(c == NULL || next - c->base >= c->cap, 0)) {
        c = tail_grow(q, c, next);
        if (c == NULL)
            return false;
    }
    cq_put_entry(c->data + (next - c->base) * q->set->entry_size, q->set->entry_size, e);
    atomic_store_explicit(&q->next, next + 1, memory_order_release);
    return true;
}

static void start_at(struct cq *q, int64_t queue_offset)
{
    atomic_store_explicit(&q->max, queue_offset, memory_order_relaxed);
    atomic_store_explicit(&q->min, queue_offset, memory_order_relaxed);
    atomic_store_explicit(&q->persisted, queue_offset, memory_order_relaxed);
    atomic_store_explicit(&q->next, queue_offset, memory_order_release);
    q->min_physical = -1;
}

/* Result of find_place. */
enum entry_place { PLACE_FOUND, PLACE_TAKEN /* the entry exists already */, PLACE_NO_MEMORY };

/* Finds the position of an entry whose queue offset is not `next`. That happens only during recovery, when there is no
 * background work. */
static enum entry_place find_place(struct cq *q, int64_t queue_offset, int64_t *next)
{
    if (queue_offset < *next)
        return PLACE_TAKEN;
    bool has_entries = *next > atomic_load_explicit(&q->min, memory_order_relaxed);
    if ((has_entries || cq_has_files(q)) && queue_offset - *next <= GAP_FILL_MAX) {
        LOG_LIMITED(LOG_WARN, "store",
                    "consume queue %s/%d: entries %lld to %lld are missing, filled with blank ones; run 'crocket store "
                    "check' to see whether the commit log has these messages",
                    q->topic, q->id, (long long)*next, (long long)queue_offset - 1);
        for (; *next < queue_offset; ++*next)
            if (!put_entry(q, *next, &(struct store_entry){.size = CQ_BLANK_SIZE}))
                return PLACE_NO_MEMORY;
        /* Blank entries at the start of a queue do not count, so the queue begins behind them. */
        if (!has_entries)
            atomic_store_explicit(&q->min, *next, memory_order_relaxed);
        return PLACE_FOUND;
    }
    if (has_entries)
        LOG_LIMITED(LOG_ERROR, "store",
                    "consume queue %s/%d: %lld entries from %lld on are missing, the queue now begins at %lld; run "
                    "'crocket store check' to see whether the commit log has these messages",
                    q->topic, q->id, (long long)(queue_offset - *next), (long long)*next, (long long)queue_offset);
    cq_tail_cut(q, 0);
    if (q->first_file >= 0)
        cq_files_remove(q);
    cq_shared_forget(q);
    start_at(q, queue_offset);
    *next = queue_offset;
    return PLACE_FOUND;
}

bool cq_begin_at(struct cq *q, int64_t queue_offset)
{
    if (cq_has_files(q) || atomic_load(&q->next) > atomic_load(&q->min) || cq_next(q) > queue_offset)
        return false;
    if (cq_next(q) == queue_offset)
        return true; /* expired entries that are not written yet still get their file */
    if (q->batch) {  /* its offsets count messages; the positions of its entries stay */
        atomic_store(&q->batch->max, queue_offset);
        atomic_store(&q->batch->min, queue_offset);
        atomic_store(&q->batch->next, queue_offset);
    } else {
        start_at(q, queue_offset);
    }
    cq_mark_dirty(q);
    return true;
}

bool cq_tail_append(struct cq *q, int64_t next, const struct store_entry *e)
{
    if (!put_entry(q, next, e))
        return false;
    atomic_store_explicit(&q->last_end, e->physical_offset + e->size, memory_order_relaxed);
    if (__builtin_expect(atomic_load_explicit(&q->flags, memory_order_relaxed) != CQ_DIRTY, 0)) {
        atomic_fetch_and(&q->flags, ~(uint32_t)CQ_DELETED);
        cq_mark_dirty(q);
    }
    return true;
}

bool cq_tail_enter(struct cq *q, const struct store_entry *e)
{
    if (e->physical_offset + e->size <= atomic_load_explicit(&q->last_end, memory_order_relaxed))
        return true;
    int64_t next = atomic_load_explicit(&q->next, memory_order_relaxed);
    if (__builtin_expect(e->queue_offset != next, 0)) {
        enum entry_place place = find_place(q, e->queue_offset, &next);
        if (place != PLACE_FOUND)
            return place == PLACE_TAKEN;
    }
    return cq_tail_append(q, next, e);
}

int cq_tail_read(struct cq *q, int64_t position, struct store_entry *out, int n, bool visible_only)
{
    int done = -1;
    atomic_fetch_add(&q->readers, 1);
    struct cq_chunk *c = atomic_load(&q->last);
    /* Load `end` after the chunk. If the queue was emptied and is used again, a new chunk comes with its new, lower
     * end. */
    int64_t end = visible_only ? atomic_load_explicit(&q->max, memory_order_acquire)
                               : atomic_load_explicit(&q->next, memory_order_acquire);
    while (c && position < c->base)
        c = atomic_load(&c->prev);
    if (c) {
        done = 0;
        if (n > end - position)
            n = end > position ? (int)(end - position) : 0;
    }
    const int32_t size = q->set->entry_size;
    while (c && done < n) {
        int64_t i = position + done - c->base;
        for (; i < c->cap && done < n; i++, done++)
            out[done] = cq_get_entry(c->data + i * size, size, position + done);
        c = atomic_load_explicit(&c->next, memory_order_acquire);
    }
    atomic_fetch_sub_explicit(&q->readers, 1, memory_order_release);
    return done;
}

struct cq_chunk *cq_tail_find(struct cq *q, int64_t position)
{
    struct cq_chunk *c = atomic_load_explicit(&q->head, memory_order_acquire);
    while (c && position - c->base >= c->cap)
        c = atomic_load_explicit(&c->next, memory_order_acquire);
    return c && position >= c->base ? c : NULL;
}

static void retire(struct cq *q, struct cq_chunk *c)
{
    c->owner = q;
    c->retired = q->set->retired;
    q->set->retired = c;
}

void cq_retired_free(struct cq_set *set)
{
    struct cq_chunk *c = set->retired;
    set->retired = NULL;
    while (c) {
        struct cq_chunk *next = c->retired;
        /* Readers that come later cannot reach the chunk, since it is no longer linked. */
        if (atomic_load(&c->owner->readers) == 0) {
            chunk_give_back(&set->pool, c);
        } else {
            c->retired = set->retired;
            set->retired = c;
        }
        c = next;
    }
}

void cq_tail_drop(struct cq *q, enum tail_drop how)
{
    struct cq_chunk *c = atomic_load_explicit(&q->head, memory_order_acquire);
    if (how == TAIL_DROP_ALL) {
        atomic_store(&q->last, NULL);
        atomic_store_explicit(&q->head, NULL, memory_order_relaxed);
        while (c) {
            struct cq_chunk *next = atomic_load_explicit(&c->next, memory_order_relaxed);
            retire(q, c);
            c = next;
        }
        return;
    }
    /* Also keep the full chunk before the last one: consumers are often a few entries behind. */
    int64_t persisted = atomic_load_explicit(&q->persisted, memory_order_relaxed);
    for (;;) {
        struct cq_chunk *second = c ? atomic_load_explicit(&c->next, memory_order_acquire) : NULL;
        if (second == NULL || atomic_load_explicit(&second->next, memory_order_acquire) == NULL ||
            c->base + c->cap > persisted)
            return;
        atomic_store(&second->prev, NULL);
        atomic_store_explicit(&q->head, second, memory_order_relaxed);
        retire(q, c);
        c = second;
    }
}

void cq_tail_cut(struct cq *q, int64_t position)
{
    struct cq_chunk *c = atomic_load_explicit(&q->last, memory_order_relaxed);
    while (c && c->base >= position) {
        struct cq_chunk *prev = atomic_load_explicit(&c->prev, memory_order_relaxed);
        if (prev)
            atomic_store_explicit(&prev->next, NULL, memory_order_relaxed);
        else
            atomic_store_explicit(&q->head, NULL, memory_order_relaxed);
        atomic_store(&q->last, prev);
        retire(q, c);
        c = prev;
    }
    if (c && position - c->base < c->cap)
        c->cap = (uint32_t)(position - c->base);
}
