/* The files of queues: builds names, limits the number of open descriptors, reads entries. */

#include "base/log.h"
#include "os/limits.h"
#include "store/queue/consumequeue_int.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

enum {
    /* Queue files may use up to 1/OPEN_SHARE of the process's descriptors. If a pull has to open a file again, that
     * takes longer than reading the messages. */
    OPEN_SHARE = 4,
    OPEN_MIN = 512,
    OPEN_MAX = 16384,
    LEFT_SHARE = 16, /* 1/LEFT_SHARE of the descriptors stays free for the log and for connections */
    BUCKETS = 4096,
    READ_ENTRIES = 204,
};

static void set_limits(struct cq_files *f)
{
    int all = host_open_files(), share = all / OPEN_SHARE;
    f->open_max = share < OPEN_MIN ? OPEN_MIN : share > OPEN_MAX ? OPEN_MAX : (size_t)share;
    f->fd_end = all - all / LEFT_SHARE;
}

int cq_files_init(struct cq_files *f)
{
    set_limits(f);
    pthread_mutex_init(&f->lock, NULL);
    f->buckets = calloc(BUCKETS, sizeof f->buckets[0]);
    return f->buckets ? 0 : -ENOMEM;
}

void cq_files_free(struct cq_set *set)
{
    struct cq_files *f = &set->files;
    while (f->newest) {
        struct cq_file *file = f->newest;
        f->newest = file->older;
        set->fs->close(set->fs, file->fd);
        free(file);
    }
    free(f->buckets);
    pthread_mutex_destroy(&f->lock);
}

int cq_path(const struct cq *q, int64_t start, char out[FS_PATH_SIZE])
{
    return start < 0 ? fs_path(out, "%s/%s/%d", q->set->dir, q->topic, q->id)
                     : fs_path(out, "%s/%s/%d/%020lld", q->set->dir, q->topic, q->id, (long long)start);
}

static struct cq_file **bucket(struct cq_files *f, const struct cq *q, int64_t start)
{
    uint64_t h = ((uint64_t)(uintptr_t)q / 64 + (uint64_t)start / CQ_ENTRY_SIZE) * 0x9E3779B97F4A7C15u;
    return &f->buckets[h >> 52];
}

static void lru_remove(struct cq_files *f, struct cq_file *file)
{
    *(file->newer ? &file->newer->older : &f->newest) = file->older;
    *(file->older ? &file->older->newer : &f->oldest) = file->newer;
}

static void lru_add(struct cq_files *f, struct cq_file *file)
{
    file->newer = NULL;
    file->older = f->newest;
    *(f->newest ? &f->newest->newer : &f->oldest) = file;
    f->newest = file;
}

static void unhash(struct cq_files *f, struct cq_file *file)
{
    struct cq_file **at = bucket(f, file->q, file->start);
    while (*at != file)
        at = &(*at)->hash_next;
    *at = file->hash_next;
}

/* Removes files that are not in use from the cache of open files, least recently used first, until it is below its
 * limit. If newest_fd shows that the process is short of descriptors, half of all files are removed. */
static struct cq_file *evict(struct cq_files *f, int newest_fd)
{
    struct cq_file *out = NULL;
    size_t limit = newest_fd >= f->fd_end ? f->count / 2 : f->open_max;
    for (struct cq_file *file = f->oldest; file && f->count >= limit;) {
        struct cq_file *newer = file->newer;
        if (file->refs == 0) {
            unhash(f, file);
            lru_remove(f, file);
            f->count--;
            cq_release(file->q);
            file->hash_next = out;
            out = file;
        }
        file = newer;
    }
    return out;
}

static void close_all(struct cq_set *set, struct cq_file *file)
{
    while (file) {
        struct cq_file *next = file->hash_next;
        set->fs->close(set->fs, file->fd);
        free(file);
        file = next;
    }
}

static struct cq_file *lookup(struct cq_files *f, const struct cq *q, int64_t start)
{
    struct cq_file *file = *bucket(f, q, start);
    while (file && (file->q != q || file->start != start))
        file = file->hash_next;
    if (file && file->refs++ == 0) {
        lru_remove(f, file);
        lru_add(f, file);
    }
    return file;
}

static int create_file(const struct fs *fs, char *path)
{
    char *slash = strrchr(path, '/');
    *slash = '\0';
    int r = fs_mkdirs(fs, path);
    *slash = '/';
    return r ? r : fs->open(fs, path, FS_WRITE | FS_CREATE);
}

/* Opens a queue file. A new one gets its full size at once (sparse), as in Java; also one that an earlier attempt has left
 * empty. */
static int open_file(struct cq *q, int64_t start, bool create, bool *created)
{
    const struct fs *fs = q->set->fs;
    struct fs_stat st = {0};
    char path[FS_PATH_SIZE];
    int r = cq_path(q, start, path);
    if (r)
        return r;
    int fd = fs->open(fs, path, FS_WRITE);
    bool is_new = fd == -ENOENT;
    if (create && is_new)
        fd = create_file(fs, path);
    if (fd < 0 || !create)
        return fd;
    if (!is_new)
        r = fs->fstat(fs, fd, &st);
    *created = r == 0 && st.size == 0;
    if (*created)
        r = fs->truncate(fs, fd, q->set->file_size);
    if (r == 0)
        return fd;
    fs->close(fs, fd);
    if (is_new)
        (void)fs->unlink(fs, path);
    return r;
}

int cq_file_acquire(struct cq *q, int64_t start, bool open, bool create, struct cq_file **out, bool *created)
{
    struct cq_files *f = &q->set->files;
    bool made = false;
    pthread_mutex_lock(&f->lock);
    struct cq_file *file = lookup(f, q, start);
    pthread_mutex_unlock(&f->lock);
    if (file == NULL) {
        if (!open)
            return -EAGAIN;
        /* Memory first: the next attempt would not know that the file is new, and its name would never be synced. */
        struct cq_file *fresh = malloc(sizeof *fresh);
        int fd = fresh ? open_file(q, start, create, &made) : -ENOMEM;
        if (fd < 0) {
            free(fresh);
            return fd;
        }
        *fresh = (struct cq_file){.q = q, .start = start, .fd = fd, .refs = 1};
        pthread_mutex_lock(&f->lock);
        struct cq_file *closing = evict(f, fd);
        file = lookup(f, q, start);
        if (file) { /* another thread has opened the file meanwhile */
            fresh->hash_next = closing;
            closing = fresh;
        } else {
            file = fresh;
            struct cq_file **at = bucket(f, q, start);
            file->hash_next = *at;
            *at = file;
            lru_add(f, file);
            f->count++;
            cq_retain(q);
        }
        pthread_mutex_unlock(&f->lock);
        close_all(q->set, closing);
    }
    if (created)
        *created = made;
    *out = file;
    return 0;
}

void cq_file_release(struct cq_set *set, struct cq_file *file)
{
    struct cq_files *f = &set->files;
    pthread_mutex_lock(&f->lock);
    assert(file->refs > 0);
    bool last = --file->refs == 0 && file->q == NULL;
    pthread_mutex_unlock(&f->lock);
    if (last) {
        file->hash_next = NULL;
        close_all(set, file);
    }
}

/* Takes the file out of the cache. It is closed when nobody reads it any more. */
static void forget(struct cq_files *f, struct cq_file *file, struct cq_file **closing)
{
    unhash(f, file);
    lru_remove(f, file);
    f->count--;
    cq_release(file->q);
    file->q = NULL;
    if (file->refs == 0) {
        file->hash_next = *closing;
        *closing = file;
    }
}

void cq_file_forget(struct cq *q, int64_t start)
{
    struct cq_files *f = &q->set->files;
    struct cq_file *closing = NULL, *file;
    pthread_mutex_lock(&f->lock);
    if (start >= 0) {
        for (file = *bucket(f, q, start); file && (file->q != q || file->start != start);)
            file = file->hash_next;
        if (file)
            forget(f, file, &closing);
    } else {
        for (file = f->newest; file;) {
            struct cq_file *older = file->older;
            if (file->q == q)
                forget(f, file, &closing);
            file = older;
        }
    }
    pthread_mutex_unlock(&f->lock);
    close_all(q->set, closing);
}

int cq_file_remove(struct cq *q, int64_t start)
{
    char path[FS_PATH_SIZE];
    cq_file_forget(q, start);
    int r = cq_path(q, start, path);
    return r ? r : q->set->fs->unlink(q->set->fs, path);
}

int cq_files_remove(struct cq *q)
{
    char path[FS_PATH_SIZE];
    cq_file_forget(q, -1);
    q->first_file = -1;
    q->unsynced = -1;
    int r = cq_path(q, -1, path);
    if (r == 0)
        r = fs_remove_tree(q->set->fs, path);
    if (r)
        LOG_LIMITED(LOG_WARN, "store",
                    "cannot remove the files of consume queue %s/%d: %s; if they stay, remove its folder in %s by hand",
                    q->topic, q->id, strerror(-r), q->set->dir);
    return r;
}

/* Returns whether this is the file with the queue's last written entry, which retention never deletes. */
static bool is_last(const struct cq_file *file)
{
    int64_t persisted = atomic_load_explicit(&file->q->persisted, memory_order_relaxed);
    return persisted > 0 && file->start == cq_file_of(file->q->set, persisted - 1);
}

bool cq_set_is_lost(struct cq_set *set, char path[FS_PATH_SIZE])
{
    struct cq_files *f = &set->files;
    pthread_mutex_lock(&f->lock);
    struct cq_file *file = f->newest;
    while (file && !is_last(file))
        file = file->older;
    const struct cq *q = file ? file->q : NULL;
    if (file) {
        file->refs++;
        cq_borrow(q);
    }
    pthread_mutex_unlock(&f->lock);
    if (file == NULL)
        return false;
    bool lost = cq_path(q, file->start, path) == 0 && fs_is_lost(set->fs, file->fd, path);
    /* The file may be missing because this process has just deleted it. Then file->q is NULL, and the file is not
     * lost. */
    pthread_mutex_lock(&f->lock);
    lost = lost && file->q;
    pthread_mutex_unlock(&f->lock);
    cq_file_release(set, file);
    return lost;
}

int cq_file_read(struct cq *q, int64_t position, struct store_entry *out, int n, bool may_block)
{
    struct cq_set *set = q->set;
    /* The caller did not find the entry in the tail, so it is below `persisted`, and in a file. */
    int64_t end = atomic_load_explicit(&q->persisted, memory_order_acquire);
    if (n > end - position)
        n = end > position ? (int)(end - position) : 0;
    if (n > 0 && atomic_load_explicit(&q->shared, memory_order_acquire) >= 0) {
        int got = cq_shared_read(q, position, out, n, may_block);
        if (got || atomic_load_explicit(&q->shared, memory_order_acquire) >= 0)
            return got;
    }
    int done = 0, r = 0;
    while (done < n) {
        int64_t at = (position + done) * set->entry_size, start = cq_file_of(set, position + done);
        int64_t want = (int64_t)(n - done) * set->entry_size;
        if (want > set->file_size - (at - start))
            want = set->file_size - (at - start);
        struct cq_file *file;
        r = cq_file_acquire(q, start, may_block, false, &file, NULL);
        if (r)
            break;
        uint8_t buf[READ_ENTRIES * CQ_BATCH_ENTRY_SIZE];
        if (want > READ_ENTRIES * set->entry_size)
            want = READ_ENTRIES * set->entry_size;
        ssize_t got = may_block ? set->fs->pread(set->fs, file->fd, buf, (size_t)want, at - start)
                                : set->fs->pread_nowait(set->fs, file->fd, buf, (size_t)want, at - start);
        cq_file_release(set, file);
        if (got < 0)
            r = (int)got;
        if (got < set->entry_size) {
            /* Perhaps an entry extends over two pages, of which only one is in memory. */
            if (got >= 0 && !may_block)
                r = -EAGAIN;
            break;
        }
        for (int i = 0; i < got / set->entry_size; i++, done++)
            out[done] = cq_get_entry(buf + i * set->entry_size, set->entry_size, position + done);
        if (got < want && !may_block) {
            r = -EAGAIN;
            break;
        }
    }
    if (r && r != -EAGAIN && r != -ENOENT)
        LOG_LIMITED(LOG_ERROR, "store", "cannot read entry %lld of consume queue %s/%d: %s; check the disk",
                    (long long)(position + done), q->topic, q->id, strerror(-r));
    return done ? done : r;
}

int cq_peek(struct cq *q, int64_t position, struct store_entry *out, int n)
{
    int done = 0, r = 0;
    while (done < n) {
        r = cq_tail_read(q, position + done, out + done, n - done, false);
        if (r < 0)
            r = cq_file_read(q, position + done, out + done, n - done, true);
        if (r <= 0)
            break;
        done += r;
    }
    return done ? done : r;
}

int cq_file_zero_from(struct cq *q, int64_t from)
{
    struct cq_set *set = q->set;
    int64_t start = from - from % set->file_size;
    struct cq_file *file;
    int r = cq_file_acquire(q, start, true, false, &file, NULL);
    if (r)
        return r;
    /* Do not shorten and extend the file instead: after a crash in between, no broker could read it. */
    r = set->fs->zero(set->fs, file->fd, from - start, set->file_size - (from - start));
    cq_file_release(set, file);
    return r;
}
