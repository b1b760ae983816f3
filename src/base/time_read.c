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

/* Reads what follows the seconds. Java's form counts milliseconds behind a colon; a point or a comma begins a fraction, of
 * which some programs write six digits. Returns the rest of the text. */
static const char *read_millis(const char *text, int *millis)
{
    const size_t digits = *text && strchr(":.,", *text) ? strspn(text + 1, "0123456789") : 0;
    for (size_t i = 1; i <= 3 && (i <= digits || (digits && *text != ':')); i++)
        *millis = *millis * 10 + (i <= digits ? text[i] - '0' : 0);
    return digits ? text + 1 + digits : text;
}

/* Reads the time of day behind a date. Returns the rest of the text; NULL: it is no such time. */
static const char *read_clock(const char *text, struct tm *tm, int *millis)
{
    const char *rest = strchr("# T", *text) ? strptime(text + 1, "%H:%M", tm) : NULL;
    if (rest == NULL || *rest != ':')
        return rest;
    rest = strptime(rest, ":%S", tm);
    return rest ? read_millis(rest, millis) : NULL;
}

static bool read_date(const char *text, int64_t *ms)
{
    struct tm tm = {.tm_isdst = -1}, same;
    int millis = 0;
    int64_t ahead_ms = 0;
    /* %Y alone would take the 26 of 26-01-31 for a year. */
    const char *zone = strspn(text, "0123456789") == 4 ? strptime(text, "%Y-%m-%d", &tm) : NULL;
    if (zone && *zone)
        zone = read_clock(zone, &tm, &millis);
    if (zone == NULL)
        return false;
    bool is_local = *zone == '\0';
    if (!is_local && !read_zone(zone, &ahead_ms))
        return false;
    same = tm;
    time_t seconds = is_local ? mktime(&same) : timegm(&same);
    if (same.tm_year != tm.tm_year || same.tm_mon != tm.tm_mon || same.tm_mday != tm.tm_mday || tm.tm_sec > 59)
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
