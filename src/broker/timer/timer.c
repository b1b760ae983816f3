/*
 * The thread for messages with a delivery time. It puts them from the timer topic's queue into the timer wheel,
 * delivers those that are due, and makes the state of the wheel durable. It alternates between rounds of reading and of
 * delivery, so that neither delays the other for long.
 */
#include "broker/timer/timer.h"

#include "base/log.h"
#include "broker/loop/put_batch.h"
#include "broker/saved/confirmed.h"
#include "broker/timer/timer_int.h"
#include "os/clock.h"
#include "os/fs.h"
#include "os/host.h"
#include <assert.h>
#include <errno.h>
#include <stdlib.h>

enum {
    LOOK_MS = 100,
    SLEEP_MS = 1000, /* longest rest while there is nothing to do; a new message ends it (timer_notice) */
    METRICS_MS = 5000,
    CLEAN_MS = 30000,
    REBUILD_MS = 10000, /* shortest time between two rebuilds of the wheel */
    STOP_MS = 200,      /* how long a stop waits for replicas to confirm the last deliveries */
    SLAVE_BEGINS_MS = 3 * 24 * 3600 * 1000,
    KEEP_MS = 24 * 3600 * 1000, /* how long the timer log keeps entries that are done, in case the clock was ahead */
};

/* ---- saving the state of the wheel ---- */

static void flush(struct timer *t)
{
    struct err err;
    if (timers_flush(t->files, &err) == 0) {
        t->flushes++;
        return;
    }
    if (err.code == EIO)
        broker_die(t->b, err.text);
    LOG_LIMITED(LOG_ERROR, "broker", "%s", err.text);
}

/* Makes the state of the wheel durable in two steps: takes a snapshot, then writes it when the commit log is confirmed
 * as far as the snapshot relies on it. */
static void flush_when_due(struct timer *t, int64_t now)
{
    bool awaited = t->sweep.phase == SWEEP_CONFIRM || t->flush_wanted;
    if (!t->has_snapshot && now >= t->next_flush_ms && (t->changed || awaited || now - t->next_flush_ms >= CLEAN_MS)) {
        t->next_flush_ms = now + t->b->store_conf->timerFlushIntervalMs;
        assert(t->round.n == 0 && t->round.bytes == 0); /* saved progress must not pass messages that are not stored */
        timers_snapshot(t->files, clock_wall_ms());
        t->snapshot_end = timers_mark(t->files).commit_end;
        t->has_snapshot = true;
        t->changed = false;
        t->flush_wanted = false;
    }
    if (t->has_snapshot && timer_is_confirmed(t, t->snapshot_end)) {
        t->has_snapshot = false;
        flush(t);
    }
}

static void clean(struct timer *t, int64_t now)
{
    struct err err;
    int removed = timers_clean(t->files, timers_checkpoint(t->files).read_ms - KEEP_MS, &err);
    if (removed > 0)
        t->next_clean_ms = now + 1000;
    else if (removed < 0 && (err.code == EBADMSG || err.code == EIO))
        (void)timer_is_damaged(t, "an old file of the timer log is damaged");
    else if (removed < 0)
        LOG_LIMITED(LOG_ERROR, "broker", "%s", err.text);
}

struct count_sum {
    int64_t sum;
    bool any; /* some count is not 0 */
};

static void add_count(void *arg, struct str topic, int64_t count)
{
    struct count_sum *s = arg;
    s->sum += count;
    s->any |= count != 0;
}

/* Returns whether no message waits. A recall counts as -1, also if there is no such message: then the recalls in one
 * topic can balance the messages of another. */
static bool nothing_waits(struct timer *t)
{
    struct count_sum s = {0};
    if (timers_total(t->files) != 0 || t->slot.open)
        return false;
    topic_counts_each(t->metrics, add_count, &s);
    return s.sum != 0 || !s.any;
}

static void housekeep(struct timer *t, int64_t now)
{
    struct err err;
    flush_when_due(t, now);
    if (clock_due(now, &t->next_metrics_ms, METRICS_MS)) {
        /* No message waits, so this corrects numbers that a crash has left wrong. */
        if (nothing_waits(t))
            topic_counts_clear(t->metrics);
        if (topic_counts_save(t->metrics, &err) < 0)
            LOG_LIMITED(LOG_ERROR, "broker", "%s", err.text);
    }
    if (clock_due(now, &t->next_clean_ms, CLEAN_MS))
        clean(t, now);
    if (clock_due(now, &t->next_rate_ms, 1000)) {
        t->enqueue_tps = (int32_t)(t->enqueued - t->rate_enqueued);
        t->dequeue_tps = (int32_t)(t->dequeued - t->rate_dequeued);
        t->rate_enqueued = t->enqueued;
        t->rate_dequeued = t->dequeued;
    }
}

static void save_timer(struct timer *t)
{
    struct err err;
    if (timers_save(t->files, &err) < 0)
        LOG_LIMITED(LOG_ERROR, "broker", "%s", err.text);
}

/* ---- repair ---- */

enum timer_outcome timer_is_damaged(struct timer *t, const char *what)
{
    if (!atomic_exchange(&t->rebuild_wanted, true))
        LOG(LOG_ERROR, "broker", "%s: the wheel is rebuilt from the timer topic", what);
    return TIMER_FAILED;
}

static void rebuild_if_wanted(struct timer *t)
{
    struct err err;
    if (!t->checked && !timers_add_up(t->files))
        (void)timer_is_damaged(t, "the timer wheel does not have as many messages as its checkpoint says");
    t->checked = true;
    if (!t->rebuild_wanted || !clock_due(clock_mono_ms(), &t->next_rebuild_ms, REBUILD_MS))
        return;
    timer_slot_free(&t->slot);
    timer_sweep_reset(&t->sweep);
    t->has_snapshot = false;
    if (timers_rebuild(t->files, &err) < 0) {
        LOG(LOG_ERROR, "broker", "%s; trying again", err.text);
        return;
    }
    topic_counts_clear(t->metrics);
    t->write_ms = timers_read_ms(t->files);
    t->read_store_ms = t->intake_retry_ms = t->slot_retry_ms = 0;
    t->rebuild_wanted = false;
}

/* ---- a step ---- */

/* Sets write_ms back after the clock was set back. Otherwise all messages would be delivered without a delay until the
 * clock reaches its old time again. Messages that were due by the wrong clock have been delivered. If the delivery of a
 * slot has begun, that is completed first. */
static void set_back(struct timer *t, int64_t to)
{
    struct err err;
    int64_t before = t->write_ms;
    if (t->slot.open)
        return;
    if (timers_set_back(t->files, to, &err) < 0) {
        LOG_LIMITED(LOG_ERROR, "broker", "%s", err.text);
        return;
    }
    t->write_ms = to;
    t->is_ahead = false;
    t->read_store_ms = 0;
    timer_sweep_reset(&t->sweep);
    LOG(LOG_WARN, "broker", "the clock was set back by %lld s: timed messages go by the new time",
        (long long)(before - to) / 1000);
}

/* A slot is read differently by a broker that delivers and by one that follows. The latter may pass only what its master
 * has delivered. */
static void take_role(struct timer *t)
{
    bool follows = !broker_leads(t->b);
    if (follows == t->follows)
        return;
    if (t->follows)
        timer_pass_older(t);
    t->follows = follows;
    timer_slot_free(&t->slot);
    if (follows)
        t->write_ms = timers_read_ms(t->files);
}

/* Moves write_ms to the time of the clock, or of the master. Returns false if it waits for the timer topic. */
static bool move_write_time(struct timer *t)
{
    int64_t reported = timer_take_reported(t), ms = t->follows ? reported : timer_floor(t, clock_wall_ms());
    /* A master also reports an earlier time for a while after its start. */
    if (ms > 0 && t->write_ms - ms > CLOCK_BACK_MS && (!t->follows || t->is_ahead))
        set_back(t, ms);
    if (!t->follows)
        return timer_advance(t);
    timer_follow_to(t, ms);
    return true;
}

static bool has_unread(const struct timer *t)
{
    const struct cq *q = timer_queue(t);
    return q && timers_queue_offset(t->files) != cq_next(q);
}

/* Returns whether nothing waits that the thread would notice only by looking: a confirmation, a flush or a search. */
static bool is_quiet(struct timer *t)
{
    return !t->slot.open && !t->changed && !t->has_snapshot && !t->flush_wanted && t->sweep.phase == SWEEP_IDLE &&
           !t->sweep.asked && timer_is_confirmed(t, timers_mark(t->files).commit_end);
}

/* Returns the longest rest. The flag is set before the queue is read, so that a message is seen here, or by
 * timer_notice. */
static int64_t longest_rest(struct timer *t)
{
    atomic_store(&t->sleeps, is_quiet(t));
    if (has_unread(t))
        atomic_store(&t->sleeps, false);
    return atomic_load(&t->sleeps) ? SLEEP_MS : LOOK_MS;
}

void timer_wake(struct timer *t)
{
    if (t == NULL)
        return;
    atomic_store(&t->sleeps, false);
    repeater_wake(&t->repeater);
}

void timer_notice(struct timer *t)
{
    if (t && atomic_load(&t->sleeps) && has_unread(t))
        timer_wake(t);
}

/* Returns how long the thread may rest. A slave is woken when its master reports progress. */
static int64_t rest_of(struct timer *t, bool up_to_date)
{
    int64_t now = clock_mono_ms(), most = longest_rest(t);
    int64_t rest = t->follows ? most : up_to_date ? t->write_ms + t->precision_ms - clock_wall_ms() : TIMER_SOON_MS;
    if (!t->follows && t->intake_retry_ms > now && t->intake_retry_ms - now < rest)
        rest = t->intake_retry_ms - now;
    if (t->slot_retry_ms > now && t->slot_retry_ms - now < rest)
        rest = t->slot_retry_ms - now;
    return rest < 1 ? 1 : rest > most ? most : rest;
}

static int64_t step(struct timer *t)
{
    take_role(t);
    rebuild_if_wanted(t);
    if (t->rebuild_wanted)
        return LOOK_MS;
    bool up_to_date = move_write_time(t), busy = timer_deliver(t);
    busy |= timer_take_in(t);
    busy |= timer_sweep(t);
    if (busy)
        save_timer(t);
    timer_publish(t, broker_is_slave(t->b));
    housekeep(t, clock_mono_ms());
    return busy ? 0 : rest_of(t, up_to_date);
}

int64_t timer_step(void *arg)
{
    struct timer *t = arg;
    pthread_mutex_lock(&t->stepping);
    int64_t rest = step(t);
    pthread_mutex_unlock(&t->stepping);
    return rest == 0 && t->others ? 1 : rest;
}

/* ---- start and stop ---- */

/* Rounds timerPrecisionMs to a value that Java's broker accepts. */
static int32_t step_of(int32_t asked)
{
    static const int32_t steps[] = {1000, 500, 200};
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++)
        if (asked >= steps[i])
            return steps[i];
    return 100;
}

struct timer *timer_new(struct broker *b)
{
    struct timer *t = calloc(1, sizeof *t);
    if (t == NULL)
        return NULL;
    t->b = b;
    t->precision_ms = step_of(b->store_conf->timerPrecisionMs);
    pthread_mutex_init(&t->lock, NULL);
    pthread_mutex_init(&t->stepping, NULL);
    repeater_init(&t->repeater);
    timer_sweep_reset(&t->sweep);
    t->metrics = topic_counts_new(b->config_dir, "timermetrics", "timingCount");
    t->batch = put_batch_new(b);
    if (t->metrics && t->batch)
        return t;
    timer_free(t);
    return NULL;
}

int timer_load(struct timer *t, struct err *err)
{
    char boot[40];
    struct store_stats st;
    host_boot_id(boot);
    store_stats(t->b->store, &st);
    const struct cq *q = timer_queue(t);
    struct timers_conf conf = {
        .root = t->b->store_conf->storePathRootDir,
        .boot_id = boot,
        .cache_lost = store_lost_power(t->b->store),
        .slots = TIMERS_SLOTS,
        .precision_ms = t->precision_ms,
        .log_file_size = t->b->store_conf->mappedFileSizeTimerLog,
        .physical_max = st.log_max,
        .queue_end = q ? cq_next(q) : 0,
    };
    /* On a new slave the wheel begins earlier, since its master may still have to deliver messages that were due before
     * now. */
    t->follows = !broker_leads(t->b);
    int64_t begin = clock_wall_ms() - (t->follows ? SLAVE_BEGINS_MS : 0);
    if (topic_counts_load(t->metrics, err) < 0 || timers_open(&t->files, &conf, fs_real(), begin, err) < 0)
        return -1;
    t->write_ms = timers_read_ms(t->files);
    if (timers_queue_offset(t->files) == 0)
        topic_counts_clear(t->metrics); /* all messages are counted again */
    struct tcheck_java durable = timers_checkpoint(t->files);
    t->confirmed = (struct tcheck_mark){.queue_offset = durable.queue_offset, .read_ms = durable.read_ms};
    t->unconfirmed = timers_mark(t->files);
    return 0;
}

int timer_start(struct timer *t, struct err *err)
{
    int64_t now = clock_mono_ms();
    pthread_mutex_lock(&t->lock);
    if (!broker_leads(t->b))
        t->reported = (struct tcheck_mark){0}; /* forgets the progress of an earlier master */
    pthread_mutex_unlock(&t->lock);
    t->next_flush_ms = t->next_rate_ms = now;
    t->next_metrics_ms = now + METRICS_MS;
    t->next_clean_ms = now + CLEAN_MS;
    return repeater_start(&t->repeater, "timer", timer_step, t, err);
}

void timer_stop(struct timer *t)
{
    if (t == NULL)
        return;
    repeater_stop(&t->repeater);
    if (t->files == NULL)
        return;
    pthread_mutex_lock(&t->stepping);
    int64_t end = timers_mark(t->files).commit_end;
    if (end > t->confirmed_end && progress_await(t->b, end, STOP_MS))
        t->confirmed_end = end;
    timer_publish(t, false);
    pthread_mutex_unlock(&t->stepping);
}

void timer_hand_over(struct timer *t, int64_t patience_ms)
{
    int64_t until = clock_mono_ms() + patience_ms;
    if (t == NULL)
        return;
    repeater_stop(&t->repeater);
    while (t->slot.open && clock_mono_ms() < until)
        thread_sleep_ms(timer_step(t) > 0);
}

void timer_handed_over(struct timer *t)
{
    if (t == NULL || t->files == NULL)
        return;
    pthread_mutex_lock(&t->stepping);
    timer_publish(t, true);
    pthread_mutex_unlock(&t->stepping);
}

static void close_files(struct timer *t)
{
    struct err err;
    int64_t end = timers_mark(t->files).commit_end;
    enum timers_end how = !store_wait_flushed(t->b->store, end) ? TIMERS_UNFLUSHED
                          : timer_is_confirmed(t, end)          ? TIMERS_CONFIRMED
                                                                : TIMERS_FLUSHED;
    if (timers_close(t->files, how, &err) < 0)
        LOG(LOG_ERROR, "broker", "%s", err.text);
    if (topic_counts_save(t->metrics, &err) < 0)
        LOG(LOG_ERROR, "broker", "%s", err.text);
}

void timer_free(struct timer *t)
{
    if (t == NULL)
        return;
    t->b->timer = NULL; /* for timer_notice: the store is still open */
    repeater_free(&t->repeater);
    if (t->files)
        close_files(t);
    timer_sweep_reset(&t->sweep);
    pthread_mutex_destroy(&t->lock);
    pthread_mutex_destroy(&t->stepping);
    timer_slot_free(&t->slot);
    store_window_free(&t->window);
    topic_counts_free(t->metrics);
    put_batch_free(t->batch);
    buf_free(&t->properties);
    buf_free(&t->tally.names);
    free(t);
}

/* ---- progress, for metrics and admin commands ---- */

void timer_progress(struct timer *t, struct timer_progress *out)
{
    const struct cq *q = timer_queue(t);
    int64_t end = q ? cq_max(q) : 0, offset = timers_queue_offset(t->files), waiting = timers_total(t->files);
    *out = (struct timer_progress){
        /* On a slave without a master the wheel does not advance. On a new slave it is behind by SLAVE_BEGINS_MS. */
        .read_behind_ms = waiting ? clock_wall_ms() - timers_read_ms(t->files) : 0,
        .offset_behind = end > offset ? end - offset : 0,
        .waiting = waiting,
        .enqueue_tps = t->enqueue_tps,
        .dequeue_tps = t->dequeue_tps,
    };
}

int32_t timer_precision(const struct timer *t)
{
    return t->precision_ms;
}

int32_t timer_waiting_at(const struct timer *t, int64_t time_ms)
{
    return timers_num(t->files, time_ms);
}

void timer_write_metrics(struct timer *t, struct jw *w)
{
    topic_counts_write(t->metrics, w);
}

int64_t timer_waiting(const struct timer *t, struct str topic)
{
    int64_t count = topic_counts_of(t->metrics, topic);
    return count > 0 ? count : 0;
}

void timer_each_waiting(struct timer *t, void (*fn)(void *arg, struct str topic, int64_t count), void *arg)
{
    topic_counts_each(t->metrics, fn, arg);
}

void timer_forget_topic(struct timer *t, struct str topic)
{
    if (t)
        topic_counts_forget(t->metrics, topic);
}
