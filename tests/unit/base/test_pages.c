/* Kernels for ARM64 may have pages of 16 or 64 KiB. They refuse an address within a page, and round a length up. */
#include "base/pages.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

enum { PAGE = 65536, SIZE = 4 * PAGE, SMALL_PAGE = 4096 };

int getpagesize(void)
{
    return PAGE;
}

static void only_whole_pages_are_dropped(void **state)
{
    char *memory = pages_new(SIZE);
    assert_non_null(memory);
    char *page = memory + 2 * PAGE - (uintptr_t)memory % PAGE;
    memset(memory, 1, SIZE);
    pages_drop(page - SMALL_PAGE, PAGE + 2 * SMALL_PAGE);
    assert_null(memchr(page, 1, PAGE));
#if !defined __SANITIZE_ADDRESS__ /* which has no pages, and zeroes the whole range */
    assert_int_equal(page[-1], 1);
    assert_int_equal(page[PAGE], 1);
#endif
    pages_free(memory, SIZE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_whole_pages_are_dropped)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
