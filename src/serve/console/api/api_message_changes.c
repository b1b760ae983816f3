/* Sends messages, delivers them to a client again, and resends dead letters. */
#include "client/admin/connection.h"
#include "client/admin/group.h"
#include "client/message/draft.h"
#include "client/message/query.h"
#include "serve/console/api/api.h"

#include <errno.h>

/* Members of a message's description, as the errors name them. */
static const char *const settings[RMQ_SETTINGS] = {[RMQ_KEYS] = "key",
                                                   [RMQ_TAG] = "tag",
                                                   [RMQ_ORDER] = "order",
                                                   [RMQ_DELAY_LEVEL] = "delay",
                                                   [RMQ_DELAY] = "delay",
                                                   [RMQ_AT] = "at",
                                                   [RMQ_TRANSACTION] = "transaction"};

static int read_setting(struct api *a, struct str name, struct str value, struct rmq_draft *d)
{
    for (int i = 0; i < RMQ_SETTINGS; i++)
        if (i != RMQ_DELAY_LEVEL && str_eqz(name, settings[i])) {
            d->set[i] = str_blank(value) ? STR_NULL : str_trim(value);
            return 0;
        }
    return err_set(&a->err, EINVAL,
                   "unknown member \"%.*s\": a message has topic, body, key, tag, order, delay, at, transaction and "
                   "properties",
                   STR_ARG(name));
}

static int read_draft(struct api *a, struct rmq_draft *d)
{
    const struct json *properties = json_get(a->given, "properties");
    JSON_EACH(member, a->given) {
        struct str name = json_text(member->key);
        if (!str_eqz(name, "topic") && !str_eqz(name, "body") && !str_eqz(name, "properties") &&
            !str_eqz(name, "existing") && read_setting(a, name, json_text(member), d))
            return -1;
    }
    if (properties && properties->kind != JSON_OBJECT && properties->kind != JSON_NULL)
        return err_set(&a->err, EINVAL, "\"properties\" must be an object, such as {\"colour\":\"red\"}");
    JSON_EACH(p, properties)
        if (rmq_draft_property(d, json_text(p->key), json_text(p), &a->err))
            return -1;
    return rmq_draft_finish(d, &a->err);
}

static int send_draft(struct api *a, struct str topic, struct str body, const struct rmq_draft *d)
{
    struct rmq_sent sent;
    if (rmq_draft_send_to_topic(a->client, d, topic, body, &sent, &a->err))
        return -1;
    jw_members(&a->out, JW("id", sent.msg_id), JW("status", sent.status), JW("broker", sent.broker_name),
               JW("queue", sent.queue_id), JW("offset", sent.queue_offset));
    return 0;
}

/* "existing": refuses to create the topic, which would keep a deleted one from being restored. */
int api_send(struct api *a)
{
    struct str topic = api_given(a, "topic"), body = json_str(a->given, "body");
    struct rmq_draft draft = {.group = "CONSOLE", .names = settings};
    if (str_is_null(topic))
        return -1;
    if (body.len == 0)
        return err_set(&a->err, EINVAL, "a message needs a body");
    if (json_bool(a->given, "existing", false) && rmq_route(a->client, topic, &(struct topic_route){0}, &a->err))
        return -1;
    int rc = read_draft(a, &draft) || send_draft(a, topic, body, &draft) ? -1 : 0;
    rmq_draft_free(&draft);
    return rc;
}

/* Delivers a message to a client again, and returns the client's result. */
int api_consume(struct api *a)
{
    struct str topic = api_given(a, "topic"), id = api_given(a, "id"), group = api_given(a, "group");
    struct str client = api_given(a, "client"), result;
    struct rmq_found m;
    if (str_is_null(topic) || str_is_null(id) || str_is_null(group) || str_is_null(client) ||
        api_find_message(a, topic, id, &m) || rmq_deliver(a->client, &m, group, client, &result, &a->err))
        return -1;
    const struct json *said = json_parse(&a->client->arena, result, &a->err);
    if (said == NULL)
        return -1;
    jw_members(&a->out, JW("result", json_str(said, "consumeResult")), JW("remark", json_str(said, "remark")),
               JW("took", json_i64(said, "spentTimeMills", 0)));
    return 0;
}

/* Sends a dead letter back to its group. "body": a new body; if absent, the body stays unchanged. "once": refuses
 * one that has been resent. "broker", "queue", "offset": which of the letters with this id. */
int api_resend(struct api *a)
{
    struct str group = api_given(a, "group"), id = api_given(a, "id"), body = json_str(a->given, "body");
    struct rmq_found dead;
    struct rmq_letter_place at = {json_str(a->given, "broker"), .offset = json_i64(a->given, "offset", -1)};
    const bool has_place = json_get(a->given, "broker") || json_get(a->given, "queue") || json_get(a->given, "offset");
    if (has_place && (at.broker.len == 0 || !str_to_i32(json_str(a->given, "queue"), &at.queue_id) || at.offset < 0))
        return err_set(&a->err, EINVAL, "the place of a dead letter needs broker, queue and offset");
    if (!str_is_null(body) && body.len == 0)
        return err_set(&a->err, EINVAL, "a message needs a body");
    if (str_is_null(group) || str_is_null(id) ||
        rmq_find_dead_letter(a->client, group, id, has_place ? &at : NULL, &dead, &a->err))
        return -1;
    if (dead.is_resent && json_bool(a->given, "once", false))
        return err_set(&a->err, EEXIST, "dead letter %.*s has been resent already, or dropped", STR_ARG(id));
    if (str_is_null(body) ? rmq_resend(a->client, group, &dead, &a->err)
                          : rmq_resend_changed(a->client, group, &dead, body, &a->err))
        return -1;
    (void)rmq_keep_resent(a->client, dead.broker_name, group, IGNORED); /* the page shows whether it has its mark */
    jw_members(&a->out, JW("id", id), JW_BOOL("again", dead.is_resent));
    return 0;
}

int api_resent(struct api *a)
{
    struct str group = api_needed(a, "group");
    struct rmq_brokers brokers = {0};
    struct rmq_resent resent;
    if (str_is_null(group))
        return -1;
    (void)rmq_topic_brokers(a->client, rmq_dead_letter_topic(a->client, group), &brokers, IGNORED);
    jw_karray(&a->out, "items");
    for (size_t i = 0; i < brokers.count; i++)
        if (rmq_resent(a->client, brokers.items[i].name, group, &resent, IGNORED) == 0)
            for (size_t k = 0; k < resent.run_count; k++)
                jw_object(&a->out, JW("broker", brokers.items[i].name), JW("queue", resent.runs[k].queue_id),
                          JW("from", resent.runs[k].from), JW("to", resent.runs[k].to));
    jw_end_array(&a->out);
    return 0;
}
