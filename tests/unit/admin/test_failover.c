/* Commands that meet a failover, or a busy broker. The name server is also the first master; `next` is the other replica. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "unit/admin/run_admin.h"
#include "wire/remoting/codes.h"

#define ELECTED                                                                                                        \
    {                                                                                                                  \
        REQ_GET_BROKER_CONFIG, .body = "enableControllerMode=true\n"                                                   \
    }
#define CHANGED                                                                                                        \
    .response = RESP_SYSTEM_ERROR, .remark = "the master changed meanwhile, and the next one may lack this change"
#define TOPIC(attributes)                                                                                              \
    .body = "{'topicName':'T','readQueueNums':1,'writeQueueNums':1,'perm':6,'attributes':{" attributes "}}"

static struct canned_server next;
static char before[300], after[300];

static void start_next(const struct canned_answer *answers, size_t n)
{
    static const char list[] = "{'brokerAddrTable':{'b1':{'brokerAddrs':{%d:'HERE',%d:'%s'},'brokerName':'b1',"
                               "'cluster':'C'}},'clusterAddrTable':{'C':['b1']}}";
    buf_free(&next.asked);
    canned_start(&next, answers, n);
    snprintf(before, sizeof before, list, 0, 2, next.address);
    snprintf(after, sizeof after, list, 1, 0, next.address);
}
#define START_NEXT(answers) start_next(answers, sizeof(answers) / sizeof((answers)[0]))
#define FAILOVER                                                                                                       \
    {REQ_GET_BROKER_CLUSTER_INFO, .times = 1, .body = before}, {REQ_GET_BROKER_CLUSTER_INFO, .body = after}, ELECTED

static void a_change_follows_the_new_master(void **state)
{
    static const struct canned_answer there[] = {ELECTED, {REQ_DELETE_SUBSCRIPTIONGROUP}};
    static const struct canned_answer answers[] = {FAILOVER, {REQ_DELETE_SUBSCRIPTIONGROUP, CHANGED}};
    START_NEXT(there);
    RUN(answers, "deleteSubGroup -b HERE -g shop");
    assert_int_equal(count(canned_stop(&next), "groupName=shop"), 1);
    assert_int_equal(exit_code, 0);
    has(printed, "b1 has its master at");
}

/* The broker would forward it when it resumes, and so undo later changes of that user. */
static void a_change_that_a_hanging_broker_holds_is_no_success(void **state)
{
    static const struct canned_answer there[] = {ELECTED, {REQ_AUTH_UPDATE_USER}};
    static const struct canned_answer answers[] = {FAILOVER, {REQ_AUTH_UPDATE_USER, .silent = true}};
    START_NEXT(there);
    RUN(answers, "updateUser -b HERE -u shop -p secret");
    canned_stop(&next);
    assert_int_equal(exit_code, 1);
    has(printed, "may still make the change");
}

static void with_fixed_roles_the_refusal_stands(void **state)
{
    static const struct canned_answer answers[] = {{REQ_GET_BROKER_CONFIG, .body = "enableControllerMode=false\n"},
                                                   ONE_BROKER,
                                                   {REQ_DELETE_SUBSCRIPTIONGROUP, CHANGED}};
    RUN(answers, "deleteSubGroup -b HERE -g shop");
    assert_int_equal(exit_code, 1);
    assert_int_equal(count(asked, "groupName=shop"), 1);
}

/* The first attempt has created the topic, or deleted the attribute. The rest of the change still needs a confirmation. */
static void attributes_that_the_first_attempt_has_changed_are_no_error(void **state)
{
    static const struct canned_answer there[] = {
        ELECTED,
        {REQ_GET_TOPIC_CONFIG, TOPIC("'cleanup.policy':'COMPACTION'")},
        {REQ_UPDATE_AND_CREATE_TOPIC, "cleanup.policy", RESP_SYSTEM_ERROR,
         .remark = "attempt to update an unchangeable attribute. key: cleanup.policy"},
        {REQ_UPDATE_AND_CREATE_TOPIC, "-expire.after", RESP_SYSTEM_ERROR,
         .remark = "attempt to delete a nonexistent key: expire.after"},
        {REQ_UPDATE_AND_CREATE_TOPIC}};
    static const struct canned_answer answers[] = {
        FAILOVER, {REQ_GET_TOPIC_CONFIG, TOPIC("")}, {REQ_UPDATE_AND_CREATE_TOPIC, CHANGED}};
    START_NEXT(there);
    RUN(answers, "updateTopic -b HERE -t T -a +cleanup.policy=COMPACTION,-expire.after,+a=1");
    assert_int_equal(count(canned_stop(&next), "attributes=+a=1"), 1);
    assert_int_equal(exit_code, 0);

    START_NEXT(there);
    RUN(answers, "updateTopic -b HERE -t T -a +cleanup.policy=DELETE");
    canned_stop(&next);
    assert_int_equal(exit_code, 1);
    has(printed, "unchangeable attribute");
}

static void an_attribute_that_the_first_attempt_has_deleted_from_a_group_is_no_error(void **state)
{
    static const struct canned_answer there[] = {ELECTED,
                                                 {REQ_UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, "-a", RESP_SYSTEM_ERROR,
                                                  .remark = "attempt to delete a nonexistent key: a"},
                                                 {REQ_UPDATE_AND_CREATE_SUBSCRIPTIONGROUP}};
    static const struct canned_answer answers[] = {FAILOVER,
                                                   {REQ_GET_ALL_SUBSCRIPTIONGROUP_CONFIG, .body = "{}"},
                                                   {REQ_UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, CHANGED}};
    START_NEXT(there);
    RUN(answers, "updateSubGroup -b HERE -g shop --attributes -a,+b=1");
    assert_int_equal(count(canned_stop(&next), "\"+b\""), 2);
    assert_int_equal(exit_code, 0);
}

static void another_refusal_says_that_the_first_attempt_may_count(void **state)
{
    static const struct canned_answer answers[] = {
        ONE_BROKER,
        ELECTED,
        {REQ_AUTH_CREATE_USER, .times = 1, CHANGED},
        {REQ_AUTH_CREATE_USER, .response = RESP_NO_PERMISSION, .remark = "The user is existed"}};
    RUN(answers, "createUser -b HERE -u shop -p x");
    assert_int_equal(exit_code, 1);
    has(printed, "The user is existed; an earlier attempt may have made the change");
}

/* Reading commands give up on a broker that is 1.3 s slower than the others. */
static void a_busy_broker_gets_the_whole_timeout(void **state)
{
    static const struct canned_answer there[] = {{REQ_GET_BROKER_RUNTIME_INFO, .delay_ms = 2500},
                                                 {REQ_AUTH_DELETE_USER}};
    static const struct canned_answer answers[] = {{REQ_GET_BROKER_CLUSTER_INFO, .body = before},
                                                   {REQ_AUTH_DELETE_USER}};
    START_NEXT(there);
    RUN(answers, "deleteUser -c C -u shop");
    canned_stop(&next);
    assert_int_equal(exit_code, 0);
}

/* The first master has confirmed the offset alone, and dies before its replica has it. */
static void scale_gives_a_new_master_the_offsets_of_stopped_groups(void **state)
{
#define WITH_OLD "{'brokerAddrTable':{'b0':{'brokerAddrs':{0:'%s'},'brokerName':'b0','cluster':'C'},%s"
#define NEW_QUEUE                                                                                                      \
    {REQ_QUERY_CONSUMER_OFFSET, .response = RESP_QUERY_NOT_FOUND}, {REQ_GET_MIN_OFFSET, .fields = "offset=0"},         \
        {REQ_UPDATE_CONSUMER_OFFSET}, {REQ_GET_ALL_MESSAGE_REQUEST_MODE},                                              \
    {                                                                                                                  \
        REQ_GET_TOPIC_CONFIG, .response = RESP_TOPIC_NOT_EXIST                                                         \
    }
    static const struct canned_answer has_topic[] = {{REQ_GET_TOPIC_CONFIG, TOPIC("")},
                                                     {REQ_QUERY_TOPIC_CONSUME_BY_WHO, .body = "{'groupList':['shop']}"},
                                                     {REQ_GET_TOPIC_STATS_INFO},
                                                     {REQ_GET_CONSUME_STATS},
                                                     {REQ_COUNT_REMAINS, .response = RESP_REQUEST_CODE_NOT_SUPPORTED},
                                                     {REQ_GET_ALL_MESSAGE_REQUEST_MODE},
                                                     {REQ_GET_ALL_SUBSCRIPTIONGROUP_CONFIG},
                                                     {REQ_QUERY_CONSUMER_OFFSET, .fields = "offset=5"}};
    static const struct canned_answer there[] = {ELECTED, NEW_QUEUE, {REQ_UPDATE_AND_CREATE_TOPIC}};
    static char lists[2][500];
    static const struct canned_answer answers[] = {{REQ_GET_BROKER_CLUSTER_INFO, .times = 2, .body = lists[0]},
                                                   {REQ_GET_BROKER_CLUSTER_INFO, .body = lists[1]},
                                                   ELECTED,
                                                   NEW_QUEUE,
                                                   {REQ_GET_ALL_SUBSCRIPTIONGROUP_CONFIG},
                                                   {REQ_UPDATE_AND_CREATE_TOPIC, .times = 1},
                                                   {REQ_UPDATE_AND_CREATE_TOPIC, CHANGED}};
    struct canned_server old;
    START_NEXT(there);
    canned_start(&old, has_topic, sizeof has_topic / sizeof has_topic[0]);
    snprintf(lists[0], sizeof lists[0], WITH_OLD, old.address, strstr(before, "'b1'"));
    snprintf(lists[1], sizeof lists[1], WITH_OLD, old.address, strstr(after, "'b1'"));
    RUN(answers, "scale T --brokers b1 -w 0");
    canned_stop(&old);
    buf_free(&old.asked);
    const char *seen = canned_stop(&next), *commit = strstr(seen, "commitOffset=0");
    has(asked, "commitOffset=0");
    assert_non_null(commit);
    assert_true(commit < strstr(seen, "writeQueueNums=1"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_change_follows_the_new_master),
        cmocka_unit_test(a_change_that_a_hanging_broker_holds_is_no_success),
        cmocka_unit_test(with_fixed_roles_the_refusal_stands),
        cmocka_unit_test(attributes_that_the_first_attempt_has_changed_are_no_error),
        cmocka_unit_test(an_attribute_that_the_first_attempt_has_deleted_from_a_group_is_no_error),
        cmocka_unit_test(another_refusal_says_that_the_first_attempt_may_count),
        cmocka_unit_test(a_busy_broker_gets_the_whole_timeout),
        cmocka_unit_test(scale_gives_a_new_master_the_offsets_of_stopped_groups),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
