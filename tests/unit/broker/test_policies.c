/* What policies say to a request, as in RocketMQ 5.5. */
#include "broker/access/policies.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <time.h>

#include <cmocka.h>

enum { ENTRIES = 3 };

static struct arena a;
static struct refusal no;

static int clean(void **state)
{
    arena_free(&a);
    return 0;
}

/* "Topic:x=Pub,Sub=Allow", or with "=10.0.0.0/8" behind it. */
static struct policy_entry entry(const char *text)
{
    struct str rest = str_from(text), part[4] = {{0}}, one;
    struct policy_entry e = {0};
    for (int i = 0; i < 4 && str_split(&rest, '=', &part[i]); i++)
        ;
    struct str *actions = arena_calloc(&a, 8 * sizeof *actions);
    while (str_split(&part[1], ',', &one))
        actions[e.action_count++] = one;
    struct str *ip = arena_alloc(&a, sizeof *ip);
    *ip = part[3];
    e.actions = actions;
    e.source_ips = ip;
    e.source_ip_count = part[3].len > 0;
    e.resource = part[0];
    e.decision = part[2];
    return e;
}

static struct acl_info acl(const char *type, const char *const *texts)
{
    struct policy_entry *list = arena_calloc(&a, ENTRIES * sizeof *list);
    struct policy *p = arena_alloc(&a, sizeof *p);
    *p = (struct policy){.type = str_from(type), .entries = list};
    for (size_t i = 0; i < ENTRIES && texts[i]; i++)
        list[p->entry_count++] = entry(texts[i]);
    return (struct acl_info){STR_LIT("User:u"), p, 1};
}

static enum verdict judge(const struct acl_info *in, enum resource type, const char *name, unsigned permissions)
{
    struct net_address from;
    struct acl_info normal;
    if (!policies_normalize(&a, in, &normal, &no))
        fail_msg("%s", no.text);
    assert_int_equal(net_address_parse(&from, STR_LIT("10.1.2.3:5000"), NULL), 0);
    return rules_judge(rules_make(&a, &normal), type, str_from(name), permissions, &from);
}

static void test_the_more_special_entry_decides(void **state)
{
    static const struct {
        const char *entries[ENTRIES];
        const char *topic;
        unsigned permissions;
        enum verdict expected;
    } rows[] = {
        {{"Topic:a=Pub=Allow"}, "a", MAY_PUB, VERDICT_ALLOW},
        {{"topic:a = pub =allow"}, "a", MAY_PUB, VERDICT_ALLOW},
        {{"topic:a=pub=allow"}, "a", MAY_PUB, VERDICT_ALLOW},
        {{"Topic:a=Pub=Allow"}, "a", MAY_SUB, VERDICT_NONE},
        {{"Topic:a=Pub=Allow"}, "a", MAY_SUB | MAY_PUB, VERDICT_ALLOW},
        {{"Topic:a=Pub=Allow"}, "ab", MAY_PUB, VERDICT_NONE},
        {{"Topic:a*=Pub=Allow"}, "ab", MAY_PUB, VERDICT_ALLOW},
        {{"Topic:a*=Pub=Allow"}, NULL, MAY_PUB, VERDICT_NONE}, /* all topics: no prefix grants that */
        {{"Topic:*=List=Allow"}, NULL, MAY_LIST, VERDICT_ALLOW},
        {{"Group:*=All=Allow"}, "a", MAY_PUB, VERDICT_NONE},
        {{"*=All=Allow", "Topic:a=All=Deny"}, "a", MAY_PUB, VERDICT_DENY},
        {{"*=All=Deny", "Topic:*=All=Allow"}, "a", MAY_PUB, VERDICT_ALLOW},
        {{"Topic:ab*=All=Allow", "Topic:a*=All=Deny"}, "abc", MAY_PUB, VERDICT_ALLOW},
        {{"Topic:a*=All=Deny", "Topic:abc=All=Allow"}, "abc", MAY_PUB, VERDICT_ALLOW},
        {{"Topic:a=Pub=Allow=10.0.0.0/8"}, "a", MAY_PUB, VERDICT_ALLOW},
        {{"Topic:a=Pub=Allow=10.1.2.3"}, "a", MAY_PUB, VERDICT_ALLOW},
        {{"Topic:a=Pub=Allow=10.1.2.4"}, "a", MAY_PUB, VERDICT_NONE},
        {{"Topic:a=Pub=Allow=11.0.0.0/8"}, "a", MAY_PUB, VERDICT_NONE},
        {{"Topic:a=Pub=Allow=::1"}, "a", MAY_PUB, VERDICT_NONE},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct acl_info in = acl("Custom", rows[i].entries);
        if (judge(&in, RESOURCE_TOPIC, rows[i].topic, rows[i].permissions) != rows[i].expected)
            fail_msg("row %zu: %s", i, rows[i].entries[0]);
    }
}

/* Two entries for one resource cannot be made, but one for "a*" and one for "a*" of another address can look alike. */
static void test_default_entries_count_without_custom_ones(void **state)
{
    static const char *const custom[ENTRIES] = {"Topic:a=All=Deny"}, *const usual[ENTRIES] = {"Topic:*=Pub=Allow"};
    const struct acl_info x = acl("Custom", custom), y = acl("Default", usual);
    struct acl_info both;
    assert_true(policies_merge(&a, &x, &y, &both));
    assert_int_equal(both.policy_count, 2);
    assert_int_equal(judge(&both, RESOURCE_TOPIC, "a", MAY_PUB), VERDICT_DENY);
    assert_int_equal(judge(&both, RESOURCE_TOPIC, "b", MAY_PUB), VERDICT_ALLOW);
}

static void test_entries_are_replaced_and_removed(void **state)
{
    static const char *const old[ENTRIES] = {"Topic:a=Pub=Allow", "Topic:b=Pub=Allow"}, *const changed[ENTRIES] = {
                                                                                            "Topic:a=Sub=Deny"};
    const struct acl_info x = acl("Custom", old), y = acl("Custom", changed);
    struct acl_info both, left;
    assert_true(policies_merge(&a, &x, &y, &both));
    assert_int_equal(both.policies[0].entry_count, 2);
    assert_int_equal(judge(&both, RESOURCE_TOPIC, "a", MAY_PUB), VERDICT_NONE);
    assert_int_equal(judge(&both, RESOURCE_TOPIC, "a", MAY_SUB), VERDICT_DENY);
    assert_true(policies_without(&a, &both, STR_NULL, STR_LIT("topic:a"), &left));
    assert_int_equal(left.policies[0].entry_count, 1);
    assert_true(policies_without(&a, &left, STR_LIT("Default"), STR_LIT("Topic:b"), &both));
    assert_int_equal(both.policy_count, 1);
    assert_true(policies_without(&a, &left, STR_LIT("Custom"), STR_LIT("Topic:b"), &both));
    assert_int_equal(both.policy_count, 0);
}

static void test_what_cannot_be_meant_is_refused(void **state)
{
    static const struct {
        const char *entry, *why;
    } rows[] = {
        {"Topic:a=Any=Allow", "The actions can not be Any."},
        {"Topic:a=Fly=Allow", "The actions is empty."},
        {"Topic:a=Pub=Maybe", "The decision is null or illegal."},
        {"Queue:a=Pub=Allow", "The resource is null."},
        {"Topic:a=Pub=Allow=10.0.0.0/33", "The source ip is invalid."},
        {"Topic:a=Pub=Allow=somewhere", "The source ip is invalid."},
    };
    struct acl_info out;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct acl_info in = acl("Custom", (const char *const[ENTRIES]){rows[i].entry});
        assert_false(policies_normalize(&a, &in, &out, &no));
        if (strstr(no.text, rows[i].why) != no.text)
            fail_msg("%s: %s", rows[i].entry, no.text);
    }
}

/* ---- cost ---- */

/* n entries: names, prefixes and groups. */
static struct acl_info many(size_t n)
{
    static const char *const forms[] = {"Topic:orders-", "Topic:stock-", "Group:shop-"};
    struct policy_entry *list = arena_calloc(&a, n * sizeof *list);
    struct policy *p = arena_alloc(&a, sizeof *p);
    for (size_t i = 0; i < n; i++) {
        list[i] = entry("*=Pub,Sub=Allow");
        list[i].resource = str_from(arena_printf(&a, "%s%06zu%s", forms[i % 3], i, i % 3 == 1 ? "*" : ""));
    }
    *p = (struct policy){STR_LIT("Custom"), list, n};
    return (struct acl_info){STR_LIT("User:u"), p, 1};
}

static int64_t processor_ns(void)
{
    struct timespec t;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return t.tv_sec * INT64_C(1000000000) + t.tv_nsec;
}

static void judge_some(const struct acl_info *all, const struct rules *r)
{
    static const struct net_address from;
    for (int i = 0; i < 1000; i++) {
        assert_int_equal(rules_judge(r, RESOURCE_TOPIC, STR_LIT("orders-000003"), MAY_PUB, &from), VERDICT_ALLOW);
        assert_int_equal(rules_judge(r, RESOURCE_TOPIC, STR_LIT("stock-000004-eu"), MAY_PUB, &from), VERDICT_ALLOW);
        assert_int_equal(rules_judge(r, RESOURCE_TOPIC, STR_LIT("shop-000005"), MAY_PUB, &from), VERDICT_NONE);
    }
}

static void add_one(const struct acl_info *old, const struct rules *r)
{
    const struct acl_info one = acl("Custom", (const char *const[ENTRIES]){"Topic:more=Pub=Allow"});
    struct acl_info merged;
    assert_true(policies_merge(&a, old, &one, &merged));
    assert_int_equal(merged.policies[0].entry_count, old->policies[0].entry_count + 1);
    assert_non_null(rules_make(&a, &merged));
}

/* Returns the least processor time of several runs, for a user with n permissions. */
static int64_t cost_ns(void (*work)(const struct acl_info *, const struct rules *), size_t n)
{
    const struct acl_info all = many(n);
    const struct rules *r = rules_make(&a, &all);
    int64_t least = INT64_MAX;
    for (int run = 0; run < 9; run++) {
        int64_t began = processor_ns();
        work(&all, r);
        int64_t took = processor_ns() - began;
        least = took < least ? took : least;
    }
    return least;
}

static void test_8000_permissions_cost_a_request_what_10_do(void **state)
{
    int64_t few = cost_ns(judge_some, 10);
    assert_in_range(cost_ns(judge_some, 8000), 0, 3 * few); /* a search takes 500 times as long */
}

static void test_a_new_permission_is_not_compared_with_all_others(void **state)
{
    int64_t few = cost_ns(add_one, 250);
    assert_in_range(cost_ns(add_one, 8000), 0, 200 * few); /* 32 times as many: 1,000 times as many pairs */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(test_the_more_special_entry_decides, clean),
        cmocka_unit_test_teardown(test_default_entries_count_without_custom_ones, clean),
        cmocka_unit_test_teardown(test_entries_are_replaced_and_removed, clean),
        cmocka_unit_test_teardown(test_what_cannot_be_meant_is_refused, clean),
        cmocka_unit_test_teardown(test_8000_permissions_cost_a_request_what_10_do, clean),
        cmocka_unit_test_teardown(test_a_new_permission_is_not_compared_with_all_others, clean),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
