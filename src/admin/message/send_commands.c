/* Commands that send messages and measure the time of sends. */
#include "admin/admin_int.h"
#include "base/need.h"
#include "client/message/send.h"
#include "message/message.h"
#include "os/clock.h"

#include <errno.h>

enum { MESSAGES_MAX = 1000000, SIZE_MAX_BYTES = 4 << 20, NS_A_MS = 1000000 };

/* ---- sendMessage ---- */

static const struct arg_option send_options[] = {
    {OPT_TOPIC},
    {"p", "body", "TEXT", true, "body of the message"},
    {"k", "key", "KEYS", false, "keys, separated by spaces"},
    {"c", "tags", "TAG", false, "tag"},
    {"b", "broker", "NAME", false, "only to this broker"},
    {"i", "qid", "ID", false, "with -b: only to this queue"},
    {"m", "msgTraceEnable", "BOOL", false, "ignored"},
};

/* Chooses a queue, starting at a random one, so that repeated calls use all queues. */
static const struct rmq_queue *choose_queue(const struct rmq_queue *queues, size_t count, struct str broker, int32_t id)
{
    size_t from = (size_t)clock_wall_ms();
    for (size_t i = 0; i < count; i++) {
        const struct rmq_queue *q = &queues[(from + i) % count];
        if ((str_is_null(broker) || str_eq(q->broker_name, broker)) && (id < 0 || q->id == id))
            return q;
    }
    return NULL;
}

static int send_message(struct admin *a, struct err *err)
{
    static const struct column columns[] = {{"#Broker Name", "brokerName", -32},
                                            {"#QID", "queueId", -4},
                                            {"#Send Result", "sendStatus", -20},
                                            {"#MsgId", "msgId", -32}};
    struct str topic = admin_text(a, "topic"), broker = admin_text(a, "broker");
    struct str key = admin_text(a, "key"), tag = admin_text(a, "tags");
    struct rmq_queue *queues;
    struct buf properties = {0};
    struct rmq_sent sent;
    int32_t queue = -1;
    size_t count;
    if (admin_i32(a, "qid", 0, INT32_MAX, &queue, err))
        return -1;
    if (queue >= 0 && str_is_null(broker))
        return err_set(err, ARGS_WRONG, "-i ID needs -b NAME");
    if (rmq_queues_to_send(&a->client, topic, false, &queues, &count, err))
        return -1;
    const struct rmq_queue *to = choose_queue(queues, count, broker, queue);
    if (to == NULL)
        return err_set(err, ENOENT, "topic %.*s has no such writable queue; \"topicRoute -t %.*s -l\" lists its queues",
                       STR_ARG(topic), STR_ARG(topic));
    if (!str_is_null(key))
        msg_property_add(&properties, STR_LIT(MSG_PROP_KEYS), key);
    if (!str_is_null(tag))
        msg_property_add(&properties, STR_LIT(MSG_PROP_TAGS), tag);
    const struct rmq_message m = {"PID_SMSC", str_from(args_get(&a->args, "body")), buf_str(&properties)};
    int rc = rmq_send(&a->client, to, &m, &sent, err);
    buf_free(&properties);
    if (rc)
        return -1;
    output_table(&a->out, "sent", columns, 4);
    output_cells(&a->out, CELL(sent.broker_name), CELL(sent.queue_id), CELL(sent.status), CELL(sent.msg_id));
    return output_table_end(&a->out);
}

/* ---- measuring sends ---- */

static int read_probe(struct admin *a, const char *count_name, int32_t *count, const char *size_name, struct str *body,
                      struct err *err)
{
    int32_t size = 128;
    if (admin_i32(a, count_name, 1, MESSAGES_MAX, count, err) || admin_i32(a, size_name, 1, SIZE_MAX_BYTES, &size, err))
        return -1;
    char *text = need(arena_alloc(&a->client.arena, (size_t)size));
    memset(text, 'a', (size_t)size);
    *body = str_make(text, (size_t)size);
    return 0;
}

/* Sends a message and returns the time in ns, or -1 if the send failed. */
static int64_t probe(struct admin *a, const struct rmq_queue *q, struct str body, struct rmq_sent *sent,
                     struct err *err)
{
    const struct rmq_message m = {"PID_PROBE", body, STR_NULL};
    int64_t from = clock_mono_ns();
    return rmq_send(&a->client, q, &m, sent, err) ? -1 : clock_mono_ns() - from;
}

/* Returns a queue of the topic that has the broker's own name. Every broker creates such a topic. */
static int broker_queue(struct admin *a, struct str broker_name, struct rmq_queue *out, struct err *err)
{
    *out = (struct rmq_queue){.topic = broker_name, .broker_name = broker_name};
    out->address = rmq_broker_address(&a->client, broker_name, err);
    return out->address ? 0 : -1;
}

/* ---- checkMsgSendRT ---- */

static const struct arg_option check_options[] = {
    {OPT_TOPIC},
    {"a", "amount", "N", false, "messages to send (default 100)"},
    {"s", "size", "BYTES", false, "size of the body (default 128)"},
};

static int check_send_rt(struct admin *a, struct err *err)
{
    static const struct column columns[] = {{"#Broker Name", "brokerName", -32},
                                            {"#QID", "queueId", -4},
                                            {"#Send Result", "success", -20},
                                            {"#RT", "rt", -8},
                                            {NULL, "ok", 0}};
    struct str topic = admin_text(a, "topic"), body;
    struct rmq_queue *queues;
    size_t count;
    int32_t amount = 100;
    int64_t total = 0, good = 0;
    if (read_probe(a, "amount", &amount, "size", &body, err) ||
        rmq_queues(&a->client, topic, TOPIC_PERM_WRITE, &queues, &count, err))
        return -1;
    if (count == 0)
        return err_set(err, ENOENT, "topic %.*s has no writable queue", STR_ARG(topic));
    output_table(&a->out, "sends", columns, 5);
    for (int32_t i = 0; i < amount; i++) {
        const struct rmq_queue *q = &queues[(size_t)i % count];
        struct rmq_sent sent;
        int64_t took = probe(a, q, body, &sent, IGNORED);
        output_cells(&a->out, CELL(q->broker_name), CELL(q->id), CELL(took >= 0 ? "true" : "false"),
                     CELL(took >= 0 ? took / NS_A_MS : -1), CELL_BOOL(took >= 0));
        if (i == 0 || took < 0) /* not measured: the first send opens connections */
            continue;
        total += took;
        good++;
    }
    output_table_end(&a->out);
    output_double(&a->out, "Avg RT:", "averageRt", good ? (double)total / (double)good / NS_A_MS : 0);
    return 0;
}

/* ---- sendMsgStatus ---- */

static const struct arg_option status_options[] = {
    {"b", "brokerName", "NAME", true, "name of the broker; messages go to the topic of that name"},
    {"s", "messageSize", "BYTES", false, "size of the body (default 128)"},
    {"c", "count", "N", false, "messages to send (default 50)"},
};

static int send_status(struct admin *a, struct err *err)
{
    struct rmq_queue q;
    struct str body;
    int32_t count = 50;
    if (read_probe(a, "count", &count, "messageSize", &body, err) ||
        broker_queue(a, admin_text(a, "brokerName"), &q, err))
        return -1;
    for (int32_t i = 0; i <= count; i++) {
        struct rmq_sent sent;
        int64_t took = probe(a, &q, body, &sent, err);
        if (took < 0)
            return -1;
        if (i == 0) /* not measured: the first send opens connections */
            continue;
        output_line(
            &a->out,
            "rt=%lldms, SendResult=SendResult [sendStatus=%s, msgId=%s, offsetMsgId=%s, messageQueue=MessageQueue "
            "[topic=%.*s, brokerName=%s, queueId=%d], queueOffset=%lld, recallHandle=null]",
            (long long)(took / NS_A_MS), sent.status, sent.msg_id, sent.offset_id, STR_ARG(q.topic), sent.broker_name,
            sent.queue_id, (long long)sent.queue_offset);
    }
    return 0;
}

/* ---- clusterRT ---- */

static const struct arg_option cluster_options[] = {
    {"a", "amount", "N", false, "messages to send to each broker (default 100)"},
    {"s", "size", "BYTES", false, "size of the body (default 128)"},
    {"c", "cluster", "CLUSTER", false, "only this cluster"},
    {"p", "print log", "BOOL", false, "ignored"},
    {"m", "machine room", "NAME", false, "ignored"},
    {OPT_INTERVAL},
};

static int print_cluster_rt(struct admin *a, struct err *err)
{
    static const struct column columns[] = {{"#Cluster Name", "clusterName", -24},
                                            {"#Broker Name", "brokerName", -24},
                                            {"#RT", "rt", -8},
                                            {"#successCount", "successCount", -16},
                                            {"#failCount", "failCount", -16}};
    struct str only = admin_text(a, "cluster"), body;
    int32_t amount = 100;
    struct cluster_info info;
    if (read_probe(a, "amount", &amount, "size", &body, err) || rmq_cluster(&a->client, &info, err))
        return -1;
    output_table(&a->out, "brokers", columns, 5);
    for (size_t i = 0; i < info.broker_count; i++) {
        const struct broker_data *b = &info.brokers[i];
        struct rmq_queue q;
        int64_t total = 0, good = 0;
        if ((!str_is_null(only) && !str_eq(b->cluster, only)) || broker_queue(a, b->broker_name, &q, err))
            continue;
        for (int32_t n = 0; n < amount; n++) {
            struct rmq_sent sent;
            int64_t took = probe(a, &q, body, &sent, IGNORED);
            total += took > 0 ? took : 0;
            good += took >= 0;
        }
        output_cells(&a->out, CELL(b->cluster), CELL(b->broker_name),
                     CELL_DOUBLE(2, good ? (double)total / (double)good / NS_A_MS : 0), CELL(good),
                     CELL(amount - good));
    }
    return output_table_end(&a->out);
}

static const struct admin_command commands[] = {
    {"sendMessage", "send one message", OPTIONS(send_options), send_message},
    {"checkMsgSendRT", "measure the time of sends to a topic", OPTIONS(check_options), check_send_rt},
    {"sendMsgStatus", "measure the time of sends to a broker", OPTIONS(status_options), send_status},
    {"clusterRT", "measure the time of sends to each broker", OPTIONS(cluster_options), print_cluster_rt,
     .repeats = true},
};
const struct admin_table admin_send_commands = ADMIN_TABLE(commands);
