/*
 * Passes the messages of a store directory that match a filter to a sink. For compaction topics, messages that exist
 * only in the compaction log come first; compaction logs have the same format as the commit log.
 */
#include "store/offline/dump.h"

#include "message/inner_batch.h"
#include "message/topic_names.h"
#include "store/log/cursor.h"
#include "store/offline/files.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <string.h>

static bool has_key(const struct store_dump_filter *f, const struct msg *m)
{
    return f->key == NULL || msg_has_key(m->properties, str_from(f->key));
}

/* Each message becomes an ordinary record, so that an import can store it anywhere. */
static int64_t dump_batch(const struct store_dump_filter *f, const struct inner_batch *b, const struct msg *record,
                          int64_t offset, int64_t most, const struct store_dump_sink *sink)
{
    struct buf properties = {0}, one = {0};
    struct msg_view v;
    struct msg m;
    int64_t n = 0;
    for (int32_t i = 0; i < b->count && n != most; i++) {
        buf_clear(&one);
        uint8_t *at = inner_batch_message(b, record, i, &properties, &m) ? buf_extend(&one, msg_record_size(&m)) : NULL;
        if (at == NULL) {
            n = -1;
            break;
        }
        if (!has_key(f, &m))
            continue;
        msg_encode(at, &m);
        [[maybe_unused]] enum msg_decode_status status = msg_decode(at, one.len, &v);
        assert(status == MSG_OK);
        sink->message(sink->arg, &v, offset);
        n++;
    }
    buf_free(&properties);
    buf_free(&one);
    return n;
}

int64_t store_dump_record(const struct store_dump_filter *f, const struct msg_view *v, int64_t offset, int64_t most,
                          const struct store_dump_sink *sink, struct err *err)
{
    struct inner_batch b;
    const bool has_topic = f->topic ? str_eqz(v->m.topic, f->topic) : !str_eqz(v->m.topic, MARKER_TOPIC);
    if (!has_topic || (f->queue_id >= 0 && v->m.queue_id != f->queue_id) || v->m.store_time < f->since ||
        (v->m.store_time >= f->until && f->until != INT64_MAX))
        return 0;
    /* The messages of a damaged batch would get new checksums. */
    const bool unpacks = (v->m.sys_flag & MSG_FLAG_INNER_BATCH) && !sink->takes_batches && msg_crc_ok(v);
    const enum inner_result result = unpacks ? inner_batch_open(&v->m, INNER_READ_MAX, &b) : INNER_MALFORMED;
    if (result == INNER_UNSUPPORTED)
        return err_set(err, ENOTSUP,
                       "cannot read the batch at commit log offset %" PRId64
                       ": this program was built without the library that decompresses it",
                       offset);
    if (result == INNER_MALFORMED || result == INNER_TOO_LARGE) {
        if (!has_key(f, &v->m))
            return 0;
        sink->message(sink->arg, v, offset);
        return 1;
    }
    const int64_t n = result == INNER_OK ? dump_batch(f, &b, &v->m, offset, most, sink) : -1;
    inner_batch_free(&b);
    return n < 0 ? err_set(err, ENOMEM, "out of memory for the batch at commit log offset %" PRId64, offset) : n;
}

/* Moves the cursor to the next valid record, and reports what lies before it. False: there is none. */
static bool pass_damage(struct clog_cursor *scan, bool expected, const struct store_dump_sink *sink)
{
    int64_t at = scan->pos;
    const struct clog_file *f = clog_files_find(scan->files, at);
    bool used, more = clog_cursor_resync(scan, &used);
    if (scan->unreadable || (scan->pos > at && !expected))
        sink->damage(sink->arg, f ? f->path : "", at, more ? scan->pos - at : scan->unreadable);
    return more;
}

/* Passes messages of one log, with queue offsets less than `below` (INT64_MAX: any), to the sink. Returns their number. */
static int64_t dump(struct clog_files *log, const struct store_dump_filter *filter, int64_t below,
                    const struct store_dump_sink *sink, struct err *err)
{
    struct clog_cursor scan;
    int64_t min = clog_files_min(log), start = filter->from > min ? filter->from : min, n = 0;
    clog_cursor_of_files(&scan, log, start);
    scan.tolerant = true;
    while (scan.pos < filter->to && n != filter->count) {
        struct msg_view v;
        int64_t offset;
        int error;
        enum clog_step step = clog_cursor_next(&scan, INT64_MAX, &v, &offset, &error);
        if (step == CLOG_END || (step == CLOG_RECORD ? offset : scan.pos) >= filter->to)
            break;
        /* Not damage if the read began at an offset in the middle of a message. */
        if (step == CLOG_BAD && pass_damage(&scan, scan.pos == start && start != min, sink))
            continue;
        if (step != CLOG_RECORD) {
            if ((error = step == CLOG_BAD ? scan.error : error) != 0)
                n = err_sys(err, -error, "cannot read the commit log at offset %" PRId64, scan.pos);
            break;
        }
        if (v.m.queue_offset < below || below == INT64_MAX) {
            int64_t more = store_dump_record(filter, &v, offset, filter->count < 0 ? -1 : filter->count - n, sink, err);
            n = more < 0 ? -1 : n + more;
            if (n < 0)
                break;
        }
        clog_cursor_report(&scan, sink->progress, sink->arg);
    }
    clog_cursor_free(&scan);
    return n;
}

struct kept_files_dump {
    const struct fs *fs;
    const char *dir;
    const struct store_dump_filter *filter;
    struct store_dump_sink sink;
    int64_t log_min, n;
    struct err *err;
};

static int dump_kept_file(struct kept_files_dump *k, struct clog_files *log, const struct clog_file *f, int64_t below)
{
    struct store_dump_filter filter = *k->filter;
    filter.from = f->base;
    filter.to = f->base + f->size;
    filter.count = k->filter->count < 0 ? -1 : k->filter->count - k->n;
    int64_t n = dump(log, &filter, below, &k->sink, k->err);
    k->n += n > 0 ? n : 0;
    return n < 0 ? -1 : 0;
}

static int dump_kept_queue(void *arg, struct queue_files *q)
{
    struct kept_files_dump *k = arg;
    char path[FS_PATH_SIZE];
    struct clog_files *log;
    bool wanted = (k->filter->topic == NULL || strcmp(q->topic, k->filter->topic) == 0) &&
                  (k->filter->queue_id < 0 || q->id == k->filter->queue_id) && !queue_files_batch(q) &&
                  fs_path(path, "%s/compaction/compactionLog/%s/%d", k->dir, q->topic, q->id) == 0 &&
                  fs_exists(k->fs, path);
    int r = wanted ? clog_files_open(&log, k->fs, path, k->err) : 0;
    if (wanted && r == 0) {
        int64_t below = q->unreadable ? INT64_MAX : queue_files_from(k->fs, q, k->log_min);
        for (size_t i = 0; i < clog_files_count(log) && r == 0; i++)
            r = dump_kept_file(k, log, clog_files_at(log, i), below);
        clog_files_close(log);
    }
    if (r == 0)
        queue_files_free(q);
    return r;
}

/* Passes messages that exist only in the compaction logs to the sink. */
static int64_t dump_kept(const struct fs *fs, const char *dir, int64_t log_min, const struct store_dump_filter *filter,
                         const struct store_dump_sink *sink, struct err *err)
{
    struct kept_files_dump k = {.fs = fs, .dir = dir, .filter = filter, .sink = *sink, .log_min = log_min, .err = err};
    char path[FS_PATH_SIZE];
    k.sink.progress = NULL;
    if (filter->from > 0 || log_min == 0 || fs_path(path, "%s/compaction", dir) || !fs_exists(fs, path))
        return 0;
    return queue_files_each(fs, dir, dump_kept_queue, &k, err) ? -1 : k.n;
}

static int open_log(struct clog_files **log, const struct fs *fs, const char *dir, const char *commitlog,
                    struct err *err)
{
    char path[FS_PATH_SIZE];
    if (fs_path(path, "%s/commitlog", dir))
        return err_sys(err, ENAMETOOLONG, "cannot read the store directory %s", dir);
    if (clog_files_open(log, fs, commitlog ? commitlog : path, err))
        return -1;
    if (clog_files_count(*log))
        return 0;
    clog_files_close(*log);
    return err_set(
        err, ENOENT,
        "no commit log files in %s: give the directory that contains commitlog, consumequeue and config, or the "
        "folder of the commit log with --commitlog",
        commitlog ? commitlog : path);
}

/* Reads from the last file that begins with a record, and past any damage. Files after it may be made in advance. */
static int64_t find_end(struct clog_files *log)
{
    struct clog_cursor scan;
    struct msg_view v;
    enum clog_step step = CLOG_BAD;
    int64_t offset;
    int error;
    bool used;
    clog_cursor_of_files(&scan, log, 0);
    scan.tolerant = true;
    for (size_t i = clog_files_count(log); i > 0 && step != CLOG_RECORD; i--) {
        scan.pos = clog_files_at(log, i - 1)->base;
        step = clog_cursor_next(&scan, INT64_MAX, &v, &offset, &error);
    }
    while (step == CLOG_RECORD || (step == CLOG_BAD && clog_cursor_resync(&scan, &used)))
        step = clog_cursor_next(&scan, INT64_MAX, &v, &offset, &error);
    bool unknown = step == CLOG_FAILED || (step == CLOG_BAD && (scan.unreadable || scan.error));
    clog_cursor_free(&scan);
    return unknown ? INT64_MAX : scan.pos;
}

int store_dump_end(const struct fs *fs, const char *dir, const char *commitlog, int64_t *end, struct err *err)
{
    struct clog_files *log;
    if (open_log(&log, fs, dir, commitlog, err))
        return -1;
    *end = find_end(log);
    clog_files_close(log);
    return 0;
}

int64_t store_dump_messages(const struct fs *fs, const char *dir, const char *commitlog,
                            const struct store_dump_filter *filter, const struct store_dump_sink *sink, struct err *err)
{
    struct clog_files *log;
    if (open_log(&log, fs, dir, commitlog, err))
        return -1;
    struct store_dump_filter rest = *filter;
    int64_t n = dump_kept(fs, dir, clog_files_min(log), filter, sink, err);
    if (n >= 0 && sink->older) {
        rest.count = filter->count < 0 ? -1 : filter->count - n;
        int64_t more = sink->older(fs, dir, clog_files_min(log), &rest, sink, err);
        n = more < 0 ? -1 : n + more;
    }
    if (n >= 0) {
        rest.count = filter->count < 0 ? -1 : filter->count - n;
        int64_t more = dump(log, &rest, INT64_MAX, sink, err);
        n = more < 0 ? -1 : n + more;
    }
    clog_files_close(log);
    return n;
}
