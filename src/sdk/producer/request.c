/*
 * A request is a message with an id and the client's name. The consumer's reply goes to any broker, which pushes it to
 * the client with that name: so all brokers have to know the client before the request is sent.
 *
 * A request ends when both of its parts have ended: sending the message, and waiting for the reply.
 */
#include "sdk/producer/producer.h"

#include "os/clock.h"
#include "os/host.h"
#include "sdk/producer/send.h"
#include "wire/remoting/headers/headers_admin.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define CORRELATION_ID "CORRELATION_ID"

struct awaited_reply {
    struct core_callback callback;
    crocket_producer *p;
    struct send *send;
    struct route_wait route;
    struct net_timer timer;
    int64_t until_ms;
    uint32_t generation; /* in the producer's gate */
    char id[33];
    int users; /* parts that have not ended: sending, and waiting for the reply; used on the event loop only */
    crocket_message *reply;
    crocket_error why; /* the reason if there is no reply */
    sem_t *waiter;
    crocket_done_fn *done;
    void *arg;
};

/* ---- end of a request ---- */

static void tell(struct core_callback *cb)
{
    struct awaited_reply *r = LIST_ENTRY(cb, struct awaited_reply, callback);
    crocket_producer *p = r->p;
    uint32_t generation = r->generation;
    r->done(r->arg, r->reply, r->reply ? NULL : &r->why);
    crocket_message_free(r->reply);
    free(r);
    producer_let_go(p, generation, 0);
}

/* Ends one part of the request: sending, or waiting for the reply. Reports the result when both have ended. */
static void drop(struct awaited_reply *r)
{
    if (--r->users > 0)
        return;
    if (r->waiter)
        sem_post(r->waiter);
    else
        core_call_back(r->p->part.core, &r->callback);
}

/* Ends waiting for the reply, with the reply or without one. */
static void finish_request(struct awaited_reply *r, crocket_message *reply)
{
    if (map_del(&r->p->requests, str_from(r->id)) == NULL)
        return;
    net_timer_cancel(core_loop(r->p->part.core), &r->timer);
    r->reply = reply;
    drop(r);
}

static void too_late(struct net_loop *l, struct net_timer *t)
{
    struct awaited_reply *r = LIST_ENTRY(t, struct awaited_reply, timer);
    error_set(&r->why, CROCKET_TIMED_OUT, TEMPORARY_UNSURE, "no consumer has replied in time");
    finish_request(r, NULL);
}

/* ---- sending the message ---- */

static void message_ended(struct send *s)
{
    struct awaited_reply *r = s->arg;
    if (s->why) {
        r->why = *s->why;
        finish_request(r, NULL);
    }
    send_free(s);
    r->send = NULL;
    drop(r);
}

static void route_came(struct route_wait *w, struct route *route, const crocket_error *why)
{
    struct awaited_reply *r = LIST_ENTRY(w, struct awaited_reply, route);
    core_tell_replies(r->p->part.core);
    send_begin(r->send); /* without a route, the send fails with the reason */
}

static void begin_request(struct core *c, void *request)
{
    struct awaited_reply *r = request;
    r->timer.fn = too_late;
    r->callback.fn = tell;
    r->route.fn = route_came;
    r->route.until_ms = r->until_ms;
    r->users = 2;
    if (!map_put(&r->p->requests, str_from(r->id), r, NULL)) {
        error_set(&r->why, CROCKET_NO_MEMORY, TEMPORARY, "out of memory for a request");
        drop(r);
    } else {
        net_timer_set(core_loop(c), &r->timer, r->until_ms - clock_mono_ms());
    }
    route_wait(c, str_from(r->send->m->topic), &r->route);
}

static struct awaited_reply *new_request(crocket_producer *p, crocket_message *m, int64_t timeout_ms,
                                         const crocket_error **err)
{
    struct awaited_reply *r = calloc(1, sizeof *r);
    uint64_t id[2];
    char ttl[24];
    if (r == NULL) {
        fail(err, CROCKET_NO_MEMORY, TEMPORARY, "out of memory for a request");
        return NULL;
    }
    timeout_ms = core_timeout(timeout_ms);
    host_random(id, sizeof id);
    snprintf(r->id, sizeof r->id, "%016" PRIx64 "%016" PRIx64, id[0], id[1]);
    snprintf(ttl, sizeof ttl, "%" PRId64, timeout_ms);
    const char *const marks[][2] = {
        {CORRELATION_ID, r->id}, {MSG_PROP_REPLY_TO_CLIENT, core_reply_id(p->part.core).ptr}, {"TTL", ttl}, {NULL}};
    r->p = p;
    r->until_ms = clock_mono_ms() + timeout_ms;
    r->send = send_mark(send_new(p, m, timeout_ms, err), marks, err);
    if (r->send) {
        r->send->ended = message_ended;
        r->send->arg = r;
        return r;
    }
    free(r);
    return NULL;
}

crocket_message *crocket_request(crocket_producer *p, crocket_message *m, int64_t timeout_ms, const crocket_error **err)
{
    struct awaited_reply *r = new_request(p, m, timeout_ms, err);
    sem_t done;
    if (r == NULL)
        return NULL;
    sem_init(&done, 0, 0);
    r->waiter = &done;
    gate_enter(&p->gate, p->part.core, 0, -1, &r->generation);
    core_visit(p->part.core, begin_request, r);
    core_wait(p->part.core, &done);
    sem_destroy(&done);
    crocket_message *reply = r->reply;
    error_give(err, reply ? NULL : &r->why);
    uint32_t generation = r->generation;
    free(r);
    producer_let_go(p, generation, 0);
    return reply;
}

bool crocket_request_async(crocket_producer *p, crocket_message *m, int64_t timeout_ms, crocket_done_fn *done,
                           void *arg, const crocket_error **err)
{
    struct awaited_reply *r = new_request(p, m, timeout_ms, err);
    if (r == NULL)
        return false;
    r->done = done;
    r->arg = arg;
    gate_enter(&p->gate, p->part.core, 0, -1, &r->generation);
    core_visit(p->part.core, begin_request, r);
    return error_give(err, NULL);
}

/* ---- replies ---- */

static struct awaited_reply *find_request(struct core *c, struct str id)
{
    for (struct core_member *m = NULL; (m = core_next_producer(c, m));) {
        struct awaited_reply *r = map_get(&LIST_ENTRY(m, crocket_producer, member)->requests, id);
        if (r)
            return r;
    }
    return NULL;
}

void reply_came(const struct core_asked *a)
{
    struct push_reply_req h;
    const char *bad;
    if (!rem_schema_decode(&push_reply_req_schema, a->request, &h, &bad)) {
        core_answer(a, RESP_SYSTEM_ERROR, STR_LIT("the reply cannot be read"), STR_NULL);
        return;
    }
    const struct msg m = {
        .topic = h.topic,
        .body = a->request->body,
        .properties = h.properties,
        .queue_id = h.queue_id,
        .flag = h.flag,
        .sys_flag = h.sys_flag,
        .reconsume_times = h.reconsume_times,
        .born_time = h.born_timestamp,
        .store_time = h.store_timestamp,
    };
    struct awaited_reply *r = find_request(a->core, msg_property(h.properties, STR_LIT(CORRELATION_ID)));
    crocket_message *reply = r ? message_received(&m, STR_LIT(""), NULL) : NULL;
    if (reply)
        finish_request(r, reply);
    core_answer(a, RESP_SUCCESS, STR_NULL, STR_NULL); /* confirm the reply even if nobody waits for it any more */
}

crocket_message *crocket_reply_new(const crocket_message *request, const void *body, size_t size)
{
    static const char *const kept[] = {CORRELATION_ID, MSG_PROP_REPLY_TO_CLIENT, "TTL"};
    const char *cluster = crocket_message_get(request, MSG_PROP_CLUSTER);
    char topic[300];
    if (cluster == NULL || crocket_message_get(request, CORRELATION_ID) == NULL)
        return NULL;
    snprintf(topic, sizeof topic, "%s_REPLY_TOPIC", cluster);
    crocket_message *m = crocket_message_new(topic, body, size);
    bool ok = m && message_put(m, "MSG_TYPE", STR_LIT("reply"));
    for (size_t i = 0; i < sizeof kept / sizeof kept[0]; i++)
        ok = ok && message_put(m, kept[i], str_from(crocket_message_get(request, kept[i])));
    if (ok)
        return m;
    crocket_message_free(m);
    return NULL;
}
