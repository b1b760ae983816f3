/*
 * Closes connections in good order: the client first gets a GOAWAY frame with the last call that was started. So gRPC
 * libraries know which calls they can repeat elsewhere, and users see no error.
 */
#include "wire/grpc/server_int.h"

#include "os/thread.h"
#include <stdlib.h>

enum {
    UNANSWERED_MS = 500, /* when stopping, the server waits this long for the answers to running calls */
    LOOK_MS = 5,
};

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

/* ---- idle connections ---- */

static void idle(struct net_loop *l, struct net_timer *t)
{
    struct grpc_conn *c = LIST_ENTRY(t, struct grpc_conn, idle);
    int64_t timeout_ms = c->calls == CALLS_LOOKUPS ? c->server->conf.lookup_idle_ms : c->server->conf.idle_timeout_ms;
    bool is_busy = c->calls == CALLS_LOOKUPS && !list_empty(&c->streams);
    int64_t left = is_busy ? timeout_ms : c->heard_ms + timeout_ms - net_loop_now_ms(l);
    if (left > 0) {
        net_timer_set(l, t, left);
        return;
    }
    if (net_loop_now_ms(l) < c->kept_ms) { /* without a response, the protocol's idle timeout closes it */
        nghttp2_submit_ping(c->session, NGHTTP2_FLAG_NONE, NULL);
        net_timer_set(l, t, c->server->conf.idle_timeout_ms);
    } else {
        nghttp2_session_terminate_session(c->session, NGHTTP2_NO_ERROR);
    }
    grpc_conn_flush(c);
}

void grpc_goodbyes_note_call(const struct grpc_stream *s)
{
    struct grpc_conn *c = s->conn;
    if (!s->method->is_lookup) {
        c->calls = CALLS_OTHERS;
    } else if (c->calls == CALLS_NONE && c->server->conf.lookup_idle_ms) {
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
    net_timer_cancel(net_conn_loop(c->conn), &c->idle);
}

/* ---- end of the server ---- */

struct goodbye {
    struct net_task task;
    struct grpc_server *server;
};

/* Ends the calls of consumers that wait for messages, as none will come. */
static void end_waiting(struct grpc_conn *c)
{
    c->busy = true; /* output waits until LIST_EACH has ended, as writing it frees streams */
    LIST_EACH(s, &c->streams, struct grpc_stream, node) {
        if (s->method && s->method->answers_many)
            grpc_stream_fail(s, GRPC_UNAVAILABLE, "the server is stopping");
    }
    c->busy = false;
}

static void say_goodbye(struct net_loop *l, struct net_task *t)
{
    struct goodbye *g = LIST_ENTRY(t, struct goodbye, task);
    struct list *all = &g->server->conns[net_loop_id(l)];
    for (struct list *n = all->next, *next; net_loop_current() && n != all; n = next) {
        struct grpc_conn *c = LIST_ENTRY(n, struct grpc_conn, node);
        next = n->next;
        nghttp2_submit_goaway(c->session, NGHTTP2_FLAG_NONE, nghttp2_session_get_last_proc_stream_id(c->session),
                              NGHTTP2_NO_ERROR, NULL, 0);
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
