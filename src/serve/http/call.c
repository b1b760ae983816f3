/* The failures of a call, its way to a worker and back, and its response. */
#include "serve/http/face_int.h"

#include "client/failure.h"
#include "serve/backend/forward.h"
#include "wire/latency.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

static const struct {
    const char *code;
    int status;
    enum refusal_code counted_as;
} failures[] = {
#define ROW(name, status, code, counted_as) {code, status, REFUSED_##counted_as},
    HTTP_FAILURES(ROW)
#undef ROW
};

/* All other causes are FAILED_UNAVAILABLE. */
static const enum failure_kind causes[REFUSED_COUNT] = {
    [REFUSED_SYSTEM_BUSY] = FAILED_BUSY,
    [REFUSED_LMQ_QUOTA_EXCEEDED] = FAILED_BUSY,
    [REFUSED_MESSAGE_ILLEGAL] = FAILED_ARGUMENT,
    [REFUSED_INVALID_PARAMETER] = FAILED_ARGUMENT,
    [REFUSED_SUBSCRIPTION_PARSE_FAILED] = FAILED_ARGUMENT,
    [REFUSED_NO_PERMISSION] = FAILED_DENIED,
    [REFUSED_TOPIC_NOT_EXIST] = FAILED_TOPIC,
    [REFUSED_SUBSCRIPTION_GROUP_NOT_EXIST] = FAILED_GROUP,
    [REFUSED_NO_MESSAGE] = FAILED_EXPIRED,
    [REFUSED_ILLEGAL_OPERATION] = FAILED_CONFLICT,
};

const char *failure_code(enum failure_kind kind)
{
    return failures[kind].code;
}

static struct http_failure failure_with(struct port_call *c, enum failure_kind kind, const char *text)
{
    struct str copy = arena_str(&c->arena, str_from(text));
    return (struct http_failure){kind, copy.len ? copy : str_from(failure_code(kind))};
}

struct http_failure failure_of(struct port_call *c, const struct refusal *no)
{
    /* Java's clients need the code for "busy" to try again while a broker has no master. A switch of regions has the
     * code for "no permission", after which a script would give up. */
    bool is_away = rmq_remark_is(str_from(no->text), REMARK_AWAY);
    return failure_with(c, causes[no->code] && !is_away ? causes[no->code] : FAILED_UNAVAILABLE,
                        no->text[0] ? no->text : refusal_name(no->code));
}

bool call_fail(struct port_call *c, enum failure_kind kind, const char *fmt, ...)
{
    char text[1024];
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    if (!c->failure.kind)
        c->failure = failure_with(c, kind, text);
    return false;
}

bool call_refused(struct port_call *c, const struct refusal *no)
{
    if (!c->failure.kind)
        c->failure = failure_of(c, no);
    return false;
}

bool call_faulty(struct port_call *c, const struct refusal *no)
{
    bool is_size = no->detail == FAULT_BODY_SIZE || no->detail == FAULT_PROPERTIES_SIZE;
    return call_fail(c, is_size ? FAILED_SIZE : FAILED_ARGUMENT, "%s", no->text);
}

bool call_lacks_memory(struct port_call *c)
{
    return call_fail(c, FAILED_BUSY, "out of memory for a request");
}

bool call_make_items(struct port_call *c, size_t n)
{
    if (n == 0 || n > HTTP_ITEMS_MAX)
        return call_fail(c, FAILED_ARGUMENT, "a request has 1 to %d messages or handles, not %zu", HTTP_ITEMS_MAX, n);
    if ((c->items = arena_calloc(&c->arena, n * sizeof *c->items)) == NULL)
        return call_lacks_memory(c);
    for (c->count = 0; c->count < n; c->count++)
        c->items[c->count].call = c;
    return true;
}

/* ---- workers ---- */

static void come_back(struct net_loop *loop, struct net_task *t)
{
    struct port_call *c = LIST_ENTRY(t, struct port_call, task);
    c->then(c);
}

static void run_aside(struct work *w)
{
    struct port_call *c = LIST_ENTRY(w, struct port_call, work);
    if (!atomic_load(&c->face->backend->closed))
        c->aside(c);
    atomic_fetch_sub(&c->face->at_workers, (int64_t)c->request.size);
    net_loop_post(c->exchange.conn.loop, &c->task);
}

void call_aside(struct port_call *c, http_step *aside, http_step *then)
{
    struct http_face *f = c->face;
    c->aside = aside;
    c->then = then;
    c->work.run = run_aside;
    c->task.fn = come_back;
    bool has_room = atomic_fetch_add(&f->at_workers, (int64_t)c->request.size) < f->frames.most;
    if (has_room && net_loop_current() && workers_add(f->workers, &c->work))
        return;
    atomic_fetch_sub(&f->at_workers, (int64_t)c->request.size);
    call_fail(c, FAILED_BUSY, "too many requests wait: try again later");
    then(c);
}

/* ---- the end ---- */

void call_item_done(struct port_call *c)
{
    if (--c->left)
        return;
    for (size_t i = 0; i < c->count && !c->failure.kind; i++)
        c->failure = c->items[i].failure;
    call_end(c);
}

static void count_latency(const struct port_call *c)
{
    struct net_loop *loop = c->exchange.conn.loop;
    int64_t ms = net_loop_now_ms(loop) - c->since_ms;
    const struct latency_key key = {.request = action_name(c->route->action),
                                    .answer = code_of_refusal(failures[c->failure.kind].counted_as),
                                    .is_http = true,
                                    .held = c->wait_s > 0 && ms > 0};
    latency_count(c->face->backend->latencies, net_loop_id(loop), &key, ms);
}

static void respond(struct port_call *c)
{
    static const int successes[] = {[HTTP_SEND] = 201,   [HTTP_RECEIVE] = 200, [HTTP_ACKNOWLEDGE] = 204,
                                    [HTTP_CHANGE] = 200, [HTTP_HEALTH] = 200,  [HTTP_READY] = 200};
    char text[256], *at = text;
    c->dialect->write_response(c);
    if (!buf_ok(&c->out)) { /* no status may say that a response is complete */
        net_conn_close(http_client_of(&c->exchange), "out of memory for a response");
        return;
    }
    int status = c->status         ? c->status
                 : c->failure.kind ? failures[c->failure.kind].status
                                   : successes[c->route->action];
    (void)str_put(&at, STR_LIT("Cache-Control: no-store\r\nx-mq-request-id: "));
    (void)str_put(&at, str_make(c->id, sizeof c->id));
    if (c->out.len) {
        (void)str_put(&at, STR_LIT("\r\nContent-Type: "));
        (void)str_put(&at, str_from(c->dialect->content_type));
    }
    if (status == 401) /* libraries send their credentials after it; pages get no further than a 403 */
        (void)str_put(&at, STR_LIT("\r\nWWW-Authenticate: Basic realm=\"crocket\""));
    (void)str_put(&at, STR_LIT("\r\n"));
    http_respond(&c->exchange, status, str_make(text, (size_t)(at - text)), buf_str(&c->out));
    if (c->route && !is_probe(c->route->action))
        count_latency(c);
}

void call_free(struct port_call *c)
{
    access_release(c->needs.who.user);
    buf_free(&c->out);
    buf_free(&c->properties);
    buf_free(&c->keys);
    arena_free(&c->arena);
    free(c);
}

void call_end(struct port_call *c)
{
    if (http_client_of(&c->exchange))
        respond(c);
    call_free(c);
}
