/*
 * The log is read file by file, the newest first, and the records of each queue are gathered in spans. The entries
 * found in one file are kept in memory, and then go to a temporary file. At the end spans.h decides which spans count.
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
#include "store/recover/spans.h"

enum { PIECE = 1 << 20, TRIES = 200, TRY_MS = 5, REPAIRS_MAX = 3, QUEUES_MAX = 65536 };

struct refill_queue {
    struct queue_spans spans;
    struct cq *q;         /* NULL: only its spans are of interest */
    int64_t above, below; /* log offsets between which its records count: its deletion, and its oldest entry */
    struct cq_run *runs;  /* the entries of the spans, newest first */
    size_t n_runs, cap_runs;
    struct record_span all; /* what it lacks; empty: nothing */
    struct cq_front front;
    size_t cap_front;
    /* In the current log file, oldest first: */
    struct record_span *found;
    size_t n_found, cap_found;
    struct buf entries;
    struct refill_queue *next_touched;
    char name[]; /* its topic */
};

struct refill {
    struct store *s;
    const struct refill_order *order;
    int64_t from, to;  /* log offsets of a deleted topic that stays deleted; to 0: the queues get entries */
    struct map queues; /* queue id and topic -> struct refill_queue */
    struct refill_queue *touched;
    /* Those of the ordered topic, without its lite topics, and the foreign ones. */
    struct queue_spans **compared;
    size_t n_compared, cap_compared;
    int64_t missing; /* records that the queues lack within their spans */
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
    free(c->spans.at);
    free(c->runs);
    free(c->found);
    free(c->front.runs);
    free(c);
}

static void forget_queues(struct refill *r)
{
    map_free(&r->queues, candidate_free);
    free(r->compared);
    r->queues = (struct map){0};
    r->touched = NULL;
    r->compared = NULL;
    r->n_compared = r->cap_compared = 0;
}

static bool keeps_entries(const struct refill *r, const struct refill_queue *c)
{
    return c->q && !r->order->dry_run;
}

/* ---- finding the records ---- */

static int attach_queue(struct refill *r, struct refill_queue *c)
{
    struct cq *q = c->q = store_borrow_queue(r->s, c->spans.topic, c->spans.id);
    if (q == NULL)
        return -ENOMEM;
    c->spans.is_batch = cq_is_batch(q);
    c->spans.wanted_to = cq_next(q) > 0 ? cq_log_min(q) : -1;
    c->above = store_deleted_at(r->s, cq_topic(q));
    c->below = c->spans.wanted_to == 0 ? 0 : cq_oldest_physical(q);
    return c->below < 0 ? (int)c->below : 0;
}

static int candidate_of(struct refill *r, struct str topic, int32_t id, bool is_foreign, struct refill_queue **out)
{
    char name[sizeof id + DELETION_NAME_MAX];
    memcpy(name, &id, sizeof id);
    memcpy(name + sizeof id, topic.ptr, topic.len);
    struct str key = str_make(name, sizeof id + topic.len);
    struct refill_queue *c = *out = map_get(&r->queues, key);
    if (c)
        return 0;
    if ((c = *out = calloc(1, sizeof *c + topic.len)) == NULL || !map_put(&r->queues, key, c, NULL)) {
        free(c);
        return -ENOMEM;
    }
    memcpy(c->name, topic.ptr, topic.len);
    c->spans = (struct queue_spans){str_make(c->name, topic.len), id, .is_foreign = is_foreign, .wanted_to = -1};
    c->above = r->from;
    c->below = INT64_MAX;
    if (r->order->was_deleted && (is_foreign || str_eq(topic, r->order->topic))) {
        if (!ARRAY_ROOM(r->compared, &r->cap_compared, r->n_compared + 1))
            return -ENOMEM;
        r->compared[r->n_compared++] = &c->spans;
    }
    return is_foreign || r->to ? 0 : attach_queue(r, c);
}

/* offsets: how many queue offsets the record takes. */
static int take_entry(struct refill *r, struct refill_queue *c, struct store_entry e, int32_t offsets,
                      const struct msg_view *v)
{
    const int64_t time = v->m.store_time;
    if (e.queue_offset < 0 || e.queue_offset > SPAN_NO_OFFSET)
        e.queue_offset = SPAN_NO_OFFSET;
    if (e.physical_offset < c->above || e.physical_offset >= c->below || !cq_entry_valid(&e))
        return 0;
    if (c->n_found == 0) {
        c->next_touched = r->touched;
        r->touched = c;
    }
    if (c->n_found == 0 || c->found[c->n_found - 1].to != e.queue_offset) {
        if (!ARRAY_ROOM(c->found, &c->cap_found, c->n_found + 1))
            return -ENOMEM;
        c->found[c->n_found++] =
            (struct record_span){.from = e.queue_offset, .log_at = e.physical_offset, .first_time = time};
    }
    struct record_span *span = &c->found[c->n_found - 1];
    span->to = e.queue_offset + e.messages;
    span->reach = e.queue_offset + offsets;
    span->records++;
    span->is_sealed = span->records == 1 && store_is_sealed(r->s, v);
    span->last_at = e.physical_offset;
    span->log_end = e.physical_offset + e.size;
    span->last_time = time;
    if (!keeps_entries(r, c))
        return 0;
    uint8_t *at = buf_extend(&c->entries, (size_t)cq_entry_size(c->q));
    if (at)
        cq_put_entry(at, cq_entry_size(c->q), &e);
    return at ? 0 : -ENOMEM;
}

static int take_own_entry(struct refill *r, struct refill_queue *c, const struct msg_view *v)
{
    struct store_entry e = {.physical_offset = v->m.physical_offset, .size = (int32_t)v->size};
    int64_t base;
    int32_t offsets;
    if (!(v->m.sys_flag & MSG_FLAG_INNER_BATCH) || !msg_inner_batch(v->m.properties, &base, &offsets))
        offsets = 1;
    e.queue_offset = v->m.queue_offset;
    e.messages = offsets;
    if (c->q && !store_place(r->s, c->q, v, &e))
        return 0;
    return take_entry(r, c, e, c->spans.is_batch ? e.messages : offsets, v);
}

static int take_lite_entries(struct refill *r, const struct cq *own, const struct msg_view *v)
{
    struct store_multi multi;
    struct refill_queue *c;
    struct str parent, name, lite;
    int error = 0;
    if (!store_multi_begin(r->s, own, v, &multi))
        return 0;
    while (error == 0 && msg_multi_queue(&multi.m, &name, &multi.e.queue_offset)) {
        if (!msg_lite_parse(name, &parent, &lite) || !str_eq(parent, r->order->topic) || !store_topic_ok(name) ||
            store_deleted_at(r->s, name) >= v->m.physical_offset)
            continue;
        if ((error = candidate_of(r, name, MSG_LMQ_QUEUE_ID, false, &c)) == 0)
            error = take_entry(r, c, multi.e, 1, v);
    }
    return error;
}

static bool differ_in_one_byte(struct str a, struct str b)
{
    size_t differing = 0;
    for (size_t i = 0; a.len == b.len && i < a.len && differing < 2; i++)
        differing += a.ptr[i] != b.ptr[i];
    return differing == 1;
}

static int take_record(struct refill *r, const struct msg_view *v)
{
    const struct refill_order *o = r->order;
    const struct str topic = v->m.topic;
    struct refill_queue *c;
    bool is_wanted = o->topic.len ? str_eq(topic, o->topic) : store_topic_ok(topic) && o->wanted(o->arg, topic);
    bool is_similar = !is_wanted && o->was_deleted && differ_in_one_byte(topic, o->topic);
    if (!(is_wanted || is_similar) || !store_is_queued(v->m.sys_flag) || topic.len > DELETION_NAME_MAX)
        return 0;
    bool is_foreign = is_similar || v->m.queue_id < 0 || (o->was_deleted && v->m.queue_id >= QUEUES_MAX);
    int error = candidate_of(r, topic, v->m.queue_id, is_foreign, &c);
    if (error == 0)
        error = take_own_entry(r, c, v);
    return error == 0 && o->topic.len && c->q ? take_lite_entries(r, c->q, v) : error;
}

/* Puts a span in front of those of the newer files. at: where its entries are in the temporary file. */
static int join_span(struct refill *r, struct refill_queue *c, const struct record_span *span, int64_t at)
{
    struct queue_spans *q = &c->spans;
    if (q->n && q->at[q->n - 1].from == span->to) {
        struct record_span *newer = &q->at[q->n - 1];
        newer->from = span->from;
        newer->records += span->records;
        newer->is_sealed = false;
        newer->log_at = span->log_at;
        newer->first_time = span->first_time;
    } else {
        if (!ARRAY_ROOM(q->at, &q->cap, q->n + 1))
            return -ENOMEM;
        q->at[q->n] = *span;
        q->at[q->n++].first_run = c->n_runs;
    }
    if (!keeps_entries(r, c))
        return 0;
    if (!ARRAY_ROOM(c->runs, &c->cap_runs, c->n_runs + 1))
        return -ENOMEM;
    c->runs[c->n_runs++] = (struct cq_run){at, span->records};
    q->at[q->n - 1].n_runs++;
    return 0;
}

static int write_entries(struct refill *r, const uint8_t *entries, size_t size)
{
    r->written += (int64_t)size;
    return size ? fs_write_all(r->s->fs, r->fd, entries, size, r->written - (int64_t)size) : 0;
}

static int join_touched(struct refill *r)
{
    int error = 0;
    for (struct refill_queue *c; error == 0 && (c = r->touched); r->touched = c->next_touched) {
        error = write_entries(r, c->entries.data, c->entries.len);
        for (int64_t at = r->written; error == 0 && c->n_found > 0;) {
            const struct record_span *span = &c->found[--c->n_found];
            at -= keeps_entries(r, c) ? span->records * cq_entry_size(c->q) : 0;
            error = join_span(r, c, span, at);
        }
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
    int64_t size = clog_segment_size(log);
    int error = 0;
    if (r->to == 0)
        r->from = r->order->topic.len ? store_deleted_at(r->s, r->order->topic) : -1;
    clog_cursor_init(&cursor, log, 0);
    for (int64_t end = r->to ? r->to : clog_max(log), base; error == 0 && end > clog_min(log) && end > r->from;
         end = base) {
        cursor.pos = base = end - 1 - (end - 1 - clog_min(log)) % size;
        if (r->to && r->from > base)
            cursor.pos = r->from;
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

/* Reads the log again after a repair, but not for ever: a record may be restored only in memory. */
static int read_repaired_log(struct refill *r, struct err *err)
{
    for (int repairs = 0;; repairs++) {
        if (read_log(r, err))
            return -1;
        int64_t restored = repairs < REPAIRS_MAX ? spans_repair(r->s, r->order->topic, r->compared, r->n_compared) : 0;
        if (atomic_load(&r->s->refill.stop))
            return err_set(err, ECANCELED, "the broker is stopping");
        if (restored < 0)
            return err_set(err, EAGAIN,
                           "a message of topic %.*s is damaged, and a replica that may have it does not give it now",
                           STR_ARG(r->order->topic));
        if (restored == 0)
            return 0;
        forget_queues(r);
    }
}

/* ---- finding what is lacking ---- */

static int add_run(struct refill_queue *c, struct cq_run run)
{
    if (!ARRAY_ROOM(c->front.runs, &c->cap_front, c->front.n_runs + 1))
        return -ENOMEM;
    c->front.runs[c->front.n_runs++] = run;
    return 0;
}

/* Stands in for n records that were not found, with an entry that readers report as damaged. */
static int add_missing(struct refill *r, struct refill_queue *c, int64_t n, const struct store_entry *e)
{
    uint8_t entry[CQ_ENTRY_SIZE];
    r->missing += n;
    if (n == 0 || !keeps_entries(r, c))
        return 0;
    cq_put_entry(entry, CQ_ENTRY_SIZE, e);
    int error = add_run(c, (struct cq_run){r->written, n});
    while (error == 0 && n-- > 0)
        error = write_entries(r, entry, sizeof entry);
    return error;
}

static int add_span(struct refill *r, struct refill_queue *c, const struct record_span *span)
{
    int error = add_missing(r, c, c->all.from - span->to, &(struct store_entry){.size = CQ_BLANK_SIZE});
    int64_t cut = c->spans.is_batch ? 0 : span->records - (span->to - span->from);
    for (size_t i = 0; error == 0 && i < span->n_runs; i++, cut = 0) {
        struct cq_run run = c->runs[span->first_run + i];
        error = add_run(c, (struct cq_run){run.at, run.entries - cut});
    }
    c->all.from = span->from;
    c->all.log_at = span->log_at;
    c->all.first_time = span->first_time;
    return error;
}

typedef const struct record_span *lost_record_fn(struct store *s, const struct queue_spans *q,
                                                 const struct queue_spans *foreign);

/* Adds the first or last record of the queue if its name is damaged. No gap shows that it is missing. */
static int add_lost(struct refill *r, struct refill_queue *c, lost_record_fn *find)
{
    const struct record_span *lost = NULL;
    if (c->spans.is_batch || !str_eq(c->spans.topic, r->order->topic))
        return 0;
    for (size_t i = 0; lost == NULL && i < r->n_compared; i++)
        lost = find(r->s, &c->spans, r->compared[i]);
    if (lost == NULL)
        return 0;
    if (c->all.to == 0) {
        c->all = *lost;
        c->all.to = lost->from + 1;
    }
    c->all.from = lost->from;
    c->all.log_at = lost->log_at;
    int32_t size = (int32_t)(lost->log_end - lost->log_at);
    return add_missing(r, c, 1, &(struct store_entry){.physical_offset = lost->log_at, .size = size});
}

static int plan_queue(struct refill *r, struct refill_queue *c)
{
    const struct queue_spans *q = &c->spans;
    if (q->is_foreign || q->n == 0)
        return 0;
    spans_place(&c->spans, r->order->was_deleted);
    int error = q->at[0].is_kept ? add_lost(r, c, spans_lost_end) : 0;
    for (const struct record_span *span = q->at; error == 0 && span < q->at + q->n; span++) {
        if (!span->is_kept)
            continue;
        if (c->all.to == 0) {
            c->all = *span;
            c->all.from = c->all.to = q->wanted_to >= 0 ? q->wanted_to : span->to;
        }
        error = add_span(r, c, span);
    }
    return error == 0 && c->all.from == 1 ? add_lost(r, c, spans_lost_start) : error;
}

static int find_lacking(struct refill *r, struct err *err)
{
    int error = 0;
    if (read_repaired_log(r, err))
        return -1;
    for (struct map_slot *slot = NULL; error == 0 && (slot = map_next(&r->queues, slot));)
        error = plan_queue(r, slot->value);
    return error ? err_sys(err, -error, "cannot collect the entries of the consume queues") : 0;
}

int64_t store_repair_deleted(struct store *s, struct str topic, int64_t from, int64_t to, struct err *err)
{
    const struct refill_order order = {.topic = topic, .dry_run = true, .was_deleted = true};
    struct refill r = {.s = s, .order = &order, .from = from, .to = to, .fd = -1};
    int result = from < to ? find_lacking(&r, err) : 0;
    forget_queues(&r);
    return result ? -1 : r.missing;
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
        if (c->q == NULL)
            continue;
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
    int result = find_lacking(r, err) || persist(r->s, err) || finish(r, err) || persist(r->s, err) ? -1 : 0;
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
            result = find_lacking(&r, err) ? -1 : finish(&r, err);
        } else {
            pthread_mutex_lock(&s->refill.lock);
            result = refill(&r, err);
            pthread_mutex_unlock(&s->refill.lock);
            store_floors_outdate();
        }
        forget_queues(&r);
    } while (result == 0 && r.outdated);
    return result;
}
