/* Files of a compaction queue, a log file and a queue file with the same name: names, opening, reading. */
#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "store/compaction/compaction_int.h"

#include "base/array.h"

enum { SCAN_ENTRIES = 512, WINDOW = 1 << 20, RECORD_MAX = 1 << 30 };

int cfile_path(const struct compaction_queue *q, enum cpart part, const char *sub, int64_t base, char out[FS_PATH_SIZE])
{
    static const char *const folders[CPARTS] = {"compactionLog", "compactionCq"};
    char name[24] = "";
    if (base >= 0)
        snprintf(name, sizeof name, "/%020" PRId64, base);
    return fs_path(out, "%s/%s/%s/%d%s%s%s", q->c->dir, folders[part], q->topic, q->id, sub ? "/" : "", sub ? sub : "",
                   name);
}

struct cfile *cfile_new(struct compaction *c, int64_t base)
{
    struct cfile *f = calloc(1, sizeof *f);
    if (f == NULL)
        return NULL;
    f->c = c;
    f->base = base;
    f->queue_fd = -1;
    atomic_init(&f->refs, 1);
    atomic_init(&f->first, -1);
    atomic_init(&f->last, -1);
    return f;
}

void cfile_retain(struct cfile *f)
{
    atomic_fetch_add_explicit(&f->refs, 1, memory_order_relaxed);
}

void cfile_release(struct cfile *f)
{
    int before = atomic_fetch_sub_explicit(&f->refs, 1, memory_order_acq_rel);
    assert(before > 0);
    if (before > 1)
        return;
    struct cfile *first = atomic_load_explicit(&f->c->dead, memory_order_relaxed);
    do
        f->next_dead = first;
    while (!atomic_compare_exchange_weak_explicit(&f->c->dead, &first, f, memory_order_release, memory_order_relaxed));
}

static int open_log(const struct compaction_queue *q, const char *sub, const struct cfile *f, struct log_segment **out)
{
    const struct fs *fs = q->c->fs;
    char path[FS_PATH_SIZE];
    struct log_segment *seg = calloc(1, sizeof *seg);
    if (seg == NULL)
        return -ENOMEM;
    /* When nobody uses the segment any more, it is unmapped and closed like those of the commit log. */
    *seg = (struct log_segment){.log = q->c->s->log, .base = f->base, .size = q->c->log_size, .refs = 1};
    cfile_path(q, CPART_LOG, sub, f->base, path);
    int r = seg->fd = fs->open(fs, path, FS_WRITE);
    if (r >= 0) {
        void *map;
        r = fs->map(fs, seg->fd, (size_t)seg->size, &map);
        if (r == 0)
            seg->map = map;
    }
    if (r < 0) {
        if (seg->fd >= 0)
            fs->close(fs, seg->fd);
        free(seg);
        return r;
    }
    *out = seg;
    return 0;
}

int cfile_open(const struct compaction_queue *q, const char *sub, struct cfile *f)
{
    const struct fs *fs = q->c->fs;
    char path[FS_PATH_SIZE];
    if (f->log)
        return 0;
    if (f->queue_fd < 0) {
        cfile_path(q, CPART_QUEUE, sub, f->base, path);
        int fd = fs->open(fs, path, FS_WRITE);
        if (fd < 0)
            return fd;
        f->queue_fd = fd;
    }
    return open_log(q, sub, f, &f->log);
}

void cfile_shut(struct cfile *f)
{
    if (f->log)
        seg_release(f->log);
    if (f->queue_fd >= 0)
        f->c->fs->close(f->c->fs, f->queue_fd);
    f->log = NULL;
    f->queue_fd = -1;
}

bool cfile_list_add(struct cfile_list *l, struct cfile *f)
{
    if (!ARRAY_ROOM(l->at, &l->cap, l->n + 1))
        return false;
    l->at[l->n++] = f;
    return true;
}

void cfile_list_release(struct cfile_list *l)
{
    for (size_t i = 0; i < l->n; i++)
        cfile_release(l->at[i]);
    free(l->at);
    *l = (struct cfile_list){0};
}

/* ---- reading ---- */

int cfile_entries(const struct cfile *f, uint32_t from, struct store_entry *out, int n, bool may_block)
{
    const struct fs *fs = f->c->fs;
    uint8_t raw[64 * CQ_BATCH_ENTRY_SIZE];
    int done = 0;
    while (done < n) {
        int want = n - done < 64 ? n - done : 64;
        int64_t at = ((int64_t)from + done) * CQ_BATCH_ENTRY_SIZE;
        ssize_t got = may_block ? fs->pread(fs, f->queue_fd, raw, (size_t)want * CQ_BATCH_ENTRY_SIZE, at)
                                : fs->pread_nowait(fs, f->queue_fd, raw, (size_t)want * CQ_BATCH_ENTRY_SIZE, at);
        if (got < 0)
            return done ? done : (int)got;
        int whole = (int)(got / CQ_BATCH_ENTRY_SIZE);
        for (int i = 0; i < whole; i++)
            if (!cq_get_sparse(raw + i * CQ_BATCH_ENTRY_SIZE, &out[done++]))
                return done - 1 ? done - 1 : -EILSEQ;
        if (whole < want)
            return done ? done : may_block ? -ENODATA : -EAGAIN;
    }
    return done;
}

int64_t cfile_find(const struct cfile *f, int64_t offset, bool may_block)
{
    int64_t at = 0;
    struct store_entry u;
    int r = 0; /* once this is an error, the search ends without further reads */
    ARRAY_SEARCH(at, atomic_load_explicit(&f->entries, memory_order_acquire), i,
                 r >= 0 && (r = cfile_entries(f, (uint32_t)i, &u, 1, may_block)) >= 0 && u.queue_offset < offset);
    return r < 0 ? r : at;
}

bool cfile_record_ok(const struct compaction_queue *q, const struct store_entry *u, const uint8_t *at,
                     struct msg_view *v)
{
    /* The CRC of the whole record is not checked: Java changes the position in the record without updating that CRC. */
    return msg_decode(at, (size_t)u->size, v) == MSG_OK && v->size == (uint32_t)u->size &&
           v->m.physical_offset == u->physical_offset && v->m.queue_offset == u->queue_offset &&
           v->m.queue_id == q->id && str_eqz(v->m.topic, q->topic) && msg_body_crc_ok(v);
}

/* ---- scanning ---- */

void cscan_init(struct cscan *s, struct compaction_queue *q)
{
    *s = (struct cscan){.q = q};
}

void cscan_free(struct cscan *s)
{
    free(s->entries);
    free(s->window);
    *s = (struct cscan){0};
}

void cscan_begin(struct cscan *s, struct cfile *f, uint32_t from)
{
    s->f = f;
    s->at = from;
    s->to = atomic_load_explicit(&f->entries, memory_order_acquire);
    s->entries_n = 0;
    s->window_len = 0;
}

static int fill_entries(struct cscan *s)
{
    if (s->at >= s->entries_at && s->at < s->entries_at + (uint32_t)s->entries_n)
        return 0;
    if (s->entries == NULL && (s->entries = malloc(SCAN_ENTRIES * sizeof *s->entries)) == NULL)
        return -ENOMEM;
    int want = s->to - s->at < SCAN_ENTRIES ? (int)(s->to - s->at) : SCAN_ENTRIES;
    int n = cfile_entries(s->f, s->at, s->entries, want, true);
    s->entries_at = s->at;
    s->entries_n = n < 0 ? 0 : n;
    return n < 0 ? n : 0;
}

/* Returns the bytes of the entry's record. NULL: they lie outside of the log file, or cannot be read (*error). */
static const uint8_t *fill_window(struct cscan *s, const struct store_entry *u, int *error)
{
    int64_t at = u->physical_offset - s->f->base;
    size_t size = (size_t)u->size;
    *error = 0;
    if (at < 0 || size > RECORD_MAX || at > s->q->c->log_size - u->size)
        return NULL;
    if (at >= s->window_at && at + u->size <= s->window_at + (int64_t)s->window_len)
        return s->window + (at - s->window_at);
    size_t want = size > WINDOW ? size : WINDOW;
    if (!ARRAY_ROOM(s->window, &s->window_cap, want)) {
        *error = -ENOMEM;
        return NULL;
    }
    ssize_t got = s->q->c->fs->pread(s->q->c->fs, s->f->log->fd, s->window, want, at);
    s->window_at = at;
    s->window_len = got < 0 ? 0 : (size_t)got;
    if (got < 0)
        *error = (int)got;
    return got >= (ssize_t)size ? s->window : NULL;
}

enum cscan_step cscan_next(struct cscan *s, struct store_entry *u, struct msg_view *v, int *error)
{
    if (s->at >= s->to)
        return CSCAN_END;
    *error = fill_entries(s);
    if (*error)
        return CSCAN_FAILED;
    *u = s->entries[s->at - s->entries_at];
    const uint8_t *record = fill_window(s, u, error);
    if (record == NULL && *error)
        return CSCAN_FAILED;
    s->at++;
    s->record = record;
    return record && cfile_record_ok(s->q, u, record, v) ? CSCAN_RECORD : CSCAN_DAMAGED;
}
