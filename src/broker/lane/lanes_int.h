/* Internals of lanes. Not for other modules. */
#ifndef CROCKET_BROKER_LANE_LANES_INT_H
#define CROCKET_BROKER_LANE_LANES_INT_H

#include "broker/broker_int.h"
#include "broker/group/subscription_group.h"
#include "broker/lane/lanes.h"
#include "broker/lane_records/lane_read.h"
#include "broker/offset/consumer_offset.h"
#include "broker/topic/topic_manager.h"
#include "message/pop_handle.h"
#include "model/attributes.h"

enum { LANE_CONFIRM_MS = 500 };

/* One step of the thread "lanes". */
struct lane_step {
    struct lanes *l;
    struct broker *b;
    struct arena arena;
    int64_t now;
    int64_t rest_ms;           /* until the next one */
    uint64_t failures;         /* lanes.failures at its beginning */
    struct lane_range *ranges; /* a copy of all, with room for more */
    size_t count;
    bool changed;
    bool may_lack_record;                 /* there is none, but the log has lost its beginning */
    const char *closed, *waiting, *alone; /* for doctor */
};

/* ---- lane_readers.c ---- */

void lanes_note_failure(struct lanes *l); /* memory was short */
/* Loads the last record, and finds new lanes. Returns false if the record cannot be read yet. */
bool lanes_find(struct lanes *l);
struct attributes lane_attributes(struct broker *b, struct str group, struct arena *a);

/* These take lanes.readers_lock. The first returns NULL if out of memory, the second if there is none. */
struct lane_reader *lane_add_reader(struct lanes *l, struct str group, struct str topic);
struct lane_reader *lane_reader(struct lanes *l, struct str group, struct str topic);
struct lane_habits lane_habits(struct lanes *l, struct str group, struct str topic);
/* Returns the habits of a base group; none if it has left, since they do not tell how it will read. */
struct lane_habits lane_base_habits(struct lanes *l, struct str base, const struct topic *t);
/* Returns a group's reader after r, or its first if r is NULL; group null: those that stand for whole lanes. */
struct lane_reader *lane_next_reader(struct lanes *l, struct str group, const struct lane_reader *r);

/* Adds a group to the lanes that are looked after, if it is one. Returns whether it is. */
bool lane_take_note(struct lanes *l, struct str group);

/* Lists the queues of a topic in the arena, up to a NULL. Returns NULL if out of memory. */
struct cq **lane_queues(struct broker *b, struct str topic, struct arena *a);
/* Returns where a lane continues in a queue: at its offset, else behind what it had finished when that was deleted. */
int64_t lane_offset(struct broker *b, struct str lane, struct cq *q);

/* lane_base.c: returns whether some messages of the range are for the base group. */
bool lane_leaves_rest(const struct lane_range *r);
/* Call both with lanes.step_lock held. */
void lane_note_base_starts(struct lanes *l);
void lane_drop_old_ranges(struct lane_step *s);

/* hand_over.c: both return whether all is done, and set lane->why if something waits for the base group. */
/* Gives the base group the messages of the lane's closed ranges, which end at log offset `until`. may_copy false: only finds
 * out whether there are any. */
bool lane_hand_over(struct lanes *l, struct lane_reader *lane, struct str base, int64_t until, bool may_copy);
/* Gives the base group what one of the lane's retry topics, or its dead-letter topic, has. */
bool lane_hand_over_retries(struct lanes *l, struct lane_reader *lane, struct str base, struct str retry_topic);

/* lane_report.c: returns whether a lane has nothing that its base group may still have to get. */
bool lane_is_empty(struct broker *b, struct str lane);
/* Counts the retries of pulls that are not due yet. */
int64_t lane_count_delayed(struct broker *b, struct str retry_topic);
/* Counts the messages in one of a group's retry or dead-letter topics that it has not consumed; 1 if out of memory. */
int64_t lane_count_queued(struct broker *b, struct str group, struct str retry_topic, struct arena *a);

#endif
