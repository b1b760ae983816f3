/*
 * How fast a client sends over gRPC as the SDKs of RocketMQ 5 do: a call for each message, to one broker and queue after the other.
 *
 * address=IP:PORT,... the gRPC ports of the masters
 * topic= under=128 size=1024 queues=8
 * and the arguments of measure.h
 */
#include "clib.h"
#include "measure.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <nghttp2/nghttp2.h>
#include <poll.h>
#include <pthread.h>
#include <unistd.h>

enum { MOST_BROKERS = 8, PREFIX = 5, HEAD = 512, BUFFER = 1 << 20, ID_DIGITS = 34 };

/* Keys of fields: number << 3 | wire type. */
enum {
    REQUEST_MESSAGES = 1 << 3 | 2,
    MESSAGE_TOPIC = 1 << 3 | 2,
    MESSAGE_SYSTEM_PROPERTIES = 3 << 3 | 2,
    MESSAGE_BODY = 4 << 3 | 2,
    RESOURCE_NAME = 2 << 3 | 2,
    PROPERTY_MESSAGE_ID = 3 << 3 | 2,
    PROPERTY_QUEUE_ID = 13 << 3
};

struct connection {
    int fd;
    nghttp2_session *session;
    size_t waiting;
    uint8_t output[BUFFER];
};

struct call {
    int64_t begun_ns;
    size_t length, sent, received;
    uint8_t response[PREFIX + 6], *request;
};

static struct connection connections[MOST_BROKERS];
static size_t brokers, size, under, queues;
static const char *topic;

static void die(const char *what)
{
    fprintf(stderr, "grpc_rate: %s\n", what);
    _exit(1);
}

static uint8_t *put_number(uint8_t *to, size_t n)
{
    for (; n > 127; n >>= 7)
        *to++ = (uint8_t)(n | 128);
    *to++ = (uint8_t)n;
    return to;
}

static uint8_t *put_bytes(uint8_t *to, size_t key, const void *bytes, size_t n)
{
    to = put_number(put_number(to, key), n);
    memcpy(to, bytes, n);
    return to + n;
}

/* A SendMessageRequest with its prefix. The body is what the call's buffer holds there. */
static void write_request(struct call *c, size_t number)
{
    uint8_t head[HEAD], part[HEAD / 2], *end, *at;
    char id[ID_DIGITS + 1];
    snprintf(id, sizeof id, "0102FC00000001%04X%016zX", (unsigned)getpid() & 0xffff, number);
    end = put_bytes(part, RESOURCE_NAME, topic, strlen(topic));
    at = put_bytes(head, MESSAGE_TOPIC, part, (size_t)(end - part));
    end = put_bytes(part, PROPERTY_MESSAGE_ID, id, ID_DIGITS);
    end = put_number(put_number(end, PROPERTY_QUEUE_ID), number / brokers % queues);
    at = put_bytes(at, MESSAGE_SYSTEM_PROPERTIES, part, (size_t)(end - part));
    size_t head_size = (size_t)(put_number(put_number(at, MESSAGE_BODY), size) - head);
    at = put_number(put_number(c->request + PREFIX, REQUEST_MESSAGES), head_size + size);
    memcpy(at, head, head_size);
    c->length = (size_t)(at - c->request) + head_size + size;
    uint32_t length = htonl((uint32_t)(c->length - PREFIX));
    c->request[0] = 0;
    memcpy(c->request + 1, &length, sizeof length);
}

static ssize_t give_request(nghttp2_session *session, int32_t id, uint8_t *to, size_t room, uint32_t *flags,
                            nghttp2_data_source *source, void *arg)
{
    struct call *c = source->ptr;
    size_t n = c->length - c->sent < room ? c->length - c->sent : room;
    memcpy(to, c->request + c->sent, n);
    c->sent += n;
    *flags = c->sent == c->length ? NGHTTP2_DATA_FLAG_EOF : 0;
    return (ssize_t)n;
}

#define HEADER(name, value)                                                                                            \
    {                                                                                                                  \
        (uint8_t *)(name), (uint8_t *)(value), sizeof(name) - 1, sizeof(value) - 1, 0                                  \
    }

static void begin_call(struct call *c)
{
    static const nghttp2_nv headers[] = {
        HEADER(":method", "POST"),
        HEADER(":scheme", "http"),
        HEADER(":authority", "127.0.0.1"),
        HEADER(":path", "/apache.rocketmq.v2.MessagingService/SendMessage"),
        HEADER("te", "trailers"),
        HEADER("content-type", "application/grpc"),
        HEADER("x-mq-language", "JAVA"),
        HEADER("x-mq-protocol", "v2"),
        HEADER("x-mq-client-version", "5.2.0"),
        HEADER("x-mq-client-id", "bench"),
        HEADER("grpc-timeout", "3S"),
    };
    static size_t number;
    const nghttp2_data_provider data = {.source.ptr = c, .read_callback = give_request};
    *c = (struct call){.begun_ns = measure_now_ns(), .request = c->request};
    write_request(c, ++number);
    nghttp2_session *session = connections[number % brokers].session;
    if (nghttp2_submit_request(session, NULL, headers, sizeof headers / sizeof headers[0], &data, c) < 0)
        die("a call cannot be sent");
}

static int on_data(nghttp2_session *session, uint8_t flags, int32_t id, const uint8_t *bytes, size_t n, void *arg)
{
    struct call *c = nghttp2_session_get_stream_user_data(session, id);
    for (size_t i = 0; i < n && c->received < sizeof c->response; i++)
        c->response[c->received++] = bytes[i];
    return 0;
}

static int on_close(nghttp2_session *session, int32_t id, uint32_t error, void *arg)
{
    static const uint8_t ok[] = {0x08, 0xa0, 0x9c, 0x01}; /* code 20000, after the key and length of the status */
    struct call *c = nghttp2_session_get_stream_user_data(session, id);
    if (error == 0 && memcmp(c->response + PREFIX + 2, ok, sizeof ok) == 0) {
        measure_messages(1);
        measure_latency(c->begun_ns);
    } else {
        measure_failure("the status of a send is not OK");
    }
    begin_call(c);
    return 0;
}

static void connect_to(struct connection *c, const char *address)
{
    char host[16];
    unsigned short port = 0;
    struct sockaddr_in to = {.sin_family = AF_INET};
    nghttp2_session_callbacks *callbacks;
    if (sscanf(address, "%15[0-9.]:%hu", host, &port) != 2 || inet_pton(AF_INET, host, &to.sin_addr) != 1)
        die("address= is not IP:PORT,...");
    to.sin_port = htons(port);
    c->fd = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(c->fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    if (connect(c->fd, (struct sockaddr *)&to, sizeof to))
        die(strerror(errno));
    nghttp2_session_callbacks_new(&callbacks);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
    nghttp2_session_client_new(&c->session, callbacks, NULL);
    nghttp2_session_callbacks_del(callbacks);
    nghttp2_submit_settings(c->session, 0, NULL, 0);
    nghttp2_session_set_local_window_size(c->session, 0, 0, BUFFER);
}

static void write_connection(struct connection *c)
{
    const uint8_t *bytes;
    for (ssize_t n; c->waiting < BUFFER / 2 && (n = nghttp2_session_mem_send(c->session, &bytes)) > 0;) {
        memcpy(c->output + c->waiting, bytes, (size_t)n);
        c->waiting += (size_t)n;
    }
    ssize_t n = c->waiting ? send(c->fd, c->output, c->waiting, MSG_NOSIGNAL | MSG_DONTWAIT) : 0;
    if (n > 0)
        memmove(c->output, c->output + n, c->waiting -= (size_t)n);
}

static void read_connection(struct connection *c)
{
    static uint8_t bytes[BUFFER];
    ssize_t n = recv(c->fd, bytes, sizeof bytes, 0);
    if (n <= 0 || nghttp2_session_mem_recv(c->session, bytes, (size_t)n) < 0)
        die("the connection is closed or broken");
}

static void *send_on(void *arg)
{
    struct call *calls = calloc(under, sizeof *calls);
    for (size_t i = 0; i < under; i++) {
        calls[i].request = memset(malloc(HEAD + size), 'x', HEAD + size);
        begin_call(&calls[i]);
    }
    for (;;) {
        struct pollfd fds[MOST_BROKERS];
        for (size_t i = 0; i < brokers; i++) {
            write_connection(&connections[i]);
            fds[i] = (struct pollfd){connections[i].fd, connections[i].waiting ? POLLIN | POLLOUT : POLLIN, 0};
        }
        poll(fds, brokers, -1);
        for (size_t i = 0; i < brokers; i++)
            if (fds[i].revents & ~POLLOUT)
                read_connection(&connections[i]);
    }
    return NULL;
}

int main(int argc, char **argv)
{
    pthread_t thread;
    topic = argument(argv, "topic", "rate");
    under = (size_t)atol(argument(argv, "under", "128"));
    size = (size_t)atol(argument(argv, "size", "1024"));
    queues = (size_t)atol(argument(argv, "queues", "8"));
    if (strlen(topic) > 127 || queues == 0)
        die("topic= has 127 characters at most, and queues= is 1 or more");
    for (const char *at = argument(argv, "address", ""); at && brokers < MOST_BROKERS; at = strchr(at, ','))
        connect_to(&connections[brokers++], at += *at == ',');
    pthread_create(&thread, NULL, send_on, NULL);
    measure_and_print(argv);
    _exit(0);
}
