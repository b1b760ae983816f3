/*
 * Progress that passes between brokers. It is a pair of a queue offset and a time: the messages of the timer topic below
 * that offset which were due before that time are delivered. It says nothing about later messages of the queue, which the
 * other broker may never have had.
 */
#include "broker/timer/timer.h"

#include "broker/saved/confirmed.h"
#include "broker/timer/timer_int.h"

#include <assert.h>

enum { DIGEST_LOCK_MS = 200 };

/* ---- progress of other brokers ---- */

static bool decode(struct str checkpoint, struct tcheck_java *c)
{
    if (checkpoint.len >= TIMER_CHECKPOINT_SIZE)
        tcheck_decode(c, (const uint8_t *)checkpoint.ptr);
    return checkpoint.len >= TIMER_CHECKPOINT_SIZE;
}

bool timer_follow(struct timer *t, struct str checkpoint)
{
    struct tcheck_java c;
    if (!decode(checkpoint, &c))
        return false;
    pthread_mutex_lock(&t->lock);
    t->reported = (struct tcheck_mark){store_log_end(t->b->store), c.master_queue_offset, c.read_ms};
    t->reported_by_slave = false;
    pthread_mutex_unlock(&t->lock);
    repeater_wake(&t->repeater);
    return true;
}

bool timer_take_back(struct timer *t, struct str checkpoint)
{
    struct tcheck_java c;
    const struct cq *q = timer_queue(t);
    if (!decode(checkpoint, &c))
        return false;
    /* A slave of Java's reports its master's offset beside its own. */
    int64_t read = c.queue_offset < c.master_queue_offset ? c.queue_offset : c.master_queue_offset;
    int64_t end = q ? cq_next(q) : 0;
    pthread_mutex_lock(&t->lock);
    if (c.read_ms > t->reported.read_ms) {
        t->reported = (struct tcheck_mark){.queue_offset = read < end ? read : end, .read_ms = c.read_ms};
        t->reported_by_slave = true;
    }
    pthread_mutex_unlock(&t->lock);
    return true;
}

int64_t timer_take_reported(struct timer *t)
{
    pthread_mutex_lock(&t->lock);
    t->elsewhere = t->reported;
    t->elsewhere_by_slave = t->reported_by_slave;
    pthread_mutex_unlock(&t->lock);
    timers_rely_on(t->files, t->elsewhere.commit_end);
    return t->elsewhere.queue_offset >= timers_queue_offset(t->files) ? timer_floor(t, t->elsewhere.read_ms) : 0;
}

bool timer_has_saved(struct broker *b, struct timer_goal *goal)
{
    struct timer *t = b->timer;
    const struct cq *q = t ? timer_queue(t) : NULL;
    if (q == NULL || cq_next(q) == 0 || goal == NULL)
        return q == NULL || cq_next(q) == 0;
    pthread_mutex_lock(&t->lock);
    if (goal->read_ms == 0)
        *goal = (struct timer_goal){t->reported.queue_offset, timer_floor(t, t->reported.read_ms)};
    pthread_mutex_unlock(&t->lock);
    const struct tcheck_java saved = timers_checkpoint(t->files);
    bool reached = saved.queue_offset >= goal->queue_offset && saved.read_ms >= goal->read_ms;
    t->flush_wanted = !reached;
    return reached;
}

/* ---- progress of this broker ---- */

bool timer_is_confirmed(struct timer *t, int64_t commit_end)
{
    if (commit_end > t->confirmed_end && progress_is_confirmed(t->b, commit_end))
        t->confirmed_end = commit_end;
    return commit_end <= t->confirmed_end;
}

/* Under load the newest progress is never confirmed yet, so an earlier state is kept until it is. */
void timer_publish(struct timer *t, bool all)
{
    assert(t->round.n == 0 && t->round.bytes == 0); /* other brokers skip all that this progress passes */
    struct tcheck_mark now = timers_mark(t->files);
    if (all || timer_is_confirmed(t, now.commit_end))
        t->unconfirmed = now;
    else if (!timer_is_confirmed(t, t->unconfirmed.commit_end))
        return;
    pthread_mutex_lock(&t->lock);
    t->confirmed = t->unconfirmed;
    pthread_mutex_unlock(&t->lock);
    t->unconfirmed = now;
}

void timer_checkpoint(struct timer *t, uint8_t out[TIMER_CHECKPOINT_SIZE])
{
    struct tcheck_java c = timers_checkpoint(t->files);
    pthread_mutex_lock(&t->lock);
    c.read_ms = t->confirmed.read_ms;
    c.queue_offset = c.master_queue_offset = t->confirmed.queue_offset;
    pthread_mutex_unlock(&t->lock);
    if (atomic_load(&t->b->ahead)) {
        const struct data_version version = broker_version_ahead();
        c.state_version = version.state_version;
        c.timestamp = version.timestamp;
        c.counter = version.counter;
    }
    tcheck_encode(&c, out);
}

struct timer_goal timer_delivered(struct timer *t)
{
    pthread_mutex_lock(&t->lock);
    const struct timer_goal done = {t->confirmed.queue_offset, timer_floor(t, t->confirmed.read_ms)};
    pthread_mutex_unlock(&t->lock);
    return done;
}

/* ---- comparing wheels ---- */

/* Returns whether all messages of the timer topic below this log offset are in the wheel. */
static bool has_read_to(struct timer *t, int64_t log_offset)
{
    struct cq *q = timer_queue(t);
    int64_t offset = timers_queue_offset(t->files);
    struct store_entry next;
    size_t n;
    if (store_log_end(t->b->store) < log_offset)
        return false;
    return q == NULL || offset >= cq_next(q) ||
           (store_entries(t->b->store, q, offset, &next, 1, &n) == READ_FOUND && next.physical_offset >= log_offset);
}

bool timer_digest(struct broker *b, int64_t log_offset, int64_t due_after_ms, uint64_t *sum)
{
    struct timer *t = b->timer;
    int64_t count = 0;
    if (t == NULL || broker_waits(b))
        return false;
    t->others++;
    bool locked = mutex_lock_within(&t->stepping, DIGEST_LOCK_MS);
    t->others--;
    if (!locked)
        return false;
    int64_t from_ms = due_after_ms - due_after_ms % 1000; /* the beginning of a slot, with every precision */
    bool known = !t->rebuild_wanted && timers_stages_agree(t->files) && has_read_to(t, log_offset) &&
                 timers_count(t->files, log_offset, from_ms, &count) == 0;
    pthread_mutex_unlock(&t->stepping);
    *sum = (uint64_t)count;
    return known;
}

void timer_repair(struct broker *b)
{
    if (b->timer == NULL)
        return;
    b->timer->rebuild_wanted = true;
    repeater_wake(&b->timer->repeater);
}
