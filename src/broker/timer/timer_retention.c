/*
 * Tells retention the oldest log offset at which a timed message waits, and stores messages anew whose file has to go.
 * The timer's thread searches the timer log for that, a part in each step:
 *
 *   CATCH_UP  waits until the timer topic is read, so that copies from the last search are in the timer log
 *   COLLECT   finds the waiting entries below the offset that retention has named, and the oldest of the others
 *   MATCH     finds their copies: a record that is superseded is not needed any more
 *   RENEW     stores the rest anew. A copy gets the same slot as its record, and supersedes it there
 *   CONFIRM   waits until a restart cannot go back behind this state, and publishes the result
 */
#include "broker/timer/timer.h"

#include "base/minmax.h"
#include "broker/loop/undelivered.h"
#include "broker/loop/waiting.h"
#include "broker/timer/timer_int.h"
#include "os/clock.h"
#include "store/retention.h"

enum {
    STEP_ENTRIES = 64 * 1024, /* entries of the timer log that are read in one step */
    OLD_MAX = 256 * 1024,     /* most messages that one search stores anew */
    SHARE = 20,               /* searches that store nothing take at most 1/20 of the time */
};

int64_t timer_oldest_waiting(struct broker *b)
{
    struct timer *t = b->timer;
    const struct cq *q = store_queue(b->store, STR_LIT(TIMER_TOPIC), 0, false);
    if (t == NULL || q == NULL || cq_next(q) == t->sweep.empty_at)
        return WAITING_NONE;
    t->sweep.asked = true;
    int64_t first = cq_begin_physical(q), oldest = t->sweep.oldest;
    return oldest > first ? oldest : first > 0 ? first : WAITING_UNKNOWN;
}

void timer_store_anew(struct broker *b, int64_t below)
{
    if (b->timer == NULL)
        return;
    b->timer->sweep.renew_below = below;
    b->timer->sweep.asked = true;
    repeater_wake(&b->timer->repeater);
}

static void end_search(struct timer_sweep *s)
{
    twins_free(&s->old);
    twins_free(&s->related);
    s->phase = SWEEP_IDLE;
}

void timer_sweep_reset(struct timer_sweep *s)
{
    end_search(s);
    s->oldest = 0;
    s->empty_at = 0;
    s->live_from = 0;
    s->carried_until_ms = INT64_MAX;
}

void timer_sweep_note_carried(struct timer_sweep *s, int64_t until_ms)
{
    if (until_ms > s->carried_seen_ms)
        s->carried_seen_ms = until_ms;
    if (until_ms > s->carried_until_ms)
        s->carried_until_ms = until_ms;
}

static void found_at(struct timer_sweep *s, int64_t physical_offset)
{
    if (physical_offset < s->found)
        s->found = physical_offset;
}

/* ---- reading the timer log ---- */

/* One step of reading. */
struct scan {
    struct timer *t;
    size_t left;
    int64_t from_offset; /* messages below this log offset are not needed */
    bool failed, enough;
};

/* Older brokers and Java's write no lineage. It is added, as the record will be gone when its copy is delivered. */
static bool add_lineage(struct timer *t, int64_t pos, struct tlog_entry *u)
{
    struct timer_message m;
    enum read_verdict found = timer_read(t, u->physical_offset, &m);
    if (found != READ_FOUND || m.out_ms < 0)
        return !read_must_wait(found);
    u->lineage = timer_entry_of(t, &m).lineage;
    return timers_set_lineage(t->files, pos, u) == 0;
}

static bool collect(void *arg, int64_t pos, const struct tlog_entry *entry)
{
    struct scan *c = arg;
    struct timer_sweep *s = &c->t->sweep;
    struct tlog_entry u = *entry;
    if (pos >= s->end || c->left-- == 0)
        return false;
    bool waits = tlog_time(&u) >= s->read_ms;
    if (!s->any_waits)
        s->live_from = pos;
    s->any_waits |= waits;
    if (u.physical_offset >= s->newest)
        s->newest = u.physical_offset + 1;
    else
        timer_sweep_note_carried(s, tlog_time(&u));
    s->has_twins |= waits && u.twin;
    if (!waits || u.physical_offset < c->from_offset)
        return true;
    if (u.physical_offset >= s->below || s->old.n == OLD_MAX) {
        found_at(s, u.physical_offset);
        c->enough = s->old.n == 0 && s->carried_until_ms < s->read_ms;
        return !c->enough;
    }
    c->failed = u.lineage == 0 && !add_lineage(c->t, pos, &u);
    struct twin twin = twin_of(&u, pos);
    c->failed = c->failed || !twins_add(&s->old, &twin);
    return !c->failed;
}

static bool match(void *arg, int64_t pos, const struct tlog_entry *u)
{
    struct scan *c = arg;
    struct timer_sweep *s = &c->t->sweep;
    if (pos >= s->end || c->left-- == 0)
        return false;
    if (tlog_time(u) < s->read_ms)
        return true;
    struct twin twin = twin_of(u, pos);
    c->failed = twins_have_related(&s->old, u->lineage) && !twins_add(&s->related, &twin);
    return !c->failed;
}

static int64_t needed_from(const struct timer *t)
{
    int64_t begin = store_log_begin(t->b->store);
    return begin > t->sweep.oldest ? begin : t->sweep.oldest;
}

/* Reads a part of the timer log. Returns whether it is read to its end. After a failure the search is over. */
static bool scan_some(struct timer *t, tlog_scan_fn fn)
{
    struct timer_sweep *s = &t->sweep;
    struct scan c = {.t = t, .left = STEP_ENTRIES, .from_offset = needed_from(t)};
    s->pos = s->pos < s->end ? timers_scan(t->files, s->pos, fn, &c) : s->end;
    bool paused = c.left > STEP_ENTRIES;
    if (s->pos >= 0 && !c.failed && (paused || c.enough || s->pos >= s->end))
        return !paused;
    if (s->pos >= 0 && !c.failed)
        (void)timer_is_damaged(t, "the timer log has an invalid entry");
    end_search(s);
    return false;
}

/* ---- phases ---- */

static bool begin(struct timer *t)
{
    struct timer_sweep *s = &t->sweep;
    const struct cq *q = timer_queue(t);
    if (q == NULL || clock_mono_ms() < s->next_ms || !atomic_exchange(&s->asked, false))
        return false;
    s->queue_end = cq_next(q);
    s->phase = SWEEP_CATCH_UP;
    return true;
}

static bool catch_up(struct timer *t)
{
    struct timer_sweep *s = &t->sweep;
    if (timers_queue_offset(t->files) < s->queue_end)
        return false;
    s->began_ms = clock_mono_ms();
    s->read_ms = timers_read_ms(t->files);
    s->pos = s->live_from;
    s->end = timers_log_end(t->files);
    s->below = s->renew_below;
    s->found = INT64_MAX;
    s->newest = s->carried_seen_ms = 0;
    s->any_waits = s->has_twins = false;
    s->renewed = s->next_old = 0;
    s->phase = SWEEP_COLLECT;
    return true;
}

static bool collect_some(struct timer *t)
{
    struct timer_sweep *s = &t->sweep;
    if (!scan_some(t, collect))
        return true;
    if (s->carried_until_ms == INT64_MAX)
        s->carried_until_ms = s->carried_seen_ms;
    twins_sort(&s->old);
    s->pos = s->live_from;
    s->phase = s->old.n && s->has_twins ? SWEEP_MATCH : SWEEP_RENEW;
    if (s->phase == SWEEP_RENEW)
        twins_supersede(&s->old);
    return true;
}

static bool match_some(struct timer *t)
{
    struct timer_sweep *s = &t->sweep;
    if (!scan_some(t, match))
        return true;
    twins_supersede_spares(&s->related);
    twins_free(&s->old);
    s->old = s->related;
    s->related = (struct twins){0};
    s->phase = SWEEP_RENEW;
    return true;
}

static void discard_deleted(struct timer *t, const struct timer_message *m)
{
    struct discard d = undelivered_range(DISCARD_TIMED, timer_queue(t), m->v.m.queue_offset, m->v.m.queue_offset + 1);
    d.reason = DISCARD_DELETED;
    d.detail = STR_LIT("its topic was deleted");
    undelivered_describe(&d, &m->v);
    discard_note(t->b, &d);
}

/* Adds a copy of a message that is still needed. Returns false if that has to be tried again later. */
static bool renew(struct timer *t, const struct twin *old, size_t index)
{
    struct timer_sweep *s = &t->sweep;
    struct timer_message m;
    if (old->superseded || old->physical_offset < needed_from(t))
        return true;
    if (old->physical_offset >= s->below || old->time_ms < clock_wall_ms() + TIMER_NEAR_MS) {
        found_at(s, old->physical_offset);
        return true;
    }
    enum read_verdict found = timer_read(t, old->physical_offset, &m);
    bool is_valid = found == READ_FOUND && m.out_ms >= 0 && timer_entry_of(t, &m).lineage == old->lineage;
    bool is_deleted = is_valid && timer_topic_was_deleted(t, &m), is_urgent = store_retention_is_urgent(t->b->store);
    if (is_urgent && found == READ_DAMAGED)
        return true;
    if (is_urgent && is_deleted) {
        discard_deleted(t, &m);
        return true;
    }
    found_at(s, old->physical_offset);
    if (!is_valid || is_deleted)
        return !read_must_wait(found); /* it keeps its file until it is due, and is dealt with then */
    s->renewed += timer_put_anew(t, &m, m.v.m.store_time, old->time_ms < m.out_ms ? old->time_ms : m.out_ms, true,
                                 index) == PUT_OK;
    return true;
}

static bool renew_some(struct timer *t)
{
    struct timer_sweep *s = &t->sweep;
    size_t n = 0;
    bool ok = true;
    for (; ok && s->next_old < s->old.n && n < TIMER_BATCH && t->round.bytes < TIMER_BATCH_BYTES; n++)
        ok = renew(t, &s->old.items[s->next_old++], n);
    /* The search ends without further copies: its result lets the files go that earlier ones have cleared. */
    if (timer_put_commit(t, t->write_ms, n) < n || !ok) {
        s->next_ms = timer_retry_at(TIMER_FAILED);
        s->below = 0;
    }
    if (s->next_old < s->old.n)
        return true;
    int64_t now = clock_mono_ms();
    bool hurries = s->renewed || (s->old.n && store_retention_is_urgent(t->b->store));
    s->next_ms = max_i64(s->next_ms, hurries ? now : now + (now - s->began_ms) * SHARE);
    s->asked = s->asked || s->renewed;
    s->flushes = t->flushes + 1 + t->has_snapshot;
    t->changed = true;
    t->next_flush_ms = now;
    s->phase = SWEEP_CONFIRM;
    return true;
}

static bool confirm(struct timer *t)
{
    struct timer_sweep *s = &t->sweep;
    if (t->flushes < s->flushes)
        return false;
    /* Messages that were read since are behind all that the search has seen. */
    int64_t oldest = s->found < INT64_MAX ? s->found : s->newest;
    if (oldest > s->oldest)
        s->oldest = oldest;
    s->empty_at = s->found < INT64_MAX ? 0 : s->queue_end;
    end_search(s);
    return true;
}

bool timer_sweep(struct timer *t)
{
    static bool (*const phases[])(struct timer * t) = {
        [SWEEP_IDLE] = begin,       [SWEEP_CATCH_UP] = catch_up, [SWEEP_COLLECT] = collect_some,
        [SWEEP_MATCH] = match_some, [SWEEP_RENEW] = renew_some,  [SWEEP_CONFIRM] = confirm,
    };
    if (broker_is_master(t->b))
        return phases[t->sweep.phase](t);
    end_search(&t->sweep);
    return false;
}
