/* A slave's copy of its master's tables, between two brokers that speak over sockets. */
#include "broker/access/users.h"
#include "broker/admin/group_admin.h"
#include "broker/group/group_decisions.h"
#include "broker/group/request_mode.h"
#include "broker/group/subscription_group.h"
#include "broker/ha/claim_sources.h"
#include "broker/ha/claims.h"
#include "broker/life/background.h"
#include "broker/offset/consumer_offset.h"
#include "broker/offset/offsets.h"
#include "broker/saved/change_page.h"
#include "broker/topic/topic_manager.h"
#include "client/admin/broker.h"
#include "serve/ha/table_copy.h"
#include "store/deletion_int.h"
#include "store/replica.h"

#include "unit/broker/broker_fixture.h"
#include "unit/broker/pretend_role.h"
#include "unit/moving_clock.h"

#include <errno.h>

#define T STR_LIT("T")
#define G STR_LIT("G")

static struct fixture master, slave;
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
}

static int start(void **state)
{
    fixture_start(&master, NULL);
    fixture_start(&slave, NULL);
    table_copy_init(&copy, slave.b);
    assert_int_equal(rmq_init(&client, "-", 10000, &err), 0);
    find_master();
    return 0;
}

static int stop(void **state)
{
    rmq_free(&client);
    table_copy_end(&copy);
    fixture_stop(&master);
    fixture_stop(&slave);
    return 0;
}

/* Returns whether the log had reached all pages. */
static bool copy_progress(void)
{
    bool whole;
    do {
        const struct copy_id id = {.connection = atomic_load(&copy.connection), .has_settings = true};
        if (table_copy_progress(&copy, &client, address, id, INT64_MAX, &whole, &err) ||
            table_copy_apply(&copy, &client, address, &err))
            fail_msg("%s", err.text);
    } while (copy.has_more);
    return copy.applied.serial == copy.copies;
}

static void copy_all(void)
{
    if (table_copy_settings(&copy, &client, address, &err))
        fail_msg("%s", err.text);
    assert_true(copy_progress());
    assert_true(table_copy_by_pages(&copy));
}

static struct str numbered(char out[64], const char *what, int i)
{
    snprintf(out, 64, "%s-%05d", what, i);
    return str_from(out);
}

static void add_topic(struct fixture *f, struct str name)
{
    struct topic_config c = TOPIC_CONFIG_DEFAULT(name);
    if (topic_put(f->b->topics, &c, &err) == NULL)
        fail_msg("%s", err.text);
}

static bool has_topic(struct str name)
{
    return topic_find(slave.b->topics, name) != NULL;
}

/* ---- settings ---- */

/* More than fit into a page. */
static void test_many_topics_come_in_pages(void **state)
{
    enum { MANY = 8000 };
    char name[64];
    add_topic(&slave, STR_LIT("only-here"));
    for (int i = 0; i < MANY; i++)
        add_topic(&master, numbered(name, "topic", i));
    copy_all();
    for (int i = 0; i < MANY; i++)
        assert_true(has_topic(numbered(name, "topic", i)));
    assert_false(has_topic(STR_LIT("only-here")));
    /* Afterwards only changes come. */
    topic_delete(master.b->topics, numbered(name, "topic", 7));
    add_topic(&master, T);
    copy_all();
    assert_true(has_topic(T));
    assert_false(has_topic(numbered(name, "topic", 7)));
}

/* As the next master it would take that from the other brokers, if it has started without groups. */
static void test_a_slave_knows_what_administrators_have_removed(void **state)
{
    const struct str changed = STR_LIT("changed"), resumed = STR_LIT("resumed"), stray = STR_LIT("stray");
    struct group_manager *theirs = master.b->groups, *here = slave.b->groups;
    struct group_config c = GROUP_CONFIG_DEFAULT(changed);
    c.retry_max_times = 3;
    assert_true(group_put(theirs, &c, &err) && group_find(theirs, G) && group_find(here, stray));
    group_set_forbidden(theirs, resumed, T, true);
    copy_all();
    assert_false(group_is_decided(here, G, DECIDED_ALL) || group_is_decided(here, stray, DECIDED_ALL));
    assert_true(group_put(theirs, &GROUP_CONFIG_DEFAULT(changed), &err) && group_delete(theirs, G));
    group_set_forbidden(theirs, resumed, T, false);
    copy_all();
    assert_true(group_is_decided(here, changed, DECIDED_CONFIG) && !group_is_decided(here, changed, DECIDED_PAUSES));
    assert_true(group_is_decided(here, resumed, DECIDED_PAUSES) && !group_is_decided(here, resumed, DECIDED_CONFIG));
    assert_true(group_is_decided(here, G, DECIDED_CONFIG) && group_is_decided(here, G, DECIDED_MODES));
}

/* Otherwise an expiry that was removed would hide messages after a failover. */
static void test_the_last_attribute_of_a_topic_is_removed(void **state)
{
    const struct kv_pair changes[] = {{STR_LIT("+expire.after"), STR_LIT("15")},
                                      {STR_LIT("-expire.after"), STR_LIT("")}};
    for (size_t i = 0; i < 2; i++) {
        struct topic_config c = TOPIC_CONFIG_DEFAULT(T), copied;
        c.attributes = &changes[i];
        c.attribute_count = 1;
        assert_non_null(topic_put(master.b->topics, &c, &err));
        copy_all();
        assert_true(topic_config_of(slave.b->topics, T, &client.arena, &copied));
        assert_int_equal(copied.attribute_count, 1 - i);
    }
}

static bool pops(struct fixture *f, struct str topic)
{
    struct group_request_mode m = {.topic = topic, .group = STR_LIT("G")};
    return request_modes_get(f->b->request_modes, &m) && m.mode == REQUEST_MODE_POP;
}

static void put_request_mode(struct fixture *f, struct str topic, enum request_mode mode)
{
    const struct group_request_mode m = {topic, STR_LIT("G"), mode, 1};
    assert_int_equal(request_modes_put(f->b->request_modes, &m, &err), 0);
}

static void test_request_modes_come(void **state)
{
    put_request_mode(&slave, STR_LIT("only-here"), REQUEST_MODE_POP);
    put_request_mode(&master, T, REQUEST_MODE_POP);
    copy_all();
    assert_true(pops(&slave, T));
    assert_false(pops(&slave, STR_LIT("only-here")));
    put_request_mode(&master, T, REQUEST_MODE_PULL);
    put_request_mode(&master, STR_LIT("another"), REQUEST_MODE_POP);
    copy_all();
    assert_false(pops(&slave, T));
    assert_true(pops(&slave, STR_LIT("another")));
}

/* A slave's own changes are lost. They are noticed, but not at once, as clients can cause them. */
static void test_changes_of_the_slave_are_undone(void **state)
{
    add_topic(&master, T);
    copy_all();
    add_topic(&slave, STR_LIT("only-here"));
    topic_delete(slave.b->topics, T);
    clock_forward(60000);
    copy_all();
    assert_true(has_topic(T));
    assert_false(has_topic(STR_LIT("only-here")));
}

/* ---- another master ---- */

/* Asks the former slave, which is master now, for what has changed since. Returns whether it is everything. */
static bool asks_for_all(const char *next, bool *has_new)
{
    struct rmq_changes page;
    char slaves[40];
    snprintf(slaves, sizeof slaves, "127.0.0.1:%d", broker_port(slave.b));
    assert_int_equal(rmq_table_changes(&client, slaves, REQ_GET_TOPIC_CHANGES, str_from(next), &page, &err), 0);
    *has_new = str_find(page.items, STR_LIT("a-new-one")) >= 0;
    return page.whole;
}

static void test_a_new_master_knows_where_the_others_are(void **state)
{
    char former[CHANGE_PLACES_TEXT], other[CHANGE_PLACES_TEXT];
    bool has_new;
    add_topic(&master, T);
    copy_all();
    snprintf(other, sizeof other, "%s", copy.at[COPY_TOPICS].next); /* of a third broker, which stops to copy here */
    add_topic(&master, STR_LIT("U"));
    copy_all();
    broker_copy_place(master.b, COPY_TOPICS, former);
    add_topic(&slave, STR_LIT("a-new-one"));
    assert_false(asks_for_all(former, &has_new));
    assert_true(has_new);
    assert_false(asks_for_all(other, &has_new));
    assert_true(has_new);
    /* The former master has something that the new one never got. */
    add_topic(&master, STR_LIT("V"));
    broker_copy_place(master.b, COPY_TOPICS, former);
    assert_true(asks_for_all(former, &has_new));
}

/* The new master has seen no difference, so none of its changes would bring the topic back to the third broker. */
static void test_a_replica_that_has_seen_only_a_deletion_gets_everything(void **state)
{
    char other[CHANGE_PLACES_TEXT];
    bool has_new;
    add_topic(&master, STR_LIT("a-new-one"));
    copy_all();
    topic_delete(master.b->topics, STR_LIT("a-new-one"));
    broker_copy_place(master.b, COPY_TOPICS, other);
    add_topic(&master, STR_LIT("a-new-one"));
    copy_all();
    assert_true(asks_for_all(other, &has_new));
    assert_true(has_new);
}

static void test_groups_keep_their_forbidden_topics(void **state)
{
    assert_non_null(group_put(master.b->groups, &GROUP_CONFIG_DEFAULT(G), &err));
    group_set_forbidden(master.b->groups, G, T, true);
    group_set_forbidden(master.b->groups, STR_LIT("not-made-yet"), T, true);
    copy_all();
    assert_non_null(group_known(slave.b->groups, G));
    assert_null(group_known(slave.b->groups, STR_LIT("not-made-yet")));
    assert_true(group_forbidden(slave.b->groups, G, T));
    assert_true(group_forbidden(slave.b->groups, STR_LIT("not-made-yet"), T));
    group_set_forbidden(master.b->groups, G, T, false);
    copy_all();
    assert_false(group_forbidden(slave.b->groups, G, T));
    group_delete(master.b->groups, G);
    copy_all();
    assert_null(group_known(slave.b->groups, G));
}

static size_t users_of(struct fixture *f, struct arena *a, struct user_info **users)
{
    size_t n;
    assert_true(access_users(f->b->access, &own, STR_NULL, false, a, users, &n, &no));
    return n;
}

static void test_users_come_with_their_policies(void **state)
{
    const struct str pub = STR_LIT("Pub");
    const struct policy_entry entry = {STR_LIT("Topic:T"), &pub, NULL, 1, 0, STR_LIT("Allow")};
    const struct policy policy = {STR_LIT("Custom"), &entry, 1};
    const struct user_info alice = {STR_LIT("alice"), STR_LIT("secret"), STR_LIT("Normal"), STR_LIT("enable")};
    const struct user_info bob = {STR_LIT("bob"), STR_LIT("secret"), STR_LIT("Super"), STR_LIT("enable")};
    struct user_info *users;
    struct acl_info acl;
    struct arena a = {0};
    bool found;
    assert_true(access_create_user(slave.b->access, &own, &bob, &no));
    assert_true(access_create_user(master.b->access, &own, &alice, &no));
    assert_true(access_put_acl(master.b->access, &own, &(struct acl_info){STR_LIT("User:alice"), &policy, 1}, &no));
    copy_all();
    assert_int_equal(users_of(&slave, &a, &users), 1);
    assert_true(str_eq(users[0].username, alice.username) && str_eq(users[0].password, alice.password));
    assert_true(access_acl(slave.b->access, &own, STR_LIT("User:alice"), &a, &acl, &found, &no));
    assert_true(found && acl.policy_count == 1);
    assert_true(access_create_user(master.b->access, &own, &bob, &no));
    assert_true(access_delete_user(master.b->access, &own, alice.username, &no));
    copy_all();
    assert_int_equal(users_of(&slave, &a, &users), 1);
    assert_true(str_eq(users[0].username, bob.username));
    arena_free(&a);
}

/* ---- offsets ---- */

static void commit(struct fixture *f, struct str topic, int64_t offset)
{
    offset_commit(f->b->offsets, G, topic, 0, offset);
}

static int64_t offset(struct fixture *f, struct str topic)
{
    return offset_query(f->b->offsets, G, topic, 0);
}

/* The master forgets old deletions: the slave then gets everything again, and deletes what is missing there. */
static void test_a_slave_falls_behind_the_deletions(void **state)
{
    enum { MANY = 200000 };
    char name[64];
    for (int i = 0; i < 100; i++)
        commit(&master, numbered(name, "topic", i), 5);
    copy_all();
    for (int i = 0; i < 100; i += 2)
        offset_delete_topic(master.b->offsets, numbered(name, "topic", i));
    for (int i = 0; i < MANY; i++)
        commit(&master, numbered(name, "topic", 1 + i % 50 * 2), 6 + i);
    copy_all();
    for (int i = 0; i < 100; i++)
        assert_int_equal(offset(&slave, numbered(name, "topic", i)), offset(&master, numbered(name, "topic", i)));
    assert_int_equal(offset(&slave, numbered(name, "topic", 0)), -1);
}

/* The master is started again while the slave has read some pages only. */
static void test_the_master_starts_again_between_two_pages(void **state)
{
    enum { MANY = 40000 };
    char name[64];
    struct rmq_changes page;
    for (int i = 0; i < MANY; i++)
        commit(&master, numbered(name, "a-topic-with-a-longer-name", i), 5);
    assert_int_equal(rmq_table_changes(&client, address, REQ_GET_OFFSET_CHANGES, STR_NULL, &page, &err), 0);
    assert_true(page.whole && page.more);
    const struct copied_page first = {page.items, true, false};
    assert_int_equal(broker_copy_page(slave.b, COPY_CONSUMER_OFFSETS, &first, &err), 0);
    snprintf(copy.at[COPY_CONSUMER_OFFSETS].next, CHANGE_PLACES_TEXT, "%.*s", STR_ARG(page.next));
    copy.at[COPY_CONSUMER_OFFSETS].whole = true;
    rmq_forget(&client);
    for (int i = 0; i < MANY; i += 2)
        offset_delete_topic(master.b->offsets, numbered(name, "a-topic-with-a-longer-name", i));
    fixture_end(&master);
    fixture_run(&master);
    find_master();
    copy_all();
    for (int i = 0; i < MANY; i++)
        assert_int_equal(offset(&slave, numbered(name, "a-topic-with-a-longer-name", i)), i % 2 ? 5 : -1);
}

/* The slave may become master after any page. */
static void test_a_past_deletion_takes_no_offset_between_two_pages(void **state)
{
    char name[64];
    commit(&master, T, 3);
    offset_delete_topic(master.b->offsets, T);
    for (int i = 0; i < 10000; i++)
        commit(&master, numbered(name, "topic", i), 5);
    commit(&master, T, 1);
    copy_all();
    for (struct change_page p = {.more = true}; p.more;) {
        struct buf text = {0};
        p.max = 1000;
        offset_write_page(master.b->offsets, &p, &text);
        const struct copied_page page = {buf_str(&text), p.whole, !p.more};
        assert_int_equal(broker_copy_page(slave.b, COPY_CONSUMER_OFFSETS, &page, &err), 0);
        buf_free(&text);
        assert_int_equal(offset(&slave, T), 1);
    }
}

/* Consumers have committed to the slave. What the master does not take over, the slave gives up. */
static void test_the_master_decides_about_offsets_of_the_slave(void **state)
{
    add_topic(&master, T);
    add_topic(&master, STR_LIT("U"));
    assert_non_null(group_put(master.b->groups, &GROUP_CONFIG_DEFAULT(G), &err));
    commit(&master, T, 0);
    copy_all();
    commit(&slave, T, 7);               /* beyond the end of the queue */
    commit(&slave, STR_LIT("U"), 0);    /* new to the master */
    commit(&slave, STR_LIT("gone"), 3); /* a topic that it does not have */
    copy_all();
    assert_int_equal(offset(&slave, T), 0);
    assert_int_equal(offset(&master, STR_LIT("U")), 0);
    assert_int_equal(offset(&slave, STR_LIT("gone")), -1);
}

static void test_the_start_time_tells_a_lost_offset_from_a_deleted_one(void **state)
{
    const struct str deleted = STR_LIT("deleted"), groups[] = {G, deleted};
    for (size_t i = 0; i < 2; i++) {
        offset_copy(slave.b->offsets, groups[i], T, 1, 7);
        offset_note_start(slave.b->offsets, groups[i], T, 1000);
        offset_commit(master.b->offsets, groups[i], T, 0, 5);
    }
    offset_note_start(master.b->offsets, G, T, 1000);
    copy_all();
    assert_int_equal(offset_query(slave.b->offsets, G, T, 1), 7);
    assert_int_equal(offset_query(slave.b->offsets, deleted, T, 1), -1);
}

/* ---- pages that wait for the log ---- */

/* Returns the end of the master's log. */
static int64_t send_one(void)
{
    struct client *c = client_new(&master);
    make_topic(c, "T", "1");
    send_message(c, "T", "0", "", "one");
    client_free(c);
    return store_log_end(master.b->store);
}

static void copy_log(int64_t to)
{
    struct store_range log;
    int64_t at = store_log_end(slave.b->store);
    assert_int_equal(store_copy(master.b->store, at, (size_t)(to - at), true, &log), COPY_FOUND);
    struct buf bytes = {0};
    buf_add(&bytes, log.map, log.len);
    store_range_release(&log);
    assert_int_equal(broker_copy_log(slave.b, at, buf_str(&bytes), true, &err), to - at);
    assert_true(store_wait_flushed(slave.b->store, to));
    buf_free(&bytes);
}

/* Has the slave hold a page with this offset. Returns the end of the log that it waits for. */
static int64_t hold_offset(int64_t committed)
{
    int64_t end = send_one();
    commit(&master, T, committed);
    assert_int_equal(table_copy_settings(&copy, &client, address, &err), 0);
    assert_false(copy_progress());
    return end;
}

static int64_t offset_at(int64_t log_end)
{
    copy_log(log_end);
    assert_int_equal(table_copy_apply(&copy, &client, address, &err), 0);
    return offset(&slave, T);
}

static void test_each_page_is_applied_with_its_log_however_late(void **state)
{
    int64_t first = hold_offset(1), second = hold_offset(2);
    clock_forward(600000);
    add_topic(&master, STR_LIT("new"));
    int64_t third = hold_offset(3);
    assert_true(has_topic(STR_LIT("new")));
    assert_int_equal(offset(&slave, T), -1);
    assert_int_equal(offset_at(first), 1);
    assert_int_equal(offset_at(second), 2);
    assert_false(copy.keeps_up);
    assert_int_equal(offset_at(third), 3);
}

/* As from Java's masters. */
static void test_whole_tables_are_held_like_pages(void **state)
{
    atomic_store(&copy.serves, SERVES_WHOLE);
    assert_non_null(group_put(master.b->groups, &GROUP_CONFIG_DEFAULT(G), &err));
    int64_t first = hold_offset(0), second = hold_offset(1);
    assert_int_equal(offset_at(first), 0);
    assert_int_equal(offset_at(second), 1);
    commit(&slave, T, 2);
    assert_true(copy_progress());
    assert_int_equal(offset(&master, T), 2);
    assert_int_equal(offset(&slave, T), 2);
}

static void test_a_late_page_lacks_only_what_was_deleted(void **state)
{
    const struct str other = STR_LIT("other"), gone = STR_LIT("gone");
    commit(&master, other, 5);
    offset_commit(master.b->offsets, gone, other, 0, 5);
    hold_offset(1);
    assert_int_equal(store_delete(master.b->store, DELETION_TOPIC, &T, 1, &err), 0);
    assert_int_equal(store_delete(master.b->store, DELETION_GROUP, &gone, 1, &err), 0);
    assert_int_equal(offset_at(store_log_end(master.b->store)), -1);
    assert_int_equal(offset_query(slave.b->offsets, gone, other, 0), -1);
    assert_int_equal(offset(&slave, other), 5);
}

static void note_claim(void *held, const struct claim *c)
{
    if (c->kind == CLAIM_HOLDS)
        *(int64_t *)held = c->offset;
}

/* Returns -1 if the slave does not know the claims. */
static int64_t held_on_slave(void)
{
    int64_t held = INT64_MAX;
    return claims_each(slave.b, T, note_claim, &held) == OFFSETS_KNOWN ? held : -1;
}

/* As when it lacks room for the log. */
static void test_a_slave_that_stays_behind_learns_what_is_read(void **state)
{
    send_one();
    assert_int_equal(offset_at(hold_offset(0)), 0);
    background_stop(slave.b);
    pretend_role(slave.b, ROLE_SLAVE);
    assert_int_equal(held_on_slave(), 0);
    hold_offset(3);
    clock_forward(CLAIMS_FRESH_MS);
    assert_int_equal(held_on_slave(), -1);
    assert_int_equal(table_copy_preview(&copy, &client, address, &err), 0);
    assert_int_equal(held_on_slave(), 2); /* the end of its own queue */
    assert_int_equal(offset(&slave, T), 0);
    clock_forward(CLAIMS_FRESH_MS);
    assert_int_equal(held_on_slave(), -1);
    pretend_role(slave.b, ROLE_ASYNC_MASTER);
}

static void test_marks_are_copied_with_the_offsets(void **state)
{
    assert_int_equal(offset_at(hold_offset(0)), 0);
    assert_non_null(group_find(master.b->groups, G));
    copy_all();
    assert_int_equal(held_on_slave(), 0);
    assert_true(groups_remove(master.b, &own, &G, 1, false, &no));
    copy_all();
    assert_int_equal(offset(&slave, T), 0);
    assert_int_equal(held_on_slave(), INT64_MAX);
}

static void test_a_group_leaves_a_topic_with_the_log(void **state)
{
    const struct str other = STR_LIT("other");
    commit(&master, other, 5);
    assert_int_equal(offset_at(hold_offset(1)), 1);
    hold_offset(2);
    assert_true(group_leave_topic(master.b, &own, G, T, &no));
    assert_int_equal(offset_at(store_log_end(master.b->store)), -1);
    assert_int_equal(offset(&slave, other), 5);
}

/* Does what store_take does after it has appended the record. */
static void *delete_late(void *unused)
{
    usleep(500 * 1000);
    offset_delete_group(slave.b->offsets, G);
    atomic_store(&slave.b->store->deletions->taking, 0);
    return NULL;
}

/* The slave's log is as long as the master's before its last record is applied. */
static void test_a_deletion_does_not_remove_the_offsets_that_follow_it(void **state)
{
    pthread_t deleter;
    assert_int_equal(store_delete(master.b->store, DELETION_GROUP, &G, 1, &err), 0);
    commit(&master, T, 5);
    copy_log(store_log_end(master.b->store));
    atomic_store(&slave.b->store->deletions->taking, 1);
    assert_int_equal(pthread_create(&deleter, NULL, delete_late, NULL), 0);
    bool whole = copy_progress();
    pthread_join(deleter, NULL);
    assert_true(whole);
    assert_int_equal(offset(&slave, T), 5);
}

/* The next master may have other messages at these offsets of the log. */
static void test_pages_of_a_former_connection_are_asked_for_again(void **state)
{
    int64_t end = hold_offset(1);
    find_master();
    assert_int_equal(offset_at(end), -1);
    copy_all();
    assert_int_equal(offset(&slave, T), 1);
}

static void test_a_new_master_has_the_pages_that_its_log_has_reached(void **state)
{
    int64_t first = hold_offset(1), second = hold_offset(2);
    copy_log(first);
    table_copy_stop(&copy);
    assert_int_equal(offset(&slave, T), 1);
    copy_log(second); /* as if it were its own */
    table_copy_stop(&copy);
    assert_int_equal(offset(&slave, T), 1);
}

static void test_no_page_is_asked_for_without_room(void **state)
{
    const size_t others = 1 << 30;
    int64_t first = hold_offset(1);
    copy.held_bytes += others;
    int64_t second = hold_offset(2);
    copy.held_bytes -= others;
    assert_int_equal(offset_at(first), 1);
    assert_int_equal(offset_at(second), 1);
    copy_all();
    assert_int_equal(offset(&slave, T), 2);
}

/* The offsets rely on records that only the former master has, such as checkpoints of pops. */
static void test_the_last_copy_needs_the_whole_log(void **state)
{
    struct client *c = client_new(&master);
    make_topic(c, "T", "1");
    send_message(c, "T", "0", "", "not replicated");
    client_free(c);
    commit(&master, T, 1);
    table_copy_stop(&copy);
    assert_int_equal(table_copy_last(&copy, &client, address, &err), -1);
    assert_int_equal(err.code, ESTALE);
    assert_int_equal(offset(&slave, T), -1);
}

static void test_offsets_of_an_acting_slave_end_with_the_queue(void **state)
{
    struct client *c = client_new(&master);
    make_topic(c, "T", "1");
    send_message(c, "T", "0", "", "one");
    client_free(c);
    assert_int_equal(
        broker_take_back(master.b, COPY_CONSUMER_OFFSETS, STR_LIT("{\"offsetTable\":{\"T@G\":{0:5}}}"), &err), 0);
    assert_int_equal(offset(&master, T), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_many_topics_come_in_pages, start, stop),
        cmocka_unit_test_setup_teardown(test_the_last_attribute_of_a_topic_is_removed, start, stop),
        cmocka_unit_test_setup_teardown(test_request_modes_come, start, stop),
        cmocka_unit_test_setup_teardown(test_changes_of_the_slave_are_undone, start, stop),
        cmocka_unit_test_setup_teardown(test_a_new_master_knows_where_the_others_are, start, stop),
        cmocka_unit_test_setup_teardown(test_a_replica_that_has_seen_only_a_deletion_gets_everything, start, stop),
        cmocka_unit_test_setup_teardown(test_groups_keep_their_forbidden_topics, start, stop),
        cmocka_unit_test_setup_teardown(test_a_slave_knows_what_administrators_have_removed, start, stop),
        cmocka_unit_test_setup_teardown(test_users_come_with_their_policies, start, stop),
        cmocka_unit_test_setup_teardown(test_a_slave_falls_behind_the_deletions, start, stop),
        cmocka_unit_test_setup_teardown(test_the_master_starts_again_between_two_pages, start, stop),
        cmocka_unit_test_setup_teardown(test_a_past_deletion_takes_no_offset_between_two_pages, start, stop),
        cmocka_unit_test_setup_teardown(test_the_master_decides_about_offsets_of_the_slave, start, stop),
        cmocka_unit_test_setup_teardown(test_the_start_time_tells_a_lost_offset_from_a_deleted_one, start, stop),
        cmocka_unit_test_setup_teardown(test_a_deletion_does_not_remove_the_offsets_that_follow_it, start, stop),
        cmocka_unit_test_setup_teardown(test_each_page_is_applied_with_its_log_however_late, start, stop),
        cmocka_unit_test_setup_teardown(test_whole_tables_are_held_like_pages, start, stop),
        cmocka_unit_test_setup_teardown(test_a_slave_that_stays_behind_learns_what_is_read, start, stop),
        cmocka_unit_test_setup_teardown(test_a_group_leaves_a_topic_with_the_log, start, stop),
        cmocka_unit_test_setup_teardown(test_marks_are_copied_with_the_offsets, start, stop),
        cmocka_unit_test_setup_teardown(test_a_late_page_lacks_only_what_was_deleted, start, stop),
        cmocka_unit_test_setup_teardown(test_pages_of_a_former_connection_are_asked_for_again, start, stop),
        cmocka_unit_test_setup_teardown(test_a_new_master_has_the_pages_that_its_log_has_reached, start, stop),
        cmocka_unit_test_setup_teardown(test_no_page_is_asked_for_without_room, start, stop),
        cmocka_unit_test_setup_teardown(test_the_last_copy_needs_the_whole_log, start, stop),
        cmocka_unit_test_setup_teardown(test_offsets_of_an_acting_slave_end_with_the_queue, start, stop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
