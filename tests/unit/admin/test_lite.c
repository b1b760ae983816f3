/* Lite topics and the requests that only Java's servers serve, before canned answers; tests/e2e/parts/commands.sh asks real servers. */
#include "unit/admin/run_admin.h"

static const struct canned_answer lite[] = {
    ROUTE,
    {REQ_GET_LITE_TOPIC_INFO,
     .body = "{'liteTopic':'a','shardingToBroker':true,'subscriber':[{'clientId':'c1','group':'G'}],"
             "'topicOffset':{'minOffset':1,'maxOffset':4,'lastUpdateTimestamp':0}}"},
    {REQ_GET_LITE_CLIENT_INFO, "=gone", .body = "{'liteTopicCount':-1}"},
    {REQ_GET_LITE_CLIENT_INFO, .body = "{'liteTopicCount':2,'liteTopicSet':['a','b'],'lastAccessTime':0}"},
    {REQ_GET_LITE_GROUP_INFO, "=a",
     .body = "{'totalLagCount':3,'liteTopicOffsetWrapper':{'brokerOffset':4,'consumerOffset':1,'lastTimestamp':0}}"},
    {REQ_GET_LITE_GROUP_INFO,
     .body = "{'totalLagCount':9,'earliestUnconsumedTimestamp':1700000000000,"
             "'lagCountTopK':[{'liteTopic':'b','lagCount':2},{'liteTopic':'a','lagCount':7}],"
             "'lagTimestampTopK':[{'liteTopic':'a','lagCount':7,'earliestUnconsumedTimestamp':1700000001000},"
             "{'liteTopic':'b','lagCount':2,'earliestUnconsumedTimestamp':1700000000000}]}"},
    {REQ_TRIGGER_LITE_DISPATCH},
};

static void a_lite_topic_is_shown_with_its_clients(void **state)
{
    RUN(lite, "getLiteTopicInfo -p P -l a -s");
    has(printed, "Lite Topic Info: [P] [a] [%LMQ%$P$a]\n");
    has(printed, "true          1\n[c1@G]\n");
    has(asked, "200076 parentTopic=P liteTopic=a\n");
    RUN(lite, "getLiteTopicInfo -p P -l a --json");
    has(printed,
        "\"maxOffset\":4,\"lastUpdate\":\"-\",\"sharding\":true,\"subscriberCount\":1,\"subscribers\":[\"c1@G\"]");
}

static void a_client_that_is_gone_is_no_error(void **state)
{
    RUN(lite, "getLiteClientInfo -p P -g G -c gone -s");
    assert_int_equal(exit_code, 0);
    has(printed, "N/A");
    assert_null(strstr(printed, "Lite Topics"));
    RUN(lite, "getLiteClientInfo -p P -g G -c c1 -s");
    has(printed, "Lite Topics: [a, b]\n");
}

static void lags_are_sorted_the_worst_first(void **state)
{
    RUN(lite, "getLiteGroupInfo -p P -g G --json");
    has(printed, "\"totalLagCount\":9,\"most\":[{\"number\":1,\"liteTopic\":\"a\",\"lagCount\":7,");
    has(printed, "\"oldest\":[{\"number\":1,\"liteTopic\":\"b\"");
    RUN(lite, "getLiteGroupInfo -p P -g G -l a --json");
    has(printed, "\"brokerOffset\":4,\"consumerOffset\":1,\"lagCount\":3,");
}

static void only_the_named_broker_is_asked(void **state)
{
    RUN(lite, "triggerLiteDispatch -p P -g G -c c1 -b b1");
    has(printed, "dispatched\n");
    has(asked, "200079 group=G clientId=c1\n");
    RUN(lite, "triggerLiteDispatch -p P -g G -b other");
    assert_null(strstr(printed, "dispatched"));
}

static void servers_of_java_are_asked_as_its_tool_does(void **state)
{
    static const struct canned_answer answers[] = {
        CLUSTER,
        {REQ_ADD_BROKER},
        {REQ_REMOVE_BROKER},
        {REQ_RESET_MASTER_FLUSH_OFFSET},
        {REQ_SWITCH_TIMER_ENGINE},
        {REQ_POP_ROLLBACK},
    };
    RUN(answers, "addBroker -c HERE -b /etc/b.conf");
    has(asked, "902 configPath=/etc/b.conf\n");
    RUN(answers, "removeBroker -c HERE -b C:b1:2");
    has(asked, "903 brokerClusterName=C brokerName=b1 brokerId=2\n");
    RUN(answers, "removeBroker -c HERE -b C:b1");
    assert_int_equal(exit_code, 2);
    has(printed, "CLUSTER:BROKER:ID");
    RUN(answers, "resetMasterFlushOffset -b HERE -o 7");
    has(asked, "908 masterFlushOffset=7\n");
    RUN(answers, "switchTimerEngine -b HERE -e R");
    has(asked, "5001 E_T=R\n");
    RUN(answers, "exportPopRecord -c C -d true");
    assert_null(strstr(asked, "200056"));
    RUN(answers, "exportPopRecord -c C");
    assert_int_equal(count(asked, "200056"), 2);
}

static void a_round_of_monitoring_adds_up_queues(void **state)
{
    static const struct canned_answer answers[] = {
        ROUTE,
        ONE_BROKER,
        {REQ_GET_ALL_TOPIC_LIST_FROM_NAMESERVER, .body = "{'topicList':['%RETRY%G','T']}"},
        {REQ_GET_CONSUMER_CONNECTION_LIST, .body = "{'connectionSet':[{'clientId':'c'}]}"},
        {REQ_GET_CONSUME_STATS,
         .body =
             "{'offsetTable':{{'brokerName':'b1','queueId':1,'topic':'T'}:{'brokerOffset':9,'consumerOffset':4,"
             "'lastTimestamp':1000},{'brokerName':'b1','queueId':0,'topic':'T'}:{'brokerOffset':5,'consumerOffset':4}}}"},
        {REQ_GET_TOPIC_STATS_INFO,
         .body = "{'offsetTable':{{'brokerName':'b1','queueId':1,'topic':'T'}:{'minOffset':0,'maxOffset':9,"
                 "'lastUpdateTimestamp':3000}}}"},
    };
    RUN(answers, "startMonitoring -c 1 --json");
    has(printed, "\"group\":\"G\",\"topic\":\"T\",\"undoneTotal\":6,\"undoneInOneQueue\":5,\"behindMs\":2000}]");
    RUN(answers, "startMonitoring --json");
    assert_int_equal(exit_code, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_lite_topic_is_shown_with_its_clients),
        cmocka_unit_test(a_client_that_is_gone_is_no_error),
        cmocka_unit_test(lags_are_sorted_the_worst_first),
        cmocka_unit_test(only_the_named_broker_is_asked),
        cmocka_unit_test(servers_of_java_are_asked_as_its_tool_does),
        cmocka_unit_test(a_round_of_monitoring_adds_up_queues),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
