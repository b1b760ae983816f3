#include "cli/server/conf/server_conf_int.h"

#include "broker/access/open.h"
#include "message/delay_level.h"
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
    return c->roles & SERVER_BROKER ? check_broker(c, err) : 0;
}
