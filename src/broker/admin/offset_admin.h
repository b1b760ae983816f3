/*
 * Changing and comparing consumer offsets, for operators. All functions may block. Results live in the caller's arena.
 */
#ifndef CROCKET_BROKER_ADMIN_OFFSET_ADMIN_H
#define CROCKET_BROKER_ADMIN_OFFSET_ADMIN_H

#include "base/arena.h"
#include "broker/access/caller.h"
#include "model/message_queue.h"

struct broker;

struct reset_args {
    struct str group, topic;
    int32_t queue_id;  /* -1: all queues */
    int64_t offset;    /* new offset in the queue queue_id; -1: choose by timestamp */
    int64_t timestamp; /* offset of the first message stored at this time or later; -1: end of the queue */
    bool is_force;     /* lets clients move their offsets forward, not only back */
};
/* Sets the offsets on the broker for the next pull, or lets the group's clients set them (useServerSideResetOffset).
 * *queues: the new offsets. */
bool offsets_reset(struct broker *b, const struct caller *c, const struct reset_args *args, struct arena *a,
                   struct queue_offset **queues, size_t *n, struct refusal *no);

/* Gives the group the offset of args->timestamp in each queue where it has none. A group that has begun elsewhere gets no
 * later one than it is owed (offset/group_start.h). */
bool offsets_set_first(struct broker *b, const struct caller *c, const struct reset_args *args, struct arena *a,
                       struct refusal *no);

/* Copies the offsets of one group to another. topic blank: all topics for which the first group has offsets.
 * even_unsubscribed: as in struct progress_args. */
bool offsets_clone(struct broker *b, const struct caller *c, struct str from_group, struct str to_group,
                   struct str topic, bool even_unsubscribed, struct refusal *no);

/* Arguments of offsets_least, which finds the lowest offset of any group in each queue of a topic; -1: no group has
 * one. If the offset of compared_group is lower than that, the result for the queue is INT64_MAX. */
struct least_args {
    struct str topic, compared_group;
    const struct str *left_out; /* names of groups to ignore */
    size_t left_out_count;
};
bool offsets_least(struct broker *b, const struct caller *c, const struct least_args *args, struct arena *a,
                   int64_t **offsets, size_t *n, struct refusal *no);

#endif
