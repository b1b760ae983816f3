/* Where groups begin that have no offset here, but may have begun on other brokers. */
#include "broker/admin/group_admin.h"
#include "broker/admin/leaving.h"
#include "broker/admin/new_queues.h"
#include "broker/admin/purge.h"
#include "broker/admin/topic_admin.h"
#include "broker/admin/topic_starts.h"
#include "broker/group/request_mode.h"
#include "broker/offset/consumer_offset.h"
#include "broker/offset/offsets.h"
#include "broker/pull/pull.h"
#include "broker/topic/topic_unasked.h"

#include "unit/service/bare_broker.h"

#define T    STR_LIT("T")
#define U    STR_LIT("U")
#define SHOP STR_LIT("shop")

enum { MINUTE_MS = 60000, HOUR_MS = 60 * MINUTE_MS, CHOOSES = -1 };

static struct refusal no;
/* The other broker. */
static struct other {
    int64_t left_ms; /* 0: it runs */
    bool refuses;
    struct group_start shop;
    struct str name;
    struct topic_config *config;
    int requests;
    void (*meanwhile)(void);
} other;

static bool ask(void *arg, struct arena *a, struct start_inquiry *q)
{
    q->gap_ms = other.left_ms && clock_wall_ms() - other.left_ms < q->away_ms ? other.left_ms : 0;
    q->members = q->gap_ms ? 2 : 3;
    other.requests += q->count > 0;
    if (other.refuses && q->count)
        err_fill(&q->refusal, 1, "refused");
    for (size_t i = 0; other.left_ms == 0 && !other.refuses && i < q->count; i++) {
        struct topic_starts *t = &q->topics[i];
        t->starts = other.shop.ms && (str_is_null(q->group) || str_eq(q->group, SHOP)) ? &other.shop : NULL;
        t->config = t->wants_config && other.config ? arena_alloc(a, sizeof *t->config) : NULL;
        if (t->config) {
            *t->config = *other.config;
            t->config->name = t->name;
            t->modes = arena_alloc(a, sizeof *t->modes);
            t->modes[t->mode_count++] = (struct group_request_mode){t->name, SHOP, REQUEST_MODE_POP};
        }
        t->brokers = &other.name;
        t->broker_count = 1;
    }
    void (*fn)(void) = other.meanwhile;
    other.meanwhile = NULL;
    if (fn)
        fn();
    return true;
}

static void pass(int64_t ms)
{
    clock_forward(ms);
    while (new_topics_step(bare.b) == 0)
        ;
}

static void join(void)
{
    broker_set_cluster(bare.b, &(struct broker_cluster){.ask_starts = ask});
    new_topics_ask_all(bare.b);
}

static void restart(void)
{
    bare_close();
    bare_open();
    AWAIT(cq_min(store_queue(bare.b->store, T, 0, false)) > 0); /* the purge is looked up again */
    join();
}

static bool update(struct str topic, const char *key, const char *value)
{
    const struct kv_pair pair = {str_from(key), str_from(value)};
    const struct topic_config c = {
        topic, 1, 1, PERM_READ | PERM_WRITE, .attributes = &pair, .attribute_count = key != NULL};
    return topics_update_in_cluster(bare.b, &bare_caller, &c, 1, &no);
}

/* Messages 1 to 3 are 3 to 1 hours old. The purge makes the queue one in which new consumers choose where they begin. */
static void fill_topic(void)
{
    struct purge_counts counts;
    bare_put(bare_topic("T"), "purged", "");
    assert_true(topic_purge(bare.b, &bare_caller, &(struct purge_order){.topic = T}, false, &counts, &no));
    for (int i = 0; i < 3; i++) {
        bare_put(bare_topic("T"), "kept", "");
        pass(HOUR_MS);
    }
}

/* The topic has had its first group. */
static void add_topic(void)
{
    assert_true(update(T, NULL, NULL));
    group_start_settle(bare.b, STR_NULL, bare_topic("T"), CLAIM_LATER);
    fill_topic();
}

static int setup(void **state)
{
    other = (struct other){.shop.group = SHOP, .name = STR_LIT("a")};
    bare_start((const char *const[]){"namesrvAddr", "127.0.0.1:1", NULL});
    join();
    return 0;
}

static int64_t ago(int64_t minutes)
{
    return clock_wall_ms() - minutes * MINUTE_MS;
}

static int64_t told(const char *group)
{
    int64_t offset;
    clock_forward(10000); /* earlier results are forgotten */
    if (consumer_offset_get(bare.b, &bare_caller, &(struct offset_place){str_from(group), T, 0}, true, &offset, &no))
        return offset;
    assert_int_equal(no.code, REFUSED_QUERY_NOT_FOUND);
    return CHOOSES;
}

/* Returns where a consumer continues that would choose this offset. */
static int64_t begin_of(const char *group, int64_t chosen)
{
    int64_t offset = told(group);
    if (offset != CHOOSES)
        return offset;
    const struct pending_reset reset =
        offset_reset_for_pull(bare.b->offsets, str_from(group), T, 0, &(struct reset_pull){chosen});
    return reset.kind == RESET_NONE ? chosen : reset.offset;
}

static void a_group_gets_what_was_stored_since_it_began_elsewhere(void **state)
{
    add_topic();
    other.shop.ms = ago(150);
    assert_int_equal(begin_of("shop", 4), 2);
    assert_int_equal(begin_of("shop", 1), 1);
    assert_int_equal(begin_of("new", 4), 4);
    other.shop.ms = 0;
    assert_true(groups_remove(bare.b, &bare_caller, &SHOP, 1, true, &no));
    assert_int_equal(begin_of("shop", 4), 4);
}

static void the_first_group_gets_all_messages_also_while_a_broker_is_missing(void **state)
{
    assert_true(update(T, NULL, NULL));
    fill_topic();
    restart();
    other.left_ms = ago(1);
    assert_int_equal(begin_of("first", 4), 1);
    other.left_ms = 0;
    pass(MINUTE_MS);
    restart();
    pass(MINUTE_MS);
    assert_int_equal(begin_of("later", 4), 4);
    assert_int_equal(begin_of("first", 4), 1);
}

struct lite_pull {
    struct pull_op op;
    struct pull_args args;
    struct pull_result result;
};

static void pull_done(struct broker_loop *bl, struct pull_op *op, const struct pull_result *r)
{
    LIST_ENTRY(op, struct lite_pull, op)->result = *r;
}

static bool pull_is_alive(struct pull_op *op)
{
    return true;
}

static void start_pull(struct broker_loop *bl, void *arg)
{
    static const struct pull_face face = {pull_done, pull_is_alive};
    struct lite_pull *p = arg;
    p->op.face = &face;
    assert_true(pull_start(bl, &bare_caller, &p->args, &p->op, &no));
}

/* Returns where a consumer continues that pulls at the end of the queue without asking for an offset. */
static int64_t after_pull(const char *group, bool lite)
{
    struct lite_pull p;
    do {
        p = (struct lite_pull){
            .args = {.group = str_from(group), .topic = T, .offset = 4, .has_expression = true, .lite = lite}};
        on_loop(start_pull, &p);
    } while (group_starts_step(bare.b));
    assert_int_not_equal(p.result.status, PULL_RETRY_IMMEDIATELY);
    return p.result.next_offset;
}

static void a_first_pull_is_set_back_after_a_restart_too(void **state)
{
    add_topic();
    other.shop.ms = ago(150);
    assert_int_equal(told("shop"), CHOOSES);
    restart();
    assert_int_equal(after_pull("shop", true), 2);
    assert_int_equal(after_pull("new", true), 4);
    other.left_ms = ago(1); /* the start time was saved here */
    restart();
    assert_int_equal(after_pull("shop", true), 2);
    assert_int_equal(after_pull("new", true), 4);
    restart();
    assert_int_equal(after_pull("shop", false), 4); /* the old pull API manages its offsets */
}

static void the_first_offset_of_a_pull_comes_from_the_log(void **state)
{
    struct lite_pull committing = {.args = {.group = STR_LIT("mail"),
                                            .topic = T,
                                            .offset = 4,
                                            .has_expression = true,
                                            .commit = true,
                                            .commit_offset = 4}};
    add_topic();
    assert_int_equal(told("shop"), CHOOSES);
    assert_int_equal(after_pull("shop", true), 4);
    on_loop(start_pull, &committing);
    bare_put(bare_topic("T"), "owed", "");
    bare_close();
    for (int i = 0; i < 2; i++) {
        char path[400];
        snprintf(path, sizeof path, "%s/config/consumerOffset.json%s", bare.dir.path, i ? ".bak" : "");
        unlink(path);
    }
    bare_open();
    assert_int_equal(told("shop"), 4);
    assert_int_equal(told("mail"), 4);
}

static void a_lite_consumer_begins_in_a_queue_that_was_never_written(void **state)
{
    struct lite_pull p = {.args = {.group = SHOP, .topic = T, .has_expression = true, .lite = true}};
    assert_true(update(T, NULL, NULL));
    assert_int_equal(told("shop"), 0);
    on_loop(start_pull, &p);
    assert_true(offset_start_time(bare.b->offsets, SHOP, T));
}

static void a_group_that_was_deleted_once_takes_only_a_later_start_time(void **state)
{
    add_topic();
    offset_commit(bare.b->offsets, SHOP, T, 0, 4);
    assert_true(groups_remove(bare.b, &bare_caller, &SHOP, 1, true, &no));
    other.shop.ms = ago(1);
    restart();
    pass(MINUTE_MS);
    assert_false(offset_start_time(bare.b->offsets, SHOP, T));
    other.shop.ms = clock_wall_ms();
    restart();
    pass(0);
    assert_int_equal(offset_start_time(bare.b->offsets, SHOP, T), other.shop.ms);
}

static bool add_starts(struct str topic, const char *ages)
{
    struct arena a = {0};
    bool done = topic_starts_add(bare.b, &bare_caller, topic, json_parse_own(&a, str_from(ages), NULL), &no);
    arena_free(&a);
    return done;
}

static void start_times_outlive_the_broker_that_the_topic_leaves(void **state)
{
    add_topic();
    assert_true(add_starts(T, "{\"a.b\":1,\"shop\":9000000,\"old\":9223372036854775807}"));
    assert_false(add_starts(T, "{\"any\":-1}") || add_starts(U, "{}"));
    restart();
    assert_int_equal(begin_of("shop", 4), 2);
    assert_int_equal(begin_of("old", 4), 1);
    assert_int_equal(begin_of("any", 4), 4);
}

static void a_broker_that_refuses_the_request_may_know_any_group(void **state)
{
    add_topic();
    other.refuses = true;
    restart();
    pass(HOUR_MS);
    bare_put(bare_topic("T"), "recent", "");
    assert_int_equal(begin_of("any", 5), 4);
    assert_false(topic_find(bare.b->topics, T)->unsure_ms);
    assert_true(update(U, NULL, NULL));
    pass(HOUR_MS);
    assert_true(topic_find(bare.b->topics, U)->unsure_ms);
    other.refuses = false;
    pass(MINUTE_MS);
    assert_false(topic_find(bare.b->topics, U)->unsure_ms);
}

static void a_broker_that_has_just_left_may_know_any_group(void **state)
{
    add_topic();
    bare_put(bare_topic("T"), "recent", "");
    pass(MINUTE_MS);
    other.left_ms = clock_wall_ms();
    assert_int_equal(begin_of("any", 5), 4);
    pass(HOUR_MS);
    assert_int_equal(begin_of("later", 5), 5);
}

static void no_group_is_new_until_all_brokers_have_responded(void **state)
{
    other.left_ms = other.shop.ms = ago(1);
    add_topic();
    assert_int_equal(other.requests, 1);
    assert_int_equal(told("any"), 1);
    restart();
    pass(HOUR_MS);
    assert_int_equal(told("any"), 1);
    other.left_ms = 0;
    pass(MINUTE_MS);
    assert_int_equal(offset_query(bare.b->offsets, SHOP, T, 0), 1);
    assert_int_equal(begin_of("any", 4), 4);
    restart();
    assert_int_equal(offset_start_time(bare.b->offsets, SHOP, T), other.shop.ms);
}

/* Its unread messages keep the topic in any case. */
static bool stays_for_a_missing_broker(void)
{
    assert_false(topic_leave(bare.b, &bare_caller, T, STR_LIT(""), (struct remains_consent){0}, &no));
    return strstr(no.text, "missing broker") != NULL;
}

static void a_broker_that_stays_away_is_given_up_after_the_retention(void **state)
{
    other.left_ms = ago(60 * 68);
    add_topic();
    assert_int_equal(told("any"), 1);
    pass(2LL * HOUR_MS);
    assert_int_equal(begin_of("any", 4), 4);
    assert_false(stays_for_a_missing_broker());
}

static void the_topic_leaves_only_after_an_operator_has_given_up(void **state)
{
    other.left_ms = ago(1);
    add_topic();
    assert_true(stays_for_a_missing_broker());
    assert_true(update(T, "-local.unasked", ""));
    assert_false(stays_for_a_missing_broker());
}

static void the_attribute_of_an_older_release_counts_until_its_broker_responds(void **state)
{
    char value[64];
    add_topic();
    snprintf(value, sizeof value, "%lld/b/?c", (long long)ago(200));
    assert_int_equal(topic_set_local(bare.b->topics, T, "local.unasked", NULL, str_from(value), &(struct err){0}), 0);
    restart();
    pass(MINUTE_MS);
    assert_int_equal(told("any"), 1);
    other.name = STR_LIT("b");
    other.shop.ms = ago(1);
    pass(MINUTE_MS);
    assert_int_equal(offset_query(bare.b->offsets, SHOP, T, 0), 0);
    assert_int_equal(topic_unasked_since(bare.b->topics, T), 0);
    assert_int_equal(begin_of("any", 4), 4);
}

static void create_anew(void)
{
    assert_true(topics_remove(bare.b, &bare_caller, &T, 1, &no));
    other.left_ms = ago(1);
    assert_true(update(T, NULL, NULL));
}

static void responses_do_not_count_for_a_later_topic_of_that_name(void **state)
{
    add_topic();
    other.shop.ms = ago(1);
    other.meanwhile = create_anew;
    join();
    pass(0);
    assert_true(topic_find(bare.b->topics, T)->unsure_ms);
    assert_false(offset_exists(bare.b->offsets, SHOP, T));
}

static void a_topic_that_is_refused_leaves_no_offsets(void **state)
{
    other.shop.ms = ago(1);
    assert_false(update(U, "+message.type", "ODD"));
    assert_false(offset_exists(bare.b->offsets, SHOP, U));
}

static void expect_attributes(struct str topic, const char *expected)
{
    struct arena a = {0};
    struct topic_config c;
    const char *text = "";
    assert_true(topic_config_of(bare.b->topics, topic, &a, &c));
    for (size_t i = 0; i < c.attribute_count; i++)
        text = arena_printf(&a, "%s%.*s=%.*s ", text, STR_ARG(c.attributes[i].key), STR_ARG(c.attributes[i].value));
    assert_string_equal(text, expected);
    arena_free(&a);
}

/* Without reserve.applied, reserve.time hides no messages; nor must it here. */
static void a_topic_gets_the_shared_attributes_of_another_broker(void **state)
{
    const struct kv_pair pairs[] = {{STR_LIT("message.type"), STR_LIT("FIFO")},
                                    {STR_LIT("mirror.peer"), STR_LIT("there")},
                                    {STR_LIT("local.purged"), STR_LIT("1/1")},
                                    {STR_LIT("reserve.time"), STR_LIT("1")}};
    other.config = &(struct topic_config){U, .attributes = pairs, .attribute_count = 4};
    assert_true(update(T, "+message.type", "DELAY"));
    expect_attributes(T, "message.type=DELAY reserve.time=1 ");
    new_topic_created(bare.b, bare_topic("U"));
    pass(0);
    expect_attributes(U, "message.type=FIFO reserve.time=1 ");
}

static void a_topic_gets_the_attributes_of_a_broker_that_returns(void **state)
{
    const struct str deleted[] = {STR_LIT("deleted"), STR_LIT("sent")};
    const struct kv_pair pair = {STR_LIT("expire.after"), STR_LIT("900")};
    assert_true(update(deleted[0], NULL, NULL) && update(deleted[1], NULL, NULL));
    other.left_ms = ago(1);
    assert_true(topics_remove(bare.b, &bare_caller, deleted, 2, &no));
    assert_true(update(deleted[0], NULL, NULL) && update(T, NULL, NULL));
    new_topic_created(bare.b, bare_topic("sent"));
    assert_true(update(U, "+expire.after", "900") && update(U, "-expire.after", ""));
    pass(HOUR_MS);
    other.left_ms = 0;
    other.config = &(struct topic_config){.attributes = &pair, .attribute_count = 1};
    pass(MINUTE_MS);
    expect_attributes(T, "expire.after=900 ");
    expect_attributes(U, "");
    expect_attributes(deleted[0], "");
    expect_attributes(deleted[1], "");
    assert_true(request_modes_get(bare.b->request_modes, &(struct group_request_mode){T, SHOP}));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, bare_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_group_gets_what_was_stored_since_it_began_elsewhere),
        TEST(the_first_group_gets_all_messages_also_while_a_broker_is_missing),
        TEST(a_first_pull_is_set_back_after_a_restart_too),
        TEST(the_first_offset_of_a_pull_comes_from_the_log),
        TEST(a_lite_consumer_begins_in_a_queue_that_was_never_written),
        TEST(a_group_that_was_deleted_once_takes_only_a_later_start_time),
        TEST(start_times_outlive_the_broker_that_the_topic_leaves),
        TEST(a_broker_that_refuses_the_request_may_know_any_group),
        TEST(a_broker_that_has_just_left_may_know_any_group),
        TEST(no_group_is_new_until_all_brokers_have_responded),
        TEST(a_broker_that_stays_away_is_given_up_after_the_retention),
        TEST(the_topic_leaves_only_after_an_operator_has_given_up),
        TEST(the_attribute_of_an_older_release_counts_until_its_broker_responds),
        TEST(responses_do_not_count_for_a_later_topic_of_that_name),
        TEST(a_topic_that_is_refused_leaves_no_offsets),
        TEST(a_topic_gets_the_shared_attributes_of_another_broker),
        TEST(a_topic_gets_the_attributes_of_a_broker_that_returns),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
