#include "store/offline/bad_blocks.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "os/folio.h"

enum { PIECE = 1 << 16 };

/* Gets n bytes at a position; bytes is NULL if they cannot be read. A result other than 0 ends the walk. */
typedef int (*piece_fn)(void *arg, const uint8_t *bytes, int64_t at, size_t n);

/* Reads the range, without its holes. */
static int walk(const struct fs *fs, int fd, int64_t at, int64_t to, piece_fn fn, void *arg)
{
    uint8_t *buf = malloc(PIECE);
    int r = buf ? 0 : -ENOMEM;
    while (r == 0 && at < to) {
        int64_t data = fs->next_data(fs, fd, at), block = fs_block_size();
        if (data - data % block > at)
            at = data - data % block;
        if (data >= to)
            break;
        ssize_t got = fs_read_until_bad(fs, fd, buf, (size_t)(to - at < PIECE ? to - at : PIECE), at);
        int64_t n = got != -EIO ? got : block - at % block < to - at ? block - at % block : to - at;
        if (n <= 0) {
            r = (int)n;
            break;
        }
        r = fn(arg, got > 0 ? buf : NULL, at, (size_t)n);
        at += n;
    }
    free(buf);
    return r;
}

static int count_piece(void *arg, const uint8_t *bytes, int64_t at, size_t n)
{
    *(int64_t *)arg += bytes ? 0 : (int64_t)n;
    return 0;
}

int64_t bad_blocks_count(const struct fs *fs, int fd, int64_t from, int64_t to)
{
    int64_t count = 0;
    int r = walk(fs, fd, from, to, count_piece, &count);
    return r ? r : count;
}

/* Drops the range from memory, with the larger pages that overlap it. */
static void forget(const struct fs *fs, int fd, int64_t from, int64_t to)
{
    int64_t folio = folio_max(), begin = from - from % folio;
    fs->dontneed(fs, fd, begin, (to - begin + folio - 1) / folio * folio);
}

bool bad_blocks_disk_reads(const struct fs *fs, int fd, int64_t at)
{
    uint8_t byte;
    forget(fs, fd, at, at + 1);
    return fs_read_until_bad(fs, fd, &byte, 1, at) == 1;
}

struct writer {
    const struct fs *fs;
    int fd;
    int64_t from;
};

static int copy_piece(void *arg, const uint8_t *bytes, int64_t at, size_t n)
{
    const struct writer *w = arg;
    bool zeros = bytes == NULL || (bytes[0] == 0 && memcmp(bytes, bytes + 1, n - 1) == 0);
    return zeros ? 0 : fs_write_all(w->fs, w->fd, bytes, n, at - w->from);
}

int bad_blocks_copy(const struct fs *fs, int fd, int64_t from, int64_t to, int target)
{
    int r = walk(fs, fd, from, to, copy_piece, &(struct writer){fs, target, from});
    return r ? r : fs->truncate(fs, target, to - from);
}

/* A write of less than a page would have to read the page first. */
static int replace_piece(void *arg, const uint8_t *bytes, int64_t at, size_t n)
{
    const struct writer *w = arg;
    if (bytes)
        return 0;
    forget(w->fs, w->fd, at, at + (int64_t)n);
    return fs_write_zeros(w->fs, w->fd, at, (int64_t)n);
}

int bad_blocks_replace(const struct fs *fs, int fd, int64_t from, int64_t to)
{
    int r = walk(fs, fd, from, to, replace_piece, &(struct writer){fs, fd, 0});
    if (r == 0)
        r = fs->datasync(fs, fd);
    if (r)
        return r;
    forget(fs, fd, from, to);
    int64_t left = bad_blocks_count(fs, fd, from, to);
    return left > 0 ? -EIO : (int)left;
}
