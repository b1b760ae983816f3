#include "client/admin/exposure.h"

#include "client/admin/broker.h"
#include "net/stream.h"
#include "net/tls/names.h"
#include "os/clock.h"

#include <errno.h>
#include <stdio.h>

enum { HANDSHAKE_MS = 20000 }; /* the first one of a busy JVM takes seconds */

static bool is_true(struct str config, const char *key)
{
    return str_ieq(rmq_config_value(config, key), STR_LIT("true"));
}

bool exposure_has_users(struct str config)
{
    return is_true(config, "authenticationEnabled") || is_true(config, "aclEnable");
}

enum exposure exposure_of(struct str config)
{
    const struct str open_to = rmq_config_value(config, "openTo");
    bool is_any = str_ieq(open_to, STR_LIT("any")) || str_has_item(open_to, ',', STR_LIT("0.0.0.0/0")) ||
                  str_has_item(open_to, ',', STR_LIT("::/0"));
    if (tls_host_is_loopback(rmq_config_value(config, "bindAddress")))
        return EXPOSURE_LOCAL;
    if (open_to.len && !is_any)
        return EXPOSURE_LISTED;
    if (exposure_has_users(config))
        return EXPOSURE_LOGIN;
    return is_any ? EXPOSURE_ANY : EXPOSURE_NOT_CHOSEN;
}

bool exposure_predates_open_to(struct str config)
{
    return !str_is_null(rmq_config_value(config, OWN_KEY)) && str_is_null(rmq_config_value(config, "openTo"));
}

int exposure_check_certificate(const char *address, struct str host, struct err *err)
{
    struct net_stream s;
    struct err why;
    if (host.len == 0 || tls_host_is_loopback(host) || tls_names_are_off())
        return 0;
    if (net_stream_open(&s, address, NET_STREAM_TLS_UNCHECKED, clock_mono_ms() + HANDSHAKE_MS, &why)) {
        bool speaks_no_tls = why.code == ECONNRESET || why.code == EPROTO || why.code == EPIPE;
        return speaks_no_tls ? 0 : err_set(err, why.code, "cannot check the certificate of %s: %s", address, why.text);
    }
    bool lacks = net_stream_lacks_name(&s, host);
    net_stream_close(&s);
    return lacks ? err_set(err, EKEYREJECTED, "the certificate of %s does not name %.*s", address, STR_ARG(host)) : 0;
}
