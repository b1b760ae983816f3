/*
 * Commands from the command line to the printed text, before a cluster of canned answers: what a small real server does
 * not have, as several brokers, connected consumers and replicas. tests/unit/cli/test_tools.c runs them before a real one.
 */
#include "unit/admin/run_admin.h"
#include "unit/store/tmpdir.h"

#define NO_TOPIC                                                                                                       \
    {                                                                                                                  \
        REQ_GET_TOPIC_CONFIG, .response = RESP_TOPIC_NOT_EXIST, .remark = "no topic"                                   \
    }

/* ---- consumers ---- */

static const struct canned_answer consumers[] = {
    ROUTE,
    {REQ_GET_CONSUME_STATS,
     .body = "{'consumeTps':1.5,'offsetTable':{"
             "{'brokerName':'b1','queueId':1,'topic':'T'}:{'brokerOffset':9,'consumerOffset':4,'pullOffset':6,"
             "'lastTimestamp':1700000000000},"
             "{'brokerName':'b1','queueId':0,'topic':'T'}:{'brokerOffset':5,'consumerOffset':5,'lastTimestamp':0}}}"},
    {REQ_GET_CONSUMER_CONNECTION_LIST, "=G",
     .body = "{'connectionSet':[{'clientId':'10.0.0.7@1','clientAddr':'10.0.0.7:4711','language':'JAVA','version':477},"
             "{'clientId':'10.0.0.8@1','clientAddr':'10.0.0.8:4711','language':'GO','version':373}],"
             "'subscriptionTable':{'T':{'topic':'T','subString':'a || b','subVersion':1}},"
             "'consumeType':'CONSUME_PASSIVELY','messageModel':'CLUSTERING',"
             "'consumeFromWhere':'CONSUME_FROM_LAST_OFFSET'}"},
    {REQ_GET_CONSUMER_CONNECTION_LIST, .response = RESP_CONSUMER_NOT_ONLINE, .remark = "not online"},
    {REQ_GET_CONSUMER_RUNNING_INFO, "10.0.0.8",
     .body = "{'mqTable':{{'brokerName':'b1','queueId':1,'topic':'T'}:{'locked':false}},'properties':{}}"},
    {REQ_GET_CONSUMER_RUNNING_INFO, .response = RESP_CONSUME_MSG_TIMEOUT, .remark = "no answer"},
    {REQ_GET_ALL_TOPIC_LIST_FROM_NAMESERVER, .body = "{'topicList':['%RETRY%G','T','%RETRY%Off']}"},
    ONE_BROKER,
};

static void progress_shows_who_has_each_queue(void **state)
{
    RUN(consumers, "consumerProgress -g G -s true --json");
    assert_string_equal(
        printed,
        "{\"queues\":[{\"topic\":\"T\",\"brokerName\":\"b1\",\"queueId\":0,\"brokerOffset\":5,\"consumerOffset\":5,"
        "\"clientIP\":\"N/A\",\"diff\":0,\"inflight\":0,\"lastTime\":\"N/A\",\"lastTimestamp\":null},"
        "{\"topic\":\"T\",\"brokerName\":\"b1\",\"queueId\":1,\"brokerOffset\":9,\"consumerOffset\":4,"
        "\"clientIP\":\"10.0.0.8\",\"diff\":5,\"inflight\":2,\"lastTime\":\"2023-11-14 22:13:20\",\"lastTimestamp\":1700000000000}],"
        "\"consumeTps\":1.5,\"diffTotal\":5,\"inflightTotal\":2}\n");
    has(asked, "208 consumerGroup=G balance=false wholeLag=true\n");
}

static void all_groups_are_summed_up(void **state)
{
    RUN(consumers, "consumerProgress --json");
    assert_string_equal(printed,
                        "{\"groups\":[{\"group\":\"G\",\"count\":2,\"version\":\"V4_8_0\",\"type\":\"PUSH\","
                        "\"model\":\"CLUSTERING\",\"tps\":1,\"diffTotal\":5},"
                        "{\"group\":\"Off\",\"count\":0,\"version\":\"OFFLINE\",\"type\":\"\",\"model\":\"\",\"tps\":1,"
                        "\"diffTotal\":5}]}\n");
}

static void connections_are_listed(void **state)
{
    RUN(consumers, "consumerConnection -g G");
    assert_string_equal(printed, "#ClientId                             #ClientAddr             #Language   #Version\n"
                                 "10.0.0.7@1                            10.0.0.7:4711           JAVA        V5_3_2\n"
                                 "10.0.0.8@1                            10.0.0.8:4711           GO          "
                                 "V4_8_0\n"
                                 "\nBelow is subscription:\n"
                                 "#Topic                #SubExpression\n"
                                 "T                     a || b\n"
                                 "\n"
                                 "ConsumeType: CONSUME_PASSIVELY\n"
                                 "MessageModel: CLUSTERING\n"
                                 "ConsumeFromWhere: CONSUME_FROM_LAST_OFFSET\n");
    RUN(consumers, "consumerConnection -g Off");
    assert_int_equal(exit_code, 1);
    has(printed, "not online");
}

static void a_client_without_an_answer_has_no_queues(void **state)
{
    RUN(consumers, "consumerStatus -g G");
    has(printed, "1           10.0.0.7@1                                V5_3_2                0\n");
    has(printed, "2           10.0.0.8@1                                V4_8_0                1\n");
    RUN(consumers, "consumerStatus -g G -i 10.0.0.8@1 -s --json");
    has(printed, "{\"mqTable\":{{\"brokerName\":\"b1\",");
    has(asked, "307 consumerGroup=G clientId=10.0.0.8@1 jstackEnable=true\n");
}

static void what_a_consumer_tells_is_printed_as_text(void **state)
{
    static const struct canned_answer answers[] = {
        ROUTE,
        {REQ_GET_CONSUMER_RUNNING_INFO,
         .body = "{'properties':{'PROP_CONSUME_TYPE':'CONSUME_PASSIVELY'},"
                 "'subscriptionSet':[{'topic':'T','subString':'a || b','classFilterMode':false}],"
                 "'mqTable':{{'brokerName':'b1','queueId':1,'topic':'T'}:{'commitOffset':7,'locked':true}},"
                 "'mqPopTable':{{'brokerName':'b1','queueId':-1,'topic':'T'}:{'waitAckCount':3}},"
                 "'statusTable':{'T':{'pullRT':1.5,'consumeFailedMsgs':2}},'jstack':'at \\u001b[2J'}"},
    };
    RUN(answers, "consumerStatus -g G -i c1 -s");
    has(printed, "#Consumer Properties#\nPROP_CONSUME_TYPE                       : CONSUME_PASSIVELY\n");
    has(printed, "001 Topic: T                                        ClassFilter: false    SubExpression: a || b\n");
    has(printed, "  b1                                1     7\n");
    has(printed, "ProcessQueueInfo [commitOffset=7, ");
    has(printed, "locked=true, ");
    has(printed, "PopProcessQueueInfo [waitAckCount:3, ");
    has(printed, "1.50 ");
    has(printed, "#Consumer jstack#\nat \\x1B[2J");
}

/* ---- offsets ---- */

/* Java's broker with useServerSideResetOffset=false asks the clients: without any, the tool sets the stored offsets. */
static void offsets_of_a_group_that_is_away_are_set_one_by_one(void **state)
{
    static const struct canned_answer answers[] = {
        ROUTE,
        ONE_BROKER,
        {REQ_INVOKE_BROKER_TO_RESET_OFFSET, .response = RESP_CONSUMER_NOT_ONLINE, .remark = "not online"},
        {REQ_SEARCH_OFFSET_BY_TIMESTAMP, .fields = "offset=7"},
        {REQ_UPDATE_CONSUMER_OFFSET},
    };
    RUN(answers, "resetOffsetByTime -g G -t T -s 1700000000000 --json");
    assert_string_equal(printed, "{\"offsets\":[{\"brokerName\":\"b1\",\"queueId\":0,\"offset\":7},"
                                 "{\"brokerName\":\"b1\",\"queueId\":1,\"offset\":7}]}\n");
    has(asked,
        "222 group=G topic=T timestamp=1700000000000 isForce=true\n"); /* all queues: neither queueId nor offset */
    has(asked, "15 consumerGroup=G topic=T queueId=1 commitOffset=7 lo=false\n");
}

static void one_queue_is_reset_to_an_offset(void **state)
{
    static const struct canned_answer answers[] = {{REQ_INVOKE_BROKER_TO_RESET_OFFSET}};
    RUN(answers, "resetOffsetByTime -g G -t T -s 5 -b HERE -q 2 -o 0");
    has(printed, "reset consumer offset to 0\n");
    has(asked, "222 group=G topic=T queueId=2 offset=0 timestamp=5 isForce=true\n");
}

/* ---- clusters ---- */

static void a_broker_that_is_away_is_listed_all_the_same(void **state)
{
    static const struct canned_answer answers[] = {
        CLUSTER, {REQ_GET_BROKER_RUNTIME_INFO, .response = RESP_SYSTEM_ERROR, .remark = "busy"}};
    RUN(answers, "clusterList --json");
    assert_int_equal(exit_code, 0);
    assert_int_equal(count(printed, "\"brokerName\":\"b"), 2);
}

static void rates_and_counts_come_from_the_runtime_information(void **state)
{
    static const struct canned_answer answers[] = {
        CLUSTER,
        {REQ_GET_BROKER_RUNTIME_INFO,
         .body = "{'table':{'putTps':'12.5 3.0 1.0','getTransferredTps':'2.0 1.0 1.0','brokerVersionDesc':'V5_3_3',"
                 "'sendThreadPoolQueueSize':'0','sendThreadPoolQueueHeadWaitTimeMills':'0',"
                 "'pullThreadPoolQueueSize':'1','pullThreadPoolQueueHeadWaitTimeMills':'2',"
                 "'commitLogDiskRatio':'0.25','brokerActive':'true','msgPutTotalYesterdayMorning':'1',"
                 "'msgPutTotalTodayMorning':'11','msgPutTotalTodayNow':'111'}}"}};
    RUN(answers, "clusterList");
    has(printed, "    12.50(0,0ms)");
    has(printed, "     2.00(1,2ms|N,Nms)");
    has(printed, "0.2500    true\n");
    RUN(answers, "clusterList -m --json");
    has(printed, "\"inTotalYesterday\":10,\"outTotalYesterday\":0,\"inTotalToday\":100,\"outTotalToday\":0");
}

static void replicas_are_shown(void **state)
{
    static const struct canned_answer answers[] = {
        {REQ_GET_BROKER_HA_STATUS,
         .body = "{'master':true,'masterCommitLogMaxOffset':5000,'inSyncSlaveNums':1,'haConnectionInfo':["
                 "{'addr':'10.0.0.2:1','slaveAckOffset':4000,'diff':1000,'inSync':true,"
                 "'transferredByteInSecond':2048,'transferFromWhere':100}]}"}};
    RUN(answers, "haStatus -b HERE --json");
    has(printed,
        "\"masterCommitLogMaxOffset\":5000,\"slaveNum\":1,\"inSyncSlaveNum\":1,\"slaves\":[{\"slaveAddr\":\"10.0.0.2:1\","
        "\"slaveAckOffset\":4000,\"diff\":1000,\"transferKbPerSecond\":2.0,\"status\":\"OK\","
        "\"transferFromWhere\":100}]}");
    RUN(answers, "haStatus -b HERE");
    has(printed, "\n#SlaveNum\t1\n#InSyncSlaveNum\t1\n");
}

/* ---- changes on several brokers ---- */

static void what_was_done_before_an_error_is_printed(void **state)
{
    static const struct canned_answer answers[] = {
        CLUSTER,
        NO_TOPIC,
        {REQ_UPDATE_AND_CREATE_TOPIC, .response = RESP_INVALID_PARAMETER, .remark = "The topic is invalid"},
    };
    RUN(answers, "updateTopic -c C -t T");
    assert_int_equal(exit_code, 1);
    assert_int_equal(count(printed, "\n"), 1);
    has(printed, "The topic is invalid");
    has(asked, "17 topic=T defaultTopic=TBW102 readQueueNums=8 writeQueueNums=8 perm=6 topicFilterType=SINGLE_TAG "
               "topicSysFlag=0 order=false");
    has(printed, "2 of 2 brokers were not changed");
    assert_int_equal(count(asked, "17 topic"), 2);
}

static void an_ordered_topic_is_noted_at_the_name_servers(void **state)
{
    static const struct canned_answer answers[] = {CLUSTER,
                                                   NO_TOPIC,
                                                   {REQ_UPDATE_AND_CREATE_TOPIC},
                                                   {REQ_GET_KV_CONFIG, .response = RESP_QUERY_NOT_FOUND},
                                                   {REQ_PUT_KV_CONFIG}};
    RUN(answers, "updateTopic -c C -t T -w 3 -o true");
    assert_int_equal(exit_code, 0);
    assert_int_equal(count(printed, "create topic to 127.0.0.1:"), 2);
    has(printed, "set cluster orderConf. isOrder=true, orderConf=[b1:3;b2:3]\n");
    has(asked, "100 namespace=ORDER_TOPIC_CONFIG key=T value=b1:3;b2:3\n");
}

static void a_deleted_group_takes_its_topics_with_it(void **state)
{
    static const struct canned_answer answers[] = {CLUSTER,
                                                   {REQ_DELETE_SUBSCRIPTIONGROUP},
                                                   {REQ_DELETE_TOPIC_IN_BROKER},
                                                   {REQ_DELETE_TOPIC_IN_NAMESRV},
                                                   {REQ_DELETE_KV_CONFIG}};
    RUN(answers, "deleteSubGroup -c C -g G -r true");
    assert_int_equal(exit_code, 0);
    assert_int_equal(count(asked, "207 groupName=G cleanOffset=true\n"), 2);
    assert_int_equal(count(asked, "215 topic=%RETRY%G\n"), 2);
    assert_int_equal(count(asked, "216 topic=%DLQ%G clusterName=C\n"), 1);
}

/* A user that one broker has already, or a broker that is down, must not keep a change from the others. */
static void a_broker_that_fails_does_not_stop_a_change(void **state)
{
    static const struct canned_answer answers[] = {
        {REQ_GET_BROKER_CLUSTER_INFO,
         .body =
             "{'brokerAddrTable':{"
             "'b1':{'brokerAddrs':{0:'127.0.0.1:1'},'brokerName':'b1','cluster':'C'},"
             "'b2':{'brokerAddrs':{0:'HERE'},'brokerName':'b2','cluster':'C'}},'clusterAddrTable':{'C':['b1','b2']}}"},
        NO_TOPIC,
        {REQ_UPDATE_AND_CREATE_TOPIC},
        {REQ_GET_ALL_SUBSCRIPTIONGROUP_CONFIG, .body = "{'subscriptionGroupTable':{}}"},
        {REQ_UPDATE_AND_CREATE_SUBSCRIPTIONGROUP},
        {REQ_AUTH_CREATE_USER}};
    static const char *const lines[][2] = {{"createUser -c C -u shop -p secret", "create user to 127.0.0.1:"},
                                           {"updateTopic -c C -t T", "create topic to 127.0.0.1:"},
                                           {"updateSubGroup -c C -g G", "create subscription group to 127.0.0.1:"}};
    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        RUN(answers, lines[i][0]);
        assert_int_equal(exit_code, 1);
        has(printed, lines[i][1]);
        has(printed, "1 of 2 brokers were not changed (b1); the first: ");
    }
}

/* The slave does not answer here, and is reported: so it was asked. */
static void settings_reach_all_that_may_become_master(void **state)
{
    static const struct {
        const char *config, *line;
        int exit_code;
    } cases[] = {{"enableControllerMode=true\n", "updateBrokerConfig -c C -k fileReservedTime -v 9", 1},
                 {"enableControllerMode=false\n", "updateBrokerConfig -c C -k fileReservedTime -v 9", 0},
                 {"enableControllerMode=false\n", "updateBrokerConfig -c C -a true -k fileReservedTime -v 9", 1}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct canned_answer answers[] = {
            {REQ_GET_BROKER_CLUSTER_INFO,
             .body = "{'brokerAddrTable':{'b1':{'brokerAddrs':{0:'HERE',1:'127.0.0.1:1'},'brokerName':'b1',"
                     "'cluster':'C'}},'clusterAddrTable':{'C':['b1']}}"},
            {REQ_GET_BROKER_CONFIG, .body = cases[i].config},
            {REQ_UPDATE_BROKER_CONFIG}};
        RUN(answers, cases[i].line);
        assert_int_equal(exit_code, cases[i].exit_code);
        if (exit_code)
            has(printed, "1 of 2 brokers were not changed");
    }
}

/* Once the master has a new user its slaves copy it, and would refuse it as one that exists. */
static void users_are_created_on_slaves_first(void **state)
{
    static const struct canned_answer answers[] = {
        {REQ_GET_BROKER_CLUSTER_INFO,
         .body =
             "{'brokerAddrTable':{'b1':{'brokerAddrs':{0:'127.0.0.1:1',1:'127.0.0.1:2'},'brokerName':'b1','cluster':'C'}},"
             "'clusterAddrTable':{'C':['b1']}}"}};
    RUN(answers, "createUser -c C -u shop -p secret");
    const char *first = strstr(printed, "the first: ");
    assert_non_null(first);
    has(first, "127.0.0.1:2");
}

static void a_lost_machine_is_forgotten_in_all_groups(void **state)
{
    static const struct canned_answer answers[] = {
        CLUSTER,
        {REQ_GET_BROKER_CONFIG, .body = "controllerAddr=HERE\n"},
        {REQ_CONTROLLER_GET_METADATA_INFO, .fields = "controllerLeaderAddress=HERE"},
        {REQ_CONTROLLER_GET_SYNC_STATE_DATA, "b1",
         .body = "{'replicasInfoTable':{'b1':{'masterBrokerId':1,'inSyncReplicas':["
                 "{'brokerName':'b1','brokerId':1,'brokerAddress':'10.0.0.1:10911','alive':true}],'notInSyncReplicas':["
                 "{'brokerName':'b1','brokerId':2,'brokerAddress':'10.0.0.2:10911','alive':false},"
                 "{'brokerName':'b1','brokerId':3,'brokerAddress':'10.0.0.3:10911','alive':false}]}}}"},
        {REQ_CONTROLLER_GET_SYNC_STATE_DATA, "b2",
         .body = "{'replicasInfoTable':{'b2':{'masterBrokerId':5,'inSyncReplicas':["
                 "{'brokerName':'b2','brokerId':5,'brokerAddress':'10.0.0.1:10921','alive':true}],'notInSyncReplicas':["
                 "{'brokerName':'b2','brokerId':7,'brokerAddress':'10.0.0.2:10921','alive':false},"
                 "{'brokerName':'b2','brokerId':8,'brokerAddress':'10.0.0.2:10921','alive':true}]}}}"},
        {REQ_CLEAN_BROKER_DATA}};
    RUN(answers, "cleanGoneBrokers -m 10.0.0.2");
    assert_int_equal(exit_code, 0);
    assert_string_equal(printed, "b1: forgot broker 2 at 10.0.0.2:10911\nb2: forgot broker 7 at 10.0.0.2:10921\n");
    assert_int_equal(count(asked, "brokerControllerIdsToClean="), 2);
    RUN(answers, "cleanGoneBrokers -m 10.0.0.1");
    assert_int_equal(exit_code, 0);
    assert_int_equal(count(asked, "brokerControllerIdsToClean="), 0);
}

/* Java's tool sets what is not named to the values of a new topic. */
static void what_no_option_names_stays(void **state)
{
    static const struct canned_answer answers[] = {
        CLUSTER,
        {REQ_GET_TOPIC_CONFIG,
         .body = "{'topicName':'T','readQueueNums':16,'writeQueueNums':12,'perm':4,'topicSysFlag':1}"},
        {REQ_UPDATE_AND_CREATE_TOPIC},
        {REQ_GET_KV_CONFIG, .response = RESP_QUERY_NOT_FOUND},
        {REQ_PUT_KV_CONFIG}};
    static const struct canned_answer busy[] = {
        CLUSTER, {REQ_GET_TOPIC_CONFIG, .response = RESP_SYSTEM_BUSY, .remark = "busy"}, {REQ_UPDATE_AND_CREATE_TOPIC}};
    RUN(answers, "updateTopic -c C -t T -o true -s true");
    assert_int_equal(exit_code, 0);
    has(asked, "readQueueNums=16 writeQueueNums=12 perm=4 topicFilterType=SINGLE_TAG topicSysFlag=3 order=true");
    has(printed, "orderConf=[b1:12;b2:12]\n");
    RUN(busy, "updateTopic -c C -t T -o true"); /* nobody knows what is there: nothing is changed */
    assert_int_equal(exit_code, 1);
    assert_int_equal(count(asked, "17 topic"), 0);
}

/* 100 brokers: scripts write it back as it is. */
static void a_long_order_configuration_is_printed_whole(void **state)
{
    char conf[2000] = "value=";
    for (int i = 0; i < 100; i++)
        snprintf(conf + strlen(conf), sizeof conf - strlen(conf), "%sbroker-%03d:8", i ? ";" : "", i);
    const struct canned_answer answers[] = {{REQ_GET_KV_CONFIG, .fields = conf}};
    RUN(answers, "updateOrderConf -t T -m get");
    has(printed, "broker-099:8]");
}

/* As PowerShell's ">" saves it. */
static void a_file_of_topics_in_utf_16_is_refused(void **state)
{
    static const char text[] = "\xFF\xFE[\0{\0\"\0t\0o\0p\0i\0c\0N\0a\0m\0e\0\"\0:\0\"\0T\0\"\0}\0]\0\r\0\n";
    static const struct canned_answer answers[] = {{REQ_UPDATE_AND_CREATE_TOPIC}};
    char path[] = "/tmp/crocket-topics-XXXXXX", line[100];
    int file = mkstemp(path);
    assert_int_equal(write(file, text, sizeof text), sizeof text);
    close(file);
    snprintf(line, sizeof line, "updateTopicList -b HERE -f %s", path);
    RUN(answers, line);
    unlink(path);
    assert_int_equal(exit_code, 1);
    has(printed, "is UTF-16: save it as UTF-8");
}

static void groups_come_back_from_an_export(void **state)
{
    static const char *const texts[] = {"{\"subscriptionGroupTable\":{\"G\":{\"groupName\":\"G\",\"retryMaxTimes\":3,"
                                        "\"attributes\":{\"a\":\"1\"}}}}",
                                        "{\"topicConfigTable\":{}}"};
    static const struct canned_answer answers[] = {{REQ_UPDATE_AND_CREATE_SUBSCRIPTIONGROUP_LIST}};
    for (size_t i = 0; i < 2; i++) {
        char path[] = "/tmp/crocket-groups-XXXXXX", line[100];
        int file = mkstemp(path);
        assert_int_equal(write(file, texts[i], strlen(texts[i])), strlen(texts[i]));
        close(file);
        snprintf(line, sizeof line, "updateSubGroupList -b HERE -f %s", path);
        RUN(answers, line);
        unlink(path);
        assert_int_equal(exit_code, (int)i);
        has(i ? printed : asked, i ? "contains no groups" : "{\"groupConfigList\":[{\"attributes\":{\"+a\":\"1\"}");
    }
}

static void a_deleted_group_may_come_back(void **state)
{
    static const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, .response = RESP_TOPIC_NOT_EXIST, .remark = "no route"}};
    RUN(answers, "consumerProgress -g G");
    assert_int_equal(exit_code, 1);
    has(printed, "or the group was deleted; consumers that run create it again");
}

static void without_dead_letters_or_traces_that_is_said(void **state)
{
    static const struct canned_answer answers[] = {
        ONE_BROKER, {REQ_GET_ROUTEINFO_BY_TOPIC, .response = RESP_TOPIC_NOT_EXIST, .remark = "no route"}};
    RUN(answers, "resendDeadLetters -g G");
    assert_int_equal(exit_code, 1);
    has(printed, "consumer group G has no dead letters");
    static const struct canned_answer closed[] = {
        ONE_BROKER,
        {REQ_GET_ROUTEINFO_BY_TOPIC, .body =
                                         "{'brokerDatas':[{'brokerAddrs':{0:'HERE'},'brokerName':'b1','cluster':'C'}],"
                                         "'queueDatas':[{'brokerName':'b1','perm':2,'readQueueNums':1,"
                                         "'writeQueueNums':1}]}"}};
    RUN(closed, "resendDeadLetters -g G");
    assert_int_equal(exit_code, 1);
    has(printed, "updateTopicPerm -t '%DLQ%G' -p 6");
    RUN(answers, "queryMsgTraceById -i 1");
    assert_int_equal(exit_code, 1);
    has(printed, "traceTopicEnable=true");
}

static void a_user_that_is_not_there_is_not_copied(void **state)
{
    static const struct canned_answer answers[] = {{REQ_AUTH_GET_USER}, {REQ_AUTH_GET_ACL}};
    RUN(answers, "copyUser -f HERE -t HERE -u alice");
    assert_int_equal(exit_code, 1);
    has(printed, "has no user alice to copy");
    RUN(answers, "copyAcl -f HERE -t HERE -s User:alice");
    assert_int_equal(exit_code, 1);
    has(printed, "has no policies of User:alice to copy");
}

static void a_paused_group_stays_paused(void **state)
{
    static const struct canned_answer answers[] = {
        {REQ_GET_ALL_SUBSCRIPTIONGROUP_CONFIG,
         .body = "{'subscriptionGroupTable':{'G':{'groupName':'G','consumeEnable':false,'retryQueueNums':3,"
                 "'attributes':{'a':'1'},'groupRetryPolicy':{'type':'EXPONENTIAL'}}}}"},
        {REQ_UPDATE_AND_CREATE_SUBSCRIPTIONGROUP}};
    static const struct canned_answer busy[] = {
        {REQ_GET_ALL_SUBSCRIPTIONGROUP_CONFIG, .response = RESP_SYSTEM_BUSY, .remark = "busy"},
        {REQ_UPDATE_AND_CREATE_SUBSCRIPTIONGROUP}};
    static const struct canned_answer forbidden[] = {
        {REQ_GET_ALL_SUBSCRIPTIONGROUP_CONFIG, .response = RESP_NO_PERMISSION, .remark = "no"},
        {REQ_UPDATE_AND_CREATE_SUBSCRIPTIONGROUP}};
    RUN(answers, "updateSubGroup -b HERE -g G -r 5 --attributes +b=2");
    assert_int_equal(exit_code, 0);
    has(asked, "\"attributes\":{\"+b\":\"2\"}");
    has(asked, "\"consumeEnable\":false");
    has(asked, "\"type\":\"EXPONENTIAL\"");
    has(asked, "\"retryMaxTimes\":5,\"retryQueueNums\":3");
    has(printed, "consumeEnable=false");
    RUN(busy, "updateSubGroup -b HERE -g G -r 5"); /* nobody knows what is there: nothing is changed */
    assert_int_equal(exit_code, 1);
    assert_int_equal(count(asked, "\n200 "), 0);
    RUN(forbidden, "updateSubGroup -b HERE -g G -r 5"); /* a user who may create this group, and list none */
    assert_int_equal(exit_code, 0);
}

/* Brokers that were told before the error have other queues than the others. */
static void an_interrupted_move_says_how_to_go_on(void **state)
{
    static const struct canned_answer answers[] = {
        CLUSTER,
        {REQ_GET_TOPIC_CONFIG, .response = RESP_TOPIC_NOT_EXIST},
        {REQ_UPDATE_AND_CREATE_STATIC_TOPIC, .response = RESP_SYSTEM_ERROR, .remark = "no more"}};
    char again[600];
    struct tmpdir dir;
    tmpdir_make(&dir);
    setenv("TMPDIR", dir.path, 1);
    RUN(answers, "updateStaticTopic -t T -qn 2 -b b1,b2");
    assert_int_equal(exit_code, 1);
    has(printed, "no more; earlier brokers were changed already: finish with -mf ");
    const char *file = strstr(printed, "-mf ") + 4;
    snprintf(again, sizeof again, "updateStaticTopic -t T -qn 2 -mf %.*s -fr true", (int)strcspn(file, " "), file);
    RUN(answers, again);
    has(asked, "513 topic=T defaultTopic=TBW102 readQueueNums=1 writeQueueNums=1 ");
    has(asked, "force=true");
    unsetenv("TMPDIR");
    tmpdir_remove(&dir);
}

/* ---- one message ---- */

static struct canned_answer stored_message(uint8_t record[1024], struct str properties)
{
    const struct msg m = {.topic = STR_LIT("T"),
                          .body = STR_LIT("hi"),
                          .properties = properties,
                          .born_time = 1700000000000,
                          .store_time = 1700000000001,
                          .born_host = {{10, 0, 0, 7}, 4, 4711},
                          .store_host = {{10, 0, 0, 8}, 4, 10911}};
    msg_encode(record, &m);
    return (struct canned_answer){REQ_QUERY_MESSAGE, .raw = {(const char *)record, msg_record_size(&m)}};
}

/* A group goes on past messages whose tag it does not want; it has not seen them. */
static void a_track_tells_consumed_from_filtered(void **state)
{
    static const char *const tags[] = {"b", "c"}, *const tracks[] = {"\"CONSUMED\"", "\"CONSUMED_BUT_FILTERED\""};
    for (size_t i = 0; i < 2; i++) {
        uint8_t record[1024];
        struct buf properties = {0};
        msg_property_add(&properties, STR_LIT(MSG_PROP_UNIQ_KEY), STR_LIT("ID1"));
        msg_property_add(&properties, STR_LIT(MSG_PROP_TAGS), str_from(tags[i]));
        const struct canned_answer answers[] = {
            ROUTE,
            consumers[1],
            consumers[2],
            {REQ_QUERY_TOPIC_CONSUME_BY_WHO, .body = "{'groupList':['G']}"},
            {REQ_GET_MESSAGE_DELIVERY, .response = RESP_REQUEST_CODE_NOT_SUPPORTED},
            stored_message(record, buf_str(&properties)),
        };
        RUN(answers, "queryMsgByUniqueKey -t T -i ID1 --json");
        assert_int_equal(exit_code, 0);
        has(printed, tracks[i]);
        has(printed, "\"bornHost\":\"10.0.0.7:4711\",\"storeHost\":\"10.0.0.8:10911\"");
        buf_free(&properties);
    }
}

/* Brokers before 5.4 know no index of tags, and find keys of that name. */
static void messages_are_found_by_tag(void **state)
{
    uint8_t record[1024];
    struct buf properties = {0};
    msg_property_add(&properties, STR_LIT(MSG_PROP_TAGS), STR_LIT("b"));
    msg_property_add(&properties, STR_LIT(MSG_PROP_KEYS), STR_LIT("a"));
    const struct canned_answer answers[] = {ROUTE, stored_message(record, buf_str(&properties))};
    RUN(answers, "queryMsgByKey -t T -k b -p T -l L --json");
    has(asked, " indexType=T lastKey=L\n");
    has(printed, "\"found\":[{\"topic\":\"T\",");
    RUN(answers, "queryMsgByKey -t T -k a -p T --json");
    assert_string_equal(printed, "{\"messages\":[]}\n");
    RUN(answers, "queryMsgByKey -t T -k a --json");
    has(printed, "\"queueId\":0");
    buf_free(&properties);
}

/* Scripts take the line apart that Java prints. */
static void a_message_is_printed_with_all_its_fields(void **state)
{
    uint8_t record[1024];
    struct canned_answer pulled = stored_message(record, STR_NULL);
    pulled.code = REQ_PULL_MESSAGE;
    pulled.fields = "suggestWhichBrokerId=0 nextBeginOffset=1 minOffset=0 maxOffset=1";
    const struct canned_answer answers[] = {
        ROUTE, {REQ_GET_MIN_OFFSET, .fields = "offset=0"}, {REQ_GET_MAX_OFFSET, .fields = "offset=1"}, pulled};
    RUN(answers, "printMsg -t T");
    has(printed, "bornTimestamp=1700000000000, bornHost=/10.0.0.7:4711, storeTimestamp=1700000000001, "
                 "storeHost=/10.0.0.8:10911, msgId=0A0000080000");
    has(printed, "topic='T', flag=0, properties={}}] BODY: hi\n");
}

static void dead_letters_that_were_sent_back_are_counted(void **state)
{
    uint8_t record[1024];
    struct canned_answer pulled = stored_message(record, STR_NULL);
    pulled.code = REQ_PULL_MESSAGE;
    pulled.fields = "suggestWhichBrokerId=0 nextBeginOffset=1 minOffset=0 maxOffset=1";
    pulled.times = 1;
    const struct canned_answer answers[] = {
        ROUTE,
        CLUSTER,
        {REQ_GET_CONSUMER_CONNECTION_LIST, .body = "{'connectionSet':[{'clientId':'c'}],'subscriptionTable':"
                                                   "{'%RETRY%G':{'topic':'%RETRY%G','subString':'*'}}}"},
        {REQ_GET_MIN_OFFSET, .fields = "offset=0"},
        {REQ_SEARCH_OFFSET_BY_TIMESTAMP, .fields = "offset=0"},
        {REQ_GET_MAX_OFFSET, "queueId=0", .fields = "offset=1"},
        {REQ_GET_MAX_OFFSET, .fields = "offset=0"},
        {REQ_GET_RESENT, .body = "{'runs':[]}"},
        {REQ_CONSUMER_SEND_MSG_BACK},
        pulled};
    RUN(answers, "resendDeadLetters -g G");
    has(printed, "1 sent back\n");
}

/* ---- traces ---- */

static void a_trace_ties_before_and_after(void **state)
{
    static uint8_t record[1024];
    char text[] = "Pub|1700000000000|R|PG|T|ID1|tag|key|host|5|12|0|OFF|true|c$"
                  "SubBefore|1700000001000|R|CG|RQ|ID1|0|key$"
                  "SubAfter|RQ|ID1|7|false|key$";
    for (char *p = text; *p; p++)
        *p = *p == '|' ? 1 : *p == '$' ? 2 : *p;
    const struct msg m = {.topic = STR_LIT("RMQ_SYS_TRACE_TOPIC"),
                          .body = str_from(text),
                          .born_host = {{10, 0, 0, 7}, 4, 4711},
                          .store_host.addr_len = 4};
    assert_true(msg_record_size(&m) < sizeof record);
    msg_encode(record, &m);
    const struct canned_answer answers[] = {ROUTE,
                                            {REQ_QUERY_MESSAGE, .raw = {(const char *)record, msg_record_size(&m)}}};
    RUN(answers, "queryMsgTraceById -i ID1 --json");
    assert_string_equal(
        printed,
        "{\"traces\":[{\"type\":\"Pub\",\"group\":\"PG\",\"clientHost\":\"10.0.0.7:4711\","
        "\"time\":\"2023-11-14 22:13:20\",\"costMs\":\"12\",\"status\":\"success\",\"timestamp\":1700000000000,\"costMillis\":12},"
        "{\"type\":\"Sub\",\"group\":\"CG\",\"clientHost\":\"10.0.0.7:4711\","
        "\"time\":\"2023-11-14 22:13:21\",\"costMs\":\"7\",\"status\":\"failed\",\"timestamp\":1700000001000,\"costMillis\":7}]}\n");
}

/* ---- the command line ---- */

static void every_command_explains_its_options(void **state)
{
    static const struct canned_answer none[] = {{0}};
    char copy[65536], *save;
    int commands = 0;
    RUN(none, "help");
    snprintf(copy, sizeof copy, "%s", printed);
    for (char *line = strtok_r(copy, "\n", &save); line; line = strtok_r(NULL, "\n", &save)) {
        char name[64], words[80];
        if (sscanf(line, "  %63s", name) != 1 || line[0] != ' ')
            continue;
        snprintf(words, sizeof words, "help %s", name);
        RUN(none, words);
        assert_int_equal(exit_code, 0);
        has(printed, name);
        has(printed, "--namesrvAddr ADDRS");
        commands++;
    }
    assert_true(commands > 50);
}

static void a_wrong_command_line_asks_nobody(void **state)
{
    static const struct canned_answer none[] = {{0}};
    static const struct {
        const char *line, *says;
    } wrong[] = {
        {"updateTopic -t T", "-b ADDR or -c CLUSTER"},
        {"updateTopic -c C -t T -r 0", "readQueueNums"},
        {"updateTopic -c C", "--topic"},
        {"updateOrderConf -t T -m fly", "put, get or delete"},
        {"updateOrderConf -t T -m put", "-v CONF"},
        {"updateOrderConf -t T -m delete -v x", "-m put only"},
        {"setConsumeMode -c C -t T -g G -m PUSH", "PULL or POP"},
        {"resetOffsetByTime -g G -t T -s soon", "soon"},
        {"resetOffsetByTime -g G -t T -s 1 -q 1", "-b ADDR and -q ID"},
        {"consumeMessage -t T -i 1", "-b NAME"},
        {"consumeMessage -t T -b b1 -o 1", "-i ID"},
        {"sendMessage -t T -p x -i 1", "-b NAME"},
        {"clusterList -i 1 --json", "--json"},
        {"updateTopicList -c C -f /nonexistent", "/nonexistent"},
        {"updateTopic -c C -t T -o yes", "true or false"},
        {"updateTopicPerm -c C -t T -p 9", "perm"},
        {"-n a:9876 topicList", "COMMAND -n"},
        {"getBrokerConfig -b broker-a", "address of a broker"},
    };
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        RUN(none, wrong[i].line);
        assert_int_equal(exit_code, strstr(wrong[i].line, "/nonexistent") ? 1 : 2);
        has(printed, wrong[i].says);
        has(printed, " command failed: "); /* what scripts look for, as Java's tool always ends with 0 */
        assert_string_equal(asked, "");
    }
}

int main(void)
{
    setenv("TZ", "UTC", 1);
    tzset();
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(progress_shows_who_has_each_queue),
        cmocka_unit_test(all_groups_are_summed_up),
        cmocka_unit_test(connections_are_listed),
        cmocka_unit_test(a_client_without_an_answer_has_no_queues),
        cmocka_unit_test(what_a_consumer_tells_is_printed_as_text),
        cmocka_unit_test(offsets_of_a_group_that_is_away_are_set_one_by_one),
        cmocka_unit_test(one_queue_is_reset_to_an_offset),
        cmocka_unit_test(a_broker_that_is_away_is_listed_all_the_same),
        cmocka_unit_test(rates_and_counts_come_from_the_runtime_information),
        cmocka_unit_test(replicas_are_shown),
        cmocka_unit_test(what_was_done_before_an_error_is_printed),
        cmocka_unit_test(an_ordered_topic_is_noted_at_the_name_servers),
        cmocka_unit_test(a_deleted_group_takes_its_topics_with_it),
        cmocka_unit_test(a_broker_that_fails_does_not_stop_a_change),
        cmocka_unit_test(settings_reach_all_that_may_become_master),
        cmocka_unit_test(users_are_created_on_slaves_first),
        cmocka_unit_test(a_lost_machine_is_forgotten_in_all_groups),
        cmocka_unit_test(what_no_option_names_stays),
        cmocka_unit_test(a_file_of_topics_in_utf_16_is_refused),
        cmocka_unit_test(groups_come_back_from_an_export),
        cmocka_unit_test(a_deleted_group_may_come_back),
        cmocka_unit_test(without_dead_letters_or_traces_that_is_said),
        cmocka_unit_test(a_user_that_is_not_there_is_not_copied),
        cmocka_unit_test(a_paused_group_stays_paused),
        cmocka_unit_test(a_long_order_configuration_is_printed_whole),
        cmocka_unit_test(an_interrupted_move_says_how_to_go_on),
        cmocka_unit_test(a_track_tells_consumed_from_filtered),
        cmocka_unit_test(messages_are_found_by_tag),
        cmocka_unit_test(a_message_is_printed_with_all_its_fields),
        cmocka_unit_test(dead_letters_that_were_sent_back_are_counted),
        cmocka_unit_test(a_trace_ties_before_and_after),
        cmocka_unit_test(every_command_explains_its_options),
        cmocka_unit_test(a_wrong_command_line_asks_nobody),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
