/* Encodes routes for clients: a topic's queues and its brokers. */
#include "namesrv/routes_int.h"
#include "os/clock.h"
#include <stdlib.h>

/* Shows the slave with the smallest id as the master, if there is no master and the queues are read-only. */
static bool act_as_master(struct arena *arena, const struct route_queues *q, struct broker_data *d)
{
    if (d->addr_count == 0 || d->addrs[0].id == ROUTE_MASTER_ID || !d->enable_acting_master ||
        (q->perm & TOPIC_PERM_WRITE))
        return true;
    struct broker_addr *addrs = arena_alloc(arena, d->addr_count * sizeof *addrs);
    if (addrs == NULL)
        return false;
    memcpy(addrs, d->addrs, d->addr_count * sizeof *addrs);
    addrs[0].id = ROUTE_MASTER_ID;
    d->addrs = addrs;
    return true;
}

static bool add_filter_servers(const struct routes *r, struct arena *arena, const struct broker_data *d,
                               struct topic_route *out)
{
    for (size_t i = 0; i < d->addr_count; i++) {
        const struct route_live *live = route_live_find(r, d->cluster, d->addrs[i].addr);
        if (live == NULL || live->filter_server_count == 0)
            continue;
        struct route_filter_servers *more = arena_alloc(arena, (out->filter_count + 1) * sizeof *more);
        struct str *servers = arena_alloc(arena, live->filter_server_count * sizeof *servers);
        if (more == NULL || servers == NULL)
            return false;
        for (size_t k = 0; k < live->filter_server_count; k++)
            servers[k] = str_from(live->filter_servers[k]);
        if (out->filter_count)
            memcpy(more, out->filters, out->filter_count * sizeof *more);
        more[out->filter_count++] = (struct route_filter_servers){d->addrs[i].addr, servers, live->filter_server_count};
        out->filters = more;
    }
    return true;
}

static void describe_for_sdks(const struct routes *r, struct arena *arena, struct broker_data *d)
{
    d->relays_sdks = true;
    for (size_t i = 0; i < d->addr_count; i++) {
        const struct route_live *live = route_live_find(r, d->cluster, d->addrs[i].addr);
        d->relays_sdks &= live && live->relays_sdks;
        if (live && live->drains_sdks)
            d->drained = str_from(arena_printf(arena, "%.*s%.*s;", STR_ARG(d->drained), STR_ARG(d->addrs[i].addr)));
    }
}

/* Returns whether clients of the zone may use the broker. Without a master, its slave serves consumers of all zones. */
static bool in_zone(const struct broker_data *d, struct str zone)
{
    return str_is_null(broker_data_master(d)) || (!str_is_null(d->zone_name) && str_ieq(d->zone_name, zone));
}

static bool collect_mappings(const struct routes *r, struct arena *arena, struct str topic, struct topic_route *out)
{
    const struct route_mappings *all = map_get(&r->mappings, topic);
    if (all == NULL)
        return true;
    out->has_mappings = true;
    out->mappings = arena_alloc(arena, all->count * sizeof *out->mappings + 1);
    if (out->mappings == NULL)
        return false;
    for (; out->mapping_count < all->count; out->mapping_count++)
        out->mappings[out->mapping_count] = *all->items[out->mapping_count];
    return true;
}

static bool collect_route(const struct routes *r, struct arena *arena, const struct route_topic *t, struct str zone,
                          struct topic_route *out)
{
    bool acting = r->conf->supportActingMaster && !str_starts(t->name, SYNC_BROKER_MEMBER_PREFIX);
    *out = (struct topic_route){
        .queues = arena_alloc(arena, t->queue_count * sizeof *out->queues),
        .brokers = arena_alloc(arena, t->queue_count * sizeof *out->brokers),
        .is_stream = t->queue_count > 0,
    };
    if (out->queues == NULL || out->brokers == NULL)
        return false;
    for (uint32_t i = 0; i < t->queue_count; i++) {
        const struct route_queues *q = &t->queues[i];
        struct broker_data d = route_broker_data(q->broker);
        describe_for_sdks(r, arena, &d);
        out->has_key_hash |= q->has_key_hash;
        out->is_stream &= q->is_stream;
        if (acting && !act_as_master(arena, q, &d))
            return false;
        if (!str_is_null(zone) && !in_zone(&d, zone))
            continue;
        out->queues[out->queue_count++] =
            (struct queue_data){d.broker_name, q->read_queue_nums, q->write_queue_nums, q->perm, q->topic_sys_flag};
        out->brokers[out->broker_count++] = d;
        if (!add_filter_servers(r, arena, &d, out))
            return false;
    }
    if (r->conf->orderMessageEnable || out->has_key_hash)
        out->order_topic_conf = kv_config_value(r->kv, arena, KV_NAMESPACE_ORDER, t->name);
    return collect_mappings(r, arena, t->name, out);
}

static bool encode_route(const struct routes *r, struct arena *arena, const struct route_topic *t,
                         const struct route_form *form, struct str zone, struct buf *out)
{
    struct topic_route route;
    if (!collect_route(r, arena, t, zone, &route) || !topic_route_set_host(arena, &route, form->broker_host))
        return false;
    form->write(&route, out);
    return buf_ok(out);
}

/* Encodes a route and caches it, unless another thread was faster. Returns NULL when out of memory. */
static const struct route_answer *make_answer(const struct routes *r, struct arena *arena, struct route_topic *t,
                                              const struct route_form *form)
{
    struct buf text = {0};
    struct route_answer *made = NULL, *other = NULL;
    if (encode_route(r, arena, t, form, STR_NULL, &text) && (made = malloc(sizeof *made + text.len))) {
        made->len = text.len;
        memcpy(made->data, text.data, text.len);
        if (!atomic_compare_exchange_strong(&t->answers[form->slot], &other, made)) {
            free(made);
            made = other;
        }
    }
    buf_free(&text);
    return made;
}

static struct str fresh_answer(const struct routes *r, struct arena *arena, const struct route_topic *t,
                               struct str zone, const struct route_form *form)
{
    struct buf text = {0};
    struct str answer = encode_route(r, arena, t, form, zone, &text) ? arena_str(arena, buf_str(&text)) : STR_NULL;
    buf_free(&text);
    return answer;
}

static struct str kept_answer(const struct routes *r, struct arena *arena, struct route_topic *t,
                              const struct route_form *form)
{
    const struct route_answer *a = atomic_load(&t->answers[form->slot]);
    if (a == NULL)
        a = make_answer(r, arena, t, form);
    return a ? arena_str(arena, str_make(a->data, a->len)) : STR_NULL;
}

/* Returns whether the name server has just started and may not know all brokers yet: clients should ask another one. */
static bool is_too_early(const struct routes *r)
{
    return r->conf->needWaitForService && clock_mono_ms() - r->started_ms < 1000 * r->conf->waitSecondsForService;
}

static bool lacks_topics_of(const void *routes, struct str broker_name)
{
    const struct route_broker *b = map_get(&((const struct routes *)routes)->brokers, broker_name);
    return b == NULL || b->awaits_master;
}

bool routes_may_be_incomplete(struct routes *r, struct str topic)
{
    /* Crocket's brokers reconnect within a second. One that has died meanwhile must not delay new topics for long, and
     * known topics even less. */
    enum { UNKNOWN_TOPIC_MS = 10000, KNOWN_TOPIC_MS = 3000 };
    int64_t now = clock_mono_ms(), first_ms = atomic_load(&r->first_topics_ms);
    bool is_young = now - r->started_ms <= UNKNOWN_TOPIC_MS;
    bool others_may_follow = first_ms ? now - first_ms <= KNOWN_TOPIC_MS : is_young;
    if (!others_may_follow && !is_young)
        return false;
    pthread_rwlock_rdlock(&r->lock);
    bool is_known = map_get(&r->topics, topic) != NULL;
    /* When a whole cluster restarts, its brokers were shut down before their name server. */
    bool may =
        (others_may_follow || !is_known) && gone_any_expected(&r->gone, now, others_may_follow, lacks_topics_of, r);
    pthread_rwlock_unlock(&r->lock);
    return may;
}

bool routes_find(struct routes *r, struct arena *arena, struct str topic, struct str zone,
                 const struct route_form *form, struct str *answer, struct refusal *no)
{
    if (is_too_early(r))
        return refuse(no, REFUSED_SYSTEM_ERROR, "name server not ready");
    pthread_rwlock_rdlock(&r->lock);
    struct route_topic *t = map_get(&r->topics, topic);
    if (t)
        *answer = str_is_null(zone) && !form->broker_host ? kept_answer(r, arena, t, form)
                                                          : fresh_answer(r, arena, t, zone, form);
    pthread_rwlock_unlock(&r->lock);
    if (t == NULL)
        return refuse(no, REFUSED_TOPIC_NOT_EXIST, "No topic route info in name server for the topic: %.*s" FAQ,
                      STR_ARG(topic));
    return !str_is_null(*answer) ||
           refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the route of topic %.*s", STR_ARG(topic));
}
