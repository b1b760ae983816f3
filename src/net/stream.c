/*
 * A connection for threads that may wait. Without TLS its functions are connect, recv and send. With TLS, opening
 * includes the handshake, and both directions have a buffer:
 * - `kept` has decrypted bytes that the caller had no room for; the next net_stream_receive returns them;
 * - struct tls has encrypted bytes that the socket did not take; the next net_stream_send sends them.
 *
 * The socket blocks only after net_stream_block: functions with a deadline poll it. If the handshake fails, the connection is closed, and the
 * error has the address and the reason.
 */
#include "net/stream.h"

#include "net/tls/tls_internal.h"
#include "os/clock.h"
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

/* Waits for events of a socket. Returns 0 or an errno value. */
static int wait_for(int fd, short events, int64_t deadline_ms)
{
    for (;;) {
        struct pollfd p = {.fd = fd, .events = events};
        int64_t left = deadline_ms - clock_mono_ms();
        int n = poll(&p, 1, left < 0 ? 0 : left > INT32_MAX ? INT32_MAX : (int)left);
        if (n > 0)
            return 0;
        if (n == 0)
            return ETIMEDOUT;
        if (errno != EINTR)
            return errno;
    }
}

/* ---- opening ---- */

/* Does the TLS handshake. Data that the server sends right after it, as HTTP/2 servers do, is kept. */
static int shake_hands(struct net_stream *s, int64_t deadline_ms)
{
    s->kept = malloc(TLS_ROOM);
    if (s->kept == NULL)
        return ENOMEM;
    while (!s->tls->ready) {
        int error = wait_for(s->fd, tls_has_unsent(s->tls) ? POLLIN | POLLOUT : POLLIN, deadline_ms);
        if (error)
            return error;
        if (tls_flush(s->tls, s->fd) && errno != EAGAIN)
            return errno;
        ssize_t n = tls_receive(s->tls, s->fd, s->kept, TLS_ROOM);
        if (n == 0)
            return ECONNRESET;
        if (n < 0 && errno != EAGAIN && errno != EINTR)
            return errno;
        s->kept_len = n > 0 ? (size_t)n : 0;
    }
    return 0;
}

static bool is_unknown_authority(long doubt)
{
    return doubt == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY || doubt == X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN ||
           doubt == X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT || doubt == X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE;
}

static int begin_tls(struct net_stream *s, const char *address, enum net_stream_kind kind, int64_t deadline_ms,
                     struct err *err)
{
    static const uint8_t http2[] = {2, 'h', '2'};
    char host[256];
    const char *colon = strrchr(address, ':');
    size_t len = colon ? (size_t)(colon - address) : strlen(address);
    if (len >= 2 && address[0] == '[')
        address++, len -= 2;
    snprintf(host, sizeof host, "%.*s", (int)len, address);
    SSL *ssl = tls_new_client(NULL, host, err);
    if (ssl == NULL)
        return -1;
    if (kind == NET_STREAM_TLS_HTTP2)
        SSL_set_alpn_protos(ssl, http2, sizeof http2);
    if (kind == NET_STREAM_TLS_UNCHECKED)
        SSL_set_verify(ssl, SSL_VERIFY_NONE, NULL);
    bool is_public = kind == NET_STREAM_TLS_PUBLIC || kind == NET_STREAM_TLS_HTTP2;
    if (is_public && tls_expect_public(ssl, host, err)) {
        SSL_free(ssl);
        return -1;
    }
    s->tls = calloc(1, sizeof *s->tls);
    if (s->tls == NULL || !tls_begin(s->tls, ssl)) {
        if (s->tls == NULL)
            SSL_free(ssl);
        return err_set(err, ENOMEM, "out of memory for a TLS connection");
    }
    int error = shake_hands(s, deadline_ms);
    if (error == ECONNRESET)
        return err_set(
            err, error,
            "it closed the connection, as a server does that takes only plain ones, or lacks this machine in its setting openTo");
    if (error == 0)
        return 0;
    long doubt = SSL_get_verify_result(s->tls->ssl);
    bool unknown = is_public && is_unknown_authority(doubt);
    return err_set(err, doubt == X509_V_ERR_CERT_HAS_EXPIRED ? EKEYEXPIRED : error, "%s%s", net_stream_error(s, error),
                   unknown ? "; if it has an authority of your own, name its file in tls.public.trustCertPath" : "");
}

int net_stream_open(struct net_stream *s, const char *address, enum net_stream_kind kind, int64_t deadline_ms,
                    struct err *err)
{
    *s = (struct net_stream){.fd = net_dial(address, deadline_ms, err)};
    return s->fd < 0 ? -1 : net_stream_secure(s, address, kind, deadline_ms, err);
}

int net_stream_secure(struct net_stream *s, const char *address, enum net_stream_kind kind, int64_t deadline_ms,
                      struct err *err)
{
    struct err why;
    if (kind == NET_STREAM_PLAIN || (kind == NET_STREAM_AS_CONFIGURED && !tls_enabled()) ||
        begin_tls(s, address, kind, deadline_ms, &why) == 0)
        return 0;
    net_stream_close(s);
    return err_set(err, why.code, "no TLS connection to %s came about: %s", address, why.text);
}

int net_stream_block(struct net_stream *s, int64_t ms, struct err *err)
{
    const struct timeval limit = {.tv_sec = ms / 1000, .tv_usec = ms % 1000 * 1000};
    if (setsockopt(s->fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit) ||
        setsockopt(s->fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit) || fcntl(s->fd, F_SETFL, 0))
        return err_sys(err, errno, "cannot set the time limits of a socket");
    return 0;
}

void net_stream_close(struct net_stream *s)
{
    if (s->tls)
        tls_finish(s->tls, s->fd);
    free(s->tls);
    free(s->kept);
    if (s->fd >= 0)
        close(s->fd);
    *s = (struct net_stream){.fd = -1};
}

int64_t net_stream_expires_ms(const struct net_stream *s)
{
    return tls_until_ms(s->tls ? SSL_get0_peer_certificate(s->tls->ssl) : NULL);
}

bool net_stream_lacks_name(const struct net_stream *s, struct str host)
{
    X509 *x = s->tls ? SSL_get0_peer_certificate(s->tls->ssl) : NULL;
    return x && !tls_certificate_is_generated(x) && !tls_certificate_names(x, host);
}

const char *net_stream_error(const struct net_stream *s, int error)
{
    return error == EPROTO && s->tls && s->tls->why[0] ? s->tls->why : strerror(error);
}

/* ---- receiving and sending ---- */

static ssize_t give_kept(struct net_stream *s, void *to, size_t room)
{
    size_t left = s->kept_len - s->kept_at, n = left < room ? left : room;
    memcpy(to, s->kept + s->kept_at, n);
    s->kept_at += n;
    return (ssize_t)n;
}

ssize_t net_stream_receive(struct net_stream *s, void *to, size_t room)
{
    if (s->tls == NULL)
        return recv(s->fd, to, room, 0);
    if (s->kept_at < s->kept_len)
        return give_kept(s, to, room);
    if (room >= TLS_ROOM)
        return tls_receive(s->tls, s->fd, to, room);
    if (s->kept == NULL && (s->kept = malloc(TLS_ROOM)) == NULL)
        return -1;
    ssize_t n = tls_receive(s->tls, s->fd, s->kept, TLS_ROOM);
    s->kept_at = 0;
    s->kept_len = n > 0 ? (size_t)n : 0;
    return n > 0 ? give_kept(s, to, room) : n;
}

ssize_t net_stream_send(struct net_stream *s, const void *data, size_t len)
{
    if (s->tls == NULL)
        return send(s->fd, data, len, MSG_NOSIGNAL);
    return len ? tls_send(s->tls, s->fd, data, len, false) : tls_flush(s->tls, s->fd);
}

bool net_stream_waits(const struct net_stream *s)
{
    return s->tls && tls_has_unsent(s->tls);
}

int net_stream_write(struct net_stream *s, const void *data, size_t len, int64_t deadline_ms)
{
    const uint8_t *at = data;
    while (len || net_stream_waits(s)) {
        ssize_t n = net_stream_send(s, at, len);
        int error = n < 0 ? errno : 0;
        if (n > 0) {
            at += n;
            len -= (size_t)n;
        }
        if (error == EAGAIN)
            error = wait_for(s->fd, POLLOUT, deadline_ms);
        if (error && error != EINTR)
            return error;
    }
    return 0;
}

bool net_stream_is_closed(const struct net_stream *s)
{
    struct pollfd p = {.fd = s->fd, .events = POLLRDHUP};
    char byte;
    if (s->tls) /* the end of a TLS session comes as data, so any event means the end */
        return poll(&p, 1, 0) > 0;
    ssize_t n = recv(s->fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT);
    return n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR);
}

bool net_stream_wait(struct net_stream *s, int64_t ms)
{
    return s->kept_at < s->kept_len || wait_for(s->fd, POLLIN, clock_mono_ms() + ms) == 0;
}
