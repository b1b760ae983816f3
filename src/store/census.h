/*
 * Counts what each topic has in one store, for room_rule.h. The copies are counted exactly. The log is estimated from
 * samples, the records at about every 1,000th part of the disk's size, so nothing is counted when messages are sent.
 *
 * Threads: the store's cleaner.
 */
#ifndef CROCKET_STORE_CENSUS_H
#define CROCKET_STORE_CENSUS_H

#include "base/map.h"
#include "store/retention.h"

enum { CENSUS_SAMPLES = 1024 };

/* Zeroed at first; free `items`. */
struct log_samples {
    struct log_sample *items; /* oldest first */
    size_t n, cap;
    int64_t stride, next; /* the bytes for which one stands, and the log offset at which the next stride begins */
};

/* Free `topics` with its values. */
struct census {
    struct map topics; /* name -> struct holding */
    int64_t spare;     /* as for room_judge */
    bool has_hidden;   /* enough of the log is purged or deleted that copying the rest makes room */
    enum read_offsets offsets;
};

/* Samples what was appended since the last call, and counts. Reads the disk. Without memory the offsets are unknown. */
void census_take(struct census *c, struct log_samples *l, struct store *s, int64_t disk_size);

/* What deleting the closed log files would mean. */
struct log_prospect {
    bool makes_room;     /* it frees far more than is stored anew */
    bool has_cleared;    /* the oldest ones have messages that were stored anew already */
    int64_t clear_limit; /* log offset below which so little waits that its copies do not fill the disk */
};

/* judged: topics with the results of room_judge. keeps_small: small topics keep their read messages. */
struct log_prospect census_prospect(const struct log_samples *l, const struct map *judged, bool keeps_small);

#endif
