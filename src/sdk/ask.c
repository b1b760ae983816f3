#include "sdk/ask.h"

#include "os/clock.h"
#include "sdk/core/routes.h"

struct asking {
    const struct ask *a;
    const struct question *q;
    struct server *server; /* server of the last attempt */
    struct route_wait route;
    struct net_timer again;
    int64_t until_ms, pause_ms;
    bool ok;
    crocket_error why;
    sem_t done;
};

static void try_now(struct asking *k);

static void finish_asking(struct asking *k, bool ok)
{
    k->ok = ok;
    sem_post(&k->done);
}

static void pause_over(struct net_loop *l, struct net_timer *t)
{
    try_now(LIST_ENTRY(t, struct asking, again));
}

/* Schedules another attempt, or ends the request. k->why has the last error. */
static void try_later(struct asking *k)
{
    int64_t pause = pace_pause_ms(&k->pause_ms, k->until_ms - clock_mono_ms());
    if (!(k->why.remedy & REM_AGAIN) || pause == 0) {
        finish_asking(k, false);
        return;
    }
    k->again.fn = pause_over;
    net_timer_set(core_loop(k->a->core), &k->again, pause);
}

static void take_answer(struct asking *k, const char *who, const struct rem_command *answer)
{
    if (answer->code != RESP_SUCCESS) {
        error_refused(&k->why, who, answer);
        finish_asking(k, false);
    } else if (k->a->take && !k->a->take(k->a->arg, answer)) {
        error_set(&k->why, CROCKET_REFUSED, FOR_GOOD, "the answer of %s cannot be read", who);
        finish_asking(k, false);
    } else {
        finish_asking(k, true);
    }
}

static void answered(void *arg, const struct rem_command *answer, enum rem_lost lost, const char *why)
{
    struct asking *k = arg;
    if (answer) {
        take_answer(k, k->server->address, answer);
        return;
    }
    error_set(&k->why, lost == REM_TIMED_OUT ? CROCKET_TIMED_OUT : CROCKET_UNREACHABLE,
              lost == REM_NOT_SENT ? TEMPORARY : TEMPORARY_UNSURE, "%s does not answer: %s", k->server->address, why);
    try_later(k);
}

static void names_answered(void *arg, const struct rem_command *answer, const crocket_error *why)
{
    struct asking *k = arg;
    if (answer) {
        take_answer(k, "the name server", answer);
        return;
    }
    k->why = *why;
    try_later(k);
}

static void ask_server(struct asking *k, struct server *s)
{
    int64_t left = k->until_ms - clock_mono_ms();
    struct question q = *k->q;
    k->server = s;
    q.broker = queue_broker(k->a->queue);
    server_ask(s, &q, left > 0 ? left : 0, answered, k);
}

/* Called with the route of the queue's topic, from which the queue's broker is known. */
static void route_came(struct route_wait *w, struct route *r, const crocket_error *why)
{
    struct asking *k = LIST_ENTRY(w, struct asking, route);
    const char *name = k->a->queue->broker_name;
    const struct core_broker *b = broker_with(k->a->core, k->a->queue);
    struct server *s = b ? broker_server(b, ROUTE_MASTER_ID) : NULL;
    if (s && clock_mono_ms() < k->until_ms) {
        ask_server(k, s);
        return;
    }
    if (r == NULL)
        k->why = *why;
    else
        error_set(&k->why, CROCKET_UNREACHABLE, TEMPORARY, "the name servers know no master of broker %s now", name);
    route_doubt(r);
    try_later(k);
}

static void try_now(struct asking *k)
{
    struct server *s;
    if (k->a->queue) {
        k->route.fn = route_came;
        k->route.until_ms = k->until_ms;
        route_wait(k->a->core, str_from(k->a->queue->topic), &k->route);
    } else if (k->a->address == NULL) {
        names_ask(k->a->core, k->q->code, str_from(k->a->topic), names_answered, k);
    } else if ((s = server_at(k->a->core, str_from(k->a->address)))) {
        ask_server(k, s);
    } else {
        error_set(&k->why, CROCKET_NO_MEMORY, TEMPORARY, "out of memory for a question");
        finish_asking(k, false);
    }
}

static void begin_asking(struct core *c, void *asking)
{
    try_now(asking);
}

bool ask_blocking(const struct ask *a, const struct question *q, const crocket_error **err)
{
    struct asking k = {.a = a, .q = q, .until_ms = clock_mono_ms() + a->timeout_ms};
    sem_init(&k.done, 0, 0);
    core_visit(a->core, begin_asking, &k);
    core_wait(a->core, &k.done);
    sem_destroy(&k.done);
    return error_give(err, k.ok ? NULL : &k.why);
}
