/*
 * Markers: empty records that show in the log that a table has changed. Elections and the guard against cuts compare
 * only logs, so without them a broker with an old copy of its disk passes for complete as long as no message was sent
 * since. A marker is appended when the in-sync replicas have the change: a log with the marker has the change beside it.
 *
 * Nothing reads markers. Clients cannot send to their topic, since its name has a dot. Apache RocketMQ and older releases
 * store them like any message.
 *
 * Threads: any.
 */
#ifndef CROCKET_BROKER_HA_MARKER_H
#define CROCKET_BROKER_HA_MARKER_H

#include <stdbool.h>
#include <stdint.h>

struct broker;

/* Appends a marker, and returns the log offset behind it. Does not wait for a flush. Returns 0 if there are no elections,
 * or if the log takes no messages: a change may be what ends a full disk. May block. */
int64_t marker_append(struct broker *b);
/* Returns whether the log has markers, and has never had another record. No I/O. */
bool markers_are_whole_log(struct broker *b);

#endif
