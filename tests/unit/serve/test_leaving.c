/* What keeps a topic on a broker, and a broker in its cluster: the broker's own count, and its decision. */
#include "unit/broker/broker_fixture.h"
#include "unit/serve/ns_fixture.h"

#include "broker/discard/discard.h"
#include "broker/group/subscription_group.h"
#include "broker/timer/timer.h"
#include "broker/topic/topic_manager.h"
#include "client/admin/scale/scale.h"
#include "client/admin/shards.h"

#include <errno.h>

enum { HOUR_MS = 3600 * 1000 };

static const struct remains_consent nothing, read_ones = {.read = true};
static struct ns_fixture ns;
static struct fixture a, b;
static struct client *c; /* of a */
static struct rmq_client tool;
static char namesrv[32], address[32];
static struct rmq_broker master;

static void put_topic(const char *name, const char *attributes)
{
    assert_int_equal(ASK(c, REQ_UPDATE_AND_CREATE_TOPIC, "topic", name, "defaultTopic", "TBW102", "readQueueNums", "1",
                         "writeQueueNums", "1", "perm", "6", "topicFilterType", "SINGLE_TAG", "order", "false",
                         "attributes", attributes),
                     RESP_SUCCESS);
}

static bool both_are_known(void)
{
    struct rmq_brokers masters;
    return rmq_masters(&tool, NULL, &masters, IGNORED) == 0 && masters.count == 2;
}

static int setup(void **state)
{
    ns_start(&ns, NULL);
    snprintf(namesrv, sizeof namesrv, "127.0.0.1:%u", namesrv_face_port(ns.face));
    fixture_start(&a, (const char *const[]){"brokerName", "broker-a", "namesrvAddr", namesrv, "recallMessageEnable",
                                            "true", NULL});
    fixture_start(&b, (const char *const[]){"brokerName", "broker-b", "namesrvAddr", namesrv, NULL});
    snprintf(address, sizeof address, "127.0.0.1:%u", broker_port(a.b));
    master = (struct rmq_broker){address, STR_LIT("broker-a")};
    c = client_new(&a);
    put_topic("T", "");
    assert_int_equal(rmq_init(&tool, namesrv, 10000, IGNORED), 0);
    AWAIT(both_are_known());
    return 0;
}

static int teardown(void **state)
{
    rmq_free(&tool);
    client_free(c);
    fixture_stop(&a);
    fixture_stop(&b);
    ns_stop(&ns);
    return 0;
}

/* topic NULL: the whole broker. */
static struct remains_part count(const char *topic, enum remains_kind kind)
{
    struct rmq_remains r;
    struct err err;
    const int64_t until_ms = clock_mono_ms() + 20000;
    while (rmq_remains(&tool, &master, topic ? str_from(topic) : STR_NULL, &r, &err))
        if (err.code != ERR_RESP(SYSTEM_BUSY) || clock_mono_ms() > until_ms)
            fail_msg("%s", err.text);
    return r.counts.of[kind];
}

/* Asks as a tool does that has not counted. option: one that is set. */
static bool lets_go(const char *topic, const char *option)
{
    return ASK(c, REQ_LET_GO, "topic", topic, option, "true") == RESP_SUCCESS;
}

static bool refuses(const char *topic, const char *option, const char *why)
{
    return !lets_go(topic, option) && str_find(c->answer.remark, str_from(why)) >= 0;
}

static int send_one(const char *topic)
{
    return ASK_BODY(c, REQ_SEND_MESSAGE_V2, "body", "a", "PG", "b", topic, "c", "TBW102", "d", "4", "e", "0", "f", "0",
                    "g", "1700000000000", "h", "0", "i", "", "j", "0", "k", "false", "m", "false");
}

static void read_up_to(const char *topic, int64_t offset)
{
    assert_non_null(group_find(a.b->groups, STR_LIT("billing")));
    offset_commit(a.b->offsets, STR_LIT("billing"), str_from(topic), 0, offset);
}

static void describe(void *text, const struct discard_record *r)
{
    discard_record_describe(r, text);
}

static bool journal_has(struct fixture *f, const char *words)
{
    struct buf text = {0};
    discard_scan(f->b, describe, &text);
    const bool has = str_find(buf_str(&text), str_from(words)) >= 0;
    buf_free(&text);
    return has;
}

/* ---- topics ---- */

static void send_timed(const char *topic, const char *id, int64_t due_ms)
{
    char properties[100];
    snprintf(properties, sizeof properties, "UNIQ_KEY\1%s\2TIMER_DELIVER_MS\1%lld\2", id, (long long)due_ms);
    send_message(c, topic, "0", properties, "later");
}

static void recall_twice(const char *topic, const char *id, int64_t due_ms)
{
    struct buf handle = {0};
    timer_recall_handle(&handle, a.b, str_from(topic), due_ms, str_from(id));
    buf_add_byte(&handle, '\0');
    for (int i = 0; i < 2; i++)
        assert_int_equal(
            ASK(c, REQ_RECALL_MESSAGE, "producerGroup", "PG", "topic", topic, "recallHandle", buf_str(&handle).ptr),
            RESP_SUCCESS);
    buf_free(&handle);
}

static void timed_messages_hold_a_topic_whatever_the_metric_says(void **state)
{
    const int64_t due_ms = (clock_wall_ms() + 24 * HOUR_MS) / 1000 * 1000 + 500;
    put_topic("Aa", "");
    put_topic("BB", ""); /* it has the same hash */
    send_timed("Aa", "one", due_ms);
    send_timed("Aa", "two", due_ms);
    send_timed("T", "three", due_ms);
    AWAIT(timer_waiting(a.b->timer, STR_LIT("T")) == 1);
    recall_twice("Aa", "two", due_ms);
    recall_twice("T", "three", due_ms);
    timer_forget_topic(a.b->timer, STR_LIT("Aa")); /* as a crash does */
    assert_int_equal(count("Aa", REMAINS_DELAYED).messages, 1);
    assert_true(llabs(count("Aa", REMAINS_DELAYED).until_ms - due_ms) <= 1000);
    assert_int_equal(count(NULL, REMAINS_DELAYED).messages, 1);
    assert_true(refuses("Aa", "discardRetained", "1 delayed messages, such as of topic Aa, until 20"));
    assert_int_equal(send_one("Aa"), RESP_SUCCESS); /* it is open again */
    assert_true(lets_go("BB", "none"));
    assert_true(lets_go("T", "none"));
}

static void read_messages_leave_only_with_consent(void **state)
{
    read_up_to("T", 0);
    for (int i = 0; i < 3; i++)
        assert_int_equal(send_one("T"), RESP_SUCCESS);
    read_up_to("T", 2);
    assert_true(refuses("T", "discardRetained", "1 unread messages, such as of topic T for group billing"));
    read_up_to("T", 3);
    assert_true(llabs(count("T", REMAINS_READ).until_ms - clock_wall_ms() - 72 * HOUR_MS) < HOUR_MS);
    assert_true(refuses("T", "none", "3 read messages within their retention, such as of topic T, until 20"));
    assert_int_equal(ASK(c, REQ_DELETE_TOPIC_IN_BROKER, "topic", "T", "moveStep", ""), RESP_ILLEGAL_OPERATION);
    assert_false(journal_has(&a, "topic T"));
    assert_true(lets_go("T", "discardRead"));
    assert_null(topic_find(a.b->topics, STR_LIT("T")));
    assert_true(journal_has(&a, "3 messages of topic T"));
    assert_true(journal_has(&a, "when the topic left this broker"));
}

static void a_retention_of_its_own_needs_more_than_that(void **state)
{
    put_topic("audit", "+reserve.time=8760");
    assert_int_equal(send_one("audit"), RESP_SUCCESS);
    read_up_to("audit", 1);
    assert_true(refuses("audit", "discardRead", "--discard-retained"));
    assert_true(lets_go("audit", "discardRetained"));
}

static void a_topic_without_a_group_stays_only_for_its_retention(void **state)
{
    assert_int_equal(send_one("T"), RESP_SUCCESS);
    assert_true(refuses("T", "discardRetained", "1 messages that no group reads, such as of topic T, until 20"));
    assert_int_equal(ASK_BODY(c, REQ_UPDATE_BROKER_CONFIG, "fileReservedTime=0", "none", ""), RESP_SUCCESS);
    AWAIT(lets_go("T", "none"));
}

static void a_broadcasting_group_holds_nothing_once_the_risk_is_accepted(void **state)
{
    struct rmq_scale s;
    const struct remains_consent all = {.read = true, .risks = true};
    assert_int_equal(ASK_BODY(c, REQ_HEART_BEAT,
                              "{\"clientID\":\"one\",\"producerDataSet\":[],\"consumerDataSet\":[{\"consumeType\":"
                              "\"CONSUME_PASSIVELY\",\"groupName\":\"screens\",\"messageModel\":\"BROADCASTING\","
                              "\"subscriptionDataSet\":[{\"subString\":\"*\",\"subVersion\":1,\"topic\":\"T\"}]}]}",
                              "none", ""),
                     RESP_SUCCESS);
    assert_int_equal(send_one("T"), RESP_SUCCESS);
    assert_true(refuses("T", "discardRead", "for group screens"));
    assert_int_equal(rmq_scale_look(&tool, STR_LIT("T"), &s, IGNORED), 0);
    assert_int_equal(rmq_scale_to(&s, STR_LIT("broker-b"), IGNORED), 0);
    assert_int_equal(rmq_scale_count(&tool, &s, all, IGNORED), 0);
    assert_int_equal(s.brokers[0].left, 0);
    assert_false(rmq_scale_stays(&s, &s.brokers[0]));
    assert_int_equal(ASK(c, REQ_LET_GO, "topic", "T", "discardRead", "true", "acceptRisks", "true"), RESP_SUCCESS);
}

/* The name server knows the request as little as a broker of RocketMQ does. */
static void a_broker_that_cannot_count_keeps_its_topic(void **state)
{
    struct rmq_scale s;
    struct err err;
    assert_int_equal(rmq_scale_look(&tool, STR_LIT("T"), &s, &err), 0);
    assert_int_equal(rmq_scale_to(&s, STR_LIT("broker-b"), &err), 0);
    s.brokers[0].address = namesrv;
    assert_int_equal(rmq_scale_count(&tool, &s, read_ones, &err), 0);
    assert_int_equal(rmq_scale_check_stays(&s, &err), -1);
    assert_non_null(strstr(err.text, "broker-a cannot count its messages exactly"));
}

/* ---- brokers and shards ---- */

static void a_drained_broker_is_closed_only_if_nothing_is_left(void **state)
{
    struct err err;
    struct rmq_carrier gains = {master.name, .address = address, .next = 1};
    assert_true(lets_go("T", "none"));
    assert_int_equal(ASK(c, REQ_LET_GO, "discardRetained", "true"), RESP_SYSTEM_BUSY); /* it is not closed */
    put_topic("%DLQ%billing", "");
    assert_int_equal(send_one("%DLQ%billing"), RESP_SUCCESS);
    assert_int_equal(rmq_retire_broker(&tool, &master, read_ones, &err), -1);
    assert_non_null(strstr(err.text, "1 dead letters"));
    assert_int_equal(send_one("%DLQ%billing"), RESP_SUCCESS);
    if (rmq_retire_broker(&tool, &master, (struct remains_consent){.retained = true}, &err))
        fail_msg("%s", err.text);
    assert_int_not_equal(send_one("%DLQ%billing"), RESP_SUCCESS);
    assert_true(journal_has(&b, "2 read or retained messages given up with broker-a"));
    assert_false(journal_has(&b, "unread"));
    assert_int_equal(rmq_scale_revive(&tool, &(struct rmq_scale){.brokers = &gains, .count = 1}, 1, &err), 0);
    assert_int_equal(send_one("%DLQ%billing"), RESP_SUCCESS);
}

static void the_last_count_finds_what_came_after_the_first(void **state)
{
    struct err err;
    assert_true(lets_go("T", "none"));
    assert_non_null(group_find(a.b->groups, STR_LIT("billing")));
    assert_int_equal(send_one("%RETRY%billing"), RESP_SUCCESS);
    assert_int_equal(ASK_BODY(c, REQ_UPDATE_BROKER_CONFIG, RMQ_CLOSED_KEY "=" RMQ_CLOSED_VALUE, "none", ""),
                     RESP_SUCCESS);
    assert_int_equal(rmq_let_go(&tool, &(struct rmq_brokers){&master, 1}, read_ones, &err), -1);
    assert_non_null(strstr(err.text, "1 retries, such as of topic %RETRY%billing for group billing"));
    assert_int_equal(rmq_retire_broker(&tool, &master, nothing, &err), -1);
    assert_int_equal(send_one("%RETRY%billing"), RESP_SUCCESS);
}

static void a_shard_that_is_leaving_gets_no_topic(void **state)
{
    struct err err;
    const struct shard_entry two = {STR_LIT("two"), 2, SHARD_LEAVING};
    assert_int_equal(rmq_set_shard(&tool, &two, &err), 0);
    for (int32_t queues = 0; queues < 2; queues++) {
        struct rmq_carrier all[] = {{master.name, .address = address},
                                    {STR_LIT("three-broker-a"), .address = address, .queues = 1, .next = 1},
                                    {STR_LIT("two-broker-a"), .address = address, .queues = queues, .next = queues}};
        struct rmq_scale s = {STR_LIT("T"), .brokers = all, .count = 3};
        assert_int_equal(rmq_scale_without(&tool, &s, STR_LIT("three-broker-a"), &err), 0);
        assert_int_equal(all[0].next, 1);
        assert_int_equal(all[2].next, 0);
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(timed_messages_hold_a_topic_whatever_the_metric_says),
        TEST(read_messages_leave_only_with_consent),
        TEST(a_retention_of_its_own_needs_more_than_that),
        TEST(a_topic_without_a_group_stays_only_for_its_retention),
        TEST(a_broadcasting_group_holds_nothing_once_the_risk_is_accepted),
        TEST(a_broker_that_cannot_count_keeps_its_topic),
        TEST(a_drained_broker_is_closed_only_if_nothing_is_left),
        TEST(the_last_count_finds_what_came_after_the_first),
        TEST(a_shard_that_is_leaving_gets_no_topic),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
