/*
 * Log lines to stderr or a file: "2026-01-31 12:00:00.123 INFO broker text". Thread-safe; each line is written with one
 * call. Not for the hot path: a call site that can repeat uses LOG_LIMITED. A log file above its size limit is renamed
 * to otherdays/NAME.1.log, as Java's servers do; 1 becomes 2 and so on.
 */
#ifndef CROCKET_BASE_LOG_H
#define CROCKET_BASE_LOG_H

#include "base/err.h"
#include "base/str.h"

enum log_level { LOG_ERROR, LOG_WARN, LOG_INFO, LOG_DEBUG };

void log_set_level(enum log_level level);
bool log_level_parse(struct str name, enum log_level *out);
bool log_enabled(enum log_level level);
void log_set_fd(int fd); /* sets the descriptor that lines are written to; default 2, stderr */
int log_get_fd(void);    /* it stays the same when the file is rotated; safe in a signal handler */
/* Passes the texts of log_write to fn instead of writing them to the file, without time and level. fn = NULL: to the
 * file again. */
void log_set_sink(void (*fn)(enum log_level level, const char *text));
/* Logs to the file DIR/NAME.log from now on. Missing folders are created. Defined in log_file.c. */
int log_open_file(const char *dir, const char *name, int64_t max_bytes, int old_files, struct err *err);
/* Opens a second log file, for lines of one kind that would flood the main one. Returns its descriptor, or -1 if
 * log_open_file was not called or the file cannot be written. */
int log_open_beside(const char *name, int64_t max_bytes, int old_files);
void log_file_grew(int fd, size_t n); /* counts n bytes written to fd; at the size limit, starts a new log file */
void log_write(enum log_level level, const char *module, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
/* Writes a line of any length, unchanged. fd: -1 for the main log. */
void log_line(int fd, const char *module, struct str text);

/* Returns true at most once a second for each call site; *dropped is the number of lines suppressed since the last
 * true. */
bool log_limit(int64_t *last_second, unsigned *held, unsigned *dropped);

#define LOG(level, module, ...)                                                                                        \
    do {                                                                                                               \
        if (log_enabled(level))                                                                                        \
            log_write(level, module, __VA_ARGS__);                                                                     \
    } while (0)

#define LOG_LIMITED(level, module, fmt, ...)                                                                           \
    do {                                                                                                               \
        static int64_t log_last_;                                                                                      \
        static unsigned log_held_;                                                                                     \
        unsigned log_dropped_ = 0;                                                                                     \
        if (log_enabled(level) && log_limit(&log_last_, &log_held_, &log_dropped_))                                    \
            log_write(level, module, fmt " (%u more like this)", __VA_ARGS__, log_dropped_);                           \
    } while (0)

#endif
