/*
 * A request to a broker that does not answer takes two seconds, so series, events and the lag of groups are requested
 * in parallel. A second round requests the history of groups that lag or have lost their consumers, and keeps only the
 * worst ones.
 */
#include "cli/client/history_cmd.h"

#include "base/need.h"
#include "client/admin/group.h"
#include "client/admin/overview.h"

#include <stdlib.h>

enum { TIMEOUT_MS = 2000, SHOWN = 3, CANDIDATES = 2 * SHOWN };

struct history_ask {
    int (*ask)(struct rmq_client *c, struct history_ask *q, struct err *err);
    struct rmq_history_asked asked;
    struct rmq_history past;
    struct rmq_events events;
    struct rmq_overview *groups; /* largest lag first */
    size_t group_count;
};

/* ---- requests ---- */

static int ask_past(struct rmq_client *c, struct history_ask *q, struct err *err)
{
    return rmq_cluster_history(c, &q->asked, &q->past, err);
}

static int ask_events(struct rmq_client *c, struct history_ask *q, struct err *err)
{
    return rmq_cluster_events(c, q->asked.from_ms, q->asked.to_ms, &q->events, err);
}

static int ask_groups(struct rmq_client *c, struct history_ask *q, struct err *err)
{
    struct rmq_brokers masters;
    struct rmq_group_list groups = {0};
    c->impatient = true;
    if (rmq_masters(c, NULL, &masters, err))
        return -1;
    for (size_t i = 0; i < masters.count; i++) {
        struct rmq_broker_progress p;
        struct err ignored; /* brokers that do not answer are listed in `silent` */
        if (rmq_broker_progress(c, masters.items[i].address, false, &p, &ignored) == 0 &&
            rmq_include_unconfigured(c, &p, &groups, &ignored) == 0)
            need_ok(rmq_overview_add(&c->arena, &q->groups, &q->group_count, &p));
    }
    if (q->group_count)
        qsort(q->groups, q->group_count, sizeof *q->groups, rmq_by_lag);
    return 0;
}

/* ---- running requests in parallel ---- */

static void answer(struct look *l)
{
    struct history_ask *q = l->own;
    if (q->ask(&l->client, q, &l->err) == 0)
        l->err.code = 0;
}

static struct history_ask *add_question(struct rmq_client *c, struct looks *all, const struct history_ask *q)
{
    struct look *l = need(looks_add(all, str_from(c->namesrv)));
    struct history_ask *own = need(arena_alloc(&c->arena, sizeof *own));
    *own = *q;
    l->own = own;
    return own;
}

static void ask_all(struct rmq_client *c, struct looks *all)
{
    looks_begin(all, c, answer, TIMEOUT_MS);
    looks_end(all);
}

/* ---- groups with the largest lag ---- */

static size_t add_candidate(struct str *names, size_t n, struct str name)
{
    if (n < CANDIDATES && !str_among(names, n, name))
        names[n++] = name;
    return n;
}

static int64_t peak(const struct rmq_history *h)
{
    int64_t most = 0;
    for (size_t i = 0; h->count && i < h->steps; i++)
        most = h->items[0].values[i] > most ? h->items[0].values[i] : most;
    return most;
}

static int by_peak(const void *x, const void *y)
{
    int64_t a = peak(*(const struct rmq_history *const *)x), b = peak(*(const struct rmq_history *const *)y);
    return (a < b) - (a > b);
}

static void add_worst_groups(struct history_data *d, struct rmq_client *c, const struct rmq_history_asked *asked,
                             const struct history_ask *now)
{
    struct str names[CANDIDATES];
    const struct rmq_history *pasts[CANDIDATES];
    size_t n = 0;
    for (size_t i = 0; i < now->group_count && n < SHOWN && now->groups[i].lag > 0; i++)
        if (!rmq_is_system_group(now->groups[i].name))
            names[n++] = now->groups[i].name;
    for (size_t i = 0; i < d->events.count; i++)
        if (d->events.items[i].id == EVENT_GROUP_LEFT)
            n = add_candidate(names, n, d->events.items[i].words[0]);
    for (size_t i = 0; i < n; i++) {
        struct history_ask q = {.ask = ask_past, .asked = *asked};
        q.asked.series = STR_LIT("group.lag");
        q.asked.subject = names[i];
        pasts[i] = &add_question(c, &d->groups, &q)->past;
    }
    ask_all(c, &d->groups);
    struct rmq_series *items = need(arena_alloc(&c->arena, (d->past.count + n + 1) * sizeof *items));
    if (d->past.count)
        memcpy(items, d->past.items, d->past.count * sizeof *items);
    d->past.items = items;
    if (n)
        qsort(pasts, n, sizeof *pasts, by_peak);
    for (size_t i = 0; i < n && i < SHOWN && peak(pasts[i]) > 0; i++)
        items[d->past.count++] = pasts[i]->items[0];
}

/* ---- */

int history_data_ask(struct history_data *d, struct rmq_client *c, const struct rmq_history_asked *asked,
                     struct err *err)
{
    bool values = asked->series.len, groups = values && asked->subject.len == 0;
    struct history_ask *events = add_question(c, &d->first, &(struct history_ask){.ask = ask_events, .asked = *asked});
    struct history_ask *past =
        values ? add_question(c, &d->first, &(struct history_ask){.ask = ask_past, .asked = *asked}) : NULL;
    struct history_ask *now = groups ? add_question(c, &d->first, &(struct history_ask){.ask = ask_groups}) : NULL;
    ask_all(c, &d->first);
    for (size_t i = 0; i < d->first.count; i++) {
        const struct look *l = &d->first.items[i];
        if (l->err.code && values && l->own == events)
            d->no_events = l->err.text; /* events need permission for the cluster, which users may lack */
        else if (l->err.code && l->own != now) {
            *err = l->err;
            return -1;
        }
    }
    d->events = events->events;
    if (past)
        d->past = past->past;
    d->silent = past ? past->past.silent : events->events.silent;
    d->silent_count = past ? past->past.silent_count : events->events.silent_count;
    if (now)
        add_worst_groups(d, c, asked, now);
    return 0;
}

void history_data_free(struct history_data *d)
{
    looks_free(&d->first);
    looks_free(&d->groups);
}
