/*
 * The attributes that say how long the messages of a topic are kept.
 *
 * Releases without reserve.applied used reserve.time only for tiered storage. So that an upgrade neither hides nor keeps
 * anything, a value counts for the whole store only if reserve.applied repeats it. A broker sets that when an
 * administrator sets reserve.time; an older broker that changes the value leaves the two different.
 *
 * Thread-safe.
 */
#ifndef CROCKET_MODEL_TOPIC_RETENTION_H
#define CROCKET_MODEL_TOPIC_RETENTION_H

#include "model/topic_config.h"

#define RESERVE_TIME    "reserve.time" /* hours */
#define EXPIRE_AFTER    "expire.after" /* seconds */
#define RESERVE_APPLIED "reserve.applied"
/* A value of reserve.applied that is never stored. A tool sends it with a reserve.time that it only copies. */
#define RESERVE_UNCHANGED "unchanged"
/* "LOG_END/TIME" of the last purge. Brokers drop it from requests, since it holds only for their own log. */
#define LOCAL_PURGED "local.purged"

/* A message is purged if it is before log_end and was first stored no later than time_ms. Either is enough for a log that
 * only grows; both protect later messages if the log is cut or replaced, or the clock goes back. */
struct topic_purge {
    int64_t log_end, time_ms; /* 0: no purge */
};
struct topic_purge topic_purge_of(const struct topic_config *c);

/* Inline, since the store does not link this module. */
static inline bool topic_purge_covers(struct topic_purge purge, int64_t log_offset, int64_t first_ms)
{
    return log_offset < purge.log_end && first_ms <= purge.time_ms;
}

struct purge_order {
    struct str topic;
    int64_t before_ms; /* only messages that were stored before this time; 0: all */
    struct str ends;   /* "QUEUE:OFFSET,...": refused if it would purge from these offsets on, or in other queues */
    int64_t log_end;   /* with before_ms: only messages before this offset of the log; 0: all */
};

struct purge_counts {
    int64_t purged, left;
    int64_t retries; /* that wait in the topic's groups; for groups that pull, also those of their other topics */
    int64_t delayed;
    int64_t before_ms, log_end; /* of one broker: an order with these purges what was counted; 0: it does not tell */
};

/* Returns why single messages of such a topic can neither expire nor be purged; NULL: they can. */
const char *topic_floor_obstacle(const struct topic_config *c);
/* Returns for how many ms the topic's messages are delivered, wherever they are stored: the shorter one of expire.after
 * and an applied reserve.time. -1: the topic has no time of its own. reserve.time=0 only keeps it out of tiered storage. */
int64_t topic_retention_ms(const struct topic_config *c);
/* Returns reserve.time, applied or not; negative: none. */
int64_t topic_reserve_hours(const struct topic_config *c);
/* Returns whether the topic has a reserve.time that counts only for tiered storage, until it is set again. */
bool topic_reserve_is_unapplied(const struct topic_config *c);

#endif
