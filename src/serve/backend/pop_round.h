/*
 * Sends one request that takes no message to many brokers at once: a notification, or a pop of 0 messages. The round ends when
 * all have responded, or after a second. A broker that has missed that time is late: later rounds ask it, but do not wait for
 * it until it has responded.
 *
 * Ownership: the arguments stay where they are until done(). Threads: the loop's.
 */
#ifndef CROCKET_SERVE_BACKEND_POP_ROUND_H
#define CROCKET_SERVE_BACKEND_POP_ROUND_H

#include "base/map.h"
#include "serve/backend/delivery.h"

enum round_response { ROUND_SILENT, ROUND_EMPTY, ROUND_MAY_HAVE /* messages, or a refusal that a pop has to report */ };

struct pop_round {
    const struct recipient *to;
    const struct str *brokers;
    size_t count, left_out;         /* left_out: the index of a broker that is not asked */
    struct map *late;               /* names of brokers, without values; it outlives all requests */
    enum round_response *responses; /* room for `count` results */
    /* Called once, possibly within pop_round_start. conflict: a broker has said REFUSED_ILLEGAL_OPERATION; otherwise NULL. */
    void (*done)(struct pop_round *round, const struct refusal *conflict);
};

void pop_round_start(struct pop_round *round, const struct pop_args *args, bool notifies);

#endif
