/*
 * Memory for what exists once for each message. One thread allocates hundreds of such blocks and another frees them, for
 * which malloc takes a lock each time, and returns pages to the kernel that it needs again at once. So small blocks are
 * kept for reuse, up to 4 MiB of each size.
 *
 * Threads: any. Nobody waits for a lock, so a child process can go on after fork.
 */
#ifndef CROCKET_SDK_BLOCKS_H
#define CROCKET_SDK_BLOCKS_H

#include <stddef.h>

/* Returns at least `size` bytes, not initialised; NULL when out of memory. */
void *block_new(size_t size);
/* size: as in block_new. The block may be NULL. */
void block_free(void *block, size_t size);

#endif
