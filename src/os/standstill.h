/*
 * When the whole process has last stood still, as after SIGSTOP or in a paused container. What was timed across that says
 * nothing about the work that was timed. Thread-safe.
 */
#ifndef CROCKET_OS_STANDSTILL_H
#define CROCKET_OS_STANDSTILL_H

#include <stdint.h>

enum { STANDSTILL_TICK_MS = 500 };

/* One thread that does nothing else calls this every STANDSTILL_TICK_MS. A call that is far too late ends a standstill. */
void standstill_tick(int64_t now_ms);
/* Returns a time of clock_mono_ms; 0: there was none. */
int64_t standstill_ended_ms(void);

#endif
