/*
 * The gRPC port of a broker or proxy: the service apache.rocketmq.v2.MessagingService, which the RocketMQ 5 SDKs use.
 * Calls are decoded and passed to the functions that also serve Remoting requests, and the results are encoded.
 *
 * Threads: call the functions on the main thread.
 */
#ifndef CROCKET_SERVE_GRPC_GRPC_FACE_H
#define CROCKET_SERVE_GRPC_GRPC_FACE_H

#include "base/err.h"
#include "base/str.h"
#include "net/conn.h"

#include <stdint.h>

struct backend;
struct grpc_face;

/* balancers: value of the key proxyProtocolAddresses. listen_host NULL: it gets its connections from another port. */
int grpc_face_open(struct grpc_face **out, struct backend *be, const char *balancers, const char *listen_host,
                   uint16_t port, struct err *err);
struct net_service grpc_face_service(const struct grpc_face *f);
uint16_t grpc_face_port(const struct grpc_face *f);
/* Stops accepting connections, and asks the connected clients to connect to another server. The event loops must still
 * run. f may be NULL, as in the functions below. */
void grpc_face_drain(struct grpc_face *f);
void grpc_face_close(struct grpc_face *f); /* call it after the event loops have stopped */
void grpc_face_free(struct grpc_face *f);  /* call it after the broker was freed */

#endif
