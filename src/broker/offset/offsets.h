/*
 * Requests of consumers that read or commit their offsets. The functions may be called on any thread, and block no event loop.
 */
#ifndef CROCKET_BROKER_OFFSET_OFFSETS_H
#define CROCKET_BROKER_OFFSET_OFFSETS_H

#include "broker/access/caller.h"

struct broker;

/* What a request says about the start of a group without an offset. Only Crocket's clients say anything. */
enum start_wish { WISH_UNSAID, WISH_DEFAULT, WISH_NAMED };

struct offset_place {
    struct str group, topic;
    int32_t queue_id;    /* INT32_MIN: missing in the request */
    bool may_choose_any; /* the heartbeat does not say where the consumer begins without an offset */
    enum start_wish wish;
};

/* Finds the offset that the group consumes next. If it has none and zero_if_new is set, that is the oldest message of a young
 * queue, or the one that the group is owed (group_start.h). Otherwise the request is refused, and the consumer decides where
 * to begin. A refusal with OWNER_SEGMENTS has to be repeated on a thread that may block. */
bool consumer_offset_get(struct broker *b, const struct caller *c, const struct offset_place *p, bool zero_if_new,
                         int64_t *offset, struct refusal *no);

/* Call when a client searches the queue by time. If it is a consumer of the topic's first group that was left to choose its
 * start, that time wins. */
void consumer_offset_note_search(struct broker *b, const struct caller *c, struct str topic, int32_t queue_id);

/* Commits an offset (INT64_MIN: missing in the request). Refused with REFUSED_NOT if an operator has just reset the
 * group; the consumer gets the new offset with its next pull. */
bool consumer_offset_update(struct broker *b, const struct caller *c, const struct offset_place *p, int64_t offset,
                            struct refusal *no);

/* Commits, on the master, an offset that a consumer has committed to a slave. The group's offset never moves back this
 * way, and does not change if an operator has set it. Refused if the queue ends before the offset. */
bool consumer_offset_advance(struct broker *b, const struct caller *c, const struct offset_place *p, int64_t offset,
                             struct refusal *no);

#endif
