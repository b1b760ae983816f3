/*
 * What the trash needs of retention: the deleted topics that outlive the log, for as long as they can be restored. Their
 * messages are saved when a log file expires, and the retries of their groups keep their time.
 *
 * The list is derived from the items of the trash, and is in memory so that no log file has to read them all.
 * Threads: any.
 */
#ifndef CROCKET_BROKER_HA_TRASH_NEEDS_H
#define CROCKET_BROKER_HA_TRASH_NEEDS_H

#include "base/json/json.h"
#include "base/map.h"
#include "store/trash.h"
#include <pthread.h>

struct store;

struct trash_needs {
    pthread_mutex_t walking; /* held by trash_needs_each; taken before the locks of the store */
    pthread_mutex_t lock;    /* no other lock is taken while it is held */
    struct trash_need *all;
    struct map groups; /* group -> int64_t: the longest time of its deleted topics */
};

void trash_needs_init(struct trash_needs *n);
void trash_needs_free(struct trash_needs *n);
/* Adds the topic of an item. groups: an object whose keys are the groups that read it. False: out of memory. */
bool trash_needs_add(struct trash_needs *n, const struct trash_item *item, int64_t kept_ms, const struct json *groups);
/* Returns for how long the deleted topics of a group keep their messages; 0: it has none. Does not block. */
int64_t trash_needs_of_group(struct trash_needs *n, struct str group);
/* Forgets the items that have left the trash, and calls fn for the others with the log range that has the messages of
 * their topic. May block. */
void trash_needs_each(struct trash_needs *n, struct store *s,
                      void (*fn)(void *arg, struct str topic, int64_t from, int64_t to), void *arg);

#endif
