/* Warnings of the commands of mqadmin. A failure to find them out is no error. Main thread only. */
#ifndef CROCKET_ADMIN_RISKS_H
#define CROCKET_ADMIN_RISKS_H

#include "admin/admin_int.h"
#include "client/admin/plan/plan.h"

/* For the topic, group or user that the running command changes or deletes. Returns whether it has warned that keys move. */
bool risks_of_options(struct admin *a, const struct rmq_brokers *brokers, enum plan_kind kind);

/* For commands that take them from a file. */
void risks_of_groups(struct admin *a, const struct rmq_brokers *brokers, const struct json *configs);
struct planner risks_planner(struct admin *a, const struct rmq_brokers *brokers);
void risks_want_attributes(struct admin *a, struct str changes, struct kv_table *wanted); /* changes: "+a=1,-b" */
/* wanted NULL: it is deleted. */
void risks_warn(struct planner *r, enum plan_kind kind, struct str name, const struct kv_table *wanted,
                struct plan *out);

#endif
