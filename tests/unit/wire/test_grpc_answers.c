/* When a call ends, when a client gets its answers, and what is said of clients that leave. */
#include "wire/grpc/server.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/log.h"
#include "net/loop_internal.h"
#include "unit/patience.h"
#include "wire/grpc/messages.h"
#include <nghttp2/nghttp2.h>
#include <stdlib.h>
#include <unistd.h>

enum { CALLS = 1024 };

/* ---- a server that answers nothing by itself ---- */

static struct net_ref last;
static size_t at_once; /* unless this is set: bytes of an answer */

static void answer(struct net_ref stream, size_t len)
{
    static const char body[400000];
    assert_true(len <= sizeof body);
    grpc_write_bytes(stream, str_make(body, len));
    grpc_end(stream, GRPC_OK, NULL);
}

static void keep(struct grpc_call *c, const void *request)
{
    last = c->stream;
    if (at_once)
        answer(last, at_once);
}

static const struct grpc_method methods[] = {
    {.name = "ReceiveMessage", .request = &pb_receive_message_request_type, .fn = keep},
};

static struct {
    struct net_loop *loop;
    struct grpc_server *server;
    nghttp2_session *client;
    int fd;
    int status[CALLS];  /* by number of the call; -1: it goes on */
    int32_t goaways[4]; /* the last stream that each GOAWAY frame has named */
    unsigned goaway_count;
} line;

/* ---- the client ---- */

static int on_header(nghttp2_session *session, const nghttp2_frame *frame, const uint8_t *name, size_t name_len,
                     const uint8_t *value, size_t value_len, uint8_t flags, void *arg)
{
    if (str_eqz(str_make(name, name_len), "grpc-status"))
        line.status[frame->hd.stream_id / 2] = atoi((const char *)value);
    return 0;
}

static int on_frame(nghttp2_session *session, const nghttp2_frame *frame, void *arg)
{
    if (frame->hd.type == NGHTTP2_GOAWAY && line.goaway_count < 4)
        line.goaways[line.goaway_count++] = frame->goaway.last_stream_id;
    return 0;
}

/* Bytes in both directions, and a round of the server. */
static void turn(void)
{
    const uint8_t *out;
    uint8_t in[4096];
    ssize_t n;
    while ((n = nghttp2_session_mem_send(line.client, &out)) > 0)
        assert_int_equal(send(line.fd, out, (size_t)n, 0), n);
    net_loop_round(line.loop, false);
    while ((n = recv(line.fd, in, sizeof in, 0)) > 0)
        assert_int_equal(nghttp2_session_mem_recv(line.client, in, (size_t)n), n);
}

#define TURN_UNTIL(condition) AWAIT((turn(), condition))

static ssize_t empty_message(nghttp2_session *session, int32_t id, uint8_t *to, size_t room, uint32_t *flags,
                             nghttp2_data_source *source, void *arg)
{
    *flags = NGHTTP2_DATA_FLAG_EOF;
    memset(to, 0, 5);
    return 5;
}

/* A frame with the message, and another one with a byte that does not belong there. */
static ssize_t message_and_more(nghttp2_session *session, int32_t id, uint8_t *to, size_t room, uint32_t *flags,
                                nghttp2_data_source *source, void *arg)
{
    static bool begun;
    begun = !begun;
    *flags = begun ? NGHTTP2_DATA_FLAG_NONE : NGHTTP2_DATA_FLAG_EOF;
    memset(to, 0, 5);
    return begun ? 5 : 1;
}

static ssize_t nothing_yet(nghttp2_session *session, int32_t id, uint8_t *to, size_t room, uint32_t *flags,
                           nghttp2_data_source *source, void *arg)
{
    return NGHTTP2_ERR_DEFERRED;
}

/* The number of the call. timeout: as in its header, NULL: none. */
static int submit(const char *timeout, nghttp2_data_source_read_callback request)
{
    const char *const headers[][2] = {{":method", "POST"},
                                      {":scheme", "http"},
                                      {":authority", "server"},
                                      {":path", "/Service/ReceiveMessage"},
                                      {"content-type", "application/grpc"},
                                      {"grpc-timeout", timeout}};
    size_t n = timeout ? 6 : 5;
    nghttp2_nv pairs[6];
    for (size_t i = 0; i < n; i++)
        pairs[i] = (nghttp2_nv){(uint8_t *)(uintptr_t)headers[i][0], (uint8_t *)(uintptr_t)headers[i][1],
                                strlen(headers[i][0]), strlen(headers[i][1]), NGHTTP2_NV_FLAG_NONE};
    const nghttp2_data_provider data = {.read_callback = request};
    int32_t id = nghttp2_submit_request(line.client, NULL, pairs, n, &data, NULL);
    assert_true(id > 0 && id / 2 < CALLS);
    line.status[id / 2] = -1;
    return id / 2;
}

static int call(const char *timeout, nghttp2_data_source_read_callback request)
{
    int number = submit(timeout, request);
    last = (struct net_ref){0};
    turn();
    return number;
}

static bool admit(struct grpc_call *c)
{
    return true;
}

static int start(void **state)
{
    const struct grpc_server_conf conf = {.idle_timeout_ms = *state ? *(int64_t *)*state : 0,
                                          .admit = admit,
                                          .service = "Service",
                                          .methods = methods,
                                          .method_count = 1,
                                          .message_max = 1000,
                                          .workers = 1};
    struct err err;
    struct net_address from;
    nghttp2_session_callbacks *callbacks;
    int pair[2];
    line.loop = net_loop_new(0, &err);
    line.server = grpc_server_new(&conf, &err);
    assert_non_null(line.server);
    assert_int_equal(net_address_parse(&from, STR_LIT("192.0.2.1:1"), &err), 0);
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair), 0);
    line.fd = pair[0];
    atomic_fetch_add(&line.loop->conn_count, 1);
    net_conn_adopt(line.loop, pair[1], &from, NULL, grpc_server_protocol(line.server), line.server);
    nghttp2_session_callbacks_new(&callbacks);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
    line.goaway_count = 0;
    nghttp2_session_client_new(&line.client, callbacks, NULL);
    nghttp2_session_callbacks_del(callbacks);
    nghttp2_submit_settings(line.client, 0, NULL, 0);
    return 0;
}

static int stop(void **state)
{
    close(line.fd);
    for (int i = 0; i < 3; i++)
        net_loop_round(line.loop, false);
    nghttp2_session_del(line.client);
    net_loop_free(line.loop);
    grpc_server_free(line.server);
    return 0;
}

/* ---- tests ---- */

static void a_call_ends_at_its_deadline(void **state)
{
    int64_t begin = clock_mono_ms();
    int patient = call("1H", empty_message), endless = call(NULL, empty_message);
    struct net_ref waits = last;
    int hasty = call("100m", empty_message);
    struct net_ref ends = last;
    assert_true(grpc_alive(waits) && grpc_alive(ends));
    TURN_UNTIL(line.status[hasty] != -1);
    assert_int_equal(line.status[hasty], GRPC_DEADLINE_EXCEEDED);
    assert_true(clock_mono_ms() - begin >= 100);
    assert_false(grpc_alive(ends));
    assert_true(grpc_alive(waits));
    assert_int_equal(line.status[patient], -1);
    assert_int_equal(line.status[endless], -1);
}

static void an_answer_in_time_stays(void **state)
{
    int first = call("100m", empty_message);
    grpc_end(last, GRPC_OK, NULL);
    TURN_UNTIL(line.status[first] != -1);
    int second = call("200m", empty_message); /* the timer of the first one finds it */
    TURN_UNTIL(line.status[second] != -1);
    assert_int_equal(line.status[first], GRPC_OK);
    assert_int_equal(line.status[second], GRPC_DEADLINE_EXCEEDED);
}

static void a_request_that_does_not_come_ends_too(void **state)
{
    int first = call("0n", nothing_yet), second = call("50000u", nothing_yet);
    TURN_UNTIL(line.status[first] != -1 && line.status[second] != -1);
    assert_int_equal(line.status[first], GRPC_DEADLINE_EXCEEDED);
    assert_int_equal(line.status[second], GRPC_DEADLINE_EXCEEDED);
}

static void bytes_behind_the_message_end_the_call(void **state)
{
    int first = call(NULL, message_and_more), second = call(NULL, empty_message);
    TURN_UNTIL(line.status[first] != -1);
    assert_int_equal(line.status[first], GRPC_INTERNAL);
    assert_int_equal(line.status[second], -1);
    assert_true(grpc_alive(last));
}

enum { LONG = 400000 /* bytes: several times the connection's window */ };

static void a_short_answer_passes_a_long_one(void **state)
{
    int first = call(NULL, empty_message);
    struct net_ref stream = last;
    int second = call(NULL, empty_message);
    answer(stream, LONG);
    turn();
    answer(last, 5);
    TURN_UNTIL(line.status[second] != -1);
    assert_int_equal(line.status[first], -1);
    TURN_UNTIL(line.status[first] != -1);
}

/* More short ones come than the client's window takes. */
static void a_long_answer_does_not_wait_for_ever(void **state)
{
    int first = call(NULL, empty_message);
    answer(last, LONG);
    at_once = 16000;
    for (int i = 0; i < 100 && line.status[first] == -1; i++) {
        for (int k = 0; k < 8; k++)
            submit(NULL, empty_message);
        turn();
    }
    at_once = 0;
    assert_int_equal(line.status[first], GRPC_OK);
}

static unsigned lines_logged;

static void count_line(enum log_level level, const char *text)
{
    lines_logged++;
}

static void a_go_client_leaves_without_a_warning(void **state)
{
    /* GOAWAY for stream 1, which nghttp2 would not write */
    static const uint8_t leaves[] = {0, 0, 8, NGHTTP2_GOAWAY, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0};
    call(NULL, empty_message);
    log_set_sink(count_line);
    assert_int_equal(send(line.fd, leaves, sizeof leaves, 0), sizeof leaves);
    net_loop_round(line.loop, false);
    log_set_sink(NULL);
    assert_int_equal(lines_logged, 0);
}

static bool server_has_written(void)
{
    char byte;
    net_loop_round(line.loop, false);
    return recv(line.fd, &byte, 1, MSG_PEEK) >= 0;
}

static void a_call_on_its_way_is_served_when_an_idle_connection_closes(void **state)
{
    turn();
    turn();
    AWAIT(server_has_written()); /* the client has not read it yet */
    int number = call(NULL, empty_message);
    TURN_UNTIL(line.goaway_count == 2);
    answer(last, 1);
    TURN_UNTIL(line.status[number] >= 0);
    assert_int_equal(line.status[number], GRPC_OK);
    assert_int_equal(line.goaways[0], INT32_MAX);
    assert_int_equal(line.goaways[1], 2 * number + 1);
}

static void a_silent_client_is_closed_too(void **state)
{
    char bytes[4096];
    call(NULL, nothing_yet);
    AWAIT((net_loop_round(line.loop, false), recv(line.fd, bytes, sizeof bytes, 0) == 0));
}

int main(void)
{
    static int64_t idle_ms = 500;
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_call_ends_at_its_deadline, start, stop),
        cmocka_unit_test_setup_teardown(an_answer_in_time_stays, start, stop),
        cmocka_unit_test_setup_teardown(a_request_that_does_not_come_ends_too, start, stop),
        cmocka_unit_test_setup_teardown(bytes_behind_the_message_end_the_call, start, stop),
        cmocka_unit_test_setup_teardown(a_short_answer_passes_a_long_one, start, stop),
        cmocka_unit_test_setup_teardown(a_long_answer_does_not_wait_for_ever, start, stop),
        cmocka_unit_test_setup_teardown(a_go_client_leaves_without_a_warning, start, stop),
        cmocka_unit_test_prestate_setup_teardown(a_call_on_its_way_is_served_when_an_idle_connection_closes, start,
                                                 stop, &idle_ms),
        cmocka_unit_test_prestate_setup_teardown(a_silent_client_is_closed_too, start, stop, &idle_ms),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
