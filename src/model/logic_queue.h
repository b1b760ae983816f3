/*
 * Queues of a static topic. Such a queue keeps its number while it moves from broker to broker. It is a list of
 * segments (struct logic_queue_item); each segment is a queue of one broker, and the last one accepts messages. Clients
 * count the offsets of the whole queue, "logical" ones; each segment counts its own, "physical" ones.
 *
 * Pure functions over the structs of topic_queue_mapping.h. Thread-safe.
 */
#ifndef CROCKET_MODEL_LOGIC_QUEUE_H
#define CROCKET_MODEL_LOGIC_QUEUE_H

#include "base/err.h"
#include "model/refusal.h"
#include "model/topic_queue_mapping.h"

/* Returns the broker name that clients use for the queues of topics with this scope. Null when out of memory. */
struct str logic_queue_broker(struct arena *arena, struct str scope);
bool logic_queue_is_broker(struct str broker_name); /* returns whether it is a name from logic_queue_broker */

/* ---- finding queues and segments ---- */

/* Returns the queue with this number in the static topic, or NULL if the broker does not know it. */
const struct hosted_queue *logic_queue(const struct topic_queue_mapping *m, int32_t global_id);
/* Returns the segment that accepts messages if it is on the mapping's own broker, otherwise NULL. q may be NULL. */
const struct logic_queue_item *logic_queue_leader(const struct topic_queue_mapping *m, const struct hosted_queue *q);

/* Returns the broker that accepts messages for the queue, if it is not the mapping's own one. q may be NULL. physical:
 * with the number of that broker's own queue. */
struct queue_holder logic_queue_holder(const struct topic_queue_mapping *m, const struct hosted_queue *q,
                                       bool physical);

/* Returns the static queue that uses, or has used, queue queue_id of the mapping's own broker; NULL if there is
 * none. */
const struct hosted_queue *logic_queue_with(const struct topic_queue_mapping *m, int32_t queue_id);

/* Returns queue_id if the broker accepts messages for that queue, otherwise another queue for which it does, or -1.
 * Messages added to a queue that has moved would come after those of its next segment. */
int32_t physical_queue_open(const struct topic_queue_mapping *m, int32_t queue_id);

/* Returns whether the segment has a start offset. While a queue moves, its last segment accepts messages but has none
 * yet. */
static inline bool segment_is_placed(const struct logic_queue_item *s)
{
    return s->logic_offset >= 0;
}
/* Returns the segment that has the message at this offset, or the first one for a lower offset. Skips segments without
 * a start offset; NULL if there are no others. */
const struct logic_queue_item *segment_at(const struct hosted_queue *q, int64_t logical);
/* Returns the next segment with a start offset, or NULL. */
const struct logic_queue_item *segment_after(const struct hosted_queue *q, const struct logic_queue_item *s);

/* ---- offsets; the segments must have a start offset, except where noted ---- */

int64_t segment_to_logical(const struct logic_queue_item *s, int64_t physical);
/* Converts a logical offset. The result for offsets before the segment is its first offset minus one. */
int64_t segment_to_physical(const struct logic_queue_item *s, int64_t logical);
/* Convert an offset and limit the result to the segment. Return -1 if the segment has no start offset. */
int64_t segment_to_logical_within(const struct logic_queue_item *s, int64_t physical);
int64_t segment_to_physical_within(const struct logic_queue_item *s, int64_t logical);

/* Returns the start of the next segment if the last one ends at logical_end: a round number, with room for messages
 * that are still being sent. */
int64_t segment_next_begin(int64_t logical_end, int64_t block);

/* ---- validity of mappings; -1 with err if one is not acceptable ---- */

int logic_queue_check(const struct hosted_queue *q, struct err *err);
/* Checks that `now` may replace `before`: segments in both must be equal, with same_epoch also the last one. */
int logic_queue_check_follows(const struct hosted_queue *before, const struct hosted_queue *now, bool same_epoch,
                              struct err *err);

#endif
