/* Requests to the name server for routes and lists of topics. */
#include "serve/remoting/namesrv/face_int.h"
#include "wire/remoting/headers/headers_namesrv.h"

enum {
    VERSION_STRICT_JSON = 401, /* clients read strict JSON since 4.9.4 */
};

/* ---- reading routes ---- */

static void write_fastjson(const struct topic_route *route, struct buf *out)
{
    struct jw w = jw_to(out);
    topic_route_write(&w, route, false);
}

static void write_strict(const struct topic_route *route, struct buf *out)
{
    struct jw w = jw_to(out);
    w.escape_non_ascii = true;
    topic_route_write(&w, route, true);
}

void namesrv_port_set_forms(struct namesrv_port *p)
{
    p->fastjson = (struct route_form){0, write_fastjson, p->broker_host};
    p->strict_json = (struct route_form){1, write_strict, p->broker_host};
}

/* Returns the zone to which the client wants to limit the route, or a null string. */
static struct str wanted_zone(const struct rem_command *cmd)
{
    if (!str_ieq(rem_ext(cmd, NAMESRV_EXT_ZONE_MODE), STR_LIT("true")))
        return STR_NULL;
    struct str zone = rem_ext(cmd, NAMESRV_EXT_ZONE_NAME);
    return str_blank(zone) ? STR_NULL : zone;
}

static void get_route(struct rem_request *rq, const void *header)
{
    const struct get_route_req *h = header;
    const struct rem_command *cmd = rq->cmd;
    struct str zone = wanted_zone(cmd), answer;
    /* As in Java, routes limited to one zone are never strict JSON. */
    bool strict = str_is_null(zone) && (cmd->version >= VERSION_STRICT_JSON || h->accept_standard_json_only);
    const struct route_form *form = strict ? &namesrv_port_of(rq)->strict_json : &namesrv_port_of(rq)->fastjson;
    struct refusal no;
    /* Go's client asks its name servers in turn, believes any response, and tries the next only after a call without one. */
    if (rq->is_cut_off && cmd->language == REM_LANG_GO && rq->conn) {
        rem_no_answer(rq);
        net_conn_close(rq->conn, "this name server is cut off");
        return;
    }
    if (away_takes(namesrv_face_of(rq)->away, rq, h->topic, form) ||
        early_requests_take(namesrv_face_of(rq)->early, rq, h->topic, zone, form))
        return;
    if (routes_find(namesrv_of(rq)->routes, rq->arena, h->topic, zone, form, &answer, &no))
        namesrv_reply_brokers(rq, NULL, NULL, answer);
    else
        face_refuse(rq, &no);
}

/* ---- lists of topics ---- */

static bool list_topics(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    int32_t code = rq->cmd->code;
    enum routes_topics which = code == REQ_GET_UNIT_TOPIC_LIST                  ? ROUTES_UNIT
                               : code == REQ_GET_HAS_UNIT_SUB_TOPIC_LIST        ? ROUTES_UNIT_SUB
                               : code == REQ_GET_HAS_UNIT_SUB_UNUNIT_TOPIC_LIST ? ROUTES_UNIT_SUB_NOT_UNIT
                                                                                : ROUTES_ALL;
    struct topic_list list;
    if (!routes_topics(namesrv_of(rq)->routes, rq->arena, which, &list, no))
        return false;
    topic_list_write(w, &list);
    return true;
}

static bool get_topics_by_cluster(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct topics_by_cluster_req *h = header;
    struct topic_list list;
    if (!routes_topics_of_cluster(namesrv_of(rq)->routes, rq->arena, h->cluster, &list, no))
        return false;
    topic_list_write(w, &list);
    return true;
}

static bool get_system_topics(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    struct topic_list list;
    if (!routes_system_topics(namesrv_of(rq)->routes, rq->arena, &list, no))
        return false;
    if (!route_address_set_host(rq->arena, &list.broker_addr, namesrv_port_of(rq)->broker_host))
        return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the list of topics");
    topic_list_write(w, &list);
    return true;
}

/* ---- changing routes ---- */

static void delete_topic(struct rem_request *rq, const void *header)
{
    const struct namesrv_topic_req *h = header;
    routes_delete_topic(namesrv_of(rq)->routes, h->topic, h->cluster_name);
    rem_reply(rq, RESP_SUCCESS, NULL);
}

static bool register_topic(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct namesrv_topic_req *h = header;
    struct topic_route route;
    struct err err = {0};
    struct json *json = json_parse_request(rq->arena, rq->cmd->body, &err);
    if (json == NULL || !topic_route_read(rq->arena, json, &route))
        return refuse(no, REFUSED_SYSTEM_ERROR, "the body is not a route of topic %.*s: %s", STR_ARG(h->topic),
                      json ? "expected an object with queueDatas" : err.text);
    return routes_register_topic(namesrv_of(rq)->routes, h->topic, route.queues, route.queue_count, no);
}

const struct rem_op namesrv_route_rows[] = {
    {REM_CODE(GET_ROUTEINFO_BY_TOPIC), .fn = get_route},
    {REM_CODE(GET_ALL_TOPIC_LIST_FROM_NAMESERVER), FACE_WRITE(list_topics), .lane = REM_LANE_WORKER},
    {REM_CODE(GET_TOPICS_BY_CLUSTER), FACE_WRITE(get_topics_by_cluster), .lane = REM_LANE_WORKER},
    {REM_CODE(GET_SYSTEM_TOPIC_LIST_FROM_NS), FACE_WRITE(get_system_topics), .lane = REM_LANE_WORKER},
    {REM_CODE(GET_UNIT_TOPIC_LIST), FACE_WRITE(list_topics), .lane = REM_LANE_WORKER},
    {REM_CODE(GET_HAS_UNIT_SUB_TOPIC_LIST), FACE_WRITE(list_topics), .lane = REM_LANE_WORKER},
    {REM_CODE(GET_HAS_UNIT_SUB_UNUNIT_TOPIC_LIST), FACE_WRITE(list_topics), .lane = REM_LANE_WORKER},
    {REM_CODE(DELETE_TOPIC_IN_NAMESRV), .fn = delete_topic, .lane = REM_LANE_WORKER},
    {REM_CODE(REGISTER_TOPIC_IN_NAMESRV), FACE_WRITE(register_topic), .lane = REM_LANE_WORKER},
};
const size_t namesrv_route_row_count = sizeof namesrv_route_rows / sizeof namesrv_route_rows[0];
