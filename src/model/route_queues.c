/*
 * Lists the queues of a topic in the order of Java's clients. All clients that choose a queue by a hash have to agree
 * on it: queues are sorted by the names of the brokers, or as the topic's order configuration lists them. A static
 * topic has one order for all brokers.
 */
#include "model/pinned_list.h"
#include "model/route.h"
#include "model/topic_config.h"

#include "base/javahash.h"
#include <errno.h>
#include <stdlib.h>

enum { QUEUES_MAX = 1 << 20 /* most queues of a topic on all brokers; a route with more is not valid */ };

struct route_queue_list {
    struct route_queue *items;
    size_t count;
    bool without_address; /* queues of brokers that are not available are listed, too */
};

static struct str address_of(const struct topic_route *r, struct str broker_name, int32_t perm)
{
    const struct broker_data *b = broker_data_find(r->brokers, r->broker_count, broker_name);
    if (b == NULL)
        return STR_NULL;
    return perm == TOPIC_PERM_READ ? broker_data_select(b) : broker_data_master(b);
}

/* ---- queues of a static topic: messages are accepted where a queue has its last segment ---- */

static bool is_open(const struct topic_route *r, struct str broker_name, int32_t id, int32_t *global_id)
{
    for (size_t i = 0; i < r->mapping_count; i++) {
        const struct topic_queue_mapping *m = &r->mappings[i];
        for (size_t k = 0; str_eq(m->bname, broker_name) && k < m->current_id_count; k++)
            if (m->current_ids[k].physical_id == id) {
                *global_id = m->current_ids[k].global_id;
                return true;
            }
    }
    return false;
}

/* ---- queues of all other topics ---- */

static int32_t queues_of(const struct queue_data *q, int32_t perm)
{
    int32_t n = perm == TOPIC_PERM_READ ? q->read_queue_nums : q->write_queue_nums;
    return q->perm & perm && n > 0 ? n : 0;
}

static void add_broker(struct route_queue_list *l, const struct topic_route *r, const struct queue_data *q,
                       int32_t perm)
{
    struct str address = address_of(r, q->broker_name, perm);
    for (int32_t id = 0; (l->without_address || !str_is_null(address)) && id < queues_of(q, perm); id++) {
        int32_t order = id;
        if (perm == TOPIC_PERM_READ || r->mapping_count == 0 || is_open(r, q->broker_name, id, &order))
            l->items[l->count++] = (struct route_queue){q->broker_name, address, id, order};
    }
}

/* Adds the queues of the topic's order configuration, also those whose master is not available: a hash must select the
 * same queue then. */
static void add_configured(struct route_queue_list *l, const struct topic_route *r)
{
    struct str rest = r->order_topic_conf;
    for (struct pinned_entry e; pinned_next(&rest, &e);)
        for (int32_t id = 0; id < e.queues; id++)
            l->items[l->count++] = (struct route_queue){e.broker, address_of(r, e.broker, TOPIC_PERM_WRITE), id, id};
}

static int64_t count_queues(const struct topic_route *r, int32_t perm, bool configured)
{
    struct str rest = r->order_topic_conf;
    int64_t all = 0;
    for (struct pinned_entry e; configured && pinned_next(&rest, &e);)
        all += e.queues;
    for (size_t i = 0; !configured && i < r->queue_count; i++)
        all += queues_of(&r->queues[i], perm);
    return all;
}

static int by_broker(const void *x, const void *y)
{
    const struct route_queue *a = x, *b = y;
    int order = str_cmp(a->broker_name, b->broker_name);
    return order ? order : (a->id > b->id) - (a->id < b->id);
}

static int by_global_id(const void *x, const void *y)
{
    const struct route_queue *a = x, *b = y;
    return (a->order > b->order) - (a->order < b->order);
}

static int list_queues(struct arena *arena, const struct topic_route *r, int32_t perm, bool without_address,
                       struct route_queue **out, size_t *count, struct err *err)
{
    bool writes = perm == TOPIC_PERM_WRITE, configured = writes && !str_blank(r->order_topic_conf);
    int64_t all = count_queues(r, perm, configured);
    if (all > QUEUES_MAX)
        return err_set(err, EPROTO, "the route has more than %d queues", QUEUES_MAX);
    struct route_queue_list l = {.items = arena_alloc(arena, ((size_t)all + 1) * sizeof *l.items),
                                 .without_address = without_address};
    if (l.items == NULL)
        return err_set(err, ENOMEM, "out of memory for a route");
    if (configured)
        add_configured(&l, r);
    for (size_t i = 0; !configured && i < r->queue_count; i++)
        add_broker(&l, r, &r->queues[i], perm);
    if (l.count && !configured)
        qsort(l.items, l.count, sizeof *l.items, writes && r->mapping_count ? by_global_id : by_broker);
    *out = l.items;
    *count = l.count;
    return 0;
}

int topic_route_queues(struct arena *arena, const struct topic_route *r, int32_t perm, struct route_queue **out,
                       size_t *count, struct err *err)
{
    return list_queues(arena, r, perm, false, out, count, err);
}

int topic_route_key_queues(struct arena *arena, const struct topic_route *r, struct route_queue **out, size_t *count,
                           struct err *err)
{
    return list_queues(arena, r, TOPIC_PERM_WRITE, true, out, count, err);
}

bool route_lite_queue(struct queue_data *brokers, size_t count, struct str lite_topic, struct str *broker_name,
                      int32_t *queue_id)
{
    int64_t all = 0;
    for (size_t i = 0; i < count; i++)
        all += queues_of(&brokers[i], TOPIC_PERM_WRITE);
    if (all <= 0 || all > QUEUES_MAX)
        return false;
    qsort(brokers, count, sizeof *brokers, str_order);
    *queue_id = java_consistent_hash(java_hash(lite_topic), (int32_t)all);
    for (; *queue_id >= queues_of(brokers, TOPIC_PERM_WRITE); brokers++)
        *queue_id -= queues_of(brokers, TOPIC_PERM_WRITE);
    *broker_name = brokers->broker_name;
    return true;
}

int32_t route_key_queue(struct str key, int32_t count)
{
    return route_hash_queue(java_hash(key), count);
}

int32_t route_hash_queue(int32_t key_hash, int32_t count)
{
    int32_t at = key_hash % count;
    return at < 0 ? -at : at;
}
