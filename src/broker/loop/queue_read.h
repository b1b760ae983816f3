/*
 * The read of a pull, pop or lite pop, which may have to wait. Whatever it waits for, it then runs again from the
 * beginning (read_ops.run), or is dropped if its client has gone.
 *
 *   queue_read        reads; the status GET_COLD means that messages have to be brought into memory first
 *   queue_read_pass   lets a group pass expired or damaged messages, through the discard journal
 *   queue_read_later  waits for the disk, on a separate thread, or for the journal
 *   queue_read_wait   waits for new messages, in a list (wait_list.h), until its time is up
 *
 * Ownership: a queue_read is part of a pull or pop, and must not be moved or freed while it waits. Threads: the loop's,
 * except where noted; functions cold_readers_... on the thread that starts and ends the broker.
 */
#ifndef CROCKET_BROKER_LOOP_QUEUE_READ_H
#define CROCKET_BROKER_LOOP_QUEUE_READ_H

#include "broker/filter/message_filter.h"
#include "broker/loop/loop_waiter.h"
#include "message/batches_taken.h"
#include "net/conn.h"
#include "net/loop.h"
#include "net/output_budget.h"
#include "os/workers.h"
#include "store/store.h"

struct group;
struct lane_reader;
struct queue_read;
struct refusal;

struct read_ops {
    bool (*alive)(struct queue_read *q); /* returns whether the client still waits for the result */
    void (*run)(struct queue_read *q);   /* reads again, then ends the pull or pop, or lets it wait again */
    void (*drop)(struct queue_read *q);  /* ends it without a result */
};

/* Takes a read out of the list in which it waits. Returns false if another thread has done that, and posted it. */
typedef bool read_leave_fn(struct queue_read *q);

/* What the rules of a group (read_hold.h) have done since a read last began to run. */
struct read_hold {
    unsigned rules, reasons; /* bits of enum hold_reason: the rules that are on; those that hold it back */
    int64_t again_ms;
    bool wants_commit;
    bool has_read;      /* it has found messages */
    uint32_t paid;      /* messages that it has paid for in advance */
    struct group *base; /* the base group of a lane, if that has a rate */
    uint32_t base_paid;
};

struct queue_read {
    struct broker_loop *bl;
    struct group *group;
    struct str topic;    /* to which the group subscribes; null for lite topics */
    bool is_pull, peeks; /* peeks: a tool reads, so no rule of the group applies */
    enum batches_taken takes;
    const _Atomic int64_t *in_flight; /* popped messages of the queue that is being read; may be NULL */
    struct net_ref conn;              /* of the client */
    struct net_room_wait room;
    struct read_hold hold;
    const struct read_ops *ops;
    struct loop_waiter waiter;
    struct net_timer timer;
    read_leave_fn *leave;
    bool woken, timed_out; /* why it runs again after queue_read_wait */
    /* It would take any message that the others in its list with this flag would. Once one of them finds nothing, the
     * rest need not run. */
    bool takes_any;
    struct message_filter filter;
    struct lane_reader *lane; /* result of lane_note; NULL: the group has nothing to do with lanes */
    uint32_t max_count, max_bytes;
    /* result of consume_rights() before the request was checked, to notice later that a right was removed */
    uint32_t rights;
    /* The members up to `offset` describe the first message that was not in memory. */
    /* is_cold: the last read found messages that are not in memory; is_far: they are in tiered storage. */
    bool is_cold, is_far;
    struct cq *queue;
    int64_t offset;
    unsigned tries;       /* number of attempts to bring the messages into memory */
    int64_t far_until_ms; /* time until which to wait for tiered storage; 0: it was not needed yet */
    bool is_paused;       /* the last read cannot go on yet, and has to be repeated after a pause */
    int64_t paused_ms;    /* time of the first pause since queue_read_wait; 0: there was none */
    struct work work;     /* brings the messages into memory on another thread */
    struct net_task task; /* continues the read on its event loop */
};

/* Prepares a read for waiting; q->bl is set. */
void queue_read_init(struct queue_read *q, const struct read_ops *ops);

/* Reads messages from the offset on. Waits for the disk only if queue_read_later has brought them into memory three
 * times, and they were evicted each time before they could be read. */
void queue_read(struct queue_read *q, struct cq *from, int64_t offset, uint32_t max_count, struct get_result *out);
/* Lets a group pass the gap at which a read has stopped, if there is one. Until the discard journal has it, the result is
 * changed to GET_COLD at the beginning of the gap. group empty: a tool that only displays messages. */
void queue_read_pass(struct queue_read *q, struct str group, struct cq *from, struct get_result *r);
/* Remembers which messages a read from `offset` has given to a group, or has filtered out (offset/offset_reads.h). */
void queue_read_note(const struct queue_read *q, struct str group, const struct cq *from, int64_t offset,
                     const struct get_result *r);
/* Has queue_read_later repeat the read after a pause. */
void queue_read_pause_at(struct queue_read *q, struct cq *from, int64_t offset);
/* Brings the messages into memory that queue_read did not find there, or pauses, then runs it again. wait_ms: how long
 * the client waits. Returns false if tiered storage or the discard journal has not answered within that time. */
bool queue_read_later(struct queue_read *q, int64_t wait_ms);
/* Adds the read to a list, in front of `before`, for at most this time. leave NULL: only its loop uses the list. */
void queue_read_wait(struct queue_read *q, struct list *before, int64_t ms, read_leave_fn *leave);
/* Runs a read again that was taken off its list. */
void queue_read_wake(struct queue_read *q);
/* Runs a read again in the next round of its loop. It must not be in a list. Any thread. */
void queue_read_post(struct queue_read *q);
/* Refuses a read of a broker that stops. Go's client and Java's 4.9 do not notice that a connection closes, and would wait
 * for their timeout. After an empty result they would send the next request at once; after an error they pause. */
bool queue_read_refuse_at_stop(struct refusal *no);
/* Drops the reads of a list. Call when the loops have stopped. */
void queue_reads_drop(struct list *reads);

/* Starts the threads that bring messages into memory. End them with workers_stop. */
struct workers *cold_readers_new(unsigned threads, struct err *err);
/* Drops the reads that still wait for the disk. Call after the loops have stopped. */
void cold_readers_free(struct workers *readers);

#endif
