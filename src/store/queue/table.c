/*
 * The hash tables of a set's queues. Readers take no lock; queues are added and removed with set->create held.
 *
 * A full table is replaced by one of twice the size. Copying a million queues at once would hold up an event loop for
 * many milliseconds, so each new queue copies a few, and background work does the rest. Until all are copied, readers
 * search both tables. The older one gets no more queues, and stays readable until the set is freed.
 *
 * Only the queues of lite topics are removed (lite.c). They leave a tombstone, so their table can also be replaced by one
 * of the same or half the size, and its readers are in a grace period, so replaced tables are freed.
 */
#include "base/pages.h"
#include "store/queue/consumequeue_int.h"

#include <assert.h>

enum {
    FIRST_LOG2 = 6,
    STEP = 16,             /* slots that are copied with each new queue */
    BACKGROUND_STEP = 512, /* slots that background work copies at once: event loops may wait for the lock */
    WALK_AHEAD = 8,        /* cq_table_each prefetches the queue that it will visit this many steps later */
    LINE = 64,
};

struct cq_table {
    struct cq_table *older;          /* replaced table */
    _Atomic(struct cq_table *) rest; /* `older`, while it has queues that were not copied yet; then NULL */
    size_t copied;                   /* number of slots of `rest` whose queues were copied */
    uint8_t log2;                    /* binary logarithm of cap */
    size_t cap;
    size_t used; /* slots with a queue or a tombstone */
    _Atomic(struct cq *) slots[];
};

static struct cq tombstone; /* no search matches its empty name */

static size_t size_of(uint8_t log2)
{
    return sizeof(struct cq_table) + sizeof(_Atomic(struct cq *)) * ((size_t)1 << log2);
}

static struct cq_table *table_new(uint8_t log2, struct cq_table *older)
{
    struct cq_table *t = pages_new(size_of(log2));
    if (t) {
        t->log2 = log2;
        t->cap = (size_t)1 << log2;
        t->older = older;
        atomic_init(&t->rest, older);
    }
    return t;
}

/* Returns the table that replaces `older`, or NULL when out of memory. */
static struct cq_table *replace(struct cq_tables *all, uint8_t log2, struct cq_table *older)
{
    struct cq_table *t = table_new(log2, older);
    if (t)
        atomic_store_explicit(&all->newest, t, memory_order_release);
    return t;
}

bool cq_tables_init(struct cq_tables *all)
{
    return replace(all, FIRST_LOG2, NULL) != NULL;
}

/* ---- finding ---- */

uint32_t cq_table_hash(struct str topic, int32_t id)
{
    uint64_t h = str_hash(topic) + (uint64_t)(uint32_t)id * 0x9E3779B97F4A7C15u;
    return (uint32_t)(h ^ h >> 29);
}

static struct cq *find_in(const struct cq_table *t, uint32_t hash, struct str topic, int32_t id)
{
    for (size_t i = hash & (t->cap - 1);; i = (i + 1) & (t->cap - 1)) {
        struct cq *q = atomic_load_explicit(&t->slots[i], memory_order_acquire);
        if (q == NULL || (q->id == id && str_eq(cq_topic(q), topic)))
            return q;
    }
}

struct cq *cq_table_find(const struct cq_tables *all, uint32_t hash, struct str topic, int32_t id)
{
    const struct cq_table *t = atomic_load_explicit(&all->newest, memory_order_acquire);
    /* Read before the search: if there is no rest, this table has all queues. */
    const struct cq_table *rest = atomic_load_explicit(&t->rest, memory_order_acquire);
    struct cq *q = find_in(t, hash, topic, id);
    return q || rest == NULL ? q : find_in(rest, hash, topic, id);
}

/* ---- adding and removing ---- */

static void put(struct cq_table *t, struct cq *q)
{
    size_t i = q->hash & (t->cap - 1);
    const struct cq *there;
    while ((there = atomic_load_explicit(&t->slots[i], memory_order_relaxed)) && there != &tombstone)
        i = (i + 1) & (t->cap - 1);
    t->used += there == NULL;
    atomic_store_explicit(&t->slots[i], q, memory_order_release);
}

static void copy_some(struct cq_table *t, size_t n)
{
    struct cq_table *rest = atomic_load_explicit(&t->rest, memory_order_relaxed);
    if (rest == NULL)
        return;
    for (; n > 0 && t->copied < rest->cap; n--) {
        struct cq *q = atomic_load_explicit(&rest->slots[t->copied++], memory_order_relaxed);
        if (q && q != &tombstone)
            put(t, q);
    }
    if (t->copied == rest->cap)
        atomic_store_explicit(&t->rest, NULL, memory_order_release);
}

bool cq_table_add(struct cq_tables *all, struct cq *q)
{
    struct cq_table *t = atomic_load_explicit(&all->newest, memory_order_relaxed);
    copy_some(t, STEP); /* ends long before the table is full */
    if ((t->used + 1) * 4 > t->cap * 3) {
        bool grows = all->count * 8 > t->cap * 3; /* else half of the used slots are tombstones */
        if ((t = replace(all, t->log2 + grows, t)) == NULL)
            return false;
    }
    put(t, q);
    all->count++;
    return true;
}

static void remove_from(struct cq_table *t, const struct cq *q)
{
    const struct cq *there;
    size_t i = q->hash & (t->cap - 1);
    while ((there = atomic_load_explicit(&t->slots[i], memory_order_relaxed)) && there != q)
        i = (i + 1) & (t->cap - 1);
    if (there)
        atomic_store_explicit(&t->slots[i], &tombstone, memory_order_release);
}

void cq_table_remove(struct cq_tables *all, const struct cq *q)
{
    struct cq_table *t = atomic_load_explicit(&all->newest, memory_order_relaxed);
    struct cq_table *rest = atomic_load_explicit(&t->rest, memory_order_relaxed);
    remove_from(t, q);
    if (rest)
        remove_from(rest, q);
    all->count--;
}

static void copy_rest(struct cq_set *set, struct cq_tables *all)
{
    for (bool more = true; more;) {
        pthread_mutex_lock(&set->create);
        struct cq_table *t = atomic_load_explicit(&all->newest, memory_order_relaxed);
        if (t)
            copy_some(t, BACKGROUND_STEP);
        more = t && atomic_load_explicit(&t->rest, memory_order_relaxed);
        pthread_mutex_unlock(&set->create);
    }
}

void cq_table_go_on(struct cq_set *set)
{
    copy_rest(set, &set->lasting);
    copy_rest(set, &set->lites.tables);
}

/* ---- all queues ---- */

/* Brings a queue into the processor's cache: the queues of a large set are spread over much memory. */
static void prefetch(const struct cq *q)
{
    if (q == NULL)
        return;
    __builtin_prefetch(q);
    __builtin_prefetch((const char *)q + LINE);
}

/* Calls fn for the queues in a table, except those that `visited` has, too. */
static void each_in(const struct cq_table *t, const struct cq_table *visited, void (*fn)(void *arg, struct cq *q),
                    void *arg)
{
    for (size_t i = 0; i < t->cap; i++) {
        struct cq *q = atomic_load_explicit(&t->slots[i], memory_order_acquire);
        if (i + WALK_AHEAD < t->cap)
            prefetch(atomic_load_explicit(&t->slots[i + WALK_AHEAD], memory_order_relaxed));
        if (q && q != &tombstone && (visited == NULL || find_in(visited, q->hash, cq_topic(q), q->id) != q))
            fn(arg, q);
    }
}

static void each_of(const struct cq_tables *all, void (*fn)(void *arg, struct cq *q), void *arg)
{
    const struct cq_table *t = atomic_load_explicit(&all->newest, memory_order_acquire);
    const struct cq_table *rest = atomic_load_explicit(&t->rest, memory_order_acquire);
    if (rest)
        each_in(rest, NULL, fn, arg);
    each_in(t, rest, fn, arg);
}

void cq_table_each(const struct cq_set *set, void (*fn)(void *arg, struct cq *q), void *arg)
{
    each_of(&set->lasting, fn, arg);
    if (cq_lites_enter(set))
        each_of(&set->lites.tables, fn, arg);
}

/* ---- freeing ---- */

static void free_with_older(struct cq_table *t)
{
    while (t) {
        struct cq_table *older = t->older;
        pages_free(t, size_of(t->log2));
        t = older;
    }
}

void cq_tables_tidy(struct cq_tables *all)
{
    struct cq_table *t = atomic_load_explicit(&all->newest, memory_order_relaxed);
    assert(all->outdated == NULL);
    if (atomic_load_explicit(&t->rest, memory_order_relaxed))
        return;
    all->outdated = t->older;
    t->older = NULL;
    if (t->log2 > FIRST_LOG2 && all->count * STEP < t->cap)
        (void)replace(all, t->log2 - 1, t);
}

void cq_tables_free_outdated(struct cq_tables *all)
{
    free_with_older(all->outdated);
    all->outdated = NULL;
}

void cq_tables_free_older(struct cq_tables *all)
{
    struct cq_table *t = atomic_load(&all->newest);
    if (t == NULL)
        return;
    copy_some(t, SIZE_MAX);
    free_with_older(t->older);
    t->older = NULL;
}

void cq_tables_free(struct cq_tables *all, void (*fn)(void *arg, struct cq *q))
{
    struct cq_table *t = atomic_load(&all->newest);
    cq_tables_free_outdated(all);
    cq_tables_free_older(all);
    if (t)
        each_in(t, NULL, fn, NULL);
    free_with_older(t);
}
