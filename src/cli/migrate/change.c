/*
 * Replaces the servers of a cluster one after the other, in the order of fleet.h. For each server:
 *   1. Check that all servers are running and in sync.
 *   2. If it is a master, move producers away (producers.c), or let the controllers make another broker the master.
 *   3. Run the command that replaces the server, and wait until it is back and in sync. A master becomes writable when
 *      it registers.
 * After an error, producers may use a master that is still running.
 */
#include "cli/migrate/migrate.h"

#include "admin/cluster/replica_group.h"
#include "base/need.h"
#include "client/admin/rolling.h"
#include "os/clock.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

struct server_change {
    const struct change_conf *conf;
    struct fleet *fleet; /* state of the cluster when fleet_look last read it */
    char left[256];      /* broker group whose master producers avoid; "": none */
    char left_address[256];
    /* The server that is being replaced: its state before, and the times of the replacement. */
    char name[256], address[256];
    bool is_namesrv, is_master;
    int64_t log_end, begun_ms, ran_ms;
};

static int look_again(struct server_change *c, struct err *err)
{
    fleet_free(c->fleet);
    return fleet_look(c->fleet, c->conf->aim, err);
}

/* ---- preparing the replacement of a server ---- */

/* Makes another broker of the group the master, so that the server is a slave when it is replaced. */
static int switch_master(struct server_change *c, const struct fleet_server *s, struct err *err)
{
    struct rmq_client *client = c->conf->aim->client;
    struct replica_group g;
    if (replica_group_find(client, s->look->name, &g, err))
        return -1;
    const struct rmq_copy *next = replica_group_leave(client, &g, g.set.master_address, err);
    if (next == NULL)
        return -1;
    return output_progress(c->conf->out, "%.*s: %.*s is master now", STR_ARG(g.name), STR_ARG(next->address));
}

/* Returns whether producers already avoid the master. They do so until it is replaced, or until it registers a change
 * and the name servers make it writable again. */
static bool have_left(const struct server_change *c, const struct look *master)
{
    return str_eqz(master->name, c->left) && !producers_use(c->conf->aim->client, master);
}

static int leave(struct server_change *c, const struct look *master, struct err *err)
{
    output_progress(c->conf->out, "%.*s: waiting %lld s until producers use the other masters", STR_ARG(master->name),
                    (long long)c->conf->clients_s);
    if (producers_leave(c->conf->aim->client, master, c->conf->clients_s, err))
        return -1;
    snprintf(c->left, sizeof c->left, "%.*s", STR_ARG(master->name));
    snprintf(c->left_address, sizeof c->left_address, "%s", master->address);
    return 0;
}

static int may_stop(void *arg, struct err *err)
{
    struct server_change *c = arg;
    const struct fleet *f = c->fleet;
    const struct fleet_server *s = fleet_next(f);
    if (s == NULL)
        return ROLLING_END;
    if (fleet_is_whole(f, c->conf->servers, err) || fleet_in_sync(f, err))
        return -1;
    if (fleet_can_switch(f, s))
        return switch_master(c, s, err) || look_again(c, err) ? -1 : ROLLING_AGAIN;
    if (fleet_loses_users(f, s))
        return err_set(
            err, ENOTSUP,
            "%s needs a copy of its users before it starts: replace it by hand, as this command says without "
            "--change. Then continue with --change",
            server_text(s, c->name));
    const struct look *master = fleet_needs(f, s) && fleet_has_others(f, s) ? fleet_master(f, s->look->name) : NULL;
    if (master && !have_left(c, master))
        return leave(c, master, err) || look_again(c, err) ? -1 : ROLLING_AGAIN;
    return ROLLING_READY;
}

/* ---- replacing a server ---- */

int change_run(const char *command, const struct fleet_server *s, bool back, struct err *err)
{
    const char *colon = strrchr(s->look->address, ':');
    char *host = need(str_dupz(address_host(str_from(s->look->address))));
    char *data = need(str_dupz(rmq_config_value(s->look->config, "storePathRootDir")));
    setenv("SERVER", s->is_namesrv ? "namesrv" : "broker", 1);
    setenv("HOST", host, 1);
    setenv("PORT", colon ? colon + 1 : "", 1);
    setenv("TO", back ? "java" : "crocket", 1);
    setenv("DATA", data, 1);
    free(data);
    free(host);
    return rolling_run(command, NULL, 0, s->look->address, err);
}

static int run_command(void *arg, struct err *err)
{
    struct server_change *c = arg;
    const struct fleet_server *s = fleet_next(c->fleet);
    server_text(s, c->name);
    snprintf(c->address, sizeof c->address, "%s", s->look->address);
    c->is_namesrv = s->is_namesrv;
    c->is_master = s->is_master;
    c->log_end = log_end(s->look);
    c->begun_ms = clock_mono_ms();
    int rc = change_run(c->conf->command, s, c->conf->aim->back, err);
    c->ran_ms = clock_mono_ms();
    return rc;
}

/* Fails if a replaced master has fewer messages than before. It then probably has the wrong directory, and new messages
 * would be lost when it is restarted with the right one. */
static int check_log(const struct server_change *c, const struct fleet_server *s, struct err *err)
{
    if (!c->is_master || s->elected || log_end(s->look) >= c->log_end)
        return 0;
    return err_set(err, ENODATA,
                   "%s has fewer messages than before. Is %.*s the directory that it had? If not, stop it at once, and "
                   "start it with the right one",
                   c->address, STR_ARG(rmq_config_value(s->look->config, "storePathRootDir")));
}

static int is_back(void *arg, struct err *err)
{
    struct server_change *c = arg;
    if (producers_interrupted(err))
        return -1;
    if (!server_answers(c->address, c->is_namesrv))
        return err_set(err, ECONNREFUSED, "%s does not answer", c->name);
    if (look_again(c, err))
        return -1;
    const struct fleet_server *s = fleet_find(c->fleet, c->address);
    if (s && !s->changed)
        return err_set(err, EAGAIN, "%s still runs what it ran before", c->address);
    if ((s && check_log(c, s, err)) || fleet_is_whole(c->fleet, c->conf->servers, err) || fleet_in_sync(c->fleet, err))
        return -1;
    output_progress(c->conf->out, "%s: replaced in %.1f s, in sync after %.1f s", c->name,
                    (double)(c->ran_ms - c->begun_ms) / 1000, (double)(clock_mono_ms() - c->begun_ms) / 1000);
    if (c->is_master)
        c->left[0] = '\0';
    return 0;
}

int change_all(const struct change_conf *conf, struct fleet *f, struct err *err)
{
    struct server_change c = {.conf = conf, .fleet = f};
    int rc = rolling_change(&(struct rolling){&c, may_stop, run_command, is_back, NULL, conf->back_s}, err);
    if (rc && c.left[0] && err->code != ENODATA && server_answers(c.left_address, false) &&
        producers_return(conf->aim->client, str_from(c.left), IGNORED) == 0)
        output_progress(conf->out, "%s: producers may use it again", c.left);
    return rc;
}
