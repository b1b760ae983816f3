#include "admin/cluster/machines.h"

#include "admin/cluster/replica_group.h"
#include "base/need.h"
#include "client/admin/broker.h"
#include "client/admin/rolling.h"
#include "os/clock.h"
#include "os/thread.h"

#include <errno.h>
#include <stdio.h>

enum {
    ASK_MS = 3000,
    SETTLE_S = 30,
    CLIENTS_S = 35, /* RocketMQ's clients update their routes every 30 s */
    BACK_S = 600
};

int machines_begin(struct machines_restart *m, struct admin *a, struct err *err)
{
    m->a = a;
    m->clients_s = CLIENTS_S;
    m->back_s = BACK_S;
    return admin_i32(a, "wait", 0, 3600, &m->clients_s, err) || admin_i32(a, "timeout", 1, 86400, &m->back_s, err) ||
                   rmq_init_tool(&m->poll, a->client.namesrv, ASK_MS, err)
               ? -1
               : 0;
}

/* ---- waiting for a condition ---- */

struct wait {
    struct machines_restart *m;
    machines_fn *ready;
    struct str host;
};

static int is_ready(void *arg, struct err *err)
{
    const struct wait *w = arg;
    rmq_free(&w->m->poll);
    return rmq_init_tool(&w->m->poll, w->m->a->client.namesrv, ASK_MS, err) ? -1 : w->ready(w->m, w->host, err);
}

static void say(void *arg, const char *why)
{
    const struct wait *w = arg;
    output_progress(&w->m->a->out, "still waiting: %s", why);
}

int machines_wait(struct machines_restart *m, int64_t seconds, machines_fn *ready, struct str host, struct err *err)
{
    struct wait w = {m, ready, host};
    return rolling_wait(&(struct rolling){.arg = &w, .is_back = is_ready, .say = say}, seconds, err);
}

int machines_settle(struct machines_restart *m, machines_fn *ready, struct str host, struct err *err)
{
    return machines_wait(m, m->back_s < SETTLE_S ? m->back_s : SETTLE_S, ready, host, err);
}

/* ---- moving clients away ---- */

/* Later deliveries do not count: a consumer that ignores the new routes would keep the machine for ever. */
static int drain_sdks(struct machines_restart *m, struct str host, struct err *err)
{
    int rc = 0;
    for (size_t i = 0; i < m->group_count; i++) {
        struct replica_group g; /* name servers lack a former master for a moment */
        if (replica_group_find(&m->poll, m->groups[i], &g, err))
            return -1;
        for (size_t k = 0; k < g.set.count; k++) {
            struct str address = g.set.items[k].address;
            int64_t longest_ms = -1, known_for_ms = clock_mono_ms() - m->routes_known_ms;
            if (g.set.items[k].alive && str_eq(address_host(address), host) &&
                rmq_drain_sdks(&m->poll, need(arena_strz(&m->poll.arena, address)), &longest_ms, err))
                rc = -1;
            m->was_listed |= longest_ms >= 0;
            if (m->routes_known_ms && longest_ms > known_for_ms)
                rc = err_set(err, EAGAIN, "consumers still work on messages that %.*s has delivered", STR_ARG(address));
        }
    }
    return rc;
}

bool machines_await_clients(struct machines_restart *m, struct str host, bool has_moved_masters)
{
    struct err why;
    if (!has_moved_masters && str_eq(m->drained, host))
        return false;
    m->drained = host;
    m->was_listed = false;
    m->routes_known_ms = 0;
    if (machines_wait(m, ASK_MS / 1000, drain_sdks, host, &why))
        output_progress(&m->a->out, "%.*s: SDKs may stay there: %s", STR_ARG(host), why.text);
    if (!has_moved_masters && !m->was_listed)
        return false;
    output_progress(&m->a->out, "%.*s: %d masters moved away; waiting %d s until clients know the new routes",
                    STR_ARG(host), m->moved, m->clients_s);
    for (int64_t until_ms = clock_mono_ms() + m->clients_s * INT64_C(1000); clock_mono_ms() < until_ms;) {
        if (m->is_futile && m->is_futile(m, host))
            return false;
        thread_sleep_ms(1000);
    }
    m->routes_known_ms = clock_mono_ms();
    if (m->was_listed && m->clients_s && machines_wait(m, m->back_s, drain_sdks, host, &why))
        output_progress(&m->a->out, "%s. These may come twice; -t sets the time", why.text);
    return true;
}

/* ---- moving masters away ---- */

/* Returns whether only one replica of the group is running. The others may never return, for example if their machine
 * was removed from the cluster. */
static bool is_alone(const struct replica_group *g)
{
    size_t alive = 0;
    for (size_t i = 0; i < g->set.count; i++)
        alive += g->set.items[i].alive;
    return alive == 1;
}

static int move_masters(struct machines_restart *m, struct str host, struct err *err)
{
    if (m->are_well(m, host, err))
        return -1;
    for (size_t i = 0; i < m->group_count; i++) {
        struct replica_group g;
        if (replica_group_find(&m->poll, m->groups[i], &g, err))
            return -1;
        if (!str_eq(address_host(g.set.master_address), host) || (m->peers && is_alone(&g)))
            continue;
        const struct rmq_copy *next = replica_group_leave(&m->poll, &g, host, err);
        if (next == NULL)
            return -1;
        output_progress(&m->a->out, "%.*s: %.*s is master of %.*s now", STR_ARG(host), STR_ARG(next->address),
                        STR_ARG(g.name));
        m->moved++;
    }
    return 0;
}

/* Moves masters and clients away from a machine. Returns ROLLING_READY if it had none, otherwise ROLLING_AGAIN: another machine
 * may have failed while clients learned the new routes, so everything has to be checked again. */
static int leave(struct machines_restart *m, struct str host, struct err *err)
{
    m->moved = 0;
    if (machines_settle(m, move_masters, host, err))
        return -1;
    return machines_await_clients(m, host, m->moved > 0) ? ROLLING_AGAIN : ROLLING_READY;
}

int machines_free(struct machines_restart *m, struct str host, struct err *err)
{
    int next;
    while ((next = leave(m, host, err)) == ROLLING_AGAIN) {
    }
    return next;
}

/* ---- restarting the machines ---- */

static int may_stop(void *arg, struct err *err)
{
    struct machines_restart *m = arg;
    if (m->at == m->host_count)
        return ROLLING_END;
    int next = m->needs_it(m, m->hosts[m->at], err);
    m->at += next == ROLLING_AGAIN;
    return next == ROLLING_READY ? leave(m, m->hosts[m->at], err) : next;
}

int machines_run(struct machines_restart *m, const char *command, struct str machine, struct err *err)
{
    const char *host = need(arena_strz(&m->a->client.arena, machine));
    /* The host name comes from a name server and becomes part of a shell command, so allow only harmless characters. */
    if (host[strspn(host, "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-_:[]")])
        return err_set(err, EINVAL, "'%s' is not a host name", host);
    const struct rolling_word words[] = {{"{}", host}, {"{peers}", m->peers}};
    return rolling_run(command, words, m->peers ? 2 : 1, host, err);
}

static int restart(void *arg, struct err *err)
{
    struct machines_restart *m = arg;
    const char *command = args_get(&m->a->args, "restart"),
               *host = need(arena_strz(&m->a->client.arena, m->hosts[m->at]));
    output_progress(&m->a->out, "%s: %s%s%s", host,
                    command    ? "restarting"
                    : m->peers ? "restart its server now,"
                               : "restart its server now",
                    m->peers ? " with --peers " : "", m->peers ? m->peers : "");
    return command ? machines_run(m, command, m->hosts[m->at], err) : 0;
}

static int is_back(void *arg, struct err *err)
{
    struct machines_restart *m = arg;
    struct str host = m->hosts[m->at];
    if (is_ready(&(struct wait){m, m->is_back, host}, err))
        return -1;
    if (m->peers)
        output_progress(&m->a->out, "%.*s: restarted, everything is in sync", STR_ARG(host));
    else
        output_done(&m->a->out, need(arena_strz(&m->a->client.arena, host)), "%.*s: restarted, everything is in sync",
                    STR_ARG(host));
    fflush(stdout);
    m->at++;
    return 0;
}

int machines_restart(struct machines_restart *m, struct err *err)
{
    return rolling_change(&(struct rolling){m, may_stop, restart, is_back, NULL, m->back_s}, err);
}
