/* Reads and writes ClusterInfo and BrokerMemberGroup as JSON. */
#include "model/json_fields.h"
#include "model/route.h"

static bool read_broker(struct arena *arena, const struct json *json, void *broker)
{
    struct broker_data *b = broker;
    bool read = broker_data_read(arena, json, b);
    b->broker_name = str_is_null(b->broker_name) ? json_text(json->key) : b->broker_name;
    return read;
}

static bool read_clusters(struct arena *arena, const struct json *map, struct cluster_info *out)
{
    if (!body_is_object(map))
        return true;
    if (!body_array(arena, map, sizeof *out->clusters, &out->clusters))
        return false;
    JSON_EACH(member, map) {
        struct cluster_brokers *c = &out->clusters[out->cluster_count++];
        c->cluster = json_text(member->key);
        if (!body_read_texts(arena, member, &c->broker_names, &c->broker_name_count))
            return false;
    }
    return true;
}

bool cluster_info_read(struct arena *arena, const struct json *json, struct cluster_info *out)
{
    *out = (struct cluster_info){0};
    return body_is_object(json) &&
           body_read_each(arena, body_get_map(json, "brokerAddrTable"), sizeof *out->brokers, read_broker,
                          &out->brokers, &out->broker_count) &&
           read_clusters(arena, json_get(json, "clusterAddrTable"), out);
}

void cluster_info_write(struct jw *w, const struct cluster_info *c)
{
    jw_begin_object(w);
    jw_kobject(w, "brokerAddrTable");
    for (size_t i = 0; i < c->broker_count; i++) {
        jw_key(w, c->brokers[i].broker_name);
        broker_data_write(w, &c->brokers[i], false);
    }
    jw_end_object(w);
    jw_kobject(w, "clusterAddrTable");
    for (size_t i = 0; i < c->cluster_count; i++) {
        jw_key(w, c->clusters[i].cluster);
        jw_begin_array(w);
        for (size_t k = 0; k < c->clusters[i].broker_name_count; k++)
            jw_str(w, c->clusters[i].broker_names[k]);
        jw_end_array(w);
    }
    jw_end_object(w);
    jw_end_object(w);
}

const struct broker_data *cluster_info_broker(const struct cluster_info *c, struct str broker_name)
{
    return broker_data_find(c->brokers, c->broker_count, broker_name);
}

bool cluster_info_has(const struct cluster_info *info, struct str cluster, struct str broker_name)
{
    for (size_t i = 0; i < info->cluster_count; i++)
        for (size_t j = 0; str_eq(info->clusters[i].cluster, cluster) && j < info->clusters[i].broker_name_count; j++)
            if (str_eq(info->clusters[i].broker_names[j], broker_name))
                return true;
    return false;
}

size_t cluster_info_count(const struct cluster_info *c)
{
    size_t n = 0;
    for (size_t i = 0; i < c->broker_count; i++)
        n += c->brokers[i].addr_count;
    return n;
}

void broker_member_group_write(struct jw *w, const struct broker_data *group)
{
    jw_begin_object(w);
    jw_kobject(w, "brokerMemberGroup");
    jw_kobject(w, "brokerAddrs");
    for (size_t i = 0; i < group->addr_count; i++) {
        jw_key_i64(w, group->addrs[i].id, false);
        jw_str(w, group->addrs[i].addr);
    }
    jw_end_object(w);
    jw_members(w, JW("brokerName", group->broker_name), JW("cluster", group->cluster));
    jw_end_object(w);
    jw_end_object(w);
}
