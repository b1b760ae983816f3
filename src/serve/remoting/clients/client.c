/* Requests of clients and brokers: heartbeats, the members of a consumer group, checks of filters, filter servers. */
#include "base/log.h"
#include "broker/client/clients.h"
#include "broker/client/consumer_manager.h"
#include "broker/client/sdk_drain.h"
#include "broker/filter/filter_servers.h"
#include "broker/loop/handover.h"
#include "serve/backend/forward.h"
#include "serve/remoting/broker_face_int.h"
#include "serve/remoting/relay.h"
#include "wire/remoting/headers/headers_client.h"

/* Most clients ignore the response to a heartbeat, so only the log can say why a group has no members. */
static void refuse_heartbeat(struct rem_request *rq, const struct refusal *no)
{
    char from[64];
    net_address_format(rq->peer, from);
    LOG_LIMITED(LOG_WARN, "broker", "a heartbeat from %s is refused: %s", from, no->text);
    face_refuse(rq, no);
}

static bool read_heartbeat(struct rem_request *rq, struct heartbeat *h, struct refusal *no)
{
    struct err err;
    const struct json *body = json_parse_request(rq->arena, rq->cmd->body, &err);
    if (body == NULL)
        return refuse(no, REFUSED_SYSTEM_ERROR, "cannot read the heartbeat: %s", err.text);
    return heartbeat_read(rq->arena, body, h) ||
           refuse(no, REFUSED_SYSTEM_ERROR, "cannot read the heartbeat: not a JSON object, or out of memory");
}

static void handle_heartbeat(struct rem_request *rq, const void *header)
{
    struct caller c = face_caller(rq);
    struct heartbeat h;
    struct refusal no;
    bool again;
    if (rq->conn && rq->cmd->body.len > CLIENT_LONG_HEARTBEAT) {
        rem_to_worker(rq);
        return;
    }
    if (!read_heartbeat(rq, &h, &no)) {
        refuse_heartbeat(rq, &no);
        return;
    }
    int32_t language;
    struct msg_host sdk;
    if (str_to_i32(rem_ext(rq->cmd, RELAYED_SDK), &language)) {
        c.face = &relayed_sdk_face;
        c.language = (uint8_t)language;
        c.version = CLIENT_SDK_VERSION;
        if (msg_id_parse(rem_ext(rq->cmd, CLIENT_SDK_ADDRESS), &sdk, &(int64_t){0}) &&
            access_knows_server(broker_access(face_of(rq)->broker), rq->peer))
            c.client = &sdk;
    }
    if (!client_heartbeat(face_of(rq)->broker, &c, &h, &again, &no)) {
        refuse_heartbeat(rq, &no);
        return;
    }
    struct rem_frame f;
    rem_reply_begin(rq, &f, RESP_SUCCESS);
    rem_frame_bool(&f, "IS_SUPPORT_HEART_BEAT_V2", true);
    rem_frame_bool(&f, "IS_SUB_CHANGE", again);
    rem_reply_end(rq, &f, STR_NULL, STR_NULL);
}

static bool handle_unregister(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct unregister_client_req *h = header;
    struct caller c = face_caller(rq);
    return client_unregister(face_of(rq)->broker, &c, h->client_id, h->producer_group, h->consumer_group, no);
}

static void write_consumer_ids(struct buf *out, const struct consumer_client *clients, size_t n)
{
    struct jw w = jw_to(out);
    jw_begin_object(&w);
    jw_karray(&w, "consumerIdList");
    for (size_t i = 0; i < n; i++)
        jw_str(&w, clients[i].client_id);
    jw_end_array(&w);
    jw_end_object(&w);
}

static void handle_consumer_list(struct rem_request *rq, const void *header)
{
    const struct consumer_group_req *h = header;
    struct caller c = face_caller(rq);
    struct refusal no;
    struct str ids;
    if (relay_for_handover(face_of(rq)->backend, face_of(rq)->broker, rq, h->consumer_group, STR_NULL))
        return;
    if (!consumer_list(face_of(rq)->broker, &c, h->consumer_group, rq->arena, write_consumer_ids, &ids, &no)) {
        /* The Go client treats a refusal as an empty group and gives up all its queues; without an answer it keeps
         * them. It asks brokers that are new in the route before it sends them a heartbeat. */
        if (rq->cmd->language == REM_LANG_GO && no.code == REFUSED_SYSTEM_ERROR)
            rem_no_answer(rq);
        else
            face_refuse(rq, &no);
        return;
    }
    rem_reply_body(rq, RESP_SUCCESS, ids);
}

static bool handle_check_config(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    struct caller c = face_caller(rq);
    struct subscription_data sub;
    const struct json *body = json_parse_request(rq->arena, rq->cmd->body, NULL);
    /* A request without subscription data is for a subscription by tags, which is always valid. */
    (void)subscription_data_read(rq->arena, json_get(body, "subscriptionData"), &sub);
    return client_check_filter(face_of(rq)->broker, &c, json_str(body, "group"), &sub, no);
}

static void handle_filter_server(struct rem_request *rq, const void *header)
{
    const struct register_filter_server_req *h = header;
    const struct broker_conf *conf = broker_configuration(face_of(rq)->broker);
    struct refusal no;
    if (face_refused(rq, filter_server_register(face_of(rq)->broker, CALLER(rq), h->filter_server_addr, &no), &no))
        return;
    struct rem_frame f;
    rem_reply_begin(rq, &f, RESP_SUCCESS);
    rem_frame_str(&f, "brokerName", str_from(conf->brokerName));
    rem_frame_i64(&f, "brokerId", conf->brokerId);
    rem_reply_end(rq, &f, STR_NULL, STR_NULL);
}

static bool handle_drain_sdks(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct backend *be = face_of(rq)->backend;
    sdk_drain_begin(face_of(rq)->broker); /* also where SDKs get no lists: machines that stop together see it */
    if (be->sdks.arg && backend_is_listed(be))
        jw_ki64(w, "longestRenewedMs", be->sdks.longest_renewed_ms(be->sdks.arg));
    return true;
}

static const struct rem_op rows[] = {
    {REM_CODE(REGISTER_FILTER_SERVER), .fn = handle_filter_server},
    {REM_CODE(DRAIN_SDKS), FACE_MEMBERS(handle_drain_sdks)},
    {REM_CODE(HEART_BEAT), .fn = handle_heartbeat},
    {REM_CODE(UNREGISTER_CLIENT), FACE_WRITE(handle_unregister)},
    {REM_CODE(GET_CONSUMER_LIST_BY_GROUP), .fn = handle_consumer_list},
    {REM_CODE(CHECK_CLIENT_CONFIG), FACE_WRITE(handle_check_config)},
};
const struct face_rows client_rows = {rows, sizeof rows / sizeof rows[0]};
