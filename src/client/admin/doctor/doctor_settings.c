/* Finds settings that are not the same on all servers of a cluster, by the rows of model/state_kinds.def. */
#include "client/admin/doctor/doctor_int.h"
#include "client/admin/settings/settings.h"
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
    for (size_t i = 0; i < d->info->cluster_count; i++) {
        compare(&c, &d->brokers, HELD_BY_MASTERS, d->info->clusters[i].cluster);
        compare(&c, &d->brokers, HELD_BY_BROKERS, d->info->clusters[i].cluster);
    }
    compare(&c, &d->namesrvs, HELD_BY_NAMESRVS, STR_NULL);
    rmq_free(&c.client);
}
