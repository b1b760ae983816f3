/* Plain commands for consumer groups. */
#include "admin/plain/plain.h"

#include "admin/print/time_text.h"
#include "base/time_read.h"
#include "client/admin/connection.h"
#include "client/admin/group.h"
#include "client/admin/lanes.h"
#include "client/admin/offset.h"
#include "client/admin/topic.h"
#include "client/admin/versions.h"
#include "model/lane.h"
#include "model/retry_rule.h"

#include <errno.h>

/* "create" takes all but the last. */
static const struct arg_option options[] = {
    {NULL, "rate", "RATE", false, "limit for all members together: 100/s, 20/min, 5/h or off"},
    {NULL, "window", "N", false, "at most this many messages of each queue are in flight; or off"},
    {NULL, "retries", "N", false, "retries before a message is a dead letter (of a new group 16)"},
    {NULL, "retry-delays", "TIMES", false, "delays of retries, such as 1s,20s,5m; the last one repeats"},
    {NULL, "ordered", NULL, false, "its gRPC consumers get FIFO topics in order"},
    {NULL, "handover", "calm|off", false, "calm: queues change their consumer without duplicates"},
    {NULL, "handover-limit", "TIME", false, "longest wait for a calm hand-over, up to 60s (default 20s)"},
    {NULL, "lane-of", "GROUP", false, "make it a lane, which takes some messages of this base group"},
    {NULL, "lane-match", "KEY=VALUE", false, "the lane takes messages with this property; or off"},
    {NULL, "lane-percent", "N", false, "the lane takes this share of the messages; 0 closes it; or off"},
    {NULL, "lane-idle", "TIME", false, "the lane closes after this time without a member (default 60s)"},
    {OPT_ATTRIBUTE},
    {OPT_PLAIN_CLUSTER},
    {NULL, "unordered", NULL, false, "the opposite of --ordered"},
};
enum { OPTION_COUNT = sizeof options / sizeof options[0] };

static const char attributes[] =
    "attributes:\n"
    "  consume.rate, consume.window       --rate, --window\n"
    "  handover, handover.limit           --handover, --handover-limit\n"
    "  lane.of, lane.percent, lane.idle   --lane-of, --lane-percent, --lane-idle\n"
    "  lane.property, lane.value          --lane-match\n"
    "  retry.policy.applied               true or false: the delays of retries count for consumers that pull, too\n"
    "  retry.bound.times                  set by --retries: while it equals that number, it beats the defaults of clients\n"
    "  retry.bound.delays                 the same for --retry-delays, in ms: 1000/20000\n"
    "  priority.factor                    percentage of pops that go by priority (default 100)\n"
    "  lite.bind.topic                    the topic whose lite topics the group reads\n"
    "  lite.sub.model                     Shared, or Exclusive: a lite topic has one client at a time\n"
    "  lite.sub.reset.offset.exclusive    true: a client that takes a lite topic over begins at its start\n"
    "  lite.sub.reset.offset.unsubscribe  true: so does the next one after a client has unsubscribed\n"
    "  lite.sub.client.quota              lite topics that one client may subscribe to (default 2000)\n"
    "  lite.sub.client.max.event.cnt      notifications that may wait for one client\n"
    "  lite.sub.wildcard                  true: the group reads all lite topics of its topic\n";

static int read_group(struct admin *a, const struct rmq_broker *b, void *arg, struct err *err)
{
    struct plain *p = arg;
    const struct group_config *g;
    if (rmq_find_group(&a->client, b->address, str_from(p->name), &g, err))
        return -1;
    if (g == NULL)
        return 0;
    plain_add_holder(p, b, g->attributes, g->attribute_count);
    plain_add_setting(p, "--retryMaxTimes", str_from(PLAIN_TEXT(a, "%d", g->retry_max_times)));
    plain_add_setting(p, "--groupRetryPolicy", group_has_retry_policy(g) ? g->retry_policy : STR_NULL);
    plain_add_setting(p, "--consumeMessageOrderly", str_from(g->consume_orderly ? "true" : "false"));
    plain_add_setting(p, "paused", str_from(g->consume_enable ? "false" : "true"));
    return 0;
}

/* Reads --retry-delays as numbers of ms. */
static int read_delays(struct admin *a, struct str **out, size_t *n, struct err *err)
{
    *n = arena_items(&a->client.arena, admin_text(a, "retry-delays"), ',', out);
    struct str *delays = *out;
    int64_t ms;
    for (size_t i = 0; i < *n; i++) {
        if (!span_read(delays[i], &ms))
            return err_set(err, ARGS_WRONG, "--retry-delays cannot have \"%.*s\"; write times such as 1s,20s,5m",
                           STR_ARG(delays[i]));
        delays[i] = str_from(PLAIN_TEXT(a, "%lld", (long long)ms));
    }
    return 0;
}

static int wish_delays(struct admin *a, struct wishes *w, struct err *err)
{
    struct str *delays;
    size_t n;
    if (read_delays(a, &delays, &n, err))
        return -1;
    if (n)
        wish_add(w, "retry-delays", "--groupRetryPolicy",
                 PLAIN_TEXT(a, "{\"type\":\"CUSTOMIZED\",\"customizedRetryPolicy\":{\"next\":[%.*s]}}",
                            STR_ARG(need_str(arena_join(&a->client.arena, ",", delays, n)))));
    return 0;
}

static int wish_match(struct admin *a, struct wishes *w, struct err *err)
{
    const char *text = admin_option(a, "lane-match"), *equals = text ? strchr(text, '=') : NULL;
    if (text == NULL)
        return 0;
    if (equals ? equals == text || equals[1] == '\0' : !wish_is_off(text))
        return err_set(err, ARGS_WRONG, "--lane-match cannot be \"%s\"; write KEY=VALUE, such as env=blue, or off",
                       text);
    wish_add(w, "lane-match", LANE_PROPERTY, equals ? PLAIN_TEXT(a, "%.*s", (int)(equals - text), text) : NULL);
    wish_add(w, "lane-match", LANE_VALUE, equals ? equals + 1 : NULL);
    return 0;
}

static bool is_rate(struct str text)
{
    size_t digits = strspn(text.ptr, "0123456789");
    int32_t n;
    return str_to_i32(str_make(text.ptr, digits), &n) && n > 0 &&
           (digits == text.len || str_has_item(STR_LIT("/s,/min,/h"), ',', str_skip(text, digits)));
}

/* Brokers check the values further. */
static int read_wishes(struct admin *a, struct wishes *w, struct err *err)
{
    static const struct wished_number numbers[] = {{"window", "consume.window", 1, 1000000},
                                                   {"retries", "--retryMaxTimes", 0, INT32_MAX},
                                                   {"handover-limit", "handover.limit", 1, 60},
                                                   {"lane-percent", LANE_PERCENT, 0, 100},
                                                   {"lane-idle", LANE_IDLE, 1, LANE_IDLE_MAX}};
    const char *rate = admin_option(a, "rate"), *handover = admin_option(a, "handover");
    if (rate && !wish_is_off(rate) && !is_rate(str_from(rate)))
        return err_set(err, ARGS_WRONG,
                       "--rate cannot be \"%s\"; write 100/s, 20/min, 5/h or off. To stop a group: crocket pause group",
                       rate);
    if (handover && !wish_is_off(handover) && strcmp(handover, "calm") != 0)
        return err_set(err, ARGS_WRONG, "--handover cannot be \"%s\"; it must be calm or off", handover);
    if (rate)
        wish_add(w, "rate", "consume.rate", wish_is_off(rate) ? NULL : rate);
    if (handover)
        wish_add(w, "handover", "handover", wish_is_off(handover) ? NULL : handover);
    if (handover && wish_is_off(handover))
        wish_add(w, "handover", "handover.limit", NULL);
    if (args_has(&a->args, "lane-of"))
        wish_add(w, "lane-of", LANE_OF, admin_option(a, "lane-of"));
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++)
        if (wish_number(a, w, &numbers[i], err))
            return -1;
    return wish_delays(a, w, err) || wish_match(a, w, err) || wish_common(a, w, "--consumeMessageOrderly", err) ? -1
                                                                                                                : 0;
}

/* Returns the connected consumers whose library repeats a failed message by itself, as text. */
static const char *unbound_consumers(struct plain *p)
{
    enum { ASKED_MAX = 20 };
    struct rmq_client *c = &p->a->client;
    struct rmq_consumers all;
    struct rmq_consumer_info info;
    const char *names = "";
    const char *broker = NULL;
    for (size_t i = 0; broker == NULL && i < p->holders.count; i++)
        if (rmq_consumers(c, p->holders.items[i].address, str_from(p->name), &all, IGNORED) == 0)
            broker = p->holders.items[i].address;
    for (size_t i = 0; broker && i < all.clients.count && i < ASKED_MAX; i++) {
        struct str id = all.clients.items[i].client_id;
        if (rmq_consumer_info(c, broker, str_from(p->name), id, false, &info, IGNORED))
            continue;
        const struct json *told = json_parse(&c->arena, info.json, NULL), *has = json_get(told, "properties");
        const struct json *pops = json_get(told, "mqPopTable");
        if (str_is_null(json_str(has, "PROP_CLIENT_LANGUAGE")) &&
            (json_bool(has, "PROP_CONSUMEORDERLY", false) || (pops && pops->count)))
            names = PLAIN_TEXT(p->a, "%s%s%.*s", names, *names ? ", " : ". Connected: ", STR_ARG(id));
    }
    return names;
}

/* Adds the attributes by which --retries and --retry-delays beat the defaults of clients. */
static void wish_binding(struct plain *p, struct wishes *w)
{
    const struct wish *times = wish_find(w, "--retryMaxTimes");
    struct str *delays;
    size_t n;
    if (read_delays(p->a, &delays, &n, IGNORED) || (times == NULL && n == 0))
        return;
    const char *older = rmq_older_broker(&p->a->client, p->cluster, "0.4");
    if (older) {
        plain_warn(PLAIN_TEXT(
            p->a,
            "%s does not report Crocket 0.4.0 or later, so some clients keep their own defaults for retries. Set it again after the upgrade",
            older));
        return;
    }
    if (n && wish_find(w, RETRY_BOUND_DELAYS) == NULL)
        wish_add(w, "retry-delays", RETRY_BOUND_DELAYS,
                 PLAIN_TEXT(p->a, "%.*s", STR_ARG(need_str(arena_join(&p->a->client.arena, "/", delays, n)))));
    if (times && wish_find(w, RETRY_BOUND_TIMES) == NULL) {
        wish_add(w, "retries", RETRY_BOUND_TIMES, times->value);
        plain_warn("after the last retry, ordered consumers go on with the next message");
    }
    plain_warn(PLAIN_TEXT(
        p->a, "Remoting consumers of Java and Go that are ordered or pop keep their own settings for retries%s",
        unbound_consumers(p)));
}

static int create(struct admin *a, struct err *err)
{
    struct plain p;
    struct wishes w = {0};
    struct rmq_brokers lacking;
    if (read_wishes(a, &w, err) || plain_find(&p, a, read_group, true, err) || wishes_check_met(&p, &w, err) ||
        plain_lacking(&p, &lacking, err))
        return -1;
    if (p.holders.count == 0) /* a script that has created the group earlier must not change it */
        wish_binding(&p, &w);
    if (wishes_apply(&p, &w, &lacking, "updateSubGroup", "groupName", err))
        return -1;
    return plain_result(&p, lacking.count ? "created" : "unchanged");
}

/* A group that becomes a lane skips its backlog for good. */
static int check_may_become_lane(struct plain *p, const struct wishes *w, struct err *err)
{
    const struct wish *base = wish_find(w, LANE_OF);
    struct rmq_progress progress;
    struct err why;
    if (base == NULL || base->value == NULL || !plain_any_has(p, LANE_OF, ""))
        return 0;
    if (rmq_group_lag(&p->a->client, str_from(p->name), STR_NULL, &progress, &why) && why.code != RESP_TOPIC_NOT_EXIST)
        plain_warn(
            PLAIN_TEXT(p->a, "as a lane, group %s skips its backlog, which is not known: %s", p->name, why.text));
    int64_t lag = rmq_progress_lag(&progress).messages;
    return lag > 0
               ? err_set(err, EBUSY,
                         "group %s has %lld unread messages, which it would skip as a lane. Let it consume them, skip "
                         "them with crocket reset group --to end, or create the lane under a new name",
                         p->name, (long long)lag)
               : 0;
}

/* Also for masters that lack the group: its first consumer there would create it without the change. */
static int set(struct admin *a, struct err *err)
{
    struct plain p;
    struct wishes w = {0};
    if (read_wishes(a, &w, err) || plain_find(&p, a, read_group, false, err) || check_may_become_lane(&p, &w, err))
        return -1;
    wish_binding(&p, &w);
    if (wishes_apply(&p, &w, &p.masters, "updateSubGroup", "groupName", err))
        return -1;
    return wishes_print(&p, &w);
}

static int pause_or_resume(struct admin *a, struct err *err)
{
    bool pauses = a->command->variant;
    struct plain p;
    if (plain_find(&p, a, read_group, false, err) ||
        plain_call(&p, &p.masters, "updateSubGroup",
                   CALL_WITH("groupName", p.name, "consumeEnable", pauses ? "false" : "true"), err))
        return -1;
    return plain_result(&p, pauses ? "paused" : "resumed");
}

static const struct arg_option cluster_options[] = {{OPT_PLAIN_CLUSTER}};
static const struct arg_option delete_options[] = {
    {NULL, "with-offsets", NULL, false, "delete its offsets, too, so that a group of this name starts anew"},
    {OPT_PLAIN_CLUSTER},
};

/* Returns -1 if the number is not known. */
static int64_t count_dead_letters(struct rmq_client *c, struct str group)
{
    struct str topic = rmq_dead_letter_topic(c, group);
    struct rmq_brokers brokers;
    struct rmq_topic_stats stats;
    struct err why;
    if (rmq_topic_brokers(c, topic, &brokers, &why) || rmq_topic_stats(c, &brokers, topic, &stats, &why))
        return why.code == RESP_TOPIC_NOT_EXIST ? 0 : -1;
    return stats.stored;
}

/* Returns the messages that a deleted lane has still to give to its base group; -1 if that is not known, or if a
 * master has the group. */
static int64_t count_waiting(struct plain *p)
{
    struct plain now;
    int64_t waiting = 0;
    if (plain_find(&now, p->a, read_group, true, IGNORED) || now.holders.count)
        return -1;
    for (const struct rmq_broker *b = now.masters.items; b < now.masters.items + now.masters.count; b++) {
        struct lane_row *rows;
        size_t n;
        if (rmq_lanes(&p->a->client, b->address, str_from(p->name), &rows, &n, IGNORED))
            return -1;
        for (size_t i = 0; i < n; i++)
            waiting += str_eqz(rows[i].lane, p->name) ? rows[i].unfinished : 0;
    }
    return waiting;
}

/* Brokers refuse the members of a deleted lane, but those of any other group create it again. */
static int check_no_members(struct plain *p, struct err *err)
{
    struct rmq_client *c = &p->a->client;
    struct rmq_tally t = {.outcome = "brokers could not be asked"};
    struct err why;
    for (const struct rmq_broker *b = p->masters.items; b < p->masters.items + p->masters.count; b++) {
        struct rmq_consumers members;
        int rc = rmq_consumers(c, b->address, str_from(p->name), &members, &t.why);
        if (rc == 0 && members.clients.count)
            return err_set(err, EBUSY,
                           "group %s has running consumers, which would create it again, without its pause and limits. "
                           "Stop them first",
                           p->name);
        rmq_tally(c, &t, b, rc && t.why.code != RESP_CONSUMER_NOT_ONLINE ? -1 : 0);
    }
    if (rmq_tally_end(&t, &why))
        return err_set(err, why.code, "nothing was deleted, as it is not known whether the group has consumers: %s",
                       why.text);
    return 0;
}

static int delete_group(struct admin *a, struct err *err)
{
    bool with_offsets = args_has(&a->args, "with-offsets");
    struct plain p;
    struct rmq_progress progress;
    if (plain_find(&p, a, read_group, true, err))
        return -1;
    if (p.holders.count == 0 && !plain_has_route(&p, rmq_retry_topic(&a->client, str_from(p.name))) &&
        !plain_has_route(&p, rmq_dead_letter_topic(&a->client, str_from(p.name))))
        return plain_not_found(&p, err);
    bool is_lane = kv_table_get(p.settings, STR_LIT(LANE_OF)).len;
    if (!is_lane && p.holders.count && check_no_members(&p, err))
        return -1;
    bool has_lag = rmq_group_lag(&a->client, str_from(p.name), STR_NULL, &progress, IGNORED) == 0;
    int64_t dead = count_dead_letters(&a->client, str_from(p.name));
    bool has_trash = is_lane || plain_check_trash(&p);
    bool shares = rmq_check_retries_are_own(&a->client, p.cluster, str_from(p.name), IGNORED) != 0;
    int rc = plain_call(&p, &p.masters, "deleteSubGroup",
                        CALL_WITH("groupName", p.name, "removeOffset", with_offsets ? "true" : "false"), err);
    /* Brokers delete a lane, but refuse to delete its retry topics until the base group has its messages. */
    int64_t waiting = rc && err->code == RESP_ILLEGAL_OPERATION ? count_waiting(&p) : -1;
    if (rc && waiting < 0)
        return -1;
    plain_result(&p, "deleted");
    if (has_lag)
        output_i64(&a->out, "messages that it had not consumed:", "lag", rmq_progress_lag(&progress).messages);
    if (dead >= 0)
        output_i64(&a->out, "dead letters:", "deadLetters", dead);
    if (rc) {
        output_i64(&a->out, "messages that wait for its base group:", "waiting", waiting);
        return output_line(
            &a->out, "The base group gets them when it reads their topic. The lane's retry topics and offsets stay: "
                     "repeat this when crocket admin laneStatus shows no messages.");
    }
    return output_line(
        &a->out, "%s. Its offsets %s.",
        is_lane
            ? "Its base group gets what it has not finished. If no consumer of that group runs, look into its dead letters, too"
        : shares && has_trash ? "Its retries stay, and its dead letters go to the trash"
        : shares              ? "Its retries stay, and its dead letters are deleted"
        : has_trash           ? "Its retries and dead letters go to the trash"
                              : "Its retries and dead letters are deleted",
        with_offsets ? "are deleted" : "stay");
}

static const struct arg_option reset_options[] = {
    {OPT_TOPIC},
    {NULL, "to", "TIME", true, "start, end, 2h (ago), 2026-01-31 or 2026-01-31T12:00"},
};

static void print_moves(struct output *o, const struct rmq_progress *before, const struct rmq_queue_offsets *after)
{
    int64_t again = 0, skipped = 0;
    for (const struct rmq_queue_progress *q = before->queues; q < before->queues + before->count; q++)
        for (const struct queue_offset *to = after->items; to < after->items + after->count; to++)
            if (to->queue.id == q->queue.id && str_eq(to->queue.broker_name, q->queue.broker_name) &&
                str_eq(to->queue.topic, q->queue.topic)) {
                int64_t by = to->offset - q->consumer_offset;
                again += by < 0 ? -by : 0;
                skipped += by > 0 ? by : 0;
            }
    output_i64(o, "messages that it gets again:", "again", again);
    output_i64(o, "messages that it skips:", "skipped", skipped);
}

static int reset(struct admin *a, struct err *err)
{
    const char *to = admin_option(a, "to");
    struct rmq_reset r = {.topic = admin_text(a, "topic"), .time_ms = strcmp(to, "end") == 0 ? -1 : 0, .force = true};
    struct plain p;
    struct rmq_progress before;
    struct rmq_queue_offsets after;
    if ((r.time_ms == 0 && strcmp(to, "start") != 0 && time_parse(to, &r.time_ms, err)) ||
        plain_find(&p, a, read_group, false, err))
        return -1;
    r.group = str_from(p.name);
    bool is_known = rmq_group_progress(&a->client, r.group, r.topic, &before, IGNORED) == 0 && before.count;
    if (rmq_reset_offsets(&a->client, &r, &after, err))
        return -1;
    plain_result(&p, "reset");
    output_i64(&a->out, "queues:", "queues", (int64_t)after.count);
    if (is_known)
        print_moves(&a->out, &before, &after);
    return 0;
}

#define OF_GROUP .operand = "GROUP", .changes = CHANGES_GROUPS
static const struct admin_command commands[] = {
    {"create group", "create a consumer group or a lane, with its rate, retries and hand-over", options,
     OPTION_COUNT - 1, create, OF_GROUP, .notes = attributes},
    {"set group", "change the rate, retries, hand-over or lane of a group; the rest stays", OPTIONS(options), set,
     OF_GROUP, .notes = attributes},
    {"delete group", "delete a group with its retries and dead letters", OPTIONS(delete_options), delete_group,
     OF_GROUP},
    {"pause group", "deliver nothing to a group; its messages wait", OPTIONS(cluster_options), pause_or_resume, true,
     OF_GROUP},
    {"resume group", "deliver messages to a group again", OPTIONS(cluster_options), pause_or_resume, OF_GROUP},
    {"reset group", "let a group read a topic again from some time on, or skip messages", OPTIONS(reset_options), reset,
     .operand = "GROUP", .changes = CHANGES_TOPIC},
};
const struct admin_table plain_group_commands = ADMIN_TABLE(commands);
