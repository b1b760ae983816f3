/*
 * For each broker to which it forwards, an event loop has a struct forward_queue: connections, and the requests in order.
 *
 *   1. Before the first request on a connection, the queue probes the broker. Once it serves as master, all waiting
 *      requests are sent in order.
 *   2. A request that comes back with "not the master" waits again, in its old position.
 *   3. After FORWARD_WAIT_MS a waiting request fails. If the broker is this group's master and does not respond, it counts as unreachable until
 *      it responds again, and this slave serves what a slave can serve.
 *
 * If the connection breaks after a request was sent, it is unknown whether it was carried out, so only the client can
 * decide to repeat it.
 *
 * A queue may have moved again. Its broker then does not forward the request a second time, but names the next one, and
 * the request is sent there from here.
 */
#include "serve/backend/backend_int.h"

#include "base/map.h"
#include "broker/loop/put.h"
#include "model/client_library.h"
#include "model/cluster_id.h"
#include "wire/remoting/send_flags.h"
#include "wire/remoting/signature.h"
#include <stdio.h>
#include <stdlib.h>

enum {
    AGAIN_MS = 10,
    SWITCH_MS = 500,      /* how long requests for a new address wait for the sends in flight at the old one */
    PROMOTION_MS = 10000, /* how long an elected master that responds may take to become ready */
    COUNT_MAX = 10000,    /* most requests that one event loop keeps for one broker */
    BYTES_MAX = 64 << 20,
    HOPS_MAX = 4, /* how often a request follows a queue that has moved again */
};

struct forward_queue {
    struct forward_queue *next;
    struct forwarder *forwarder;
    struct net_loop *loop;
    struct map channels; /* by address: long polls at a former address end in their own time */
    struct rem_channel *channel;
    const struct place *to;      /* address of `channel` */
    struct list waiting, sent;   /* both in order of arrival */
    struct net_timer again;      /* runs while requests wait */
    struct forward_probe *probe; /* in flight on `channel`; NULL: none */
    bool ready;
    int64_t probed_ms, switching_ms;
    int64_t unready_ms;             /* since when the broker responds that it is not the master; 0: it does not */
    uint64_t next_number, switches; /* switches: how often the address has changed */
    size_t count, bytes, sends;     /* sends: those in flight at the present address */
    char broker[];                  /* empty: the master of this replica group */
};

struct forward_probe {
    struct forward_queue *queue;
};

struct forwarder {
    struct backend *backend;
    struct forward_queue *queues[NET_MAX_LOOPS];
    size_t master_sends[NET_MAX_LOOPS]; /* waiting or sent */
    struct map channels[NET_MAX_LOOPS]; /* for requests with an address, by address and user */
};

/* ---- requests ---- */

bool forward_is_fetch(int32_t code)
{
    return code == REQ_PULL_MESSAGE || code == REQ_LITE_PULL_MESSAGE || code == REQ_POP_MESSAGE ||
           code == REQ_POP_LITE_MESSAGE;
}

static const int32_t codes[REFUSED_COUNT] = {[REFUSED_NOT] = RESP_SUCCESS,
#define SAME(name) [REFUSED_##name] = RESP_##name,
                                             REFUSALS(SAME)
#undef SAME
};

int32_t code_of_refusal(enum refusal_code code)
{
    return codes[code];
}

enum refusal_code refusal_of_code(int32_t code)
{
    for (int cause = 0; cause < REFUSED_COUNT; cause++)
        if (codes[cause] == code)
            return (enum refusal_code)cause;
    return REFUSED_SYSTEM_ERROR;
}

bool forward_note_read(const struct rem_command *c, struct forward_note *out)
{
    struct str rest = c->remark, first, id;
    int64_t none;
    if (__builtin_expect(!(c->flag & FORWARDED_FLAG), 1))
        return false;
    *out = (struct forward_note){.queue_id = FORWARD_SAME_QUEUE};
    if (!str_split(&rest, '\n', &first) || !str_split(&first, ' ', &id) || !msg_id_parse(id, &out->client, &none))
        return false;
    if (first.len && !str_to_i32(first, &out->queue_id))
        return false;
    if (rest.len && str_split(&rest, '\n', &out->type))
        out->expression = rest.ptr ? rest : STR_LIT("");
    return true;
}

static void write_note(struct buf *out, const struct forward_note *n)
{
    char id[MSG_ID_MAX];
    buf_add(out, id, msg_id_format(id, &n->client, 0));
    if (n->queue_id != FORWARD_SAME_QUEUE)
        buf_printf(out, " %d", n->queue_id);
    if (!str_is_null(n->expression))
        buf_printf(out, "\n%.*s\n%.*s", STR_ARG(n->type), STR_ARG(n->expression));
}

void *forward_new(struct backend *be, size_t size, const struct caller *c)
{
    struct forwarded *f = calloc(1, size);
    if (f == NULL)
        return NULL;
    f->backend = be;
    f->user = c ? access_keep(c->user) : NULL;
    f->version = c && c->version ? c->version : ROCKETMQ_VERSION;
    if (c)
        f->fetch.to = c->conn;
    if (c && c->peer)
        f->peer = *c->peer;
    f->note.client = caller_host(&(struct caller){.peer = &f->peer, .client = c ? c->client : NULL});
    f->note.queue_id = FORWARD_SAME_QUEUE;
    return f;
}

bool forward_to_owner(struct forwarded *f, const struct refusal *why)
{
    if (why->holder.queue_id >= 0)
        f->note.queue_id = why->holder.queue_id;
    if (str_is_null(why->holder.broker))
        return true;
    f->broker = arena_str(&f->arena, why->holder.broker);
    if ((f->if_unknown = arena_alloc(&f->arena, sizeof *why)))
        *f->if_unknown = *why;
    return f->if_unknown && !str_is_null(f->broker);
}

void forward_free(struct forwarded *f)
{
    buf_free(&f->request.text);
    arena_free(&f->arena);
    access_release(f->user);
    free(f);
}

/* ---- results ---- */

static void leave_queue(struct forwarded *f)
{
    struct forward_queue *q = f->queue;
    if (q == NULL)
        return;
    list_del(&f->node);
    net_timer_cancel(q->loop, &f->late);
    q->forwarder->master_sends[net_loop_id(q->loop)] -= q->broker[0] == 0 && rem_is_send(f->request.code);
    q->count--;
    q->bytes -= f->request.text.len;
    f->queue = NULL;
}

static void finish(struct forwarded *f, enum forward_end end, const struct rem_command *response,
                   const struct refusal *no)
{
    leave_queue(f); /* first, as done() may start the next request */
    net_fetch_end(&f->fetch, response ? response->body.len : 0);
    f->done(f, &(struct forward_result){end, response, no});
    forward_free(f);
}

static bool goes_elsewhere(struct forwarded *f)
{
    const struct place *to = f->elsewhere && !atomic_load(&f->backend->closed) ? f->elsewhere(f) : NULL;
    if (to == NULL)
        return false;
    leave_queue(f);
    f->to = to;
    forward_start(f, f->loop);
    return true;
}

static void fail(struct forwarded *f, enum forward_end end, const char *why)
{
    struct refusal no;
    if (end == FORWARD_NOT_SENT && goes_elsewhere(f))
        return;
    if (f->to)
        refuse(&no, REFUSED_SYSTEM_ERROR, "the broker at %.*s does not answer: %s", STR_ARG(f->to->address), why);
    else if (f->broker.len)
        refuse(&no, REFUSED_SYSTEM_BUSY, "[REJECTREQUEST]the queue has moved to broker %.*s, which does not answer: %s",
               STR_ARG(f->broker), why);
    else
        refuse(&no, REFUSED_SYSTEM_BUSY, "[REJECTREQUEST]the master has changed, and the new one does not answer: %s",
               why);
    finish(f, end, NULL, &no);
}

static void report(void *arg, const struct rem_command *response, enum rem_lost lost, const char *why)
{
    struct forwarded *f = arg;
    struct refusal no;
    if (response == NULL) {
        if (f->to && f->over == NULL)
            metadata_suspect(f->backend->metadata, f->to);
        if (lost == REM_NOT_SENT)
            fail(f, FORWARD_NOT_SENT, why);
        else
            fail(f, lost == REM_TIMED_OUT ? FORWARD_TIMED_OUT : FORWARD_LOST, why);
        return;
    }
    if (response->code != RESP_SUCCESS)
        refuse(&no, refusal_of_code(response->code), "%.*s", STR_ARG(response->remark));
    finish(f, FORWARD_RESPONDED, response, response->code == RESP_SUCCESS ? NULL : &no);
}

/* Sends the request. Returns false if there is no connection. */
static bool transmit(struct rem_channel *ch, struct forwarded *f, struct str note, rem_done_fn done)
{
    struct hmac_key *key = f->user ? access_user_key(f->user) : NULL;
    const struct rem_signer signer = {key ? access_user_name(f->user) : STR_NULL, key};
    bool oneway = f->oneway;
    struct rem_call call;
    if (ch == NULL || !rem_channel_begin(ch, &call, f->request.code, oneway))
        return false;
    rem_frame_fields(&call.frame, rem_copy_fields(&f->request));
    if (f->user || f->has_signature)
        call.signer = key && !f->has_signature ? &signer : NULL;
    if (f->peer.len)
        net_address_format(&f->peer, call.relay);
    if (f->to == NULL) {
        call.flags = FORWARDED_FLAG | (f->leaves_region ? OTHER_REGION_FLAG : 0);
        call.version = f->version;
        call.remark = note;
    }
    call.flags |= f->send_flags;
    call.stall.ms = f->timeout_ms;
    call.client = f->fetch.to;
    rem_call_send(&call, rem_copy_body(&f->request), f->timeout_ms, done, f);
    if (oneway)
        finish(f, FORWARD_RESPONDED, NULL, NULL);
    return true;
}

/* A broker pauses and refuses the whole connection of a user who is above a quota, so users do not share one.
 * user: NULL for a shared connection. */
static struct rem_channel *channel_to(struct backend *be, struct map *all, struct net_loop *loop,
                                      const struct place *to, const struct access_user *user)
{
    char text[512];
    struct str name = user ? access_user_name(user) : STR_NULL, key = to->address;
    if (name.len && snprintf(text, sizeof text, "%.*s %.*s", STR_ARG(to->address), STR_ARG(name)) > 0)
        key = str_from(text);
    struct rem_channel *ch = map_get(all, key);
    if (ch || (ch = rem_channel_new(loop, to->address, &rem_message_protocol)) == NULL)
        return ch;
    rem_channel_on_request(ch, backend_broker_request, be);
    if (map_put(all, key, ch, NULL))
        return ch;
    rem_channel_free(ch);
    return NULL;
}

/* ---- responses to queued requests ---- */

static void join(struct forwarded *f);

static void wait_more(struct forward_queue *q)
{
    q->ready = false;
    net_timer_set(q->loop, &q->again, AGAIN_MS);
}

/* Moves a request that was sent to its old position among the waiting ones. */
static void put_back(struct forwarded *f)
{
    struct forward_queue *q = f->queue;
    struct list *at = q->waiting.next;
    while (at != &q->waiting && LIST_ENTRY(at, struct forwarded, node)->number < f->number)
        at = at->next;
    list_del(&f->node);
    list_add_tail(at, &f->node);
    net_timer_cancel(q->loop, &f->late);
    wait_more(q);
}

/* Brokers use the same response code for other errors, such as a full disk, which go to the client. */
static bool is_not_master(const struct rem_command *response)
{
    return response && rem_remedy(response->code, response->remark) == (REM_AGAIN | REM_NEW_ROUTE);
}

/* Sends a request on to the broker that the response names. Returns false if it names none. */
static bool follow(struct forwarded *f, const struct rem_command *response)
{
    struct str broker = rem_ext(response, "movedTo");
    if (response->code != RESP_NOT_LEADER_FOR_QUEUE || str_blank(broker))
        return false;
    /* Brokers refer to each other only for a moment, while they learn that the queue has moved. */
    if (f->hops++ == HOPS_MAX) {
        f->hops = 0;
        put_back(f);
        return true;
    }
    if (str_is_null(broker = arena_str(&f->arena, broker)))
        return false;
    leave_queue(f);
    f->broker = broker;
    (void)str_to_i32(rem_ext(response, "movedToQueue"), &f->note.queue_id);
    join(f);
    return true;
}

static void responded(void *arg, const struct rem_command *response, enum rem_lost lost, const char *why)
{
    struct forwarded *f = arg;
    f->queue->sends -= rem_is_send(f->request.code) && f->switches == f->queue->switches;
    /* A failed machine does not close its connections, so its broker gets no more requests until it passes a probe. */
    if (lost == REM_TIMED_OUT)
        f->queue->ready = false;
    if (is_not_master(response))
        put_back(f);
    else if (response == NULL || !follow(f, response))
        report(f, response, lost, why);
}

/* ---- the connection of a queue ---- */

/* A new connection begins with a probe, so that no other request is lost while it opens. */
static void connection_closed(void *arg)
{
    struct forward_queue *q = arg;
    q->ready = false;
    if (q->broker[0])
        metadata_suspect_broker(q->forwarder->backend->metadata, str_from(q->broker));
}

static enum lookup address_of(const struct forward_queue *q, const struct place **to)
{
    int64_t since_ms = list_empty(&q->waiting) ? 0 : LIST_ENTRY(q->waiting.next, struct forwarded, node)->since_ms;
    if (q->broker[0])
        return metadata_broker(q->forwarder->backend->metadata, str_from(q->broker), since_ms, to);
    *to = atomic_load(&q->forwarder->backend->master);
    return *to ? LOOKUP_FOUND : LOOKUP_UNKNOWN;
}

/* Returns whether requests may go to a new address. Sends in flight at the old one may come back, and must not be
 * overtaken. Those that stay away are stored there, or its machine has failed. */
static bool may_switch(struct forward_queue *q)
{
    int64_t now = net_loop_now_ms(q->loop);
    if (q->switching_ms == 0)
        q->switching_ms = now;
    return q->sends == 0 || now - q->switching_ms >= SWITCH_MS;
}

/* Returns the connection to the queue's broker, or NULL if there is none yet. */
static struct rem_channel *channel_of(struct forward_queue *q, enum lookup *found)
{
    const struct place *to;
    if (q->channel && rem_channel_is_closing(q->channel))
        q->ready = false;
    /* The master's address is compared for each request, as that is quick. For other brokers it is enough that the
     * connection is open. */
    if (q->channel && q->ready && (q->broker[0] || q->to == atomic_load(&q->forwarder->backend->master)))
        return q->channel;
    q->ready = false;
    if ((*found = address_of(q, &to)) != LOOKUP_FOUND)
        return NULL;
    if (to == q->to && q->channel) {
        q->switching_ms = 0;
        return q->channel;
    }
    if (!may_switch(q))
        return NULL;
    q->probe = NULL;
    q->switching_ms = q->unready_ms = 0;
    q->switches++;
    q->sends = 0;
    q->to = to;
    if ((q->channel = channel_to(q->forwarder->backend, &q->channels, q->loop, to, NULL)))
        rem_channel_on_closed(q->channel, connection_closed, q);
    return q->channel;
}

/* Even one-way requests are sent as ones that need a response, because the broker may refuse them for now. */
static void send_waiting(struct forward_queue *q)
{
    struct buf note = {0};
    while (q->ready && !list_empty(&q->waiting)) {
        struct forwarded *f = LIST_ENTRY(q->waiting.next, struct forwarded, node);
        bool is_send = rem_is_send(f->request.code);
        buf_clear(&note);
        write_note(&note, &f->note);
        if (!buf_ok(&note)) {
            fail(f, FORWARD_NOT_SENT, "out of memory");
            continue;
        }
        list_del(&f->node);
        list_add_tail(&q->sent, &f->node);
        q->sends += is_send;
        f->switches = q->switches;
        f->channel = q->channel;
        if (is_send)
            net_timer_set(q->loop, &f->late, FORWARD_WAIT_MS);
        if (!transmit(q->channel, f, buf_str(&note), responded)) {
            q->sends -= is_send;
            put_back(f);
        }
    }
    buf_free(&note);
}

static void probed(void *arg, const struct rem_command *response, enum rem_lost lost, const char *why)
{
    struct forward_queue *q = ((struct forward_probe *)arg)->queue;
    bool is_outdated = arg != q->probe;
    free(arg);
    if (is_outdated)
        return;
    q->probe = NULL;
    if (q->broker[0] == 0 && q->to != atomic_load(&q->forwarder->backend->master)) /* it is about another broker */
        return;
    if (response && response->code == RESP_CONTROLLER_INVALID_REQUEST) /* the address has gone to another cluster */
        response = NULL;
    q->ready = response && !is_not_master(response);
    q->unready_ms = !is_not_master(response) ? 0 : q->unready_ms ? q->unready_ms : net_loop_now_ms(q->loop);
    if (q->ready && q->broker[0] == 0)
        backend_master_responds(q->forwarder->backend);
    if (!q->ready && q->broker[0])
        metadata_suspect_broker(q->forwarder->backend->metadata, str_from(q->broker));
    /* The machine does not respond: closing the connection ends all sends that wait for a response. */
    if (lost == REM_TIMED_OUT)
        rem_channel_reset(q->channel, why);
    send_waiting(q);
}

/* Asks the queue's broker for its state unless it is ready. Any response except "not the master" makes it ready. */
static enum lookup probe(struct forward_queue *q)
{
    enum lookup found = LOOKUP_FOUND;
    struct rem_channel *ch = channel_of(q, &found);
    int64_t now = net_loop_now_ms(q->loop);
    struct rem_call call;
    if (ch == NULL || q->ready || q->probe || now - q->probed_ms < AGAIN_MS)
        return found;
    struct forward_probe *p = malloc(sizeof *p);
    if (p == NULL || !rem_channel_begin(ch, &call, REQ_GET_BROKER_HA_STATUS, false)) {
        free(p);
        return found;
    }
    p->queue = q;
    q->probe = p;
    q->probed_ms = now;
    call.flags = FORWARDED_FLAG;
    if (q->broker[0] == 0)
        rem_frame_i64(&call.frame, CLUSTER_ID_FIELD, *broker_cluster_id(q->forwarder->backend->broker));
    rem_call_send(&call, STR_NULL, FORWARD_WAIT_MS, probed, p);
    return found;
}

/* A send has no response in time. A slow broker passes the probe, a dead one does not. */
static void send_is_late(struct net_loop *loop, struct net_timer *t)
{
    const struct forwarded *f = LIST_ENTRY(t, struct forwarded, late);
    struct forward_queue *q = f->queue;
    if (f->channel != q->channel) { /* the producer then sends it again, while it still has time */
        rem_channel_reset(f->channel, "another broker has taken its place");
        return;
    }
    /* On a slow link the probe would wait behind the sends, and its timeout would end them all. */
    int64_t left = rem_channel_link(f->channel).progress_ms + FORWARD_WAIT_MS - net_loop_now_ms(loop);
    if (left > 0) {
        net_timer_set(loop, t, left);
        return;
    }
    q->ready = false;
    (void)probe(q);
}

/* ---- waiting ---- */

/* Ends the first waiting request and returns false if it cannot wait any longer. */
static bool may_wait(struct forward_queue *q, enum lookup found)
{
    struct forwarded *f = LIST_ENTRY(q->waiting.next, struct forwarded, node);
    if (f->must_not_wait && !q->ready) {
        fail(f, FORWARD_NOT_SENT, "it is not ready");
    } else if (found == LOOKUP_UNKNOWN && f->if_unknown) {
        finish(f, FORWARD_NOT_SENT, NULL, f->if_unknown);
    } else if (found == LOOKUP_UNKNOWN || net_loop_now_ms(q->loop) - f->since_ms >= FORWARD_WAIT_MS) {
        /* While a slow master takes over, it would not learn what this slave hands out. */
        if (q->broker[0] == 0 && (q->unready_ms == 0 || net_loop_now_ms(q->loop) - q->unready_ms >= PROMOTION_MS))
            following_lose_master(q->forwarder->backend);
        fail(f, FORWARD_NOT_SENT, found == LOOKUP_UNKNOWN ? "its address is unknown" : "it is not ready");
    } else {
        return true;
    }
    return false;
}

static void send_or_wait(struct forward_queue *q)
{
    if (list_empty(&q->waiting))
        return;
    enum lookup found = probe(q);
    while (!list_empty(&q->waiting) && !may_wait(q, found))
        ;
    if (q->ready)
        send_waiting(q);
    else if (!list_empty(&q->waiting))
        wait_more(q);
}

static void retry(struct net_loop *loop, struct net_timer *t)
{
    send_or_wait(LIST_ENTRY(t, struct forward_queue, again));
}

/* Returns NULL if out of memory. */
static struct forward_queue *queue_to(struct forwarder *fw, struct net_loop *loop, struct str broker)
{
    struct forward_queue **at = &fw->queues[net_loop_id(loop)], *q;
    while (*at && !(broker.len ? str_eqz(broker, (*at)->broker) : (*at)->broker[0] == 0))
        at = &(*at)->next;
    if (*at || (q = calloc(1, sizeof *q + broker.len + 1)) == NULL)
        return *at;
    char *name = q->broker;
    (void)str_put(&name, broker);
    q->forwarder = fw;
    q->loop = loop;
    q->again.fn = retry;
    list_init(&q->waiting);
    list_init(&q->sent);
    return *at = q;
}

/* A request that was in another broker's queue before keeps its deadline, as the client's timeout does not begin again. */
static void join(struct forwarded *f)
{
    struct forward_queue *q = f->queue = queue_to(f->backend->forwarder, f->loop, f->broker);
    if (q == NULL) {
        fail(f, FORWARD_NOT_SENT, "out of memory");
        return;
    }
    f->number = q->next_number++;
    list_add_tail(&q->waiting, &f->node);
    q->forwarder->master_sends[net_loop_id(q->loop)] += q->broker[0] == 0 && rem_is_send(f->request.code);
    q->count++;
    q->bytes += f->request.text.len;
    if (q->count > COUNT_MAX || q->bytes > BYTES_MAX)
        fail(f, FORWARD_NOT_SENT, "too many requests wait for it");
    else
        send_or_wait(q);
}

static void begin(struct net_loop *loop, struct net_task *t)
{
    struct forwarded *f = LIST_ENTRY(t, struct forwarded, begin);
    struct backend *be = f->backend;
    if (atomic_load(&be->closed)) {
        fail(f, FORWARD_STOPPED, "this server stops");
        return;
    }
    if (forward_is_fetch(f->request.code) && !net_fetch_begin(&f->fetch))
        return;
    f->since_ms = net_loop_now_ms(loop);
    if (f->to == NULL)
        join(f);
    else if (!transmit(f->over ? f->over
                               : channel_to(be, &be->forwarder->channels[net_loop_id(loop)], loop, f->to, f->user),
                       f, STR_NULL, report))
        report(f, NULL, REM_NOT_SENT, "cannot connect");
}

static void has_room(struct net_room_wait *w)
{
    struct forwarded *f = LIST_ENTRY(w, struct forwarded, fetch.wait);
    if (net_ref_get(f->fetch.to))
        begin(f->loop, &f->begin);
    else
        fail(f, FORWARD_STOPPED, "the client has left");
}

void forward_start(struct forwarded *f, struct net_loop *loop)
{
    f->loop = loop;
    f->late.fn = send_is_late;
    f->begin.fn = begin;
    f->fetch.wait.fn = has_room;
    if (net_loop_current() == loop)
        begin(loop, &f->begin);
    else
        net_loop_post(loop, &f->begin);
}

bool forwarder_has_sends(const struct forwarder *fw, const struct net_loop *loop)
{
    return fw->master_sends[net_loop_id(loop)] > 0;
}

void forwarder_probe_master(struct forwarder *fw)
{
    struct net_loop *loop = net_loop_current();
    struct forward_queue *q = loop ? queue_to(fw, loop, STR_NULL) : NULL;
    if (q) {
        q->ready = false;
        (void)probe(q);
    }
}

/* ---- creating and freeing ---- */

struct forwarder *forwarder_new(struct backend *be)
{
    struct forwarder *fw = calloc(1, sizeof *fw);
    if (fw == NULL)
        return NULL;
    fw->backend = be;
    return fw;
}

void forwarder_close(struct forwarder *fw)
{
    for (size_t i = 0; i < NET_MAX_LOOPS; i++) {
        rem_channels_free(&fw->channels[i]);
        for (struct forward_queue *q = fw->queues[i]; q; q = q->next) {
            rem_channels_free(&q->channels);
            q->channel = NULL;
            while (!list_empty(&q->waiting))
                fail(LIST_ENTRY(q->waiting.next, struct forwarded, node), FORWARD_STOPPED, "this server stops");
            net_timer_cancel(q->loop, &q->again);
        }
    }
}

void forwarder_free(struct forwarder *fw)
{
    for (size_t i = 0; fw && i < NET_MAX_LOOPS; i++)
        for (struct forward_queue *q = fw->queues[i], *next; q; q = next) {
            next = q->next;
            free(q);
        }
    free(fw);
}
