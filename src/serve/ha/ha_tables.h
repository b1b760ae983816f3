/*
 * Keeps a slave's tables equal to its master's: topics, groups, users, consumer offsets, progress of deliveries. A
 * thread copies what has changed every second, and at once when the master reports that an administrator has changed
 * something, or when the log has a message of an unknown topic. Java's masters and older releases have only whole
 * tables: these are copied every 10 s.
 *
 * Ownership: ha_tables_free also ends the thread. Threads: call new and free on the main thread, the other functions on
 * any.
 */
#ifndef CROCKET_SERVE_HA_HA_TABLES_H
#define CROCKET_SERVE_HA_HA_TABLES_H

#include "broker/broker.h"

struct ha_tables;
struct peers;

struct ha_tables *ha_tables_new(struct broker *b, struct peers *peers, struct err *err);
/* Stops copying, without waiting for a master that does not answer. ha_tables_free waits. */
void ha_tables_stop(struct ha_tables *t);
/* Copies the tables once more after ha_tables_stop, from a master that has stepped down. Blocks for a short time. */
void ha_tables_copy_last(struct ha_tables *t);
void ha_tables_free(struct ha_tables *t);
void ha_tables_master(struct ha_tables *t, struct str address); /* sets the master's address */
/* ha_tables_copy_soon requests a copy of all tables, and returns its number. ha_tables_copied returns the number of the
 * last complete copy. */
uint64_t ha_tables_copy_soon(struct ha_tables *t);
uint64_t ha_tables_copied(const struct ha_tables *t);
/* Returns by how many bytes this log is longer than the master's was at the last copy. With fixed roles that happens when
 * the master has lost messages, for example by a restore. */
int64_t ha_tables_ahead(const struct ha_tables *t);
/* Returns whether the master reports versions of its tables, which Java's masters do not. */
bool ha_tables_have_versions(const struct ha_tables *t);
/* Copies topics and groups from the master at once. Blocks. */
int ha_tables_copy_now(struct ha_tables *t, struct err *err);
/* As ha_tables_master, but the first copy also saves topics, groups and the ends of queues, before the log is asked for.
 * ha_tables_first_has_ended returns whether it has ended, even with a failure. */
void ha_tables_copy_first(struct ha_tables *t, struct str address, int64_t master_end);
bool ha_tables_first_has_ended(struct ha_tables *t);
/* Has the consumer offsets applied that wait for this end of the log. Cheap. */
void ha_tables_log_reached(struct ha_tables *t, int64_t log_end);
/* Returns true with err if no log may be copied until a first copy has succeeded (table_copy_lacks_ends). */
bool ha_tables_lack_ends(struct ha_tables *t, struct err *err);

/*
 * Copies the master's history to its slave, once a minute. If the master's machine is lost, its history still exists,
 * and a new master continues its charts.
 *
 * Threads: a separate thread copies, as writing may take long. Call the functions on one thread.
 */
struct ha_history;

struct ha_history *ha_history_new(struct broker *b, struct peers *peers, struct err *err);
void ha_history_end(struct ha_history *h);  /* tells the thread to stop, without waiting for it */
void ha_history_free(struct ha_history *h); /* accepts NULL */
/* Sets the master's address, and starts to copy. Does nothing with historyEnable=false. */
void ha_history_master(struct ha_history *h, const char *address);
/* With fixed roles: returns -1 with err if the master is known to have another log than this broker. Call for each
 * connection, before it brings any log. Blocks. */
int ha_tables_check_master(struct ha_tables *t, struct err *err);
bool ha_tables_foreign(const struct ha_tables *t); /* returns whether the last check has found that */

#endif
