/*
 * Small queues in the shared files (shared_blocks.h): once a store has many queues, a new one gets its own folder and
 * file only when it has more entries than a block can hold. All entries of such a queue below `persisted` are in the
 * block at q->shared.
 *
 * When a queue moves to its own files, these are synced before its block is declared void, and a file of blocks is
 * removed only after its blocks were copied and synced. So at every moment one complete copy is on the disk.
 */
#include "store/queue/consumequeue_int.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/log.h"

int cq_set_share(struct cq_set *set, const char *dir, int32_t from, int64_t durable)
{
    /* Tests use small queue files; the shared files are then smaller, too. */
    int64_t size = set->file_size > SQ_FILE_SIZE / 8 ? SQ_FILE_SIZE : 8 * set->file_size;
    set->blocks = sq_new(set->fs, dir, size);
    set->garbage_min = size / 2;
    set->share_from = from;
    set->shared_mark = durable;
    return set->blocks ? 0 : -ENOMEM;
}

bool cq_set_shares(const struct cq_set *set)
{
    return set->blocks && sq_is_used(set->blocks);
}

int64_t cq_set_shared_mark(const struct cq_set *set)
{
    return set->shared_mark;
}

static uint32_t size_of(const struct cq *q)
{
    return sq_size(q->topic_len, q->shared_n);
}

/* Stores the position of the queue's newest block in the shared files; -1: it has none. */
static void set_block(struct cq *q, int64_t pos, uint32_t n)
{
    struct cq_set *set = q->set;
    if (atomic_load_explicit(&q->shared, memory_order_relaxed) >= 0)
        set->shared_live -= size_of(q);
    q->shared_n = (uint8_t)n;
    if (pos >= 0)
        set->shared_live += size_of(q);
    atomic_store_explicit(&q->shared, pos, memory_order_release);
}

/* ---- loading ---- */

static void take_bounds(struct cq *q, const struct sq_block *b)
{
    int64_t min = b->base, end = b->base + b->n, last_end = 0;
    q->min_physical = -1;
    for (uint32_t i = 0; i < b->n; i++) {
        struct store_entry e = cq_get_entry(b->entries + i * CQ_ENTRY_SIZE, CQ_ENTRY_SIZE, b->base + i);
        if (cq_entry_blank(&e) && min == b->base + i)
            min++;
        if (cq_entry_blank(&e) || !cq_entry_valid(&e))
            continue;
        if (last_end == 0)
            q->min_physical = e.physical_offset;
        last_end = e.physical_offset + e.size;
    }
    atomic_store_explicit(&q->last_end, last_end, memory_order_relaxed);
    (void)cq_set_bounds(q, min, end); /* fails only for batch queues, which never share files */
}

static int take_block(void *arg, const struct sq_block *b, int64_t pos, uint32_t size)
{
    struct cq_set *set = arg;
    struct cq *q = cq_get(set, b->topic, b->queue_id, b->kind == SQ_QUEUE);
    if (b->kind == SQ_QUEUE) {
        if (q == NULL)
            return -ENOMEM;
        set_block(q, pos, b->n);
        take_bounds(q, b);
    } else if (q) {
        set_block(q, -1, 0);
        take_bounds(q, &(struct sq_block){0});
        atomic_fetch_or(&q->flags, CQ_DELETED);
    }
    return 0;
}

int cq_shared_load(struct cq_set *set, struct err *err)
{
    bool damaged;
    if (set->blocks == NULL)
        return 0;
    if (sq_load(set->blocks, set->shared_mark, take_block, set, &damaged, err))
        return -1;
    set->shared_damaged = damaged;
    /* The folder consumequeue is created before the first block is written. If it is missing, queues with their own
     * files are lost. */
    if (sq_is_used(set->blocks) && !fs_exists(set->fs, set->dir))
        damaged = true;
    if (damaged) {
        LOG(LOG_WARN, "store",
            "shared queue files are damaged or incomplete; rebuilding the queues from the commit log");
        atomic_store(&set->rebuild_from, 0);
    }
    return 0;
}

/* ---- writing ---- */

bool cq_shared_wants(const struct cq *q, int64_t next)
{
    const struct cq_set *set = q->set;
    if (set->blocks == NULL || set->share_from < 0 || q->first_file >= 0)
        return false;
    int64_t min = atomic_load_explicit(&q->min, memory_order_relaxed);
    bool here = atomic_load_explicit(&q->shared, memory_order_relaxed) >= 0;
    return (here || set->created > (size_t)set->share_from) && next - min <= SQ_ENTRIES_MAX;
}

/* Reads the queue's newest block; an empty one if the queue has none. */
static int read_block(struct cq *q, uint8_t *buf, bool may_block, struct sq_block *out)
{
    int64_t pos = atomic_load_explicit(&q->shared, memory_order_acquire);
    *out = (struct sq_block){.base = atomic_load_explicit(&q->persisted, memory_order_relaxed)};
    if (pos < 0)
        return 0;
    int r = sq_read(q->set->blocks, pos, buf, may_block, out);
    if (r == 0 && (out->kind != SQ_QUEUE || out->queue_id != q->id || !str_eq(out->topic, cq_topic(q))))
        r = -EILSEQ;
    return r;
}

/* Copies entries [from, to) from the queue's tail, encoded as in files. False: some are not in memory. */
static bool copy_tail(struct cq *q, int64_t from, int64_t to, uint8_t *out)
{
    const struct cq_chunk *c = cq_tail_find(q, from);
    while (c && from < to) {
        int64_t n = c->base + c->cap < to ? c->base + c->cap - from : to - from;
        memcpy(out, c->data + (from - c->base) * CQ_ENTRY_SIZE, (size_t)n * CQ_ENTRY_SIZE);
        out += n * CQ_ENTRY_SIZE;
        from += n;
        c = atomic_load_explicit(&c->next, memory_order_acquire);
    }
    return from >= to;
}

/* Writes a new block with all entries below `to`: those of the queue's last block, and newer ones from its tail. */
static int write_block(struct cq *q, int64_t to)
{
    struct cq_set *set = q->set;
    uint8_t buf[SQ_BLOCK_MAX], entries[SQ_ENTRIES_MAX * CQ_ENTRY_SIZE];
    struct sq_block old, b = {.kind = SQ_QUEUE, .topic = cq_topic(q), .queue_id = q->id, .entries = entries};
    int64_t pos, min = atomic_load_explicit(&q->min, memory_order_relaxed);
    int r = read_block(q, buf, true, &old);
    if (r)
        return r;
    /* Expired entries are left out, except the last one, which preserves the end of the queue. */
    int64_t old_end = old.base + old.n < to ? old.base + old.n : to;
    b.base = old.base < min ? min : old.base;
    if (b.base >= to && to > old.base)
        b.base = to - 1;
    if (to - b.base > SQ_ENTRIES_MAX)
        return -EFBIG;
    b.n = to > b.base ? (uint32_t)(to - b.base) : 0;
    if (b.n == 0)
        b.base = to;
    int64_t from = b.base > old_end ? b.base : old_end;
    if (old.n && old_end > b.base)
        memcpy(entries, old.entries + (b.base - old.base) * CQ_ENTRY_SIZE, (size_t)(old_end - b.base) * CQ_ENTRY_SIZE);
    if (from < to && !copy_tail(q, from, to, entries + (from - b.base) * CQ_ENTRY_SIZE))
        return -ENODATA;
    if (!sq_is_used(set->blocks))
        r = fs_mkdirs(set->fs, set->dir);
    if (r == 0)
        r = sq_append(set->blocks, &b, &pos);
    if (r == 0)
        set_block(q, pos, b.n);
    return r;
}

int cq_shared_write(struct cq *q, int64_t next)
{
    int r = write_block(q, next);
    if (r == 0)
        atomic_store_explicit(&q->persisted, next, memory_order_release);
    return r;
}

int cq_shared_cut(struct cq *q, int64_t to)
{
    return write_block(q, to);
}

/* Writes a block that makes all earlier blocks of the queue invalid. */
static int write_none(struct cq *q)
{
    int64_t pos;
    struct sq_block b = {.kind = SQ_NONE, .topic = cq_topic(q), .queue_id = q->id};
    return sq_append(q->set->blocks, &b, &pos);
}

int cq_shared_remove(struct cq *q)
{
    int r = write_none(q);
    if (r == 0)
        set_block(q, -1, 0);
    return r;
}

void cq_shared_forget(struct cq *q)
{
    set_block(q, -1, 0);
}

static bool note_left(struct cq_set *set, struct cq *q)
{
    if (!ARRAY_ROOM(set->left, &set->cap_left, set->n_left + 1))
        return false;
    set->left[set->n_left++] = q;
    cq_retain(q);
    return true;
}

int cq_shared_leave(struct cq *q)
{
    uint8_t buf[SQ_BLOCK_MAX], blank[CQ_ENTRY_SIZE];
    struct sq_block b;
    int r = read_block(q, buf, true, &b);
    /* For an empty queue that does not begin at 0, a blank entry in its file preserves the offset at which it
     * continues. */
    if (r == 0 && b.n == 0 && b.base > 0) {
        cq_put_entry(blank, CQ_ENTRY_SIZE, &(struct store_entry){.size = CQ_BLANK_SIZE});
        b = (struct sq_block){.base = b.base - 1, .n = 1, .entries = blank};
    }
    if (r == 0 && !note_left(q->set, q))
        r = -ENOMEM;
    for (int64_t at = b.base, end = b.base + b.n; r == 0 && at < end;) {
        int64_t per_file = q->set->file_size / CQ_ENTRY_SIZE, n = per_file - at % per_file;
        n = n < end - at ? n : end - at;
        assert(b.entries != NULL); /* a block without them is empty */
        r = cq_write_entries(q, at, b.entries + (at - b.base) * CQ_ENTRY_SIZE, n);
        at += n;
    }
    if (r == 0)
        set_block(q, -1, 0);
    return r;
}

int cq_shared_mend(struct cq *q, int64_t position, const struct store_entry *e)
{
    uint8_t buf[SQ_BLOCK_MAX];
    struct sq_block b;
    int64_t pos;
    int r = read_block(q, buf, true, &b);
    if (r == 0 && (position < b.base || position >= b.base + b.n))
        r = -ENOENT;
    if (r)
        return r;
    assert(b.entries != NULL);
    cq_put_entry(buf + (b.entries - buf) + (position - b.base) * CQ_ENTRY_SIZE, CQ_ENTRY_SIZE, e);
    r = sq_append(q->set->blocks, &b, &pos);
    if (r == 0)
        set_block(q, pos, b.n);
    return r;
}

/* ---- reading ---- */

int cq_shared_read(struct cq *q, int64_t position, struct store_entry *out, int n, bool may_block)
{
    uint8_t buf[SQ_BLOCK_MAX];
    struct sq_block b;
    int64_t pos;
    int r;
    do {
        pos = atomic_load_explicit(&q->shared, memory_order_acquire);
        r = read_block(q, buf, may_block, &b);
        /* The block was copied to a newer file, and its old file removed, while it was being read: try again. */
    } while (r == -ENOENT && pos != atomic_load_explicit(&q->shared, memory_order_acquire));
    if (r && r != -EAGAIN)
        LOG_LIMITED(LOG_ERROR, "store",
                    "cannot read consume queue %s/%d from the shared queue files: %s; check the disk", q->topic, q->id,
                    strerror(-r));
    if (r || b.n == 0 || position < b.base)
        return r;
    int done = 0;
    for (; done < n && position + done < b.base + b.n; done++)
        out[done] =
            cq_get_entry(b.entries + (position + done - b.base) * CQ_ENTRY_SIZE, CQ_ENTRY_SIZE, position + done);
    return done;
}

/* ---- syncing ---- */

/* Copies a block of the oldest file to the newest one, unless its queue has a newer block. */
static int save_block(void *arg, const struct sq_block *b, int64_t pos, uint32_t size)
{
    struct cq_set *set = arg;
    struct cq *q = cq_find(set, b->topic, b->queue_id);
    if (b->kind != SQ_QUEUE || q == NULL || atomic_load_explicit(&q->shared, memory_order_relaxed) != pos)
        return 0;
    int64_t to;
    int r = sq_append(set->blocks, b, &to);
    if (r == 0)
        set_block(q, to, b->n);
    return r;
}

static bool has_too_much_garbage(const struct cq_set *set)
{
    int64_t bytes = sq_bytes(set->blocks), garbage = bytes - set->shared_live;
    return !set->shared_damaged && garbage > set->garbage_min && garbage > bytes / 2;
}

/* Removes the oldest files as long as more than half of the data is outdated blocks or a file is known to be damaged.
 * Valid blocks are copied to the newest file before. */
static int compact(struct cq_set *set)
{
    struct sq_log *log = set->blocks;
    int r = 0;
    while (r == 0 && (has_too_much_garbage(set) || sq_is_damaged(log))) {
        bool known = sq_is_damaged(log), damaged = false;
        r = sq_has_oldest(log) ? 0 : sq_roll(log);
        if (r == 0)
            r = sq_oldest(log, save_block, set, &damaged);
        if (r == 0 && damaged && !known) {
            LOG(LOG_ERROR, "store", "a shared queue file is damaged; the next start rebuilds its queues");
            set->shared_damaged = true; /* keep the damaged file, so that the next start rebuilds its queues */
        } else if (r == 0) {
            sq_drop_oldest(log);
        }
    }
    return r;
}

int cq_shared_sync_begin(struct cq_set *set, int64_t *end)
{
    int r = 0;
    *end = -1;
    while (r == 0 && set->n_left > 0) {
        struct cq *q = set->left[set->n_left - 1];
        /* If the queue was deleted and is used again, it can be back in the shared files. Its new blocks are valid. */
        if (atomic_load_explicit(&q->shared, memory_order_relaxed) < 0)
            r = write_none(q);
        if (r == 0)
            cq_release(set->left[--set->n_left]);
    }
    if (r == 0 && sq_is_used(set->blocks))
        r = compact(set);
    return r || !sq_is_used(set->blocks) ? r : sq_sync_begin(set->blocks, end);
}

int cq_shared_sync(struct cq_set *set, int64_t end)
{
    int r = end >= 0 ? sq_sync(set->blocks, end) : 0;
    if (r || end < 0)
        return r;
    pthread_mutex_lock(&set->io);
    sq_remove_dropped(set->blocks);
    set->shared_mark = end;
    /* Once no queue shares files any more, remove the folder, which Java does not know. */
    if (set->share_from < 0 && set->shared_live == 0 && sq_remove_all(set->blocks) == 0)
        set->shared_mark = -1;
    pthread_mutex_unlock(&set->io);
    return 0;
}

static void leave_soon(void *arg, struct cq *q)
{
    if (atomic_load_explicit(&q->shared, memory_order_relaxed) >= 0)
        cq_mark_dirty(q);
}

void cq_shared_end(struct cq_set *set)
{
    set->shared_damaged = false; /* the damage is dealt with: lost queues are being rebuilt */
    if (set->blocks && set->share_from < 0)
        cq_set_each(set, leave_soon, NULL);
}
