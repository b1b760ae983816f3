/*
 * A server in a process of its own, and the tools against it: what a person types at first, and that a stop is orderly
 * and a start finds everything again.
 */
#include "admin/admin.h"
#include "base/json/json.h"
#include "base/need.h"
#include "cli/server/server_run_int.h"
#include "unit/canned_server.h"
#include "unit/cli/own_server.h"
#include "unit/cli/typed.h"

static void the_start_screen_tells_what_runs(void **state)
{
    const char *screen = file_text("out");
    has(screen, namesrv);
    has(screen, broker);
    has(screen, "b1 in DefaultCluster");
    has(screen, " SYNC_FLUSH");
    has(screen, " send -n ");
    has(screen, dir);
    has(screen, "The Name Server boot success.");
    has(screen, "The broker[b1, 127.0.0.1:");
    has(screen, "for clients on this machine; --open-to RANGE serves others too");
}

static void the_start_screen_tells_who_can_connect(void **state)
{
    has(server_who_connects("127.0.0.1", "192.0.2.1"), "add --listen 0.0.0.0");
    has(server_who_connects("0.0.0.0", "192.0.2.1"), "--advertise ADDR changes it");
    has(server_who_connects("192.0.2.1", "192.0.2.1"), "--advertise ADDR changes it");
}

static void write_file(const char *path, struct str content)
{
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    fwrite(content.ptr, 1, content.len, f);
    fclose(f);
}

static void raw_is_raw(void **state)
{
    static const char bytes[] = "\0\1\x1b[31m\xFF\xFE";
    char path[128], line[256];
    snprintf(path, sizeof path, "%s/bytes", dir);
    write_file(path, str_make(bytes, sizeof bytes));
    run(admin_main, "admin updateTopic -c DefaultCluster -t raw"); /* in the routes before it is answered */
    assert_int_equal(exit_code, 0);
    snprintf(line, sizeof line, "send raw %s --whole", path);
    run(cmd_send, line);
    assert_int_equal(exit_code, 0);
    const char *out = run(cmd_tail, "tail raw --from-beginning --count 1 --raw");
    assert_memory_equal(out, bytes, sizeof bytes);
    assert_string_equal(out + sizeof bytes, "\n");
}

static void what_an_editor_hides_is_told(void **state)
{
    const struct {
        struct str content;
        const char *says;
        int code;
    } files[] = {
        {STR_LIT("one\r\ntwo\r\n"), "CR LF", 0},
        {STR_LIT("\xEF\xBB\xBFone\n"), "byte order mark", 0},
        {STR_LIT("\xFF\xFEo\0n\0e\0\n\0"), "UTF-16", 0},
        {STR_LIT("\n\n"), "nothing was sent: brokers refuse empty messages", 0},
    };
    char path[128], line[256];
    snprintf(path, sizeof path, "%s/text", dir);
    snprintf(line, sizeof line, "send texts %s", path);
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        write_file(path, files[i].content);
        has(run(cmd_send, line), files[i].says);
        assert_int_equal(exit_code, files[i].code);
    }
    has(run(cmd_send, "send texts --message="), "nothing was sent");
    assert_int_equal(exit_code, 1);
}

/* Java's broker stores a message and then tells that no replica has it. */
static void a_message_that_is_less_safe_than_asked_is_no_success(void **state)
{
    static const struct canned_answer answers[] = {
        {REQ_SEND_MESSAGE_V2, "b=T", RESP_FLUSH_SLAVE_TIMEOUT, "msgId=0A queueId=0 queueOffset=7"}};
    struct canned_server canned = {0};
    char line[128];
    canned_start(&canned, answers, 1);
    snprintf(line, sizeof line, "send T --address %s -m x", canned.address);
    const char *out = run(cmd_send, line);
    canned_stop(&canned);
    buf_free(&canned.asked);
    has(out, "1 of 1 messages are stored, but less safely than the broker is configured for: FLUSH_SLAVE_TIMEOUT");
    assert_int_equal(exit_code, 1);
}

static const char *run_against(const struct canned_answer *answers, size_t count, int (*command)(int, char **),
                               const char *words)
{
    struct canned_server canned = {0};
    char line[128];
    canned_start(&canned, answers, count);
    snprintf(line, sizeof line, "%s -n %s", words, canned.address);
    const char *out = run(command, line);
    canned_stop(&canned);
    buf_free(&canned.asked);
    return out;
}

/* A name server that has just started knows the replica of a group before its master. */
static void a_message_waits_for_the_route_to_a_master(void **state)
{
#define ROUTE_TO(id)                                                                                                   \
    "{'brokerDatas':[{'brokerAddrs':{" id ":'HERE'},'brokerName':'b1','cluster':'C'}],'queueDatas':[{'brokerName':"    \
    "'b1','perm':6,'readQueueNums':1,'writeQueueNums':1}]}"
    static const struct canned_answer answers[] = {{REQ_GET_ROUTEINFO_BY_TOPIC, .body = ROUTE_TO("1"), .times = 1},
                                                   {REQ_GET_ROUTEINFO_BY_TOPIC, .body = ROUTE_TO("0")},
                                                   {REQ_SEND_MESSAGE_V2, .fields = "msgId=0A queueId=0 queueOffset=7"}};
    has(run_against(answers, 3, cmd_send, "send T -m x"), "SEND_OK");
    assert_int_equal(exit_code, 0);
}

#define RUNNING(name) "{'brokerAddrs':{0:'HERE'},'brokerName':'" name "','cluster':'C'}"
#define QUEUES(name)  "{'brokerName':'" name "','perm':6,'readQueueNums':1,'writeQueueNums':1}"
#define BOTH_RUN                                                                                                       \
    "{'brokerAddrTable':{'b1':" RUNNING("b1") ",'b2':" RUNNING("b2") "},'clusterAddrTable':{'C':['b1','b2']}}"
#define ROUTE_TO_ONE "{'brokerDatas':[" RUNNING("b1") "],'queueDatas':[" QUEUES("b1") "]}"

static void a_range_is_incomplete_without_a_broker_that_has_just_returned(void **state)
{
    static const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, .body = ROUTE_TO_ONE, .times = 1},
        {REQ_GET_ROUTEINFO_BY_TOPIC, .body = "{'brokerDatas':[" RUNNING("b1") "," RUNNING(
                                         "b2") "],'queueDatas':[" QUEUES("b1") "," QUEUES("b2") "]}"},
        {REQ_GET_BROKER_CLUSTER_INFO, .body = BOTH_RUN},
        {REQ_GET_MIN_OFFSET, .fields = "offset=0"},
        {REQ_GET_MAX_OFFSET, .fields = "offset=0"}};
    has(run_against(answers, 5, cmd_tail, "tail T --from-beginning --complete"), "broker b2 has only just registered");
    assert_int_equal(exit_code, 1);
}

static void a_search_is_incomplete_without_a_broker_that_has_just_died(void **state)
{
    static const struct canned_answer answers[] = {
        {REQ_GET_BROKER_CLUSTER_INFO, .body = BOTH_RUN, .times = 1},
        {REQ_GET_BROKER_CLUSTER_INFO,
         .body = "{'brokerAddrTable':{'b1':" RUNNING("b1") "},'clusterAddrTable':{'C':['b1']}}"},
        {REQ_GET_GONE_BROKERS, .body = "{'brokers':[]}", .times = 1},
        {REQ_GET_GONE_BROKERS, .body = "{'brokers':[{'brokerName':'b2','brokerAddr':'127.0.0.1:1','goneForMs':1}]}"},
        {REQ_GET_ALL_TOPIC_LIST_FROM_NAMESERVER, .body = "{'topicList':['T']}"},
        {REQ_GET_ROUTEINFO_BY_TOPIC, .body = ROUTE_TO_ONE},
        {REQ_QUERY_MESSAGE, .response = RESP_QUERY_NOT_FOUND},
        {REQ_QUERY_COMPACTED_MESSAGES, .response = RESP_REQUEST_CODE_NOT_SUPPORTED}};
    has(run_against(answers, 8, cmd_where, "where k -t T"), "broker b2 is unreachable");
}

/* Brokers tell three rates, and topics only that of the last minute. */
static void top_shows_the_same_minute_everywhere(void **state)
{
    static const struct canned_answer answers[] = {
        {REQ_GET_BROKER_CLUSTER_INFO, .body = "{'brokerAddrTable':{'b1':{'brokerAddrs':{0:'HERE'},'brokerName':'b1',"
                                              "'cluster':'C'}},'clusterAddrTable':{'C':['b1']}}"},
        {REQ_GET_ALL_TOPIC_LIST_FROM_NAMESERVER, .body = "{'topicList':[]}"},
        {REQ_GET_BROKER_RUNTIME_INFO,
         .body = "{'table':{'putTps':'90.0 30.0 10.0','getTransferredTps':'8.0 4.0 2.0'}}"}};
    struct canned_server canned = {0};
    char line[128];
    canned_start(&canned, answers, 3);
    snprintf(line, sizeof line, "top -n %s --json", canned.address);
    const char *out = run(cmd_top, line);
    canned_stop(&canned);
    buf_free(&canned.asked);
    has(out, "\"inTps\":30");
    has(out, "\"outTps\":4");
}

static void lines_are_sent_and_followed(void **state)
{
    char line[256];
    char path[128];
    snprintf(path, sizeof path, "%s/lines", dir);
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    fputs("first\n\nsecond\nthird without an end", f);
    fclose(f);
    snprintf(line, sizeof line, "send hello %s --tag T --key k1_k2 --property colour=red", path);
    const char *out = run(cmd_send, line);
    assert_int_equal(exit_code, 0);
    assert_int_equal(count(out, "SEND_OK"), 3);
    out = run(cmd_tail, "tail hello --from-beginning --count 3");
    assert_int_equal(exit_code, 0);
    has(out, "tag=T  keys=k1 k2  first\n");
    has(out, "third without an end\n");
    out = run(cmd_tail, "tail hello --from-beginning --count 1 --json");
    has(out, "\"colour\":\"red\"");
    out = run(cmd_tail, "tail hello --from-beginning --count 3 --raw --tag T");
    assert_int_equal(count(out, "\n"), 3);
    out = run(cmd_send, "send hello -m one -m two --json --queue 1");
    assert_int_equal(count(out, "\"queueId\":1"), 2);
    out = run(cmd_tail, "tail hello --from-beginning --end --tag T --format %t/%g:%s;");
    assert_int_equal(count(out, "hello/T:"), 3);
    assert_int_equal(count(out, "\n"), 0);
    has(out, "hello/T:second;");
    out = run(cmd_tail, "tail hello --last 1 --end --json"); /* of each queue */
    assert_int_equal(exit_code, 0);
    assert_in_range(count(out, "\"body\""), 1, 4);
    out = run(cmd_topic, "topic hello --json");
    has(out, "\"messageCount\":5,");
    has(run(cmd_topic, "topic hello"), "read, write");
    run(admin_main, "admin updateSubGroup -c DefaultCluster -g Readers");
    run(admin_main, "admin resetOffsetByTime -g Readers -t hello -s now");
    assert_int_equal(exit_code, 0);
    has(run(cmd_topic, "topic hello --json"),
        "\"inWork\":0,\"expired\":0,\"groupRetries\":0,\"groupDeadLetters\":0,\"discarded\":0}");
    has(run(cmd_topic, "topic hello"), "* of the group in all its topics: retries");
    char straight[128];
    snprintf(straight, sizeof straight, "send straight --address %s -n 127.0.0.1:1 -m x --queue 2", broker);
    has(run(cmd_send, straight), "SEND_OK  -:2:0");
}

static void a_topic_without_writers_says_so(void **state)
{
    run(admin_main, "admin updateTopic -c DefaultCluster -t Archive -p 4");
    assert_int_equal(exit_code, 0);
    has(run(cmd_send, "send Archive -m x"), "accepts no messages: it is read-only");
    assert_int_equal(exit_code, 1);
}

static void mistakes_end_with_one_line_and_a_code(void **state)
{
    static const struct {
        int (*command)(int argc, char **argv);
        const char *line, *says;
        int code; /* 0: 1 */
    } mistakes[] = {
        {cmd_send, "send", "needs a topic", 2},
        {cmd_send, "send hello -m x --queue 99", "no such queue to write to: b1 has queues 0 to 3"},
        {cmd_send, "send hello /nonexistent/file", "/nonexistent/file"},
        {cmd_send, "send hello -m x -n 127.0.0.1:1", "127.0.0.1:1"},
        {cmd_tail, "tail", "one topic", 2},
        {cmd_tail, "tail my_topic", "invalid name \"my topic\"", 2},
        {cmd_tail, "tail hello --from 2026-13-45#25:61:61", "not a time", 2},
        {cmd_tail, "tail hello --format %y", "%y", 2},
        {cmd_tail, "tail nosuch --end", "nosuch"},
        {cmd_tail, "tail hello --from-beginning --sql a_>_1", "enablePropertyFilter=true"},
        {cmd_topic, "topic", "one topic", 2},
        {cmd_topic, "topic nosuch", "nosuch"},
        {cmd_bench, "bench consume -t nosuch", "nosuch"},
        {admin_main, "admin nosuch", "nosuch command failed: ", 2},
        {admin_main, "admin topiclst", "did you mean topicList", 2},
        {admin_main, "admin topicList --josn", "did you mean --json", 2},
        {admin_main, "admin updateTopic -b 127.0.0.1:1 -t X", "updateTopic command failed: "},
        {admin_main, "admin updateTopicPerm -c DefaultCluster -t hello -p 9", "0 to 7", 2},
        {admin_main, "admin updateTopic -c DefaultCluster -t hello -o yes", "true or false", 2},
        {admin_main, "admin cloneGroupOffset -s CID_ONSAPI -d nobody -t hello -o true", "Group nobody does not exist"},
        {admin_main, "admin exportMetadataInRocksDB", "not built yet"},
        {admin_main, "admin remappingStaticTopic -t hello -c DefaultCluster", "an ordinary topic hello"},
        {admin_main, "admin updateTopic -t T", "-b ADDR or -c CLUSTER", 2},
        {admin_main, "admin updateTopic -c DefaultCluster", "--topic", 2},
        {admin_main, "admin topicRoute -t NoSuchTopic", "NoSuchTopic"},
        {admin_main, "admin topicStatus -t hello -c NoCluster", "NoCluster"},
        {cmd_bench, "bench fly", "produce", 2},
        {cmd_server, "server --set nokey=1", "nokey", 2},
        {cmd_server, "server --dta x", "did you mean --data", 2},
        {cmd_server, "server --data=", "--data is empty", 2},
        {cmd_server, "server --data /etc/passwd", "is a file"},
        {cmd_server, "server --broker-port 2", "3 or more", 2},
        {cmd_server, "server --namesrv-port 24101 --broker-port 24101", "would both use port 24101", 2},
        {cmd_server, "namesrv --roles broker", "runs one role", 2},
        {cmd_health, "health -b 127.0.0.1:1", "127.0.0.1:1 does not answer"},
        {cmd_health, "health -n 127.0.0.1:1", "127.0.0.1:1"},
    };
    for (size_t i = 0; i < sizeof mistakes / sizeof mistakes[0]; i++) {
        const char *out = run(mistakes[i].command, mistakes[i].line);
        assert_int_equal(exit_code, mistakes[i].code ? mistakes[i].code : 1);
        has(out, mistakes[i].says);
        assert_int_equal(count(out, "\n"), 1);
    }
}

static void health_is_told_by_the_exit_code(void **state)
{
    has(run(cmd_health, "health"), broker);
    assert_int_equal(exit_code, 0);
    has(run(cmd_health, "health --namesrv --wait"), namesrv);
    assert_string_equal(run(cmd_health, "health -q"), "");
    assert_int_equal(exit_code, 0);
}

static void a_second_server_says_what_is_in_its_way(void **state)
{
    char line[256];
    snprintf(line, sizeof line, "server --data %s/data2 --namesrv-port %s --broker-port 0", dir, namesrv_port);
    setenv("CROCKET_SANDBOX", "off", 1); /* it would be this process's own */
    has(run(cmd_server, line), namesrv_port);
    assert_int_equal(exit_code, 1);
    snprintf(line, sizeof line, "server --data %s/data --namesrv-port 0 --broker-port 0", dir);
    has(run(cmd_server, line), "data");
    assert_int_equal(exit_code, 1);
}

/* A line, and something that its output must hold. */
static const struct {
    const char *line, *says;
} admin_lines[] = {
    {"updateTopic -c DefaultCluster -t T1 -r 4 -w 4", "create topic to 127.0.0.1:"},
    {"updateTopic -b BROKER -t T2 -o true", "orderConf=[b1:8]"},
    {"updateOrderConf -t T2 -m get", "orderConf=[b1:8]"},
    {"updateOrderConf -t T2 -m delete", "delete orderConf success"},
    {"topicList", "T1\n"},
    {"topicList -c", "DefaultCluster        T1 "},
    {"updateTopic -c DefaultCluster -t T1 -o true", "readQueueNums=4, writeQueueNums=4"}, /* not 8, as of a new one */
    {"updateOrderConf -t T1 -m get", "orderConf=[b1:4]"},
    {"updateTopic -c DefaultCluster -t T1 -o false -w 3", "readQueueNums=4, writeQueueNums=3"},
    {"updateTopic -c DefaultCluster -t T1 -w 4", "order=false, attributes={}]"},
    {"updateTopic -b BROKER -t T3 -a +message.type=FIFO", "attributes={+message.type=FIFO}]"},
    {"topicList --json", "{\"topic\":\"T1\"}"},
    {"topicRoute -t T1", "\"writeQueueNums\":4"},
    {"topicRoute -t T1 -l", "b1 "},
    {"topicClusterList -t T1", "DefaultCluster\n"},
    {"sendMessage -t T1 -p body_of_mine -k akey -c atag -b b1 -i 2", "b1                                2     SEND_OK"},
    {"topicStatus -t T1", "b1                                2     0                     1  "},
    {"topicStatus -t T1 --json", "\"queueId\":2,\"minOffset\":0,\"maxOffset\":1"},
    {"queryMsgByOffset -t T1 -b b1 -i 2 -o 0", "Message Body:        body of mine"},
    {"printMsg -t T1", "BODY: body of mine"},
    {"printMsgByQueue -t T1 -a b1 -i 2 -f true", "Tag: atag                           Count: 1"},
    {"consumeMessage -t T1 -g G1", "Consume ok"},
    {"queryCq -t T1 -q 2 -i 0 -c 5", "max: 1"},
    {"updateTopicPerm -t T1 -p 4 -c DefaultCluster", "from 6 to 4"},
    {"updateTopicPerm -t T1 -p 6 -c DefaultCluster", "from 4 to 6"},
    {"allocateMQ -t T1 -i 10.0.0.1,10.0.0.2", "\"10.0.0.2\":[{\"brokerName\":\"b1\",\"queueId\":2"},
    {"updateSubGroup -c DefaultCluster -g G1 -r 3", "SubscriptionGroupConfig{"},
    {"getConsumerConfig -g G1", "=DefaultCluster:b1="},
    {"getConsumerConfig -g G1", "retryMaxTimes                           =  3\n"},
    {"consumerProgress -g G1 -t T1", "Consume Diff Total: 1"},
    {"resetOffsetByTime -g G1 -t T1 -s now",
     "b1                                        2                                         1"},
    {"consumerProgress -g G1 -t T1", "Consume Diff Total: 0"},
    {"resetOffsetByTime -g G1 -t T1 -s 0 -b BROKER -q 2 -o 0", "reset consumer offset to 0"},
    {"skipAccumulatedMessage -g G1 -t T1", "b1 "},
    {"updateSubGroup -c DefaultCluster -g G2", "groupName=G2"},
    {"cloneGroupOffset -s G1 -d G2 -t T1", "success"},
    {"clusterList", "127.0.0.1:"},
    {"clusterList -m", "#InTotalToday"},
    {"brokerStatus -b BROKER", "msgPutTotalTodayNow"},
    {"statsAll -t T1", "T1 "},
    {"brokerConsumeStats -b BROKER", "Diff Total:"},
    {"getBrokerConfig -b BROKER", "brokerName                                        =  b1"},
    {"updateBrokerConfig -b BROKER -k brokerPermission -v 6", "update broker config success"},
    {"getNamesrvConfig", "listenPort"},
    {"updateNamesrvConfig -k orderMessageEnable -v true", "orderMessageEnable : true"},
    {"updateKvConfig -s N -k k -v v", "success"},
    {"deleteKvConfig -s N -k k", "success"},
    {"wipeWritePerm -b b1", "OK"},
    {"addWritePerm -b b1", "OK"},
    {"checkMsgSendRT -t T1 -a 3", "Avg RT:"},
    {"sendMsgStatus -b b1 -c 2", "SEND_OK"},
    {"clusterRT -a 2", "b1                        "},
    {"cleanUnusedTopic -b BROKER", "success"},
    {"deleteSubGroup -b BROKER -g G1", "success"},
    {"deleteTopic -t T1 -c DefaultCluster", "delete topic [T1] from NameServer success"},
    {"help updateTopic", "--readQueueNums"},
    {"help", "consumerProgress"},
};

/* The same command once more. Sending twice would change what later commands see. */
static void check_json(const char *line)
{
    char again[600];
    struct arena a = {0};
    struct err err;
    struct str out, first;
    if (strstr(line, "sendMessage") || strstr(line, "help") || strstr(line, "--json"))
        return;
    snprintf(again, sizeof again, "%s --json", line);
    out = str_from(run(admin_main, again));
    str_split(&out, '\n', &first);
    const struct json *json = json_parse(&a, first, &err);
    if (json == NULL || json->kind != JSON_OBJECT)
        fail_msg("%s: no JSON object: %.*s", again, STR_ARG(first));
    arena_free(&a);
}

static void every_admin_command_does_its_work(void **state)
{
    for (size_t i = 0; i < sizeof admin_lines / sizeof admin_lines[0]; i++) {
        char line[512];
        const char *at = strstr(admin_lines[i].line, "BROKER");
        if (at)
            snprintf(line, sizeof line, "admin %.*s%s%s", (int)(at - admin_lines[i].line), admin_lines[i].line, broker,
                     at + 6);
        else
            snprintf(line, sizeof line, "admin %s", admin_lines[i].line);
        const char *out = run(admin_main, line);
        if (exit_code != 0 || strstr(out, admin_lines[i].says) == NULL)
            fail_msg("%s: code %d, no \"%s\" in:\n%s", line, exit_code, admin_lines[i].says, out);
        check_json(line);
    }
    assert_null(strstr(run(admin_main, "admin topicList"), "T1\n"));
}

static void messages_are_found_by_id_and_key(void **state)
{
    char id[33], line[128];
    const char *out = run(cmd_send, "send hello -m wanted --key thekey --json");
    const char *at = strstr(out, "\"msgId\":\"");
    assert_non_null(at);
    snprintf(id, sizeof id, "%.32s", at + 9);
    snprintf(line, sizeof line, "admin queryMsgByUniqueKey -t hello -i %s", id);
    for (int i = 0; i < PATIENCE_MS / 20; i++) { /* the index follows the log */
        out = run(admin_main, line);
        if (exit_code == 0)
            break;
        usleep(20000);
    }
    has(out, "Message Body:        wanted");
    has(run(admin_main, "admin queryMsgByKey -t hello -k thekey"), id);
    snprintf(line, sizeof line, "admin queryMsgById -t hello -i %s --json", id);
    has(run(admin_main, line), "\"body\":\"wanted\"");
}

static void many_topics_are_made_at_once(void **state)
{
    char path[128], line[256];
    snprintf(path, sizeof path, "%s/topics", dir);
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    for (int i = 0; i < 500; i++)
        fprintf(f, "Many%d 2\n", i);
    fclose(f);
    snprintf(line, sizeof line, "admin updateTopicList -b %s -f %s", broker, path);
    has(run(admin_main, line), "success, 500 topics");
    int found = 0;
    for (int i = 0; i < PATIENCE_MS / 20 && found < 500; i++, usleep(20000))
        found = count(run(admin_main, "admin topicList"), "Many");
    assert_int_equal(found, 500);
    f = fopen(path, "w");
    assert_non_null(f);
    fputs("[{\"topicName\":\"FromJson\",\"readQueueNums\":3,\"writeQueueNums\":3,\"attributes\":{\"message.type\":"
          "\"FIFO\"}}]",
          f);
    fclose(f);
    has(run(admin_main, line), "success, 1 topics");
}

static void the_generator_measures(void **state)
{
    const char *out =
        run(cmd_bench, "bench produce -t Load --queues 3 --count 2000 --connections 2 --inflight 8 --size 64 --json");
    assert_int_equal(exit_code, 0);
    has(out, "\"messages\":2000,");
    has(out, "\"errors\":0");
    out = run(cmd_bench, "bench produce -t Load --count 1000 --batch 10 --size 64 --header binary");
    assert_int_equal(exit_code, 0);
    has(out, "produce: 1000 messages");
    has(out, "append lock");
    out = run(cmd_bench, "bench consume -t Load --connections 2 --json");
    assert_int_equal(exit_code, 0);
    has(out, "\"messages\":3000,");
    out = run(cmd_bench, "bench e2e -t Load2 --rate 500 --duration 1 --warmup 0.2 --json");
    assert_int_equal(exit_code, 0);
    has(out, "\"send_latency_us\"");
    out = run(cmd_bench, "bench produce -t Load --rate 1000 --duration 1 --warmup 0 --json");
    assert_int_equal(exit_code, 0);
    has(out, "\"rate\":1000");
}

/* A tail that waits for a topic goes on when the server comes back. */
static void a_tail_outlives_the_server(void **state)
{
    char name[128];
    int status;
    snprintf(name, sizeof name, "%s/waiting", dir);
    pid_t tail = fork();
    if (tail == 0) {
        char words[][16] = {"tail", "later", "--count", "1", "--raw"};
        char *argv[] = {words[0], words[1], words[2], words[3], words[4]};
        if (freopen(name, "w", stdout) == NULL || dup2(1, 2) < 0)
            _exit(99);
        setvbuf(stderr, NULL, _IONBF, 0);
        exit(cmd_tail(5, argv));
    }
    for (int i = 0; i < PATIENCE_MS / 20 && strstr(file_text("waiting"), "waiting for it") == NULL; i++)
        usleep(20000);
    stop_server();
    for (int i = 0; i < PATIENCE_MS / 20 && strstr(file_text("waiting"), "trying again") == NULL; i++)
        usleep(20000);
    assert_int_equal(waitpid(tail, &status, WNOHANG), 0);
    start_server();
    run(cmd_send, "send later -m here_again");
    assert_int_equal(exit_code, 0);
    assert_int_equal(waitpid(tail, &status, 0), tail);
    assert_int_equal(status, 0);
    has(file_text("waiting"), "here again\n");
}

static void a_stop_is_orderly_and_a_start_finds_everything(void **state)
{
    stop_server();
    start_server();
    /* All that the tests before sent: which queue is read first is not settled, so only the whole is. */
    static const char *const bodies[] = {"first\n", "second\n", "third without an end\n", "one\n", "two\n", "wanted\n"};
    const char *out = run(cmd_tail, "tail hello --from-beginning --count 6");
    for (size_t i = 0; i < sizeof bodies / sizeof bodies[0]; i++)
        has(out, bodies[i]);
    has(run(admin_main, "admin topicList"), "FromJson");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_start_screen_tells_what_runs),
        cmocka_unit_test(a_message_waits_for_the_route_to_a_master),
        cmocka_unit_test(a_range_is_incomplete_without_a_broker_that_has_just_returned),
        cmocka_unit_test(a_search_is_incomplete_without_a_broker_that_has_just_died),
        cmocka_unit_test(the_start_screen_tells_who_can_connect),
        cmocka_unit_test(top_shows_the_same_minute_everywhere),
        cmocka_unit_test(lines_are_sent_and_followed),
        cmocka_unit_test(a_topic_without_writers_says_so),
        cmocka_unit_test(mistakes_end_with_one_line_and_a_code),
        cmocka_unit_test(health_is_told_by_the_exit_code),
        cmocka_unit_test(a_second_server_says_what_is_in_its_way),
        cmocka_unit_test(every_admin_command_does_its_work),
        cmocka_unit_test(messages_are_found_by_id_and_key),
        cmocka_unit_test(raw_is_raw),
        cmocka_unit_test(what_an_editor_hides_is_told),
        cmocka_unit_test(a_message_that_is_less_safe_than_asked_is_no_success),
        cmocka_unit_test(many_topics_are_made_at_once),
        cmocka_unit_test(the_generator_measures),
        cmocka_unit_test(a_tail_outlives_the_server),
        cmocka_unit_test(a_stop_is_orderly_and_a_start_finds_everything),
    };
    return cmocka_run_group_tests(tests, server_setup, server_teardown);
}
