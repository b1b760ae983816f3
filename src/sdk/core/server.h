/*
 * A name server or broker of a core, by its address: its connection is opened when needed, and again after it broke.
 * Ownership: the core's, until core_free. Threads: the event loop.
 */
#ifndef CROCKET_SDK_CORE_SERVER_H
#define CROCKET_SDK_CORE_SERVER_H

#include "sdk/core/pace.h"
#include "sdk/queue.h"
#include "wire/remoting/call.h"
#include "wire/remoting/schema.h"

struct core;

/* Number of unanswered heartbeats, over some minutes, after which the client gives up a broker that no route contains.
 * Until then the broker may come back and ask how a transaction ended. */
enum { SERVER_PROBES_MOST = 100 };

struct server {
    struct core *core;
    char *address;
    struct rem_channel *channel; /* NULL before the first request */
    bool is_broker;              /* true for a broker, false for a name server */
    bool greeted;                /* the broker knows this client's groups, from a heartbeat on this connection */
    bool given_up;               /* no route has this broker and it does not answer, so it gets no more heartbeats */
    int in_vain;                 /* successive requests that this name server has not answered */
    int large_pulls;             /* open pulls that ask for more than usual (consumer/pull_size.c) */
    struct server_pace pace;
    /* What a broker adds to a single message, as its last response to a send has said: see producer/pack.c. */
    struct server_stamp {
        bool known;
        char region[128], trace_on[8];
    } stamp;
    /* One-way requests (struct told) that wait in the output buffer: first `leaving`, then `written`. */
    struct list written, leaving;
    struct net_ref told_on;
};

/* Returns the server with the address "host:port", and adds it if necessary. Returns NULL when out of memory. */
struct server *server_at(struct core *c, struct str address);

struct question {
    int32_t code;
    const struct rem_schema *schema; /* NULL for a request without header fields */
    const void *header;
    struct str body;
    const char *broker; /* broker name in the header, as a proxy has one address for all brokers; NULL: any broker */
    struct rem_stall stall;
};
/* Builds a struct question: QUESTION(REQ_GET_TOPIC_CONFIG, topic_req, .topic = topic). Header fields that are not named
 * are 0 or null. */
#define QUESTION(code, hdr, ...) QUESTION_OF(NULL, code, hdr, __VA_ARGS__)
#define QUESTION_OF(queue, code, hdr, ...)                                                                             \
    (&(struct question){code, &hdr##_schema, &(struct hdr){__VA_ARGS__}, STR_NULL, queue_broker(queue)})
static inline const char *queue_broker(const crocket_queue *queue)
{
    return queue ? queue->broker_name : NULL;
}

/* A one-way request whose sender wants to know when it was sent or lost. list_del(&node) cancels the notification. */
struct told {
    struct list node;
    void (*gone)(struct told *t);
};
/* Sends a one-way request. Returns NULL if it was written; t->gone is called once it was sent or lost, perhaps before
 * this returns. Otherwise returns the reason why the request cannot be sent now. */
const char *server_tell(struct server *s, const struct question *q, struct told *t);

/* Sends a request and calls done once, perhaps before this returns. If there is no answer, done gets the reason in
 * `why`. done NULL: a one-way request. */
void server_ask(struct server *s, const struct question *q, int64_t timeout_ms, rem_done_fn done, void *arg);
/* Records an answer and its latency: the server is healthy. */
void server_heard(struct server *s, int64_t latency_us);
/* Records that the server does not answer or cannot be reached. Other servers are preferred until it answers again. */
void server_doubt(struct server *s);
void server_close(struct server *s); /* closes the connection and ends its calls */
void server_free(void *server);      /* call it after server_close, once the event loop has ended */

#endif
