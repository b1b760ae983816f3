/* Plain commands for topics. */
#include "admin/plain/plain.h"

#include "admin/queues_wait.h"
#include "client/admin/pinned.h"
#include "client/admin/restore.h"
#include "client/admin/topic.h"

/* "create" takes all but the last two, "set" all but the first three. */
static const struct arg_option options[] = {
    {NULL, "compact", NULL, false, "keep the last message of each key for ever"},
    {NULL, "stream", NULL, false, "store compressed batches, which cannot be searched by id or key"},
    {NULL, "shards", "LIST", false,
     "names of its shards, such as first,two, or all (default: the three with most free space)"},
    {NULL, "queues", "N", false, "queues on each broker (of a new topic 8)"},
    {NULL, "retention", "TIME", false,
     "keep messages this long, read or not: 15m, 12h, 30d, 1y, forever, or default (until read)"},
    {NULL, "ordered", NULL, false, "each key keeps its queue, also while a broker is down"},
    {NULL, "key-hash", "java|default", false,
     "java: all protocols choose the same queue for a key, as in new ordered topics"},
    {NULL, "type", "TYPE", false, "for gRPC clients: normal, fifo, delay, transaction, priority, lite or mixed"},
    {OPT_ATTRIBUTE},
    {OPT_PLAIN_CLUSTER},
    {NULL, "unordered", NULL, false, "do not pin the queues any longer"},
    {OPT_QUEUES_WAIT},
};
enum { OPTION_COUNT = sizeof options / sizeof options[0] - 2 };

/* Without a type, a topic with KEY_HASH takes normal messages among others. */
static void accept_as_normal(struct plain *p, struct kv_table *wanted)
{
    const struct str type = STR_LIT("message.type");
    if (!str_eqz(kv_table_get(wanted, type), "NORMAL") || !plan_any_has(&p->plan, type.ptr, "") ||
        !plan_any_has(&p->plan, KEY_HASH, KEY_HASH_JAVA))
        return;
    settings_put(&p->a->client.arena, wanted, type, STR_NULL);
    admin_warn(PLAIN_TEXT(p->a, "topic %s takes other types, too. To refuse them: crocket set topic %s --type normal",
                          p->name, p->name));
}

static int create(struct admin *a, struct err *err)
{
    struct plain p;
    struct kv_table wanted;
    bool has_pinned = false;
    if (plain_wanted(a, PLAN_TOPIC, &wanted, err) || plain_find(&p, a, PLAN_TOPIC, true, err))
        return -1;
    accept_as_normal(&p, &wanted);
    if (plain_check_unchanged(&p, &wanted, err))
        return -1;
    p.plan.shards = admin_text(a, "shards");
    if (p.plan.holders == 0)
        return plain_change(&p, &wanted, REACH_LACKING, err) ? -1 : plain_result(&p, "created");
    if (plan_check_shards(&p.plan, err))
        return -1;
    if (args_has(&a->args, "ordered") && plan_finish_pinning(&p.plan, &has_pinned, err))
        return -1;
    plain_print_warnings(&p.plan);
    plain_result(&p, has_pinned ? "changed" : "unchanged");
    if (has_pinned)
        output_line(&a->out, "It existed, but not all name servers had its pinned queues.");
    if (p.plan.holders < plan_topic_masters(&p.plan))
        output_line(&a->out, "It is on %zu of %zu brokers; crocket admin scale adds others.", p.plan.holders,
                    plan_topic_masters(&p.plan));
    return 0;
}

static int set(struct admin *a, struct err *err)
{
    struct plain p;
    struct kv_table wanted;
    bool reads_more = false;
    if (plain_wanted(a, PLAN_TOPIC, &wanted, err) || plain_find(&p, a, PLAN_TOPIC, false, err) ||
        plain_change(&p, &wanted, REACH_HOLDERS, err))
        return -1;
    plain_print_changes(&p);
    PLAN_EACH(m, &p.plan)
        reads_more |= m->has && kv_table_i64(&m->then, SET_READ_QUEUES) > kv_table_i64(&m->then, SET_QUEUES);
    return reads_more && args_has(&a->args, "queues")
               ? output_line(&a->out, "Consumers still read the other queues, so that no message stays behind.")
               : 0;
}

static int pause_or_resume(struct admin *a, struct err *err)
{
    struct plain p;
    if (plain_find(&p, a, PLAN_TOPIC, false, err) || plain_pause(&p, REACH_HOLDERS, err))
        return -1;
    return a->command->variant
               ? output_line(&a->out, "Running producers stop when they next fetch its route, usually within 30 s.")
               : 0;
}

static int delete_topic(struct admin *a, struct err *err)
{
    struct plain p;
    struct rmq_topic_stats stats;
    struct str *groups = NULL;
    size_t n = 0;
    if (plain_find(&p, a, PLAN_TOPIC, true, err))
        return -1;
    if (p.plan.holders == 0 && !plain_has_route(&p, str_from(p.name)))
        return plain_not_found(&p, err);
    if (plan_deletion(&p.plan, err))
        return -1;
    const struct rmq_brokers holders = plan_holders(&p.plan);
    bool is_counted = rmq_topic_stats(&a->client, &holders, str_from(p.name), &stats, IGNORED) == 0;
    for (size_t i = 0; i < holders.count; i++)
        (void)rmq_add_topic_groups(&a->client, holders.items[i].address, str_from(p.name), &groups, &n, IGNORED);
    if (plain_run(&p, err))
        return -1;
    plain_result(&p, "deleted");
    if (is_counted)
        output_i64(&a->out, "messages:", "deletedMessages", stats.stored);
    if (n)
        output_str(&a->out, "read by:", "groups", need_str(arena_join(&a->client.arena, ", ", groups, n)));
    const char *quote = strchr(p.name, '|') ? "'" : ""; /* no other character of a name means something to a shell */
    return p.plan.is_final
               ? 0
               : output_line(&a->out, "While it is in the trash, this brings it back: crocket restore topic %s%s%s",
                             quote, p.name, quote);
}

static const struct arg_option cluster_options[] = {{OPT_PLAIN_CLUSTER}};
static const struct arg_option purge_options[] = {
    {NULL, "before", "TIME", false, "only those stored before: 2h (ago), 2026-01-31 or 2026-01-31T12:00"},
};
static const struct arg_option restore_options[] = {
    {NULL, "as", "NAME", false, "copy its messages to a new topic of this name instead"},
    {OPT_PLAIN_CLUSTER},
};

/* A broker that has missed the deletion has the topic, but nothing to restore, so its queues may not be pinned again. */
static void warn_of_moved_keys(struct admin *a)
{
    struct plain p;
    struct str list;
    if (plain_find(&p, a, PLAN_TOPIC, false, IGNORED) || rmq_pinned(&a->client, str_from(p.name), &list, IGNORED) ||
        list.len == 0)
        return;
    PLAN_EACH(m, &p.plan)
        if (m->has && ((const struct topic_config *)m->stored)->write_queue_nums &&
            pinned_queues_of(list, m->broker.name) == 0)
            admin_warn(PLAIN_TEXT(
                a,
                "the queues of %.*s are not pinned, so keys may have moved to other queues. To pin them: crocket set topic %s --ordered",
                STR_ARG(m->broker.name), p.name));
}

static int purge(struct admin *a, struct err *err)
{
    struct plain p;
    return plain_begin(&p, a, err) || admin_purge(a, str_from(p.name), err) ? -1 : plain_result(&p, "purged");
}

static int restore(struct admin *a, struct err *err)
{
    struct plain p;
    struct rmq_brokers all;
    if (plain_begin(&p, a, err) || rmq_all_replicas(&a->client, str_from(p.cluster), &all, err) ||
        admin_restore(a, STR_NULL, str_from(p.name), all, err))
        return -1;
    if (!args_has(&a->args, "as"))
        warn_of_moved_keys(a);
    return plain_result(&p, "restored");
}

#define OF_TOPIC .operand = "TOPIC", .changes = CHANGES_GROUPS
static const struct admin_command commands[] = {
    {"create topic", "create a topic, with its queues, retention and order", options, OPTION_COUNT, create, OF_TOPIC,
     .notes = topic_attribute_help},
    {"set topic", "change the queues, retention or order of a topic; the rest stays", options + 3, OPTION_COUNT - 1,
     set, OF_TOPIC, .notes = topic_attribute_help},
    {"delete topic", "delete a topic and its messages; the trash keeps them for deleteGraceHours",
     OPTIONS(cluster_options), delete_topic, OF_TOPIC},
    {"pause topic", "stop its producers when they next fetch the route; consumers go on", OPTIONS(cluster_options),
     pause_or_resume, true, OF_TOPIC},
    {"resume topic", "let producers send to a topic again", OPTIONS(cluster_options), pause_or_resume, OF_TOPIC},
    {"purge topic", "discard the messages of a topic for good, and keep the topic", OPTIONS(purge_options), purge,
     .operand = "TOPIC", .changes = CHANGES_TOPIC},
    {"restore topic", "bring a deleted topic back from the trash", OPTIONS(restore_options), restore, .operand = "NAME",
     .changes = CHANGES_MASTERS},
};
const struct admin_table plain_topic_commands = ADMIN_TABLE(commands);
