/*
 * Finds the end of a queue. Java reads every entry from the third-last file on. Crocket finds it by binary search,
 * since no valid entry follows the first unused one, and reads only those entries one by one that are not known to be
 * durable.
 *
 * A queue that has lost its end is rebuilt by this start, before its offsets are used again. Lost files in front of the
 * end are replaced by empty ones, whose entries are written anew when they are read (recover/reindex.c).
 */
#include "store/queue/consumequeue_int.h"

#include "base/array.h"
#include "base/log.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

enum {
    FILES_BACK = 3, /* Java's recovery begins at the third-last file */
    SCAN_ENTRIES = 204,
    BLOCK = 4096,
    MISSING_MAX = 1000, /* a longer gap between two files is not filled with empty ones */
    LOOK_BACK = 2, /* number of durable entries that are checked again before the first one not known to be durable */
};

/* ---- the files of the queue ---- */

struct file_list {
    int64_t *starts;
    size_t n, cap;
};

static int add_file(void *arg, const char *name, bool is_dir)
{
    struct file_list *l = arg;
    int64_t start;
    if (is_dir || !fs_offset_name(name, &start))
        return 0;
    if (!ARRAY_ROOM(l->starts, &l->cap, l->n + 1))
        return -ENOMEM;
    l->starts[l->n++] = start;
    return 0;
}

static int64_t entries_per_file(const struct cq_set *set)
{
    return set->file_size / set->entry_size;
}

/* Reads the entries of a queue in pages, and keeps the last page, so that a small queue is read only once. */
struct entry_reader {
    struct cq *q;
    int64_t from; /* position of the first entry in `page` */
    int n;
    struct store_entry page[SCAN_ENTRIES];
    int64_t allocated; /* disk space in bytes that the last file uses */
    bool has_hole;     /* a file was replaced by an empty one, or extended */
    bool lost_end;     /* a file at the end was emptied, shortened or removed */
};

static bool was_clean(const struct cq_set *set)
{
    return set->trusted_end == INT64_MAX;
}

/* Gives a missing or shortened file its full size. */
static int make_whole(struct entry_reader *in, int64_t start)
{
    struct cq *q = in->q;
    struct cq_file *file;
    in->has_hole = true;
    int r = cq_file_acquire(q, start, true, true, &file, NULL);
    if (r)
        return r;
    r = q->set->fs->truncate(q->set->fs, file->fd, q->set->file_size);
    cq_file_release(q->set, file);
    LOG_LIMITED(
        LOG_WARN, "store",
        "consume queue %s/%d: the file %020lld is missing or too short; its entries are rebuilt from the commit log",
        q->topic, q->id, (long long)start);
    return r;
}

/* Reads up to n entries, at least one, without reading beyond the current page. During recovery all entries on disk
 * count as written. */
static int read_entries(struct entry_reader *in, int64_t offset, struct store_entry *out, int n)
{
    if (offset < in->from || offset >= in->from + in->n) {
        int64_t file = offset - offset % entries_per_file(in->q->set), left = file + entries_per_file(in->q->set);
        in->from = offset - (offset - file) % SCAN_ENTRIES;
        left -= in->from;
        int want = left < SCAN_ENTRIES ? (int)left : SCAN_ENTRIES,
            r = cq_file_read(in->q, in->from, in->page, want, true);
        if (r >= 0 && r < want && (r = make_whole(in, file * in->q->set->entry_size)) == 0)
            r = cq_file_read(in->q, in->from, in->page, want, true);
        in->n = r > 0 ? r : 0;
        if (r < 0 || offset >= in->from + in->n)
            return r < 0 ? r : -ENODATA;
    }
    int have = (int)(in->from + in->n - offset);
    if (n > have)
        n = have;
    memcpy(out, in->page + (offset - in->from), (size_t)n * sizeof *out);
    return n;
}

static int fail_read(const struct cq *q, int error, struct err *err)
{
    return err_sys(err, -error, "cannot read consume queue %s/%d in %s", q->topic, q->id, q->set->dir);
}

/* Returns 1 if a short file ends in or right behind an entry. One that was made with a smaller setting ends with unused
 * entries, unless it is full. */
static int ends_with_entry(struct cq *q, const struct cq_file *file, int64_t size)
{
    const int entry_size = q->set->entry_size;
    int r = size % entry_size ? 0 : fs_all_zero(q->set->fs, file->fd, size - entry_size, size);
    return r < 0 ? r : !r;
}

/* Returns 1 if the file with index i has its full size now, 0 if it is empty. */
static int check_size(struct entry_reader *in, const struct file_list *l, size_t i, struct err *err)
{
    const int64_t start = l->starts[i];
    struct cq *q = in->q;
    struct cq_file *file;
    struct fs_stat st;
    int r = cq_file_acquire(q, start, true, false, &file, NULL);
    if (r)
        return fail_read(q, r, err);
    r = q->set->fs->fstat(q->set->fs, file->fd, &st);
    if (r == 0 && l->n == 1 && st.size > 0 && st.size < q->set->file_size && start % q->set->file_size == 0)
        r = ends_with_entry(q, file, st.size);
    cq_file_release(q->set, file);
    if (r < 0)
        return fail_read(q, r, err);
    in->allocated = st.blocks_bytes;
    if (st.size == q->set->file_size && start % q->set->file_size == 0)
        return 1;
    /* The name of the file before it shows that the configured size is right; for a queue's only file, its end. */
    bool shortened = r > 0 || (st.size < q->set->file_size && i > 0 && start - l->starts[i - 1] == q->set->file_size);
    in->lost_end |= st.size == 0 || shortened;
    if (st.size == 0)
        return 0;
    if (shortened)
        return (r = make_whole(in, start)) ? fail_read(q, r, err) : 1;
    return err_set(
        err, EINVAL,
        "consume queue file %s/%s/%d/%020lld has %lld bytes, but mappedFileSizeConsumeQueue is %lld; set it to "
        "the size of the existing files, or remove the consumequeue folder to have it rebuilt",
        q->set->dir, q->topic, q->id, (long long)start, (long long)st.size, (long long)q->set->file_size);
}

/* Removes the queue file at index i and all later ones. */
static int remove_from(struct entry_reader *in, struct file_list *l, size_t i, struct err *err)
{
    struct cq *q = in->q;
    in->n = 0; /* forget the page: it may come from a removed file */
    while (l->n > i) {
        int r = cq_file_remove(q, l->starts[--l->n]);
        if (r)
            return err_sys(err, -r, "cannot delete a file of consume queue %s/%d in %s", q->topic, q->id, q->set->dir);
    }
    return 0;
}

static bool is_durable(struct entry_reader *in, int64_t position)
{
    int64_t trusted = in->q->set->trusted_end;
    struct store_entry e;
    return trusted >= 0 && read_entries(in, position, &e, 1) == 1 && cq_entry_valid(&e) && !cq_entry_blank(&e) &&
           e.physical_offset + e.size <= trusted;
}

/* Returns whether the file begins with an entry known to be durable, which proves that all earlier files are durable
 * and complete. It proves nothing if shared files were damaged: a queue that was moving from them to its own files has
 * just written old entries to new files. */
static bool vouches(struct entry_reader *in, int64_t start)
{
    return !in->q->set->shared_damaged && is_durable(in, start / in->q->set->entry_size);
}

/* Checks the sizes of the last queue files. An empty one and all later ones are removed. The check
 * ends at the first file that proves the earlier ones durable, so it is fast even for queues with many files. */
static int check_sizes(struct entry_reader *in, struct file_list *l, struct err *err)
{
    bool enough = false;
    for (size_t i = l->n; i > 0 && !enough; i--) {
        int r = check_size(in, l, i - 1, err);
        if (r < 0 || (r == 0 && remove_from(in, l, i - 1, err)))
            return -1;
        enough = r == 1 && (was_clean(in->q->set) || vouches(in, l->starts[i - 1]));
    }
    return 0;
}

/* Creates the files that are missing between others. A file before a very long gap is a stray one, and is ignored. */
static int fill_gaps(struct entry_reader *in, struct file_list *l)
{
    const struct cq *q = in->q;
    const int64_t size = q->set->file_size, last = l->starts[l->n - 1];
    size_t i = l->n - 1;
    for (; i > 0; i--) {
        int64_t gap = l->starts[i] - l->starts[i - 1];
        if (gap % size || gap / size > MISSING_MAX) {
            LOG(LOG_WARN, "store", "consume queue %s/%d: ignoring the files before %020lld, which do not lead to it",
                q->topic, q->id, (long long)l->starts[i]);
            break;
        }
        for (int64_t start = l->starts[i - 1] + size; start < l->starts[i]; start += size) {
            int r = make_whole(in, start);
            if (r)
                return r;
        }
    }
    const int64_t first = l->starts[i];
    if (!ARRAY_ROOM(l->starts, &l->cap, (size_t)((last - first) / size) + 1))
        return -ENOMEM;
    l->n = 0;
    for (int64_t start = first; start <= last; start += size)
        l->starts[l->n++] = start;
    return 0;
}

/* Finds the end of the valid entries in a file whose first entry, at position `lo`, is valid. *end: the first invalid
 * entry, or the end of the file. */
static int find_end(struct entry_reader *in, int64_t lo, int64_t *end)
{
    struct store_entry page[SCAN_ENTRIES];
    int64_t hi = lo + entries_per_file(in->q->set);
    int r = read_entries(in, lo, page, hi - lo < SCAN_ENTRIES ? (int)(hi - lo) : SCAN_ENTRIES);
    if (r < 0)
        return r;
    for (int i = 1; i < r; i++) {
        if (!cq_entry_valid(&page[i])) {
            *end = lo + i;
            return 0;
        }
    }
    lo += r - 1;
    struct store_entry e;
    if (lo + 1 < hi) {
        if ((r = read_entries(in, hi - 1, &e, 1)) < 0)
            return r;
        if (cq_entry_valid(&e))
            lo = hi - 1;
    }
    while (hi - lo > 1) {
        int64_t mid = lo + (hi - lo) / 2;
        if ((r = read_entries(in, mid, &e, 1)) < 0)
            return r;
        if (cq_entry_valid(&e))
            lo = mid;
        else
            hi = mid;
    }
    *end = hi;
    return 0;
}

/* Reads the entries of [from, *end) one by one and lowers *end to the first that is invalid or whose record is not
 * behind the previous one in the log: a power failure can lose pages in the middle, and old entries can remain behind a
 * cut. */
static int verify(struct entry_reader *in, int64_t from, int64_t *end)
{
    struct store_entry page[SCAN_ENTRIES];
    int64_t log_end = 0, next = 0;
    while (from < *end) {
        int r = read_entries(in, from, page, *end - from < SCAN_ENTRIES ? (int)(*end - from) : SCAN_ENTRIES);
        if (r < 0)
            return r;
        for (int i = 0; i < r; i++) {
            struct store_entry *e = &page[i];
            bool blank = cq_entry_blank(e);
            if (!cq_entry_valid(e) || (blank && cq_is_batch(in->q))) { /* batch queues have no blank entries */
                *end = from + i;
                return 1;
            }
            if (!blank && (e->physical_offset < log_end || e->queue_offset < next)) {
                *end = from + i - 1; /* this entry or the previous one is wrong, so remove both */
                return 1;
            }
            if (!blank)
                log_end = e->physical_offset + e->size;
            next = e->queue_offset + e->messages;
        }
        from += r;
    }
    return 0;
}

/* Finds the first entry of [lo, hi) that is not known to be durable, or a slightly earlier one. */
static int first_untrusted(struct entry_reader *in, int64_t lo, int64_t hi, int64_t *first)
{
    const int64_t from = lo;
    int64_t trusted = in->q->set->trusted_end;
    if (trusted == INT64_MAX)
        lo = hi;
    while (lo < hi && trusted >= 0) {
        int64_t mid = lo + (hi - lo) / 2, at = mid;
        struct store_entry e;
        int r;
        /* A blank entry is known to be durable only if the next one with a record is. */
        while ((r = read_entries(in, at, &e, 1)) >= 0 && cq_entry_blank(&e) && at + 1 < hi)
            at++;
        if (r < 0)
            return r;
        if (!cq_entry_valid(&e) || cq_entry_blank(&e) || e.physical_offset + e.size > trusted)
            hi = mid;
        else
            lo = at + 1;
    }
    /* An entry can extend over two pages, of which a crash can lose one. Its offset may then look durable, so the
     * entries just before are checked, too. */
    bool looks_back = trusted != INT64_MAX && trusted >= 0;
    *first = looks_back ? lo - LOOK_BACK > from ? lo - LOOK_BACK : from : lo;
    return 0;
}

/* Finds the first entry that is not blank (*min). Stores the log offsets where the queue's first record begins and its
 * last one ends. */
static int find_bounds(struct entry_reader *in, int64_t first, int64_t end, int64_t *min)
{
    struct store_entry e = {0};
    int64_t lo = first;
    int r;
    /* No binary search: gaps between messages are blank, too. */
    for (; lo < end; lo++) {
        if ((r = read_entries(in, lo, &e, 1)) < 0)
            return r;
        if (!cq_entry_blank(&e))
            break;
    }
    *min = lo;
    if (lo == end)
        return 0;
    /* An entry known to be durable can still be damaged. It is not checked here but when a consumer reads it. */
    if (cq_entry_valid(&e))
        in->q->min_physical = e.physical_offset;
    do { /* a queue that was cut behind a gap ends with blank entries */
        if ((r = read_entries(in, --end, &e, 1)) < 0)
            return r;
    } while (cq_entry_blank(&e) && end > lo);
    if (cq_entry_valid(&e) && !cq_entry_blank(&e))
        atomic_store_explicit(&in->q->last_end, e.physical_offset + e.size, memory_order_relaxed);
    return 0;
}

/* Makes the next sync include a file that was cut, so that removed entries do not come back after a crash. After a
 * crash this is done for every queue: an earlier start may have cut it and died before the sync. */
static int note_cut(struct cq *q, int64_t file)
{
    pthread_mutex_lock(&q->set->io);
    int r = cq_note_unsynced(q, file, true);
    pthread_mutex_unlock(&q->set->io);
    return r;
}

/* Returns 1 if there is data behind the last valid entry, in the rest of its file. A power failure can lose a page in
 * the middle of a file; the entries behind it would become valid again once new ones fill the gap. */
static int has_leftovers(struct entry_reader *in, int64_t keep, int64_t end, bool only_file)
{
    struct cq *q = in->q;
    struct cq_file *file;
    int64_t per_file = entries_per_file(q->set), last = keep / q->set->entry_size + per_file;
    int64_t at = end * q->set->entry_size - keep, needed = (at + BLOCK - 1) / BLOCK * BLOCK;
    if (was_clean(q->set) && in->allocated <= needed)
        return 0;
    /* First check the entries of the page that is in memory, then ask the file system whether the rest of the file has
     * data. */
    struct store_entry e;
    for (; end < last && end >= in->from && end < in->from + in->n; end++)
        if (read_entries(in, end, &e, 1) != 1 || e.physical_offset || e.size || e.tags_code)
            return 1;
    at = end * q->set->entry_size - keep;
    /* If the file has no more blocks than its entries need, there is no data behind them. That is so for most
     * queues. */
    if (at >= q->set->file_size || (only_file && in->allocated == (at + BLOCK - 1) / BLOCK * BLOCK))
        return 0;
    int r = cq_file_acquire(q, keep, true, false, &file, NULL);
    if (r)
        return r;
    r = fs_all_zero(q->set->fs, file->fd, at, q->set->file_size);
    cq_file_release(q->set, file);
    return r < 0 ? r : !r;
}

/* Returns 1 if the queue file has any data at this entry, valid or not. */
static int is_used(struct entry_reader *in, int64_t entry)
{
    struct store_entry e;
    int r = read_entries(in, entry, &e, 1);
    return r < 0 ? r : e.physical_offset || e.size || e.tags_code;
}

/* Returns the log offset at which the entry's record ends; INT64_MAX: the entry is invalid. */
static int64_t end_of(const struct store_entry *e)
{
    if (cq_entry_blank(e))
        return 0;
    return cq_entry_valid(e) ? e->physical_offset + e->size : INT64_MAX;
}

/* Drops the last entries as long as they are impossible: the record lies before that of the previous entry, or behind
 * the end of the log. Lowers *end accordingly; returns 1 if it did. */
static int drop_impossible(struct entry_reader *in, int64_t first, int64_t *end)
{
    int64_t log_end = in->q->set->entered_end, before = *end;
    for (; *end > first; --*end) {
        struct store_entry last, e;
        int64_t from = 0, next = 0;
        int r = read_entries(in, *end - 1, &last, 1);
        if (r > 0 && *end - 1 > first && (r = read_entries(in, *end - 2, &e, 1)) > 0) {
            from = end_of(&e);
            next = cq_entry_valid(&e) ? e.queue_offset + e.messages : 0;
        }
        if (r < 0)
            return r;
        if (cq_entry_blank(&last) || (cq_entry_valid(&last) && last.physical_offset >= from &&
                                      (log_end < 0 || end_of(&last) <= log_end) && last.queue_offset >= next))
            break;
        /* If the previous entry points behind the end of the log, it is wrong, too; otherwise only the last one is
         * dropped. */
        if (log_end >= 0 && from > log_end)
            --*end;
    }
    return *end < before;
}

/* Requests a rebuild of the entries that a damaged queue has lost and whose messages are still in the log. */
static void want_rebuild(struct cq *q, int64_t end)
{
    struct cq_set *set = q->set;
    int64_t from = cq_last_end(q), lowest = atomic_load(&set->rebuild_from);
    LOG(LOG_WARN, "store", "consume queue %s/%d is damaged at entry %lld; rebuilding it from there", q->topic, q->id,
        (long long)end);
    while (from < lowest && !atomic_compare_exchange_weak(&set->rebuild_from, &lowest, from))
        continue;
}

/*
 * Returns 1 if files behind the last one may have been removed: it is full, and its folder has changed since it was last
 * written. It is then written once more, so that the next start does not search the log for the same reason.
 */
static int lost_last_file(struct entry_reader *in, int64_t end, int64_t last)
{
    struct cq *q = in->q;
    const struct fs *fs = q->set->fs;
    char path[FS_PATH_SIZE];
    struct fs_stat folder, st;
    struct cq_file *file;
    uint8_t byte;
    if (end * q->set->entry_size != last + q->set->file_size)
        return 0;
    int r = cq_path(q, -1, path);
    if (r || (r = fs->stat(fs, path, &folder)) || (r = cq_file_acquire(q, last, true, false, &file, NULL)))
        return r;
    r = fs->fstat(fs, file->fd, &st);
    bool changed = r == 0 && folder.mtime_ms > st.mtime_ms;
    if (changed && fs->pread(fs, file->fd, &byte, 1, 0) == 1)
        r = fs_write_all(fs, file->fd, &byte, 1, 0);
    cq_file_release(q->set, file);
    return r ? r : changed;
}

/* Finds the end of the valid entries in the first n files. Returns 1 if invalid ones were cut off, 0 if not, or a negative
 * errno value. Sets *damaged if a crash does not explain them. */
static int find_valid_end(struct entry_reader *in, const struct file_list *l, size_t n, int64_t *end, bool *damaged)
{
    const struct cq *q = in->q;
    const int64_t entries = entries_per_file(q->set), first = l->starts[0] / q->set->entry_size;
    int r = find_end(in, l->starts[n - 1] / q->set->entry_size, end);
    /* If it is not known which entries are durable, read only the last files, as Java does. */
    bool back = n > FILES_BACK && q->set->trusted_end < 0;
    int64_t from = first + (back ? (int64_t)(n - FILES_BACK) * entries : 0);
    if (r == 0)
        r = first_untrusted(in, from, *end, &from);
    if (r == 0 && *end * q->set->entry_size < l->starts[n - 1] + q->set->file_size) {
        r = is_used(in, *end);
        *damaged |= r > 0;
    }
    if (r >= 0) {
        r = drop_impossible(in, first, end);
        *damaged |= r > 0;
    }
    bool durable = r >= 0 && *end > first && is_durable(in, *end - 1);
    if (r >= 0)
        r = verify(in, from, end);
    /* Recovery would not read the records of such entries by itself. */
    *damaged |= r > 0 && (durable || in->has_hole);
    /* If even the first entry checked is invalid, entries before it can be wrong, too. */
    if (r > 0 && (r = drop_impossible(in, first, end)) == 0)
        r = 1;
    if (r > 0) {
        int worse = is_used(in, *end);
        *damaged |= worse > 0;
        r = worse < 0 ? worse : r;
    }
    return r;
}

static int recover_files(struct entry_reader *in, struct file_list *l, int64_t *min, int64_t *end)
{
    struct cq *q = in->q;
    const int64_t first = l->starts[0] / q->set->entry_size;
    struct store_entry e;
    size_t n = l->n;
    bool damaged = in->lost_end;
    *min = *end = first;
    /* Skip the last files if they have no valid entry. */
    for (; n > 0; n--) {
        int r = read_entries(in, l->starts[n - 1] / q->set->entry_size, &e, 1);
        if (r < 0)
            return r;
        if (cq_entry_valid(&e))
            break;
        /* After a clean stop only the first file can be without entries. */
        damaged |= e.physical_offset || e.size || e.tags_code || (n > 1 && was_clean(q->set));
    }
    int r = n > 0 ? find_valid_end(in, l, n, end, &damaged) : 0;
    /* Files behind the last entry are removed, and the rest of its file is cleared. Otherwise the next recovery could
     * take old data for entries. */
    int64_t keep = *end > first ? cq_file_of(q->set, *end - 1) : l->starts[0];
    bool cut = damaged || r > 0 || l->starts[l->n - 1] > keep;
    if (r == 0)
        r = has_leftovers(in, keep, *end, l->n == 1);
    cut |= r > 0;
    damaged |= r > 0 && was_clean(q->set);
    for (; r >= 0 && l->n > 0 && l->starts[l->n - 1] > keep; l->n--)
        r = cq_file_remove(q, l->starts[l->n - 1]);
    if (r >= 0 && cut && *end * q->set->entry_size - keep < q->set->file_size)
        r = cq_file_zero_from(q, *end * q->set->entry_size);
    if (r >= 0 && cut)
        in->n = 0; /* forget the page: it may have entries that were just cleared */
    if (r >= 0 && (cut || q->set->trusted_end != INT64_MAX))
        r = note_cut(q, keep);
    /* A queue that was moving out of the shared files when they were damaged has just written all its files. Sync
     * them. */
    for (size_t i = 0; r >= 0 && q->set->shared_damaged && i < l->n; i++)
        r = note_cut(q, l->starts[i]);
    if (r >= 0 && !cut && (r = lost_last_file(in, *end, keep)) > 0)
        damaged = true;
    if (r >= 0)
        r = find_bounds(in, first, *end, min);
    if (r == 0 && damaged)
        want_rebuild(q, *end);
    return r;
}

int cq_set_bounds(struct cq *q, int64_t min, int64_t end)
{
    atomic_store_explicit(&q->min, min, memory_order_relaxed);
    atomic_store_explicit(&q->persisted, end, memory_order_relaxed);
    atomic_store_explicit(&q->next, end, memory_order_relaxed);
    atomic_store(&q->max, end);
    q->from_disk = end;
    return cq_batch_refresh(q);
}

static void remove_folder(const struct cq *q)
{
    char path[FS_PATH_SIZE];
    if (cq_path(q, -1, path) == 0)
        (void)q->set->fs->rmdir(q->set->fs, path); /* fails if it has other files */
}

static int load_files(struct cq *q, struct file_list *l, struct err *err)
{
    struct entry_reader in = {.q = q};
    int64_t min = 0, end = 0;
    atomic_store_explicit(&q->persisted, l->n > 0 ? INT64_MAX : 0, memory_order_relaxed);
    if (check_sizes(&in, l, err))
        return -1;
    if (l->n == 0) {
        atomic_store_explicit(&q->persisted, 0, memory_order_relaxed);
        /* Only a crash leaves a folder without files. It is removed, so that the next start does not rebuild again. */
        if (in.lost_end || was_clean(q->set))
            want_rebuild(q, 0);
        remove_folder(q);
        return 0;
    }
    int r = fill_gaps(&in, l);
    q->first_file = l->starts[0];
    if (r == 0)
        r = recover_files(&in, l, &min, &end);
    if (r == 0)
        r = cq_set_bounds(q, min, end);
    return r ? err_sys(err, -r,
                       "cannot recover consume queue %s/%d in %s; if the disk is healthy, run 'crocket store repair "
                       "--rebuild' on the directory",
                       q->topic, q->id, q->set->dir)
             : 0;
}

int cq_recover(struct cq *q, struct err *err)
{
    char path[FS_PATH_SIZE];
    struct file_list l = {0};
    int r = cq_path(q, -1, path);
    if (r == 0)
        r = q->set->fs->list(q->set->fs, path, add_file, &l);
    if (r)
        r = err_sys(err, -r, "cannot list the consume queue folder %s/%s/%d", q->set->dir, q->topic, q->id);
    if (r == 0 && l.n)
        qsort(l.starts, l.n, sizeof l.starts[0], i64_order);
    if (r == 0)
        r = load_files(q, &l, err);
    for (size_t i = 0; i < l.n; i++)
        cq_file_forget(q, l.starts[i]);
    free(l.starts);
    return r;
}
