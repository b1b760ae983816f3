/* Brings pieces of early copies into memory, compares them with the consume queue, and keeps them while they are read. */
#include "tier/early_int.h"

#include "base/array.h"
#include "base/codec/crc.h"
#include "base/log.h"
#include "base/minmax.h"
#include "os/clock.h"
#include "store/log/commitlog.h"
#include "store/queue/consumequeue.h"
#include "store/read/tier_hook.h"

#include <errno.h>
#include <stdlib.h>

enum {
    READ_MAX = 512 << 10, /* bytes in flight, since a sync of the log waits behind them */
    AT_ONCE = 256,
};

/* ---- the pieces in memory; `lock` is held ---- */

static struct early_piece *piece_with(struct early *e, const struct cq *q, int64_t offset)
{
    for (struct early_piece *p = e->pieces; p < e->pieces + EARLY_PIECES; p++)
        if (p->q == q && offset >= p->first && offset < p->next)
            return p;
    return NULL;
}

static void free_piece(struct early *e, struct early_piece *p)
{
    if (p->segment) {
        seg_release(p->segment);
        store_free_memory(e->store);
    }
    free(p->at);
    *p = (struct early_piece){0};
}

static void unload(struct early *e, struct early_piece *p)
{
    e->loaded -= p->segment->size;
    free_piece(e, p);
}

/* Takes a piece. It replaces those of the same offsets, which another reader has loaded or a deleted topic has left. */
static void keep(struct early *e, const struct early_piece *fresh)
{
    for (struct early_piece *p = e->pieces; p < e->pieces + EARLY_PIECES; p++)
        if (p->q == fresh->q && p->first < fresh->next && fresh->first < p->next)
            unload(e, p);
    for (;;) {
        struct early_piece *unused = NULL, *oldest = NULL;
        for (struct early_piece *p = e->pieces; p < e->pieces + EARLY_PIECES; p++)
            if (p->q == NULL)
                unused = p;
            else if (oldest == NULL || p->used_ms < oldest->used_ms)
                oldest = p;
        if (unused && (oldest == NULL || e->loaded + fresh->segment->size <= e->memory)) {
            *unused = *fresh;
            e->loaded += fresh->segment->size;
            return;
        }
        if (oldest)
            unload(e, oldest);
    }
}

static struct early_part *part_with(const struct early *e, int64_t log_offset)
{
    size_t at = 0;
    ARRAY_SEARCH(at, e->n, i, e->parts[i]->footer.to <= log_offset);
    return at < e->n && e->parts[at]->footer.from <= log_offset ? e->parts[at] : NULL;
}

/* ---- loading ---- */

/* Where a piece is in its file. The part itself may be deleted while that is read. */
struct piece_source {
    uint32_t at, size, crc;
};

/* Finds the piece with the entry's record, and sets the offsets in *out. Call with `lock` held. */
static bool locate(const struct early *e, const struct cq *q, const struct store_entry *entry, struct early_piece *out,
                   struct piece_source *source)
{
    const struct early_part *p = part_with(e, entry->physical_offset);
    const struct part_queue like = {.topic = cq_topic(q), .id = cq_id(q)};
    const struct part_queue *row = p && !p->is_doubted ? part_find_row(&p->footer, &like) : NULL;
    if (row == NULL || entry->queue_offset < row->first || entry->queue_offset >= row->next)
        return false;
    uint32_t i = part_piece_of(row, entry->queue_offset);
    *out = (struct early_piece){q, p->footer.from, row->marks[i].offset,
                                i + 1 < row->n_marks ? row->marks[i + 1].offset : row->next};
    *source = (struct piece_source){row->marks[i].at, part_piece_end(row, i) - row->marks[i].at,
                                    p->crcs[early_piece_number(&p->footer, row, i)]};
    return true;
}

/* Returns 0, or a negative errno value. */
static int read_piece(const struct early *e, const char *path, const struct piece_source *source, uint8_t *to)
{
    int r = 0, fd = e->fs->open(e->fs, path, FS_READ);
    if (fd < 0)
        return fd;
    e->fs->scattered(e->fs, fd, true); /* what follows is another queue's */
    for (uint32_t done = 0; r == 0 && done < source->size; done += READ_MAX)
        r = fs_read_all(e->fs, fd, to + done, (size_t)min_i64(source->size - done, READ_MAX), source->at + done);
    e->fs->close(e->fs, fd);
    return r;
}

/* Compares all records with their entries, and notes their positions. */
static bool fits_queue(const struct early *e, struct cq *q, struct early_piece *p)
{
    struct store_entry entries[AT_ONCE];
    struct msg_view v;
    int64_t at = 0;
    for (int64_t offset = p->first; offset < p->next;) {
        int n = cq_read(q, offset, entries, (int)min_i64(p->next - offset, AT_ONCE), true);
        if (n <= 0)
            return false;
        for (const struct store_entry *entry = entries; entry < entries + n; at += entry++->size) {
            if (!cq_entry_valid(entry) || entry->size > p->segment->size - at ||
                !store_is_record_of(e->store, q, entry, p->segment->map + at, &v))
                return false;
            p->at[offset++ - p->first] = (uint32_t)at;
        }
    }
    return at == p->segment->size;
}

static void doubt(struct early *e, const struct early_piece *piece, const char *path, const char *why)
{
    pthread_mutex_lock(&e->lock);
    struct early_part *p = part_with(e, piece->part);
    if (p)
        p->is_doubted = true;
    pthread_mutex_unlock(&e->lock);
    if (p)
        LOG_LIMITED(LOG_WARN, "tier", "giving up the early copies %s: %s; their messages are read from the commit log",
                    path, why);
}

static bool fill(struct early *e, struct cq *q, struct early_piece *p, const struct piece_source *source)
{
    char path[FS_PATH_SIZE];
    uint8_t *bytes;
    p->at = calloc((size_t)(p->next - p->first), sizeof *p->at);
    p->segment = p->at ? store_memory(e->store, source->size, &bytes) : NULL;
    if (p->segment == NULL || early_path(e, p->part, path))
        return false;
    int r = read_piece(e, path, source, bytes);
    if (r)
        doubt(e, p, path, strerror(-r));
    else if (crc32_ieee(bytes, source->size) != source->crc)
        doubt(e, p, path, "they are damaged");
    else if (!fits_queue(e, q, p))
        doubt(e, p, path, "they do not fit their consume queue");
    else
        return true;
    return false;
}

bool early_load(void *early, struct cq *q, const struct store_entry *entry)
{
    struct early *e = early;
    struct early_piece fresh;
    struct piece_source source;
    pthread_mutex_lock(&e->lock);
    bool exists = locate(e, q, entry, &fresh, &source);
    pthread_mutex_unlock(&e->lock);
    if (!exists)
        return false;
    /* The piece may be in memory already. Then its entries are cold or have changed, or the read would not have come here. */
    if (!fill(e, q, &fresh, &source)) {
        free_piece(e, &fresh);
        return false;
    }
    fresh.used_ms = clock_mono_ms();
    pthread_mutex_lock(&e->lock);
    exists = part_with(e, fresh.part) != NULL; /* nothing may stay in memory after early_close */
    if (exists)
        keep(e, &fresh);
    else
        free_piece(e, &fresh);
    pthread_mutex_unlock(&e->lock);
    return exists;
}

/* ---- using and freeing ---- */

bool early_find(void *early, const struct cq *q, int64_t offset, struct store_range *out)
{
    struct early *e = early;
    if (e->hook.bytes == 0)
        return false;
    pthread_mutex_lock(&e->lock);
    struct early_piece *p = piece_with(e, q, offset);
    if (p) {
        struct log_segment *seg = p->segment;
        uint32_t at = p->at[offset - p->first];
        seg_retain(seg);
        *out = (struct store_range){seg, seg->fd, at, (uint32_t)seg->size - at, seg->map + at};
        p->used_ms = clock_mono_ms();
    }
    pthread_mutex_unlock(&e->lock);
    return p != NULL;
}

void early_unload(struct early *e, int64_t used_before_ms)
{
    pthread_mutex_lock(&e->lock);
    for (struct early_piece *p = e->pieces; e->loaded && p < e->pieces + EARLY_PIECES; p++)
        if (p->q && p->used_ms < used_before_ms)
            unload(e, p);
    pthread_mutex_unlock(&e->lock);
}
