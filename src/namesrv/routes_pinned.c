/* Stores the pinned lists of ordered topics, and keeps them right when RocketMQ's tools change or delete a topic. */
#include "base/log.h"
#include "namesrv/routes_int.h"

/* mqadmin updateTopic lists all brokers of the cluster, in the order of a hash table. */
static struct pinned_event event_of_java(struct routes *r, struct str topic, struct str old, struct str list)
{
    bool has_key_hash = false, has_moved = false;
    routes_look_begin(r);
    const struct route_topic *t = map_get(&r->topics, topic);
    for (uint32_t i = 0; t && i < t->queue_count; i++) {
        has_key_hash |= t->queues[i].has_key_hash;
        has_moved |= t->queues[i].has_moved;
    }
    routes_look_end(r);
    if (has_moved)
        return (struct pinned_event){PINNED_SET, .list = old};
    return (struct pinned_event){has_key_hash ? PINNED_UPDATE : PINNED_SET, .list = list};
}

static bool put(struct routes *r, struct arena *arena, struct str topic, struct str list, struct refusal *no)
{
    /* A restore after the next deletion must not find the list of an earlier topic. */
    const struct str deleted = STR_LIT(DELETED_ORDER_NAMESPACE);
    return kv_config_put(r->kv, KV_NAMESPACE_ORDER, topic, list, no) &&
           (kv_config_value(r->kv, arena, deleted, topic).len == 0 || kv_config_delete(r->kv, deleted, topic, no));
}

static bool store(struct routes *r, struct arena *arena, struct str topic, struct str list, struct refusal *no)
{
    return str_is_null(list) ? kv_config_delete(r->kv, KV_NAMESPACE_ORDER, topic, no) : put(r, arena, topic, list, no);
}

/* RocketMQ's tools do not warn when keys move, so the log does. */
static bool pin_from_java(struct routes *r, struct arena *arena, struct str topic, struct str list, struct refusal *no)
{
    const struct str old = kv_config_value(r->kv, arena, KV_NAMESPACE_ORDER, topic);
    const struct pinned_event event = list.len ? event_of_java(r, topic, old, list) : (struct pinned_event){PINNED_SET};
    const struct pinned_change change = pinned_apply(arena, old, &event);
    if (str_is_null(change.list))
        return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the pinned queues");
    if (list.len && !str_eq(change.list, list))
        LOG(LOG_WARN, "namesrv",
            "the pinned queues of topic %.*s are \"%.*s\", as %.*s would move its keys. If you want that, use crocket admin "
            "updateOrderConf",
            STR_ARG(topic), STR_ARG(change.list), STR_ARG(list));
    if (change.moves_keys)
        LOG(LOG_WARN, "namesrv", PINNED_MOVES_KEYS, STR_ARG(topic), STR_ARG(old), STR_ARG(change.list));
    if (list.len && change.list.len == 0) /* a topic that has moved stays without a list */
        return true;
    return store(r, arena, topic, list.len ? change.list : list, no);
}

bool routes_pin(struct routes *r, struct arena *arena, struct str topic, struct str list, bool is_from_java,
                struct refusal *no)
{
    return is_from_java ? pin_from_java(r, arena, topic, list, no) : store(r, arena, topic, list, no);
}

/* Tools delete a topic at the masters of one cluster, and may not name it here. Any other broker still has the topic. */
static bool deletion_covers(struct routes *r, struct str pinned, struct str cluster)
{
    bool covers = true;
    routes_look_begin(r);
    for (struct pinned_entry e; covers && pinned_next(&pinned, &e);) {
        const struct route_broker *b = map_get(&r->brokers, e.broker);
        covers = b && route_broker_addr(b, ROUTE_MASTER_ID).len &&
                 (cluster.len ? str_eqz(cluster, b->cluster) : r->clusters.count <= 1);
    }
    routes_look_end(r);
    return covers;
}

void routes_unpin_deleted(struct routes *r, struct str topic, struct str cluster)
{
    struct arena arena = {0};
    struct refusal no;
    const struct str pinned = kv_config_value(r->kv, &arena, KV_NAMESPACE_ORDER, topic);
    /* The order of its brokers cannot be derived. A tool may remove the list also where this does not. */
    if (pinned.len && !kv_config_put(r->kv, STR_LIT(DELETED_ORDER_NAMESPACE), topic, pinned, &no))
        LOG(LOG_WARN, "namesrv", "the deleted topic %.*s keeps its pinned queues: %s", STR_ARG(topic), no.text);
    else if (pinned.len &&
             deletion_covers(r, pinned, cluster)) { /* or the next topic of this name would look ordered */
        bool is_saved = kv_config_delete(r->kv, KV_NAMESPACE_ORDER, topic, &no);
        LOG(is_saved ? LOG_INFO : LOG_WARN, "namesrv", "%s the pinned queues %.*s of the deleted topic %.*s",
            is_saved ? "removed" : "may keep", STR_ARG(pinned), STR_ARG(topic));
    }
    arena_free(&arena);
}
