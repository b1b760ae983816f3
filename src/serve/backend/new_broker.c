/*
 * A broker that starts without groups takes the settings of groups from the other brokers of its cluster. Otherwise their
 * consumers would create them here with the defaults, as soon as a send or mqadmin gives a topic queues here.
 * It leaves alone what an administrator has changed here meanwhile: that command may not have reached the others yet.
 */
#include "serve/backend/backend_int.h"

#include "base/log.h"
#include "base/map.h"
#include "broker/admin/group_admin.h"
#include "broker/group/group_decisions.h"
#include "broker/group/subscription_group.h"
#include "broker/lite/lite.h"
#include "broker/role.h"
#include "broker/topic/topic_manager.h"
#include "client/admin/settings/with_topic.h"
#include "client/peers.h"
#include "client/route.h"
#include "model/lane.h"
#include "os/repeater.h"
#include "store/deletion.h"
#include <errno.h>
#include <stdlib.h>

enum {
    AGAIN_MS = 200,
    TRIES = 300,
    FOLLOWED_TRIES = 50, /* by then a replica's master has taken the groups, and the replica has copied them */
};

struct new_broker {
    struct backend *backend;
    struct repeater thread;
    int tries, followed;
    struct map done; /* brokers that are not asked again: what operators set there later is meant for them alone */
};

/* Returns 1 if the broker has other groups than system groups, 0 if not, -1 when out of memory. */
static int has_groups(struct backend *be)
{
    struct arena a = {0};
    struct str *names;
    size_t n;
    group_names(be->groups, &a, &names, &n);
    while (n && group_is_system(names[n - 1]))
        n--;
    arena_free(&a);
    return names ? n > 0 : -1;
}

/* ---- the kinds of model/state_kinds.def. Each returns whether it succeeded ---- */

struct taking {
    struct backend *backend;
    struct rmq_client *client;
    struct rmq_settings from;
    struct refusal no;
};

static const struct net_address nobody;
static const struct caller self = {.peer = &nobody};

static bool is_decided(const struct taking *t, const struct setting_item *item, enum group_decision what)
{
    return group_is_decided(t->backend->groups, item->group, what);
}

/* A lane stays closed without its base group. */
static bool take_groups(struct taking *t)
{
    const struct map *all = &t->from.items[SETTING_GROUPS];
    struct arena *a = &t->client->arena;
    struct group_config *groups = arena_alloc(a, (all->count + 1) * sizeof *groups);
    struct map bases = {0};
    size_t n = 0;
    bool ok = groups != NULL;
    for (struct map_slot *one = NULL; ok && (one = map_next(all, one));) {
        struct str base = kv_table_get(&((const struct setting_item *)one->value)->fields, STR_LIT(LANE_OF));
        ok = base.len == 0 || map_put(&bases, base, t, NULL);
    }
    for (struct map_slot *one = NULL; ok && (one = map_next(all, one));) {
        const struct setting_item *item = one->value;
        bool is_lite = kv_table_get(&item->fields, STR_LIT("lite.bind.topic")).len;
        if ((item->fields.pair_count == 0 && map_get(&bases, item->name) == NULL) ||
            is_decided(t, item, DECIDED_CONFIG) || (is_lite && !lite_is_on(t->backend->broker, &t->no)))
            continue;
        const struct group_config *g =
            rmq_group_to_copy(t->client, item->whole, group_config_of(t->backend->groups, item->name, a), true);
        if (g)
            groups[n++] = *g;
    }
    map_free(&bases, NULL);
    if (!ok || !arena_ok(a))
        return refuse(&t->no, REFUSED_SYSTEM_ERROR, "out of memory for a list of groups");
    if (n && !groups_take(t->backend->broker, &self, groups, n, &t->no))
        return false;
    if (n)
        LOG(LOG_INFO, "broker", "took the settings of %zu groups from broker %.*s", n, STR_ARG(t->from.name));
    return true;
}

/* The modes of a topic are deleted with it. */
static bool was_deleted(struct broker *b, struct str topic)
{
    return topic_find(broker_topics(b), topic) == NULL && store_deleted_at(broker_store(b), topic) >= 0;
}

static bool take_modes(struct taking *t)
{
    bool ok = true;
    for (struct map_slot *one = NULL; ok && (one = map_next(&t->from.items[SETTING_REQUEST_MODES], one));) {
        const struct setting_item *item = one->value;
        ok = is_decided(t, item, DECIDED_MODES) || was_deleted(t->backend->broker, item->topic) ||
             group_mode_add(t->backend->broker, item->whole, &t->no);
    }
    return ok;
}

static bool take_pauses(struct taking *t)
{
    bool ok = true, readable;
    for (struct map_slot *one = NULL; ok && (one = map_next(&t->from.items[SETTING_PAUSES], one));) {
        const struct setting_item *item = one->value;
        ok = is_decided(t, item, DECIDED_PAUSES) || group_reading(t->backend->broker, &self, item->group, item->topic,
                                                                  GROUP_READING_FORBIDDEN, &readable, &t->no);
    }
    return ok;
}

#define TAKE_BEFORE_TOPIC(name) take_##name
#define TAKE_AFTER_TOPIC(name)  take_##name
#define TAKE_SEE(where)         TAKE_NONE
#define TAKE_NOT(why)           TAKE_NONE
#define TAKE_NONE(name)         NULL
static bool (*const takers[SETTING_KINDS])(struct taking *t) = {
#define STATE(id, name, item, saved, replicated, compared, copied, ...) TAKE_##copied(name),
#include "model/state_kinds.def"
};

/* ---- the other brokers ---- */

static int take_from(struct backend *be, struct rmq_client *c, const struct rmq_broker *other, struct err *err)
{
    struct taking t = {be, c, {other->address, other->name}};
    int rc = 0;
    for (enum setting_kind kind = 0; rc == 0 && kind < SETTING_KINDS; kind++) {
        if (takers[kind] == NULL || (rc = rmq_settings_read(c, &t.from, kind, err)))
            continue;
        group_decisions_hold(be->groups);
        if (!takers[kind](&t))
            rc = err_set(err, EINVAL, "%s", t.no.text);
        group_decisions_release(be->groups);
    }
    rmq_settings_free(&t.from);
    return rc;
}

static int take_from_master(struct backend *be, struct rmq_client *c, const struct broker_data *b, struct err *err)
{
    struct str master = broker_data_master(b);
    if (str_is_null(master))
        return err_set(err, EAGAIN, "broker %.*s has no master", STR_ARG(b->broker_name));
    const struct rmq_broker other = {arena_strz(&c->arena, master), b->broker_name};
    return other.address ? take_from(be, c, &other, err) : err_set(err, ENOMEM, "out of memory for an address");
}

/* Returns false if it has to be tried again. */
static bool take_from_all(struct new_broker *nb)
{
    struct backend *be = nb->backend;
    struct cluster_info all = {0};
    struct err err = {ENOMEM, "out of memory"};
    struct peer *peer = peers_take(be->peers, metadata_namesrv(be->metadata).ptr, &err);
    bool done = peer && rmq_cluster(&peer->client, &all, &err) == 0;
    if (done && cluster_info_broker(&all, str_from(be->conf->brokerName)) == NULL) { /* it has just started */
        err_fill(&err, EAGAIN, "the name server does not know this broker");
        done = false;
    }
    for (size_t i = 0; i < all.broker_count && !repeater_stopping(&nb->thread); i++) {
        const struct broker_data *b = &all.brokers[i];
        if (!str_eqz(b->broker_name, be->conf->brokerName) && map_get(&nb->done, b->broker_name) == NULL &&
            cluster_info_has(&all, str_from(be->conf->brokerClusterName), b->broker_name))
            done &= take_from_master(be, &peer->client, b, &err) == 0 && map_put(&nb->done, b->broker_name, nb, NULL);
    }
    peers_give(be->peers, peer, PEER_SILENT);
    if (!done && ++nb->tries == TRIES)
        LOG(LOG_WARN, "broker",
            "could not take the settings of groups from the other brokers: %s. crocket doctor shows those that differ",
            err.text);
    return done || nb->tries == TRIES;
}

/* Its groups alone prove nothing: consumers create them on a replica, too, which may then be elected as the first master. */
static bool has_copied_groups(struct new_broker *nb)
{
    struct backend *be = nb->backend;
    struct cluster_info all;
    if (has_groups(be) <= 0)
        return false;
    struct peer *peer = peers_take(be->peers, metadata_namesrv(be->metadata).ptr, IGNORED);
    bool responds = peer && rmq_cluster(&peer->client, &all, IGNORED) == 0;
    const struct broker_data *own = responds ? cluster_info_broker(&all, str_from(be->conf->brokerName)) : NULL;
    nb->followed += own && broker_data_master(own).len;
    peers_give(be->peers, peer, PEER_SILENT);
    return nb->followed == FOLLOWED_TRIES;
}

static int64_t step(void *arg)
{
    struct new_broker *nb = arg;
    if (broker_is_master(nb->backend->broker) ? take_from_all(nb) : has_copied_groups(nb))
        repeater_end(&nb->thread);
    return AGAIN_MS;
}

struct new_broker *new_broker_start(struct backend *be)
{
    struct new_broker *nb = calloc(1, sizeof *nb);
    if (nb == NULL)
        return NULL;
    nb->backend = be;
    repeater_init(&nb->thread);
    int has = str_blank(metadata_namesrv(be->metadata)) ? 1 : has_groups(be);
    if (has > 0 || (has == 0 && repeater_start_after(&nb->thread, AGAIN_MS, "new-broker", step, nb, NULL) == 0))
        return nb;
    new_broker_stop(nb);
    return NULL;
}

void new_broker_stop(struct new_broker *nb)
{
    if (nb == NULL)
        return;
    repeater_free(&nb->thread);
    map_free(&nb->done, NULL);
    free(nb);
}
