/* The kernel caches a file in pieces of several pages, which it reads, fails and drops only as a whole. */
#ifndef CROCKET_OS_FOLIO_H
#define CROCKET_OS_FOLIO_H

#include <stdint.h>
#include <unistd.h>

/* Returns the size of the largest piece: a huge page, but at most 2048 pages. That is 2 MiB with pages of 4 KiB. */
static inline int64_t folio_max(void)
{
    const int64_t page = getpagesize(), in_huge_page = page / 8, most = 2048;
    return page * (in_huge_page < most ? in_huge_page : most);
}

#endif
