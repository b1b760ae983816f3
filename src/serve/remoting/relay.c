#include "serve/remoting/relay.h"

#include "broker/loop/handover.h"
#include "broker/pull/pull.h"
#include "serve/backend/backend.h"
#include "serve/remoting/answer.h"
#include "serve/remoting/send_status.h"
#include "wire/remoting/headers/headers_client.h"
#include "wire/remoting/send_flags.h"

enum {
    CHANGE_MS = 4500,    /* the master responds to a change when its replicas have copied it; tools wait 5 s */
    POLL_MAX_MS = 60000, /* longest time that a forwarded pull or pop may wait for messages */
};

struct relayed {
    struct forwarded forwarded;
    struct rem_token token;
    struct producer_traits producer;
    bool is_half;
};

/* Returns how long a pull or pop may wait for messages. */
static int64_t poll_ms(const struct rem_command *c)
{
    int64_t ms = 0, flags = 0;
    struct str pull = rem_ext(c, "suspendTimeoutMillis");
    bool waits = str_to_i64(rem_ext(c, "sysFlag"), &flags) && (flags & PULL_SUSPEND);
    bool is_pull = c->code == REQ_PULL_MESSAGE || c->code == REQ_LITE_PULL_MESSAGE;
    if (!str_to_i64(is_pull && waits ? pull : rem_ext(c, "pollTime"), &ms) || ms < 0 || ms > POLL_MAX_MS)
        return 0;
    return ms;
}

/* A client's sequence number must not be forwarded: it would use up those of this broker's connection. */
static bool has_sequence(const struct rem_command *c)
{
    for (uint32_t i = 0; i < c->n_ext; i++)
        if (str_eqz(c->ext[i].key, REM_SEQUENCE))
            return true;
    return false;
}

static bool is_half(const struct rem_command *c)
{
    int32_t flags;
    return rem_is_send(c->code) && str_to_i32(rem_ext(c, c->code == REQ_SEND_MESSAGE ? "sysFlag" : "f"), &flags) &&
           (flags & MSG_FLAG_TRANSACTION_MASK) == MSG_FLAG_TRANSACTION_PREPARED;
}

/* A producer whose send has timed out gets no response: it repeats a send after an error, but not after its own timeout. */
static void pass_back(struct forwarded *f, const struct forward_result *r)
{
    const struct relayed *relayed = LIST_ENTRY(f, struct relayed, forwarded);
    const struct rem_token *token = &relayed->token;
    if (relayed->is_half && f->broker.len && r->response && rem_is_stored(r->response->code))
        backend_half_went_to(f->backend, rem_ext(r->response, "transactionId"), f->broker,
                             rem_ext(r->response, "msgId"));
    if (r->response)
        face_pass_response(token, relayed->producer, r->response);
    else if (r->refusal && r->end != FORWARD_STOPPED && !(r->end == FORWARD_TIMED_OUT && rem_is_send(f->request.code)))
        face_refuse_later(token, r->refusal);
}

static bool copy_request(struct forwarded *f, struct rem_request *rq)
{
    const struct rem_command *c = rq->cmd;
    f->done = pass_back;
    f->version = c->version;
    /* A server's signature is valid only on its connection. A super user may do all that this broker may. */
    f->has_signature = !(rq->nonce[0] && rq->sender && access_is_super(rq->sender));
    /* If the end of a transaction is lost, the broker asks the producer. */
    f->oneway = (c->flag & REM_FLAG_ONEWAY) && c->code == REQ_END_TRANSACTION;
    f->timeout_ms = rem_is_send(c->code)                             ? FORWARD_SEND_MS
                    : rq->info->forwarded == REM_FORWARDED_FOR_GROUP ? CHANGE_MS
                                                                     : FORWARD_WAIT_MS + poll_ms(c);
    if (has_sequence(c))
        rem_nonce_unsign(rq->cmd);
    return rem_copy_of(&f->request, c);
}

/* why: NULL for the master. */
static void relay(struct backend *be, struct rem_request *rq, const struct refusal *why, struct str type,
                  struct str expression)
{
    struct relayed *r = forward_new(be, sizeof *r, &(struct caller){.conn = rq->ref, .peer = rq->peer});
    struct forwarded *f = r ? &r->forwarded : NULL;
    if (f && !str_is_null(expression)) {
        f->note.type = arena_str(&f->arena, type);
        f->note.expression = arena_str(&f->arena, expression);
    }
    if (f && copy_request(f, rq) && (why == NULL || forward_to_owner(f, why)) &&
        str_is_null(f->note.expression) == str_is_null(expression)) {
        r->token = rem_later(rq);
        r->is_half = is_half(rq->cmd);
        r->producer = producer_traits_of(rq->cmd);
        f->send_flags = r->producer.flags;
        forward_start(f, rq->ref.loop);
        return;
    }
    if (f)
        forward_free(f);
    rem_reply(rq, RESP_SYSTEM_BUSY, "[OVERLOAD]system busy, out of memory for a request to another broker");
}

/* The master decides, with the client's address (wire/remoting/relay.h). But one of an earlier release, or without users,
 * sees only this broker's address. So what any such request needs is checked here first. */
static bool sender_may(const struct rem_request *rq, enum rem_forwarded forwarded, struct refusal *no)
{
    const struct rem_command *c = rq->cmd;
    struct str topic = rem_ext(c, c->code == REQ_SEND_MESSAGE_V2 || c->code == REQ_SEND_BATCH_MESSAGE ? "b" : "topic"),
               group = rem_ext(c, "consumerGroup");
    if (forwarded == REM_FORWARDED_FOR_GROUP)
        return rq->info->effect == REM_CONFIGURES
                   ? access_may(rq->sender, rq->peer, MAY_UPDATE, RESOURCE_SERVER, STR_NULL, no)
                   : access_may(rq->sender, rq->peer, MAY_DELETE, RESOURCE_TOPIC, topic, no);
    if (rem_is_send(c->code) || c->code == REQ_END_TRANSACTION || c->code == REQ_RECALL_MESSAGE)
        return str_is_null(topic) || access_may(rq->sender, rq->peer, MAY_PUB, RESOURCE_TOPIC, topic, no);
    return str_is_null(group) ||
           access_may(rq->sender, rq->peer, MAY_SUB | MAY_GET | MAY_UPDATE, RESOURCE_GROUP, group, no);
}

bool relay_to_master(struct backend *be, struct rem_request *rq)
{
    enum rem_forwarded forwarded = rq->info->forwarded;
    struct refusal no;
    if (__builtin_expect(is_forwarded(rq), 0)) {
        if (!backend_refuses_forwarded(be, forwarded))
            return false;
        rem_reply(rq, RESP_SERVICE_NOT_AVAILABLE, REM_NOT_MASTER);
    } else if (backend_goes_to_master(be, forwarded)) {
        if (!face_refused(rq, sender_may(rq, forwarded, &no), &no))
            relay(be, rq, NULL, STR_NULL, STR_NULL);
    } else if (forwarded == REM_FORWARDED_FOR_GROUP && backend_refuses_forwarded(be, forwarded)) {
        rem_reply(rq, RESP_SYSTEM_ERROR,
                  "this broker is a slave, and its group has no master to make the change: repeat it when clusterList "
                  "shows one");
    } else {
        return false;
    }
    return true;
}

bool relay_for_handover(struct backend *be, struct broker *b, struct rem_request *rq, struct str group,
                        struct str topic)
{
    struct subscription_data wanted;
    struct refusal no;
    if (__builtin_expect(!handover_is_masters(b, group), 1) || is_forwarded(rq) ||
        !backend_goes_to_master(be, REM_FORWARDED_IF_ANSWERED))
        return false;
    if (str_is_null(topic) || !pull_subscription(b, rq->ref, group, topic, rq->arena, &wanted))
        wanted = (struct subscription_data){0};
    if (!face_refused(rq, sender_may(rq, REM_FORWARDED_IF_ANSWERED, &no), &no))
        relay(be, rq, NULL, wanted.type, wanted.expression);
    return true;
}

bool relay_to_owner(struct backend *be, struct rem_request *rq, const struct refusal *no, struct str type,
                    struct str expression)
{
    struct rem_frame f;
    if (str_is_null(no->holder.broker))
        return false;
    if (!is_forwarded(rq)) {
        relay(be, rq, no, type, expression);
        return true;
    }
    rem_reply_begin(rq, &f, code_of_refusal(no->code));
    rem_frame_str(&f, "movedTo", no->holder.broker);
    if (no->holder.queue_id >= 0)
        rem_frame_i64(&f, "movedToQueue", no->holder.queue_id);
    rem_reply_end(rq, &f, str_from(no->text), STR_NULL);
    return true;
}

/* Only addresses from machines that may
 * be replicas are trusted, because others could send any address. */
const struct msg_host *forwarded_client(struct rem_request *rq, const struct access *a)
{
    struct forward_note note;
    struct msg_host *client;
    if (__builtin_expect(!forward_note_read(rq->cmd, &note), 1) || !access_knows_server(a, rq->peer) ||
        (client = arena_alloc(rq->arena, sizeof *client)) == NULL)
        return NULL;
    *client = note.client;
    return client;
}
