/* Finds the brokers that a command has to change, and applies the change to each of them. */
#include "admin/admin_int.h"
#include "admin/print/safe_text.h"
#include "base/need.h"
#include "client/failover.h"
#include <errno.h>
#include <stdio.h>

enum { TIMEOUT_MS = 10000, LEARN_MS = 300 };

static void print_failover(struct str group, const char *master)
{
    if (master)
        fprintf(stderr, "%.*s has its master at %s now\n", STR_ARG(group), master);
    else
        fprintf(stderr, "%.*s has no master: waiting up to %d s for one\n", STR_ARG(group), RMQ_FAILOVER_MS / 1000);
}

/* A command for one broker needs no name server, but only those know its internal address. */
static void learn_internal_address(const struct admin *a)
{
    const char *broker = args_get(&a->args, "brokerAddr");
    struct cluster_info info;
    struct rmq_client brief;
    if (broker == NULL || strchr(broker, ':') == NULL || strncmp(broker, "127.", strlen("127.")) == 0 ||
        rmq_init(&brief, args_get(&a->args, "namesrvAddr"), LEARN_MS, IGNORED))
        return;
    (void)rmq_cluster(&brief, &info, IGNORED);
    rmq_free(&brief);
}

void admin_warn(const char *text)
{
    safe_print(stderr, "crocket: warning: %s\n", text);
}

int admin_init_client(const struct admin *a, struct rmq_client *c, struct err *err)
{
    learn_internal_address(a);
    if (rmq_init_tool(c, args_get(&a->args, "namesrvAddr"), TIMEOUT_MS, err))
        return -1;
    c->warn = admin_warn;
    c->change = a->client.change; /* a second client works for the same change */
    if (!admin_follows_masters(a->command) || rmq_await_failovers(c, print_failover, err) == 0)
        return 0;
    rmq_free(c);
    return -1;
}

static const char *cluster_of(struct admin *a)
{
    const char *cluster = admin_option(a, "clusterName");
    return cluster ? cluster : admin_option(a, "cluster");
}

int admin_brokers(struct admin *a, bool or_all, struct rmq_brokers *out, struct err *err)
{
    const char *broker = admin_option(a, "brokerAddr"), *cluster = cluster_of(a);
    if (broker == NULL && cluster == NULL && !or_all)
        return err_set(err, ARGS_WRONG, "%s needs -b ADDR or -c CLUSTER", a->command->name);
    if (broker == NULL)
        return rmq_masters(&a->client, cluster, out, err);
    if (strchr(broker, ':') == NULL) /* the user may have given a broker name, as for other commands */
        return err_set(err, ARGS_WRONG,
                       "-b needs the address of a broker, host:port, not \"%s\"; \"clusterList\" lists the addresses",
                       broker);
    out->items = need(arena_calloc(&a->client.arena, sizeof *out->items));
    out->items[0].address = broker;
    out->count = 1;
    return 0;
}

/* ---- applying a change to brokers ---- */

int admin_change_each(struct admin *a, const struct rmq_brokers *brokers, admin_change_fn *change, void *arg,
                      struct err *err)
{
    struct rmq_tally t = {0};
    for (size_t i = 0; i < brokers->count; i++)
        rmq_tally(&a->client, &t, &brokers->items[i], change(a, &brokers->items[i], arg, &t.why));
    return rmq_tally_end(&t, err);
}

int admin_change(struct admin *a, struct err *err)
{
    struct rmq_brokers brokers;
    return admin_brokers(a, false, &brokers, err) ? -1 : admin_change_each(a, &brokers, a->command->change, NULL, err);
}
