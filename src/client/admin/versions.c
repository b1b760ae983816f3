#include "client/admin/versions.h"

#include "client/admin/broker.h"
#include "client/admin/namesrv.h"
#include "client/client_int.h"
#include "client/route.h"

#include <stdio.h>

struct str rmq_too_old_release(const struct kv_table *state)
{
    const struct str release = kv_table_get(state, STR_LIT("crocketVersion"));
    char text[32];
    if (release.len == 0)
        return STR_NULL;
    snprintf(text, sizeof text, "%.*s", STR_ARG(release));
    return strverscmp(text, OLDEST_PEER_RELEASE) < 0 ? release : STR_NULL;
}

static bool is_older(struct rmq_client *c, struct str has, const char *version)
{
    const char *text = has.len ? arena_strz(&c->arena, has) : NULL;
    return text == NULL || strverscmp(text, version) < 0;
}

/* Its status has the version too, but not every user may read that. Java's brokers lack this request. A server that is
 * down counts like the others, or a failover would change what a command creates. */
bool rmq_broker_is_older(struct rmq_client *c, const char *address, const char *version)
{
    struct err err;
    const struct json *json = rmq_ask_json(c, address, REQUEST_BODY(REQ_GET_CROCKET_VERSION, STR_NULL), &err);
    return json ? is_older(c, json_str(json, "crocketVersion"), version) : !rmq_is_lost(&err);
}

const char *rmq_older_broker(struct rmq_client *c, const char *cluster, const char *version)
{
    struct cluster_info all;
    if (rmq_cluster(c, &all, IGNORED))
        return c->namesrv;
    for (const struct broker_data *b = all.brokers; b < all.brokers + all.broker_count; b++)
        for (size_t i = 0; i < b->addr_count && (cluster == NULL || str_eqz(b->cluster, cluster)); i++) {
            const char *address = arena_strz(&c->arena, b->addrs[i].addr);
            if (address == NULL || rmq_broker_is_older(c, address, version))
                return address ? address : c->namesrv;
        }
    return NULL;
}

const char *rmq_older_namesrv(struct rmq_client *c, const char *version)
{
    struct str rest = str_from(c->namesrv);
    struct rem_command response;
    const char *address;
    while ((address = rmq_next_namesrv(c, &rest)))
        if (rmq_ask(c, address, REQUEST_BODY(REQ_GET_NAMESRV_CONFIG, STR_NULL), &response, IGNORED) == 0 &&
            is_older(c, rem_ext(&response, "crocketVersion"), version))
            break;
    return address;
}
