/* Queue assignment by the broker, for consumers that do not rebalance themselves. These requests run on workers,
 * because they ask a name server. */
#include "broker/pop/assignment.h"

#include "model/message_queue.h"
#include "serve/remoting/broker_face_int.h"

static void write_assignment(struct jw *w, const struct assignment *as, struct str topic)
{
    jw_begin_object(w);
    if (as->queues) {
        jw_karray(w, "messageQueueAssignments");
        for (size_t i = 0; i < as->count; i++) {
            jw_begin_object(w);
            jw_key(w, STR_LIT("messageQueue"));
            message_queue_write(w, &(struct message_queue){topic, as->queues[i].broker_name, as->queues[i].queue_id});
            jw_kstr(w, "mode", str_from(request_mode_name(as->mode)));
            jw_end_object(w);
        }
        jw_end_array(w);
    }
    jw_end_object(w);
}

static bool handle_query(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct json *j = json_parse_request(rq->arena, rq->cmd->body, NULL);
    const struct assign_args args = {
        .topic = json_str(j, "topic"),
        .group = json_str(j, "consumerGroup"),
        .client_id = json_str(j, "clientId"),
        .strategy = json_str(j, "strategyName"),
        .broadcast = str_eqz(json_str(j, "messageModel"), "BROADCASTING"),
    };
    struct assignment as;
    if (args.topic.len == 0 || args.group.len == 0)
        return refuse(no, REFUSED_SYSTEM_ERROR, "the body has no topic or no consumerGroup");
    if (!face_body_is_utf8(rq, no) || !assign(face_of(rq)->broker, CALLER(rq), &args, rq->arena, &as, no))
        return false;
    write_assignment(w, &as, args.topic);
    return true;
}

static bool handle_set(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct json *j = json_parse_request(rq->arena, rq->cmd->body, NULL);
    return face_body_is_utf8(rq, no) &&
           request_mode_set(face_of(rq)->broker, CALLER(rq), json_str(j, "topic"), json_str(j, "consumerGroup"),
                            json_str(j, "mode"), json_i64(j, "popShareQueueNum", 0), no);
}

static bool handle_all(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    struct group_request_mode *all;
    size_t n;
    if (!request_mode_all(face_of(rq)->broker, CALLER(rq), rq->arena, &all, &n, no))
        return false;
    /* Crocket's tools can ask for those of one topic, with the body {"topic":TOPIC}. */
    const struct str topic =
        json_str(rq->cmd->body.len ? json_parse_request(rq->arena, rq->cmd->body, NULL) : NULL, "topic");
    size_t chosen = 0;
    for (size_t i = 0; i < n; i++)
        if (topic.len == 0 || str_eq(all[i].topic, topic))
            all[chosen++] = all[i];
    request_modes_write(w, all, chosen);
    return true;
}

static const struct rem_op rows[] = {
    {REM_CODE(QUERY_ASSIGNMENT), FACE_WRITE(handle_query), .lane = REM_LANE_WORKER},
    {REM_CODE(SET_MESSAGE_REQUEST_MODE), FACE_WRITE(handle_set), .lane = REM_LANE_WORKER},
    {REM_CODE(GET_ALL_MESSAGE_REQUEST_MODE), FACE_WRITE(handle_all), .lane = REM_LANE_WORKER},
};
const struct face_rows assignment_rows = {rows, sizeof rows / sizeof rows[0]};
