/* Retry policies that cannot take effect are refused when they are new. */
#include "broker/admin/group_admin.h"

#include "unit/service/bare_broker.h"

#define LIST(next)           "{\"type\":\"CUSTOMIZED\",\"customizedRetryPolicy\":{\"next\":" next "}}"
#define EXPONENTIAL(members) "{\"type\":\"EXPONENTIAL\",\"exponentialRetryPolicy\":{" members "}}"

static struct refusal no;

static int setup(void **state)
{
    bare_start((const char *const[]){NULL});
    return 0;
}

static bool set(const char *policy)
{
    struct group_config g = GROUP_CONFIG_DEFAULT(STR_LIT("G"));
    g.retry_policy = str_from(policy);
    return group_update(bare.b, &bare_caller, &g, &no);
}

static void nonsense_is_refused_with_the_reason(void **state)
{
    static const char *const rows[][2] = {
        {"{\"type\":\"LINEAR\"}", "type"},
        {"[1000]", "object"},
        {"{\"exponentialRetryPolicy\":{\"initial\":1000}}", "needs the type"},
        {LIST("[]"), "at least one"},
        {LIST("1000"), "at least one"},
        {LIST("[1000,-1]"), "negative"},
        {LIST("[\"soon\"]"), "whole number"},
        {EXPONENTIAL("\"multiplier\":0"), "from 1 on"},
        {EXPONENTIAL("\"initial\":-5"), "from 1 on"},
        {EXPONENTIAL("\"initial\":2000,\"max\":1000"), "above max"},
        {EXPONENTIAL("\"intial\":2000"), "are called initial"},
        {"{\"type\":\"CUSTOMIZED\",\"next\":[1000]}", "are called type"},
        {"{\"type\":\"EXPONENTIAL\",\"initial\":1000}", "are called type"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_false(set(rows[i][0]));
        assert_non_null(strstr(no.text, rows[i][1]));
    }
    assert_true(set("{\"type\":\"CUSTOMIZED\"}"));
    assert_true(set("{\"type\":\"EXPONENTIAL\"}"));
    assert_true(set(LIST("[0,1000]")));
    assert_true(set(EXPONENTIAL("\"initial\":1,\"max\":9,\"multiplier\":2,\"ofAnotherTool\":1")));
    assert_true(set(EXPONENTIAL("\"initial\":1000,\"max\":1000,\"multiplier\":1")));
}

static void a_stored_policy_can_be_copied_and_sent_back(void **state)
{
    struct group_config copy = GROUP_CONFIG_DEFAULT(STR_LIT("G"));
    copy.retry_policy = STR_LIT(EXPONENTIAL("\"multiplier\":0"));
    assert_true(groups_update(bare.b, &bare_caller, &copy, 1, &no));
    assert_true(set(EXPONENTIAL("\"initial\":5000,\"max\":7200000,\"multiplier\":0")));
    assert_false(set(EXPONENTIAL("\"initial\":1000,\"multiplier\":0")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(nonsense_is_refused_with_the_reason, setup, bare_teardown),
        cmocka_unit_test_setup_teardown(a_stored_policy_can_be_copied_and_sent_back, setup, bare_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
