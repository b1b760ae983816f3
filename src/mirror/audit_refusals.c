/*
 * The check that the regions may connect to each other. The mirror needs no such connection, so copies flow without it. But a
 * standby asks the primary region for routes, and forwards sends to it.
 */
#include "mirror/audit_int.h"

#include "base/need.h"
#include "client/admin/broker.h"

/* Appends the addresses of all brokers of a region, also those of replicas. Its name servers run beside them. */
static void add_machines(struct buf *out, const struct audit_region *r)
{
    for (const struct audit_broker *b = r->brokers; b < r->brokers + r->count; b++)
        for (size_t i = 0; i < b->data->addr_count; i++)
            buf_printf(out, "%.*s;", STR_ARG(b->data->addrs[i].addr));
}

/* Returns a machine of the other region that the broker refuses; empty: none. Other checks report a broker that does not respond. */
static struct str refused_by(struct mirror_audit *a, int region, struct audit_broker *b)
{
    struct buf machines = {0};
    if (!str_is_null(b->refused))
        return b->refused;
    add_machines(&machines, &a->regions[!region]);
    if (rmq_refused_host(&a->regions[region].client, b->address, need_text(&machines), &b->refused, IGNORED) ||
        str_is_null(b->refused))
        b->refused = STR_LIT("");
    buf_free(&machines);
    return b->refused;
}

static bool needs_connections(const struct audit_part *part)
{
    const struct mirror_audit_args *args = &part->audit->args;
    for (int region = 0; region < 2; region++)
        if (part->brokers[region] == NULL || part->brokers[region]->address == NULL || part->brokers[region]->java)
            return false;
    const struct topic_config *copy = map_get(&part->brokers[!part->back]->topics, part->lag.topic);
    return copy && (args->is_for_switch || mirror_role_of(copy) == MIRROR_STANDBY);
}

void audit_refusals(struct audit_part *part)
{
    for (int region = 0; region < 2 && needs_connections(part); region++) {
        struct audit_broker *b = part->brokers[region];
        const struct str host = refused_by(part->audit, region, b);
        if (host.len)
            audit_finds(part, CHECK_REFUSED, "broker %.*s refuses connections from %.*s, a machine of the other region",
                        STR_ARG(b->side.broker), STR_ARG(host));
    }
}
