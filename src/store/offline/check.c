/* Checks a store directory: its state, the commit log, the checkpoint. */
#include "store/offline/check.h"

#include "store/offline/check_int.h"
#include "store/store_int.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

enum { TIME_SLACK_MS = 3000 };

/* ---- findings ---- */

static void report(struct check *c, bool problem, const char *part, const char *where, int64_t offset, const char *text)
{
    struct store_finding f = {problem, part, where, offset, text};
    if (problem)
        c->report->problems++;
    else
        c->report->notes++;
    c->options->finding(c->options->arg, &f);
}

#define REPORT(problem)                                                                                                \
    char text[600];                                                                                                    \
    va_list ap;                                                                                                        \
    va_start(ap, fmt);                                                                                                 \
    vsnprintf(text, sizeof text, fmt, ap);                                                                             \
    va_end(ap);                                                                                                        \
    report(c, problem, part, where, offset, text)

void check_problem(struct check *c, const char *part, const char *where, int64_t offset, const char *fmt, ...)
{
    REPORT(true);
}

void check_note(struct check *c, const char *part, const char *where, int64_t offset, const char *fmt, ...)
{
    REPORT(false);
}

int check_path(const struct check *c, const char *name, char out[FS_PATH_SIZE])
{
    return fs_path(out, "%s/%s", c->options->dir, name);
}

/* ---- state of the store ---- */

/* Locks the store if it is not locked, so that no broker starts during the check. Returns the descriptor of the lock
 * file, or -1. */
static int look_at_lock(struct check *c)
{
    char path[FS_PATH_SIZE];
    if (check_path(c, "lock", path))
        return -1;
    int fd = c->fs->open(c->fs, path, FS_WRITE);
    /* The store was never started, or the folder is not writable, so no broker of this user is running on it. */
    if (fd < 0)
        return -1;
    if (c->fs->lock(c->fs, fd) == -EAGAIN) {
        c->report->live = true;
        c->fs->close(c->fs, fd);
        check_note(c, "store", c->options->dir, -1,
                   "a broker is running on it: what it writes during the check is ignored");
        return -1;
    }
    return fd;
}

static int open_parts(struct check *c, struct err *err)
{
    char path[FS_PATH_SIZE];
    struct fs_stat st;
    int r = c->fs->stat(c->fs, c->options->dir, &st);
    if (r || !st.is_dir)
        return err_sys(err, r ? -r : ENOTDIR, "cannot check the store directory %s", c->options->dir);
    if ((r = check_path(c, "abort", path)))
        return err_sys(err, -r, "cannot check the store directory %s", c->options->dir);
    c->report->after_crash = store_abort_file(c->fs, path) == ABORT_NOT_CLEAN;
    int64_t synced = sync_mark_read(c->fs, path);
    check_path(c, "checkpoint", path);
    if (checkpoint_read(&c->checkpoint, c->fs, path, err))
        return -1;
    c->promised_end = c->checkpoint.have_marks ? c->checkpoint.log_mark : -1;
    if (synced > 0 && synced > c->promised_end)
        c->promised_end = synced;
    check_path(c, "commitlog", path);
    return clog_files_open(&c->log, c->fs, c->options->commitlog ? c->options->commitlog : path, err);
}

/* ---- the commit log ---- */

static const char *file_name(struct check *c, int64_t offset)
{
    const struct clog_file *f = clog_files_find(c->log, offset);
    return f ? f->path : c->options->dir;
}

static void check_names(struct check *c)
{
    if (clog_files_unknown(c->log))
        check_problem(c, "commit log", clog_files_unknown(c->log), -1,
                      "is not a commit log file, and a broker does not start with it; move it out of the folder");
    for (size_t i = 0; i < clog_files_count(c->log); i++) {
        const struct clog_file *f = clog_files_at(c->log, i), *before = i ? clog_files_at(c->log, i - 1) : f;
        if (f->size != before->size)
            check_problem(c, "commit log", f->path, f->base, "has %" PRId64 " bytes, the file before it %" PRId64,
                          f->size, before->size);
        else if (i && before->base + before->size != f->base)
            check_problem(c, "commit log", f->path, f->base, "files for offsets %" PRId64 " to %" PRId64 " are missing",
                          before->base + before->size, f->base - 1);
    }
}

static void check_record(struct check *c, const struct msg_view *v, int64_t offset)
{
    c->report->messages++;
    if (v->m.store_time > c->last_store_time)
        c->last_store_time = v->m.store_time;
    if (!msg_crc_ok(v)) {
        char id[56];
        size_t n = msg_id_format(id, &v->m.store_host, offset);
        check_problem(c, "commit log", file_name(c, offset), offset,
                      "the %s of message %.*s (topic %.*s, queue %d, queue offset %" PRId64 ") does not match its CRC",
                      msg_body_crc_ok(v) ? "record" : "body", (int)n, id, STR_ARG(v->m.topic), v->m.queue_id,
                      v->m.queue_offset);
    }
    check_queues_record(c, v, offset);
    check_index_record(c, v, offset);
}

/* Reports a range without valid records at the cursor's position. True: the cursor is at the next valid record. */
static bool pass_damage(struct check *c, struct clog_cursor *scan)
{
    int64_t at = scan->pos;
    bool used;
    bool more = clog_cursor_resync(scan, &used);
    if (scan->error || (more && scan->pos == at)) /* in the second case a read error has passed */
        return more;
    if (scan->unreadable) {
        check_problem(c, "commit log", file_name(c, at), at, "the disk cannot read %" PRId64 " bytes %s",
                      scan->unreadable, more ? "between here and the next valid message" : "behind the last message");
        return more;
    }
    if (at >= c->promised_end) {
        /* Data behind the durable part of the log is a torn last record, or the rest of a longer log that was cut. */
        if (used)
            check_note(c, "commit log", file_name(c, at), at,
                       check_lenient(c)
                           ? "the log ends here; what follows was not written completely, the next start cuts it off"
                           : "the log ends here, followed by the rest of a longer log");
        return false;
    }
    if (more)
        check_problem(c, "commit log", file_name(c, at), at, "%" PRId64 " bytes without a valid message",
                      scan->pos - at);
    else
        check_problem(c, "commit log", file_name(c, at), at,
                      "the log ends here, but it was complete up to offset %" PRId64, c->promised_end);
    return more;
}

static void check_log(struct check *c, struct err *err, int *result)
{
    struct clog_cursor scan;
    clog_cursor_of_files(&scan, c->log, clog_files_min(c->log));
    scan.tolerant = true;
    for (bool go = true; go;) {
        struct msg_view v;
        int64_t offset;
        int error = 0;
        switch (clog_cursor_next(&scan, INT64_MAX, &v, &offset, &error)) {
        case CLOG_RECORD:
            check_record(c, &v, offset);
            break;
        case CLOG_END:
            go = false;
            break;
        case CLOG_BAD:
            go = pass_damage(c, &scan);
            error = scan.error;
            break;
        case CLOG_FAILED:
            go = false;
            break;
        }
        if (error)
            *result = err_sys(err, -error, "cannot read the commit log at offset %" PRId64 " (%s)", scan.pos,
                              file_name(c, scan.pos));
        clog_cursor_report(&scan, c->options->progress, c->options->arg);
    }
    c->report->log_end = scan.pos;
    clog_cursor_free(&scan);
}

/* ---- the checkpoint ---- */

static void check_checkpoint(struct check *c)
{
    char path[FS_PATH_SIZE];
    const struct checkpoint *p = &c->checkpoint;
    const struct {
        const char *name;
        int64_t time;
    } times[] = {
        {"commit log", p->log_time},
        {"consume queue data", p->queues_time},
        {"index", p->index_time},
    };
    if (check_path(c, "checkpoint", path) || c->report->messages == 0 || c->report->live)
        return;
    for (size_t i = 0; i < sizeof times / sizeof times[0]; i++)
        if (times[i].time > TIME_SLACK_MS && times[i].time - TIME_SLACK_MS > c->last_store_time)
            check_problem(c, "checkpoint", path, -1,
                          "says that the %s is durable up to time %" PRId64 ", but the newest message is from %" PRId64,
                          times[i].name, times[i].time, c->last_store_time);
    /* After a crash, queues_mark can be above log_mark. That is no fault: the next start lowers it. */
    int64_t mark = !c->report->after_crash && p->queues_mark > p->log_mark ? p->queues_mark : p->log_mark;
    if (p->have_marks && mark > c->report->log_end)
        check_problem(c, "checkpoint", path, -1,
                      "says that the log is durable up to offset %" PRId64 ", but it ends at %" PRId64, mark,
                      c->report->log_end);
}

int store_check(const struct fs *fs, const struct store_check_options *options, struct store_report *out,
                struct err *err)
{
    struct check c = {.fs = fs, .options = options, .report = out};
    memset(out, 0, sizeof *out);
    int result = open_parts(&c, err);
    int lock = result ? -1 : look_at_lock(&c);
    if (result == 0) {
        if (c.report->after_crash && !c.report->live)
            check_note(&c, "store", options->dir, -1,
                       "the abort file exists: the broker did not stop cleanly, its next start will recover");
        out->log_files = (int64_t)clog_files_count(c.log);
        out->log_min = clog_files_min(c.log);
        result = check_queues_load(&c, err);
    }
    if (result == 0)
        result = check_index_load(&c, err);
    if (result == 0) {
        check_names(&c);
        check_log(&c, err, &result);
    }
    if (result == 0) {
        result = check_compaction(&c, err);
    }
    if (result == 0) {
        check_queues_finish(&c);
        check_index_finish(&c);
        check_checkpoint(&c);
    }
    check_queues_free(&c);
    check_index_free(&c);
    arena_free(&c.arena);
    clog_files_close(c.log);
    if (lock >= 0)
        fs->close(fs, lock);
    return result;
}
