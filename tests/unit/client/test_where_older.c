/* "Where is my message?" at brokers that only have offsets, as Java's do. */
#include "client/admin/where.h"
#include "unit/canned_server.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define BROKER "{'brokerAddrs':{0:'HERE'},'brokerName':'b','cluster':'C'}"
#define ENTRY  "{'queueData':[{'physicOffset':700}]}"
#define PROGRESS(consumer, pull)                                                                                       \
    "{'offsetTable':{{'brokerName':'b','queueId':0,'topic':'T'}:{'brokerOffset':20,'consumerOffset':" #consumer        \
    ",'pullOffset':" #pull "}}}"

/* The message has the queue offset 5, and the log offset 700. */
static const struct {
    const char *progress, *committed, *entry;
    enum rmq_place place;
    enum rmq_state state;
    bool has_doubt;
} cases[] = {
    {PROGRESS(2, 2), "offset=2", ENTRY, PLACE_QUEUE, STATE_UNREAD},
    {PROGRESS(2, 9), "offset=2", ENTRY, PLACE_QUEUE, STATE_IN_WORK},
    {PROGRESS(9, 9), "offset=9", ENTRY, PLACE_QUEUE, STATE_CONSUMED, true},
    {PROGRESS(7, 9), "offset=7", ENTRY, PLACE_QUEUE, STATE_CONSUMED, true},
    /* The topic was deleted and created again. */
    {PROGRESS(9, 9), "offset=9", "{'queueData':[{'physicOffset':900}]}", PLACE_REMOVED},
    {PROGRESS(2, 2), "offset=2", NULL, PLACE_REMOVED},
};

static void offsets_prove_little(void **state)
{
    uint8_t record[256];
    const struct msg m = {.topic = STR_LIT("T"),
                          .properties = STR_LIT("KEYS\1k\2UNIQ_KEY\1id\2"),
                          .born_host.addr_len = 4,
                          .store_host.addr_len = 4};
    msg_encode(record, &m);
    msg_patch(record, 5, 700, 1);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct canned_answer answers[] = {
            {REQ_GET_BROKER_CLUSTER_INFO,
             .body = "{'brokerAddrTable':{'b':" BROKER "},'clusterAddrTable':{'C':['b']}}"},
            {REQ_GET_ALL_TOPIC_LIST_FROM_NAMESERVER, .body = "{'topicList':['T']}"},
            {REQ_GET_ROUTEINFO_BY_TOPIC, .body = "{'brokerDatas':[" BROKER "],'queueDatas':[]}"},
            {REQ_QUERY_MESSAGE, "topic=T key=k", .raw = str_make(record, msg_record_size(&m))},
            {REQ_QUERY_MESSAGE, .response = RESP_QUERY_NOT_FOUND},
            {REQ_QUERY_CONSUME_QUEUE, .body = cases[i].entry,
             .remark = cases[i].entry ? NULL : "Index 5 of 0@T is not exist!"},
            {REQ_GET_MESSAGE_DELIVERY, .response = RESP_REQUEST_CODE_NOT_SUPPORTED},
            {REQ_QUERY_COMPACTED_MESSAGES, .response = RESP_REQUEST_CODE_NOT_SUPPORTED},
            {REQ_QUERY_TOPIC_CONSUME_BY_WHO, .body = "{'groupList':['G']}"},
            {REQ_GET_CONSUME_STATS, .body = cases[i].progress},
            {REQ_QUERY_CONSUMER_OFFSET, .fields = cases[i].committed},
        };
        static struct canned_server server;
        struct rmq_client client;
        struct rmq_wheres found;
        struct err err;
        canned_start(&server, answers, sizeof answers / sizeof answers[0]);
        assert_int_equal(rmq_init(&client, server.address, 5000, &err), 0);
        if (rmq_where(&client, STR_LIT("T"), STR_LIT("k"), &found, &err))
            fail_msg("case %zu: %s", i, err.text);
        assert_int_equal(found.count, 1);
        assert_int_equal(found.gap_count, 0);
        assert_int_equal(found.items->place, cases[i].place);
        assert_int_equal(found.items->group_count, cases[i].place == PLACE_QUEUE);
        const struct rmq_where_group *g = found.items->groups;
        if (g && (g->state != cases[i].state || !g->doubt == cases[i].has_doubt))
            fail_msg("case %zu: state %d; doubt: %s", i, (int)g->state, g->doubt ? g->doubt : "none");
        rmq_free(&client);
        canned_stop(&server);
        buf_free(&server.asked);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(offsets_prove_little)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
