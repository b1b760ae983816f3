/*
 * When a commit log has grown, and the forecast from that: a load lasts as long again as it has lasted, at no more
 * than the present rate. So a flood is reported when it has taken half of the room, and a short burst never. A load that
 * has come back after a pause counts as present during its next pause. Times are store times: they survive a restart, and
 * a replica that copies an old log sees no growth. One thread at a time.
 */
#ifndef CROCKET_BROKER_COUNTS_LOG_GROWTH_H
#define CROCKET_BROKER_COUNTS_LOG_GROWTH_H

#include <stddef.h>
#include <stdint.h>

enum { GROWTH_PRESENT_MS = 60000 }; /* over which the present rate is measured */

struct growth_point {
    int64_t time, offset;
    int64_t retained; /* bytes in that folder */
};

struct log_growth {
    struct log_growth *next; /* on the same disk */
    int64_t file_size, kept_ms, log_min;
    struct growth_point *points; /* the start of each file, and the latest ends of the log; the owner frees them */
    size_t count, cap;
    int64_t limited_ms;              /* when the producers got a quota; a load has to come again after that */
    int64_t period_ms, period_bytes; /* about so often so many bytes come; 0: no load is periodic */
};

void log_growth_add(struct log_growth *g, struct growth_point p);
/* The functions below need at least one point in each log. */
struct growth_point log_growth_at(const struct log_growth *g, int64_t time);
/* Returns the offset up to which files have expired at that time. */
int64_t log_growth_expired(const struct log_growth *g, int64_t time);
void log_growth_find_period(struct log_growth *g, int64_t now); /* call before log_growth_fills */
/* Returns 0 if `room` and what expires are likely to suffice; else the ms until they are used up at the present rate. */
int64_t log_growth_fills(const struct log_growth *logs, int64_t now, int64_t room);

#endif
