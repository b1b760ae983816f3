/* Consumers that crash at a message are told from those that merely stop. */
#include "broker/admin/blocked_queue.h"
#include "broker/offset/consumer_offset.h"

#include "unit/service/bare_pull.h"
#include "unit/service/bare_send.h"

#define G STR_LIT("G")
#define T STR_LIT("T")

static size_t members;

static size_t count_members(void *arg, struct str group)
{
    return members;
}

static int setup(void **state)
{
    bare_start(NULL);
    offset_set_members(bare.b->offsets, count_members, NULL);
    members = 1;
    bare_put(bare_topic("T"), "a", "UNIQ_KEY\1a\2");
    bare_put(bare_topic("T"), "b", "UNIQ_KEY\1b\2");
    bare_put(bare_topic("T"), "c", "UNIQ_KEY\1c\2");
    offset_commit(bare.b->offsets, G, T, 0, 0);
    return 0;
}

/* Each consumer begins at the group's offset, and finishes nothing. */
static void start_consumers(int n)
{
    while (n--) {
        struct puller p = {.topic = T, .offset = offset_query(bare.b->offsets, G, T, 0)};
        assert_true(bare_pull(&p));
        buf_free(&p.records);
    }
}

static int64_t blocked_after(int64_t ms)
{
    struct arena a = {0};
    clock_forward(ms);
    ms = queue_blocker(bare.b, G, store_queue(bare.b->store, T, 0, false), STR_NULL, &a).ms;
    arena_free(&a);
    return ms;
}

static bool skips(int64_t offset, const char *id)
{
    struct arena a = {0};
    const struct skip_args args = {G, T, 0, offset, str_from(id)};
    bool skipped, ok = blocker_skip(bare.b, &bare_caller, &args, &a, &skipped, &(struct refusal){0});
    arena_free(&a);
    return ok && skipped;
}

static void repeated_starts_show_a_blocker(void **state)
{
    start_consumers(1);
    assert_int_equal(blocked_after(BLOCKED_MS * INT64_C(10)), 0);
    start_consumers(4);
    assert_in_range(blocked_after(BLOCKED_MS), BLOCKED_MS, BLOCKED_MS * INT64_C(9));
    offset_commit(bare.b->offsets, G, T, 0, 1);
    start_consumers(2);
    assert_int_equal(blocked_after(BLOCKED_MS), 0);
}

static void a_group_that_shuts_down_is_not_blocked(void **state)
{
    for (members = 10; members; members--)
        start_consumers(1);
    assert_int_equal(blocked_after(BLOCKED_MS), 0);
}

static void a_stopped_group_skips_only_its_first_message(void **state)
{
    start_consumers(1);
    assert_int_equal(blocked_after(BLOCKED_MS), 0);
    assert_false(skips(1, "b"));
    assert_false(skips(0, "b"));
    assert_true(skips(0, "a"));
    bare_close();
    bare_open();
    assert_int_equal(blocked_after(BLOCKED_MS), 0);
    assert_true(skips(1, "b"));
    assert_int_equal(offset_query(bare.b->offsets, G, T, 0), 2);
    assert_int_equal(bare_count("%DLQ%G", 0), 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(repeated_starts_show_a_blocker, setup, bare_teardown),
        cmocka_unit_test_setup_teardown(a_group_that_shuts_down_is_not_blocked, setup, bare_teardown),
        cmocka_unit_test_setup_teardown(a_stopped_group_skips_only_its_first_message, setup, bare_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
