/*
 * How far the queues are read, as of the last time that the broker was asked. Parts, in a bucket or retained, lose no
 * message that is owed by these marks. Of a queue that has no mark everything is owed.
 *
 * Threads: any, but only the one that deletes parts updates the marks.
 */
#ifndef CROCKET_TIER_READ_MARKS_H
#define CROCKET_TIER_READ_MARKS_H

#include "base/map.h"
#include "store/retention.h"

#include <pthread.h>

struct part_queue;
struct tier;
struct tier_host;

/* The messages between the two offsets are unclaimed: nobody has read them, and no group is owed them. */
struct read_mark {
    int64_t read_below;
    int64_t owed_from; /* INT64_MAX: no group is owed any */
};

struct read_marks {
    pthread_mutex_t lock;  /* guards the rest; taken last */
    struct map marks;      /* read_mark_key -> struct read_mark */
    int64_t last_deletion; /* store_last_deletion at that time */
};

static inline struct str read_mark_key(const struct cq *const *q)
{
    return str_make(q, sizeof(const struct cq *));
}

/* Asks the broker for a map of marks, which the caller frees. They count only with OFFSETS_KNOWN. May block. */
enum read_offsets read_marks_find(struct store *s, const struct tier_host *host, struct map *out);
enum read_offsets read_marks_update(struct tier *t);               /* asks the broker, and may block */
struct read_mark read_mark_of(struct tier *t, const struct cq *q); /* q may be NULL */
/* Lowers a mark in a map of marks, if the queue has one. */
void read_mark_lower(struct map *marks, const struct cq *q, struct read_mark to);
/* Returns the offset from which the parts keep a queue's messages although their time is over; INT64_MAX: they do not. */
int64_t read_marks_kept_from(struct tier *t, struct str topic, int32_t id);
/* Returns whether the time of a row is over at now_ms, and nobody is owed its messages. */
bool read_marks_let_go(struct tier *t, const struct part_queue *row, int64_t now_ms);
/* Returns the log offset from which on light message queues may have messages that are owed. May block. */
int64_t read_marks_light_from(struct tier *t);

#endif
