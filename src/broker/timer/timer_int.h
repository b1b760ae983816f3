/*
 * Internals of timer messages. Not for other modules. README.md in this folder explains the design.
 *
 * A message with a delivery time is stored in rmq_sys_wheel_timer (timer_rules.c). One thread (timer.c) reads the queue
 * of that topic into the timer wheel (timer_intake.c), and delivers the messages that are due (timer_slot.c). It stores
 * messages through a batch of its own (timer_put.c).
 */
#ifndef CROCKET_BROKER_TIMER_TIMER_INT_H
#define CROCKET_BROKER_TIMER_TIMER_INT_H

#include "base/map.h"
#include "broker/broker_int.h"
#include "broker/counts/counts.h"
#include "broker/saved/topic_counts.h"
#include "message/topic_names.h"
#include "model/discard.h"
#include "os/repeater.h"
#include "wheel/timers.h"
#include "wheel/twins.h"

/* Properties that a message has only while it waits: when its present stage ends, and the log offset of the record whose
 * stage it takes over. */
#define TIMER_PROP_STAGE    "TIMER_STAGE_MS"
#define TIMER_PROP_REPLACES "TIMER_REPLACES"

enum {
    TIMER_BATCH = 2048, /* maximum number of messages read or delivered in one round of the timer's thread */
    TIMER_BATCH_BYTES = 4 * 1024 * 1024,
    TIMER_RETRY_MS = 1000, /* pause after a read or write has failed */
    TIMER_SOON_MS = 10,    /* pause until a message becomes visible, or a discard is recorded */
    /* A message that is due sooner than this is not stored anew: its copy might enter the wheel too late to meet a
     * recall. */
    TIMER_NEAR_MS = 2000,
};

enum timer_event {
    TIMER_CAME_IN,
    TIMER_TOOK_BACK, /* a message that recalls another one was read */
    TIMER_CAME_LATE, /* a message was read after its delivery time and delivered at once */
    TIMER_DELIVERED,
    TIMER_ROLLED,        /* a message was stored again for its next stage */
    TIMER_RECALL_ROLLED, /* the same for a recall */
    TIMER_LEFT,          /* a message has left the wheel without being delivered by this broker */
};

/* Events of the messages in one round of the timer's thread. They are counted after the messages were stored, without
 * those that could not be stored. */
struct timer_tally {
    struct buf names;
    struct {
        size_t at, len;
        int64_t waiting;
        struct spread *in, *out; /* the topic's counters COUNT_TIMER_IN and COUNT_TIMER_OUT */
    } topics[64];
    size_t n_topics;
    struct {
        uint32_t index;
        uint8_t topic, event;
        int64_t due_ms, born_ms;
    } items[TIMER_BATCH];
    size_t n_items;
    struct spread *late;
};

/* What one round of the timer's thread is about to write. The messages of a round have ascending indexes. */
struct timer_round {
    struct timer_entry entries[TIMER_BATCH]; /* for the wheel */
    size_t at[TIMER_BATCH];                  /* index of each one's message */
    size_t n;
    size_t bytes;     /* of the messages for the commit log */
    int64_t store_ms; /* store time of the last message that was read from the timer topic */
};

/* A slot of the timer wheel whose messages are being delivered. Its entries in the timer log form a chain, from the
 * newest to the oldest, which is read in parts. */
struct timer_slot {
    bool open;
    int64_t time_ms;
    int64_t *starts; /* position in the timer log where each part of the chain begins, newest part first */
    size_t n_starts, cap_starts;
    struct tlog_entry *units; /* entries of the part of the chain that is in memory, newest first */
    size_t n_units, next;     /* next: number of entries in `units` that are delivered, counted from the oldest */
    int64_t before;           /* number of entries in the parts that were delivered before this one */
    struct twins twins;       /* all entries, oldest first, if some may be of the same message; otherwise none */
    struct map deleted;       /* id of each recalled message -> struct timer_deleted */
    struct arena names;
};

/* The search for messages that wait in old files of the commit log (timer_retention.c). */
struct timer_sweep {
    /* shared with the thread of retention */
    atomic_bool asked;
    _Atomic int64_t renew_below;
    _Atomic int64_t oldest;   /* no message waits below this log offset */
    _Atomic int64_t empty_at; /* no message waits while the timer topic ends at this queue offset; 0: unknown */

    enum { SWEEP_IDLE, SWEEP_CATCH_UP, SWEEP_COLLECT, SWEEP_MATCH, SWEEP_RENEW, SWEEP_CONFIRM } phase;
    int64_t began_ms, next_ms;  /* monotonic times */
    int64_t queue_end, read_ms; /* end of the timer topic and time of the wheel when the search began */
    int64_t live_from;          /* position in the timer log before which nothing waits */
    int64_t pos, end;           /* part of the timer log that is still to be read */
    int64_t below;              /* log offset below which messages are collected */
    int64_t found, newest;      /* lowest log offset at which a message waits; highest of any entry */
    bool any_waits, has_twins;
    /* Entries of the timer log are in the order of the commit log, except carried ones. These are all due by this time;
     * INT64_MAX: not known yet. */
    int64_t carried_until_ms, carried_seen_ms;
    struct twins old, related;
    size_t next_old, renewed;
    uint64_t flushes; /* value of timer.flushes from which the result holds after a restart */
};

struct timer {
    struct broker *b;
    struct timers *files;
    struct topic_counts *metrics; /* numbers of waiting messages, saved in config/timermetrics */
    int32_t precision_ms;
    _Atomic int64_t enqueued, dequeued;
    _Atomic int32_t enqueue_tps, dequeue_tps;
    atomic_bool rebuild_wanted;
    atomic_bool sleeps;       /* the thread has read the whole timer topic, and has to be woken for a new message */
    atomic_bool flush_wanted; /* even if only the time has moved */

    pthread_mutex_t lock;        /* guards the three members below */
    struct tcheck_mark reported; /* progress of the master, or of a slave that has acted for this master */
    bool reported_by_slave;
    struct tcheck_mark confirmed; /* progress that other brokers may take over */

    /* The members below belong to whoever holds `stepping`: the timer's thread, or a caller of timer_digest. */
    pthread_mutex_t stepping;
    atomic_int others; /* number of other threads that wait for `stepping` */
    struct repeater repeater;
    bool follows; /* another broker delivers the messages */
    /* Time that the wheel has reached. Messages with an earlier delivery time do not enter it, but are delivered at
     * once. Other threads may read it. */
    _Atomic int64_t write_ms;
    bool is_ahead;                /* this slave has a message for a time that it has passed, and its master has not */
    int64_t read_store_ms;        /* no unread message of the timer topic was stored before this time */
    struct tcheck_mark elsewhere; /* `reported` when the current step began */
    bool elsewhere_by_slave;
    struct tcheck_mark unconfirmed; /* progress that becomes `confirmed` next */
    int64_t confirmed_end;          /* the commit log is known to be confirmed up to here */
    struct put_batch *batch;
    struct store_window window;
    struct buf properties;
    struct topic *last_topic;
    struct timer_round round;
    struct timer_slot slot;
    struct timer_tally tally;
    struct timer_sweep sweep;
    /* Monotonic times before which nothing is read, or delivered, because an attempt has failed. */
    int64_t intake_retry_ms, slot_retry_ms;
    bool has_snapshot;
    int64_t snapshot_end;
    uint64_t flushes;
    int64_t next_flush_ms, next_metrics_ms, next_clean_ms, next_rate_ms, next_rebuild_ms;
    int64_t rate_enqueued, rate_dequeued;
    bool changed; /* the state of the wheel has changed since the last snapshot */
    bool checked; /* the wheel was compared with the checkpoint after the start */
};

static inline struct cq *timer_queue(const struct timer *t)
{
    return store_queue(t->b->store, STR_LIT(TIMER_TOPIC), 0, false);
}

/* Returns the beginning of the slot of a time. */
static inline int64_t timer_floor(const struct timer *t, int64_t ms)
{
    return ms - ms % t->precision_ms;
}

/* Returns whether another broker has dealt with the message at this queue offset when the time `ms` came. */
static inline bool timer_done_elsewhere(const struct timer *t, int64_t queue_offset, int64_t ms)
{
    return queue_offset < t->elsewhere.queue_offset && ms < timer_floor(t, t->elsewhere.read_ms);
}

/* What has become of a message in a round. */
enum timer_outcome {
    TIMER_PASSED,
    TIMER_WAITS,  /* try again after TIMER_SOON_MS */
    TIMER_FAILED, /* try again after TIMER_RETRY_MS */
};

static inline enum timer_outcome timer_waits_for(enum read_verdict v)
{
    return v == READ_NOT_YET ? TIMER_WAITS : TIMER_FAILED;
}

/* Returns the monotonic time of the next attempt. */
static inline int64_t timer_retry_at(enum timer_outcome o)
{
    return clock_mono_ms() + (o == TIMER_WAITS ? TIMER_SOON_MS : TIMER_RETRY_MS);
}

/* ---- timer.c ---- */

/* Has the wheel made again from the timer topic, because it is damaged. Always returns TIMER_FAILED. */
enum timer_outcome timer_is_damaged(struct timer *t, const char *what);

/* ---- timer_message.c: what follows from a stored message ---- */

/* A message of the timer topic, with the properties that matter for its delivery. */
struct timer_message {
    struct msg_view v;
    struct str real_topic, uniq_key, tags, keys, delete_key;
    int32_t real_qid, rolls;
    int64_t out_ms;             /* -1: missing */
    int64_t stage_ms, replaces; /* TIMER_PROP_STAGE, 0 if missing; TIMER_PROP_REPLACES, -1 if missing */
    bool stamped;               /* the message has properties of a stage */
};
/* Reads a message. It is valid until the next call. */
MUST_USE enum read_verdict timer_read(struct timer *t, int64_t physical_offset, struct timer_message *m);
/* The same for other threads, which have a window of their own. */
MUST_USE enum read_verdict timer_read_in(const struct timer *t, struct store_window *w, int64_t physical_offset,
                                         struct timer_message *m);
/* Returns the id that a recall names: alone (Java 5.4 and later), or behind the topic (5.3.2, 5.3.3). */
struct str timer_recalled_id(const struct timer_message *recall);
/* Returns when the first stage ends of a message that is stored now; 0: it needs no stages. */
int64_t timer_first_stage(const struct timer *t, int64_t now_ms, int64_t out_ms);
/* Returns whether the message says when its stage ends. Those of older brokers and of Java's do not. */
bool timer_names_stage(const struct timer_message *m);
/* Returns the message's entry for the wheel, which is the same on all replicas. */
struct timer_entry timer_entry_of(const struct timer *t, const struct timer_message *m);

/* ---- timer_put.c: writes a round. index: number of the message in the round ---- */

/* Adds a message that is due. enqueue_ms: when it entered the wheel. */
enum timer_outcome timer_put_due(struct timer *t, const struct timer_message *m, int64_t enqueue_ms,
                                 enum timer_event event, size_t index);
/* Adds a copy of the message for the timer topic. stage_ms: when its stage ends, or its delivery time. replaces: it
 * takes over the stage of the message. Returns the result of put_batch_add. */
enum put_status timer_put_anew(struct timer *t, const struct timer_message *m, int64_t enqueue_ms, int64_t stage_ms,
                               bool replaces, size_t index);
void timer_put_entry(struct timer *t, const struct timer_entry *e, size_t index);
/* Stores the added messages and enters the added entries, which arrive at write_ms. n: the index behind the last message
 * of the round. Returns the first index that is not done. */
size_t timer_put_commit(struct timer *t, int64_t write_ms, size_t n);
/* Records that messages of the timer topic are passed without being delivered. The caller sets the reason, the place and
 * the detail. */
enum timer_outcome timer_discard(struct timer *t, struct discard d);
/* The same for one message that could be read. */
enum timer_outcome timer_discard_message(struct timer *t, const struct timer_message *m, enum discard_reason reason,
                                         const char *detail);
/* Returns whether the message's topic was deleted after it was stored. Such a message must not be stored anew: its copy would
 * belong to a later topic of that name. */
bool timer_topic_was_deleted(const struct timer *t, const struct timer_message *m);
enum timer_outcome timer_pass_deleted(struct timer *t, const struct timer_message *m);
void timer_tally_add(struct timer *t, const struct timer_message *m, enum timer_event event, size_t index);

/* ---- timer_intake.c ---- */

/* Puts some messages of the timer topic into the wheel. Returns false if there are none. */
bool timer_take_in(struct timer *t);
/* Moves a replica's read position behind the messages that are no longer in its log: its master has dealt with them. */
void timer_pass_older(struct timer *t);
/* Advances write_ms on a broker that delivers. Returns false if it stays behind the clock, because unread messages may be
 * due before. */
bool timer_advance(struct timer *t);
/* Advances write_ms on a slave, towards the time that its master has reported. */
void timer_follow_to(struct timer *t, int64_t ms);

/* ---- timer_slot.c ---- */

/* Delivers some of the messages that were due before write_ms, or passes them if another broker has. Returns false if
 * there are none. */
bool timer_deliver(struct timer *t);
void timer_slot_free(struct timer_slot *s);

/* ---- timer_replica.c ---- */

/* Takes over the progress that another broker has reported. Returns the time before which it has delivered all messages of
 * this wheel; 0: there is no such time. */
int64_t timer_take_reported(struct timer *t);
/* Returns whether the commit log is confirmed up to this offset. */
bool timer_is_confirmed(struct timer *t, int64_t commit_end);
/* Offers other brokers the progress that is confirmed. all: also the rest. */
void timer_publish(struct timer *t, bool all);

/* ---- timer_retention.c ---- */

/* Continues the search for messages in old files. Returns whether there is more to do at once. */
bool timer_sweep(struct timer *t);
/* Notes that the timer log has an entry until this time which is out of the order of the commit log. */
void timer_sweep_note_carried(struct timer_sweep *s, int64_t until_ms);
void timer_sweep_reset(struct timer_sweep *s); /* forgets all results, and frees the memory */

#endif
