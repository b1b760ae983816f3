/* Commands that list topics and show their queues. */
#include "admin/admin_int.h"
#include "admin/print/time_text.h"
#include "client/admin/group.h"
#include "client/admin/static_topic.h"
#include "message/topic_names.h"

#include <errno.h>

/* ---- topicList ---- */

static const struct arg_option list_options[] = {
    {"c", "clusterModel", NULL, false, "also show the cluster and consumer groups of each topic"},
};

static struct str cluster_of_topic(struct admin *a, struct str topic)
{
    struct topic_route route;
    if (rmq_route(&a->client, topic, &route, IGNORED) || route.broker_count == 0)
        return STR_LIT("");
    return route.brokers[0].cluster;
}

static int topic_list_by_cluster(struct admin *a, const struct str *topics, size_t count)
{
    static const struct column columns[] = {
        {"#Cluster Name", "clusterName", -20}, {"#Topic", "topic", -64}, {"#Consumer Group", "consumerGroup", -64}};
    output_table(&a->out, "topics", columns, 3);
    for (size_t i = 0; i < count; i++) {
        struct str *groups = NULL, cluster;
        size_t n = 0;
        if (topic_is_derived(topics[i]))
            continue;
        cluster = cluster_of_topic(a, topics[i]);
        if (rmq_topic_groups(&a->client, topics[i], &groups, &n, IGNORED))
            n = 0;
        for (size_t j = 0; j < (n ? n : 1); j++)
            output_cells(&a->out, CELL(cluster), CELL(topics[i]), CELL(n ? groups[j] : STR_LIT("")));
    }
    return output_table_end(&a->out);
}

static int topic_list(struct admin *a, struct err *err)
{
    static const struct column column = {"#Topic", "topic", -64};
    struct str *topics;
    size_t count;
    if (rmq_topics(&a->client, &topics, &count, err))
        return -1;
    if (args_has(&a->args, "clusterModel"))
        return topic_list_by_cluster(a, topics, count);
    output_rows(&a->out, "topics", &column, 1);
    for (size_t i = 0; i < count; i++) {
        output_cells(&a->out, CELL(topics[i]));
        output_text(&a->out, "%.*s\n", STR_ARG(topics[i])); /* names only, as scripts expect them */
    }
    return output_table_end(&a->out);
}

/* ---- topicRoute ---- */

static const struct arg_option route_options[] = {
    {OPT_TOPIC},
    {"l", "list", NULL, false, "print a table"},
};

static struct str addresses_text(struct admin *a, const struct broker_data *b)
{
    struct buf text = {0};
    buf_add_lit(&text, "{");
    for (size_t i = 0; i < b->addr_count; i++)
        buf_printf(&text, "%s%lld=%.*s", i ? ", " : "", (long long)b->addrs[i].id, STR_ARG(b->addrs[i].addr));
    buf_add_lit(&text, "}");
    return buf_keep(&text, &a->client.arena);
}

static void route_table(struct admin *a, const struct topic_route *r)
{
    static const struct column columns[] = {
        {"#ClusterName", "clusterName", -20},   {"#BrokerName", "brokerName", -20},
        {"#BrokerAddrs", "brokerAddrs", -50},   {"#ReadQueue", "readQueueNums", -10},
        {"#WriteQueue", "writeQueueNums", -11}, {"#Perm", "perm", -5}};
    int64_t reads = 0, writes = 0;
    output_table(&a->out, "route", columns, 6);
    for (size_t i = 0; i < r->broker_count; i++) {
        const struct broker_data *b = &r->brokers[i];
        for (size_t j = 0; j < r->queue_count; j++) {
            const struct queue_data *q = &r->queues[j];
            if (!str_eq(q->broker_name, b->broker_name))
                continue;
            output_cells(&a->out, CELL(b->cluster), CELL(b->broker_name), CELL(addresses_text(a, b)),
                         CELL(q->read_queue_nums), CELL(q->write_queue_nums), CELL(q->perm));
            reads += q->read_queue_nums;
            writes += q->write_queue_nums;
        }
    }
    output_table_end(&a->out);
    for (int i = 0; i < 158; i++)
        output_text(&a->out, "-");
    output_text(&a->out, "\n%-20s  %-20zu  %-50s  %-10lld  %-11lld\n", "Total:", r->broker_count, "", (long long)reads,
                (long long)writes);
}

static int topic_route(struct admin *a, struct err *err)
{
    struct topic_route route;
    if (rmq_route(&a->client, admin_text(a, "topic"), &route, err))
        return -1;
    if (args_has(&a->args, "list")) {
        route_table(a, &route);
        return 0;
    }
    struct buf text = {0};
    struct jw w = jw_to(&text);
    w.pretty = !a->out.json;
    topic_route_write(&w, &route, true);
    output_raw(&a->out, "route", buf_str(&text));
    buf_free(&text);
    return 0;
}

/* ---- topicStatus ---- */

static const struct arg_option status_options[] = {
    {OPT_TOPIC},
    {"c", "cluster", "CLUSTER", false, "all masters of this cluster, for topics without a route"},
};

static int topic_status(struct admin *a, struct err *err)
{
    static const struct column columns[] = {{"#Broker Name", "brokerName", -32},   {"#QID", "queueId", -4},
                                            {"#Min Offset", "minOffset", -20},     {"#Max Offset", "maxOffset", -20},
                                            {"#Last Updated", "lastUpdated", -23}, {NULL, "lastUpdateTimestamp", 0}};
    struct str topic = admin_text(a, "topic");
    const char *cluster = admin_option(a, "cluster");
    struct rmq_brokers brokers;
    struct rmq_topic_stats stats;
    if (cluster ? rmq_masters(&a->client, cluster, &brokers, err) : rmq_topic_brokers(&a->client, topic, &brokers, err))
        return -1;
    if (rmq_topic_stats(&a->client, &brokers, topic, &stats, err) ||
        rmq_add_logic_queues(&a->client, &brokers, topic, &stats, err))
        return -1;
    output_table(&a->out, "queues", columns, 6);
    for (size_t i = 0; i < stats.count; i++) {
        const struct rmq_queue_range *r = &stats.queues[i];
        char time[TIME_TEXT];
        output_cells(&a->out, CELL(r->queue.broker_name), CELL(r->queue.id), CELL(r->min_offset), CELL(r->max_offset),
                     CELL(r->updated_ms > 0 ? time_text_ms(r->updated_ms, time) : ""), CELL_MS(r->updated_ms));
    }
    output_table_end(&a->out);
    output_text(&a->out, "\n");
    output_double(&a->out, "Topic Put TPS:", "topicPutTps", stats.put_tps);
    return 0;
}

/* ---- topicClusterList ---- */

static const struct arg_option cluster_options[] = {{OPT_TOPIC}};

static int topic_cluster_list(struct admin *a, struct err *err)
{
    static const struct column column = {"#Cluster Name", "clusterName", -20};
    struct topic_route route;
    if (rmq_route(&a->client, admin_text(a, "topic"), &route, err))
        return -1;
    output_rows(&a->out, "clusters", &column, 1);
    for (size_t i = 0; i < route.broker_count; i++) {
        bool seen = false;
        for (size_t j = 0; j < i; j++)
            seen |= str_eq(route.brokers[j].cluster, route.brokers[i].cluster);
        if (seen)
            continue;
        output_cells(&a->out, CELL(route.brokers[i].cluster));
        output_text(&a->out, "%.*s\n", STR_ARG(route.brokers[i].cluster));
    }
    return output_table_end(&a->out);
}

/* ---- allocateMQ ---- */

static const struct arg_option allocate_options[] = {
    {OPT_TOPIC},
    {"i", "ipList", "LIST", true, "addresses of the consumers, separated by commas"},
};

/* Prints how the clients' strategy AVG assigns queues to consumers: in contiguous blocks, and the first consumers get
 * one more. */
static int allocate_queues(struct admin *a, struct err *err)
{
    struct rmq_queue *queues;
    struct str rest = admin_text(a, "ipList"), ip;
    size_t count, consumers = 0, index = 0;
    struct buf text = {0};
    if (rmq_queues(&a->client, admin_text(a, "topic"), TOPIC_PERM_READ, &queues, &count, err))
        return -1;
    for (struct str left = rest; str_split(&left, ',', &ip);)
        consumers++;
    if (consumers == 0)
        return err_set(err, ARGS_WRONG, "-i LIST names no consumer");
    struct jw w = jw_to(&text);
    jw_begin_object(&w);
    for (; str_split(&rest, ',', &ip); index++) {
        size_t extra = count % consumers, size = count / consumers + (index < extra);
        size_t from = index * (count / consumers) + (index < extra ? index : extra);
        jw_key(&w, str_trim(ip));
        jw_begin_array(&w);
        for (size_t i = from; i < from + size; i++)
            message_queue_write(&w, &(struct message_queue){queues[i].topic, queues[i].broker_name, queues[i].id});
        jw_end_array(&w);
    }
    jw_end_object(&w);
    if (a->out.json)
        output_raw(&a->out, "result", buf_str(&text));
    else
        output_text(&a->out, "{\"result\":%.*s}\n", STR_ARG(buf_str(&text)));
    buf_free(&text);
    return 0;
}

static const struct admin_command commands[] = {
    {"topicList", "list all topics", OPTIONS(list_options), topic_list},
    {"topicRoute", "show the brokers and queues of a topic", OPTIONS(route_options), topic_route},
    {"topicStatus", "show the offsets of a topic's queues", OPTIONS(status_options), topic_status},
    {"topicClusterList", "list the clusters that have a topic", OPTIONS(cluster_options), topic_cluster_list},
    {"allocateMQ", "show how queues would be assigned to consumers", OPTIONS(allocate_options), allocate_queues},
};
const struct admin_table admin_topic_views = ADMIN_TABLE(commands);
