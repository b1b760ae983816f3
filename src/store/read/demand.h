/*
 * Which queues are being read from the disk, where, and how densely. One queue of a topic often has too few records in
 * a part of the log to read all of it, while the queues that are consumed together have enough.
 */
#ifndef CROCKET_STORE_READ_DEMAND_H
#define CROCKET_STORE_READ_DEMAND_H

#include <pthread.h>
#include <stddef.h>
#include <stdint.h>

enum { READ_DEMAND_QUEUES = 1024 };

struct queue_demand {
    const void *queue; /* only compared */
    int64_t from;      /* log offset of its next record */
    int64_t end;       /* of its last one; INT64_MAX: that is far away */
    double share;      /* the disk's time for its records one by one, as a share of the time for all of the log there */
    int64_t seen_ms;
};

struct read_demand {
    pthread_mutex_t lock;
    size_t n;
    struct queue_demand queues[READ_DEMAND_QUEUES];
};

/* Notes a queue's demand. Returns the sum of the shares of all queues whose readers will pass the same place: they are
 * less than `reach` bytes behind it, or begin before log offset `to`. Any thread. */
double read_demand_add(struct read_demand *d, const struct queue_demand *mine, int64_t to, int64_t reach);

#endif
