/* Which share of its repetitions (seeds, damaged places, lives) a test runs. */
#ifndef CROCKET_TESTS_SHARE_H
#define CROCKET_TESTS_SHARE_H

#include <stdlib.h>
#include <string.h>

/* Returns n for every n-th repetition: 1 with CROCKET_TEST_ALL=yes in the environment, as "./dev test --long" sets it.
 * ThreadSanitizer makes programs twenty times slower, and finds in the first repetitions what it finds at all. */
static inline unsigned test_share(void)
{
#ifdef __SANITIZE_THREAD__
    return 16;
#else
    const char *all = getenv("CROCKET_TEST_ALL");
    return all && strcmp(all, "yes") == 0 ? 1 : 4;
#endif
}

/* Returns how many of these repetitions run: at least one. */
static inline unsigned share_of(unsigned repetitions)
{
    return repetitions > test_share() ? repetitions / test_share() : 1;
}

#endif
