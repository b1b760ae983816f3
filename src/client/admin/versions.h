/* Whether all servers know a feature. Memory and threads as in client.h. */
#ifndef CROCKET_CLIENT_ADMIN_VERSIONS_H
#define CROCKET_CLIENT_ADMIN_VERSIONS_H

#include "client/client.h"

/* The previous release: the oldest one that may be in a cluster with this one. */
#define OLDEST_PEER_RELEASE "0.6.0"

struct kv_table;
/* Returns the release in a broker's runtime information if it is older than that; otherwise, and for Java's, an empty text. */
struct str rmq_too_old_release(const struct kv_table *state);

#define ANY_CROCKET "" /* as the version below: only Apache RocketMQ is older */

/* Return the address of a server that is Apache RocketMQ's, or older than this version of Crocket, or does not tell;
 * NULL: there is none. */
const char *rmq_older_broker(struct rmq_client *c, const char *cluster, const char *version);
const char *rmq_older_namesrv(struct rmq_client *c, const char *version);
bool rmq_broker_is_older(struct rmq_client *c, const char *address, const char *version); /* the same for one broker */

#endif
