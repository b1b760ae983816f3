/*
 * When topics were deleted, as a map by topic whose values are freed with free. Deletions and their revocations may be
 * added in any order and repeatedly: they come from the log, from a file and from the bucket. Not thread-safe.
 */
#ifndef CROCKET_TIER_DELETED_TOPICS_H
#define CROCKET_TIER_DELETED_TOPICS_H

#include "base/buf.h"
#include "base/map.h"

/* Records a deletion at this time (ms). A negative time takes back the deletion at that time. Returns whether the
 * topic's deletions have changed. */
bool deleted_topics_add(struct map *m, struct str topic, int64_t time);
/* Returns the time of the last deletion that was not taken back; -1: none. */
int64_t deleted_topics_time(const struct map *m, struct str topic);
/* Returns the time of the last deletion that was taken back; -1: none. */
int64_t deleted_topics_revoked(const struct map *m, struct str topic);
/* Returns whether the deletion at this time is one of the last two that were not taken back. */
bool deleted_topics_has(const struct map *m, struct str topic, int64_t time);
/* Adds the lines "TIME TOPIC" of a text. */
void deleted_topics_read(struct map *m, struct str text);
/* Removes the topics whose deletions are all before `first` or over, and writes the others as lines. */
void deleted_topics_write(struct map *m, int64_t first, bool (*is_over)(void *arg, struct str topic, int64_t time),
                          void *arg, struct buf *out);

#endif
