/* Requests to the name server about its key-value table and its configuration. */
#include "base/conf/conf_line.h"
#include "serve/backend/own_readiness.h"
#include "serve/remoting/namesrv/face_int.h"
#include "wire/remoting/headers/headers_namesrv.h"

/* ---- key-value table ---- */

static bool pin(struct rem_request *rq, struct str topic, struct str list, struct refusal *no)
{
    return routes_pin(namesrv_of(rq)->routes, rq->arena, topic, list, rq->cmd->language == REM_LANG_JAVA, no);
}

static bool put_kv(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct kv_config_req *h = header;
    struct namesrv *ns = namesrv_of(rq);
    if (str_eq(h->kv_namespace, KV_NAMESPACE_ORDER) && !str_is_null(h->value))
        return pin(rq, h->key, h->value, no);
    return kv_config_put(ns->kv, h->kv_namespace, h->key, h->value, no);
}

static void get_kv(struct rem_request *rq, const void *header)
{
    const struct kv_config_req *h = header;
    struct kv_config_resp answer;
    struct refusal no;
    if (kv_config_get(namesrv_of(rq)->kv, rq->arena, h->kv_namespace, h->key, &answer.value, &no))
        rem_reply_header(rq, &kv_config_resp_schema, &answer, STR_NULL);
    else
        face_refuse(rq, &no);
}

static bool delete_kv(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct kv_config_req *h = header;
    if (str_eq(h->kv_namespace, KV_NAMESPACE_ORDER))
        return pin(rq, h->key, STR_NULL, no);
    return kv_config_delete(namesrv_of(rq)->kv, h->kv_namespace, h->key, no);
}

static bool list_kv(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct kv_config_req *h = header;
    struct kv_table table;
    if (!kv_config_list(namesrv_of(rq)->kv, rq->arena, h->kv_namespace, &table, no))
        return false;
    kv_table_write(w, &table);
    return true;
}

/* ---- reading and changing the configuration ---- */

static void get_config(struct rem_request *rq, const void *header)
{
    struct buf text = {0};
    struct rem_frame f;
    namesrv_print_config(namesrv_of(rq), &text);
    if (buf_ok(&text)) {
        rem_reply_begin(rq, &f, RESP_SUCCESS);
        rem_frame_str(&f, "crocketVersion", STR_LIT(CROCKET_VERSION));
        rem_frame_str(&f, "hasUsers", str_from(namesrv_of(rq)->founders ? "true" : "false"));
        rem_reply_end(rq, &f, STR_NULL, buf_str(&text));
    } else {
        rem_reply(rq, RESP_SYSTEM_ERROR, "out of memory for the configuration");
    }
    buf_free(&text);
}

static void update_config(struct rem_request *rq, const void *header)
{
    struct properties values = {0};
    struct buf note = {0};
    struct refusal no;
    int rc = properties_parse(rq->arena, rq->cmd->body, &values, NULL);
    for (size_t i = 0; rc == 0 && i < values.count; i++)
        values.items[i].value =
            conf_plain_value(&namesrv_conf_table, values.items[i].key, values.items[i].value, rq->arena);
    if (rq->cmd->body.len == 0)
        rem_reply(rq, RESP_SUCCESS, NULL);
    else if (rc < 0)
        rem_reply(rq, RESP_SYSTEM_ERROR, "string2Properties error");
    else if (namesrv_update_config(namesrv_of(rq), rq->peer, &values, &note, &no))
        rem_reply(rq, RESP_SUCCESS, "%.*s", STR_ARG(buf_str(&note)));
    else
        face_refuse(rq, &no);
    buf_free(&note);
}

/* ---- settings that the machines of --peers share ---- */

static bool shared_settings(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct shared_settings_req *h = header;
    const struct namesrv_cluster *c = &namesrv_of(rq)->cluster;
    const struct namesrv_fetch f = {h->sender, face_cluster_id(rq), h->own, h->known};
    if (c->serve_settings == NULL)
        return refuse(no, REFUSED_SYSTEM_ERROR, "this name server runs without --peers, so it shares no settings");
    jw_begin_object(w);
    bool served = c->serve_settings(c->arg, &f, w, no);
    jw_end_object(w);
    return served;
}

static void write_ignored(const struct namesrv *ns, struct jw *w)
{
    struct buf about = {0};
    jw_kobject(w, "ignoredKeys");
    for (const struct conf_ignored *line = ns->ignored; line; line = line->next) {
        if (line->key)
            jw_kbool(w, line->key->name, true);
        if (ns->tells_ignored)
            conf_ignored_tell(line, line->table == &namesrv_conf_table ? &ns->conf : line->conf, &about);
    }
    jw_end_object(w);
    jw_kstr(w, "ignoredLines", buf_str(&about));
    buf_free(&about);
}

static bool settings_state(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct settings_state_req *h = header;
    const struct namesrv_cluster *c = &namesrv_of(rq)->cluster;
    jw_begin_object(w);
    if (c->settings_state)
        c->settings_state(c->arg, h->server, h->key, w);
    write_ignored(namesrv_of(rq), w);
    jw_end_object(w);
    return true;
}

/* ---- readiness ---- */

/* Runs on the loop: the worker writes files, and so hangs with the disk. */
static bool get_readiness(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    struct readiness_report r;
    own_readiness(&r);
    const struct health_report *health = &r.machine.report;
    jw_object(w, JW("readiness", readiness_name(r.readiness)), JW("health", health_name(health->verdict)),
              JW("disk", str_from(health->disk)), JW("diskWaitMillis", health->disk_wait_ms),
              JW_BOOL("diskNearlyFull", health->disk_is_nearly_full), JW_BOOL("hasServed", r.machine.has_served));
    return true;
}

/* Admission has checked them. */
static void check_permissions(struct rem_request *rq, const void *header)
{
    rem_reply(rq, RESP_SUCCESS, NULL);
}

const struct rem_op namesrv_admin_rows[] = {
    {REM_CODE(CHECK_PERMISSIONS), .fn = check_permissions, .lane = REM_LANE_WORKER},
    {REM_CODE(PUT_KV_CONFIG), FACE_WRITE(put_kv), .lane = REM_LANE_WORKER},
    {REM_CODE(GET_KV_CONFIG), .fn = get_kv},
    {REM_CODE(DELETE_KV_CONFIG), FACE_WRITE(delete_kv), .lane = REM_LANE_WORKER},
    {REM_CODE(GET_KVLIST_BY_NAMESPACE), FACE_WRITE(list_kv)},
    {REM_CODE(UPDATE_NAMESRV_CONFIG), .fn = update_config, .lane = REM_LANE_WORKER},
    {REM_CODE(GET_NAMESRV_CONFIG), .fn = get_config, .lane = REM_LANE_WORKER},
    {REM_CODE(GET_SHARED_SETTINGS), FACE_WRITE(shared_settings), .lane = REM_LANE_WORKER},
    {REM_CODE(GET_SETTINGS_STATE), FACE_WRITE(settings_state), .lane = REM_LANE_WORKER},
    {REM_CODE(GET_READINESS), FACE_WRITE(get_readiness)},
};
const size_t namesrv_admin_row_count = sizeof namesrv_admin_rows / sizeof namesrv_admin_rows[0];
