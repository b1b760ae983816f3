/*
 * Converting the store of a DLedger group. The new store is written to NAME.unfinished: first the log, message by
 * message without the headers of the DLedger entries, then the files with topics, groups and offsets, and the last
 * queue file of queues whose messages have expired. When everything is synced the folder gets its name, so a directory
 * NAME is always complete.
 *
 * If a step fails, the old store is unchanged and NAME.unfinished can be removed. A log that lacks entries which most
 * members have is refused, because another member has them.
 */
#include "store/offline/convert.h"

#include "base/bytes.h"
#include "base/conf/properties.h"
#include "base/need.h"
#include "store/offline/dledger.h"
#include "store/offline/files.h"
#include "store/offline/new_dir.h"
#include "store/offline/repair.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

enum {
    BUFFER = 1 << 20,
    BLANK_SIZE = 8,
};

struct convert {
    const struct fs *fs;
    const struct convert_options *o;
    struct convert_report *report;
    struct dledger log;
    char to[FS_PATH_SIZE]; /* path of the new store until it is complete */
    struct err *err;
    /* Commit log file of the new store that is being written. */
    int fd;
    int64_t base, size, pos; /* pos: end of the data, including what is still in `buf` */
    uint8_t *buf;
    size_t have;
};

/* Sets an error of the form "cannot WHAT PATH: reason". */
static int fail(struct convert *c, int error, const char *what, const char *path)
{
    return err_sys(c->err, -error, "cannot %s %s", what, path);
}

/* ---- writing the new log ---- */

static int flush(struct convert *c)
{
    int e = fs_write_all(c->fs, c->fd, c->buf, c->have, c->pos - (int64_t)c->have - c->base);
    c->have = 0;
    return e ? fail(c, e, "write to", c->to) : 0;
}

static int end_file(struct convert *c)
{
    if (c->fd < 0)
        return 0;
    int r = flush(c), e = new_dir_close_file(c->fs, c->fd);
    c->fd = -1;
    return e ? fail(c, e, "write to", c->to) : r;
}

static int begin_file(struct convert *c, int64_t base)
{
    char path[FS_PATH_SIZE];
    int e = fs_path(path, "%s/commitlog/%020" PRId64, c->to, base);
    c->fd = e ? e : c->fs->open(c->fs, path, FS_WRITE | FS_CREATE | FS_EXCLUSIVE);
    e = c->fd < 0 ? c->fd : c->fs->allocate(c->fs, c->fd, c->size);
    c->base = c->pos = base;
    return e ? fail(c, e, "create", path) : 0;
}

static int add_bytes(struct convert *c, const void *bytes, size_t n)
{
    if (c->have + n > BUFFER && flush(c))
        return -1;
    if (n > BUFFER) {
        int e = fs_write_all(c->fs, c->fd, bytes, n, c->pos - c->base);
        c->pos += (int64_t)n;
        return e ? fail(c, e, "write to", c->to) : 0;
    }
    memcpy(c->buf + c->have, bytes, n);
    c->have += n;
    c->pos += (int64_t)n;
    return 0;
}

/* Begins a new file if the record and the blank record that ends a file do not both fit into the current one. */
static int make_room(struct convert *c, size_t n)
{
    uint8_t blank[BLANK_SIZE];
    int64_t rest = c->base + c->size - c->pos;
    if ((int64_t)n + BLANK_SIZE <= rest)
        return 0;
    put_be32(blank, (uint32_t)rest);
    put_be32(blank + 4, MSG_MAGIC_BLANK);
    return add_bytes(c, blank, sizeof blank) || end_file(c) || begin_file(c, c->base + c->size) ? -1 : 0;
}

static int add_message(struct convert *c, const struct dledger_entry *e)
{
    struct msg_view v;
    uint8_t *record = (uint8_t *)(uintptr_t)e->body.ptr; /* may be changed: the body is in the reader's own buffer */
    if (msg_decode(record, e->body.len, &v) != MSG_OK || v.size != e->body.len)
        return err_set(c->err, EILSEQ,
                       "entry %" PRId64
                       " in %s is not a RocketMQ message: use the store of another member of the group, "
                       "which has the same messages",
                       e->index, c->o->entries);
    c->report->messages++;
    c->report->damaged += !msg_crc_ok(&v);
    if (c->o->to == NULL)
        return 0;
    if (make_room(c, v.size))
        return -1;
    bool sealed = msg_record_crc(&v) == MSG_RECORD_CRC_OK;
    msg_patch(record, v.m.queue_offset, c->pos, v.m.store_time);
    if (sealed)
        msg_record_crc_seal(record);
    if (c->o->message)
        c->o->message(c->o->arg, &v, c->pos);
    return add_bytes(c, record, v.size);
}

static int copy_log(struct convert *c)
{
    struct dledger_entry e;
    int64_t min = c->log.scan.pos;
    int r;
    if (c->o->to && begin_file(c, min - min % c->size))
        return -1;
    while ((r = dledger_next(&c->log, &e, c->err)) > 0) {
        if (c->report->first < 0)
            c->report->first = e.index;
        if (e.kind == DLEDGER_MESSAGE && add_message(c, &e))
            return -1;
        clog_cursor_report(&c->log.scan, c->o->progress, c->o->arg);
    }
    c->report->last = c->log.index;
    c->report->term = c->log.term;
    return r ? -1 : end_file(c);
}

/* ---- committed entries: those that most members have ---- */

/* Reads the committed index. DLedger up to 0.3.1 (RocketMQ up to 5.3) writes it every 3 s and when it stops. */
static void read_committed(struct convert *c)
{
    char path[FS_PATH_SIZE], parent[FS_PATH_SIZE], *text;
    struct arena arena = {0};
    struct properties p;
    size_t n;
    if (!fs_parent(c->o->entries, parent, sizeof parent) || fs_path(path, "%s/checkpoint", parent) ||
        fs_load(c->fs, path, 4096, &text, &n))
        return;
    if (properties_parse(&arena, str_make(text, n), &p, NULL) ||
        !str_to_i64(properties_get(&p, STR_LIT("committedIndex")), &c->report->committed))
        c->report->committed = -1;
    arena_free(&arena);
    free(text);
}

static int check_end(struct convert *c)
{
    if (c->report->committed <= c->report->last)
        return 0;
    return err_set(c->err, EILSEQ,
                   "the log in %s ends with entry %" PRId64 ", but the group had agreed on all up to %" PRId64
                   ": it is damaged. Use the store of another member, which has them",
                   c->o->entries, c->report->last, c->report->committed);
}

/* ---- copying topics, groups and offsets ---- */

static int copy_file(struct convert *c, const char *from, const char *to)
{
    struct fs_stat st;
    int in = c->fs->open(c->fs, from, FS_READ), e = in < 0 ? in : c->fs->fstat(c->fs, in, &st);
    int out = e ? e : c->fs->open(c->fs, to, FS_WRITE | FS_CREATE | FS_EXCLUSIVE);
    e = out < 0 ? out : 0;
    for (int64_t at = 0; e == 0 && at < st.size; at += BUFFER) {
        size_t part = st.size - at < BUFFER ? (size_t)(st.size - at) : BUFFER;
        e = fs_read_all(c->fs, in, c->buf, part, at);
        if (e == 0)
            e = fs_write_all(c->fs, out, c->buf, part, at);
    }
    if (e == 0)
        e = c->fs->datasync(c->fs, out);
    if (in >= 0)
        c->fs->close(c->fs, in);
    if (out >= 0)
        c->fs->close(c->fs, out);
    return e ? fail(c, e, "copy", from) : 0;
}

/* Copies the files of a folder of the old store. before: if the folder has log files, copies only those in front of
 * this offset. */
static int copy_folder(struct convert *c, const char *folder, int64_t before)
{
    char dir[FS_PATH_SIZE], from[FS_PATH_SIZE], to[FS_PATH_SIZE], **names;
    size_t n;
    int64_t base;
    int e = fs_path(dir, "%s/%s", c->o->from, folder), r = 0;
    if (e == 0)
        e = fs_list_sorted(c->fs, dir, false, &names, &n);
    if (e)
        return e == -ENOENT ? 0 : fail(c, e, "list", dir);
    for (size_t i = 0; i < n && r == 0; i++) {
        if (before >= 0 && (!fs_offset_name(names[i], &base) || base >= before))
            continue;
        e = fs_path(from, "%s/%s", dir, names[i]) || fs_path(to, "%s/%s/%s", c->to, folder, names[i]) ? -ENAMETOOLONG
                                                                                                      : 0;
        r = e ? fail(c, e, "copy", dir) : copy_file(c, from, to);
    }
    fs_names_free(names, n);
    return r;
}

/* ---- queues ---- */

/* Copies the last queue file up to its last expired message, so that queue offsets do not start at 0 again if all
 * messages have expired. */
static int keep_end(void *arg, struct queue_files *q)
{
    struct convert *c = arg;
    if (q->unreadable)
        return fail(c, -EIO, "read", q->dir);
    int64_t end = q->file_size && !queue_files_batch(q) && q->shared == NULL
                      ? queue_files_from(c->fs, q, clog_files_min(c->log.scan.files)) * q->entry_size
                      : 0;
    int64_t start = end ? (end - 1) / q->file_size * q->file_size : 0;
    char from[FS_PATH_SIZE], dir[FS_PATH_SIZE], to[FS_PATH_SIZE];
    int e = 0;
    if (end > q->first * q->entry_size) {
        e = fs_path(from, "%s/%020" PRId64, q->dir, start) ||
                    fs_path(dir, "%s%s", c->to, q->dir + strlen(c->o->from)) ||
                    fs_path(to, "%s/%020" PRId64, dir, start)
                ? -ENAMETOOLONG
                : fs_mkdirs(c->fs, dir);
        if (e == 0 && copy_file(c, from, to))
            return -1;
        int fd = e ? e : c->fs->open(c->fs, to, FS_WRITE);
        e = fd < 0 ? fd : c->fs->zero(c->fs, fd, end - start, q->file_size - (end - start));
        if (fd >= 0)
            c->fs->close(c->fs, fd);
    }
    if (e)
        return fail(c, e, "copy", q->dir);
    queue_files_free(q);
    return 0;
}

/* ---- converting the store ---- */

static int make_folders(struct convert *c)
{
    static const char *const folders[] = {"commitlog", "config", "consumequeue"};
    char path[FS_PATH_SIZE];
    if (new_dir_begin(c->fs, c->o->to, c->to, c->err))
        return -1;
    for (size_t i = 0; i < sizeof folders / sizeof folders[0]; i++) {
        int e = fs_path(path, "%s/%s", c->to, folders[i]);
        if (e == 0)
            e = fs_mkdirs(c->fs, path);
        if (e)
            return fail(c, e, "create", path);
    }
    return 0;
}

static int make_store(struct convert *c)
{
    int64_t min = clog_files_min(c->log.scan.files);
    c->size = clog_files_at(c->log.scan.files, clog_files_count(c->log.scan.files) - 1)->size;
    if (make_folders(c) || copy_folder(c, "commitlog", min) || copy_log(c) || check_end(c))
        return -1;
    if (copy_folder(c, "config", -1) || (min > 0 && queue_files_each(c->fs, c->o->from, keep_end, c, c->err)) ||
        (c->o->finish && c->o->finish(c->o->arg, c->to, c->err)))
        return -1;
    return store_rebuild_at_start(c->fs, c->to, c->err) || new_dir_end(c->fs, c->o->to, c->err) ? -1 : 0;
}

static int convert_store(struct convert *c)
{
    c->buf = need(malloc(BUFFER));
    if (dledger_open(&c->log, c->fs, c->o->entries, c->err))
        return -1;
    read_committed(c);
    return c->o->to ? make_store(c) : copy_log(c) || check_end(c) ? -1 : 0;
}

int store_convert(const struct fs *fs, const struct convert_options *options, struct convert_report *out,
                  struct err *err)
{
    struct convert c = {.fs = fs, .o = options, .report = out, .err = err, .fd = -1};
    char path[FS_PATH_SIZE];
    *out = (struct convert_report){.first = -1, .last = -1, .term = -1, .committed = -1};
    if (fs_path(path, "%s/lock", options->from))
        return err_sys(err, ENAMETOOLONG, "cannot convert %s", options->from);
    int lock = fs->open(fs, path, FS_WRITE);
    if (lock < 0 && lock != -ENOENT)
        return err_sys(err, -lock, "cannot open %s", path);
    int r = lock >= 0 && fs->lock(fs, lock) == -EAGAIN
                ? err_set(err, EAGAIN, "a broker is running on %s: stop it first", options->from)
                : convert_store(&c);
    if (c.fd >= 0)
        fs->close(fs, c.fd);
    dledger_close(&c.log);
    free(c.buf);
    if (lock >= 0)
        fs->close(fs, lock);
    return r;
}
