/*
 * "./dev search crowd": a server with little memory and thousands of clients that do not behave. What others send meanwhile is
 * taken as fast as in the pauses between.
 *
 * Exit code 0: it was. 75: it was slower. 1: sends failed, or the server died. 2: could not be run.
 */
#include "base/conf/args.h"
#include "base/hist.h"
#include "base/log.h"
#include "client/sync_client.h"
#include "os/clock.h"
#include "os/fs.h"
#include "server/crowd/guests.h"
#include "server/fault/server.h"
#include "wire/remoting/codes.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum {
    EXIT_FAILED = 1,
    EXIT_CANNOT = 2,
    EXIT_MISSED = 75,
    NEIGHBOURS = 4, /* on all event loops */
    NEIGHBOUR_MS = 5000,
    PAUSE_US = 2000,
    WINDOW_MS = 500,
    MESSAGES = 2000, /* for filters to look at */
};

static const struct arg_option options[] = {
    {NULL, "crocket", "FILE", true, "the executable to test"},
    {NULL, "data", "DIR", true, "a folder for its data; it is made, and removed afterwards"},
    {NULL, "port", "N", false, "port of the broker; the ones below and above are used too (default 29931)"},
    {NULL, "idle", "N", false, "idle connections (default 15000)"},
    {NULL, "slow", "N", false, "connections that send one byte a second (default 1000)"},
    {NULL, "memory", "MIB", false, "memory that the server may have, without files; 0: no limit (default 256)"},
    {NULL, "seconds", "N", false, "how long (default 60)"},
    {NULL, "only", "TEXT", false, "only guests with that in their names"},
    {NULL, "factor", "N", false, "how much slower the slowest hundredth of sends may be (default 2)"},
};

struct crowd {
    struct args args;
    int64_t port, memory, seconds, factor;
    bool is_slow; /* the neighbours' sends, beside the guests */
    struct place place;
    char log[400];
    struct server server;
    struct sync_client *neighbours[NEIGHBOURS];
};

static int read_options(struct crowd *c, int argc, char **argv, struct err *err)
{
    struct args *a = &c->args;
    c->port = 29931, c->memory = 256, c->seconds = 60, c->factor = 2;
    c->place.idle = 15000, c->place.slow = 1000;
    if (args_parse(a, options, sizeof options / sizeof options[0], argc, argv, err))
        return -1;
    if (args_wants_help(a)) {
        struct buf help = {0};
        args_help(&help, options, sizeof options / sizeof options[0]);
        printf("%.*s", STR_ARG(buf_str(&help)));
        exit(0);
    }
    return args_check(a, err) || args_i64(a, "port", 10, 65000, &c->port, err) ||
                   args_i64(a, "idle", 1, 1000000, &c->place.idle, err) ||
                   args_i64(a, "slow", 1, 1000000, &c->place.slow, err) ||
                   args_i64(a, "memory", 0, 1 << 20, &c->memory, err) ||
                   args_i64(a, "seconds", 4, 86400, &c->seconds, err) ||
                   args_i64(a, "factor", 1, 1000000, &c->factor, err)
               ? -1
               : 0;
}

static int send_one(struct crowd *c, struct sync_client *n, struct err *err)
{
    struct rem_command answer;
    struct rem_frame f;
    sync_begin(n, &f, REQ_SEND_MESSAGE_V2);
    static const char *const fields[] = {"a", "PG", "b", "crowd", "c", "TBW102",        "d", "4",
                                         "e", "0",  "f", "0",     "g", "1700000000000", "h", "0",
                                         "i", "",   "j", "0",     "k", "false",         "m", "false"};
    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i += 2)
        rem_frame_str(&f, fields[i], str_from(fields[i + 1]));
    return sync_call_ok(n, c->place.broker, &f, STR_LIT("a message of a client that behaves"), &answer, err);
}

static int start(struct crowd *c, struct err *err)
{
    static char filter_port[40];
    static const char *const settings[] = {"mappedFileSizeCommitLog=16777216", "filterServerNums=1",
                                           "enablePropertyFilter=true", filter_port, NULL};
    snprintf(filter_port, sizeof filter_port, "filterServerPort=%d", (int)c->port + 3);
    snprintf(c->place.broker, sizeof c->place.broker, "127.0.0.1:%d", (int)c->port);
    snprintf(c->place.namesrv, sizeof c->place.namesrv, "127.0.0.1:%d", (int)c->port - 1);
    snprintf(c->place.filtersrv, sizeof c->place.filtersrv, "127.0.0.1:%d", (int)c->port + 3);
    snprintf(c->log, sizeof c->log, "%s.log", args_get(&c->args, "data"));
    unlink(c->log);
    c->place.only = args_get(&c->args, "only");
    c->server = (struct server){
        .executable = args_get(&c->args, "crocket"),
        .data = args_get(&c->args, "data"),
        .log = c->log,
        .port = (int)c->port,
        .settings = settings,
        .memory = c->memory << 20,
    };
    fs_remove_tree(fs_real(), c->server.data);
    if (server_spawn(&c->server, err) || server_wait_ready(&c->server, err))
        return -1;
    for (int i = 0; i < NEIGHBOURS; i++)
        if ((c->neighbours[i] = sync_client_new(NEIGHBOUR_MS)) == NULL)
            return err_set(err, ENOMEM, "out of memory");
    for (int i = 0; i < MESSAGES; i++)
        if (send_one(c, c->neighbours[i % NEIGHBOURS], err))
            return -1;
    return 0;
}

/* Sends of clients that behave, for some time; each has to be taken. */
static int measure(struct crowd *c, int64_t ms, struct hist *h, struct err *err)
{
    int64_t until = clock_mono_ms() + ms;
    for (int i = 0; clock_mono_ms() < until; i = (i + 1) % NEIGHBOURS, usleep(PAUSE_US)) {
        struct timespec a, b;
        clock_gettime(CLOCK_MONOTONIC, &a);
        if (send_one(c, c->neighbours[i], err))
            return -1;
        clock_gettime(CLOCK_MONOTONIC, &b);
        hist_record(h, (uint64_t)((b.tv_sec - a.tv_sec) * 1000000 + (b.tv_nsec - a.tv_nsec) / 1000));
    }
    return 0;
}

static void tell(const char *when, const struct hist *h)
{
    printf("%s: %llu sends, median %.2f ms, 99 %% within %.2f ms, longest %.1f ms\n", when,
           (unsigned long long)h->count, (double)hist_percentile(h, 50) / 1000, (double)hist_percentile(h, 99) / 1000,
           (double)h->max / 1000);
}

/* What a server has no memory for it refuses: then its limits on what each client may use up did not hold. */
static int check_memory(const struct crowd *c, struct err *err)
{
    char *line = NULL;
    size_t size = 0;
    FILE *log = fopen(c->log, "re");
    int r = log ? 0 : err_sys(err, errno, "cannot read %s", c->log);
    while (r == 0 && getline(&line, &size, log) > 0)
        if (strstr(line, "out of memory"))
            r = err_set(err, ENOMEM, "the server ran out of memory: %s", line);
    free(line);
    if (log)
        fclose(log);
    return r;
}

static int run(struct crowd *c, struct err *err)
{
    static struct hist alone, quiet, loud;
    char text[2000];
    hist_init(&alone), hist_init(&quiet), hist_init(&loud);
    if (measure(c, 2000, &alone, err))
        return -1;
    struct guests *g = guests_come(&c->place, err);
    if (g == NULL)
        return -1;
    int r = 0;
    for (int64_t until = clock_mono_ms() + c->seconds * 1000; r == 0 && clock_mono_ms() < until;) {
        r = measure(c, WINDOW_MS, &loud, err) || guests_check(g, err) ? -1 : 0;
        guests_pause(g);
        if (r == 0) {
            usleep(PAUSE_US * 100); /* what they had asked for is done */
            r = measure(c, WINDOW_MS, &quiet, err);
        }
        guests_go_on(g);
    }
    guests_describe(g, text, sizeof text);
    guests_leave(g);
    printf("guests:\n%s", text);
    tell("before they came", &alone);
    tell("while they paused", &quiet);
    tell("while they were busy", &loud);
    c->is_slow = hist_percentile(&loud, 99) > hist_percentile(&quiet, 99) * (uint64_t)c->factor;
    return r;
}

int main(int argc, char **argv)
{
    static struct crowd c;
    struct err err = {0};
    signal(SIGPIPE, SIG_IGN);
    log_set_fd(-1);
    if (read_options(&c, argc, argv, &err) || start(&c, &err)) {
        fprintf(stderr, "crowd: %s\n", err.text);
        if (c.server.log)
            server_show_log(&c.server);
        server_end(&c.server, SIGKILL);
        return EXIT_CANNOT;
    }
    int r = run(&c, &err);
    for (int i = 0; i < NEIGHBOURS; i++)
        sync_client_free(c.neighbours[i]);
    int status = server_end(&c.server, SIGTERM);
    if (status)
        r = err_set(&err, ECHILD, "the server ended badly (wait status %d)", status);
    if (r == 0)
        r = check_memory(&c, &err);
    if (r) {
        printf("crowd: FAILED: %s\n", err.text);
        server_show_log(&c.server);
        return EXIT_FAILED;
    }
    fs_remove_tree(fs_real(), c.server.data);
    unlink(c.log);
    if (c.is_slow)
        printf("missed: the slowest hundredth of sends took more than %d times as long\n", (int)c.factor);
    return c.is_slow ? EXIT_MISSED : 0;
}
