/* Deletes retained messages for room: of the topics with the lowest rank the largest, and of those the oldest. */
#include "tier/retained_int.h"

#include "base/log.h"
#include "base/map_value.h"
#include "os/clock.h"

#include <stdlib.h>

enum { AFTER_FAILURE_MS = 10000 };

/* Parts whose log file still exists are not evicted: they would only be written again. */
static struct part *part_from(const struct retained *r, int64_t log_offset)
{
    struct part *p = catalogue_next_log(r->t->catalogue, log_offset);
    if (p == NULL || p->to <= store_log_begin(r->t->store))
        return p;
    part_release(p);
    return NULL;
}

static struct part *next_part(const struct retained *r, struct part *p)
{
    int64_t to = p->to;
    part_release(p);
    return part_from(r, to);
}

static enum eviction_rank rank_of(const struct retained *r, struct str topic, int64_t bytes, bool for_quota)
{
    /* While parts cannot be rewritten, they only go as a whole, and last. */
    if (clock_mono_ms() < r->evict_from_ms)
        return for_quota ? RANK_NONE : RANK_LONG_LIVED;
    bool is_long_lived = retained_is_long_lived(r, topic);
    enum eviction_rank rank = store_eviction_rank(r->t->store, topic, bytes);
    if (rank == RANK_FLOOD || !is_long_lived)
        return rank;
    return for_quota ? RANK_NONE : RANK_LONG_LIVED;
}

/* Fills `topics` with a struct eviction for each topic that has live messages, and returns the one that goes first. */
static struct eviction rank_topics(struct retained *r, bool for_quota, struct map *topics)
{
    struct eviction first = {RANK_NONE};
    bool ok = true;
    for (struct part *p = part_from(r, 0); p; p = next_part(r, p))
        for (const struct part_queue *row = p->footer.queues; row < p->footer.queues + p->footer.n_queues; row++) {
            if (!catalogue_is_live(r->t->catalogue, &(struct row){p, row}))
                continue;
            struct eviction *e = map_value(topics, row->topic, sizeof *e);
            ok &= e != NULL;
            if (e)
                e->bytes += row->size;
        }
    for (struct map_slot *s = NULL; ok && (s = map_next(topics, s));) {
        struct eviction *e = s->value;
        e->rank = rank_of(r, s->key, e->bytes, for_quota);
        if (e->rank < first.rank || (e->rank == first.rank && e->bytes > first.bytes))
            first = *e;
    }
    return first;
}

struct eviction retained_next_eviction(struct retained *r, bool for_quota)
{
    struct map topics = {0};
    const struct eviction first = rank_topics(r, for_quota, &topics);
    map_free(&topics, free);
    return first;
}

/* Topics of about the same size go together, so that a part is not rewritten for each of them. */
static bool goes_with(const struct eviction *e, const struct eviction *first)
{
    if (e == NULL || e->rank != first->rank)
        return false;
    return e->rank == RANK_FLOOD || e->rank == RANK_LONG_LIVED || 8 * e->bytes >= 7 * first->bytes;
}

static int evict_from(struct retained *r, struct part *p, const struct map *evicted, struct err *err)
{
    if (tier_shrink_part(r->t, p, evicted, err))
        return -1;
    LOG(LOG_WARN, "tier", "deleted retained messages in %s before their time: the disk is full", p->name);
    for (const struct part_queue *row = p->footer.queues; row < p->footer.queues + p->footer.n_queues; row++) {
        const struct cq *q = map_get(evicted, row->topic) ? store_queue(r->t->store, row->topic, row->id, false) : NULL;
        if (q)
            r->host.forced_out(r->host.arg, q, row->first, row->next);
    }
    return 0;
}

bool retained_evict(struct retained *r, bool for_quota)
{
    struct map topics = {0}, evicted = {0};
    struct err err;
    const struct eviction first = rank_topics(r, for_quota, &topics);
    struct part *p = first.rank == RANK_NONE ? NULL : part_from(r, 0);
    bool ok = true;
    for (; p; p = next_part(r, p)) {
        for (const struct part_queue *row = p->footer.queues; row < p->footer.queues + p->footer.n_queues; row++)
            if (goes_with(map_get(&topics, row->topic), &first) &&
                catalogue_is_live(r->t->catalogue, &(struct row){p, row}))
                ok &= map_put(&evicted, row->topic, r, NULL);
        if (evicted.count || !ok)
            break;
    }
    ok &= p != NULL;
    if (ok && evict_from(r, p, &evicted, &err)) {
        LOG(LOG_ERROR, "tier", "cannot make room in %s: %s", r->t->dir, err.text);
        r->evict_from_ms = clock_mono_ms() + AFTER_FAILURE_MS;
        ok = false;
    }
    if (p)
        part_release(p);
    map_free(&evicted, NULL);
    map_free(&topics, free);
    return ok;
}
