#include "client/admin/controller.h"

#include "client/client_int.h"
#include "wire/remoting/headers/headers_namesrv.h"

int rmq_controllers(struct rmq_client *c, const char *address, struct rmq_controllers *out, struct err *err)
{
    struct rem_command answer;
    struct controller_metadata_resp h;
    if (rmq_ask(c, address, REQUEST_BODY(REQ_CONTROLLER_GET_METADATA_INFO, STR_NULL), &answer, err) ||
        rmq_read(address, &answer, &controller_metadata_resp_schema, &h, err))
        return -1;
    *out = (struct rmq_controllers){arena_str(&c->arena, h.group), arena_str(&c->arena, h.controller_leader_id),
                                    arena_str(&c->arena, h.controller_leader_address), arena_str(&c->arena, h.peers),
                                    machine_state_read(&c->arena, answer.body)};
    return 0;
}

int rmq_controller_config(struct rmq_client *c, const char *address, struct str *out, struct err *err)
{
    return rmq_ask_text(c, address, REQ_GET_CONTROLLER_CONFIG, out, err);
}

int rmq_update_controller_config(struct rmq_client *c, const char *address, const char *key, const char *value,
                                 struct err *err)
{
    struct str note; /* required by rmq_change_config; controllers send no note */
    return rmq_change_config(c, address, REQUEST_BODY(REQ_UPDATE_CONTROLLER_CONFIG, STR_NULL), key, value, &note, err);
}

bool replica_is_replaced(const struct rmq_copies *set, const struct rmq_copy *r)
{
    for (size_t i = 0; i < set->count; i++)
        if (set->items[i].alive && set->items[i].id > r->id && str_eq(set->items[i].address, r->address))
            return !r->alive;
    return false;
}

static const char *leader_of(struct rmq_client *c, const char *address, struct err *err)
{
    struct rmq_controllers all;
    if (rmq_controllers(c, address, &all, err))
        return NULL;
    if (all.leader_address.len == 0) {
        err_set(err, EAGAIN, "none of the controllers %.*s is the leader now: check that more than half of them run",
                STR_ARG(all.peers));
        return NULL;
    }
    return arena_strz(&c->arena, all.leader_address);
}

static enum pace_part read_slow_part(const struct json *replica)
{
    int64_t part = json_i64(replica, "slowPart", -1);
    return part >= 0 && part < PACE_PARTS ? (enum pace_part)part : PACE_ANSWER;
}

static void add_copies(struct rmq_copies *to, const struct json *list, bool in_sync)
{
    JSON_EACH(r, list)
        to->items[to->count++] = (struct rmq_copy){.broker_name = json_str(r, "brokerName"),
                                                   .address = json_str(r, "brokerAddress"),
                                                   .id = json_i64(r, "brokerId", -1),
                                                   .alive = json_bool(r, "alive", false),
                                                   .in_sync = in_sync,
                                                   .slow = json_str(r, "slow"),
                                                   .slow_part = read_slow_part(r),
                                                   .health = health_by_name(json_str(r, "health")),
                                                   .disk = json_str(r, "disk"),
                                                   .lacks_ms = json_i64(r, "lacksForMs", INT64_MAX)};
}

static int read_copies(struct rmq_client *c, const struct json *json, struct rmq_copies *out, struct err *err)
{
    const struct json *in_sync = json_get(json, "inSyncReplicas"), *others = json_get(json, "notInSyncReplicas");
    *out = (struct rmq_copies){
        .broker_name = json_text(json->key),
        .master_address = json_str(json, "masterAddress"),
        .master_id = json_i64(json, "masterBrokerId", -1),
        .master_epoch = (int32_t)json_i64(json, "masterEpoch", 0),
        .in_sync_epoch = (int32_t)json_i64(json, "syncStateSetEpoch", 0),
        .items = arena_calloc(&c->arena,
                              ((in_sync ? in_sync->count : 0) + (others ? others->count : 0) + 1) * sizeof *out->items),
    };
    if (out->items == NULL)
        return rmq_no_memory(err);
    add_copies(out, in_sync, true);
    out->in_sync_count = out->count;
    add_copies(out, others, false);
    return 0;
}

int rmq_copies(struct rmq_client *c, const char *address, const struct str *names, size_t name_count,
               struct rmq_copies **out, size_t *count, struct err *err)
{
    const char *leader = leader_of(c, address, err);
    struct buf body = {0};
    struct jw w = jw_to(&body);
    jw_begin_array(&w);
    for (size_t i = 0; i < name_count; i++)
        jw_str(&w, names[i]);
    jw_end_array(&w);
    const struct json *json =
        leader ? rmq_ask_json(c, leader, REQUEST_BODY(REQ_CONTROLLER_GET_SYNC_STATE_DATA, buf_str(&body)), err) : NULL;
    buf_free(&body);
    const struct json *table = json_get(json, "replicasInfoTable");
    *count = 0;
    if (json == NULL || (*out = rmq_array(c, table, sizeof **out, err)) == NULL)
        return -1;
    JSON_EACH(set, table)
        if (read_copies(c, set, &(*out)[(*count)++], err))
            return -1;
    return 0;
}

int rmq_elect_master(struct rmq_client *c, const char *address, struct str cluster, struct str broker_name, int64_t id,
                     struct rmq_copies *out, struct err *err)
{
    const char *leader = leader_of(c, address, err);
    struct rem_command answer;
    struct replica_role role;
    if (leader == NULL ||
        rmq_ask(c, leader,
                REQUEST(REQ_CONTROLLER_ELECT_MASTER, elect_master_req, .cluster_name = cluster,
                        .broker_name = broker_name, .broker_id = id, .designate_elect = true),
                &answer, err) ||
        rmq_read(leader, &answer, &replica_role_schema, &role, err))
        return -1;
    const struct json *json = json_parse(&c->arena, arena_str(&c->arena, answer.body), err);
    const struct json *members = json_get(json_get(json, "brokerMemberGroup"), "brokerAddrs");
    *out = (struct rmq_copies){.broker_name = broker_name,
                               .master_address = arena_str(&c->arena, role.master_address),
                               .master_id = role.master_broker_id,
                               .master_epoch = role.master_epoch,
                               .in_sync_epoch = role.sync_state_set_epoch,
                               .items = rmq_array(c, members, sizeof *out->items, err)};
    if (json == NULL || out->items == NULL)
        return -1;
    JSON_EACH(m, members)
        out->items[out->count++] = (struct rmq_copy){.address = json_text(m), .id = json_int(m->key, -1)};
    return 0;
}

int rmq_clean_copies(struct rmq_client *c, const char *address, struct str cluster, struct str broker_name,
                     struct str ids, bool living, struct err *err)
{
    const char *leader = leader_of(c, address, err);
    return leader ? rmq_ask(c, leader,
                            REQUEST(REQ_CLEAN_BROKER_DATA, clean_broker_data_req, .cluster_name = cluster,
                                    .broker_name = broker_name, .broker_controller_ids_to_clean = ids,
                                    .is_clean_living_broker = living),
                            NULL, err)
                  : -1;
}

int rmq_broker_epochs(struct rmq_client *c, const char *address, struct rmq_epochs *out, struct err *err)
{
    const struct json *json = rmq_ask_json(c, address, REQUEST_BODY(REQ_GET_BROKER_EPOCH_CACHE, STR_NULL), err);
    const struct json *list = json_get(json, "epochList");
    if (json == NULL)
        return -1;
    *out = (struct rmq_epochs){json_str(json, "clusterName"), json_str(json, "brokerName"),
                               json_i64(json, "brokerId", -1), rmq_array(c, list, sizeof *out->items, err), 0};
    if (out->items == NULL)
        return -1;
    JSON_EACH(e, list)
        out->items[out->count++] =
            (struct rmq_epoch){json_i64(e, "epoch", 0), json_i64(e, "startOffset", 0), json_i64(e, "endOffset", 0)};
    /* The answer has no end for the last epoch: use the end of the log. */
    if (out->count)
        out->items[out->count - 1].end = json_i64(json, "maxOffset", 0);
    return 0;
}
