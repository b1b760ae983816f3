/*
 * Forwards requests to other brokers. For each such broker, an event loop has a struct forward_line: a connection, and
 * a list of requests in order.
 *
 *   1. forward.c copies a request, and appends it to the line (forward_join).
 *   2. Before the first request on a connection, the line asks the broker for its state. Once the broker serves as
 *      master, all waiting requests are sent in order.
 *   3. The answer is returned to the client unchanged.
 *
 * If the broker is not ready, requests wait up to FORWARD_PATIENCE_MS. After that, this broker serves the requests that
 * a slave can serve, until the master answers again.
 *
 * If the connection breaks after a request was sent, it is unknown whether the request was carried out. The client gets
 * an error and decides. If a message is stored but the answer is late, producers get the late answer or none, because
 * they repeat a send after an error but not after their own timeout.
 *
 * A queue may have moved again. The broker then does not forward the request a second time, but answers with the name
 * of the broker that has the queue now, and the request is sent there from here.
 */
#include "serve/remoting/peers/forward_int.h"

#include "base/javahash.h"
#include "base/need.h"
#include "broker/send/send_busy.h"
#include "serve/remoting/broker_face_int.h"
#include "serve/remoting/peers/whereabouts.h"
#include "wire/remoting/codes.h"
#include <stdio.h>
#include <stdlib.h>

enum {
    AGAIN_MS = 10,
    COUNT_MAX = 10000, /* most requests that one event loop keeps for other brokers */
    BYTES_MAX = 64 << 20,
    HOPS_MAX = 4, /* how often a request is sent on because its queue has moved again */
};

/* ---- answering forwarded requests ---- */

void forward_copy_free(struct passing *p)
{
    buf_free(&p->request.text);
    buf_free(&p->remark);
    free(p->broker);
    free(p->text);
    free(p);
}

static void leave_line(struct passing *p)
{
    struct forward_line *l = p->home;
    list_del(&p->node);
    net_timer_cancel(l->loop, &p->late);
    l->count--;
    l->bytes -= p->request.text.len;
}

static void free_request(struct passing *p)
{
    leave_line(p);
    forward_copy_free(p);
}

/* Passes the result of a forwarded message to the code that sent it. Frees p first, because done() may send the next
 * message. */
static void op_done(struct passing *p, const struct send_result *r)
{
    struct send_op *op = p->op;
    struct broker_loop *bl = p->bl;
    free_request(p);
    op->done(bl, op, r);
}

static void refuse_with(struct passing *p, int32_t code, const char *text)
{
    struct rem_frame f;
    struct refusal no;
    if (p->op) {
        refuse(&no, face_cause(code), "%s", text);
        op_done(p, &(struct send_result){.refusal = &no});
        return;
    }
    if (rem_token_begin(&p->token, &f, code))
        rem_token_end(&p->token, &f, str_from(text), STR_NULL);
    free_request(p);
}

static void refuse_busy(struct passing *p, const char *why)
{
    char text[512];
    if (p->broker)
        snprintf(text, sizeof text, "[REJECTREQUEST]the queue has moved to broker %.255s, which does not answer: %s",
                 p->broker, why);
    else
        snprintf(text, sizeof text, "[REJECTREQUEST]the master has changed, and the new one does not answer: %s", why);
    refuse_with(p, RESP_SYSTEM_BUSY, text);
}

/* Handles a request on this broker, as if it had not been forwarded. */
static void serve_here(struct passing *p)
{
    const char *why;
    struct buf copy = {0};
    struct rem_frame f;
    struct rem_command request;
    rem_frame_begin(&f, &copy, p->request.code);
    rem_frame_fields(&f, rem_copy_fields(&p->request));
    rem_frame_header_end_as(&f, p->version, 0, p->token.opaque, STR_NULL);
    buf_add_str(&copy, rem_copy_body(&p->request));
    rem_frame_finish(&f, 0);
    if (buf_ok(&copy) && rem_decode(copy.data, copy.len, &request, &why)) {
        p->here(p->face, &(struct forward_copy){&request, p->token, &p->client});
        free_request(p);
    } else {
        refuse_busy(p, "out of memory");
    }
    buf_free(&copy);
}

/* Stops waiting until a request can be forwarded: handles it on this broker if possible, otherwise refuses it. */
static void give_up(struct passing *p, const char *why)
{
    if (p->here)
        serve_here(p);
    else
        refuse_busy(p, why);
}

bool forward_is_send(int32_t code)
{
    return code == REQ_SEND_MESSAGE || code == REQ_SEND_MESSAGE_V2 || code == REQ_SEND_BATCH_MESSAGE;
}

static void give_result(struct passing *p, const struct rem_command *answer)
{
    struct send_result r = {0};
    struct refusal no;
    if (answer->code != RESP_SUCCESS) {
        refuse(&no, face_cause(answer->code), "%.*s", STR_ARG(answer->remark));
        r.refusal = &no;
    }
    if (face_sent(answer, &r) && p->asked_queue >= 0)
        r.queue_id = p->asked_queue;
    op_done(p, &r);
}

struct sent_half *forward_half(struct forward *f, struct str id)
{
    return &f->halves[(uint32_t)java_hash(id) % HALVES];
}

static void remember_half(struct forward *f, struct str id, const char *broker)
{
    struct sent_half *half = forward_half(f, id);
    if (id.len == 0 || id.len >= sizeof half->id)
        return;
    atomic_store(&f->any_half, true);
    pthread_mutex_lock(&f->lock);
    free(half->broker);
    half->broker = need(strdup(broker));
    snprintf(half->id, sizeof half->id, "%.*s", STR_ARG(id));
    pthread_mutex_unlock(&f->lock);
}

static void give_back(struct passing *p, const struct rem_command *answer)
{
    if (p->op) {
        give_result(p, answer);
        return;
    }
    if (p->half && rem_is_stored(answer->code))
        remember_half(p->forward, rem_ext(answer, "transactionId"), p->broker);
    rem_token_pass(&p->token, answer);
    free_request(p);
}

/* Moves a request that was sent to its old position among the waiting ones, so that it is sent again. */
static void put_back(struct passing *p)
{
    struct list *at = p->home->waiting.next;
    while (at != &p->home->waiting && LIST_ENTRY(at, struct passing, node)->number < p->number)
        at = at->next;
    list_del(&p->node);
    list_add_tail(at, &p->node);
    net_timer_cancel(p->home->loop, &p->late);
}

static void wait_more(struct forward_line *l)
{
    l->ready = false;
    net_timer_set(l->loop, &l->again, AGAIN_MS);
}

/* Returns whether an answer says that the broker which sent it is not ready to serve as master. Brokers use the same
 * response code for other errors, for example a full disk, which are returned to the client. */
static bool not_ready(const struct rem_command *answer)
{
    return answer && rem_remedy(answer->code, answer->remark) == (REM_AGAIN | REM_NEW_ROUTE);
}

/* Sends a request to the broker to which its queue has moved since. Returns false if the answer does not name that
 * broker. */
static bool follow(struct passing *p, const struct rem_command *answer)
{
    struct str broker = rem_ext(answer, "movedTo"), queue = rem_ext(answer, "movedToQueue");
    if (p->broker == NULL || answer->code != RESP_NOT_LEADER_FOR_QUEUE || str_blank(broker))
        return false;
    /* Brokers refer to each other only for a moment, while they learn that the queue has moved. */
    if (p->hops == HOPS_MAX) {
        p->hops = 0;
        put_back(p);
        wait_more(p->home);
        return true;
    }
    leave_line(p);
    free(p->broker);
    p->broker = need(str_dupz(broker));
    p->hops++;
    if (queue.len) {
        struct buf remark = {0};
        struct str old = buf_str(&p->remark);
        ptrdiff_t space = str_find(old, STR_LIT(" ")), rest = str_find(old, STR_LIT("\n"));
        buf_add(&remark, old.ptr, (size_t)(space >= 0 ? space : rest >= 0 ? rest : (ptrdiff_t)old.len));
        buf_printf(&remark, " %.*s", STR_ARG(queue));
        buf_free(&p->remark);
        p->remark = remark;
    }
    forward_join(p);
    return true;
}

/* Returns whether the answer asks the producer to send less or to use other brokers. That does not include refusals by
 * quotas: these count all forwarded requests as requests of this broker. */
static bool is_busy(const struct rem_command *answer)
{
    return (answer->code == RESP_SYSTEM_BUSY && str_starts(answer->remark, STR_LIT("["))) ||
           str_eqz(answer->remark, SEND_BUSY);
}

/* Handles the answer to a forwarded request. Without an answer it is unknown whether the request was carried out, so
 * only the client can decide to repeat it. */
static void request_answered(void *arg, const struct rem_command *answer, enum rem_lost lost, const char *why)
{
    struct passing *p = arg;
    if (answer && follow(p, answer))
        return;
    if (not_ready(answer)) {
        put_back(p);
        wait_more(p->home);
    } else if (answer && p->here && !rem_is_stored(answer->code) && !is_busy(answer)) {
        serve_here(p);
    } else if (answer) {
        give_back(p, answer);
    } else if (lost == REM_TIMED_OUT && forward_is_send(p->request.code) && p->op == NULL) {
        free_request(p);
    } else {
        /* A failed machine does not close its connections. So its broker gets no more requests until it has reported
         * its state. */
        if (lost == REM_TIMED_OUT)
            p->home->ready = false;
        refuse_busy(p, why);
    }
}

/* ---- sending requests ---- */

/* Called when a connection is closed. A new connection starts with a request for the broker's state, so no other
 * request is lost while it opens. */
static void connection_closed(void *arg)
{
    struct forward_line *l = arg;
    l->ready = false;
    if (l->broker)
        whereabouts_doubt(l->forward->whereabouts);
}

/* Finds the current address of the broker that gets the requests in `l`. */
static enum whereabouts_answer place_of(const struct forward_line *l, const struct place **to)
{
    if (l->broker)
        return whereabouts_broker(l->forward->whereabouts, str_from(l->broker), to);
    *to = atomic_load(&l->forward->to);
    return *to ? WHEREABOUTS_KNOWN : WHEREABOUTS_UNKNOWN;
}

/* Returns the connection to the broker that gets the requests in `l`, or NULL if its address is not known. */
static struct rem_channel *channel_of(struct forward_line *l, enum whereabouts_answer *known)
{
    const struct place *to;
    if (l->channel && rem_channel_is_closing(l->channel))
        l->ready = false;
    /* The master's address is compared for each request, as that is quick. For other brokers it is enough that the
     * connection is open. */
    if (l->channel && l->ready && (l->broker || l->to == atomic_load(&l->forward->to)))
        return l->channel;
    *known = place_of(l, &to);
    if (*known != WHEREABOUTS_KNOWN)
        return NULL;
    if (to != l->to || l->channel == NULL) {
        struct rem_channel *old = l->channel;
        l->channel = rem_channel_new(l->loop, to->address, &rem_message_protocol);
        if (l->channel)
            rem_channel_on_closed(l->channel, connection_closed, l);
        l->to = to;
        l->ready = false;
        rem_channel_free(old);
    }
    return l->channel;
}

/* Sends a forwarded request. Returns false if there is no connection. Even oneway requests are sent as ones that need
 * an answer, because the broker that gets them may refuse them. The exception is the end of a transaction: if it is
 * lost, the broker asks the producer. */
static bool send_on(struct rem_channel *ch, struct passing *p)
{
    bool oneway = p->token.oneway && p->request.code == REQ_END_TRANSACTION;
    struct rem_call call;
    if (!rem_channel_begin(ch, &call, p->request.code, oneway))
        return false;
    list_del(&p->node);
    list_add_tail(&p->home->sent, &p->node);
    rem_frame_fields(&call.frame, rem_copy_fields(&p->request));
    if (p->op == NULL && !p->needs_signature)
        call.signer = NULL; /* the request already has the client's signature */
    if (p->op == NULL)
        net_address_format(&p->client, call.relay);
    call.flags = PASSED_ON;
    call.version = p->version;
    call.remark = buf_str(&p->remark);
    if (forward_is_send(p->request.code))
        net_timer_set(p->loop, &p->late, FORWARD_PATIENCE_MS);
    rem_call_send(&call, rem_copy_body(&p->request), p->patience_ms, request_answered, p);
    if (oneway)
        free_request(p);
    return true;
}

static void send_all(struct forward_line *l)
{
    while (l->ready && !list_empty(&l->waiting))
        if (!send_on(l->channel, LIST_ENTRY(l->waiting.next, struct passing, node)))
            wait_more(l);
}

static void master_answered(void *arg, const struct rem_command *answer, enum rem_lost lost, const char *why)
{
    struct forward_line *l = arg;
    l->asking = false;
    l->ready = answer && !not_ready(answer);
    if (l->ready && l->broker == NULL)
        atomic_store(&l->forward->silent, false);
    if (!l->ready && l->broker)
        whereabouts_doubt(l->forward->whereabouts);
    /* The machine does not respond: closing the connection ends all sends that wait for an answer. */
    if (lost == REM_TIMED_OUT)
        rem_channel_reset(l->channel, why);
    send_all(l);
}

/* Asks the broker that gets the requests in `l` for its state. Any answer except "not ready" means that it serves as
 * master. */
static void ask_master(struct forward_line *l, struct rem_channel *ch)
{
    struct rem_call call;
    int64_t now = net_loop_now_ms(l->loop);
    if (l->asking || now - l->asked_ms < AGAIN_MS || !rem_channel_begin(ch, &call, REQ_GET_BROKER_HA_STATUS, false))
        return;
    l->asking = true;
    l->asked_ms = now;
    call.flags = PASSED_ON;
    rem_call_send(&call, STR_NULL, FORWARD_PATIENCE_MS, master_answered, l);
}

/* Called when a forwarded message has no answer in time. The broker gets no more requests until it has reported its
 * state: a slow broker answers, a dead one does not. */
static void doubt_line(struct net_loop *loop, struct net_timer *t)
{
    struct forward_line *l = LIST_ENTRY(t, struct passing, late)->home;
    enum whereabouts_answer known;
    l->ready = false;
    struct rem_channel *ch = channel_of(l, &known);
    if (ch)
        ask_master(l, ch);
}

/* Checks whether the first waiting request may wait longer. If not, refuses it or handles it on this broker, and
 * returns false. */
static bool may_wait(struct forward_line *l, enum whereabouts_answer known)
{
    struct passing *p = LIST_ENTRY(l->waiting.next, struct passing, node);
    if (p->here && !l->ready) {
        serve_here(p);
        return false;
    }
    if (known == WHEREABOUTS_UNKNOWN && p->text) {
        refuse_with(p, p->refusal, p->text);
        return false;
    }
    if (known != WHEREABOUTS_UNKNOWN && net_loop_now_ms(l->loop) < p->until_ms)
        return true;
    give_up(p, known == WHEREABOUTS_UNKNOWN ? "this broker stops" : "it is not ready");
    if (l->broker == NULL)
        atomic_store(&l->forward->silent, true);
    return false;
}

static void send_or_wait(struct forward_line *l)
{
    net_assert_on_loop(l->loop);
    enum whereabouts_answer known = WHEREABOUTS_KNOWN;
    if (list_empty(&l->waiting))
        return;
    struct rem_channel *ch = channel_of(l, &known);
    if (ch && !l->ready)
        ask_master(l, ch);
    while (!list_empty(&l->waiting) && !may_wait(l, known))
        ;
    if (l->ready)
        send_all(l);
    else if (!list_empty(&l->waiting))
        wait_more(l);
}

static void retry(struct net_loop *loop, struct net_timer *t)
{
    send_or_wait(LIST_ENTRY(t, struct forward_line, again));
}

static struct forward_line *line_to(struct forward *f, struct net_loop *loop, const char *broker)
{
    struct forward_line **at = &f->lines[net_loop_id(loop)];
    while (*at && !(broker ? (*at)->broker && strcmp((*at)->broker, broker) == 0 : (*at)->broker == NULL))
        at = &(*at)->next;
    if (*at)
        return *at;
    struct forward_line *l = need(calloc(1, sizeof *l));
    l->forward = f;
    l->loop = loop;
    l->broker = broker ? need(strdup(broker)) : NULL;
    l->again.fn = retry;
    list_init(&l->waiting);
    list_init(&l->sent);
    return *at = l;
}

/* Appends a request to the list of its broker. Runs on the request's event loop. If the request was in another broker's
 * list before, it keeps its deadline, as the client's timeout does not start again. */
void forward_join(struct passing *p)
{
    struct forward_line *l = line_to(p->forward, p->loop, p->broker);
    p->home = l;
    p->number = l->next_number++;
    if (p->until_ms == 0)
        p->until_ms = net_loop_now_ms(l->loop) + FORWARD_PATIENCE_MS;
    list_add_tail(&l->waiting, &p->node);
    l->count++;
    l->bytes += p->request.text.len;
    if (l->count > COUNT_MAX || l->bytes > BYTES_MAX)
        give_up(p, "too many requests wait for it");
    else
        send_or_wait(l);
}

struct passing *forward_copy_new(struct forward *f)
{
    struct passing *p = calloc(1, sizeof *p);
    if (p) {
        p->forward = f;
        p->late.fn = doubt_line;
    }
    return p;
}

void forward_ask_master(struct forward *f, struct net_loop *loop)
{
    enum whereabouts_answer known;
    struct forward_line *l = line_to(f, loop, NULL);
    struct rem_channel *ch = channel_of(l, &known);
    if (ch)
        ask_master(l, ch);
}

/* ---- stopping ---- */

static void end_all(struct list *all)
{
    while (!list_empty(all))
        free_request(LIST_ENTRY(all->next, struct passing, node));
}

/* Marks waiting requests so that their results are not reported: the broker is closed, and the code that waited for
 * them no longer exists. */
static void forget_waiting(const struct list *all)
{
    LIST_EACH(p, all, struct passing, node) {
        p->op = NULL;
        p->token.oneway = true;
    }
}

static void free_line(struct forward_line *l)
{
    forget_waiting(&l->waiting);
    forget_waiting(&l->sent);
    rem_channel_free(l->channel);
    end_all(&l->waiting);
    end_all(&l->sent);
    net_timer_cancel(l->loop, &l->again);
    free(l->broker);
    free(l);
}

void forward_lines_free(struct forward *f)
{
    for (size_t i = 0; i < NET_MAX_LOOPS; i++)
        while (f->lines[i]) {
            struct forward_line *l = f->lines[i];
            f->lines[i] = l->next;
            free_line(l);
        }
}
