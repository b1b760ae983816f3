/*
 * A queue that this member of the group has now, with the fetched messages that are not consumed yet, in order. The
 * offset saved for the group is that of the first such message, whatever was consumed after it, so that no message is
 * lost.
 *
 * Ownership: from queue_join to the end of queue_leave. Threads: the event loop, except for members marked "any".
 */
#ifndef CROCKET_SDK_CONSUMER_PROCESS_QUEUE_H
#define CROCKET_SDK_CONSUMER_PROCESS_QUEUE_H

#include "base/list.h"
#include "os/workers.h"
#include "sdk/consumer/pop_acks.h"
#include "sdk/core/core.h"
#include "sdk/message.h"

struct consumer_subscription;
struct keys;
struct lease;

/* A fetched message. */
struct held_message {
    struct list node; /* entry in the queue's list of messages */
    struct process_queue *q;
    crocket_message *m;
    /* A static topic's message as its handler got it, without the body, for retries (retry.c); otherwise NULL. */
    crocket_message *original;
    /* Offset in the queue. That of the message (m) changes if the application sends it again. */
    int64_t offset;
    struct net_timer again; /* timer for the next call of the handler */
    enum {
        HELD_WAITING, /* waits for a handler */
        HELD_BEHIND,  /* waits for an earlier message with its sharding key */
        HELD_BUSY,    /* a handler has the message, or it is being sent back to the broker */
        HELD_PENDING, /* the application will report the result with crocket_consumed */
    } state;
    bool stale;       /* removed from its queue */
    bool is_of_batch; /* it shares its record, and so its offset id, with other messages */
    /* The application has polled it, but later polls do not confirm it: it was taken (crocket_take), or has failed. */
    bool open;
    int32_t level;       /* delay level of the retry, as for retry_send_back */
    int32_t compression; /* bits of the system flag, if the body cannot be decompressed and is kept as it came */
    int64_t come_ms;
    struct lease *lease;  /* of a popped message; otherwise NULL */
    uint64_t key;         /* hash of the sharding key, with orderly=key */
    struct list key_node; /* entry in the queue's keys; zeroed if it has none */
    char *reason;         /* why handling it has failed the last time; may be NULL */

    /* Members for calling the handler: */
    union {
        struct work work;
        struct core_callback callback;
    } run;
    struct held_message *next; /* next message in the list of those that handlers have finished */
    atomic_bool skip;          /* set by any thread: do not call the handler */
    /* Time from which consumeTimeout runs; 0: no handler was called, or the result is known; less: see
     * handle_withdraw. Used on any thread. */
    _Atomic int64_t begun_ms;
    int result;
};

struct process_queue {
    struct list node; /* entry in the consumer's list of queues */
    crocket_consumer *k;
    struct consumer_subscription *topic;
    const crocket_queue *queue;
    struct core_asked *asked; /* request of an operator to pass a single message to the handler; otherwise NULL */
    struct list calls;
    struct net_timer again; /* timer for the next step after a pause */

    struct list held;
    int64_t count, bytes;
    int64_t next_offset; /* offset for the next pull; -1 while the first offset is not known */
    int64_t end_offset;  /* end of the queue, as far as known */
    int64_t start;       /* where a new group begins, if it has no saved offset */
    int64_t polled;      /* offset of the first message that the application has not yet confirmed, with crocket_poll */
    int64_t saved;       /* offset saved on the broker; -1: none */
    int64_t given;       /* offset of the last message that the application has fetched */
    int64_t saving_offset;
    /* The consumer's `commits` when the open save began, and at the last moment whose offset is known to be saved. */
    int64_t saving_commit, saved_commit;

    struct server *server; /* server of the last request */

    struct waiting_acks acks;
    int extra_pops;           /* open beside the long poll, for which `pulling` stands */
    int pop_credit;           /* how many more pops the responses from a backlog allow */
    struct list hungry;       /* entry in intake.hungry */
    int32_t reserved;         /* room for what the open pop may bring */
    int32_t link_room;        /* how many messages the link carries in a few seconds; 0: not known yet */
    int64_t hidden_ms;        /* when the open pop has hidden its messages; 0: not known, because it may wait */
    bool is_drained;          /* the last pop has left no message at the broker */
    bool lacks_notifications; /* the server has refused one, as RocketMQ's proxy does */

    bool pop; /* the queue is consumed by pop.c, without offsets */
    bool pulling, full, paused, saving;
    bool leaving;      /* the queue is being given to another member */
    bool unsaved;      /* saving the offset failed while the queue was leaving */
    int busy;          /* number of messages that are HELD_BUSY, or stale and not freed yet */
    int64_t broker_id; /* replica from which the broker wants the queue to be read */
    int64_t pulled_ms, consumed_ms, pause_ms, left_ms;
    bool broker_unpacks; /* a compressed batch could not be unpacked here */
    bool is_slow;        /* the response to the last pull took long */
    int idle;            /* successive pulls that were answered at once, without messages */

    /* Members for consuming in order: */
    struct net_timer renew;
    bool locked, locking; /* locking: a request for the lock is open, so the broker may grant it at any time */
    int64_t locked_ms, asked_ms;
    _Atomic int64_t lock_end_ms; /* no handler may begin from then on; read on any thread */
    struct keys *keys;           /* with orderly=key; otherwise NULL */
    bool awaits_lock;            /* it was the turn of some keys while the lock was not held */
};

struct queue_limits {
    /* Limits on fetched messages; span: difference between the highest and the lowest offset, 0: unlimited. */
    int64_t messages, bytes, span;
};

void process_queue_init(struct process_queue *q);
void process_queue_add(struct process_queue *q, struct held_message *h);
/* Puts a message in front of the others. The caller has set h->offset. */
void process_queue_add_first(struct process_queue *q, struct held_message *h);
/* Puts a message that was removed back in its place. The caller has set h->offset. */
void process_queue_put_back(struct process_queue *q, struct held_message *h);
void process_queue_remove(struct process_queue *q, struct held_message *h);
/* Returns whether a limit is reached, so that no more messages are fetched. */
bool process_queue_is_full(const struct process_queue *q, const struct queue_limits *limits);
/* Returns how many more messages a queue that is not full can take within the limits on number and span. */
int64_t process_queue_room(const struct process_queue *q, const struct queue_limits *limits);
/* Returns the offset up to which all messages have been consumed; -1 while unknown. */
int64_t process_queue_offset(const struct process_queue *q);

#endif
