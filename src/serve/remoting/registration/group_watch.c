/*
 * Groups whose slaves may act for their master (enableSlaveActingMaster): the broker tells the name servers every second
 * that it is alive, and asks them which others of its group are. The one with the smallest id leads the group.
 *
 * A name server that does not know this broker yet has been restarted, and may not know its master either. If they
 * disagree, the smallest id counts: a slave acts only if no name server knows its master.
 */
#include "serve/remoting/registration/registration_int.h"

#include "base/json/json.h"
#include "serve/remoting/broker_face_int.h"

enum { ANSWER_MS = 2000, OLD_MS = 3000 };

static void tell_smallest(const struct registration *r)
{
    int64_t smallest = INT64_MAX, now = net_loop_now_ms(r->loop);
    for (size_t i = 0; i < r->count; i++)
        if (now - r->servers[i].group_ms < OLD_MS && r->servers[i].smallest < smallest)
            smallest = r->servers[i].smallest;
    if (smallest != INT64_MAX)
        broker_group_is(r->b, smallest);
}

static void take_group(struct reg_server *s, struct str body)
{
    struct arena a = {0};
    const struct json *group = json_get(json_parse(&a, body, NULL), "brokerMemberGroup");
    int64_t smallest = INT64_MAX;
    bool own = false;
    JSON_EACH(member, json_get(group, "brokerAddrs")) {
        int64_t id = json_int(member->key, INT64_MAX);
        smallest = id < smallest ? id : smallest;
        own |= id == s->r->conf->brokerId;
    }
    arena_free(&a);
    if (!own)
        return;
    s->smallest = smallest;
    s->group_ms = net_loop_now_ms(s->r->loop);
}

static void group_known(void *arg, const struct rem_command *answer, enum rem_lost lost, const char *why)
{
    struct reg_server *s = arg;
    s->asks_group = false;
    if (answer == NULL || answer->code != RESP_SUCCESS || s->r->stopping)
        return;
    take_group(s, answer->body);
    tell_smallest(s->r);
}

static void ask_group(struct reg_server *s)
{
    const struct registration *r = s->r;
    const struct broker_member_group_req header = {
        .cluster_name = str_from(r->conf->brokerClusterName),
        .broker_name = str_from(r->conf->brokerName),
    };
    struct rem_call call;
    if (s->asks_group || s->unused || !s->registered || !reg_server_call(s, &call, REQ_GET_BROKER_MEMBER_GROUP, false))
        return;
    s->asks_group = true;
    rem_schema_write(&broker_member_group_req_schema, &header, &call.frame);
    rem_call_send(&call, STR_NULL, ANSWER_MS, group_known, s);
}

static void say_alive(struct reg_server *s)
{
    const struct registration *r = s->r;
    const struct broker_heartbeat_req header = {
        .cluster_name = str_from(r->conf->brokerClusterName),
        .broker_addr = str_from(broker_address(r->b)),
        .broker_name = str_from(r->conf->brokerName),
        .broker_id = r->conf->brokerId,
        .epoch = -1,
        .max_offset = -1,
        .confirm_offset = -1,
        .heartbeat_timeout_mills = -1,
        .election_priority = -1,
        .flush_ms = -1,
        .copy_ms = -1,
        .answer_ms = -1,
    };
    struct rem_call call;
    if (s->unused || !s->registered || !reg_server_call(s, &call, REQ_BROKER_HEARTBEAT, true))
        return;
    rem_schema_write(&broker_heartbeat_req_schema, &header, &call.frame);
    rem_call_send(&call, STR_NULL, 0, NULL, NULL);
}

static void beat(struct net_loop *loop, struct net_timer *t)
{
    struct registration *r = LIST_ENTRY(t, struct registration, beat);
    for (size_t i = 0; i < r->count; i++) {
        say_alive(&r->servers[i]);
        ask_group(&r->servers[i]);
    }
    net_timer_set(loop, t, r->conf->brokerHeartbeatInterval);
}

void group_watch_start(struct registration *r)
{
    r->beat.fn = beat;
    net_timer_set(r->loop, &r->beat, r->conf->brokerHeartbeatInterval);
}

static void ask_now(void *registration, const void *text)
{
    struct registration *r = registration;
    for (size_t i = 0; r->conf->enableSlaveActingMaster && i < r->count; i++)
        ask_group(&r->servers[i]);
}

/* Asks at once which brokers of the group are alive. What the name server says in the request is ignored, because it may be
 * outdated. */
static void handle_smallest_changed(struct rem_request *rq, const void *header)
{
    registration_tell(face_of(rq)->registration, ask_now, "");
    rem_reply(rq, RESP_SUCCESS, NULL);
}

static const struct rem_op rows[] = {
    {REM_CODE(NOTIFY_MIN_BROKER_ID_CHANGE), .fn = handle_smallest_changed},
};
const struct face_rows group_watch_rows = {rows, sizeof rows / sizeof rows[0]};
