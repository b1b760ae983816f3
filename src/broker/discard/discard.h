/*
 * The discard journal: which messages were passed without being delivered, why, and for whom. A cursor may pass such a
 * message only after discard_pass has returned true.
 *
 * The journal is no part of the commit log, so it also works on a slave and on a full disk. Threads: any, also event
 * loops; no function waits for the disk or the network. Strings are copied. discards.h has the journal's life.
 */
#ifndef CROCKET_BROKER_DISCARD_DISCARD_H
#define CROCKET_BROKER_DISCARD_DISCARD_H

#include "base/must_use.h"
#include "model/discard.h"

struct broker;

/* Records a discard. True: the record is durable, and on the replicas for which a send waits, so the cursor may pass.
 * False: not yet; keep the cursor, and call again in a few ms. Repeated calls and overlapping ranges count each message
 * once. To pass many messages, call it for up to a few hundred ranges before waiting: they then share one sync. */
MUST_USE bool discard_pass(struct broker *b, const struct discard *d);
/* Records a discard that cannot wait, such as the deletion of a log file on a full disk. The record becomes durable and
 * is replicated soon. */
void discard_note(struct broker *b, const struct discard *d);
/* Like discard_note, for a range that is cut off the log. Its offsets are used again, so the record of an earlier cut must
 * not hide this one. */
void discard_note_cut(struct broker *b, const struct discard *d);
/* Records that messages were delivered after all: they no longer count as lost, and are no finding. d: as it was
 * recorded, or a part of its range. */
void discard_recovered(struct broker *b, const struct discard *d);
/* Records that the last deletion of a topic is taken back: what was unread then is no longer lost. */
void discard_undeleted(struct broker *b, struct str topic);

/* Calls fn for each record, and for an order with each of its ranges. It gets copies, and may block or call the functions above.
 * False: out of memory, fn was not called. Not on an event loop. */
bool discard_each(struct broker *b, void (*fn)(void *arg, const struct discard_record *r), void *arg);
/* Calls fn for each record, under the journal's lock: fn must be short, and call no function of the journal. An order
 * comes as one record, under the name of its first group. */
void discard_scan(struct broker *b, void (*fn)(void *arg, const struct discard_record *r), void *arg);
/* Like discard_scan, for the records of a group in the present incarnation of a queue; for queue 0 also for the totals of
 * the topic. An order comes as its range in that queue. */
void discard_each_in(struct broker *b, struct str topic, struct str group, int32_t queue_id,
                     void (*fn)(void *arg, const struct discard_record *r), void *arg);
/* Like discard_scan, for the totals that may include messages of a topic which a group has missed. */
void discard_each_total(struct broker *b, struct str topic, struct str group,
                        void (*fn)(void *arg, const struct discard_record *r), void *arg);
/* Returns whether the commit log file with this offset is recorded as deleted for its age, so that nothing waited in it. */
bool discard_has_expired(struct broker *b, int64_t log_offset);
/* Describes the newest record of a reason, and counts the others: of those that wait for an operator or, with since_ms > 0,
 * of those that have grown after this time. Returns the time of the newest; 0: there is none. */
int64_t discard_summary(struct broker *b, enum discard_reason reason, int64_t since_ms, struct buf *out);
/* Returns the incarnation under which discards of a topic are recorded now. */
int64_t discard_incarnation(const struct broker *b, struct str topic);

#endif
