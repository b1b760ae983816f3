/*
 * Consumer offsets: (topic, group, queue) -> next offset to consume. Saved in config/consumerOffset.json every
 * flushConsumerOffsetInterval and when the broker stops; if the file is large, only changes are written
 * (saved_journal.h). Threads: any; a commit takes one short lock. Functions return copies, not pointers into the table.
 */
#ifndef CROCKET_BROKER_OFFSET_CONSUMER_OFFSET_H
#define CROCKET_BROKER_OFFSET_CONSUMER_OFFSET_H

#include "base/err.h"
#include "base/json/json.h"
#include "broker/offset/offset_resets.h"
#include "model/data_version.h"

struct change_page;
struct offset_manager;
struct store;

/* Creates the offset table. lmq: enableLmq is set. Groups whose names begin with %LMQ% then have one offset per topic,
 * whatever the queue, and all offsets are saved in config/lmqConsumerOffset.json, as in Java. While that file is
 * missing, consumerOffset.json is read. */
struct offset_manager *offset_manager_new(const char *config_dir, bool lmq);
int offset_manager_load(struct offset_manager *m, struct err *err);
/* Has this store's log flushed before offsets are written. They rely on records in it: a pop moves an offset because its
 * checkpoint is there, a consumer because its retry is. */
void offset_set_store(struct offset_manager *m, struct store *store);
/* Has fn tell how many consumers a group has, for offset_standstill.repeats. */
typedef size_t offset_members_fn(void *arg, struct str group);
void offset_set_members(struct offset_manager *m, offset_members_fn *fn, void *arg);
void offset_manager_free(struct offset_manager *m);

/* Returns the committed offset; -1: the group has none in this queue. */
int64_t offset_query(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id);
/* Commits an offset. As in Java it may be lower than the previous one, which is logged. Returns whether it is the group's
 * first one in this queue. */
bool offset_commit(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id, int64_t offset);
/* Sets the offset of the group's next pull, which can be ahead of the committed one. It is kept in memory only.
 * Returns the committed offset. */
int64_t offset_commit_pull(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id,
                           int64_t offset);
int64_t offset_query_pull(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id);

struct offset_standstill {
    int64_t
        ms; /* since the offset has changed, or a pull first went beyond it; 0: there is none, or it is being reset */
    int64_t committed, pulled; /* pulled -1: unknown */
    int repeats;               /* how often consumers have begun again at the offset; `ms` counts from the first time */
};
struct offset_standstill offset_standstill(struct offset_manager *m, struct str group, struct str topic,
                                           int32_t queue_id);
void offset_forget_repeats(struct offset_manager *m, struct str group, struct str topic);

/* Commits an offset unless the group has one in this queue. */
void offset_commit_first(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id,
                         int64_t offset);

/* ---- when a group began to read a topic (group_start.h): wall clock times, at the latest that of its first offset ---- */

/* Retry topics and lite topics need no start time: each is read from its first message, or on one broker. */
bool offset_has_start_time(struct str topic);
int64_t offset_start_time(struct offset_manager *m, struct str group, struct str topic); /* 0: none */
/* Moves the time back to ms, unless that is 0. It is saved and replicated only together with an offset. */
void offset_note_start(struct offset_manager *m, struct str group, struct str topic, int64_t ms);
/* Replaces the time of an existing "TOPIC@GROUP" by that of a file or a master, unless that is 0. */
void offset_copy_start(struct offset_manager *m, struct str key, int64_t ms);
/* Writes the member "starts":{"GROUP":ms}, for those of the groups that have offsets. */
void offset_write_starts(struct offset_manager *m, struct str topic, const struct str *groups, size_t n, struct jw *w);
/* Returns the earlier of two times, of which 0 is none. */
static inline int64_t earlier_start(int64_t a, int64_t b)
{
    return a == 0 || (b && b < a) ? b : a;
}

/* ---- offsets that are exchanged between a master and its slaves: offset_copies.c has the rules ---- */

/* Marks the group's offsets in this topic as set by an operator: offset_advance no longer changes them. */
void offset_note_operator(struct offset_manager *m, struct str group, struct str topic);
/* Takes over, on the master, an offset that a consumer has committed to a slave. An offset never moves back this way,
 * because the slave may report it late. */
void offset_advance(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id, int64_t offset);
/* Copies an offset from the master to a slave. A greater offset that consumers have committed to this slave stays,
 * unless an operator has set the group's offsets. */
void offset_copy(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id, int64_t offset);
/* Removes the offsets of the queues that the master's {"QUEUE":OFFSET} lacks, unless consumers have committed them to
 * this slave, or the master's start time (0: none) shows that they are of the same group. Call before offset_copy. */
void offset_drop_lacking(struct offset_manager *m, struct str group, struct str topic, const struct json *masters,
                         int64_t start_ms);
/* Marks all offsets as copied from the master, when this broker becomes a slave. Offsets that consumers commit later
 * are reported to the master. */
void offset_follow(struct offset_manager *m);
struct own_offset {
    struct str group, topic; /* views into one text, "TOPIC@GROUP" */
    int32_t queue_id;
    int64_t offset;
};
/* Lists the offsets that consumers committed to this slave and that the master does not have yet, in the arena. Returns
 * their number. */
size_t offset_own(struct offset_manager *m, struct arena *a, struct own_offset **all);
/* Returns whether consumers have committed offsets to this broker since the last call of offset_own. Cheap. */
bool offset_any_own(const struct offset_manager *m);
/* Has an offset reported to the master although no commit has changed it. Does nothing if the group has another one. */
void offset_make_own(struct offset_manager *m, const struct own_offset *o);
/* Marks an offset as known to the master. From now on the master's value replaces it. */
void offset_settle(struct offset_manager *m, const struct own_offset *o);
/* Appends offsets that have changed, for slaves and tools: {"name":"TOPIC@GROUP","offsets":{"0":7},"start":MS,"byOperator":true},
 * and "resets" as offset_copy_resets reads them. */
void offset_write_page(struct offset_manager *m, struct change_page *p, struct buf *out);
/* Has slaves copy the group's offsets in this topic again, or the fact that there are none. */
void offset_tell_again(struct offset_manager *m, struct str group, struct str topic);
/* Sets the places from which on the offsets have changed that the master does not have. */
void offset_places(struct offset_manager *m, struct change_page *p);
/* Records that these offsets are equal to a master's, whose later changes begin at the places `theirs`. */
void offset_reached(struct offset_manager *m, const struct change_page *theirs);
/* Returns whether all offsets have come from a master since the start. They then refer to messages that are here. */
bool offset_are_masters(const struct offset_manager *m);
/* Returns whether a master's offsets have been copied since the start, in any way. */
bool offset_were_copied(const struct offset_manager *m);
/* Begin and end a copy of all offsets of a master. Those that offset_copy did not set in between are deleted. */
void offset_begin_copy(struct offset_manager *m);
void offset_end_copy(struct offset_manager *m);

/* Returns a number that has changed after any offset was moved back, reset or deleted: a queue that was consumed to its
 * end may then have messages for the group again. Cheap. */
uint64_t offset_rewinds(const struct offset_manager *m);

/* Return whether an operator has set the group's offsets in the topic, and whether it has pulled there since the start. */
bool offset_is_by_operator(struct offset_manager *m, struct str group, struct str topic);
bool offset_was_pulled(struct offset_manager *m, struct str group, struct str topic);
bool offset_was_pulled_lately(struct offset_manager *m, struct str group, struct str topic, int64_t within_ms);
bool offset_exists(struct offset_manager *m, struct str group, struct str topic); /* in any queue of the topic */
/* Calls fn for each queue in which the group has an offset for the topic. */
void offset_each(struct offset_manager *m, struct str group, struct str topic,
                 void (*fn)(void *arg, int32_t queue_id, int64_t offset), void *arg);

struct offset_row_queue {
    int32_t queue_id;
    int64_t committed, pulled; /* pulled: offset of the next pull; -1: unknown */
};
/* The offsets of one group in one topic. */
struct offset_row {
    struct str topic, group;
    struct offset_row_queue *queues;
    size_t count;
};
/* Calls fn for each group and topic with committed offsets, once and in no order, until it returns false. fn gets a copy
 * and may block; commits do not wait for it. */
void offset_each_row(struct offset_manager *m, bool (*fn)(void *arg, const struct offset_row *row), void *arg);

/* Lists the topics for which a group has offsets, or the groups that have offsets for a topic: copies in the arena. */
void offset_topics_of(struct offset_manager *m, struct str group, struct arena *a, struct str **names, size_t *n);
void offset_groups_of(struct offset_manager *m, struct str topic, struct arena *a, struct str **names, size_t *n);
/* Offsets under such names are no group's, and only this function lists them (offset_holdings.h). */
#define OFFSET_RUN_PREFIX "CID_RMQ_SYS_RESENT_"
void offset_runs_of(struct offset_manager *m, struct str topic, struct arena *a, struct str **names, size_t *n);
void offset_clone(struct offset_manager *m, struct str src_group, struct str dest_group, struct str topic);
void offset_delete_group(struct offset_manager *m, struct str group);
void offset_delete_topic(struct offset_manager *m, struct str topic);
void offset_delete(struct offset_manager *m, struct str group, struct str topic);
/* Writes {"dataVersion":..,"startTable":{"TOPIC@GROUP":MS},"offsetTable":{..}}, and "resetTable" if any are pending.
 * If enableLmq is set, adds "lmqOffsetTable":{"TOPIC@GROUP":offset, ..};
 * if operators have set offsets, adds "setByOperator":["TOPIC@GROUP", ..], which only Crocket's slaves read. other: version to write
 * instead of the table's own, or NULL. */
void offset_write_json(struct offset_manager *m, struct jw *w, const struct data_version *other);
int64_t offset_count(struct offset_manager *m); /* returns the number of pairs of topic and group */
struct data_version offset_version(struct offset_manager *m);
/* Writes the whole file if any offset has changed. Called when the broker stops. */
int offset_persist(struct offset_manager *m, struct err *err);
/* Saves the offsets that have changed. If the table is large, or is saved often, writes only these, to a journal beside
 * the file. */
int offset_save_changes(struct offset_manager *m, struct err *err);
/* Returns when offsets were last saved, even if by an earlier process; 0: never. */
int64_t offset_saved_ms(const struct offset_manager *m);

#endif
