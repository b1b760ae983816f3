/*
 * What a request needs from other servers before its handler runs, as that must not block on a loop. A frontend asks
 * needs_ready for each name, and if one is not, calls needs_renew on a worker. A proxy needs topics, groups and users; a broker
 * needs routes for clients that know none, and the groups that read a topic which it lacks.
 */
#ifndef CROCKET_SERVE_BACKEND_NEEDS_H
#define CROCKET_SERVE_BACKEND_NEEDS_H

#include "serve/backend/backend.h"
#include "serve/backend/metadata.h"

struct needs {
    struct backend *backend;
    const struct access_user *user; /* NULL: the cluster has no users */
    const struct net_address *from;
    unsigned of_topics; /* permissions, one of which the request needs for its topics */
};

/* For a topic or a group. The first argument is a struct needs. */
bool needs_allowed(void *needs, enum metadata_kind kind, struct str name);
/* A request that a proxy's cached policies would refuse is not ready, since the user may have just got the permission. */
bool needs_ready(void *needs, enum metadata_kind kind, struct str name);
bool needs_renew(void *needs, enum metadata_kind kind, struct str name); /* blocks; returns true */

/* All that one request of a client without routes needs. Null: nothing of that kind. */
struct request_needs {
    struct needs who;
    struct str login;                /* name of a user whose credentials are yet to be checked */
    struct str topic, group, broker; /* broker: from a receipt handle */
};
bool request_is_ready(struct request_needs *n);
/* Blocks. May replace who.user by a newer one, and release the old one. */
void request_prepare(struct request_needs *n);
bool backend_knows_broker(const struct backend *be, struct str name);

#endif
