/*
 * Acknowledgements of popped messages, and changes of their invisible time. Both are stored as records in the revive
 * log before done() reports the result. Those of ordered and lite pops are grants (grant/grant_log.h).
 *
 * Ownership: a pop_ack_op is the caller's. After a call that returned true it must not be moved or freed until done().
 * Threads: the loop's own.
 */
#ifndef CROCKET_BROKER_POP_POP_ACK_H
#define CROCKET_BROKER_POP_POP_ACK_H

#include "broker/access/caller.h"
#include "broker/loop/loop_put.h"
#include "broker/pop_records/popped_message.h"

/* Messages of one queue, received with one pop. */
struct popped_messages {
    struct pop_key key; /* an empty topic or group leads to MESSAGE_ILLEGAL */
    int32_t revive_queue;
    const int64_t *offset;
    size_t count; /* offsets after the first POP_MAX_MESSAGES are ignored */
};

struct pop_ack_op {
    /* Set by the caller. Called once, possibly within the call that starts the request. */
    void (*done)(struct broker_loop *bl, struct pop_ack_op *op, const struct pop_ack_result *r);
    /* Internal: the caller does not use the members below. */
    struct loop_put put;
    uint32_t records; /* number of the request's records that are not in the log yet, plus one until all are added */
    enum put_status failure;
    int64_t log_end;
    struct pop_ack_result result;
};

/* Acknowledges one message. Returns true if done() is or will be called, and false if refused: op can then be used
 * again. */
bool pop_ack(struct broker_loop *bl, const struct caller *c, const struct popped_message *m, struct pop_ack_op *op,
             struct refusal *no);
/* Acknowledges several messages. Messages that do not exist any more, or never did, are ignored. */
bool pop_ack_batch(struct broker_loop *bl, const struct caller *c, const struct popped_messages *batch, size_t n,
                   struct pop_ack_op *op, struct refusal *no);
/* Changes the invisible time of a message: it is delivered again invisible_ms from now. suspend: the consumer has only
 * postponed the message, so this does not count as a retry; a lite topic delivers no other message before that time. */
bool pop_change_invisible(struct broker_loop *bl, const struct caller *c, const struct popped_message *m,
                          int64_t invisible_ms, bool suspend, struct pop_ack_op *op, struct refusal *no);

/* Checks topic, queue and offset of a message whose receipt handle cannot be parsed. Java's broker checks these before
 * the handle, so it reports their errors first. end: accept also the offset after the last message, as acknowledgements
 * do. */
bool pop_message_exists(struct broker_loop *bl, struct str topic, int32_t queue_id, int64_t offset, bool end,
                        struct refusal *no);

#endif
