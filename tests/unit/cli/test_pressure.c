/* Many who want nothing, some who want too much: others are served all the while, and memory stays where it was. */
#include "base/hist.h"
#include "client/message/send.h"
#include "client/route.h"
#include "client/sync_client.h"
#include "os/clock.h"
#include "os/limits.h"
#include "unit/cli/own_server.h"
#include "wire/remoting/codes.h"

#include <libdeflate.h>

enum { IDLE = 3000, SLOW = 300, LIARS = 50, BOMB = 128 << 20, DEEP = 1 << 20, SENDS = 300, RSS_MAX_MB = 256 };

static int sockets[IDLE + SLOW];
static struct rmq_client client;
static struct rmq_queue *queues;
static struct err err;

static int connect_to(const char *address)
{
    struct sockaddr_in to = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    struct timeval wait = {.tv_sec = PATIENCE_MS / 1000};
    to.sin_port = htons((uint16_t)atoi(strchr(address, ':') + 1));
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &wait, sizeof wait);
    if (fd < 0 || connect(fd, (struct sockaddr *)&to, sizeof to))
        fail_msg("cannot connect: %s", strerror(errno));
    return fd;
}

/* MiB of its own, without what it maps of files. */
static long memory(void)
{
    char path[64], line[256];
    long kb = -1;
    snprintf(path, sizeof path, "/proc/%d/status", (int)server);
    FILE *f = fopen(path, "r");
    while (f && fgets(line, sizeof line, f))
        if (sscanf(line, "RssAnon: %ld", &kb) == 1)
            break;
    if (f)
        fclose(f);
    return kb / 1024;
}

/* ---- others ---- */

static void send_some(const char *when)
{
    struct hist times;
    hist_init(&times);
    for (int i = 0; i < SENDS; i++) {
        const struct rmq_message m = {"pressed", STR_LIT("hello"), STR_NULL};
        struct rmq_sent sent;
        int64_t from = clock_mono_ns();
        if (rmq_send(&client, &queues[i % 4], &m, &sent, &err))
            fail_msg("%s: %s", when, err.text);
        hist_record(&times, (uint64_t)(clock_mono_ns() - from) / 1000);
    }
    print_message("%s: a send takes %llu us, at most %llu us; %ld MiB\n", when,
                  (unsigned long long)hist_percentile(&times, 50), (unsigned long long)times.max, memory());
}

/* ---- those who want too much ---- */

static void announce_too_much(void)
{
    static const uint8_t two_gib[] = {0x7F, 0xFF, 0xFF, 0xFF, 0, 0, 0, 10};
    uint8_t answer;
    for (int i = 0; i < LIARS; i++) {
        int fd = connect_to(i % 2 ? broker : namesrv);
        assert_int_equal(write(fd, two_gib, sizeof two_gib), sizeof two_gib);
        assert_true(read(fd, &answer, 1) <= 0); /* closed */
        close(fd);
    }
}

static void ask(const char *address, int32_t code, const char *field, struct str body, int32_t expected)
{
    struct rem_command answer;
    struct rem_frame f;
    struct sync_client *c = sync_client_new(PATIENCE_MS);
    sync_begin(c, &f, code);
    rem_frame_str(&f, "compressed", field ? STR_LIT("true") : STR_NULL);
    rem_frame_str(&f, "brokerName", STR_LIT("b"));
    rem_frame_str(&f, "brokerAddr", STR_LIT("127.0.0.1:1"));
    rem_frame_str(&f, "clusterName", STR_LIT("c"));
    rem_frame_str(&f, "haServerAddr", STR_LIT("127.0.0.1:2"));
    rem_frame_str(&f, "brokerId", STR_LIT("0"));
    if (sync_call(c, address, &f, body, &answer, &err))
        fail_msg("%d: %s", code, err.text);
    if (answer.code != expected)
        fail_msg("%d: %d %.*s", code, answer.code, STR_ARG(answer.remark));
    sync_client_free(c);
}

static void blow_up(void)
{
    struct libdeflate_compressor *c = libdeflate_alloc_compressor(9);
    char *zeros = calloc(1, BOMB), *packed = malloc(1 << 20);
    assert_true(c && zeros && packed);
    size_t n = libdeflate_zlib_compress(c, zeros, BOMB, packed, 1 << 20);
    assert_true(n > 0);
    ask(namesrv, REQ_REGISTER_BROKER, "compressed", str_make(packed, n), RESP_SYSTEM_ERROR);
    memset(zeros, '[', DEEP);
    ask(broker, REQ_HEART_BEAT, NULL, str_make(zeros, DEEP), RESP_SYSTEM_ERROR);
    libdeflate_free_compressor(c);
    free(zeros);
    free(packed);
}

static void test_others_are_served(void **state)
{
    size_t n = 0, count;
    host_raise_open_files();
    size_t idle = host_open_files() < IDLE + SLOW + 100 ? 500 : IDLE;
    assert_int_equal(rmq_init(&client, namesrv, PATIENCE_MS, &err), 0);
    if (rmq_queues_to_send(&client, STR_LIT("pressed"), false, &queues, &count, &err))
        fail_msg("%s", err.text);
    send_some("alone");
    long before = memory();
    while (n < idle)
        sockets[n++] = connect_to(broker);
    while (n < idle + SLOW)
        sockets[n++] = connect_to(broker);
    static const uint8_t large[] = {0x00, 0xF0, 0x00, 0x00, 0, 0, 0, 0x80}; /* 15 MiB will come, a byte at a time */
    for (size_t byte = 0; byte < sizeof large; byte++)
        for (size_t i = idle; i < n; i++)
            assert_int_equal(write(sockets[i], &large[byte], 1), 1);
    announce_too_much();
    blow_up();
    if (rmq_queues(&client, STR_LIT("pressed"), TOPIC_PERM_WRITE, &queues, &count, &err))
        fail_msg("%s", err.text);
    send_some("beside the others");
    assert_in_range(memory(), 1, before + RSS_MAX_MB);
    while (n > 0)
        close(sockets[--n]);
    rmq_free(&client);
    stop_server();
    server = 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_others_are_served)};
    return cmocka_run_group_tests(tests, server_setup, server_teardown);
}
