/*
 * Open checkpoints: pops whose messages are not all acknowledged. They are found by key, by the time when their
 * messages are delivered again, and by their position in the revive log. The struct owns copies of the checkpoints. It
 * has no lock: only one thread at a time may use it.
 */
#ifndef CROCKET_BROKER_POP_RECORDS_OPEN_CHECKPOINTS_H
#define CROCKET_BROKER_POP_RECORDS_OPEN_CHECKPOINTS_H

#include "base/due_wheel.h"
#include "base/list.h"
#include "base/map.h"
#include "broker/pop_records/pop_record.h"

enum { REVIVE_QUEUES_MAX = 256 };

/* What a popped message, or the oldest of several, needs of the log. */
struct log_need {
    enum { NEED_UNKNOWN, NEED_NOTHING, NEED_FROM } kind;
    int64_t offset; /* for NEED_FROM */
};

struct open_checkpoint {
    struct list by_place;
    struct due_node timed;    /* when the messages are delivered again */
    int64_t revive_offset;    /* offset of the checkpoint's record in its queue of the revive log */
    int64_t log_offset;       /* of that record */
    struct log_need messages; /* or their copies; looked up when retention asks */
    int64_t *copies;          /* log offset of a copy of each message, or -1; NULL: there are none */
    int32_t revive_queue;
    struct pop_checkpoint c; /* its strings point into `text` */
    char text[];
};

struct open_checkpoints {
    struct map by_key;
    /* open checkpoints of each queue of the revive log, sorted by the offset of their record */
    struct list by_place[REVIVE_QUEUES_MAX];
    struct due_wheel wheel; /* open checkpoints by the time when they are due */
    struct buf key;
    /* Set by the owner if it wants to know how many messages are open: called with each change of their number. */
    void (*changed)(void *arg, const struct pop_key *k, int64_t more);
    void *arg;
};

void open_checkpoints_init(struct open_checkpoints *all, int64_t now);
void open_checkpoints_free(struct open_checkpoints *all);

/* Adds a checkpoint that was read from the revive log. If one with the same key is open, only the position of its
 * record and its copies change. Returns false if out of memory. */
bool open_checkpoints_add(struct open_checkpoints *all, const struct pop_checkpoint *c, int32_t revive_queue,
                          const struct msg *record);
/* Marks messages as acknowledged, and closes their checkpoint when none is left. Returns how many were open. */
int open_checkpoints_ack(struct open_checkpoints *all, const struct pop_acks *a);
void open_checkpoint_close(struct open_checkpoints *all, struct open_checkpoint *o);
int open_checkpoint_left(const struct open_checkpoint *o); /* returns how many messages are not acknowledged */

/* Returns the next checkpoint that is due, or NULL. The caller then calls open_checkpoint_close or
 * open_checkpoint_put_off. */
struct open_checkpoint *open_checkpoints_due(struct open_checkpoints *all, int64_t now);
void open_checkpoint_put_off(struct open_checkpoints *all, struct open_checkpoint *o, int64_t until);
/* Returns the open checkpoint with the oldest record in a revive queue, or NULL. */
struct open_checkpoint *open_checkpoints_oldest(const struct open_checkpoints *all, int32_t revive_queue);

#endif
