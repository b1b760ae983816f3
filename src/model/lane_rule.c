#include "model/lane_rule.h"

const char *const lane_rule_names[LANE_ATTRIBUTES] = {LANE_OF, LANE_PROPERTY, LANE_VALUE, LANE_PERCENT, LANE_IDLE};

static struct str value_of(const struct kv_table *t, const char *name)
{
    return kv_table_get(t, str_from(name));
}

bool lane_rule_differs(const struct kv_table *before, const struct kv_table *after)
{
    for (size_t i = 0; i < LANE_ATTRIBUTES; i++)
        if (!str_eq(value_of(before, lane_rule_names[i]), value_of(after, lane_rule_names[i])))
            return true;
    return false;
}

const char *lane_rule_obstacle(struct str name, const struct kv_table *before, const struct kv_table *after)
{
    struct str base = value_of(after, LANE_OF), was = value_of(before, LANE_OF);
    bool by_property = value_of(after, LANE_PROPERTY).len;
    if (!lane_rule_differs(before, after))
        return NULL;
    if (was.len && !str_eq(was, base))
        return "lane.of cannot be changed or removed: delete the group, which gives its messages back";
    if (base.len == 0)
        return lane_rule_differs(&(struct kv_table){0}, after)
                   ? "the attributes of a lane need lane.of, the name of its base group"
                   : NULL;
    if (str_eq(base, name))
        return LANE_OF_NO_GROUP;
    if (by_property != (value_of(after, LANE_VALUE).len > 0))
        return "lane.property and lane.value need each other";
    return by_property || value_of(after, LANE_PERCENT).len
               ? NULL
               : "a lane needs lane.property and lane.value, or lane.percent";
}
