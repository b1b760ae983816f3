/*
 * Plans the disk's reads for a queue from its entries. All topics share the log, so it depends on the distances between
 * the wanted records whether it is cheaper to read exactly these, or all of the log. The entries may be unchecked: a
 * wrong one only wastes a read.
 */
#include "base/minmax.h"
#include "os/clock.h"
#include "store/read/prefetch.h"
#include "store/read/read_int.h"

enum {
    ENTRIES = 256, /* number of entries read at once, and from which the cost of a record is estimated */
    HORIZON = 3 * STORE_READ_AHEAD,
    /* Readers within this distance share what one of them reads, if that is at most 1/REACH_SHARE of the memory. */
    REACH = 256 << 20,
    REACH_SHARE = 8,
    WAIT_BYTES = STORE_GET_FEW * PREFETCH_PIECE, /* a read waits for at most this much, or STORE_GET_FEW requests */
};

struct read_planner {
    struct store *s;
    const struct queue_want *want;
    struct store_entry entries[ENTRIES];
    int n;
    int64_t position;   /* of entries[0] */
    enum cq_check what; /* holds for all entries of the plan */
    int64_t end;        /* position at which that ends */
};

static bool read_entries(struct read_planner *p, int64_t position)
{
    p->position = position;
    p->n = cq_read(p->want->q, position, p->entries, (int)min_i64(p->end - position, ENTRIES), true);
    return p->n > 0;
}

static bool is_selected(const struct queue_want *w, const struct store_entry *e)
{
    return w->filter == NULL || w->filter(w->filter_arg, e, NULL) != FILTER_NO;
}

/* An unchecked entry is compared with its record even if the filter refuses it, since its tag may be wrong. */
static bool needs_record(const struct read_planner *p, const struct store_entry *e)
{
    return store_is_in_log(p->s, e) && (p->what == CQ_UNCHECKED || is_selected(p->want, e));
}

/* ---- how dense the records are ---- */

/* Returns what the average entry costs if exactly the needed records are read. */
static double cost_of_entry(const struct read_planner *p)
{
    int64_t cost = 0, end = -1;
    for (const struct store_entry *e = p->entries; e < p->entries + p->n; e++) {
        if (!needs_record(p, e))
            continue;
        cost += e->size + (end < 0 ? 0 : min_i64(max_i64(e->physical_offset - end, 0), PREFETCH_REQUEST_COST));
        end = e->physical_offset + e->size;
    }
    return (double)cost / p->n;
}

/* Looks as far as the log would be read ahead, so that a burst of messages is not taken for a dense backlog. */
static struct queue_demand measure(const struct read_planner *p)
{
    struct cq *q = p->want->q;
    struct queue_demand d = {q, p->entries[0].physical_offset, INT64_MAX, .seen_ms = clock_mono_ms()};
    struct store_entry e = p->entries[p->n - 1];
    int64_t left = cq_behind(q) - p->position, n = p->n;
    while (n < left && store_is_in_log(p->s, &e) && e.physical_offset - d.from < HORIZON) {
        n = min_i64(2 * n, left);
        if (cq_read(q, p->position + n - 1, &e, 1, true) != 1)
            return d;
    }
    if (!store_is_in_log(p->s, &e) || e.physical_offset < d.from)
        return d;
    int64_t end = e.physical_offset + e.size;
    if (n == left)
        d.end = end;
    d.share = cost_of_entry(p) * (double)n / (double)max_i64(end - d.from, STORE_READ_AHEAD);
    return d;
}

/* Returns the part of the log that should be read as a whole; it is empty if the wanted records are too far apart. */
static struct store_span dense_span(const struct read_planner *p)
{
    /* One queue comes to 1 at most. A sum is too high by the pages that queues share. */
    static const double enough_alone = 0.9, enough_together = 1.1;
    struct store *s = p->s;
    if (!store_is_in_log(s, p->entries) || !store_may_read_ahead(s))
        return (struct store_span){0};
    struct queue_demand d = measure(p);
    int64_t reach = min_i64(REACH, max_i64(s->reads.memory_bytes / REACH_SHARE, HORIZON));
    if (read_demand_add(&s->reads.demand, &d, d.from + STORE_READ_AHEAD, reach) < enough_together &&
        d.share < enough_alone)
        return (struct store_span){0};
    return (struct store_span){d.from, min_i64(d.end, d.from - d.from % STORE_READ_AHEAD + HORIZON)};
}

/* ---- the records of one read ---- */

static bool is_restored(struct store *s, const struct store_entry *e)
{
    struct log_segment *restored = store_pin_restored(s, e->physical_offset);
    if (restored)
        seg_release(restored);
    return restored != NULL;
}

/* Asks for the needed records, each with all of the `grain` bytes in which it lies. Returns the number of entries passed. */
static int64_t fetch_records(struct read_planner *p, struct prefetch *disk, int64_t grain)
{
    const struct queue_want *w = p->want;
    int64_t count = 0, bytes = 0;
    int64_t at = w->position, limit = at + store_pull_entries(p->s, w->q, w->count, w->filter);
    for (;
         at < limit && count < w->count && bytes < w->bytes && disk->ranges < STORE_GET_FEW && disk->bytes < WAIT_BYTES;
         at++) {
        if (at == p->position + p->n && !read_entries(p, at))
            break;
        const struct store_entry *e = &p->entries[at - p->position];
        if (!needs_record(p, e) || is_restored(p->s, e))
            continue;
        int64_t size = p->what == CQ_GOOD ? e->size : min_i64(e->size, WAIT_BYTES);
        int64_t from = e->physical_offset / grain * grain;
        int64_t to = (e->physical_offset + size + grain - 1) / grain * grain;
        prefetch_add(disk, from, to);
        if (p->what == CQ_GOOD || is_selected(w, e)) {
            count += e->messages;
            bytes += e->size;
        }
    }
    return at - w->position;
}

struct read_plan store_prefetch(struct store *s, const struct queue_want *want)
{
    struct read_planner p = {.s = s, .want = want};
    p.what = want->position < 0 ? CQ_BAD : cq_check(want->q, want->position, &p.end);
    if (p.what == CQ_BAD || !read_entries(&p, want->position))
        return (struct read_plan){.entries = 1, .has_failed = p.what == CQ_GOOD};
    struct prefetch disk = {.s = s};
    struct store_span dense = dense_span(&p);
    int64_t entries = max_i64(fetch_records(&p, &disk, dense.to ? PREFETCH_PIECE : 1), 1);
    if (!prefetch_finish(&disk))
        return (struct read_plan){entries, .has_failed = true};
    return (struct read_plan){entries, .ahead = dense};
}

void store_read_ahead(struct store *s, struct store_span ahead)
{
    struct prefetch disk = {.s = s};
    /* Only on one thread at a time: the others serve consumers that wait. */
    if (ahead.to == 0 || !store_may_read_ahead(s) || atomic_exchange(&s->reads.is_reading_ahead, true))
        return;
    prefetch_add(&disk, ahead.from, ahead.to);
    prefetch_finish(&disk);
    atomic_store(&s->reads.is_reading_ahead, false);
}
