#include "model/retention.h"

enum { HOUR_MS = 3600 * 1000 };

static int64_t longer(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

static int64_t hours_in_ms(int64_t hours)
{
    return hours < 0 || hours > RETENTION_FOR_EVER / HOUR_MS ? RETENTION_FOR_EVER : hours * HOUR_MS;
}

/* The prefix is DEAD_LETTER_PREFIX of message/topic_names.h, which the model may not include. */
struct retention_terms retention_terms_of(const struct topic_config *c)
{
    return (struct retention_terms){topic_retention_ms(c), topic_reserve_hours(c),
                                    str_starts(c->name, STR_LIT("%DLQ%"))};
}

int64_t retention_own_ms(struct retention_terms t, const struct retention_defaults *d)
{
    if (t.own_ms >= 0)
        return t.own_ms;
    return d->is_tiered && t.tier_hours >= 0 ? hours_in_ms(t.tier_hours) : -1;
}

int64_t retention_promised_ms(struct retention_terms t, const struct retention_defaults *d)
{
    int64_t own_ms = retention_own_ms(t, d);
    if (own_ms >= 0)
        return own_ms;
    return t.has_dead_letters ? RETENTION_FOR_EVER : 0;
}

int64_t retention_kept_ms(struct retention_terms t, const struct retention_defaults *d)
{
    if (t.own_ms >= 0)
        return t.own_ms;
    int64_t in_tier = d->is_tiered ? hours_in_ms(t.tier_hours < 0 ? d->tier_hours : t.tier_hours) : 0;
    return longer(in_tier, d->log_ms);
}

int64_t retention_cutoff(int64_t kept_ms, int64_t now_ms)
{
    return kept_ms < 0 ? 0 : longer(now_ms - kept_ms, 0);
}

bool retention_may_go(int64_t kept_ms, int64_t stored_ms, int64_t now_ms)
{
    return stored_ms < retention_cutoff(kept_ms, now_ms);
}
