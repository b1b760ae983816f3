/*
 * Describes administrative changes for the log and the history. A table says for each request which field or JSON
 * member contains the name of the changed object, and which values are recorded. All other values are left out, so that
 * no secret is recorded by accident. If a configuration key may hold a secret, its value is replaced by ***.
 *
 * Tools send the whole configuration of a topic or group, so that is compared with the previous one instead.
 */
#include "serve/remoting/change_note.h"

#include "base/conf/properties.h"
#include "base/log.h"
#include "broker/config/config_change.h"
#include "broker/group/subscription_group.h"
#include "broker/history/broker_history.h"
#include "broker/topic/topic_manager.h"
#include "client/route.h"
#include "model/queue_places.h"
#include "model/topic_retention.h"
#include "net/trusted.h"
#include "serve/remoting/broker_face_int.h"

enum { NAMES_MOST = 10 };

struct noted_change {
    int32_t code;
    const char *what;   /* kind of the changed object, such as "topic" */
    const char *name;   /* field or member with the object's name; in a list, member of each item */
    const char *list;   /* member that contains the list of objects; NULL: the request changes one object */
    const char *values; /* fields or members to record, separated by commas; NULL: only `how` is recorded */
    const char *how;
};

static const struct noted_change changes[] = {
    {REQ_UPDATE_AND_CREATE_STATIC_TOPIC, "topic", "topic", NULL, "readQueueNums,writeQueueNums,perm", NULL},
    {REQ_UPDATE_AND_CREATE_TOPIC_LIST, "topic", "topicName", "topicConfigList", NULL, "created or changed"},
    {REQ_DELETE_TOPIC_IN_BROKER, "topic", "topic", NULL, NULL, "deleted"},
    {REQ_DELETE_TOPIC_IN_BROKER_LIST, "topic", NULL, "topicList", NULL, "deleted"},
    {REQ_PURGE_TOPIC, "topic", "topic", NULL, NULL, "purged"},
    {REQ_GIVE_UP_RETAINED, "topic", "topic", NULL, NULL, "retained messages given up"},
    {REQ_LET_GO, "topic", "topic", NULL, NULL, "left this broker"},
    {REQ_NOTE_GIVEN_UP, "broker", "leavingBroker", NULL, "messages", "given up"},
    {REQ_GIVE_UP_SHARD, "shard", "shard", NULL, NULL, "given up"},
    {REQ_UPDATE_AND_CREATE_SUBSCRIPTIONGROUP_LIST, "group", "groupName", "groupConfigList", NULL, "created or changed"},
    {REQ_DELETE_SUBSCRIPTIONGROUP, "group", "groupName", NULL, NULL, "deleted"},
    {REQ_DELETE_GROUP_FROM_TOPIC, "group", "group", NULL, "topic", "deleted from a topic"},
    {REQ_DELETE_SUBSCRIPTION_GROUP_LIST, "group", NULL, "groupNameList", NULL, "deleted"},
    {REQ_INVOKE_BROKER_TO_RESET_OFFSET, "group", "group", NULL, "topic,queueId,offset,timestamp", "offsets reset"},
    {REQ_SET_FIRST_OFFSETS, "group", "group", NULL, "topic,timestamp", "start set"},
    {REQ_SKIP_BLOCKER, "group", "consumerGroup", NULL, "topic,queueId,offset,msgId", "message skipped"},
    {REQ_CLONE_GROUP_OFFSET, "group", "destGroup", NULL, "srcGroup,topic", "offsets copied"},
    {REQ_SET_MESSAGE_REQUEST_MODE, "group", "consumerGroup", NULL, "topic,mode,popShareQueueNum", NULL},
    {REQ_AUTH_CREATE_USER, "user", "username", NULL, NULL, "created"},
    {REQ_AUTH_UPDATE_USER, "user", "username", NULL, "userType,userStatus", "changed"},
    {REQ_AUTH_CHANGE_SECRET, "user", "username", NULL, NULL, "secrets"},
    {REQ_AUTH_DELETE_USER, "user", "username", NULL, NULL, "deleted"},
    {REQ_AUTH_CREATE_ACL, "permissions of", "subject", NULL, NULL, "created"},
    {REQ_AUTH_UPDATE_ACL, "permissions of", "subject", NULL, NULL, "changed"},
    {REQ_AUTH_DELETE_ACL, "permissions of", "subject", NULL, "resource", "deleted"},
};

static const struct noted_change *change_of(int32_t code)
{
    for (size_t i = 0; i < sizeof changes / sizeof changes[0]; i++)
        if (changes[i].code == code)
            return &changes[i];
    return NULL;
}

static void add_item(struct buf *out, struct str name, struct str value)
{
    if (value.len)
        buf_printf(out, "%s%.*s=%.*s", out->len ? ", " : "", STR_ARG(name), STR_ARG(value));
}

/* ---- changes described by the table ---- */

static struct str value_of(const struct rem_request *rq, const struct json *body, struct str name)
{
    const struct rem_command *c = rq->cmd;
    for (uint32_t i = 0; i < c->n_ext; i++)
        if (str_eq(c->ext[i].key, name))
            return c->ext[i].value;
    JSON_EACH(member, body) {
        if (member->key && str_eq(json_text(member->key), name))
            return json_text(member);
    }
    return STR_NULL;
}

static void add_permissions(const struct json *policies, struct buf *how)
{
    JSON_EACH(policy, policies)
        JSON_EACH(entry, json_get(policy, "entries")) {
            add_item(how, json_str(entry, "resource"), json_str(entry, "decision"));
            JSON_EACH(action, json_get(entry, "actions"))
                buf_printf(how, " %.*s", STR_ARG(json_text(action)));
            JSON_EACH(address, json_get(entry, "sourceIps"))
                buf_printf(how, " from %.*s", STR_ARG(json_text(address)));
        }
}

static void describe(struct rem_request *rq, const struct noted_change *c, struct buf *what, struct buf *how)
{
    struct str rest = str_from(c->values), name;
    const struct json *body = rq->cmd->body.len ? json_parse_request(rq->arena, rq->cmd->body, NULL) : NULL;
    buf_printf(what, "%s %.*s", c->what, STR_ARG(value_of(rq, body, str_from(c->name))));
    if (c->how)
        buf_printf(how, "%s", c->how);
    while (c->values && str_split(&rest, ',', &name))
        add_item(how, name, value_of(rq, body, name));
    add_permissions(json_get(body, "policies"), how);
}

/* ---- changes of the configuration ---- */

static void describe_settings(struct rem_request *rq, struct buf *what, struct buf *how)
{
    struct properties all;
    struct err err;
    buf_printf(what, "the configuration of %s", broker_configuration(face_of(rq)->broker)->brokerName);
    if (properties_parse(rq->arena, rq->cmd->body, &all, &err))
        return;
    for (size_t i = 0; i < all.count; i++)
        add_item(how, all.items[i].key, config_may_be_secret(all.items[i].key) ? STR_LIT("***") : all.items[i].value);
}

/* ---- describing a request ---- */

static void add_sender(struct rem_request *rq, struct buf *out)
{
    char host[64];
    const struct msg_host *client = face_caller(rq).client;
    struct str name = access_user_name(rq->sender),
               from = client ? address_host(str_make(host, msg_host_format(client, host)))
                             : net_address_host(rq->peer, host);
    if (name.len)
        buf_printf(out, "%.*s (%.*s)", STR_ARG(name), STR_ARG(from));
    else
        buf_add_str(out, from);
}

/* Frees both texts. */
static void record(struct rem_request *rq, struct buf *what, struct buf *how)
{
    struct buf who = {0};
    add_sender(rq, &who);
    if (buf_ok(&who) && buf_ok(what) && buf_ok(how) && how->len) {
        broker_history_changed(face_of(rq)->broker, buf_str(&who), buf_str(what), buf_str(how));
        if (rq->cmd->body.len && access_user_name(rq->sender).len) /* face_audit has only the header */
            LOG(LOG_INFO, "audit", "%.*s: %.*s: %.*s", STR_ARG(buf_str(&who)), STR_ARG(buf_str(what)),
                STR_ARG(buf_str(how)));
    }
    buf_free(&who);
    buf_free(what);
    buf_free(how);
}

/* Records each of the first items, unless its handler has compared it, and describes the rest. */
static void describe_list(struct rem_request *rq, const struct noted_change *c, struct buf *what, struct buf *how)
{
    const struct json *list = json_get(json_parse_request(rq->arena, rq->cmd->body, NULL), c->list);
    size_t n = 0;
    JSON_EACH(item, list) {
        struct str name = c->name ? json_str(item, c->name) : json_text(item);
        if (++n > NOTED_MOST + NAMES_MOST || (n <= NOTED_MOST && c->name))
            continue;
        buf_printf(what, "%s %.*s", what->len ? "," : c->what, STR_ARG(name));
        if (how->len == 0)
            buf_printf(how, "%s", c->how);
        if (n <= NOTED_MOST)
            record(rq, what, how);
    }
    if (n > NOTED_MOST + NAMES_MOST)
        buf_printf(what, " and %zu more", n - NOTED_MOST - NAMES_MOST);
}

void note_change(struct rem_request *rq)
{
    struct buf what = {0}, how = {0};
    const struct noted_change *c = change_of(rq->cmd->code);
    if (rq->answer != RESP_SUCCESS || rq->unchanged || (c == NULL && rq->cmd->code != REQ_UPDATE_BROKER_CONFIG))
        return;
    if (c && c->list)
        describe_list(rq, c, &what, &how);
    else if (c)
        describe(rq, c, &what, &how);
    else
        describe_settings(rq, &what, &how);
    record(rq, &what, &how);
}

/* ---- changes of a topic or group ---- */

/* Returns the member of `object` that is named like `member`. */
static const struct json *counterpart(const struct json *object, const struct json *member)
{
    JSON_EACH(one, object)
        if (str_eq(json_text(one->key), json_text(member->key)))
            return one;
    return NULL;
}

/* Brokers and moves keep these for themselves. reserve.applied is of interest only if reserve.time stays. */
static bool is_implied(struct str name, const struct json *before, const struct json *after)
{
    return str_starts(name, STR_LIT("local.")) || str_eqz(name, MOVE_STEP) || str_eqz(name, QUEUE_PLACES) ||
           (str_eqz(name, RESERVE_APPLIED) && !str_eq(json_str(before, RESERVE_TIME), json_str(after, RESERVE_TIME)));
}

/* Of other texts than attributes only the name is recorded: members that this version does not know may be secrets. */
static void add_differences(const struct json *before, const struct json *after, bool are_attributes, struct buf *how)
{
    JSON_EACH(now, after) {
        const struct json *was = counterpart(before, now);
        struct str name = json_text(now->key);
        if ((was && str_eq(was->text, now->text)) || str_eqz(name, "attributes") || is_implied(name, before, after))
            continue;
        if (are_attributes || now->kind == JSON_INT || now->kind == JSON_BOOL)
            add_item(how, name, json_text(now));
        else
            buf_printf(how, "%s%.*s", how->len ? ", " : "", STR_ARG(name));
    }
    JSON_EACH(was, before)
        if (counterpart(after, was) == NULL && !is_implied(json_text(was->key), before, after))
            buf_printf(how, "%s%.*s removed", how->len ? ", " : "", STR_ARG(json_text(was->key)));
}

struct noted_config noted_config(struct rem_request *rq, enum noted_kind kind, struct str name)
{
    struct broker *b = face_of(rq)->broker;
    struct buf text = {0};
    struct jw w = jw_to(&text);
    struct noted_config n = {kind, name};
    if (kind == NOTED_TOPIC) {
        struct topic_config t;
        n.exists = topic_config_of(broker_topics(b), name, rq->arena, &t);
        topic_config_write(&w,
                           n.exists ? &t : &(struct topic_config){name, .perm = TOPIC_PERM_READ | TOPIC_PERM_WRITE});
    } else {
        const struct group_config *found = group_config_of(broker_groups(b), name, rq->arena);
        struct group_config g = found ? *found : GROUP_CONFIG_DEFAULT(name);
        n.exists = found != NULL;
        if (!group_has_retry_policy(&g)) /* the default has several spellings */
            g.retry_policy = STR_NULL;
        group_config_write(&w, &g);
    }
    n.json = json_parse(rq->arena, buf_keep(&text, rq->arena), NULL);
    return n;
}

void note_config_change(struct rem_request *rq, const struct noted_config *before)
{
    const struct noted_config after = noted_config(rq, before->kind, before->name);
    struct buf what = {0}, how = {0};
    buf_printf(&what, "%s %.*s", before->kind == NOTED_TOPIC ? "topic" : "group", STR_ARG(before->name));
    if (!before->exists)
        buf_add_lit(&how, "created");
    if (before->json && after.json) {
        add_differences(before->json, after.json, false, &how);
        add_differences(json_get(before->json, "attributes"), json_get(after.json, "attributes"), true, &how);
    }
    record(rq, &what, &how);
}
