/* Administration of the broker itself: configuration, state, statistics, history, cleaning. */
#include "broker/access/tickets.h"
#include "broker/admin/broker_admin.h"
#include "broker/admin/mirror_lags.h"
#include "broker/config/config_change.h"
#include "broker/history/broker_history.h"
#include "net/lookup.h"
#include "net/open_to.h"
#include "net/trusted.h"
#include "serve/remoting/broker_face_int.h"
#include "store/store.h"
#include "wire/remoting/headers/headers_admin.h"
#include "wire/remoting/headers/headers_client.h"
#include "wire/remoting/headers/headers_namesrv.h"

static bool handle_runtime_info(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    return broker_runtime_info(face_of(rq)->broker, CALLER(rq), w->out, no);
}

static bool handle_version(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    jw_object(w, JW("crocketVersion", STR_LIT(CROCKET_VERSION)));
    return true;
}

static bool handle_view_stats(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct view_stats_req *h = header;
    return broker_view_stats(face_of(rq)->broker, CALLER(rq), h->stats_name, h->stats_key, w->out, no);
}

static bool handle_ha_status(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    return broker_ha_status(face_of(rq)->broker, CALLER(rq), w->out, no);
}

static bool handle_clean_log(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    return broker_clean_log(face_of(rq)->broker, CALLER(rq), no);
}

/* Answers without doing anything: the store deletes files of consume queues together with the part of the log that they
 * refer to. */
static bool handle_clean_queues(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    return caller_may(CALLER(rq), MAY_UPDATE, RESOURCE_SERVER, STR_NULL, no);
}

/* Answers that both kinds of consume queues match, because this broker has only one kind. */
static bool handle_rocksdb_queues(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct check_queues_req *h = header;
    jw_raw(w, STR_LIT("{\"checkResult\":\"this broker keeps no consume queues in RocksDB, there is nothing to check\","
                      "\"checkStatus\":0}"));
    return caller_may(CALLER(rq), MAY_GET, RESOURCE_TOPIC, h->topic, no);
}

/* Answers with Java's default thresholds. This broker does not limit reads of cold data. */
static bool handle_cold_data(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    jw_raw(w, STR_LIT("{\"cgColdReadThreshold\":3145728,\"configTable\":{},\"globalAcc\":0,"
                      "\"globalColdReadThreshold\":104857600,\"runtimeTable\":{}}"));
    return caller_may(CALLER(rq), MAY_GET, RESOURCE_CLUSTER, STR_NULL, no);
}

/* Makes the broker ask the controller for its role. The role in the request is ignored, because it may be outdated. */
static void handle_role_changed(struct rem_request *rq, const void *header)
{
    broker_role_changed(face_of(rq)->broker);
    rem_reply(rq, RESP_SUCCESS, NULL);
}

/* Tells a slave that its master is back, or tells a slave where this master is. */
static void handle_ha_info(struct rem_request *rq, const void *header)
{
    const struct ha_info *h = header;
    struct broker *b = face_of(rq)->broker;
    char ha[BROKER_HA_ADDRESS];
    struct ha_info answer = {0};
    struct refusal no;
    if (!caller_may(CALLER(rq), MAY_UPDATE, RESOURCE_CLUSTER, STR_NULL, &no)) {
        face_refuse(rq, &no);
        return;
    }
    if (h->master_ha_address.len) {
        broker_master_returns(b);
        broker_master_is(b, h->master_ha_address, h->master_address);
    } else if (broker_role(b) == BROKER_MASTER) {
        answer = (struct ha_info){str_from(broker_ha_address(b, ha)), store_log_end(broker_store(b)),
                                  str_from(broker_address(b))};
    }
    rem_reply_header(rq, &ha_info_schema, &answer, STR_NULL);
}

static bool handle_ticket(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct access_proof proof = face_proof(rq);
    uint8_t ticket[TICKET_SIZE];
    if (!ticket_give(broker_access(face_of(rq)->broker), &proof, ticket, no))
        return false;
    buf_add(w->out, ticket, sizeof ticket);
    return true;
}

static bool handle_epoch_cache(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    return broker_epoch_cache(face_of(rq)->broker, CALLER(rq), w->out, no);
}

/* ---- changing and reading the configuration ---- */

static void handle_update(struct rem_request *rq, const void *header)
{
    struct buf note = {0};
    struct refusal no;
    const struct update_config_req *h = header;
    if (config_change(face_of(rq)->broker, CALLER(rq), rq->cmd->body, h->for_cluster, &note, &no))
        rem_reply(rq, RESP_SUCCESS, "%.*s", STR_ARG(buf_str(&note)));
    else
        face_refuse(rq, &no);
    buf_free(&note);
}

static void handle_get(struct rem_request *rq, const void *header)
{
    struct buf body = {0}, version_text = {0};
    struct data_version version;
    struct refusal no;
    struct rem_frame f;
    if (face_refused(rq, config_print(face_of(rq)->broker, CALLER(rq), &body, &version, &no), &no))
        return;
    struct jw w = jw_to(&version_text);
    data_version_write(&w, &version);
    rem_reply_begin(rq, &f, RESP_SUCCESS);
    rem_frame_str(&f, "version", buf_str(&version_text));
    rem_reply_end(rq, &f, STR_NULL, buf_str(&body));
    buf_free(&body);
    buf_free(&version_text);
}

/* ---- history: events, and values by the minute ---- */

static bool handle_values(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct history_req *h = header;
    const struct broker_history_args args = {h->series, h->subject, h->from, h->step, h->steps};
    return broker_history_values(face_of(rq)->broker, CALLER(rq), &args, w->out, no);
}

static bool handle_events(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct history_events_req *h = header;
    return broker_history_events(face_of(rq)->broker, CALLER(rq), h->from, h->to, w->out, no);
}

static bool handle_minutes(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct history_minutes_req *h = header;
    return broker_history_minutes(face_of(rq)->broker, CALLER(rq), h->after, w->out, no);
}

/* ---- copies of another region's topics ---- */

static bool handle_mirror_lags(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    struct mirror_lag *lags;
    struct str *mirrors;
    size_t n, mirror_count;
    if (!caller_may(CALLER(rq), MAY_GET, RESOURCE_CLUSTER, STR_NULL, no) ||
        !mirror_lags_list(face_of(rq)->broker, rq->arena, &lags, &n, no) ||
        !mirror_lags_mirrors(face_of(rq)->broker, rq->arena, &mirrors, &mirror_count, no))
        return false;
    mirror_state_write(w, lags, n, mirrors, mirror_count);
    return true;
}

static bool handle_mirror_report(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct report_mirror_req *h = header;
    struct mirror_lag *lags;
    struct mirror_audit_report audit;
    struct broker *b = face_of(rq)->broker;
    struct err err;
    size_t n;
    const struct json *json = json_parse_request(rq->arena, rq->cmd->body, &err);
    if (!mirror_lags_read(rq->arena, json, &lags, &n) || !mirror_audit_read(rq->arena, json, &audit))
        return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the report of a mirror");
    if (!mirror_lags_report(b, CALLER(rq), h->source, lags, n, no) ||
        (audit.topics && !mirror_lags_audited(b, CALLER(rq), h->source, &audit, no)) ||
        !mirror_lags_of_copies(b, rq->arena, &lags, &n, no))
        return false;
    mirror_lags_write(w, lags, n);
    return true;
}

/* The body has numeric addresses, separated by semicolons. Responds with the first host that may not connect. */
static bool handle_refused_host(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    struct net_addresses from;
    struct str refused = STR_LIT("");
    char text[64];
    if (!caller_may(CALLER(rq), MAY_GET, RESOURCE_CLUSTER, STR_NULL, no))
        return false;
    for (struct str rest = rq->cmd->body, one; refused.len == 0 && str_item(&rest, ';', &one);)
        if (net_addresses_begin(&from, one) && from.count && !open_to_allows(&from.list[0]))
            refused = net_address_host(&from.list[0], text);
    jw_object(w, JW("host", refused));
    return true;
}

static const struct rem_op rows[] = {
    {REM_CODE(FIND_REFUSED_HOST), FACE_WRITE(handle_refused_host), .lane = REM_LANE_WORKER},
    {REM_CODE(GET_MIRROR_LAGS), FACE_WRITE(handle_mirror_lags), .lane = REM_LANE_WORKER},
    {REM_CODE(REPORT_MIRROR_LAGS), FACE_WRITE(handle_mirror_report), .lane = REM_LANE_WORKER},
    {REM_CODE(UPDATE_BROKER_CONFIG), .fn = handle_update, .lane = REM_LANE_WORKER},
    {REM_CODE(GET_BROKER_CONFIG), .fn = handle_get, .lane = REM_LANE_WORKER},
    {REM_CODE(GET_HISTORY), FACE_WRITE(handle_values), .lane = REM_LANE_WORKER},
    {REM_CODE(GET_HISTORY_EVENTS), FACE_WRITE(handle_events), .lane = REM_LANE_WORKER},
    {REM_CODE(GET_HISTORY_MINUTES), FACE_WRITE(handle_minutes), .lane = REM_LANE_WORKER},
    {REM_CODE(EXCHANGE_BROKER_HA_INFO), .fn = handle_ha_info, .lane = REM_LANE_WORKER},
    {REM_CODE(GET_REPLICATION_TICKET), FACE_WRITE(handle_ticket)},
    {REM_CODE(NOTIFY_BROKER_ROLE_CHANGED), .fn = handle_role_changed},
    {REM_CODE(GET_BROKER_EPOCH_CACHE), FACE_WRITE(handle_epoch_cache), .lane = REM_LANE_WORKER},
    {REM_CODE(GET_BROKER_RUNTIME_INFO), FACE_WRITE(handle_runtime_info), .lane = REM_LANE_WORKER},
    {REM_CODE(GET_CROCKET_VERSION), FACE_WRITE(handle_version)},
    {REM_CODE(CLEAN_EXPIRED_CONSUMEQUEUE), FACE_WRITE(handle_clean_queues), .lane = REM_LANE_WORKER},
    {REM_CODE(VIEW_BROKER_STATS_DATA), FACE_WRITE(handle_view_stats), .lane = REM_LANE_WORKER},
    {REM_CODE(DELETE_EXPIRED_COMMITLOG), FACE_WRITE(handle_clean_log), .lane = REM_LANE_WORKER},
    {REM_CODE(CHECK_ROCKSDB_CQ_WRITE_PROGRESS), FACE_WRITE(handle_rocksdb_queues), .lane = REM_LANE_WORKER},
    {REM_CODE(GET_BROKER_HA_STATUS), FACE_WRITE(handle_ha_status), .lane = REM_LANE_URGENT},
    {REM_CODE(GET_COLD_DATA_FLOW_CTR_INFO), FACE_WRITE(handle_cold_data), .lane = REM_LANE_WORKER},
};
const struct face_rows admin_broker_rows = {rows, sizeof rows / sizeof rows[0]};
