/*
 * Finds the topics that flood a disk, from samples of its logs: the records at about every 1,000th part of the disk's
 * size. So nothing is counted when messages are sent or copied, and a restart or a new replica finds a flood too.
 * The caller locks.
 */
#ifndef CROCKET_STORE_FLOOD_H
#define CROCKET_STORE_FLOOD_H

#include "base/map.h"
#include "store/retention.h"

enum { QUOTA_PARTS = 4 }; /* unread copies may take one of so many parts of the disk */

/* Zeroed at first; free `items`. */
struct log_samples {
    struct log_sample *items; /* oldest first; they outlive their log files */
    size_t n, cap;
    int64_t stride, next; /* the bytes for which one stands, and the log offset at which the next stride begins */
    bool has_hidden;      /* enough of the log is purged or deleted that copying the rest makes room */
    bool is_all_waiting;  /* the log consists of messages that were stored anew, and still wait */
};

/* Zeroed at first; free `topics` with its values. */
struct flood_verdict {
    struct map topics;
    int64_t disk_size;
    int64_t flood_ms, flood_rate; /* store time until which the topics have flooded, and their peak in bytes/s */
    bool any_waiting;             /* flood_is_waiting is true for some topic */
};

/* Samples what was appended since the last call. Reads the disk. */
void flood_sample(struct log_samples *l, struct store *s, int64_t disk_size);
/* Judges n logs together. Only a flood that has filled the disk (is_forced) is remembered. Without memory, no topic floods. */
void flood_judge(struct flood_verdict *v, const struct log_samples *const *logs, size_t n, int64_t disk_size,
                 bool is_forced);
enum eviction_rank flood_rank(const struct flood_verdict *v, struct str topic, int64_t copies);
bool flood_is_waiting(const struct flood_verdict *v, struct str topic);
/* Returns the log offset below which so little waits that its copies do not fill the disk. discards: the waiting messages of
 * its floods get no copies; may be NULL. */
int64_t flood_clear_limit(const struct log_samples *l, const struct flood_verdict *discards, int64_t now_ms);

#endif
