/* When the controllers of --peers may forget a replica. Broker 1 is gone, and 4 has replaced it. */
#include "controller/machine.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { NOW_MS = 100000, MACHINES = 3 };

static struct live live;
static struct set_replica replicas[] = {{.id = 1}, {.id = 2}, {.id = 3}, {.id = 4}};
static int64_t in_sync[MACHINES];
static struct replica_set set;
static struct controller_view view;

static void hear(int64_t id, struct live_broker b)
{
    b.timeout_ms = 1500;
    assert_true(live_heard(&live, set.name, id, &b, NOW_MS));
}

static void begin(int64_t first)
{
    live_free(&live);
    live = (struct live){0};
    view = (struct controller_view){.live = &live, .now_ms = NOW_MS};
    set = (struct replica_set){.name = STR_LIT("a"), .replicas = replicas, .count = 4, .master = 2};
    set.in_sync = set.complete = (struct id_set){in_sync, MACHINES};
    for (int i = 0; i < MACHINES; i++) {
        in_sync[i] = first + i;
        hear(first + i, (struct live_broker){.has_acknowledged = true});
    }
}

static int teardown(void **state)
{
    live_free(&live);
    return 0;
}

static bool is_kept(void)
{
    return replaced_replica(&view, &set, MACHINES) == NO_BROKER;
}

static void it_goes_when_each_machine_has_a_complete_replica(void **state)
{
    begin(2);
    assert_int_equal(replaced_replica(&view, &set, MACHINES), 1);
    assert_int_equal(replaced_replica(&view, &set, MACHINES + 1), NO_BROKER);
}

static void it_stays_while_it_may_have_more(void **state)
{
    const struct live_broker doubtful[] = {
        {.has_acknowledged = false},
        {.has_acknowledged = true, .has_less = true},
        {.has_acknowledged = true, .lost_power = true},
    };
    for (size_t i = 0; i < sizeof doubtful / sizeof doubtful[0]; i++) {
        begin(2);
        hear(4, doubtful[i]);
        assert_true(is_kept());
    }
    begin(2);
    view.unclean = true;
    assert_true(is_kept());
    begin(2);
    set.complete = (struct id_set){(int64_t[]){1, 2, 3, 4}, 4};
    assert_true(is_kept());
    begin(2);
    view.now_ms += 2000; /* the others are gone too */
    assert_true(is_kept());
}

static void it_stays_if_it_runs_or_is_being_added(void **state)
{
    begin(2);
    hear(1, (struct live_broker){0});
    assert_true(is_kept());
    begin(1);
    assert_true(is_kept());
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_goes_when_each_machine_has_a_complete_replica),
        cmocka_unit_test(it_stays_while_it_may_have_more),
        cmocka_unit_test(it_stays_if_it_runs_or_is_being_added),
    };
    return cmocka_run_group_tests(tests, NULL, teardown);
}
