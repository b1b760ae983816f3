/*
 * A connection without an event loop, for tools and threads that may wait: plain or TLS, by the settings of the
 * process. Ownership: the caller's struct, from net_stream_open to net_stream_close. Not thread-safe.
 */
#ifndef CROCKET_NET_STREAM_H
#define CROCKET_NET_STREAM_H

#include "base/err.h"
#include "base/str.h"
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct tls;

struct net_stream {
    int fd;          /* -1: not connected. A zero-initialised struct does not count as "not connected" */
    struct tls *tls; /* NULL for a stream without TLS */
    uint8_t *kept;   /* decrypted bytes that the last receive had no room for */
    size_t kept_at, kept_len;
};

enum net_stream_kind {
    NET_STREAM_AS_CONFIGURED,
    NET_STREAM_PLAIN,
    /* Always uses TLS and checks the certificate, for servers that are not RocketMQ's. */
    NET_STREAM_TLS_PUBLIC,
    NET_STREAM_TLS_HTTP2,
    NET_STREAM_TLS_UNCHECKED, /* accepts any certificate, in order to look at it: send nothing */
};

/* Connects to the first address of "host:port" that answers. EKEYEXPIRED: the peer's certificate has expired. */
int net_stream_open(struct net_stream *s, const char *address, enum net_stream_kind kind, int64_t deadline_ms,
                    struct err *err);
/* Turns a plain stream, such as a tunnel to `address`, into one of this kind. Closes it on failure. */
int net_stream_secure(struct net_stream *s, const char *address, enum net_stream_kind kind, int64_t deadline_ms,
                      struct err *err);
/* From now on each receive and send waits for the socket, and fails with EAGAIN after `ms`. That saves the call of
 * net_stream_wait in front of it. */
int net_stream_block(struct net_stream *s, int64_t ms, struct err *err);
void net_stream_close(struct net_stream *s);
/* Receives like recv. With room for less than 64 KiB, decrypted bytes may stay in the stream, which polling the
 * descriptor does not show. */
ssize_t net_stream_receive(struct net_stream *s, void *to, size_t room);
/* Sends like send, but data it has accepted may still wait in the stream: see net_stream_waits. */
ssize_t net_stream_send(struct net_stream *s, const void *data, size_t len);
/* Returns whether data waits until the socket takes more; net_stream_send with len 0 sends it. */
bool net_stream_waits(const struct net_stream *s);
/* Returns whether the peer has closed the connection, or it is broken, and nothing is left to receive. */
bool net_stream_is_closed(const struct net_stream *s);
/* Sends all of the data, and waits for the socket if necessary. Returns 0 or an errno value. */
int net_stream_write(struct net_stream *s, const void *data, size_t len, int64_t deadline_ms);
/* Waits until there is something to receive, or an error. Returns false if there was nothing in this time. */
bool net_stream_wait(struct net_stream *s, int64_t ms);
/* Returns when the peer's certificate expires, by the wall clock; INT64_MAX without TLS. */
int64_t net_stream_expires_ms(const struct net_stream *s);
/* Returns whether the peer has a certificate that it was given, and that does not name the host. */
bool net_stream_lacks_name(const struct net_stream *s, struct str host);
/* Returns what an errno value of this stream means. */
const char *net_stream_error(const struct net_stream *s, int error);

#endif
