/* Finds which messages are protected. No file says why a copy was made: that follows from the read marks and the topic. */
#include "tier/retained_int.h"

#include "base/minmax.h"
#include "model/retention.h"
#include "os/clock.h"
#include "store/age_clock.h"
#include "store/queue/consumequeue.h"

enum { READ_RECENT_MS = 1000, HOUR_MS = 3600 * 1000 };

enum read_offsets retained_new_marks(struct retained *r)
{
    r->offsets = read_marks_update(r->t);
    r->read_until_ms = r->offsets == OFFSETS_UNKNOWN ? 0 : clock_mono_ms() + READ_RECENT_MS;
    return r->offsets;
}

enum read_offsets retained_recent_marks(struct retained *r)
{
    return clock_mono_ms() < r->read_until_ms ? r->offsets : retained_new_marks(r);
}

static bool is_older_than_log(const struct tier *t, int64_t time)
{
    int64_t now;
    return store_age_now(t->store, &now) &&
           retention_may_go((int64_t)t->conf.store->fileReservedTime * HOUR_MS, time, now);
}

static enum stored_as state_of(struct retained *r, struct str topic, struct read_mark mark, int64_t offset,
                               int64_t time)
{
    const struct retained_host *h = &r->host;
    if (h->is_internal(h->arg, topic))
        return STORED_SPARE;
    if (offset >= mark.owed_from)
        return STORED_UNREAD;
    if (h->is_promised(h->arg, topic))
        return STORED_PROMISED;
    if (is_older_than_log(r->t, time))
        return STORED_SPARE;
    if (offset >= mark.read_below) /* the first group of the topic may still come */
        return STORED_UNREAD;
    return r->t->conf.store->cleanFileForciblyEnable ? STORED_READ : STORED_PROMISED;
}

enum stored_as retained_state_of(void *retained, const struct cq *q, int64_t offset, int64_t time)
{
    struct retained *r = retained;
    if (cq_compacted(q)) /* its messages have a log of their own */
        return STORED_SPARE;
    return state_of(r, cq_topic(q), read_mark_of(r->t, q), offset, time);
}

enum stored_as retained_state_of_row(struct retained *r, const struct part_queue *row)
{
    const struct cq *q = store_queue(r->t->store, row->topic, row->id, false);
    return state_of(r, row->topic, read_mark_of(r->t, q), row->next - 1, part_queue_expiry_time(row));
}

int64_t retained_held_from(struct retained *r, const struct cq *q)
{
    bool may_go = r->t->conf.store->cleanFileForciblyEnable && !r->host.is_promised(r->host.arg, cq_topic(q));
    return max_i64(cq_purged(q), may_go ? read_mark_of(r->t, q).read_below : 0);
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
