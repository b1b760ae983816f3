#include "sdk/blocks.h"

#include <stdatomic.h>
#include <stdbool.h>
#include <stdlib.h>

enum { CACHE_LINE = 64, LIST_BLOCKS = 2048 };

#ifdef __SANITIZE_ADDRESS__ /* it would not see that a kept block is used after block_free */
enum { LIST_BYTES = 0 };
#else
enum { LIST_BYTES = 2 << 20 };
#endif

static const unsigned sizes[] = {128, 256, 512, 768, 1024, 1536, 2048, 3072, 4096, 6144, 8192};
enum { SIZES = sizeof sizes / sizeof sizes[0] };

struct spare_block {
    struct spare_block *next;
};

/* Two lists, so that the threads that free and those that allocate rarely touch the same cache line. */
static struct spare_blocks {
    _Alignas(CACHE_LINE) _Atomic(struct spare_block *) freed;
    atomic_uint freed_count;
    _Alignas(CACHE_LINE) atomic_bool locked; /* guards `ready` */
    struct spare_block *ready;
} spare[SIZES];

static size_t class_of(size_t size)
{
    size_t i = 0;
#pragma GCC unroll 16
    for (; i < SIZES; i++)
        if (size <= sizes[i])
            break;
    return i;
}

static struct spare_block *take_spare(struct spare_blocks *s)
{
    if (atomic_exchange_explicit(&s->locked, true, memory_order_acquire))
        return NULL;
    struct spare_block *b = s->ready;
    if (b == NULL && (b = atomic_exchange(&s->freed, NULL)))
        atomic_store_explicit(&s->freed_count, 0, memory_order_relaxed);
    s->ready = b ? b->next : NULL;
    __builtin_prefetch(s->ready, 1);
    atomic_store_explicit(&s->locked, false, memory_order_release);
    return b;
}

void *block_new(size_t size)
{
    size_t i = class_of(size);
    if (i == SIZES)
        return malloc(size);
    void *block = take_spare(&spare[i]);
    return block ? block : malloc(sizes[i]);
}

/* The count may be off by the number of threads, which only shifts the limit. */
static bool has_room(struct spare_blocks *s, unsigned size)
{
    unsigned count = atomic_load_explicit(&s->freed_count, memory_order_relaxed);
    if (count >= LIST_BLOCKS || (count + 1) * size > LIST_BYTES)
        return false;
    atomic_fetch_add_explicit(&s->freed_count, 1, memory_order_relaxed);
    return true;
}

void block_free(void *block, size_t size)
{
    size_t i = class_of(size);
    if (block == NULL || i == SIZES || !has_room(&spare[i], sizes[i])) {
        free(block);
        return;
    }
    struct spare_block *b = block;
    b->next = atomic_load_explicit(&spare[i].freed, memory_order_relaxed);
    while (!atomic_compare_exchange_weak(&spare[i].freed, &b->next, b))
        ;
}
