#include "store/read/demand.h"

#include <stdlib.h>

enum { ACTIVE_MS = 3000 }; /* a reader that has not needed the disk for so long may have left, or passed by */

/* Groups that read one queue at about the same place want the same records, so they share an entry. */
static struct queue_demand *entry_for(struct read_demand *d, const struct queue_demand *mine, int64_t reach)
{
    struct queue_demand *oldest = d->queues;
    for (struct queue_demand *e = d->queues; e < d->queues + d->n; e++) {
        if (e->queue == mine->queue && llabs(e->from - mine->from) < reach)
            return e;
        if (e->seen_ms < oldest->seen_ms)
            oldest = e;
    }
    if (d->n == READ_DEMAND_QUEUES || (d->n && mine->seen_ms - oldest->seen_ms >= ACTIVE_MS))
        return oldest;
    return &d->queues[d->n++];
}

double read_demand_add(struct read_demand *d, const struct queue_demand *mine, int64_t to, int64_t reach)
{
    double sum = mine->share;
    pthread_mutex_lock(&d->lock);
    *entry_for(d, mine, reach) = *mine;
    for (const struct queue_demand *e = d->queues; e < d->queues + d->n; e++)
        if (e->queue != mine->queue && mine->seen_ms - e->seen_ms < ACTIVE_MS && e->from > mine->from - reach &&
            e->from < to && e->end > mine->from)
            sum += e->share;
    pthread_mutex_unlock(&d->lock);
    return sum;
}
