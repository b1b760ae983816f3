/* Compares a new shard's configuration with the cluster's, and gives the shard the keys, users and groups of the cluster. */
#include "admin/cluster/shard.h"

#include "base/need.h"
#include "client/admin/broker.h"
#include "client/admin/copy.h"
#include "client/admin/scale/leaving.h"
#include "client/admin/settings/settings.h"
#include "client/scratch.h"
#include "client/shared_settings.h"
#include "model/equal_keys.h"

#include <errno.h>

/* ---- keys ---- */

/* Returns the brokers' keys that commands have set for the whole cluster; NULL with err. */
static const struct json *shared_keys(struct shard_change *s, struct err *err)
{
    static const struct json none = {.kind = JSON_OBJECT};
    const struct json *table = rmq_shared_settings(&s->a->client, NULL, "-", 0, 0, err);
    if (table == NULL)
        return NULL;
    return json_get(table, "broker") ? json_get(table, "broker") : &none;
}

/* The other keys follow from the number and the state of a shard's own machines. */
static bool is_copied(const struct json *entry)
{
    const struct str key = json_text(entry->key);
    return !str_is_null(json_str(entry, "value")) && !str_eqz(key, "minInSyncReplicas") &&
           !str_eqz(key, "brokerPermission") && !str_eqz(key, RMQ_CLOSED_KEY);
}

int shard_give_keys(struct shard_change *s, const char *model, struct err *err)
{
    const struct json *keys = shared_keys(s, err);
    struct str config;
    if (keys == NULL || rmq_broker_config(&s->a->client, model, &config, err) ||
        shard_refuse_sends(s, false, err)) /* as removeShard has left it */
        return -1;
    JSON_EACH(entry, keys) {
        const char *key = shard_text(s, json_text(entry->key));
        /* The cluster still lists a key that was set under an earlier release, even if its own brokers no longer have it. */
        const bool exists = !str_is_null(rmq_config_value(config, key));
        if (exists && is_copied(entry) && shard_set_key(s, key, shard_text(s, json_str(entry, "value")), err))
            return -1;
    }
    return 0;
}

static bool is_same_list(struct str x, struct str y)
{
    for (struct str rest = x, one; str_item(&rest, ';', &one);)
        if (!str_has_item(y, ';', one))
            return false;
    return str_item_count(x, ';') == str_item_count(y, ';');
}

static int check_keys(const struct rmq_copy *r, struct str config, struct str wanted, const struct json *shared,
                      struct err *err)
{
    for (const struct equal_key *k = equal_keys; k->name; k++) {
        const struct str there = rmq_config_value(config, k->name), here = rmq_config_value(wanted, k->name);
        const struct json *entry = json_get(shared, k->name);
        if (!str_eq(there, here) && (k->kind == EQUAL_AT_START || entry == NULL || !is_copied(entry)))
            return err_set(err, EINVAL,
                           "%.*s has %s=%.*s, and the cluster %.*s. Give the new machines the same value in their "
                           "configuration file, and restart them",
                           STR_ARG(r->address), k->name, STR_ARG(there), STR_ARG(here));
    }
    return 0;
}

int shard_check_settings(struct shard_change *s, const char *model, struct str peers, struct err *err)
{
    const struct json *shared = shared_keys(s, err);
    struct str wanted, config;
    if (shared == NULL || rmq_broker_config(&s->a->client, model, &wanted, err))
        return -1;
    for (const struct rmq_copies *g = s->groups; g < s->groups + s->count; g++)
        for (const struct rmq_copy *r = g->items; r < g->items + g->in_sync_count; r++) {
            if (rmq_broker_config(&s->a->client, shard_text(s, r->address), &config, err))
                return -1;
            if (!is_same_list(rmq_config_value(config, "namesrvAddr"), peers))
                return err_set(
                    err, EINVAL,
                    "%.*s runs with --join %.*s, but the first machines of this cluster are %.*s. Restart it "
                    "with that list",
                    STR_ARG(r->address), STR_ARG(rmq_config_value(config, "namesrvAddr")), STR_ARG(peers));
            if (check_keys(r, config, wanted, shared, err))
                return -1;
        }
    return 0;
}

/* ---- users and groups ---- */

struct giving {
    struct rmq_client *client;
    struct err *err;
    int rc;
    size_t changes;
};

/* A user whom the cluster has deleted must not survive on a restored shard. A group stays, as it has offsets there. */
static void give_item(void *arg, const struct setting_difference *d)
{
    struct giving *g = arg;
    if (g->rc || (d->kind == SETTING_GROUPS && d->items[0] == NULL))
        return;
    g->rc = setting_kinds[d->kind].write(g->client, d->servers[1]->address, d->items[0], d->items[1], g->err);
    g->changes++;
}

/* A group with the default settings is no difference, but the shard's brokers may be forbidden to create it. */
static void give_plain_groups(struct giving *g, const struct rmq_settings *from, const struct rmq_settings *to)
{
    const struct map *all = &from->items[SETTING_GROUPS];
    struct group_config *lacking = need(arena_calloc(&g->client->arena, (all->count + 1) * sizeof *lacking));
    size_t n = 0;
    for (struct map_slot *one = NULL; g->rc == 0 && (one = map_next(all, one));) {
        const struct setting_item *item = one->value;
        if (item->fields.pair_count || map_get(&to->items[SETTING_GROUPS], item->name))
            continue;
        lacking[n] = *(const struct group_config *)item->whole;
        g->rc = rmq_group_as_copy(g->client, &lacking[n++], NULL, g->err);
    }
    if (g->rc == 0 && n)
        g->rc = rmq_copy_groups(g->client, to->address, lacking, n, g->err);
}

static void give_to_master(struct giving *g, struct rmq_settings *from, const char *address)
{
    static const enum setting_kind kinds[] = {SETTING_USERS, SETTING_POLICIES, SETTING_GROUPS};
    struct rmq_settings to = {address};
    for (size_t k = 0; g->rc == 0 && k < sizeof kinds / sizeof kinds[0]; k++) {
        if (rmq_settings_read(g->client, from, kinds[k], g->err) || rmq_settings_read(g->client, &to, kinds[k], g->err))
            g->rc = -1;
        else
            need_ok(rmq_settings_compare((struct rmq_settings[]){*from, to}, 2, kinds[k], give_item, g));
    }
    give_plain_groups(g, from, &to);
    rmq_settings_free(&to);
}

/* Another command may change a user meanwhile, so it compares again after each change. */
int shard_give_tables(struct shard_change *s, const char *model, struct err *err)
{
    enum { ROUNDS = 3 };
    struct giving g = {&s->a->client, err, .changes = 1};
    for (int round = 0; g.rc == 0 && g.changes && round < ROUNDS; round++) {
        const struct arena kept = rmq_scratch_begin(g.client);
        struct rmq_settings from = {model};
        g.changes = 0;
        for (size_t i = 0; g.rc == 0 && i < s->count; i++)
            give_to_master(&g, &from, shard_text(s, s->groups[i].master_address));
        rmq_settings_free(&from);
        rmq_scratch_end(g.client, &kept);
    }
    return g.rc;
}
