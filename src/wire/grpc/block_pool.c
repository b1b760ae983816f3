#include "wire/grpc/block_pool.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

/* Blocks up to LARGEST are rounded up to a multiple of STEP, and kept. */
enum { STEP = 32 };
#ifdef __SANITIZE_ADDRESS__ /* it would see neither the use of a kept block, nor a write into the rounding */
enum { LARGEST = 0 };
#else
enum { LARGEST = BLOCK_POOL_SIZES * STEP };
#endif

struct pooled_block {
    struct pooled_block *next;
    size_t size; /* of data */
    max_align_t data[];
};

static struct pooled_block *block_of(void *p)
{
    return (struct pooled_block *)p - 1;
}

/* Returns the list for blocks of this size; NULL if they are not kept. */
static struct pooled_block **list_for(struct block_pool *pool, size_t size)
{
    return size > 0 && size <= LARGEST ? &pool->spare[(size - 1) / STEP] : NULL;
}

void *block_pool_malloc(size_t size, void *arg)
{
    struct block_pool *pool = arg;
    struct pooled_block **list = list_for(pool, size), *b = list ? *list : NULL;
    if (b) {
        *list = b->next;
        pool->bytes -= sizeof *b + b->size;
        return b->data;
    }
    if (list)
        size = (size + STEP - 1) / STEP * STEP;
    if (size > SIZE_MAX - sizeof *b || (b = malloc(sizeof *b + size)) == NULL)
        return NULL;
    b->size = size;
    return b->data;
}

void block_pool_free(void *p, void *arg)
{
    if (p == NULL)
        return;
    struct block_pool *pool = arg;
    struct pooled_block *b = block_of(p), **list = list_for(pool, b->size);
    if (list == NULL || pool->bytes + sizeof *b + b->size > BLOCK_POOL_BYTES) {
        free(b);
        return;
    }
    b->next = *list;
    *list = b;
    pool->bytes += sizeof *b + b->size;
}

void *block_pool_calloc(size_t count, size_t size, void *pool)
{
    size_t bytes;
    void *p = __builtin_mul_overflow(count, size, &bytes) ? NULL : block_pool_malloc(bytes, pool);
    return p ? memset(p, 0, bytes) : NULL;
}

void *block_pool_realloc(void *old, size_t size, void *pool)
{
    void *p = block_pool_malloc(size, pool);
    if (p && old) {
        memcpy(p, old, block_of(old)->size < size ? block_of(old)->size : size);
        block_pool_free(old, pool);
    }
    return p;
}

void block_pool_clear(struct block_pool *pool)
{
    for (size_t i = 0; i < BLOCK_POOL_SIZES; i++)
        for (struct pooled_block *b = pool->spare[i], *next; b; b = next) {
            next = b->next;
            free(b);
        }
    *pool = (struct block_pool){0};
}
