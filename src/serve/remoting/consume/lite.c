/* Requests to subscribe to lite topics. */
#include "broker/lite/lite_subscription.h"

#include "model/json_fields.h"
#include "serve/remoting/broker_face_int.h"

/* Reads where the consumption starts. As in Java, an option of type TIMESTAMP is ignored. */
static void read_begin(const struct json *option, struct lite_subscription *out)
{
    static const enum lite_begin policies[] = {LITE_GO_ON, LITE_FROM_MIN, LITE_FROM_MAX};
    struct str type = json_str(option, "type");
    out->value = json_i64(option, "value", 0);
    if (str_eqz(type, "POLICY") && out->value >= 0 && out->value < 3)
        out->begin = policies[out->value];
    else if (str_eqz(type, "OFFSET"))
        out->begin = LITE_FROM_OFFSET;
    else if (str_eqz(type, "TAIL_N"))
        out->begin = LITE_BACK;
}

/* Changes a client's subscription to lite topics as one item of the request says. Returns false if it is refused. */
static bool subscribe_one(struct rem_request *rq, const struct json *item, struct refusal *no)
{
    struct str *names;
    struct lite_subscription s = {
        .client_id = json_str(item, "clientId"),
        .group = json_str(item, "group"),
        .topic = json_str(item, "topic"),
    };
    if (str_blank(s.client_id) || str_blank(s.group) || str_blank(s.topic))
        return true;
    if (!lite_action_read(json_str(item, "action"), &s.action))
        return refuse(no, REFUSED_SYSTEM_ERROR, "the subscription of client %.*s has an unknown action",
                      STR_ARG(s.client_id));
    if (!body_read_texts(rq->arena, json_get(item, "liteTopicSet"), &names, &s.count))
        return refuse(no, REFUSED_SYSTEM_BUSY, "[OVERLOAD]system busy, out of memory for a subscription");
    s.lite_topics = names;
    read_begin(json_get(item, "offsetOption"), &s);
    return lite_subscribe(face_of(rq)->broker, CALLER(rq), &s, no);
}

static bool handle_subscribe(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    struct err err;
    if (rq->cmd->body.len == 0)
        return refuse(no, REFUSED_ILLEGAL_OPERATION, "Request body is null.");
    if (!face_body_is_utf8(rq, no))
        return false;
    const struct json *body = json_parse_request(rq->arena, rq->cmd->body, &err),
                      *set = json_get(body, "subscriptionSet");
    if (body == NULL)
        return refuse(no, REFUSED_SYSTEM_ERROR, "cannot read the subscriptions: %s", err.text);
    if (set == NULL || set->kind != JSON_ARRAY || set->count == 0)
        return refuse(no, REFUSED_ILLEGAL_OPERATION, "LiteSubscriptionCtlRequestBody is empty.");
    JSON_EACH(item, set) {
        if (!subscribe_one(rq, item, no))
            return false;
    }
    return true;
}

static const struct rem_op rows[] = {
    {REM_CODE(LITE_SUBSCRIPTION_CTL), FACE_WRITE(handle_subscribe), .lane = REM_LANE_WORKER,
     .operation = OP_CONSUMER_STATE},
};
const struct face_rows lite_rows = {rows, sizeof rows / sizeof rows[0]};
