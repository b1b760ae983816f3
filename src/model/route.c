#include "model/route.h"

#include "model/json_fields.h"
#include "model/topic_config.h"
#include <stdlib.h>

/* ---- QueueData ---- */

static bool read_queue(struct arena *arena, const struct json *json, void *out)
{
    *(struct queue_data *)out = (struct queue_data){
        .broker_name = json_str(json, "brokerName"),
        .read_queue_nums = body_i32(json, "readQueueNums", 0),
        .write_queue_nums = body_i32(json, "writeQueueNums", 0),
        .perm = body_i32(json, "perm", 0),
        .topic_sys_flag = body_i32(json, "topicSysFlag", 0),
    };
    return true;
}

static void write_queue(struct jw *w, const struct queue_data *q)
{
    jw_object(w, JW("brokerName", q->broker_name), JW("perm", q->perm), JW("readQueueNums", q->read_queue_nums),
              JW("topicSysFlag", q->topic_sys_flag), JW("writeQueueNums", q->write_queue_nums));
}

/* ---- BrokerData ---- */

static bool read_addrs(struct arena *arena, const struct json *map, struct broker_data *out)
{
    if (!body_is_object(map))
        return true;
    if (!body_array(arena, map, sizeof *out->addrs, &out->addrs))
        return false;
    JSON_EACH(member, map)
        if (member->kind != JSON_NULL)
            out->addrs[out->addr_count++] = (struct broker_addr){json_int(member->key, 0), json_text(member)};
    if (out->addr_count)
        qsort(out->addrs, out->addr_count, sizeof *out->addrs, i64_order);
    return true;
}

bool broker_data_read(struct arena *arena, const struct json *json, struct broker_data *out)
{
    *out = (struct broker_data){
        .cluster = json_str(json, "cluster"),
        .broker_name = json_str(json, "brokerName"),
        .zone_name = json_str(json, "zoneName"),
        .enable_acting_master = json_bool(json, "enableActingMaster", false),
        .relays_sdks = json_bool(json, RELAYS_SDKS, false),
        .drained = json_str(json, DRAINS_SDKS),
    };
    return body_is_object(json) && read_addrs(arena, json_get(json, "brokerAddrs"), out);
}

static void write_addrs(struct jw *w, const struct broker_data *b, bool strict)
{
    jw_kobject(w, "brokerAddrs");
    for (size_t i = 0; i < b->addr_count; i++) {
        jw_key_i64(w, b->addrs[i].id, strict);
        jw_str(w, b->addrs[i].addr);
    }
    jw_end_object(w);
}

void broker_data_write(struct jw *w, const struct broker_data *b, bool strict)
{
    jw_begin_object(w);
    write_addrs(w, b, strict);
    jw_members(w, JW("brokerName", b->broker_name), JW("cluster", b->cluster),
               JW_BOOL("enableActingMaster", b->enable_acting_master), JW("zoneName", b->zone_name));
    if (b->relays_sdks)
        jw_members(w, JW_BOOL(RELAYS_SDKS, true));
    if (b->drained.len)
        jw_members(w, JW(DRAINS_SDKS, b->drained));
    jw_end_object(w);
}

bool topic_route_has(const struct topic_route *r, struct str broker_name)
{
    for (size_t i = 0; i < r->queue_count; i++)
        if (str_eq(r->queues[i].broker_name, broker_name) && !queue_data_is_void(&r->queues[i]))
            return true;
    return false;
}

const struct broker_data *broker_data_find(const struct broker_data *list, size_t count, struct str broker_name)
{
    for (size_t i = 0; i < count; i++)
        if (str_eq(list[i].broker_name, broker_name))
            return &list[i];
    return NULL;
}

struct str broker_data_addr(const struct broker_data *b, int64_t id)
{
    for (size_t i = 0; i < b->addr_count; i++)
        if (b->addrs[i].id == id)
            return b->addrs[i].addr;
    return STR_NULL;
}

struct str broker_data_master(const struct broker_data *b)
{
    return broker_data_addr(b, ROUTE_MASTER_ID);
}

struct str broker_data_select(const struct broker_data *b)
{
    struct str master = broker_data_master(b);
    return !str_is_null(master) || b->addr_count == 0 ? master : b->addrs[0].addr;
}

/* ---- TopicRouteData ---- */

static bool read_broker(struct arena *arena, const struct json *json, void *broker)
{
    return broker_data_read(arena, json, broker);
}

static bool read_filters(struct arena *arena, const struct json *map, struct topic_route *out)
{
    if (!body_is_object(map))
        return true;
    if (!body_array(arena, map, sizeof *out->filters, &out->filters))
        return false;
    JSON_EACH(member, map) {
        struct route_filter_servers *f = &out->filters[out->filter_count++];
        f->broker_addr = json_text(member->key);
        if (!body_read_texts(arena, member, &f->servers, &f->server_count))
            return false;
    }
    return true;
}

static bool read_mapping(struct arena *arena, const struct json *json, void *mapping)
{
    struct topic_queue_mapping *m = mapping;
    bool read = topic_queue_mapping_read(arena, json, m);
    m->bname = str_is_null(m->bname) ? json_text(json->key) : m->bname;
    return read;
}

bool topic_route_read(struct arena *arena, const struct json *json, struct topic_route *out)
{
    *out = (struct topic_route){.order_topic_conf = json_str(json, "orderTopicConf"),
                                .has_key_hash = str_eqz(json_str(json, "keyHash"), KEY_HASH_JAVA),
                                .is_stream = str_eqz(json_str(json, "stream"), "true")};
    const struct json *mappings = body_get_map(json, "topicQueueMappingByBroker");
    out->has_mappings = mappings != NULL;
    return body_is_object(json) &&
           body_read_each(arena, json_get(json, "queueDatas"), sizeof *out->queues, read_queue, &out->queues,
                          &out->queue_count) &&
           body_read_each(arena, json_get(json, "brokerDatas"), sizeof *out->brokers, read_broker, &out->brokers,
                          &out->broker_count) &&
           read_filters(arena, json_get(json, "filterServerTable"), out) &&
           body_read_each(arena, mappings, sizeof *out->mappings, read_mapping, &out->mappings, &out->mapping_count);
}

void topic_route_write(struct jw *w, const struct topic_route *r, bool strict)
{
    jw_begin_object(w);
    jw_karray(w, "brokerDatas");
    for (size_t i = 0; i < r->broker_count; i++)
        broker_data_write(w, &r->brokers[i], strict);
    jw_end_array(w);
    jw_kobject(w, "filterServerTable");
    for (size_t i = 0; i < r->filter_count; i++) {
        jw_key(w, r->filters[i].broker_addr);
        jw_begin_array(w);
        for (size_t k = 0; k < r->filters[i].server_count; k++)
            jw_str(w, r->filters[i].servers[k]);
        jw_end_array(w);
    }
    jw_end_object(w);
    if (r->has_key_hash)
        jw_kstr(w, "keyHash", STR_LIT(KEY_HASH_JAVA));
    jw_kstr(w, "orderTopicConf", r->order_topic_conf);
    jw_karray(w, "queueDatas");
    for (size_t i = 0; i < r->queue_count; i++)
        write_queue(w, &r->queues[i]);
    jw_end_array(w);
    if (r->is_stream)
        jw_kstr(w, "stream", STR_LIT("true"));
    if (r->has_mappings) {
        jw_kobject(w, "topicQueueMappingByBroker");
        for (size_t i = 0; i < r->mapping_count; i++) {
            jw_key(w, r->mappings[i].bname);
            topic_queue_mapping_info_write(w, &r->mappings[i], strict);
        }
        jw_end_object(w);
    }
    jw_end_object(w);
}
