#ifndef CROCKET_SERVE_GRPC_PREFETCH_H
#define CROCKET_SERVE_GRPC_PREFETCH_H

#include "serve/backend/metadata.h"
#include "wire/grpc/server.h"

/* The callbacks `ready` and `prepare` of grpc_server_conf. */
bool prefetch_ready(struct grpc_call *c, const void *request);
void prefetch(struct grpc_call *c, const void *request);

/* Calls `fn` for each topic and group that a request names. Names with a namespace are written as "NAMESPACE%NAME",
 * allocated in the arena. If `fn` returns false, stops and returns false. */
bool each_resource(const struct pb_type *t, const void *message, struct arena *a,
                   bool (*fn)(void *arg, enum metadata_kind kind, struct str name), void *arg);

struct pb_resource;
typedef bool resource_fn(void *arg, enum metadata_kind kind, const struct pb_resource *r);
bool visit_resources(const struct pb_type *t, const void *message, resource_fn *fn, void *arg); /* as each_resource */

bool prefetch_ready_at_broker(struct grpc_call *c, const void *request);
void prefetch_at_broker(struct grpc_call *c, const void *request);

#endif
