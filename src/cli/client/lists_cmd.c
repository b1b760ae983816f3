/* "crocket topics" and "crocket groups": what there is in a cluster, without internal topics and groups. */
#include "admin/admin.h"
#include "admin/print/output.h"
#include "base/need.h"
#include "cli/cmd.h"
#include "client/admin/broker.h"
#include "client/admin/group.h"
#include "client/admin/overview.h"
#include "client/admin/topic.h"
#include "client/tls_option.h"

enum { TIMEOUT_MS = 10000 };

static const struct arg_option options[] = {
    {"n", "namesrvAddr", "ADDRS", false, "name servers (default $NAMESRV_ADDR, else 127.0.0.1:9876)"},
    {NULL, "json", NULL, false, "print JSON"},
    TLS_OPTIONS,
};
enum { OPTIONS = sizeof options / sizeof options[0] };

/* A cell for a number that could not be read. */
/* ---- topics ---- */

static void print_topic(struct output *o, struct rmq_client *c, struct str topic)
{
    struct rmq_brokers brokers;
    struct rmq_topic_stats s;
    if (rmq_topic_brokers(c, topic, &brokers, IGNORED) || rmq_topic_stats(c, &brokers, topic, &s, IGNORED))
        output_cells(o, CELL(topic), CELL_UNKNOWN(o), CELL_UNKNOWN(o), CELL_UNKNOWN(o));
    else
        output_cells(o, CELL(topic), CELL(s.count), CELL(s.stored),
                     CELL(rmq_rate_of(c, &brokers, "TOPIC_PUT_NUMS", topic).today));
}

static int print_topics(struct output *o, struct rmq_client *c, struct err *err)
{
    static const struct column columns[] = {{"#Topic", "topic", -40},
                                            {"#Queues", "queueCount", 7},
                                            {"#Messages", "messageCount", 14},
                                            {"#Last 24 h", "putMessages24Hours", 12}};
    struct str *topics;
    size_t n;
    if (rmq_user_topics(c, &topics, &n, err))
        return -1;
    output_table(o, "topics", columns, sizeof columns / sizeof columns[0]);
    for (size_t i = 0; i < n; i++)
        print_topic(o, c, topics[i]);
    output_table_end(o);
    if (n == 0)
        output_text(o, "No topics yet: crocket send TOPIC -m TEXT creates one.\n");
    return 0;
}

/* ---- groups ---- */

static void print_topics_of(struct output *o, struct rmq_client *c, const struct rmq_progress *p)
{
    struct buf text = {0}, json = {0};
    struct jw w = jw_to(&json);
    struct str *topics;
    size_t n;
    if (rmq_consumed_topics(c, p, &topics, &n, IGNORED))
        n = 0;
    jw_begin_array(&w);
    for (size_t i = 0; i < n; i++) {
        buf_printf(&text, "%s%.*s", i ? ", " : "", STR_ARG(topics[i]));
        jw_str(&w, topics[i]);
    }
    jw_end_array(&w);
    output_cells(o, CELL_JSON(need_text(o->json ? &json : &text)));
    buf_free(&text);
    buf_free(&json);
}

/* As the first master has them: "crocket doctor" reports brokers that differ. */
static void print_limits(struct output *o, struct rmq_client *c)
{
    struct rmq_brokers masters;
    struct group_config_wrapper all;
    if (rmq_masters(c, NULL, &masters, IGNORED) || masters.count == 0 ||
        rmq_group_configs(c, masters.items[0].address, &all, IGNORED))
        return;
    for (size_t i = 0; i < all.group_count; i++) {
        struct str rate = group_attribute(&all.groups[i], STR_LIT("consume.rate"));
        if (rate.len)
            output_text(o, "Rate limit of %.*s: %.*s%s\n", STR_ARG(all.groups[i].name), STR_ARG(rate),
                        str_find(rate, STR_LIT("/")) < 0 ? "/s" : "");
        if (!all.groups[i].consume_enable)
            output_text(o, "Paused: %.*s\n", STR_ARG(all.groups[i].name));
    }
}

static int print_groups(struct output *o, struct rmq_client *c, struct err *err)
{
    static const struct column columns[] = {
        {"#Group", "group", -40}, {"#Members", "clientCount", 8}, {"#Lag", "lag", 14}, {"#Topics", "topics", -20}};
    struct str *groups;
    size_t n;
    if (rmq_user_groups(c, &groups, &n, err))
        return -1;
    output_table(o, "groups", columns, sizeof columns / sizeof columns[0]);
    for (size_t i = 0; i < n; i++) {
        struct rmq_group_overview g;
        bool begun = rmq_group_overview(c, groups[i], &g, IGNORED) == 0;
        output_cells(o, CELL(groups[i]), CELL(g.consumers.clients.count),
                     begun ? CELL(rmq_progress_lag(&g.progress).messages) : CELL_UNKNOWN(o));
        print_topics_of(o, c, &g.progress);
    }
    output_table_end(o);
    if (n == 0)
        output_text(o, "No groups yet: a group is created when its first consumer connects.\n");
    else if (!o->json)
        print_limits(o, c);
    return 0;
}

/* ---- the subcommands ---- */

typedef int print_fn(struct output *o, struct rmq_client *c, struct err *err);

static int run(int argc, char **argv, const char *usage, const char *about, print_fn *print)
{
    static struct args args;
    struct rmq_client client = {0};
    struct output out;
    struct err err;
    int code = cmd_options(&args, usage, about, false, options, OPTIONS, argc, argv);
    if (code != CMD_GO_ON)
        return code;
    if (tls_option_use(&args, &err) || rmq_init_tool(&client, args_get(&args, "namesrvAddr"), TIMEOUT_MS, &err))
        return cmd_fail(&err);
    output_begin(&out, args_has(&args, "json"));
    int rc = print(&out, &client, &err);
    if (rc) /* print no incomplete JSON document */
        out.json = false;
    output_finish(&out);
    admin_warn_if_partial(&client, STR_NULL);
    rmq_free(&client);
    return rc ? cmd_fail(&err) : 0;
}

int cmd_topics(int argc, char **argv)
{
    return run(argc, argv, "crocket topics [OPTIONS]",
               "Lists the topics with their queues, stored messages, and messages of the last 24 hours.\n"
               "\"crocket topic TOPIC\" shows one of them.",
               print_topics);
}

int cmd_groups(int argc, char **argv)
{
    return run(argc, argv, "crocket groups [OPTIONS]",
               "Lists the consumer groups with their connected members, their lag and their topics.\n"
               "The lag is the number of messages that a group has not consumed yet.",
               print_groups);
}
