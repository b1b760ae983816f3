/*
 * The addresses of brokers in the routes of SDKs (decision 29). Under controllers every replica forwards to its master, so a route
 * that lists them all stays valid through a failover.
 */
#include "serve/grpc/face_int.h"

#include <arpa/inet.h>
#include <stdlib.h>

enum { LAST_KNOWN_NODE_PATCH = 8 };

static int32_t scheme_of(struct str host)
{
    struct in6_addr ip;
    char text[256];
    size_t n = host.len < sizeof text ? host.len : sizeof text - 1;
    memcpy(text, host.ptr, n);
    text[n] = '\0';
    return inet_pton(AF_INET, text, &ip) == 1    ? PB_SCHEME_IPV4
           : inet_pton(AF_INET6, text, &ip) == 1 ? PB_SCHEME_IPV6
                                                 : PB_SCHEME_DOMAIN_NAME;
}

/* All brokers must have the same difference between their Remoting port and gRPC port. */
static bool address_of(const struct grpc_face *f, struct str remoting, struct pb_address *out)
{
    if (!net_address_split(remoting, &out->host, &out->port))
        return false;
    out->port += grpc_face_port(f) - broker_port(f->backend->broker);
    return true;
}

/* A later release for Node.js may add the scheme itself, and would then not connect at all. */
static enum sdk_lists lists_of(const struct grpc_call *c)
{
    enum sdk_lists lists = sdk_of(c->metadata.language)->lists;
    struct str version = c->metadata.version;
    int32_t patch;
    bool is_known = str_starts(version, STR_LIT("1.0.")) && str_to_i32(str_skip(version, 4), &patch) &&
                    patch <= LAST_KNOWN_NODE_PATCH;
    return lists != LISTS_AS_TARGET || is_known ? lists : LISTS_NONE;
}

/* Puts the addresses of all replicas in the order for this SDK, and returns how many of them it gets. */
static size_t arrange(struct str *all, size_t n, struct str master, enum sdk_lists lists)
{
    size_t at = 0;
    qsort(all, n, sizeof *all, str_order);
    while (!str_eq(all[at], master))
        at++;
    if (lists == LISTS_SORTED) {
        /* With all of them, one machine would forward for every group. */
        at -= at > 0 && at == n - 1;
        memmove(all, all + at, (n - at) * sizeof *all);
        return n - at;
    }
    if (lists == LISTS_AS_TARGET) {
        all[at] = all[0];
        all[0] = master;
    }
    return n;
}

const struct pb_endpoints *endpoints_of(const struct grpc_call *c, const struct broker_data *b,
                                        const struct broker_addr *addr)
{
    struct pb_endpoints *e = arena_alloc(c->arena, sizeof *e);
    struct pb_address *list = arena_alloc(c->arena, b->addr_count * sizeof *list);
    struct str *replicas = arena_alloc(c->arena, b->addr_count * sizeof *replicas);
    enum sdk_lists lists = b->relays_sdks ? lists_of(c) : LISTS_NONE;
    size_t n = 0;
    if (e == NULL || list == NULL || replicas == NULL || !address_of(face_of(c), addr->addr, list))
        return NULL;
    *e = (struct pb_endpoints){scheme_of(list->host), {1, list}};
    if (lists == LISTS_NONE || e->scheme != PB_SCHEME_IPV4) /* SDKs refuse a list of host names */
        return e;
    for (size_t i = 0; i < b->addr_count; i++) {
        struct str one = b->addrs[i].addr;
        bool stays = str_eq(one, addr->addr) || !str_has_item(b->drained, ';', one);
        if (stays && address_of(face_of(c), one, list) && scheme_of(list->host) == e->scheme)
            replicas[n++] = one;
    }
    e->addresses.n = arrange(replicas, n, addr->addr, lists);
    for (size_t i = 0; i < e->addresses.n; i++)
        (void)address_of(face_of(c), replicas[i], &list[i]);
    if (lists == LISTS_AS_TARGET && n > 1)
        list->host = str_from(arena_printf(c->arena, "ipv4:%.*s", STR_ARG(list->host)));
    return list->host.len ? e : NULL;
}
