/* Calls about topics, their messages, and this server. */
#include "base/log.h"
#include "broker/broker.h"
#include "client/admin/broker.h"
#include "client/admin/topic.h"
#include "client/message/draft.h"
#include "client/message/query.h"
#include "model/client_library.h"
#include "serve/grpc/admin/admin_int.h"
#include <errno.h>

enum { MESSAGES = 32 /* returned if the request does not say how many */ };

/* ---- topics ---- */

static bool describe_topic_status(struct admin_ask *a, const void *request, void *response)
{
    const struct pb_describe_topic_status_request *rq = request;
    struct pb_describe_topic_status_response *r = response;
    struct str topic = admin_name(a, rq->topic, "topic");
    struct topic_route route;
    struct topic_config config;
    int32_t types[4];
    if (str_is_null(topic))
        return false;
    if (rmq_route(a->client, topic, &route, &a->err) ||
        rmq_routed_topic_config(a->client, &route, topic, &config, &a->err))
        return admin_failed(a);
    if (topic_types(topic_messages_of(&config), types) == 1)
        r->topic_message_type = types[0];
    struct pb_pair *tags = arena_alloc(a->arena, (config.attribute_count + 1) * sizeof *tags);
    for (size_t i = 0; tags && i < config.attribute_count; i++)
        tags[r->tags.n++] = (struct pb_pair){config.attributes[i].key, config.attributes[i].value};
    r->tags.at = tags;
    return true;
}

static bool get_topic_route(struct admin_ask *a, const void *request, void *response)
{
    const struct pb_get_topic_route_request *rq = request;
    struct pb_get_topic_route_response *r = response;
    struct str topic = admin_name(a, rq->topic, "topic");
    struct topic_route route;
    struct buf text = {0};
    struct jw w = jw_to(&text);
    if (str_is_null(topic))
        return false;
    if (rmq_route(a->client, topic, &route, &a->err))
        return admin_failed(a);
    topic_route_write(&w, &route, true);
    r->topic_route_data = arena_str(a->arena, buf_str(&text));
    buf_free(&text);
    return true;
}

/* ---- messages ---- */

static bool query_message(struct admin_ask *a, const void *request, void *response)
{
    const struct pb_list_message_request *rq = request;
    struct pb_list_message_response *r = response;
    struct rmq_key_query q = {
        .topic = admin_name(a, rq->topic, "topic"),
        .key = rq->message_id.len ? rq->message_id : rq->message_key,
        .unique = rq->message_id.len != 0,
        .begin_ms = rq->begin_timestamp ? pb_time_ms(rq->begin_timestamp) : 0,
        .end_ms = rq->end_timestamp ? pb_time_ms(rq->end_timestamp) : INT64_MAX,
        .max = rq->max_message_nums > 0 ? rq->max_message_nums : MESSAGES,
    };
    struct rmq_found *found;
    size_t n;
    if (str_is_null(q.topic))
        return false;
    if (q.key.len == 0)
        return status_set(&a->status, PB_BAD_REQUEST, "message_id or message_key is required");
    if (rmq_find_key(a->client, &q, &found, &n, &a->err))
        return admin_failed(a);
    if (n == 0)
        return status_set(&a->status, PB_MESSAGE_NOT_FOUND, "topic %.*s has no message with the %s %.*s",
                          STR_ARG(q.topic), q.unique ? "id" : "key", STR_ARG(q.key));
    struct pb_message *all = arena_alloc(a->arena, (n + 1) * sizeof *all);
    for (size_t i = 0; all && i < n && r->messages.n < (size_t)q.max; i++) {
        const struct message_delivery d = {.topic = q.topic, .offset = found[i].v.m.queue_offset};
        const struct pb_message *m = message_out(a->arena, &found[i].v, &d);
        if (m)
            all[r->messages.n++] = *m;
    }
    r->messages.at = all;
    return true;
}

static struct str joined_keys(struct arena *a, const struct pb_system_properties *s)
{
    struct buf text = {0};
    for (size_t i = 0; i < s->keys.n; i++)
        buf_printf(&text, "%s%.*s", i ? " " : "", STR_ARG(s->keys.at[i]));
    struct str keys = buf_ok(&text) ? arena_str(a, buf_str(&text)) : STR_NULL;
    buf_free(&text);
    return keys;
}

/* Adds what the request says about the message. Returns -1 with a->err if it is contradictory. */
static int draft(struct admin_ask *a, const struct pb_admin_send_message_request *rq, struct rmq_draft *d)
{
    const struct pb_system_properties *s = rq->system_properties;
    char time[24];
    d->set[RMQ_TAG] = s && s->tag.len && rq->tag.len == 0 ? s->tag : rq->tag;
    d->set[RMQ_KEYS] = rq->key;
    if (s && s->keys.n && rq->key.len == 0 && str_is_null(d->set[RMQ_KEYS] = joined_keys(a->arena, s)))
        return err_set(&a->err, ENOMEM, "out of memory for the keys of the message");
    if (s && !str_is_null(s->message_group))
        d->set[RMQ_ORDER] = s->message_group;
    if (s && s->delivery_timestamp)
        d->set[RMQ_AT] = arena_str(a->arena, str_make(time, fmt_i64(time, pb_time_ms(s->delivery_timestamp))));
    for (size_t i = 0; i < rq->user_properties.n; i++)
        if (rmq_draft_property(d, rq->user_properties.at[i].key, rq->user_properties.at[i].value, &a->err))
            return -1;
    return rmq_draft_finish(d, &a->err);
}

static bool admin_send_message(struct admin_ask *a, const void *request, void *response)
{
    static const char *const names[RMQ_SETTINGS] = {"key", "tag", "message_group", "", "", "delivery_timestamp", ""};
    const struct pb_admin_send_message_request *rq = request;
    struct pb_admin_send_message_response *r = response;
    struct rmq_draft d = {.group = "ADMIN_SEND_PRODUCER_GROUP", .names = names};
    struct str topic = admin_name(a, rq->topic, "topic");
    struct rmq_sent sent;
    if (str_is_null(topic))
        return false;
    bool valid = draft(a, rq, &d) == 0 || status_set(&a->status, PB_BAD_REQUEST, "%s", a->err.text);
    bool done = valid && rmq_draft_send_to_topic(a->client, &d, topic, rq->body, &sent, &a->err) == 0;
    rmq_draft_free(&d);
    if (!done)
        return valid ? admin_failed(a) : false;
    r->message_id = arena_str(a->arena, str_from(sent.msg_id));
    return true;
}

/* ---- this server ---- */

static bool change_log_level(struct admin_ask *a, const void *request, void *response)
{
    static const struct {
        const char *name;
        enum log_level level;
    } levels[] = {
        {"DEBUG", LOG_DEBUG}, {"DEBUG", LOG_DEBUG}, {"INFO", LOG_INFO}, {"WARN", LOG_WARN}, {"ERROR", LOG_ERROR}};
    const struct pb_change_log_level_request *rq = request;
    struct pb_change_log_level_response *r = response;
    if (rq->level < 0 || (size_t)rq->level >= sizeof levels / sizeof levels[0]) {
        r->remark = STR_LIT("there is no such level: nothing has changed");
        return true;
    }
    log_set_level(levels[rq->level].level);
    r->remark = str_from(arena_printf(a->arena, "the log level is %s until the next start", levels[rq->level].name));
    return true;
}

static bool get_proxy_runtime_stats(struct admin_ask *a, const void *request, void *response)
{
    struct pb_get_proxy_runtime_stats_response *r = response;
    const struct broker *b = a->face->backend->broker;
    struct kv_table info;
    r->proxy_name = b ? str_from(broker_configuration(b)->brokerName) : STR_LIT("proxy");
    r->version = STR_LIT(ROCKETMQ_VERSION_TEXT);
    clients_count(a->face->clients, &r->producers, &r->consumers);
    r->connections = r->producers + r->consumers;
    if (b && rmq_runtime_info(a->client, broker_address(b), &info, &a->err) == 0) {
        r->in_tps = kv_table_double(&info, "putTps");
        r->out_tps = kv_table_double(&info, "getTransferredTps");
    }
    return true;
}

static const struct admin_call rows[] = {
    {ADMIN_CALL(describe_topic_status, "DescribeTopicStatus", "ops", MAY_GET)},
    {ADMIN_CALL(get_topic_route, "GetTopicRoute", "route", MAY_GET)},
    {.method = {GRPC_CALL("QueryMessage", list_message_request, list_message_response)},
     .resource = "proxy.admin.ops",
     .permission = MAY_GET,
     .answer = query_message},
    {ADMIN_CALL(admin_send_message, "AdminSendMessage", "ops", MAY_PUB)},
    {ADMIN_CALL(change_log_level, "ChangeLogLevel", "config", MAY_UPDATE), .changes_server = true},
    {ADMIN_CALL(get_proxy_runtime_stats, "GetProxyRuntimeStats", "ops", MAY_GET)},
};
const struct admin_calls admin_topic_calls = {rows, sizeof rows / sizeof rows[0]};
