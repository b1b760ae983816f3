/*
 * Finds how far all groups have read each queue, in every role. A group without an offset in a queue of its topic has read
 * nothing there. A pop moves the offset at once, so its messages are unread until the revive log is finished with them.
 */
#ifndef CROCKET_BROKER_HA_UNREAD_H
#define CROCKET_BROKER_HA_UNREAD_H

#include "tier/retained.h"

enum read_offsets unread_each_queue(void *broker, retained_read_offset_fn *fn, void *arg); /* retained_host.each_read */

#endif
