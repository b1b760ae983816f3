#include "model/topic_retention.h"

enum { HOUR_MS = 3600 * 1000 };

static int64_t number_of(const struct topic_config *c, const char *name)
{
    int64_t n;
    return str_to_i64(topic_attribute_get(c, str_from(name)), &n) && n > 0 ? n : -1;
}

static int64_t in_ms(int64_t n, int64_t unit_ms)
{
    const int64_t most = INT64_MAX / 2; /* so that it can be added to a time */
    return n < 0 ? -1 : n > most / unit_ms ? most : n * unit_ms;
}

int64_t topic_reserve_hours(const struct topic_config *c)
{
    int64_t hours;
    return str_to_i64(topic_attribute_get(c, STR_LIT(RESERVE_TIME)), &hours) ? hours : -1;
}

struct topic_purge topic_purge_of(const struct topic_config *c)
{
    struct str rest = topic_attribute_get(c, STR_LIT(LOCAL_PURGED)), first;
    struct topic_purge p;
    bool ok =
        rest.len && str_split(&rest, '/', &first) && str_to_i64(first, &p.log_end) && str_to_i64(rest, &p.time_ms);
    return ok && p.log_end >= 0 && p.time_ms > 0 && p.time_ms < INT64_MAX / 2 ? p : (struct topic_purge){0};
}

const char *topic_floor_obstacle(const struct topic_config *c)
{
    if (str_eqz(topic_attribute_get(c, STR_LIT("cleanup.policy")), "COMPACTION"))
        return "a compaction topic keeps the last message of each key for ever";
    if (str_eqz(topic_attribute_get(c, STR_LIT("message.type")), "LITE"))
        return "its lite topics expire as a whole, by lite.topic.expiration";
    return NULL;
}

bool topic_reserve_is_unapplied(const struct topic_config *c)
{
    int64_t hours = number_of(c, RESERVE_TIME);
    return hours > 0 && hours != number_of(c, RESERVE_APPLIED) && !topic_floor_obstacle(c);
}

int64_t topic_retention_ms(const struct topic_config *c)
{
    if (topic_floor_obstacle(c))
        return -1;
    int64_t reserve = topic_reserve_is_unapplied(c) ? -1 : in_ms(number_of(c, RESERVE_TIME), HOUR_MS);
    int64_t expire = in_ms(number_of(c, EXPIRE_AFTER), 1000);
    return expire >= 0 && (reserve < 0 || expire < reserve) ? expire : reserve;
}
