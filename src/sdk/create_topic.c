/*
 * crocket_create_topic. Programs call it at each start, and operators may have changed the topic since. The brokers'
 * request replaces all but the attributes, so this reads the topic on all masters first, and sends each one what it has
 * with the caller's changes. If a master does not respond to that, nothing is changed.
 */
#include "model/attributes.h"
#include "model/shard.h"
#include "sdk/ask.h"
#include "sdk/client.h"

#include "base/log.h"
#include "model/attribute_times.h"
#include "model/queue_places.h"
#include "model/route.h"
#include "model/topic_config.h"
#include "wire/remoting/headers/headers_admin.h"
#include "wire/remoting/headers/headers_client.h"

enum { READ_WRITE = TOPIC_PERM_READ | TOPIC_PERM_WRITE };

struct topic_at_master {
    /* UNREADABLE: the user lacks Get, or it is a broker of RocketMQ 4. ELSEWHERE: the topic uses other shards. */
    enum { LACKING, PRESENT, UNREADABLE, ELSEWHERE } state;
    struct topic_config config;
};

struct creation {
    struct ask ask;
    struct masters masters;         /* its arena holds all that is read */
    struct topic_at_master *copies; /* one for each master */
    struct str topic, attributes;
    int queues;                          /* 0: not named */
    const struct json *body;             /* of the last response */
    const struct topic_at_master *model; /* any that is present */
    const char *fixed;                   /* why the queues have to stay; NULL: they may grow */
    size_t lacking, unreadable;
};

static bool take_body(void *creation, const struct rem_command *answer)
{
    struct creation *c = creation;
    c->body = json_parse(&c->masters.arena, arena_str(&c->masters.arena, answer->body), NULL);
    return c->body != NULL;
}

static bool ask_for(struct creation *c, const char *address, const struct question *q, const crocket_error **err)
{
    struct ask a = c->ask;
    a.address = address;
    return ask_blocking(&a, q, err);
}

static bool no_memory(const struct creation *c, const crocket_error **err)
{
    return fail(err, CROCKET_NO_MEMORY, TEMPORARY, "out of memory for topic %.*s", STR_ARG(c->topic));
}

/* ---- the present state ---- */

static bool read_copy(struct creation *c, size_t i, const crocket_error **err)
{
    const crocket_error *why;
    struct topic_config *t = &c->copies[i].config;
    if (!ask_for(c, c->masters.items[i].address,
                 QUESTION(REQ_GET_TOPIC_CONFIG, topic_config_req, .topic = c->topic, .with_mapping = true), &why)) {
        if (why->code == RESP_NO_PERMISSION || why->code == RESP_REQUEST_CODE_NOT_SUPPORTED)
            c->copies[i].state = UNREADABLE;
        else if (why->code != RESP_TOPIC_NOT_EXIST)
            return error_give(err, why);
        return true;
    }
    if (!topic_config_read(&c->masters.arena, c->body, t))
        return no_memory(c, err);
    c->copies[i].state = PRESENT;
    c->model = &c->copies[i];
    const struct json *mapping = json_get(c->body, "mappingDetail");
    bool is_by_key = message_type_is_keyed(topic_attribute_get(t, STR_LIT("message.type")));
    if (t->order || is_by_key || topic_attribute_get(t, STR_LIT(QUEUE_PLACES)).len ||
        (mapping && mapping->kind == JSON_OBJECT))
        c->fixed = "keys would move to other queues";
    else if (t->write_queue_nums == 0 || topic_attribute_get(t, STR_LIT(LEAVING_SINCE)).len)
        c->fixed = "it is moving between brokers";
    return true;
}

static bool uses_shard_of(const struct creation *c, const struct topic_route *route, struct str broker)
{
    const struct str shard = shard_of_broker(broker);
    for (size_t i = 0; i < route->queue_count; i++)
        if (str_eq(shard_of_broker(route->queues[i].broker_name), shard))
            return true;
    return route->queue_count == 0 || c->model == NULL;
}

/* Anyone may read routes. They show the topic on unreadable masters, and on brokers that have no master now. */
static bool read_route(struct creation *c, const crocket_error **err)
{
    const crocket_error *why;
    struct topic_route route = {0};
    if (ask_for(c, NULL, &(struct question){.code = REQ_GET_ROUTEINFO_BY_TOPIC}, &why)) {
        if (!topic_route_read(&c->masters.arena, c->body, &route))
            return no_memory(c, err);
    } else if (why->code != RESP_TOPIC_NOT_EXIST) {
        return error_give(err, why);
    }
    for (size_t i = 0; i < c->masters.count; i++) {
        if (c->copies[i].state == UNREADABLE && !topic_route_has(&route, c->masters.items[i].name))
            c->copies[i].state = LACKING;
        if (c->copies[i].state == LACKING && !uses_shard_of(c, &route, c->masters.items[i].name))
            c->copies[i].state = ELSEWHERE;
        c->lacking += c->copies[i].state == LACKING;
        c->unreadable += c->copies[i].state == UNREADABLE;
    }
    for (const struct broker_data *b = route.brokers; b < route.brokers + route.broker_count; b++) {
        if (!str_is_null(broker_data_master(b)) || !topic_route_has(&route, b->broker_name))
            continue;
        if (c->lacking == c->masters.count)
            return fail(err, CROCKET_UNREACHABLE, TEMPORARY, "topic %.*s is on broker %.*s, which has no master now",
                        STR_ARG(c->topic), STR_ARG(b->broker_name));
        c->fixed = "one of its brokers has no master now";
    }
    return true;
}

static bool read_pins(struct creation *c, const crocket_error **err)
{
    const crocket_error *why;
    struct ask a = c->ask;
    a.take = NULL;
    if (!ask_blocking(&a, &(struct question){.code = REQ_GET_KV_CONFIG}, &why))
        return why->code == RESP_QUERY_NOT_FOUND || error_give(err, why);
    c->fixed = "keys would move to other queues";
    return true;
}

/* This call cannot wait until consumers have found new queues, and those that broadcast would begin at their end
 * (client/admin/new_queues.h). A user who may not ask gets the queues, as from RocketMQ's tools. */
static void read_broadcasters(struct creation *c)
{
    const char *address = c->masters.items[c->model - c->copies].address;
    const crocket_error *why;
    if (c->fixed || c->queues <= c->model->config.write_queue_nums ||
        !ask_for(c, address, QUESTION(REQ_QUERY_TOPIC_CONSUME_BY_WHO, topic_req, .topic = c->topic), &why))
        return;
    const struct json *groups = json_get(c->body, "groupList");
    JSON_EACH(group, groups)
        if (ask_for(c, address,
                    QUESTION(REQ_GET_CONSUMER_CONNECTION_LIST, consumer_group_req, .consumer_group = json_text(group)),
                    &why) &&
            str_eqz(json_str(c->body, "messageModel"), "BROADCASTING"))
            c->fixed = "a broadcasting group would miss the first messages of new ones";
}

/* A topic may lack on a broker because it was drained from there. That leaves a step number on the others, but not on
 * Java's. So only one that has never been used or moved counts as a creation that has failed halfway. */
static bool read_is_new(struct creation *c, bool *is_new, const crocket_error **err)
{
    int64_t end = 0;
    struct ask a = {.core = c->ask.core, .timeout_ms = c->ask.timeout_ms, .take = ask_take_offset, .arg = &end};
    *is_new = c->fixed == NULL && c->unreadable == 0;
    for (size_t i = 0; *is_new && i < c->masters.count; i++) {
        const struct topic_config *t = &c->copies[i].config;
        if (c->copies[i].state != PRESENT)
            continue;
        a.address = c->masters.items[i].address;
        for (int32_t id = 0; end == 0 && id < t->write_queue_nums; id++)
            if (!ask_blocking(&a, QUESTION(REQ_GET_MAX_OFFSET, topic_queue_req, .topic = c->topic, .queue_id = id),
                              err))
                return false;
        *is_new = end == 0 && t->perm == READ_WRITE && topic_attribute_get(t, STR_LIT(MOVE_STEP)).len == 0;
    }
    return true;
}

/* ---- changes ---- */

static bool put(struct creation *c, size_t i, const struct topic_config *t, struct str attributes,
                const crocket_error **err)
{
    return ask_blocking(
        &(struct ask){.core = c->ask.core, .address = c->masters.items[i].address, .timeout_ms = c->ask.timeout_ms},
        QUESTION(REQ_UPDATE_AND_CREATE_TOPIC, create_topic_req, .topic = c->topic,
                 .default_topic = STR_LIT(TOPIC_DEFAULT), .read_queue_nums = t->read_queue_nums,
                 .write_queue_nums = t->write_queue_nums, .perm = t->perm, .order = t->order,
                 .topic_filter_type = str_from(topic_filter_type_name(t->filter_type)),
                 .topic_sys_flag = t->topic_sys_flag, .attributes = attributes),
        err);
}

/* Brokers refuse to remove an attribute twice, or to set a fixed one again. What is malformed stays for them to refuse. */
static void add_changed_attributes(struct creation *c, const struct topic_config *t, struct buf *out)
{
    for (struct str rest = c->attributes, one, key; str_item(&rest, ',', &one);) {
        struct str value = one;
        str_split(&value, '=', &key);
        struct str has = topic_attribute_get(t, str_skip(key, key.len > 0));
        bool is_set = str_starts(key, STR_LIT("+")) && !str_is_null(has) &&
                      str_eq(has, attribute_time_plain(&c->masters.arena, key, value));
        if (!is_set && !(str_starts(key, STR_LIT("-")) && str_is_null(has)))
            buf_printf(out, "%s%.*s", out->len ? "," : "", STR_ARG(one));
    }
}

static bool update(struct creation *c, size_t i, const crocket_error **err)
{
    struct topic_config t = c->copies[i].config;
    struct buf attributes = {0};
    bool grows = c->fixed == NULL && c->queues >= t.write_queue_nums &&
                 (c->queues > t.write_queue_nums || c->queues > t.read_queue_nums);
    if (grows) {
        t.write_queue_nums = c->queues;
        t.read_queue_nums = t.read_queue_nums > c->queues ? t.read_queue_nums : c->queues;
    } else if (c->queues && c->queues != t.write_queue_nums) {
        LOG(LOG_WARN, "client",
            "topic %.*s keeps its %d queues on %.*s, not %d, as %s. Name no number, or see: crocket set topic",
            STR_ARG(c->topic), t.write_queue_nums, STR_ARG(c->masters.items[i].name), c->queues,
            c->queues < t.write_queue_nums ? "messages in the others would be hidden" : c->fixed);
    }
    add_changed_attributes(c, &t, &attributes);
    bool ok = buf_ok(&attributes) || no_memory(c, err);
    if (ok && (grows || attributes.len))
        ok = put(c, i, &t, attributes.len ? buf_str(&attributes) : STR_NULL, err);
    buf_free(&attributes);
    return ok;
}

static bool create(struct creation *c, const crocket_error **err)
{
    bool is_everywhere = true, is_new = true;
    for (size_t i = 0; i < c->masters.count; i++) {
        if (!read_copy(c, i, err))
            return false;
        is_everywhere &= c->copies[i].state == PRESENT;
    }
    if ((!is_everywhere && !read_route(c, err)) || (c->model && !c->fixed && !read_pins(c, err)) ||
        (c->lacking && !read_is_new(c, &is_new, err)))
        return false;
    if (c->model)
        read_broadcasters(c);
    struct topic_config fresh = {
        .read_queue_nums = TOPIC_NEW_QUEUES, .write_queue_nums = TOPIC_NEW_QUEUES, .perm = READ_WRITE};
    if (c->model)
        fresh = c->model->config;
    if (c->queues)
        fresh.read_queue_nums = fresh.write_queue_nums = c->queues;
    for (size_t i = 0; i < c->masters.count; i++) {
        if (c->copies[i].state == PRESENT && !update(c, i, err))
            return false;
        if (c->copies[i].state == LACKING && is_new && !put(c, i, &fresh, c->attributes, err))
            return false;
    }
    if (c->unreadable && (c->queues || c->attributes.len))
        LOG(LOG_WARN, "client", "topic %.*s exists and stays as it is: a change needs the permission Get for it too",
            STR_ARG(c->topic));
    if (!is_new)
        LOG(LOG_WARN, "client", "topic %.*s stays on %zu of %zu brokers; crocket admin scale adds others",
            STR_ARG(c->topic), c->masters.count - c->lacking, c->masters.count);
    return error_give(err, NULL);
}

bool crocket_create_topic(crocket_client *client, const char *topic, int queues, const char *attributes,
                          const crocket_error **err)
{
    if (topic == NULL || queues < 0)
        return fail(err, CROCKET_INVALID, FOR_GOOD,
                    "a topic needs a name, and a number of queues that is not negative");
    struct core_share *s = client_core(client, err);
    if (s == NULL)
        return false;
    struct creation c = {.topic = str_from(topic), .attributes = str_from(attributes), .queues = queues};
    c.ask = (struct ask){
        .core = s->core, .topic = topic, .timeout_ms = client_api_timeout(client), .take = take_body, .arg = &c};
    bool ok = ask_masters(s->core, c.ask.timeout_ms, &c.masters, err);
    if (ok) {
        c.copies = arena_calloc(&c.masters.arena, c.masters.count * sizeof *c.copies);
        ok = c.copies ? create(&c, err) : no_memory(&c, err);
    }
    arena_free(&c.masters.arena);
    cores_give(s, NULL);
    return ok;
}
