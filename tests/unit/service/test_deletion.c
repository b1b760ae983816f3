/* What goes with a deleted topic, and what stays. */
#include "broker/admin/group_admin.h"
#include "broker/admin/topic_admin.h"
#include "broker/group/subscription_group.h"
#include "broker/offset/consumer_offset.h"
#include "store/deletion.h"
#include "unit/service/bare_send.h"

#include <sys/wait.h>

#define ORDERS  STR_LIT("orders")
#define BILLING STR_LIT("billing")

static struct err err;
static struct refusal no;

static void delete_topic(struct str name)
{
    if (!topics_remove(bare.b, &bare_caller, &name, 1, &no))
        fail_msg("%s", no.text);
}

static void fill(const char *topic, int n)
{
    while (n--)
        bare_put(bare_topic(topic), "body", "");
}

static bool has_all(const char *topic, int n)
{
    return topic_find(bare.b->topics, str_from(topic)) && bare_count(topic, 0) == n;
}

static void test_only_its_own_retry_topics_go(void **state)
{
    static const char *const groups[] = {"audit", "billing", "shop"};
    fill("orders", 1);
    fill("eu_orders", 1);
    for (size_t i = 0; i < 3; i++)
        offset_commit(bare.b->offsets, str_from(groups[i]), ORDERS, 0, 1);
    fill("%RETRY%audit_orders", 2);
    fill("%RETRY%billing+orders", 2);
    fill("%RETRY%billing_orders", 2); /* of this group: */
    assert_non_null(group_put(bare.b->groups, &GROUP_CONFIG_DEFAULT(STR_LIT("billing_orders")), &err));
    fill("%RETRY%shop_eu_orders", 2); /* of the group shop in eu_orders, or of shop_eu in orders */
    offset_commit(bare.b->offsets, STR_LIT("shop"), STR_LIT("eu_orders"), 0, 1);
    offset_commit(bare.b->offsets, STR_LIT("shop_eu"), ORDERS, 0, 1);
    delete_topic(ORDERS);
    assert_null(topic_find(bare.b->topics, STR_LIT("%RETRY%audit_orders")));
    assert_null(topic_find(bare.b->topics, STR_LIT("%RETRY%billing+orders")));
    assert_true(has_all("%RETRY%billing_orders", 2));
    assert_true(has_all("%RETRY%shop_eu_orders", 2));
}

static void test_retries_go_although_a_failover_has_lost_the_offsets(void **state)
{
    static const char *const groups[] = {"audit", "shop", "shop_eu"};
    for (size_t i = 0; i < 3; i++)
        assert_non_null(group_put(bare.b->groups, &GROUP_CONFIG_DEFAULT(str_from(groups[i])), &err));
    fill("orders", 1);
    fill("eu_orders", 1);
    fill("%RETRY%audit_orders", 2);
    fill("%RETRY%shop_eu_orders", 2);
    fill("%RETRY%unknown_orders", 2);
    delete_topic(ORDERS);
    assert_null(topic_find(bare.b->topics, STR_LIT("%RETRY%audit_orders")));
    assert_true(has_all("%RETRY%shop_eu_orders", 2));
    assert_true(has_all("%RETRY%unknown_orders", 2));
}

/* The new master has copied the deletion with the tables, and lacks its record. The operator repeats the command. */
static void test_retries_go_although_a_failover_has_undone_a_deletion(void **state)
{
    assert_non_null(group_put(bare.b->groups, &GROUP_CONFIG_DEFAULT(STR_LIT("audit")), &err));
    fill("orders", 1);
    fill("%RETRY%audit_orders", 2);
    topic_delete(bare.b->topics, ORDERS);
    delete_topic(ORDERS);
    assert_null(topic_find(bare.b->topics, STR_LIT("%RETRY%audit_orders")));
}

/* Without the group the deletion of the topic would leave them, and a new topic would deliver them. */
static void test_retries_of_pops_go_with_the_offsets_of_their_group(void **state)
{
    const struct str group = STR_LIT("audit");
    fill("orders", 1);
    fill("%RETRY%audit_orders", 2);
    fill("%RETRY%billing_orders", 2);
    offset_commit(bare.b->offsets, group, ORDERS, 0, 1);
    assert_true(groups_remove(bare.b, &bare_caller, &group, 1, false, &no));
    assert_true(has_all("%RETRY%audit_orders", 2));
    assert_true(groups_remove(bare.b, &bare_caller, &group, 1, true, &no));
    assert_null(topic_find(bare.b->topics, STR_LIT("%RETRY%audit_orders")));
    assert_true(has_all("%RETRY%billing_orders", 2));
    assert_true(has_all("orders", 1));
}

static void test_messages_of_a_lost_topic_are_not_unused(void **state)
{
    fill("orders", 3);
    topic_delete(bare.b->topics, ORDERS);
    assert_true(unused_queues_clean(bare.b, &bare_caller, &no));
    bare_topic("orders");
    assert_true(has_all("orders", 3));
    /* An operator who names the topic gets rid of them. */
    topic_delete(bare.b->topics, ORDERS);
    delete_topic(ORDERS);
    bare_topic("orders");
    assert_true(has_all("orders", 0));
}

/* The process dies after the record of the deletion, before the offsets are saved. */
static void test_offsets_of_a_deleted_topic_skip_nothing_after_a_crash(void **state)
{
    static const struct str topics[] = {{"orders", 6}, {"idle", 4}};
    int status;
    fill("orders", 2);
    fill("idle", 2);
    offset_commit(bare.b->offsets, BILLING, topics[0], 0, 2);
    offset_commit(bare.b->offsets, BILLING, topics[1], 0, 2);
    offset_commit(bare.b->offsets, STR_LIT(OFFSET_RUN_PREFIX "0_0"), topics[0], 0, 2);
    bare_close();
    pid_t child = fork();
    if (child == 0) {
        bare_open();
        assert_int_equal(store_delete(bare.b->store, DELETION_TOPIC, topics, 2, &err), 0);
        fill("orders", 3);
        _exit(0);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    bare_open();
    assert_true(has_all("orders", 3));
    assert_int_equal(offset_query(bare.b->offsets, BILLING, topics[0], 0), 0);
    assert_int_equal(offset_query(bare.b->offsets, BILLING, topics[1], 0), -1);
    assert_int_equal(offset_query(bare.b->offsets, STR_LIT(OFFSET_RUN_PREFIX "0_0"), topics[0], 0), -1);
}

static void test_offsets_saved_after_a_deletion_survive_a_crash(void **state)
{
    int status;
    fill("orders", 2);
    bare_close();
    pid_t child = fork();
    if (child == 0) {
        bare_open();
        delete_topic(ORDERS);
        fill("orders", 3);
        offset_commit(bare.b->offsets, BILLING, ORDERS, 0, 2);
        _exit(offset_save_changes(bare.b->offsets, &err));
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    bare_open();
    assert_int_equal(offset_query(bare.b->offsets, BILLING, ORDERS, 0), 2);
}

/* Otherwise its messages would be back after a loss of power, in the next topic of this name. */
static void test_the_deletion_of_a_topic_without_offsets_is_synced(void **state)
{
    fill("orders", 2);
    delete_topic(ORDERS);
    assert_true(store_flushed(bare.b->store) > store_deleted_at(bare.b->store, ORDERS));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(test_##name, bare_setup, bare_teardown)
    const struct CMUnitTest tests[] = {
        TEST(only_its_own_retry_topics_go),
        TEST(retries_go_although_a_failover_has_lost_the_offsets),
        TEST(retries_go_although_a_failover_has_undone_a_deletion),
        TEST(retries_of_pops_go_with_the_offsets_of_their_group),
        TEST(messages_of_a_lost_topic_are_not_unused),
        TEST(offsets_of_a_deleted_topic_skip_nothing_after_a_crash),
        TEST(offsets_saved_after_a_deletion_survive_a_crash),
        TEST(the_deletion_of_a_topic_without_offsets_is_synced),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
