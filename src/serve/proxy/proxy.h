/*
 * A proxy in front of a cluster of Crocket's or Java's brokers, with a port for the SDKs of RocketMQ 5 and one for
 * Remoting clients. Clients connect only to the proxy.
 *
 * Ownership: the options' texts and limits must outlive the proxy. Threads: call the functions on the main thread.
 */
#ifndef CROCKET_SERVE_PROXY_PROXY_H
#define CROCKET_SERVE_PROXY_PROXY_H

#include "base/err.h"

#include <stdbool.h>
#include <stdint.h>

struct broker_conf;
struct proxy;
struct store_conf;

struct proxy_options {
    const char *namesrv; /* name servers, "a:1;b:2" */
    const char *listen_host;
    int32_t port;          /* port for the SDKs of RocketMQ 5; -1: none */
    int32_t remoting_port; /* port for Remoting clients; -1: none */
    bool needs_remoting;   /* false: if the port for Remoting clients is in use, the proxy starts without it */
    bool serves_http;      /* at httpPort, unless that is off */
    const char *host;      /* the proxy's address for clients */
    unsigned loops;
    const struct store_conf *limits; /* limits for the size and the delay of messages */
    const struct broker_conf *conf;  /* the other limits of the gRPC port */
    const char *balancers;           /* value of the key proxyProtocolAddresses */
};

int proxy_open(struct proxy **out, const struct proxy_options *o, struct err *err);
uint16_t proxy_port(const struct proxy *p); /* returns 0 if the port is not open, as proxy_remoting_port does */
uint16_t proxy_remoting_port(const struct proxy *p);
uint16_t proxy_http_port(const struct proxy *p);
void proxy_close(struct proxy *p); /* stops the proxy and frees it; accepts NULL */

#endif
