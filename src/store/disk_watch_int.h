/* How the store's threads note what disk_watch.h reports. Times are monotonic ms. */
#ifndef CROCKET_STORE_DISK_WATCH_INT_H
#define CROCKET_STORE_DISK_WATCH_INT_H

#include "store/disk_watch.h"
#include <stdatomic.h>

/* Times the calls of one kind, of which one runs at a time. */
struct disk_timer {
    _Atomic int64_t since;     /* when the running call began; 0: none is running */
    _Atomic int64_t forgotten; /* when the memory of the last long call will have faded */
    _Atomic int64_t began;     /* when that call began */
};

struct disk_watch {
    struct disk_timer append, sync, probe;
    atomic_bool probes, has_probed, is_nearly_full, is_full;
    atomic_int probe_error;    /* of the last probe: 0 or a negative errno value */
    _Atomic int64_t synced_ms; /* end of the last sync of the log, or of the last probe */
};

enum { DISK_NOTABLE_MS = 100 };

static inline void disk_timer_begin(struct disk_timer *t, int64_t now)
{
    atomic_store_explicit(&t->since, now, memory_order_relaxed);
}

void disk_timer_remember(struct disk_timer *t, int64_t took_ms, int64_t now);

static inline void disk_timer_end(struct disk_timer *t, int64_t now)
{
    int64_t took_ms = now - atomic_load_explicit(&t->since, memory_order_relaxed);
    if (took_ms >= DISK_NOTABLE_MS)
        disk_timer_remember(t, took_ms, now);
    atomic_store_explicit(&t->since, 0, memory_order_release);
}

/* Returns how long the running call has taken; 0: none is running. */
int64_t disk_timer_running_ms(const struct disk_timer *t);

/* On the preparer's thread; may block. Returns in how many ms the next probe is due. */
int64_t disk_probe_step(struct store *s);

#endif
