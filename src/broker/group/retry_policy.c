#include "broker/group/retry_policy.h"

#include "message/delay_level.h"

const struct json *retry_policy_of(struct arena *a, const struct group_config *g)
{
    return g == NULL || str_is_null(g->retry_policy) ? NULL : json_parse(a, g->retry_policy, NULL);
}

static const struct json *list_of(const struct json *policy)
{
    return json_get(json_get(policy, "customizedRetryPolicy"), "next");
}

bool retry_policy_is_explicit(const struct json *policy)
{
    return str_eqz(json_str(policy, "type"), "EXPONENTIAL") || (list_of(policy) && list_of(policy)->count);
}

static int64_t exponential_delay_ms(const struct json *e, int32_t attempt)
{
    int64_t ms = json_i64(e, "initial", EXPONENTIAL_FIRST_MS), most = json_i64(e, "max", EXPONENTIAL_LAST_MS);
    int64_t times = json_i64(e, "multiplier", 2);
    for (int32_t i = 1; i < attempt && ms < most && times > 1; i++)
        ms = ms > most / times ? most : ms * times;
    return ms < most ? ms : most;
}

static int64_t customized_delay_ms(const struct json *next, int32_t attempt)
{
    int64_t ms = -1;
    int32_t i = 0;
    JSON_EACH(one, next) {
        if (i++ < attempt)
            ms = json_int(one, 0);
    }
    return ms >= 0 ? ms : delay_level_default_ms(attempt);
}

int64_t retry_policy_delay_ms(const struct json *policy, int32_t attempt)
{
    attempt = attempt > 0 ? attempt : 1;
    int64_t ms = str_eqz(json_str(policy, "type"), "EXPONENTIAL")
                     ? exponential_delay_ms(json_get(policy, "exponentialRetryPolicy"), attempt)
                     : customized_delay_ms(list_of(policy), attempt);
    return ms > 0 ? ms : 1;
}
