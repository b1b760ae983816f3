/* The route tables by themselves: what happens between two threads or two brokers is put in order here by hand. */
#include "namesrv/routes.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <unistd.h>

struct tables {
    struct namesrv_conf conf;
    struct kv_config *kv;
    struct routes *routes;
    struct arena arena;
    struct topic_config_wrapper topics;
    struct topic_config configs[2];
    int64_t cluster_id;
    bool replaces_topics;
};

static void begin(struct tables *t)
{
    struct err err;
    memset(t, 0, sizeof *t);
    assert_int_equal(conf_defaults(&namesrv_conf_table, &t->conf, &err), 0);
    t->conf.supportActingMaster = true;
    t->conf.notifyMinBrokerIdChanged = true;
    t->kv = kv_config_open("/nonexistent/kvConfig.json", &err);
    t->routes = routes_new(&t->conf, t->kv);
    assert_non_null(t->routes);
    t->configs[0] = TOPIC_CONFIG_DEFAULT(STR_LIT("T"));
    t->configs[1] = TOPIC_CONFIG_DEFAULT(STR_LIT("U"));
    t->topics.topics = t->configs;
    t->topics.topic_count = 2;
}

static void end(struct tables *t)
{
    routes_free(t->routes);
    kv_config_free(t->kv);
    conf_free(&namesrv_conf_table, &t->conf);
    arena_free(&t->arena);
}

static struct net_ref conn(uint32_t slot)
{
    return (struct net_ref){.slot = slot, .generation = 1, .since_ns = slot};
}

static struct routes_register_result add(struct tables *t, int64_t id, const char *addr, uint32_t slot)
{
    struct routes_registration in = {
        .cluster_id = t->cluster_id,
        .replaces_topics = t->replaces_topics,
        .cluster = STR_LIT("C"),
        .addr = str_from(addr),
        .broker_name = STR_LIT("b"),
        .broker_id = id,
        .ha_addr = STR_LIT("ha:1"),
        .heartbeat_timeout_ms = 500,
        .new_version = true,
        .enable_acting_master = true,
        .topics = &t->topics,
        .conn = conn(slot),
    };
    struct routes_register_result out;
    struct refusal no;
    assert_true(routes_register(t->routes, &t->arena, &in, &out, &no));
    return out;
}

static struct routes_leaving leaving(enum routes_leave why, int64_t id, const char *addr, uint32_t slot)
{
    return (struct routes_leaving){why, STR_LIT("C"), str_from(addr), STR_LIT("b"), id, conn(slot)};
}

static void write_route(const struct topic_route *route, struct buf *out)
{
    struct jw w;
    jw_init(&w, out);
    topic_route_write(&w, route, true);
}

static bool answer_has(struct tables *t, const char *text)
{
    const struct route_form form = {0, write_route};
    struct str answer;
    struct refusal no;
    return routes_find(t->routes, &t->arena, STR_LIT("T"), STR_NULL, &form, &answer, &no) &&
           str_find(answer, str_from(text)) >= 0;
}

static void a_broker_that_came_back_stays(void **state)
{
    struct tables t;
    begin(&t);
    assert_true(add(&t, 0, "m:1", 1).new_connection);
    struct routes_leaving old = leaving(ROUTES_LEAVE_CLOSED, 0, "m:1", 1),
                          signed_off = leaving(ROUTES_LEAVE_ASKED, 0, "m:1", 1);
    assert_false(add(&t, 0, "m:1", 1).new_connection);
    assert_true(add(&t, 0, "m:1", 2).new_connection);
    assert_false(add(&t, 0, "m:1", 1).new_connection); /* sent before, and late */
    routes_unregister(t.routes, &t.arena, &old, 1);
    routes_unregister(t.routes, &t.arena, &signed_off, 1);
    assert_true(answer_has(&t, "m:1"));
    struct routes_leaving silent = leaving(ROUTES_LEAVE_EXPIRED, 0, "m:1", 2);
    routes_unregister(t.routes, &t.arena, &silent, 1);
    assert_true(answer_has(&t, "m:1"));
    usleep(600000);
    routes_unregister(t.routes, &t.arena, &silent, 1);
    assert_false(answer_has(&t, "m:1"));
    end(&t);
}

static void a_deleted_static_topic_can_come_back_as_an_ordinary_one(void **state)
{
    struct tables t;
    begin(&t);
    struct topic_queue_mapping mapping = {
        .topic = STR_LIT("T"), .scope = STR_LIT(MAPPING_SCOPE_GLOBAL), .bname = STR_LIT("b"), .total_queues = 1};
    t.topics.mapping_infos = &mapping;
    t.topics.mapping_info_count = 1;
    add(&t, 0, "m:1", 1);
    assert_true(answer_has(&t, "topicQueueMappingByBroker"));
    routes_delete_topic(t.routes, STR_LIT("T"), STR_LIT("C"));
    t.topics.mapping_info_count = 0;
    t.topics.data_version.counter++;
    add(&t, 0, "m:1", 1);
    assert_true(answer_has(&t, "m:1"));
    assert_false(answer_has(&t, "topicQueueMappingByBroker"));
    end(&t);
}

static void the_newcomer_is_not_told_what_it_knows(void **state)
{
    struct tables t;
    begin(&t);
    assert_null(add(&t, 2, "s2:1", 1).notice);
    assert_null(add(&t, 3, "s3:1", 2).notice);
    const struct routes_notice *n = add(&t, 1, "s1:1", 3).notice;
    assert_non_null(n);
    assert_int_equal(n->to_count, 2);
    assert_true(str_eqz(n->to[0], "s2:1"));
    assert_true(str_eqz(n->to[1], "s3:1"));
    assert_int_equal(n->min_id, 1);
    assert_true(str_is_null(n->offline_addr));
    assert_null(add(&t, 1, "s1:1", 3).notice);
    /* not the smallest: nobody is told */
    struct routes_leaving middle = leaving(ROUTES_LEAVE_ASKED, 2, "s2:1", 1);
    assert_null(routes_unregister(t.routes, &t.arena, &middle, 1));
    struct routes_leaving smallest = leaving(ROUTES_LEAVE_ASKED, 1, "s1:1", 3);
    n = routes_unregister(t.routes, &t.arena, &smallest, 1);
    assert_non_null(n);
    assert_int_equal(n->to_count, 1);
    assert_true(str_eqz(n->to[0], "s3:1"));
    assert_true(str_eqz(n->offline_addr, "s1:1"));
    end(&t);
}

static void all_of_a_group_leave_in_one_batch(void **state)
{
    struct tables t;
    struct data_version version;
    begin(&t);
    add(&t, 0, "m:1", 1);
    add(&t, 1, "s1:1", 2);
    struct routes_leaving both[] = {leaving(ROUTES_LEAVE_ASKED, 0, "m:1", 1), leaving(ROUTES_LEAVE_ASKED, 1, "s1:1", 2),
                                    leaving(ROUTES_LEAVE_ASKED, 1, "s1:1", 2)};
    routes_unregister(t.routes, &t.arena, both, 3);
    assert_false(answer_has(&t, "b"));
    assert_false(routes_touch(t.routes, STR_LIT("C"), STR_LIT("m:1"), &version));
    struct cluster_info info;
    struct refusal no;
    assert_true(routes_cluster_info(t.routes, &t.arena, &info, &no));
    assert_int_equal(info.broker_count, 0);
    assert_int_equal(info.cluster_count, 0);
    /* and come again */
    add(&t, 0, "m:1", 1);
    assert_true(answer_has(&t, "\"perm\":6"));
    end(&t);
}

static void only_read_only_queues_get_an_acting_master(void **state)
{
    struct tables t;
    begin(&t);
    add(&t, 0, "m:1", 1);
    add(&t, 1, "s1:1", 2);
    struct routes_leaving master = leaving(ROUTES_LEAVE_ASKED, 0, "m:1", 1);
    routes_unregister(t.routes, &t.arena, &master, 1);
    assert_true(answer_has(&t, "{\"0\":\"s1:1\"}"));
    assert_int_equal(routes_set_write_perm(t.routes, STR_LIT("b"), true), 2);
    assert_true(answer_has(&t, "{\"1\":\"s1:1\"}"));
    end(&t);
}

static size_t gone(struct tables *t)
{
    struct gone_brokers all;
    struct refusal no;
    assert_true(routes_gone_brokers(t->routes, &t->arena, &all, &no));
    return all.count;
}

static void only_who_signs_off_is_not_missed(void **state)
{
    struct tables t;
    begin(&t);
    add(&t, 0, "m:1", 1);
    add(&t, 1, "s1:1", 2);
    struct routes_leaving asked = leaving(ROUTES_LEAVE_ASKED, 0, "m:1", 1),
                          closed[] = {leaving(ROUTES_LEAVE_CLOSED, 0, "m:1", 1),
                                      leaving(ROUTES_LEAVE_CLOSED, 1, "s1:1", 2)};
    routes_unregister(t.routes, &t.arena, &asked, 1);
    routes_unregister(t.routes, &t.arena, &closed[0], 1); /* its connection ends too */
    assert_int_equal(gone(&t), 0);
    add(&t, 0, "m:1", 1);
    routes_unregister(t.routes, &t.arena, closed, 2);
    assert_int_equal(gone(&t), 2);
    add(&t, 0, "m:1", 3);
    assert_int_equal(gone(&t), 1);
    struct routes_leaving late = leaving(ROUTES_LEAVE_ASKED, 1, "s1:1", 4); /* by another connection */
    routes_unregister(t.routes, &t.arena, &late, 1);
    assert_int_equal(gone(&t), 0);
    end(&t);
}

static size_t stopped(struct tables *t)
{
    struct gone_brokers all;
    struct refusal no;
    assert_true(routes_gone_brokers(t->routes, &t->arena, &all, &no));
    return all.stopped_count;
}

static void a_former_master_stays_a_member(void **state)
{
    struct tables t;
    begin(&t);
    const struct routes_leaving master = leaving(ROUTES_LEAVE_CLOSED, 0, "m:1", 1);
    add(&t, 0, "m:1", 1);
    add(&t, 1, "s1:1", 2);
    add(&t, 2, "s2:1", 3);
    routes_unregister(t.routes, &t.arena, &master, 1);
    add(&t, 0, "s1:1", 2);
    assert_true(gone(&t) == 0 && stopped(&t) == 1);
    add(&t, 0, "s2:1", 3); /* the second master hangs */
    assert_int_equal(stopped(&t), 2);
    add(&t, 1, "s1:1", 2);
    assert_int_equal(stopped(&t), 1);
    add(&t, 3, "moved:1", 4);
    assert_int_equal(stopped(&t), 0);
    end(&t);
}

static void a_master_with_a_new_address_is_not_missed(void **state)
{
    struct tables t;
    begin(&t);
    const struct routes_leaving master = leaving(ROUTES_LEAVE_CLOSED, 0, "m:1", 1);
    add(&t, 0, "m:1", 1);
    routes_unregister(t.routes, &t.arena, &master, 1);
    add(&t, 1, "moved:1", 2);
    assert_int_equal(gone(&t), 1);
    add(&t, 0, "moved:1", 2);
    assert_true(gone(&t) == 0 && stopped(&t) == 0);
    end(&t);
}

/* Its machine was down when the topic was deleted, and it registers before it has copied the tables. */
static void a_master_corrects_the_topics_of_a_slave_that_came_first(void **state)
{
    for (int has_topic = 0; has_topic < 2; has_topic++) {
        struct tables t;
        begin(&t);
        t.cluster_id = 7;
        add(&t, 1, "s:1", 1);
        t.configs[0].name = STR_LIT("V");
        t.topics.data_version.counter = -1; /* more pages follow */
        add(&t, 0, "m:1", 2);
        assert_true(answer_has(&t, "m:1"));
        t.configs[0].name = has_topic ? STR_LIT("T") : STR_LIT("W");
        t.topics.data_version.counter = 0;
        add(&t, 0, "m:1", 2);
        assert_int_equal(answer_has(&t, "m:1"), has_topic);
        end(&t);
    }
}

static void a_master_corrects_a_name_server_that_missed_a_deletion(void **state)
{
    for (int has_topic = 0; has_topic < 2; has_topic++) {
        struct tables t;
        begin(&t);
        t.cluster_id = 7;
        add(&t, 0, "m:1", 1);
        t.configs[0].name = STR_LIT("V");
        t.topics.data_version.counter = 1;
        add(&t, 0, "m:1", 1); /* only changed topics */
        t.replaces_topics = true;
        t.topics.data_version.counter = -1; /* more pages follow */
        add(&t, 0, "m:1", 1);
        assert_true(answer_has(&t, "m:1"));
        t.replaces_topics = false;
        t.configs[0].name = has_topic ? STR_LIT("T") : STR_LIT("W");
        t.topics.data_version.counter = 2;
        add(&t, 0, "m:1", 1);
        assert_int_equal(answer_has(&t, "m:1"), has_topic);
        end(&t);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_broker_that_came_back_stays),
        cmocka_unit_test(a_deleted_static_topic_can_come_back_as_an_ordinary_one),
        cmocka_unit_test(the_newcomer_is_not_told_what_it_knows),
        cmocka_unit_test(all_of_a_group_leave_in_one_batch),
        cmocka_unit_test(only_read_only_queues_get_an_acting_master),
        cmocka_unit_test(only_who_signs_off_is_not_missed),
        cmocka_unit_test(a_former_master_stays_a_member),
        cmocka_unit_test(a_master_with_a_new_address_is_not_missed),
        cmocka_unit_test(a_master_corrects_the_topics_of_a_slave_that_came_first),
        cmocka_unit_test(a_master_corrects_a_name_server_that_missed_a_deletion),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
