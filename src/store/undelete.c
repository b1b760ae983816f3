#include "store/undelete.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

#include "base/log.h"
#include "store/compacted_refill.h"
#include "store/deletion_int.h"
#include "store/log/cursor.h"
#include "store/queue/front.h"
#include "store/refill.h"
#include "store/store_int.h"

#define BATCH_QUEUES "batchconsumequeue"

enum { QUEUES_MAX = 65536 };

struct trash store_trash(struct store *s)
{
    return trash_of(&s->conf, s->fs);
}

/* ---- keeping ---- */

void store_keep_queue(void *arg, const struct cq *q, const char *folder)
{
    struct store *s = arg;
    struct trash t = store_trash(s);
    char name[FS_PATH_SIZE];
    int64_t at = msg_is_lmq(cq_topic(q)) ? -1 : store_deleted_at(s, cq_topic(q));
    struct trash_label label = trash_label(&t, TRASH_TOPIC, cq_topic(q), at);
    int r = at < 0 ? 0 : fs_path(name, "%s/%d", cq_is_batch(q) ? BATCH_QUEUES : "consumequeue", cq_id(q));
    if (at >= 0 && r == 0 && (r = trash_move(&t, &label, folder, name)) != 0)
        LOG_LIMITED(LOG_WARN, "store", "cannot move %s to the trash: %s; deleting it", folder, strerror(-r));
}

/* ---- bringing back ---- */

struct kept_log {
    struct store *s;
    const struct trash_item *item;
    struct cq *q;
    int64_t first, end; /* queue offsets of its records */
    struct compacted_import *import;
};

static int note_bounds(void *arg, const struct msg_view *v, const uint8_t *record, struct err *err)
{
    struct kept_log *k = arg;
    if (v == NULL)
        return 0;
    if (k->end == 0)
        k->first = v->m.queue_offset;
    if (v->m.queue_offset >= k->end)
        k->end = v->m.queue_offset + 1;
    return atomic_load(&k->s->refill.stop) ? err_set(err, ECANCELED, "the broker is stopping") : 0;
}

static int import_record(void *arg, const struct msg_view *v, const uint8_t *record, struct err *err)
{
    const struct kept_log *k = arg;
    if (v == NULL)
        store_import_doubt(k->import);
    return v ? store_import_add(k->import, record, v->size, err) : 0;
}

/* Returns whether the queue has begun again at offset 0 behind the deletion: then it belongs to a new incarnation. */
static bool has_begun_again(struct cq *q, int64_t deleted_at)
{
    int64_t oldest = cq_oldest_physical(q);
    return cq_log_min(q) == 0 && oldest != INT64_MAX && oldest > deleted_at;
}

/* A replica goes on copying the log while it brings a topic back. */
static bool is_deleted_again(const struct kept_log *k)
{
    return store_deleted_at(k->s, str_from(k->item->label.topic)) >= k->item->label.log_offset;
}

static bool was_complete(const struct kept_log *k)
{
    struct trash t = store_trash(k->s);
    char path[FS_PATH_SIZE];
    struct fs_stat st;
    return trash_path(&t, k->item->id, TRASH_COMPLETE, path) == 0 && t.fs->stat(t.fs, path, &st) == 0;
}

static int bring_back_log(void *arg, int32_t queue_id, const char *dir, struct err *err)
{
    struct kept_log *k = arg;
    struct store *s = k->s;
    *k = (struct kept_log){s, k->item, store_queue(s, str_from(k->item->label.topic), queue_id, true)};
    if (k->q == NULL)
        return err_set(err, ENOMEM, "out of memory for the queues of %s", k->item->label.topic);
    if (trash_each_record(s->fs, dir, 0, note_bounds, k, err))
        return -1;
    if (k->end == 0 || is_deleted_again(k) || has_begun_again(k->q, k->item->label.log_offset))
        return 0;
    if (cq_next(k->q) == 0) /* all its messages have left the commit log */
        store_queue_begins(s, k->q, k->end);
    if (!store_compact_topic(s, cq_topic(k->q), cq_id(k->q) + 1))
        return err_set(err, ENOMEM, "out of memory for the compaction logs of %.*s", STR_ARG(cq_topic(k->q)));
    k->import = store_import_begin(k->q, was_complete(k) ? 0 : k->first, err);
    bool wanted = !is_deleted_again(k); /* a later deletion makes the import fail */
    int r = k->import == NULL ? -1 : wanted ? trash_each_record(s->fs, dir, 0, import_record, k, err) : 0;
    if (r == 0 && wanted)
        r = compaction_import_rest(s, k->import, k->q, k->end, err);
    store_import_free(k->import);
    return r;
}

typedef int kept_queue_fn(void *arg, int32_t queue_id, const char *dir, struct err *err);

/* Calls fn for the folder of each queue in a folder of the item. */
static int each_kept(struct store *s, const struct trash_item *item, const char *folder, kept_queue_fn *fn, void *arg,
                     struct err *err)
{
    struct trash t = store_trash(s);
    char dir[FS_PATH_SIZE], path[FS_PATH_SIZE], **ids = NULL;
    size_t n = 0;
    int r = trash_path(&t, item->id, folder, dir);
    if (r == 0)
        r = fs_list_sorted(s->fs, dir, true, &ids, &n);
    if (r)
        return r == -ENOENT ? 0 : err_sys(err, -r, "cannot list %s", dir);
    for (size_t i = 0; r == 0 && i < n; i++) {
        int32_t id;
        if (str_to_i32(str_from(ids[i]), &id) && id >= 0 && id < QUEUES_MAX && fs_path(path, "%s/%s", dir, ids[i]) == 0)
            r = fn(arg, id, path, err);
    }
    fs_names_free(ids, n);
    return r;
}

static int count_queue(void *queues, int32_t queue_id, const char *dir, struct err *err)
{
    if (*(int32_t *)queues <= queue_id)
        *(int32_t *)queues = queue_id + 1;
    return 0;
}

static int bring_back(struct store *s, struct str topic, const struct trash_item *item, int32_t batch_queues,
                      struct err *err)
{
    if (item && each_kept(s, item, BATCH_QUEUES, count_queue, &batch_queues, err))
        return -1;
    /* The table of topics, which the store asks otherwise, does not have the topic yet. */
    for (int32_t id = 0; id < batch_queues; id++)
        if (store_queue(s, topic, id, false) == NULL && cq_get(s->batches, topic, id, true) == NULL)
            return err_set(err, ENOMEM, "out of memory for the queues of %.*s", STR_ARG(topic));
    if (store_refill(s, &(struct refill_order){.topic = topic, .was_deleted = true}, err))
        return -1;
    if (item && s->compaction &&
        each_kept(s, item, TRASH_COMPACTION_LOG, bring_back_log, &(struct kept_log){s, item}, err))
        return -1;
    if (s->older)
        s->older->comes_back(s->older->arg, topic);
    return 0;
}

int store_bring_back(struct store *s, struct str topic, const struct trash_item *item, int32_t batch_queues,
                     struct err *err)
{
    int r = bring_back(s, topic, item, batch_queues, err);
    /* Damage does not pass, and a refused delayed message holds up its whole level. */
    if (r == 0 || err->code == EILSEQ || err->code == EIO)
        deletions_set_returning(s->deletions, topic, false);
    return r;
}

/* ---- reading without bringing back ---- */

struct deleted_reader {
    struct store *s;
    trash_record_fn *fn;
    void *arg;
    int64_t *ends; /* by queue id: the queue offset up to which the compaction log stands for the commit log */
    int32_t queue_id;
};

static int pass_on(void *arg, const struct msg_view *v, const uint8_t *record, struct err *err)
{
    struct deleted_reader *r = arg;
    if (v)
        r->ends[r->queue_id] = v->m.queue_offset + 1;
    return atomic_load(&r->s->refill.stop) ? err_set(err, ECANCELED, "the broker is stopping")
                                           : r->fn(r->arg, v, record, err);
}

static int read_kept_log(void *arg, int32_t queue_id, const char *dir, struct err *err)
{
    struct deleted_reader *r = arg;
    r->queue_id = queue_id;
    return trash_each_record(r->s->fs, dir, 0, pass_on, r, err);
}

static bool is_unread(const struct deleted_reader *r, const struct msg *m)
{
    if (m->queue_id < 0 || m->queue_id >= QUEUES_MAX)
        return false;
    return m->queue_offset < 0 || m->queue_offset >= r->ends[m->queue_id]; /* negative: only the offset is damaged */
}

static int pass_older(void *arg, const struct msg_view *v, const uint8_t *record, struct err *err)
{
    const struct deleted_reader *r = arg;
    if (atomic_load(&r->s->refill.stop))
        return err_set(err, ECANCELED, "the broker is stopping");
    return v == NULL || is_unread(r, &v->m) ? r->fn(r->arg, v, record, err) : 0;
}

/* Passes on a record that does not match its CRC: restored from another copy, or as damaged if there is none. */
static int pass_damaged(const struct deleted_reader *r, int64_t offset, struct err *err)
{
    struct buf record = {0};
    struct msg_view v;
    int result;
    enum read_verdict verdict = store_read(r->s, offset, &record, &v);
    if (verdict == READ_FOUND)
        result = r->fn(r->arg, &v, record.data, err);
    else if (read_must_wait(verdict))
        result = err_set(err, EAGAIN, "the damaged message at log offset %" PRId64 " cannot be restored now; try again",
                         offset);
    else
        result = r->fn(r->arg, NULL, NULL, err);
    buf_free(&record);
    return result;
}

/* Restores the records whose topic or queue is damaged, and passes on as damaged those that no copy has. */
static int pass_missing(const struct deleted_reader *r, struct str topic, int64_t from, int64_t deleted_at,
                        struct err *err)
{
    int64_t missing = store_repair_deleted(r->s, topic, from, deleted_at, err);
    if (missing < 0) /* read_log meets lasting damage, too, but only behind the messages in front of it */
        return err->code == EILSEQ ? 0 : -1;
    int result = 0;
    while (result == 0 && missing-- > 0)
        result = r->fn(r->arg, NULL, NULL, err);
    return result;
}

static int read_log(struct deleted_reader *r, struct str topic, int64_t from, int64_t deleted_at, struct err *err)
{
    struct clog_cursor c;
    int64_t offset;
    int result = pass_missing(r, topic, from, deleted_at, err);
    if (result == 0 && from < clog_min(r->s->log))
        return err_set(err, EAGAIN, "a commit log file has expired meanwhile");
    clog_cursor_init(&c, r->s->log, from);
    while (result == 0) {
        struct msg_view v;
        int error = 0;
        enum clog_step step = store_cursor_next(r->s, &c, deleted_at, &v, &offset, &error);
        if (step == CLOG_END)
            break;
        if (atomic_load(&r->s->refill.stop))
            result = err_set(err, ECANCELED, "the broker is stopping");
        else if (step != CLOG_RECORD)
            result = err_sys(err, error ? -error : EILSEQ, "cannot read the commit log at offset %" PRId64, c.pos);
        else if (str_eq(v.m.topic, topic) && store_is_queued(v.m.sys_flag) && is_unread(r, &v.m))
            result = store_record_ok(r->s, &v) ? r->fn(r->arg, &v, c.buf + (offset - c.buf_at), err)
                                               : pass_damaged(r, offset, err);
    }
    clog_cursor_free(&c);
    return result < 0 ? -1 : 0;
}

int store_each_deleted(struct store *s, const struct trash_item *item, trash_record_fn *fn, void *arg, struct err *err)
{
    struct deleted_reader r = {s, fn, arg, calloc(QUEUES_MAX, sizeof *r.ends)};
    int result = r.ends ? each_kept(s, item, TRASH_COMPACTION_LOG, read_kept_log, &r, err)
                        : err_set(err, ENOMEM, "out of memory");
    const struct str topic = str_from(item->label.topic);
    const struct store_tier_hook *older = s->older;
    int64_t end = item->label.log_offset, since = store_deleted_before(s, topic, end), in_log = clog_min(s->log);
    if (result == 0 && since < in_log && in_log > 0 && older && older->each_record)
        result = older->each_record(older->arg, topic, since, in_log < end ? in_log : end, pass_older, &r, err);
    if (result == 0 && in_log < end)
        result = read_log(&r, topic, since > in_log ? since : in_log, end, err);
    free(r.ends);
    return result;
}
