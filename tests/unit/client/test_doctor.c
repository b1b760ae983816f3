/* What the doctor says of brokers that name servers have no more, and of groups, with canned servers. */
#include "client/admin/doctor/doctor.h"
#include "client/admin/versions.h"
#include "model/pace.h"
#include "os/clock.h"
#include "unit/canned_server.h"
#include "unit/patience.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

/* A name server, and the master of the group "alive" at the same address. */
#define ALIVE                                                                                                          \
    {REQ_GET_BROKER_CLUSTER_INFO, .body = "{'brokerAddrTable':{'alive':{'brokerAddrs':{0:'HERE'},'brokerName':"        \
                                          "'alive','cluster':'C'}},'clusterAddrTable':{'C':['alive']}}"},              \
        {REQ_GET_BROKER_RUNTIME_INFO, .body = "{'table':{}}"},                                                         \
    {                                                                                                                  \
        REQ_GET_BROKER_HA_STATUS, .body = "{'inSyncSlaveNums':0,'haConnectionInfo':[]}"                                \
    }
#define NOBODY                                                                                                         \
    {                                                                                                                  \
        REQ_GET_BROKER_CLUSTER_INFO, .body = "{'brokerAddrTable':{},'clusterAddrTable':{}}"                            \
    }
#define GONE(brokers)                                                                                                  \
    {                                                                                                                  \
        REQ_GET_GONE_BROKERS, .body = "{'brokers':[" brokers "]}"                                                      \
    }
#define BROKER(name, address, id, ms)                                                                                  \
    "{'brokerName':'" name "','brokerAddr':'" address "','brokerId':" id ",'goneForMs':" ms "}"

static char said[4096];
static int (*look)(struct rmq_client *c, struct findings *out, struct err *err) = rmq_doctor_once;

/* A line for each finding: its kind, what it says and what to do. other: of a second name server, or NULL. */
static const char *doctor(const struct canned_answer *answers, size_t count, const struct canned_answer *other,
                          size_t other_count)
{
    struct canned_server servers[2];
    struct rmq_client client;
    struct findings found;
    struct err err;
    char addresses[160];
    size_t n = 0;
    canned_start(&servers[0], answers, count);
    canned_start(&servers[1], other, other_count);
    snprintf(addresses, sizeof addresses, "%s%s%s", servers[0].address, other ? ";" : "",
             other ? servers[1].address : "");
    assert_int_equal(rmq_init(&client, addresses, PATIENCE_MS, &err), 0);
    assert_int_equal(look(&client, &found, &err), 0);
    said[0] = '\0';
    for (size_t i = 0; i < found.count; i++)
        n += (size_t)snprintf(said + n, sizeof said - n, "%d %.*s: %.*s\n", trouble_info[found.items[i].trouble].kind,
                              STR_ARG(found.items[i].text), STR_ARG(found.items[i].mend));
    rmq_free(&client);
    for (int i = 0; i < 2; i++) {
        canned_stop(&servers[i]);
        buf_free(&servers[i].asked);
    }
    return said;
}
#define DOCTOR(answers)         doctor(answers, sizeof answers / sizeof answers[0], NULL, 0)
#define DOCTOR_OF(first, other) doctor(first, sizeof first / sizeof first[0], other, sizeof other / sizeof other[0])

static void a_dead_broker_is_told(void **state)
{
    static const struct canned_answer answers[] = {
        ALIVE, GONE(BROKER("alive", "10.0.0.2:1", "1", "119999") "," BROKER("dead", "10.0.0.3:1", "0", "11000000"))};
    assert_string_equal(
        DOCTOR(answers),
        "0 the broker dead at 10.0.0.3:1 has been gone for 3 h, without a clean shutdown: "
        "Start the broker. If it is permanently lost, so are its messages: crocket admin cleanGoneBrokers -m HOST\n"
        "1 the broker alive at 10.0.0.2:1 has been gone for 119 s, without a clean shutdown: "
        "Start the broker. If it is permanently lost: crocket admin cleanGoneBrokers -m HOST\n");
}

static void the_only_broker_has_died(void **state)
{
    static const struct canned_answer nobody[] = {NOBODY},
                                      one[] = {NOBODY, GONE(BROKER("dead", "10.0.0.3:1", "0", "259000000"))};
    assert_string_equal(DOCTOR(nobody), /* a name server of Java's, or an older one */
                        "0 no broker is registered: Start a broker with -n and the addresses of the name servers\n");
    DOCTOR(one);
    assert_non_null(strstr(said, "0 the broker dead at 10.0.0.3:1 has been gone for 2 d, without"));
    assert_null(strstr(said, "no broker is registered"));
}

static void a_broker_that_another_name_server_has_is_not_gone(void **state)
{
    static const struct canned_answer java[] = {ALIVE},
                                      first[] = {ALIVE, GONE(BROKER("alive", "10.0.0.2:1", "0", "1000") "," BROKER(
                                                            "dead", "10.0.0.3:1", "0", "90000"))},
                                      second[] = {ALIVE, GONE(BROKER("dead", "10.0.0.3:1", "0", "30000"))};
    assert_string_equal(DOCTOR(java), "");
    DOCTOR_OF(first, second); /* the second one lost it a minute later */
    assert_null(strstr(said, "10.0.0.2:1"));
    assert_non_null(strstr(said, "dead at 10.0.0.3:1 has been gone for 30 s"));
    assert_null(strstr(said, "for 90 s"));
}

static void what_is_known_of_a_group_is_told_once(void **state)
{
    static const struct canned_answer copies[] = {ALIVE,
                                                  {REQ_GET_BROKER_CONFIG, .body = "minInSyncReplicas=2\n"},
                                                  GONE(BROKER("alive", "10.0.0.2:1", "1", "1000"))};
    static const struct canned_answer controllers[] = {
        ALIVE,
        {REQ_GET_BROKER_CONFIG, .body = "enableControllerMode=true\ncontrollerAddr=HERE\n"},
        {REQ_CONTROLLER_GET_METADATA_INFO, .fields = "controllerLeaderAddress=HERE peers=HERE"},
        {REQ_CONTROLLER_GET_SYNC_STATE_DATA,
         .body = "{'replicasInfoTable':{'alive':{'masterBrokerId':1,'inSyncReplicas':["
                 "{'brokerName':'alive','brokerId':1,'brokerAddress':'HERE','alive':true}],'notInSyncReplicas':["
                 "{'brokerName':'alive','brokerId':2,'brokerAddress':'10.0.0.2:1','alive':false}]}}}"},
        GONE(BROKER("alive", "10.0.0.2:1", "2", "1000"))};
    DOCTOR(copies);
    assert_non_null(strstr(said, "refuses messages: 1 of 2 required replicas are in sync"));
    assert_null(strstr(said, "has been gone"));
    DOCTOR(controllers);
    assert_non_null(strstr(said, "replicas on 10.0.0.2 are gone: alive"));
    assert_null(strstr(said, "has been gone"));
}

/* Nobody listens on port 1. A port that is switched off cannot be closed. */
static void a_closed_port_of_some_clients_is_told(void **state)
{
    static const struct canned_answer closed[] = {ALIVE,
                                                  {REQ_GET_BROKER_CONFIG, .body = "listenPort=3\ngrpcServerPort=1\n"}},
                                      off[] = {ALIVE, {REQ_GET_BROKER_CONFIG, .body = "grpcServerPort=-1\n"}};
    DOCTOR(closed);
    assert_non_null(strstr(said, "gRPC clients cannot connect to the broker alive at 127.0.0.1:1: "));
    assert_non_null(strstr(said, "clients with sendMessageWithVIPChannel=true cannot send to the broker alive at"));
    assert_string_equal(DOCTOR(off), "");
}

/* Its master and slave both run, here at one address. */
static void replicas_that_cannot_copy_say_why(void **state)
{
#define PAIR                                                                                                           \
    {                                                                                                                  \
        REQ_GET_BROKER_CLUSTER_INFO, .body =                                                                           \
                                         "{'brokerAddrTable':{'alive':{'brokerAddrs':{0:'HERE',1:'HERE'},"             \
                                         "'brokerName':'alive','cluster':'C'}},'clusterAddrTable':{'C':['alive']}}"    \
    }
#define NO_COPIES                                                                                                      \
    {REQ_GET_BROKER_HA_STATUS, .body = "{'inSyncSlaveNums':0,'haConnectionInfo':[]}"},                                 \
    {                                                                                                                  \
        REQ_GET_BROKER_CONFIG, .body = "minInSyncReplicas=2\n"                                                         \
    }
    static const struct canned_answer closed[] = {PAIR,
                                                  NO_COPIES,
                                                  {REQ_GET_BROKER_RUNTIME_INFO, .times = 1,
                                                   .body =
                                                       "{'table':{'trouble.replica-port':'no way to 10.0.0.2:10912',"
                                                       "'trouble.of-a-later-release':'x'}}"},
                                                  {REQ_GET_BROKER_RUNTIME_INFO, .body = "{'table':{}}"}},
                                      gone[] = {ALIVE, NO_COPIES};
    DOCTOR(closed);
    assert_non_null(strstr(said, "refuses messages: 1 of 2 required replicas are in sync, though enough are running"));
    assert_non_null(
        strstr(said, "cannot reach the replication port of its master: no way to 10.0.0.2:10912: Open this"));
    assert_null(strstr(said, "Start"));
    assert_null(strstr(said, "lower minInSyncReplicas"));
    DOCTOR(gone);
    assert_non_null(strstr(said, "Start the missing replicas"));
}

static void a_master_that_has_stepped_aside_lacks_no_replicas(void **state)
{
    static const struct canned_answer former[] = {
        {REQ_GET_BROKER_HA_STATUS, .body = "{'inSyncSlaveNums':0,'haConnectionInfo':[],'master':false}"},
        PAIR,
        NO_COPIES,
        {REQ_GET_BROKER_RUNTIME_INFO, .body = "{'table':{}}"}};
    assert_null(strstr(DOCTOR(former), "required replicas"));
}

static void a_broker_before_the_previous_release_is_told(void **state)
{
    static const struct canned_answer old[] = {{REQ_GET_BROKER_RUNTIME_INFO,
                                                .body = "{'table':{'crocketVersion':'0.5.0'}}"},
                                               ALIVE},
                                      previous[] = {{REQ_GET_BROKER_RUNTIME_INFO,
                                                     .body = "{'table':{'crocketVersion':'" OLDEST_PEER_RELEASE "'}}"},
                                                    ALIVE};
    assert_non_null(strstr(DOCTOR(old), "runs Crocket 0.5.0, but"));
    assert_null(strstr(DOCTOR(previous), "runs Crocket"));
}

static void a_slow_broker_is_told_with_the_part_to_look_at(void **state)
{
    static const struct {
        const char *slow, *look_at;
        int part;
    } cases[] = {
        {"it takes 210 ms to flush, usual is 2 ms", "Check its disk", PACE_FLUSH},
        {"it takes 210 ms to copy messages to its quickest replica, usual is 2 ms", "its replication port", PACE_COPY},
        {"it takes 210 ms to get an answer from the controllers, usual is 2 ms", "Check its network card",
         PACE_ANSWER}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char body[400];
        snprintf(
            body, sizeof body,
            "{'replicasInfoTable':{'alive':{'masterBrokerId':1,'inSyncReplicas':[{'brokerName':'alive',"
            "'brokerId':1,'brokerAddress':'HERE','alive':true,'slow':'%s','slowPart':%d}],'notInSyncReplicas':[]}}}",
            cases[i].slow, cases[i].part);
        const struct canned_answer answers[] = {
            ALIVE,
            {REQ_GET_BROKER_CONFIG, .body = "enableControllerMode=true\ncontrollerAddr=HERE\n"},
            {REQ_CONTROLLER_GET_METADATA_INFO, .fields = "controllerLeaderAddress=HERE peers=HERE"},
            {REQ_CONTROLLER_GET_SYNC_STATE_DATA, .body = body}};
        DOCTOR(answers);
        assert_non_null(strstr(said, cases[i].slow));
        assert_non_null(strstr(said, cases[i].look_at));
    }
}

/* A new master accepts sends for a moment without its replicas, and a replica has 30 s to catch up. */
static void a_group_that_cannot_fail_over_yet_is_not_healthy(void **state)
{
#define MASTER_IN_SYNC "{'brokerName':'alive','brokerId':1,'brokerAddress':'HERE','alive':true}"
#define OTHER_REPLICA  "{'brokerName':'alive','brokerId':2,'brokerAddress':'HERE','alive':true,'lacksForMs':900}"
    static const struct {
        int needed;
        const char *in_sync, *others;
        bool is_told;
    } cases[] = {{2, MASTER_IN_SYNC, "", true},
                 {1, MASTER_IN_SYNC, OTHER_REPLICA, true},
                 {1, MASTER_IN_SYNC, "", false},
                 {2, MASTER_IN_SYNC "," OTHER_REPLICA, OTHER_REPLICA, false}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char config[100], body[600];
        snprintf(config, sizeof config, "enableControllerMode=true\ncontrollerAddr=HERE\nminInSyncReplicas=%d\n",
                 cases[i].needed);
        snprintf(body, sizeof body,
                 "{'replicasInfoTable':{'alive':{'masterBrokerId':1,'masterAddress':'HERE','inSyncReplicas':[%s],"
                 "'notInSyncReplicas':[%s]}}}",
                 cases[i].in_sync, cases[i].others);
        const struct canned_answer answers[] = {
            {REQ_GET_BROKER_HA_STATUS, .body = "{'inSyncSlaveNums':0,'haConnectionInfo':[],'awaitsReplicas':true}"},
            ALIVE,
            {REQ_GET_BROKER_CONFIG, .body = config},
            {REQ_CONTROLLER_GET_METADATA_INFO, .fields = "controllerLeaderAddress=HERE peers=HERE"},
            {REQ_CONTROLLER_GET_SYNC_STATE_DATA, .body = body}};
        assert_string_equal(
            DOCTOR(answers),
            !cases[i].is_told
                ? ""
                : "2 the replica group alive cannot fail over yet: too few of its replicas are in sync: "
                  "After a start or a failover, replicas need a few seconds to catch up. Do not stop any machine of the "
                  "replica group until then\n");
    }
}

static void what_is_over_in_a_second_is_no_trouble(void **state)
{
    static const struct canned_answer passes[] = {ALIVE,
                                                  {REQ_GET_BROKER_CONFIG, .times = 1, .body = "minInSyncReplicas=2\n"}},
                                      stays[] = {ALIVE, {REQ_GET_BROKER_CONFIG, .body = "minInSyncReplicas=2\n"}};
    look = rmq_doctor;
    assert_string_equal(DOCTOR(passes), "");
    DOCTOR(stays);
    look = rmq_doctor_once;
    assert_non_null(strstr(said, "1 of 2 required replicas are in sync"));
}

/* Port 1 is closed everywhere. */
static void a_closed_fast_port_is_told(void **state)
{
    static const struct canned_answer closed[] = {ALIVE, {REQ_GET_BROKER_CONFIG, .body = "listenPort=3\n"}};
    DOCTOR(closed);
    assert_non_null(strstr(said, "2 clients with sendMessageWithVIPChannel=true cannot send to the broker alive"));
    assert_non_null(strstr(said, "cannot connect to 127.0.0.1:1"));
}

static void silence_has_causes(void **state)
{
    static const struct canned_answer well[] = {ALIVE}, hangs[] = {{REQ_GET_BROKER_CLUSTER_INFO, .silent = true}},
                                      refuses[] = {{REQ_GET_BROKER_CLUSTER_INFO, .response = RESP_NO_PERMISSION,
                                                    .remark = "username cannot be null"}};
    DOCTOR_OF(well, hangs);
    assert_non_null(strstr(said, "accepts connections, but does not respond"));
    DOCTOR_OF(well, refuses);
    assert_non_null(strstr(said, "does not show its state to this user"));
    assert_null(strstr(said, "Start it"));
}

/* Most groups of a large cluster have consumed everything; the one that lags may be the last of them. */
static void a_group_that_lags_is_found_among_many(void **state)
{
    enum { MANY = 1000 };
    struct buf body = {0};
    buf_printf(&body, "{'consumeStatsList':[");
    for (int i = 0; i <= MANY; i++)
        buf_printf(&body,
                   "%s{'g%d':[{'offsetTable':{{'brokerName':'alive','queueId':0,'topic':'T'}:{'brokerOffset':5000,"
                   "'consumerOffset':%d}}}]}",
                   i ? "," : "", i, i < MANY ? 5000 : 1000);
    buf_printf(&body, "]}");
    buf_add_byte(&body, 0);
    const struct canned_answer answers[] = {ALIVE, {REQ_GET_BROKER_CONSUME_STATS, .body = (const char *)body.data}};
    assert_string_equal(DOCTOR(answers),
                        "2 the consumer group g1000 is 4000 messages behind, and has no connected consumer: "
                        "Start its consumers, or delete the group if you no longer need it\n");
    buf_free(&body);
}

static void what_a_group_will_not_get_is_told(void **state)
{
    static const struct canned_answer answers[] = {
        ALIVE,
        {REQ_GET_BROKER_CONSUME_STATS,
         .body = "{'consumeStatsList':[{'late':[{'offsetTable':{{'brokerName':'alive','queueId':0,'topic':'T'}:"
                 "{'brokerOffset':9,'consumerOffset':2,'expired':3}}}]},"
                 "{'early':[{'offsetTable':{{'brokerName':'alive','queueId':0,'topic':'T'}:"
                 "{'brokerOffset':9,'consumerOffset':14}}}]}]}"}};
    assert_string_equal(
        DOCTOR(answers),
        "1 3 messages expired before the consumer group late consumed them: Start its consumers, which continue at the "
        "oldest message that is left. Or delete the group: crocket delete group late\n"
        "1 the consumer group early will miss the next 5 messages of topic T: its offset is past the end of a queue: Reset the "
        "group to the end, which also skips the unread messages of the other queues: crocket reset group early --topic T --to end\n");
}

/* {0}: members of the queue's progress. */
#define ONE_GROUP(queue, more)                                                                                         \
    {                                                                                                                  \
        REQ_GET_BROKER_CONSUME_STATS, .body = "{'consumeStatsList':[{'shop':[{'offsetTable':{{'brokerName':'alive',"   \
                                              "'queueId':0,'topic':'T'}:{'brokerOffset':9,'consumerOffset':4" queue    \
                                              "}}}]}]" more "}"                                                        \
    }
#define CONSUMERS                                                                                                      \
    {                                                                                                                  \
        REQ_GET_CONSUMER_CONNECTION_LIST, .body = "{'connectionSet':[],'subscriptionTable':{}}"                        \
    }

/* A small shop never has thousands of messages; a large one has them all the time. */
static void the_age_of_the_oldest_message_counts(void **state)
{
    static const struct canned_answer young[] = {ALIVE, ONE_GROUP(",'waitsMs':500000", "")},
                                      old[] = {ALIVE, ONE_GROUP(",'waitsMs':700000", "")},
                                      behind[] = {ALIVE, ONE_GROUP(",'waitsMs':7200000", ""), CONSUMERS},
                                      expiring[] = {ALIVE, ONE_GROUP(",'waitsMs':7200000,'reservedMs':7200000", ""),
                                                    CONSUMERS};
    assert_string_equal(DOCTOR(young), "");
    DOCTOR(old);
    assert_non_null(strstr(said, "the consumer group shop is 5 messages behind, and has no connected consumer"));
    DOCTOR(behind);
    assert_non_null(strstr(said, "though it has consumers: the oldest message has waited for 2 h"));
    assert_non_null(strstr(said, "consumerStatus -g shop"));
    DOCTOR(expiring);
    assert_non_null(strstr(said, "1 messages that the consumer group shop has not consumed expire in 0 s"));
    static const struct canned_answer kept_until_read[] = {
        ALIVE, ONE_GROUP(",'waitsMs':7200000", ""), CONSUMERS, {REQ_GET_BROKER_CONFIG, .body = "fileReservedTime=2\n"}};
    DOCTOR(kept_until_read);
    assert_null(strstr(said, "expire in"));
}

#define ONLY_OFFSETS(group)                                                                                            \
    "{'" group                                                                                                         \
    "':[{'offsetTable':{{'brokerName':'alive','queueId':0,'topic':'U'}:{'brokerOffset':7,'consumerOffset':0,'waitsMs':700000}}}]}"

static void offsets_without_a_configuration_count_unless_the_group_was_deleted(void **state)
{
    static const struct canned_answer answers[] = {
        ALIVE, ONE_GROUP("", ",'unconfiguredStatsList':[" ONLY_OFFSETS("shop") "," ONLY_OFFSETS("former") "]")};
    DOCTOR(answers);
    assert_non_null(strstr(said, "the consumer group shop is 12 messages behind"));
    assert_null(strstr(said, "former"));
}

#define TREND(waits_ms, trend)                                                                                         \
    {                                                                                                                  \
        REQ_GET_BROKER_CONSUME_STATS,                                                                                  \
            .body = "{'consumeStatsList':[{'shop':[{'lagTrend':" trend ",'offsetTable':{{'brokerName':'alive',"        \
                    "'queueId':0,'topic':'T'}:{'brokerOffset':2948,'consumerOffset':900,'waitsMs':" waits_ms "}}}]}]}" \
    }
#define SLOW "{'ackTps':3.0,'growth':[420,410,430]}"

static void a_lag_that_keeps_growing_is_a_problem(void **state)
{
    static const struct canned_answer slow[] = {ALIVE, TREND("200000", SLOW), CONSUMERS},
                                      nobody[] = {ALIVE, TREND("200000", SLOW)};
    DOCTOR(slow);
    assert_non_null(
        strstr(said, "1 the lag of consumer group shop keeps growing: 2048 messages, up by 1260 in 3 minutes"));
    DOCTOR(nobody);
    assert_non_null(strstr(said, "1 the lag of consumer group shop keeps growing, and no consumer is connected"));
}

static void bursts_late_commits_and_pauses_are_no_growing_lag(void **state)
{
    static const struct canned_answer burst[] = {ALIVE, TREND("200000", "{'ackTps':3.0,'growth':[-180,-180,2400]}"),
                                                 CONSUMERS},
                                      young[] = {ALIVE, TREND("4000", SLOW), CONSUMERS},
                                      steady[] = {ALIVE, TREND("200000", "{'ackTps':1000.0,'growth':[420,410,430]}"),
                                                  CONSUMERS},
                                      paused[] = {
                                          ALIVE,
                                          TREND("200000", SLOW),
                                          CONSUMERS,
                                          {REQ_GET_SUBSCRIPTIONGROUP_CONFIG, .body = "{'consumeEnable':false}"}};
    assert_string_equal(DOCTOR(burst), "");
    assert_string_equal(DOCTOR(young), "");
    assert_string_equal(DOCTOR(steady), "");
    assert_string_equal(DOCTOR(paused), "");
}

#define HELD(acks, by) TREND("900000", "{'ackTps':" acks ",'heldBy':'" by "','growth':[420,410,430]}")

static void a_lag_that_comes_from_a_limit_is_a_note(void **state)
{
    static const struct canned_answer rate[] = {ALIVE, HELD("3.0", "consume.rate"), CONSUMERS},
                                      window[] = {ALIVE, HELD("3.0", "consume.window"), CONSUMERS},
                                      stuck[] = {ALIVE, HELD("0", "consume.window"), CONSUMERS};
    assert_non_null(strstr(DOCTOR(rate), "2048 messages behind because its consume.rate holds them back"));
    assert_true(!strstr(said, "growing") && !strstr(said, "has waited"));
    assert_non_null(strstr(DOCTOR(window), "its consume.window holds them back"));
    assert_null(strstr(said, "growing"));
    assert_non_null(strstr(DOCTOR(stuck), "its consume.window holds them back"));
    assert_non_null(strstr(said, "keeps growing"));
}

#define LIMITED(rate)                                                                                                  \
    ALIVE, TREND("1000", "{'ackTps':20.0,'heldBy':'consume.rate'}"), CONSUMERS,                                        \
    {                                                                                                                  \
        REQ_GET_SUBSCRIPTIONGROUP_CONFIG, .body = "{'attributes':{'consume.rate':'" rate "'}}"                         \
    }

static void a_limit_is_not_blamed_for_what_it_lets_pass_in_a_moment(void **state)
{
    static const struct canned_answer high[] = {LIMITED("10000/s")}, low[] = {LIMITED("10000/min")};
    assert_string_equal(DOCTOR(high), "");
    assert_non_null(strstr(DOCTOR(low), "because its consume.rate holds them back"));
}

/* The last messages were held back a moment ago. */
static void a_limit_without_a_lag_is_no_finding(void **state)
{
    static const struct canned_answer answers[] = {
        ALIVE,
        {REQ_GET_BROKER_CONSUME_STATS,
         .body =
             "{'consumeStatsList':[{'shop':[{'lagTrend':{'heldBy':'consume.rate'},'offsetTable':{{'brokerName':'alive',"
             "'queueId':0,'topic':'T'}:{'brokerOffset':900,'consumerOffset':900}}}]}]}"},
        CONSUMERS};
    assert_null(strstr(DOCTOR(answers), "consume.rate"));
}

static void new_dead_letters_are_told(void **state)
{
    static const struct canned_answer dead[] = {
        ALIVE, ONE_GROUP("", ",'newDeadLetters':[{'group':'shop','topic':'T','messages':2},"
                             "{'group':'shop','topic':'U','messages':1}]")};
    DOCTOR(dead);
    assert_non_null(strstr(said, "2 3 messages of consumer group shop became dead letters in the last hour"));
}

#define OVERDUE(group, kind) "{'group':'" group "','topic':'T','kind':" kind ",'messages':2,'bytes':2048},"

static void lapsed_groups_are_named_and_a_mirror_is_no_group_to_delete(void **state)
{
    static const struct canned_answer answers[] = {
        ALIVE, ONE_GROUP("", ",'overdue':[" OVERDUE("trial", "2") OVERDUE("old", "2")
                                 OVERDUE("CID_RMQ_SYS_MIRROR_TO_W", "0") "{'kind':9}]")};
    DOCTOR(answers);
    assert_non_null(strstr(said, "nothing is kept for them until they read again: old, trial"));
    assert_non_null(strstr(said, "the mirror CID_RMQ_SYS_MIRROR_TO_W holds 2.0 KiB"));
    assert_null(strstr(said, "delete group CID"));
}

static void only_random_names_are_summed_up(void **state)
{
    static const struct canned_answer answers[] = {
        ALIVE, ONE_GROUP("", ",'overdue':[" OVERDUE("shop-mail", "0") OVERDUE("shop-audit", "0")
                                 OVERDUE("shop-tax", "0") OVERDUE("shop-stock", "0") OVERDUE("shop-v2", "0")
                                     OVERDUE("job10231", "0") OVERDUE("job10232", "0") OVERDUE("job99107", "0")
                                         OVERDUE("job4711", "0") OVERDUE("job5a5a", "0") "{'kind':9}]")};
    DOCTOR(answers);
    assert_non_null(strstr(said, "5 consumer groups with names like job* have no members"));
    assert_null(strstr(said, "group job"));
    assert_null(strstr(said, "shop-*"));
    assert_non_null(strstr(said, "the consumer group shop-tax holds 2.0 KiB"));
}

static void a_broker_that_cannot_open_its_ports_says_why(void **state)
{
    static const struct canned_answer closed[] = {
        ALIVE,
        GONE("{'brokerName':'alive','brokerAddr':'10.0.0.2:1','brokerId':1,'goneForMs':5000,'trouble':'wrong name'}")};
    DOCTOR(closed);
    assert_non_null(strstr(said, "the broker alive at 10.0.0.2:1 runs, but cannot open its ports: wrong name"));
    assert_null(strstr(said, "Start the broker"));
}

/* It has one cause and one remedy, however many brokers there are. */
static void controllers_that_have_lost_their_state_are_told(void **state)
{
    static const struct canned_answer closed[] = {
        NOBODY,
        GONE("{'brokerName':'a','brokerAddr':'10.0.0.2:1','brokerId':1,'goneForMs':5000,'trouble':'10.0.0.2:9878 "
             "answered with code 2010: broker a has no id 1 here: it has to apply for one'},"
             "{'brokerName':'a','brokerAddr':'10.0.0.3:1','brokerId':2,'goneForMs':5000,'trouble':'10.0.0.2:9878 "
             "answered with code 2010: broker a has no id 2 here: it has to apply for one'}")};
    assert_string_equal(DOCTOR(closed),
                        "1 the controllers do not know the replica group a, so it cannot fail over: If the controllers "
                        "have lost their state, stop the brokers of the replica group, remove their brokerIdentity "
                        "files, and start the master first\n");
}

/* Each machine has a replica of each group. */
static void a_replaced_disk_is_one_line(void **state)
{
#define REPLACED(group)                                                                                                \
    "'" group "':{'masterBrokerId':1,'inSyncReplicas':[{'brokerName':'" group "','brokerId':1,'brokerAddress':'HERE'," \
    "'alive':true},{'brokerName':'" group "','brokerId':3,'brokerAddress':'10.0.0.2:1','alive':true}],"                \
    "'notInSyncReplicas':[{'brokerName':'" group "','brokerId':2,'brokerAddress':'10.0.0.2:1','alive':false}]}"
    static const struct canned_answer answers[] = {
        ALIVE,
        {REQ_GET_BROKER_CONFIG, .body = "enableControllerMode=true\ncontrollerAddr=HERE\n"},
        {REQ_CONTROLLER_GET_METADATA_INFO, .fields = "controllerLeaderAddress=HERE peers=HERE"},
        {REQ_CONTROLLER_GET_SYNC_STATE_DATA,
         .body = "{'replicasInfoTable':{" REPLACED("alive") "," REPLACED("other") "}}"}};
    assert_string_equal(
        DOCTOR(answers),
        "2 10.0.0.2 has lost its data, and its brokers run with new ids: alive, other: "
        "With --peers the old ids are removed once all replicas are in sync. Otherwise remove them: crocket admin cleanGoneBrokers -m HOST\n");
}

/* Nobody should delete it. */
static void a_paused_group_is_told_as_such(void **state)
{
    static const struct canned_answer answers[] = {
        ALIVE,
        {REQ_GET_BROKER_CONSUME_STATS,
         .body = "{'consumeStatsList':[{'g':[{'offsetTable':{{'brokerName':'alive','queueId':0,"
                 "'topic':'T'}:{'brokerOffset':5000,'consumerOffset':1000}}}]}]}"},
        {REQ_GET_SUBSCRIPTIONGROUP_CONFIG, .body = "{'groupName':'g','consumeEnable':false}"}};
    assert_string_equal(DOCTOR(answers),
                        "2 the consumer group g is paused (consumeEnable=false), and 4000 messages behind: "
                        "To resume it: crocket resume group g\n");
}

/* The broker itself accepts messages, so only the routes tell that no client sends any. */
static void a_broker_without_write_permission_is_told(void **state)
{
#define ROUTE(perm)                                                                                                    \
    {                                                                                                                  \
        REQ_GET_ROUTEINFO_BY_TOPIC, .body = "{'brokerDatas':[],'queueDatas':[{'brokerName':'alive','perm':" perm       \
                                            ",'readQueueNums':1,'writeQueueNums':1}]}"                                 \
    }
    static const struct canned_answer wiped[] = {ALIVE, ROUTE("4")}, writable[] = {ALIVE, ROUTE("6")},
                                      own[] = {
                                          ALIVE, ROUTE("4"), {REQ_GET_BROKER_CONFIG, .body = "brokerPermission=4\n"}};
    DOCTOR(wiped);
    assert_non_null(
        strstr(said, "2 clients send nothing to the broker alive: wipeWritePerm removed its write permission"));
    assert_string_equal(DOCTOR(writable), "");
    DOCTOR(own);
    assert_non_null(strstr(said, "(brokerPermission=4)"));
    assert_null(strstr(said, "wipeWritePerm"));
}

/* By the settings of the broker. */
static void a_disk_that_gets_full_is_told_by_what_the_broker_does(void **state)
{
    static const struct {
        const char *used, *config, *says;
    } cases[] = {
        {"0.74", "a=b\n", ""},
        {"0.76", "a=b\n", "2 the disk of broker alive at HERE is 76 % full: it deletes expired messages at any hour"},
        {"0.86", "a=b\n",
         "2 the disk of broker alive at HERE is 86 % full: it deletes read messages before fileReservedTime"},
        {"0.91", "a=b\n", "0 the disk of broker alive at HERE is 91 % full: it refuses messages"},
        {"0.86", "diskSpaceWarningLevelRatio=80\n",
         "0 the disk of broker alive at HERE is 86 % full: it refuses messages"},
        {"0.76", "diskMaxUsedSpaceRatio=80\n", ""},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char state_text[100];
        snprintf(state_text, sizeof state_text, "{'table':{'commitLogDiskRatio':'%s'}}", cases[i].used);
        const struct canned_answer answers[] = {
            {REQ_GET_BROKER_RUNTIME_INFO, .body = state_text}, {REQ_GET_BROKER_CONFIG, .body = cases[i].config}, ALIVE};
        DOCTOR(answers);
        const char *at = strstr(said, " at 127.0.0.1:"), *rest = at ? strstr(at, " is ") : "";
        const char *wanted = strstr(cases[i].says, " is ");
        assert_int_equal(said[0], cases[i].says[0]);
        assert_true(wanted ? strncmp(rest, wanted, strlen(wanted)) == 0 : said[0] == '\0');
    }
}

#define SICK(group, health)                                                                                            \
    "'" group "':{'masterBrokerId':1,'masterAddress':'HERE','inSyncReplicas':[{'brokerName':'" group                   \
    "','brokerId':1,'brokerAddress':'HERE','alive':true}],'notInSyncReplicas':[{'brokerName':'" group                  \
    "','brokerId':2,'brokerAddress':'127.0.0.2:1','alive':true,'health':'" health "','disk':'/data/" group "/log'}]}"

/* Only the controllers know of these replicas. The worst verdict of a machine counts. */
static void a_sick_disk_is_the_only_finding_of_its_machine(void **state)
{
#define BOTH(a, b) "{'replicasInfoTable':{" SICK("alive", a) "," SICK("other", b) "}}"
    static const struct {
        const char *replicas, *says;
    } cases[] = {
        {BOTH("disk-hangs", "disk-full"), "1 the disk of machine 127.0.0.2 hangs: writes to /data take"},
        {BOTH("tables-unsaved", "disk-full"),
         "1 the disk of machine 127.0.0.2 is full: its brokers cannot write to /data: "},
        {BOTH("disk-unwritable", "catching-up"), "1 the disk of machine 127.0.0.2 is read-only"},
        {BOTH("tables-unsaved", "tables-unsaved"), "1 brokers of machine 127.0.0.2 cannot save"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct canned_answer answers[] = {
            ALIVE,
            {REQ_GET_BROKER_CONFIG, .body = "enableControllerMode=true\ncontrollerAddr=HERE\n"},
            {REQ_CONTROLLER_GET_METADATA_INFO, .fields = "controllerLeaderAddress=HERE peers=HERE"},
            {REQ_CONTROLLER_GET_SYNC_STATE_DATA, .body = cases[i].replicas}};
        DOCTOR(answers);
        assert_ptr_equal(strstr(said, cases[i].says), said);
        assert_string_equal(strchr(said, '\n'), "\n");
    }
}

static void the_name_server_says_why_a_single_server_hangs(void **state)
{
    static const struct canned_answer answers[] = {
        {REQ_GET_READINESS, .body = "{'readiness':'ready','health':'disk-hangs','disk':'/data/commitlog'}"},
        {REQ_GET_BROKER_RUNTIME_INFO, .silent = true},
        ALIVE};
    DOCTOR(answers);
    assert_ptr_equal(strstr(said, "1 the disk of machine 127.0.0.1 hangs: writes to /data/commitlog "), said);
    assert_non_null(strstr(said, "refuses messages: its disk hangs"));
    assert_null(strstr(said, "does not respond"));
}

/* Without a master there are no messages of his that they could lack. */
static void replicas_of_nobody_lack_nothing(void **state)
{
    static const struct canned_answer answers[] = {
        ALIVE,
        {REQ_GET_BROKER_CONFIG, .body = "enableControllerMode=true\ncontrollerAddr=HERE\n"},
        {REQ_CONTROLLER_GET_METADATA_INFO, .fields = "controllerLeaderAddress=HERE peers=HERE"},
        {REQ_CONTROLLER_GET_SYNC_STATE_DATA,
         .body = "{'replicasInfoTable':{'alive':{'inSyncReplicas':[],'notInSyncReplicas':["
                 "{'brokerName':'alive','brokerId':1,'brokerAddress':'HERE','alive':true}]}}}"}};
    assert_string_equal(DOCTOR(answers), "");
}

/* A controller that has just begun to lead takes all for alive. */
static void a_dead_replica_is_gone_from_the_first_moment(void **state)
{
    static const struct canned_answer answers[] = {
        ALIVE,
        {REQ_GET_BROKER_CONFIG, .body = "enableControllerMode=true\ncontrollerAddr=HERE\n"},
        {REQ_CONTROLLER_GET_METADATA_INFO, .fields = "controllerLeaderAddress=HERE peers=HERE"},
        {REQ_CONTROLLER_GET_SYNC_STATE_DATA,
         .body = "{'replicasInfoTable':{'alive':{'masterBrokerId':1,'inSyncReplicas':["
                 "{'brokerName':'alive','brokerId':1,'brokerAddress':'HERE','alive':true}],'notInSyncReplicas':["
                 "{'brokerName':'alive','brokerId':2,'brokerAddress':'10.0.0.2:1','alive':true}]}}}"}};
    DOCTOR(answers);
    assert_non_null(strstr(said, "replicas on 10.0.0.2 are gone: alive"));
    assert_null(strstr(said, "does not have all messages"));
}

static void consumers_with_different_subscriptions(void **state)
{
    static const struct canned_answer differ[] = {
        ALIVE,
        {REQ_GET_BROKER_CONSUME_STATS, .body = "{'consumeStatsList':[{'shop':[{'offsetTable':{}}]}]}"},
        {REQ_GET_CONSUMER_CONNECTION_LIST,
         .body =
             "{'connectionSet':[],'subscriptionTable':{},'subscriptionsDiffer':'topic T: a by client 1, b by client 2'}"}};
    assert_string_equal(
        DOCTOR(differ),
        "1 the consumers of group shop have different subscriptions, so messages are held up or missed: topic T: "
        "a by client 1, b by client 2: Use a separate consumer group for each subscription. A queue "
        "waits at a message that only another member wants\n");
}

/* Its brokers have unregistered a moment ago. */
static void a_machine_that_somebody_restarts_is_no_trouble(void **state)
{
    static const struct canned_answer
        hangs[] = {{REQ_GET_BROKER_CLUSTER_INFO, .silent = true}},
        restarts[] = {ALIVE,
                      {REQ_GET_GONE_BROKERS, .body = "{'brokers':[],'restarting':[{'brokerName':'alive','brokerAddr':"
                                                     "'127.0.0.1:1','brokerId':1,'goneForMs':900}]}"}},
        other[] = {ALIVE,
                   {REQ_GET_GONE_BROKERS, .body = "{'brokers':[],'restarting':[{'brokerName':'alive','brokerAddr':"
                                                  "'127.0.0.2:1','brokerId':1,'goneForMs':900}]}"}};
    assert_string_equal(DOCTOR_OF(restarts, hangs), "");
    DOCTOR_OF(other, hangs);
    assert_non_null(strstr(said, "does not respond"));
}

static void a_stopped_replica_group_is_noted(void **state)
{
    static const struct canned_answer stopped[] = {
        ALIVE,
        {REQ_GET_GONE_BROKERS, .body = "{'brokers':[],'stopped':[{'brokerName':'alive','brokerId':1,'goneForMs':90000},"
                                       "{'brokerName':'old','goneForMs':90000}]}"}};
    DOCTOR(stopped);
    assert_non_null(strstr(said, "the broker old has been stopped"));
    assert_null(strstr(said, "alive"));
}

/* A broker tells when it started, and how long ago that was. */
static void a_clock_that_is_off_is_told(void **state)
{
    static const struct {
        int ahead_s;
        const char *says;
    } cases[] = {{-20, ""}, {20, ""}, {-310, "is 5 min off: it shows "}, {310, "is 5 min off: it shows "}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char body[200];
        snprintf(body, sizeof body,
                 "{'table':{'bootTimestamp':'%lld','runtime':'[ 1 days, 2 hours, 3 minutes, 4 seconds ]'}}",
                 (long long)(clock_wall_ms() + (cases[i].ahead_s - ((26 * 60 + 3) * 60 + 4)) * 1000LL));
        const struct canned_answer answers[] = {{REQ_GET_BROKER_RUNTIME_INFO, .body = body}, ALIVE};
        DOCTOR(answers);
        assert_int_equal(said[0], cases[i].says[0] ? '1' : '\0');
        assert_non_null(strstr(said, cases[i].says));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_dead_broker_is_told),
        cmocka_unit_test(the_only_broker_has_died),
        cmocka_unit_test(a_broker_that_another_name_server_has_is_not_gone),
        cmocka_unit_test(what_is_known_of_a_group_is_told_once),
        cmocka_unit_test(replicas_that_cannot_copy_say_why),
        cmocka_unit_test(a_master_that_has_stepped_aside_lacks_no_replicas),
        cmocka_unit_test(a_slow_broker_is_told_with_the_part_to_look_at),
        cmocka_unit_test(a_group_that_cannot_fail_over_yet_is_not_healthy),
        cmocka_unit_test(what_is_over_in_a_second_is_no_trouble),
        cmocka_unit_test(a_closed_fast_port_is_told),
        cmocka_unit_test(silence_has_causes),
        cmocka_unit_test(a_group_that_lags_is_found_among_many),
        cmocka_unit_test(what_a_group_will_not_get_is_told),
        cmocka_unit_test(the_age_of_the_oldest_message_counts),
        cmocka_unit_test(offsets_without_a_configuration_count_unless_the_group_was_deleted),
        cmocka_unit_test(a_lag_that_keeps_growing_is_a_problem),
        cmocka_unit_test(bursts_late_commits_and_pauses_are_no_growing_lag),
        cmocka_unit_test(a_lag_that_comes_from_a_limit_is_a_note),
        cmocka_unit_test(a_limit_is_not_blamed_for_what_it_lets_pass_in_a_moment),
        cmocka_unit_test(a_limit_without_a_lag_is_no_finding),
        cmocka_unit_test(new_dead_letters_are_told),
        cmocka_unit_test(lapsed_groups_are_named_and_a_mirror_is_no_group_to_delete),
        cmocka_unit_test(only_random_names_are_summed_up),
        cmocka_unit_test(a_broker_that_cannot_open_its_ports_says_why),
        cmocka_unit_test(controllers_that_have_lost_their_state_are_told),
        cmocka_unit_test(a_replaced_disk_is_one_line),
        cmocka_unit_test(a_paused_group_is_told_as_such),
        cmocka_unit_test(a_broker_without_write_permission_is_told),
        cmocka_unit_test(a_disk_that_gets_full_is_told_by_what_the_broker_does),
        cmocka_unit_test(a_closed_port_of_some_clients_is_told),
        cmocka_unit_test(a_sick_disk_is_the_only_finding_of_its_machine),
        cmocka_unit_test(the_name_server_says_why_a_single_server_hangs),
        cmocka_unit_test(replicas_of_nobody_lack_nothing),
        cmocka_unit_test(a_dead_replica_is_gone_from_the_first_moment),
        cmocka_unit_test(consumers_with_different_subscriptions),
        cmocka_unit_test(a_machine_that_somebody_restarts_is_no_trouble),
        cmocka_unit_test(a_stopped_replica_group_is_noted),
        cmocka_unit_test(a_clock_that_is_off_is_told),
        cmocka_unit_test(a_broker_before_the_previous_release_is_told),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
