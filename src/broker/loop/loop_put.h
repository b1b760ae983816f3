/*
 * The state of one event loop as code outside the broker sees it: services take it as an argument, and their operations
 * embed a struct loop_put. broker_loop.h has the rest. Threads: the loop's own.
 */
#ifndef CROCKET_BROKER_LOOP_LOOP_PUT_H
#define CROCKET_BROKER_LOOP_LOOP_PUT_H

#include "broker/broker.h"
#include "store/store.h"

struct broker_loop;

/* One message in the batch that the loop appends at the end of its round. Callers embed this as the first member of
 * their own struct. */
struct loop_put {
    struct loop_put *next; /* next message in a list of the sender's own or, while parked, in the loop's list */
    /* Called for each message, in the order in which they were added, after the batch was appended or has failed. */
    void (*done)(struct broker_loop *bl, struct loop_put *p, const struct put_result *r);
    /* Called for a parked message once it is durable, or with safe = false after a timeout. */
    void (*durable)(struct broker_loop *bl, struct loop_put *p, bool safe);
    int64_t end_offset, parked_ms;
};

struct broker_loop *broker_loop_of(struct broker *b, struct net_loop *loop);
struct net_loop *broker_loop_net(const struct broker_loop *bl);
/* Finds a topic through the loop's cache; NULL if unknown. */
struct topic *broker_loop_topic(struct broker_loop *bl, struct str name);

#endif
