/*
 * Decides where recovery begins. If the checkpoint has Crocket's offsets, it begins where log and queues are known to
 * be durable, so it takes as long as reading the unsynced part. Without them (a Java broker wrote last) Java's rules
 * choose a file. Lost or damaged queues move the start further back.
 */
#include <errno.h>
#include <inttypes.h>

#include "base/log.h"
#include "base/minmax.h"
#include "store/deletion_int.h"
#include "store/queue_ends.h"
#include "store/recover/recovery_int.h"

enum {
    READ_PIECE = 4 << 20, /* bytes per read if at least READ_MUCH bytes of log have to be read */
    READ_MUCH = 64 << 20, /* if at least this many bytes of log have to be read, they are read in units of READ_PIECE */
    HEAD_SIZE = 8,        /* bytes of a record's size and magic */
    SECTOR = 512,
};

int recovery_first_record(struct store *s, int64_t base, struct msg_view *view, struct clog_cursor *c)
{
    int64_t offset;
    int error;
    clog_cursor_init(c, s->log, base);
    enum clog_step step = clog_cursor_next(c, INT64_MAX, view, &offset, &error);
    return step == CLOG_FAILED ? error : step == CLOG_RECORD && offset == base && msg_body_crc_ok(view);
}

/* Returns where Java would begin: at the last file whose first message is old enough to be durable (after a crash) or
 * has a queue entry (after a clean stop). */
static int64_t start_by_file(struct store *s)
{
    int64_t size = clog_segment_size(s->log), min = clog_min(s->log);
    int64_t safe_time = checkpoint_min_time(&s->ckpt), dispatched = queues_dispatched(s);
    for (int64_t base = clog_max(s->log) - size; base > min; base -= size) {
        struct msg_view view;
        struct clog_cursor c;
        bool ok = recovery_first_record(s, base, &view, &c) > 0 && view.m.store_time != 0;
        clog_cursor_free(&c);
        if (ok && (s->after_crash ? view.m.store_time <= safe_time : view.m.physical_offset <= dispatched))
            return base;
    }
    return min;
}

/* Returns whether the head of a record extends over two disk sectors, of which a crash has left only one. */
static bool is_half_magic(const uint8_t *head, int64_t at, uint32_t magic)
{
    int64_t first = SECTOR - at % SECTOR;
    if (first >= HEAD_SIZE)
        return false;
    for (int i = MSG_POS_MAGIC; i < MSG_POS_MAGIC + 4; i++)
        if (head[i] != 0 && head[i] != (uint8_t)(magic >> (24 - 8 * (i - MSG_POS_MAGIC))))
            return false;
    return true;
}

/* Returns 1 if a log offset from the checkpoint is plausible: a record or unused space must begin there. 0: the log
 * files were changed since; negative: they cannot be read. The record may be torn, as it is the first one that was not
 * synced. */
static int mark_fits(struct store *s, int64_t mark)
{
    static const uint32_t magics[] = {MSG_MAGIC_V1, MSG_MAGIC_V2, MSG_MAGIC_BLANK};
    uint8_t head[HEAD_SIZE];
    if (mark < clog_min(s->log) || mark > clog_max(s->log))
        return false;
    ssize_t got = clog_read(s->log, mark, head, sizeof head);
    if (got < 0)
        return (int)got;
    if (got < (ssize_t)sizeof head)
        return mark == clog_max(s->log);
    if (get_be64(head) == 0)
        return true;
    for (size_t i = 0; i < sizeof magics / sizeof magics[0]; i++)
        if (get_be32(head + MSG_POS_MAGIC) == magics[i] || is_half_magic(head, mark, magics[i]))
            return true;
    return false;
}

static int choose_start(struct recovery *r, struct err *err)
{
    struct store *s = r->s;
    struct checkpoint *c = &s->ckpt;
    if (c->have_marks && c->log_mark > clog_max(s->log))
        return err_set(err, EILSEQ,
                       "commit log files are missing in %s: the log ends at offset %" PRId64
                       " but was durable up to %" PRId64 "; bring the files back, or delete %s to accept the loss",
                       clog_dirs_text(s->log), clog_max(s->log), c->log_mark, s->checkpoint_path);
    if (c->have_marks) {
        /* Queue entries of messages that were not durable are about to be cut off: no log file may be deleted before they
         * are written again. */
        if (s->after_crash && c->queues_mark > c->log_mark)
            c->queues_mark = c->log_mark;
        r->start = c->log_mark < c->queues_mark ? c->log_mark : c->queues_mark;
        r->safe = c->log_mark;
        if (r->start < clog_min(s->log))
            r->start = clog_min(s->log);
        int fits = mark_fits(s, r->start);
        if (fits)
            return fits < 0 ? recovery_unreadable(s, r->start, fits, err) : 0;
        LOG(LOG_WARN, "store", "the checkpoint does not match the commit log; recovering by file times instead");
        s->ckpt.have_marks = false;
        r->safe = -1;
    }
    r->start = start_by_file(s);
    /* Also remove the invalid offsets from the checkpoint file. A later start must not trust them: queue entries that
     * they declare durable are about to be removed and rebuilt. */
    return s->after_crash && !c->lost ? checkpoint_write(c, s->fs, s->checkpoint_path, err) : 0;
}

/* Checks the first and the last entry of a batch queue, which determine its lowest and highest queue offset. */
static void check_batch_ends(void *arg, struct cq *q)
{
    const struct recovery *r = arg;
    if (cq_is_batch(q))
        store_verify_ends(r->s, q, r->s->after_crash ? r->start : r->limit);
}

/* If queues were lost, makes recovery begin at the start of the log. */
static void include_lost(struct recovery *r)
{
    struct store *s = r->s;
    if (!queues_are_lost(s))
        return;
    r->dispatched = -1;
    if (r->start <= clog_min(s->log) && s->ckpt.have_marks)
        return; /* the whole log is read anyway, and the offsets in the checkpoint need not be lowered */
    LOG(LOG_WARN, "store", "consume queues are missing; rebuilding them from the whole commit log");
    r->start = clog_min(s->log);
    r->anew = true;
}

/* A queue that was used again after a deletion may have a file without entries, which would make it begin at 0. */
static void clear_if_empty(void *arg, struct cq *q)
{
    if (cq_next(q) == 0 && cq_last_end(q) == 0)
        cq_begin_again(q);
}

/* If a deletion was cut off the log, makes recovery begin at the start of the log. */
static void include_undeleted(struct recovery *r)
{
    if (!r->s->deletions->cut_off)
        return;
    store_each_queue(r->s, clear_if_empty, NULL);
    r->dispatched = -1;
    r->start = clog_min(r->s->log);
    r->anew = true;
}

/* If queues are damaged, or too short from the log offset `shorter_from` on, makes recovery begin behind the record of their
 * last good entry. */
static void include_damaged(struct recovery *r, int64_t shorter_from)
{
    struct store *s = r->s;
    int64_t from = min_i64(queues_rebuild_from(s), shorter_from), min = clog_min(s->log);
    if (from == INT64_MAX)
        return;
    r->dispatched = -1;
    if (from < min)
        from = min;
    if (from >= r->start)
        return;
    r->start = mark_fits(s, from) > 0 ? from : from - (from - min) % clog_segment_size(s->log);
    r->anew = true;
}

/* Lowers queues_mark in the checkpoint file, since the queues now lack entries that it declares durable. If this start
 * is interrupted, the next one begins at the lowered offset. Java's time for the queues is reset, too. */
int recovery_take_marks_back(struct recovery *r, struct err *err)
{
    struct store *s = r->s;
    if (!s->after_crash && store_mark_running(s, err))
        return -1;
    s->ckpt.queues_time = 0;
    if (s->ckpt.have_marks && s->ckpt.queues_mark > r->start)
        s->ckpt.queues_mark = r->start;
    /* A lost checkpoint promises nothing, and the next start has to know that it is lost. */
    return s->ckpt.lost ? 0 : checkpoint_write(&s->ckpt, s->fs, s->checkpoint_path, err);
}

void recovery_begin_at(struct recovery *r, int64_t start)
{
    r->start = start;
    r->again = -1;
    r->persist_at = start + RECOVERY_PERSIST_EVERY;
    clog_cursor_free(&r->cursor);
    clog_cursor_init(&r->cursor, r->s->log, start);
    if (r->safe - start >= READ_MUCH)
        r->cursor.piece = READ_PIECE;
}

int recovery_prepare(struct recovery *r, struct err *err)
{
    struct store *s = r->s;
    int64_t shorter_from;
    if (choose_start(r, err) || queue_ends_compare(s, r->start, &shorter_from, err))
        return -1;
    if (!s->after_crash)
        r->dispatched = queues_dispatched(s);
    else if (queues_truncate(s, r->start, err))
        return -1;
    store_each_queue(s, check_batch_ends, r);
    include_lost(r);
    include_undeleted(r);
    include_damaged(r, shorter_from);
    if (r->anew && recovery_take_marks_back(r, err))
        return -1;
    recovery_begin_at(r, r->start);
    return 0;
}
