#include "store/read/listed.h"

#include "store/queue/consumequeue.h"
#include "store/read/read_int.h"

static struct cq *queue_of(struct store *s, const struct msg *m)
{
    return m->queue_id < 0 || m->queue_offset < 0 ? NULL : store_queue(s, m->topic, m->queue_id, false);
}

enum read_verdict store_lists(struct store *s, int64_t physical_offset, const struct msg *m)
{
    struct cq *q = queue_of(s, m);
    struct store_entry e;
    size_t n;
    enum read_verdict found = q ? store_entries(s, q, m->queue_offset, &e, 1, &n) : READ_DAMAGED;
    if (found == READ_FOUND && e.physical_offset == physical_offset)
        return READ_FOUND;
    return read_must_wait(found) ? found : store_rebuilding(s) ? READ_NOT_YET : READ_DAMAGED;
}

bool store_lists_now(struct store *s, int64_t physical_offset, const struct msg *m)
{
    struct cq *q = queue_of(s, m);
    struct store_entry e;
    int64_t position = q && m->queue_offset >= cq_log_min(q) && m->queue_offset < cq_max(q)
                           ? cq_locate(q, m->queue_offset, false)
                           : -1;
    return position >= 0 && cq_read(q, position, &e, 1, false) == 1 && e.physical_offset == physical_offset;
}

/* ---- the record of an entry ---- */

static enum read_verdict read_in_place(struct store *s, const struct cq *q, const struct store_entry *e,
                                       struct buf *out, struct msg_view *view)
{
    struct store_entry named;
    buf_clear(out);
    enum read_verdict verdict = store_read(s, e->physical_offset, out, view);
    if (verdict != READ_FOUND)
        return verdict;
    return store_place(s, q, view, &named) && named.queue_offset == e->queue_offset ? READ_FOUND : READ_DAMAGED;
}

/* Reads the entry anew, since store_entries hides where a damaged record is. */
static enum read_verdict restore_at(struct store *s, struct cq *q, int64_t position)
{
    struct store_entry e;
    bool known = cq_read(q, position, &e, 1, true) == 1 && cq_entry_valid(&e) && !cq_entry_blank(&e);
    bool in_log = known && e.physical_offset >= clog_min(s->log) && e.physical_offset <= clog_max(s->log) - e.size;
    return in_log ? store_restore(s, e.physical_offset, e.size) : READ_DAMAGED;
}

enum read_verdict store_read_entry(struct store *s, struct cq *q, struct store_entry *e, struct buf *out,
                                   struct msg_view *view)
{
    size_t n;
    enum read_verdict verdict = read_in_place(s, q, e, out, view);
    if (verdict != READ_DAMAGED)
        return verdict;
    int64_t position = cq_locate(q, e->queue_offset, true);
    verdict = position < 0 ? READ_DAMAGED : restore_at(s, q, position);
    if (read_must_wait(verdict) || position < 0 || (verdict != READ_FOUND && e->physical_offset < 0))
        return verdict;
    cq_suspect(q, position, position + 1); /* the entry may be what is wrong */
    verdict = store_entries(s, q, e->queue_offset, e, 1, &n);
    return verdict == READ_FOUND ? read_in_place(s, q, e, out, view) : verdict;
}
