/*
 * One budget for the memory of all unsent responses of the process (docs/adr/0012-overload.md). It holds back only those
 * who ask for room: pulls and pops.
 *
 * Threads: the connection's loop. A net_ref that is closed, or of no connection, always has room.
 */
#ifndef CROCKET_NET_OUTPUT_BUDGET_H
#define CROCKET_NET_OUTPUT_BUDGET_H

#include "net/conn.h"
#include <stdatomic.h>

extern _Atomic int64_t net_output_excess; /* bytes in use, minus the budget */

static inline bool net_output_is_short(void) /* any thread */
{
    return atomic_load_explicit(&net_output_excess, memory_order_relaxed) > 0;
}

/* Returns how many bytes of messages the next response may have, but it may always have one message. 0: it has to wait. */
uint32_t net_output_room(struct net_ref to);

struct net_room_wait {
    struct list node;                    /* list_del ends the wait */
    void (*fn)(struct net_room_wait *w); /* called when there is room, or the connection has closed */
};
void net_output_wait(struct net_ref to, struct net_room_wait *w);

/* Counts what was appended after net_conn_written. */
void net_output_count(struct net_conn *c);
/* Sets the bytes that the protocol's flow control keeps out of the output buffer. */
void net_output_set_held(struct net_conn *c, int64_t bytes);
/* Counts a response that is being prepared, or with negative bytes no longer. */
void net_output_reserve(struct net_ref to, int64_t bytes);

/* A pull or pop that another server serves. Its response cannot be put off, so an estimate counts in advance. */
struct net_fetch {
    struct net_ref to;
    struct net_room_wait wait;
    struct net_timer timer;
    int64_t estimate, since_ms;
};
/* Returns false if the request has to wait: call it again in wait.fn, unless the connection has closed. */
bool net_fetch_begin(struct net_fetch *f);
void net_fetch_end(struct net_fetch *f, size_t response_bytes);

#endif
