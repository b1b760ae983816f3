/*
 * The calls that have led to a signal, found by frame pointers, as a release build has no unwind tables. The stack may be
 * damaged in any way: the trace is then shorter.
 */
#ifndef CROCKET_OS_STACK_TRACE_H
#define CROCKET_OS_STACK_TRACE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { STACK_TRACE_FRAMES = 48 };

struct stack_frame {
    const char *file; /* "crocket", or the name of a shared library; NULL: the address is in no known code */
    /* As addr2line takes it for that file. For a caller it is the return address minus 1, which lies within the call. */
    uintptr_t address;
    bool is_guessed; /* found by a search, so it may be left over from an earlier call */
};

struct stack_trace {
    struct stack_frame frames[STACK_TRACE_FRAMES]; /* the innermost first */
    size_t count;
    bool is_cut; /* there are more frames */
};

/* Notes where the executable and its libraries are loaded. Call it before any thread starts. */
void stack_trace_init(void);
const char *stack_trace_build_id(void); /* of the executable, in hex; empty if it has none */

/* These two are for a signal handler that blocks all signals. `context` is the handler's third argument, and `frame` the
 * __builtin_frame_address(0) of a function that has not returned. */
void stack_trace_of_signal(struct stack_trace *t, const void *context);
void stack_trace_of_frame(struct stack_trace *t, const void *frame);

#endif
