#include "admin/print/time_text.h"

#include "admin/print/safe_text.h"
#include "base/conf/args.h"
#include "base/time_read.h"
#include "os/clock.h"

#include <stdio.h>
#include <time.h>

const char *time_text(int64_t ms, char out[TIME_TEXT])
{
    time_t seconds = (time_t)(ms / 1000);
    struct tm tm;
    localtime_r(&seconds, &tm);
    strftime(out, TIME_TEXT, "%Y-%m-%d %H:%M:%S", &tm);
    return out;
}

const char *time_text_ms(int64_t ms, char out[TIME_TEXT])
{
    time_text(ms, out);
    snprintf(out + strlen(out), 5, ",%03u", (unsigned)(ms % 1000) % 1000);
    return out;
}

/* Reads yyyyMMdd, yyyyMMddHHmm or yyyyMMddHHmmss, the form of Java's consumeTimestamp. */
static bool read_compact_date(int64_t number, int64_t *ms)
{
    char digits[24], date[32];
    size_t len = fmt_i64(digits, number);
    digits[len] = '\0';
    if ((len != 8 && len != 12 && len != 14) || strncmp(digits, "20", 2) != 0)
        return false;
    snprintf(digits + len, sizeof digits - len, "000000");
    snprintf(date, sizeof date, "%.4s-%.2s-%.2s %.2s:%.2s:%.2s", digits, digits + 4, digits + 6, digits + 8,
             digits + 10, digits + 12);
    return time_read(str_from(date), ms);
}

/* As milliseconds, dates and seconds would be times at which no message was stored. 0, 1 and -1 are ways to
 * name the ends of a queue. Seconds in the future are not guessed, as a reset to them would skip messages. */
static int64_t as_meant(int64_t number)
{
    const int64_t plausible_ms = INT64_C(100000000000), plausible_s = 1000000000, day_s = 86400;
    const char *form = "a date";
    char text[TIME_TEXT];
    int64_t ms = number;
    if (!read_compact_date(number, &ms)) {
        if (number <= 1 || number >= plausible_ms)
            return number;
        bool is_seconds = number >= plausible_s && number <= clock_wall_ms() / 1000 + day_s;
        form = is_seconds ? "seconds since 1970" : "milliseconds since 1970";
        ms = is_seconds ? number * 1000 : number;
    }
    safe_print(stderr, "crocket: warning: %lld is read as %s: %s. Other forms are 2026-01-31, or 90s and 7d (ago)\n",
               (long long)number, form, time_text(ms, text));
    return ms;
}

int time_parse(const char *text, int64_t *ms, struct err *err)
{
    if (strcmp(text, "now") == 0 || strcmp(text, "currentTimeMillis") == 0) {
        *ms = clock_wall_ms();
        return 0;
    }
    if (span_read(str_from(text), ms)) {
        *ms = clock_wall_ms() - *ms;
        return 0;
    }
    if (str_to_i64(str_trim(str_from(text)), ms)) {
        *ms = as_meant(*ms);
        return 0;
    }
    if (time_read(str_from(text), ms))
        return 0;
    return err_set(err, ARGS_WRONG,
                   "\"%s\" is not a time; write now, 90s, 15m, 2h or 7d (that long ago), yyyy-MM-dd, "
                   "yyyy-MM-dd#HH:mm:ss:SSS, or milliseconds since 1970",
                   text);
}

bool time_parse_position(const char *text, int64_t *ms)
{
    *ms = strcmp(text, "end") == 0 ? -1 : 0;
    return *ms || strcmp(text, "start") == 0 || time_parse(text, ms, &(struct err){0}) == 0;
}

int time_span(const char *text, int64_t *ms, struct err *err)
{
    return span_read(str_from(text), ms) && *ms > 0
               ? 0
               : err_set(err, ARGS_WRONG, "\"%s\" is not a length of time; write 90s, 15m, 2h, 7d or 2w", text);
}
