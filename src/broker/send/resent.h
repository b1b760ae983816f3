/*
 * Which dead letters of a group are cleared, that is, resent or dropped. A run of them is the offset of a reader that began at
 * its first one, under a name that says where (offset_runs_of). So runs are saved, replicated, cut and deleted like any offset
 * of the dead-letter topic. One that is lost only lets its letters count as waiting again. Not on an event loop.
 */
#ifndef CROCKET_BROKER_SEND_RESENT_H
#define CROCKET_BROKER_SEND_RESENT_H

#include "base/arena.h"
#include "broker/access/caller.h"

struct broker;

struct resent_run {
    struct str name;
    int32_t queue_id;
    int64_t from, to; /* of the letters that are still stored */
};
/* Sorted by queue and offset. Also lists the runs that have become empty. Returns NULL if out of memory. */
struct resent_run *resent_runs_of(struct broker *b, struct str topic, struct arena *a, size_t *n);
bool resent_runs(struct broker *b, const struct caller *c, struct str group, struct arena *a, struct resent_run **runs,
                 size_t *n, struct refusal *no);

/* Some dead letters of one queue. */
struct dead_letters {
    struct str group;
    int32_t queue_id;
    const int64_t *offsets; /* ascending */
    size_t count;
};
bool resent_mark(struct broker *b, const struct caller *c, const struct dead_letters *which, struct arena *a,
                 struct refusal *no);
/* Saves the marks so far. Its request is a change, whose response waits for the replicas: too slow for each letter. */
bool resent_keep(struct broker *b, const struct caller *c, struct str group, struct refusal *no);
/* Records in the discard journal that an operator gives the letters up, then marks them, and saves both. */
bool dead_letters_drop(struct broker *b, const struct caller *c, const struct dead_letters *which, struct arena *a,
                       struct refusal *no);

#endif
