/*
 * Popping lite topics: one request returns the new messages of all lite topics to which the client subscribes, or waits
 * for some. Messages of a lite topic are delivered in order: the group gets the next ones only after the previous ones
 * were acknowledged or their invisible time has ended. Each message carries the number of its earlier deliveries.
 *
 * The result is one pop_found with offsets in the lite topics. Acknowledgements use queue id 0 and the revive queue
 * POP_ORDER_QUEUE (message/pop_handle.h).
 *
 * Call lite_pop_start and lite_pop_notify on the event loop of `bl`.
 */
#ifndef CROCKET_BROKER_LITE_LITE_POP_H
#define CROCKET_BROKER_LITE_LITE_POP_H

#include "broker/access/caller.h"
#include "broker/pop_records/pop_op.h"
#include "broker/pop_records/popped_message.h"

/* Takes messages, or waits for them as long as the consumer does. a->topic is the parent topic; queue, order and
 * expression are ignored. Returns false if refused: the caller may then use the op again. */
bool lite_pop_start(struct broker_loop *bl, const struct caller *c, const struct pop_args *a, struct pop_op *op,
                    struct refusal *no);

/* Waits for messages in the lite topics of the client like lite_pop_start, but takes no messages. */
bool lite_pop_notify(struct broker_loop *bl, const struct caller *c, const struct pop_args *a, struct pop_op *op,
                     struct refusal *no);

/* The functions below acknowledge messages of lite topics for pop/pop_ack.c. They add entries to the grants of the
 * round, for which the caller waits. */

/* Acknowledges a message of the lite topic m->lite_topic. */
bool lite_ack(struct broker_loop *bl, const struct popped_message *m, struct refusal *no);
/* Changes the invisible time of a message. suspend: the group gets no messages of the lite topic during that time, and
 * the redelivery does not count as a retry. */
bool lite_change_invisible(struct broker_loop *bl, const struct popped_message *m, int64_t invisible_ms, bool suspend,
                           struct pop_ack_result *out, struct refusal *no);

#endif
