/* Producers against servers with canned answers, of which some refuse, hang or are away. */
#include "message/transaction.h"
#include "sdk/message.h"
#include "unit/outcome.h"
#include "unit/sdk/two_brokers.h"

#include <glob.h>
#include <stdatomic.h>
#include <sys/wait.h>
#include <unistd.h>

static void a_sent_message_knows_its_place(void **state)
{
    crocket_message *m = crocket_message_new("T", "hello", 5);
    char id[64];
    stores(at_a);
    stores(at_b);
    begin(b.address);
    make_producer();
    crocket_message_set(m, CROCKET_TAG, "new");
    assert_true(crocket_send(producer, m, &err));
    assert_null(err);
    assert_int_equal(crocket_message_offset(m), 7);
    assert_int_equal(crocket_queue_id(crocket_message_queue(m)), 1);
    assert_string_equal(crocket_message_offset_id(m), "7F00000100002A9F0000000000000005");
    assert_string_equal(crocket_message_recall_handle(m), "abc");
    assert_int_equal(crocket_message_status(m), CROCKET_SEND_OK);
    snprintf(id, sizeof id, "%s", crocket_message_id(m));
    assert_true(crocket_send(producer, m, &err)); /* is another message */
    assert_string_not_equal(crocket_message_id(m), id);
    crocket_message_free(m);
    assert_int_equal(count(&a, "TAGS\x01new") + count(&b, "TAGS\x01new"), 2);
    assert_non_null(strstr(crocket_stats(client), "\"group\":\"shop\",\"sent\":2,\"failed\":0"));
}

static void a_forwarded_message_knows_its_place_and_keeps_its_chosen_queue(void **state)
{
    crocket_message *m = crocket_message_new("T", "hello", 5);
    const crocket_queue *chosen = crocket_queue_of("T", "a", 1);
    at_a[0] =
        (struct canned_answer){REQ_SEND_MESSAGE_V2, .fields = PLACE " storedBroker=b storedQueueId=5", .times = 1};
    stores(at_a + 1);
    begin(b.address);
    make_producer();
    crocket_message_set_queue(m, chosen);
    assert_true(crocket_send(producer, m, &err));
    assert_ptr_equal(crocket_message_queue(m), chosen); /* programs send the next message there */
    assert_ptr_equal(crocket_message_stored_queue(m), crocket_queue_of("T", "b", 5));
    assert_true(crocket_send(producer, m, &err));
    assert_ptr_equal(crocket_message_queue(m), chosen);
    assert_ptr_equal(crocket_message_stored_queue(m), chosen);
    crocket_message_free(m);
}

static void a_handle_that_its_broker_refuses_is_none(void **state)
{
    crocket_message *m = crocket_message_new("T", "hello", 5);
    at_a[0] = at_b[0] = (struct canned_answer){REQ_SEND_MESSAGE_V2, .fields = PLACE " recallMessageEnable=false"};
    begin(b.address);
    make_producer();
    assert_true(crocket_send(producer, m, &err));
    assert_null(crocket_message_recall_handle(m));
    crocket_message_free(m);
}

static void count_warnings(void *count, enum crocket_level level, const char *text)
{
    atomic_fetch_add((atomic_int *)count, strstr(text, "a failover can lose it") != NULL);
}

static void an_unconfirmed_send_fails(void **state)
{
    static const int32_t statuses[] = {RESP_FLUSH_DISK_TIMEOUT, RESP_FLUSH_SLAVE_TIMEOUT, RESP_SLAVE_NOT_AVAILABLE};
    crocket_message *m = crocket_message_new("T", "hello", 5);
    at_a[0] = at_b[0] = (struct canned_answer){REQ_SEND_MESSAGE_V2, .fields = PLACE};
    begin(b.address);
    make_producer();
    for (size_t i = 0; i < sizeof statuses / sizeof statuses[0]; i++) {
        at_a[0].response = at_b[0].response = statuses[i];
        assert_false(crocket_send(producer, m, &err));
        assert_true(crocket_error_is_temporary(err) && crocket_error_is_unsure(err));
        assert_non_null(strstr(crocket_error_text(err), "may be stored"));
    }
    crocket_message_free(m);
}

static void a_status_that_the_broker_wants_is_a_warning(void **state)
{
    static atomic_int warnings;
    crocket_message *m = crocket_message_new("T", "hello", 5);
    at_a[0] = at_b[0] = (struct canned_answer){REQ_SEND_MESSAGE_V2, .response = RESP_FLUSH_SLAVE_TIMEOUT,
                                               .fields = PLACE " keepsStatus=true"};
    begin(b.address);
    make_producer();
    crocket_log(CROCKET_WARN, count_warnings, &warnings);
    assert_true(crocket_send(producer, m, &err));
    assert_int_equal(crocket_message_status(m), CROCKET_FLUSH_SLAVE_TIMEOUT);
    assert_int_equal(atomic_load(&warnings), 1);
    crocket_log(CROCKET_ERROR, NULL, NULL);
    crocket_message_free(m);
}

static const struct canned_answer at_risk = {REQ_SEND_MESSAGE_V2, .response = RESP_FLUSH_SLAVE_TIMEOUT,
                                             .fields = PLACE " atRisk=true"};

static void a_message_at_risk_goes_elsewhere_unless_it_has_a_queue(void **state)
{
    crocket_message *m = crocket_message_new("T", "hello", 5);
    at_a[0] = at_risk;
    stores(at_b);
    begin(b.address);
    make_producer();
    for (int i = 0; i < 8; i++) {
        assert_true(crocket_send(producer, m, &err));
        assert_int_equal(crocket_message_status(m), CROCKET_SEND_OK);
    }
    crocket_message_set_queue(m, crocket_queue_of("T", "a", 0));
    assert_false(crocket_send(producer, m, &err));
    assert_int_equal(crocket_message_status(m), CROCKET_FLUSH_SLAVE_TIMEOUT);
    crocket_message_free(m);
    assert_int_equal(count(&b, "310 a=shop"), 8);
}

static void a_message_at_risk_stays_unsure_if_the_retry_fails(void **state)
{
    crocket_message *m = crocket_message_new("T", "hello", 5);
    at_a[0] = at_risk;
    at_a[0].times = 1;
    at_b[0] = at_a[0];
    at_a[1] = at_b[1] = (struct canned_answer){REQ_SEND_MESSAGE_V2, .response = RESP_MESSAGE_ILLEGAL, .remark = "no"};
    begin(b.address);
    make_producer();
    assert_false(crocket_send(producer, m, &err));
    assert_true(crocket_error_is_unsure(err));
    crocket_message_free(m);
    assert_true(count(&a, "310 a=shop") + count(&b, "310 a=shop") > 1);
}

static void a_refusal_leads_to_another_broker(void **state)
{
    crocket_message *m = crocket_message_new("T", "hello", 5);
    at_a[0] = (struct canned_answer){REQ_SEND_MESSAGE_V2, .response = RESP_SYSTEM_BUSY, .remark = "busy"};
    stores(at_b);
    begin(b.address);
    make_producer();
    for (int i = 0; i < 3; i++)
        assert_true(crocket_send(producer, m, &err));
    crocket_message_free(m);
    assert_int_equal(count(&b, "310 a=shop"), 3);
}

/* A proxy that ends answers so. Behind a load balancer another one has the same address, but only for a new connection. */
static void who_is_told_to_go_away_connects_again(void **state)
{
    crocket_message *m = crocket_message_new("T", "hello", 5);
    at_a[0] = (struct canned_answer){REQ_SEND_MESSAGE_V2, .response = RESP_GO_AWAY, .remark = "go away", .times = 1};
    at_a[1] = (struct canned_answer){REQ_SEND_MESSAGE_V2, .fields = PLACE};
    begin(b.address);
    make_producer();
    crocket_message_set_queue(m, crocket_queue_of("T", "a", 0));
    assert_true(crocket_send(producer, m, &err));
    crocket_message_free(m);
    const char *first = strstr(canned_stop(&a), "\n310 "), *second = first ? strstr(first + 1, "\n310 ") : NULL;
    const char *heartbeat = first ? strstr(first, "\n34 ") : NULL; /* with which a connection begins */
    assert_non_null(second);
    assert_true(heartbeat && heartbeat < second);
}

static void an_error_says_what_to_do_about_it(void **state)
{
    crocket_message *m = crocket_message_new("T", "hello", 5), *empty = crocket_message_new("T", "", 0);
    at_a[0] = at_b[0] =
        (struct canned_answer){REQ_SEND_MESSAGE_V2, .response = RESP_MESSAGE_ILLEGAL, .remark = "too long"};
    begin(b.address);
    make_producer();
    assert_false(crocket_send(producer, m, &err));
    assert_int_equal(crocket_error_cause(err), CROCKET_INVALID);
    assert_int_equal(crocket_error_code(err), RESP_MESSAGE_ILLEGAL);
    assert_false(crocket_error_is_temporary(err));
    assert_false(crocket_error_is_unsure(err));
    assert_non_null(strstr(crocket_error_text(err), "too long"));
    assert_false(crocket_send(producer, empty, &err));
    assert_int_equal(crocket_error_cause(err), CROCKET_INVALID);
    assert_false(crocket_message_set(m, "UNIQ_KEY", "mine"));
    assert_false(crocket_send(producer, m, &err));
    assert_non_null(strstr(crocket_error_text(err), "UNIQ_KEY"));
    crocket_message_free(m);
    crocket_message_free(empty);
}

/* Their String.hashCode in Java, modulo 3, is 1 and -2, which counts as 2. */
static void messages_with_one_key_stay_in_one_queue(void **state)
{
    static const char *const keys[] = {"zzzzzz", "abcdefghij"};
    crocket_message *m = crocket_message_new("T", "hello", 5);
    stores(at_a);
    at_b[0] = (struct canned_answer){REQ_SEND_MESSAGE_V2, .fields = "msgId=1 queueId=0 queueOffset=1"};
    begin(b.address);
    make_producer();
    for (int i = 0; i < 8; i++) {
        crocket_message_set(m, CROCKET_SHARDING_KEY, keys[i % 2]);
        assert_true(crocket_send(producer, m, &err));
    }
    crocket_message_set(m, CROCKET_SHARDING_KEY, NULL);
    crocket_message_set_queue(m, crocket_queue_of("T", "a", 0));
    assert_true(crocket_send(producer, m, &err));
    crocket_message_free(m);
    assert_int_equal(count(&b, "310 a=shop"), 4); /* the third queue */
    assert_int_equal(count(&a, " e=1 "), 4);
}

/* Wherever the next message would go, those of a lite topic follow the first. */
static void a_lite_topic_stays_in_one_queue(void **state)
{
    crocket_message *m = crocket_message_new("T", "hello", 5);
    stores(at_a);
    at_b[0] = (struct canned_answer){REQ_SEND_MESSAGE_V2, .fields = "msgId=1 queueId=0 queueOffset=1"};
    begin(b.address);
    make_producer();
    crocket_message_set(m, CROCKET_LITE_TOPIC, "session");
    for (int i = 0; i < 8; i++)
        assert_true(crocket_send(producer, m, &err));
    crocket_message_free(m);
    int at_first = count(&a, " e=0 "), at_second = count(&a, " e=1 "), at_third = count(&b, "310 a=shop");
    assert_int_equal(at_first + at_second + at_third, 8);
    assert_true(at_first == 8 || at_second == 8 || at_third == 8);
}

static void long_bodies_are_packed(void **state)
{
    static const char *const types[] = {"ZLIB", "LZ4", "ZSTD"};
    char text[10000];
    memset(text, 'a', sizeof text);
    crocket_message *m = crocket_message_new("T", text, sizeof text);
    stores(at_a);
    stores(at_b);
    begin(b.address);
    for (int i = 0; i < 3; i++) {
        assert_true(crocket_set(client, "compressType", types[i], &err));
        make_producer();
        crocket_message_set_queue(m, crocket_queue_of("T", "a", 0));
        assert_true(crocket_send(producer, m, &err));
        if (i < 2)
            crocket_producer_free(producer);
    }
    crocket_message_free(m);
    const char *asked = canned_stop(&a);
    assert_non_null(strstr(asked, " f=769 ")); /* as Java's clients flag them */
    assert_non_null(strstr(asked, " f=257 "));
    assert_non_null(strstr(asked, " f=513 "));
    buf_free(&a.asked);
    canned_start(&a, at_a, ANSWERS);
}

static void a_silent_broker_costs_little(void **state)
{
    crocket_message *m = crocket_message_new("T", "hello", 5);
    char silent[64];
    int fd = hang_at(silent);
    stores(at_a);
    begin(silent);
    crocket_set(client, "sendMsgTimeout", "60000", NULL);
    make_producer();
    int64_t before = clock_mono_ms();
    for (int i = 0; i < 10; i++)
        assert_true(crocket_send(producer, m, &err));
    assert_true(clock_mono_ms() - before < 30000); /* less than one time-out */
    assert_non_null(strstr(crocket_stats(client), "\"sentElsewhere\":1"));
    crocket_message_free(m);
    close(fd);
}

/* However slow its last answer was. */
static void a_broker_that_slowed_down_before_it_fell_silent_costs_little(void **state)
{
    crocket_message *m = crocket_message_new("T", "hello", 5);
    stores(at_a);
    at_b[0] = (struct canned_answer){REQ_SEND_MESSAGE_V2, .fields = PLACE, .delay_ms = 150, .times = 1};
    at_b[1] = (struct canned_answer){REQ_SEND_MESSAGE_V2, .silent = true};
    begin(b.address);
    make_producer();
    for (int i = 0; i < 9; i++)
        if (!crocket_send(producer, m, &err))
            fail_msg("message %d: %s", i, crocket_error_text(err));
    assert_true(count(&b, "310 ") > 1);
    crocket_message_free(m);
}

static void two_silent_brokers_cost_little(void **state)
{
    crocket_message *m = crocket_message_new("T", "hello", 5);
    char first[64], second[64];
    int fds[] = {hang_at(first), hang_at(second)};
    stores(at_a);
    begin(first);
    snprintf(route, sizeof route,
             "{'brokerDatas':[{'brokerAddrs':{'0':'%s'},'brokerName':'b'},{'brokerAddrs':{'0':'%s'},'brokerName':'c'},"
             "{'brokerAddrs':{'0':'HERE'},'brokerName':'a'}],'queueDatas':["
             "{'brokerName':'b','perm':6,'readQueueNums':1,'writeQueueNums':1},"
             "{'brokerName':'c','perm':6,'readQueueNums':1,'writeQueueNums':1},"
             "{'brokerName':'a','perm':6,'readQueueNums':1,'writeQueueNums':1}]}",
             first, second);
    make_producer();
    for (int i = 0; i < 6; i++)
        if (!crocket_send(producer, m, &err))
            fail_msg("message %d: %s", i, crocket_error_text(err));
    crocket_message_free(m);
    close(fds[0]);
    close(fds[1]);
}

/* The one that gets the messages of a silent broker may be overloaded by them. */
static void a_silent_broker_and_a_busy_one_cost_little(void **state)
{
    crocket_message *m = crocket_message_new("T", "hello", 5);
    char silent[64];
    int fd = hang_at(silent);
    at_a[0] = (struct canned_answer){REQ_SEND_MESSAGE_V2, .response = RESP_SYSTEM_BUSY, .remark = "busy", .times = 1};
    at_a[1] = (struct canned_answer){REQ_SEND_MESSAGE_V2, .fields = PLACE};
    begin(silent);
    make_producer();
    for (int i = 0; i < 4; i++)
        if (!crocket_send(producer, m, &err))
            fail_msg("message %d: %s", i, crocket_error_text(err));
    crocket_message_free(m);
    close(fd);
}

/* A third copy would go to a broker that has one. */
static void silent_brokers_get_a_message_once(void **state)
{
    crocket_message *m = crocket_message_new("T", "hello", 5), *last = crocket_message_new("T", "last", 4);
    at_a[0] = at_b[0] = (struct canned_answer){REQ_SEND_MESSAGE_V2, .having = "{hello}", .fields = PLACE};
    at_a[1] = at_b[1] = (struct canned_answer){REQ_SEND_MESSAGE_V2, .silent = true};
    begin(b.address);
    crocket_set(client, "sendMsgTimeout", "2000", NULL);
    make_producer();
    for (int i = 0; i < 100; i++) /* then five may go elsewhere */
        assert_true(crocket_send(producer, m, &err));
    assert_false(crocket_send(producer, last, &err));
    assert_int_equal(crocket_error_cause(err), CROCKET_TIMED_OUT);
    assert_int_equal(count(&a, "{last}"), 1);
    assert_int_equal(count(&b, "{last}"), 1);
    crocket_message_free(m);
    crocket_message_free(last);
}

static void without_leave_it_waits_for_the_answer(void **state)
{
    crocket_message *m = crocket_message_new("T", "hello", 5);
    char silent[64];
    int fd = hang_at(silent);
    stores(at_a);
    begin(silent);
    crocket_set(client, "sendMsgTimeout", "200", NULL);
    make_producer();
    crocket_message_set_queue(m, crocket_queue_of("T", "b", 0));
    assert_false(crocket_send(producer, m, &err));
    assert_int_equal(crocket_error_cause(err), CROCKET_TIMED_OUT);
    assert_true(crocket_error_is_unsure(err));
    assert_true(crocket_error_is_temporary(err));
    crocket_message_free(m);
    close(fd);
}

static void a_message_may_be_sent_once_only(void **state)
{
    crocket_message *m = crocket_message_new("T", "hello", 5);
    char silent[64];
    int fd = hang_at(silent), failed = 0;
    stores(at_a);
    begin(silent);
    crocket_set(client, "sendMsgTimeout", "500", NULL);
    crocket_set(client, "retryTimesWhenSendFailed", "0", NULL);
    make_producer();
    for (int i = 0; i < 3; i++)
        failed += !crocket_send(producer, m, &err) && crocket_error_is_unsure(err);
    assert_true(failed >= 1); /* one in three goes there */
    assert_non_null(strstr(crocket_stats(client), "\"retried\":0,\"sentElsewhere\":0"));
    crocket_message_free(m);
    close(fd);
}

static atomic_int done;

static void finished(void *arg, crocket_message *m, const crocket_error *e)
{
    assert_null(e);
    assert_int_equal(crocket_message_offset(m), 7);
    atomic_fetch_add(&done, 1);
}

static void callbacks_come_once_for_each(void **state)
{
    stores(at_a);
    stores(at_b);
    begin(b.address);
    crocket_set(client, "backPressureForAsyncSendNum", "10", NULL);
    crocket_set(client, "sendMsgTimeout", "60000", NULL);
    make_producer();
    atomic_store(&done, 0);
    for (int i = 0; i < 500; i++) {
        crocket_message *m = crocket_message_new("T", "hello", 5);
        assert_true(crocket_send_async(producer, m, finished, NULL, &err));
        crocket_message_free(m);
    }
    assert_true(crocket_flush(producer, PATIENCE_MS, &err));
    assert_int_equal(atomic_load(&done), 500);
}

static void free_in_callback(void *arg, crocket_message *m, const crocket_error *e)
{
    crocket_producer_free(producer);
    producer = NULL;
    atomic_fetch_add(&done, 1);
}

static void a_callback_may_end_its_producer(void **state)
{
    crocket_message *m = crocket_message_new("T", "hello", 5);
    stores(at_a);
    stores(at_b);
    begin(b.address);
    make_producer();
    atomic_store(&done, 0);
    assert_true(crocket_send_async(producer, m, free_in_callback, NULL, &err));
    crocket_message_free(m);
    AWAIT(atomic_load(&done) == 1);
    assert_int_equal(atomic_load(&done), 1);
}

static void the_applications_loop_does_all_of_it(void **state)
{
    crocket_message *m = crocket_message_new("T", "hello", 5);
    stores(at_a);
    stores(at_b);
    begin(b.address);
    struct pollfd p = {.fd = crocket_fd(client, &err), .events = POLLIN};
    assert_true(p.fd >= 0);
    make_producer();
    atomic_store(&done, 0);
    for (int i = 0; i < 100; i++)
        assert_true(crocket_send_async(producer, m, finished, NULL, &err));
    while (atomic_load(&done) < 100) {
        assert_true(poll(&p, 1, PATIENCE_MS) > 0);
        crocket_run(client);
    }
    assert_true(crocket_send(producer, m, &err));
    crocket_message_free(m);
}

static enum crocket_transaction nobody_knows(void *arg, const crocket_message *m)
{
    return CROCKET_UNKNOWN;
}

static void half_messages_are_committed_where_they_are(void **state)
{
    crocket_message *m = crocket_message_new("T", "hello", 5);
    stores(at_a);
    stores(at_b);
    at_a[1] = at_b[1] = (struct canned_answer){REQ_END_TRANSACTION};
    begin(b.address);
    make_producer();
    assert_false(crocket_send_half(producer, m, &err)); /* nobody could tell how it ended */
    assert_true(crocket_on_check(producer, nobody_knows, NULL, &err));
    assert_true(crocket_send_half(producer, m, &err));
    assert_true(crocket_end_transaction(producer, m, CROCKET_COMMIT, &err));
    crocket_message_free(m);
    assert_int_equal(
        count(&a, "commitLogOffset=5 commitOrRollback=8") + count(&b, "commitLogOffset=5 commitOrRollback=8"), 1);
}

static void only_some_refusals_of_a_decision_are_final(void **state)
{
    static const struct {
        int32_t response;
        const char *remark;
        enum crocket_transaction how;
        bool is_temporary, is_unsure;
    } cases[] = {
        {RESP_ILLEGAL_OPERATION, "rolled back before, and " TRANSACTION_DECIDED_BEFORE, CROCKET_COMMIT, false, false},
        {RESP_SYSTEM_ERROR, TRANSACTION_NOT_FOUND, CROCKET_COMMIT, false, true},
        {RESP_SYSTEM_ERROR, TRANSACTION_NOT_FOUND, CROCKET_ROLLBACK, true, true},
        {RESP_ILLEGAL_OPERATION, NULL, CROCKET_COMMIT, true, true}, /* its immunity is over */
        {RESP_FLUSH_SLAVE_TIMEOUT, NULL, CROCKET_COMMIT, true, true},
    };
    crocket_message *m = crocket_message_new("T", "hello", 5);
    stores(at_a);
    stores(at_b);
    at_a[1] = at_b[1] = (struct canned_answer){REQ_END_TRANSACTION};
    begin(b.address);
    make_producer();
    assert_true(crocket_on_check(producer, nobody_knows, NULL, &err));
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        at_a[1].response = at_b[1].response = cases[i].response;
        at_a[1].remark = at_b[1].remark = cases[i].remark;
        assert_true(crocket_send_half(producer, m, &err));
        assert_false(crocket_end_transaction(producer, m, cases[i].how, &err));
        assert_int_equal(crocket_error_cause(err), CROCKET_REFUSED);
        assert_int_equal(crocket_error_is_temporary(err), cases[i].is_temporary);
        assert_int_equal(crocket_error_is_unsure(err), cases[i].is_unsure);
    }
    crocket_message_free(m);
}

static void a_half_message_that_may_be_lost_begins_no_transaction(void **state)
{
    crocket_message *m = crocket_message_new("T", "hello", 5);
    at_a[0] = at_b[0] =
        (struct canned_answer){REQ_SEND_MESSAGE_V2, .response = RESP_FLUSH_SLAVE_TIMEOUT, .fields = PLACE};
    at_a[1] = at_b[1] = (struct canned_answer){REQ_END_TRANSACTION};
    begin(b.address);
    make_producer();
    assert_true(crocket_on_check(producer, nobody_knows, NULL, &err));
    assert_false(crocket_send_half(producer, m, &err));
    assert_true(crocket_error_is_temporary(err));
    assert_int_equal(crocket_message_status(m), CROCKET_FLUSH_SLAVE_TIMEOUT);
    assert_false(crocket_end_transaction(producer, m, CROCKET_COMMIT, &err));
    crocket_message_free(m);
    assert_int_equal(
        count(&a, "commitLogOffset=5 commitOrRollback=12") + count(&b, "commitLogOffset=5 commitOrRollback=12"), 1);
}

static void batches_are_one_request(void **state)
{
    crocket_message *m[3], *batch;
    at_a[0] = at_b[0] = (struct canned_answer){REQ_SEND_BATCH_MESSAGE, .fields = "msgId=1,2,3 queueId=1 queueOffset=7"};
    begin(b.address);
    make_producer();
    for (int i = 0; i < 3; i++)
        m[i] = crocket_message_new("T", "hello", 5);
    batch = crocket_batch_new(m, 3, &err);
    assert_true(crocket_send(producer, batch, &err));
    assert_int_equal(crocket_message_offset(batch), 7);
    assert_string_not_equal(crocket_message_id(m[0]), crocket_message_id(m[1]));
    crocket_message_set(m[1], CROCKET_DELAY_LEVEL, "3");
    assert_null(crocket_batch_new(m, 3, &err));
    assert_non_null(strstr(crocket_error_text(err), "delayed"));
    crocket_message_free(batch);
    for (int i = 0; i < 3; i++)
        crocket_message_free(m[i]);
}

static void send_pair(crocket_message *m[2])
{
    for (int i = 0; i < 9; i++) {
        crocket_message *batch = crocket_batch_new(m, 2, &err);
        assert_true(crocket_send(producer, batch, &err));
        crocket_message_free(batch);
    }
}

static void batches_go_where_their_messages_have_to_go(void **state)
{
    at_a[0] = at_b[0] = (struct canned_answer){REQ_SEND_BATCH_MESSAGE, .fields = "msgId=1,2 queueId=0 queueOffset=7"};
    begin(b.address);
    make_producer();
    crocket_message *m[2] = {crocket_message_new("T", "hello", 5), crocket_message_new("T", "hello", 5)};
    crocket_message_set_queue(m[1], crocket_queue_of("T", "b", 0));
    send_pair(m);
    crocket_message_set_queue(m[0], crocket_queue_of("T", "a", 0));
    assert_null(crocket_batch_new(m, 2, &err));
    assert_non_null(strstr(crocket_error_text(err), "different queues"));
    for (int i = 0; i < 2; i++) {
        crocket_message_set_queue(m[i], NULL);
        crocket_message_set(m[i], CROCKET_SHARDING_KEY, "abcdefghij"); /* see above: the third queue */
    }
    send_pair(m);
    assert_int_equal(count(&b, "320 a=shop"), 18);
    crocket_message_free(m[0]);
    crocket_message_free(m[1]);
}

static size_t running_threads(void)
{
    glob_t all;
    size_t running = 0;
    assert_int_equal(glob("/proc/self/task/*/stat", 0, NULL, &all), 0);
    for (size_t i = 0; i < all.gl_pathc; i++) {
        char line[128] = "";
        FILE *file = fopen(all.gl_pathv[i], "r");
        running += file && fgets(line, sizeof line, file) && strstr(line, ") S ") == NULL;
        if (file)
            fclose(file);
    }
    globfree(&all);
    return running;
}

static void a_child_makes_clients_of_its_own(void **state)
{
#ifdef __SANITIZE_THREAD__ /* it does not allow the child to have threads */
    begin(b.address);
    skip_because("ThreadSanitizer allows no threads after a fork");
#endif
    crocket_message *m = crocket_message_new("T", "hello", 5);
    int status;
    stores(at_a);
    stores(at_b);
    begin(b.address);
    make_producer();
    assert_true(crocket_send(producer, m, &err));
    AWAIT(running_threads() == 1); /* the child would inherit a lock of AddressSanitizer's allocator that one holds */
    pid_t child = fork();
    if (child == 0) {
        alarm(PATIENCE_MS / 1000);
        bool ended = !crocket_send(producer, m, &err) && crocket_error_cause(err) == CROCKET_ENDED;
        crocket_client *c = crocket_client_new();
        crocket_set(c, "namesrvAddr", a.address, NULL);
        crocket_producer *p = crocket_producer_new(c, "shop", &err);
        bool sent = p && crocket_send(p, m, &err);
        crocket_producer_free(p);
        crocket_producer_free(producer);
        _exit(ended && sent ? 0 : 1);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    assert_true(crocket_send(producer, m, &err));
    crocket_message_free(m);
}

static atomic_int stored_calls, stored_sum, failures;
static atomic_bool may_return;

static void note_stored(void *const *args, size_t n)
{
    atomic_fetch_add(&stored_calls, 1);
    while (!atomic_load(&may_return))
        usleep(1000);
    for (size_t i = 0; i < n; i++)
        atomic_fetch_add(&stored_sum, *(int *)args[i]);
}

static void note_failure(void *arg, crocket_message *m, const crocket_error *why)
{
    atomic_fetch_add(&failures, why != NULL);
}

static bool try_send(const char *body, int *number)
{
    crocket_message *m = crocket_message_new("T", body, strlen(body));
    bool begun = crocket_try_send(producer, m, note_stored, note_failure, number);
    crocket_message_free(m);
    return begun;
}

static void sends_that_were_tried_are_reported_together(void **state)
{
    static int numbers[] = {1, 2, 4, 8, 16};
    stores(at_a);
    stores(at_b);
    begin(b.address);
    assert_true(crocket_set(client, "backPressureForAsyncSendNum", "4", NULL));
    assert_true(crocket_set(client, "sendMsgTimeout", "600000", NULL));
    make_producer();
    assert_false(try_send("", &numbers[4]));
    for (int i = 0; i < 4; i++)
        assert_true(try_send("hello", &numbers[i]));
    assert_false(try_send("no room", &numbers[4]));
    /* The first call is held up until the other results wait behind it: a visit comes in a later round. */
    while (strstr(crocket_stats(client), "\"sent\":4,") == NULL)
        usleep(1000);
    for (int i = 0; i < 2; i++)
        crocket_producer_free(crocket_producer_new(client, "visitor", NULL));
    atomic_store(&may_return, true);
    assert_true(crocket_flush(producer, 60000, &err));
    assert_int_equal(atomic_load(&stored_sum), 15);
    assert_in_range(atomic_load(&stored_calls), 1, 2);
    assert_int_equal(atomic_load(&failures), 0);
}

static atomic_int unreferenced, reported;

/* The test keeps a reference too, so that a message which the send has let go of can still be examined. */
static void count_unreferenced(void *const *messages, size_t n)
{
    AWAIT(atomic_load(&may_return));
    for (size_t i = 0; i < n; i++)
        atomic_fetch_add(&unreferenced, ((crocket_message *)messages[i])->users < 2);
    atomic_fetch_add(&reported, (int)n);
}

static void a_tried_message_lives_until_it_is_reported(void **state)
{
    crocket_message *m[4];
    atomic_store(&may_return, false);
    stores(at_a);
    stores(at_b);
    begin(b.address);
    assert_true(crocket_set(client, "sendMsgTimeout", "600000", NULL));
    make_producer();
    for (int i = 0; i < 4; i++) {
        m[i] = crocket_message_new("T", "hello", 5);
        assert_true(crocket_try_send(producer, m[i], count_unreferenced, note_failure, m[i]));
    }
    AWAIT(strstr(crocket_stats(client), "\"sent\":4,"));
    for (int i = 0; i < 2; i++) /* as above: now the other results wait behind the first call */
        crocket_producer_free(crocket_producer_new(client, "visitor", NULL));
    atomic_store(&may_return, true);
    assert_true(crocket_flush(producer, 60000, &err));
    assert_int_equal(atomic_load(&reported), 4);
    assert_int_equal(atomic_load(&unreferenced), 0);
    for (int i = 0; i < 4; i++) {
        assert_int_equal(m[i]->users, 1);
        crocket_message_free(m[i]);
    }
}

static void a_tried_send_that_fails_is_not_reported_as_stored(void **state)
{
    static int number = 100;
    int before = atomic_load(&stored_sum);
    atomic_store(&may_return, true);
    at_a[0] = at_b[0] = (struct canned_answer){REQ_SEND_MESSAGE_V2, .response = RESP_MESSAGE_ILLEGAL};
    begin(b.address);
    make_producer();
    assert_true(try_send("hello", &number));
    assert_true(crocket_flush(producer, 60000, &err));
    assert_int_equal(atomic_load(&failures), 1);
    assert_int_equal(atomic_load(&stored_sum), before);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_sent_message_knows_its_place),
        TEST(a_forwarded_message_knows_its_place_and_keeps_its_chosen_queue),
        TEST(a_handle_that_its_broker_refuses_is_none),
        TEST(an_unconfirmed_send_fails),
        TEST(a_status_that_the_broker_wants_is_a_warning),
        TEST(a_message_at_risk_goes_elsewhere_unless_it_has_a_queue),
        TEST(a_message_at_risk_stays_unsure_if_the_retry_fails),
        TEST(a_refusal_leads_to_another_broker),
        TEST(sends_that_were_tried_are_reported_together),
        TEST(a_tried_message_lives_until_it_is_reported),
        TEST(a_tried_send_that_fails_is_not_reported_as_stored),
        TEST(who_is_told_to_go_away_connects_again),
        TEST(an_error_says_what_to_do_about_it),
        TEST(messages_with_one_key_stay_in_one_queue),
        TEST(a_lite_topic_stays_in_one_queue),
        TEST(long_bodies_are_packed),
        TEST(a_silent_broker_costs_little),
        TEST(a_broker_that_slowed_down_before_it_fell_silent_costs_little),
        TEST(two_silent_brokers_cost_little),
        TEST(a_silent_broker_and_a_busy_one_cost_little),
        TEST(silent_brokers_get_a_message_once),
        TEST(without_leave_it_waits_for_the_answer),
        TEST(a_message_may_be_sent_once_only),
        TEST(callbacks_come_once_for_each),
        TEST(a_callback_may_end_its_producer),
        TEST(the_applications_loop_does_all_of_it),
        TEST(half_messages_are_committed_where_they_are),
        TEST(only_some_refusals_of_a_decision_are_final),
        TEST(a_half_message_that_may_be_lost_begins_no_transaction),
        TEST(batches_are_one_request),
        TEST(batches_go_where_their_messages_have_to_go),
        TEST(a_child_makes_clients_of_its_own),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
