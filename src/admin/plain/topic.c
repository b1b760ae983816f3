/* Plain commands for topics. */
#include "admin/plain/plain.h"

#include "admin/print/safe_text.h"
#include "base/time_read.h"
#include "client/admin/broker.h"
#include "client/admin/namesrv.h"
#include "client/admin/topic.h"
#include "model/queue_places.h"
#include "model/topic_retention.h"

#include <errno.h>

enum { HOUR_S = 3600, QUEUES_MAX = 65535 };

/* "create" takes all but the last, "set" all but the first. */
static const struct arg_option options[] = {
    {NULL, "compact", NULL, false, "keep the last message of each key for ever"},
    {NULL, "queues", "N", false, "queues on each broker (of a new topic 8)"},
    {NULL, "retention", "TIME", false, "keep messages for this time: 15m, 12h, 30d; default: as the broker does"},
    {NULL, "ordered", NULL, false, "pin the queues, so that keys keep theirs while a broker is down"},
    {NULL, "type", "TYPE", false, "for gRPC clients: normal, fifo, delay, transaction, priority, lite or mixed"},
    {OPT_ATTRIBUTE},
    {OPT_PLAIN_CLUSTER},
    {NULL, "unordered", NULL, false, "do not pin the queues any longer"},
};
enum { OPTION_COUNT = sizeof options / sizeof options[0] - 1 };

static const char attributes[] =
    "attributes:\n"
    "  reserve.time           --retention in hours; 0 keeps the topic out of tiered storage\n"
    "  expire.after           --retention in seconds; the shorter of the two counts\n"
    "  message.type           --type, in capitals\n"
    "  cleanup.policy         DELETE, or COMPACTION for --compact; cannot be changed\n"
    "  queue.type             SimpleCQ, or BatchCQ for batches; cannot be changed\n"
    "  lite.topic.expiration  time after which its idle lite topics expire, up to 30d\n";

static int read_topic(struct admin *a, const struct rmq_broker *b, void *arg, struct err *err)
{
    struct plain *p = arg;
    struct topic_config t;
    if (rmq_topic_config(&a->client, b->address, str_from(p->name), &t, err))
        return err->code == RESP_TOPIC_NOT_EXIST ? 0 : -1;
    plain_add_holder(p, b, t.attributes, t.attribute_count);
    plain_add_setting(p, "--readQueueNums", str_from(PLAIN_TEXT(a, "%d", t.read_queue_nums)));
    plain_add_setting(p, "--writeQueueNums", str_from(PLAIN_TEXT(a, "%d", t.write_queue_nums)));
    plain_add_setting(p, "--order", str_from(t.order ? "true" : "false"));
    return 0;
}

/* Sets one of the two attributes and removes the other, since the shorter time would count. */
static int wish_retention(struct admin *a, struct wishes *w, struct err *err)
{
    const char *text = admin_option(a, "retention");
    int64_t s = 0;
    if (text == NULL)
        return 0;
    if (!wish_is_default(text) && (!span_read_as(str_from(text), 1000, &s) || s <= 0))
        return err_set(err, ARGS_WRONG, "--retention cannot be \"%s\"; write 90s, 15m, 12h, 30d or default", text);
    bool in_hours = s % HOUR_S == 0;
    wish_add(w, "retention", in_hours ? RESERVE_TIME : EXPIRE_AFTER,
             s ? PLAIN_TEXT(a, "%lld", (long long)(in_hours ? s / HOUR_S : s)) : NULL);
    wish_add(w, "retention", in_hours ? EXPIRE_AFTER : RESERVE_TIME, NULL);
    return 0;
}

static int read_wishes(struct admin *a, struct wishes *w, struct err *err)
{
    static const char *const types[] = {"NORMAL", "FIFO", "DELAY", "TRANSACTION", "PRIORITY", "LITE", "MIXED", NULL};
    const char *const *type = types;
    int32_t queues = 0;
    if (admin_i32(a, "queues", 1, QUEUES_MAX, &queues, err))
        return -1;
    if (queues)
        wish_add(w, "queues", "--writeQueueNums", PLAIN_TEXT(a, "%d", queues));
    while (*type && !str_ieq(admin_text(a, "type"), str_from(*type)))
        type++;
    if (*type)
        wish_add(w, "type", "message.type", *type);
    else if (args_has(&a->args, "type"))
        return err_set(err, ARGS_WRONG, "--type must be normal, fifo, delay, transaction, priority, lite or mixed");
    if (args_has(&a->args, "compact"))
        wish_add(w, "compact", "cleanup.policy", "COMPACTION");
    return wish_retention(a, w, err) || wish_common(a, w, "--order", err) ? -1 : 0;
}

/* Read queues never become fewer: messages in the others would not be delivered. Returns whether more than
 * --queues remain. */
static bool wish_read_queues(struct plain *p, struct wishes *w)
{
    int64_t named = 0;
    if (!str_to_i64(admin_text(p->a, "queues"), &named))
        return false;
    int64_t queues = named;
    for (size_t i = 0; i < p->holders.count; i++)
        if (kv_table_i64(&p->settings[i], "--readQueueNums") > queues)
            queues = kv_table_i64(&p->settings[i], "--readQueueNums");
    wish_add(w, "queues", "--readQueueNums", PLAIN_TEXT(p->a, "%lld", (long long)queues));
    return queues > named;
}

static void warn_if_not_pinned(struct plain *p)
{
    struct str config;
    if (args_has(&p->a->args, "ordered") && p->masters.count > 1 &&
        rmq_namesrv_config(&p->a->client, NULL, &config, IGNORED) == 0 &&
        !str_eqz(rmq_config_value(config, "orderMessageEnable"), "true"))
        safe_print(stderr, "crocket: warning: producers learn of pinned queues only after: "
                           "crocket admin updateNamesrvConfig -k orderMessageEnable -v true\n");
}

/* A topic that exists stays on its brokers: it may have been drained from the others. */
static int create(struct admin *a, struct err *err)
{
    struct plain p;
    struct wishes w = {0};
    struct rmq_brokers lacking;
    if (read_wishes(a, &w, err) || plain_find(&p, a, read_topic, true, err) || wishes_check_met(&p, &w, err))
        return -1;
    if (p.holders.count) {
        plain_result(&p, "unchanged");
        if (p.holders.count < p.masters.count)
            output_line(&a->out, "It is on %zu of %zu brokers; crocket admin scale adds others.", p.holders.count,
                        p.masters.count);
        return 0;
    }
    wish_read_queues(&p, &w);
    if (plain_lacking(&p, &lacking, err) || wishes_apply(&p, &w, &lacking, "updateTopic", "topic", err))
        return -1;
    warn_if_not_pinned(&p);
    return plain_result(&p, "created");
}

static int check_not_moved(const struct plain *p, const char *what, struct err *err)
{
    for (size_t i = 0; i < p->holders.count; i++)
        if (kv_table_get(&p->settings[i], STR_LIT(QUEUE_PLACES)).len)
            return err_set(err, EINVAL, "topic %s is ordered and has moved, so only crocket admin scale changes %s",
                           p->name, what);
    return 0;
}

static int set(struct admin *a, struct err *err)
{
    struct plain p;
    struct wishes w = {0};
    if (read_wishes(a, &w, err) || plain_find(&p, a, read_topic, false, err) ||
        (args_has(&a->args, "queues") && check_not_moved(&p, "its queues", err)))
        return -1;
    bool reads_more = wish_read_queues(&p, &w);
    if (wishes_apply(&p, &w, &p.holders, "updateTopic", "topic", err))
        return -1;
    warn_if_not_pinned(&p);
    wishes_print(&p, &w);
    return reads_more ? output_line(&a->out, "Consumers still read the other queues, so that no message stays behind.")
                      : 0;
}

/* Brokers that the topic is leaving stay read-only. */
static int pause_or_resume(struct admin *a, struct err *err)
{
    bool pauses = a->command->variant;
    struct plain p;
    size_t n = 0;
    if (plain_find(&p, a, read_topic, false, err) || check_not_moved(&p, "where it accepts messages", err))
        return -1;
    for (size_t i = 0; i < p.holders.count; i++)
        if (pauses || kv_table_get(&p.settings[i], STR_LIT(LEAVING_SINCE)).len == 0)
            p.holders.items[n++] = p.holders.items[i];
    p.holders.count = n;
    return plain_call(&p, &p.holders, "updateTopicPerm", CALL_WITH("topic", p.name, "perm", pauses ? "4" : "6"), err)
               ? -1
               : plain_result(&p, pauses ? "paused" : "resumed");
}

static int delete_topic(struct admin *a, struct err *err)
{
    struct plain p;
    struct rmq_topic_stats stats;
    struct str *groups = NULL;
    size_t n = 0;
    if (plain_find(&p, a, read_topic, true, err))
        return -1;
    if (p.holders.count == 0 && !plain_has_route(&p, str_from(p.name)))
        return plain_not_found(&p, err);
    bool is_counted = rmq_topic_stats(&a->client, &p.holders, str_from(p.name), &stats, IGNORED) == 0;
    for (size_t i = 0; i < p.holders.count; i++)
        (void)rmq_add_topic_groups(&a->client, p.holders.items[i].address, str_from(p.name), &groups, &n, IGNORED);
    if (rmq_delete_topic(&a->client, p.cluster, str_from(p.name), err))
        return -1;
    plain_result(&p, "deleted");
    if (is_counted)
        output_i64(&a->out, "messages:", "deletedMessages", stats.stored);
    if (n)
        output_str(&a->out, "read by:", "groups", need_str(arena_join(&a->client.arena, ", ", groups, n)));
    return output_line(&a->out, "While it is in the trash, this brings it back: crocket restore topic %s", p.name);
}

static const struct arg_option cluster_options[] = {{OPT_PLAIN_CLUSTER}};
static const struct arg_option purge_options[] = {
    {NULL, "before", "TIME", false, "only those stored before: 2h (ago), 2026-01-31 or 2026-01-31T12:00"},
};
static const struct arg_option restore_options[] = {
    {NULL, "as", "NAME", false, "copy its messages to a new topic of this name instead"},
    {OPT_PLAIN_CLUSTER},
};

static int purge_or_restore(struct admin *a, struct err *err)
{
    bool purges = a->command->variant;
    struct plain p;
    if (plain_begin(&p, a, err))
        return -1;
    p.is_loud = true;
    if (plain_call(&p, NULL, purges ? "purgeTopic" : "restoreTrash",
                   CALL_WITH("topic", p.name, "before", admin_option(a, "before"), "as", admin_option(a, "as")), err))
        return -1;
    return plain_result(&p, purges ? "purged" : "restored");
}

#define OF_TOPIC .operand = "TOPIC", .changes = CHANGES_GROUPS
static const struct admin_command commands[] = {
    {"create topic", "create a topic, with its queues, retention and order", options, OPTION_COUNT, create, OF_TOPIC,
     .notes = attributes},
    {"set topic", "change the queues, retention or order of a topic; the rest stays", options + 1, OPTION_COUNT, set,
     OF_TOPIC, .notes = attributes},
    {"delete topic", "move a topic and its messages to the trash", OPTIONS(cluster_options), delete_topic, OF_TOPIC},
    {"pause topic", "refuse sends to a topic; consumers go on", OPTIONS(cluster_options), pause_or_resume, true,
     OF_TOPIC},
    {"resume topic", "accept sends to a topic again", OPTIONS(cluster_options), pause_or_resume, OF_TOPIC},
    {"purge topic", "discard the messages of a topic for good, and keep the topic", OPTIONS(purge_options),
     purge_or_restore, true, .operand = "TOPIC", .changes = CHANGES_TOPIC},
    {"restore topic", "bring a deleted topic back from the trash", OPTIONS(restore_options), purge_or_restore,
     .operand = "NAME", .changes = CHANGES_MASTERS},
};
const struct admin_table plain_topic_commands = ADMIN_TABLE(commands);
