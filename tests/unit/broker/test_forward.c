/* A broker that was master until just now passes sends on to the next one. */
#include "unit/broker/broker_fixture.h"

#include "broker/access/access_int.h"
#include "broker/access/users.h"
#include "broker/topic/topic_manager.h"
#include "client/sync_client.h"
#include "os/thread.h"
#include "serve/backend/forward.h"
#include "store/replica.h"
#include "unit/moving_clock.h"
#include "unit/patience.h"
#include "wire/remoting/signature.h"
#include <poll.h>

static struct fixture former, next;
static struct client *to_former, *to_next;

static void pass_on(struct fixture *from, const struct fixture *to)
{
    char address[64];
    snprintf(address, sizeof address, "127.0.0.1:%u", broker_port(to->b));
    backend_follow(from->backend, address);
}

static int setup(void **state)
{
    fixture_start(&former, NULL);
    fixture_start(&next, NULL);
    to_former = client_new(&former);
    to_next = client_new(&next);
    make_topic(to_former, "T", "1");
    make_topic(to_next, "T", "1");
    pass_on(&former, &next);
    return 0;
}

static int teardown(void **state)
{
    client_free(to_former);
    client_free(to_next);
    fixture_stop(&former);
    fixture_stop(&next);
    return 0;
}

static int32_t send_to_queue(struct client *c, const char *id)
{
    return ASK_BODY(c, REQ_SEND_MESSAGE_V2, "x", "a", "PG", "b", "T", "c", "TBW102", "d", "4", "e", id, "f", "0", "g",
                    "1700000000000", "h", "0", "i", "", "j", "0", "k", "false", "m", "false");
}

static int32_t pop_lite(struct client *c)
{
    return ASK(c, REQ_POP_LITE_MESSAGE, "clientId", "c", "consumerGroup", "G", "topic", "L", "maxMsgNum", "1",
               "invisibleTime", "1000", "pollTime", "0", "bornTime", "0", "attemptId", "a");
}

/* Only the master has the topic, which is not one of lite topics. */
static void lite_pops_go_to_the_master(void **state)
{
    struct err err;
    make_topic(to_next, "L", "1");
    assert_true(broker_demote(former.b, 0, 1000, &err));
    assert_int_equal(pop_lite(to_former), RESP_INVALID_PARAMETER);
    assert_int_equal(pop_lite(to_next), RESP_INVALID_PARAMETER);
}

static void the_answer_is_the_masters(void **state)
{
    char direct[64];
    struct err err;
    assert_int_equal(send_message(to_next, "T", "0", "", "one"), 0);
    snprintf(direct, sizeof direct, "%.*s", STR_ARG(rem_ext(&to_next->answer, "msgId")));
    assert_true(broker_demote(former.b, 0, 1000, &err));
    assert_int_equal(send_message(to_former, "T", "0", "K\001v\"\\\002", "two"), 1);
    /* Ids begin with the address of who stored the message. */
    assert_memory_equal(rem_ext(&to_former->answer, "msgId").ptr, direct, 16);
    assert_int_equal(store_log_end(former.b->store), 0);
    /* What the master refuses is refused: there is no such queue. */
    assert_int_equal(send_to_queue(to_former, "7"), send_to_queue(to_next, "7"));
    assert_int_not_equal(to_former->answer.code, RESP_SUCCESS);
    /* On a worker's lane. */
    assert_int_equal(ASK(to_former, REQ_CONSUMER_SEND_MSG_BACK, "offset", "0", "group", "nobody", "delayLevel", "0"),
                     ASK(to_next, REQ_CONSUMER_SEND_MSG_BACK, "offset", "0", "group", "nobody", "delayLevel", "0"));
}

/* The master's only connection is from the former one. */
static void a_message_comes_from_the_client(void **state)
{
    struct sockaddr_in client;
    socklen_t len = sizeof client;
    struct msg_view v;
    assert_int_equal(getsockname(to_former->fd, (struct sockaddr *)&client, &len), 0);
    assert_int_equal(send_message(to_former, "T", "0", "", "x"), 0);
    assert_int_equal(ASK(to_next, REQ_VIEW_MESSAGE_BY_ID, "offset", "0"), RESP_SUCCESS);
    assert_int_equal(msg_decode((const uint8_t *)to_next->answer.body.ptr, to_next->answer.body.len, &v), MSG_OK);
    assert_int_equal(v.m.born_host.port, ntohs(client.sin_port));
    assert_int_equal(v.m.born_host.addr_len, 4);
    assert_memory_equal(v.m.born_host.addr, &client.sin_addr, 4);
}

static void begin_send(void)
{
    client_send(to_former, REQ_SEND_MESSAGE_V2, STR_LIT("x"),
                (const char *const[]){"a", "PG", "b", "T", "c", "TBW102", "d", "4", "e",     "0", "f",     "0", "g",
                                      "1", "h",  "0", "i", "",  "j",      "0", "k", "false", "m", "false", NULL});
}

/* The answers may come in any order: a send that is on the disk already is answered before those that wait for it. */
static void expect_stored_in_order(int sends)
{
    int32_t first = to_former->opaque - sends + 1;
    for (int i = 0; i < sends; i++) {
        char offset[12];
        client_receive(to_former);
        assert_int_equal(to_former->answer.code, RESP_SUCCESS);
        snprintf(offset, sizeof offset, "%d", to_former->answer.opaque - first);
        expect_field(to_former, "queueOffset", offset);
    }
}

static void requests_wait_in_order_for_a_master_that_is_not_ready(void **state)
{
    enum { SENDS = 20 };
    pass_on(&next, &former); /* it still follows */
    for (int i = 0; i < SENDS; i++)
        begin_send();
    thread_sleep_ms(50);
    backend_follow(next.backend, NULL);
    expect_stored_in_order(SENDS);
}

static int32_t commit(struct client *c, const char *offset)
{
    return ASK(c, REQ_UPDATE_CONSUMER_OFFSET, "consumerGroup", "TOOLS_CONSUMER", "topic", "T", "queueId", "0",
               "commitOffset", offset);
}

static int64_t position(const struct fixture *f)
{
    return offset_query(f->b->offsets, STR_LIT("TOOLS_CONSUMER"), STR_LIT("T"), 0);
}

/* Also by a broker that does not know that it was the master, since it crashed and came back as a slave. */
static void positions_go_to_the_master(void **state)
{
    char address[64];
    snprintf(address, sizeof address, "127.0.0.1:%u", broker_port(next.b));
    backend_follow(former.backend, address);
    assert_int_equal(commit(to_former, "3"), RESP_SUCCESS);
    assert_int_equal(position(&former), -1);
    assert_int_equal(position(&next), 3);
}

static void begin_commit(const char *offset)
{
    client_send(to_former, REQ_UPDATE_CONSUMER_OFFSET, STR_NULL,
                (const char *const[]){"consumerGroup", "TOOLS_CONSUMER", "topic", "T", "queueId", "0", "commitOffset",
                                      offset, NULL});
}

/* In steps, so that a probe that is in flight does not time out. */
static void let_pass(int64_t ms)
{
    for (; ms > 0; ms -= 125) {
        clock_forward(125);
        thread_sleep_ms(10);
    }
}

/* The answer of a broker that has tried for long enough. */
static int32_t answer_after_all(void)
{
    thread_sleep_ms(50); /* it has begun to try */
    let_pass(FORWARD_WAIT_MS);
    return client_answer(to_former);
}

static void a_slave_serves_consumers_while_the_master_is_gone(void **state)
{
    char address[64];
    int port = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof at;
    assert_int_equal(bind(port, (struct sockaddr *)&at, len), 0); /* nobody listens there */
    assert_int_equal(getsockname(port, (struct sockaddr *)&at, &len), 0);
    snprintf(address, sizeof address, "127.0.0.1:%u", ntohs(at.sin_port));
    backend_follow(former.backend, address);
    begin_commit("4");
    assert_int_equal(answer_after_all(), RESP_SYSTEM_BUSY); /* it may come back at once */
    assert_int_equal(commit(to_former, "5"), RESP_SUCCESS);
    assert_int_equal(position(&former), 5);
    begin_send();
    assert_int_equal(answer_after_all(), RESP_SYSTEM_BUSY); /* only a master takes messages */
    close(port);
    pass_on(&former, &next);
    assert_int_equal(commit(to_former, "6"), RESP_SUCCESS);
    assert_int_equal(position(&next), 6);
}

/* Its machine has lost power, so the connection stays open. */
static void a_slave_serves_consumers_while_the_master_is_silent(void **state)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof at;
    struct client *master = calloc(1, sizeof *master);
    char address[64];
    int port = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(port, (struct sockaddr *)&at, len), 0);
    assert_int_equal(listen(port, 4), 0);
    assert_int_equal(getsockname(port, (struct sockaddr *)&at, &len), 0);
    snprintf(address, sizeof address, "127.0.0.1:%u", ntohs(at.sin_port));
    backend_follow(former.backend, address);
    begin_commit("4");
    master->fd = accept(port, NULL, NULL);
    client_await_request(master, REQ_GET_BROKER_HA_STATUS);
    client_respond(master, RESP_SUCCESS, STR_NULL);
    assert_int_equal(client_answer(to_former), RESP_SYSTEM_BUSY);
    assert_int_equal(commit(to_former, "5"), RESP_SYSTEM_BUSY);
    assert_int_equal(commit(to_former, "6"), RESP_SUCCESS);
    assert_int_equal(position(&former), 6);
    client_free(master);
    close(port);
}

/* What this slave hands out meanwhile would be unknown to it. */
static void a_slave_does_not_serve_consumers_while_its_master_takes_over(void **state)
{
    pass_on(&next, &former);
    for (int i = 0; i < 2; i++) {
        begin_commit("4");
        assert_int_equal(answer_after_all(), RESP_SYSTEM_BUSY);
    }
    assert_int_equal(position(&former), -1);
    let_pass(10000); /* it never does */
    begin_commit("4");
    (void)answer_after_all();
    assert_int_equal(commit(to_former, "5"), RESP_SUCCESS);
    assert_int_equal(position(&former), 5);
}

/* The next master was not ready yet when this one was elected again. */
static void what_has_waited_is_served_here_after_all(void **state)
{
    pass_on(&next, &former);
    client_send(to_former, REQ_SEND_MESSAGE_V2, STR_LIT("x"),
                (const char *const[]){"a", "PG", "b", "T", "c", "TBW102", "d", "4", "e",     "0", "f",     "0", "g",
                                      "1", "h",  "0", "i", "",  "j",      "0", "k", "false", "m", "false", NULL});
    thread_sleep_ms(50);
    backend_follow(former.backend, NULL);
    assert_int_equal(client_answer(to_former), RESP_SUCCESS);
    assert_true(store_log_end(former.b->store) > 0);
}

static void new_sends_do_not_overtake_those_that_have_waited(void **state)
{
    enum { EACH = 5 };
    pass_on(&next, &former);
    for (int i = 0; i < EACH; i++)
        begin_send();
    thread_sleep_ms(50);
    backend_follow(former.backend, NULL);
    for (int i = 0; i < EACH; i++)
        begin_send();
    expect_stored_in_order(2 * EACH);
}

/* ---- a master whose answers the test gives ---- */

static int master_port;

static void forward_to_the_test(void)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof at;
    char address[64];
    master_port = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(master_port, (struct sockaddr *)&at, len), 0);
    assert_int_equal(listen(master_port, 4), 0);
    assert_int_equal(getsockname(master_port, (struct sockaddr *)&at, &len), 0);
    snprintf(address, sizeof address, "127.0.0.1:%u", ntohs(at.sin_port));
    backend_follow(former.backend, address);
}

/* Once the client has sent something. */
static struct client *accept_as_master(void)
{
    struct client *master = calloc(1, sizeof *master);
    struct timeval wait = {.tv_sec = 20};
    assert_non_null(master);
    master->fd = accept(master_port, NULL, NULL);
    setsockopt(master->fd, SOL_SOCKET, SO_RCVTIMEO, &wait, sizeof wait);
    client_await_request(master, REQ_GET_BROKER_HA_STATUS);
    client_respond(master, RESP_SUCCESS, STR_NULL);
    return master;
}

/* An error would make the producer send it again. */
static void a_late_answer_to_a_send_counts(void **state)
{
    forward_to_the_test();
    begin_send();
    struct client *master = accept_as_master();
    client_await_request(master, REQ_SEND_MESSAGE_V2);
    int32_t send = master->answer.opaque;
    client_await_request(master, REQ_GET_BROKER_HA_STATUS); /* is it lost, or slow? */
    client_respond(master, RESP_SUCCESS, STR_NULL);
    master->answer.opaque = send;
    client_respond(master, RESP_SUCCESS, STR_NULL);
    assert_int_equal(client_answer(to_former), RESP_SUCCESS);
    client_free(master);
    close(master_port);
}

/* It waits for replicas, which move to the next master. */
static void a_send_in_flight_survives_another_change_of_master(void **state)
{
    forward_to_the_test();
    begin_send();
    struct client *master = accept_as_master();
    client_await_request(master, REQ_SEND_MESSAGE_V2);
    pass_on(&former, &next);
    begin_send();
    client_receive(to_former);
    assert_int_equal(to_former->answer.code, RESP_SUCCESS);
    assert_int_equal(to_former->answer.opaque, to_former->opaque);
    client_respond(master, RESP_SUCCESS, STR_NULL);
    client_receive(to_former);
    assert_int_equal(to_former->answer.code, RESP_SUCCESS);
    client_free(master);
    close(master_port);
}

/* For example because its disk is full. */
static void a_master_that_takes_no_messages_says_why(void **state)
{
    store_refuse_sends(next.b->store);
    assert_int_equal(send_to_queue(to_former, "0"), RESP_SERVICE_NOT_AVAILABLE);
    expect_remark(to_former, "messages go to its master");
}

static void respond_not_master(struct client *master)
{
    struct buf out = {0};
    struct rem_frame frame;
    rem_frame_begin(&frame, &out, RESP_SERVICE_NOT_AVAILABLE);
    rem_frame_header_end(&frame, REM_FLAG_RESPONSE, master->answer.opaque,
                         STR_LIT("this broker is not the master, or not yet"));
    rem_frame_finish(&frame, 0);
    client_write(master, &out);
    buf_free(&out);
}

/* Go's client commits so when it stops. */
static void a_last_commit_is_sent_again_if_it_came_too_early(void **state)
{
    struct buf out = {0};
    struct rem_frame frame;
    forward_to_the_test();
    rem_frame_begin(&frame, &out, REQ_UPDATE_CONSUMER_OFFSET);
    rem_frame_str(&frame, "consumerGroup", STR_LIT("TOOLS_CONSUMER"));
    rem_frame_str(&frame, "topic", STR_LIT("T"));
    rem_frame_str(&frame, "queueId", STR_LIT("0"));
    rem_frame_str(&frame, "commitOffset", STR_LIT("9"));
    rem_frame_header_end_as(&frame, 317, REM_FLAG_ONEWAY, 1, STR_NULL);
    rem_frame_finish(&frame, 0);
    client_write(to_former, &out);
    buf_free(&out);
    struct client *master = accept_as_master();
    client_await_request(master, REQ_UPDATE_CONSUMER_OFFSET);
    /* Older clients name the queues of static topics in another way. */
    assert_int_equal(master->answer.version, 317);
    respond_not_master(master);
    client_await_request(master, REQ_GET_BROKER_HA_STATUS);
    client_respond(master, RESP_SUCCESS, STR_NULL);
    client_await_request(master, REQ_UPDATE_CONSUMER_OFFSET);
    expect_field(master, "commitOffset", "9");
    client_free(master);
    close(master_port);
}

/* It may have stored the message before it died. */
static void what_a_dying_master_got_is_not_sent_again(void **state)
{
    forward_to_the_test();
    begin_send();
    struct client *master = accept_as_master();
    client_await_request(master, REQ_SEND_MESSAGE_V2);
    client_free(master);
    assert_int_equal(client_answer(to_former), RESP_SYSTEM_BUSY);
    assert_int_equal(poll(&(struct pollfd){master_port, POLLIN, 0}, 1, 100), 0);
    close(master_port);
}

static void two_that_take_each_other_for_the_master_refuse(void **state)
{
    pass_on(&next, &former);
    store_refuse_sends(next.b->store);
    store_refuse_sends(former.b->store);
    begin_send();
    assert_int_equal(answer_after_all(), RESP_SYSTEM_BUSY);
}

/* ---- changes for the whole group ---- */

static int32_t create_user(struct client *c, const char *user)
{
    return ASK_BODY(c, REQ_AUTH_CREATE_USER, user, "username", "u");
}

static bool has_user(const struct fixture *f)
{
    return map_get(&f->b->access->users, STR_LIT("u")) != NULL;
}

/* Java's tools create a user at each broker of the group, and end at the first error. */
static void users_are_those_of_the_master(void **state)
{
    assert_int_equal(create_user(to_former, "{\"password\":\"p\"}"), RESP_SUCCESS);
    assert_true(has_user(&next));
    assert_false(has_user(&former));
    assert_int_equal(create_user(to_former, "{\"password\":\"p\",\"userType\":\"Normal\"}"), RESP_SUCCESS);
    assert_int_equal(create_user(to_former, "{\"password\":\"other\"}"), RESP_NO_PERMISSION);
    expect_remark(to_former, "The user is existed");
    assert_int_equal(ASK(to_former, REQ_AUTH_DELETE_ACL, "subject", "User:u"), RESP_SUCCESS); /* it has none any more */
    assert_int_equal(ASK(to_former, REQ_AUTH_DELETE_USER, "username", "u"), RESP_SUCCESS);
    assert_false(has_user(&next));
}

static void with_fixed_roles_only_changes_go_to_the_master(void **state)
{
    char address[64];
    snprintf(address, sizeof address, "127.0.0.1:%u", broker_port(next.b));
    backend_follow(former.backend, NULL);
    backend_follow_fixed(former.backend, address);
    assert_int_equal(create_user(to_former, "{\"password\":\"p\"}"), RESP_SUCCESS);
    assert_true(has_user(&next));
    assert_false(has_user(&former));
    assert_int_equal(ASK(to_former, REQ_DELETE_TOPIC_IN_BROKER, "topic", "T"), RESP_SUCCESS);
    assert_int_equal(ASK(to_next, REQ_GET_TOPIC_CONFIG, "topic", "T"), RESP_TOPIC_NOT_EXIST);
    assert_int_equal(send_message(to_former, "T", "0", "", "x"), 0);
    assert_true(store_log_end(former.b->store) > 0);
}

static int32_t send_back_for_nobody(struct client *c)
{
    return ASK(c, REQ_CONSUMER_SEND_MSG_BACK, "offset", "0", "group", "nobody", "delayLevel", "0");
}

/* The master has the locks and knows what is in flight, whether or not its log can be copied. */
static void with_fixed_roles_consumers_go_to_the_master_until_it_is_silent(void **state)
{
    char address[64];
    struct err err;
    snprintf(address, sizeof address, "127.0.0.1:%u", broker_port(next.b));
    assert_true(broker_demote(former.b, 0, 1000, &err));
    backend_follow_fixed(former.backend, address);
    backend_check_master(former.backend);
    assert_int_equal(commit(to_former, "3"), RESP_SUCCESS);
    assert_int_equal(position(&next), 3);
    assert_int_equal(send_back_for_nobody(to_former), send_back_for_nobody(to_next));

    backend_follow_fixed(former.backend, "127.0.0.1:1");
    backend_check_master(former.backend);
    assert_false(backend_goes_to_master(former.backend, REM_FORWARDED_IF_ANSWERED));
}

static void a_slave_that_opens_waits_until_it_knows_its_master(void **state)
{
    char address[64];
    struct err err;
    snprintf(address, sizeof address, "127.0.0.1:%u", broker_port(next.b));
    assert_true(broker_demote(former.b, 0, 1000, &err));
    backend_await_master(former.backend);
    begin_commit("3");
    thread_sleep_ms(50);
    backend_follow_fixed(former.backend, address);
    backend_stop_awaiting(former.backend);
    assert_int_equal(client_answer(to_former), RESP_SUCCESS);
    assert_int_equal(position(&former), -1);
    assert_int_equal(position(&next), 3);

    backend_await_master(former.backend);
    begin_commit("4");
    thread_sleep_ms(50);
    assert_int_equal(position(&former), -1);
    backend_stop_awaiting(former.backend); /* there is none */
    assert_int_equal(client_answer(to_former), RESP_SUCCESS);
    assert_int_equal(position(&former), 4);
}

/* The next master would not have it. */
static void nothing_is_changed_while_there_is_no_master(void **state)
{
    struct fixture f;
    fixture_start(&f, (const char *const[]){"enableControllerMode", "true", "brokerRole", "SLAVE", NULL});
    struct client *c = client_new(&f);
    assert_int_equal(create_user(c, "{\"password\":\"p\"}"), RESP_SYSTEM_ERROR);
    expect_remark(c, "its group has no master");
    assert_false(has_user(&f));
    client_free(c);
    fixture_stop(&f);
}

/* ---- with access control ---- */

static const struct caller own;

static void allow_sends_to_t(struct fixture *f)
{
    struct refusal no;
    struct err err;
    const struct user_info user = {.username = STR_LIT("user"), .password = STR_LIT("user-secret")};
    const struct str pub = STR_LIT("Pub");
    const struct policy_entry entry = {STR_LIT("Topic:T"), &pub, NULL, 1, 0, STR_LIT("Allow")};
    const struct policy policy = {STR_LIT("Custom"), &entry, 1};
    const struct acl_info acl = {STR_LIT("User:user"), &policy, 1};
    assert_true(access_create_user(f->b->access, &own, &user, &no));
    assert_true(access_put_acl(f->b->access, &own, &acl, &no));
    assert_non_null(topic_ensure(f->b->topics, STR_LIT("T"), 1, PERM_READ | PERM_WRITE, 0, &err));
}

static int setup_with_users(void **state)
{
    static const char *const settings[] = {"authenticationEnabled",
                                           "true",
                                           "authorizationEnabled",
                                           "true",
                                           "initAuthenticationUser",
                                           "{\"username\":\"root\",\"password\":\"root-secret\"}",
                                           NULL};
    fixture_start(&former, settings);
    fixture_start(&next, settings);
    allow_sends_to_t(&former);
    allow_sends_to_t(&next);
    to_former = client_new(&former);
    to_next = client_new(&next);
    pass_on(&former, &next);
    return 0;
}

static int32_t send_as(struct client *c, const char *secret, const char *topic)
{
    static const char *const fields[] = {"a", "PG", "c", "TBW102", "d", "4", "e", "0",     "f", "0",     "g", "1",
                                         "h", "0",  "i", "",       "j", "0", "k", "false", "m", "false", NULL};
    struct buf out = {0};
    struct rem_frame frame;
    assert_true(rem_sign_as(STR_LIT("user"), str_from(secret)));
    rem_frame_begin(&frame, &out, REQ_SEND_MESSAGE_V2);
    for (size_t i = 0; fields[i]; i += 2)
        rem_frame_str(&frame, fields[i], str_from(fields[i + 1]));
    rem_frame_str(&frame, "b", str_from(topic));
    rem_frame_sign(&frame, rem_own_signer(), STR_LIT("x"));
    rem_frame_header_end(&frame, 0, ++c->opaque, STR_NULL);
    buf_add_lit(&out, "x");
    rem_frame_finish(&frame, 0);
    assert_true(rem_sign_as(STR_LIT("root"), STR_LIT("root-secret"))); /* as brokers do */
    client_write(c, &out);
    buf_free(&out);
    return client_answer(c);
}

static void the_master_knows_who_has_sent(void **state)
{
    assert_int_equal(send_as(to_former, "user-secret", "T"), RESP_SUCCESS);
    assert_int_equal(store_log_end(former.b->store), 0);
    assert_true(store_log_end(next.b->store) > 0);
    assert_int_equal(send_as(to_former, "wrong", "T"), RESP_NO_PERMISSION);
    assert_int_equal(send_as(to_former, "user-secret", "U"), RESP_NO_PERMISSION);
}

/* Sends to the former master. sequence: NULL, or a field that only a server's signature should have. */
static int32_t send_signed(const struct rem_signer *signer, const char *sequence)
{
    static const char *const fields[] = {"a", "PG", "b", "T", "c", "TBW102", "d", "4", "e",
                                         "0", "f",  "0", "g", "1", "h",      "0", NULL};
    struct rem_frame frame;
    struct rem_command answer;
    struct err err;
    char address[64];
    struct sync_client *client = sync_client_new(30000);
    sync_client_sign_as(client, signer);
    snprintf(address, sizeof address, "127.0.0.1:%u", broker_port(former.b));
    sync_begin(client, &frame, REQ_SEND_MESSAGE_V2);
    for (size_t i = 0; fields[i]; i += 2)
        rem_frame_str(&frame, fields[i], str_from(fields[i + 1]));
    rem_frame_str(&frame, REM_SEQUENCE, sequence ? str_from(sequence) : STR_NULL);
    if (sync_call(client, address, &frame, STR_LIT("x"), &answer, &err))
        fail_msg("%s", err.text);
    sync_client_free(client);
    return answer.code;
}

/* Its signature is valid only on the connection to the former master. */
static void a_request_of_a_server_is_signed_anew(void **state)
{
    struct rem_signer *user = rem_signer_new(STR_LIT("user"), STR_LIT("user-secret"));
    assert_true(rem_sign_as(STR_LIT("root"), STR_LIT("root-secret")));
    rem_sign_with_nonces();
    for (int round = 0; round < 2; round++) {
        for (int loop = 0; loop < 4; loop++) /* each has its own connection to the master */
            assert_int_equal(send_signed(rem_own_signer(), NULL), RESP_SUCCESS);
        for (int loop = 0; loop < 4; loop++)
            assert_int_equal(send_signed(user, "1000000"), RESP_NO_PERMISSION);
    }
    assert_int_equal(store_log_end(former.b->store), 0);
    assert_true(store_log_end(next.b->store) > 0);
    rem_signer_free(user);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_answer_is_the_masters, setup, teardown),
        cmocka_unit_test_setup_teardown(lite_pops_go_to_the_master, setup, teardown),
        cmocka_unit_test_setup_teardown(users_are_those_of_the_master, setup, teardown),
        cmocka_unit_test_setup_teardown(with_fixed_roles_only_changes_go_to_the_master, setup, teardown),
        cmocka_unit_test_setup_teardown(with_fixed_roles_consumers_go_to_the_master_until_it_is_silent, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_slave_that_opens_waits_until_it_knows_its_master, setup, teardown),
        cmocka_unit_test(nothing_is_changed_while_there_is_no_master),
        cmocka_unit_test_setup_teardown(a_message_comes_from_the_client, setup, teardown),
        cmocka_unit_test_setup_teardown(requests_wait_in_order_for_a_master_that_is_not_ready, setup, teardown),
        cmocka_unit_test_setup_teardown(positions_go_to_the_master, setup, teardown),
        cmocka_unit_test_setup_teardown(a_slave_serves_consumers_while_the_master_is_gone, setup, teardown),
        cmocka_unit_test_setup_teardown(a_slave_serves_consumers_while_the_master_is_silent, setup, teardown),
        cmocka_unit_test_setup_teardown(a_slave_does_not_serve_consumers_while_its_master_takes_over, setup, teardown),
        cmocka_unit_test_setup_teardown(new_sends_do_not_overtake_those_that_have_waited, setup, teardown),
        cmocka_unit_test_setup_teardown(a_send_in_flight_survives_another_change_of_master, setup, teardown),
        cmocka_unit_test_setup_teardown(what_has_waited_is_served_here_after_all, setup, teardown),
        cmocka_unit_test_setup_teardown(what_a_dying_master_got_is_not_sent_again, setup, teardown),
        cmocka_unit_test_setup_teardown(a_late_answer_to_a_send_counts, setup, teardown),
        cmocka_unit_test_setup_teardown(a_master_that_takes_no_messages_says_why, setup, teardown),
        cmocka_unit_test_setup_teardown(a_last_commit_is_sent_again_if_it_came_too_early, setup, teardown),
        cmocka_unit_test_setup_teardown(the_master_knows_who_has_sent, setup_with_users, teardown),
        cmocka_unit_test_setup_teardown(a_request_of_a_server_is_signed_anew, setup_with_users, teardown),
        cmocka_unit_test_setup_teardown(two_that_take_each_other_for_the_master_refuse, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
