#include "broker/counts/log_growth.h"

#include "base/array.h"
#include "base/minmax.h"

#include <string.h>

enum { HOUR_MS = 3600000, DAY_MS = 24 * HOUR_MS, LONGEST_PERIOD_MS = 30 * HOUR_MS, LATEST_POINTS = 64, MOST_DAYS = 30 };

static void drop(struct log_growth *g, size_t i)
{
    memmove(g->points + i, g->points + i + 1, (--g->count - i) * sizeof *g->points);
}

void log_growth_add(struct log_growth *g, struct growth_point p)
{
    if (g->count > LATEST_POINTS && g->points[g->count - LATEST_POINTS].offset % g->file_size)
        drop(g, g->count - LATEST_POINTS);
    if (g->count > 1 && g->points[1].offset < g->log_min && g->points[1].time < p.time - DAY_MS * INT64_C(3))
        drop(g, 0);
    for (size_t i = g->count; i-- && g->points[i].time > p.time;) /* a clock was ahead */
        g->points[i].time = p.time;
    if (ARRAY_ROOM(g->points, &g->cap, g->count + 1))
        g->points[g->count++] = p;
}

struct growth_point log_growth_at(const struct log_growth *g, int64_t time)
{
    size_t n = 0;
    ARRAY_SEARCH(n, g->count, i, g->points[i].time <= time);
    struct growth_point p = g->points[n ? n - 1 : 0];
    if (n > 0 && n < g->count)
        p.offset += (int64_t)((double)(g->points[n].offset - p.offset) * (double)(time - p.time) /
                              (double)(g->points[n].time - p.time));
    return p;
}

int64_t log_growth_expired(const struct log_growth *g, int64_t time)
{
    int64_t offset = log_growth_at(g, time - g->kept_ms).offset;
    return offset < g->log_min ? g->log_min : offset - offset % g->file_size;
}

static int64_t written(const struct log_growth *g, int64_t from, int64_t to)
{
    return log_growth_at(g, to).offset - log_growth_at(g, from).offset;
}

/* A periodic load has come within some span, and also within the span before it, with a pause between. Subtracting the bytes
 * of that pause leaves nothing of an even load, or of a single flood. */
void log_growth_find_period(struct log_growth *g, int64_t now)
{
    g->period_ms = g->period_bytes = 0;
    for (int64_t span = GROWTH_PRESENT_MS; span < LONGEST_PERIOD_MS && now - span > g->limited_ms; span += span / 8) {
        int64_t pause_from = now - span - span / 2, in_pause = written(g, pause_from, now - span);
        int64_t before = written(g, now - 2 * span, pause_from);
        int64_t bytes = min_i64(written(g, now - span, now) - 2 * in_pause, before - in_pause);
        if (before > 2 * in_pause && bytes > g->period_bytes + g->period_bytes / 2 + g->file_size) {
            g->period_ms = min_i64(span + span / 3, DAY_MS); /* the first span that fits is 1/2 to 1 period */
            g->period_bytes = bytes;
        }
    }
}

/* These return the bytes of the next `ms`. */
typedef int64_t load_fn(const struct log_growth *g, int64_t now, int64_t ms);

/* A periodic load is due at yesterday's time, which may be before the files of an earlier day expire. */
static int64_t due_load(const struct log_growth *g, int64_t now, int64_t ms)
{
    return min_i64(g->period_bytes, written(g, now - DAY_MS, now - DAY_MS + ms));
}

static int64_t present_load(const struct log_growth *g, int64_t now, int64_t ms)
{
    int64_t periodic = g->period_ms ? max_i64(g->period_bytes * (ms / g->period_ms), due_load(g, now, ms)) : 0;
    return written(g, now - GROWTH_PRESENT_MS, now) * (ms / GROWTH_PRESENT_MS) + periodic;
}

/* A load that also came at about this time yesterday goes on as it did then, unless that has cost unexpired files. */
static int64_t likely_load(const struct log_growth *g, int64_t now, int64_t ms)
{
    int64_t yesterday = now - DAY_MS, lately = written(g, now - ms, now),
            most = min_i64(max_i64(lately, due_load(g, now, ms)), present_load(g, now, ms));
    if (ms >= DAY_MS || g->log_min > log_growth_at(g, now - g->kept_ms).offset + g->file_size)
        return most;
    int64_t usual = min_i64(lately, written(g, yesterday - ms - HOUR_MS, yesterday + HOUR_MS));
    return min_i64(most, lately - usual + written(g, yesterday, yesterday + ms));
}

static int64_t growth(const struct log_growth *g, int64_t now, int64_t span, load_fn *load)
{
    struct growth_point end = log_growth_at(g, now);
    int64_t ms = min_i64(span, g->kept_ms), coming = load(g, now, ms);
    int64_t retained = span < DAY_MS ? 0 : min_i64(coming, end.retained - log_growth_at(g, now - span).retained);
    int64_t files = (end.offset % g->file_size + coming) / g->file_size;
    return files * g->file_size + retained - (log_growth_expired(g, now + ms) - g->log_min);
}

/* Long spans are whole days, which have the same peaks. */
static int64_t first_overflow(const struct log_growth *logs, int64_t now, int64_t room, load_fn *load)
{
    for (int64_t span = GROWTH_PRESENT_MS; span / DAY_MS <= MOST_DAYS;
         span = span < DAY_MS ? min_i64(span + span / 8, DAY_MS) : span + DAY_MS) {
        int64_t needed = 0;
        for (const struct log_growth *g = logs; g; g = g->next)
            needed += growth(g, now, span, load);
        if (needed > 0 && needed > room)
            return span;
    }
    return 0;
}

int64_t log_growth_fills(const struct log_growth *logs, int64_t now, int64_t room)
{
    return first_overflow(logs, now, room, likely_load) ? first_overflow(logs, now, room, present_load) : 0;
}
