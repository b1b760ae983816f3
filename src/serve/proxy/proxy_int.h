/* State and functions shared by the source files of the proxy. */
#ifndef CROCKET_SERVE_PROXY_PROXY_INT_H
#define CROCKET_SERVE_PROXY_PROXY_INT_H

#include "base/map.h"
#include "net/loop.h"
#include "serve/grpc/cluster.h"
#include "serve/proxy/metadata.h"
#include "serve/proxy/proxy.h"
#include "wire/grpc/protobuf.h"
#include "wire/remoting/call.h"
#include "wire/remoting/command.h"
#include "wire/remoting/schema.h"
#include "wire/remoting/server.h"

struct producer_manager;
struct proxy_checks; /* checks.c */
struct remoting_port;

struct proxy {
    struct net_pool pool;
    struct grpc_cluster cluster;
    struct grpc_face *face;
    struct remoting_port *remoting_port; /* NULL: disabled, or the port is in use */
    struct cluster_metadata *metadata;
    struct producer_manager *producers;
    struct proxy_checks *checks;
    /* For each event loop: its connections to brokers (struct rem_channel) by address. */
    struct map channels[NET_MAX_LOOPS];
    atomic_bool closing;
};

static inline struct proxy *proxy_of(const struct grpc_cluster *g)
{
    return g->proxy;
}

/* send.c */
bool proxy_send(const struct grpc_cluster *g, struct net_loop *loop, const struct caller *c, const struct send_args *a,
                struct send_op *op, struct str *broker_name, struct refusal *no);
bool proxy_recall(const struct grpc_cluster *g, const struct caller *c, const struct recall_args *args, struct arena *a,
                  struct str *id, struct refusal *no);
/* pop.c */
bool proxy_pop(const struct grpc_cluster *g, struct net_loop *loop, const struct caller *c, struct str broker_name,
               const struct pop_args *a, struct pop_op *op, struct refusal *no);
/* lite.c */
bool proxy_lite_subscribe(const struct grpc_cluster *g, const struct caller *c, const struct lite_subscription *s,
                          struct refusal *no);
/* Tells a client that another client has taken over a lite topic. */
void proxy_lite_taken(const struct proxy *p, const struct rem_command *request);
/* ack.c */
bool proxy_ack(const struct grpc_cluster *g, struct net_loop *loop, const struct caller *c,
               const struct popped_message *m, struct pop_ack_op *op, struct refusal *no);
bool proxy_change_invisible(const struct grpc_cluster *g, struct net_loop *loop, const struct caller *c,
                            const struct popped_message *m, int64_t invisible_ms, bool suspend, struct pop_ack_op *op,
                            struct refusal *no);
bool proxy_send_back(const struct grpc_cluster *g, const struct caller *c, struct str broker_name,
                     const struct send_back_args *a, struct refusal *no);
/* Handles a request that a broker sends to a client of the proxy. */
void proxy_asked(void *proxy, struct net_conn *c, struct rem_command *request, const uint8_t *frame, size_t len);
/* Creates the part of the proxy that ends transactions, and answers brokers that ask about them. */
struct proxy_checks *proxy_checks_new(struct proxy *p);
void proxy_checks_start(struct proxy_checks *k); /* call it before the event loops run */
void proxy_checks_free(struct proxy_checks *k);
/* Records that a client has sent a half message, so that the proxy registers with the brokers as its producer. */
void proxy_checks_wanted(struct proxy_checks *k);
bool proxy_end_transaction(const struct grpc_cluster *g, const struct caller *c, const struct half_message *half,
                           const struct transaction_end *e, struct refusal *no);
bool proxy_heartbeat(const struct grpc_cluster *g, const struct caller *c, const struct heartbeat *h,
                     struct refusal *no);
void proxy_gone(const struct grpc_cluster *g, struct net_ref stream);

/* ---- topics and groups in requests ---- */

/* Calls `fn` for each topic and group that a request names. Names with a namespace are written as "NAMESPACE%NAME",
 * allocated in the arena. If `fn` returns false, stops and returns false. */
bool each_resource(const struct pb_type *t, const void *message, struct arena *a,
                   bool (*fn)(void *arg, enum metadata_kind kind, struct str name), void *arg);

struct net_pool;

/*
 * The proxy's port for Remoting clients. It acts as name server and as every broker: its routes contain only this port,
 * and requests name their broker.
 *
 * Threads: call the functions on the main thread, and remoting_port_close after the event loops have stopped.
 */

/* Opens the port for Remoting clients. host: address for clients, which routes contain. */
int remoting_port_open(struct remoting_port **out, struct cluster_metadata *m, struct net_pool *pool,
                       const char *listen_host, uint16_t port, const char *host, struct err *err);
uint16_t remoting_port_number(const struct remoting_port *r);
/* Stops accepting connections; accepts NULL, as remoting_port_close does. */
void remoting_port_drain(struct remoting_port *r);
void remoting_port_close(struct remoting_port *r);

/*
 * Remoting clients behind a proxy. Brokers identify a client by its connection, so the proxy opens separate connections
 * to the brokers for each client and forwards requests in both directions.
 *
 * Threads: call the functions on the event loop of the client's connection, except guests_new and guests_free.
 */
struct guests;

struct guests *guests_new(struct cluster_metadata *m); /* returns NULL if out of memory */
void guests_free(struct guests *g);
void guests_gone(struct guests *g, struct net_ref client);

/* Forwards a client's request to each of these brokers, with the client's signature. The client gets one answer: the
 * first refusal if there is one, otherwise a success. If one broker answers, missing answers of the others are
 * ignored. */
void guests_pass(struct guests *g, struct rem_request *rq, const struct place *const *to, size_t n);
/* Forwards a client's request to the first of these brokers that answers. n: at least 1. */
void guests_pass_to_any(struct guests *g, struct rem_request *rq, const struct place *const *to, size_t n);

/*
 * A request of the proxy itself to a broker. Each event loop keeps its connections to the brokers.
 *
 * Ownership: header and body have to be valid only during the call. Threads: call ask_broker on an event loop, and
 * ask_and_wait on a worker thread.
 */
struct proxy_ask {
    const struct place *to;
    /* The client, whose signature and address the request gets, so that brokers check its permissions. NULL, or one
     * without a user: the proxy's own keys. */
    const struct caller *caller;
    int32_t code;
    const struct rem_schema *schema;
    const void *header;
    struct str body;
    int64_t wait_ms; /* time that the broker may hold the request, in addition to the normal time-out */
};

/* Creates a request without a body, for example PROXY_ASK(to, caller, REQ_ACK_MESSAGE, ack_req, .topic = topic). Header
 * members that are not named are 0 or null. */
#define PROXY_ASK(to_, caller_, code_, hdr, ...)                                                                       \
    (&(struct proxy_ask){                                                                                              \
        .to = to_, .caller = caller_, .code = code_, .schema = &hdr##_schema, .header = &(struct hdr){__VA_ARGS__}})
/* Sends a request to a broker. `done` is called exactly once, possibly before this function returns. */
void ask_broker(struct proxy *p, struct net_loop *loop, const struct proxy_ask *a, rem_done_fn done, void *arg);
/* Sends a request to a broker and waits for the answer. If the broker refuses it or does not answer, returns false with
 * the reason in *no. field, value: header field of the answer that is copied to the arena; may be NULL. */
bool ask_and_wait(struct proxy *p, const struct proxy_ask *a, const char *field, struct arena *arena, struct str *value,
                  struct refusal *no);
/* Fills in *no from an error of the broker, or from `why` if `answer` is NULL. Always returns false, as refuse()
 * does. */
bool ask_refused(struct proxy *p, const struct place *to, const struct rem_command *answer, const char *why,
                 struct refusal *no);

#endif
