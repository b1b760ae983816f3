/*
 * A broker with its event loops and ports. It can become master or slave while its ports stay open. If its log has to
 * begin or end at another offset, the broker is closed and opened again.
 *
 * Ownership: broker_server_close frees it. The caller keeps the configuration until then. Threads: call the functions
 * on the main thread; a separate thread changes the role.
 */
#ifndef CROCKET_SERVE_HA_BROKER_SERVER_H
#define CROCKET_SERVE_HA_BROKER_SERVER_H

#include "broker/broker.h"

struct broker_server;
struct health_report;
struct metrics_source;

/* Opens the store, listens and registers. With enableControllerMode this may happen later, when a controller has given
 * the broker an id. loops: number of event loops. */
int broker_server_open(struct broker_server **out, const struct broker_options *options, const char *listen_host,
                       unsigned loops, struct err *err);
/* Finishes the running requests, closes the broker, and frees the server. */
void broker_server_close(struct broker_server *s);

/* Any thread; never waits. */
void broker_server_health(struct broker_server *s, struct health_report *out);

const char *broker_server_address(const struct broker_server *s); /* address for clients, host:port */
const char *broker_server_name(const struct broker_server *s);    /* any thread; the controllers may replace the name */
uint16_t broker_server_port(const struct broker_server *s);
uint16_t broker_server_http_port(const struct broker_server *s); /* returns 0 if it is off */
uint16_t broker_server_grpc_port(const struct broker_server *s); /* returns 0 if the gRPC port is not open */
struct metrics_source *
/* Returns the data for /metrics, which is valid until the server is closed. */
broker_server_metrics(const struct broker_server *s);

#endif
