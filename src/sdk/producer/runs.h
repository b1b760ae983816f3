/*
 * How many messages in a row a queue gets before the turn passes to the next.
 *
 * With one each, the messages in flight are split among all queues and brokers, and each request, write and round of
 * replication carries only a few. So under sustained load a queue gets a run of them, and its neighbours on the same
 * broker get theirs next. The load stays even, because
 *
 *   a burst has runs of one       they grow only after more than RUNS_CROWDED messages were in flight, and begin again
 *                                 when that is RUNS_PAUSE_US ago, or the application has flushed
 *   runs only grow, and slowly    two queues differ by at most one run, which is about 1/8 of what each has got since
 *
 * A load on many topics gives each of them few messages at a time. Then runs grow eight times as fast up to RUNS_WIDE,
 * and outlast a pause that is ten times as long.
 *
 * No clock and no I/O. Threads: the event loop.
 */
#ifndef CROCKET_SDK_PRODUCER_RUNS_H
#define CROCKET_SDK_PRODUCER_RUNS_H

#include "sdk/core/routes.h"

enum { RUNS_CROWDED = 100, RUNS_PAUSE_US = 50000, RUNS_LONGEST = 128, RUNS_WIDE = 32 };

/* A message that has got its queue. */
struct run_case {
    int64_t now_us;
    int64_t flushed_us; /* when the application last waited for all its messages */
    int64_t in_flight;
    size_t queues, brokers; /* of the topic; at least 1 */
    bool is_wide;           /* see packs_are_wide */
    bool is_stream;         /* the topic takes batches, which are larger than packs */
};

/* Counts the message. Returns whether the next one goes to the same queue. */
bool run_goes_on(struct route_runs *r, const struct run_case *m);

#endif
