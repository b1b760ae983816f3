/*
 * A gRPC server defined by a table: the caller gives rows {name of the call, its request's type, handler}; HTTP/2 (with
 * nghttp2) and the framing of gRPC are handled here.
 *
 *   handler(call, request)          on the connection's loop, or on a worker for rows that may block
 *   grpc_reply(call->stream, ...)   the answer, now or later: a net_ref is a value that outlives the stream
 *
 * Ownership: a grpc_call, and everything it and the request point to, lives until the handler returns. Handlers run as
 * above; grpc_write, grpc_end and grpc_reply are thread-safe.
 */
#ifndef CROCKET_WIRE_GRPC_SERVER_H
#define CROCKET_WIRE_GRPC_SERVER_H

#include "base/codec/hmac.h"
#include "base/str.h"
#include "model/operation.h"
#include "net/conn.h"
#include "wire/grpc/protobuf.h"

struct grpc_server;

/* Status codes of gRPC itself; RocketMQ's are in the messages. */
enum grpc_status {
    GRPC_OK = 0,
    GRPC_CANCELLED = 1,
    GRPC_INVALID_ARGUMENT = 3,
    GRPC_DEADLINE_EXCEEDED = 4,
    GRPC_NOT_FOUND = 5,
    GRPC_PERMISSION_DENIED = 7,
    GRPC_RESOURCE_EXHAUSTED = 8,
    GRPC_FAILED_PRECONDITION = 9,
    GRPC_UNIMPLEMENTED = 12,
    GRPC_INTERNAL = 13,
    GRPC_UNAVAILABLE = 14,
    GRPC_UNAUTHENTICATED = 16,
};

/* Time after which a client's connection breaks if its machine or the network has failed. */
enum { GRPC_PEER_LOST_MS = 15000 };

/* Headers of each call; null if not sent. */
#define GRPC_METADATA(F)                                                                                               \
    F(client_id, "x-mq-client-id")                                                                                     \
    F(language, "x-mq-language")                                                                                       \
    F(version, "x-mq-client-version")                                                                                  \
    F(space, "x-mq-namespace")                                                                                         \
    F(date_time, "x-mq-date-time")                                                                                     \
    F(authorization, "authorization")                                                                                  \
    F(timeout, "grpc-timeout")                                                                                         \
    F(encoding, "grpc-encoding")                                                                                       \
    F(content_type, "content-type")                                                                                    \
    F(path, ":path")
struct grpc_metadata {
#define MEMBER(name, header) struct str name;
    GRPC_METADATA(MEMBER)
#undef MEMBER
};

struct grpc_method;

struct grpc_call {
    void *role;
    const struct grpc_method *method;
    struct net_ref stream;
    struct grpc_metadata metadata;
    const struct net_address *peer;
    int64_t deadline_ms; /* monotonic time; INT64_MAX if the call has no deadline */
    struct arena *arena;
    struct str raw;      /* the encoded request */
    const void *request; /* the decoded one */
    const void *sender;  /* user who sent the request; set by grpc_server_conf.admit */
};

/* Describes a call. Members that a row leaves out are 0. */
struct grpc_method {
    const char *name; /* name of the method, such as "SendMessage" */
    const struct pb_type *request;
    const struct pb_type *response;
    void (*fn)(struct grpc_call *c, const void *request);
    const char *service;      /* service of the method; NULL: that of the server */
    bool worker;              /* the handler may block, so it runs on a worker */
    bool open;                /* the call needs no client id, as tools have none */
    bool answers_many;        /* the answer is a stream of messages */
    bool streams;             /* the request is a stream of messages; fn is called for each */
    bool is_lookup;           /* it only asks where to send other calls */
    enum operation operation; /* which rules the admission function applies */
};

/* First columns of a row: {GRPC_CALL("SendMessage", send_message_request, send_message_response), .fn = ...}. */
#define GRPC_CALL(call, asked, answer) .name = call, .request = &pb_##asked##_type, .response = &pb_##answer##_type

struct grpc_server_conf {
    const char *service; /* name of the service, such as "apache.rocketmq.v2.MessagingService" */
    void *role;
    const struct grpc_method *methods;
    size_t method_count;
    int64_t idle_timeout_ms;
    int64_t lookup_idle_ms;          /* replaces it for a connection that has had only lookups; 0: it does not */
    struct quotas *quotas;           /* see net/limits/limit_rates.h; NULL: no limits */
    const struct trusted *balancers; /* load balancers that may report the addresses of their clients; NULL: none */
    struct latencies *latencies;     /* NULL: they are not counted */
    size_t message_max;              /* largest request, in bytes */
    unsigned workers;
    /* `admit` is required. It is called before each handler, on its thread, and returns false if it has answered the call. `handled` is
     * called afterwards. */
    bool (*admit)(struct grpc_call *c);
    void (*handled)(struct grpc_call *c);
    bool (*is_unavailable)(void *role); /* connections are closed, so that clients take another server. May be NULL */
    int (*respond_ready)(struct buf *json); /* for GET /ready in HTTP/1; returns the status. May be NULL */
    /* Set if handlers need data that may have to be fetched first; otherwise NULL. If `ready` returns false,
     * `prepare` is called on a worker, where it may block; then the handler runs on its usual thread. `ready` may be
     * called several times. */
    bool (*ready)(struct grpc_call *c, const void *request);
    void (*prepare)(struct grpc_call *c, const void *request);
    /* Called on the loop when a stream of a row with `streams` has ended. lost: its client has not answered for
     * GRPC_PEER_LOST_MS. */
    void (*closed)(void *role, struct net_ref s, bool lost);
};

/* Creates a server. conf is copied, the rows are not. */
struct grpc_server *grpc_server_new(const struct grpc_server_conf *conf, struct err *err);
/* Returns the protocol to listen with: net_listen(..., grpc_server_protocol(s), s, ...). */
const struct net_protocol *grpc_server_protocol(const struct grpc_server *s);
/* Tells all clients that the server stops, and waits a moment for the answers to their calls. Call it while the loops
 * still run, but not on one of them. */
void grpc_server_drain(struct grpc_server *s, const struct net_pool *pool);
/* Frees the server and waits for its workers; call it after the loops have stopped. */
void grpc_server_free(struct grpc_server *s);

/* Sends one message of the answer. */
void grpc_write(struct net_ref s, const struct pb_type *t, const void *message);
/* The same if more of the answer follows at once: the message may wait for that, so that they share a frame. */
void grpc_write_more(struct net_ref s, const struct pb_type *t, const void *message);
/* Sends one message of the answer that is encoded already. */
void grpc_write_bytes(struct net_ref s, struct str message);
/* Ends the answer. text: for status codes other than GRPC_OK. */
void grpc_end(struct net_ref s, enum grpc_status status, const char *text);
/* Sends the whole answer: a message and GRPC_OK. */
void grpc_reply(struct net_ref s, const struct pb_type *t, const void *message);
/* Returns whether the client still waits for the answer. Call it on the stream's loop. */
bool grpc_alive(struct net_ref s);
/* Keeps the connection of a stream, which may have ended, from being closed as idle for so long. Returns false if it is closed.
 * Call it on the stream's loop. */
bool grpc_keep_connection(struct net_ref s, int64_t ms);
/* Returns grpc_server_conf.role of the stream's server; NULL if the stream has ended. Call it on the stream's loop. */
void *grpc_role(struct net_ref s);

/* Signature of a call in the SDKs' authorization header: "ALGORITHM Credential=NAME/..., SignedHeaders=...,
 * Signature=HEX". Thread-safe. */
struct grpc_authorization {
    struct str name; /* null if the header has no user */
    uint8_t digest[HMAC_SIZE];
};

/* Reads the header. Returns false if it has no complete signature. */
bool grpc_authorization_read(struct str header, struct grpc_authorization *out);

#endif
