/* Reads single messages and entries of a queue by their queue offset. All functions may block. */
#include "message/multi_dispatch.h"
#include "os/mapping.h"
#include "store/floor.h"
#include "store/read/older_int.h"
#include "store/read/read_int.h"
#include "store/read/singles.h"

/* Returns the verdict of a store_get that has found no message. */
static enum read_verdict why_not(const struct get_result *r)
{
    if (r->gap.why != READ_FOUND)
        return r->gap.why;
    if (r->status == GET_OFFSET_TOO_SMALL) /* on a slave, which names no gap */
        return READ_EXPIRED;
    if (r->status == GET_COLD)
        return READ_UNREADABLE;
    return r->status == GET_NO_MATCHED_MESSAGE ? READ_EXPIRED : READ_NOT_YET;
}

static enum read_verdict copy_message(struct store *s, struct cq *q, int64_t offset, const struct store_range *g,
                                      struct buf *out, struct msg_view *view)
{
    size_t before = out->len;
    if (!mapping_copy(out, g->map, g->len))
        return READ_UNREADABLE;
    bool is_unpacked = g->segment->log == NULL; /* then its batch has been checked */
    if (msg_decode(out->data + before, g->len, view) == MSG_OK && (is_unpacked || store_record_intact(s, view))) {
        view->is_of_batch = is_unpacked;
        /* In a light message queue the offset is another one than the record's own. */
        int64_t named = msg_is_lmq(cq_topic(q)) && !str_eq(view->m.topic, cq_topic(q))
                            ? msg_multi_offset(view->m.topic, view->m.properties, cq_topic(q))
                            : view->m.queue_offset;
        if (named == offset || cq_is_batch(q))
            return READ_FOUND;
        if (cq_compacted(q))
            return READ_EXPIRED; /* compaction has removed it */
    }
    /* The next read finds out whether the entry or the record is wrong, and whether there is another copy. */
    int64_t position = cq_locate(q, offset, true);
    cq_suspect(q, position, position + 1);
    return READ_UNREADABLE;
}

typedef void get_fn(struct store *s, struct cq *q, int64_t offset, uint32_t max_count, uint32_t max_bytes,
                    store_filter_fn filter, void *filter_arg, bool may_block, struct get_result *out);

/* Reads again if only the copy has shown the damage: that read restores the message, or names the gap. */
static enum read_verdict read_with(get_fn *get, struct store *s, struct cq *q, int64_t offset, struct buf *out,
                                   struct msg_view *view)
{
    size_t before = out->len;
    for (int attempt = 0;; attempt++) {
        struct get_result r;
        get(s, q, offset, 1, 1, NULL, NULL, true, &r);
        bool found = r.status == GET_FOUND;
        if (found && cq_is_batch(q))
            store_unpack_result(s, &(struct singles_request){q, offset, 1, 1}, &r);
        enum read_verdict verdict =
            r.status == GET_FOUND ? copy_message(s, q, offset, &r.ranges[0], out, view) : why_not(&r);
        store_release(s, &r);
        if (verdict != READ_FOUND)
            out->len = before;
        if (!found || verdict != READ_UNREADABLE || attempt)
            return verdict;
    }
}

enum read_verdict store_read_message(struct store *s, struct cq *q, int64_t offset, struct buf *out,
                                     struct msg_view *view)
{
    return read_with(store_get, s, q, offset, out, view);
}

enum read_verdict store_read_stored(struct store *s, struct cq *q, int64_t offset, struct buf *out,
                                    struct msg_view *view)
{
    return read_with(store_get_stored, s, q, offset, out, view);
}

enum read_verdict store_read_unconfirmed(struct store *s, struct cq *q, int64_t offset, struct store_window *w,
                                         struct msg_view *view)
{
    struct store_entry e;
    bool found = cq_any_entry(q, offset, &e) && cq_entry_valid(&e) &&
                 store_fetch(s, e.physical_offset, e.size, w, view) == LOG_READ_OK && store_record_intact(s, view) &&
                 view->m.queue_offset == offset && str_eq(view->m.topic, cq_topic(q));
    return found ? READ_FOUND : READ_UNREADABLE;
}

int64_t store_place_of(struct store *s, struct cq *q, int64_t offset)
{
    struct store_entry e;
    int64_t first = offset == cq_stored_min(q) ? cq_begin_physical(q) : -1; /* most often the queue knows it */
    if (first >= 0)
        return first;
    bool known = offset >= cq_log_min(q) && offset < cq_max(q) &&
                 cq_read(q, cq_locate(q, offset, true), &e, 1, true) == 1 && !cq_entry_blank(&e);
    return known && e.physical_offset >= clog_min(s->log) ? e.physical_offset : -1;
}

/* Marks the entries of damaged messages. Returns how many entries there are before the first doubtful one. */
static size_t mark_damaged(struct cq *q, int64_t position, struct store_entry *e, size_t n)
{
    for (size_t i = 0; i < n;) {
        int64_t to;
        enum cq_check what = cq_check(q, position + (int64_t)i, &to);
        for (; i < n && position + (int64_t)i < to; i++) {
            if (what == CQ_UNCHECKED || (what == CQ_GOOD && !cq_entry_valid(&e[i])))
                return i;
            if (what == CQ_BAD || cq_entry_blank(&e[i]))
                e[i].physical_offset = -1;
        }
    }
    return n;
}

/* Copies checked entries, and returns their number. */
static size_t checked_entries(struct store *s, struct cq *q, int64_t offset, struct store_entry *out, int n)
{
    if (store_verify(s, q, offset, (uint32_t)n, false) != READ_FOUND || offset < cq_log_min(q))
        return 0;
    int64_t position = cq_locate(q, offset, true), to;
    int got = position >= 0 ? cq_read(q, position, out, n, true) : 0;
    if (got <= 0 && position >= 0 && cq_check(q, position, &to) == CQ_BAD) { /* its file is lost, too */
        out[0] = (struct store_entry){.queue_offset = offset, .messages = 1};
        got = 1;
    }
    size_t count = got > 0 ? mark_damaged(q, position, out, (size_t)got) : 0;
    if (count == 0 && position >= 0)
        cq_suspect(q, position, position + 1);
    return count;
}

enum read_verdict store_entries(struct store *s, struct cq *q, int64_t offset, struct store_entry *out, size_t n,
                                size_t *count)
{
    *count = 0;
    if (older_has_now(s, q, offset))
        return store_note_read(s, q, offset, older_entries(s, q, offset, out, n, count));
    if (offset >= cq_max(q))
        return READ_NOT_YET;
    for (int attempt = 0; attempt < 2 && n && *count == 0; attempt++)
        *count = checked_entries(s, q, offset, out, n < INT32_MAX ? (int)n : INT32_MAX);
    bool expired = offset < cq_log_min(q) && !older_has(s, q, offset);
    return store_note_read(s, q, offset, *count || n == 0 ? READ_FOUND : expired ? READ_EXPIRED : READ_UNREADABLE);
}
