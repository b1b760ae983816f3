/* Makes the n-th call of one kind fail, counted over all brokers of the simulation. */
#ifndef CROCKET_TESTS_GROUP_FAILING_CALL_H
#define CROCKET_TESTS_GROUP_FAILING_CALL_H

#include "machine.h"

enum call_kind { CALL_OPEN, CALL_READ, CALL_WRITE, CALL_SYNC, CALL_ALLOCATION, CALL_KINDS };

enum { CALLS_MAX = 1 << 18 };

/* What a run without a failure has seen. */
struct call_census {
    uint32_t count[CALL_KINDS];
    bool is_first[CALL_KINDS][CALLS_MAX]; /* the call is the first from its place in the code, by its stack */
};

struct failing_call {
    enum call_kind kind;
    uint32_t n;                 /* from 1; 0: no call fails */
    int64_t lasts_ms;           /* for so long afterwards all calls of the kind fail on that machine */
    struct call_census *census; /* may be NULL */
};

const char *call_kind_name(enum call_kind kind);
/* Begins to count. Call after the machines are made. */
void failing_call_arm(const struct failing_call *call);
/* Returns whether an allocation of the machine has failed that is no reason to end the process. */
bool failing_call_forbids_exit(const struct machine *m);
void failing_call_disarm(void);

#endif
