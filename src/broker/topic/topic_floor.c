#include "broker/topic/topic_floor.h"

#include "broker/topic/topic_manager_int.h"
#include <stdio.h>

static struct topic_entry *entry_of(const struct topic *t)
{
    return LIST_ENTRY((uintptr_t)t, struct topic_entry, t);
}

static _Atomic uint64_t changes, extensions;

uint64_t topic_limits_changes(void)
{
    return atomic_load(&changes);
}

uint64_t topic_limits_extensions(void)
{
    return atomic_load(&extensions);
}

/* Call with the write lock held. */
static void need_update(struct topic_limits *l)
{
    l->seen = (struct floors_seen){0};
    l->change = atomic_fetch_add(&changes, 1) + 1;
}

/* -1 stands for the broker's time, which can be either. */
static bool may_be_longer(int64_t now, int64_t was)
{
    return now != was && (now < 0 || now > was);
}

void topic_limits_set(struct topic_manager *m, struct topic_entry *e, const struct topic_config *c)
{
    struct topic_limits *was = &e->limits, now = {was->version, .retention_ms = -1};
    if (c && !e->t.system)
        now = (struct topic_limits){was->version, topic_purge_of(c), topic_retention_ms(c),
                                    topic_reserve_is_unapplied(c)};
    now.tier_hours = c ? topic_reserve_hours(c) : TOPIC_RESERVE_DEFAULT;
    now.is_longer = may_be_longer(now.retention_ms, atomic_exchange(&e->t.retention_ms, now.retention_ms));
    if (c && !atomic_load(&e->t.deleted) && (now.is_longer || may_be_longer(now.tier_hours, was->tier_hours)))
        atomic_fetch_add(&extensions, 1);
    was->tier_hours = now.tier_hours;
    bool has_limits = now.purge.log_end || now.retention_ms >= 0 || now.unapplied;
    bool differs = now.retention_ms != was->retention_ms || now.unapplied != was->unapplied ||
                   now.purge.log_end != was->purge.log_end || now.purge.time_ms != was->purge.time_ms;
    if (was->version == 0 ? !has_limits : !differs)
        return;
    if (was->version == 0) {
        e->next_limited = atomic_load(&m->limited);
        atomic_store(&m->limited, e);
    }
    now.version++;
    need_update(&now);
    *was = now;
}

void topic_limits_seen(struct topic_manager *m, const struct topic *t, const struct topic_limits *l)
{
    struct topic_limits *now = &entry_of(t)->limits;
    pthread_rwlock_wrlock(&m->file.lock);
    if (now->change == l->change)
        now->seen = l->seen;
    pthread_rwlock_unlock(&m->file.lock);
}

struct topic *topic_next_limited(struct topic_manager *m, const struct topic *t)
{
    struct topic_entry *e = t ? entry_of(t)->next_limited : atomic_load(&m->limited);
    return e ? &e->t : NULL;
}

struct topic_limits topic_limits_of(struct topic_manager *m, const struct topic *t)
{
    pthread_rwlock_rdlock(&m->file.lock);
    struct topic_limits limits = entry_of(t)->limits;
    pthread_rwlock_unlock(&m->file.lock);
    limits.retention_ms = limits.version ? limits.retention_ms : -1;
    return limits;
}

struct floor_walk {
    void (*fn)(void *arg, struct cq *q);
    void *arg;
};

/* What is in the due queue still waits for its delivery. */
static void visit(void *arg, struct cq *q)
{
    const struct floor_walk *w = arg;
    if (cq_id(q) != MIRROR_DUE_QUEUE)
        w->fn(w->arg, q);
}

void topic_each_floor(struct topic_manager *m, const struct topic *t, void (*fn)(void *arg, struct cq *q), void *arg)
{
    store_each_queue_of(m->store, t->name, visit, &(struct floor_walk){fn, arg});
}

struct doubting {
    struct topic_limits limits;
    bool any;
};

static void doubt(void *arg, struct cq *q)
{
    struct doubting *d = arg;
    const struct topic_limits *l = &d->limits;
    d->any |= store_floor_doubt(q, l->version, l->retention_ms >= 0 ? INT64_MAX : l->purge.log_end, l->is_longer);
}

/* A queue that is younger than the last update gets its first doubt with any change of the topic. */
void topic_floors_doubt(struct topic_manager *m, const struct topic *t)
{
    struct doubting d = {topic_limits_of(m, t)};
    if (m->store && d.limits.version)
        topic_each_floor(m, t, doubt, &d);
    if (!d.any)
        return;
    pthread_rwlock_wrlock(&m->file.lock);
    need_update(&entry_of(t)->limits);
    pthread_rwlock_unlock(&m->file.lock);
}

bool topic_config_after(struct arena *a, const struct topic_config *now, const struct topic_config *change,
                        struct topic_config *out)
{
    struct err why;
    return topic_attributes_alter(a, now, change, out, &why) == 0;
}

int topic_set_purge(struct topic_manager *m, struct str name, struct topic_purge purge, struct err *err)
{
    char text[48];
    snprintf(text, sizeof text, "%lld/%lld", (long long)purge.log_end, (long long)purge.time_ms);
    return topic_set_local(m, name, LOCAL_PURGED, NULL, str_from(text), err);
}
