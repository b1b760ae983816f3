/* Table and log travel apart, and masters lose tables: a slave deletes only what was deleted. */
#include "broker/access/users.h"
#include "broker/group/subscription_group.h"
#include "broker/ha/table_origins.h"
#include "broker/topic/topic_manager.h"
#include "client/admin/broker.h"
#include "serve/ha/table_copy.h"
#include "store/deletion.h"
#include "store/queue/consumequeue.h"
#include "store/replica.h"

#include "unit/broker/broker_fixture.h"

#include <glob.h>

#define T STR_LIT("T")
#define G STR_LIT("G")

static struct fixture master, slave;
static struct client *c; /* of the master */
static struct table_copy copy;
static struct rmq_client client;
static char address[40];
static const struct net_address nobody;
static const struct caller own = {.peer = &nobody};
static struct err err;
static struct refusal no;

static void find_master(void)
{
    snprintf(address, sizeof address, "127.0.0.1:%d", broker_port(master.b));
    table_copy_begin(&copy);
    c = client_new(&master);
}

static int start(void **state)
{
    fixture_start(&master, NULL);
    fixture_start(&slave, (const char *const[]){"brokerRole", "SLAVE", "brokerId", "1", NULL});
    table_copy_init(&copy, slave.b);
    assert_int_equal(rmq_init(&client, "-", 10000, &err), 0);
    find_master();
    return 0;
}

static int stop(void **state)
{
    client_free(c);
    rmq_free(&client);
    table_copy_end(&copy);
    fixture_stop(&master);
    fixture_stop(&slave);
    return 0;
}

static void copy_settings(void)
{
    if (table_copy_settings(&copy, &client, address, &err))
        fail_msg("%s", err.text);
}

/* Does what the thread does that copies the log. */
static void copy_log(void)
{
    struct store_range r;
    int64_t at = store_log_end(slave.b->store);
    if (store_copy(master.b->store, at, 1 << 20, true, &r) != COPY_FOUND)
        return;
    struct buf log = {0};
    buf_add(&log, r.map, r.len);
    store_range_release(&r);
    if (broker_copy_log(slave.b, at, buf_str(&log), false, &err) < 0) {
        copy_settings();
        assert_int_equal(broker_copy_log(slave.b, at, buf_str(&log), true, &err), log.len);
    }
    buf_free(&log);
    assert_true(store_wait_flushed(slave.b->store, store_log_end(slave.b->store)));
}

/* Returns whether the log had reached all pages. */
static bool copy_progress(void)
{
    bool whole;
    do {
        const struct copy_id id = {.connection = atomic_load(&copy.connection)};
        if (table_copy_progress(&copy, &client, address, id, INT64_MAX, &whole, &err) ||
            table_copy_apply(&copy, &client, address, &err))
            fail_msg("%s", err.text);
    } while (copy.has_more);
    return copy.applied.serial == copy.copies;
}

static void copy_all(void)
{
    copy_log();
    copy_settings();
    assert_true(copy_progress());
    if (table_copy_deletions(&copy, &client, address, &err))
        fail_msg("%s", err.text);
}

/* Starts the master again without the files that match the pattern. */
static void restart_master_without(const char *pattern)
{
    char path[FS_PATH_SIZE];
    glob_t found;
    client_free(c);
    fixture_end(&master);
    assert_int_equal(fs_path(path, "%s/%s", master.store_conf.storePathRootDir, pattern), 0);
    assert_int_equal(glob(path, 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc; i++)
        assert_true(unlink(found.gl_pathv[i]) == 0 || fs_remove_tree(fs_real(), found.gl_pathv[i]) == 0);
    globfree(&found);
    fixture_run(&master);
    find_master();
}

static void send_some(const char *queue, int n)
{
    while (n--)
        send_message(c, "T", queue, "KEYS\x01k\x02", "body");
}

static int64_t end_of(struct fixture *f, int32_t queue)
{
    const struct cq *q = store_queue(f->b->store, T, queue, false);
    return q ? cq_max(q) : 0;
}

static void delete_topic(void)
{
    assert_int_equal(ASK(c, REQ_DELETE_TOPIC_IN_BROKER, "topic", "T"), RESP_SUCCESS);
}

/* ---- deletions ---- */

static void test_an_old_deletion_deletes_nothing(void **state)
{
    static const char replayed[] = "[{\"deleted\":\"T\"},{\"config\":{\"topicName\":\"T\",\"readQueueNums\":2}}]";
    struct rmq_changes page;
    make_topic(c, "T", "2");
    delete_topic();
    make_topic(c, "T", "2");
    send_some("0", 5);
    copy_all();
    /* Masters of older releases send it with each whole copy. */
    assert_int_equal(broker_copy_page(slave.b, COPY_TOPICS, &(struct copied_page){STR_LIT(replayed)}, &err), 0);
    copy_all();
    assert_non_null(topic_find(slave.b->topics, T));
    assert_int_equal(end_of(&slave, 0), 5);
    /* Replicas of older releases would carry it out. */
    assert_int_equal(rmq_table_changes(&client, address, REQ_GET_TOPIC_CHANGES, STR_NULL, &page, &err), 0);
    assert_true(str_find(page.items, STR_LIT("\"deleted\"")) < 0);
}

static void test_the_table_comes_after_the_new_messages(void **state)
{
    make_topic(c, "T", "2");
    send_some("0", 9);
    send_some("1", 9);
    offset_commit(master.b->offsets, G, T, 0, 9);
    copy_all();
    delete_topic();
    struct rmq_changes late;
    assert_int_equal(rmq_table_changes(&client, address, REQ_GET_TOPIC_CHANGES, STR_NULL, &late, &err), 0);
    char *items = str_dupz(late.items);
    make_topic(c, "T", "2");
    send_some("0", 5);
    copy_log();
    assert_int_equal(offset_query(slave.b->offsets, G, T, 0), -1);
    assert_int_equal(broker_copy_page(slave.b, COPY_TOPICS, &(struct copied_page){str_from(items)}, &err), 0);
    free(items);
    assert_int_equal(table_copy_deletions(&copy, &client, address, &err), 0);
    assert_int_equal(end_of(&slave, 0), 5);
    assert_int_equal(end_of(&slave, 1), 0);
}

static void make_with(const char *attributes)
{
    assert_int_equal(ASK(c, REQ_UPDATE_AND_CREATE_TOPIC, "topic", "T", "defaultTopic", "TBW102", "readQueueNums", "1",
                         "writeQueueNums", "1", "perm", "6", "topicFilterType", "SINGLE_TAG", "order", "false",
                         "attributes", attributes),
                     RESP_SUCCESS);
}

static void test_the_next_incarnation_is_of_another_type(void **state)
{
    static const char *const types[] = {"+cleanup.policy=COMPACTION", "+queue.type=BatchCQ",
                                        "+cleanup.policy=COMPACTION", "+cleanup.policy=COMPACTION",
                                        "+cleanup.policy=DELETE"};
    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
        delete_topic();
        make_with(types[i]);
        send_some("0", 2);
        if (i % 2)
            copy_settings(); /* the table comes first */
        copy_all();
        for (struct fixture *f = &master; f; f = f == &master ? &slave : NULL) {
            const struct cq *q = store_queue(f->b->store, T, 0, false);
            assert_int_equal(end_of(f, 0), 2);
            assert_int_equal(cq_is_batch(q), strstr(types[i], "BatchCQ") != NULL);
            assert_int_equal(cq_compacted(q) != NULL, strstr(types[i], "COMPACTION") != NULL);
        }
    }
}

/* Apache RocketMQ and older releases remove configuration and queues, and write no record. */
static void test_a_deletion_without_a_record(void **state)
{
    make_topic(c, "T", "2");
    send_some("0", 5);
    copy_all();
    topic_delete(master.b->topics, T);
    copy_all();
    assert_int_equal(end_of(&slave, 0), 5); /* the master still has them */
    make_topic(c, "T", "2");
    copy_all();
    topic_delete(master.b->topics, T);
    cq_delete_before(store_queue(master.b->store, T, 0, false), INT64_MAX);
    copy_all();
    assert_int_equal(end_of(&slave, 0), 0);
    assert_null(topic_find(slave.b->topics, T));
}

/* A new master lacks a retry topic that the former one has created, and has stored the first message in it. */
static void test_unconfirmed_messages_are_no_deletion(void **state)
{
    make_topic(c, "T", "2");
    make_topic(c, "Other", "1");
    send_message(c, "Other", "0", "", "confirmed");
    copy_all();
    store_confirm(master.b->store, store_log_end(master.b->store));
    store_confirm(slave.b->store, store_log_end(slave.b->store));
    send_some("0", 1);
    copy_log();
    assert_int_equal(end_of(&master, 0), 0);
    topic_delete(master.b->topics, T);
    copy_all();
    store_confirm(slave.b->store, store_log_end(slave.b->store));
    assert_int_equal(end_of(&slave, 0), 1);
}

/* ---- lost tables ---- */

static void fill(void)
{
    const struct user_info alice = {STR_LIT("alice"), STR_LIT("secret"), STR_LIT("Normal"), STR_LIT("enable")};
    make_topic(c, "T", "2");
    make_topic(c, "Idle", "3");
    make_group(c, "G");
    send_some("0", 5);
    offset_commit(master.b->offsets, G, T, 0, 4);
    assert_true(access_create_user(master.b->access, &own, &alice, &no));
    copy_all();
}

static void expect_filled(struct fixture *f)
{
    assert_int_equal(end_of(f, 0), 5);
    assert_non_null(topic_find(f->b->topics, T));
    assert_non_null(topic_find(f->b->topics, STR_LIT("Idle")));
    assert_non_null(group_known(f->b->groups, G));
    assert_int_equal(offset_query(f->b->offsets, G, T, 0), 4);
    assert_true(access_has_user(f->b->access, STR_LIT("alice")));
}

static void test_a_master_gets_lost_tables_back(void **state)
{
    static const char *const lost[] = {"config/topics.*", "config/subscriptionGroup.*", "config/consumerOffset.json*",
                                       "config/access.*", "config/*"};
    fill();
    for (size_t i = 0; i < sizeof lost / sizeof lost[0]; i++) {
        restart_master_without(lost[i]);
        copy_all();
        expect_filled(&slave);
        expect_filled(&master);
    }
    /* Afterwards a missing item is a deleted one again. */
    group_delete(master.b->groups, G);
    restart_master_without("lock");
    copy_all();
    assert_null(group_known(slave.b->groups, G));
    assert_null(group_known(master.b->groups, G));
}

/* A new machine that its master did not trust with the users has become master. */
static void test_a_master_that_never_got_the_users(void **state)
{
    fill();
    assert_true(access_delete_user(master.b->access, &own, STR_LIT("alice"), &no));
    table_origin_forget(master.b, COPY_USERS);
    restart_master_without("lock");
    copy_all();
    expect_filled(&slave);
    expect_filled(&master);
}

static void test_tables_of_another_log_are_refused(void **state)
{
    fill();
    restart_master_without("*");
    for (int grown = 0; grown < 2; grown++) {
        make_topic(c, "T", "1");
        assert_int_equal(table_copy_settings(&copy, &client, address, &err), -1);
        assert_true(atomic_load(&copy.master_log) == MASTER_LOG_FOREIGN);
        assert_int_equal(topic_find(slave.b->topics, T)->read_queues, 2);
        expect_filled(&slave);
        send_some("0", 9); /* its new log has messages at the same offsets */
    }
}

static void test_returned_items_change_nothing(void **state)
{
    static const char page[] = "[{\"deleted\":\"Idle\"},{\"config\":{\"topicName\":\"T\",\"readQueueNums\":7}},5,{}]";
    fill();
    assert_int_equal(rmq_return_table(&client, address, "topics", STR_LIT(page), &err), 0);
    assert_int_equal(topic_find(master.b->topics, T)->read_queues, 2);
    expect_filled(&master);
    assert_int_equal(rmq_return_table(&client, address, "topics", STR_LIT("{"), &err), -1);
    assert_int_equal(rmq_return_table(&client, address, "others", STR_LIT("[]"), &err), -1);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(test_##name, start, stop)
    const struct CMUnitTest tests[] = {
        TEST(an_old_deletion_deletes_nothing),         TEST(the_table_comes_after_the_new_messages),
        TEST(the_next_incarnation_is_of_another_type), TEST(a_deletion_without_a_record),
        TEST(unconfirmed_messages_are_no_deletion),    TEST(a_master_gets_lost_tables_back),
        TEST(a_master_that_never_got_the_users),       TEST(tables_of_another_log_are_refused),
        TEST(returned_items_change_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
