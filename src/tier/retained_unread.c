/* Copies that are kept only until they are read. No file says which these are: they are those of topics that do not outlive
 * the log. */
#include "tier/retained_int.h"

#include "base/map_value.h"
#include "base/minmax.h"
#include "os/clock.h"
#include "store/deletion.h"

#include <stdlib.h>

enum { HOUR_MS = 3600 * 1000, READ_RECENT_MS = 1000 };

bool retained_is_long_lived(const struct retained *r, struct str topic)
{
    return r->host.keep_ms(r->host.arg, topic) > (int64_t)r->t->conf.store->fileReservedTime * HOUR_MS;
}

struct read_offsets {
    struct map lowest;
    bool no_memory;
};

static void add_offset(void *arg, const struct cq *q, int64_t offset)
{
    struct read_offsets *all = arg;
    size_t before = all->lowest.count;
    int64_t *lowest = map_value(&all->lowest, retained_read_key(&q), sizeof *lowest);
    all->no_memory |= lowest == NULL;
    if (lowest)
        *lowest = all->lowest.count > before ? offset : min_i64(*lowest, offset);
}

bool retained_update_read(struct retained *r)
{
    struct read_offsets all = {0};
    if (clock_mono_ms() < r->read_until_ms)
        return true;
    int64_t last_deletion = store_last_deletion(r->t->store);
    bool known =
        r->host.each_read(r->host.arg, add_offset, &all) && !all.no_memory && light_update_read(r->t, &all.lowest);
    if (known) {
        pthread_mutex_lock(&r->read_lock);
        const struct map before = r->read;
        r->read = all.lowest;
        r->read_deletion = last_deletion;
        pthread_mutex_unlock(&r->read_lock);
        all.lowest = before;
        retained_refresh(r);
        r->read_until_ms = clock_mono_ms() + READ_RECENT_MS;
    }
    map_free(&all.lowest, free);
    return known;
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

int64_t retained_unwanted_below(void *tier, struct str topic, int32_t id)
{
    const struct tier *t = tier;
    const struct cq *q = t->store ? store_queue(t->store, topic, id, false) : NULL;
    if (q == NULL)
        return 0;
    int64_t read = t->conf.store->cleanFileForciblyEnable ? retained_read_below(t->retained, q) : 0;
    return max_i64(cq_purged(q), read && !t->retained->host.has_own_time(t->retained->host.arg, topic) ? read : 0);
}

/* The offsets of a queue say nothing about the messages that it had before a deletion. */
static int64_t wanted_from(struct tier *t, const struct part_queue *row)
{
    if (row->last_time <= catalogue_deleted_at(t->catalogue, row->topic))
        return row->first;
    return max_i64(row->first, retained_unwanted_below(t, row->topic, row->id));
}

bool retained_has_nothing_to_restore(struct tier *t, struct part *p)
{
    for (const struct part_queue *row = p->footer.queues; row < p->footer.queues + p->footer.n_queues; row++)
        if (!catalogue_is_live(t->catalogue, &(struct row){p, row}) && wanted_from(t, row) < row->next)
            return false;
    return true;
}

uint64_t retained_unread_bytes(const struct retained *r, struct part *p)
{
    uint64_t bytes = 0;
    for (const struct part_queue *row = p->footer.queues; row < p->footer.queues + p->footer.n_queues; row++)
        if (!retained_is_long_lived(r, row->topic) && catalogue_is_live(r->t->catalogue, &(struct row){p, row}))
            bytes += row->size;
    return bytes;
}

bool retained_has_row(const struct retained *r, const struct part_footer *f, const struct part_queue *row)
{
    int64_t from = wanted_from(r->t, row);
    const struct part_queue *other = part_find_row(f, row);
    if (from >= row->next)
        return true;
    if (other == NULL)
        return false;
    /* A record that was damaged is missing in the middle. */
    return other->first <= from && other->next >= row->next &&
           other->records + (other->first - row->first) >= row->records;
}
