/* Commands for lite topics. */
#include "admin/admin_int.h"
#include "admin/print/time_text.h"
#include "client/admin/lite.h"

#include "base/need.h"
#include <errno.h>

#define OPT_PARENT "p", "parentTopic", "TOPIC", true, "parent topic of the lite topics"
#define OPT_GROUP  "g", "group", "GROUP", true, "consumer group"

static struct str time_or(int64_t ms, const char *otherwise, char out[TIME_TEXT])
{
    return str_from(ms > 0 ? time_text_ms(ms, out) : otherwise);
}

/* Formats names as "[a, b]", or as ["a","b"] for JSON. */
static struct str list_text(struct admin *a, const struct str *names, size_t count)
{
    struct arena *arena = &a->client.arena;
    struct buf json = {0};
    if (!a->out.json)
        return str_from(arena_printf(arena, "[%.*s]", STR_ARG(arena_join(arena, ", ", names, count))));
    struct jw w = jw_to(&json);
    jw_begin_array(&w);
    for (size_t i = 0; i < count; i++)
        jw_str(&w, names[i]);
    jw_end_array(&w);
    return buf_keep(&json, arena);
}

/* ---- getBrokerLiteInfo ---- */

static const struct arg_option broker_options[] = {
    {OPT_BROKER},
    {OPT_IN_CLUSTER},
    {"d", "showDetail", NULL, false, "also show parent topics and their groups"},
};

static int broker_info(struct admin *a, struct err *err)
{
    static const struct column columns[] = {{"#Broker", "brokerAddr", -30},
                                            {"#Store Type", "storeType", -17},
                                            {"#Max LMQ", "maxLmqNum", -10},
                                            {"#Current LMQ", "currentLmqNum", -14},
                                            {"#SubscriptionCount", "liteSubscriptionCount", -20},
                                            {"#OrderInfoCount", "orderInfoCount", -17},
                                            {"#CQTableSize", "cqTableSize", -15},
                                            {"#OffsetTableSize", "offsetTableSize", -18},
                                            {"#eventMapSize", "eventMapSize", -15},
                                            {NULL, "topicMeta", 0},
                                            {NULL, "groupMeta", 0}};
    struct rmq_brokers brokers;
    if (admin_brokers(a, false, &brokers, err))
        return -1;
    output_table(&a->out, "brokers", columns, sizeof columns / sizeof columns[0]);
    for (size_t i = 0; i < brokers.count; i++) {
        struct rmq_lite_broker b;
        if (rmq_lite_broker(&a->client, brokers.items[i].address, &b, err))
            return -1;
        output_cells(&a->out, CELL(brokers.items[i].address), CELL(b.store_type));
        const int64_t counts[] = {b.max_queues, b.queues,  b.subscriptions, b.orders,
                                  b.all_queues, b.offsets, b.clients};
        for (size_t j = 0; j < sizeof counts / sizeof counts[0]; j++)
            output_cells(&a->out, CELL(counts[j]));
        output_cells(&a->out, CELL_JSON(b.topics), CELL_JSON(b.groups));
        if (args_has(&a->args, "showDetail"))
            output_text(&a->out, "Topic Meta: %.*s\nGroup Meta: %.*s\n\n", STR_ARG(b.topics), STR_ARG(b.groups));
    }
    return output_table_end(&a->out);
}

/* ---- getParentTopicInfo ---- */

static const struct arg_option parent_options[] = {{OPT_PARENT}};

static int parent_info(struct admin *a, struct err *err)
{
    static const struct column columns[] = {{"#Broker Name", "brokerName", -50},
                                            {"#TTL", "ttl", -8},
                                            {"#Lite Count", "liteTopicCount", -14},
                                            {"#LMQ NUM", "lmqNum", -14},
                                            {"#GROUPS", "groups", -100}};
    struct str parent = admin_text(a, "parentTopic");
    struct rmq_brokers brokers;
    if (rmq_topic_brokers(&a->client, parent, &brokers, err))
        return -1;
    output_text(&a->out, "Parent Topic Info: [%.*s]\n", STR_ARG(parent));
    output_table(&a->out, "brokers", columns, 5);
    for (size_t i = 0; i < brokers.count; i++) {
        struct rmq_lite_parent p;
        if (rmq_lite_parent(&a->client, brokers.items[i].address, parent, &p, err))
            return -1;
        output_cells(&a->out, CELL(brokers.items[i].name), CELL(p.minutes), CELL(p.lite_topics), CELL(p.queues),
                     CELL_JSON(list_text(a, p.groups, p.group_count)));
    }
    return output_table_end(&a->out);
}

/* ---- getLiteTopicInfo ---- */

static const struct arg_option topic_options[] = {
    {OPT_PARENT},
    {"l", "liteTopic", "NAME", true, "lite topic"},
    {"s", "showClientId", NULL, false, "also show the subscribed clients"},
};

/* Returns "client@group" for each subscriber. */
static struct str *subscribers(struct admin *a, const struct rmq_lite_topic *t)
{
    struct str *texts = need(arena_calloc(&a->client.arena, (t->subscriber_count + 1) * sizeof *texts));
    for (size_t i = 0; i < t->subscriber_count; i++)
        texts[i] = str_from(arena_printf(&a->client.arena, "%.*s@%.*s", STR_ARG(t->subscribers[i].client_id),
                                         STR_ARG(t->subscribers[i].group)));
    return texts;
}

static int topic_info(struct admin *a, struct err *err)
{
    static const struct column columns[] = {{"#Broker Name", "brokerName", -50},
                                            {"#MinOffset", "minOffset", -14},
                                            {"#MaxOffset", "maxOffset", -14},
                                            {"#LastUpdate", "lastUpdate", -30},
                                            {"#Sharding", "sharding", -12},
                                            {"#SubClientCount", "subscriberCount", -18},
                                            {NULL, "subscribers", 0}};
    struct str parent = admin_text(a, "parentTopic"), name = admin_text(a, "liteTopic");
    struct rmq_brokers brokers;
    if (rmq_topic_brokers(&a->client, parent, &brokers, err))
        return -1;
    output_text(&a->out, "Lite Topic Info: [%.*s] [%.*s] [%%LMQ%%$%.*s$%.*s]\n", STR_ARG(parent), STR_ARG(name),
                STR_ARG(parent), STR_ARG(name));
    output_table(&a->out, "brokers", columns, 7);
    for (size_t i = 0; i < brokers.count; i++) {
        char time[TIME_TEXT];
        struct rmq_lite_topic t;
        if (rmq_lite_topic(&a->client, brokers.items[i].address, parent, name, &t, err))
            return -1;
        const struct str *clients = subscribers(a, &t);
        output_cells(&a->out, CELL(brokers.items[i].name), CELL(t.min_offset), CELL(t.max_offset),
                     CELL(time_or(t.updated_ms, "-", time)), CELL_BOOL(t.here), CELL(t.subscriber_count),
                     CELL_JSON(list_text(a, clients, t.subscriber_count)));
        if (args_has(&a->args, "showClientId"))
            output_text(&a->out, "%.*s\n", STR_ARG(list_text(a, clients, t.subscriber_count)));
    }
    return output_table_end(&a->out);
}

/* ---- getLiteClientInfo ---- */

static const struct arg_option client_options[] = {
    {OPT_PARENT},
    {OPT_GROUP},
    {"c", "clientId", "ID", true, "client"},
    {"s", "showDetail", NULL, false, "also show the subscribed lite topics"},
};

static int client_info(struct admin *a, struct err *err)
{
    static const struct column columns[] = {{"#Broker", "brokerName", -30},
                                            {"#LiteTopicCount", "liteTopicCount", -20},
                                            {"#LastAccessTime", "lastAccessTime", -30},
                                            {"#LastConsumeTime", "lastConsumeTime", -30},
                                            {NULL, "liteTopics", 0}};
    struct str parent = admin_text(a, "parentTopic"), group = admin_text(a, "group"), id = admin_text(a, "clientId");
    struct rmq_brokers brokers;
    if (rmq_topic_brokers(&a->client, parent, &brokers, err))
        return -1;
    output_text(&a->out, "Lite Client Info: [%.*s] [%.*s] [%.*s]\n", STR_ARG(parent), STR_ARG(group), STR_ARG(id));
    output_table(&a->out, "brokers", columns, 5);
    for (size_t i = 0; i < brokers.count; i++) {
        char time[TIME_TEXT];
        struct rmq_lite_client c;
        if (rmq_lite_client(&a->client, brokers.items[i].address, parent, group, id, &c, err))
            return -1;
        output_cells(&a->out, CELL(brokers.items[i].name));
        if (c.lite_topic_count > 0 || a->out.json)
            output_cells(&a->out, CELL(c.lite_topic_count));
        else
            output_cells(&a->out, CELL("N/A"));
        output_cells(&a->out, CELL(time_or(c.asked_ms, "N/A", time)), CELL(time_or(c.consumed_ms, "N/A", time)),
                     CELL_JSON(list_text(a, c.lite_topics, c.listed)));
        if (args_has(&a->args, "showDetail") && c.lite_topic_count >= 0)
            output_text(&a->out, "Lite Topics: %.*s\n\n", STR_ARG(list_text(a, c.lite_topics, c.listed)));
    }
    return output_table_end(&a->out);
}

/* ---- triggerLiteDispatch ---- */

static const struct arg_option dispatch_options[] = {
    {OPT_PARENT},
    {OPT_GROUP},
    {"c", "clientId", "ID", false, "only this client"},
    {"b", "brokerName", "NAME", false, "only this broker"},
};

static int dispatch(struct admin *a, struct err *err)
{
    struct str parent = admin_text(a, "parentTopic"), group = admin_text(a, "group");
    struct str only = admin_text(a, "brokerName");
    struct rmq_brokers brokers;
    if (rmq_topic_brokers(&a->client, parent, &brokers, err))
        return -1;
    output_text(&a->out, "Group And Topic Info: [%.*s] [%.*s]\n\n", STR_ARG(group), STR_ARG(parent));
    for (size_t i = 0; i < brokers.count; i++) {
        const struct rmq_broker *b = &brokers.items[i];
        if (!str_is_null(only) && !str_eq(only, b->name))
            continue;
        if (rmq_lite_dispatch(&a->client, b->address, group, admin_text(a, "clientId"), err))
            return -1;
        output_done(&a->out, b->address, "%-30.*s dispatched", STR_ARG(b->name));
    }
    return 0;
}

static const struct admin_command commands[] = {
    {"getBrokerLiteInfo", "count the lite topics and subscriptions of brokers", OPTIONS(broker_options), broker_info},
    {"getParentTopicInfo", "show the number of lite topics of a topic, and their consumers", OPTIONS(parent_options),
     parent_info},
    {"getLiteTopicInfo", "show the messages and clients of a lite topic", OPTIONS(topic_options), topic_info},
    {"getLiteClientInfo", "show which lite topics a client has subscribed to", OPTIONS(client_options), client_info},
    {"triggerLiteDispatch", "notify clients again about lite topics with messages", OPTIONS(dispatch_options),
     dispatch},
};
const struct admin_table admin_lite_commands = ADMIN_TABLE(commands);
