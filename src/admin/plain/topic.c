/* Plain commands for topics. */
#include "admin/plain/plain.h"

#include "base/time_read.h"
#include "client/admin/broker.h"
#include "client/admin/namesrv.h"
#include "client/admin/offset.h"
#include "client/admin/pinned.h"
#include "client/admin/topic.h"
#include "client/admin/versions.h"
#include "message/topic_names.h"
#include "model/queue_places.h"
#include "model/retention.h"

#include <errno.h>

enum { HOUR_S = 3600, QUEUES_MAX = 65535 };

/* "create" takes all but the last, "set" all but the first. */
static const struct arg_option options[] = {
    {NULL, "compact", NULL, false, "keep the last message of each key for ever"},
    {NULL, "queues", "N", false, "queues on each broker (of a new topic 8)"},
    {NULL, "retention", "TIME", false, "keep messages for this time: 15m, 12h, 30d, or default (the broker's time)"},
    {NULL, "ordered", NULL, false, "each key keeps its queue, also while a broker is down"},
    {NULL, "key-hash", "java|default", false,
     "java: all protocols choose the same queue for a key, as in new ordered topics"},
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
    "  key.hash               --key-hash\n"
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
    struct kv_table *has = &p->settings[p->holders.count - 1];
    for (struct kv_pair *x = has->pairs; x < has->pairs + has->pair_count; x++)
        if (str_eqz(x->key, RESERVE_TIME) && topic_reserve_is_unapplied(&t))
            x->value = str_from(PLAIN_TEXT(a, "%.*s (only for tiered storage)", STR_ARG(x->value)));
    plain_add_setting(
        p, "paused",
        str_from(t.perm & TOPIC_PERM_WRITE || topic_attribute_get(&t, STR_LIT(LEAVING_SINCE)).len ? "false" : "true"));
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
    if (strcmp(text, "default") != 0 && (!span_read_as(str_from(text), 1000, &s) || s <= 0))
        return err_set(err, ARGS_WRONG,
                       "--retention cannot be \"%s\"; write 90s, 15m, 12h, 30d, or default for the broker's time",
                       text);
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
    const char *hash = admin_option(a, "key-hash");
    if (hash && strcmp(hash, KEY_HASH_JAVA) != 0 && !wish_is_off(hash))
        return err_set(err, ARGS_WRONG, "--key-hash cannot be \"%s\"; it must be java or default", hash);
    if (hash)
        wish_add(w, "key-hash", KEY_HASH, wish_is_off(hash) ? NULL : hash);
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

/* New ordered topics get KEY_HASH, but only if all servers apply it. */
static int wish_key_hash(struct plain *p, struct wishes *w, struct err *err)
{
    const struct wish *named = wish_find(w, KEY_HASH);
    if (named ? named->value == NULL : p->holders.count || !args_has(&p->a->args, "ordered"))
        return 0;
    const char *older = rmq_older_broker(&p->a->client, p->cluster, "0.4");
    older = older ? older : rmq_older_namesrv(&p->a->client, "0.4");
    if (older && named)
        return err_set(err, ENOTSUP, "--key-hash needs Crocket 0.4.0 on all servers; upgrade %s", older);
    if (older)
        plain_warn(PLAIN_TEXT(
            p->a,
            "%s does not report Crocket 0.4.0 or later, so the queue of a key depends on the producer's protocol. "
            "After the upgrade: crocket set topic %s --key-hash java",
            older, p->name));
    else
        wish_add(w, "key-hash", KEY_HASH, KEY_HASH_JAVA);
    return 0;
}

static bool is_pinned(struct plain *p)
{
    struct str list;
    return plain_any_has(p, "--order", "true") ||
           (rmq_pinned(&p->a->client, str_from(p->name), &list, IGNORED) == 0 && list.len);
}

static void warn_if_not_pinned(struct plain *p, const struct wishes *w)
{
    const struct wish *hash = wish_find(w, KEY_HASH);
    struct str config;
    if (hash ? hash->value != NULL : plain_any_has(p, KEY_HASH, KEY_HASH_JAVA))
        return;
    if ((args_has(&p->a->args, "ordered") || (hash && is_pinned(p))) && p->masters.count > 1 &&
        rmq_namesrv_config(&p->a->client, NULL, &config, IGNORED) == 0 &&
        !str_eqz(rmq_config_value(config, "orderMessageEnable"), "true"))
        plain_warn("producers learn of pinned queues only after: "
                   "crocket admin updateNamesrvConfig -k orderMessageEnable -v true");
}

/* Returns the time of a holder once it has these wishes; -1: that of the broker. */
static int64_t own_retention_ms(const struct kv_table *has, const struct wishes *w)
{
    static const char *const keys[] = {RESERVE_TIME, EXPIRE_AFTER, "cleanup.policy", "message.type"};
    struct kv_pair pairs[5];
    for (size_t i = 0; i < 4; i++) {
        const struct wish *x = w ? wish_find(w, keys[i]) : NULL;
        pairs[i] = (struct kv_pair){str_from(keys[i]), x ? str_from(x->value) : kv_table_get(has, str_from(keys[i]))};
    }
    pairs[4] = (struct kv_pair){STR_LIT(RESERVE_APPLIED), pairs[0].value};
    return topic_retention_ms(&(struct topic_config){.attributes = pairs, .attribute_count = 5});
}

/* Returns true in doubt. */
static bool shortens_at(struct plain *p, size_t holder, const struct wishes *w)
{
    int64_t old = own_retention_ms(&p->settings[holder], NULL), now = own_retention_ms(&p->settings[holder], w);
    struct str config;
    int32_t hours;
    if (old == now || (old >= 0 && now >= 0))
        return now < old;
    if (topic_is_dead_letter(str_from(p->name)) ||
        rmq_broker_config(&p->a->client, p->holders.items[holder].address, &config, IGNORED) ||
        str_eqz(rmq_config_value(config, "tieredStoreEnable"), "true") ||
        !str_to_i32(rmq_config_value(config, "fileReservedTime"), &hours) || hours < 0)
        return true;
    int64_t log_ms = hours * INT64_C(1000) * HOUR_S;
    return old < 0 ? now < log_ms : log_ms < old;
}

static void warn_if_shorter(struct plain *p, const struct wishes *w)
{
    struct rmq_client *c = &p->a->client;
    struct rmq_progress progress;
    struct str *groups;
    const char *unread = "";
    size_t at = 0, n;
    while (at < p->holders.count && !shortens_at(p, at, w))
        at++;
    if (at == p->holders.count)
        return;
    if (rmq_topic_groups(c, str_from(p->name), &groups, &n, IGNORED))
        n = 0;
    for (size_t i = 0; i < n; i++)
        if (rmq_group_lag(c, groups[i], str_from(p->name), &progress, IGNORED) == 0 &&
            rmq_progress_lag(&progress).messages > 0)
            unread =
                PLAIN_TEXT(p->a, "%s%s%.*s %lld", unread, *unread ? ", " : ". Unread, of any age: ", STR_ARG(groups[i]),
                           (long long)rmq_progress_lag(&progress).messages);
    plain_warn(PLAIN_TEXT(p->a, "messages of topic %s that are older than the new retention go, consumed or not%s",
                          p->name, unread));
}

/* Brokers accept a reserve.time that they do not apply (model/topic_retention.h). */
static int check_applied(struct plain *p, const struct wishes *w, const struct rmq_brokers *on, struct err *err)
{
    struct topic_config t;
    if (wish_find(w, RESERVE_TIME) == NULL || args_has(&p->a->args, "dry-run"))
        return 0;
    for (const struct rmq_broker *b = on->items; b < on->items + on->count; b++)
        if (rmq_topic_config(&p->a->client, b->address, str_from(p->name), &t, IGNORED) == 0 &&
            topic_reserve_is_unapplied(&t))
            return err_set(
                err, EPERM,
                "%.*s has stored the retention of topic %s, but it counts only for tiered storage: the broker's "
                "own time (fileReservedTime) applies now. A shorter one needs the permission Delete for the "
                "topic, and a broker of Crocket 0.2.0 or later",
                STR_ARG(b->name), p->name);
    return 0;
}

/* What the name servers have of a topic's pinned queues. */
struct pins {
    struct str list;     /* of the first that has one; null: none has */
    struct str *lacking; /* addresses of those without */
    size_t lacking_count;
    bool differ;
};

static int read_pins(struct plain *p, struct pins *out, struct err *err)
{
    struct rmq_client *c = &p->a->client;
    struct rmq_tally t = {"name servers could not be asked, so nothing was changed", .spreads = true};
    struct str rest = str_from(c->namesrv);
    *out = (struct pins){.lacking = need(arena_calloc(&c->arena, (rest.len + 1) * sizeof *out->lacking))};
    for (const char *address; (address = rmq_next_namesrv(c, &rest));) {
        struct kv_table all;
        if (!rmq_tally(c, &t, &(struct rmq_broker){address}, rmq_all_pinned(c, address, &all, &t.why)))
            continue;
        struct str list = kv_table_get(&all, str_from(p->name));
        if (str_blank(list))
            out->lacking[out->lacking_count++] = str_from(PLAIN_TEXT(p->a, "%s", address));
        else if (str_is_null(out->list))
            out->list = list;
        else
            out->differ |= !str_eq(list, out->list);
    }
    return rmq_tally_end(&t, err);
}

/* Pinning is the last step of a creation, so one that has failed may have left it out, at some name servers or at all.
 * A list that exists stays: another one would move keys. */
static int finish_pinning(struct plain *p, bool *has_pinned, struct err *err)
{
    struct rmq_client *c = &p->a->client;
    struct rmq_tally t = {RMQ_NAMESRVS_UNCHANGED, .spreads = true};
    struct pins pins;
    if (read_pins(p, &pins, err))
        return -1;
    if (pins.differ)
        plain_warn(PLAIN_TEXT(
            p->a, "the name servers differ in the pinned queues of topic %s; crocket doctor shows how", p->name));
    *has_pinned = pins.lacking_count > 0;
    if (str_is_null(pins.list))
        return plain_call(p, &p->holders, "updateTopic", CALL_WITH("topic", p->name, "order", "true"), err);
    for (const struct str *at = pins.lacking; at < pins.lacking + pins.lacking_count; at++)
        rmq_tally(c, &t, &(struct rmq_broker){at->ptr},
                  rmq_set_pinned_at(c, at->ptr, str_from(p->name), pins.list, &t.why));
    return rmq_tally_end(&t, err);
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
        bool has_pinned = false;
        if (args_has(&a->args, "ordered") && finish_pinning(&p, &has_pinned, err))
            return -1;
        plain_result(&p, has_pinned ? "changed" : "unchanged");
        if (has_pinned)
            output_line(&a->out, "It existed, but not all name servers had its pinned queues.");
        if (p.holders.count < p.masters.count)
            output_line(&a->out, "It is on %zu of %zu brokers; crocket admin scale adds others.", p.holders.count,
                        p.masters.count);
        return 0;
    }
    wish_read_queues(&p, &w);
    if (plain_lacking(&p, &lacking, err) || wish_key_hash(&p, &w, err) ||
        wishes_apply(&p, &w, &lacking, "updateTopic", "topic", err) || check_applied(&p, &w, &lacking, err))
        return -1;
    warn_if_not_pinned(&p, &w);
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

static void warn_if_keys_move(struct plain *p, const struct wishes *w)
{
    const struct wish *queues = wish_find(w, "--writeQueueNums");
    bool differs = false;
    for (size_t i = 0; queues && i < p->holders.count; i++)
        differs |= !str_eqz(kv_table_get(&p->settings[i], str_from(queues->key)), queues->value);
    if (differs && is_pinned(p))
        plain_warn(
            "with another number of queues, keys move to other queues: new messages can overtake unread ones of their key");
    const struct wish *hash = wish_find(w, KEY_HASH);
    if (hash && plain_any_has(p, KEY_HASH, hash->value ? "" : KEY_HASH_JAVA))
        plain_warn(
            "the keys of gRPC and HTTP producers move to other queues. That keeps their order only if these producers are "
            "stopped, and all groups have read the topic to its end (crocket groups). Start them again after 30 s");
    if (hash && hash->value == NULL && plain_any_has(p, KEY_HASH, KEY_HASH_JAVA) &&
        plain_any_has(p, "message.type", "") && !wish_find(w, "message.type"))
        plain_warn("the topic now refuses the message groups of SDKs; --type mixed or fifo allows them");
}

static int set(struct admin *a, struct err *err)
{
    struct plain p;
    struct wishes w = {0};
    if (read_wishes(a, &w, err) || plain_find(&p, a, read_topic, false, err) || wish_key_hash(&p, &w, err) ||
        (args_has(&a->args, "queues") && check_not_moved(&p, "its queues", err)))
        return -1;
    if (args_has(&a->args, "ordered") && plain_any_has(&p, "paused", "true"))
        return err_set(
            err, EINVAL,
            "topic %s is paused, but producers would send to its pinned queues. First: crocket resume topic %s", p.name,
            p.name);
    bool reads_more = wish_read_queues(&p, &w);
    warn_if_shorter(&p, &w);
    warn_if_keys_move(&p, &w);
    if (wishes_apply(&p, &w, &p.holders, "updateTopic", "topic", err) || check_applied(&p, &w, &p.holders, err))
        return -1;
    warn_if_not_pinned(&p, &w);
    wishes_print(&p, &w);
    return reads_more ? output_line(&a->out, "Consumers still read the other queues, so that no message stays behind.")
                      : 0;
}

/* Only routes have the permission: brokers do not check it on a send. Brokers that the topic is leaving stay read-only. */
static int pause_or_resume(struct admin *a, struct err *err)
{
    bool pauses = a->command->variant;
    struct plain p;
    size_t n = 0;
    if (plain_find(&p, a, read_topic, false, err))
        return -1;
    if (pauses && is_pinned(&p))
        return err_set(
            err, EINVAL,
            "topic %s cannot be paused: it is ordered, and producers keep sending to its pinned queues. Stop their "
            "user instead: crocket set user NAME --revoke-topic %s, or crocket pause user NAME",
            p.name, p.name);
    if (check_not_moved(&p, "where it accepts messages", err))
        return -1;
    for (size_t i = 0; i < p.holders.count; i++)
        if (pauses || kv_table_get(&p.settings[i], STR_LIT(LEAVING_SINCE)).len == 0)
            p.holders.items[n++] = p.holders.items[i];
    p.holders.count = n;
    if (plain_call(&p, &p.holders, "updateTopicPerm", CALL_WITH("topic", p.name, "perm", pauses ? "4" : "6"), err))
        return -1;
    plain_result(&p, pauses ? "paused" : "resumed");
    return pauses ? output_line(&a->out, "Running producers stop when they next fetch its route, usually within 30 s.")
                  : 0;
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
    if (rmq_change_is_partial(&a->client) && is_pinned(&p))
        return err_set(
            err, EHOSTDOWN,
            "nothing was deleted: topic %s is ordered, and a restore would not pin the queues of a broker that is "
            "away. Repeat this when it is back, or add --skip-missing",
            p.name);
    bool has_trash = plain_check_trash(&p);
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
    return has_trash
               ? output_line(&a->out, "While it is in the trash, this brings it back: crocket restore topic %s", p.name)
               : 0;
}

static const struct arg_option cluster_options[] = {{OPT_PLAIN_CLUSTER}};
static const struct arg_option purge_options[] = {
    {NULL, "before", "TIME", false, "only those stored before: 2h (ago), 2026-01-31 or 2026-01-31T12:00"},
};
static const struct arg_option restore_options[] = {
    {NULL, "as", "NAME", false, "copy its messages to a new topic of this name instead"},
    {OPT_PLAIN_CLUSTER},
};

/* A broker that has missed the deletion has the topic, but nothing to restore, so its queues are not pinned again. */
static void warn_of_unpinned(struct admin *a)
{
    struct plain p;
    struct str list;
    if (plain_find(&p, a, read_topic, false, IGNORED) || rmq_pinned(&a->client, str_from(p.name), &list, IGNORED) ||
        list.len == 0)
        return;
    list = str_from(PLAIN_TEXT(a, ";%.*s", STR_ARG(list)));
    for (const struct rmq_broker *b = p.holders.items; b < p.holders.items + p.holders.count; b++)
        if (str_find(list, str_from(PLAIN_TEXT(a, ";%.*s:", STR_ARG(b->name)))) < 0)
            plain_warn(PLAIN_TEXT(
                a,
                "the queues of %.*s are not pinned, so keys may have moved to other queues. To pin them: crocket set topic %s --ordered",
                STR_ARG(b->name), p.name));
}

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
    if (!purges && !args_has(&a->args, "as"))
        warn_of_unpinned(a);
    return plain_result(&p, purges ? "purged" : "restored");
}

#define OF_TOPIC .operand = "TOPIC", .changes = CHANGES_GROUPS
static const struct admin_command commands[] = {
    {"create topic", "create a topic, with its queues, retention and order", options, OPTION_COUNT, create, OF_TOPIC,
     .notes = attributes},
    {"set topic", "change the queues, retention or order of a topic; the rest stays", options + 1, OPTION_COUNT, set,
     OF_TOPIC, .notes = attributes},
    {"delete topic", "delete a topic and its messages; the trash keeps them for deleteGraceHours",
     OPTIONS(cluster_options), delete_topic, OF_TOPIC},
    {"pause topic", "stop its producers when they next fetch the route; consumers go on", OPTIONS(cluster_options),
     pause_or_resume, true, OF_TOPIC},
    {"resume topic", "let producers send to a topic again", OPTIONS(cluster_options), pause_or_resume, OF_TOPIC},
    {"purge topic", "discard the messages of a topic for good, and keep the topic", OPTIONS(purge_options),
     purge_or_restore, true, .operand = "TOPIC", .changes = CHANGES_TOPIC},
    {"restore topic", "bring a deleted topic back from the trash", OPTIONS(restore_options), purge_or_restore,
     .operand = "NAME", .changes = CHANGES_MASTERS},
};
const struct admin_table plain_topic_commands = ADMIN_TABLE(commands);
