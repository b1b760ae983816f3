/* The calls Telemetry, Heartbeat and NotifyClientTermination, with which a client registers, stays registered and
 * leaves. */
#include "broker/group/subscription_group.h"
#include "os/clock.h"
#include "serve/grpc/clients/clients.h"
#include "serve/grpc/consume/renewal.h"
#include <stdio.h>

/* ---- registering clients ---- */

static struct subscription_data *subscriptions_of(struct arena *a, const struct pb_subscription *s)
{
    struct subscription_data *subs = arena_calloc(a, (s->subscriptions.n + 1) * sizeof *subs);
    for (size_t i = 0; subs && i < s->subscriptions.n; i++) {
        const struct pb_subscription_entry *e = &s->subscriptions.at[i];
        subs[i].topic = resource_name(a, e->topic);
        subs[i].expression = e->expression && e->expression->expression.len ? e->expression->expression : STR_LIT("*");
        subs[i].type = e->expression && e->expression->type == PB_FILTER_SQL ? STR_LIT("SQL92") : STR_LIT("TAG");
    }
    return subs;
}

/* Registers the client at the broker, as a Remoting heartbeat does. stream: the client's telemetry stream. */
static bool register_client(const struct grpc_call *c, struct net_ref stream, const struct pb_settings *s,
                            struct refusal *no)
{
    struct caller caller = caller_of(c);
    struct heartbeat h = {
        .client_id = c->metadata.client_id,
        .properties = client_properties_text(s, c->arena),
    };
    struct consumer_data consumer = {0};
    caller.conn = stream;
    if (s->publishing) {
        bool has_namespace = s->publishing->topics.n && s->publishing->topics.at[0].resource_namespace.len;
        struct str *groups = clients_half_topics(face_of(c)->clients, h.client_id, s->publishing->topics.n, c->arena,
                                                 &h.producer_count, &has_namespace);
        if (has_namespace)
            caller.face = &grpc_namespace_face;
        for (size_t i = 0; groups && i < s->publishing->topics.n; i++)
            groups[h.producer_count++] = resource_name(c->arena, &s->publishing->topics.at[i]);
        h.producers = groups;
    } else if (s->subscription) {
        bool active = s->client_type.value == PB_SIMPLE_CONSUMER || s->client_type.value == PB_LITE_SIMPLE_CONSUMER;
        consumer.group = resource_name(c->arena, s->subscription->group);
        consumer.type = active ? CONSUME_ACTIVELY : CONSUME_PASSIVELY;
        consumer.model = MODEL_CLUSTERING;
        consumer.from_where = STR_LIT("CONSUME_FROM_LAST_OFFSET");
        consumer.subs = subscriptions_of(c->arena, s->subscription);
        consumer.sub_count = consumer.subs ? s->subscription->subscriptions.n : 0;
        h.consumers = &consumer;
        h.consumer_count = 1;
    }
    return backend_heartbeat(backend_of(c), &caller, &h, no);
}

void client_sends_half(struct grpc_call *c, const struct pb_resource *topic)
{
    struct clients *all = face_of(c)->clients;
    struct net_ref stream;
    struct refusal no;
    bool away;
    clients_use_own_id(c);
    if (!clients_note_half(all, c->metadata.client_id, resource_name(c->arena, topic),
                           topic->resource_namespace.len > 0))
        return;
    const struct pb_settings *s = clients_get(all, c->metadata.client_id, c->arena, &stream, &away);
    if (s && !away)
        (void)register_client(c, stream, s, &no);
}

/* After a restart or a failover the SDKs for Go and Python send their settings only minutes later. */
void client_learn(const struct grpc_call *c, const struct pb_receive_message_request *rq, bool lite)
{
    static const int32_t types[2][2] = {{PB_SIMPLE_CONSUMER, PB_PUSH_CONSUMER},
                                        {PB_LITE_SIMPLE_CONSUMER, PB_LITE_PUSH_CONSUMER}};
    struct grpc_face *f = face_of(c);
    struct net_ref stream = c->stream;
    bool away;
    const struct pb_settings *known = clients_get(f->clients, c->metadata.client_id, c->arena, &stream, &away);
    if (known && (known->subscription == NULL || !str_eq(known->subscription->group->name, rq->group->name)))
        return;
    size_t n = known ? known->subscription->subscriptions.n : 0;
    struct pb_subscription_entry *topics = arena_alloc(c->arena, (n + 1) * sizeof *topics);
    if (topics == NULL)
        return;
    for (size_t i = 0; i < n; i++) {
        topics[i] = known->subscription->subscriptions.at[i];
        if (str_eq(topics[i].topic->name, rq->message_queue->topic->name))
            return;
    }
    topics[n] = (struct pb_subscription_entry){rq->message_queue->topic, rq->filter_expression};
    const struct pb_settings s = {.client_type = {.has = true, .value = types[lite][rq->auto_renew]},
                                  .subscription = &(struct pb_subscription){rq->group, {n + 1, topics}}};
    /* The broker learns of it with its next heartbeat, when all its topics are known. */
    if (caller_has(CALLER(c), MAY_SUB, RESOURCE_GROUP, resource_name(c->arena, rq->group)))
        (void)clients_put(f->clients, c->metadata.client_id, access_holder(c->sender), stream, c->peer, &s, false);
}

/* ---- commands on telemetry streams ---- */

static void fail(const struct grpc_call *c, const struct answer_status *s)
{
    char text[sizeof s->text + 64];
    refused_settings_put(face_of(c)->refused, c->metadata.client_id, s, clock_mono_ms());
    snprintf(text, sizeof text, "process client telemetryCommand failed. %s", s->text);
    grpc_end(c->stream, s->pb.code < PB_INTERNAL_ERROR ? GRPC_INVALID_ARGUMENT : GRPC_INTERNAL, text);
}

static bool check_settings(const struct grpc_call *c, const struct pb_settings *s, struct answer_status *status)
{
    if (!client_properties_check(s, status))
        return false;
    if (s->subscription && !check_group(s->subscription->group, status))
        return false;
    for (size_t i = 0; s->subscription && i < s->subscription->subscriptions.n; i++)
        if (resource_name(c->arena, s->subscription->subscriptions.at[i].topic).len == 0)
            return status_set(status, PB_ILLEGAL_TOPIC, "a subscription has no topic");
    for (size_t i = 0; s->publishing && i < s->publishing->topics.n; i++)
        if (!check_topic(c, &s->publishing->topics.at[i], status))
            return false;
    return true;
}

static void send_settings(const struct grpc_call *c, struct net_ref to, const struct pb_settings *asked)
{
    grpc_write(
        to, &pb_telemetry_command_type,
        &(struct pb_telemetry_command){.status = &status_ok, .settings = settings_for(face_of(c), asked, c->arena)});
}

/* SDKs retry by their settings, and ask for them only every 5 minutes. */
static bool note_retry_rule(const struct grpc_call *c, const struct pb_settings *s)
{
    const struct group *g =
        s->subscription ? group_find(backend_of(c)->groups, resource_name(c->arena, s->subscription->group)) : NULL;
    return g && clients_note_rule(face_of(c)->clients, c->metadata.client_id, group_retry_rule(g));
}

static void take_settings(const struct grpc_call *c, const struct pb_settings *s)
{
    struct grpc_face *f = face_of(c);
    struct answer_status status;
    struct refusal no;
    struct client_break at;
    /* The stream may have ended while a proxy looked up topics and groups. A client registered after that would never
     * be removed. */
    if (!grpc_alive(c->stream))
        return;
    if (s->publishing == NULL && s->subscription == NULL) {
        grpc_end(c->stream, GRPC_INVALID_ARGUMENT, "there is no publishing or subscription data in settings");
        return;
    }
    if (!check_settings(c, s, &status)) {
        fail(c, &status);
        return;
    }
    if (!register_client(c, c->stream, s, &no)) {
        status_refused(&status, &no);
        fail(c, &status);
        return;
    }
    refused_settings_forget(f->refused, c->metadata.client_id);
    struct net_ref old;
    bool away;
    if (clients_get(f->clients, c->metadata.client_id, c->arena, &old, &away) && away)
        backend_client_gone(f->backend, old);
    if (clients_come_back(f->clients, c->metadata.client_id, c->stream, &at))
        renewal_client_away(f->renewal, c->metadata.client_id, &at);
    if (!clients_put(f->clients, c->metadata.client_id, access_holder(c->sender), c->stream, c->peer, s, true)) {
        grpc_end(c->stream, GRPC_RESOURCE_EXHAUSTED, "out of memory for the settings");
        return;
    }
    (void)note_retry_rule(c, s);
    send_settings(c, c->stream, s);
}

void client_repeat_settings(struct grpc_call *c)
{
    struct net_ref stream;
    bool away;
    if (!sdk_of(c->metadata.language)->misses_settings)
        return;
    clients_use_own_id(c);
    const struct pb_settings *s = clients_get(face_of(c)->clients, c->metadata.client_id, c->arena, &stream, &away);
    if (s && clients_is_new(face_of(c)->clients, c->metadata.client_id))
        send_settings(c, stream, s);
}

static void handle_telemetry(struct grpc_call *c, const void *request)
{
    const struct pb_telemetry_command *command = request;
    clients_use_own_id(c);
    if (command->settings)
        take_settings(c, command->settings);
    else if (command->thread_stack_trace || command->verify_message_result)
        client_has_answered(face_of(c), command);
}

void telemetry_closed(void *face, struct net_ref stream, bool lost)
{
    struct grpc_face *f = face;
    struct arena a = {0};
    struct client_break at;
    struct str id = clients_leave(f->clients, stream, &a, &at);
    backend_client_gone(f->backend, stream);
    client_cannot_answer(f, stream);
    at.silent = lost;
    if (!str_is_null(id))
        renewal_client_away(f->renewal, id, &at);
    arena_free(&a);
}

/* ---- heartbeats and termination ---- */

static void reply_unknown(const struct grpc_call *c)
{
    reply_status(c, PB_UNRECOGNIZED_CLIENT_TYPE, "cannot find client settings for this client");
}

static void handle_heartbeat(struct grpc_call *c, const void *request)
{
    const struct pb_heartbeat_request *rq = request;
    struct clients *all = face_of(c)->clients;
    struct net_ref stream;
    struct answer_status status;
    struct refusal no;
    bool away = false;
    clients_use_own_id(c);
    clients_heard(all, c->metadata.client_id);
    client_repeat_settings(c);
    const struct pb_settings *s = clients_get(all, c->metadata.client_id, c->arena, &stream, &away);
    if (s && !away && note_retry_rule(c, s))
        send_settings(c, stream, s);
    if (s == NULL)
        reply_unknown(c);
    else if (s->subscription && !check_group(rq->group, &status))
        reply(c, &status.pb);
    else if ((away && s->publishing) || register_client(c, stream, s, &no))
        reply_ok(c);
    else
        reply_refused(c, &no);
}

static void handle_termination(struct grpc_call *c, const void *request)
{
    const struct pb_notify_client_termination_request *rq = request;
    struct grpc_face *f = face_of(c);
    struct answer_status status;
    struct net_ref stream;
    bool away;
    clients_use_own_id(c);
    const struct pb_settings *s = clients_get(f->clients, c->metadata.client_id, c->arena, &stream, &away);
    if (s && s->subscription && !check_group(rq->group, &status)) {
        reply(c, &status.pb);
        return;
    }
    if (!clients_sign_off(f->clients, c->metadata.client_id, &stream)) {
        reply_unknown(c);
        return;
    }
    backend_client_gone(f->backend, stream);
    renewal_client_gone(f->renewal, c->metadata.client_id);
    reply_ok(c);
}

static const struct grpc_method rows[] = {
    {GRPC_CALL("Telemetry", telemetry_command, telemetry_command), .fn = handle_telemetry, .streams = true},
    {GRPC_CALL("Heartbeat", heartbeat_request, status_response), .fn = handle_heartbeat},
    {GRPC_CALL("NotifyClientTermination", notify_client_termination_request, status_response),
     .fn = handle_termination},
};
const struct grpc_rows client_calls = {rows, sizeof rows / sizeof rows[0]};
