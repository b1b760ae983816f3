/*
 * Computes the verdict on this broker's health (model/health.h) from what its parts have noted. That neither touches the
 * disk nor takes a lock that is held during I/O, so it also works while the disk hangs.
 *
 * Threads: any.
 */
#ifndef CROCKET_BROKER_COUNTS_HEALTH_H
#define CROCKET_BROKER_COUNTS_HEALTH_H

#include "base/err.h"
#include "model/health.h"

struct broker;

void broker_health(const struct broker *b, struct health_report *out);

/* Returns whether the disk hangs. Reports then leave out what they would have to read from it, so that they still come. */
bool broker_disk_hangs(const struct broker *b);

/* Notes whether this replica is in the controllers' in-sync set or, with fixed roles, keeps up with its master. */
void health_note_in_sync(struct broker *b, bool is_in_sync);
/* Notes whether this broker has not heard from a leader of the controllers for longer than an election takes. */
void health_note_cut_off(struct broker *b, bool is_cut_off);
/* Notes that a table could not be saved; why NULL: all of them have been saved. */
void health_note_unsaved(struct broker *b, const struct err *why);
bool health_has_unsaved(const struct broker *b);

#endif
