#include "sdk/consumer/alone.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stddef.h>

static _Atomic(const struct intake *) turn;
static _Atomic int64_t running, filling;

static void forget_parent(void)
{
    turn = NULL;
    running = 0;
    filling = 0;
}

static void watch_forks(void)
{
    pthread_atfork(NULL, NULL, forget_parent);
}

void alone_init(void)
{
    static pthread_once_t watched = PTHREAD_ONCE_INIT;
    pthread_once(&watched, watch_forks);
}

void alone_count_running(int64_t change)
{
    running += change;
}

bool alone_is_any_running(void)
{
    return running > 0;
}

void alone_count_filling(int64_t change)
{
    filling += change;
}

bool alone_is_any_filling(void)
{
    return filling > 0;
}

void alone_take_turn(const struct intake *in)
{
    const struct intake *nobody = NULL;
    atomic_compare_exchange_strong(&turn, &nobody, in);
}

void alone_end_turn(const struct intake *in)
{
    atomic_compare_exchange_strong(&turn, &in, NULL);
}

const struct intake *alone_turn(void)
{
    return turn;
}
