/*
 * Sends that are stored, but that the disk or the replicas have not confirmed in time. RocketMQ reports them with a status
 * that most applications take for a success, although a failure can remove the message. So they fail, unless
 * failUnconfirmedSends is false. Threads: any.
 */
#ifndef CROCKET_BROKER_HA_UNCONFIRMED_H
#define CROCKET_BROKER_HA_UNCONFIRMED_H

#include <stdint.h>

struct broker;

/* Records that a client got a status for such a send, so that it is reported if a failover removes it. */
void unconfirmed_note_status(const struct broker *b, int64_t end);
int64_t unconfirmed_status_end(const struct broker *b); /* the highest such `end` since the broker opened, or 0 */

#endif
