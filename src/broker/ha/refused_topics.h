/*
 * The topics whose sends are refused because their unread messages fill the disk (store/room_rule.h), each with a text that
 * names the cause and the remedy. Only producers are refused, so that the backlog can drain. Retries and dead letters get
 * a ration of bytes with each verdict. Beyond it one message a second is admitted, so that they never stand still.
 *
 * Threads: any.
 */
#ifndef CROCKET_BROKER_HA_REFUSED_TOPICS_H
#define CROCKET_BROKER_HA_REFUSED_TOPICS_H

#include "base/map.h"
#include "model/refusal.h"
#include "store/retention.h"

#include <pthread.h>
#include <stdatomic.h>

struct refused_topics {
    atomic_bool any;
    pthread_rwlock_t lock;
    struct map topics;             /* name -> struct topic_refusal */
    _Atomic int64_t next_retry_ms; /* beyond the rations */
    int64_t next_log_ms;           /* only for refused_topics_set */
};

struct refused_topics *refused_topics_new(void);
void refused_topics_free(struct refused_topics *r);
void refused_topics_set(void *broker, const struct refused_topic *topics, size_t n); /* retention_events.refuses */
bool refused_topics_check(struct refused_topics *r, struct str topic, struct refusal *no);

/* Returns whether the topic takes sends. Inline, because every send asks. */
static inline bool refused_topics_admit(struct refused_topics *r, struct str topic, struct refusal *no)
{
    return __builtin_expect(!atomic_load_explicit(&r->any, memory_order_relaxed), 1) ||
           refused_topics_check(r, topic, no);
}

/* Returns whether a message of this topic may be stored again as a retry or a dead letter, and takes its bytes from the ration. */
bool refused_topics_admit_retry(struct refused_topics *r, struct str topic, size_t bytes, struct refusal *no);

#endif
