/* The report of a crash, each in a child process: where it goes, and that it survives a stack that is full or damaged. */
#include "cli/crash_log.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/log.h"
#include "os/fs.h"
#include "os/log_queue.h"
#include "os/sandbox.h"
#include "os/thread.h"
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

static char folder[40], output[16384];

static int make_folder(void **state)
{
    snprintf(folder, sizeof folder, "/tmp/crocket-crash-XXXXXX");
    return mkdtemp(folder) == NULL;
}

static int remove_folder(void **state)
{
    return fs_remove_tree(fs_real(), folder);
}

/* Reads a file of the folder into `output`. */
static void read_output(const char *name)
{
    char path[100];
    snprintf(path, sizeof path, "%s/%s", folder, name);
    int fd = open(path, O_RDONLY);
    ssize_t n = read(fd, output, sizeof output - 1);
    assert_true(n >= 0);
    output[n] = '\0';
    close(fd);
}

static int count_of(const char *text)
{
    int n = 0;
    for (const char *at = output; (at = strstr(at, text)); at++)
        n++;
    return n;
}

/* Runs the function in a child, which has to die by the signal, and reads its standard error. */
static void crashes_by(int signal_number, void (*fn)(void))
{
    int status;
    pid_t pid = fork();
    if (pid == 0) {
        const int caught_by_cmocka[] = {SIGSEGV, SIGBUS, SIGILL, SIGFPE};
        for (size_t i = 0; i < sizeof caught_by_cmocka / sizeof caught_by_cmocka[0]; i++)
            signal(caught_by_cmocka[i], SIG_DFL);
        setrlimit(RLIMIT_CORE, &(struct rlimit){0});
        unsetenv("CROCKET_CRASH_LOG");
        if (chdir(folder) || dup2(open("stderr", O_WRONLY | O_CREAT | O_TRUNC, 0600), STDERR_FILENO) < 0)
            _exit(1);
        crash_log_init("test", "1.2.3", "abcdef");
        fn();
        _exit(0);
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_true(WIFSIGNALED(status));
    assert_int_equal(WTERMSIG(status), signal_number);
    read_output("stderr");
}

static void is_one_report(const char *signal_name)
{
    char end[40];
    snprintf(end, sizeof end, ") ends by %s\n", signal_name);
    assert_int_equal(count_of(end), 1);
    assert_int_equal(count_of("  version: 1.2.3 (commit abcdef)\n"), 1);
    assert_int_equal(count_of("  #0 "), 1);
    assert_int_equal(count_of("To read this report"), 1);
}

/* Sanitizers report faults themselves, and end the process in their own way. */
static bool has_sanitizer(void)
{
#if defined __SANITIZE_ADDRESS__ || defined __SANITIZE_THREAD__
    return true;
#else
    return false;
#endif
}

/* ---- where the report goes ---- */

static void abort_after_rotation(void)
{
    struct err err;
    if (log_open_file("logs", "test", 10, 2, &err))
        return;
    LOG(LOG_INFO, "test", "this line fills the first file");
    abort();
}

static void it_is_in_the_newest_log_file_too(void **state)
{
    crashes_by(SIGABRT, abort_after_rotation);
    is_one_report("SIGABRT");
    read_output("logs/test.log");
    is_one_report("SIGABRT");
    assert_int_equal(count_of("the first file"), 0);
}

static void abort_with_log_in_standard_error(void)
{
    log_set_fd(open("stderr", O_WRONLY | O_APPEND));
    abort();
}

static void it_is_written_once_to_the_same_file(void **state)
{
    crashes_by(SIGABRT, abort_with_log_in_standard_error);
    is_one_report("SIGABRT");
}

static void abort_with_full_pipe(void)
{
    int ends[2];
    log_set_fd(dup(STDERR_FILENO));
    if (pipe2(ends, O_NONBLOCK))
        return;
    while (write(ends[1], output, sizeof output) > 0)
        ;
    fcntl(ends[1], F_SETFL, 0);
    dup2(ends[1], STDERR_FILENO);
    abort();
}

static void abort_with_closed_pipe(void)
{
    int ends[2];
    log_set_fd(dup(STDERR_FILENO));
    if (pipe(ends))
        return;
    close(ends[0]);
    dup2(ends[1], STDERR_FILENO);
    abort();
}

static void an_output_without_a_reader_changes_nothing(void **state)
{
    crashes_by(SIGABRT, abort_with_full_pipe);
    is_one_report("SIGABRT");
    crashes_by(SIGABRT, abort_with_closed_pipe);
    is_one_report("SIGABRT");
}

static int log_pipe[2];

static void abort_with_queued_lines(void)
{
    log_set_fd(log_pipe[1]);
    log_queue_begin();
    log_queue_allow_thread();
    for (int i = 100; i >= 0; i--)
        log_write(LOG_INFO, "test", "%d to go", i);
    abort();
}

static void queued_lines_come_before_it(void **state)
{
    assert_int_equal(pipe(log_pipe), 0);
    crashes_by(SIGABRT, abort_with_queued_lines);
    close(log_pipe[1]);
    memset(output, 0, sizeof output);
    assert_true(read(log_pipe[0], output, sizeof output - 1) > 0);
    close(log_pipe[0]);
    is_one_report("SIGABRT");
    assert_int_equal(count_of(" 0 to go\ncrocket test (process "), 1);
}

/* ---- what it has ---- */

static void fail_assertion(void)
{
    crash_log_assertion("a < b", "src/a.c", 17, "compare");
}

static void an_assertion_is_quoted(void **state)
{
    crashes_by(SIGABRT, fail_assertion);
    is_one_report("SIGABRT");
    assert_int_equal(count_of("  cause: src/a.c:17: compare: Assertion `a < b' failed\n"), 1);
    assert_int_equal(count_of("  #1 crocket+0x"), 1);
    assert_int_equal(count_of("guessed"), 0);
}

static volatile int depth_limit = INT32_MAX;

__attribute__((noinline)) static int descend(int depth, void (*at_limit)(void))
{
    volatile int here = depth;
    if (depth < depth_limit)
        descend(depth + 1, at_limit);
    else
        at_limit();
    return here;
}

static void abort_deep_down(void)
{
    depth_limit = 20;
    descend(0, abort);
}

static void callers_of_the_c_library_are_found(void **state)
{
    crashes_by(SIGABRT, abort_deep_down);
    assert_true(count_of(" crocket+0x") > 20);
}

static void overflow(void *arg)
{
    descend(0, abort);
}

static void overflow_in_main_thread(void)
{
    setrlimit(RLIMIT_STACK, &(struct rlimit){1 << 20, 1 << 20});
    overflow(NULL);
}

static void overflow_in_sandboxed_thread(void)
{
    struct thread thread;
    struct err err;
    sandbox_enter(NULL, 0, &err);
    if (thread_start(&thread, "deep", overflow, NULL) == 0)
        thread_join(&thread);
}

static void overflow_in_thread_alone(void)
{
    if (thread_start_alone(overflow, NULL) == 0)
        pause();
}

static void a_stack_overflow_is_reported_in_every_thread(void **state)
{
    void (*const ways[])(void) = {overflow_in_main_thread, overflow_in_thread_alone, overflow_in_sandboxed_thread};
    for (size_t i = 0; i < sizeof ways / sizeof ways[0] && !has_sanitizer(); i++) {
        crashes_by(SIGSEGV, ways[i]);
        is_one_report("SIGSEGV");
        assert_int_equal(count_of("further frames are left out"), 1);
        assert_int_equal(count_of("  thread: deep\n"), ways[i] == overflow_in_sandboxed_thread);
    }
}

static uintptr_t damage; /* 0: the frame points to itself */
static int *volatile nowhere = (int *)16;

__attribute__((noinline)) static void damage_frame_and_fault(void)
{
    volatile uintptr_t *frame = __builtin_frame_address(0);
    frame[0] = damage ? damage : (uintptr_t)frame;
    *nowhere = 1;
}

static void a_damaged_stack_ends_the_trace(void **state)
{
    const uintptr_t values[] = {0, 8, UINTPTR_MAX, UINTPTR_MAX - 7, UINTPTR_MAX / 4 + 1};
    for (size_t i = 0; i < sizeof values / sizeof values[0] && !has_sanitizer(); i++) {
        damage = values[i];
        crashes_by(SIGSEGV, damage_frame_and_fault);
        is_one_report("SIGSEGV");
        assert_int_equal(count_of("  cause: a fault at address 0x10,"), 1);
        assert_in_range(count_of(" crocket+0x"), 2, 3);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_is_in_the_newest_log_file_too),
        cmocka_unit_test(it_is_written_once_to_the_same_file),
        cmocka_unit_test(an_output_without_a_reader_changes_nothing),
        cmocka_unit_test(queued_lines_come_before_it),
        cmocka_unit_test(an_assertion_is_quoted),
        cmocka_unit_test(callers_of_the_c_library_are_found),
        cmocka_unit_test(a_stack_overflow_is_reported_in_every_thread),
        cmocka_unit_test(a_damaged_stack_ends_the_trace),
    };
    return cmocka_run_group_tests(tests, make_folder, remove_folder);
}
