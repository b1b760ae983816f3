/*
 * State of ordered pops: which messages of a queue a group has popped last. Until all of them are acknowledged or
 * visible again, the group gets no others, except when the same pop is repeated (attemptId). When a message is
 * redelivered, later messages may already be acknowledged, or may not fit into the next pop: the struct has both kinds,
 * too. Format in config/consumerOrderInfo.json:
 *
 *   {"a":ATTEMPT, "cm":ACKED, "i":INVISIBLE_MS, "l":LAST_CONSUMED, "logEnd":LOG_END,
 *    "o":[FIRST_OFFSET,DISTANCE_TO_IT,...], "oc":{OFFSET:CONSUMED,...}, "ot":{OFFSET:VISIBLE,...}, "popTime":POP_TIME,
 *    "given":GIVEN, "part":PART, "suspended":SUSPENDED, "why":{OFFSET:REASON,...}}
 *
 * The functions do not lock: the caller does. pop_order.attempt and the arrays belong to the struct.
 */
#ifndef CROCKET_BROKER_POP_RECORDS_POP_ORDER_H
#define CROCKET_BROKER_POP_RECORDS_POP_ORDER_H

#include "broker/pop_records/pop_record.h"

struct delivery_facts;
struct popped_message;

struct pop_order {
    bool known;    /* false until the first ordered pop: nothing is known about the queue */
    char *attempt; /* attemptId of the last pop; NULL: none */
    int64_t pop_time, invisible_ms, last_consumed;
    uint64_t acked;     /* bit i: offset[i] is acknowledged */
    uint64_t suspended; /* bit i: the redelivery of offset[i] does not count as a retry */
    /* bit i: the invisible time of offset[i] was shortened, so it is not renewed. Not saved: without it the message only
     * comes later. */
    uint64_t released;
    uint32_t count;
    /* number of messages delivered by the last pop; they come first in `offset`, followed by those of earlier pops */
    uint32_t given;
    uint32_t part; /* number of other queues whose messages came before these in the response */
    /* Arrays with `count` items, in one block of memory that begins with the first: there are very many of these structs,
     * mostly with one message. */
    int64_t *offset;
    int64_t *visible;  /* time of redelivery, if the consumer has changed the invisible time; otherwise 0 */
    int32_t *consumed; /* number of earlier deliveries */
    char **failure;    /* why the consumer has last failed on each, or NULL; itself NULL until one has a reason */
};

void pop_order_clear(struct pop_order *o);

/* Returns whether an ordered pop gets nothing now, because messages are in flight. *free_at: time when they are visible
 * again. */
bool pop_order_blocked(struct pop_order *o, struct str attempt, int64_t invisible_ms, int64_t now, int64_t *free_at);
/* Returns the offset of the first unacknowledged message, if a consumer other than this attempt's may still work on the
 * last pop; otherwise -1. */
int64_t pop_order_held(const struct pop_order *o, struct str attempt, int64_t now);
/* Ends the invisible time of the messages in front of this offset, which will not be delivered again. */
void pop_order_release_before(struct pop_order *o, int64_t offset, int64_t now);
/* Returns which of the messages found from `start` on are already acknowledged, as a bit mask: bit i for offsets[i]. If
 * the group's offset was moved back to `start`, all messages count as unacknowledged. */
uint32_t pop_order_acked(struct pop_order *o, int64_t start, const int64_t *offsets, uint32_t n);
/* Records that the messages at `offsets` were delivered, except those in the bit mask `acked`, which are already
 * acknowledged. */
bool pop_order_popped(struct pop_order *o, struct str attempt, int64_t pop_time, int64_t invisible_ms, int64_t now,
                      const int64_t *offsets, uint32_t n, uint32_t acked);
/* Removes acknowledged messages from the result: their records, which begin at `from`, and their offsets. Returns the
 * number of messages left. */
uint32_t pop_order_leave_out(uint32_t acked, struct buf *records, size_t from, int64_t *offsets, uint32_t n);
/* Result of pop_order_count: numbers of the messages that a group has popped, by their state. */
struct pop_order_counts {
    int64_t acked, in_work;
    int64_t again; /* neither acknowledged nor with a consumer: the next pop gets them again */
};
void pop_order_count(const struct pop_order *o, int64_t from, int64_t now, struct pop_order_counts *out);
/* Sets the members of *out about pops, if the message is one of those that the group has popped. */
void pop_order_state(const struct pop_order *o, int64_t offset, int64_t now, struct delivery_facts *out);
/* The first message that is not acknowledged. */
struct pop_order_head {
    /* How long consumers have had it: INT64_MAX after repeated deliveries; 0 if there is none, or nobody takes it. */
    int64_t ms;
    int64_t offset;
    int64_t next; /* the group's offset if it were acknowledged */
};
struct pop_order_head pop_order_head(const struct pop_order *o, int64_t committed, int64_t now);
/* Returns why the consumer has last failed on a message; null if it has given no reason. */
struct str pop_order_failure(const struct pop_order *o, int64_t offset);
/* Returns whether all messages of the last pop are acknowledged. */
bool pop_order_done(const struct pop_order *o);

/* Returns whether any of the messages is at or after the group's offset. */
bool pop_order_is_pending(const struct pop_order *o, int64_t committed);
/* If the clock was set back since the pop, its invisible time begins again now. Call before times are compared with this
 * clock, also by the next master. */
void pop_order_fit_to_clock(struct pop_order *o, int64_t now);
/* Moves the ends of the invisible times by `ms`. The pop time stays, since receipt handles contain it. */
void pop_order_shift(struct pop_order *o, int64_t ms);

enum { POP_ORDER_ILLEGAL = -1, POP_ORDER_STALE = -2 };
/* Acknowledges a message. Returns the group's new offset; POP_ORDER_ILLEGAL if the message is not in flight;
 * POP_ORDER_STALE if it was delivered again by a later pop. */
int64_t pop_order_ack(struct pop_order *o, int64_t offset, int64_t pop_time);
/* Call before an acknowledgement with m->renew_ms, which shows that the consumer still works on the pop: extends the
 * invisible time of its messages. Returns false if the consumer has lost the message, and its handle has expired.
 * o: NULL if nothing is known. */
bool pop_order_renew(struct pop_order *o, const struct popped_message *m, int64_t now);
/* Makes all messages of the pop visible again at `visible`. The redelivery does not count as a retry. */
void pop_order_suspend(struct pop_order *o, int64_t pop_time, int64_t visible);
/* Makes one message visible again at `visible`. The redelivery counts as a retry unless `suspend` is set. */
void pop_order_set_visible(struct pop_order *o, int64_t offset, int64_t pop_time, int64_t visible, bool suspend);
/* Keeps the reason of a failure, if there is one and memory allows. */
void pop_order_set_failure(struct pop_order *o, int64_t offset, int64_t pop_time, struct str reason);

/* log_end: pop_queue.taken_at; 0: unknown. */
void pop_order_write(const struct pop_order *o, int64_t log_end, struct jw *w);
/* Ends the entry of a pop (grant/grant_record.h), whose key is written. committed: the group's offset. Call with the lock
 * of `o` held. */
void pop_order_end_entry(const struct pop_order *o, int64_t version, int64_t log_end, int64_t committed, struct jw *w);
bool pop_order_read(struct pop_order *o, const struct json *j, int64_t *log_end);

#endif
