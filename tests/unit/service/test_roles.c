/* A master that becomes a slave and master again goes on with everything that waits. */
#include "broker/grant/queue_locks.h"
#include "broker/ha/replicas.h"
#include "broker/transaction/transaction.h"

#include "unit/service/bare_hand_over.h"
#include "unit/service/bare_send.h"

#define HALF "TRAN_MSG\1true\2PGROUP\1P\2"

enum { SELF = 0 };

static int setup(void **state)
{
    bare_start((const char *const[]){"transactionOpBatchInterval", "60000", "timerPrecisionMs", "100", NULL});
    bare_topic("T");
    return 0;
}

static void step_down(void)
{
    struct err err;
    if (!broker_demote(bare.b, SELF, PATIENCE_MS, &err))
        fail_msg("%s", err.text);
    assert_int_equal(bare.store_conf.brokerRole, ROLE_SLAVE);
}

static void lead_again(int32_t epoch)
{
    struct err err;
    if (broker_promote(bare.b, epoch, &err))
        fail_msg("%s", err.text);
}

static void delayed_messages_are_delivered_once(void **state)
{
    bare_send("by level", "DELAY\0011\2");
    bare_send("by time", "TIMER_DELAY_MS\0011500\2");
    step_down();
    clock_forward(2000);
    usleep(50 * 1000);
    assert_int_equal(bare_count("T", 0), 0); /* the master's work */
    for (int32_t epoch = 2; epoch < 4; epoch++) {
        lead_again(epoch);
        TURN_UNTIL(bare_count("T", 0) == 2);
        assert_int_equal(bare_count("T", 0), 2);
        step_down();
    }
    lead_again(4);
    usleep(300 * 1000);
    assert_int_equal(bare_count("T", 0), 2);
}

static void transactions_end_under_another_role(void **state)
{
    struct refusal no;
    struct sender one = bare_send("one", HALF), two = bare_send("two", HALF);
    struct transaction_end commit = {.producer_group = STR_LIT("P"),
                                     .physical_offset = one.log_offset,
                                     .queue_offset = one.queue_offset,
                                     .decision = TRANSACTION_COMMIT};
    assert_true(transaction_end(bare.b, &bare_caller, &commit, &no));
    step_down();
    /* The next master must not ask about it. */
    assert_int_equal(bare_count("RMQ_SYS_TRANS_OP_HALF_TOPIC", 0), 1);
    commit.physical_offset = two.log_offset;
    commit.queue_offset = two.queue_offset;
    assert_false(transaction_end(bare.b, &bare_caller, &commit, &no));
    lead_again(2);
    assert_true(transaction_end(bare.b, &bare_caller, &commit, &no));
    assert_int_equal(bare_count("T", 0), 2);
    step_down();
    assert_int_equal(bare_count("RMQ_SYS_TRANS_OP_HALF_TOPIC", 0), 2);
}

static bool locks(const char *client, int32_t queue_id)
{
    struct message_queue q = {.topic = STR_LIT("T"), .broker_name = STR_LIT("broker-a"), .id = queue_id};
    struct lock_request rq = {STR_LIT("G"), str_from(client), &q, 1};
    struct refusal no;
    return queues_lock(bare.b, NULL, &bare_caller, &rq, &no) == LOCKING_DONE && rq.n == 1;
}

static void the_next_master_takes_over_queue_locks(void **state)
{
    enum { QUEUES = 30000 };
    clock_hold(true); /* with a sanitizer, the first locks would expire before the last ones are checked */
    for (int32_t id = 0; id < QUEUES; id++)
        assert_true(locks("one\n\"", id));
    clock_forward(40000);
    assert_true(bare_hand_over() > 1);
    for (int32_t id = 0; id < QUEUES; id++)
        assert_false(locks("two", id));
    assert_true(locks("one\n\"", 0));
    clock_forward(20001);
    assert_false(locks("two", 0));
    assert_true(locks("two", 1));
    clock_hold(false);
}

static void damaged_leases_are_refused(void **state)
{
    struct buf page = {0};
    struct refusal no;
    struct err err;
    int64_t next;
    step_down();
    assert_false(leases_read(bare.b, &bare_caller, 5, &page, &next, &no));
    assert_false(leases_read(bare.b, &bare_caller, -1, &page, &next, &no));
    assert_int_equal(leases_take(bare.b, STR_LIT("{\"of a later release\":1}\n"), true, &err), 0);
    assert_int_equal(leases_take(bare.b, STR_LIT("{\"lock\n"), true, &err), -1);
    assert_int_equal(leases_take(bare.b, STR_LIT("{\"pop\":\"T\"}\n"), true, &err), -1);
}

static struct {
    atomic_bool begun;
    enum broker_role role;
} slow;

static void serve_slowly(struct broker_loop *bl, void *arg)
{
    slow.begun = true;
    usleep(100 * 1000);
    slow.role = broker_role(bl->broker);
}

static void *run_round(void *arg)
{
    on_loop(serve_slowly, NULL);
    return NULL;
}

static void a_master_resigns_after_the_requests_that_it_has_admitted(void **state)
{
    pthread_t loop;
    assert_int_equal(pthread_create(&loop, NULL, run_round, NULL), 0);
    while (!slow.begun)
        usleep(1000);
    step_down();
    pthread_join(loop, NULL);
    assert_int_equal(slow.role, BROKER_MASTER);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(delayed_messages_are_delivered_once, setup, bare_teardown),
        cmocka_unit_test_setup_teardown(transactions_end_under_another_role, setup, bare_teardown),
        cmocka_unit_test_setup_teardown(the_next_master_takes_over_queue_locks, setup, bare_teardown),
        cmocka_unit_test_setup_teardown(damaged_leases_are_refused, setup, bare_teardown),
        cmocka_unit_test_setup_teardown(a_master_resigns_after_the_requests_that_it_has_admitted, setup, bare_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
