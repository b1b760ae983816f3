/*
 * addShard lets a further list of --peers into the cluster (docs/adr/0034):
 *
 *   1. Check that the shard fits. Nothing has changed if this fails, and --dry-run ends here.
 *   2. Make its machines peers of all others. Give it the cluster's keys, users and groups, and a restored shard the
 *      changes of topics that it has missed.
 *   3. Write its entry. Only now do name servers accept its brokers, so that clients see them.
 *   4. Give it a part of the topics, as `scale` does.
 *
 * Each step can be repeated, so the same command continues after an interruption. shardList shows the entries.
 */
#include "admin/cluster/shard.h"

#include "admin/queues_wait.h"
#include "base/list.h"
#include "base/need.h"
#include "client/admin/broker.h"
#include "client/admin/namesrv.h"
#include "client/admin/topic.h"
#include "model/mirrored.h"
#include "os/clock.h"
#include "os/thread.h"

#include <errno.h>
#include <stdlib.h>

struct shard_addition {
    struct shard_change shard;
    struct rmq_shards all;
    struct str peers; /* the name servers of the first machines */
};

/* ---- the cluster ---- */

static int find_peers(struct shard_addition *n, struct err *err)
{
    struct rmq_client *c = &n->shard.a->client;
    struct rmq_machine any;
    if (rmq_machine(c, NULL, &any, err))
        return -1;
    if (any.shard.len)
        return err_set(err, EINVAL, "%s belongs to shard %.*s: name the cluster's first machines with -n", c->namesrv,
                       STR_ARG(any.shard));
    if (any.peers.len == 0)
        return err_set(err, EINVAL, "%s runs without --peers, so its cluster cannot have shards", c->namesrv);
    n->peers = any.peers;
    c->namesrv = shard_text(&n->shard, any.peers); /* the user may have named only one */
    return 0;
}

static int check_all_run(struct shard_addition *n, struct err *err)
{
    struct rmq_client *c = &n->shard.a->client;
    struct rmq_machine one;
    struct err why;
    for (struct str rest = n->peers, address; str_item(&rest, ';', &address);) {
        if (rmq_machine(c, shard_text(&n->shard, address), &one, &why))
            return err_set(err, why.code, "all first machines have to run while a shard is added: %s", why.text);
    }
    return 0;
}

/* A mirror pairs brokers by a list of its own, so it would not copy the shard's messages. */
static int check_no_mirror(struct rmq_client *c, const struct rmq_brokers *masters, struct err *err)
{
    struct topic_config_wrapper all;
    for (const struct rmq_broker *b = masters->items; b < masters->items + masters->count; b++) {
        if (rmq_user_topic_configs(c, b->address, false, &all, err))
            return -1;
        for (const struct topic_config *t = all.topics; t < all.topics + all.topic_count; t++)
            if (mirror_role_of(t) != MIRROR_NONE)
                return err_set(err, ENOTSUP,
                               "topic %.*s is mirrored, and a mirror does not work with shards. Nothing was changed",
                               STR_ARG(t->name));
    }
    return 0;
}

/* Finds a master of the first machines. A replica group made by hand has other controllers or hosts. */
static int find_model(struct shard_addition *n, const char **out, struct err *err)
{
    struct rmq_client *c = &n->shard.a->client;
    struct rmq_brokers masters;
    struct str config;
    if (rmq_masters(c, NULL, &masters, err))
        return -1;
    for (const struct rmq_broker *b = masters.items; b < masters.items + masters.count; b++) {
        if (rmq_shard(&n->all, shard_of_broker(b->name)) || str_eq(shard_of_broker(b->name), n->shard.entry.name))
            continue;
        if (rmq_broker_config(c, b->address, &config, err))
            return -1;
        if (str_eq(rmq_config_value(config, "namesrvAddr"), n->peers)) {
            *out = b->address;
            return 0;
        }
    }
    return err_set(err, EAGAIN, "the machines %.*s have no master: crocket doctor says why", STR_ARG(n->peers));
}

/* ---- the shard ---- */

/* Returns 0 unless the address is HOST:PORT. */
static int32_t port_of(struct str address)
{
    size_t skipped = address_host(address).len + 1;
    int32_t port;
    if (skipped >= address.len || !str_to_i32(str_make(address.ptr + skipped, address.len - skipped), &port))
        return 0;
    return port;
}

static int find_new(struct shard_change *s, struct err *err)
{
    const char *address = admin_option(s->a, "machine");
    struct rmq_machine machine;
    struct buf controllers = {0};
    if (port_of(str_from(address)) <= 0)
        return err_set(err, EINVAL, "-m %s: write HOST:PORT, as in --peers", address);
    if (rmq_machine(&s->a->client, address, &machine, err))
        return -1;
    if (str_is_null(machine.peers))
        return err_set(err, EAGAIN, "%s waits for its peers, or runs without --peers", address);
    if (machine.shard.len == 0)
        return err_set(err, EINVAL, "%s runs without --shard and --join", address);
    for (struct str rest = machine.peers, one; str_item(&rest, ';', &one);)
        buf_printf(&controllers, "%s%.*s:%d", controllers.len ? ";" : "", STR_ARG(address_host(one)),
                   port_of(one) + CONTROLLER_ABOVE);
    s->entry.name = machine.shard;
    s->controllers = need_str(arena_str(&s->a->client.arena, need_text(&controllers)));
    buf_free(&controllers);
    return shard_find_masters(s, err);
}

/* After a restart, the controllers list the replicas before those have opened their ports. */
static int replicas_respond(struct shard_change *s, struct err *err)
{
    struct str config;
    if (shard_find_masters(s, err))
        return -1;
    for (const struct rmq_copies *g = s->groups; g < s->groups + s->count; g++)
        for (const struct rmq_copy *r = g->items; r < g->items + g->in_sync_count; r++)
            if (rmq_broker_config(&s->a->client, shard_text(s, r->address), &config, err))
                return -1;
    return 0;
}

static int is_whole(struct shard_change *s, struct err *err)
{
    if (shard_find_masters(s, err))
        return -1;
    for (size_t i = 0; i < s->count; i++)
        if (s->groups[i].in_sync_count < s->machines)
            return err_set(err, EAGAIN, "%.*s has %zu of %zu replicas in sync", STR_ARG(s->groups[i].broker_name),
                           s->groups[i].in_sync_count, s->machines);
    return 0;
}

static int check_identity(struct shard_addition *n, struct err *err)
{
    struct shard_change *s = &n->shard;
    const struct shard_entry *known = rmq_shard(&n->all, s->entry.name);
    const struct str name = s->entry.name;
    struct cluster_info info;
    struct str topic;
    size_t topics;
    if (known && known->id == s->id)
        return 0;
    if (rmq_cluster(&s->a->client, &info, err) || shard_count_topics(s, &topics, &topic, err))
        return -1;
    if (rmq_shard_runs(&s->entry, &info))
        return err_set(err, EEXIST,
                       "other machines run as %.*s in this cluster. Empty the data directories of the new ones, and "
                       "choose another --shard",
                       STR_ARG(name));
    if (args_has(&s->a->args, "replace"))
        return 0;
    if (known)
        return err_set(err, EEXIST,
                       "the cluster has a shard %.*s, which is down. If these machines were recovered or restored from "
                       "it, add --replace; otherwise choose another --shard",
                       STR_ARG(name));
    if (topics)
        return err_set(
            err, EEXIST,
            "the new machines have topics such as %.*s, so they are a clone or belong to another cluster. If "
            "they do hold shard %.*s of this cluster, add --replace",
            STR_ARG(topic), STR_ARG(name));
    return 0;
}

/* Machines that are not admitted know only the users of their configuration file. */
static int explain_refusal(struct err *err)
{
    const struct err why = *err;
    if (why.code != ERR_RESP(NO_PERMISSION))
        return -1;
    return err_set(err, why.code,
                   "%s. Run this on one of the first machines; if the cluster has users, as a super user whose current "
                   "secret is in the configuration file of the new machines",
                   why.text);
}

static int check_fits(struct shard_addition *n, const char *model, struct err *err)
{
    struct shard_change *s = &n->shard;
    struct rmq_brokers masters;
    if (check_all_run(n, err) || rmq_masters(&s->a->client, NULL, &masters, err) ||
        check_no_mirror(&s->a->client, &masters, err) || shard_await(s, replicas_respond, err) ||
        check_identity(n, err) || shard_await(s, is_whole, err))
        return -1;
    return shard_check_settings(s, model, n->peers, err);
}

/* ---- admitting ---- */

/* A name server that is down learns of the brokers when it is back. */
static int is_listed(struct shard_change *s, struct err *err)
{
    struct rmq_client *c = &s->a->client;
    const char *all = c->namesrv;
    struct cluster_info info;
    int rc = shard_find_masters(s, err);
    for (struct str rest = str_from(all), address; rc == 0 && str_item(&rest, ';', &address);) {
        c->namesrv = shard_text(s, address);
        if (rmq_cluster(c, &info, IGNORED))
            continue;
        for (const struct rmq_copies *g = s->groups; rc == 0 && g < s->groups + s->count; g++) {
            const struct broker_data *b = cluster_info_broker(&info, g->broker_name);
            if (b == NULL || str_is_null(broker_data_master(b)) || b->addr_count < g->in_sync_count)
                rc = err_set(err, EAGAIN, "the name server %s does not list %.*s yet", c->namesrv,
                             STR_ARG(g->broker_name));
        }
    }
    c->namesrv = all;
    return rc;
}

/* Brokers need some seconds to register, so only the end of the wait is a reason to look into it. */
static int await_listed(struct shard_change *s, struct err *err)
{
    if (shard_await(s, is_listed, err) == 0)
        return 0;
    const struct err why = *err;
    return err_set(err, why.code, "%s. The log of the shard's machines says why; the same command continues", why.text);
}

static int give_all(struct shard_change *s, struct err *err)
{
    const char *model;
    if (shard_find_masters(s, err) || find_model(LIST_ENTRY(s, struct shard_addition, shard), &model, err))
        return -1;
    return shard_give_keys(s, model, err) || shard_give_tables(s, model, err) ? -1 : 0;
}

/* Shards forward messages to each other, which they can once each has read the hosts. The new one can read them only after
 * the first machines have. */
static void await_other_shards(const struct shard_addition *n, int64_t entered_ms)
{
    const size_t others = n->all.count - (rmq_shard(&n->all, n->shard.entry.name) != NULL);
    const int64_t left_ms = entered_ms + INT64_C(3) * MACHINES_READ_MS - clock_mono_ms();
    if (others && left_ms > 0)
        thread_sleep_ms(left_ms);
}

static int admit(struct shard_addition *n, struct err *err)
{
    struct shard_change *s = &n->shard;
    const struct shard_entry *known = rmq_shard(&n->all, s->entry.name);
    const bool is_admitted = known && known->id == s->id && shard_is_admitted(known);
    const char *model;
    if (!is_admitted && (find_model(n, &model, err) || check_fits(n, model, err)))
        return -1;
    s->entry.id = s->id;
    if (args_has(&s->a->args, "dry-run"))
        return output_progress(&s->a->out, "shard %.*s fits the cluster, and would add the replica groups %.*s",
                               STR_ARG(s->entry.name), STR_ARG(s->brokers));
    /* Also for an admitted shard, whose machines may have other addresses now. */
    if (rmq_add_shard_hosts(&s->a->client, &s->entry, STR_NULL, s->controllers, err))
        return -1;
    const int64_t entered_ms = clock_mono_ms();
    if (!is_admitted && shard_await(s, give_all, err))
        return -1;
    /* The former machines may come back, and must not take messages then. */
    if (known && known->id != s->id &&
        (shard_await(s, shard_catch_up, err) || rmq_set_shard_removed(&s->a->client, known, true, err)))
        return -1;
    /* Commands reach the shard once it is listed, but may have changed the cluster since the first copy. */
    if (shard_set_state(s, SHARD_ACTIVE, err) || await_listed(s, err) || shard_await(s, give_all, err))
        return -1;
    await_other_shards(n, entered_ms);
    return output_progress(&s->a->out, "shard %.*s is in the cluster, with its users, groups and settings: %.*s",
                           STR_ARG(s->entry.name), STR_ARG(s->brokers));
}

static const struct arg_option add_options[] = {
    {"m", "machine", "HOST:PORT", true, "any machine of the shard, as in its --peers"},
    {NULL, "accept-risks", NULL, false, "also move topics that are not ordered, but have sharding keys"},
    {NULL, "no-topics", NULL, false, "move no topic there; new topics use it all the same"},
    {NULL, "replace", NULL, false, "the machines were recovered or restored, and take the place of that shard"},
    {OPT_QUEUES_WAIT},
    {OPT_SHARD_TIMEOUT},
};

static int add_shard(struct admin *a, struct err *err)
{
    struct shard_addition n = {{a}};
    if (find_peers(&n, err) || rmq_shards(&a->client, &n.all, err))
        return -1;
    if (shard_await(&n.shard, find_new, err) || admit(&n, err))
        return explain_refusal(err);
    if (args_has(&a->args, "no-topics"))
        return 0;
    return shard_take_topics(&n.shard, &n.all, err);
}

/* ---- shardList ---- */

static void print_shard(struct admin *a, const struct rmq_shards *all, const struct shard_entry *e,
                        const struct cluster_info *info)
{
    struct str *hosts = need(arena_calloc(&a->client.arena, (cluster_info_count(info) + 1) * sizeof *hosts));
    size_t count = 0, masters = 0;
    for (const struct broker_data *b = info->brokers; b < info->brokers + info->broker_count; b++) {
        if (rmq_shard_of(all, b->broker_name) != e)
            continue;
        masters += !str_is_null(broker_data_master(b));
        for (size_t i = 0; i < b->addr_count; i++)
            if (!str_among(hosts, count, address_host(b->addrs[i].addr)))
                hosts[count++] = address_host(b->addrs[i].addr);
    }
    qsort(hosts, count, sizeof *hosts, str_order);
    output_cells(&a->out, CELL(e->name), CELL(str_from(shard_state_names[e->state])), CELL(masters),
                 CELL(count ? need_str(arena_join(&a->client.arena, ",", hosts, count)) : STR_LIT("-")));
}

static int list_shards(struct admin *a, struct err *err)
{
    static const struct column columns[] = {{"#Shard", "shard", -20},
                                            {"#State", "state", -10},
                                            {"#Masters", "masters", -10},
                                            {"#Machines", "machines", -0}};
    struct rmq_shards all;
    struct cluster_info info;
    if (rmq_shards(&a->client, &all, err) || rmq_cluster(&a->client, &info, err))
        return -1;
    output_table(&a->out, "shards", columns, sizeof columns / sizeof columns[0]);
    print_shard(a, &all, rmq_shard_of(&all, STR_NULL), &info);
    for (size_t i = 0; i < all.count; i++)
        print_shard(a, &all, &all.items[i], &info);
    return output_table_end(&a->out);
}

static const struct admin_command commands[] = {
    {"addShard", "add the machines of a further --peers list to the cluster, and give them a part of its topics",
     OPTIONS(add_options), add_shard, .changes = CHANGES_NAMED_GROUPS},
    {"shardList", "list the shards of the cluster, with their running machines", NULL, 0, list_shards},
};

const struct admin_table admin_shard_commands = ADMIN_TABLE(commands);
