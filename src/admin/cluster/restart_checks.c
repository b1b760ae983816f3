/*
 * What rollingRestart checks before it stops the first server. It cannot know whether the operator's command installs a
 * release, so no broker may be older than the previous release, and a cluster with servers that know no openTo must be ready
 * for this one.
 *
 * Such a server shows its users and its certificate, but not the file, options and variables of its next start. Only a command
 * on its machine can see those, so the verdict of --check replaces what the servers show.
 */
#include "admin/cluster/machines.h"
#include "base/need.h"
#include "client/admin/broker.h"
#include "client/admin/exposure.h"
#include "client/admin/look.h"
#include "client/admin/namesrv.h"
#include "client/admin/versions.h"
#include "client/route.h"

#include <errno.h>

enum { ANSWER_MS = 10000 };

struct restart_checks {
    struct machines_restart *m;
    struct looks brokers, namesrvs, controllers;
    size_t stops;
};

/* ---- asking all servers ---- */

static void ask_broker(struct look *l)
{
    if (rmq_runtime_info(&l->client, l->address, &l->state, IGNORED))
        l->state = (struct kv_table){0};
    if (rmq_broker_config(&l->client, l->address, &l->config, &l->err) == 0)
        l->err.code = 0;
}

static void ask_namesrv(struct look *l)
{
    if (rmq_namesrv_config(&l->client, l->address, &l->config, &l->err) == 0)
        l->err.code = 0;
}

static void ask_controller(struct look *l)
{
    if (rmq_controller_config(&l->client, l->address, &l->config, &l->err) == 0)
        l->err.code = 0;
}

static void add_new(struct looks *all, struct str addresses)
{
    for (struct str one; str_item(&addresses, ';', &one);) {
        size_t i = 0;
        while (i < all->count && !str_eqz(one, all->items[i].address))
            i++;
        if (i == all->count)
            need(looks_add(all, one));
    }
}

static void ask(struct restart_checks *k, struct looks *all, void (*fn)(struct look *l))
{
    looks_begin(all, &k->m->a->client, fn, ANSWER_MS);
    looks_end(all);
}

static void ask_all(struct restart_checks *k, struct str brokers)
{
    add_new(&k->brokers, brokers);
    ask(k, &k->brokers, ask_broker);
    for (const struct look *b = k->brokers.items; b < k->brokers.items + k->brokers.count; b++) {
        add_new(&k->namesrvs, rmq_config_value(b->config, "namesrvAddr"));
        add_new(&k->controllers, rmq_config_value(b->config, "controllerAddr"));
    }
    ask(k, &k->namesrvs, ask_namesrv);
    ask(k, &k->controllers, ask_controller);
}

static bool has_older(const struct looks *all)
{
    for (size_t i = 0; i < all->count; i++)
        if (exposure_predates_open_to(all->items[i].config))
            return true;
    return false;
}

/* ---- what the servers show ---- */

static int check_releases(const struct restart_checks *k, struct err *err)
{
    for (const struct look *b = k->brokers.items; b < k->brokers.items + k->brokers.count; b++) {
        const struct str release = rmq_too_old_release(&b->state);
        if (release.len)
            return err_set(
                err, ENOTSUP,
                "no server was stopped, because the broker %s runs Crocket %.*s, and this release can share a cluster only with " OLDEST_PEER_RELEASE
                " or later. Upgrade one release at a time, with the rollingRestart of each: crocket help upgrades",
                b->address, STR_ARG(release));
    }
    return 0;
}

static struct str host_of(const struct look *l)
{
    return address_host(str_from(l->address));
}

/* Returns a broker in the process of this name server or controller; NULL if it runs on its own. --peers shows by the keys
 * that it protects. */
static const struct look *broker_beside(const struct restart_checks *k, const struct look *l)
{
    const struct str kept = rmq_config_value(l->config, "configBlackList");
    if (!str_has_item(kept, ';', STR_LIT("listenPort")) && !str_has_item(kept, ';', STR_LIT("controllerDLegerSelfId")))
        return NULL;
    for (const struct look *b = k->brokers.items; b < k->brokers.items + k->brokers.count; b++) {
        const struct str listens = rmq_config_value(b->config, "bindAddress");
        if (str_eq(host_of(b), host_of(l)) || str_eq(listens, host_of(l)))
            return b;
    }
    return NULL;
}

static void stop(struct restart_checks *k, const char *role, const struct look *l, const char *why)
{
    output_progress(&k->m->a->out, "STOPS  %s %s: %s", role, l->address, why);
    k->stops++;
}

static void check_certificate(struct restart_checks *k, const char *role, const struct look *l, struct str host)
{
    struct err why;
    if (exposure_check_certificate(l->address, host, &why) == 0)
        return;
    const char *remedy = why.code == EKEYREJECTED ? ". " EXPOSURE_NAME_REMEDY : "";
    stop(k, role, l, need(arena_printf(&k->m->a->client.arena, "%s%s", why.text, remedy)));
}

/* The brokers of a machine share their settings, so the first one stands for all. */
static bool is_like_earlier(const struct restart_checks *k, const struct look *l)
{
    for (const struct look *b = k->brokers.items; b < l; b++)
        if (str_eq(host_of(b), host_of(l)) && exposure_predates_open_to(b->config) &&
            exposure_of(b->config) == EXPOSURE_NOT_CHOSEN)
            return true;
    return false;
}

static void check_broker(struct restart_checks *k, const struct look *l)
{
    const struct str second = rmq_config_value(l->config, "brokerIP2");
    if (l->err.code) {
        stop(k, "broker", l, l->err.text);
        return;
    }
    if (exposure_predates_open_to(l->config) && exposure_of(l->config) == EXPOSURE_NOT_CHOSEN && !is_like_earlier(k, l))
        stop(k, "broker", l, "it has no users, so this release starts there only with openTo");
    check_certificate(k, "broker", l, host_of(l));
    if (!str_eq(second, host_of(l)))
        check_certificate(k, "broker", l, second);
}

static void check_other(struct restart_checks *k, const char *role, const struct look *l)
{
    const struct look *broker = broker_beside(k, l);
    if (l->err.code) {
        stop(k, role, l, l->err.text);
        return;
    }
    check_certificate(k, role, l, host_of(l));
    if (!exposure_predates_open_to(l->config))
        return;
    if (broker == NULL && exposure_of(l->config) == EXPOSURE_NOT_CHOSEN)
        stop(k, role, l,
             "it does not show whether it has users; without them this release starts there only with openTo");
    else if (broker && exposure_of(broker->config) == EXPOSURE_LOGIN &&
             !str_eqz(rmq_config_value(broker->config, "authenticationEnabled"), "true"))
        stop(k, role, l, "aclEnable protects only its brokers, so this release starts there only with openTo");
}

static int check_shown(struct restart_checks *k, struct err *err)
{
    for (size_t i = 0; i < k->brokers.count; i++)
        check_broker(k, &k->brokers.items[i]);
    for (size_t i = 0; i < k->namesrvs.count; i++)
        check_other(k, "name server", &k->namesrvs.items[i]);
    for (size_t i = 0; i < k->controllers.count; i++)
        check_other(k, "controller", &k->controllers.items[i]);
    if (k->stops == 0)
        return 0;
    return err_set(
        err, ENOTSUP,
        "no server was stopped, because an upgrade would fail. A server without users needs a line such as "
        "openTo=10.0.0.0/8 in its file. The older release does not show that line, so then add --check with a "
        "command that looks for it: crocket help upgrades. If this restart is no upgrade, add --check true");
}

/* ---- the operator's command ---- */

static void add_hosts_of_older(const struct restart_checks *k, const struct looks *all, struct str *hosts, size_t *n)
{
    for (const struct look *l = all->items; l < all->items + all->count; l++)
        if (exposure_predates_open_to(l->config) && broker_beside(k, l) == NULL && !str_among(hosts, *n, host_of(l)))
            hosts[(*n)++] = host_of(l);
}

/* Runs it for all machines, also after a failure, so that the operator learns of all at once. */
static int run_check(struct restart_checks *k, const char *command, struct err *err)
{
    struct machines_restart *m = k->m;
    struct arena *arena = &m->a->client.arena;
    struct str *hosts =
        need(arena_calloc(arena, (m->host_count + k->namesrvs.count + k->controllers.count) * sizeof *hosts));
    size_t n = m->host_count;
    struct err why;
    memcpy(hosts, m->hosts, n * sizeof *hosts);
    add_hosts_of_older(k, &k->namesrvs, hosts, &n);
    add_hosts_of_older(k, &k->controllers, hosts, &n);
    for (size_t i = 0; i < n; i++) {
        output_progress(&m->a->out, "%.*s: checking", STR_ARG(hosts[i]));
        if (machines_run(m, command, hosts[i], &why)) {
            output_progress(&m->a->out, "STOPS  %s", why.text);
            k->stops++;
        }
    }
    return k->stops ? err_set(err, ECHILD, "no server was stopped, because --check has failed for %zu of %zu machines",
                              k->stops, n)
                    : 0;
}

int restart_checks(struct machines_restart *m, struct str brokers, struct err *err)
{
    struct restart_checks k = {.m = m};
    const char *command = args_get(&m->a->args, "check");
    int rc = 0;
    if (command && str_blank(str_from(command)))
        return err_set(err, ARGS_WRONG, "--check is empty; give a shell command");
    ask_all(&k, brokers);
    if (check_releases(&k, err))
        rc = -1;
    else if (command)
        rc = run_check(&k, command, err);
    else if (has_older(&k.brokers) || has_older(&k.namesrvs) || has_older(&k.controllers))
        rc = check_shown(&k, err);
    looks_free(&k.brokers);
    looks_free(&k.namesrvs);
    looks_free(&k.controllers);
    return rc;
}
