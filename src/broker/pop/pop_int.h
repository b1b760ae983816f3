/*
 * Internals of popping: pop_check.c (permission and arguments), pop.c (reading), pop_done.c (checkpoints and result),
 * pop_wait.c (waiting), pop_ack.c (acknowledgements). Threads: only the pop's event loop uses a pop_op, except while a
 * reader thread brings messages into memory for it.
 */
#ifndef CROCKET_BROKER_POP_POP_INT_H
#define CROCKET_BROKER_POP_POP_INT_H

#include "broker/loop/broker_loop.h"
#include "broker/loop/wait_list.h"
#include "broker/pop/pop.h"
#include "broker/pop/pop_queue.h"
#include "broker/pop_records/pop_log.h"
#include "model/refusal.h"
#include "net/loop.h"
#include <stdatomic.h>

/* ---- pop.c ---- */
/* Looks for messages. If there are none, p waits for new ones or for the disk; otherwise done() is called after the
 * checkpoints are stored. */
void pop_run(struct pop_op *p);
/* Returns whether the topic or group was deleted since messages of the queue were last taken. For the loop that pops it. */
bool pop_is_outdated(const struct broker *b, const struct pop_queue *q);
/* Returns whether the queue has the maximum number of messages in flight. */
bool pop_stopped(const struct broker *b, struct pop_queue *q);
/* Returns whether messages in flight block the queue for this ordered pop, and lowers p->free_at to the end of that. */
bool pop_is_blocked(struct pop_op *p, struct pop_queue *pq, const struct cq *q, int64_t now);
void pop_count(struct broker *b, struct pop_group *g, enum pop_counter which, int64_t value);
/* Adds the record m to the loop's batch, for a queue of the revive log. k: key of the pop.
 *
 * An acting slave sends it to another master, which then delivers the messages again if necessary. That one may be Java's,
 * whose revive service expects the records in the order of their time `due_ms`, so its timer keeps them until then. */
enum put_status pop_log_add(struct broker_loop *bl, int32_t revive_queue, const struct pop_key *k, int64_t due_ms,
                            const struct msg *m, struct loop_put *p);

/* pop_check.c: checks a request to pop topic t, and returns the state of the group's pops there. t is NULL if there is
 * no such topic. doing: word for the request in Java's error texts, such as "pop". Returns NULL if refused. */
struct pop_group *pop_check(struct broker *b, struct topic *t, const struct pop_args *a, const char *doing,
                            struct refusal *no);

/* ---- pop_mode.c: whether a group pulls or pops ---- */

enum { POP_NOTE_MS = 500, POP_WORKING_MS = 60000 /* time within which every running consumer pops again */ };

/* Call for each run of a pop or notification. */
void pop_note_run(const struct pop_op *p);
/* Returns whether a pop of the group waits, or has run within this time. */
bool pop_was_lately(struct broker *b, struct str topic, struct str group, int64_t within_ms);
/* Refuses a pop that would take messages from consumers that pull. */
bool pop_check_not_pulled(struct broker *b, const struct pop_args *a, struct refusal *no);

/* pop_done.c: stores the checkpoints of the messages taken, then ends the pop. */
void pop_put_checkpoints(struct pop_op *p);

/* ---- pop_wait.c: pops that find nothing ---- */

enum { POP_AGAIN_MS = 100 };

/* Call before each run. */
void pop_wait_begin(struct pop_op *p);
/* Has the group's waiting pops woken when the queue no longer ends at `end`. consumed: the group's offset is there, so
 * pops skip the queue until then. */
void pop_watch(struct pop_op *p, struct pop_queue *pq, struct cq *q, int64_t end, bool consumed);
/* Limits the wait to POP_AGAIN_MS, for an obstacle whose end wakes nobody. */
void pop_again_soon(struct pop_op *p);
/* For a notification: returns whether a pop would get messages from the queue. */
bool pop_would_find(struct pop_op *p, struct pop_queue *pq, struct cq *q);
/* Lets the pop wait, or ends it if it must not. */
void pop_wait_for_messages(struct pop_op *p);
/* Wakes the group's pops that wait for this topic, which may be one of its retry topics. Any thread. */
void pop_wake_group(struct broker *b, struct str topic, struct str group);

#endif
