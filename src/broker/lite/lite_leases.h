/*
 * Messages in flight of lite topics, and subscriptions, as lines of life/leases.h. l may be NULL. Threads: any that may
 * block: the functions hold the lock of lite topics throughout.
 */
#ifndef CROCKET_BROKER_LITE_LITE_LEASES_H
#define CROCKET_BROKER_LITE_LITE_LEASES_H

#include "base/json/json.h"

struct lite;

void lite_flights_write(struct lite *l, struct buf *out);
void lite_subscribers_write(struct lite *l, struct buf *out);
/* These return false if out of memory. ahead_ms: by how much this clock is ahead of the writer's. */
bool lite_flight_take(struct lite *l, const struct json *line, int64_t ahead_ms);
bool lite_subscriber_take(struct lite *l, const struct json *line);
/* Forgets all of them, or only the messages in flight that their group's offset has passed. */
void lite_leases_drop(struct lite *l, bool all);

#endif
