/* Heartbeats, group membership and queue locks, over sockets. */
#include "broker/client/clients.h"
#include "unit/broker/one_broker.h"
#include "unit/patience.h"

static struct client *d;

static int setup(void **state)
{
    start_broker(NULL);
    d = client_new(&f);
    return 0;
}

static int end_both(void **state)
{
    client_free(d);
    return teardown(state);
}

static void beat(struct client *who, const char *id, const char *group, const char *more, const char *subs)
{
    char body[1000];
    snprintf(body, sizeof body,
             "{\"clientID\":\"%s\",%s\"producerDataSet\":[{\"groupName\":\"PG\"}],\"consumerDataSet\":[{\"groupName\":"
             "\"%s\","
             "\"consumeType\":\"CONSUME_PASSIVELY\",\"messageModel\":\"CLUSTERING\",\"consumeFromWhere\":"
             "\"CONSUME_FROM_FIRST_OFFSET\",\"unitMode\":false,\"subscriptionDataSet\":[%s]}]}",
             id, more, group, subs);
    assert_int_equal(client_ask(who, REQ_HEART_BEAT, str_from(body), NULL), RESP_SUCCESS);
    expect_field(who, "IS_SUPPORT_HEART_BEAT_V2", "true");
}

#define T1 "{\"topic\":\"T1\",\"subString\":\"*\",\"expressionType\":\"TAG\",\"subVersion\":1}"

static void test_heartbeat_registers(void **state)
{
    struct consumer_group_info info;
    struct client_ref ref;
    beat(c, "c1", "g1", "", T1);
    expect_field(c, "IS_SUB_CHANGE", "true");
    assert_int_equal(c->answer.version, ROCKETMQ_VERSION);
    struct topic *retry = topic_find(f.b->topics, STR_LIT("%RETRY%g1"));
    assert_non_null(retry);
    assert_int_equal(atomic_load(&retry->write_queues), 1);
    assert_non_null(group_known(f.b->groups, STR_LIT("g1")));
    assert_true(consumer_group_live(f.b->consumers, STR_LIT("g1"), &info));
    assert_int_equal(info.type, CONSUME_PASSIVELY);
    assert_int_equal(info.model, MODEL_CLUSTERING);
    assert_true(str_eqz(info.from_where, "CONSUME_FROM_FIRST_OFFSET"));
    assert_true(producer_of_client(f.b->producers, STR_LIT("c1"), NULL, &ref));
}

static void test_bad_heartbeats(void **state)
{
    assert_int_equal(ASK_PLAIN(c, REQ_HEART_BEAT), RESP_SYSTEM_ERROR);
    assert_int_equal(client_ask(c, REQ_HEART_BEAT, STR_LIT("[1"), NULL), RESP_SYSTEM_ERROR);
    assert_int_equal(client_ask(c, REQ_HEART_BEAT, STR_LIT("{}"), NULL), RESP_SYSTEM_ERROR);
    expect_remark(c, "clientID");
    assert_int_equal(client_ask(c, REQ_HEART_BEAT,
                                STR_LIT("{\"clientID\":\"c1\",\"consumerDataSet\":[7,{\"groupName\":\"a b\"},{}],"
                                        "\"producerDataSet\":{}}"),
                                NULL),
                     RESP_SUCCESS);
    assert_null(group_known(f.b->groups, STR_LIT("a b")));
}

static void test_members_are_told(void **state)
{
    beat(c, "c1", "g1", "", T1);
    beat(d, "d1", "g1", "", T1);
    client_await_request(c, REQ_NOTIFY_CONSUMER_IDS_CHANGED); /* of himself */
    client_await_request(c, REQ_NOTIFY_CONSUMER_IDS_CHANGED); /* of d1 */
    expect_field(c, "consumerGroup", "g1");
    assert_true(c->answer.flag & REM_FLAG_ONEWAY);
    client_await_request(d, REQ_NOTIFY_CONSUMER_IDS_CHANGED);
    assert_int_equal(ASK(c, REQ_GET_CONSUMER_LIST_BY_GROUP, "consumerGroup", "g1"), RESP_SUCCESS);
    const struct json *ids = json_get(c->json, "consumerIdList");
    assert_int_equal(ids->count, 2);
    assert_true(has_text(ids, "c1") && has_text(ids, "d1"));
    /* One who leaves, and one whose connection breaks. */
    assert_int_equal(ASK(d, REQ_UNREGISTER_CLIENT, "clientID", "d1", "consumerGroup", "g1", "producerGroup", "PG"),
                     RESP_SUCCESS);
    client_await_request(c, REQ_NOTIFY_CONSUMER_IDS_CHANGED);
    beat(d, "d1", "g1", "", T1);
    client_await_request(c, REQ_NOTIFY_CONSUMER_IDS_CHANGED);
    client_free(d);
    client_await_request(c, REQ_NOTIFY_CONSUMER_IDS_CHANGED);
    d = client_new(&f);
    assert_int_equal(ASK(c, REQ_GET_CONSUMER_LIST_BY_GROUP, "consumerGroup", "g1"), RESP_SUCCESS);
    assert_int_equal(json_get(c->json, "consumerIdList")->count, 1);
    assert_int_equal(ASK(c, REQ_UNREGISTER_CLIENT, "clientID", "c1", "consumerGroup", "g1"), RESP_SUCCESS);
    assert_int_equal(ASK(c, REQ_GET_CONSUMER_LIST_BY_GROUP, "consumerGroup", "g1"), RESP_SYSTEM_ERROR);
    expect_remark(c, "no consumer for this group, g1");
}

static void test_group_that_wants_no_notices(void **state)
{
    assert_int_equal(client_ask(c, REQ_UPDATE_AND_CREATE_SUBSCRIPTIONGROUP,
                                STR_LIT("{\"groupName\":\"quiet\",\"notifyConsumerIdsChangedEnable\":false}"), NULL),
                     RESP_SUCCESS);
    beat(c, "c1", "quiet", "", T1);
    beat(c, "c1", "loud", "", T1);
    client_await_request(c, REQ_NOTIFY_CONSUMER_IDS_CHANGED); /* of himself */
    beat(d, "d1", "quiet", "", T1);
    beat(d, "d1", "loud", "", T1);
    client_await_request(c, REQ_NOTIFY_CONSUMER_IDS_CHANGED);
    expect_field(c, "consumerGroup", "loud");
    f.conf.notifyConsumerIdsChangedEnable = false;
    beat(c, "c1", "untold", "", T1);
    beat(d, "d1", "untold", "", T1);
    f.conf.notifyConsumerIdsChangedEnable = true;
    beat(c, "c1", "told", "", T1);
    client_await_request(c, REQ_NOTIFY_CONSUMER_IDS_CHANGED);
    expect_field(c, "consumerGroup", "told");
}

static void test_fingerprints(void **state)
{
    beat(c, "c1", "g1", "\"heartbeatFingerprint\":7,", T1);
    expect_field(c, "IS_SUB_CHANGE", "false");
    beat(c, "c1", "g1", "\"heartbeatFingerprint\":7,\"withoutSub\":true,", "");
    expect_field(c, "IS_SUB_CHANGE", "false");
    struct subscription *s = consumer_subscription(f.b->consumers, STR_LIT("g1"), STR_LIT("T1"), NULL);
    assert_non_null(s); /* still there */
    subscription_release(s);
    beat(c, "c1", "g1", "\"heartbeatFingerprint\":8,", T1);
    expect_field(c, "IS_SUB_CHANGE", "true");
    beat(c, "c1", "g2", "\"heartbeatFingerprint\":8,\"withoutSub\":true,", "");
    expect_field(c, "IS_SUB_CHANGE", "true"); /* nothing is known of it here */
}

/* It is read on a worker, since others on the loop would wait for it. */
static void test_heartbeat_of_many_topics(void **state)
{
    struct buf subs = {0};
    for (int i = 0; i < 1000; i++)
        buf_printf(&subs, "%s{\"topic\":\"T%d\",\"subString\":\"*\",\"subVersion\":1}", i ? "," : "", i);
    struct buf body = {0};
    buf_printf(&body,
               "{\"clientID\":\"c1\",\"consumerDataSet\":[{\"groupName\":\"g1\",\"subscriptionDataSet\":[%.*s]}]}",
               STR_ARG(buf_str(&subs)));
    assert_true(body.len > CLIENT_LONG_HEARTBEAT);
    assert_int_equal(client_ask(c, REQ_HEART_BEAT, buf_str(&body), NULL), RESP_SUCCESS);
    assert_true(consumer_subscribes(f.b->consumers, STR_LIT("g1"), STR_LIT("T999")));
    buf_free(&body);
    buf_free(&subs);
}

static void test_closed_before_it_was_registered(void **state)
{
    struct net_address peer = {0};
    struct caller gone = {.conn = {f.pool.loops[0], 1000000, 1}, .peer = &peer};
    struct consumer_data group = {.group = STR_LIT("g1"), .from_where = STR_LIT("CONSUME_FROM_LAST_OFFSET")};
    struct heartbeat h = {.client_id = STR_LIT("c1"), .consumers = &group, .consumer_count = 1};
    struct refusal no;
    bool again;
    AWAIT(!net_on_loop(gone.conn.loop)); /* it runs */
    assert_true(client_heartbeat(f.b, &gone, &h, &again, &no));
    AWAIT(!consumer_group_live(f.b->consumers, STR_LIT("g1"), NULL));
    assert_false(consumer_group_live(f.b->consumers, STR_LIT("g1"), NULL));
}

/* The retry topic of a group is ordered when the group reads an ordered topic. */
static void test_order_of_retry_topic(void **state)
{
    assert_int_equal(ASK(c, REQ_UPDATE_AND_CREATE_TOPIC, "topic", "T1", "defaultTopic", "TBW102", "readQueueNums", "1",
                         "writeQueueNums", "1", "perm", "6", "topicFilterType", "SINGLE_TAG", "order", "true"),
                     RESP_SUCCESS);
    beat(c, "c1", "g1", "", T1);
    struct topic *retry = topic_find(f.b->topics, STR_LIT("%RETRY%g1"));
    assert_true(atomic_load(&retry->order));
    assert_int_equal(ASK(c, REQ_UPDATE_AND_CREATE_TOPIC, "topic", "T1", "defaultTopic", "TBW102", "readQueueNums", "1",
                         "writeQueueNums", "1", "perm", "6", "topicFilterType", "SINGLE_TAG", "order", "false"),
                     RESP_SUCCESS);
    beat(c, "c1", "g1", "", T1);
    assert_false(atomic_load(&retry->order));
}

static void test_check_client_config(void **state)
{
    assert_int_equal(
        client_ask(c, REQ_CHECK_CLIENT_CONFIG, STR_LIT("{\"subscriptionData\":{\"expressionType\":\"TAG\"}}"), NULL),
        RESP_SUCCESS);
    assert_int_equal(
        client_ask(c, REQ_CHECK_CLIENT_CONFIG, STR_LIT("{\"subscriptionData\":{\"expressionType\":\"SQL92\"}}"), NULL),
        RESP_SYSTEM_ERROR);
    expect_remark(c, "SQL92");
}

/* ---- locks ---- */

static int locked(struct client *who, const char *id, const char *queues)
{
    char body[400];
    snprintf(body, sizeof body,
             "{\"clientId\":\"%s\",\"consumerGroup\":\"g1\",\"mqSet\":[%s],\"onlyThisBroker\":false}", id, queues);
    assert_int_equal(client_ask(who, REQ_LOCK_BATCH_MQ, str_from(body), NULL), RESP_SUCCESS);
    const struct json *set = json_get(who->json, "lockOKMQSet");
    assert_non_null(set);
    return (int)set->count;
}

static void unlock(struct client *who, const char *id, const char *queues)
{
    char body[400];
    snprintf(body, sizeof body, "{\"clientId\":\"%s\",\"consumerGroup\":\"g1\",\"mqSet\":[%s]}", id, queues);
    assert_int_equal(client_ask(who, REQ_UNLOCK_BATCH_MQ, str_from(body), NULL), RESP_SUCCESS);
}

#define Q0 "{\"brokerName\":\"broker-a\",\"queueId\":0,\"topic\":\"T1\"}"
#define Q1 "{\"brokerName\":\"broker-a\",\"queueId\":1,\"topic\":\"T1\"}"

static void test_locks(void **state)
{
    assert_int_equal(locked(c, "c1", Q0), 1);
    assert_int_equal(locked(d, "d1", Q0 "," Q1), 1);
    assert_int_equal(json_i64(json_get(d->json, "lockOKMQSet")->first, "queueId", -1), 1);
    assert_int_equal(locked(c, "c1", Q0 "," Q1), 1);
    unlock(d, "d1", Q0 "," Q1); /* Q0 is not his */
    assert_int_equal(locked(c, "c1", Q0 "," Q1), 2);
    unlock(c, "c1", Q0 "," Q1);
    assert_int_equal(locked(d, "d1", Q0 "," Q1), 2);
    assert_int_equal(client_ask(c, REQ_LOCK_BATCH_MQ, STR_LIT("{\"mqSet\":[]}"), NULL), RESP_SYSTEM_ERROR);
    assert_int_equal(client_ask(c, REQ_LOCK_BATCH_MQ, STR_LIT("x"), NULL), RESP_SYSTEM_ERROR);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_heartbeat_registers, setup, end_both),
        cmocka_unit_test_setup_teardown(test_bad_heartbeats, setup, end_both),
        cmocka_unit_test_setup_teardown(test_members_are_told, setup, end_both),
        cmocka_unit_test_setup_teardown(test_group_that_wants_no_notices, setup, end_both),
        cmocka_unit_test_setup_teardown(test_fingerprints, setup, end_both),
        cmocka_unit_test_setup_teardown(test_heartbeat_of_many_topics, setup, end_both),
        cmocka_unit_test_setup_teardown(test_closed_before_it_was_registered, setup, end_both),
        cmocka_unit_test_setup_teardown(test_order_of_retry_topic, setup, end_both),
        cmocka_unit_test_setup_teardown(test_check_client_config, setup, end_both),
        cmocka_unit_test_setup_teardown(test_locks, setup, end_both),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
