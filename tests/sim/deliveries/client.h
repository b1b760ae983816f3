/*
 * A consumer of the SDKs as the server sees it: HTTP/2 over a socket pair, with the messages of apache.rocketmq.v2. It runs in
 * the simulated world of tests/sim/model, on the test's only thread.
 */
#ifndef CROCKET_TESTS_DELIVERIES_CLIENT_H
#define CROCKET_TESTS_DELIVERIES_CLIENT_H

#include "sim/model/world.h"

#include "serve/grpc/face_int.h"
#include <nghttp2/nghttp2.h>

#undef FAIL
#define FAIL(w, ...)                                                                                                   \
    do {                                                                                                               \
        fprintf(stderr, "seed %" PRIu64 " fails: ", (w)->seed);                                                        \
        fprintf(stderr, __VA_ARGS__);                                                                                  \
        fprintf(stderr, "\n(%s:%d; again: build/dev/tests/deliveries --seed %" PRIu64 ")\n", __FILE__, __LINE__,       \
                (w)->seed);                                                                                            \
        exit(1);                                                                                                       \
    } while (0)

/* The broker of a seed, with its gRPC face. */
struct server {
    struct world w;
    struct grpc_face *face;
};

void server_start(struct server *s, uint64_t seed, bool verbose);
void server_stop(struct server *s);
/* The process dies, and starts again. */
void server_restart(struct server *s);
/* What reacts at once: loops and workers. */
void server_turn(struct server *s);
/* So many ms pass. */
void server_pass(struct server *s, int64_t ms);

enum { CALLS_MAX = 64 };

struct call {
    int32_t stream;
    struct buf answer; /* messages, each behind its length */
    bool done;
    char status[8], grpc_status[8]; /* headers of the answer; empty: missing */
};

struct consumer {
    struct server *s;
    char id[32];
    int fd;              /* -1: no connection */
    const char *timeout; /* of the next calls, as "8S"; NULL: none */
    nghttp2_session *h2;
    struct call calls[CALLS_MAX];
    int call_count;
    struct arena requests;
};

void consumer_connect(struct consumer *c, struct server *s, const char *id);
/* The connection ends: closed by the client, or by what lies between it and the server. */
void consumer_disconnect(struct consumer *c);
/* Reads what the server has sent. */
void consumer_read(struct consumer *c);

/* Sends a request. last: no other follows on that stream. */
struct call *consumer_call(struct consumer *c, const char *name, const struct pb_type *t, const void *request,
                           bool last);
/* A request that is not gRPC. */
struct call *consumer_get(struct consumer *c, const char *path);
/* Waits for the end of the answer. */
void consumer_wait(struct consumer *c, const struct call *call);
/* The next message of the answer, into the arena. False: there is none. */
bool call_next(struct call *call, size_t *at, const struct pb_type *t, struct arena *a, void *out);
/* Forgets the calls, whose number is limited. */
void consumer_forget(struct consumer *c);

#endif
