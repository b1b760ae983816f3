#include "measure.h"

#include "clib.h"

#include <limits.h>
#include <stdatomic.h>
#include <time.h>
#include <unistd.h>

enum { SLOWEST_US = 1 << 22, STEP_US = 1000 };

static atomic_bool measuring;
static atomic_long warmed, measured, failed;
static atomic_int took[SLOWEST_US]; /* requests by their µs */

static int64_t clock_ns(clockid_t clock)
{
    struct timespec t;
    return clock_gettime(clock, &t) ? 0 : t.tv_sec * INT64_C(1000000000) + t.tv_nsec;
}

int64_t measure_now_ns(void)
{
    return clock_ns(CLOCK_MONOTONIC);
}

static bool counts(void)
{
    return atomic_load_explicit(&measuring, memory_order_relaxed);
}

void measure_messages(long messages)
{
    atomic_fetch_add_explicit(counts() ? &measured : &warmed, messages, memory_order_relaxed);
}

void measure_latency(int64_t begun_ns)
{
    int64_t us = (measure_now_ns() - begun_ns) / 1000;
    if (counts())
        atomic_fetch_add_explicit(&took[us < SLOWEST_US ? us : SLOWEST_US - 1], 1, memory_order_relaxed);
}

void measure_failure(const char *why)
{
    static atomic_flag said = ATOMIC_FLAG_INIT;
    if (!atomic_flag_test_and_set(&said))
        fprintf(stderr, "%s\n", why);
    if (counts())
        atomic_fetch_add(&failed, 1);
}

static int percentile(double share)
{
    int64_t n = 0, all = 0;
    for (int us = 0; us < SLOWEST_US; us++)
        all += took[us];
    for (int us = 0; us < SLOWEST_US; us++)
        if ((double)(n += took[us]) >= share * (double)all)
            return us;
    return SLOWEST_US;
}

static void wait_for(atomic_long *counter, long messages, double seconds)
{
    int64_t end = measure_now_ns() + (int64_t)(seconds * 1e9);
    while (atomic_load(counter) < messages && measure_now_ns() < end)
        usleep(STEP_US);
}

static void expect_some(atomic_long *counter)
{
    if (atomic_load(counter) > 0)
        return;
    fputs("no message in time\n", stderr);
    _exit(1); /* the threads may wait for the server */
}

static int64_t servers_cpu_ns(const char *pids)
{
    int64_t sum = 0;
    for (char *end; *pids; pids = end + (*end != '\0')) {
        clockid_t clock;
        if (clock_getcpuclockid((pid_t)strtol(pids, &end, 10), &clock) == 0)
            sum += clock_ns(clock);
    }
    return sum;
}

void measure_and_print(char **argv)
{
    const char *servers = argument(argv, "server", "");
    long count = atol(argument(argv, "count", "0"));
    wait_for(&warmed, 1, 60);
    expect_some(&warmed);
    wait_for(&warmed, atol(argument(argv, "warm", "100000")), atof(argument(argv, "patience", "60")));
    int64_t ns = measure_now_ns(), own_ns = clock_ns(CLOCK_PROCESS_CPUTIME_ID), servers_ns = servers_cpu_ns(servers);
    atomic_store(&measuring, true);
    wait_for(&measured, count ? count : LONG_MAX, atof(argument(argv, "seconds", "5")));
    atomic_store(&measuring, false);
    servers_ns = servers_cpu_ns(servers) - servers_ns;
    own_ns = clock_ns(CLOCK_PROCESS_CPUTIME_ID) - own_ns;
    ns = measure_now_ns() - ns;
    expect_some(&measured);
    double messages = (double)measured;
    printf("{\"messages\":%ld,\"warmed\":%ld,\"messages_per_second\":%.0f,\"server_cpu_s_per_million\":%.2f,"
           "\"client_cpu_s_per_million\":%.2f,\"latency_us\":{\"p50\":%d,\"p99\":%d},\"errors\":%ld}\n",
           (long)measured, (long)warmed, messages * 1e9 / (double)ns, (double)servers_ns / 1e3 / messages,
           (double)own_ns / 1e3 / messages, percentile(.5), percentile(.99), (long)failed);
    fflush(stdout);
}
