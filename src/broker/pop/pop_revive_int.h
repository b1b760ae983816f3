/*
 * Internals of the revival of popped messages: pop_revive.c (reading the revive log, its offsets), pop_redeliver.c
 * (storing due messages again), pop_keep.c (keeping what is in flight from retention). Threads: the one that holds
 * pop_revive.working.
 */
#ifndef CROCKET_BROKER_POP_POP_REVIVE_INT_H
#define CROCKET_BROKER_POP_POP_REVIVE_INT_H

#include "broker/loop/broker_loop.h"
#include "broker/pop/pop_revive.h"
#include "broker/pop/retry_move.h"
#include "broker/pop_records/open_checkpoints.h"
#include "os/repeater.h"

/* Property of the acknowledgements that the revive thread writes. */
#define PROP_REVIVED "REVIVED"

struct revive_queue {
    struct cq *queue;
    int64_t next; /* offset of the next record to read */
    /* Last record that is no longer needed: as committed, and as it will be when pop_revive.pending_end is confirmed. */
    int64_t committed, pending;
    bool stuck; /* its next record cannot be read now, and may be an acknowledgement */
};

struct pop_revive {
    struct broker *b;
    struct repeater repeater;
    pthread_mutex_t working; /* held by the revive thread during a step, and for retention; guards all up to `lock` */
    bool current;            /* the checkpoints were loaded, and this broker has led its group since */
    struct put_batch *batch;
    struct retry_mover *mover;
    struct open_checkpoints open;
    struct revive_queue queues[REVIVE_QUEUES_MAX];
    /* number of queues to read: reviveQueueNum, or more if it was greater before and the other queues have records */
    int32_t count;
    int64_t pending_end; /* end of the log when the pending offsets were taken; 0: there are none */
    /* Lowest log offset of the messages that were stored again before that time, and since; INT64_MAX: none. They are
     * needed until their copies are confirmed. */
    int64_t pending_from, stored_from;
    int64_t loaded_end, loaded_ms; /* end of the log, and monotonic time, at pop_revive_load */
    int64_t kept_end;              /* end of the log after the last pop_revive_store_anew */
    struct buf record, body, properties, topic;
    struct arena arena;
    bool failed; /* memory has run out, or a message could not be stored: try again later */
    bool loading;
    /* time when consumer offsets were last saved before this start, or before this broker became master */
    int64_t offsets_saved;
    int64_t next_compare; /* monotonic time */
    pthread_mutex_t lock;
    struct list acked; /* acknowledgements from pop_revive_acked (struct heard_acks); guarded by the lock */
};

/* ---- pop_revive.c ---- */

/* Reads all queues of the revive log. Returns true if there is more to read. */
bool revive_follow(struct pop_revive *r);
void revive_add_in_flight(const struct pop_revive *r, const struct pop_key *k, int64_t more);

/* ---- pop_redeliver.c ---- */

/* Stores the messages of the checkpoints that are due in their groups' retry topics. */
void revive_due(struct pop_revive *r);
/* Returns whether the topic or the group of a pop was deleted after its checkpoint, which is at this log offset. */
bool revive_is_deleted(const struct pop_revive *r, const struct pop_key *k, int64_t log_offset);
/* Reads message i of a checkpoint into r->record: its copy, or from the broker that has it. */
MUST_USE enum read_verdict revive_read(struct pop_revive *r, const struct open_checkpoint *o, uint32_t i,
                                       struct msg_view *v);
/* The same without the state of the thread, for any that may block. */
MUST_USE enum read_verdict revive_read_into(struct broker *b, const struct pop_checkpoint *c, const int64_t *copies,
                                            uint32_t i, struct buf *record, struct msg_view *v);

/* ---- pop_keep.c ---- */

/* Stores old open checkpoints again at the end of the revive log. Otherwise the thread's offset would stay before them,
 * and a restart would have to read everything after them. */
void revive_rewrite_oldest(struct pop_revive *r);

#endif
