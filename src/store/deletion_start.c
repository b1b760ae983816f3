/*
 * Deletions at a start. The table and the log can differ in both ways:
 *
 *  - The log has records that the table lacks: the process was killed, the file is lost, or the records were stored by
 *    a broker that does not know them. They are applied now. That is safe at any time: queues with newer messages are
 *    left alone, and the log has all that a compaction log of the new incarnation had.
 *  - The table has deletions that the log lacks: a former master has cut them off. They never took effect in the replica
 *    group, so the queues are rebuilt from the log.
 */
#include "store/deletion_int.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

#include "base/log.h"
#include "store/log/cursor.h"

enum { FILE_MAX = 1 << 30, PIECE = 16384 };

/* Reads records of deletions. */
struct reader {
    struct store *s;
    struct clog_cursor cursor;
    int error; /* negative errno value of a read that has failed */
};

static void reader_init(struct reader *r, struct store *s)
{
    *r = (struct reader){.s = s};
    clog_cursor_init(&r->cursor, s->log, 0);
    r->cursor.piece = PIECE;
}

static int reader_end(struct reader *r, struct err *err)
{
    clog_cursor_free(&r->cursor);
    return r->error ? err_sys(err, -r->error, "cannot read the deletions of topics from the commit log in %s",
                              clog_dirs_text(r->s->log))
                    : 0;
}

/* Returns whether the log has a record of a deletion at this offset. */
static bool read_record(struct reader *r, int64_t at, struct msg_view *v)
{
    int64_t offset;
    int error = 0;
    if (r->error || at < clog_min(r->s->log) || at >= clog_max(r->s->log))
        return false;
    r->cursor.pos = at;
    enum clog_step step = clog_cursor_next(&r->cursor, clog_max(r->s->log), v, &offset, &error);
    if (step == CLOG_FAILED)
        r->error = error ? error : -EIO;
    return step == CLOG_RECORD && offset == at && is_deletion_record(v);
}

/* ---- before recovery ---- */

/* Returns whether the record that was at this offset is gone, although the log has not expired that far. time: its
 * store time; -1: unknown. */
static bool is_cut_off(struct reader *r, int64_t offset, int64_t time)
{
    struct msg_view v;
    if (offset < clog_min(r->s->log) || offset < 0)
        return false;
    if (read_record(r, offset, &v))
        return time >= 0 && v.m.store_time != time;
    /* If the durable part of the log and its queue still reach beyond the record, it is only damaged. */
    const struct checkpoint *c = &r->s->ckpt;
    const struct cq *q = store_queue(r->s, STR_LIT(STORE_DELETIONS_TOPIC), 0, false);
    return !(c->have_marks && offset < c->log_mark && q && cq_last_end(q) > offset);
}

static bool drop_cut_off(void *arg, struct str name, struct deletion_entry *e)
{
    struct reader *r = arg;
    if (is_cut_off(r, e->revoked_at, -1))
        e->revoked_at = -1;
    if (!e->logged || !is_cut_off(r, e->offset, e->time) || r->error)
        return false;
    LOG(LOG_WARN, "store", "the deletion of %.*s at offset %" PRId64 " is no longer in the commit log, and is undone",
        STR_ARG(name), e->offset);
    r->s->deletions->cut_off |= e->kind != DELETION_GROUP;
    return true;
}

static int load(struct store *s, struct err *err)
{
    char path[FS_PATH_SIZE], *data = NULL;
    size_t n = 0;
    int r = deletions_path(s, path);
    if (r == 0)
        r = fs_load(s->fs, path, FILE_MAX, &data, &n);
    if (r == 0)
        r = deletions_decode(s->deletions, str_make(data, n));
    free(data);
    if (r == -EILSEQ)
        LOG(LOG_WARN, "store", "%s is damaged; reading the deletions from the commit log", path);
    return r && r != -ENOENT && r != -EILSEQ ? err_sys(err, -r, "cannot read %s", path) : 0;
}

int deletions_open(struct store *s, struct err *err)
{
    struct deletions *t = s->deletions = deletions_new();
    struct reader r;
    if (t == NULL)
        return err_sys(err, ENOMEM, "cannot open the store");
    if (load(s, err))
        return -1;
    reader_init(&r, s);
    /* A log that has the last record has the earlier ones, too. */
    if (is_cut_off(&r, t->last, t->last_time)) {
        deletions_drop_if(t, drop_cut_off, &r);
        t->last = -1;
        t->dirty = true;
    }
    t->last_revocation = t->last; /* the file has no trace of a revocation whose deletion it lacks */
    return reader_end(&r, err);
}

/* ---- during and after recovery ---- */

bool deletions_recover(struct store *s, const struct msg_view *v)
{
    struct store_deletion d;
    struct str rest;
    bool ok = true;
    if (deletion_record_begin(v, &d, &rest))
        while (ok && deletion_record_next(&d, &rest))
            ok = deletions_note(s->deletions, &d, d.offset == v->m.physical_offset, false);
    return ok;
}

static bool read_entry(struct reader *r, struct cq *q, int64_t position, struct store_entry *e)
{
    if (r->error == 0 && cq_read(q, position, e, 1, true) != 1)
        r->error = -EIO;
    return r->error == 0;
}

/* Notes the records behind the last one that was applied. Their queue leads to them. */
static int read_missed(struct store *s, struct err *err)
{
    struct deletions *t = s->deletions;
    struct cq *q = store_queue(s, STR_LIT(STORE_DELETIONS_TOPIC), 0, false);
    struct store_entry e;
    struct reader r;
    if (q == NULL)
        return 0;
    reader_init(&r, s);
    int64_t from = cq_behind(q);
    while (from > cq_first(q) && read_entry(&r, q, from - 1, &e) &&
           (e.physical_offset > t->last || !cq_entry_valid(&e)))
        from--;
    for (; from < cq_behind(q) && read_entry(&r, q, from, &e); from++) {
        struct msg_view v;
        if (!read_record(&r, e.physical_offset, &v) || !store_record_ok(s, &v))
            continue;
        if (!deletions_recover(s, &v))
            r.error = -ENOMEM;
        t->last = e.physical_offset;
        t->last_time = v.m.store_time;
    }
    return reader_end(&r, err);
}

/* A deletion without a record counts up to the end of the log, which may have been cut. */
static bool fit_to_log(void *arg, struct str name, struct deletion_entry *e)
{
    struct store *s = arg;
    int64_t end = clog_max(s->log);
    if (e->offset >= end && e->logged) {
        s->deletions->cut_by_recovery |= e->kind != DELETION_GROUP;
        return true;
    }
    if (e->offset > end) {
        e->offset = end;
        s->deletions->dirty = true;
    }
    return false;
}

static void empty_if_deleted(void *arg, struct cq *q)
{
    struct store *s = arg;
    int64_t at = cq_next(q) > 0 ? store_deleted_at(s, cq_topic(q)) : -1;
    /* Of a queue whose messages have all expired it is not known on which side of an expired deletion they were. */
    if (at >= clog_min(s->log))
        cq_delete_before(q, at);
}

int deletions_recovered(struct store *s, struct err *err)
{
    struct deletions *t = s->deletions;
    if (read_missed(s, err))
        return -1;
    deletions_drop_if(t, fit_to_log, s);
    for (struct map_slot *slot = NULL; (slot = map_next(&t->topics, slot));) {
        struct deletion_entry *e = deletion_in_effect(slot->value);
        if (e && !e->applied)
            deletion_remove_copies(s, &(struct store_deletion){e->kind, slot->key, e->offset, e->time});
    }
    /* The removal of queue files is not synced, so this is repeated at each start. */
    if (t->newest >= clog_min(s->log))
        store_each_queue(s, empty_if_deleted, s);
    return 0;
}
