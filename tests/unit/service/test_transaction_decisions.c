/* The first decision about a transaction stands, whatever happens before the next one. */
#include "broker/client/client_face.h"
#include "broker/client/clients.h"
#include "broker/counts/own_troubles.h"
#include "broker/offset/consumer_offset.h"
#include "broker/transaction/transaction_int.h"
#include "message/transaction.h"
#include "store/replica.h"

#include "unit/service/bare_send.h"

static int setup(void **state)
{
    /* Nothing is searched for, and no op message collected, before a test says so. */
    bare_start((const char *const[]){"transactionTimeOut", "0", "transactionCheckInterval", "86400000",
                                     "transactionOpBatchInterval", "86400000", "transactionCheckMax", "1", NULL});
    bare_topic("T");
    return 0;
}

static struct transaction_end begin(const char *id, const char *more)
{
    char properties[200];
    snprintf(properties, sizeof properties, "TRAN_MSG\1true\2PGROUP\1P\2UNIQ_KEY\1%s\2%s", id, more);
    struct sender half = bare_send(id, properties);
    return (struct transaction_end){STR_LIT("P"), half.log_offset, half.queue_offset, .message_id = str_from(id)};
}

static struct refusal no;

static bool end(struct transaction_end e, int decision)
{
    e.decision = decision;
    return transaction_end(bare.b, &bare_caller, &e, &no);
}

static void expect_stands(struct transaction_end e, int first)
{
    int64_t log_end = store_log_end(bare.b->store);
    assert_false(end(e, first == TRANSACTION_COMMIT ? TRANSACTION_ROLLBACK : TRANSACTION_COMMIT));
    assert_int_equal(no.code, REFUSED_ILLEGAL_OPERATION);
    assert_non_null(strstr(no.text, TRANSACTION_DECIDED_BEFORE));
    assert_true(end(e, first));
    assert_int_equal(store_log_end(bare.b->store), log_end);
}

static void count_lost(void *arg, const struct discard_record *r)
{
    if (discard_is_open(r))
        ((int64_t *)arg)[r->what.reason] += r->count;
}

static int64_t lost(enum discard_reason reason)
{
    int64_t counts[DISCARD_REASONS] = {0};
    discard_scan(bare.b, count_lost, counts);
    return counts[reason];
}

/* ---- what can happen between two decisions ---- */

static void nothing(void)
{
}

static void restart(void)
{
    bare_close();
    bare_open();
}

static void crash(void)
{
    struct transaction_ops *ops = &bare.b->transactions->ops;
    pthread_mutex_lock(&ops->lock);
    ops->count = ops->bytes = 0;
    pthread_mutex_unlock(&ops->lock);
    restart();
}

static void many_other_decisions(void)
{
    struct transactions *t = bare.b->transactions;
    begin("newer", "");
    for (uint64_t i = 0; i < DECISION_BUCKETS * DECISION_WAYS; i++) {
        assert_int_equal(transaction_claim(t, i << 2).state, TRANSACTION_OPEN);
        transaction_settle(t, i << 2,
                           (struct transaction_outcome){TRANSACTION_COMMITTED, store_log_end(bare.b->store)});
    }
}

static void stands_after(void (*event)(void))
{
    struct transaction_end yes = begin("yes", ""), never = begin("never", ""), open = begin("open", "");
    struct transaction_end delayed = begin("delayed", "DELAY\00118\2"),
                           timed = begin("timed", "TIMER_DELAY_SEC\0013600\2");
    assert_true(end(yes, TRANSACTION_COMMIT) && end(delayed, TRANSACTION_COMMIT) && end(timed, TRANSACTION_COMMIT));
    assert_true(end(never, TRANSACTION_ROLLBACK));
    event();
    assert_true(end(open, TRANSACTION_COMMIT));
    expect_stands(yes, TRANSACTION_COMMIT);
    expect_stands(delayed, TRANSACTION_COMMIT);
    expect_stands(timed, TRANSACTION_COMMIT);
    assert_int_equal(lost(DISCARD_LATE_COMMIT), 0);
    expect_stands(never, TRANSACTION_ROLLBACK);
    expect_stands(never, TRANSACTION_ROLLBACK);
    assert_int_equal(lost(DISCARD_LATE_COMMIT), 1);
    AWAIT(own_trouble_lasts(bare.b, TROUBLE_DISCARDED_LATE_COMMIT));
    assert_true(own_trouble_lasts(bare.b, TROUBLE_DISCARDED_LATE_COMMIT));
    assert_int_equal(bare_count("T", 0), 2);
}

static void it_stands(void **state)
{
    stands_after(nothing);
}

static void it_stands_after_a_restart(void **state)
{
    stands_after(restart);
}

static void it_stands_after_a_crash(void **state)
{
    stands_after(crash);
}

static void it_stands_when_the_table_has_forgotten_it(void **state)
{
    stands_after(many_other_decisions);
}

/* As after an election: the decision is in the log, but cannot be read yet. */
static void what_cannot_be_read_is_not_undecided(void **state)
{
    struct transaction_end e = begin("never", "");
    int64_t behind_half = store_log_end(bare.b->store);
    assert_true(end(e, TRANSACTION_ROLLBACK));
    restart();
    store_confirm(bare.b->store, behind_half);
    assert_false(end(e, TRANSACTION_COMMIT));
    assert_int_equal(no.code, REFUSED_SYSTEM_BUSY);
    store_confirm(bare.b->store, INT64_MAX - 1);
    expect_stands(e, TRANSACTION_ROLLBACK);
}

static void a_decision_succeeds_once_the_replicas_have_it(void **state)
{
    struct transaction_end e = begin("yes", "");
    int64_t copied = atomic_exchange(&bare.b->copied, store_log_end(bare.b->store));
    bare.store_conf.slaveTimeout = 10;
    for (int i = 0; i < 2; i++) {
        assert_false(end(e, TRANSACTION_COMMIT));
        assert_int_equal(no.code, REFUSED_FLUSH_SLAVE_TIMEOUT);
    }
    atomic_store(&bare.b->copied, copied);
    expect_stands(e, TRANSACTION_COMMIT);
    assert_int_equal(bare_count("T", 0), 1);
}

static int64_t finished_halves(void)
{
    transactions_check_step(bare.b->transactions);
    return offset_query(bare.b->offsets, STR_LIT(TRANSACTION_GROUP), STR_LIT(TRANSACTION_HALF_TOPIC), 0);
}

/* A failover can cut the commit off the log. The next master must then find the half message again. */
static void progress_waits_until_replicas_have_the_decision(void **state)
{
    struct transaction_end e = begin("yes", "");
    int64_t behind_half = store_log_end(bare.b->store);
    assert_true(end(e, TRANSACTION_COMMIT));
    int64_t copied = atomic_exchange(&bare.b->copied, behind_half);
    clock_forward(1000);
    transaction_check_all(bare.b->transactions);
    assert_true(store_wait_flushed(bare.b->store, store_log_end(bare.b->store)));
    assert_int_equal(finished_halves(), 0);
    atomic_store(&bare.b->copied, copied);
    assert_int_equal(finished_halves(), 1);
}

static void a_decision_about_another_id_is_refused(void **state)
{
    struct transaction_end e = begin("this", "");
    e.message_id = STR_LIT("that");
    assert_false(end(e, TRANSACTION_COMMIT));
    assert_non_null(strstr(no.text, TRANSACTION_NOT_FOUND));
    e.producer_group = STR_LIT("another");
    assert_false(end(e, TRANSACTION_COMMIT));
    assert_non_null(strstr(no.text, TRANSACTION_NOT_FOUND));
    assert_int_equal(bare_count("T", 0), 0);
}

/* ---- copies of the half message ---- */

static struct transaction_end answer;
static int questions;

static void take_question(struct net_ref to, const struct transaction_question *q)
{
    answer =
        (struct transaction_end){STR_LIT("P"), q->half->physical_offset, q->half->queue_offset, .from_check = true};
    questions++;
}

static void search(void)
{
    static const struct client_face face = {.check_transaction = take_question};
    const struct caller producer = {.peer = &bare_peer, .face = &face};
    struct str group = STR_LIT("P");
    const struct heartbeat h = {.client_id = STR_LIT("c"), .producers = &group, .producer_count = 1};
    bool again;
    assert_true(client_heartbeat(bare.b, &producer, &h, &again, &no));
    questions = 0;
    usleep(3000); /* a half message is not young any more when the next millisecond has begun */
    transaction_check_all(bare.b->transactions);
}

static void an_answer_stands_for_the_first_copy(void **state)
{
    struct transaction_end own = begin("yes", "");
    search();
    assert_int_equal(questions, 1);
    assert_true(end(answer, TRANSACTION_COMMIT));
    crash();
    expect_stands(own, TRANSACTION_COMMIT);
    assert_int_equal(bare_count("T", 0), 1);
}

static void the_owner_overrides_a_rollback_of_a_check(void **state)
{
    void (*const events[])(void) = {nothing, crash};
    for (int i = 0; i < 12; i++) {
        const char id[] = {(char)('a' + i), 0};
        int decision = i < 8 ? TRANSACTION_COMMIT : TRANSACTION_ROLLBACK;
        struct transaction_end own = begin(id, i / 4 == 1 ? "DELAY\00118\2" : "");
        search();
        assert_int_equal(questions, 1);
        assert_true(end(answer, TRANSACTION_ROLLBACK) && end(answer, TRANSACTION_ROLLBACK));
        events[i % 2]();
        assert_true(end(own, decision));
        events[i / 2 % 2]();
        if (decision == TRANSACTION_COMMIT)
            assert_int_equal(lost(DISCARD_LATE_COMMIT), 0);
        expect_stands(own, decision);
        expect_stands(answer, decision);
    }
    assert_int_equal(bare_count("T", 0), 4);
}

static void a_decision_stands_for_later_copies(void **state)
{
    for (int first = TRANSACTION_COMMIT; first <= TRANSACTION_ROLLBACK; first++) {
        struct transaction_end own = begin(first == TRANSACTION_COMMIT ? "yes" : "never", "");
        search();
        assert_true(end(own, first));
        crash();
        search();
        assert_int_equal(questions + bare_count(TRANSACTION_DISCARD_TOPIC, 0), 0);
        expect_stands(answer, first);
    }
}

/* The copy would be undecided again once the commit has expired. */
static void retention_keeps_no_copy_of_a_decided_one(void **state)
{
    assert_true(end(begin("yes", ""), TRANSACTION_COMMIT));
    begin("open", "");
    crash();
    transaction_carry_below(bare.b->transactions, store_log_end(bare.b->store));
    assert_int_equal(bare_count(TRANSACTION_HALF_TOPIC, 0), 3);
    bare_expect_body(TRANSACTION_HALF_TOPIC, 2, "open");
}

static void a_decision_takes_back_that_it_was_given_up(void **state)
{
    struct transaction_recheck again;
    struct transaction_end own = begin("slow", "");
    search();
    search();
    assert_int_equal(lost(DISCARD_GIVEN_UP), 1);
    assert_true(end(own, TRANSACTION_COMMIT));
    assert_int_equal(lost(DISCARD_GIVEN_UP), 0);
    restart();
    assert_true(transactions_check_again(bare.b, &bare_caller, &again, &no));
    search();
    assert_int_equal(questions, 0);
    assert_int_equal(bare_count("T", 0), 1);
}

/* ---- one id for several transactions ---- */

static void one_id_and_millisecond_can_have_several(void **state)
{
    struct transaction_end e[4];
    int64_t now = clock_wall_ms();
    for (int i = 0; i < 4; i++) {
        struct sender half = sender("the same", "TRAN_MSG\1true\2PGROUP\1P\2UNIQ_KEY\1reused\2");
        half.args.born_time = now;
        bare_expect_sent(&half);
        e[i] = (struct transaction_end){STR_LIT("P"), half.log_offset, half.queue_offset};
    }
    assert_true(end(e[0], TRANSACTION_COMMIT) && end(e[1], TRANSACTION_ROLLBACK) && end(e[2], TRANSACTION_COMMIT));
    crash();
    search();
    assert_int_equal(questions, 1);
    assert_true(end(answer, TRANSACTION_COMMIT));
    crash();
    for (int i = 0; i < 4; i++)
        expect_stands(e[i], i == 1 ? TRANSACTION_ROLLBACK : TRANSACTION_COMMIT);
    assert_int_equal(bare_count("T", 0), 3);
}

/* ---- on the event loop ---- */

static void end_twice(struct broker_loop *bl, void *arg)
{
    struct transaction_end *e = arg;
    e->decision = TRANSACTION_ROLLBACK;
    assert_true(transaction_end_on_loop(bl, &bare_caller, e));
    e->decision = TRANSACTION_COMMIT;
    assert_false(transaction_end_on_loop(bl, &bare_caller, e)); /* left to a worker, which records the discard */
}

static void a_oneway_rollback_stands(void **state)
{
    struct transaction_end e = begin("never", "");
    on_loop(end_twice, &e);
    TURN_UNTIL(bare_count(TRANSACTION_OP_TOPIC, 0) == 1);
    crash();
    expect_stands(e, TRANSACTION_ROLLBACK);
}

/* The other replicas leave once the next master is elected, so nothing more is confirmed. That one waits only for 2 s. */
static void a_search_does_not_delay_a_hand_over(void **state)
{
    struct transactions *t = bare.b->transactions;
    begin("open", "");
    store_confirm(bare.b->store, store_log_end(bare.b->store));
    begin("unconfirmed", "");
    bare.b->conf->transactionCheckInterval = 1;
    repeater_wake(&t->check);
    AWAIT(mutex_is_locked(&t->searching));
    thread_sleep_ms(100); /* if the search is slower, it ends before it waits */
    int64_t began = clock_mono_ms();
    transactions_hand_over(t);
    assert_in_range(clock_mono_ms() - began, 0, 1500);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, bare_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(it_stands),
        TEST(it_stands_after_a_restart),
        TEST(it_stands_after_a_crash),
        TEST(it_stands_when_the_table_has_forgotten_it),
        TEST(what_cannot_be_read_is_not_undecided),
        TEST(a_decision_succeeds_once_the_replicas_have_it),
        TEST(a_decision_about_another_id_is_refused),
        TEST(an_answer_stands_for_the_first_copy),
        TEST(the_owner_overrides_a_rollback_of_a_check),
        TEST(a_decision_stands_for_later_copies),
        TEST(retention_keeps_no_copy_of_a_decided_one),
        TEST(a_decision_takes_back_that_it_was_given_up),
        TEST(one_id_and_millisecond_can_have_several),
        TEST(a_oneway_rollback_stands),
        TEST(progress_waits_until_replicas_have_the_decision),
        TEST(a_search_does_not_delay_a_hand_over),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
