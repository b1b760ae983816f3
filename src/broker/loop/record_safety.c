#include "broker/loop/record_safety.h"

#include "broker/broker_int.h"

/* A missing replica makes `copied` 0 under controllers, and -1 without them. */
bool replicas_are_missing(const struct broker *b)
{
    return atomic_load(&b->copied) < (b->epochs ? 1 : 0);
}

enum record_safety record_safety(const struct broker *b, int64_t end)
{
    if (store_sync_flush(b->store) && store_flushed(b->store) < end)
        return RECORD_AWAITED;
    int64_t copied = atomic_load(&b->copied);
    if (copied >= end || atomic_load(&b->promised) >= end)
        return RECORD_DONE;
    if (!replicas_are_missing(b))
        return RECORD_AWAITED;
    return b->epochs ? RECORD_NO_REPLICAS : RECORD_DONE;
}
