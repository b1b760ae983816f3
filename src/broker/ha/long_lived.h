/*
 * For how long this broker keeps the messages of a topic: while a claim holds them (claims.h), and for the time of
 * model/retention.h, which for a retry topic is that of the topics whose retries it has. Those that outlive the commit log go
 * to tier/retained.h.
 *
 * Threads: any.
 */
#ifndef CROCKET_BROKER_HA_LONG_LIVED_H
#define CROCKET_BROKER_HA_LONG_LIVED_H

#include "base/err.h"
#include "model/retention.h"
#include "tier/tier.h"

struct broker;
struct retained;

int long_lived_open(struct broker *b, struct err *err);    /* call before the store is started */
struct retained *long_lived_parts(const struct broker *b); /* NULL: the broker has tiered storage */
struct retention_defaults long_lived_defaults(const struct broker *b);
/* Returns for how long the read messages of a topic are kept; RETENTION_FOR_EVER if the table lacks it. */
int64_t long_lived_kept_ms(const struct broker *b, struct str topic, const struct retention_defaults *d);
/* These return that time if it is longer than fileReservedTime even without tiered storage; otherwise 0. */
int64_t long_lived_ms(const struct broker *b, struct str topic);
int64_t long_lived_ms_of(const struct broker *b, const struct topic_config *c);
/* Applies the present times to the messages in front of the log. */
void long_lived_refresh(struct broker *b);
/* Returns for how long the messages of a deleted topic could be wanted if it came back; 0: no longer than the log has them. */
int64_t long_lived_ms_in_trash(const struct broker *b, struct str topic);

/* For struct tier_host. */
enum read_offsets long_lived_each_claim(void *broker, tier_claim_fn *fn, void *arg);
bool long_lived_is_known(void *broker, struct str topic);
bool long_lived_expires_unread(void *broker, struct str topic);

#endif
