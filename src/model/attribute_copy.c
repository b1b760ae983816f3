#include "model/attribute_copy.h"

#include "model/queue_places.h"
#include "model/route.h"
#include "model/topic_retention.h"

static bool begins_with_one_of(struct str name, const char *const *prefixes)
{
    while (*prefixes && !str_starts(name, str_from(*prefixes)))
        prefixes++;
    return *prefixes != NULL;
}

bool attribute_is_local(struct str name)
{
    static const char *const names[] = {ATTRIBUTE_LOCAL, QUEUE_PLACES, MOVE_STEP, LEAVING_SINCE, NULL};
    return begins_with_one_of(name, names);
}

bool attribute_is_shared(struct str name)
{
    return !attribute_is_local(name) && !str_starts(name, STR_LIT("mirror."));
}

bool attribute_is_extension(struct str name)
{
    static const char *const names[] = {EXPIRE_AFTER, RESERVE_APPLIED, "consume.", "retry.",
                                        KEY_HASH,     "handover",      "lane.",    NULL};
    return begins_with_one_of(name, names);
}

static bool rules_out(struct kv_pair type, struct kv_pair other)
{
    const struct topic_config c = {.attributes = &type, .attribute_count = 1};
    if (str_eqz(other.key, EXPIRE_AFTER))
        return topic_floor_obstacle(&c) != NULL;
    return str_eqz(type.value, "COMPACTION") && str_eqz(other.value, "BatchCQ");
}

bool topic_attributes_conflict(struct kv_pair a, struct kv_pair b)
{
    return rules_out(a, b) || rules_out(b, a);
}

void attributes_write_copy(struct buf *out, const struct kv_pair *pairs, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (!attribute_is_local(pairs[i].key))
            buf_printf(out, "%s+%.*s=%.*s", out->len ? "," : "", STR_ARG(pairs[i].key), STR_ARG(pairs[i].value));
}
