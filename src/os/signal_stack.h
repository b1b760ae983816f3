/*
 * Lets the handler of crashes (cli/crash_log.h) run on every thread that we start. It needs a second stack, as the first may
 * have overflowed. And the signals of faults must not be blocked, or the kernel ends the process without the handler.
 *
 * Nothing happens before signal_stack_enable, which only the executable calls: libcrocket leaves signals to its
 * application.
 */
#ifndef CROCKET_OS_SIGNAL_STACK_H
#define CROCKET_OS_SIGNAL_STACK_H

#include <signal.h>

/* Prepares the calling thread for these signals, and all that call signal_stack_begin later. Call it before any thread
 * starts. */
void signal_stack_enable(const sigset_t *signals);
/* Call them first and last in a thread. If memory is short, the thread has no second stack. */
void signal_stack_begin(void);
void signal_stack_end(void);

#endif
