/* "Where is my message?": one message in each state that a consumer group can have it in, and one that waits. */
#include "broker/discard/discard.h"
#include "client/admin/where_discards.h"
#include "unit/broker/broker_fixture.h"
#include "unit/serve/ns_fixture.h"

#include "client/admin/where.h"
#include "unit/moving_clock.h"

enum { LATER_MS = 30000 };

static struct ns_fixture ns;
static struct fixture f;
static struct client *c;
static struct rmq_client tool;
static int64_t log_offset;

static int setup(void **state)
{
    static char namesrv[32];
    struct err err;
    ns_start(&ns, NULL);
    snprintf(namesrv, sizeof namesrv, "127.0.0.1:%u", namesrv_face_port(ns.face));
    fixture_start(&f, (const char *const[]){"brokerName", "b", "namesrvAddr", namesrv, "traceTopicEnable", "true",
                                            "enablePropertyFilter", "true", "recallMessageEnable", "true", "enableLmq",
                                            "true", "enableMultiDispatch", "true", "initPopOffsetByCheckMsgInMem",
                                            "false", "messageDelayLevel", "1s 5s 10s 30s 1m 2m 3m 1h", NULL});
    c = client_new(&f);
    make_topic(c, "T", "1");
    return rmq_init(&tool, namesrv, 10000, &err);
}

static int teardown(void **state)
{
    rmq_free(&tool);
    client_free(c);
    fixture_stop(&f);
    ns_stop(&ns);
    return 0;
}

/* ---- what a group does with message "one", the second of its queue ---- */

static void commit(const char *group, const char *offset)
{
    assert_int_equal(ASK(c, REQ_UPDATE_CONSUMER_OFFSET, "consumerGroup", group, "topic", "T", "queueId", "0",
                         "commitOffset", offset),
                     RESP_SUCCESS);
}

static int32_t pull(const char *group, const char *offset, const char *type, const char *expression)
{
    return ASK(c, REQ_PULL_MESSAGE, "consumerGroup", group, "topic", "T", "queueId", "0", "queueOffset", offset,
               "maxMsgNums", "8", "sysFlag", "4", "commitOffset", "0", "suspendTimeoutMillis", "0", "subscription",
               expression, "expressionType", type, "subVersion", "0");
}

static void pop(const char *group, const char *mode, const char *order, const char *expression)
{
    assert_int_equal(ASK(c, REQ_POP_MESSAGE, "consumerGroup", group, "topic", "T", "queueId", "-1", "maxMsgNums", "8",
                         "invisibleTime", "20000", "pollTime", "0", "bornTime", "0", "initMode", mode, "exp",
                         expression, "expType", "TAG", "order", order),
                     RESP_SUCCESS);
}

/* Acknowledges messages of the last pop. offsets: one digit for each. */
static void ack(const char *group, const char *offsets)
{
    char handle[100];
    snprintf(handle, sizeof handle, "0 %.*s 20000 %.*s 0 b 0", STR_ARG(rem_ext(&c->answer, "popTime")),
             STR_ARG(rem_ext(&c->answer, "reviveQid")));
    for (const char *o = offsets; *o; o++)
        assert_int_equal(ASK(c, REQ_ACK_MESSAGE, "consumerGroup", group, "topic", "T", "queueId", "0", "extraInfo",
                             handle, "offset", (char[]){*o, '\0'}),
                         RESP_SUCCESS);
}

static void reset(const char *group, const char *time)
{
    assert_int_equal(
        ASK(c, REQ_INVOKE_BROKER_TO_RESET_OFFSET, "group", group, "topic", "T", "timestamp", time, "isForce", "true"),
        RESP_SUCCESS);
}

static void reads_later(const char *group)
{
    commit(group, "0");
}

static void pulls(const char *group)
{
    commit(group, "0");
    assert_int_equal(pull(group, "0", "TAG", "*"), RESP_SUCCESS);
}

static void consumes_with(const char *group, const char *type, const char *expression)
{
    pull(group, "0", type, expression);
    commit(group, "3");
}

/* As "crocket tail -g" does. The reset is neither told to it nor taken by it. */
static void is_borrowed_by_a_tool(const char *group)
{
    char flags[12];
    snprintf(flags, sizeof flags, "%d", PULL_SUBSCRIPTION | PULL_PEEK);
    commit(group, "3");
    reset(group, "0");
    assert_int_equal(ASK(c, REQ_PULL_MESSAGE, "consumerGroup", group, "topic", "T", "queueId", "0", "queueOffset", "1",
                         "maxMsgNums", "8", "sysFlag", flags, "commitOffset", "0", "suspendTimeoutMillis", "0",
                         "subscription", "*", "expressionType", "TAG", "subVersion", "0"),
                     RESP_SUCCESS);
    assert_int_equal(pull(group, "2", "TAG", "*"), RESP_PULL_OFFSET_MOVED);
}

static void has_consumed(const char *group)
{
    consumes_with(group, "TAG", "*");
}

static void only_commits(const char *group)
{
    commit(group, "2");
}

static void seeks_past_it(const char *group)
{
    commit(group, "0");
    assert_int_equal(pull(group, "2", "TAG", "*"), RESP_SUCCESS);
    commit(group, "3");
}

static void is_set_forward(const char *group)
{
    commit(group, "0");
    reset(group, "-1");
}

static void is_set_back(const char *group)
{
    has_consumed(group);
    reset(group, "0");
}

static void had_other_tags(const char *group)
{
    consumes_with(group, "TAG", "y");
}

static void had_other_sql(const char *group)
{
    consumes_with(group, "SQL92", "n > 5");
}

static void had_its_sql(const char *group)
{
    consumes_with(group, "SQL92", "n = 1");
}

static void changes_its_filter(const char *group)
{
    had_other_tags(group);
    assert_int_equal(pull(group, "2", "TAG", "*"), RESP_SUCCESS);
}

static void wants_other_tags(const char *group)
{
    heartbeat(c, "client", group, "T"); /* wants tag1 and tag2 */
    commit(group, "2");
}

static void wants_other_tags_since(const char *group)
{
    has_consumed(group);
    heartbeat(c, "client", group, "T");
}

static void acks_the_later_one(const char *group)
{
    pop(group, "0", "false", "*");
    ack(group, "2");
}

static void acks_it(const char *group)
{
    pop(group, "0", "false", "*");
    ack(group, "1");
}

static void pops_other_tags(const char *group)
{
    pop(group, "0", "false", "y");
}

static void begins_at_the_end(const char *group)
{
    pop(group, "1", "false", "*");
}

static void pops_in_order(const char *group)
{
    pop(group, "0", "true", "*");
}

static void acks_it_out_of_order(const char *group)
{
    pops_in_order(group);
    ack(group, "1");
}

static void gives_back(const char *group, const char *most)
{
    char offset[24];
    snprintf(offset, sizeof offset, "%lld", (long long)log_offset);
    commit(group, "2");
    assert_int_equal(ASK(c, REQ_CONSUMER_SEND_MSG_BACK, "offset", offset, "group", group, "delayLevel", "3",
                         "originTopic", "T", "maxReconsumeTimes", most),
                     RESP_SUCCESS);
}

static void fails(const char *group)
{
    gives_back(group, "16");
}

static void fails_for_good(const char *group)
{
    gives_back(group, "0");
}

static const struct {
    const char *group;
    void (*act)(const char *group);
    enum rmq_state state, later; /* at first, and after LATER_MS */
    int32_t attempts, later_attempts;
    bool has_doubt;
} groups[] = {
    {"later", reads_later, STATE_UNREAD, STATE_UNREAD, 1, 1},
    {"done", has_consumed, STATE_CONSUMED, STATE_CONSUMED, 1, 1},
    {"committing", only_commits, STATE_CONSUMED, STATE_CONSUMED, 1, 1, true},
    {"seeking", seeks_past_it, STATE_CONSUMED, STATE_CONSUMED, 1, 1, true},
    {"reset", is_set_forward, STATE_DISCARDED, STATE_DISCARDED, 1, 1},
    {"back", is_set_back, STATE_UNREAD, STATE_UNREAD, 1, 1},
    {"borrowed", is_borrowed_by_a_tool, STATE_UNREAD, STATE_UNREAD, 1, 1},
    {"tags", had_other_tags, STATE_SKIPPED, STATE_SKIPPED, 1, 1},
    {"sql", had_other_sql, STATE_SKIPPED, STATE_SKIPPED, 1, 1},
    {"fitting", had_its_sql, STATE_CONSUMED, STATE_CONSUMED, 1, 1},
    {"changing", changes_its_filter, STATE_CONSUMED, STATE_CONSUMED, 1, 1, true},
    {"picky", wants_other_tags, STATE_SKIPPED, STATE_SKIPPED, 1, 1, true},
    {"picky-since", wants_other_tags_since, STATE_CONSUMED, STATE_CONSUMED, 1, 1},
    {"pulling", pulls, STATE_IN_WORK, STATE_IN_WORK, 1, 1},
    {"popping", acks_the_later_one, STATE_IN_WORK, STATE_UNREAD, 1, 2},
    {"acking", acks_it, STATE_CONSUMED, STATE_CONSUMED, 1, 1},
    {"pop-tags", pops_other_tags, STATE_SKIPPED, STATE_SKIPPED, 1, 1},
    {"new", begins_at_the_end, STATE_BEFORE_START, STATE_BEFORE_START, 1, 1},
    {"ordered", pops_in_order, STATE_IN_WORK, STATE_UNREAD, 1, 2},
    {"ordered-acking", acks_it_out_of_order, STATE_CONSUMED, STATE_CONSUMED, 1, 1},
    {"failing", fails, STATE_WAITS, STATE_UNREAD, 2, 2},
    {"failed", fails_for_good, STATE_DEAD, STATE_DEAD, 1, 1},
};
enum { GROUPS = sizeof groups / sizeof groups[0] };

static struct rmq_wheres find_all(const char *key)
{
    struct rmq_wheres found;
    struct err err;
    if (rmq_where(&tool, STR_NULL, str_from(key), &found, &err))
        fail_msg("%s", err.text);
    assert_int_equal(found.gap_count, 0);
    return found;
}

static struct rmq_where *find(const char *key)
{
    struct rmq_wheres found = find_all(key);
    assert_true(found.count <= 1);
    return found.count ? found.items : NULL;
}

static const struct rmq_where_group *state_in(const struct rmq_where *w, const char *group)
{
    for (size_t i = 0; w && i < w->group_count; i++)
        if (str_eqz(w->groups[i].group, group))
            return &w->groups[i];
    return NULL;
}

static void each_group_has_its_state(void **state)
{
    const struct rmq_where *w;
    const struct rmq_where_group *g;
    send_message(c, "T", "0", "", "first");
    assert_int_equal(send_message(c, "T", "0", "KEYS\1one\2UNIQ_KEY\1id-one\2TAGS\1x\2n\0011\2", "hello"), 1);
    send_message(c, "T", "0", "TAGS\1y\2n\0019\2", "last");
    AWAIT((w = find("one")));
    assert_non_null(w);
    assert_int_equal(w->found.v.m.queue_offset, 1);
    log_offset = w->found.v.m.physical_offset;
    for (size_t i = 0; i < GROUPS; i++) {
        make_group(c, groups[i].group);
        groups[i].act(groups[i].group);
    }
    for (int later = 0; later < 2; later++) {
        for (size_t i = 0; i < GROUPS; i++) {
            enum rmq_state wanted = later ? groups[i].later : groups[i].state;
            if (later && wanted != groups[i].state)
                AWAIT((g = state_in(w = find("id-one"), groups[i].group)) && g->state == wanted);
            else
                g = state_in(w = i ? w : find("id-one"), groups[i].group);
            if (g == NULL || g->state != wanted || !g->doubt == groups[i].has_doubt ||
                g->attempts != (later ? groups[i].later_attempts : groups[i].attempts))
                fail_msg("%s: state %d after %d attempts%s; doubt: %s", groups[i].group, g ? (int)g->state : -1,
                         g ? g->attempts : 0, later ? ", later" : "", g && g->doubt ? g->doubt : "none");
        }
        clock_forward(LATER_MS);
    }
}

static void queues_without_readers_and_broadcasts_are_told(void **state)
{
    static const char heartbeat_of_all[] =
        "{\"clientID\":\"all\",\"producerDataSet\":[],\"consumerDataSet\":[{\"consumeFromWhere\":"
        "\"CONSUME_FROM_FIRST_OFFSET\",\"consumeType\":\"CONSUME_PASSIVELY\",\"groupName\":\"everybody\","
        "\"messageModel\":\"BROADCASTING\",\"subscriptionDataSet\":[{\"topic\":\"W\",\"subString\":\"*\"}]}]}";
    const struct rmq_where_group *one, *all;
    assert_int_equal(ASK(c, REQ_UPDATE_AND_CREATE_TOPIC, "topic", "W", "defaultTopic", "TBW102", "readQueueNums", "1",
                         "writeQueueNums", "2", "perm", "6", "topicFilterType", "SINGLE_TAG", "order", "false"),
                     RESP_SUCCESS);
    send_message(c, "W", "1", "KEYS\1aside\2UNIQ_KEY\1c\2", "x");
    make_group(c, "one");
    assert_int_equal(client_ask(c, REQ_HEART_BEAT, STR_LIT(heartbeat_of_all), NULL), RESP_SUCCESS);
    assert_int_equal(
        ASK(c, REQ_UPDATE_CONSUMER_OFFSET, "consumerGroup", "one", "topic", "W", "queueId", "0", "commitOffset", "0"),
        RESP_SUCCESS);
    AWAIT((one = state_in(find("aside"), "one")));
    assert_non_null(one);
    assert_int_equal(one->state, STATE_NOT_READ);
    AWAIT((all = state_in(find("aside"), "everybody")));
    assert_non_null(all);
    assert_int_equal(all->state, STATE_BROADCAST);
}

static void messages_that_wait_are_found(void **state)
{
    const struct rmq_where *w;
    send_message(c, "T", "0", "KEYS\1level\2UNIQ_KEY\1a\2DELAY\0018\2", "x");
    send_message(c, "T", "0", "KEYS\1half\2UNIQ_KEY\1b\2TRAN_MSG\1true\2PGROUP\1PG\2", "x");
    AWAIT((w = find("level")));
    assert_non_null(w);
    assert_int_equal(w->found.waits, WAITS_FOR_TIME);
    assert_int_equal(w->group_count, 0);
    assert_int_equal(w->found.due_ms - w->found.v.m.store_time, 3600 * 1000); /* by this broker's levels */
    assert_int_equal(find(w->offset_id)->place, PLACE_WAITS);
    AWAIT((w = find("half")));
    assert_non_null(w);
    assert_int_equal(w->found.waits, WAITS_FOR_PRODUCER);
    assert_null(w->discard);
    discard_note(f.b, &(struct discard){.reason = DISCARD_GIVEN_UP,
                                        .kind = DISCARD_HALF,
                                        .topic = STR_LIT("RMQ_SYS_TRANS_HALF_TOPIC"),
                                        .to = 1,
                                        .real_topic = STR_LIT("T"),
                                        .message_id = STR_LIT("b")});
    assert_non_null(find("half")->discard);
    assert_null(find("level")->discard);
    size_t findings;
    assert_non_null(rmq_discard_by_id(&tool, STR_LIT("b"), &findings));
    assert_null(rmq_discard_by_id(&tool, STR_LIT("a"), &findings));
    assert_null(find("nobody"));
}

static void a_recalled_message_does_not_wait(void **state)
{
    char handle[600];
    send_message(c, "T", "0", "KEYS\1kept\2UNIQ_KEY\1id-kept\2TIMER_DELAY_SEC\001900\2", "x");
    send_message(c, "T", "0", "KEYS\1recalled\2UNIQ_KEY\1id-recalled\2TIMER_DELAY_SEC\001900\2", "x");
    snprintf(handle, sizeof handle, "%.*s", STR_ARG(rem_ext(&c->answer, "recallHandle")));
    assert_int_equal(find("recalled")->place, PLACE_WAITS);
    assert_int_equal(ASK(c, REQ_RECALL_MESSAGE, "producerGroup", "PG", "topic", "T", "recallHandle", handle),
                     RESP_SUCCESS);
    assert_int_equal(find("recalled")->place, PLACE_RECALLED);
    assert_int_equal(find("id-recalled")->place, PLACE_RECALLED);
    assert_int_equal(find("kept")->place, PLACE_WAITS);
}

static void await_route(const char *topic)
{
    struct topic_route route;
    AWAIT(rmq_route(&tool, str_from(topic), &route, IGNORED) == 0);
}

static void a_lite_topic_has_its_own_offsets(void **state)
{
    char handle[100];
    assert_int_equal(ASK(c, REQ_UPDATE_AND_CREATE_TOPIC, "topic", "L", "defaultTopic", "TBW102", "readQueueNums", "1",
                         "writeQueueNums", "1", "perm", "6", "topicFilterType", "SINGLE_TAG", "order", "false",
                         "attributes", "+message.type=LITE"),
                     RESP_SUCCESS);
    assert_int_equal(client_ask(c, REQ_UPDATE_AND_CREATE_SUBSCRIPTIONGROUP,
                                STR_LIT("{\"groupName\":\"lite\",\"attributes\":{\"+lite.bind.topic\":\"L\"}}"), NULL),
                     RESP_SUCCESS);
    await_route("L");
    send_message(c, "L", "0", "__LITE_TOPIC\1other\2", "x");
    send_message(c, "L", "0", "__LITE_TOPIC\1session\2KEYS\1light\2UNIQ_KEY\1id-light\2", "x");
    assert_int_equal(find("light")->group_count, 0);
    assert_int_equal(
        client_ask(c, REQ_LITE_SUBSCRIPTION_CTL,
                   STR_LIT("{\"subscriptionSet\":[{\"action\":\"PARTIAL_ADD\",\"clientId\":\"c\",\"group\":"
                           "\"lite\",\"topic\":\"L\",\"liteTopicSet\":[\"session\"],\"version\":1}]}"),
                   NULL),
        RESP_SUCCESS);
    assert_int_equal(ASK(c, REQ_POP_LITE_MESSAGE, "clientId", "c", "consumerGroup", "lite", "topic", "L", "maxMsgNum",
                         "1", "invisibleTime", "20000", "pollTime", "0", "bornTime", "0", "attemptId", "a"),
                     RESP_SUCCESS);
    snprintf(handle, sizeof handle, "0 %.*s 20000 999 0 b 0", STR_ARG(rem_ext(&c->answer, "popTime")));
    assert_int_equal(state_in(find("light"), "lite")->state, STATE_IN_WORK);
    assert_int_equal(ASK(c, REQ_ACK_MESSAGE, "consumerGroup", "lite", "topic", "L", "liteTopic", "session", "queueId",
                         "0", "extraInfo", handle, "offset", "0"),
                     RESP_SUCCESS);
    const struct rmq_where_group *g = state_in(find("light"), "lite");
    assert_int_equal(g->state, STATE_CONSUMED);
    assert_null(g->doubt);
}

/* The group fails on the message of one topic. That says nothing about the other, which has the same id. */
static void a_key_is_found_in_all_topics_and_in_dead_letters(void **state)
{
    char offset[24];
    make_group(c, "both");
    for (const char *const *t = (const char *const[]){"A", "B", NULL}; *t; t++) {
        make_topic(c, *t, "1");
        await_route(*t);
        send_message(c, *t, "0", "KEYS\1twice\2UNIQ_KEY\1id-twice\2", "x");
        assert_int_equal(ASK(c, REQ_UPDATE_CONSUMER_OFFSET, "consumerGroup", "both", "topic", *t, "queueId", "0",
                             "commitOffset", "0"),
                         RESP_SUCCESS);
    }
    snprintf(offset, sizeof offset, "%lld", (long long)find_all("twice").items[0].found.v.m.physical_offset);
    assert_int_equal(
        ASK(c, REQ_CONSUMER_SEND_MSG_BACK, "offset", offset, "group", "both", "delayLevel", "-1", "originTopic", "A"),
        RESP_SUCCESS);
    await_route("%DLQ%both");
    struct rmq_wheres all = find_all("twice");
    assert_int_equal(all.count, 2);
    assert_int_equal(state_in(&all.items[0], "both")->state, STATE_DEAD);
    assert_int_equal(state_in(&all.items[1], "both")->state, STATE_UNREAD);

    assert_int_equal(ASK(c, REQ_DELETE_TOPIC_IN_BROKER, "topic", "A"), RESP_SUCCESS);
    all = find_all("twice");
    assert_int_equal(all.count, 2);
    assert_true(str_eqz(all.items[1].copy_of, "A"));
    assert_int_equal(state_in(&all.items[1], "both")->state, STATE_DEAD);
}

static void a_dead_letter_tells_of_a_group_without_offsets(void **state)
{
    char offset[24];
    const struct rmq_where *w;
    make_group(c, "restored");
    send_message(c, "T", "0", "KEYS\1failed\2UNIQ_KEY\1id-failed\2", "x");
    AWAIT((w = find("failed")));
    assert_non_null(w);
    snprintf(offset, sizeof offset, "%lld", (long long)w->found.v.m.physical_offset);
    assert_int_equal(ASK(c, REQ_CONSUMER_SEND_MSG_BACK, "offset", offset, "group", "restored", "delayLevel", "-1",
                         "originTopic", "T"),
                     RESP_SUCCESS);
    const struct rmq_where_group *g;
    AWAIT((g = state_in(find("failed"), "restored")));
    assert_non_null(g);
    assert_int_equal(g->state, STATE_DEAD);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_group_has_its_state),
        cmocka_unit_test(queues_without_readers_and_broadcasts_are_told),
        cmocka_unit_test(messages_that_wait_are_found),
        cmocka_unit_test(a_recalled_message_does_not_wait),
        cmocka_unit_test(a_lite_topic_has_its_own_offsets),
        cmocka_unit_test(a_key_is_found_in_all_topics_and_in_dead_letters),
        cmocka_unit_test(a_dead_letter_tells_of_a_group_without_offsets),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
