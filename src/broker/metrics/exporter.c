/*
 * Metrics under the names of apache/rocketmq-exporter, which queries brokers as an administrator does. Missing are the
 * values that the exporter requests from clients, and the time taken to store messages. tests/harness/data/exporter.tsv lists
 * all of them.
 */
#include "broker/client/consumer_manager.h"
#include "broker/counts/stats.h"
#include "broker/group/subscription_group.h"
#include "broker/metrics/lags.h"
#include "broker/metrics/metrics_int.h"
#include "broker/offset/queue_offset.h"
#include "broker/topic/topic_manager.h"
#include "message/multi_dispatch.h"

/* Writes a value with the broker's labels, followed by the given ones. */
#define put_of_broker(m, number, ...)                                                                                  \
    metric_put(m, number, {"cluster", str_from((m)->b->conf->brokerClusterName)},                                      \
               {"broker", str_from((m)->b->conf->brokerName)}, __VA_ARGS__)

/* Metrics come in threes: for plain topics, retries and dead letters. */
static int family_of(struct str topic)
{
    return topic_is_retry(topic) ? 1 : topic_is_dead_letter(topic) ? 2 : 0;
}

/* ---- topics ---- */

static int64_t end_of(const struct metrics *m, const struct topic_config *t)
{
    int64_t sum = 0;
    int32_t queues = t->read_queue_nums > t->write_queue_nums ? t->read_queue_nums : t->write_queue_nums;
    for (int32_t id = 0; id < queues; id++)
        sum += queue_max_offset(m->b, t->name, id);
    return sum;
}

static void topics(struct metrics *m)
{
    static const struct {
        const char *name, *help, *label;
    } families[] = {
        {"rocketmq_producer_offset", "Messages ever stored in a topic", "topic"},
        {"rocketmq_topic_retry_offset", "Messages ever stored in a retry topic", "topic"},
        {"rocketmq_topic_dlq_offset", "Dead letters ever stored for a group", "group"},
    };
    size_t n;
    const struct topic_config *all = topic_config_all(m->b->topics, &m->arena, &n);
    for (size_t f = 0; f < sizeof families / sizeof families[0]; f++) {
        metric_begin(m, families[f].name, METRIC_GAUGE, families[f].help);
        for (size_t i = 0; all && i < n; i++) {
            if (family_of(all[i].name) != (int)f)
                continue;
            struct str name = f == 2 ? dead_letter_group(all[i].name) : all[i].name;
            put_of_broker(m, end_of(m, &all[i]), {families[f].label, name});
        }
    }
}

/* ---- numbers of messages and bytes in the last minute ---- */

static void rates(struct metrics *m)
{
    static const struct {
        const char *name, *help;
        enum stats_name of;
        double seconds; /* period of the rate: 1 for a number per second, 60 for one per minute */
        bool by_group;  /* the statistic has keys of the form TOPIC@GROUP */
    } families[] = {
        {"rocketmq_producer_tps", "Messages stored per second", STATS_TOPIC_PUT_NUMS, 1, false},
        {"rocketmq_producer_message_size", "Bytes stored per second", STATS_TOPIC_PUT_SIZE, 1, false},
        {"rocketmq_consumer_tps", "Messages delivered per second", STATS_GROUP_GET_NUMS, 1, true},
        {"rocketmq_consumer_message_size", "Bytes delivered per second", STATS_GROUP_GET_SIZE, 1, true},
        {"rocketmq_send_back_nums", "Messages per minute that consumers asked to retry", STATS_SNDBCK_PUT_NUMS, 60,
         true},
    };
    for (size_t f = 0; f < sizeof families / sizeof families[0]; f++) {
        size_t n;
        const struct stats_count *all = stats_counts(m->b->stats, families[f].of, &m->arena, &n);
        metric_begin(m, families[f].name, METRIC_GAUGE, families[f].help);
        for (size_t i = 0; all && i < n; i++) {
            double rate = stats_tps(m->b->stats, families[f].of, all[i].key) * families[f].seconds;
            struct str group = all[i].key, topic;
            if (!families[f].by_group)
                put_of_broker(m, rate, {"topic", all[i].key});
            else if (msg_split_topic_group(group, &topic, &group))
                put_of_broker(m, rate, {"topic", topic}, {"group", group});
        }
    }
}

/* ---- groups ---- */

struct online {
    struct str count, model; /* number of consumers, and message model: "0" broadcasting, "1" clustering */
};

static struct online online_of(struct metrics *m, struct str group)
{
    struct consumer_group_info info;
    struct consumer_client *clients;
    size_t n = 0;
    struct online o = {.model = STR_LIT("1")};
    if (consumer_group_live(m->b->consumers, group, &info)) {
        consumer_clients(m->b->consumers, group, &m->arena, &clients, &n);
        o.model = info.model == MODEL_BROADCASTING ? STR_LIT("0") : o.model;
    }
    o.count = str_from(arena_printf(&m->arena, "%zu", n));
    return o;
}

/* Writes the lag as three metrics: for ordinary, retry and dead-letter topics. */
static void differences(struct metrics *m, const struct lag *all, size_t n)
{
    static const char *const names[][2] = {
        {"rocketmq_group_diff", "Messages that the group has not consumed yet"},
        {"rocketmq_group_retrydiff", "Messages in the group's retry topics that it has not consumed yet"},
        {"rocketmq_group_dlqdiff", "Dead letters of the group that have not been consumed"}};
    for (int f = 0; f < 3; f++) {
        metric_begin(m, names[f][0], METRIC_GAUGE, names[f][1]);
        for (size_t i = 0; i < n; i++) {
            struct online o = online_of(m, all[i].group);
            if (family_of(all[i].topic) == f && str_eqz(o.model, "1"))
                metric_put(m, all[i].total.messages, {"group", all[i].group}, {"topic", all[i].topic},
                           {"countOfOnlineConsumers", o.count}, {"msgModel", o.model});
        }
    }
}

static void groups(struct metrics *m)
{
    const struct lag_report *r = lags_take(m->b, true, m->since_ns, NULL);
    if (r == NULL)
        return;
    const struct lag *all = r->all;
    size_t n = r->n;
    differences(m, all, n);
    metric_begin(m, "rocketmq_consumer_offset", METRIC_GAUGE, "Messages that the group has ever consumed");
    for (size_t i = 0; i < n; i++)
        put_of_broker(m, all[i].consumed, {"topic", all[i].topic}, {"group", all[i].group});
    metric_begin(m, "rocketmq_group_get_latency_by_storetime", METRIC_GAUGE,
                 "Age in ms of the oldest message not consumed yet");
    for (size_t i = 0; i < n; i++)
        put_of_broker(m, all[i].behind_ms, {"topic", all[i].topic}, {"group", all[i].group});
    lags_release(r);
}

/* ---- clients ---- */

static void clients(struct metrics *m)
{
    struct consumer_client *all;
    struct str *names;
    size_t names_n, n;
    producer_groups(m->b->producers, &m->arena, &names, &names_n);
    metric_begin(m, "rocketmq_producer_count", METRIC_GAUGE, "Producers of a group");
    for (size_t i = 0; i < names_n; i++) {
        producer_clients(m->b->producers, names[i], &m->arena, &all, &n);
        put_of_broker(m, n, {"group", names[i]});
    }
    group_names(m->b->groups, &m->arena, &names, &names_n);
    metric_begin(m, "rocketmq_group_count", METRIC_GAUGE, "Consumers of a group");
    for (size_t i = 0; i < names_n; i++) {
        struct buf addresses = {0}, ids = {0};
        consumer_clients(m->b->consumers, names[i], &m->arena, &all, &n);
        for (size_t j = 0; j < n; j++) {
            char text[64];
            size_t len = client_address_format(&all[j], text);
            buf_printf(&addresses, "%s%.*s", j ? "," : "", (int)len, text);
            buf_printf(&ids, "%s%.*s", j ? "," : "", STR_ARG(all[j].client_id));
        }
        metric_put(m, n, {"caddr", buf_str(&addresses)}, {"localaddr", buf_str(&ids)}, {"group", names[i]});
        buf_free(&addresses);
        buf_free(&ids);
    }
}

void exporter_metrics(struct broker *b, size_t part, const struct metrics_reading *r, const struct metric_sink *to)
{
    static const struct metrics_subject subjects[EXPORTER_METRICS] = {
        {rates},
        {exporter_runtime},
        {topics, .of_group = true},
        {groups, .of_group = true},
        {clients, .of_group = true},
    };
    metrics_of_subject(b, &subjects[part], r, to);
}
