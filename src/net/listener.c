/* Listens on ports, and distributes new connections among the loops. */
#include "base/log.h"
#include "net/loop_internal.h"
#include "net/open_to.h"
#include "os/limits.h"
#include <assert.h>
#include <errno.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

struct port {
    struct net_source source;
    struct net_listener *listener;
    int fd; /* descriptor; -1 if it is closed */
};

struct net_listener {
    struct port ports[NET_ADDRESSES_MAX]; /* listening sockets, one for each address of the host name */
    size_t count;
    struct net_timer pause; /* set while the ports are not watched, because no descriptor was free */
    struct net_pool *pool;
    int files; /* limit for open files of this process */
    /* held while accepting connections or closing ports, as the number of a closed descriptor is soon used again */
    pthread_mutex_t lock;
    const struct net_protocol *protocol;
    void *user;
    /* Loop of the last connection, which the next one is to share (choose_loop); NULL: none. */
    struct net_loop *half_pair;
    int64_t half_pair_until_ms;
};

enum {
    PAIR_MS = 1000,
    PAUSE_MS = 100,       /* connections wait in the kernel for this time when no descriptor is free */
    ANY_PORT_TRIES = 100, /* attempts to find a port that is free on all addresses, if port 0 was requested */
};

struct adopt {
    struct net_task task;
    int fd;
    struct net_address peer;
    atomic_uint *from;
    const struct net_protocol *protocol;
    void *user;
};

static void adopt_task(struct net_loop *l, struct net_task *t)
{
    struct adopt *a = LIST_ENTRY(t, struct adopt, task);
    net_conn_adopt(l, a->fd, &a->peer, a->from, a->protocol, a->user);
    free(a);
}

static struct net_loop *least_loaded(struct net_pool *pool)
{
    struct net_loop *best = pool->loops[0];
    for (unsigned i = 1; i < pool->count; i++)
        if (atomic_load_explicit(&pool->loops[i]->conn_count, memory_order_relaxed) <
            atomic_load_explicit(&best->conn_count, memory_order_relaxed))
            best = pool->loops[i];
    return best;
}

/*
 * Returns the loop with the fewest connections, except that two connections in a row share a loop. Often they are a
 * producer and the consumer of its messages; on one loop, a message wakes one thread less. The caller holds the
 * listener's lock.
 */
static struct net_loop *choose_loop(struct net_listener *listener, int64_t now_ms)
{
    struct net_loop *to = listener->half_pair;
    assert(mutex_is_locked(&listener->lock));
    listener->half_pair = NULL;
    if (to && now_ms <= listener->half_pair_until_ms)
        return to;
    to = least_loaded(listener->pool);
    listener->half_pair = to;
    listener->half_pair_until_ms = now_ms + PAIR_MS;
    return to;
}

/* Sets the events that wake the loop for the listener's ports. The caller holds the listener's lock. */
static void watch_ports(struct net_listener *listener, uint32_t events)
{
    assert(mutex_is_locked(&listener->lock));
    for (size_t i = 0; i < listener->count; i++)
        if (listener->ports[i].fd >= 0)
            net_loop_watch(listener->pool->loops[0], listener->ports[i].fd, events, &listener->ports[i].source, true);
}

static void pause_over(struct net_loop *l, struct net_timer *t)
{
    struct net_listener *listener = LIST_ENTRY(t, struct net_listener, pause);
    pthread_mutex_lock(&listener->lock);
    watch_ports(listener, EPOLLIN);
    pthread_mutex_unlock(&listener->lock);
}

/* Accepts waiting connections. The caller holds the listener's lock. */
static void accept_some(struct net_loop *l, struct port *port)
{
    struct net_listener *listener = port->listener;
    for (int i = 0; i < 64 && port->fd >= 0; i++) {
        struct net_address peer = {.len = sizeof peer.sa};
        int fd = accept4(port->fd, (struct sockaddr *)&peer.sa, &peer.len, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (fd < 0) {
            if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM) {
                LOG_LIMITED(LOG_ERROR, "net",
                            "cannot accept connections: %s; raise the limit of open files (ulimit -n)",
                            strerror(errno));
                /* The port stays readable, so stop watching it for a while: it would wake the loop again and again. */
                watch_ports(listener, 0);
                net_timer_set(l, &listener->pause, PAUSE_MS);
            }
            return;
        }
        atomic_uint *from =
            open_to_admits(&peer) ? net_admit_connection(listener->pool, listener->files, fd, &peer) : NULL;
        if (from == NULL) {
            close(fd);
            continue;
        }
        struct net_loop *to = choose_loop(listener, l->now_ms);
        atomic_fetch_add_explicit(&to->conn_count, 1, memory_order_relaxed);
        if (to == l) {
            net_conn_adopt(l, fd, &peer, from, listener->protocol, listener->user);
            continue;
        }
        struct adopt *a = malloc(sizeof *a);
        if (a == NULL) {
            atomic_fetch_sub_explicit(&to->conn_count, 1, memory_order_relaxed);
            atomic_fetch_sub_explicit(from, 1, memory_order_relaxed);
            close(fd);
            continue;
        }
        *a = (struct adopt){{NULL, adopt_task}, fd, peer, from, listener->protocol, listener->user};
        net_loop_post(to, &a->task);
    }
}

static void port_ready(struct net_loop *l, struct net_source *s, uint32_t events)
{
    struct port *port = LIST_ENTRY(s, struct port, source);
    pthread_mutex_lock(&port->listener->lock);
    accept_some(l, port);
    pthread_mutex_unlock(&port->listener->lock);
}

/* ---- opening ports ---- */

/* Opens a listening socket. Returns it, or a negative errno value. */
static int open_port(const struct net_address *at)
{
    int fd = socket(at->sa.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0), one = 1;
    if (fd < 0)
        return -errno;
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one);
    if (at->sa.ss_family == AF_INET6) /* IPv4 addresses get a socket of their own */
        setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &one, sizeof one);
    if (bind(fd, (const struct sockaddr *)&at->sa, at->len) < 0 || listen(fd, 1024) < 0) {
        int error = errno;
        close(fd);
        return -error;
    }
    return fd;
}

static int port_of(int fd)
{
    struct net_address a = {.len = sizeof a.sa};
    getsockname(fd, (struct sockaddr *)&a.sa, &a.len);
    return net_address_port(&a);
}

static void close_ports(struct net_listener *l)
{
    for (size_t i = 0; i < l->count; i++) {
        if (l->ports[i].fd >= 0)
            close(l->ports[i].fd);
        l->ports[i].fd = -1;
    }
}

/* Opens the port on all addresses. One that this machine does not have (often IPv6) is skipped if there is another. If
 * the host was a wildcard, the port may be in use on IPv6 addresses. Returns 0 or an errno value. */
static int open_ports(struct net_listener *l, struct net_addresses *at, uint16_t port, bool is_wildcard)
{
    int error = EADDRNOTAVAIL;
    bool given_port = port != 0;
    l->count = 0;
    for (size_t i = 0; i < at->count; i++) {
        net_address_set_port(&at->list[i], port);
        int fd = open_port(&at->list[i]);
        if (fd == -EADDRNOTAVAIL || fd == -EAFNOSUPPORT)
            continue;
        if (fd == -EADDRINUSE && is_wildcard && given_port && l->count) {
            LOG(LOG_WARN, "net", "port %u is in use on IPv6 addresses: listening on IPv4 only", port);
            continue;
        }
        if (fd < 0) {
            error = -fd;
            close_ports(l);
            l->count = 0;
            break;
        }
        l->ports[l->count++] = (struct port){{port_ready}, l, fd};
        port = (uint16_t)port_of(fd);
    }
    return l->count ? 0 : error;
}

static int resolve_host(struct net_addresses *at, struct str host, uint16_t port, struct err *err)
{
    char text[300];
    if (net_is_wildcard(host)) {
        struct net_address v6;
        if (net_address_parse(&v6, STR_LIT("[::]:0"), err) || net_addresses_parse(at, STR_LIT("0.0.0.0:0"), err))
            return -1;
        at->list[at->count++] = v6;
        return 0;
    }
    bool v6 = memchr(host.ptr, ':', host.len) && host.ptr[0] != '[';
    snprintf(text, sizeof text, v6 ? "[%.*s]:%u" : "%.*s:%u", STR_ARG(host), port);
    return net_addresses_parse(at, str_from(text), err);
}

static int open_all(struct net_listener *l, struct str host, uint16_t port, struct err *err)
{
    struct net_addresses at;
    if (resolve_host(&at, host, port, err))
        return -1;
    bool is_wildcard = net_is_wildcard(host);
    int error = open_ports(l, &at, port, is_wildcard);
    for (int i = 0; port == 0 && error == EADDRINUSE && i < ANY_PORT_TRIES; i++)
        error = open_ports(l, &at, 0, is_wildcard);
    if (error == EADDRINUSE)
        return err_set(err, error, "port %u is in use on %.*s: stop the process that has it, or choose another port",
                       port, STR_ARG(host));
    return error ? err_sys(err, error, "cannot listen on %.*s, port %u", STR_ARG(host), port) : 0;
}

int net_try_port(struct str host, uint16_t port, struct err *err)
{
    struct net_listener l = {0};
    int r = open_all(&l, host, port, err);
    close_ports(&l);
    return r;
}

static int open_listener(struct net_listener *l, struct str host, uint16_t port, struct err *err)
{
    if (open_all(l, host, port, err))
        return -1;
    for (size_t i = 0; i < l->count; i++)
        if (net_loop_watch(l->pool->loops[0], l->ports[i].fd, EPOLLIN, &l->ports[i].source, false) < 0)
            return err_sys(err, errno, "cannot watch the listener on %.*s, port %u", STR_ARG(host), port);
    return 0;
}

int net_listen(struct net_listener **out, struct net_pool *pool, struct str host, uint16_t port,
               const struct net_protocol *protocol, void *user, struct err *err)
{
    struct net_listener *l = calloc(1, sizeof *l);
    if (l == NULL)
        return err_set(err, ENOMEM, "out of memory for the listener on %.*s, port %u", STR_ARG(host), port);
    *l = (struct net_listener){
        .pause = {.fn = pause_over}, .pool = pool, .files = host_open_files(), .protocol = protocol, .user = user};
    pthread_mutex_init(&l->lock, NULL);
    if (open_listener(l, host, port, err)) {
        net_listener_free(l);
        return -1;
    }
    *out = l;
    return 0;
}

uint16_t net_listener_port(const struct net_listener *l)
{
    return (uint16_t)port_of(l->ports[0].fd);
}

void net_listener_stop(struct net_listener *l)
{
    pthread_mutex_lock(&l->lock);
    close_ports(l);
    pthread_mutex_unlock(&l->lock);
}

void net_listener_free(struct net_listener *l)
{
    if (l == NULL)
        return;
    net_listener_stop(l);
    if (l->pause.heap_index)
        net_timer_cancel(l->pool->loops[0], &l->pause);
    pthread_mutex_destroy(&l->lock);
    free(l);
}
