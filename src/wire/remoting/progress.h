/*
 * Tells a slow link from a dead broker. The sends of a connection make progress when the oldest of them is answered, or
 * when more of its bytes reach the peer's machine. All others wait behind that one, so their wait is no fault until
 * the progress ends.
 *
 * A client does not see the link behind a server that forwards its sends. So while that link is busy, the server reports
 * its progress twice a second, with an empty response that has the code RESP_SEND_PROGRESS. Only sends with the flag
 * SEND_PROGRESS get reports, and a peer that took one for the response to a send would see a failure, never a success.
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
    int64_t arrival_ms;  /* since when frames have been arriving without a gap; 0: none is incomplete */
};

/* How long a send outlasts its timeout. */
struct rem_stall {
    int64_t ms; /* it ends only when the sends of its connection have made no progress for so long; 0: at its timeout */
    bool is_awaited; /* a thread waits for it, so progress counts only on a busy link, and not at a slow broker */
};
/* Returns the time before which the send does not end. */
int64_t rem_stall_end_ms(struct rem_stall stall, const struct rem_link *link);

struct rem_progress {
    struct rem_link link;
    struct list sends; /* struct rem_open_send, oldest first */
    struct net_conn *conn;
    struct net_timer look;
    int64_t end; /* of the newest send */
    int64_t reported_ms;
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
    struct net_ref client; /* gets reports of progress; all zero: nobody does */
};

void rem_progress_init(struct rem_progress *p);
/* Adds a send that has just been written. watch: also look at its bytes, and not only at responses. */
void rem_progress_add(struct rem_progress *p, struct rem_open_send *s, struct net_conn *c, size_t body_len, bool watch);
void rem_progress_answered(struct rem_progress *p, const struct rem_open_send *s);
void rem_progress_reported(struct rem_progress *p); /* the peer has sent a report */
/* Returns whether nothing of the send's body has left this process, because the socket is full. */
bool rem_progress_is_blocked(const struct rem_progress *p, const struct rem_open_send *s);
void rem_progress_stop(struct rem_progress *p); /* call it before the connection is freed */

#endif
