#include "wire/grpc/block_pool.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/asan_interface.h>

static void a_freed_block_is_seen_by_the_sanitizer(void **state)
{
    struct block_pool pool = {0};
    char *p = block_pool_malloc(33, &pool);
    assert_true(__asan_address_is_poisoned(p + 33));
    block_pool_free(p, &pool);
    assert_true(__asan_address_is_poisoned(p));
}
#else
static void a_freed_block_is_used_again(void **state)
{
    struct block_pool pool = {0};
    char *p = block_pool_malloc(33, &pool);
    memset(p, 'x', 33);
    block_pool_free(p, &pool);
    assert_true(pool.bytes >= 33);
    char *again = block_pool_calloc(8, 8, &pool);
    assert_ptr_equal(again, p);
    assert_memory_equal(again, (char[64]){0}, 64);
    assert_int_equal(pool.bytes, 0);
    block_pool_free(again, &pool);
    block_pool_clear(&pool);
}
#endif

static void a_burst_leaves_no_more_than_the_limit(void **state)
{
    enum { BLOCKS = 20000 };
    static void *blocks[BLOCKS];
    struct block_pool pool = {0};
    for (size_t i = 0; i < BLOCKS; i++) {
        assert_non_null(blocks[i] = block_pool_malloc(i % 700, &pool));
        assert_int_equal((uintptr_t)blocks[i] % _Alignof(max_align_t), 0);
        memset(blocks[i], 'x', i % 700);
    }
    for (size_t i = 0; i < BLOCKS; i++)
        block_pool_free(blocks[i], &pool);
    assert_true(pool.bytes <= BLOCK_POOL_BYTES);
    block_pool_clear(&pool);
}

static void a_block_keeps_its_contents_when_its_size_changes(void **state)
{
    struct block_pool pool = {0};
    char *p = block_pool_realloc(NULL, 6, &pool);
    memcpy(p, "hello", 6);
    assert_string_equal(p = block_pool_realloc(p, 100000, &pool), "hello");
    assert_memory_equal(p = block_pool_realloc(p, 2, &pool), "he", 2);
    assert_null(block_pool_realloc(p, SIZE_MAX, &pool));
    assert_null(block_pool_calloc(SIZE_MAX / 2 + 2, 2, &pool));
    assert_memory_equal(p, "he", 2);
    block_pool_free(p, &pool);
    block_pool_free(NULL, &pool);
    block_pool_clear(&pool);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#ifdef __SANITIZE_ADDRESS__
        cmocka_unit_test(a_freed_block_is_seen_by_the_sanitizer),
#else
        cmocka_unit_test(a_freed_block_is_used_again),
#endif
        cmocka_unit_test(a_burst_leaves_no_more_than_the_limit),
        cmocka_unit_test(a_block_keeps_its_contents_when_its_size_changes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
