/* The consume queues of the store: combines the set of ordinary queues and that of batch queues. */
#include "store/read/tier_hook.h"
#include "store/store_int.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "store/undelete.h"

int64_t cq_min(const struct cq *q)
{
    int64_t stored = cq_stored_min(q), floor = cq_floor(q);
    return floor > stored ? floor : stored;
}

int64_t cq_stored_min(const struct cq *q)
{
    struct compaction_queue *kept = cq_compacted(q);
    int64_t min = cq_log_min(q), older = cq_older_min(q);
    return kept ? compaction_min(kept, min) : older < min ? older : min;
}

static void append_lock(void *arg)
{
    pthread_mutex_lock(&((struct store *)arg)->append.lock);
}

static void append_unlock(void *arg)
{
    pthread_mutex_unlock(&((struct store *)arg)->append.lock);
}

/* Enables the shared files of small queues. Removes existing ones if the checkpoint does not say that they are durable:
 * then a Java broker has written since, no queue uses them any more, or they were never synced. */
static int share(struct store *s, struct cq_set *set, struct err *err)
{
    char *dir = NULL;
    if (asprintf(&dir, "%s/sharedqueues", s->conf.storePathRootDir) < 0)
        return err_sys(err, ENOMEM, "cannot open the store");
    int r = 0;
    if (clog_segments(s->log) == 0 || !s->ckpt.have_marks || s->ckpt.shared_mark < 0) {
        s->ckpt.shared_mark = -1;
        r = fs_clear_tree(s->fs, dir);
    }
    if (r == 0)
        r = cq_set_share(set, dir, s->conf.sharedQueuesFrom, s->ckpt.shared_mark);
    if (r)
        err_sys(err, -r, "cannot prepare the shared queue files in %s", dir);
    free(dir);
    return r ? -1 : 0;
}

static int open_set(struct store *s, const char *name, bool batch, struct cq_set **out, struct err *err)
{
    char *dir = NULL;
    if (asprintf(&dir, "%s/%s", s->conf.storePathRootDir, name) < 0)
        return err_sys(err, ENOMEM, "cannot open the store");
    int r = 0;
    /* Without any log file, no entry of a queue can be valid. */
    if (clog_segments(s->log) == 0)
        r = fs_clear_tree(s->fs, dir);
    if (r)
        r = err_sys(err, -r, "cannot remove the consume queues in %s, which have no commit log", dir);
    else
        *out = batch ? cq_set_new_batch(s->fs, dir, s->conf.mapperFileSizeBatchConsumeQueue)
                     : cq_set_new(s->fs, dir, s->conf.mappedFileSizeConsumeQueue);
    free(dir);
    if (r)
        return -1;
    if (*out == NULL)
        return err_sys(err, ENOMEM, "cannot open the store");
    if (!batch && share(s, *out, err))
        return -1;
    cq_set_append_lock(*out, append_lock, append_unlock, s);
    cq_set_keeper(*out, store_keep_queue, s);
    /* Trust no entries of records behind log_mark. They may have been durable once, but each recovery since then has
     * removed and rewritten them. */
    const struct checkpoint *c = &s->ckpt;
    int64_t mark = c->have_marks ? c->log_mark < c->queues_mark ? c->log_mark : c->queues_mark : -1;
    cq_set_trust(*out, s->after_crash ? mark : INT64_MAX);
    if (!s->after_crash && c->have_marks)
        cq_set_entered(*out, c->queues_mark);
    return cq_set_load(*out, err);
}

int queues_open(struct store *s, struct err *err)
{
    if (open_set(s, "consumequeue", false, &s->queues, err))
        return -1;
    return open_set(s, "batchconsumequeue", true, &s->batches, err);
}

void queues_free(struct store *s)
{
    cq_set_free(s->queues);
    cq_set_free(s->batches);
}

static struct cq *create_queue(struct store *s, struct str topic, int32_t queue_id)
{
    bool is_batch = s->events.batch_topic && s->events.batch_topic(s->events.arg, topic);
    return cq_get(is_batch ? s->batches : s->queues, topic, queue_id, true);
}

struct cq *store_queue(struct store *s, struct str topic, int32_t queue_id, bool create)
{
    if (!store_topic_ok(topic))
        return NULL;
    struct cq *q = cq_get(s->queues, topic, queue_id, false);
    if (q == NULL)
        q = cq_get(s->batches, topic, queue_id, false);
    if (!create)
        return q;
    if (q == NULL)
        q = create_queue(s, topic, queue_id);
    cq_keep(q);
    return q;
}

struct cq *store_borrow_queue(struct store *s, struct str topic, int32_t queue_id)
{
    struct cq *q = store_queue(s, topic, queue_id, false);
    return q || !store_topic_ok(topic) ? q : create_queue(s, topic, queue_id);
}

void store_queue_wait(struct cq *q, unsigned loop)
{
    cq_wait(q, loop);
}

bool store_compact_topic(struct store *s, struct str topic, int32_t queues)
{
    if (!s->conf.enableCompaction || !store_topic_ok(topic))
        return true;
    if (store_rebuilding(s))
        return rebuild_note_compacted(s, topic, queues);
    return compaction_add_topic(s->compaction, topic, queues);
}

void store_each_queue(struct store *s, void (*fn)(void *arg, struct cq *q), void *arg)
{
    cq_set_each(s->queues, fn, arg);
    cq_set_each(s->batches, fn, arg);
}

void store_each_queue_ever(struct store *s, void (*fn)(void *arg, struct cq *q), void *arg)
{
    cq_set_each_ever(s->queues, fn, arg);
    cq_set_each_ever(s->batches, fn, arg);
}

void store_each_queue_of(struct store *s, struct str topic, void (*fn)(void *arg, struct cq *q), void *arg)
{
    cq_set_each_of(s->queues, topic, fn, arg);
    cq_set_each_of(s->batches, topic, fn, arg);
}

uint32_t queues_folders(const struct store *s)
{
    bool empty = !cq_set_ever_had_entries(s->queues) && !cq_set_ever_had_entries(s->batches);
    return (cq_set_has_folder(s->queues) ? FOLDER_QUEUES : 0) |
           (cq_set_has_folder(s->batches) ? FOLDER_BATCH_QUEUES : 0) | (empty ? FOLDERS_EMPTY : 0);
}

bool queues_are_lost(const struct store *s)
{
    uint32_t had = s->ckpt.have_marks ? s->ckpt.folders : 0;
    if (had & FOLDERS_EMPTY)
        return false;
    return store_queue_count(s) == 0 || (had & ~queues_folders(s));
}

size_t store_queue_count(const struct store *s)
{
    return cq_set_count(s->queues) + cq_set_count(s->batches);
}

int64_t queues_dispatched(const struct store *s)
{
    int64_t a = cq_set_dispatched(s->queues), b = cq_set_dispatched(s->batches);
    return a > b ? a : b;
}

int64_t queues_rebuild_from(const struct store *s)
{
    int64_t a = cq_set_rebuild_from(s->queues), b = cq_set_rebuild_from(s->batches);
    return a < b ? a : b;
}

int queues_truncate(struct store *s, int64_t physical_end, struct err *err)
{
    return cq_set_truncate(s->queues, physical_end, err) || cq_set_truncate(s->batches, physical_end, err) ? -1 : 0;
}

int64_t queues_truncate_front(struct store *s, int64_t log_min)
{
    return cq_set_truncate_front(s->queues, log_min) + cq_set_truncate_front(s->batches, log_min);
}

enum persist_result queues_persist(struct store *s, bool sync, int64_t log_end, int64_t *written_to, struct err *err)
{
    int64_t batches_to;
    enum persist_result r = cq_set_persist(s->queues, sync, log_end, written_to, err);
    if (r != PERSIST_OK)
        return r;
    r = cq_set_persist(s->batches, sync, log_end, &batches_to, err);
    if (batches_to < *written_to)
        *written_to = batches_to;
    return r;
}

/* The entries that wait to become visible point to their queues, also to deleted ones. They leave in the order in which
 * they came, so those from before the last step are gone when the first one is newer. */
void queues_reclaim(struct store *s)
{
    pthread_mutex_lock(&s->append.lock);
    bool waits =
        s->append.pending_count && s->append.pending[s->append.pending_head].end <= s->checkpointer.reclaimed_end;
    pthread_mutex_unlock(&s->append.lock);
    if (!waits && cq_set_reclaim(s->queues))
        s->checkpointer.reclaimed_end = clog_max(s->log);
}

void store_set_older_unknown(struct store *s, bool unknown)
{
    cq_set_older_unknown(s->queues, unknown);
    cq_set_older_unknown(s->batches, unknown);
}
