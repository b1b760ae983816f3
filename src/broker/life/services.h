/*
 * The background services that deliver messages: delay levels, the timer wheel, transactions and the revival of pops.
 * The broker's role decides which of them run. Also the tasks that run from the broker's start to its end, in any role.
 *
 * Threads: one at a time, not on a loop.
 */
#ifndef CROCKET_BROKER_LIFE_SERVICES_H
#define CROCKET_BROKER_LIFE_SERVICES_H

#include "broker/broker_int.h"

/* Bits that select services. */
enum {
    SERVICES_OF_REPLICA = 1, /* those that run in every role */
    SERVICES_OF_LEADER = 2,  /* those that store messages, and so run only on a broker that leads its group */
    /* The tasks, by when they stop: */
    TASKS_READING_LOG = 4,   /* first, with a rebuild of the queues */
    TASKS_SERVING = 8,       /* while the event loops still run */
    TASKS_HOUSEKEEPING = 16, /* with those, or else before the services are freed */
    TASKS_JOURNAL = 32,      /* last; it also starts before the store */
};

bool services_new(struct broker *b); /* returns false if out of memory */
/* Loads what depends on the end offsets of queues. Call when all queues are rebuilt. */
int services_load(struct broker *b, unsigned which, struct err *err);
int services_start(struct broker *b, unsigned which, struct err *err);
/* Stops them before the role changes. What is being delivered is completed, for timeout_ms at most. */
void services_hand_over(struct broker *b, int64_t timeout_ms);
/* Lets the next master take over all their progress. Call when it has the whole log. */
void services_handed_over(struct broker *b);
void services_stop(struct broker *b, unsigned which);
void services_free(struct broker *b);

/* Returns the bits of the services that run in the broker's present role. */
static inline unsigned services_of(const struct broker *b)
{
    return SERVICES_OF_REPLICA | (broker_leads(b) ? SERVICES_OF_LEADER : 0);
}

#endif
