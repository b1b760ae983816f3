/* Starts and stops the background threads: each repeats the step function of its file. */
#include <assert.h>
#include <string.h>

#include "base/log.h"
#include "base/minmax.h"
#include "os/clock.h"
#include "store/clean_disk.h"
#include "store/read/early.h"
#include "store/store_int.h"

enum { RETRY_MS = 1000, INDEX_PAUSE_MS = 20 };

static int64_t flush(void *arg)
{
    struct store *s = arg;
    int64_t interval = s->conf.flushIntervalCommitLog;
    /* With asynchronous flush the log is not synced before the interval is over, unless a caller waits for it. */
    if (!s->sync_flush && clock_mono_ms() < s->flusher.last_ms + interval && !atomic_load(&s->flusher.waiters))
        return interval;
    flusher_step(s);
    s->flusher.last_ms = clock_mono_ms();
    /* Under high load the checkpointer must not wait for its next interval. */
    if (checkpointer_is_behind(s))
        repeater_wake(&s->threads[STORE_CHECKPOINTER]);
    return interval;
}

static int64_t index_records(void *arg)
{
    struct store *s = arg;
    int64_t n = indexer_step(s);
    if (n >= INDEX_ROUND)
        return 0; /* the index is far behind the log: continue without a pause */
    if (n == 0) {
        int64_t end = clog_max(s->log);
        waker_wait(&s->threads[STORE_INDEXER].wake, RETRY_MS);
        if (end == clog_max(s->log) && end == atomic_load(&s->indexer.pos))
            return 0;
    }
    /* This pause limits the cost of indexing single messages as they arrive. A query ends it. */
    waker_wait(&s->indexer.asked, INDEX_PAUSE_MS);
    return 0;
}

static int64_t until_checkpoint(const struct store *s)
{
    return s->conf.flushIntervalConsumeQueue < RETRY_MS ? s->conf.flushIntervalConsumeQueue : RETRY_MS;
}

static int64_t checkpoint(void *arg)
{
    struct store *s = arg;
    uint64_t asked = s->checkpointer.asked;
    checkpointer_step(s, false);
    s->checkpointer.tried = asked;
    age_clock_save(s, false);
    return until_checkpoint(s);
}

/* Not on the checkpointer's thread: its syncs take longest just when a flood fills the disk. */
static int64_t clean(void *arg)
{
    struct store *s = arg;
    const struct store_early *early = s->early;
    clean_step(s);
    if (early && !atomic_load(&s->dead) && early->step(early->arg))
        return 0;
    return min_i64(s->conf.cleanResourceInterval, RETRY_MS);
}

static int64_t last_file(const struct store *s)
{
    return clog_max(s->log) / clog_segment_size(s->log);
}

static int64_t prepare(void *arg)
{
    struct store *s = arg;
    preparer_step(s);
    int64_t due_ms = disk_probe_step(s);
    return due_ms < RETRY_MS ? due_ms : RETRY_MS;
}

static int64_t compact(void *arg)
{
    compaction_run(((struct store *)arg)->compaction, false);
    return RETRY_MS;
}

static const struct {
    const char *name;
    int64_t (*step)(void *store);
} work[STORE_THREADS] = {
    [STORE_FLUSHER] = {"store-flush", flush},          [STORE_PREPARER] = {"store-prepare", prepare},
    [STORE_CHECKPOINTER] = {"store-ckpt", checkpoint}, [STORE_INDEXER] = {"store-index", index_records},
    [STORE_COMPACTOR] = {"store-compact", compact},    [STORE_CLEANER] = {"store-clean", clean},
};

int preparer_step(struct store *s)
{
    assert(store_on_thread(s, STORE_PREPARER));
    store_keep_files(s);
    int64_t last = last_file(s);
    int r = clog_prepare(s->log);
    if (s->cleaner.prepared_in != last) { /* a new file has taken its space */
        s->cleaner.prepared_in = last;
        clean_disk_need_room(s);
    }
    if (r)
        LOG_LIMITED(
            LOG_ERROR, "store",
            "cannot create the next commit log file in %s: %s; messages are refused when the current one is full",
            clog_dirs_text(s->log), strerror(-r));
    if (clog_reclaim(s->log)) /* the cleaners may be waiting for the space of a deleted file */
        clean_disk_wake(s);
    return r;
}

static void need_segment(void *arg)
{
    repeater_wake(&((struct store *)arg)->threads[STORE_PREPARER]);
}

void store_stop_threads(struct store *s)
{
    for (int i = 0; i < STORE_THREADS; i++)
        repeater_end(&s->threads[i]);
    for (int i = STORE_THREADS - 1; i >= 0; i--)
        repeater_stop(&s->threads[i]);
    clog_on_need(s->log, NULL, NULL);
    s->running = false;
}

int store_start_threads(struct store *s, struct err *err)
{
    clog_on_need(s->log, need_segment, s);
    if (s->sync_flush)
        clog_prewrite(s->log);
    s->running = true;
    s->flusher.last_ms = clock_mono_ms();
    for (int i = 0; i < STORE_THREADS; i++) {
        bool wanted = i == STORE_INDEXER ? s->index != NULL : i != STORE_COMPACTOR || s->compaction;
        int64_t rest = i == STORE_CHECKPOINTER || i == STORE_CLEANER ? until_checkpoint(s) : 0;
        if (wanted && repeater_start_after(&s->threads[i], rest, work[i].name, work[i].step, s, err)) {
            store_stop_threads(s);
            return -1;
        }
    }
    return 0;
}
