/*
 * Exports and imports compaction logs (store/compacted.h).
 *
 * An import writes the union of both logs, so it never loses a record. No deleted key comes back by that: a log drops a
 * deletion only together with all earlier values, and the source must have reached every deletion that was dropped here.
 */
#include "store/compacted.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "os/clock.h"
#include "store/compaction/compaction_int.h"

enum { EXPORT_HOLD_MS = 60000 };

#define QUEUE        "the compaction log of topic %s, queue %d"
#define QUEUE_ARG(q) (q)->topic, (q)->id

/* ---- the state of a log ---- */

void store_each_compacted(struct store *s, void (*fn)(void *arg, struct cq *q), void *arg)
{
    struct compaction *c = s->compaction;
    for (struct compaction_queue *q = c ? atomic_load(&c->all) : NULL; q; q = q->next) {
        struct cq *ordinary = atomic_load(&q->queue);
        if (ordinary)
            fn(arg, ordinary);
    }
}

bool compaction_skip_expired(struct compaction_queue *q, const struct cq *ordinary)
{
    int64_t log_min = cq_log_min(ordinary), end = atomic_load(&q->end);
    if (end >= log_min)
        return false;
    if (end == 0)
        atomic_store(&q->from, log_min);
    else
        atomic_store(&q->doubtful, true);
    atomic_store_explicit(&q->end, log_min, memory_order_release);
    return end > 0;
}

bool store_compacted_state(const struct cq *q, struct compacted_state *out)
{
    const struct compaction_queue *k = cq_compacted(q);
    if (k == NULL)
        return false;
    /* The checkpointer may not have called compaction_skip_expired yet. */
    int64_t log_min = cq_log_min(q), end = atomic_load_explicit(&k->end, memory_order_acquire);
    *out = (struct compacted_state){.from = end ? atomic_load(&k->from) : log_min,
                                    .end = end > log_min ? end : log_min,
                                    .compacted = atomic_load(&k->compacted),
                                    .doubtful = atomic_load(&k->doubtful)};
    return true;
}

void store_compacted_await(struct cq *q, int64_t from)
{
    struct compaction_queue *k = cq_compacted(q);
    struct err err;
    const struct store_tier_hook *older = k ? k->c->s->older : NULL;
    if (from == INT64_MAX && older && older->keys_from) /* no replica has more, but tiered storage may */
        from = older->keys_from(older->arg, q);
    if (k == NULL || atomic_load(&k->awaited) == from)
        return;
    pthread_mutex_lock(&k->c->disk_lock);
    (void)compaction_skip_expired(k, q);
    atomic_store(&k->awaited, from < atomic_load(&k->from) ? from : INT64_MAX);
    if (compaction_positions_save(k->c, &err))
        LOG_LIMITED(LOG_ERROR, "store", "%s", err.text);
    pthread_mutex_unlock(&k->c->disk_lock);
}

bool store_compacted_is_awaited(const struct cq *q)
{
    const struct compaction_queue *k = cq_compacted(q);
    return k && atomic_load(&k->awaited) != INT64_MAX;
}

static int not_compacted(const struct cq *q, struct err *err)
{
    return err_set(err, ESTALE, "topic %.*s, queue %d has no compaction log", STR_ARG(cq_topic(q)), cq_id(q));
}

/* ---- export ---- */

static int read_piece(struct compaction_queue *k, int64_t *next, size_t max_bytes, int64_t end, struct buf *out)
{
    struct ccursor c;
    int error = 0;
    ccursor_init(&c, k, *next);
    for (size_t before = out->len; error == 0 && *next < end && out->len - before < max_bytes;) {
        struct store_entry u;
        struct msg_view v;
        enum cscan_step step = ccursor_next(&c, &u, &v, &error);
        if (step == CSCAN_DAMAGED) /* the receiver keeps its own copy, if it has one */
            atomic_store(&k->doubtful, true);
        if (step == CSCAN_RECORD && u.queue_offset < end)
            buf_add(out, c.scan.record, v.size);
        *next = step == CSCAN_END || c.next > end ? end : c.next;
    }
    ccursor_free(&c);
    return error ? error : buf_ok(out) ? 0 : -ENOMEM;
}

/* Returns `compacted` at a moment when it belongs to the queue's files. */
static int64_t settled_compacted(struct compaction_queue *k)
{
    pthread_mutex_lock(&k->c->disk_lock);
    int64_t compacted = atomic_load(&k->compacted);
    pthread_mutex_unlock(&k->c->disk_lock);
    return compacted;
}

int store_compacted_export(struct cq *q, int64_t *next, size_t max_bytes, struct buf *out,
                           struct compacted_state *state, struct err *err)
{
    struct compaction_queue *k = cq_compacted(q);
    uint32_t life = k ? atomic_load(&k->life) : 0;
    if (k == NULL || !store_compacted_state(q, state))
        return not_compacted(q, err);
    atomic_store(&k->exported_ms, clock_mono_ms() + EXPORT_HOLD_MS);
    size_t before = out->len;
    int64_t at = *next;
    int r = read_piece(k, &at, max_bytes, state->end, out);
    if (r == 0 && (settled_compacted(k) != state->compacted || atomic_load(&k->life) != life))
        r = -EAGAIN;
    if (r) {
        out->len = before;
        return err_sys(err, -r, "cannot read " QUEUE, QUEUE_ARG(k));
    }
    *next = at;
    state->doubtful = atomic_load(&k->doubtful);
    return 0;
}

/* ---- import ---- */

struct compacted_import {
    struct compaction_queue *q;
    struct cq *ordinary;
    uint32_t life;
    int64_t from;
    bool doubtful;
    struct cfile_list made;
    struct cwriter w;
    int64_t last;    /* queue offset of the last record of the source; -1: none */
    int64_t written; /* queue offset of the last record in `w`; -1: none */
    struct ccursor own;
    /* Not CSCAN_END: `u` and `v` are the next record of this broker, which is not written yet. */
    enum cscan_step held;
    struct store_entry u;
    struct msg_view v;
};

struct compacted_import *store_import_begin(struct cq *q, int64_t from, struct err *err)
{
    struct compaction_queue *k = cq_compacted(q);
    if (k == NULL) {
        not_compacted(q, err);
        return NULL;
    }
    if (atomic_exchange(&k->rewritten, true)) {
        err_fill(err, EBUSY, QUEUE " is being rewritten", QUEUE_ARG(k));
        return NULL;
    }
    struct compacted_import *im = malloc(sizeof *im);
    if (im == NULL) {
        atomic_store(&k->rewritten, false);
        err_fill(err, ENOMEM, "out of memory for " QUEUE, QUEUE_ARG(k));
        return NULL;
    }
    *im = (struct compacted_import){.q = k,
                                    .ordinary = q,
                                    .life = atomic_load(&k->life),
                                    .from = from,
                                    .last = -1,
                                    .written = -1,
                                    .held = CSCAN_END};
    cwriter_init(&im->w, k, COMPACTING_DIR, &im->made);
    ccursor_init(&im->own, k, 0);
    pthread_mutex_lock(&k->c->disk_lock);
    int r = compaction_settle(k, err);
    pthread_mutex_unlock(&k->c->disk_lock);
    if (r == 0)
        return im;
    store_import_free(im);
    return NULL;
}

static int put(struct compacted_import *im, const struct msg_view *v, const uint8_t *record)
{
    if (v->m.queue_offset <= im->written)
        return 0;
    im->written = v->m.queue_offset;
    int r = cwriter_put(&im->w, v, record, msg_tags_code(v->m.properties));
    return r > 0 ? -EFBIG : r;
}

/* Writes this broker's own records up to a queue offset. The source has the one at that offset. */
static int keep_own(struct compacted_import *im, int64_t up_to)
{
    int error = 0;
    while (error == 0) {
        if (im->held == CSCAN_END) {
            im->held = ccursor_next(&im->own, &im->u, &im->v, &error);
            if (im->held == CSCAN_END)
                break;
            continue;
        }
        int64_t offset = im->own.next - 1;
        if (offset > up_to)
            break;
        if (im->held == CSCAN_RECORD) {
            error = put(im, &im->v, im->own.scan.record);
        } else if (offset < up_to && offset > im->written && offset == im->u.queue_offset) {
            im->written = offset;
            error = cwriter_put_damaged(&im->w, &im->u);
        }
        im->held = CSCAN_END;
    }
    return error;
}

static int cannot_write(const struct compacted_import *im, int r, struct err *err)
{
    if (r == -EFBIG)
        return err_set(err, EFBIG, "a message does not fit into a file of " QUEUE "; increase compactionMappedFileSize",
                       QUEUE_ARG(im->q));
    return err_sys(err, -r, "cannot write " QUEUE, QUEUE_ARG(im->q));
}

int store_import_add(struct compacted_import *im, const uint8_t *records, size_t len, struct err *err)
{
    struct msg_view v;
    for (size_t at = 0; at < len; at += v.size) {
        if (msg_decode(records + at, len - at, &v) != MSG_OK || !msg_body_crc_ok(&v) || v.m.queue_id != im->q->id ||
            !str_eqz(v.m.topic, im->q->topic) || v.m.queue_offset <= im->last || v.m.queue_offset > INT64_MAX / 64)
            return err_set(err, EILSEQ, "the copy of " QUEUE " is damaged behind queue offset %" PRId64,
                           QUEUE_ARG(im->q), im->last);
        im->last = v.m.queue_offset;
        int r = keep_own(im, im->last);
        if (r == 0)
            r = put(im, &v, records + at);
        if (r)
            return cannot_write(im, r, err);
    }
    return 0;
}

void store_import_doubt(struct compacted_import *im)
{
    im->doubtful = true;
}

/* Call with disk_lock held. */
static int check_fits(const struct compacted_import *im, int64_t end, struct err *err)
{
    struct compaction_queue *q = im->q;
    if (atomic_load(&q->life) != im->life || atomic_load(&q->queue) != im->ordinary)
        return not_compacted(im->ordinary, err);
    (void)compaction_skip_expired(q, im->ordinary);
    if (end <= im->last || end < atomic_load(&q->from) || end <= atomic_load(&q->compacted))
        return err_set(err, ESTALE, "the copy of " QUEUE " ends too early, at queue offset %" PRId64, QUEUE_ARG(q),
                       end);
    if (end > cq_max(im->ordinary))
        return err_set(err, EAGAIN, "the copy of " QUEUE " ends at queue offset %" PRId64 ", the queue at %" PRId64,
                       QUEUE_ARG(q), end, cq_max(im->ordinary));
    return 0;
}

/* Call with disk_lock held, so that nothing is added to the queue's own files. */
static int install(struct compacted_import *im, int64_t end, struct err *err)
{
    struct compaction_queue *q = im->q;
    int r = keep_own(im, INT64_MAX);
    if (r == 0)
        r = cwriter_close(&im->w);
    if (r)
        return cannot_write(im, r, err);
    /* The next compaction has to note all keys, or it would drop an imported deletion and keep the value before it. */
    atomic_store(&q->compacted, -1);
    if (compaction_positions_save(q->c, err))
        return -1;
    r = compaction_replace(q, q->files.n, &im->made);
    if (r)
        return cannot_write(im, r, err);
    if (end > atomic_load(&q->end))
        atomic_store_explicit(&q->end, end, memory_order_release);
    atomic_store(&q->durable_end, atomic_load(&q->end));
    if (im->from < atomic_load(&q->from))
        atomic_store(&q->from, im->from);
    if (atomic_load(&q->awaited) >= im->from)
        atomic_store(&q->awaited, INT64_MAX);
    atomic_store(&q->doubtful, im->doubtful);
    return compaction_positions_save(q->c, err);
}

int store_import_commit(struct compacted_import *im, int64_t end, struct err *err)
{
    /* Most of what is left is written before the lock is taken, which holds up the checkpointer. */
    int r = keep_own(im, INT64_MAX);
    if (r == 0)
        r = cwriter_flush(&im->w);
    if (r == 0 && im->made.n)
        r = cfile_sync(im->made.at[im->made.n - 1]);
    if (r)
        return cannot_write(im, r, err);
    pthread_mutex_lock(&im->q->c->disk_lock);
    r = check_fits(im, end, err) || install(im, end, err) ? -1 : 0;
    pthread_mutex_unlock(&im->q->c->disk_lock);
    return r;
}

void store_import_free(struct compacted_import *im)
{
    struct err err;
    if (im == NULL)
        return;
    ccursor_free(&im->own);
    cwriter_free(&im->w);
    cfile_list_release(&im->made);
    pthread_mutex_lock(&im->q->c->disk_lock);
    if (compaction_settle(im->q, &err))
        LOG_LIMITED(LOG_ERROR, "store", "%s", err.text);
    pthread_mutex_unlock(&im->q->c->disk_lock);
    atomic_store(&im->q->rewritten, false);
    free(im);
}
