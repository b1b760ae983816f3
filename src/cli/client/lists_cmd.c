/* "crocket topics" and "crocket groups": what there is in a cluster, without internal topics and groups. */
#include "base/need.h"
#include "cli/client/view.h"
#include "cli/cmd.h"
#include "client/admin/broker.h"
#include "client/admin/group.h"
#include "client/admin/overview.h"

/* ---- topics ---- */

static struct cell bytes_cell(const struct output *o, int64_t bytes)
{
    if (bytes < 0)
        return CELL_JSON(o->json ? "null" : "unknown");
    return CELL(bytes);
}

static void print_topic(struct view *v, struct str topic)
{
    struct output *o = &v->out;
    struct rmq_topic_summary t;
    const bool failed = rmq_topic_summary(&v->client, topic, &t, IGNORED) != 0;
    if (failed)
        output_cells(o, CELL(topic), CELL_UNKNOWN(o), CELL_UNKNOWN(o));
    else
        output_cells(o, CELL(topic), CELL(t.queues), CELL(t.stats.stored));
    if (failed || output_is_terminal(o)) /* a terminal lacks the column, which costs a request to each broker */
        output_cells(o, CELL_UNKNOWN(o));
    else
        output_cells(o, CELL(rmq_rate_of(&v->client, &t.brokers, "TOPIC_PUT_NUMS", topic).today));
    if (!t.has_settings)
        output_cells(o, CELL_UNKNOWN(o), CELL_UNKNOWN(o), CELL_UNKNOWN(o));
    else
        output_cells(o, CELL(view_retention(v, &t.settings.config)), CELL_FLAG(o, t.settings.ordered),
                     CELL_FLAG(o, t.settings.paused));
    output_cells(o, bytes_cell(o, failed ? -1 : t.stats.bytes), bytes_cell(o, failed ? -1 : t.stats.last_hour_bytes),
                 CELL_MS(failed ? 0 : t.stats.updated_ms));
}

static int print_topics(struct view *v, struct err *err)
{
    /* Brokers count the last 24 hours only since their start, so a terminal shows the last message instead. */
    static const struct column columns[] = {{"#Topic", "topic", -40},
                                            {"#Queues", "queueCount", 7},
                                            {"#Messages", "messageCount", 14, AS_COUNT},
                                            {"#Last 24 h", "putMessages24Hours", 12, 0, NOT_IN_TERMINAL},
                                            {"#Retention", "retention", -10},
                                            {"#Ordered", "ordered", -8, IS_RARE},
                                            {"#Paused", "paused", -7, IS_RARE | IS_BAD},
                                            {"#Bytes", "storedBytes", 14, AS_BYTES, "Size"},
                                            {"#Bytes Last Hour", "storedBytesLastHour", 16, 0, NOT_IN_TERMINAL},
                                            {NULL, NULL, -1, AS_AGE, "Last message"}};
    struct output *o = &v->out;
    struct str *topics;
    size_t n;
    if (rmq_user_topics(&v->client, &topics, &n, err))
        return -1;
    output_table(o, "topics", columns, sizeof columns / sizeof columns[0]);
    for (size_t i = 0; i < n; i++)
        print_topic(v, topics[i]);
    output_table_end(o);
    if (n == 0)
        output_text(o, "No topics yet: crocket send TOPIC -m TEXT creates one.\n");
    return 0;
}

/* ---- groups ---- */

static struct cell topics_cell(struct view *v, const struct rmq_group_overview *g)
{
    struct buf json = {0};
    struct jw w = jw_to(&json);
    if (!v->out.json)
        return CELL(need_str(arena_join(&v->client.arena, ", ", g->topics, g->topic_count)));
    jw_begin_array(&w);
    for (size_t i = 0; i < g->topic_count; i++)
        jw_str(&w, g->topics[i]);
    jw_end_array(&w);
    return CELL_JSON(need_str(buf_keep(&json, &v->client.arena)));
}

static int print_groups(struct view *v, struct err *err)
{
    static const struct column columns[] = {
        {"#Group", "group", -40},
        {"#Members", "clientCount", 8},
        {"#Lag", "lag", 14, AS_COUNT},
        {"#Topics", "topics", -20},
        {"#Rate Limit", "rate", 12, IS_RARE, "Rate limit"},
        {"#Paused", "paused", -8, IS_RARE | IS_BAD, "Paused"},
        {"#Overdue Bytes", "overdueBytes", 14, AS_BYTES | IS_RARE | IS_BAD, "Overdue"}};
    struct output *o = &v->out;
    struct rmq_client *c = &v->client;
    struct str *groups;
    size_t n;
    if (rmq_user_groups(c, &groups, &n, err))
        return -1;
    const struct group_config_wrapper all = rmq_listed_groups(c); /* "crocket group" reports masters that differ */
    output_table(o, "groups", columns, sizeof columns / sizeof columns[0]);
    for (size_t i = 0; i < n; i++) {
        const struct group_config *config = rmq_listed_group(&all, groups[i]);
        const struct str rate = config ? view_rate(v, group_attribute(config, STR_LIT("consume.rate"))) : STR_NULL;
        struct rmq_group_overview g;
        bool begun = rmq_group_overview(c, groups[i], &g, IGNORED) == 0;
        output_cells(o, CELL(groups[i]), CELL(g.consumers.clients.count),
                     begun ? CELL(rmq_progress_lag(&g.progress).messages) : CELL_UNKNOWN(o), topics_cell(v, &g));
        output_cells(o, rate.len ? CELL(rate) : CELL_UNKNOWN(o),
                     config ? CELL_BOOL(!config->consume_enable) : CELL_UNKNOWN(o),
                     begun ? CELL(g.progress.overdue_bytes) : CELL_UNKNOWN(o));
    }
    output_table_end(o);
    if (n == 0)
        output_text(o, "No groups yet: a group is created when its first consumer connects.\n");
    return 0;
}

/* ---- the subcommands ---- */

int cmd_topics(int argc, char **argv)
{
    static const struct view_command command = {
        "crocket topics [OPTIONS]",
        "Lists the topics with their queues, stored messages, main settings, and size.\n"
        "In a pipe, \"Last 24 h\" has the messages of that time, or since the broker's start if that is later.\n"
        "\"crocket topic TOPIC\" shows one of them.",
        print_topics};
    return view_run(&command, argc, argv);
}

int cmd_groups(int argc, char **argv)
{
    static const struct view_command command = {
        "crocket groups [OPTIONS]",
        "Lists the consumer groups with their connected members, their lag and their topics.\n"
        "The lag is the number of messages that a group has not consumed yet. Those older than fileReservedTime are overdue:\n"
        "they stay on the disk until the group reads them or is deleted. \"crocket group GROUP\" shows one group.",
        print_groups};
    return view_run(&command, argc, argv);
}
