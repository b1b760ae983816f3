/*
 * Takes over the state of other controllers, such as Java's, as the first state of a new group. Not thread-safe;
 * blocks.
 */
#ifndef CROCKET_CONTROLLER_TAKEOVER_H
#define CROCKET_CONTROLLER_TAKEOVER_H

#include "controller/controller_conf.h"
#include "controller/replicas.h"
#include "os/fs.h"

/* Writes the state for each controller of controllerDLegerPeers to controllerStorePath/ID, since all must start with
 * the same one. Returns -1 also if a controller has a state already. */
int takeover_write(const struct fs *fs, const struct controller_conf *conf, const struct replica_sets *state,
                   struct err *err);
int takeover_write_one(const struct fs *fs, const char *dir, const struct replica_sets *state, struct err *err);

#endif
