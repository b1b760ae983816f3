#include "client/admin/broker.h"

#include "client/client_int.h"
#include "net/conn.h"
#include "wire/remoting/headers/headers_admin.h"
#include "wire/remoting/headers/headers_client.h"
#include "wire/remoting/headers/headers_namesrv.h"

int rmq_runtime_info(struct rmq_client *c, const char *address, struct kv_table *out, struct err *err)
{
    const struct json *json = rmq_ask_json(c, address, REQUEST_BODY(REQ_GET_BROKER_RUNTIME_INFO, STR_NULL), err);
    if (json == NULL)
        return -1;
    return kv_table_read(&c->arena, json, out) ? 0 : rmq_unreadable(err, address, "runtime information");
}

int rmq_drain_sdks(struct rmq_client *c, const char *address, int64_t *longest_ms, struct err *err)
{
    const struct json *json = rmq_ask_json(c, address, REQUEST_BODY(REQ_DRAIN_SDKS, STR_NULL), err);
    *longest_ms = json_i64(json, "longestRenewedMs", -1);
    return json || rmq_is_unsupported(err) ? 0 : -1;
}

int rmq_refused_host(struct rmq_client *c, const char *address, struct str machines, struct str *host, struct err *err)
{
    struct buf numeric = {0};
    struct net_address found;
    char text[64];
    for (struct str one; str_item(&machines, ';', &one);)
        if (net_address_parse(&found, one, IGNORED) == 0)
            buf_printf(&numeric, "%.*s;", (int)net_address_format(&found, text), text);
    if (!buf_ok(&numeric)) {
        buf_free(&numeric);
        return rmq_no_memory(err);
    }
    const struct json *json = rmq_ask_json(c, address, REQUEST_BODY(REQ_FIND_REFUSED_HOST, buf_str(&numeric)), err);
    buf_free(&numeric);
    *host = json_str(json, "host");
    return json ? 0 : -1;
}

int rmq_broker_config(struct rmq_client *c, const char *address, struct str *out, struct err *err)
{
    return rmq_ask_text(c, address, REQ_GET_BROKER_CONFIG, out, err);
}

struct str rmq_config_value(struct str config, const char *key)
{
    struct str line, name;
    while (str_split(&config, '\n', &line))
        if (str_split(&line, '=', &name) && str_eqz(str_trim(name), key))
            return str_is_null(line) ? STR_LIT("") : str_trim(line);
    return STR_NULL;
}

int rmq_update_broker_config(struct rmq_client *c, const char *address, const char *key, const char *value,
                             struct str *note, struct err *err)
{
    return rmq_change_config(c, address, REQUEST_BODY(REQ_UPDATE_BROKER_CONFIG, STR_NULL), key, value, note, err);
}

int rmq_cold_data_info(struct rmq_client *c, const char *address, struct str *out, struct err *err)
{
    return rmq_ask_text(c, address, REQ_GET_COLD_DATA_FLOW_CTR_INFO, out, err);
}

int rmq_limit_cold_data(struct rmq_client *c, const char *address, const char *group, const char *limit,
                        struct err *err)
{
    const char *body = limit ? arena_printf(&c->arena, "%s=%s\n", group, limit) : group;
    int32_t code = limit ? REQ_UPDATE_COLD_DATA_FLOW_CTR_CONFIG : REQ_REMOVE_COLD_DATA_FLOW_CTR_CONFIG;
    return body ? rmq_ask(c, address, REQUEST_BODY(code, str_from(body)), NULL, err) : rmq_no_memory(err);
}

int rmq_set_read_ahead(struct rmq_client *c, const char *address, const char *mode, struct err *err)
{
    return rmq_ask(c, address, REQUEST(REQ_SET_COMMITLOG_READ_MODE, read_ahead_req, .mode = str_from(mode)), NULL, err);
}

int rmq_check_queues(struct rmq_client *c, const char *address, struct str topic, int64_t from_ms,
                     struct rmq_queue_checked *out, struct err *err)
{
    const struct json *json = rmq_ask_json(
        c, address, REQUEST(REQ_CHECK_ROCKSDB_CQ_WRITE_PROGRESS, check_queues_req, .topic = topic, .from_ms = from_ms),
        err);
    if (json == NULL)
        return -1;
    *out = (struct rmq_queue_checked){(int32_t)json_i64(json, "checkStatus", RMQ_QUEUES_ERROR),
                                      json_str(json, "checkResult")};
    return 0;
}

int rmq_export_tables(struct rmq_client *c, const char *address, struct str types, struct err *err)
{
    return rmq_ask(c, address, REQUEST(REQ_EXPORT_ROCKSDB_CONFIG_TO_JSON, export_config_req, .config_type = types),
                   NULL, err);
}

int rmq_clean_broker(struct rmq_client *c, const char *address, enum rmq_cleaning what, struct err *err)
{
    static const int32_t codes[] = {
        [RMQ_CLEAN_EXPIRED_QUEUES] = REQ_CLEAN_EXPIRED_CONSUMEQUEUE,
        [RMQ_CLEAN_EXPIRED_LOG] = REQ_DELETE_EXPIRED_COMMITLOG,
        [RMQ_CLEAN_UNUSED_TOPICS] = REQ_CLEAN_UNUSED_TOPIC,
    };
    return rmq_ask(c, address, REQUEST_BODY(codes[what], STR_NULL), NULL, err);
}

int rmq_table(struct rmq_client *c, const char *address, int32_t code, struct str *out, struct err *err)
{
    return rmq_ask_text(c, address, code, out, err);
}

int rmq_table_changes(struct rmq_client *c, const char *address, int32_t code, struct str since,
                      struct rmq_changes *out, struct err *err)
{
    struct rem_command answer;
    struct changes_resp h;
    if (rmq_ask(c, address, REQUEST(code, changes_req, .since = since), &answer, err) ||
        rmq_read(address, &answer, &changes_resp_schema, &h, err))
        return -1;
    *out = (struct rmq_changes){
        arena_str(&c->arena, answer.body), arena_str(&c->arena, h.next), h.whole, h.more, h.log_end, h.origin};
    return str_is_null(out->items) || str_is_null(out->next) ? rmq_no_memory(err) : 0;
}

int rmq_return_table(struct rmq_client *c, const char *address, const char *table, struct str page, struct err *err)
{
    struct rem_command answer;
    struct request *r = REQUEST(REQ_RETURN_TABLE, return_table_req, .table = str_from(table));
    r->body = page;
    return rmq_ask(c, address, r, &answer, err);
}

int rmq_ha_status(struct rmq_client *c, const char *address, struct rmq_ha_status *out, struct err *err)
{
    const struct json *json = rmq_ask_json(c, address, REQUEST_BODY(REQ_GET_BROKER_HA_STATUS, STR_NULL), err);
    const struct json *replicas = json_get(json, "haConnectionInfo");
    if (json == NULL)
        return -1;
    *out = (struct rmq_ha_status){.log_end = json_i64(json, "masterCommitLogMaxOffset", 0),
                                  .in_sync = json_i64(json, "inSyncSlaveNums", 0),
                                  .tables = json_i64(json, "tablesVersion", 0),
                                  .awaits = json_bool(json, "awaitsReplicas", false),
                                  .is_replica = !json_bool(json, "master", true),
                                  .replicas = rmq_array(c, replicas, sizeof *out->replicas, err)};
    if (out->replicas == NULL)
        return -1;
    JSON_EACH(r, replicas)
        out->replicas[out->count++] =
            (struct rmq_replica){.address = json_str(r, "addr"),
                                 .acked_offset = json_i64(r, "slaveAckOffset", 0),
                                 .behind = json_i64(r, "diff", 0),
                                 .bytes_per_second = json_i64(r, "transferredByteInSecond", 0),
                                 .sent_from = json_i64(r, "transferFromWhere", 0),
                                 .in_sync = json_bool(r, "inSync", false)};
    return 0;
}

int rmq_broker_rate(struct rmq_client *c, const char *address, const char *name, struct str key, struct rmq_rate *out,
                    struct err *err)
{
    static const char *const spans[] = {"statsDay", "statsHour", "statsMinute"};
    const struct json *json = rmq_ask_json(
        c, address, REQUEST(REQ_VIEW_BROKER_STATS_DATA, view_stats_req, .stats_name = str_from(name), .stats_key = key),
        err);
    if (json == NULL)
        return -1;
    *out = (struct rmq_rate){.tps = json_double(json_get(json, "statsMinute"), "tps", 0)};
    for (size_t i = 0; i < sizeof spans / sizeof spans[0] && out->today == 0; i++)
        out->today = json_i64(json_get(json, spans[i]), "sum", 0);
    return 0;
}

struct rmq_rate rmq_rate_of(struct rmq_client *c, const struct rmq_brokers *brokers, const char *name, struct str key)
{
    struct rmq_rate sum = {0}, one;
    for (size_t i = 0; i < brokers->count; i++)
        if (rmq_broker_rate(c, brokers->items[i].address, name, key, &one, IGNORED) == 0) {
            sum.tps += one.tps;
            sum.today += one.today;
        }
    return sum;
}

int rmq_queue_entries(struct rmq_client *c, const struct rmq_queue *q, int64_t from, int32_t count, struct str group,
                      struct rmq_queue_entries *out, struct err *err)
{
    const struct json *json =
        rmq_ask_json(c, q->address,
                     REQUEST(REQ_QUERY_CONSUME_QUEUE, query_cq_req, .topic = q->topic, .queue_id = q->id, .index = from,
                             .count = count, .consumer_group = group),
                     err);
    const struct json *entries = json_get(json, "queueData");
    if (json == NULL)
        return -1;
    *out = (struct rmq_queue_entries){.min_index = json_i64(json, "minQueueIndex", 0),
                                      .max_index = json_i64(json, "maxQueueIndex", 0),
                                      .items = rmq_array(c, entries, sizeof *out->items, err)};
    if (out->items == NULL)
        return -1;
    JSON_EACH(e, entries)
        out->items[out->count++] = (struct rmq_queue_entry){.physical_offset = json_i64(e, "physicOffset", 0),
                                                            .tags_code = json_i64(e, "tagsCode", 0),
                                                            .size = (int32_t)json_i64(e, "physicSize", 0),
                                                            .wanted = json_bool(e, "eval", false)};
    return 0;
}

int rmq_add_broker(struct rmq_client *c, const char *container, const char *config_file, struct err *err)
{
    return rmq_ask(c, container, REQUEST(REQ_ADD_BROKER, add_broker_req, .config_path = str_from(config_file)), NULL,
                   err);
}

int rmq_remove_broker(struct rmq_client *c, const char *container, struct str cluster, struct str broker, int64_t id,
                      struct err *err)
{
    return rmq_ask(c, container,
                   REQUEST(REQ_REMOVE_BROKER, remove_broker_req, .cluster = cluster, .broker = broker, .broker_id = id),
                   NULL, err);
}

int rmq_master_returns(struct rmq_client *c, const char *slave, struct str ha_address, struct str address,
                       int64_t log_end, struct err *err)
{
    return rmq_ask(c, slave,
                   REQUEST(REQ_EXCHANGE_BROKER_HA_INFO, ha_info, .master_ha_address = ha_address,
                           .master_flush_offset = log_end, .master_address = address),
                   NULL, err);
}

int rmq_replication_ticket(struct rmq_client *c, const char *master, struct str *ticket, struct err *err)
{
    return rmq_ask_text(c, master, REQ_GET_REPLICATION_TICKET, ticket, err);
}

int rmq_reset_master_flush(struct rmq_client *c, const char *address, int64_t offset, struct err *err)
{
    return rmq_ask(c, address, REQUEST(REQ_RESET_MASTER_FLUSH_OFFSET, master_flush_req, .offset = offset), NULL, err);
}

int rmq_switch_timer_engine(struct rmq_client *c, const char *address, const char *engine, struct err *err)
{
    return rmq_ask(c, address, REQUEST(REQ_SWITCH_TIMER_ENGINE, timer_engine_req, .engine = str_from(engine)), NULL,
                   err);
}

int rmq_export_pops(struct rmq_client *c, const char *address, struct err *err)
{
    return rmq_ask(c, address, REQUEST_BODY(REQ_POP_ROLLBACK, STR_NULL), NULL, err);
}
