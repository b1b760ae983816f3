/*
 * The oldest message of a group is the one that comes first in the commit log. So only the places of messages are
 * compared, and only the messages of the lite topics that are reported by name are read to find their age.
 */
#include "broker/metrics/lags_int.h"

#include "base/array.h"
#include "broker/offset/consumer_offset.h"
#include "broker/topic/topic_manager.h"
#include "message/multi_dispatch.h"

#include <stdlib.h>

/* Lite topics are reported by name when they have waited for this time. So names of those that are read at once do not
 * come and go with each scrape, which would fill the database of the scraper. */
enum { LATE_MS = 60000 };

/* A message that a group has not consumed, and how many there are from it on. */
struct lite_place {
    int64_t physical; /* log offset; -1: the commit log does not have the message, so it is older than the others */
    struct cq *queue; /* NULL: there is no message */
    int64_t offset, behind;
};

/* Lag in all lite topics of a parent. */
struct lite_sum {
    struct lag lag;
    struct lite_place ready;   /* oldest message not delivered yet */
    struct lite_place *oldest; /* those that wait longest: a heap with the youngest of them first */
    size_t count, room;
};

void lite_lags_begin(struct lite_lags *l, struct broker *b, int64_t now)
{
    *l = (struct lite_lags){.b = b, .now = now, .named = (size_t)b->conf->liteLagLatencyTopK};
}

/* ---- the oldest ---- */

static void swap(struct lite_place *a, struct lite_place *b)
{
    struct lite_place t = *a;
    *a = *b;
    *b = t;
}

/* Moves a place down the heap until none below it is younger. */
static void sink(struct lite_place *heap, size_t n, size_t at)
{
    for (size_t child; (child = 2 * at + 1) < n; at = child) {
        child += child + 1 < n && heap[child + 1].physical > heap[child].physical;
        if (heap[at].physical >= heap[child].physical)
            return;
        swap(&heap[at], &heap[child]);
    }
}

static void keep_oldest(const struct lite_lags *l, struct lite_sum *s, const struct lite_place *p)
{
    if (s->count < l->named || s->count == 0) {
        if (!ARRAY_ROOM(s->oldest, &s->room, s->count + 1))
            return;
        size_t at = s->count++;
        s->oldest[at] = *p;
        for (; at && s->oldest[(at - 1) / 2].physical < s->oldest[at].physical; at = (at - 1) / 2)
            swap(&s->oldest[at], &s->oldest[(at - 1) / 2]);
    } else if (p->physical < s->oldest->physical) {
        *s->oldest = *p;
        sink(s->oldest, s->count, 0);
    }
}

/* ---- adding a lite topic ---- */

static struct lite_sum *sum_of(struct lite_lags *l, struct str group, struct str parent)
{
    char text[768];
    struct str key = str_pair(text, sizeof text, parent, '@', group);
    if (l->last && str_eq(l->last->lag.topic, parent) && str_eq(l->last->lag.group, group))
        return l->last;
    struct lite_sum *s = map_get(&l->sums, key);
    const struct topic *t = s ? NULL : topic_find(l->b->topics, parent);
    if (t && (s = calloc(1, sizeof *s)) != NULL) {
        s->lag = (struct lag){.group = group, .topic = t->name};
        if (!map_put(&l->sums, key, s, NULL)) {
            free(s);
            return NULL;
        }
    }
    return l->last = s;
}

static void note_places(const struct lite_lags *l, struct lite_sum *s, const struct group_position *at)
{
    struct store *store = l->b->store;
    int64_t given = at->at.end - at->lag.ready;
    struct lite_place p = {store_place_of(store, at->queue, at->oldest), at->queue, at->oldest, at->lag.messages};
    keep_oldest(l, s, &p);
    if (at->lag.ready == 0)
        return;
    if (given > at->oldest)
        p = (struct lite_place){store_place_of(store, at->queue, given), at->queue, given, at->lag.ready};
    if (s->ready.queue == NULL || p.physical < s->ready.physical)
        s->ready = p;
}

void lite_lags_add(struct lite_lags *l, struct str group, struct str parent, const struct offset_row *row)
{
    const struct group_position p = group_position(l->b, group, row->topic, &row->queues[0]);
    struct lite_sum *s = p.queue ? sum_of(l, group, parent) : NULL;
    if (s == NULL)
        return;
    lag_count(&s->lag, &p);
    s->lag.wanted = s->lag.total;
    if (l->now && p.oldest < p.at.end)
        note_places(l, s, &p);
}

/* ---- the result ---- */

static int64_t age(const struct lite_lags *l, const struct lite_place *p)
{
    int64_t stored;
    return p->queue && store_time_near(l->b->store, p->queue, p->offset, &stored) == READ_FOUND && stored > 0 &&
                   stored < l->now
               ? l->now - stored
               : 0;
}

static int by_place(const void *x, const void *y)
{
    int64_t a = ((const struct lite_place *)x)->physical, b = ((const struct lite_place *)y)->physical;
    return a < b ? -1 : a > b;
}

/* Computes the ages, and lists the lite topics that are reported by name. */
static void note_ages(const struct lite_lags *l, struct lite_sum *s, struct arena *a)
{
    qsort(s->oldest, s->count, sizeof *s->oldest, by_place);
    s->lag.behind_ms = age(l, &s->oldest[0]);
    s->lag.ready_ms = age(l, &s->ready);
    s->lag.late = s->lag.behind_ms >= LATE_MS ? arena_alloc(a, s->count * sizeof *s->lag.late) : NULL;
    for (size_t i = 0; s->lag.late && i < s->count && i < l->named; i++) {
        struct late_lite_topic late = {.behind = s->oldest[i].behind, .behind_ms = age(l, &s->oldest[i])};
        struct str parent;
        if (late.behind_ms < LATE_MS)
            break;
        msg_lite_parse(cq_topic(s->oldest[i].queue), &parent, &late.name);
        late.name = arena_str(a, late.name); /* the report may outlive the queue */
        if (!str_is_null(late.name))
            s->lag.late[s->lag.late_count++] = late;
    }
}

static void free_sum(void *sum)
{
    struct lite_sum *s = sum;
    free(s->oldest);
    free(s);
}

void lite_lags_end(struct lite_lags *l, struct lag_walk *w)
{
    for (struct map_slot *slot = NULL; (slot = map_next(&l->sums, slot));) {
        struct lite_sum *s = slot->value;
        struct lag *to = lag_new(w, s->lag.group, s->lag.topic);
        if (to == NULL)
            continue;
        if (s->count)
            note_ages(l, s, lag_arena(w));
        s->lag.topic = to->topic;
        *to = s->lag;
    }
    map_free(&l->sums, free_sum);
}
