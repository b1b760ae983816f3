/* Commands that show clusters and brokers, and delete expired files. */
#include "admin/admin_int.h"
#include "client/admin/broker.h"
#include "os/clock.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

/* ---- clusterList ---- */

static const struct arg_option list_options[] = {
    {"m", "moreStats", NULL, false, "show message counts of yesterday and today instead"},
    {OPT_INTERVAL},
    {"c", "clusterName", "CLUSTER", false, "only this cluster"},
};

static struct str text_of(const struct kv_table *t, const char *key, const char *otherwise)
{
    struct str value = kv_table_get(t, str_from(key));
    return str_is_null(value) ? str_from(otherwise) : value;
}

/* Prints a rate. In text output, the state of the thread pools follows it. */
static void load_cell(struct admin *a, double rate, const char *load)
{
    const char *text = arena_printf(&a->client.arena, "%9.2f%s", rate, load ? load : "");
    if (a->out.json)
        output_cells(&a->out, CELL_DOUBLE(2, rate));
    else
        output_cells(&a->out, CELL(text ? text : ""));
}

static void print_base(struct admin *a, struct str cluster, struct str name, const struct broker_addr *b,
                       const struct kv_table *t)
{
    struct arena *m = &a->client.arena;
    int64_t earliest = kv_table_i64(t, "earliestMessageTimeStamp");
    double hours = earliest > 0 ? (double)(clock_wall_ms() - earliest) / 3600000.0 : 0;
    const char *timer = arena_printf(m, "%lld-%lld(%.1fw, %.1f, %.1f)", (long long)kv_table_i64(t, "timerReadBehind"),
                                     (long long)kv_table_i64(t, "timerOffsetBehind"),
                                     (double)kv_table_i64(t, "timerCongestNum") / 10000,
                                     kv_table_double(t, "timerEnqueueTps"), kv_table_double(t, "timerDequeueTps"));
    output_cells(&a->out, CELL(cluster), CELL(name), CELL(b->id), CELL(b->addr),
                 CELL(text_of(t, "brokerVersionDesc", "")));
    load_cell(a, kv_table_double(t, "putTps"),
              arena_printf(m, "(%.*s,%.*sms)", STR_ARG(text_of(t, "sendThreadPoolQueueSize", "")),
                           STR_ARG(text_of(t, "sendThreadPoolQueueHeadWaitTimeMills", ""))));
    load_cell(a, kv_table_double(t, "getTransferredTps"),
              arena_printf(m, "(%.*s,%.*sms|%.*s,%.*sms)", STR_ARG(text_of(t, "pullThreadPoolQueueSize", "")),
                           STR_ARG(text_of(t, "pullThreadPoolQueueHeadWaitTimeMills", "")),
                           STR_ARG(text_of(t, "ackThreadPoolQueueSize", "N")),
                           STR_ARG(text_of(t, "ackThreadPoolQueueHeadWaitTimeMills", "N"))));
    output_cells(&a->out, CELL(timer ? timer : ""), CELL(kv_table_i64(t, "pageCacheLockTimeMills")),
                 CELL_DOUBLE(2, hours), CELL_DOUBLE(4, kv_table_double(t, "commitLogDiskRatio")));
    bool active = str_ieq(text_of(t, "brokerActive", ""), STR_LIT("true"));
    output_cells(&a->out, CELL(active ? "true" : "false"), CELL_BOOL(active), CELL(kv_table_i64(t, "timerReadBehind")),
                 CELL(kv_table_i64(t, "timerOffsetBehind")), CELL(text_of(t, "crocketVersion", "")));
}

static void print_more(struct admin *a, struct str cluster, struct str name, const struct broker_addr *b,
                       const struct kv_table *t)
{
    int64_t put = kv_table_i64(t, "msgPutTotalTodayMorning"), got = kv_table_i64(t, "msgGetTotalTodayMorning");
    output_cells(&a->out, CELL(cluster), CELL(name), CELL(put - kv_table_i64(t, "msgPutTotalYesterdayMorning")),
                 CELL(got - kv_table_i64(t, "msgGetTotalYesterdayMorning")),
                 CELL(kv_table_i64(t, "msgPutTotalTodayNow") - put),
                 CELL(kv_table_i64(t, "msgGetTotalTodayNow") - got));
}

/* Prints all brokers with the same name. If one does not answer, its cells are empty. */
static void print_broker(struct admin *a, struct str cluster, const struct broker_data *b)
{
    for (size_t i = 0; i < b->addr_count; i++) {
        struct kv_table info = {0};
        const char *address = arena_strz(&a->client.arena, b->addrs[i].addr);
        if (address == NULL || rmq_runtime_info(&a->client, address, &info, IGNORED))
            info = (struct kv_table){0};
        (args_has(&a->args, "moreStats") ? print_more : print_base)(a, cluster, b->broker_name, &b->addrs[i], &info);
    }
}

static int print_clusters(struct admin *a, struct err *err)
{
    static const struct column base[] = {{"#Cluster Name", "clusterName", -22},
                                         {"#Broker Name", "brokerName", -22},
                                         {"#BID", "brokerId", -4},
                                         {"#Addr", "addr", -22},
                                         {"#Version", "version", -16},
                                         {"#InTPS(LOAD)", "inTps", 16},
                                         {"#OutTPS(LOAD)", "outTps", 30},
                                         {"#Timer(Progress)", "timer", -22},
                                         {"#PCWait(ms)", "pageCacheWaitMs", 11},
                                         {"#Hour", "hours", -12},
                                         {"#SPACE", "space", -8},
                                         {"#ACTIVATED", "activated", -10},
                                         {NULL, "active", 0},
                                         {NULL, "timerReadBehind", 0},
                                         {NULL, "timerOffsetBehind", 0},
                                         {NULL, "crocketVersion", 0}};
    static const struct column more[] = {
        {"#Cluster Name", "clusterName", -16},    {"#Broker Name", "brokerName", -32},
        {"#InTotalYest", "inTotalYesterday", 14}, {"#OutTotalYest", "outTotalYesterday", 14},
        {"#InTotalToday", "inTotalToday", 14},    {"#OutTotalToday", "outTotalToday", 14}};
    struct str only = admin_text(a, "clusterName");
    struct cluster_info info;
    if (rmq_cluster(&a->client, &info, err))
        return -1;
    if (args_has(&a->args, "moreStats"))
        output_table(&a->out, "brokers", more, 6);
    else
        output_table(&a->out, "brokers", base, 16);
    for (size_t i = 0; i < info.cluster_count; i++) {
        const struct cluster_brokers *c = &info.clusters[i];
        for (size_t j = 0; j < c->broker_name_count && (str_is_null(only) || str_eq(c->cluster, only)); j++) {
            const struct broker_data *b = cluster_info_broker(&info, c->broker_names[j]);
            if (b)
                print_broker(a, c->cluster, b);
        }
    }
    return output_table_end(&a->out);
}

/* ---- brokerStatus ---- */

static const struct arg_option broker_options[] = {{OPT_BROKER}, {OPT_CLUSTER}};

static int broker_status(struct admin *a, struct err *err)
{
    static const struct column columns[] = {
        {"#Addr", "brokerAddr", -24}, {"#Key", "key", -32}, {"#Value", "value", -20}};
    struct rmq_brokers brokers;
    bool named = args_has(&a->args, "brokerAddr");
    if (admin_brokers(a, false, &brokers, err))
        return -1;
    output_rows(&a->out, "status", columns, 3);
    for (size_t i = 0; i < brokers.count; i++) {
        const char *address = brokers.items[i].address;
        struct kv_table info;
        if (rmq_runtime_info(&a->client, address, &info, err))
            return -1;
        if (info.pair_count)
            qsort(info.pairs, info.pair_count, sizeof *info.pairs, str_order);
        for (size_t j = 0; j < info.pair_count; j++) {
            struct kv_pair p = info.pairs[j];
            output_cells(&a->out, CELL(address), CELL(p.key), CELL(p.value));
            if (!named)
                output_text(&a->out, "%-24s ", address);
            output_text(&a->out, "%-32.*s: %.*s\n", STR_ARG(p.key), STR_ARG(p.value));
        }
    }
    return output_table_end(&a->out);
}

/* ---- haStatus ---- */

static const struct arg_option ha_options[] = {{OPT_BROKER}, {OPT_CLUSTER}, {OPT_INTERVAL}};

static int print_ha_status(struct admin *a, struct err *err)
{
    static const struct column columns[] = {{"#SlaveAddr", "slaveAddr", -32},
                                            {"#SlaveAckOffset", "slaveAckOffset", -16},
                                            {"#Diff", "diff", 16},
                                            {"#TransferSpeed(KB/s)", "transferKbPerSecond", 20},
                                            {"#Status", "status", 16},
                                            {"#TransferFromWhere", "transferFromWhere", 18}};
    struct rmq_brokers brokers;
    if (admin_brokers(a, false, &brokers, err))
        return -1;
    if (a->out.json && brokers.count > 1)
        return err_set(err, ARGS_WRONG, "--json shows one broker at a time; choose it with -b ADDR");
    for (size_t i = 0; i < brokers.count; i++) {
        struct rmq_ha_status ha;
        if (rmq_ha_status(&a->client, brokers.items[i].address, &ha, err))
            return -1;
        output_text(&a->out, "\n");
        output_str(&a->out, "#MasterAddr\t", "masterAddr", str_from(brokers.items[i].address));
        output_i64(&a->out, "#MasterCommitLogMaxOffset\t", "masterCommitLogMaxOffset", ha.log_end);
        output_i64(&a->out, "#SlaveNum\t", "slaveNum", (int64_t)ha.count);
        output_i64(&a->out, "#InSyncSlaveNum\t", "inSyncSlaveNum", ha.in_sync);
        output_table(&a->out, "slaves", columns, 6);
        for (size_t j = 0; j < ha.count; j++) {
            const struct rmq_replica *r = &ha.replicas[j];
            output_cells(&a->out, CELL(r->address), CELL(r->acked_offset), CELL(r->behind),
                         CELL_DOUBLE(2, (double)r->bytes_per_second / 1024), CELL(r->in_sync ? "OK" : "Fall Behind"),
                         CELL(r->sent_from));
        }
        output_table_end(&a->out);
    }
    return 0;
}

/* ---- cleanExpiredCQ, cleanUnusedTopic, deleteExpiredCommitLog ---- */

static const struct arg_option clean_options[] = {{OPT_BROKER}, {OPT_IN_CLUSTER}, {OPT_AND_CLUSTER}};

static int clean_on(struct admin *a, const struct rmq_broker *b, void *arg, struct err *err)
{
    if (rmq_clean_broker(&a->client, b->address, (enum rmq_cleaning)a->command->variant, err))
        return -1;
    return a->out.json ? output_done(&a->out, b->address, "%s: success", b->address) : 0;
}

static int clean(struct admin *a, struct err *err)
{
    struct rmq_brokers brokers;
    if (admin_brokers(a, true, &brokers, err) || admin_change_each(a, &brokers, clean_on, NULL, err))
        return -1;
    output_text(&a->out, "success\n"); /* printed once for all brokers, as scripts expect it */
    return 0;
}

static const struct admin_command commands[] = {
    {"clusterList", "list clusters with their brokers", OPTIONS(list_options), print_clusters, .repeats = true},
    {"brokerStatus", "show the runtime status of brokers", OPTIONS(broker_options), broker_status},
    {"haStatus", "show the replication of a broker", OPTIONS(ha_options), print_ha_status, .repeats = true},
    {"cleanExpiredCQ", "delete consume queue files without messages", OPTIONS(clean_options), clean,
     RMQ_CLEAN_EXPIRED_QUEUES, .changes = CHANGES_MASTERS},
    {"deleteExpiredCommitLog", "delete expired commit log files now", OPTIONS(clean_options), clean,
     RMQ_CLEAN_EXPIRED_LOG, .changes = CHANGES_MASTERS},
    {"cleanUnusedTopic", "delete the consume queues of deleted topics", OPTIONS(clean_options), clean,
     RMQ_CLEAN_UNUSED_TOPICS, .changes = CHANGES_MASTERS},
};
const struct admin_table admin_cluster_commands = ADMIN_TABLE(commands);
