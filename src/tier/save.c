/*
 * Saving the log.
 *
 * A full file of the log becomes one part. The last file is saved every tieredStoreGroupCommitTimeout, as far as it is
 * durable and confirmed by other replicas. To keep the number of parts small, a new part includes the preceding ones
 * that are not larger than itself, as in binary counting: a message is written about log2(number of parts) times. The
 * part of the full file replaces them all.
 *
 * Only the master saves. Messages that a later master may discard are not saved, so all masters agree on the parts.
 */
#include "tier/tier_int.h"

#include "base/log.h"
#include "os/clock.h"
#include "os/mapping.h"
#include "store/log/commitlog.h"
#include "store/replica.h"
#include "tier/header_check.h"
#include "tier/part_build.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

static bool read_part(void *arg, uint64_t at, void *to, size_t n)
{
    uint32_t mark = mapping_mark();
    part_build_read(arg, at, to, n);
    return mapping_intact(mark);
}

int tier_put_part(struct tier *t, const struct part_build *b, int64_t from, int64_t to, int32_t generation,
                  struct err *err)
{
    char part[PART_NAME], name[FS_PATH_SIZE];
    const struct bucket_source source = {(void *)(uintptr_t)b, part_build_size(b), read_part,
                                         .existing = catalogue_count(t->catalogue) > 0};
    part_name_write(part, from, to, generation, part_build_footer(b));
    tier_name(t, TIER_PARTS, part, name);
    if (bucket_put(t->bucket, name, &source, err))
        return -1;
    tier_count(t, true, (int64_t)source.size, NULL);
    return catalogue_add(t->catalogue, str_from(part), part_build_footer(b), err) < 0 ? -1 : 0;
}

/* ---- a range of the log ---- */

/* Returns whether the bucket has the record, or cannot be asked for it. */
static bool may_be_saved(struct tier *t, int64_t offset)
{
    struct store_piece p;
    uint32_t index;
    enum older_found found =
        offset < catalogue_end(t->catalogue) ? t->older.find_record(t, offset, &p, &index) : OLDER_NONE;
    if (found == OLDER_FOUND)
        t->older.release(t, &p);
    return found == OLDER_FOUND || found == OLDER_FAR;
}

/* Has the store restore a record that does not match its CRC, from a replica or from a part that the new one replaces.
 * Returns 1: it is intact now; 0: there is no copy, so it is left out; or -1. */
static int mend(struct tier *t, const uint8_t *at, size_t left, struct msg_view *v, struct err *err)
{
    struct buf copy = {0};
    struct msg_view read;
    int64_t offset = v->m.physical_offset;
    enum read_verdict verdict = store_read(t->store, offset, &copy, &read);
    buf_free(&copy);
    if (verdict == READ_FOUND && msg_decode(at, left, v) == MSG_OK && store_crc_ok(t->store, v))
        return 1;
    if (verdict != READ_DAMAGED || may_be_saved(t, offset))
        return err_set(err, EAGAIN, "the damaged message at log offset %" PRId64 " cannot be restored now", offset);
    LOG_LIMITED(LOG_ERROR, "tier", "the message at log offset %" PRId64 " is damaged: it is not saved", offset);
    return 0;
}

/* Has the store restore a record whose header is damaged. The part is begun again in any case: its time comes from its
 * first record. */
static int fail_at_bad_header(struct tier *t, int64_t offset, struct err *err)
{
    struct buf copy = {0};
    struct msg_view v;
    enum read_verdict verdict = store_read(t->store, offset, &copy, &v);
    buf_free(&copy);
    if (verdict == READ_FOUND)
        return err_set(err, EAGAIN, "the damaged message at log offset %" PRId64 " had to be restored first", offset);
    return err_set(err, EILSEQ,
                   "the commit log has no valid message at offset %" PRId64
                   "; run 'crocket store check' on the directory",
                   offset);
}

/* Adds the records of a log range, which lies in one file, to the part being built. *to: log offset at which the part
 * ends. */
static int add_records(struct tier *t, struct part_build *b, const struct store_range *r, int64_t from,
                       const struct misplaced *misplaced, int64_t *to, struct err *err)
{
    struct msg_view v;
    size_t at = 0;
    bool to_end = r->offset + r->len == r->segment->size; /* the range is complete up to the end of the file */
    enum part_added added = PART_ADDED;
    while (at < r->len && !atomic_load(&t->given_up)) {
        enum msg_decode_status st = msg_decode(r->map + at, r->len - at, &v);
        if (st == MSG_BLANK) {
            at = r->len; /* skip the rest of the file */
            break;
        }
        if (st == MSG_INCOMPLETE && !to_end)
            break;
        if (st != MSG_OK || v.m.physical_offset != from + (int64_t)at)
            return fail_at_bad_header(t, from + (int64_t)at, err);
        int wanted = !misplaced_has(misplaced, v.m.physical_offset);
        if (wanted && !store_crc_ok(t->store, &v) && (wanted = mend(t, r->map + at, r->len - at, &v, err)) < 0)
            return -1;
        if (wanted && store_is_queued(v.m.sys_flag)) /* only now, since the flags may have been damaged */
            added = part_build_add(b, r->map + at, &v);
        if (added != PART_ADDED)
            break;
        part_build_last(b, (struct part_record){v.m.physical_offset, v.m.store_time, v.body_crc});
        at += v.size;
    }
    if (added == PART_NO_MEMORY)
        return err_set(err, ENOMEM, "out of memory for a part of the log");
    if (atomic_load(&t->given_up))
        return err_set(err, ECANCELED, "the broker stops");
    *to = from + (int64_t)at;
    return 0;
}

static int save_range(struct tier *t, int64_t from, int64_t end, int32_t generation, struct err *err)
{
    struct store_range r;
    struct msg_view v;
    struct misplaced misplaced = {0};
    int64_t to = from;
    if (store_copy(t->store, from, (uint32_t)(end - from), true, &r) != COPY_FOUND)
        return err_set(err, EIO, "the commit log cannot be read at offset %" PRId64, from);
    uint32_t mark = mapping_mark();
    int result = headers_check(t->store, &r, from, &misplaced, err);
    bool begins = msg_decode(r.map, r.len, &v) == MSG_OK;
    struct part_build *b = part_build_new(r.map, from, begins ? v.m.store_time : 0);
    struct part *before = generation ? catalogue_find_log(t->catalogue, from) : catalogue_newest(t->catalogue, 0);
    if (before && b) /* stays the last record if the range has only the unused end of a file */
        part_build_last(b, before->footer.last);
    if (before)
        part_release(before);
    if (result == 0)
        result = b ? add_records(t, b, &r, from, &misplaced, &to, err)
                   : err_set(err, ENOMEM, "out of memory for a part of the log");
    if (!mapping_intact(mark)) /* what looked like damage, or like the end, was not read at all */
        result = err_set(err, EIO, "the disk cannot read the commit log behind offset %" PRId64, from);
    assert(to >= from && to <= end); /* a later master may discard what lies behind `end` */
    if (result == 0 && to > from)
        result = part_build_end(b, to) ? tier_put_part(t, b, from, to, generation, err)
                                       : err_set(err, ENOMEM, "out of memory for a part of the log");
    part_build_free(b);
    free(misplaced.at);
    store_range_release(&r);
    return result;
}

/* ---- choosing the next range ---- */

/* Range of the log to save next: [from, end) of one file. */
struct next {
    int64_t file, from, end;
    int64_t log_min;
    bool full; /* no more messages will be added to the file */
};

static bool find_next(const struct tier *t, struct next *n)
{
    struct store_stats st;
    store_stats(t->store, &st);
    int64_t size = t->conf.store->mappedFileSizeCommitLog, sure = store_confirmed(t->store),
            saved = catalogue_end(t->catalogue);
    n->log_min = st.log_min;
    n->from = saved > st.log_min ? saved : st.log_min;
    n->file = n->from - n->from % size;
    n->end = st.flushed < sure ? st.flushed : sure;
    n->full = n->end >= n->file + size;
    if (n->full)
        n->end = n->file + size;
    bool frees_tables = tier_tables_wait(t) && n->end >= t->tables_log_end;
    return n->end > n->from && (n->full || frees_tables || clock_mono_ms() - t->saved_ms >= *t->conf.save_every_ms);
}

/* Returns the log offset where the new part begins, so that it covers the older parts that it replaces. */
static int64_t merge(struct tier *t, const struct next *n)
{
    int64_t from = n->from;
    uint32_t records = 0;
    struct part *p;
    for (size_t i = 0; (p = catalogue_newest(t->catalogue, i)) != NULL; i++) {
        records += p->footer.records;
        bool takes = p->to == from && p->from >= n->file && p->from >= n->log_min && p->generation == 0 &&
                     records <= PART_RECORDS / 2 && (n->full || p->to - p->from <= n->end - from);
        if (takes)
            from = p->from;
        part_release(p);
        if (!takes)
            break;
    }
    assert(from <= n->from && from >= n->file); /* no gap to the saved log, and one file for a part */
    return from;
}

/* Saves a part again that has vanished from the bucket while the log still has its messages. */
static int save_again(struct tier *t, struct err *err)
{
    if (tier_look(t, err))
        return -1;
    struct part *p = t->save_again < 0 ? NULL : catalogue_find_log(t->catalogue, t->save_again);
    if (p == NULL)
        return 0;
    LOG(LOG_WARN, "tier", "the part %s has vanished from tiered storage: saving it again", p->name);
    int r = save_range(t, p->from, p->to, p->generation + 1, err);
    part_release(p);
    t->saved_ms = clock_mono_ms();
    return r ? r : tier_look(t, err);
}

int tier_save_log(struct tier *t, struct err *err)
{
    struct next n;
    if (store_rebuilding(t->store)) /* headers are compared with the queues */
        return 0;
    if (t->save_again >= 0 && save_again(t, err))
        return -1;
    if (!find_next(t, &n))
        return 0;
    if (tier_look(t, err))
        return -1;
    if (!find_next(t, &n)) /* another master has saved the range */
        return 0;
    if (save_range(t, merge(t, &n), n.end, 0, err))
        return -1;
    t->saved_ms = clock_mono_ms();
    return n.full && catalogue_end(t->catalogue) > n.from;
}
