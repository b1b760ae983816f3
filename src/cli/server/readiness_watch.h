/*
 * Collects what the readiness of this machine depends on (model/readiness.h): the health of its brokers, and with --peers that
 * of the other machines. Main thread only.
 */
#ifndef CROCKET_CLI_SERVER_READINESS_WATCH_H
#define CROCKET_CLI_SERVER_READINESS_WATCH_H

#include "cli/server/server_run_int.h"

/* Call it when all roles have started. Until then, and after readiness_watch_end, the server is not ready. */
int readiness_watch_start(struct server_process *s, struct err *err);
/* Call it before the roles stop; it does not wait for other machines. Both accept NULL. */
void readiness_watch_end(struct readiness_watch *w);
void readiness_watch_free(struct readiness_watch *w);

#endif
