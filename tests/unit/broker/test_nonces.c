/* Signatures between servers, which cannot be replayed, and the tickets for the replication port. */
#include "unit/broker/broker_fixture.h"

#include "broker/access/tickets.h"
#include "broker/access/users.h"
#include "client/sync_client.h"
#include "net/legacy_servers.h"
#include "unit/canned_server.h"
#include "unit/patience.h"
#include "wire/remoting/call.h"
#include "wire/remoting/nonce.h"

static struct fixture f;
static struct client *c;
static struct rem_nonce nonce;
static struct net_address here;
static struct err err;

static void ask_for_nonce(struct client *at, struct rem_nonce *out)
{
    *out = (struct rem_nonce){0};
    assert_int_equal(client_ask(at, REQ_GET_NONCE, STR_NULL, NULL), RESP_SUCCESS);
    rem_nonce_take(out, &at->answer);
    assert_int_equal(strlen(out->text), REM_NONCE_TEXT);
}

static void sign_as(const char *name, const char *secret)
{
    assert_true(rem_sign_as(str_from(name), str_from(secret)));
    rem_sign_with_nonces();
}

static int setup(void **state)
{
    fixture_start(&f, (const char *const[]){"authenticationEnabled", "true", "authorizationEnabled", "true",
                                            "trustedAddresses", "192.0.2.7", "innerClientAuthenticationCredentials",
                                            "{\"accessKey\":\"inner\",\"secretKey\":\"a secret\"}", NULL});
    assert_int_equal(net_address_parse(&here, STR_LIT("127.0.0.1:1"), &err), 0);
    sign_as("inner", "a secret");
    c = client_new(&f);
    ask_for_nonce(c, &nonce);
    return 0;
}

static int teardown(void **state)
{
    client_free(c);
    fixture_stop(&f);
    legacy_servers_end();
    return 0;
}

static struct buf signed_request(int32_t code)
{
    struct buf out = {0};
    struct rem_frame frame;
    rem_frame_begin(&frame, &out, code);
    rem_frame_str(&frame, "ab", STR_LIT("cd"));
    rem_frame_sign_for(&frame, rem_own_signer(), &nonce, &here,
                       &(struct rem_rest){.remark = STR_LIT("its remark"), .body = STR_LIT("its body")});
    rem_frame_header_end(&frame, 0, 77, STR_LIT("its remark"));
    buf_add_lit(&out, "its body");
    rem_frame_finish(&frame, 0);
    return out;
}

static int32_t answer_to(struct client *at, const struct buf *request)
{
    at->opaque = 77;
    client_write(at, request);
    return client_answer(at);
}

static int32_t ask(int32_t code)
{
    struct buf request = signed_request(code);
    int32_t answer = answer_to(c, &request);
    buf_free(&request);
    return answer;
}

static void a_request_counts_once(void **state)
{
    struct buf request = signed_request(REQ_GET_BROKER_CONFIG);
    struct client *other = client_new(&f);
    struct rem_nonce its;
    assert_int_equal(answer_to(other, &request), RESP_NO_PERMISSION);
    ask_for_nonce(other, &its);
    assert_string_not_equal(its.text, nonce.text);
    assert_int_equal(answer_to(other, &request), RESP_NO_PERMISSION);
    assert_int_equal(answer_to(c, &request), RESP_SUCCESS);
    assert_int_equal(answer_to(c, &request), RESP_NO_PERMISSION);
    ask_for_nonce(c, &its); /* does not begin the sequence again */
    assert_int_equal(answer_to(c, &request), RESP_NO_PERMISSION);
    assert_int_equal(ask(REQ_GET_BROKER_CONFIG), RESP_SUCCESS);
    client_free(other);
    buf_free(&request);
}

static void every_part_is_signed(void **state)
{
    static const char *const changes[][2] = {
        {"\"code\":26", "\"code\":28"}, {"\"ab\":\"cd\"", "\"abc\":\"d\""}, {"\"ab\"", "\"ax\""},
        {"\"flag\":0", "\"flag\":4"},   {"its remark", "its Remark"},       {"its body", "its Body"},
    };
    for (size_t i = 0; i < sizeof changes / sizeof changes[0]; i++) {
        struct buf request = signed_request(REQ_GET_BROKER_CONFIG);
        ptrdiff_t at = str_find(buf_str(&request), str_from(changes[i][0]));
        assert_true(at >= 0);
        memcpy(request.data + at, changes[i][1], strlen(changes[i][1]));
        assert_int_equal(answer_to(c, &request), RESP_NO_PERMISSION);
        buf_free(&request);
    }
}

/* The text that a server signs has the user's name in it, so it could be cut into the values of a client's request. */
static void it_is_no_signature_of_a_client(void **state)
{
    struct buf request = signed_request(REQ_GET_BROKER_CONFIG), text = {0};
    struct rem_command sent;
    const char *why;
    assert_true(rem_decode(request.data, request.len, &sent, &why));
    rem_nonce_signed_head(&sent, str_from(nonce.text), &text);
    buf_add_str(&text, sent.body);
    size_t name = (size_t)str_find(buf_str(&text), STR_LIT("inner"));
    char *before = str_dupz(str_make(text.data, name)), *signature = str_dupz(rem_ext(&sent, REM_SERVER_SIGNATURES));
    assert_int_equal(client_ask(c, REQ_GET_BROKER_CONFIG, str_skip(buf_str(&text), name + strlen("inner")),
                                (const char *const[]){"A", before, "AccessKey", "inner", "Signature", signature, NULL}),
                     RESP_NO_PERMISSION);
    free(before);
    free(signature);
    buf_free(&text);
    buf_free(&request);
}

static void one_of_the_secrets_is_enough(void **state)
{
    sign_as("inner", "the next one");
    assert_int_equal(ask(REQ_GET_BROKER_CONFIG), RESP_NO_PERMISSION);
    rem_sign_also(STR_LIT("inner"), STR_LIT("a secret"));
    assert_int_equal(ask(REQ_GET_BROKER_CONFIG), RESP_SUCCESS);
}

/* Returns whether a server that gives no nonce sees a signature. */
static bool stranger_gets_signature(int32_t code)
{
    const struct canned_answer answers[] = {{REQ_GET_NONCE, .response = RESP_REQUEST_CODE_NOT_SUPPORTED}, {code}};
    struct canned_server s;
    struct rem_frame frame;
    struct rem_command answer;
    canned_start(&s, answers, 2);
    struct sync_client *client = sync_client_new(30000);
    sync_begin(client, &frame, code);
    assert_int_equal(sync_call_ok(client, s.address, &frame, STR_NULL, &answer, &err), 0);
    sync_client_free(client);
    bool gets = strstr(canned_stop(&s), "Signature") != NULL;
    buf_free(&s.asked);
    return gets;
}

static void only_legacy_servers_get_a_signature_without_a_nonce(void **state)
{
    assert_false(stranger_gets_signature(REQ_GET_BROKER_CONFIG));
    assert_int_equal(legacy_servers_begin("127.0.0.1", &err), 0);
    assert_true(stranger_gets_signature(REQ_GET_BROKER_CONFIG));
    assert_false(stranger_gets_signature(REQ_GET_ROUTEINFO_BY_TOPIC));
}

#define A_NONCE "nonce=0123456789abcdef0123456789abcdef"

static void ask_and_wait(const char *address, int32_t code)
{
    struct rem_frame frame;
    struct rem_command answer;
    struct sync_client *client = sync_client_new(30000);
    sync_begin(client, &frame, code);
    assert_int_equal(sync_call_ok(client, address, &frame, STR_NULL, &answer, &err), 0);
    sync_client_free(client);
}

static void a_slow_server_that_has_given_a_nonce_gets_a_signature(void **state)
{
    const struct canned_answer answers[] = {{REQ_GET_NONCE, .fields = A_NONCE, .times = 1},
                                            {REQ_GET_NONCE, .fields = A_NONCE, .delay_ms = REM_NONCE_MS + 500},
                                            {REQ_GET_BROKER_CONFIG, REM_SERVER_SIGNATURES}};
    struct canned_server s;
    canned_start(&s, answers, 3);
    ask_and_wait(s.address, REQ_GET_BROKER_CONFIG);
    ask_and_wait(s.address, REQ_GET_BROKER_CONFIG);
    canned_stop(&s);
    buf_free(&s.asked);
}

/* As RocketMQ 4 does. */
static void a_server_that_ignores_the_question_gets_the_request(void **state)
{
    const struct canned_answer answers[] = {{REQ_GET_NONCE, .silent = true}, {REQ_REGISTER_BROKER}};
    struct canned_server s;
    canned_start(&s, answers, 2);
    ask_and_wait(s.address, REQ_REGISTER_BROKER);
    canned_stop(&s);
    buf_free(&s.asked);
}

struct slow_call {
    struct net_task begin, end;
    const char *address;
    struct rem_channel *channel;
    atomic_int response; /* 1 + its code; 0: none yet */
    atomic_bool is_freed;
};

static void note_response(void *arg, const struct rem_command *response, enum rem_lost lost, const char *why)
{
    atomic_store(&((struct slow_call *)arg)->response, response ? 1 + response->code : -1);
}

static void call_controller(struct net_loop *loop, struct net_task *t)
{
    struct slow_call *s = LIST_ENTRY(t, struct slow_call, begin);
    struct rem_call call;
    s->channel = rem_channel_new(loop, str_from(s->address), &rem_channel_protocol);
    if (s->channel && rem_channel_begin(s->channel, &call, REQ_CROCKET_CONTROLLER_MESSAGE, false)) {
        call.signer = rem_own_signer();
        rem_call_send(&call, STR_NULL, 30000, note_response, s);
    }
}

static void free_channel(struct net_loop *loop, struct net_task *t)
{
    struct slow_call *s = LIST_ENTRY(t, struct slow_call, end);
    rem_channel_free(s->channel);
    atomic_store(&s->is_freed, true);
}

static void a_slow_controller_gets_a_signature(void **state)
{
    const struct canned_answer answers[] = {{REQ_GET_NONCE, .fields = A_NONCE, .delay_ms = REM_NONCE_MS + 500},
                                            {REQ_CROCKET_CONTROLLER_MESSAGE, REM_SERVER_SIGNATURES}};
    struct canned_server s;
    canned_start(&s, answers, 2);
    struct slow_call call = {.begin.fn = call_controller, .end.fn = free_channel, .address = s.address};
    net_loop_post(f.pool.loops[0], &call.begin);
    AWAIT(atomic_load(&call.response));
    net_loop_post(f.pool.loops[0], &call.end);
    AWAIT(atomic_load(&call.is_freed));
    canned_stop(&s);
    buf_free(&s.asked);
    assert_int_equal(atomic_load(&call.response), 1 + RESP_SUCCESS);
}

static void a_ticket_opens_the_replication_port_once(void **state)
{
    struct access *a = broker_access(f.b);
    struct net_address trusted;
    uint8_t ticket[TICKET_SIZE] = {0};
    assert_int_equal(net_address_parse(&trusted, STR_LIT("192.0.2.7:1"), &err), 0);
    assert_int_equal(ticket_check(a, &here, NULL, &err), -1);
    assert_int_equal(ticket_check(a, &trusted, NULL, &err), -1);
    assert_int_equal(ticket_check(a, &here, ticket, &err), -1);
    assert_int_equal(ask(REQ_GET_REPLICATION_TICKET), RESP_SUCCESS);
    assert_int_equal(c->answer.body.len, TICKET_SIZE);
    memcpy(ticket, c->answer.body.ptr, TICKET_SIZE);
    assert_int_equal(ticket_check(a, &here, ticket, &err), 0);
    assert_int_equal(ticket_check(a, &here, ticket, &err), -1);
}

static void sign_as_earlier_releases(void)
{
    assert_int_equal(legacy_servers_begin("127.0.0.1", &err), 0);
    nonce.text[0] = '\0';
}

static void tools_get_no_ticket_and_open_no_port(void **state)
{
    sign_as_earlier_releases();
    struct buf ticket = signed_request(REQ_GET_REPLICATION_TICKET), config = signed_request(REQ_GET_BROKER_CONFIG);
    legacy_servers_end();
    assert_int_equal(answer_to(c, &ticket), RESP_NO_PERMISSION);
    assert_int_equal(answer_to(c, &config), RESP_SUCCESS);
    assert_int_equal(ticket_check(broker_access(f.b), &here, NULL, &err), -1);
    buf_free(&ticket);
    buf_free(&config);
}

static void a_replica_that_went_back_is_let_in(void **state)
{
    sign_as_earlier_releases();
    struct buf request = signed_request(REQ_GET_ALL_DELAY_OFFSET);
    legacy_servers_end();
    assert_int_equal(answer_to(c, &request), RESP_SUCCESS);
    assert_int_equal(ticket_check(broker_access(f.b), &here, NULL, &err), 0);
    buf_free(&request);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_request_counts_once, setup, teardown),
        cmocka_unit_test_setup_teardown(every_part_is_signed, setup, teardown),
        cmocka_unit_test_setup_teardown(it_is_no_signature_of_a_client, setup, teardown),
        cmocka_unit_test_setup_teardown(one_of_the_secrets_is_enough, setup, teardown),
        cmocka_unit_test_setup_teardown(only_legacy_servers_get_a_signature_without_a_nonce, setup, teardown),
        cmocka_unit_test_setup_teardown(a_slow_server_that_has_given_a_nonce_gets_a_signature, setup, teardown),
        cmocka_unit_test_setup_teardown(a_server_that_ignores_the_question_gets_the_request, setup, teardown),
        cmocka_unit_test_setup_teardown(a_slow_controller_gets_a_signature, setup, teardown),
        cmocka_unit_test_setup_teardown(a_ticket_opens_the_replication_port_once, setup, teardown),
        cmocka_unit_test_setup_teardown(tools_get_no_ticket_and_open_no_port, setup, teardown),
        cmocka_unit_test_setup_teardown(a_replica_that_went_back_is_let_in, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
