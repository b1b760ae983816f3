/* The floor of a queue: offsets below which its messages are hidden, although they may still be stored (store/floor.h). */
#ifndef CROCKET_STORE_QUEUE_FLOOR_H
#define CROCKET_STORE_QUEUE_FLOOR_H

#include "store/queue/queue.h"
#include <pthread.h>
#include <stdatomic.h>

/* What the last search has found out. */
struct floor_state {
    uint32_t version;   /* of the rule */
    uint32_t resets;    /* a search that began before a reset is void */
    bool purge_known;   /* `purged` is final */
    bool expiry_known;  /* `expired` is of this rule */
    int64_t stored_min; /* where the queue began; it can get older messages back */
    int64_t oldest_ms;  /* store time of the first message that has not expired; 0: unknown */
};

struct cq_floor {
    _Atomic int64_t purged, expired; /* queue offsets; 0: nothing is hidden */
    _Atomic int64_t doubt;           /* records before this log offset may belong below the floor, so readers wait */
    pthread_mutex_t lock;            /* held for changes; no lock is taken under it */
    struct floor_state state;
};

struct cq_floor *cq_floor_of(const struct cq *q); /* NULL: the queue has never had one */
struct cq_floor *cq_floor_make(struct cq *q);
void cq_floor_reset(struct cq *q); /* for a queue that begins at offset 0 again */
void cq_floor_free(struct cq *q);

#endif
