/*
 * The checks of consumer groups by "crocket doctor": lag that keeps growing, messages that wait for long, are about to expire or became dead
 * letters, blocked queues, and different subscriptions within a group. Not the number of messages counts but how long the oldest has
 * waited: a small shop never has thousands, and a large one has them all the time.
 */
#include "base/map.h"
#include "client/admin/connection.h"
#include "client/admin/doctor/doctor_int.h"
#include "client/admin/group.h"
#include "model/rate.h"

#include <errno.h>
#include <stdlib.h>

enum {
    ASKED_MAX = 200,  /* maximum number of groups to check: each needs requests to the masters */
    LONG_MS = 600000, /* a message that has waited for so long is reported */
    BEHIND = 1000,    /* smallest lag to report if the broker does not say how long messages wait, as Java's */
    BLOCKED_MAX = 8,  /* blocked queues to report for one group */
    COMMIT_S = 5,     /* consumers that pull commit this often */
};

/* Lag of a group on all brokers. */
struct group_lag {
    int64_t behind;  /* messages that the group has not consumed yet */
    int64_t expired; /* messages that expired before the group consumed them */
    int64_t ahead;   /* new messages that the group will not get, as its offset is higher than the queue's end */
    struct str ahead_in;
    int64_t waits_ms;   /* how long the oldest message has waited; 0: not known */
    int64_t expires_ms; /* time until the first message expires that the group has not consumed; INT64_MAX: long */
    int64_t dead;       /* messages that became dead letters in the last hour */
    struct lag_trend trend;
    const struct rmq_queue_progress *blocked[BLOCKED_MAX];
    size_t blocked_count;
};

static bool waits_long(const struct group_lag *g)
{
    return g->waits_ms ? g->waits_ms >= LONG_MS : g->behind >= BEHIND;
}

/* Asks the masters until one knows consumers of the group: a consumer connects to all of them. */
static bool find_consumers(struct doctor *d, struct str group, struct rmq_consumers *out)
{
    struct err why;
    *out = (struct rmq_consumers){0};
    for (size_t i = 0; i < d->brokers.count; i++) {
        struct look *l = &d->brokers.items[i];
        if (l->err.code || l->id != 0)
            continue;
        if (rmq_consumers(&d->client, l->address, group, out, &why) == 0)
            return true;
        if (why.code == ETIMEDOUT) /* the broker has just stopped answering: skip it for the remaining groups */
            l->err = why;
    }
    return false;
}

/* Asks the first master that answers, as all masters have the same settings. Returns NULL if none does. */
static const struct json *settings_of(struct doctor *d, struct str group)
{
    for (size_t i = 0; i < d->brokers.count; i++) {
        struct look *l = &d->brokers.items[i];
        struct kv_table config;
        const struct json *typed;
        struct err why;
        if (l->err.code || l->id != 0)
            continue;
        if (rmq_group_config(&d->client, l->address, group, &config, &typed, &why) == 0)
            return typed;
        if (why.code == ETIMEDOUT)
            l->err = why;
    }
    return NULL;
}

static bool is_paused(struct doctor *d, struct str group)
{
    return !json_bool(settings_of(d, group), "consumeEnable", true);
}

/* A rate also spaces out the reads of a group that keeps up. What it lets pass between two commits is no backlog. */
static bool is_held_back(struct doctor *d, struct str group, const struct group_lag *all)
{
    if (all->behind <= 0 || all->trend.held_by != HOLD_RATE)
        return all->behind > 0 && all->trend.held_by == HOLD_WINDOW;
    const struct str rate = json_str(json_get(settings_of(d, group), "attributes"), "consume.rate");
    return (double)all->behind > rate_per_second(rate) * COMMIT_S;
}

/* Returns whether any was reported. */
static bool report_blocked(struct doctor *d, struct str group, const struct group_lag *all)
{
    char age[DOCTOR_AGE];
    if (all->blocked_count == 0 || is_paused(d, group))
        return false;
    for (size_t i = 0; i < all->blocked_count; i++) {
        const struct message_queue *q = &all->blocked[i]->queue;
        const struct blocker *m = &all->blocked[i]->blocker;
        const char *queue = arena_printf(&d->client.arena, "%.*s:%d", STR_ARG(q->broker_name), q->id);
        if (m->wanted_by.len) {
            doctor_finds(d, TROUBLE_FILTERS_BLOCK, OF(group), OF(q->topic), OF(queue), OF(m->offset), OF(m->consumer),
                         OF(m->wanted_by), OF(doctor_age(age, m->ms)));
            continue;
        }
        doctor_finds(d, m->is_repeated ? TROUBLE_CONSUMER_CRASHES : TROUBLE_QUEUE_BLOCKED, OF(group), OF(q->topic),
                     OF(queue), OF(m->id), OF(m->offset), OF(m->consumer), OF(doctor_age(age, m->ms)));
    }
    return true;
}

static void check_group(struct doctor *d, struct str group, const struct group_lag *all)
{
    struct rmq_consumers c;
    char age[DOCTOR_AGE];
    int64_t lag = all->behind;
    bool any = find_consumers(d, group, &c);
    if (c.differing.len)
        doctor_finds(d, TROUBLE_SUBSCRIPTIONS_DIFFER, OF(group), OF(c.differing));
    if (c.same_id.len)
        doctor_finds(d, TROUBLE_SAME_CLIENT_ID, OF(group), OF(c.same_id));
    if (all->expired)
        doctor_finds(d, TROUBLE_MESSAGES_EXPIRED, OF(all->expired), OF(group));
    if (all->ahead)
        doctor_finds(d, TROUBLE_OFFSET_AHEAD, OF(group), OF(all->ahead), OF(all->ahead_in));
    if (all->dead)
        doctor_finds(d, TROUBLE_DEAD_LETTERS, OF(group), OF(all->dead));
    if (all->expires_ms < INT64_MAX && all->expired == 0)
        doctor_finds(d, TROUBLE_MESSAGES_EXPIRE, OF(group), OF(doctor_age(age, all->expires_ms)));
    if (report_blocked(d, group, all)) /* that explains the lag, and more consumers would not help */
        return;
    /* A window that stays full while nothing is committed is no explanation: a consumer is stuck. */
    if (is_held_back(d, group, all)) {
        doctor_finds(d, all->trend.held_by == HOLD_RATE ? TROUBLE_RATE_LIMITED : TROUBLE_WINDOW_FULL, OF(group),
                     OF(lag));
        if (all->trend.held_by == HOLD_RATE || all->trend.ack_tps > 0)
            return;
    }
    bool grows = lag_keeps_growing(&all->trend, all->waits_ms);
    bool paused = (grows || waits_long(all)) && is_paused(d, group);
    if (grows && !paused)
        doctor_finds(d, any ? TROUBLE_LAG_GROWS : TROUBLE_LAG_GROWS_NO_CONSUMER, OF(group), OF(lag),
                     OF(lag_trend_growth(&all->trend)), OF((int64_t)LAG_TREND_MINUTES));
    if (!waits_long(all))
        return;
    if (paused)
        doctor_finds(d, TROUBLE_GROUP_PAUSED, OF(group), OF(lag));
    else if (!any)
        doctor_finds(d, TROUBLE_NO_CONSUMER, OF(group), OF(lag));
    else if (all->waits_ms)
        doctor_finds(d, TROUBLE_CONSUMERS_BEHIND, OF(group), OF(lag), OF(doctor_age(age, all->waits_ms)));
}

/* Only a retention of the topic's own lets unread messages expire. */
static void add_queue(struct group_lag *all, const struct rmq_queue_progress *q)
{
    int64_t left_ms = q->reserved_ms - q->waits_ms;
    all->waits_ms = q->waits_ms > all->waits_ms ? q->waits_ms : all->waits_ms;
    left_ms = left_ms > 0 ? left_ms : 0;
    if (q->waits_ms && left_ms < q->reserved_ms / 4 && left_ms < all->expires_ms)
        all->expires_ms = left_ms;
    all->expired += q->expired;
    all->behind += q->lag.messages - q->expired;
    all->ahead += q->lag.ahead;
    if (q->lag.ahead)
        all->ahead_in = q->queue.topic;
    if (q->blocker.ms >= BLOCKED_MS && all->blocked_count < BLOCKED_MAX)
        all->blocked[all->blocked_count++] = q;
}

/* Returns the entry of a group, and adds it if necessary; NULL for system groups, and if out of memory. */
static struct group_lag *entry_of(struct doctor *d, struct map *lags, struct str group)
{
    struct group_lag *lag = map_get(lags, group);
    if (lag || rmq_is_system_group(group))
        return lag;
    lag = arena_calloc(&d->client.arena, sizeof *lag);
    if (lag == NULL || !map_put(lags, group, lag, NULL)) {
        d->no_memory = true;
        return NULL;
    }
    lag->expires_ms = INT64_MAX;
    return lag;
}

static void add_progress(struct group_lag *lag, const struct rmq_progress *p)
{
    if (lag)
        lag_trend_add(&lag->trend, &p->trend);
    for (size_t q = 0; lag && q < p->count; q++)
        add_queue(lag, &p->queues[q]);
}

/* A group of which a broker has only offsets counts if another broker has the group. Otherwise it was deleted. */
static void add_unconfigured(const struct look *l, const struct map *lags)
{
    const struct rmq_broker_progress *all = &l->progress;
    for (size_t k = all->count; k < all->count + all->unconfigured_count; k++)
        add_progress(map_get(lags, all->groups[k].group), &all->groups[k]);
}

/* Adds up the lag of each group. Every broker reports a group once for each of its topics. */
static void add_up(struct doctor *d, struct map *lags)
{
    for (size_t i = 0; i < d->brokers.count; i++) {
        const struct look *l = &d->brokers.items[i];
        for (size_t k = 0; k < l->progress.count; k++)
            add_progress(entry_of(d, lags, l->progress.groups[k].group), &l->progress.groups[k]);
        for (size_t k = 0; k < l->progress.dead_count; k++) {
            struct group_lag *lag = entry_of(d, lags, l->progress.dead[k].group);
            if (lag)
                lag->dead += l->progress.dead[k].messages;
        }
    }
    for (size_t i = 0; i < d->brokers.count; i++)
        add_unconfigured(&d->brokers.items[i], lags);
}

/* Returns how urgent it is to look at a group: those whose lag keeps growing or has waited for long come first, then those with the
 * most messages. */
static int64_t weight(const struct group_lag *g)
{
    return (g->blocked_count || waits_long(g) || lag_keeps_growing(&g->trend, g->waits_ms) ? INT64_MAX / 2 : 0) +
           g->behind + g->expired + g->ahead + g->dead;
}

static int most_first(const void *x, const void *y)
{
    const struct map_slot *a = x, *b = y;
    int64_t more = weight(a->value), many = weight(b->value);
    return more != many ? (more < many) - (more > many) : str_cmp(a->key, b->key);
}

static void check_retry_policies(struct doctor *d)
{
    struct map told = {0};
    for (const struct look *l = d->brokers.items; l && l < d->brokers.items + d->brokers.count; l++)
        for (struct str all = kv_table_get(&l->state, STR_LIT("groupsWithOldRetryPolicy")), group;
             all.len && str_split(&all, ',', &group);)
            if (map_get(&told, group) == NULL && map_put(&told, group, d, NULL))
                doctor_finds(d, TROUBLE_RETRY_POLICY_OLD, OF(group));
    map_free(&told, NULL);
}

void doctor_checks_groups(struct doctor *d)
{
    struct map lags = {0}, summed_up = {0};
    check_retry_policies(d);
    add_up(d, &lags);
    doctor_checks_overdue(d, &summed_up);
    for (struct map_slot *s = NULL; (s = map_next(&summed_up, s));)
        (void)map_del(&lags, s->key);
    map_free(&summed_up, NULL);
    struct map_slot *all = map_sorted(&lags);
    d->no_memory |= lags.count && all == NULL;
    if (all)
        qsort(all, lags.count, sizeof *all, most_first);
    for (size_t i = 0; all && i < lags.count && i < ASKED_MAX; i++)
        check_group(d, all[i].key, all[i].value);
    free(all);
    map_free(&lags, NULL);
}
