/*
 * State of sending and pulling, one struct for each event loop: the batch of messages to append, sends that wait for
 * the disk, pulls that wait for messages, and a cache of topics.
 *
 * In each round of the loop, send handlers encode messages into the batch. At the end of the round the batch is
 * appended as a whole, and the sends are answered, or parked until their messages are durable. Queues with new messages
 * wake waiting pulls.
 *
 * Ownership: belongs to the broker. Threads: the loop's own, except where noted.
 */
#ifndef CROCKET_BROKER_LOOP_BROKER_LOOP_H
#define CROCKET_BROKER_LOOP_BROKER_LOOP_H

#include "base/arena.h"
#include "base/map.h"
#include "broker/broker_int.h"
#include "broker/loop/catch_up.h"
#include "broker/loop/loop_put.h"
#include "broker/loop/loop_waiter.h"

struct broker_loop {
    struct broker *broker;
    struct net_loop *loop;
    struct net_hook hook;
    struct store_batch *batch;
    struct store_batch *next_batch; /* takes the place of `batch` while that is being committed */
    struct buf scratch;             /* buffer for the properties of the current message */
    struct arena arena;             /* memory of the current request */
    struct buf stamp[2]; /* properties added to every message: region, trace switch, cluster. Index: the trace switch */
    struct topic **topics; /* those that were looked up last, by the hash of their names */
    struct loop_put *parked_first, **parked_last;
    /* number of parked messages; read by the flusher to see whether it has to wake the loop */
    atomic_uint parked_count;
    struct net_task flushed_task;
    atomic_bool flushed_posted;
    struct net_timer park_timer;
    /* Messages on their way to another master, in the order of the calls of loop_put_away. */
    struct list away;
    struct net_timer away_ended;
    bool away_begins; /* loop_put_away is running */
    /* Records of acknowledgements and grants that are still being filled (struct loop_waiter). They are woken before
     * `batch` is committed, and add themselves to it. */
    struct list acks;
    struct list paused; /* struct loop_waiter */
    struct net_timer pause_timer;
    uint32_t random;
    struct stats_item *puts, *gets;
    struct catch_up catch_up;
    struct overload *overload;
    struct send_counts *sends;
    /* when the sends that are being answered ended: read from the clock once for all of them; 0: not read yet */
    int64_t answered_ns;
};

struct broker_loop *broker_loop_new(struct broker *b, struct net_loop *loop);
void broker_loop_free(struct broker_loop *bl); /* call after the loops have stopped */

uint32_t broker_loop_random(struct broker_loop *bl);
/* Wakes the waiter after this time, or earlier. */
void broker_loop_pause(struct broker_loop *bl, struct loop_waiter *w, int64_t ms);

/* Waits until all sends that were checked before a change of a topic are in the log. Blocks, so not for event loops. */
void broker_loops_settle(struct broker *b);

/* Returns the end of the part of the log that is synced (with synchronous flush) and on enough replicas (with
 * synchronous replication). Any thread. */
int64_t broker_safe_end(const struct broker *b);
/* Returns whether sends have to wait for the disk or for replicas. */
static inline bool broker_promises(const struct broker *b)
{
    /* With a controller also after this broker has stopped being master: earlier sends may still wait for replicas. */
    return store_sync_flush(b->store) || broker_is_sync_master(b) || b->epochs;
}
/* Answers the parked sends whose messages have become durable. Any thread. */
void broker_loop_flushed(struct broker_loop *bl);
/* The same for the flusher, which may run the loop's round itself. It must hold no lock, as a round can append. */
void broker_loop_flushed_near(struct broker_loop *bl);
/* Parks p until the log is durable up to end_offset. It waits for the disk at most syncFlushTimeout, and for replicas at
 * most slaveTimeout, both from now. */
void broker_loop_park(struct broker_loop *bl, struct loop_put *p, int64_t end_offset);

#endif
