/* Commands that show the lag of consumer groups and the rates of topics. */
#include "admin/admin_int.h"
#include "admin/print/time_text.h"
#include "client/admin/broker.h"
#include "client/admin/connection.h"
#include "client/admin/group.h"
#include "client/admin/offset.h"
#include "client/admin/topic.h"
#include "message/topic_names.h"

#include <stdlib.h>

/* ---- consumerProgress ---- */

static const struct arg_option progress_options[] = {
    {"g", "groupName", "GROUP", false, "consumer group (default: all)"},
    {"t", "topicName", "TOPIC", false, "with -g: only this topic"},
    {"s", "showClientIP", "BOOL", false, "with -g: show which client has each queue (default false)"},
    {"c", "cluster", "CLUSTER", false, BY_TOPIC},
};

/* A client of a consumer group, and the queues that it consumes. */
struct queue_owner {
    struct str client_ip;
    struct rmq_consumer_info info;
};

static struct str ip_of(struct str client_id)
{
    const char *at = client_id.len ? memchr(client_id.ptr, '@', client_id.len) : NULL;
    return at ? str_make(client_id.ptr, (size_t)(at - client_id.ptr)) : client_id;
}

/* Asks every client of the group for its queues. Skips clients that do not answer. */
static size_t find_owners(struct admin *a, struct str group, struct queue_owner **out)
{
    struct rmq_consumers consumers;
    struct rmq_brokers brokers;
    size_t n = 0;
    if (rmq_consumers(&a->client, NULL, group, &consumers, IGNORED) ||
        rmq_group_brokers(&a->client, group, &brokers, IGNORED))
        return 0;
    *out = arena_calloc(&a->client.arena, (consumers.clients.count + 1) * sizeof **out);
    for (size_t i = 0; *out && i < consumers.clients.count; i++) {
        struct str id = consumers.clients.items[i].client_id;
        struct queue_owner *o = &(*out)[n];
        o->client_ip = ip_of(id);
        n += rmq_consumer_info(&a->client, brokers.items[0].address, group, id, false, &o->info, IGNORED) == 0;
    }
    return n;
}

static struct str owner_of(const struct queue_owner *owners, size_t n, const struct message_queue *q)
{
    for (size_t i = 0; i < n; i++)
        for (size_t j = 0; j < owners[i].info.queue_count; j++)
            if (message_queue_order(&owners[i].info.queues[j], q) == 0)
                return owners[i].client_ip;
    return STR_LIT("N/A");
}

static void queue_cells(struct admin *a, const struct rmq_queue_progress *q, const struct str *client)
{
    char time[TIME_TEXT];
    output_cells(&a->out, CELL(q->queue.topic), CELL(q->queue.broker_name), CELL(q->queue.id), CELL(q->broker_offset),
                 CELL(q->consumer_offset));
    if (client)
        output_cells(&a->out, CELL(*client));
    output_cells(&a->out, CELL(q->lag.messages), CELL(q->lag.in_flight),
                 CELL(q->consumed_ms ? time_text(q->consumed_ms, time) : "N/A"), CELL_MS(q->consumed_ms));
}

#define PROGRESS_PLACE                                                                                                 \
    {"#Topic", "topic", -64}, {"#Broker Name", "brokerName", -32}, {"#QID", "queueId", -4},                            \
        {"#Broker Offset", "brokerOffset", -20},                                                                       \
    {                                                                                                                  \
        "#Consumer Offset", "consumerOffset", -20                                                                      \
    }
#define PROGRESS_LAG                                                                                                   \
    {"#Diff", "diff", -20}, {"#Inflight", "inflight", -20}, {"#LastTime", "lastTime", -19},                            \
    {                                                                                                                  \
        NULL, "lastTimestamp", 0                                                                                       \
    }

static int one_group(struct admin *a, struct str group, struct err *err)
{
    static const struct column columns[] = {PROGRESS_PLACE, PROGRESS_LAG};
    static const struct column with_client[] = {PROGRESS_PLACE, {"#Client IP", "clientIP", -20}, PROGRESS_LAG};
    bool show_client = admin_flag(a, "showClientIP", false);
    struct queue_owner *owners = NULL;
    struct rmq_progress p;
    bool known = rmq_group_lag(&a->client, group, admin_text(a, "topicName"), &p, err) == 0;
    if (!known && p.count == 0)
        return -1;
    size_t owner_count = show_client ? find_owners(a, group, &owners) : 0;
    output_table(&a->out, "queues", show_client ? with_client : columns, show_client ? 10 : 9);
    for (size_t i = 0; i < p.count; i++) {
        const struct rmq_queue_progress *q = &p.queues[i];
        struct str client = show_client ? owner_of(owners, owner_count, &q->queue) : STR_NULL;
        queue_cells(a, q, show_client ? &client : NULL);
    }
    output_table_end(&a->out);
    if (!known)
        return -1;
    const struct lag_counts lag = rmq_progress_lag(&p);
    output_text(&a->out, "\n");
    output_double(&a->out, "Consume TPS:", "consumeTps", p.tps);
    output_i64(&a->out, "Consume Diff Total:", "diffTotal", lag.messages);
    output_i64(&a->out, "Consume Inflight Total:", "inflightTotal", lag.in_flight);
    return 0;
}

static int64_t least_version(const struct rmq_connections *clients)
{
    int64_t least = INT64_MAX;
    for (size_t i = 0; i < clients->count; i++)
        least = clients->items[i].version < least ? clients->items[i].version : least;
    return least;
}

static void group_row(struct admin *a, struct str group)
{
    struct rmq_progress p;
    struct rmq_consumers c = {0};
    bool known = rmq_group_lag(&a->client, group, STR_NULL, &p, IGNORED) == 0;
    bool online = rmq_consumers(&a->client, NULL, group, &c, IGNORED) == 0 && c.clients.count;
    const char *type = !online ? "" : str_eqz(c.consume_type, "CONSUME_ACTIVELY") ? "PULL" : "PUSH";
    bool has_model = online && str_eqz(c.consume_type, "CONSUME_PASSIVELY");
    output_cells(&a->out, CELL(group), CELL(online ? (int64_t)c.clients.count : 0),
                 CELL(online ? admin_version(a, least_version(&c.clients)) : STR_LIT("OFFLINE")), CELL(type),
                 CELL(has_model ? c.message_model : STR_LIT("")), CELL((int64_t)p.tps),
                 known ? CELL(rmq_progress_lag(&p).messages) : CELL_UNKNOWN(&a->out));
}

/* Adds the groups that consume, but have no retry topic. topics: sorted. */
static void proxied_group_rows(struct admin *a, const struct str *topics, size_t count)
{
    struct str *groups;
    size_t n;
    if (count == 0 || rmq_user_groups(&a->client, &groups, &n, IGNORED))
        return;
    for (size_t i = 0; i < n; i++) {
        const struct str retry = rmq_retry_topic(&a->client, groups[i]);
        struct rmq_progress p;
        if (bsearch(&retry, topics, count, sizeof *topics, str_order) == NULL &&
            (rmq_group_lag(&a->client, groups[i], STR_NULL, &p, IGNORED) == 0 || p.count))
            group_row(a, groups[i]);
    }
}

static int consumer_progress(struct admin *a, struct err *err)
{
    static const struct column columns[] = {
        {"#Group", "group", -64}, {"#Count", "count", -6}, {"#Version", "version", -24},     {"#Type", "type", -5},
        {"#Model", "model", -14}, {"#TPS", "tps", -7},     {"#Diff Total", "diffTotal", -10}};
    struct str group = admin_text(a, "groupName"), *topics;
    size_t count;
    if (!str_is_null(group))
        return one_group(a, group, err);
    if (rmq_topics(&a->client, &topics, &count, err))
        return -1;
    output_table(&a->out, "groups", columns, 7);
    for (size_t i = 0; i < count; i++)
        if (topic_is_retry(topics[i]))
            group_row(a, retry_topic_rest(topics[i]));
    proxied_group_rows(a, topics, count);
    return output_table_end(&a->out);
}

/* ---- brokerConsumeStats ---- */

static const struct arg_option consume_options[] = {
    {"b", "brokerAddr", "ADDR", true, "address of the broker"},
    {"t", "timeoutMillis", "MS", false, "ignored"},
    {"l", "level", "N", false, "only queues with at least this lag in messages (default 0)"},
    {"o", "order", "BOOL", false, "ordered topics only (default false)"},
};

static int broker_consume_stats(struct admin *a, struct err *err)
{
    static const struct column columns[] = {
        {"#Topic", "topic", -64},
        {"#Group", "group", -64},
        {"#Broker Name", "brokerName", -32},
        {"#QID", "queueId", -4},
        {"#Broker Offset", "brokerOffset", -20},
        {"#Consumer Offset", "consumerOffset", -20},
        {"#Diff", "diff", -20},
        {"#LastTime", "lastTime", -19},
        {NULL, "lastTimestamp", 0},
    };
    struct rmq_broker_progress all;
    int64_t level = 0;
    if (args_i64(&a->args, "level", 0, INT64_MAX, &level, err) ||
        rmq_broker_progress(&a->client, admin_option(a, "brokerAddr"), admin_flag(a, "order", false), &all, err))
        return -1;
    output_table(&a->out, "queues", columns, 9);
    for (size_t i = 0; i < all.count; i++)
        for (size_t j = 0; j < all.groups[i].count; j++) {
            const struct rmq_queue_progress *q = &all.groups[i].queues[j];
            char time[TIME_TEXT];
            bool consumed = q->consumer_offset > 0 || q->consumed_ms > 0;
            if (!consumed || q->lag.messages < level)
                continue;
            output_cells(&a->out, CELL(q->queue.topic), CELL(all.groups[i].group), CELL(q->queue.broker_name),
                         CELL(q->queue.id), CELL(q->broker_offset), CELL(q->consumer_offset), CELL(q->lag.messages),
                         CELL(q->consumed_ms > 0 ? time_text(q->consumed_ms, time) : "-"), CELL_MS(q->consumed_ms));
        }
    output_table_end(&a->out);
    output_text(&a->out, "\n");
    output_i64(&a->out, "Diff Total:", "totalDiff", all.lag);
    return 0;
}

/* ---- statsAll ---- */

static const struct arg_option stats_options[] = {
    {"a", "activeTopic", NULL, false, "only topics with messages in the last minute"},
    {"t", "topic", "TOPIC", false, "only this topic"},
};

static void consumed_row(struct admin *a, const struct rmq_brokers *brokers, struct str topic, struct str group,
                         const struct rmq_rate *in, bool only_active)
{
    const char *key = arena_printf(&a->client.arena, "%.*s@%.*s", STR_ARG(topic), STR_ARG(group));
    struct rmq_rate out = rmq_rate_of(&a->client, brokers, "GROUP_GET_NUMS", str_from(key));
    struct rmq_progress p;
    bool known = rmq_group_lag(&a->client, group, topic, &p, IGNORED) == 0;
    if (only_active && in->tps <= 0 && out.tps <= 0)
        return;
    output_cells(&a->out, CELL(topic), CELL(group), known ? CELL(rmq_progress_lag(&p).messages) : CELL_UNKNOWN(&a->out),
                 CELL_DOUBLE(2, in->tps), CELL_DOUBLE(2, out.tps), CELL(in->today), CELL(out.today));
}

static void topic_rows(struct admin *a, struct str topic, bool only_active)
{
    struct rmq_brokers brokers;
    struct str *groups;
    size_t count;
    if (rmq_topic_brokers(&a->client, topic, &brokers, IGNORED))
        return;
    struct rmq_rate in = rmq_rate_of(&a->client, &brokers, "TOPIC_PUT_NUMS", topic);
    if (rmq_topic_groups(&a->client, topic, &groups, &count, IGNORED))
        count = 0;
    for (size_t i = 0; i < count; i++)
        consumed_row(a, &brokers, topic, groups[i], &in, only_active);
    if (count || (only_active && in.tps <= 0))
        return;
    output_cells(&a->out, CELL(topic), CELL(""), CELL(0), CELL_DOUBLE(2, in.tps), CELL(""), CELL(in.today),
                 CELL("NO_CONSUMER"));
}

static int stats_all(struct admin *a, struct err *err)
{
    static const struct column columns[] = {{"#Topic", "topic", -64},
                                            {"#Consumer Group", "consumerGroup", -64},
                                            {"#Accumulation", "accumulation", 12},
                                            {"#InTPS", "inTps", 11},
                                            {"#OutTPS", "outTps", 11},
                                            {"#InMsg24Hour", "inMessages24Hours", 14},
                                            {"#OutMsg24Hour", "outMessages24Hours", 14}};
    struct str only = admin_text(a, "topic"), *topics;
    size_t count;
    if (rmq_topics(&a->client, &topics, &count, err))
        return -1;
    output_table(&a->out, "stats", columns, 7);
    for (size_t i = 0; i < count; i++)
        if (!topic_is_derived(topics[i]) && (str_is_null(only) || str_eq(topics[i], only)))
            topic_rows(a, topics[i], args_has(&a->args, "activeTopic"));
    return output_table_end(&a->out);
}

static const struct admin_command commands[] = {
    {"consumerProgress", "show the offsets and the lag of one consumer group, or of all", OPTIONS(progress_options),
     consumer_progress},
    {"brokerConsumeStats", "show the offsets of all consumer groups on a broker", OPTIONS(consume_options),
     broker_consume_stats},
    {"statsAll", "show message rates and lag by topic and consumer group", OPTIONS(stats_options), stats_all},
};
const struct admin_table admin_progress_commands = ADMIN_TABLE(commands);
