/* Commands that restart, add and remove machines do nothing while one more missing machine would stop the cluster. */
#include "client/admin/versions.h"
#include "unit/admin/run_admin.h"

#define GROUP                                                                                                          \
    {REQ_GET_KVLIST_BY_NAMESPACE, .response = RESP_QUERY_NOT_FOUND},                                                   \
        {REQ_GET_BROKER_CLUSTER_INFO,                                                                                  \
         .body =                                                                                                       \
             "{'brokerAddrTable':{'b1':{'brokerAddrs':{0:'HERE',1:'127.0.0.2:1'},'brokerName':'b1','cluster':'C'}},"   \
             "'clusterAddrTable':{'C':['b1']}}"},                                                                      \
    {                                                                                                                  \
        REQ_CONTROLLER_GET_METADATA_INFO, .fields = "controllerLeaderAddress=HERE"                                     \
    }
#define COPY(id, address, alive) "{'brokerName':'b1','brokerId':" id ",'brokerAddress':'" address "','alive':" alive "}"

/* It has just started: clients that ask it find only some of the queues. */
static void a_name_server_that_lacks_brokers_stops_a_rolling_restart(void **state)
{
    static const struct canned_answer less[] = {
        {REQ_GET_BROKER_CLUSTER_INFO, .body = "{'brokerAddrTable':{'b1':{'brokerAddrs':{0:'HERE'},'brokerName':'b1',"
                                              "'cluster':'C'}},'clusterAddrTable':{'C':['b1']}}"}};
    struct canned_server second;
    char config[200];
    canned_start(&second, less, 1);
    snprintf(config, sizeof config, "controllerAddr=HERE\nnamesrvAddr=HERE;%s\n", second.address);
    const struct canned_answer answers[] = {
        GROUP,
        {REQ_GET_BROKER_CONFIG, .body = config},
        {REQ_CONTROLLER_GET_SYNC_STATE_DATA,
         .body = "{'replicasInfoTable':{'b1':{'masterBrokerId':1,'masterAddress':'HERE','inSyncReplicas':[" COPY(
             "1", "HERE", "true") "," COPY("2", "127.0.0.2:1", "true") "],'notInSyncReplicas':[]}}}"}};
    RUN(answers, "rollingRestart -w 0 -t 1");
    canned_stop(&second);
    buf_free(&second.asked);
    assert_int_equal(exit_code, 1);
    has(printed, "knows 1 of 2 brokers");
}

static void a_machine_is_removed_only_while_the_others_run(void **state)
{
    static const struct canned_answer answers[] = {
        GROUP,
        {REQ_GET_BROKER_CONFIG,
         .body = "controllerAddr=HERE\nminInSyncReplicas=3\nnamesrvAddr=HERE;127.0.0.2:1;127.0.0.3:1;127.0.0.4:1\n"},
        {REQ_CONTROLLER_GET_SYNC_STATE_DATA,
         .body = "{'replicasInfoTable':{'b1':{'masterBrokerId':1,'masterAddress':'HERE','inSyncReplicas':[" COPY(
             "1", "HERE", "true") "],'notInSyncReplicas':[" COPY("2", "127.0.0.2:1",
                                                                 "false") "," COPY("4", "127.0.0.4:1", "false") "]}}}"},
        {REQ_CLEAN_BROKER_DATA},
        {REQ_UPDATE_BROKER_CONFIG}};
    RUN(answers, "removeMachine -m 127.0.0.4:1 -w 0 -t 1");
    assert_int_equal(exit_code, 1);
    has(printed, "127.0.0.2:1 of b1 is not running: start it");
    assert_int_equal(count(asked, "brokerControllerIdsToClean="), 0);
}

/* The others do not open an empty group without its machine, so it must get no message while they restart. */
static void the_group_of_a_machine_that_leaves_ends_if_it_is_empty(void **state)
{
    static const struct {
        const char *state, *silent; /* the address of a replica that does not respond */
        int ends, closed;
    } cases[] = {{"{'masterCommitLogMaxOffset':0,'haConnectionInfo':[]}", "127.0.0.4:1", 1, 1},
                 {"{'masterCommitLogMaxOffset':0,'haConnectionInfo':[]}", "127.0.0.2:1", 1, 0}, /* it would stay open */
                 {"{'masterCommitLogMaxOffset':7,'haConnectionInfo':[]}", "127.0.0.4:1", 0, 0}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char brokers[200];
        snprintf(brokers, sizeof brokers,
                 "{'brokerAddrTable':{'b1':{'brokerAddrs':{0:'HERE',1:'%s'},'brokerName':'b1','cluster':'C'}},"
                 "'clusterAddrTable':{'C':['b1']}}",
                 cases[i].silent);
        const struct canned_answer answers[] = {
            {REQ_GET_BROKER_CLUSTER_INFO, .body = brokers},
            GROUP,
            {REQ_GET_BROKER_CONFIG,
             .body = "controllerAddr=HERE\nminInSyncReplicas=2\nbrokerElectionPriority=1\nbrokerPermission=6\n"
                     "namesrvAddr=HERE;127.0.0.2:1;127.0.0.3:1;127.0.0.4:1\n"},
            {REQ_CONTROLLER_GET_SYNC_STATE_DATA,
             .body = "{'replicasInfoTable':{'b1':{'masterBrokerId':1,'masterAddress':'HERE','inSyncReplicas':[" COPY(
                 "1", "HERE", "true") "],'notInSyncReplicas':[" COPY("4", "127.0.0.4:1", "false") "]}}}"},
            {REQ_GET_BROKER_HA_STATUS, .body = cases[i].state},
            {REQ_WIPE_WRITE_PERM_OF_BROKER, .fields = "wipeTopicCount=1"},
            {REQ_CLEAN_BROKER_DATA},
            {REQ_UPDATE_BROKER_CONFIG}};
        RUN(answers, "removeMachine -m 127.0.0.4:1 -w 0 -t 1");
        assert_int_equal(exit_code, 1); /* nobody else answers */
        assert_int_equal(count(printed, "b1 has no messages, so it ends"), cases[i].ends);
        assert_int_equal(count(asked, "brokerPermission=4"), cases[i].closed);
        assert_int_equal(count(asked, "startAcceptSendRequestTimeStamp=253402214400000"), cases[i].ends);
    }
}

/* A machine that joins was started, given up, and started again with an empty directory: nobody else has its group. */
static void a_group_whose_only_machine_begins_again_is_not_lost(void **state)
{
    static const char *const lines[] = {"cleanGoneBrokers", "addMachine -m 127.0.0.9:1 -t 1"};
    static const struct canned_answer answers[] = {
        {REQ_GET_BROKER_CLUSTER_INFO,
         .body =
             "{'brokerAddrTable':{'b0':{'brokerAddrs':{0:'HERE'},'brokerName':'b0','cluster':'C'},"
             "'b1':{'brokerAddrs':{0:'HERE'},'brokerName':'b1','cluster':'C'}},'clusterAddrTable':{'C':['b0','b1']}}"},
        {REQ_CONTROLLER_GET_METADATA_INFO, .fields = "controllerLeaderAddress=HERE"},
        {REQ_GET_KVLIST_BY_NAMESPACE, .response = RESP_QUERY_NOT_FOUND},
        {REQ_GET_BROKER_CONFIG, .body = "controllerAddr=HERE\nnamesrvAddr=HERE;127.0.0.2:1;127.0.0.3:1\n"},
        {REQ_CONTROLLER_GET_SYNC_STATE_DATA, "b0",
         .body = "{'replicasInfoTable':{'b0':{'inSyncReplicas':[" COPY(
             "1", "HERE", "false") "],'notInSyncReplicas':[" COPY("2", "HERE", "true") "]}}}"},
        {REQ_CONTROLLER_GET_SYNC_STATE_DATA,
         .body = "{'replicasInfoTable':{'b1':{'masterBrokerId':1,'masterAddress':'HERE','inSyncReplicas':[" COPY(
             "1", "HERE", "true") "],'notInSyncReplicas':[]}}}"},
        {REQ_CLEAN_BROKER_DATA}};
    RUN(answers, lines[0]);
    has(printed, "b0: forgot broker 1");
    has(asked, "brokerControllerIdsToClean=1");
    RUN(answers, lines[1]); /* that group has no master who could tell the list of machines */
    has(printed, "127.0.0.9:1 joins");
}

/* As after the death of a machine whose controller led. */
#define NO_LEADER                                                                                                      \
    {                                                                                                                  \
        REQ_CONTROLLER_GET_METADATA_INFO, .times = 3                                                                   \
    }
#define TWO_COPIES                                                                                                     \
    {REQ_GET_BROKER_CONFIG, .body = "controllerAddr=HERE\nnamesrvAddr=HERE\n"},                                        \
    {                                                                                                                  \
        REQ_CONTROLLER_GET_SYNC_STATE_DATA,                                                                            \
            .body = "{'replicasInfoTable':{'b1':{'masterBrokerId':1,'masterAddress':'HERE','inSyncReplicas':[" COPY(   \
                "1", "HERE", "true") "," COPY("2", "127.0.0.2:1", "true") "],'notInSyncReplicas':[]}}}"                \
    }

static void commands_wait_while_the_controllers_elect_a_leader(void **state)
{
    static const struct {
        const char *command, *printed;
    } lines[] = {{"rollingRestart -w 0 -t 1", "no canned answer"}, /* to the election of another master */
                 {"switchMaster -b b1", "no canned answer"},
                 {"removeMachine -m 127.0.0.4:1 -t 1", "127.0.0.4:1 is not in --peers"},
                 {"cleanGoneBrokers", "there is no broker to forget"}};
    static const struct canned_answer answers[] = {NO_LEADER, GROUP, TWO_COPIES};
    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        RUN(answers, lines[i].command);
        has(printed, lines[i].printed);
    }
}

static void an_upgrade_that_would_fail_does_not_begin(void **state)
{
    static const struct {
        const char *config, *options, *printed;
    } lines[] = {
        {"", "", "it has no users, so this release starts there only with openTo"},
        {"", "--check false", "--check has failed for 2 of 2 machines"},
        {"openTo=any\n", "--check false", "--check has failed"},
        {"", "--check true", NULL},
        {"openTo=any\n", "", NULL},
    };
    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        char config[200], command[200];
        snprintf(config, sizeof config, "controllerAddr=HERE\nnamesrvAddr=HERE\nadministrationFromAnywhere=false\n%s",
                 lines[i].config);
        snprintf(command, sizeof command, "rollingRestart -w 0 -t 1 %s", lines[i].options);
        const struct canned_answer answers[] = {{REQ_GET_BROKER_CONFIG, .body = config}, GROUP, TWO_COPIES};
        RUN(answers, command);
        assert_int_equal(exit_code, 1);
        has(printed, lines[i].printed ? lines[i].printed : "stopped after 0 of 2 machines");
        assert_int_equal(count(printed, "no server was stopped"), lines[i].printed != NULL);
    }
}

static void a_rolling_upgrade_skips_no_release(void **state)
{
    static const struct {
        const char *info;
        bool stops;
    } cases[] = {{"{'table':{'crocketVersion':'0.5.0'}}", true},
                 {"{'table':{'crocketVersion':'" OLDEST_PEER_RELEASE "'}}", false},
                 {"{'table':{'crocketVersion':'0.100.0'}}", false},
                 {"{'table':{}}", false}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct canned_answer answers[] = {
            {REQ_GET_BROKER_RUNTIME_INFO, .body = cases[i].info}, GROUP, TWO_COPIES};
        RUN(answers, "rollingRestart -w 0 -t 1 --check true");
        has(printed, cases[i].stops ? "runs Crocket 0.5.0" : "stopped after 0 of 2 machines");
        assert_int_equal(count(printed, "no server was stopped"), cases[i].stops);
    }
}

/* The controller knows a replica's state from its heartbeats, which may be older than its entry in the in-sync set. */
static void a_switch_waits_for_a_replica_that_has_just_joined(void **state)
{
    static const struct canned_answer answers[] = {
        GROUP, TWO_COPIES, {REQ_CONTROLLER_ELECT_MASTER, .times = 2, .response = RESP_CONTROLLER_ELECT_MASTER_FAILED}};
    RUN(answers, "switchMaster -b b1 -i 2");
    assert_int_equal(count(asked, "designateElect=true"), 3);
}

static void a_group_without_master_tells_how_to_get_one(void **state)
{
    static const struct canned_answer answers[] = {
        GROUP,
        {REQ_GET_BROKER_CONFIG, .body = "enableControllerMode=true\ncontrollerAddr=HERE\n"},
        {REQ_CONTROLLER_GET_SYNC_STATE_DATA,
         .body = "{'replicasInfoTable':{'b1':{'inSyncReplicas':[],'notInSyncReplicas':[" COPY(
             "1", "127.0.0.2:1", "false") "," COPY("2", "HERE", "true") "]}}}"}};
    RUN(answers, "switchMaster -b b1");
    assert_int_equal(exit_code, 1);
    has(printed, "b1 has no master: it waits for a broker that may have more messages");
    has(printed, " -c C -bn b1 -b 2\n");
}

/* Without it the user would be missing in that group for ever. */
static void a_change_waits_for_a_group_without_master(void **state)
{
#define GROUPS(id)                                                                                                     \
    "{'brokerAddrTable':{'b1':{'brokerAddrs':{0:'HERE'},'brokerName':'b1','cluster':'C'},'b2':{'brokerAddrs':{" id     \
    ":'HERE'},'brokerName':'b2','cluster':'C'}},'clusterAddrTable':{'C':['b1','b2']}}"
    static const struct canned_answer answers[] = {{REQ_GET_BROKER_CLUSTER_INFO, .times = 4, .body = GROUPS("2")},
                                                   {REQ_GET_BROKER_CLUSTER_INFO, .body = GROUPS("0")},
                                                   {REQ_GET_BROKER_CONFIG, .body = "enableControllerMode=true\n"},
                                                   {REQ_AUTH_CREATE_USER}};
    RUN(answers, "createUser -c C -u late -p x");
    assert_int_equal(exit_code, 0);
    has(printed, "b2 has no master: waiting");
    assert_int_equal(count(asked, "username=late"), 2);
}

/* With fixed roles a slave stays one. */
static void a_change_does_not_wait_for_a_slave_that_stays_one(void **state)
{
    static const struct canned_answer answers[] = {{REQ_GET_BROKER_CLUSTER_INFO, .body = GROUPS("2")},
                                                   {REQ_GET_BROKER_CONFIG, .body = "enableControllerMode=false\n"},
                                                   {REQ_AUTH_CREATE_USER}};
    RUN(answers, "createUser -c C -u late -p x");
    assert_int_equal(exit_code, 1);
    has(printed, "every broker: b2 has no master");
    assert_null(strstr(printed, "waiting"));
    assert_int_equal(count(asked, "username=late"), 1);
}

/* A machine restarts with the brokers of all groups, also with -b. */
static void a_dry_run_lists_all_masters_of_the_machines_that_restart(void **state)
{
    static const struct canned_answer answers[] = {
        {REQ_GET_BROKER_CLUSTER_INFO,
         .body = "{'brokerAddrTable':{'b0':{'brokerAddrs':{0:'HERE'},'brokerName':'b0','cluster':'C'},"
                 "'b1':{'brokerAddrs':{0:'HERE',1:'127.0.0.2:1'},'brokerName':'b1','cluster':'C'}},"
                 "'clusterAddrTable':{'C':['b0','b1']}}"},
        {REQ_CONTROLLER_GET_METADATA_INFO, .fields = "controllerLeaderAddress=HERE"},
        {REQ_GET_BROKER_CONFIG, .body = "controllerAddr=HERE\nnamesrvAddr=HERE\n"},
        {REQ_CONTROLLER_GET_SYNC_STATE_DATA, "b0",
         .body = "{'replicasInfoTable':{'b0':{'masterBrokerId':1,'masterAddress':'HERE','inSyncReplicas':[" COPY(
             "1", "HERE", "true") "," COPY("2", "127.0.0.2:1", "true") "],'notInSyncReplicas':[]}}}"},
        {REQ_CONTROLLER_GET_SYNC_STATE_DATA,
         .body = "{'replicasInfoTable':{'b1':{'masterBrokerId':1,'masterAddress':'HERE','inSyncReplicas':[" COPY(
             "1", "HERE", "true") "," COPY("2", "127.0.0.2:1", "true") "],'notInSyncReplicas':[]}}}"}};
    RUN(answers, "rollingRestart -b b0 --dry-run");
    assert_int_equal(exit_code, 0);
    has(printed, "master of b0");
    has(printed, "master of b1");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_name_server_that_lacks_brokers_stops_a_rolling_restart),
                                       cmocka_unit_test(an_upgrade_that_would_fail_does_not_begin),
                                       cmocka_unit_test(a_rolling_upgrade_skips_no_release),
                                       cmocka_unit_test(a_dry_run_lists_all_masters_of_the_machines_that_restart),
                                       cmocka_unit_test(a_machine_is_removed_only_while_the_others_run),
                                       cmocka_unit_test(the_group_of_a_machine_that_leaves_ends_if_it_is_empty),
                                       cmocka_unit_test(a_group_whose_only_machine_begins_again_is_not_lost),
                                       cmocka_unit_test(a_switch_waits_for_a_replica_that_has_just_joined),
                                       cmocka_unit_test(a_group_without_master_tells_how_to_get_one),
                                       cmocka_unit_test(a_change_waits_for_a_group_without_master),
                                       cmocka_unit_test(a_change_does_not_wait_for_a_slave_that_stays_one),
                                       cmocka_unit_test(commands_wait_while_the_controllers_elect_a_leader)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
