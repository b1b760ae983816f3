/*
 * How a client's request reaches a broker:
 *
 *   1. relayed_forward finds the client's own connection to the broker, or opens one. A new connection first sends the
 *      client's last heartbeat, so that the broker knows the client.
 *   2. The request is forwarded with all its fields, including the client's signature, and with the client's address.
 *      Its answer is returned unchanged, except for a send that is at risk.
 *
 * Requests of a broker to the client take the same way in the other direction.
 *
 * If a broker does not answer, the client gets an error, unless other brokers can answer, too. When the client
 * disconnects, its connections to the brokers are closed.
 */
#include "serve/remoting/proxy/relayed_clients.h"

#include "base/map.h"
#include "serve/backend/forward.h"
#include "serve/remoting/send_status.h"
#include "wire/remoting/codes.h"
#include "wire/remoting/send_flags.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { ANSWER_MS = 10000, WAIT_MAX_MS = 60000 };

struct link {
    const struct place *to;
    struct rem_channel *channel;
    struct relayed_client *client;
    struct link *next;
};

struct relayed_client {
    struct cluster_metadata *metadata;
    struct net_ref client;
    char address[REM_RELAY_ADDRESS];
    struct link *links;
    struct rem_copy beat; /* last heartbeat of the client, sent first on each new connection to a broker */
};

struct relayed_clients {
    struct cluster_metadata *metadata;
    struct map all[NET_MAX_LOOPS]; /* for each event loop: struct relayed_client by client connection */
};

static struct str key_of(const struct net_ref *client, char out[32])
{
    int n = snprintf(out, 32, "%" PRIu32 " %" PRIu32, client->slot, client->generation);
    return str_make(out, (size_t)n);
}

/* The request has the client's signature already. */
static void as_client(struct rem_call *call, const struct relayed_client *g)
{
    call->signer = NULL;
    memcpy(call->relay, g->address, sizeof call->relay);
}

static void send_copy(const struct relayed_client *g, struct rem_call *call, const struct rem_copy *r,
                      int64_t timeout_ms, rem_done_fn done, void *arg)
{
    as_client(call, g);
    rem_frame_fields(&call->frame, rem_copy_fields(r));
    rem_call_send(call, rem_copy_body(r), timeout_ms, done, arg);
}

/* ---- requests of brokers to a client ---- */

struct broker_question {
    struct net_ref broker;
    int32_t opaque;
};

static void answered_by_client(void *arg, const struct rem_command *answer, enum rem_lost lost, const char *why)
{
    struct broker_question *q = arg;
    struct net_conn *c = answer ? net_ref_get(q->broker) : NULL;
    struct rem_frame f;
    if (c) {
        rem_frame_begin(&f, net_conn_out(c), answer->code);
        rem_frame_fields_of(&f, answer);
        rem_frame_header_end(&f, REM_FLAG_RESPONSE, q->opaque, answer->remark);
        buf_add_str(f.out, answer->body);
        rem_frame_finish(&f, 0);
        net_conn_written(c);
    }
    free(q);
}

static void asked(void *arg, struct net_conn *broker, struct rem_command *request, const uint8_t *frame, size_t len)
{
    const struct link *l = arg;
    bool oneway = (request->flag & REM_FLAG_ONEWAY) != 0;
    struct rem_call call;
    struct broker_question *q = oneway ? NULL : malloc(sizeof *q);
    if ((!oneway && q == NULL) || !rem_call_begin(&call, l->client->client, request->code, oneway)) {
        free(q);
        return;
    }
    if (q)
        *q = (struct broker_question){net_conn_ref(broker), request->opaque};
    rem_frame_fields_of(&call.frame, request);
    rem_call_send(&call, request->body, ANSWER_MS, answered_by_client, q);
}

/* ---- requests of a client to brokers ---- */

struct client_request {
    struct rem_token token;
    struct cluster_metadata *metadata;
    struct relayed_clients *clients; /* freed when the proxy stops; brokers may answer after that */
    const struct place *only;        /* the only broker that gets the request; NULL: there are several */
    size_t left;                     /* number of brokers that have not answered */
    struct producer_traits producer;
    bool heard, told;
    struct net_fetch fetch;
    int64_t wait_ms;
    /* Used only if any broker can answer the request, or it waits for room: its copy, and the brokers that get it one after the other. */
    struct rem_copy request;
    struct net_ref client;
    size_t next, count;
    const struct place *others[];
};

static bool ask_next(struct client_request *p);

static void tell(struct client_request *p, int32_t code, const char *text, bool has_timed_out)
{
    struct rem_frame f;
    p->told = true;
    if (!rem_token_begin(&p->token, &f, code))
        return;
    if (has_timed_out && p->producer.flags & SEND_PROGRESS)
        rem_frame_bool(&f, SEND_WAS_UNANSWERED, true);
    rem_token_end(&p->token, &f, str_from(text), STR_NULL);
}

static void answered(void *arg, const struct rem_command *answer, enum rem_lost lost, const char *why)
{
    struct client_request *p = arg;
    char text[256];
    bool last = --p->left == 0;
    net_fetch_end(&p->fetch, answer ? answer->body.len : 0);
    p->heard |= answer != NULL;
    if (answer == NULL && p->only)
        metadata_suspect(p->metadata, p->only);
    if (answer == NULL && ask_next(p))
        return;
    if (!p->told && answer && (last || answer->code != RESP_SUCCESS)) {
        face_pass_response(&p->token, p->producer, answer);
        p->told = true;
    } else if (!p->told && last && p->heard) {
        tell(p, RESP_SUCCESS, "", false);
    } else if (!p->told && last) {
        snprintf(text, sizeof text, "the proxy got no answer from the broker: %s", why);
        tell(p, RESP_SYSTEM_ERROR, text, lost == REM_TIMED_OUT);
    }
    if (last) {
        buf_free(&p->request.text);
        free(p);
    }
}

static void unheard(void *arg, const struct rem_command *answer, enum rem_lost lost, const char *why)
{
}

static struct link *link_to(struct relayed_client *g, struct net_loop *loop, const struct place *to)
{
    struct link *l = g->links;
    struct rem_call call;
    while (l && l->to != to)
        l = l->next;
    if (l || (l = calloc(1, sizeof *l)) == NULL)
        return l;
    *l = (struct link){
        .to = to, .channel = rem_channel_new(loop, to->address, &rem_message_protocol), .client = g, .next = g->links};
    if (l->channel == NULL) {
        free(l);
        return NULL;
    }
    g->links = l;
    rem_channel_on_request(l->channel, asked, l);
    if (g->beat.text.len && rem_channel_begin(l->channel, &call, REQ_HEART_BEAT, false))
        send_copy(g, &call, &g->beat, ANSWER_MS, unheard, NULL);
    return l;
}

/* Returns how long a broker may wait for messages before it answers the request. */
static int64_t wait_of(const struct rem_command *c)
{
    static const char *const fields[] = {"suspendTimeoutMillis", "pollTime"};
    int64_t ms;
    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++)
        if (str_to_i64(rem_ext(c, fields[i]), &ms) && ms > 0)
            return ms < WAIT_MAX_MS ? ms : WAIT_MAX_MS;
    return 0;
}

static struct relayed_client *client_of(struct relayed_clients *g, struct rem_request *rq)
{
    char text[32];
    struct net_ref client = rq->ref;
    struct map *all = &g->all[net_loop_id(client.loop)];
    struct str key = key_of(&client, text);
    struct relayed_client *one = map_get(all, key);
    if (one || (one = calloc(1, sizeof *one)) == NULL)
        return one;
    one->metadata = g->metadata;
    one->client = client;
    net_address_format(rq->peer, one->address);
    if (map_put(all, key, one, NULL))
        return one;
    free(one);
    return NULL;
}

static void pass(struct relayed_client *g, const struct rem_command *c, struct net_loop *loop, const struct place *to,
                 struct client_request *p)
{
    struct rem_call call;
    const struct link *l = link_to(g, loop, to);
    bool oneway = p == NULL;
    if (l == NULL || !rem_channel_begin(l->channel, &call, c->code, oneway)) {
        if (p)
            answered(p, NULL, REM_CLOSED, "no connection");
        return;
    }
    as_client(&call, g);
    if (p)
        call.flags |= p->producer.flags;
    call.stall.ms = ANSWER_MS;
    call.client = g->client;
    rem_frame_fields_of(&call.frame, c);
    rem_call_send(&call, c->body, ANSWER_MS + wait_of(c), answered, p);
}

/* Sends a copy of the request to the next broker. Returns false if there is none, or if the client has disconnected. */
static bool ask_next(struct client_request *p)
{
    char text[32];
    struct net_loop *loop = p->client.loop;
    if (net_loop_current() == NULL) /* the proxy is stopping */
        return false;
    while (p->next < p->count && p->request.text.len) {
        struct relayed_client *g = map_get(&p->clients->all[net_loop_id(loop)], key_of(&p->client, text));
        const struct place *to = p->others[p->next++];
        const struct link *l = g ? link_to(g, loop, to) : NULL;
        struct rem_call call;
        if (l == NULL || !rem_channel_begin(l->channel, &call, p->request.code, false))
            continue;
        p->only = to;
        p->left = 1;
        send_copy(g, &call, &p->request, ANSWER_MS + p->wait_ms, answered, p);
        return true;
    }
    return false;
}

static void has_room(struct net_room_wait *w)
{
    struct client_request *p = LIST_ENTRY(w, struct client_request, fetch.wait);
    if (net_fetch_begin(&p->fetch) && !ask_next(p))
        answered(p, NULL, REM_CLOSED, "no connection");
}

static bool waits_for_room(struct client_request *p, const struct rem_command *c)
{
    p->fetch = (struct net_fetch){p->client, .wait.fn = has_room};
    if (net_fetch_begin(&p->fetch))
        return false;
    p->others[p->count++] = p->only;
    p->only = NULL;
    p->wait_ms = wait_of(c);
    (void)rem_copy_of(&p->request, c);
    return true;
}

static void pass_to(struct relayed_clients *g, struct rem_request *rq, const struct place *const *to, size_t n,
                    size_t others)
{
    const struct rem_command *c = rq->cmd;
    struct relayed_client *one = client_of(g, rq);
    bool oneway = (c->flag & REM_FLAG_ONEWAY) != 0;
    struct client_request *p = one && !oneway ? calloc(1, sizeof *p + (others + 1) * sizeof *to) : NULL;
    if (one == NULL || (!oneway && p == NULL)) {
        rem_reply(rq, RESP_SYSTEM_BUSY, "[OVERLOAD]system busy, the proxy is out of memory");
        return;
    }
    if (c->code == REQ_HEART_BEAT)
        (void)rem_copy_of(&one->beat, c);
    struct net_loop *loop = rq->ref.loop;
    net_assert_on_loop(loop);
    if (p) {
        p->token = rem_later(rq);
        p->producer = producer_traits_of(c);
        p->metadata = g->metadata;
        p->clients = g;
        p->only = n == 1 ? to[0] : NULL;
        p->left = n;
        p->client = one->client;
        p->count = others;
        for (size_t i = 0; i < others; i++)
            p->others[i] = to[n + i];
        if (others)
            (void)rem_copy_of(&p->request, c);
        else if (forward_is_fetch(c->code) && waits_for_room(p, c))
            return;
    } else {
        rem_no_answer(rq);
    }
    for (size_t i = 0; i < n; i++)
        pass(one, c, loop, to[i], p);
}

void relayed_forward(struct relayed_clients *g, struct rem_request *rq, const struct place *const *to, size_t n)
{
    pass_to(g, rq, to, n, 0);
}

void relayed_forward_to_any(struct relayed_clients *g, struct rem_request *rq, const struct place *const *to, size_t n)
{
    pass_to(g, rq, to, 1, n - 1);
}

/* ---- creating and freeing ---- */

static void free_client(void *client)
{
    struct relayed_client *g = client;
    while (g->links) {
        struct link *l = g->links;
        g->links = l->next;
        rem_channel_free(l->channel);
        free(l);
    }
    buf_free(&g->beat.text);
    free(g);
}

void relayed_clients_gone(struct relayed_clients *g, struct net_ref client)
{
    char text[32];
    struct relayed_client *one = map_del(&g->all[net_loop_id(client.loop)], key_of(&client, text));
    if (one)
        free_client(one);
}

struct relayed_clients *relayed_clients_new(struct cluster_metadata *m)
{
    struct relayed_clients *g = calloc(1, sizeof *g);
    if (g == NULL)
        return NULL;
    g->metadata = m;
    return g;
}

void relayed_clients_free(struct relayed_clients *g)
{
    for (size_t i = 0; g && i < NET_MAX_LOOPS; i++)
        map_free(&g->all[i], free_client);
    free(g);
}
