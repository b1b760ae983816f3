/*
 * Compares queue entries with their records: when they are read for the first time after a start, since the data on the
 * disk may have been damaged meanwhile, and when a read finds something wrong (cq_suspect). Runs on threads that may
 * block; the queue remembers the results (cq_check).
 *
 * A wrong entry is corrected from the log, and a damaged record from another copy. An entry is CQ_BAD only if neither is
 * possible. If anything cannot be read, it stays CQ_UNCHECKED.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "base/minmax.h"
#include "os/mapping.h"
#include "store/queue/consumequeue_int.h"
#include "store/read/read_int.h"

enum {
    ENTRIES = 64,
    AHEAD_ENTRIES = 2048, /* maximum number of entries compared ahead of a pull, if their records are in memory */
    AHEAD_SPAN = 4 << 20, /* bytes of log; entries are compared ahead if their records are within this distance */
    /* Number of entries compared ahead wherever their records are in the log. */
    AHEAD_WARM = 256,
    PLACE_SIZE = FS_PATH_SIZE + 40,
};

struct verifier {
    struct store *s;
    struct cq *q;
    struct log_segment *seg; /* segment pinned last, or NULL; records that are in memory are not copied */
    struct store_window window;
    int64_t log_end; /* log offset at which a search for the queue's records ends */
    /* Entries below this position are compared wherever their records are in the log, provided that these are in
     * memory. */
    int64_t warm_end;
    bool reindexed; /* entries have been written anew */
    bool restored;  /* a record has been fetched from another copy */
};

static bool checks_whole_records(const struct store *s)
{
    return s->conf.enabledAppendPropCRC || s->conf.forceVerifyPropCRC;
}

bool store_crc_ok(const struct store *s, const struct msg_view *v)
{
    return checks_whole_records(s) ? msg_crc_ok(v) : msg_body_crc_ok(v);
}

bool store_is_sealed(const struct store *s, const struct msg_view *v)
{
    return checks_whole_records(s) && msg_record_crc(v) == MSG_RECORD_CRC_OK;
}

bool store_record_ok(const struct store *s, const struct msg_view *v)
{
    return s->conf.forceVerifyPropCRC ? store_is_sealed(s, v) : store_crc_ok(s, v);
}

static const char *log_place(const struct store *s, int64_t offset, char out[PLACE_SIZE])
{
    clog_file_path(s->log, offset, out, PLACE_SIZE);
    size_t n = strlen(out);
    snprintf(out + n, PLACE_SIZE - n, " position %" PRId64, offset % clog_segment_size(s->log));
    return out;
}

void store_report_damage(struct store *s, int64_t offset, const struct msg_view *v, const char *what)
{
    char place[PLACE_SIZE], id[56] = "unknown";
    size_t n = v ? msg_id_format(id, &v->m.store_host, offset) : strlen(id);
    stat_add(&s->stats.damaged, 1);
    LOG_LIMITED(
        LOG_ERROR, "store",
        "damaged message (id %.*s) in %s: %s; it is not served. Run 'crocket store check' to find all damage and "
        "'crocket store repair' to see what can be done, or restore the file from a copy",
        (int)n, id, log_place(s, offset, place), what);
}

bool store_record_intact(const struct store *s, const struct msg_view *v)
{
    /* forceVerifyPropCRC does not apply to what this process has accepted. */
    bool own = v->m.physical_offset >= atomic_load_explicit(&s->reads.resident_from, memory_order_relaxed);
    return own ? store_crc_ok(s, v) : store_record_ok(s, v);
}

/* Returns n bytes of the log at the offset if they are in memory, otherwise NULL. */
static const uint8_t *mapped_bytes(struct verifier *f, int64_t offset, size_t n)
{
    struct log_segment *seg = f->seg;
    if (seg == NULL || offset < seg->base || offset >= seg->base + seg->size) {
        if (seg)
            seg_release(seg);
        f->seg = seg = clog_pin(f->s->log, offset, true, NULL);
    }
    if (seg == NULL || offset + (int64_t)n > seg->base + seg->size ||
        !store_is_resident(f->s, seg, offset - seg->base, n))
        return NULL;
    return seg->map + (offset - seg->base);
}

bool store_entry_fits(const struct store *s, const struct cq *q, int64_t position, const struct store_entry *e,
                      const struct msg_view *v)
{
    struct store_entry right;
    /* In a batch queue the position cannot be checked. Delivery times may differ, since the delay levels can have been
     * changed. */
    return v->size == (uint32_t)e->size && v->m.physical_offset == e->physical_offset && store_place(s, q, v, &right) &&
           (cq_is_batch(q) || right.queue_offset == position) && e->queue_offset == right.queue_offset &&
           e->messages == right.messages && e->store_time == right.store_time &&
           (e->tags_code == right.tags_code || store_delay_of(s, v->m.topic, v->m.properties) >= 0);
}

/* Returns whether the entry's log file was deleted by retention, but the entry is not yet removed from the queue. */
static bool is_expired(const struct verifier *f, const struct store_entry *e)
{
    struct store_entry first;
    int64_t min = clog_min(f->s->log);
    return cq_entry_valid(e) && e->physical_offset < min && cq_begin_physical(f->q) < min &&
           cq_read(f->q, cq_first(f->q), &first, 1, true) == 1 && first.physical_offset < min;
}

/* Returns whether the record is in memory, intact and the entry's. Nothing follows from false. */
static bool is_good_in_memory(struct verifier *f, int64_t position, const struct store_entry *e)
{
    struct msg_view v;
    uint32_t mark = mapping_mark();
    const uint8_t *record = mapped_bytes(f, e->physical_offset, (size_t)e->size);
    bool good = record && msg_decode(record, (size_t)e->size, &v) == MSG_OK &&
                store_entry_fits(f->s, f->q, position, e, &v) && store_record_intact(f->s, &v) && mapping_intact(mark);
    if (good)
        store_note_intact(f->s, &v);
    return good;
}

/* Compares an entry that points into the log with its record. False: the entry seems to be wrong; *what then
 * applies if the log has no other record for it. */
static bool compare_record(struct verifier *f, int64_t position, const struct store_entry *e, enum cq_check *what)
{
    struct store *s = f->s;
    struct msg_view v;
    enum log_read r = store_fetch(s, e->physical_offset, e->size, &f->window, &v);
    bool intact = r == LOG_READ_OK && store_record_intact(s, &v);
    *what = CQ_UNCHECKED;
    if (r == LOG_READ_FAILED)
        return true;
    if (!intact) {
        enum read_verdict copy = store_restore(s, e->physical_offset, e->size);
        if (copy == READ_UNREADABLE)
            return r != LOG_READ_NO_RECORD;
        if (copy == READ_FOUND) {
            f->window.len = 0;
            f->restored = intact = true;
            if ((r = store_fetch(s, e->physical_offset, e->size, &f->window, &v)) != LOG_READ_OK)
                return true;
        }
    }
    *what = CQ_BAD;
    if (r == LOG_READ_NO_RECORD || (r == LOG_READ_OK && !store_entry_fits(s, f->q, position, e, &v)))
        return false;
    if (!intact)
        store_report_damage(s, e->physical_offset, r == LOG_READ_OK ? &v : NULL,
                            r == LOG_READ_OK ? "its content does not match its CRC" : "the disk cannot read it");
    *what = intact ? CQ_GOOD : CQ_BAD;
    return true;
}

static enum cq_check compare(struct verifier *f, int64_t position, const struct store_entry *e)
{
    enum cq_check what = CQ_BAD;
    if ((cq_entry_blank(e) && !cq_is_batch(f->q)) || is_expired(f, e))
        return CQ_GOOD; /* the entry is right in that there is no record */
    if (store_is_in_log(f->s, e) && is_good_in_memory(f, position, e))
        return CQ_GOOD;
    if (store_is_in_log(f->s, e) && compare_record(f, position, e, &what))
        return what;
    enum read_verdict verdict = store_reindex(f->s, f->q, position, f->log_end);
    f->reindexed = verdict == READ_FOUND;
    if (verdict != READ_DAMAGED || what == CQ_UNCHECKED)
        return CQ_UNCHECKED;
    char place[PLACE_SIZE], why[PLACE_SIZE + 64];
    cq_entry_place(f->q, position, place, sizeof place);
    snprintf(why, sizeof why, "the log has no record for the queue entry in %s", place);
    store_report_damage(f->s, store_is_in_log(f->s, e) ? e->physical_offset : clog_min(f->s->log), NULL, why);
    return CQ_BAD;
}

static bool is_too_far(struct verifier *f, int64_t position, const struct store_entry *e, int64_t limit)
{
    return limit < INT64_MAX && (!store_is_in_log(f->s, e) || (e->physical_offset > limit && position >= f->warm_end) ||
                                 !mapped_bytes(f, e->physical_offset, (size_t)e->size));
}

/* Reads entries. If their file is lost or damaged, the result is one invalid entry. */
static int read_entries(struct cq *q, int64_t position, struct store_entry *out, int n)
{
    int r = cq_peek(q, position, out, n);
    if (r > 0 || !cq_file_is_bad(r) || position < cq_first(q) || position >= cq_behind(q))
        return r;
    out[0] = (struct store_entry){0};
    return 1;
}

/* Compares unchecked entries from *at on with their records. Ends at `to` or at a record too far behind log offset
 * `limit`. False: nothing more can be compared. */
static bool compare_run(struct verifier *f, int64_t *at, int64_t to, int64_t limit)
{
    struct store_entry entries[ENTRIES];
    int n = read_entries(f->q, *at, entries, to - *at < ENTRIES ? (int)(to - *at) : ENTRIES);
    for (int i = 0; i < n; i++, ++*at) {
        bool again = f->reindexed;
        f->reindexed = false;
        if (is_too_far(f, *at, &entries[i], limit))
            return false;
        enum cq_check what = compare(f, *at, &entries[i]);
        if (what == CQ_UNCHECKED)
            return f->reindexed && !again; /* read the new entries, but only once */
        cq_set_checked(f->q, *at, *at + 1, what);
        if (f->restored)
            n = i + 1;
    }
    return n > 0;
}

/* Compares the entry at the position with its record, unless it is checked already. */
static enum cq_check compare_one(struct verifier *f, int64_t position)
{
    int64_t to, at = position;
    while (at == position && cq_check(f->q, position, &to) == CQ_UNCHECKED &&
           compare_run(f, &at, position + 1, INT64_MAX))
        continue;
    return cq_check(f->q, position, &to);
}

/* Moves *at to the next intact entry before `end`, and reads it. False: an entry cannot be compared now. */
static bool next_good(struct verifier *f, int64_t *at, int64_t end, struct store_entry *e)
{
    enum cq_check what = CQ_BAD;
    while (*at < end && (what = compare_one(f, *at)) == CQ_BAD)
        ++*at;
    return *at == end || (what == CQ_GOOD && cq_read(f->q, *at, e, 1, true) == 1);
}

/* Returns the position of the entry that holds the queue offset; -1: unknown now. In a batch queue damaged entries could
 * mislead the search, so the entries that it uses are compared first, and the result is an intact entry or the end. */
static int64_t find_position(struct verifier *f, int64_t offset)
{
    struct cq *q = f->q;
    struct store_entry e;
    int64_t to, lo = cq_locate(q, offset, true), hi = cq_behind(q);
    if (!cq_is_batch(q) || (lo >= 0 && cq_check(q, lo, &to) == CQ_GOOD && cq_read(q, lo, &e, 1, true) == 1 &&
                            cq_entry_valid(&e) && e.queue_offset <= offset))
        return lo;
    if (lo < 0)
        cq_suspect(q, cq_first(q), hi);
    for (lo = cq_first(q); lo < hi;) {
        int64_t mid = lo + (hi - lo) / 2, at = mid;
        if (!next_good(f, &at, hi, &e))
            return -1;
        if (at < hi && e.queue_offset + e.messages <= offset)
            lo = at + 1;
        else
            hi = mid;
    }
    if (lo > cq_first(q) && compare_one(f, lo - 1) == CQ_UNCHECKED)
        return -1;
    return next_good(f, &lo, cq_behind(q), &e) ? lo : -1;
}

static void free_verifier(struct verifier *f)
{
    if (f->seg)
        seg_release(f->seg);
    store_window_free(&f->window);
}

void store_verify_ends(struct store *s, struct cq *q, int64_t log_end)
{
    struct verifier f = {.s = s, .q = q, .log_end = log_end};
    if (cq_first(q) < cq_behind(q)) {
        compare_one(&f, cq_first(q));
        compare_one(&f, cq_behind(q) - 1);
    }
    free_verifier(&f);
}

static void compare_from(struct verifier *f, int64_t at, uint32_t count, bool ahead)
{
    struct cq *q = f->q;
    struct store_entry first;
    int64_t to, needed = at + count, end = needed, limit = INT64_MAX;
    if (cq_check(q, at, &to) != CQ_UNCHECKED && to >= end)
        return;
    if (ahead && cq_read(q, at, &first, 1, true) == 1 && store_is_in_log(f->s, &first)) {
        limit = first.physical_offset + AHEAD_SPAN;
        end = at + AHEAD_ENTRIES;
        f->warm_end = needed + AHEAD_WARM;
    }
    if (end > cq_behind(q))
        end = cq_behind(q);
    /* Only a few restored records are kept in memory, so the reader has to get one before the next is fetched. */
    while (at < end && !f->restored) {
        if (cq_check(q, at, &to) != CQ_UNCHECKED) {
            at = to;
            continue;
        }
        int64_t stop = at < needed && needed < end ? needed : end;
        if (!ahead && count > STORE_GET_FEW) { /* for a pull, store_warm has done this */
            struct queue_want want = {q, at, (uint32_t)min_i64(stop - at, ENTRIES), .bytes = UINT32_MAX};
            stop = min_i64(stop, at + store_prefetch(f->s, &want).entries);
        }
        if (!compare_run(f, &at, to < stop ? to : stop, at < needed ? INT64_MAX : limit))
            break;
    }
}

enum read_verdict store_verify(struct store *s, struct cq *q, int64_t offset, uint32_t count, bool ahead)
{
    if (offset < cq_log_min(q) || offset >= cq_max(q))
        return READ_FOUND;
    struct verifier f = {.s = s, .q = q, .log_end = clog_max(s->log)};
    int64_t to, at = find_position(&f, offset);
    if (at >= 0)
        compare_from(&f, at, count, ahead);
    free_verifier(&f);
    bool known = offset < cq_log_min(q) || (at >= 0 && cq_check(q, at, &to) != CQ_UNCHECKED);
    return known ? READ_FOUND : READ_UNREADABLE;
}
