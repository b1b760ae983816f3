/*
 * Detects slow brokers in a group, and decides when a slow master hands over to a replica. A broker whose disk, network
 * card or processor is failing often still runs, and delays all its clients. The rule compares what the brokers of a
 * group measure:
 *
 * 1. A broker is slow if it takes much longer than most of its group, for longer than a moment. If most brokers take
 *     long, the load is the reason, and none counts as slow.
 * 2. A slow broker has recovered after it has been as quick as the others for some time, which grows with each
 *     relapse.
 * 3. A slow master steps aside at once the first time. Each further change of master in the same group has to wait
 *     longer, up to an hour, so that a load that slows down every master does not move the role in circles.
 *
 * No clock, no thread, no I/O. A group is a plain value that starts as zeros. Every controller keeps all groups, since
 * all of them receive all heartbeats. Times are monotonic ms. Not thread-safe.
 */
#ifndef CROCKET_CONTROLLER_ASIDE_H
#define CROCKET_CONTROLLER_ASIDE_H

#include "model/pace.h"
#include <stdbool.h>
#include <stddef.h>

enum { ASIDE_MEMBERS = 16, ASIDE_TEXT = 120 }; /* brokers beyond ASIDE_MEMBERS never count as slow */

struct aside_member {
    int64_t id, heard_ms;
    struct pace pace;
    int64_t slow_ms; /* time that the broker was slow, minus half of the time that it was not */
    int64_t fine_ms; /* for a slow broker: time that it has been quick, minus four times the time that it has not */
    int64_t well_since_ms, pause_ms;
    bool slow, sick;
    /* The last operation that took too long, its latency on this broker, and the usual one in the group, in ms. */
    enum pace_part part;
    int32_t own, usual;
};

struct aside {
    struct aside_member members[ASIDE_MEMBERS];
    size_t count;
    int64_t master, changed_ms;
    /* Number of times that a slow master was replaced; starts again after two hours without a replacement. */
    size_t changes;
};

/* Processes a heartbeat. Returns whether this broker is slow now. */
bool aside_hear(struct aside *a, int64_t id, const struct pace *p, int64_t now_ms);
/* Sets the current master; call it before aside_may_change. Each replacement of a slow master counts as a change, even
 * if it had another reason. */
void aside_master(struct aside *a, int64_t master, int64_t now_ms);
/* Notes whether a broker can write (model/health.h). Replacing a master that cannot also counts as a change, so that the
 * role does not keep returning to a disk that keeps hanging. */
void aside_sick(struct aside *a, int64_t id, bool is_sick, int64_t now_ms);
/* Returns whether the group may have another planned change of master: a slow master may step aside, or one that has
 * recovered may take over again. */
bool aside_may_change(const struct aside *a, int64_t now_ms);
/* Describes why a broker is slow: "it takes 210 ms to flush, usual is 2 ms". The text is empty if it is not slow.
 * Returns the operation that it names. */
enum pace_part aside_explain(const struct aside *a, int64_t id, char out[ASIDE_TEXT]);

#endif
