#include "broker/admin/backlogs_int.h"

#include "base/array.h"
#include "base/minmax.h"
#include "broker/admin/topic_size.h"
#include "broker/broker_int.h"
#include "broker/client/consumer_manager.h"
#include "broker/counts/health.h"
#include "broker/ha/claims.h"
#include "broker/send/resent.h"
#include "message/multi_dispatch.h"
#include "message/topic_names.h"
#include "os/repeater.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    EVERY_MS = 5000,
    REST_PER_WORK = 50, /* a survey takes at most one part in so many of its thread's time */
    MEAN_PARTS = 8,     /* a mean size is measured again when one in so many of its messages has changed */
    HOUR_MS = 3600000,
};

struct backlogs {
    struct broker *b;
    struct repeater repeater;
    pthread_mutex_t lock; /* guards `last`, which only the repeater changes */
    struct survey *last;
};

static void survey_free(struct survey *s)
{
    if (s == NULL)
        return;
    map_free(&s->queues, NULL);
    map_free(&s->groups, NULL);
    map_free(&s->marks, NULL);
    arena_free(&s->arena);
    free(s);
}

int64_t survey_offset_at(const struct survey *s, struct cq *q, int64_t from, int64_t to, int64_t time_ms)
{
    int64_t stored;
    /* It begins with the first message, which is usually young. */
    for (int64_t at = from; from < to; at = from + (to - from) / 2)
        if (store_time_near(s->b->store, q, at, &stored) == READ_FOUND && stored < time_ms)
            from = at + 1;
        else
            to = at;
    return from;
}

/* ---- the claims ---- */

/* A group's claim on messages that exist. */
struct behind {
    struct queue_backlog *queue;
    struct group_backlog *group;
    int64_t offset;
};

struct collection {
    struct survey *s;
    struct behind *items;
    size_t count, cap;
};

static struct queue_backlog *queue_of(struct survey *s, const struct cq *q)
{
    struct queue_backlog *found = survey_queue(s, q);
    if (found)
        return found;
    found = arena_calloc(&s->arena, sizeof *found);
    if (found == NULL || !map_put(&s->queues, str_make((const char *)&q, sizeof(const struct cq *)), found, NULL)) {
        s->failed = true;
        return NULL;
    }
    *found = (struct queue_backlog){(struct cq *)(uintptr_t)q, NO_CLAIM, -1};
    return found;
}

static struct group_backlog *group_of(struct survey *s, struct str group, struct str topic, enum overdue_kind kind)
{
    char key[2 * RETRY_TOPIC_SIZE];
    snprintf(key, sizeof key, "%d %.*s@%.*s", (int)kind, STR_ARG(group), STR_ARG(topic));
    struct group_backlog *found = map_get(&s->groups, str_from(key));
    if (found)
        return found;
    found = arena_calloc(&s->arena, sizeof *found);
    if (found == NULL || !map_put(&s->groups, str_from(key), found, NULL)) {
        s->failed = true;
        return NULL;
    }
    found->overdue = (struct overdue){arena_str(&s->arena, group), arena_str(&s->arena, topic), kind};
    return found;
}

static void add_claim(void *arg, const struct claim *claim)
{
    struct collection *c = arg;
    /* There may be millions of light queues, and they are freed when they are idle. */
    struct queue_backlog *queue = msg_is_lmq(cq_topic(claim->q)) ? NULL : queue_of(c->s, claim->q);
    if (queue == NULL)
        return;
    if (claim->kind == CLAIM_FETCHED)
        queue->fetched = max_i64(queue->fetched, claim->offset);
    if (claim->kind == CLAIM_HOLDS)
        queue->held = min_i64(queue->held, claim->offset);
    /* A group's own dead letters have another remedy, so they are counted apart. */
    if (claim->group.len == 0 || str_eq(claim->group, dead_letter_group(cq_topic(claim->q))))
        return;
    const struct str topic = pop_normal_topic(cq_topic(claim->q), claim->group);
    if (claim->kind == CLAIM_LAPSED)
        (void)group_of(c->s, claim->group, topic, OVERDUE_LAPSED);
    if (claim->kind != CLAIM_HOLDS || claim->offset >= cq_max(claim->q))
        return;
    struct group_backlog *group = group_of(c->s, claim->group, topic, OVERDUE_UNREAD);
    if (group && ARRAY_ROOM(c->items, &c->cap, c->count + 1))
        c->items[c->count++] = (struct behind){queue, group, claim->offset};
    else
        c->s->failed = true;
}

/* ---- sizes and ages ---- */

static void measure_queue(struct survey *s, const struct survey *before, struct queue_backlog *queue)
{
    const struct topic *t = topic_settings(s->b->topics, cq_topic(queue->q));
    const struct queue_backlog *old = before ? survey_queue(before, queue->q) : NULL;
    int64_t from = max_i64(queue->held, cq_min(queue->q)), to = cq_max(queue->q);
    if (t == NULL || from >= to)
        return;
    if (old && old->mean && llabs(from - old->mean_from) + llabs(to - old->mean_to) <= (to - from) / MEAN_PARTS) {
        queue->mean = old->mean;
        queue->mean_from = old->mean_from;
        queue->mean_to = old->mean_to;
    } else {
        queue->mean = max_i64(0, queue_size(s->b->store, queue->q, from, to)) / (to - from);
        queue->mean_from = from;
        queue->mean_to = to;
    }
    queue->bytes = queue->mean * (to - from);
    if (t->retention_ms < 0 && !t->compacted)
        queue->young = survey_offset_at(s, queue->q, from, to, s->now_ms - s->kept_ms);
}

static void add_overdue(struct survey *s, struct overdue *to, const struct queue_backlog *queue, int64_t from,
                        int64_t messages)
{
    int64_t stored;
    to->messages += messages;
    to->bytes += messages * queue->mean;
    if (store_time_near(s->b->store, queue->q, from, &stored) == READ_FOUND &&
        (to->oldest_ms == 0 || stored < to->oldest_ms))
        to->oldest_ms = stored;
}

static int by_group_and_queue(const void *x, const void *y)
{
    const struct behind *a = x, *b = y;
    if (a->group != b->group)
        return (uintptr_t)a->group < (uintptr_t)b->group ? -1 : 1;
    if (a->queue != b->queue)
        return (uintptr_t)a->queue < (uintptr_t)b->queue ? -1 : 1;
    return (a->offset > b->offset) - (a->offset < b->offset);
}

/* Of a group's claims in one queue the lowest counts. */
static void add_up_groups(struct collection *c)
{
    if (c->count)
        qsort(c->items, c->count, sizeof *c->items, by_group_and_queue);
    for (size_t i = 0; i < c->count; i++) {
        const struct behind *one = &c->items[i];
        if (i > 0 && one->group == one[-1].group && one->queue == one[-1].queue)
            continue;
        int64_t from = max_i64(one->offset, cq_min(one->queue->q));
        one->group->bytes += max_i64(0, cq_max(one->queue->q) - from) * one->queue->mean;
        if (from < one->queue->young)
            add_overdue(c->s, &one->group->overdue, one->queue, from, one->queue->young - from);
    }
}

static void add_dead_letters(struct survey *s, const struct survey *before, const struct topic *t)
{
    size_t n = 0;
    const struct resent_run *runs = resent_runs_of(s->b, t->name, &s->arena, &n);
    s->failed |= runs == NULL;
    for (int32_t id = 0; runs && (id < t->read_queues || id < t->write_queues); id++) {
        const struct cq *q = store_queue(s->b->store, t->name, id, false);
        struct queue_backlog *queue = q ? queue_of(s, q) : NULL;
        if (queue == NULL)
            continue;
        int64_t from = cq_min(q), held = queue->held;
        queue->held = from;
        measure_queue(s, before, queue);
        queue->held = held;
        int64_t messages = queue->young - from;
        for (size_t i = 0; i < n; i++)
            if (runs[i].queue_id == id) {
                messages -= max_i64(0, min_i64(runs[i].to, queue->young) - runs[i].from);
                from = runs[i].from <= from ? max_i64(from, runs[i].to) : from;
            }
        struct group_backlog *group =
            messages > 0 ? group_of(s, dead_letter_group(t->name), t->name, OVERDUE_DEAD_LETTERS) : NULL;
        if (group)
            add_overdue(s, &group->overdue, queue, from, messages);
    }
}

/* ---- the survey ---- */

static int by_group(const void *x, const void *y)
{
    const struct overdue *a = x, *b = y;
    int order = str_cmp(a->group, b->group);
    return order ? order : str_cmp(a->topic, b->topic);
}

static void list_overdue(struct survey *s)
{
    s->overdue = arena_alloc(&s->arena, (s->groups.count + 1) * sizeof *s->overdue);
    if (s->overdue == NULL)
        return;
    for (struct map_slot *slot = NULL; (slot = map_next(&s->groups, slot));) {
        struct overdue row = ((struct group_backlog *)slot->value)->overdue;
        if (row.messages == 0 && row.kind != OVERDUE_LAPSED)
            continue;
        row.members = (int64_t)consumer_count(s->b->consumers, row.group);
        s->overdue[s->overdue_count++] = row;
    }
    qsort(s->overdue, s->overdue_count, sizeof *s->overdue, by_group);
}

/* Returns false if the survey is incomplete. */
static bool survey(struct backlogs *all, struct survey *s)
{
    struct collection c = {s};
    struct str *topics;
    size_t n = 0;
    s->failed |= claims_each(s->b, STR_NULL, add_claim, &c) != OFFSETS_KNOWN;
    for (struct map_slot *slot = NULL; !s->failed && (slot = map_next(&s->queues, slot));) {
        measure_queue(s, all->last, slot->value);
        s->failed |= repeater_stopping(&all->repeater);
    }
    if (!s->failed)
        add_up_groups(&c);
    free(c.items);
    topic_names(s->b->topics, &s->arena, &topics, &n);
    for (size_t i = 0; !s->failed && topics && i < n; i++) {
        const struct topic *t = topic_is_dead_letter(topics[i]) ? topic_settings(s->b->topics, topics[i]) : NULL;
        if (t)
            add_dead_letters(s, all->last, t);
    }
    if (s->failed || !arena_ok(&s->arena))
        return false;
    list_overdue(s);
    survey_piles(s, all->last);
    return !s->failed && arena_ok(&s->arena);
}

static int64_t step(void *arg)
{
    struct backlogs *all = arg;
    struct broker *b = all->b;
    int64_t began = clock_mono_ms();
    struct survey *s = broker_waits(b) || broker_disk_hangs(b) ? NULL : calloc(1, sizeof *s);
    if (s == NULL)
        return EVERY_MS;
    s->b = b;
    s->now_ms = clock_wall_ms();
    s->kept_ms = b->store_conf->fileReservedTime * (int64_t)HOUR_MS;
    if (survey(all, s)) {
        struct survey *before = all->last;
        pthread_mutex_lock(&all->lock);
        all->last = s;
        pthread_mutex_unlock(&all->lock);
        s = before;
    }
    survey_free(s);
    /* A disk or a bucket that has held it up once must not silence it for hours. */
    return min_i64(max_i64(EVERY_MS, (clock_mono_ms() - began) * REST_PER_WORK), 60 * EVERY_MS);
}

struct overdue *backlogs_overdue(struct broker *b, struct str group, struct arena *a, size_t *n)
{
    struct backlogs *all = b->backlogs;
    pthread_mutex_lock(&all->lock);
    const struct overdue *rows = all->last ? all->last->overdue : NULL;
    size_t count = all->last ? all->last->overdue_count : 0, first = 0, end = count;
    if (!str_is_null(group)) {
        ARRAY_SEARCH(first, count, i, str_cmp(rows[i].group, group) < 0);
        end = first;
        ARRAY_SEARCH(end, count, i, str_eq(rows[i].group, group));
    }
    struct overdue *copies = arena_alloc(a, (end - first + 1) * sizeof *copies);
    *n = copies ? end - first : 0;
    for (size_t i = 0; i < *n; i++) {
        copies[i] = rows[first + i];
        copies[i].group = arena_str(a, copies[i].group);
        copies[i].topic = arena_str(a, copies[i].topic);
    }
    pthread_mutex_unlock(&all->lock);
    return arena_ok(a) ? copies : NULL;
}

int64_t backlogs_each_pile(struct backlogs *all, void (*fn)(void *arg, const struct pile *p), void *arg)
{
    pthread_mutex_lock(&all->lock);
    int64_t small_bytes = all->last ? all->last->small_bytes : 0;
    for (size_t i = 0; all->last && i < all->last->pile_count; i++)
        fn(arg, &all->last->piles[i]);
    pthread_mutex_unlock(&all->lock);
    return small_bytes;
}

struct backlogs *backlogs_new(struct broker *b)
{
    struct backlogs *all = calloc(1, sizeof *all);
    if (all == NULL)
        return NULL;
    all->b = b;
    repeater_init(&all->repeater);
    pthread_mutex_init(&all->lock, NULL);
    return all;
}

int backlogs_start(struct backlogs *all, struct err *err)
{
    return repeater_start_after(&all->repeater, EVERY_MS / 5, "backlogs", step, all, err);
}

void backlogs_stop(struct backlogs *all)
{
    if (all)
        repeater_stop(&all->repeater);
}

void backlogs_free(struct backlogs *all)
{
    if (all == NULL)
        return;
    repeater_free(&all->repeater);
    survey_free(all->last);
    pthread_mutex_destroy(&all->lock);
    free(all);
}
