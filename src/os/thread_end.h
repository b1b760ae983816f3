/*
 * A function that runs when a thread of thread_start ends. The destructor of a pthread key comes too late for that: the
 * thread's other keys may be cleared by then. Thread-safe.
 */
#ifndef CROCKET_OS_THREAD_END_H
#define CROCKET_OS_THREAD_END_H

#include <stdbool.h>

/* Sets it for the calling thread. Returns false if it has one, is not of thread_start, or after thread_end_cancel. */
bool thread_end_set(void (*fn)(void));
/* Waits for those that run. No other begins afterwards. */
void thread_end_cancel(void);
/* For thread_start: calls body(arg), and then the function that it has set. */
void thread_end_after(void (*body)(void *arg), void *arg);

#endif
