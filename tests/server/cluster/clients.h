/*
 * Producers and consumers of a cluster that write down what they see (history.h). Each producer sends to the queues of one
 * group, one message after another and none again; the packer has many under way, to any queue (fault/packer.h); each consumer follows the ends of all queues, one at the masters, one
 * at whichever replica answers. They go on through every fault until told to end.
 *
 * Ownership: clients_end waits for all threads. One caller.
 */
#ifndef CROCKET_CLUSTER_CLIENTS_H
#define CROCKET_CLUSTER_CLIENTS_H

#include "base/err.h"
#include "os/thread.h"

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

enum { MACHINES = 3, GROUPS = MACHINES, QUEUES = 4, PRODUCERS = 2 * GROUPS, CONSUMERS = 2 };

struct clients;
struct client_thread {
    struct clients *all;
    int index;
    struct thread thread;
};

/* How the groups take messages since clients_mark; times by clock_mono_ms. */
struct pulse {
    int64_t marked;
    int64_t first[GROUPS]; /* the first acknowledgement of a message sent since then; 0: there is none yet */
    int64_t last[GROUPS];
    int64_t pause[GROUPS]; /* the longest time without one */
};

struct clients {
    char *const *namesrvs; /* one on each machine */
    FILE *history;
    bool stop; /* atomic */
    pthread_mutex_t lock;
    struct pulse pulse; /* under lock */
    struct client_thread producers[PRODUCERS], packer, consumers[CONSUMERS];
};

void clients_begin(struct clients *c);
void clients_end(struct clients *c);
void clients_mark(struct clients *c);
struct pulse clients_pulse(struct clients *c);

/* Writes all queues of all replicas into the history, once the replicas end where their master does. */
int clients_read_all(struct clients *c, int64_t timeout_ms, struct err *err);

#endif
