/*
 * Offsets in static topics. A queue of such a topic is a list of segments on several brokers; a request for an offset
 * in the whole queue is answered by asking the brokers of its segments. The functions block while another broker is
 * asked.
 */
#ifndef CROCKET_BROKER_OFFSET_LOGIC_OFFSET_H
#define CROCKET_BROKER_OFFSET_LOGIC_OFFSET_H

#include "broker/access/caller.h"
#include "broker/offset/offsets.h"
#include "model/topic_queue_mapping.h"

struct broker;

enum offset_what {
    OFFSET_CONSUMED, /* the offset that the group consumes next: consumer_offset_get */
    OFFSET_COMMIT,   /* commits the offset in offset_question.number */
    OFFSET_BEGIN,    /* first offset of the queue */
    OFFSET_END,
    /* end of the queue, including messages that are not durable yet and therefore hidden from consumers */
    OFFSET_WRITTEN,
    OFFSET_TIME_FIRST,
    OFFSET_TIME_LAST,
    OFFSET_BEGIN_TIME, /* store time of the first message, in ms */
};

struct offset_question {
    enum offset_what what;
    struct str group, topic; /* the group is needed for OFFSET_CONSUMED and OFFSET_COMMIT only */
    int32_t queue_id;
    int64_t number;
    bool zero_if_new;    /* for OFFSET_CONSUMED: argument of consumer_offset_get */
    bool may_choose_any; /* this and the next as in offset_place */
    enum start_wish wish;
};

/* Asks another broker for an offset in its own queue q->queue_id. */
typedef bool offset_ask_fn(void *arg, struct str broker, const struct offset_question *q, int64_t *answer,
                           struct refusal *no);

/* Finds or commits an offset in a queue of this broker. */
bool offset_answer(struct broker *b, const struct caller *c, const struct offset_question *q, int64_t *answer,
                   struct refusal *no);
/* Finds or commits an offset in a queue of a static topic. With `ask` NULL no other broker is asked: if that were
 * necessary, the request is refused with OWNER_SEGMENTS. */
bool logic_offset_answer(struct broker *b, const struct caller *c, const struct topic_queue_mapping *m,
                         const struct offset_question *q, offset_ask_fn *ask, void *arg, int64_t *answer,
                         struct refusal *no);

/* Returns whether the group has an offset in the first queue of the topic. Does not block. */
bool broker_group_reads(struct broker *b, struct str group, struct str topic);

#endif
