/*
 * Registration of brokers and their topics:
 *
 *   1. Most registrations repeat the last one: register_unchanged only updates the time of the last heartbeat, under a
 *      shared lock.
 *   2. Otherwise apply_registration, under the exclusive lock, adds the broker to its cluster, its address to its id,
 *      and the queues of each topic, if they come from the master (or from the slave with the smallest id, without a
 *      master).
 *   3. The answer names the master of the group. The other brokers are notified if the lowest id has changed.
 *
 * A registration that is older than the one of another address with the same id is ignored. When memory runs out, the
 * changes made so far stay, and the broker's next registration completes them.
 */
#include "base/map_value.h"
#include "model/queue_places.h"
#include "namesrv/routes_int.h"
#include "os/clock.h"
#include <stdlib.h>

enum { DEFAULT_TIMEOUT_MS = 120000 };

static const struct broker_addr *addr_of_id(const struct route_broker *b, int64_t id)
{
    for (size_t i = 0; i < b->addr_count; i++)
        if (b->addrs[i].id == id)
            return &b->addrs[i];
    return NULL;
}

/* Returns whether the broker is the slave with the smallest id in a group without a master. It registers the topics of
 * the group then. */
static bool is_prime_slave(const struct route_broker *b, const struct routes_registration *in)
{
    return in->new_version && in->broker_id != ROUTE_MASTER_ID && b->addr_count && b->addrs[0].id == in->broker_id;
}

static bool speaks_for_topics(const struct route_broker *b, const struct routes_registration *in)
{
    return in->broker_id == ROUTE_MASTER_ID || is_prime_slave(b, in);
}

/* Tells a slave the address of its master. */
static void tell_master(struct routes *r, struct arena *arena, const struct route_broker *b,
                        const struct routes_registration *in, struct routes_register_result *out)
{
    if (in->broker_id == ROUTE_MASTER_ID)
        return;
    struct str master = route_broker_addr(b, ROUTE_MASTER_ID);
    const struct route_live *live = str_is_null(master) ? NULL : route_live_find(r, in->cluster, master);
    if (live == NULL)
        return;
    out->master_addr = arena_str(arena, master);
    out->ha_addr = arena_str(arena, str_from(live->ha_addr));
}

/* ---- unchanged registrations ---- */

static bool same_text(const char *known, struct str given)
{
    return (known == NULL) == str_is_null(given) && str_eq(str_from(known), given);
}

static bool same_filter_servers(const struct route_live *l, const struct routes_registration *in)
{
    if (!in->has_filter_servers)
        return true;
    if (l->filter_server_count != in->filter_server_count)
        return false;
    for (size_t i = 0; i < l->filter_server_count; i++)
        if (!same_text(l->filter_servers[i], in->filter_servers[i]))
            return false;
    return true;
}

static int64_t timeout_of(const struct routes_registration *in)
{
    return in->heartbeat_timeout_ms < 0 ? DEFAULT_TIMEOUT_MS : in->heartbeat_timeout_ms;
}

static bool same_broker(const struct routes *r, const struct route_broker *b, const struct routes_registration *in)
{
    const struct broker_addr *a = addr_of_id(b, in->broker_id);
    const struct map *names = map_get(&r->clusters, in->cluster);
    if (a == NULL || !str_eq(a->addr, in->addr) || !same_text(b->zone, in->zone) ||
        b->enable_acting_master != in->enable_acting_master || names == NULL || !map_get(names, in->broker_name))
        return false;
    for (size_t i = 0; i < b->addr_count; i++)
        if (&b->addrs[i] != a && str_eq(b->addrs[i].addr, in->addr))
            return false;
    return true;
}

static bool knows_topics(const struct routes *r, const struct route_broker *b, const struct routes_registration *in)
{
    const struct topic_config_wrapper *topics = in->topics;
    if (!speaks_for_topics(b, in))
        return true;
    if (r->conf->deleteTopicWithBrokerRegistration)
        return false;
    for (size_t i = 0; i < topics->topic_count; i++) {
        const struct route_topic *t = map_get(&r->topics, topics->topics[i].name);
        if (t == NULL || route_queues_of(t, b) == NULL)
            return false;
    }
    return true;
}

/* Handles a registration that repeats the last one, as most do every 30 s. It counts as a heartbeat, and a shared lock
 * is enough. */
static bool register_unchanged(struct routes *r, struct arena *arena, const struct routes_registration *in,
                               struct routes_register_result *out)
{
    pthread_rwlock_rdlock(&r->lock);
    const struct route_broker *b = map_get(&r->brokers, in->broker_name);
    struct route_live *live = b ? route_live_find(r, in->cluster, in->addr) : NULL;
    bool same = live && data_version_eq(&live->version, &in->topics->data_version) &&
                net_ref_eq(live->conn, in->conn) && live->timeout_ms == timeout_of(in) &&
                same_text(live->ha_addr, in->ha_addr) && same_filter_servers(live, in) && same_broker(r, b, in) &&
                knows_topics(r, b, in);
    if (same) {
        atomic_store(&live->last_update_ms, clock_mono_ms());
        tell_master(r, arena, b, in, out);
    }
    pthread_rwlock_unlock(&r->lock);
    return same;
}

/* ---- the broker ---- */

static bool set_text(char **at, struct str text)
{
    char *copy = str_is_null(text) ? NULL : str_dupz(text);
    if (copy == NULL && !str_is_null(text))
        return false;
    free(*at);
    *at = copy;
    return true;
}

static bool join_cluster(struct routes *r, const struct routes_registration *in)
{
    struct map *names = map_value(&r->clusters, in->cluster, sizeof *names);
    if (names == NULL)
        return false;
    return map_put(names, in->broker_name, names, NULL);
}

static struct route_broker *new_broker(struct routes *r, const struct routes_registration *in)
{
    struct route_broker *b = calloc(1, sizeof *b);
    if (b && set_text(&b->name, in->broker_name) && set_text(&b->cluster, in->cluster) &&
        map_put(&r->brokers, in->broker_name, b, NULL)) {
        b->awaits_master = in->broker_id != ROUTE_MASTER_ID;
        return b;
    }
    if (b)
        route_broker_free(b);
    return NULL;
}

/* Removes the address from other ids, as a slave that became master leaves its old id. */
static void leave_other_ids(struct route_broker *b, const struct routes_registration *in)
{
    for (size_t i = b->addr_count; i-- > 0;)
        if (b->addrs[i].id != in->broker_id && str_eq(b->addrs[i].addr, in->addr))
            route_broker_remove_addr(b, i);
}

static bool put_addr(struct route_broker *b, int64_t id, struct str addr)
{
    size_t at = 0;
    char *copy = str_dupz(addr);
    struct broker_addr *more = copy ? realloc(b->addrs, (b->addr_count + 1) * sizeof *more) : NULL;
    if (more == NULL) {
        free(copy);
        return false;
    }
    b->addrs = more;
    while (at < b->addr_count && more[at].id < id)
        at++;
    if (at < b->addr_count && more[at].id == id) {
        free((void *)(uintptr_t)more[at].addr.ptr);
    } else {
        memmove(&more[at + 1], &more[at], (b->addr_count - at) * sizeof *more);
        b->addr_count++;
    }
    more[at] = (struct broker_addr){id, str_make(copy, addr.len)};
    return true;
}

/* ---- the broker's topics ---- */

static bool is_unmarked(const struct routes *r, const struct route_topic *t, const struct route_queues *q)
{
    return t->mark != r->mark;
}

static bool is_unconfirmed(const struct routes *r, const struct route_topic *t, const struct route_queues *q)
{
    return q->is_unconfirmed;
}

static void drop_topics(struct routes *r, const struct route_broker *b,
                        bool (*goes)(const struct routes *, const struct route_topic *, const struct route_queues *))
{
    struct route_topic *gone = NULL;
    for (struct map_slot *s = NULL; (s = map_next(&r->topics, s));) {
        struct route_topic *t = s->value;
        const struct route_queues *q = route_queues_of(t, b);
        if (q && goes(r, t, q) && route_topic_drop(t, b)) {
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

static void drop_missing_topics(struct routes *r, const struct route_broker *b,
                                const struct topic_config_wrapper *topics)
{
    r->mark++;
    for (size_t i = 0; i < topics->topic_count; i++) {
        struct route_topic *t = map_get(&r->topics, topics->topics[i].name);
        if (t)
            t->mark = r->mark;
    }
    drop_topics(r, b, is_unmarked);
}

static void doubt_topics(struct routes *r, struct route_broker *b)
{
    for (struct map_slot *s = NULL; (s = map_next(&r->topics, s));) {
        struct route_queues *q = route_queues_of(s->value, b);
        if (q)
            q->is_unconfirmed = true;
    }
    b->awaits_master = true;
}

/* This name server, or a slave that has registered first, may have missed a deletion. Only our brokers, which a cluster id shows, mark the last
 * page of their topics: the others have a negative counter. */
static void drop_unconfirmed(struct routes *r, struct route_broker *b, const struct routes_registration *in)
{
    bool has_sent_all = in->broker_id == ROUTE_MASTER_ID && in->cluster_id && in->topics->data_version.counter >= 0;
    if (!b->awaits_master || !has_sent_all)
        return;
    b->awaits_master = false;
    drop_topics(r, b, is_unconfirmed);
}

static bool put_topics(struct routes *r, struct route_broker *b, const struct routes_registration *in, bool changed)
{
    const struct topic_config_wrapper *topics = in->topics;
    if (in->broker_id == ROUTE_MASTER_ID && atomic_load(&r->first_topics_ms) == 0)
        atomic_store(&r->first_topics_ms, clock_mono_ms());
    bool read_only = b->wiped || (is_prime_slave(b, in) && b->enable_acting_master);
    if (r->conf->deleteTopicWithBrokerRegistration && topics->mapping_info_count == 0)
        drop_missing_topics(r, b, topics);
    if (changed && in->replaces_topics && in->broker_id == ROUTE_MASTER_ID)
        doubt_topics(r, b);
    for (size_t i = 0; i < topics->topic_count; i++) {
        const struct topic_config *c = &topics->topics[i];
        const struct route_topic *known = changed ? NULL : map_get(&r->topics, c->name);
        if (known && route_queues_of(known, b))
            continue;
        struct route_queues q = {b,
                                 c->read_queue_nums,
                                 c->write_queue_nums,
                                 read_only ? c->perm & ~TOPIC_PERM_WRITE : c->perm,
                                 c->topic_sys_flag,
                                 in->broker_id != ROUTE_MASTER_ID,
                                 topic_has_key_hash(c),
                                 topic_attribute_get(c, STR_LIT(QUEUE_PLACES)).len > 0,
                                 topic_is_stream(c)};
        if (!route_topic_put(r, c->name, &q) || !route_away_put(r, c))
            return false;
    }
    for (size_t i = 0; changed && i < topics->mapping_info_count; i++) {
        if (!route_mapping_put(r, &topics->mapping_infos[i]))
            return false;
        struct route_topic *t = map_get(&r->topics, topics->mapping_infos[i].topic);
        if (t)
            route_topic_forget_answers(t);
    }
    drop_unconfirmed(r, b, in);
    return true;
}

/* ---- the broker's address ---- */

static struct route_live *live_of(struct routes *r, const struct routes_registration *in)
{
    struct route_live *live = route_live_find(r, in->cluster, in->addr);
    if (live)
        return live;
    struct buf key = {0};
    live = calloc(1, sizeof *live);
    bool good = live && route_live_key(&key, in->cluster, in->addr) && set_text(&live->cluster, in->cluster) &&
                set_text(&live->addr, in->addr) && map_put(&r->lives, buf_str(&key), live, NULL);
    buf_free(&key);
    if (!good) {
        route_live_free(live);
        return NULL;
    }
    return live;
}

static bool set_filter_servers(struct routes *r, struct route_live *l, const struct routes_registration *in)
{
    if (same_filter_servers(l, in))
        return true;
    char **servers = calloc(in->filter_server_count + 1, sizeof *servers);
    if (servers == NULL)
        return false;
    for (size_t i = 0; i < l->filter_server_count; i++)
        free(l->filter_servers[i]);
    free(l->filter_servers);
    l->filter_servers = servers;
    l->filter_server_count = 0;
    for (; l->filter_server_count < in->filter_server_count; l->filter_server_count++)
        if (!set_text(&servers[l->filter_server_count], in->filter_servers[l->filter_server_count]))
            return false;
    routes_forget_answers(r);
    return true;
}

static bool put_live(struct routes *r, const struct routes_registration *in, struct routes_register_result *out)
{
    struct route_live *live = live_of(r, in);
    if (live == NULL || !set_text(&live->ha_addr, in->ha_addr))
        return false;
    out->new_connection = !net_ref_eq(live->conn, in->conn);
    atomic_store(&live->last_update_ms, clock_mono_ms());
    live->timeout_ms = timeout_of(in);
    live->version = in->topics->data_version;
    if (out->new_connection)
        live->former_conn = live->conn;
    live->conn = in->conn;
    if (live->relays_sdks != in->relays_sdks || live->drains_sdks != in->drains_sdks)
        routes_forget_answers(r);
    live->relays_sdks = in->relays_sdks;
    live->drains_sdks = in->drains_sdks;
    return set_filter_servers(r, live, in);
}

/* ---- a whole registration, under the exclusive lock ---- */

/* Returns the address of the broker whose place in the routes this one takes, if that still lives: somebody has started a
 * copy of it. */
static struct str double_of(struct routes *r, struct arena *arena, const struct route_broker *b,
                            const struct routes_registration *in)
{
    const struct broker_addr *a = addr_of_id(b, in->broker_id);
    const struct route_live *holder = a && !str_eq(a->addr, in->addr) ? route_live_find(r, in->cluster, a->addr) : NULL;
    return holder && !net_ref_eq(holder->conn, in->conn) ? arena_str(arena, a->addr) : STR_NULL;
}

/* Returns whether to ignore the registration, because a living broker with another address has the id and a newer
 * state. */
static bool is_outdated(struct routes *r, const struct route_broker *b, const struct routes_registration *in)
{
    const struct broker_addr *a = addr_of_id(b, in->broker_id);
    if (a == NULL || str_eq(a->addr, in->addr))
        return false;
    const struct route_live *holder = route_live_find(r, in->cluster, a->addr);
    return holder && holder->version.state_version > in->topics->data_version.state_version;
}

static bool no_memory(const struct routes_registration *in, struct refusal *no)
{
    return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the registration of broker %.*s",
                  STR_ARG(in->broker_name));
}

/* A renamed broker, such as a single server that grows into a cluster, keeps the system topic of its former name. So does
 * one that began with a copy of another's files, which is why brokers that only return do not count. */
static void forget_former_names(struct routes *r, const struct routes_registration *in)
{
    for (size_t i = 0; r->gone.count && i < in->topics->topic_count; i++) {
        struct str topic = in->topics->topics[i].name;
        if (!str_starts(topic, SYNC_BROKER_MEMBER_PREFIX))
            continue;
        struct str name = str_skip(topic, SYNC_BROKER_MEMBER_PREFIX.len);
        if (!str_eq(name, in->broker_name) && map_get(&r->brokers, name) == NULL)
            gone_forget_group(&r->gone, name, INT64_MAX);
    }
}

/* b: the group before the registration; may be NULL. */
static void update_gone(struct routes *r, const struct route_broker *b, const struct routes_registration *in)
{
    bool is_known = route_live_find(r, in->cluster, in->addr) || gone_has(&r->gone, in->broker_name, in->addr);
    const struct broker_addr *holder = b ? addr_of_id(b, in->broker_id) : NULL;
    if (holder == NULL && !gone_has(&r->gone, in->broker_name, STR_NULL))
        forget_former_names(r, in);
    if (!is_known) {
        gone_note_newcomer(&r->gone, in->broker_name);
    } else if (in->broker_id == ROUTE_MASTER_ID) {
        if (holder && !str_eq(holder->addr, in->addr) && !is_outdated(r, b, in))
            gone_add(&r->gone, &(struct gone_broker){in->broker_name, holder->addr, .cluster = in->cluster},
                     GONE_STOPPED, clock_mono_ms());
        gone_depose(&r->gone, in->broker_name);
    }
    gone_forget(&r->gone, in->broker_name, in->broker_id, in->addr);
}

static bool apply_registration(struct routes *r, struct arena *arena, const struct routes_registration *in,
                               struct routes_register_result *out, struct refusal *no)
{
    const struct route_live *now = route_live_find(r, in->cluster, in->addr);
    /* The broker has restarted since this registration was sent. It must stay when the old connection ends. */
    if (now && net_ref_is_older(in->conn, now->conn))
        return true;
    struct route_broker *b = map_get(&r->brokers, in->broker_name);
    bool first = b == NULL, new_id = first || addr_of_id(b, in->broker_id) == NULL;
    /* A registration of a single topic adds to an earlier one. Without an earlier one, the broker would seem to have no
     * other topics. */
    if (new_id && in->topics->topic_count == 1)
        return refuse(no, REFUSED_SYSTEM_ERROR, "register broker failed");
    update_gone(r, b, in);
    if (!join_cluster(r, in) || (first && (b = new_broker(r, in)) == NULL))
        return no_memory(in, no);

    bool same = same_broker(r, b, in);
    int64_t smallest = b->addr_count ? b->addrs[0].id : 0;
    b->enable_acting_master = in->enable_acting_master;
    if (!same && !set_text(&b->zone, in->zone))
        return no_memory(in, no);
    leave_other_ids(b, in);
    if (!same)
        routes_forget_answers(r);
    out->double_addr = double_of(r, arena, b, in);
    if (is_outdated(r, b, in)) {
        route_live_remove(r, in->cluster, in->addr);
        return true;
    }
    if (!same && !put_addr(b, in->broker_id, in->addr))
        return no_memory(in, no);

    const struct route_live *before = route_live_find(r, in->cluster, in->addr);
    bool changed = new_id || before == NULL || !data_version_eq(&before->version, &in->topics->data_version);
    if (speaks_for_topics(b, in) && !put_topics(r, b, in, changed))
        return no_memory(in, no);
    if (!put_live(r, in, out))
        return no_memory(in, no);
    tell_master(r, arena, b, in, out);
    if (in->broker_id < smallest && r->conf->notifyMinBrokerIdChanged)
        out->notice = route_broker_notice(b, arena, STR_NULL, in->ha_addr);
    return true;
}

bool routes_register(struct routes *r, struct arena *arena, const struct routes_registration *in,
                     struct routes_register_result *out, struct refusal *no)
{
    *out = (struct routes_register_result){0};
    bool good = register_unchanged(r, arena, in, out);
    if (!good) {
        routes_lock(r);
        good = apply_registration(r, arena, in, out, no);
        routes_unlock(r);
    }
    struct refusal absent;
    if (good && r->conf->returnOrderTopicConfigToBroker)
        out->has_order_conf = kv_config_list(r->kv, arena, KV_NAMESPACE_ORDER, &out->order_conf, &absent);
    return good;
}

bool routes_touch(struct routes *r, struct str cluster, struct str addr, struct data_version *version)
{
    pthread_rwlock_rdlock(&r->lock);
    struct route_live *live = route_live_find(r, cluster, addr);
    if (live) {
        atomic_store(&live->last_update_ms, clock_mono_ms());
        *version = live->version;
    }
    pthread_rwlock_unlock(&r->lock);
    return live != NULL;
}
