/*
 * The port of a controller. Requests, messages of other controllers, closed connections and timers are all handled on
 * one loop, so the controller needs no locks. After each round of the loop, the timer is set to the time at which the
 * controller needs its next tick. To stop, a task on the loop first tells the controller; then the loop ends.
 */
#include "serve/remoting/controller/face.h"

#include "base/log.h"
#include "base/map.h"
#include "os/clock.h"
#include "serve/remoting/controller/face_int.h"
#include "wire/remoting/call.h"
#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>

enum { IDLE_MS = 120000, UNSENT_MAX = 4 << 20, CUT_OFF_MS = 5000 /* longer than an election */ };

struct controller_face {
    struct net_pool pool;
    struct controller_port port;
    struct map channels; /* connections to brokers and other controllers, by address */
    struct rem_server *server;
    struct net_listener *listener;
    struct net_timer timer;
    struct net_hook hook;
    int64_t due_ms; /* time for which the timer is set */
    atomic_int role;
    _Atomic int64_t led_ms; /* monotonic time when it last knew a leader, or started */
};

/* ---- functions that the controller calls ---- */

static void write_envelope(struct rem_frame *frame, const struct controller *c, const struct controller_peer *to)
{
    struct buf members = {0};
    const struct controller_envelope e = controller_envelope(c, (size_t)(to - controller_peers(c)->list), &members);
    rem_frame_str(frame, "group", str_from(controller_conf(c)->controllerDLegerGroup));
    if (e.to.len) {
        rem_frame_str(frame, "from", e.from);
        rem_frame_str(frame, "to", e.to);
        rem_frame_str(frame, "fromAddress", e.address);
    }
    if (e.members.len && buf_ok(&members))
        rem_frame_str(frame, "members", e.members);
    buf_free(&members);
}

/* Sends a message to a broker or another controller, without waiting for an answer. Lost messages are not repeated
 * here: brokers also ask periodically, and controllers repeat what is important. */
static void send_to(struct controller_face *f, struct str address, int32_t code, const struct replica_role *role,
                    const struct controller_peer *peer, struct str body)
{
    struct rem_channel *ch = rem_channel_to(&f->channels, f->pool.loops[0], address, &rem_channel_protocol);
    struct rem_call call;
    if (ch == NULL || !rem_channel_begin(ch, &call, code, true))
        return;
    if (role)
        rem_schema_write(&replica_role_schema, role, &call.frame);
    if (peer)
        write_envelope(&call.frame, f->port.controller, peer);
    rem_frame_i64(&call.frame, CLUSTER_ID_FIELD, controller_cluster_id(f->port.controller));
    rem_call_send(&call, body, 0, NULL, NULL);
    /* The receiver reads so slowly that messages would be outdated when they arrive. */
    if (net_conn_unsent(call.conn) > UNSENT_MAX)
        net_conn_close(call.conn, "it takes nothing");
}

static void send_message(void *arg, size_t peer, struct str message)
{
    struct controller_face *f = arg;
    const struct controller_peer *to = &controller_peers(f->port.controller)->list[peer];
    send_to(f, str_from(to->address), REQ_CROCKET_CONTROLLER_MESSAGE, NULL, to, message);
}

static void role_changed(void *arg, struct str broker_address, const struct replica_set *set)
{
    struct controller_face *f = arg;
    const struct replica_role role = controller_role(set);
    struct buf body = {0};
    controller_write_in_sync(&body, f->port.controller, set);
    if (buf_ok(&body))
        send_to(f, broker_address, REQ_NOTIFY_BROKER_ROLE_CHANGED, &role, NULL, buf_str(&body));
    buf_free(&body);
}

/* ---- events of the loop ---- */

static bool admit(struct rem_request *rq)
{
    struct refusal no;
    char host[64];
    if (controller_admits(controller_of(rq), face_cluster_id(rq), &no))
        return controller_login(rq);
    LOG_LIMITED(LOG_WARN, "controller", "refusing %.*s: %s", STR_ARG(net_address_host(rq->peer, host)), no.text);
    face_refuse(rq, &no);
    return false;
}

static void on_closed(void *role, struct net_conn *c)
{
    const struct controller_port *p = role;
    controller_connection_lost(p->controller, net_conn_ref(c));
}

static void tick(struct net_loop *loop, struct net_timer *t)
{
    struct controller_face *f = LIST_ENTRY(t, struct controller_face, timer);
    f->due_ms = 0;
    controller_tick(f->port.controller);
}

/* Sets the timer again after each round of the event loop, because any event may have changed when the controller has
 * to act next. */
static void set_timer(struct net_loop *loop, struct net_hook *h)
{
    struct controller_face *f = LIST_ENTRY(h, struct controller_face, hook);
    int64_t due = controller_due(f->port.controller), now = clock_mono_ms();
    atomic_store_explicit(&f->role,
                          controller_leads(f->port.controller)         ? 3
                          : controller_leader(f->port.controller) >= 0 ? 2
                                                                       : 0,
                          memory_order_relaxed);
    if (f->role)
        f->led_ms = now;
    if (due == f->due_ms)
        return;
    f->due_ms = due;
    net_timer_set(loop, &f->timer, due > now ? due - now : 0);
}

/* ---- opening and closing the port ---- */

static int open_all(struct controller_face *f, const struct controller_conf *conf, const struct founders *founders,
                    struct str host, struct err *err)
{
    const struct controller_link link = {f, send_message, role_changed};
    if (net_pool_init(&f->pool, 1, err) < 0)
        return -1;
    f->port.controller = controller_create(conf, &link, err);
    if (f->port.controller == NULL || controller_login_begin(&f->port, founders, err))
        return -1;
    const struct rem_server_conf server = {.what = "controller",
                                           .role = &f->port,
                                           .idle_timeout_ms = IDLE_MS,
                                           .workers = 1,
                                           .admit = admit,
                                           .closed = on_closed};
    rem_schema_ready(&replica_role_schema);
    f->server = rem_server_new(&server, controller_rows, controller_row_count, err);
    const struct controller_peers *p = controller_peers(f->port.controller);
    return f->server == NULL ? -1
                             : net_listen(&f->listener, &f->pool, host, p->list[p->self].port,
                                          rem_server_protocol(f->server), f->server, err);
}

int controller_face_open(struct controller_face **out, const struct controller_conf *conf,
                         const struct founders *founders, struct str host, struct err *err)
{
    struct controller_face *f = calloc(1, sizeof *f);
    if (f == NULL)
        return err_set(err, ENOMEM, "out of memory for the controller");
    f->led_ms = clock_mono_ms();
    f->port.face = f;
    f->timer.fn = tick;
    f->hook.fn = set_timer;
    if (open_all(f, conf, founders, host, err) < 0) {
        controller_face_stop(f);
        controller_face_close(f);
        return -1;
    }
    *out = f;
    return 0;
}

void controller_face_set_machine(struct controller_face *f, const struct controller_machine *m)
{
    controller_set_machine(f->port.controller, m);
}

int controller_face_start(struct controller_face *f, struct err *err)
{
    net_loop_hook(f->pool.loops[0], &f->hook);
    net_timer_set(f->pool.loops[0], &f->timer, 0);
    f->pool.name = "controller";
    return net_pool_start(&f->pool, err);
}

const struct controller_peers *controller_face_peers(const struct controller_face *f)
{
    return controller_peers(f->port.controller);
}

int64_t controller_face_cluster_id(const struct controller_face *f)
{
    return controller_cluster_id(f->port.controller);
}

int64_t controller_face_cut_off_ms(const struct controller_face *f)
{
    int64_t ms = f->role == 0 ? clock_mono_ms() - f->led_ms - CUT_OFF_MS : 0;
    return ms > 0 ? ms : 0;
}

int controller_face_role(const struct controller_face *f)
{
    return atomic_load_explicit(&f->role, memory_order_relaxed);
}

struct controller_stop {
    struct net_task task;
    struct controller *controller;
};

static void say_stop(struct net_loop *loop, struct net_task *task)
{
    controller_stop(((struct controller_stop *)(void *)task)->controller);
}

void controller_face_stop(struct controller_face *f)
{
    struct controller_stop stop = {{NULL, say_stop}, f ? f->port.controller : NULL};
    if (f == NULL)
        return;
    if (f->listener)
        net_listener_stop(f->listener);
    if (f->port.controller)
        net_loop_post(f->pool.loops[0], &stop.task);
    if (f->pool.count)
        net_pool_stop(&f->pool);
}

void controller_face_close(struct controller_face *f)
{
    if (f == NULL)
        return;
    net_listener_free(f->listener);
    controller_free(f->port.controller);
    trusted_free(&f->port.members);
    rem_channels_free(&f->channels);
    rem_server_free(f->server);
    if (f->pool.count)
        net_pool_free(&f->pool);
    free(f);
}
