/* The rule that decides whether a message may go. */
#include "model/retention.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#define HOUR INT64_C(3600000)

static void test_times(void **state)
{
    const struct retention_defaults plain = {72 * HOUR};
    const struct retention_defaults tiered = {72 * HOUR, true, 100};
    const struct {
        const char *name, *reserve, *applied, *expire;
        const struct retention_defaults *broker;
        int64_t kept, promised;
    } rows[] = {
        {"orders", "", "", "", &plain, 72 * HOUR, 0},
        {"orders", "720", "720", "", &plain, 720 * HOUR, 720 * HOUR},
        {"orders", "1", "1", "", &tiered, HOUR, HOUR},
        {"orders", "720", "720", "60", &plain, 60000, 60000},
        {"orders", "720", "", "", &plain, 72 * HOUR, 0},
        {"orders", "720", "", "", &tiered, 720 * HOUR, 720 * HOUR},
        {"orders", "", "", "", &tiered, 100 * HOUR, 0},
        {"orders", "0", "0", "", &tiered, 72 * HOUR, 0},
        {"orders", "9223372036854775807", "", "", &tiered, RETENTION_FOR_EVER, RETENTION_FOR_EVER},
        {"%DLQ%shop", "", "", "", &plain, 72 * HOUR, RETENTION_FOR_EVER},
        {"%DLQ%shop", "", "", "", &tiered, 100 * HOUR, RETENTION_FOR_EVER},
        {"%DLQ%shop", "1", "1", "", &plain, HOUR, HOUR},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct kv_pair set[] = {{STR_LIT(RESERVE_TIME), str_from(rows[i].reserve)},
                                {STR_LIT(RESERVE_APPLIED), str_from(rows[i].applied)},
                                {STR_LIT(EXPIRE_AFTER), str_from(rows[i].expire)}};
        const struct topic_config c = {.name = str_from(rows[i].name), .attributes = set, .attribute_count = 3};
        assert_int_equal(retention_kept_ms(retention_terms_of(&c), rows[i].broker), rows[i].kept);
        assert_int_equal(retention_promised_ms(retention_terms_of(&c), rows[i].broker), rows[i].promised);
    }
}

static void test_may_go(void **state)
{
    assert_false(retention_may_go(HOUR, HOUR, 2 * HOUR));
    assert_true(retention_may_go(HOUR, HOUR, 2 * HOUR + 1));
    assert_false(retention_may_go(RETENTION_FOR_EVER, 0, 2 * HOUR));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_times), cmocka_unit_test(test_may_go)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
