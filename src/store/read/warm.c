/* Reads data into memory that a pull has not found there, on threads that may block. */
#include "store/read/older_int.h"
#include "store/read/read_int.h"

enum {
    ENTRIES = 64,           /* number of entries read at once */
    READ_AHEAD = 4 << 20,   /* bytes that the kernel reads ahead after a read from the disk */
    KERNEL_AHEAD = 8 << 20, /* bytes that it may read beyond those that are used, without being asked */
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

/* Read-ahead would fail together with a bad block. */
static bool may_read_ahead(const struct store *s)
{
    return atomic_load_explicit(&s->reads.faults.n_blocks, memory_order_relaxed) == 0;
}

static void begin_read_ahead(struct store *s, int64_t from)
{
    struct log_segment *seg = clog_pin(s->log, from, true, NULL);
    if (seg == NULL)
        return;
    int64_t end = seg->base + seg->size < clog_max(s->log) ? seg->base + seg->size : clog_max(s->log);
    int64_t n = end - from < READ_AHEAD ? end - from : READ_AHEAD;
    if (n > 0)
        s->fs->readahead(s->fs, seg->fd, from - seg->base, n);
    seg_release(seg);
}

/* Makes the kernel read ahead, behind data that is not in memory. Consumers of several queues that catch up need the
 * same part of the log, so there is no new read-ahead until one of them has passed half of the last one. */
static void read_ahead(struct store *s, int64_t from)
{
    int64_t last = atomic_load_explicit(&s->reads.ahead_from, memory_order_relaxed);
    if (from >= last && from - READ_AHEAD / 2 < last)
        return;
    atomic_store_explicit(&s->reads.ahead_from, from, memory_order_relaxed);
    begin_read_ahead(s, from);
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

static void note_disk_read(struct store *s, int64_t from, int64_t to)
{
    int64_t end = to + KERNEL_AHEAD < clog_max(s->log) ? to + KERNEL_AHEAD : clog_max(s->log);
    store_note_reread(s, from, end);
}

static bool load_from_disk(struct store *s, int64_t from, int64_t to)
{
    note_disk_read(s, from, to);
    if (may_read_ahead(s))
        read_ahead(s, from);
    return load_range(s, from, to);
}

bool store_load(struct store *s, int64_t from, int64_t to)
{
    return from >= to || is_resident(s, from, to) || load_from_disk(s, from, to);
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
    int64_t next = ((last->segment->base + last->offset) / READ_AHEAD + 2) * READ_AHEAD;
    int64_t asked = atomic_load_explicit(&s->reads.ahead_asked, memory_order_relaxed);
    if (next >= clog_max(s->log) || (next <= asked && next > asked - DRIFT) || !may_read_ahead(s))
        return false;
    if (next < end && store_is_cached(s, last->segment, next, next + 1))
        return false;
    if (!atomic_compare_exchange_strong(&s->reads.ahead_asked, &asked, next))
        return false;
    atomic_store(&s->reads.ahead_due, next);
    return true;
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
    bool is_dense = r->count > 1 && r->bytes >= STORE_COPY_MAX && seg->base + last->offset - begin <= READ_AHEAD;
    return is_dense && !may_block && ask_ahead(s, last, end);
}

static void read_what_is_due(struct store *s)
{
    int64_t from = atomic_exchange(&s->reads.ahead_due, 0);
    if (from == 0)
        return;
    note_disk_read(s, from, from + READ_AHEAD);
    begin_read_ahead(s, from);
}

/* ---- the records of one read ---- */

struct warming {
    struct store *s;
    store_filter_fn filter;
    void *arg;
    int64_t count, bytes; /* how much more is wanted */
    int64_t from, to;     /* adjacent records that are not loaded yet */
    int waits;            /* how often the disk was needed */
};

static bool load_wanted(struct warming *w)
{
    if (w->from >= w->to || is_resident(w->s, w->from, w->to))
        return true;
    w->waits++;
    return load_from_disk(w->s, w->from, w->to);
}

/* If each record needs a read from the disk, the consumer should not wait for all that it has asked for. */
static bool wants_more(const struct warming *w)
{
    return w->count > 0 && w->bytes > 0 && w->waits < STORE_GET_FEW;
}

/* Adds a record to those that are loaded together. False: the earlier ones cannot be read. */
static bool want_record(struct warming *w, const struct store_entry *e)
{
    struct log_segment *restored = store_pin_restored(w->s, e->physical_offset);
    bool loaded = true;
    if (restored)
        seg_release(restored);
    if (restored || cq_entry_blank(e) || e->physical_offset < clog_min(w->s->log) ||
        (w->filter && w->filter(w->arg, e, NULL) == FILTER_NO))
        return true;
    if (e->physical_offset != w->to) {
        loaded = load_wanted(w);
        w->from = e->physical_offset;
    }
    w->to = e->physical_offset + e->size;
    w->bytes -= e->size;
    w->count--;
    return loaded;
}

/* Loads the records of the checked entries from *position on, and advances it. False: something before *position cannot
 * be read. */
static bool load_records(struct warming *w, struct cq *q, int64_t *position, int64_t end)
{
    struct store_entry entries[ENTRIES];
    int64_t good_end;
    if (cq_check(q, *position, &good_end) != CQ_GOOD)
        return true;
    end = end < good_end ? end : good_end;
    end = end < cq_behind(q) ? end : cq_behind(q);
    while (*position < end && wants_more(w)) {
        int64_t want = w->count < end - *position ? w->count : end - *position;
        int n = cq_read(q, *position, entries, want < ENTRIES ? (int)want : ENTRIES, true);
        *position += n > 0 ? n : 1;
        for (int i = 0; i < n && wants_more(w); i++)
            if (!cq_entry_valid(&entries[i]) || !want_record(w, &entries[i]))
                return false;
        if (n <= 0)
            return false;
    }
    return load_wanted(w);
}

void store_warm(struct store *s, struct cq *q, int64_t offset, uint32_t max_count, uint32_t max_bytes,
                store_filter_fn filter, void *filter_arg)
{
    struct warming w = {s, filter, filter_arg, max_count, max_bytes, -1, -1, 0};
    struct compaction_queue *compacted = cq_compacted(q);
    read_what_is_due(s);
    if (compacted && compaction_warm(compacted, offset, max_count, max_bytes))
        return;
    if (older_has_now(s, q, offset)) {
        store_note_read(s, q, offset, older_warm(s, q, offset));
        return;
    }
    /* Further entries are compared only if their records are near. */
    enum read_verdict verdict = store_verify(s, q, offset, max_count < STORE_GET_FEW ? max_count : STORE_GET_FEW, true);
    int64_t first = offset >= cq_log_min(q) && offset < cq_max(q) ? cq_locate(q, offset, true) : -1, end = first;
    if (verdict == READ_FOUND && first >= 0 &&
        !load_records(&w, q, &end, first + store_pull_entries(s, q, max_count, filter))) {
        cq_suspect(q, first, end);
        verdict = store_verify(s, q, offset, max_count, false);
    }
    store_note_read(s, q, offset, verdict);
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
