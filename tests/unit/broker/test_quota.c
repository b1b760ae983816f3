/* Clients under a limit: what is refused, and what a client that stays a member of its group needs all the same. */
#include "unit/broker/broker_fixture.h"

#include "wire/remoting/codes.h"

static void set(struct client *c, const char *line)
{
    assert_int_equal(client_ask(c, REQ_UPDATE_BROKER_CONFIG, str_from(line), NULL), RESP_SUCCESS);
}

static void test_who_sends_too_much_is_told(void **state)
{
    struct fixture f;
    fixture_start(&f, NULL);
    struct client *admin = client_new(&f), *c = client_new(&f);
    make_topic(admin, "T", "1");
    heartbeat(c, "c", "CG", "T");
    set(admin, "clientRequestsPerSecond=10"); /* at once */
    int code = RESP_SUCCESS, stored = 0;
    for (int tries = 0; tries < 20 && code == RESP_SUCCESS;
         tries++) { /* the server may read only a few of them at first */
        for (int i = 0; i < 100; i++)
            client_send(c, REQ_GET_MAX_OFFSET, STR_NULL, (const char *const[]){"topic", "T", "queueId", "0", NULL});
        assert_int_equal(client_answer(c), RESP_SUCCESS);
        code = ASK_BODY(c, REQ_SEND_MESSAGE_V2, "x", "a", "PG", "b", "T", "c", "TBW102", "d", "4", "e", "0", "f", "0",
                        "g", "1700000000000", "h", "0", "i", "", "j", "0", "k", "false", "m", "false");
        stored += code == RESP_SUCCESS;
    }
    assert_int_equal(code, RESP_SYSTEM_BUSY);
    expect_remark(c, "the client 127.0.0.1:");
    expect_remark(c, "10 requests a second (clientRequestsPerSecond");
    heartbeat(c, "c", "CG", "T");
    set(admin, "clientRequestsPerSecond=0");
    assert_int_equal(send_message(c, "T", "0", "", "x"), stored);
    client_free(c);
    client_free(admin);
    fixture_stop(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_who_sends_too_much_is_told),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
