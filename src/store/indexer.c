/*
 * The indexer: adds message keys to the index, in log order. Appends hand it their keys (index/feed.h). It reads the log
 * only where the feed has none: after a start, after it fell behind, and after a write to the index failed.
 */
#include <assert.h>
#include <inttypes.h>

#include "base/log.h"
#include "os/clock.h"
#include "os/thread.h"
#include "store/log/cursor.h"
#include "store/store_int.h"

enum {
    RESTORE_AGAIN_MS = 5000, /* every append wakes the indexer, which must not ask the replicas each time */
    FLUSH_BYTES = 256 << 20, /* bytes of log indexed between two syncs of the index */
    FLUSH_INTERVAL_MS = 60000,
    FLUSH_SHARE = 20,         /* syncs of the index take at most 1/FLUSH_SHARE of the time */
    BEHIND_BYTES = 256 << 20, /* if more bytes of log than this are not indexed yet, the indexer reports its progress */
    READ_PIECE = 4 << 20,     /* bytes per read of the log if more than BEHIND_BYTES are not indexed yet */
    KEEP_KEYS = 1024,         /* a larger list of keys is freed when no messages come */
};

/* Makes the index durable, once the log that it covers is: the index must not point to messages that a crash can
 * remove. */
bool indexer_flush(struct store *s)
{
    struct err err;
    int64_t now = clock_mono_ms(), time, mark = atomic_load_explicit(&s->indexer.pos, memory_order_relaxed);
    if (clog_flushed(s->log) < mark)
        return false;
    enum persist_result r = index_flush(s->index, &time, &err);
    if (r == PERSIST_FATAL)
        store_die(s, "syncing the key index failed", err.code);
    else if (r == PERSIST_RETRY)
        LOG_LIMITED(LOG_ERROR, "store", "%s; trying again", err.text);
    if (r != PERSIST_OK)
        return false;
    pthread_mutex_lock(&s->ckpt_lock);
    s->ckpt.index_time = time;
    s->ckpt.index_mark = mark;
    pthread_mutex_unlock(&s->ckpt_lock);
    s->indexer.flushed_end = mark;
    s->indexer.flushed_ms = clock_mono_ms();
    s->indexer.flush_took_ms = s->indexer.flushed_ms - now;
    return true;
}

/* Returns whether a sync of the index is due. Syncs are rare enough to take at most 1/FLUSH_SHARE of the time. */
static bool flush_is_due(const struct store *s, int64_t now)
{
    int64_t ahead = s->indexer.pos - s->indexer.flushed_end, since = now - s->indexer.flushed_ms;
    if (ahead <= 0 || since < s->indexer.flush_took_ms * FLUSH_SHARE)
        return false;
    return ahead >= FLUSH_BYTES || since >= FLUSH_INTERVAL_MS;
}

/* ---- keys from whoever appends ---- */

static bool is_wanted(const struct msg *m)
{
    return (m->sys_flag & MSG_FLAG_TRANSACTION_MASK) != MSG_FLAG_TRANSACTION_ROLLBACK;
}

bool indexer_hash(const struct store *s, struct index_key_list *l, const struct msg *m, const struct msg_keys *k)
{
    return s->index == NULL || !is_wanted(m) || index_key_list_add(l, m->topic, k, m->physical_offset, m->store_time);
}

void indexer_feed(struct store *s, const struct index_appended *a)
{
    assert(mutex_is_locked(&s->append.lock));
    if (s->index == NULL)
        return;
    index_feed_put(&s->append.feed, a);
    if (s->append.feed.keys.count >= INDEX_FEED_MAX / 8)
        waker_wake(&s->indexer.asked);
}

/* ---- adding keys ---- */

static void tell_progress(struct store *s, int64_t from, int64_t pos, int64_t limit)
{
    struct progress *p = &s->indexer.progress;
    char text[PROGRESS_TEXT];
    if (!s->indexer.behind && limit - from < BEHIND_BYTES)
        return;
    if (!s->indexer.behind) {
        progress_begin(p, from, limit);
        atomic_store_explicit(&s->indexer.behind, true, memory_order_relaxed);
        LOG(LOG_INFO, "store", "building the key index from %" PRId64 " MiB of commit log", (limit - from) >> 20);
    }
    if (progress_move(p, pos)) {
        progress_text(p, text);
        LOG(LOG_INFO, "store", "building the key index: %s", text);
    }
    if (pos >= p->to) {
        atomic_store_explicit(&s->indexer.behind, false, memory_order_relaxed);
        LOG(LOG_INFO, "store", "key index built in %" PRId64 " ms", clock_mono_ms() - p->begun_ms);
    }
}

/* Adds the records of the log from *pos to `limit`, until *n is INDEX_ROUND. Returns whether it has reached the limit. */
static bool add_from_log(struct store *s, int64_t *pos, int64_t limit, int64_t *n)
{
    struct clog_cursor c;
    struct err err = {0};
    enum clog_step step = CLOG_RECORD;
    bool restores = !store_stopping(s) && clock_mono_ms() >= s->indexer.restore_ms;
    clog_cursor_init(&c, s->log, *pos);
    if (limit - *pos >= BEHIND_BYTES)
        c.piece = READ_PIECE;
    for (; *n < INDEX_ROUND; ++*n) {
        struct msg_view v;
        int64_t offset;
        int error;
        step = restores ? store_cursor_next(s, &c, limit, &v, &offset, &error)
                        : clog_cursor_next(&c, limit, &v, &offset, &error);
        if ((step == CLOG_BAD || step == CLOG_FAILED) && restores)
            s->indexer.restore_ms = clock_mono_ms() + RESTORE_AGAIN_MS;
        if (step == CLOG_END)
            break;
        if (step != CLOG_RECORD) {
            /* Not an error if the cleaner has just removed the file. Otherwise messages behind this offset get no keys
             * until the record is restored. */
            if (c.pos >= clog_min(s->log))
                LOG_LIMITED(LOG_ERROR, "store",
                            "cannot index messages behind commit log offset %" PRId64 ": no valid message there",
                            c.pos);
            break;
        }
        const struct msg_keys k = msg_keys_of(v.m.properties);
        if (is_wanted(&v.m) && index_add(s->index, v.m.topic, &k, offset, v.m.store_time, &err)) {
            c.pos = offset;
            LOG_LIMITED(LOG_ERROR, "store", "%s", err.text);
            break;
        }
    }
    *pos = c.pos;
    clog_cursor_free(&c);
    return step == CLOG_END;
}

/* Adds the keys of a feed from *pos on; those in front of the feed are in the index. Returns whether all were added. */
static bool add_from_feed(struct store *s, int64_t *pos, const struct index_feed *f, int64_t *n)
{
    struct err err = {0};
    const struct index_key_list *l = &f->keys;
    size_t at = 0;
    if (*pos >= f->to)
        return true;
    while (at < l->count && l->items[at].offset < *pos)
        at++;
    if (at < l->count)
        at += index_add_hashed(s->index, l->items + at, l->count - at, &err);
    if (at < l->count) {
        *pos = l->items[at].offset;
        LOG_LIMITED(LOG_ERROR, "store", "%s", err.text);
        return false;
    }
    *pos = f->to;
    *n += f->records;
    return true;
}

/* Adds the new records to the index, of those that have to be read at most INDEX_ROUND. Returns their number. */
static int64_t index_some(struct store *s)
{
    struct index_feed *f = &s->indexer.taken;
    pthread_mutex_lock(&s->append.lock);
    int64_t limit = clog_max(s->log);
    index_feed_take(&s->append.feed, f);
    pthread_mutex_unlock(&s->append.lock);
    int64_t n = 0, from = s->indexer.pos;
    if (from < clog_min(s->log))
        from = clog_min(s->log);
    int64_t pos = from;
    /* A feed that is not reached in this step is dropped, and its records are read in their turn. */
    if (f->from == f->to || (add_from_log(s, &pos, f->from, &n) && add_from_feed(s, &pos, f, &n)))
        (void)add_from_log(s, &pos, limit, &n);
    if (f->from == f->to && f->keys.cap > KEEP_KEYS)
        index_key_list_free(&f->keys);
    tell_progress(s, from, pos, limit);
    atomic_store_explicit(&s->indexer.pos, pos, memory_order_release);
    return n;
}

static bool is_stopping(void *arg)
{
    return store_stopping(arg);
}

int64_t indexer_step(struct store *s)
{
    int64_t now = clock_mono_ms();
    assert(store_on_thread(s, STORE_INDEXER));
    if (atomic_load(&s->dead))
        return 0;
    if (flush_is_due(s, now)) {
        indexer_flush(s);
        if (flush_is_due(s, now))
            return 0;
    }
    int64_t n = index_some(s);
    if (n < INDEX_ROUND && !store_stopping(s))
        index_summarize(s->index, is_stopping, s);
    return n;
}
