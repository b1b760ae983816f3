/*
 * Format of the file queueends, big-endian:
 *   i64  the log offset up to which the queues were durable when it was written
 *   for each queue that has files of its own (the shared files have checksums and a mark instead):
 *     i64  the queue offset behind its last visible message
 *     i64  the log offset at which the record of its last message ends
 *     i32  queue id
 *     u8   1 for a batch queue
 *     u8   length of the topic, followed by the topic
 *   u32  CRC-32 of all that
 */
#include "store/queue_ends.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

#include "base/bytes_reader.h"
#include "base/codec/crc.h"
#include "base/log.h"
#include "base/minmax.h"
#include "store/deletion.h"
#include "store/recover/recovery_int.h"

enum { CRC_SIZE = 4, FILE_MAX = 1 << 30 };

struct queue_end {
    struct str topic;
    int32_t id;
    bool batch;
    int64_t offset, log_end;
};

static void add_queue(void *out, struct cq *q)
{
    /* The offset matters only once the last message has left the log, and by then it is visible. It is read first, so
     * that an append meanwhile cannot make it too high for log_end. */
    const int64_t offset = cq_max(q), log_end = cq_last_end(q);
    const struct str topic = cq_topic(q);
    if (offset == 0 || log_end == 0 || !cq_has_own_files(q))
        return;
    assert(topic.len <= UINT8_MAX);
    buf_add_be64(out, (uint64_t)offset);
    buf_add_be64(out, (uint64_t)log_end);
    buf_add_be32(out, (uint32_t)cq_id(q));
    buf_add_byte(out, cq_is_batch(q));
    buf_add_byte(out, (uint8_t)topic.len);
    buf_add_str(out, topic);
}

int queue_ends_save(struct store *s, int64_t mark, struct err *err)
{
    char path[FS_PATH_SIZE];
    struct buf out = {0};
    buf_add_be64(&out, (uint64_t)mark);
    store_each_queue(s, add_queue, &out);
    if (buf_ok(&out))
        buf_add_be32(&out, crc32_ieee(out.data, out.len));
    int r = fs_path(path, "%s/" QUEUE_ENDS_FILE, s->conf.storePathRootDir);
    if (r == 0)
        r = buf_ok(&out) ? fs_replace(s->fs, path, out.data, out.len) : -ENOMEM;
    buf_free(&out);
    return r ? err_sys(err, -r, "cannot write %s", path) : 0;
}

static bool read_end(struct bytes_reader *in, struct queue_end *e)
{
    e->offset = (int64_t)read_u64(in);
    e->log_end = (int64_t)read_u64(in);
    e->id = (int32_t)read_u32(in);
    e->batch = read_u8(in) != 0;
    e->topic = read_bytes(in, read_u8(in));
    return !in->bad && store_topic_ok(e->topic) && e->offset > 0 && e->offset <= QUEUE_OFFSET_MAX &&
           e->log_end >= MSG_FIXED_V4;
}

static bool is_shorter(struct store *s, const struct cq *q, const struct queue_end *e, int64_t mark)
{
    if (store_deleted_at(s, e->topic) >= e->log_end)
        return false;
    if (q == NULL)
        return true;
    /* Entries behind the mark may be gone with their records. If only they are missing, recovery sees the gap itself. */
    return e->log_end > mark ? !cq_has_files(q) : cq_last_end(q) < e->log_end;
}

/* Gives the queue an entry for its last message. Nobody follows the entry, since it points in front of the log. */
static bool restore_end(struct store *s, const struct queue_end *e)
{
    assert(e->log_end <= clog_min(s->log));
    const struct store_entry last = {.physical_offset = e->log_end - MSG_FIXED_V4,
                                     .size = MSG_FIXED_V4,
                                     .queue_offset = e->offset - 1,
                                     .messages = 1};
    struct cq *q = cq_get(e->batch ? s->batches : s->queues, e->topic, e->id, true);
    if (q == NULL || !cq_enter(q, &last))
        return false;
    (void)cq_publish(q, cq_end(q));
    return true;
}

/* A Java broker deletes topics without a record in the log, so after its run a rebuild could bring their messages back. */
static bool may_rebuild(const struct store *s)
{
    return s->ckpt.have_marks || s->ckpt.lost;
}

/* Returns 0, 1 if the saved ends are outdated, or a negative errno value. */
static int compare(struct store *s, struct str saved, int64_t mark, int64_t *from)
{
    struct bytes_reader in = {.left = saved};
    const int64_t saved_at = (int64_t)read_u64(&in), log_min = clog_min(s->log);
    bool outdated = false;
    if (saved_at < log_min)
        return 1; /* the log no longer tells which topics were deleted since */
    for (struct queue_end e; read_end(&in, &e);) {
        const struct cq *q = store_queue(s, e.topic, e.id, false);
        if (!is_shorter(s, q, &e, mark))
            continue;
        const bool is_in_log = e.log_end > log_min;
        if (is_in_log && !may_rebuild(s)) {
            outdated = true;
            continue;
        }
        LOG(LOG_WARN, "store", "consume queue %.*s/%d has lost entries from offset %" PRId64 " on; %s",
            STR_ARG(e.topic), e.id, q ? cq_next(q) : 0,
            is_in_log ? "rebuilding them" : "their messages have left the log, so it gets its end back");
        if (is_in_log)
            *from = min_i64(*from, q ? cq_last_end(q) : 0);
        else if (!restore_end(s, &e))
            return -ENOMEM;
        else if (may_rebuild(s))
            *from = min_i64(*from, saved_at); /* it may have got and lost further entries since */
    }
    return outdated;
}

int queue_ends_compare(struct store *s, int64_t mark, int64_t *from, struct err *err)
{
    char path[FS_PATH_SIZE], *data = NULL;
    size_t n = 0;
    *from = INT64_MAX;
    int r = fs_path(path, "%s/" QUEUE_ENDS_FILE, s->conf.storePathRootDir);
    if (r == 0)
        r = fs_load(s->fs, path, FILE_MAX, &data, &n);
    if (r == -ENOENT)
        return 0;
    if (r == 0 && n > CRC_SIZE && get_be32(data + n - CRC_SIZE) == crc32_ieee(data, n - CRC_SIZE))
        r = compare(s, str_make(data, n - CRC_SIZE), mark, from);
    else if (r == 0)
        LOG(LOG_WARN, "store", "%s is damaged, so this start cannot tell whether a queue has lost its end", path);
    free(data);
    if (r > 0)
        r = s->fs->unlink(s->fs, path); /* a later start would not know that they are outdated */
    return r ? err_sys(err, -r, "cannot use %s; if the disk is healthy, remove that file", path) : 0;
}
