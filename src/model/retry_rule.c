#include "model/retry_rule.h"

int32_t retry_rule_times(struct str rule)
{
    struct str first;
    int32_t times;
    return str_split(&rule, '/', &first) && str_to_i32(first, &times) && times >= 0 ? times : -1;
}

int64_t retry_rule_delay_ms(struct str rule, int32_t attempt)
{
    struct str delay = STR_NULL, word;
    int64_t ms;
    for (int64_t i = 0; i <= attempt && str_split(&rule, '/', &word); i++)
        delay = i ? word : delay;
    return str_to_i64(delay, &ms) && ms >= 0 ? (ms < INT32_MAX ? ms : INT32_MAX) : -1;
}
