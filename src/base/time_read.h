/* Reads times and lengths of time as people and programs write them. Thread-safe. */
#ifndef CROCKET_BASE_TIME_READ_H
#define CROCKET_BASE_TIME_READ_H

#include "base/str.h"

/* Reads "500ms", "90s", "15m", "2h", "7d", "2w" or "1y", which is 365 days. Returns false for other texts. */
bool span_read(struct str text, int64_t *ms);
/* The same as a number of units. Returns false also if that is not a whole number. */
bool span_read_as(struct str text, int64_t unit_ms, int64_t *count);
/* Reads milliseconds since 1970, or yyyy-MM-dd with or without a time. The time is local unless a zone follows it, as
 * in 2026-01-31T12:00:00Z or 2026-01-31T12:00+08:00. Returns false for other texts, and for dates that do not exist. */
bool time_read(struct str text, int64_t *ms);

#endif
