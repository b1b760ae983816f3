/*
 * The route tables, and the functions with which the other routes_*.c files change them. A function that changes the
 * queues of a topic also drops the cached answers to route requests for it.
 *
 * If memory runs out, route_topic_put returns false and leaves the topic unchanged.
 */
#include "base/map_value.h"
#include "namesrv/routes_int.h"

#include "base/javahash.h"
#include "os/clock.h"
#include "os/thread.h"
#include <assert.h>
#include <stdlib.h>

/* ---- creating, freeing, locking ---- */

struct routes *routes_new(const struct namesrv_conf *conf, struct kv_config *kv)
{
    struct routes *r = calloc(1, sizeof *r);
    if (r == NULL)
        return NULL;
    rwlock_init(&r->lock);
    r->conf = conf;
    r->kv = kv;
    r->started_ms = clock_mono_ms();
    gone_init(&r->gone);
    return r;
}

static void free_topic(void *topic)
{
    struct route_topic *t = topic;
    route_topic_forget_answers(t);
    free(t->queues);
    free(t);
}

static void free_cluster(void *names)
{
    map_free(names, NULL);
    free(names);
}

static void free_mappings(void *mappings)
{
    struct route_mappings *m = mappings;
    for (size_t i = 0; i < m->count; i++)
        free(m->items[i]);
    free(m->items);
    free(m);
}

void routes_free(struct routes *r)
{
    if (r == NULL)
        return;
    map_free(&r->topics, free_topic);
    map_free(&r->brokers, route_broker_free);
    map_free(&r->clusters, free_cluster);
    map_free(&r->lives, route_live_free);
    map_free(&r->mappings, free_mappings);
    map_free(&r->away, free);
    gone_free(&r->gone);
    pthread_rwlock_destroy(&r->lock);
    free(r);
}

void routes_lock(struct routes *r)
{
    pthread_rwlock_wrlock(&r->lock);
    r->changing = true;
}

void routes_unlock(struct routes *r)
{
    r->changing = false;
    pthread_rwlock_unlock(&r->lock);
}

void routes_change_begin(struct routes *r)
{
    routes_lock(r);
}

void routes_change_end(struct routes *r)
{
    routes_forget_answers(r);
    routes_unlock(r);
}

void routes_look_begin(struct routes *r)
{
    pthread_rwlock_rdlock(&r->lock);
}

void routes_look_end(struct routes *r)
{
    pthread_rwlock_unlock(&r->lock);
}

/* ---- registered addresses ---- */

bool route_live_key(struct buf *out, struct str cluster, struct str addr)
{
    buf_add_str(out, cluster);
    buf_add_byte(out, 0);
    buf_add_str(out, addr);
    return buf_ok(out);
}

struct route_live *route_live_find(const struct routes *r, struct str cluster, struct str addr)
{
    struct buf key = {0};
    struct route_live *live = route_live_key(&key, cluster, addr) ? map_get(&r->lives, buf_str(&key)) : NULL;
    buf_free(&key);
    return live;
}

void route_live_remove(struct routes *r, struct str cluster, struct str addr)
{
    assert(r->changing);
    struct buf key = {0};
    if (route_live_key(&key, cluster, addr))
        route_live_free(map_del(&r->lives, buf_str(&key)));
    buf_free(&key);
}

void route_live_free(void *live)
{
    struct route_live *l = live;
    if (l == NULL)
        return;
    for (size_t i = 0; i < l->filter_server_count; i++)
        free(l->filter_servers[i]);
    free(l->filter_servers);
    free(l->cluster);
    free(l->addr);
    free(l->ha_addr);
    free(l);
}

/* ---- brokers ---- */

struct str route_broker_addr(const struct route_broker *b, int64_t id)
{
    struct broker_data d = route_broker_data(b);
    return broker_data_addr(&d, id);
}

void route_broker_remove_addr(struct route_broker *b, size_t index)
{
    free((void *)(uintptr_t)b->addrs[index].addr.ptr);
    b->addr_count--;
    memmove(&b->addrs[index], &b->addrs[index + 1], (b->addr_count - index) * sizeof *b->addrs);
}

void route_broker_free(void *broker)
{
    struct route_broker *b = broker;
    while (b->addr_count)
        route_broker_remove_addr(b, b->addr_count - 1);
    free(b->addrs);
    free(b->name);
    free(b->cluster);
    free(b->zone);
    free(b);
}

struct broker_data route_broker_data(const struct route_broker *b)
{
    return (struct broker_data){
        .cluster = str_from(b->cluster),
        .broker_name = str_from(b->name),
        .zone_name = str_from(b->zone),
        .enable_acting_master = b->enable_acting_master,
        .addrs = b->addrs,
        .addr_count = b->addr_count,
    };
}

struct routes_notice *route_broker_notice(const struct route_broker *b, struct arena *arena, struct str offline_addr,
                                          struct str ha_addr)
{
    struct routes_notice *n = arena_calloc(arena, sizeof *n);
    struct str *to = arena_alloc(arena, b->addr_count * sizeof *to + 1);
    if (b->addr_count == 0 || n == NULL || to == NULL)
        return NULL;
    /* A new broker knows that it has the smallest id, so it needs no notice. When one leaves, all others get a
     * notice. */
    size_t first = str_is_null(offline_addr) && b->addr_count > 1 ? 1 : 0;
    n->to = to;
    for (size_t i = first; i < b->addr_count; i++)
        to[n->to_count++] = arena_str(arena, b->addrs[i].addr);
    n->min_id = b->addrs[0].id;
    n->min_addr = arena_str(arena, b->addrs[0].addr);
    n->offline_addr = arena_str(arena, offline_addr);
    n->ha_addr = arena_str(arena, ha_addr);
    return n;
}

/* ---- topics ---- */

void route_topic_forget_answers(struct route_topic *t)
{
    for (int i = 0; i < ROUTE_FORMS; i++)
        free(atomic_exchange(&t->answers[i], NULL));
}

void routes_forget_answers(struct routes *r)
{
    assert(r->changing);
    for (struct map_slot *s = NULL; (s = map_next(&r->topics, s));)
        route_topic_forget_answers(s->value);
}

struct route_queues *route_queues_of(const struct route_topic *t, const struct route_broker *b)
{
    for (uint32_t i = 0; i < t->queue_count; i++)
        if (t->queues[i].broker == b)
            return &t->queues[i];
    return NULL;
}

static struct route_topic *topic_of(struct routes *r, struct str name)
{
    struct route_topic *t = map_get(&r->topics, name);
    return t ? t : map_named_value(&r->topics, name, sizeof *t);
}

static bool same_queues(const struct route_queues *a, const struct route_queues *b)
{
    return a->read_queue_nums == b->read_queue_nums && a->write_queue_nums == b->write_queue_nums &&
           a->perm == b->perm && a->topic_sys_flag == b->topic_sys_flag && a->is_unconfirmed == b->is_unconfirmed &&
           a->has_key_hash == b->has_key_hash && a->has_moved == b->has_moved && a->is_stream == b->is_stream;
}

/* Go's client finds the queue of a key by the order of the route. That of Java's name server is the order of a HashMap, which
 * has 16 buckets for up to 12 brokers. */
static bool comes_before(const struct route_broker *a, const struct route_broker *b)
{
    uint32_t x = (uint32_t)java_hash(str_from(a->name)), y = (uint32_t)java_hash(str_from(b->name));
    x = (x ^ x >> 16) % 16;
    y = (y ^ y >> 16) % 16;
    return x != y ? x < y : str_cmp(str_from(a->name), str_from(b->name)) < 0;
}

bool route_topic_put(struct routes *r, struct str topic, const struct route_queues *q)
{
    assert(r->changing);
    struct route_topic *t = topic_of(r, topic);
    if (t == NULL)
        return false;
    struct route_queues *known = route_queues_of(t, q->broker);
    if (known && same_queues(known, q))
        return true;
    if (known == NULL) {
        struct route_queues *more = realloc(t->queues, (t->queue_count + 1) * sizeof *more);
        if (more == NULL) {
            if (t->queue_count == 0)
                route_topic_remove(r, t);
            return false;
        }
        t->queues = more;
        for (known = &more[t->queue_count++]; known > more && comes_before(q->broker, known[-1].broker); known--)
            known[0] = known[-1];
    }
    *known = *q;
    route_topic_forget_answers(t);
    return true;
}

bool route_topic_drop(struct route_topic *t, const struct route_broker *b)
{
    struct route_queues *q = route_queues_of(t, b);
    if (q) {
        size_t behind = t->queue_count - (size_t)(q - t->queues) - 1;
        memmove(q, q + 1, behind * sizeof *q);
        t->queue_count--;
        route_topic_forget_answers(t);
    }
    return t->queue_count == 0;
}

void route_topic_remove(struct routes *r, struct route_topic *t)
{
    assert(r->changing);
    map_del(&r->topics, t->name);
    free_topic(t);
}

/* ---- mappings of static topics ---- */

static struct topic_queue_mapping *copy_mapping(const struct topic_queue_mapping *m)
{
    size_t ids = m->current_id_count * sizeof *m->current_ids;
    struct topic_queue_mapping *copy = malloc(sizeof *copy + ids + m->topic.len + m->scope.len + m->bname.len + 1);
    if (copy == NULL)
        return NULL;
    *copy = *m;
    copy->hosted = NULL;
    copy->hosted_count = 0;
    copy->current_ids = (struct queue_id_pair *)(copy + 1);
    if (ids)
        memcpy(copy->current_ids, m->current_ids, ids);
    char *at = (char *)copy->current_ids + ids;
    copy->topic = str_put(&at, m->topic);
    copy->scope = str_put(&at, m->scope);
    copy->bname = str_put(&at, m->bname);
    return copy;
}

static struct route_mappings *mappings_of(struct routes *r, struct str topic)
{
    return map_value(&r->mappings, topic, sizeof(struct route_mappings));
}

void route_mappings_forget(struct routes *r, struct str topic)
{
    assert(r->changing);
    struct route_mappings *all = map_del(&r->mappings, topic);
    if (all)
        free_mappings(all);
}

bool route_mapping_put(struct routes *r, const struct topic_queue_mapping *m)
{
    assert(r->changing);
    struct route_mappings *all = mappings_of(r, m->topic);
    struct topic_queue_mapping *copy = all ? copy_mapping(m) : NULL;
    if (copy == NULL)
        return false;
    for (size_t i = 0; i < all->count; i++) {
        if (str_eq(all->items[i]->bname, m->bname)) {
            free(all->items[i]);
            all->items[i] = copy;
            return true;
        }
    }
    struct topic_queue_mapping **more = realloc(all->items, (all->count + 1) * sizeof *more);
    if (more == NULL) {
        free(copy);
        return false;
    }
    all->items = more;
    more[all->count++] = copy;
    return true;
}
