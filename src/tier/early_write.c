/*
 * Chooses the queues of a range that get early copies, and writes their part. A topic's queues are read together, so it is
 * the topics that compete for the room, and the smallest win. Whatever goes wrong only leaves records out.
 */
#include "tier/early_int.h"

#include "base/array.h"
#include "base/codec/crc.h"
#include "base/log.h"
#include "base/map_value.h"
#include "base/minmax.h"
#include "message/multi_dispatch.h"
#include "os/mapping.h"
#include "store/queue/consumequeue.h"
#include "store/replica.h"
#include "tier/part_build.h"

#include <errno.h>
#include <stdlib.h>

enum {
    SHARE = 10,              /* the copies have at most one of so many parts of their range */
    REQUEST_COST = 40 << 10, /* a cloud disk transfers so many bytes in the time of one request */
    REQUESTS_SAVED = 3,      /* a queue's copies must save at least so many */
    SAMPLES = 8,             /* places of a range of which one has to be in memory */
    AT_ONCE = 256,
};

/* The unread messages of a queue in the range. */
struct backlog_part {
    struct cq *q;
    struct cq_bounds offsets;
    int64_t bytes;
    const int64_t *topic_bytes; /* the same for all queues of its topic */
};

struct early_writer {
    struct early *e;
    const struct log_range *range;
    struct store_range log; /* the range, mapped */
    int64_t room;           /* bytes that may still be copied */
    struct map topics;      /* name -> topic_bytes */
    struct backlog_part *queues;
    size_t n, cap;
};

int64_t early_unread_from(const struct early *e, const struct cq *q)
{
    const struct read_mark *mark = q ? map_get(&e->marks, read_mark_key(&q)) : NULL;
    int64_t from = mark ? max_i64(mark->read_below, max_i64(cq_min(q), cq_log_min(q))) : INT64_MAX;
    return mark && from < cq_max(q) ? from : INT64_MAX;
}

/* ---- choosing ---- */

/* Reads the next entries of a queue, as far as they lie in the range. Returns their number. */
static int read_entries(const struct early_writer *w, const struct backlog_part *b, int64_t offset,
                        struct store_entry out[AT_ONCE])
{
    int n =
        offset < b->offsets.end ? cq_read(b->q, offset, out, (int)min_i64(b->offsets.end - offset, AT_ONCE), true) : 0;
    for (int i = 0; i < n; i++)
        if (!cq_entry_valid(&out[i]) || out[i].physical_offset < w->range->begin ||
            out[i].physical_offset > w->range->end - out[i].size)
            return i;
    return n < 0 ? 0 : n;
}

/* Sets b->bytes. Returns what the distances between the records cost a reader of the log, in bytes. */
static int64_t measure(const struct early_writer *w, struct backlog_part *b)
{
    struct store_entry e[AT_ONCE];
    int64_t cost = 0, end = INT64_MAX, offset = b->offsets.begin;
    for (int n; b->bytes <= w->room && (n = read_entries(w, b, offset, e)) > 0; offset += n)
        for (int i = 0; i < n; i++) {
            cost += min_i64(max_i64(e[i].physical_offset - end, 0), REQUEST_COST);
            end = e[i].physical_offset + e[i].size;
            b->bytes += e[i].size;
        }
    return cost;
}

static void consider(void *writer, struct cq *q)
{
    struct early_writer *w = writer;
    struct backlog_part b = {q};
    if (cq_last_end(q) <= w->range->begin || cq_is_batch(q) || cq_compacted(q) || msg_is_lmq(cq_topic(q)))
        return;
    int64_t unread = early_unread_from(w->e, q);
    if (unread == INT64_MAX || cq_bounds_in(q, w->range, &b.offsets))
        return;
    b.offsets.begin = max_i64(b.offsets.begin, unread);
    int64_t *topic_bytes = b.offsets.begin < b.offsets.end ? map_value(&w->topics, cq_topic(q), sizeof(int64_t)) : NULL;
    if (topic_bytes == NULL || *topic_bytes > w->room)
        return;
    int64_t cost = measure(w, &b);
    *topic_bytes += b.bytes;
    b.topic_bytes = topic_bytes;
    if (cost >= max_i64(REQUESTS_SAVED * REQUEST_COST, b.bytes) && ARRAY_ROOM(w->queues, &w->cap, w->n + 1))
        w->queues[w->n++] = b;
}

static int smallest_topic_first(const void *a, const void *b)
{
    const struct backlog_part *p = a, *q = b;
    if (*p->topic_bytes != *q->topic_bytes)
        return *p->topic_bytes < *q->topic_bytes ? -1 : 1;
    return str_cmp(cq_topic(p->q), cq_topic(q->q));
}

/* Leaves the queues in w->queues that are to be copied. */
static void choose(struct early_writer *w)
{
    store_each_queue(w->e->store, consider, w);
    if (w->n)
        qsort(w->queues, w->n, sizeof *w->queues, smallest_topic_first);
    for (size_t i = 0; i < w->n; i++) {
        if (i == 0 || w->queues[i].topic_bytes != w->queues[i - 1].topic_bytes)
            w->room -= *w->queues[i].topic_bytes;
        if (w->room < 0)
            w->n = i;
    }
}

/* ---- writing ---- */

static bool add_record(const struct early_writer *w, struct part_build *part, const struct cq *q,
                       const struct store_entry *e)
{
    struct msg_view v;
    struct msg_multi light_queues;
    size_t at = (size_t)(e->physical_offset - w->range->begin);
    if (!store_range_is_in_memory(w->e->store, &w->log, at, (size_t)e->size) ||
        !store_is_record_of(w->e->store, q, e, w->log.map + at, &v))
        return false;
    if (msg_multi_begin(&light_queues, v.m.topic, v.m.properties)) /* it is read there, and only seems unread here */
        return false;
    v.m.topic = cq_topic(q); /* the part keeps this pointer, and a mapping can fail */
    v.m.sys_flag = 0;
    v.m.properties = STR_LIT(""); /* nobody searches copies by key */
    return part_build_add(part, w->log.map + at, &v) == PART_ADDED;
}

/* The copies of a queue are consecutive, so they end before the first record that is left out. */
static void add_queue(const struct early_writer *w, struct part_build *part, const struct backlog_part *b)
{
    struct store_entry e[AT_ONCE];
    int64_t offset = b->offsets.begin;
    for (int n; (n = read_entries(w, b, offset, e)) > 0; offset += n)
        for (int i = 0; i < n; i++)
            if (!add_record(w, part, b->q, &e[i]))
                return;
}

static bool add_crcs(struct early_part *p, const uint8_t *object)
{
    const struct part_footer *f = &p->footer;
    const struct part_queue *last = &f->queues[f->n_queues - 1];
    p->crcs = calloc(early_piece_number(f, last, last->n_marks), sizeof *p->crcs);
    for (const struct part_queue *row = f->queues; p->crcs && row <= last; row++)
        for (uint32_t i = 0; i < row->n_marks; i++)
            p->crcs[early_piece_number(f, row, i)] =
                crc32_ieee(object + row->marks[i].at, part_piece_end(row, i) - row->marks[i].at);
    return p->crcs != NULL;
}

static bool write_file(const struct early *e, const struct early_part *p, const uint8_t *object)
{
    char path[FS_PATH_SIZE];
    int r = early_path(e, p->footer.from, path);
    if (r == 0)
        r = fs_make_parent(e->fs, path);
    int fd = r ? r : e->fs->open(e->fs, path, FS_WRITE | FS_CREATE | FS_TRUNCATE);
    r = fd < 0 ? fd : fs_write_all(e->fs, fd, object, (size_t)p->size, 0);
    int closed = fd < 0 ? 0 : e->fs->close(e->fs, fd);
    if (r || closed)
        LOG_LIMITED(LOG_WARN, "tier",
                    "cannot write the early copies %s: %s; their messages are read from the commit log", path,
                    strerror(r ? -r : -closed));
    return r == 0 && closed == 0;
}

static void free_part(struct early_part *p)
{
    part_footer_free(&p->footer);
    free(p->crcs);
    free(p);
}

void early_delete(struct early *e, struct early_part *p)
{
    char path[FS_PATH_SIZE];
    int r = early_path(e, p->footer.from, path);
    if (r == 0)
        r = e->fs->unlink(e->fs, path);
    if (r && r != -ENOENT)
        LOG_LIMITED(LOG_WARN, "tier", "cannot delete the early copies %s: %s; they are not needed, so delete the file",
                    path, strerror(-r));
    e->hook.bytes -= p->size;
    free_part(p);
}

/* mark: mapping_mark before the first record was checked. */
static struct early_part *save(struct early *e, const struct part_build *part, uint32_t mark)
{
    struct err ignored;
    struct early_part *p = calloc(1, sizeof *p);
    if (p == NULL)
        return NULL;
    p->size = (int64_t)part_build_size(part);
    bool has_rows = part_footer_read(&p->footer, part_build_footer(part), &ignored) == 0 && p->footer.n_queues > 0;
    uint8_t *object = has_rows ? malloc((size_t)p->size) : NULL;
    if (object)
        part_build_read(part, 0, object, (size_t)p->size);
    if (object == NULL || !mapping_intact(mark) || !add_crcs(p, object)) {
        free(object);
        free_part(p);
        return NULL;
    }
    e->hook.bytes += p->size; /* first, or another store's cleaner could take the file for another program's */
    bool is_written = write_file(e, p, object);
    free(object);
    if (is_written)
        return p;
    early_delete(e, p);
    return NULL;
}

static struct early_part *copy_chosen(const struct early_writer *w)
{
    uint32_t mark = mapping_mark();
    struct part_build *part = part_build_new(w->log.map, w->range->begin, 0);
    for (size_t i = 0; part && i < w->n; i++)
        add_queue(w, part, &w->queues[i]);
    struct early_part *p = part && part_build_end(part, w->range->end) ? save(w->e, part, mark) : NULL;
    part_build_free(part);
    return p;
}

/* The entries of a range that has left memory have probably left it, too, and choosing would read them from the disk. */
static bool is_partly_in_memory(const struct early_writer *w)
{
    for (size_t i = 0; i < SAMPLES; i++)
        if (store_range_is_in_memory(w->e->store, &w->log, w->log.len / SAMPLES * i, 1))
            return true;
    return false;
}

struct early_part *early_write(struct early *e, const struct log_range *range)
{
    uint32_t size = (uint32_t)(range->end - range->begin);
    struct early_writer w = {e, range, .room = size / SHARE};
    if (store_copy(e->store, range->begin, size, true, &w.log) != COPY_FOUND)
        return NULL;
    if (w.log.len == size && is_partly_in_memory(&w))
        choose(&w);
    struct early_part *p = w.n ? copy_chosen(&w) : NULL;
    store_range_release(&w.log);
    map_free(&w.topics, free);
    free(w.queues);
    return p;
}
