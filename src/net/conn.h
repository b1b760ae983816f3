/*
 * TCP connections of an event loop: accept, connect, read whole frames in place, write at the end of the loop's round.
 *
 * Ownership: the loop owns its connections; a pointer is valid until the protocol's closed() returned. To use one
 * later, keep a net_ref and call net_ref_get. Call the functions on the loop's own thread. Only copying a net_ref is
 * thread-safe, and net_listen is called on any thread before the loops run.
 */
#ifndef CROCKET_NET_CONN_H
#define CROCKET_NET_CONN_H

#include "base/buf.h"
#include "base/err.h"
#include "net/loop.h"
#include <sys/socket.h>

struct net_conn;
struct quotas;
struct tls_client;
struct trusted;

struct net_ref {
    struct net_loop *loop;
    uint32_t slot;
    uint32_t generation; /* distinguishes connections that used the same slot; 0: no connection */
    uint64_t stream;     /* stream within the connection, if it carries several; 0: the whole connection */
    int64_t since_ns;    /* when the connection was opened, by the monotonic clock */
};

struct net_address {
    struct sockaddr_storage sa;
    socklen_t len;
};

/* Addresses of a host name, in the order in which they are tried: IPv4 first, as in Java, then the resolver's order. */
enum { NET_ADDRESSES_MAX = 8 };
struct net_addresses {
    size_t count; /* number of addresses; 0: the name has not been looked up yet, and list[0] has only the port */
    struct net_address list[NET_ADDRESSES_MAX];
    char host[256]; /* host name of the address */
};
enum { NET_HOST_PORT = 264 }; /* room for "host:port" */

/* Limit for the memory that a server spends on incomplete large frames. Starts as zeros; belongs to the protocol. */
struct net_frame_limit {
    _Atomic int64_t used, used_from[NET_ORIGINS]; /* bytes in use: in all, and by a hash of the peer's host address */
    _Atomic(void *) first; /* connection that may still receive its frame when the limit is reached */
    int64_t most;          /* limit for the memory of all frames, in bytes; 0: 512 MiB */
    int64_t stall_ms;      /* how long a peer may pause in the middle of a frame; 0: 10 s */
};

/* Returns the limit on memory for large frames on this host: 512 MiB, less on a small machine. */
int64_t net_frame_limit_of_host(void);

/* Callbacks and limits of a protocol. All functions run on the connection's loop. */
struct net_protocol {
    /* Called for a new connection, accepted or connected. May be NULL. */
    void (*opened)(struct net_conn *c);
    /* Called when bytes arrived. Returns how many were used (whole frames; data may be changed in place), or -1 to
     * close the connection. If the next frame is incomplete, *want = size of the whole frame (0 = unknown). */
    ptrdiff_t (*data)(struct net_conn *c, uint8_t *data, size_t len, size_t *want);
    /* Called when the connection is closed. After a failed connect, opened was not called. */
    void (*closed)(struct net_conn *c, const char *why);
    int64_t idle_timeout_ms;        /* time after which an idle connection is closed; 0: never */
    struct net_frame_limit *frames; /* limit on memory for large frames; NULL: none, for connections to servers */
    struct quotas *quotas;          /* limits on bytes and requests per second; NULL: none */
    /* Load balancers that may report the addresses of their clients (net/preamble.h); NULL: none. */
    const struct trusted *balancers;
    const char *speaks;     /* name of the protocol in TLS (ALPN); NULL: none */
    bool plain;             /* never TLS, whatever the settings of the process (net/tls/tls.h) */
    struct tls_client *tls; /* TLS settings for connecting, in place of those of the process; NULL: none */
    int64_t handshake_ms;   /* how long a TLS handshake may take; 0: 10 s */
    int32_t lost_ms; /* ms of silence after which the peer's machine counts as lost; 0: only idle_timeout_ms applies */
    int32_t connect_ms; /* time limit for connecting to the last of the peer's addresses, in ms; 0: the kernel's own */
    bool uses_pages;    /* long frames are received into pages (net/page.h); `data` must use a whole frame at once */
};

/* Splits "host:port" or "[v6]:port"; the host is without brackets. Returns false if the text is not an address. */
bool net_address_split(struct str text, struct str *host, int32_t *port);
/* Parses an address and resolves a host name, so it may block: not on a loop. */
int net_addresses_parse(struct net_addresses *out, struct str text, struct err *err);
/* Parses an address; of a host name only the first address is returned. May block. */
int net_address_parse(struct net_address *out, struct str text, struct err *err);
/* Writes an address such as "1.2.3.4:5" or "[::1]:5". */
size_t net_address_format(const struct net_address *a, char out[64]);
uint16_t net_address_port(const struct net_address *a);
void net_address_set_port(struct net_address *a, uint16_t port);
bool net_address_is_loopback(const struct net_address *a);
/* Sets the options that every connection's socket gets: small packets are not delayed, and between two processes on one
 * machine no congestion control paces them. BBR, the default of many cloud images, would delay answers between them
 * although there is no congestion. */
void net_socket_tune(int fd, const struct net_address *peer);
/* Makes the connection break when the peer's machine has not answered for lost_ms, also if there is nothing to send.
 * The machine of a hanging process still answers; but once the process has left so much unread that nothing more can be
 * sent, the peer counts as lost, too. */
void net_socket_watch_peer(int fd, int32_t lost_ms);

/* Time without an answer after which the next address of a host name is tried. */
enum { NET_NEXT_ADDRESS_MS = 1000 };

/* Connects to the first address of "host:port" that answers, without an event loop. Returns a non-blocking socket, or
 * -1 with err. */
int net_dial(const char *address, int64_t deadline_ms, struct err *err);

/* Returns whether the host stands for all addresses of this machine, of both families: "0.0.0.0", "::", "*" or
 * nothing. */
bool net_is_wildcard(struct str host);

struct net_listener;
/* Listens on every address of the host name and distributes accepted connections evenly among the loops. user becomes
 * net_conn_user of each connection. */
int net_listen(struct net_listener **out, struct net_pool *pool, struct str host, uint16_t port,
               const struct net_protocol *protocol, void *user, struct err *err);
/* Checks whether net_listen would get this port now. */
int net_try_port(struct str host, uint16_t port, struct err *err);
uint16_t net_listener_port(const struct net_listener *l);
/* Stops accepting. Do not call it on an event loop, unless the loops have stopped. */
void net_listener_stop(struct net_listener *l);
void net_listener_free(struct net_listener *l);

/* Starts connecting, to one address after the other until one answers; then opened() or closed() is called. *to must
 * stay valid until then, or until net_conn_close. If the host name has not been looked up, that is done first, without
 * blocking. Returns NULL if it failed at once. */
struct net_conn *net_connect(struct net_loop *l, struct net_addresses *to, const struct net_protocol *protocol,
                             void *user, struct err *err);

struct net_loop *net_conn_loop(const struct net_conn *c);
void *net_conn_user(const struct net_conn *c);
void net_conn_set_user(struct net_conn *c, void *user);
void **net_conn_state(struct net_conn *c); /* returns a pointer for the protocol's own state, besides net_conn_user */
/* A protocol, with the net_conn_user of its connections. */
struct net_service {
    const struct net_protocol *protocol;
    void *user;
};
/* Hands an open connection over, before its protocol has used a byte. Both must have the same quotas. */
void net_conn_set_service(struct net_conn *c, struct net_service to);
const struct net_address *net_conn_peer(const struct net_conn *c);
bool net_conn_is_encrypted(const struct net_conn *c);
struct net_ref net_conn_ref(const struct net_conn *c);
/* Returns NULL if the connection is closed; call it on the connection's loop. */
struct net_conn *net_ref_get(struct net_ref r);
static inline bool net_ref_eq(struct net_ref a, struct net_ref b)
{
    return a.loop == b.loop && a.slot == b.slot && a.generation == b.generation && a.stream == b.stream;
}

static inline bool net_ref_same_conn(struct net_ref a, struct net_ref b)
{
    return a.loop == b.loop && a.slot == b.slot && a.generation == b.generation;
}

/* Returns whether connection a is older than b. Data from the older one may have been sent earlier than data from the
 * newer one, however late it is read. */
static inline bool net_ref_is_older(struct net_ref a, struct net_ref b)
{
    return a.since_ns < b.since_ns;
}

/* Returns the output buffer. Append to it, then call net_conn_written; the loop sends the output at the end of its
 * round. */
struct buf *net_conn_out(struct net_conn *c);
void net_conn_written(struct net_conn *c);
/* Appends a part of a file to the output, which is sent without copying. release(arg) is called when it was sent or the
 * connection closed. */
void net_conn_send_file(struct net_conn *c, int fd, int64_t offset, size_t len, void (*release)(void *arg), void *arg);
/* Appends a copy of bytes of a mapped file to the output. If they cannot be read, the connection is closed. */
void net_conn_send_mapped(struct net_conn *c, const uint8_t *bytes, size_t len);
/* Calls fn(arg) when the whole output was sent or the connection closed: for writing large answers piece by piece. */
void net_conn_when_sent(struct net_conn *c, void (*fn)(void *arg), void *arg);
size_t net_conn_unsent(const struct net_conn *c);
int64_t net_conn_sent(const struct net_conn *c); /* returns all bytes of output that the socket has taken */
/* How far the output has come. With TLS both numbers are slightly off, as the kernel also counts what TLS adds. */
struct net_delivery {
    int64_t delivered; /* bytes that the peer's machine has acknowledged */
    int64_t queued;    /* bytes in the socket that have not left this machine */
};
struct net_delivery net_conn_delivery(const struct net_conn *c);
/* Lets the kernel keep only a few packets of this connection on their way, so that others do not wait behind them on a
 * slow network. Write little at a time then. false: as many as it likes. */
void net_conn_yield(struct net_conn *c, bool yields);
/* Closes the connection at the end of the loop's round, and calls the protocol's closed() then. */
void net_conn_close(struct net_conn *c, const char *why);
/* Closes the open connection after this time, whether or not it is idle. A later call changes nothing. */
void net_conn_close_after(struct net_conn *c, int64_t ms);
/* Closes a connection from any thread. why: a constant. */
void net_close_soon(struct net_ref r, const char *why);
/* Reason for closing a connection whose peer no longer answers, as its machine or the network has failed. */
extern const char net_peer_lost[];
/* Stops reading (flow control) until net_conn_resume has been called as often as this function. */
void net_conn_pause(struct net_conn *c);
void net_conn_resume(struct net_conn *c);

#endif
