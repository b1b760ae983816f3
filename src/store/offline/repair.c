/*
 * Repairs a store directory. The order keeps a store that started before startable, wherever the repair fails or is
 * interrupted: the whole log is read first, without a change; what is about to be overwritten is copied; and the
 * checkpoint, which lets a start pass old damage, is given up only when the log is free of it.
 */
#include "store/offline/repair.h"

#include "base/array.h"
#include "base/bytes.h"
#include "base/need.h"
#include "os/thread.h"
#include "store/checkpoint.h"
#include "store/log/cursor.h"
#include "store/offline/bad_blocks.h"
#include "store/offline/files.h"
#include "store/sync_mark.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FILLER_TOPIC "DAMAGED"

enum {
    /* Size of the largest filler record: Java accepts no record much larger than its largest message. */
    FILLER_MAX = 1 << 20,
    BLANK_SIZE = 8,
};

/* A range of one log file without a valid message. */
struct damage {
    const struct clog_file *file;
    int64_t offset, end;
    const char *what;
    bool unreadable; /* the disk cannot read some of its blocks */
};

struct repair {
    const struct fs *fs;
    const struct repair_options *o;
    struct repair_report *report;
    struct clog_files *log;
    char aside[FS_PATH_SIZE]; /* folder for removed data */
    int64_t cut;              /* log offset at which the repair ends the log; -1: none */
    struct damage *damages;
    size_t n, cap;
    int64_t unreadable; /* bytes of the log that the disk could not read */
    struct err *err;
};

static void report_damage(struct repair *r, const char *file, int64_t offset, int64_t bytes, const char *text)
{
    struct repair_step s = {file, offset, bytes, text};
    r->o->step(r->o->arg, &s);
}

static int path_in(const struct repair *r, const char *name, char out[FS_PATH_SIZE])
{
    return fs_path(out, "%s/%s", r->o->dir, name) ? err_sys(r->err, ENAMETOOLONG, "cannot repair %s", r->o->dir) : 0;
}

/* ---- keeping removed data ---- */

/* Builds the path of a file that does not exist yet in the folder for removed data. */
static int aside_path(struct repair *r, const char *path, const char *more, char out[FS_PATH_SIZE])
{
    const char *name = strrchr(path, '/') ? strrchr(path, '/') + 1 : path;
    int e = fs_mkdirs(r->fs, r->aside);
    if (e)
        return err_sys(r->err, -e, "cannot create the folder %s", r->aside);
    for (int i = 0; i < 1000; i++) {
        if (i ? fs_path(out, "%s/%s%s.%d", r->aside, name, more, i) : fs_path(out, "%s/%s%s", r->aside, name, more))
            break;
        if (!fs_exists(r->fs, out))
            return 0;
    }
    return err_set(r->err, EEXIST, "no unused name for %s in %s: empty that folder", path, r->aside);
}

/* Copies [offset, offset + n) of the log to the folder for removed data, durably; fd: the log file. */
static int keep_range(struct repair *r, const struct clog_file *f, int fd, int64_t offset, int64_t n)
{
    char path[FS_PATH_SIZE], more[64];
    snprintf(more, sizeof more, ".from-%" PRId64, offset - f->base);
    if (aside_path(r, f->path, more, path))
        return -1;
    int to = r->fs->open(r->fs, path, FS_WRITE | FS_CREATE);
    int e = to < 0 ? to : bad_blocks_copy(r->fs, fd, offset - f->base, offset - f->base + n, to);
    if (e == 0)
        e = r->fs->datasync(r->fs, to);
    if (to >= 0)
        r->fs->close(r->fs, to);
    if (e == 0)
        e = r->fs->sync_dir(r->fs, r->aside);
    return e ? err_sys(r->err, -e, "cannot copy the damaged bytes to %s", path) : 0;
}

static int move_aside(struct repair *r, const char *path)
{
    char to[FS_PATH_SIZE];
    if (aside_path(r, path, "", to))
        return -1;
    int e = r->fs->rename(r->fs, path, to);
    return e ? err_sys(r->err, -e, "cannot move %s to %s", path, to) : 0;
}

/* ---- filler records ---- */

/* Writes a record of exactly n bytes that every reader of the log skips: a rollback, which has no queue entry. */
static bool encode_filler(uint8_t *at, size_t n, int64_t offset)
{
    struct msg m = {.topic = STR_LIT(FILLER_TOPIC), .sys_flag = MSG_FLAG_TRANSACTION_ROLLBACK};
    m.born_host.addr_len = m.store_host.addr_len = 4;
    size_t least = msg_record_size(&m);
    if (n < least) {
        m.topic.len = m.topic.len > least - n ? m.topic.len - (least - n) : 0;
        least = msg_record_size(&m);
    }
    if (m.topic.len == 0 || n < least)
        return false;
    char *body = calloc(1, n - least + 1);
    if (body == NULL)
        return false;
    m.body = str_make(body, n - least);
    msg_encode(at, &m);
    msg_patch(at, 0, offset, 0);
    free(body);
    return true;
}

/* Fills the range [offset, end) of one file with filler records. */
static int write_fillers(struct repair *r, const struct clog_file *f, int fd, int64_t offset, int64_t end)
{
    uint8_t *buf = need(malloc(2 * FILLER_MAX));
    int e = 0;
    if (e == 0 && end == f->base + f->size) {
        /* A blank record fills the rest of the file. */
        put_be32(buf, (uint32_t)(end - offset));
        put_be32(buf + 4, MSG_MAGIC_BLANK);
        e = end - offset < BLANK_SIZE ? -EINVAL : fs_write_all(r->fs, fd, buf, BLANK_SIZE, offset - f->base);
        offset = end;
    }
    while (e == 0 && offset < end) {
        /* The last two fillers share the remaining space, so that neither is too short. */
        size_t left = (size_t)(end - offset), n = left > 2 * FILLER_MAX ? FILLER_MAX : left;
        e = encode_filler(buf, n, offset) ? fs_write_all(r->fs, fd, buf, n, offset - f->base) : -EINVAL;
        offset += (int64_t)n;
    }
    free(buf);
    return e ? e : r->fs->datasync(r->fs, fd);
}

/* Keeps a copy of a range of a log file, and makes its blocks readable. Returns the file's descriptor. */
static int prepare_range(struct repair *r, const struct clog_file *f, int64_t offset, int64_t end)
{
    int fd = r->fs->open(r->fs, f->path, FS_WRITE);
    if (fd < 0)
        return err_sys(r->err, -fd, "cannot open %s", f->path);
    int result = keep_range(r, f, fd, offset, end - offset);
    int e = result || r->unreadable == 0 ? 0 : bad_blocks_replace(r->fs, fd, offset - f->base, end - f->base);
    if (e)
        result = err_set(r->err, -e,
                         "cannot overwrite the unreadable blocks behind position %" PRId64
                         " of %s: %s; copy the directory to another disk with ddrescue, and repair the copy",
                         offset - f->base, f->path, strerror(-e));
    if (result)
        r->fs->close(r->fs, fd);
    return result ? -1 : fd;
}

static int fill(struct repair *r, const struct damage *d)
{
    int fd = prepare_range(r, d->file, d->offset, d->end);
    if (fd < 0)
        return -1;
    int e = write_fillers(r, d->file, fd, d->offset, d->end);
    r->fs->close(r->fs, fd);
    return e ? err_sys(r->err, -e, "cannot fill %" PRId64 " bytes at position %" PRId64 " of %s", d->end - d->offset,
                       d->offset - d->file->base, d->file->path)
             : 0;
}

/* ---- finding the damage ---- */

/* Notes that the log has no valid message in [offset, end), which may extend over several files. */
static int note_damage(struct repair *r, int64_t offset, int64_t end, const char *what, int64_t unreadable)
{
    r->report->damages++;
    r->report->damaged_bytes += end - offset;
    r->unreadable += unreadable;
    if (r->o->choice == REPAIR_CUT)
        r->cut = offset;
    while (offset < end) {
        const struct clog_file *f = clog_files_find(r->log, offset);
        if (f == NULL && r->o->choice == REPAIR_CUT)
            break;
        if (f == NULL)
            return err_set(r->err, ENOENT,
                           "the commit log file with offset %" PRId64
                           " is missing: bring it back, or use --cut to end the log there",
                           offset);
        int64_t to = end < f->base + f->size ? end : f->base + f->size;
        need_ok(ARRAY_ROOM(r->damages, &r->cap, r->n + 1));
        r->damages[r->n++] = (struct damage){f, offset, to, what, unreadable > 0};
        offset = to;
    }
    return 0;
}

/* Moves the cursor behind a range without valid records. Returns 1 at the end of the log. */
static int pass_bad(struct repair *r, struct clog_cursor *scan)
{
    int64_t from = scan->pos;
    bool used, more = clog_cursor_resync(scan, &used);
    if (scan->error)
        return err_sys(r->err, -scan->error, "cannot read the commit log behind offset %" PRId64, from);
    if (more && scan->pos == from)
        return 0; /* a read error has passed */
    if (more)
        return note_damage(r, from, scan->pos, scan->unreadable ? "the disk cannot read it" : "no valid message",
                           scan->unreadable);
    if (scan->unreadable == 0)
        return 1; /* the end of the log, or a torn last record that the next start removes */
    r->cut = from;
    return note_damage(r, from, clog_files_end(r->log), "the disk cannot read all that follows the last message",
                       scan->unreadable)
               ? -1
               : 1;
}

/* Reads the log, with REPAIR_CUT only up to the first damage. Changes nothing. */
static int read_log(struct repair *r)
{
    struct clog_cursor scan;
    int result = 0;
    clog_cursor_of_files(&scan, r->log, clog_files_min(r->log));
    scan.tolerant = true;
    while (result == 0 && r->cut < 0) {
        struct msg_view v;
        int64_t offset;
        int error;
        enum clog_step step = clog_cursor_next(&scan, INT64_MAX, &v, &offset, &error);
        if (step == CLOG_END)
            break;
        if (step == CLOG_FAILED)
            result = err_sys(r->err, -error, "cannot read the commit log at offset %" PRId64, scan.pos);
        else if (step == CLOG_BAD)
            result = pass_bad(r, &scan);
        else if (!msg_crc_ok(&v))
            result = note_damage(r, offset, scan.pos, "the message does not match its CRC", 0);
        else
            r->report->messages++;
        clog_cursor_report(&scan, r->o->progress, r->o->arg);
    }
    clog_cursor_free(&scan);
    return result < 0 ? -1 : 0;
}

/* Returns how many bytes of the range cannot be read now; 0 if the disk fails beside the range, too. */
static int64_t still_unreadable(struct repair *r, const struct damage *d)
{
    const struct clog_file *f = d->file;
    int64_t from = d->offset - f->base, to = d->end - f->base;
    int fd = r->fs->open(r->fs, f->path, FS_READ);
    if (fd < 0)
        return 0;
    bool alive = bad_blocks_disk_reads(r->fs, fd, from > 0 ? from - 1 : to < f->size ? to : to - 1);
    int64_t count = alive || r->o->choice == REPAIR_CUT ? bad_blocks_count(r->fs, fd, from, to) : 0;
    r->fs->close(r->fs, fd);
    return count > 0 ? count : 0;
}

/* No copy can be kept of an unreadable block, so it is overwritten only if the error lasts, and is its own. */
static int confirm_unreadable(struct repair *r)
{
    int64_t count = 0;
    if (r->unreadable == 0)
        return 0;
    thread_sleep_ms(r->o->confirm_ms);
    for (size_t i = 0; i < r->n; i++)
        count += r->damages[i].unreadable ? still_unreadable(r, &r->damages[i]) : 0;
    return count >= r->unreadable
               ? 0
               : err_set(r->err, EIO,
                         "the read errors in %s come and go, or concern whole files: nothing was changed. Check the "
                         "disk and its connection, then repeat the repair",
                         r->o->dir);
}

/* ---- repairing the log ---- */

static bool is_cut(const struct repair *r, const struct damage *d)
{
    return r->cut >= 0 && d->offset >= r->cut;
}

/* Reports each damaged range, and with REPAIR_SKIP fills it. */
static int treat_damages(struct repair *r)
{
    for (const struct damage *d = r->damages; d < r->damages + r->n; d++) {
        char text[200];
        snprintf(text, sizeof text, "%s; %s", d->what,
                 r->o->choice == REPAIR_REBUILD ? "left as it is"
                 : is_cut(r, d)                 ? "the log is cut here"
                                                : "replaced by a filler");
        report_damage(r, d->file->path, d->offset, d->end - d->offset, text);
        if (r->o->choice == REPAIR_SKIP && !r->o->dry_run && !is_cut(r, d) && fill(r, d))
            return -1;
    }
    return 0;
}

static int want_rebuild(struct repair *r)
{
    report_damage(r, r->o->dir, -1, -1, "the next start rebuilds consume queues and index from the whole log");
    return r->o->dry_run ? 0 : store_rebuild_at_start(r->fs, r->o->dir, r->err);
}

/* Removes the log from r->cut on. fd: the file in which it ends, prepared. */
static int remove_rest(struct repair *r, int fd)
{
    for (size_t i = clog_files_count(r->log); i > 0; i--) {
        const struct clog_file *f = clog_files_at(r->log, i - 1);
        int64_t end = f->base + f->size;
        if (end <= r->cut)
            break;
        int64_t from = f->base >= r->cut ? f->base : r->cut;
        r->report->cut_bytes += end - from;
        report_damage(r, f->path, from, end - from, from == f->base ? "moved aside" : "cleared");
        if (r->o->dry_run)
            continue;
        if (from == f->base) {
            if (move_aside(r, f->path))
                return -1;
            continue;
        }
        int e = r->fs->zero(r->fs, fd, from - f->base, end - from);
        if (e || (e = r->fs->datasync(r->fs, fd)))
            return err_sys(r->err, -e, "cannot clear the end of %s", f->path);
    }
    return 0;
}

/* Cuts the log at r->cut. What follows is moved or copied to the folder for removed data. The checkpoint has to go
 * before the log does, as it promises a longer one. */
static int cut(struct repair *r)
{
    const struct clog_file *f = clog_files_find(r->log, r->cut);
    int fd = -1;
    if (!r->o->dry_run && f && f->base < r->cut && (fd = prepare_range(r, f, r->cut, f->base + f->size)) < 0)
        return -1;
    int result = want_rebuild(r) || remove_rest(r, fd) ? -1 : 0;
    if (fd >= 0)
        r->fs->close(r->fs, fd);
    return result;
}

/* ---- removing damaged queues and index files ---- */

static bool has_bad_blocks(struct repair *r, const char *path, int64_t size)
{
    int fd = r->fs->open(r->fs, path, FS_READ);
    if (fd < 0)
        return false;
    int64_t count = bad_blocks_count(r->fs, fd, 0, size);
    r->fs->close(r->fs, fd);
    return count > 0;
}

static int put_aside(struct repair *r, const char *path, const char *text)
{
    report_damage(r, path, -1, -1, text);
    return r->o->dry_run ? 0 : move_aside(r, path);
}

#define UNREADABLE_TEXT "the disk cannot read all of it; moved aside, to be rebuilt"

/* Removes a consume queue if its files would make a broker refuse to start. */
static int look_at_queue(void *arg, struct queue_files *q)
{
    struct repair *r = arg;
    char path[FS_PATH_SIZE];
    int result = 0;
    for (size_t i = 0; i < q->n && !q->unreadable; i++)
        q->unreadable =
            fs_path(path, "%s/%020" PRId64, q->dir, q->starts[i]) == 0 && has_bad_blocks(r, path, q->file_size);
    if (q->n > 0 && q->file_size == 0)
        result = put_aside(r, q->dir, "its files have different or impossible sizes; moved aside, to be rebuilt");
    else if (q->unreadable)
        result = put_aside(r, q->dir, UNREADABLE_TEXT);
    if (result == 0)
        queue_files_free(q);
    return result;
}

static int look_at_index(struct repair *r)
{
    char path[FS_PATH_SIZE];
    struct index_info *files;
    size_t n;
    if (path_in(r, "index", path) || index_infos(r->fs, path, &files, &n, r->err))
        return -1;
    int result = 0;
    for (size_t i = 0; i < n && result == 0; i++)
        result = files[i].unreadable ? put_aside(r, files[i].path, UNREADABLE_TEXT) : 0;
    index_infos_free(files, n);
    return result;
}

int store_rebuild_at_start(const struct fs *fs, const char *dir, struct err *err)
{
    char path[FS_PATH_SIZE];
    struct checkpoint none = {0};
    if (fs_path(path, "%s/checkpoint", dir))
        return err_sys(err, ENAMETOOLONG, "cannot use the store %s", dir);
    fs_path(path, "%s/abort", dir);
    int fd = fs->open(fs, path, FS_WRITE | FS_CREATE);
    if (fd < 0)
        return err_sys(err, -fd, "cannot create %s", path);
    fs->close(fs, fd);
    int e = sync_mark_remove(fs, path);
    if (e)
        return err_sys(err, -e, "cannot write %s", path);
    e = fs->sync_dir(fs, dir);
    if (e)
        return err_sys(err, -e, "cannot sync the folder %s", dir);
    fs_path(path, "%s/checkpoint", dir);
    return checkpoint_write(&none, fs, path, err);
}

static int repair_store(struct repair *r)
{
    char path[FS_PATH_SIZE];
    if (path_in(r, "commitlog", path))
        return -1;
    const char *dirs = r->o->commitlog ? r->o->commitlog : path;
    if (clog_files_open(&r->log, r->fs, dirs, r->err))
        return -1;
    if (clog_files_count(r->log) == 0)
        return err_set(r->err, ENOENT, "no commit log files in %s", dirs);
    if (path_in(r, "repaired", r->aside))
        return -1;
    bool rebuild_only = r->o->choice == REPAIR_REBUILD;
    if (read_log(r) || (!rebuild_only && !r->o->dry_run && confirm_unreadable(r)) || treat_damages(r))
        return -1;
    if (rebuild_only && r->report->damages) {
        report_damage(r, r->o->dir, -1, -1,
                      "not rebuilt: the next start would end the log at the damage; choose --skip or --cut");
        return 0;
    }
    if (r->cut >= 0 ? cut(r) : want_rebuild(r))
        return -1;
    r->report->changed = !r->o->dry_run;
    return queue_files_each(r->fs, r->o->dir, look_at_queue, r, r->err) || look_at_index(r) ? -1 : 0;
}

int store_repair(const struct fs *fs, const struct repair_options *options, struct repair_report *out, struct err *err)
{
    struct repair r = {.fs = fs, .o = options, .report = out, .cut = -1, .err = err};
    char path[FS_PATH_SIZE];
    memset(out, 0, sizeof *out);
    if (path_in(&r, "lock", path))
        return -1;
    int lock = fs->open(fs, path, FS_WRITE | FS_CREATE);
    if (lock < 0)
        return err_sys(err, -lock, "cannot open %s", path);
    int result = fs->lock(fs, lock) == -EAGAIN
                     ? err_set(err, EAGAIN, "a broker is running on %s: stop it first", options->dir)
                     : repair_store(&r);
    free(r.damages);
    clog_files_close(r.log);
    fs->close(fs, lock);
    return result;
}
