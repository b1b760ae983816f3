/*
 * A request has a number, `opaque`, which its answer repeats. The connection has a list of the calls without an answer,
 * each with a timer. An answer ends the call with its number; if the call has timed out before, the answer is ignored.
 *
 * When a connection breaks, all its calls end with REM_CLOSED; nothing is sent again. A channel then starts to look up
 * its host name again, and connects for the next request, to the old address if the new one is not known yet. If a
 * machine fails without closing the connection, the connection breaks after NET_LOST_MS.
 *
 * A server's first signed request on a connection, and all that follow it, are held until the peer has given its nonce.
 * At an internal address (internal_address.h) all are held, and move to the advertised one unless the broker confirms it.
 */
#include "wire/remoting/call.h"

#include "base/map.h"
#include "base/minmax.h"
#include "model/client_library.h"
#include "net/arrival.h"
#include "net/lookup.h"
#include "net/rounds.h"
#include "os/clock.h"
#include "wire/remoting/codes.h"
#include "wire/remoting/internal_address.h"
#include "wire/remoting/nonce.h"
#include "wire/remoting/send_flags.h"
#include <stdatomic.h>
#include <stdlib.h>

enum {
    LOOKUP_EVERY_MS = 500,
    CONNECT_MS = 2000,
    IDLE_MS = 120000,
    PAUSE_MS = 10000,
    ARRIVING_LOOK_MS = 1000,
};

/* A call that waits for its answer. */
struct pending {
    struct list node;
    struct net_timer timer;
    int32_t opaque, code;
    rem_done_fn done;
    void *arg;
    struct rem_calls *calls;
    struct rem_open_send send; /* in no list unless the request is a send */
    struct rem_stall stall;
};

/* A request that waits for the nonce. */
struct held_call {
    struct list node;
    struct rem_call call;
    struct buf text; /* the frame up to its last header field, the remark and the body */
    size_t frame_len;
};

struct rem_calls {
    struct list waiting;
    struct rem_progress progress;
    bool is_connecting;
    bool goes_away; /* the peer has refused a call because it ends */
    struct net_conn *conn;
    struct rem_nonce nonce; /* the one that the peer has given to a channel, or that a server has given to its peer */
    enum { NONCE_UNASKED, NONCE_AWAITED, NONCE_SETTLED } nonce_state;
    int32_t nonce_opaque;
    bool nonce_overdue;  /* REM_NONCE_MS have passed */
    bool is_unconfirmed; /* the connection leads to an internal address */
    struct net_timer nonce_timer;
    struct list held;
};

static atomic_int next_opaque;

/* Returns the connection's calls. They are stored in its state pointer, and created with the first call. */
static struct rem_calls *calls_of(struct net_conn *c)
{
    void **state = net_conn_state(c);
    if (*state == NULL) {
        struct rem_calls *calls = calloc(1, sizeof *calls);
        if (calls) {
            list_init(&calls->waiting);
            list_init(&calls->held);
            rem_progress_init(&calls->progress);
            calls->conn = c;
        }
        *state = calls;
    }
    return *state;
}

static void finish_call(struct net_loop *loop, struct pending *p, const struct rem_command *response,
                        enum rem_lost lost, const char *why)
{
    list_del(&p->node);
    list_del(&p->send.node);
    net_timer_cancel(loop, &p->timer);
    p->done(p->arg, response, lost, why);
    free(p);
}

/* Returns whether the call outlasts its timeout while a frame arrives, which is its response or holds that up. To give
 * it up would discard popped messages or a receipt handle, or, for a heartbeat, close a connection that works. */
static bool waits_behind_frames(int32_t code)
{
    return code == REQ_POP_MESSAGE || code == REQ_NOTIFICATION || code == REQ_CHANGE_MESSAGE_INVISIBLETIME ||
           code == REQ_ACK_MESSAGE || code == REQ_BATCH_ACK_MESSAGE || code == REQ_CONSUMER_SEND_MSG_BACK ||
           code == REQ_HEART_BEAT;
}

static void timed_out(struct net_loop *loop, struct net_timer *t)
{
    struct pending *p = LIST_ENTRY(t, struct pending, timer);
    const struct rem_progress *progress = &p->calls->progress;
    int64_t left = rem_stall_end_ms(p->stall, &progress->link) - net_loop_now_ms(loop);
    if (left > 0) {
        net_timer_set(loop, t, left);
        return;
    }
    if (waits_behind_frames(p->code) && net_frame_is_arriving(p->calls->conn, PAUSE_MS)) {
        net_timer_set(loop, t, ARRIVING_LOOK_MS);
        return;
    }
    /* Otherwise the broker would store the message when it reads again, long after its sender has given up. */
    if (p->stall.ms && rem_progress_is_blocked(progress, &p->send))
        net_conn_close(p->calls->conn, "it has stopped reading");
    finish_call(loop, p, NULL, REM_TIMED_OUT, "no answer in time");
}

/* ---- writing requests, which may have to wait for the nonce ---- */

static void write_call(struct rem_call *call, struct rem_calls *calls, struct str body)
{
    const struct rem_rest rest = {call->flags | (call->oneway ? REM_FLAG_ONEWAY : 0), call->remark, body};
    if (call->signer && call->signer->with_nonce)
        rem_frame_sign_for(&call->frame, call->signer, &calls->nonce, net_conn_peer(call->conn), &rest);
    else
        rem_frame_sign(&call->frame, call->signer, body);
    rem_frame_header_end_as(&call->frame, call->version, rest.flag, call->opaque, call->remark);
    rem_frame_relay(&call->frame, call->relay, calls ? calls->nonce.text : "");
    buf_add_str(call->frame.out, body);
    rem_frame_finish(&call->frame, 0);
    net_conn_written(call->conn);
}

/* Ends the wait for the nonce. send: false if the connection is closed. */
static void release_held(struct rem_calls *calls, bool send)
{
    calls->nonce_state = NONCE_SETTLED;
    net_timer_cancel(net_conn_loop(calls->conn), &calls->nonce_timer);
    LIST_EACH_SAFE(h, &calls->held, struct held_call, node) {
        struct str rest = str_skip(buf_str(&h->text), h->frame_len);
        if (send) {
            struct rem_frame *f = &h->call.frame;
            f->out = net_conn_out(calls->conn);
            f->at = f->out->len;
            buf_add(f->out, h->text.data, h->frame_len);
            if (!str_is_null(h->call.remark))
                h->call.remark.ptr = rest.ptr;
            write_call(&h->call, calls, str_skip(rest, h->call.remark.len));
        }
        buf_free(&h->text);
        free(h);
    }
    list_init(&calls->held);
}

static void nonce_is_late(struct net_loop *loop, struct net_timer *t)
{
    struct rem_calls *calls = LIST_ENTRY(t, struct rem_calls, nonce_timer);
    const struct rem_channel *ch = net_conn_user(calls->conn);
    const struct held_call *first = LIST_ENTRY(calls->held.next, struct held_call, node);
    if (ch && !rem_channel_was_open(ch)) {
        net_timer_set(loop, t, REM_NONCE_MS);
    } else if (!calls->nonce_overdue && rem_nonce_is_due(net_conn_peer(calls->conn), first->call.code)) {
        calls->nonce_overdue = true;
        net_timer_set(loop, t, REM_NONCE_DUE_MS);
    } else {
        release_held(calls, true);
    }
}

static void ask_for_nonce(struct rem_calls *calls)
{
    calls->nonce_state = NONCE_AWAITED;
    calls->nonce_opaque = atomic_fetch_add(&next_opaque, 1);
    calls->nonce_timer.fn = nonce_is_late;
    net_timer_set(net_conn_loop(calls->conn), &calls->nonce_timer, REM_NONCE_MS);
    rem_nonce_ask(net_conn_out(calls->conn), calls->nonce_opaque);
}

/* Moves a request from the connection's buffer to `held`. Returns false when out of memory. */
static bool hold_call(struct rem_call *call, struct rem_calls *calls, struct str body)
{
    struct rem_frame *f = &call->frame;
    if (call->signer && !call->signer->with_nonce) { /* the signer of a client may be gone later */
        rem_frame_sign(f, call->signer, body);
        call->signer = NULL;
    }
    struct held_call *h = buf_ok(f->out) ? malloc(sizeof *h) : NULL;
    if (h == NULL)
        return false;
    *h = (struct held_call){.call = *call, .frame_len = f->out->len - f->at};
    buf_add(&h->text, f->out->data + f->at, h->frame_len);
    buf_add_str(&h->text, call->remark);
    buf_add_str(&h->text, body);
    if (!buf_ok(&h->text)) {
        buf_free(&h->text);
        free(h);
        return false;
    }
    f->out->len = f->at;
    list_add_tail(&calls->held, &h->node);
    if (calls->nonce_state == NONCE_UNASKED)
        ask_for_nonce(calls);
    return true;
}

static void write_or_hold(struct rem_call *call, struct str body)
{
    call->signer = rem_signer_for(call->signer, call->code);
    bool needs_nonce = (call->signer && call->signer->with_nonce) || rem_relay_is_signed(call->relay);
    struct rem_calls *calls = needs_nonce ? calls_of(call->conn) : *net_conn_state(call->conn);
    if (needs_nonce ? calls && calls->nonce_state == NONCE_SETTLED
                    : calls == NULL || calls->nonce_state != NONCE_AWAITED) {
        write_call(call, calls, body);
        return;
    }
    if (calls == NULL || !hold_call(call, calls, body))
        call->frame.out->failed = true; /* closes the connection */
    net_conn_written(call->conn);
}

struct rem_nonce *rem_nonce_given(struct net_conn *c, bool make)
{
    struct rem_calls *calls = make ? calls_of(c) : *net_conn_state(c);
    if (calls && make && calls->nonce.text[0] == '\0')
        rem_nonce_make(&calls->nonce);
    return calls && calls->nonce.text[0] ? &calls->nonce : NULL;
}

/* ---- calls ---- */

static bool begin_call(struct rem_call *call, struct net_conn *c, int32_t code, bool oneway)
{
    call->conn = c;
    call->code = code;
    call->opaque = atomic_fetch_add(&next_opaque, 1);
    call->oneway = oneway;
    call->signer = NULL;
    call->flags = 0;
    call->stall = (struct rem_stall){0};
    call->client = (struct net_ref){0};
    call->version = ROCKETMQ_VERSION;
    call->remark = STR_NULL;
    call->relay[0] = '\0';
    rem_frame_begin(&call->frame, net_conn_out(c), code);
    return true;
}

bool rem_call_begin(struct rem_call *call, struct net_ref to, int32_t code, bool oneway)
{
    struct net_conn *c = to.generation ? net_ref_get(to) : NULL;
    return c && begin_call(call, c, code, oneway);
}

void rem_call_send(struct rem_call *call, struct str body, int64_t timeout_ms, rem_done_fn done, void *arg)
{
    net_assert_on_loop(net_conn_loop(call->conn));
    write_or_hold(call, body);
    if (call->oneway)
        return;
    struct rem_calls *calls = calls_of(call->conn);
    struct pending *p = calls ? calloc(1, sizeof *p) : NULL;
    if (p == NULL) {
        done(arg, NULL, REM_NO_MEMORY, "out of memory");
        return;
    }
    p->opaque = call->opaque;
    p->code = call->code;
    p->done = done;
    p->arg = arg;
    p->calls = calls;
    list_init(&p->send.node);
    if (rem_is_send(call->code)) {
        p->stall = call->stall;
        if (call->flags & SEND_PROGRESS)
            p->send.client = call->client;
        rem_progress_add(&calls->progress, &p->send, call->conn, body.len, p->stall.ms > 0);
    }
    p->timer.fn = timed_out;
    list_add_tail(&calls->waiting, &p->node);
    net_timer_set(net_conn_loop(call->conn), &p->timer, timeout_ms);
}

static bool confirm(struct rem_calls *calls, const struct rem_command *response);

static void take_answer(struct net_conn *c, const struct rem_command *response)
{
    struct rem_calls *calls = *net_conn_state(c);
    if (calls == NULL)
        return;
    if (response->code == RESP_SEND_PROGRESS) {
        rem_progress_reported(&calls->progress);
        return;
    }
    if (calls->nonce_state != NONCE_UNASKED && response->opaque == calls->nonce_opaque) {
        if (calls->is_unconfirmed && !confirm(calls, response))
            return;
        rem_nonce_take(&calls->nonce, response);
        release_held(calls, true);
        return;
    }
    calls->goes_away |= response->code == RESP_GO_AWAY;
    LIST_EACH(p, &calls->waiting, struct pending, node) {
        if (p->opaque == response->opaque) {
            rem_progress_answered(&calls->progress, &p->send);
            finish_call(net_conn_loop(c), p, response, REM_ANSWERED, NULL);
            break;
        }
    }
    if (calls->goes_away && list_empty(&calls->waiting) && net_conn_user(c) == NULL)
        net_conn_close(c, "it goes away");
}

ptrdiff_t rem_take_frames(struct net_conn *c, uint8_t *data, size_t len, size_t *want, rem_request_fn request,
                          void *arg, const char **why)
{
    struct rem_command cmd;
    size_t used = 0;
    for (unsigned handled = 0;; handled++) {
        size_t total;
        enum rem_frame_status status = rem_frame_peek(data + used, len - used, &total);
        if (status == REM_FRAME_INCOMPLETE) {
            *want = total;
            return (ptrdiff_t)used;
        }
        if (handled && net_turn_is_over(c))
            return (ptrdiff_t)used;
        if (status == REM_FRAME_BAD) {
            *why = stranger_name(data + used, len - used);
            return -1;
        }
        if (!rem_decode(data + used, total, &cmd, why))
            return -1;
        if (cmd.flag & REM_FLAG_RESPONSE)
            take_answer(c, &cmd);
        else if (request)
            request(arg, c, &cmd, data + used, total);
        used += total;
    }
}

void rem_calls_closed(struct net_conn *c, const char *why)
{
    struct rem_calls *calls = *net_conn_state(c);
    if (calls == NULL)
        return;
    *net_conn_state(c) = NULL;
    release_held(calls, false);
    rem_progress_stop(&calls->progress);
    enum rem_lost lost = calls->is_connecting || calls->is_unconfirmed ? REM_NOT_SENT : REM_CLOSED;
    while (!list_empty(&calls->waiting))
        finish_call(net_conn_loop(c), LIST_ENTRY(calls->waiting.next, struct pending, node), NULL, lost, why);
    free(calls);
}

/* ---- channels ---- */

struct rem_channel {
    struct net_loop *loop;
    struct net_addresses to;
    /* Running look-up; started when the connection broke, as the name may have another address by now. */
    struct net_lookup *lookup;
    int64_t looked_ms; /* start of the last look-up */
    const struct net_protocol *protocol;
    struct net_conn *conn;
    bool open;       /* the current or last connection was established */
    int64_t busy_ms; /* of the connections before this one */
    void (*on_closed)(void *arg);
    void *on_closed_arg;
    rem_request_fn on_request;
    void *on_request_arg;
    enum {
        PATH_ADVERTISED,
        PATH_AFTER_SILENCE, /* the advertised address, too */
        PATH_INTERNAL,
    } path;
    struct net_addresses *internal; /* NULL until there is one */
    char address[];
};

static ptrdiff_t channel_data(struct net_conn *c, uint8_t *data, size_t len, size_t *want)
{
    const struct rem_channel *ch = net_conn_user(c);
    const char *why;
    ptrdiff_t used =
        rem_take_frames(c, data, len, want, ch ? ch->on_request : NULL, ch ? ch->on_request_arg : NULL, &why);
    struct rem_calls *calls = *net_conn_state(c);
    if (calls && used == (ptrdiff_t)len)
        calls->progress.link.arrival_ms = 0;
    else if (calls && calls->progress.link.arrival_ms == 0)
        calls->progress.link.arrival_ms = net_loop_now_ms(net_conn_loop(c));
    return used;
}

/* Returns whether to look up the name now. Callers may connect again every few ms, which is too often for a
 * resolver. */
static bool may_look_up(struct rem_channel *ch)
{
    int64_t now = clock_mono_ms();
    if (ch->looked_ms && now - ch->looked_ms < LOOKUP_EVERY_MS)
        return false;
    ch->looked_ms = now;
    return true;
}

static void take_lookup(struct rem_channel *ch)
{
    if (ch->lookup == NULL || !net_lookup_done(ch->lookup, &ch->to))
        return;
    net_lookup_end(ch->lookup);
    ch->lookup = NULL;
}

static void look_up_again(struct rem_channel *ch)
{
    take_lookup(ch);
    if (ch->to.count && ch->lookup == NULL && may_look_up(ch))
        ch->lookup = net_lookup_begin(&ch->to, NULL);
}

static struct net_conn *open_advertised(struct rem_channel *ch)
{
    take_lookup(ch);
    if (ch->to.count == 0 && !may_look_up(ch))
        return NULL;
    struct net_conn *c = net_connect(ch->loop, &ch->to, ch->protocol, ch, NULL);
    if (c == NULL) {
        internal_note(str_from(ch->address), ADVERTISED_FAILS);
        look_up_again(ch);
    }
    return c;
}

static const char internal_is_silent[] = "its internal address does not respond";

static void confirmation_is_late(struct net_loop *loop, struct net_timer *t)
{
    net_conn_close(LIST_ENTRY(t, struct rem_calls, nonce_timer)->conn, internal_is_silent);
}

static struct net_conn *open_internal(struct rem_channel *ch)
{
    char text[INTERNAL_ADDRESS];
    if (!internal_find(str_from(ch->address), text))
        return NULL;
    if (ch->internal == NULL)
        ch->internal = malloc(sizeof *ch->internal);
    if (ch->internal == NULL || !net_addresses_begin(ch->internal, str_from(text)))
        return NULL;
    memcpy(ch->internal->host, ch->to.host, sizeof ch->to.host); /* for the certificate */
    struct net_conn *c = net_connect(ch->loop, ch->internal, ch->protocol, NULL, NULL);
    if (c == NULL)
        return NULL;
    struct rem_calls *calls = calls_of(c);
    if (calls == NULL) {
        net_conn_close(c, "out of memory");
        return NULL;
    }
    net_conn_set_user(c, ch);
    calls->is_unconfirmed = true;
    calls->nonce_state = NONCE_AWAITED;
    calls->nonce_opaque = atomic_fetch_add(&next_opaque, 1);
    calls->nonce_timer.fn = confirmation_is_late;
    net_timer_set(ch->loop, &calls->nonce_timer, INTERNAL_CONNECT_MS);
    internal_greet(net_conn_out(c), str_from(ch->address), rem_own_signer(), calls->nonce_opaque);
    return c;
}

static bool confirm(struct rem_calls *calls, const struct rem_command *response)
{
    struct rem_channel *ch = net_conn_user(calls->conn);
    if (ch == NULL || !internal_is_confirmed(str_from(ch->address), response)) {
        net_conn_close(calls->conn, "its internal address is not confirmed");
        return false;
    }
    calls->is_unconfirmed = false;
    ch->open = true;
    return true;
}

/* Moves the calls of an unconfirmed connection, which were never sent, to the advertised address. */
static bool fall_back(struct rem_channel *ch, struct net_conn *c, const char *why)
{
    struct rem_calls *calls = *net_conn_state(c);
    if (calls == NULL || !calls->is_unconfirmed || list_empty(&calls->held) || why == net_stopping)
        return false;
    if ((ch->conn = open_advertised(ch)) == NULL)
        return false;
    ch->path = why == internal_is_silent ? PATH_AFTER_SILENCE : PATH_ADVERTISED;
    *net_conn_state(c) = NULL;
    *net_conn_state(ch->conn) = calls;
    calls->conn = calls->progress.conn = ch->conn;
    calls->is_connecting = true;
    calls->is_unconfirmed = false;
    LIST_EACH(h, &calls->held, struct held_call, node)
        h->call.conn = ch->conn;
    ask_for_nonce(calls);
    return true;
}

static void channel_opened(struct net_conn *c)
{
    struct rem_channel *ch = net_conn_user(c);
    struct rem_calls *calls = *net_conn_state(c);
    if (calls) {
        calls->is_connecting = false;
        calls->progress.link.opened_ms = net_loop_now_ms(net_conn_loop(c));
    }
    if (ch && ch->path == PATH_INTERNAL) {
        net_timer_set(ch->loop, &calls->nonce_timer, CONNECT_MS);
    } else if (ch) {
        ch->open = true;
        internal_note(str_from(ch->address),
                      ch->path == PATH_AFTER_SILENCE ? ADVERTISED_IS_BETTER : ADVERTISED_CONNECTS);
    }
}

static void channel_closed(struct net_conn *c, const char *why)
{
    struct rem_channel *ch = net_conn_user(c);
    if (ch) {
        if (fall_back(ch, c, why))
            return;
        if (!ch->open && ch->path != PATH_INTERNAL)
            internal_note(str_from(ch->address), ADVERTISED_FAILS);
        ch->busy_ms = rem_channel_link(ch).busy_ms;
        ch->conn = NULL;
        look_up_again(ch);
    }
    rem_calls_closed(c, why);
    if (ch && ch->on_closed)
        ch->on_closed(ch->on_closed_arg);
}

const struct net_protocol rem_channel_protocol = {channel_opened, channel_data,           channel_closed,
                                                  IDLE_MS,        .lost_ms = NET_LOST_MS, .connect_ms = CONNECT_MS};
const struct net_protocol rem_message_protocol = {channel_opened, channel_data,        channel_closed,
                                                  IDLE_MS,        .lost_ms = PAUSE_MS, .connect_ms = CONNECT_MS};

struct rem_channel *rem_channel_new(struct net_loop *loop, struct str address, const struct net_protocol *protocol)
{
    struct rem_channel *ch = calloc(1, sizeof *ch + address.len + 1);
    if (ch == NULL || !net_addresses_begin(&ch->to, address)) {
        free(ch);
        return NULL;
    }
    memcpy(ch->address, address.ptr, address.len);
    ch->loop = loop;
    ch->protocol = protocol;
    return ch;
}

bool rem_channel_seeks(const struct rem_channel *ch)
{
    return ch->conn && ch->path != PATH_INTERNAL && ch->to.count == 0;
}

void rem_channel_reset(struct rem_channel *ch, const char *why)
{
    if (ch->conn == NULL || rem_channel_seeks(ch))
        return;
    struct rem_calls *calls = *net_conn_state(ch->conn);
    if (calls && calls->is_unconfirmed)
        release_held(calls, false); /* so they do not fall back */
    net_conn_close(ch->conn, why);
}

bool rem_channel_move(struct rem_channel *ch)
{
    const struct rem_calls *calls = ch->conn ? *net_conn_state(ch->conn) : NULL;
    if (calls == NULL || !calls->goes_away)
        return false;
    net_conn_set_user(ch->conn, NULL);
    ch->conn = NULL;
    return true;
}

bool rem_channel_was_open(const struct rem_channel *ch)
{
    return ch->open;
}

struct rem_link rem_channel_link(const struct rem_channel *ch)
{
    const struct rem_calls *calls = ch && ch->conn ? *net_conn_state(ch->conn) : NULL;
    struct rem_link link = calls ? calls->progress.link : (struct rem_link){0};
    if (ch)
        link.busy_ms = max_i64(link.busy_ms, ch->busy_ms);
    return link;
}

bool rem_channel_is_closing(const struct rem_channel *ch)
{
    return ch->conn && net_ref_get(net_conn_ref(ch->conn)) == NULL;
}

void rem_channel_free(struct rem_channel *ch)
{
    if (ch == NULL)
        return;
    net_assert_on_loop(ch->loop);
    if (ch->conn) {
        net_conn_set_user(ch->conn, NULL);
        net_conn_close(ch->conn, "closed");
    }
    net_lookup_end(ch->lookup);
    free(ch->internal);
    free(ch);
}

struct rem_channel *rem_channel_to(struct map *all, struct net_loop *loop, struct str address,
                                   const struct net_protocol *protocol)
{
    struct rem_channel *ch = map_get(all, address);
    if (ch || (ch = rem_channel_new(loop, address, protocol)) == NULL || map_put(all, address, ch, NULL))
        return ch;
    rem_channel_free(ch);
    return NULL;
}

static void free_channel(void *channel)
{
    rem_channel_free(channel);
}

void rem_channels_free(struct map *all)
{
    map_free(all, free_channel);
}

void rem_channel_on_closed(struct rem_channel *ch, void (*fn)(void *arg), void *arg)
{
    ch->on_closed = fn;
    ch->on_closed_arg = arg;
}

void rem_channel_on_request(struct rem_channel *ch, rem_request_fn fn, void *arg)
{
    ch->on_request = fn;
    ch->on_request_arg = arg;
}

static struct net_conn *open_channel(struct rem_channel *ch)
{
    struct net_conn *c = open_internal(ch);
    ch->open = false;
    ch->path = c ? PATH_INTERNAL : PATH_ADVERTISED;
    c = c ? c : open_advertised(ch);
    struct rem_calls *calls = c ? calls_of(c) : NULL;
    if (calls)
        calls->is_connecting = true;
    return c;
}

bool rem_channel_begin(struct rem_channel *ch, struct rem_call *call, int32_t code, bool oneway)
{
    net_assert_on_loop(ch->loop);
    (void)rem_channel_move(ch);
    if (ch->conn == NULL)
        ch->conn = open_channel(ch);
    if (ch->conn == NULL || !begin_call(call, ch->conn, code, oneway))
        return false;
    call->signer = rem_own_signer();
    return true;
}
