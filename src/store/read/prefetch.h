/*
 * Brings ranges of the log into the page cache, several at a time. A disk serves requests in turn, so a flush waits for
 * all reads in flight: they are limited to a few milliseconds of a cloud disk's time. May block.
 */
#ifndef CROCKET_STORE_READ_PREFETCH_H
#define CROCKET_STORE_READ_PREFETCH_H

#include "store/store_int.h"

enum {
    /* Linux cuts a hint to the larger of the device's read-ahead and request size, which is rarely less than this. */
    PREFETCH_PIECE = 128 << 10,
    /* A disk with 3,000 IOPS and 125 MB/s transfers this many bytes in the time of one request. */
    PREFETCH_REQUEST_COST = 40 << 10,
    PREFETCH_REQUESTS = 4, /* in flight for each thread that reads */
};

/* Start with `s` and zeros. */
struct prefetch {
    struct store *s;
    struct store_span open; /* not requested yet, since the next range may continue it */
    struct store_span requests[PREFETCH_REQUESTS];
    unsigned begun, ended; /* numbers of requests */
    int64_t ranges, bytes; /* added so far, after joining */
    bool failed;
};

/* Ranges should come in log order. What is not in the log is left out. */
void prefetch_add(struct prefetch *p, int64_t from, int64_t to);
/* Waits for all ranges. False: one of them, or what lies between two, cannot be read. */
bool prefetch_finish(struct prefetch *p);

#endif
