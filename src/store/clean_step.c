/* Cleaning: empties the trash, then deletes one log file or one part of the copies at a time, and measures again. A file
 * takes the same path whether it has expired or not: what waits in it is stored anew, and the keeper copies what outlives it. */
#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/array.h"
#include "base/log.h"
#include "base/minmax.h"
#include "model/disk_limits.h"
#include "os/clock.h"
#include "store/clean_disk.h"
#include "store/deletion_int.h"
#include "store/store_int.h"
#include "store/trash.h"

enum {
    FIRST_ROUND_MS = 60000, /* delay between the start and the first round of cleaning, as in Java */
    REFUSALS = 16,          /* a full disk begins no new file, so this many refused messages stand for one */
    MANUAL_ROUNDS = 20,
    SLICE_MS = 50,
    NO_SPACE_MS = 5000, /* pause after copies have not fitted, unless the disk gets more space */
    MISSING_MS = 60000, /* time after which a log file without a name counts as deleted */
};

struct cleaning_round {
    struct store *s;
    struct clean_rules rules;
    struct clean_state state;
    bool is_regular;     /* its interval is over, or an administrator has asked for it */
    bool answered;       /* the broker has said where messages wait */
    int64_t needed_from; /* its answer */
    uint64_t needs;      /* cleaner.needs before the last measurement */
    bool has_no_space;   /* for the copies of the oldest file */
    bool is_held;        /* a file waits for the broker */
};

static int64_t first_end(const struct store *s)
{
    return clog_min(s->log) + clog_segment_size(s->log);
}

/* ---- one file ---- */

/* Removes the entries of deleted records from queues and index. */
static void trim_front(struct store *s)
{
    int64_t log_min = clog_min(s->log);
    if (log_min <= s->cleaner.cleaned_log_min)
        return;
    s->cleaner.cleaned_log_min = log_min;
    int64_t queue_files = queues_truncate_front(s, log_min);
    int index_files = s->index ? index_clean(s->index, log_min) : 0;
    if (queue_files || index_files)
        LOG(LOG_INFO, "store",
            "the commit log now begins at offset %" PRId64 ": deleted %" PRId64
            " consume queue files and %d index files",
            log_min, queue_files, index_files);
}

/* Returns whether nothing in the store depends on the oldest file any more. */
static bool is_dispensable(struct store *s, const char *path)
{
    int64_t time, end = first_end(s);
    /* A loss of power can bring a deleted file back. Without its last records the log would end there. */
    if (clog_flushed(s->log) < end)
        return false;
    /* The consume queue entries of a log file must be durable before the file is deleted, and recovery must begin behind
     * it: without the log they could not be rebuilt after a crash, and the end of a queue would be unknown. On a full
     * disk the file is deleted anyway, which makes room for the entries. */
    if (s->checkpointer.saved_mark < end && !checkpointer_try(s))
        return false;
    /* Messages of compaction topics must be in their compaction logs before a commit log file is deleted. */
    if (s->compaction && compaction_safe_end(s->compaction, end, &time) < end)
        return false;
    if (s->older == NULL || s->older->safe_end(s->older->arg) >= end)
        return true;
    if (s->cleaner.kept_end != end)
        LOG(LOG_WARN, "store", "keeping the expired commit log file %s: it is not in tiered storage yet%s", path,
            s->conf.enableLmq ? ", or has unread messages of lite topics, which only the log serves" : "");
    s->cleaner.kept_end = end;
    return false;
}

/* keep: bits of enum keep_flag. Returns 0, or why the file stays as a negative errno value. */
static int remove_first(struct store *s, enum retention_cause cause, unsigned keep)
{
    assert(cause != RETENTION_EARLY || keep & KEEP_EARLY); /* its unread messages are copied first */
    const struct store_keeper *k = s->cleaner.keeper;
    char path[FS_PATH_SIZE];
    int64_t from = clog_min(s->log), end = first_end(s);
    clog_file_path(s->log, from, path, sizeof path);
    if (!is_dispensable(s, path))
        return -EAGAIN;
    if (k && !clean_disk_begin_copy(s))
        return -EAGAIN;
    int unkept = k ? k->keep(k->arg, from, end, keep) : 0;
    assert(clog_min(s->log) == from); /* the file that goes is the one that was judged and copied */
    assert(clog_flushed(s->log) >= end);
    int r = unkept ? 0 : clog_remove_first(s->log);
    clean_disk_end_copy(s);
    if (unkept)
        return unkept;
    if (r == -ENOENT)
        LOG(LOG_WARN, "store", "the commit log file %s was deleted by another program: its messages are lost", path);
    else if (r < 0)
        LOG_LIMITED(LOG_ERROR, "store", "cannot delete the oldest commit log file in %s: %s", clog_dirs_text(s->log),
                    strerror(-r));
    else if (cause == RETENTION_EXPIRED)
        LOG(LOG_INFO, "store", "deleted the expired commit log file %s", path);
    else
        LOG(LOG_WARN, "store", "deleted the commit log file %s before its time: the disk is full. Unread messages stay",
            path);
    /* The log may have given the file up even if it could not be removed. */
    if (clog_min(s->log) > from && s->cleaner.events.deleted)
        s->cleaner.events.deleted(s->cleaner.events.arg, from, end, cause);
    repeater_wake(&s->threads[STORE_PREPARER]); /* it closes the file, and may create the next one */
    trim_front(s);
    return r > 0 || r == -ENOENT ? 0 : -EIO;
}

/* Asks the broker to clear the files that will have to go soon, since its answer takes seconds. */
static void ask_ahead(const struct cleaning_round *r, const struct disk_verdict *v)
{
    struct store *s = r->s;
    int64_t size = clog_segment_size(s->log), begin = clog_min(s->log);
    int64_t bytes = min_i64(size + clean_soon_needed(&r->rules, &r->state), (clog_max(s->log) - begin) / 4 * 3);
    bytes = min_i64(bytes, v->clear_limit - begin) / size * size;
    atomic_store(&s->cleaner.question, begin + max_i64(bytes, size));
}

static bool nothing_waits(struct cleaning_round *r)
{
    struct store *s = r->s;
    struct cleaner *c = &s->cleaner;
    int64_t end = first_end(s);
    if (c->events.deleted == NULL || end <= max_i64(r->needed_from, c->cleared))
        return true;
    if (r->answered && c->held_end != end) {
        LOG(LOG_INFO, "store",
            "keeping the %s commit log below offset %" PRId64 " until the messages that wait in it are stored anew",
            c->is_urgent ? "oldest" : "expired", end);
        c->held_end = end;
    }
    r->is_held = true;
    store_retention_postpone(s, end);
    return false;
}

/* Removes the oldest file of a store that lacks room. */
static int remove_for_room(struct cleaning_round *r, bool is_expired, const struct disk_verdict *v)
{
    struct store *s = r->s;
    if (!nothing_waits(r))
        return -EAGAIN;
    if (!is_expired)
        return remove_first(s, RETENTION_EARLY, r->rules.may_force ? v->keep : KEEP_EARLY | KEEP_TRASH | KEEP_ALL);
    int e = remove_first(s, RETENTION_EXPIRED, KEEP_TRASH);
    /* The trash is emptied only when its own disk fills. The log may be on another one, or have only a share of it. */
    return e == -EBUSY && r->rules.may_force ? remove_first(s, RETENTION_EXPIRED, 0) : e;
}

/* ---- what goes next ---- */

/* Returns whether the oldest file may go before its time. makes_room: by the disk's verdict. */
static bool log_may_go(const struct cleaning_round *r, const struct disk_verdict *v, bool makes_room)
{
    if (r->s->cleaner.keeper == NULL)
        return r->rules.may_force;
    return r->rules.may_force ? makes_room : v->has_hidden;
}

/* mtime: of the oldest file; -1: none can go. */
static struct room_offer offer_of(const struct cleaning_round *r, const struct disk_verdict *v, int64_t mtime)
{
    const struct store_keeper *k = r->s->cleaner.keeper;
    /* Copies on another disk than the log give it no room. */
    bool helps = r->state.queue_ratio > disk_limit_oldest(r->rules.forcibly_percent) || r->state.is_exact;
    if (mtime >= 0 && clean_is_expired(&r->rules, &r->state, mtime))
        return (struct room_offer){ROOM_EXPIRED_FILE, mtime};
    int64_t time = k && helps ? k->oldest_copies(k->arg, v->keep) : -1;
    if (time >= 0)
        return (struct room_offer){ROOM_READ_COPIES, time};
    if (mtime >= 0 && log_may_go(r, v, v->log_gives))
        return (struct room_offer){ROOM_LOG_FILE, mtime};
    return (struct room_offer){ROOM_NONE};
}

static bool make_room(struct cleaning_round *r, const struct disk_verdict *v, int64_t mtime)
{
    struct store *s = r->s;
    const struct store_keeper *k = s->cleaner.keeper;
    const struct room_offer offer = offer_of(r, v, mtime);
    bool is_shared = clean_disk_lacks_room(&r->rules, &r->state); /* otherwise only its own share is full */
    if (!clean_disk_offer(s, &r->state, is_shared ? &offer : NULL) && is_shared)
        return false;
    if (offer.source == ROOM_READ_COPIES)
        return k->evict(k->arg, v->keep);
    if (offer.source != ROOM_NONE) {
        int e = remove_for_room(r, offer.source == ROOM_EXPIRED_FILE, v);
        r->has_no_space = e == -ENOSPC;
        return e == 0;
    }
    if (r->rules.may_force && r->is_regular)
        LOG_LIMITED(LOG_WARN, "store", "the disk of %s is nearly full, and %s; free some space", clog_dirs_text(s->log),
                    r->state.is_futile
                        ? "deleting files frees none of it, so a snapshot or another program takes the space"
                        : "no more messages may be deleted now");
    return false;
}

/* If the copies of the oldest file do not fit, small topics give up their read messages, and then only copies are deleted. */
static bool make_room_somehow(struct cleaning_round *r, struct disk_verdict *v, int64_t mtime)
{
    struct cleaner *c = &r->s->cleaner;
    bool pauses = clock_mono_ms() < c->no_space_until && r->state.usable <= c->no_space_usable;
    if (!pauses) {
        if (make_room(r, v, mtime))
            return true;
        if (!r->has_no_space)
            return false;
        c->no_space_usable = r->state.usable;
        c->no_space_until = clock_mono_ms() + NO_SPACE_MS;
    }
    v->keep &= ~(unsigned)KEEP_SMALL;
    if (!pauses && make_room(r, v, mtime))
        return true;
    return make_room(r, v, -1);
}

/* Deletes the next file or part, if one has to go. */
static bool delete_next(struct cleaning_round *r)
{
    struct store *s = r->s;
    struct cleaner *c = &s->cleaner;
    int64_t mtime = clog_first_mtime(s->log, r->state.now_ms);
    bool lacks_room = clean_lacks_room(&r->rules, &r->state);
    bool is_expired = mtime >= 0 && clean_is_expired(&r->rules, &r->state, mtime);
    bool is_forced = clean_may_force(&r->rules, &r->state) && (r->needs != c->needs_met || r->state.no_room);
    struct disk_verdict v = {0};
    if (c->is_counted)
        v = clean_disk_judge(s, &r->rules, &r->state, is_forced);
    else
        clean_disk_acquit(s);
    if (c->is_urgent && mtime >= 0 && (is_expired || log_may_go(r, &v, v.log_would_give)))
        ask_ahead(r, &v);
    if (!lacks_room || v.rule.is_exhausted)
        c->needs_met = r->needs;
    if (lacks_room)
        return make_room_somehow(r, &v, mtime);
    (void)clean_disk_offer(s, &r->state, NULL);
    return is_expired && (r->is_regular || r->answered) && nothing_waits(r) &&
           remove_first(s, RETENTION_EXPIRED, KEEP_TRASH | KEEP_UNCLAIMED) == 0;
}

/* ---- a round ---- */

/* Pauses between two removals, in short steps, so that it can end early when the store is closed. */
static bool pause_removing(struct store *s, int ms)
{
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

static void read_clocks(struct store *s, struct clean_state *state)
{
    state->age_paused = !store_age_now(s, &state->now_ms);
    time_t seconds = (time_t)(s->fs->now_ms(s->fs) / 1000);
    struct tm tm;
    localtime_r(&seconds, &tm);
    state->hour = tm.tm_hour;
}

static void measure(struct cleaning_round *r)
{
    struct cleaner *c = &r->s->cleaner;
    if (c->refused >= REFUSALS) {
        c->refused = 0;
        clean_disk_need_room(r->s);
    }
    r->needs = c->needs;
    clean_disk_measure(r->s, &r->rules, &r->state);
    r->state.was_full = atomic_load(&r->s->flags) & STORE_DISK_FULL;
    c->is_urgent = clean_lacks_room(&r->rules, &r->state) || clean_soon_needed(&r->rules, &r->state) > 0;
    bool was_counted = c->is_counted;
    c->is_watched = c->is_urgent || clean_may_refuse(&r->rules, &r->state, false) || store_room(r->s) != ROOM_UNLIMITED;
    c->is_counted = c->is_urgent || clean_may_refuse(&r->rules, &r->state, true);
    if (c->is_counted && !was_counted) /* a verdict needs the counts of all stores on the disk */
        clean_disk_wake(r->s);
    c->cleared = c->is_urgent ? max_i64(c->cleared, r->needed_from) : 0;
}

/* Decides whether messages are accepted. */
static void set_limits(struct cleaning_round *r)
{
    struct store *s = r->s;
    const struct clean_state *state = &r->state;
    bool full = clean_is_full(&r->rules, state, clean_disk_makes_room(s));
    /* The last file has its space already. To begin the next one creates another. */
    int64_t size = clog_segment_size(s->log), reserve = clean_reserve(state, r->is_held);
    s->cleaner.reserve_end = reserve > 0 || r->is_held ? (clog_max(s->log) / size + 1 + (reserve >= size)) * size : 0;
    if (full && !state->was_full) {
        s->cleaner.refused = 0;
        store_flag_set(s, STORE_DISK_FULL);
        LOG(LOG_ERROR, "store",
            "the disk of %s is %.0f%% full (diskSpaceWarningLevelRatio): refusing messages until there is room again",
            clog_dirs_text(s->log),
            (state->log_ratio > state->queue_ratio ? state->log_ratio : state->queue_ratio) * 100);
    } else if (!full && state->was_full) {
        store_flag_clear(s, STORE_DISK_FULL);
        LOG(LOG_INFO, "store", "the disk of %s has room again: accepting messages", clog_dirs_text(s->log));
    }
    r->state.was_full = full;
}

static bool interval_is_over(struct store *s)
{
    int64_t now = clock_mono_ms(), wait = s->conf.cleanResourceInterval;
    if (s->cleaner.last_clean_ms == 0)
        s->cleaner.last_clean_ms = now + FIRST_ROUND_MS - wait;
    if (s->cleaner.clean_now != MANUAL_ROUNDS && now - s->cleaner.last_clean_ms < wait)
        return false;
    s->cleaner.last_clean_ms = now;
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
        if (store_log_is_lost(s) || !gone || remove_first(s, RETENTION_LOST, 0))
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
    bool ages = store_age_now(s, &now), full = trash_lacks_room(&t, 0) || clean_disk_lacks_next_file(s),
         was_full = full;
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
        full = full && (trash_lacks_room(&t, 0) || clean_disk_lacks_next_file(s));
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

static void run_round(struct cleaning_round *r)
{
    struct store *s = r->s;
    const struct store_keeper *k = s->cleaner.keeper;
    int left = s->cleaner.clean_now;
    r->state.manual = left > 0;
    if (left > 0 && r->is_regular)
        s->cleaner.clean_now = left - 1;
    read_clocks(s, &r->state);
    measure(r);
    if (r->is_regular || r->answered || s->cleaner.is_urgent) {
        trim_front(s);
        if (empty_trash(s))
            repeater_wake(&s->threads[STORE_PREPARER]);
        if (k)
            k->tend(k->arg, left == MANUAL_ROUNDS);
        /* The next round measures how much space these have freed. */
        if (drop_deleted(s, r->state.no_room || r->state.was_full ||
                                (r->rules.may_force && clean_lacks_room(&r->rules, &r->state))))
            return;
        measure(r);
    }
    for (int n = 1;; n++) {
        int64_t begin = clog_min(s->log), copies = k ? k->bytes : 0;
        if (!delete_next(r))
            break;
        bool hurries = s->cleaner.is_urgent && r->state.is_exact;
        clean_disk_freed(s, &r->state, clog_min(s->log) - begin + max_i64(k ? copies - k->bytes : 0, 0));
        if (!pause_removing(s, hurries ? 0 : r->rules.pause_ms))
            return;
        measure(r);
        set_limits(r);
        if (n < r->rules.files_max)
            continue;
        if (hurries)
            clean_disk_wake(s);
        break;
    }
    set_limits(r);
}

void clean_step(struct store *s)
{
    assert(store_on_thread(s, STORE_CLEANER));
    char *when;
    if (atomic_load(&s->dead))
        return;
    int64_t answer = atomic_exchange(&s->cleaner.answer, 0);
    struct cleaning_round r = {s, .is_regular = interval_is_over(s), .answered = answer > 0, .needed_from = answer - 1};
    bool writes_fail = clog_problem(s->log) || s->flags & (STORE_QUEUE_ERROR | STORE_INDEX_ERROR);
    bool is_watched = clean_disk_is_due(s) || s->cleaner.is_watched || writes_fail;
    if (!is_watched && !r.is_regular && !r.answered)
        return;
    r.rules = rules_now(s, &when);
    run_round(&r);
    free(when);
}

void store_clean_now(struct store *s)
{
    atomic_store_explicit(&s->cleaner.clean_now, MANUAL_ROUNDS, memory_order_relaxed);
    repeater_wake(&s->threads[STORE_CLEANER]);
}

void store_set_keeper(struct store *s, const struct store_keeper *keeper)
{
    s->cleaner.keeper = keeper;
}

void store_retention_attach(struct store *s, const struct retention_events *events)
{
    s->cleaner.events = *events;
}

int64_t store_retention_question(struct store *s)
{
    return atomic_exchange(&s->cleaner.question, 0);
}

bool store_retention_is_urgent(struct store *s)
{
    return s->cleaner.is_urgent || clock_mono_ms() < s->cleaner.urged_until;
}

void store_retention_urge(struct store *s, int64_t ms)
{
    s->cleaner.urged_until = clock_mono_ms() + ms;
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
    repeater_wake(&s->threads[STORE_CLEANER]);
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
