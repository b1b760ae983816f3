#include "client/admin/connection.h"

#include "client/admin/group.h"
#include "client/client_int.h"
#include "model/client_library.h"
#include "os/clock.h"
#include "wire/remoting/headers/headers_admin.h"
#include "wire/remoting/headers/headers_client.h"

static int read_connections(struct rmq_client *c, const struct json *set, struct rmq_connections *out, struct err *err)
{
    *out = (struct rmq_connections){.items = rmq_array(c, set, sizeof *out->items, err)};
    if (out->items == NULL)
        return -1;
    JSON_EACH(one, set)
        out->items[out->count++] = (struct rmq_connection){.client_id = json_str(one, "clientId"),
                                                           .address = json_str(one, "clientAddr"),
                                                           .language = json_str(one, "language"),
                                                           .properties = json_get(one, "clientProperties"),
                                                           .version = json_i64(one, "version", 0)};
    return 0;
}

/* Asks the brokers in turn and returns the first answer. */
static const struct json *ask_until(struct rmq_client *c, const struct rmq_brokers *brokers, const struct request *rq,
                                    struct err *err)
{
    const struct json *json = NULL;
    for (size_t i = 0; i < brokers->count && json == NULL; i++)
        json = rmq_ask_json(c, brokers->items[i].address, rq, err);
    return json;
}

/* ---- consumers ---- */

static int read_consumers(struct rmq_client *c, const struct json *json, struct rmq_consumers *out, struct err *err)
{
    *out = (struct rmq_consumers){.consume_type = json_str(json, "consumeType"),
                                  .message_model = json_str(json, "messageModel"),
                                  .consume_from_where = json_str(json, "consumeFromWhere"),
                                  .differing = json_str(json, "subscriptionsDiffer"),
                                  .same_id = json_str(json, "sameClientId")};
    if (!subscription_data_read_all(&c->arena, json_get(json, "subscriptionTable"), &out->subscriptions,
                                    &out->subscription_count))
        return rmq_no_memory(err);
    return read_connections(c, json_get(json, "connectionSet"), &out->clients, err);
}

int rmq_consumers(struct rmq_client *c, const char *address, struct str group, struct rmq_consumers *out,
                  struct err *err)
{
    struct rmq_broker one = {address, STR_NULL};
    struct rmq_brokers brokers = {&one, 1};
    if (address == NULL && rmq_group_brokers(c, group, &brokers, err))
        return -1;
    const struct json *json = ask_until(
        c, &brokers, REQUEST(REQ_GET_CONSUMER_CONNECTION_LIST, consumer_group_req, .consumer_group = group), err);
    return json ? read_consumers(c, json, out, err) : -1;
}

int rmq_consumer_info(struct rmq_client *c, const char *address, struct str group, struct str client_id,
                      bool with_stacks, struct rmq_consumer_info *out, struct err *err)
{
    struct queue_member *members;
    const struct json *json =
        rmq_ask_json(c, address,
                     REQUEST(REQ_GET_CONSUMER_RUNNING_INFO, running_info_req, .consumer_group = group,
                             .client_id = client_id, .jstack_enable = with_stacks),
                     err);
    if (json == NULL)
        return -1;
    *out = (struct rmq_consumer_info){.json = json->text};
    if (rmq_queue_map(c, json_get(json, "mqTable"), &members, &out->queue_count, err))
        return -1;
    out->queues = arena_alloc(&c->arena, (out->queue_count + 1) * sizeof *out->queues);
    out->held = arena_alloc(&c->arena, (out->queue_count + 1) * sizeof *out->held);
    if (out->queues == NULL || out->held == NULL)
        return rmq_no_memory(err);
    for (size_t i = 0; i < out->queue_count; i++) {
        const struct json *held = members[i].value;
        out->queues[i] = members[i].queue;
        out->held[i] =
            (struct rmq_held_queue){json_i64(held, "lastPullTimestamp", 0), json_i64(held, "lastConsumeTimestamp", 0),
                                    json_i64(held, "cachedMsgCount", 0)};
    }
    return 0;
}

void rmq_ask_languages(struct rmq_client *c, struct str group, struct rmq_connections *all)
{
    enum { ASKING_MS = 1000 };
    const int64_t until_ms = clock_mono_ms() + ASKING_MS;
    struct rmq_brokers brokers = {0};
    struct rmq_consumer_info info;
    for (struct rmq_connection *m = all->items; all->count && m < all->items + all->count; m++) {
        if (!str_eqz(m->language, "CPP") || m->version != ROCKETMQ_VERSION)
            continue;
        if (brokers.count == 0 && (rmq_group_brokers(c, group, &brokers, IGNORED) || brokers.count == 0))
            return;
        if (rmq_consumer_info(c, brokers.items->address, group, m->client_id, false, &info, IGNORED))
            return;
        const struct str own =
            json_str(json_get(json_parse(&c->arena, info.json, NULL), "properties"), "PROP_CLIENT_LANGUAGE");
        m->language = own.len ? own : m->language;
        if (clock_mono_ms() >= until_ms)
            return;
    }
}

int rmq_deliver(struct rmq_client *c, const struct rmq_found *found, struct str group, struct str client_id,
                struct str *result, struct err *err)
{
    const struct msg *m = &found->v.m;
    char id[MSG_ID_MAX];
    const struct json *json = rmq_ask_json(
        c, found->address,
        REQUEST(REQ_CONSUME_MESSAGE_DIRECTLY, consume_directly_req, .consumer_group = group, .client_id = client_id,
                .topic = m->topic, .msg_id = str_make(id, msg_id_format(id, &m->store_host, m->physical_offset))),
        err);
    if (json)
        *result = json->text;
    return json ? 0 : -1;
}

/* ---- producers ---- */

int rmq_producers(struct rmq_client *c, struct str topic, struct str group, struct rmq_connections *out,
                  struct err *err)
{
    struct rmq_brokers brokers;
    if (rmq_topic_brokers(c, topic, &brokers, err))
        return -1;
    const struct json *json = ask_until(
        c, &brokers, REQUEST(REQ_GET_PRODUCER_CONNECTION_LIST, producer_group_req, .producer_group = group), err);
    return json ? read_connections(c, json_get(json, "connectionSet"), out, err) : -1;
}

int rmq_all_producers(struct rmq_client *c, const char *address, struct rmq_connections *out, struct err *err)
{
    const struct json *json = rmq_ask_json(c, address, REQUEST_BODY(REQ_GET_ALL_PRODUCER_INFO, STR_NULL), err);
    size_t n = 0;
    if (json == NULL)
        return -1;
    JSON_EACH(group, json_get(json, "data"))
        n += group->kind == JSON_ARRAY ? group->count : 0;
    *out = (struct rmq_connections){.items = arena_calloc(&c->arena, (n + 1) * sizeof *out->items)};
    if (out->items == NULL)
        return rmq_no_memory(err);
    JSON_EACH(group, json_get(json, "data"))
        if (group->kind == JSON_ARRAY)
            JSON_EACH(p, group)
                out->items[out->count++] = (struct rmq_connection){.client_id = json_str(p, "clientId"),
                                                                   .address = json_str(p, "remoteIP"),
                                                                   .language = json_str(p, "language"),
                                                                   .version = json_i64(p, "version", 0),
                                                                   .group = json_text(group->key),
                                                                   .updated_ms = json_i64(p, "lastUpdateTimestamp", 0)};
    return 0;
}
