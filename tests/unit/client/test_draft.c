/* How the settings of a message become properties and requests, and which ones are refused. */
#include "client/message/draft.h"
#include "message/message.h"
#include "os/clock.h"
#include "unit/canned_server.h"

#include <errno.h>
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static const char *const names[RMQ_SETTINGS] = {"KEYS", "TAG", "ORDER", "LEVEL", "DELAY", "AT", "TRANSACTION"};
static struct err err;

static struct rmq_draft draft_with(enum rmq_setting setting, const char *value)
{
    struct rmq_draft d = {.group = "G", .names = names};
    d.set[setting] = str_from(value);
    return d;
}

static void each_setting_is_a_property(void **state)
{
    static const struct {
        enum rmq_setting setting;
        const char *value, *property, *text;
    } cases[] = {
        {RMQ_KEYS, "a b", "KEYS", "a b"},
        {RMQ_TAG, "t", "TAGS", "t"},
        {RMQ_ORDER, "17", "__SHARDINGKEY", "17"},
        {RMQ_DELAY_LEVEL, "3", "DELAY", "3"},
        {RMQ_DELAY, "500ms", "TIMER_DELAY_MS", "500"},
        {RMQ_DELAY, "2h", "TIMER_DELAY_MS", "7200000"},
        {RMQ_AT, "2100-01-01T00:00:00Z", "TIMER_DELIVER_MS", "4102444800000"},
        {RMQ_TRANSACTION, "", "TRAN_MSG", "true"},
        {RMQ_TRANSACTION, "rollback", "PGROUP", "G"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct rmq_draft d = draft_with(cases[i].setting, cases[i].value);
        if (rmq_draft_finish(&d, &err))
            fail_msg("%s", err.text);
        if (!str_eqz(msg_property(buf_str(&d.properties), str_from(cases[i].property)), cases[i].text))
            fail_msg("%s %s: %.*s", names[cases[i].setting], cases[i].value, STR_ARG(buf_str(&d.properties)));
        rmq_draft_free(&d);
    }
}

static void wrong_values_are_refused(void **state)
{
    static const struct {
        enum rmq_setting setting;
        const char *value, *says;
    } cases[] = {
        {RMQ_ORDER, "", "ORDER needs a key"},
        {RMQ_DELAY, "3", "DELAY cannot be \"3\"; write"},
        {RMQ_DELAY, "0s", "DELAY cannot be \"0s\""},
        {RMQ_AT, "2h", "AT cannot be \"2h\"; write"},
        {RMQ_AT, "4102444800", "AT \"4102444800\" is in the past; a number means milliseconds"},
        {RMQ_TRANSACTION, "orders", "commit, rollback or unknown"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct rmq_draft d = draft_with(cases[i].setting, cases[i].value);
        assert_int_equal(rmq_draft_finish(&d, &err), -1);
        assert_int_equal(err.code, EINVAL);
        if (strstr(err.text, cases[i].says) == NULL)
            fail_msg("no \"%s\" in: %s", cases[i].says, err.text);
        rmq_draft_free(&d);
    }
}

static void a_message_is_of_one_kind(void **state)
{
    struct rmq_draft d = draft_with(RMQ_DELAY, "30s");
    d.set[RMQ_TRANSACTION] = STR_LIT("");
    assert_int_equal(rmq_draft_finish(&d, &err), -1);
    assert_non_null(strstr(err.text, "DELAY and TRANSACTION cannot be combined"));
    rmq_draft_free(&d);
}

static void a_property_is_not_set_twice(void **state)
{
    struct rmq_draft d = {.group = "G", .names = names, .set = {[RMQ_TAG] = STR_LIT("a")}};
    assert_int_equal(rmq_draft_property(&d, STR_NULL, STR_LIT("1"), &err), -1);
    assert_int_equal(rmq_draft_property(&d, STR_LIT("colour"), STR_LIT("red"), &err), 0);
    assert_int_equal(rmq_draft_property(&d, STR_LIT("DELAY"), STR_LIT("2"), &err), 0);
    assert_int_equal(rmq_draft_finish(&d, &err), 0);
    assert_true(str_eqz(msg_property(buf_str(&d.properties), STR_LIT("colour")), "red"));
    assert_true(str_eqz(msg_property(buf_str(&d.properties), STR_LIT("DELAY")), "2"));
    assert_int_equal(rmq_draft_finish(&d, &err), -1);
    assert_non_null(strstr(err.text, "TAG and the property TAGS are the same"));
    rmq_draft_free(&d);
}

/* The numbers are Java's: Math.abs("order-17".hashCode() % 8). */
static void a_key_has_the_queue_that_java_gives_it(void **state)
{
    static const struct {
        const char *key;
        int queue;
    } cases[] = {{"order-17", 5}, {"order-18", 6}, {"Zürich", 2}};
    struct rmq_queue queues[8] = {0};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct rmq_draft d = {.group = "G", .names = names};
        assert_int_equal(rmq_draft_property(&d, STR_LIT("__SHARDINGKEY"), str_from(cases[i].key), &err), 0);
        assert_int_equal(rmq_draft_finish(&d, &err), 0);
        for (size_t turn = 0; turn < 3; turn++)
            assert_int_equal(rmq_draft_queue(&d, queues, 8, turn) - queues, cases[i].queue);
        rmq_draft_free(&d);
    }
    const struct rmq_draft any = {.group = "G", .names = names};
    assert_int_equal(rmq_draft_queue(&any, queues, 8, 9) - queues, 1);
}

static void a_transaction_ends_as_it_should(void **state)
{
    static const struct {
        const char *result, *asks; /* asks NULL: the broker is told nothing */
    } cases[] = {{"commit", " commitOrRollback=8 "}, {"rollback", " commitOrRollback=12 "}, {"unknown", NULL}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        static const struct canned_answer answers[] = {
            {REQ_SEND_MESSAGE_V2, " f=4 ", .fields = "msgId=7F00000100002A9F0000000000000102 queueId=3 queueOffset=41"},
            {REQ_END_TRANSACTION}};
        struct canned_server server;
        struct rmq_client client;
        struct rmq_sent sent;
        struct rmq_draft d = draft_with(RMQ_TRANSACTION, cases[i].result);
        canned_start(&server, answers, 2);
        const struct rmq_queue queue = {STR_LIT("T"), STR_LIT("b"), server.address, 3};
        assert_int_equal(rmq_init(&client, server.address, 5000, &err), 0);
        assert_int_equal(rmq_draft_finish(&d, &err), 0);
        if (rmq_draft_send(&client, &d, &queue, STR_LIT("x"), NULL, &sent, &err))
            fail_msg("%s", err.text);
        rmq_free(&client);
        const char *asked = canned_stop(&server), *end = strstr(asked, "\n37 ");
        assert_int_equal(end != NULL, cases[i].asks != NULL);
        if (end && (!strstr(end, cases[i].asks) || !strstr(end, " tranStateTableOffset=41 commitLogOffset=258 ")))
            fail_msg("%s: %s", cases[i].result, asked);
        buf_free(&server.asked);
        rmq_draft_free(&d);
    }
}

/* Sends a message with this sharding key to topic T, which has two queues on a and two on b. b has no master. */
static int send_during_failover(int perm, const char *key)
{
    char route[500];
    snprintf(route, sizeof route,
             "{'brokerDatas':[{'brokerAddrs':{'0':'HERE'},'brokerName':'a','cluster':'C'},"
             "{'brokerAddrs':{'1':'HERE'},'brokerName':'b','cluster':'C'}],'queueDatas':["
             "{'brokerName':'a','perm':%d,'readQueueNums':2,'writeQueueNums':2},"
             "{'brokerName':'b','perm':%d,'readQueueNums':2,'writeQueueNums':2}]}",
             perm, perm);
    const struct canned_answer answers[] = {{REQ_GET_ROUTEINFO_BY_TOPIC, .body = route},
                                            {REQ_SEND_MESSAGE_V2, .fields = "msgId=01 queueId=1 queueOffset=41"}};
    struct canned_server server;
    struct rmq_client client;
    struct rmq_sent sent;
    struct rmq_draft d = draft_with(RMQ_ORDER, key);
    canned_start(&server, answers, 2);
    assert_int_equal(rmq_init(&client, server.address, 5000, &err), 0);
    assert_int_equal(rmq_draft_finish(&d, &err), 0);
    int rc = rmq_draft_send_to_topic(&client, &d, STR_LIT("T"), STR_LIT("x"), &sent, &err);
    rmq_free(&client);
    canned_stop(&server);
    buf_free(&server.asked);
    rmq_draft_free(&d);
    return rc;
}

static void a_key_keeps_its_queue_during_a_failover(void **state)
{
    assert_int_equal(send_during_failover(6, "1"), 0); /* the hashes are 49 and 51 */
    assert_int_equal(send_during_failover(6, "3"), -1);
    assert_non_null(strstr(err.text, "broker b has the queue of this key"));
    assert_int_equal(rmq_remedy(&err) & (REM_AGAIN | REM_PERHAPS_STORED), REM_AGAIN);
}

static void a_topic_without_writable_queues_refuses(void **state)
{
    assert_int_equal(send_during_failover(4, NULL), -1);
    assert_string_equal(err.text, "topic T does not accept messages");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_setting_is_a_property),
        cmocka_unit_test(wrong_values_are_refused),
        cmocka_unit_test(a_message_is_of_one_kind),
        cmocka_unit_test(a_property_is_not_set_twice),
        cmocka_unit_test(a_key_has_the_queue_that_java_gives_it),
        cmocka_unit_test(a_transaction_ends_as_it_should),
        cmocka_unit_test(a_key_keeps_its_queue_during_a_failover),
        cmocka_unit_test(a_topic_without_writable_queues_refuses),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
