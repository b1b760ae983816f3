/*
 * A broker that starts without groups takes those that have a rate, a retry policy, a hand-over or a lane from the other brokers of its
 * cluster. Otherwise their consumers would create them here with the defaults, as soon as a topic has queues here.
 */
#include "serve/backend/backend_int.h"

#include "base/log.h"
#include "base/map.h"
#include "base/need.h"
#include "broker/admin/group_admin.h"
#include "broker/group/subscription_group.h"
#include "broker/role.h"
#include "client/admin/copy.h"
#include "client/peers.h"
#include "model/attribute_copy.h"
#include "model/lane.h"
#include "os/repeater.h"
#include <errno.h>
#include <stdlib.h>

enum { AGAIN_MS = 1000, TRIES = 60 };

struct new_broker {
    struct backend *backend;
    struct repeater thread;
    int tries;
};

static bool has_groups(struct backend *be)
{
    struct arena a = {0};
    struct str *names;
    size_t n;
    group_names(be->groups, &a, &names, &n);
    while (n && group_is_system(names[n - 1]))
        n--;
    arena_free(&a);
    return n > 0;
}

static bool has_settings(const struct group_config *change)
{
    for (size_t i = 0; i < change->attribute_count; i++)
        if (attribute_is_extension(str_skip(change->attributes[i].key, 1)))
            return true;
    return group_has_retry_policy(change);
}

/* A lane stays closed without its base group. */
static void note_bases(const struct group_config_wrapper *all, struct map *bases)
{
    for (size_t i = 0; i < all->group_count; i++) {
        struct str base = group_attribute(&all->groups[i], STR_LIT(LANE_OF));
        if (base.len)
            need_ok(map_put(bases, base, bases, NULL));
    }
}

static int take_from(struct backend *be, struct rmq_client *c, const struct rmq_broker *other, struct err *err)
{
    struct group_config_wrapper theirs, own;
    static const struct net_address nobody;
    struct refusal no;
    struct map bases = {0};
    size_t lacking, n = 0;
    if (rmq_group_configs(c, other->address, &theirs, err))
        return -1;
    need_ok(group_snapshot(be->groups, &c->arena, &own));
    struct group_config *groups = rmq_groups_lacking(c, &theirs, &own, &lacking);
    note_bases(&theirs, &bases);
    for (size_t i = 0; i < lacking; i++)
        if (has_settings(&groups[i]) || map_get(&bases, groups[i].name))
            groups[n++] = groups[i];
    map_free(&bases, NULL);
    if (n && !groups_update(be->broker, &(struct caller){.peer = &nobody}, groups, n, &no))
        return err_set(err, EINVAL, "%s", no.text);
    if (n)
        LOG(LOG_INFO, "broker", "took the settings of %zu groups from broker %.*s", n, STR_ARG(other->name));
    return 0;
}

/* Returns false if it has to be tried again. */
static bool take_from_all(struct new_broker *nb)
{
    struct backend *be = nb->backend;
    struct rmq_brokers masters = {0};
    struct err err;
    struct peer *peer = peers_take(be->peers, metadata_namesrv(be->metadata).ptr, &err);
    bool done = peer && rmq_masters(&peer->client, be->conf->brokerClusterName, &masters, &err) == 0;
    for (size_t i = 0; i < masters.count && !repeater_stopping(&nb->thread); i++)
        if (!str_eqz(masters.items[i].name, be->conf->brokerName))
            done &= take_from(be, &peer->client, &masters.items[i], &err) == 0;
    peers_give(be->peers, peer, PEER_SILENT);
    if (!done && ++nb->tries == TRIES)
        LOG(LOG_WARN, "broker",
            "could not take the settings of groups from the other brokers: %s. crocket doctor shows those that differ",
            err.text);
    return done || nb->tries == TRIES;
}

static int64_t step(void *arg)
{
    struct new_broker *nb = arg;
    /* A replica gets its groups from its master. */
    if (broker_is_master(nb->backend->broker) ? take_from_all(nb) : has_groups(nb->backend))
        repeater_end(&nb->thread);
    return AGAIN_MS;
}

struct new_broker *new_broker_start(struct backend *be)
{
    struct new_broker *nb = need(calloc(1, sizeof *nb));
    nb->backend = be;
    repeater_init(&nb->thread);
    if (!str_blank(metadata_namesrv(be->metadata)) && !has_groups(be))
        repeater_start_after(&nb->thread, AGAIN_MS, "new-broker", step, nb, NULL);
    return nb;
}

void new_broker_stop(struct new_broker *nb)
{
    if (nb)
        repeater_free(&nb->thread);
    free(nb);
}
