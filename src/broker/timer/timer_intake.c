/*
 * Reads the timer topic into the wheel.
 *
 * Delivery times are rounded down to multiples of timerPrecisionMs, one slot of the wheel each. The messages of a slot
 * are delivered when timer.write_ms has passed it. That follows the clock, or a slave's master, but never passes the store
 * time of an unread message: so a slot has all its messages and recalls when it is delivered, also after a stop or a failover.
 */
#include "broker/timer/timer_int.h"

#include "base/log.h"
#include "broker/loop/undelivered.h"
#include "os/clock.h"

#include <assert.h>

enum {
    WANT_SPAN = 16 * 1024 * 1024,
    SAME_ID_MAX = 16, /* most records with one message id that are compared with a timed message */
    /* All entries of a round arrive at one time, and the wheel reaches only so far from there. A message that was stored
     * this much later begins the next round. */
    ROUND_SPAN_MS = 3600 * 1000,
};

/* Returns how far the wheel may go towards a time. Without a checkpoint it begins in 1970, and a master that has lost its own
 * reports no later time: then a slave goes by its clock, too. */
static int64_t reachable(const struct timer *t, int64_t ms)
{
    bool has_no_time = t->write_ms <= t->precision_ms && t->elsewhere.read_ms <= t->precision_ms;
    int64_t limit = t->follows && !has_no_time ? t->elsewhere.read_ms : clock_wall_ms();
    return timer_floor(t, ms < limit ? ms : limit);
}

static void advance_to(struct timer *t, int64_t ms)
{
    ms = reachable(t, ms);
    if (ms > t->write_ms)
        t->write_ms = ms;
}

static bool all_are_read(const struct timer *t)
{
    const struct cq *q = timer_queue(t);
    return q == NULL || timers_queue_offset(t->files) >= cq_next(q) || t->b->store_conf->timerStopEnqueue;
}

bool timer_advance(struct timer *t)
{
    int64_t now = clock_wall_ms();
    advance_to(t, all_are_read(t) ? now : t->read_store_ms);
    return t->write_ms >= timer_floor(t, now);
}

/* The master may have read messages that this slave has not read, or not even copied. After a restart as master they would
 * count as late, and be delivered before their recalls are read. */
void timer_follow_to(struct timer *t, int64_t ms)
{
    if (timers_queue_offset(t->files) < t->elsewhere.queue_offset) {
        int64_t copied_ms = store_last_time(t->b->store), read_ms = all_are_read(t) ? copied_ms : t->read_store_ms;
        ms = read_ms < ms ? timer_floor(t, read_ms) : ms;
    }
    if (ms > t->write_ms)
        t->write_ms = ms;
}

/* ---- one message ---- */

/* Returns whether the key index shows that the message was delivered to its topic. */
static bool is_in_its_topic(struct timer *t, const struct timer_message *m)
{
    int64_t offsets[SAME_ID_MAX], last_time, last_offset, out_ms;
    if (m->uniq_key.len == 0 || m->delete_key.len || m->out_ms > clock_wall_ms())
        return false;
    size_t n = store_query(t->b->store, m->real_topic, m->uniq_key, 0, INT64_MAX, offsets, SAME_ID_MAX, &last_time,
                           &last_offset);
    struct buf record = {0};
    struct msg_view v;
    bool found = false;
    for (size_t i = 0; i < n && !found; i++) {
        buf_clear(&record);
        found = store_read(t->b->store, offsets[i], &record, &v) == READ_FOUND && str_eq(v.m.topic, m->real_topic) &&
                v.body_crc == m->v.body_crc &&
                str_eq(msg_property(v.m.properties, STR_LIT(MSG_PROP_UNIQ_KEY)), m->uniq_key) &&
                str_to_i64(msg_property(v.m.properties, STR_LIT(MSG_PROP_TIMER_OUT_MS)), &out_ms) &&
                out_ms == m->out_ms;
    }
    buf_free(&record);
    return found;
}

static bool was_delivered(struct timer *t, const struct timer_message *m, int64_t offset, int64_t deliver_ms)
{
    struct tcheck_again again = timers_again(t->files);
    if (timer_done_elsewhere(t, offset, deliver_ms))
        return true;
    return offset < again.below && (again.ms ? deliver_ms < again.ms : !t->follows && is_in_its_topic(t, m));
}

/* Returns whether this is a recall that another broker has dealt with, while its message may still be in this wheel. A
 * restart forgets the other's progress, and the message would be delivered then. */
static bool recall_is_needed(const struct timer *t, const struct timer_entry *e, int64_t offset)
{
    return e->deletes && e->deliver_ms >= timers_read_ms(t->files) && timer_done_elsewhere(t, offset, e->deliver_ms);
}

/* Returns whether the stage has ended before, so that a copy of the message should follow in the timer topic. */
static bool stage_has_ended(const struct timer *t, int64_t offset, int64_t stage_ms)
{
    struct tcheck_again again = timers_again(t->files);
    return (offset < again.below && stage_ms < (again.ms ? again.ms : clock_wall_ms())) ||
           (!t->elsewhere_by_slave && timer_done_elsewhere(t, offset, stage_ms));
}

/* Returns whether the wheel has seen the record at this log offset. A new replica lacks those before its log. */
static bool has_seen(struct timer *t, int64_t physical_offset)
{
    return physical_offset >= timers_first_offset(t->files) ||
           (t->round.n > 0 && physical_offset >= t->round.entries[0].physical_offset);
}

static void enter(struct timer *t, const struct timer_message *m, struct timer_entry *e, int64_t offset, size_t index)
{
    if ((e->stage_ms || e->twin) && !timer_names_stage(m))
        timers_stages_may_differ(t->files, e->deliver_ms);
    if (e->stage_ms && stage_has_ended(t, offset, e->stage_ms)) {
        e->stage_ms = 0;
        e->spare = e->twin = true;
    } else if (m->replaces >= 0 && timer_names_stage(m) && has_seen(t, m->replaces)) {
        e->spare = true; /* the record that it replaces is counted until they meet */
    }
    timer_put_entry(t, e, index);
    if (!e->spare)
        timer_tally_add(t, m, e->deletes ? TIMER_TOOK_BACK : TIMER_CAME_IN, index);
}

/* A slave reads only what its master has read, so the master has recorded the discard, or has the message. */
static enum timer_outcome pass_lost(struct timer *t, enum read_verdict why, int64_t from, int64_t to,
                                    const struct store_entry *e)
{
    struct discard d = {.from = from, .to = to};
    undelivered_unread(&d, why);
    int64_t read_before = timers_again(t->files).below;
    if (why == READ_EXPIRED && from < read_before)
        d.from = read_before; /* retention has had those stored anew that still waited */
    if (t->follows || d.from >= to)
        return TIMER_PASSED;
    if (e && e->physical_offset >= 0) {
        d.log_offset = e->physical_offset;
        d.log_size = e->size;
    }
    if (d.from < read_before)
        d.detail = STR_LIT("found while the timer wheel was rebuilt; it may have been delivered before");
    return timer_discard(t, d);
}

/* Prepares the message at this queue offset for the wheel, or for delivery if it is late. */
static enum timer_outcome take(struct timer *t, const struct store_entry *at, int64_t offset, size_t index)
{
    struct timer_message m;
    enum read_verdict found = timer_read(t, at->physical_offset, &m);
    if (found != READ_FOUND)
        return read_must_wait(found) ? timer_waits_for(found) : pass_lost(t, found, offset, offset + 1, at);
    timers_rely_on(t->files, at->physical_offset + m.v.size);
    if (m.out_ms < 0)
        return t->follows ? TIMER_PASSED
                          : timer_discard_message(t, &m, DISCARD_REFUSED, "its delivery time is missing");
    if (index == 0)
        advance_to(t, m.v.m.store_time);
    bool is_far =
        m.v.m.store_time - t->write_ms > ROUND_SPAN_MS && reachable(t, m.v.m.store_time) - t->write_ms > ROUND_SPAN_MS;
    if (is_far || !timers_have_room(t->files, t->write_ms))
        return TIMER_WAITS;
    t->round.store_ms = m.v.m.store_time;
    struct timer_entry e = timer_entry_of(t, &m);
    if (timers_known(t->files, &e))
        return TIMER_PASSED;
    if (was_delivered(t, &m, offset, e.deliver_ms)) {
        if (recall_is_needed(t, &e, offset))
            enter(t, &m, &e, offset, index);
        return TIMER_PASSED;
    }
    /* A late message is delivered at once. As in Java, INT64_MAX marks messages that were never in the wheel. A slave that
     * is ahead of its master waits until that has delivered it. */
    t->is_ahead = t->follows && e.deliver_ms < t->write_ms;
    if (e.deliver_ms < t->write_ms)
        return t->follows ? TIMER_WAITS : timer_put_due(t, &m, INT64_MAX, TIMER_CAME_LATE, index);
    enter(t, &m, &e, offset, index);
    return TIMER_PASSED;
}

/* ---- a round ---- */

/* Moves the read position into the queue. Returns false if that has to wait. */
static bool fit_to_queue(struct timer *t, const struct cq *q)
{
    int64_t offset = timers_queue_offset(t->files), min = cq_min(q), end = cq_next(q);
    if (offset > end) {
        LOG(LOG_WARN, "broker", "timed messages were read up to %lld, but their queue ends at %lld: continuing there",
            (long long)offset, (long long)end);
        timers_set_queue_offset(t->files, end);
    }
    if (offset >= min)
        return true;
    if (pass_lost(t, READ_EXPIRED, offset, min, NULL) != TIMER_PASSED)
        return false;
    timers_set_queue_offset(t->files, min);
    t->changed = true;
    return true;
}

void timer_pass_older(struct timer *t)
{
    const struct cq *q = timer_queue(t);
    if (q)
        (void)fit_to_queue(t, q);
}

/* Returns how many messages from the offset on may enter the wheel. A slave reads only messages that its master has
 * read: it cannot know whether others are late and still have to be delivered. */
static size_t may_read(const struct timer *t, const struct cq *q, int64_t offset)
{
    int64_t end = cq_max(q);
    if (t->follows && t->elsewhere.queue_offset < end)
        end = t->elsewhere.queue_offset;
    return end <= offset ? 0 : end - offset < TIMER_BATCH ? (size_t)(end - offset) : TIMER_BATCH;
}

/* Takes the messages of these entries, of which the first is at the queue offset. Returns how many are done. */
static size_t take_all(struct timer *t, const struct store_entry *entries, size_t n, int64_t offset)
{
    assert(t->round.n == 0 && t->round.bytes == 0);
    enum timer_outcome last = TIMER_PASSED;
    int64_t from = entries[0].physical_offset, span = entries[n - 1].physical_offset - from;
    size_t taken = 0;
    if (from >= 0 && span > 0 && span < WANT_SPAN)
        store_want(t->b->store, from, span);
    t->round.store_ms = t->read_store_ms;
    while (taken < n && t->round.bytes < TIMER_BATCH_BYTES &&
           (last = take(t, &entries[taken], offset + (int64_t)taken, taken)) == TIMER_PASSED)
        taken++;
    size_t done = timer_put_commit(t, t->write_ms, taken);
    assert(done <= taken); /* the read position passes only messages that were taken */
    if (done < taken)
        last = TIMER_FAILED;
    else
        t->read_store_ms = t->round.store_ms;
    if (last != TIMER_PASSED)
        t->intake_retry_ms = timer_retry_at(last);
    return done;
}

bool timer_take_in(struct timer *t)
{
    struct store_entry entries[TIMER_BATCH];
    struct cq *q =
        t->b->store_conf->timerStopEnqueue || !timers_have_room(t->files, t->write_ms) ? NULL : timer_queue(t);
    if (q == NULL || clock_mono_ms() < t->intake_retry_ms || !fit_to_queue(t, q))
        return false;
    int64_t offset = timers_queue_offset(t->files);
    size_t n = may_read(t, q, offset), done = 0;
    if (n == 0)
        return false;
    enum read_verdict found = store_entries(t->b->store, q, offset, entries, n, &n);
    if (found == READ_FOUND)
        done = take_all(t, entries, n, offset);
    else if (read_must_wait(found))
        t->intake_retry_ms = timer_retry_at(timer_waits_for(found));
    else
        done = pass_lost(t, found, offset, offset + 1, NULL) == TIMER_PASSED;
    timers_set_queue_offset(t->files, offset + (int64_t)done);
    t->enqueued += (int64_t)done;
    t->changed |= done > 0;
    return done > 0;
}
