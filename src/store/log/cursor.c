/*
 * Reads the commit log through a buffer, which grows for a record that does not fit. At a blank record the cursor moves
 * to the next file; at any other data that is not a record it stops.
 */
#include "store/log/cursor.h"

#include "base/array.h"
#include "base/bytes.h"
#include <errno.h>
#include <stdlib.h>
#include <string.h>

enum {
    PIECE = 256 * 1024,
    FILES_PIECE = 1 << 20,
    RECORD_MAX = (1 << 30) + (1 << 17),
    REPORT_BYTES = 64 << 20,
};

void clog_cursor_init(struct clog_cursor *c, struct commitlog *log, int64_t pos)
{
    *c = (struct clog_cursor){.log = log, .pos = pos, .buf_at = pos, .piece = PIECE};
}

void clog_cursor_of_files(struct clog_cursor *c, struct clog_files *files, int64_t pos)
{
    *c = (struct clog_cursor){
        .files = files, .pos = pos, .buf_at = pos, .piece = FILES_PIECE, .told = pos, .data_end = INT64_MAX};
}

void clog_cursor_free(struct clog_cursor *c)
{
    free(c->buf);
    c->buf = NULL;
    c->cap = c->have = 0;
}

/* Reads on behind the data in the buffer. An error in what is only read ahead is no error yet. */
static ssize_t read_more(struct clog_cursor *c, size_t want)
{
    int64_t end = c->buf_at + (int64_t)c->have;
    if (c->files)
        return clog_files_read(c->files, end, c->buf + c->have, c->cap - c->have);
    ssize_t got = clog_read(c->log, end, c->buf + c->have, c->cap - c->have);
    return got == -EIO ? clog_read(c->log, end, c->buf + c->have, want - c->have) : got;
}

ssize_t clog_cursor_fill(struct clog_cursor *c, int64_t at, size_t want)
{
    if (at < c->buf_at || at > c->buf_at + (int64_t)c->have) {
        c->buf_at = at;
        c->have = 0;
    }
    size_t used = (size_t)(at - c->buf_at);
    if (c->have - used >= want)
        return (ssize_t)(c->have - used);
    if (!ARRAY_ROOM(c->buf, &c->cap, want > c->piece ? want : c->piece))
        return -ENOMEM;
    c->have -= used;
    memmove(c->buf, c->buf + used, c->have);
    c->buf_at = at;
    for (ssize_t got = 1; got > 0 && c->have < want; c->have += (size_t)got)
        if ((got = read_more(c, want)) < 0)
            return got;
    return (ssize_t)c->have;
}

/* Decodes the record at offset `at`, whose file has `rest` more bytes from there. The buffer may also have data of the
 * next file, but no record extends into it. */
static enum msg_decode_status decode(struct clog_cursor *c, int64_t at, int64_t rest, struct msg_view *view, int *error)
{
    enum msg_decode_status st = MSG_INCOMPLETE;
    for (size_t want = 8; st == MSG_INCOMPLETE; want = view->size) {
        ssize_t have = clog_cursor_fill(c, at, want);
        if (have < 0) {
            *error = (int)have;
            return MSG_BAD;
        }
        st = msg_decode(c->buf + (at - c->buf_at), have < rest ? (size_t)have : (size_t)rest, view);
        if (have < 8 || want == view->size || view->size > rest || view->size > RECORD_MAX)
            break;
    }
    return st;
}

/* Computes the number of bytes from pos to the end of its file. Returns CLOG_RECORD, or why there are none. */
static enum clog_step find_rest(const struct clog_cursor *c, int64_t *rest)
{
    if (c->log) {
        int64_t size = clog_segment_size(c->log);
        *rest = size - (c->pos - clog_min(c->log)) % size;
        return CLOG_RECORD;
    }
    const struct clog_file *f = clog_files_find(c->files, c->pos);
    if (f == NULL)
        return c->pos < clog_files_end(c->files) ? CLOG_BAD : CLOG_END;
    *rest = f->base + f->size - c->pos;
    return CLOG_RECORD;
}

enum clog_step clog_cursor_next(struct clog_cursor *c, int64_t limit, struct msg_view *view, int64_t *offset,
                                int *error)
{
    while (c->pos < limit) {
        int64_t rest;
        enum clog_step step = find_rest(c, &rest);
        if (step != CLOG_RECORD)
            return step;
        *error = 0;
        enum msg_decode_status st = decode(c, c->pos, rest, view, error);
        if (*error)
            return *error == -EIO && c->tolerant ? CLOG_BAD : CLOG_FAILED;
        if (st == MSG_BLANK && view->size == rest) {
            if (c->pos + rest >= limit)
                return CLOG_END;
            c->pos += rest;
            continue;
        }
        /* A valid record leaves space for the blank record at the end of its file. */
        if (st != MSG_OK || view->m.physical_offset != c->pos || view->size > rest - CLOG_TAIL_RESERVE)
            return CLOG_BAD;
        if (c->pos + (int64_t)view->size > limit)
            return CLOG_END;
        *offset = c->pos;
        c->pos += view->size;
        return CLOG_RECORD;
    }
    return CLOG_END;
}

/* ---- reading damaged files, with progress ---- */

void clog_cursor_report(struct clog_cursor *c, void (*fn)(void *arg, int64_t done, int64_t total), void *arg)
{
    int64_t min = clog_files_min(c->files);
    if (fn == NULL || c->pos - c->told < REPORT_BYTES)
        return;
    c->told = c->pos;
    fn(arg, c->pos - min, clog_files_end(c->files) - min);
}

static bool is_zero(const uint8_t *p, size_t n)
{
    return n == 0 || (p[0] == 0 && memcmp(p, p + 1, n - 1) == 0);
}

/* Returns the position of the next magic code in p[from, n); n: there is none. */
static size_t find_magic(const uint8_t *p, size_t from, size_t n)
{
    while (from + 4 <= n) {
        const uint8_t *at = memchr(p + from, MSG_MAGIC_V1 >> 24, n - 3 - from);
        if (at == NULL)
            return n;
        uint32_t magic = get_be32(at);
        if (magic == MSG_MAGIC_V1 || magic == MSG_MAGIC_V2)
            return (size_t)(at - p);
        from = (size_t)(at - p) + 1;
    }
    return n;
}

/* Buffers the next piece of a file for the search, which begins at *at or behind the unreadable blocks there. Returns
 * its size; 0: there is no room for another record in the file, or the search has failed. */
static ssize_t next_piece(struct clog_cursor *c, int64_t *at, const struct clog_file *f, bool *used)
{
    int64_t end = f->base + f->size, block = fs_block_size();
    while (*at + MSG_FIXED_V4 <= end && *at < c->data_end) {
        int64_t want = end - *at < FILES_PIECE ? end - *at : FILES_PIECE;
        ssize_t have = clog_cursor_fill(c, *at, (size_t)want);
        if (have < 0 && have != -EIO)
            c->error = (int)have;
        if (have != -EIO)
            return have < MSG_FIXED_V4 ? 0 : have < want ? have : (ssize_t)want;
        if (c->have >= MSG_FIXED_V4)
            return (ssize_t)c->have;
        int64_t bad = *at + (int64_t)c->have;
        *at = bad + block - (bad - f->base) % block;
        c->unreadable += (*at < end ? *at : end) - bad;
        *used = true;
    }
    return 0;
}

/* Returns whether the read of the record at `at` has failed because of a block that stays unreadable. After any other
 * error the record may be intact, and must not be passed. */
static bool ends_in_bad_block(struct clog_cursor *c, int64_t at, int error)
{
    return error == -EIO && clog_cursor_fill(c, at, c->have + 1) == -EIO;
}

/* Searches one file for a valid record at or behind `from`. */
static bool resync_in(struct clog_cursor *c, const struct clog_file *f, int64_t from, bool *used)
{
    int64_t end = f->base + f->size;
    int64_t at = from;
    bool skips = true; /* after an error every piece is read, which counts the blocks that cannot be */
    for (ssize_t have; (have = next_piece(c, &at, f, used)) > 0;) {
        const uint8_t *p = c->buf + (at - c->buf_at);
        if (is_zero(p, (size_t)have)) {
            int64_t data = skips ? clog_files_skip_zeros(c->files, f, at + have) : -1;
            skips = data >= 0;
            at = (skips ? data : at + have) - 7; /* a record begins with its size, whose first bytes may be zero */
            continue;
        }
        *used = true;
        size_t magic = find_magic(p, MSG_POS_MAGIC, (size_t)have);
        if (magic == (size_t)have) {
            at += have - 7; /* search 7 bytes again: the buffer's end may cut a magic code */
            continue;
        }
        at += (int64_t)magic - MSG_POS_MAGIC;
        struct msg_view view;
        int error = 0;
        if (decode(c, at, end - at, &view, &error) == MSG_OK && view.m.physical_offset == at) {
            c->pos = at;
            return true;
        }
        if (error && !ends_in_bad_block(c, at, error)) {
            c->error = error;
            break;
        }
        at++;
    }
    return false;
}

bool clog_cursor_resync(struct clog_cursor *c, bool *used)
{
    int64_t from = c->pos;
    *used = false;
    c->unreadable = c->error = 0;
    for (size_t i = 0; i < clog_files_count(c->files) && c->error == 0; i++) {
        const struct clog_file *f = clog_files_at(c->files, i);
        if (f->base + f->size > from && resync_in(c, f, from > f->base ? from : f->base, used))
            return true;
    }
    return false;
}
