/* A reader that stalls, at each kind of output. Each case logs in a child process, because the queue never ends. */
#include "os/log_queue.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/log.h"
#include "base/log_output.h"
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

enum { LINES = 4000, WIDTH = 1000 }; /* four times what the queue holds */

static void log_lines(int first, int end)
{
    for (int i = first; i < end; i++)
        LOG(LOG_INFO, "test", "line %d %*s", i, WIDTH, "");
}

/* Logs all lines, sends the number of the dropped ones to the parent, and waits until that ends it. */
static _Noreturn void log_in_child(int output, int to_parent)
{
    int before_thread = isatty(output) ? 1 : LINES / 2; /* a terminal does not say how much room it has */
    alarm(120);
    log_set_level(LOG_INFO);
    log_set_fd(output);
    log_queue_begin();
    log_lines(0, before_thread);
    log_queue_allow_thread();
    log_lines(before_thread, LINES);
    log_print(output, "the end\n");
    log_queue_drain();
    uint64_t dropped = log_queue_dropped();
    if (write(to_parent, &dropped, sizeof dropped) > 0)
        pause();
    _exit(1);
}

/* Reads only when the child has logged everything. Returns the number of the dropped lines. */
static uint64_t read_late(int input, int output)
{
    int ends[2], flags = fcntl(output, F_GETFL), next = 0;
    uint64_t dropped, reported = 0;
    char line[2 * WIDTH];
    assert_int_equal(pipe(ends), 0);
    pid_t pid = fork();
    if (pid == 0)
        log_in_child(output, ends[1]);
    close(ends[1]);
    assert_int_equal(read(ends[0], &dropped, sizeof dropped), sizeof dropped);
    assert_int_equal(fcntl(output, F_GETFL), flags);
    close(output);
    FILE *reader = fdopen(input, "r");
    while (fgets(line, sizeof line, reader) && !strstr(line, "the end")) {
        const char *warning = strstr(line, " WARN  log "), *text = strstr(line, " line ");
        if (warning) {
            int missing = atoi(warning + strlen(" WARN  log "));
            reported += (uint64_t)missing;
            next += missing;
        } else {
            assert_non_null(text);
            assert_int_equal(atoi(text + strlen(" line ")), next++);
            assert_true(strlen(line) > WIDTH);
        }
    }
    assert_int_equal(next, LINES);
    assert_int_equal(reported, dropped);
    kill(pid, SIGKILL);
    waitpid(pid, NULL, 0);
    fclose(reader);
    close(ends[0]);
    return dropped;
}

static void a_pipe_loses_counted_lines(void **state)
{
    int ends[2];
    assert_int_equal(pipe(ends), 0);
    assert_true(read_late(ends[0], ends[1]) > 0);
}

static void so_does_a_socket_that_another_process_made_nonblocking(void **state)
{
    int ends[2];
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    assert_int_equal(fcntl(ends[1], F_SETFL, O_NONBLOCK), 0);
    assert_true(read_late(ends[0], ends[1]) > 0);
}

static void so_does_a_terminal(void **state)
{
    int user = posix_openpt(O_RDWR | O_NOCTTY);
    assert_true(user >= 0 && unlockpt(user) == 0);
    assert_true(read_late(user, open(ptsname(user), O_WRONLY | O_NOCTTY)) > 0);
}

static void a_file_gets_every_line(void **state)
{
    char path[] = "/tmp/crocket-log-XXXXXX";
    int output = mkstemp(path), input = open(path, O_RDONLY);
    unlink(path);
    assert_int_equal(read_late(input, output), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_pipe_loses_counted_lines),
        cmocka_unit_test(so_does_a_socket_that_another_process_made_nonblocking),
        cmocka_unit_test(so_does_a_terminal),
        cmocka_unit_test(a_file_gets_every_line),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
