/* Which attributes of a lane fit together, for brokers and for tools that check a change first. Thread-safe. */
#ifndef CROCKET_MODEL_LANE_RULE_H
#define CROCKET_MODEL_LANE_RULE_H

#include "model/lane.h"
#include "model/topic_list.h"

#define LANE_OF_NO_GROUP "lane.of must be the name of another group"

enum { LANE_ATTRIBUTES = 5 };
extern const char *const lane_rule_names[LANE_ATTRIBUTES];

/* before, after: attributes of a group. */
bool lane_rule_differs(const struct kv_table *before, const struct kv_table *after);
/* Returns why the group cannot make this change; NULL: it can. */
const char *lane_rule_obstacle(struct str name, const struct kv_table *before, const struct kv_table *after);

#endif
