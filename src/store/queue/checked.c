/*
 * Remembers which entries found in files at the start have been compared with their records. Readers read queues
 * sequentially, so a few ranges are sufficient. If there are too many, the shortest is forgotten and its entries are
 * compared again. Damage is remembered only for a moment: the disk may recover, or a replica come back.
 */
#include "store/queue/consumequeue_int.h"

#include "base/map_value.h"
#include "os/clock.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { SPANS = 32, BAD_MS = 5000 };

struct span {
    int64_t from, to;
    enum cq_check what;
};

struct cq_checked {
    size_t n;
    int64_t bad_ms;               /* monotonic time at which an entry was last found to be CQ_BAD */
    struct span spans[SPANS + 2]; /* sorted; one change can add two spans */
};

#define KEY_OF(q) str_make(&(q), sizeof(struct cq *))

void cq_checked_free(struct cq *q)
{
    free(map_del(&q->set->checked, KEY_OF(q)));
}

static void forget_bad(struct cq_checked *c)
{
    size_t kept = 0;
    for (size_t i = 0; i < c->n; i++)
        if (c->spans[i].what != CQ_BAD)
            c->spans[kept++] = c->spans[i];
    c->n = kept;
    c->bad_ms = 0;
}

enum cq_check cq_check(struct cq *q, int64_t offset, int64_t *to)
{
    int64_t from_disk = atomic_load_explicit(&q->from_disk, memory_order_relaxed);
    *to = INT64_MAX;
    if (offset >= from_disk)
        return CQ_GOOD;
    enum cq_check what = CQ_UNCHECKED;
    *to = from_disk;
    pthread_mutex_lock(&q->set->check_lock);
    struct cq_checked *c = map_get(&q->set->checked, KEY_OF(q));
    if (c && c->bad_ms && clock_mono_ms() - c->bad_ms > BAD_MS)
        forget_bad(c);
    for (size_t i = 0; c && i < c->n; i++) {
        const struct span *s = &c->spans[i];
        if (s->to <= offset)
            continue;
        if (s->from <= offset)
            what = s->what;
        *to = s->from <= offset ? s->to : s->from;
        break;
    }
    pthread_mutex_unlock(&q->set->check_lock);
    /* All entries from from_disk on were made by this process, so they are good, too. */
    if (what == CQ_GOOD && *to == from_disk)
        *to = INT64_MAX;
    return what;
}

/* Removes the entries [from, to) from all spans. Returns the index at which a new span for them has to be inserted. */
static size_t make_gap(struct cq_checked *c, int64_t from, int64_t to)
{
    size_t at = 0;
    while (at < c->n && c->spans[at].to <= from)
        at++;
    for (size_t i = at; i < c->n && c->spans[i].from < to;) {
        struct span *s = &c->spans[i];
        if (s->from < from && s->to > to) { /* the new span is in the middle: split the old one in two */
            memmove(s + 1, s, (c->n - i) * sizeof *s);
            c->n++;
            s[0].to = from;
            s[1].from = to;
            return i + 1;
        }
        if (s->from < from) {
            s->to = from;
            at = ++i;
        } else if (s->to > to) {
            s->from = to;
            break;
        } else {
            memmove(s, s + 1, (--c->n - i) * sizeof *s);
        }
    }
    return at;
}

static void forget_shortest(struct cq_checked *c, size_t keep)
{
    size_t shortest = keep ? 0 : 1;
    for (size_t i = 0; i < c->n; i++)
        if (i != keep && c->spans[i].to - c->spans[i].from < c->spans[shortest].to - c->spans[shortest].from)
            shortest = i;
    memmove(&c->spans[shortest], &c->spans[shortest + 1], (--c->n - shortest) * sizeof c->spans[0]);
}

static void add_span(struct cq_checked *c, struct span s)
{
    size_t at = make_gap(c, s.from, s.to);
    memmove(&c->spans[at + 1], &c->spans[at], (c->n++ - at) * sizeof s);
    c->spans[at] = s;
    if (s.what == CQ_BAD)
        c->bad_ms = clock_mono_ms();
    if (at + 1 < c->n && c->spans[at + 1].from == s.to && c->spans[at + 1].what == s.what) {
        c->spans[at].to = c->spans[at + 1].to;
        memmove(&c->spans[at + 1], &c->spans[at + 2], (--c->n - at - 1) * sizeof s);
    }
    if (at > 0 && c->spans[at - 1].to == s.from && c->spans[at - 1].what == s.what) {
        c->spans[at - 1].to = c->spans[at].to;
        memmove(&c->spans[at], &c->spans[at + 1], (--c->n - at) * sizeof s);
        at--;
    }
    while (c->n > SPANS)
        forget_shortest(c, at);
}

void cq_set_checked(struct cq *q, int64_t from, int64_t to, enum cq_check what)
{
    int64_t from_disk = atomic_load_explicit(&q->from_disk, memory_order_relaxed);
    if (to > from_disk)
        to = from_disk;
    if (from >= to)
        return;
    pthread_mutex_lock(&q->set->check_lock);
    struct cq_checked *c = map_value(&q->set->checked, KEY_OF(q), sizeof *c);
    if (c) /* otherwise the entries are just compared again later */
        add_span(c, (struct span){from, to, what});
    pthread_mutex_unlock(&q->set->check_lock);
}

void cq_suspect(struct cq *q, int64_t from, int64_t to)
{
    pthread_mutex_lock(&q->set->check_lock);
    if (to > cq_behind(q))
        to = cq_behind(q);
    struct cq_checked *c = from < to ? map_get(&q->set->checked, KEY_OF(q)) : NULL;
    if (c) {
        make_gap(c, from, to);
        if (c->n > SPANS)
            forget_shortest(c, 0);
    }
    if (from < to && to > atomic_load_explicit(&q->from_disk, memory_order_relaxed))
        atomic_store_explicit(&q->from_disk, to, memory_order_relaxed);
    pthread_mutex_unlock(&q->set->check_lock);
}

/* Opens the file for new entries; a missing or shortened one gets its full size again. */
static int open_to_mend(struct cq *q, int64_t start, struct cq_file **file)
{
    const struct fs *fs = q->set->fs;
    struct fs_stat st;
    bool created = false;
    int r =
        q->first_file >= 0 && start >= q->first_file ? cq_file_acquire(q, start, true, true, file, &created) : -ENOENT;
    if (r)
        return r;
    r = cq_note_unsynced(q, start, created);
    if (r == 0)
        r = fs->fstat(fs, (*file)->fd, &st);
    if (r == 0 && st.size < q->set->file_size)
        r = fs->truncate(fs, (*file)->fd, q->set->file_size);
    if (r)
        cq_file_release(q->set, *file);
    return r;
}

/* Writes entries that lie in one file with one call: the kernel can overwrite an unreadable block only as a whole. */
static int mend_file(struct cq *q, int64_t position, const struct store_entry *e, int64_t n)
{
    struct cq_set *set = q->set;
    struct cq_file *file;
    int64_t start = cq_file_of(set, position);
    uint8_t *raw = malloc((size_t)(n * set->entry_size));
    int r = raw ? open_to_mend(q, start, &file) : -ENOMEM;
    if (r == 0) {
        for (int64_t i = 0; i < n; i++)
            cq_put_entry(raw + i * set->entry_size, set->entry_size, &e[i]);
        r = fs_write_all(set->fs, file->fd, raw, (size_t)(n * set->entry_size), position * set->entry_size - start);
        cq_file_release(set, file);
    }
    free(raw);
    return r;
}

int cq_mend(struct cq *q, int64_t position, const struct store_entry *e, int64_t n)
{
    struct cq_set *set = q->set;
    pthread_mutex_lock(&set->io);
    bool shared = atomic_load_explicit(&q->shared, memory_order_relaxed) >= 0;
    int64_t end = position + n, persisted = atomic_load_explicit(&q->persisted, memory_order_relaxed);
    int r = end > q->from_disk ? -ENOENT : 0;
    for (int64_t at = position, to; r == 0 && at < end && at < persisted; at = to) {
        to = shared ? at + 1 : cq_next_file(q, at) < end ? cq_next_file(q, at) : end;
        r = shared ? cq_shared_mend(q, at, e + (at - position)) : mend_file(q, at, e + (at - position), to - at);
    }
    if (r == 0 && position <= cq_first(q) && cq_first(q) < end)
        q->min_physical = e[cq_first(q) - position].physical_offset;
    if (r == 0 && q->batch && end == cq_end(q)) {
        if (set->append_lock)
            set->append_lock(set->append_arg);
        if (end == cq_end(q) && end == cq_behind(q))
            r = cq_batch_refresh(q);
        if (set->append_unlock)
            set->append_unlock(set->append_arg);
    } else if (r == 0) {
        cq_batch_min(q);
    }
    pthread_mutex_unlock(&set->io);
    return r;
}

void cq_entry_place(const struct cq *q, int64_t position, char *out, size_t size)
{
    int64_t start = cq_file_of(q->set, position);
    snprintf(out, size, "%s/%s/%d/%020lld position %lld", q->set->dir, q->topic, q->id, (long long)start,
             (long long)(position * q->set->entry_size - start));
}
