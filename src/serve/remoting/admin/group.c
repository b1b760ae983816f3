/* Administration of subscription groups. */
#include "broker/admin/group_admin.h"
#include "broker/group/group_selection.h"
#include "broker/group/subscription_group.h"
#include "broker/loop/consume_rate.h"
#include "model/json_fields.h"
#include "serve/remoting/broker_face_int.h"
#include "serve/remoting/change_note.h"
#include "wire/remoting/headers/headers_admin.h"

#include <stdlib.h>

/* Reads a subscription group. If the JSON value is not an object, the group has no name, and the service refuses it.
 * Returns false with the refusal if memory runs out. */
static bool read_group(struct rem_request *rq, const struct json *json, struct group_config *out, struct refusal *no)
{
    return group_config_read(rq->arena, json, out) || !body_is_object(json) ||
           refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the subscription group %.*s", STR_ARG(out->name));
}

/* Crocket's tools say whether they set a retry policy. Java's send it with every change, and lists of groups are copies. */
static void note_policy(struct rem_request *rq, struct group_config *g, bool may_set)
{
    if (CALLER(rq)->language == REM_LANG_JAVA)
        g->policy_for_pulls |= group_policy_is_set(broker_groups(face_of(rq)->broker), g, may_set);
}

static bool create_group(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct json *body = face_json(rq, no);
    struct group_config group;
    if (body == NULL || !read_group(rq, body, &group, no))
        return false;
    note_policy(rq, &group, true);
    const struct noted_config before = noted_config(rq, NOTED_GROUP, group.name);
    if (!group_update(face_of(rq)->broker, CALLER(rq), &group, no))
        return false;
    note_config_change(rq, &before);
    return true;
}

static bool create_groups(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct json *body = face_json(rq, no), *list = json_get(body, "groupConfigList");
    struct group_config *groups;
    size_t n = 0;
    if (body == NULL)
        return false;
    if (!body_array(rq->arena, list, sizeof *groups, &groups))
        return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the group list");
    JSON_EACH(item, list) {
        if (!read_group(rq, item, &groups[n], no))
            return false;
        note_policy(rq, &groups[n++], false);
    }
    struct noted_config before[NOTED_MOST];
    for (size_t i = 0; i < n && i < NOTED_MOST; i++)
        before[i] = noted_config(rq, NOTED_GROUP, groups[i].name);
    if (!groups_update(face_of(rq)->broker, CALLER(rq), groups, n, no))
        return false;
    for (size_t i = 0; i < n && i < NOTED_MOST; i++)
        note_config_change(rq, &before[i]);
    return true;
}

static bool delete_group(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct delete_group_req *h = header;
    return groups_remove(face_of(rq)->broker, CALLER(rq), &h->group_name, 1, h->clean_offset, no);
}

static bool delete_groups(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct json *body = face_json(rq, no);
    struct str *names;
    size_t n, blank = 0;
    if (body == NULL)
        return false;
    if (!body_read_texts(rq->arena, json_get(body, "groupNameList"), &names, &n))
        return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the group list");
    for (size_t i = 0; i < n; i++)
        blank += str_blank(names[i]);
    if (n == 0 || blank)
        return refuse(no, REFUSED_INVALID_PARAMETER,
                      n ? "groupNameList has a blank name" : "groupNameList has no group");
    return groups_remove(face_of(rq)->broker, CALLER(rq), names, n, json_bool(body, "cleanOffset", false), no);
}

static bool delete_from_topic(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct topic_group_req *h = header;
    return group_leave_topic(face_of(rq)->broker, CALLER(rq), h->group, h->topic, no);
}

/* Crocket's tools can ask for a part, with the body {"topic":TOPIC,"groups":[NAME]}. */
static bool list_groups(struct rem_request *rq, struct group_config_wrapper *out, struct refusal *no)
{
    const struct json *body = rq->cmd->body.len ? json_parse_request(rq->arena, rq->cmd->body, NULL) : NULL;
    struct group_selection s = {json_str(body, "topic")};
    if (s.topic.len == 0)
        return groups_list(face_of(rq)->broker, CALLER(rq), rq->arena, out, no);
    if (!body_read_texts(rq->arena, json_get(body, "groups"), &s.names, &s.count))
        return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the group list");
    /* A name that is given many times must not multiply the response. */
    if (s.count)
        qsort(s.names, s.count, sizeof *s.names, str_order);
    size_t distinct = 0;
    for (size_t i = 0; i < s.count; i++)
        if (s.names[i].len && (distinct == 0 || !str_eq(s.names[distinct - 1], s.names[i])))
            s.names[distinct++] = s.names[i];
    s.count = distinct;
    return groups_list_some(face_of(rq)->broker, CALLER(rq), &s, rq->arena, out, no);
}

static void all_group_config(struct rem_request *rq, const void *header)
{
    const struct all_group_config_req *h = header;
    struct group_config_wrapper t;
    struct refusal no;
    struct buf body = {0};
    if (face_refused(rq, list_groups(rq, &t, &no), &no))
        return;
    size_t total = t.group_count, from;
    t.group_count = face_page(rq, &(struct face_page){h->seq, h->max, h->data_version}, &t.data_version, total, &from);
    t.groups += from;
    struct jw w = jw_to(&body);
    group_config_wrapper_write(&w, &t);
    struct rem_frame f;
    rem_reply_begin(rq, &f, buf_ok(&body) ? RESP_SUCCESS : RESP_SYSTEM_ERROR);
    rem_frame_i64(&f, "totalGroupNum", (int64_t)total);
    rem_reply_end(rq, &f, buf_ok(&body) ? STR_NULL : STR_LIT("out of memory for the groups"), buf_str(&body));
    buf_free(&body);
}

static bool get_group(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct group_req *h = header;
    struct group_config *group;
    const bool may_create = !str_eqz(h->only_existing, "true");
    if (!group_config_get(face_of(rq)->broker, CALLER(rq), h->group, may_create, rq->arena, &group, no))
        return false;
    group_config_write(w, group);
    return true;
}

/* Changes whether a group may read a topic. Without the field "readable", the request only asks for the current
 * state. */
static bool handle_reading(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct group_forbidden_req *h = header;
    enum group_reading change = str_is_null(h->readable)                ? GROUP_READING_AS_IT_IS
                                : str_ieq(h->readable, STR_LIT("true")) ? GROUP_READING_ALLOWED
                                                                        : GROUP_READING_FORBIDDEN;
    bool readable;
    if (!group_reading(face_of(rq)->broker, CALLER(rq), h->group, h->topic, change, &readable, no))
        return false;
    jw_members(w, JW("group", h->group), JW_BOOL("readable", readable), JW("topic", h->topic));
    return true;
}

static bool rate_claims(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct json *request = rq->cmd->body.len ? face_json(rq, no) : NULL;
    return (request || rq->cmd->body.len == 0) && consume_rates_claims(face_of(rq)->broker, CALLER(rq), request, w, no);
}

/* Workers may be busy for longer than the other broker waits, so only the claims of very many groups go there. */
static void handle_rate_claims(struct rem_request *rq, const void *header)
{
    enum { LONG_REQUEST = 4096 };
    if (rq->conn && rq->cmd->body.len > LONG_REQUEST)
        rem_to_worker(rq);
    else
        face_write_members(rq, header);
}

static const struct rem_op rows[] = {
    {REM_CODE(GET_RATE_CLAIMS), .fn = handle_rate_claims, .write = rate_claims},
    {REM_CODE(UPDATE_AND_CREATE_SUBSCRIPTIONGROUP), FACE_WRITE(create_group), .lane = REM_LANE_WORKER},
    {REM_CODE(GET_ALL_SUBSCRIPTIONGROUP_CONFIG), .fn = all_group_config, .lane = REM_LANE_WORKER},
    {REM_CODE(DELETE_SUBSCRIPTIONGROUP), FACE_WRITE(delete_group), .lane = REM_LANE_WORKER},
    {REM_CODE(DELETE_GROUP_FROM_TOPIC), FACE_WRITE(delete_from_topic), .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
    {REM_CODE(DELETE_SUBSCRIPTION_GROUP_LIST), FACE_WRITE(delete_groups), .lane = REM_LANE_WORKER},
    {REM_CODE(UPDATE_AND_CREATE_SUBSCRIPTIONGROUP_LIST), FACE_WRITE(create_groups), .lane = REM_LANE_WORKER},
    {REM_CODE(GET_SUBSCRIPTIONGROUP_CONFIG), FACE_WRITE(get_group), .lane = REM_LANE_WORKER},
    {REM_CODE(UPDATE_AND_GET_GROUP_FORBIDDEN), FACE_MEMBERS(handle_reading), .lane = REM_LANE_WORKER},
};
const struct face_rows admin_group_rows = {rows, sizeof rows / sizeof rows[0]};
