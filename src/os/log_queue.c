/*
 * A thread does the waiting because O_NONBLOCK would also change the output of the processes that share it, and a terminal
 * or socket that poll calls writable may still block. The lock is never held during a write that can block for long.
 */
#include "os/log_queue.h"

#include "base/log.h"
#include "base/log_output.h"
#include "os/clock.h"
#include "os/thread.h"

#include <assert.h>
#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

enum {
    QUEUE_BYTES = 1 << 20,
    STALLED_MS = 1000, /* a write that takes this long has no reader */
    WAIT_MS = 2000     /* the longest wait for a reader that is only slow */
};

struct queued_line {
    struct queued_line *next;
    int fd;
    size_t len;
    char text[];
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t has_line = PTHREAD_COND_INITIALIZER;
static struct queued_line *oldest, *newest;
static size_t queued_bytes;
static bool may_start_thread;
static struct thread writer;

/* These are read without the lock. */
static atomic_size_t unwritten_bytes;  /* queued_bytes, and the line that is being written */
static _Atomic int64_t write_began_ms; /* 0 between writes */
static _Atomic uint64_t dropped_lines;

static bool may_stall(int fd)
{
    struct stat st;
    return fstat(fd, &st) == 0 && (S_ISFIFO(st.st_mode) || S_ISSOCK(st.st_mode) || (S_ISCHR(st.st_mode) && isatty(fd)));
}

static bool has_room(int fd, int wait_ms)
{
    return poll(&(struct pollfd){.fd = fd, .events = POLLOUT}, 1, wait_ms) != 0;
}

/* Needs the lock. */
static struct queued_line *take_oldest(void)
{
    struct queued_line *line = oldest;
    assert(line != NULL);
    oldest = line->next;
    if (oldest == NULL)
        newest = NULL;
    queued_bytes -= line->len;
    return line;
}

static void release(struct queued_line *line)
{
    unwritten_bytes -= line->len;
    free(line);
}

/* ---- the thread ---- */

/* Gives the text up at an error, as when the reader has gone. */
static void write_all(int fd, const char *text, size_t len)
{
    while (len) {
        ssize_t n = write(fd, text, len);
        if (n > 0) {
            text += n;
            len -= (size_t)n;
        } else if (n < 0 && (errno == EAGAIN || errno == EINTR)) { /* another process may have set O_NONBLOCK */
            has_room(fd, -1);
        } else {
            return;
        }
    }
}

static void write_lines(void *arg)
{
    for (uint64_t reported = 0;;) {
        pthread_mutex_lock(&lock);
        while (oldest == NULL)
            pthread_cond_wait(&has_line, &lock);
        struct queued_line *line = take_oldest();
        uint64_t dropped = dropped_lines;
        pthread_mutex_unlock(&lock);
        write_began_ms = clock_mono_ms();
        if (dropped > reported)
            log_write(
                LOG_WARN, "log",
                "%llu lines were dropped here, because the output of this process was not read in time: check the "
                "program that collects the log",
                (unsigned long long)(dropped - reported));
        reported = dropped;
        write_all(line->fd, line->text, line->len);
        write_began_ms = 0;
        release(line);
    }
}

/* Needs the lock. If no thread can be started, the next line tries again. */
static void wake_writer(void)
{
    if (writer.running)
        pthread_cond_signal(&has_line);
    else if (may_start_thread && oldest)
        thread_start(&writer, "log", write_lines, NULL);
}

/* ---- those who log ---- */

static void wait_until_at_most(size_t bytes)
{
    for (int64_t began = clock_mono_ms(); unwritten_bytes > bytes; poll(NULL, 0, 1)) {
        int64_t write_began = write_began_ms, now = clock_mono_ms();
        if (now - began > WAIT_MS || (write_began && now - write_began > STALLED_MS))
            return;
    }
}

static struct queued_line *copy_line(int fd, const struct iovec *parts, int count)
{
    size_t len = 0;
    for (int i = 0; i < count; i++)
        len += parts[i].iov_len;
    struct queued_line *line = malloc(sizeof *line + len);
    if (line == NULL)
        return NULL;
    *line = (struct queued_line){.fd = fd};
    for (int i = 0; i < count; i++) {
        if (parts[i].iov_len)
            memcpy(line->text + line->len, parts[i].iov_base, parts[i].iov_len);
        line->len += parts[i].iov_len;
    }
    return line;
}

/* Needs the lock. Drops half of a full queue, so that a slow reader gets long runs of lines between the gaps. */
static void append(struct queued_line *line)
{
    if (queued_bytes > QUEUE_BYTES) {
        while (queued_bytes > QUEUE_BYTES / 2) {
            release(take_oldest());
            dropped_lines++;
        }
    }
    if (newest)
        newest->next = line;
    else
        oldest = line;
    newest = line;
    queued_bytes += line->len;
    unwritten_bytes += line->len;
}

static bool take_line(int fd, const struct iovec *parts, int count, bool may_wait)
{
    if (thread_is_current(&writer) || !may_stall(fd))
        return false;
    if (may_wait)
        wait_until_at_most(QUEUE_BYTES / 2);
    struct queued_line *line = copy_line(fd, parts, count);
    if (line == NULL) {
        dropped_lines++;
        return true;
    }
    pthread_mutex_lock(&lock);
    /* A line of the start must not wait for the thread, which may be long in coming. */
    bool is_queued = may_start_thread || oldest || line->len > PIPE_BUF || !has_room(fd, 0);
    if (is_queued) {
        append(line);
        wake_writer();
    }
    pthread_mutex_unlock(&lock);
    if (!is_queued)
        free(line);
    return is_queued;
}

void log_queue_begin(void)
{
    log_set_queue(take_line);
}

void log_queue_allow_thread(void)
{
    pthread_mutex_lock(&lock);
    may_start_thread = true;
    wake_writer();
    pthread_mutex_unlock(&lock);
}

void log_queue_drain(void)
{
    wait_until_at_most(0);
}

bool log_queue_end(void)
{
    log_queue_allow_thread();
    log_queue_drain();
    return has_room(STDERR_FILENO, unwritten_bytes ? 0 : STALLED_MS);
}

uint64_t log_queue_dropped(void)
{
    return dropped_lines;
}
