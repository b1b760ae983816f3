/* What operators are alarmed by: the numbers that no request shows. */
#include "broker/admin/topic_size.h"
#include "broker/client/consumer_manager.h"
#include "broker/group/subscription_group.h"
#include "broker/ha/replicas.h"
#include "broker/metrics/lags.h"
#include "broker/offset/consumer_offset.h"
#include "store/around.h"
#include "store/replica.h"

#include "unit/broker/pretend_role.h"
#include "unit/service/bare_metrics.h"
#include "unit/service/bare_send.h"

/* Takes the value, or the count, of one metric, and its last label. */
struct wanted {
    const char *name;
    bool here;
    double value;
    char label[200];
};

static void begin(void *arg, const char *name, enum metric_type type, const char *help)
{
    struct wanted *w = arg;
    w->here = strcmp(name, w->name) == 0;
}

static void value(void *arg, const struct metric_label *labels, size_t n, double number)
{
    struct wanted *w = arg;
    if (!w->here)
        return;
    w->value = number;
    if (n)
        snprintf(w->label, sizeof w->label, "%.*s", STR_ARG(labels[n - 1].value));
}

static void histogram(void *arg, const struct metric_label *labels, size_t n, const struct metric_buckets *b)
{
    value(arg, labels, n, (double)b->count);
}

static struct wanted look(const char *name)
{
    struct wanted w = {.name = name, .value = -1};
    bare_metrics(&(const struct metric_sink){begin, value, histogram, &w});
    return w;
}

static int start(void **state)
{
    bare_start((const char *const[]){"brokerRole", "SYNC_MASTER", "inSyncReplicas", "2", "slaveTimeout", "300", NULL});
    bare_topic("T");
    return 0;
}

static void ignore(struct replica *r)
{
}

static void replication_is_timed(void **state)
{
    struct replica r = {.id = REPLICA_NO_ID, .address = "192.0.2.1:9", .grown = ignore};
    struct replicas *rs = bare.b->replicas;
    struct sender s = sender("x", "");
    replica_join(rs, &r);
    replica_has(rs, &r, store_log_end(bare.b->store));
    assert_true(look("crocket_replication_latency_milliseconds").value == 0);
    on_loop(bare_send_start, &s);
    bare_turn();
    struct wanted behind = look("crocket_replica_behind_bytes");
    assert_true(behind.value > 0);
    assert_string_equal(behind.label, r.address);
    replica_has(rs, &r, store_log_end(bare.b->store));
    TURN_UNTIL(s.done);
    assert_true(look("crocket_replica_behind_bytes").value == 0);
    assert_true(look("crocket_replication_latency_milliseconds").value == 1);
    replica_leave(rs, &r);
    send_op_free(&s.op);
}

static void rounds_are_counted(void **state)
{
    double before = look("crocket_loop_round_seconds").value;
    net_loop_round(bare.pool.loops[0], false);
    assert_true(look("crocket_loop_round_seconds").value == before + 1);
}

static void a_refusal_has_its_cause(void **state)
{
    bare.conf.failUnconfirmedSends = false;
    assert_true(look("crocket_refusing_messages").value == 0);
    bare.store_conf.minInSyncReplicas = 2;
    struct wanted w = look("crocket_refusing_messages");
    assert_true(w.value == 1);
    assert_non_null(strstr(w.label, "in-sync replicas is not enough: 1 of 2"));
    bare.store_conf.minInSyncReplicas = 1;
    const struct store_conf before = bare.store_conf;
    bare.conf.enableSlaveActingMaster = true;
    pretend_role(bare.b, ROLE_SYNC_MASTER);
    bare.store_conf.inSyncReplicas = 2;
    replicas_recount(bare.b->replicas);
    assert_non_null(strstr(look("crocket_refusing_messages").label, "1 of 2 (inSyncReplicas)"));
    bare.conf.enableSlaveActingMaster = false;
    bare.store_conf = before;
    pretend_role(bare.b, before.brokerRole);
    replicas_recount(bare.b->replicas);
}

static void what_a_group_will_not_get_is_counted(void **state)
{
    struct group_config g = GROUP_CONFIG_DEFAULT(STR_LIT("G"));
    struct topic_config c = TOPIC_CONFIG_DEFAULT(STR_LIT("Wide"));
    struct put_result r;
    struct msg m = {.queue_id = 1, .body = c.name, .born_host.addr_len = 4, .store_host.addr_len = 4};
    struct err err;
    c.read_queue_nums = 1;
    c.write_queue_nums = 2;
    struct topic *t = topic_put(bare.b->topics, &c, &err);
    assert_true(t && group_put(bare.b->groups, &g, &err));
    assert_true(look("crocket_consumer_missed_messages").value < 0);
    offset_commit(bare.b->offsets, g.name, c.name, 0, 4);
    assert_true(look("crocket_consumer_missed_messages").value == 4);
    assert_true(look("crocket_unread_queue_messages").value < 0);
    assert_int_equal(broker_put(bare.b, t, &m, &r), PUT_OK);
    assert_true(look("crocket_unread_queue_messages").value == 1);
}

/* Every fifth message has the tag. */
static void put_tagged(struct topic *t, int n)
{
    for (int i = 0; i < n; i++)
        bare_put(t, "body", i % 5 ? "TAGS\1B\2" : "TAGS\1A\2");
}

static struct lag_counts wanted_by(struct str group)
{
    const struct lag_report *r = lags_take(bare.b, true, clock_mono_ns(), NULL);
    struct lag_counts found = {-1, -1, -1};
    for (size_t i = 0; i < r->n; i++)
        if (str_eq(r->all[i].group, group))
            found = r->all[i].wanted;
    lags_release(r);
    return found;
}

static void lag_counts_what_the_filter_selects(void **state)
{
    struct group_config g = GROUP_CONFIG_DEFAULT(STR_LIT("Picky"));
    const struct consumer_client client = {.client_id = STR_LIT("c"), .conn = {.generation = 1}};
    const struct consumer_group_info info = {.from_where = STR_LIT("CONSUME_FROM_FIRST_OFFSET")};
    struct topic *t = bare_topic("Tagged");
    struct str tag = STR_LIT("A");
    int32_t code = 'A';
    const struct subscription_data sub = {
        .topic = t->name, .expression = tag, .codes = &code, .code_count = 1, .tags = &tag, .tag_count = 1};
    struct err err;
    assert_true(group_put(bare.b->groups, &g, &err));
    offset_commit(bare.b->offsets, g.name, t->name, 0, 0);
    put_tagged(t, 100);
    assert_int_equal(wanted_by(g.name).messages, 100);
    consumer_register(bare.b->consumers, g.name, &client, &info, &sub, 1, true);
    assert_int_equal(wanted_by(g.name).messages, 20);
    assert_int_equal(wanted_by(g.name).ready, 20);
    /* Only the first messages are examined. */
    put_tagged(t, 1000);
    assert_int_equal(store_update_conf(bare.b->store, STR_LIT("maxConsumeQueueScan"), STR_LIT("51"), &err), 0);
    assert_int_equal(wanted_by(g.name).messages, 1100 * 11 / 51);
    bare.conf.estimateAccumulation = false;
    assert_int_equal(wanted_by(g.name).messages, 1100);
    consumer_unregister(bare.b->consumers, g.name, client.client_id, client.conn);
}

static void a_topics_growth_is_that_of_the_last_hour(void **state)
{
    struct topic *t = bare_topic("Sized");
    bare_put(t, "x", "");
    int64_t one = topic_size(bare.b, t).bytes;
    for (int i = 0; i < 29; i++)
        bare_put(t, "x", "");
    assert_int_equal(topic_size_cached(bare.b, t, false).last_hour, 30 * one);
    clock_forward(3601000);
    assert_int_equal(topic_size_cached(bare.b, t, true).last_hour, 0);
    for (int i = 0; i < 10; i++)
        bare_put(t, "x", "");
    assert_int_equal(topic_size(bare.b, t).bytes, 40 * one);
    assert_int_equal(topic_size(bare.b, t).last_hour, 10 * one);
}

static void each_byte_of_a_record_leads_to_it(void **state)
{
    static char large[20000];
    struct buf bytes = {0};
    struct msg_view v;
    memset(large, 'x', sizeof large - 1);
    struct topic *t = bare_topic("Large");
    bare_put(t, large, "");
    bare_put(t, "small", "");
    int64_t begin = bare_stored("Large", 0, 0, &bytes).physical_offset;
    buf_free(&bytes);
    for (int64_t at = begin; at < begin + (int64_t)sizeof large; at += 999) {
        assert_true(store_record_around(bare.b->store, at, &bytes, &v));
        assert_int_equal(v.m.physical_offset, begin);
    }
    assert_false(store_record_around(bare.b->store, begin + (1 << 30), &bytes, &v));
    buf_free(&bytes);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(replication_is_timed),
        cmocka_unit_test(rounds_are_counted),
        cmocka_unit_test(a_refusal_has_its_cause),
        cmocka_unit_test(what_a_group_will_not_get_is_counted),
        cmocka_unit_test(lag_counts_what_the_filter_selects),
        cmocka_unit_test(each_byte_of_a_record_leads_to_it),
        cmocka_unit_test(a_topics_growth_is_that_of_the_last_hour),
    };
    return cmocka_run_group_tests(tests, start, bare_teardown);
}
