/*
 * The record of a group's first offset in a queue (pop_log.h), until it is as safe as an acknowledged message. The group's
 * pulls, pops and lite pops of that queue pause so long (queue_read_pause_at). Any other offset that a failover loses only
 * repeats messages; without this one the group is new again, and begins at a later end of the queue.
 *
 * Threads: event loops.
 */
#ifndef CROCKET_BROKER_LOOP_START_RECORDS_H
#define CROCKET_BROKER_LOOP_START_RECORDS_H

#include "broker/group/subscription_group.h"
#include "broker/loop/loop_put.h"
#include "broker/loop/queue_read.h"

struct start_records *start_records_new(void);
void start_records_free(struct start_records *s);

/* Adds the record to the loop's batch. If it cannot be stored, reads do not wait: a full disk must not stop consumers. */
void start_record_add(struct broker_loop *bl, struct group *g, const struct cq *q, const struct store_msg *record);

bool start_record_lookup(struct broker *b, const struct queue_read *read, const struct cq *q);
static inline bool start_record_is_pending(struct broker *b, const struct queue_read *read, const struct cq *q)
{
    return __builtin_expect(atomic_load(&read->group->start_records) != 0, 0) && start_record_lookup(b, read, q);
}

#endif
