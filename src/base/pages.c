#include "base/pages.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#if defined __SANITIZE_ADDRESS__ /* its search for leaks does not look into pages that are mapped directly */

void *pages_new(size_t size)
{
    return calloc(1, size);
}

void pages_free(void *memory, size_t size)
{
    free(memory);
}

void pages_drop(void *from, size_t size)
{
    memset(from, 0, size);
}

#else

void *pages_new(size_t size)
{
    void *p = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    return p == MAP_FAILED ? NULL : p;
}

void pages_free(void *memory, size_t size)
{
    if (memory)
        munmap(memory, size);
}

void pages_drop(void *from, size_t size)
{
    const size_t page = (size_t)getpagesize();
    char *begin = from, *first = begin + (page - (uintptr_t)begin % page) % page;
    size_t skipped = (size_t)(first - begin);
    if (size >= skipped + page)
        madvise(first, (size - skipped) / page * page, MADV_DONTNEED);
}

#endif
