/* Which sends fail under controllers when replicas do not confirm them, and which keep their status. */
#include "broker/access/master_lease.h"
#include "broker/ha/replicas.h"
#include "broker/ha/unconfirmed.h"

#include "unit/service/bare_send.h"

static const int64_t ids[] = {1, 2, 3, 4, 5};
static struct replica others[4];

static void ignore(struct replica *r)
{
}

static int setup(void **state)
{
    bare_start((const char *const[]){"enableControllerMode", "true", "slaveTimeout", "600000", NULL});
    bare_topic("T");
    bare_send("first", "");
    for (size_t i = 0; i < 4; i++) {
        others[i] = (struct replica){.id = ids[i + 1], .grown = ignore};
        replica_join(bare.b->replicas, &others[i]);
    }
    return 0;
}

static int teardown(void **state)
{
    for (size_t i = 0; i < 4; i++)
        replica_leave(bare.b->replicas, &others[i]);
    return bare_teardown(state);
}

/* When the lease was last confirmed, in ms after the send came. It has waited for WAIT_MS. */
enum { BEFORE = -1, EARLY = 5, LATE = 59000, WAIT_MS = 60000 };

static void a_send_fails_unless_merely_a_replica_is_missing(void **state)
{
    static const struct {
        size_t members, sure, copies;
        int32_t least, confirmed;
        bool fails;
    } cases[] = {
        {3, 3, 2, 2, LATE, false},   {5, 5, 2, 2, LATE, false},  {2, 2, 1, 1, LATE, false},
        {2, 2, 2, 1, BEFORE, false}, /* whoever is elected has it */
        {3, 3, 2, 2, BEFORE, true},  /* the replica that lacks it can be elected, although a majority has it */
        {5, 5, 4, 3, BEFORE, true},  {3, 3, 2, 1, BEFORE, true}, {2, 2, 1, 1, BEFORE, true},
        {3, 3, 2, 2, EARLY, true}, /* it was on its way to that replica when the link was cut */
        {3, 3, 1, 2, LATE, true},    {5, 5, 2, 3, LATE, true},   {1, 1, 1, 1, LATE, true},
        {2, 2, 3, 3, LATE, true}, /* a copy outside the in-sync set does not count */
        {3, 2, 3, 3, LATE, true}, /* while the controllers' set is too small, brokers outside it can be elected */
    };
    static struct master_lease lease = {&bare.conf, &bare.store_conf};
    int64_t end = store_log_end(bare.b->store), came_ms = clock_mono_ms() - WAIT_MS;
    bare.conf.controllerHeartBeatTimeoutMills = 10 * WAIT_MS;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        bare.store_conf.minInSyncReplicas = cases[i].least;
        replicas_await_members(bare.b->replicas, 1, ids, cases[i].members, cases[i].sure);
        for (size_t k = 0; k < 4; k++)
            replica_has(bare.b->replicas, &others[k], k + 1 < cases[i].copies ? end : 0);
        lease.until_ms = came_ms + cases[i].confirmed + master_lease_ms(&lease);
        bare.b->lease = &lease;
        if (unconfirmed_is_at_risk(bare.b, end, came_ms) != cases[i].fails)
            fail_msg("case %zu", i);
        bare.b->lease = NULL;
    }
    bare.conf.failUnconfirmedSends = false;
    assert_false(unconfirmed_is_at_risk(bare.b, end, came_ms));
}

static void with_fewer_replicas_than_wanted_a_send_waits_for_the_rest(void **state)
{
    struct sender s = sender("x", "");
    bare.store_conf.inSyncReplicas = 3;
    replicas_set_members(bare.b->replicas, 1, ids, 2);
    on_loop(bare_send_start, &s);
    bare_turn();
    assert_int_equal(s.done, 0);
    int64_t end = store_log_end(bare.b->store);
    replica_has(bare.b->replicas, &others[0], end);
    TURN_UNTIL(s.done);
    assert_int_equal(s.refused, REFUSED_SLAVE_NOT_AVAILABLE);
    assert_false(unconfirmed_is_at_risk(bare.b, end, 0));
    send_op_free(&s.op);
}

static void fixed_roles_keep_their_statuses(void **state)
{
    bare_start((const char *const[]){"brokerRole", "SYNC_MASTER", "inSyncReplicas", "2", NULL});
    assert_false(unconfirmed_is_at_risk(bare.b, 1, 0));
    bare_stop();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_send_fails_unless_merely_a_replica_is_missing, setup, teardown),
        cmocka_unit_test_setup_teardown(with_fewer_replicas_than_wanted_a_send_waits_for_the_rest, setup, teardown),
        cmocka_unit_test(fixed_roles_keep_their_statuses),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
