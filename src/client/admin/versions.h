/* Whether all servers know a feature. Memory and threads as in client.h. */
#ifndef CROCKET_CLIENT_ADMIN_VERSIONS_H
#define CROCKET_CLIENT_ADMIN_VERSIONS_H

#include "client/client.h"

#define ANY_CROCKET "" /* as the version below: only Apache RocketMQ is older */

/* Return the address of a server that is Apache RocketMQ's, or older than this version of Crocket, or does not tell;
 * NULL: there is none. */
const char *rmq_older_broker(struct rmq_client *c, const char *cluster, const char *version);
const char *rmq_older_namesrv(struct rmq_client *c, const char *version);
bool rmq_broker_is_older(struct rmq_client *c, const char *address, const char *version); /* the same for one broker */

#endif
