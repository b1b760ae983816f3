/*
 * Which lane has a message (docs/adr/0025). The time in which a lane was open for a topic is a range of log offsets. Each
 * change appends all ranges as one record to the log, and takes effect at that record. So no message is ever on a disk or a
 * replica without the ranges that decide about it.
 *
 * Threads: loading and saving need lanes.step_lock. Reading needs that or lanes.ranges_lock.
 */
#ifndef CROCKET_BROKER_LANE_RECORDS_LANE_RANGES_H
#define CROCKET_BROKER_LANE_RECORDS_LANE_RANGES_H

#include "base/map.h"
#include "broker/filter/message_filter.h"
#include "os/repeater.h"

/* Clients cannot send to it, since their topics have no dot. Other brokers store the records like any message. */
#define LANE_TOPIC "rmq_sys_lane.ranges"
#define LANE_OPEN  INT64_MAX /* the end of a range that has none yet */
enum { LANE_HERE = -1 };     /* a bound that is the log offset of the next record */

struct lane_rule {
    struct str property, value; /* both empty: any message */
    int64_t percent;
};

struct lane_range {
    struct str lane, base, topic;
    int64_t from, to;
    struct lane_rule rule;
    /* The lane's subscription. What that refuses stays with the base group. */
    struct str expression, type;
    struct message_filter filter;
    bool finished; /* the base group has got what the lane had left */
    bool passed;   /* the base group has passed it or was reset, and gets all its messages if it reads them again */
    /* Release 0.2.0 neither writes nor reads these two. 0: none. */
    int64_t reset_at; /* log offset of the base group's last reset while the range was open: `passed` up to there */
    int64_t since_ms; /* wall clock time of the opening */
};

struct lane_ranges {
    struct arena arena;
    struct lane_range *items; /* the oldest first */
    size_t count;
    int64_t records; /* end of the queue of LANE_TOPIC behind their record */
    int64_t log_end;
    bool lost; /* the record is damaged or has expired */
};

struct lane_reader;

struct lanes {
    struct broker *b;
    struct repeater repeater;
    pthread_mutex_t step_lock; /* held during a step of the thread, and while a reset is recorded; taken first */
    atomic_int resets_waiting; /* for step_lock: a long step ends early */
    /* Held while a group becomes a lane, whose offsets must not move before its backlog is in the discard journal. */
    pthread_mutex_t offsets_lock;
    pthread_rwlock_t ranges_lock;
    struct lane_ranges ranges;
    pthread_mutex_t readers_lock;                /* taken before ranges_lock */
    struct map readers;                          /* "TOPIC@GROUP" -> struct lane_reader (lane_read.h) */
    _Atomic(struct lane_reader *) newest_reader; /* of those that stand for whole groups */
    /* How often memory was short, and that count before the last step. While they differ, readers may be missing. */
    _Atomic uint64_t failures, retried;
    int64_t groups_version; /* of the table in which lanes were last looked for */
    int64_t led_since_ms;   /* broker.master_since_ms at the last step as master */
    _Atomic uint64_t steps;
    int64_t copied_end; /* of the last messages that were handed over */
};

/* Loads the last record if it is new. Returns false if that cannot be read yet. May block. */
bool lane_ranges_load(struct lanes *l);
/* Appends these ranges to the log, and puts them into effect. May block. */
bool lane_ranges_save(struct lanes *l, const struct lane_range *items, size_t n);
void lane_ranges_free(struct lane_ranges *all);
/* Returns whether no record is waiting to be loaded. q: the queue of LANE_TOPIC, or NULL. */
bool lane_ranges_are_current(const struct lanes *l, const struct cq *q);

/* Returns the range of the lane that has the message; NULL: the base group has it. */
const struct lane_range *lane_of_message(const struct lanes *l, struct str base, const struct msg_view *v);
/* Returns whether a subscription selects the message. Compares the tags themselves, as clients do. */
bool lane_selects(const struct message_filter *f, const struct msg_view *v);

static inline bool lane_range_is_of(const struct lane_range *r, struct str lane, struct str topic)
{
    return str_eq(r->lane, lane) && str_eq(r->topic, topic);
}
/* Returns whether the base group leaves the range's messages to the lane. One that was created again has not got what the
 * lane has left. */
bool lane_range_is_withheld(const struct lanes *l, const struct lane_range *r);
/* The same for one message of the range. */
bool lane_withholds(const struct lanes *l, const struct lane_range *r, const struct msg_view *v);
/* Returns whether the lane may have messages of the topic from its offsets on. Takes the lock itself. */
bool lane_has_messages(struct lanes *l, struct str lane, struct str topic);

#endif
