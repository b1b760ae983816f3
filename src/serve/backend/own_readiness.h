/*
 * The readiness of this process (model/readiness.h), which all of its ports report alike. A process that sets no source is
 * ready.
 *
 * Threads: any. Nothing here blocks.
 */
#ifndef CROCKET_SERVE_BACKEND_OWN_READINESS_H
#define CROCKET_SERVE_BACKEND_OWN_READINESS_H

#include "base/buf.h"
#include "model/readiness.h"

typedef void readiness_source(void *arg, struct readiness_report *out);
/* Sets the function that knows the readiness; NULL: the server is closed. Afterwards the previous one is not running. */
void own_readiness_follow(readiness_source *fn, void *arg);

void own_readiness(struct readiness_report *out);
/* Writes the body for GET /ready, and returns the status. Anyone may ask, so the body names no folder. */
int own_readiness_respond(struct buf *body);

#endif
