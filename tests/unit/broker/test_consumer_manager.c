#include "broker/client/consumer_manager.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/log.h"
#include "broker/client/consumer_manager_int.h"
#include "unit/moving_clock.h"
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

static struct consumer_manager *m;
static struct producer_manager *p;
static struct arena arena;
static unsigned notices;
static char noticed[32];

static void on_change(void *arg, struct str group, const struct consumer_client *member)
{
    notices++;
    snprintf(noticed, sizeof noticed, "%.*s", STR_ARG(group));
}

static int start(void **state)
{
    log_set_level(LOG_ERROR);
    m = consumer_manager_new();
    p = producer_manager_new();
    consumer_on_change(m, on_change, NULL);
    notices = 0;
    return m && p ? 0 : -1;
}

static int finish(void **state)
{
    consumer_manager_free(m);
    producer_manager_free(p);
    arena_free(&arena);
    return 0;
}

/* Passes the time after which changes that were collected are told. */
static void tell_collected(void)
{
    int64_t ms = consumer_tell_changes(m);
    assert_in_range(ms, 1, 100);
    for (; ms >= 0; ms = consumer_tell_changes(m))
        clock_forward(ms);
}

static struct net_ref conn(uint32_t slot)
{
    return (struct net_ref){NULL, slot, 1};
}

static struct consumer_client client(const char *id, uint32_t slot)
{
    return (struct consumer_client){
        .client_id = str_from(id), .conn = conn(slot), .version = 479, .last_update_ms = 1000};
}

static struct subscription_data *subs(const char *text, size_t *n)
{
    struct subscription_data *list = NULL;
    *n = 0;
    if (text && !subscription_data_read_all(&arena, json_parse(&arena, str_from(text), NULL), &list, n))
        fail_msg("cannot read %s", text);
    return list;
}

#define SUB(topic, expression, version)                                                                                \
    "{\"topic\":\"" topic "\",\"subString\":\"" expression "\",\"expressionType\":\"TAG\",\"subVersion\":" #version "}"

static bool join_as(const char *group, const char *id, uint32_t slot, enum message_model model, const char *text)
{
    struct consumer_client c = client(id, slot);
    struct consumer_group_info info = {CONSUME_PASSIVELY, model, STR_LIT("CONSUME_FROM_TIMESTAMP")};
    size_t n;
    struct subscription_data *list = subs(text, &n);
    return consumer_register(m, str_from(group), &c, &info, list, n, text != NULL);
}

static bool join(const char *group, const char *id, uint32_t slot, const char *text)
{
    return join_as(group, id, slot, MODEL_CLUSTERING, text);
}

static size_t members(const char *group)
{
    struct consumer_client *clients;
    size_t n;
    consumer_clients(m, str_from(group), &arena, &clients, &n);
    return n;
}

static int64_t version_of(const char *group, const char *topic)
{
    struct subscription *s = consumer_subscription(m, str_from(group), str_from(topic), NULL);
    int64_t v = s ? s->version : -1;
    subscription_release(s);
    return v;
}

static bool has_expression(const char *expression)
{
    struct subscription *s = consumer_subscription(m, STR_LIT("g"), STR_LIT("T"), NULL);
    bool has = s && str_eqz(s->expression, expression);
    subscription_release(s);
    return has;
}

/* Versions are times: of two machines, the clock of the first is ahead. */
static void test_clocks_that_are_ahead(void **state)
{
    join("g", "old1", 1, "[" SUB("T", "a", 9000) "]");
    join("g", "old2", 2, "[" SUB("T", "a", 9001) "]");
    join("g", "new1", 3, "[" SUB("T", "a||b", 500) "]");
    assert_true(has_expression("a"));
    consumer_conn_closed(m, conn(1));
    consumer_conn_closed(m, conn(2));
    join("g", "new2", 4, "[" SUB("T", "a||b", 501) "]");
    assert_true(has_expression("a||b"));
}

static void beat(const char *id, uint32_t slot, int64_t now_ms)
{
    struct consumer_client c = client(id, slot);
    const struct consumer_group_info info = {CONSUME_PASSIVELY, MODEL_CLUSTERING, STR_NULL};
    c.last_update_ms = now_ms;
    consumer_register(m, STR_LIT("g"), &c, &info, NULL, 0, false);
}

static void test_clients_with_the_same_id(void **state)
{
    beat("one", 1, 1000);
    beat("twin", 2, 2000);
    beat("twin", 3, 3000); /* perhaps the same client over a new connection */
    assert_true(str_is_null(consumer_same_id(m, STR_LIT("g"), &arena)));
    beat("twin", 2, 4000);
    assert_true(str_eqz(consumer_same_id(m, STR_LIT("g"), &arena), "twin"));
    consumer_conn_closed(m, conn(3));
    assert_true(str_is_null(consumer_same_id(m, STR_LIT("g"), &arena)));
}

/* ---- subscriptions ---- */

static struct subscription *parse(const char *expression)
{
    return subscription_parse(STR_LIT("T"), str_from(expression), STR_LIT("TAG"), 5);
}

static void test_expressions(void **state)
{
    struct subscription *s = parse("tag1 ||tag2|| || tag3");
    assert_non_null(s);
    assert_int_equal(s->code_count, 3);
    assert_true(str_eqz(s->tags[1], "tag2"));
    assert_int_equal(s->codes[0], 3552215); /* "tag1".hashCode() */
    assert_false(s->all);
    assert_true(subscription_matches_code(s, 3552216));
    assert_false(subscription_matches_code(s, 3552250));
    subscription_release(s);
    /* Hash codes are 32 bits wide; queue entries keep them sign-extended. "Aa" and "BB" have the same one. */
    s = parse("polygenelubricants");
    assert_true(subscription_matches_code(s, INT32_MIN));
    subscription_release(s);
    s = parse("Aa");
    assert_true(subscription_matches_code(s, 2112));
    subscription_release(s);
    s = parse("*");
    assert_true(s->all && subscription_matches_code(s, 77));
    subscription_release(s);
    s = parse("");
    assert_true(s->all);
    assert_true(str_eqz(s->expression, "*"));
    subscription_release(s);
    assert_null(parse("||"));
    s = subscription_parse(STR_LIT("T"), STR_LIT("a > 1"), STR_LIT("SQL92"), 5);
    assert_true(str_eqz(s->type, "SQL92"));
    assert_int_equal(s->code_count, 0);
    assert_true(subscription_matches_code(s, 1)); /* the code tells nothing */
    subscription_release(s);
    s = subscription_parse(STR_LIT("T"), STR_LIT("a"), STR_NULL, 5);
    assert_true(str_eqz(s->type, "TAG"));
    subscription_release(subscription_retain(s));
    assert_int_equal(s->version, 5);
    subscription_release(s);
    subscription_release(NULL);
}

/* What a client sends is written back as it came. */
static void test_written_as_sent(void **state)
{
    struct buf text = {0};
    struct jw w;
    join("g", "c1", 1,
         "[{\"classFilterMode\":false,\"codeSet\":[3552215,-5],\"expressionType\":\"TAG\",\"subString\":\"tag1||x\","
         "\"subVersion\":9,"
         "\"tagsSet\":[\"tag1\",\"x\"],\"topic\":\"T\"}]");
    struct subscription *s = consumer_subscription(m, STR_LIT("g"), STR_LIT("T"), NULL);
    assert_true(subscription_matches_code(s, -5));
    subscription_release(s);
    struct arena a = {0};
    struct subscription_data *subs;
    size_t n;
    consumer_subscriptions(m, STR_LIT("g"), &a, &subs, &n);
    assert_int_equal(n, 1);
    jw_init(&w, &text);
    subscription_data_write(&w, subs);
    buf_add_byte(&text, 0);
    assert_string_equal((char *)text.data,
                        "{\"classFilterMode\":false,\"codeSet\":[3552215,-5],\"expressionType\":\"TAG\",\"subString\":"
                        "\"tag1||x\",\"subVersion\":9,\"tagsSet\":[\"tag1\",\"x\"],\"topic\":\"T\"}");
    buf_free(&text);
    arena_free(&a);
}

/* ---- groups ---- */

static void test_join_and_leave(void **state)
{
    struct consumer_group_info info;
    assert_false(consumer_group_live(m, STR_LIT("g"), &info));
    assert_true(join("g", "c1", 1, "[" SUB("T", "*", 1) "]"));
    assert_int_equal(notices, 1);
    assert_false(join("g", "c1", 1, "[" SUB("T", "*", 1) "]"));
    assert_int_equal(notices, 1);
    assert_true(join("g", "c2", 2, "[" SUB("T", "*", 1) "]"));
    assert_int_equal(notices, 1);
    tell_collected();
    assert_int_equal(notices, 3); /* both are told */
    assert_string_equal(noticed, "g");
    assert_int_equal(members("g"), 2);
    assert_true(consumer_group_live(m, STR_LIT("g"), &info));
    assert_int_equal(info.model, MODEL_CLUSTERING);
    assert_true(str_eqz(info.from_where, "CONSUME_FROM_TIMESTAMP"));
    clock_forward(100);
    consumer_unregister(m, STR_LIT("g"), STR_LIT("c1"), conn(1));
    assert_int_equal(notices, 4); /* at once, after a quiet time */
    assert_int_equal(members("g"), 1);
    consumer_unregister(m, STR_LIT("g"), STR_LIT("c1"), conn(1));
    consumer_conn_closed(m, conn(2));
    assert_false(consumer_group_live(m, STR_LIT("g"), NULL));
    assert_int_equal(members("g"), 0);
    consumer_conn_closed(m, conn(2));
}

/* Each member is told a few times, not once for each other one. The last change is told to all of them. */
static void test_many_join_together(void **state)
{
    enum { MEMBERS = 2000 };
    for (uint32_t i = 0; i < MEMBERS; i++)
        join("g", "c", i, NULL);
    tell_collected();
    assert_in_range(notices, MEMBERS, 10 * MEMBERS); /* more than once if this took longer than 100 ms */
    assert_int_equal(consumer_tell_changes(m), -1);
    notices = 0;
    consumer_conn_closed(m, conn(7));
    assert_int_equal(notices, 0);
    tell_collected();
    assert_int_equal(notices, MEMBERS - 1);
}

/* Those who were told already are told again. */
static void test_change_while_others_are_told(void **state)
{
    enum { MEMBERS = 1000 };
    for (uint32_t i = 0; i < MEMBERS; i++)
        join("g", "c", i, NULL);
    clock_forward(1000);
    while (notices <= MEMBERS / 2 && consumer_tell_changes(m) >= 0)
        ;
    notices = 0;
    join("g", "late", MEMBERS, NULL);
    int64_t ms;
    while ((ms = consumer_tell_changes(m)) >= 0)
        clock_forward(ms);
    assert_in_range(notices, MEMBERS + 2, 2 * MEMBERS + 1);
}

static void test_removed_group_is_not_told(void **state)
{
    join("g", "c1", 1, NULL);
    join("g", "c2", 2, NULL);
    consumer_conn_closed(m, conn(1));
    consumer_conn_closed(m, conn(2));
    assert_int_equal(consumer_tell_changes(m), -1);
    assert_int_equal(notices, 1);
}

static int written;

static void write_ids(struct buf *out, const struct consumer_client *clients, size_t n)
{
    written++;
    for (size_t i = 0; i < n; i++)
        buf_add_str(out, clients[i].client_id);
}

static void assert_ids(const char *expected)
{
    struct str text = consumer_ids_text(m, STR_LIT("g"), &arena, write_ids);
    assert_true(expected ? str_eqz(text, expected) : str_is_null(text));
}

static void test_text_of_the_members(void **state)
{
    written = 0;
    assert_ids(NULL);
    join("g", "a", 1, NULL);
    join("g", "b", 2, NULL);
    assert_ids("ab");
    join("g", "b", 2, NULL);
    assert_ids("ab");
    assert_int_equal(written, 1);
    join("g", "x", 2, NULL); /* the same connection with another id */
    assert_ids("ax");
    consumer_conn_closed(m, conn(1));
    assert_ids("x");
    consumer_conn_closed(m, conn(2));
    assert_ids(NULL);
}

static void test_find(void **state)
{
    struct consumer_client c;
    join("g", "c1", 1, NULL);
    join("g", "c2", 2, NULL);
    assert_true(consumer_find(m, STR_LIT("g"), STR_LIT("c2"), &c, &arena));
    assert_int_equal(c.conn.slot, 2);
    assert_false(consumer_find(m, STR_LIT("g"), STR_LIT("c3"), &c, &arena));
    assert_false(consumer_find(m, STR_LIT("h"), STR_LIT("c2"), &c, &arena));
    /* The same connection under another name is the same member. */
    join("g", "c9", 2, NULL);
    assert_int_equal(members("g"), 2);
    assert_true(consumer_find(m, STR_LIT("g"), STR_LIT("c9"), &c, &arena));
}

static void test_one_connection_many_groups(void **state)
{
    char name[16];
    for (int i = 0; i < 50; i++) {
        snprintf(name, sizeof name, "g%d", i);
        join(name, "c1", 1, NULL);
        join(name, "c2", 2, NULL);
    }
    tell_collected();
    clock_forward(100);
    notices = 0;
    consumer_conn_closed(m, conn(1));
    assert_int_equal(notices, 50);
    assert_int_equal(members("g7"), 1);
    consumer_conn_closed(m, conn(2));
    assert_int_equal(members("g7"), 0);
}

static void test_broadcasting_is_not_told(void **state)
{
    join_as("g", "c1", 1, MODEL_BROADCASTING, NULL);
    join_as("g", "c2", 2, MODEL_BROADCASTING, NULL);
    consumer_conn_closed(m, conn(1));
    assert_int_equal(notices, 0);
}

static void test_subscriptions_of_a_group(void **state)
{
    bool known;
    assert_null(consumer_subscription(m, STR_LIT("g"), STR_LIT("T"), &known));
    assert_false(known);
    join("g", "c1", 1, "[" SUB("T", "a", 5) "," SUB("U", "*", 5) "]");
    assert_null(consumer_subscription(m, STR_LIT("g"), STR_LIT("V"), &known));
    assert_true(known);
    /* Only a newer version replaces one, and that is no change for the others. */
    assert_false(join("g", "c1", 1, "[" SUB("T", "b", 4) "," SUB("U", "*", 5) "]"));
    assert_int_equal(version_of("g", "T"), 5);
    assert_false(join("g", "c1", 1, "[" SUB("T", "b", 6) "," SUB("U", "*", 5) "]"));
    assert_int_equal(version_of("g", "T"), 6);
    /* What is left out is gone; without subscriptions nothing is. */
    assert_false(join("g", "c1", 1, NULL));
    assert_int_equal(version_of("g", "U"), 5);
    assert_true(join("g", "c1", 1, "[" SUB("T", "b", 6) "]"));
    assert_int_equal(version_of("g", "U"), -1);
    struct str *names;
    size_t n;
    consumer_groups_of_topic(m, STR_LIT("T"), &arena, &names, &n);
    assert_int_equal(n, 1);
    assert_true(str_eqz(names[0], "g"));
    consumer_groups_of_topic(m, STR_LIT("U"), &arena, &names, &n);
    assert_int_equal(n, 0);
    /* A retained one outlives its group. */
    struct subscription *s = consumer_subscription(m, STR_LIT("g"), STR_LIT("T"), NULL);
    consumer_conn_closed(m, conn(1));
    assert_int_equal(s->version, 6);
    subscription_release(s);
}

static void test_unreadable_subscriptions(void **state)
{
    assert_true(
        join("g", "c1", 1, "[{\"subString\":\"*\"},7,{\"topic\":\"T\",\"subString\":\"||\"}," SUB("U", "*", 1) "]"));
    assert_int_equal(version_of("g", "U"), 1);
    assert_int_equal(version_of("g", "T"), -1);
}

static void test_fingerprint(void **state)
{
    join("g", "c1", 1, "[" SUB("T", "*", 1) "]");
    assert_false(consumer_fingerprint(m, STR_LIT("g"), 7, false));
    assert_false(consumer_fingerprint(m, STR_LIT("g"), 7, true));
    assert_true(consumer_fingerprint(m, STR_LIT("g"), 8, false));
    /* A broker that was restarted does not know what is not sent. */
    join("h", "c1", 1, NULL);
    assert_true(consumer_fingerprint(m, STR_LIT("h"), 7, true));
    assert_false(consumer_fingerprint(m, STR_LIT("none"), 7, true));
}

static void test_expiry(void **state)
{
    struct consumer_client fresh = client("c2", 2);
    struct consumer_group_info info = {CONSUME_PASSIVELY, MODEL_CLUSTERING, STR_NULL};
    char name[16];
    for (int i = 0; i < 20; i++) {
        snprintf(name, sizeof name, "g%d", i);
        join(name, "c1", 1, NULL);
    }
    fresh.last_update_ms = 100000;
    consumer_register(m, STR_LIT("g3"), &fresh, &info, NULL, 0, false);
    consumer_expire(m, 121000, 120000);
    assert_int_equal(members("g3"), 2);
    consumer_expire(m, 121001, 120000);
    assert_int_equal(members("g3"), 1);
    assert_int_equal(members("g4"), 0);
    assert_false(consumer_group_live(m, STR_LIT("g4"), NULL));
}

/* When thousands fall silent together, the lock is free again after a few of them. */
static void test_expiry_in_slices(void **state)
{
    enum { GROUPS = 1000 };
    struct client_conns conns = {0};
    struct client_group *g;
    struct map groups = {0};
    struct client_expiry e = {.since_ms = 5000, .left = GROUPS};
    struct list all;
    size_t gone = 0;
    list_init(&all);
    for (uint32_t i = 0; i < GROUPS; i++) {
        struct consumer_client c = client("c", i + 1);
        g = client_group_get(&groups, str_make(&i, sizeof i), sizeof *g, &all, &conns);
        assert_int_equal(client_group_put(g, &c), 1);
    }
    while (e.left) {
        size_t before = gone;
        client_expiry_begin(&e);
        while ((g = client_expiry_next(&e, &all)) != NULL) {
            assert_int_equal(g->count, 0);
            client_group_free(g);
            gone++;
        }
        assert_in_range(gone - before, 1, 100);
    }
    assert_int_equal(gone, GROUPS);
    assert_true(list_empty(&all));
    map_free(&groups, free);
    client_conns_free(&conns);
}

/* ---- members with different subscriptions ---- */

static const char *differing(int64_t now_ms)
{
    return consumer_differing(m, STR_LIT("g"), now_ms, &arena).ptr;
}

static void different_filters_are_noted(void **state)
{
    join("g", "c1", 1, "[" SUB("T", "a || b", 1) "]");
    join("g", "c2", 2, "[" SUB("T", "b||a", 2) "]");
    assert_null(differing(1000));
    join("g", "c3", 3, "[" SUB("T", "a", 1) "]"); /* also with an earlier version than the group's */
    assert_string_equal(differing(1000), "topic T: 'b||a' by client c2, 'a' by client c3");
    assert_non_null(differing(90999));
    assert_null(differing(91000)); /* they have agreed since then */
}

static void what_nobody_misses_is_not_noted(void **state)
{
    join("g", "c1", 1, "[" SUB("T", "a", 1) "]");
    join("g", "c1", 1, "[" SUB("T", "b", 2) "]");
    join("g", "c1", 2, "[" SUB("T", "*", 3) "]"); /* on a new connection, before the old one is known to be closed */
    consumer_conn_closed(m, conn(1));
    consumer_conn_closed(m, conn(2));
    join("g", "c2", 3, "[" SUB("T", "a", 4) "]");
    assert_null(differing(1000));
    join_as("all", "c1", 1, MODEL_BROADCASTING, "[" SUB("T", "a", 1) "]");
    join_as("all", "c2", 2, MODEL_BROADCASTING, "[" SUB("T", "b", 2) "]");
    assert_null(consumer_differing(m, STR_LIT("all"), 1000, &arena).ptr);
    join("TOOLS_CONSUMER", "c1", 1, "[" SUB("T", "a", 1) "]");
    join("TOOLS_CONSUMER", "c2", 2, "[" SUB("T", "b", 2) "]");
    assert_null(consumer_differing(m, STR_LIT("TOOLS_CONSUMER"), 1000, &arena).ptr);
}

/* Clients of the older protocol share the queues of all topics; the SDKs ask for messages of their own topics only. */
static void different_topics_are_noted(void **state)
{
    static const struct client_face remoting = {.protocol = "remoting"}, grpc = {.protocol = "grpc_v2"};
    struct consumer_group_info info = {CONSUME_PASSIVELY, MODEL_CLUSTERING, STR_NULL};
    struct consumer_client c = client("c2", 2);
    size_t n;
    struct subscription_data *list = subs("[" SUB("U", "*", 1) "]", &n);
    join("g", "c1", 1, "[" SUB("T", "*", 1) "]");
    c.face = &grpc;
    consumer_register(m, STR_LIT("g"), &c, &info, list, n, true);
    assert_null(differing(1000));
    join("g", "c1", 1, "[" SUB("T", "*", 1) "]");
    c.face = &remoting;
    consumer_register(m, STR_LIT("g"), &c, &info, list, n, true);
    assert_string_equal(differing(1000), "topic T: client c1 subscribes to it, client c2 does not");
}

/* ---- many topics ---- */

static double cpu_seconds(void)
{
    struct timespec t;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

static bool join_topics(unsigned from, unsigned n)
{
    struct consumer_client c = client("c1", 1);
    struct consumer_group_info info = {CONSUME_PASSIVELY, MODEL_CLUSTERING, STR_NULL};
    struct subscription_data *list = arena_alloc(&arena, n * sizeof *list);
    for (unsigned i = 0; i < n; i++) {
        char *name = arena_alloc(&arena, 16);
        snprintf(name, 16, "T%u", from + i);
        list[i] = (struct subscription_data){.topic = str_from(name), .expression = STR_LIT("*"), .version = 1};
    }
    return consumer_register(m, STR_LIT("g"), &c, &info, list, n, true);
}

/* A few milliseconds each. With a search through all topics for each topic it was minutes. */
static void test_many_topics(void **state)
{
    enum { TOPICS = 20000 };
    struct subscription_data *all;
    size_t n;
    double start = cpu_seconds();
    assert_true(join_topics(0, TOPICS));
    assert_false(join_topics(0, TOPICS));
    assert_true(join_topics(TOPICS / 2, TOPICS));
    assert_true(cpu_seconds() - start < 1);
    consumer_subscriptions(m, STR_LIT("g"), &arena, &all, &n);
    assert_int_equal(n, TOPICS);
    assert_int_equal(version_of("g", "T9999"), -1);
    assert_int_equal(version_of("g", "T10000"), 1);
}

/* All heartbeats wait for the lock. With a search through the group for each client this took seconds. */
static void test_many_members(void **state)
{
    enum { CLIENTS = 20000, GONE = 5000 };
    double start = cpu_seconds();
    consumer_on_change(m, NULL, NULL);
    for (uint32_t i = 0; i < CLIENTS; i++)
        assert_true(join("g", "c", i, NULL));
    for (uint32_t i = 0; i < GONE; i++)
        consumer_conn_closed(m, conn(3 * i));
    assert_int_equal(members("g"), CLIENTS - GONE);
    for (uint32_t i = 0; i < CLIENTS; i++)
        assert_int_equal(join("g", "c", i, NULL), i % 3 == 0 && i < 3 * GONE);
    assert_int_equal(members("g"), CLIENTS);
    assert_true(cpu_seconds() - start < 2); /* with ThreadSanitizer, too */
}

static size_t groups_of(const char *topic)
{
    struct str *names;
    size_t n;
    consumer_groups_of_topic(m, str_from(topic), &arena, &names, &n);
    for (size_t i = 0; i < n; i++)
        assert_true(consumer_subscribes(m, names[i], str_from(topic)));
    return n;
}

static void test_groups_of_topic(void **state)
{
    const char *const groups[] = {"g1", "g2", "g3", "g4"};
    for (uint32_t i = 0; i < 4; i++)
        assert_true(join(groups[i], "c", i + 1, "[" SUB("T", "*", 1) "]"));
    assert_int_equal(groups_of("T"), 4);
    assert_false(join("g1", "c", 1, "[" SUB("T", "*", 2) "]")); /* a newer one of the first */
    assert_int_equal(groups_of("T"), 4);
    consumer_conn_closed(m, conn(2));
    assert_int_equal(groups_of("T"), 3);
    assert_true(join("g3", "c", 3, "[" SUB("U", "*", 1) "]"));
    assert_int_equal(groups_of("T"), 2);
    assert_int_equal(groups_of("U"), 1);
    consumer_conn_closed(m, conn(1));
    consumer_conn_closed(m, conn(4));
    assert_int_equal(groups_of("T"), 0);
}

/* ---- producers ---- */

static void produce(const char *group, const char *id, uint32_t slot)
{
    struct consumer_client c = client(id, slot);
    producer_register(p, str_from(group), &c);
}

static size_t producers(const char *group)
{
    struct consumer_client *clients;
    size_t n;
    producer_clients(p, str_from(group), &arena, &clients, &n);
    return n;
}

static void test_producers(void **state)
{
    struct client_ref ref, first;
    struct str *names;
    size_t n;
    assert_false(producer_pick(p, STR_LIT("P"), NULL, &ref));
    produce("P", "c1", 1);
    produce("P", "c1", 1);
    produce("P", "c2", 2);
    produce("Q", "c1", 1);
    assert_int_equal(producers("P"), 2);
    producer_groups(p, &arena, &names, &n);
    assert_int_equal(n, 2);
    assert_true(producer_pick(p, STR_LIT("P"), NULL, &first));
    assert_true(producer_pick(p, STR_LIT("P"), NULL, &ref));
    assert_int_not_equal(first.conn.slot, ref.conn.slot); /* in turn */
    assert_true(producer_of_client(p, STR_LIT("c1"), NULL, &ref));
    assert_int_equal(ref.conn.slot, 1);
    /* Known until the last of its groups is gone. */
    producer_unregister(p, STR_LIT("P"), STR_LIT("c1"), conn(1));
    assert_true(producer_of_client(p, STR_LIT("c1"), NULL, &ref));
    producer_conn_closed(p, conn(1));
    assert_false(producer_of_client(p, STR_LIT("c1"), NULL, &ref));
    assert_int_equal(producers("P"), 1);
    assert_int_equal(producers("Q"), 0);
    assert_false(producer_pick(p, STR_LIT("Q"), NULL, &ref));
}

static void assert_all_checks_go_to(const char *group, unsigned slot)
{
    struct client_ref ref;
    for (int i = 0; i < 4; i++) {
        assert_true(producer_pick(p, str_from(group), NULL, &ref));
        assert_int_equal(ref.conn.slot, slot);
    }
}

static void test_producer_gets_checks_on_one_connection(void **state)
{
    produce("P", "c1", 1);
    produce("Q", "c1", 1);
    produce("P", "c1", 2);
    assert_all_checks_go_to("P", 2);
    assert_all_checks_go_to("Q", 1);
    producer_conn_closed(p, conn(2));
    assert_all_checks_go_to("P", 1);
}

/* A client that came back on a new connection is not forgotten when the old one closes. */
static void test_producer_reconnects(void **state)
{
    struct client_ref ref;
    produce("P", "c1", 1);
    produce("P", "c1", 2);
    producer_conn_closed(p, conn(1));
    assert_true(producer_of_client(p, STR_LIT("c1"), NULL, &ref));
    assert_int_equal(ref.conn.slot, 2);
}

static void test_producer_expiry(void **state)
{
    struct client_ref ref;
    produce("P", "c1", 1);
    producer_expire(p, 121000, 120000);
    assert_int_equal(producers("P"), 1);
    producer_expire(p, 121001, 120000);
    assert_int_equal(producers("P"), 0);
    assert_false(producer_of_client(p, STR_LIT("c1"), NULL, &ref));
}

/* A process with two producers has one connection. When one of them has ended, replies still reach the other. */
static void test_producer_expires_in_one_group(void **state)
{
    struct client_ref ref;
    struct consumer_client c = client("c1", 1);
    produce("P", "c1", 1);
    produce("Q", "c1", 1);
    c.last_update_ms = 100000;
    producer_register(p, STR_LIT("Q"), &c);
    producer_expire(p, 121001, 120000);
    assert_int_equal(producers("P"), 0);
    assert_int_equal(producers("Q"), 1);
    assert_true(producer_of_client(p, STR_LIT("c1"), NULL, &ref));
    producer_expire(p, 220001, 120000);
    assert_int_equal(producers("Q"), 0);
    assert_false(producer_of_client(p, STR_LIT("c1"), NULL, &ref));
}

/* ---- threads ---- */

enum { THREADS = 4, ROUNDS = 2000 };

static void *churn(void *arg)
{
    uint32_t slot = *(uint32_t *)arg;
    char id[16];
    struct arena a = {0};
    struct subscription_data list = {.topic = STR_LIT("T"), .expression = STR_LIT("a||b"), .version = 1};
    snprintf(id, sizeof id, "c%u", slot);
    for (int i = 0; i < ROUNDS; i++) {
        struct consumer_client c = client(id, slot);
        struct consumer_group_info info = {CONSUME_PASSIVELY, MODEL_CLUSTERING, STR_NULL};
        consumer_register(m, STR_LIT("g"), &c, &info, &list, 1, true);
        producer_register(p, STR_LIT("P"), &c);
        struct subscription *s = consumer_subscription(m, STR_LIT("g"), STR_LIT("T"), NULL);
        if (s == NULL || !subscription_matches_code(s, 'a'))
            return m;
        subscription_release(s);
        consumer_conn_closed(m, conn(slot));
        producer_conn_closed(p, conn(slot));
    }
    arena_free(&a);
    return NULL;
}

static void test_threads(void **state)
{
    pthread_t threads[THREADS];
    uint32_t slots[THREADS];
    consumer_on_change(m, NULL, NULL);
    for (uint32_t i = 0; i < THREADS; i++) {
        slots[i] = i;
        pthread_create(&threads[i], NULL, churn, &slots[i]);
    }
    for (int i = 0; i < THREADS; i++) {
        void *bad;
        pthread_join(threads[i], &bad);
        assert_null(bad);
    }
    assert_false(consumer_group_live(m, STR_LIT("g"), NULL));
    assert_int_equal(producers("P"), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_expressions, start, finish),
        cmocka_unit_test_setup_teardown(test_written_as_sent, start, finish),
        cmocka_unit_test_setup_teardown(test_join_and_leave, start, finish),
        cmocka_unit_test_setup_teardown(test_many_join_together, start, finish),
        cmocka_unit_test_setup_teardown(test_change_while_others_are_told, start, finish),
        cmocka_unit_test_setup_teardown(test_removed_group_is_not_told, start, finish),
        cmocka_unit_test_setup_teardown(test_text_of_the_members, start, finish),
        cmocka_unit_test_setup_teardown(test_find, start, finish),
        cmocka_unit_test_setup_teardown(test_one_connection_many_groups, start, finish),
        cmocka_unit_test_setup_teardown(test_broadcasting_is_not_told, start, finish),
        cmocka_unit_test_setup_teardown(test_subscriptions_of_a_group, start, finish),
        cmocka_unit_test_setup_teardown(test_unreadable_subscriptions, start, finish),
        cmocka_unit_test_setup_teardown(different_filters_are_noted, start, finish),
        cmocka_unit_test_setup_teardown(what_nobody_misses_is_not_noted, start, finish),
        cmocka_unit_test_setup_teardown(different_topics_are_noted, start, finish),
        cmocka_unit_test_setup_teardown(test_fingerprint, start, finish),
        cmocka_unit_test_setup_teardown(test_expiry, start, finish),
        cmocka_unit_test_setup_teardown(test_expiry_in_slices, start, finish),
        cmocka_unit_test_setup_teardown(test_many_topics, start, finish),
        cmocka_unit_test_setup_teardown(test_many_members, start, finish),
        cmocka_unit_test_setup_teardown(test_groups_of_topic, start, finish),
        cmocka_unit_test_setup_teardown(test_producers, start, finish),
        cmocka_unit_test_setup_teardown(test_producer_gets_checks_on_one_connection, start, finish),
        cmocka_unit_test_setup_teardown(test_producer_reconnects, start, finish),
        cmocka_unit_test_setup_teardown(test_producer_expiry, start, finish),
        cmocka_unit_test_setup_teardown(test_producer_expires_in_one_group, start, finish),
        cmocka_unit_test_setup_teardown(test_threads, start, finish),
        cmocka_unit_test_setup_teardown(test_clocks_that_are_ahead, start, finish),
        cmocka_unit_test_setup_teardown(test_clients_with_the_same_id, start, finish),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
