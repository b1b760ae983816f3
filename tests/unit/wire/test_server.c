/* A Remoting server: its end while workers still have something to do, and clients of another protocol. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "unit/open_port.h"
#include "unit/patience.h"
#include "wire/remoting/server.h"

#include <arpa/inet.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/socket.h>

static atomic_bool begun, may_end;

static void handle_slowly(struct rem_request *rq, const void *header)
{
    atomic_store(&begun, true);
    AWAIT(atomic_load(&may_end));
    rem_reply(rq, RESP_SUCCESS, NULL);
}

static int dial(uint16_t port)
{
    const struct sockaddr_in to = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(connect(fd, (const struct sockaddr *)&to, sizeof to), 0);
    return fd;
}

static int ask(uint16_t port, int32_t code)
{
    struct rem_frame f;
    struct buf out = {0};
    int fd = dial(port);
    rem_frame_begin(&f, &out, code);
    rem_frame_header_end(&f, 0, 1, STR_NULL);
    rem_frame_finish(&f, 0);
    assert_int_equal(write(fd, out.data, out.len), out.len);
    buf_free(&out);
    return fd;
}

/* The answer comes when the loops have stopped, and is taken from them when the server is gone. Only a sanitizer sees
 * what it touches then. */
static void answer_after_the_end(void **state)
{
    static const struct rem_op ops[] = {
        {.code = REQ_GET_BROKER_CONFIG, .name = "SLOW", .fn = handle_slowly, .lane = REM_LANE_WORKER}};
    const struct rem_server_conf conf = {.what = "test", .admit = admit_anyone};
    struct net_pool pool;
    struct net_listener *listener;
    struct err err;
    assert_int_equal(net_pool_init(&pool, 1, &err), 0);
    struct rem_server *s = rem_server_new(&conf, ops, 1, &err);
    assert_non_null(s);
    assert_int_equal(net_listen(&listener, &pool, STR_LIT("127.0.0.1"), 0, rem_server_protocol(s), s, &err), 0);
    assert_int_equal(net_pool_start(&pool, &err), 0);
    int fd = ask(net_listener_port(listener), REQ_GET_BROKER_CONFIG);
    AWAIT(atomic_load(&begun));
    assert_true(atomic_load(&begun));
    net_listener_stop(listener);
    net_pool_stop(&pool);
    net_listener_free(listener);
    atomic_store(&may_end, true);
    rem_server_free(s);
    net_pool_free(&pool);
    close(fd);
}

static void let_end(struct rem_request *rq, const void *header)
{
    atomic_store(&may_end, true);
    rem_reply(rq, RESP_SUCCESS, NULL);
}

/* A replica copies the table of topics before it confirms the first message of a new dead-letter topic. */
static void waiting_for_replicas_leaves_workers_for_them(void **state)
{
    static const struct rem_op ops[] = {
        {REM_CODE(CONSUMER_SEND_MSG_BACK), .fn = handle_slowly, .raw = true, .lane = REM_LANE_REPLICAS},
        {REM_CODE(GET_TOPIC_CHANGES), .fn = let_end, .raw = true, .lane = REM_LANE_WORKER}};
    const struct rem_server_conf conf = {.what = "test", .admit = admit_anyone, .workers = 1};
    struct net_pool pool;
    struct net_listener *listener;
    struct err err;
    atomic_store(&begun, false);
    atomic_store(&may_end, false);
    assert_int_equal(net_pool_init(&pool, 1, &err), 0);
    struct rem_server *s = rem_server_new(&conf, ops, 2, &err);
    assert_non_null(s);
    assert_int_equal(net_listen(&listener, &pool, STR_LIT("127.0.0.1"), 0, rem_server_protocol(s), s, &err), 0);
    assert_int_equal(net_pool_start(&pool, &err), 0);
    int consumer = ask(net_listener_port(listener), REQ_CONSUMER_SEND_MSG_BACK);
    AWAIT(atomic_load(&begun));
    struct pollfd replica = {ask(net_listener_port(listener), REQ_GET_TOPIC_CHANGES), POLLIN, 0};
    assert_int_equal(poll(&replica, 1, PATIENCE_MS / 2), 1);
    net_listener_stop(listener);
    net_pool_stop(&pool);
    net_listener_free(listener);
    rem_server_free(s);
    net_pool_free(&pool);
    close(consumer);
    close(replica.fd);
}

static void refuse_odd_ones(struct rem_request *rq, const void *header)
{
    int32_t code = rq->cmd->opaque % 2 ? RESP_SYSTEM_ERROR : RESP_SUCCESS;
    struct rem_frame f;
    if (rq->cmd->opaque != 3) {
        rem_reply(rq, code, NULL);
        return;
    }
    const struct rem_token token = rem_later(rq);
    if (rem_token_begin(&token, &f, code))
        rem_token_end(&token, &f, STR_NULL, STR_NULL);
}

/* Sends three messages back, of which only the last is taken. Returns the number of the first response. */
static int32_t first_response(uint16_t port, const char *language)
{
    int fd = dial(port);
    uint8_t frame[512] = {0};
    for (const char *opaque = "134"; *opaque; opaque++) {
        int n = snprintf((char *)frame + 8, 100, "{\"code\":36,\"language\":\"%s\",\"opaque\":%c}", language, *opaque);
        frame[3] = (uint8_t)(n + 4);
        frame[7] = (uint8_t)n;
        assert_int_equal(write(fd, frame, (size_t)n + 8), n + 8);
    }
    struct rem_command response;
    const char *why;
    assert_int_equal(recv(fd, frame, 4, MSG_WAITALL), 4);
    assert_int_equal(recv(fd, frame + 4, frame[3], MSG_WAITALL), frame[3]);
    assert_true(rem_decode(frame, frame[3] + 4u, &response, &why));
    close(fd);
    return response.opaque;
}

static void a_go_client_gets_no_refusal_of_a_message_that_it_sends_back(void **state)
{
    static const struct rem_op ops[] = {{REM_CODE(CONSUMER_SEND_MSG_BACK), .fn = refuse_odd_ones, .raw = true}};
    const struct rem_server_conf conf = {.what = "test", .admit = admit_anyone};
    struct net_pool pool;
    struct net_listener *listener;
    struct err err;
    assert_int_equal(net_pool_init(&pool, 1, &err), 0);
    struct rem_server *s = rem_server_new(&conf, ops, 1, &err);
    assert_non_null(s);
    assert_int_equal(net_listen(&listener, &pool, STR_LIT("127.0.0.1"), 0, rem_server_protocol(s), s, &err), 0);
    assert_int_equal(net_pool_start(&pool, &err), 0);
    assert_int_equal(first_response(net_listener_port(listener), "JAVA"), 1);
    assert_int_equal(first_response(net_listener_port(listener), "GO"), 4);
    net_listener_stop(listener);
    net_pool_stop(&pool);
    net_listener_free(listener);
    rem_server_free(s);
    net_pool_free(&pool);
}

/* Somebody has given an SDK of RocketMQ 5 the wrong port: its user sees why it does not work. */
static void grpc_clients_are_told_their_port(void **state)
{
    static const char preface[] = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
    static const uint8_t settings[] = {0, 0, 0, 4, 0, 0, 0, 0, 0},
                         goaway[] = {7, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0};
    const struct rem_server_conf conf = {.what = "test", .admit = admit_anyone};
    struct net_pool pool;
    struct net_listener *listener;
    struct err err;
    uint8_t answer[512];
    size_t len = 0;
    assert_int_equal(net_pool_init(&pool, 1, &err), 0);
    struct rem_server *s = rem_server_new(&conf, NULL, 0, &err);
    assert_int_equal(net_listen(&listener, &pool, STR_LIT("127.0.0.1"), 0, rem_server_protocol(s), s, &err), 0);
    assert_int_equal(net_pool_start(&pool, &err), 0);
    int fd = dial(net_listener_port(listener));
    assert_int_equal(write(fd, preface, sizeof preface - 1), sizeof preface - 1);
    for (ssize_t n; (n = read(fd, answer + len, sizeof answer - 1 - len)) > 0;) /* until the server closes it */
        len += (size_t)n;
    answer[len] = '\0';
    assert_in_range(len, 27, sizeof answer - 1);
    assert_memory_equal(answer, settings, sizeof settings);
    assert_int_equal(answer[11] + 18, len); /* the length of the frame that is left */
    assert_memory_equal(answer + 12, goaway, sizeof goaway);
    assert_non_null(strstr((const char *)answer + 26, "grpcServerPort"));
    close(fd);
    net_listener_stop(listener);
    net_pool_stop(&pool);
    net_listener_free(listener);
    rem_server_free(s);
    net_pool_free(&pool);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(answer_after_the_end),
                                       cmocka_unit_test(waiting_for_replicas_leaves_workers_for_them),
                                       cmocka_unit_test(a_go_client_gets_no_refusal_of_a_message_that_it_sends_back),
                                       cmocka_unit_test(grpc_clients_are_told_their_port)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
