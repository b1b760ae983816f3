/*
 * Epochs: which master wrote which part of the log. Each election begins an epoch. The logs of two replicas are the
 * same up to the point where their epochs differ. Saved in Java's file epochFileCheckpoint (controller mode only).
 *
 * Ownership: epochs_free. Any thread; changes block.
 */
#ifndef CROCKET_BROKER_HA_EPOCHS_H
#define CROCKET_BROKER_HA_EPOCHS_H

#include "base/err.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct epochs;

struct epoch {
    int32_t number;
    int64_t start; /* log offset where the epoch begins; it ends where the next one begins */
};

/* Reads the epochs from the file or, if it is missing or damaged, from its .bak. Without a file there are no epochs.
 * Returns NULL if a file cannot be read, or if only damaged ones exist. */
struct epochs *epochs_open(const char *path, struct err *err);
void epochs_free(struct epochs *e);

/* Adds an epoch that is newer than all others; an older or known one is ignored. Returns -1 if the file could not be
 * saved. */
int epochs_add(struct epochs *e, struct epoch next, struct err *err);
/* Removes epochs that begin after `offset`, where the log was cut. */
int epochs_cut(struct epochs *e, int64_t offset, struct err *err);

/* Copies the newest epochs, at most max; returns their number. */
size_t epochs_copy(struct epochs *e, struct epoch *out, size_t max);
struct epoch epochs_last(struct epochs *e); /* returns {0, 0} if there are no epochs */
/* Returns the number of that epoch. Unlike the others it does not wait while a change is written to the disk. */
int32_t epochs_newest(const struct epochs *e);
/* Returns the epoch of a log offset. *end: where that epoch ends, INT64_MAX for the last one. */
struct epoch epochs_at(struct epochs *e, int64_t offset, int64_t *end);

/* Returns the offset up to which two logs are the same: this broker's log [begin, end), and one with the epochs
 * `theirs`, which ends at `their_end`. Returns -1 if the logs have nothing in common. */
int64_t epochs_common_end(struct epochs *e, int64_t begin, int64_t end, const struct epoch *theirs, size_t n,
                          int64_t their_end);

#endif
