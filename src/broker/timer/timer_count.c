/*
 * Counts the timed messages that wait, from their records: those of the entries in the timer log whose time has not passed, and
 * those of the timer topic that are not in the wheel yet. The numbers in `metrics` play no part, as a crash leaves them wrong.
 *
 * The timer goes on meanwhile. Both ranges are fixed at the start, so a message that is delivered during the count still counts.
 */
#include "broker/timer/timer.h"

#include "base/array.h"
#include "base/javahash.h"
#include "base/minmax.h"
#include "broker/timer/cancel.h"
#include "broker/timer/timer_int.h"
#include "message/recall_limit.h"

#include <stdlib.h>

enum {
    LOCK_MS = 2000,
    STEP_ENTRIES = 16 * 1024, /* of the timer log, while the timer's thread waits */
    READ_MAX = 100000,        /* once so many wait, further entries count without a look at their records */
};

struct found_entry {
    int64_t physical_offset, time_ms;
    bool spare;
};

struct timer_count {
    struct timer *t;
    const struct timer_query *query;
    int64_t read_ms, log_from, log_end, queue_from, queue_end, rebuild_ms; /* the timer's state at the start */
    bool wants_recalls;                                                    /* the first pass; otherwise messages */
    struct found_entry *found;
    size_t n_found, cap_found, left;
    struct map recalled; /* key_of -> the latest born time that is recalled, in `limits` */
    struct arena limits;
    struct buf key;
    struct store_window window;
    int64_t counted, spares;
    struct timer_counted *out;
    struct arena *arena;
    bool (*visit)(void *arg, int64_t log_offset); /* gets the records instead; NULL: they are counted */
    void *arg;
    bool failed;
};

static bool lock_timer(struct timer *t)
{
    t->others++;
    const bool locked = mutex_lock_within(&t->stepping, LOCK_MS);
    t->others--;
    return locked;
}

static bool begin_count(struct timer_count *c, const struct cq *q)
{
    struct timer *t = c->t;
    if (!lock_timer(t))
        return false;
    const bool is_sound = t->checked && !t->rebuild_wanted && !t->follows;
    c->read_ms = timers_read_ms(t->files);
    c->log_from = t->sweep.live_from;
    c->log_end = timers_log_end(t->files);
    c->queue_from = timers_queue_offset(t->files);
    c->queue_end = cq_next(q);
    c->rebuild_ms = t->next_rebuild_ms;
    pthread_mutex_unlock(&t->stepping);
    return is_sound;
}

/* ---- records ---- */

static bool is_wanted(const struct timer_count *c, struct str topic)
{
    return c->query->count == 0 || str_among(c->query->topics, c->query->count, topic);
}

/* As in timer_slot.c, a recall meets its message in their slot. */
static struct str key_of(struct timer_count *c, const struct timer_message *m, struct str id)
{
    buf_clear(&c->key);
    buf_printf(&c->key, "%lld %.*s+%.*s", (long long)timer_floor(c->t, m->out_ms), STR_ARG(m->real_topic), STR_ARG(id));
    c->failed |= !buf_ok(&c->key);
    return buf_str(&c->key);
}

static void note_recall(struct timer_count *c, const struct timer_message *m)
{
    const struct str key = key_of(c, m, timer_recalled_id(m));
    int64_t *until = map_get(&c->recalled, key);
    if (until == NULL && (until = arena_alloc(&c->limits, sizeof *until))) {
        *until = INT64_MIN;
        c->failed |= !map_put(&c->recalled, key, until, NULL);
    }
    c->failed |= until == NULL;
    if (until)
        *until = max_i64(*until, recall_born_until(&m->v.m));
}

static bool is_recalled(struct timer_count *c, const struct timer_message *m)
{
    const int64_t *until = m->uniq_key.len ? map_get(&c->recalled, key_of(c, m, m->uniq_key)) : NULL;
    return until && m->v.m.born_time <= *until;
}

static void count_one(struct timer_count *c, int64_t due_ms, bool spare)
{
    *(spare ? &c->spares : &c->counted) += 1;
    if (due_ms > c->out->last_ms)
        c->out->last_ms = due_ms;
}

/* A record that has expired or is damaged cannot be delivered. */
static void look_at_record(struct timer_count *c, int64_t physical_offset, bool spare)
{
    struct timer_message m;
    if (c->visit) {
        c->failed |= !c->visit(c->arg, physical_offset);
        return;
    }
    const enum read_verdict found = timer_read_in(c->t, &c->window, physical_offset, &m);
    c->failed |= read_must_wait(found);
    if (found != READ_FOUND || m.out_ms < 0 || (m.delete_key.len > 0) != c->wants_recalls ||
        !is_wanted(c, m.real_topic))
        return;
    if (c->wants_recalls) {
        note_recall(c, &m);
        return;
    }
    if (timer_topic_was_deleted(c->t, &m) || is_recalled(c, &m))
        return;
    if (m.out_ms > c->out->last_ms && !str_eq(c->out->topic, m.real_topic))
        c->out->topic = arena_str(c->arena, m.real_topic);
    count_one(c, m.out_ms, spare);
}

/* ---- the timer log ---- */

static bool has_hash(const struct timer_query *q, int32_t hash)
{
    for (size_t i = 0; i < q->count; i++)
        if (java_hash(q->topics[i]) == hash)
            return true;
    return q->count == 0;
}

static bool collect_entry(void *arg, int64_t pos, const struct tlog_entry *u)
{
    struct timer_count *c = arg;
    if (pos >= c->log_end || c->left == 0)
        return false;
    c->left--;
    if (tlog_time(u) < c->read_ms || !!(u->magic & TLOG_DELETE) != c->wants_recalls ||
        !has_hash(c->query, u->topic_hash))
        return true;
    c->failed |= !ARRAY_ROOM(c->found, &c->cap_found, c->n_found + 1);
    if (!c->failed)
        c->found[c->n_found++] = (struct found_entry){u->physical_offset, tlog_time(u), u->magic & TLOG_SPARE};
    return !c->failed;
}

static void count_log(struct timer_count *c)
{
    struct timer *t = c->t;
    for (int64_t pos = c->log_from; pos < c->log_end && !c->failed;) {
        c->n_found = 0;
        c->left = STEP_ENTRIES;
        if (!lock_timer(t)) {
            c->failed = true;
            return;
        }
        const bool is_same_log = t->next_rebuild_ms == c->rebuild_ms;
        pos = is_same_log ? timers_scan(t->files, pos, collect_entry, c) : -1;
        pthread_mutex_unlock(&t->stepping);
        c->failed |= pos < 0 || (pos < c->log_end && c->left > 0); /* it has stopped at an invalid entry */
        for (const struct found_entry *e = c->found; !c->failed && c->n_found && e < c->found + c->n_found; e++)
            if (c->counted >= READ_MAX)
                count_one(c, e->time_ms, e->spare);
            else
                look_at_record(c, e->physical_offset, e->spare);
    }
}

/* ---- the timer topic ---- */

static void count_queue(struct timer_count *c, struct cq *q)
{
    for (int64_t at = cq_within(q, c->queue_from); at < c->queue_end && !c->failed; at++) {
        struct store_entry e;
        size_t n = 0;
        const enum read_verdict found = store_entries(c->t->b->store, q, at, &e, 1, &n);
        c->failed |= read_must_wait(found);
        if (found == READ_FOUND && n == 1)
            look_at_record(c, e.physical_offset, false);
    }
}

static bool search(struct broker *b, struct timer_count *c)
{
    struct cq *q = store_queue(b->store, STR_LIT(TIMER_TOPIC), 0, false);
    if (q == NULL || cq_next(q) == 0)
        return true;
    c->failed = c->t == NULL || !begin_count(c, q) || !c->query->await_visible(q, c->queue_end);
    for (int pass = 0; pass < 2 && !c->failed; pass++) {
        c->wants_recalls = pass == 0;
        count_log(c);
        count_queue(c, q);
    }
    free(c->found);
    map_free(&c->recalled, NULL);
    arena_free(&c->limits);
    buf_free(&c->key);
    store_window_free(&c->window);
    return !c->failed;
}

bool timer_count(struct broker *b, const struct timer_query *query, struct arena *a, struct timer_counted *out)
{
    struct timer_count c = {b->timer, query, .out = out, .arena = a};
    *out = (struct timer_counted){0};
    const bool is_counted = search(b, &c);
    /* A spare entry stands for a message that another entry counts, unless a failover has taken that one. */
    out->messages = c.counted ? c.counted : c.spares;
    return is_counted;
}

bool timer_each_record(struct broker *b, const struct timer_query *query, bool (*visit)(void *arg, int64_t log_offset),
                       void *arg)
{
    return search(b, &(struct timer_count){b->timer, query, .visit = visit, .arg = arg});
}
