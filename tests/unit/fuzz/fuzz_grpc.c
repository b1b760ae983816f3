/* A connection to a gRPC server: HTTP/2, headers, framing and messages. Each request comes back as its own answer. */
#include "unit/fuzz/feed.h"
#include "wire/grpc/messages.h"
#include "wire/grpc/server.h"

enum { MOST = 64 * 1024, REQUEST_MAX = 16 * 1024 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void echo(struct grpc_call *c, const void *request)
{
    if (c->method->streams)
        grpc_write(c->stream, c->method->request, request);
    else
        grpc_reply(c->stream, c->method->request, request);
}

static void closed(void *role, struct net_ref s, bool lost)
{
}

static const struct grpc_method methods[] = {
    {.name = "SendMessage", .request = &pb_send_message_request_type, .fn = echo},
    {.name = "ReceiveMessage", .request = &pb_receive_message_request_type, .fn = echo},
    {.name = "Telemetry", .request = &pb_telemetry_command_type, .fn = echo, .streams = true},
};

static bool admit(struct grpc_call *c)
{
    return true;
}

static struct grpc_server *new_server(void)
{
    const struct grpc_server_conf conf = {
        .admit = admit,
        .service = "apache.rocketmq.v2.MessagingService",
        .methods = methods,
        .method_count = sizeof methods / sizeof methods[0],
        .message_max = REQUEST_MAX,
        .closed = closed,
    };
    return grpc_server_new(&conf, NULL);
}

/* data[0]: how many bytes are sent at a time. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct net_loop *l;
    static struct grpc_server *server;
    if (size < 2 || size > MOST || data[1] == 0x16 /* TLS has a target of its own */)
        return 0;
    if (l == NULL) {
        l = net_loop_new(0, NULL);
        server = new_server();
    }
    if (server == NULL)
        abort();
    feed(l, grpc_server_protocol(server), server, str_make(data + 1, size - 1), data[0] ? (size_t)data[0] * 8 : size);
    return 0;
}
