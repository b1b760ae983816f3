/*
 * Tells a bad block of the log from other failures to read. An I/O error is damage only if it persists for one block while
 * the disk gives the blocks around it; a disk that fails as a whole, or for a moment, makes readers wait.
 *
 * The kernel fails everything that it has read ahead together with a bad block, and keeps such pieces in its cache. So
 * after an error the cache is dropped, and blocks are read one by one through a descriptor without read-ahead.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "os/clock.h"
#include "os/folio.h"
#include "store/read/read_int.h"

enum {
    RUN_MAX = 32,      /* more adjacent blocks than this do not fail because of a bad spot */
    AGAIN_MS = 500,    /* a block is not read again sooner: a disk can take seconds to fail */
    FORGET_MS = 70000, /* two errors further apart do not show that the error has persisted */
};

/* A file of the log, opened without read-ahead. */
struct block_reader {
    struct store *s;
    struct log_segment *seg;
    int fd;
    int64_t end; /* log offset behind its data */
    int64_t block_size;
    uint8_t *block;
};

static bool is_io_error(ssize_t r)
{
    return r == -EIO || r == -EBADMSG; /* EBADMSG: a checksum of ext4 or XFS */
}

/* ---- the table ---- */

/* Finds a block that has failed a moment ago in [at, end). */
static enum log_read known_failure(struct read_faults *f, int64_t at, int64_t end)
{
    enum log_read result = LOG_READ_OK;
    if (atomic_load_explicit(&f->n_blocks, memory_order_relaxed) == 0)
        return result;
    int64_t now = clock_mono_ms();
    pthread_mutex_lock(&f->lock);
    for (size_t i = f->n_blocks; i-- > 0 && result != LOG_READ_BAD_BLOCK;) {
        struct bad_block *b = &f->blocks[i];
        if (now - b->last_ms >= FORGET_MS)
            *b = f->blocks[--f->n_blocks];
        else if (b->at < end && b->at + fs_block_size() > at && now - b->last_ms < AGAIN_MS)
            result = b->is_damage ? LOG_READ_BAD_BLOCK : LOG_READ_FAILED;
    }
    pthread_mutex_unlock(&f->lock);
    return result;
}

static void forget(struct read_faults *f, int64_t at, int64_t end)
{
    if (atomic_load_explicit(&f->n_blocks, memory_order_relaxed) == 0)
        return;
    pthread_mutex_lock(&f->lock);
    for (size_t i = f->n_blocks; i-- > 0;)
        if (f->blocks[i].at < end && f->blocks[i].at + fs_block_size() > at)
            f->blocks[i] = f->blocks[--f->n_blocks];
    pthread_mutex_unlock(&f->lock);
}

/* Returns the block's entry, which is new or replaces the one that failed longest ago. Call with the lock held. */
static struct bad_block *entry_of(struct read_faults *f, int64_t at, int64_t now)
{
    struct bad_block *b = &f->blocks[0];
    for (size_t i = 0; i < f->n_blocks; i++) {
        if (f->blocks[i].at == at)
            return &f->blocks[i];
        if (f->blocks[i].last_ms < b->last_ms)
            b = &f->blocks[i];
    }
    if (f->n_blocks < FAULT_BLOCKS)
        b = &f->blocks[f->n_blocks++];
    *b = (struct bad_block){.at = at, .first_ms = now};
    return b;
}

/* Records that the blocks in [from, to) have failed. alone: the disk gives those around them; time in which it did not
 * does not count. Returns whether the block `at` is damage now. */
static bool note_failures(struct read_faults *f, int64_t from, int64_t to, int64_t at, bool alone)
{
    int64_t now = clock_mono_ms();
    bool is_damage = false;
    pthread_mutex_lock(&f->lock);
    for (; from < to; from += fs_block_size()) {
        struct bad_block *b = entry_of(f, from, now);
        b->last_ms = now;
        if (!alone)
            b->first_ms = now;
        b->is_damage = now - b->first_ms >= STORE_BAD_BLOCK_MS;
        is_damage |= from == at && b->is_damage;
    }
    pthread_mutex_unlock(&f->lock);
    return is_damage;
}

/* ---- single blocks ---- */

/* Reads the block at this log offset into p->block. Returns 0 or a negative errno value. */
static int read_block(struct block_reader *p, int64_t at)
{
    size_t n = (size_t)(p->end - at < p->block_size ? p->end - at : p->block_size);
    ssize_t got = p->s->fs->pread(p->s->fs, p->fd, p->block, n, at - p->seg->base);
    return got < 0 ? (int)got : got == (ssize_t)n ? 0 : -ENODATA;
}

static void drop_piece(struct block_reader *p, int64_t at)
{
    p->s->fs->dontneed(p->s->fs, p->fd, (at - p->seg->base) / folio_max() * folio_max(), folio_max());
}

/* What lies on one side of a failed block. */
struct block_side {
    int64_t run; /* number of blocks next to it that fail, too */
    int failed;  /* number of all blocks that fail */
    bool cached, from_disk;
};

/* Reads blocks on one side until the disk gives one. Blocks in memory prove nothing about the disk. */
static struct block_side look_beside(struct block_reader *p, int64_t at, int64_t step)
{
    const struct fs *fs = p->s->fs;
    struct block_side side = {0};
    for (int i = 0; i < folio_max() / p->block_size && !side.from_disk && side.failed < RUN_MAX; i++) {
        at += step;
        if (at < p->seg->base || at >= p->end)
            break;
        if (fs->map_resident(fs, p->seg->map, (size_t)(at - p->seg->base), 1)) {
            side.cached = true;
        } else if (read_block(p, at) == 0) {
            side.from_disk = true;
        } else {
            side.failed++;
            side.run += !side.cached;
        }
    }
    return side;
}

static enum log_read judge(struct block_reader *p, int64_t at)
{
    struct block_side before = look_beside(p, at, -p->block_size), behind = look_beside(p, at, p->block_size);
    bool disk_works = before.from_disk || behind.from_disk ||
                      (before.failed + behind.failed == 0 && (before.cached || behind.cached));
    bool alone = disk_works && before.run + behind.run < RUN_MAX;
    int64_t from = alone ? at - before.run * p->block_size : at;
    int64_t to = at + (1 + (alone ? behind.run : 0)) * p->block_size;
    return note_failures(&p->s->reads.faults, from, to, at, alone) ? LOG_READ_BAD_BLOCK : LOG_READ_FAILED;
}

static enum log_read read_blocks(struct block_reader *p, int64_t at, uint8_t *out, int64_t end)
{
    while (at < end) {
        int64_t block = at - (at - p->seg->base) % p->block_size;
        int64_t n = (end < block + p->block_size ? end : block + p->block_size) - at;
        int r = read_block(p, block);
        if (is_io_error(r)) {
            drop_piece(p, block);
            r = read_block(p, block);
        }
        if (r)
            return is_io_error(r) ? judge(p, block) : LOG_READ_FAILED;
        memcpy(out, p->block + (at - block), (size_t)n);
        out += n;
        at += n;
    }
    return LOG_READ_OK;
}

static enum log_read read_by_blocks(struct store *s, int64_t at, void *out, size_t n)
{
    char path[FS_PATH_SIZE];
    struct block_reader p = {.s = s, .seg = clog_pin(s->log, at, true, NULL), .block_size = fs_block_size()};
    enum log_read result = LOG_READ_FAILED;
    if (p.seg == NULL)
        return result;
    p.end = p.seg->base + p.seg->size < clog_max(s->log) ? p.seg->base + p.seg->size : clog_max(s->log);
    clog_file_path(s->log, at, path, sizeof path);
    p.block = malloc((size_t)p.block_size);
    p.fd = p.block ? s->fs->open(s->fs, path, FS_READ) : -ENOMEM;
    if (p.fd >= 0) {
        s->fs->scattered(s->fs, p.fd, true);
        result = read_blocks(&p, at, out, at + (int64_t)n);
        s->fs->close(s->fs, p.fd);
    }
    free(p.block);
    seg_release(p.seg);
    return result;
}

enum log_read store_read_bytes(struct store *s, int64_t at, void *out, size_t n)
{
    struct read_faults *f = &s->reads.faults;
    enum log_read result = known_failure(f, at, at + (int64_t)n);
    if (result != LOG_READ_OK)
        return result;
    ssize_t got = clog_read(s->log, at, out, n);
    result = got == (ssize_t)n ? LOG_READ_OK : is_io_error(got) ? read_by_blocks(s, at, out, n) : LOG_READ_FAILED;
    if (result == LOG_READ_OK)
        forget(f, at, at + (int64_t)n);
    else if (result == LOG_READ_FAILED && at >= clog_min(s->log))
        LOG_LIMITED(LOG_WARN, "store", "cannot read the commit log in %s at offset %" PRId64 ": %s; its readers wait",
                    clog_dirs_text(s->log), at, got < 0 ? strerror((int)-got) : "the file is too short");
    return result;
}
