#include "broker/admin/retention_change.h"

#include "base/log.h"
#include "broker/broker_int.h"
#include "broker/ha/long_lived.h"
#include "broker/topic/topic_floor.h"
#include "store/deletion.h"

struct attributes with_reserve_unchanged(struct arena *a, struct attributes changes)
{
    struct kv_pair *list = arena_alloc(a, (changes.count + 1) * sizeof *list);
    if (list == NULL || !arena_ok(a))
        return changes;
    memcpy(list, changes.pairs, changes.count * sizeof *list);
    list[changes.count] = (struct kv_pair){STR_LIT("+" RESERVE_APPLIED), STR_LIT(RESERVE_UNCHANGED)};
    return (struct attributes){list, changes.count + 1};
}

/* What reserve.time keeps beyond the log, it could always give up. An invalid change is refused later. */
static bool hides(const struct broker *b, struct arena *a, const struct topic_config *now,
                  const struct topic_config *change)
{
    struct topic_config after;
    if (!topic_config_after(a, now, change, &after))
        return false;
    int64_t ms = topic_retention_ms(&after), seconds;
    bool by_expire_after =
        str_to_i64(topic_attribute_get(&after, STR_LIT(EXPIRE_AFTER)), &seconds) && seconds == ms / 1000;
    const struct retention_defaults d = long_lived_defaults(b);
    bool shortens =
        ms >= 0 && (ms < retention_kept_ms(retention_terms_of(now), &d) || ms < long_lived_ms(b, now->name));
    return shortens && (by_expire_after || ms < d.log_ms);
}

bool retention_may_change(struct broker *b, const struct caller *c, struct arena *a, struct topic_config *change,
                          struct refusal *no)
{
    struct topic_config now = {.name = change->name};
    if (change->attribute_count == 0 || caller_has(c, MAY_DELETE, RESOURCE_TOPIC, change->name))
        return true;
    /* A new topic has nothing to lose. So the mirror and scale can create their copies. */
    if (!topic_config_of(b->topics, change->name, a, &now) && !store_topic_holds_messages(b->store, change->name))
        return true;
    if (!hides(b, a, &now, change))
        return true;
    if (!caller_may(c, MAY_CREATE, RESOURCE_TOPIC, change->name, no))
        return false;
    const struct attributes marked =
        with_reserve_unchanged(a, (struct attributes){change->attributes, change->attribute_count});
    change->attributes = marked.pairs;
    change->attribute_count = marked.count;
    if (hides(b, a, &now, change))
        return caller_may(c, MAY_DELETE, RESOURCE_TOPIC, change->name, no);
    LOG_LIMITED(LOG_WARN, "broker",
                "the " RESERVE_TIME
                " of topic %.*s counts only for tiered storage: to hide messages in the commit log, "
                "set it as a user with the permission Delete for the topic",
                STR_ARG(change->name));
    return true;
}
