/* The replicas of a broker with their roles and lag, and the state known to the controllers. */
#include "client/admin/broker.h"
#include "client/admin/controller.h"
#include "serve/console/api/api.h"

#include <errno.h>

struct shown_replica {
    const struct broker_addr *at;
    const char *address;
    int64_t end; /* end of the replica's log; -1: it does not answer */
    enum health health;
    struct err err;
};

static void ask_replica(struct api *a, struct shown_replica *r)
{
    struct kv_table state;
    r->address = arena_strz(&a->client->arena, r->at->addr);
    r->end = rmq_runtime_info(a->client, r->address, &state, &r->err) ? -1 : kv_table_i64(&state, "commitLogMaxOffset");
    r->health = r->end < 0 ? HEALTH_UNKNOWN : health_by_name(kv_table_get(&state, STR_LIT("health")));
}

/* Returns the controllers' present entry for this address, or NULL. */
static const struct rmq_copy *copy_at(const struct rmq_copies *known, struct str address)
{
    for (size_t i = 0; known && i < known->count; i++)
        if (str_eq(known->items[i].address, address) && !replica_is_replaced(known, &known->items[i]))
            return &known->items[i];
    return NULL;
}

/* Writes the replicas that only the controllers know, because they are down. */
static void write_missing(struct jw *w, const struct shown_replica *all, size_t n, const struct rmq_copies *known)
{
    for (size_t i = 0; known && i < known->count; i++) {
        const struct rmq_copy *copy = &known->items[i];
        size_t at = 0;
        while (at < n && !str_eq(all[at].at->addr, copy->address))
            at++;
        if (at < n)
            continue;
        jw_object(w, JW("id", copy->id), JW("address", copy->address), JW_BOOL("master", false),
                  JW_BOOL("inSync", copy->in_sync), JW("error", "it is down: no name server knows it"));
    }
}

static void write_replicas(struct api *a, const struct shown_replica *all, size_t n, const struct rmq_copies *known)
{
    struct jw *w = &a->out;
    jw_karray(w, "replicas");
    for (size_t i = 0; i < n; i++) {
        const struct rmq_copy *copy = copy_at(known, all[i].at->addr);
        jw_begin_object(w);
        jw_members(w, JW("id", all[i].at->id), JW("address", all[i].at->addr),
                   JW_BOOL("master", all[i].at->id == ROUTE_MASTER_ID));
        if (all[i].end < 0)
            jw_kstr(w, "error", api_error(a, &all[i].err));
        else
            jw_ki64(w, "end", all[i].end);
        if (all[i].end >= 0 && all[0].end >= 0 && all[0].at->id == ROUTE_MASTER_ID)
            jw_ki64(w, "behind", all[0].end > all[i].end ? all[0].end - all[i].end : 0);
        /* A broker whose disk hangs may not respond, but still sends heartbeats. */
        enum health health = all[i].health == HEALTH_UNKNOWN && copy ? copy->health : all[i].health;
        if (health != HEALTH_UNKNOWN)
            jw_kstr(w, "health", str_from(health_name(health)));
        if (copy)
            jw_kbool(w, "inSync", copy->in_sync);
        if (copy && !str_is_null(copy->slow))
            jw_kstr(w, "slow", copy->slow);
        jw_end_object(w);
    }
    write_missing(w, all, n, known);
    jw_end_array(w);
}

/* Writes all controllers and their leader. */
static void write_controllers(struct api *a, struct str list)
{
    struct jw *w = &a->out;
    struct str one;
    jw_karray(w, "controllers");
    while (str_item(&list, ';', &one)) {
        struct rmq_controllers c;
        struct err err;
        jw_begin_object(w);
        jw_kstr(w, "address", one);
        if (rmq_controllers(a->client, arena_strz(&a->client->arena, one), &c, &err))
            jw_kstr(w, "error", api_error(a, &err));
        else
            jw_kstr(w, "leader", c.leader_address);
        jw_end_object(w);
    }
    jw_end_array(w);
}

/* Returns the replicas from the first controller that knows the broker, or NULL. */
static const struct rmq_copies *ask_controllers(struct api *a, struct str list, struct str name)
{
    struct rmq_copies *known;
    struct str one;
    size_t n;
    while (str_item(&list, ';', &one))
        if (rmq_copies(a->client, arena_strz(&a->client->arena, one), &name, 1, &known, &n, IGNORED) == 0 && n)
            return known;
    return NULL;
}

int api_replicas(struct api *a)
{
    struct str name = api_needed(a, "name"), config, controllers = STR_NULL;
    struct cluster_info info;
    if (str_is_null(name) || rmq_cluster(a->client, &info, &a->err))
        return -1;
    const struct broker_data *b = cluster_info_broker(&info, name);
    if (b == NULL)
        return err_set(&a->err, ENOENT, "the name servers know no broker %.*s", STR_ARG(name));
    struct shown_replica *all = arena_calloc(&a->client->arena, (b->addr_count + 1) * sizeof *all);
    if (all == NULL)
        return err_set(&a->err, ENOMEM, "out of memory");
    for (size_t i = 0; i < b->addr_count; i++) {
        all[i].at = &b->addrs[i];
        ask_replica(a, &all[i]);
        if (str_is_null(controllers) && all[i].end >= 0 &&
            rmq_broker_config(a->client, all[i].address, &config, IGNORED) == 0)
            controllers = rmq_config_value(config, "controllerAddr");
    }
    rmq_probe(a->client, controllers);
    const struct rmq_copies *known = ask_controllers(a, controllers, name);
    jw_members(&a->out, JW("name", name), JW("cluster", b->cluster));
    write_replicas(a, all, b->addr_count, known);
    if (known)
        jw_members(&a->out, JW("masterEpoch", known->master_epoch), JW("inSyncEpoch", known->in_sync_epoch));
    write_controllers(a, controllers);
    return 0;
}
