/* What remains of a stored message when a tool sends it again as a new one. Thread-safe. */
#ifndef CROCKET_MESSAGE_RESEND_H
#define CROCKET_MESSAGE_RESEND_H

#include "message/message.h"

/* Flags that describe body and tags. */
enum { MSG_RESEND_FLAGS = MSG_COMPRESSION_BITS | MSG_FLAG_MULTI_TAGS };

/* Appends the properties for sending m to a topic: all but those about its earlier delivery. They would delay it again,
 * make it wait for a transaction, or show it to consumers as a retry. */
void msg_resend_properties(struct buf *out, const struct msg *m, struct str to_topic);

/* The producer group with which tools return dead letters to their group. Brokers recognise such a send by it. */
#define RESEND_PRODUCER_GROUP "CROCKET_RESEND"

#endif
