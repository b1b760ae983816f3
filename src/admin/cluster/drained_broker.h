/* The end of "drain": what a broker still has when its topics have left. */
#ifndef CROCKET_ADMIN_CLUSTER_DRAINED_BROKER_H
#define CROCKET_ADMIN_CLUSTER_DRAINED_BROKER_H

#include "admin/admin_int.h"

/* Fails unless the broker has nothing left, so that its server can stop. */
int drained_broker_report(struct admin *a, struct str name, struct err *err);
/* For --dry-run: prints the promised messages that no move concerns, and fails if --finish would. */
int drained_broker_preview(struct admin *a, struct str name, struct err *err);
/* Prints the promised messages that no move concerns, and gives them up with --discard-retained. Otherwise it fails for such
 * messages, if the server must_stop. */
int drained_broker_check_retained(struct admin *a, const struct rmq_broker *b, bool must_stop, struct err *err);

#endif
