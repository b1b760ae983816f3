/* Requests that list and cancel delayed messages. Their bodies are JSON: a query, or messages as a list has them. */
#include "broker/admin/delayed_list.h"
#include "broker/timer/cancel.h"
#include "serve/remoting/broker_face_int.h"
#include "wire/remoting/headers/headers_admin.h"

static bool handle_list(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct topic_req *h = header;
    const struct json *body = face_json(rq, no);
    struct delayed_query query = {h->topic, json_str(body, "key"), json_str(body, "id")};
    struct delayed_list list;
    if (!str_to_i32(json_str(body, "max"), &query.max))
        query.max = 0;
    if (body == NULL || !delayed_list(face_of(rq)->broker, CALLER(rq), &query, rq->arena, &list, no))
        return false;
    delayed_write_all(w, list.messages, list.count);
    jw_members(w, JW("total", list.total), JW("cancelled", list.cancelled), JW_BOOL("cut", list.is_cut));
    return true;
}

static bool handle_cancel(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct topic_req *h = header;
    const struct json *body = face_json(rq, no);
    struct delayed_message all[DELAYED_CANCEL_MAX];
    size_t n = 0;
    if (body == NULL)
        return false;
    JSON_EACH(one, json_get(body, "messages")) {
        if (n == DELAYED_CANCEL_MAX)
            return refuse(no, REFUSED_INVALID_PARAMETER, "a request cancels at most %d messages", DELAYED_CANCEL_MAX);
        all[n++] = delayed_read(one);
    }
    if (!messages_cancel(face_of(rq)->broker, CALLER(rq), h->topic, all, n, rq->arena, no))
        return false;
    delayed_write_all(w, all, n);
    return true;
}

static const struct rem_op rows[] = {
    {REM_CODE(LIST_DELAYED_MESSAGES), FACE_MEMBERS(handle_list), .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
    {REM_CODE(CANCEL_DELAYED_MESSAGES), FACE_MEMBERS(handle_cancel), .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
};
const struct face_rows admin_delayed_rows = {rows, sizeof rows / sizeof rows[0]};
