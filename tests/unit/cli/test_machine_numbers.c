/* Which number each machine of --peers gets. Machines are letters, and a table is their numbers: "a0 b1 c2". */
#include "cli/server/machine_numbers.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

enum { ID = 77 };

static struct machine_evidence evidence;

static int setup(void **state)
{
    evidence = (struct machine_evidence){.number = NO_NUMBER};
    return 0;
}

static struct machines table(const char *text)
{
    struct machines m = {0};
    for (size_t at = 0; at < strlen(text); at += 3)
        m.list[m.count++] = (struct machine){.host = {text[at]}, .number = text[at + 1] - '0'};
    return m;
}

static struct machine_response *responds(size_t index, enum machine_phase phase, int number, const char *its_table)
{
    bool has_id = phase == MACHINE_MEMBER || phase == MACHINE_SURVIVOR;
    evidence.responses[index] =
        (struct machine_response){true, phase, number, has_id ? ID : 0, .table = table(its_table)};
    return &evidence.responses[index];
}

/* expected: the list, with the numbers that it has to get, unless the machine has to wait. */
static void check(const char *expected, size_t self, enum numbering result)
{
    struct machines m = table(expected), wanted = m;
    int64_t id;
    m.self = self;
    assert_int_equal(machines_assign(&m, &evidence, &id), result);
    for (size_t i = 0; result < NUMBER_WAITS_FOR_OTHERS && i < m.count; i++)
        assert_int_equal(m.list[i].number, wanted.list[i].number);
}

static void a_new_cluster_needs_a_majority_that_agrees(void **state)
{
    check("a0 b1 c2", 1, NUMBER_WAITS_FOR_OTHERS);
    responds(2, MACHINE_WAITS, 1, ""); /* its list has a typo */
    check("a0 b1 c2", 1, NUMBER_WAITS_FOR_OTHERS);
    responds(2, MACHINE_WAITS, 2, "");
    check("a0 b1 c2", 1, NUMBER_GIVEN);
}

static void a_disk_keeps_its_number_and_its_groups_at_any_address(void **state)
{
    evidence.number = 4;
    evidence.saved = table("a0 b2 c4");
    check("x4 y0 z2", 0, NUMBER_KEPT);
    check("a4 b2 c0", 0, NUMBER_KEPT);
    responds(1, MACHINE_MEMBER, 0, "a2 b0 c4");
    check("a4 b0 c2", 0, NUMBER_KEPT);
}

static void an_empty_disk_takes_the_number_that_is_left(void **state)
{
    responds(0, MACHINE_MEMBER, 2, "a1 b2 c4");
    check("b2 c4 d1", 2, NUMBER_WAITS_FOR_MAJORITY);
    responds(1, MACHINE_MEMBER, 4, "a1 b2 c4");
    check("b2 c4 d1", 2, NUMBER_GIVEN);
}

static void an_added_machine_takes_a_free_number(void **state)
{
    responds(1, MACHINE_MEMBER, 0, "b0 c1 d2")->has_leader = true;
    check("a3 b0 c1 d2", 0, NUMBER_GIVEN);
}

static void empty_disks_follow_a_minority_only_if_nobody_is_missing(void **state)
{
    responds(0, MACHINE_MEMBER, 2, "a0 b1 c2");
    check("c2 d0 e1", 2, NUMBER_WAITS_FOR_MAJORITY);
    responds(1, MACHINE_WAITS, 1, "");
    check("c2 d0 e1", 2, NUMBER_GIVEN_BY_MINORITY);
    responds(0, MACHINE_SURVIVOR, 2, "d0 e1 c2");
    check("c2 d0 e1", 2, NUMBER_GIVEN);
    responds(1, MACHINE_MEMBER, 1, "d1 e0 c2")->cluster_id = ID + 1; /* a lost machine is back */
    check("c2 d0 e1", 2, NUMBER_GIVEN);
}

static void empty_disks_found_no_cluster_while_the_survivor_restarts(void **state)
{
    struct machines m = table("c0 d1 e2");
    int64_t id;
    m.self = 2;
    m.has_met_cluster = true;
    responds(1, MACHINE_WAITS, 1, "");
    assert_int_equal(machines_assign(&m, &evidence, &id), NUMBER_WAITS_FOR_MAJORITY);
}

static void only_a_working_majority_takes_a_number_away(void **state)
{
    evidence.number = 2;
    evidence.saved = table("b0 c1 d2");
    responds(0, MACHINE_MEMBER, 1, "d0 b1 c2");
    responds(1, MACHINE_MEMBER, 2, "d0 b1 c2");
    check("b1 c0 d2", 2, NUMBER_KEPT);
    evidence.responses[0].has_leader = true;
    check("b1 c0 d2", 2, NUMBER_KEPT);
    evidence.responses[1].has_leader = true;
    check("b1 c2 d0", 2, NUMBER_TAKEN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_new_cluster_needs_a_majority_that_agrees, setup),
        cmocka_unit_test_setup(a_disk_keeps_its_number_and_its_groups_at_any_address, setup),
        cmocka_unit_test_setup(an_empty_disk_takes_the_number_that_is_left, setup),
        cmocka_unit_test_setup(an_added_machine_takes_a_free_number, setup),
        cmocka_unit_test_setup(empty_disks_follow_a_minority_only_if_nobody_is_missing, setup),
        cmocka_unit_test_setup(empty_disks_found_no_cluster_while_the_survivor_restarts, setup),
        cmocka_unit_test_setup(only_a_working_majority_takes_a_number_away, setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
