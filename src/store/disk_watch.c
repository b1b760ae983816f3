/*
 * A disk that hangs often works for an instant in between. So a long call is remembered after its end, and the memory
 * fades at half the speed of the clock: the longer the disk has hung, the longer it takes to count as working again.
 *
 * The time in which the whole process has stood still is not the disk's, so the watch begins anew after it.
 */
#include <errno.h>

#include "base/log.h"
#include "base/minmax.h"
#include "model/disk_limits.h"
#include "os/clock.h"
#include "os/standstill.h"
#include "store/clean.h"
#include "store/store_int.h"

enum {
    REMEMBER_MAX_MS = 10000,
    FADING = 2,
    /* Limit for syncs that no send waits for. Under load a working disk needs seconds for them. */
    BACKGROUND_SYNC_MS = 5000,
    /* The disk hangs after twice osPageCacheBusyTimeOutMills, which counts as at least this long. */
    BUSY_LEAST_MS = 1000,
    /* A disk that hangs along with the master's has to show that before the master counts as slow or hanging. */
    PROBE_MS = 800,
};

/* Less than the gap to diskSpaceCleanForciblyRatio, around which a disk stays that deletes early to make room. */
#define NEARLY_FULL_MARGIN 0.025

/* Returns the time, or the end of a later standstill. */
static int64_t counts_from(int64_t ms)
{
    const int64_t ended_ms = standstill_ended_ms();
    return ended_ms ? max_i64(ms, ended_ms) : ms;
}

/* A call that ends together with a standstill may be remembered before anybody has noticed that. */
static int64_t remembered_ms(const struct disk_timer *t, int64_t now)
{
    const int64_t began = t->began;
    return counts_from(began) == began ? (t->forgotten - now) / FADING : 0;
}

void disk_timer_remember(struct disk_timer *t, int64_t took_ms, int64_t now)
{
    const int64_t began = counts_from(now - took_ms), kept_ms = min_i64(now - began, REMEMBER_MAX_MS);
    if (kept_ms <= remembered_ms(t, now))
        return;
    t->forgotten = now + FADING * kept_ms;
    t->began = began;
}

int64_t disk_timer_running_ms(const struct disk_timer *t)
{
    int64_t since = atomic_load_explicit(&t->since, memory_order_acquire);
    return since ? clock_mono_ms() - counts_from(since) : 0;
}

static void look_at_wait(int64_t wait_ms, int64_t limit_ms, struct disk_facts *out)
{
    if (wait_ms > out->wait_ms)
        out->wait_ms = wait_ms;
    out->is_overdue |= wait_ms >= limit_ms;
}

static void look_at_timer(const struct disk_timer *t, int64_t limit_ms, struct disk_facts *out)
{
    int64_t running = disk_timer_running_ms(t);
    int64_t remembered = remembered_ms(t, clock_mono_ms());
    look_at_wait(running > remembered ? running : remembered, limit_ms, out);
}

static void look_at_error(int error, struct disk_facts *out)
{
    if (error == -ENOSPC || error == -EDQUOT)
        out->is_full = true;
    else if (error)
        out->fails = true;
}

void store_disk_facts(const struct store *s, struct disk_facts *out)
{
    const struct disk_watch *w = &s->disk;
    uint32_t flags = atomic_load(&s->flags);
    int64_t busy_ms = s->conf.osPageCacheBusyTimeOutMills;
    int64_t append_limit = 2 * (busy_ms > BUSY_LEAST_MS ? busy_ms : BUSY_LEAST_MS);
    int64_t sync_limit = s->sync_flush || append_limit > BACKGROUND_SYNC_MS ? append_limit : BACKGROUND_SYNC_MS;
    *out = (struct disk_facts){.append_ms = disk_timer_running_ms(&w->append),
                               .is_full = (flags & STORE_DISK_FULL) || w->is_full,
                               .is_nearly_full = w->is_nearly_full,
                               .fails = (flags & (STORE_QUEUE_ERROR | STORE_INDEX_ERROR)) || atomic_load(&s->dead),
                               .folders = clog_dirs_text(s->log)};
    look_at_timer(&w->append, append_limit, out);
    look_at_timer(&w->sync, sync_limit, out);
    look_at_timer(&w->probe, sync_limit, out);
    /* The probe's thread may hang in other work, as when it creates the next file of the log. */
    if (w->has_probed && !atomic_load(&s->dead))
        look_at_wait(clock_mono_ms() - counts_from(w->synced_ms) - PROBE_MS, sync_limit, out);
    look_at_error(clog_error(s->log), out);
    look_at_error(w->probe_error, out);
}

/* ---- the probe ---- */

void store_probe_disk(struct store *s)
{
    s->disk.probes = true;
}

/* As for the cleaner, the log is as full as the emptiest of its folders. */
static double used_ratio(struct store *s)
{
    double log = -1, used, queues = clean_disk_ratio(s->fs, s->conf.storePathRootDir);
    for (size_t i = 0; store_log_dir(s, i, &used); i++)
        if (used >= 0 && (log < 0 || used < log))
            log = used;
    return log > queues ? log : queues;
}

int64_t disk_probe_step(struct store *s)
{
    struct disk_watch *w = &s->disk;
    if (!w->probes || atomic_load(&s->dead))
        return INT64_MAX;
    /* Unless the log grows fast, the cleaner looks only every 10 s. So a master moves before it refuses sends. */
    double used = used_ratio(s), limit = disk_limit_refuses(s->conf.diskSpaceWarningLevelRatio);
    w->is_nearly_full = used > limit - NEARLY_FULL_MARGIN;
    w->is_full = used > limit && !s->cleaner.is_urgent; /* then it looks all the time, and may be making room */
    if (!w->has_probed) {                               /* this thread starts late if queues are rebuilt first */
        w->synced_ms = clock_mono_ms();
        w->has_probed = true;
    }
    int64_t now = clock_mono_ms(), due_ms = w->synced_ms + PROBE_MS - now;
    if (w->probe_error == 0 && (due_ms > 0 || w->sync.since))
        return due_ms > 0 ? due_ms : PROBE_MS;
    disk_timer_begin(&w->probe, now);
    int r = sync_mark_probe(&s->sync_mark, s->fs);
    w->synced_ms = clock_mono_ms();
    disk_timer_end(&w->probe, clock_mono_ms());
    if (r)
        LOG_LIMITED(LOG_ERROR, "store", "cannot write to %s: %s", s->abort_path, strerror(-r));
    w->probe_error = r;
    return PROBE_MS;
}
