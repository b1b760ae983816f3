/* Finds which messages a topic holds on a full disk. No file says why a copy was made: copies expire like all messages, and
 * whether they are read matters only when room is lacking. */
#include "tier/retained_int.h"

#include "base/map_value.h"
#include "base/minmax.h"
#include "os/clock.h"
#include "store/deletion.h"
#include "store/queue/consumequeue.h"

#include <stdlib.h>

enum { READ_RECENT_MS = 1000 };

struct lowest_offsets {
    struct map lowest;
    bool no_memory;
};

static void add_offset(void *arg, const struct cq *q, int64_t offset)
{
    struct lowest_offsets *all = arg;
    size_t before = all->lowest.count;
    int64_t *lowest = map_value(&all->lowest, retained_read_key(&q), sizeof *lowest);
    all->no_memory |= lowest == NULL;
    if (lowest)
        *lowest = all->lowest.count > before ? offset : min_i64(*lowest, offset);
}

enum read_offsets retained_update_read(struct retained *r)
{
    struct lowest_offsets all = {0};
    if (clock_mono_ms() < r->read_until_ms)
        return r->offsets;
    int64_t last_deletion = store_last_deletion(r->t->store);
    r->offsets = r->host.each_read(r->host.arg, add_offset, &all);
    if (r->offsets == OFFSETS_UNKNOWN || all.no_memory || !light_update_read(r->t, &all.lowest)) {
        r->offsets = OFFSETS_UNKNOWN;
        map_clear(&all.lowest, free); /* so nothing counts as read */
    }
    pthread_mutex_lock(&r->read_lock);
    struct map before = r->read;
    r->read = all.lowest;
    r->read_deletion = last_deletion;
    pthread_mutex_unlock(&r->read_lock);
    map_free(&before, free);
    r->read_until_ms = r->offsets == OFFSETS_UNKNOWN ? 0 : clock_mono_ms() + READ_RECENT_MS;
    return r->offsets;
}

int64_t retained_read_below(struct retained *r, const struct cq *q)
{
    int64_t deleted_at = store_deleted_at(r->t->store, cq_topic(q));
    pthread_mutex_lock(&r->read_lock);
    const int64_t *lowest = map_get(&r->read, retained_read_key(&q));
    int64_t offset = lowest && deleted_at <= r->read_deletion ? *lowest : 0;
    pthread_mutex_unlock(&r->read_lock);
    return offset;
}

static enum stored_as state_of(const struct retained *r, struct str topic, bool is_read)
{
    const struct retained_host *h = &r->host;
    if (h->is_internal(h->arg, topic))
        return STORED_SPARE;
    if (h->is_promised(h->arg, topic))
        return STORED_PROMISED;
    return is_read ? STORED_READ : STORED_UNREAD;
}

enum stored_as retained_state_of(void *retained, const struct cq *q, int64_t offset)
{
    if (cq_compacted(q)) /* its messages have a log of their own */
        return STORED_SPARE;
    return state_of(retained, cq_topic(q), offset < retained_read_below(retained, q));
}

enum stored_as retained_state_of_row(struct retained *r, const struct part_queue *row)
{
    const struct cq *q = store_queue(r->t->store, row->topic, row->id, false);
    return state_of(r, row->topic, q && row->next <= retained_read_below(r, q));
}

int64_t retained_held_from(struct retained *r, const struct cq *q)
{
    bool may_go = r->t->conf.store->cleanFileForciblyEnable && state_of(r, cq_topic(q), true) == STORED_READ;
    return max_i64(cq_purged(q), may_go ? retained_read_below(r, q) : 0);
}

int64_t retained_purged_below(void *tier, struct str topic, int32_t id)
{
    const struct tier *t = tier;
    const struct cq *q = t->store ? store_queue(t->store, topic, id, false) : NULL;
    return q ? cq_purged(q) : 0;
}

/* Returns NULL for a row from before a deletion, about which the queue's offsets say nothing. */
static const struct cq *queue_of(const struct tier *t, const struct part_queue *row)
{
    if (row->last_time <= catalogue_deleted_at(t->catalogue, row->topic))
        return NULL;
    return store_queue(t->store, row->topic, row->id, false);
}

bool retained_has_nothing_to_restore(struct tier *t, struct part *p)
{
    for (const struct part_queue *row = p->footer.queues; row < p->footer.queues + p->footer.n_queues; row++) {
        const struct cq *q = queue_of(t, row);
        if (!catalogue_is_live(t->catalogue, &(struct row){p, row}) && (q == NULL || cq_purged(q) < row->next))
            return false;
    }
    return true;
}

bool retained_has_row(struct retained *r, const struct part_footer *f, const struct part_queue *row)
{
    const struct cq *q = queue_of(r->t, row);
    int64_t from = max_i64(row->first, q ? retained_held_from(r, q) : 0);
    const struct part_queue *other = part_find_row(f, row);
    if (from >= row->next)
        return true;
    if (other == NULL)
        return false;
    /* A record that was damaged is missing in the middle. */
    return other->first <= from && other->next >= row->next &&
           other->records + (other->first - row->first) >= row->records;
}
