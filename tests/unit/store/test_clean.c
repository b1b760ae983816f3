/* Retention: when files go, and when messages are refused. tier/test_flood.c deletes them. */
#include "store/clean.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { HOUR = 3600 * 1000 };

static const struct clean_rules DEFAULTS = {
    .delete_when = "04",
    .reserved_hours = 72,
    .max_used_percent = 75,
    .forcibly_percent = 85,
    .warning_percent = 90,
    .share_forcibly = 0.8,
    .may_force = true,
    .files_max = 10,
    .pause_ms = 100,
};

static struct clean_state at(double log_ratio, double queue_ratio)
{
    return (struct clean_state){
        .now_ms = 1700000000000, .hour = 12, .log_ratio = log_ratio, .queue_ratio = queue_ratio};
}

static bool expires(struct clean_state s, int64_t hours)
{
    return clean_is_expired(&DEFAULTS, &s, s.now_ms - hours * HOUR);
}

static bool lacks_room(struct clean_state s)
{
    return clean_lacks_room(&DEFAULTS, &s);
}

static bool is_full(struct clean_state s, bool was_full, bool makes_room)
{
    s.was_full = was_full;
    return clean_is_full(&DEFAULTS, &s, makes_room);
}

static void test_hours(void **state)
{
    assert_true(clean_is_hour("04", 4));
    assert_false(clean_is_hour("04", 5));
    assert_true(clean_is_hour("04;16", 16));
    assert_true(clean_is_hour(" 4 ; 0 ", 0));
    assert_false(clean_is_hour("", 0));
    assert_false(clean_is_hour("x;;25", 5));
}

static void test_by_time(void **state)
{
    struct clean_state s = at(0.5, 0.5);
    assert_false(expires(s, 100));
    s.hour = 4;
    assert_true(expires(s, 73) && !expires(s, 71));
    s.age_paused = true;
    assert_false(expires(s, 100));
}

static void test_manual(void **state)
{
    struct clean_state s = at(0.5, 0.5);
    s.manual = true;
    assert_true(expires(s, 100) && !expires(s, 10));
}

/* Above diskMaxUsedSpaceRatio old files go at any hour, but only old ones. */
static void test_space(void **state)
{
    assert_false(expires(at(0.75, 0.5), 100));
    assert_true(expires(at(0.76, 0.5), 100) && expires(at(0.5, 0.76), 100) && expires(at(-1, 0.5), 100));
    assert_false(expires(at(0.99, 0.5), 10));
}

static void test_forced(void **state)
{
    assert_false(lacks_room(at(0.85, 0.85)) || lacks_room(at(-1, -1)));
    assert_true(lacks_room(at(0.86, 0.5)) && lacks_room(at(0.5, 0.86)));
}

/* No room for the next file although the ratio looks well: a small partition. */
static void test_no_room(void **state)
{
    struct clean_state s = at(0.6, 0.5);
    s.no_room = true;
    assert_true(lacks_room(s) && expires(s, 100));
}

static void test_shared_disk(void **state)
{
    struct clean_state s = at(0.8, 0.8);
    s.share_ratio = 0.7;
    assert_false(expires(s, 100)); /* the others fill the disk */
    s.share_ratio = 0.76;
    assert_true(expires(s, 100) && !lacks_room(s));
    s.share_ratio = 1.0;
    assert_true(lacks_room(s) && !clean_disk_lacks_room(&DEFAULTS, &s) && !is_full(s, false, false));
}

/* Above the warning level messages are refused until the use is a percent below it. */
static void test_full(void **state)
{
    assert_false(is_full(at(0.90, 0.5), false, false));
    assert_true(is_full(at(0.91, 0.5), false, false) && is_full(at(0.5, 0.95), false, false));
    assert_true(is_full(at(0.90, 0.5), true, true));
    assert_false(is_full(at(0.89, 0.5), true, false));
    assert_false(is_full(at(0.93, 0.5), false, true));
    assert_true(is_full(at(0.95, 0.5), false, true));
}

/* Ratios outside what Java allows are brought into its bounds. */
static void test_clamps(void **state)
{
    struct clean_rules rules = DEFAULTS;
    struct clean_state s = at(0.91, 0.5);
    rules.warning_percent = 100;
    rules.forcibly_percent = 99;
    assert_true(clean_is_full(&rules, &s, false) && clean_lacks_room(&rules, &s));
    rules.warning_percent = rules.forcibly_percent = rules.max_used_percent = 1;
    s = at(0.1, 0.1);
    assert_false(clean_is_full(&rules, &s, false) || clean_lacks_room(&rules, &s) || clean_is_expired(&rules, &s, 0));
}

static void test_forecast(void **state)
{
    struct clean_state s = {.total = 1000, .usable = 200, .coming = 40};
    assert_int_equal(clean_soon_needed(&DEFAULTS, &s), 0);
    s.coming = 80;
    assert_int_equal(clean_soon_needed(&DEFAULTS, &s), 30);
}

static int64_t fake_total, fake_usable;

static int fake_space(const struct fs *fs, const char *path, int64_t *total, int64_t *usable)
{
    *total = fake_total;
    *usable = fake_usable;
    return fake_total ? 0 : -ENOENT;
}

static void test_ratio_rounds_up(void **state)
{
    struct fs fs = *fs_real();
    fs.space = fake_space;
    assert_true(clean_disk_ratio(&fs, "x") < 0);
    fake_total = 1000;
    fake_usable = 1000;
    assert_true(clean_disk_ratio(&fs, "x") == 0.0);
    fake_usable = 250;
    assert_true(clean_disk_ratio(&fs, "x") == 0.75);
    fake_usable = 249;
    assert_true(clean_disk_ratio(&fs, "x") == 0.76);
    fake_usable = 0;
    assert_true(clean_disk_ratio(&fs, "x") == 1.0);
    double real = clean_disk_ratio(fs_real(), "/");
    assert_true(real > 0 && real <= 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_hours),           cmocka_unit_test(test_by_time),     cmocka_unit_test(test_space),
        cmocka_unit_test(test_forced),          cmocka_unit_test(test_full),        cmocka_unit_test(test_clamps),
        cmocka_unit_test(test_manual),          cmocka_unit_test(test_no_room),     cmocka_unit_test(test_forecast),
        cmocka_unit_test(test_ratio_rounds_up), cmocka_unit_test(test_shared_disk),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
