/* Reads the store times of messages, and finds messages by time. All functions may block. */
#include "store/read/older_int.h"
#include "store/read/read_int.h"

enum {
    /* Bytes of a record from its start to the end of the store time, if the born host is an IPv6 address. */
    TIME_BYTES = 76,
};

/* Reads the store time of the record at the log offset. size: what its entry says; 0: unknown. */
static enum read_verdict time_at(struct store *s, int64_t at, int32_t size, int64_t *time)
{
    uint8_t head[TIME_BYTES];
    int64_t file = clog_segment_size(s->log);
    bool fits = at >= clog_min(s->log) && at <= clog_max(s->log) - TIME_BYTES && at % file <= file - TIME_BYTES;
    enum log_read r = fits ? store_read_bytes(s, at, head, sizeof head) : LOG_READ_NO_RECORD;
    if (r != LOG_READ_OK)
        return at < clog_min(s->log) ? READ_EXPIRED : r == LOG_READ_FAILED ? READ_UNREADABLE : READ_DAMAGED;
    uint32_t magic = get_be32(head + MSG_POS_MAGIC);
    if ((magic != MSG_MAGIC_V1 && magic != MSG_MAGIC_V2) || (size && get_be32(head) != (uint32_t)size))
        return READ_DAMAGED;
    *time = store_time_in(head);
    return READ_FOUND;
}

/* Reads the entry that holds the queue offset, and the store time of its record. */
static enum read_verdict time_in_log(struct store *s, struct cq *q, int64_t offset, struct store_entry *e)
{
    size_t n;
    int64_t position = offset < cq_max(q) ? cq_locate(q, offset, true) : -1;
    if (position >= 0 && cq_read(q, position, e, 1, true) == 1 && cq_entry_valid(e) && !cq_entry_blank(e) &&
        time_at(s, e->physical_offset, e->size, &e->store_time) == READ_FOUND)
        return READ_FOUND;
    /* The entry may be wrong. Checking it costs a read of the whole record, so that is done only now. */
    enum read_verdict verdict = store_entries(s, q, offset, e, 1, &n);
    if (verdict != READ_FOUND)
        return verdict;
    return e->physical_offset < 0 ? READ_DAMAGED : time_at(s, e->physical_offset, e->size, &e->store_time);
}

enum read_verdict store_time_entry(struct store *s, struct cq *q, int64_t offset, struct store_entry *e)
{
    struct compaction_queue *kept = cq_compacted(q);
    size_t n;
    if (offset < cq_stored_min(q))
        return READ_EXPIRED;
    if (offset >= cq_max(q))
        return READ_NOT_YET;
    enum read_verdict copied = kept ? compaction_find(kept, offset, e) : READ_NOT_YET;
    if (copied != READ_NOT_YET)
        return copied;
    if (kept == NULL && older_has_now(s, q, offset))
        return older_entries(s, q, offset, e, 1, &n);
    return time_in_log(s, q, offset < cq_log_min(q) ? cq_log_min(q) : offset, e);
}

enum read_verdict store_time_of(struct store *s, struct cq *q, int64_t offset, int64_t *time)
{
    struct store_entry e;
    enum read_verdict verdict = store_time_entry(s, q, offset, &e);
    if (verdict == READ_FOUND)
        *time = e.store_time;
    return verdict;
}

enum read_verdict store_time_near(struct store *s, struct cq *q, int64_t offset, int64_t *time)
{
    if (!older_has(s, q, offset))
        return store_time_of(s, q, offset, time);
    int64_t near = s->older->time_near(s->older->arg, q, offset);
    if (near < 0)
        return offset < cq_min(q) ? READ_EXPIRED : READ_UNREADABLE;
    *time = near;
    return READ_FOUND;
}

int64_t store_earliest_time(struct store *s)
{
    int64_t time = s->older ? s->older->earliest_time(s->older->arg) : -1;
    return time >= 0 || time_at(s, clog_min(s->log), 0, &time) == READ_FOUND ? time : -1;
}

/* Raises *low to the first message before `high` that was stored at `time` or later, with `upper` to the first one stored
 * later. A damaged message counts as old only if the next intact one is. False: a time cannot be read. */
static bool search(struct store *s, struct cq *q, int64_t time, bool upper, int64_t *low, int64_t high)
{
    while (*low < high) {
        struct store_entry e;
        int64_t middle = *low + (high - *low) / 2, at = middle;
        enum read_verdict verdict = store_time_entry(s, q, at, &e);
        while (verdict == READ_DAMAGED && ++at < high)
            verdict = store_time_entry(s, q, at, &e);
        if (verdict == READ_UNREADABLE)
            return false;
        if (verdict == READ_EXPIRED ||
            (verdict == READ_FOUND && (e.store_time < time || (upper && e.store_time == time))))
            *low = at + 1;
        else
            high = middle;
    }
    return true;
}

enum read_verdict store_offset_by_time(struct store *s, struct cq *q, int64_t time, bool upper, int64_t *offset)
{
    struct store_entry e;
    int64_t min = cq_min(q), max = cq_max(q), low = min;
    if (older_has(s, q, min)) {
        /* Tiered storage gives an estimate if it cannot read the messages there. */
        if (older_by_time(s, q, time, upper, offset)) {
            *offset = *offset > min ? *offset : min;
            return store_time_entry(s, q, *offset, &e) == READ_UNREADABLE ? READ_UNREADABLE : READ_FOUND;
        }
        low = cq_log_min(q);
    }
    if (!search(s, q, time, upper, &low, max))
        return READ_UNREADABLE;
    /* Tiered storage finds nothing, too, while it does not know what it has. */
    if (low > min && low == cq_log_min(q) && older_has(s, q, low - 1) &&
        store_time_entry(s, q, low - 1, &e) == READ_UNREADABLE)
        return READ_UNREADABLE;
    /* As in Java, a batch queue whose messages are all older gives its last batch. */
    if (low > min && (upper || (low == max && cq_is_batch(q))))
        low--;
    *offset = low;
    /* The result is the start of a batch, and a message that compaction has kept. */
    if (low >= max || !(cq_is_batch(q) || (cq_compacted(q) && !upper)))
        return READ_FOUND;
    enum read_verdict verdict = store_time_entry(s, q, low, &e);
    if (verdict == READ_FOUND)
        *offset = e.queue_offset;
    return verdict == READ_UNREADABLE ? verdict : READ_FOUND;
}
