/*
 * The log is read file by file, the newest first, since only the newest records of a queue tell which of the older
 * ones belong to it. The entries found in one file are kept in memory, and then go to a temporary file.
 */
#include "store/refill.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/log.h"
#include "base/map.h"
#include "os/thread.h"
#include "store/compacted_refill.h"
#include "store/deletion_int.h"
#include "store/floor.h"
#include "store/log/cursor.h"
#include "store/queue/front.h"

enum { PIECE = 1 << 20, TRIES = 200, TRY_MS = 5, GAP_MAX = 1024 };

/* Consecutive records of one queue. */
struct record_span {
    int64_t from, to, log_at, log_end, first_time, last_time;
};

struct refill_queue {
    struct cq *q;
    int64_t above, below;   /* log offsets between which its records count: its deletion, and its oldest entry */
    int64_t wanted_to;      /* queue offset at which the next older span has to end; -1: anywhere */
    bool complete;          /* older records are of no use */
    struct record_span all; /* what it lacks so far; empty: nothing */
    struct cq_front front;
    size_t cap_runs;
    /* In the current log file: */
    struct record_span span;
    struct buf entries;
    bool broken; /* there are records in front of `span` that do not lead to it */
    /* A record that does not continue `span`, until the next one shows whether it belongs to the queue; size 0: none. */
    struct store_entry doubted;
    int64_t doubted_time;
    struct refill_queue *next_touched;
};

struct refill {
    struct store *s;
    const struct refill_order *order;
    struct map queues; /* address of a struct cq -> struct refill_queue */
    struct refill_queue *touched;
    char dir[FS_PATH_SIZE];
    int fd;
    int64_t written;
    uint64_t revocations; /* their number before the log was read */
    /* A revocation was applied since. It may hide a deletion that has emptied a queue of newer messages than were read. */
    bool outdated;
};

static void candidate_free(void *arg)
{
    struct refill_queue *c = arg;
    buf_free(&c->entries);
    free(c->front.runs);
    free(c);
}

/* ---- finding what is lacking ---- */

static int candidate_of(struct refill *r, struct cq *q, struct refill_queue **out)
{
    struct str key = str_make(&q, sizeof(struct cq *));
    struct refill_queue *c = *out = map_get(&r->queues, key);
    if (c)
        return 0;
    if ((c = *out = calloc(1, sizeof *c)) == NULL || !map_put(&r->queues, key, c, NULL)) {
        free(c);
        return -ENOMEM;
    }
    c->q = q;
    c->wanted_to = cq_next(q) > 0 ? cq_log_min(q) : -1;
    c->complete = c->wanted_to == 0;
    c->above = store_deleted_at(r->s, cq_topic(q));
    c->below = c->complete ? 0 : cq_oldest_physical(q);
    return c->below < 0 ? (int)c->below : 0;
}

/* Extends the span of the current file to a queue offset that is a little further, with blank entries, which readers
 * report as damaged. Every incarnation of a queue begins at 0, so such a gap is made of records whose topic or queue is
 * damaged, and the records in front of it still count. Returns false when out of memory. */
static bool fill_gap(const struct refill *r, struct refill_queue *c, int64_t to)
{
    if (cq_is_batch(c->q) || to - c->span.to > GAP_MAX)
        return true;
    for (; c->span.to < to; c->span.to++) {
        uint8_t *at = r->order->dry_run ? NULL : buf_extend(&c->entries, CQ_ENTRY_SIZE);
        if (at)
            cq_put_entry(at, CQ_ENTRY_SIZE, &(struct store_entry){.size = CQ_BLANK_SIZE});
    }
    return buf_ok(&c->entries);
}

static int add_entry(struct refill *r, struct refill_queue *c, const struct store_entry *e, int64_t time)
{
    bool first = c->span.to == 0;
    if (first) {
        c->next_touched = r->touched;
        r->touched = c;
    } else if (!fill_gap(r, c, e->queue_offset)) {
        return -ENOMEM;
    }
    if (first || e->queue_offset != c->span.to) {
        c->broken = !first;
        c->span = (struct record_span){.from = e->queue_offset, .log_at = e->physical_offset, .first_time = time};
        buf_clear(&c->entries);
    }
    c->span.to = e->queue_offset + e->messages;
    c->span.log_end = e->physical_offset + e->size;
    c->span.last_time = time;
    if (r->order->dry_run)
        return 0;
    uint8_t *at = buf_extend(&c->entries, (size_t)cq_entry_size(c->q));
    if (at)
        cq_put_entry(at, cq_entry_size(c->q), e);
    return at ? 0 : -ENOMEM;
}

/* Adds the doubted record if the queue goes on from it. Otherwise its queue or offset is damaged, which no checksum shows.
 * next: queue offset of the record behind it; -1: there is none in this file. */
static int settle_doubt(struct refill *r, struct refill_queue *c, int64_t next)
{
    const struct store_entry e = c->doubted;
    c->doubted.size = 0;
    bool ahead = e.queue_offset > c->span.to, is_zero = e.queue_offset == 0;
    bool belongs = next <= 0 ? ahead || is_zero
                   : ahead   ? next > e.queue_offset
                             : next == e.queue_offset + e.messages && (is_zero || next != c->span.to);
    return e.size && belongs ? add_entry(r, c, &e, c->doubted_time) : 0;
}

static int take_entry(struct refill *r, struct cq *q, const struct store_entry *e, int64_t time)
{
    struct refill_queue *c;
    int error = q ? candidate_of(r, q, &c) : -ENOMEM;
    if (error || c->complete || e->physical_offset < c->above || e->physical_offset >= c->below || !cq_entry_valid(e))
        return error;
    if ((error = settle_doubt(r, c, e->queue_offset)) != 0)
        return error;
    if (c->span.to == 0 || e->queue_offset == c->span.to)
        return add_entry(r, c, e, time);
    c->doubted = *e;
    c->doubted_time = time;
    return 0;
}

static int take_record(struct refill *r, const struct msg_view *v)
{
    const struct refill_order *o = r->order;
    struct store_multi multi;
    struct store_entry e;
    struct str parent, name;
    if (!(o->topic.len ? str_eq(v->m.topic, o->topic) : store_topic_ok(v->m.topic) && o->wanted(o->arg, v->m.topic)) ||
        !store_is_queued(v->m.sys_flag) || v->m.queue_offset > INT64_MAX / 64)
        return 0;
    struct cq *q = store_queue(r->s, v->m.topic, v->m.queue_id, true);
    if (q == NULL)
        return -ENOMEM;
    int error = store_place(r->s, q, v, &e) ? take_entry(r, q, &e, v->m.store_time) : 0;
    if (o->topic.len == 0 || !store_multi_begin(r->s, q, v, &multi))
        return error;
    while (error == 0 && msg_multi_queue(&multi.m, &name, &multi.e.queue_offset)) {
        struct str lite;
        if (msg_lite_parse(name, &parent, &lite) && str_eq(parent, o->topic) && store_topic_ok(name) &&
            store_deleted_at(r->s, name) < v->m.physical_offset)
            error = take_entry(r, store_queue(r->s, name, MSG_LMQ_QUEUE_ID, true), &multi.e, v->m.store_time);
    }
    return error;
}

/* Adds the span of the current file to what the queue lacks, if it leads there. */
static int join(struct refill *r, struct refill_queue *c)
{
    struct cq_front *f = &c->front;
    /* In front of the queue's own entries a gap is no damage: the span may be of an older incarnation. */
    if (c->all.to && !fill_gap(r, c, c->wanted_to))
        return -ENOMEM;
    bool fits = c->wanted_to < 0 || c->span.to == c->wanted_to;
    c->complete = !fits || c->broken || c->span.from == 0;
    if (!fits)
        return 0;
    if (c->all.to == 0)
        c->all = c->span;
    c->all.from = c->wanted_to = c->span.from;
    c->all.log_at = c->span.log_at;
    c->all.first_time = c->span.first_time;
    if (r->order->dry_run)
        return 0;
    if (!ARRAY_ROOM(f->runs, &c->cap_runs, f->n_runs + 1))
        return -ENOMEM;
    f->runs[f->n_runs++] = (struct cq_run){r->written, (int64_t)c->entries.len / cq_entry_size(c->q)};
    r->written += (int64_t)c->entries.len;
    return fs_write_all(r->s->fs, r->fd, c->entries.data, c->entries.len, r->written - (int64_t)c->entries.len);
}

static int join_touched(struct refill *r)
{
    int error = 0;
    for (struct refill_queue *c; error == 0 && (c = r->touched); r->touched = c->next_touched) {
        if ((error = settle_doubt(r, c, -1)) == 0)
            error = join(r, c);
        c->span = (struct record_span){0};
        buf_free(&c->entries);
    }
    return error;
}

static bool goes_on(const struct refill *r)
{
    return !atomic_load(&r->s->refill.stop) && (r->order->go_on == NULL || r->order->go_on(r->order->arg));
}

/* Reads the records of [cursor->pos, end). A part that cannot be read may have the newest records of a queue, so
 * nothing is concluded from the rest. */
static int read_file(struct refill *r, struct clog_cursor *cursor, int64_t end)
{
    for (int64_t asked = cursor->pos - PIECE;;) {
        struct msg_view v;
        int64_t offset;
        int error = 0;
        if (cursor->pos - asked >= PIECE) {
            if (!goes_on(r))
                return -ECANCELED;
            asked = cursor->pos;
        }
        enum clog_step step = store_cursor_next(r->s, cursor, end, &v, &offset, &error);
        if (step == CLOG_END)
            return join_touched(r);
        error = step == CLOG_RECORD ? take_record(r, &v) : step == CLOG_BAD ? -EILSEQ : error;
        if (error)
            return error;
    }
}

static int read_log(struct refill *r, struct err *err)
{
    struct commitlog *log = r->s->log;
    struct clog_cursor cursor;
    int64_t size = clog_segment_size(log), deleted = r->order->topic.len ? store_deleted_at(r->s, r->order->topic) : -1;
    int error = 0;
    clog_cursor_init(&cursor, log, 0);
    for (int64_t end = clog_max(log), base; error == 0 && end > clog_min(log) && end > deleted; end = base) {
        cursor.pos = base = end - 1 - (end - 1 - clog_min(log)) % size;
        error = read_file(r, &cursor, end);
        if (error && base < clog_min(log)) /* the file has expired meanwhile */
            error = 0;
    }
    int64_t at = cursor.pos;
    clog_cursor_free(&cursor);
    if (error == -EILSEQ)
        return err_set(err, EILSEQ, "the commit log in %s is damaged at offset %" PRId64 "; run crocket store check",
                       clog_dirs_text(log), at);
    if (error == -EAGAIN)
        return err_set(err, EAGAIN,
                       "the commit log in %s is damaged at offset %" PRId64
                       ", and a replica that may have that message does not give it now",
                       clog_dirs_text(log), at);
    return error ? err_sys(err, -error, "cannot read the commit log in %s at offset %" PRId64, clog_dirs_text(log), at)
                 : 0;
}

/* ---- giving it to the queues ---- */

/* Removes the files of deleted queues, and makes all entries durable. */
static int persist(struct store *s, struct err *err)
{
    int64_t written_to;
    if (!deletions_save(s))
        return err_set(err, EAGAIN, "the disk of %s is too slow", s->conf.storePathRootDir);
    enum persist_result r = queues_persist(s, true, clog_max(s->log), &written_to, err);
    if (r == PERSIST_FATAL)
        store_die(s, "syncing consume queues failed", err->code);
    return r == PERSIST_OK ? 0 : -1;
}

static int prepend(struct refill *r, struct refill_queue *c)
{
    struct store *s = r->s;
    struct cq_set *set = cq_is_batch(c->q) ? s->batches : s->queues;
    struct cq_front *f = &c->front;
    *f = (struct cq_front){r->fd, f->runs, f->n_runs, c->all.from, c->all.to, c->all.log_at, c->all.log_end};
    pthread_mutex_lock(&s->deletions->changing);
    cq_set_hold(set);
    r->outdated = s->deletions->revocations != r->revocations;
    int error = r->outdated || store_deleted_at(s, cq_topic(c->q)) > f->log_at ? -ESTALE : 0;
    /* The next record that a replica takes continues these entries. On a master it would begin a new incarnation. */
    if (error == 0 && (atomic_load(&s->flags) & STORE_FENCED) && cq_next(c->q) == 0 && !cq_is_batch(c->q))
        store_queue_begins(s, c->q, f->to);
    if (error == 0)
        error = cq_prepend(c->q, f, r->dir);
    cq_set_release(set);
    pthread_mutex_unlock(&s->deletions->changing);
    /* New entries would make a folder that looks complete. The next start rebuilds a queue that has none. */
    if (error == -ENOTRECOVERABLE)
        store_die(s, "replacing the folder of a batch queue failed", EIO);
    return error;
}

/* Returns 0; 1: the queue has changed so that the entries do not fit any more; or -1. */
static int install(struct refill *r, struct refill_queue *c, struct err *err)
{
    int error = prepend(r, c);
    for (int i = 0; error == -EAGAIN && i < TRIES && goes_on(r); i++) {
        thread_sleep_ms(TRY_MS);
        if (persist(r->s, err))
            return -1;
        error = prepend(r, c);
    }
    if (error == -ESTALE)
        return 1;
    if (error)
        return err_sys(err, -error, "cannot rebuild consume queue %.*s/%d", STR_ARG(cq_topic(c->q)), cq_id(c->q));
    LOG(LOG_INFO, "store",
        "consume queue %.*s/%d has its messages %" PRId64 " to %" PRId64 " again, from the commit log",
        STR_ARG(cq_topic(c->q)), cq_id(c->q), c->all.from, c->all.to - 1);
    if (r->s->events.arrived)
        r->s->events.arrived(r->s->events.arg, c->q, UINT64_MAX);
    return 0;
}

static int finish(struct refill *r, struct err *err)
{
    const struct refill_order *o = r->order;
    for (struct map_slot *slot = NULL; (slot = map_next(&r->queues, slot));) {
        struct refill_queue *c = slot->value;
        int result = c->all.to == 0 ? 1 : o->dry_run ? 0 : install(r, c, err);
        if (r->outdated)
            return 0;
        if (result < 0 || (!o->dry_run && compaction_import_front(r->s, c->q, err)))
            return -1;
        if (result == 0 && o->found)
            o->found(o->arg, &(struct refilled){c->q, c->all.from, c->all.to, c->all.first_time, c->all.last_time,
                                                c->all.log_end});
    }
    return 0;
}

static int refill(struct refill *r, struct err *err)
{
    const struct fs *fs = r->s->fs;
    char path[FS_PATH_SIZE];
    const char *root = r->s->conf.storePathRootDir;
    int error = fs_path(r->dir, "%s/refill", root) || fs_path(path, "%s/entries", r->dir) ? -ENAMETOOLONG : 0;
    if (error == 0 && (error = fs_remove_tree(fs, r->dir)) == 0 && (error = fs_mkdirs(fs, r->dir)) == 0)
        error = r->fd = fs->open(fs, path, FS_WRITE | FS_CREATE);
    if (error < 0)
        return err_sys(err, -error, "cannot create the folder refill in %s", root);
    int result = read_log(r, err) || persist(r->s, err) || finish(r, err) || persist(r->s, err) ? -1 : 0;
    fs->close(fs, r->fd);
    (void)fs_remove_tree(fs, r->dir);
    return result;
}

int store_refill(struct store *s, const struct refill_order *order, struct err *err)
{
    struct refill r;
    int result;
    if (store_rebuilding(s))
        return err_set(err, EAGAIN, "all consume queues are being rebuilt; try again when that is done");
    do {
        r = (struct refill){.s = s, .order = order, .fd = -1, .revocations = s->deletions->revocations};
        if (order->dry_run) {
            result = read_log(&r, err) ? -1 : finish(&r, err);
        } else {
            pthread_mutex_lock(&s->refill.lock);
            result = refill(&r, err);
            pthread_mutex_unlock(&s->refill.lock);
            store_floors_outdate();
        }
        map_free(&r.queues, candidate_free);
    } while (result == 0 && r.outdated);
    return result;
}
