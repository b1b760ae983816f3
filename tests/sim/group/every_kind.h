/*
 * Clients that send and consume messages of every kind, and the ledger of what they were promised: each acknowledged
 * message arrives, not early and in order, or is in the discard journal for a true reason. Nothing arrives that was
 * recalled, rolled back or deleted. A broken promise ends the process with FAIL.
 */
#ifndef CROCKET_TESTS_GROUP_EVERY_KIND_H
#define CROCKET_TESTS_GROUP_EVERY_KIND_H

#include "machine.h"

enum { KINDS_WAIT_MS = 5000 }; /* until delayed, timed and popped messages are due */

void kinds_configure(void); /* before the machines are made */

/* ---- a client for each kind, which also deletes and recreates its topic and group now and then ---- */

void kinds_start(void);
void kinds_expire(void);         /* the log files so far may be deleted for their age */
void kinds_finish(void);         /* they stop sending, and consume what is owed */
void kinds_check_replicas(void); /* each has every message that was delivered, and none that must not be */

/* ---- the same step by step, for a fibre that belongs to no machine ---- */

void kinds_send(int each); /* until so many of each kind are acknowledged */
void kinds_consume(void);  /* one round of all consumers */
bool kinds_check_journal(void);
bool kinds_are_delivered(void);
void kinds_must_be_delivered(void);

#endif
