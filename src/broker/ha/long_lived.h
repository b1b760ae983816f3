/*
 * For how long this broker keeps the messages of a topic: the rule of model/retention.h, and for a retry topic the time of
 * the topics whose retries it has. Those that outlive the commit log go to tier/retained.h; in new stores so do dead letters.
 *
 * A store is new if it was empty when this release first opened it; the file config/keepDeadLetters says so. A replica
 * takes that over from its master, so a replica group is old or new as a whole, whichever machines are replaced.
 *
 * Threads: any.
 */
#ifndef CROCKET_BROKER_HA_LONG_LIVED_H
#define CROCKET_BROKER_HA_LONG_LIVED_H

#include "base/err.h"
#include "model/retention.h"

struct broker;
struct retained;

int long_lived_open(struct broker *b, struct err *err);    /* call before the store is started */
struct retained *long_lived_parts(const struct broker *b); /* NULL: the broker has tiered storage */
struct retention_defaults long_lived_defaults(const struct broker *b);
/* Returns for how long the messages of a topic are kept; RETENTION_FOR_EVER if the table lacks it. */
int64_t long_lived_kept_ms(const struct broker *b, struct str topic, const struct retention_defaults *d);
/* These return that time if it is longer than fileReservedTime even without tiered storage; otherwise 0. */
int64_t long_lived_ms(const struct broker *b, struct str topic);
int64_t long_lived_ms_of(const struct broker *b, const struct topic_config *c);
/* Applies the present times to the messages in front of the log. */
void long_lived_refresh(struct broker *b);
/* Returns for how long dead letters are kept at least, unless their topic has a retention of its own; 0 in old stores. */
int64_t long_lived_dead_letter_hours(const struct broker *b);
/* Takes what another member of the group has said in its digest (struct digest.dead_letters). */
void long_lived_heard(struct broker *b, bool is_master, int dead_letters);
void long_lived_save(struct broker *b); /* writes the file if it has to change; on the background thread */

#endif
