/*
 * Keeps messages in flight from retention. An open checkpoint needs its own record and those of its unacknowledged
 * messages. If one of them is in a log file that has to go, the messages are copied to the revive log, and the
 * checkpoint is stored again with their places (pop_record.h). It keeps its key and its time. A disk that lacks room gets
 * only the checkpoint.
 */
#include "broker/pop/pop_revive_int.h"

#include "base/minmax.h"
#include "broker/loop/put_batch.h"
#include "broker/loop/undelivered.h"
#include "broker/loop/waiting.h"
#include "broker/offset/consumer_offset.h"
#include "broker/pop/pop_int.h"
#include "broker/saved/confirmed.h"
#include "store/replica.h"
#include "store/retention.h"

enum {
    /* An open checkpoint is stored again when this many records follow it in the revive log. */
    REWRITE_SPAN = 100000,
    REWRITE_AHEAD_MS = 30000, /* a checkpoint that is due sooner than this is not stored again */
    WORK_MS = 500,            /* how long retention waits for the revive thread, and then holds it up */
};

static void note_place(void *arg, void *user, const struct put_result *res)
{
    *(int64_t *)arg = res->status == PUT_OK ? res->end_offset - res->bytes : -1;
}

/* Appends a record to the checkpoint's queue of the revive log. Returns its log offset, or -1. */
static int64_t append(struct pop_revive *r, const struct open_checkpoint *o, const struct msg *m)
{
    struct store_msg put;
    int64_t log_offset = -1;
    if (!pop_log_record(r->b, o->revive_queue, m, &put))
        return -1;
    if (o->c.key.elsewhere) /* such a record is known by a born host that is not the store host */
        put.m.born_host.port = 0;
    if (put_batch_add(r->batch, &put, NULL) == PUT_OK)
        put_batch_commit(r->batch, note_place, &log_offset);
    return log_offset;
}

/* Stores a checkpoint again. Not after a deletion: it would then seem to belong to the new incarnation. */
static void rewrite(struct pop_revive *r, const struct open_checkpoint *o, const int64_t *copies)
{
    struct pop_checkpoint c = o->c;
    struct msg m;
    c.again = true;
    pop_checkpoint_record(&c, clock_wall_ms(), &r->body, &r->properties, &m);
    if (copies)
        pop_copies_add(copies, c.count, &r->properties, &m);
    if (buf_ok(&r->body) && buf_ok(&r->properties))
        append(r, o, &m);
}

/* Returns whether the topic or group of a checkpoint was deleted, and makes it due then, so that it is closed. */
static bool ends_deleted(struct pop_revive *r, struct open_checkpoint *o)
{
    bool deleted = revive_is_deleted(r, &o->c.key, o->log_offset);
    if (deleted && o->timed.due > clock_wall_ms())
        open_checkpoint_put_off(&r->open, o, clock_wall_ms());
    return deleted;
}

void revive_rewrite_oldest(struct pop_revive *r)
{
    int64_t now = clock_wall_ms();
    for (int32_t id = 0; id < r->count; id++) {
        struct open_checkpoint *o = open_checkpoints_oldest(&r->open, id);
        if (o && !o->c.key.elsewhere && r->queues[id].next - o->revive_offset >= REWRITE_SPAN &&
            o->timed.due - now >= REWRITE_AHEAD_MS && !ends_deleted(r, o))
            rewrite(r, o, o->copies);
    }
}

/* ---- retention ---- */

/* A record in front of the log is retained or gone. Either way it must not hold all files until it is due. */
static struct log_need need_at(const struct pop_revive *r, int64_t log_offset)
{
    return (struct log_need){log_offset < store_log_begin(r->b->store) ? NEED_NOTHING : NEED_FROM, log_offset};
}

static struct log_need need_of(const struct pop_revive *r, const struct open_checkpoint *o, uint32_t i)
{
    const struct pop_key *k = &o->c.key;
    struct store_entry e;
    size_t n;
    if (k->elsewhere || (o->c.acked & UINT32_C(1) << i))
        return (struct log_need){NEED_NOTHING};
    if (o->copies && o->copies[i] >= 0)
        return need_at(r, o->copies[i]);
    struct cq *q = store_queue(r->b->store, k->topic, k->queue_id, false);
    int64_t offset = k->start_offset + o->c.diff[i];
    enum read_verdict found =
        q && offset < cq_next(q) ? store_entries(r->b->store, q, offset, &e, 1, &n) : READ_EXPIRED;
    if (found == READ_FOUND && e.physical_offset >= 0)
        return need_at(r, e.physical_offset);
    return (struct log_need){read_must_wait(found) ? NEED_UNKNOWN : NEED_NOTHING};
}

/* Returns the log offset from which retention has to keep the log for it (waiting.h). */
static int64_t kept_from(struct log_need need)
{
    if (need.kind == NEED_FROM)
        return need.offset;
    return need.kind == NEED_NOTHING ? WAITING_NONE : WAITING_UNKNOWN;
}

static int64_t messages_from(const struct pop_revive *r, struct open_checkpoint *o)
{
    if (o->messages.kind != NEED_UNKNOWN)
        return kept_from(o->messages);
    o->messages.kind = NEED_NOTHING;
    for (uint32_t i = 0; i < o->c.count; i++) {
        struct log_need need = need_of(r, o, i);
        if (kept_from(need) < kept_from(o->messages))
            o->messages = need;
    }
    return kept_from(o->messages);
}

/* Popped messages count as unread (ha/claims.h), so `retained` takes them in any case. A second copy serves replicas that lag,
 * and a later purge, but a backlog in flight would fill a disk that lacks room with it. Purged messages are not retained, and
 * the original of one that has a copy may be gone. */
static bool needs_copies(const struct pop_revive *r, const struct open_checkpoint *o)
{
    if (!store_retention_is_urgent(r->b->store) || o->copies)
        return true;
    const struct cq *q = store_queue(r->b->store, o->c.key.topic, o->c.key.queue_id, false);
    return q && o->c.key.start_offset < cq_purged(q);
}

static int64_t copied_from(const struct pop_revive *r, struct open_checkpoint *o)
{
    return needs_copies(r, o) ? messages_from(r, o) : WAITING_NONE;
}

static bool begin_work(struct pop_revive *r)
{
    if (!mutex_lock_within(&r->working, WORK_MS))
        return false;
    r->failed = false;
    if (r->current && !revive_follow(r) && !r->failed)
        return true;
    pthread_mutex_unlock(&r->working);
    return false;
}

int64_t pop_revive_oldest_waiting(struct broker *b)
{
    struct pop_revive *r = b->revive;
    struct err err;
    if (!begin_work(r))
        return WAITING_UNKNOWN;
    int64_t oldest = min_i64(r->pending_from, r->stored_from);
    for (int32_t id = 0; id < r->count; id++) {
        const struct revive_queue *q = &r->queues[id];
        oldest = min_i64(oldest, q->stuck ? WAITING_UNKNOWN : undelivered_oldest(b->store, q->queue, q->committed + 1));
    }
    for (struct map_slot *i = NULL; (i = map_next(&r->open.by_key, i));)
        oldest = min_i64(oldest, copied_from(r, i->value));
    pthread_mutex_unlock(&r->working);
    return offset_save_changes(b->offsets, &err) < 0 ? WAITING_UNKNOWN : oldest;
}

static void keep(struct pop_revive *r, struct open_checkpoint *o, int64_t below)
{
    int64_t copies[POP_MAX_MESSAGES];
    bool copied = false, is_needed = needs_copies(r, o);
    o->messages.kind = NEED_UNKNOWN; /* some may have been acknowledged since */
    for (uint32_t i = 0; i < o->c.count; i++) {
        struct msg_view v;
        struct msg m;
        copies[i] = o->copies ? o->copies[i] : -1;
        if (!is_needed || kept_from(need_of(r, o, i)) >= below || revive_read(r, o, i, &v) != READ_FOUND)
            continue;
        struct msg_view outer;
        bool nested = copies[i] >= 0 && msg_decode(r->record.data, r->record.len, &outer) == MSG_OK;
        pop_copy_record(nested ? outer.m.body : buf_str(&r->record), clock_wall_ms(), &m);
        int64_t at = append(r, o, &m);
        if (at < 0)
            continue;
        copies[i] = at;
        copied = true;
        r->stored_from = min_i64(r->stored_from, v.m.physical_offset);
    }
    if (copied || o->log_offset < below)
        rewrite(r, o, copied ? copies : o->copies);
}

void pop_revive_store_anew(struct broker *b, int64_t below)
{
    struct pop_revive *r = b->revive;
    if (!begin_work(r))
        return;
    int64_t until = clock_mono_ms() + WORK_MS;
    /* Checkpoints that were stored again have their new places only when they have been read from the log. */
    bool settled = progress_is_confirmed(b, r->kept_end) && store_confirmed(b->store) >= r->kept_end;
    for (struct map_slot *i = NULL; settled && clock_mono_ms() <= until && (i = map_next(&r->open.by_key, i));) {
        struct open_checkpoint *o = i->value;
        bool stays = o->log_offset >= below && copied_from(r, o) >= below;
        if (stays || ends_deleted(r, o))
            continue;
        keep(r, o, below);
        r->kept_end = store_log_end(b->store);
    }
    pthread_mutex_unlock(&r->working);
}
