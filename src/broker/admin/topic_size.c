#include "broker/admin/topic_size.h"

#include "broker/broker_int.h"
#include "store/queue/consumequeue.h"

enum { RUNS = 4, RUN = 32, HOUR_MS = 3600000, CACHED_MS = 60000, READ_MS = 100 };

static const struct topic_size unknown = {-1, -1};

/* Reads some runs of entries, spread over the part that the commit log has. Short ranges are read as a whole. */
int64_t queue_size(struct store *s, struct cq *q, int64_t first, int64_t end)
{
    struct store_entry entries[RUN];
    int64_t bytes = 0, messages = 0, local = cq_log_min(q), from = local > first ? local : first;
    int64_t step = (end - from) / RUNS + 1;
    size_t found;
    if (first >= end)
        return 0;
    if (from >= end && store_entries(s, q, end - 1, entries, 1, &found) == READ_FOUND && entries->messages > 0)
        return entries->size / entries->messages * (end - first);
    for (int64_t at = from; at < end; at += step) {
        int64_t position = cq_locate(q, at, true);
        int n = position < 0 ? 0 : cq_read(q, position, entries, step < RUN ? (int)step : RUN, true);
        for (int i = 0; i < n; i++)
            if (cq_entry_valid(&entries[i]) && !cq_entry_blank(&entries[i])) {
                bytes += entries[i].size;
                messages += entries[i].messages;
            }
    }
    return messages > 0 ? (int64_t)((double)bytes * (double)(end - first) / (double)messages) : -1;
}

/* Finds the first message of the last hour, to within 2 % of them. An idle queue costs one read. */
static int64_t hour_begins(struct store *s, struct cq *q, int64_t first, int64_t end)
{
    int64_t low = first, high = end, since = clock_wall_ms() - HOUR_MS, time;
    for (int64_t at = end - 1; (high - low) * 50 > end - high; at = low + (high - low) / 2)
        if (store_time_near(s, q, at, &time) == READ_FOUND && time >= since)
            high = at;
        else
            low = at + 1;
    return low;
}

/* beyond_log: also reads queues of which the log has nothing, which may wait for a bucket. */
static struct topic_size measure(struct broker *b, struct topic *t, bool beyond_log)
{
    struct topic_size size = {0};
    int64_t messages = 0, ends = 0;
    t->size.due_ms = clock_mono_ms() + CACHED_MS;
    for (int i = 0; i < t->read_queues || i < t->write_queues; i++) {
        struct cq *q = store_queue(b->store, t->name, i, false);
        int64_t end = q ? cq_max(q) : 0;
        ends += end;
        if (q == NULL || (!beyond_log && cq_log_min(q) >= end))
            continue;
        int64_t first = cq_min(q), hour = hour_begins(b->store, q, first, end);
        int64_t bytes = queue_size(b->store, q, first, end), recent = queue_size(b->store, q, hour, end);
        if (bytes < 0 || recent < 0)
            return unknown;
        size.bytes += bytes > recent ? bytes : recent;
        size.last_hour += recent;
        messages += end - first;
    }
    t->size.mean = messages > 0 ? size.bytes / messages : 0;
    t->size.last_hour = size.last_hour;
    t->size.ends = ends;
    return size;
}

struct topic_size topic_size(struct broker *b, struct topic *t)
{
    return measure(b, t, true);
}

struct topic_size topic_size_cached(struct broker *b, struct topic *t, bool may_read)
{
    int64_t messages = 0, ends = 0;
    for (int i = 0; i < t->read_queues || i < t->write_queues; i++) {
        const struct cq *q = store_queue(b->store, t->name, i, false);
        if (q == NULL)
            continue;
        messages += cq_max(q) - cq_min(q);
        ends += cq_max(q);
    }
    if (messages <= 0)
        return (struct topic_size){0};
    bool is_due = (ends != t->size.ends || t->size.last_hour) && clock_mono_ms() >= t->size.due_ms;
    if (may_read && (is_due || t->size.mean == 0))
        (void)measure(b, t, b->tier == NULL);
    int64_t mean = t->size.mean, bytes = messages * mean, added = ends - t->size.ends;
    int64_t recent = t->size.last_hour + (added > 0 ? added * mean : 0);
    return mean == 0 ? unknown : (struct topic_size){bytes, recent < bytes ? recent : bytes};
}

struct topic_size *topic_sizes(struct broker *b, struct arena *a, struct str **names, size_t *n)
{
    topic_names(b->topics, a, names, n);
    struct topic_size *sizes = arena_calloc(a, (*n + 1) * sizeof *sizes);
    int64_t began = clock_mono_ms();
    for (size_t k = 0; sizes && k < *n; k++) {
        size_t i = (k + (size_t)began * 7919) % *n;
        struct topic *t = topic_find(b->topics, (*names)[i]);
        if (t)
            sizes[i] = topic_size_cached(b, t, clock_mono_ms() - began < READ_MS);
    }
    return sizes;
}
