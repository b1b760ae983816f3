/*
 * Keeps a server running when the reader of its output stalls. What base/log.h would write to a pipe, a socket or a
 * terminal waits in a bounded queue, and the thread "log" writes it. A full queue drops its oldest lines, and the log says
 * how many. Regular files are still written at once, by the thread that logs.
 *
 * Only servers and the mirror begin the queue: commands and libcrocket never drop a line. Thread-safe.
 */
#ifndef CROCKET_OS_LOG_QUEUE_H
#define CROCKET_OS_LOG_QUEUE_H

#include <stdbool.h>
#include <stdint.h>

/* Begins to queue. Until log_queue_allow_thread there is no second thread, so the process can fork and enter its sandbox. */
void log_queue_begin(void);
void log_queue_allow_thread(void);

/* Waits until the queue is written, but not for a reader that stalls or is very slow. Call it before _exit. Safe in a
 * signal handler. */
void log_queue_drain(void);
/* Drains the queue before the process ends. Returns whether a last line can be written to standard error without waiting. */
bool log_queue_end(void);

uint64_t log_queue_dropped(void); /* the lines that were dropped since the process began */

#endif
