/* Starts threads that are never joined. Not in thread.c, because simulations of servers replace that file as a
 * whole. */
#include "os/mapping.h"
#include "os/signal_stack.h"
#include "os/thread.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>

struct alone {
    void (*fn)(void *arg);
    void *arg;
};

static void *run_alone(void *arg)
{
    struct alone a = *(struct alone *)arg;
    signal_stack_begin();
    free(arg);
    a.fn(a.arg);
    signal_stack_end();
    return NULL;
}

int thread_start_alone(void (*fn)(void *arg), void *arg)
{
    sigset_t all, before;
    pthread_t id;
    struct alone *a = malloc(sizeof *a);
    if (a == NULL)
        return -ENOMEM;
    *a = (struct alone){fn, arg};
    mapping_blockable_signals(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    int r = pthread_create(&id, NULL, run_alone, a);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (r == 0)
        pthread_detach(id);
    else
        free(a);
    return -r;
}
