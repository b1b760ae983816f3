#include "base/time_read.h"

#include <stdio.h>
#include <time.h>

enum { ZONE_HOURS_MAX = 14, MINUTE_MS = 60000 };

bool span_read(struct str text, int64_t *ms)
{
    static const struct {
        struct str name;
        int64_t ms;
    } units[] = {{{"ms", 2}, 1},
                 {{"s", 1}, 1000},
                 {{"m", 1}, MINUTE_MS},
                 {{"h", 1}, 3600000},
                 {{"d", 1}, 86400000},
                 {{"w", 1}, 604800000},
                 {{"y", 1}, INT64_C(365) * 86400000}};
    int64_t n;
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++)
        if (str_ends(text, units[i].name) && str_to_i64(str_make(text.ptr, text.len - units[i].name.len), &n) &&
            n >= 0 && n <= 1000000000 && n <= INT64_MAX / 4 / units[i].ms) {
            *ms = n * units[i].ms;
            return true;
        }
    return false;
}

bool span_read_as(struct str text, int64_t unit_ms, int64_t *count)
{
    int64_t ms;
    if (!span_read(text, &ms) || ms % unit_ms)
        return false;
    *count = ms / unit_ms;
    return true;
}

/* Reads "Z", "+08:00" or "+0800". */
static bool read_zone(const char *text, int64_t *ahead_ms)
{
    int hours = 0, minutes = 0, end = 0;
    if (strcmp(text, "Z") != 0 &&
        (sscanf(text, "%*1[+-]%2d%*1[:]%2d%n", &hours, &minutes, &end) != 2 || text[end] != '\0') &&
        (sscanf(text, "%*1[+-]%2d%2d%n", &hours, &minutes, &end) != 2 || text[end] != '\0'))
        return false;
    *ahead_ms = (int64_t)(hours * 60 + minutes) * (*text == '-' ? -MINUTE_MS : MINUTE_MS);
    return hours >= 0 && hours <= ZONE_HOURS_MAX && minutes >= 0 && minutes < 60;
}

static bool read_date(const char *text, int64_t *ms)
{
    struct tm tm = {.tm_isdst = -1}, same;
    int millis = 0, day = 0, minute = 0, second = 0, end = 0;
    int64_t ahead_ms = 0;
    int n = sscanf(text, "%4d-%2d-%2d%n%*1[# T]%2d:%2d%n:%2d%n%*1[:.,]%3d%n", &tm.tm_year, &tm.tm_mon, &tm.tm_mday,
                   &day, &tm.tm_hour, &tm.tm_min, &minute, &tm.tm_sec, &second, &millis, &end);
    if (n != 3 && n < 5)
        return false;
    /* Some programs write microseconds. */
    const char *zone = end ? text + end + strspn(text + end, "0123456789")
                           : text + (second   ? second
                                     : minute ? minute
                                              : day);
    bool is_local = *zone == '\0';
    if (!is_local && (n == 3 || !read_zone(zone, &ahead_ms)))
        return false;
    tm.tm_year -= 1900;
    tm.tm_mon -= 1;
    same = tm;
    time_t seconds = is_local ? mktime(&same) : timegm(&same);
    if (same.tm_year != tm.tm_year || same.tm_mon != tm.tm_mon || same.tm_mday != tm.tm_mday || tm.tm_hour > 23 ||
        tm.tm_min > 59 || tm.tm_sec > 59)
        return false;
    *ms = (int64_t)seconds * 1000 + millis - ahead_ms;
    return true;
}

bool time_read(struct str text, int64_t *ms)
{
    char z[64];
    text = str_trim(text);
    if (text.len >= sizeof z)
        return false;
    if (text.len)
        memcpy(z, text.ptr, text.len);
    z[text.len] = '\0';
    return str_to_i64(text, ms) || read_date(z, ms);
}
