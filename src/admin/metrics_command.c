/* exportMetrics: writes versions, load and sizes of a cluster to a JSON file. */
#include "admin/admin_int.h"
#include "client/admin/broker.h"
#include "client/admin/connection.h"
#include "client/admin/group.h"
#include "client/admin/topic.h"
#include "message/topic_names.h"

#include <stdio.h>

static const struct arg_option options[] = {
    {"c", "clusterName", "CLUSTER", true, "cluster"},
    {OPT_EXPORT_DIR},
};

struct load {
    double normal_in, normal_out, transactions, scheduled; /* messages per second */
    int64_t day_in, day_out, day_transactions, day_scheduled;
};

static int64_t yesterday(const struct kv_table *t, const char *kind)
{
    char key[64];
    int64_t end = 0, begin = 0;
    snprintf(key, sizeof key, "%sTodayMorning", kind);
    str_to_i64(kv_table_get(t, str_from(key)), &end);
    snprintf(key, sizeof key, "%sYesterdayMorning", kind);
    str_to_i64(kv_table_get(t, str_from(key)), &begin);
    return end - begin;
}

static struct load load_of(struct admin *a, const char *address, const struct kv_table *info)
{
    struct rmq_rate transactions = {0}, scheduled = {0};
    struct err ignored; /* brokers leave out counters that are zero */
    rmq_broker_rate(&a->client, address, "TOPIC_PUT_NUMS", STR_LIT(TRANSACTION_HALF_TOPIC), &transactions, &ignored);
    rmq_broker_rate(&a->client, address, "TOPIC_PUT_NUMS", STR_LIT(SCHEDULE_TOPIC), &scheduled, &ignored);
    return (struct load){
        .normal_in = kv_table_double(info, "putTps"),
        .normal_out = kv_table_double(info, "getTransferredTps"),
        .transactions = transactions.tps,
        .scheduled = scheduled.tps,
        .day_in = yesterday(info, "msgPutTotal"),
        .day_out = yesterday(info, "msgGetTotal"),
        .day_transactions = transactions.today,
        .day_scheduled = scheduled.today,
    };
}

static void add_load(struct load *sum, const struct load *l)
{
    sum->normal_in += l->normal_in;
    sum->normal_out += l->normal_out;
    sum->transactions += l->transactions;
    sum->scheduled += l->scheduled;
    sum->day_in += l->day_in;
    sum->day_out += l->day_out;
    sum->day_transactions += l->day_transactions;
    sum->day_scheduled += l->day_scheduled;
}

static void write_days(struct jw *w, const char *name, const struct load *l)
{
    jw_kobject(w, name);
    jw_members(w, JW("normalOneDayInNum", l->day_in), JW("normalOneDayOutNum", l->day_out),
               JW("transOneDayInNum", l->day_transactions), JW("scheduleOneDayInNum", l->day_scheduled));
    jw_end_object(w);
}

/* Writes the languages and versions of the consumers, each combination once. */
static void write_clients(struct admin *a, struct jw *w, const struct group_config_wrapper *groups)
{
    struct buf seen = {0}; /* languages and versions already written: "JAVA%V5_3_2\n" ... */
    jw_karray(w, "clientInfo");
    for (size_t i = 0; i < groups->group_count; i++) {
        struct rmq_consumers c;
        if (rmq_is_system_group(groups->groups[i].name) ||
            rmq_consumers(&a->client, NULL, groups->groups[i].name, &c, IGNORED))
            continue;
        for (size_t j = 0; j < c.clients.count; j++) {
            const struct rmq_connection *k = &c.clients.items[j];
            const char *line = arena_printf(&a->client.arena, "%.*s%%%.*s\n", STR_ARG(k->language),
                                            STR_ARG(admin_version(a, k->version)));
            if (line == NULL || str_find(buf_str(&seen), str_from(line)) >= 0)
                continue;
            buf_add_str(&seen, str_from(line));
            jw_str(w, str_make(line, strlen(line) - 1));
        }
    }
    jw_end_array(w);
    buf_free(&seen);
}

static int write_quota(struct admin *a, struct jw *w, const char *address, const struct kv_table *info,
                       const struct load *l, size_t groups, struct err *err)
{
    struct topic_config_wrapper topics;
    if (rmq_user_topic_configs(&a->client, address, false, &topics, err))
        return -1;
    jw_kobject(w, "runtimeQuota");
    jw_kobject(w, "diskRatio");
    jw_members(w, JW("commitLogDiskRatio", kv_table_get(info, STR_LIT("commitLogDiskRatio"))),
               JW("consumeQueueDiskRatio", kv_table_get(info, STR_LIT("consumeQueueDiskRatio"))));
    jw_end_object(w);
    jw_kobject(w, "tps");
    jw_members(w, JW_DOUBLE("normalInTps", l->normal_in), JW_DOUBLE("normalOutTps", l->normal_out),
               JW_DOUBLE("transInTps", l->transactions), JW_DOUBLE("scheduleInTps", l->scheduled));
    jw_end_object(w);
    write_days(w, "oneDayNum", l);
    jw_members(w, JW("messageAverageSize", kv_table_get(info, STR_LIT("putMessageAverageSize"))),
               JW("topicSize", topics.topic_count), JW("groupSize", groups));
    jw_end_object(w);
    return 0;
}

static int write_broker(struct admin *a, struct jw *w, const struct rmq_broker *b, struct load *sum, struct err *err)
{
    struct kv_table info;
    struct group_config_wrapper groups;
    size_t own = 0;
    if (rmq_runtime_info(&a->client, b->address, &info, err) || rmq_group_configs(&a->client, b->address, &groups, err))
        return -1;
    const struct load l = load_of(a, b->address, &info);
    add_load(sum, &l);
    for (size_t i = 0; i < groups.group_count; i++)
        own += !rmq_is_system_group(groups.groups[i].name);
    jw_key(w, b->name);
    jw_begin_object(w);
    jw_kobject(w, "runtimeEnv");
    jw_kstr(w, "totalMemKBytes", kv_table_get(&info, STR_LIT("totalMemKBytes")));
    jw_end_object(w);
    if (write_quota(a, w, b->address, &info, &l, own, err))
        return -1;
    jw_kobject(w, "runtimeVersion");
    jw_kstr(w, "rocketmqVersion", kv_table_get(&info, STR_LIT("brokerVersionDesc")));
    write_clients(a, w, &groups);
    jw_end_object(w);
    jw_end_object(w);
    return 0;
}

static int export_metrics(struct admin *a, struct err *err)
{
    struct rmq_brokers masters;
    struct load sum = {0};
    struct buf text = {0};
    int rc = 0;
    if (rmq_masters(&a->client, admin_option(a, "clusterName"), &masters, err))
        return -1;
    struct jw w = jw_pretty_to(&text);
    jw_begin_object(&w);
    jw_kobject(&w, "evaluateReport");
    for (size_t i = 0; rc == 0 && i < masters.count; i++)
        rc = write_broker(a, &w, &masters.items[i], &sum, err);
    jw_end_object(&w);
    jw_kobject(&w, "totalData");
    jw_kobject(&w, "totalTps");
    jw_members(&w, JW_DOUBLE("totalNormalInTps", sum.normal_in), JW_DOUBLE("totalNormalOutTps", sum.normal_out),
               JW_DOUBLE("totalTransInTps", sum.transactions), JW_DOUBLE("totalScheduleInTps", sum.scheduled));
    jw_end_object(&w);
    write_days(&w, "totalOneDayNum", &sum);
    jw_end_object(&w);
    jw_end_object(&w);
    rc = rc ? rc : export_save(a, "metrics.json", &text, err);
    buf_free(&text);
    return rc;
}

static const struct admin_command commands[] = {
    {"exportMetrics", "write versions, load and sizes of a cluster to a JSON file", OPTIONS(options), export_metrics},
};
const struct admin_table admin_metrics_commands = ADMIN_TABLE(commands);
