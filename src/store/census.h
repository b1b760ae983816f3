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
#include "store/room_rule.h"

enum { CENSUS_SAMPLES = 1024, CENSUS_NEWEST = CENSUS_SAMPLES / ROOM_NEWEST_PARTS + 1 };

/* Zeroed at first; free `items`. */
struct log_samples {
    struct log_sample *items; /* oldest first; they outlive their log files */
    size_t n, cap;
    int64_t stride, next; /* the bytes for which one stands, and the log offset at which the next stride begins */
};

struct new_sample {
    int64_t time, bytes;
    uint64_t topic; /* hash */
};

/* Free `topics` with its values. */
struct census {
    struct map topics; /* hash of the name -> struct holding, without `newest` */
    int64_t spare;     /* as for room_judge */
    bool has_hidden;   /* enough of the log is purged or deleted that copying the rest makes room */
    enum read_offsets offsets;
    int64_t now_ms; /* wall clock */
    size_t n_newest;
    struct new_sample newest[CENSUS_NEWEST]; /* of what producers have sent within ROOM_NEWEST_MS */
};

struct holding *census_find(const struct map *topics, uint64_t hash); /* returns NULL if the topic has nothing */
/* Samples what was appended since the last call, and counts. Reads the disk. Without memory the offsets are unknown. */
void census_take(struct census *c, struct log_samples *l, struct store *s, int64_t disk_size);

/* What deleting the closed log files would mean. */
struct log_prospect {
    bool makes_room;     /* it frees far more than is stored anew */
    bool has_cleared;    /* the oldest ones have messages that were stored anew or discarded already */
    int64_t clear_limit; /* log offset below which so little waits that its copies do not fill the disk */
};

/* judged: topics with the results of room_judge. keep: bits of enum keep_flag. discards: waiting messages may pay. */
struct log_prospect census_prospect(const struct log_samples *l, const struct map *judged, unsigned keep,
                                    bool discards);

#endif
