#include "model/lag_trend.h"

/* Consumers that pull commit every 5 s, so the lag of a healthy group varies by that much traffic. Both limits are above
 * that: a twentieth of three minutes is 9 s. */
enum { WAITS_LEAST_MS = 30000, PART_OF_TRAFFIC = 20 };

/* Limit for numbers from other servers, so that sums do not overflow. */
#define GROWTH_MOST (INT64_C(1) << 40)

void lag_trend_add(struct lag_trend *sum, const struct lag_trend *more)
{
    sum->ack_tps += more->ack_tps;
    sum->held_by = hold_of_both(sum->held_by, more->held_by);
    for (int i = 0; i < LAG_TREND_MINUTES; i++)
        sum->growth[i] += more->growth[i];
}

bool lag_trend_is_idle(const struct lag_trend *t)
{
    bool idle = t->ack_tps <= 0 && t->held_by == HOLD_NONE;
    for (int i = 0; i < LAG_TREND_MINUTES; i++)
        idle &= t->growth[i] == 0;
    return idle;
}

int64_t lag_trend_growth(const struct lag_trend *t)
{
    int64_t sum = 0;
    for (int i = 0; i < LAG_TREND_MINUTES; i++)
        sum += t->growth[i];
    return sum;
}

bool lag_keeps_growing(const struct lag_trend *t, int64_t waits_ms)
{
    for (int i = 0; i < LAG_TREND_MINUTES; i++)
        if (t->growth[i] <= 0)
            return false;
    double growth = (double)lag_trend_growth(t), traffic = growth + t->ack_tps * 60 * LAG_TREND_MINUTES;
    return t->held_by != HOLD_RATE && waits_ms >= WAITS_LEAST_MS && growth * PART_OF_TRAFFIC >= traffic;
}

void lag_trend_write(struct jw *w, const struct lag_trend *t)
{
    jw_kobject(w, "lagTrend");
    jw_members(w, JW_DOUBLE("ackTps", t->ack_tps), JW("heldBy", hold_name(t->held_by)));
    jw_karray(w, "growth");
    for (int i = 0; i < LAG_TREND_MINUTES; i++)
        jw_i64(w, t->growth[i]);
    jw_end_array(w);
    jw_end_object(w);
}

bool lag_trend_read(const struct json *object, struct lag_trend *out)
{
    const struct json *trend = json_get(object, "lagTrend");
    size_t n = 0;
    *out = (struct lag_trend){.ack_tps = json_double(trend, "ackTps", 0),
                              .held_by = hold_named(json_str(trend, "heldBy"))};
    JSON_EACH(minute, json_get(trend, "growth")) {
        int64_t growth = json_int(minute, 0);
        if (n < LAG_TREND_MINUTES)
            out->growth[n++] = growth > -GROWTH_MOST && growth < GROWTH_MOST ? growth : 0;
    }
    return trend != NULL;
}
