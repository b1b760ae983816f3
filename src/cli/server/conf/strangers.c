#include "cli/server/conf/strangers.h"

#include "broker/metrics/metrics.h"
#include "net/open_to.h"
#include "net/trusted.h"

#include <errno.h>
#include <stdio.h>

bool strangers_cannot_reach(const char *host)
{
    return strncmp(host, "127.", 4) == 0 || strcmp(host, "::1") == 0 || strcmp(host, "[::1]") == 0 ||
           strcmp(host, "localhost") == 0;
}

bool strangers_must_log_in(const struct server_conf *c)
{
    /* Only a broker reads the accounts of aclEnable. A name server beside it would let anybody register a broker. */
    return c->broker.authenticationEnabled || (c->broker.aclEnable && c->roles == SERVER_BROKER);
}

static bool has_open_to(const struct server_conf *c)
{
    return !str_blank(str_from(c->broker.openTo));
}

static bool is_open_to_any(const struct server_conf *c)
{
    return str_ieq(str_trim(str_from(c->broker.openTo)), STR_LIT("any"));
}

/* ---- peers ---- */

static void add_host(struct buf *hosts, struct str address)
{
    struct str host;
    int32_t port;
    if (net_address_split(address, &host, &port) &&
        trusted_is_entry(host)) /* the role that uses a wrong one reports it */
        buf_printf(hosts, "%.*s,", STR_ARG(host));
}

static void add_servers_of_broker(struct buf *hosts, const struct broker_conf *b)
{
    for (struct str rest = str_from(b->namesrvAddr), one; str_item(&rest, ';', &one);)
        add_host(hosts, one);
    for (struct str rest = str_from(b->controllerAddr), one; str_item(&rest, ';', &one);)
        add_host(hosts, one);
}

/* Adds the hosts of all servers that the configuration names, each with a comma. */
static void add_peers(struct buf *hosts, const struct server_conf *c)
{
    add_servers_of_broker(hosts, &c->broker);
    if (!(c->roles & SERVER_CONTROLLER))
        return;
    /* A member is written as ID-HOST:PORT. */
    for (struct str rest = str_from(c->controller.controllerDLegerPeers), one, id; str_item(&rest, ';', &one);)
        if (str_split(&one, '-', &id))
            add_host(hosts, one);
}

static bool names_other_machine(struct server_conf *c)
{
    struct buf hosts = {0};
    char text[256];
    bool found = !str_blank(str_from(c->broker.brokerIP1)) && !strangers_cannot_reach(c->broker.brokerIP1);
    add_peers(&hosts, c);
    c->no_memory |= !buf_ok(&hosts);
    for (struct str rest = buf_str(&hosts), one; !found && str_item(&rest, ',', &one);) {
        snprintf(text, sizeof text, "%.*s", STR_ARG(one));
        found = !strangers_cannot_reach(text);
    }
    buf_free(&hosts);
    return found;
}

const char *strangers_listen_host(struct server_conf *c)
{
    bool has_any_users = c->broker.authenticationEnabled || c->broker.aclEnable;
    return has_any_users || has_open_to(c) || names_other_machine(c) ? "0.0.0.0" : "127.0.0.1";
}

/* ---- the check at the start ---- */

/* Returns a host of this server that other machines can reach; NULL: none. */
static const char *reachable_host(const struct server_conf *c)
{
    const char *metrics = c->broker.metricsPromExporterHost;
    if (!strangers_cannot_reach(c->listen))
        return c->listen;
    if (c->broker.metricsExporterType == METRICS_PROM && !str_blank(str_from(metrics)) &&
        !strangers_cannot_reach(metrics))
        return metrics;
    return NULL;
}

int strangers_check_list(const char *list, struct err *err)
{
    if (str_ieq(str_trim(str_from(list)), STR_LIT("any")))
        return 0;
    for (struct str rest = str_from(list), one; str_item(&rest, ',', &one);) {
        if (str_ieq(one, STR_LIT("any")))
            return err_set(err, EINVAL, "openTo=%s: write either any alone, or only addresses", list);
        if (!trusted_is_entry(one))
            return err_set(err, EINVAL,
                           "openTo: '%.*s' is not an address, a range like 10.0.0.0/8, a host name or any; separate "
                           "several by commas",
                           STR_ARG(one));
    }
    return 0;
}

int strangers_check(const struct server_conf *c, struct err *err)
{
    const char *host = reachable_host(c);
    if (has_open_to(c))
        return strangers_check_list(c->broker.openTo, err);
    if (host == NULL || strangers_must_log_in(c))
        return 0;
    return err_set(
        err, EINVAL,
        "this server would listen on %s without users%s, so anybody who reaches it could read and delete "
        "messages. Choose who may connect:\n"
        "  addresses  openTo=10.0.0.0/8 in the configuration file, --open-to or CROCKET_OPEN_TO (any: everybody)\n"
        "  or users   CROCKET_ADMIN=NAME:SECRET, or authenticationEnabled=true (crocket help access)",
        host, c->broker.aclEnable ? " (aclEnable protects only a broker)" : "");
}

/* ---- a running server ---- */

static int allow_hosts(struct buf *hosts, struct err *err)
{
    const char *list = server_conf_ended(hosts);
    int rc = list ? open_to_add("the server's peers", list, err)
                  : err_set(err, ENOMEM, "out of memory for the server's peers");
    buf_free(hosts);
    return rc;
}

int strangers_allow_for_broker(const struct broker_conf *b, struct err *err)
{
    struct buf hosts = {0};
    bool has_legacy_servers = !str_ieq(str_trim(str_from(b->legacyServers)), STR_LIT("none"));
    if (open_to_add("trustedAddresses", b->trustedAddresses, err) ||
        open_to_add("metricsAllowedAddresses", b->metricsAllowedAddresses, err) ||
        (has_legacy_servers && open_to_add("legacyServers", b->legacyServers, err)))
        return -1;
    add_servers_of_broker(&hosts, b);
    return allow_hosts(&hosts, err);
}

static bool serves_everybody(const struct server_conf *c)
{
    return has_open_to(c) ? is_open_to_any(c) : strangers_must_log_in(c);
}

int strangers_keep_out(const struct server_conf *c, struct err *err)
{
    struct buf hosts = {0};
    if (serves_everybody(c))
        return 0;
    open_to_limit();
    /* --peers and --join have added their machines to trustedAddresses. */
    if (open_to_add("openTo", c->broker.openTo, err) || strangers_allow_for_broker(&c->broker, err) ||
        open_to_add("trustedAddresses", c->namesrv.trustedAddresses, err) ||
        open_to_add("trustedAddresses", c->controller.trustedAddresses, err))
        return -1;
    add_peers(&hosts, c);
    return allow_hosts(&hosts, err);
}

void strangers_describe(const struct server_conf *c, struct buf *out)
{
    const char *login = strangers_must_log_in(c) ? "with a login" : "without a login";
    if (reachable_host(c) == NULL)
        buf_printf(out, "this machine only");
    else if (serves_everybody(c))
        buf_printf(out, "every address, %s", login);
    else
        buf_printf(out, "this machine, its peers and %s, %s", c->broker.openTo, login);
}
