/*
 * First and last offsets of queues, and store times of their messages. Threads: any.
 */
#ifndef CROCKET_BROKER_OFFSET_QUEUE_OFFSET_H
#define CROCKET_BROKER_OFFSET_QUEUE_OFFSET_H

#include "base/must_use.h"
#include "broker/access/caller.h"

struct broker;
struct cq;

/* Returns the queue's first offset; 0 for a queue that has never been written. */
int64_t queue_min_offset(struct broker *b, struct str topic, int32_t queue_id);
int64_t queue_max_offset(struct broker *b, struct str topic, int32_t queue_id);
/* Returns whether a queue of the topic has had messages since its last deletion. The table need not have the topic. */
bool topic_has_messages(struct broker *b, struct str name);
/* Returns the store time of the message at an offset, -1 if there is none. May block. */
int64_t queue_message_time(struct broker *b, struct str topic, int32_t queue_id, int64_t offset);
/* Returns the store time of the message at an offset, -1 if there is none. For a message in tiered storage the time is
 * estimated, so that the caller does not wait. */
int64_t queue_message_time_near(struct broker *b, struct str topic, int32_t queue_id, int64_t offset);
/* Finds an offset by store time, see store_offset_by_time. Refuses if messages cannot be read now. May block. */
MUST_USE bool queue_offset_by_time(struct broker *b, struct str topic, int32_t queue_id, int64_t time_ms, bool last,
                                   int64_t *offset, struct refusal *no);
/* Returns whether the queue still has its first message (offset 0), near the end of the log. A new group then begins
 * with that message, whatever its settings are. Does not block. q may be NULL. */
bool queue_is_young(struct broker *b, struct cq *q);
/* Returns the offset where a group that wants only new messages begins to pop: that of the last message. Does not
 * block. */
int64_t queue_last_offset(struct broker *b, struct cq *q);

/* ---- requests of clients ---- */

/* Checks whether the caller may ask for the first offset of the topic's queues or, with `end`, for the last one. */
bool queue_may_ask(const struct caller *c, struct str topic, bool end, struct refusal *no);

enum queue_point {
    QUEUE_BEGIN,
    QUEUE_END,
    /* end of the queue, including messages that are not durable yet and therefore hidden from consumers */
    QUEUE_WRITTEN,
    QUEUE_TIME_FIRST, /* offset of the first message stored at time_ms or later; may block */
    QUEUE_TIME_LAST,  /* as QUEUE_TIME_FIRST, but the last one of several messages stored at that time; may block */
};
bool queue_offset_get(struct broker *b, const struct caller *c, struct str topic, int32_t queue_id,
                      enum queue_point place, int64_t time_ms, int64_t *offset, struct refusal *no);

/* Returns the store time of the queue's first message, -1 if there is none. May block. */
bool queue_begin_time(struct broker *b, const struct caller *c, struct str topic, int32_t queue_id, int64_t *time_ms,
                      struct refusal *no);

#endif
