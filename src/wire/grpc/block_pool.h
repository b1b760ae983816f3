/*
 * Memory for nghttp2, which allocates about 20 small blocks for each call. With many calls in flight they overflow the
 * thread's cache in malloc, so a pool keeps freed blocks in lists by size, up to BLOCK_POOL_BYTES in all.
 *
 * Threads: one at a time. A pool of zeros is empty.
 */
#ifndef CROCKET_WIRE_GRPC_BLOCK_POOL_H
#define CROCKET_WIRE_GRPC_BLOCK_POOL_H

#include <stddef.h>

enum { BLOCK_POOL_SIZES = 16, BLOCK_POOL_BYTES = 512 << 10 };

struct block_pool {
    struct pooled_block *spare[BLOCK_POOL_SIZES];
    size_t bytes;      /* in those lists */
    char distance[64]; /* the pools of two loops share no cache line */
};

/* As their namesakes in the C library, with the arguments of nghttp2_mem. */
void *block_pool_malloc(size_t size, void *pool);
void *block_pool_calloc(size_t count, size_t size, void *pool);
void *block_pool_realloc(void *old, size_t size, void *pool);
void block_pool_free(void *p, void *pool);
/* Frees the blocks that are kept. */
void block_pool_clear(struct block_pool *pool);

#endif
