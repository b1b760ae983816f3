/* Reading a popped message from another broker: when it counts as gone. */
#include "broker/pop/pop_revive.h"
#include "client/peers.h"
#include "serve/backend/backend_int.h"
#include "unit/canned_server.h"
#include "wire/remoting/codes.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define OFFSETS(next, min, max) "suggestWhichBrokerId=0 nextBeginOffset=" #next " minOffset=" #min " maxOffset=" #max

static void a_message_is_gone_only_if_readers_are_sent_past_it(void **state)
{
    static const struct {
        int32_t response;
        const char *fields;
        enum get_status status;
    } cases[] = {
        {RESP_PULL_RETRY_IMMEDIATELY, OFFSETS(3, 0, 10), GET_COLD}, /* unreadable now */
        {RESP_PULL_NOT_FOUND, OFFSETS(3, 0, 3), GET_COLD},          /* not copied yet */
        {RESP_PULL_RETRY_IMMEDIATELY, OFFSETS(4, 0, 10), GET_OFFSET_FOUND_NULL},
        {RESP_PULL_OFFSET_MOVED, OFFSETS(5, 5, 10), GET_OFFSET_FOUND_NULL},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct canned_answer answers[] = {
            {REQ_GET_BROKER_CLUSTER_INFO, .body = "{'brokerAddrTable':{'a':{'brokerAddrs':{0:'HERE'},'brokerName':'a',"
                                                  "'cluster':'C'}},'clusterAddrTable':{'C':['a']}}"},
            {REQ_PULL_MESSAGE, .response = cases[i].response, .fields = cases[i].fields}};
        static struct canned_server server;
        static struct broker_conf conf;
        struct buf record = {0};
        canned_start(&server, answers, 2);
        conf.namesrvAddr = server.address;
        struct backend be = {.conf = &conf, .peers = peers_new(60000)};
        enum get_status status =
            neighbour_read(&be, &(struct message_place){STR_LIT("a"), STR_LIT("T"), 0, 3}, &record);
        peers_free(be.peers);
        assert_non_null(strstr(canned_stop(&server), "queueOffset=3"));
        buf_free(&server.asked);
        assert_int_equal(status, cases[i].status);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_message_is_gone_only_if_readers_are_sent_past_it)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
