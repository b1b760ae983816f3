#include "broker/client/lock_manager.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/log.h"
#include "unit/moving_clock.h"

#define G STR_LIT("g1")
#define T STR_LIT("t1")
#define B STR_LIT("broker-a")
#define X STR_LIT("client-x")
#define Y STR_LIT("client-y")

static _Atomic int64_t next_version;

static bool lock_try(struct lock_manager *m, struct str group, struct str topic, struct str broker, int32_t id,
                     struct str client)
{
    const struct lock_claim c = {group, client, {.topic = topic, .broker_name = broker, .id = id}};
    struct buf changes = {0};
    lock_reserve(m, &c, &changes);
    lock_confirm(m, &c);
    buf_free(&changes);
    return lock_renew(m, &c) == LOCK_OWN;
}

static void unlock(struct lock_manager *m, struct str group, struct str topic, struct str broker, int32_t id,
                   struct str client)
{
    struct buf changes = {0};
    lock_release(m, &(struct lock_claim){group, client, {.topic = topic, .broker_name = broker, .id = id}}, &changes);
    buf_free(&changes);
}

static void test_one_holder(void **state)
{
    struct lock_manager *m = lock_manager_new(60000, &next_version);
    assert_false(lock_any_held(m, G));
    assert_true(lock_try(m, G, T, B, 0, X));
    assert_true(lock_try(m, G, T, B, 0, X));
    assert_false(lock_try(m, G, T, B, 0, Y));
    assert_true(lock_any_held(m, G));
    /* Other queues, topics, brokers and groups are not concerned. */
    assert_true(lock_try(m, G, T, B, 1, Y));
    assert_true(lock_try(m, G, STR_LIT("t2"), B, 0, Y));
    assert_true(lock_try(m, G, T, STR_LIT("broker-b"), 0, Y));
    assert_true(lock_try(m, STR_LIT("g2"), T, B, 0, Y));
    unlock(m, G, T, B, 0, Y); /* not his */
    assert_false(lock_try(m, G, T, B, 0, Y));
    unlock(m, G, T, B, 0, X);
    assert_true(lock_try(m, G, T, B, 0, Y));
    lock_manager_free(m);
}

static void test_released_groups_hold_nothing(void **state)
{
    struct lock_manager *m = lock_manager_new(60000, &next_version);
    assert_true(lock_try(m, G, T, B, 0, X));
    assert_true(lock_try(m, G, T, B, 1, X));
    unlock(m, G, T, B, 0, X);
    assert_true(lock_any_held(m, G));
    unlock(m, G, T, B, 1, X);
    assert_false(lock_any_held(m, G));
    unlock(m, G, T, B, 1, X);
    lock_manager_free(m);
}

static void test_expiry(void **state)
{
    struct lock_manager *m = lock_manager_new(2000, &next_version);
    log_set_level(LOG_ERROR);
    assert_true(lock_try(m, G, T, B, 0, X));
    clock_forward(1200);
    assert_true(lock_try(m, G, T, B, 0, X)); /* refreshed */
    clock_forward(1200);                     /* longer than the first would have lasted */
    assert_false(lock_try(m, G, T, B, 0, Y));
    clock_forward(2400);
    assert_false(lock_any_held(m, G));
    assert_true(lock_try(m, G, T, B, 0, Y));
    assert_false(lock_try(m, G, T, B, 0, X));
    lock_manager_free(m);
}

/* No name runs into another. */
static void test_long_names(void **state)
{
    static char name[2000];
    struct lock_manager *m = lock_manager_new(60000, &next_version);
    memset(name, 'a', sizeof name);
    assert_false(lock_try(m, G, str_make(name, sizeof name), B, 0, X));
    unlock(m, G, str_make(name, sizeof name), B, 0, X);
    assert_true(lock_try(m, G, str_make(name, 255), B, 0, X));
    assert_true(lock_try(m, G, str_make(name, 254), B, 0, Y));
    lock_manager_free(m);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_one_holder),
        cmocka_unit_test(test_released_groups_hold_nothing),
        cmocka_unit_test(test_expiry),
        cmocka_unit_test(test_long_names),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
