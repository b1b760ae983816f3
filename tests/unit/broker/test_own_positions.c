/* Positions that consumers have committed to a slave, which its master has to get. */
#include "unit/broker/broker_fixture.h"

#include "broker/ha/copying.h"
#include "broker/offset/consumer_offset.h"

#define G STR_LIT("shop")
#define T STR_LIT("orders")

static char given[200];
static bool answers;

static bool give(void *arg, const struct own_offset *o)
{
    size_t at = strlen(given);
    snprintf(given + at, sizeof given - at, "%.*s@%.*s:%d=%lld ", STR_ARG(o->topic), STR_ARG(o->group), o->queue_id,
             (long long)o->offset);
    return answers;
}

static size_t give_to(struct fixture *f, const char *masters)
{
    given[0] = '\0';
    return own_positions_give(f->b, str_from(masters), give, NULL);
}

static void copy(struct fixture *f, const char *masters)
{
    struct err err;
    if (broker_copy_table(f->b, COPY_CONSUMER_OFFSETS, str_from(masters), &err))
        fail_msg("%s", err.text);
}

static void commit(struct fixture *f, int32_t queue_id, int64_t offset)
{
    offset_commit(f->b->offsets, G, T, queue_id, offset);
}

static int64_t position(struct fixture *f, int32_t queue_id)
{
    return offset_query(f->b->offsets, G, T, queue_id);
}

static void test_only_what_is_new_and_ahead_is_given(void **state)
{
    static const char masters[] = "{\"offsetTable\":{\"orders@shop\":{\"0\":10,\"1\":90,\"2\":5}}}";
    struct fixture f;
    answers = true;
    fixture_start(&f, NULL);
    commit(&f, 0, 10);
    commit(&f, 1, 10);
    commit(&f, 2, 70); /* the master was set back since: it decides */
    offset_follow(f.b->offsets);
    assert_int_equal(give_to(&f, masters), 0);
    commit(&f, 0, 150);
    commit(&f, 1, 20); /* the master is further */
    commit(&f, 3, 7);  /* it does not know that queue */
    assert_int_equal(give_to(&f, masters), 2);
    assert_string_equal(given, "orders@shop:0=150 orders@shop:3=7 ");
    assert_int_equal(give_to(&f, masters), 0);
    fixture_stop(&f);
}

/* The first copy failed after it had taken the positions. Then another master set the group back. */
static void test_what_was_copied_is_not_given(void **state)
{
    static const char next[] = "{\"offsetTable\":{\"orders@shop\":{\"0\":4,\"1\":4}}}";
    struct fixture f;
    fixture_start(&f, NULL);
    copy(&f, "{\"offsetTable\":{\"orders@shop\":{\"0\":13,\"1\":13}}}");
    assert_int_equal(give_to(&f, next), 0);
    commit(&f, 1, 14);
    assert_int_equal(give_to(&f, next), 1);
    assert_string_equal(given, "orders@shop:1=14 ");
    fixture_stop(&f);
}

/* A consumer commits while the master's table, which is older, is on its way. */
static void test_a_copy_does_not_undo_a_commit(void **state)
{
    static const char masters[] = "{\"offsetTable\":{\"orders@shop\":{\"0\":4,\"1\":9}}}";
    struct fixture f;
    answers = false;
    fixture_start(&f, NULL);
    commit(&f, 0, 7);
    commit(&f, 1, 7);
    copy(&f, masters);
    assert_int_equal(position(&f, 0), 7);
    assert_int_equal(position(&f, 1), 9);
    assert_int_equal(give_to(&f, masters), 1);
    assert_int_equal(give_to(&f, masters), 1); /* it did not answer */
    answers = true;
    assert_int_equal(give_to(&f, masters), 1);
    copy(&f, masters); /* it did, and knows better */
    assert_int_equal(position(&f, 0), 4);
    fixture_stop(&f);
}

/* The log was cut, and the master has other messages at the offsets of queue 1. */
static void test_only_offsets_within_the_log_are_given_after_a_cut(void **state)
{
    struct fixture f;
    struct own_offset all[] = {{G, T, 0, 1}, {G, T, 1, 1}};
    answers = true;
    fixture_start(&f, NULL);
    struct client *c = client_new(&f);
    make_topic(c, "orders", "2");
    send_message(c, "orders", "0", "", "one");
    client_free(c);
    copy(&f, "{\"offsetTable\":{\"orders@shop\":{\"0\":1,\"1\":1}}}");
    own_positions_restore(f.b, &(struct own_positions){.all = all, .count = 2});
    assert_int_equal(give_to(&f, "{\"offsetTable\":{}}"), 1);
    assert_string_equal(given, "orders@shop:0=1 ");
    fixture_stop(&f);
}

/* The slave has missed the deletion of the group, and the new group has not read queue 0 yet. */
static void test_a_queue_that_the_master_lacks_loses_its_offset(void **state)
{
    struct fixture f;
    struct err err;
    fixture_start(&f, NULL);
    copy(&f, "{\"offsetTable\":{\"orders@shop\":{\"0\":13,\"1\":13}}}");
    assert_int_equal(offset_save_changes(f.b->offsets, &err), 0);
    commit(&f, 3, 7);
    copy(&f, "{\"offsetTable\":{\"orders@shop\":{\"1\":2,\"2\":5}}}");
    assert_int_equal(offset_save_changes(f.b->offsets, &err), 0);
    struct offset_manager *saved = offset_manager_new(f.b->config_dir, false);
    assert_int_equal(offset_manager_load(saved, &err), 0);
    const int64_t expected[] = {-1, 2, 5, 7};
    for (int32_t id = 0; id < 4; id++) {
        assert_int_equal(position(&f, id), expected[id]);
        assert_int_equal(offset_query(saved, G, T, id), expected[id]);
    }
    offset_manager_free(saved);
    fixture_stop(&f);
}

static void test_a_group_that_an_operator_has_moved_stays_there(void **state)
{
    struct fixture f;
    struct buf table = {0};
    struct jw w = jw_to(&table);
    fixture_start(&f, NULL);
    commit(&f, 0, 50);
    offset_advance(f.b->offsets, G, T, 0, 40); /* late */
    assert_int_equal(position(&f, 0), 50);
    offset_advance(f.b->offsets, G, T, 0, 60);
    assert_int_equal(position(&f, 0), 60);
    offset_note_operator(f.b->offsets, G, T);
    offset_reset(f.b->offsets, G, T, 0, 10);
    offset_advance(f.b->offsets, G, T, 0, 61);
    assert_int_equal(position(&f, 0), 10);
    offset_write_json(f.b->offsets, &w, NULL);
    fixture_stop(&f);

    fixture_start(&f, NULL); /* a slave, which is master later */
    commit(&f, 0, 62);
    buf_add_byte(&table, '\0');
    copy(&f, (const char *)table.data);
    assert_int_equal(position(&f, 0), 10);
    offset_advance(f.b->offsets, G, T, 0, 61);
    assert_int_equal(position(&f, 0), 10);
    buf_free(&table);
    fixture_stop(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_what_is_new_and_ahead_is_given),
        cmocka_unit_test(test_what_was_copied_is_not_given),
        cmocka_unit_test(test_a_copy_does_not_undo_a_commit),
        cmocka_unit_test(test_only_offsets_within_the_log_are_given_after_a_cut),
        cmocka_unit_test(test_a_queue_that_the_master_lacks_loses_its_offset),
        cmocka_unit_test(test_a_group_that_an_operator_has_moved_stays_there),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
