/*
 * Grace periods, for memory that threads find without a lock and without a count (as in read-copy-update). The owner
 * makes an object unreachable, calls grace_begin, and frees it when grace_is_over.
 *
 * The function that hands out such a pointer calls grace_enter. The thread may then use it until grace_leave, which
 * event loops call after each round, repeaters after each step, workers after each task, and all threads at their end.
 * A thread that does not get there delays the freeing, so a step that runs for long calls grace_leave itself.
 *
 * Threads: any. Nothing blocks.
 */
#ifndef CROCKET_OS_GRACE_H
#define CROCKET_OS_GRACE_H

#include <stdbool.h>
#include <stdint.h>

void grace_enter(void); /* does nothing if the thread has entered already */
void grace_leave(void); /* does nothing if it has not */

uint64_t grace_begin(void);
/* Returns whether all threads have left that had entered when grace_begin returned this period. */
bool grace_is_over(uint64_t period);

#endif
