/* The checkpointer: writes queue entries from memory to their files. From time to time it syncs the files and records
 * in the checkpoint how far log, queues and index are durable. */
#include <assert.h>
#include <errno.h>

#include "base/log.h"
#include "base/minmax.h"
#include "os/clock.h"
#include "os/thread.h"
#include "store/deletion_int.h"
#include "store/queue_ends.h"
#include "store/replica.h"
#include "store/store_int.h"

enum {
    /* Bytes of new log after which files are synced; a start after a crash reads about as much log. */
    SYNC_BYTES = 64 << 20,
    SYNC_AT_LEAST_MS = 300, /* shortest time between two syncs; longer if the last sync took longer */
    QUEUES_PER_MS = 10,     /* saving the ends visits all queues, so the pause after it grows with their number */
};

static bool sync_is_due(const struct store *s, int64_t now, int64_t log_end)
{
    int64_t since = now - s->checkpointer.last_sync_ms;
    if (log_end == s->checkpointer.last_sync_end && !(s->compaction && compaction_is_dirty(s->compaction)))
        return false;
    if (since >= s->conf.flushConsumeQueueThoroughInterval)
        return true;
    int64_t pause = s->checkpointer.sync_took_ms;
    return log_end - s->checkpointer.last_sync_end >= SYNC_BYTES &&
           since >= (pause > SYNC_AT_LEAST_MS ? pause : SYNC_AT_LEAST_MS);
}

bool checkpointer_is_behind(const struct store *s)
{
    return clog_max(s->log) - atomic_load_explicit(&s->checkpointer.last_sync_end, memory_order_relaxed) >= SYNC_BYTES;
}

/* Writes the checkpoint. Log and queues are durable up to the new offsets already, so after a crash during this call
 * the next start only reads a little more log. */
static bool write_checkpoint(struct store *s, int64_t log_mark, int64_t queues_mark, int64_t queues_time)
{
    struct err err;
    uint32_t folders = queues_folders(s);
    assert(log_mark <= clog_max(s->log) && queues_mark <= clog_max(s->log));
    pthread_mutex_lock(&s->ckpt_lock);
    /* This can lower the time in the checkpoint, which is right: the clock may have been set back. */
    if (s->flushed_time > 0)
        s->ckpt.log_time = s->flushed_time;
    if (queues_time > 0)
        s->ckpt.queues_time = queues_time;
    /* Java brokers cannot read the shared files of small queues. With a time of 0 they rebuild all queues. */
    if (cq_set_shares(s->queues))
        s->ckpt.queues_time = 0;
    s->ckpt.shared_mark = cq_set_shared_mark(s->queues);
    s->ckpt.have_marks = true;
    s->ckpt.log_mark = log_mark;
    s->ckpt.folders = folders;
    s->ckpt.queues_mark = queues_mark;
    struct checkpoint copy = s->ckpt;
    pthread_mutex_unlock(&s->ckpt_lock);
    if (checkpoint_write(&copy, s->fs, s->checkpoint_path, &err) == 0) {
        s->checkpointer.saved_mark = min_i64(log_mark, queues_mark);
        return true;
    }
    LOG_LIMITED(LOG_ERROR, "store", "%s", err.text);
    if (err.code == EIO)
        store_die(s, "writing the checkpoint failed", err.code);
    return false;
}

/* Syncs the compaction logs. queues_mark and queues_time in the checkpoint also promise that compaction logs are
 * durable, so *mark and *time are lowered if compaction logs are behind. */
static int sync_compaction(struct store *s, int64_t log_end, int64_t *mark, int64_t *time)
{
    struct err err;
    int64_t until;
    if (s->compaction == NULL)
        return 0;
    if (compaction_sync(s->compaction, &err) != PERSIST_OK) {
        store_die(s, "syncing a compaction log failed", err.code);
        return -1;
    }
    int64_t safe = compaction_safe_end(s->compaction, log_end, &until);
    if (safe < *mark)
        *mark = safe;
    if (until < *time)
        *time = until;
    return 0;
}

/* Writes exact log offsets to the checkpoint after a recovery that chose its first file by time, so that the next
 * recovery begins at these offsets. Choosing by time again could miss queue entries that are not durable yet: if the
 * clock was set back, a newer file could look old enough. */
void checkpointer_note_recovered(struct store *s)
{
    int64_t mark = s->begun_by_file, time = 0;
    if (sync_compaction(s, mark, &mark, &time) == 0)
        write_checkpoint(s, clog_flushed(s->log), mark, time);
}

void checkpointer_note_rebuilt(struct store *s, int64_t queues_mark)
{
    write_checkpoint(s, s->visible_to, queues_mark, 0);
}

void checkpointer_distrust_queues(struct store *s)
{
    pthread_mutex_lock(&s->ckpt_lock);
    s->ckpt.queues_time = 0;
    pthread_mutex_unlock(&s->ckpt_lock);
    write_checkpoint(s, clog_flushed(s->log), 0, 0);
}

/* Returns false if the store has to stop. Without the ends, as on a full disk, the checkpoint can still be written. */
static bool save_ends(struct store *s, int64_t queues_mark, int64_t now)
{
    struct err err;
    if (now < s->checkpointer.ends_due_ms)
        return true;
    bool saved = queue_ends_save(s, queues_mark, &err) == 0;
    if (!saved)
        LOG_LIMITED(LOG_ERROR, "store", "%s", err.text);
    if (!saved && err.code == EIO) {
        store_die(s, "saving the ends of the queues failed", err.code);
        return false;
    }
    s->checkpointer.ends_due_ms = saved ? now + (int64_t)store_queue_count(s) / QUEUES_PER_MS : 0;
    return true;
}

void checkpointer_step(struct store *s, bool force)
{
    assert(store_on_thread(s, STORE_CHECKPOINTER));
    struct err err;
    int64_t now = clock_mono_ms(), written_to;
    if (atomic_load(&s->dead))
        return;
    uint64_t asked = atomic_load(&s->checkpointer.asked);
    force |= asked != atomic_load(&s->checkpointer.done);
    bool early = now - s->checkpointer.last_persist_ms < s->conf.flushIntervalConsumeQueue;
    if (!force && early && !sync_is_due(s, now, clog_max(s->log)))
        return;
    s->checkpointer.last_persist_ms = now;
    if (store_queues_are_lost(s) || !deletions_save(s))
        return;
    queues_reclaim(s);
    if (s->compaction)
        compaction_copy(s->compaction, force);
    pthread_mutex_lock(&s->append.lock);
    int64_t log_end = clog_max(s->log), time = s->append.last_time;
    pthread_mutex_unlock(&s->append.lock);
    bool sync = force || sync_is_due(s, now, log_end);
    enum persist_result r = queues_persist(s, sync, log_end, &written_to, &err);
    if (r == PERSIST_FATAL) {
        store_die(s, "syncing consume queues failed", err.code);
        return;
    }
    if (r == PERSIST_RETRY) {
        LOG_LIMITED(LOG_ERROR, "store", "%s", err.text);
        store_flag_set(s, STORE_QUEUE_ERROR);
        return;
    }
    store_flag_clear(s, STORE_QUEUE_ERROR);
    if (!sync)
        return;
    if (written_to < log_end)
        time = 0;
    if (sync_compaction(s, log_end, &written_to, &time))
        return;
    assert(r == PERSIST_OK && written_to <= log_end); /* a recovery trusts all entries below this mark */
    if (!save_ends(s, written_to, now))
        return;
    if (write_checkpoint(s, clog_flushed(s->log), written_to, time))
        atomic_store(&s->checkpointer.done, asked);
    s->checkpointer.last_sync_ms = clock_mono_ms();
    s->checkpointer.sync_took_ms = s->checkpointer.last_sync_ms - now;
    atomic_store_explicit(&s->checkpointer.last_sync_end, log_end, memory_order_relaxed);
}

bool store_checkpoint(struct store *s, int64_t timeout_ms)
{
    uint64_t number = atomic_fetch_add(&s->checkpointer.asked, 1) + 1;
    int64_t until = clock_mono_ms() + timeout_ms;
    repeater_wake(&s->threads[STORE_CHECKPOINTER]);
    while (atomic_load(&s->checkpointer.done) < number && !atomic_load(&s->dead) && clock_mono_ms() < until)
        thread_sleep_ms(1);
    return atomic_load(&s->checkpointer.done) >= number;
}

bool checkpointer_try(struct store *s)
{
    if (!s->running) {
        checkpointer_step(s, true);
        return true;
    }
    uint64_t number = atomic_fetch_add(&s->checkpointer.asked, 1) + 1;
    repeater_wake(&s->threads[STORE_CHECKPOINTER]);
    while (s->checkpointer.tried < number && !store_stopping(s))
        thread_sleep_ms(2);
    return s->checkpointer.tried >= number && !atomic_load(&s->dead);
}
