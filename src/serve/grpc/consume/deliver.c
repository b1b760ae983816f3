/* Sends popped messages to a consumer. */
#include "serve/grpc/consume/receive.h"

#include "os/clock.h"
#include "serve/backend/receive.h"
#include "serve/grpc/clients/clients.h"
#include "serve/grpc/consume/renewal.h"
#include "serve/grpc/face_int.h"
#include <stdlib.h>

/* ---- data about the consumer ---- */

struct receiver receiver_new(const struct grpc_call *c, const struct receive_args *a)
{
    const struct pb_resource *topic = a->request->message_queue->topic;
    struct str id = c->metadata.client_id;
    const struct sdk *sdk = sdk_of(c->metadata.language);
    struct receiver r = {
        .face = face_of(c),
        .to = c->stream,
        .renew = a->request->auto_renew,
        .takes_crc32 = sdk->takes_crc32,
        .needs_ok = sdk->repeats_until_ok && a->request->auto_renew && backend_is_listed(backend_of(c)),
    };
    char *at = r.text = malloc(a->topic.len + a->group.len + id.len + a->broker_name.len + topic->name.len + 1);
    if (at == NULL)
        return r;
    r.topic = str_put(&at, a->topic);
    r.group = str_put(&at, a->group);
    r.client_id = str_put(&at, id);
    r.broker_name = str_put(&at, a->broker_name);
    r.topic_name = str_put(&at, topic->name);
    return r;
}

void receiver_free(struct receiver *r)
{
    free(r->text);
}

/* ---- sending messages to the consumer ---- */

void receive_status(struct net_ref to, int32_t code, struct str text)
{
    const struct pb_status status = {code, text};
    grpc_write(to, &pb_receive_message_response_type, &(struct pb_receive_message_response){.status = &status});
}

void receive_end(struct net_ref to)
{
    const struct pb_time now = pb_time_of_ms(clock_wall_ms());
    grpc_reply(to, &pb_receive_message_response_type,
               &(struct pb_receive_message_response){.delivery_timestamp = &now});
}

void receive_nothing(struct net_ref to, const struct refusal *no)
{
    struct answer_status s;
    if (no && no->code == REFUSED_POLLING_FULL) {
        receive_status(to, PB_TOO_MANY_REQUESTS, STR_LIT("polling full"));
    } else if (no && no->code != REFUSED_POLLING_TIMEOUT) {
        status_refused(&s, no);
        receive_status(to, s.pb.code, s.pb.message);
    } else {
        receive_status(to, PB_MESSAGE_NOT_FOUND, STR_LIT("no new message"));
    }
    receive_end(to);
}

/* State of an answer to which messages are being written. */
struct delivery {
    struct receive_op op; /* after a single pop only op.to counts */
    struct receiver *to;
    struct arena arena;
    uint32_t written;
};

static bool waits(struct recipient *to)
{
    return grpc_alive(LIST_ENTRY(to, struct delivery, op.to)->to->to);
}

static void deliver(struct recipient *to, const struct receipt *receipt, int32_t attempt, const struct msg_view *m)
{
    struct delivery *d = LIST_ENTRY(to, struct delivery, op.to);
    struct receiver *r = d->to;
    struct receipt given = *receipt;
    given.renew_ms = r->renew && receipt->pop.revive_queue == POP_ORDER_QUEUE ? GRPC_RENEWED_MS : 0;
    const struct message_delivery delivery = {
        .topic = r->topic_name,
        .handle = receipt_write(&d->arena, &given),
        .offset = receipt->pop.offset,
        .attempt = attempt,
        .takes_crc32 = r->takes_crc32,
    };
    const struct pb_message *out = message_out(&d->arena, m, &delivery);
    if (out == NULL)
        return; /* the message is delivered again when its invisible time ends */
    if (d->written++ == 0)
        receive_status(r->to, PB_OK, STR_LIT("OK"));
    grpc_write_more(r->to, &pb_receive_message_response_type, &(struct pb_receive_message_response){.message = out});
    if (r->renew)
        renewal_add(r->face->renewal, r->client_id, r->to, delivery.attempt, receipt);
    arena_reset(&d->arena);
}

void deliver_all(struct receiver *r, const struct pop_result *result, struct str tags, bool lite)
{
    struct delivery d = {
        .op.to = {r->face->backend, r->to.loop, r->face->workers, NULL, r->topic, r->group, r->broker_name, tags, lite,
                  waits, deliver},
        .to = r,
    };
    (void)delivery_each(&d.op.to, result);
    arena_free(&d.arena);
    if (d.written == 0)
        receive_status(r->to, r->needs_ok ? PB_OK : PB_MESSAGE_NOT_FOUND, STR_LIT("no match message"));
    receive_end(r->to);
}

/* ---- receiving from all brokers ---- */

struct wide_receive {
    struct delivery delivery;
    struct receiver by;
    struct caller caller;
    struct net_address peer;
    struct arena arena;
};

static void wide_done(struct receive_op *op, const struct refusal *no)
{
    struct wide_receive *w = LIST_ENTRY(op, struct wide_receive, delivery.op);
    if (w->delivery.written)
        receive_end(w->by.to);
    else
        receive_nothing(w->by.to, no);
    access_release(w->caller.user);
    receiver_free(&w->by);
    arena_free(&w->delivery.arena);
    arena_free(&w->arena);
    free(w);
}

bool deliver_from_any(const struct grpc_call *c, const struct receiver *r, const struct pop_args *a)
{
    struct wide_receive *w = malloc(sizeof *w + a->expression.len + a->attempt.len);
    if (w == NULL)
        return false;
    char *at = (char *)(w + 1);
    struct str filter = str_put(&at, a->expression);
    bool is_sql = str_eqz(a->expression_type, "SQL92");
    *w = (struct wide_receive){.delivery.to = &w->by, .by = *r, .caller = caller_of(c), .peer = *c->peer};
    w->caller.peer = &w->peer;
    w->caller.user = access_keep(c->sender);
    w->caller.knows_no_routes = true;
    w->delivery.op = (struct receive_op){
        .to = {r->face->backend, r->to.loop, r->face->workers, &w->caller, r->topic, r->group, r->broker_name,
               is_sql ? STR_NULL : filter, false, waits, deliver},
        .arena = &w->arena,
        .max_count = a->max_count,
        .invisible_ms = a->invisible_ms,
        .wait_ms = a->poll_ms,
        .beside_pulls = true,
        .sql = is_sql ? filter : STR_NULL,
        .attempt = str_put(&at, a->attempt),
        .done = wide_done,
    };
    backend_receive(&w->delivery.op);
    return true;
}
