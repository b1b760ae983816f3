/* Reads data into memory that a pull has not found there, on threads that may block. */
#include "base/minmax.h"
#include "store/read/early.h"
#include "store/read/older_int.h"
#include "store/read/read_int.h"

enum {
    KERNEL_AHEAD = 8 << 20, /* bytes that the kernel may read beyond those that are used, without being asked */
    DRIFT = 32 << 20,       /* readers of different queues within this distance share their read-ahead */
};

/* Reads [from, to) of the log to bring it into the page cache. */
static bool load_range(struct store *s, int64_t from, int64_t to)
{
    char sink[32 * 1024];
    while (from < to) {
        ssize_t got =
            clog_read(s->log, from, sink, to - from < (int64_t)sizeof sink ? (size_t)(to - from) : sizeof sink);
        if (got <= 0)
            return false;
        from += got;
    }
    return true;
}

/* Returns whether the range of the log is in memory already. Often a pull was only delayed because a queue file had to
 * be opened or entries had to be checked. */
static bool is_resident(struct store *s, int64_t from, int64_t to)
{
    struct log_segment *seg = clog_pin(s->log, from, true, NULL);
    bool resident =
        seg && to <= seg->base + seg->size && store_is_resident(s, seg, from - seg->base, (size_t)(to - from));
    if (seg)
        seg_release(seg);
    return resident;
}

void store_note_disk_read(struct store *s, int64_t from, int64_t to)
{
    int64_t end = to + KERNEL_AHEAD < clog_max(s->log) ? to + KERNEL_AHEAD : clog_max(s->log);
    store_note_reread(s, from, end);
}

bool store_load(struct store *s, int64_t from, int64_t to)
{
    if (from >= to || is_resident(s, from, to))
        return true;
    store_note_disk_read(s, from, to);
    return load_range(s, from, to);
}

/* ---- staying ahead of a backlog's readers ---- */

/* Each use of pages that the kernel has read ahead can make it read further, although no read has to wait. What it would
 * read has to be checked, too. */
static void expect_kernel(struct store *s, const struct store_range *last, int64_t end)
{
    int64_t at = last->segment->base + last->offset, to = at + last->len + KERNEL_AHEAD;
    int64_t known = atomic_load_explicit(&s->reads.reread_end, memory_order_relaxed), from = known > at ? known : at;
    to = to < end ? to : end;
    if (from < to && !store_is_cached(s, last->segment, from, to))
        store_note_reread(s, from, to);
}

/* Asks for the next piece but one, once for all readers. Otherwise they would wait for each piece, or the kernel would
 * read ahead on the event loop. */
static bool ask_ahead(struct store *s, const struct store_range *last, int64_t end)
{
    int64_t next = ((last->segment->base + last->offset) / STORE_READ_AHEAD + 2) * STORE_READ_AHEAD;
    int64_t asked = atomic_load_explicit(&s->reads.ahead_asked, memory_order_relaxed);
    if (next >= clog_max(s->log) || (next <= asked && next > asked - DRIFT) || !store_may_read_ahead(s))
        return false;
    if (next < end && store_is_cached(s, last->segment, next, next + 1))
        return false;
    return atomic_compare_exchange_strong(&s->reads.ahead_asked, &asked, next);
}

bool store_look_ahead(struct store *s, const struct get_result *r, bool may_block)
{
    const struct store_range *first = r->ranges, *last = &r->ranges[r->n_ranges - 1];
    const struct log_segment *seg = last->segment;
    int64_t begin = first->segment->base + first->offset;
    if (!store_is_reread(s, begin) || seg->dir == NULL /* a restored record */)
        return false;
    int64_t end = seg->base + seg->size < clog_max(s->log) ? seg->base + seg->size : clog_max(s->log);
    expect_kernel(s, last, end);
    bool is_dense = r->count > 1 && r->bytes >= STORE_COPY_MAX && seg->base + last->offset - begin <= STORE_READ_AHEAD;
    return is_dense && !may_block && ask_ahead(s, last, end);
}

/* ---- the records of one read ---- */

struct store_span store_warm(struct store *s, struct cq *q, int64_t offset, uint32_t max_count, uint32_t max_bytes,
                             store_filter_fn filter, void *filter_arg)
{
    struct compaction_queue *compacted = cq_compacted(q);
    if (compacted && compaction_warm(compacted, offset, max_count, max_bytes))
        return (struct store_span){0};
    if (older_has_now(s, q, offset)) {
        store_note_read(s, q, offset, older_warm(s, q, offset));
        return (struct store_span){0};
    }
    if (early_warm(s, q, offset)) {
        store_note_read(s, q, offset, READ_FOUND);
        return (struct store_span){0};
    }
    int64_t first = offset >= cq_log_min(q) && offset < cq_max(q) ? cq_locate(q, offset, true) : -1;
    struct queue_want want = {q, first, max_count, max_bytes, filter, filter_arg};
    struct read_plan plan = store_prefetch(s, &want);
    if (plan.has_failed) /* the comparison reads each record alone, and finds out which are affected */
        cq_suspect(q, first, first + plan.entries);
    uint32_t count = (uint32_t)min_i64(plan.entries, STORE_GET_FEW);
    store_note_read(s, q, offset, store_verify(s, q, offset, count, true));
    return plan.ahead;
}

void store_want(struct store *s, int64_t physical_offset, int64_t n)
{
    struct log_segment *seg =
        store_is_recent(s, physical_offset) ? NULL : clog_pin(s->log, physical_offset, false, NULL);
    if (seg == NULL)
        return;
    int64_t at = physical_offset - seg->base;
    s->fs->readahead(s->fs, seg->fd, at, n < seg->size - at ? n : seg->size - at);
    seg_release(seg);
}
