#include "message/topic_names.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define S STR_LIT

static void expect(struct str got, const char *wanted)
{
    assert_false(str_is_null(got));
    assert_int_equal(got.len, strlen(wanted));
    assert_true(str_eqz(got, wanted));
}

static void test_names_are_classified(void **state)
{
    static const struct {
        const char *name;
        bool retry, dead, waiting;
        enum pop_kind kind;
    } rows[] = {
        {.name = ""},
        {.name = "a+b"},
        {.name = "%RETRY"},
        {.name = "x%DLQ%G"},
        {.name = "%LMQ%q"},
        {.name = "RMQ_SYS_TRANS_OP_HALF_TOPIC"},
        {.name = "rmq_sys_wheel_timer2"},
        {"%RETRY%G", .retry = true, .kind = POP_RETRY_V1},
        {"%RETRY%G_T", .retry = true, .kind = POP_RETRY_V1},
        {"%RETRY%G+T", .retry = true, .kind = POP_RETRY_V2},
        {"%DLQ%G", .dead = true},
        {"SCHEDULE_TOPIC_XXXX", .waiting = true},
        {"rmq_sys_wheel_timer", .waiting = true},
        {"RMQ_SYS_TRANS_HALF_TOPIC", .waiting = true},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct str name = str_from(rows[i].name);
        assert_int_equal(topic_is_retry(name), rows[i].retry);
        assert_int_equal(topic_is_dead_letter(name), rows[i].dead);
        assert_int_equal(topic_is_derived(name), rows[i].retry || rows[i].dead);
        assert_int_equal(topic_holds_waiting(name), rows[i].waiting);
        assert_int_equal(pop_kind_of(name), rows[i].kind);
        assert_int_equal(str_is_null(retry_topic_rest(name)), !rows[i].retry);
        assert_int_equal(str_is_null(dead_letter_group(name)), !rows[i].dead);
    }
}

static void test_names_are_built(void **state)
{
    char text[RETRY_TOPIC_SIZE];
    struct buf b = {0};
    expect(retry_topic_name(text, S("G"), S("T"), POP_NORMAL), "%RETRY%G");
    expect(retry_topic_name(text, S("G"), S("T"), POP_RETRY_V1), "%RETRY%G_T");
    expect(retry_topic_name(text, S("G"), S("T"), POP_RETRY_V2), "%RETRY%G+T");
    expect(dead_letter_topic_name(text, S("G")), "%DLQ%G");
    expect(dead_letter_group(str_from(text)), "G");
    for (enum pop_kind kind = POP_RETRY_V1; kind <= POP_RETRY_V2; kind++) {
        buf_clear(&b);
        pop_retry_topic(&b, S("T"), S("G"), kind);
        expect(buf_str(&b), retry_topic_name(text, S("G"), S("T"), kind).ptr);
    }
    buf_free(&b);
}

static void test_a_known_group_tells_the_topic(void **state)
{
    expect(pop_normal_topic(S("%RETRY%a_b_c"), S("a")), "b_c");
    expect(pop_normal_topic(S("%RETRY%a_b_c"), S("a_b")), "c");
    expect(pop_normal_topic(S("%RETRY%a+b"), S("a")), "b");
    expect(pop_normal_topic(S("%RETRY%a"), S("a")), "%RETRY%a");
    expect(pop_normal_topic(S("%RETRY%ab_c"), S("a")), "%RETRY%ab_c");
    expect(pop_normal_topic(S("a_b"), S("a")), "a_b");
    assert_true(retry_topic_is_of_pulls(S("%RETRY%a_b"), S("a_b")));
    assert_false(retry_topic_is_of_pulls(S("%RETRY%a_b"), S("a")));
    assert_false(retry_topic_is_of_pulls(S("orders"), S("")));
}

static void test_a_known_topic_tells_the_group(void **state)
{
    expect(retry_topic_group(S("%RETRY%a_b_c"), S("c")), "a_b");
    expect(retry_topic_group(S("%RETRY%a_b_c"), S("b_c")), "a");
    expect(retry_topic_group(S("%RETRY%a+c"), S("c")), "a");
    expect(retry_topic_group(S("%RETRY%_c"), S("c")), "");
    assert_true(str_is_null(retry_topic_group(S("%RETRY%c"), S("c"))));
    assert_true(str_is_null(retry_topic_group(S("%RETRY%a_bc"), S("c"))));
    assert_true(str_is_null(retry_topic_group(S("%DLQ%a_c"), S("c"))));
}

static void test_without_either_only_the_first_plus_splits(void **state)
{
    struct str group, popped;
    assert_true(retry_topic_split_v2(S("%RETRY%a_b+c+d"), &group, &popped));
    expect(group, "a_b");
    expect(popped, "c+d");
    assert_false(retry_topic_split_v2(S("%RETRY%a_b"), &group, &popped));
    expect(group, "a_b");
    assert_false(retry_topic_split_v2(S("a+b"), &group, &popped));
}

static void test_every_reading_has_a_group_and_a_topic(void **state)
{
    const struct str name = S("%RETRY%_a_b+c_");
    struct str group = STR_NULL, popped;
    assert_int_equal(retry_topic_next_split(S("a_b"), &group, &popped), POP_NORMAL);
    assert_int_equal(retry_topic_next_split(name, &group, &popped), POP_RETRY_V1);
    expect(group, "_a");
    expect(popped, "b+c_");
    assert_int_equal(retry_topic_next_split(name, &group, &popped), POP_RETRY_V2);
    expect(group, "_a_b");
    expect(popped, "c_");
    assert_int_equal(retry_topic_next_split(name, &group, &popped), POP_NORMAL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_names_are_classified),
        cmocka_unit_test(test_names_are_built),
        cmocka_unit_test(test_a_known_group_tells_the_topic),
        cmocka_unit_test(test_a_known_topic_tells_the_group),
        cmocka_unit_test(test_without_either_only_the_first_plus_splits),
        cmocka_unit_test(test_every_reading_has_a_group_and_a_topic),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
