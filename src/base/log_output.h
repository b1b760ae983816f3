/* The way of a server's text to its output. It is apart from log.h, which nearly every file includes. Defined in log.c. */
#ifndef CROCKET_BASE_LOG_OUTPUT_H
#define CROCKET_BASE_LOG_OUTPUT_H

#include <stdbool.h>

struct iovec;

/* Offers all text to `take` before it is written. That returns true if it sees to the writing (os/log_queue.h). may_wait:
 * the caller writes much, and is no event loop. */
void log_set_queue(bool (*take)(int fd, const struct iovec *parts, int count, bool may_wait));

/* Prints text as it is, like dprintf. A server uses it in place of stdio, which would wait for a reader that stalls. */
void log_print(int fd, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

#endif
