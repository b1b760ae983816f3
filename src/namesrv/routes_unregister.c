/* Removes brokers, deletes topics, and changes write permissions. */
#include "base/log.h"
#include "namesrv/routes_int.h"
#include "os/clock.h"
#include <stdlib.h>

static bool is_expired(const struct route_live *l, int64_t now)
{
    return atomic_load(&l->last_update_ms) + l->timeout_ms < now;
}

/* Returns whether the broker still has to be removed: it may have registered again in the meantime. */
static bool still_leaves(const struct routes *r, const struct routes_leaving *l)
{
    const struct route_live *live = route_live_find(r, l->cluster, l->addr);
    if (l->why == ROUTES_LEAVE_ASKED)
        return live == NULL || live->former_conn.generation == 0 || !net_ref_eq(live->former_conn, l->conn);
    if (live == NULL)
        return false;
    return l->why == ROUTES_LEAVE_CLOSED ? net_ref_eq(live->conn, l->conn) : is_expired(live, clock_mono_ms());
}

static void leave_cluster(struct routes *r, struct str cluster, struct str broker_name)
{
    struct map *names = map_get(&r->clusters, cluster);
    if (names == NULL)
        return;
    map_del(names, broker_name);
    if (names->count == 0) {
        map_del(&r->clusters, cluster);
        map_free(names, NULL);
        free(names);
    }
}

static struct routes_notice *remove_one(struct routes *r, struct arena *arena, const struct routes_leaving *l)
{
    struct route_broker *b = map_get(&r->brokers, l->broker_name);
    route_live_remove(r, l->cluster, l->addr);
    if (b == NULL)
        return NULL;
    bool smallest_left = b->addr_count && b->addrs[0].id == l->broker_id;
    b->wiped = b->wiped && l->broker_id != ROUTE_MASTER_ID;
    for (size_t i = b->addr_count; i-- > 0;)
        if (str_eq(b->addrs[i].addr, l->addr))
            route_broker_remove_addr(b, i);
    b->removed = b->addr_count == 0;
    b->masterless = !b->removed && b->enable_acting_master && b->addrs[0].id != ROUTE_MASTER_ID;
    if (b->removed)
        leave_cluster(r, l->cluster, l->broker_name);
    if (b->removed || !smallest_left || !r->conf->notifyMinBrokerIdChanged || !b->enable_acting_master)
        return NULL;
    return route_broker_notice(b, arena, l->addr, STR_NULL);
}

/* was_here: the broker was registered. It may also stop before it has registered with a name server that has restarted. */
static void remember(struct routes *r, const struct routes_leaving *l, bool was_here)
{
    const struct gone_broker b = {l->broker_name, l->addr, l->broker_id, .cluster = l->cluster};
    if (was_here || gone_has(&r->gone, l->broker_name, l->addr))
        gone_add(&r->gone, &b, l->why == ROUTES_LEAVE_ASKED ? GONE_STOPPED : GONE_DIED, clock_mono_ms());
    else
        gone_forget(&r->gone, l->broker_name, l->broker_id, l->addr);
}

void routes_miss(struct routes *r, const struct gone_broker *b, enum gone_how how, int64_t since_ms)
{
    routes_lock(r);
    gone_add(&r->gone, b, how, since_ms);
    routes_unlock(r);
}

void routes_tell_trouble(struct routes *r, const struct gone_broker *b)
{
    routes_lock(r);
    gone_tell(&r->gone, b, clock_mono_ms());
    routes_unlock(r);
}

void routes_forget_gone(struct routes *r, struct str broker_name, int64_t id, struct str addr)
{
    routes_lock(r);
    gone_forget(&r->gone, broker_name, id, addr);
    routes_unlock(r);
}

void routes_keep_members(struct routes *r, struct str broker_name, bool (*is_member)(const void *arg, struct str addr),
                         const void *arg)
{
    routes_lock(r);
    gone_keep_members(&r->gone, broker_name, clock_mono_ms(), is_member, arg);
    routes_unlock(r);
}

static void clean_topic(struct routes *r, struct route_topic *t)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < t->queue_count; i++) {
        struct route_queues q = t->queues[i];
        if (q.broker->removed)
            continue;
        if (q.broker->masterless)
            q.perm &= ~TOPIC_PERM_WRITE;
        t->queues[kept++] = q;
    }
    t->queue_count = kept;
}

static void clean_topics(struct routes *r)
{
    struct route_topic *gone = NULL;
    for (struct map_slot *s = NULL; (s = map_next(&r->topics, s));) {
        struct route_topic *t = s->value;
        clean_topic(r, t);
        route_topic_forget_answers(t);
        if (t->queue_count == 0) {
            t->next_gone = gone;
            gone = t;
        }
    }
    while (gone) {
        struct route_topic *t = gone;
        gone = t->next_gone;
        route_topic_remove(r, t);
    }
}

static void free_if_removed(struct routes *r, struct str broker_name)
{
    struct route_broker *b = map_get(&r->brokers, broker_name);
    if (b == NULL)
        return;
    b->masterless = false;
    if (b->removed) {
        map_del(&r->brokers, broker_name);
        route_broker_free(b);
    }
}

struct routes_notice *routes_unregister(struct routes *r, struct arena *arena, const struct routes_leaving *leaving,
                                        size_t count)
{
    struct routes_notice *notices = NULL;
    size_t left = 0;
    routes_lock(r);
    for (size_t i = 0; i < count; i++) {
        if (!still_leaves(r, &leaving[i]))
            continue;
        bool was_here = route_live_find(r, leaving[i].cluster, leaving[i].addr) != NULL;
        struct routes_notice *n = remove_one(r, arena, &leaving[i]);
        remember(r, &leaving[i], was_here);
        left++;
        LOG(LOG_INFO, "namesrv", "broker %.*s (%.*s) of cluster %.*s removed", STR_ARG(leaving[i].broker_name),
            STR_ARG(leaving[i].addr), STR_ARG(leaving[i].cluster));
        if (n) {
            n->next = notices;
            notices = n;
        }
    }
    if (left) {
        clean_topics(r);
        for (size_t i = 0; i < count; i++)
            free_if_removed(r, leaving[i].broker_name);
    }
    routes_unlock(r);
    return notices;
}

/* ---- finding brokers to remove ---- */

static bool name_of(const struct routes *r, const struct route_live *l, struct routes_leaving *out)
{
    for (struct map_slot *s = NULL; (s = map_next(&r->brokers, s));) {
        const struct route_broker *b = s->value;
        for (size_t i = 0; i < b->addr_count; i++) {
            if (!str_eqz(b->addrs[i].addr, l->addr) || strcmp(b->cluster, l->cluster) != 0)
                continue;
            out->broker_name = str_from(b->name);
            out->broker_id = b->addrs[i].id;
            return true;
        }
    }
    return false;
}

static void log_removed(const struct routes *r, const struct route_live *l, enum routes_leave why, routes_leaving_fn fn,
                        void *arg)
{
    struct routes_leaving leaving = {
        .why = why, .cluster = str_from(l->cluster), .addr = str_from(l->addr), .conn = l->conn};
    if (name_of(r, l, &leaving))
        fn(arg, &leaving);
}

void routes_each_of_conn(struct routes *r, struct net_ref conn, routes_leaving_fn fn, void *arg)
{
    pthread_rwlock_rdlock(&r->lock);
    for (struct map_slot *s = NULL; (s = map_next(&r->lives, s));) {
        const struct route_live *l = s->value;
        if (net_ref_eq(l->conn, conn))
            log_removed(r, l, ROUTES_LEAVE_CLOSED, fn, arg);
    }
    pthread_rwlock_unlock(&r->lock);
}

void routes_each_expired(struct routes *r, routes_leaving_fn fn, void *arg)
{
    int64_t now = clock_mono_ms();
    pthread_rwlock_rdlock(&r->lock);
    for (struct map_slot *s = NULL; (s = map_next(&r->lives, s));) {
        const struct route_live *l = s->value;
        if (is_expired(l, now))
            log_removed(r, l, ROUTES_LEAVE_EXPIRED, fn, arg);
    }
    pthread_rwlock_unlock(&r->lock);
}

/* ---- changes by admin tools ---- */

int32_t routes_set_write_perm(struct routes *r, struct str broker_name, bool writable)
{
    int32_t topics = 0;
    routes_lock(r);
    struct route_broker *b = map_get(&r->brokers, broker_name);
    if (b)
        b->wiped = !writable;
    for (struct map_slot *s = NULL; b && (s = map_next(&r->topics, s));) {
        struct route_queues *q = route_queues_of(s->value, b);
        if (q == NULL)
            continue;
        q->perm = writable ? TOPIC_PERM_READ | TOPIC_PERM_WRITE : q->perm & ~TOPIC_PERM_WRITE;
        route_topic_forget_answers(s->value);
        topics++;
    }
    routes_unlock(r);
    LOG(LOG_INFO, "namesrv", "write permission of broker %.*s %s %d topics", STR_ARG(broker_name),
        writable ? "given to" : "taken from", topics);
    return topics;
}

void routes_delete_topic(struct routes *r, struct str topic, struct str cluster)
{
    routes_lock(r);
    struct route_topic *t = map_get(&r->topics, topic);
    const struct map *names = map_get(&r->clusters, cluster);
    if (t && cluster.len == 0) {
        route_topic_remove(r, t);
    } else if (t && names) {
        for (uint32_t i = t->queue_count; i-- > 0;)
            if (map_get(names, str_from(t->queues[i].broker->name)))
                route_topic_drop(t, t->queues[i].broker);
        if (t->queue_count == 0)
            route_topic_remove(r, t);
    }
    if (map_get(&r->topics, topic) == NULL) {
        route_mappings_forget(r, topic);
        route_away_forget(r, topic);
    }
    routes_unlock(r);
    routes_unpin_deleted(r, topic, cluster);
}

bool routes_register_topic(struct routes *r, struct str topic, const struct queue_data *queues, size_t count,
                           struct refusal *no)
{
    size_t known = 0;
    bool good = true;
    routes_lock(r);
    while (known < count && map_get(&r->brokers, queues[known].broker_name))
        known++;
    /* As in Java, queues from the first unknown broker on are ignored, and a new topic is not created then. */
    if (known < count && map_get(&r->topics, topic) == NULL)
        known = 0;
    for (size_t i = 0; i < known && good; i++) {
        const struct queue_data *d = &queues[i];
        struct route_queues q = {map_get(&r->brokers, d->broker_name), d->read_queue_nums, d->write_queue_nums, d->perm,
                                 d->topic_sys_flag};
        struct route_topic *t = map_get(&r->topics, topic);
        const struct route_queues *old = t ? route_queues_of(t, q.broker) : NULL;
        q.has_key_hash = old && old->has_key_hash; /* only brokers send attributes */
        q.has_moved = old && old->has_moved;
        q.is_stream = old && old->is_stream;
        if (t && t->queue_count > 1 && queue_data_is_void(d))
            route_topic_drop(t, q.broker);
        else
            good = route_topic_put(r, topic, &q);
    }
    routes_unlock(r);
    return good || refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the route of topic %.*s", STR_ARG(topic));
}
