/* Decides whether the first thing in the log that is not a valid record is its end, or damage. Intact records are
 * cut off only if nothing proves that the bad one was synced, and never silently. */
#include <errno.h>
#include <inttypes.h>

#include "base/log.h"
#include "store/recover/recovery_int.h"
#include "store/replica.h"
#include "store/trash.h"

int recovery_unreadable(struct store *s, int64_t offset, int error, struct err *err)
{
    char path[FS_PATH_SIZE];
    clog_file_path(s->log, offset, path, sizeof path);
    return err_set(
        err, -error, "cannot read the commit log at offset %" PRId64 " (%s): %s%s", offset, path, strerror(-error),
        error == -EIO ? "; if the disk does not recover, run 'crocket store repair --skip' on the directory" : "");
}

/* Sets *found if a later file begins with a valid record. */
static int find_later_file(struct store *s, int64_t end, bool *found, struct err *err)
{
    int64_t size = clog_segment_size(s->log), min = clog_min(s->log);
    for (int64_t base = min + ((end - min) / size + 1) * size; base < clog_max(s->log) && !*found; base += size) {
        struct msg_view view;
        struct clog_cursor c;
        int r = recovery_first_record(s, base, &view, &c);
        clog_cursor_free(&c);
        if (r < 0)
            return recovery_unreadable(s, base, r, err);
        *found = r > 0;
    }
    return 0;
}

/* What lies behind the first bad record. */
struct log_remains {
    int64_t data_end;   /* only zeros follow this log offset */
    int64_t first_time; /* store time of the first whole record; -1: there is none */
    int64_t intact;     /* number of intact records of this log */
    struct cut_end cut; /* up to the last of them */
};

/* Returns the offset behind the last byte from `end` on that is not zero, or cannot be read. Holes are not read. */
static int64_t find_data_end(struct store *s, int64_t end)
{
    int64_t size = clog_segment_size(s->log);
    for (int64_t base = clog_max(s->log) - size; base + size > end; base -= size) {
        struct log_segment *seg = clog_pin(s->log, base, true, NULL);
        if (seg == NULL)
            return base + size;
        int64_t from = end > base ? end - base : 0;
        int64_t used = fs_nonzero_end(s->fs, seg->fd, from, size);
        seg_release(seg);
        if (used != from)
            return base + (used < 0 ? size : used);
    }
    return end;
}

static void count_record(const struct recovery *r, const struct msg_view *v, struct log_remains *m)
{
    /* Java does not clear what it cuts off. Such records are older than the one before the end. */
    bool cleared = r->s->ckpt.have_marks || r->s->sync_mark.offset > 0;
    if (m->first_time < 0)
        m->first_time = v->m.store_time;
    /* An intact body is evidence enough that the log went on. */
    if (!msg_body_crc_ok(v) || (!cleared && v->m.store_time < r->last_time))
        return;
    m->intact++;
    m->cut.to = v->m.physical_offset + v->size;
    m->cut.last_offset = v->m.physical_offset;
    m->cut.last_time = v->m.store_time;
    m->cut.last_crc = v->body_crc;
}

static int read_remains(struct recovery *r, int64_t end, struct log_remains *m, struct err *err)
{
    struct store *s = r->s;
    struct clog_files *files;
    struct clog_cursor c;
    int error = 0;
    bool used;
    m->data_end = find_data_end(s, end);
    if (m->data_end == end)
        return 0;
    if (clog_files_open(&files, s->fs, clog_dirs_text(s->log), err))
        return -1;
    clog_cursor_of_files(&c, files, end + 1);
    c.tolerant = true;
    c.data_end = m->data_end;
    for (enum clog_step step = CLOG_BAD; step == CLOG_BAD && clog_cursor_resync(&c, &used); c.pos++) {
        struct msg_view v;
        int64_t at;
        while ((step = clog_cursor_next(&c, INT64_MAX, &v, &at, &error)) == CLOG_RECORD)
            count_record(r, &v, m);
        if (step == CLOG_FAILED)
            c.error = error;
    }
    clog_cursor_free(&c);
    clog_files_close(files);
    return c.error ? recovery_unreadable(s, end, c.error, err) : 0;
}

/* After a crash without marks, returns true unless the later records can be the remains of unsynced writes. Without a
 * checkpoint nothing shows that. Java's checkpoint has the store time up to which the log is durable; a record that is
 * older than the one before the end is left over from an earlier log. */
static bool was_durable_by_time(const struct recovery *r, int64_t time)
{
    const struct checkpoint *c = &r->s->ckpt;
    if (time < 0)
        return false;
    return c->lost || (time >= r->last_time && time < checkpoint_min_time(c));
}

static int fail_damaged(const struct recovery *r, int64_t end, struct err *err)
{
    struct store *s = r->s;
    char path[FS_PATH_SIZE];
    clog_file_path(s->log, end, path, sizeof path);
    if (r->misfit == end) /* a record can lack the CRC that covers its queue offset, so either file can be wrong */
        return err_set(err, EILSEQ,
                       "consume queue %s or the commit log is damaged: the message at position %" PRId64
                       " of %s does not continue that queue; run 'crocket store check' on the directory. If it finds "
                       "problems only in consume queues, 'crocket store repair --rebuild' mends them",
                       r->misfit_queue, end % clog_segment_size(s->log), path);
    return err_set(
        err, EILSEQ,
        "the commit log is damaged: %s has no valid message at position %" PRId64
        ", but later messages were stored; run 'crocket store check' on the directory, then restore the file "
        "from a copy or a replica. Only if none has it, keep all intact messages with 'crocket store repair --skip'",
        path, end % clog_segment_size(s->log));
}

/* Returns whether another replica has each acknowledged message, so that this one can replicate it again. */
static bool is_replicated(const struct store *s)
{
    const struct store_conf *c = &s->conf;
    return s->opens_as_slave && c->allAckInSyncStateSet && c->minInSyncReplicas > 1 && !s->is_copy;
}

/* Keeps what is cut off in the trash, and remembers it for the discard journal. A power failure can leave intact
 * records behind one that was never synced, but it can also lose the sync mark: they may have been acknowledged. */
static int keep_cut_end(const struct recovery *r, struct log_remains *m, struct err *err)
{
    struct store *s = r->s;
    struct trash t = trash_of(&s->conf, s->fs);
    struct cut_end *cut = &m->cut;
    int64_t synced = s->sync_mark.offset;
    if (synced > cut->to) {
        cut->to = synced;
        cut->last_offset = -1;
    }
    bool loses = cut->to > cut->from;
    /* A process that was only killed leaves no more than a part of its last append. */
    bool may_have_holes = s->lost_power || !s->ckpt.have_marks;
    int kept = 0;
    if (m->data_end > cut->from && (loses || may_have_holes))
        kept = store_keep_log_end(s->log, &t, cut->from, err);
    if (kept < 0 && m->intact > 0)
        return -1;
    if (kept < 0)
        LOG(LOG_WARN, "store", "%s", err->text);
    s->lost_synced = synced > cut->from;
    if (s->lost_synced && m->intact > 0 && kept == 0) /* the other replicas may be lost, too */
        return fail_damaged(r, cut->from, err);
    if (!loses)
        return 0;
    LOG(LOG_WARN, "store",
        "the commit log is cut at offset %" PRId64
        ", where a message is damaged or was not written completely; %" PRId64 " intact messages follow it",
        cut->from, m->intact);
    cut->in_trash = kept > 0 && m->intact > 0;
    /* A running broker can overtake its backup. What follows such a hole was stored after the backup had begun. */
    return s->is_copy ? 0 : cut_end_add(s, *cut, err);
}

static int check_after_crash(struct recovery *r, int64_t end, struct err *err)
{
    struct store *s = r->s;
    struct log_remains m = {.first_time = -1, .cut = {.from = end, .to = end, .last_offset = -1}};
    if (read_remains(r, end, &m, err))
        return -1;
    /* A replica would fetch the same record again, and its queue would refuse it again. */
    if (end < s->sync_mark.offset && r->misfit == end && r->misfit_is_proven)
        return fail_damaged(r, end, err);
    /* Without intact records behind the damage, refusing to start would save nothing. */
    if (end < s->sync_mark.offset && m.intact > 0 && !is_replicated(s))
        return fail_damaged(r, end, err);
    if (!s->ckpt.have_marks && was_durable_by_time(r, m.first_time))
        return fail_damaged(r, end, err);
    return keep_cut_end(r, &m, err);
}

int recovery_check_end(struct recovery *r, int64_t end, struct err *err)
{
    struct store *s = r->s;
    bool later_file = false;
    if (s->ckpt.have_marks && end < s->ckpt.log_mark)
        return fail_damaged(r, end, err);
    if (s->after_crash)
        return check_after_crash(r, end, err);
    if (s->ckpt.have_marks)
        return 0;
    if (find_later_file(s, end, &later_file, err))
        return -1;
    return later_file || end < queues_dispatched(s) ? fail_damaged(r, end, err) : 0;
}
