/*
 * Tables that a slave copies from its master in addition to the log: topics, groups, users, offsets and progress.
 * admin/broker_admin.h has the functions with which the master writes them. Any thread; blocks.
 */
#ifndef CROCKET_BROKER_HA_COPYING_H
#define CROCKET_BROKER_HA_COPYING_H

#include "base/arena.h"
#include "base/buf.h"
#include "base/err.h"
#include "broker/offset/consumer_offset.h"
#include "broker/saved/change_page.h"
#include <sys/types.h>

struct broker;
struct saved_table;

enum copied_table {
#define STATE(id, name, item, saved, replicated, compared, copied, mirrored, deleted, restored) COPY_##id,
#include "model/state_kinds.def"
    /* These and the consumer offsets are positions in queues: copy them only after the log that they refer to. */
    COPY_DELAY_OFFSETS,
    COPY_TIMER_CHECKPOINT,
    COPIED_TABLES
};

/* Returns the name of a table that has an origin (table_origins.h); NULL for the others. */
const char *copied_table_name(enum copied_table t);
/* Returns what saves one of these tables; not for the consumer offsets. */
struct saved_table *copied_saved_table(const struct broker *b, enum copied_table t);

/* Appends a part of the master's log to the slave's store (store_take). sure: if the slave does not know a topic, the
 * master has deleted it, and its messages are accepted. */
ssize_t broker_copy_log(struct broker *b, int64_t offset, struct str log, bool sure, struct err *err);

/* Replaces a table by `text`, the body of the master's answer. Returns -1 with err if the text is invalid or cannot be
 * saved. */
int broker_copy_table(struct broker *b, enum copied_table t, struct str text, struct err *err);

/* Takes over how far a slave has come that acted for this master while it was dead: `text` is its consumer offsets, delay
 * offsets or timer checkpoint. Positions only move forward. Call before broker_start. */
int broker_take_back(struct broker *b, enum copied_table t, struct str text, struct err *err);

/* A page of topics, groups, users or consumer offsets (GET_TABLE_CHANGES). */
struct copied_page {
    struct str text;
    bool first;      /* a copy of the whole table begins */
    bool last;       /* that copy ends: items that it did not contain are deleted, but for topics with messages */
    int64_t log_end; /* where the master's log ended when it wrote the page */
};
int broker_copy_page(struct broker *b, enum copied_table t, const struct copied_page *p, struct err *err);
/* Returns the place of the last change of a table here, in the form in which a master's answer names the next page. The
 * next master knows it if it has followed this broker: a former master then needs no copy of everything. */
void broker_copy_place(struct broker *b, enum copied_table t, char next[CHANGE_PLACES_TEXT]);
/* Records that the table here is equal to the master's. next: the master's name of the next page. */
void broker_copy_reached(struct broker *b, enum copied_table t, struct str next);
/* Returns whether the table was changed on this slave since then, so that it has to be copied as a whole. False for
 * consumer offsets, which the slave reports to the master. */
bool broker_copy_strayed(struct broker *b, enum copied_table t);

/* Saves all changes made by administrators, except consumer offsets, so that they survive the death of the process.
 * With synchronous flush, and always under a controller, they survive a power failure, too: a master that lost its
 * power may be elected again, and the replicas then discard changes that it lacks. Masters confirm a change, and
 * replicas report having it, only after this call. Cheap if there is nothing to save. May block. */
int broker_keep_tables(struct broker *b, struct err *err);
/* Saves everything that broker_keep_tables saves, and consumer offsets. */
int broker_keep_all(struct broker *b, struct err *err);

/*
 * Consumer offsets committed to a slave while its master was away, or to a former master after another broker became
 * master. The master has to receive them before the slave copies the master's older offsets.
 *
 * Any thread, one at a time.
 */

/* Returns whether consumers have committed offsets here since the last own_positions_give. Cheap. */
bool own_positions_are_new(const struct broker *b);
/* Calls fn for each consumer offset that is ahead of the master's. masters: the master's answer to
 * GET_ALL_CONSUMER_OFFSET; null: the master's offsets are not known, and fn is called for all. fn sends the offset to the master and returns whether the master has answered; the offset is
 * then no longer new. Strings are valid during the call. Returns the number of such offsets; 0 also if `masters` is
 * malformed or memory runs out. */
size_t own_positions_give(struct broker *b, struct str masters, bool (*fn)(void *arg, const struct own_offset *o),
                          void *arg);
/* Call when a master becomes a slave without broker_demote: its offsets rely on records that its successor may lack. */
void own_positions_forget(struct broker *b);

/* The files do not say which offsets the master lacks, so this carries them while a slave is opened again. */
struct own_positions {
    struct arena arena; /* the caller frees it */
    struct own_offset *all;
    size_t count;
};
/* Call when no consumer is served any more. log_end: where the log will end when it is opened. */
void own_positions_keep(struct broker *b, int64_t log_end, struct own_positions *out);
/* Call before the log is copied again. */
void own_positions_restore(struct broker *b, const struct own_positions *kept);

#endif
