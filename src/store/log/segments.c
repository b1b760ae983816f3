/* The segments of the commit log: creates, opens and closes files, cuts off the end, removes the oldest file. */
#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/log.h"
#include "model/disk_limits.h"
#include "os/thread.h"
#include "store/log/commitlog_int.h"

enum { WIPE_SHORT = 1 << 20, CLOSE_AT_ONCE = 8 };

int clog_segment_path(const struct clog_dir *dir, int64_t base, char out[FS_PATH_SIZE])
{
    return fs_path(out, "%s/%020" PRId64, dir->path, base);
}

void clog_segment_free(struct log_segment *seg)
{
    const struct fs *fs = seg->log->fs;
    void *map = (void *)(uintptr_t)seg->map;
    if (seg->in_memory) {
        munmap(map, (size_t)seg->size);
        close(seg->fd);
    } else {
        if (map)
            fs->unmap(fs, map, (size_t)seg->size);
        if (seg->fd >= 0)
            fs->close(fs, seg->fd);
    }
    free(seg);
}

/* Opens the segment's file, creating it if `create` is set, and maps it. */
static int open_file(const struct log_segment *seg, bool create, int *out_fd, void **out_map)
{
    const struct commitlog *log = seg->log;
    const struct fs *fs = log->fs;
    struct clog_dir *dir = seg->dir;
    char path[FS_PATH_SIZE];
    int r = clog_segment_path(dir, seg->base, path);
    if (r)
        return r;
    int fd = fs->open(fs, path, FS_WRITE | (create ? FS_CREATE | FS_TRUNCATE : 0));
    if ((fd == -EROFS || fd == -EACCES) && dir->read_only)
        fd = fs->open(fs, path, FS_READ);
    r = fd < 0 ? fd : 0;
    if (r == 0 && create) {
        /* The file gets its full size first: a crash then leaves an empty or a complete file, and every program that
         * reads the directory can handle both. */
        r = fs->truncate(fs, fd, seg->size);
        if (r == 0)
            r = fs->allocate(fs, fd, seg->size);
        if (r == 0)
            r = fs->datasync(fs, fd);
        if (r == 0)
            r = fs->sync_dir(fs, dir->path);
    }
    if (r == 0)
        r = fs->map(fs, fd, (size_t)seg->size, out_map);
    if (r < 0) {
        if (create && fd >= 0)
            fs->unlink(fs, path);
        if (fd >= 0)
            fs->close(fs, fd);
        return r;
    }
    *out_fd = fd;
    return 0;
}

struct log_segment *clog_segment_new(struct commitlog *log, struct clog_dir *dir, int64_t base)
{
    struct log_segment *seg = calloc(1, sizeof *seg);
    if (seg)
        *seg =
            (struct log_segment){.log = log, .base = base, .size = log->segment_size, .dir = dir, .fd = -1, .refs = 1};
    return seg;
}

int clog_segment_open(struct commitlog *log, struct clog_dir *dir, int64_t base, bool create, struct log_segment **out)
{
    struct log_segment *seg = clog_segment_new(log, dir, base);
    void *map = NULL;
    int r = seg ? open_file(seg, create, &seg->fd, &map) : -ENOMEM;
    if (r) {
        free(seg);
        return r;
    }
    seg->map = map;
    *out = seg;
    return 0;
}

int seg_open_for_sync(const struct log_segment *seg)
{
    char path[FS_PATH_SIZE];
    int r = clog_segment_path(seg->dir, seg->base, path);
    return r ? r : seg->log->fs->open(seg->log->fs, path, FS_WRITE);
}

/* ---- closing unused files ---- */

/* Returns whether the file may be closed. It stays open while it is pinned or has unsynced writes of this process,
 * since the kernel reports write errors only to the open file. */
static bool may_close(const struct commitlog *log, const struct log_segment *seg)
{
    bool durable = !atomic_load(&log->loaded) || seg->base + seg->size <= clog_flushed(log);
    return seg->map && seg != clog_tail(log) && durable && atomic_load(&seg->refs) == 1;
}

/* Closes the least recently read log files if too many are open. */
static void close_some(struct commitlog *log)
{
    struct log_segment closing[CLOSE_AT_ONCE];
    size_t n = 0;
    pthread_mutex_lock(&log->table_lock);
    for (size_t steps = 0; n < CLOSE_AT_ONCE && log->open > log->keep_open && steps < 2 * log->count; steps++) {
        log->hand = log->hand + 1 < log->count ? log->hand + 1 : 0;
        struct log_segment *seg = log->segs[log->hand];
        if (!may_close(log, seg))
            continue;
        if (seg->used) { /* the file was read since the last search, so it stays open until the next one */
            seg->used = false;
            continue;
        }
        closing[n++] = *seg;
        seg->map = NULL;
        seg->fd = -1;
        log->open--;
    }
    pthread_mutex_unlock(&log->table_lock);
    for (size_t i = 0; i < n; i++) {
        log->fs->unmap(log->fs, (void *)(uintptr_t)closing[i].map, (size_t)closing[i].size);
        log->fs->close(log->fs, closing[i].fd);
    }
}

/* Checks that a file that is opened again still has the size of a segment. */
static int check_size(const struct log_segment *seg, int fd)
{
    struct fs_stat st;
    int r = seg->log->fs->fstat(seg->log->fs, fd, &st);
    return r == 0 && st.size != seg->size ? -EILSEQ : r;
}

int clog_open_again(struct log_segment *seg)
{
    struct commitlog *log = seg->log;
    const struct fs *fs = log->fs;
    int fd = -1, r = 0;
    void *map = NULL;
    pthread_mutex_lock(&log->open_lock);
    pthread_mutex_lock(&log->table_lock);
    bool open = seg->map != NULL;
    pthread_mutex_unlock(&log->table_lock);
    if (!open)
        r = open_file(seg, false, &fd, &map);
    if (!open && r == 0 && (r = check_size(seg, fd)) != 0) {
        fs->unmap(fs, map, (size_t)seg->size);
        fs->close(fs, fd);
    }
    if (!open && r == 0) {
        pthread_mutex_lock(&log->table_lock);
        seg->fd = fd;
        seg->map = map;
        log->open++;
        pthread_mutex_unlock(&log->table_lock);
    }
    pthread_mutex_unlock(&log->open_lock);
    if (r == -ENOENT && seg->base < clog_min(log))
        return r; /* ENOENT: the cleaner has removed the file */
    if (r)
        LOG_LIMITED(LOG_ERROR, "store", "cannot open the commit log file %s/%020" PRId64 ": %s", seg->dir->path,
                    seg->base, strerror(-r));
    else if (!open)
        close_some(log);
    return r == -ENOENT ? -EIO : r;
}

int clog_wipe_torn(struct commitlog *log)
{
    int64_t to = atomic_load(&log->torn_to);
    int r = atomic_load(&log->sync_error);
    if (to == 0 || r)
        return r;
    /* No record is appended while torn_to is set, so neither the end of the log nor its last segment changes. */
    struct log_segment *seg = clog_tail(log);
    int sync_fd = seg_open_for_sync(seg);
    if (sync_fd < 0)
        return sync_fd;
    r = log->fs->zero(log->fs, seg->fd, log->written - seg->base, to - log->written);
    /* Synced, because the torn data may be durable already: after a power failure it would be there again. */
    if (r == 0 && (r = log->fs->datasync(log->fs, sync_fd)) != 0)
        atomic_store_explicit(&log->sync_error, r, memory_order_release);
    log->fs->close(log->fs, sync_fd);
    if (r)
        return r;
    atomic_store_explicit(&log->problem, 0, memory_order_relaxed);
    atomic_store_explicit(&log->torn_to, 0, memory_order_release);
    return 0;
}

static void prewrite(struct commitlog *log)
{
    int64_t at = clog_max(log);
    struct log_segment *seg = clog_pin(log, at, true, NULL);
    if (seg) {
        clog_prewrite_segment(log, seg, at - seg->base);
        seg_release(seg);
    }
    seg = atomic_load(&log->next);
    /* The next segment need not be pinned. If appends begin to use it now, it is the last segment, which the cleaner
     * never removes. */
    if (seg)
        clog_prewrite_segment(log, seg, 0);
}

/* Creates a segment in the folder that clog_dirs_choose selects or, if that fails, in another one. */
static int make_segment(struct commitlog *log, int64_t base)
{
    int r = -ENOSPC;
    for (size_t tries = 0; tries < log->dirs.writable; tries++) {
        struct clog_dir *dir = clog_dirs_choose(&log->dirs, base / log->segment_size);
        struct log_segment *seg;
        int64_t total, usable;
        bool fits = clog_segments(log) < 2 || log->fs->space(log->fs, dir->path, &total, &usable) || total <= 0 ||
                    disk_fits_log_file(total, usable, log->segment_size);
        r = fits ? clog_segment_open(log, dir, base, true, &seg) : -ENOSPC;
        if (r == 0) {
            assert(log->next == NULL);
            atomic_store_explicit(&log->next, seg, memory_order_release);
            return 0;
        }
        if (log->dirs.writable > 1)
            LOG_LIMITED(LOG_ERROR, "store", "cannot create the next commit log file in %s: %s; trying the next folder",
                        dir->path, strerror(-r));
        clog_dir_set_failed(dir, true);
    }
    return r;
}

int clog_prepare(struct commitlog *log)
{
    int r = clog_wipe_torn(log);
    if (r == 0 && atomic_load(&log->next) == NULL) {
        pthread_mutex_lock(&log->table_lock);
        int64_t base = log->count ? log->segs[log->count - 1]->base + log->segment_size : log->written;
        pthread_mutex_unlock(&log->table_lock);
        r = make_segment(log, base);
    }
    atomic_store_explicit(&log->prepare_error, r, memory_order_release);
    pthread_mutex_lock(&log->next_lock);
    log->next_failed = r;
    pthread_cond_broadcast(&log->next_ready);
    pthread_mutex_unlock(&log->next_lock);
    /* Fill with zeros only after waking the appenders: they may wait for a new segment, but never for zeros. */
    if (r == 0 && log->prewrite)
        prewrite(log);
    clog_preload(log);
    return r;
}

bool clog_reclaim(struct commitlog *log)
{
    struct log_segment *seg = atomic_exchange(&log->dead, NULL);
    bool any = seg != NULL;
    while (seg) {
        struct log_segment *next = seg->next_dead;
        clog_segment_free(seg);
        seg = next;
    }
    close_some(log);
    return any;
}

size_t clog_files(const struct commitlog *log)
{
    return clog_segments(log) + (atomic_load(&log->next) != NULL);
}

/* ---- opening and closing the log ---- */

int clog_open(struct commitlog **out, const struct fs *fs, const char *dirs, const char *read_only,
              int64_t segment_size, size_t keep_open, struct err *err)
{
    struct commitlog *log = calloc(1, sizeof *log);
    if (log == NULL)
        return err_sys(err, ENOMEM, "cannot open the commit log in %s", dirs);
    if (clog_dirs_make(&log->dirs, dirs, read_only, err)) {
        free(log);
        return -1;
    }
    log->fs = fs;
    log->segment_size = segment_size;
    log->keep_open = keep_open;
    mutex_init_adaptive(&log->table_lock);
    pthread_mutex_init(&log->open_lock, NULL);
    pthread_mutex_init(&log->next_lock, NULL);
    pthread_cond_init(&log->next_ready, NULL);
    if (clog_load(log, err)) {
        clog_close(log);
        return -1;
    }
    if (log->count) {
        log->min = log->segs[0]->base;
        log->written = clog_tail(log)->base + segment_size;
    }
    *out = log;
    return 0;
}

void clog_close(struct commitlog *log)
{
    clog_reclaim(log);
    for (size_t i = 0; i < log->count; i++)
        clog_segment_free(log->segs[i]);
    if (log->next)
        clog_segment_free(log->next);
    free(log->segs);
    clog_dirs_free(&log->dirs);
    pthread_mutex_destroy(&log->table_lock);
    pthread_mutex_destroy(&log->open_lock);
    pthread_mutex_destroy(&log->next_lock);
    pthread_cond_destroy(&log->next_ready);
    free(log);
}

/* ---- cutting and removing ---- */

static int remove_last(struct commitlog *log)
{
    char path[FS_PATH_SIZE];
    struct log_segment *seg = clog_tail(log);
    int r = clog_segment_path(seg->dir, seg->base, path);
    if (r == 0)
        r = log->fs->unlink(log->fs, path);
    if (r == 0)
        r = log->fs->sync_dir(log->fs, seg->dir->path);
    if (r)
        return r;
    pthread_mutex_lock(&log->table_lock);
    log->open -= seg->map != NULL;
    atomic_store_explicit(&log->count, log->count - 1, memory_order_relaxed);
    clog_set_tail(log, log->count ? log->segs[log->count - 1] : NULL);
    pthread_mutex_unlock(&log->table_lock);
    seg_release(seg);
    return 0;
}

/* Zeroes the unused part of the last segment, durably: an old record left there could one day follow a new one without
 * a gap. A killed process leaves only little data there. Only the zeroed range is synced, which is faster than syncing
 * the whole file. */
static int wipe_rest(struct commitlog *log, struct log_segment *seg, int64_t at)
{
    const struct fs *fs = log->fs;
    int64_t end = fs_nonzero_end(fs, seg->fd, at, seg->size);
    if (end == -EIO) /* a block without messages cannot be read: that need not prevent the start */
        end = seg->size;
    if (end <= at)
        return end < 0 ? (int)end : 0;
    LOG(LOG_INFO, "store", "clearing %" PRId64 " bytes behind the end of the commit log in file %020" PRId64, end - at,
        seg->base);
    if (end - at > WIPE_SHORT) {
        int r = fs->zero(fs, seg->fd, at, end - at);
        return r ? r : fs->datasync(fs, seg->fd);
    }
    int r = fs_write_zeros(fs, seg->fd, at, end - at);
    if (r == 0)
        r = fs->sync_range(fs, seg->fd, at, end - at);
    return r ? r : fs->sync_dir(fs, seg->dir->path);
}

/* Creates the first segment of an empty log, because appends need a last segment. */
static int make_first(struct commitlog *log)
{
    int r = clog_prepare(log);
    if (r == 0 && !clog_add_segment(log, log->next))
        r = -ENOMEM;
    if (r == 0)
        log->next = NULL;
    return r;
}

/* Returns a smaller file size to suggest if the disk has no room for a file of `size` bytes. */
static int64_t smaller_size(int64_t size)
{
    enum { SMALL = 64 << 20 };
    return size > SMALL ? SMALL : size / 4;
}

int clog_set_end(struct commitlog *log, int64_t end, int64_t flushed, bool rest_is_zero, struct err *err)
{
    int r = 0;
    assert(log->count == 0 || (end >= clog_min(log) && end <= clog_max(log)));
    while (r == 0 && log->count && clog_tail(log)->base > end)
        r = remove_last(log);
    if (r)
        return err_sys(err, -r, "cannot remove the commit log files behind the end of the log in %s",
                       clog_dirs_text(log));
    atomic_store_explicit(&log->written, end, memory_order_release);
    atomic_store_explicit(&log->flushed, flushed < end ? flushed : end, memory_order_release);
    atomic_store_explicit(&log->loaded, true, memory_order_release);
    struct log_segment *last = clog_tail(log);
    if (last && clog_open_again(last))
        return err_set(err, EIO, "cannot open the last commit log file in %s", last->dir->path);
    if (last) {
        last->zeroed = end - last->base;
        r = rest_is_zero ? 0 : wipe_rest(log, last, end - last->base);
        return r ? err_sys(err, -r, "cannot clear the end of commit log file %s/%020" PRId64, last->dir->path,
                           last->base)
                 : 0;
    }
    log->min = end;
    r = make_first(log);
    if (r == -ENOSPC)
        return err_set(err, ENOSPC,
                       "%s has no room for the first commit log file of %" PRId64
                       " bytes; free disk space, or set mappedFileSizeCommitLog=%" PRId64 " for smaller files",
                       clog_dirs_text(log), log->segment_size, smaller_size(log->segment_size));
    if (r)
        return err_sys(err, -r, "cannot create the first commit log file in %s (%" PRId64 " bytes)",
                       clog_dirs_text(log), log->segment_size);
    return 0;
}

/* Returns the time of the last write to a segment; -1: unknown. */
static int64_t mtime_of(struct commitlog *log, int64_t offset)
{
    struct log_segment *seg = clog_pin(log, offset, true, NULL);
    if (seg == NULL)
        return -1;
    struct fs_stat st;
    int r = log->fs->fstat(log->fs, seg->fd, &st);
    seg_release(seg);
    return r ? -1 : st.mtime_ms;
}

int64_t clog_first_mtime(struct commitlog *log, int64_t now)
{
    int64_t mtime = -1, at = clog_min(log);
    for (size_t left = clog_segments(log); left > 1 && (mtime < 0 || mtime > now); left--, at += log->segment_size)
        if ((mtime = mtime_of(log, at)) < 0)
            return -1;
    return mtime;
}

static int delete_file(struct commitlog *log, struct clog_dir *dir, int64_t base)
{
    char path[FS_PATH_SIZE];
    int r = clog_segment_path(dir, base, path);
    if (r == 0)
        r = log->fs->unlink(log->fs, path);
    log->undeleted.dir = r && r != -ENOENT ? dir : NULL;
    log->undeleted.base = base;
    return r;
}

int clog_remove_first(struct commitlog *log)
{
    /* No later file may go first: a log with a gap cannot be opened. */
    int r = log->undeleted.dir ? delete_file(log, log->undeleted.dir, log->undeleted.base) : 0;
    if (log->undeleted.dir)
        return r;
    pthread_mutex_lock(&log->table_lock);
    struct log_segment *seg = log->count > 1 ? log->segs[0] : NULL;
    if (seg) {
        log->open -= seg->map != NULL;
        atomic_store_explicit(&log->count, log->count - 1, memory_order_relaxed);
        memmove(log->segs, log->segs + 1, log->count * sizeof *log->segs);
        assert(seg != clog_tail(log) && log->segs[0]->base == seg->base + seg->size); /* exactly one file goes */
        atomic_store_explicit(&log->min, log->segs[0]->base, memory_order_release);
    }
    pthread_mutex_unlock(&log->table_lock);
    if (seg == NULL)
        return 0;
    r = delete_file(log, seg->dir, seg->base);
    seg_release(seg);
    return r ? r : 1;
}
