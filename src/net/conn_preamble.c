/* Reads the preamble (PROXY protocol) with which a load balancer begins a connection. The client that it names then
 * counts as the connection's peer. */
#include "base/log.h"
#include "net/loop_internal.h"
#include "net/open_to.h"
#include "net/preamble.h"
#include "net/trusted.h"
#include <errno.h>
#include <sys/epoll.h>

static void refuse_preamble(struct net_conn *c, const char *why)
{
    char peer[64];
    net_address_format(&c->peer, peer);
    LOG_LIMITED(LOG_WARN, "net", "closing the connection from %s: %s", peer, why);
    net_conn_close(c, "its PROXY preamble is not taken");
}

static void accept_client(struct net_conn *c, const struct preamble *p)
{
    if (p->has_client) {
        c->peer = p->client;
        quota_conn_init(c); /* the client may have other quotas than the balancer */
    }
}

static void go_on(struct net_conn *c)
{
    c->source.ready = net_conn_ready;
    net_tls_accept(c);
}

/* Removes bytes from the socket that were only peeked at before. */
static bool read_preamble(struct net_conn *c, uint8_t *bytes, size_t len)
{
    if (recv(c->fd, bytes, len, 0) == (ssize_t)len)
        return true;
    net_conn_close(c, "read failed");
    return false;
}

static void keep_rest(struct net_conn *c, uint8_t *bytes, size_t len)
{
    if (!read_preamble(c, bytes, len))
        return;
    buf_add(&c->in, bytes, len);
    if (!buf_ok(&c->in))
        net_conn_no_memory(c, "a PROXY preamble");
}

/* Reads no more than the preamble: the bytes after it may be TLS, which reads the socket itself. */
static void first_ready(struct net_loop *l, struct net_source *s, uint32_t events)
{
    struct net_conn *c = LIST_ENTRY(s, struct net_conn, source);
    struct preamble p;
    size_t before = c->in.len;
    uint8_t *bytes = l->read_buffer, *more = bytes + before;
    if (c->close_why)
        return;
    if (before)
        memcpy(bytes, c->in.data, before);
    ssize_t n = recv(c->fd, more, PREAMBLE_MAX - before, MSG_PEEK);
    if (n <= 0) {
        if (n == 0 || (errno != EAGAIN && errno != EINTR))
            net_conn_close(c, n ? "read failed" : "closed by the peer");
        return;
    }
    enum preamble_state state = preamble_read(str_make(bytes, before + (size_t)n), &p);
    if (state == PREAMBLE_PART) {
        keep_rest(c, more, (size_t)n);
    } else if (state == PREAMBLE_NONE) {
        go_on(c);
        s->ready(l, s, events);
    } else if (!trusted_has(c->protocol->balancers, &c->peer)) {
        refuse_preamble(
            c, "it begins with a PROXY preamble, which is taken from this machine and proxyProtocolAddresses only; if "
               "it is your load balancer, add its address there");
    } else if (state == PREAMBLE_BAD) {
        refuse_preamble(c, "its PROXY preamble cannot be read; have the load balancer send version 1 or 2");
    } else if (p.has_client && !open_to_admits(&p.client)) {
        net_conn_close(c, "the client of the load balancer is not in openTo");
    } else if (read_preamble(c, more, p.size - before)) {
        buf_free(&c->in);
        accept_client(c, &p);
        go_on(c); /* reads no further: epoll reports the socket again if it has more bytes */
    }
}

void net_preamble_accept(struct net_conn *c)
{
    c->source.ready = first_ready;
}
