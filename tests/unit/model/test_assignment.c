/* How the consumers of a group share the queues of a topic. */
#include "model/assignment.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

enum { MOST = 12 };

static void expect_even_shares(enum assignment_strategy strategy, size_t count, size_t consumers)
{
    struct assigned_queue queues[MOST], own[MOST];
    int readers[MOST] = {0};
    for (size_t i = 0; i < count; i++)
        queues[i] = (struct assigned_queue){.broker_name = STR_LIT("broker-a"), .queue_id = (int32_t)i};
    for (size_t me = 0; me < consumers; me++) {
        size_t n = assign_pull(strategy, queues, count, me, consumers, own);
        assert_int_equal(n, count / consumers + (me < count % consumers));
        for (size_t i = 0; i < n; i++)
            readers[own[i].queue_id]++;
    }
    for (size_t i = 0; i < count; i++)
        assert_int_equal(readers[i], 1);
}

static void each_queue_has_one_consumer_and_the_first_consumers_get_the_rest(void **state)
{
    for (size_t count = 0; count <= MOST; count++)
        for (size_t consumers = 1; consumers <= MOST; consumers++) {
            expect_even_shares(ASSIGN_AVERAGELY, count, consumers);
            expect_even_shares(ASSIGN_BY_CIRCLE, count, consumers);
        }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_queue_has_one_consumer_and_the_first_consumers_get_the_rest),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
