/* The lines are "synced OFFSET CRC" and, under a controller, "confirmed OFFSET CRC". Their lengths are fixed, so they are
 * overwritten in place, and need no new block. */
#include "store/sync_mark.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/codec/crc.h"

#define SYNCED    "\nsynced "
#define CONFIRMED "confirmed " /* the line before it ends with the line break */

enum { DIGITS = 19, LINE_SIZE = 48 };

static struct str format(const char *prefix, int64_t offset, char line[LINE_SIZE])
{
    size_t n = (size_t)snprintf(line, LINE_SIZE, "%s%0*" PRId64, prefix, DIGITS, offset);
    n += (size_t)snprintf(line + n, LINE_SIZE - n, " %08" PRIx32 "\n", crc32_ieee(line, n));
    return str_make(line, n);
}

/* Call with the lock. A failure leaves a lower mark, or none. The first line is written again, as the disk may have been
 * full at the start: without it a crash would count as a power failure. */
static int write_line(struct sync_mark *m, const struct fs *fs)
{
    char text[sizeof m->first_line + 2 * (size_t)LINE_SIZE], *end = text;
    str_put(&end, str_from(m->first_line));
    end += format(SYNCED, m->offset, end).len;
    if (m->confirmed)
        end += format(CONFIRMED, m->confirmed, end).len;
    return m->fd >= 0 ? fs_write_all(fs, m->fd, text, (size_t)(end - text), 0) : 0;
}

void sync_mark_init(struct sync_mark *m)
{
    pthread_mutex_init(&m->lock, NULL);
    m->fd = -1;
}

void sync_mark_free(struct sync_mark *m, const struct fs *fs)
{
    if (m->fd >= 0)
        fs->close(fs, m->fd);
    pthread_mutex_destroy(&m->lock);
}

int sync_mark_open(struct sync_mark *m, const struct fs *fs, const char *path, const char *first_line)
{
    int fd = fs->open(fs, path, FS_WRITE);
    if (fd < 0)
        return fd;
    pthread_mutex_lock(&m->lock);
    if (m->fd >= 0)
        fs->close(fs, m->fd);
    m->fd = fd;
    snprintf(m->first_line, sizeof m->first_line, "%s", first_line);
    (void)write_line(m, fs);
    pthread_mutex_unlock(&m->lock);
    return 0;
}

void sync_mark_set(struct sync_mark *m, const struct fs *fs, int64_t offset, int64_t confirmed)
{
    pthread_mutex_lock(&m->lock);
    m->offset = offset;
    m->confirmed = confirmed;
    (void)write_line(m, fs);
    pthread_mutex_unlock(&m->lock);
}

int sync_mark_probe(struct sync_mark *m, const struct fs *fs)
{
    pthread_mutex_lock(&m->lock);
    int fd = m->fd, r = write_line(m, fs);
    pthread_mutex_unlock(&m->lock);
    return r || fd < 0 ? r : fs->datasync(fs, fd);
}

static int64_t parse_line(struct str text, const char *prefix)
{
    char line[LINE_SIZE];
    int64_t offset;
    ptrdiff_t at = str_find(text, str_from(prefix));
    if (at < 0)
        return 0;
    text = str_skip(text, (size_t)at);
    struct str number = str_skip(text, strlen(prefix));
    if (number.len < DIGITS || !str_to_i64(str_make(number.ptr, DIGITS), &offset))
        return 0;
    return offset > 0 && str_starts(text, format(prefix, offset, line)) ? offset : 0;
}

int64_t sync_mark_parse(struct str text)
{
    return parse_line(text, SYNCED);
}

int64_t sync_mark_parse_confirmed(struct str text)
{
    return parse_line(text, CONFIRMED);
}

int64_t sync_mark_read(const struct fs *fs, const char *path)
{
    char *text = NULL;
    size_t n;
    int64_t offset = fs_load(fs, path, STORE_ABORT_MAX, &text, &n) ? 0 : sync_mark_parse(str_make(text, n));
    free(text);
    return offset;
}

int sync_mark_remove(const struct fs *fs, const char *path)
{
    char *text = NULL;
    size_t n;
    /* The first line stays if it can be read: without it the next start assumes a power failure. */
    ptrdiff_t keep = fs_load(fs, path, STORE_ABORT_MAX, &text, &n) ? 0 : str_find(str_make(text, n), STR_LIT(SYNCED));
    free(text);
    int fd = fs->open(fs, path, FS_WRITE);
    if (fd < 0)
        return fd == -ENOENT ? 0 : fd;
    int r = keep < 0 ? 0 : fs->truncate(fs, fd, keep);
    if (r == 0)
        r = fs->datasync(fs, fd);
    fs->close(fs, fd);
    return r;
}
