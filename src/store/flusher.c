/* The flusher: makes the log durable and, with synchronous flush, visible. Group commit needs no extra code: each sync
 * covers everything written during the previous one. */
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "base/minmax.h"
#include "os/clock.h"
#include "store/store_int.h"

enum {
    PUBLISH_AT_ONCE = 256, /* maximum number of entries made visible before the append lock is released */
    SETTINGS_RETRY_MS = 200,
};

/* A sync counts only when its messages are visible, so that a producer that has its answer can read the message. */
int64_t store_flushed(const struct store *s)
{
    int64_t flushed = clog_flushed(s->log); /* first: whoever sees a new sync also sees that it is held back */
    return min_i64(flushed, atomic_load(&s->flusher.held_at));
}

int64_t store_last_time(struct store *s)
{
    pthread_mutex_lock(&s->append.lock);
    int64_t last = s->append.last_time;
    pthread_mutex_unlock(&s->append.lock);
    return last;
}

int64_t store_log_begin(const struct store *s)
{
    return clog_min(s->log);
}

int64_t store_log_end(const struct store *s)
{
    return clog_max(s->log);
}

bool store_log_is_near(const struct store *s, int64_t offset)
{
    return clog_max(s->log) - offset <= s->reads.memory_bytes / 100 * s->conf.accessMessageInMemoryMaxRatio;
}

void store_want_flush(struct store *s)
{
    repeater_wake(&s->threads[STORE_FLUSHER]);
}

bool store_sync_flush(const struct store *s)
{
    return s->sync_flush;
}

const struct spread *store_flush_times(const struct store *s)
{
    return &s->flusher.times;
}

int64_t store_flushing_ms(const struct store *s)
{
    return disk_timer_running_ms(&s->disk.sync);
}

bool store_lost_synced(const struct store *s)
{
    return s->lost_synced;
}

bool store_lost_power(const struct store *s)
{
    return s->lost_power;
}

bool store_is_copy(const struct store *s)
{
    return s->is_copy;
}

bool store_was_killed(const struct store *s)
{
    return s->abort_file == ABORT_NOT_CLEAN;
}

void store_die(struct store *s, const char *what, int code)
{
    char text[256];
    snprintf(text, sizeof text, "%s in %s: %s; stopping now, the next start recovers from the commit log", what,
             clog_dirs_text(s->log), strerror(code));
    store_die_of(s, text);
}

void store_die_of(struct store *s, const char *text)
{
    if (atomic_exchange(&s->dead, true))
        return;
    store_note_failed_sync(s);
    LOG(LOG_ERROR, "store", "%s", text);
    store_flag_set(s, STORE_NOT_WRITABLE);
    if (s->events.fatal)
        s->events.fatal(s->events.arg, text);
}

struct arrival {
    struct cq *q;
    uint64_t loops;
};

/* Makes up to PUBLISH_AT_ONCE queue entries visible whose records are durable and replicated. False: none are left. */
static bool publish_some(struct store *s)
{
    struct arrival arrivals[PUBLISH_AT_ONCE];
    size_t n = 0, done = 0;
    pthread_mutex_lock(&s->append.lock);
    int64_t end = store_visible_end(s);
    while (s->append.pending_count && done < PUBLISH_AT_ONCE) {
        struct pending_publish *p = &s->append.pending[s->append.pending_head];
        if (p->end > end)
            break;
        uint64_t loops = cq_publish(p->q, p->max);
        if (loops) {
            cq_borrow(p->q);
            arrivals[n++] = (struct arrival){p->q, loops};
        }
        s->append.pending_head = (s->append.pending_head + 1) & (s->append.pending_cap - 1);
        s->append.pending_count--;
        done++;
    }
    pthread_mutex_unlock(&s->append.lock);
    for (size_t i = 0; i < n; i++)
        if (s->events.arrived)
            s->events.arrived(s->events.arg, arrivals[i].q, arrivals[i].loops);
    return done == PUBLISH_AT_ONCE;
}

static void publish(struct store *s)
{
    while (publish_some(s))
        ;
}

static void wake_senders(struct store *s, int64_t flushed)
{
    if (atomic_load(&s->flusher.waiters)) {
        pthread_mutex_lock(&s->flusher.lock);
        pthread_cond_broadcast(&s->flusher.done);
        pthread_mutex_unlock(&s->flusher.lock);
    }
    if (s->events.flushed)
        s->events.flushed(s->events.arg, flushed);
}

void store_publish(struct store *s)
{
    publish(s);
    wake_senders(s, -1);
}

/* Makes the settings of topics and groups durable: without them messages would be lost after a crash. Call before the
 * log is synced: if the disk is full, the sync is then postponed, and senders wait. */
static bool settings_durable(struct store *s)
{
    struct err err;
    int64_t now = clock_mono_ms();
    if (s->events.flushing == NULL)
        return true;
    if (now < s->flusher.settings_retry)
        return false;
    if (s->events.flushing(s->events.arg, &err) == 0)
        return true;
    LOG_LIMITED(LOG_ERROR, "store", "%s", err.text);
    if (err.code == ENOSPC || err.code == EDQUOT || err.code == ENOMEM)
        s->flusher.settings_retry = now + SETTINGS_RETRY_MS;
    else
        store_die(s, "syncing the topic and group configuration failed", err.code);
    return false;
}

static int64_t confirmed_offset(const struct store *s)
{
    int64_t confirmed = atomic_load(&s->confirmed);
    return confirmed == INT64_MAX ? 0 : confirmed;
}

void flusher_step(struct store *s)
{
    assert(store_on_thread(s, STORE_FLUSHER));
    if (atomic_load(&s->dead))
        return;
    pthread_mutex_lock(&s->append.lock);
    int64_t target = clog_max(s->log), time = s->append.last_time;
    pthread_mutex_unlock(&s->append.lock);
    if (target <= clog_flushed(s->log) && !clog_sync_failed(s->log)) {
        if (confirmed_offset(s) > s->sync_mark.confirmed)
            sync_mark_set(&s->sync_mark, s->fs, s->sync_mark.offset, confirmed_offset(s));
        return;
    }
    /* Until topics and groups are durable the log is not synced, so sends wait. A store that is closing syncs it
     * anyway, since it answers no sends. */
    if (s->sync_flush && !settings_durable(s) && !store_stopping(s))
        return;
    atomic_store(&s->flusher.held_at, clog_flushed(s->log));
    int64_t began = clock_mono_ns();
    disk_timer_begin(&s->disk.sync, began / 1000000);
    int r = clog_sync(s->log, target);
    int64_t ended = clock_mono_ns();
    spread_add(&s->flusher.times, (ended - began) / 1000, 1);
    atomic_store_explicit(&s->disk.synced_ms, ended / 1000000, memory_order_relaxed);
    disk_timer_end(&s->disk.sync, ended / 1000000);
    if (r) {
        atomic_store(&s->flusher.held_at, INT64_MAX);
        if (!store_log_is_lost(s))
            store_die(s, "syncing the commit log failed", -r);
        return;
    }
    assert(!s->running || clog_flushed(s->log) >= target); /* the sync mark must not overstate */
    pthread_mutex_lock(&s->ckpt_lock);
    s->flushed_time = time;
    pthread_mutex_unlock(&s->ckpt_lock);
    publish(s);
    atomic_store(&s->flusher.held_at, INT64_MAX);
    wake_senders(s, clog_flushed(s->log));
    /* Last, so that the sends of this sync do not wait for it. */
    sync_mark_set(&s->sync_mark, s->fs, target, confirmed_offset(s));
}
