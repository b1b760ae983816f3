/* What the store knows of early copies: how they are read in place of the log, and when the disk has room for them. */
#include "store/read/early.h"

#include "base/minmax.h"
#include "model/disk_limits.h"
#include "store/read/read_int.h"

enum {
    ENTRIES = 256,  /* number of entries read at once */
    FREE_FILES = 3, /* copies leave the room for so many log files free */
};

/* Copies go this part of the disk before its first limit. They stop growing twice as early, so they never cause that themselves. */
#define DISK_MARGIN 0.05

void store_set_early(struct store *s, const struct store_early *early)
{
    s->early = early;
}

int64_t store_early_delay_ms(const struct store *s)
{
    return (int64_t)s->conf.earlyCopyDelaySeconds * 1000;
}

struct store_span store_early_span(const struct store *s)
{
    int64_t end = store_visible_end(s);
    return (struct store_span){max_i64(clog_min(s->log), end - s->reads.memory_bytes), end};
}

bool store_range_is_in_memory(struct store *s, const struct store_range *log, size_t at, size_t n)
{
    int64_t from = log->segment->base + log->offset + (int64_t)at;
    return store_is_cached(s, log->segment, from, from + (int64_t)n);
}

bool store_is_record_of(const struct store *s, const struct cq *q, const struct store_entry *e, const uint8_t *record,
                        struct msg_view *v)
{
    return msg_decode(record, (size_t)e->size, v) == MSG_OK && store_entry_fits(s, q, e->queue_offset, e, v) &&
           store_record_intact(s, v);
}

/* ---- the disk ---- */

/* more: the part of the disk that could still be filled. */
static bool has_room(struct store *s, double more)
{
    const struct store_conf *c = &s->conf;
    int64_t total, usable;
    if (s->fs->space(s->fs, c->storePathRootDir, &total, &usable))
        return false;
    usable -= (int64_t)((double)total * more);
    const double limits[] = {disk_limit_expired(c->diskMaxUsedSpaceRatio),
                             disk_limit_oldest(c->diskSpaceCleanForciblyRatio),
                             disk_limit_refuses(c->diskSpaceWarningLevelRatio)};
    for (size_t i = 0; i < sizeof limits / sizeof limits[0]; i++)
        if (disk_is_above(total, usable, limits[i] - DISK_MARGIN))
            return false;
    return usable >= FREE_FILES * clog_segment_size(s->log);
}

bool store_early_may_stay(struct store *s)
{
    return has_room(s, 0);
}

bool store_early_may_grow(struct store *s)
{
    return !s->cleaner.is_urgent && has_room(s, DISK_MARGIN);
}

/* Only files with the names of parts are deleted, in case the folder is somebody else's. */
void store_early_remove(const struct fs *fs, const char *root)
{
    char dir[FS_PATH_SIZE], path[FS_PATH_SIZE], **names;
    size_t n;
    int64_t offset;
    if (fs_path(dir, "%s/" EARLY_FOLDER, root) || fs_list_sorted(fs, dir, false, &names, &n))
        return;
    for (size_t i = 0; i < n; i++)
        if (fs_offset_name(names[i], &offset) && fs_path(path, "%s/%s", dir, names[i]) == 0)
            (void)fs->unlink(fs, path);
    fs_names_free(names, n);
    (void)fs->rmdir(fs, dir);
}

/* ---- reading ---- */

struct early_reader {
    struct store *s;
    struct get_result *out;
    uint32_t max_count;
    int64_t max_bytes;
    store_filter_fn filter;
    void *arg;
    struct store_range copies;
    uint32_t at;  /* position of the next record among them */
    int64_t left; /* number of entries that this read may still examine */
};

/* The copies were compared with the entries when they were loaded, but the topic may have been deleted and made again since.
 * A log offset never has another record while the store is open. */
static bool is_next(const struct early_reader *r, const struct store_entry *e)
{
    const uint8_t *record = r->copies.map + r->at;
    return r->at < r->copies.len && store_is_in_log(r->s, e) && get_be32(record) == (uint32_t)e->size &&
           get_be64(record + MSG_POS_PHYSICAL_OFFSET) == (uint64_t)e->physical_offset;
}

static enum filter_verdict judge(const struct early_reader *r, const struct store_entry *e, const uint8_t *record)
{
    struct msg_view v;
    enum filter_verdict wanted = r->filter ? r->filter(r->arg, e, NULL) : FILTER_YES;
    if (wanted != FILTER_NEED_RECORD)
        return wanted;
    return msg_decode(record, (size_t)e->size, &v) == MSG_OK ? r->filter(r->arg, e, &v) : FILTER_LATER;
}

/* Adds the entry's record to the result if the filter wants it. False: the read is complete. */
static bool take_entry(struct early_reader *r, const struct store_entry *e)
{
    struct get_result *out = r->out;
    const uint8_t *record = r->copies.map + r->at;
    if (r->left-- <= 0 || !is_next(r, e) ||
        store_pull_is_full(r->s, out, r->max_count, r->max_bytes, e->size, 1, clog_max(r->s->log) - e->physical_offset))
        return false;
    enum filter_verdict wanted = judge(r, e, record);
    if (wanted == FILTER_YES) {
        if (!store_add_range(out, r->copies.segment, r->copies.offset + r->at, (uint32_t)e->size))
            return false;
        if (out->count++ == 0)
            out->first_store_time = store_time_in(record);
    }
    out->status = out->count ? GET_FOUND : GET_NO_MATCHED_MESSAGE;
    if (wanted == FILTER_LATER)
        return false;
    r->at += (uint32_t)e->size;
    out->next_offset++;
    return true;
}

void early_get(struct store *s, struct cq *q, uint32_t max_count, int64_t max_bytes, store_filter_fn filter,
               void *filter_arg, struct get_result *out)
{
    const struct store_early *early = s->early;
    struct early_reader r = {s, out, max_count, max_bytes, filter, filter_arg};
    struct store_entry entries[ENTRIES];
    if (early == NULL || out->count || !early->find(early->arg, q, out->next_offset, &r.copies))
        return;
    r.left = store_pull_entries(s, q, max_count, filter);
    for (bool more = true; more && out->next_offset < out->max_offset;) {
        int n = cq_read(q, out->next_offset, entries, (int)min_i64(out->max_offset - out->next_offset, ENTRIES), false);
        more = n > 0;
        for (int i = 0; more && i < n; i++)
            more = take_entry(&r, &entries[i]);
    }
    store_range_release(&r.copies);
}

bool early_warm(struct store *s, struct cq *q, int64_t offset)
{
    const struct store_early *early = s->early;
    struct store_entry e;
    if (early == NULL || early->bytes == 0 || cq_is_batch(q) || offset < cq_log_min(q) || offset >= cq_max(q))
        return false;
    return cq_read(q, offset, &e, 1, true) == 1 && store_is_in_log(s, &e) && early->load(early->arg, q, &e);
}
