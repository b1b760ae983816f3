/*
 * A server in a process of its own, with free ports and a folder that goes with it. `namesrv` and `broker` are its
 * addresses.
 */
#ifndef CROCKET_TESTS_UNIT_CLI_OWN_SERVER_H
#define CROCKET_TESTS_UNIT_CLI_OWN_SERVER_H

#include "cli/cmd.h"
#include "unit/patience.h"

#include <arpa/inet.h>
#include <errno.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

static char dir[] = "/tmp/crocket-tools-XXXXXX";
static char namesrv[32], broker[32], namesrv_port[16], console_port[8], broker_port[16], grpc_port[16];
static pid_t server;

/* ---- ports and files ---- */

/* A socket bound to the port (0: any free one); -1 when it is taken. */
static inline int bind_port(int port, int *bound)
{
    struct sockaddr_in at = {
        .sin_family = AF_INET, .sin_port = htons((uint16_t)port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof at;
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    if (bind(fd, (struct sockaddr *)&at, sizeof at) || getsockname(fd, (struct sockaddr *)&at, &len)) {
        close(fd);
        return -1;
    }
    *bound = ntohs(at.sin_port);
    return fd;
}

/* A port whose neighbours, the fast port and the replication port, are free too. Below those that the kernel gives to
 * outgoing connections: it would give this one away before the server listens. */
static inline int free_block(void)
{
    enum { FIRST = 10000, BLOCKS = 5000, BLOCK = 4 };
    static int next;
    if (next == 0)
        next = getpid() * 16;
    for (int tries = 0; tries < BLOCKS; tries++) {
        int port = FIRST + next++ % BLOCKS * BLOCK + 2, other;
        int first = bind_port(port, &other), fast = bind_port(port - 2, &other), ha = bind_port(port + 1, &other);
        close(first);
        close(fast);
        close(ha);
        if (first >= 0 && fast >= 0 && ha >= 0)
            return port;
    }
    fail_msg("no free ports");
    return 0;
}

static char text[1 << 20];

static inline const char *file_text(const char *name)
{
    char path[128];
    snprintf(path, sizeof path, "%s/%s", dir, name);
    FILE *f = fopen(path, "r");
    size_t n = f ? fread(text, 1, sizeof text - 1, f) : 0;
    text[n] = '\0';
    if (f)
        fclose(f);
    return text;
}

/* ---- the server ---- */

static inline void start_server(void)
{
    char data[128], out[128], log[128];
    snprintf(data, sizeof data, "%s/data", dir);
    snprintf(out, sizeof out, "%s/out", dir);
    snprintf(log, sizeof log, "%s/log", dir);
    unlink(out);
    server = fork();
    if (server == 0) {
        char words[][32] = {"server",         "--data",        "--namesrv-port", "--broker-port",
                            "--set",          "brokerName=b1", "--set",          "mappedFileSizeCommitLog=1048576",
                            "--console-port", "--grpc-port"};
        char *argv[] = {words[0], words[1], data,     words[2], namesrv_port, words[3], broker_port, words[4],
                        words[5], words[6], words[7], words[8], console_port, words[9], grpc_port};
        if (freopen(out, "w", stdout) == NULL || freopen(log, "w", stderr) == NULL)
            _exit(99);
        exit(cmd_server(sizeof argv / sizeof argv[0], argv));
    }
    for (int i = 0; i < PATIENCE_MS / 10; i++) {
        if (strstr(file_text("out"), "\nready\n"))
            return;
        assert_int_equal(waitpid(server, NULL, WNOHANG), 0);
        usleep(10000);
    }
    fail_msg("no ready in time: %s", file_text("log"));
}

static inline void stop_server(void)
{
    int status;
    char path[128];
    assert_int_equal(kill(server, SIGTERM), 0);
    usleep(2000);
    kill(server, SIGTERM); /* some programs signal the process and then its group: that is one signal */
    assert_int_equal(waitpid(server, &status, 0), server);
    assert_true(WIFEXITED(status));
    assert_int_equal(WEXITSTATUS(status), 0);
    snprintf(path, sizeof path, "%s/data/abort", dir);
    assert_int_equal(access(path, F_OK), -1); /* the mark of an unclean end is gone */
}

static inline int server_setup(void **state)
{
    if (mkdtemp(dir) == NULL)
        return -1;
    int port = free_block(), block = free_block(), console = free_block();
    snprintf(namesrv_port, sizeof namesrv_port, "%d", port);
    snprintf(broker_port, sizeof broker_port, "%d", block);
    snprintf(console_port, sizeof console_port, "%d", console);
    snprintf(grpc_port, sizeof grpc_port, "%d", console + 1);
    snprintf(namesrv, sizeof namesrv, "127.0.0.1:%d", port);
    snprintf(broker, sizeof broker, "127.0.0.1:%d", block);
    setenv("NAMESRV_ADDR", namesrv, 1);
    setenv("CROCKET_SANDBOX", "off", 1); /* some tests run a server in their own process */
    start_server();
    return 0;
}

static inline int server_teardown(void **state)
{
    char line[64];
    if (server > 0) {
        kill(server, SIGKILL);
        waitpid(server, NULL, 0);
    }
    snprintf(line, sizeof line, "rm -rf %s", dir);
    return system(line);
}

#endif
