#include "broker/offset/consumer_offset.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/log.h"
#include "unit/store/tmpdir.h"
#include <sys/stat.h>

static struct tmpdir dir;
static struct offset_manager *m;
static struct err err;

#define G STR_LIT("g1")
#define T STR_LIT("t1")

enum { SERVED = -1 };

static int start(void **state)
{
    log_set_level(LOG_ERROR);
    tmpdir_make(&dir);
    m = offset_manager_new(dir.path, false);
    return m ? 0 : -1;
}

static int finish(void **state)
{
    offset_manager_free(m);
    tmpdir_remove(&dir);
    return 0;
}

static void restart(void)
{
    assert_int_equal(offset_save_changes(m, &err), 0);
    offset_manager_free(m);
    m = offset_manager_new(dir.path, false);
    assert_int_equal(offset_manager_load(m, &err), 0);
}

/* Returns where the pull is sent. */
static int64_t told(int32_t queue_id, struct reset_pull pull)
{
    const struct pending_reset reset = offset_reset_for_pull(m, G, T, queue_id, &pull);
    return reset.kind == RESET_NONE ? SERVED : reset.offset;
}

static int64_t pull_at(int32_t queue_id, int64_t offset)
{
    return told(queue_id, (struct reset_pull){offset, BACKLOG_NONE});
}

static int64_t end_at_100(void *arg, struct str topic, int32_t queue_id)
{
    return 100;
}

static void a_reset_stays_until_a_pull_obeys(void **state)
{
    offset_commit(m, G, T, 1, 50);
    assert_false(offset_any_reset(m));
    offset_reset(m, G, T, 1, 10);
    offset_reset(m, G, T, 1, 12);
    assert_int_equal(offset_query(m, G, T, 1), 12);
    for (int lost_responses = 0; lost_responses < 3; lost_responses++)
        assert_int_equal(pull_at(1, 50), 12);
    assert_true(offset_has_reset(m, G, T, 1, 50));
    assert_false(offset_has_reset(m, G, T, 1, 12) || offset_has_reset(m, G, T, 0, 50));
    assert_int_equal(told(1, (struct reset_pull){12, BACKLOG_SOME}), 12);
    assert_int_equal(told(1, (struct reset_pull){12, .has_waited = true}), SERVED);
    assert_true(offset_any_reset(m));
    assert_int_equal(pull_at(1, 12), SERVED);
    assert_int_equal(pull_at(1, 50), SERVED);
    assert_false(offset_any_reset(m));
}

static void a_consumer_that_does_not_commit_is_told_once(void **state)
{
    offset_reset(m, G, T, 0, 7);
    assert_int_equal(told(0, (struct reset_pull){7}), 7);
    assert_int_equal(told(0, (struct reset_pull){7}), SERVED);
    assert_false(offset_any_reset(m));
}

static void a_consumer_that_never_obeys_goes_on(void **state)
{
    int pulls = 0;
    offset_reset(m, G, T, 0, 7);
    while (pull_at(0, 50) != SERVED)
        assert_in_range(++pulls, 1, 100);
    assert_true(pulls > 10 && !offset_any_reset(m));
}

static void a_pop_takes_a_reset(void **state)
{
    int64_t offset = 7;
    offset_reset(m, G, T, 0, 7);
    assert_true(offset_take_reset(m, G, T, 0, -1, &offset) == RESET_TAKEN && offset == 7);
    assert_int_equal(offset_take_reset(m, G, T, 0, -1, &offset), RESET_ABSENT);
    offset_set_back(m, true, end_at_100, NULL);
    offset = 120; /* by the checkpoints in the log, after a second power failure */
    assert_true(offset_take_reset(m, G, T, 0, -1, &offset) == RESET_ABSENT && offset == 120 && !offset_any_reset(m));
}

static void a_reset_ends_with_its_offset(void **state)
{
    offset_reset(m, G, T, 2, 1);
    offset_delete_group(m, G);
    assert_false(offset_any_reset(m));
    offset_reset(m, G, T, 2, 1);
    offset_commit(m, STR_LIT("model"), T, 2, 9);
    offset_clone(m, STR_LIT("model"), G, T);
    assert_int_equal(pull_at(2, 9), SERVED);
}

static void resets_are_in_the_file(void **state)
{
    offset_reset(m, G, T, 1, 10);
    offset_reset(m, G, T, 3, 0);
    offset_start_over(m, G, STR_LIT("deleted"), 0);
    restart();
    assert_int_equal(offset_see_reset(m, G, STR_LIT("deleted"), 0).kind, RESET_NONE);
    assert_int_equal(pull_at(1, 50), 10);
    assert_int_equal(pull_at(1, 10), SERVED); /* no offset changes, only the reset */
    restart();
    assert_int_equal(pull_at(1, 50), SERVED);
    assert_int_equal(pull_at(3, 50), 0);
}

static void resets_are_in_the_journal(void **state)
{
    char group[32], path[512];
    struct stat journal;
    for (int i = 0; i < 2000; i++)
        offset_commit(m, str_make(group, (size_t)snprintf(group, sizeof group, "another-%d", i)), T, 0, 1);
    for (int64_t obeyed = 0; obeyed < 2; obeyed++) {
        offset_reset(m, G, T, 1, 10);
        assert_int_equal(offset_persist(m, &err), 0);
        offset_reset(m, G, T, 3, 5 + obeyed);
        assert_int_equal(pull_at(1, obeyed ? 10 : 50), obeyed ? SERVED : 10);
        restart();
        snprintf(path, sizeof path, "%s/consumerOffset.json.changes", dir.path);
        assert_true(stat(path, &journal) == 0 && journal.st_size > 0);
        assert_int_equal(pull_at(1, 50), obeyed ? SERVED : 10);
        assert_int_equal(pull_at(3, 50), 5 + obeyed);
    }
}

static void copy_resets(const char *text)
{
    struct arena a = {0};
    offset_copy_resets(m, STR_LIT("t1@g1"), json_parse(&a, str_from(text), &err));
    arena_free(&a);
}

static void the_resets_of_the_master_override_commits_to_a_replica(void **state)
{
    offset_commit(m, G, T, 0, 50);
    offset_commit(m, G, T, 1, 50);
    copy_resets("{\"0\":{\"limit\":20},\"1\":{\"limit\":60}}");
    offset_copy(m, G, T, 0, 20);
    offset_copy(m, G, T, 1, 20);
    assert_true(offset_query(m, G, T, 0) == 20 && offset_query(m, G, T, 1) == 50);
    offset_advance(m, G, T, 0, 50);
    assert_int_equal(offset_query(m, G, T, 0), 20);
    copy_resets("{\"-4\":{\"to\":1},\"0\":7,\"1\":{\"to\":-1},\"x\":[]}");
    assert_false(offset_any_reset(m));
}

static void a_first_pull_is_limited_until_it_obeys(void **state)
{
    offset_limit_first(m, G, T, 0, 6);
    assert_false(offset_has_reset(m, G, T, 0, 16));
    for (int i = 0; i < 2; i++)
        assert_int_equal(pull_at(0, 16), 6);
    assert_int_equal(pull_at(0, 6), SERVED);
    assert_false(offset_any_reset(m));
}

static void consumers_beyond_a_lost_end_go_back(void **state)
{
    for (int q = 0; q < 4; q++)
        offset_commit(m, G, T, q, q == 0 ? 0 : 105);
    offset_reset(m, G, T, 3, 7);
    offset_set_back(m, true, end_at_100, NULL);
    restart();
    offset_set_back(m, false, end_at_100, NULL);
    assert_true(offset_query(m, G, T, 0) == 0 && offset_query(m, G, T, 1) == 100);
    assert_true(offset_has_reset(m, G, T, 1, 101) && !offset_has_reset(m, G, T, 1, 100));
    assert_int_equal(pull_at(0, 105), 100);
    assert_int_equal(pull_at(1, 100), SERVED);
    assert_int_equal(pull_at(1, 105), SERVED); /* it has gone on from 100 */
    assert_int_equal(pull_at(2, 105), 100);
    offset_drop_limits(m, G, T);
    assert_int_equal(pull_at(2, 105), SERVED);
    assert_int_equal(pull_at(3, 105), 7);
    offset_reset(m, G, T, 3, 120);
    offset_set_back(m, false, end_at_100, NULL);
    assert_int_equal(pull_at(3, 0), 100);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, start, finish)

static void a_skip_moves_only_the_offset_that_it_has_seen(void **state)
{
    offset_commit(m, G, T, 0, 7);
    assert_false(offset_skip(m, G, T, 0, 5, 6));
    assert_int_equal(offset_query(m, G, T, 0), 7);
    assert_false(offset_any_reset(m));
    assert_true(offset_skip(m, G, T, 0, 7, 8));
    assert_false(offset_skip(m, G, T, 0, 8, 9));
    restart();
    assert_int_equal(offset_query(m, G, T, 0), 8);
    assert_true(offset_reset_is_untold(m, G, T, 0));
    assert_int_equal(told(0, (struct reset_pull){40}), 8);
    assert_false(offset_reset_is_untold(m, G, T, 0));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_reset_stays_until_a_pull_obeys),
        TEST(a_consumer_that_does_not_commit_is_told_once),
        TEST(a_consumer_that_never_obeys_goes_on),
        TEST(a_pop_takes_a_reset),
        TEST(a_skip_moves_only_the_offset_that_it_has_seen),
        TEST(a_reset_ends_with_its_offset),
        TEST(resets_are_in_the_file),
        TEST(resets_are_in_the_journal),
        TEST(the_resets_of_the_master_override_commits_to_a_replica),
        TEST(a_first_pull_is_limited_until_it_obeys),
        TEST(consumers_beyond_a_lost_end_go_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
