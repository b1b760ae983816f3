/*
 * The proxy's port for Remoting clients. It acts as name server and as every broker: its routes contain only this port,
 * and requests name their broker.
 *
 * Threads: call the functions on the main thread, and remoting_port_close after the event loops have stopped.
 */
#ifndef CROCKET_SERVE_REMOTING_PROXY_REMOTING_PORT_H
#define CROCKET_SERVE_REMOTING_PROXY_REMOTING_PORT_H

#include "net/conn.h"
#include "serve/backend/metadata.h"

struct net_pool;
struct remoting_port;

/* Opens the port for Remoting clients. host: address for clients, which routes contain. grpc: gets the
 * connections of SDKs, whose examples use this port. */
int remoting_port_open(struct remoting_port **out, struct cluster_metadata *m, struct net_pool *pool,
                       const char *listen_host, uint16_t port, const char *host, struct net_service grpc,
                       struct err *err);
uint16_t remoting_port_number(const struct remoting_port *r);
/* Stops accepting connections; accepts NULL, as remoting_port_close does. */
void remoting_port_drain(struct remoting_port *r);
void remoting_port_close(struct remoting_port *r);

#endif
