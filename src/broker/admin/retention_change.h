/* Changes of a topic's retention. One that hides messages is as strong as a purge, and needs the same permission. */
#ifndef CROCKET_BROKER_ADMIN_RETENTION_CHANGE_H
#define CROCKET_BROKER_ADMIN_RETENTION_CHANGE_H

#include "broker/access/caller.h"
#include "model/attributes.h"
#include "model/topic_config.h"

struct broker;

/* Returns the changes with a mark by which their reserve.time does not count as set again (model/topic_retention.h).
 * The result is valid only if arena_ok(a). */
struct attributes with_reserve_unchanged(struct arena *a, struct attributes changes);
/* Checks a change whose attributes have signs. Without the permission Delete, expire.after is refused. reserve.time is
 * not, since released scripts set it: the change is marked, so that it counts only for tiered storage, as it did. */
bool retention_may_change(struct broker *b, const struct caller *c, struct arena *a, struct topic_config *change,
                          struct refusal *no);

#endif
