/* Builds the requests with which a service is called at another broker, and lets worker threads wait for them. */
#include "serve/backend/backend_int.h"

#include "os/deadline.h"
#include <semaphore.h>
#include <stdlib.h>

enum { RESPONSE_MS = 3000, POLL_MS = 100 };

bool is_remote(struct backend *be, int32_t code)
{
    return be->broker == NULL || backend_goes_to_master(be, rem_request_info(code)->forwarded);
}

bool became_remote(struct backend *be, int32_t code)
{
    return broker_role(be->broker) != BROKER_MASTER && is_remote(be, code);
}

const struct place *remote_master(struct backend *be, struct str broker, struct refusal *no)
{
    struct err err;
    const struct known_broker *known = brokers_get(metadata_brokers(be->metadata), broker);
    if (known && memchr(broker.ptr, '/', broker.len) && atomic_load(&known->last)) /* of another region */
        return atomic_load(&known->last);
    const struct place *to = metadata_master(be->metadata, broker, no);
    /* A proxy keeps its list of brokers up to date; a broker asks when it needs one. */
    if (be->broker && (to == NULL || place_is_avoided(to)) && metadata_find_brokers(be->metadata, &err) == 0)
        to = metadata_master(be->metadata, broker, no);
    return to;
}

const struct place *group_address(const struct backend *be, struct str broker, struct refusal *no)
{
    const struct place *at = NULL;
    if (broker.len && memchr(broker.ptr, '/', broker.len) == NULL) /* a client must not name another region */
        (void)metadata_broker(be->metadata, broker, 0, &at);
    if (at && place_is_avoided(at)) /* the group may have another master by now */
        metadata_suspect_broker(be->metadata, broker);
    if (at == NULL)
        refuse(no, REFUSED_BROKER_NOT_EXIST, "no broker named '%.*s' is known", STR_ARG(broker));
    return at;
}

bool group_is_avoided(const struct backend *be, struct str broker)
{
    struct refusal no;
    const struct place *at = is_own_group(be, broker) ? NULL : group_address(be, broker, &no);
    return at && place_is_avoided(at);
}

void *remote_new(struct backend *be, size_t size, const struct remote_call *call, struct refusal *no)
{
    const struct place *to = call->to;
    struct rem_frame frame;
    if (to == NULL && is_for_others(be, call->caller, call->broker) &&
        (to = group_address(be, call->broker, no)) == NULL)
        return NULL;
    if (to == NULL && be->broker == NULL && (to = metadata_master(be->metadata, call->broker, no)) == NULL)
        return NULL;
    struct forwarded *f = forward_new(be, size, call->caller);
    if (f) {
        f->to = to;
        f->leaves_region = call->leaves_region;
        f->timeout_ms = RESPONSE_MS + call->wait_ms;
        rem_copy_begin(&f->request, &frame, call->code);
        if (call->schema)
            rem_schema_write(call->schema, call->header, &frame);
        if (rem_copy_end(&f->request, call->body))
            return f;
        forward_free(f);
    }
    refuse(no, REFUSED_SYSTEM_BUSY, "[OVERLOAD]system busy, out of memory for a request to another broker");
    return NULL;
}

/* ---- requests from worker threads ---- */

/* The worker stops waiting if the server stops, so the last of the two users frees this. */
struct remote_waiter {
    atomic_int users;
    sem_t ended;
    const char *field;
    bool ok;
    struct refusal no;
    struct buf value;
};

struct awaited {
    struct forwarded forwarded;
    struct remote_waiter *waiter;
};

static void release(struct remote_waiter *w)
{
    if (atomic_fetch_sub(&w->users, 1) > 1)
        return;
    buf_free(&w->value);
    sem_destroy(&w->ended);
    free(w);
}

static void wake(struct forwarded *f, const struct forward_result *r)
{
    struct remote_waiter *w = LIST_ENTRY(f, struct awaited, forwarded)->waiter;
    w->ok = r->refusal == NULL;
    if (r->refusal)
        w->no = *r->refusal;
    else if (w->field)
        buf_add_str(&w->value, rem_ext(r->response, w->field));
    sem_post(&w->ended);
    release(w);
}

/* Returns false if the event loops have stopped, so that there will be no result. */
static bool wait_for(struct backend *be, struct remote_waiter *w)
{
    while (!atomic_load(&be->closed)) {
        struct timespec until = deadline_in(CLOCK_REALTIME, POLL_MS);
        if (sem_timedwait(&w->ended, &until) == 0)
            return true;
    }
    return false;
}

bool remote_wait(struct backend *be, const struct remote_call *call, const char *field, struct arena *a,
                 struct str *value, struct refusal *no)
{
    static atomic_uint next_loop;
    struct remote_waiter *w = calloc(1, sizeof *w);
    if (w == NULL)
        return refuse(no, REFUSED_SYSTEM_BUSY, "[OVERLOAD]system busy, out of memory for a request to another broker");
    struct awaited *one = remote_new(be, sizeof *one, call, no);
    if (one == NULL) {
        free(w);
        return false;
    }
    atomic_init(&w->users, 2);
    sem_init(&w->ended, 0, 0);
    w->field = field;
    one->waiter = w;
    one->forwarded.done = wake;
    forward_start(&one->forwarded, be->pool->loops[atomic_fetch_add(&next_loop, 1) % be->pool->count]);
    bool ended = wait_for(be, w), ok = ended && w->ok;
    if (ok && field)
        *value = arena_str(a, buf_str(&w->value));
    else if (!ended)
        refuse(no, REFUSED_SYSTEM_ERROR, "this server stops");
    else if (!ok)
        *no = w->no;
    release(w);
    return ok;
}
