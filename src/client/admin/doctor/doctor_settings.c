/* Finds settings that are not the same on all servers of a cluster, by the rows of model/state_kinds.def, and
 * pinned lists that differ from their topics. */
#include "client/admin/doctor/doctor_int.h"
#include "client/admin/pinned.h"
#include "client/admin/settings/settings.h"
#include "client/route.h"
#include "client/sync_client.h"
#include "model/attribute_copy.h"
#include <errno.h>
#include <stdlib.h>

enum { FINDINGS_MAX = 20 /* of each kind */, TABLE_MS = 5000 };

#define TROUBLE_BETWEEN(servers, trouble) trouble
#define TROUBLE_NOT(why)                  TROUBLE_SETTINGS_VARY
static const enum trouble_id trouble_of[] = {
#define STATE(id, name, item, saved, replicated, compared, ...) TROUBLE_##compared,
#include "model/state_kinds.def"
};

struct settings_check {
    struct doctor *doctor;
    struct rmq_client client; /* forgets each table once it is read, as they can be large */
    bool is_admin;            /* others would only be refused */
    bool lists_differ;        /* between name servers, so it is not known which pinned list is right */
    size_t found;
};

/* Operators take a permission from one broker on purpose, brokers learn the order late, and Java's lack extensions. */
static bool is_minor(const struct setting_change *c)
{
    return str_eqz(c->field, "perm") || str_eqz(c->field, "order") || attribute_is_extension(c->field);
}

static void report(void *arg, const struct setting_difference *d)
{
    struct settings_check *c = arg;
    struct arena *a = c->doctor->arena;
    const struct setting_change *worst = d->changes;
    const char *sides[2];
    c->lists_differ |= d->kind == SETTING_PINNED_QUEUES;
    if (c->found++ >= FINDINGS_MAX)
        return;
    if (trouble_of[d->kind] == TROUBLE_GROUP_SETTINGS_DIFFER) {
        doctor_finds(c->doctor, TROUBLE_GROUP_SETTINGS_DIFFER, OF(d->item->name), OF(worst->field),
                     OF(d->servers[0]->name), OF(d->servers[1]->name));
        return;
    }
    while (is_minor(worst) && worst + 1 < d->changes + d->count)
        worst++;
    for (size_t i = 0; i < 2; i++)
        sides[i] = arena_printf(a, "%.*s=%.*s on %.*s", STR_ARG(worst->field), STR_ARG(setting_shown(worst, i)),
                                STR_ARG(d->servers[i]->name));
    doctor_finds(c->doctor, is_minor(worst) ? TROUBLE_SETTINGS_VARY : trouble_of[d->kind],
                 OF(arena_printf(a, "%s %.*s", setting_kinds[d->kind].item, STR_ARG(d->item->name))), OF(sides[0]),
                 OF(sides[1]));
}

static bool needs_admin(enum setting_kind kind)
{
    return kind == SETTING_USERS || kind == SETTING_POLICIES || kind == SETTING_BROKER_KEYS ||
           kind == SETTING_NAMESRV_KEYS;
}

static void read_server(struct settings_check *c, struct rmq_settings *s, enum setting_holders holders)
{
    struct look l = {.address = s->address, .connected = true};
    for (enum setting_kind kind = 0; kind < SETTING_KINDS && !rmq_is_lost(&l.err); kind++, rmq_forget(&c->client))
        if (setting_kinds[kind].holders == holders && (c->is_admin || !needs_admin(kind)))
            (void)rmq_settings_read(&c->client, s, kind, &l.err);
    c->doctor->no_memory |= l.err.code == ENOMEM;
    if (l.err.code == ETIMEDOUT)
        doctor_finds_silent(c->doctor, &l, s->address);
}

static bool has_key_hash(const struct setting_item *topic)
{
    return kv_table_get(&topic->fields, STR_LIT(KEY_HASH)).len;
}

/* Scale writes the list of a topic that has moved. mqadmin updateTopic creates the topic again on a broker that it has left. */
static void check_moved(struct settings_check *c, const struct rmq_settings *masters, size_t n, struct str topic,
                        struct str list)
{
    struct arena *a = c->doctor->arena;
    struct str brokers = STR_NULL, odd = STR_NULL;
    int32_t queues = 0;
    for (const struct rmq_settings *m = masters; m < masters + n; m++) {
        const struct setting_item *t = map_get(&m->items[SETTING_TOPICS], topic);
        if (t && t->has_moved) {
            brokers =
                str_from(arena_printf(a, "%.*s%s%.*s", STR_ARG(brokers), brokers.len ? "," : "", STR_ARG(m->name)));
        } else if (t && t->queues > 0 && pinned_queues_of(list, m->name) == 0) {
            odd = m->name;
            queues = t->queues;
        }
    }
    if (list.len && brokers.len && odd.len && c->found++ < FINDINGS_MAX)
        doctor_finds(c->doctor, TROUBLE_PINNED_DIFFERS, OF(topic), OF(queues), OF(odd), OF(0),
                     OF(arena_printf(a, "crocket admin scale %.*s --brokers %.*s", STR_ARG(topic), STR_ARG(brokers))));
}

static void check_list(struct settings_check *c, const struct rmq_settings *masters, size_t n, struct str cluster,
                       struct str topic, struct str list)
{
    struct arena *a = c->doctor->arena;
    struct topic_route route;
    struct str odd = STR_NULL, unasked = list;
    int32_t queues = 0, most = 0;
    bool exists = false, is_used = false;
    for (const struct rmq_settings *m = masters; m < masters + n; m++) {
        const struct setting_item *t = map_get(&m->items[SETTING_TOPICS], topic);
        int32_t has = t ? t->queues : 0, pinned = pinned_queues_of(list, m->name);
        if (has < 0)
            check_moved(c, masters, n, topic, list);
        if (has < 0 || !m->known[SETTING_TOPICS])
            return;
        exists |= t != NULL;
        is_used |= t && has_key_hash(t);
        unasked = pinned_apply(&c->client.arena, unasked, PINNED_EVENT(PINNED_REMOVE, m->name)).list;
        most = pinned > most ? pinned : most;
        if (has != pinned && odd.len == 0) {
            odd = m->name;
            queues = has;
        }
    }
    if (odd.len == 0 || (!exists && unasked.len) || c->found++ >= FINDINGS_MAX)
        return;
    if (exists && !is_used)
        is_used = rmq_route(&c->client, topic, &route, IGNORED) || route.order_topic_conf.len;
    /* Keys stay where they are if the side that producers follow wins. */
    struct buf mend = {0};
    buf_printf(&mend, exists ? "crocket set topic %.*s --ordered" : "crocket admin updateOrderConf -m delete -t %.*s",
               STR_ARG(topic));
    if (is_used && most)
        buf_printf(&mend, " --queues %d", most);
    if (exists && c->doctor->info->cluster_count > 1)
        buf_printf(&mend, " --cluster %.*s", STR_ARG(cluster));
    c->doctor->no_memory |= !buf_ok(&mend);
    doctor_finds(c->doctor, is_used ? TROUBLE_PINNED_DIFFERS : TROUBLE_PINNED_UNUSED, OF(topic), OF(queues), OF(odd),
                 OF(pinned_queues_of(list, odd)), OF(arena_str(a, buf_str(&mend))));
    buf_free(&mend);
}

/* RocketMQ's tools change the queues of a topic without its list, and the reverse. */
static void check_lists(struct settings_check *c, struct rmq_settings *masters, size_t n, struct str cluster)
{
    struct kv_table lists;
    struct map seen = {0};
    if (c->lists_differ || rmq_all_pinned(&c->client, NULL, &lists, IGNORED))
        return;
    if (n == 1 && lists.pair_count) /* it was not compared */
        (void)rmq_settings_read(&c->client, masters, SETTING_TOPICS, IGNORED);
    for (size_t i = 0; i < lists.pair_count; i++)
        if (map_put(&seen, lists.pairs[i].key, c, NULL))
            check_list(c, masters, n, cluster, lists.pairs[i].key, lists.pairs[i].value);
    for (size_t i = 0; n > 1 && i < n; i++)
        for (struct map_slot *s = NULL; (s = map_next(&masters[i].items[SETTING_TOPICS], s));) {
            const struct setting_item *t = s->value;
            if (has_key_hash(t) && kv_table_get(&t->fields, STR_LIT("order")).len && !map_get(&seen, t->name) &&
                map_put(&seen, t->name, c, NULL))
                check_list(c, masters, n, cluster, t->name, STR_NULL);
        }
    map_free(&seen, NULL);
    c->found = 0;
}

static void compare(struct settings_check *c, const struct looks *all, enum setting_holders holders, struct str cluster)
{
    struct rmq_settings *servers = calloc(all->count + 1, sizeof *servers);
    size_t n = 0;
    c->doctor->no_memory |= servers == NULL;
    for (size_t i = 0; servers && i < all->count; i++) {
        const struct look *l = &all->items[i];
        if (l->err.code == 0 && (holders != HELD_BY_MASTERS || l->id == 0) &&
            (holders == HELD_BY_NAMESRVS || cluster_info_has(c->doctor->info, cluster, l->name)))
            servers[n++] =
                (struct rmq_settings){l->address, holders == HELD_BY_MASTERS ? l->name : str_from(l->address)};
    }
    for (size_t i = 0; n > 1 && i < n; i++)
        read_server(c, &servers[i], holders);
    for (enum setting_kind kind = 0; n > 1 && kind < SETTING_KINDS; kind++, c->found = 0)
        c->doctor->no_memory |= !rmq_settings_compare(servers, n, kind, report, c);
    if (holders == HELD_BY_MASTERS)
        check_lists(c, servers, n, cluster);
    while (n)
        rmq_settings_free(&servers[--n]);
    free(servers);
}

void doctor_finds_ignored(struct doctor *d, struct str name, const char *address, struct str lines)
{
    for (struct str line; str_item(&lines, '|', &line);)
        doctor_finds(d, TROUBLE_VALUE_IGNORED, OF(name), OF(address), OF(line));
}

void doctor_checks_settings(struct doctor *d)
{
    struct settings_check c = {d};
    if (rmq_init(&c.client, d->client.namesrv, TABLE_MS, IGNORED)) {
        d->no_memory = true;
        return;
    }
    sync_client_sign_like(c.client.connections, d->client.connections);
    for (size_t i = 0; i < d->brokers.count; i++)
        c.is_admin |= d->brokers.items[i].config.len > 0;
    compare(&c, &d->namesrvs, HELD_BY_NAMESRVS, STR_NULL);
    for (size_t i = 0; i < d->info->cluster_count; i++) {
        compare(&c, &d->brokers, HELD_BY_MASTERS, d->info->clusters[i].cluster);
        compare(&c, &d->brokers, HELD_BY_BROKERS, d->info->clusters[i].cluster);
    }
    rmq_free(&c.client);
}
