/* Keeps the attributes of model/retry_rule.h in step with edits by tools that do not know them. Thread-safe. */
#ifndef CROCKET_BROKER_GROUP_RETRY_BOUNDS_H
#define CROCKET_BROKER_GROUP_RETRY_BOUNDS_H

#include "broker/group/subscription_group.h"
#include "model/attributes.h"

/* Returns the request's changes of attributes, and those that move the group's bounds. Valid only if arena_ok(a). */
struct attributes retry_bounds_follow(struct arena *a, const struct group_config *now,
                                      const struct group_config *request, struct attributes changes);

#endif
