/*
 * Sending: a producer's message is checked, gets further properties, and is added to the batch that the event loop
 * appends at the end of its round. The producer gets the result after that or, if it wants that, once the message is
 * durable.
 *
 *   send_start      checks the message (send_check.c), and whether this broker owns its queue (topic/queue_owner.h)
 *                   if it has to wait for a delay level, a delivery time or the end of its transaction, changes it for
 *                   a system topic (send_redirect.c)
 *                   adds it to the batch of the loop's round
 *   end of round    calls done(), or parks the message until it is durable (send_done.c)
 *
 * Copies from another cluster skip the checks for producers (send_copies.c).
 *
 * A batch for an ordinary topic is stored as single messages; a batch topic keeps it as one record (send_batch.c).
 *
 * Ownership: a send_op is the caller's. After a send_start that returned true it must not be moved or freed until
 * done().
 * Threads: the loop's own.
 */
#ifndef CROCKET_BROKER_SEND_SEND_H
#define CROCKET_BROKER_SEND_SEND_H

#include "base/buf.h"
#include "broker/access/caller.h"
#include "broker/loop/loop_put.h"
#include "broker/topic/queue_ref.h"

struct send_args {
    struct str topic;
    struct str default_topic; /* if the topic does not exist, it is created with the settings of this one */
    int32_t default_topic_queue_nums;
    struct str properties;
    struct str body;
    struct queue_ref queue;
    int32_t flag, sys_flag;
    /* retries so far, and their maximum, for a message that a consumer could not process; negative maximum: the group's
     * setting */
    int32_t reconsume_times, max_reconsume_times;
    int64_t born_time;
    bool unit_mode;
    bool batch;      /* the body holds several messages */
    bool stays_here; /* store it even if the topic is drained: it was forwarded here, or no other broker takes it */
    bool is_resent;  /* a dead letter that an operator returns to its group */
    bool is_from_other_region; /* forwarded by the former primary region of a mirrored topic */
    /* The frontend itself forwards the request to the master or to the new broker of a queue, with its signature. */
    bool is_relayed_by_caller;
    bool is_one_way; /* nobody reads the result, so it waits for neither the disk nor the replicas */
};

/* Result of a send. Its pointers are valid during done() only. */
struct send_result {
    /* NULL: stored. FLUSH_DISK_TIMEOUT: stored, but perhaps not on the disk yet. FLUSH_SLAVE_TIMEOUT: not on enough
     * replicas. */
    const struct refusal *refusal;
    struct str message_ids; /* one message id, or those of a batch separated by commas */
    int32_t queue_id;
    int64_t queue_offset;      /* queue offset of the message, or of the first one of a batch */
    struct str transaction_id; /* the producer's own id (UNIQ_KEY); null for a batch of several messages */
    struct str batch_id;       /* UNIQ_KEY of a batch that is stored as one record; otherwise null */
    struct str broker;         /* name of the broker that has stored it; null: this replica group has */
    struct str recall_handle;  /* handle to recall a message that waits for its delivery time; otherwise null */
    /* After a move, the queue that queue_offset belongs to. Without a broker: queue_id, where the producer has sent it. */
    struct queue_holder stored_in;
    /* For a message that is stored with a refusal (ha/unconfirmed.h): */
    bool is_at_risk;
    int64_t log_end; /* log offset behind it; 0: it is on another broker */
};

struct send_op {
    struct loop_put put;
    /* Called exactly once, with the result. */
    void (*done)(struct broker_loop *bl, struct send_op *op, const struct send_result *r);
    /* Internal: the caller does not use the members below. */
    struct topic *topic;
    struct topic *half_of;        /* for a half message: topic in which it appears after the commit; otherwise NULL */
    struct topic *dead_letter_of; /* for a retry that becomes a dead letter: see put_origin; otherwise NULL */
    int32_t queue_id;
    bool wait_durable, inner_batch;
    uint32_t id_len;
    char id[64]; /* the message's UNIQ_KEY */
    /* for a message with a delivery time: topic to which it is delivered at timed_ms; otherwise NULL */
    struct topic *timed;
    int64_t timed_ms;
    int64_t queue_offset; /* queue offset of the stored message, kept until the send ends */
    int64_t came_ns;
    /* message ids for the result; the memory is used again by the next send with this op, and freed by send_op_free */
    struct buf ids;
    /* The members below are used if the topic has queues on several brokers. */
    struct queue_at at;
    void (*asked_done)(struct broker_loop *bl, struct send_op *op, const struct send_result *r);
};

/* Starts a send. The caller sets op->done; all other members must be zero, or as an earlier send has left them. Returns
 * false if refused: op can then be used again, and no->owner says whether another broker may take the message. */
bool send_start(struct broker_loop *bl, const struct caller *c, const struct send_args *a, struct send_op *op,
                struct refusal *no);

/* Messages copied from another cluster. */
struct send_copies_args {
    struct str topic;
    int32_t queue_id;
    int64_t queue_offset; /* offset that the first message has to get: if the queue ends elsewhere, none is stored.
                             Or COPY_ANYWHERE */
    struct str records;   /* consecutive records, as in the answer to a pull */
    int64_t epoch;        /* of the topic, as the mirror knows it */
};
/* Like send_start, for copies. The refusal, also that of op->done(), is ILLEGAL_OPERATION if the queue ends
 * elsewhere. */
bool send_copies(struct broker_loop *bl, const struct caller *c, const struct send_copies_args *a, struct send_op *op,
                 struct refusal *no);

/* Counts a send that was refused before send_start was called. Not for sends that are then forwarded to another broker.
 * text: reason, may be null. */
void send_refused(struct broker_loop *bl, enum refusal_code code, struct str text);
/* Frees the buffers of the op, not the op itself. */
void send_op_free(struct send_op *op);

#endif
