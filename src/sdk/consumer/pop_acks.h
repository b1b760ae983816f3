/*
 * Acknowledgements of popped messages that wait for the response to an earlier one, and then leave in one request. Each
 * request is a record in the log of all replicas, so this saves most of the brokers' work under load. An acknowledgement
 * never waits while none is in flight.
 *
 * Ownership: part of struct process_queue. Threads: the event loop.
 */
#ifndef CROCKET_SDK_CONSUMER_POP_ACKS_H
#define CROCKET_SDK_CONSUMER_POP_ACKS_H

#include "base/list.h"
#include "base/str.h"

enum { ACKED_POPS_MAX = 16 };

/* Acknowledged messages that one pop has taken from one queue. */
struct acked_pop {
    int64_t start_offset, pop_time, invisible_ms;
    int32_t revive_queue, queue_id;
    uint64_t offsets; /* bit n: the message at start_offset + n */
};

struct waiting_acks {
    struct list calls; /* requests in flight */
    /* Whether the broker knows BATCH_ACK_MESSAGE: older ones and RocketMQ's proxy do not. */
    enum { BATCHES_UNKNOWN, BATCHES_ASKED, BATCHES_WORK, BATCHES_REFUSED } batches;
    size_t count;
    struct acked_pop pops[ACKED_POPS_MAX];
};

struct process_queue;
struct rem_command;

/* Keeps an acknowledgement for the next request. False: the caller has to send it alone, as a call of acks.calls that
 * ends with acks_answered. */
bool acks_keep(struct process_queue *q, struct str handle);
void acks_answered(void *queue, const struct rem_command *answer, const char *why);
/* Sends those that wait. */
void acks_flush(struct process_queue *q);
/* Cancels the requests in flight. A commit that waits for one of them fails, as it cannot learn the result. */
void acks_forget(struct process_queue *q);

#endif
