#include "os/signal_stack.h"

#include <pthread.h>
#include <stdbool.h>
#include <sys/mman.h>
#include <unistd.h>

enum { STACK_BYTES = 64 * 1024 }; /* it takes no memory until a signal comes */

static bool is_enabled;
static sigset_t unblocked;
static _Thread_local char *mapping; /* a page that cannot be accessed, and then the stack */

static size_t mapping_bytes(void)
{
    return (size_t)getpagesize() + STACK_BYTES;
}

static void add_stack(void)
{
    stack_t stack;
    if (sigaltstack(NULL, &stack) || !(stack.ss_flags & SS_DISABLE))
        return; /* a sanitizer has given the thread a stack, which it will also free */
    char *start = mmap(NULL, mapping_bytes(), PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK, -1, 0);
    if (start == MAP_FAILED)
        return;
    stack = (stack_t){.ss_sp = start + getpagesize(), .ss_size = STACK_BYTES};
    if (mprotect(stack.ss_sp, STACK_BYTES, PROT_READ | PROT_WRITE) || sigaltstack(&stack, NULL)) {
        munmap(start, mapping_bytes());
        return;
    }
    mapping = start;
}

void signal_stack_enable(const sigset_t *signals)
{
    unblocked = *signals;
    is_enabled = true;
    signal_stack_begin();
}

void signal_stack_begin(void)
{
    if (!is_enabled)
        return;
    add_stack();
    pthread_sigmask(SIG_UNBLOCK, &unblocked, NULL);
}

void signal_stack_end(void)
{
    const stack_t none = {.ss_flags = SS_DISABLE};
    if (mapping == NULL || sigaltstack(&none, NULL))
        return;
    munmap(mapping, mapping_bytes());
    mapping = NULL;
}
