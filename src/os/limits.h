/* Resources that this process may use: files, memory, processors. In a container they can be less than the machine has.
 * Thread-safe. */
#ifndef CROCKET_OS_LIMITS_H
#define CROCKET_OS_LIMITS_H

#include "base/err.h"
#include <stdint.h>

/* Returns how many files this process may have open at a time. */
int host_open_files(void);
/* Raises that number to the hard limit. A login shell gives only 1024. */
void host_raise_open_files(void);
/* Returns the bytes of memory this process may use: the machine's, limited by its control group and by ulimit -d. */
int64_t host_memory(void);
/* Returns the number of processors this process may use: its affinity, limited by the quota of its control group; at
 * least 1. */
unsigned host_cores(void);

/* Sets err for a thread that could not be started, with the limit that is the likely cause. error: errno value. Returns
 * -1. */
int host_no_thread(int error, const char *name, struct err *err);

#endif
