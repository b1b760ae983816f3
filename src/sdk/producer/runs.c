#include "sdk/producer/runs.h"

#include "base/minmax.h"
#include "sdk/producer/stream.h"

enum { SHARE = 8, WIDE_PAUSE_US = 10 * RUNS_PAUSE_US };

bool run_goes_on(struct route_runs *r, const struct run_case *m)
{
    if (m->now_us - r->crowded_us > (m->is_wide ? WIDE_PAUSE_US : RUNS_PAUSE_US) || m->flushed_us > r->crowded_us)
        *r = (struct route_runs){0};
    if (m->in_flight > RUNS_CROWDED)
        r->crowded_us = m->now_us;
    if (r->crowded_us == 0)
        return false;
    int64_t queues = (int64_t)m->queues;
    r->most_in_flight = m->in_flight > r->most_in_flight ? m->in_flight : r->most_in_flight;
    /* The runs of one broker are together no longer than what is in flight: more would only leave the others idle. */
    int64_t length = min_i64(++r->sent / (SHARE * queues), r->most_in_flight * (int64_t)m->brokers / queues);
    if (m->is_wide)
        length = max_i64(length, min_i64(r->sent / queues, RUNS_WIDE));
    if (++r->given < min_i64(length, m->is_stream ? (int64_t)STREAM_MESSAGES_MAX : RUNS_LONGEST))
        return true;
    r->given = 0;
    return false;
}
