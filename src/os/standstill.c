#include "os/standstill.h"

#include <stdatomic.h>

enum { LATE_MS = 1000 };

static _Atomic int64_t ticked_ms, ended_ms;

void standstill_tick(int64_t now_ms)
{
    const int64_t before_ms = atomic_exchange(&ticked_ms, now_ms);
    if (before_ms && now_ms - before_ms >= STANDSTILL_TICK_MS + LATE_MS)
        ended_ms = now_ms;
}

int64_t standstill_ended_ms(void)
{
    return ended_ms;
}
