/* Cleaning: empties the trash, deletes expired commit log files, then removes the entries of deleted records from queues
 * and index. */
#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/array.h"
#include "base/log.h"
#include "model/disk_limits.h"
#include "os/clock.h"
#include "store/clean.h"
#include "store/deletion_int.h"
#include "store/store_int.h"
#include "store/trash.h"

enum {
    FIRST_ROUND_MS = 60000,  /* delay between the start and the first round of cleaning, as in Java */
    NO_ROOM_ROUND_MS = 1000, /* interval of cleaning while the next commit log file cannot be created */
    MANUAL_ROUNDS = 20,
    SLICE_MS = 50,
    MISSING_MS = 60000, /* time after which a log file without a name counts as deleted */
};

struct cleaning_round {
    struct store *s;
    struct clean_rules rules;
    struct clean_state state;
    bool answered;       /* the broker has said where messages wait */
    int64_t needed_from; /* its answer */
    int64_t mtime;       /* of the oldest file */
};

static int64_t first_mtime(void *arg)
{
    struct cleaning_round *r = arg;
    return r->mtime = clog_first_mtime(r->s->log, r->state.now_ms);
}

static int remove_first(struct store *s, enum retention_cause cause)
{
    char path[FS_PATH_SIZE];
    clog_file_path(s->log, clog_min(s->log), path, sizeof path);
    int64_t time, end = clog_min(s->log) + clog_segment_size(s->log);
    /* The consume queue entries of a log file must be durable before the file is deleted, and recovery must begin behind
     * it: without the log they could not be rebuilt after a crash, and the end of a queue would be unknown. On a full
     * disk the file is deleted anyway, which makes room for the entries. */
    if (s->ckpt.queues_mark < end || s->ckpt.log_mark < end)
        checkpointer_step(s, true);
    /* A loss of power can bring a deleted file back. Without its last records the log would end there. */
    if (clog_flushed(s->log) < end)
        return 0;
    /* Messages of compaction topics must be in their compaction logs before a commit log file is deleted. */
    if (s->compaction && compaction_safe_end(s->compaction, end, &time) < end)
        return 0;
    if (s->older && s->older->safe_end(s->older->arg) < end) {
        if (s->checkpointer.kept_end != end)
            LOG(LOG_WARN, "store", "keeping the expired commit log file %s: it is not in tiered storage yet", path);
        s->checkpointer.kept_end = end;
        return 0;
    }
    const struct store_keeper *k = s->cleaner.keeper;
    if (k && clog_segments(s->log) > 1 &&
        (s->cleaner.keep_error = k->keep(k->arg, clog_min(s->log), end, cause != RETENTION_EXPIRED)) != 0)
        return 0;
    int r = clog_remove_first(s->log);
    if (r == -ENOENT)
        LOG(LOG_WARN, "store", "the commit log file %s was deleted by another program: its messages are lost", path);
    else if (r > 0 && cause == RETENTION_FORCED)
        LOG(LOG_WARN, "store", "deleted the commit log file %s before its time: the disk is full", path);
    else if (r > 0)
        LOG(LOG_INFO, "store", "deleted the expired commit log file %s", path);
    /* The log has given the file up even if it could not be removed. */
    if (r && s->cleaner.deleted)
        s->cleaner.deleted(s->cleaner.arg, end - clog_segment_size(s->log), end, cause);
    return r == -ENOENT ? 1 : r;
}

/* The trash is emptied only when its own disk fills. The log may be on another one, or have only a share of it. */
static int remove_expired(const struct cleaning_round *r)
{
    int removed = remove_first(r->s, RETENTION_EXPIRED);
    return removed == 0 && r->s->cleaner.keep_error == -EBUSY && clean_is_forced(&r->rules, &r->state)
               ? remove_first(r->s, RETENTION_FORCED)
               : removed;
}

/* Removes the oldest file, unless messages may wait in it and the disk has room. */
static int remove_unneeded(void *arg)
{
    struct cleaning_round *r = arg;
    struct store *s = r->s;
    struct cleaner *c = &s->cleaner;
    int64_t end = clog_min(s->log) + clog_segment_size(s->log);
    bool expired = clean_is_expired(&r->rules, &r->state, r->mtime);
    if (expired && (c->deleted == NULL || (r->answered && end <= r->needed_from)))
        return remove_expired(r);
    if (clean_is_forced(&r->rules, &r->state))
        return expired && end > c->held_end ? remove_expired(r) : remove_first(s, RETENTION_FORCED);
    if (r->answered && c->held_end != end) {
        LOG(LOG_INFO, "store",
            "keeping the expired commit log below offset %" PRId64
            " until the messages that wait in it are stored anew",
            end);
        c->held_end = end;
    }
    atomic_store(&c->question, end);
    return 0;
}

/* Pauses between two removals, in short steps, so that it can end early when the store is closed. */
static bool pause_removing(void *arg, int ms)
{
    struct store *s = ((struct cleaning_round *)arg)->s;
    checkpointer_step(s, false); /* the keeper may have taken seconds */
    for (; ms > 0 && !store_stopping(s); ms -= SLICE_MS) {
        struct timespec t = {.tv_nsec = (ms < SLICE_MS ? ms : SLICE_MS) * 1000000L};
        nanosleep(&t, NULL);
    }
    return !store_stopping(s);
}

/* Reads a number from 0 to 1, as in Java's files; 1 for any other text. */
static double part_of(const char *text)
{
    char *end;
    double part = strtod(text ? text : "", &end);
    return end != text && part >= 0 && part <= 1 ? part : 1;
}

/* Returns the rules for cleaning as configured at the moment. *when holds the text of deleteWhen; the caller frees
 * it. */
static struct clean_rules rules_now(struct store *s, char **when)
{
    pthread_mutex_lock(&s->conf_lock);
    const struct store_conf *c = &s->conf;
    *when = strdup(c->deleteWhen ? c->deleteWhen : "");
    struct clean_rules rules = {
        .delete_when = *when ? *when : "",
        .reserved_hours = c->fileReservedTime,
        .max_used_percent = c->diskMaxUsedSpaceRatio,
        .forcibly_percent = c->diskSpaceCleanForciblyRatio,
        .warning_percent = c->diskSpaceWarningLevelRatio,
        .share_forcibly = part_of(c->logicalDiskSpaceCleanForciblyThreshold),
        .may_force = c->cleanFileForciblyEnable,
        .files_max = c->deleteFileBatchMax,
        .pause_ms = c->deleteCommitLogFilesInterval,
    };
    pthread_mutex_unlock(&s->conf_lock);
    return rules;
}

/* Returns whether the next commit log file cannot be created for lack of space, and not because the disk is broken. */
static bool is_short_of_room(struct store *s)
{
    const struct clog_dirs *dirs = clog_dirs(s->log);
    bool known = false;
    for (size_t i = 0; i < dirs->count; i++) {
        int64_t total, usable;
        if (dirs->items[i].read_only || s->fs->space(s->fs, dirs->items[i].path, &total, &usable))
            continue;
        if (usable >= clog_segment_size(s->log))
            return false;
        known = true;
    }
    return known && clog_problem(s->log) != NULL;
}

/* Returns the disk usage of the commit log folder with the most free space, by which Java's rules also decide: a full
 * folder gets no new file while another one has room. */
static double log_ratio(struct store *s, int forcibly_percent)
{
    const struct clog_dirs *dirs = clog_dirs(s->log);
    double least = -1;
    for (size_t i = 0; i < dirs->count; i++) {
        struct clog_dir *dir = &dirs->items[i];
        double ratio = clean_disk_ratio(s->fs, dir->path);
        if (dir->read_only)
            continue;
        clog_dir_set_full(dir, ratio > disk_limit_oldest(forcibly_percent));
        clog_dir_set_failed(dir, false); /* files may be created in this folder again */
        if (ratio >= 0 && (least < 0 || ratio < least))
            least = ratio;
    }
    return least;
}

/* Measures the log by the broker's share of its disks, if other brokers use them, too. */
static void take_share(struct store *s, struct clean_state *state, int64_t retained)
{
    const struct clog_dirs *dirs = clog_dirs(s->log);
    int64_t total, usable;
    double share = 0;
    for (size_t i = 0; s->conf.replicasPerDiskPartition > 1 && i < dirs->count; i++)
        if (!dirs->items[i].read_only && s->fs->space(s->fs, dirs->items[i].path, &total, &usable) == 0)
            share += (double)total / s->conf.replicasPerDiskPartition;
    if (share <= 0)
        return;
    state->share_ratio = (double)(clog_max(s->log) - clog_min(s->log) + retained) / share;
    state->file_ratio = (double)clog_segment_size(s->log) / share;
}

static struct clean_state state_now(struct store *s, const struct clean_rules *rules, bool answered)
{
    struct clean_state state = {0};
    const struct store_keeper *k = s->cleaner.keeper;
    int left = atomic_load_explicit(&s->checkpointer.clean_now, memory_order_relaxed);
    int64_t retained = k ? k->tend(k->arg, left == MANUAL_ROUNDS) : 0; /* first: it may make room */
    state.age_paused = !store_age_now(s, &state.now_ms);
    time_t seconds = (time_t)(s->fs->now_ms(s->fs) / 1000);
    struct tm tm;
    localtime_r(&seconds, &tm);
    state.hour = tm.tm_hour;
    state.log_ratio = log_ratio(s, rules->forcibly_percent);
    state.queue_ratio = clean_disk_ratio(s->fs, s->conf.storePathRootDir);
    take_share(s, &state, retained);
    state.no_room = is_short_of_room(s);
    state.was_full = atomic_load(&s->flags) & STORE_DISK_FULL;
    state.manual = left > 0;
    if (left == MANUAL_ROUNDS || (left > 0 && !answered))
        atomic_store_explicit(&s->checkpointer.clean_now, left - 1, memory_order_relaxed);
    return state;
}

static void take_outcome(struct store *s, const struct clean_state *state, const struct clean_outcome *out)
{
    if (out->full && !state->was_full) {
        store_flag_set(s, STORE_DISK_FULL);
        LOG(LOG_ERROR, "store",
            "the disk of %s is %.0f%% full (diskSpaceWarningLevelRatio): refusing messages until there is room again",
            clog_dirs_text(s->log),
            (state->log_ratio > state->queue_ratio ? state->log_ratio : state->queue_ratio) * 100);
    } else if (!out->full && state->was_full) {
        store_flag_clear(s, STORE_DISK_FULL);
        LOG(LOG_INFO, "store", "the disk of %s has room again: accepting messages", clog_dirs_text(s->log));
    }
    if (out->error)
        LOG_LIMITED(LOG_ERROR, "store", "cannot delete the oldest commit log file in %s: %s", clog_dirs_text(s->log),
                    strerror(-out->error));
    else if (out->at_once && out->removed == 0)
        LOG_LIMITED(LOG_WARN, "store",
                    "the disk of %s is nearly full, and no commit log file is left to delete; free some space",
                    clog_dirs_text(s->log));
}

static bool is_due(struct store *s)
{
    int64_t now = clock_mono_ms(), wait = s->conf.cleanResourceInterval;
    if (s->checkpointer.last_clean_ms == 0)
        s->checkpointer.last_clean_ms = now + FIRST_ROUND_MS - wait;
    if (clog_problem(s->log) && wait > NO_ROOM_ROUND_MS) {
        wait = NO_ROOM_ROUND_MS;
        if (s->checkpointer.last_clean_ms > now)
            s->checkpointer.last_clean_ms = now - wait;
    }
    bool asked = atomic_load_explicit(&s->checkpointer.clean_now, memory_order_relaxed) == MANUAL_ROUNDS;
    if (!asked && atomic_load(&s->cleaner.answer) == 0 && now - s->checkpointer.last_clean_ms < wait)
        return false;
    s->checkpointer.last_clean_ms = now;
    return true;
}

/* Closes the oldest files if another program has deleted them to make room; their space is used until they are closed.
 * A file may have been moved away for a moment, so that waits a while unless room is needed. If the log has several
 * folders, it is skipped, since one of them may just be unmounted. */
static int drop_deleted(struct store *s, bool needs_room)
{
    char path[FS_PATH_SIZE];
    struct fs_stat st;
    int64_t *since = &s->cleaner.missing_since;
    int n = 0;
    while (clog_dirs(s->log)->count == 1 && clog_segments(s->log) > 1) {
        clog_file_path(s->log, clog_min(s->log), path, sizeof path);
        if (s->fs->stat(s->fs, path, &st) != -ENOENT) {
            *since = 0;
            break;
        }
        if (*since == 0)
            *since = clock_mono_ms();
        bool gone = needs_room || clock_mono_ms() - *since >= MISSING_MS;
        if (store_log_is_lost(s) || !gone || remove_first(s, RETENTION_LOST) <= 0)
            break;
        n++;
    }
    return n;
}

/* Removes the items of the trash whose grace period is over and, while the disk is too full, the oldest ones. Returns
 * whether it has made room on such a disk. */
static bool empty_trash(struct store *s)
{
    struct trash t = trash_of(&s->conf, s->fs);
    struct trash_item *items;
    size_t n, i = 0;
    int64_t now, kept_since = INT64_MAX;
    bool ages = store_age_now(s, &now), full = trash_lacks_room(&t, 0) || is_short_of_room(s), was_full = full;
    if (!full && !(ages && now - s->cleaner.trash_oldest >= t.grace_ms))
        return false;
    int r = trash_list(&t, &items, &n);
    for (; r == 0 && i < n && (full || (ages && now - items[i].label.time_ms >= t.grace_ms)); i++) {
        if (!full && deletions_is_returning(s->deletions, str_from(items[i].label.topic))) {
            kept_since = items[i].label.time_ms < kept_since ? items[i].label.time_ms : kept_since;
            continue; /* its restore has begun in time, and needs it */
        }
        if ((r = trash_remove(&t, items[i].id)) == 0)
            LOG(LOG_INFO, "store", "removed %s from the trash: %s", items[i].id,
                full ? "the disk is nearly full" : "its grace period is over");
        full = full && (trash_lacks_room(&t, 0) || is_short_of_room(s));
    }
    if (r)
        LOG_LIMITED(LOG_ERROR, "store", "cannot empty the trash in %s: %s", t.root, strerror(-r));
    else if (kept_since != INT64_MAX)
        s->cleaner.trash_oldest = kept_since;
    else
        s->cleaner.trash_oldest = i < n && items[i].label.time_ms < now ? items[i].label.time_ms : now;
    free(items);
    return was_full && i > 0;
}

/* Messages that outlive the log go last: when the disk on which they are is so full that sends are refused, and the log
 * has nothing more to give. */
static bool force_keeper(struct store *s, const struct cleaning_round *r, const struct clean_outcome *out)
{
    const struct store_keeper *k = s->cleaner.keeper;
    return k && out->full && out->at_once && out->removed == 0 &&
           r->state.queue_ratio > disk_limit_oldest(r->rules.forcibly_percent) &&
           (clog_segments(s->log) <= 1 || s->cleaner.keep_error == -ENOSPC) &&
           k->make_room(k->arg, clog_segment_size(s->log));
}

/* Returns whether it has made room. */
static bool remove_files(struct store *s)
{
    char *when;
    bool emptied = empty_trash(s);
    int64_t answer = atomic_exchange(&s->cleaner.answer, 0);
    struct cleaning_round r = {.s = s, .rules = rules_now(s, &when), .answered = answer > 0, .needed_from = answer - 1};
    r.state = state_now(s, &r.rules, r.answered);
    struct clean_hands hands = {&r, first_mtime, remove_unneeded, pause_removing};
    /* If files were dropped, nothing else is deleted now: the next round measures how much space that has freed. */
    int removed = drop_deleted(s, r.state.no_room || r.state.was_full || clean_is_forced(&r.rules, &r.state));
    if (removed == 0) {
        s->cleaner.keep_error = 0;
        struct clean_outcome out = clean_round(&r.rules, &r.state, &hands);
        out.removed += force_keeper(s, &r, &out);
        take_outcome(s, &r.state, &out);
        removed = out.removed;
    }
    free(when);
    return emptied || removed > 0;
}

void clean_step(struct store *s)
{
    assert(store_on_thread(s, STORE_CHECKPOINTER));
    if (atomic_load(&s->dead) || !is_due(s))
        return;
    if (remove_files(s))
        /* the preparer closes the removed files, and may create the next one */
        repeater_wake(&s->threads[STORE_PREPARER]);
    int64_t log_min = clog_min(s->log);
    if (log_min <= s->checkpointer.cleaned_log_min)
        return;
    s->checkpointer.cleaned_log_min = log_min;
    int64_t queue_files = queues_truncate_front(s, log_min);
    int index_files = s->index ? index_clean(s->index, log_min) : 0;
    if (queue_files || index_files)
        LOG(LOG_INFO, "store",
            "the commit log now begins at offset %" PRId64 ": deleted %" PRId64
            " consume queue files and %d index files",
            log_min, queue_files, index_files);
}

void store_clean_now(struct store *s)
{
    atomic_store_explicit(&s->checkpointer.clean_now, MANUAL_ROUNDS, memory_order_relaxed);
    repeater_wake(&s->threads[STORE_CHECKPOINTER]);
}

void store_set_keeper(struct store *s, const struct store_keeper *keeper)
{
    s->cleaner.keeper = keeper;
}

void store_trim_queues(struct store *s)
{
    (void)queues_truncate_front(s, clog_min(s->log));
}

void store_retention_attach(struct store *s, retention_deleted_fn *deleted, void *arg)
{
    s->cleaner.deleted = deleted;
    s->cleaner.arg = arg;
}

int64_t store_retention_question(struct store *s)
{
    return atomic_exchange(&s->cleaner.question, 0);
}

void store_retention_postpone(struct store *s, int64_t question)
{
    int64_t none = 0;
    atomic_compare_exchange_strong(&s->cleaner.question, &none, question);
}

void store_retention_answer(struct store *s, int64_t needed_from)
{
    int64_t end = clog_max(s->log);
    atomic_store(&s->cleaner.answer, (needed_from < end ? needed_from : end) + 1);
    repeater_wake(&s->threads[STORE_CHECKPOINTER]);
}

struct unwanted {
    bool (*wanted)(void *arg, struct str topic);
    void *arg;
    struct str *topics; /* topic names; they point to memory of the queues */
    size_t n, cap;
};

static void note_unwanted(void *arg, struct cq *q)
{
    struct unwanted *u = arg;
    struct str topic = cq_topic(q);
    if (u->wanted(u->arg, topic))
        return;
    if (!ARRAY_ROOM(u->topics, &u->cap, u->n + 1))
        return; /* out of memory: the next call tries this topic again */
    u->topics[u->n++] = topic;
}

void store_clean_unused_queues(struct store *s, bool (*wanted)(void *arg, struct str topic), void *arg)
{
    struct unwanted u = {.wanted = wanted, .arg = arg};
    store_each_queue(s, note_unwanted, &u);
    if (u.n > 0)
        qsort(u.topics, u.n, sizeof u.topics[0], str_order);
    for (size_t i = 0; i < u.n; i++)
        if (i == 0 || !str_eq(u.topics[i], u.topics[i - 1]))
            store_delete_topic(s, u.topics[i]);
    free(u.topics);
}
