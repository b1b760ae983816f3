#include "model/attribute_times.h"

#include "base/time_read.h"
#include "model/lane.h"
#include "model/topic_retention.h"

static const struct time_attribute {
    const char *name, *unit;
    int64_t unit_ms;
} times[] = {
    {RESERVE_TIME, "hours", 3600000}, {EXPIRE_AFTER, "seconds", 1000},     {"lite.topic.expiration", "minutes", 60000},
    {LANE_IDLE, "seconds", 1000},     {"handover.limit", "seconds", 1000},
};

static const struct time_attribute *find_time(struct str name)
{
    name = str_starts(name, STR_LIT("+")) ? str_skip(name, 1) : name;
    for (size_t i = 0; i < sizeof times / sizeof times[0]; i++)
        if (str_eqz(name, times[i].name))
            return &times[i];
    return NULL;
}

const char *attribute_time_unit(struct str name)
{
    const struct time_attribute *t = find_time(name);
    return t ? t->unit : NULL;
}

struct str attribute_time_plain(struct arena *a, struct str name, struct str value)
{
    const struct time_attribute *t = find_time(name);
    int64_t n;
    const char *plain = t && span_read_as(value, t->unit_ms, &n) ? arena_printf(a, "%lld", (long long)n) : NULL;
    return plain ? str_from(plain) : value;
}
