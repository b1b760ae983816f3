/*
 * The broker group whose home is a machine that leaves the cluster. If it has messages, the other machines keep it and
 * deliver them. If it never had one, there is nothing to keep, and they do not open it when they restart with the new
 * list. It has to be without messages until then:
 *
 *   1. Name servers take it out of the routes for producers, and all producers learn that within 30 s.
 *   2. Its brokers refuse messages. addMachine makes them accept messages again.
 */
#include "admin/cluster/machine_group.h"

#include "base/need.h"
#include "client/admin/broker.h"
#include "client/admin/namesrv.h"
#include "client/admin/scale/leaving.h"
#include "client/admin/settings/settings.h"
#include "os/thread.h"
#include <errno.h>

/* values of brokerPermission */
#define READ_ONLY "4"
#define WRITABLE  "6"

static const char *address_of(struct rmq_client *c, const struct broker_data *b, size_t i)
{
    return need(arena_strz(&c->arena, b->addrs[i].addr));
}

/* Returns whether the home of the group is the machine `host`: the home has the election priority 0, and no other
 * machine has that. *empty: no running broker of the group has a message. */
static bool is_home_of(struct rmq_client *c, const struct broker_data *b, struct str host, bool *empty)
{
    bool home = true;
    size_t running = 0;
    *empty = true;
    for (size_t i = 0; i < b->addr_count; i++) {
        struct str config;
        struct rmq_ha_status st;
        int32_t priority = 0;
        const char *address = address_of(c, b, i);
        if (rmq_broker_config(c, address, &config, IGNORED))
            continue;
        running++;
        str_to_i32(rmq_config_value(config, "brokerElectionPriority"), &priority);
        home &= priority != 0 || str_eq(address_host(b->addrs[i].addr), host);
        *empty &= rmq_ha_status(c, address, &st, IGNORED) == 0 && st.log_end == 0;
    }
    return home && running > 0;
}

static const struct broker_data *find_home(struct rmq_client *c, struct str host, bool *empty)
{
    struct cluster_info info;
    if (rmq_cluster(c, &info, IGNORED))
        return NULL;
    for (size_t i = 0; i < info.broker_count; i++)
        if (is_home_of(c, &info.brokers[i], host, empty))
            return &info.brokers[i];
    return NULL;
}

/* Sets whether the routes of all name servers let producers use the group. */
static int route(struct rmq_client *c, struct str name, bool writable, struct err *err)
{
    struct str rest = str_from(c->namesrv);
    int32_t topics;
    for (const char *address; (address = rmq_next_namesrv(c, &rest));)
        if (rmq_set_write_perm(c, address, name, writable, &topics, err))
            return -1;
    return 0;
}

/* Returns whether a running broker of the group has this brokerPermission. */
static bool any_has(struct rmq_client *c, const struct broker_data *b, const char *permission)
{
    struct str config;
    for (size_t i = 0; i < b->addr_count; i++)
        if (rmq_broker_config(c, address_of(c, b, i), &config, IGNORED) == 0 &&
            str_eqz(rmq_config_value(config, "brokerPermission"), permission))
            return true;
    return false;
}

static int open_again(struct rmq_client *c, const struct broker_data *b, struct str leaving, struct err *err)
{
    return route(c, b->broker_name, true, err) ? -1 : rmq_open_again(c, b->broker_name, leaving, err);
}

int machine_group_end(struct admin *a, struct str host, int32_t clients_s, struct str *name, struct err *err)
{
    struct rmq_client *c = &a->client;
    bool empty;
    const struct broker_data *b = find_home(c, host, &empty);
    *name = STR_NULL;
    if (b == NULL || !empty)
        return 0;
    /* A command that continues finds it closed, and the machines that have restarted no longer run it. */
    if (any_has(c, b, WRITABLE)) {
        output_progress(&a->out, "%.*s has no messages, so it ends; waiting %d s until producers know the new routes",
                        STR_ARG(b->broker_name), clients_s);
        if (route(c, b->broker_name, false, err))
            return -1;
        thread_sleep_ms(clients_s * INT64_C(1000));
        if (rmq_close_broker(c, b->broker_name, host, err))
            return -1;
    }
    if (is_home_of(c, b, host, &empty) && empty) {
        *name = b->broker_name;
        return 0;
    }
    output_progress(&a->out, "%.*s got a message meanwhile, so it stays", STR_ARG(b->broker_name));
    return open_again(c, b, host, err);
}

int machine_group_begin(struct admin *a, struct str host, struct err *err)
{
    bool empty;
    const struct broker_data *b = find_home(&a->client, host, &empty);
    return b && any_has(&a->client, b, READ_ONLY) ? open_again(&a->client, b, STR_NULL, err) : 0;
}

bool machine_group_is_unused(struct rmq_client *c, const struct replica_group *g)
{
    struct rmq_ha_status st;
    /* It can get a master before all machines run its brokers again. Those that do have to be in sync then. */
    for (size_t i = 0; g->set.master_id >= 0 && i < g->set.count; i++)
        if (g->set.items[i].alive != g->set.items[i].in_sync)
            return false;
    for (size_t i = 0; i < g->set.count; i++)
        if (g->set.items[i].alive &&
            (rmq_ha_status(c, need(arena_strz(&c->arena, g->set.items[i].address)), &st, IGNORED) || st.log_end > 0))
            return false;
    return true;
}

/* ---- users: each group has its own ---- */

int machine_group_master(struct rmq_client *c, struct str host, struct rmq_broker *out, struct err *err)
{
    bool empty;
    const struct broker_data *b = find_home(c, host, &empty);
    struct str master = b ? broker_data_master(b) : STR_NULL;
    if (str_is_null(master))
        return err_set(err, EAGAIN, "the group of %.*s has no master", STR_ARG(host));
    *out = (struct rmq_broker){need(arena_strz(&c->arena, master)), b->broker_name};
    return 0;
}

/* A user that only some of the others have may be meant for these alone. Can be repeated. */
static int give_user(struct rmq_client *c, const struct rmq_settings *others, size_t n, const struct rmq_settings *to,
                     const struct setting_item *user, size_t *count, struct err *err)
{
    struct str subject = str_from(need(arena_printf(&c->arena, "User:%.*s", STR_ARG(user->name))));
    const struct setting_item *acl = map_get(&others->items[SETTING_POLICIES], subject);
    bool lacks = map_get(&to->items[SETTING_USERS], user->name) == NULL;
    for (size_t i = 0; i < n; i++)
        if (map_get(&others[i].items[SETTING_USERS], user->name) == NULL)
            return 0;
    if (lacks && setting_kinds[SETTING_USERS].write(c, to->address, user, NULL, err))
        return -1;
    *count += lacks;
    return acl && map_get(&to->items[SETTING_POLICIES], subject) == NULL
               ? setting_kinds[SETTING_POLICIES].write(c, to->address, acl, NULL, err)
               : 0;
}

static int give_users(struct rmq_client *c, struct str host, size_t *count, struct err *err)
{
    struct rmq_broker to;
    struct rmq_brokers masters;
    size_t n = 0;
    int rc = 0;
    if (machine_group_master(c, host, &to, err) || rmq_masters(c, NULL, &masters, err))
        return -1;
    struct rmq_settings *all = need(arena_calloc(&c->arena, (masters.count + 1) * sizeof *all));
    for (size_t i = 0; i < masters.count; i++)
        if (!str_eq(masters.items[i].name, to.name))
            all[n++].address = masters.items[i].address;
    all[n].address = to.address;
    for (size_t i = 0; rc == 0 && i <= n; i++)
        rc = rmq_settings_read(c, &all[i], SETTING_USERS, err) || rmq_settings_read(c, &all[i], SETTING_POLICIES, err);
    for (struct map_slot *one = NULL; rc == 0 && (one = map_next(&all->items[SETTING_USERS], one));)
        rc = give_user(c, all, n, &all[n], one->value, count, err);
    for (size_t i = 0; i <= n; i++)
        rmq_settings_free(&all[i]);
    return rc;
}

void machine_group_give_users(struct admin *a, struct str host)
{
    struct err why;
    size_t count = 0;
    if (give_users(&a->client, host, &count, &why))
        output_progress(
            &a->out,
            "WARNING: the group of %.*s may lack the users of the others: %s. Run copyUser and copyAcl before "
            "a topic uses it",
            STR_ARG(host), why.text);
    else if (count)
        output_progress(&a->out, "the group of %.*s has got %zu %s of the others, with the permissions", STR_ARG(host),
                        count, count == 1 ? "user" : "users");
}
