/*
 * Each line is written with one call, so threads need no lock. log_write cuts it at 2 KiB. A line that cannot be
 * written is lost.
 */
#include "base/log.h"
#include "base/log_output.h"
#include "base/utf8.h"

#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/time.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

static int log_level_now = LOG_INFO;
static int log_fd = 2;
static void (*log_sink)(enum log_level level, const char *text);
static bool (*_Atomic log_queue)(int fd, const struct iovec *parts, int count, bool may_wait);

static const char *const names[] = {"ERROR", "WARN", "INFO", "DEBUG"};

void log_set_level(enum log_level level)
{
    __atomic_store_n(&log_level_now, (int)level, __ATOMIC_RELAXED);
}

void log_set_fd(int fd)
{
    log_fd = fd;
}

int log_get_fd(void)
{
    return log_fd;
}

void log_set_sink(void (*fn)(enum log_level level, const char *text))
{
    __atomic_store_n(&log_sink, fn, __ATOMIC_RELEASE);
}

void log_set_queue(bool (*take)(int fd, const struct iovec *parts, int count, bool may_wait))
{
    log_queue = take;
}

bool log_enabled(enum log_level level)
{
    return (int)level <= __atomic_load_n(&log_level_now, __ATOMIC_RELAXED);
}

bool log_level_parse(struct str name, enum log_level *out)
{
    for (int i = 0; i < 4; i++) {
        if (str_ieq(name, str_from(names[i]))) {
            *out = (enum log_level)i;
            return true;
        }
    }
    return false;
}

/* Writes time, level and module. Returns the length. */
static size_t begin_line(char *line, size_t size, enum log_level level, const char *module)
{
    struct timeval tv;
    struct tm tm;
    gettimeofday(&tv, NULL);
    localtime_r(&tv.tv_sec, &tm);
    size_t n = strftime(line, size, "%Y-%m-%d %H:%M:%S", &tm);
    return n +
           (size_t)snprintf(line + n, size - n, ".%03d %-5s %-10s ", (int)(tv.tv_usec / 1000), names[level], module);
}

/* Replaces control characters: a name sent by a client must not begin a new line, or give orders to a terminal. */
static void hide_controls(char *text, size_t len)
{
    for (size_t i = 0, n; i < len; i += n) {
        uint32_t cp;
        n = utf8_decode(str_make(text + i, len - i), &cp);
        if (n && !utf8_is_control(cp))
            continue;
        n = n ? n : 1;
        memset(text + i, '?', n);
    }
}

static void put(int fd, const struct iovec *parts, int count, bool may_wait)
{
    if (log_queue && log_queue(fd, parts, count, may_wait))
        return;
    ssize_t n = count == 1 ? write(fd, parts->iov_base, parts->iov_len) : writev(fd, parts, count);
    if (n > 0)
        log_file_grew(fd, (size_t)n);
}

void log_write(enum log_level level, const char *module, const char *fmt, ...)
{
    char line[2048];
    size_t n = begin_line(line, sizeof line, level, module);
    va_list ap;
    va_start(ap, fmt);
    int m = vsnprintf(line + n, sizeof line - n - 1, fmt, ap);
    va_end(ap);
    size_t text = n, begin = n;
    if (m > 0)
        n += (size_t)m < sizeof line - n - 1 ? (size_t)m : sizeof line - n - 2;
    hide_controls(line + text, n - text);
    void (*sink)(enum log_level, const char *) = __atomic_load_n(&log_sink, __ATOMIC_ACQUIRE);
    if (sink) {
        line[n] = '\0';
        sink(level, line + begin);
        return;
    }
    line[n++] = '\n';
    put(log_fd, &(struct iovec){line, n}, 1, false);
}

void log_line(int fd, const char *module, struct str text)
{
    char head[100];
    struct iovec parts[] = {{head, begin_line(head, sizeof head, LOG_INFO, module)},
                            {(void *)(uintptr_t)text.ptr, text.len},
                            {(char[]){'\n'}, 1}};
    put(fd < 0 ? log_fd : fd, parts, sizeof parts / sizeof parts[0], true);
}

void log_print(int fd, const char *fmt, ...)
{
    char *text;
    va_list ap;
    va_start(ap, fmt);
    int n = vasprintf(&text, fmt, ap);
    va_end(ap);
    if (n < 0)
        return;
    put(fd, &(struct iovec){text, (size_t)n}, 1, false);
    free(text);
}

bool log_limit(int64_t *last_second, unsigned *held, unsigned *dropped)
{
    int64_t now = (int64_t)time(NULL);
    if (__atomic_exchange_n(last_second, now, __ATOMIC_RELAXED) == now) {
        __atomic_add_fetch(held, 1, __ATOMIC_RELAXED);
        return false;
    }
    *dropped = __atomic_exchange_n(held, 0, __ATOMIC_RELAXED);
    return true;
}
