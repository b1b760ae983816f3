/* Commands that bring data back or give it up: the trash, the pause of retention, queues that lack messages. */
#include "admin/admin_int.h"
#include "admin/print/time_text.h"
#include "base/need.h"
#include "client/admin/pinned.h"
#include "client/admin/topic.h"
#include "client/admin/trash.h"
#include "wire/remoting/codes.h"
#include <errno.h>
#include <stdlib.h>

#define OPT_ALL_OF "c", "clusterName", "CLUSTER", false, "all masters and replicas of this cluster (default: of all)"
#define OPT_ID     NULL, "id", "ID", false, "only this item, as listTrash names it"

/* Gets the broker of -b, or all masters and replicas: each has its own trash, clock and queues. */
static int all_brokers(struct admin *a, struct rmq_brokers *out, struct err *err)
{
    struct str cluster = admin_text(a, "clusterName");
    struct cluster_info info;
    size_t most = 1;
    if (admin_option(a, "brokerAddr"))
        return admin_brokers(a, true, out, err);
    if (rmq_cluster(&a->client, &info, err))
        return -1;
    for (size_t i = 0; i < info.broker_count; i++)
        most += info.brokers[i].addr_count;
    *out = (struct rmq_brokers){need(arena_calloc(&a->client.arena, most * sizeof *out->items))};
    if (info.broker_count > 1)
        qsort(info.brokers, info.broker_count, sizeof *info.brokers, str_order);
    for (const struct broker_data *b = info.brokers; b < info.brokers + info.broker_count; b++)
        for (size_t k = 0; k < b->addr_count && (cluster.len == 0 || str_eq(b->cluster, cluster)); k++)
            out->items[out->count++] =
                (struct rmq_broker){need(arena_strz(&a->client.arena, b->addrs[k].addr)), b->broker_name};
    return out->count ? 0 : err_set(err, ENOENT, "no such broker is registered; \"clusterList\" lists the clusters");
}

/* Calls fn for each of these brokers, also after one has failed. err has the first reason. */
static int each_of(struct admin *a, struct rmq_brokers all, admin_change_fn *fn, void *arg, struct err *err)
{
    struct rmq_tally t = {.outcome = "brokers have failed"};
    for (const struct rmq_broker *b = all.items; b < all.items + all.count; b++) {
        int rc = fn(a, b, arg, &t.why);
        if (rc && t.why.code == RESP_REQUEST_CODE_NOT_SUPPORTED)
            err_fill(&t.why, ENOSYS, "the broker %s cannot do that: upgrade it", b->address);
        rmq_tally(&a->client, &t, b, rc);
    }
    return rmq_tally_end(&t, err);
}

static int each_broker(struct admin *a, admin_change_fn *fn, void *arg, struct err *err)
{
    struct rmq_brokers all;
    return all_brokers(a, &all, err) ? -1 : each_of(a, all, fn, arg, err);
}

/* ---- listTrash ---- */

static const struct arg_option list_options[] = {
    {OPT_BROKER}, {OPT_ALL_OF}, {"t", "topic", "TOPIC", false, "only this deleted topic"}};

static int list_at(struct admin *a, const struct rmq_broker *b, void *omitted, struct err *err)
{
    struct rmq_trash trash;
    char deleted[TIME_TEXT], until[TIME_TEXT];
    if (rmq_trash(&a->client, b->address, STR_NULL, admin_text(a, "topic"), &trash, err))
        return -1;
    for (const struct rmq_trash_item *i = trash.items; i < trash.items + trash.count; i++)
        output_cells(&a->out, CELL(b->address), CELL(i->id), CELL(i->kind), CELL(i->topic),
                     CELL(time_text(i->time_ms, deleted)), CELL(time_text(i->until_ms, until)), CELL(i->bytes),
                     CELL(i->obstacle.len ? i->obstacle : STR_LIT("")));
    *(int64_t *)omitted += trash.omitted;
    if (trash.is_master && trash.tiered_bytes > 0 && admin_text(a, "topic").len == 0)
        output_cells(&a->out, CELL(b->address), CELL(""), CELL("tiered"), CELL(""), CELL(""), CELL(""),
                     CELL(trash.tiered_bytes), CELL(""));
    return 0;
}

static int list(struct admin *a, struct err *err)
{
    static const struct column columns[] = {
        {"#Broker", "brokerAddr", -22}, {"#Id", "id", -36},           {NULL, "kind", 0},
        {"#Topic", "topic", -20},       {"#Deleted", "time", -20},    {"#Kept Until", "until", -20},
        {"#Bytes", "bytes", 12},        {"#Obstacle", "obstacle", -9}};
    output_table(&a->out, "trash", columns, sizeof columns / sizeof columns[0]);
    int64_t omitted = 0;
    int r = each_broker(a, list_at, &omitted, err);
    output_table_end(&a->out);
    if (omitted)
        output_line(&a->out, "%lld older items are not listed; -t TOPIC finds them", (long long)omitted);
    return r;
}

/* ---- emptyTrash ---- */

static const struct arg_option empty_options[] = {
    {OPT_BROKER}, {OPT_ALL_OF}, {"t", "topic", "TOPIC", false, "only this deleted topic"}, {OPT_ID}};

static int empty_at(struct admin *a, const struct rmq_broker *b, void *arg, struct err *err)
{
    int64_t items, bytes;
    if (rmq_empty_trash(&a->client, b->address, admin_text(a, "id"), admin_text(a, "topic"), &items, &bytes, err))
        return -1;
    if (items && (args_has(&a->args, "id") || args_has(&a->args, "topic")))
        rmq_change_found_at(&a->client, b->name);
    return output_done(&a->out, b->address, "%s: removed %lld item%s, %lld bytes", b->address, (long long)items,
                       items == 1 ? "" : "s", (long long)bytes);
}

/* An empty value, as from a variable that is not set, must not mean "all". */
static int check_choice(struct admin *a, struct err *err)
{
    static const char *const names[] = {"id", "topic", "as"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        if (args_has(&a->args, names[i]) && admin_text(a, names[i]).len == 0)
            return err_set(err, ARGS_WRONG, "--%s needs a value that is not empty", names[i]);
    return 0;
}

static int empty(struct admin *a, struct err *err)
{
    return check_choice(a, err) ? -1 : each_broker(a, empty_at, NULL, err);
}

/* ---- restoreTrash ---- */

static const struct arg_option restore_options[] = {
    {OPT_BROKER},
    {OPT_ALL_OF},
    {"t", "topic", "TOPIC", false, "the deleted topic; of several deletions the last one"},
    {OPT_ID},
    {NULL, "as", "TOPIC", false, "copy the messages of a deleted topic to a new topic of this name instead"},
};

/* A master that was copied after the deletion has only what the log has. Replicas follow it, and would give up their
 * offsets and compaction logs. */
static int check_no_replica_has_more(struct admin *a, const struct rmq_broker *master,
                                     const struct rmq_trash_item *item, struct err *err)
{
    struct rmq_brokers all;
    struct rmq_trash trash;
    if (all_brokers(a, &all, err))
        return -1;
    for (const struct rmq_broker *b = all.items; b < all.items + all.count; b++) {
        if (!str_eq(b->name, master->name))
            continue;
        if (rmq_trash(&a->client, b->address, item->id, STR_NULL, &trash, err))
            return -1;
        if (trash.count && trash.items[0].configured)
            return err_set(
                err, EAGAIN,
                "the master %s lacks the configuration, offsets and compaction logs of the topic, but %s has "
                "them: make that one master (switchMaster) and repeat this, or give them up with -b %s",
                master->address, b->address, master->address);
    }
    return 0;
}

/* The deletion has removed them from the name servers. A repetition finds nothing in the trash, so this only warns. */
static void pin_queues(struct admin *a, const struct rmq_broker *b, struct str topic)
{
    struct topic_config t;
    struct err why;
    if (b->name.len && rmq_topic_config(&a->client, b->address, topic, &t, &why) == 0 &&
        rmq_pin_queues(&a->client, b->name, &t, true, &why))
        output_line(&a->out, "%s: its queues are not pinned everywhere: %s. Run updateTopic -o true", b->address,
                    why.text);
}

static int restore_topic(struct admin *a, const struct rmq_broker *b, const struct rmq_trash_item *item,
                         struct err *err)
{
    struct str as = admin_text(a, "as");
    struct rmq_restored r;
    if (rmq_restore_topic(&a->client, b->address, item->id, as, &r, err))
        return -1;
    if (as.len == 0)
        pin_queues(a, b, item->topic);
    if (r.unconfigured)
        output_line(&a->out, "%s: the configuration of the topic is not known: create it with updateTopic", b->address);
    if (r.skipped)
        output_line(&a->out, "%s: %lld messages are damaged", b->address, (long long)r.skipped);
    if (r.discarded)
        output_line(&a->out, "%s: %lld messages that came due meanwhile are not back; see \"listDiscards\"", b->address,
                    (long long)r.discarded);
    return output_done(&a->out, b->address, "%s: topic %.*s has %lld messages", b->address,
                       STR_ARG(as.len ? as : item->topic), (long long)r.messages);
}

/* The item goes when all its messages are stored, so that nobody restores them twice. */
static int restore_cut(struct admin *a, const struct rmq_broker *b, struct str group, const struct rmq_trash_item *item,
                       struct err *err)
{
    struct cluster_info info;
    struct rmq_restored r;
    struct err why;
    int64_t items, bytes;
    if (rmq_cluster(&a->client, &info, err))
        return -1;
    const struct broker_data *data = cluster_info_broker(&info, group);
    struct str address = data ? broker_data_master(data) : STR_NULL;
    if (address.len == 0)
        return err_set(err, EAGAIN, "%.*s has no master: repeat this when it has one", STR_ARG(group));
    const char *master = need(arena_strz(&a->client.arena, address));
    if (rmq_restore_cut(&a->client, b->address, master, item, &r, &why))
        return err_set(err, why.code, "%s; %lld messages were stored, and are stored again if this is repeated",
                       why.text, (long long)r.messages);
    output_done(&a->out, master, "%s: stored %lld messages anew", master, (long long)r.messages);
    if (r.skipped)
        return output_line(&a->out,
                           "%lld messages were not stored, since their topics were deleted, or are compaction topics "
                           "or copies of a mirror; the item stays",
                           (long long)r.skipped);
    return rmq_empty_trash(&a->client, b->address, item->id, STR_NULL, &items, &bytes, err);
}

/* Gets the item that the broker would restore; NULL: none. Replicas follow their master for topics. */
static int item_at(struct admin *a, const struct rmq_broker *b, struct rmq_trash *trash,
                   const struct rmq_trash_item **out, struct err *err)
{
    const struct rmq_trash_item *item = *out = NULL;
    if (rmq_trash(&a->client, b->address, admin_text(a, "id"), admin_text(a, "topic"), trash, err))
        return -1;
    for (const struct rmq_trash_item *i = trash->items; i < trash->items + trash->count; i++)
        if (item == NULL || i->log_offset > item->log_offset)
            item = i;
    if (item == NULL || (str_eqz(item->kind, "topic") && !trash->is_master))
        return 0;
    rmq_change_found_at(&a->client, b->name);
    *out = item;
    return 0;
}

static int check_topic(struct admin *a, const struct rmq_broker *b, const struct rmq_trash_item *item, struct err *err)
{
    struct str as = admin_text(a, "as");
    struct topic_config existing;
    if (as.len && rmq_topic_config(&a->client, b->address, as, &existing, &(struct err){0}) == 0)
        return err_set(err, EEXIST, "nothing was copied: --as needs the name of a new topic, and %s has %.*s",
                       b->address, STR_ARG(as));
    if (as.len)
        return 0;
    if (item->obstacle.len)
        return err_set(
            err, EEXIST,
            "nothing was restored: topic %.*s cannot come back at %s: %.*s. --as NAME copies its messages to a "
            "new topic; -b ADDR restores it at one broker",
            STR_ARG(item->topic), b->address, STR_ARG(item->obstacle));
    return item->configured ? 0 : check_no_replica_has_more(a, b, item, err);
}

/* What a broker has said before a restore. */
enum trash_response { NO_RESPONSE, AS_REPLICA, AS_MASTER };

static bool master_has_responded(const struct rmq_brokers *all, const enum trash_response *responses, struct str group)
{
    for (size_t i = 0; i < all->count; i++)
        if (responses[i] == AS_MASTER && str_eq(all->items[i].name, group))
            return true;
    return false;
}

/* Replicas follow their master for topics, so the list loses those that have not responded. Returns a broker that has not
 * responded although it is needed; NULL: there is none. */
static const char *drop_silent_replicas(struct admin *a, struct rmq_brokers *all, const enum trash_response *responses)
{
    struct rmq_brokers kept = {need(arena_calloc(&a->client.arena, all->count * sizeof *all->items))};
    const char *silent = NULL;
    for (size_t i = 0; i < all->count; i++) {
        if (responses[i] == NO_RESPONSE && master_has_responded(all, responses, all->items[i].name))
            continue;
        silent = responses[i] == NO_RESPONSE ? all->items[i].address : silent;
        kept.items[kept.count++] = all->items[i];
    }
    *all = kept;
    return silent;
}

/* A topic that comes back at some brokers only can end up under two names. Without any item of a topic, the restore itself
 * reports the brokers that cannot be asked. */
static int check_all(struct admin *a, struct rmq_brokers *all, struct err *err)
{
    enum trash_response *responses = need(arena_calloc(&a->client.arena, all->count * sizeof *responses));
    bool has_topic = false;
    for (size_t i = 0; i < all->count; i++) {
        struct rmq_trash trash;
        const struct rmq_trash_item *item;
        if (item_at(a, &all->items[i], &trash, &item, &(struct err){0}))
            continue;
        responses[i] = trash.is_master ? AS_MASTER : AS_REPLICA;
        if (item == NULL || !str_eqz(item->kind, "topic"))
            continue;
        has_topic = true;
        if (check_topic(a, &all->items[i], item, err))
            return -1;
    }
    const char *silent = has_topic ? drop_silent_replicas(a, all, responses) : NULL;
    if (silent && !args_has(&a->args, "skip-missing") && !args_has(&a->args, "dry-run"))
        return err_set(err, EHOSTDOWN,
                       "nothing was restored, as %s has not listed its trash; \"listTrash\" says why. Repeat this, or "
                       "choose brokers with -c or -b",
                       silent);
    if (has_topic && rmq_change_is_partial(&a->client))
        return err_set(err, EHOSTDOWN, "nothing was restored, as a broker is missing; --skip-missing accepts that");
    return 0;
}

static int restore_at(struct admin *a, const struct rmq_broker *b, void *found, struct err *err)
{
    struct rmq_trash trash;
    const struct rmq_trash_item *item;
    if (item_at(a, b, &trash, &item, err))
        return -1;
    if (item == NULL)
        return 0;
    *(bool *)found = true;
    if (str_eqz(item->kind, "topic"))
        return restore_topic(a, b, item, err);
    if (args_has(&a->args, "as"))
        return err_set(err, ARGS_WRONG, "--as is only for deleted topics");
    return str_eqz(item->kind, "cut")
               ? restore_cut(a, b, trash.broker_name, item, err)
               : err_set(err, EINVAL, "%.*s cannot be restored: %.*s", STR_ARG(item->id), STR_ARG(item->obstacle));
}

static int restore(struct admin *a, struct err *err)
{
    struct rmq_brokers all;
    bool found = false;
    if (!args_has(&a->args, "id") && !args_has(&a->args, "topic"))
        return err_set(err, ARGS_WRONG, "restoreTrash needs -t TOPIC or --id ID; \"listTrash\" shows both");
    if (check_choice(a, err) || all_brokers(a, &all, err) || check_all(a, &all, err) ||
        each_of(a, all, restore_at, &found, err))
        return -1;
    return found ? 0
                 : err_set(err, ENOENT, "that is not in the trash (of a master, if it is a topic); see \"listTrash\"");
}

/* ---- resumeRetention ---- */

static const struct arg_option resume_options[] = {{OPT_BROKER}, {OPT_ALL_OF}};

static int resume_at(struct admin *a, const struct rmq_broker *b, void *arg, struct err *err)
{
    bool paused;
    if (rmq_resume_retention(&a->client, b->address, &paused, err))
        return -1;
    return output_done(&a->out, b->address, "%s: %s", b->address, paused ? "deletes old data again" : "had no pause");
}

static int resume(struct admin *a, struct err *err)
{
    return each_broker(a, resume_at, NULL, err);
}

/* ---- rebuildQueues ---- */

static const struct arg_option rebuild_options[] = {
    {OPT_BROKER},
    {OPT_ALL_OF},
    {"t", "topic", "TOPIC", false, "only the queues of this topic"},
    {NULL, "dismiss", NULL, false, "end the finding and rebuild nothing: the messages were deleted on purpose"},
};

static int rebuild_at(struct admin *a, const struct rmq_broker *b, void *arg, struct err *err)
{
    static const char *const states[] = {"would be rebuilt", "rebuilt", "dismissed"};
    enum rmq_emptied_action action = args_has(&a->args, "dismiss")   ? RMQ_EMPTIED_DISMISS
                                     : args_has(&a->args, "dry-run") ? RMQ_EMPTIED_FIND
                                                                     : RMQ_EMPTIED_REBUILD;
    struct rmq_emptied_queue *queues;
    char first[TIME_TEXT], last[TIME_TEXT];
    size_t n;
    if (rmq_emptied_queues(&a->client, b->address, action, admin_text(a, "topic"), &queues, &n, err))
        return -1;
    for (const struct rmq_emptied_queue *q = queues; q < queues + n; q++)
        output_cells(&a->out, CELL(b->address), CELL(q->topic), CELL(q->queue_id), CELL(q->from), CELL(q->to - q->from),
                     CELL(time_text(q->first_ms, first)), CELL(time_text(q->last_ms, last)), CELL(states[action]));
    return 0;
}

static int rebuild(struct admin *a, struct err *err)
{
    static const struct column columns[] = {{"#Broker", "brokerAddr", -22}, {"#Topic", "topic", -24},
                                            {"#Queue", "queueId", 6},       {"#Offset", "from", 10},
                                            {"#Messages", "messages", 10},  {"#First", "firstTime", -20},
                                            {"#Last", "lastTime", -20},     {"#State", "state", -6}};
    if (check_choice(a, err))
        return -1;
    output_table(&a->out, "queues", columns, sizeof columns / sizeof columns[0]);
    int r = each_broker(a, rebuild_at, NULL, err);
    output_table_end(&a->out);
    return r;
}

static const struct admin_command commands[] = {
    {"listTrash", "list deleted topics and cut ends of logs that can still be restored", OPTIONS(list_options), list},
    {"emptyTrash", "remove what is in the trash at once", OPTIONS(empty_options), empty, .changes = CHANGES_REPLICAS},
    {"restoreTrash", "bring back a deleted topic, or the messages of a cut end", OPTIONS(restore_options), restore,
     .changes = CHANGES_MASTERS},
    {"resumeRetention", "delete old data again after a jump of the clock", OPTIONS(resume_options), resume,
     .changes = CHANGES_REPLICAS},
    {"rebuildQueues", "give queues the messages that only the commit log still has", OPTIONS(rebuild_options), rebuild,
     .changes = CHANGES_REPLICAS},
};
const struct admin_table admin_trash_commands = ADMIN_TABLE(commands);
