/*
 * Transactional messages: half messages, commit and rollback, and checks of undecided transactions. README.md explains
 * how they are stored.
 *
 * Ownership: struct transactions belongs to the broker. Threads: any, unless a function says otherwise.
 */
#ifndef CROCKET_BROKER_TRANSACTION_TRANSACTION_H
#define CROCKET_BROKER_TRANSACTION_TRANSACTION_H

#include "base/err.h"
#include "broker/access/caller.h"
#include "message/message.h"
#include "message/topic_names.h"
#include "message/transaction.h"

/* its consumer offsets say up to where the half queue and the op queue are finished */
#define TRANSACTION_GROUP "CID_RMQ_SYS_TRANS"

struct broker;
struct broker_loop;
struct topic;
struct transactions;

/* ---- requests of producers and operators ---- */

struct transaction_end {
    struct str producer_group;
    int64_t physical_offset, queue_offset; /* offsets of the half message */
    enum { TRANSACTION_UNDECIDED, TRANSACTION_COMMIT, TRANSACTION_ROLLBACK } decision;
    bool from_check;       /* the producer has decided because the broker asked it */
    struct str message_id; /* UNIQ_KEY of the half message; empty: unknown */
    bool oneway;           /* the producer expects no response */
};

/* Commits or rolls back a transaction; TRANSACTION_UNDECIDED changes nothing. But for a check's rollback, the
 * first decision stands: repeating it
 * succeeds without an effect, and the opposite one is refused with ILLEGAL_OPERATION. Blocks until the decision is as safe
 * as a sent message; if it is one-way, until it is stored. */
bool transaction_end(struct broker *b, const struct caller *c, const struct transaction_end *e, struct refusal *no);
/* Commits or rolls back a transaction on the event loop, without blocking, if the producer expects no answer. Returns
 * false if that needs more than memory has: call transaction_end on another thread. */
bool transaction_end_on_loop(struct broker_loop *bl, const struct caller *c, const struct transaction_end *e);
/* Makes the broker ask again about a half message that was given up after too many checks. May block. */
bool transaction_resume_check(struct broker *b, const struct caller *c, struct str message_id, struct refusal *no);

struct transaction_recheck {
    int64_t checked; /* half messages that were put back */
    int64_t lost;    /* those that have expired or are damaged */
    int64_t left;    /* those that this call has not reached */
    int64_t stalled; /* open transactions that waited for their hourly check */
};
/* Makes the broker ask again about the given-up half messages for which this was not done yet, at most a few thousand in
 * one call. Its next search also asks about those that wait for their hourly check. May block. */
bool transactions_check_again(struct broker *b, const struct caller *c, struct transaction_recheck *out,
                              struct refusal *no);

typedef void transaction_listed_fn(void *arg, const struct open_transaction *t);
/* Calls fn for at most a thousand open transactions, and sets *more if there are others. topic, id: only those that have
 * it; empty: all. May block. */
bool transactions_list(struct broker *b, const struct caller *c, struct str topic, struct str id,
                       transaction_listed_fn *fn, void *arg, bool *more, struct refusal *no);

/* Calls fn with the number of undecided half messages of each topic, under a lock. */
void transactions_each_half(struct transactions *t, void (*fn)(void *arg, struct str topic, int64_t count), void *arg);

/* ---- handing transactions over to another region ---- */

struct msg_view;
/* Calls fn for the undecided half messages, oldest first, until it returns false. Returns false if they cannot be told now.
 * May block. */
bool transactions_each_open(struct transactions *t, bool (*fn)(void *arg, const struct msg_view *half), void *arg);
/* Ends the checks of a half message. That is no decision: its producer may still commit it. */
void transaction_release(struct transactions *t, const struct msg *half);

/* ---- storing half messages ---- */

/* Turns m into a half message: m's topic, queue id, flag and properties are changed. The new properties are stored in
 * props, which must live as long as m. Returns the topic of half messages, or NULL if it does not exist.
 * begins: false if the transaction has begun in another region, and so keeps its identity. */
struct topic *transaction_redirect(struct broker *b, struct msg *m, bool begins, struct buf *props);
/* Counts a half message after it was stored. topic: where it will be delivered after the commit. */
void transaction_prepared(struct transactions *t, struct str topic);

/* ---- retention, see loop/waiting.h ---- */

int64_t transactions_oldest_waiting(struct broker *b);
void transactions_store_anew(struct broker *b, int64_t below);

/* ---- start and stop ---- */

struct transactions *transactions_new(struct broker *b);
int transactions_load(struct transactions *t, struct err *err);
int transactions_start(struct transactions *t, struct err *err);
/* Each function is called repeatedly on a thread of its own. It does the work that is due, and returns the time in ms
 * until the next call. */
int64_t transactions_op_step(void *transactions);
int64_t transactions_check_step(void *transactions);
/* Ends the threads for transactions; producers can still commit and roll back. */
void transactions_stop(struct transactions *t);
/* Ends the threads for transactions before another broker becomes master, and records all commits and rollbacks while
 * the store still accepts messages. transactions_start can start the threads again. */
void transactions_hand_over(struct transactions *t);
/* Records the remaining commits and rollbacks, and frees t, which may be NULL. Call before the store is closed. */
void transactions_free(struct transactions *t);

#endif
