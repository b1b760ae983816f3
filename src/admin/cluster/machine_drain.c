/*
 * switchMaster -m: moves all masters away from a machine that is about to stop, as in a hook of Kubernetes. Unlike
 * rollingRestart it cannot prevent the stop, so it also does what it can in a cluster that is not healthy.
 */
#include "admin/cluster/machines.h"
#include "admin/cluster/replica_group.h"

#include "base/need.h"
#include "client/admin/broker.h"
#include "os/thread.h"

#include <errno.h>

enum {
    TOGETHER_MS = 2000,  /* the hooks of pods that are deleted together start about so far apart */
    STOPPING_MS = 30000, /* a machine that was drained earlier may not stop after all */
};

struct machine_drain {
    struct machines_restart m;
    struct cluster_info cluster; /* as it was at the start */
    bool all_stop;
};

/* A pod knows only the first part of its name, and its IPv6 address without brackets. */
static bool is_on(struct str address, struct str machine)
{
    struct str host = address_host(address), rest = host, first;
    if (host.len > 2 && host.ptr[0] == '[' && str_eq(str_make(host.ptr + 1, host.len - 2), machine))
        return true;
    return str_eq(host, machine) || (str_split(&rest, '.', &first) && str_eq(first, machine));
}

/* Finds the machine's replica groups. *host: its name as the brokers register it. */
static int find_groups(struct machine_drain *d, struct str machine, struct str *host, struct err *err)
{
    struct machines_restart *m = &d->m;
    if (rmq_cluster(&m->a->client, &d->cluster, err))
        return -1;
    const struct cluster_info info = d->cluster;
    m->groups = arena_calloc(&m->a->client.arena, (info.broker_count + 1) * sizeof *m->groups);
    if (m->groups == NULL)
        return err_set(err, ENOMEM, "out of memory");
    for (const struct broker_data *b = info.brokers; b < info.brokers + info.broker_count; b++)
        for (size_t k = 0; k < b->addr_count; k++) {
            struct str its = address_host(b->addrs[k].addr);
            if (!is_on(b->addrs[k].addr, machine))
                continue;
            if (m->group_count && !str_eq(its, *host))
                return err_set(err, EINVAL, "%.*s may be %.*s or %.*s: give the whole name", STR_ARG(machine),
                               STR_ARG(*host), STR_ARG(its));
            *host = its;
            if (!str_among(m->groups, m->group_count, b->broker_name))
                m->groups[m->group_count++] = b->broker_name;
        }
    return m->group_count ? 0 : err_set(err, ENOENT, "the name servers know no broker on %.*s", STR_ARG(machine));
}

/* ---- machines that stop together ---- */

/* Shows the hooks of the others that this machine stops. */
static void announce(struct machine_drain *d, struct str host)
{
    struct rmq_client *c = &d->m.poll;
    for (const struct broker_data *b = d->cluster.brokers; b < d->cluster.brokers + d->cluster.broker_count; b++)
        for (size_t k = 0; k < b->addr_count; k++)
            if (str_eq(address_host(b->addrs[k].addr), host))
                (void)rmq_drain_sdks(c, need(arena_strz(&c->arena, b->addrs[k].addr)), &(int64_t){0}, IGNORED);
    thread_sleep_ms(TOGETHER_MS);
}

static bool is_stopping(struct rmq_client *c, struct str broker)
{
    struct err err;
    int64_t ms;
    if (replica_drained_ms(c, broker, &ms, &err))
        return rmq_failure_of(&err) == RMQ_NOT_SENT;
    return ms >= 0 && ms < STOPPING_MS;
}

static bool others_stop(struct machine_drain *d, struct str host)
{
    size_t stopping = 0;
    for (size_t i = 0; i < d->m.group_count; i++) {
        const struct broker_data *b = cluster_info_broker(&d->cluster, d->m.groups[i]);
        for (size_t k = 0; k < b->addr_count; k++) {
            if (str_eq(address_host(b->addrs[k].addr), host))
                continue;
            if (!is_stopping(&d->m.poll, b->addrs[k].addr))
                return false;
            stopping++;
        }
    }
    return stopping > 0;
}

static bool all_stop(struct machines_restart *m, struct str host)
{
    struct machine_drain *d = LIST_ENTRY(m, struct machine_drain, m);
    d->all_stop = d->all_stop || (m->clients_s > 0 && others_stop(d, host));
    return d->all_stop;
}

/* ---- moving the masters ---- */

static int others_are_well(struct machines_restart *m, struct str host, struct err *err)
{
    struct replica_group g;
    if (all_stop(m, host))
        return 0;
    for (size_t i = 0; i < m->group_count; i++)
        if (replica_group_find(&m->poll, m->groups[i], &g, err) || replica_group_check(&g, host, err))
            return -1;
    return 0;
}

static int move_master(struct machines_restart *m, struct str group, struct str host, struct err *err)
{
    struct replica_group g;
    if (replica_group_find(&m->a->client, group, &g, err))
        return -1;
    if (g.set.master_id < 0 || !str_eq(address_host(g.set.master_address), host))
        return 0;
    const struct rmq_copy *next = replica_group_leave(&m->a->client, &g, host, err);
    if (next == NULL)
        return -1;
    output_progress(&m->a->out, "%.*s is master of %.*s now", STR_ARG(next->address), STR_ARG(group));
    m->moved++;
    return 0;
}

static int move_masters(struct machines_restart *m, struct str host, struct err *err)
{
    struct err why;
    int rc = 0;
    for (size_t i = 0; i < m->group_count; i++)
        if (move_master(m, m->groups[i], host, rc ? &why : err))
            rc = -1;
    return rc;
}

/* The controllers may move a master back while clients learn the routes, so the masters are checked again after that. */
static int drain(struct machine_drain *d, struct str host, struct err *err)
{
    struct machines_restart *m = &d->m;
    struct err why;
    int rc = 0;
    if (m->clients_s > 0 && !args_has(&m->a->args, "dry-run"))
        announce(d, host);
    if (machines_settle(m, others_are_well, host, &why))
        output_progress(&m->a->out, "going on, although %s", why.text);
    while (rc == 0 && !d->all_stop) {
        int before = m->moved;
        rc = move_masters(m, host, err);
        if (args_has(&m->a->args, "dry-run") || !machines_await_clients(m, host, m->moved > before))
            break;
    }
    output_i64(&m->a->out, "masters moved:", "moved", m->moved);
    if (d->all_stop)
        return err_set(
            err, EAGAIN,
            "all other machines are being drained or have stopped, so none can take over from %.*s; if one is to stay, repeat this in %d s",
            STR_ARG(host), STOPPING_MS / 1000);
    return rc;
}

int machine_drain(struct admin *a, struct err *err)
{
    struct machine_drain d = {.m.is_futile = all_stop};
    struct str host = STR_NULL;
    int rc = machines_begin(&d.m, a, err) || find_groups(&d, admin_text(a, "machine"), &host, err)
                 ? -1
                 : drain(&d, host, err);
    rmq_free(&d.m.poll);
    return rc;
}
