/* Commands that reset, skip and copy the offsets of consumer groups. */
#include "admin/admin_int.h"
#include "admin/print/time_text.h"
#include "client/admin/offset.h"
#include "client/message/pull.h"

#include <errno.h>

/* ---- resetOffsetByTime, skipAccumulatedMessage ---- */

static const struct arg_option reset_options[] = {
    {"g", "group", "GROUP", true, "consumer group"},
    {OPT_TOPIC},
    {"s", "timestamp", "TIME", true, "time to move to: now, 2h (ago), yyyy-MM-dd, yyyy-MM-dd#HH:mm:ss:SSS or ms"},
    {"f", "force", "BOOL", false, "also move forward (default true)"},
    /* a flag for C++ clients in mqadmin up to 5.4, so it may have no value */
    {"c", "cluster", "CLUSTER", false, BY_TOPIC, .bare = true},
    {NULL, "cplus", NULL, false,
     "the consumers are C++ clients of an Apache RocketMQ broker with useServerSideResetOffset=false"},
    {"b", "broker", "ADDR", false, "with -q: address of the queue's broker"},
    {"q", "queue", "ID", false, "with -b: only this queue"},
    {"o", "offset", "OFFSET", false, "with -q: this offset instead of the time"},
};

static int reset_queue(struct admin *a, const struct rmq_reset *r, const char *broker, struct err *err)
{
    struct rmq_queue q = {.topic = r->topic, .address = broker};
    int64_t offset = 0;
    if (admin_i32(a, "queue", 0, INT32_MAX, &q.id, err) || args_i64(&a->args, "offset", 0, INT64_MAX, &offset, err))
        return -1;
    if (!args_has(&a->args, "offset") && rmq_offset_at(&a->client, &q, r->time_ms, &offset, err))
        return -1;
    if (rmq_reset_queue(&a->client, r, &q, offset, err))
        return -1;
    output_text(&a->out,
                "start reset consumer offset by specified, group[%.*s], topic[%.*s], queueId[%d], broker[%s], "
                "timestamp(string)[%s], timestamp(long)[%lld]\n",
                STR_ARG(r->group), STR_ARG(r->topic), q.id, broker, admin_option(a, "timestamp"),
                (long long)r->time_ms);
    return output_line(&a->out, "reset consumer offset to %lld", (long long)offset);
}

/* Resets the offsets of all queues. time: text of the option; NULL: skips all messages that are not consumed yet. */
static int reset_all(struct admin *a, const struct rmq_reset *r, const char *time, struct err *err)
{
    static const struct column columns[] = {
        {"#brokerName", "brokerName", -40}, {"#queueId", "queueId", -40}, {"#offset", "offset", -40}};
    struct rmq_queue_offsets reset;
    int rc = rmq_reset_offsets(&a->client, r, &reset, err);
    if ((rc && reset.count == 0) || (a->dry_run && rmq_reset_targets(&a->client, r, &reset, err)))
        return -1;
    if (time)
        output_text(&a->out,
                    "start reset consumer offset by specified, group[%.*s], topic[%.*s], force[%s], "
                    "timestamp(string)[%s], timestamp(long)[%lld]\n",
                    STR_ARG(r->group), STR_ARG(r->topic), r->force ? "true" : "false", time, (long long)r->time_ms);
    output_table(&a->out, "offsets", columns, 3);
    for (size_t i = 0; i < reset.count; i++)
        output_cells(&a->out, CELL(reset.items[i].queue.broker_name), CELL(reset.items[i].queue.id),
                     CELL(reset.items[i].offset));
    output_table_end(&a->out);
    return rc;
}

static int reset_offset(struct admin *a, struct err *err)
{
    const char *broker = admin_option(a, "broker"), *time = admin_option(a, "timestamp");
    bool one_queue = args_has(&a->args, "queue");
    struct rmq_reset r = {.group = admin_text(a, "group"),
                          .topic = admin_text(a, "topic"),
                          .force = admin_flag(a, "force", true),
                          .for_cpp = args_has(&a->args, "cplus")};
    if (time_parse(time, &r.time_ms, err))
        return -1;
    if (broker && one_queue)
        return reset_queue(a, &r, broker, err);
    if (broker || one_queue || args_has(&a->args, "offset"))
        return err_set(err, ARGS_WRONG, "to reset one queue, give both -b ADDR and -q ID");
    return reset_all(a, &r, time, err);
}

static const struct arg_option skip_options[] = {
    {"g", "group", "GROUP", true, "consumer group"},
    {OPT_TOPIC},
    {"f", "force", "BOOL", false, "also move forward (default true)"},
    {"c", "cluster", "CLUSTER", false, BY_TOPIC},
};

static int skip_accumulated(struct admin *a, struct err *err)
{
    const struct rmq_reset r = {.group = admin_text(a, "group"),
                                .topic = admin_text(a, "topic"),
                                .time_ms = -1,
                                .force = admin_flag(a, "force", true)};
    return reset_all(a, &r, NULL, err);
}

/* ---- cloneGroupOffset ---- */

static const struct arg_option clone_options[] = {
    {"s", "srcGroup", "GROUP", true, "group to copy from"},
    {"d", "destGroup", "GROUP", true, "group to copy to"},
    {OPT_TOPIC},
    {"o", "offline", "BOOL", false, "copy even if the group is not connected (default false)"},
};

static int clone_offset(struct admin *a, struct err *err)
{
    struct str from = admin_text(a, "srcGroup"), to = admin_text(a, "destGroup"), topic = admin_text(a, "topic");
    if (rmq_clone_offsets(&a->client, from, to, topic, admin_flag(a, "offline", false), err))
        return -1;
    return output_line(&a->out, "clone group offset success. srcGroup[%.*s], destGroup=[%.*s], topic[%.*s]",
                       STR_ARG(from), STR_ARG(to), STR_ARG(topic));
}

static const struct admin_command commands[] = {
    {"resetOffsetByTime", "reset the offsets of a consumer group to a given time", OPTIONS(reset_options), reset_offset,
     .changes = CHANGES_TOPIC},
    {"skipAccumulatedMessage", "make a consumer group skip all waiting messages", OPTIONS(skip_options),
     skip_accumulated, .changes = CHANGES_TOPIC},
    {"cloneGroupOffset", "copy the offsets of one consumer group to another", OPTIONS(clone_options), clone_offset,
     .changes = CHANGES_TOPIC},
};
const struct admin_table admin_offset_commands = ADMIN_TABLE(commands);
