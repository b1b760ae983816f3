/* How the lag of a consumer group changes, and when that counts as growing. Brokers measure it; "crocket doctor" and the
 * console judge it. Thread-safe. */
#ifndef CROCKET_MODEL_LAG_TREND_H
#define CROCKET_MODEL_LAG_TREND_H

#include "base/json/json.h"
#include "model/hold.h"

enum { LAG_TREND_MINUTES = 3 };

/* Trends of several topics and brokers can be added. */
struct lag_trend {
    double ack_tps;                    /* messages acknowledged per second, over the last minute */
    int64_t growth[LAG_TREND_MINUTES]; /* change of the lag in each of the last minutes, the latest first */
    enum hold_reason held_by;          /* the rule that has just held the group back */
};

void lag_trend_add(struct lag_trend *sum, const struct lag_trend *more);
bool lag_trend_is_idle(const struct lag_trend *t);
int64_t lag_trend_growth(const struct lag_trend *t); /* returns the sum of all minutes */

/* Returns whether the lag keeps growing: in each minute, and by more than late commits explain. waits_ms: age of the
 * oldest message of the lag. A lag that comes from consume.rate is intended, and does not count. */
bool lag_keeps_growing(const struct lag_trend *t, int64_t waits_ms);

/* Write and read the member "lagTrend" of a broker's response. lag_trend_read returns false if there is none. */
void lag_trend_write(struct jw *w, const struct lag_trend *t);
bool lag_trend_read(const struct json *object, struct lag_trend *out);

#endif
