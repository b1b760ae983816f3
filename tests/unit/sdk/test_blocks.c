/* Blocks that are kept for reuse. */
#include "sdk/blocks.h"

#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

enum { THREADS = 4, SLOTS = 256, TURNS = 50000 };

static _Atomic(size_t *) slots[SLOTS];
static atomic_int overwritten;

static void blocks_that_are_in_use_do_not_overlap(void **state)
{
    enum { COUNT = 600, STEP = 16 };
    unsigned char *blocks[COUNT];
    for (int turn = 0; turn < 3; turn++) {
        for (size_t i = 0; i < COUNT; i++)
            blocks[i] = memset(block_new(i * STEP + 1), (int)i, i * STEP + 1);
        for (size_t i = 0; i < COUNT; i++) {
            assert_int_equal(blocks[i][0], (unsigned char)i);
            assert_int_equal(blocks[i][i * STEP], (unsigned char)i);
            block_free(blocks[i], i * STEP + 1);
        }
    }
    block_free(NULL, 1);
}

/* A block has its size in its first and last word. */
static void check_and_free(size_t *block)
{
    if (block && block[*block / sizeof *block - 1] != *block)
        atomic_fetch_add(&overwritten, 1);
    block_free(block, block ? *block : 0);
}

static void *swap_blocks(void *seed)
{
    uint32_t random = *(uint32_t *)seed;
    for (int i = 0; i < TURNS; i++) {
        random = random * 1664525 + 1013904223;
        size_t words = 2 + (random >> 8) % 100, *block = block_new(words * sizeof *block);
        block[0] = block[words - 1] = words * sizeof *block;
        check_and_free(atomic_exchange(&slots[(random >> 24) % SLOTS], block));
    }
    return NULL;
}

static void any_thread_may_free_a_block(void **state)
{
    pthread_t threads[THREADS];
    uint32_t seeds[THREADS] = {1, 2, 3, 4};
    for (int i = 0; i < THREADS; i++)
        assert_int_equal(pthread_create(&threads[i], NULL, swap_blocks, &seeds[i]), 0);
    for (int i = 0; i < THREADS; i++)
        pthread_join(threads[i], NULL);
    for (int i = 0; i < SLOTS; i++)
        check_and_free(slots[i]);
    assert_int_equal(atomic_load(&overwritten), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(blocks_that_are_in_use_do_not_overlap),
        cmocka_unit_test(any_thread_may_free_a_block),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
