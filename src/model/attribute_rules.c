/* The attributes that topics and groups can have, and their allowed values. */
#include "model/attribute_copy.h"
#include "model/attributes.h"
#include "model/hold.h"
#include "model/lane.h"
#include "model/mirrored.h"
#include "model/queue_places.h"
#include "model/retry_rule.h"
#include "model/topic_retention.h"

enum { LITE_MINUTES_MAX = 30 * 24 * 60, LITE_EVENTS_MIN = 10 };

static const char *const queue_types[] = {"SimpleCQ", "BatchCQ", NULL};
static const char *const policies[] = {"DELETE", "COMPACTION", NULL};
const char *const topic_message_types[] = {"NORMAL", "FIFO",  "DELAY",       "TRANSACTION", "PRIORITY",
                                           "LITE",   "MIXED", "UNSPECIFIED", NULL};

static const char *const key_hashes[] = {KEY_HASH_JAVA, NULL};
static const char *const only_true[] = {"true", NULL};

static const struct attribute_rule of_topics[] = {
    {.name = KEY_HASH, .values = key_hashes},
    {.name = "queue.type", .values = queue_types, .fixed = true},
    {.name = TOPIC_STREAM, .values = only_true, .fixed = true},
    {.name = "cleanup.policy", .values = policies, .fixed = true},
    {.name = "message.type", .values = topic_message_types},
    {.name = RESERVE_TIME, .kind = ATTRIBUTE_NUMBER, .min = -1, .max = INT64_MAX},
    {.name = RESERVE_APPLIED, .kind = ATTRIBUTE_TEXT},
    {.name = EXPIRE_AFTER, .kind = ATTRIBUTE_NUMBER, .min = 1, .max = INT32_MAX},
    {.name = LOCAL_PURGED, .kind = ATTRIBUTE_TEXT},
    {.name = LOCAL_UNASKED, .kind = ATTRIBUTE_TEXT},
    {.name = LOCAL_UNREAD, .kind = ATTRIBUTE_TEXT},
    {.name = QUEUE_PLACES, .kind = ATTRIBUTE_TEXT},
    {.name = MOVE_STEP, .kind = ATTRIBUTE_TEXT},
    {.name = LEAVING_SINCE, .kind = ATTRIBUTE_NUMBER, .min = 0, .max = INT64_MAX},
    {.name = MIRROR_ROLE, .values = mirror_role_names},
    {.name = MIRROR_PEER, .kind = ATTRIBUTE_TEXT},
    {.name = MIRROR_EPOCH, .kind = ATTRIBUTE_TEXT},
    {.name = "lite.topic.expiration", .kind = ATTRIBUTE_NUMBER, .min = -1, .max = LITE_MINUTES_MAX},
};
const struct attribute_rules topic_attribute_rules = {"topic", of_topics, sizeof of_topics / sizeof of_topics[0]};

static const char *const lite_models[] = {"Shared", "Exclusive", NULL};
static const char *const handovers[] = {"calm", NULL};
static const char *const filter_conflicts[] = {"skip", NULL};

static const struct attribute_rule of_groups[] = {
    {.name = LANE_OF, .kind = ATTRIBUTE_TEXT}, /* checked in broker/lane/lane_check.c */
    {.name = LANE_PROPERTY, .kind = ATTRIBUTE_TEXT},
    {.name = LANE_VALUE, .kind = ATTRIBUTE_TEXT},
    {.name = LANE_PERCENT, .kind = ATTRIBUTE_NUMBER, .max = 100},
    {.name = LANE_IDLE, .kind = ATTRIBUTE_NUMBER, .min = 1, .max = LANE_IDLE_MAX},
    {.name = "priority.factor", .kind = ATTRIBUTE_NUMBER, .max = PRIORITY_ALWAYS},
    {.name = "lite.bind.topic", .kind = ATTRIBUTE_TEXT},
    {.name = "lite.sub.model", .values = lite_models},
    {.name = "lite.sub.reset.offset.exclusive", .kind = ATTRIBUTE_BOOLEAN},
    {.name = "lite.sub.reset.offset.unsubscribe", .kind = ATTRIBUTE_BOOLEAN},
    {.name = "lite.sub.client.quota", .kind = ATTRIBUTE_NUMBER, .min = -1, .max = INT64_MAX},
    {.name = "lite.sub.client.max.event.cnt", .kind = ATTRIBUTE_NUMBER, .min = LITE_EVENTS_MIN, .max = INT64_MAX},
    {.name = "lite.sub.wildcard", .kind = ATTRIBUTE_TEXT},
    {.name = "handover", .values = handovers},
    {.name = "handover.limit", .kind = ATTRIBUTE_NUMBER, .min = 1, .max = HANDOVER_MAX_S},
    {.name = "consume.rate", .kind = ATTRIBUTE_TEXT}, /* checked in broker/admin/group_limits.c */
    {.name = FILTER_CONFLICT, .values = filter_conflicts},
    {.name = "consume.window", .kind = ATTRIBUTE_NUMBER, .min = 1, .max = CONSUME_WINDOW_MAX},
    {.name = RETRY_BOUND_TIMES, .kind = ATTRIBUTE_NUMBER, .max = INT32_MAX},
    {.name = RETRY_BOUND_DELAYS, .kind = ATTRIBUTE_TEXT},
    {.name = "retry.policy.applied", .kind = ATTRIBUTE_BOOLEAN},
};
const struct attribute_rules group_attribute_rules = {"subscription group", of_groups,
                                                      sizeof of_groups / sizeof of_groups[0]};

const char *handover_limit_conflict(bool has_handover, bool has_limit)
{
    return has_limit && !has_handover ? "handover.limit needs handover=calm. Set or remove both" : NULL;
}
