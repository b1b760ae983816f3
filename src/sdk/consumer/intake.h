/*
 * How many popped messages a member holds, and when each one may begin.
 *
 * It holds as many as it handles at a time, plus as many as it has finished quickly in the last second. So a member with
 * slow handlers leaves the backlog to the others, and one with fast handlers never waits for a broker.
 *
 * Ownership: part of the consumer. Threads: the event loop.
 */
#ifndef CROCKET_SDK_CONSUMER_INTAKE_H
#define CROCKET_SDK_CONSUMER_INTAKE_H

#include "sdk/consumer/lease.h"

struct intake {
    int64_t at_once;            /* see crocket_set_at_once; 0: not set */
    bool has_pending;           /* a handler has returned without a result */
    bool has_crashed;           /* see crocket_consumer_crashed */
    int64_t leases[LEASE_DONE]; /* their number in each stage */
    struct list waiting;        /* struct lease, oldest first */

    int64_t queues;     /* that pop, and are not leaving */
    int64_t reserved;   /* room for what the open pops may bring: the sum of process_queue.reserved */
    struct list hungry; /* queues that wait for room, in turn */

    int64_t second, quick, quick_before; /* messages that were finished quickly in this second, and in the one before */

    struct lease *alone; /* the message that runs alone, or waits to; NULL: none */
    enum { ALONE_UNNOTED, ALONE_NOTING, ALONE_NOTED, ALONE_REVOKING } note;
    int64_t alone_ms; /* when the lone run last got a step further */
    bool lets_fill;   /* a lone run was given up, and none begins before the next result */
    bool is_filling;  /* this member's part of alone_count_filling */
    int64_t suspects; /* leases that have to run alone */
    int64_t counted;  /* this member's part of alone_count_running */
    struct net_timer go_on;
};

void intake_init(struct intake *in);
void intake_end(crocket_consumer *k);

/* ---- messages ---- */

/* Takes a message that has just been popped. */
void intake_add(struct held_message *h);
void intake_move(struct lease *l, enum lease_stage to);
bool intake_may_begin(const struct lease *l);
/* Notes that the application has reported a result. */
void intake_finish(struct held_message *h);
/* Returns whether the message is the next to run alone, and others of the process have yet to end. */
bool intake_awaits_others(const struct lease *l);
/* Called after each renewal. ok: the broker has made it. */
void intake_noted(const struct lease *l, bool ok);
/* Gives up a lone run that may be keeping the application from filling a batch. Called each second. */
void intake_look(crocket_consumer *k, int64_t now_ms);
bool intake_has_surplus(const crocket_consumer *k);
/* Begins the messages that may begin, and lets queues pop if there is room. */
void intake_go_on(crocket_consumer *k);

/* ---- pops ---- */

/* Returns whether so many messages may arrive at any time, without a reservation. */
bool intake_has_plenty(const crocket_consumer *k, int64_t messages);
/* Reserves room for the queue's next pop, and returns for how many messages. 0: pull_next is called when it is the
 * queue's turn. */
int32_t intake_reserve(struct process_queue *q, int32_t most);
void intake_release(struct process_queue *q);

#endif
