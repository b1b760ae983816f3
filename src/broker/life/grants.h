/*
 * Carries grants through a restart or a failover: a new master reads them from the log (grant/grant_record.h), together
 * with the offsets that the last acknowledgements have moved. It ignores the records if Java's broker or an older release
 * has been master since, or if the store is a backup.
 *
 * A snapshot repeats all grants. It limits what has to be read, and makes up for records that could not be stored. Each
 * log file has one while there are grants, so they outlast retention, and reach a replica whose log begins late.
 *
 * Threads: any that may block.
 */
#ifndef CROCKET_BROKER_LIFE_GRANTS_H
#define CROCKET_BROKER_LIFE_GRANTS_H

#include <stdbool.h>

struct broker;

/* Call before this broker serves as master. handed_over: it has the leases of the former master, which are complete. */
void grants_restore(struct broker *b, bool handed_over);
/* Forgets messages in flight of ordered and lite pops: all, or those that were acknowledged at another broker. */
void grants_drop(struct broker *b, bool all);
/* Reads the master's grants if this replica has begun to serve alone, and has not read them since. */
void grants_read_masters(struct broker *b);
/* Writes what is due. Call each second, and as soon as a new master can append. */
void grants_step(struct broker *b);
/* Shows the next master that this one still writes the records. Call when a master begins another epoch. */
void grants_continue(struct broker *b);
/* Call after the event loops have stopped. */
void grants_close(struct broker *b);

#endif
