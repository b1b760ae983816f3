/*
 * Closes connections gracefully, as RFC 9113, 6.8 describes. The first GOAWAY frame tells the client to start no more
 * calls, and those on their way are still served. The final one follows a round trip later, and names the last call.
 * The SDKs turn off gRPC's retries, so a single frame would fail the calls on their way.
 */
#include "wire/grpc/server_int.h"

#include "os/thread.h"
#include <stdlib.h>

enum {
    UNANSWERED_MS = 500, /* when stopping, the server waits this long for the answers to running calls */
    LOOK_MS = 5,
    /* The final GOAWAY frame waits this long for the client's response to the ping; less if the server stops. */
    ROUND_TRIP_MS = 1000,
    STOPPING_ROUND_TRIP_MS = UNANSWERED_MS / 2,
};

static const uint8_t goodbye_ping[8] = "goodbye";

static void close_sent(void *conn)
{
    net_conn_close(conn, "a goodbye was said");
}

void grpc_session_ended(struct grpc_conn *c)
{
    if (!c->ending)
        net_conn_when_sent(c->conn, close_sent, c->conn);
    c->ending = true;
}

static void stop_waits_no_more(struct grpc_conn *c)
{
    if (c->is_stopping)
        atomic_fetch_sub(&c->server->goodbyes, 1);
    c->is_stopping = false;
}

/* Ends the calls of consumers that wait for messages, as none will come. */
static void end_waiting(struct grpc_conn *c)
{
    bool was_busy = c->busy;
    c->busy = true; /* output waits until LIST_EACH has ended, as writing it frees streams */
    LIST_EACH(s, &c->streams, struct grpc_stream, node) {
        if (s->method && s->method->answers_many)
            grpc_stream_fail(s, GRPC_UNAVAILABLE, "the server is stopping");
    }
    c->busy = was_busy;
}

/* Takes the next step: the first GOAWAY frame, the final one, or the end of the calls that are left. The caller flushes. */
static void close_gracefully(struct grpc_conn *c)
{
    if (c->is_stopping)
        end_waiting(c);
    if (c->goaway == GOAWAY_NONE) {
        nghttp2_submit_shutdown_notice(c->session);
        nghttp2_submit_ping(c->session, NGHTTP2_FLAG_NONE, goodbye_ping);
        c->goaway = GOAWAY_FIRST;
    } else if (c->goaway == GOAWAY_FIRST) {
        nghttp2_submit_goaway(c->session, NGHTTP2_FLAG_NONE, nghttp2_session_get_last_proc_stream_id(c->session),
                              NGHTTP2_NO_ERROR, NULL, 0);
        c->goaway = GOAWAY_FINAL;
        stop_waits_no_more(c);
    } else {
        nghttp2_session_terminate_session(c->session, NGHTTP2_NO_ERROR);
        return;
    }
    net_timer_set(net_conn_loop(c->conn), &c->idle, c->is_stopping ? STOPPING_ROUND_TRIP_MS : ROUND_TRIP_MS);
}

void grpc_goodbyes_note_ping(struct grpc_conn *c, const nghttp2_ping *ping)
{
    bool is_response =
        (ping->hd.flags & NGHTTP2_FLAG_ACK) && memcmp(ping->opaque_data, goodbye_ping, sizeof goodbye_ping) == 0;
    if (is_response && c->goaway == GOAWAY_FIRST)
        close_gracefully(c);
}

/* ---- idle connections ---- */

static void idle(struct net_loop *l, struct net_timer *t)
{
    struct grpc_conn *c = LIST_ENTRY(t, struct grpc_conn, idle);
    int64_t timeout_ms = c->calls == CALLS_LOOKUPS ? c->server->conf.lookup_idle_ms : c->server->conf.idle_timeout_ms;
    bool is_busy = c->calls == CALLS_LOOKUPS && !list_empty(&c->streams);
    int64_t left = is_busy ? timeout_ms : c->heard_ms + timeout_ms - net_loop_now_ms(l);
    if (left > 0 && c->goaway != GOAWAY_FIRST) {
        net_timer_set(l, t, left);
        return;
    }
    if (net_loop_now_ms(l) < c->kept_ms &&
        c->goaway != GOAWAY_FIRST) { /* without a response, the protocol's idle timeout closes it */
        nghttp2_submit_ping(c->session, NGHTTP2_FLAG_NONE, NULL);
        net_timer_set(l, t, c->server->conf.idle_timeout_ms);
    } else {
        close_gracefully(c);
    }
    grpc_conn_flush(c);
}

void grpc_goodbyes_note_call(const struct grpc_stream *s)
{
    struct grpc_conn *c = s->conn;
    if (!s->method->is_lookup) {
        c->calls = CALLS_OTHERS;
    } else if (c->calls == CALLS_NONE && c->goaway == GOAWAY_NONE && c->server->conf.lookup_idle_ms) {
        c->calls = CALLS_LOOKUPS;
        net_timer_set(net_conn_loop(c->conn), &c->idle, c->server->conf.lookup_idle_ms);
    }
}

bool grpc_keep_connection(struct net_ref s, int64_t ms)
{
    struct net_conn *conn = net_ref_get(s);
    struct grpc_conn *c = conn ? *net_conn_state(conn) : NULL;
    if (c && c->kept_ms < net_loop_now_ms(s.loop) + ms)
        c->kept_ms = net_loop_now_ms(s.loop) + ms;
    return c != NULL;
}

void grpc_goodbyes_begin(struct grpc_conn *c)
{
    struct net_loop *l = net_conn_loop(c->conn);
    list_add_tail(&c->server->conns[net_loop_id(l)], &c->node);
    c->idle.fn = idle;
    c->heard_ms = net_loop_now_ms(l);
    if (c->server->conf.idle_timeout_ms)
        net_timer_set(l, &c->idle, c->server->conf.idle_timeout_ms);
}

void grpc_goodbyes_end(struct grpc_conn *c)
{
    list_del(&c->node);
    stop_waits_no_more(c);
    net_timer_cancel(net_conn_loop(c->conn), &c->idle);
}

/* ---- end of the server ---- */

struct goodbye {
    struct net_task task;
    struct grpc_server *server;
};

static void say_goodbye(struct net_loop *l, struct net_task *t)
{
    struct goodbye *g = LIST_ENTRY(t, struct goodbye, task);
    struct list *all = &g->server->conns[net_loop_id(l)];
    for (struct list *n = all->next, *next; net_loop_current() && n != all; n = next) {
        struct grpc_conn *c = LIST_ENTRY(n, struct grpc_conn, node);
        next = n->next;
        if (c->goaway != GOAWAY_FINAL && !c->is_stopping) {
            c->is_stopping = true;
            atomic_fetch_add(&g->server->goodbyes, 1);
        }
        if (c->goaway == GOAWAY_NONE)
            close_gracefully(c);
        else
            end_waiting(c);
        grpc_conn_flush(c);
    }
    atomic_fetch_sub(&g->server->goodbyes, 1);
    free(g);
}

void grpc_server_drain(struct grpc_server *s, const struct net_pool *pool)
{
    for (unsigned i = 0; i < pool->count; i++) {
        struct goodbye *g = malloc(sizeof *g);
        if (g == NULL)
            return;
        *g = (struct goodbye){.task.fn = say_goodbye, .server = s};
        atomic_fetch_add(&s->goodbyes, 1);
        net_loop_post(pool->loops[i], &g->task);
    }
    for (int ms = 0; ms < UNANSWERED_MS && (atomic_load(&s->goodbyes) || atomic_load(&s->unanswered)); ms += LOOK_MS)
        thread_sleep_ms(LOOK_MS);
}
