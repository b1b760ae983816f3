/* Connections to a broker that no sync_client owns, such as that for its log. Any thread that may block. */
#ifndef CROCKET_CLIENT_BROKER_PORT_H
#define CROCKET_CLIENT_BROKER_PORT_H

#include "net/stream.h"

/* As net_stream_open. If `address` has the advertised host of `broker`, it prefers the internal one
 * (wire/remoting/internal_address.h). */
int broker_port_open(struct net_stream *s, const char *broker, const char *address, enum net_stream_kind kind,
                     int64_t deadline_ms, struct err *err);

#endif
