/*
 * One pop from the queues of a topic (pop/pop.h) or from lite topics (lite/lite_pop.h): its arguments, state and
 * result.
 *
 * Ownership: a pop_op is the caller's. It must not be moved or freed from the call that started it until done().
 * Threads: the loop's.
 */
#ifndef CROCKET_BROKER_POP_RECORDS_POP_OP_H
#define CROCKET_BROKER_POP_RECORDS_POP_OP_H

#include "broker/loop/loop_put.h"
#include "broker/loop/queue_read.h"
#include "broker/pop_records/pop_record.h"
#include "message/pop_handle.h"

/* Where a group without an offset in a queue begins: at its first message or at its end. */
/* With POP_FROM_NAMED_MAX, which only Crocket's clients send, a topic's first group begins at the end, too. */
enum { POP_FROM_MIN = 0, POP_FROM_MAX = 1, POP_FROM_NAMED_MAX = 2 };

enum { POP_EARLY_MS = 50 /* the answer is sent this long before the consumer stops waiting */ };

struct pop_args {
    struct str topic, group;
    int32_t queue_id; /* negative: all queues */
    /* Ordered pop: the group gets no more messages of a queue until those popped before are acknowledged or visible
     * again. */
    bool order;
    struct str attempt; /* attemptId: an ordered pop with the same text repeats the previous one; null: none */
    int64_t born_time;  /* wall clock time of the consumer's request; 0: now */
    int64_t poll_ms;    /* how long the consumer waits from born_time on; 0: not at all */
    struct str expression, expression_type; /* filter; if it is empty, all messages */
    /* The members below, except client_id, are ignored for notifications. */
    int32_t max_count;
    int64_t invisible_ms; /* time in which the consumer has to acknowledge the messages */
    int32_t init_mode;    /* where a new group begins: a value POP_FROM_... */
    bool unless_pulled;   /* refuse if the group has consumers that pull */
    struct str client_id; /* for lite topics: id of the client, whose subscriptions say which lite topics to pop */
};

/* Such a pop takes no message, but gives a new group its offsets. No client sends it. */
static inline bool pop_only_begins(const struct pop_args *a)
{
    return a->max_count == 0 && a->unless_pulled;
}

/* Messages that a pop has taken from one queue. */
struct pop_found {
    enum pop_kind kind;
    int32_t queue_id;
    int64_t start_offset;
    uint32_t count;
    const int64_t *offset;
    const int32_t *consumed; /* number of earlier deliveries of each message for an ordered pop, otherwise NULL */
    struct str records;
};

/* Result of a pop. Its pointers are valid only during the call of pop_face.done. */
struct pop_result {
    /* NULL: messages were found. POLLING_TIMEOUT: none arrived in time. POLLING_FULL: there are none, and too many pops
     * wait. */
    const struct refusal *refusal;
    int64_t pop_time, invisible_ms;
    int32_t revive_queue;
    int64_t rest; /* number of messages that the group could still get from the queues */
    bool order;
    const struct pop_found *found; /* NULL for a notification, which takes no messages */
    uint32_t found_count;
    struct str retry_rule; /* group_retry_rule, if there are messages */
};

struct pop_op;

struct pop_face {
    /* Called exactly once, possibly within the call that starts the pop. The callee frees op or uses it again. r is
     * NULL if the client no longer waits. */
    void (*done)(struct broker_loop *bl, struct pop_op *op, const struct pop_result *r);
    bool (*alive)(struct pop_op *op); /* returns whether the client still waits for the result */
};

/* Messages taken from one queue, until their checkpoint is in the log. */
struct pop_part {
    struct pop_queue *queue;
    int64_t start;
    size_t body_at, body_len;
    uint32_t first, count; /* range of these messages in pop_op.offset */
    bool failed;
};

struct pop_op {
    const struct pop_face *face; /* set by the caller; all other members have to be zero when the pop starts */
    /* looks for messages, then ends the pop or lets it wait, after which `run` is called again */
    void (*run)(struct pop_op *p);
    struct broker_loop *bl;
    atomic_int *among_all, *among_same; /* the counters of pop_wait; NULL: the pop does not wait */
    enum broker_role role;              /* of the broker when the pop began */
    struct loop_put put;
    struct queue_read read;
    struct topic *topic;
    char *attempt; /* attemptId of an ordered pop; NULL: none */
    int64_t invisible_ms;
    int64_t expires;    /* wall clock time when the pop stops waiting */
    int64_t held_until; /* the same if a rule of its group holds it back; 0: none has */
    uint32_t max_count;
    bool order, notice; /* notice: it is a notification */
    /* The members below are for pops from queues. */
    struct pop_group *group;
    int32_t queue_id; /* -1: all queues */
    int32_t init_mode;
    unsigned departures; /* of the group, at the last run */
    /* The members below are for pops from lite topics. */
    char *client_id;
    struct str group_name;
    bool is_full; /* the next messages would make the answer too long */
    /* The members below are set anew by each call of `run`. */
    uint32_t random;
    uint64_t rewinds; /* offset_rewinds() before the first offset was read */
    int64_t pop_time, rest;
    int64_t free_at;      /* when to run again even if nothing arrives; INT64_MAX: never */
    bool advanced;        /* the group's offset has moved because its filter refuses messages */
    bool start_is_unsafe; /* it has passed a queue because of start_records.h */
    bool awaits_start;    /* the same, or because the queue's first offset is not decided yet */
    int32_t revive_queue;
    uint32_t count, part_count, done;
    enum put_status failure;
    int64_t log_end;
    struct pop_part parts[POP_MAX_MESSAGES];
    int64_t offset[POP_MAX_MESSAGES];
    int32_t consumed[POP_MAX_MESSAGES]; /* number of earlier deliveries, for ordered pops */
    struct buf body;
    int64_t reserved; /* by pop_reserve */
};

/* Checks that the topic exists, and that this broker may hand out its messages now. t: NULL if there is no such topic. */
bool pop_check_owner(const struct broker *b, struct topic *t, const struct pop_args *a, struct refusal *no);
bool pop_check_times(const struct pop_args *a, struct refusal *no);
/* Initializes a pop that has passed all checks. born: time of the consumer's request. Returns false if out of
 * memory. */
bool pop_op_begin(struct pop_op *p, struct broker_loop *bl, const struct pop_args *a, int64_t born,
                  void (*run)(struct pop_op *p), struct refusal *no);
static inline struct str pop_attempt(const struct pop_op *p)
{
    return p->attempt ? str_from(p->attempt) : STR_NULL;
}
static inline struct str pop_client(const struct pop_op *p)
{
    return p->client_id ? str_from(p->client_id) : STR_NULL;
}
/* Counts `body` as an unsent response until the pop ends. */
void pop_reserve(struct pop_op *p);
/* Brings the messages into memory that `run` has not found there, or waits for a rule of the group, then calls `run` again. */
void pop_read_later(struct pop_op *p);
static inline int64_t pop_time_left(const struct pop_op *p)
{
    return p->expires - POP_EARLY_MS - p->pop_time;
}
/* Lets the pop wait in a list (queue_read_wait). Returns REFUSED_NOT if it waits; POLLING_TIMEOUT if its consumer does
 * not wait any longer; POLLING_FULL if there are too many waiting pops in `all`, or in `same`, which may be NULL. */
enum refusal_code pop_wait(struct pop_op *p, struct list *before, atomic_int *all, atomic_int *same,
                           read_leave_fn *leave);
read_leave_fn pop_leave;

/* Returns the result of p without its messages. */
struct pop_result pop_result_of(const struct pop_op *p);
/* Ends the pop by calling face->done, which usually frees p. r is NULL if the client no longer waits for the result. */
void pop_end(struct pop_op *p, const struct pop_result *r);
/* Ends a pop that has found no messages and does not wait any longer. why: POLLING_TIMEOUT or POLLING_FULL. If the
 * group could not begin a queue, it is refused instead: its consumer would rely on getting what is sent from now on. */
void pop_end_empty(struct pop_op *p, enum refusal_code why);

#endif
