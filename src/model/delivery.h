/* What a broker knows of the delivery of one message of a queue to one group. client/admin/where_state.c draws the
 * conclusions. */
#ifndef CROCKET_MODEL_DELIVERY_H
#define CROCKET_MODEL_DELIVERY_H

#include "base/json/json.h"
#include "model/discard.h"
#include "model/hold.h"

enum delivery_pop {
    DELIVERY_POP_NONE, /* no pop of the message is open */
    DELIVERY_POP_IN_FLIGHT,
    DELIVERY_POP_ACKED, /* in an ordered pop, while earlier messages are not acknowledged */
    DELIVERY_POP_AGAIN, /* its invisible time has ended in an ordered pop */
    DELIVERY_POP_UNKNOWN,
    DELIVERY_POPS
};

struct delivery_facts {
    int64_t committed; /* the group's offset; -1: it has none */
    int64_t pulled;    /* offset of its next pull */
    int64_t began;     /* where it began as a new group; -1: unknown */
    int64_t first;     /* offset of the queue's first message */
    struct str hidden; /* why it is below the floor of its queue (model/discard.h); null: it is not */
    enum delivery_pop pop;
    int64_t visible_ms;       /* end of the invisible time, for DELIVERY_POP_IN_FLIGHT */
    int32_t repeated;         /* earlier deliveries in an ordered pop */
    struct str failure;       /* why the consumer has failed on it in this pop, if it has said so */
    struct str other_lane;    /* the lane or base group that gets the message instead; empty: none */
    struct str lane_base;     /* the group is a lane that has the message, and would leave it to this group */
    struct str lanes;         /* lanes that may have taken it in another region, separated by commas */
    bool was_read;            /* the broker remembers a pull or pop of the group that has reached the message */
    bool is_excluded;         /* by the filter of that read; without one, by the group's present filter */
    bool is_ordered;          /* its consumer has a lock or an ordered pop, and may repeat it by itself */
    bool is_gone;             /* the queue no longer has it */
    bool is_unreadable_queue; /* the topic has fewer read queues */
    bool is_replica;          /* the master may know more */
    bool has_no_index;        /* retries and dead letters cannot be found */
    enum hold_reason held_by; /* the rule that has just held the group back */
    bool has_lost_retries; /* retries or dead letters of the group are gone, and one of them may be of this message */
    enum discard_match discarded;  /* what the discard journal says */
    struct discard_record discard; /* for DISCARD_IS_IT */
};

void delivery_write(struct jw *w, const struct delivery_facts *d); /* writes the members of a JSON object */
struct delivery_facts delivery_read(const struct json *json);

#endif
