#include "store/read/listed.h"

#include "store/queue/consumequeue.h"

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
