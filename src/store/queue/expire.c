/* Retention: removes entries whose records were deleted, and files that contain only such entries. */
#include "store/queue/consumequeue_int.h"

#include "base/log.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

enum { AT_ONCE = 128 }; /* number of entries read at once */

/* Returns whether the entry must be kept when the log before log_min is deleted. That includes damaged entries, which
 * are corrected or reported when a consumer reads them. */
static bool stays(const struct store_entry *e, int64_t log_min)
{
    return !cq_entry_valid(e) || (e->physical_offset >= log_min && !cq_entry_blank(e));
}

/* Returns the position of the first entry in [lo, hi) whose record is at or behind log_min. There must be one. -1:
 * entries cannot be read. */
static int64_t first_behind(struct cq *q, int64_t lo, int64_t hi, int64_t log_min, int64_t *physical)
{
    struct store_entry e[AT_ONCE];
    hi--;
    while (hi - lo > AT_ONCE) {
        int64_t mid = lo + (hi - lo) / 2, look = mid;
        do { /* blank and lost entries name no record: look at the next one */
            if (cq_peek(q, look, e, 1) != 1)
                return -1;
        } while ((cq_entry_blank(e) || !cq_entry_valid(e)) && ++look < hi);
        if (stays(e, log_min))
            hi = mid;
        else
            lo = look + 1 < hi ? look + 1 : hi;
    }
    while (lo < hi) {
        int n = cq_peek(q, lo, e, (int)(hi - lo));
        if (n <= 0)
            return -1;
        for (int i = 0; i < n; i++, lo++) {
            if (!stays(&e[i], log_min))
                continue;
            *physical = e[i].physical_offset;
            return lo;
        }
    }
    do {
        if (cq_peek(q, lo, e, 1) != 1)
            return -1;
    } while (cq_entry_blank(e) && ++lo < atomic_load_explicit(&q->next, memory_order_relaxed));
    *physical = e->physical_offset;
    return lo;
}

static void raise_min(struct cq *q, int64_t log_min)
{
    int64_t next = atomic_load_explicit(&q->next, memory_order_acquire);
    int64_t min = atomic_load_explicit(&q->min, memory_order_relaxed);
    if (min >= next || q->min_physical >= log_min)
        return;
    int64_t physical = -1, first = next;
    if (atomic_load_explicit(&q->last_end, memory_order_relaxed) > log_min) {
        first = first_behind(q, min, next, log_min, &physical);
        if (first < 0)
            return;
    }
    assert(first >= min); /* an expired entry does not come back */
    q->min_physical = physical;
    atomic_store_explicit(&q->min, first, memory_order_release);
    cq_batch_min(q);
}

void cq_expire_before(struct cq *q, int64_t position)
{
    struct store_entry e;
    pthread_mutex_lock(&q->set->io);
    if (position > cq_first(q) && position <= cq_behind(q)) {
        q->min_physical = cq_peek(q, position, &e, 1) == 1 && cq_entry_valid(&e) ? e.physical_offset : -1;
        atomic_store_explicit(&q->min, position, memory_order_release);
        cq_batch_min(q);
    }
    pthread_mutex_unlock(&q->set->io);
}

/* Deletes files whose entries are all before min, except the file with the newest entry and that with the last expired
 * one: a queue that begins exactly with a file looks as if the file before had been lost. */
static int64_t delete_files(struct cq *q)
{
    struct cq_set *set = q->set;
    int64_t persisted = atomic_load_explicit(&q->persisted, memory_order_relaxed);
    if (q->first_file < 0 || persisted == 0)
        return 0;
    int64_t keep = cq_file_of(set, persisted - 1);
    int64_t min = atomic_load_explicit(&q->min, memory_order_relaxed),
            min_file = cq_file_of(set, min > 0 ? min - 1 : 0);
    if (min_file < keep)
        keep = min_file;
    int64_t deleted = 0;
    while (q->first_file < keep) {
        int r = cq_file_remove(q, q->first_file);
        if (r && r != -ENOENT) {
            LOG_LIMITED(LOG_WARN, "store",
                        "cannot delete the expired file %020lld of consume queue %s/%d in %s: %s; trying again later",
                        (long long)q->first_file, q->topic, q->id, set->dir, strerror(-r));
            break;
        }
        deleted += r == 0;
        q->first_file += set->file_size;
    }
    return deleted;
}

struct front {
    int64_t log_min;
    int64_t deleted;
};

static void truncate_front(void *arg, struct cq *q)
{
    struct front *f = arg;
    pthread_mutex_lock(&q->set->io);
    raise_min(q, f->log_min);
    f->deleted += delete_files(q);
    pthread_mutex_unlock(&q->set->io);
}

int64_t cq_set_truncate_front(struct cq_set *set, int64_t log_min)
{
    pthread_mutex_lock(&set->work);
    struct front f = {.log_min = log_min};
    if (log_min > set->front) {
        cq_set_each(set, truncate_front, &f);
        set->front = log_min;
    }
    pthread_mutex_unlock(&set->work);
    return f.deleted;
}
