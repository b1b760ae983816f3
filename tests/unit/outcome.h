/* What a case can say beside passing and failing. tests/harness/runner/judge reads these lines. */
#ifndef CROCKET_TESTS_UNIT_OUTCOME_H
#define CROCKET_TESTS_UNIT_OUTCOME_H

#include <stdio.h>

/* Ends a case that cannot run on this machine or in this build. */
#define skip_because(reason)                                                                                           \
    do {                                                                                                               \
        printf("skipped: %s: %s\n", __func__, reason);                                                                 \
        fflush(stdout);                                                                                                \
        skip();                                                                                                        \
    } while (0)

/* For a time or a rate that other programs can spoil, never for a message that does not come. The case goes on. If
 * nothing else is wrong, the test is tried once more, alone, and fails if it misses again. */
#define expect_measured(condition, format, ...)                                                                        \
    do {                                                                                                               \
        if (!(condition)) {                                                                                            \
            printf("missed: %s: " format "\n", __func__, __VA_ARGS__);                                                 \
            fflush(stdout);                                                                                            \
        }                                                                                                              \
    } while (0)

#endif
