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

/* Returns for how many ms the topic's messages are delivered, wherever they are stored: the shorter one of expire.after
 * and an applied reserve.time. -1: the topic has no time of its own. reserve.time=0 only keeps it out of tiered storage. */
int64_t topic_retention_ms(const struct topic_config *c);
/* Returns whether the topic has a reserve.time that counts only for tiered storage, until it is set again. */
bool topic_reserve_is_unapplied(const struct topic_config *c);

#endif
