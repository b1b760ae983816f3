/*
 * Timer messages, which are delivered at any time that the producer chooses (properties TIMER_DELAY_SEC,
 * TIMER_DELAY_MS, TIMER_DELIVER_MS). Ownership: call timer_free after the loops have ended and before the store is
 * closed. Threads: any, after timer_load has returned; timer_load may block.
 */
#ifndef CROCKET_BROKER_TIMER_TIMER_H
#define CROCKET_BROKER_TIMER_TIMER_H

#include "broker/broker_int.h"

struct jw;
struct refusal;
struct topic;

enum { TIMER_CHECKPOINT_SIZE = 56 };

struct timer *timer_new(struct broker *b);
int timer_load(struct timer *t, struct err *err);
int timer_start(struct timer *t, struct err *err);
/* reads new messages and delivers due ones; returns the time in ms until the next call */
int64_t timer_step(void *timer);
/* End the rest of an idle timer: after the broker's role has changed, and if an append has brought it a message. Any
 * thread; t may be NULL. */
void timer_wake(struct timer *t);
void timer_notice(struct timer *t);
/* Tells a slave how far its master has delivered. The slave must already have the log up to there, and delivers nothing
 * itself. checkpoint: timer checkpoint received from the master. Returns false if it is invalid. */
bool timer_follow(struct timer *t, struct str checkpoint);
/* Tells a master how far a slave has delivered that acted for it. That counts only for the messages which the slave has
 * read. Call before timer_start. Returns false if the checkpoint is invalid. */
bool timer_take_back(struct timer *t, struct str checkpoint);
void timer_stop(struct timer *t);
/* Stops the timer before another broker becomes master. If that takes at most patience_ms, the delivery of messages
 * that has begun is completed first: otherwise the next master would deliver some of them again. */
void timer_hand_over(struct timer *t, int64_t patience_ms);
/* Lets the next master take over all progress. Call after timer_hand_over, when it has the whole log. */
void timer_handed_over(struct timer *t);
void timer_free(struct timer *t);

/* ---- retention (loop/waiting.h) ---- */

int64_t timer_oldest_waiting(struct broker *b);
void timer_store_anew(struct broker *b, int64_t below);

struct timer_goal {
    int64_t queue_offset, read_ms;
};
/* For a slave: returns whether its wheel has reached the master's progress, durably. Until then a restart would go back to
 * messages that the master no longer needs. A zeroed goal is set to the progress reported last. With NULL the result is true
 * only if there are no timed messages. */
bool timer_has_saved(struct broker *b, struct timer_goal *goal);

/* Returns the confirmed progress: the messages below queue_offset that were due before read_ms are delivered. */
struct timer_goal timer_delivered(struct timer *t);

/* ---- counting exactly: timer_count.c ---- */

struct cq;
struct timer_query {
    const struct str *topics; /* none: all topics */
    size_t count;
    bool (*await_visible)(const struct cq *q, int64_t end); /* false: it has given up */
};
struct timer_counted {
    int64_t messages, last_ms; /* last_ms: the latest delivery time */
    struct str topic;          /* of that message, in the arena */
};
/* Counts the messages that wait on a master, without recalled ones and those of deleted topics. Returns false if that cannot be
 * told now. May block. */
MUST_USE bool timer_count(struct broker *b, const struct timer_query *query, struct arena *a,
                          struct timer_counted *out);

/* ---- comparing replicas ---- */

/* Sums up the waiting messages that are stored below log_offset and stay in the wheel until due_after_ms. Replicas get the
 * same sum for the same numbers. The cost grows with the messages behind log_offset and with the time until due_after_ms,
 * not with those that wait. Returns false if it cannot be told now. May block. */
MUST_USE bool timer_digest(struct broker *b, int64_t log_offset, int64_t due_after_ms, uint64_t *sum);
/* Has the wheel rebuilt from the timer topic, in the background. */
void timer_repair(struct broker *b);

/* ---- storing messages with a delivery time: timer_rules.c ---- */

enum timer_verdict {
    TIMER_NONE,         /* the message has no delivery time, or one in the past: an ordinary message */
    TIMER_MOVED,        /* the message now belongs to the timer topic */
    TIMER_ILLEGAL,      /* an invalid or too distant delivery time, or a recall that comes too late */
    TIMER_FLOW_CONTROL, /* too many messages with that delivery time */
    TIMER_DISABLED,
};

/* Moves m to the timer topic if it has a delivery time. Sets *to to the timer topic and *out_ms to the delivery time;
 * m's topic, queue id and properties are changed. The new properties are stored in props, which must live as long as m.
 * Not for messages with a delay level, which takes precedence. */
enum timer_verdict timer_redirect(struct broker *b, struct msg *m, struct buf *props, struct topic **to,
                                  int64_t *out_ms);
/* Like timer_redirect, for a message that another broker has accepted, and has put into the slot of out_ms. That may have
 * passed. Returns the timer topic, or NULL. */
struct topic *timer_redirect_at(struct broker *b, struct msg *m, struct buf *props, int64_t out_ms);
int64_t timer_slot(const struct timer *t, int64_t deliver_ms); /* returns out_ms for a delivery time */
/* Fills in the refusal for a message that timer_redirect has not accepted. Always returns false. */
bool timer_refuse(const struct broker *b, enum timer_verdict v, struct refusal *no);
/* Appends the handle with which a producer can recall the message. out_ms: its delivery time. */
void timer_recall_handle(struct buf *out, const struct broker *b, struct str topic, int64_t out_ms, struct str id);

/* ---- progress, for metrics and admin commands ---- */

struct timer_progress {
    int64_t read_behind_ms, offset_behind, waiting;
    int32_t enqueue_tps, dequeue_tps;
};
void timer_progress(struct timer *t, struct timer_progress *out);
void timer_write_metrics(struct timer *t, struct jw *w);
/* Calls fn with the number of waiting messages of each topic, under a lock. */
void timer_each_waiting(struct timer *t, void (*fn)(void *arg, struct str topic, int64_t count), void *arg);
/* Returns how many messages of a topic wait for their delivery time. After a crash those of the last seconds are
 * missing, until no message waits. */
int64_t timer_waiting(const struct timer *t, struct str topic);
/* writes the progress that replicas have confirmed, as a checkpoint in Java's format: seven numbers */
void timer_checkpoint(struct timer *t, uint8_t out[TIMER_CHECKPOINT_SIZE]);
int32_t timer_precision(const struct timer *t);
int32_t timer_waiting_at(const struct timer *t, int64_t time_ms);
/* removes the topic's number of waiting messages; t may be NULL */
void timer_forget_topic(struct timer *t, struct str topic);

#endif
