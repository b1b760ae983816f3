/* Times and lengths of time, in every form that people and programs write. */
#include "base/time_read.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include <cmocka.h>

static void lengths_of_time_are_read(void **state)
{
    static const struct {
        const char *text;
        int64_t ms; /* -1: it is not a length of time */
    } cases[] = {{"500ms", 500},     {"30s", 30000}, {"5m", 300000}, {"2h", 7200000}, {"1d", 86400000},
                 {"2w", 1209600000}, {"0s", 0},      {"", -1},       {"s", -1},       {"30", -1},
                 {"30 s", -1},       {"-1s", -1},    {"1.5h", -1},   {"2hours", -1},  {"99999999999w", -1}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        int64_t ms = -1;
        if (span_read(str_from(cases[i].text), &ms) != (cases[i].ms >= 0) || ms != cases[i].ms)
            fail_msg("\"%s\": %lld", cases[i].text, (long long)ms);
    }
}

static void a_time_with_a_zone_is_the_same_everywhere(void **state)
{
    static const struct {
        const char *text;
        int64_t ms;
    } cases[] = {{"1700000000123", 1700000000123},
                 {"2023-11-14T22:13:20Z", 1700000000000},
                 {"2023-11-14T22:13:20.123Z", 1700000000123},
                 {"2023-11-14T22:13:20.5Z", 1700000000500},
                 {"2023-11-14#22:13:20:5Z", 1700000000005},
                 {"2023-11-14T22:13:20.123456+00:00", 1700000000123},
                 {"2023-11-15T06:13:20+08:00", 1700000000000},
                 {"2023-11-14 17:13:20-0500", 1700000000000},
                 {"2023-11-15T03:43+05:30", 1699999980000}};
    setenv("TZ", "Asia/Shanghai", 1);
    tzset();
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        int64_t ms = -1;
        if (!time_read(str_from(cases[i].text), &ms) || ms != cases[i].ms)
            fail_msg("\"%s\": %lld", cases[i].text, (long long)ms);
    }
    unsetenv("TZ");
    tzset();
}

static void a_time_without_a_zone_is_local(void **state)
{
    int64_t ms;
    setenv("TZ", "UTC-8", 1);
    tzset();
    assert_true(time_read(STR_LIT("2023-11-15 06:13:20"), &ms));
    assert_int_equal(ms, 1700000000000);
    unsetenv("TZ");
    tzset();
}

static void other_texts_are_no_times(void **state)
{
    static const char *const wrong[] = {"",
                                        "soon",
                                        "2026-02-29T00:00:00Z",
                                        "2026-01-31T12:00:00z",
                                        "2026-01-31T12:00:00+8",
                                        "2026-01-31T12:00:00+15:00",
                                        "2026-01-31T12:00:00+08:60",
                                        "2026-01-31T12:00:00Z Z",
                                        "2026-01-31-10:00",
                                        "2026-01-31T25:00Z",
                                        "2026-01-31T12:00:00.000000000000000000000000000000000000000000000000000000Z"};
    int64_t ms;
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++)
        if (time_read(str_from(wrong[i]), &ms))
            fail_msg("\"%s\" is taken for %lld", wrong[i], (long long)ms);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lengths_of_time_are_read),
        cmocka_unit_test(a_time_with_a_zone_is_the_same_everywhere),
        cmocka_unit_test(a_time_without_a_zone_is_local),
        cmocka_unit_test(other_texts_are_no_times),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
