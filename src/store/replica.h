/*
 * Replication in the store. The master's log is read as it is written and appended byte for byte by the slaves, so all
 * replicas have the same offsets. Messages can be hidden from consumers until enough replicas have them.
 *
 * Threads: as in store.h, but only one thread may call store_take, while nothing else is appended.
 */
#ifndef CROCKET_STORE_REPLICA_H
#define CROCKET_STORE_REPLICA_H

#include <stdatomic.h>
#include <sys/types.h>

#include "store/store.h"

/* ---- master ---- */

enum store_copy_status {
    COPY_FOUND,
    COPY_AT_END, /* the log ends at this offset */
    COPY_GONE,   /* the log does not have this offset: it begins later or ends earlier */
    /* The data may not be in memory: call store_copy_warm on a thread that may block, then try again with warm =
     * true. */
    COPY_COLD,
};
/* Returns a part of the log, beginning at the offset: at most max bytes, all from one file. It may begin or end within
 * a record, and includes the unused end of a file. It stays pinned until store_range_release. */
enum store_copy_status store_copy(struct store *s, int64_t offset, uint32_t max, bool warm, struct store_range *out);
/* Brings a range of the log into memory. May block. */
void store_copy_warm(struct store *s, int64_t offset, uint32_t len);
/* Checks the records in a range that begins where a replica's log ends, and restores damaged ones from another copy.
 * stuck: the replica has taken nothing from there on, although it was sent. Ends early once *stop is set. May block. */
void store_copy_repair(struct store *s, int64_t offset, uint32_t len, bool stuck, const atomic_bool *stop);
/* Restores the record at this offset from another copy, if its queue proves that it belongs there. May block. */
bool store_repair_record(struct store *s, int64_t offset);
/* Like store_copy, if the offset lies in a record that is restored only in memory, because its block is bad. Otherwise
 * returns false, and lowers *max so that the part ends before the next such record. */
bool store_copy_restored(struct store *s, int64_t offset, uint32_t *max, struct store_range *out);

/* ---- slave ---- */

/* Appends data of the master's log from `offset` on: whole records, with their queue entries. Returns the number of
 * bytes used; the rest is part of a record and has to be passed again with the data that follows. -1 with err: the data
 * does not continue this log, is damaged or cannot be written, or (ENOENT) events.known_topic does not know a record's
 * topic. That record is not stored, those before it are; the call can be repeated. May block. */
ssize_t store_take(struct store *s, int64_t offset, const uint8_t *data, size_t len, struct err *err);

/* Ends the slave role of the store: it accepts messages from now on. */
void store_take_sends(struct store *s);
/* Makes the store refuse messages, like that of a slave. Appends in progress have ended when the function returns. */
void store_refuse_sends(struct store *s);

/* Has the queues synced and the checkpoint written, and waits for that. Returns false if it takes longer, or fails. */
bool store_checkpoint(struct store *s, int64_t timeout_ms);

/* Locks a store that this process will open soon, so that no other process does. Close the returned descriptor just
 * before store_open. -1 with err: another process uses the store. */
int store_claim(const struct store_conf *conf, const struct fs *fs, struct err *err);
/* Makes the log begin at the offset, a multiple of mappedFileSizeCommitLog. Removes older messages; fails if there are
 * newer ones. Call before store_open. */
int store_begin_at(const struct store_conf *conf, const struct fs *fs, int64_t offset, struct err *err);
/* Removes all messages from this offset on, which must be the start of a record or the end of the log. Call before
 * store_open. If the removal is interrupted, the log ends somewhere between this offset and its old end. */
int store_cut(const struct store_conf *conf, const struct fs *fs, int64_t offset, struct err *err);
/* Makes the next start treat the store like a restored backup (store_is_copy): consumers may know newer messages than it has.
 * Call before store_open. */
int store_mark_as_copy(const struct store_conf *conf, const struct fs *fs, struct err *err);

struct commitlog;
struct trash;
/* Copies the log from the offset on to the trash, before it is cut there. Returns 1; 0: nothing was kept; or -1. */
int store_keep_log_end(struct commitlog *log, const struct trash *t, int64_t offset, struct err *err);

/* ---- hiding messages until they are replicated ---- */

/* Makes messages below this offset visible to consumers; the offset never decreases. Calls events.flushed, since sends
 * may wait for this. Any thread. If it is never called, consumers see all messages. */
void store_confirm(struct store *s, int64_t offset);
/* Returns the offset last passed to store_confirm; INT64_MAX: it was never called. */
int64_t store_confirmed(const struct store *s);
/* Returns what that was shortly before the last process was killed, and no more than the end of the log. 0: unknown, as
 * after a clean stop or a power failure. Call before the log grows. */
int64_t store_confirmed_before_kill(const struct store *s);

#endif
