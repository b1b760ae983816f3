/*
 * Receives messages from all brokers of a topic, for a client that knows no routes.
 *
 *   1. A new group begins at a broker with its first pop there, and would miss what that broker stores until then. So unless
 *      that was done a moment ago, the brokers get a pop that takes no message.
 *   2. It pops from one broker, without waiting. If that has nothing, it asks all others at once (pop_round.h), and pops from
 *      those that may have messages, one after the other.
 *   3. If none has, it joins the receives of its loop that wait for the same messages. These share one notification at each
 *      broker, which takes no message. After it, the first of them pops there, then the next, until a pop finds nothing.
 *
 * So a receive has one pop in flight at most, and no message is taken for a receive that has already got others.
 *
 * Ownership: the op and all that it points to are the caller's, and stay where they are until done(). Threads: the loop's.
 */
#ifndef CROCKET_SERVE_BACKEND_RECEIVE_H
#define CROCKET_SERVE_BACKEND_RECEIVE_H

#include "serve/backend/pop_round.h"

struct receive_op {
    /* Set by the caller; all other members are zero. */
    struct recipient to; /* with a caller. broker_name: where to begin; null: anywhere */
    struct arena *arena;
    int32_t max_count;
    int64_t invisible_ms, wait_ms;
    bool order;              /* also if the group does not say so */
    bool beside_pulls;       /* also if the group has members that pull */
    struct str sql, attempt; /* a filter in place of to.tags, and the id of an ordered pop; null: none */
    /* Called once, after to.take for each message, possibly within backend_receive. no: NULL also if there were none. */
    void (*done)(struct receive_op *op, const struct refusal *no);
    /* For receive.c only: */
    struct pop_op pop;
    struct list node;
    struct net_timer timer;
    struct watched_broker *told_by; /* the broker whose notification has led to the pop in flight */
    struct pop_round round;
    const struct str *brokers;
    size_t broker_count, first, asked, failed;
    int64_t until_ms;
    struct refusal *refusal; /* of a broker that will refuse again */
};

void backend_receive(struct receive_op *op);

#endif
