/* Wheel, timer log and checkpoint, on a simulated disk: what they hold, also after each kind of end. */
#include <errno.h>
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include <cmocka.h>

#include "base/bytes.h"
#include "base/log.h"
#include "share.h"
#include "sim/simdisk/fs_sim.h"
#include "unit/outcome.h"
#include "wheel/timers.h"

enum { STEP = 1000, SLOTS = 600, WINDOW = 100, FILE_SIZE = 52 * 40 + 30, MANY = 4096, SIZE = 100 };

static const int64_t T0 = 1700000000000;

struct world {
    struct fs_sim *disk;
    const struct fs *fs;
    struct timers *t;
    char boot[40];
    int64_t physical_max, queue_end;
    int32_t step; /* precision */
};

static struct timers_conf conf_of(const struct world *w)
{
    return (struct timers_conf){
        .root = "/store",
        .boot_id = w->boot,
        .slots = SLOTS,
        .precision_ms = w->step,
        .log_file_size = FILE_SIZE,
        .physical_max = w->physical_max,
        .queue_end = w->queue_end,
    };
}

static void begin(struct world *w, uint64_t seed)
{
    log_set_level(LOG_ERROR);
    *w = (struct world){.disk = fs_sim_new(seed), .boot = "first", .physical_max = INT64_MAX, .step = STEP};
    w->fs = fs_sim_fs(w->disk);
    assert_int_equal(fs_mkdirs(w->fs, "/store/config"), 0);
}

static void open_timers(struct world *w, int64_t now)
{
    struct err err = {0};
    struct timers_conf conf = conf_of(w);
    if (timers_open(&w->t, &conf, w->fs, now, &err))
        fail_msg("%s", err.text);
    if (w->queue_end == 0) /* an empty store, for the first start */
        w->queue_end = MANY;
}

static void close_timers(struct world *w, bool clean)
{
    struct err err = {0};
    assert_int_equal(timers_close(w->t, clean, &err), 0);
}

/* Throws away what is in memory, as the end of the process does. */
static void drop(struct world *w)
{
    struct err err;
    fs_sim_power_off(w->disk);
    (void)timers_close(w->t, false, &err);
}

static void end(struct world *w)
{
    fs_sim_free(w->disk);
}

static void add(struct world *w, int64_t now, int64_t due, int64_t physical)
{
    struct timer_entry e = {.deliver_ms = due, .physical_offset = physical, .size = SIZE, .topic_hash = 7};
    assert_int_equal(timers_add(w->t, now, &e, 1), 1);
}

static bool known(const struct world *w, int64_t due, int64_t physical, int32_t size)
{
    struct timer_entry e = {.deliver_ms = due, .physical_offset = physical, .size = size, .topic_hash = 7};
    return timers_known(w->t, &e);
}

/* The physical offsets of a time, oldest first. */
static size_t take(struct world *w, int64_t to, int64_t *out)
{
    struct wheel_slot s;
    struct tlog_entry u[MANY];
    int64_t next;
    if (!timers_due(w->t, to, &s))
        return 0;
    int64_t n = timers_walk(w->t, s.last, s.time_ms, u, MANY, &next);
    assert_true(n > 0);
    assert_int_equal(next, -1);
    for (int64_t i = 0; i < n; i++)
        out[i] = u[n - 1 - i].physical_offset;
    timers_slot_done(w->t);
    return (size_t)n;
}

static void expect(struct world *w, int64_t to, size_t n, const int64_t *wanted)
{
    int64_t got[MANY];
    size_t found = take(w, to, got);
    assert_int_equal(found, n);
    assert_memory_equal(got, wanted, n * sizeof *wanted);
}

/* ---- what is where ---- */

static void test_chains_of_times(void **state)
{
    struct world w;
    begin(&w, 1);
    open_timers(&w, T0);
    assert_int_equal(timers_total(w.t), 0);
    assert_false(fs_exists(w.fs, "/store/timerwheel")); /* nothing to keep yet */
    for (int i = 0; i < 200; i++)
        add(&w, T0, T0 + (1 + i % 3) * STEP, i * SIZE);
    assert_int_equal(timers_total(w.t), 200);
    assert_int_equal(timers_num(w.t, T0 + STEP), 67);
    assert_int_equal(timers_num(w.t, T0 + 4 * STEP), 0);
    int64_t got[MANY];
    assert_int_equal(take(&w, T0 + STEP, got), 0); /* not before the next step begins */
    assert_int_equal(timers_read_ms(w.t), T0 + STEP);
    for (int time = 0; time < 3; time++) {
        size_t n = take(&w, T0 + 9 * STEP, got);
        assert_int_equal(n, time == 2 ? 66 : 67);
        for (size_t i = 0; i < n; i++)
            assert_int_equal(got[i], ((int64_t)i * 3 + time) * SIZE);
    }
    assert_int_equal(take(&w, T0 + 9 * STEP, got), 0);
    assert_int_equal(timers_read_ms(w.t), T0 + 9 * STEP);
    assert_int_equal(timers_total(w.t), 0);
    close_timers(&w, true);
    end(&w);
}

/* Java's layout, byte by byte. */
static void test_formats(void **state)
{
    struct world w;
    uint8_t unit[52], slot[32], check[56];
    begin(&w, 1);
    open_timers(&w, T0);
    add(&w, T0, T0 + 5 * STEP, 12345);
    struct timer_entry d = {T0 + 5 * STEP, 23456, 200, -9, true};
    assert_int_equal(timers_add(w.t, T0 + STEP, &d, 1), 1);
    timers_set_queue_offset(w.t, 2);
    close_timers(&w, true);
    int fd = w.fs->open(w.fs, "/store/timerlog/00000000000000000000", FS_READ);
    assert_true(fd >= 0);
    assert_int_equal(fs_read_all(w.fs, fd, unit, sizeof unit, 52), 0);
    assert_int_equal(get_be32(unit), 52);
    assert_int_equal(get_be64(unit + 4), 0); /* the first unit */
    assert_int_equal(get_be32(unit + 12), 1 | 4);
    assert_int_equal(get_be64(unit + 16), T0 + STEP);
    assert_int_equal(get_be32(unit + 24), 4 * STEP);
    assert_int_equal(get_be64(unit + 28), 23456);
    assert_int_equal(get_be32(unit + 36), 200);
    assert_int_equal((int32_t)get_be32(unit + 40), -9);
    assert_int_equal(get_be64(unit + 44), 0);
    assert_int_equal(fs_read_all(w.fs, fd, unit, sizeof unit, 0), 0);
    assert_int_equal((int64_t)get_be64(unit + 4), -1);
    w.fs->close(w.fs, fd);
    fd = w.fs->open(w.fs, "/store/timerwheel", FS_READ);
    int64_t step = T0 / STEP + 5;
    assert_int_equal(fs_read_all(w.fs, fd, slot, sizeof slot, step % (2 * SLOTS) * 32), 0);
    assert_int_equal(get_be64(slot), step);
    assert_int_equal(get_be64(slot + 8), 0);
    assert_int_equal(get_be64(slot + 16), 52);
    assert_int_equal(get_be32(slot + 24), 0); /* one, less the one that takes it back */
    assert_int_equal(get_be32(slot + 28), 0);
    w.fs->close(w.fs, fd);
    fd = w.fs->open(w.fs, "/store/config/timercheck", FS_READ);
    assert_int_equal(fs_read_all(w.fs, fd, check, sizeof check, 0), 0);
    assert_int_equal(get_be64(check), T0);
    assert_int_equal(get_be64(check + 8), 104);
    assert_int_equal(get_be64(check + 16), 2);
    assert_int_equal(get_be64(check + 24), 2);
    struct fs_stat st;
    assert_int_equal(w.fs->fstat(w.fs, fd, &st), 0);
    assert_int_equal(st.size, 4096);
    w.fs->close(w.fs, fd);
    end(&w);
}

/* A full file ends with a blank unit; the chain goes on across files, and files in which nothing waits are removed. */
static void test_files(void **state)
{
    struct world w;
    struct err err;
    uint8_t blank[16];
    begin(&w, 1);
    open_timers(&w, T0);
    for (int i = 0; i < 100; i++)
        add(&w, T0, T0 + STEP, i * SIZE);
    int fd = w.fs->open(w.fs, "/store/timerlog/00000000000000000000", FS_READ);
    assert_int_equal(fs_read_all(w.fs, fd, blank, sizeof blank, 40 * 52), 0);
    assert_int_equal(get_be32(blank), 30);
    assert_int_equal(get_be64(blank + 4), 0);
    assert_int_equal(get_be32(blank + 12), 0xCBD43194u);
    w.fs->close(w.fs, fd);
    assert_true(fs_exists(w.fs, "/store/timerlog/00000000000000004220"));
    add(&w, T0, T0 + 5 * STEP, 0); /* an old record that is entered again */
    assert_int_equal(timers_clean(w.t, T0 + STEP, &err), 0);
    assert_true(fs_exists(w.fs, "/store/timerlog/00000000000000000000"));
    int64_t got[MANY];
    assert_int_equal(take(&w, T0 + 2 * STEP, got), 100);
    for (int i = 100; i < 130; i++)
        add(&w, T0 + 2 * STEP, T0 + 3 * STEP, i * SIZE);
    for (int i = 0; i < 5; i++)
        assert_int_equal(timers_clean(w.t, T0 + 4 * STEP, &err), i < 2);
    assert_false(fs_exists(w.fs, "/store/timerlog/00000000000000002110"));
    assert_true(fs_exists(w.fs, "/store/timerlog/00000000000000004220")); /* one of its messages waits */
    for (int i = 0; i < 5; i++)
        assert_int_equal(timers_clean(w.t, INT64_MAX, &err), i < 1);
    assert_true(fs_exists(w.fs, "/store/timerlog/00000000000000006330")); /* never the last */
    close_timers(&w, true);
    end(&w);
}

static int64_t magic_at(struct world *w, int64_t time, int32_t *magic)
{
    struct wheel_slot s;
    struct tlog_entry u;
    int64_t next;
    while (timers_due(w->t, time + STEP, &s)) {
        assert_int_equal(timers_walk(w->t, s.last, s.time_ms, &u, 1, &next), 1);
        timers_slot_done(w->t);
        *magic = u.magic;
        return s.time_ms;
    }
    return -1;
}

/* Beyond the window a message waits for a part of the time; the last part is not a short one. */
static void test_rolling(void **state)
{
    assert_int_equal(timers_stage(WINDOW, STEP, T0, T0 + (WINDOW - 1) * STEP), 0);
    assert_int_equal(timers_stage(WINDOW, STEP, T0, T0 + (WINDOW + WINDOW / 3 - 1) * STEP), T0 + WINDOW / 2 * STEP);
    assert_int_equal(timers_stage(WINDOW, STEP, T0, T0 + (WINDOW + WINDOW / 3) * STEP), T0 + WINDOW * STEP);
    struct world w;
    int32_t magic;
    begin(&w, 1);
    open_timers(&w, T0);
    const struct timer_entry e[] = {
        {T0 + 9 * STEP, 1, SIZE, 7, true, .stage_ms = T0 + 5 * STEP},
        {T0 + 9 * STEP, 2, SIZE, 7},
        {T0 + 3 * SLOTS * STEP, 3, SIZE, 7},
    };
    assert_int_equal(timers_add(w.t, T0, e, 3), 3);
    assert_int_equal(magic_at(&w, T0 + 10000 * STEP, &magic), T0 + 5 * STEP);
    assert_int_equal(magic, TLOG_DEFAULT | TLOG_ROLL | TLOG_DELETE);
    assert_int_equal(magic_at(&w, T0 + 10000 * STEP, &magic), T0 + 9 * STEP);
    assert_int_equal(magic, TLOG_DEFAULT);
    assert_int_equal(magic_at(&w, T0 + 10000 * STEP, &magic),
                     T0 + (SLOTS - 60) * STEP); /* as far as the wheel reaches */
    assert_int_equal(magic, TLOG_DEFAULT | TLOG_ROLL);
    close_timers(&w, true);
    end(&w);
}

/* ---- a clock that is set back ---- */

/* Delivered messages do not come again, and those that come now wait for their time. */
static void test_clock_set_back(void **state)
{
    struct world w;
    struct err err;
    int64_t got[MANY];
    begin(&w, 1);
    assert_int_equal(w.fs->sync_dir(w.fs, "/") || w.fs->sync_dir(w.fs, "/store"), 0);
    open_timers(&w, T0);
    add(&w, T0, T0 + 5 * STEP, 1 * SIZE);
    add(&w, T0, T0 + 50 * STEP, 2 * SIZE);
    expect(&w, T0 + 20 * STEP, 1, (int64_t[]){1 * SIZE});
    assert_int_equal(take(&w, T0 + 20 * STEP, got), 0);
    timers_snapshot(w.t, T0 + 20 * STEP);
    assert_int_equal(timers_flush(w.t, &err), 0);
    assert_int_equal(timers_set_back(w.t, T0 + 2 * STEP + 1, &err), 0);
    assert_int_equal(timers_read_ms(w.t), T0 + 2 * STEP);
    add(&w, T0 + 2 * STEP, T0 + 5 * STEP, 3 * SIZE);
    add(&w, T0 + 2 * STEP, T0 + 7 * STEP, 4 * SIZE);
    /* After a crash of the machine, too, although nothing was flushed since. */
    drop(&w);
    fs_sim_crash(w.disk);
    snprintf(w.boot, sizeof w.boot, "second");
    open_timers(&w, T0 + 3 * STEP);
    assert_int_equal(timers_read_ms(w.t), T0 + 2 * STEP);
    for (int i = 3; i <= 4; i++) {
        int64_t due = T0 + (i == 3 ? 5 : 7) * STEP;
        if (!known(&w, due, i * SIZE, SIZE))
            add(&w, T0 + 3 * STEP, due, i * SIZE);
        size_t n = take(&w, due + STEP, got);
        assert_true(n >= 1);
        assert_int_equal(got[n - 1], i * SIZE);
    }
    close_timers(&w, true);
    end(&w);
}

/* By a whole turn of the wheel: the message from before keeps its place. */
static void test_clock_set_back_far(void **state)
{
    struct world w;
    struct err err;
    const int64_t then = T0 - 2 * SLOTS * (int64_t)STEP;
    int64_t got[MANY];
    begin(&w, 1);
    open_timers(&w, T0);
    add(&w, T0, T0 + 50 * STEP, 1 * SIZE);
    assert_int_equal(timers_set_back(w.t, then, &err), 0);
    add(&w, then, then + 50 * STEP, 2 * SIZE);
    add(&w, then, then + 51 * STEP, 3 * SIZE);
    assert_int_equal(take(&w, then + 51 * STEP, got), 0);
    expect(&w, then + 52 * STEP, 2, (int64_t[]){2 * SIZE, 3 * SIZE});
    expect(&w, T0 + 51 * STEP, 1, (int64_t[]){1 * SIZE});
    assert_int_equal(timers_total(w.t), 0);
    close_timers(&w, true);
    end(&w);
}

/* ---- starts ---- */

static void test_clean_stop(void **state)
{
    struct world w;
    const int64_t wanted[] = {100, 200};
    begin(&w, 1);
    open_timers(&w, T0);
    add(&w, T0, T0 + STEP, 100);
    add(&w, T0, T0 + STEP, 200);
    add(&w, T0, T0 + 3 * STEP, 300);
    timers_set_queue_offset(w.t, 3);
    close_timers(&w, true);
    fs_sim_crash(w.disk);
    strcpy(w.boot, "second");
    open_timers(&w, T0 + 1000 * STEP);
    assert_int_equal(timers_queue_offset(w.t), 3);
    assert_int_equal(timers_total(w.t), 3);
    assert_int_equal(timers_read_ms(w.t), T0);
    expect(&w, T0 + 1000 * STEP, 2, wanted);
    expect(&w, T0 + 1000 * STEP, 1, (const int64_t[]){300});
    close_timers(&w, true);
    end(&w);
}

/* The machine goes on: all that was done counts, also half a time. */
static void test_death_of_the_process(void **state)
{
    struct world w;
    struct wheel_slot s;
    struct err err;
    begin(&w, 1);
    open_timers(&w, T0);
    for (int i = 0; i < 10; i++)
        add(&w, T0, T0 + STEP, i * SIZE);
    timers_set_queue_offset(w.t, 10);
    assert_true(timers_due(w.t, T0 + 2 * STEP, &s));
    timers_set_done(w.t, 4);
    assert_int_equal(timers_save(w.t, &err), 0);
    add(&w, T0, T0 + 2 * STEP, 5000); /* the checkpoint does not know of it */
    add(&w, T0, T0 + STEP, 6000);
    drop(&w);
    fs_sim_die(w.disk);
    open_timers(&w, T0 + 5 * STEP);
    assert_int_equal(timers_queue_offset(w.t), 10);
    assert_int_equal(timers_read_ms(w.t), T0 + STEP);
    assert_int_equal(timers_done(w.t), 4);
    assert_int_equal(timers_total(w.t), 12);
    assert_true(known(&w, T0 + 2 * STEP, 5000, SIZE)); /* reading the queue again must not put them in again */
    assert_true(known(&w, T0 + STEP, 6000, SIZE));
    assert_false(known(&w, T0 + STEP, 5500, SIZE));
    /* What stands there since the log was lost from there on. */
    assert_false(known(&w, T0 + 3 * STEP, 5000, SIZE));
    assert_false(known(&w, T0 + WINDOW * STEP * 2, 5000, SIZE));
    assert_false(known(&w, T0 + 2 * STEP, 5000, SIZE + 1));
    assert_false(timers_known(w.t, &(struct timer_entry){T0 + 2 * STEP, 5000, SIZE, 7, true}));
    int64_t got[MANY];
    assert_int_equal(take(&w, T0 + 5 * STEP, got), 11);
    assert_int_equal(got[10], 6000);
    expect(&w, T0 + 5 * STEP, 1, (const int64_t[]){5000});
    close_timers(&w, true);
    end(&w);
}

static void two_starts_in_a_row_enter_nothing_twice(void **state)
{
    struct world w;
    struct err err;
    begin(&w, 1);
    open_timers(&w, T0);
    add(&w, T0, T0 + STEP, 0);
    timers_set_queue_offset(w.t, 1);
    assert_int_equal(timers_save(w.t, &err), 0);
    add(&w, T0, T0 + STEP, 5000);
    for (int start = 0; start < 2; start++) {
        drop(&w);
        fs_sim_die(w.disk);
        open_timers(&w, T0);
        assert_int_equal(timers_queue_offset(w.t), 1);
        assert_true(known(&w, T0 + STEP, 5000, SIZE));
        assert_int_equal(timers_save(w.t, &err), 0);
    }
    close_timers(&w, true);
    end(&w);
}

/* Units whose messages the commit log has lost do not count, and what is behind them neither. */
static void test_log_that_is_ahead(void **state)
{
    struct world w;
    begin(&w, 1);
    open_timers(&w, T0);
    close_timers(&w, true);
    open_timers(&w, T0);
    for (int i = 0; i < 50; i++)
        add(&w, T0, T0 + (1 + i % 2) * STEP, i * SIZE);
    close_timers(&w, false);
    strcpy(w.boot, "second");
    w.physical_max = 30 * SIZE;
    open_timers(&w, T0 + 5 * STEP);
    assert_int_equal(timers_total(w.t), 30);
    int64_t got[MANY];
    assert_int_equal(take(&w, T0 + 5 * STEP, got), 15);
    add(&w, T0, T0 + 2 * STEP, 30 * SIZE);
    assert_int_equal(take(&w, T0 + 5 * STEP, got), 16);
    assert_int_equal(got[15], 30 * SIZE);
    close_timers(&w, true);
    end(&w);
}

static void test_lost_wheel(void **state)
{
    struct world w;
    begin(&w, 1);
    open_timers(&w, T0);
    for (int i = 0; i < 90; i++)
        add(&w, T0, T0 + (1 + i % 2) * STEP, i * SIZE);
    close_timers(&w, true);
    assert_int_equal(w.fs->unlink(w.fs, "/store/timerwheel"), 0);
    open_timers(&w, T0 + 5 * STEP);
    assert_int_equal(timers_total(w.t), 90);
    int64_t got[MANY];
    assert_int_equal(take(&w, T0 + 5 * STEP, got), 45);
    assert_int_equal(take(&w, T0 + 5 * STEP, got), 45);
    close_timers(&w, true);
    end(&w);
}

/* Delivers the messages due before T0 + 10 * STEP, and counts how often each of the first n came. */
static void count(struct world *w, int32_t *times, int64_t n)
{
    struct wheel_slot s;
    struct tlog_entry u[MANY];
    int64_t next;
    for (; timers_due(w->t, T0 + 10 * STEP, &s); timers_slot_done(w->t)) {
        int64_t got = timers_walk(w->t, s.last, s.time_ms, u, MANY, &next);
        assert_int_equal(next, -1);
        for (int64_t i = got - 1 - timers_done(w->t); i >= 0; i--) {
            assert_in_range(u[i].physical_offset / SIZE, 0, n - 1);
            times[u[i].physical_offset / SIZE]++;
        }
        timers_set_done(w->t, 0);
    }
}

/* Messages wait while the precision changes to `step`. Some are delivered before, the last time of these in part. */
static void change_precision(int32_t first, int32_t step, bool recorded)
{
    enum { N = 120 };
    struct world w;
    struct wheel_slot s;
    struct tlog_entry u[MANY];
    int32_t times[N] = {0};
    int64_t next;
    begin(&w, 1);
    w.step = first;
    open_timers(&w, T0);
    for (int i = 0; i < N; i++)
        add(&w, T0, T0 + STEP + i % 8 * first, i * SIZE);
    for (int turn = 0; turn < 3; turn++) {
        assert_true(timers_due(w.t, T0 + 4 * STEP, &s));
        int64_t n = timers_walk(w.t, s.last, s.time_ms, u, MANY, &next);
        assert_int_equal(n, N / 8);
        for (int64_t i = turn < 2 ? 0 : n - 5; i < n; i++)
            times[u[i].physical_offset / SIZE]++;
        if (turn < 2)
            timers_slot_done(w.t);
        else
            timers_set_done(w.t, 5);
    }
    close_timers(&w, true);
    if (!recorded) { /* as earlier versions write it */
        int fd = w.fs->open(w.fs, "/store/config/timercheck", FS_WRITE);
        assert_int_equal(fs_write_zeros(w.fs, fd, 220, 28), 0);
        w.fs->close(w.fs, fd);
    }
    w.step = step;
    open_timers(&w, T0 + 4 * STEP);
    assert_int_equal(timers_total(w.t), N / 8 * 6 - 5);
    for (int i = 0; i < 2; i++) { /* what was made again stays */
        close_timers(&w, i);
        open_timers(&w, T0 + 4 * STEP);
    }
    count(&w, times, N);
    for (int i = 0; i < N; i++)
        assert_int_equal(times[i], 1);
    close_timers(&w, true);
    end(&w);
}

static void test_another_precision(void **state)
{
    for (int recorded = 0; recorded < 2; recorded++) {
        change_precision(100, 1000, recorded);
        change_precision(1000, 100, recorded);
        change_precision(200, 500, recorded);
        change_precision(100, 200, recorded);
        change_precision(1000, 500, recorded);
    }
}

/* Everything that waits has to be read from the timer topic again, but not what was delivered. */
static void test_lost_log(void **state)
{
    for (int with_check = 0; with_check < 2; with_check++) {
        struct world w;
        begin(&w, 1);
        open_timers(&w, T0);
        for (int i = 0; i < 20; i++)
            add(&w, T0, T0 + (1 + i % 2) * STEP, i * SIZE);
        timers_set_queue_offset(w.t, 20);
        int64_t got[MANY];
        assert_int_equal(take(&w, T0 + 2 * STEP, got), 10);
        close_timers(&w, true);
        w.queue_end = 20;
        assert_int_equal(w.fs->unlink(w.fs, "/store/timerlog/00000000000000000000"), 0);
        assert_int_equal(w.fs->rmdir(w.fs, "/store/timerlog"), 0);
        if (!with_check)
            assert_int_equal(w.fs->unlink(w.fs, "/store/config/timercheck"), 0);
        for (int i = 0; i < 3; i++) {
            open_timers(&w, T0 + 5 * STEP);
            assert_int_equal(timers_queue_offset(w.t), 0);
            assert_int_equal(timers_total(w.t), 0);
            assert_int_equal(timers_again(w.t).below, 20);
            /* Without a checkpoint nothing is known to be delivered. */
            assert_int_equal(timers_again(w.t).ms, with_check ? T0 + 2 * STEP : 0);
            close_timers(&w, i);
        }
        end(&w);
    }
}

/* The store was emptied, but not its settings. */
static void test_emptied_queue(void **state)
{
    struct world w;
    begin(&w, 1);
    open_timers(&w, T0);
    timers_set_queue_offset(w.t, 20);
    close_timers(&w, true);
    w.queue_end = 0;
    open_timers(&w, T0);
    assert_int_equal(timers_queue_offset(w.t), 0);
    close_timers(&w, true);
    end(&w);
}

/* What a Java broker leaves behind when it dies: its checkpoint, a wheel that is behind the log. */
static void test_java_died(void **state)
{
    struct world w;
    uint8_t page[56] = {0};
    begin(&w, 1);
    open_timers(&w, T0);
    add(&w, T0, T0 + STEP, 100);
    add(&w, T0, T0 + 2 * STEP, 200);
    close_timers(&w, true);
    int fd = w.fs->open(w.fs, "/store/timerlog/00000000000000000000", FS_WRITE);
    uint8_t unit[52];
    assert_int_equal(fs_read_all(w.fs, fd, unit, sizeof unit, 52), 0);
    put_be64(unit + 4, 52);
    put_be64(unit + 28, 300);
    assert_int_equal(fs_write_all(w.fs, fd, unit, sizeof unit, 104), 0);
    w.fs->close(w.fs, fd);
    fd = w.fs->open(w.fs, "/store/config/timercheck", FS_WRITE);
    put_be64(page, (uint64_t)(T0 + STEP));
    put_be64(page + 8, 52);
    put_be64(page + 16, 1);
    put_be64(page + 24, 1);
    assert_int_equal(fs_write_all(w.fs, fd, page, sizeof page, 0), 0);
    w.fs->close(w.fs, fd);
    open_timers(&w, T0 + 5 * STEP);
    assert_int_equal(timers_queue_offset(w.t), 1);
    assert_true(known(&w, T0 + 2 * STEP, 200, SIZE));
    assert_true(known(&w, T0 + 2 * STEP, 300, SIZE));
    assert_int_equal(timers_total(w.t), 3);
    expect(&w, T0 + 5 * STEP, 1, (const int64_t[]){100});
    expect(&w, T0 + 5 * STEP, 2, (const int64_t[]){200, 300});
    close_timers(&w, true);
    end(&w);
}

/* Java's broker with timerWheelSnapshotFlush: the file timerwheel has only what was there before that was set. */
static void test_java_keeps_snapshots(void **state)
{
    struct world w;
    uint8_t page[56] = {0};
    char *old;
    size_t n;
    begin(&w, 1);
    open_timers(&w, T0);
    for (int i = 0; i < 10; i++)
        add(&w, T0, T0 + (1 + i % 2) * STEP, i * SIZE);
    close_timers(&w, true);
    assert_int_equal(fs_load(w.fs, "/store/timerwheel", 1 << 20, &old, &n), 0);
    open_timers(&w, T0);
    for (int i = 10; i < 90; i++)
        add(&w, T0, T0 + (1 + i % 2) * STEP, i * SIZE);
    close_timers(&w, true);
    assert_int_equal(fs_replace(w.fs, "/store/timerwheel", old, n), 0);
    assert_int_equal(fs_replace(w.fs, "/store/timerwheel.4680", old, n), 0);
    free(old);
    int fd = w.fs->open(w.fs, "/store/config/timercheck", FS_WRITE);
    put_be64(page, (uint64_t)T0);
    put_be64(page + 8, 2 * FILE_SIZE + 10 * 52);
    assert_int_equal(fs_write_all(w.fs, fd, page, sizeof page, 0), 0);
    w.fs->close(w.fs, fd);
    open_timers(&w, T0 + 5 * STEP);
    assert_int_equal(timers_total(w.t), 90);
    int64_t got[MANY];
    assert_int_equal(take(&w, T0 + 5 * STEP, got), 45);
    assert_int_equal(take(&w, T0 + 5 * STEP, got), 45);
    close_timers(&w, true);
    end(&w);
}

/* Leaves 100 messages in three files of the timer log, of which those due first are delivered. */
static void leave_messages(struct world *w)
{
    int64_t got[MANY];
    begin(w, 1);
    open_timers(w, T0);
    for (int i = 0; i < 100; i++)
        add(w, T0, T0 + (1 + i % 2) * STEP, i * SIZE);
    timers_set_queue_offset(w->t, 100);
    assert_int_equal(take(w, T0 + 2 * STEP, got), 50);
    close_timers(w, true);
}

static void overwrite(struct world *w, const char *path, int64_t at, const void *bytes, size_t n)
{
    int fd = w->fs->open(w->fs, path, FS_WRITE);
    assert_int_equal(bytes ? fs_write_all(w->fs, fd, bytes, n, at) : fs_write_zeros(w->fs, fd, at, (int64_t)n), 0);
    w->fs->close(w->fs, fd);
}

static void expect_rebuild(struct world *w, int64_t below, int64_t delivered_ms)
{
    assert_int_equal(timers_queue_offset(w->t), 0);
    assert_int_equal(timers_total(w->t), 0);
    assert_int_equal(timers_again(w->t).below, below);
    assert_int_equal(timers_again(w->t).ms, delivered_ms);
    assert_true(timers_read_ms(w->t) <= T0 + 2 * STEP);
}

static void a_broken_timer_log_is_rebuilt(void **state)
{
    for (int how = 0; how < 4; how++) {
        struct world w;
        leave_messages(&w);
        if (how == 0)
            assert_int_equal(fs_replace(w.fs, "/store/timerlog/00000000000000004220", "", 0), 0);
        else if (how == 1)
            assert_int_equal(fs_replace(w.fs, "/store/timerlog/00000000000000000000", "x", 1), 0);
        else if (how == 2)
            assert_int_equal(w.fs->unlink(w.fs, "/store/timerlog/00000000000000002110"), 0);
        if (how == 3) { /* found by the start after a crash of the machine */
            open_timers(&w, T0);
            close_timers(&w, false);
            strcpy(w.boot, "second");
            overwrite(&w, "/store/timerlog/00000000000000004220", 52, NULL, 52);
        }
        open_timers(&w, T0 + 5 * STEP);
        expect_rebuild(&w, 100, T0 + 2 * STEP);
        close_timers(&w, true);
        end(&w);
    }
}

static void a_broken_wheel_is_noticed(void **state)
{
    struct world w;
    struct err err;
    int64_t got[MANY];
    for (size_t size = 0; size <= 5; size += 5) {
        leave_messages(&w);
        assert_int_equal(fs_replace(w.fs, "/store/timerwheel", "short", size), 0);
        open_timers(&w, T0 + 5 * STEP);
        assert_true(timers_add_up(w.t));
        assert_int_equal(take(&w, T0 + 5 * STEP, got), 50);
        close_timers(&w, true);
        end(&w);
    }
    leave_messages(&w);
    overwrite(&w, "/store/timerwheel", 0, NULL, 2 * SLOTS * 32);
    open_timers(&w, T0 + 5 * STEP);
    assert_false(timers_add_up(w.t));
    assert_int_equal(timers_rebuild(w.t, &err), 0);
    expect_rebuild(&w, 100, T0 + 2 * STEP);
    add(&w, T0 + 2 * STEP, T0 + 2 * STEP, SIZE);
    expect(&w, T0 + 5 * STEP, 1, (int64_t[]){SIZE});
    close_timers(&w, true);
    end(&w);
}

static void a_damaged_checkpoint_skips_nothing(void **state)
{
    struct world w;
    uint8_t later[8];
    int64_t got[MANY];
    leave_messages(&w);
    put_be64(later, (uint64_t)(T0 + 50 * STEP));
    overwrite(&w, "/store/config/timercheck", 0, later, sizeof later);
    open_timers(&w, T0 + 5 * STEP);
    assert_int_equal(take(&w, T0 + 5 * STEP, got), 50);
    close_timers(&w, true);
    overwrite(&w, "/store/config/timercheck", 0, NULL, 4096);
    open_timers(&w, T0 + 5 * STEP);
    expect_rebuild(&w, MANY, 0);
    close_timers(&w, true);
    end(&w);
}

/* Slot i is delivered by records that end at 1000 * i in the commit log. The last slot is never confirmed. */
static void progress_does_not_outlive_the_commit_log(void **state)
{
    enum { LAST = 40 };
    for (int kept = 1; kept <= LAST; kept++) {
        struct world w;
        struct err err;
        int64_t got[MANY];
        begin(&w, 1);
        open_timers(&w, T0);
        for (int i = 1; i <= LAST; i++)
            add(&w, T0, T0 + i * STEP, i);
        timers_set_queue_offset(w.t, LAST);
        for (int i = 1; i <= LAST; i++) {
            timers_snapshot(w.t, T0);
            assert_int_equal(timers_flush(w.t, &err), 0);
            assert_int_equal(take(&w, T0 + (i + 1) * STEP, got), 1);
            timers_rely_on(w.t, 1000 * i);
        }
        assert_int_equal(timers_close(w.t, TIMERS_FLUSHED, &err), 0);
        w.physical_max = 1000 * kept;
        for (int start = 0; start < 2; start++) {
            open_timers(&w, T0 + 100 * STEP);
            struct tcheck_mark at = timers_mark(w.t);
            assert_true(at.read_ms <= T0 + (kept + 1) * STEP);
            if (kept >= LAST - 1)
                assert_int_equal(at.read_ms, T0 + (kept + 1) * STEP);
            else if (kept >= LAST - 8) /* it goes back about as far as the cut */
                assert_true(at.read_ms >= T0 + (LAST - 3 * (LAST - kept)) * STEP);
            close_timers(&w, false);
            w.physical_max = INT64_MAX; /* the log has grown again */
        }
        end(&w);
    }
}

/* Garbage in every file costs what it says, not the process. */
static void test_garbage(void **state)
{
    static const char *const files[] = {"/store/timerwheel", "/store/timerlog/00000000000000000000",
                                        "/store/config/timercheck"};
    for (uint64_t seed = 1; seed <= 300; seed++) {
        struct world w;
        struct err err;
        int64_t got[MANY];
        begin(&w, seed);
        open_timers(&w, T0);
        for (int i = 0; i < 60; i++)
            add(&w, T0, T0 + (1 + i % 5) * STEP, i * SIZE);
        close_timers(&w, seed % 2);
        int fd = w.fs->open(w.fs, files[seed % 3], FS_WRITE);
        struct fs_stat st;
        assert_int_equal(w.fs->fstat(w.fs, fd, &st), 0);
        for (int i = 0; i < 300; i++) {
            uint8_t byte = (uint8_t)fs_sim_random(w.disk, 256);
            int64_t at = (int64_t)fs_sim_random(w.disk, (uint64_t)(st.size < 4096 ? st.size : 4096));
            if (files[seed % 3][7] == 't' && files[seed % 3][12] == 'w')
                at = (T0 / STEP % (2 * SLOTS)) * 32 + (int64_t)fs_sim_random(w.disk, 32 * 8);
            assert_int_equal(fs_write_all(w.fs, fd, &byte, 1, at), 0);
        }
        w.fs->close(w.fs, fd);
        struct timers_conf conf = conf_of(&w);
        if (timers_open(&w.t, &conf, w.fs, T0 + 9 * STEP, &err) == 0) {
            struct wheel_slot s;
            struct tlog_entry u[64];
            int64_t next;
            while (timers_due(w.t, T0 + 9 * STEP, &s)) {
                (void)timers_walk(w.t, s.last, s.time_ms, u, 64, &next);
                timers_slot_done(w.t);
            }
            add(&w, T0 + 9 * STEP, T0 + 10 * STEP, 777);
            (void)take(&w, T0 + 11 * STEP, got);
            assert_int_equal(timers_close(w.t, true, &err), 0);
        }
        end(&w);
    }
}

/* ---- crashes ---- */

/* A model of the service above: messages 0, 1, 2 ... of a queue fall due at random, are put in, delivered, flushed; the
 * machine or the process ends at any step. Nothing may be lost; without a crash of the machine nothing may come twice.
 */
struct model {
    struct world w;
    int64_t due[MANY];
    int delivered[MANY]; /* in all lives */
    int64_t n;
    int64_t now, latest;
    int64_t physical_max;
    bool power_lost;
};

static uint64_t dice(struct model *m, uint64_t n)
{
    return fs_sim_random(m->w.disk, n);
}

static int64_t index_of(int64_t physical)
{
    return physical / SIZE;
}

static bool put_some(struct model *m)
{
    int64_t from = timers_queue_offset(m->w.t), n = 1 + (int64_t)dice(m, 30), i;
    struct timer_entry e[32];
    size_t count = 0;
    for (i = from; i < from + n && i < m->n; i++) {
        if (known(&m->w, m->due[i], i * SIZE, SIZE))
            continue;
        if (m->due[i] < m->now)
            m->delivered[i]++;
        else
            e[count++] = (struct timer_entry){m->due[i], i * SIZE, SIZE, 7, false};
    }
    if (timers_add(m->w.t, m->now, e, count) != (int64_t)count)
        return false;
    timers_set_queue_offset(m->w.t, i);
    return true;
}

static bool deliver_some(struct model *m)
{
    struct wheel_slot s;
    struct tlog_entry u[MANY];
    int64_t next;
    if (!timers_due(m->w.t, m->now, &s))
        return true;
    int64_t n = timers_walk(m->w.t, s.last, s.time_ms, u, MANY, &next);
    if (n < 0)
        return false;
    int64_t done = timers_done(m->w.t), to = done + 1 + (int64_t)dice(m, 10);
    for (; done < to && done < n; done++)
        m->delivered[index_of(u[n - 1 - done].physical_offset)]++;
    timers_set_done(m->w.t, done);
    if (done >= n)
        timers_slot_done(m->w.t);
    return true;
}

static bool set_clock_back(struct model *m)
{
    struct err err;
    int64_t to = m->now - (int64_t)dice(m, 50) * STEP;
    if (timers_done(m->w.t) > 0)
        return true;
    if (timers_set_back(m->w.t, to, &err))
        return false;
    m->latest = m->now > m->latest ? m->now : m->latest;
    m->now = to;
    return true;
}

static bool step(struct model *m)
{
    struct err err;
    if (dice(m, 60) == 0)
        return set_clock_back(m);
    switch (dice(m, 6)) {
    case 0:
        for (uint64_t i = dice(m, 20); i > 0 && m->n < MANY; i--)
            m->due[m->n++] = m->now + (int64_t)dice(m, WINDOW) * STEP;
        return true;
    case 1:
        m->now += (int64_t)dice(m, 3) * STEP;
        return true;
    case 2:
        timers_snapshot(m->w.t, m->now);
        return timers_flush(m->w.t, &err) == 0;
    case 3:
        return deliver_some(m) && timers_save(m->w.t, &err) == 0;
    default:
        return put_some(m) && timers_save(m->w.t, &err) == 0;
    }
}

static void check_all(struct model *m, uint64_t seed)
{
    m->now = (m->now > m->latest ? m->now : m->latest) + 2 * WINDOW * STEP;
    while (timers_queue_offset(m->w.t) < m->n)
        assert_true(put_some(m));
    while (timers_read_ms(m->w.t) < m->now)
        assert_true(deliver_some(m));
    for (int64_t i = 0; i < m->n; i++) {
        if (m->delivered[i] == 0)
            fail_msg("seed %" PRIu64 ": message %" PRId64 " is lost", seed, i);
        if (m->delivered[i] > 1 && !m->power_lost)
            fail_msg("seed %" PRIu64 ": message %" PRId64 " came %d times", seed, i, m->delivered[i]);
    }
    assert_int_equal(timers_total(m->w.t), 0);
}

static void test_crashes(void **state)
{
    static struct model m;
    const char *seeds = getenv("SIM_SEEDS");
    uint64_t last = seeds ? strtoull(seeds, NULL, 10) : share_of(400);
    for (uint64_t seed = 1; seed <= last; seed++) {
        memset(&m, 0, sizeof m);
        begin(&m.w, seed);
        m.now = T0;
        open_timers(&m.w, m.now);
        for (int life = 0; life < 5; life++) {
            struct err err;
            uint64_t how = dice(&m, 3), steps = dice(&m, 60);
            if (how == 2)
                fs_sim_power_off_after(m.w.disk, 1 + dice(&m, 200));
            while (steps-- > 0 && step(&m))
                ;
            if (how == 0) {
                assert_int_equal(timers_close(m.w.t, true, &err), 0);
            } else if (how == 1) {
                /* Between two steps: within one the model cannot tell what was delivered. */
                drop(&m.w);
                fs_sim_die(m.w.disk);
            } else {
                drop(&m.w);
                fs_sim_crash(m.w.disk);
                m.power_lost = true;
                snprintf(m.w.boot, sizeof m.w.boot, "boot %d", life);
            }
            m.now += (int64_t)dice(&m, 50) * STEP;
            open_timers(&m.w, m.now);
            if (timers_read_ms(m.w.t) > m.now)
                m.now = timers_read_ms(m.w.t);
        }
        check_all(&m, seed);
        close_timers(&m.w, true);
        end(&m.w);
    }
}

/* The files are made for the first message, while the server runs. */
static void test_no_memory_for_the_first_message(void **state)
{
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
    skip_because("sanitizers end a process that lacks memory");
#else
    const struct timer_entry e = {.deliver_ms = T0 + 5 * STEP, .physical_offset = 1, .size = SIZE, .topic_hash = 7};
    struct world w;
    struct rlimit before, none;
    begin(&w, 1);
    open_timers(&w, T0);
    assert_int_equal(getrlimit(RLIMIT_AS, &before), 0);
    none = before;
    none.rlim_cur = 0;
    assert_int_equal(setrlimit(RLIMIT_AS, &none), 0);
    int64_t n = timers_add(w.t, T0, &e, 1);
    assert_int_equal(setrlimit(RLIMIT_AS, &before), 0);
    assert_int_equal(n, -ENOMEM);
    add(&w, T0, T0 + 5 * STEP, 1);
    close_timers(&w, true);
    end(&w);
#endif
}

/* A copy-on-write file system needs a new block for each change, also in a file that is allocated. */
static void a_wheel_that_cannot_be_written_loses_nothing(void **state)
{
    struct world w;
    struct err err;
    int64_t found[MANY];
    begin(&w, 1);
    open_timers(&w, T0);
    add(&w, T0, T0 + 5 * STEP, 100);
    fs_sim_fail(w.disk, FS_SIM_WRITE, 1, ENOSPC);
    assert_int_equal(timers_save(w.t, &err), -1);
    assert_int_equal(err.code, ENOSPC);
    add(&w, T0, T0 + 5 * STEP, 200);
    assert_int_equal(timers_save(w.t, &err), 0);
    drop(&w);
    fs_sim_die(w.disk);
    open_timers(&w, T0);
    assert_int_equal(take(&w, T0 + 9 * STEP, found), 2);
    close_timers(&w, true);
    end(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(
            test_no_memory_for_the_first_message), /* first: later there is room in what others have freed */
        cmocka_unit_test(test_chains_of_times),
        cmocka_unit_test(test_formats),
        cmocka_unit_test(test_files),
        cmocka_unit_test(test_rolling),
        cmocka_unit_test(test_clock_set_back),
        cmocka_unit_test(test_clock_set_back_far),
        cmocka_unit_test(test_clean_stop),
        cmocka_unit_test(test_death_of_the_process),
        cmocka_unit_test(two_starts_in_a_row_enter_nothing_twice),
        cmocka_unit_test(test_log_that_is_ahead),
        cmocka_unit_test(test_lost_wheel),
        cmocka_unit_test(test_another_precision),
        cmocka_unit_test(test_lost_log),
        cmocka_unit_test(test_emptied_queue),
        cmocka_unit_test(test_java_died),
        cmocka_unit_test(test_java_keeps_snapshots),
        cmocka_unit_test(a_broken_timer_log_is_rebuilt),
        cmocka_unit_test(a_broken_wheel_is_noticed),
        cmocka_unit_test(a_damaged_checkpoint_skips_nothing),
        cmocka_unit_test(progress_does_not_outlive_the_commit_log),
        cmocka_unit_test(a_wheel_that_cannot_be_written_loses_nothing),
        cmocka_unit_test(test_garbage),
        cmocka_unit_test(test_crashes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
