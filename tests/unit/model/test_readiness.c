/* When a machine is ready, given its own health and what it knows of the others. */
#include "model/readiness.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum state { WELL, FILLING, SLOWING, STARTS, BEHIND, CUT_OFF, FULL, HANGS, STATES, SILENT, DOWN, UNTRIED };

static const struct peer_health states[] = {
    [WELL] = {CONTACT_RESPONDS, {{HEALTH_OK}, true}},
    [FILLING] = {CONTACT_RESPONDS, {{HEALTH_OK, .disk_is_nearly_full = true}, true}},
    [SLOWING] = {CONTACT_RESPONDS, {{HEALTH_OK, .disk_wait_ms = 4000}, true}},
    [STARTS] = {CONTACT_RESPONDS, {{HEALTH_CATCHING_UP}, false}},
    [BEHIND] = {CONTACT_RESPONDS, {{HEALTH_CATCHING_UP}, true}},
    [CUT_OFF] = {CONTACT_RESPONDS, {{HEALTH_CUT_OFF}, true}},
    [FULL] = {CONTACT_RESPONDS, {{HEALTH_DISK_FULL, .disk_is_nearly_full = true}, true}},
    [HANGS] = {CONTACT_RESPONDS, {{HEALTH_DISK_HANGS, .disk_wait_ms = 6000}, true}},
    [SILENT] = {CONTACT_SILENT},
    [DOWN] = {CONTACT_DOWN},
    [UNTRIED] = {CONTACT_UNTRIED},
};

static enum readiness among(enum state own, enum state second, enum state third)
{
    const struct peer_health peers[] = {states[second], states[third]};
    return readiness_of(&states[own].machine, peers, 2, JOINING_DONE);
}

static bool is_ready(enum state own, enum state second, enum state third)
{
    return among(own, second, third) == READINESS_READY;
}

static void a_machine_yields_to_a_healthy_one(void **state)
{
    for (enum state own = STARTS; own < STATES; own++) {
        assert_int_equal(among(own, DOWN, WELL), READINESS_OTHER_IS_HEALTHIER);
        assert_true(is_ready(WELL, own, UNTRIED));
    }
}

static void equal_machines_are_all_ready(void **state)
{
    for (enum state own = 0; own < STATES; own++) {
        assert_true(is_ready(own, own, own));
        assert_int_equal(readiness_of(&states[own].machine, states, 0, JOINING_DONE), READINESS_READY);
    }
    assert_true(is_ready(FULL, FILLING, FILLING));
    assert_true(is_ready(HANGS, SLOWING, SLOWING));
}

static void one_of_the_machines_that_see_each_other_is_ready(void **state)
{
    for (enum state a = 0; a < STATES; a++)
        for (enum state b = 0; b < STATES; b++) {
            assert_true(is_ready(a, b, SILENT) || is_ready(b, a, SILENT));
            for (enum state c = 0; c < STATES; c++)
                assert_true(is_ready(a, b, c) || is_ready(b, a, c) || is_ready(c, a, b));
        }
}

static void a_restarted_machine_waits_until_it_is_in_sync(void **state)
{
    assert_false(is_ready(STARTS, BEHIND, BEHIND));
    assert_false(is_ready(STARTS, FULL, FULL));
    assert_false(is_ready(STARTS, DOWN, UNTRIED));
    assert_false(is_ready(STARTS, SILENT, SILENT));
}

static void the_last_survivor_is_ready_but_not_one_that_is_cut_off(void **state)
{
    const struct peer_health five[] = {states[CUT_OFF], states[SILENT], states[SILENT], states[SILENT], states[DOWN]};
    assert_int_equal(among(CUT_OFF, SILENT, SILENT), READINESS_OTHERS_UNSEEN);
    assert_true(is_ready(CUT_OFF, DOWN, DOWN));
    assert_true(is_ready(CUT_OFF, DOWN, SILENT));
    assert_int_equal(readiness_of(&states[CUT_OFF].machine, five, 4, JOINING_DONE), READINESS_OTHERS_UNSEEN);
    assert_int_equal(readiness_of(&states[STARTS].machine, five + 1, 2, JOINING_AS_FIRST),
                     READINESS_READY); /* it founds a cluster */
}

static void a_forming_cluster_is_ready_only_when_it_is_healthy(void **state)
{
    const struct peer_health peers[] = {states[DOWN], states[STARTS]};
    assert_int_equal(readiness_of(&states[STARTS].machine, peers, 2, JOINING_TOGETHER), READINESS_FORMING);
    assert_int_equal(readiness_of(&states[WELL].machine, peers, 2, JOINING_TOGETHER), READINESS_READY);
}

static void a_machine_is_as_its_worst_broker(void **state)
{
    struct health_report machine = {HEALTH_OK};
    machine_health_add(&machine, &states[SLOWING].machine.report);
    machine_health_add(&machine, &(struct health_report){HEALTH_DISK_FULL, .disk = "/data"});
    machine_health_add(&machine, &states[FILLING].machine.report);
    assert_int_equal(machine.verdict, HEALTH_DISK_FULL);
    assert_int_equal(machine.disk_wait_ms, 4000);
    assert_true(machine.disk_is_nearly_full);
    assert_string_equal(machine.disk, "/data");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_machine_yields_to_a_healthy_one),
        cmocka_unit_test(equal_machines_are_all_ready),
        cmocka_unit_test(one_of_the_machines_that_see_each_other_is_ready),
        cmocka_unit_test(a_restarted_machine_waits_until_it_is_in_sync),
        cmocka_unit_test(the_last_survivor_is_ready_but_not_one_that_is_cut_off),
        cmocka_unit_test(a_forming_cluster_is_ready_only_when_it_is_healthy),
        cmocka_unit_test(a_machine_is_as_its_worst_broker),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
