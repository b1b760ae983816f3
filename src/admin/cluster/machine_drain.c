/*
 * switchMaster -m: moves all masters away from a machine that is about to stop, as in a hook of Kubernetes. Unlike
 * rollingRestart it cannot prevent the stop, so it also does what it can in a cluster that is not healthy.
 */
#include "admin/cluster/machines.h"
#include "admin/cluster/replica_group.h"

#include <errno.h>

/* A pod knows only the first part of its name. */
static bool is_on(struct str address, struct str machine)
{
    struct str host = address_host(address), rest = host, first;
    return str_eq(host, machine) || (str_split(&rest, '.', &first) && str_eq(first, machine));
}

/* Finds the machine's replica groups. *host: its name as the brokers register it. */
static int find_groups(struct machines_restart *m, struct str machine, struct str *host, struct err *err)
{
    struct cluster_info info;
    if (rmq_cluster(&m->a->client, &info, err))
        return -1;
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

static int others_are_well(struct machines_restart *m, struct str host, struct err *err)
{
    struct replica_group g;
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
static int drain(struct machines_restart *m, struct str host, struct err *err)
{
    struct err why;
    int rc = 0;
    if (machines_settle(m, others_are_well, host, &why))
        output_progress(&m->a->out, "going on, although %s", why.text);
    while (rc == 0) {
        int before = m->moved;
        rc = move_masters(m, host, err);
        if (args_has(&m->a->args, "dry-run") || !machines_await_clients(m, host, m->moved > before))
            break;
    }
    output_i64(&m->a->out, "masters moved:", "moved", m->moved);
    return rc;
}

int machine_drain(struct admin *a, struct err *err)
{
    struct machines_restart m = {0};
    struct str host = STR_NULL;
    int rc =
        machines_begin(&m, a, err) || find_groups(&m, admin_text(a, "machine"), &host, err) ? -1 : drain(&m, host, err);
    rmq_free(&m.poll);
    return rc;
}
