/*
 * What a broker needs from its replica group. serve/ha provides all of the functions; without it the calls do nothing.
 *
 * Ownership: the struct and its `arg` must outlive the broker. Threads: any.
 */
#ifndef CROCKET_BROKER_REPLICATION_H
#define CROCKET_BROKER_REPLICATION_H

#include "store/store.h"

struct broker;

struct broker_replication {
    void *arg;
    /* These implement the functions of broker.h with the same names. */
    void (*master_is)(void *arg, struct str ha_address, struct str address);
    void (*group_is)(void *arg, int64_t smallest);
    void (*master_returns)(void *arg);
    void (*role_changed)(void *arg);
    /* Has the replicas compared at once. Does not block. */
    void (*verify_soon)(void *arg);
    /* Fetches a damaged message from another replica (store_events.other_copy), and blocks. */
    enum read_verdict (*other_copy)(void *arg, int64_t offset, uint8_t *out, size_t size);
};

void broker_set_replication(struct broker *b, const struct broker_replication *r); /* once, before broker_start */

#endif
