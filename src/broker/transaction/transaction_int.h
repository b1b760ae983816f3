/* Internals of transactional messages. Not for other modules. */
#ifndef CROCKET_BROKER_TRANSACTION_TRANSACTION_INT_H
#define CROCKET_BROKER_TRANSACTION_TRANSACTION_INT_H

#include "base/arena.h"
#include "base/map.h"
#include "broker/broker_int.h"
#include "broker/discard/discard.h"
#include "broker/saved/topic_counts.h"
#include "broker/transaction/transaction.h"
#include "message/transaction.h"
#include "os/repeater.h"

#define TRANSACTION_OP_TAG "d"
/* property of a half message that was stored again: store time of its first copy */
#define TRANSACTION_FIRST_STORED "TRAN_FIRST_STORE_TIME"
/* property of the op message of a rollback that a check has decided */
#define TRANSACTION_BY_CHECK "TRAN_BY_CHECK"

/* ---- transaction_op.c: op messages, and commits that none names yet ---- */

struct transaction_ops {
    pthread_mutex_t lock; /* protects the members up to `bytes` */
    /* queue offsets of the ended half messages, in the elements from `first` to first + count - 1 */
    int64_t *offsets;
    size_t first, count, cap;
    size_t bytes;            /* length of the offsets as text in op messages */
    pthread_mutex_t writing; /* held while op messages are written; protects the members below */
    struct store_batch *batch;
    struct buf text;
    size_t written, written_size; /* number and text length of the offsets whose op messages are already in the batch */
    bool failed;
};

/* Builds the op message that rolls a half message back; it refers to `text`. Returns its topic, or NULL if it cannot. */
struct topic *transaction_op_rollback(struct broker *b, const struct msg *half, bool by_check, struct store_msg *put,
                                      struct buf *text);
/* Records that the half message at this queue offset needs no more checks. Any thread; does not wait for the disk. */
void transaction_op_add(struct transactions *t, int64_t half_offset);
/* Returns whether the half message was passed to transaction_op_add, but no op message names it yet. */
bool transaction_op_waits(struct transactions *t, int64_t half_offset);
/* Writes op messages for the half messages that wait for one. If `all` is false, only full op messages
 * are written and the rest is kept, as is everything that cannot be written. */
void transaction_op_flush(struct transactions *t, bool all);
/* Parses the next offset in the body of an op message; false at the end. Invalid parts are skipped. */
bool transaction_op_next(struct str *rest, int64_t *half_offset);

/* ---- transaction_judge.c: what to do with an undecided half message ---- */

enum {
    TRANSACTION_NO_CHECK_MAX = INT32_MAX, /* the default of transactionCheckMax: no transaction is given up */
    TRANSACTION_QUICK_CHECKS = 15,        /* with that default, so many checks come in one search after the other... */
    TRANSACTION_PAUSE_INTERVALS = 120,    /* ...and later ones after so many times transactionCheckInterval: an hour */
};

struct transaction_rules {
    int64_t timeout_ms;
    int64_t reserved_ms; /* how long the log is kept, in ms */
    int32_t check_max;
    int64_t pause_ms;   /* between the checks of a stalled transaction */
    int64_t recheck_ms; /* an operator has ended the pauses that began until this time */
};

enum transaction_verdict {
    TRANSACTION_LATER, /* do nothing yet: the half message is too young, and so are all after it */
    /* its producer has asked for more time: store the half message again at the end of the half queue */
    TRANSACTION_IMMUNE,
    TRANSACTION_PAUSED,  /* it is stalled, and its next check is not due */
    TRANSACTION_ASK,     /* ask a producer whether to commit or roll back */
    TRANSACTION_DISCARD, /* give the half message up: producers were asked often enough */
};

/* Decides what to do with an undecided half message. begin: time when the current search for such messages began. */
enum transaction_verdict transaction_judge(const struct transaction_rules *rules, const struct msg *half, int64_t now,
                                           int64_t begin);
/* Returns whether a transaction that is still open after so many checks is *stalled*: it is kept, but checked rarely. */
bool transaction_stalls(const struct transaction_rules *rules, int64_t checks);
/* Returns when this broker first stored the half message. Its born time is no measure: that is the producer's clock. */
int64_t transaction_first_stored(const struct msg *half);
/* Returns the queue offset by which the producer knows a half message that was stored again without a question. */
int64_t transaction_original_offset(const struct msg *half);
/* returns how often producers were asked about the half message */
int32_t transaction_check_times(const struct msg *half);
/* Converts CHECK_IMMUNITY_TIME_IN_SECONDS to ms; the result is at least the timeout. */
int64_t transaction_immunity_ms(struct str seconds, int64_t timeout_ms);

/* ---- transaction_decisions.c: how transactions were decided ---- */

enum transaction_state {
    TRANSACTION_OPEN,
    TRANSACTION_UNSURE, /* a decision is being stored, or the log cannot be searched now */
    TRANSACTION_COMMITTED,
    TRANSACTION_ROLLED_BACK,
    /* Not final: the owner may still be at work. The table never has this state, as another master may override it. */
    TRANSACTION_ROLLED_BACK_BY_CHECK,
};

struct transaction_outcome {
    enum transaction_state state;
    /* Decided: the end of the decision's record. Open by the table alone: the log may have a decision below this offset. */
    int64_t log_end;
};

static inline bool transaction_is_decided(struct transaction_outcome o)
{
    return o.state >= TRANSACTION_COMMITTED;
}

enum { DECISION_BUCKETS = 16384, DECISION_WAYS = 8 };

struct transaction_decisions {
    pthread_mutex_t lock;
    int64_t since; /* all decisions from this log offset on were made through the table; -1: others write the log */
    int64_t awaited, awaited_ms; /* a log offset that the key index lacked, and the monotonic time of that; 0: none */
    struct decision_bucket {
        int64_t forgotten; /* decisions below this log offset may have been displaced */
        struct recent_decision {
            uint64_t number_and_state;
            int64_t log_end;
        } entries[DECISION_WAYS];
    } buckets[DECISION_BUCKETS];
    /* Not protected by the lock: */
    _Atomic int64_t latest_born[DECISION_BUCKETS]; /* of the transactions that have begun, by the hash of their ids */
    _Atomic int64_t serials;
};

/* Returns a number for TRANSACTION_SERIAL; 0: the transaction that begins needs none. Does not block. */
int64_t transaction_serial(struct transactions *t, struct str id, int64_t born_time);
/* Returns a number that identifies a transaction: the same for all copies of its half message. Producers choose id and
 * time, so the topic is part of it. */
uint64_t transaction_number(const struct msg *half);
/* Returns what the table knows. The functions up to transaction_decisions_since do not block. */
struct transaction_outcome transaction_recent(struct transactions *t, uint64_t number);
/* Like transaction_recent. If the result is open, it is unsure for all others until the caller calls transaction_settle. */
struct transaction_outcome transaction_claim(struct transactions *t, uint64_t number);
void transaction_settle(struct transactions *t, uint64_t number, struct transaction_outcome o);
/* Makes the next decision about this transaction look into the log. */
void transaction_forget(struct transactions *t, uint64_t number);
void transaction_decisions_since(struct transactions *t, int64_t log_offset);
/* Looks for a decision in the log, at least up to log_end. May block; caller: as for store_await_indexed. */
struct transaction_outcome transaction_find(struct transactions *t, const struct msg *half, int64_t log_end,
                                            struct repeater *caller);
/* Looks in a topic for a record of the same transaction, with this type (MSG_FLAG_TRANSACTION_MASK). READ_EXPIRED: the key
 * index has none. May block. */
enum read_verdict transaction_find_record(struct broker *b, const struct msg *half, struct str topic, int32_t type,
                                          struct buf *record, struct msg_view *v);

/* ---- transaction_copies.c: half messages that are stored again ---- */

/* Stores a half message again at the end of the half queue, with the property name=value if there is room for it. The
 * new properties are stored in props, and m refers to them. May block. */
enum put_status transaction_put_back(struct broker *b, struct msg *m, struct buf *props, const char *name,
                                     int64_t value, struct put_result *r);
/* The same for a check, which the copy counts. If the transaction stalls with it, the copy also has its time. */
enum put_status transaction_put_checked(struct broker *b, const struct transaction_rules *rules, struct msg *m,
                                        struct buf *props, struct put_result *r);
/* Stores a half message in TRANS_CHECK_MAX_TIME_TOPIC. The copy names the queue offset that the discard journal has. */
enum put_status transaction_put_given_up(struct broker *b, const struct msg *half, struct buf *props);
/* Tells the discard journal that a copy in TRANS_CHECK_MAX_TIME_TOPIC is no longer lost. */
void transaction_recovered(struct broker *b, const struct msg *given_up);

/* A half message that was stored again without a question, so that its producer still names the first copy. */
struct carried_half {
    int32_t op; /* 1 + index of the op message that names it in the present search; 0: none has been found */
    int64_t offset, log_offset; /* of the newest copy */
};
/* These three are for the check thread. original: transaction_original_offset. */
void transaction_carry(struct transactions *t, int64_t original, int64_t offset, int64_t log_offset);
void transaction_carry_end(struct transactions *t, int64_t original);
struct carried_half *transaction_carried(struct transactions *t, int64_t original);
/* Returns the log offset of the newest copy; -1: none is known. Any thread. */
int64_t transaction_newest_copy(struct transactions *t, int64_t original);

/* ---- transaction_progress.c: how far the half queue and the op queue are finished ---- */

enum { TRANSACTION_UNRECORDED_MAX = 256 };

/* Results of searches that do not count yet. Protected by transactions.searching, as are the functions below. */
struct transaction_progress {
    bool pending;     /* the offsets below are ahead of the committed ones */
    bool stored;      /* half messages were stored again: repeating that after a crash should be rare */
    int64_t half, op; /* next offsets in the two queues */
    int64_t log_end;  /* the records on which they rely are below this offset */
    /* Passed half messages whose entries in the discard journal are not durable yet. */
    struct discard unrecorded[TRANSACTION_UNRECORDED_MAX];
    size_t n_unrecorded;
    struct arena texts; /* of `unrecorded` */
};

struct cq *transaction_queue(struct broker *b, const char *topic); /* returns NULL if there is no such topic */
/* Gets the offsets at which the next search begins. The one in the half queue may have expired. */
void transaction_progress_get(struct transactions *t, struct cq *half, struct cq *op, int64_t *half_next,
                              int64_t *op_next);
/* Makes room for one transaction_progress_discard. Returns false if the journal does not keep up. May block. */
MUST_USE bool transaction_progress_room(struct transactions *t);
/* Enters passed half messages in the discard journal. No offset behind them is committed before the entry is durable.
 * Returns false if there is no room or memory. */
MUST_USE bool transaction_progress_discard(struct transactions *t, const struct discard *d);
/* Commits the pending offsets if the records and discards behind them are confirmed. Waits about patience_ms for that;
 * 0: not at all. */
void transaction_progress_commit(struct transactions *t, int64_t patience_ms);

/* ---- transaction_check.c: asking producers about undecided transactions ---- */

/* Searches once for undecided half messages, and asks their producers. Call on the check thread; may block. */
void transaction_check_all(struct transactions *t);
/* Stores the undecided half messages below this log offset again, and asks nobody. Call on the check thread. */
void transaction_carry_below(struct transactions *t, int64_t log_offset);

struct transactions {
    struct broker *b;
    struct transaction_ops ops;
    struct put_batch *away;    /* half messages that an acting slave hands over to another master */
    struct map handed_over;    /* UNIQ_KEY of each of these -> true */
    struct topic_counts *half; /* numbers of undecided half messages, saved in config/transactionMetrics */
    struct repeater op, check;
    /* monotonic times when the op thread writes op messages and saves `half`; used only by that thread */
    int64_t next_op, next_save;
    int64_t last_check; /* monotonic time when the last search ended; used only by the check thread */
    /* Bytes of half messages that wait without a check: those that the last search has found, and those that may be stored
     * again now. Protected by `searching`. */
    int64_t unasked_bytes, copy_budget;
    _Atomic int64_t stalled;    /* number of stalled transactions in the last search */
    _Atomic int64_t recheck_ms; /* when an operator last asked for checks; 0: never */
    _Atomic int64_t anew_below; /* request of transactions_store_anew; 0: none */
    pthread_mutex_t searching;  /* held during a search */
    struct transaction_progress progress;
    pthread_mutex_t rechecking; /* held by transactions_check_again */
    pthread_mutex_t
        carried_lock;   /* held by the check thread while it changes `carried`, by others while they read it */
    struct map carried; /* queue offset of the first copy, as 8 bytes -> struct carried_half */
    bool carried_known; /* false after a start, until the half queue was read to fill `carried` */
    struct transaction_decisions decisions;
};

#endif
