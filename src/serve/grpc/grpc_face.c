/*
 * Opens the gRPC port: a table of the methods in send.c, receive.c and other files, the login, the list of clients and
 * the renewal of messages. If a part cannot be created, or the port is in use, all parts are closed again.
 */
#include "serve/grpc/grpc_face.h"

#include "os/workers.h"
#include "serve/backend/own_readiness.h"
#include "serve/grpc/admin/admin.h"
#include "serve/grpc/clients/clients.h"
#include "serve/grpc/consume/renewal.h"
#include "serve/grpc/face_int.h"
#include "serve/grpc/prefetch.h"
#include <arpa/inet.h>
#include <errno.h>
#include <stdlib.h>

enum {
    WORKERS = 4,
    WAITING_MAX = 10000,
    IDLE_MS = 120000,
    LEAVING_MS = 45000,    /* SDKs use each connection at least every 30 s */
    OVERHEAD = 128 * 1024, /* bytes that a request may have in addition to the message body */
};

#define SERVICE "apache.rocketmq.v2.MessagingService"

/* Returns RocketMQ's LanguageCode for the name of a language. */
static uint8_t language_code(struct str name)
{
    static const struct {
        const char *name;
        uint8_t code;
    } codes[] = {{"JAVA", 0}, {"CPP", 1},    {"DOTNET", 2}, {"DOT_NET", 2}, {"PYTHON", 3},
                 {"GO", 9},   {"GOLANG", 9}, {"PHP", 10},   {"RUST", 12},   {"NODE_JS", 13}};
    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++)
        if (str_ieq(name, str_from(codes[i].name)))
            return codes[i].code;
    return 7; /* LanguageCode.OTHER */
}

struct caller caller_of(const struct grpc_call *c)
{
    return (struct caller){
        .conn = c->stream,
        .peer = c->peer,
        .user = c->sender,
        .face = &grpc_client_face,
        .version = CLIENT_SDK_VERSION,
        .language = language_code(c->metadata.language),
    };
}

static size_t gather_methods(const struct grpc_face *f, struct grpc_method *out)
{
    const struct {
        const struct grpc_rows *calls;
        bool own_only; /* handled only by a broker, not by a proxy */
    } tables[] = {{&send_calls, false},  {&transaction_calls, false}, {&receive_calls, false}, {&ack_calls, false},
                  {&route_calls, false}, {&client_calls, false},      {&pull_calls, true},     {&lite_calls, false}};
    size_t n = 0;
    for (size_t i = 0; i < sizeof tables / sizeof tables[0]; i++)
        for (size_t j = 0; j < tables[i].calls->count && (f->backend->broker || !tables[i].own_only); j++)
            out[n++] = tables[i].calls->rows[j];
    return n;
}

/* An SDK changes its address only when the connection ends. Later it may come back to read, as this machine may be the last that
 * runs. A load balancer would then send clients of a healthy cluster here. */
static bool is_cut_off(void *face)
{
    const struct backend *be = ((const struct grpc_face *)face)->backend;
    int64_t ms = be->majority.lost_ms(be->majority.arg);
    return ms > 0 && (ms < LEAVING_MS || backend_is_balanced(be)) && !broker_leads(be->broker);
}

/* Brokers with host names cannot be listed in routes, so after a failover an SDK needs a new route. Most have no keepalive,
 * and would ask on their connection to a dead machine for 15 minutes. So they have to connect anew for each query. */
static int64_t lookup_idle_ms(const struct backend *be)
{
    enum { LOOKUP_IDLE_MS = 300 };
    return backend_is_listed(be) && inet_pton(AF_INET, be->conf->brokerIP1, &(struct in_addr){0}) != 1 ? LOOKUP_IDLE_MS
                                                                                                       : 0;
}

static int start_server(struct grpc_face *f, const char *balancers, struct err *err)
{
    const struct grpc_server_conf conf = {
        .service = SERVICE,
        .role = f,
        .methods = f->methods,
        .method_count = gather_methods(f, f->methods),
        .idle_timeout_ms = IDLE_MS,
        .lookup_idle_ms = lookup_idle_ms(f->backend),
        .quotas = f->backend->quotas,
        .message_max = (size_t)f->backend->limits->maxMessageSize + OVERHEAD,
        .balancers = &f->balancers,
        .latencies = f->backend->latencies,
        .workers = WORKERS,
        .admit = grpc_login,
        .handled = grpc_logout,
        .is_unavailable = f->backend->majority.lost_ms ? is_cut_off : NULL,
        .respond_ready = own_readiness_respond,
        .ready = f->backend->broker ? prefetch_ready_at_broker : prefetch_ready,
        .prepare = f->backend->broker ? prefetch_at_broker : prefetch,
        .closed = telemetry_closed,
    };
    if (trusted_read(&f->balancers, "proxyProtocolAddresses", balancers, err))
        return -1;
    f->server = grpc_server_new(&conf, err);
    return f->server ? 0 : -1;
}

int grpc_face_open(struct grpc_face **out, struct backend *be, const char *balancers, const char *listen_host,
                   uint16_t port, struct err *err)
{
    struct grpc_face *f = calloc(1, sizeof *f);
    if (f == NULL)
        return err_set(err, ENOMEM, "out of memory for the gRPC port");
    f->backend = be;
    f->clients = clients_new();
    f->refused = refused_settings_new();
    f->renewal = renewal_new(f);
    if (f->clients == NULL || f->refused == NULL || f->renewal == NULL)
        err_fill(err, ENOMEM, "out of memory for the gRPC port");
    else if ((f->workers = workers_new("grpc-letters", 1, WAITING_MAX, err)) && start_server(f, balancers, err) == 0 &&
             (listen_host == NULL || (net_listen(&f->listener, f->backend->pool, str_from(listen_host), port,
                                                 grpc_server_protocol(f->server), f->server, err) == 0 &&
                                      grpc_admin_open(&f->admin, f, listen_host, err) == 0))) {
        f->port = f->listener ? net_listener_port(f->listener) : 0;
        renewal_start(f->renewal);
        be->unsubscribe_lite = grpc_unsubscribe_lite;
        be->unsubscribe_arg = f;
        be->sdks = grpc_admin_sdk_port(f);
        be->sdks.longest_renewed_ms = renewal_longest_ms;
        be->sdks.master_hears = renewal_master_hears;
        *out = f;
        return 0;
    }
    grpc_face_close(f);
    grpc_face_free(f);
    return -1;
}

struct net_service grpc_face_service(const struct grpc_face *f)
{
    return (struct net_service){grpc_server_protocol(f->server), f->server};
}

uint16_t grpc_face_port(const struct grpc_face *f)
{
    return f->port;
}

void grpc_face_drain(struct grpc_face *f)
{
    if (f == NULL)
        return;
    if (f->listener)
        net_listener_stop(f->listener);
    renewal_stop(f->renewal);
    grpc_admin_drain(f->admin);
    grpc_server_drain(f->server, f->backend->pool);
}

void grpc_face_close(struct grpc_face *f)
{
    if (f == NULL)
        return;
    grpc_admin_close(f->admin);
    f->admin = NULL;
    net_listener_free(f->listener);
    f->listener = NULL;
    workers_free(f->workers);
    f->workers = NULL;
    grpc_server_free(f->server);
    f->server = NULL;
}

void grpc_face_free(struct grpc_face *f)
{
    if (f == NULL)
        return;
    for (unsigned i = 0; i < NET_MAX_LOOPS; i++)
        buf_free(&f->properties[i]);
    trusted_free(&f->balancers);
    renewal_free(f->renewal);
    clients_free(f->clients);
    refused_settings_free(f->refused);
    free(f);
}
