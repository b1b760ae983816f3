/* Commands for controllers, and for the masters that they elect. */
#include "admin/admin_int.h"
#include "admin/cluster/machines.h"
#include "admin/cluster/replica_group.h"
#include "client/admin/controller.h"

#include "base/need.h"
#include <errno.h>

#define OPT_CONTROLLER "a", "controllerAddress", "ADDR", true, "address of a controller"

static const char *controller(struct admin *a)
{
    struct str all = str_from(args_get(&a->args, "controllerAddress")), first = STR_LIT("");
    str_split(&all, ';', &first);
    return arena_strz(&a->client.arena, str_trim(first));
}

/* Removes the first address from a list "a:1;b:2" and returns it, or NULL if the list is empty. */
static const char *next_controller(struct admin *a, struct str *rest)
{
    struct str one;
    return str_item(rest, ';', &one) ? arena_strz(&a->client.arena, one) : NULL;
}

static struct str or_null(struct str s)
{
    return str_is_null(s) ? STR_LIT("null") : s;
}

/* ---- getControllerMetaData ---- */

static const struct arg_option metadata_options[] = {{OPT_CONTROLLER}};

static int get_metadata(struct admin *a, struct err *err)
{
    static const struct column peers[] = {{"#Peer", "peer", -40}};
    struct rmq_controllers all;
    struct str rest, one;
    if (rmq_controllers(&a->client, controller(a), &all, err))
        return -1;
    output_text(&a->out, "\n");
    output_str(&a->out, "#ControllerGroup\t", "controllerGroup", or_null(all.group));
    output_str(&a->out, "#ControllerLeaderId\t", "controllerLeaderId", or_null(all.leader_id));
    output_str(&a->out, "#ControllerLeaderAddress\t", "controllerLeaderAddress", or_null(all.leader_address));
    output_rows(&a->out, "peers", peers, 1);
    for (rest = all.peers; str_split(&rest, ';', &one);) {
        if (one.len == 0)
            continue;
        output_cells(&a->out, CELL(one));
        output_text(&a->out, "#Peer:\t%.*s\n", STR_ARG(one));
    }
    return output_table_end(&a->out);
}

/* ---- getSyncStateSet ---- */

static const struct arg_option sync_options[] = {
    {OPT_CONTROLLER},
    {"c", "clusterName", "CLUSTER", false, "all brokers of this cluster"},
    {"b", "brokerName", "NAME", false, "only this broker"},
    {OPT_INTERVAL},
};

/* Finds the broker names given by -b NAME or -c CLUSTER. */
static int broker_names(struct admin *a, struct str **names, size_t *count, struct err *err)
{
    struct str cluster = admin_text(a, "clusterName"), name = admin_text(a, "brokerName");
    struct cluster_info info;
    if (str_is_null(name) && str_is_null(cluster))
        return err_set(err, EINVAL, "%s needs -b NAME or -c CLUSTER", a->command->name);
    *count = 0;
    if (str_is_null(name) && rmq_cluster(&a->client, &info, err))
        return -1;
    for (size_t i = 0; str_is_null(name) && i < info.cluster_count; i++) {
        if (!str_eq(info.clusters[i].cluster, cluster))
            continue;
        *names = info.clusters[i].broker_names;
        *count = info.clusters[i].broker_name_count;
        return 0;
    }
    *names = arena_alloc(&a->client.arena, sizeof name);
    if (str_is_null(name) || *names == NULL)
        return err_set(err, ENOENT, "there is no cluster %.*s", STR_ARG(cluster));
    **names = name;
    *count = 1;
    return 0;
}

static void print_copy(struct admin *a, const struct rmq_copy *r)
{
    output_cells(&a->out, CELL(r->broker_name), CELL(r->id), CELL(r->address),
                 CELL(r->alive ? STR_LIT("true") : STR_LIT("false")),
                 CELL(r->in_sync ? STR_LIT("true") : STR_LIT("false")));
    output_text(&a->out, "\n%s:\tReplicaIdentity{brokerName='%.*s', brokerId=%lld, brokerAddress='%.*s', alive=%s}\n",
                r->in_sync ? "InSyncReplica" : "NotInSyncReplica", STR_ARG(r->broker_name), (long long)r->id,
                STR_ARG(r->address), r->alive ? "true" : "false");
}

static int print_sync(struct admin *a, struct err *err)
{
    static const struct column columns[] = {{"#Broker Name", "brokerName", -22},
                                            {"#BID", "brokerId", -4},
                                            {"#Addr", "addr", -22},
                                            {"#Alive", "alive", -6},
                                            {"#In Sync", "inSync", -6}};
    struct str *names;
    struct rmq_copies *sets;
    size_t name_count, count;
    if (broker_names(a, &names, &name_count, err) ||
        rmq_copies(&a->client, controller(a), names, name_count, &sets, &count, err))
        return -1;
    output_rows(&a->out, "replicas", columns, 5);
    for (size_t i = 0; i < count; i++) {
        const struct rmq_copies *s = &sets[i];
        char master[24] = "null";
        if (s->master_id >= 0)
            master[fmt_i64(master, s->master_id)] = '\0';
        output_text(&a->out,
                    "\n#brokerName\t%.*s\n#MasterBrokerId\t%s\n#MasterAddr\t%.*s\n#MasterEpoch\t%d\n"
                    "#SyncStateSetEpoch\t%d\n#SyncStateSetNums\t%zu\n",
                    STR_ARG(s->broker_name), master, STR_ARG(or_null(s->master_address)), s->master_epoch,
                    s->in_sync_epoch, s->in_sync_count);
        for (size_t k = 0; k < s->count; k++)
            print_copy(a, &s->items[k]);
    }
    return output_table_end(&a->out);
}

/* ---- electMaster ---- */

static const struct arg_option elect_options[] = {
    {OPT_CONTROLLER},
    {"b", "brokerId", "ID", true, "id of the new master"},
    {"bn", "brokerName", "NAME", true, "name of the broker"},
    {"c", "clusterName", "CLUSTER", true, "cluster of the broker"},
};

static int elect(struct admin *a, struct err *err)
{
    static const struct column columns[] = {{"#BID", "brokerId", -4}, {"#Addr", "addr", -22}};
    struct rmq_copies set;
    int32_t id = 0;
    struct str cluster = admin_text(a, "clusterName"), name = admin_text(a, "brokerName");
    if (admin_i32(a, "brokerId", 1, INT32_MAX, &id, err) ||
        rmq_elect_master(&a->client, controller(a), cluster, name, id, &set, err))
        return -1;
    output_text(&a->out, "\n");
    output_str(&a->out, "#ClusterName\t", "clusterName", cluster);
    output_str(&a->out, "#BrokerName\t", "brokerName", name);
    output_str(&a->out, "#BrokerMasterAddr\t", "masterAddress", set.master_address);
    output_i64(&a->out, "#MasterEpoch\t", "masterEpoch", set.master_epoch);
    output_i64(&a->out, "#SyncStateSetEpoch\t", "syncStateSetEpoch", set.in_sync_epoch);
    output_rows(&a->out, "brokers", columns, 2);
    for (size_t i = 0; i < set.count; i++) {
        output_cells(&a->out, CELL(set.items[i].id), CELL(set.items[i].address));
        output_text(&a->out, "\t#Broker\t%lld\t%.*s\n", (long long)set.items[i].id, STR_ARG(set.items[i].address));
    }
    return output_table_end(&a->out);
}

/* ---- switchMaster ---- */

static const struct arg_option switch_options[] = {
    {"b", "brokerName", "NAME", false, "the group (required, unless -m is given)"},
    {"m", "machine", "HOST", false, "instead of -b: move all masters and SDKs away from this machine, before it stops"},
    {"w", "wait", "SECONDS", false, "with -m: seconds for clients to update their routes (default 35)"},
    {"t", "timeout", "SECONDS", false,
     "with -m: seconds for SDKs to finish the messages that it has delivered (default 600)"},
    {"i", "brokerId", "ID", false,
     "id of the new master (default: the healthy in-sync broker with the best election priority)"},
};

/* Explains why a group has no master. Controllers do not elect a broker that may lack messages; an operator can, with
 * the command in the error text. */
static int no_master(const struct replica_group *g, struct err *err)
{
    const struct rmq_copy *any = NULL;
    for (size_t i = 0; any == NULL && i < g->set.count; i++)
        any = g->set.items[i].alive ? &g->set.items[i] : NULL;
    if (any == NULL)
        return err_set(err, ENOENT, "%.*s has no master, and none of its brokers runs: start them", STR_ARG(g->name));
    return err_set(
        err, ENOENT,
        "%.*s has no master: it waits for a broker that may have more messages. Start the others; if they are gone "
        "for good, begin without them: crocket admin electMaster -a %s -c %.*s -bn %.*s -b %lld",
        STR_ARG(g->name), g->controller, STR_ARG(g->cluster), STR_ARG(g->name), (long long)any->id);
}

static int switch_master(struct admin *a, struct err *err)
{
    struct str name = admin_text(a, "brokerName");
    struct replica_group g;
    int32_t id = 0;
    if (args_has(&a->args, "machine"))
        return machine_drain(a, err);
    if (str_is_null(name))
        return err_set(err, ARGS_WRONG, "option -b/--brokerName is missing (the group)");
    if (admin_i32(a, "brokerId", 1, INT32_MAX, &id, err) || replica_group_find(&a->client, name, &g, err))
        return -1;
    const struct rmq_copy *next =
        id ? replica_group_by_id(&g, id) : replica_group_best(&a->client, &g, g.set.master_address);
    if (next == NULL && id)
        return err_set(err, ENOENT, "%.*s has no broker %d: getSyncStateSet shows their ids", STR_ARG(name), id);
    if (next == NULL && g.set.master_id < 0)
        return no_master(&g, err);
    if (next == NULL)
        return err_set(err, ENOENT,
                       "no other broker of %.*s is in sync with its master, and healthy: try again when one is",
                       STR_ARG(name));
    if (next->id != g.set.master_id && replica_group_switch(&a->client, &g, next->id, err))
        return -1;
    output_str(&a->out, "the master of", "brokerName", name);
    output_str(&a->out, "was", "before", or_null(g.set.master_address));
    output_str(&a->out, "is now", "masterAddress", next->address);
    return 0;
}

/* ---- cleanBrokerMetadata ---- */

static const struct arg_option clean_options[] = {
    {OPT_CONTROLLER},
    {"b", "brokerControllerIdsToClean", "IDS", false, "ids of brokers to remove: 1;2;3 (default: all with that name)"},
    {"bn", "brokerName", "NAME", true, "name of the brokers"},
    {"c", "clusterName", "CLUSTER", false, "cluster of the brokers; required without -l"},
    {"l", "cleanLivingBroker", NULL, false, "remove running brokers too"},
};

static int clean(struct admin *a, struct err *err)
{
    struct str cluster = admin_text(a, "clusterName"), name = admin_text(a, "brokerName");
    bool living = args_has(&a->args, "cleanLivingBroker");
    if (!living && str_blank(cluster))
        return err_set(err, EINVAL, "cleanLivingBroker option is false, clusterName option can not be empty.");
    if (rmq_clean_copies(&a->client, controller(a), cluster, name, admin_text(a, "brokerControllerIdsToClean"), living,
                         err))
        return -1;
    return output_line(&a->out, "clear broker %.*s metadata from controller success! ", STR_ARG(name));
}

/* ---- getControllerConfig, updateControllerConfig ---- */

static const struct arg_option config_options[] = {
    {"a", "controllerAddress", "ADDRS", true, "controllers: host:port;host:port"}};

static int get_config(struct admin *a, struct err *err)
{
    struct str rest = str_from(args_get(&a->args, "controllerAddress")), text;
    admin_config_begin(a);
    for (const char *address; (address = next_controller(a, &rest));)
        if (rmq_controller_config(&a->client, address, &text, err) || admin_print_config(a, "", address, text, err))
            return -1;
    return output_table_end(&a->out);
}

static const struct arg_option update_options[] = {
    {"a", "controllerAddress", "ADDRS", true, "controllers: host:port;host:port"},
    {"k", "key", "KEY", true, "configuration key"},
    {"v", "value", "VALUE", true, "its new value"},
};

static int update_config(struct admin *a, struct err *err)
{
    struct str rest = str_from(args_get(&a->args, "controllerAddress"));
    const char *key = admin_option(a, "key"), *value = args_get(&a->args, "value"), *done = "";
    struct rmq_tally t = {.outcome = "controllers were not changed"};
    for (const char *address; (address = next_controller(a, &rest));)
        if (rmq_tally(&a->client, &t, &(struct rmq_broker){address},
                      rmq_update_controller_config(&a->client, address, key, value, &t.why)))
            done = need(arena_printf(&a->client.arena, "%s%s%s", done, done[0] ? ", " : "", address));
    if (rmq_tally_end(&t, err))
        return -1;
    output_line(&a->out, "update controller config success![%s]", done);
    return output_line(&a->out, "%s : %s", key, value);
}

/* ---- getBrokerEpoch ---- */

static const struct arg_option epoch_options[] = {
    {"c", "clusterName", "CLUSTER", false, "all brokers of this cluster"},
    {"b", "brokerName", "NAME", false, "only the brokers of this name"},
    {OPT_INTERVAL},
};

static int print_broker_epochs(struct admin *a, struct str address, struct err *err)
{
    struct rmq_epochs e;
    if (rmq_broker_epochs(&a->client, arena_strz(&a->client.arena, address), &e, err))
        return -1;
    output_text(&a->out, "\n#clusterName\t%.*s\n#brokerName\t%.*s\n#brokerAddr\t%.*s\n#brokerId\t%lld",
                STR_ARG(e.cluster), STR_ARG(e.broker_name), STR_ARG(address), (long long)e.broker_id);
    for (size_t i = 0; i < e.count; i++) {
        output_cells(&a->out, CELL(e.broker_name), CELL(e.broker_id), CELL(address), CELL(e.items[i].epoch),
                     CELL(e.items[i].start), CELL(e.items[i].end));
        output_text(&a->out, "\n#Epoch: EpochEntry{epoch=%lld, startOffset=%lld, endOffset=%lld}",
                    (long long)e.items[i].epoch, (long long)e.items[i].start, (long long)e.items[i].end);
    }
    output_text(&a->out, "\n");
    return 0;
}

static int print_epochs(struct admin *a, struct err *err)
{
    static const struct column columns[] = {
        {"#Broker Name", "brokerName", -22}, {"#BID", "brokerId", -4},  {"#Addr", "addr", -22}, {"#Epoch", "epoch", -6},
        {"#Start", "startOffset", -20},      {"#End", "endOffset", -20}};
    struct str *names;
    size_t count;
    struct cluster_info info;
    if (broker_names(a, &names, &count, err) || rmq_cluster(&a->client, &info, err))
        return -1;
    output_rows(&a->out, "epochs", columns, 6);
    for (size_t i = 0; i < count; i++) {
        const struct broker_data *b = cluster_info_broker(&info, names[i]);
        if (b == NULL)
            return err_set(err, ENOENT, "the name servers know no broker %.*s", STR_ARG(names[i]));
        for (size_t k = 0; k < b->addr_count; k++)
            if (print_broker_epochs(a, b->addrs[k].addr, err))
                return -1;
    }
    return output_table_end(&a->out);
}

static const struct admin_command commands[] = {
    {"getControllerMetaData", "list the controllers and show their leader", OPTIONS(metadata_options), get_metadata},
    {"getSyncStateSet", "show masters and their in-sync replicas", OPTIONS(sync_options), print_sync, .repeats = true},
    {"electMaster", "elect a broker as master", OPTIONS(elect_options), elect},
    {"switchMaster", "move the master of a group to another broker, without failed sends", OPTIONS(switch_options),
     switch_master},
    {"cleanBrokerMetadata", "remove brokers from the metadata of the controllers", OPTIONS(clean_options), clean},
    {"getControllerConfig", "show the configuration of controllers", OPTIONS(config_options), get_config},
    {"updateControllerConfig", "change a configuration key of controllers", OPTIONS(update_options), update_config,
     .changes = CHANGES_SERVERS},
    {"getBrokerEpoch", "show the epochs of a broker: where in its log the master changed", OPTIONS(epoch_options),
     print_epochs, .repeats = true},
};
const struct admin_table admin_controller_commands = ADMIN_TABLE(commands);
