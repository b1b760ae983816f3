/*
 * Which topics outlive the commit log, for tier/retained.h: those whose retention is longer than fileReservedTime, and in
 * new stores dead letters.
 *
 * A store is new if it was empty when this release first opened it; the file config/keepDeadLetters says so. A replica
 * takes that over from its master, so a replica group is old or new as a whole, whichever machines are replaced.
 *
 * Threads: any.
 */
#ifndef CROCKET_BROKER_HA_LONG_LIVED_H
#define CROCKET_BROKER_HA_LONG_LIVED_H

#include "base/err.h"
#include "base/str.h"

#include <stdbool.h>
#include <stdint.h>

struct broker;
struct retained;

int long_lived_open(struct broker *b, struct err *err);    /* call before the store is started */
struct retained *long_lived_parts(const struct broker *b); /* NULL: the broker has tiered storage */
/* Returns for how long the messages of a topic are kept if that is longer than fileReservedTime; otherwise 0. */
int64_t long_lived_ms(const struct broker *b, struct str topic);
/* Returns for how long dead letters are kept at least, unless their topic has a retention of its own; 0 in old stores. */
int64_t long_lived_dead_letter_hours(const struct broker *b);
/* Takes what another member of the group has said in its digest (struct digest.dead_letters). */
void long_lived_heard(struct broker *b, bool is_master, int dead_letters);
void long_lived_save(struct broker *b); /* writes the file if it has to change; on the background thread */

#endif
