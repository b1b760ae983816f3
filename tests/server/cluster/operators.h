/*
 * Operators of a cluster: each changes one topic, consumer group or user of one group of brokers again and again, through every fault.
 * What was answered with success has to be there in the end, at all replicas.
 *
 * Ownership: operators_end waits for all threads. One caller.
 */
#ifndef CROCKET_CLUSTER_OPERATORS_H
#define CROCKET_CLUSTER_OPERATORS_H

#include "server/cluster/clients.h"

enum { KINDS = 3, OPERATORS = KINDS * GROUPS, STATES = 8 };

struct operators;
struct operator_thread {
    struct operators *all;
    int index;
    struct thread thread;
    char name[24];
    int sure;            /* the state after the last change that was answered with success; 0: it does not exist */
    bool may_be[STATES]; /* changes since then without success: each was made or not */
    int64_t sure_ms;     /* monotonic */
};

struct operators {
    char *const *namesrvs;
    bool stop;            /* atomic */
    int64_t powerless_ms; /* atomic: when all machines lost their power: what was changed just before may be gone */
    struct operator_thread threads[OPERATORS];
};

void operators_begin(struct operators *o);
void operators_end(struct operators *o);
void operators_power_lost(struct operators *o);
/* -1 with err: something is not as it was answered. */
int operators_check(struct operators *o, int64_t timeout_ms, struct err *err);

#endif
