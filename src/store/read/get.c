/* Reads a queue: entries from the consume queue, adjacent records of the log merged into ranges, nothing copied. */
#include <assert.h>
#include <string.h>

#include "os/mapping.h"
#include "store/floor.h"
#include "store/read/early.h"
#include "store/read/older_int.h"
#include "store/read/read_int.h"

enum {
    ENTRIES = 64,      /* number of entries read at once */
    ENTRIES_MAX = 256, /* the same if the request wants more messages */
    /* One call checks whether ranges are in memory if all of them lie within this many bytes of the log. */
    ASK_SPAN = 1 << 20,
    FILTER_SPAN = 64 << 10, /* bytes of log that one call checks for being in memory while a filter reads records */
    /* Ranges that lie far apart cost an event loop a system call and a page fault each. So a read has more than
     * SCATTERED_RANGES only within DENSE_SPAN bytes of the log. */
    SCATTERED_RANGES = 64,
    DENSE_SPAN = 4 << 20,
    PULL_BYTES_MAX = 128 << 20,
    PULL_BYTES_MIN = 100,
};

/* Which messages a range has. Needed to remove ranges that are not in memory. */
struct range_messages {
    int64_t first; /* queue offset */
    uint32_t count;
};

/* State of one store_get. */
struct get_reader {
    struct store *s;
    struct cq *q;
    int64_t offset;     /* the requested queue offset */
    int64_t first, end; /* positions of the entries that were examined */
    bool suspects;      /* something was wrong, and has to be compared before the next attempt */
    struct get_result *out;
    struct log_segment *seg; /* segment of the last record, pinned; or NULL */
    uint32_t max_count;
    int64_t max_bytes;
    bool may_block;
    bool closed;                     /* the last record's segment file is not open, and may_block is false */
    int64_t warm_from, warm_to;      /* range of the log that was found in memory by the last check */
    struct range_messages *in_range; /* one for each range of the result */
};

static bool is_resident(const struct get_reader *r, const struct log_segment *seg, int64_t at, size_t n)
{
    return r->may_block || seg->dir == NULL /* a restored record */ || store_is_resident(r->s, seg, at, n);
}

/* Pins the log segment that holds the entry's record. False: there is none, or its file is closed. */
static bool pin_record(struct get_reader *r, const struct store_entry *e)
{
    struct store *s = r->s;
    int64_t at = e->physical_offset;
    bool any_restored = atomic_load_explicit(&s->reads.faults.n_restored, memory_order_relaxed);
    if (!any_restored && r->seg && at >= r->seg->base && at < r->seg->base + r->seg->size && at >= clog_min(s->log))
        return at <= r->seg->base + r->seg->size - e->size;
    if (r->seg)
        seg_release(r->seg);
    r->closed = false;
    r->seg = store_pin_restored(s, at);
    if (r->seg == NULL && at <= clog_max(s->log) - e->size)
        r->seg = clog_pin(s->log, at, r->may_block, &r->closed);
    return r->seg && at + e->size <= r->seg->base + r->seg->size;
}

bool store_pull_is_full(const struct store *s, const struct get_result *out, uint32_t max_count, int64_t max_bytes,
                        int32_t size, uint32_t messages, int64_t behind)
{
    const struct store_conf *c = &s->conf;
    if (out->count == 0)
        return false;
    if (out->count + messages > max_count || (int64_t)out->bytes + size > max_bytes)
        return true;
    bool in_memory = behind <= s->reads.memory_bytes / 100 * c->accessMessageInMemoryMaxRatio;
    int64_t bytes = in_memory ? c->maxTransferBytesOnMessageInMemory : c->maxTransferBytesOnMessageInDisk;
    uint32_t count = (uint32_t)(in_memory ? c->maxTransferCountOnMessageInMemory : c->maxTransferCountOnMessageInDisk);
    return (int64_t)out->bytes + size > bytes || out->count >= count;
}

static bool is_full(const struct get_reader *r, const struct store_entry *e)
{
    const struct store_range *first = r->out->ranges;
    if (r->out->n_ranges >= SCATTERED_RANGES &&
        e->physical_offset - (first->segment->base + first->offset) > DENSE_SPAN)
        return true;
    return store_pull_is_full(r->s, r->out, r->max_count, r->max_bytes, e->size, (uint32_t)e->messages,
                              clog_max(r->s->log) - e->physical_offset);
}

/* Adds the entry's record to the result. False: the result has no room for another range. */
static bool add_record(struct get_reader *r, const struct store_entry *e)
{
    struct get_result *out = r->out;
    uint32_t ranges = out->n_ranges;
    if (!store_add_range(out, r->seg, e->physical_offset - r->seg->base, (uint32_t)e->size))
        return false;
    if (out->n_ranges > ranges)
        r->in_range[ranges] = (struct range_messages){.first = out->next_offset};
    r->in_range[out->n_ranges - 1].count += (uint32_t)e->messages;
    out->count += (uint32_t)e->messages;
    return true;
}

/* Returns whether a record is in memory. Used for filters, which read many records close together: the result of one
 * check covers the following ones. */
static bool record_is_resident(struct get_reader *r, const struct store_entry *e)
{
    const struct log_segment *seg = r->seg;
    int64_t from = e->physical_offset, to = from + e->size, end = seg->base + seg->size;
    if (from >= r->warm_from && to <= r->warm_to)
        return true;
    int64_t ahead = to + FILTER_SPAN < end ? to + FILTER_SPAN : end;
    if (!is_resident(r, seg, from - seg->base, (size_t)(ahead - from))) {
        ahead = to;
        if (!is_resident(r, seg, from - seg->base, (size_t)e->size))
            return false;
    }
    r->warm_from = from;
    r->warm_to = ahead;
    return true;
}

enum get_take { TAKEN, SKIPPED, REMOVED, SUSPECT, COLD, FULL, LATER };

/* Adds an entry's record to the result if the filter wants it. */
static enum get_take take_entry(struct get_reader *r, const struct store_entry *e, store_filter_fn filter, void *arg)
{
    if (__builtin_expect(e->size < MSG_FIXED_V4 || e->size == CQ_BLANK_SIZE || e->physical_offset < 0, 0))
        return cq_entry_blank(e) ? REMOVED : SUSPECT;
    enum filter_verdict wanted = filter ? filter(arg, e, NULL) : FILTER_YES;
    if (wanted == FILTER_NO)
        return SKIPPED;
    if (wanted == FILTER_LATER)
        return LATER;
    if (!pin_record(r, e)) {
        int64_t min = clog_min(r->s->log);
        return e->physical_offset < min && cq_begin_physical(r->q) < min ? REMOVED : r->closed ? COLD : SUSPECT;
    }
    if (wanted == FILTER_NEED_RECORD) {
        struct msg_view v;
        int64_t at = e->physical_offset - r->seg->base;
        if (!record_is_resident(r, e))
            return COLD;
        if (!store_decode_intact(r->s, r->seg->map + at, (size_t)e->size, e->physical_offset, &v))
            return SUSPECT;
        wanted = filter(arg, e, &v);
        if (wanted != FILTER_YES)
            return wanted == FILTER_LATER ? LATER : SKIPPED;
    }
    return add_record(r, e) ? TAKEN : FULL;
}

/* Removes the ranges from index i on, so that the result ends before the first message of range i. */
static void drop_ranges(struct get_reader *r, uint32_t i)
{
    struct get_result *out = r->out;
    out->next_offset = r->in_range[i].first;
    while (out->n_ranges > i) {
        struct store_range *last = &out->ranges[--out->n_ranges];
        out->bytes -= last->len;
        out->count -= r->in_range[out->n_ranges].count;
        store_range_release(last);
    }
}

/* Returns how many ranges, beginning with index i, lie so close together in one segment that one check for all of them
 * is cheaper. *len: bytes from the first to the last. */
static uint32_t close_together(const struct get_result *out, uint32_t i, size_t *len)
{
    const struct store_range *first = &out->ranges[i];
    uint32_t n = 1;
    *len = first->len;
    while (i + n < out->n_ranges) {
        const struct store_range *g = &out->ranges[i + n];
        int64_t end = g->offset + g->len;
        if (g->segment != first->segment || g->offset < first->offset || end - first->offset > ASK_SPAN)
            break;
        *len = (size_t)(end - first->offset);
        n++;
    }
    return n;
}

/* Removes ranges that are not in memory, and all ranges behind the first such one. */
static void drop_cold(struct get_reader *r)
{
    struct get_result *out = r->out;
    for (uint32_t i = 0; i < out->n_ranges;) {
        const struct store_range *g = &out->ranges[i];
        size_t span;
        uint32_t n = close_together(out, i, &span);
        if (n > 1 && !is_resident(r, g->segment, g->offset, span))
            n = 1; /* perhaps only data between the ranges is not in memory: check them one by one */
        if (n == 1 && !is_resident(r, g->segment, g->offset, g->len)) {
            drop_ranges(r, i);
            if (i == 0)
                out->status = GET_COLD;
            return;
        }
        i += n;
    }
}

/* Finds the position of the next message to read, and whether its entry can be trusted. In a batch queue the result is
 * behind damaged entries, and an unchecked entry before it may have misled the search; then the result is CQ_UNCHECKED. */
static enum cq_check locate(const struct get_reader *r, int64_t *position, int64_t *alike)
{
    struct cq *q = r->q;
    struct store_entry e;
    int64_t ignored;
    *position = cq_is_batch(q) ? cq_locate(q, r->out->next_offset, r->may_block) : r->out->next_offset;
    enum cq_check what = *position >= 0 ? cq_check(q, *position, alike) : CQ_UNCHECKED;
    if (!cq_is_batch(q) || what == CQ_UNCHECKED)
        return what;
    bool misled = *position > cq_first(q) && cq_check(q, *position - 1, &ignored) == CQ_UNCHECKED;
    if (what == CQ_BAD && *alike < cq_behind(q))
        what = cq_check(q, *position = *alike, alike);
    if (misled &&
        (what != CQ_GOOD || cq_read(q, *position, &e, 1, r->may_block) != 1 || e.queue_offset > r->out->next_offset))
        what = CQ_UNCHECKED;
    return what;
}

void store_name_gap(struct get_result *out, int64_t offset, enum read_verdict why, int64_t to, int64_t log_offset)
{
    assert(why == READ_EXPIRED || why == READ_DAMAGED); /* no other verdict lets a consumer pass a message */
    if (out->next_offset != offset || to <= offset)
        return;
    out->status = why == READ_EXPIRED ? GET_MESSAGE_WAS_REMOVING : GET_OFFSET_FOUND_NULL;
    out->gap = (struct read_gap){why, offset, to, log_offset};
    out->next_offset = to;
}

/* Ends the read before damaged messages, whose entries are at [position, to). */
static void stop_at_damage(const struct get_reader *r, int64_t position, int64_t to)
{
    struct store_entry e;
    bool known = cq_read(r->q, position, &e, 1, r->may_block) == 1 && cq_entry_valid(&e);
    if (cq_is_batch(r->q) || to > r->out->max_offset)
        to = r->out->max_offset; /* see locate: the damage reaches to the end */
    store_name_gap(r->out, r->offset, READ_DAMAGED, to, known ? e.physical_offset : -1);
}

/* Ends the read before the first of these entries, whose record is not in the log. */
static void stop_at_removed(const struct get_reader *r, const struct store_entry *e, int n)
{
    int64_t min = clog_min(r->s->log);
    bool blank = cq_entry_blank(e);
    int i = 1;
    while (i < n && cq_entry_valid(&e[i]) && cq_entry_blank(&e[i]) == blank && (blank || e[i].physical_offset < min))
        i++;
    /* A blank entry behind a message that the log still has stands for one that is missing there. */
    bool lost = blank && e->queue_offset > cq_log_min(r->q) && (min == 0 || cq_begin_physical(r->q) >= min);
    store_name_gap(r->out, r->offset, lost ? READ_DAMAGED : READ_EXPIRED, e[i - 1].queue_offset + e[i - 1].messages,
                   -1);
}

/* Ends the read before data that is not in memory, or cannot be read now. */
static void stop_cold(const struct get_reader *r)
{
    if (r->out->count == 0)
        r->out->status = GET_COLD;
}

static void suspect(struct get_reader *r, int64_t from, int64_t to)
{
    cq_suspect(r->q, from, to);
    r->suspects = true;
    stop_cold(r);
}

int64_t store_pull_entries(const struct store *s, const struct cq *q, uint32_t max_count, store_filter_fn filter)
{
    int64_t limit = s->conf.maxFilterMessageSize / cq_entry_size(q);
    /* A filter may have to read each record, so a large request must not make it search further. */
    int64_t least = filter && max_count > STORE_GET_FEW ? STORE_GET_FEW : max_count;
    return limit < least ? least : limit;
}

/* Adds the messages of n entries from the position on. False: the read is complete. */
static bool take_entries(struct get_reader *r, int64_t position, const struct store_entry *e, int n,
                         store_filter_fn filter, void *arg)
{
    struct get_result *out = r->out;
    int64_t limit = store_pull_entries(r->s, r->q, r->max_count, filter);
    for (int i = 0; i < n; i++) {
        if (out->next_offset - r->offset >= limit || is_full(r, &e[i]))
            return false;
        if (__builtin_expect(e[i].queue_offset > out->next_offset, 0)) { /* a batch queue lacks messages */
            store_name_gap(out, r->offset, READ_DAMAGED, e[i].queue_offset, -1);
            return false;
        }
        r->end = position + i + 1;
        enum get_take t = take_entry(r, &e[i], filter, arg);
        if (t == FULL || t == COLD)
            stop_cold(r);
        else if (t == SUSPECT)
            suspect(r, position + i, position + i + 1);
        else if (t == REMOVED)
            stop_at_removed(r, &e[i], n - i);
        if (t != TAKEN && t != SKIPPED)
            return false;
        if (t == TAKEN)
            out->status = GET_FOUND;
        if (e[i].queue_offset >= out->next_offset - e[i].messages)
            out->next_offset = e[i].queue_offset + e[i].messages;
    }
    return true;
}

static void walk(struct get_reader *r, store_filter_fn filter, void *arg)
{
    struct get_result *out = r->out;
    struct store_entry entries[ENTRIES_MAX];
    out->status = GET_NO_MATCHED_MESSAGE;
    r->first = r->end = -1;
    for (bool more = true; more && out->next_offset < out->max_offset && out->count < r->max_count;) {
        int64_t position, alike;
        enum cq_check what = locate(r, &position, &alike);
        if (what == CQ_UNCHECKED && r->may_block && out->count == 0 &&
            store_verify(r->s, r->q, out->next_offset, r->max_count, false) == READ_FOUND)
            what = locate(r, &position, &alike);
        /* The next entry must first be compared with its record. GET_COLD asks the caller to do that on a thread that
         * may block. If this read has skipped entries before, it just ends, so that they are not examined again. */
        if (what == CQ_UNCHECKED && out->next_offset == r->offset)
            out->status = GET_COLD;
        if (what == CQ_BAD)
            stop_at_damage(r, position, alike);
        if (what != CQ_GOOD)
            return;
        if (r->first < 0)
            r->first = position;
        int most = r->max_count - out->count > 2 * ENTRIES ? ENTRIES_MAX : ENTRIES;
        int n =
            cq_read(r->q, position, entries, alike - position < most ? (int)(alike - position) : most, r->may_block);
        if (n < 0)
            stop_cold(r);
        else if (n == 0)
            suspect(r, position, position + 1);
        more = n > 0 && take_entries(r, position, entries, n, filter, arg);
    }
}

/* Returns whether the records of a range can be read and are intact, as far as that is in doubt. */
static bool is_intact(const struct get_reader *r, const struct store_range *g)
{
    int64_t offset = g->segment->base + g->offset;
    if (g->segment->dir == NULL || store_is_recent(r->s, offset))
        return true;
    if (r->may_block && !store_load(r->s, offset, offset + g->len))
        return false;
    if (!store_range_intact(r->s, g))
        return false;
    if (g->len <= STORE_COPY_MAX)
        mapping_touch(g->map, g->len);
    return true;
}

/* Returns whether all ranges are in the part of the log that needs no checks, as they are for most reads. */
static bool all_recent(const struct get_reader *r)
{
    int64_t oldest = INT64_MAX;
    for (uint32_t i = 0; i < r->out->n_ranges; i++) {
        const struct store_range *g = &r->out->ranges[i];
        oldest = g->segment->base + g->offset < oldest ? g->segment->base + g->offset : oldest;
    }
    return r->out->n_ranges == 0 || store_is_recent(r->s, oldest);
}

static void read_once(struct get_reader *r, store_filter_fn filter, void *arg)
{
    struct get_result *out = r->out;
    uint32_t mark = mapping_mark();
    bool intact = true;
    walk(r, filter, arg);
    bool is_recent = all_recent(r);
    if (!is_recent && store_look_ahead(r->s, out, r->may_block)) {
        drop_ranges(r, 0);
        out->status = GET_COLD;
    }
    if (!r->may_block && !is_recent)
        drop_cold(r);
    for (uint32_t i = 0; i < out->n_ranges && intact && !is_recent; i++)
        intact = is_intact(r, &out->ranges[i]);
    if (out->n_ranges && intact)
        out->first_store_time = store_time_in(out->ranges[0].map);
    if (__builtin_expect(intact && mapping_intact(mark), 1) || out->gap.why != READ_FOUND)
        return;
    if (out->n_ranges)
        drop_ranges(r, 0);
    out->next_offset = r->offset;
    out->first_store_time = 0;
    out->status = GET_COLD;
    if (!intact || r->may_block) /* else store_warm finds out whether the fault was in these records */
        suspect(r, r->first, r->end);
}

static void read_queue(struct get_reader *r, store_filter_fn filter, void *arg)
{
    read_once(r, filter, arg);
    if (__builtin_expect(r->suspects, 0) && r->may_block && r->out->status == GET_COLD) {
        r->out->next_offset = r->offset;
        read_once(r, filter, arg);
    }
    /* The comparison may have shown that the messages of lost entries have expired. */
    if (__builtin_expect(r->out->status == GET_COLD, 0))
        store_name_gap(r->out, r->offset, READ_EXPIRED, cq_log_min(r->q), -1);
    assert(r->out->next_offset >= r->offset); /* or the consumer would get messages again */
    assert(r->out->status != GET_FOUND || r->out->n_ranges > 0);
    if (r->seg)
        seg_release(r->seg);
}

/* Returns the offset at which a consumer continues after it has asked for one outside of the queue: normally `right`. A
 * slave returns the asked one if it may be valid at the master. */
static int64_t next_offset_for(const struct store *s, int64_t asked, int64_t right)
{
    return (atomic_load(&s->flags) & STORE_FENCED) && !s->conf.offsetCheckInSlave ? asked : right;
}

static int64_t pull_bytes(uint32_t max_bytes)
{
    return max_bytes < PULL_BYTES_MIN ? PULL_BYTES_MIN : max_bytes > PULL_BYTES_MAX ? PULL_BYTES_MAX : max_bytes;
}

void store_get_log(struct store *s, struct cq *q, int64_t offset, uint32_t max_count, uint32_t max_bytes,
                   store_filter_fn filter, void *filter_arg, bool may_block, struct get_result *out)
{
    memset(out, 0, offsetof(struct get_result, ranges));
    assert(out->n_ranges == 0); /* for the analyzer, which does not follow a partial memset; compilers drop it */
    if (q == NULL) {
        out->status = GET_NO_MATCHED_LOGIC_QUEUE;
        out->next_offset = next_offset_for(s, offset, 0);
        return;
    }
    /* Read this flag before the bounds of the queue: if no rebuild is running, they are final. */
    bool rebuilding = store_rebuilding(s);
    out->min_offset = cq_log_min(q);
    out->max_offset = cq_max(q);
    out->next_offset = offset;
    if (rebuilding && (offset >= out->max_offset ||
                       (offset < out->min_offset && (s->older || rebuild_is_compacted(s, cq_topic(q)))))) {
        out->status = GET_OFFSET_OVERFLOW_ONE; /* the queue may get this offset later in the rebuild */
    } else if (offset > out->max_offset && offset <= cq_next(q)) {
        /* The consumer has seen a message on another replica that is still hidden here. */
        out->status = GET_OFFSET_OVERFLOW_ONE;
    } else if (out->max_offset == 0) {
        out->status = GET_NO_MESSAGE_IN_QUEUE;
        out->next_offset = next_offset_for(s, offset, 0);
    } else if (offset < out->min_offset) {
        out->status = GET_OFFSET_TOO_SMALL;
        out->next_offset = next_offset_for(s, offset, out->min_offset);
    } else if (offset == out->max_offset) {
        out->status = GET_OFFSET_OVERFLOW_ONE;
    } else if (offset > out->max_offset) {
        out->status = GET_OFFSET_OVERFLOW_BADLY;
        out->next_offset = next_offset_for(s, offset, out->max_offset);
    } else {
        struct range_messages in_range[STORE_GET_RANGES];
        struct get_reader r = {.in_range = in_range,
                               .s = s,
                               .q = q,
                               .offset = offset,
                               .out = out,
                               .max_count = max_count,
                               .may_block = may_block};
        r.max_bytes = pull_bytes(max_bytes);
        read_queue(&r, filter, filter_arg);
        if (__builtin_expect(out->status == GET_COLD, 0))
            early_get(s, q, max_count, r.max_bytes, filter, filter_arg, out);
        if (rebuilding && out->gap.why != READ_FOUND) {
            out->status = GET_OFFSET_OVERFLOW_ONE;
            out->next_offset = offset;
            out->gap.why = READ_FOUND;
        }
    }
}

/* Continues in tiered storage if the commit log has lost the messages during the read. */
static void go_on_older(struct store *s, struct cq *q, int64_t offset, uint32_t max_count, int64_t max_bytes,
                        store_filter_fn filter, void *filter_arg, bool may_block, struct get_result *out)
{
    int64_t min = cq_older_min(q), end = cq_log_min(q) > out->next_offset ? cq_log_min(q) : out->next_offset;
    if (offset >= min) {
        out->gap.why = READ_FOUND;
        older_get(s, q, offset, max_count, max_bytes, filter, filter_arg, may_block, end, out);
    } else if (out->next_offset > min) {
        out->next_offset = out->gap.to = min;
    }
}

/* Keeps track of reads that fail although they may block. */
static void note_result(struct store *s, struct cq *q, int64_t offset, bool may_block, struct get_result *out)
{
    if (out->status != GET_COLD)
        store_note_read(s, q, offset, READ_FOUND);
    else if (may_block)
        store_note_read(s, q, out->next_offset, READ_UNREADABLE);
    out->unreadable = out->status == GET_COLD && store_has_just_failed(s, q, out->next_offset);
}

void store_get_stored(struct store *s, struct cq *q, int64_t offset, uint32_t max_count, uint32_t max_bytes,
                      store_filter_fn filter, void *filter_arg, bool may_block, struct get_result *out)
{
    struct compaction_queue *compacted = q ? cq_compacted(q) : NULL;
    bool is_older = older_has(s, q, offset);
    memset(out, 0, offsetof(struct get_result, ranges));
    /* Older messages are in tiered storage or in the compaction log, all others in the commit log. */
    if (is_older)
        older_get(s, q, offset, max_count, pull_bytes(max_bytes), filter, filter_arg, may_block, cq_log_min(q), out);
    else if (compacted == NULL ||
             !compaction_get(compacted, offset, max_count, pull_bytes(max_bytes), filter, filter_arg, may_block, out))
        store_get_log(s, q, offset, max_count, max_bytes, filter, filter_arg, may_block, out);
    bool expired = out->status == GET_OFFSET_TOO_SMALL || out->status == GET_MESSAGE_WAS_REMOVING;
    if (__builtin_expect(expired, 0) && s->older && compacted == NULL && !is_older)
        go_on_older(s, q, offset, max_count, pull_bytes(max_bytes), filter, filter_arg, may_block, out);
    if (out->status == GET_OFFSET_TOO_SMALL && out->next_offset > offset)
        out->gap = (struct read_gap){READ_EXPIRED, offset, out->next_offset, -1};
    if (__builtin_expect(
            out->status == GET_COLD || atomic_load_explicit(&s->reads.faults.n_stalls, memory_order_relaxed), 0) &&
        q)
        note_result(s, q, offset, may_block, out);
    if (compacted || (s->older && q)) {
        out->min_offset = cq_stored_min(q);
        out->max_offset = cq_max(q);
    }
    stat_add(out->status == GET_FOUND ? &s->stats.gets_found : &s->stats.gets_missed, 1);
    if (out->count)
        stat_add(&s->stats.got_messages, out->count);
}

static enum get_status look_in(struct get_reader *r, int64_t at, struct msg_view *view)
{
    const struct log_segment *seg = r->seg;
    int64_t end = store_visible_end(r->s) - seg->base;
    if (end > seg->size)
        end = seg->size;
    if (at + MSG_FIXED_V4 > end)
        return GET_OFFSET_FOUND_NULL;
    if (!is_resident(r, seg, at, MSG_FIXED_V4))
        return GET_COLD;
    uint32_t size = get_be32(seg->map + at), magic = get_be32(seg->map + at + MSG_POS_MAGIC);
    if ((magic != MSG_MAGIC_V1 && magic != MSG_MAGIC_V2) || size < MSG_FIXED_V4 || at + (int64_t)size > end)
        return GET_OFFSET_FOUND_NULL;
    if (!is_resident(r, seg, at, size))
        return GET_COLD;
    return msg_decode(seg->map + at, size, view) == MSG_OK && view->m.physical_offset == seg->base + at
               ? GET_FOUND
               : GET_OFFSET_FOUND_NULL;
}

enum get_status store_look(struct store *s, int64_t physical_offset, struct store_range *range, struct msg_view *view)
{
    struct get_reader r = {.s = s};
    if (s->older && physical_offset < clog_min(s->log))
        return GET_COLD;
    r.seg = physical_offset >= clog_min(s->log) ? clog_pin(s->log, physical_offset, false, &r.closed) : NULL;
    if (r.seg == NULL)
        return r.closed ? GET_COLD : GET_OFFSET_FOUND_NULL;
    int64_t at = physical_offset - r.seg->base;
    uint32_t mark = mapping_mark();
    enum get_status status = look_in(&r, at, view);
    if ((status == GET_FOUND && !store_record_intact(s, view)) || !mapping_intact(mark))
        status = GET_COLD; /* store_read finds out what is wrong */
    if (status == GET_FOUND)
        *range = (struct store_range){
            .segment = r.seg, .fd = r.seg->fd, .offset = at, .len = view->size, .map = r.seg->map + at};
    else
        seg_release(r.seg);
    return status;
}

void store_range_retain(struct store_range *r)
{
    seg_retain(r->segment);
}

void store_range_release(struct store_range *r)
{
    seg_release(r->segment);
}

void store_release(struct store *s, struct get_result *r)
{
    for (uint32_t i = 0; i < r->n_ranges; i++)
        store_range_release(&r->ranges[i]);
    r->n_ranges = 0;
}
