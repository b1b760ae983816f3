/* --dry-run before a cluster of canned answers: what is told, and that no request that changes something is sent. */
#include "client/client.h"
#include "unit/admin/run_admin.h"

#define TOPIC                                                                                                          \
    {                                                                                                                  \
        REQ_GET_TOPIC_CONFIG, .body = "{'topicName':'T','readQueueNums':4,'writeQueueNums':4,'perm':6,"                \
                                      "'attributes':{'a':'1','b':'2'}}"                                                \
    }
#define NO_TOPIC                                                                                                       \
    {                                                                                                                  \
        REQ_GET_TOPIC_CONFIG, .response = RESP_TOPIC_NOT_EXIST, .remark = "no topic"                                   \
    }
static void nothing_was_sent(void)
{
    for (const char *line = asked; *line; line = strchr(line, '\n') + 1)
        if (!rmq_only_reads(atoi(line)))
            fail_msg("a dry run sent %s", line);
}

static void a_topic_is_told_as_old_and_new(void **state)
{
    static const struct canned_answer answers[] = {TOPIC};
    RUN(answers, "updateTopic -b HERE -t T -r 8 -a +a=3,-b,+c=4 --dry-run");
    nothing_was_sent();
    assert_int_equal(exit_code, 0);
    has(printed, ": change topic T\n");
    has(printed, "    readQueueNums  4 -> 8\n");
    has(printed, "    attributes.a   1 -> 3\n");
    has(printed, "    attributes.b   2 -> (none)\n");
    has(printed, "    attributes.c   (none) -> 4\n");
    has(printed, "Dry run: nothing was changed.\n");
    assert_int_equal(count(printed, "    writeQueueNums"), 0);
    has(printed, "The real command would print:\n    create topic to 127.0.0.1:");
}

static void a_new_topic_has_no_old_state(void **state)
{
    static const struct canned_answer answers[] = {NO_TOPIC};
    RUN(answers, "updateTopic -b HERE -t T --dry-run --json");
    nothing_was_sent();
    has(printed, "{\"dryRun\":true,\"changes\":[{\"server\":\"127.0.0.1:");
    has(printed, "\"action\":\"create\",\"kind\":\"topic\",\"name\":\"T\",\"times\":1,\"fields\":[");
    has(printed, "{\"name\":\"readQueueNums\",\"old\":null,\"new\":\"8\"}");
}

static void a_forgotten_broker_loses_its_address(void **state)
{
    static const struct canned_answer answers[] = {
        CLUSTER,
        {REQ_GET_BROKER_CONFIG, .body = "enableControllerMode=false\n"},
        {REQ_GET_GONE_BROKERS,
         .body = "{'brokers':[{'brokerName':'b3','brokerAddr':'10.0.0.3:1','brokerId':0,'goneForMs':90000}]}"}};
    RUN(answers, "cleanGoneBrokers --dry-run");
    nothing_was_sent();
    has(printed, ": forget broker b3\n    address  10.0.0.3:1 -> (none)\n");
}

/* b1 and b2 are the same server here, which is told once. */
static void queues_of_static_topics_are_told_with_their_brokers(void **state)
{
    static const struct canned_answer answers[] = {CLUSTER, NO_TOPIC};
    RUN(answers, "updateStaticTopic -t T -qn 2 -b b1 --dry-run");
    nothing_was_sent();
    has(printed, ": change static topic T\n");
    has(printed, "    queue 1         (none) -> b1 1\n");
    assert_int_equal(count(printed, "mapping data"), 0);
}

static void what_stays_is_not_told(void **state)
{
    static const struct canned_answer answers[] = {TOPIC};
    RUN(answers, "updateTopic -b HERE -t T -r 4 --dry-run");
    nothing_was_sent();
    assert_int_equal(count(printed, "change topic"), 0);
    has(printed, "Dry run: nothing would change.\n");
}

static void offsets_are_told_queue_by_queue(void **state)
{
    static const struct canned_answer answers[] = {
        ONE_BROKER,
        ROUTE,
        {REQ_QUERY_CONSUMER_OFFSET, "queueId=0", .fields = "offset=4"},
        {REQ_QUERY_CONSUMER_OFFSET, .response = RESP_QUERY_NOT_FOUND},
        {REQ_SEARCH_OFFSET_BY_TIMESTAMP, .fields = "offset=2"},
    };
    RUN(answers, "resetOffsetByTime -g G -t T -s 1700000000000 --dry-run");
    nothing_was_sent();
    has(printed, ": change offsets T@G\n"
                 "    queue 0  4 -> 2\n"
                 "    queue 1  (none) -> 2\n");
}

static void sends_are_counted(void **state)
{
    static const struct canned_answer answers[] = {ROUTE};
    RUN(answers, "checkMsgSendRT -t T -a 30 --dry-run");
    nothing_was_sent();
    has(printed, ": send message to topic T, 30 times\n");
    has(printed, "results that only the servers can tell");
    assert_int_equal(count(printed, "would print:"), 0);
}

static void a_configuration_is_compared_by_key(void **state)
{
    static const struct canned_answer answers[] = {{REQ_GET_BROKER_CONFIG, .body = "fileReservedTime=72\nx=y\n"}};
    RUN(answers, "updateBrokerConfig -b HERE -k fileReservedTime -v 24 --dry-run");
    nothing_was_sent();
    has(printed, "    fileReservedTime  72 -> 24\n");
}

static void a_refusal_ends_with_an_error(void **state)
{
    static const struct canned_answer answers[] = {
        {REQ_GET_BROKER_CONFIG, .response = RESP_NO_PERMISSION, .remark = "not you"}};
    RUN(answers, "updateBrokerConfig -b HERE -k a -v b --dry-run");
    assert_int_equal(exit_code, 1);
    has(printed, "not you");
    RUN(answers, "updateBrokerConfig -b HERE -k a -v b --dry-run --json");
    assert_int_equal(strncmp(printed, "{\"error\":", 9), 0);
}

static void reading_commands_print_as_always(void **state)
{
    static const struct canned_answer answers[] = {
        {REQ_GET_ALL_TOPIC_LIST_FROM_NAMESERVER, .body = "{'topicList':['T']}"}};
    RUN(answers, "topicList --dry-run");
    assert_string_equal(printed, "T\n");
}

static void control_characters_of_others_are_shown_as_text(void **state)
{
    static const struct canned_answer answers[] = {{REQ_GET_BROKER_CONFIG, .body = "a=\x1b[2J\n"}};
    RUN(answers, "updateBrokerConfig -b HERE -k a -v b --dry-run");
    has(printed, "a  \\x1B[2J -> b\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_topic_is_told_as_old_and_new),
        cmocka_unit_test(a_new_topic_has_no_old_state),
        cmocka_unit_test(a_forgotten_broker_loses_its_address),
        cmocka_unit_test(queues_of_static_topics_are_told_with_their_brokers),
        cmocka_unit_test(what_stays_is_not_told),
        cmocka_unit_test(offsets_are_told_queue_by_queue),
        cmocka_unit_test(sends_are_counted),
        cmocka_unit_test(a_configuration_is_compared_by_key),
        cmocka_unit_test(a_refusal_ends_with_an_error),
        cmocka_unit_test(reading_commands_print_as_always),
        cmocka_unit_test(control_characters_of_others_are_shown_as_text),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
