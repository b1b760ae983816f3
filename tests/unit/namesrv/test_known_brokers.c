/* A name server that starts again misses the brokers that do not come back. */
#include "namesrv/known_brokers.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "namesrv/housekeeping.h"
#include "os/clock.h"
#include "os/fs.h"
#include "unit/moving_clock.h"
#include "unit/patience.h"

#include <stdio.h>
#include <stdlib.h>

enum { HOUR_MS = 3600 * 1000 };

static char folder[64];
static struct namesrv_conf conf;
static struct kv_config *kv;
static struct routes *routes;
static struct known_brokers *known;
static struct arena arena;

static void start(int64_t back_ms)
{
    struct err err;
    routes = routes_new(&conf, kv);
    known = known_brokers_start(routes, folder, back_ms, &err);
    assert_non_null(known);
}

static void stop(void)
{
    known_brokers_stop(known);
    known_brokers_free(known);
    routes_free(routes);
}

static int setup(void **state)
{
    struct err err;
    strcpy(folder, "/tmp/known-brokers-XXXXXX");
    assert_non_null(mkdtemp(folder));
    assert_int_equal(conf_defaults(&namesrv_conf_table, &conf, &err), 0);
    kv = kv_config_open("/nonexistent/kvConfig.json", &err);
    return 0;
}

static int teardown(void **state)
{
    kv_config_free(kv);
    conf_free(&namesrv_conf_table, &conf);
    arena_free(&arena);
    return fs_remove_tree(fs_real(), folder);
}

static void add_with(const char *name, const char *topic)
{
    struct topic_config configs[2] = {TOPIC_CONFIG_DEFAULT(STR_LIT("T")), TOPIC_CONFIG_DEFAULT(str_from(topic))};
    struct topic_config_wrapper topics = {.topics = configs, .topic_count = 2};
    const struct routes_registration in = {
        .cluster = STR_LIT("C"),
        .addr = str_from(name),
        .broker_name = str_from(name),
        .ha_addr = STR_LIT("ha:1"),
        .heartbeat_timeout_ms = HOUR_MS,
        .new_version = true,
        .topics = &topics,
    };
    struct routes_register_result out;
    struct refusal no;
    assert_true(routes_register(routes, &arena, &in, &out, &no));
}

static void add(const char *name)
{
    add_with(name, "U");
}

static void leave(const char *name, enum routes_leave why)
{
    const struct routes_leaving l = {
        .why = why, .cluster = STR_LIT("C"), .addr = str_from(name), .broker_name = str_from(name)};
    routes_unregister(routes, &arena, &l, 1);
}

static struct gone_brokers missing(void)
{
    struct gone_brokers all;
    struct refusal no;
    assert_true(routes_gone_brokers(routes, &arena, &all, &no));
    return all;
}

static size_t stopped(void)
{
    struct gone_brokers all = missing();
    return all.restarting_count + all.stopped_count;
}

static bool is_saved(const char *text)
{
    char path[100], *data = NULL;
    size_t size = 0;
    snprintf(path, sizeof path, "%s/brokers.json", folder);
    bool found =
        fs_load(fs_real(), path, 1 << 20, &data, &size) == 0 && str_find(str_make(data, size), str_from(text)) >= 0;
    free(data);
    return found;
}

static void who_does_not_come_back_is_missing(void **state)
{
    start(0);
    add("dead");
    add("stops");
    add("dies");
    add("returns");
    leave("dead", ROUTES_LEAVE_CLOSED);
    leave("stops", ROUTES_LEAVE_ASKED);
    AWAIT(is_saved("returns"));
    stop();
    start(0);
    add("returns");
    struct gone_brokers all = missing();
    assert_int_equal(all.count, 2);
    assert_true(str_eqz(all.items[0].broker_name, "dead"));
    assert_true(str_eqz(all.items[1].broker_name, "dies"));
    stop();
}

/* A second restart soon after the first one does not make it forget them either. */
static bool waits(const char *topic)
{
    return routes_may_be_incomplete(routes, str_from(topic));
}

static void a_route_waits_for_expected_groups_but_not_for_long(void **state)
{
    start(0);
    add("a");
    add("b");
    add("down");
    AWAIT(is_saved("down"));
    stop();
    start(HOUR_MS);
    assert_true(waits("T"));
    clock_forward(60000); /* all brokers are down for a while */
    assert_false(waits("T"));
    add("a");
    assert_true(waits("T"));
    add("b");
    clock_forward(4000);
    assert_false(waits("T") || waits("unknown"));
    stop();
    start(HOUR_MS);
    add("a");
    add("b");
    add("down");
    assert_false(waits("T") || waits("unknown"));
    stop();
}

static void a_route_waits_for_groups_that_were_shut_down_with_the_name_server(void **state)
{
    start(0);
    add("a");
    add("b");
    leave("a", ROUTES_LEAVE_ASKED);
    leave("b", ROUTES_LEAVE_ASKED);
    AWAIT(is_saved("\"b\""));
    stop();
    start(HOUR_MS);
    assert_true(waits("T"));
    add("a");
    assert_true(waits("T"));
    clock_forward(4000); /* the other one may be retired */
    assert_false(waits("T") || waits("unknown"));
    stop();
}

static void all_have_time_to_come_back(void **state)
{
    start(0);
    add("slow");
    AWAIT(is_saved("slow"));
    stop();
    start(HOUR_MS);
    assert_int_equal(missing().count, 0);
    assert_int_equal(missing().expected_count, 1);
    stop();
    start(0);
    assert_int_equal(missing().count, 1);
    assert_int_equal(missing().expected_count, 0);
    stop();
}

static void a_broker_that_was_shut_down_stays_a_member(void **state)
{
    start(HOUR_MS);
    add("stops");
    add("returns");
    leave("returns", ROUTES_LEAVE_ASKED);
    stop();
    start(HOUR_MS);
    leave("stops", ROUTES_LEAVE_ASKED); /* before it has registered again */
    assert_int_equal(stopped(), 2);
    clock_forward(1000LL * HOUR_MS);
    add("returns");
    stop();
    start(HOUR_MS);
    struct gone_brokers all = missing();
    assert_true(all.stopped_count == 1 && all.stopped->for_ms > 999LL * HOUR_MS);
    assert_true(str_eqz(all.stopped->broker_name, "stops") && str_eqz(all.stopped->cluster, "C"));
    stop();
}

static void the_names_in_the_file_of_an_older_release_are_taken_over(void **state)
{
    char path[100], text[200];
    snprintf(path, sizeof path, "%s/absent.json", folder);
    snprintf(text, sizeof text, "{\"at\":%lld,\"left\":{\"brokers\":[],\"absent\":[{\"brokerName\":\"old\"}]}}",
             (long long)clock_wall_ms());
    for (int i = 0; i < 2; i++)
        assert_int_equal(fs_replace_keeping(fs_real(), path, text, strlen(text)), 0);
    start(HOUR_MS);
    stop();
    start(HOUR_MS);
    assert_int_equal(stopped(), 1);
    routes_forget_gone(routes, STR_LIT("old"), 0, STR_NULL);
    stop();
    start(HOUR_MS);
    assert_int_equal(stopped(), 0);
    stop();
}

static void a_broker_that_returns_with_another_name_is_not_absent(void **state)
{
    start(HOUR_MS);
    add_with("host", "rmq_sys_SYNC_BROKER_MEMBER_host");
    leave("host", ROUTES_LEAVE_ASKED);
    stop();
    start(HOUR_MS);
    add_with("broker-b", "rmq_sys_SYNC_BROKER_MEMBER_broker-b");
    leave("broker-b", ROUTES_LEAVE_ASKED);
    add_with("broker-b", "rmq_sys_SYNC_BROKER_MEMBER_host"); /* it has only copied the topics */
    assert_int_equal(stopped(), 1);
    add_with("broker-a", "rmq_sys_SYNC_BROKER_MEMBER_host");
    assert_int_equal(stopped(), 0);
    stop();
}

/* Also if the name server stops before its brokers had the time to come back. */
static void who_was_forgotten_stays_so(void **state)
{
    start(0);
    add("gone");
    add("runs");
    leave("gone", ROUTES_LEAVE_CLOSED);
    AWAIT(is_saved("runs"));
    stop();
    start(HOUR_MS);
    assert_int_equal(missing().count, 1);
    leave("gone", ROUTES_LEAVE_ASKED);
    stop();
    start(0);
    struct gone_brokers all = missing();
    assert_int_equal(all.count, 1);
    assert_true(str_eqz(all.items[0].broker_name, "runs"));
    stop();
}

static void a_damaged_file_is_left_out(void **state)
{
    char path[100];
    snprintf(path, sizeof path, "%s/brokers.json", folder);
    assert_int_equal(fs_replace(fs_real(), path, "{\"gone\":", 8), 0);
    snprintf(path, sizeof path, "%s/absent.json", folder);
    assert_int_equal(fs_replace(fs_real(), path, "{\"left\":", 8), 0);
    start(0);
    assert_int_equal(missing().count + stopped(), 0);
    stop();
}

static void a_forgotten_broker_is_gone_when_the_answer_comes(void **state)
{
    const struct broker_link link = {0};
    struct err err;
    struct refusal no;
    start(HOUR_MS);
    struct housekeeping *h = housekeeping_start(routes, &link, &conf, &err);
    assert_non_null(h);
    for (char name[] = "a"; name[0] < 'm'; name[0]++) {
        const struct routes_leaving l = {
            .why = ROUTES_LEAVE_ASKED, .cluster = STR_LIT("-"), .addr = str_from(name), .broker_name = str_from(name)};
        add(name);
        leave(name, ROUTES_LEAVE_CLOSED);
        assert_int_equal(missing().count, 1);
        assert_true(housekeeping_leave(h, &l, &no));
        assert_int_equal(missing().count, 0);
    }
    housekeeping_free(h);
    stop();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(who_does_not_come_back_is_missing, setup, teardown),
        cmocka_unit_test_setup_teardown(a_route_waits_for_expected_groups_but_not_for_long, setup, teardown),
        cmocka_unit_test_setup_teardown(a_route_waits_for_groups_that_were_shut_down_with_the_name_server, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(all_have_time_to_come_back, setup, teardown),
        cmocka_unit_test_setup_teardown(a_broker_that_was_shut_down_stays_a_member, setup, teardown),
        cmocka_unit_test_setup_teardown(the_names_in_the_file_of_an_older_release_are_taken_over, setup, teardown),
        cmocka_unit_test_setup_teardown(a_broker_that_returns_with_another_name_is_not_absent, setup, teardown),
        cmocka_unit_test_setup_teardown(who_was_forgotten_stays_so, setup, teardown),
        cmocka_unit_test_setup_teardown(a_damaged_file_is_left_out, setup, teardown),
        cmocka_unit_test_setup_teardown(a_forgotten_broker_is_gone_when_the_answer_comes, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
