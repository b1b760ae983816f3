/*
 * A request is sent on the server's channel (wire/remoting/call.c). On a new connection a heartbeat goes first, so that
 * a broker knows the client before its first request.
 */
#include "sdk/core/core_int.h"

#include "os/clock.h"
#include "wire/remoting/send_flags.h"
#include <stdlib.h>

static void closed(void *arg)
{
    struct server *s = arg;
    s->greeted = false;
}

/* Handles a request from a broker. */
static void asked(void *arg, struct net_conn *conn, struct rem_command *request, const uint8_t *frame, size_t len)
{
    struct server *s = arg;
    const struct core_asked a = {
        .core = s->core,
        .server = s,
        .request = request,
        .from = net_conn_ref(conn),
        .opaque = request->opaque,
        .oneway = (request->flag & REM_FLAG_ONEWAY) != 0,
    };
    for (const struct core_asked_row *row = s->core->conf.asked; row && row->fn; row++)
        if (row->code == request->code) {
            row->fn(&a);
            return;
        }
    core_answer(&a, RESP_REQUEST_CODE_NOT_SUPPORTED, STR_LIT("this client does not answer such requests"), STR_NULL);
}

void core_answer(const struct core_asked *a, int32_t code, struct str remark, struct str body)
{
    struct net_conn *c = a->oneway ? NULL : net_ref_get(a->from);
    struct rem_frame f;
    if (c == NULL)
        return;
    rem_frame_begin(&f, net_conn_out(c), code);
    rem_frame_header_end(&f, REM_FLAG_RESPONSE, a->opaque, remark);
    buf_add_str(f.out, body);
    rem_frame_finish(&f, 0);
    net_conn_written(c);
}

/* ---- requests ---- */

static bool has_channel(struct server *s)
{
    if (s->channel)
        return true;
    s->channel = rem_channel_new(s->core->loop, str_from(s->address), &s->core->protocol);
    if (s->channel == NULL)
        return false;
    rem_channel_on_closed(s->channel, closed, s);
    rem_channel_on_request(s->channel, asked, s);
    return true;
}

/* Begins a request and writes its header. Returns NULL, or the reason why that is not possible. */
static const char *begin_call(struct server *s, const struct question *q, bool oneway, struct rem_call *call)
{
    if (s->core->ending)
        return "this client is ending";
    if (!has_channel(s))
        return "that is not host:port";
    if (rem_channel_move(s->channel))
        s->greeted = false;
    if (s->is_broker && !s->greeted) {
        s->greeted = true;
        members_greet(s, NULL);
    }
    if (!rem_channel_begin(s->channel, call, q->code, oneway)) {
        s->greeted = false;
        return "cannot connect";
    }
    if (!s->core->conf.as_process)
        call->signer = s->core->conf.signer;
    call->stall = q->stall;
    if (q->schema)
        rem_schema_write(q->schema, q->header, &call->frame);
    if (q->broker)
        rem_frame_str(&call->frame, "bname", str_from(q->broker));
    return NULL;
}

void server_ask(struct server *s, const struct question *q, int64_t timeout_ms, rem_done_fn done, void *arg)
{
    struct rem_call call;
    const char *why = begin_call(s, q, done == NULL, &call);
    if (why == NULL && rem_is_send(q->code))
        call.flags |= SEND_FAILS_AT_RISK | SEND_PROGRESS;
    if (why == NULL)
        rem_call_send(&call, q->body, timeout_ms, done, arg);
    else if (done)
        done(arg, NULL, REM_NOT_SENT, why);
}

/* ---- one-way requests ---- */

static void tell_gone(struct list *told)
{
    for (struct list *n; (n = list_pop(told));) {
        struct told *t = LIST_ENTRY(n, struct told, node);
        t->gone(t);
    }
}

/* Reports that the one-way requests in `leaving` were sent. Then moves those written since to `leaving`, and waits for
 * them. */
static void left(void *server)
{
    struct server *s = server;
    struct net_conn *c = net_ref_get(s->told_on);
    tell_gone(&s->leaving);
    if (c == NULL)
        tell_gone(&s->written);
    if (list_empty(&s->written))
        return;
    for (struct list *n; (n = list_pop(&s->written));)
        list_add_tail(&s->leaving, n);
    net_conn_when_sent(c, left, s);
}

const char *server_tell(struct server *s, const struct question *q, struct told *t)
{
    struct rem_call call;
    const char *why = begin_call(s, q, true, &call);
    if (why)
        return why;
    rem_call_send(&call, q->body, 0, NULL, NULL);
    s->told_on = net_conn_ref(call.conn);
    bool first = list_empty(&s->leaving);
    list_add_tail(&s->written, &t->node);
    if (first)
        left(s);
    return NULL;
}

/* ---- latency and probes ---- */

/* Unanswered probes after which the connection is closed, as the address may be wrong by now. */
enum { PROBES_SENT = 4, PROGRESS_MS = 3000 };

static void probed(void *arg, const struct rem_command *answer, enum rem_lost lost, const char *why)
{
    struct server *s = arg;
    if (s->core->ending)
        return;
    if (answer) {
        server_heard(s, 0);
        return;
    }
    /* On a slow link a probe waits behind large messages, which a new connection would have to carry again. */
    bool is_held_up = net_loop_now_ms(s->core->loop) - rem_channel_link(s->channel).progress_ms < PROGRESS_MS;
    if (++s->pace.probes % PROBES_SENT == 0 && lost == REM_TIMED_OUT && s->channel && !is_held_up)
        rem_channel_reset(s->channel, "it has not answered for some time");
    net_timer_set(s->core->loop, &s->pace.probe, pace_probe_ms(&s->pace));
}

static void probe(struct net_loop *l, struct net_timer *t)
{
    struct server *s = LIST_ENTRY(t, struct server, pace.probe);
    const struct core_broker *b = broker_of(s);
    s->given_up = b && b->routes == 0 && s->pace.probes >= SERVER_PROBES_MOST;
    if (b == NULL || s->given_up) { /* no more requests go to this server, so it needs no probes */
        server_heard(s, 0);
        return;
    }
    s->greeted = true;
    members_greet(s, probed);
}

void server_heard(struct server *s, int64_t latency_us)
{
    if (latency_us)
        pace_heard(&s->pace, core_now_us(s->core), latency_us);
    s->pace.doubt = false;
    s->pace.probes = 0;
    net_timer_cancel(s->core->loop, &s->pace.probe);
}

void server_doubt(struct server *s)
{
    if (s->pace.doubt || s->core->ending)
        return;
    s->pace.doubt = true;
    s->pace.probe.fn = probe;
    net_timer_set(s->core->loop, &s->pace.probe, pace_probe_ms(&s->pace));
}

void core_write_servers(struct core *c, struct jw *w)
{
    for (struct map_slot *slot = NULL; (slot = map_next(&c->servers, slot));) {
        const struct server *s = slot->value;
        jw_object(w, JW("address", s->address), JW_BOOL("broker", s->is_broker), JW_BOOL("answers", !s->pace.doubt),
                  JW("usualLatencyUs", s->pace.usual_us));
    }
}

/* ---- creating and freeing ---- */

struct server *server_at(struct core *c, struct str address)
{
    struct server *s = map_get(&c->servers, address);
    if (s || (s = calloc(1, sizeof *s)) == NULL)
        return s;
    s->core = c;
    s->address = str_dupz(address);
    list_init(&s->pace.unanswered);
    list_init(&s->written);
    list_init(&s->leaving);
    if (s->address && map_put(&c->servers, address, s, NULL))
        return s;
    free(s->address);
    free(s);
    return NULL;
}

void server_close(struct server *s)
{
    rem_channel_free(s->channel);
    s->channel = NULL;
}

void server_free(void *server)
{
    struct server *s = server;
    free(s->address);
    free(s);
}
