/*
 * Two members of a group compete for a queue: by its lock, by ordered pops, and by lite pops. Neither may get it while the
 * other one holds it. The rows of the cases are in cases.c.
 */
#ifndef CROCKET_TESTS_GROUP_HOLDERS_H
#define CROCKET_TESTS_GROUP_HOLDERS_H

/* For a random day, on which only those grants count that a master could record and replicate. */
void holders_start(void);
void holders_stop(void);

void masters_die_while_consumers_hold_queues(void);
void grant_is_asked_for_while_replicas_hear_nothing(void);

#endif
