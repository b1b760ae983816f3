/* A history on a simulated disk. Series that begin with "own." are those of conf->always, "most." and "least." say how they join. */
#ifndef CROCKET_TESTS_HISTORY_FIXTURE_H
#define CROCKET_TESTS_HISTORY_FIXTURE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/log.h"
#include "history/history.h"
#include "sim/simdisk/fs_sim.h"

#define MINUTE (int64_t) HISTORY_MINUTE_MS
#define HOUR   (int64_t) HISTORY_HOUR_MS
#define DAY    (24 * HOUR)

static const int64_t T0 = 20000 * 24 * (int64_t)HISTORY_HOUR_MS; /* the beginning of a day */

struct world {
    struct fs_sim *disk;
    const struct fs *fs;
    struct history *h;
    const char *dir;
    int64_t most_bytes;
    struct err err;
};

static inline enum history_join join_by_name(struct str key)
{
    return str_starts(key, STR_LIT("most."))    ? HISTORY_MOST
           : str_starts(key, STR_LIT("least.")) ? HISTORY_LEAST
                                                : HISTORY_MEAN;
}

static inline bool is_own(struct str key)
{
    return str_starts(key, STR_LIT("own."));
}

static inline void open_history(struct world *w)
{
    struct history_conf conf = {w->fs, w->dir, w->most_bytes, join_by_name, is_own};
    if (history_open(&w->h, &conf, T0, &w->err))
        fail_msg("%s", w->err.text);
}

static inline void begin(struct world *w)
{
    log_set_level(LOG_ERROR);
    *w = (struct world){.disk = fs_sim_new(1), .dir = "/data/history", .most_bytes = 100 << 20};
    w->fs = fs_sim_fs(w->disk);
    open_history(w);
}

static inline void end(struct world *w)
{
    history_close(w->h);
    fs_sim_free(w->disk);
}

/* As after kill -9. */
static inline void restart(struct world *w)
{
    fs_sim_power_off(w->disk);
    history_close(w->h);
    fs_sim_die(w->disk);
    open_history(w);
}

static inline int add(struct world *w, int64_t at_ms, const char *key, int64_t value)
{
    struct history_value v = {str_from(key), value};
    return history_add(w->h, at_ms, &v, 1, true, &w->err);
}

/* Minutes with a value of "x" each: i for the i-th. */
static inline void add_minutes(struct world *w, int64_t from_ms, int n)
{
    for (int i = 0; i < n; i++)
        assert_int_equal(add(w, from_ms + i * MINUTE, "x", i), 0);
}

static inline int64_t value_at(struct world *w, const char *key, int64_t at_ms, int64_t step_ms)
{
    int64_t value = -7;
    if (history_read(w->h, str_from(key), at_ms, step_ms, &value, 1, &w->err))
        fail_msg("%s", w->err.text);
    return value;
}

static inline void expect_minutes(struct world *w, int64_t from_ms, int n)
{
    int64_t *values = calloc((size_t)n, sizeof *values);
    assert_int_equal(history_read(w->h, STR_LIT("x"), from_ms, MINUTE, values, (size_t)n, &w->err), 0);
    for (int i = 0; i < n; i++)
        if (values[i] != i)
            fail_msg("minute %d of %d: %lld", i, n, (long long)values[i]);
    free(values);
}

#endif
