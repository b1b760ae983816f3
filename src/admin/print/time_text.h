/* Formats and parses times as Java's tools do, in local time. Thread-safe. */
#ifndef CROCKET_ADMIN_TIME_TEXT_H
#define CROCKET_ADMIN_TIME_TEXT_H

#include "base/err.h"
#include "base/str.h"

enum { TIME_TEXT = 32 };

const char *time_text(int64_t ms, char out[TIME_TEXT]);    /* formats a time as 2026-01-31 12:00:00 */
const char *time_text_ms(int64_t ms, char out[TIME_TEXT]); /* formats a time as 2026-01-31 12:00:00,123 */
/* Parses "now", "2h" (ago) and the times that time_read knows. Returns -1 with err for other texts. */
int time_parse(const char *text, int64_t *ms, struct err *err);
/* The same for a position in queues, which may also be "start" (0) or "end" (-1). Returns false for other texts. */
bool time_parse_position(const char *text, int64_t *ms);
/* Parses a positive time span such as "2h" to ms. */
int time_span(const char *text, int64_t *ms, struct err *err);

#endif
