/*
 * Tells a slow link from a dead broker. The sends of a connection make progress when the oldest of them is answered, or
 * when more of its bytes reach the peer's machine. All others wait behind that one, so their wait is no fault until
 * the progress ends.
 *
 * Ownership: part of a connection's calls (call.c). Threads: the connection's loop.
 */
#ifndef CROCKET_WIRE_REMOTING_PROGRESS_H
#define CROCKET_WIRE_REMOTING_PROGRESS_H

#include "base/list.h"
#include "net/conn.h"

/* Times by the monotonic clock; 0: never. */
struct rem_link {
    int64_t opened_ms;   /* when the peer's machine accepted the connection */
    int64_t progress_ms; /* when the sends last made progress */
    int64_t busy_ms;     /* when the link was last seen to carry bytes while others had to wait */
};

struct rem_progress {
    struct rem_link link;
    struct list sends; /* struct rem_open_send, oldest first */
    struct net_conn *conn;
    struct net_timer look;
    int64_t end; /* of the newest send */
    struct rem_look {
        struct net_delivery delivery;
        int64_t end;
        bool is_in_transit; /* the oldest send has been on its way since the look before */
    } last;
};

/* A send without a response. Its places count the bytes of the connection's output. */
struct rem_open_send {
    struct list node;
    int64_t begin, end;
};

void rem_progress_init(struct rem_progress *p);
/* Adds a send that has just been written. watch: also look at its bytes, and not only at responses. */
void rem_progress_add(struct rem_progress *p, struct rem_open_send *s, struct net_conn *c, size_t body_len, bool watch);
void rem_progress_answered(struct rem_progress *p, const struct rem_open_send *s);
/* Returns whether nothing of the send's body has left this process, because the socket is full. */
bool rem_progress_is_blocked(const struct rem_progress *p, const struct rem_open_send *s);
void rem_progress_stop(struct rem_progress *p); /* call it before the connection is freed */

#endif
