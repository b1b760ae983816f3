/* Commands that show connected producers and consumers. */
#include "admin/admin_int.h"
#include "admin/print/consumer_text.h"
#include "admin/print/time_text.h"
#include "client/admin/connection.h"
#include "client/admin/group.h"

/* Prints the connections of a group. numbered: prints those of a producer group, with numbers and without a header, as
 * scripts expect it. */
static void print_clients(struct admin *a, const struct rmq_connections *clients, bool numbered)
{
    static const struct column columns[] = {{"#ClientId", "clientId", -36},
                                            {"#ClientAddr", "clientAddr", -22},
                                            {"#Language", "language", -10},
                                            {"#Version", "version", -16}};
    (numbered ? output_rows : output_table)(&a->out, "connections", columns, 4);
    for (size_t i = 0; i < clients->count; i++) {
        const struct rmq_connection *c = &clients->items[i];
        output_cells(&a->out, CELL(c->client_id), CELL(c->address), CELL(c->language),
                     CELL(admin_version(a, c->version)));
        if (numbered)
            output_text(&a->out, "%04zu  %-32.*s %-22.*s %-8.*s %.*s\n", i + 1, STR_ARG(c->client_id),
                        STR_ARG(c->address), STR_ARG(c->language), STR_ARG(admin_version(a, c->version)));
    }
    output_table_end(&a->out);
}

/* Prints how applications describe their clients, if any does. */
static void print_properties(struct admin *a, const struct rmq_connections *clients)
{
    static const struct column columns[] = {
        {"#ClientId", "clientId", -36}, {"#Property", "property", -22}, {"#Value", "value", 0}};
    bool any = false;
    for (size_t i = 0; i < clients->count; i++)
        any |= clients->items[i].properties != NULL;
    if (!any)
        return;
    output_text(&a->out, "\n");
    output_table(&a->out, "properties", columns, 3);
    for (size_t i = 0; i < clients->count; i++)
        JSON_EACH(one, clients->items[i].properties) {
            output_cells(&a->out, CELL(clients->items[i].client_id), CELL(json_text(one->key)), CELL(json_text(one)));
        }
    output_table_end(&a->out);
}

/* ---- consumerConnection ---- */

static const struct arg_option connection_options[] = {
    {"g", "consumerGroup", "GROUP", true, "consumer group"},
    {OPT_BROKER},
};

static int consumer_connection(struct admin *a, struct err *err)
{
    static const struct column columns[] = {{"#Topic", "topic", -20}, {"#SubExpression", "subExpression", -20}};
    struct rmq_consumers c;
    if (rmq_consumers(&a->client, admin_option(a, "brokerAddr"), admin_text(a, "consumerGroup"), &c, err))
        return -1;
    print_clients(a, &c.clients, false);
    print_properties(a, &c.clients);
    output_text(&a->out, "\nBelow is subscription:\n");
    output_table(&a->out, "subscriptions", columns, 2);
    for (size_t i = 0; i < c.subscription_count; i++)
        output_cells(&a->out, CELL(c.subscriptions[i].topic), CELL(c.subscriptions[i].expression));
    output_table_end(&a->out);
    output_text(&a->out, "\n");
    output_str(&a->out, "ConsumeType:", "consumeType", c.consume_type);
    output_str(&a->out, "MessageModel:", "messageModel", c.message_model);
    output_str(&a->out, "ConsumeFromWhere:", "consumeFromWhere", c.consume_from_where);
    if (c.differing.len)
        output_text(&a->out, "\nThe consumers have different subscriptions, so messages are held up or missed: %.*s\n",
                    STR_ARG(c.differing));
    if (c.same_id.len)
        output_text(
            &a->out,
            "\nSeveral consumers have the same client id, %.*s, so they take the same queues, and others have no "
            "consumer: give each an instanceName of its own\n",
            STR_ARG(c.same_id));
    return 0;
}

/* ---- consumerStatus ---- */

static const struct arg_option status_options[] = {
    {"g", "consumerGroup", "GROUP", true, "consumer group"},
    {"i", "clientId", "ID", false, "only this client, with all it reports"},
    {OPT_BROKER},
    {"s", "jstack", NULL, false, "with the stacks of its threads"},
};

static void print_info(struct admin *a, struct str json)
{
    struct buf text = {0};
    if (a->out.json || consumer_text(&a->client.arena, &text, json))
        output_raw(&a->out, "consumerRunningInfo", json);
    else
        output_lines(&a->out, buf_str(&text));
    buf_free(&text);
}

static int consumer_status(struct admin *a, struct err *err)
{
    static const struct column columns[] = {{"#Index", "index", -10},
                                            {"#ClientId", "clientId", -40},
                                            {"#Version", "version", -20},
                                            {"#Queues", "queues", -8}};
    struct str group = admin_text(a, "consumerGroup"), client = admin_text(a, "clientId");
    const char *broker = admin_option(a, "brokerAddr");
    bool with_stacks = args_has(&a->args, "jstack");
    struct rmq_consumer_info info;
    struct rmq_brokers brokers;
    struct rmq_consumers all;
    if (broker == NULL) {
        if (rmq_group_brokers(&a->client, group, &brokers, err))
            return -1;
        broker = brokers.items[0].address;
    }
    if (!str_is_null(client)) {
        if (rmq_consumer_info(&a->client, broker, group, client, with_stacks, &info, err))
            return -1;
        print_info(a, info.json);
        return 0;
    }
    if (rmq_consumers(&a->client, broker, group, &all, err))
        return -1;
    output_table(&a->out, "consumers", columns, 4);
    for (size_t i = 0; i < all.clients.count; i++) {
        const struct rmq_connection *c = &all.clients.items[i];
        bool answered = rmq_consumer_info(&a->client, broker, group, c->client_id, with_stacks, &info, IGNORED) == 0;
        output_cells(&a->out, CELL((int64_t)i + 1), CELL(c->client_id), CELL(admin_version(a, c->version)),
                     CELL(answered ? (int64_t)info.queue_count : 0));
    }
    return output_table_end(&a->out);
}

/* ---- producerConnection, producer ---- */

static const struct arg_option producer_options[] = {
    {"g", "producerGroup", "GROUP", true, "producer group"},
    {OPT_TOPIC},
};

static int producer_connection(struct admin *a, struct err *err)
{
    struct rmq_connections all;
    if (rmq_producers(&a->client, admin_text(a, "topic"), admin_text(a, "producerGroup"), &all, err))
        return -1;
    print_clients(a, &all, true);
    print_properties(a, &all);
    return 0;
}

static const struct arg_option producers_options[] = {{"b", "broker", "ADDR", true, "address of the broker"}};

static int producers(struct admin *a, struct err *err)
{
    static const struct column columns[] = {{"#Group", "group", -32},           {"#ClientId", "clientId", -40},
                                            {"#ClientAddr", "clientAddr", -24}, {"#Language", "language", -10},
                                            {"#Version", "version", -16},       {"#LastUpdate", "lastUpdate", -19},
                                            {NULL, "lastUpdateTimestamp", 0}};
    struct rmq_connections all;
    if (rmq_all_producers(&a->client, admin_option(a, "broker"), &all, err))
        return -1;
    output_rows(&a->out, "producers", columns, 7);
    for (size_t i = 0; i < all.count; i++) {
        const struct rmq_connection *p = &all.items[i];
        char time[TIME_TEXT];
        output_cells(&a->out, CELL(p->group), CELL(p->client_id), CELL(p->address), CELL(p->language),
                     CELL(admin_version(a, p->version)), CELL(time_text(p->updated_ms, time)), CELL_MS(p->updated_ms));
        output_text(&a->out,
                    "producer group (%.*s) instance : clientId=%.*s,remoteIP=%.*s, language=%.*s, version=%lld, "
                    "lastUpdateTimestamp=%lld\n",
                    STR_ARG(p->group), STR_ARG(p->client_id), STR_ARG(p->address), STR_ARG(p->language),
                    (long long)p->version, (long long)p->updated_ms);
    }
    return output_table_end(&a->out);
}

static const struct admin_command commands[] = {
    {"consumerConnection", "show the clients and subscriptions of a consumer group", OPTIONS(connection_options),
     consumer_connection},
    {"consumerStatus", "show what the clients of a consumer group report about themselves", OPTIONS(status_options),
     consumer_status},
    {"producerConnection", "show the clients of a producer group", OPTIONS(producer_options), producer_connection},
    {"producer", "list all producers connected to a broker", OPTIONS(producers_options), producers},
};
const struct admin_table admin_connection_commands = ADMIN_TABLE(commands);
