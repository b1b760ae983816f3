/*
 * A reset reaches a consumer with its next pull. An ordered one whose cache has filled up behind a failing message sends
 * none, so it gets the new offsets in a request. Not on an event loop.
 */
#ifndef CROCKET_BROKER_ADMIN_RESET_NOTICE_H
#define CROCKET_BROKER_ADMIN_RESET_NOTICE_H

#include "model/message_queue.h"

struct broker;

/* Call before the reset. False if the consumer has finished all that it has fetched: then it pulls, or its application has
 * suspended it, and the request would resume it. */
bool reset_may_need_notice(struct broker *b, struct str group, const struct message_queue *q);
/* Call after the reset of these queues of one topic. Waits up to half a second for the pulls of those that are locked. */
void reset_notify_holders(struct broker *b, struct str group, const struct queue_offset *queues, size_t n);

#endif
