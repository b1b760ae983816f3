/* The commit log: appending, reading, syncing. */
#include "store/log/commitlog.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/bytes.h"
#include "base/minmax.h"
#include "store/log/commitlog_int.h"

enum { NEXT_WAIT_MS = 5000 };

static int64_t end_of(const struct log_segment *seg)
{
    return seg->base + seg->size;
}

bool clog_add_segment(struct commitlog *log, struct log_segment *seg)
{
    pthread_mutex_lock(&log->table_lock);
    bool ok = ARRAY_ROOM(log->segs, &log->cap, log->count + 1);
    if (ok) {
        log->segs[log->count] = seg;
        log->open += seg->map != NULL;
        atomic_store_explicit(&log->count, log->count + 1, memory_order_relaxed);
        clog_set_tail(log, seg);
    }
    pthread_mutex_unlock(&log->table_lock);
    return ok;
}

int64_t clog_min(const struct commitlog *log)
{
    return atomic_load(&log->min);
}

int64_t clog_max(const struct commitlog *log)
{
    return atomic_load(&log->written);
}

int64_t clog_flushed(const struct commitlog *log)
{
    return atomic_load(&log->flushed);
}

int64_t clog_segment_size(const struct commitlog *log)
{
    return log->segment_size;
}

const char *clog_dirs_text(const struct commitlog *log)
{
    return log->dirs.text;
}

const struct clog_dirs *clog_dirs(const struct commitlog *log)
{
    return &log->dirs;
}

/* Pins the segment that holds the offset; *open: whether its file is open. */
static struct log_segment *pin_segment(struct commitlog *log, int64_t offset, bool *open)
{
    struct log_segment *seg = NULL;
    pthread_mutex_lock(&log->table_lock);
    if (log->count && offset >= log->segs[0]->base) {
        size_t i = (size_t)((offset - log->segs[0]->base) / log->segment_size);
        if (i < log->count)
            seg = log->segs[i];
    }
    if (seg) {
        seg_retain(seg);
        seg->used = true;
        *open = seg->map != NULL;
    }
    pthread_mutex_unlock(&log->table_lock);
    return seg;
}

void clog_file_path(struct commitlog *log, int64_t offset, char *out, size_t size)
{
    int64_t base = offset - offset % log->segment_size;
    bool open;
    struct log_segment *seg = pin_segment(log, offset, &open);
    snprintf(out, size, "%s/%020" PRId64, seg ? seg->dir->path : log->dirs.items[0].path, base);
    if (seg)
        seg_release(seg);
}

size_t clog_segments(const struct commitlog *log)
{
    return atomic_load_explicit(&log->count, memory_order_relaxed);
}

/* Pins the segment that holds the offset, and opens its file if necessary. Returns 0, -ENOENT if there is no such
 * segment, or the error of opening the file. */
static int pin_open(struct commitlog *log, int64_t offset, struct log_segment **out)
{
    bool open;
    struct log_segment *seg = pin_segment(log, offset, &open);
    int r = seg == NULL ? -ENOENT : open ? 0 : clog_open_again(seg);
    if (r && seg)
        seg_release(seg);
    *out = r ? NULL : seg;
    return r;
}

struct log_segment *clog_pin(struct commitlog *log, int64_t offset, bool may_block, bool *closed)
{
    bool open;
    struct log_segment *seg = pin_segment(log, offset, &open);
    bool ready = seg && (open || (may_block && clog_open_again(seg) == 0));
    if (closed)
        *closed = seg && !ready;
    if (seg && !ready)
        seg_release(seg);
    return ready ? seg : NULL;
}

void seg_retain(struct log_segment *seg)
{
    atomic_fetch_add_explicit(&seg->refs, 1, memory_order_relaxed);
}

void seg_release(struct log_segment *seg)
{
    int left = atomic_fetch_sub(&seg->refs, 1) - 1;
    assert(left >= 0);
    if (left)
        return;
    if (seg->log == NULL) { /* unpacked messages on the heap (read/singles.c) */
        free((void *)(uintptr_t)seg->map);
        free(seg);
        return;
    }
    /* Leave unmapping and closing to clog_reclaim, on a background thread, since they take time. */
    struct commitlog *log = seg->log;
    seg->next_dead = atomic_load_explicit(&log->dead, memory_order_relaxed);
    while (!atomic_compare_exchange_weak_explicit(&log->dead, &seg->next_dead, seg, memory_order_release,
                                                  memory_order_relaxed))
        ;
}

int64_t clog_room(const struct commitlog *log)
{
    int64_t end = atomic_load(&log->tail_end);
    return end ? end - clog_max(log) - CLOG_TAIL_RESERVE : 0;
}

static bool have_next(const struct commitlog *log)
{
    return atomic_load(&log->next) != NULL;
}

int clog_ensure_next(struct commitlog *log)
{
    if (have_next(log))
        return 0;
    if (log->need_fn == NULL) {
        int r = clog_prepare(log);
        return have_next(log) ? 0 : r ? r : -EAGAIN;
    }
    /* The next segment is normally ready long before it is needed. A wait here means that segments are tiny or that the
     * disk hangs. */
    struct timespec until;
    clock_gettime(CLOCK_REALTIME, &until);
    until.tv_sec += NEXT_WAIT_MS / 1000;
    log->need_fn(log->need_arg);
    pthread_mutex_lock(&log->next_lock);
    log->next_failed = 0;
    while (!have_next(log) && log->next_failed == 0)
        if (pthread_cond_timedwait(&log->next_ready, &log->next_lock, &until))
            break;
    int r = have_next(log) ? 0 : log->next_failed ? log->next_failed : -ETIMEDOUT;
    pthread_mutex_unlock(&log->next_lock);
    return r;
}

/* Makes the next segment, created in advance, the last one. Call with the append lock held, after clog_ensure_next
 * returned 0. */
static int take_next(struct commitlog *log)
{
    struct log_segment *next = atomic_load(&log->next);
    assert(next && next->base == end_of(clog_tail(log)));
    if (!clog_add_segment(log, next))
        return -ENOMEM;
    atomic_store_explicit(&log->written, next->base, memory_order_release);
    atomic_store_explicit(&log->next, NULL, memory_order_release);
    if (log->need_fn)
        log->need_fn(log->need_arg);
    return 0;
}

/* Writes all buffers of `iov`. A short write is continued, so that a full disk is reported as an error. */
static int write_all(struct commitlog *log, int fd, struct iovec *iov, int n_iov, int64_t at)
{
    while (n_iov > 0) {
        ssize_t put = log->fs->pwritev(log->fs, fd, iov, n_iov, at);
        if (put < 0)
            return (int)put;
        if (put == 0)
            return -ENOSPC;
        at += put;
        while (n_iov > 0 && (size_t)put >= iov->iov_len) {
            put -= (ssize_t)iov->iov_len;
            iov++;
            n_iov--;
        }
        if (n_iov > 0) {
            iov->iov_base = (char *)iov->iov_base + put;
            iov->iov_len -= (size_t)put;
        }
    }
    return 0;
}

/* Announces an append up to `end`, and waits while the prewriter is writing zeros to that range. */
static void meet_prewriter(struct commitlog *log, const struct log_segment *seg, int64_t end)
{
    atomic_store(&log->append_to, end);
    for (;;) {
        int64_t from = atomic_load(&log->zero_from);
        if (from == 0 || from >= end)
            break;
        sched_yield();
    }
    int64_t zeroed = atomic_load_explicit(&seg->zeroed, memory_order_relaxed);
    if (zeroed - (end - seg->base) < PREWRITE_WINDOW / 2 && zeroed < seg->size && log->need_fn &&
        clog_syncs_are_small(log))
        log->need_fn(log->need_arg);
}

int clog_append(struct commitlog *log, const void *data, size_t n, bool roll)
{
    struct log_segment *seg = clog_tail(log);
    int64_t at = clog_max(log), left = end_of(seg) - at - (int64_t)n;
    assert(at >= seg->base && left >= CLOG_TAIL_RESERVE);
    if (atomic_load(&log->torn_to))
        return log->problem ? log->problem : -EIO;
    uint8_t blank[CLOG_TAIL_RESERVE];
    struct iovec iov[2];
    int n_iov = 0;
    if (n)
        iov[n_iov++] = (struct iovec){.iov_base = (void *)(uintptr_t)data, .iov_len = n};
    if (roll) {
        put_be32(blank, (uint32_t)left);
        put_be32(blank + 4, MSG_MAGIC_BLANK);
        iov[n_iov++] = (struct iovec){.iov_base = blank, .iov_len = sizeof blank};
    }
    if (log->prewrite)
        meet_prewriter(log, seg, at + (int64_t)n + (roll ? CLOG_TAIL_RESERVE : 0));
    else if (n >= PRELOAD_APPEND)
        clog_want_preload(log, seg, at + (int64_t)n);
    int r = write_all(log, seg->fd, iov, n_iov, at - seg->base);
    if (r == 0 && roll)
        r = take_next(log);
    if (r) {
        /* Part of the data may be in the file and must be zeroed before the next append: a recovery would find whole
         * records behind the end of a shorter one. */
        atomic_store_explicit(&log->problem, r, memory_order_relaxed);
        atomic_store_explicit(&log->torn_to, at + (int64_t)n + (roll ? CLOG_TAIL_RESERVE : 0), memory_order_release);
        if (log->need_fn)
            log->need_fn(log->need_arg);
        return r;
    }
    if (!roll)
        atomic_store_explicit(&log->written, at + (int64_t)n, memory_order_release);
    return 0;
}

int clog_error(const struct commitlog *log)
{
    if (atomic_load(&log->torn_to)) {
        int problem = atomic_load_explicit(&log->problem, memory_order_relaxed);
        return problem ? problem : -EIO;
    }
    return have_next(log) || clog_room(log) > log->segment_size / 8 ? 0 : atomic_load(&log->prepare_error);
}

const char *clog_problem(const struct commitlog *log)
{
    int error = clog_error(log);
    if (error == 0)
        return NULL;
    if (error == -ENOSPC)
        return "the disk is full";
    return atomic_load(&log->torn_to) ? "writing the commit log failed" : "the next commit log file cannot be created";
}

void clog_on_need(struct commitlog *log, void (*fn)(void *arg), void *arg)
{
    log->need_arg = arg;
    log->need_fn = fn;
}

bool clog_sync_failed(const struct commitlog *log)
{
    return atomic_load(&log->sync_error) != 0;
}

/* Returns whether the segment is open but its file has no name any more. The cleaner's own removals are excluded: it
 * raises the start of the log before it removes a file. */
static bool is_lost(const struct log_segment *seg, char path[FS_PATH_SIZE])
{
    return clog_segment_path(seg->dir, seg->base, path) == 0 && fs_is_lost(seg->log->fs, seg->fd, path) &&
           seg->base >= clog_min(seg->log);
}

bool clog_is_lost(struct commitlog *log, char path[FS_PATH_SIZE])
{
    struct log_segment *last = clog_pin(log, clog_max(log), false, NULL);
    bool lost = last && is_lost(last, path);
    if (last)
        seg_release(last);
    return lost;
}

bool clog_next_is_lost(const struct commitlog *log, char path[FS_PATH_SIZE])
{
    const struct log_segment *next = atomic_load(&log->next);
    return next && is_lost(next, path);
}

void clog_drop_next(struct commitlog *log)
{
    seg_release(atomic_exchange(&log->next, NULL));
}

static void note_sync_size(struct commitlog *log, int64_t bytes)
{
    /* One huge sync, as after a stall, must not stop the zeros. */
    int64_t counted = min_i64(bytes, (int64_t)PREWRITE_UNTIL * SYNCS_AVERAGED / 2);
    int64_t usual = atomic_load_explicit(&log->usual_sync_bytes, memory_order_relaxed);
    atomic_store_explicit(&log->usual_sync_bytes, usual + (counted - usual) / SYNCS_AVERAGED, memory_order_relaxed);
    atomic_store_explicit(&log->sync_bytes, bytes, memory_order_relaxed);
}

int clog_sync(struct commitlog *log, int64_t target)
{
    int64_t from = clog_flushed(log);
    int earlier = atomic_load(&log->sync_error);
    char path[FS_PATH_SIZE];
    assert(target <= clog_max(log));
    if (earlier)
        return earlier;
    note_sync_size(log, target - from);
    while (from < target) {
        struct log_segment *seg;
        int r = pin_open(log, from, &seg);
        if (r == -ENOENT) {
            /* If the cleaner has removed the segment before it was flushed, there is nothing left to sync. */
            int64_t min = clog_min(log);
            if (min <= from)
                break;
            from = min;
            continue;
        }
        if (r)
            return r;
        r = log->fs->datasync(log->fs, seg->fd);
        if (r == 0 && is_lost(seg, path))
            r = -ESTALE;
        from = end_of(seg);
        seg_release(seg);
        if (r)
            return r;
    }
    if (clog_flushed(log) < target)
        atomic_store_explicit(&log->flushed, target, memory_order_release);
    return 0;
}

ssize_t clog_read(struct commitlog *log, int64_t offset, void *buf, size_t n)
{
    int64_t max = clog_max(log);
    if (offset >= max)
        return 0;
    struct log_segment *seg;
    int r = pin_open(log, offset, &seg);
    if (r)
        return r;
    int64_t end = end_of(seg) < max ? end_of(seg) : max;
    if ((int64_t)n > end - offset)
        n = (size_t)(end - offset);
    ssize_t got = log->fs->pread(log->fs, seg->fd, buf, n, offset - seg->base);
    seg_release(seg);
    return got;
}
