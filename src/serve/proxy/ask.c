/*
 * On an event loop, ask_broker sends the request over the connection that this loop keeps to the broker, and `done`
 * gets the answer.
 *
 * Workers have no connections: ask_and_wait copies the request, lets one of the loops send it, and waits. If the proxy
 * stops in the meantime, the worker stops waiting, and the copy is freed when the call ends.
 *
 * If there is no answer in time, the caller gets a refusal, and other requests avoid the broker for some seconds.
 */
#include "serve/proxy/proxy_int.h"

#include "os/deadline.h"
#include "serve/remoting/answer.h"
#include "wire/remoting/codes.h"
#include "wire/remoting/signature.h"

#include <semaphore.h>
#include <stdatomic.h>
#include <stdlib.h>

enum { ANSWER_MS = 3000, LOOK_MS = 100 };

static struct rem_channel *channel_to(struct proxy *p, struct net_loop *loop, const struct place *to)
{
    struct rem_channel *ch = rem_channel_to(&p->channels[net_loop_id(loop)], loop, to->address, &rem_message_protocol);
    if (ch)
        rem_channel_on_request(ch, proxy_asked, p);
    return ch;
}

static void send_as(struct rem_call *call, const struct caller *c, struct rem_signer *room)
{
    struct hmac_key *key = c && c->user ? access_user_key(c->user) : NULL;
    if (c && c->peer->len)
        net_address_format(c->peer, call->relay);
    if (key)
        *room = (struct rem_signer){access_user_name(c->user), key};
    if (c && c->user)
        call->signer = key ? room : NULL;
}

void ask_broker(struct proxy *p, struct net_loop *loop, const struct proxy_ask *a, rem_done_fn done, void *arg)
{
    net_assert_on_loop(loop);
    struct rem_channel *ch = channel_to(p, loop, a->to);
    struct rem_signer signer;
    struct rem_call call;
    if (ch == NULL || !rem_channel_begin(ch, &call, a->code, false)) {
        done(arg, NULL, REM_CLOSED, "cannot connect");
        return;
    }
    if (a->schema)
        rem_schema_write(a->schema, a->header, &call.frame);
    send_as(&call, a->caller, &signer);
    rem_call_send(&call, a->body, a->wait_ms + ANSWER_MS, done, arg);
}

bool ask_refused(struct proxy *p, const struct place *to, const struct rem_command *answer, const char *why,
                 struct refusal *no)
{
    if (answer)
        return refuse(no, face_cause(answer->code), "%.*s", STR_ARG(answer->remark));
    metadata_doubt(p->metadata, to);
    return refuse(no, REFUSED_SYSTEM_ERROR, "the broker at %.*s does not answer: %s", STR_ARG(to->address), why);
}

/* ---- requests from worker threads ---- */

struct blocking_ask {
    struct net_task task;
    struct proxy *proxy;
    struct proxy_ask ask;
    struct caller caller;
    struct net_address peer;
    struct rem_copy request;
    const char *field;
    atomic_int users; /* number of threads that use this struct (worker and event loop); the last one frees it */
    sem_t answered;
    bool ok;
    struct refusal no;
    struct buf value;
};

static void release(struct blocking_ask *w)
{
    if (atomic_fetch_sub(&w->users, 1) > 1)
        return;
    buf_free(&w->request.text);
    buf_free(&w->value);
    access_release(w->caller.user);
    sem_destroy(&w->answered);
    free(w);
}

static void answered(void *arg, const struct rem_command *answer, enum rem_lost lost, const char *why)
{
    struct blocking_ask *w = arg;
    w->ok = answer && answer->code == RESP_SUCCESS;
    if (!w->ok)
        ask_refused(w->proxy, w->ask.to, answer, why, &w->no);
    else if (w->field)
        buf_add_str(&w->value, rem_ext(answer, w->field));
    sem_post(&w->answered);
    release(w);
}

static void send_it(struct net_loop *loop, struct net_task *task)
{
    struct blocking_ask *w = LIST_ENTRY(task, struct blocking_ask, task);
    struct rem_signer signer;
    struct rem_call call;
    struct rem_channel *ch = net_loop_current() ? channel_to(w->proxy, loop, w->ask.to) : NULL;
    if (ch == NULL || !rem_channel_begin(ch, &call, w->request.code, false)) {
        answered(w, NULL, REM_CLOSED, "cannot connect");
        return;
    }
    rem_frame_fields(&call.frame, rem_copy_fields(&w->request));
    send_as(&call, &w->caller, &signer);
    rem_call_send(&call, rem_copy_body(&w->request), ANSWER_MS, answered, w);
}

static struct blocking_ask *new_waiting(struct proxy *p, const struct proxy_ask *a, const char *field)
{
    struct blocking_ask *w = calloc(1, sizeof *w);
    struct rem_frame f;
    if (w == NULL)
        return NULL;
    w->task.fn = send_it;
    w->proxy = p;
    w->ask = *a;
    w->caller.peer = &w->peer;
    if (a->caller) {
        w->caller.user = access_keep(a->caller->user);
        w->peer = *a->caller->peer;
    }
    w->field = field;
    atomic_init(&w->users, 1);
    sem_init(&w->answered, 0, 0);
    rem_copy_begin(&w->request, &f, a->code);
    if (a->schema)
        rem_schema_write(a->schema, a->header, &f);
    if (rem_copy_end(&w->request, a->body))
        return w;
    release(w);
    return NULL;
}

/* Waits for the broker's answer. Returns false if the event loops have stopped, so that there will be none. */
static bool wait_for(struct blocking_ask *w)
{
    for (;;) {
        struct timespec until = deadline_in(CLOCK_REALTIME, LOOK_MS);
        if (sem_timedwait(&w->answered, &until) == 0)
            return true;
        if (atomic_load(&w->proxy->closing))
            return false;
    }
}

bool ask_and_wait(struct proxy *p, const struct proxy_ask *a, const char *field, struct arena *arena, struct str *value,
                  struct refusal *no)
{
    static atomic_uint turn;
    struct blocking_ask *w = new_waiting(p, a, field);
    if (w == NULL)
        return refuse(no, REFUSED_SYSTEM_BUSY, "out of memory for a request");
    atomic_store(&w->users, 2);
    net_loop_post(p->pool.loops[atomic_fetch_add(&turn, 1) % p->pool.count], &w->task);
    bool done = wait_for(w), ok = done && w->ok;
    if (ok && field)
        *value = arena_str(arena, buf_str(&w->value));
    else if (!ok && done)
        *no = w->no;
    else if (!done)
        refuse(no, REFUSED_SYSTEM_ERROR, "this proxy is stopping");
    release(w);
    return ok;
}
