/* The lanes of a broker. Memory and threads as in client.h. */
#ifndef CROCKET_CLIENT_ADMIN_LANES_H
#define CROCKET_CLIENT_ADMIN_LANES_H

#include "client/client.h"
#include "model/lane.h"

/* Lists the lanes that the client may see, by name and topic. group: only this lane, or those of this base group; null: all. Older brokers and Java's have none; with users, they
 * refuse the request as forbidden. */
int rmq_lanes(struct rmq_client *c, const char *address, struct str group, struct lane_row **rows, size_t *n,
              struct err *err);

#endif
