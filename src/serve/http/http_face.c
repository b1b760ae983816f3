/*
 * Opens the port, and leads each request through these steps. After a failure the response follows at once.
 *
 *   1. The headers choose the dialect; method and path choose one of its routes (target.c). A health check ends here.
 *   2. The backend admits the request (login.c). A proxy may have to fetch the user first.
 *   3. The body is decoded; a large one on a worker.
 *   4. A worker fetches what the backend lacks, such as the route of the topic.
 *   5. The action begins (send.c, receive.c, handles.c), and ends the call when it has its results.
 */
#include "serve/http/http_face.h"

#include "broker/broker_conf.h"
#include "serve/http/face_int.h"
#include "store/store_conf.h"

#include <errno.h>
#include <stdlib.h>

enum {
    WORKERS = 4,
    WAITING_MAX = 10000,
    IDLE_MS = 120000, /* longer than SDKs keep a connection that they do not use */
    LOST_MS = 15000,  /* messages are not popped for a machine that is gone */
    ESCAPED = 3,      /* many libraries write a character of two bytes as \uXXXX */
    OVERHEAD = 128 << 10,
};

static const struct {
    const char *name;
    http_step *begin;
} actions[] = {
    [HTTP_SEND] = {"SendMessage", http_send_begin},
    [HTTP_RECEIVE] = {"ReceiveMessage", http_receive_begin},
    [HTTP_ACKNOWLEDGE] = {"AckMessage", http_handles_begin},
    [HTTP_CHANGE] = {"ChangeInvisibleDuration", http_handles_begin},
};

const char *action_name(enum http_action action)
{
    return actions[action].name;
}

/* ---- the steps, last one first ---- */

static bool has_ended(struct port_call *c)
{
    if (!c->failure.kind && !net_loop_current())
        call_fail(c, FAILED_UNAVAILABLE, "this server stops");
    if (!c->failure.kind)
        return false;
    c->count = 0; /* nothing was done, so the items have no results */
    call_end(c);
    return true;
}

static void fetch(struct port_call *c)
{
    request_prepare(&c->needs);
}

static void when_ready(struct port_call *c, http_step *then)
{
    if (request_is_ready(&c->needs))
        then(c);
    else
        call_aside(c, fetch, then);
}

static void begin(struct port_call *c)
{
    c->caller.user = c->needs.who.user;
    if (!has_ended(c))
        actions[c->route->action].begin(c);
}

static void prepare(struct port_call *c)
{
    if (has_ended(c))
        return;
    c->needs.login = STR_NULL;
    c->needs.topic = c->topic;
    c->needs.group = c->route->action == HTTP_SEND ? STR_NULL : c->group;
    c->needs.who.of_topics = c->route->action == HTTP_SEND ? MAY_PUB : MAY_SUB;
    when_ready(c, begin);
}

void http_body_read(struct port_call *c)
{
    http_body_join(&c->request);
    if (c->route->read && (c->route->action == HTTP_RECEIVE || call_check_digest(c)))
        c->route->read(c);
}

static void log_in(struct port_call *c)
{
    if (has_ended(c))
        return;
    /* A client that has left is not served: without its connection, its quota cannot be checked. */
    struct net_conn *conn = http_client_of(&c->exchange);
    if (conn == NULL || !call_admit(c, conn)) {
        call_end(c);
    } else if (c->request.body.len > HTTP_ON_LOOP_MAX) {
        call_aside(c, http_body_read, prepare);
    } else {
        http_body_read(c);
        prepare(c);
    }
}

/* Returns a call with room for `more` bytes behind it; NULL if out of memory. */
static struct port_call *new_call(struct http_service *s, const struct http_exchange *x, size_t more)
{
    struct http_face *f = LIST_ENTRY(s, struct http_face, service);
    struct port_call *c = malloc(sizeof *c + more);
    if (c == NULL) {
        net_conn_close(http_client_of(x), "out of memory for a request");
        return NULL;
    }
    *c = (struct port_call){.face = f, .exchange = *x, .since_ms = net_loop_now_ms(x->conn.loop)};
    c->caller = (struct caller){.conn = x->conn, .peer = &c->request.from, .knows_no_routes = true};
    c->needs.who = (struct needs){f->backend, .from = &c->request.from};
    (void)msg_unique_id(c->id);
    return c;
}

static void serve(struct http_service *s, const struct http_exchange *x, const struct http_request *r, struct str bytes)
{
    const struct net_conn *conn = http_client_of(x);
    struct port_call *c = conn ? new_call(s, x, bytes.len) : NULL;
    if (c == NULL)
        return;
    c->request = http_request_copy(r, bytes, (char *)(c + 1));
    c->request.from = *net_conn_peer(conn);
    c->request.encrypted = net_conn_is_encrypted(conn);
    call_read_headers(c);
    bool has_target = call_read_target(c);
    if (has_target && is_probe(c->route->action)) {
        call_end(c);
        return;
    }
    if (has_target && c->face->backend->broker == NULL)
        c->needs.login = call_login_name(c);
    when_ready(c, log_in);
}

/* Node's SDK takes each response that is not XML for a success, so the dialect is guessed even here. */
static void refuse_malformed(struct http_service *s, const struct http_exchange *x, int status, const char *why,
                             struct str bytes)
{
    struct port_call *c = http_client_of(x) ? new_call(s, x, 0) : NULL;
    if (c == NULL)
        return;
    c->dialect = str_find(bytes, STR_LIT("\nx-mq-version:")) >= 0 ? &xml_dialect : &json_dialect;
    c->status = status;
    if (status == 413)
        call_fail(
            c, FAILED_SIZE,
            "the request has more than %zu bytes, counted with all escapes and base64: send fewer messages, or a large one as it is to /topics/TOPIC/messages/plain",
            s->body_max);
    else
        call_fail(c, status == 431 ? FAILED_SIZE : FAILED_ARGUMENT, "%s", why);
    call_end(c);
}

/* ---- opening and closing ---- */

int http_face_open(struct http_face **out, struct backend *be, const char *listen_host, struct err *err)
{
    if (be->conf->httpPort < 0)
        return 0;
    struct http_face *f = calloc(1, sizeof *f);
    if (f == NULL)
        return err_set(err, ENOMEM, "out of memory for the HTTP port");
    f->service =
        (struct http_service){ESCAPED * (size_t)be->limits->maxMessageSize + OVERHEAD, serve, refuse_malformed};
    f->backend = be;
    f->frames.most = net_frame_limit_of_host();
    f->protocol = http_exchange_protocol();
    f->protocol.idle_timeout_ms = IDLE_MS;
    f->protocol.lost_ms = LOST_MS;
    f->protocol.frames = &f->frames;
    f->protocol.quotas = be->quotas;
    f->protocol.balancers = &f->balancers;
    if (trusted_read(&f->balancers, "proxyProtocolAddresses", be->conf->proxyProtocolAddresses, err) == 0 &&
        (f->workers = workers_new("http-worker", WORKERS, WAITING_MAX, err)) &&
        (f->letters = workers_new("http-letters", 1, WAITING_MAX, err)) &&
        net_listen(&f->listener, be->pool, str_from(listen_host), (uint16_t)be->conf->httpPort, &f->protocol,
                   &f->service, err) == 0) {
        *out = f;
        return 0;
    }
    http_face_close(f);
    http_face_free(f);
    return -1;
}

uint16_t http_face_port(const struct http_face *f)
{
    return f && f->listener ? net_listener_port(f->listener) : 0;
}

void http_face_drain(struct http_face *f)
{
    if (f)
        net_listener_stop(f->listener);
}

void http_face_close(struct http_face *f)
{
    if (f == NULL)
        return;
    net_listener_free(f->listener);
    workers_free(f->workers);
    workers_free(f->letters);
    f->listener = NULL;
    f->workers = f->letters = NULL;
}

void http_face_free(struct http_face *f)
{
    if (f)
        trusted_free(&f->balancers);
    free(f);
}
