/* Asks a machine for its health, and whether it is ready. Errors and threads as in client.h. */
#ifndef CROCKET_CLIENT_READINESS_H
#define CROCKET_CLIENT_READINESS_H

#include "client/client.h"
#include "model/readiness.h"

/* namesrv: the name server of that machine. It responds without touching the disk, so also while its brokers hang. Java's
 * name servers and older releases fail with RMQ_UNSUPPORTED. */
int rmq_readiness(struct rmq_client *c, const char *namesrv, struct readiness_report *out, struct err *err);

#endif
