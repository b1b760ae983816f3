/* What pops from queues and from lite topics share: their state in the broker, and the way into the revive log. */
#ifndef CROCKET_BROKER_POP_RECORDS_POP_LOG_H
#define CROCKET_BROKER_POP_RECORDS_POP_LOG_H

#include "broker/loop/broker_loop.h"
#include <stdatomic.h>

struct group;

enum { FIRST_OFFSETS_QUEUE = 0 }; /* of the revive log */

/* State shared by all pops of a broker. */
struct pop_state {
    struct pop_table *table;
    struct topic *_Atomic revive_topic; /* changes only while the broker is a slave */
    atomic_uint next_revive_queue;
    atomic_int waiting; /* number of waiting pops and notifications */
    struct stats_item *checkpoints, *acks;
    struct pop_loop *loops;       /* one struct for each event loop */
    struct written_acks *written; /* pop/ack_record.h */
    _Atomic uint64_t order_changes;
    uint64_t order_saved; /* order_changes when consumerOrderInfo.json was last saved */
    char *order_path;
};

/* State of the pops on one event loop. */
struct pop_loop {
    struct buf body, properties; /* buffers for the checkpoint or acknowledgement being encoded */
};

struct pop_loop *pop_loop_of(struct broker_loop *bl);
/* Prepares the record m for a queue of the revive log. Returns false if there is no such queue. */
bool pop_log_record(struct broker *b, int32_t revive_queue, const struct msg *m, struct store_msg *out);
/* Notes and returns the first offset of a group that does not ask for the first message. Offsets are saved and replicated
 * only after some time, and a group that had lost this one would begin at a later end of the queue. So it also goes into
 * the revive log (pop_record.h), and reads wait for it (start_records.h). Call on the loop. */
int64_t pop_first_offset(struct broker_loop *bl, struct group *g, struct cq *q, int64_t offset);
/* Logs the first offset of a group that pulls, for the same reason. */
void pop_log_first_pull(struct broker_loop *bl, struct group *g, struct cq *q, int64_t offset);

#endif
