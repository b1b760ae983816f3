/* "crocket topic": shows configuration, queues, load and consumers of a topic on one screen. */
#include "admin/admin.h"
#include "admin/print/output.h"
#include "admin/print/time_text.h"
#include "base/need.h"
#include "cli/cmd.h"
#include "client/admin/broker.h"
#include "client/admin/connection.h"
#include "client/admin/offset.h"
#include "client/admin/topic.h"
#include "client/tls_option.h"
#include "model/topic_retention.h"

enum { TIMEOUT_MS = 10000, QUEUES_SHOWN = 32 };

static const struct arg_option options[] = {
    {"n", "namesrvAddr", "ADDRS", false, "name servers (default $NAMESRV_ADDR, else 127.0.0.1:9876)"},
    {NULL, "json", NULL, false, "print JSON"},
    TLS_OPTIONS,
};
enum { OPTIONS = sizeof options / sizeof options[0] };

struct view {
    struct rmq_client client;
    struct output out;
    struct str topic;
    struct rmq_brokers brokers;
};

static const char *access_text(int32_t perm)
{
    static const char *const texts[] = {"none", "write only", "read only", "read, write"};
    return texts[(perm & TOPIC_PERM_READ ? 2 : 0) + (perm & TOPIC_PERM_WRITE ? 1 : 0)];
}

/* Prints attributes as "a=b, c=d", or as an object in JSON. */
static void attributes_cell(struct output *o, const struct topic_config *t)
{
    struct buf text = {0}, json = {0};
    struct jw w = jw_to(&json);
    jw_begin_object(&w);
    for (size_t i = 0; i < t->attribute_count; i++) {
        const struct kv_pair *a = &t->attributes[i];
        buf_printf(&text, "%s%.*s=%.*s", i ? ", " : "", STR_ARG(a->key), STR_ARG(a->value));
        jw_key(&w, a->key);
        jw_str(&w, a->value);
    }
    jw_end_object(&w);
    output_cells(o, CELL_JSON(buf_str(o->json ? &json : &text)));
    buf_free(&text);
    buf_free(&json);
}

static void print_summary(struct output *o, const struct topic_config *t)
{
    static const int64_t seconds[] = {86400, 3600, 60, 1};
    int64_t s = topic_retention_ms(t) / 1000;
    size_t unit = 0;
    while (s % seconds[unit])
        unit++;
    if (s > 0)
        output_text(o, "Retention: %lld%c\n", (long long)(s / seconds[unit]), "dhms"[unit]);
    if (t->order)
        output_text(o, "Ordered: yes\n");
}

static int print_configuration(struct view *v, struct err *err)
{
    static const struct column columns[] = {{"#Broker Name", "brokerName", -24},
                                            {"#Addr", "brokerAddr", -22},
                                            {"#Read Queues", "readQueueNums", 12},
                                            {"#Write Queues", "writeQueueNums", 13},
                                            {"#Access", "access", -11},
                                            {NULL, "perm", 0},
                                            {NULL, "order", 0},
                                            {"#Attributes", "attributes", -30}};
    struct topic_config t = {0};
    output_table(&v->out, "brokers", columns, 8);
    for (size_t i = 0; i < v->brokers.count; i++) {
        const struct rmq_broker *b = &v->brokers.items[i];
        if (rmq_topic_config(&v->client, b->address, v->topic, &t, err))
            return -1;
        output_cells(&v->out, CELL(b->name), CELL(b->address), CELL(t.read_queue_nums), CELL(t.write_queue_nums),
                     CELL(access_text(t.perm)), CELL(t.perm), CELL_BOOL(t.order));
        attributes_cell(&v->out, &t);
    }
    output_table_end(&v->out);
    print_summary(&v->out, &t);
    return 0;
}

static int print_queues(struct view *v, struct err *err)
{
    static const struct column columns[] = {{"#Broker Name", "brokerName", -24}, {"#QID", "queueId", 5},
                                            {"#Min Offset", "minOffset", 20},    {"#Max Offset", "maxOffset", 20},
                                            {"#Last Stored", "lastStored", -23}, {NULL, "lastUpdateTimestamp", 0}};
    struct rmq_topic_stats stats;
    if (rmq_topic_stats(&v->client, &v->brokers, v->topic, &stats, err))
        return -1;
    output_text(&v->out, "\n");
    output_table(&v->out, "queues", columns, 6);
    for (size_t i = 0; i < stats.count; i++) {
        const struct rmq_queue_range *q = &stats.queues[i];
        char time[TIME_TEXT];
        if (i >= QUEUES_SHOWN && !v->out.json)
            continue;
        output_cells(&v->out, CELL(q->queue.broker_name), CELL(q->queue.id), CELL(q->min_offset), CELL(q->max_offset),
                     CELL(q->updated_ms > 0 ? time_text_ms(q->updated_ms, time) : "never"), CELL_MS(q->updated_ms));
    }
    output_table_end(&v->out);
    if (stats.count > QUEUES_SHOWN)
        output_text(&v->out, "... and %zu more: crocket admin topicStatus -t %.*s\n", stats.count - QUEUES_SHOWN,
                    STR_ARG(v->topic));
    output_text(&v->out, "\n");
    output_i64(&v->out, "Messages stored:", "messageCount", stats.stored);
    return 0;
}

static void print_load(struct view *v)
{
    const struct rmq_rate messages = rmq_rate_of(&v->client, &v->brokers, "TOPIC_PUT_NUMS", v->topic),
                          bytes = rmq_rate_of(&v->client, &v->brokers, "TOPIC_PUT_SIZE", v->topic);
    output_double(&v->out, "Messages a second, last minute:", "putTps", messages.tps);
    output_double(&v->out, "Bytes a second, last minute:", "putBytesPerSecond", bytes.tps);
    output_i64(&v->out, "Messages, last 24 hours or since the start:", "putMessages24Hours", messages.today);
    output_i64(&v->out, "Bytes, last 24 hours or since the start:", "putBytes24Hours", bytes.today);
}

static int print_consumers(struct view *v, struct err *err)
{
    static const struct column columns[] = {{"#Consumer Group", "consumerGroup", -40},
                                            {"#Clients", "clientCount", 8},
                                            {"#Lag", "lag", 12},
                                            {"#TPS", "consumeTps", 10},
                                            {"#Consumed Up To", "lastTime", -19},
                                            {NULL, "lastTimestamp", 0},
                                            {"#In Work", "inWork", 9},
                                            {"#Expired", "expired", 9},
                                            {"#Retries *", "groupRetries", 10},
                                            {"#Dead Letters *", "groupDeadLetters", 15},
                                            {"#Discarded", "discarded", 11}};
    struct str *groups;
    size_t count;
    if (rmq_topic_groups(&v->client, v->topic, &groups, &count, err))
        return -1;
    output_text(&v->out, count ? "\n" : "\nNo consumer group.\n");
    if (count == 0 && !v->out.json)
        return 0;
    bool is_incomplete = false;
    output_table(&v->out, "consumers", columns, sizeof columns / sizeof columns[0]);
    for (size_t i = 0; i < count; i++) {
        struct rmq_progress p;
        struct rmq_consumers c = {0};
        struct rmq_balance b;
        struct err ignored; /* a group may have no clients or no offsets */
        char time[TIME_TEXT];
        int64_t last = 0;
        bool known = rmq_group_lag(&v->client, groups[i], v->topic, &p, &ignored) == 0;
        if (rmq_consumers(&v->client, NULL, groups[i], &c, &ignored))
            c.clients.count = 0;
        if (rmq_group_balance(&v->client, groups[i], v->topic, &b, &ignored))
            b = (struct rmq_balance){0};
        is_incomplete |= b.topic.is_incomplete;
        for (size_t j = 0; j < p.count; j++)
            last = p.queues[j].consumed_ms > last ? p.queues[j].consumed_ms : last;
        output_cells(&v->out, CELL(groups[i]), CELL(c.clients.count),
                     known ? CELL(rmq_progress_lag(&p).messages) : CELL_UNKNOWN(&v->out), CELL_DOUBLE(2, p.tps),
                     CELL(last ? time_text(last, time) : "-"), CELL_MS(last), CELL(b.topic.in_work),
                     CELL(b.topic.expired), CELL(b.group.retries), CELL(b.group.dead), CELL(b.topic.discarded));
    }
    int rc = output_table_end(&v->out);
    output_text(&v->out, "* of the group in all its topics\n");
    if (is_incomplete)
        output_text(
            &v->out,
            "It is unknown whether more have expired or were discarded: the discard journal has only totals left\n");
    return rc;
}

static int print_topic(struct view *v, struct err *err)
{
    if (rmq_topic_brokers(&v->client, v->topic, &v->brokers, err))
        return -1;
    if (v->out.json)
        output_str(&v->out, "", "topic", v->topic);
    if (print_configuration(v, err) || print_queues(v, err))
        return -1;
    print_load(v);
    return print_consumers(v, err);
}

int cmd_topic(int argc, char **argv)
{
    static struct args args;
    struct view v = {0};
    struct err err;
    int code = cmd_options(&args, "crocket topic TOPIC [OPTIONS]",
                           "Shows a topic: its brokers and queues, its load, and its consumers with their lag.", true,
                           options, OPTIONS, argc, argv);
    if (code != CMD_GO_ON)
        return code;
    if (args.plain_count != 1)
        return cmd_wrongf(
            "topic needs one topic: crocket topic TOPIC; \"crocket topics\" lists all, and \"crocket create topic\", set and delete change them");
    v.topic = str_from(args.plain[0]);
    if (tls_option_use(&args, &err) || rmq_init_tool(&v.client, args_get(&args, "namesrvAddr"), TIMEOUT_MS, &err))
        return cmd_fail(&err);
    output_begin(&v.out, args_has(&args, "json"));
    int rc = print_topic(&v, &err);
    if (rc) /* print no incomplete JSON document */
        v.out.json = false;
    output_finish(&v.out);
    admin_warn_if_partial(&v.client, v.topic);
    rmq_free(&v.client);
    return rc ? cmd_fail(&err) : 0;
}
