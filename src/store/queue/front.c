/*
 * In an ordinary queue the place of an entry is its queue offset, so new ones are written in front of the others, the
 * newest first: whatever a crash leaves is a queue without a gap. In a batch queue the first entry has position 0, so
 * all entries move: its files are written anew and replace the old ones.
 */
#include "store/queue/front.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>

#include "base/minmax.h"
#include "os/thread.h"
#include "store/queue/consumequeue_int.h"

enum { PIECE = 1024 }; /* entries */

bool cq_begins_with_file(const struct cq *q)
{
    return q->first_file == cq_first(q) * q->set->entry_size;
}

int64_t cq_oldest_physical(struct cq *q)
{
    struct store_entry e;
    int64_t first = cq_first(q);
    if (first >= cq_end(q))
        return INT64_MAX;
    int r = cq_peek(q, first, &e, 1);
    return r == 1 && cq_entry_valid(&e) ? e.physical_offset : r < 0 ? r : -EILSEQ;
}

static void lock_appends(const struct cq_set *set)
{
    if (set->append_lock)
        set->append_lock(set->append_arg);
}

static void unlock_appends(const struct cq_set *set)
{
    if (set->append_unlock)
        set->append_unlock(set->append_arg);
}

/* The new entries are the last ones if the queue had none, even if it had an offset. Expiry goes by last_end. Call with the
 * append lock held. */
static void note_last_record(struct cq *q, const struct cq_front *f)
{
    if (f->log_end > cq_last_end(q))
        atomic_store(&q->last_end, f->log_end);
    atomic_fetch_and(&q->flags, ~(uint32_t)CQ_DELETED);
}

/* Makes the queue consist of the entries [min, end) of its files. Call with the append lock held. */
static void take_files(struct cq *q, int64_t min, int64_t end)
{
    cq_tail_drop(q, TAIL_DROP_ALL);
    atomic_store(&q->min, min);
    atomic_store(&q->persisted, end);
    atomic_store(&q->next, end);
}

/* ---- ordinary queues ---- */

static int write_backwards(struct cq *q, const struct cq_front *f)
{
    uint8_t data[PIECE * CQ_ENTRY_SIZE];
    int64_t end = f->to, per_file = q->set->file_size / CQ_ENTRY_SIZE;
    int r = 0;
    for (const struct cq_run *run = f->runs; r == 0 && run < f->runs + f->n_runs; run++)
        for (int64_t left = run->entries, n; r == 0 && left > 0; left -= n, end -= n) {
            n = min_i64(min_i64(left, PIECE), (end - 1) % per_file + 1);
            r = fs_read_all(q->set->fs, f->fd, data, (size_t)n * CQ_ENTRY_SIZE, run->at + (left - n) * CQ_ENTRY_SIZE);
            if (r == 0)
                r = cq_write_entries(q, end - n, data, n);
        }
    return r;
}

/* A queue that was continued behind a gap may have blank entries in memory, which would hide the new ones. */
static int drop_blanks(struct cq *q, int64_t below)
{
    lock_appends(q->set);
    const struct cq_chunk *oldest = atomic_load(&q->head);
    bool has_blanks = oldest && oldest->base < below, written = atomic_load(&q->persisted) == cq_end(q);
    if (has_blanks && written)
        cq_tail_drop(q, TAIL_DROP_ALL);
    unlock_appends(q->set);
    return has_blanks && !written ? -EAGAIN : 0;
}

static int prepend_ordinary(struct cq *q, const struct cq_front *f, bool unused)
{
    int r = unused ? 0 : drop_blanks(q, f->to);
    if (r == 0 && atomic_load(&q->shared) >= 0)
        r = cq_shared_leave(q);
    if (r == 0)
        r = write_backwards(q, f);
    lock_appends(q->set);
    if (r == 0 && unused && cq_end(q) > 0) /* a message has come meanwhile */
        r = -ESTALE;
    else if (r == 0 && unused)
        take_files(q, f->from, f->to);
    if (r == 0) {
        note_last_record(q, f);
        atomic_store(&q->min, f->from);
        cq_publish(q, f->to);
    }
    unlock_appends(q->set);
    if (r && unused)
        cq_files_remove(q);
    return r;
}

/* ---- batch queues ---- */

struct rewrite {
    struct cq *q;
    char dir[FS_PATH_SIZE];
    int fd;
    int64_t bytes; /* written so far */
};

static int close_file(struct rewrite *w)
{
    const struct fs *fs = w->q->set->fs;
    if (w->fd < 0)
        return 0;
    int r = fs->datasync(fs, w->fd);
    fs->close(fs, w->fd);
    w->fd = -1;
    return r;
}

static int next_file(struct rewrite *w)
{
    const struct fs *fs = w->q->set->fs;
    char path[FS_PATH_SIZE];
    int r = close_file(w);
    if (r == 0)
        r = fs_path(path, "%s/%020" PRId64, w->dir, w->bytes);
    if (r)
        return r;
    w->fd = fs->open(fs, path, FS_WRITE | FS_CREATE);
    return w->fd < 0 ? w->fd : fs->truncate(fs, w->fd, w->q->set->file_size);
}

static int add_bytes(struct rewrite *w, const uint8_t *data, int64_t n)
{
    int64_t size = w->q->set->file_size;
    int r = 0;
    for (int64_t part; r == 0 && n > 0; data += part, n -= part, w->bytes += part) {
        part = min_i64(n, size - w->bytes % size);
        r = w->bytes % size ? 0 : next_file(w);
        if (r == 0)
            r = fs_write_all(w->q->set->fs, w->fd, data, (size_t)part, w->bytes % size);
    }
    return r;
}

static int add_front(struct rewrite *w, const struct cq_front *f)
{
    uint8_t data[PIECE * CQ_BATCH_ENTRY_SIZE];
    int r = 0;
    for (size_t i = f->n_runs; r == 0 && i-- > 0;)
        for (int64_t done = 0, size = f->runs[i].entries * CQ_BATCH_ENTRY_SIZE, n; r == 0 && done < size; done += n) {
            n = min_i64(size - done, sizeof data);
            r = fs_read_all(w->q->set->fs, f->fd, data, (size_t)n, f->runs[i].at + done);
            if (r == 0)
                r = add_bytes(w, data, n);
        }
    return r;
}

/* Copies the queue's own entries from *position to its end. */
static int add_own(struct rewrite *w, int64_t *position)
{
    enum { AT_ONCE = 128 };
    struct store_entry e[AT_ONCE];
    uint8_t data[AT_ONCE * CQ_BATCH_ENTRY_SIZE];
    int r = 0;
    for (int64_t end = cq_end(w->q); r == 0 && *position < end;) {
        int n = cq_peek(w->q, *position, e, (int)min_i64(end - *position, AT_ONCE));
        if (n <= 0)
            return n ? n : -ENODATA;
        for (int i = 0; i < n; i++)
            cq_put_entry(data + i * CQ_BATCH_ENTRY_SIZE, CQ_BATCH_ENTRY_SIZE, &e[i]);
        r = add_bytes(w, data, n * CQ_BATCH_ENTRY_SIZE);
        *position += n;
    }
    return r;
}

/* Call with the append lock held. A reader that has found a position before gets older messages once, never later
 * ones. */
static int swap_in(struct rewrite *w, const struct cq_front *f, const char *old)
{
    struct cq *q = w->q;
    const struct fs *fs = q->set->fs;
    char own[FS_PATH_SIZE];
    int64_t end = w->bytes / CQ_BATCH_ENTRY_SIZE;
    int r = cq_path(q, -1, own);
    if (r == 0)
        r = fs_make_parent(fs, own);
    if (r)
        return r;
    int moved = fs->rename(fs, own, old);
    if (moved != 0 && moved != -ENOENT)
        return moved;
    if ((r = fs->rename(fs, w->dir, own)) != 0)
        return moved == 0 && fs->rename(fs, old, own) != 0 ? -ENOTRECOVERABLE : r;
    cq_file_forget(q, -1);
    q->first_file = 0;
    take_files(q, 0, end);
    note_last_record(q, f);
    atomic_store(&q->max, end);
    atomic_store(&q->batch->min, f->from);
    if (cq_next(q) < f->to) {
        atomic_store(&q->batch->next, f->to);
        atomic_store(&q->batch->max, f->to);
    }
    return cq_note_unsynced(q, cq_file_of(q->set, end - 1), true);
}

static int prepend_batch(struct cq *q, const struct cq_front *f, const char *aside)
{
    const struct fs *fs = q->set->fs;
    struct rewrite w = {.q = q, .fd = -1};
    char old[FS_PATH_SIZE];
    int64_t position = cq_first(q);
    if (fs_path(w.dir, "%s/new", aside) || fs_path(old, "%s/old", aside))
        return -ENAMETOOLONG;
    int r = fs_mkdirs(fs, w.dir);
    if (r == 0 && (r = add_front(&w, f)) == 0 && (r = add_own(&w, &position)) == 0)
        r = fs->datasync(fs, w.fd);
    if (r == 0)
        r = fs->sync_dir(fs, w.dir);
    lock_appends(q->set);
    if (r == 0 && cq_next(q) > 0 && cq_log_min(q) != f->to)
        r = -ESTALE;
    if (r == 0 && cq_behind(q) < cq_end(q)) /* entries that wait to become visible are known by their positions */
        r = -EAGAIN;
    if (r == 0 && (r = add_own(&w, &position)) == 0)
        r = swap_in(&w, f, old);
    unlock_appends(q->set);
    int closed = close_file(&w);
    (void)fs_remove_tree(fs, w.dir);
    (void)fs_remove_tree(fs, old);
    return r ? r : closed;
}

int cq_prepend(struct cq *q, const struct cq_front *f, const char *aside)
{
    assert(mutex_is_locked(&q->set->io)); /* neither expiry nor a deletion may move the queue's bounds meanwhile */
    bool unused = cq_next(q) == 0;
    if (!unused && cq_log_min(q) != f->to)
        return -ESTALE;
    if (q->purge)
        return -EAGAIN;
    /* What is known about entries at these positions is about others. */
    pthread_mutex_lock(&q->set->check_lock);
    cq_checked_free(q);
    pthread_mutex_unlock(&q->set->check_lock);
    int r = q->batch ? prepend_batch(q, f, aside) : prepend_ordinary(q, f, unused);
    if (r)
        return r;
    /* The records have not been checked: readers compare them with their entries, as after a start. */
    int64_t written = q->batch ? atomic_load(&q->persisted) : f->to;
    if (atomic_load(&q->from_disk) < written)
        atomic_store(&q->from_disk, written);
    q->min_physical = f->log_at;
    cq_mark_dirty(q);
    return 0;
}
