/* Structs and functions shared by the files of the gRPC server: http2.c has connections and streams, server.c calls and
 * answers. */
#ifndef CROCKET_WIRE_GRPC_SERVER_INT_H
#define CROCKET_WIRE_GRPC_SERVER_INT_H

#include "wire/grpc/block_pool.h"
#include "wire/grpc/server.h"
#include <nghttp2/nghttp2.h>
#include <stdatomic.h>

enum {
    GRPC_PREFIX = 5,              /* head of a message: whether it is compressed, and its length */
    GRPC_HEADERS_MAX = 16 * 1024, /* limit for names and values of one call */
    GRPC_METADATA_COUNT = sizeof(struct grpc_metadata) / sizeof(struct str),
};

struct grpc_server {
    struct grpc_server_conf conf;
    struct net_protocol protocol;
    nghttp2_session_callbacks *callbacks;
    nghttp2_option *options;
    struct workers *workers;
    struct arena arenas[NET_MAX_LOOPS];
    struct block_pool pools[NET_MAX_LOOPS];
    _Atomic int64_t held; /* bytes of incomplete requests */
    struct list conns[NET_MAX_LOOPS];
    atomic_int unanswered; /* calls that do not wait for messages and have no answer yet */
    atomic_int goodbyes;   /* when stopping: loops and connections that have not sent their GOAWAY frames yet */
};

struct grpc_conn {
    struct grpc_server *server;
    struct net_conn *conn;
    nghttp2_session *session;
    struct block_pool *pool; /* that of its loop: for the session and the streams */
    bool begun;              /* the first bytes were checked */
    bool ending;             /* the connection is closed once everything is sent */
    bool lost;               /* the client's machine no longer answers */
    bool busy;               /* nghttp2 is running: output is written after it has returned */
    bool again;              /* output has to be written when nghttp2 returns */
    struct list streams;
    struct grpc_stream *newest; /* most frames are for it; NULL: it has ended */
    int64_t held;
    int64_t unsent;            /* bytes of answers that the client's flow control holds back */
    struct grpc_stream *views; /* streams whose `message` points into the bytes being received */
    struct net_timer deadline; /* fires no later than the next deadline of a stream */
    struct list long_answers;  /* streams with long answers, the longest waiting first */
    struct grpc_stream *turn;  /* stream with a long answer that goes first now; NULL: none */
    bool turn_over;            /* an answer was sent since `turn` was set: the next stream gets its turn */
    /* sent: answer bytes sent so far; turn_at: value of `sent` when a long answer was last moved back */
    int64_t sent, turn_at;
    struct list node; /* node in the server's list of the loop's connections */
    struct net_timer idle;
    int64_t heard_ms;                                        /* time when the last bytes arrived */
    int64_t kept_ms;                                         /* it is not idle before this time */
    enum { CALLS_NONE, CALLS_LOOKUPS, CALLS_OTHERS } calls;  /* those that it has had */
    enum { GOAWAY_NONE, GOAWAY_FIRST, GOAWAY_FINAL } goaway; /* the last such frame that it has sent */
    bool is_stopping; /* the server stops, and waits for the final GOAWAY frame */
};

struct grpc_stream {
    struct grpc_conn *conn;
    struct list node;
    int32_t id;
    const struct grpc_method *method;
    nghttp2_rcbuf *values[GRPC_METADATA_COUNT];
    size_t header_bytes;
    bool post, not_grpc; /* not_grpc: a plain HTTP request */
    int64_t deadline_ms;
    int64_t since_ms; /* when the request was complete; 0: its latency is not counted */
    int32_t code;     /* the first status of RocketMQ in the answer; 0: none */

    struct buf in;      /* incomplete request */
    struct str message; /* a complete request, of a call that takes only one; null: none */
    bool compressed;    /* whether `message` is compressed */
    struct grpc_stream *next_view;
    bool called, counted; /* counted: included in the server's `unanswered` */

    struct buf out;
    size_t out_pos;
    bool answering, deferred, ended;
    struct list turn; /* entry of the connection's long_answers, if is_long */
    bool is_long;
    int64_t sent_at; /* value of the connection's `sent` when the stream last sent bytes */
    enum grpc_status status;
    char *text; /* text of the status, percent-encoded; NULL: none */
};

/* Service that answers the health checks of load balancers and probes (health.c). */
#define GRPC_HEALTH "grpc.health.v1.Health"
enum { GRPC_HEALTH_METHODS = 2 };
extern const struct grpc_method grpc_health_methods[GRPC_HEALTH_METHODS];

/* Number of calls of the reflection service, which describes the server's calls to tools (reflection.c). */
enum { GRPC_REFLECTION_METHODS = 2 };
extern const struct grpc_method grpc_reflection_methods[GRPC_REFLECTION_METHODS];

/* Prepares the server for HTTP/2 connections (http2.c). Returns -1 with err when out of memory. */
int grpc_http2_init(struct grpc_server *s, struct err *err);
struct grpc_stream *grpc_stream_of(struct net_ref ref); /* returns NULL if the stream has ended */
void grpc_conn_flush(struct grpc_conn *c);
/* Returns the settings of the stream's server, or NULL if the stream has ended. */
const struct grpc_server_conf *grpc_conf_of(struct net_ref stream);
/* Sends the stream's answer. Call it after appending to `out`, or setting `ended`. */
void grpc_stream_answer(struct grpc_stream *s);
/* Answers a plain HTTP request. */
void grpc_stream_refuse_http(struct grpc_stream *s, const char *status);

/* Decide which answer of a connection is sent first (turns.c). */
void grpc_turns_answer(struct grpc_stream *s);             /* called after data was appended to `out` */
void grpc_turns_next(struct grpc_conn *c);                 /* called before data is sent */
void grpc_turns_sent(struct grpc_stream *s, size_t bytes); /* called while data is sent */
void grpc_turns_leave(struct grpc_stream *s);              /* called when the stream ends */

/* End calls at their deadlines (deadline.c). */
void grpc_deadlines_begin(struct grpc_conn *c);
void grpc_deadlines_end(struct grpc_conn *c);
/* Sets the deadline. timeout: value of the header grpc-timeout; null if there is none. */
void grpc_deadline_set(struct grpc_stream *s, struct str timeout);

/* Close idle connections, and all connections when the server stops (goodbye.c). */
void grpc_goodbyes_begin(struct grpc_conn *c);
void grpc_goodbyes_note_call(const struct grpc_stream *s);
void grpc_goodbyes_note_ping(struct grpc_conn *c, const nghttp2_ping *ping);
void grpc_goodbyes_end(struct grpc_conn *c);
/* Called when one side has sent GOAWAY and all streams have ended. */
void grpc_session_ended(struct grpc_conn *c);

/* Handle the events of streams (server.c). */
void grpc_stream_opened(struct grpc_stream *s); /* called when the headers are complete */
/* Called when a request is complete. message: valid during the call. */
void grpc_stream_call(struct grpc_stream *s, struct str message, bool compressed);
void grpc_stream_fail(struct grpc_stream *s, enum grpc_status status, const char *text);

#endif
