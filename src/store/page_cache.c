/*
 * The record is the size of the file `lock`. It has to last only as long as the page cache, so it needs no sync; the
 * file is open already, and making it shorter needs no space. A lock file that is new or empty says nothing, so after a
 * crash the cache is dropped then, too.
 */
#include "store/page_cache.h"

#include <errno.h>

#include "base/log.h"

#define LOCK_TEXT "lock" /* as in Java */

enum { LOCK_SYNC_FAILED = 1, LOCK_START_FAILED = 2, LOCK_HEALTHY = sizeof LOCK_TEXT - 1 };

enum { DEPTH_MAX = 6 }; /* deeper than any folder of the store; links could form a loop */

static int64_t lock_size(const struct store *s)
{
    struct fs_stat st;
    return s->fs->fstat(s->fs, s->lock_fd, &st) ? 0 : st.size;
}

void store_note_failed_sync(struct store *s)
{
    (void)s->fs->truncate(s->fs, s->lock_fd, LOCK_SYNC_FAILED);
}

void page_cache_note_failed_start(struct store *s, int error)
{
    if ((error == EIO || error == ENOSPC || error == EDQUOT) && lock_size(s) != LOCK_SYNC_FAILED)
        (void)s->fs->truncate(s->fs, s->lock_fd, LOCK_START_FAILED);
}

void page_cache_note_recovered(struct store *s)
{
    /* If a full disk refuses the text, the next start only drops the cache once more. */
    if (!atomic_load(&s->dead) && lock_size(s) != LOCK_HEALTHY &&
        fs_write_all(s->fs, s->lock_fd, LOCK_TEXT, LOCK_HEALTHY, 0))
        (void)s->fs->truncate(s->fs, s->lock_fd, 0);
}

struct dropping {
    const struct fs *fs;
    const char *dir;
    int depth;
    uint64_t synced; /* device that was synced last */
};

static int drop_file(struct dropping *d, const char *path)
{
    const struct fs *fs = d->fs;
    struct fs_stat st;
    int fd = fs->open(fs, path, FS_READ);
    if (fd < 0)
        return fd;
    int r = fs->fstat(fs, fd, &st);
    if (r == 0 && st.device != d->synced) {
        /* Dirty pages cannot be dropped. If writing them fails, they are clean as well. */
        (void)fs->sync_all(fs, fd);
        d->synced = st.device;
    }
    if (r == 0)
        fs->dontneed(fs, fd, 0, st.size);
    fs->close(fs, fd);
    return r;
}

static int drop_entry(void *arg, const char *name, bool is_dir)
{
    struct dropping *d = arg;
    const char *dir = d->dir;
    char path[FS_PATH_SIZE];
    int r = fs_path(path, "%s/%s", dir, name);
    if (r == 0 && !is_dir) {
        r = drop_file(d, path);
    } else if (r == 0 && d->depth < DEPTH_MAX) {
        d->dir = path;
        d->depth++;
        r = d->fs->list(d->fs, path, drop_entry, d);
        d->depth--;
        d->dir = dir;
    }
    /* What the broker cannot open, such as lost+found, it has not written. */
    return r == -ENOENT || r == -EACCES || r == -ENXIO || r == -ELOOP ? 0 : r;
}

static int drop_folder(struct dropping *d, struct str folder, struct err *err)
{
    char path[FS_PATH_SIZE];
    int r = fs_path(path, "%.*s", STR_ARG(folder));
    d->dir = path;
    if (r == 0)
        r = d->fs->list(d->fs, path, drop_entry, d);
    d->dir = NULL;
    return r && r != -ENOENT ? err_sys(err, -r, "cannot read the files in %s anew after a disk error", path) : 0;
}

int page_cache_check(struct store *s, struct err *err)
{
    int64_t size = lock_size(s);
    bool failed = size == LOCK_SYNC_FAILED || size == LOCK_START_FAILED;
    if (size == LOCK_HEALTHY || (!failed && s->abort_file != ABORT_NOT_CLEAN))
        return 0;
    if (failed)
        LOG(LOG_WARN, "store", "the last %s ended with a disk error: recovering from the disk, not from the page cache",
            size == LOCK_SYNC_FAILED ? "run" : "start");
    s->lost_power |= size == LOCK_SYNC_FAILED;
    /* The lock file is open already, so its next sync would report the old error again, and fail this start. */
    struct fs_stat lock = {0};
    (void)s->fs->sync_all(s->fs, s->lock_fd);
    (void)s->fs->fstat(s->fs, s->lock_fd, &lock);
    struct dropping d = {.fs = s->fs, .synced = lock.device};
    struct str rest = str_from(s->conf.storePathCommitLog ? s->conf.storePathCommitLog : ""), folder;
    int r = drop_folder(&d, str_from(s->conf.storePathRootDir), err);
    while (r == 0 && str_split(&rest, ',', &folder))
        r = str_blank(folder) ? 0 : drop_folder(&d, str_trim(folder), err);
    return r;
}
