#include "cli/server/conf/server_conf_int.h"

#include "broker/access/open.h"
#include "cli/server/conf/cluster.h"
#include "controller/peers.h"
#include "message/delay_level.h"
#include "net/tls/names.h"
#include "net/trusted.h"
#include "serve/console/console.h"
#include "serve/remoting/registration/registration.h"

static int check_addresses(const char *key, const char *list, struct err *err)
{
    struct trusted addresses;
    int rc = trusted_read(&addresses, key, list, err);
    trusted_free(&addresses);
    return rc;
}

static int check_broker(const struct server_conf *c, struct err *err)
{
    const struct broker_conf *b = &c->broker;
    struct delay_levels levels;
    bool replicated = c->store.brokerRole == ROLE_SLAVE || b->enableControllerMode || c->machines.count;
    return broker_check_access(b, replicated, c->file, err) ||
                   delay_levels_parse(&levels, str_from(c->store.messageDelayLevel), err) ||
                   registration_check(str_from(b->namesrvAddr), err)
               ? -1
               : 0;
}

/* Checks the certificate for one of the server's addresses, host:port. */
static int check_name(const struct server_conf *c, struct str address, const char *source, struct err *err)
{
    struct str host;
    int32_t port;
    return net_address_split(address, &host, &port) ? tls_check_own_name(&c->tls, host, source, err) : 0;
}

/* Returns whether this is how other machines name the name server of this process. */
static bool is_own_namesrv(const struct server_conf *c, struct str address)
{
    struct net_address a;
    return net_address_parse(&a, address, &(struct err){0}) == 0 && net_address_port(&a) == c->namesrv.listenPort &&
           !net_address_is_loopback(&a) && trusted_has(&(struct trusted){0}, &a);
}

/* Checks that the certificate names the hosts under which the server is reached, as far as its own settings tell them. */
static int check_certificate(const struct server_conf *c, struct err *err)
{
    const struct broker_conf *b = &c->broker;
    struct controller_peers peers;
    if (!c->tls.enable || !tls_verifies_servers(&c->tls))
        return 0;
    if (c->machines.count &&
        tls_check_own_name(&c->tls, str_from(c->machines.list[c->machines.self].host), "--peers", err))
        return -1;
    /* A file may be checked without the options of its service, and then this address is only a default. */
    bool is_local = !c->listen_set && strcmp(b->brokerIP1, "127.0.0.1") == 0;
    bool is_broker = (c->roles & SERVER_BROKER) && !is_local;
    bool advertises = is_broker || ((c->roles & SERVER_PROXY) && server_conf_was_set(c, "brokerIP1"));
    if (advertises && tls_check_own_name(&c->tls, str_from(b->brokerIP1), "the advertised address, brokerIP1", err))
        return -1;
    bool may_be_master = is_broker && (c->store.brokerRole != ROLE_SLAVE || b->enableControllerMode);
    if (may_be_master && c->tls.replication && tls_check_own_name(&c->tls, str_from(b->brokerIP2), "brokerIP2", err))
        return -1;
    if ((c->roles & SERVER_CONTROLLER) && peers_read(&peers, &c->controller, &(struct err){0}) == 0 &&
        peers.count > 1 && check_name(c, str_from(peers.list[peers.self].address), "controllerDLegerPeers", err))
        return -1;
    for (struct str rest = str_from(b->namesrvAddr), one; (c->roles & SERVER_NAMESRV) && str_item(&rest, ';', &one);)
        if (is_own_namesrv(c, one) && check_name(c, one, "namesrvAddr", err))
            return -1;
    return 0;
}

int full_check(const struct server_conf *c, struct err *err)
{
    bool serves_sdks = c->roles & (SERVER_BROKER | SERVER_PROXY);
    if (serves_sdks && check_addresses("proxyProtocolAddresses", c->broker.proxyProtocolAddresses, err))
        return -1;
    if ((c->roles & SERVER_NAMESRV) && check_addresses("trustedAddresses", c->namesrv.trustedAddresses, err))
        return -1;
    if (check_addresses("legacyServers", c->broker.legacyServers, err))
        return -1;
    bool has_users = c->broker.authenticationEnabled || c->broker.aclEnable;
    if (c->console_secret_file && c->console_port >= 0 && !has_users &&
        console_check_secret_file(c->console_secret_file, err))
        return -1;
    if (check_certificate(c, err) || (c->peers && cluster_check_changes(c, err)))
        return -1;
    return c->roles & SERVER_BROKER ? check_broker(c, err) : 0;
}
