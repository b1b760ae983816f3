/* A client of the gRPC port, for tests: one request on a connection of its own. */
#ifndef CROCKET_TESTS_GRPC_CLIENT_H
#define CROCKET_TESTS_GRPC_CLIENT_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "wire/grpc/messages.h"
#include <arpa/inet.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define GRPC_MESSAGE(to, type)                                                                                         \
    {                                                                                                                  \
        .topic = &(const struct pb_resource){.name = STR_LIT(to)},                                                     \
        .system_properties =                                                                                           \
            &(const struct pb_system_properties){.message_id = STR_LIT("id"), .message_type = (type)},                 \
        .body = STR_LIT("x"),                                                                                          \
    }

enum { GRPC_DATA = 0, GRPC_HEADERS = 1, GRPC_SETTINGS = 4, GRPC_PREFIX = 5 };

static inline void grpc_add_frame(struct buf *out, uint8_t type, uint8_t flags, uint8_t stream, struct str payload)
{
    const uint8_t head[] = {0, (uint8_t)(payload.len >> 8), (uint8_t)payload.len, type, flags, 0, 0, 0, stream};
    buf_add(out, head, sizeof head);
    buf_add_str(out, payload);
}

static inline void grpc_add_request(struct buf *out, const char *path, const struct pb_type *type, const void *request)
{
    const char *const headers[] = {":method",        "POST",  ":scheme", "http",         ":authority",
                                   "localhost",      ":path", path,      "content-type", "application/grpc",
                                   "x-mq-client-id", "me"};
    size_t size = pb_size(type, request);
    const uint8_t prefix[GRPC_PREFIX] = {0, 0, 0, (uint8_t)(size >> 8), (uint8_t)size};
    struct buf part = {0};
    buf_add_lit(out, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
    grpc_add_frame(out, GRPC_SETTINGS, 0, 0, STR_LIT(""));
    for (size_t i = 0; i < sizeof headers / sizeof headers[0]; i++) {
        if (i % 2 == 0)
            buf_add_byte(&part, 0);
        buf_add_byte(&part, (uint8_t)strlen(headers[i]));
        buf_add_str(&part, str_from(headers[i]));
    }
    grpc_add_frame(out, GRPC_HEADERS, 4, 1, buf_str(&part));
    buf_clear(&part);
    buf_add(&part, prefix, sizeof prefix);
    pb_write(type, request, &part);
    grpc_add_frame(out, GRPC_DATA, 1, 1, buf_str(&part));
    buf_free(&part);
}

#define GRPC_ASK(port, method, name, request, arena)                                                                   \
    grpc_ask(port, "/apache.rocketmq.v2.MessagingService/" method, &pb_##name##_request_type, request,                 \
             &pb_##name##_response_type, sizeof(struct pb_##name##_response), arena)

/* Returns the answer, in the arena. */
static inline const void *grpc_ask(uint16_t port, const char *path, const struct pb_type *type, const void *request,
                                   const struct pb_type *answer_type, size_t answer_size, struct arena *a)
{
    struct sockaddr_in to = {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    void *answer = arena_alloc(a, answer_size);
    char *payload = arena_alloc(a, UINT16_MAX);
    struct buf out = {0};
    uint8_t head[9];
    size_t len;
    grpc_add_request(&out, path, type, request);
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&to, sizeof to), 0);
    assert_int_equal(write(fd, out.data, out.len), out.len);
    do {
        assert_int_equal(recv(fd, head, sizeof head, MSG_WAITALL), sizeof head);
        len = (size_t)head[1] << 8 | head[2];
        assert_int_equal(recv(fd, payload, len, MSG_WAITALL), len);
    } while (head[3] != GRPC_DATA);
    close(fd);
    buf_free(&out);
    assert_true(len >= GRPC_PREFIX);
    assert_true(pb_read(answer_type, str_make(payload + GRPC_PREFIX, len - GRPC_PREFIX), a, answer));
    return answer;
}

static inline const struct pb_send_message_response *grpc_send(uint16_t port, const struct pb_message *messages,
                                                               size_t n, struct arena *a)
{
    const struct pb_send_message_request request = {.messages = {n, messages}};
    return GRPC_ASK(port, "SendMessage", send_message, &request, a);
}

#endif
