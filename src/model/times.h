/* Times and durations that clients send. Thread-safe. */
#ifndef CROCKET_MODEL_TIMES_H
#define CROCKET_MODEL_TIMES_H

#include "model/refusal.h"

/* Far beyond any real time, and small enough that a sum of several cannot overflow. */
#define TIME_MAX_MS (INT64_C(1) << 60)

static inline bool time_is_in_range(int64_t ms)
{
    return ms >= -TIME_MAX_MS && ms <= TIME_MAX_MS;
}

static inline bool time_check(const char *name, int64_t ms, struct refusal *no)
{
    return time_is_in_range(ms) ||
           refuse(no, REFUSED_INVALID_PARAMETER, "%s is out of range: %lld ms, and the limit is %lld", name,
                  (long long)ms, (long long)TIME_MAX_MS);
}

#endif
