/* A user's policies from several brokers. */
#include "model/access_info.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static const struct str pub = STR_LIT("Pub"), sub = STR_LIT("Sub"), near = STR_LIT("192.0.2.7");
static const struct policy_entry entries[] = {
    {STR_LIT("Topic:a"), &pub, NULL, 1, 0, STR_LIT("Allow")},
    /* Each of these differs from the first in one member. */
    {STR_LIT("Topic:b"), &pub, NULL, 1, 0, STR_LIT("Allow")},
    {STR_LIT("Topic:a"), &sub, NULL, 1, 0, STR_LIT("Allow")},
    {STR_LIT("Topic:a"), &pub, &near, 1, 1, STR_LIT("Allow")},
    {STR_LIT("Topic:a"), &pub, NULL, 1, 0, STR_LIT("Deny")},
};

static void equal_entries_are_kept_once(void **state)
{
    const struct policy one = {STR_LIT("Custom"), entries, 1};
    const struct policy more[] = {{STR_LIT("Custom"), entries, 5}, {STR_LIT("Default"), entries, 1}};
    struct acl_info acl = {STR_LIT("User:shop"), &one, 1};
    struct arena a = {0};
    assert_true(acl_add_missing(&a, &acl, &(struct acl_info){.policies = &one, .policy_count = 1}));
    assert_int_equal(acl.policy_count, 1);
    for (int broker = 0; broker < 3; broker++) {
        assert_true(acl_add_missing(&a, &acl, &(struct acl_info){.policies = more, .policy_count = 2}));
        assert_int_equal(acl.policy_count, 3);
        assert_int_equal(acl.policies[0].entry_count, 1);
        assert_int_equal(acl.policies[1].entry_count, 4);
        assert_memory_equal(acl.policies[1].entries, entries + 1, 4 * sizeof *entries);
        assert_true(str_eqz(acl.policies[2].type, "Default"));
        assert_int_equal(acl.policies[2].entry_count, 1);
    }
    assert_true(str_eqz(acl.subject, "User:shop"));
    arena_free(&a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(equal_entries_are_kept_once)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
