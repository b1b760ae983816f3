/*
 * Surveys what the claims (ha/claims.h) keep on this broker: which groups hold messages beyond fileReservedTime, and how the
 * large topics pile up. Doctor, commands, console, metrics and the forecast of the disk all read the last survey, so that none of
 * them reads messages. It is made every few seconds on a thread of its own, since sizes may have to come from a bucket, and
 * less often if it takes long. Nothing is deleted or refused because of these figures.
 *
 * Threads: any that may wait for a copy of the result.
 */
#ifndef CROCKET_BROKER_ADMIN_BACKLOGS_H
#define CROCKET_BROKER_ADMIN_BACKLOGS_H

#include "base/arena.h"
#include "base/err.h"
#include "broker/counts/pile_forecast.h"
#include "model/overdue.h"

struct backlogs;
struct broker;

struct backlogs *backlogs_new(struct broker *b);
int backlogs_start(struct backlogs *all, struct err *err);
void backlogs_stop(struct backlogs *all);
void backlogs_free(struct backlogs *all);

/* Copies the rows of a group, or all if that is null, sorted by group. Returns NULL if out of memory. */
struct overdue *backlogs_overdue(struct broker *b, struct str group, struct arena *a, size_t *n);
/* Calls fn for the pile of each large topic, which is valid during the call. Returns the bytes of all other piles. */
int64_t backlogs_each_pile(struct backlogs *all, void (*fn)(void *arg, const struct pile *p), void *arg);

#endif
