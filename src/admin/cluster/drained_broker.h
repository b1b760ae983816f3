/* The end of "drain": what a broker still has when its topics have left. */
#ifndef CROCKET_ADMIN_CLUSTER_DRAINED_BROKER_H
#define CROCKET_ADMIN_CLUSTER_DRAINED_BROKER_H

#include "admin/admin_int.h"
#include "client/route.h"

/* Closes the broker, so that its server can stop. Fails if anything is left. */
int drained_broker_close(struct admin *a, struct str name, struct err *err);
/* For --dry-run: prints what only the user can give up, also of topics that no move concerns. Fails if the broker must_stop, and
 * the options do not give that up. */
int drained_broker_preview(struct admin *a, const struct rmq_broker *master, bool must_stop, struct err *err);
int drained_broker_master(struct admin *a, struct str name, struct rmq_broker *out, struct err *err);

#endif
