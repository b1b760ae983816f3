/*
 * Turns the state of the one controller that is left into that of a new cluster, in which only the brokers of its machine
 * exist. Not thread-safe; blocks.
 */
#ifndef CROCKET_CONTROLLER_SURVIVOR_H
#define CROCKET_CONTROLLER_SURVIVOR_H

#include "base/err.h"
#include "controller/replicas.h"

struct surviving_broker {
    struct str cluster, name;
    int64_t id;
    int32_t epoch; /* the newest in its log */
};

/* Reads the newest state in a controller's folder, with the changes that may not have been committed. Its controller may
 * be running. *last: index of the last entry in its log. */
int survivor_read(const char *dir, struct replica_sets *out, uint64_t *last, struct err *err);
/* Returns whether the broker had all acknowledged messages when this state was current. */
bool survivor_was_complete(const struct replica_sets *former, const struct surviving_broker *b);
/* Adds a group to `state` whose only replica is this broker. Returns false when out of memory. */
bool survivor_add(struct replica_sets *state, const struct replica_sets *former, const struct surviving_broker *b);

#endif
