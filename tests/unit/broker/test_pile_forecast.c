/* Which topic is refused first, on a disk of 1,000 units, of which 850 may be used. */
#include "broker/counts/pile_forecast.h"
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define UNIT (INT64_C(1) << 20)

/* It has grown by a unit in each second. */
static struct pile growing(int64_t units)
{
    const double rate = (double)UNIT / 1000;
    return (struct pile){.bytes = units * UNIT,
                         .unread = units * UNIT,
                         .unread_grows = true,
                         .rate = rate,
                         .expected = pile_expected(units * UNIT, rate, units * 1000)};
}

/* Returns the seconds until the pile with the index `first` is refused; -1 if none is. */
static int64_t seconds(const struct pile *piles, size_t n, int64_t other_files, size_t first)
{
    int64_t room = (850 - other_files) * UNIT, ms;
    for (size_t i = 0; i < n; i++)
        room -= piles[i].bytes;
    const struct pile *found = pile_refused_first(piles, n, room, &ms);
    assert_true(found == NULL || found == &piles[first]);
    return found ? ms / 1000 : -1;
}

static void one_topic_is_reported_halfway_to_three_quarters(void **state)
{
    assert_int_equal(seconds((struct pile[]){growing(370)}, 1, 0, 0), -1);
    assert_int_equal(seconds((struct pile[]){growing(400)}, 1, 0, 0), 355);
    assert_int_equal(seconds((struct pile[]){growing(800)}, 1, 0, 0), 0);
}

static void other_files_and_other_piles_take_the_room(void **state)
{
    assert_int_equal(seconds((struct pile[]){growing(300)}, 1, 410, 0), 91);
    assert_int_equal(seconds((struct pile[]){growing(300), growing(310)}, 2, 0, 1), 94);
}

static void a_pile_that_stands_still_is_refused_only_because_of_another(void **state)
{
    const struct pile still = {.bytes = 700 * UNIT, .unread = 700 * UNIT};
    assert_int_equal(seconds(&still, 1, 0, 0), -1);
    assert_int_equal(seconds((struct pile[]){growing(40), still}, 2, 0, 1), 22);
}

static void read_messages_within_a_retention_are_judged_without_other_backlogs(void **state)
{
    struct pile read = growing(500);
    read.has_retention = true;
    read.unread = 0;
    read.unread_grows = false;
    assert_int_equal(seconds(&read, 1, 0, 0), 255);
    const struct pile archive = {.bytes = 700 * UNIT, .has_retention = true};
    assert_int_equal(seconds((struct pile[]){archive, growing(70)}, 2, 0, 1), 63);
}

static void waiting_messages_are_reported_halfway_to_two_fifths(void **state)
{
    struct pile small = growing(190), large = growing(210);
    small.waiting = small.bytes;
    large.waiting = large.bytes;
    assert_int_equal(seconds(&small, 1, 0, 0), -1);
    assert_in_range(seconds(&large, 1, 0, 0), 189, 190);
}

static void a_pile_is_expected_to_double_at_most(void **state)
{
    assert_int_equal(pile_expected(100, 1, 1000), 100);
    assert_int_equal(pile_expected(100, 1, 30), 30);
    assert_int_equal(pile_expected(100, 1, -30), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_topic_is_reported_halfway_to_three_quarters),
        cmocka_unit_test(other_files_and_other_piles_take_the_room),
        cmocka_unit_test(a_pile_that_stands_still_is_refused_only_because_of_another),
        cmocka_unit_test(read_messages_within_a_retention_are_judged_without_other_backlogs),
        cmocka_unit_test(waiting_messages_are_reported_halfway_to_two_fifths),
        cmocka_unit_test(a_pile_is_expected_to_double_at_most),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
