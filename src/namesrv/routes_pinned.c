/* Keeps the pinned queues of ordered topics right when RocketMQ's tools change or delete a topic. */
#include "base/log.h"
#include "namesrv/routes_int.h"

bool routes_put_pinned_from_java(struct routes *r, struct arena *arena, struct str topic, struct str list,
                                 struct refusal *no)
{
    bool has_key_hash = false, has_moved = false;
    routes_look_begin(r);
    const struct route_topic *t = map_get(&r->topics, topic);
    for (uint32_t i = 0; t && i < t->queue_count; i++) {
        has_key_hash |= t->queues[i].has_key_hash;
        has_moved |= t->queues[i].has_moved;
    }
    routes_look_end(r);
    if (list.len == 0 || (!has_key_hash && !has_moved))
        return kv_config_put(r->kv, KV_NAMESPACE_ORDER, topic, list, no);
    const struct str old = kv_config_value(r->kv, arena, KV_NAMESPACE_ORDER, topic);
    const struct str kept = has_moved ? old : pinned_ordered(arena, list, old);
    if (!arena_ok(arena))
        return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the pinned queues");
    if (!str_eq(kept, list))
        LOG(LOG_WARN, "namesrv",
            "the pinned queues of topic %.*s are \"%.*s\", as %.*s would move its keys. If you want that, use crocket admin "
            "updateOrderConf",
            STR_ARG(topic), STR_ARG(kept), STR_ARG(list));
    return kv_config_put(r->kv, KV_NAMESPACE_ORDER, topic, kept, no);
}

/* Tools delete a topic at the masters of one cluster, and may not name it here. Any other broker still has the topic. */
static bool deletion_covers(struct routes *r, struct str pinned, struct str cluster)
{
    bool covers = true;
    routes_look_begin(r);
    for (struct str entry, name; covers && str_item(&pinned, ';', &entry) && str_split(&entry, ':', &name);) {
        const struct route_broker *b = map_get(&r->brokers, name);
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
