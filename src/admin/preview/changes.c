/*
 * Describes for a dry run what each request would change.
 *
 * A table maps request codes to a kind of object ("topic"), the header field with its name, and optionally a function
 * that compares the old state with the new one.
 */
#include "admin/preview/changes_int.h"
#include "client/admin/broker.h"
#include "client/admin/controller.h"
#include "client/admin/purge.h"
#include "client/route.h"
#include "wire/remoting/headers/headers_namesrv.h"

#include <errno.h>

int held_header(struct held *h, const struct rem_schema *schema, void *out, struct err *err)
{
    struct rem_schema ready = *schema;
    const char *bad;
    rem_schema_ready(&ready);
    return rem_schema_decode(&ready, h->request, out, &bad) ? 0 : err_set(err, EINVAL, "the request has no %s", bad);
}

const struct json *held_body(struct held *h, struct err *err)
{
    return json_parse(&h->client->arena, arena_str(&h->client->arena, h->request->body), err);
}

/* Lists the new master, and ends the dry run, as the command would wait for the election forever. */
static int tell_elect(struct held *h, struct err *err)
{
    struct elect_master_req rq;
    struct rmq_copies *set;
    size_t count;
    struct str next = STR_NULL;
    if (held_header(h, &elect_master_req_schema, &rq, err) ||
        rmq_copies(h->client, h->address, &rq.broker_name, 1, &set, &count, err))
        return -1;
    for (size_t i = 0; count && i < set->count; i++)
        if (set->items[i].id == rq.broker_id)
            next = set->items[i].address;
    if (str_is_null(next))
        return err_set(err, ENOENT, "controller %s knows no broker %lld of %.*s", h->address, (long long)rq.broker_id,
                       STR_ARG(rq.broker_name));
    change_field(h, change_add(h, "change", "master of broker", rq.broker_name), STR_LIT("address"),
                 set->master_address, next);
    h->d->ended = true;
    return 0;
}

static bool is_listed(struct str ids, int64_t id)
{
    struct str one;
    int64_t n;
    bool all = str_blank(ids);
    while (str_split(&ids, ';', &one))
        all |= str_to_i64(str_trim(one), &n) && n == id;
    return all;
}

static int tell_forget(struct held *h, struct err *err)
{
    struct clean_broker_data_req rq;
    struct rmq_copies *set;
    size_t count;
    if (held_header(h, &clean_broker_data_req_schema, &rq, err) ||
        rmq_copies(h->client, h->address, &rq.broker_name, 1, &set, &count, err))
        return -1;
    struct change *c = change_add(h, "change", "replicas of broker", rq.broker_name);
    for (size_t i = 0; count && i < set->count; i++) {
        const struct rmq_copy *r = &set->items[i];
        const char *name = arena_printf(&h->client->arena, "id %lld", (long long)r->id);
        if (is_listed(rq.broker_controller_ids_to_clean, r->id) && (rq.is_clean_living_broker || !r->alive))
            change_field(h, c, str_from(name ? name : ""), r->address, STR_NULL);
    }
    return 0;
}

/* Lists only the address that a name server would remove, as the other header fields just identify the broker. */
static int tell_unregister(struct held *h, struct err *err)
{
    change_field(h, change_add(h, "forget", "broker", rem_ext(h->request, "brokerName")), STR_LIT("address"),
                 rem_ext(h->request, "brokerAddr"), STR_NULL);
    return 0;
}

/* Lists how many topics of a broker would change their write permission on a name server. */
static int tell_write_perm(struct held *h, struct err *err)
{
    struct str broker = rem_ext(h->request, "brokerName"), *topics;
    struct topic_route route;
    const char *all = h->client->namesrv;
    size_t n, writable = 0, there = 0;
    h->client->namesrv = h->address;
    int rc = rmq_topics(h->client, &topics, &n, err);
    for (size_t i = 0; rc == 0 && i < n; i++) {
        struct err ignored; /* ignored: a topic without a route was deleted after it was listed */
        if (rmq_route(h->client, topics[i], &route, &ignored))
            continue;
        for (size_t k = 0; k < route.queue_count; k++) {
            bool is_its = str_eq(route.queues[k].broker_name, broker);
            there += is_its;
            writable += is_its && route.queues[k].perm & TOPIC_PERM_WRITE;
        }
    }
    h->client->namesrv = all;
    change_number(h, change_add(h, "change", "routes to broker", broker), "topics that may be written",
                  (int64_t)writable, h->request->code == REQ_ADD_WRITE_PERM_OF_BROKER ? (int64_t)there : 0);
    return rc;
}

/* Compares a group's limit on reading cold data with the new one in the request: "GROUP=BYTES", or "GROUP" to remove
 * it. */
static int tell_cold_limit(struct held *h, struct err *err)
{
    struct str group, limit = str_trim(h->request->body), text;
    bool is_set = str_find(limit, STR_LIT("=")) >= 0;
    if (rmq_cold_data_info(h->client, h->address, &text, err) || !str_split(&limit, '=', &group))
        return -1;
    const struct json *info = json_parse(&h->client->arena, text, err);
    const char *name = arena_strz(&h->client->arena, group);
    if (info == NULL || name == NULL)
        return -1;
    change_field(h, change_add(h, "change", "limits of reads of old data", STR_LIT("")), group,
                 json_str(json_get(info, "configTable"), name), is_set ? limit : STR_NULL);
    return 0;
}

static int tell_purge(struct held *h, struct err *err)
{
    struct purge_order order = {rem_ext(h->request, "topic")};
    struct purge_counts n;
    str_to_i64(rem_ext(h->request, "before"), &order.before_ms);
    if (rmq_purge_at(h->client, h->address, &order, true, &n, err))
        return -1;
    struct change *c = change_add(h, "purge", "topic", order.topic);
    change_number(h, c, "messages", n.purged + n.left, n.left);
    change_number(h, c, "retries that stay", -1, n.retries);
    change_number(h, c, "delayed messages that stay", -1, n.delayed);
    return 0;
}

/* Describes the effect of each request code, by the text "VERB KIND NAME" ("send message to topic T") or by a
 * function. */
static const struct change_row {
    int32_t code;
    const char *verb, *kind;
    const char *name; /* header field with the object's name */
    bool brief;       /* leaves out the other header fields, which are technical */
    tell_fn *tell;    /* function that compares the old and the new state; NULL: lists the header fields */
    bool has_result;  /* commands print what its response says, such as a count or an id */
} rows[] = {
    {REQ_UPDATE_AND_CREATE_TOPIC, .tell = tell_topic},
    {REQ_UPDATE_AND_CREATE_STATIC_TOPIC, .tell = tell_static_topic},
    {REQ_DELETE_TOPIC_IN_BROKER, .tell = tell_delete_topic},
    {REQ_PURGE_TOPIC, .tell = tell_purge},
    {REQ_DELETE_TOPIC_IN_NAMESRV, .tell = tell_delete_route},
    {REQ_UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, .tell = tell_group},
    {REQ_UPDATE_AND_CREATE_SUBSCRIPTIONGROUP_LIST, .tell = tell_groups},
    {REQ_DELETE_SUBSCRIPTIONGROUP, .tell = tell_delete_group},
    {REQ_SET_MESSAGE_REQUEST_MODE, .tell = tell_consume_mode},
    {REQ_INVOKE_BROKER_TO_RESET_OFFSET, .tell = tell_reset},
    {REQ_UPDATE_CONSUMER_OFFSET, .tell = tell_commit},
    {REQ_CLONE_GROUP_OFFSET, .tell = tell_clone},
    {REQ_UPDATE_BROKER_CONFIG, .tell = tell_config},
    {REQ_UPDATE_NAMESRV_CONFIG, .tell = tell_config},
    {REQ_UPDATE_CONTROLLER_CONFIG, .tell = tell_config},
    {REQ_PUT_KV_CONFIG, .tell = tell_kv},
    {REQ_DELETE_KV_CONFIG, .tell = tell_kv},
    {REQ_AUTH_CREATE_USER, .tell = tell_user},
    {REQ_AUTH_UPDATE_USER, .tell = tell_user},
    {REQ_AUTH_CHANGE_SECRET, .tell = tell_secret},
    {REQ_AUTH_DELETE_USER, .tell = tell_delete_user},
    {REQ_AUTH_CREATE_ACL, .tell = tell_acl},
    {REQ_AUTH_UPDATE_ACL, .tell = tell_acl},
    {REQ_AUTH_DELETE_ACL, .tell = tell_delete_acl},
    {REQ_CONTROLLER_ELECT_MASTER, .tell = tell_elect},
    {REQ_CLEAN_BROKER_DATA, .tell = tell_forget},
    {REQ_UNREGISTER_BROKER, .tell = tell_unregister},
    {REQ_WIPE_WRITE_PERM_OF_BROKER, .tell = tell_write_perm, .has_result = true},
    {REQ_ADD_WRITE_PERM_OF_BROKER, .tell = tell_write_perm, .has_result = true},
    {REQ_UPDATE_COLD_DATA_FLOW_CTR_CONFIG, .tell = tell_cold_limit},
    {REQ_REMOVE_COLD_DATA_FLOW_CTR_CONFIG, .tell = tell_cold_limit},
    {REQ_SET_COMMITLOG_READ_MODE, "set", "read-ahead mode of the commit log", "READ_AHEAD_MODE"},
    {REQ_CLEAN_EXPIRED_CONSUMEQUEUE, "delete", "expired consume queue files", NULL},
    {REQ_DELETE_EXPIRED_COMMITLOG, "delete", "expired commit log files", NULL},
    {REQ_ACKNOWLEDGE_DISCARDS, "acknowledge", "findings of the discard journal", "topic", .brief = true,
     .has_result = true},
    {REQ_REDELIVER_DAMAGED, "deliver", "damaged messages that can be read again", NULL, .has_result = true},
    {REQ_RECHECK_TRANSACTIONS, "check", "undecided transactions again", NULL, .has_result = true},
    {REQ_END_TRANSACTION, "decide", "transaction", "msgId", .brief = true},
    {REQ_EMPTY_TRASH, "empty", "trash", "id", .has_result = true},
    {REQ_RESTORE_TOPIC, "restore", "deleted topic", "id", .has_result = true},
    {REQ_STORE_CUT_MESSAGES, "store", "messages of the cut end", "id", .brief = true, .has_result = true},
    {REQ_RETIRE_CONSUMER, "change", "retirement of consumer", "clientId"},
    {REQ_DELETE_GROUP_FROM_TOPIC, "delete", "offsets of group", "group"},
    {REQ_SET_FIRST_OFFSETS, "set", "start of group", "group"},
    {REQ_SKIP_BLOCKER, "skip", "message", "msgId"},
    {REQ_ADD_GROUP_STARTS, "copy", "start times of groups", NULL},
    {REQ_GIVE_UP_RETAINED, "discard", "retained messages of topic", "topic", .brief = true},
    {REQ_LET_GO, "remove", "emptied topic", "topic", .brief = true},
    {REQ_NOTE_GIVEN_UP, "record", "given-up messages of broker", "leavingBroker", .brief = true},
    {REQ_GIVE_UP_SHARD, "discard", "messages of shard", "shard", .brief = true},
    {REQ_RESUME_RETENTION, "end", "pause of retention", NULL, .has_result = true},
    {REQ_REBUILD_QUEUES, "dismiss", "finding about emptied queues", "topic", .brief = true, .has_result = true},
    {REQ_CLEAN_UNUSED_TOPIC, "delete", "consume queues of deleted topics", NULL},
    {REQ_EXPORT_ROCKSDB_CONFIG_TO_JSON, "write", "JSON files of the broker's tables", "configType"},
    {REQ_UPDATE_AND_CREATE_TOPIC_LIST, "change", "topics", NULL},
    {REQ_DELETE_TOPIC_IN_BROKER_LIST, "delete", "topics", NULL},
    {REQ_DELETE_SUBSCRIPTION_GROUP_LIST, "delete", "groups", NULL},
    {REQ_UPDATE_AND_GET_GROUP_FORBIDDEN, "change", "permission of group", "group", .has_result = true},
    {REQ_ADD_BROKER, "add", "broker", NULL},
    {REQ_REMOVE_BROKER, "remove", "broker", "brokerName"},
    {REQ_RESET_MASTER_FLUSH_OFFSET, "reset", "flush offset of the master", NULL},
    {REQ_SWITCH_TIMER_ENGINE, "switch", "timer engine", NULL},
    {REQ_TRIGGER_LITE_DISPATCH, "dispatch", "lite messages of group", "group"},
    {REQ_RECALL_MESSAGE, "recall", "message of topic", "topic", .has_result = true},
    {REQ_SEND_MESSAGE_V2, "send", "message to topic", "b", .brief = true, .has_result = true},
    {REQ_CONSUMER_SEND_MSG_BACK, "return", "message to group", "group", .brief = true},
    {REQ_CONSUME_MESSAGE_DIRECTLY, "deliver", "message to group", "consumerGroup", .has_result = true},
};

static void tell_fields(struct held *h, const struct change_row *row, struct change *c)
{
    const struct rem_command *rq = h->request;
    for (uint32_t i = 0; i < rq->n_ext; i++)
        if (row->name == NULL || !str_eqz(rq->ext[i].key, row->name))
            change_field(h, c, rq->ext[i].key, STR_NULL, rq->ext[i].value);
    if (rq->body.len)
        change_field(h, c, STR_LIT("body"), STR_NULL, str_trim(rq->body));
}

int change_tell(struct held *h, struct err *err)
{
    static const struct change_row unknown = {.verb = "send", .kind = "request", .has_result = true};
    const struct change_row *row = &unknown;
    char code[24];
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (rows[i].code == h->request->code)
            row = &rows[i];
    h->d->lacks_result |= row->has_result;
    if (row->tell)
        return row->tell(h, err);
    struct str name = row->name ? rem_ext(h->request, row->name) : STR_LIT("");
    struct change *c =
        change_add(h, row->verb, row->kind, row == &unknown ? str_make(code, fmt_i64(code, h->request->code)) : name);
    if (!row->brief)
        tell_fields(h, row, c);
    return 0;
}
