/* retireConsumer waits for a failover, but not for what only an operator can change. */
#include "unit/admin/run_admin.h"

#define MEMBER(flags)                                                                                                  \
    "{'obstacle':'','members':[{'clientId':'c','clientAddr':'192.0.2.1:1','connected':true," flags "}]}"
#define NO_MASTER REQ_GET_HANDOVER, .response = RESP_SERVICE_NOT_AVAILABLE, .remark = "it is not the master"

static void it_waits_for_a_failover(void **state)
{
    static const struct canned_answer answers[] = {
        ROUTE,
        {NO_MASTER, .times = 2},
        {REQ_GET_HANDOVER, .body = "{'obstacle':'broker b2 does not respond as a master','members':[]}", .times = 1},
        {REQ_GET_HANDOVER, .body = MEMBER("'listed':true"), .times = 1},
        {REQ_RETIRE_CONSUMER},
        {REQ_GET_HANDOVER, .body = MEMBER("'retired':true")}};
    RUN(answers, "retireConsumer -g g -i c");
    has(printed, "consumer c is retired, and has nothing left");
    assert_int_equal(exit_code, 0);
}

/* Here and below, a command that does not wait takes the later responses for the end of the retirement. */
static void it_waits_for_pulls_at_a_new_master(void **state)
{
    static const struct canned_answer answers[] = {
        ROUTE,
        {REQ_GET_HANDOVER, .times = 2,
         .body = "{'obstacle':'','awaitsPulls':true,'members':[{'clientId':'c','connected':true,'listed':true}]}"},
        {REQ_GET_HANDOVER, .body = MEMBER("'listed':true"), .times = 1},
        {REQ_RETIRE_CONSUMER},
        {REQ_GET_HANDOVER, .body = MEMBER("'retired':true")}};
    RUN(answers, "retireConsumer -g g -i c");
    assert_int_equal(exit_code, 0);
}

static void it_waits_until_all_masters_list_the_consumer(void **state)
{
    static const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC,
         .body =
             "{'brokerDatas':[{'brokerAddrs':{0:'HERE'},'brokerName':'b1'},{'brokerAddrs':{0:'HERE'},'brokerName':'b2'}],"
             "'queueDatas':[{'brokerName':'b1','perm':6,'readQueueNums':1,'writeQueueNums':1},"
             "{'brokerName':'b2','perm':6,'readQueueNums':1,'writeQueueNums':1}]}"},
        {REQ_GET_HANDOVER, .body = MEMBER("'listed':false"), .times = 1},
        {REQ_GET_HANDOVER, .body = MEMBER("'listed':true"), .times = 3},
        {REQ_RETIRE_CONSUMER},
        {REQ_GET_HANDOVER, .body = MEMBER("'retired':true")}};
    RUN(answers, "retireConsumer -g g -i c");
    assert_int_equal(exit_code, 0);
}

static void the_timeout_ends_that(void **state)
{
    static const struct canned_answer answers[] = {ROUTE, {NO_MASTER}};
    RUN(answers, "retireConsumer -g g -i c --timeout 1");
    has(printed, "it is not the master");
    assert_int_equal(exit_code, 1);
    assert_true(count(asked, "consumerGroup=g") > 1);
}

static void other_refusals_come_at_once(void **state)
{
    static const struct canned_answer refusals[] = {
        {REQ_GET_HANDOVER, .body = "{'obstacle':'broker b1: handover=calm is not set','members':[]}"},
        {REQ_GET_HANDOVER, .response = RESP_NO_PERMISSION},
        {REQ_GET_HANDOVER, .response = RESP_REQUEST_CODE_NOT_SUPPORTED}};
    for (size_t i = 0; i < sizeof refusals / sizeof refusals[0]; i++) {
        const struct canned_answer answers[] = {ROUTE, refusals[i]};
        RUN(answers, "retireConsumer -g g -i c --timeout 5");
        assert_int_equal(exit_code, 1);
        assert_int_equal(count(asked, "consumerGroup=g"), 1);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_waits_for_a_failover), cmocka_unit_test(it_waits_for_pulls_at_a_new_master),
        cmocka_unit_test(it_waits_until_all_masters_list_the_consumer), cmocka_unit_test(the_timeout_ends_that),
        cmocka_unit_test(other_refusals_come_at_once)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
