/* Which of its addresses a host tells others. */
#include "os/host.h"
#include "os/limits.h"
#include "unit/outcome.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define LOOPBACK                                                                                                       \
    {                                                                                                                  \
        "lo", {127, 0, 0, 1}, .loopback = true                                                                         \
    }
#define LAN                                                                                                            \
    {                                                                                                                  \
        "eth0",                                                                                                        \
        {                                                                                                              \
            192, 168, 1, 5                                                                                             \
        }                                                                                                              \
    }
#define PUBLIC_IP                                                                                                      \
    {                                                                                                                  \
        "eth1",                                                                                                        \
        {                                                                                                              \
            203, 0, 113, 9                                                                                             \
        }                                                                                                              \
    }
#define TAILSCALE                                                                                                      \
    {                                                                                                                  \
        "tailscale0", {100, 101, 102, 103}, .point_to_point = true                                                     \
    }
#define OVERLAY                                                                                                        \
    {                                                                                                                  \
        "nebula1",                                                                                                     \
        {                                                                                                              \
            100, 64, 0, 3                                                                                              \
        }                                                                                                              \
    }
#define VPN                                                                                                            \
    {                                                                                                                  \
        "tun0", {10, 8, 0, 2}, .point_to_point = true                                                                  \
    }
#define DOCKER                                                                                                         \
    {                                                                                                                  \
        "docker0", {172, 17, 0, 1}, .bridge = true                                                                     \
    }
#define COMPOSE                                                                                                        \
    {                                                                                                                  \
        "br-0a1b2c3d4e5f", {172, 18, 0, 1}, .bridge = true                                                             \
    }
#define BRIDGED                                                                                                        \
    {                                                                                                                  \
        "br0", {192, 168, 1, 6}, .bridge = true                                                                        \
    }
#define LINK_ONLY                                                                                                      \
    {                                                                                                                  \
        "eth2",                                                                                                        \
        {                                                                                                              \
            169, 254, 7, 7                                                                                             \
        }                                                                                                              \
    }

static void the_address_that_others_reach_is_chosen(void **state)
{
    static const struct {
        const char *best; /* NULL: none */
        struct host_interface list[5];
    } cases[] = {
        {NULL, {LOOPBACK}},
        {"eth0", {LOOPBACK, TAILSCALE, LAN}},
        {"eth0", {LOOPBACK, OVERLAY, VPN, DOCKER, LAN}},
        {"eth0", {LOOPBACK, COMPOSE, LINK_ONLY, BRIDGED, LAN}},
        {"eth0", {LOOPBACK, {"cilium_host", {240, 0, 0, 1}}, {"tunl0", {172, 100, 0, 1}}, LAN}},
        {"eth1", {LOOPBACK, LAN, PUBLIC_IP}},
        {"br0", {LOOPBACK, DOCKER, BRIDGED, VPN}},
        {"tun0", {LOOPBACK, VPN, DOCKER}}, /* nothing better is there */
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        size_t count = 0;
        while (count < 5 && cases[i].list[count].name[0])
            count++;
        const struct host_interface *best = host_best_interface(cases[i].list, count);
        if (cases[i].best == NULL)
            assert_null(best);
        else
            assert_string_equal(best->name, cases[i].best);
    }
}

static void the_service_manager_is_told(void **state)
{
    struct sockaddr_un at = {.sun_family = AF_UNIX};
    char got[32] = "";
    snprintf(at.sun_path, sizeof at.sun_path, "/tmp/crocket-notify-%d", (int)getpid());
    int fd = socket(AF_UNIX, SOCK_DGRAM, 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&at, sizeof at), 0);
    setenv("NOTIFY_SOCKET", at.sun_path, 1);
    host_notify("READY=1");
    unsetenv("NOTIFY_SOCKET");
    host_notify("nobody listens");
    assert_int_equal(recv(fd, got, sizeof got - 1, MSG_DONTWAIT), 7);
    assert_string_equal(got, "READY=1");
    assert_int_equal(recv(fd, got, sizeof got - 1, MSG_DONTWAIT), -1);
    close(fd);
    unlink(at.sun_path);
}

static void a_missing_thread_names_the_limit(void **state)
{
    struct rlimit before, limited;
    struct err err;
    assert_int_equal(getrlimit(RLIMIT_AS, &before), 0);
    limited = before;
    limited.rlim_cur = (rlim_t)1 << 40;
    if (before.rlim_cur != RLIM_INFINITY)
        skip_because("the address space is limited already");
    assert_int_equal(host_no_thread(EAGAIN, "http", &err), -1);
    assert_non_null(strstr(err.text, "thread http: the limit of threads"));
    assert_int_equal(setrlimit(RLIMIT_AS, &limited), 0);
    host_no_thread(EAGAIN, "http", &err);
    setrlimit(RLIMIT_AS, &before);
    assert_non_null(strstr(err.text, "ulimit -v"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_address_that_others_reach_is_chosen),
        cmocka_unit_test(the_service_manager_is_told),
        cmocka_unit_test(a_missing_thread_names_the_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
