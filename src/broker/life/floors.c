#include "broker/life/floors.h"

#include "base/log.h"
#include "base/map_value.h"
#include "base/minmax.h"
#include "broker/broker_int.h"
#include "broker/counts/own_troubles.h"
#include "broker/ha/long_lived.h"
#include "broker/life/retention_notes.h"
#include "broker/topic/topic_floor.h"
#include "os/fs.h"
#include "os/host.h"
#include "os/repeater.h"
#include "store/age_clock.h"
#include "store/read/query.h"
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

/* In the store's folder, once a topic has a retention. A line "AGE-CLOCK MONOTONIC-CLOCK BOOT-ID", then for each topic
 * whose expiry is held "JUMP-MS MS-SINCE TOPIC". */
#define CLOCK_FILE "expiryclock"

enum {
    TICK_MS = 500, /* a tick compares clocks and counters; it looks at topics only if one of them is due */
    /* Floors rise in steps: each one costs a slow consumer a record in the discard journal, or reads of tiered storage. */
    STEP_MS = 5000,
    LONG_STEP_MS = 300000,
    LONG_MS = 4 * 24 * 3600 * 1000,
    JUMP_MS = 1000,
    NOTES_MS = 2000,
    SAVE_MS = 60000,
    FILE_MAX = 64 << 20,
};

/* Steps of the clock by which the messages of a topic would seem older than they are. */
struct clock_jumps {
    int64_t ms;
    int64_t last; /* monotonic time of the last one */
};

struct log_point {
    int64_t end, last_ms;
};

/* What makes the next round of all topics due. */
struct floors_due {
    uint64_t changes, outdated; /* topic_limits_changes and store_floors_outdated before the last round */
    bool at_once;
    int64_t time;               /* of the age clock */
    int64_t log_end, if_longer; /* an earlier time, which counts once the log has another end */
};

struct floors {
    struct broker *b;
    struct repeater thread;
    int64_t apart;               /* between the age clock and the monotonic one; 0: not known yet */
    int64_t seen_end, newest_ms; /* the end of the log in the last round, and the latest store time of all rounds */
    int64_t noted;               /* monotonic time for clock_due */
    struct map jumps;            /* topic -> struct clock_jumps */
    int64_t saved;               /* monotonic time until which CLOCK_FILE is recent enough */
    bool has_file;               /* a topic had a retention then */
    struct floors_due due;
    struct log_point queued, queuing; /* the queues have the log up to the first, and are on their way to the second */
    struct retention_notes notes;
    /* By these the messages in front of the log were last judged. */
    bool has_followed;
    uint64_t extensions; /* topic_limits_extensions */
    struct retention_defaults defaults;
    atomic_bool resumes; /* an operator has confirmed the clock */
};

/* The age clock believes a step of some minutes, which is more than many a retention. And a master whose clock has gone
 * back stores messages that look old to its replicas. Neither counts until those messages have had their time.
 * Returns false if out of memory: the next call then sees the same jump. */
static bool note_jumps(struct floors *f, int64_t log_end, int64_t last_ms, int64_t now, int64_t mono)
{
    int64_t ahead = f->apart ? now - mono - f->apart : 0;
    int64_t behind = log_end != f->seen_end && last_ms < f->newest_ms - JUMP_MS ? now - last_ms : 0;
    bool jumped = ahead > JUMP_MS || behind > JUMP_MS;
    for (const struct topic *t = NULL; jumped && (t = topic_next_limited(f->b->topics, t));)
        if (map_value(&f->jumps, t->name, sizeof(struct clock_jumps)) == NULL)
            return false;
    f->apart = now - mono;
    f->seen_end = log_end;
    f->newest_ms = last_ms > f->newest_ms ? last_ms : f->newest_ms;
    if (!jumped)
        return true;
    f->saved = 0;
    for (const struct topic *t = NULL; (t = topic_next_limited(f->b->topics, t));) {
        struct clock_jumps *j = map_get(&f->jumps, t->name);
        if (j == NULL) /* it has got its limit after the jump */
            continue;
        int64_t ms = (ahead > JUMP_MS ? ahead : 0) + (mono - j->last < atomic_load(&t->retention_ms) ? j->ms : 0);
        *j = (struct clock_jumps){ms > behind ? ms : behind, mono};
    }
    return true;
}

static int clock_path(const struct floors *f, char out[FS_PATH_SIZE])
{
    return fs_path(out, "%s/" CLOCK_FILE, f->b->store_conf->storePathRootDir);
}

static bool any_has_retention(struct topic_manager *topics)
{
    for (const struct topic *t = NULL; (t = topic_next_limited(topics, t));)
        if (atomic_load(&t->retention_ms) >= 0)
            return true;
    return false;
}

/* With the old file, the next start sees the jumps since as one. */
static void save_clock(struct floors *f)
{
    char path[FS_PATH_SIZE], boot[40];
    struct buf text = {0};
    int64_t mono = clock_mono_ms();
    f->saved = mono + SAVE_MS;
    if (!(f->has_file = any_has_retention(f->b->topics)))
        return;
    host_boot_id(boot);
    buf_printf(&text, "%" PRId64 " %" PRId64 " %s\n", f->apart + mono, mono, boot);
    for (const struct topic *t = NULL; (t = topic_next_limited(f->b->topics, t));) {
        const struct clock_jumps *j = map_get(&f->jumps, t->name);
        if (j && mono - j->last < atomic_load(&t->retention_ms))
            buf_printf(&text, "%" PRId64 " %" PRId64 " %s\n", j->ms, mono - j->last, t->name.ptr);
    }
    int r = buf_ok(&text) ? clock_path(f, path) : -ENOMEM;
    if (r == 0)
        r = fs_replace(fs_real(), path, text.data, text.len);
    f->saved = mono + (r ? NOTES_MS : SAVE_MS);
    if (r)
        LOG_LIMITED(LOG_WARN, "broker", "cannot write the file " CLOCK_FILE ": %s; trying again", strerror(-r));
    buf_free(&text);
}

static bool take_ms(struct str *line, int64_t *ms)
{
    struct str word;
    return str_split(line, ' ', &word) && str_to_i64(word, ms) && *ms >= 0 && *ms < INT64_MAX / 8;
}

/* Lets the first round see how the clock has moved since the last run. Without a reboot the monotonic clock proves how
 * long the broker was stopped. After one, all of that time counts as a jump, as for the age clock. */
static void load_clock(struct floors *f)
{
    char path[FS_PATH_SIZE], boot[40], *text = NULL;
    size_t n = 0;
    int64_t mono = clock_mono_ms(), last_now, last_mono, ms, since;
    int r = clock_path(f, path);
    if (r == 0)
        r = fs_load(fs_real(), path, FILE_MAX, &text, &n);
    struct str rest = str_make(text, n), line;
    host_boot_id(boot);
    bool whole = r == 0 && str_split(&rest, '\n', &line) && take_ms(&line, &last_now) && take_ms(&line, &last_mono);
    if (whole)
        f->apart = last_now - (boot[0] && str_eqz(line, boot) && last_mono <= mono ? last_mono : mono);
    while (whole && str_split(&rest, '\n', &line) && take_ms(&line, &ms) && take_ms(&line, &since) && line.len) {
        struct clock_jumps *j = map_value(&f->jumps, line, sizeof *j);
        if (j)
            *j = (struct clock_jumps){ms, mono - since};
        whole = j != NULL;
    }
    if (!whole && r != -ENOENT) {
        LOG(LOG_WARN, "broker", "cannot read %s: no message expires until it has had its topic's time again", path);
        f->apart = -mono;
    }
    free(text);
}

/* ---- a round of the topics ---- */

struct floor_round {
    struct floors *f;
    int64_t now, mono; /* now: the age clock; 0: nothing expires */
    int64_t log_end;
    int64_t far_until; /* monotonic time until which tiered storage may be asked */
    bool takes_all;    /* also the topics that are not due */
    bool unread;
    /* of the present topic */
    struct floor_rule rule;
    struct floors_seen seen;
};

static void update(void *arg, struct cq *q)
{
    struct floor_round *r = arg;
    bool far = clock_mono_ms() < r->far_until && !repeater_stopping(&r->f->thread);
    bool read = store_floor_update(r->f->b->store, q, &r->rule, far);
    int64_t oldest = read ? store_floor_oldest(q) : -1;
    r->unread |= !read;
    r->seen.is_final &= oldest >= 0;
    r->seen.oldest_ms = min_i64(r->seen.oldest_ms, oldest > r->rule.expired_ms ? oldest : r->rule.expired_ms);
}

/* How the messages of a topic age. */
struct expiry {
    int64_t kept_ms; /* with the jumps of the clock that do not count; -1: for ever */
    int64_t step_ms;
    int64_t changes_at; /* time of the age clock from which the jumps count again */
};

static struct expiry expiry_of(const struct floor_round *r, const struct topic *t, int64_t retention_ms)
{
    const struct clock_jumps *j = map_get(&r->f->jumps, t->name);
    struct expiry e = {retention_ms, retention_ms < LONG_MS ? STEP_MS : LONG_STEP_MS, INT64_MAX};
    if (j && r->mono - j->last < retention_ms) {
        e.kept_ms += j->ms;
        e.changes_at = r->now + retention_ms - (r->mono - j->last);
    }
    return e;
}

/* Returns the time of the age clock at which the floor passes a message. */
static int64_t expires_at(const struct expiry *e, int64_t stored_ms)
{
    if (e->kept_ms < 0 || stored_ms > INT64_MAX / 8)
        return INT64_MAX;
    return min_i64(stored_ms - stored_ms % e->step_ms + e->step_ms + e->kept_ms, e->changes_at);
}

static bool is_due(const struct floor_round *r, const struct floors_seen *seen, int64_t expired_ms)
{
    if (r->takes_all || !seen->is_final || seen->oldest_ms < expired_ms)
        return true;
    return seen->log_end != r->log_end && seen->newer_ms < expired_ms;
}

static void visit(struct floor_round *r, const struct topic *t)
{
    struct floors *f = r->f;
    struct topic_limits l = topic_limits_of(f->b->topics, t);
    const struct expiry e = expiry_of(r, t, l.retention_ms);
    int64_t cutoff = retention_cutoff(e.kept_ms, r->now);
    r->rule = (struct floor_rule){l.version, l.purge, cutoff - cutoff % e.step_ms, r->log_end};
    if (is_due(r, &l.seen, r->rule.expired_ms)) {
        /* A replica that lacks purged messages may lack their queues, too. */
        bool has_all = r->log_end >= l.purge.log_end && !store_rebuilding(f->b->store);
        r->seen = (struct floors_seen){has_all, INT64_MAX, r->log_end, f->queued.last_ms};
        topic_each_floor(f->b->topics, t, update, r);
        l.seen = r->seen;
        topic_limits_seen(f->b->topics, t, &l);
    }
    int64_t unseen = expires_at(&e, l.seen.newer_ms);
    f->due.at_once |= !l.seen.is_final;
    f->due.time = min_i64(f->due.time, expires_at(&e, l.seen.oldest_ms));
    f->due.if_longer = min_i64(f->due.if_longer, unseen);
    if (l.seen.log_end != r->log_end)
        f->due.time = min_i64(f->due.time, unseen);
}

static bool round_is_due(const struct floor_round *r)
{
    const struct floors_due *due = &r->f->due;
    if (due->at_once || due->changes != topic_limits_changes() || due->outdated != store_floors_outdated())
        return true;
    return r->now >= due->time || (r->log_end != due->log_end && r->now >= due->if_longer);
}

/* The first pass needs only the log, so that tiered storage does not hold up the other topics. */
static void run_round(struct floor_round *r)
{
    struct floors *f = r->f;
    const struct floors_due none = {topic_limits_changes(), store_floors_outdated(), .time = INT64_MAX,
                                    .log_end = r->log_end, .if_longer = INT64_MAX};
    r->takes_all = none.outdated != f->due.outdated;
    for (int pass = 0; pass == 0 || (pass == 1 && r->unread); pass++) {
        f->due = none;
        for (const struct topic *t = NULL; (t = topic_next_limited(f->b->topics, t));)
            visit(r, t);
        r->takes_all = false;
        r->far_until = clock_mono_ms() + TICK_MS;
    }
}

/* ---- the thread ---- */

/* Shows the messages in front of the log again whose time has become longer. */
static void follow_extensions(struct floors *f)
{
    const struct retention_defaults d = long_lived_defaults(f->b);
    uint64_t extensions = topic_limits_extensions();
    bool is_longer = !f->has_followed || extensions != f->extensions || d.log_ms > f->defaults.log_ms ||
                     d.tier_hours > f->defaults.tier_hours;
    f->extensions = extensions;
    f->defaults = d;
    f->has_followed = true;
    if (is_longer)
        long_lived_refresh(f->b);
}

/* A replica that catches up gets old messages, so the clock cannot tell how old the next ones will be. */
static void follow_log(struct floors *f, int64_t queued_end)
{
    if (queued_end < f->queuing.end && f->queuing.end <= store_log_end(f->b->store))
        return;
    f->queued = queued_end < f->queuing.end ? (struct log_point){0} : f->queuing;
    f->queuing.last_ms = store_last_time(f->b->store);
    f->queuing.end = store_log_end(f->b->store);
}

static int64_t step(void *arg)
{
    struct floors *f = arg;
    int64_t log_end = store_queued_end(f->b->store), last_ms = store_last_time(f->b->store);
    int64_t now, mono = clock_mono_ms();
    if (atomic_exchange(&f->resumes, false)) {
        map_free(&f->jumps, free);
        f->jumps = (struct map){0};
        f->apart = f->saved = 0;
        f->due.at_once = true;
    }
    bool ages = store_age_now(f->b->store, &now);
    if (!note_jumps(f, log_end, last_ms, now, mono))
        return TICK_MS;
    follow_extensions(f);
    follow_log(f, log_end);
    struct floor_round r = {f, ages ? now : 0, mono, log_end};
    uint64_t changes = f->due.changes;
    if (round_is_due(&r))
        run_round(&r);
    if (mono >= f->saved || (!f->has_file && f->due.changes != changes))
        save_clock(f);
    if (clock_due(mono, &f->noted, NOTES_MS))
        retention_notes_update(f->b, &f->notes);
    return TICK_MS;
}

struct floors *floors_new(struct broker *b)
{
    struct floors *f = calloc(1, sizeof *f);
    if (f == NULL)
        return NULL;
    f->b = b;
    f->due.at_once = true;
    repeater_init(&f->thread);
    return f;
}

int floors_start(struct floors *f, struct err *err)
{
    if (f->apart == 0)
        load_clock(f);
    return repeater_start(&f->thread, "floors", step, f, err);
}

void floors_stop(struct floors *f)
{
    if (f == NULL)
        return;
    repeater_stop(&f->thread);
    if (f->seen_end && f->apart)
        save_clock(f);
}

bool retention_resume(struct broker *b, const struct caller *c, struct jw *w, struct refusal *no)
{
    if (!caller_may(c, MAY_UPDATE, RESOURCE_SERVER, STR_NULL, no))
        return false;
    bool paused = store_age_pause(b->store).left_ms > 0;
    store_age_resume(b->store);
    atomic_store(&b->floors->resumes, true);
    repeater_wake(&b->floors->thread);
    own_trouble_is_over(b, TROUBLE_CLOCK_JUMPED);
    if (paused)
        LOG(LOG_INFO, "broker", "an operator has confirmed the clock: old data is deleted again");
    jw_object(w, JW_BOOL("paused", paused));
    return true;
}

void floors_free(struct floors *f)
{
    if (f == NULL)
        return;
    repeater_free(&f->thread);
    map_free(&f->jumps, free);
    free(f);
}

int floors_fit_to_log(struct broker *b, struct err *err)
{
    int64_t end = store_log_end(b->store);
    for (const struct topic *t = NULL; (t = topic_next_limited(b->topics, t));) {
        const struct topic_purge purge = topic_limits_of(b->topics, t).purge;
        if (purge.log_end > end &&
            (topic_set_purge(b->topics, t->name, (struct topic_purge){end, purge.time_ms}, err) ||
             topic_sync(b->topics, err)))
            return -1;
    }
    return 0;
}
