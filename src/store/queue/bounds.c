/*
 * The digest is a sum of one term for each queue, which is remembered. Appends do nothing for it: background work
 * already knows the queues that change, and hands each over when it has become idle (cq_digest_note).
 */
#include "store/queue/bounds.h"

#include <errno.h>
#include <stdlib.h>

#include "base/array.h"
#include "os/clock.h"
#include "store/queue/consumequeue_int.h"

enum {
    AT_ONCE = 32,
    SETTLE_MS = 10000, /* how far a replica may be behind without making a digest look at all queues */
    FIRST_TERMS = 64,
};

struct cq_term {
    const struct cq *q; /* NULL: the slot is free */
    uint64_t value;
};

/* ---- bounds ---- */

/* Finds the first entry in [*position, end) that has a record; *position is `end` if there is none. */
static int next_record(struct cq *q, int64_t *position, int64_t end, struct store_entry *out)
{
    struct store_entry e[AT_ONCE];
    for (int want = 1; *position < end; want = AT_ONCE) {
        int n = cq_peek(q, *position, e, end - *position < want ? (int)(end - *position) : want);
        if (n <= 0)
            return n ? n : -EAGAIN;
        for (int i = 0; i < n; i++, ++*position) {
            if (cq_entry_valid(&e[i]) && !cq_entry_blank(&e[i])) {
                *out = e[i];
                return 0;
            }
        }
    }
    return 0;
}

/* Finds the first entry in [*position, end) whose record is at or behind the log offset; `end` if there is none. */
static int search(struct cq *q, int64_t log_offset, int64_t *position, int64_t end)
{
    struct store_entry e;
    int64_t lo = *position, hi = end;
    *position = end;
    while (lo < hi) {
        int64_t mid = lo + (hi - lo) / 2, at = mid;
        int r = next_record(q, &at, hi, &e);
        if (r)
            return r;
        if (at < hi && e.physical_offset < log_offset) {
            lo = at + 1;
            continue;
        }
        if (at < hi)
            *position = at;
        hi = mid;
    }
    return 0;
}

/* Returns the end in the log of the record whose entry is before position `next`, or a greater offset. An append sets
 * last_end only after `next`, so the entry in memory counts first. */
static int64_t end_of_last(struct cq *q, int64_t next)
{
    struct store_entry e;
    return cq_tail_read(q, next - 1, &e, 1, false) == 1 ? e.physical_offset + e.size : cq_last_end(q);
}

/* Replaces a position in a batch queue by its queue offset. */
static int to_offset(struct cq *q, int64_t *position, int64_t next)
{
    struct store_entry e;
    if (q->batch == NULL)
        return 0;
    if (*position == next) {
        *position = cq_tail_read(q, next - 1, &e, 1, false) == 1 ? e.queue_offset + e.messages : cq_next(q);
        return 0;
    }
    int n = cq_peek(q, *position, &e, 1);
    if (n != 1)
        return n < 0 ? n : -EAGAIN;
    *position = e.queue_offset;
    return 0;
}

int cq_bounds_in(struct cq *q, const struct log_range *range, struct cq_bounds *out)
{
    int64_t first_record = atomic_load(&q->min_physical), min = cq_first(q);
    int64_t next = atomic_load_explicit(&q->next, memory_order_acquire), last = min < next ? end_of_last(q, next) : 0;
    int r = 0;
    *out = (struct cq_bounds){next, next};
    if (last > range->end) {
        out->end = min;
        r = search(q, range->end, &out->end, next);
    }
    if (r == 0 && last > range->begin) {
        out->begin = min;
        r = first_record >= range->begin ? 0 : search(q, range->begin, &out->begin, out->end);
    }
    if (r == 0)
        r = to_offset(q, &out->begin, next);
    return r ? r : to_offset(q, &out->end, next);
}

/* ---- the digest ---- */

static uint64_t mix(uint64_t h, uint64_t value)
{
    h = (h ^ value) * 0x9E3779B97F4A7C15u;
    h = (h ^ h >> 32) * 0xD6E8FEB86659FD93u;
    return h ^ h >> 32;
}

/* Not q->hash, which differs between processes. */
static uint64_t name_hash(const struct cq *q)
{
    uint64_t h = 0xCBF29CE484222325u;
    for (uint8_t i = 0; i < q->topic_len; i++)
        h = (h ^ (uint8_t)q->topic[i]) * 0x100000001B3u;
    return mix(h, (uint32_t)q->id);
}

unsigned cq_bucket(const struct cq *q)
{
    return (unsigned)(name_hash(q) % DIGEST_BUCKETS);
}

uint64_t cq_digest_term(const struct cq *q, int64_t a, int64_t b)
{
    return a == 0 && b == 0 ? 0 : mix(mix(name_hash(q), (uint64_t)a), (uint64_t)b);
}

void cq_digest_free(struct cq_digest *d)
{
    free(d->changed);
    free(d->terms);
}

static void list_at(struct cq_digest *d, size_t at, struct cq *q)
{
    d->changed[at] = q;
    if (q->is_lite)
        cq_lite_of(q)->digest_at = at;
}

void cq_digest_note(struct cq *q)
{
    struct cq_digest *d = &q->set->digest;
    if (!d->kept || q->digest_listed)
        return;
    /* Without memory, the next digest looks at all queues. */
    d->kept = q->digest_listed = ARRAY_ROOM(d->changed, &d->cap_changed, d->n_changed + 1);
    if (d->kept)
        list_at(d, d->n_changed++, q);
}

static struct cq_term *slot_of(struct cq_term *terms, size_t cap, const struct cq *q)
{
    size_t i = mix(0, (uintptr_t)q) & (cap - 1);
    while (terms[i].q && terms[i].q != q)
        i = (i + 1) & (cap - 1);
    return &terms[i];
}

static int set_term(struct cq_digest *d, const struct cq *q, uint64_t value)
{
    if ((d->n_terms + 1) * 4 > d->cap_terms * 3) {
        size_t cap = d->cap_terms ? d->cap_terms * 2 : FIRST_TERMS;
        struct cq_term *terms = calloc(cap, sizeof *terms);
        if (terms == NULL)
            return -ENOMEM;
        for (size_t i = 0; i < d->cap_terms; i++)
            if (d->terms[i].q)
                *slot_of(terms, cap, d->terms[i].q) = d->terms[i];
        free(d->terms);
        d->terms = terms;
        d->cap_terms = cap;
    }
    struct cq_term *t = slot_of(d->terms, d->cap_terms, q);
    if (t->value == value)
        return 0;
    d->n_terms += t->q == NULL;
    d->sums[cq_bucket(q)] += value - t->value;
    *t = (struct cq_term){q, value};
    return 0;
}

/* The terms behind the free slot are put in again, as their searches would end at it. */
static void remove_term(struct cq_digest *d, struct cq_term *t)
{
    d->sums[cq_bucket(t->q)] -= t->value;
    d->n_terms--;
    *t = (struct cq_term){0};
    for (size_t i = (size_t)(t - d->terms); d->terms[i = (i + 1) & (d->cap_terms - 1)].q;) {
        struct cq_term moved = d->terms[i];
        d->terms[i] = (struct cq_term){0};
        *slot_of(d->terms, d->cap_terms, moved.q) = moved;
    }
}

void cq_digest_forget(struct cq *q)
{
    struct cq_digest *d = &q->set->digest;
    struct cq_term *t = d->terms ? slot_of(d->terms, d->cap_terms, q) : NULL;
    if (t && t->q)
        remove_term(d, t);
    if (q->digest_listed)
        list_at(d, cq_lite_of(q)->digest_at, d->changed[--d->n_changed]);
}

struct term_count {
    const struct log_range *range;
    size_t examined;
    int error;
};

static void count_queue(void *arg, struct cq *q)
{
    struct term_count *c = arg;
    struct cq_digest *d = &q->set->digest;
    struct cq_bounds b;
    int r = cq_bounds_in(q, c->range, &b);
    if (r == 0)
        r = set_term(d, q, cq_digest_term(q, b.begin, b.end));
    c->examined++;
    c->error = c->error ? c->error : r;
    if (r || cq_last_end(q) > d->settled)
        cq_digest_note(q);
}

/* Moves `settled` to the end of an earlier range: another replica may ask next, and be a little behind. Returns whether
 * all queues have to be examined. */
static bool settle(struct cq_digest *d, const struct log_range *range)
{
    int64_t now = clock_mono_ms();
    bool all = !d->kept || range->begin != d->range.begin || range->end < d->settled;
    if (!d->kept || range->end < d->settling)
        d->settling = range->end;
    if (all || now >= d->settling_ms) {
        d->settled = d->settling;
        d->settling = range->end;
        d->settling_ms = now + SETTLE_MS;
    }
    d->range = *range;
    d->kept = true;
    return all;
}

int cq_set_digest(struct cq_set *set, const struct log_range *range, bool all, uint64_t sums[DIGEST_BUCKETS],
                  size_t *examined)
{
    struct cq_digest *d = &set->digest;
    struct term_count c = {.range = range};
    pthread_mutex_lock(&set->work);
    for (struct cq *q = atomic_load_explicit(&set->dirty, memory_order_acquire); q; q = q->dirty_next)
        cq_digest_note(q);
    for (size_t i = 0; i < set->n_watched; i++)
        cq_digest_note(set->watched[i]);
    all |= settle(d, range);
    size_t n = d->n_changed;
    d->n_changed = 0;
    for (size_t i = 0; i < n; i++) { /* queues that stay listed move to the front */
        struct cq *q = d->changed[i];
        q->digest_listed = false;
        if (!all)
            count_queue(&c, q);
    }
    if (all)
        cq_table_each(set, count_queue, &c);
    for (size_t i = 0; i < DIGEST_BUCKETS; i++)
        sums[i] += d->sums[i];
    pthread_mutex_unlock(&set->work);
    *examined += c.examined;
    return c.error;
}

int64_t cq_set_digest_begin(struct cq_set *set)
{
    pthread_mutex_lock(&set->work);
    int64_t begin = set->digest.range.begin;
    pthread_mutex_unlock(&set->work);
    return begin;
}

/* ---- repair ---- */

static int enter_expired(struct cq *q, const struct store_entry *e)
{
    /* A queue that a deletion has emptied still remembers this record, and the deletion is revoked. */
    if (cq_next(q) == 0 && cq_last_end(q) == e->physical_offset + e->size)
        atomic_store(&q->last_end, 0);
    if (cq_first(q) < cq_end(q) || cq_next(q) > e->queue_offset || cq_last_end(q) >= e->physical_offset + e->size)
        return -EEXIST;
    if (!cq_enter(q, e))
        return -ENOMEM;
    q->min_physical = -1;
    atomic_store_explicit(&q->min, cq_end(q), memory_order_release);
    cq_batch_min(q);
    atomic_store(&q->max, cq_end(q));
    cq_batch_publish(q, cq_end(q));
    return 0;
}

int cq_continue_behind(struct cq *q, const struct store_entry *expired)
{
    struct cq_set *set = q->set;
    pthread_mutex_lock(&set->io);
    set->append_lock(set->append_arg);
    int r = enter_expired(q, expired);
    set->append_unlock(set->append_arg);
    pthread_mutex_unlock(&set->io);
    return r;
}
