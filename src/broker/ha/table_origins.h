/*
 * Which tables continue which. That a master's table lacks an item means that the item was deleted only if this table
 * is a later state of the replica's. So each table has an origin, a random number that replicas take over with the table.
 * A broker that has lost a table, or never got it, gives it a new origin when it is master. Its replicas then delete
 * nothing, and return what it lacks.
 *
 * Saved in config/tableOrigins.json. Threads: any; the functions may block.
 */
#ifndef CROCKET_BROKER_HA_TABLE_ORIGINS_H
#define CROCKET_BROKER_HA_TABLE_ORIGINS_H

#include "broker/ha/copying.h"
#include "model/refusal.h"

struct table_origins;

/* Call when the tables are loaded, before they are changed. Returns NULL if out of memory. */
struct table_origins *table_origins_load(struct broker *b);
void table_origins_free(struct table_origins *o);
/* Notes how far the tables have come, so that the next start notices older files. Cheap unless a table has had its first
 * change, or `stopping` is set. */
void table_origins_save(struct broker *b, bool stopping);

/* Returns the origin that this broker tells readers of the table; never 0. */
int64_t table_origin(struct broker *b, enum copied_table t);
/* Returns whether the table here may have items that a master's table of this origin has lost. origin 0: the master is
 * Apache RocketMQ or an older release, which do not tell. */
bool table_origin_differs(struct broker *b, enum copied_table t, int64_t origin);
/* Notes that the table here is equal to a master's. */
void table_origin_adopt(struct broker *b, enum copied_table t, int64_t origin);
/* Notes that the table here misses changes, because the master does not send it. */
void table_origin_forget(struct broker *b, enum copied_table t);

/* Notes that the table was copied to its end, or that this broker has become master. */
void table_has_come(struct broker *b, enum copied_table t);
/* Returns false, with a refusal that says to try again, while a new replica under a controller waits for its
 * first copy of the table. Does not block. */
bool table_is_here(const struct broker *b, enum copied_table t, struct refusal *no);

#endif
