/* Functions shared by the source files of the controller's Remoting port. */
#ifndef CROCKET_SERVE_REMOTING_CONTROLLER_FACE_INT_H
#define CROCKET_SERVE_REMOTING_CONTROLLER_FACE_INT_H

#include "base/json/json.h"
#include "controller/controller.h"
#include "model/cluster_id.h"
#include "net/trusted.h"
#include "serve/remoting/answer.h"
#include "serve/remoting/controller/face.h"
#include "wire/remoting/headers/headers_namesrv.h"

struct founders;

/* The role of the port's server. */
struct controller_port {
    struct controller *controller;
    const struct controller_face *face;
    const struct founders *founders; /* NULL: no login is required */
    struct trusted members;          /* after an upgrade: the other controllers and trustedAddresses */
};

int controller_login_begin(struct controller_port *p, const struct founders *f, struct err *err);
bool controller_login(struct rem_request *rq); /* false: it has refused the request */

/* Returns the controller that handles a request. */
static inline struct controller *controller_of(const struct rem_request *rq)
{
    const struct controller_port *p = rem_role(rq);
    return p->controller;
}

extern const struct rem_op controller_rows[];
extern const size_t controller_row_count;

/* ---- writing the bodies of answers ---- */

/* Writes the in-sync set: {"syncStateSet":[...],"syncStateSetEpoch":N} */
void controller_write_in_sync(struct buf *out, const struct controller *c, const struct replica_set *s);
/* Returns the id and the address of the group's master, with both epochs. */
struct replica_role controller_role(const struct replica_set *s);
/* Writes the answer to ELECT_MASTER, with the addresses of all brokers of the group. */
void controller_write_elected(struct buf *out, const struct controller *c, const struct replica_set *s);
/* Writes the in-sync sets of the given broker names; unknown names are left out. */
void controller_write_replicas(struct buf *out, const struct controller *c, const struct json *names);

#endif
