/*
 * Consume queues: for every topic and queue id the list of its records in the commit log. entry.h has the formats on
 * disk.
 *
 * Ordinary queues have one entry per message. Queues of topics with queue.type=BatchCQ ("batch queues", a set of their
 * own) have one per record, which can hold a whole batch. New entries live in memory, in the queue's tail;
 * cq_set_persist writes them to the files in the background. So an idle queue costs neither mapping nor descriptor, and
 * an append is a few stores. A crash loses only entries that recovery rebuilds from the commit log.
 *
 * Ownership: the set owns the queues; they live until cq_set_free. Deleted queues are only marked and emptied, except
 * that cq_set_reclaim frees those of lite topics (queue.h).
 * Threads: cq_enter and cq_publish only by the holder of the append lock; readers and cq_delete_before on any
 * thread; cq_set_persist and cq_set_truncate_front on any that may block (they wait for each other); load, truncate and
 * the settings before the store is in use.
 */
#ifndef CROCKET_STORE_QUEUE_CONSUMEQUEUE_H
#define CROCKET_STORE_QUEUE_CONSUMEQUEUE_H

#include "base/err.h"
#include "base/str.h"
#include "os/fs.h"
#include "store/persist.h"
#include "store/queue/entry.h"
#include "store/queue/queue.h"

struct cq_set;
struct compaction_queue; /* defined in compaction/compaction.h */

/* Creates a set of ordinary queues. dir: the consumequeue folder; file_size: mappedFileSizeConsumeQueue. NULL: out of
 * memory. */
struct cq_set *cq_set_new(const struct fs *fs, const char *dir, int64_t file_size);
/* Creates a set of batch queues; dir: the batchconsumequeue folder. */
struct cq_set *cq_set_new_batch(const struct fs *fs, const char *dir, int64_t file_size);
void cq_set_free(struct cq_set *set);
/* Sets the functions that take and release the append lock. Background work needs the lock for moments, to drop the
 * tails of idle queues and to delete queues. Without these functions no thread may append during that work. */
void cq_set_append_lock(struct cq_set *set, void (*lock)(void *arg), void (*unlock)(void *arg), void *arg);
/* Sets the function that may take the folder of a deleted queue before it is removed. */
void cq_set_keeper(struct cq_set *set, void (*keep)(void *arg, const struct cq *q, const char *folder), void *arg);
/* Sets which entries cq_set_load need not verify: those whose record ends at or before this offset, since they are
 * known to be durable. INT64_MAX after a clean stop; after a crash the *written_to of the last cq_set_persist with
 * sync; -1 (the default): verify as Java does. Call before cq_set_load. */
void cq_set_trust(struct cq_set *set, int64_t physical_end);

/* Sets the offset at which the log ended at a clean stop, when all its entries were in the queue files. Call before
 * cq_set_load. */
void cq_set_entered(struct cq_set *set, int64_t physical_end);
/* Returns the log offset from which records must be dispatched again because a damaged queue was cut; INT64_MAX: none
 * was. Call after cq_set_load. */
int64_t cq_set_rebuild_from(const struct cq_set *set);

/* Lets small queues share files under dir (shared_blocks.h) once the set has more than `from` queues. from = -1: none
 * share, and queues found in shared files soon get files of their own. durable: cq_set_shared_mark of the last sync,
 * -1: none. Call before cq_set_load; without this call no queue shares. Returns 0 or -ENOMEM. */
int cq_set_share(struct cq_set *set, const char *dir, int32_t from, int64_t durable);
bool cq_set_shares(const struct cq_set *set); /* returns whether there are shared files of small queues */
int64_t cq_set_shared_mark(const struct cq_set *set);

/* Finds the queues on disk, and for each of them the first file, the last valid entry, minimum and maximum. */
int cq_set_load(struct cq_set *set, struct err *err);
/* Returns the log offset up to which records have entries, judging by the newest entry of all queues; -1: there are no
 * entries. After a clean stop recovery dispatches the log from there. */
int64_t cq_set_dispatched(const struct cq_set *set);
/* Removes the entries of all records that end behind this offset, at which the log was cut. */
int cq_set_truncate(struct cq_set *set, int64_t physical_end, struct err *err);
/* Raises the minimum of each queue to its first record at or behind log_min. Deletes files that have only older
 * entries, except a queue's last file, which preserves the end of the queue. Returns the number of deleted files. */
int64_t cq_set_truncate_front(struct cq_set *set, int64_t log_min);

/* Takes the unused queues of lite topics one step towards being freed. Returns false if there are none, or if the last
 * step's grace period is not over. Any thread that may block. */
bool cq_set_reclaim(struct cq_set *set);

/* Finds or creates a queue. Any thread; creating takes a lock and allocates. NULL: absent, out of memory, or the topic
 * is longer than 255 bytes. */
struct cq *cq_get(struct cq_set *set, struct str topic, int32_t queue_id, bool create);
/* Returns the queue's compaction log; NULL: none. */
struct compaction_queue *cq_compacted(const struct cq *q);
void cq_set_compacted(struct cq *q, struct compaction_queue *log);
/* Sets the first offset of a queue without entries, instead of 0; false: it has entries. Call before the store is in
 * use. */
bool cq_begin_at(struct cq *q, int64_t queue_offset);
/* Calls fn for every queue that is not deleted. Queues created meanwhile may be missed. */
void cq_set_each(struct cq_set *set, void (*fn)(void *arg, struct cq *q), void *arg);
/* Calls fn for every queue, even for deleted ones that are not freed, which keep their cq_user. */
void cq_set_each_ever(struct cq_set *set, void (*fn)(void *arg, struct cq *q), void *arg);
/* Does the same for the queues of one topic, without a walk over all. */
void cq_set_each_of(struct cq_set *set, struct str topic, void (*fn)(void *arg, struct cq *q), void *arg);
size_t cq_set_count(const struct cq_set *set); /* returns the number of queues, including deleted ones */
/* Returns whether any queue has entries, or had some that expired. Deleted queues do not count. */
bool cq_set_ever_had_entries(const struct cq_set *set);
/* Returns whether the set's folder (consumequeue or batchconsumequeue) exists; it is created with the first file. */
bool cq_set_has_folder(const struct cq_set *set);
/* Returns whether another program has removed, moved or replaced a queue's last file, and its path. Checks only the
 * queue that was used last. Any thread that may block. */
bool cq_set_is_lost(struct cq_set *set, char path[FS_PATH_SIZE]);
/* Deletes a queue unless it has an entry at or behind this log offset; returns whether it did. The next cq_set_persist
 * removes its files. Takes the append lock for a moment and may wait while a queue is written. A queue that is used again
 * starts at 0. */
bool cq_delete_before(struct cq *q, int64_t physical_offset);
/* Empties a queue that stays in use, because its topic was deleted and created again. */
void cq_begin_again(struct cq *q);
/* Hold up the writing of queues, for cq_delete_held. Call without the append lock. */
void cq_set_hold(struct cq_set *set);
void cq_set_release(struct cq_set *set);
void cq_delete_held(struct cq *q); /* deletes a queue of a set that is held; call with the append lock held */

/* Adds an entry, invisible until cq_publish. Call with the append lock held. False: out of memory, nothing changed.
 *
 * As in Java, an entry whose record does not end behind that of the queue's last entry is ignored: the log is being
 * dispatched again. During recovery a queue offset above cq_next fills the gap with blank entries; an empty queue
 * starts at that offset. */
bool cq_enter(struct cq *q, const struct store_entry *e);
/* Returns the position behind the newest entry. Call with the append lock held. */
int64_t cq_end(const struct cq *q);
/* Makes entries before position max visible. Returns a bit mask of the event loops that wait for messages in the queue,
 * and clears it; see store_queue_wait. */
uint64_t cq_publish(struct cq *q, int64_t max);

/*
 * The functions below use positions, which count the entries of a queue. Position and queue offset are the same except
 * in batch queues, whose offsets count messages; for those cq_locate finds the position to start from.
 */
bool cq_is_batch(const struct cq *q);
/* Returns the oldest queue offset in the commit log; cq_min also looks in other storage. */
int64_t cq_log_min(const struct cq *q);
/* Returns the queue offset of the oldest message in tiered storage (tier_hook.h); INT64_MAX: there is none. */
int64_t cq_older_min(const struct cq *q);
void cq_set_older_min(struct cq *q, int64_t offset);
/* While it is unknown what tiered storage has, cq_older_min is 0 for all queues: nothing counts as expired. */
void cq_set_older_unknown(struct cq_set *set, bool unknown);
int64_t cq_first(const struct cq *q);  /* returns the position of the oldest entry */
int64_t cq_behind(const struct cq *q); /* returns the position behind the last visible entry */
/* Returns the position of the entry that holds this queue offset, or of the next one; offset: in [cq_log_min, cq_max).
 * -1: the entry cannot be read, or (may_block false) only by waiting for the disk. Damaged entries mislead the search:
 * see cq_check. */
int64_t cq_locate(struct cq *q, int64_t offset, bool may_block);
/* Returns the position of the first entry in the file that follows the one with this position. */
int64_t cq_next_file(const struct cq *q, int64_t position);
int32_t cq_entry_size(const struct cq *q); /* returns the size of an entry in bytes */
/* Copies up to n visible entries from the position on. Returns their number, which is less than n at the end of the
 * queue or if a file cannot be read. With may_block false it copies only entries that are in memory. -1: there are none
 * in memory, or descriptors or memory are short at the moment. */
int cq_read(struct cq *q, int64_t position, struct store_entry *out, int n, bool may_block);
void cq_wait(struct cq *q, unsigned loop);

/* Returns whether the entry at the position and its record can be trusted: yes if this process made the entry; if it
 * was in a file at the start, only after it was compared with the log (cq_set_checked). *to: the answer holds for
 * [position, *to). Any thread. */
enum cq_check { CQ_UNCHECKED, CQ_GOOD, CQ_BAD };
enum cq_check cq_check(struct cq *q, int64_t position, int64_t *to);
/* Records that the entries in [from, to) are CQ_GOOD or CQ_BAD. If there are too many ranges, some are forgotten and
 * their entries compared again. */
void cq_set_checked(struct cq *q, int64_t from, int64_t to, enum cq_check what);
/* Makes the entries in [from, to) CQ_UNCHECKED, because a read has found something wrong. Earlier entries that have never
 * been compared become so, too. Any thread. */
void cq_suspect(struct cq *q, int64_t from, int64_t to);
/* Replaces n unchecked entries in their files, and creates these if they are missing. May block. Returns 0 or a negative
 * errno value. */
int cq_mend(struct cq *q, int64_t position, const struct store_entry *e, int64_t n);
/* Raises the minimum of the queue, after a search of the log has shown that the messages of lost entries have expired. May
 * block. */
void cq_expire_before(struct cq *q, int64_t position);
/* Returns the end of the newest entry's record in the log; 0 if there has never been an entry. */
int64_t cq_last_end(const struct cq *q);
/* Read an entry, or the newest one, visible or not. False: there is none, or it cannot be read. May block. */
bool cq_any_entry(struct cq *q, int64_t position, struct store_entry *out);
bool cq_last_entry(struct cq *q, struct store_entry *out);
bool cq_has_files(const struct cq *q); /* returns whether the queue has entries in files; call only during recovery */
bool cq_has_own_files(const struct cq *q); /* returns whether its entries go to files of its own; any thread */
/* Writes the path of the entry's file and the position in it as text, for the log and for error texts. */
void cq_entry_place(const struct cq *q, int64_t position, char *out, size_t size);

/* Writes new entries to the files; with sync also makes all entries written since the last sync durable. Without sync a
 * queue with few new entries may be left for a later call.
 *
 * log_end: end of the log up to which all entries had been added when the call began (read it under the append lock).
 * *written_to: entries of all records that end at or before this offset are in files, and durable if sync. */
enum persist_result cq_set_persist(struct cq_set *set, bool sync, int64_t log_end, int64_t *written_to,
                                   struct err *err);

#endif
