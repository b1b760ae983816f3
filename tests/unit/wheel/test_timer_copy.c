/* Timers that moved to another store with their messages. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <stdlib.h>

#include "base/log.h"
#include "sim/simdisk/fs_sim.h"
#include "wheel/timers.h"

enum { STEP = 1000, COUNT = 60 };

static const int64_t T0 = 1700000000000;

static struct timers *open_timers(const struct fs *fs, const char *root)
{
    struct timers_conf conf = {.root = root,
                               .boot_id = "",
                               .slots = 600,
                               .precision_ms = STEP,
                               .log_file_size = 52 * 40 + 30,
                               .physical_max = INT64_MAX};
    struct timers *t;
    struct err err;
    if (timers_open(&t, &conf, fs, T0, &err))
        fail_msg("%s", err.text);
    return t;
}

static void their_messages_are_found_at_the_new_places(void **state)
{
    struct fs_sim *sim = fs_sim_new(1);
    const struct fs *fs = fs_sim_fs(sim);
    struct timer_place places[COUNT];
    struct wheel_slot slot;
    struct err err;
    log_set_level(LOG_ERROR);
    assert_int_equal(fs_mkdirs(fs, "/old/config"), 0);
    assert_int_equal(fs_mkdirs(fs, "/new/config"), 0);
    struct timers *t = open_timers(fs, "/old");
    for (int i = 0; i < COUNT; i++) {
        struct timer_entry e = {.deliver_ms = T0 + (1 + i / 2) * STEP, .physical_offset = 1000 + i * 300, .size = 100};
        places[i] = (struct timer_place){e.physical_offset, e.physical_offset - 48 * (i + 1)};
        assert_int_equal(timers_add(t, T0, &e, 1), 1);
    }
    assert_int_equal(timers_close(t, true, &err), 0);
    assert_int_equal(timers_copy(fs, "/old", "/new", places, COUNT, &err), 0);
    char *check;
    size_t size;
    assert_int_equal(fs_load(fs, "/old/config/timercheck", 4096, &check, &size), 0); /* as the rest of config/ */
    assert_int_equal(fs_replace(fs, "/new/config/timercheck", check, size), 0);
    free(check);
    t = open_timers(fs, "/new");
    assert_int_equal(timers_total(t), COUNT);
    for (int i = 0; timers_due(t, T0 + 100 * STEP, &slot); timers_slot_done(t), i += 2) {
        struct tlog_entry u[4];
        int64_t next;
        assert_int_equal(timers_walk(t, slot.last, slot.time_ms, u, 4, &next), 2);
        assert_int_equal(u[0].physical_offset, places[i + 1].to);
        assert_int_equal(u[1].physical_offset, places[i].to);
    }
    assert_int_equal(timers_close(t, true, &err), 0);
    fs_sim_free(sim);
}

/* A store without timed messages. */
static void nothing_to_copy_is_no_mistake(void **state)
{
    struct fs_sim *sim = fs_sim_new(1);
    struct err err;
    assert_int_equal(fs_mkdirs(fs_sim_fs(sim), "/old"), 0);
    assert_int_equal(timers_copy(fs_sim_fs(sim), "/old", "/new", NULL, 0, &err), 0);
    fs_sim_free(sim);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(their_messages_are_found_at_the_new_places),
        cmocka_unit_test(nothing_to_copy_is_no_mistake),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
