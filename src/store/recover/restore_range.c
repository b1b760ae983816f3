/* Restores damaged records for those who read the log in order, and not through a queue. All functions may block. */
#include <errno.h>
#include <inttypes.h>

#include "base/log.h"
#include "store/deletion.h"
#include "store/read/read_int.h"
#include "store/recover/spans.h"
#include "store/replica.h"

enum clog_step store_cursor_next(struct store *s, struct clog_cursor *c, int64_t limit, struct msg_view *view,
                                 int64_t *offset, int *error)
{
    enum clog_step step = clog_cursor_next(c, limit, view, offset, error);
    if (step != CLOG_BAD || c->pos < clog_min(s->log))
        return step;
    enum read_verdict verdict = store_restore_next(s, c->pos);
    if (read_must_wait(store_note_read(s, NULL, c->pos, verdict))) {
        *error = -EAGAIN;
        return CLOG_FAILED;
    }
    if (verdict != READ_FOUND)
        return step;
    c->have = 0;
    return clog_cursor_next(c, limit, view, offset, error);
}

enum log_read store_pass_blank(struct store *s, struct store_window *w, int64_t *at)
{
    int64_t size = clog_segment_size(s->log);
    int64_t rest = size - *at % size;
    if (rest < CLOG_TAIL_RESERVE)
        return LOG_READ_NO_RECORD;
    enum log_read r = store_window_fill(s, w, *at, CLOG_TAIL_RESERVE);
    if (r != LOG_READ_OK)
        return r;
    const uint8_t *head = w->data + (*at - w->at);
    if (get_be32(head) != rest || get_be32(head + MSG_POS_MAGIC) != MSG_MAGIC_BLANK)
        return LOG_READ_NO_RECORD;
    *at += rest;
    return LOG_READ_OK;
}

bool store_is_misplaced(struct store *s, const struct msg_view *v)
{
    int64_t at = v->m.physical_offset;
    if (!store_is_queued(v->m.sys_flag) || at + v->size > store_visible_end(s) || at < store_deleted_at(s, v->m.topic))
        return false;
    return store_has_entry(s, v) == READ_DAMAGED;
}

/* Restores the record at *at if it is damaged, and moves behind it. thorough: also compares it with its queue. */
static enum read_verdict pass_record(struct store *s, struct store_window *w, int64_t *at, bool thorough)
{
    struct msg_view v;
    enum log_read r = store_fetch(s, *at, INT32_MAX, w, &v);
    if (r == LOG_READ_NO_RECORD && (r = store_pass_blank(s, w, at)) == LOG_READ_OK)
        return READ_FOUND;
    if (r == LOG_READ_FAILED)
        return READ_UNREADABLE;
    bool intact = r == LOG_READ_OK && store_record_intact(s, &v);
    if (!intact || (thorough && store_is_misplaced(s, &v))) {
        enum read_verdict verdict = intact ? store_restore(s, *at, 0) : store_restore_next(s, *at);
        if (verdict != READ_FOUND)
            return verdict;
        w->len = 0;
        if (store_fetch(s, *at, INT32_MAX, w, &v) != LOG_READ_OK)
            return READ_UNREADABLE;
    }
    *at += v.size;
    return READ_FOUND;
}

bool store_repair_record(struct store *s, int64_t offset)
{
    return store_restore(s, offset, 0) == READ_FOUND;
}

void store_copy_repair(struct store *s, int64_t offset, uint32_t len, bool stuck, const atomic_bool *stop)
{
    struct store_window w = {0};
    struct msg_view v;
    if (offset < clog_min(s->log) || store_rebuilding(s))
        return;
    int64_t end = clog_max(s->log) - offset < len ? clog_max(s->log) : offset + len;
    /* Java's replicas also report offsets within a record. */
    if (!stuck && store_fetch(s, offset, INT32_MAX, &w, &v) == LOG_READ_NO_RECORD)
        end = offset;
    /* More records in memory would push out those that the replica needs first. */
    const _Atomic size_t *in_memory = &s->reads.faults.n_restored;
    size_t memory_full = *in_memory + FAULT_RESTORED;
    enum read_verdict verdict = READ_FOUND;
    int64_t at = offset;
    while (verdict == READ_FOUND && at < end && *in_memory < memory_full && !atomic_load(stop))
        verdict = pass_record(s, &w, &at, stuck && at == offset);
    store_window_free(&w);
    if (verdict == READ_DAMAGED && at >= clog_min(s->log))
        LOG_LIMITED(LOG_ERROR, "store",
                    "a replica needs the message at log offset %" PRId64
                    ", which is damaged, and no reachable copy has it; start a replica that has it, or restore "
                    "the log file from a backup",
                    at);
}
