/* The end of "drain": what a broker still has when its topics have left. */
#ifndef CROCKET_ADMIN_CLUSTER_DRAINED_BROKER_H
#define CROCKET_ADMIN_CLUSTER_DRAINED_BROKER_H

#include "admin/admin_int.h"

/* Prints whether the broker's server can stop. Fails if only the retention of its messages forbids that. */
int drained_broker_report(struct admin *a, struct str name, struct err *err);
/* For --dry-run: prints the promised messages that no move concerns, and fails if --finish would. */
int drained_broker_preview(struct admin *a, struct str name, struct err *err);

#endif
