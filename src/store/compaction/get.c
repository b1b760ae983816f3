/* Reads a compaction log: entries from its queue files, adjacent records merged into ranges, nothing copied. */
#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "base/log.h"
#include "os/mapping.h"
#include "store/compaction/compaction_int.h"

enum { ENTRIES = 64, READ_AHEAD = 1 << 20 };

struct creader {
    struct compaction_queue *q;
    struct cfile *f; /* file being read; pinned */
    struct get_result *out;
    int64_t offset;  /* queue offset at which the read began */
    int64_t log_end; /* end of the compaction log */
    uint32_t max_count;
    int64_t max_bytes;
    bool may_block;
    store_filter_fn filter;
    void *arg;
    int64_t limit; /* number of entries that this read may still examine */
};

/* Pins the first file with messages at or behind the queue offset. False: it cannot be opened now. */
static bool pin_file(struct compaction_queue *q, int64_t offset, bool may_block, struct cfile **out)
{
    int r = cfile_pin(q, offset, may_block, out);
    if (r && r != -EAGAIN)
        LOG_LIMITED(LOG_ERROR, "store", "cannot open a file of the compaction log of topic %s, queue %d: %s", q->topic,
                    q->id, strerror(-r));
    return r == 0;
}

static int64_t end_position(struct compaction_queue *q)
{
    pthread_mutex_lock(&q->lock);
    int64_t end = q->files.n ? q->files.at[q->files.n - 1]->base + q->c->log_size : 0;
    pthread_mutex_unlock(&q->lock);
    return end;
}

/* Returns whether a replica has messages from this queue offset on that the log lacks. */
static bool is_awaited(const struct compaction_queue *q, int64_t offset)
{
    return atomic_load_explicit(&q->awaited, memory_order_relaxed) != INT64_MAX && offset < atomic_load(&q->from);
}

static bool add_record(struct creader *r, const struct store_entry *u)
{
    struct get_result *out = r->out;
    if (!store_add_range(out, r->f->log, u->physical_offset - r->f->base, (uint32_t)u->size))
        return false;
    if (out->count == 0)
        out->first_store_time = u->store_time;
    out->count++;
    return true;
}

enum compaction_take { TAKEN, SKIPPED, COLD, FULL, DAMAGED };

static enum compaction_take take_entry(struct creader *r, const struct store_entry *u)
{
    struct store *s = r->q->c->s;
    struct msg_view v;
    int64_t at = u->physical_offset - r->f->base;
    if (at < 0 || at > r->f->log->size - u->size)
        return DAMAGED;
    if (store_pull_is_full(s, r->out, r->max_count, r->max_bytes, u->size, (uint32_t)u->messages,
                           r->log_end - u->physical_offset))
        return FULL;
    const struct store_entry e = {
        .physical_offset = u->physical_offset, .size = u->size, .messages = u->messages, .tags_code = u->tags_code};
    enum filter_verdict wanted = r->filter ? r->filter(r->arg, &e, NULL) : FILTER_YES;
    if (wanted == FILTER_NO)
        return SKIPPED;
    if (wanted == FILTER_LATER)
        return FULL;
    if (!r->may_block && !s->fs->map_resident(s->fs, r->f->log->map, (size_t)at, (size_t)u->size))
        return COLD;
    /* Always check the record: it may have been written long ago. */
    uint32_t mark = mapping_mark();
    if (!cfile_record_ok(r->q, u, r->f->log->map + at, &v))
        return mapping_intact(mark) ? DAMAGED : COLD;
    if (wanted == FILTER_NEED_RECORD)
        wanted = r->filter(r->arg, &e, &v);
    if (wanted == FILTER_LATER)
        return FULL;
    if (wanted != FILTER_YES)
        return mapping_intact(mark) ? SKIPPED : COLD;
    return add_record(r, u) ? TAKEN : FULL;
}

/* Takes the entry with this number, after a repair if that is needed and the read may block. */
static enum compaction_take take_mended(struct creader *r, struct store_entry *u, uint32_t index)
{
    enum compaction_take t = take_entry(r, u);
    if (t != DAMAGED)
        return t;
    enum cmend result = r->may_block ? cfile_mend(r->q, r->f, index) : compaction_damage_known(r->q, u->queue_offset);
    if (result == CMEND_LATER || cfile_entries(r->f, index, u, 1, r->may_block) != 1)
        return COLD;
    if (result == CMEND_DONE)
        return (t = take_entry(r, u)) == DAMAGED ? COLD : t;
    return result == CMEND_OUTDATED ? SKIPPED : DAMAGED;
}

/* Ends the read before a record that cannot be delivered. A gap has to begin at the offset that was asked for. */
static void stop_at(struct creader *r, const struct store_entry *u, enum compaction_take t)
{
    struct get_result *out = r->out;
    if (out->count)
        return;
    if (t == COLD) {
        out->status = GET_COLD;
    } else if (t == DAMAGED && u->queue_offset > r->offset) {
        out->next_offset = u->queue_offset;
    } else if (t == DAMAGED) {
        out->status = GET_OFFSET_FOUND_NULL;
        out->next_offset = r->offset + 1;
        out->gap = (struct read_gap){READ_DAMAGED, r->offset, out->next_offset, -1};
    }
}

/* Adds messages of the pinned file to the result. Returns 1: the read continues in the next file; 0: it ends here; or
 * the negative errno value with which entries cannot be read. */
static int walk_file(struct creader *r)
{
    struct store_entry entries[ENTRIES];
    int64_t at = cfile_find(r->f, r->out->next_offset, r->may_block);
    int64_t to = atomic_load_explicit(&r->f->entries, memory_order_acquire);
    while (at >= 0 && at < to) {
        int n = cfile_entries(r->f, (uint32_t)at, entries, to - at < ENTRIES ? (int)(to - at) : ENTRIES, r->may_block);
        if (n < 0)
            return n;
        for (int i = 0; i < n; i++, at++) {
            enum compaction_take t = r->limit-- > 0 ? take_mended(r, &entries[i], (uint32_t)at) : FULL;
            if (t != TAKEN && t != SKIPPED) {
                stop_at(r, &entries[i], t);
                return 0;
            }
            r->out->next_offset = entries[i].queue_offset + entries[i].messages;
        }
    }
    return at < 0 ? (int)at : 1;
}

/* Reads from the next file. False: the read ends. */
static bool read_file(struct creader *r, int64_t end)
{
    struct get_result *out = r->out;
    int more = pin_file(r->q, out->next_offset, r->may_block, &r->f) ? 0 : -EAGAIN;
    if (more == 0 && r->f == NULL) {
        out->next_offset = end; /* compaction has removed all messages before `end` */
    } else if (more == 0) {
        more = walk_file(r);
        if (more == -EILSEQ && r->may_block && cfile_mend_entries(r->q, r->f) == 0)
            more = walk_file(r);
        if (more < 0 && more != -EAGAIN)
            LOG_LIMITED(LOG_ERROR, "store", "cannot read compactionCq file %020" PRId64 " of topic %s, queue %d: %s",
                        r->f->base, r->q->topic, r->q->id, strerror(-more));
        cfile_release(r->f);
    }
    if (more < 0)
        out->status = GET_COLD;
    return more > 0;
}

bool compaction_get(struct compaction_queue *q, int64_t offset, uint32_t max_count, int64_t max_bytes,
                    store_filter_fn filter, void *filter_arg, bool may_block, struct get_result *out)
{
    int64_t end = atomic_load_explicit(&q->end, memory_order_acquire);
    if (offset >= end)
        return false;
    /* Each record is checked, which takes as long as a filter's work. So the same limit applies. */
    int64_t limit = q->c->s->conf.maxFilterMessageSize / 20;
    struct creader r = {.q = q,
                        .out = out,
                        .offset = offset > 0 ? offset : 0,
                        .log_end = end_position(q),
                        .max_count = max_count,
                        .max_bytes = max_bytes,
                        .may_block = may_block,
                        .filter = filter,
                        .arg = filter_arg,
                        .limit = limit > STORE_GET_FEW ? limit : STORE_GET_FEW};
    out->status = is_awaited(q, r.offset) ? GET_COLD : GET_NO_MATCHED_MESSAGE;
    out->next_offset = r.offset;
    for (bool more = out->status != GET_COLD; more && out->next_offset < end;)
        more = read_file(&r, end);
    if (out->count)
        out->status = GET_FOUND;
    return true;
}

int64_t compaction_min(struct compaction_queue *q, int64_t otherwise)
{
    int64_t first = compaction_first(q), awaited = atomic_load(&q->awaited), min = first >= 0 ? first : otherwise;
    return awaited < min ? awaited : min;
}

enum read_verdict compaction_find(struct compaction_queue *q, int64_t offset, struct store_entry *out)
{
    struct cfile *f = NULL;
    if (is_awaited(q, offset) || (offset < atomic_load(&q->end) && !pin_file(q, offset, true, &f)))
        return READ_UNREADABLE;
    if (f == NULL)
        return READ_NOT_YET;
    int64_t at = cfile_find(f, offset, true);
    bool found = at >= 0 && at < atomic_load(&f->entries) && cfile_entries(f, (uint32_t)at, out, 1, true) == 1;
    cfile_release(f);
    return found ? READ_FOUND : READ_UNREADABLE;
}

bool compaction_warm(struct compaction_queue *q, int64_t offset, uint32_t max_count, uint32_t max_bytes)
{
    /* A read that may block checks every record, which loads its pages, and repairs what is damaged. */
    struct get_result r = {0};
    if (!compaction_get(q, offset, max_count, max_bytes, NULL, NULL, true, &r))
        return false;
    const struct store_range *last = r.n_ranges ? &r.ranges[r.n_ranges - 1] : NULL;
    if (last)
        q->c->fs->readahead(q->c->fs, last->fd, last->offset + last->len, READ_AHEAD);
    store_release(q->c->s, &r);
    return true;
}
