/* crocket server --ephemeral: a server for the tests of an application, which leaves nothing behind. Main thread only. */
#ifndef CROCKET_CLI_SERVER_EPHEMERAL_H
#define CROCKET_CLI_SERVER_EPHEMERAL_H

#include "base/conf/args.h"

/* Refuses options and keys that lead to other folders or machines, removes such variables from the environment, creates
 * the temporary data directory, and adds it to `a` with the other options of an ephemeral server. Call it before there
 * is a second thread. */
int ephemeral_begin(struct args *a, struct err *err);
/* Returns whether the process that has started this one has ended. */
bool ephemeral_is_orphan(void);
/* Removes the directory, if ephemeral_begin has created one. If the process ends without this call, even by kill -9,
 * the directory is removed a moment later. */
void ephemeral_end(void);

#endif
