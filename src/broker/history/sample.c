/*
 * Computes the values of one minute: what was counted since the previous one, from the same counters as the metrics.
 * With ten thousand topics this takes some 20 ms, most of it for the lag of groups.
 *
 * A master saves values of its topics and groups; a slave copies those from its master, and adds only values of its own
 * machine. System topics are left out, and messages in %DLQ% topics count as dead letters of their groups.
 */
#include "broker/history/broker_history_int.h"

#include "base/array.h"
#include "broker/counts/stats.h"
#include "broker/counts/trends.h"
#include "broker/group/subscription_group.h"
#include "broker/ha/replicas.h"
#include "broker/loop/broker_loop.h"
#include "broker/metrics/lags.h"
#include "broker/topic/topic_manager.h"
#include "message/multi_dispatch.h"
#include "message/topic_names.h"
#include "os/clock.h"
#include "store/store.h"

#include <errno.h>
#include <stdlib.h>

enum {
    PERCENTILE = 99,
    CHEAP_ROWS = 2000, /* with more pairs of group and topic, trends get readings only once a minute */
};

struct values {
    struct broker_history *history;
    struct arena arena;
    struct history_value *at;
    size_t n, room;
    bool failed; /* memory ran out */
};

static void add_value(struct values *v, enum series_id id, struct str subject, int64_t value)
{
    if (!ARRAY_ROOM(v->at, &v->room, v->n + 1)) {
        v->failed = true;
        return;
    }
    struct history_value one = {broker_history_key(&v->arena, id, subject), value > 0 ? value : 0};
    v->failed |= str_is_null(one.key);
    if (!v->failed)
        v->at[v->n++] = one;
}

/* ---- topics and groups ---- */

/* Adds the sum of the counts of each key, which are next to each other, and the total of all keys, whose subject is
 * empty. */
static void add_sums(struct values *v, enum series_id id, const struct stats_count *counts, size_t n)
{
    int64_t sum = 0, total = 0;
    for (size_t i = 0; i < n; i++) {
        sum += counts[i].value;
        if (i + 1 < n && str_eq(counts[i].key, counts[i + 1].key))
            continue;
        if (sum)
            add_value(v, id, counts[i].key, sum);
        total += sum;
        sum = 0;
    }
    if (total)
        add_value(v, id, STR_NULL, total);
}

static bool is_kept(const struct values *v, struct str topic)
{
    return !topic_is_system(v->history->b->topics, topic) && !topic_is_derived(topic) && !msg_is_lmq(topic);
}

static void add_incoming(struct values *v)
{
    size_t n, topics = 0, letters = 0;
    struct stats_count *all = stats_new_counts(v->history->b->stats, STATS_TOPIC_PUT_NUMS, &v->arena, &n);
    struct stats_count *dead = arena_alloc(&v->arena, (n + 1) * sizeof *dead);
    v->failed |= all == NULL || dead == NULL;
    for (size_t i = 0; !v->failed && i < n; i++) {
        if (topic_is_dead_letter(all[i].key))
            dead[letters++] = (struct stats_count){dead_letter_group(all[i].key), all[i].value};
        else if (is_kept(v, all[i].key))
            all[topics++] = all[i];
    }
    if (v->failed)
        return;
    add_sums(v, SERIES_TOPIC_IN, all, topics);
    add_sums(v, SERIES_GROUP_DEAD, dead, letters);
}

/* Adds the numbers of delivered messages by topic and by group, without those that tools only looked at. The counters are
 * sorted by their keys TOPIC@GROUP, so those of a topic are next to each other. */
static void add_outgoing(struct values *v)
{
    size_t n, topics = 0, groups = 0;
    struct stats_count *all = stats_new_counts(v->history->b->stats, STATS_GROUP_GET_NUMS, &v->arena, &n);
    struct stats_count *by_group = arena_alloc(&v->arena, (n + 1) * sizeof *by_group);
    v->failed |= all == NULL || by_group == NULL;
    for (size_t i = 0; !v->failed && i < n; i++) {
        struct str group = all[i].key, topic;
        int64_t value = all[i].value;
        if (!msg_split_topic_group(group, &topic, &group) || group_is_system(group))
            continue;
        if (is_kept(v, topic))
            all[topics++] = (struct stats_count){topic, value};
        by_group[groups++] = (struct stats_count){group, value};
    }
    if (v->failed)
        return;
    add_sums(v, SERIES_TOPIC_OUT, all, topics);
    qsort(by_group, groups, sizeof *by_group, str_order);
    add_sums(v, SERIES_GROUP_OUT, by_group, groups);
}

/* While queues are being rebuilt their ends are unknown, and so is the lag. */
static bool knows_lag(const struct broker_history *h)
{
    return !broker_history_is_slave(h) && !broker_waits(h->b);
}

static struct trend_reading reading_of(struct stats *s, const struct lag *l)
{
    char text[1024];
    const struct str key = str_pair(text, sizeof text, l->topic, '@', l->group);
    int64_t all = key.len ? stats_total(s, STATS_GROUP_GET_NUMS, key) : 0;
    return (struct trend_reading){.lag = l->total.messages,
                                  .in_flight = l->total.in_flight,
                                  .consumed = l->consumed,
                                  .fetched = all,
                                  .fetched_lately = all ? stats_minute_count(s, STATS_GROUP_GET_NUMS, key) : 0,
                                  .retried = str_eq(pop_normal_topic(l->topic, l->group), l->topic) ? 0 : l->end};
}

/* Begins a round of readings, which the caller ends. */
static void add_readings(struct broker_history *h, const struct lag_report *r, int64_t now_ms)
{
    struct trends *trends = stats_trends(h->b->stats);
    h->trends_ms = now_ms;
    h->trend_rows = r->n;
    trends_begin(trends, now_ms);
    for (size_t i = 0; i < r->n; i++) {
        const struct lag *l = &r->all[i];
        const struct trend_reading reading = reading_of(h->b->stats, l);
        if (!group_is_system(l->group))
            trends_add(trends, l->group, pop_normal_topic(l->topic, l->group), &reading);
    }
}

void broker_history_read_trends(struct broker_history *h, int64_t now_ms)
{
    struct trends *trends = stats_trends(h->b->stats);
    if (!knows_lag(h)) {
        trends_clear(trends);
        return;
    }
    if (now_ms / TREND_SLOT_MS == h->trends_ms / TREND_SLOT_MS || now_ms < h->trends_ms || h->trend_rows > CHEAP_ROWS)
        return;
    const struct lag_report *r = lags_take(h->b, false, clock_mono_ns(), &h->ends);
    if (r == NULL)
        return;
    if (!atomic_load(&h->ends)) {
        add_readings(h, r, now_ms);
        trends_end(trends, NULL, NULL);
    }
    lags_release(r);
}

struct acked_counts {
    struct values *values;
    struct stats_count *all;
    size_t n, room;
};

static void count_acked(void *arg, struct str group, int64_t acked)
{
    struct acked_counts *c = arg;
    const struct str name = arena_str(&c->values->arena, group);
    if (str_is_null(name) || !ARRAY_ROOM(c->all, &c->room, c->n + 1))
        c->values->failed = true;
    else
        c->all[c->n++] = (struct stats_count){name, acked};
}

static void add_acked(struct values *v, const struct lag_report *r, int64_t now_ms)
{
    struct acked_counts c = {.values = v};
    add_readings(v->history, r, now_ms);
    trends_end(stats_trends(v->history->b->stats), count_acked, &c);
    if (c.n) {
        qsort(c.all, c.n, sizeof *c.all, str_order);
        add_sums(v, SERIES_GROUP_ACKED, c.all, c.n);
    }
    free(c.all);
}

/* Returns false if the broker stops meanwhile. */
static bool add_lag(struct values *v, int64_t minute_ms, int64_t now_ms)
{
    const struct lag_report *r = lags_take(v->history->b, false, clock_mono_ns(), &v->history->ends);
    v->failed |= r == NULL;
    if (r == NULL)
        return true;
    const struct lag *all = r->all;
    size_t groups = 0;
    if (atomic_load(&v->history->ends)) {
        lags_release(r);
        return false;
    }
    struct stats_count *lags = malloc((r->n + 1) * sizeof *lags);
    v->failed |= lags == NULL;
    for (size_t i = 0; lags && i < r->n; i++)
        if (all[i].total.messages && !group_is_system(all[i].group)) {
            lags[groups++] = (struct stats_count){all[i].group, all[i].total.messages};
            if (all[i].expired)
                watch_expired(v->history, minute_ms, all[i].group, all[i].topic, all[i].expired);
        }
    watch_expired_done(v->history);
    if (lags && groups) {
        qsort(lags, groups, sizeof *lags, str_order);
        add_sums(v, SERIES_GROUP_LAG, lags, groups);
    }
    free(lags);
    add_acked(v, r, now_ms);
    lags_release(r);
    return true;
}

/* ---- this machine ---- */

static int64_t sum_of(struct values *v, enum stats_name name)
{
    size_t n;
    int64_t sum = 0;
    const struct stats_count *all = stats_new_counts(v->history->b->stats, name, &v->arena, &n);
    for (size_t i = 0; all && i < n; i++)
        sum += all[i].value;
    return sum;
}

static void count_sends(const struct broker *b, struct sampled *out)
{
    *out = (struct sampled){0};
    for (unsigned i = 0; i < b->pool->count; i++) {
        for (int k = 0; k < SEND_TIMES; k++)
            out->times[k] += atomic_load_explicit(&b->loops[i]->sends->times[k], memory_order_relaxed);
        for (int k = 0; k < REFUSED_COUNT; k++)
            out->refused += atomic_load_explicit(&b->loops[i]->sends->refused[k], memory_order_relaxed);
    }
}

static void add_machine(struct values *v)
{
    struct broker_history *h = v->history;
    struct str address = broker_history_address(h);
    struct sampled now, before = h->sampled;
    struct store_stats disk;
    count_sends(h->b, &now);
    store_stats(h->b->store, &disk);
    h->sampled = now;
    for (int i = 0; i < SEND_TIMES; i++)
        now.times[i] -= before.times[i];
    add_value(v, SERIES_BROKER_IN, address, sum_of(v, STATS_BROKER_PUT_NUMS));
    add_value(v, SERIES_BROKER_OUT, address, sum_of(v, STATS_BROKER_GET_NUMS));
    add_value(v, SERIES_BROKER_REFUSED, address, now.refused - before.refused);
    add_value(v, SERIES_BROKER_LATENCY, address, send_times_within(now.times, PERCENTILE));
    add_value(v, SERIES_BROKER_DISK, address, (int64_t)(disk.disk_ratio * 1000));
    if (!broker_history_is_slave(h))
        add_value(v, SERIES_BROKER_COPIES, address, replicas_in_sync(h->b->replicas));
}

/* Adds the values already saved for this minute: if the broker was restarted within the minute, each run has counted a
 * part of it. */
static void add_earlier_part(struct values *v, size_t n, struct history *files, int64_t minute_ms)
{
    for (size_t i = 0; i < n; i++) {
        enum series_id id;
        struct str subject;
        struct err ignored;
        int64_t part;
        if (broker_history_key_read(v->at[i].key, &id, &subject) && series_info[id].unit == SERIES_PER_MINUTE &&
            history_read(files, v->at[i].key, minute_ms, HISTORY_MINUTE_MS, &part, 1, &ignored) == 0 && part > 0)
            v->at[i].value += part;
    }
}

int broker_history_sample(struct broker_history *h, int64_t minute_ms, int64_t now_ms, struct err *err)
{
    struct values v = {.history = h};
    bool is_master = knows_lag(h);
    add_machine(&v);
    size_t own = v.n;
    add_incoming(&v);
    add_outgoing(&v);
    bool whole = is_master && add_lag(&v, minute_ms, now_ms);
    size_t n = is_master ? v.n : own;
    struct history *files = atomic_load(&h->files);
    if (files && minute_ms == h->begun_ms)
        add_earlier_part(&v, n, files, minute_ms);
    int r = v.failed ? err_set(err, ENOMEM, "out of memory")
            : files  ? history_add(files, minute_ms, v.at, n, whole, err)
                     : 0;
    arena_free(&v.arena);
    free(v.at);
    return r;
}
