/*
 * The times of retention, for brokers and tools: retention_kept_ms says for how long a topic keeps its read messages, and
 * retention_may_go whether that time has passed. Unread messages stay beyond it, unless the topic has a time of its own
 * (docs/adr/0033). model/topic_retention.h has the attributes.
 *
 * Thread-safe.
 */
#ifndef CROCKET_MODEL_RETENTION_H
#define CROCKET_MODEL_RETENTION_H

#include "model/topic_retention.h"

#define RETENTION_FOR_EVER (INT64_MAX / 2) /* also for a time that is unknown; it can be added to a time */

/* What a topic's name and attributes say. */
struct retention_terms {
    int64_t own_ms;     /* topic_retention_ms; -1: none */
    int64_t tier_hours; /* topic_reserve_hours */
    bool has_dead_letters;
};

/* What a broker does for topics without a time of their own. */
struct retention_defaults {
    int64_t log_ms;     /* fileReservedTime */
    bool is_tiered;     /* tieredStoreEnable */
    int64_t tier_hours; /* tieredStoreFileReservedTime */
};

struct retention_terms retention_terms_of(const struct topic_config *c);
/* Returns the time that the topic has of its own, after which its messages go whether they are read or not; -1: none. */
int64_t retention_own_ms(struct retention_terms t, const struct retention_defaults *d);
/* Returns for how long a broker delivers the read messages of a topic, wherever it stores them. */
int64_t retention_kept_ms(struct retention_terms t, const struct retention_defaults *d);
/* Returns what the topic itself asks for, whatever its groups have read: its own time, or RETENTION_FOR_EVER for dead letters,
 * which stay until they are resent or purged. 0: only the broker's defaults keep its read messages. */
int64_t retention_promised_ms(struct retention_terms t, const struct retention_defaults *d);

/* Returns the store time before which messages may go. A negative kept_ms is for ever, too. */
int64_t retention_cutoff(int64_t kept_ms, int64_t now_ms);
bool retention_may_go(int64_t kept_ms, int64_t stored_ms, int64_t now_ms);

#endif
