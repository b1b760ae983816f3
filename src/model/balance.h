/* Where the messages of a topic are for a consumer group (broker/admin/balance.h). */
#ifndef CROCKET_MODEL_BALANCE_H
#define CROCKET_MODEL_BALANCE_H

#include "base/json/json.h"
#include "model/hold.h"

/* Numbers of messages. `consumed` and all members below it add up to stored + ahead. */
struct balance {
    int64_t stored;    /* messages ever added to the topic's queues */
    int64_t ahead;     /* new messages that the group will skip, as its offsets are beyond the ends of queues */
    int64_t consumed;  /* messages acknowledged, skipped by a filter, or stored before the group began */
    int64_t in_work;   /* messages delivered, but not acknowledged yet */
    int64_t retries;   /* messages that wait for redelivery */
    int64_t dead;      /* dead letters */
    int64_t unread;    /* messages not delivered yet */
    int64_t expired;   /* messages deleted before they were delivered */
    int64_t discarded; /* messages that the group has passed for another reason of the discard journal */
    int64_t not_read;  /* messages in queues that consumers do not read */
    int64_t in_lanes;  /* the part of in_work that the group has passed and its lanes have not finished */
    /* Not in the sum: those of `unread` that a rule of the group holds back. */
    int64_t held;
    enum hold_reason held_by;
    bool is_incomplete; /* `consumed` may include messages whose records the discard journal has forgotten */
};

void balance_write(struct jw *w, const struct balance *b); /* writes a JSON object with all numbers */
void balance_add(struct balance *b,
                 const struct json *j); /* adds the numbers from a JSON object to b; missing ones count as 0 */

#endif
