#include "broker/client/sdk_drain.h"

#include "broker/broker_int.h"
#include "broker/client/consumer_manager_int.h"
#include "os/clock.h"

enum { DRAINED_MS = 15 * 60 * 1000 };

void sdk_drain_begin(struct broker *b)
{
    if (atomic_exchange(consumer_drain_end(b->consumers), clock_mono_ms() + DRAINED_MS) == 0)
        broker_register_soon(b);
}

bool sdk_drain_is_on(const struct broker *b)
{
    return *consumer_drain_end(b->consumers) != 0;
}

int64_t sdk_drain_age_ms(const struct broker *b)
{
    int64_t end_ms = *consumer_drain_end(b->consumers);
    return end_ms ? clock_mono_ms() - (end_ms - DRAINED_MS) : -1;
}

void sdk_drain_expire(struct broker *b, int64_t now_ms)
{
    int64_t end_ms = *consumer_drain_end(b->consumers);
    if (end_ms && now_ms >= end_ms && atomic_compare_exchange_strong(consumer_drain_end(b->consumers), &end_ms, 0))
        broker_register_soon(b);
}
