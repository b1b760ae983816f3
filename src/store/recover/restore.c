/*
 * Replaces a damaged record by its copy from another replica or from tiered storage: all have the same bytes at the same
 * log offset. A part of a bad block cannot be overwritten, since the kernel has to read the rest; such a record is served
 * from memory. On threads that may block.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

#include "base/log.h"
#include "store/queue/consumequeue_int.h"
#include "store/read/older_int.h"
#include "store/read/read_int.h"
#include "store/recover/spans.h"
#include "store/replica.h"

enum { ORIGIN_SIZE = 40 }; /* from the system flags to the store time, also with an IPv6 address between them */

/* Where the offset of a record comes from. */
enum offset_source { FROM_ENTRY, FROM_RECORD_BEFORE, FROM_CLIENT };

static bool is_copy(const struct store *s, int64_t offset, const struct buf *record)
{
    struct msg_view v;
    return msg_decode(record->data, record->len, &v) == MSG_OK && v.size == record->len &&
           v.m.physical_offset == offset && store_record_intact(s, &v);
}

enum read_verdict store_replica_copy(struct store *s, int64_t offset, int64_t size, struct buf *record)
{
    uint8_t head[4];
    enum read_verdict verdict;
    if (s->events.other_copy == NULL)
        return READ_DAMAGED;
    if (size == 0) {
        if ((verdict = s->events.other_copy(s->events.arg, offset, head, sizeof head)) != READ_FOUND)
            return verdict;
        size = get_be32(head);
    }
    if (size < MSG_FIXED_V4 || size > clog_max(s->log) - offset)
        return READ_DAMAGED;
    uint8_t *to = buf_extend(record, (size_t)size);
    verdict = to ? s->events.other_copy(s->events.arg, offset, to, (size_t)size) : READ_UNREADABLE;
    return verdict == READ_FOUND && !is_copy(s, offset, record) ? READ_DAMAGED : verdict;
}

static enum read_verdict from_tier(struct store *s, int64_t offset, struct buf *record)
{
    struct msg_view v;
    record->len = 0;
    enum read_verdict verdict = older_read(s, offset, record, &v);
    return verdict == READ_UNREADABLE || (verdict == READ_FOUND && is_copy(s, offset, record)) ? verdict : READ_DAMAGED;
}

enum read_verdict store_has_entry(struct store *s, const struct msg_view *v)
{
    struct store_entry right, e;
    struct cq *q = store_queue(s, v->m.topic, v->m.queue_id, false);
    if (q == NULL || !store_place(s, q, v, &right) || right.queue_offset < cq_log_min(q) ||
        right.queue_offset >= cq_max(q))
        return READ_DAMAGED;
    int64_t position = cq_locate(q, right.queue_offset, true);
    int r = position < 0 ? -EAGAIN : cq_peek(q, position, &e, 1);
    if (r != 1)
        return cq_file_is_bad(r) ? READ_DAMAGED : READ_UNREADABLE;
    return e.physical_offset == right.physical_offset && e.size == right.size ? READ_FOUND : READ_DAMAGED;
}

/* Returns whether the damaged record still has the copy's flags, times and hosts. */
static bool has_same_origin(struct store *s, int64_t offset, const struct buf *record)
{
    uint8_t origin[ORIGIN_SIZE];
    return store_read_bytes(s, offset + MSG_POS_SYS_FLAG, origin, sizeof origin) == LOG_READ_OK &&
           memcmp(origin, record->data + MSG_POS_SYS_FLAG, sizeof origin) == 0;
}

/* Returns READ_FOUND if the copy is a record of this log. A client can name any offset, and a former master has other
 * records behind the point where its log will be cut: they must not replace intact ones. Records of deleted topics have no
 * queue entry to prove it. */
static enum read_verdict check_is_own(struct store *s, const struct buf *record, bool surely_begins)
{
    struct msg_view v;
    if (msg_decode(record->data, record->len, &v) != MSG_OK)
        return READ_DAMAGED;
    return surely_begins && has_same_origin(s, v.m.physical_offset, record) ? READ_FOUND : store_has_entry(s, &v);
}

/* Overwrites the damaged record in the log, and syncs it. Returns whether it can be read there now. */
static bool write_record(struct store *s, int64_t offset, const struct buf *record)
{
    const struct fs *fs = s->fs;
    struct store_window w = {0};
    struct msg_view v;
    struct log_segment *seg = clog_pin(s->log, offset, true, NULL);
    if (seg == NULL)
        return false;
    int sync_fd = seg_open_for_sync(seg);
    bool written = sync_fd >= 0 && offset + (int64_t)record->len <= seg->base + seg->size &&
                   fs->pwrite(fs, seg->fd, record->data, record->len, offset - seg->base) == (ssize_t)record->len;
    int r = written ? fs->datasync(fs, sync_fd) : 0;
    if (sync_fd >= 0)
        fs->close(fs, sync_fd);
    seg_release(seg);
    if (r)
        store_die_of(s, "a restored message could not be synced");
    written = written && r == 0 && store_fetch(s, offset, (int64_t)record->len, &w, &v) == LOG_READ_OK;
    store_window_free(&w);
    return written;
}

static bool keep_in_memory(struct store *s, int64_t offset, const struct buf *record)
{
    struct read_faults *f = &s->reads.faults;
    uint8_t *to;
    struct log_segment *seg = store_memory(s, record->len, &to);
    if (seg == NULL)
        return false;
    memcpy(to, record->data, record->len);
    seg->base = offset;
    pthread_mutex_lock(&f->lock);
    struct log_segment **slot = &f->restored[f->n_restored++ % FAULT_RESTORED], *old = *slot;
    *slot = seg;
    pthread_mutex_unlock(&f->lock);
    if (old) {
        seg_release(old);
        store_free_memory(s);
    }
    return true;
}

struct log_segment *store_pin_restored(struct store *s, int64_t offset)
{
    struct read_faults *f = &s->reads.faults;
    struct log_segment *seg = NULL;
    if (atomic_load_explicit(&f->n_restored, memory_order_relaxed) == 0)
        return NULL;
    pthread_mutex_lock(&f->lock);
    for (size_t i = 0; i < FAULT_RESTORED && seg == NULL; i++)
        if (f->restored[i] && f->restored[i]->base == offset)
            seg_retain(seg = f->restored[i]);
    pthread_mutex_unlock(&f->lock);
    return seg;
}

bool store_copy_restored(struct store *s, int64_t offset, uint32_t *max, struct store_range *out)
{
    struct read_faults *f = &s->reads.faults;
    struct log_segment *found = NULL;
    if (atomic_load_explicit(&f->n_restored, memory_order_relaxed) == 0)
        return false;
    pthread_mutex_lock(&f->lock);
    for (size_t i = 0; i < FAULT_RESTORED && found == NULL; i++) {
        struct log_segment *seg = f->restored[i];
        if (seg == NULL || seg->base + seg->size <= offset)
            continue;
        if (seg->base <= offset)
            seg_retain(found = seg);
        int64_t len = seg->base + (found ? seg->size : 0) - offset;
        *max = len < *max ? (uint32_t)len : *max;
    }
    pthread_mutex_unlock(&f->lock);
    if (found == NULL)
        return false;
    int64_t in = offset - found->base;
    *out = (struct store_range){.segment = found, .fd = found->fd, .offset = in, .len = *max, .map = found->map + in};
    return true;
}

/* Returns whether the other copies may have seemed unreachable only because this process could not open a connection. */
static bool lacks_descriptors(const struct store *s)
{
    int fd = s->fs->open(s->fs, s->checkpoint_path, FS_READ);
    if (fd >= 0)
        s->fs->close(s->fs, fd);
    return fd == -EMFILE || fd == -ENFILE || fd == -ENOMEM;
}

static enum read_verdict restore(struct store *s, int64_t offset, int32_t size, enum offset_source source,
                                 struct buf *record)
{
    enum read_verdict replica = store_replica_copy(s, offset, size, record);
    enum read_verdict copy = replica == READ_FOUND ? replica : from_tier(s, offset, record);
    bool waits = source != FROM_CLIENT && (replica == READ_UNREADABLE || copy == READ_UNREADABLE);
    if (copy != READ_FOUND)
        return !waits && buf_ok(record) && !lacks_descriptors(s) ? READ_DAMAGED : READ_UNREADABLE;
    enum read_verdict own = size ? READ_FOUND : check_is_own(s, record, source == FROM_RECORD_BEFORE);
    if (own != READ_FOUND)
        return own;
    bool written = write_record(s, offset, record);
    if (!written && !keep_in_memory(s, offset, record))
        return READ_UNREADABLE;
    stat_add(&s->stats.mended, 1);
    LOG_LIMITED(LOG_WARN, "store", "the message at log offset %" PRId64 " was damaged and is restored from %s%s",
                offset, replica == READ_FOUND ? "another replica" : "tiered storage",
                written ? "" : ", but only in memory: replace this disk");
    return READ_FOUND;
}

static enum read_verdict restore_in_turn(struct store *s, int64_t offset, int32_t size, enum offset_source source)
{
    struct buf record = {0};
    if (s->events.other_copy == NULL && s->older == NULL)
        return READ_DAMAGED;
    /* One at a time: the replica that is asked may have the same damage, and ask back. */
    if (atomic_exchange(&s->reads.faults.restoring, true))
        return READ_UNREADABLE;
    enum read_verdict verdict = restore(s, offset, size, source, &record);
    atomic_store(&s->reads.faults.restoring, false);
    buf_free(&record);
    /* A replica that has asked back was told to wait, and will not ask again. */
    return verdict == READ_UNREADABLE ? verdict : store_note_read(s, NULL, offset, verdict);
}

enum read_verdict store_restore(struct store *s, int64_t offset, int32_t size)
{
    return restore_in_turn(s, offset, size, FROM_ENTRY);
}

enum read_verdict store_restore_named(struct store *s, int64_t offset, int32_t size)
{
    return restore_in_turn(s, offset, size, FROM_CLIENT);
}

enum read_verdict store_restore_next(struct store *s, int64_t offset)
{
    return restore_in_turn(s, offset, 0, FROM_RECORD_BEFORE);
}
