#include "client/members.h"

#include "client/client_int.h"

#include <stdlib.h>

int rmq_gone_brokers(struct rmq_client *c, const char *address, struct gone_brokers *out, struct err *err)
{
    const struct json *json = rmq_ask_json(c, address, REQUEST_BODY(REQ_GET_GONE_BROKERS, STR_NULL), err);
    if (json == NULL)
        return -1;
    return gone_brokers_read(&c->arena, json, out) ? 0 : rmq_unreadable(err, address, "list of brokers that are gone");
}

const char *rmq_presence_text(enum rmq_presence presence)
{
    static const char *const texts[] = {
        [RMQ_PRESENT] = "runs",         [RMQ_NO_MASTER] = "has no master",         [RMQ_DEAD] = "does not run",
        [RMQ_SHUT_DOWN] = "is stopped", [RMQ_EXPECTED] = "has not registered yet",
    };
    return texts[presence];
}

static struct rmq_member_group *find_group(const struct rmq_members *m, struct str name)
{
    for (size_t i = 0; i < m->count; i++)
        if (str_eq(m->groups[i].name, name))
            return &m->groups[i];
    return NULL;
}

const struct rmq_member_group *rmq_member_group(const struct rmq_members *m, struct str name)
{
    return find_group(m, name);
}

const struct rmq_member_group *rmq_member_group_at(const struct rmq_members *m, struct str address)
{
    for (size_t k = 0; k < m->count; k++)
        for (size_t i = 0; i < m->groups[k].replica_count; i++)
            if (str_eqz(address, m->groups[k].replicas[i].address))
                return &m->groups[k];
    return NULL;
}

static void update_presence(struct rmq_member_group *g, const struct rmq_member *added)
{
    if (added->presence == RMQ_PRESENT && added->id == ROUTE_MASTER_ID) {
        g->master = g->reader = added->address;
        g->presence = RMQ_PRESENT;
    } else if (added->presence == RMQ_PRESENT && g->reader == NULL) {
        g->reader = added->address;
        g->presence = RMQ_NO_MASTER;
    } else if (g->master == NULL && (g->away_ms == 0 || added->away_ms < g->away_ms)) {
        g->away_ms = added->away_ms;
        g->presence = g->reader ? RMQ_NO_MASTER : added->presence;
    }
}

static int add_replica(struct rmq_client *c, struct rmq_members *m, const struct gone_broker *b,
                       enum rmq_presence presence, struct err *err)
{
    struct rmq_member_group *g = find_group(m, b->broker_name);
    if (g == NULL) {
        g = &m->groups[m->count++];
        g->name = b->broker_name;
    }
    if (g->cluster.len == 0)
        g->cluster = b->cluster;
    for (size_t i = 0; i < g->replica_count; i++)
        if (str_eqz(b->addr, g->replicas[i].address) || str_eq(b->addr, b->broker_name))
            return 0;
    const struct rmq_member added = {arena_strz(&c->arena, b->addr), b->id, presence, b->for_ms};
    g->replicas = rmq_grow(c, g->replicas, g->replica_count, 1, sizeof added, err);
    if (g->replicas == NULL || added.address == NULL)
        return rmq_no_memory(err);
    g->replicas[g->replica_count++] = added;
    update_presence(g, &added);
    return 0;
}

static int add_running(struct rmq_client *c, struct rmq_members *m, const struct cluster_info *info, struct err *err)
{
    for (size_t i = 0; i < info->broker_count; i++)
        for (size_t k = 0; k < info->brokers[i].addr_count; k++) {
            const struct broker_data *b = &info->brokers[i];
            const struct gone_broker row = {b->broker_name, b->addrs[k].addr, b->addrs[k].id, .cluster = b->cluster};
            if (add_replica(c, m, &row, RMQ_PRESENT, err))
                return -1;
        }
    return 0;
}

static int add_away(struct rmq_client *c, struct rmq_members *m, const struct gone_brokers *gone, struct err *err)
{
    const struct {
        const struct gone_broker *items;
        size_t count;
        enum rmq_presence presence;
    } lists[] = {
        {gone->items, gone->count, RMQ_DEAD},
        {gone->restarting, gone->restarting_count, RMQ_SHUT_DOWN},
        {gone->stopped, gone->stopped_count, RMQ_SHUT_DOWN},
        {gone->expected, gone->expected_count, RMQ_EXPECTED},
        /* A replica that has returned between the two requests is in no other list. */
        {gone->running, gone->running_count, RMQ_EXPECTED},
    };
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++)
        for (size_t k = 0; k < lists[i].count; k++)
            if (add_replica(c, m, &lists[i].items[k], lists[i].presence, err))
                return -1;
    return 0;
}

static void keep_cluster(struct rmq_members *m, const struct cluster_info *info, struct str cluster)
{
    size_t kept = 0;
    for (const struct rmq_member_group *g = m->groups; g < m->groups + m->count; g++)
        if (g->cluster.len == 0 || str_eq(g->cluster, cluster) || cluster_info_has(info, cluster, g->name))
            m->groups[kept++] = *g;
    m->count = kept;
}

int rmq_members(struct rmq_client *c, const char *cluster, struct rmq_members *out, struct err *err)
{
    struct cluster_info info;
    struct gone_brokers gone = {0};
    if (rmq_cluster(c, &info, err) || (rmq_gone_brokers(c, NULL, &gone, err) && rmq_is_unanswered(err)))
        return -1;
    size_t most = info.broker_count + gone.count + gone.restarting_count + gone.stopped_count + gone.expected_count +
                  gone.running_count;
    *out = (struct rmq_members){arena_calloc(&c->arena, (most + 1) * sizeof *out->groups), 0, gone.has_stopped};
    if (out->groups == NULL)
        return rmq_no_memory(err);
    if (add_running(c, out, &info, err) || add_away(c, out, &gone, err))
        return -1;
    if (cluster)
        keep_cluster(out, &info, str_from(cluster));
    qsort(out->groups, out->count, sizeof *out->groups, str_order);
    return 0;
}

int rmq_check_none_dead(struct rmq_client *c, struct err *err)
{
    struct rmq_members m;
    if (rmq_members(c, NULL, &m, err))
        return rmq_is_unanswered(err) ? -1 : 0;
    for (const struct rmq_member_group *g = m.groups; g < m.groups + m.count; g++)
        for (size_t i = 0; g->reader == NULL && i < g->replica_count; i++)
            if (g->replicas[i].presence == RMQ_DEAD)
                return err_set(
                    err, ECONNREFUSED,
                    "broker %.*s at %s does not run, so its messages cannot be counted; \"crocket doctor\" says what to do",
                    STR_ARG(g->name), g->replicas[i].address);
    return 0;
}

bool rmq_may_have_topic(const struct rmq_member_group *g, const struct topic_route *route)
{
    for (size_t i = 0; i < route->broker_count; i++)
        if (str_eq(route->brokers[i].cluster, g->cluster))
            return true;
    return g->cluster.len == 0 || route->broker_count == 0;
}
