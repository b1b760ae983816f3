/* Tells a frame that arrives slowly from a peer that is silent. Threads: the connection's loop. */
#ifndef CROCKET_NET_ARRIVAL_H
#define CROCKET_NET_ARRIVAL_H

#include "net/conn.h"

/* Returns whether a part of a frame has arrived, and the connection has made progress within this time. */
bool net_frame_is_arriving(const struct net_conn *c, int64_t within_ms);

#endif
