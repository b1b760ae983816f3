#include "sdk/core/pace.h"

enum {
    FIRST_US = 20000, /* assumed latency before the first answer */
    PACE_MAX_MS = 1000,
    NEAR_US = 1000,
    NEAR_FOR_US = 10000000,
    PAUSE_MIN_MS = 10,
    PAUSE_MAX_MS = 500,
    PROBE_MS = 250, /* time until the first probe after a failure; doubles with each unanswered probe, up to 4 s */
    PROBE_SLOWER = 4,
};

/* Updates latency and deviation as TCP does for round trips: exponentially weighted averages. A latency counts as usual
 * up to the average plus four times the deviation. */
void pace_heard(struct server_pace *p, int64_t now_us, int64_t latency_us)
{
    p->heard_us = now_us;
    if (latency_us < NEAR_US)
        p->near_until_us = now_us + NEAR_FOR_US;
    if (p->usual_us == 0) {
        p->usual_us = latency_us + 1;
        p->spread_us = latency_us / 2;
        return;
    }
    int64_t off = latency_us - p->usual_us;
    p->usual_us += off / 8;
    p->spread_us += ((off < 0 ? -off : off) - p->spread_us) / 4;
}

bool pace_is_silent(const struct server_pace *p, int64_t sent_us, int64_t now_us)
{
    int64_t age_us = now_us - sent_us;
    return p->heard_us <= sent_us && age_us >= PACE_SILENT_MS * 1000 && age_us >= 2 * p->usual_us;
}

bool pace_is_far(const struct server_pace *p)
{
    return p->heard_us > p->near_until_us;
}

int64_t pace_patience_ms(const struct server_pace *p, int32_t multiple)
{
    int64_t usual = p->usual_us ? p->usual_us + 4 * p->spread_us : FIRST_US;
    int64_t ms = usual * multiple / 1000;
    return ms < PACE_MIN_MS ? PACE_MIN_MS : ms < PACE_MAX_MS ? ms : PACE_MAX_MS;
}

int64_t pace_probe_ms(const struct server_pace *p)
{
    return PROBE_MS << (p->probes < PROBE_SLOWER ? p->probes : PROBE_SLOWER);
}

int64_t pace_pause_ms(int64_t *pause_ms, int64_t left_ms)
{
    int64_t next = *pause_ms ? *pause_ms * 2 : PAUSE_MIN_MS, most = left_ms - PACE_MIN_MS;
    *pause_ms = next < PAUSE_MAX_MS ? next : PAUSE_MAX_MS;
    if (most < PAUSE_MIN_MS)
        return 0;
    return *pause_ms < most ? *pause_ms : most;
}
