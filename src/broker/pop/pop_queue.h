/*
 * State of pops in memory: for each topic and group, and each queue, the next offset, the event loop that is popping
 * the queue, and the number of messages in flight. A group's retry topics have entries of their own.
 *
 * One event loop at a time pops a queue, until the checkpoints of its pops are in the log. Only then is the group's
 * offset committed, so it never passes a message whose checkpoint could still be lost.
 *
 * Ownership: entries live until pop_table_free. Threads: any.
 */
#ifndef CROCKET_BROKER_POP_POP_QUEUE_H
#define CROCKET_BROKER_POP_POP_QUEUE_H

#include "broker/pop_records/pop_order.h"
#include "message/pop_handle.h"
#include <pthread.h>
#include <stdatomic.h>

enum pop_counter { POP_GOT_NUMS, POP_GOT_SIZE, POP_CK_NUMS, POP_ACK_NUMS, POP_COUNTERS };

struct broker;
struct stats_item;
struct group;
struct pop_group;
struct cq;
struct wait_lists;

struct pop_queue {
    struct pop_group *group;
    int32_t id;
    /* Numbers of popped messages that are neither acknowledged nor revived. inflight: changed at once by each pop and
     * acknowledgement; logged: computed from the revive log a moment later. If they differ for long, `logged` is right
     * (pop_revive.c). */
    _Atomic int64_t inflight, logged;
    int64_t looked[2];  /* inflight and logged at the last comparison; used by the thread that reads the revive log */
    atomic_int waiting; /* pops that wait for this queue only */
    _Atomic(struct cq *) followed; /* its arrivals wake the group (pop_watch); NULL: not yet */
    /* protects the members below */
    pthread_mutex_t lock;
    int owner;        /* number of the event loop that pops this queue now; -1: none */
    uint32_t pending; /* number of checkpoints for messages of this queue that are not in the log yet */
    int64_t next;     /* offset of the next pop; valid while pending > 0 */
    uint64_t refused; /* bit mask of loops that found the queue busy */
    struct pop_order order;
    /* End of the log when messages were last taken, which tells them from those of a topic or group deleted since. Set
     * without the lock, by the loop that pops this queue. */
    _Atomic int64_t taken_at;
};

struct pop_group {
    struct str topic, group; /* NUL-terminated */
    enum pop_kind kind;
    /* the group's settings; only for a normal topic, set by the first pop */
    _Atomic(struct group *) config;
    /* for a normal topic: entries of the group's retry topics, by kind; [POP_NORMAL] is unused */
    struct pop_group *retry[POP_RETRY_V2 + 1];
    atomic_int waiting;                                  /* number of pops that wait for messages of any queue */
    _Atomic(struct stats_item *) counters[POP_COUNTERS]; /* statistics, each looked up when it is first needed */
    /* only for a normal topic: monotonic time of the last pop, to within POP_NOTE_MS; 0: there was none */
    _Atomic int64_t popped_ms;
    atomic_bool pops_in_order;
    /* Pops that have taken messages since popped_ms, and successive ones that took only retries. Both stop at a limit. */
    atomic_int recent_pops, retry_pops;
    /* hash of the last filter that was noted (client/member_filters.h), and in the low half the second until which it counts */
    _Atomic uint64_t noted_filter;
    pthread_mutex_t lock;
    struct pop_queue **queues;
    int32_t queue_count;
    struct wait_lists *holds; /* waiting pops; only for a normal topic */
    /* One bit for each idle queue: the group has consumed it to its end. The first word is here, the others come with
     * the entry of a higher queue. */
    _Atomic uint64_t idle;
    _Atomic(_Atomic uint64_t *) more_idle;
    _Atomic uint64_t rewinds; /* the value of offset_rewinds() for which the bits are valid */
};

struct pop_table;

/* Creates the table. The broker b is used only later, by pops that wait. */
struct pop_table *pop_table_new(struct broker *b);
void pop_table_free(struct pop_table *t);

/* Finds the entry of a topic and group; `create`: adds it if there is none. Returns NULL if there is none, or if out of
 * memory. */
struct pop_group *pop_table_group(struct pop_table *t, struct str topic, struct str group, bool create);
struct pop_queue *pop_group_queue(struct pop_group *g, int32_t queue_id, bool create);
/* Finds the entry of a queue. Returns NULL if the queue was never popped. */
struct pop_queue *pop_table_queue(struct pop_table *t, struct str topic, struct str group, int32_t queue_id);
void pop_table_each(struct pop_table *t, void (*fn)(void *arg, struct pop_queue *q), void *arg);

/* Returns the word that has the idle bit of a queue, number queue_id % 64. Never NULL for a queue that has an entry. */
_Atomic uint64_t *pop_idle_word(struct pop_group *g, int32_t queue_id);
/* Returns the first queue from `first` on that is not idle; `end` or more if there is none before that. */
int32_t pop_group_next(struct pop_group *g, int32_t first, int32_t end);
/* Clears the idle bits of a normal topic and its retry topics if they are of another value of offset_rewinds(). */
void pop_group_refresh(struct pop_group *g, uint64_t rewinds);

/* Reserves the queue for pops of this event loop. Returns false if another loop is popping it; that loop wakes this one
 * when it has finished. */
bool pop_queue_enter(struct pop_queue *q, unsigned loop);
/* Records that a checkpoint for messages up to `next` is being stored. */
void pop_queue_put(struct pop_queue *q, int64_t next);
/* Records that a checkpoint was stored or, with ok false, could not be stored: the next pop then begins at its `start`
 * again. Returns true if no other checkpoint is being stored: the caller then commits *commit as the group's offset. */
bool pop_queue_done(struct pop_queue *q, bool ok, int64_t start, int64_t *commit);
/* Releases the queue unless checkpoints are still being stored. Returns a bit mask of the loops to wake. */
uint64_t pop_queue_leave(struct pop_queue *q);
/* Skips the messages before `next`, which the group's filter refuses. Returns true if no checkpoint is being stored:
 * the caller then commits `next` as the group's offset. */
bool pop_queue_skip(struct pop_queue *q, int64_t next);
/* Returns the offset where the next pop begins, given the group's committed offset. */
int64_t pop_queue_start(struct pop_queue *q, int64_t committed);

#endif
