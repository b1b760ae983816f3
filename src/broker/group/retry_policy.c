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

/* ---- checking ---- */

enum { MEMBERS = 3 }; /* of a policy, and of its exponentialRetryPolicy */

static bool is_given(const struct json *value)
{
    return value && value->kind != JSON_NULL;
}

/* Returns whether the object has a member with none of the names. That counts as a misspelling only if the default is used
 * for a missing one: other tools may write more members. */
static bool has_unknown(const struct json *object, const char *const names[MEMBERS])
{
    JSON_EACH(member, object) {
        bool is_known = !is_given(member);
        for (size_t i = 0; i < MEMBERS; i++)
            is_known |= str_eqz(json_text(member->key), names[i]);
        if (!is_known)
            return true;
    }
    return false;
}

static const char *exponential_fault(const struct json *e)
{
    static const char *const names[MEMBERS] = {"initial", "max", "multiplier"};
    if (is_given(e) && e->kind != JSON_OBJECT)
        return "exponentialRetryPolicy must be an object with initial, max and multiplier";
    for (size_t i = 0; i < MEMBERS; i++) {
        if (is_given(json_get(e, names[i])) && json_i64(e, names[i], 0) < 1)
            return "initial, max and multiplier must be whole numbers from 1 on";
        if (!is_given(json_get(e, names[i])) && has_unknown(e, names))
            return "the members of exponentialRetryPolicy are called initial, max and multiplier";
    }
    return json_i64(e, "initial", 0) > json_i64(e, "max", EXPONENTIAL_LAST_MS)
               ? "initial must not be above max, which is two hours unless it is set"
               : NULL;
}

static const char *customized_fault(const struct json *policy)
{
    const struct json *custom = json_get(policy, "customizedRetryPolicy"), *next = list_of(policy);
    if (!is_given(custom))
        return is_given(json_get(policy, "exponentialRetryPolicy"))
                   ? "exponentialRetryPolicy needs the type EXPONENTIAL"
                   : NULL;
    if (custom->kind == JSON_OBJECT && custom->count == 0) /* the default delays */
        return NULL;
    if (next == NULL || next->kind != JSON_ARRAY || next->count == 0)
        return "customizedRetryPolicy needs a list of at least one delay, such as {\"next\":[1000,20000]}";
    JSON_EACH(one, next)
        if (json_int(one, -1) < 0)
            return "each delay must be a whole number of milliseconds, and not negative";
    return NULL;
}

const char *retry_policy_fault(const struct json *policy)
{
    static const char *const names[MEMBERS] = {"type", "customizedRetryPolicy", "exponentialRetryPolicy"};
    struct str type = json_str(policy, "type");
    if (is_given(policy) && policy->kind != JSON_OBJECT)
        return "it must be a JSON object";
    if (!is_given(json_get(policy, names[1])) && !is_given(json_get(policy, names[2])) && has_unknown(policy, names))
        return "its members are called type, customizedRetryPolicy and exponentialRetryPolicy";
    if (str_eqz(type, "EXPONENTIAL"))
        return exponential_fault(json_get(policy, "exponentialRetryPolicy"));
    return is_given(json_get(policy, "type")) && !str_eqz(type, "CUSTOMIZED")
               ? "its type must be CUSTOMIZED or EXPONENTIAL"
               : customized_fault(policy);
}
