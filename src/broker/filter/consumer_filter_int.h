/* Internals of the table of consumer filters and its file. Not for other modules. */
#ifndef CROCKET_BROKER_FILTER_CONSUMER_FILTER_INT_H
#define CROCKET_BROKER_FILTER_CONSUMER_FILTER_INT_H

#include "base/map.h"
#include "broker/filter/consumer_filter.h"
#include "broker/saved/saved_file.h"
#include "os/thread.h"

enum { FILTER_KEY_MAX = 600 };

struct consumer_filters {
    char *path; /* consumerFilter.json */
    struct bloom bloom;
    pthread_mutex_t lock;
    struct store *store;
    struct map filters;               /* topic, NUL, group -> struct consumer_filter */
    struct map chains[FILTER_CHAINS]; /* topic, or group -> first filter of the chain */
    uint64_t heartbeat;               /* number of the last heartbeat; each filter named in it gets this number */
    _Atomic size_t count;
    uint64_t changes, saved;
    struct map notes;               /* the values are numbers */
    _Atomic int64_t notes_until_ms; /* monotonic; INT64_MAX: the broker stops */
};

struct consumer_filter *consumer_filter_alloc(struct str topic, struct str group, struct str expression,
                                              struct str type);
bool consumer_filter_is_dead(const struct consumer_filter *f);
/* Builds the key of a filter; null if the names are too long. */
struct str consumer_filters_key(char key[FILTER_KEY_MAX], struct str topic, struct str group);
/* Adds f, which the table then owns. Returns false if out of memory. Call with the lock held. */
bool consumer_filters_put(struct consumer_filters *t, struct consumer_filter *f);
/* Removes f from the table; call with `lock` held. */
void consumer_filters_drop(struct consumer_filters *t, struct consumer_filter *f);
/* Removes all filters; call with `lock` held. */
void consumer_filters_clear(struct consumer_filters *t);

#endif
