/*
 * Request latencies for monitoring: from the event loop round that read a request to the one that answered it. This
 * shows waiting for a disk, another broker or a thread. A request answered in the same round took 0 ms.
 *
 * Ownership: shared by the ports of a server. Call latency_count on the loop; latencies_read is thread-safe.
 */
#ifndef CROCKET_WIRE_LATENCY_H
#define CROCKET_WIRE_LATENCY_H

#include "base/arena.h"

#include <stdbool.h>
#include <stdint.h>

enum { LATENCY_BUCKETS = 10 };
extern const int32_t latency_limits_ms[LATENCY_BUCKETS - 1]; /* upper limits of the buckets; the last bucket has none */

struct latency_key {
    const char *request; /* name of the request, such as "SEND_MESSAGE_V2"; a static string */
    int32_t answer;      /* response code; 0 for one-way requests */
    bool is_grpc;        /* `answer` is then a status of RocketMQ, or one of gRPC if the response has none */
    bool is_http;        /* `answer` is then the response code that Remoting has for the outcome */
    bool oneway;
    bool held; /* the request of a consumer that waited for messages */
};

struct latency {
    struct latency_key key;
    int64_t counts[LATENCY_BUCKETS], sum_ms;
};

struct latencies;

struct latencies *latencies_new(void);
void latencies_free(struct latencies *l);
void latency_count(struct latencies *l, unsigned loop, const struct latency_key *k, int64_t ms);
/* Returns the counts, added up over all loops, in the arena. */
struct latency *latencies_read(struct latencies *l, struct arena *a, size_t *n);

#endif
