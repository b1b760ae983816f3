/* Calls: finds the handler for a stream, decodes the request, and encodes the answer. */
#include "base/codec/inflate.h"
#include "net/held.h"
#include "net/limits/limit_rates.h"
#include "os/workers.h"
#include "wire/grpc/messages.h"
#include "wire/grpc/server_int.h"
#include "wire/latency.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    WAITING_MAX = 10000,
    USUAL_ANSWER = 256,     /* bytes that most answers do not exceed */
    GATHERED_MAX = 8 << 10, /* messages of grpc_write_more wait for others up to this size */
};

enum sequel { SEQUEL_NONE, SEQUEL_LATER, SEQUEL_AT_ONCE }; /* what follows a message of an answer */

/* ---- answers ---- */

/* Encodes a text for grpc-message: everything but printable ASCII becomes %XX. */
static char *percent_encoded(const char *text)
{
    static const char hex[] = "0123456789ABCDEF";
    size_t len = text ? strlen(text) : 0;
    char *out = len ? malloc(3 * len + 1) : NULL, *to = out;
    for (size_t i = 0; out && i < len; i++) {
        unsigned char c = (unsigned char)text[i];
        if (c >= 0x20 && c < 0x7F && c != '%') {
            *to++ = (char)c;
            continue;
        }
        *to++ = '%';
        *to++ = hex[c >> 4];
        *to++ = hex[c & 15];
    }
    if (to)
        *to = '\0';
    return out;
}

/* Sends what was added to the answer, and counts the latency if that is its end. */
static void send_answer(struct grpc_stream *s)
{
    if (s->ended && s->since_ms) {
        struct net_loop *loop = net_conn_loop(s->conn->conn);
        int64_t ms = net_loop_now_ms(loop) - s->since_ms;
        const struct latency_key k = {.request = s->method->name,
                                      .answer = s->status == GRPC_OK ? s->code : (int32_t)s->status,
                                      .is_grpc = true,
                                      .held = s->method->answers_many && ms > 0};
        latency_count(s->conn->server->conf.latencies, net_loop_id(loop), &k, ms);
    }
    grpc_stream_answer(s);
}

/* Returns the code of the status with which a message begins, or 0. */
static int32_t code_of(const struct pb_type *t, const void *message)
{
    bool has = t && t->count && t->fields->kind == PB_MSG && t->fields->type == &pb_status_type;
    const struct pb_status *status = has ? *(const void *const *)((const char *)message + t->fields->offset) : NULL;
    return status ? status->code : 0;
}

void grpc_stream_fail(struct grpc_stream *s, enum grpc_status status, const char *text)
{
    if (s->ended)
        return;
    s->ended = true;
    s->status = status;
    s->text = percent_encoded(text);
    send_answer(s);
}

/* An answer from another thread that is passed to the loop. */
struct grpc_answer {
    struct net_task task;
    struct net_ref to;
    struct buf message; /* encoded message with its prefix; empty if there is none */
    bool end;
    int32_t code;
    enum grpc_status status;
    char *text;
};

static void frame(struct buf *out, const struct pb_type *t, const void *message)
{
    size_t at = out->len;
    (void)buf_reserve(out, USUAL_ANSWER);
    buf_add(out, (uint8_t[GRPC_PREFIX]){0}, GRPC_PREFIX);
    pb_write(t, message, out);
    if (buf_ok(out))
        put_be32(out->data + at + 1, (uint32_t)(out->len - at - GRPC_PREFIX));
}

static void write_answer(struct net_loop *loop, struct net_task *task)
{
    struct grpc_answer *a = LIST_ENTRY(task, struct grpc_answer, task);
    struct grpc_stream *s = grpc_stream_of(a->to);
    if (s && !s->ended && buf_ok(&a->message)) {
        buf_add_str(&s->out, buf_str(&a->message));
        s->conn->unsent += (int64_t)a->message.len;
        if (a->end && a->status != GRPC_OK) {
            grpc_stream_fail(s, a->status, a->text);
        } else {
            s->ended = a->end;
            s->code = s->code ? s->code : a->code;
            send_answer(s);
        }
    }
    buf_free(&a->message);
    free(a->text);
    free(a);
}

static void answer_from_afar(struct net_ref to, const struct pb_type *t, const void *message, bool end,
                             enum grpc_status status, const char *text)
{
    struct grpc_answer *a = calloc(1, sizeof *a);
    if (a == NULL)
        return; /* out of memory: the call ends with the client's timeout */
    *a = (struct grpc_answer){
        .task.fn = write_answer, .to = to, .end = end, .code = code_of(t, message), .status = status};
    a->text = text ? strdup(text) : NULL;
    if (t)
        frame(&a->message, t, message);
    net_loop_post(to.loop, &a->task);
}

static void answer(struct net_ref to, const struct pb_type *t, const void *message, enum sequel sequel)
{
    bool end = sequel == SEQUEL_NONE;
    if (!net_on_loop(to.loop)) {
        answer_from_afar(to, t, message, end, GRPC_OK, NULL);
        return;
    }
    struct grpc_stream *s = grpc_stream_of(to);
    if (s == NULL || s->ended)
        return;
    if (t) {
        size_t before = s->out.len;
        frame(&s->out, t, message);
        s->conn->unsent += (int64_t)(s->out.len - before);
    }
    if (!buf_ok(&s->out)) {
        s->conn->unsent -= (int64_t)(s->out.len - s->out_pos);
        s->out.len = s->out_pos = 0;
        s->out.failed = false;
        grpc_stream_fail(s, GRPC_RESOURCE_EXHAUSTED, "out of memory for the answer");
        return;
    }
    s->ended = end;
    s->code = s->code ? s->code : code_of(t, message);
    if (sequel != SEQUEL_AT_ONCE || s->out.len >= GATHERED_MAX)
        send_answer(s);
}

void grpc_write(struct net_ref s, const struct pb_type *t, const void *message)
{
    answer(s, t, message, SEQUEL_LATER);
}

void grpc_write_more(struct net_ref s, const struct pb_type *t, const void *message)
{
    answer(s, t, message, SEQUEL_AT_ONCE);
}

void grpc_reply(struct net_ref s, const struct pb_type *t, const void *message)
{
    answer(s, t, message, SEQUEL_NONE);
}

void grpc_end(struct net_ref to, enum grpc_status status, const char *text)
{
    if (status == GRPC_OK) {
        answer(to, NULL, NULL, SEQUEL_NONE);
    } else if (!net_on_loop(to.loop)) {
        answer_from_afar(to, NULL, NULL, true, status, text);
    } else {
        struct grpc_stream *s = grpc_stream_of(to);
        if (s)
            grpc_stream_fail(s, status, text);
    }
}

/* Appends an encoded message to the answer. Runs on the stream's loop. */
void grpc_write_bytes(struct net_ref to, struct str message)
{
    net_assert_on_loop(to.loop);
    struct grpc_stream *s = grpc_stream_of(to);
    if (s == NULL || s->ended)
        return;
    buf_add_byte(&s->out, 0);
    buf_add_be32(&s->out, (uint32_t)message.len);
    buf_add_str(&s->out, message);
    s->conn->unsent += (int64_t)message.len + GRPC_PREFIX;
    grpc_stream_answer(s);
}

void *grpc_role(struct net_ref to)
{
    const struct grpc_server_conf *conf = grpc_conf_of(to);
    return conf ? conf->role : NULL;
}

bool grpc_alive(struct net_ref to)
{
    net_assert_on_loop(to.loop);
    const struct grpc_stream *s = grpc_stream_of(to);
    return s && !s->ended;
}

/* ---- headers ---- */

static struct str metadata(const struct grpc_stream *s, size_t i)
{
    if (s->values[i] == NULL)
        return STR_NULL;
    nghttp2_vec v = nghttp2_rcbuf_get_buf(s->values[i]);
    return str_make(v.base, v.len);
}

static void read_metadata(const struct grpc_stream *s, struct grpc_metadata *out)
{
    struct str *to = (struct str *)(void *)out;
    for (size_t i = 0; i < GRPC_METADATA_COUNT; i++)
        to[i] = metadata(s, i);
}

static const struct grpc_method *find_in(const struct grpc_method *methods, size_t count, struct str service,
                                         struct str name)
{
    for (size_t i = 0; i < count; i++)
        if (str_eqz(name, methods[i].name) && (methods[i].service == NULL || str_eqz(service, methods[i].service)))
            return &methods[i];
    return NULL;
}

/* Finds the method for a path, "/SERVICE/NAME". */
static const struct grpc_method *find_method(const struct grpc_server_conf *c, struct str path)
{
    struct str service, name = str_skip(path, 1);
    if (path.len == 0 || path.ptr[0] != '/' || !str_split(&name, '/', &service))
        return NULL;
    if (str_eqz(service, c->service))
        return find_in(c->methods, c->method_count, service, name);
    const struct grpc_method *m = find_in(grpc_health_methods, GRPC_HEALTH_METHODS, service, name);
    return m ? m : find_in(grpc_reflection_methods, GRPC_REFLECTION_METHODS, service, name);
}

void grpc_stream_opened(struct grpc_stream *s)
{
    struct grpc_metadata m;
    char text[300];
    read_metadata(s, &m);
    if (!s->post || !str_starts(m.content_type, STR_LIT("application/grpc"))) {
        grpc_stream_refuse_http(s, s->post ? "415" : "405");
        return;
    }
    s->method = find_method(&s->conn->server->conf, m.path);
    if (s->method == NULL) {
        struct str path = str_skip(m.path, 1);
        snprintf(text, sizeof text, "Method not found: %.*s", path.len < 200 ? (int)path.len : 200, path.ptr);
        grpc_stream_fail(s, GRPC_UNIMPLEMENTED, text);
        return;
    }
    grpc_goodbyes_note_call(s);
    grpc_deadline_set(s, m.timeout);
}

/* ---- calls ---- */

/* Decodes the request. Returns NULL if that failed; the call is answered with an error then. */
static void *read_request(const struct grpc_call *c)
{
    const struct pb_type *t = c->method->request;
    void *request = arena_alloc(c->arena, t->size);
    if (request && pb_read(t, c->raw, c->arena, request))
        return request;
    grpc_end(c->stream, GRPC_INTERNAL, "Invalid protobuf byte sequence");
    return NULL;
}

/* Calls the handler, on the loop or on a worker. */
static void handle(const struct grpc_server *server, struct grpc_call *c, const void *request)
{
    const struct grpc_method *m = c->method;
    c->request = request;
    if (m->open) {
        m->fn(c, request);
    } else if (server->conf.admit(c)) {
        m->fn(c, request);
        if (server->conf.handled)
            server->conf.handled(c);
    }
}

static bool is_ready(const struct grpc_server *server, struct grpc_call *c, const void *request)
{
    return server->conf.ready == NULL || c->method->open || server->conf.ready(c, request);
}

/* A call on a worker, with copies of everything that it points to. */
struct grpc_job {
    struct work work;
    struct net_task task; /* task that continues the call on the loop */
    struct grpc_server *server;
    struct grpc_call call;
    void *request;
    struct net_address peer;
    struct arena arena;
};

static void free_job(struct grpc_job *j)
{
    arena_free(&j->arena);
    free(j);
}

static void go_on(struct net_loop *loop, struct net_task *t)
{
    struct grpc_job *j = LIST_ENTRY(t, struct grpc_job, task);
    if (net_loop_current()) /* NULL: the loops have ended, and the server may have been freed */
        handle(j->server, &j->call, j->request);
    free_job(j);
}

static void run_job(struct work *w)
{
    struct grpc_job *j = LIST_ENTRY(w, struct grpc_job, work);
    j->request = read_request(&j->call);
    if (j->request && !is_ready(j->server, &j->call, j->request))
        j->server->conf.prepare(&j->call, j->request);
    if (j->request && !j->call.method->worker) {
        j->task.fn = go_on;
        net_loop_post(j->call.stream.loop, &j->task);
        return;
    }
    if (j->request)
        handle(j->server, &j->call, j->request);
    free_job(j);
}

static void give_to_worker(struct grpc_server *server, const struct grpc_call *c)
{
    struct grpc_job *j = calloc(1, sizeof *j);
    bool ok = j != NULL;
    if (j) {
        j->work.run = run_job;
        j->server = server;
        j->peer = *c->peer;
        j->call = *c;
        j->call.peer = &j->peer;
        j->call.arena = &j->arena;
        j->call.raw = arena_str(&j->arena, c->raw);
        ok = !str_is_null(j->call.raw);
        struct str *texts = (struct str *)(void *)&j->call.metadata;
        for (size_t i = 0; i < GRPC_METADATA_COUNT; i++)
            texts[i] = arena_str(&j->arena, texts[i]);
    }
    if (ok && workers_add(server->workers, &j->work))
        return;
    if (j)
        arena_free(&j->arena);
    free(j);
    grpc_end(c->stream, GRPC_RESOURCE_EXHAUSTED, "too many requests wait: try again later");
}

/* Decompresses a message. Returns false if that failed; the call is answered with an error then. */
static bool unpack(struct grpc_stream *s, struct str encoding, struct str *message, struct buf *out)
{
    if (!str_eqz(encoding, "gzip")) {
        bool none = str_is_null(encoding) || str_eqz(encoding, "identity");
        grpc_stream_fail(s, none ? GRPC_INTERNAL : GRPC_UNIMPLEMENTED,
                         none ? "a compressed message, but no grpc-encoding" : "unknown grpc-encoding: use gzip");
        return false;
    }
    if (inflate_gzip(*message, s->conn->server->conf.message_max, out) != INFLATE_OK) {
        grpc_stream_fail(s, GRPC_INTERNAL, "the message cannot be unpacked, or is too large");
        return false;
    }
    *message = buf_str(out);
    return true;
}

void grpc_stream_call(struct grpc_stream *s, struct str message, bool compressed)
{
    struct grpc_server *server = s->conn->server;
    struct net_ref stream = net_conn_ref(s->conn->conn);
    struct buf unpacked = {0};
    stream.stream = (uint64_t)s->id;
    struct grpc_call c = {
        .role = server->conf.role,
        .method = s->method,
        .stream = stream,
        .peer = net_conn_peer(s->conn->conn),
        .deadline_ms = s->deadline_ms,
        .arena = &server->arenas[net_loop_id(stream.loop)],
    };
    read_metadata(s, &c.metadata);
    quota_count_request(s->conn->conn);
    if (server->conf.latencies && !s->method->streams && !s->method->open)
        s->since_ms = net_loop_now_ms(stream.loop);
    if (!s->method->answers_many && !s->method->streams && !s->counted) {
        s->counted = true;
        atomic_fetch_add(&server->unanswered, 1);
    }
    net_work_begins(s->method->name, 0);
    if (!compressed || unpack(s, c.metadata.encoding, &message, &unpacked)) {
        c.raw = message;
        const void *request = s->method->worker ? NULL : read_request(&c);
        if (request && is_ready(server, &c, request))
            handle(server, &c, request);
        else if (request || s->method->worker)
            give_to_worker(server, &c);
    }
    buf_free(&unpacked);
    arena_reset(c.arena);
    net_work_begins("gRPC", 0);
}

/* ---- creating and freeing ---- */

struct grpc_server *grpc_server_new(const struct grpc_server_conf *conf, struct err *err)
{
    if (conf->admit == NULL) {
        err_fill(err, EINVAL, "the port of %s has no admission function", conf->service);
        return NULL;
    }
    struct grpc_server *s = calloc(1, sizeof *s);
    if (s == NULL) {
        err_set(err, ENOMEM, "out of memory for a gRPC port");
        return NULL;
    }
    s->conf = *conf;
    s->workers = workers_new("grpc-worker", conf->workers, WAITING_MAX, err);
    if (s->workers && grpc_http2_init(s, err) == 0)
        return s;
    grpc_server_free(s);
    return NULL;
}

const struct net_protocol *grpc_server_protocol(const struct grpc_server *s)
{
    return &s->protocol;
}

void grpc_server_free(struct grpc_server *s)
{
    if (s == NULL)
        return;
    workers_free(s->workers);
    for (unsigned i = 0; i < NET_MAX_LOOPS; i++) {
        arena_free(&s->arenas[i]);
        block_pool_clear(&s->pools[i]);
    }
    nghttp2_session_callbacks_del(s->callbacks);
    nghttp2_option_del(s->options);
    free(s);
}
