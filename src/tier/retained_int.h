/* Shared by the files of retained messages. */
#ifndef CROCKET_TIER_RETAINED_INT_H
#define CROCKET_TIER_RETAINED_INT_H

#include "store/retention.h"
#include "tier/retained.h"
#include "tier/tier_int.h"

#define RETAINED_AWAITED "awaited" /* a file in the folder, while retained_is_awaited */

struct retained {
    struct tier *t; /* its bucket is the folder of the store */
    struct retained_host host;
    struct store_keeper keeper;
    struct store_tier_hook hook;
    _Atomic(const struct store_tier_hook *) replica;
    retained_copy_fn *other_copy; /* NULL: there are no replicas */
    void *copy_arg;
    atomic_bool is_active; /* the folder exists, and the store has the hook */
    _Atomic int64_t bytes;
    pthread_mutex_t changing; /* held while parts are added or removed; guards the members below */
    struct err not_saved;     /* why the oldest log file has no parts; code 0: it has not failed */
    struct err not_listed;    /* why the folder could not be compared with the catalogue */
};

struct store_tier_hook retained_hook(struct retained *r);
/* Creates the folder unless it exists. Call with `changing` held. */
int retained_activate(struct retained *r, struct err *err);
void retained_look(struct retained *r); /* compares the folder with the catalogue; call with `changing` held */
/* Writes the parts of the log file [from, to). Call with `changing` held. forced: without deleted topics. */
int retained_save(struct retained *r, int64_t from, int64_t to, bool forced, struct err *err);
/* Returns the size of a part's file; -1: it cannot be found. */
int64_t retained_size_of(const struct retained *r, const struct part *p);
/* Returns the generation for a new part that begins at this log offset and has so many bytes of records; -1: the
 * present one has as many. So a part is never replaced by one with fewer topics. */
int32_t retained_generation(const struct retained *r, int64_t from, uint64_t bytes);

#endif
