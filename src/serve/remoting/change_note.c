/*
 * Describes administrative changes for the log and the history. A table says for each request which field or JSON
 * member contains the name of the changed object, and which values are recorded. All other values are left out, so that
 * no secret is recorded by accident. If a configuration key may hold a secret, its value is replaced by ***.
 */

#include "base/conf/properties.h"
#include "broker/config/config_change.h"
#include "broker/history/broker_history.h"
#include "client/route.h"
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

#define GROUP_VALUES "consumeEnable,consumeBroadcastEnable,consumeMessageOrderly,retryMaxTimes,retryQueueNums"
static const struct noted_change changes[] = {
    {REQ_UPDATE_AND_CREATE_TOPIC, "topic", "topic", NULL, "readQueueNums,writeQueueNums,perm,order,attributes", NULL},
    {REQ_UPDATE_AND_CREATE_STATIC_TOPIC, "topic", "topic", NULL, "readQueueNums,writeQueueNums,perm", NULL},
    {REQ_UPDATE_AND_CREATE_TOPIC_LIST, "topic", "topicName", "topicConfigList", NULL, "created or changed"},
    {REQ_DELETE_TOPIC_IN_BROKER, "topic", "topic", NULL, NULL, "deleted"},
    {REQ_DELETE_TOPIC_IN_BROKER_LIST, "topic", NULL, "topicList", NULL, "deleted"},
    {REQ_PURGE_TOPIC, "topic", "topic", NULL, NULL, "purged"},
    {REQ_GIVE_UP_RETAINED, "topic", "topic", NULL, NULL, "retained messages given up"},
    {REQ_UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, "group", "groupName", NULL, GROUP_VALUES, NULL},
    {REQ_UPDATE_AND_CREATE_SUBSCRIPTIONGROUP_LIST, "group", "groupName", "groupConfigList", NULL, "created or changed"},
    {REQ_DELETE_SUBSCRIPTIONGROUP, "group", "groupName", NULL, NULL, "deleted"},
    {REQ_DELETE_SUBSCRIPTION_GROUP_LIST, "group", NULL, "groupNameList", NULL, "deleted"},
    {REQ_INVOKE_BROKER_TO_RESET_OFFSET, "group", "group", NULL, "topic,queueId,offset,timestamp", NULL},
    {REQ_CLONE_GROUP_OFFSET, "group", "destGroup", NULL, "srcGroup,topic", NULL},
    {REQ_SET_MESSAGE_REQUEST_MODE, "group", "consumerGroup", NULL, "topic,mode,popShareQueueNum", NULL},
    {REQ_AUTH_CREATE_USER, "user", "username", NULL, NULL, "created"},
    {REQ_AUTH_UPDATE_USER, "user", "username", NULL, NULL, "changed"},
    {REQ_AUTH_CHANGE_SECRET, "user", "username", NULL, NULL, "changed"},
    {REQ_AUTH_DELETE_USER, "user", "username", NULL, NULL, "deleted"},
    {REQ_AUTH_CREATE_ACL, "permissions", "subject", NULL, NULL, "created"},
    {REQ_AUTH_UPDATE_ACL, "permissions", "subject", NULL, NULL, "changed"},
    {REQ_AUTH_DELETE_ACL, "permissions", "subject", NULL, NULL, "deleted"},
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

/* Those of a group are members of an object. They are written as those of a topic are sent: +a=1,-b */
static void add_attributes(const struct json *all, struct buf *out)
{
    const char *before = ", attributes=";
    JSON_EACH(one, all && all->kind == JSON_OBJECT ? all : NULL) {
        struct str value = json_text(one);
        buf_printf(out, "%s%.*s%s%.*s", before, STR_ARG(json_text(one->key)), value.len ? "=" : "", STR_ARG(value));
        before = ",";
    }
}

static void add_names(const struct noted_change *c, const struct json *list, struct buf *out)
{
    size_t n = 0;
    JSON_EACH(item, list) {
        struct str name = c->name ? json_str(item, c->name) : json_text(item);
        if (n++ < NAMES_MOST)
            buf_printf(out, "%s%.*s", n > 1 ? ", " : " ", STR_ARG(name));
    }
    if (n > NAMES_MOST)
        buf_printf(out, " and %zu more", n - NAMES_MOST);
}

static void describe(struct rem_request *rq, const struct noted_change *c, struct buf *what, struct buf *how)
{
    struct err err;
    struct str text = rq->cmd->body, rest = str_from(c->values), name;
    const struct json *body = text.len ? json_parse(rq->arena, text, &err) : NULL;
    buf_printf(what, "%s", c->what);
    if (c->list)
        add_names(c, json_get(body, c->list), what);
    else
        buf_printf(what, " %.*s", STR_ARG(value_of(rq, body, str_from(c->name))));
    while (c->values && str_split(&rest, ',', &name))
        add_item(how, name, value_of(rq, body, name));
    if (c->code == REQ_UPDATE_AND_CREATE_SUBSCRIPTIONGROUP)
        add_attributes(json_get(body, "attributes"), how);
    if (c->how)
        buf_printf(how, "%s", c->how);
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

void note_change(struct rem_request *rq)
{
    struct buf who = {0}, what = {0}, how = {0};
    const struct noted_change *c = change_of(rq->cmd->code);
    if (rq->answer != RESP_SUCCESS || rq->unchanged || (c == NULL && rq->cmd->code != REQ_UPDATE_BROKER_CONFIG))
        return;
    add_sender(rq, &who);
    if (c)
        describe(rq, c, &what, &how);
    else
        describe_settings(rq, &what, &how);
    if (buf_ok(&who) && buf_ok(&what) && buf_ok(&how))
        broker_history_changed(face_of(rq)->broker, buf_str(&who), buf_str(&what), buf_str(&how));
    buf_free(&who);
    buf_free(&what);
    buf_free(&how);
}
