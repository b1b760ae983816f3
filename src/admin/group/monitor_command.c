/* monitoring: prints the lag of connected consumer groups at intervals. */
#include "admin/admin_int.h"
#include "admin/print/time_text.h"
#include "client/admin/connection.h"
#include "client/admin/offset.h"
#include "client/admin/topic.h"
#include "message/topic_names.h"

#include <stdio.h>
#include <time.h>

static const struct arg_option options[] = {
    {"i", "interval", "SECONDS", false, "seconds between two rounds (default 60)"},
    {"c", "count", "ROUNDS", false, "number of rounds (default: unlimited)"},
};

/* The lag of a group in one topic. */
struct undone {
    int64_t total, largest; /* number of messages that are not consumed yet: in all queues, and in the worst one */
    int64_t behind_ms; /* time from the storing of the last consumed message to that of the last message in the queue */
};

static int64_t stored_last(const struct rmq_topic_stats *stats, const struct message_queue *q)
{
    for (size_t i = 0; i < stats->count; i++)
        if (message_queue_order(&stats->queues[i].queue, q) == 0)
            return stats->queues[i].updated_ms;
    return 0;
}

/* Adds up the lag in the queues of one topic, which are adjacent in the list. *at: index of the topic's first queue;
 * becomes that of the next topic. */
static struct undone add_up(struct admin *a, const struct rmq_progress *p, size_t *at)
{
    struct str topic = p->queues[*at].queue.topic;
    struct rmq_topic_stats stats = {0};
    struct rmq_brokers brokers;
    struct undone sum = {0};
    struct err ignored; /* ignored: without an answer, the delay is unknown */
    if (rmq_topic_brokers(&a->client, topic, &brokers, &ignored) ||
        rmq_topic_stats(&a->client, &brokers, topic, &stats, &ignored))
        stats = (struct rmq_topic_stats){0};
    for (; *at < p->count && str_eq(p->queues[*at].queue.topic, topic); ++*at) {
        const struct rmq_queue_progress *q = &p->queues[*at];
        int64_t left = q->lag.messages;
        int64_t behind = q->consumed_ms > 0 ? stored_last(&stats, &q->queue) - q->consumed_ms : 0;
        sum.total += left;
        sum.largest = left > sum.largest ? left : sum.largest;
        sum.behind_ms = behind > sum.behind_ms ? behind : sum.behind_ms;
    }
    return sum;
}

static int round_once(struct admin *a, struct err *err)
{
    static const struct column columns[] = {{"#Time", "time", -19},
                                            {"#Group", "group", -40},
                                            {"#Topic", "topic", -40},
                                            {"#Undone", "undoneTotal", -10},
                                            {"#In One Queue", "undoneInOneQueue", -13},
                                            {"#Behind ms", "behindMs", -12}};
    char now[TIME_TEXT];
    struct str *topics;
    size_t count;
    if (rmq_topics(&a->client, &topics, &count, err))
        return -1;
    time_text((int64_t)time(NULL) * 1000, now);
    output_table(&a->out, "groups", columns, 6);
    for (size_t i = 0; i < count; i++) {
        if (!topic_is_retry(topics[i]))
            continue;
        struct str group = retry_topic_rest(topics[i]);
        struct rmq_consumers consumers;
        struct rmq_progress p;
        struct err ignored; /* a group without clients or offsets has no lag to report */
        if (rmq_consumers(&a->client, NULL, group, &consumers, &ignored) ||
            rmq_group_lag(&a->client, group, STR_NULL, &p, &ignored))
            continue;
        for (size_t at = 0; at < p.count;) {
            struct str topic = p.queues[at].queue.topic;
            struct undone left = add_up(a, &p, &at);
            output_cells(&a->out, CELL(now), CELL(group), CELL(topic), CELL(left.total), CELL(left.largest),
                         CELL(left.behind_ms));
        }
    }
    return output_table_end(&a->out);
}

static int monitor(struct admin *a, struct err *err)
{
    int32_t interval = 60, rounds = 0;
    if (admin_i32(a, "interval", 1, 86400, &interval, err) || admin_i32(a, "count", 1, INT32_MAX, &rounds, err))
        return -1;
    if (a->out.json && rounds != 1)
        return err_set(err, ARGS_WRONG, "--json needs -c 1: several rounds are not one JSON document");
    for (int32_t i = 1; round_once(a, err) == 0; i++) {
        if (i == rounds)
            return 0;
        fflush(stdout);
        nanosleep(&(struct timespec){.tv_sec = interval}, NULL);
        rmq_forget(&a->client);
    }
    return -1;
}

static const struct admin_command commands[] = {
    {"startMonitoring", "watch the lag of connected consumer groups", OPTIONS(options), monitor},
};
const struct admin_table admin_monitor_command = ADMIN_TABLE(commands);
