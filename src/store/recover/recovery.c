/*
 * Recovery, step by step:
 *  1. recovery_start.c decides where to begin. After a crash, queue entries behind that point are cut off, so nothing
 *     unsynced is trusted.
 *  2. The log is read record by record. Each valid record gets its missing queue entries.
 *  3. The log ends where no valid record follows, or only one left over from an older, longer log.
 *  4. If the log was known to be durable beyond that point, it is damaged: the store does not start, and reports the
 *     file and position.
 *  5. Otherwise the rest of the file is zeroed, later files are removed, and all entries become visible. Intact
 *     records that are cut off go to the trash, and are reported (cut_end.h).
 */
#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/log.h"
#include "os/clock.h"
#include "store/deletion_int.h"
#include "store/recover/recovery_int.h"

enum { PROGRESS_MS = 3000 };

/* Returns whether queue offsets may be missing before the queue's next entry. A commit log file can be deleted before
 * the queue entries of its records are synced; if all known messages of a queue were in deleted files, a gap is
 * correct. */
static bool may_have_gap(const struct recovery *r, const struct cq *q)
{
    int64_t min = clog_min(r->s->log);
    return r->s->ckpt.queues_mark < min && cq_last_end(q) <= min;
}

/* Returns whether the record's queue offset shows that it is left over from an older, longer log. */
static bool is_stale(const struct recovery *r, const struct cq *q, const struct store_entry *e)
{
    const struct checkpoint *c = &r->s->ckpt;
    int64_t next = cq_next(q);
    return c->have_marks && e->physical_offset >= c->log_mark && next > 0 && e->queue_offset != next &&
           !(e->queue_offset > next && may_have_gap(r, q));
}

/* Returns whether the queue lacks entries before this queue offset, because a damaged entry made the start cut off too
 * much. Sets r->again to the log offset from which their messages have to be read again. */
static bool lacks_entries(struct recovery *r, const struct cq *q, int64_t queue_offset)
{
    int64_t from = cq_last_end(q) > clog_min(r->s->log) ? cq_last_end(q) : clog_min(r->s->log);
    if (queue_offset <= cq_next(q) || !cq_has_files(q) || from >= r->start)
        return false;
    LOG(LOG_WARN, "store",
        "consume queue %.*s/%d lacks entries before %" PRId64 "; reading the commit log again from offset %" PRId64,
        STR_ARG(cq_topic(q)), cq_id(q), queue_offset, from);
    r->again = from;
    return true;
}

static bool is_unsynced(const struct recovery *r, int64_t offset)
{
    const struct checkpoint *c = &r->s->ckpt;
    return c->have_marks ? offset >= c->log_mark : r->s->after_crash;
}

/* Returns whether an unsynced record has lost part of its properties, which no CRC covers. A batch then lacks its
 * number of messages, or a list of offsets in light message queues ends in zeros, and some of these queues would lack
 * the message. */
static bool is_torn(const struct recovery *r, const struct cq *q, const struct msg_view *v, int64_t offset)
{
    struct msg_multi multi;
    int64_t base;
    int32_t messages;
    if (!is_unsynced(r, offset))
        return false;
    if (cq_is_batch(q))
        return (v->m.sys_flag & MSG_FLAG_INNER_BATCH) && !msg_inner_batch(v->m.properties, &base, &messages);
    return store_dispatches(r->s) && msg_multi_begin(&multi, v->m.topic, v->m.properties) &&
           memchr(multi.offsets.ptr, '\0', multi.offsets.len) != NULL;
}

/* Returns whether the record ends in zeros: the process died while writing it, so its sender got no answer. */
static bool ends_in_zeros(const struct msg_view *v)
{
    struct str p = v->m.properties;
    return p.len > 0 && p.ptr[p.len - 1] == '\0';
}

/* Returns whether the topic was deleted and created again: the queue has entries, but its offsets begin at 0 again. A
 * record left over from an older, longer log does not count; it is older than the record before it. */
static bool begins_again(const struct recovery *r, const struct cq *q, const struct store_entry *e, int64_t store_time)
{
    const struct checkpoint *c = &r->s->ckpt;
    bool may_be_left_over = c->have_marks && e->physical_offset >= c->log_mark;
    return e->queue_offset == 0 && cq_next(q) > 0 && (!may_be_left_over || store_time >= r->last_time);
}

static void empty_queue(struct recovery *r, struct cq *q)
{
    /* Release the append lock: cq_begin_again takes another lock first, and then the append lock itself. */
    if (r->in_pieces)
        pthread_mutex_unlock(&r->s->append.lock);
    cq_begin_again(q);
    if (r->in_pieces)
        pthread_mutex_lock(&r->s->append.lock);
}

/* Returns the queue for a record behind the last deletion of its topic, or NULL if out of memory. A queue that is left
 * from before the deletion is replaced; the new one may be of another type. */
static struct cq *queue_behind(struct recovery *r, struct str topic, int32_t id, int64_t deleted_at)
{
    struct cq *q = store_borrow_queue(r->s, topic, id);
    if (q == NULL || deleted_at < 0 || cq_last_end(q) > deleted_at || deleted_at < clog_min(r->s->log))
        return q;
    if (r->in_pieces)
        pthread_mutex_unlock(&r->s->append.lock);
    cq_delete_before(q, deleted_at);
    if (r->in_pieces)
        pthread_mutex_lock(&r->s->append.lock);
    return store_borrow_queue(r->s, topic, id);
}

/* Remembers a queue with new entries, which become visible at the end of this recovery_go_on. */
static bool note_touched(struct recovery *r, struct cq *q)
{
    if (!ARRAY_ROOM(r->touched, &r->cap_touched, r->n_touched + 1))
        return false;
    r->touched[r->n_touched++] = (struct touched){.q = q};
    return true;
}

/* Returns whether the record's queue offset, which no CRC covers, is so high that the log has no room for the messages
 * before it. Trusting it would hide the queue's other messages. */
static bool has_wrong_offset(const struct recovery *r, const struct cq *q, const struct store_entry *e)
{
    int64_t last = cq_last_end(q);
    if (e->queue_offset <= cq_next(q) || cq_is_batch(q) || cq_end(q) == cq_first(q) || last <= clog_min(r->s->log) ||
        e->queue_offset - cq_next(q) <= (e->physical_offset - last) / MSG_FIXED_V4)
        return false;
    LOG_LIMITED(LOG_ERROR, "store",
                "the message at log offset %" PRId64 " is damaged: its queue offset is %" PRId64
                ", but consume queue %.*s/%d ends at %" PRId64,
                e->physical_offset, e->queue_offset, STR_ARG(cq_topic(q)), cq_id(q), cq_next(q));
    return true;
}

/* Adds one queue entry. Returns 0; 1: the record is damaged, or left over from an older log; -1: out of memory. */
static int add_entry(struct recovery *r, struct cq *q, const struct store_entry *e, int64_t store_time)
{
    if (e->physical_offset + e->size <= cq_last_end(q))
        return 0; /* the queue already has the entry */
    if (begins_again(r, q, e, store_time))
        empty_queue(r, q);
    if (e->queue_offset > QUEUE_OFFSET_MAX)
        return 1;
    bool continues = e->queue_offset == cq_next(q) || store_follows_batch(r->s, q, e->queue_offset);
    if (!continues && (lacks_entries(r, q, e->queue_offset) || is_stale(r, q, e))) {
        snprintf(r->misfit_queue, sizeof r->misfit_queue, "%.*s/%d", STR_ARG(cq_topic(q)), cq_id(q));
        r->misfit = e->physical_offset;
        return 1;
    }
    if (!continues && has_wrong_offset(r, q, e))
        return 0; /* the next record leaves a blank entry in its place, which readers see as damage */
    /* Messages behind the durable part of the log become visible only after its end is found. */
    bool show = r->in_pieces && e->physical_offset + e->size <= r->safe;
    if (show && cq_behind(q) == cq_end(q) && !note_touched(r, q))
        return -1;
    return cq_enter(q, e) ? 0 : -1;
}

/* Adds the queue entries of one record. Returns 0; 1: the record is damaged, although its body may match the CRC, or
 * left over from an older log; -1: out of memory. */
static int dispatch(struct recovery *r, const struct msg_view *v, int64_t offset)
{
    struct store *s = r->s;
    struct store_multi multi;
    struct store_entry e;
    if (!store_is_queued(v->m.sys_flag) || offset + (int64_t)v->size <= r->dispatched)
        return 0;
    if (!store_topic_ok(v->m.topic) || v->m.queue_offset < 0 || v->m.queue_offset > QUEUE_OFFSET_MAX)
        return 1;
    int64_t deleted_at = store_deleted_at(s, v->m.topic);
    struct cq *q = NULL;
    int result = 0;
    if (offset >= deleted_at) {
        if ((q = queue_behind(r, v->m.topic, v->m.queue_id, deleted_at)) == NULL)
            return -1;
        result = store_place(s, q, v, &e) && !is_torn(r, q, v, offset) ? add_entry(r, q, &e, v->m.store_time) : 1;
    }
    if (result == 0 && store_multi_begin(s, q, v, &multi))
        for (struct str name; result == 0 && msg_multi_queue(&multi.m, &name, &multi.e.queue_offset);) {
            if (offset < (deleted_at = store_deleted_at(s, name)))
                continue;
            q = queue_behind(r, name, MSG_LMQ_QUEUE_ID, deleted_at);
            result = q ? add_entry(r, q, &multi.e, v->m.store_time) : -1;
        }
    return result == 0 && is_deletion_record(v) && !deletions_recover(s, v) ? -1 : result;
}

/* Writes queue entries to the files, which limits the memory they need, and reports progress. */
static int housekeeping(struct recovery *r, struct err *err)
{
    int64_t pos = r->cursor.pos, now = clock_mono_ms(), to;
    if (now >= r->progress_at) {
        LOG(LOG_INFO, "store", "recovering: read %" PRId64 " of %" PRId64 " MiB of commit log, %" PRId64 " messages",
            (pos - r->start) >> 20, (r->limit - r->start) >> 20, r->records);
        r->progress_at = now + PROGRESS_MS;
    }
    r->persist_at = pos + RECOVERY_PERSIST_EVERY;
    return queues_persist(r->s, false, pos, &to, err) == PERSIST_OK ? 0 : -1;
}

/* Reads records and adds their queue entries. Returns 0 at the end of the log, 1 at offset `until`. */
static int scan(struct recovery *r, int64_t until, struct err *err)
{
    struct store *s = r->s;
    for (;;) {
        struct msg_view v;
        int64_t offset;
        int error;
        if (r->cursor.pos >= until)
            return 1;
        enum clog_step step = clog_cursor_next(&r->cursor, r->limit, &v, &offset, &error);
        if (step == CLOG_FAILED)
            return recovery_unreadable(s, r->cursor.pos, error, err);
        if (step != CLOG_RECORD) {
            if (r->torn >= 0)
                r->cursor.pos = r->torn;
            return 0;
        }
        int d = s->conf.checkCRCOnRecover && !store_record_ok(s, &v) ? 1 : dispatch(r, &v, offset);
        if (d < 0)
            return err_set(err, ENOMEM, "no memory for the consume queues of %s", clog_dirs_text(s->log));
        if (d > 0) {
            r->misfit_is_proven = r->misfit == offset && msg_record_crc(&v) == MSG_RECORD_CRC_OK;
            r->cursor.pos = offset;
            return 0;
        }
        r->torn = is_unsynced(r, offset) && ends_in_zeros(&v) ? offset : -1;
        r->records++;
        r->last_time = v.m.store_time;
        if (!r->in_pieces && r->cursor.pos >= r->persist_at && housekeeping(r, err))
            return -1;
    }
}

static void wake_readers(const struct recovery *r, struct cq *q, uint64_t loops)
{
    if (loops && r->s->events.arrived)
        r->s->events.arrived(r->s->events.arg, q, loops);
}

static void publish_all(void *arg, struct cq *q)
{
    const struct recovery *r = arg;
    assert(cq_last_end(q) <= clog_max(r->s->log));
    wake_readers(r, q, cq_publish(q, cq_end(q)));
}

static void publish_touched(struct recovery *r)
{
    pthread_mutex_lock(&r->s->append.lock);
    for (size_t i = 0; i < r->n_touched; i++)
        r->touched[i].loops = cq_publish(r->touched[i].q, cq_end(r->touched[i].q));
    pthread_mutex_unlock(&r->s->append.lock);
    for (size_t i = 0; i < r->n_touched; i++)
        wake_readers(r, r->touched[i].q, r->touched[i].loops);
    r->n_touched = 0;
}

/* Lowers the checkpoint's offsets for queues and index to the new end of the log. Otherwise queue and index entries of
 * the next records would count as written. */
static void lower_marks(struct store *s, int64_t end)
{
    pthread_mutex_lock(&s->ckpt_lock);
    if (s->ckpt.queues_mark > end)
        s->ckpt.queues_mark = end;
    if (s->ckpt.index_mark > end)
        s->ckpt.index_mark = end;
    pthread_mutex_unlock(&s->ckpt_lock);
}

/* Removes a sync mark behind the new end of the log: it would declare the next records durable. */
static int drop_sync_mark(struct store *s, int64_t end, struct err *err)
{
    if (s->sync_mark.offset <= end)
        return 0;
    s->sync_mark.offset = 0;
    int r = sync_mark_remove(s->fs, s->abort_path);
    return r ? err_sys(err, -r, "cannot write the abort file %s", s->abort_path) : 0;
}

static int cut_log(struct recovery *r, int64_t end, struct err *err)
{
    struct store *s = r->s;
    int64_t durable = s->ckpt.have_marks ? s->ckpt.log_mark : s->after_crash ? r->start : end;
    /* After a clean stop at this offset, the rest of the file is unused. */
    bool rest_is_zero = !s->after_crash && s->ckpt.have_marks && s->ckpt.log_mark == end;
    if (drop_sync_mark(s, end, err) || queues_truncate(s, end, err) ||
        clog_set_end(s->log, end, durable, rest_is_zero, err))
        return -1;
    lower_marks(s, end);
    s->ckpt.lost = false;
    if (s->after_crash && !s->ckpt.have_marks)
        s->begun_by_file = r->start;
    if (s->hide_unflushed || s->begun_by_file >= 0) {
        /* Sync now: consumers must not see a message that another crash could remove, and the checkpoint may only
         * declare durable what is durable. */
        int e = clog_sync(s->log, end);
        if (e)
            return err_sys(err, -e, "cannot sync the commit log in %s", clog_dirs_text(s->log));
    }
    queues_truncate_front(s, clog_min(s->log));
    assert(clog_max(s->log) == end);
    assert(!s->hide_unflushed || clog_flushed(s->log) >= end); /* all that is recovered becomes visible now */
    store_each_queue(s, publish_all, r);
    pthread_mutex_lock(&s->append.lock); /* after a rebuild other threads run */
    s->append.last_time = r->last_time > s->ckpt.log_time ? r->last_time : s->ckpt.log_time;
    pthread_mutex_unlock(&s->append.lock);
    return 0;
}

/* ---- reading the log ---- */

/* Reads the log like scan. If a queue turns out to lack earlier entries, begins again further back. */
static int scan_all(struct recovery *r, int64_t until, struct err *err)
{
    int result;
    while ((result = scan(r, until, err)) == 0 && r->again >= 0) {
        recovery_begin_at(r, r->again);
        r->dispatched = -1; /* some records below `dispatched` do lack queue entries */
        r->last_time = 0;
        if (recovery_take_marks_back(r, err))
            return -1;
    }
    return result;
}

enum recovery_step recovery_go_on(struct recovery *r, int64_t bytes, struct err *err)
{
    struct store *s = r->s;
    int64_t pos = r->cursor.pos, until = pos + bytes;
    if (pos < r->safe && until > r->safe)
        until = r->safe;
    store_want(s, until, bytes);
    pthread_mutex_lock(&s->append.lock);
    int result = scan_all(r, until, err);
    pthread_mutex_unlock(&s->append.lock);
    publish_touched(r);
    return result < 0 ? RECOVERY_FAILED : result == 0 ? RECOVERY_AT_END : RECOVERY_MORE;
}

int recovery_finish(struct recovery *r, struct err *err)
{
    struct store *s = r->s;
    int64_t end = r->cursor.pos;
    assert(end >= r->start && end <= r->limit);
    if (recovery_check_end(r, end, err) || cut_log(r, end, err))
        return -1;
    LOG(LOG_INFO, "store",
        "recovered after %s: read %" PRId64 " messages, commit log offsets %" PRId64 " to %" PRId64 ", in %" PRId64
        " ms",
        s->after_crash ? "a crash" : "a clean stop", r->records, r->start, end, clock_mono_ms() - r->begun_ms);
    return 0;
}

int64_t recovery_start(const struct recovery *r)
{
    return r->start;
}

int64_t recovery_pos(const struct recovery *r)
{
    return r->cursor.pos;
}

int64_t recovery_safe(const struct recovery *r)
{
    return r->safe;
}

void recovery_free(struct recovery *r)
{
    if (r == NULL)
        return;
    clog_cursor_free(&r->cursor);
    free(r->touched);
    free(r);
}

/* Returns whether the queues can be rebuilt in the background. Messages may become visible before the end of the log is
 * found only if the checkpoint says up to where the log is durable. */
static bool can_wait(const struct recovery *r)
{
    const struct store *s = r->s;
    return s->events.rebuilt && r->safe - r->start >= s->conf.rebuildInBackgroundFrom;
}

int store_recover(struct store *s, struct err *err)
{
    struct recovery *r = calloc(1, sizeof *r);
    if (r == NULL)
        return err_sys(err, ENOMEM, "cannot recover the store");
    *r = (struct recovery){.s = s,
                           .limit = clog_max(s->log),
                           .safe = -1,
                           .dispatched = -1,
                           .again = -1,
                           .torn = -1,
                           .misfit = -1,
                           .begun_ms = clock_mono_ms()};
    r->progress_at = r->begun_ms + PROGRESS_MS;
    int result = 0;
    if (clog_segments(s->log) == 0) {
        result = cut_log(r, 0, err);
    } else {
        result = recovery_prepare(r, err);
        if (result == 0 && can_wait(r)) {
            r->in_pieces = true;
            result = rebuild_new(s, r, err);
            if (result == 0)
                return 0; /* from here on the rebuild owns r */
        } else if (result == 0) {
            result = scan_all(r, INT64_MAX, err) < 0 ? -1 : recovery_finish(r, err);
        }
    }
    recovery_free(r);
    return result;
}
