/* Requests of brokers and tools to a controller. */
#include "base/log.h"
#include "model/times.h"
#include "serve/remoting/controller/face_int.h"
#include "wire/remoting/internal_address.h"

#include <stdio.h>
#include <stdlib.h>

/* ---- answers, which are sent when the other controllers have a change ---- */

struct controller_answer {
    struct rem_token token;
    struct controller *controller;
    /* Writes the header fields and the body of the answer. `set` is NULL if the controller does not know the broker
     * name. */
    void (*write)(const struct controller_answer *a, struct rem_frame *f, struct buf *body,
                  const struct replica_set *set);
    struct str names; /* broker names in a GET_SYNC_STATE_DATA request */
};

/* Returns whether the answer contains the state of the broker's group. It does even after an election that changed
 * nothing, so that the elected broker gets all data that it needs. */
static bool has_content(const struct refusal *no, const struct replica_set *s)
{
    return no->code == REFUSED_NOT || (no->code == REFUSED_CONTROLLER_MASTER_STILL_EXIST && s);
}

static void write_answer(void *arg, const struct replica_set *set, const struct refusal *no)
{
    struct controller_answer *a = arg;
    struct rem_frame f;
    struct buf body = {0};
    if (!has_content(no, set)) {
        face_refuse_later(&a->token, no);
    } else if (rem_token_begin(&a->token, &f, code_of_refusal(no->code))) {
        if (a->write)
            a->write(a, &f, &body, set);
        rem_token_end(&a->token, &f, no->code ? str_from(no->text) : STR_NULL, body.len ? buf_str(&body) : STR_NULL);
    }
    buf_free(&body);
    free((void *)(uintptr_t)a->names.ptr);
    free(a);
}

static void ask_controller(struct rem_request *rq, struct controller_request *wish,
                           void (*write)(const struct controller_answer *, struct rem_frame *, struct buf *,
                                         const struct replica_set *),
                           struct str names)
{
    struct controller_answer *a = calloc(1, sizeof *a);
    if (a == NULL) {
        rem_reply(rq, RESP_SYSTEM_ERROR, "out of memory");
        return;
    }
    if (names.len)
        a->names = str_make(str_dupz(names), names.len);
    a->controller = controller_of(rq);
    a->token = rem_later(rq);
    a->write = write;
    wish->conn = rq->ref;
    controller_ask(a->controller, wish, write_answer, a);
}

/* ---- assigning broker ids ---- */

static void write_next_id(const struct controller_answer *a, struct rem_frame *f, struct buf *body,
                          const struct replica_set *s)
{
    const struct broker_id_resp none = {.next_broker_id = FIRST_BROKER_ID},
                                h = s ? (struct broker_id_resp){s->cluster, s->name, s->next_id} : none;
    rem_schema_write(&broker_id_resp_schema, &h, f);
}

static void get_next_id(struct rem_request *rq, const void *header)
{
    const struct broker_id_req *h = header;
    struct controller_request wish = {.wish = WISH_LOOK, .name = h->broker_name, .joins = h->only_group};
    ask_controller(rq, &wish, write_next_id, STR_NULL);
}

static void write_names(const struct controller_answer *a, struct rem_frame *f, struct buf *body,
                        const struct replica_set *s)
{
    const struct broker_id_resp h = {s->cluster, s->name, -1};
    rem_schema_write(&broker_id_resp_schema, &h, f);
}

static void apply_id(struct rem_request *rq, const void *header)
{
    const struct broker_id_req *h = header;
    struct controller_request wish = {.wish = WISH_APPLY_ID,
                                      .cluster = h->cluster_name,
                                      .name = h->broker_name,
                                      .id = h->applied_broker_id,
                                      .check_code = h->register_check_code,
                                      .joins = h->only_group};
    ask_controller(rq, &wish, write_names, STR_NULL);
}

/* ---- registrations and elections ---- */

static void write_role(const struct controller_answer *a, struct rem_frame *f, struct buf *body,
                       const struct replica_set *s)
{
    const struct replica_role h = controller_role(s);
    rem_schema_write(&replica_role_schema, &h, f);
    controller_write_in_sync(body, a->controller, s);
}

/* Writes the answer to a registration. It contains the master only if that is alive; otherwise the broker asks to be
 * elected. */
static void write_registered(const struct controller_answer *a, struct rem_frame *f, struct buf *body,
                             const struct replica_set *s)
{
    struct replica_role h = {.master_broker_id = NO_BROKER, .master_epoch = -1, .sync_state_set_epoch = -1};
    if (controller_is_alive(a->controller, s, s->master))
        h = controller_role(s);
    h.cluster_name = s->cluster;
    h.broker_name = s->name;
    rem_schema_write(&replica_role_schema, &h, f);
    controller_write_in_sync(body, a->controller, s);
}

static void register_broker(struct rem_request *rq, const void *header)
{
    const struct controller_register_req *h = header;
    struct controller_request wish = {.wish = WISH_REGISTER,
                                      .cluster = h->cluster_name,
                                      .name = h->broker_name,
                                      .id = h->broker_id,
                                      .address = h->broker_address,
                                      .process = h->process};
    ask_controller(rq, &wish, write_registered, STR_NULL);
}

static void get_replica_info(struct rem_request *rq, const void *header)
{
    const struct broker_name_req *h = header;
    ask_controller(rq, &(struct controller_request){.wish = WISH_KNOWN, .name = h->broker_name}, write_role, STR_NULL);
}

static void write_elected(const struct controller_answer *a, struct rem_frame *f, struct buf *body,
                          const struct replica_set *s)
{
    const struct replica_role h = controller_role(s);
    rem_schema_write(&replica_role_schema, &h, f);
    controller_write_elected(body, a->controller, s);
}

static void elect_master(struct rem_request *rq, const void *header)
{
    const struct elect_master_req *h = header;
    struct controller_request wish = {.wish = WISH_ELECT,
                                      .cluster = h->cluster_name,
                                      .name = h->broker_name,
                                      .id = h->broker_id,
                                      .designated = h->designate_elect};
    ask_controller(rq, &wish, write_elected, STR_NULL);
}

/* ---- changes of the in-sync set ---- */

static void write_altered(const struct controller_answer *a, struct rem_frame *f, struct buf *body,
                          const struct replica_set *s)
{
    const struct alter_sync_set_resp h = {s->in_sync_epoch};
    rem_schema_write(&alter_sync_set_resp_schema, &h, f);
    controller_write_in_sync(body, a->controller, s);
}

static void alter_in_sync(struct rem_request *rq, const void *header)
{
    const struct alter_sync_set_req *h = header;
    struct refusal no;
    const struct json *json = face_json(rq, &no), *ids = json_get(json, "syncStateSet");
    struct controller_request wish = {.wish = WISH_IN_SYNC,
                                      .name = h->broker_name,
                                      .id = h->master_broker_id,
                                      .master_epoch = h->master_epoch,
                                      .in_sync_epoch = (int32_t)json_i64(json, "syncStateSetEpoch", -1)};
    if (face_refused(rq, json, &no))
        return;
    wish.ids.ids = arena_alloc(rq->arena, ((ids ? ids->count : 0) + 1) * sizeof *wish.ids.ids);
    if (ids == NULL || ids->kind != JSON_ARRAY || wish.ids.ids == NULL) {
        rem_reply(rq, RESP_CONTROLLER_INVALID_REQUEST, "the body has no syncStateSet");
        return;
    }
    JSON_EACH(id, ids)
        wish.ids.ids[wish.ids.count++] = json_int(id, NO_BROKER);
    ask_controller(rq, &wish, write_altered, STR_NULL);
}

static void write_state(const struct controller_answer *a, struct rem_frame *f, struct buf *body,
                        const struct replica_set *s)
{
    struct arena arena = {0};
    controller_write_replicas(body, a->controller, json_parse(&arena, a->names, NULL));
    arena_free(&arena);
}

static void get_in_sync(struct rem_request *rq, const void *header)
{
    struct refusal no;
    const struct json *names = rq->cmd->body.len ? face_json(rq, &no) : NULL;
    if (face_refused(rq, rq->cmd->body.len == 0 || names, &no))
        return;
    if (names == NULL || names->kind != JSON_ARRAY || names->count == 0)
        rem_reply(rq, RESP_SYSTEM_ERROR, "not set any response code");
    else
        ask_controller(rq, &(struct controller_request){.wish = WISH_LOOK}, write_state, names->text);
}

/* ---- removed brokers, heartbeats, state of the controllers ---- */

static void clean_broker_data(struct rem_request *rq, const void *header)
{
    const struct clean_broker_data_req *h = header;
    struct controller_request wish = {.wish = WISH_CLEAN,
                                      .cluster = h->cluster_name,
                                      .name = h->broker_name,
                                      .ids_text = h->broker_controller_ids_to_clean,
                                      .living = h->is_clean_living_broker};
    ask_controller(rq, &wish, NULL, STR_NULL);
}

enum { PACE_MAX_MS = 3600000 };

static int32_t some_ms(int32_t ms)
{
    return ms < 0 ? 0 : ms < PACE_MAX_MS ? ms : PACE_MAX_MS;
}

static void heartbeat(struct rem_request *rq, const void *header)
{
    const struct broker_heartbeat_req *h = header;
    struct live_broker b = {
        .timeout_ms = h->heartbeat_timeout_mills > 0 ? h->heartbeat_timeout_mills : HEARTBEAT_TIMEOUT_MS,
        .epoch = h->epoch,
        .max_offset = h->max_offset,
        .priority = h->election_priority < 0 ? INT32_MAX : h->election_priority,
        .process = h->process,
        .conn = rq->ref,
        .lost_power = h->lost_power,
        .has_less = h->has_less,
        .has_acknowledged = h->has_acknowledged,
        .replication = {h->min_in_sync, h->stalled_epoch, h->log_epoch, h->unreachable_id},
        .confirmed = h->confirm_offset,
        .measures = h->flush_ms >= 0,
        .pace = {{[PACE_FLUSH] = some_ms(h->flush_ms),
                  [PACE_COPY] = some_ms(h->copy_ms),
                  [PACE_ANSWER] = some_ms(h->answer_ms)}},
        .health = {health_by_name(h->health), some_ms(h->disk_wait_ms), h->disk_is_nearly_full},
    };
    struct buf slow = {0}, sick = {0};
    struct refusal no;
    internal_learn(rq->cmd);
    if (face_refused(rq, time_check("heartbeatTimeoutMills", b.timeout_ms, &no), &no))
        return;
    if (h->broker_id < 0 || str_blank(h->broker_name)) {
        rem_reply(rq, RESP_CONTROLLER_INVALID_REQUEST, "Heart beat with empty brokerId");
        return;
    }
    if (h->cluster_name.len < sizeof b.cluster)
        snprintf(b.cluster, sizeof b.cluster, "%.*s", STR_ARG(h->cluster_name));
    if (h->disk.len)
        snprintf(b.health.disk, sizeof b.health.disk, "%.*s", STR_ARG(h->disk));
    struct broker_heartbeat_resp told = {.slow_brokers = STR_NULL, .sick_brokers = STR_NULL};
    told.master_epoch = controller_heartbeat(controller_of(rq), h->broker_name, h->broker_id, &b);
    if (controller_burdens(controller_of(rq), h->broker_name, &slow, &sick)) {
        told.slow_brokers = b.measures ? buf_str(&slow) : STR_NULL;
        told.sick_brokers = buf_str(&sick);
    }
    if (b.measures || h->process) /* Crocket's; the body is a load, with which it measures its network */
        rem_reply_header(rq, &broker_heartbeat_resp_schema, &told, rq->cmd->body);
    else
        rem_reply(rq, RESP_SUCCESS, "Heart beat success");
    buf_free(&slow);
    buf_free(&sick);
}

static void get_metadata(struct rem_request *rq, const void *header)
{
    const struct controller *c = controller_of(rq);
    const struct controller_peers *p = controller_peers(c);
    int leader = controller_leader(c);
    const struct controller_port *port = rem_role(rq);
    const struct machine_state machine = {controller_phase(c), str_from(p->list[p->self].id), controller_cluster_id(c),
                                          controller_face_cut_off_ms(port->face) > 0};
    struct buf list = {0}, body = {0};
    struct controller_metadata_resp h = {.group = str_from(controller_conf(c)->controllerDLegerGroup)};
    for (size_t i = 0; i < p->count; i++)
        buf_printf(&list, "%s:%s;", p->list[i].id, p->list[i].address);
    h.peers = buf_str(&list);
    h.is_leader = controller_leads(c);
    /* A controller that has just won an election, or is about to lose its role, is not reported as the leader. */
    if (leader >= 0 && ((size_t)leader != p->self || h.is_leader)) {
        h.controller_leader_id = str_from(p->list[leader].id);
        h.controller_leader_address = str_from(p->list[leader].address);
    }
    machine_state_write(&body, &machine);
    rem_reply_header(rq, &controller_metadata_resp_schema, &h, body.len ? buf_str(&body) : STR_NULL);
    buf_free(&body);
    buf_free(&list);
}

static void take_message(struct rem_request *rq, const void *header)
{
    struct controller *c = controller_of(rq);
    struct str group = rem_ext(rq->cmd, "group"), own = str_from(controller_conf(c)->controllerDLegerGroup);
    const struct controller_envelope e = {rem_ext(rq->cmd, "from"), rem_ext(rq->cmd, "to"),
                                          rem_ext(rq->cmd, "fromAddress"), rem_ext(rq->cmd, "members")};
    rem_no_answer(rq); /* even if the sender has not marked it as one-way */
    if (!str_eq(group, own))
        LOG_LIMITED(LOG_WARN, "controller", "a controller of the group \"%.*s\" is refused: this one is of \"%.*s\"",
                    STR_ARG(group), STR_ARG(own));
    else if (controller_check_envelope(c, &e))
        controller_receive(c, face_cluster_id(rq), rq->cmd->body);
}

/* ---- reading and changing the configuration ---- */

static bool get_config(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    conf_print(&controller_conf_table, controller_conf(controller_of(rq)), w->out);
    return true;
}

static bool update_config(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    struct properties values = {0};
    if (properties_parse(rq->arena, rq->cmd->body, &values, NULL) < 0)
        return refuse(no, REFUSED_SYSTEM_ERROR, "string2Properties error");
    return values.count == 0 || controller_update_config(controller_of(rq), rq->peer, &values, no);
}

const struct rem_op controller_rows[] = {
    {REM_CODE(CONTROLLER_ALTER_SYNC_STATE_SET), .fn = alter_in_sync},
    {REM_CODE(CONTROLLER_ELECT_MASTER), .fn = elect_master},
    {REM_CODE(CONTROLLER_REGISTER_BROKER), .fn = register_broker},
    {REM_CODE(CONTROLLER_GET_REPLICA_INFO), .fn = get_replica_info},
    {REM_CODE(CONTROLLER_GET_METADATA_INFO), .fn = get_metadata},
    {REM_CODE(CONTROLLER_GET_SYNC_STATE_DATA), .fn = get_in_sync},
    {REM_CODE(UPDATE_CONTROLLER_CONFIG), FACE_WRITE(update_config)},
    {REM_CODE(GET_CONTROLLER_CONFIG), FACE_WRITE(get_config)},
    {REM_CODE(CLEAN_BROKER_DATA), .fn = clean_broker_data},
    {REM_CODE(CONTROLLER_GET_NEXT_BROKER_ID), .fn = get_next_id},
    {REM_CODE(CONTROLLER_APPLY_BROKER_ID), .fn = apply_id},
    {REM_CODE(BROKER_HEARTBEAT), .fn = heartbeat},
    {REM_CODE(CROCKET_CONTROLLER_MESSAGE), .fn = take_message},
};
const size_t controller_row_count = sizeof controller_rows / sizeof controller_rows[0];
