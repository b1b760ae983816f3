/*
 * A server for remoting requests, defined by a table: the caller gives rows {code, handler}. A frame is decoded, its
 * header by the schema in requests.def, and passed to the handler on the connection's loop, or on a worker thread for
 * rows that may block. Answers are written by rem_reply_*.
 *
 * Ownership: a rem_request and everything it points to lives until its handler returns. A handler that answers later
 * keeps a rem_token (a value). Handlers run on the connection's loop, or on a worker (REM_LANE_WORKER). Call
 * rem_token_* on the token's loop.
 */
#ifndef CROCKET_WIRE_REMOTING_SERVER_H
#define CROCKET_WIRE_REMOTING_SERVER_H

#include "base/arena.h"
#include "base/list.h"
#include "model/operation.h"
#include "net/conn.h"
#include "wire/latency.h"
#include "wire/remoting/nonce.h"
#include "wire/remoting/requests.h"

struct jw;
struct refusal;
struct rem_server;
struct rem_request;

/* Where a handler runs. */
enum rem_lane {
    REM_LANE_LOOP,   /* on the connection's loop: it must not block */
    REM_LANE_WORKER, /* on a worker thread: it may read the disk or wait for a lock */
    /* On a worker that may wait for replicas. These workers are apart, as replicas need the others to copy tables. */
    REM_LANE_REPLICAS,
    /* On one further worker, for what a switch of regions needs while recalls wait for it on all of those. */
    REM_LANE_MIRROR,
    /* On one further worker, for comparisons of replicas. They wait until a checkpoint has ended, and replicas repeat a
     * request that has timed out, so with a slow disk they would occupy all other workers. */
    REM_LANE_DIGEST,
    /* On a worker, ahead of the requests that wait for one. For what replicas ask while they copy tables: behind many
     * changes they would be too late to confirm any of them. */
    REM_LANE_URGENT,
    REM_LANES,
};

/* Handles a request. header: the decoded struct of the request's schema, or NULL if it has none. */
typedef void (*rem_handler)(struct rem_request *rq, const void *header);
/* Serves a request whose answer has no header fields: writes its body, or returns false with the refusal. */
typedef bool (*rem_writer)(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no);

/* How a server answers one request. Columns left out have the value 0:
 * 
 *   {REM_CODE(PULL_MESSAGE), .fn = handle_pull, .main_port = true, .operation = OP_PULL}, */
#define REM_CODE(request) .code = REQ_##request, .name = #request

struct rem_op {
    int32_t code;
    const char *name;   /* name of the request, for log lines and remarks */
    rem_handler fn;     /* called with the decoded header */
    rem_writer write;   /* writes the answer's body for rows whose fn is face_write; else NULL */
    enum rem_lane lane; /* where the handler runs; by default on the loop */
    /* The request may wait for messages, so it is not served on the fast port for senders (main port - 2). */
    bool main_port;
    enum operation operation; /* which rules the admission function applies */
    bool raw;                 /* the header is not decoded: fn gets NULL */
};

/* An answer that rem_server_conf.hold keeps back, for example until the replicas have the change. */
struct rem_held {
    struct list node; /* entry of a list that belongs to the code that holds the answer back */
};

struct rem_server_conf {
    const char *what; /* kind of server, such as "broker", for log lines */
    void *role;       /* value that rem_role() returns for each request */
    int64_t idle_timeout_ms;
    unsigned workers;            /* number of threads for each lane of workers; 0: one */
    struct quotas *quotas;       /* NULL: no quotas */
    bool fast_port;              /* rem_server_add leaves out rows with main_port */
    struct latencies *latencies; /* NULL: they are not counted */
    /* Called on the loop before the header is decoded. Returns true if it has refused the request. May be NULL. */
    bool (*busy)(struct rem_request *rq);
    /* Called before each handler. Returns false if it has answered the request. Required. */
    bool (*admit)(struct rem_request *rq);
    void (*handled)(struct rem_request *rq); /* called after each handler. May be NULL */
    /* Called on a worker after it has handled a request. Returns true to hold back the answer until rem_let_go or
     * rem_refuse_held. May be NULL. */
    bool (*hold)(struct rem_request *rq, struct rem_held *h);
    void (*opened)(void *role, struct net_conn *c);
    void (*closed)(void *role, struct net_conn *c);
};

struct rem_server *rem_server_new(const struct rem_server_conf *conf, const struct rem_op *ops, size_t count,
                                  struct err *err);
/* Adds rows of another table, which replace earlier ones with the same code. Call it before listening. Returns -1 if a
 * code is missing in requests.def. */
int rem_server_add(struct rem_server *s, const struct rem_op *ops, size_t count, struct err *err);
/* Returns the protocol to listen with: net_listen(..., rem_server_protocol(s), s, ...). */
const struct net_protocol *rem_server_protocol(const struct rem_server *s);
/* Waits for the workers and frees the server. Call it after the loops have stopped. */
void rem_server_free(struct rem_server *s);
/* Handles a request that waits for a worker on the calling thread. Returns false if there is none. May block. */
bool rem_server_work(struct rem_server *s);

/* Send an answer that was held back, or another one in its place. Thread-safe; h is invalid afterwards. */
void rem_let_go(struct rem_held *h);
void rem_refuse_held(struct rem_held *h, int32_t code, const char *remark);

/* ---- in a handler, which has to answer once, take the token, or call rem_no_answer ---- */

/* A request that is being handled. Handlers do not change it; `admit` and `handled` may set the sender, and `admit` the peer. */
struct rem_request {
    const struct rem_op *op;
    const struct rem_request_info *info; /* properties of the request's code */
    struct rem_command *cmd;
    struct net_conn *conn; /* NULL if the request runs in a worker */
    struct net_ref ref;
    const struct net_address *peer;
    const void *sender;  /* user who sent the request; set by rem_server_conf.admit, NULL before */
    struct arena *arena; /* memory that is freed with the request */
    int32_t answer;      /* code of the last answer that was begun; -1: none. Answers with a token are not included */
    bool unchanged;      /* the handler had nothing to change, as all was as requested already */
    bool is_cut_off;     /* set by `admit`: the response gets the field REM_CUT_OFF */
    /* Nonce of the connection, which a server's signature covers; "": it has none, or the request repeats a sequence
     * number. */
    char nonce[REM_NONCE_TEXT + 1];
    /* Members for the server only: */
    bool answered; /* answered, or passed to a worker or to the owner of the token */
    struct rem_server *server;
    int64_t since_ms;
    struct buf *out;
    const uint8_t *frame; /* the frame that cmd points into */
    size_t frame_len;
};
void *rem_role(const struct rem_request *rq);

/* Moves the request to a worker, for a handler on the loop that would have to wait. The handler must return at once; a
 * worker calls it again, with rem_conn NULL. A token taken before becomes invalid. */
void rem_to_worker(struct rem_request *rq);
/* The same, to the workers of a lane that one of the server's rows has. */
void rem_to_lane(struct rem_request *rq, enum rem_lane lane);

/* Sends the whole answer. remark: printf-style, or NULL. */
void rem_reply(struct rem_request *rq, int32_t code, const char *remark_fmt, ...) __attribute__((format(printf, 3, 4)));
void rem_reply_body(struct rem_request *rq, int32_t code, struct str body);
/* Write an answer in pieces: begin, rem_frame_* fields, end with remark and body, which may be null. */
void rem_reply_begin(struct rem_request *rq, struct rem_frame *f, int32_t code);
void rem_reply_end(struct rem_request *rq, struct rem_frame *f, struct str remark, struct str body);
/* Sends an answer with a schema's struct as the header. */
void rem_reply_header(struct rem_request *rq, const struct rem_schema *s, const void *header, struct str body);

/* Leaves a request without an answer, for the few requests that RocketMQ does not answer. Not needed for one-way
 * requests. */
void rem_no_answer(struct rem_request *rq);

/* Token for answering later, instead of rem_reply. */
struct rem_token {
    struct net_ref conn;
    int32_t opaque;
    bool oneway;
    bool only_success; /* the client must not get a refusal */
    const struct rem_op *op;
    int64_t since_ms; /* time when the request arrived */
};
struct rem_token rem_later(struct rem_request *rq);
/* Gives back a token, because the handler answers itself or takes another token. */
void rem_token_drop(struct rem_request *rq);
/* Begins an answer. Returns false if the connection is closed or no answer is wanted; do not call rem_token_end then.
 * Call it on the token's loop. */
bool rem_token_begin(const struct rem_token *t, struct rem_frame *f, int32_t code);
void rem_token_end(const struct rem_token *t, struct rem_frame *f, struct str remark, struct str body);
/* Answers with the answer that another server gave. */
void rem_token_pass(const struct rem_token *t, const struct rem_command *answer);
/* Ends the header. The body follows: bytes appended to f->out, or net_conn_send_file pieces; more_body counts the bytes
 * in files. */
void rem_token_header_end(const struct rem_token *t, struct rem_frame *f, struct str remark);
void rem_token_finish(const struct rem_token *t, struct rem_frame *f, size_t more_body);

/* Answer from any thread, with copies of all that it has; it is sent on the token's loop. rem_late_new returns NULL if
 * the request was one-way, or when out of memory. rem_late_frame returns the frame, for header fields. rem_late_send
 * takes the answer over, and accepts NULL. */
struct rem_late *rem_late_new(const struct rem_token *t, int32_t code);
struct rem_frame *rem_late_frame(struct rem_late *l);
void rem_late_send(struct rem_late *l, struct str remark, struct str body);
/* Answers from any thread with a code and a remark only. */
void rem_token_post(const struct rem_token *t, int32_t code, const char *remark);

#endif
