/* "crocket topic": shows configuration, queues, load and consumers of a topic on one screen. */
#include "admin/print/time_text.h"
#include "base/need.h"
#include "cli/client/view.h"
#include "cli/cmd.h"
#include "client/admin/broker.h"
#include "client/admin/connection.h"
#include "client/admin/offset.h"
#include "client/admin/overview.h"
#include "model/json_fields.h"
#include "model/topic_retention.h"

enum { QUEUES_SHOWN = 32, LOSS = AS_COUNT | IS_RARE | IS_BAD };

static const char *access_text(int32_t perm)
{
    static const char *const texts[] = {"none", "write only", "read only", "read, write"};
    return texts[(perm & TOPIC_PERM_READ ? 2 : 0) + (perm & TOPIC_PERM_WRITE ? 1 : 0)];
}

/* The text has them among the settings, by their words. */
static struct cell attributes_cell(struct view *v, const struct topic_config *t)
{
    struct buf json = {0};
    struct jw w = jw_to(&json);
    jw_begin_object(&w);
    body_write_pairs(&w, t->attributes, t->attribute_count);
    jw_end_object(&w);
    return CELL_JSON(need_str(buf_keep(&json, &v->client.arena)));
}

/* Returns "6 queues: 3 on broker-a, 3 on broker-b", for an ordered topic that has moved. */
static const char *places_text(struct view *v, const struct rmq_brokers *brokers, const struct queue_places *p)
{
    struct buf text = {0};
    const char *separator = ":";
    buf_printf(&text, "%zu queues", p->count);
    for (const struct rmq_broker *b = brokers->items; b < brokers->items + brokers->count; b++) {
        size_t count = 0;
        for (size_t k = 0; k < p->count; k++)
            count += str_eq(last_place(&p->queues[k])->broker, b->name);
        if (count == 0)
            continue;
        buf_printf(&text, "%s %zu on %.*s", separator, count, STR_ARG(b->name));
        separator = ",";
    }
    const char *kept = need(arena_strz(&v->client.arena, need_text(&text)));
    buf_free(&text);
    return kept;
}

static int print_configuration(struct view *v, const struct rmq_brokers *brokers, struct err *err)
{
    static const struct column columns[] = {{"#Broker Name", "brokerName", -24, 0, "Broker"},
                                            {"#Addr", "brokerAddr", -22, 0, "Address"},
                                            {"#Read Queues", "readQueueNums", 12},
                                            {"#Write Queues", "writeQueueNums", 13},
                                            {"#Access", "access", -11},
                                            {NULL, "perm", 0},
                                            {NULL, "order", 0},
                                            {NULL, "attributes", 0}};
    struct topic_config t;
    output_table(&v->out, "brokers", columns, 8);
    for (size_t i = 0; i < brokers->count; i++) {
        const struct rmq_broker *b = &brokers->items[i];
        if (rmq_topic_config(&v->client, b->address, v->name, &t, err))
            return -1;
        output_cells(&v->out, CELL(b->name), CELL(b->address), CELL(t.read_queue_nums), CELL(t.write_queue_nums),
                     CELL(access_text(t.perm)), CELL(t.perm), CELL_BOOL(t.order), attributes_cell(v, &t));
    }
    return output_table_end(&v->out);
}

static void print_queues(struct view *v, const struct rmq_topic_stats *stats)
{
    static const struct column columns[] = {{"#Broker Name", "brokerName", -24, 0, "Broker"},
                                            {"#QID", "queueId", 5, 0, "Queue"},
                                            {"#Min Offset", "minOffset", 20, 0, "First offset"},
                                            {"#Max Offset", "maxOffset", 20, 0, "Next offset"},
                                            {"#Last Stored", "lastStored", -23, 0, NOT_IN_TERMINAL},
                                            {NULL, "lastUpdateTimestamp", -1, AS_AGE, "Last message"}};
    output_text(&v->out, "\n");
    output_table(&v->out, "queues", columns, 6);
    for (size_t i = 0; i < stats->count; i++) {
        const struct rmq_queue_range *q = &stats->queues[i];
        char time[TIME_TEXT];
        if (i >= QUEUES_SHOWN && !v->out.json)
            continue;
        output_cells(&v->out, CELL(q->queue.broker_name), CELL(q->queue.id), CELL(q->min_offset), CELL(q->max_offset),
                     CELL(q->updated_ms > 0 ? time_text_ms(q->updated_ms, time) : "never"), CELL_MS(q->updated_ms));
    }
    output_table_end(&v->out);
    if (stats->count > QUEUES_SHOWN)
        output_text(&v->out, "... and %zu more: crocket admin topicStatus -t %.*s\n", stats->count - QUEUES_SHOWN,
                    STR_ARG(v->name));
}

static void write_size(struct jw *w, const struct rmq_topic_stats *stats)
{
    jw_ki64(w, "messageCount", stats->stored);
    if (stats->bytes >= 0)
        jw_ki64(w, "storedBytes", stats->bytes);
    if (stats->last_hour_bytes >= 0)
        jw_ki64(w, "storedBytesLastHour", stats->last_hour_bytes);
}

static void write_load(struct view *v, const struct rmq_brokers *brokers)
{
    const struct rmq_rate messages = rmq_rate_of(&v->client, brokers, "TOPIC_PUT_NUMS", v->name),
                          bytes = rmq_rate_of(&v->client, brokers, "TOPIC_PUT_SIZE", v->name);
    output_double(&v->out, NULL, "putTps", messages.tps);
    output_double(&v->out, NULL, "putBytesPerSecond", bytes.tps);
    jw_members(&v->out.w, JW("putMessages24Hours", messages.today), JW("putBytes24Hours", bytes.today));
}

static int print_consumers(struct view *v, struct err *err)
{
    static const struct column columns[] = {{"#Consumer Group", "consumerGroup", -40, 0, "Group"},
                                            {"#Clients", "clientCount", 8, 0, "Members"},
                                            {"#Lag", "lag", 12, AS_COUNT},
                                            {"#TPS", "consumeTps", 10, 0, "Out/s"},
                                            {"#Consumed Up To", "lastTime", -19, 0, NOT_IN_TERMINAL},
                                            {NULL, "lastTimestamp", -1, AS_AGE, "Read up to"},
                                            {"#In Work", "inWork", 9, AS_COUNT | IS_RARE, "In flight"},
                                            {"#Expired", "expired", 9, LOSS},
                                            {"#Retries *", "groupRetries", 10, AS_COUNT | IS_RARE},
                                            {"#Dead Letters *", "groupDeadLetters", 15, LOSS, "Dead *"},
                                            {"#Discarded", "discarded", 11, LOSS}};
    struct str *groups;
    size_t count;
    if (rmq_topic_groups(&v->client, v->name, &groups, &count, err))
        return -1;
    output_text(&v->out, count ? "\n" : "\nNo consumer group.\n");
    if (count == 0 && !v->out.json)
        return 0;
    bool is_incomplete = false, has_footnote = !output_is_terminal(&v->out); /* a pipe has all columns */
    output_table(&v->out, "consumers", columns, sizeof columns / sizeof columns[0]);
    for (size_t i = 0; i < count; i++) {
        struct rmq_progress p;
        struct rmq_consumers c = {0};
        struct rmq_balance b;
        struct err ignored; /* a group may have no clients or no offsets */
        char time[TIME_TEXT];
        int64_t last = 0;
        bool known = rmq_group_lag(&v->client, groups[i], v->name, &p, &ignored) == 0;
        if (rmq_consumers(&v->client, NULL, groups[i], &c, &ignored))
            c.clients.count = 0;
        if (rmq_group_balance(&v->client, groups[i], v->name, &b, &ignored))
            b = (struct rmq_balance){0};
        is_incomplete |= b.topic.is_incomplete;
        has_footnote |= b.group.retries || b.group.dead;
        for (size_t j = 0; j < p.count; j++)
            last = p.queues[j].consumed_ms > last ? p.queues[j].consumed_ms : last;
        output_cells(&v->out, CELL(groups[i]), CELL(c.clients.count),
                     known ? CELL(rmq_progress_lag(&p).messages) : CELL_UNKNOWN(&v->out), CELL_DOUBLE(2, p.tps),
                     CELL(last ? time_text(last, time) : "-"), CELL_MS(last), CELL(b.topic.in_work),
                     CELL(b.topic.expired), CELL(b.group.retries), CELL(b.group.dead), CELL(b.topic.discarded));
    }
    int rc = output_table_end(&v->out);
    if (has_footnote)
        output_text(&v->out, "* of the group in all its topics: retries, and dead letters\n");
    if (v->out.json)
        jw_kbool(&v->out.w, "discardsIncomplete", is_incomplete);
    if (is_incomplete)
        output_text(
            &v->out,
            "It is unknown whether more have expired or were discarded: the discard journal has only totals left\n");
    return rc;
}

static void show_summary(struct view *v, const struct rmq_brokers *brokers, const struct rmq_topic_stats *stats)
{
    char text[AMOUNT_TEXT];
    terminal_print_title(&v->out.terminal, "Topic", v->name);
    terminal_print_field("messages", "%s", amount_text((double)stats->stored, AMOUNT_COUNT, text));
    if (stats->bytes >= 0)
        terminal_print_field("size", "%s", amount_text((double)stats->bytes, AMOUNT_BYTES, text));
    if (stats->last_hour_bytes >= 0)
        terminal_print_field("last hour", "%s", amount_text((double)stats->last_hour_bytes, AMOUNT_BYTES, text));
    terminal_print_field("last message", "%s", stats->updated_ms > 0 ? terminal_age(stats->updated_ms, text) : "never");
    terminal_print_field("rate", "%.1f/s in the last minute",
                         rmq_rate_of(&v->client, brokers, "TOPIC_PUT_NUMS", v->name).tps);
}

/* The text has the most wanted parts first. */
static int show_topic(struct view *v, const struct rmq_topic_summary *t, struct err *err)
{
    show_summary(v, &t->brokers, &t->stats);
    if (t->settings.places.count)
        terminal_print_field("moved", "%s", places_text(v, &t->brokers, &t->settings.places));
    const struct view_master *m = view_brokers(v, PLAN_TOPIC, t->brokers, err);
    if (m)
        view_show_settings(v, PLAN_TOPIC, &m->words);
    if (print_consumers(v, err))
        return -1;
    print_queues(v, &t->stats);
    output_text(&v->out, "\n");
    return print_configuration(v, &t->brokers, err);
}

static int print_topic(struct view *v, struct err *err)
{
    struct rmq_topic_summary t;
    if (rmq_topic_summary(&v->client, v->name, &t, err))
        return -1;
    if (!v->out.json)
        return show_topic(v, &t, err);
    if (print_configuration(v, &t.brokers, err))
        return -1;
    if (t.has_settings)
        jw_members(&v->out.w, JW("retention", view_retention(v, &t.settings.config)),
                   JW_BOOL("ordered", t.settings.ordered), JW_BOOL("paused", t.settings.paused));
    print_queues(v, &t.stats);
    write_size(&v->out.w, &t.stats);
    write_load(v, &t.brokers);
    return print_consumers(v, err);
}

int cmd_topic(int argc, char **argv)
{
    static const struct view_command command = {
        "crocket topic TOPIC [OPTIONS]",
        "Shows a topic: its brokers and queues, its load, and its consumers with their lag.", print_topic, "topic"};
    return view_run(&command, argc, argv);
}
