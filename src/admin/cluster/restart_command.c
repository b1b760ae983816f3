/*
 * rollingRestart: restarts the machines of a cluster one after the other, without failed sends.
 *
 * First check that all servers can start again (restart_checks.c). For each machine: check that every broker group is in sync, move the machine's masters to other machines, wait until
 * clients know the new routes and SDKs have finished its messages, restart the server, and wait until it is in sync and
 * listed by all name servers. At the end the masters move back.
 *
 * If the cluster is unhealthy, for example while controllers elect a leader, the command waits some seconds and then
 * stops with the reason. The operator gives a shell command for the restart, or restarts each server by hand when asked
 * to.
 */
#include "admin/cluster/machines.h"
#include "admin/cluster/replica_group.h"
#include "admin/preview/dry_run.h"
#include "base/need.h"
#include "client/admin/broker.h"
#include "client/admin/rolling.h"

#include <errno.h>

static const struct arg_option options[] = {
    {"c", "clusterName", "CLUSTER", false, "the machines of this cluster (default: of all)"},
    {"b", "brokerName", "NAME", false, "only the machines of this replica group"},
    {"r", "restart", "COMMAND", false,
     "shell command that restarts a machine's server, {} is the machine: 'ssh {} sudo systemctl restart crocket' (default: "
     "ask you to do it, and wait)"},
    {NULL, "check", "COMMAND", false,
     "shell command that has to succeed for all machines before the first one stops, {} is the machine; it replaces the "
     "checks of older servers for openTo and certificates"},
    {"w", "wait", "SECONDS", false, "seconds for clients to update their routes before a machine stops (default 35)"},
    {"t", "timeout", "SECONDS", false,
     "seconds for SDKs to finish a machine's messages, and for it to be back and in sync (default 600)"},
};

struct restart_broker {
    const char *address;
    struct str host;
    int64_t started;
};

struct restart {
    struct machines_restart m;
    struct restart_broker *brokers; /* all brokers of the selected machines; those of a machine restart together */
    size_t count;
};

/* ---- selecting the machines ---- */

/* Returns whether -c CLUSTER and -b NAME select the broker group. */
static bool is_selected(struct admin *a, const struct broker_data *b)
{
    struct str cluster = admin_text(a, "clusterName"), name = admin_text(a, "brokerName");
    return (str_is_null(cluster) || str_eq(b->cluster, cluster)) && (str_is_null(name) || str_eq(b->broker_name, name));
}

static int find_machines(struct restart *r, struct err *err)
{
    struct machines_restart *m = &r->m;
    struct arena *arena = &m->a->client.arena;
    struct cluster_info info;
    if (rmq_cluster(&m->a->client, &info, err))
        return -1;
    size_t all = cluster_info_count(&info) + 1;
    struct str *hosts = need(arena_calloc(arena, all * sizeof *hosts));
    m->hosts = hosts;
    m->groups = need(arena_calloc(arena, all * sizeof *m->groups));
    r->brokers = need(arena_calloc(arena, all * sizeof *r->brokers));
    for (size_t i = 0; i < info.broker_count; i++)
        for (size_t k = 0; is_selected(m->a, &info.brokers[i]) && k < info.brokers[i].addr_count; k++)
            if (!str_among(hosts, m->host_count, address_host(info.brokers[i].addrs[k].addr)))
                hosts[m->host_count++] = address_host(info.brokers[i].addrs[k].addr);
    for (size_t i = 0; i < info.broker_count; i++) {
        size_t before = r->count;
        for (size_t k = 0; k < info.brokers[i].addr_count; k++) {
            struct str address = info.brokers[i].addrs[k].addr;
            if (str_among(hosts, m->host_count, address_host(address)))
                r->brokers[r->count++] =
                    (struct restart_broker){need(arena_strz(arena, address)), address_host(address), 0};
        }
        if (r->count > before)
            m->groups[m->group_count++] = info.brokers[i].broker_name;
    }
    return m->host_count ? 0 : err_set(err, ENOENT, "the name servers know no such broker");
}

/* ---- checks before a restart ---- */

/* Checks that all controllers answer. If one is down, the restart of another could cost the majority. */
static int check_controllers(struct rmq_client *c, const struct replica_group *g, struct err *err)
{
    struct str rest = g->controllers, one;
    struct rmq_controllers all;
    struct err why;
    rmq_probe(c, rest);
    while (str_item(&rest, ';', &one)) {
        const char *address = arena_strz(&c->arena, one);
        if (rmq_controllers(c, address, &all, &why))
            return err_set(err, why.code, "a controller is missing: %s", why.text);
        if (str_blank(all.leader_address))
            return err_set(err, EAGAIN, "controller %s knows no leader", address);
    }
    return 0;
}

static int check_group(struct rmq_client *c, struct str name, struct replica_group *g, struct err *err)
{
    if (replica_group_find(c, name, g, err) || check_controllers(c, g, err) || replica_group_check(g, STR_NULL, err))
        return -1;
    return g->set.count > 1 ? 0
                            : err_set(err, ENODATA,
                                      "%.*s has only one broker: no other could accept its messages during the restart",
                                      STR_ARG(name));
}

static int are_well(struct machines_restart *m, struct str host, struct err *err)
{
    struct replica_group g = {0};
    for (size_t i = 0; i < m->group_count; i++)
        if (check_group(&m->poll, m->groups[i], &g, err))
            return -1;
    return namesrvs_know_all(&m->poll, g.namesrvs, LIST_ENTRY(m, struct restart, m)->count, err);
}

/* ---- restarting a machine ---- */

/* Returns the start time of the broker; 0 with err if it does not answer. */
static int64_t started(struct rmq_client *c, const char *address, struct err *err)
{
    struct kv_table info;
    int64_t ms = 0;
    if (rmq_runtime_info(c, address, &info, err) == 0)
        str_to_i64(kv_table_get(&info, STR_LIT("bootTimestamp")), &ms);
    return ms;
}

static int look_before(struct machines_restart *m, struct str host, struct err *err)
{
    struct restart *r = LIST_ENTRY(m, struct restart, m);
    for (size_t i = 0; i < r->count; i++)
        if (str_eq(r->brokers[i].host, host) &&
            (r->brokers[i].started = started(&m->poll, r->brokers[i].address, err)) == 0)
            return -1;
    return ROLLING_READY;
}

static int is_back(struct machines_restart *m, struct str host, struct err *err)
{
    const struct restart *r = LIST_ENTRY(m, struct restart, m);
    for (size_t i = 0; i < r->count; i++) {
        int64_t now = str_eq(r->brokers[i].host, host) ? started(&m->poll, r->brokers[i].address, err) : -1;
        if (now == 0)
            return -1;
        if (now == r->brokers[i].started)
            return err_set(err, EAGAIN, "%s has not been restarted", r->brokers[i].address);
    }
    return are_well(m, host, err);
}

/* ---- the command rollingRestart ---- */

/* Makes the broker with the best election priority the master of each group again. */
static int move_home(struct machines_restart *m, struct str host, struct err *err)
{
    struct rmq_client *c = &m->poll;
    for (size_t i = 0; i < m->group_count; i++) {
        struct replica_group g;
        if (check_group(c, m->groups[i], &g, err))
            return -1;
        const struct rmq_copy *first = replica_group_best(c, &g, STR_NULL);
        if (first == NULL || first->id == g.set.master_id)
            continue;
        if (replica_group_switch(c, &g, first->id, err))
            return -1;
        output_progress(&m->a->out, "%.*s is master of %.*s again", STR_ARG(first->address), STR_ARG(g.name));
    }
    return 0;
}

static int check_starts(struct restart *r, struct err *err)
{
    struct buf brokers = {0};
    for (size_t i = 0; i < r->count; i++)
        buf_printf(&brokers, "%s;", r->brokers[i].address);
    int rc = restart_checks(&r->m, need_text(&brokers), err);
    buf_free(&brokers);
    return rc;
}

static int rolling_restart(struct admin *a, struct err *err)
{
    struct restart r = {.m = {.are_well = are_well, .needs_it = look_before, .is_back = is_back}};
    struct machines_restart *m = &r.m;
    int rc =
        machines_begin(m, a, err) || find_machines(&r, err) || machines_settle(m, are_well, STR_NULL, err) ? -1 : 0;
    rc = rc ? rc : check_starts(&r, err);
    if (rc == 0 && machines_restart(m, err)) {
        struct err why = *err;
        rc = err_set(err, why.code, "stopped after %zu of %zu machines: %s", m->at, m->host_count, why.text);
    }
    rc = rc ? rc : machines_settle(m, move_home, STR_NULL, err);
    rmq_free(&m->poll);
    return rc;
}

/* ---- --dry-run: lists the machines in order, and the masters during each restart ---- */

struct restart_group {
    struct replica_group set;
    struct str master; /* the group's master before the next restart in the list */
};

static int preview_one(struct held *h, struct str host, struct restart_group *groups, size_t count, struct err *err)
{
    h->address = arena_strz(&h->client->arena, host);
    struct change *c = change_add(h, "restart", "machine", STR_LIT(""));
    for (size_t i = 0; i < count; i++) {
        struct restart_group *g = &groups[i];
        if (!str_eq(address_host(g->master), host))
            continue;
        const struct rmq_copy *next = replica_group_best(h->client, &g->set, host);
        if (next == NULL)
            return err_set(err, ENOENT, "all brokers of %.*s that are in sync are on %.*s", STR_ARG(g->set.name),
                           STR_ARG(host));
        const char *name = arena_printf(&h->client->arena, "master of %.*s", STR_ARG(g->set.name));
        change_field(h, c, str_from(name ? name : ""), g->master, next->address);
        g->master = next->address;
    }
    return 0;
}

int restart_preview(struct admin *a, struct dry_run *d, struct err *err)
{
    struct held h = {.d = d, .client = &a->client};
    struct restart r = {.m = {.a = a}};
    const struct machines_restart *m = &r.m;
    if (find_machines(&r, err))
        return -1;
    struct restart_group *groups = need(arena_calloc(&a->client.arena, m->group_count * sizeof *groups));
    for (size_t i = 0; i < m->group_count; i++) {
        if (replica_group_find(&a->client, m->groups[i], &groups[i].set, err))
            return -1;
        groups[i].master = groups[i].set.set.master_address;
    }
    d->held = true;
    for (size_t i = 0; i < m->host_count; i++)
        if (preview_one(&h, m->hosts[i], groups, m->group_count, err))
            return -1;
    return 0;
}

static const struct admin_command commands[] = {
    {"rollingRestart", "restart the machines of a cluster one after the other, without failed sends", OPTIONS(options),
     rolling_restart},
};

const struct admin_table admin_restart_command = ADMIN_TABLE(commands);
