/* Which broker is better off than another one, by their verdicts and their disks. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "model/health.h"

#define REPORT(...) (&(const struct health_report){__VA_ARGS__})

static void names_are_released(void **state)
{
    static const char *const names[HEALTHS] = {"unknown",        "healthy",   "catching-up",     "cut-off",
                                               "tables-unsaved", "disk-full", "disk-unwritable", "disk-hangs"};
    for (enum health h = 0; h < HEALTHS; h++) {
        assert_string_equal(health_name(h), names[h]);
        assert_int_equal(health_by_name(str_from(names[h])), h);
        assert_non_null(health_text(h));
    }
    assert_int_equal(health_by_name(STR_LIT("of-a-later-release")), HEALTH_UNKNOWN);
    assert_int_equal(health_by_name(STR_NULL), HEALTH_UNKNOWN);
}

static void only_a_healthy_broker_replaces_a_sick_one(void **state)
{
    for (enum health h = 0; h < HEALTHS; h++)
        assert_int_equal(health_can_replace(REPORT(h), REPORT(HEALTH_DISK_UNWRITABLE)), h == HEALTH_OK);
}

static void disks_that_reach_a_limit_together_do_not_replace_each_other(void **state)
{
    assert_false(health_can_replace(REPORT(HEALTH_OK, 0, true), REPORT(HEALTH_DISK_FULL, 0, true)));
    assert_true(health_can_replace(REPORT(HEALTH_OK, 4000, false), REPORT(HEALTH_DISK_FULL, 0, true)));
    assert_false(health_can_replace(REPORT(HEALTH_OK, 3000), REPORT(HEALTH_DISK_HANGS, 5000)));
    assert_true(health_can_replace(REPORT(HEALTH_OK, 3000, true), REPORT(HEALTH_DISK_HANGS, 12000)));
}

static void a_replica_is_a_burden_only_to_a_master_that_is_better_off(void **state)
{
    assert_true(health_is_burden(REPORT(HEALTH_TABLES_UNSAVED), REPORT(HEALTH_OK)));
    assert_true(health_is_burden(REPORT(HEALTH_DISK_HANGS, 5000), REPORT(HEALTH_OK, 100)));
    assert_false(health_is_burden(REPORT(HEALTH_DISK_HANGS, 5000), REPORT(HEALTH_OK, 4000)));
    assert_false(health_is_burden(REPORT(HEALTH_DISK_FULL), REPORT(HEALTH_DISK_FULL)));
    assert_false(health_is_burden(REPORT(HEALTH_CATCHING_UP), REPORT(HEALTH_OK)));
}

static void a_disk_is_worse_before_it_is_sick(void **state)
{
    assert_false(health_is_worse(REPORT(HEALTH_UNKNOWN), REPORT(HEALTH_OK)));
    assert_false(health_is_worse(REPORT(HEALTH_OK, 900), REPORT(HEALTH_OK)));
    assert_true(health_is_worse(REPORT(HEALTH_OK, 1500), REPORT(HEALTH_OK)));
    assert_false(health_is_worse(REPORT(HEALTH_OK, 1500, true), REPORT(HEALTH_OK, 1000, true)));
    assert_true(health_is_worse(REPORT(HEALTH_OK, 0, true), REPORT(HEALTH_OK)));
    assert_true(health_is_worse(REPORT(HEALTH_DISK_FULL), REPORT(HEALTH_DISK_FULL)));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(names_are_released),
        cmocka_unit_test(only_a_healthy_broker_replaces_a_sick_one),
        cmocka_unit_test(disks_that_reach_a_limit_together_do_not_replace_each_other),
        cmocka_unit_test(a_replica_is_a_burden_only_to_a_master_that_is_better_off),
        cmocka_unit_test(a_disk_is_worse_before_it_is_sick),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
