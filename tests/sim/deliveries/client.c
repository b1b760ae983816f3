#include "client.h"

#include "net/loop_internal.h"
#include "os/workers.h"
#include "serve/remoting/broker_face.h"
#include "wire/grpc/server_int.h"
#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

enum { STEP_MS = 1000, WAIT_TURNS = 200 };

/* ---- the server ---- */

static void open_server(struct server *s)
{
    struct err err;
    CHECK(&s->w, world_start(&s->w), "the broker does not start");
    CHECK(&s->w, grpc_face_open(&s->face, s->w.backend, NULL, "127.0.0.1", 0, &err) == 0, "%s", err.text);
}

void server_start(struct server *s, uint64_t seed, bool verbose)
{
    world_make(&s->w, seed, verbose);
    s->w.store_conf.enableLmq = s->w.store_conf.enableMultiDispatch = true;
    open_server(s);
}

void server_restart(struct server *s)
{
    server_turn(s);
    world_save(&s->w);
    grpc_face_close(s->face);
    world_kill(&s->w);
    grpc_face_free(s->face);
    open_server(s);
}

void server_stop(struct server *s)
{
    server_turn(s);
    grpc_face_drain(s->face);
    grpc_face_close(s->face);
    world_stop(&s->w);
    grpc_face_free(s->face);
    world_free(&s->w);
}

void server_turn(struct server *s)
{
    world_turn(&s->w);
    while (workers_step(s->face->server->workers) || workers_step(s->face->workers))
        world_turn(&s->w);
}

void server_pass(struct server *s, int64_t ms)
{
    for (; ms > 0; ms -= STEP_MS) {
        world_pass(&s->w, ms < STEP_MS ? ms : STEP_MS);
        server_turn(s);
    }
}

/* ---- HTTP/2 ---- */

static struct call *find_call(struct consumer *c, int32_t stream)
{
    for (int i = 0; i < c->call_count; i++)
        if (c->calls[i].stream == stream)
            return &c->calls[i];
    return NULL;
}

static int on_chunk(nghttp2_session *h2, uint8_t flags, int32_t stream, const uint8_t *data, size_t len, void *arg)
{
    struct call *call = find_call(arg, stream);
    if (call)
        buf_add(&call->answer, data, len);
    return 0;
}

static int on_header(nghttp2_session *h2, const nghttp2_frame *frame, const uint8_t *name, size_t name_len,
                     const uint8_t *value, size_t value_len, uint8_t flags, void *arg)
{
    struct call *call = find_call(arg, frame->hd.stream_id);
    struct str is = str_make(name, name_len);
    if (call && str_eqz(is, ":status"))
        snprintf(call->status, sizeof call->status, "%.*s", (int)value_len, (const char *)value);
    if (call && str_eqz(is, "grpc-status"))
        snprintf(call->grpc_status, sizeof call->grpc_status, "%.*s", (int)value_len, (const char *)value);
    return 0;
}

static int on_close(nghttp2_session *h2, int32_t stream, uint32_t error, void *arg)
{
    struct call *call = find_call(arg, stream);
    if (call)
        call->done = true;
    return 0;
}

struct upload {
    struct buf bytes;
    size_t sent;
    bool last;
};

static ssize_t read_upload(nghttp2_session *h2, int32_t stream, uint8_t *to, size_t room, uint32_t *flags,
                           nghttp2_data_source *source, void *arg)
{
    struct upload *u = source->ptr;
    size_t n = u->bytes.len - u->sent < room ? u->bytes.len - u->sent : room;
    if (u->bytes.len == 0)
        return NGHTTP2_ERR_DEFERRED;
    memcpy(to, u->bytes.data + u->sent, n);
    u->sent += n;
    if (u->sent < u->bytes.len)
        return (ssize_t)n;
    if (u->last)
        *flags |= NGHTTP2_DATA_FLAG_EOF;
    buf_free(&u->bytes);
    return (ssize_t)n;
}

static void flush(struct consumer *c)
{
    const uint8_t *bytes;
    ssize_t n;
    while (c->fd >= 0 && (n = nghttp2_session_mem_send(c->h2, &bytes)) > 0)
        CHECK(&c->s->w, write(c->fd, bytes, (size_t)n) == n, "a request cannot be sent");
}

void consumer_read(struct consumer *c)
{
    uint8_t bytes[65536];
    ssize_t n = 0;
    while (c->fd >= 0 && (n = read(c->fd, bytes, sizeof bytes)) > 0)
        CHECK(&c->s->w, nghttp2_session_mem_recv(c->h2, bytes, (size_t)n) == n, "an answer is not HTTP/2");
    if (n != 0) /* a server that has closed the connection takes no response to its ping */
        flush(c);
}

void consumer_connect(struct consumer *c, struct server *s, const char *id)
{
    struct net_address from = {.len = sizeof(struct sockaddr_in)};
    struct sockaddr_in *in = (struct sockaddr_in *)(void *)&from.sa;
    nghttp2_session_callbacks *callbacks;
    static unsigned turn;
    struct net_loop *loop = s->w.pool.loops[turn++ % LOOPS];
    int pair[2];
    *c = (struct consumer){.s = s};
    snprintf(c->id, sizeof c->id, "%s", id);
    in->sin_family = AF_INET;
    in->sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    CHECK(&s->w, socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair) == 0, "no socket pair");
    c->fd = pair[0];
    atomic_fetch_add(&loop->conn_count, 1);
    net_conn_adopt(loop, pair[1], &from, NULL, grpc_server_protocol(s->face->server), s->face->server);
    nghttp2_session_callbacks_new(&callbacks);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_chunk);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
    nghttp2_session_client_new(&c->h2, callbacks, c);
    nghttp2_session_callbacks_del(callbacks);
    nghttp2_submit_settings(c->h2, NGHTTP2_FLAG_NONE, NULL, 0);
    flush(c);
}

void consumer_forget(struct consumer *c)
{
    int kept = 0;
    for (int i = 0; i < c->call_count; i++)
        if (c->calls[i].done)
            buf_free(&c->calls[i].answer);
        else
            c->calls[kept++] = c->calls[i];
    c->call_count = kept;
}

void consumer_disconnect(struct consumer *c)
{
    if (c->fd < 0)
        return;
    close(c->fd);
    c->fd = -1;
    nghttp2_session_del(c->h2);
    for (int i = 0; i < c->call_count; i++)
        buf_free(&c->calls[i].answer);
    c->call_count = 0;
    arena_free(&c->requests);
}

/* ---- calls ---- */

static nghttp2_nv header(const char *name, const char *value)
{
    return (nghttp2_nv){(uint8_t *)(uintptr_t)name, (uint8_t *)(uintptr_t)value, strlen(name), strlen(value),
                        NGHTTP2_NV_FLAG_NONE};
}

struct call *consumer_get(struct consumer *c, const char *path)
{
    const nghttp2_nv headers[] = {header(":method", "GET"), header(":scheme", "http"), header(":path", path),
                                  header(":authority", "here")};
    struct call *call = &c->calls[c->call_count++];
    *call = (struct call){.stream = nghttp2_submit_request(c->h2, NULL, headers, 4, NULL, NULL)};
    flush(c);
    return call;
}

struct call *consumer_call(struct consumer *c, const char *name, const struct pb_type *t, const void *request,
                           bool last)
{
    char path[128];
    snprintf(path, sizeof path, "/apache.rocketmq.v2.MessagingService/%s", name);
    const nghttp2_nv headers[] = {header(":method", "POST"),
                                  header(":scheme", "http"),
                                  header(":path", path),
                                  header(":authority", "here"),
                                  header("content-type", "application/grpc"),
                                  header("te", "trailers"),
                                  header("x-mq-client-id", c->id),
                                  header("x-mq-client-version", "5.0.7"),
                                  header("grpc-timeout", c->timeout ? c->timeout : "")};
    size_t count = sizeof headers / sizeof headers[0] - (c->timeout == NULL);
    struct upload *u = arena_calloc(&c->requests, sizeof *u);
    CHECK(&c->s->w, u && c->call_count < CALLS_MAX, "too many calls of one consumer");
    u->last = last;
    buf_add_byte(&u->bytes, 0);
    buf_add_be32(&u->bytes, (uint32_t)pb_size(t, request));
    pb_write(t, request, &u->bytes);
    const nghttp2_data_provider from = {{.ptr = u}, read_upload};
    struct call *call = &c->calls[c->call_count++];
    *call = (struct call){.stream = nghttp2_submit_request(c->h2, NULL, headers, count, &from, NULL)};
    flush(c);
    return call;
}

void consumer_wait(struct consumer *c, const struct call *call)
{
    for (int i = 0; i < WAIT_TURNS && !call->done; i++) {
        server_turn(c->s);
        consumer_read(c);
    }
    CHECK(&c->s->w, call->done, "a call gets no answer");
}

bool call_next(struct call *call, size_t *at, const struct pb_type *t, struct arena *a, void *out)
{
    if (call->answer.len < *at + GRPC_PREFIX)
        return false;
    size_t len = get_be32(call->answer.data + *at + 1);
    if (call->answer.len < *at + GRPC_PREFIX + len)
        return false;
    bool ok = pb_read(t, str_make(call->answer.data + *at + GRPC_PREFIX, len), a, out);
    *at += GRPC_PREFIX + len;
    return ok;
}
