/* Requests can make servers connect to the addresses in them. So connect and getaddrinfo are replaced: this process reaches
 * its own ports only. */
#include "unit/fuzz/handlers/handlers.h"

#include "base/log.h"
#include "broker/broker.h"
#include "os/fs.h"
#include "serve/ha/broker_server.h"
#include "serve/remoting/controller/face.h"
#include "serve/remoting/namesrv/face.h"
#include "unit/fuzz/must.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <signal.h>
#include <unistd.h>

static struct {
    char dir[256];
    struct net_pool pool;
    struct namesrv *namesrv;
    struct namesrv_face *namesrv_face;
    struct controller_face *controller;
    struct broker_conf conf;
    struct store_conf store_conf;
    struct broker_server *broker;
    char config_file[300];
    char addresses[PORTS][32];
} s;
static _Atomic uint16_t ports[PORTS];

int __real_connect(int fd, const struct sockaddr *to, socklen_t len);
int __wrap_connect(int fd, const struct sockaddr *to, socklen_t len);
int __real_getaddrinfo(const char *host, const char *service, const struct addrinfo *hints, struct addrinfo **out);
int __wrap_getaddrinfo(const char *host, const char *service, const struct addrinfo *hints, struct addrinfo **out);

int __wrap_connect(int fd, const struct sockaddr *to, socklen_t len)
{
    const struct sockaddr_in *in = (const struct sockaddr_in *)(const void *)to;
    for (int p = 0; to->sa_family == AF_INET && p < PORTS; p++)
        if (in->sin_addr.s_addr == htonl(INADDR_LOOPBACK) && ntohs(in->sin_port) == ports[p])
            return __real_connect(fd, to, len);
    errno = ECONNREFUSED;
    return -1;
}

int __wrap_getaddrinfo(const char *host, const char *service, const struct addrinfo *hints, struct addrinfo **out)
{
    struct addrinfo numeric = hints ? *hints : (struct addrinfo){0};
    numeric.ai_flags |= AI_NUMERICHOST;
    return __real_getaddrinfo(host, service, &numeric, out);
}

const char *server_address(enum port p)
{
    return s.addresses[p];
}

static void listens(enum port p, uint16_t port)
{
    ports[p] = port;
    snprintf(s.addresses[p], sizeof s.addresses[p], "127.0.0.1:%u", port);
}

static uint16_t free_port(void)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof at;
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    must(bind(fd, (struct sockaddr *)&at, len) == 0 && getsockname(fd, (struct sockaddr *)&at, &len) == 0);
    close(fd);
    return ntohs(at.sin_port);
}

static void check(int result, const struct err *err)
{
    if (result < 0)
        fprintf(stderr, "%s\n", err->text);
    must(result >= 0);
}

#define SET(table, conf, key, ...)                                                                                     \
    do {                                                                                                               \
        char value[400];                                                                                               \
        struct err why;                                                                                                \
        snprintf(value, sizeof value, __VA_ARGS__);                                                                    \
        check(conf_set(table, conf, str_from(key), str_from(value), &why), &why);                                      \
    } while (0)

static void start_namesrv(void)
{
    struct namesrv_conf conf = {0};
    struct err err;
    check(conf_defaults(&namesrv_conf_table, &conf, &err), &err);
    SET(&namesrv_conf_table, &conf, "kvConfigPath", "%s/namesrv/kvConfig.json", s.dir);
    SET(&namesrv_conf_table, &conf, "configStorePath", "%s/namesrv/namesrv.properties", s.dir);
    check(net_pool_init(&s.pool, 1, &err), &err);
    check((s.namesrv = namesrv_create(&conf, &err)) ? 0 : -1, &err);
    conf_free(&namesrv_conf_table, &conf);
    check(namesrv_face_open(&s.namesrv_face, s.namesrv, &s.pool, STR_LIT("127.0.0.1"), 0, &err), &err);
    check(net_pool_start(&s.pool, &err), &err);
    listens(PORT_NAMESRV, namesrv_face_port(s.namesrv_face));
}

static void start_controller(void)
{
    struct controller_conf conf = {0};
    struct err err;
    listens(PORT_CONTROLLER, free_port());
    check(conf_defaults(&controller_conf_table, &conf, &err), &err);
    SET(&controller_conf_table, &conf, "controllerDLegerPeers", "n0-%s", s.addresses[PORT_CONTROLLER]);
    SET(&controller_conf_table, &conf, "controllerDLegerSelfId", "n0");
    SET(&controller_conf_table, &conf, "controllerStorePath", "%s/controller", s.dir);
    SET(&controller_conf_table, &conf, "configStorePath", "%s/controller.properties", s.dir);
    int rc = controller_face_open(&s.controller, &conf, NULL, STR_LIT("127.0.0.1"), &err);
    conf_free(&controller_conf_table, &conf);
    if (rc < 0 && err.code == ENOTSUP) /* built without libraft */
        s.addresses[PORT_CONTROLLER][0] = '\0';
    else
        check(rc < 0 ? rc : controller_face_start(s.controller, &err), &err);
}

static void start_broker(void)
{
    static const char *const settings[][2] = {
        {"brokerName", "broker-a"},
        {"brokerIP1", "127.0.0.1"},
        {"brokerIP2", "127.0.0.1"},
        {"listenPort", "0"},
        {"haListenPort", "0"},
        {"grpcServerPort", "0"},
        {"flushDiskType", "ASYNC_FLUSH"},
        {"mappedFileSizeCommitLog", "4194304"},
        {"maxHashSlotNum", "1000"},
        {"mappedFileSizeConsumeQueue", "20000"},
        {"maxIndexNum", "4000"},
        {"mappedFileSizeTimerLog", "65536"},
        {"enableLmq", "true"},
        {"enableMultiDispatch", "true"},
        {"enablePropertyFilter", "true"},
        {"recallMessageEnable", "true"},
    };
    const struct broker_options options = {
        .conf = &s.conf, .store_conf = &s.store_conf, .config_path = s.config_file, .wants_grpc = true};
    struct err err;
    check(conf_defaults(&broker_conf_table, &s.conf, &err), &err);
    check(conf_defaults(&store_conf_table, &s.store_conf, &err), &err);
    for (size_t i = 0; i < sizeof settings / sizeof settings[0]; i++)
        if (conf_find(&broker_conf_table, str_from(settings[i][0])))
            SET(&broker_conf_table, &s.conf, settings[i][0], "%s", settings[i][1]);
        else
            SET(&store_conf_table, &s.store_conf, settings[i][0], "%s", settings[i][1]);
    listens(PORT_ADMIN, free_port());
    SET(&broker_conf_table, &s.conf, "grpcAdminServerEnable", "%s", "true");
    SET(&broker_conf_table, &s.conf, "grpcAdminServerPort", "%u", ports[PORT_ADMIN]);
    SET(&broker_conf_table, &s.conf, "namesrvAddr", "%s", s.addresses[PORT_NAMESRV]);
    SET(&store_conf_table, &s.store_conf, "storePathRootDir", "%s/store", s.dir);
    snprintf(s.config_file, sizeof s.config_file, "%s/broker.conf", s.dir);
    check(broker_server_open(&s.broker, &options, "127.0.0.1", 2, &err), &err);
    listens(PORT_BROKER, broker_server_port(s.broker));
    listens(PORT_GRPC, broker_server_grpc_port(s.broker));
}

static void drop_line(enum log_level level, const char *line)
{
}

void servers_start(void)
{
    const char *tmp = getenv("TMPDIR");
    memset(&s, 0, sizeof s);
    signal(SIGPIPE, SIG_IGN);
    log_set_sink(drop_line);
    snprintf(s.dir, sizeof s.dir, "%s/fuzz-handlers-XXXXXX", tmp ? tmp : "/tmp");
    must(mkdtemp(s.dir) != NULL);
    start_namesrv();
    start_controller();
    start_broker();
}

void servers_stop(void)
{
    broker_server_close(s.broker);
    conf_free(&broker_conf_table, &s.conf);
    conf_free(&store_conf_table, &s.store_conf);
    controller_face_stop(s.controller);
    controller_face_close(s.controller);
    namesrv_stop(s.namesrv);
    net_pool_stop(&s.pool);
    namesrv_face_close(s.namesrv_face);
    namesrv_free(s.namesrv);
    net_pool_free(&s.pool);
    must(fs_remove_tree(fs_real(), s.dir) == 0);
}
