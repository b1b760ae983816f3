/*
 * Reads the access key and secret key of this program: from ROCKETMQ_ACCESS_KEY and ROCKETMQ_SECRET_KEY in the
 * environment, or from accessKey and secretKey in $ROCKETMQ_HOME/conf/tools.yml, as for mqadmin.
 */
#ifndef CROCKET_CLIENT_CREDENTIALS_H
#define CROCKET_CLIENT_CREDENTIALS_H

#include "base/arena.h"
#include "base/err.h"

/* Finds the keys. If there are any, all later requests of this process are signed. Call before other threads start. */
int rmq_credentials(struct err *err);

/* Reads the two keys from a file like tools.yml, into the arena; missing keys are null. */
int rmq_credentials_load(const char *path, struct arena *a, struct str *access_key, struct str *secret_key,
                         struct err *err);

/* Signs the requests of this process with keys as their source has them, unless one is blank. A user may be stored with
 * the bytes that secret_text removes, such as the line break of a Kubernetes Secret, so that form signs, too. */
int rmq_credentials_use(struct str access_key, struct str secret_key, struct err *err);

/* Uses keys from {"accessKey":"NAME","secretKey":"SECRET"}. Does nothing if json is NULL or blank. */
int rmq_credentials_take(const char *json, struct err *err);

#endif
