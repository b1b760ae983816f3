/* Checks the ports that the server cannot start without, before it creates its data directory. All that are in use are
 * reported at once, so that a second server on a machine does not take one attempt for each. */
#include "cli/server/server_run_int.h"

#include "client/admin/namesrv.h"
#include "net/conn.h"

#include <errno.h>
#include <stdio.h>

enum { ASK_MS = 500, PORTS_MAX = 8 };

struct needed_port {
    int32_t port;
    const char *option; /* option that sets the port; NULL: none */
};

static size_t list_needed(const struct server_conf *c, struct needed_port out[PORTS_MAX])
{
    /* Brokers of --peers have ports of their own, and open their stores while other machines still start. */
    bool broker = (c->roles & SERVER_BROKER) && c->machines.count == 0;
    size_t n = 0;
    if (c->roles & SERVER_NAMESRV)
        out[n++] = (struct needed_port){c->namesrv.listenPort, "--namesrv-port"};
    if (broker && c->broker.listenPort > 0) {
        out[n++] = (struct needed_port){c->broker.listenPort - 2, "--broker-port"};
        out[n++] = (struct needed_port){c->broker.listenPort, "--broker-port"};
    }
    if ((broker && c->grpc_port_set) || (c->roles & SERVER_PROXY))
        out[n++] = (struct needed_port){c->broker.grpcServerPort, "--grpc-port"};
    if (c->roles & (SERVER_BROKER | SERVER_PROXY))
        out[n++] = (struct needed_port){c->broker.httpPort, "--http-port"};
    if (c->roles == SERVER_CONTAINER)
        out[n++] = (struct needed_port){c->broker.listenPort, NULL};
    if (c->console_port_set)
        out[n++] = (struct needed_port){c->console_port, "--console-port"};
    return n;
}

/* Returns whether a name server of Crocket listens on the port. Java's does not know the request. */
static bool is_crocket(const struct server_conf *c, int32_t port)
{
    struct rmq_client client;
    struct gone_brokers gone;
    char address[300];
    snprintf(address, sizeof address, "%s:%d", server_own_host(c), port);
    if (rmq_init(&client, address, ASK_MS, IGNORED))
        return false;
    bool answers = rmq_gone_brokers(&client, address, &gone, IGNORED) == 0;
    rmq_free(&client);
    return answers;
}

int taken_ports_check(const struct server_conf *c, struct err *err)
{
    struct needed_port needed[PORTS_MAX], taken[PORTS_MAX];
    size_t n = list_needed(c, needed), count = 0;
    char list[128] = "";
    for (size_t i = 0; i < n; i++) {
        struct err why = {0};
        if (needed[i].port > 0 && net_try_port(str_from(c->listen), (uint16_t)needed[i].port, &why) &&
            why.code == EADDRINUSE)
            taken[count++] = needed[i];
    }
    if (count == 0)
        return 0;
    for (size_t i = 0, at = 0; i < count; i++)
        at += (size_t)snprintf(list + at, sizeof list - at, "%s%d",
                               i == 0          ? ""
                               : i + 1 < count ? ", "
                                               : " and ",
                               taken[i].port);
    bool crocket =
        (c->roles & SERVER_NAMESRV) && taken[0].port == c->namesrv.listenPort && is_crocket(c, taken[0].port);
    const char *subject = count == 1 ? "port" : "ports", *verb = count == 1 ? "is" : "are";
    if (crocket)
        return err_set(err, EADDRINUSE,
                       "%s %s %s in use on %s: Crocket already runs there. To start another server beside it, add "
                       "--port-offset 100 --data DIR",
                       subject, list, verb, c->listen);
    if (c->roles == SERVER_CONTAINER)
        return err_set(err, EADDRINUSE,
                       "port %s is in use on %s: stop the program that has it, or set another listenPort", list,
                       c->listen);
    return err_set(err, EADDRINUSE,
                   "%s %s %s in use on %s by another program: stop it, or set %s%s--port-offset 100, which moves all "
                   "ports",
                   subject, list, verb, c->listen, count == 1 ? taken[0].option : "", count == 1 ? ", or " : "");
}
