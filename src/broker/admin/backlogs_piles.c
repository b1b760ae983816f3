/*
 * Measures the piles of the large topics for the forecast. Growth is counted in messages, since estimates of sizes vary by
 * more than a slow pile grows. A pile of which nothing leaves is judged by its store times, which outlast a restart and
 * the pauses of a nightly load. Any other is judged by the last minute or two.
 */
#include "base/minmax.h"
#include "broker/admin/backlogs_int.h"
#include "broker/admin/topic_size.h"
#include "broker/broker_int.h"
#include "message/topic_names.h"
#include "os/fs.h"

#include <assert.h>

enum {
    MARK_EVERY_MS = 60000,
    SHORTEST_WINDOW_MS = 30000,
    DAY_MS = 24 * 3600000,
};

struct mark {
    int64_t time_ms;
    int64_t begins, unread_begins, ends; /* sums of the offsets at which the pile begins and ends in each queue */
};

struct marks {
    struct mark older, newer;
    int64_t grows_since_ms;
};

/* The part of a queue that belongs to the pile. */
struct piled {
    struct cq *q;
    int64_t begin, unread_begin, end;
};

static struct piled piled_in(const struct survey *s, const struct topic *t, int32_t id)
{
    struct piled p = {store_queue(s->b->store, t->name, id, false)};
    if (p.q == NULL)
        return p;
    const struct queue_backlog *claims = survey_queue(s, p.q);
    int64_t min = cq_min(p.q);
    p.end = cq_max(p.q);
    if (claims && claims->held != NO_CLAIM)
        p.unread_begin = claims->held;
    else /* A topic without a group is protected for fileReservedTime. */
        p.unread_begin =
            max_i64(claims ? claims->fetched : 0, survey_offset_at(s, p.q, min, p.end, s->now_ms - s->kept_ms));
    p.unread_begin = min_i64(max_i64(p.unread_begin, min), p.end);
    p.begin = t->retention_ms >= 0 ? min : p.unread_begin;
    return p;
}

static int32_t queue_count(const struct topic *t)
{
    return (int32_t)max_i64(t->read_queues, t->write_queues);
}

/* Sets the sizes, and returns the store time of the oldest message. */
static int64_t measure(struct survey *s, const struct topic *t, struct pile *pile, struct mark *now)
{
    int64_t oldest_ms = s->now_ms, stored;
    for (int32_t id = 0; id < queue_count(t); id++) {
        const struct piled p = piled_in(s, t, id);
        now->begins += p.begin;
        now->unread_begins += p.unread_begin;
        now->ends += p.end;
        if (p.begin >= p.end)
            continue;
        const struct queue_backlog *claims = survey_queue(s, p.q);
        int64_t unread = max_i64(0, queue_size(s->b->store, p.q, p.unread_begin, p.end));
        s->small_bytes -= claims ? claims->bytes : 0;
        pile->unread += unread;
        pile->bytes += unread + max_i64(0, queue_size(s->b->store, p.q, p.begin, p.unread_begin));
        if (store_time_near(s->b->store, p.q, p.begin, &stored) == READ_FOUND)
            oldest_ms = min_i64(oldest_ms, stored);
    }
    return oldest_ms;
}

int64_t survey_rate_window(int64_t age_ms)
{
    return min_i64(max_i64(age_ms / 3, SHORTEST_WINDOW_MS), DAY_MS);
}

static double rate_within(const struct survey *s, const struct topic *t, int64_t ms)
{
    int64_t bytes = 0;
    for (int32_t id = 0; id < queue_count(t); id++) {
        const struct piled p = piled_in(s, t, id);
        if (p.begin < p.end)
            bytes += max_i64(
                0, queue_size(s->b->store, p.q, survey_offset_at(s, p.q, p.begin, p.end, s->now_ms - ms), p.end));
    }
    return (double)bytes / (double)ms;
}

/* Returns for how long a pile with messages of this age can go on growing before they expire. */
static int64_t ms_until_expiry(const struct survey *s, const struct topic *t, const struct pile *pile, int64_t age_ms)
{
    if (pile->has_retention)
        return t->retention_ms - age_ms;
    return pile->group.len ? INT64_MAX : s->kept_ms - age_ms;
}

static void judge_growth(const struct survey *s, const struct topic *t, struct pile *pile, struct marks *m,
                         const struct mark *now, int64_t age_ms)
{
    int64_t written = now->ends - m->older.ends, gone = now->begins - m->older.begins;
    if (pile->bytes == 0 || written <= gone)
        m->grows_since_ms = now->time_ms;
    if (pile->bytes == 0 || now->time_ms <= m->older.time_ms)
        return;
    double mean = (double)pile->bytes / (double)(now->ends - now->begins);
    pile->rate = (double)max_i64(0, written - gone) * mean / (double)(now->time_ms - m->older.time_ms);
    pile->unread_grows = now->unread_begins - m->older.unread_begins <= max_i64(gone, written / 2);
    if (gone > 0) {
        pile->expected = pile_expected(pile->bytes, pile->rate, now->time_ms - m->grows_since_ms);
        return;
    }
    double lately = rate_within(s, t, survey_rate_window(age_ms));
    pile->expected = pile_expected(pile->bytes, lately, min_i64(age_ms, ms_until_expiry(s, t, pile, age_ms)));
    pile->rate = lately > pile->rate ? lately : pile->rate;
}

static void add_pile(struct survey *s, const struct survey *before, const struct topic *t, struct pile *pile)
{
    struct mark now = {clock_mono_ms()};
    const struct marks *old = before ? map_get(&before->marks, t->name) : NULL;
    struct marks *m = arena_alloc(&s->arena, sizeof *m);
    if (m == NULL || !map_put(&s->marks, t->name, m, NULL)) {
        s->failed = true;
        return;
    }
    int64_t age_ms = s->now_ms - measure(s, t, pile, &now);
    *m = old ? *old : (struct marks){now, now, now.time_ms};
    if (now.time_ms - m->newer.time_ms >= MARK_EVERY_MS) {
        m->older = m->newer;
        m->newer = now;
    }
    judge_growth(s, t, pile, m, &now, age_ms);
    if (pile->group.len == 0 || pile->cause != PILE_UNREAD)
        pile->part_bytes = pile->unread;
}

/* Returns the topic from which the newest retry or dead letter came; the null string if it does not say. */
static struct str newest_origin(struct survey *s, const struct topic *t)
{
    struct buf record = {0};
    struct str origin = STR_NULL;
    struct msg_view v;
    int64_t newest_ms = 0;
    for (int32_t id = 0; id < queue_count(t); id++) {
        struct cq *q = store_queue(s->b->store, t->name, id, false);
        buf_clear(&record);
        if (q == NULL || cq_max(q) <= cq_min(q) ||
            store_read_message(s->b->store, q, cq_max(q) - 1, &record, &v) != READ_FOUND || v.m.store_time < newest_ms)
            continue;
        newest_ms = v.m.store_time;
        origin = arena_str(&s->arena, msg_property(v.m.properties, STR_LIT(MSG_PROP_RETRY_TOPIC)));
    }
    buf_free(&record);
    return origin;
}

/* Retries and dead letters get the topic refused from which they come. The pile has no topic if that is unknown. */
static void name_origin(struct survey *s, const struct topic *t, struct pile *pile)
{
    pile->cause = t->dlq ? PILE_DEAD_LETTERS : PILE_RETRIES;
    if (t->dlq)
        pile->group = dead_letter_group(t->name);
    if (t->dlq || !retry_topic_split_v2(t->name, &pile->group, &pile->topic))
        pile->topic = newest_origin(s, t);
}

static void name_groups(struct survey *s, const struct map *piles)
{
    for (struct map_slot *slot = NULL; (slot = map_next(&s->groups, slot));) {
        const struct group_backlog *g = slot->value;
        struct pile *pile = map_get(piles, g->overdue.topic);
        if (pile && g->bytes > pile->part_bytes) {
            pile->group = g->overdue.group;
            pile->part_bytes = g->bytes;
        }
    }
}

void survey_piles(struct survey *s, const struct survey *before)
{
    const char *folder = store_log_dir(s->b->store, 0, &(double){0});
    int64_t disk, usable;
    struct map piles = {0};
    struct str *names;
    size_t n;
    /* What a bucket has can leave the disk, read or not. */
    if (s->b->tier || folder == NULL || fs_real()->space(fs_real(), folder, &disk, &usable))
        return;
    const struct topic_size *sizes = topic_sizes(s->b, &s->arena, &names, &n);
    const struct topic *measured[SURVEY_PILES_MAX] = {0};
    s->piles = arena_calloc(&s->arena, SURVEY_PILES_MAX * sizeof *s->piles);
    if (sizes == NULL || s->piles == NULL)
        return;
    for (size_t i = 0; i < n && s->pile_count < SURVEY_PILES_MAX; i++) {
        const struct topic *t = sizes[i].bytes > disk / LARGE_PARTS ? topic_settings(s->b->topics, names[i]) : NULL;
        if (t == NULL || t->system || t->compacted)
            continue;
        struct pile *pile = &s->piles[s->pile_count];
        *pile = (struct pile){names[i], .has_retention = t->retention_ms >= 0};
        if (t->retry || t->dlq)
            name_origin(s, t, pile);
        else
            s->failed |= !map_put(&piles, names[i], pile, NULL);
        if (pile->topic.len)
            measured[s->pile_count++] = t;
    }
    name_groups(s, &piles);
    map_free(&piles, NULL);
    for (struct map_slot *slot = NULL; (slot = map_next(&s->queues, slot));)
        s->small_bytes += ((const struct queue_backlog *)slot->value)->bytes;
    for (size_t i = 0; i < s->pile_count; i++) {
        assert(measured[i] != NULL); /* the piles of waiting messages are added only below */
        add_pile(s, before, measured[i], &s->piles[i]);
    }
    survey_waiting_piles(s, disk / LARGE_PARTS);
}
