/* A send succeeds only when the disk and the replicas have confirmed it, whatever the message and the setup. */
#include "broker/config/config_change.h"
#include "broker/ha/replicas.h"

#include "unit/service/bare_send.h"

static const int64_t ids[] = {1, 2, 3};
static struct replica others[2];
static bool is_at_risk, was_on_disk; /* at the last result */

static void ignore(struct replica *r)
{
}

static int setup(void **state)
{
    bare_start((const char *const[]){"enableControllerMode", "true", "allAckInSyncStateSet", "true", "flushDiskType",
                                     "SYNC_FLUSH", NULL});
    bare_topic("T");
    bare_send("first", "");
    for (size_t i = 0; i < 2; i++) {
        others[i] = (struct replica){.id = ids[i + 1], .grown = ignore};
        replica_join(bare.b->replicas, &others[i]);
    }
    replicas_set_members(bare.b->replicas, 1, ids, 3);
    return 0;
}

static int teardown(void **state)
{
    for (size_t i = 0; i < 2; i++)
        replica_leave(bare.b->replicas, &others[i]);
    return bare_teardown(state);
}

static void note_result(struct broker_loop *bl, struct send_op *op, const struct send_result *r)
{
    is_at_risk = r->is_at_risk;
    was_on_disk = store_flushed(bare.b->store) == store_log_end(bare.b->store);
    bare_sent(bl, op, r);
}

static void start_noted(struct broker_loop *bl, void *arg)
{
    struct sender *s = arg;
    s->op.done = note_result;
    s->started = send_start(bl, &bare_caller, &s->args, &s->op, &s->no);
}

static void start(struct sender *s)
{
    on_loop(start_noted, s);
}

static void expect_result(struct sender *s, enum refusal_code code, bool fails)
{
    TURN_UNTIL(s->done);
    assert_int_equal(s->done, 1);
    assert_int_equal(s->refused, code);
    assert_int_equal(is_at_risk, fails);
    send_op_free(&s->op);
}

static void copy_to(size_t count)
{
    for (size_t i = 0; i < count; i++)
        replica_has(bare.b->replicas, &others[i], store_log_end(bare.b->store));
}

static void a_message_with_wait_false_waits_for_the_replicas(void **state)
{
    struct sender s = sender("x", "WAIT\1false\2");
    start(&s);
    TURN_UNTIL(store_flushed(bare.b->store) == store_log_end(bare.b->store));
    bare_turn();
    assert_int_equal(s.done, 0);
    copy_to(2);
    expect_result(&s, REFUSED_NOT, false);
}

static void a_message_with_wait_false_waits_for_the_disk(void **state)
{
    bare_start((const char *const[]){"flushDiskType", "SYNC_FLUSH", NULL});
    bare_topic("T");
    for (int i = 0; i < 20; i++) {
        struct sender s = sender("x", "WAIT\1false\2");
        start(&s);
        expect_result(&s, REFUSED_NOT, false);
        assert_true(was_on_disk);
    }
    bare_stop();
}

static void a_one_way_send_waits_for_nothing(void **state)
{
    struct sender s = sender("x", "");
    s.args.is_one_way = true;
    start(&s);
    expect_result(&s, REFUSED_NOT, false);
}

static void a_send_fails_even_if_only_one_replica_is_late(void **state)
{
    bare.store_conf.slaveTimeout = 300;
    bare.store_conf.syncFlushTimeout = 600000; /* does not count for a message that is on the disk */
    for (int fails = 0; fails < 2; fails++) {
        struct sender s = sender("x", "");
        bare.conf.failUnconfirmedSends = fails;
        start(&s);
        bare_turn();
        copy_to(1);
        expect_result(&s, REFUSED_FLUSH_SLAVE_TIMEOUT, fails);
    }
}

static void expect_refused_before_it_is_stored(const char *text)
{
    struct sender s = sender("x", "");
    start(&s);
    assert_false(s.started);
    assert_non_null(strstr(s.no.text, text));
    send_op_free(&s.op);
}

static void with_fewer_replicas_than_wanted_a_send_is_refused_or_waits_for_the_rest(void **state)
{
    struct sender s = sender("x", "");
    bare.store_conf.allAckInSyncStateSet = false;
    bare.store_conf.inSyncReplicas = 3;
    replicas_set_members(bare.b->replicas, 1, ids, 2);
    expect_refused_before_it_is_stored("not enough: 2 of 3");
    bare.conf.failUnconfirmedSends = false;
    start(&s);
    bare_turn();
    assert_int_equal(s.done, 0);
    copy_to(1);
    expect_result(&s, REFUSED_SLAVE_NOT_AVAILABLE, false);
}

static void with_fixed_roles_a_send_without_its_slave_is_refused(void **state)
{
    bare_start((const char *const[]){"brokerRole", "SYNC_MASTER", "inSyncReplicas", "2", NULL});
    bare_topic("T");
    expect_refused_before_it_is_stored("not enough: 1 of 2");
    bare_stop();
}

static void a_majority_has_to_acknowledge_from_three_replicas_on(void **state)
{
    static const int32_t least[] = {[1] = 1, [2] = 1, [3] = 2, [4] = 3, [5] = 3};
    struct buf note = {0};
    struct refusal no;
    bare.store_conf.follows_group_size = true;
    for (int64_t replicas = 5; replicas > 0; replicas--) {
        config_follow_group_size(&bare.store_conf, bare.b, replicas);
        assert_int_equal(bare.store_conf.minInSyncReplicas, least[replicas]);
    }
    assert_true(asprintf(&bare.b->config_path, "%s/broker.conf", bare.dir.path) > 0);
    assert_true(config_change(bare.b, &bare_caller, STR_LIT("minInSyncReplicas=1"), false, &note, &no));
    config_follow_group_size(&bare.store_conf, bare.b, 3);
    assert_int_equal(bare.store_conf.minInSyncReplicas, 1);
    buf_free(&note);
}

int main(void)
{
#define IN_GROUP(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        IN_GROUP(a_message_with_wait_false_waits_for_the_replicas),
        cmocka_unit_test(a_message_with_wait_false_waits_for_the_disk),
        IN_GROUP(a_one_way_send_waits_for_nothing),
        IN_GROUP(a_send_fails_even_if_only_one_replica_is_late),
        IN_GROUP(with_fewer_replicas_than_wanted_a_send_is_refused_or_waits_for_the_rest),
        cmocka_unit_test(with_fixed_roles_a_send_without_its_slave_is_refused),
        IN_GROUP(a_majority_has_to_acknowledge_from_three_replicas_on),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
