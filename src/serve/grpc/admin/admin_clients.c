/*
 * Calls about consumers. The SDKs connected to this server or to a proxy are known with all that they say about
 * themselves; brokers know those of other protocols, and those connected to other brokers.
 */
#include "client/admin/connection.h"
#include "client/admin/topic.h"
#include "client/message/query.h"
#include "model/client_library.h"
#include "serve/grpc/admin/admin_int.h"
#include <errno.h>
#include <stdlib.h>

struct seen_consumer {
    struct pb_client_info info;
    const struct pb_settings *settings; /* NULL: known only from a broker */
};

/* Connected consumers of a group. */
struct members {
    struct str group;
    struct seen_consumer *all;
    size_t count;
    const struct subscription_data *subs; /* the group's subscriptions, by its last heartbeat */
    size_t sub_count;
    bool differ; /* members have different subscriptions */
};

/* ---- who is connected ---- */

static struct str language_name(int32_t number)
{
    static const char *const names[] = {
        "LANGUAGE_UNSPECIFIED", "JAVA", "CPP",   "DOT_NET", "GOLANG", "RUST", "PYTHON", "PHP", "NODE_JS", "RUBY",
        "OBJECTIVE_C",          "DART", "KOTLIN"};
    return str_from(names[number > 0 && (size_t)number < sizeof names / sizeof names[0] ? number : 0]);
}

static bool is_lite(const struct pb_settings *s)
{
    return s->client_type.value == PB_LITE_PUSH_CONSUMER || s->client_type.value == PB_LITE_SIMPLE_CONSUMER;
}

static bool add_sdks(struct admin_ask *a, struct members *m)
{
    struct admin_sdk *sdks;
    size_t n;
    if (!admin_sdks_of_group(a, m->group, &sdks, &n))
        return false;
    m->all = arena_calloc(a->arena, (n + 1) * sizeof *m->all);
    for (size_t i = 0; m->all && i < n; i++) {
        static const struct pb_ua none;
        const struct pb_ua *ua = sdks[i].settings->user_agent ? sdks[i].settings->user_agent : &none;
        m->all[m->count++] = (struct seen_consumer){
            .info = {sdks[i].id, ua->version, language_name(ua->language), ua->hostname, sdks[i].host,
                     is_lite(sdks[i].settings) ? PB_LITE_SELECTIVE : PB_CLUSTERING},
            .settings = sdks[i].settings,
        };
    }
    return m->all != NULL || status_set(&a->status, PB_INTERNAL_ERROR, "out of memory for the clients of a group");
}

static bool is_member(const struct members *m, size_t n, struct str id)
{
    for (size_t i = 0; i < n; i++)
        if (str_eq(m->all[i].info.client_id, id))
            return true;
    return false;
}

/* Adds the consumers that a broker knows, and that are not listed yet. */
static bool add_known(struct admin_ask *a, struct members *m, const struct rmq_consumers *known)
{
    struct seen_consumer *all = arena_alloc(a->arena, (m->count + known->clients.count + 1) * sizeof *all);
    size_t own = m->count;
    if (all == NULL)
        return false;
    if (own)
        memcpy(all, m->all, own * sizeof *all);
    m->all = all;
    for (size_t i = 0; i < known->clients.count; i++) {
        const struct rmq_connection *k = &known->clients.items[i];
        char version[LIBRARY_VERSION_SIZE];
        if (is_member(m, own, k->client_id))
            continue;
        library_version((int32_t)k->version, version);
        all[m->count++] = (struct seen_consumer){
            .info = {k->client_id, arena_str(a->arena, str_from(version)), k->language, STR_NULL,
                     address_host(k->address),
                     str_eqz(known->message_model, "BROADCASTING") ? PB_BROADCASTING : PB_CLUSTERING}};
    }
    if (known->subscription_count) {
        m->subs = known->subscriptions;
        m->sub_count = known->subscription_count;
    }
    m->differ |= known->differing.len != 0;
    return true;
}

static bool find_members(struct admin_ask *a, struct str group, struct members *m)
{
    struct rmq_brokers brokers;
    *m = (struct members){.group = group};
    if (!add_sdks(a, m))
        return false;
    if (rmq_masters(a->client, NULL, &brokers, &a->err))
        return admin_failed(a);
    for (size_t i = 0; i < brokers.count; i++) {
        struct rmq_consumers known;
        /* A broker that knows no consumer of the group refuses the request. */
        if (rmq_consumers(a->client, brokers.items[i].address, group, &known, &a->err) == 0 && !add_known(a, m, &known))
            return status_set(&a->status, PB_INTERNAL_ERROR, "out of memory for the clients of a group");
    }
    qsort(m->all, m->count, sizeof *m->all, str_order); /* the same order on each machine */
    return true;
}

static bool subscribes(const struct members *m, struct str topic)
{
    for (size_t i = 0; i < m->sub_count; i++)
        if (str_eq(m->subs[i].topic, topic))
            return true;
    for (size_t i = 0; i < m->count; i++)
        for (size_t j = 0; m->all[i].settings && j < m->all[i].settings->subscription->subscriptions.n; j++)
            if (str_eq(m->all[i].settings->subscription->subscriptions.at[j].topic->name, topic))
                return true;
    return false;
}

static bool list_consumer_connection(struct admin_ask *a, const void *request, void *response)
{
    const struct pb_list_consumer_connection_request *rq = request;
    struct pb_list_consumer_connection_response *r = response;
    struct str group = admin_name(a, rq->group, "group"), topic = resource_name(a->arena, rq->topic);
    struct members m;
    if (str_is_null(group) || !find_members(a, group, &m))
        return false;
    struct pb_client_info *all = arena_alloc(a->arena, (m.count + 1) * sizeof *all);
    for (size_t i = 0; all && i < m.count && (topic.len == 0 || subscribes(&m, topic)); i++)
        all[r->client_info.n++] = m.all[i].info;
    r->client_info.at = all;
    return true;
}

/* ---- subscriptions ---- */

struct found_subscriptions {
    struct admin_ask *a;
    struct str topic; /* empty: all */
    struct pb_client_subscription_info *all;
    size_t count, room;
};

static void add_subscription(struct found_subscriptions *f, const struct members *m, const struct seen_consumer *client,
                             struct str topic, const struct pb_filter_expression *expression)
{
    struct arena *a = f->a->arena;
    struct pb_subscription_info *info = arena_alloc(a, sizeof *info);
    if ((f->topic.len && !str_eq(f->topic, topic)) || topic_is_retry(topic) || info == NULL)
        return;
    if (f->count == f->room) {
        struct pb_client_subscription_info *more = arena_alloc(a, (f->room * 2 + 16) * sizeof *more);
        if (more == NULL)
            return;
        if (f->count)
            memcpy(more, f->all, f->count * sizeof *more);
        f->all = more;
        f->room = f->room * 2 + 16;
    }
    *info = (struct pb_subscription_info){
        .group = admin_resource(a, m->group),
        .topic = admin_resource(a, topic),
        .expression = expression,
        .online = m->count > 0,
        .message_model = client ? client->info.message_model : PB_CLUSTERING,
        .subscription_consistency = !m->differ,
    };
    f->all[f->count++] = (struct pb_client_subscription_info){client ? &client->info : NULL, info};
}

static void add_of_group(struct found_subscriptions *f, const struct members *m, const struct seen_consumer *client)
{
    for (size_t i = 0; i < m->sub_count; i++) {
        struct pb_filter_expression *e = arena_alloc(f->a->arena, sizeof *e);
        if (e)
            *e = (struct pb_filter_expression){str_eqz(m->subs[i].type, "SQL92") ? PB_FILTER_SQL : PB_FILTER_TAG,
                                               m->subs[i].expression};
        add_subscription(f, m, client, m->subs[i].topic, e);
    }
}

static void add_of_client(struct found_subscriptions *f, const struct members *m, const struct seen_consumer *client)
{
    const struct pb_subscription *s = client->settings ? client->settings->subscription : NULL;
    if (s == NULL) {
        add_of_group(f, m, client);
        return;
    }
    for (size_t i = 0; i < s->subscriptions.n; i++)
        add_subscription(f, m, client, resource_name(f->a->arena, s->subscriptions.at[i].topic),
                         s->subscriptions.at[i].expression);
}

/* Finds the subscriptions of one group, or of all groups of a topic. each: those of each client. */
static bool find_subscriptions(struct admin_ask *a, const struct pb_resource *of_topic,
                               const struct pb_resource *of_group, bool each, struct found_subscriptions *f)
{
    struct str group = resource_name(a->arena, of_group), *groups = &group;
    size_t n = 1;
    *f = (struct found_subscriptions){.a = a, .topic = resource_name(a->arena, of_topic)};
    if (group.len == 0 && f->topic.len == 0)
        return status_set(&a->status, PB_BAD_REQUEST, "a topic or a group is required");
    if (group.len == 0 && rmq_topic_groups(a->client, f->topic, &groups, &n, &a->err))
        return admin_failed(a);
    for (size_t i = 0; i < n; i++) {
        struct members m;
        if (!find_members(a, groups[i], &m))
            return false;
        for (size_t j = 0; each && j < m.count; j++)
            add_of_client(f, &m, &m.all[j]);
        /* Clients of a proxy are not known to brokers, so the group's subscriptions are those of its first client. */
        if (!each && m.sub_count)
            add_of_group(f, &m, m.count ? m.all : NULL);
        else if (!each && m.count)
            add_of_client(f, &m, m.all);
    }
    return true;
}

static bool list_subscription(struct admin_ask *a, const void *request, void *response)
{
    const struct pb_list_subscription_request *rq = request;
    struct pb_list_subscription_response *r = response;
    struct found_subscriptions f;
    if (!find_subscriptions(a, rq->topic, rq->group, false, &f))
        return false;
    struct pb_subscription_info *all = arena_alloc(a->arena, (f.count + 1) * sizeof *all);
    for (size_t i = 0; all && i < f.count; i++)
        all[r->subscription_info.n++] = *f.all[i].subscription_info;
    r->subscription_info.at = all;
    return true;
}

static bool describe_subscription(struct admin_ask *a, const void *request, void *response)
{
    const struct pb_describe_subscription_request *rq = request;
    struct pb_describe_subscription_response *r = response;
    struct found_subscriptions f;
    if (!find_subscriptions(a, rq->topic, rq->group, true, &f))
        return false;
    r->client_subscription_info.at = f.all;
    r->client_subscription_info.n = f.count;
    return true;
}

/* Subscriptions are not stored: they come with heartbeats, and end with the last client. */
static bool delete_subscription(struct admin_ask *a, const void *request, void *response)
{
    const struct pb_delete_subscription_request *rq = request;
    struct str group = admin_name(a, rq->group, "group"), topic = admin_name(a, rq->topic, "topic");
    return !str_is_null(group) && !str_is_null(topic) &&
           status_set(&a->status, PB_NOT_FOUND,
                      "group %.*s has no stored subscription to topic %.*s: subscriptions end when their clients "
                      "disconnect. The group and its offsets stay",
                      STR_ARG(group), STR_ARG(topic));
}

/* ---- questions to one client ---- */

/* Returns the group of a request about one client; null with a->status if it does not name both. */
static struct str group_of_client(struct admin_ask *a, const struct pb_resource *group, struct str client_id)
{
    struct str name = admin_name(a, group, "group");
    return str_is_null(name) || client_id.len || status_set(&a->status, PB_BAD_REQUEST, "client_id is required")
               ? name
               : STR_NULL;
}

/* Fails a call after brokers could not ask the client either. */
static bool not_asked(struct admin_ask *a, struct str group, struct str client_id, enum admin_asked sdk)
{
    return sdk != ADMIN_UNKNOWN && status_set(&a->status, PB_NOT_FOUND, "client %.*s of group %.*s cannot be asked: %s",
                                              STR_ARG(client_id), STR_ARG(group), a->err.text);
}

/* Asks a client about itself, through a broker. sdk: the result of asking the gRPC ports. */
static bool ask_through_broker(struct admin_ask *a, struct str group, struct str client_id, bool stacks,
                               enum admin_asked sdk, struct rmq_consumer_info *out)
{
    struct rmq_brokers brokers;
    if (sdk == ADMIN_SILENT)
        return false;
    if (rmq_masters(a->client, NULL, &brokers, &a->err))
        return admin_failed(a);
    for (size_t i = 0; i < brokers.count; i++)
        if (rmq_consumer_info(a->client, brokers.items[i].address, group, client_id, stacks, out, &a->err) == 0)
            return true;
    return not_asked(a, group, client_id, sdk);
}

static bool print_thread_stack_trace(struct admin_ask *a, const void *request, void *response)
{
    const struct pb_print_thread_stack_trace_request *rq = request;
    struct pb_print_thread_stack_trace_response *r = response;
    struct str group = group_of_client(a, rq->group, rq->client_id);
    struct rmq_consumer_info info;
    if (str_is_null(group))
        return false;
    enum admin_asked sdk = admin_sdk_stacks(a, rq->client_id, &info.json);
    if (sdk != ADMIN_ANSWERED && !ask_through_broker(a, group, rq->client_id, true, sdk, &info))
        return false;
    r->thread_stack_trace = json_str(json_parse(a->arena, info.json, NULL), "jstack");
    return !str_is_null(r->thread_stack_trace) ||
           status_set(&a->status, PB_NOT_FOUND, "client %.*s has sent no stacks", STR_ARG(rq->client_id));
}

/* Describes an SDK by its settings: it has no call for more. */
static bool describe_sdk(struct admin_ask *a, const struct pb_settings *s, struct pb_consumer_running_info *out)
{
    size_t n = s->subscription->subscriptions.n;
    struct pb_topic_expression *all = arena_alloc(a->arena, (n + 1) * sizeof *all);
    for (size_t i = 0; all && i < n; i++)
        all[out->subscriptions.n++] =
            (struct pb_topic_expression){resource_name(a->arena, s->subscription->subscriptions.at[i].topic),
                                         s->subscription->subscriptions.at[i].expression};
    out->subscriptions.at = all;
    out->properties.at = s->client_properties.at;
    out->properties.n = s->client_properties.n;
    return true;
}

static void read_properties(struct arena *a, const struct json *from, struct pb_consumer_running_info *out)
{
    struct pb_pair *all = arena_alloc(a, ((from ? from->count : 0) + 1) * sizeof *all);
    JSON_EACH(one, from)
        if (all)
            all[out->properties.n++] = (struct pb_pair){json_text(one->key), json_text(one)};
    out->properties.at = all;
}

static void read_queues(struct arena *a, const struct rmq_consumer_info *info, struct pb_consumer_running_info *out)
{
    struct {
        struct pb_message_queue queue;
        struct pb_broker broker;
        struct pb_process_queue_info held;
    } *parts = arena_calloc(a, (info->queue_count + 1) * sizeof *parts);
    struct pb_message_queue_item *all = arena_alloc(a, (info->queue_count + 1) * sizeof *all);
    for (size_t i = 0; parts && all && i < info->queue_count; i++) {
        parts[i].broker.name = info->queues[i].broker_name;
        parts[i].queue.topic = admin_resource(a, info->queues[i].topic);
        parts[i].queue.id = info->queues[i].id;
        parts[i].queue.broker = &parts[i].broker;
        parts[i].held.cached_msg_count = (int32_t)info->held[i].waiting;
        parts[i].held.last_pull_timestamp = info->held[i].asked_ms;
        parts[i].held.last_consume_timestamp = info->held[i].consumed_ms;
        all[out->message_queue_table.n++] = (struct pb_message_queue_item){&parts[i].queue, &parts[i].held};
    }
    out->message_queue_table.at = all;
}

static void read_subscriptions(struct arena *a, const struct json *set, struct pb_consumer_running_info *out)
{
    struct subscription_data *subs;
    size_t n;
    if (!subscription_data_read_all(a, set, &subs, &n))
        return;
    struct pb_topic_expression *all = arena_alloc(a, (n + 1) * sizeof *all);
    struct pb_filter_expression *filters = arena_alloc(a, (n + 1) * sizeof *filters);
    for (size_t i = 0; all && filters && i < n; i++) {
        filters[i] = (struct pb_filter_expression){str_eqz(subs[i].type, "SQL92") ? PB_FILTER_SQL : PB_FILTER_TAG,
                                                   subs[i].expression};
        all[out->subscriptions.n++] = (struct pb_topic_expression){subs[i].topic, &filters[i]};
    }
    out->subscriptions.at = all;
}

static void read_rates(struct arena *a, const struct json *table, struct pb_consumer_running_info *out)
{
    size_t n = table ? table->count : 0;
    struct pb_topic_consume_status *all = arena_alloc(a, (n + 1) * sizeof *all);
    struct pb_consume_status *rates = arena_alloc(a, (n + 1) * sizeof *rates);
    JSON_EACH(one, table) {
        if (all == NULL || rates == NULL)
            return;
        struct pb_consume_status *s = &rates[out->consume_status_table.n];
        *s = (struct pb_consume_status){json_double(one, "pullRT", 0),           json_double(one, "pullTPS", 0),
                                        json_double(one, "consumeRT", 0),        json_double(one, "consumeOKTPS", 0),
                                        json_double(one, "consumeFailedTPS", 0), json_i64(one, "consumeFailedMsgs", 0)};
        all[out->consume_status_table.n++] = (struct pb_topic_consume_status){json_text(one->key), s};
    }
    out->consume_status_table.at = all;
}

static bool get_consumer_running_info(struct admin_ask *a, const void *request, void *response)
{
    const struct pb_get_consumer_running_info_request *rq = request;
    struct pb_get_consumer_running_info_response *r = response;
    struct pb_consumer_running_info *out = arena_calloc(a->arena, sizeof *out);
    struct rmq_consumer_info info;
    r->consumer_running_info = out;
    if (out == NULL)
        return status_set(&a->status, PB_INTERNAL_ERROR, "out of memory");
    const struct pb_settings *settings;
    enum admin_asked sdk = admin_sdk_settings(a, rq->client_id, &settings);
    if (sdk == ADMIN_ANSWERED)
        return describe_sdk(a, settings, out);
    struct str group = group_of_client(a, rq->group, rq->client_id);
    if (str_is_null(group) || !ask_through_broker(a, group, rq->client_id, false, sdk, &info))
        return false;
    const struct json *json = json_parse(a->arena, info.json, NULL);
    read_properties(a->arena, json_get(json, "properties"), out);
    read_subscriptions(a->arena, json_get(json, "subscriptionSet"), out);
    read_queues(a->arena, &info, out);
    read_rates(a->arena, json_get(json, "statusTable"), out);
    return true;
}

/* Lets a client consume a message, through the message's broker if no gRPC port has it. */
static bool deliver(struct admin_ask *a, const struct pb_verify_message_request *rq, struct str group,
                    const struct rmq_found *found, struct str *result)
{
    const struct msg *m = &found->v.m;
    struct str record;
    if (rmq_record_at(a->client, found->address, m->physical_offset, &record, &a->err))
        return admin_failed(a);
    record = arena_str(a->arena, record); /* it was part of a response, which the next request overwrites */
    enum admin_asked sdk = admin_sdk_consume(a, rq->client_id, m->topic, record, result);
    if (sdk == ADMIN_ANSWERED || sdk == ADMIN_SILENT)
        return sdk == ADMIN_ANSWERED;
    return rmq_deliver(a->client, found, group, rq->client_id, result, &a->err) == 0 ||
           not_asked(a, group, rq->client_id, sdk);
}

static bool verify_message(struct admin_ask *a, const void *request, void *response)
{
    const struct pb_verify_message_request *rq = request;
    struct str group = admin_name(a, rq->group, "group"), topic = admin_name(a, rq->topic, "topic"), result = STR_NULL;
    struct rmq_key_query q = {.topic = topic, .key = rq->message_id, .unique = true, .end_ms = INT64_MAX, .max = 1};
    struct rmq_found *found;
    size_t n;
    if (str_is_null(group) || str_is_null(topic))
        return false;
    if (rq->client_id.len == 0 || rq->message_id.len == 0)
        return status_set(&a->status, PB_BAD_REQUEST, "client_id and message_id are required");
    if (rmq_find_key(a->client, &q, &found, &n, &a->err))
        return admin_failed(a);
    if (n == 0)
        return status_set(&a->status, PB_MESSAGE_NOT_FOUND, "topic %.*s has no message %.*s", STR_ARG(topic),
                          STR_ARG(rq->message_id));
    if (!deliver(a, rq, group, found, &result))
        return false;
    return str_eqz(json_str(json_parse(a->arena, result, NULL), "consumeResult"), "CR_SUCCESS") ||
           status_set(&a->status, PB_FAILED_TO_CONSUME_MESSAGE, "client %.*s could not consume the message: %.*s",
                      STR_ARG(rq->client_id), STR_ARG(result));
}

static const struct admin_call rows[] = {
    {ADMIN_CALL(list_consumer_connection, "ListConsumerConnection", "client", MAY_LIST)},
    {ADMIN_CALL(list_subscription, "ListSubscription", "client", MAY_LIST)},
    {ADMIN_CALL(describe_subscription, "DescribeSubscription", "client", MAY_GET)},
    {ADMIN_CALL(delete_subscription, "DeleteSubscription", "ops", MAY_DELETE)},
    {ADMIN_CALL(get_consumer_running_info, "GetConsumerRunningInfo", "client", MAY_GET)},
    {ADMIN_CALL(print_thread_stack_trace, "PrintThreadStackTrace", "connection", MAY_UPDATE)},
    {ADMIN_CALL(verify_message, "VerifyMessage", "connection", MAY_UPDATE)},
};
const struct admin_calls admin_client_calls = {rows, sizeof rows / sizeof rows[0]};
