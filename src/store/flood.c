#include "store/flood.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/map_value.h"
#include "base/minmax.h"
#include "message/topic_names.h"
#include "store/around.h"
#include "store/deletion.h"
#include "store/store_int.h"

enum {
    SAMPLES = 1024, /* for the size of the disk */
    COARSE = 8,
    LATEST_MS = 600000,      /* so a flood that has only begun is not mixed with days of slow growth */
    SLOWER = 3,              /* by this factor the logs grow more slowly when a flood has ended */
    WAITS_MS = 60000,        /* for how long a half message or the copy of a popped one is taken to wait */
    FLOOD_LEAST_PARTS = 100, /* a topic that has grown by less than one of so many parts of the disk is no flood */
    ANEW_PARTS = 70,         /* of the disk: what one log may have twice, because it was stored anew ahead of time */
    HIDDEN_LEAST_PARTS = 32, /* of the log */
};

/* A flood dominates both. The latest growth alone would blame the topics that go on after a flood, and the recent growth
 * alone those from before it. */
enum growth_window { LATEST, RECENT, WINDOWS };
static const int window_parts[WINDOWS] = {[LATEST] = 20, [RECENT] = QUOTA_PARTS}; /* of the disk */

struct log_sample {
    int64_t offset, time;
    uint64_t topic; /* hash; for a message that waits, of the topic for which it does */
    const struct cq *queue;
    int64_t queue_offset;
    int64_t due_ms; /* for a message that waits; otherwise 0 */
    bool is_copy;   /* the broker has stored it anew */
    bool is_in_log;
};

struct topic_growth {
    int64_t grown[WINDOWS], in_log, waiting; /* bytes */
    bool dominates[WINDOWS], floods, floods_waiting;
};

/* ---- sampling ---- */

static struct log_sample sample_of(struct store *s, const struct msg *m)
{
    struct log_sample out = {m->physical_offset, m->store_time, str_hash(m->topic),
                             store_queue(s, m->topic, m->queue_id, false), m->queue_offset};
    cq_keep(out.queue);
    struct msg_view popped;
    if (str_starts(m->topic, STR_LIT(REVIVE_LOG_PREFIX)) &&
        msg_decode((const uint8_t *)m->body.ptr, m->body.len, &popped) == MSG_OK) {
        out.topic = str_hash(popped.m.topic);
        out.due_ms = m->store_time + WAITS_MS;
        out.is_copy = true;
    }
    if (!topic_holds_waiting(m->topic))
        return out;
    int64_t delay = store_delay_of(s, m->topic, m->properties);
    out.topic = str_hash(msg_property(m->properties, STR_LIT(MSG_PROP_REAL_TOPIC)));
    out.due_ms = m->store_time + (delay < 0 ? WAITS_MS : delay);
    if (str_eqz(m->topic, TIMER_TOPIC))
        (void)str_to_i64(msg_property(m->properties, STR_LIT(MSG_PROP_TIMER_OUT_MS)), &out.due_ms);
    out.is_copy = msg_property(m->properties, STR_LIT(MSG_PROP_TIMER_ROLL_TIMES)).len ||
                  msg_property(m->properties, STR_LIT(MSG_PROP_PREPARED_OFFSET)).len;
    return out;
}

static bool is_hidden(struct store *s, const struct log_sample *x)
{
    return x->queue == NULL || x->queue_offset < cq_floor(x->queue) ||
           store_deleted_at(s, cq_topic(x->queue)) > x->offset;
}

static void summarize(struct log_samples *l, struct store *s)
{
    int64_t now = s->fs->now_ms(s->fs), end = clog_max(s->log), open_file = end - end % clog_segment_size(s->log);
    int closed = 0, hidden = 0, copies = 0;
    for (size_t i = 0; i < l->n; i++) {
        struct log_sample *x = &l->items[i];
        x->is_in_log = x->offset >= clog_min(s->log);
        if (!x->is_in_log || x->offset >= open_file)
            continue;
        closed++;
        hidden += is_hidden(s, x);
        copies += x->is_copy && x->due_ms > now;
    }
    l->has_hidden = hidden * HIDDEN_LEAST_PARTS > closed;
    l->is_all_waiting = copies * 10 > closed * 9;
}

void flood_sample(struct log_samples *l, struct store *s, int64_t disk_size)
{
    struct buf record = {0};
    int64_t stride = disk_size / SAMPLES + 1, end = clog_max(s->log);
    if (llabs(stride - l->stride) > stride / 8 || l->next > end) /* the disk was resized, or the log was cut */
        *l = (struct log_samples){l->items, .cap = l->cap, .stride = stride};
    l->next = max_i64(l->next, max_i64(clog_min(s->log), end - disk_size));
    for (; l->next + l->stride <= end && ARRAY_ROOM(l->items, &l->cap, l->n + 1); l->next += l->stride) {
        struct msg_view v;
        /* Equal distances could always hit the same message of a pattern. */
        uint64_t jitter = ((uint64_t)l->next * UINT64_C(0x9E3779B97F4A7C15) >> 24) % (uint64_t)l->stride;
        /* Old files are not in memory, and the disk is busy: there one read stands for several samples. */
        if (end - l->next > l->stride * SAMPLES / window_parts[LATEST] && l->n % COARSE) {
            l->items[l->n] = l->items[l->n - 1];
            l->n++;
        } else if (store_record_around(s, l->next + (int64_t)jitter, &record, &v)) {
            l->items[l->n++] = sample_of(s, &v.m);
        }
    }
    buf_free(&record);
    if (l->n > SAMPLES) {
        memmove(l->items, l->items + l->n - SAMPLES, SAMPLES * sizeof *l->items);
        l->n = SAMPLES;
    }
    summarize(l, s);
}

/* ---- judging ---- */

/* Returns the index of the log that has the newest of the samples that are not taken yet; n: none is left. */
static size_t newest_log(const struct log_samples *const *logs, const size_t *taken, size_t n)
{
    size_t newest = n;
    int64_t time = INT64_MIN;
    for (size_t i = 0; i < n; i++)
        if (taken[i] < logs[i]->n && logs[i]->items[logs[i]->n - 1 - taken[i]].time > time) {
            time = logs[i]->items[logs[i]->n - 1 - taken[i]].time;
            newest = i;
        }
    return newest;
}

/* Marks the largest topics, which together have half of the window's bytes, and those that are half as large as one of
 * them. */
static void mark_dominant(const struct map *topics, enum growth_window w, int64_t window_bytes)
{
    for (struct map_slot *s = NULL; (s = map_next(topics, s));) {
        struct topic_growth *t = s->value;
        int64_t larger = 0;
        for (struct map_slot *o = NULL; t->grown[w] && (o = map_next(topics, o));) {
            const struct topic_growth *other = o->value;
            larger += other->grown[w] > 2 * t->grown[w] ? other->grown[w] : 0;
        }
        t->dominates[w] = t->grown[w] && 2 * larger < window_bytes;
    }
}

struct growth_sums {
    int64_t grown[WINDOWS], in_logs;
    int64_t newest_ms, latest_ms; /* the times between which the window LATEST was written */
    int64_t of_flood;             /* what the logs still have of the last verdict's flood */
};

static bool add_sample(struct map *topics, struct growth_sums *sums, const struct flood_verdict *last,
                       const struct log_sample *x, int64_t bytes)
{
    const struct str key = str_make(&x->topic, sizeof x->topic);
    const struct topic_growth *before = map_get(&last->topics, key);
    struct topic_growth *t = map_value(topics, key, sizeof *t);
    if (t == NULL)
        return false;
    t->floods = before && before->floods;
    sums->newest_ms = max_i64(sums->newest_ms, x->time);
    if (x->is_in_log) {
        sums->in_logs += bytes;
        sums->of_flood += t->floods && x->time <= last->flood_ms ? bytes : 0;
        t->in_log += bytes;
        t->waiting += x->due_ms ? bytes : 0;
    }
    for (int w = 0; w < WINDOWS && !x->is_copy; w++) {
        bool is_old = w == LATEST && x->time < sums->newest_ms - LATEST_MS;
        if (sums->grown[w] >= last->disk_size / (is_old ? FLOOD_LEAST_PARTS : window_parts[w]))
            continue;
        sums->grown[w] += bytes;
        t->grown[w] += bytes;
        if (w == LATEST)
            sums->latest_ms = x->time;
    }
    return true;
}

/* Nobody floods while the logs have more of a topic that has stopped growing. That may have been the flood, and the oldest
 * files have little else. */
static void mark_floods(struct flood_verdict *v, int64_t rate)
{
    int64_t stopped = 0, peak_rate = rate;
    for (struct map_slot *s = NULL; (s = map_next(&v->topics, s));) {
        const struct topic_growth *t = s->value;
        stopped = max_i64(stopped, t->dominates[LATEST] ? 0 : t->in_log);
    }
    for (struct map_slot *s = NULL; (s = map_next(&v->topics, s));) {
        struct topic_growth *t = s->value;
        bool floods = t->dominates[LATEST] && t->dominates[RECENT] && t->in_log >= stopped &&
                      t->grown[RECENT] >= v->disk_size / FLOOD_LEAST_PARTS;
        if (floods && t->floods)
            peak_rate = max_i64(rate, v->flood_rate);
        t->floods = floods;
    }
    v->flood_rate = peak_rate;
}

void flood_judge(struct flood_verdict *v, const struct log_samples *const *logs, size_t n, int64_t disk_size,
                 bool is_forced)
{
    size_t *taken = calloc(n, sizeof *taken);
    struct growth_sums sums = {0};
    struct map topics = {0};
    v->disk_size = disk_size;
    for (size_t i; taken && (i = newest_log(logs, taken, n)) < n;)
        if (!add_sample(&topics, &sums, v, &logs[i]->items[logs[i]->n - ++taken[i]], logs[i]->stride)) {
            map_clear(&topics, free);
            break;
        }
    free(taken);
    map_free(&v->topics, free);
    v->topics = topics;
    mark_dominant(&v->topics, LATEST, sums.grown[LATEST]);
    mark_dominant(&v->topics, RECENT, sums.grown[RECENT]);
    /* The disk stays full after a flood, which pays for the slower traffic until its files are gone. */
    int64_t rate = sums.grown[LATEST] * 1000 / (sums.newest_ms - sums.latest_ms + 1);
    if (rate * SLOWER >= v->flood_rate || sums.of_flood < disk_size / window_parts[LATEST]) {
        mark_floods(v, is_forced ? rate : 0);
        v->flood_ms = sums.newest_ms;
    }
    v->any_waiting = false;
    for (struct map_slot *s = NULL; (s = map_next(&v->topics, s));) {
        struct topic_growth *t = s->value;
        /* A message that has been delivered is in the log twice, so up to half of the bytes only seem to wait. */
        t->floods_waiting = t->floods && 3 * t->waiting > 2 * t->in_log && 4 * t->waiting > sums.in_logs;
        v->any_waiting |= t->floods_waiting;
    }
}

static const struct topic_growth *growth_of(const struct flood_verdict *v, struct str topic)
{
    static const struct topic_growth none;
    uint64_t hash = str_hash(topic);
    const struct topic_growth *t = map_get(&v->topics, str_make(&hash, sizeof hash));
    return t ? t : &none;
}

enum eviction_rank flood_rank(const struct flood_verdict *v, struct str topic, int64_t copies)
{
    const struct topic_growth *t = growth_of(v, topic);
    if (t->floods)
        return RANK_FLOOD;
    if (v->disk_size && t->in_log + copies > v->disk_size / QUOTA_PARTS)
        return RANK_TOO_LARGE;
    return t->dominates[LATEST] ? RANK_GROWING : RANK_OTHER;
}

bool flood_is_waiting(const struct flood_verdict *v, struct str topic)
{
    return growth_of(v, topic)->floods_waiting;
}

int64_t flood_clear_limit(const struct log_samples *l, const struct flood_verdict *discards, int64_t now_ms)
{
    int left = SAMPLES / ANEW_PARTS;
    for (size_t i = 0; i < l->n; i++) {
        const struct log_sample *x = &l->items[i];
        const struct topic_growth *t =
            discards ? map_get(&discards->topics, str_make(&x->topic, sizeof x->topic)) : NULL;
        if (x->is_in_log && x->due_ms > now_ms && !(t && t->floods_waiting) && left-- == 0)
            return x->offset;
    }
    return INT64_MAX;
}
