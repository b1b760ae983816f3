/*
 * A chart is one line: the name of a series, a bar for each step, the largest value and the last one.
 *
 *     2026-01-30 12:00 to 2026-01-31 12:00, 1 h for each bar
 *                             12:00       00:00                     most       last
 *     in                      ▂▃▅▇█▆▅▃▂▂▁▁▁▁▁▂▃▅▇█▇▆▅▄         12.4k/min   8200/min
 *
 * Unknown values are gaps.
 */
#include "cli/client/history_cmd.h"

#include "admin/print/safe_text.h"
#include "admin/print/screen.h"
#include "admin/print/terminal.h"
#include "admin/print/time_text.h"
#include "base/need.h"

#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

enum {
    LABEL = 22,
    NUMBER = 11, /* width of the columns with the largest and the last value */
    BARS_MIN = 12,
    BARS_MAX = 120,
    TICK = 12, /* number of bars between two times of the axis */
    LEVELS = 8,
    VALUE_TEXT = 32,
    MINUTE_MS = 60000,
    HOUR_MS = 60 * MINUTE_MS
};
#define TWO_DAYS_MS (INT64_C(48) * HOUR_MS)

int32_t history_text_points(void)
{
    int room = screen_columns() - LABEL - 2 * NUMBER - 1;
    return room < BARS_MIN ? BARS_MIN : room > BARS_MAX ? BARS_MAX : room;
}

void history_text_print(struct str text)
{
    struct buf safe = {0};
    safe_text(&safe, text, "");
    printf("%.*s", STR_ARG(need_text(&safe)));
    buf_free(&safe);
}

/* ---- formatting values ---- */

static const char *number_text(int64_t n, const char *unit, char out[VALUE_TEXT])
{
    static const struct {
        double size;
        const char *name;
    } sizes[] = {{1e9, "G"}, {1e6, "M"}, {1e3, "k"}};
    snprintf(out, VALUE_TEXT, "%lld%s", (long long)n, unit);
    for (size_t i = 0; n >= 10000 && i < sizeof sizes / sizeof sizes[0]; i++)
        if ((double)n >= sizes[i].size) {
            snprintf(out, VALUE_TEXT, "%.1f%s%s", (double)n / sizes[i].size, sizes[i].name, unit);
            break;
        }
    return out;
}

static const char *value_text(enum series_unit unit, int64_t v, char out[VALUE_TEXT])
{
    if (v == HISTORY_NOT_KNOWN)
        snprintf(out, VALUE_TEXT, "-");
    else if (unit == SERIES_PERMILLE)
        snprintf(out, VALUE_TEXT, "%.0f %%", (double)v / 10);
    else if (unit == SERIES_US && v >= 1000000)
        snprintf(out, VALUE_TEXT, "%.1f s", (double)v / 1e6);
    else if (unit == SERIES_US)
        snprintf(out, VALUE_TEXT, "%.1f ms", (double)v / 1e3);
    else
        return number_text(v, unit == SERIES_PER_MINUTE ? "/min" : "", out);
    return out;
}

static int64_t most_of(const struct rmq_history *h, const struct rmq_series *s)
{
    int64_t most = HISTORY_NOT_KNOWN;
    for (size_t i = 0; i < h->steps; i++)
        most = s->values[i] > most ? s->values[i] : most;
    return most;
}

static int64_t last_of(const struct rmq_history *h, const struct rmq_series *s)
{
    for (size_t i = h->steps; i > 0; i--)
        if (s->values[i - 1] != HISTORY_NOT_KNOWN)
            return s->values[i - 1];
    return HISTORY_NOT_KNOWN;
}

/* ---- charts ---- */

/* Returns whether the locale uses UTF-8. Otherwise bars consist of ASCII characters. */
static bool has_utf8(void)
{
    static const char *const names[] = {"LC_ALL", "LC_CTYPE", "LANG"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        const char *value = getenv(names[i]), *set = value ? strchr(value, '.') : NULL;
        if (value && *value)
            return set && (strncasecmp(set, ".utf-8", 6) == 0 || strncasecmp(set, ".utf8", 5) == 0);
    }
    return false;
}

static void print_bars(const struct rmq_history *h, const struct rmq_series *s, int64_t most, size_t width)
{
    static const char blocks[LEVELS][4] = {"▁", "▂", "▃", "▄", "▅", "▆", "▇", "█"};
    const bool utf8 = has_utf8();
    for (size_t i = 0; i < h->steps; i++) {
        int64_t v = s->values[i], level = v > 0 ? (v * (LEVELS - 1) + most - 1) / most : 0;
        for (size_t k = 0; k < width; k++)
            if (v == HISTORY_NOT_KNOWN)
                putchar(' ');
            else if (utf8)
                fputs(blocks[level], stdout);
            else
                putchar("_.:-=+*#"[level]);
    }
}

/* Prints "lag", or "lag of GROUP" if there are several groups. */
static void print_label(const struct rmq_series *s, bool named)
{
    const char *name = strchr(series_info[s->id].name, '.') + 1;
    struct buf label = {0};
    buf_printf(&label, "%s", name);
    if (named) {
        buf_add_lit(&label, " of ");
        safe_text(&label, s->subject, "");
    }
    printf("%-*.*s", LABEL, STR_ARG(need_text(&label)));
    if (label.len >= LABEL) /* the label is too long: start the bars on a new line */
        printf("\n%*s", LABEL, "");
    buf_free(&label);
}

static void print_times(const struct rmq_history *h, size_t width)
{
    size_t bars = h->steps * width;
    char text[TIME_TEXT];
    bool days = (int64_t)h->steps * h->step_ms > TWO_DAYS_MS;
    printf("%*s", LABEL, "");
    for (size_t i = 0; i < bars; i += TICK) {
        time_text(h->from_ms + (int64_t)(i / width) * h->step_ms, text); /* format: 2026-01-31 12:00:00 */
        int room = (int)(bars - i < TICK ? bars - i : TICK);
        printf("%-*.*s", room, room < 5 ? 0 : 5, text + (days ? 5 : 11));
    }
    printf("%*s%*s\n", NUMBER, "most", NUMBER, "last");
}

static void print_step(int64_t ms)
{
    if (ms % HOUR_MS)
        printf("%lld min for each bar\n", (long long)(ms / MINUTE_MS));
    else
        printf("%lld h for each bar\n", (long long)(ms / HOUR_MS));
}

/* Hides the series of each broker if there is also a series of all brokers together. */
static bool is_shown(const struct rmq_history *past, size_t i)
{
    return i == 0 || past->items[i].id != past->items[i - 1].id ||
           series_info[past->items[i].id].whose != SERIES_OF_BROKER;
}

void history_text_charts(const struct rmq_history *past)
{
    size_t room = (size_t)history_text_points(), width = past->steps && past->steps < room ? room / past->steps : 1;
    char from[TIME_TEXT], to[TIME_TEXT], number[VALUE_TEXT];
    printf("%.16s to %.16s, ", time_text(past->from_ms, from),
           time_text(past->from_ms + (int64_t)past->steps * past->step_ms, to));
    print_step(past->step_ms);
    print_times(past, width);
    for (size_t i = 0; i < past->count; i++) {
        const struct rmq_series *s = &past->items[i];
        enum series_unit unit = series_info[s->id].unit;
        int64_t most = most_of(past, s);
        if (!is_shown(past, i))
            continue;
        print_label(s, s->subject.len && i > 0 && past->items[0].subject.len == 0);
        print_bars(past, s, unit == SERIES_PERMILLE && most < 1000 ? 1000 : most, width);
        printf("%*s", NUMBER, value_text(unit, most, number));
        printf("%*s\n", NUMBER, value_text(unit, last_of(past, s), number));
    }
}

/* ---- events ---- */

void history_text_events(struct rmq_client *c, const struct rmq_events *events, size_t most)
{
    static const char *const kinds[] = {[EVENT_GOOD] = "good", [EVENT_NOTE] = "note", [EVENT_BAD] = "BAD"};
    char time[TIME_TEXT];
    for (size_t i = 0; i < events->count && i < most; i++) {
        const struct rmq_event *e = &events->items[i];
        struct buf lines = {0};
        buf_printf(&lines, "%s  %-4s  ", time_text(e->at_ms, time), kinds[event_info[e->id].kind]);
        safe_text(&lines, rmq_event_text(c, e), "");
        buf_add_lit(&lines, "\n");
        if (event_info[e->id].mend[0])
            buf_printf(&lines, "%27s%s\n", "", event_info[e->id].mend);
        terminal_print_lines(need_text(&lines), 0);
        buf_free(&lines);
    }
    if (events->count > most)
        printf("... and %zu older ones: --events shows all\n", events->count - most);
    if (events->count == 0)
        printf("No events.\n");
}
