/*
 * The handler takes no lock and allocates nothing, as the thread may have crashed anywhere. All signals are blocked while
 * it runs, so a fault in the handler ends the process at once. The head of the report is written before the stack is
 * read.
 */
#include "cli/crash_log.h"

#include "base/log.h"
#include "os/log_queue.h"
#include "os/signal_stack.h"
#include "os/stack_trace.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

enum {
    TEXT_BYTES = 4096,   /* a pipe that is writable takes this much without blocking */
    WRITE_WAIT_MS = 1000 /* for an output that nobody reads */
};

/* SIGSYS is missing because the sandbox refuses a call with an error. SIGTRAP is what __builtin_trap raises on AArch64. */
static const struct {
    int number;
    const char *name;
} fatal[] = {
    {SIGABRT, "SIGABRT"}, {SIGILL, "SIGILL"}, {SIGTRAP, "SIGTRAP"},
#ifndef __SANITIZE_THREAD__ /* ThreadSanitizer hides its handlers of these, so they could not be called after ours */
    {SIGSEGV, "SIGSEGV"}, {SIGBUS, "SIGBUS"}, {SIGFPE, "SIGFPE"},
#endif
};
enum { FATAL = sizeof fatal / sizeof fatal[0] };

struct failed_assertion {
    const char *condition, *file, *function;
    unsigned line;
    const void *frame; /* NULL: no assertion has failed in this thread */
};

static struct sigaction previous[FATAL];
static char command_name[41], release[80];
static int test_file = -1; /* opened in advance, as the sandbox forbids it later */
static _Thread_local struct failed_assertion assertion;

/* ---- text, without printf, which is not safe in a handler ---- */

struct report_text {
    char bytes[TEXT_BYTES];
    size_t len;
};

static void add_text(struct report_text *t, const char *text)
{
    while (*text && t->len < sizeof t->bytes)
        t->bytes[t->len++] = *text++;
}

static void add_number(struct report_text *t, const char *before, uint64_t number, unsigned base)
{
    char digits[21] = {0}, *first = digits + sizeof digits - 1;
    do {
        *--first = "0123456789abcdef"[number % base];
        number /= base;
    } while (number);
    add_text(t, before);
    add_text(t, first);
}

static void write_text(int fd, const struct report_text *t)
{
    struct pollfd output = {.fd = fd, .events = POLLOUT};
    if (poll(&output, 1, WRITE_WAIT_MS) == 0)
        return;
    ssize_t written = write(fd, t->bytes, t->len);
    (void)written; /* nobody else could be told */
}

static bool is_same_file(int a, int b)
{
    struct stat x, y;
    return a == b || (fstat(a, &x) == 0 && fstat(b, &y) == 0 && x.st_dev == y.st_dev && x.st_ino == y.st_ino);
}

/* Writes the text to the log and to standard error, and empties it. */
static void publish(struct report_text *t)
{
    int log = log_get_fd();
    write_text(log, t);
    if (!is_same_file(log, STDERR_FILENO))
        write_text(STDERR_FILENO, t);
    t->len = 0;
}

/* ---- the report ---- */

static bool was_sent(const siginfo_t *info)
{
    return info->si_code <= 0;
}

static void add_first_line(struct report_text *t, const char *signal_name)
{
    add_text(t, "crocket ");
    add_text(t, command_name);
    add_number(t, " (process ", (uint64_t)getpid(), 10);
    add_text(t, ") ends by ");
    add_text(t, signal_name);
    add_text(t, "\n");
}

static void add_cause(struct report_text *t, const siginfo_t *info)
{
    add_text(t, "  cause: ");
    if (assertion.frame) {
        add_text(t, assertion.file);
        add_number(t, ":", assertion.line, 10);
        add_text(t, ": ");
        add_text(t, assertion.function);
        add_text(t, ": Assertion `");
        add_text(t, assertion.condition);
        add_text(t, "' failed");
    } else if (!was_sent(info)) {
        add_number(t, "a fault at address 0x", (uintptr_t)info->si_addr, 16);
        add_number(t, ", code ", (uint64_t)info->si_code, 10);
    } else if (info->si_pid == getpid()) {
        add_text(t, "the process raised the signal itself");
    } else {
        add_number(t, "the signal was sent by process ", (uint64_t)info->si_pid, 10);
    }
    add_text(t, "\n");
}

static void add_circumstances(struct report_text *t)
{
    char thread[17] = {0};
    prctl(PR_GET_NAME, thread, 0, 0, 0);
    add_text(t, "  version: ");
    add_text(t, release);
    add_text(t, "\n  build id: ");
    add_text(t, *stack_trace_build_id() ? stack_trace_build_id() : "none");
    add_text(t, "\n  thread: ");
    add_text(t, thread);
    add_number(t, "\n  Unix time: ", (uint64_t)time(NULL), 10); /* localtime takes a lock */
    add_text(t, "\n");
}

static void add_stack(struct report_text *t, const void *context)
{
    static struct stack_trace trace;
    if (assertion.frame)
        stack_trace_of_frame(&trace, assertion.frame);
    else
        stack_trace_of_signal(&trace, context);
    for (size_t i = 0; i < trace.count; i++) {
        const struct stack_frame *f = &trace.frames[i];
        add_number(t, "  #", i, 10);
        add_text(t, " ");
        if (f->file) {
            add_text(t, f->file);
            add_text(t, "+");
        }
        add_number(t, "0x", f->address, 16);
        add_text(t, f->is_guessed ? " (guessed)\n" : "\n");
    }
    if (trace.is_cut)
        add_text(t, "  further frames are left out\n");
    add_text(t, "To read this report, see \"Crashes\" in: crocket help monitoring\n");
}

static void write_report(const char *signal_name, const siginfo_t *info, const void *context)
{
    static struct report_text text;
    add_first_line(&text, signal_name);
    if (test_file >= 0)
        write_text(test_file, &text);
    log_queue_drain(); /* the last lines often say what led to the crash */
    add_cause(&text, info);
    add_circumstances(&text);
    publish(&text);
    add_stack(&text, context);
    publish(&text);
}

/* ---- the handler ---- */

/* Makes the signal come again when the handler has returned, so that a core dump or a sanitizer sees the registers of the
 * crash. `before` is what the signal did before crash_log_init. */
static void pass_on(int number, const siginfo_t *info, const struct sigaction *before)
{
    for (size_t i = 0; i < FATAL; i++)
        sigaction(fatal[i].number, &previous[i], NULL);
    if (!was_sent(info) && before->sa_handler != SIG_DFL)
        return; /* the fault repeats, and gives the sanitizer its address */
    /* The first process of a container gets no signal that it does not handle. A fault repeats and ends it all the
     * same, and so does abort. */
    bool aborts = number == SIGABRT && info->si_pid == getpid();
    if (getpid() == 1 && was_sent(info) && !aborts)
        _exit(128 + number);
    raise(number);
}

static void on_fatal(int number, siginfo_t *info, void *context)
{
    static atomic_flag is_reported = ATOMIC_FLAG_INIT;
    size_t i = 0;
    while (fatal[i].number != number)
        i++;
    if (atomic_flag_test_and_set(&is_reported))
        poll(NULL, 0, 10 * WRITE_WAIT_MS); /* another thread has crashed first, and ends the process after its report */
    else
        write_report(fatal[i].name, info, context);
    pass_on(number, info, &previous[i]);
}

void crash_log_init(const char *command, const char *version, const char *commit)
{
    struct sigaction action = {.sa_sigaction = on_fatal, .sa_flags = SA_SIGINFO | SA_ONSTACK};
    sigset_t handled;
    const char *path = getenv("CROCKET_CRASH_LOG");
    if (path)
        test_file = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
    snprintf(command_name, sizeof command_name, "%.40s", command);
    if (*commit)
        snprintf(release, sizeof release, "%.20s (commit %.40s)", version, commit);
    else
        snprintf(release, sizeof release, "%.20s", version);
    stack_trace_init();
    sigfillset(&action.sa_mask);
    sigemptyset(&handled);
    for (size_t i = 0; i < FATAL; i++) {
        sigaddset(&handled, fatal[i].number);
        sigaction(fatal[i].number, &action, &previous[i]);
        if (previous[i].sa_handler == SIG_IGN) /* inherited; the process must not live on after its report */
            previous[i].sa_handler = SIG_DFL;
    }
    signal_stack_enable(&handled);
}

/* Not inlined, so that the trace begins with the caller. */
__attribute__((noinline)) void crash_log_assertion(const char *condition, const char *file, unsigned line,
                                                   const char *function)
{
    assertion = (struct failed_assertion){condition, file, function, line, __builtin_frame_address(0)};
    atomic_signal_fence(memory_order_seq_cst);
    abort();
}
