/*
 * What is between the machines. Letters come late and out of order, on some days seconds late; when a line is cut they are lost or come
 * long after. Connections
 * keep their order and lose nothing, until one end is gone.
 */
#include "machine.h"

#include "net/loop_internal.h"
#include "ready.h"
#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

enum { AGAIN_NS = 50 * MS, LATE = 40, PORT = 10912, VERY_LATE_MS = 6000, SELDOM = 300 };

/* ---- letters ---- */

int64_t network_delay(void)
{
    return 50000 + (int64_t)sim_random(sim_random(50) ? (uint64_t)world.delay_ns : 100 * (uint64_t)world.delay_ns);
}

struct letter {
    size_t from, to;
    int tries;
    void (*fn)(void *arg);
    void *arg;
};

static void arrive(void *arg)
{
    struct letter *l = arg;
    if (!world.cut[l->from][l->to]) {
        l->fn(l->arg);
        free(l);
    } else if (l->tries-- > 0) {
        sim_after(AGAIN_NS, arrive, l);
    } else {
        free(l);
    }
}

void network_send_behind(int64_t *last, const struct machine *from, struct machine *to, void (*fn)(void *arg),
                         void *arg)
{
    struct letter *l = malloc(sizeof *l);
    *l = (struct letter){from->number, to->number, sim_random(2) ? (int)sim_random(LATE) : 0, fn, arg};
    /* It was lost again and again, or nobody read it. */
    int64_t more = world.lags && sim_random(SELDOM) == 0 ? (int64_t)sim_random(VERY_LATE_MS) * MS : 0;
    int64_t due = sim_now() + network_delay() + more;
    *last = due > *last ? due : *last + 1;
    sim_after(*last - sim_now(), arrive, l);
}

void network_send(const struct machine *from, struct machine *to, void (*fn)(void *arg), void *arg)
{
    int64_t alone = 0;
    network_send_behind(&alone, from, to, fn, arg);
}

void machine_address(const struct machine *m, char out[64])
{
    snprintf(out, 64, "10.0.0.%zu:%d", m->number + 1, is_broker(m) ? 10911 : 9878);
}

struct machine *machine_at(struct str address)
{
    int number = 0;
    char text[64];
    snprintf(text, sizeof text, "%.*s", STR_ARG(address));
    CHECK(sscanf(text, "10.0.0.%d:", &number) == 1 && number >= 1 && number <= MACHINES,
          "no machine has the address %s", text);
    return &world.machines[number - 1];
}

/* ---- connections ---- */

struct parcel {
    struct parcel *next;
    int64_t due;
    size_t len, done;
    char bytes[];
};

/* What goes from end i to the other. */
struct way {
    struct stream *stream;
    struct parcel *first, **last;
    int64_t due; /* of the last parcel */
    bool stuck;  /* somebody tries again soon */
};

/* Each end is one of two sockets of a pair; the network has the others. */
struct stream {
    struct stream *next;
    int fd[2];
    size_t machine[2];
    struct way way[2];
    bool silent; /* one end lost its power: the other is not told */
    bool over;
};

static struct stream *streams;

/* Both ends see that it is closed, and so do the fibres that read from them. */
static void finish(struct stream *s)
{
    s->over = true;
    shutdown(s->fd[0], SHUT_RDWR);
    shutdown(s->fd[1], SHUT_RDWR);
}

static void give_out(void *arg)
{
    struct way *w = arg;
    struct stream *s = w->stream;
    int from = w == &s->way[1];
    struct parcel *p;
    w->stuck = false;
    while (!s->over && !s->silent && (p = w->first) && p->due <= sim_now()) {
        if (p->len == 0) {
            finish(s);
            return;
        }
        ssize_t n = world.cut[s->machine[from]][s->machine[!from]] || world.machines[s->machine[1]].port_is_closed
                        ? 0
                        : send(s->fd[!from], p->bytes + p->done, p->len - p->done, MSG_DONTWAIT | MSG_NOSIGNAL);
        if (n < 0 && errno != EAGAIN) {
            finish(s);
            return;
        }
        p->done += n > 0 ? (size_t)n : 0;
        if (p->done < p->len) {
            w->stuck = true;
            sim_after(AGAIN_NS, give_out, w);
            return;
        }
        w->first = p->next;
        if (w->first == NULL)
            w->last = &w->first;
        free(p);
    }
}

static void take_in(void *arg)
{
    char bytes[65536];
    struct way *w = arg;
    struct stream *s = w->stream;
    int fd = s->fd[w == &s->way[1]];
    for (bool ended = false; !ended && !s->over && !s->silent;) {
        fibre_wait_file(fd, POLLIN, NEVER);
        ssize_t n = recv(fd, bytes, sizeof bytes, MSG_DONTWAIT);
        if (n < 0 && errno == EAGAIN)
            continue;
        ready_sent(fd); /* there is room again */
        ended = n <= 0;
        struct parcel *p = malloc(sizeof *p + (n > 0 ? (size_t)n : 0));
        *p = (struct parcel){.len = n > 0 ? (size_t)n : 0};
        memcpy(p->bytes, bytes, p->len);
        int64_t lag = w == &s->way[1] ? world.machines[s->machine[0]].log_lag_ns : 0;
        int64_t due = sim_now() + network_delay() + lag;
        p->due = w->due = due > w->due ? due : w->due;
        *w->last = p;
        w->last = &p->next;
        if (!w->stuck)
            sim_after(p->due - sim_now(), give_out, w);
    }
}

void network_closed(struct machine *m, bool silently)
{
    for (struct stream *s = streams; s; s = s->next)
        for (int end = 0; end < 2; end++) {
            if (s->machine[end] != m->number || s->over)
                continue;
            if (silently)
                s->silent = true;
            else
                shutdown(s->fd[end], SHUT_RD);
        }
    m->copies = NULL;
}

/* Whoever still talks to a machine that lost its power hears that it does not know of it, once it is up again. */
void network_powered(struct machine *m)
{
    for (struct stream *s = streams; s; s = s->next)
        if (s->silent && !s->over && (s->machine[0] == m->number || s->machine[1] == m->number))
            finish(s);
}

/* ---- listening ---- */

struct net_listener {
    struct net_pool *pool;
    const struct net_protocol *protocol;
    void *user;
};

int net_try_port(struct str host, uint16_t port, struct err *err)
{
    return 0;
}

int net_listen(struct net_listener **out, struct net_pool *pool, struct str host, uint16_t port,
               const struct net_protocol *protocol, void *user, struct err *err)
{
    struct net_listener *l = malloc(sizeof *l);
    *l = (struct net_listener){pool, protocol, user};
    sim_here()->copies = *out = l;
    return 0;
}

uint16_t net_listener_port(const struct net_listener *l)
{
    return PORT;
}

void net_listener_stop(struct net_listener *l)
{
    if (sim_here()->copies == l)
        sim_here()->copies = NULL;
}

void net_listener_free(struct net_listener *l)
{
    if (l)
        net_listener_stop(l);
    free(l);
}

struct accepted {
    struct net_task task;
    int fd;
    struct net_address from;
    struct net_listener listener;
};

static void adopt(struct net_loop *l, struct net_task *t)
{
    struct accepted *a = LIST_ENTRY(t, struct accepted, task);
    net_conn_adopt(l, a->fd, &a->from, NULL, a->listener.protocol, a->listener.user);
    free(a);
}

static void connect_pair(struct machine *from, struct machine *to, int pairs[4])
{
    ready_pair(pairs[0], pairs[1]);
    ready_pair(pairs[2], pairs[3]);
    struct stream *s = calloc(1, sizeof *s);
    struct accepted *a = calloc(1, sizeof *a);
    struct sockaddr_in *in = (struct sockaddr_in *)(void *)&a->from.sa;
    struct net_loop *loop = to->copies->pool->loops[0];
    s->fd[0] = pairs[1];
    s->fd[1] = pairs[2];
    s->machine[0] = from->number;
    s->machine[1] = to->number;
    for (int end = 0; end < 2; end++) {
        s->way[end] = (struct way){.stream = s, .last = &s->way[end].first};
        fibre_start(NULL, "wire", take_in, &s->way[end]);
    }
    s->next = streams;
    streams = s;
    in->sin_family = AF_INET;
    in->sin_port = htons(50000);
    in->sin_addr.s_addr = htonl(0x0a000001 + (uint32_t)from->number);
    a->from.len = sizeof *in;
    a->fd = pairs[3];
    a->listener = *to->copies;
    a->task.fn = adopt;
    atomic_fetch_add(&loop->conn_count, 1);
    net_loop_post(loop, &a->task);
}

int net_dial(const char *address, int64_t deadline_ms, struct err *err)
{
    struct machine *from = sim_here(), *to = machine_at(str_from(address));
    int pairs[4];
    fibre_wait(NULL, sim_now() + 2 * network_delay());
    if (!to->powered || to->port_is_closed || world.cut[from->number][to->number] ||
        world.cut[to->number][from->number]) {
        fibre_wait(NULL, sim_now() + 3000 * MS);
        return err_sys(err, ETIMEDOUT, "cannot connect to %s", address);
    }
    if (to->copies == NULL)
        return err_sys(err, ECONNREFUSED, "cannot connect to %s", address);
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pairs) ||
        socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pairs + 2))
        FAIL("no more sockets: %s", strerror(errno));
    connect_pair(from, to, pairs);
    return pairs[0];
}
